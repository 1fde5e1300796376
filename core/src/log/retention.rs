//! Retention: removes the oldest messages of a log (P12).
//!
//! A removal has four steps. A crash can happen after each of them.
//!
//! 1. The new log start is **recorded**: it is anchored in both slots, like the durable watermark. Until then readers
//!    see the old start.
//! 2. The segments that are completely below the start are closed. Clients that are still being sent a part of such a
//!    segment are disconnected, because a file that is open keeps its space.
//! 3. The files are removed, the oldest first, so that there is never a hole in the log.
//! 4. The directory is forced.
//!
//! After a crash during step 1 there is the old start or the new one, and every segment. After a later crash there may
//! be segments below the start. Recovery ignores them, whatever is missing among them, and removes them when it has
//! anchored the start itself (crash stories: *the start that went back*, *believed, removed, forgotten*, *unlinks out
//! of order*).
//!
//! From step 1 on, the new start is written with every slot. So it never goes back, whatever fails.
//!
//! A policy that the topic only inherits from the broker stops at the segment with the first unfinished job.
//!
//! The policies wait at the first record of an open transaction. `PURGE` and `drop-oldest` can't wait that long, so
//! a transaction that loses records to them is aborted (P24). No reader could get the messages of other producers
//! after its first record, so `drop-oldest` gives these a short *reprieve*, in all partitions of that transaction.
//! `broker/reprieves.rs` bounds how long publishers wait for it.

use crate::api::OperationId;
use crate::event::Now;
use crate::format::layout;
use crate::format::producers::{self, ClosedSegment};
use crate::io::{Io, StorageError};
use crate::log::age::Ages;
use crate::log::rules::SparesJobs;
use crate::log::{Log, LogHandle, Roll, Segment, dedup};
use crate::units::{Instant, Offset};
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::mem;

/// The time for the abort, and for the readers. A publish can have to wait so long, so P22 bounds it.
const REPRIEVE_MS: u64 = 2_000;

/// How far the removal of the oldest messages is.
#[derive(Debug, Default)]
pub(super) struct Retention {
    /// The log start that a client has asked for, or that is needed to make room.
    requested: u64,
    /// The log start that the policies allowed when they were last checked. It can go back before it is recorded, if a
    /// group moves back.
    allowed: u64,
    /// The publishes below this offset are stored in the `producers` file, so the start may move up to here.
    prepared: u64,
    /// The publishes below this offset should be stored, so that the next start need not read these closed segments.
    closed: u64,
    /// The lowest offset of a cancelled job whose id is free, and may still be in that file.
    ///
    /// Crash story: retention removed the job, so the journal dropped its cancellation. The next start read the id from
    /// the file, and took the new job for a duplicate (P16). So the file is written again first.
    freed_id: Option<u64>,
    /// The same for those that the file lacks which is being written.
    freed_id_being_stored: Option<u64>,
    pub(super) preparing: bool,
    /// The log start that is written with every slot from now on. Readers see it when it is anchored.
    pub(super) recorded: u64,
    pub(super) removing: bool,
    /// A snapshot is being made, and needs every file.
    pub(super) keeps_files: bool,
    /// The policies must be checked again, because a segment was closed, a group has moved on, time has passed, …
    pub(super) due: bool,
    /// When the active segment got its first message, or when the process started if that was later. Monotonic clock.
    pub(super) active_since_ns: Option<u64>,
    /// The disk was full at the last attempt. The next attempt comes when the writes are repeated.
    pub(super) blocked: bool,
    /// A roll is needed to free the space of the active segment. It is tried even if the disk is full.
    pub(super) rolls: bool,
    /// The active segment is removed as soon as it is closed.
    pub(super) drops_active: bool,
    /// Every group and work queue has acknowledged everything below this offset. `None`: there are none. The topic
    /// keeps this up to date.
    pub(super) consumed: Option<u64>,
    /// Every work queue has durably finished the jobs below this offset. `None`: there are no queues. The topic keeps
    /// this up to date.
    pub(super) first_unfinished: Option<u64>,
    /// The clients that wait for a `PURGE`, each with the offset that the log start must reach.
    pub(super) purges: Vec<(u64, OperationId)>,
    /// Those that run, sorted by their ends. A transaction has at most one.
    reprieves: VecDeque<Reprieve>,
}

/// Messages that retention spares for a short time, so that readers can get what a transaction has held back.
#[derive(Clone, Copy, Debug)]
struct Reprieve {
    /// The messages from this offset on stay.
    first: u64,
    end: Instant,
}

/// A step that can begin.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RetentionStep {
    /// Call [`dedup::store_below`] with this offset.
    Prepare(u64),
    /// Anchor the new log start.
    Anchor,
    /// Call [`Log::take_removable`], close the files, and call [`remove`].
    Remove,
}

impl Retention {
    /// The state after recovery, which writes this start to both slots. The publishes below `stored` are in the
    /// `producers` file.
    ///
    /// Crash story: *the segment that was divided*. The log start moves into the middle of the last segment, so the segment stays, and no file is written
    /// for the publishes in it. A process crash comes, and recovery divides the segment where the log starts. The first part could be removed now, and a
    /// publish from there would be stored again after the next start (P16). So the start alone does not say that publishes are stored.
    pub(crate) fn recovered(start: u64, stored: u64) -> Retention {
        Retention { requested: start, prepared: stored, recorded: start, due: true, ..Retention::default() }
    }

    /// The log start that a client has asked for, or that is needed to make room.
    pub(crate) fn requested(&self) -> u64 {
        self.requested
    }

    fn goal(&self) -> u64 {
        self.reprieves.iter().map(|reprieve| reprieve.first).fold(self.requested, u64::min).max(self.allowed)
    }

    /// The id of the cancelled job at this offset is free.
    pub(super) fn remember_freed_id(&mut self, offset: u64) {
        self.freed_id = Some(self.freed_id.map_or(offset, |lowest| lowest.min(offset)));
    }

    pub(super) fn begin_storing_freed_ids(&mut self) {
        self.freed_id_being_stored = self.freed_id_being_stored.into_iter().chain(self.freed_id.take()).min();
    }

    pub(super) fn freed_ids_stored(&mut self) {
        self.freed_id_being_stored = None;
    }

    /// Whether the `producers` file must be written again before the start moves to its goal.
    fn has_stale_ids(&self) -> bool {
        let mut freed = self.freed_id.into_iter().chain(self.freed_id_being_stored);
        self.goal() > self.recorded && freed.any(|offset| offset < self.goal())
    }

    /// How far the log start may move now.
    fn next_start(&self) -> u64 {
        if self.has_stale_ids() { self.recorded } else { self.goal().min(self.prepared) }
    }

    /// Returns its end. What a client purges gets none.
    pub(super) fn begin_reprieve(&mut self, first: u64, now: Instant) -> Option<Instant> {
        if !self.purges.is_empty() || first < self.recorded {
            return None;
        }
        let end = now.after_ms(REPRIEVE_MS);
        self.reprieves.retain(|reprieve| reprieve.first != first);
        self.reprieves.push_back(Reprieve { first, end });
        Some(end)
    }

    pub(super) fn end_reprieves_that_are_over(&mut self, now: Instant) {
        while self.reprieves.pop_front_if(|reprieve| reprieve.end <= now || !self.purges.is_empty()).is_some() {}
    }

    /// [`RetentionStep::Prepare`] has ended. If `is_stored` is false, the disk was full.
    pub(crate) fn prepare_ended(&mut self, start: u64, is_stored: bool) {
        self.preparing = false;
        self.blocked |= !is_stored;
        if is_stored {
            self.prepared = start;
        }
    }

    /// The log start may move up to here, because the publishes below are stored.
    pub(crate) fn prepared(&self) -> u64 {
        self.prepared
    }

    /// Whether closed segments are to be described in the `producers` file.
    pub(crate) fn wants_closed_stored(&self) -> bool {
        self.closed > self.prepared
    }

    /// [`RetentionStep::Remove`] has ended.
    pub(crate) fn remove_ended(&mut self) {
        self.removing = false;
    }
}

impl LogHandle {
    /// The latest timestamp of its messages.
    pub(crate) fn newest_ms(&self) -> Option<i64> {
        self.borrow().segments.iter().filter_map(|segment| segment.index.time_max_ms()).max()
    }

    pub(crate) fn retains_consumed(&self) -> bool {
        self.borrow().rules.retain_consumed
    }

    /// Whether retention never removes a message.
    pub(crate) fn has_no_retention(&self) -> bool {
        let rules = &self.borrow().rules;
        let frees_space = rules.drops_oldest && rules.capacity_bytes.is_some();
        rules.retain_ms.is_none() && rules.retain_bytes.is_none() && !rules.retain_consumed && !frees_space
    }

    /// Whether `retain-consumed` waits for a consumer that has acknowledged everything below `position`: it has
    /// messages left, and no other consumer is further behind.
    pub(crate) fn is_retention_held_at(&self, position: u64) -> bool {
        let log = self.borrow();
        let lowest = log.retention.consumed.filter(|_| log.rules.retain_consumed).map(|it| it.max(log.start()));
        lowest.is_some_and(|lowest| position <= lowest && lowest < log.durable())
    }

    /// Whether a policy waits for unfinished jobs.
    pub(crate) fn spares_jobs(&self) -> bool {
        self.borrow().rules.spares_jobs != SparesJobs::default()
    }

    /// Every work queue has durably finished the jobs below this offset. `None`: there are no queues.
    pub(crate) fn set_first_unfinished(&self, first: Option<Offset>) {
        let (log, first) = (&mut *self.borrow_mut(), first.map(|offset| offset.0));
        (log.retention.first_unfinished, log.dedup.texts.first_unfinished) = (first, first);
    }

    /// The first unfinished job, if `retain-age` or `retain-bytes` would have removed it and spares it.
    pub(crate) fn first_spared_job(&self) -> Option<u64> {
        let log = self.borrow();
        let first = log.retention.first_unfinished.filter(|_| self.spares_jobs())?.max(log.start());
        (first < log.start_by_policies(log.io.now(), false, SparesJobs::default())).then_some(first)
    }

    /// Time has passed: closes the active segment if it has taken messages for too long, if all its messages are too
    /// old, or if one must be compacted.
    pub(crate) fn age(&self, now: Now) {
        let log = &mut *self.borrow_mut();
        log.retention.due = true;
        let is_empty = log.next() == log.active().base;
        let (mut ages, active) = (Ages::of(log, now), log.segments.len() - 1);
        let is_old = log.is_too_old(&mut ages, active) || log.is_overdue(&mut ages, active);
        // It can only age when it is closed.
        let is_stuck = log.active().is_ahead(now) && log.rules.retain_ms.is_some();
        let roll_ns = log.rules.roll_ms.map(|ms| ms.saturating_mul(1_000_000));
        let since_ns = log.retention.active_since_ns.unwrap_or(now.monotonic_ns);
        let is_due = roll_ns.is_some_and(|roll_ns| now.monotonic_ns - since_ns >= roll_ns);
        if !is_empty && !log.activity.is_deleted() && (is_due || is_old || is_stuck) {
            log.want_roll();
        }
    }

    /// How often [`LogHandle::age`] must be called, in milliseconds. `None`: never.
    pub(crate) fn age_interval_ms(&self) -> Option<u64> {
        let log = self.borrow();
        [log.rules.retain_ms, log.rules.roll_ms, log.rules.compact_max_lag_ms].into_iter().flatten().min()
    }

    pub(crate) fn has_reprieve(&self) -> bool {
        !self.borrow().retention.reprieves.is_empty()
    }

    /// See [`Log::delays_removal`].
    pub(crate) fn delays_removal(&self) -> bool {
        self.borrow().delays_removal()
    }

    /// Asks for the removals after which frames of this size fit into its own capacity, or as many of them as can.
    pub(crate) fn drop_oldest_for(&self, size: u64) {
        if self.drops_oldest() {
            let over = self.over_capacity_by(size);
            self.borrow_mut().drop_oldest(over);
        }
    }

    /// Whether publishes are being stored before their messages are removed.
    pub(crate) fn is_preparing_start(&self) -> bool {
        self.borrow().retention.preparing
    }

    /// Asks for a roll that closes the active segment, so that it can be removed.
    #[inline]
    pub(crate) fn want_roll(&self) {
        self.borrow_mut().want_roll();
    }

    /// Whether segments can be removed. A backup can delay that.
    #[inline]
    pub(crate) fn is_removable(&self) -> bool {
        self.borrow().is_removable()
    }
}

impl Log {
    /// Asks for a new log start, at or below the durable watermark. Segments that are completely below it will be
    /// removed.
    pub(super) fn want_start(&mut self, start: u64) {
        debug_assert!(start <= self.durable(), "only durable messages are removed (P12)");
        self.retention.requested = self.retention.requested.max(start);
        // If everything is purged, close the active segment too. Otherwise its space would stay in use.
        if start == self.next() && start > self.active().base {
            self.want_roll();
        }
    }

    /// Whether the record at this offset is removed, or certain to be.
    pub(super) fn is_removing(&self, offset: u64) -> bool {
        offset < self.retention.requested.max(self.retention.recorded) || self.retention.drops_active
    }

    /// Whether a reprieve keeps messages that have to be removed.
    pub(super) fn delays_removal(&self) -> bool {
        self.retention.reprieves.iter().any(|reprieve| self.is_removing(reprieve.first))
    }

    /// The log start that the policies allow: the oldest segments are removed as long as any policy wants that. The
    /// active segment always stays, unless it `is_closing`.
    fn policy_start(&self, now: Now, is_closing: bool) -> u64 {
        self.start_by_policies(now, is_closing, self.rules.spares_jobs)
    }

    fn start_by_policies(&self, now: Now, is_closing: bool, spares: SparesJobs) -> u64 {
        let bytes_kept = self.rules.retain_bytes;
        // This runs for every ACK. Most topics have no policy, and some have many segments.
        if bytes_kept.is_none() && self.rules.retain_ms.is_none() && !self.rules.retain_consumed {
            return self.start();
        }
        let consumed = self.retention.consumed.filter(|_| self.rules.retain_consumed);
        // Messages that are not written yet can still be lost, so they don't count as kept.
        let active_bytes = if is_closing { self.active().end } else { self.commit.written_position };
        let mut bytes = self.size.bytes() - self.active().end + active_bytes;
        let (mut start, first_unstable) = (self.start(), self.first_unstable());
        let mut ages = Ages::of(self, now);
        for (at, segment) in self.segments.iter().enumerate() {
            let next = self.segments.get(at + 1).map(|next| next.base).or(is_closing.then_some(self.next()));
            let Some(next) = next.filter(|next| *next > segment.base) else { break };
            bytes -= segment.end;
            let has_jobs = self.has_unfinished_job_below(next);
            let goes = (bytes_kept.is_some_and(|kept| bytes >= kept) && !(has_jobs && spares.retain_bytes))
                || (self.is_too_old(&mut ages, at) && !(has_jobs && spares.retain_ms))
                || consumed.is_some_and(|consumed| next <= consumed);
            if !goes || first_unstable.is_some_and(|first| first < next) {
                break;
            }
            start = next;
        }
        start.max(self.start())
    }

    /// Whether a job below this offset may be unfinished. Those that are certain to be removed don't count.
    fn has_unfinished_job_below(&self, end: u64) -> bool {
        let kept_from = self.retention.requested.max(self.retention.recorded);
        self.retention.first_unfinished.is_some_and(|first| first.max(kept_from) < end)
    }

    /// Whether `drop-oldest` may remove the messages below this offset.
    pub(super) fn may_drop_below(&self, end: u64) -> bool {
        !(self.rules.spares_jobs.drops_oldest && self.has_unfinished_job_below(end))
    }

    /// Whether `drop-oldest` can free so many bytes without a job that it spares.
    pub(super) fn can_drop(&self, bytes: u64) -> bool {
        let droppable = self.segments.closed().take_while(|(_, next)| self.may_drop_below(next.base));
        self.may_drop_below(self.next()) || droppable.map(|(segment, _)| segment.end).sum::<u64>() >= bytes
    }

    /// Whether `retain-age` keeps no message of the segment at this index.
    fn is_too_old(&self, ages: &mut Ages<'_>, at: usize) -> bool {
        self.rules.retain_ms.is_some_and(|retain_ms| ages.newest_ms(at) > retain_ms as i64)
    }

    /// Asks for the removal of the oldest segments, until this many bytes are free. If that takes the active segment
    /// too, it is closed first: every message in it is forced, and every DURABLE publish is answered, before it is
    /// removed. If it takes a job that must be spared, nothing is removed.
    pub(super) fn drop_oldest(&mut self, bytes: u64) {
        if !self.can_drop(bytes) {
            return;
        }
        let (mut freed, mut start) = (0, self.start());
        for (segment, next) in self.segments.closed() {
            if freed >= bytes {
                break;
            }
            freed += segment.end;
            start = next.base;
        }
        self.retention.requested = self.retention.requested.max(start);
        if freed < bytes && self.next() > self.active().base {
            self.want_roll();
        }
    }

    /// Asks for a roll that closes the active segment, so that it can be removed.
    pub(super) fn want_roll(&mut self) {
        self.retention.rolls = true;
        if self.roll == Roll::No {
            self.roll = Roll::Requested;
        }
    }

    /// The next step that can begin now. It counts as begun.
    pub(super) fn begin_retention(&mut self) -> Option<RetentionStep> {
        if self.activity.is_deleted() {
            return None;
        }
        if mem::take(&mut self.retention.due) || self.retention.allowed > self.start() {
            self.retention.allowed = self.policy_start(self.io.now(), false);
            // The policies may allow more as soon as that transaction has ended.
            self.retention.due =
                self.has_transactions() && self.first_unstable().is_some_and(|first| first < self.active().base);
        }
        // Don't remove a segment that is being packed or healed: the new file would be renamed to its name afterwards.
        let is_packed =
            [self.packing.segment, self.healing.segment].into_iter().flatten().any(|base| base < self.start());
        let is_prepared = self.segments.get(1).is_some_and(|second| second.base <= self.retention.prepared);
        let can_remove = !self.retention.removing && !self.retention.keeps_files && !is_packed;
        if self.is_removable() && is_prepared && can_remove {
            self.retention.removing = true;
            return Some(RetentionStep::Remove);
        }
        let (own_durable, retention) = (self.own_durable(), &mut self.retention);
        // The watermark file can't have a start above its own line. The force is under way.
        if retention.blocked || retention.goal() > own_durable {
            return None;
        }
        let to_store = retention.goal().max(retention.closed);
        if (to_store > retention.prepared || retention.has_stale_ids()) && !retention.preparing {
            retention.preparing = true;
            return Some(RetentionStep::Prepare(to_store.max(retention.prepared)));
        }
        // A roll anchors anyway, so wait for it, unless it can't begin because the disk is full.
        let no_roll = self.roll == Roll::No || (self.roll == Roll::Requested && self.space.full && !retention.rolls);
        if retention.next_start() > self.start() && no_roll && self.can_anchor() {
            self.record_start();
            self.watermark.begin_anchoring();
            return Some(RetentionStep::Anchor);
        }
        None
    }

    /// A segment was closed: asks for its publishes to be stored, so that the next start need not read it. If many
    /// publishes are remembered, this waits for more segments, so that it adds little to what is written anyway.
    pub(super) fn store_closed(&mut self) {
        const BYTES_PER_STORED_BYTE: u64 = 16;
        let closed = self.segments.iter().rev().skip(1);
        let new = closed.take_while(|segment| segment.base >= self.retention.prepared);
        let bytes: u64 = new.map(|segment| segment.end).sum();
        let stored = producers::file_bytes(self.dedup.len(), self.segments.len() as u64);
        if self.has_publishers() && bytes >= self.io.scaled(BYTES_PER_STORED_BYTE) * stored {
            self.retention.closed = self.active().base;
        }
    }

    /// The closed segments below `end`, as the `producers` file has them. A journal has no such file.
    pub(super) fn closed_below(&self, end: u64) -> Vec<ClosedSegment> {
        let closed = self.segments.closed().filter(|(_, next)| next.base <= end);
        let closed = closed.filter(|_| self.has_publishers());
        closed
            .map(|(segment, next)| ClosedSegment {
                base: segment.base,
                end: next.base,
                bytes: segment.end,
                newest_ms: segment.index.time_max_ms().unwrap_or(i64::MIN),
            })
            .collect()
    }

    /// If a new log start is wanted and prepared, the next anchoring records it.
    pub(super) fn record_start(&mut self) {
        let start = self.retention.next_start();
        self.retention.recorded = self.retention.recorded.max(start);
    }

    /// Whether segments can be removed. A backup can delay that.
    pub(super) fn is_removable(&self) -> bool {
        self.segments.get(1).is_some_and(|second| second.base <= self.start())
    }

    /// Takes the segments that are completely below the log start out of the log.
    pub(super) fn take_removable(&mut self) -> Vec<Segment> {
        let mut gone = Vec::new();
        while let Some(segment) = self.segments.pop_below(self.start()) {
            gone.push(segment);
        }
        self.resize(0, gone.iter().map(|segment: &Segment| segment.end).sum());
        gone
    }

    /// The clients whose `PURGE` is done: the log start is recorded, and the segments below it are removed.
    pub(super) fn purges_done(&mut self) -> Vec<OperationId> {
        if self.retention.removing || self.is_removable() {
            return Vec::new();
        }
        let start = self.start();
        let purges = mem::take(&mut self.retention.purges);
        let (done, open): (Vec<_>, _) = purges.into_iter().partition(|(before, _)| *before <= start);
        self.retention.purges = open;
        done.into_iter().map(|(_, ticket)| ticket).collect()
    }

    /// Whether a removal is in progress.
    pub(super) fn is_moving_start(&self) -> bool {
        self.retention.preparing || self.retention.removing || !self.retention.purges.is_empty()
    }
}

/// Prepares the log start for the anchoring in a roll. The roll closes the active segment, so the policies may allow a
/// higher start than before.
pub(crate) async fn prepare_at_roll(io: &Io, log: &LogHandle) -> Result<(), StorageError> {
    let start = {
        let mut log = log.borrow_mut();
        let start = log.policy_start(io.now(), true);
        log.retention.allowed = start;
        if start <= log.retention.prepared || log.retention.preparing {
            return Ok(());
        }
        log.retention.preparing = true;
        start
    };
    let result = dedup::store_below(io, log, start).await;
    log.borrow_mut().retention.prepare_ended(start, result.is_ok());
    result
}

/// Removes the files of segments that were taken out of the log and closed.
///
/// The log has no clean mark: the anchoring that moved the start has cleared it, and none is written while segments below the
/// start are left. To clear it here would not be safe, because it can fail on a full disk. Then these files would stay.
pub(crate) async fn remove(io: &Io, log: &LogHandle, bases: Vec<u64>) -> Result<(), StorageError> {
    let dir = &log.borrow().identity.dir.clone();
    for base in bases {
        // Remove the sidecar first: it is useless without its segment. If that fails, the next start removes it.
        let _ = io.remove(&layout::index(dir, base)).await;
        io.remove(&layout::segment(dir, base)).await.map_err(StorageError::Halt)?;
    }
    io.force_dir(&layout::log(dir)).await.map_err(StorageError::Halt)
}
