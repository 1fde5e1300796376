//! The database of a store as this process has it open: not at all, as a snapshot, or with a claim.

use crate::claim::Claim;
use crate::content::Ledger;
use crate::errors::{changes_too_fast, from_database, not_claimed};
use crate::inventory::{ATTEMPTS, Inventory, refuse_foreign};
use crate::place::StoreLocation;
use crate::verify::{READ_AHEAD_BYTES, snapshot_reader};
use bytes::Bytes;
use futures::future::join_all;
use plimsoll_core::effect::IoError;
use slatedb::config::ScanOptions;
use slatedb::db_cache::moka::{MokaCache, MokaCacheOptions};
use slatedb::{CacheTarget, DbCacheManagerOps, DbReader, DbSnapshot, ErrorKind};
use std::sync::Arc;

/// What the database has read stays in memory up to this size.
const CACHE_BYTES: u64 = 32 << 20;

pub(crate) struct Database {
    place: StoreLocation,
    cache: Arc<MokaCache>,
    state: State,
    /// Why a change fails without a claim.
    unclaimed: IoError,
}

enum State {
    Unread,
    Empty,
    Reading(Arc<Reader>, Box<Inventory>),
    Claimed(Arc<Claim>),
}

/// Closes the reader when the last read has ended. Its task would keep it in memory otherwise.
pub(crate) struct Reader(Arc<DbReader>);

impl Reader {
    /// Fetches the newest tables whole, while a claim waits for its requests. A takeover then reads the end of each
    /// log, which would take one request for each block.
    async fn fill_cache(self: Arc<Reader>) {
        let (manifest, mut room) = (self.0.manifest(), CACHE_BYTES * 3 / 4);
        let mut tables = Vec::new();
        for view in manifest.all_sst_views() {
            if let Some(left) = room.checked_sub(view.estimate_size()) {
                room = left;
                tables.push(view.sst.id);
            }
        }
        // After a failure, whoever needs a block fetches it.
        let blocks = [CacheTarget::data::<&[u8], _>(..)];
        join_all(tables.into_iter().map(|table| self.0.warm_sst(table, &blocks))).await;
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            let reader = self.0.clone();
            runtime.spawn(async move { reader.close().await });
        }
    }
}

impl Database {
    pub(crate) fn new(place: StoreLocation) -> Database {
        let options = MokaCacheOptions { max_capacity: CACHE_BYTES, ..MokaCacheOptions::default() };
        let cache = Arc::new(MokaCache::new_with_opts(options));
        Database { place, cache, state: State::Unread, unclaimed: not_claimed() }
    }

    /// Claims the store, if nobody has done so since it was read.
    pub(crate) async fn claim(&mut self, ledger: Ledger) -> Result<Arc<Claim>, IoError> {
        let known = match &self.state {
            State::Unread => return Err(self.unclaimed.clone()),
            State::Empty => None,
            State::Reading(reader, _) => {
                tokio::spawn(reader.clone().fill_cache());
                Some(reader.0.manifest().writer_epoch())
            }
            State::Claimed(claim) => Some(claim.epoch),
        };
        self.close();
        let acquired = Claim::acquire(&self.place, known, self.cache.clone(), ledger).await;
        let claim = acquired.inspect_err(|error| self.unclaimed = error.clone())?;
        self.state = State::Claimed(claim.clone());
        Ok(claim)
    }

    pub(crate) fn is_empty(&self) -> bool {
        matches!(self.state, State::Empty)
    }

    /// How many claims there had been when it was read. `None`: it is not being read.
    pub(crate) fn last_claim(&self) -> Option<u64> {
        let State::Reading(reader, _) = &self.state else { return None };
        Some(reader.0.manifest().writer_epoch())
    }

    pub(crate) fn claimed(&self) -> Result<Arc<Claim>, IoError> {
        match &self.state {
            State::Claimed(claim) => claim.lost().map_or_else(|| Ok(claim.clone()), Err),
            _ => Err(self.unclaimed.clone()),
        }
    }

    /// Reads what the store has now, and writes nothing. Returns false if that is what it had before.
    /// `is_soon`: it was read a moment ago, so it is worth a quick check first.
    pub(crate) async fn refresh(&mut self, is_soon: bool) -> Result<bool, IoError> {
        if let State::Reading(_, before) = &self.state
            && is_soon
            && before.is_current(&self.place).await?
        {
            return Ok(false);
        }
        for _ in 0..ATTEMPTS {
            if let Some(has_changed) = self.try_refresh().await? {
                return Ok(has_changed);
            }
        }
        Err(changes_too_fast())
    }

    /// `None`: a part of the write-ahead log was collected while it was read. SlateDB's reader takes that for its end,
    /// and shows an old state. In that a superseded broker could find its own id, and claim the store again (P19).
    async fn try_refresh(&mut self) -> Result<Option<bool>, IoError> {
        let inventory = Inventory::take(&self.place).await?;
        if matches!((&self.state, &inventory), (State::Reading(_, before), Some(now)) if before.is_same(now)) {
            return Ok(Some(false));
        }
        self.close();
        let Some(inventory) = inventory else {
            refuse_foreign(&self.place).await?;
            self.state = State::Empty;
            return Ok(Some(true));
        };
        let building = snapshot_reader(&self.place).with_db_cache(self.cache.clone(), 0);
        let reader = building.build().await.map_err(|error| from_database(&error))?;
        let (manifest, reader) = (reader.manifest(), Reader(Arc::new(reader)));
        if !inventory.is_wal_kept(&self.place, manifest.replay_after_wal_id()).await? {
            return Ok(None);
        }
        self.state = State::Reading(Arc::new(reader), Box::new(inventory));
        Ok(Some(true))
    }

    pub(crate) fn close(&mut self) {
        if let State::Claimed(claim) = std::mem::replace(&mut self.state, State::Unread) {
            self.unclaimed = claim.lose(not_claimed());
        }
    }

    pub(crate) async fn snapshot(&self) -> Result<Snapshot, IoError> {
        match &self.state {
            State::Empty => Ok(Snapshot::Empty),
            State::Reading(reader, _) => Ok(Snapshot::Read(reader.clone())),
            State::Unread | State::Claimed(_) => {
                let claim = self.claimed()?;
                match claim.db.snapshot() {
                    Ok(snapshot) => Ok(Snapshot::Claimed(snapshot, claim)),
                    Err(error) => Err(claim.fail(&error).await),
                }
            }
        }
    }
}

/// The keys at one moment.
pub(crate) enum Snapshot {
    Empty,
    Read(Arc<Reader>),
    Claimed(Arc<DbSnapshot>, Arc<Claim>),
}

impl Snapshot {
    pub(crate) async fn range(&self, from: Vec<u8>, to: Vec<u8>) -> Result<Vec<(Bytes, Bytes)>, IoError> {
        match (self.scan(from, to).await, self) {
            (Ok(found), _) => Ok(found),
            (Err(error), Snapshot::Claimed(_, claim)) if matches!(error.kind(), ErrorKind::Closed(_)) => {
                Err(claim.fail(&error).await)
            }
            (Err(error), _) => Err(from_database(&error)),
        }
    }

    async fn scan(&self, from: Vec<u8>, to: Vec<u8>) -> Result<Vec<(Bytes, Bytes)>, slatedb::Error> {
        let options = ScanOptions { read_ahead_bytes: READ_AHEAD_BYTES, cache_blocks: true, ..ScanOptions::default() };
        let mut found = Vec::new();
        let mut items = match self {
            Snapshot::Read(reader) if from < to => reader.0.scan_with_options(from..to, &options).await?,
            Snapshot::Claimed(snapshot, _) if from < to => snapshot.scan_with_options(from..to, &options).await?,
            _ => return Ok(found),
        };
        while let Some(item) = items.next().await? {
            found.push((item.key, item.value));
        }
        Ok(found)
    }
}
