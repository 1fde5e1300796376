//! Maintenance: the work that no single partition can do alone, because it shares the disk or runs one at a time.
//!
//! Architecture invariant: nothing here knows a session or the broker. Each part gets the partitions as an argument.

mod aborts;
mod compaction;
mod disk_full;
mod features;
mod healing;
mod omitted_copies;
mod packing;
pub(crate) mod replication;
mod scrub;
mod snapshot;

use crate::api::ScrubStatus;
use crate::context::Context;
use crate::copies::{CopyStatus, SharedCopies};
use crate::effect::{ConnectionId, IoError, IoErrorKind};
use crate::error::RequestError;
use crate::format::features::FrameFeatures;
use crate::io::{IoResult, PartitionId, TaskId};
use crate::log::LogStorage;
use crate::operation::{HandlerResult, Operation};
use crate::partition::Partitions;
use crate::units::Instant;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use disk_full::DiskFull;
use features::FeatureUpgrade;
use healing::Healing;
use omitted_copies::OmittedCopies;
use packing::Packing;
use scrub::Scrub;
use snapshot::Snapshot;

/// Whether clients have sent requests after a time. The scrub is slower then.
pub(crate) type ClientActivity<'a> = &'a dyn Fn(Instant) -> bool;

/// The parts of maintenance, and what they need of each other.
pub(crate) struct Maintenance {
    disk: DiskFull,
    snapshot: Snapshot,
    packing: Packing,
    scrub: Scrub,
    healing: Healing,
    features: FeatureUpgrade,
    omitted_copies: OmittedCopies,
}

impl Maintenance {
    pub(crate) fn new(storage: &Rc<LogStorage>) -> Maintenance {
        Maintenance {
            disk: DiskFull::new(storage.clone()),
            snapshot: Snapshot::new(),
            packing: Packing::new(),
            scrub: Scrub::new(),
            healing: Healing::new(),
            features: FeatureUpgrade::new(storage.clone()),
            omitted_copies: OmittedCopies::new(),
        }
    }

    /// The broker is ready. `ballast`: whether the start had room for it, beside a reserve of `reserve_bytes`.
    pub(crate) fn started(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        copies: Option<SharedCopies>,
        (ballast, reserve_bytes): (bool, u64),
    ) {
        self.features.started(cx, copies.clone());
        self.healing.started(copies);
        self.scrub.started(cx, partitions, &mut self.healing);
        self.disk.started(cx, partitions, ballast, reserve_bytes);
    }

    /// Continues one of its tasks.
    pub(crate) fn resume(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        task: TaskId,
        activity: ClientActivity<'_>,
    ) {
        self.disk.resume(cx, partitions, task);
        self.scrub.resume(cx, &mut self.healing, task, activity);
        self.healing.resume(cx, task);
        let had_gaps = cx.io.enabled_features().contains(FrameFeatures::BATCH_GAPS);
        self.features.resume(cx, task);
        if !had_gaps && cx.io.enabled_features().contains(FrameFeatures::BATCH_GAPS) {
            self.packing.gaps_enabled(cx);
        }
        self.omitted_copies.resume(cx, partitions.storage(), task);
        let needed_files = self.snapshot.needs_files();
        self.snapshot.resume(cx, partitions, task);
        let has_packed = self.packing.resume(cx, partitions, task);
        if self.packing.take_need_for_gaps() {
            self.features.try_to_enable(cx, FrameFeatures::BATCH_GAPS);
        }
        if (has_packed || needed_files) && !self.snapshot.needs_files() {
            self.packing.choose(cx, partitions);
        }
    }

    /// Begins the next piece of work that is possible now. Returns false if there is none.
    #[inline]
    pub(crate) fn begin_next(&mut self, cx: &mut Context, partitions: &Partitions) -> bool {
        (!self.snapshot.needs_files() && self.packing.begin(cx, partitions)) || self.healing.begin_next(cx, partitions)
    }

    /// Whether no segment may be removed or packed, and no topic deleted.
    pub(crate) fn needs_files(&self) -> bool {
        self.snapshot.needs_files()
    }

    pub(crate) fn reconfigure(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.scrub.reconfigure(cx, partitions, &mut self.healing);
    }

    /// The broker stops, and waits for nothing that can be done later.
    pub(crate) fn stop(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.packing.stop(cx, partitions);
        self.omitted_copies.stop();
        self.snapshot.give_up();
        self.healing.stop_scrubbing_files();
    }

    /// Answers when frames with these features may be stored.
    pub(crate) fn enable_features(&mut self, cx: &mut Context, features: FrameFeatures) -> HandlerResult {
        self.features.enable(cx, features)
    }

    // ---- the copies that the broker was started without ----

    pub(crate) fn watch_omitted_copies(&mut self, cx: &mut Context, addresses: Vec<String>) {
        self.omitted_copies.watch(cx, addresses);
    }

    pub(crate) fn omitted_copies(&self) -> impl Iterator<Item = (String, CopyStatus)> {
        self.omitted_copies.status()
    }

    // ---- a full disk ----

    /// Space or file descriptors are missing. A snapshot gives way before producers have to.
    pub(crate) fn disk_full(&mut self, cx: &mut Context, partitions: &mut Partitions, error: &IoError) {
        if !(error.kind == IoErrorKind::NoSpace && self.snapshot.free_space(cx, partitions)) {
            self.disk.full(cx, partitions, error);
        }
    }

    pub(crate) fn probe_for_space(&mut self, cx: &mut Context) {
        self.disk.probe(cx);
    }

    pub(crate) fn ballast_removed(&mut self, cx: &mut Context, partitions: &mut Partitions, result: IoResult<()>) {
        disk_full::ballast_removed(cx, partitions, result);
    }

    #[inline]
    pub(crate) fn grow_ballast(&mut self, cx: &mut Context) {
        self.disk.grow_ballast(cx);
    }

    /// How large the reserve must be now.
    pub(crate) fn reserve_bytes(&self, cx: &Context) -> u64 {
        self.disk.sizes(cx).reserve
    }

    // ---- snapshots ----

    /// SNAPSHOT, and SNAPSHOT END.
    pub(crate) fn snapshot(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        op: &Operation,
        end: bool,
    ) -> HandlerResult {
        if end { self.snapshot.end(cx, op.id.connection) } else { self.snapshot.begin(cx, partitions, op.id) }
    }

    pub(crate) fn disconnected(&mut self, cx: &mut Context, connection: ConnectionId) {
        self.snapshot.leave(cx, connection);
    }

    pub(crate) fn has_snapshot_for(&self, connection: ConnectionId) -> bool {
        self.snapshot.is_used_by(connection)
    }

    // ---- packing ----

    /// Confirmations in this partition have become durable.
    pub(crate) fn confirmed(&mut self, cx: &mut Context, partitions: &Partitions, id: PartitionId) {
        self.packing.confirmed(cx, partitions, id);
    }

    pub(crate) fn pack_timer(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.packing.timer_fired();
        if !self.snapshot.needs_files() {
            self.packing.choose(cx, partitions);
        }
    }

    pub(crate) fn topics_changed(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.packing.look_for_compaction(cx, partitions);
    }

    /// See `aborts.rs`.
    pub(crate) fn transaction_aborted(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.packing.look_for_compaction(cx, partitions);
    }

    pub(crate) fn compact_timer(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.packing.compact_timer(cx, partitions);
    }

    // ---- the scrub, and healing ----

    /// There is a new closed segment to check.
    pub(crate) fn rolled(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.scrub.set_timer(cx, partitions);
        self.packing.look_for_compaction(cx, partitions);
    }

    pub(crate) fn scrub_timer(&mut self, cx: &mut Context, partitions: &Partitions, activity: ClientActivity<'_>) {
        self.scrub.step(cx, partitions, &mut self.healing, activity);
    }

    /// `SCRUB NOW`: a round through everything begins at once.
    pub(crate) fn scrub_now(&mut self, cx: &mut Context, partitions: &Partitions) -> Result<(), RequestError> {
        self.scrub.begin_now(cx, partitions, &mut self.healing)
    }

    /// How far the round is, without what each topic knows of its files.
    pub(crate) fn scrub_status(&self, cx: &Context, partitions: &Partitions) -> ScrubStatus {
        let in_commit_log = partitions.commit_log().map_or(0, |partition| partition.log().unhealed_count());
        ScrubStatus { damaged_segments: in_commit_log + self.healing.damaged_in_root(), ..self.scrub.status(cx) }
    }

    /// Heals what readers could not read.
    pub(crate) fn heal_for_readers(&mut self, cx: &Context, partitions: &Partitions) {
        self.healing.heal_for_readers(cx, partitions);
    }

    /// The copies may have made progress, or have found damage.
    pub(crate) fn copies_changed(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.healing.copies_changed(cx, partitions);
    }

    /// How many files were healed since the broker is ready.
    pub(crate) fn healed(&self) -> u64 {
        self.healing.healed()
    }
}
