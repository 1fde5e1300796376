//! The general methods of a [`LogHandle`]: names, files, marks, waiting, settings, and the end of a log.

use super::commit::{MarkWaiter, PendingReply};
use super::rules::Rules;
use super::{Boundary, LogHandle, LogState, LogStorage, Roll, Segment};
use crate::api::{Level, OperationId, TopicStatus};
use crate::budget::account::InUse;
use crate::config::Config;
use crate::context::Context;
use crate::effect::FileId;
use crate::format::frame::LogId;
use crate::format::{frame, layout};
use crate::io::LogKey;
use crate::operation::LastBatchId;
use crate::units::Offset;
use alloc::rc::{Rc, Weak};
use alloc::vec::Vec;
use core::mem;
use core::ops::Range;

/// A handle that does not keep a deleted log in memory.
pub(crate) struct WeakLog(Weak<LogState>);

impl WeakLog {
    pub(crate) fn upgrade(&self) -> Option<LogHandle> {
        self.0.upgrade().map(LogHandle)
    }
}

/// The file of a segment at one moment. Packing, healing and retention can replace or remove it.
#[derive(Clone, Copy)]
pub(crate) struct SegmentFile {
    pub(crate) base: u64,
    pub(crate) file: FileId,
    /// The position at which its frames end.
    pub(crate) end: u64,
}

impl LogHandle {
    /// Gives a log its key, and counts it in the budgets from now on.
    pub(super) fn register(&self, cx: &Context, key: LogKey) {
        let former_key = self.0.identity.key.replace(key);
        assert!(former_key == LogKey::NONE, "a log has one driver");
        let (mut log, disk) = (self.borrow_mut(), &self.storage().disk);
        log.join_memory(&cx.memory);
        if log.identity.name != layout::COMMIT_LOG {
            log.size.join(&disk.used);
        }
        log.size.count_log(&disk.logs);
        if key.is_of_topic() {
            log.dedup.room.join(&disk.producers);
            log.dedup.needs_space.join(&disk.producers_files);
        }
    }

    #[inline]
    pub(crate) fn key(&self) -> LogKey {
        self.0.identity.key.get()
    }

    /// For messages to people: the topic's name, or `topic/queue` for a journal.
    pub(crate) fn name(&self) -> &str {
        &self.0.identity.name
    }

    pub(crate) fn dir(&self) -> &str {
        &self.0.identity.dir
    }

    pub(crate) fn id(&self) -> LogId {
        self.0.identity.id
    }

    /// What this log shares with all others.
    #[inline]
    pub(crate) fn storage(&self) -> &Rc<LogStorage> {
        &self.0.storage
    }

    /// The broker's current settings, for a task, which has no [`Context`].
    pub(crate) fn config(&self) -> Rc<Config> {
        self.borrow().config.clone()
    }

    pub(crate) fn downgrade(&self) -> WeakLog {
        WeakLog(Rc::downgrade(&self.0))
    }

    /// For a task that works on the log. The log is not deleted, and not marked as clean, while the task has this.
    pub(crate) fn in_use(&self) -> Option<InUse> {
        Some(self.borrow().activity.begin_task())
    }

    /// The active segment may have got a compressed batch.
    pub(crate) fn mark_compressed(&self) {
        self.borrow_mut().segments.active_mut().index.mark_compressed();
    }

    // ---- files ----

    /// The size of all segments.
    pub(crate) fn bytes(&self) -> u64 {
        self.borrow().bytes()
    }

    /// The base offset of the oldest segment, which can be below the log start.
    pub(crate) fn first_base(&self) -> Offset {
        Offset(self.borrow().segments[0].base)
    }

    pub(crate) fn has_closed_segments(&self) -> bool {
        self.borrow().segments.len() > 1
    }

    /// The segment that contains `offset`. If there is a hole, the segment before the hole.
    pub(crate) fn segment_of(&self, offset: u64) -> Option<SegmentFile> {
        self.borrow().segment_of(offset).map(|&Segment { base, file, end, .. }| SegmentFile { base, file, end })
    }

    /// The file of each segment, with the offsets that were written to it.
    pub(crate) fn written_segments(&self) -> Vec<(FileId, Range<u64>)> {
        let log = self.borrow();
        // Also what is not forced in this file yet: neither a force nor a checkpoint reads it.
        let ends = log.segments.iter().skip(1).map(|next| next.base).chain([log.written_to_file()]);
        log.segments.iter().zip(ends).map(|(segment, end)| (segment.file, segment.base..end)).collect()
    }

    pub(crate) fn uses_file(&self, file: FileId) -> bool {
        self.borrow().files().contains(&file)
    }

    pub(crate) fn has_producers_file(&self) -> bool {
        self.borrow().dedup.is_stored
    }

    /// Whether its watermark file has the [clean mark](super::clean).
    pub(crate) fn is_clean(&self) -> bool {
        self.borrow().watermark.is_clean()
    }

    // ---- marks ----

    /// The log start offset.
    pub(crate) fn start(&self) -> Offset {
        Offset(self.borrow().start())
    }

    /// All messages below this offset have reached the level.
    pub(crate) fn mark(&self, level: Level) -> Offset {
        Offset(self.borrow().marks.end(level))
    }

    /// The offset that the next message gets.
    pub(crate) fn next(&self) -> Offset {
        self.mark(Level::Accepted)
    }

    /// The durable watermark.
    pub(crate) fn durable(&self) -> Offset {
        self.mark(Level::Durable)
    }

    /// Consumers get the messages below this offset.
    pub(crate) fn visible(&self) -> Offset {
        Offset(self.borrow().visible())
    }

    /// What [`LogHandle::visible`] will be when the copies have confirmed what the start has found.
    pub(crate) fn expected_visible(&self) -> Offset {
        Offset(self.borrow().expected_visible())
    }

    /// The last stable offset: readers of committed messages get those below it.
    #[inline]
    pub(crate) fn stable(&self) -> Offset {
        Offset(self.borrow().stable())
    }

    /// Whether readers wait until the store has a marker.
    pub(crate) fn has_marker_for_store(&self) -> bool {
        self.borrow().has_marker_for_store()
    }

    /// The level that a message needs before consumers get it.
    pub(crate) fn visible_level(&self) -> Level {
        self.borrow().rules.visible
    }

    /// The offset after the last message with a job header that was published since the start.
    #[inline]
    pub(crate) fn scheduled_end(&self) -> Offset {
        Offset(self.borrow().hints.scheduled_end())
    }

    pub(crate) fn active_base(&self) -> Offset {
        Offset(self.borrow().active().base)
    }

    /// Enough copies have the messages below this offset.
    pub(crate) fn set_replicated(&self, mark: Offset) {
        self.borrow_mut().marks.advance_replicated(mark.0);
        self.forget_patience_below(mark.0);
    }

    // ---- operations that wait for a mark ----

    /// Lets an operation wait until the message at this offset has reached the level.
    #[inline]
    pub(crate) fn wait(&self, level: Level, offset: Offset, ticket: OperationId, answer: PendingReply) {
        self.borrow_mut().commit.wait(level, MarkWaiter { offset: offset.0, ticket, answer });
    }

    pub(crate) fn has_waiters(&self, level: Level) -> bool {
        !self.borrow().commit.waiting[level].is_empty()
    }

    /// Removes the first waiter for this level, if its message is below `mark`.
    #[inline]
    pub(crate) fn pop_waiter(&self, level: Level, mark: Offset) -> Option<MarkWaiter> {
        let waiting = &mut self.borrow_mut().commit.waiting[level];
        if waiting.is_empty() {
            // Otherwise each log would keep the memory for its largest burst, which nobody counts (P13).
            const WAITERS_KEPT: usize = 64;
            waiting.shrink_to(WAITERS_KEPT);
        }
        waiting.pop_front_if(|waiter| waiter.offset < mark.0)
    }

    /// Asks for a force of all messages up to and including this offset, though no client waits for it.
    pub(crate) fn want_durable(&self, cx: &mut Context, offset: Offset) {
        self.borrow_mut().commit.want_durable(offset.0);
        cx.pump_soon(self.key());
    }

    /// Counts a connection that waits for the next force (see `gather.rs`).
    pub(crate) fn gather(&self, batch: &mut Option<LastBatchId>) {
        let mut log = self.borrow_mut();
        if log.is_sharing() { self.storage().sharing.expect(batch) } else { log.commit.gather.count(self.key(), batch) }
    }

    /// Forces what is there at once, whatever the flush policy says.
    pub(crate) fn flush(&self) {
        self.borrow_mut().commit.flush_now = true;
    }

    // ---- the commit log (see `share.rs`) ----

    /// Puts it on the list for the next round.
    pub(crate) fn list(&self) {
        self.borrow_mut().list(&self.storage().sharing);
    }

    /// Takes it off the list for the next round.
    pub(crate) fn unlist(&self) {
        self.borrow_mut().commit.coverage.is_listed = false;
    }

    /// It forces its own file again, until it meets the force of another log.
    pub(crate) fn stop_sharing(&self, cx: &mut Context) {
        self.borrow_mut().commit.coverage.is_on = false;
        cx.pump_soon(self.key());
    }

    /// The commit log has made everything before `end` durable. The partition has to be told of the progress.
    pub(crate) fn committed(&self, cx: &mut Context, end: Boundary) {
        if self.borrow_mut().committed(end) {
            cx.pump_soon(self.key());
        }
    }

    /// Everything below this offset is forced in its own file.
    pub(crate) fn forced(&self) -> Offset {
        Offset(self.borrow().commit.forced)
    }

    /// Asks for a force of its own file that covers everything below `end`, and for an anchoring after it.
    pub(crate) fn want_own_force(&self, cx: &mut Context, end: Offset) {
        let coverage = &mut self.borrow_mut().commit.coverage;
        coverage.requested_own = coverage.requested_own.max(end.0);
        coverage.requested_anchor = coverage.requested_anchor.max(end.0);
        cx.pump_soon(self.key());
    }

    pub(crate) fn owes_anchor(&self) -> bool {
        self.borrow().owes_anchor()
    }

    // ---- retention and settings ----

    /// Asks for a new log start. `purge` is answered when the messages below it are removed.
    pub(crate) fn want_start(&self, cx: &mut Context, start: Offset, purge: Option<OperationId>) {
        let mut log = self.borrow_mut();
        log.retention.purges.extend(purge.map(|ticket| (start.0, ticket)));
        log.want_start(start.0);
        cx.pump_soon(self.key());
    }

    /// Every group and work queue has acknowledged everything below this offset. `None`: there are none.
    pub(crate) fn set_consumed(&self, consumed: Option<Offset>) {
        self.borrow_mut().retention.consumed = consumed.map(|offset| offset.0);
    }

    /// Lets the retention policies look again.
    pub(crate) fn check_retention(&self, cx: &mut Context) {
        self.borrow_mut().retention.due = true;
        cx.pump_soon(self.key());
    }

    /// Sets whether the files of removed segments are kept, because a snapshot links them.
    pub(crate) fn keep_files(&self, cx: &mut Context, keeps: bool) {
        self.borrow_mut().retention.keeps_files = keeps;
        cx.pump_soon(self.key());
    }

    /// Applies new rules, and the broker's current settings.
    pub(crate) fn set_rules(&self, cx: &Context, rules: Rules) {
        let mut log = self.borrow_mut();
        log.config = cx.config.clone();
        if mem::replace(&mut log.rules, rules).dedup != rules.dedup {
            log.forget_publishes();
        }
    }

    /// Limits the memory for the newest messages.
    pub(crate) fn set_cache_bytes(&self, bytes_max: u64) {
        self.borrow_mut().commit.recent.set_bytes_max(bytes_max);
    }

    // ---- a full disk (P11) ----

    /// Sets whether publishes that need more space are refused.
    pub(crate) fn set_full(&self, is_full: bool) {
        self.borrow_mut().space.full = is_full;
    }

    /// Sets whether space is being freed, so that whoever finds the disk full waits.
    pub(crate) fn set_freeing(&self, is_freeing: bool) {
        self.borrow_mut().space.freeing = is_freeing;
    }

    /// The ballast or a probe has given its space back. Call it before [`retry`](Self::retry), whose steps have it.
    pub(crate) fn space_released(&self) {
        let mut log = self.borrow_mut();
        let is_busy = log.roll == Roll::Running || log.space.coming.is_some() || log.commit.is_writing();
        log.space.may_miss_release = is_busy && log.stores_progress();
    }

    /// A probe for free space has ended, or the ballast is removed. Returns whether the log has waited for that.
    pub(crate) fn probe_ended(&self) -> bool {
        core::mem::take(&mut self.borrow_mut().space.awaits_probe)
    }

    /// Whether it can take more, now or soon.
    pub(crate) fn has_space(&self) -> bool {
        let log = self.borrow();
        log.expects_space() || (!log.space.full && !log.commit.write_blocked())
    }

    /// Tries everything again that a full disk has stopped. A message that has an offset is never dropped.
    pub(crate) fn retry(&self, cx: &mut Context) {
        let mut log = self.borrow_mut();
        log.retention.blocked = false;
        log.abort_space.was_requested = false;
        log.regain_abort_space();
        // If everything was purged, the space of the active segment is freed by a roll. That may have failed too.
        if cx.is_serving() && !log.activity.is_deleted() {
            let requested = log.retention.requested();
            log.want_start(requested);
        }
        // The progress of consumers may use the space of the ballast.
        if log.stores_progress() {
            log.space.full = false;
            log.space.pace.is_scarce = self.storage().disk.is_full();
        }
        if log.commit.write_blocked() {
            log.retry_writes();
        }
        cx.pump_soon(self.key());
    }

    // ---- the end ----

    /// For a stop or a deletion: forces the rest at once, and begins no roll and no pack.
    pub(crate) fn wind_down(&self, cx: &mut Context) {
        let mut log = self.borrow_mut();
        (log.commit.flush_now, log.packing.cancelled) = (true, true);
        log.activity.wind_down();
        if log.roll == Roll::Requested {
            log.roll = Roll::No;
        }
        cx.pump_soon(self.key());
    }

    /// The log is deleted. It finishes its work, and begins none.
    pub(crate) fn retire(&self, cx: &mut Context) {
        self.borrow_mut().activity.mark_deleted();
        self.wind_down(cx);
    }

    pub(crate) fn is_deleted(&self) -> bool {
        self.borrow().activity.is_deleted()
    }

    /// Whether its files can be removed. Writes that wait for disk space don't count: perhaps only the removal frees it.
    pub(crate) fn can_close(&self) -> bool {
        let log = self.borrow();
        (log.is_settled() || (log.commit.is_stuck() && log.space.coming.is_none())) && !log.activity.has_tasks()
    }

    /// Takes it out of the budgets. Returns its open files, and the operations that were still waiting.
    pub(crate) fn close(&self) -> (Vec<FileId>, Vec<OperationId>) {
        assert!(self.can_close(), "a log that something works on is never deleted");
        let mut log = self.borrow_mut();
        log.size.leave();
        log.dedup.room.leave();
        log.dedup.needs_space.leave();
        let waiters = Level::ALL.map(|level| mem::take(&mut log.commit.waiting[level]));
        let mut orphans: Vec<OperationId> = waiters.into_iter().flatten().map(|waiter| waiter.ticket).collect();
        orphans.extend(mem::take(&mut log.retention.purges).into_iter().map(|(_, ticket)| ticket));
        let files = log.files();
        files.iter().for_each(|file| log.storage.indexes.forget(*file));
        (files, orphans)
    }

    /// What the log itself knows of `STATUS`.
    pub(crate) fn status(&self) -> TopicStatus {
        let log = self.borrow();
        TopicStatus {
            topic: log.identity.name.clone(),
            log: frame::log_number(&log.identity.id),
            start: log.start(),
            marks: log.marks.ends(),
            segments: log.segments.len() as u64,
            bytes: log.size.bytes(),
            forces: log.commit.forces,
            force_mean_us: log.commit.force_mean_ns / 1000,
            force_total_ms: log.commit.force_total_ns / 1_000_000,
            packed: log.packing.packed,
            packed_bytes: log.packing.saved_bytes,
            pack_failures: log.packing.failed,
            unforced_max: log.commit.unforced_max,
            unforced_ms_max: log.commit.unforced_ns_max / 1_000_000,
            unchecked_bytes: self.unchecked_bytes(),
            damaged_segments: log.damaged_files(),
            ..TopicStatus::default()
        }
    }
}
