//! The right to change a store, and the checks that it still means something (P18, P19).
//!
//! Crash story: somebody deleted the objects of a store. Every put still succeeded, so the broker went on answering `REPLICATED`, and no takeover was
//! possible. So the store is audited again and again, and a force succeeds only while the last good audit is recent.

use crate::clock::{MERGE_INTERVAL, WriterClock};
use crate::content::Ledger;
use crate::errors::{RequestError, emptied, fenced, from_database, from_store, other};
use crate::inventory::{Inventory, admin, clear_debris, mark_incomplete};
use crate::objects::{Backend, CLAIMS, Gate};
use crate::place::StoreLocation;
use crate::probe::require_conditional_puts;
use crate::verify::find_damage;
use object_store::{ObjectMeta, ObjectStoreExt};
use plimsoll_core::effect::{IoError, IoErrorKind};
use slatedb::config::{
    CloseOptions, CompactionWorkerOptions, CompactorOptions, EpochClaim, FlushOptions, FlushType,
    GarbageCollectorDirectoryOptions, GarbageCollectorOptions, Settings,
};
use slatedb::db_cache::DbCache;
use slatedb::{Db, SstBlockSize, WalReader, WriteBatch, WriteHandle};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// A force succeeds only for so long after a good audit has begun.
const LEASE: Duration = Duration::from_secs(19);
/// What nobody waits for is stored after this time.
const FLUSH_INTERVAL: Duration = Duration::from_millis(500);
/// So many parts of 16 MiB can wait to be merged. While there are more of them, nothing is stored.
const UNMERGED_MAX: usize = 32;
/// With so many a merge is hurried, which costs about fifty requests. SlateDB begins one at four, in its own time.
const HURRIED_MERGE: usize = 8;
/// How often the manifest is read, with two requests. A broker that writes must see a new claim soon: the fence of its
/// successor can't catch up with its log. One that waits for a merge must see its end even sooner.
const POLL_IDLE: Duration = Duration::from_secs(10);
const POLL_WRITING: Duration = Duration::from_secs(2);
const POLL_BUSY: Duration = Duration::from_millis(500);
/// A heartbeat takes so many objects of the log.
const HEARTBEAT_OBJECTS: u64 = 2;
/// Whoever opens the database fetches each object of the log. So the log is moved into a table when it has so many.
const WAL_OBJECTS_MAX: u64 = 64;
/// How far the clock of a broker that still runs can get beyond its last timestamp before it is fenced.
const CLOCK_MARGIN: Duration = Duration::from_secs(30);
/// How often garbage is collected, and how old it is at least. The log makes far more objects than the rest.
const GARBAGE_WAL: Duration = Duration::from_secs(60);

pub(crate) struct Claim {
    pub(crate) db: Db,
    /// Its requests fail when the claim is lost.
    pub(crate) place: StoreLocation,
    /// How many claims there were, with this one.
    pub(crate) epoch: u64,
    ledger: Ledger,
    lease_end: watch::Sender<Instant>,
    scrubbing: Mutex<()>,
}

impl Claim {
    /// Claims a store that had `known` claims when it was read. `None`: it was empty, and a database is made.
    pub(crate) async fn acquire(
        place: &StoreLocation,
        known: Option<u64>,
        cache: Arc<dyn DbCache>,
        ledger: Ledger,
    ) -> Result<Arc<Claim>, IoError> {
        let clock = Arc::new(WriterClock::new(place.host.clock()));
        if known.is_some() {
            let inventory = Inventory::take(place).await?.ok_or_else(emptied)?;
            let (newest, probed) =
                tokio::join!(newest_timestamp(place, &inventory), require_conditional_puts(place, false));
            clock.advance_to(newest?, CLOCK_MARGIN);
            probed?;
        } else {
            require_conditional_puts(place, true).await?;
            if !clear_debris(place).await? {
                return Err(fenced());
            }
        }
        let place = place.with_new_gate();
        let building = Db::builder(place.prefix.clone(), place.objects.clone())
            .with_settings(settings(&place, clock.lead()))
            .with_system_clock(clock.clone())
            .with_seed(place.host.random())
            // One request fetches the small files of many topics.
            .with_sst_block_size(SstBlockSize::Block64Kib)
            .with_db_cache(cache, 0)
            .with_epoch_claim(EpochClaim::ExpectCurrent(known.unwrap_or(0)));
        let db = building.build().await.map_err(|error| place.objects.gate.close(from_database(&error)))?;
        let epoch = db.manifest().writer_epoch();
        let claim = Arc::new(Claim {
            db,
            place,
            epoch,
            ledger,
            lease_end: watch::Sender::new(Instant::now()),
            scrubbing: Mutex::new(()),
        });
        let begun = claim.begin(&clock).await.map_err(|error| claim.lose(error));
        tokio::spawn(claim.clone().maintain(clock));
        begun.map(|()| claim)
    }

    /// Why the claim is gone, if it is.
    pub(crate) fn lost(&self) -> Option<IoError> {
        self.gate().lost.get().cloned()
    }

    /// Gives it up. Returns the first reason.
    pub(crate) fn lose(&self, error: IoError) -> IoError {
        self.gate().close(error)
    }

    pub(crate) async fn write(&self, batch: WriteBatch) -> Result<WriteHandle, IoError> {
        match self.db.write(batch).await {
            Ok(written) => Ok(written),
            Err(error) => Err(self.fail(&error).await),
        }
    }

    /// Waits until everything that was written is in a store that is known to be whole.
    pub(crate) async fn force(&self) -> Result<(), IoError> {
        let stored = async {
            if let Err(error) = self.db.flush().await {
                return Err(self.fail(&error).await);
            }
            let _ = self.lease_end.subscribe().wait_for(|end| Instant::now() < *end).await;
            Ok(())
        };
        tokio::select! {
            biased;
            lost = self.gate().lost.wait() => Err(lost.clone()),
            stored = stored => stored,
        }
    }

    /// The database has failed. It calls every put that finds an object a fence, so the store is asked who owns it before the broker halts.
    pub(crate) async fn fail(&self, error: &slatedb::Error) -> IoError {
        // If the audit finds the cause, that is the first reason.
        let _ = timeout(LEASE, self.audit()).await;
        self.lose(match from_database(error) {
            error if error.kind != IoErrorKind::Superseded => error,
            _ => other("the store has refused a write, but shows no claim of another process"),
        })
    }

    /// Makes sure that a successor could read the database. If not, the claim is lost, and the store reads as empty. Nothing is deleted.
    pub(crate) async fn scrub(self: Arc<Claim>) {
        let Ok(_alone) = self.scrubbing.try_lock() else { return };
        // The log and the manifest are in memory. A new table replaces both, whatever has happened to their objects.
        if let Err(error) = self.db.flush_with_options(FlushOptions { flush_type: FlushType::MemTable }).await {
            self.fail(&error).await;
        } else if let Ok(Some(damage)) = find_damage(&self.place).await {
            // Only the owner may mark it. Without the mark the next claim would count it again.
            if self.audit().await.is_ok() {
                let _ = mark_incomplete(&self.place).await;
            }
            self.lose(damage);
        }
    }

    fn gate(&self) -> &Gate {
        &self.place.objects.gate
    }

    async fn begin(&self, clock: &WriterClock) -> Result<(), IoError> {
        let marker = self.place.path(CLAIMS).join(format!("{}.claim", self.place.host.random_name()));
        let put = self.place.objects.put(&marker, format!("{}\n", self.epoch).into()).await;
        put.map_err(|error| from_store(&error))?;
        self.gate().marker.get_or_init(|| marker);
        let inventory = self.audit().await?;
        // The old broker has written until it was fenced.
        clock.advance_to(newest_timestamp(&self.place, &inventory).await?, Duration::ZERO);
        Ok(())
    }

    /// Runs as long as the claim lasts, and then closes the database. Its tasks and its memory would stay otherwise.
    async fn maintain(self: Arc<Claim>, clock: Arc<WriterClock>) {
        tokio::select! {
            biased;
            _ = self.gate().lost.wait() => {}
            _ = async { tokio::join!(self.keep_auditing(), self.poll_while_busy(&clock), self.keep_wal_short()) } => {}
        }
        let _ = self.db.close_with_options(CloseOptions::default().with_flush_type(None)).await;
    }

    async fn keep_auditing(&self) {
        let mut next = Instant::now() + self.place.host.intervals().audit;
        loop {
            sleep_until(next).await;
            next = Instant::now() + self.place.host.intervals().audit;
            match timeout(LEASE, self.audit()).await {
                Ok(Ok(_)) => {}
                Ok(Err(failure)) if failure.is_permanent => drop(self.lose(failure.error)),
                _ => next = Instant::now() + POLL_BUSY,
            }
        }
    }

    /// Checks that the store is still ours and has what was put. Then it extends the lease. If not, the claim is lost.
    async fn audit(&self) -> Result<Inventory, RequestError> {
        let lose = |error| RequestError { error: self.lose(error), is_permanent: true };
        let begun = Instant::now();
        let (manifest, last_wal) = (self.db.manifest().id(), self.gate().last_wal.load(Ordering::Acquire));
        let (inventory, has_content) = tokio::join!(Inventory::of_objects(&self.place), self.ledger.audit(&self.place));
        let inventory = inventory?;
        let marker = self.gate().marker.get().expect("it is put before the first audit");
        if !self.place.objects.exists(marker).await? {
            return Err(lose(emptied()));
        }
        if inventory.as_ref().is_some_and(|found| found.manifest.writer_epoch() > self.epoch) {
            return Err(lose(fenced()));
        }
        let is_current = match &inventory {
            Some(found) => found.reaches(&self.place, manifest, last_wal).await?,
            None => false,
        };
        let Some(whole) = inventory.filter(|_| is_current) else {
            self.lease_end.send_replace(begun);
            mark_incomplete(&self.place).await?;
            return Err(lose(emptied()));
        };
        if !has_content? {
            return Err(lose(other("objects with messages are gone from the store; they are put there again")));
        }
        self.lease_end.send_replace(begun + LEASE);
        Ok(whole)
    }

    async fn poll_while_busy(&self, clock: &WriterClock) {
        let mut polled = Instant::now();
        loop {
            let before = self.gate().last_wal.load(Ordering::Acquire);
            sleep(POLL_BUSY).await;
            let is_writing = self.gate().last_wal.load(Ordering::Acquire) > before + HEARTBEAT_OBJECTS;
            let awaits_merge = self.db.manifest().l0().len() >= HURRIED_MERGE;
            if awaits_merge {
                clock.wake_merges();
            }
            if awaits_merge || (is_writing && polled.elapsed() >= POLL_WRITING) {
                polled = Instant::now();
                if let Err(error) = self.db.refresh_manifest().await {
                    self.fail(&error).await;
                }
            }
        }
    }

    async fn keep_wal_short(&self) {
        loop {
            sleep(self.place.host.intervals().audit / 2).await;
            let limit = self.db.manifest().replay_after_wal_id() + WAL_OBJECTS_MAX;
            if self.gate().last_wal.load(Ordering::Acquire) >= limit
                && let Err(error) = self.db.flush_with_options(FlushOptions { flush_type: FlushType::MemTable }).await
            {
                self.fail(&error).await;
            }
        }
    }
}

/// `clock_lead`: by so much objects look older to the database than they are.
fn settings(place: &StoreLocation, clock_lead: Duration) -> Settings {
    let collect = |time: Duration| {
        Some(GarbageCollectorDirectoryOptions { interval: Some(time), min_age: time + clock_lead, dry_run: false })
    };
    Settings {
        flush_interval: Some(FLUSH_INTERVAL),
        manifest_poll_interval: POLL_IDLE,
        l0_sst_size_bytes: 16 << 20,
        max_unflushed_bytes: 64 << 20,
        compactor_options: Some(CompactorOptions {
            poll_interval: MERGE_INTERVAL,
            worker: Some(CompactionWorkerOptions {
                compactions_poll_interval: MERGE_INTERVAL,
                ..CompactionWorkerOptions::default()
            }),
            ..CompactorOptions::default()
        }),
        l0_max_ssts: UNMERGED_MAX,
        l0_max_ssts_per_key: UNMERGED_MAX,
        garbage_collector_options: Some(GarbageCollectorOptions {
            wal_options: collect(GARBAGE_WAL),
            manifest_options: collect(place.host.intervals().manifests_kept),
            compactions_options: collect(place.host.intervals().manifests_kept),
            wal_fence_options: None,
            detach_options: None,
            // A boundary needs If-Match, which a directory lacks. It would stop a process that has slept through a collection; the audit does that too.
            boundary_files_enabled: place.objects.backend != Backend::Directory,
            ..GarbageCollectorOptions::default()
        }),
        ..Settings::default()
    }
}

/// The latest of the times that the database compares with its clock: of rows, of tables and of merges. In milliseconds since 1970.
async fn newest_timestamp(place: &StoreLocation, inventory: &Inventory) -> Result<i64, RequestError> {
    let Inventory { manifest, wal } = inventory;
    let merges = async { Ok(admin(place).read_compactions(None).await?) };
    let (merges, newest_row) = tokio::try_join!(merges, newest_row_timestamp(place, wal))?;
    let mut ids: Vec<_> = manifest.all_sst_views().flat_map(|view| [view.id, view.sst.id.value()]).collect();
    ids.extend(manifest.last_compacted_l0_sst_view_id());
    ids.extend(merges.iter().flat_map(|merges| merges.recent_compactions()).map(|merge| merge.id()));
    Ok(ids.iter().map(|id| id.timestamp_ms() as i64).fold(newest_row.max(manifest.last_l0_clock_tick()), i64::max))
}

async fn newest_row_timestamp(place: &StoreLocation, wal: &BTreeMap<u64, ObjectMeta>) -> Result<i64, RequestError> {
    let mut newest = i64::MIN;
    // An empty object is a fence.
    if let Some((last, _)) = wal.iter().rfind(|(_, object)| object.size > 0) {
        let mut rows = WalReader::new(place.prefix.clone(), place.objects.clone()).get(*last).iterator().await?;
        while let Some(row) = rows.next().await? {
            newest = newest.max(row.create_ts.unwrap_or(newest));
        }
    }
    Ok(newest)
}
