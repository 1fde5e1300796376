//! Packing: chooses which segments are packed or merged, and when. [`pack`] does the work.
//!
//! Only one segment is packed at a time, so that producers get nearly all of the disk's time. A message counts as
//! confirmed only when the journal that says so is forced. A message that is confirmed while the broker waits for that
//! force stays in the segment until the next pack.

use super::compaction::Compaction;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::effect::FieldValue;
use crate::io::{LogKey, PartitionId, TaskId, TaskOwner};
use crate::log::pack::{self, PackFilter, PackResult};
use crate::ordered::OrderedMap;
use crate::partition::{PackCandidate, Partition, Partitions};
use crate::units::{Instant, Offset};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::mem;
use core::ops::Range;

/// The time between a confirmation and the search for a segment to pack.
const LOOK_MS: u64 = 1_000;
/// The time between a failed pack and the next attempt.
const RETRY_MS: u64 = 30_000;

/// The state of packing.
pub(super) struct Packing {
    /// The partitions in which messages were confirmed since the last search, each with the earliest time for the next.
    due: OrderedMap<PartitionId, Instant>,
    /// It waits until the journals are forced.
    chosen: Option<(PartitionId, PackCandidate)>,
    /// At most one.
    tasks: Tasks<(PartitionId, Offset, PackResult)>,
    is_timer_set: bool,
    /// See [`PackResult::NeedsFeature`].
    needs_feature: bool,
    compaction: Compaction,
}

impl Packing {
    pub(super) fn new() -> Packing {
        Packing {
            due: OrderedMap::new(),
            chosen: None,
            tasks: Tasks::new(TaskOwner::Maintenance),
            is_timer_set: false,
            needs_feature: false,
            compaction: Compaction::new(),
        }
    }

    /// Confirmations in a partition have become durable.
    pub(super) fn confirmed(&mut self, cx: &mut Context, partitions: &Partitions, id: PartitionId) {
        if partitions.get(id).is_some_and(|partition| partition.packs_below().is_some()) {
            self.due.entry(id).or_default();
            self.set_timer(cx);
        }
    }

    fn set_timer(&mut self, cx: &mut Context) {
        if !self.due.is_empty() && cx.is_serving() && !mem::replace(&mut self.is_timer_set, true) {
            cx.timers.set(cx.now().after_ms(LOOK_MS), Timer::Pack);
        }
    }

    pub(super) fn timer_fired(&mut self) {
        self.is_timer_set = false;
    }

    /// A segment was closed, or settings have changed.
    pub(super) fn look_for_compaction(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.compaction.look_soon(cx, partitions);
    }

    pub(super) fn compact_timer(&mut self, cx: &mut Context, partitions: &Partitions) {
        let is_packing = self.chosen.is_some() || !self.tasks.is_empty();
        if let Some((partition, offsets)) = self.compaction.timer_fired(cx, partitions, is_packing) {
            self.choose_merge(partition, offsets);
        }
    }

    fn choose_merge(&mut self, partition: &Partition, Range { start, end }: Range<u64>) {
        partition.log().begin_packing(start);
        let candidate = PackCandidate { base: Offset(start), keep: PackFilter::All { end }, journals: Vec::new() };
        self.chosen = Some((partition.id(), candidate));
    }

    /// Looks for a segment to pack, unless there is one already.
    pub(super) fn choose(&mut self, cx: &mut Context, partitions: &Partitions) {
        if !cx.is_serving() || self.chosen.is_some() || !self.tasks.is_empty() {
            return;
        }
        self.chosen = self.compaction.take_candidate(cx, partitions);
        if let Some((id, candidate)) = &self.chosen {
            partitions.get(*id).expect("it was just asked").log().begin_packing(candidate.base.0);
        }
        for (id, earliest) in mem::take(&mut self.due) {
            let Some(partition) = partitions.get(id).filter(|it| it.packs_below().is_some()) else { continue };
            if self.chosen.is_some() || earliest > cx.now() || partition.awaits_queue() || partitions.awaits_commits() {
                self.due.insert(id, earliest);
            } else if let Some(candidate) = partition.pack_candidate() {
                for (key, next) in candidate.journals.iter().filter(|(_, next)| *next > Offset(0)) {
                    partition.log_of(*key).expect("just seen").want_durable(cx, *next - 1);
                }
                partition.log().begin_packing(candidate.base.0);
                self.chosen = Some((id, candidate));
            } else if let Some(offsets) = packed_to_merge(partition) {
                self.choose_merge(partition, offsets);
            }
        }
        self.set_timer(cx);
    }

    /// Starts to pack the chosen segment, if the journals are forced far enough and the log start is not being moved.
    /// Returns whether it did.
    #[inline]
    pub(super) fn begin(&mut self, cx: &mut Context, partitions: &Partitions) -> bool {
        // A queue can have been deleted meanwhile, and so can the topic.
        let is_forced = |(key, next): &(LogKey, Offset)| partitions.log(*key).is_none_or(|log| log.durable() >= *next);
        let is_ready = |(id, candidate): &mut (PartitionId, PackCandidate)| {
            let is_free = partitions.get(*id).is_none_or(|partition| !partition.log().is_preparing_start());
            is_free && cx.is_serving() && candidate.journals.iter().all(is_forced)
        };
        let Some((id, PackCandidate { base, keep, .. })) = self.chosen.take_if(is_ready) else { return false };
        let partition = partitions.get(id).filter(|partition| match &keep {
            PackFilter::Unconfirmed { .. } => partition.packs_below().is_some(),
            PackFilter::Latest(keys) if keys.compacts => partition.compaction().is_some(),
            PackFilter::Latest(_) | PackFilter::All { .. } => !partition.log().is_deleted(),
        });
        let log = partition.map(|partition| partition.log().clone()).filter(|log| !log.is_packing_cancelled());
        // That segment comes first. The chosen one is found again later.
        if let Some(log) = log.clone()
            && let Some(base) = log.segment_with_unsafe_name()
        {
            log.begin_packing(base);
            self.tasks.spawn(cx, log.in_use(), |io| async move {
                (id, Offset(base), pack::name::finish_later(io, log, base).await)
            });
            return true;
        }
        self.tasks.spawn(cx, log.as_ref().and_then(|log| log.in_use()), |io| async move {
            match log {
                Some(log) => (id, base, pack::pack(io, log, base.0, keep).await),
                None => (id, base, PackResult::GivenUp),
            }
        });
        true
    }

    /// Continues a task, if it is this one's. Returns whether the next segment can be chosen.
    pub(super) fn resume(&mut self, cx: &mut Context, partitions: &Partitions, task: TaskId) -> bool {
        if let Some((id, damage)) = self.compaction.resume(cx, partitions, task) {
            cx.notify(Notice::Damaged);
            if let Some(partition) = partitions.get(id) {
                report_failure(cx, partition, partition.log().start(), damage.message);
            }
        }
        let Some((id, base, packed)) = self.tasks.resume(task) else { return self.compaction.has_candidate() };
        let is_done = matches!(packed, PackResult::Done { .. } | PackResult::Merged(_) | PackResult::Skipped { .. });
        self.needs_feature = matches!(packed, PackResult::NeedsFeature);
        if let Some(partition) = partitions.get(id) {
            self.ended(cx, partition, base, packed);
        }
        self.compaction.rewritten(cx, partitions, is_done);
        true
    }

    fn ended(&mut self, cx: &mut Context, partition: &Partition, base: Offset, packed: PackResult) {
        let id = partition.id();
        let log = partition.log();
        log.packing_ended(matches!(packed, PackResult::Failed(_)));
        match packed {
            PackResult::Done { new, live } => {
                // Another segment may be worth packing.
                self.due.entry(id).or_default();
                let old = Vec::from_iter(log.use_packed(base.0, live, new));
                cx.notify(Notice::CloseFiles(old));
            }
            PackResult::Skipped { live } => {
                self.due.entry(id).or_default();
                log.packing_skipped(base.0, live);
            }
            PackResult::Merged(old) => {
                self.due.entry(id).or_default();
                cx.notify(Notice::CloseFiles(old));
            }
            PackResult::Copied(old) => {
                self.due.entry(id).or_default();
                cx.notify(Notice::CloseFiles([old].into()));
            }
            PackResult::GivenUp if log.is_packing_cancelled() => _ = self.due.entry(id).or_default(),
            PackResult::GivenUp | PackResult::NeedsFeature => {}
            // This includes a full disk. It does not stop producers, because the space of the new file was freed again.
            PackResult::Failed(error) => {
                self.due.insert(id, cx.now().after_ms(RETRY_MS));
                report_failure(cx, partition, base, format!("{error}"));
            }
            PackResult::Halt(error) => cx.halt("packing a segment", &error),
        }
        cx.pump_soon(partition.log().key());
    }

    /// Whether a pass has just ended because it may leave no gaps in batches yet.
    pub(super) fn take_need_for_gaps(&mut self) -> bool {
        mem::take(&mut self.needs_feature)
    }

    /// From now on it may.
    pub(super) fn gaps_enabled(&mut self, cx: &mut Context) {
        self.compaction.retry_now(cx);
    }

    /// A stop does not wait for a pack. The logs cancel the one that runs.
    pub(super) fn stop(&mut self, cx: &mut Context, partitions: &Partitions) {
        // The log keeps a chosen segment, and the stop waits for a purge that has to remove it.
        if let Some((id, candidate)) = self.chosen.take()
            && let Some(partition) = partitions.get(id)
        {
            self.ended(cx, partition, candidate.base, PackResult::GivenUp);
        }
    }
}

/// Compaction chooses the merges of its topics itself.
fn packed_to_merge(partition: &Partition) -> Option<Range<u64>> {
    let log = partition.log();
    if partition.compaction().is_some() { None } else { log.worth_merging(0..log.packing_tried_below()) }
}

fn report_failure(cx: &Context, partition: &Partition, base: Offset, reason: String) {
    let fields = [
        ("topic", FieldValue::Text(partition.name().into())),
        ("segment", FieldValue::Number(base.0)),
        ("reason", FieldValue::Text(reason)),
    ];
    cx.report("PACK_FAILED", fields);
}
