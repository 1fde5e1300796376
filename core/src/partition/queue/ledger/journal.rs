//! The journal of a work queue: the operations that must survive a restart, in the order in which they took effect.
//! Their bytes are defined in `format/journal.rs`.
//!
//! Operations that can't be written yet wait in memory, in order. A **checkpoint** holds the whole state of the queue,
//! so it replaces the waiting operations. Each new segment begins with a checkpoint. When this checkpoint is forced,
//! the journal starts there, and retention removes the segments before it. (Crash story: *the checkpoint that was not
//! there yet*.) If the queue has a backlog or errors, pages with them follow the checkpoint, and the journal starts there only when the
//! last page is forced. (Crash story: *the page that was not there yet*.)

use super::lease_table::LeaseTable;
use crate::api::{Level, OperationId};
use crate::context::Context;
use crate::format::frame;
use crate::format::journal::{self, OffsetRun, encode_confirm};
use crate::format::queue_state::{PAGE_ENTRIES, encode_cancellations, encode_checkpoint, encode_page};
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::log::rules::Rules;
use crate::log::{Driver, LogHandle};
use crate::operation::{HandlerOutcome, Output, WakeCondition};
use crate::units::Offset;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::mem;

/// The journal's log, its waiting records and its newest checkpoint.
///
/// Invariant: records reach the log in the order in which they took effect. None passes one that waits.
pub(in crate::partition::queue) struct Journal {
    driver: Driver,
    /// Records that have taken effect and are not in the log yet.
    records: VecDeque<WaitingRecord>,
    checkpoint: CheckpointState,
    /// The size of the last checkpoint, with its pages.
    checkpoint_bytes: u64,
    /// How many pages it has so far, with the one that is next.
    pages: u64,
    /// Pairs of a journal offset and a message offset. When the journal is forced up to and including the first, all
    /// messages below the second are confirmed durably.
    confirmations: VecDeque<(Offset, Offset)>,
    /// All messages below this offset are confirmed, and the confirmations are forced.
    confirmed: Offset,
}

#[derive(Default)]
struct WaitingRecord {
    bytes: Vec<u8>,
    /// The held reply of this operation is sent when the record is written.
    awaited_by: Option<OperationId>,
    /// With this record all messages below this offset are confirmed.
    floor: Option<Offset>,
    /// It is written even after a checkpoint. That stores such notes only in later pages, for which no reply waits.
    has_notes: bool,
}

/// The state of the newest checkpoint.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum CheckpointState {
    No,
    /// A checkpoint must be written before anything else: a new segment has begun, or records were left out because the
    /// disk was full.
    Due,
    /// The checkpoint is in the segment with this base offset. The page that begins with the message `from` is next.
    /// `None`: only the list of cancellations is missing, which counts as a page.
    Paging {
        base: Offset,
        from: Option<Offset>,
    },
    /// The checkpoint, or its last page, has this offset, in the segment with this base offset. It is not durable yet.
    At {
        offset: Offset,
        base: Offset,
    },
}

impl Journal {
    /// `confirmed`: what the log says of the messages below it.
    pub(super) fn new(driver: Driver, confirmed: Offset) -> Journal {
        let (records, confirmations) = (VecDeque::new(), VecDeque::new());
        Journal {
            driver,
            records,
            checkpoint: CheckpointState::No,
            checkpoint_bytes: 0,
            pages: 0,
            confirmations,
            confirmed,
        }
    }

    pub(crate) fn log(&self) -> &LogHandle {
        self.driver.log()
    }

    pub(super) fn driver(&mut self) -> &mut Driver {
        &mut self.driver
    }

    pub(crate) fn confirmed(&self) -> Offset {
        self.confirmed
    }

    /// Adds a record. The held reply of `awaited_by` is sent when it is written.
    pub(super) fn push(&mut self, bytes: Vec<u8>, awaited_by: Option<OperationId>) {
        self.records.push_back(WaitingRecord { bytes, awaited_by, ..WaitingRecord::default() });
    }

    /// Adds a record with the errors of jobs, or the pause of a key.
    pub(super) fn push_notes(&mut self, bytes: Vec<u8>) {
        self.records.push_back(WaitingRecord { bytes, has_notes: true, ..WaitingRecord::default() });
    }

    /// Adds a confirmation for which nobody waits. With it all messages below `floor` are confirmed.
    pub(super) fn push_confirm(&mut self, runs: &[OffsetRun], floor: Offset) {
        self.push_finishing(encode_confirm(runs), floor);
    }

    /// The same for any record that finishes messages.
    pub(super) fn push_finishing(&mut self, bytes: Vec<u8>, floor: Offset) {
        self.records.push_back(WaitingRecord { bytes, floor: Some(floor), ..WaitingRecord::default() });
    }

    /// The operations whose held replies wait for a record that is not in the log yet.
    pub(crate) fn awaited_by(&self) -> impl Iterator<Item = OperationId> {
        self.records.iter().filter_map(|record| record.awaited_by)
    }

    /// All messages below `floor` are confirmed as soon as the journal is forced up to and including `at`.
    pub(super) fn confirmed_below(&mut self, floor: Offset, at: Offset) {
        debug_assert!(self.confirmations.back().is_none_or(|(last, _)| *last <= at), "confirmations keep their order");
        self.confirmations.push_back((at, floor));
    }

    /// No message from `floor` on counts as confirmed any more, whatever earlier records say.
    pub(super) fn unconfirm_from(&mut self, floor: Offset) {
        self.confirmed = self.confirmed.min(floor);
        self.confirmations.iter_mut().for_each(|(_, below)| *below = floor.min(*below));
    }

    /// Whether nothing is left to write. A checkpoint that is due does not count if the disk has no space.
    pub(crate) fn is_settled(&self) -> bool {
        let is_written =
            self.records.is_empty() && (self.checkpoint != CheckpointState::Due || !self.log().has_space());
        is_written && self.driver.is_settled()
    }

    /// Gives the log its segment size, which depends on the settings and on the size of a checkpoint.
    pub(crate) fn apply_rules(&self, cx: &Context) {
        // Pages must not take the place of the first operation. That would begin a new segment, which begins with a checkpoint
        // and its pages, and so on for ever. Each page has a frame and a force of its own.
        let around_pages = self.pages * (frame::OVERHEAD_BYTES as u64 + u64::from(cx.config.pad_forces));
        let mut rules = Rules::of_journal(&cx.config, self.checkpoint_bytes + around_pages);
        rules.segment_frames_min += self.pages;
        self.log().set_rules(cx, rules);
    }

    /// The log has a new segment, which begins with a checkpoint.
    pub(super) fn rolled(&mut self) {
        self.checkpoint = CheckpointState::Due;
    }

    /// Writes the waiting records, as far as the log has space. If the disk is full, the operations that wait for them
    /// are answered anyway: a delivery count that is too low after a restart is better than consumers that get no
    /// messages.
    pub(super) fn flush(&mut self, cx: &mut Context, leases: &LeaseTable) {
        if self.checkpoint == CheckpointState::Due {
            let bytes = encode_checkpoint(&leases.checkpoint(cx.io.now()), leases.backlog().index());
            match self.append_now(cx, &bytes) {
                JournalAppend::At(at) => {
                    // It stands for the confirmations that were waiting or left out. Retention has to learn of them.
                    self.confirmed_below(leases.floor(), at);
                    self.checkpoint_written(cx, at, bytes.len() as u64, leases.pages_bytes());
                }
                JournalAppend::Later => return,
                JournalAppend::Full => return self.leave_out(cx),
            }
        }
        while let Some(record) = self.records.front() {
            match self.append_now(cx, &record.bytes) {
                JournalAppend::At(at) => {
                    self.release_when_written(at, record.awaited_by);
                    self.confirmations.extend(record.floor.map(|floor| (at, floor)));
                }
                JournalAppend::Later => return,
                JournalAppend::Full => return self.leave_out(cx),
            }
            self.records.pop_front();
        }
    }

    /// Writes the next page after a checkpoint, if one is missing. One at a time, so that clients are served in between.
    #[inline]
    pub(super) fn write_page(&mut self, cx: &mut Context, leases: &LeaseTable) {
        let CheckpointState::Paging { base, from } = self.checkpoint else { return };
        if self.is_behind() || !self.log().has_space() || !cx.is_serving() || self.log().is_deleted() {
            return;
        }
        let (page, next) = match from {
            Some(from) => encode_page(leases.backlog().index(), leases.errors(), from.0, cx.io.scaled(PAGE_ENTRIES)),
            None => (encode_cancellations(leases.cancellations()), None),
        };
        let has_more = next.is_some() || (from.is_some() && leases.cancellations().stored_bytes() > 0);
        let JournalAppend::At(at) = self.append_now(cx, &page) else { return };
        self.checkpoint = if has_more {
            CheckpointState::Paging { base, from: next.map(Offset) }
        } else {
            CheckpointState::At { offset: at, base }
        };
        self.pages += u64::from(has_more);
        self.apply_rules(cx);
        self.log().want_durable(cx, at);
    }

    /// Writes the waiting records. If some are left, returns the wait for an operation that would add more: they could
    /// pile up in memory.
    pub(super) fn flush_or_wait(&mut self, cx: &mut Context, leases: &LeaseTable) -> Option<HandlerOutcome> {
        self.flush(cx, leases);
        (self.is_behind() && self.log().has_space()).then(|| self.wait_for_space(cx))
    }

    pub(super) fn wait_for_space(&self, cx: &mut Context) -> HandlerOutcome {
        cx.pump_soon(self.log().key());
        HandlerOutcome::wait([WakeCondition::FreeSpace(self.log().key())])
    }

    /// Writes a record that has not taken effect yet, unless others have to be written first.
    pub(super) fn append(&self, cx: &mut Context, record: &[u8]) -> JournalAppend {
        match self.is_behind() {
            true if self.log().has_space() => JournalAppend::Later,
            true => JournalAppend::Full,
            false => self.append_now(cx, record),
        }
    }

    /// The durable watermark has moved, so the segments before a durable checkpoint can be removed. Returns whether
    /// confirmations have become durable.
    pub(super) fn forced(&mut self, cx: &mut Context) -> bool {
        let (durable, waiting) = (self.log().durable(), self.confirmations.len());
        while let Some((_, floor)) = self.confirmations.pop_front_if(|(at, _)| *at < durable) {
            self.confirmed = floor;
        }
        if let CheckpointState::At { offset, base } = self.checkpoint
            && offset < durable
        {
            self.checkpoint = CheckpointState::No;
            self.log().want_start(cx, base, None);
        }
        self.confirmations.len() < waiting
    }

    /// Whether something has to be written before the next record.
    pub(crate) fn is_behind(&self) -> bool {
        !self.records.is_empty() || self.checkpoint == CheckpointState::Due
    }

    fn append_now(&self, cx: &mut Context, record: &[u8]) -> JournalAppend {
        let appended = self.log().append(record);
        if !cx.is_serving() {
            self.log().flush();
        }
        cx.pump_soon(self.log().key());
        appended
    }

    /// The checkpoint has got an offset. It replaces the waiting records, so their operations now wait for it.
    fn checkpoint_written(&mut self, cx: &mut Context, offset: Offset, bytes: u64, pages_bytes: u64) {
        (self.checkpoint_bytes, self.pages) = (bytes + pages_bytes, u64::from(pages_bytes > 0));
        self.apply_rules(cx);
        self.log().want_durable(cx, offset);
        let base = self.log().active_base();
        self.checkpoint = if pages_bytes > 0 {
            CheckpointState::Paging { base, from: Some(Offset(0)) }
        } else {
            CheckpointState::At { offset, base }
        };
        for record in mem::take(&mut self.records) {
            if record.has_notes {
                self.records.push_back(record);
            } else {
                self.release_when_written(offset, record.awaited_by);
            }
        }
    }

    fn release_when_written(&self, offset: Offset, operation: Option<OperationId>) {
        if let Some(operation) = operation {
            self.log().wait(Level::Written, offset, operation, PendingReply::Held);
        }
    }

    /// Drops the waiting records because the disk is full, and sends the replies that were held for them. The journal must
    /// not contain later records without these. So the next thing to write is a checkpoint, which includes all of them.
    fn leave_out(&mut self, cx: &mut Context) {
        self.checkpoint = CheckpointState::Due;
        self.awaited_by().for_each(|operation| cx.outbox.push(operation, Output::Release));
        self.records.clear();
    }
}

/// Combines offsets, which must be in ascending order, into the runs of a record.
#[inline]
pub(super) fn runs(offsets: &[Offset]) -> Vec<OffsetRun> {
    journal::runs(offsets.iter().map(|offset| offset.0))
}
