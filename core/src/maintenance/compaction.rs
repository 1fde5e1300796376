//! Compaction: chooses the topic for the next pass, and leads that through the segments. `log/compact.rs` says what a pass is.
//!
//! One pass runs at a time. How far a topic is compacted is known only in memory, so the first pass after a start reads all of it.
//! That also finds the stamps of its tombstones.

use super::aborts;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::error::RequestError;
use crate::io::{PartitionId, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::compact::{CompactionKeys, CompactionReader, ExpiredTombstones, KEY_BYTES};
use crate::log::pack::PackFilter;
use crate::ordered::OrderedMap;
use crate::partition::{PackCandidate, Partition, Partitions};
use crate::units::{Instant, Offset};
use alloc::rc::Rc;
use alloc::vec::Vec;
use core::ops::Range;

/// The time between two searches for a topic to compact, while one waits for something.
const LOOK_MS: u64 = 1_000;
/// The time between a failed pass and the next attempt.
const RETRY_MS: u64 = 30_000;
/// The most keys of one pass.
const KEYS_MAX: u64 = 1 << 20;
/// A pass reads the whole topic, so at most this many begin for tombstones alone within `tombstone-ms`.
const TOMBSTONE_PASSES: u64 = 8;

/// The keys of a pass, and the offset of the next message that has to go or needs a stamp.
type NextToCompact = (Rc<CompactionKeys>, Option<u64>);

/// Chooses the next topic to compact, and drives its pass through the segments.
pub(super) struct Compaction {
    topics: OrderedMap<PartitionId, CompactionProgress>,
    pass: Option<Pass>,
    is_merging: bool,
    /// The topic of the pass or the merge that runs, or else of the last one. Those after it come first.
    last: PartitionId,
    /// At most one. It ends with the next message that has to go.
    tasks: Tasks<Result<NextToCompact, RequestError>>,
    timer: Option<Instant>,
}

#[derive(Default)]
struct CompactionProgress {
    /// No message below this offset replaces another one any more.
    clean: u64,
    /// The times of the oldest and the newest stamp of a tombstone below that offset.
    oldest_stamp_ms: Option<i64>,
    newest_stamp_ms: Option<i64>,
    /// When a pass has ended, and at which offset. The tombstones below that have had their stamps since then.
    stamped: Option<(Instant, u64)>,
    /// No pass begins for tombstones alone before this time.
    tombstones_not_before: Instant,
    not_before: Instant,
    /// Then a pass goes first: it may free the space that the merge has lacked.
    has_merge_failed: bool,
    /// Replaced values have stayed below `clean`. They must go if the topic gets a `compact-max-lag-ms`.
    has_skipped: bool,
}

impl CompactionProgress {
    fn expired(&self, cx: &Context, tombstone_ms: u64) -> ExpiredTombstones {
        let wall_ms = cx.io.now().wall_ms;
        // Such a stamp says nothing about its age, so the monotonic clock has to.
        let is_ahead = self.newest_stamp_ms > Some(wall_ms);
        let stamped = self.stamped.filter(|(since, _)| is_ahead && since.after_ms(tombstone_ms) <= cx.now());
        ExpiredTombstones {
            until_ms: wall_ms.saturating_sub_unsigned(tombstone_ms),
            below: stamped.map_or(0, |(_, end)| end),
        }
    }
}

struct Pass {
    /// With the offset of a message that has to go, until its segment is rewritten.
    found: Option<(Rc<CompactionKeys>, u64)>,
    /// Where it goes on after that.
    rewriting: Option<(Rc<CompactionKeys>, u64)>,
}

impl Compaction {
    pub(super) fn new() -> Compaction {
        let tasks = Tasks::new(TaskOwner::Maintenance);
        Compaction {
            topics: OrderedMap::new(),
            pass: None,
            is_merging: false,
            last: PartitionId::default(),
            tasks,
            timer: None,
        }
    }

    /// A segment was closed, or settings have changed.
    pub(super) fn look_soon(&mut self, cx: &mut Context, partitions: &Partitions) {
        if cx.is_serving() && self.timer.is_none() && partitions.iter().any(|it| it.compaction().is_some()) {
            cx.timers.advance(&mut self.timer, cx.now().after_ms(cx.io.scaled(LOOK_MS)), Timer::Compact);
        }
    }

    /// Passes that have failed need not wait any longer.
    pub(super) fn retry_now(&mut self, cx: &mut Context) {
        for progress in self.topics.values_mut() {
            (progress.not_before, progress.tombstones_not_before) = (cx.now(), cx.now());
        }
        if cx.is_serving() {
            cx.timers.advance(&mut self.timer, cx.now().after_ms(1), Timer::Compact);
        }
    }

    /// Begins a pass if one is due, or returns the offsets of segments to merge. Call [`Compaction::rewritten`] after
    /// that merge. `is_packing`: a segment is being rewritten.
    pub(super) fn timer_fired<'a>(
        &mut self,
        cx: &mut Context,
        partitions: &'a Partitions,
        is_packing: bool,
    ) -> Option<(&'a Partition, Range<u64>)> {
        self.timer = None;
        if self.pass.is_some() || self.is_merging || !cx.is_serving() {
            return None;
        }
        cx.io.spend(partitions.len() as u64 * meter::TOPIC);
        self.forget_uncompacted(partitions);
        let to_settle = aborts::to_settle(cx, partitions);
        if !is_packing && let Some((partition, offsets)) = self.next_to_settle(cx, &to_settle) {
            return self.begin_settling(cx, partition, offsets).map(|to_merge| (partition, to_merge));
        }
        let (before, behind): (Vec<_>, Vec<_>) = partitions.iter().partition(|it| it.id() <= self.last);
        let mut waits = !to_settle.is_empty();
        for partition in behind.into_iter().chain(before) {
            let Some((lag_ms, tombstone_ms)) = partition.compaction() else { continue };
            let (progress, log) = (self.topics.entry(partition.id()).or_default(), partition.log());
            let must_catch_up = log.has_max_lag() && core::mem::take(&mut progress.has_skipped);
            if log.take_compaction_restart() || must_catch_up {
                (progress.clean, progress.stamped) = (0, None);
            }
            let (end, is_worthwhile) = log.to_compact(progress.clean, lag_ms);
            let expired = progress.expired(cx, tombstone_ms);
            let has_expired = expired.below > 0 || progress.oldest_stamp_ms.is_some_and(|ms| ms <= expired.until_ms);
            let is_due = is_worthwhile || (has_expired && progress.tombstones_not_before <= cx.now());
            // New segments wait for a pass that is due, so that rolls can't keep it from beginning. No merge mixes new
            // and old.
            let new = if is_due { 0..0 } else { progress.clean..end };
            let to_merge = [0..progress.clean, new].into_iter().find_map(|within| log.worth_merging(within));
            waits |= to_merge.is_some();
            let is_free = !is_packing && progress.not_before <= cx.now();
            if let Some(offsets) = to_merge.filter(|_| is_free && !(is_due && progress.has_merge_failed)) {
                (self.last, self.is_merging) = (partition.id(), true);
                return Some((partition, offsets));
            }
            if is_due && is_free {
                progress.has_merge_failed = false;
                if has_expired {
                    progress.tombstones_not_before = cx.now().after_ms(tombstone_ms / TOMBSTONE_PASSES);
                }
                let new = progress.clean..end;
                self.begin(cx, log, new, expired);
                return None;
            }
            let becomes_overdue = end > progress.clean && log.has_max_lag();
            waits |= is_due || becomes_overdue || progress.oldest_stamp_ms.is_some() || end < log.active_base().0;
        }
        if waits {
            self.look_soon(cx, partitions);
        }
        None
    }

    /// Of a topic that is only settled, it keeps what delays the next attempt.
    fn forget_uncompacted(&mut self, partitions: &Partitions) {
        self.topics.retain(|id, progress| match partitions.get(*id) {
            Some(partition) if partition.compaction().is_none() => {
                (progress.clean, progress.oldest_stamp_ms, progress.stamped) = (0, None, None);
                partition.log().has_transactions()
            }
            compacted => compacted.is_some(),
        });
    }

    /// The first of these partitions with a segment that can be settled now, and the offsets of that. On the way it
    /// rolls those whose aborts are all in the active segment.
    fn next_to_settle<'a>(
        &self,
        cx: &mut Context,
        partitions: &[&'a Partition],
    ) -> Option<(&'a Partition, Range<u64>)> {
        for &partition in partitions {
            if self.topics.get(&partition.id()).is_some_and(|progress| progress.not_before > cx.now()) {
                continue;
            }
            let log = partition.log();
            match log.oldest_unsettled() {
                Some(offsets) if offsets.end <= log.stable().0 => return Some((partition, offsets)),
                None if log.next() > log.active_base() && !log.storage().disk.is_full() => {
                    log.want_roll();
                    cx.pump_soon(partition.log().key());
                }
                _ => {}
            }
        }
        None
    }

    /// Begins a pass that only settles these offsets, or returns those of settled segments to merge first.
    fn begin_settling(&mut self, cx: &mut Context, partition: &Partition, offsets: Range<u64>) -> Option<Range<u64>> {
        let (progress, log) = (self.topics.entry(partition.id()).or_default(), partition.log());
        self.last = partition.id();
        if partition.compaction().is_none()
            && !core::mem::take(&mut progress.has_merge_failed)
            && let Some(to_merge) = log.worth_merging(0..offsets.start)
        {
            self.is_merging = true;
            return Some(to_merge);
        }
        if log.take_compaction_restart() {
            (progress.clean, progress.stamped) = (0, None);
        }
        self.pass = Some(Pass { found: None, rewriting: None });
        log.begin_pass();
        let (keys, shared) = (Rc::new(CompactionKeys::none(log, offsets.end)), log.clone());
        self.tasks.spawn(cx, log.in_use(), |io| next_to_go(CompactionReader { io, log: shared }, keys, offsets.start));
        None
    }

    fn begin(&mut self, cx: &mut Context, log: &LogHandle, new: Range<u64>, expired: ExpiredTombstones) {
        self.last = log.key().partition;
        self.pass = Some(Pass { found: None, rewriting: None });
        log.begin_pass();
        let mut keys = CompactionKeys::new(
            log,
            expired,
            cx.memory.part(MemoryCategory::State),
            cx.memory.part(MemoryCategory::Caches),
        );
        let max = cx.io.scaled(KEYS_MAX).min(cx.memory.left(MemoryCategory::State) / 4 / KEY_BYTES).max(1);
        let shared = log.clone();
        self.tasks.spawn(cx, log.in_use(), |io| async move {
            let reader = CompactionReader { io, log: shared };
            keys.read(&reader, new, max).await?;
            next_to_go(reader, Rc::new(keys), 0).await
        });
    }

    /// Continues a task, if it is this one's. Returns the damage that has ended a pass.
    pub(super) fn resume(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        task: TaskId,
    ) -> Option<(PartitionId, RequestError)> {
        let result = self.tasks.resume(task)?;
        let pass = self.pass.as_mut().expect("it had a task");
        match result {
            Ok((keys, Some(offset))) => pass.found = Some((keys, offset)),
            Ok((keys, None)) => {
                let progress = self.topics.entry(self.last).or_default();
                if keys.compacts {
                    (progress.clean, progress.oldest_stamp_ms) = (keys.end, keys.oldest_stamp_ms.get());
                    progress.newest_stamp_ms = keys.newest_stamp_ms.get();
                    if progress.stamped.is_none_or(|(_, end)| end <= keys.expired.below) {
                        progress.stamped = Some((cx.now(), keys.end));
                    }
                    progress.has_skipped |= keys.has_skipped.get();
                }
                if let Some(log) = partitions.get(self.last).map(Partition::log)
                    && log.has_transactions()
                {
                    log.pass_ended(keys.end);
                    cx.pump_soon(log.key());
                }
                self.end(cx, partitions, 0);
            }
            Err(damage) => {
                self.end(cx, partitions, RETRY_MS);
                return Some((self.last, damage));
            }
        }
        None
    }

    pub(super) fn has_candidate(&self) -> bool {
        self.pass.as_ref().is_some_and(|pass| pass.found.is_some())
    }

    /// The segment that is to be rewritten next. Call [`Compaction::rewritten`] after that.
    pub(super) fn take_candidate(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
    ) -> Option<(PartitionId, PackCandidate)> {
        let pass = self.pass.as_mut()?;
        let (keys, offset) = pass.found.take()?;
        let log =
            partitions.get(self.last).filter(|it| it.compaction().is_some() || !keys.compacts).map(Partition::log);
        let log = log.filter(|log| !log.is_packing_cancelled());
        let Some(segment) = log.and_then(|log| log.rewritable(offset)) else {
            self.end(cx, partitions, LOOK_MS);
            return None;
        };
        pass.rewriting = Some((keys.clone(), segment.end));
        Some((
            self.last,
            PackCandidate { base: Offset(segment.start), keep: PackFilter::Latest(keys), journals: Vec::new() },
        ))
    }

    /// A segment was rewritten, perhaps for a pass. Without success no later one may be: it can have the tombstones.
    pub(super) fn rewritten(&mut self, cx: &mut Context, partitions: &Partitions, is_done: bool) {
        if core::mem::take(&mut self.is_merging) {
            self.topics.entry(self.last).or_default().has_merge_failed = !is_done;
            return self.end(cx, partitions, if is_done { 0 } else { RETRY_MS });
        }
        let Some((keys, next)) = self.pass.as_mut().and_then(|pass| pass.rewriting.take()) else { return };
        let Some(log) = partitions.get(self.last).filter(|_| is_done && cx.is_serving()).map(Partition::log) else {
            return self.end(cx, partitions, RETRY_MS);
        };
        let shared = log.clone();
        self.tasks.spawn(cx, log.in_use(), |io| next_to_go(CompactionReader { io, log: shared }, keys, next));
    }

    fn end(&mut self, cx: &mut Context, partitions: &Partitions, pause_ms: u64) {
        self.pass = None;
        self.topics.entry(self.last).or_default().not_before = cx.now().after_ms(pause_ms);
        if cx.is_serving() && partitions.iter().any(|it| it.compaction().is_some()) {
            cx.timers.advance(&mut self.timer, cx.now().after_ms(1), Timer::Compact);
        }
    }
}

async fn next_to_go(
    reader: CompactionReader,
    keys: Rc<CompactionKeys>,
    from: u64,
) -> Result<NextToCompact, RequestError> {
    let found = reader.next_to_change(&keys, from).await?;
    Ok((keys, found))
}
