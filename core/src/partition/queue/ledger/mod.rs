//! The jobs of a queue, in memory and in its journal, and every way in which a job ends (P15).
//!
//! `lease_table/` has the state of each job, and `journal.rs` keeps what must survive a restart. A change reaches the
//! journal in one of two ways:
//!
//! - It is **appended**: the record comes first, and the change takes effect only if the log has taken the record. Such
//!   a method returns a [`JournalAppend`].
//! - It is **pushed**: the change takes effect at once, and its record waits in memory until the next flush.
//!
//! The queue itself confirms markers and aborted records, and reports no gap for them (P24). It passes those that the
//! log [knows](crate::log::hidden) without reading them, and a delivery finds the others. Such a confirmation needs no
//! force: if a crash loses it, the queue finds these offsets hidden again.

mod journal;
mod lease_table;

pub(super) use lease_table::{Backoff, ClaimLimits, Delivery, LastRun, LeaseTable, QueueLimits, Reader, TakenMessage};

use super::backlog::SharedKeys;
use super::callers::Callers;
use super::key_rules::KeyRules;
use super::still_running::{BusyMark, NOTICE_MS};
use crate::api::{Messages, OperationId};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::format::backlog::BacklogEntry;
use crate::format::cancellations::{self, Cancellations};
use crate::format::features::FrameFeatures;
use crate::format::journal::{
    NOT_BEGUN, OffsetRun, PendingDeadLetter, Reason, encode_abort, encode_checkpoint, encode_confirm, encode_dying,
    encode_reserve,
};
use crate::format::kept_lease::KeptLease;
use crate::format::key_notes::KeyNotes;
use crate::format::queue_state::{Extension, QueueState, encode_cancellations};
use crate::log::admit::JournalAppend;
use crate::log::{Driver, LogHandle};
use crate::operation::HandlerOutcome;
use crate::partition::topic::PartitionState;
use crate::units::{Instant, Offset};
use alloc::format;
use alloc::vec::Vec;
use core::ops::Range;
use journal::{Journal, runs};
use lease_table::{EndedLease, TimedOut};

/// The most errors in one record.
const ERRORS_MAX: usize = 1024;
/// A queue remembers so many ranges of cancelled jobs, or the smaller number if memory is short (P13).
const CANCELLATIONS_MAX: usize = 1 << 14;
const CANCELLATIONS_ALWAYS: usize = 64;

/// The lease table of a queue together with its journal.
///
/// Invariant: a job leaves the table only with a record that says so, and the journal never counts a job as confirmed
/// that the table still has.
pub(super) struct Ledger {
    leases: LeaseTable,
    journal: Journal,
    /// Messages that were removed before they were ever delivered, until a consumer is told.
    gap: Option<Range<Offset>>,
    /// With an order, nothing is delivered until the journal is forced at this offset. Otherwise a crash could undo the
    /// reset, or the cancellation of a parked job, and that job would come after its successors (P15).
    unforced_skip: Option<Offset>,
    /// How many jobs were replaced since the start.
    replaced: u64,
}

impl Ledger {
    pub(super) fn recovered(cx: &Context, driver: Driver, state: QueueState) -> Ledger {
        let mut leases = LeaseTable::recovered(state, cx.io.now(), cx.config.lease_ms_max, cx.config.delay_ms_max);
        if cx.io.features().contains(FrameFeatures::PROMOTED_JOBS) {
            leases.assume_promoted();
        }
        leases.join(cx.memory.account(MemoryCategory::State));
        let journal = Journal::new(driver, leases.floor());
        Ledger { leases, journal, gap: None, unforced_skip: None, replaced: 0 }
    }

    #[inline]
    pub(super) fn leases(&self) -> &LeaseTable {
        &self.leases
    }

    /// The table, for changes that leave every job in it.
    #[inline]
    pub(super) fn leases_mut(&mut self) -> &mut LeaseTable {
        &mut self.leases
    }

    // ---- the journal ----

    #[inline]
    pub(super) fn journal(&self) -> &Journal {
        &self.journal
    }

    #[inline]
    pub(super) fn log(&self) -> &LogHandle {
        self.journal.log()
    }

    pub(super) fn driver(&mut self) -> &mut Driver {
        self.journal.driver()
    }

    /// Whether the queue goes on: the broker does not stop, and the queue is not deleted.
    pub(super) fn is_open(&self, cx: &Context) -> bool {
        cx.is_serving() && !self.log().is_deleted()
    }

    /// See [`Journal::flush`].
    #[inline]
    pub(super) fn flush(&mut self, cx: &mut Context) {
        self.journal.flush(cx, &self.leases);
    }

    /// See [`Journal::flush_or_wait`].
    #[inline]
    pub(super) fn flush_or_wait(&mut self, cx: &mut Context) -> Option<HandlerOutcome> {
        self.journal.flush_or_wait(cx, &self.leases)
    }

    /// The outcome of an operation whose record has got [`JournalAppend::Later`].
    pub(super) fn wait_for_space(&self, cx: &mut Context) -> HandlerOutcome {
        self.journal.wait_for_space(cx)
    }

    /// See [`Journal::write_page`].
    #[inline]
    pub(super) fn write_page(&mut self, cx: &mut Context) {
        self.journal.write_page(cx, &self.leases);
    }

    /// The journal has a new segment, which begins with a checkpoint.
    pub(super) fn rolled(&mut self, cx: &Context, topic: &PartitionState) {
        self.trim_cancellations(cx, topic);
        self.leases.backlog_mut().forget_replaced_below(topic.log.start().0);
        self.journal.rolled();
    }

    /// The journal's durable watermark has moved. Returns whether jobs may have waited for that.
    #[inline]
    pub(super) fn forced(&mut self, cx: &mut Context, topic: &PartitionState) -> bool {
        if self.journal.forced(cx) {
            debug_assert!(
                self.journal.confirmed() <= self.leases.floor(),
                "no unfinished job counts as confirmed (P6)"
            );
            cx.recount_soon(topic.id());
            topic.log.check_retention(cx);
            cx.notify(Notice::Confirmed(topic.id()));
        }
        let durable = self.log().durable();
        let is_skip_forced = self.unforced_skip.take_if(|at| *at < durable).is_some();
        self.leases.free_keys(durable) || is_skip_forced
    }

    fn flush_and_append(&mut self, cx: &mut Context, record: &[u8]) -> JournalAppend {
        self.flush(cx);
        self.journal.append(cx, record)
    }

    // ---- the backlog ----

    /// Puts messages into the backlog: the next ones, or pending ones that were never delivered.
    pub(super) fn defer(&mut self, cx: &mut Context, entries: &[BacklogEntry]) -> JournalAppend {
        self.defer_with_notes(cx, entries, &KeyNotes::default())
    }

    /// The same, in one record with these notes.
    pub(super) fn defer_with_notes(
        &mut self,
        cx: &mut Context,
        entries: &[BacklogEntry],
        notes: &KeyNotes,
    ) -> JournalAppend {
        let record =
            Extension::Notes { page: 0..0, entries: entries.into(), errors: Vec::new(), by_key: notes.clone() };
        let appended = self.flush_and_append(cx, &record.encode());
        if let JournalAppend::At(at) = appended {
            cx.io.spend((entries.len() as u64 + notes.parked.len() + notes.replaced.len()) * meter::ENTRY);
            for entry in entries {
                self.leases.defer(*entry);
            }
            self.add_notes(cx, notes);
            if !notes.replaced.is_empty() {
                self.journal.confirmed_below(self.leases.floor(), at);
            }
        }
        appended
    }

    /// Goes by these rules from now on. `shared`: set if the keys take turns.
    pub(super) fn apply_key_rules(&mut self, cx: &Context, rules: KeyRules, shared: Option<SharedKeys>) {
        cx.io.spend((self.leases.backlog().index().len() + self.leases.pending()) * meter::ENTRY);
        self.leases.apply_key_rules(rules, shared, cx.memory.account(MemoryCategory::State), cx.now());
    }

    /// Finishes the waiting jobs that have a later one of their key, and pushes the record (P30).
    #[inline]
    pub(super) fn replace_outdated(&mut self, cx: &mut Context) {
        if !self.leases.backlog().may_have_outdated() || !self.is_open(cx) || !self.may_use_key_notes(cx) {
            return;
        }
        let mut by_key = KeyNotes::default();
        for job in self.leases.backlog_mut().take_outdated() {
            if self.leases.can_cancel(job) {
                by_key.replaced.insert(job.0);
            }
        }
        if !by_key.is_empty() {
            self.add_notes(cx, &by_key);
            self.journal.push_finishing(encode_notes(by_key), self.leases.floor());
            self.flush(cx);
        }
    }

    /// Whether the format allows records with [`KeyNotes`]. If not, asks for that.
    pub(super) fn may_use_key_notes(&self, cx: &mut Context) -> bool {
        let is_enabled = cx.io.enabled_features().contains(FrameFeatures::JOBS_BY_KEY);
        if !is_enabled {
            cx.notify(Notice::WantsFeatures(FrameFeatures::JOBS_BY_KEY));
        }
        is_enabled
    }

    pub(super) fn replaced(&self) -> u64 {
        self.replaced
    }

    fn add_notes(&mut self, cx: &Context, notes: &KeyNotes) {
        self.leases.add_notes(notes);
        self.replaced += notes.replaced.len();
        // The state of older jobs is then unknown, as after a move (P13).
        let (replaced, words_max) = (&self.leases.backlog().index().notes().replaced, cancellations_max(cx) as u64);
        if replaced.words() > words_max
            && let Some(first) = replaced.first()
            && let Some(end) = replaced.after_words(first, replaced.words() - words_max / 2)
        {
            self.leases.change_cancellations(|cancellations| cancellations.add_skipped(first..end));
            self.leases.backlog_mut().forget_replaced_below(end);
        }
    }

    // ---- deliveries ----

    /// Takes messages that are due again, those of the backlog, and unseen ones below `limit`. The records of that wait
    /// for the flush at the end of the delivery.
    #[inline]
    pub(super) fn take(
        &mut self,
        topic: &PartitionState,
        max: u64,
        limit: Offset,
        bounds: QueueLimits,
        reader: Reader<'_>,
        now: Instant,
    ) -> Vec<TakenMessage> {
        let takes_turns = self.leases.backlog().turns().is_some();
        if takes_turns {
            let (taken, new) = self.leases.take_turns(max, bounds, reader, now);
            if !new.is_empty() {
                self.journal.push(Extension::Take(runs(&new)).encode(), None);
            }
            if !taken.is_empty() {
                return taken;
            }
        }
        let max = self.leases.throttle(max, bounds, now);
        if !takes_turns && self.leases.backlog().ready() > 0 {
            let offsets = self.leases.take_from_backlog(max, bounds, now);
            if !offsets.is_empty() {
                self.journal.push(Extension::Take(runs(&offsets)).encode(), None);
            }
        }
        if topic.log.has_hidden() {
            return self.take_around_hidden(topic, max, limit, bounds, reader, now);
        }
        self.leases.take(max, limit, bounds, reader, now)
    }

    /// As [`LeaseTable::take`], but hidden offsets don't count towards `max`.
    #[inline(never)]
    fn take_around_hidden(
        &mut self,
        topic: &PartitionState,
        max: u64,
        limit: Offset,
        bounds: QueueLimits,
        reader: Reader<'_>,
        now: Instant,
    ) -> Vec<TakenMessage> {
        let (mut taken, mut runs) = (Vec::new(), Vec::new());
        loop {
            let hidden = topic.log.first_hidden(self.leases.next()..limit);
            taken.extend(self.leases.take(max - taken.len() as u64, hidden.unwrap_or(limit), bounds, reader, now));
            let end = topic.log.skip_hidden(self.leases.next());
            if end == self.leases.next() {
                self.push_confirmation(&runs);
                return taken;
            }
            runs.extend(self.leases.skip_to(end));
        }
    }

    /// Pushes the record of a delivery. The held reply of `operation` is sent when that is written.
    #[inline]
    pub(super) fn record_delivery(&mut self, offsets: &[Offset], kept: Option<KeptLease>, operation: OperationId) {
        let mut runs = runs(offsets);
        if let Some(kept) = kept {
            runs.push(kept.as_run());
        }
        self.journal.push(encode_reserve(&runs), Some(operation));
    }

    /// Records that these jobs have a new lease which outlasts a restart. The held reply of `operation` is sent when
    /// the last record is written.
    pub(super) fn record_leases(
        &mut self,
        cx: &mut Context,
        offsets: &[Offset],
        kept: KeptLease,
        operation: OperationId,
    ) {
        for offset in offsets {
            let awaited_by = (Some(offset) == offsets.last()).then_some(operation);
            self.journal.push(encode_abort(offset.0, kept.as_due_ms()), awaited_by);
        }
        self.flush(cx);
    }

    // ---- jobs that no consumer gets ----

    /// Moves the queue past the hidden offsets that come next.
    #[inline]
    pub(super) fn pass_hidden(&mut self, cx: &mut Context, topic: &PartitionState) {
        let end = topic.log.skip_hidden(self.leases.next());
        if end > self.leases.next() {
            let runs = self.leases.skip_to(end);
            self.push_confirmation(&runs);
            self.flush(cx);
        }
    }

    /// Finishes the messages that this operation has found to be hidden.
    #[inline(never)]
    pub(super) fn drop_hidden(&mut self, hidden: &[Range<Offset>], by: OperationId) {
        let mut runs = Vec::new();
        for offsets in hidden {
            runs.extend(self.leases.gone(offsets.clone(), by));
        }
        self.push_confirmation(&runs);
    }

    /// Moves the queue past the messages that were removed before it reached them, and keeps their gap for the next
    /// consumer. The record is only pushed, so that it shares a write with the delivery that follows.
    pub(super) fn skip_removed(&mut self, cx: &mut Context, topic: &PartitionState, by: OperationId) {
        self.pass_hidden(cx, topic);
        let gap = self.leases.next()..topic.log.start();
        if !gap.is_empty() && gap.end < topic.log.stable() {
            let gone = self.leases.gone(gap.clone(), by);
            self.journal.push_confirm(&gone, self.leases.floor());
            self.gap = Some(self.gap.as_ref().map_or(gap.start, |earlier| earlier.start)..gap.end);
            self.pass_hidden(cx, topic);
        }
    }

    #[inline]
    pub(super) fn has_gap(&self) -> bool {
        self.gap.is_some()
    }

    /// Takes the gap for the consumer that is to be told of it.
    #[inline]
    pub(super) fn take_gap(&mut self) -> Option<Range<Offset>> {
        self.gap.take()
    }

    /// Finishes the messages in the gaps that this operation has read, and narrows the gaps to these messages.
    #[inline]
    pub(super) fn drop_removed(&mut self, messages: &mut Messages, by: OperationId) {
        // The log says which offsets are gone. Some of them were confirmed, or another consumer still has them. Each of
        // the others is lost for this queue, and belongs to exactly one gap.
        let mut gone: Vec<OffsetRun> = Vec::new();
        messages.narrow_gaps(|gap| {
            let lost = self.leases.gone(Offset::range(gap), by);
            gone.extend(&lost);
            joined(&lost)
        });
        self.push_confirmation(&gone);
    }

    /// Finishes messages without a reply that waits for it: they are for another queue, were cancelled, or have become
    /// dead letters. The offsets are in order.
    pub(super) fn discard(&mut self, cx: &mut Context, offsets: &[Offset]) {
        if !offsets.is_empty() {
            for offset in offsets {
                self.leases.finish(*offset);
            }
            self.push_confirmation(&runs(offsets));
            self.flush(cx);
        }
    }

    #[inline]
    fn push_confirmation(&mut self, finished: &[OffsetRun]) {
        if !finished.is_empty() {
            self.journal.push_confirm(finished, self.leases.floor());
        }
    }

    // ---- confirmations and cancellations ----

    /// The record that confirms these messages. The offsets are in order.
    #[inline]
    pub(super) fn encode_confirmation(offsets: &[Offset]) -> Vec<u8> {
        encode_confirm(&runs(offsets))
    }

    /// Appends that record. Its offset is what [`Ledger::confirm`] takes.
    #[inline]
    pub(super) fn append_confirmation(&mut self, cx: &mut Context, offsets: &[Offset]) -> JournalAppend {
        self.flush_and_append(cx, &Ledger::encode_confirmation(offsets))
    }

    /// Finishes the messages that the journal confirms at the offset `record`. `on_done` gets each that was pending.
    #[inline]
    pub(super) fn confirm(
        &mut self,
        offsets: &[Offset],
        record: Offset,
        now: Instant,
        on_done: impl FnMut(Offset, LastRun),
    ) {
        debug_assert!(record < self.log().next(), "the journal has the confirmation before it takes effect (P15)");
        self.leases.confirm(offsets, record, now, on_done);
        self.journal.confirmed_below(self.leases.floor(), record);
    }

    /// Finishes messages that no consumer has, and remembers them as cancelled. The offsets are in order.
    pub(super) fn cancel(&mut self, cx: &mut Context, topic: &PartitionState, offsets: &[Offset]) -> JournalAppend {
        let record = encode_confirm(&[&runs(offsets)[..], &[cancellations::MARK]].concat());
        let appended = self.flush_and_append(cx, &record);
        if let JournalAppend::At(at) = appended {
            let backlog = self.leases.backlog();
            if backlog.rules().runs_one_at_a_time() && offsets.iter().any(|job| backlog.parked().contains(job.0)) {
                self.unforced_skip = Some(at);
            }
            for offset in offsets {
                self.leases.finish_by(*offset, Some(at));
            }
            self.journal.confirmed_below(self.leases.floor(), at);
            self.add_cancellations(cx, topic, offsets);
        }
        appended
    }

    /// How many more retried jobs the queue can remember. They must not crowd out cancellations, because the queue would
    /// then refuse resets.
    pub(super) fn retries_left(&self, cx: &Context) -> usize {
        (cancellations_max(cx) / 2).saturating_sub(self.leases.cancellations().ranges().len())
    }

    /// Remembers finished jobs as retried, so that a reset treats them as cancelled. The offsets are in order.
    pub(super) fn mark_retried(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        offsets: &[Offset],
    ) -> JournalAppend {
        let runs = runs(offsets);
        let record = encode_confirm(&[&runs[..], &[cancellations::RETRIED, cancellations::MARK]].concat());
        let appended = self.flush_and_append(cx, &record);
        if let JournalAppend::At(_) = appended {
            for (first, count) in runs {
                self.leases
                    .change_cancellations(|cancellations| cancellations.add_retried(first..first + u64::from(count)));
            }
            self.add_cancellations(cx, topic, offsets);
        }
        appended
    }

    fn add_cancellations(&mut self, cx: &Context, topic: &PartitionState, offsets: &[Offset]) {
        self.leases.change_cancellations(|cancellations| {
            for offset in offsets {
                cancellations.insert(offset.0..offset.0 + 1);
            }
        });
        self.trim_cancellations(cx, topic);
    }

    fn trim_cancellations(&mut self, cx: &Context, topic: &PartitionState) {
        self.leases.change_cancellations(|cancellations| cancellations.trim(topic.log.start().0));
        while self.has_too_many_cancellations(cx) {
            cx.io.spend(meter::ENTRY);
            self.leases.change_cancellations(|cancellations| cancellations.forget_oldest());
        }
    }

    /// After a reset, those that the queue has not passed again must stay.
    fn has_too_many_cancellations(&self, cx: &Context) -> bool {
        let mut ranges = self.leases.cancellations().ranges();
        ranges.len() > cancellations_max(cx)
            && ranges.next().is_some_and(|oldest| self.leases.has_finished(Offset::range(oldest)))
    }

    // ---- leases that end without a confirmation ----

    /// Ends a lease, as ABORT does. The job can be delivered again after `delay_ms`.
    pub(super) fn give_back(&mut self, cx: &mut Context, offset: Offset, delay_ms: u64, deliveries_max: Option<u64>) {
        self.leases.give_back(offset, cx.now().after_ms(delay_ms), Reason::Aborted, deliveries_max);
        // Without a delay there is nothing to record: a restart makes the message available anyway.
        if delay_ms > 0 {
            self.record_delay(cx, offset, delay_ms);
        }
    }

    /// Ends a lease, and takes back the count of its delivery. The held reply of `operation` is sent when all records
    /// are written. A crash between them leaves the count too high by one, as an ABORT would.
    pub(super) fn release(
        &mut self,
        cx: &mut Context,
        offset: Offset,
        (delay_ms, pauses_key): (u64, bool),
        operation: OperationId,
    ) {
        self.leases.release(offset, cx.now().after_ms(delay_ms));
        let due_ms = self.leases.stored_due_ms(offset, cx.io.now()).expect("it is pending");
        self.journal.push(encode_abort(offset.0, due_ms), None);
        if pauses_key && self.leases.backlog_mut().pause_key(offset) && self.may_use_key_notes(cx) {
            let mut by_key = KeyNotes::default();
            by_key.pausing.insert(offset.0);
            self.journal.push_notes(encode_notes(by_key));
        }
        self.journal.push(encode_abort(offset.0, NOT_BEGUN), Some(operation));
        self.flush(cx);
    }

    /// Makes a delayed job due now, and pushes the record.
    pub(super) fn end_delay(&mut self, cx: &mut Context, offset: Offset) {
        self.leases.postpone(offset, cx.now());
        // Otherwise a restart would read the old delay from the journal.
        self.record_delay(cx, offset, 0);
    }

    /// Makes a delayed job due now, if the journal takes the record.
    pub(super) fn append_end_of_delay(&mut self, cx: &mut Context, offset: Offset) -> JournalAppend {
        let appended = self.flush_and_append(cx, &encode_abort(offset.0, cx.io.now().wall_ms));
        if let JournalAppend::At(_) = appended {
            self.leases.postpone(offset, cx.now());
        }
        appended
    }

    fn record_delay(&mut self, cx: &mut Context, offset: Offset, delay_ms: u64) {
        // This record also tells that the lease has ended.
        self.leases.forget_ended_lease(offset);
        self.journal.push(encode_abort(offset.0, cx.io.now().wall_ms.saturating_add_unsigned(delay_ms)), None);
        self.flush(cx);
    }

    /// Ends the leases that have expired, and sets an error for the jobs that have run for too long.
    pub(super) fn expire(&mut self, cx: &mut Context, deliveries_max: Option<u64>) {
        for TimedOut { offset, had_company } in self.leases.expire(cx.now(), deliveries_max) {
            // The error of a dead letter is freed soon.
            if !self.leases.is_dying(offset) && (had_company || cx.memory.is_tight(MemoryCategory::State)) {
                continue;
            }
            let who = if had_company { "its batch " } else { "" };
            let error = match self.leases.timeout_ms().unwrap_or(0) {
                ms if ms.is_multiple_of(1000) => format!("{who}timed out after {} s", ms / 1000),
                ms => format!("{who}timed out after {ms} ms"),
            };
            self.journal.push_notes(encode_errors(&[offset], &error));
            self.leases.set_error(offset, &error);
            self.flush(cx);
        }
    }

    /// Records the end of the leases that a start would have kept. Their workers may not know of it yet.
    #[inline]
    pub(super) fn record_ended_leases(&mut self, cx: &mut Context, callers: &Callers) {
        if self.leases.has_ended_leases() {
            self.push_ended_leases(cx, callers);
        }
    }

    #[cold]
    fn push_ended_leases(&mut self, cx: &mut Context, callers: &Callers) {
        for EndedLease { offset, consumer, may_still_run, has_timed_out } in self.leases.take_ended_leases() {
            if let Some(worker) = callers.worker_of_consumer(&consumer).filter(|_| may_still_run) {
                let mark =
                    BusyMark { until: cx.now().after_ms(NOTICE_MS), has_timed_out, told_by: None, fills_worker: false };
                self.leases.still_running_mut().set(worker, offset, mark);
            }
            if let Some(due_ms) = self.leases.stored_due_ms(offset, cx.io.now()).filter(|_| self.is_open(cx)) {
                self.journal.push(encode_abort(offset.0, due_ms), None);
            }
        }
        self.flush(cx);
    }

    // ---- errors and dead letters ----

    /// Sets the error of a job, if the journal takes the record.
    pub(super) fn append_error(&mut self, cx: &mut Context, offset: Offset, error: &str) -> JournalAppend {
        let appended = self.journal.append(cx, &encode_errors(&[offset], error));
        if let JournalAppend::At(_) = appended {
            self.leases.set_error(offset, error);
        }
        appended
    }

    /// Makes a job a dead letter, if the journal takes the record.
    pub(super) fn reject(&mut self, cx: &mut Context, offset: Offset) -> JournalAppend {
        let dying = PendingDeadLetter { sequence: self.leases.died() as u32, reason: Reason::Aborted };
        let appended = self.append_dying(cx, offset, dying);
        if let JournalAppend::At(_) = appended {
            self.leases.give_up(offset, Reason::Aborted);
        }
        appended
    }

    /// Makes jobs dead letters with this error, and pushes the records. Dead letters are moved a few at a time, but a
    /// reply needs all of them recorded.
    pub(super) fn reject_all(&mut self, offsets: &[Offset], error: &str) {
        for offsets in offsets.chunks(ERRORS_MAX) {
            self.journal.push_notes(encode_errors(offsets, error));
            for &offset in offsets {
                self.leases.set_error(offset, error);
                let dying = self.leases.give_up(offset, Reason::Aborted);
                self.journal.push(encode_dying(offset.0, dying), None);
            }
        }
    }

    /// Makes messages dead letters that were read for a consumer, and have turned out to be older than `expire-ms`.
    pub(super) fn give_up_old(&mut self, old: &mut [Offset]) {
        if !old.is_empty() {
            // A message that was taken unseen is not in the journal, and a start ignores that such a one is dying. After a
            // crash it would die again, with another sequence, and have two dead letters.
            old.sort_unstable();
            self.journal.push(Extension::Take(runs(old)).encode(), None);
        }
        for offset in old {
            self.leases.give_up(*offset, Reason::TooOld);
        }
    }

    /// Appends the record that a message is on its way to the dead letters.
    pub(super) fn append_dying(&self, cx: &mut Context, offset: Offset, dying: PendingDeadLetter) -> JournalAppend {
        self.journal.append(cx, &encode_dying(offset.0, dying))
    }

    // ---- moves ----

    /// From now on the queue has delivered no message from `to` on. Unconfirmed ones before it stay, and others before it
    /// are skipped. Redis has no cancelled entries, so cancelled jobs from `to` on are delivered again too.
    pub(super) fn move_to(&mut self, cx: &mut Context, topic: &PartitionState, to: Offset) -> JournalAppend {
        if to.0 < self.leases.cancellations().end() {
            let mut kept = self.leases.cancellations().clone();
            kept.undo_from(to.0);
            if let refused @ (JournalAppend::Later | JournalAppend::Full) = self.replace_cancellations(cx, kept) {
                return refused;
            }
        }
        self.append_move(cx, topic, to, to)
    }

    /// The jobs before `to` are done, and all others are delivered anew, unless they were cancelled.
    pub(super) fn reset(&mut self, cx: &mut Context, topic: &PartitionState, to: Offset) -> JournalAppend {
        let appended = self.append_move(cx, topic, to, Offset(0));
        if let JournalAppend::At(at) = appended {
            self.gap = None;
            self.unforced_skip = self.leases.backlog().rules().runs_one_at_a_time().then_some(at);
        }
        appended
    }

    /// Whether no job may be delivered until a reset or a cancellation is forced.
    #[inline]
    pub(super) fn awaits_force(&self) -> bool {
        self.unforced_skip.is_some()
    }

    /// Moves the queue with one checkpoint, so a crash leaves the old state or the new one. Only the pending messages
    /// below `kept_below` stay.
    fn append_move(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        to: Offset,
        kept_below: Offset,
    ) -> JournalAppend {
        // This comes first, so after a crash no skipped job looks done.
        let mut with_skipped = self.leases.cancellations().clone();
        with_skipped.add_skipped(self.leases.floor().max(topic.log.start()).0..to.0);
        if with_skipped.skipped != self.leases.cancellations().skipped
            && let refused @ (JournalAppend::Later | JournalAppend::Full) = self.replace_cancellations(cx, with_skipped)
        {
            return refused;
        }
        cx.io.spend(self.leases.pending() * meter::ENTRY);
        let mut state = self.leases.checkpoint(cx.io.now());
        state.pending.retain(|offset, _| *offset < kept_below.0);
        state.next = to.0;
        let appended = self.flush_and_append(cx, &encode_checkpoint(&state));
        let JournalAppend::At(at) = appended else { return appended };
        self.leases.move_to(to, kept_below);
        self.apply_key_rules(cx, *self.leases.backlog().rules(), self.leases.backlog().shared_keys());
        self.leases
            .change_cancellations(|cancellations| cancellations.skipped.end = cancellations.skipped.end.min(to.0));
        // Retention and packing must spare at once what is to be delivered again.
        self.journal.unconfirm_from(self.leases.floor());
        self.journal.confirmed_below(self.leases.floor(), at);
        topic.log.cancel_packing();
        cx.recount_soon(topic.id());
        appended
    }

    fn replace_cancellations(&mut self, cx: &mut Context, new: Cancellations) -> JournalAppend {
        let appended = self.flush_and_append(cx, &encode_cancellations(&new));
        if let JournalAppend::At(_) = appended {
            self.leases.change_cancellations(|cancellations| *cancellations = new);
        }
        appended
    }
}

/// The record that gives each of these jobs this error.
fn encode_errors(offsets: &[Offset], error: &str) -> Vec<u8> {
    let errors = offsets.iter().map(|offset| (offset.0, error)).collect();
    Extension::Notes { page: 0..0, entries: Vec::new(), errors, by_key: KeyNotes::default() }.encode()
}

fn encode_notes(by_key: KeyNotes) -> Vec<u8> {
    Extension::Notes { page: 0..0, entries: Vec::new(), errors: Vec::new(), by_key }.encode()
}

fn cancellations_max(cx: &Context) -> usize {
    if cx.memory.is_tight(MemoryCategory::State) { CANCELLATIONS_ALWAYS } else { CANCELLATIONS_MAX }
}

/// Joins runs that follow each other.
fn joined(runs: &[OffsetRun]) -> Vec<Range<u64>> {
    let mut joined: Vec<Range<u64>> = Vec::new();
    for (first, count) in runs {
        let end = first + u64::from(*count);
        match joined.last_mut() {
            Some(last) if last.end == *first => last.end = end,
            _ => joined.push(*first..end),
        }
    }
    joined
}
