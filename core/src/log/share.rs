//! How a log shares a force with others: it gives its newest frames to the commit log, and forces its own file later.
//!
//! - **Coverage.** A record has all frames that no force and no earlier record covers, also those that are written
//!   already. Otherwise a durable message could stand after a hole (crash story: *the hole below the record*). So the log
//!   keeps them in memory while they are few. If they are many, it forces its own file.
//! - **Frames wait in memory**, so that the file gets them in large pieces. Readers find them there. A request that waits
//!   for `WRITTEN` ends the wait.
//! - **The watermark file** and the lag of a frame speak only of the log's own file. So they stay true whatever becomes of
//!   the commit log.
//! - **A barrier** keeps the part of a transaction, and everything after it, out of the file until the whole record is
//!   forced. Otherwise a crash could leave this part alone (crash story: *the part that came first*).

use super::commit::{GroupCommitState, HELD_BYTES_MAX};
use super::coverage::Boundary;
use super::recent::{self, RecentBatch};
use super::{Log, LogHandle, Roll};
use crate::api::Level;
use crate::budget::memory::MemoryCategory;
use crate::format::commit_record;
use crate::log::storage::Sharing;
use alloc::vec::Vec;
use bytes::Bytes;

/// To write more than this twice takes about as long as a force.
const SHARED_BYTES_MAX: u64 = 64 << 10;

impl LogHandle {
    /// Whether a message that was just admitted needs no pump, because the log waits for the next round anyway.
    #[inline]
    pub(crate) fn joins_round(&self) -> bool {
        let log = &mut *self.borrow_mut();
        let joins = log.commit.coverage.is_listed && log.may_hold() && log.commit.is_one_batch_queued();
        if joins {
            log.update_message_memory();
        }
        joins
    }

    /// Appends an entry with the frames that nothing covers. Returns how many messages they have, and their end.
    pub(crate) fn share(&self, record: &mut Vec<u8>) -> (u64, Boundary) {
        let log = &mut *self.borrow_mut();
        let (from, to) = (log.commit.coverage.covered, log.end());
        commit_record::begin_frames(record, &log.identity.id, to.position - from.position);
        let kept = log.commit.coverage.kept.iter().map(|(position, bytes, _)| (*position, &bytes[..]));
        let before = record.len();
        copy_from(kept.chain(log.commit.queued()), from.position..to.position, record);
        assert_eq!((record.len() - before) as u64, to.position - from.position, "a record leaves no hole");
        log.commit.count_covered(log.io.now().monotonic_ns, to.offset - from.offset);
        log.commit.coverage.cover(to);
        (to.offset - from.offset, to)
    }

    /// Nothing that is appended from now on is written before [`Log::lift_barriers`]. There must be room for padding.
    pub(crate) fn set_barrier(&self) {
        let log = &mut *self.borrow_mut();
        // A force up to the barrier has to end at the end of a sector.
        log.queue_padding();
        let end = log.end();
        let barriers = &mut log.commit.coverage.barriers;
        assert!(barriers.back().is_none_or(|last| last.offset <= end.offset), "barriers are lifted in order (P21)");
        barriers.push_back(end);
    }

    /// Leaves what nothing covers to a force of its own file. No later record may be written before that has ended.
    pub(crate) fn cover_by_own_force(&self) {
        let log = &mut *self.borrow_mut();
        let end = log.end();
        log.commit.coverage.requested_own = end.offset;
        log.commit.coverage.cover(end);
    }

    /// Whether it waits for rounds of the commit log rather than for forces of its own.
    #[inline]
    pub(crate) fn is_sharing(&self) -> bool {
        self.borrow().is_sharing()
    }

    /// Whether it has messages that nothing covers.
    #[inline]
    pub(crate) fn has_uncovered(&self) -> bool {
        self.borrow().has_uncovered()
    }

    /// How many bytes a record would need for them. `None`: only a force of its own file can cover them.
    #[inline]
    pub(crate) fn uncovered_bytes(&self) -> Option<u64> {
        self.borrow().uncovered_bytes()
    }

    /// Lifts the barriers before the frames below `end`. Returns whether there were any.
    #[inline]
    pub(crate) fn lift_barriers(&self, end: u64) -> bool {
        self.borrow_mut().lift_barriers(end)
    }

    /// As [`LogHandle::uncovered_bytes`], with the padding that a barrier may add.
    pub(crate) fn uncovered_bytes_at_barrier(&self) -> Option<u64> {
        let log = self.borrow();
        Some(log.uncovered_bytes()? + log.padding_bytes_max())
    }
}

impl Log {
    /// Keeps a write for the next record, unless there is too much for one.
    pub(super) fn keep_for_record(&mut self, position: u64, bytes: &Bytes, memory: u64) {
        let (end, coverage) = (position + bytes.len() as u64, &mut self.commit.coverage);
        if end <= coverage.covered.position {
            return;
        }
        if end - coverage.covered.position > self.io.scaled(SHARED_BYTES_MAX)
            || self.memory.budget.is_tight(MemoryCategory::Messages)
        {
            coverage.kept.clear();
            coverage.kept_memory = 0;
        } else {
            coverage.kept.push_back((position, bytes.clone(), memory));
            coverage.kept_memory += memory;
        }
    }

    /// Whether it waits for rounds of the commit log rather than for forces of its own.
    #[inline]
    pub(super) fn is_sharing(&self) -> bool {
        self.commit.coverage.is_on
    }

    /// Puts it on the list for the next round.
    pub(super) fn list(&mut self, sharing: &Sharing) {
        if !core::mem::replace(&mut self.commit.coverage.is_listed, true) {
            sharing.push_log(self.key());
        }
    }

    /// Whether it has messages that nothing covers.
    pub(super) fn has_uncovered(&self) -> bool {
        self.next() > self.commit.coverage.covered.offset
    }

    /// How many bytes a record would need for them. `None`: only a force of its own file can cover them.
    pub(super) fn uncovered_bytes(&self) -> Option<u64> {
        let (GroupCommitState { coverage, .. }, end) = (&self.commit, self.active().end);
        let first = coverage.kept.front().map_or(self.commit.queued_from(), |(position, ..)| *position);
        let bytes = end - coverage.covered.position;
        (first <= coverage.covered.position && bytes <= self.io.scaled(SHARED_BYTES_MAX)).then_some(bytes)
    }

    /// Whether its own file has to be forced, whatever the commit log has.
    pub(super) fn needs_own_force(&self) -> bool {
        let commit = &self.commit;
        commit.flush_now
            || self.roll != Roll::No
            || commit.coverage.requested_own.max(self.retention.requested()) > commit.forced
    }

    /// Whether the anchoring that a checkpoint waits for can begin. If so, it counts as begun.
    pub(super) fn begin_requested_anchor(&mut self) -> bool {
        let begins =
            self.owes_anchor() && self.own_durable() >= self.commit.coverage.requested_anchor && self.can_anchor();
        if begins {
            self.watermark.begin_anchoring();
        }
        begins
    }

    /// If the disk is too full to write a slot, a checkpoint goes on without: it is what makes room.
    pub(super) fn owes_anchor(&self) -> bool {
        let is_stuck = self.retention.blocked || self.commit.slot_failed;
        self.watermark.anchored() < self.commit.coverage.requested_anchor && !is_stuck && !self.activity.is_deleted()
    }

    /// Whether frames that the commit log covers, or is about to, may stay in memory.
    pub(super) fn may_hold(&self) -> bool {
        self.active().end - self.commit.queued_from() < self.io.scaled(HELD_BYTES_MAX)
            && self.commit.waiting[Level::Written].is_empty()
            && !self.memory.budget.is_tight(MemoryCategory::Messages)
            && (self.commit.is_forcing() || !self.needs_own_force())
    }

    /// The commit log has made everything before `end` durable. Returns whether more can be written now.
    pub(super) fn committed(&mut self, end: Boundary) -> bool {
        // Otherwise a force of its own file was faster, and there may be another segment by now.
        if end.offset > self.durable() {
            self.commit.coverage.committed_position = end.position;
            self.marks.advance_written(end.offset);
            self.marks.advance_durable(end.offset);
        }
        self.lift_barriers(end.offset)
    }

    /// Lifts the barriers before the frames below `end`. Returns whether there were any.
    pub(super) fn lift_barriers(&mut self, end: u64) -> bool {
        let barriers = &mut self.commit.coverage.barriers;
        let lifted = barriers.partition_point(|barrier| barrier.offset < end);
        barriers.drain(..lifted);
        self.commit.split_at_barrier();
        lifted > 0
    }

    pub(super) fn end(&self) -> Boundary {
        Boundary { position: self.active().end, offset: self.next() }
    }

    /// The frames in memory from the one with this offset on, if the file may not have it yet.
    pub(super) fn unwritten_from(&self, offset: u64) -> Option<RecentBatch> {
        let piece = self.commit.unwritten().find(|piece| piece.offsets.contains(&offset))?;
        let skipped = recent::frame_of(piece.bytes, 0, offset);
        let (base, salt, position) = (self.active().base, self.active().salt, piece.position + skipped as u64);
        let bytes = Bytes::copy_from_slice(&piece.bytes[skipped..]);
        Some(RecentBatch { first: piece.offsets.start, end: piece.offsets.end, base, salt, position, bytes, memory: 0 })
    }

    /// The bytes of the active segment in this range that its file may not have yet, and their position. `None`: the file
    /// has all that is durable.
    pub(super) fn unwritten(&self, range: core::ops::Range<u64>) -> Option<(u64, Vec<u8>)> {
        let from = range.start.max(self.commit.written_position);
        (self.commit.written < self.durable() && from < range.end).then(|| {
            let mut bytes = Vec::new();
            copy_from(self.commit.unwritten().map(|piece| (piece.position, piece.bytes)), from..range.end, &mut bytes);
            (from, bytes)
        })
    }
}

/// Appends what these pieces, each with its position, have of a range.
fn copy_from<'a>(pieces: impl Iterator<Item = (u64, &'a [u8])>, range: core::ops::Range<u64>, out: &mut Vec<u8>) {
    for (position, bytes) in pieces {
        let within = |at: u64| at.saturating_sub(position).min(bytes.len() as u64) as usize;
        out.extend_from_slice(&bytes[within(range.start)..within(range.end)]);
    }
}
