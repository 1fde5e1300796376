//! A work queue: which consumer has reserved which message, and until when (P15).
//!
//! A message is delivered to one consumer at a time. It belongs to this consumer until the consumer confirms it or gives it
//! back, or the lease expires. If the consumer is a connection without a name, the lease also ends with the connection. Messages that were given back are delivered again
//! before new ones, in the order in which they become due. Leases use the monotonic clock.
//! What survives a restart is in the [`journal`](crate::format::journal), and includes a [`KeptLease`].
//!
//! | a message | is |
//! |---|---|
//! | below `next` and not pending | in the [backlog](crate::partition::queue::backlog), confirmed, or no longer in the log |
//! | pending and reading | being read from the log, for a RESERVE or a CLAIM |
//! | pending and leased | at a consumer |
//! | pending and ready | delivered again when it is due |
//! | pending and dying | on its way to the dead letters |
//! | from `next` on | not delivered yet |
//!
//! | file | what it does |
//! |---|---|
//! | `job.rs` | the state of one pending message |
//! | `pending.rs`, `errors.rs` | all pending messages with their indexes, and their errors |
//! | `taking.rs` | takes messages for a RESERVE or a CLAIM |
//! | `by_key.rs` | the same in a fair queue |
//! | `leases.rs` | extends and ends leases |
//! | `failures.rs` | delays retries, and gives messages up |
//! | `lists.rs` | counts and lists the pending messages |

mod by_key;
mod errors;
mod failures;
mod job;
mod leases;
mod lists;
mod pending;
mod taking;

pub(in crate::partition::queue) use failures::Backoff;
pub(in crate::partition::queue) use job::Delivery;
pub(super) use leases::{EndedLease, TimedOut};
pub(in crate::partition::queue) use taking::{ClaimLimits, QueueLimits, Reader, TakenMessage};

use crate::api::OperationId;
use crate::budget::account::{Account, Reservation};
use crate::event::Now;
use crate::format::backlog::BacklogEntry;
use crate::format::cancellations::Cancellations;
use crate::format::journal::{self, JournalState, OffsetRun, PendingMessage, Reason};
use crate::format::kept_lease::KeptLease;
use crate::format::key_notes::KeyNotes;
use crate::format::queue_state::{ENTRY_BYTES, QueueState};
use crate::operation::Consumer;
use crate::partition::queue::backlog::Backlog;
use crate::partition::queue::overdue::Overdue;
use crate::partition::queue::run_times::RunTimes;
use crate::partition::queue::still_running::StillRunning;
use crate::units::{Instant, Offset};
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::ops::Range;
use errors::JobErrors;
use failures::FAILING_DELIVERIES;
use job::{LeaseState, Pending};
use pending::PendingJobs;

/// What is known of a message that was just finished.
pub(in crate::partition::queue) struct LastRun {
    pub(crate) deliveries: u32,
    pub(crate) consumer: Option<Consumer>,
    began: Option<Instant>,
}

impl LastRun {
    #[inline]
    fn of(deliveries: u32, state: LeaseState) -> LastRun {
        let began = state.delivery().filter(|delivery| !delivery.spans_restart).map(|delivery| delivery.at);
        let consumer = if let LeaseState::Leased { consumer, .. } = state { Some(consumer) } else { None };
        LastRun { deliveries, consumer, began }
    }

    /// `None`: a restart came between, or nobody had its lease.
    #[inline]
    pub(crate) fn ran_ms(&self, now: Instant) -> Option<u32> {
        self.began.map(|began| now.ms_since(began).try_into().unwrap_or(u32::MAX))
    }
}

/// The state of every message of one queue. The module's documentation lists the states.
///
/// Invariant: a message has one state, and only messages below `next` are pending.
///
/// The methods by which a message leaves the table are `pub(super)`. So only the [`Ledger`](super::Ledger) can call
/// them, which records each such change in the journal.
#[derive(Debug, Default)]
pub(in crate::partition::queue) struct LeaseTable {
    next: Offset,
    pending: PendingJobs,
    /// What the pending messages and their errors take of the memory.
    memory: Reservation,
    backlog: Backlog,
    /// In a fair queue, the retries that are due up to this time stand in the lines of their keys.
    due_until: Instant,
    cancellations: Cancellations,
    cancellations_memory: Reservation,

    backoff: Backoff,
    errors: JobErrors,
    /// The pending messages that could not be read at the last attempt.
    damaged: BTreeSet<Offset>,
    /// The pending messages that have failed [`FAILING_DELIVERIES`] times.
    failing: BTreeSet<Offset>,
    /// The sequence of the next dead letter.
    sequence: u32,
    /// No message from this offset on has become a dead letter.
    failed_below: Offset,

    ended_leases: Vec<EndedLease>,
    run_times: RunTimes,
    overdue: Overdue,
    still_running: StillRunning,
}

/// The memory for a pending message (P13).
const PENDING_BYTES: u64 = 192;

impl LeaseTable {
    /// Creates the state from the journal. The leases that it has kept begin anew, because nobody could extend them
    /// meanwhile. No lease is longer than `lease_ms_max`, and no message waits for longer than `delay_ms_max`.
    pub(super) fn recovered(state: QueueState, now: Now, lease_ms_max: u64, delay_ms_max: u64) -> LeaseTable {
        let QueueState { replayed, backlog, errors, cancellations, .. } = state;
        let mut leases =
            LeaseTable { next: Offset(replayed.next), sequence: replayed.sequence, ..LeaseTable::default() };
        (leases.backlog, leases.errors) = (Backlog::recovered(backlog), JobErrors::recovered(errors));
        if replayed.sequence > 0 {
            leases.failed_below = leases.next;
        }
        leases.change_cancellations(|own| *own = cancellations);
        let since = Instant(now.monotonic_ns);
        for (offset, kept) in &replayed.pending {
            // If the wall clock was set back, the message still does not wait longer than its original delay.
            let left_ms = u64::try_from(kept.due_ms.saturating_sub(now.wall_ms)).unwrap_or(0);
            let left_ms = left_ms.min(kept.delay_ms).min(delay_ms_max);
            let due = if left_ms == 0 { Instant::ZERO } else { since.after_ms(left_ms) };
            let state = match (kept.dying, KeptLease::from_due_ms(kept.due_ms)) {
                (Some(dying), _) => LeaseState::Dying(dying),
                (None, Some(lease)) => LeaseState::Leased {
                    consumer: Consumer::Absent(lease.holder()),
                    until: since.after_ms(lease.lease_ms().min(lease_ms_max)),
                    delivery: Delivery { kept: Some(lease), spans_restart: true, ..Delivery::new(since, 1) },
                },
                (None, None) => LeaseState::Ready { due },
            };
            if kept.deliveries >= FAILING_DELIVERIES && kept.dying.is_none() {
                leases.failing.insert(Offset(*offset));
            }
            let (deliveries, is_promoted) = (kept.deliveries, kept.due_ms == BacklogEntry::PROMOTED_AT_MS);
            let mut pending = Pending { deliveries, is_promoted, ..Pending::new(since, state) };
            // Only a RELEASE leaves a delay without a delivery.
            if deliveries == 0 && left_ms > 0 {
                pending.reason = Reason::Aborted;
            }
            leases.insert(Offset(*offset), pending);
        }
        leases
    }

    /// Counts the pending messages in this account.
    pub(super) fn join(&mut self, account: &Account) {
        self.memory.join(account);
        self.backlog.join(account);
        self.still_running.join(account);
        self.cancellations_memory.join(account);
    }

    /// The timeout also holds for the messages that consumers have already.
    pub(crate) fn apply_settings(&mut self, timeout_ms: Option<u64>, backoff: Backoff) {
        self.pending.set_timeout(timeout_ms);
        self.backoff = backoff;
    }

    /// The state that must survive a restart.
    pub(super) fn checkpoint(&self, now: Now) -> JournalState {
        debug_assert!(self.pending.are_indexes_exact(), "each pending message is in the index of its state alone");
        let kept = |pending: &Pending| {
            let dying = if let LeaseState::Dying(dying) = pending.state { Some(dying) } else { None };
            PendingMessage { deliveries: pending.deliveries, due_ms: pending.stored_due_ms(now), delay_ms: 0, dying }
        };
        let pending = self.pending.by_offset().iter().map(|(offset, pending)| (offset.0, kept(pending))).collect();
        JournalState { next: self.next.0, pending, sequence: self.sequence }
    }

    /// No message from this offset on was ever delivered.
    pub(crate) fn next(&self) -> Offset {
        self.next
    }

    /// Every message below this offset is confirmed, or no longer in the log.
    pub(crate) fn floor(&self) -> Offset {
        let pending = self.pending.by_offset().keys().next().copied().unwrap_or(self.next);
        self.backlog.index().first().map_or(pending, |first| pending.min(Offset(first)))
    }

    /// The offsets of all pending messages, in order.
    pub(crate) fn offsets(&self) -> impl Iterator<Item = Offset> + '_ {
        self.pending.by_offset().keys().copied()
    }

    /// How many messages are pending.
    pub(crate) fn pending(&self) -> u64 {
        self.pending.len() as u64
    }

    /// How many messages consumers have, with those that are dying.
    pub(crate) fn held(&self) -> u64 {
        (self.pending.len() - self.pending.ready().len()) as u64
    }

    /// How many messages consumers have, or are about to get.
    pub(crate) fn at_consumers(&self) -> u64 {
        self.held() - self.pending.dying().len() as u64
    }

    pub(crate) fn is_pending(&self, offset: Offset) -> bool {
        self.pending.by_offset().contains_key(&offset)
    }

    /// Whether a consumer has the message, or is about to get it.
    pub(crate) fn is_taken(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| pending.state.consumer().is_some())
    }

    #[inline]
    pub(crate) fn backlog(&self) -> &Backlog {
        &self.backlog
    }

    /// Makes the earliest scheduled message of the backlog due, if its time has come. Returns whether it has.
    pub(crate) fn promote_next(&mut self, now_ms: i64) -> bool {
        self.backlog.promote(now_ms)
    }

    /// See [`Backlog::reschedule_early`].
    pub(crate) fn reschedule_early(&mut self, now_ms: i64) {
        self.backlog.reschedule_early(now_ms);
    }

    /// A start does not know which of the messages that were delivered had been promoted. That matters if a RELEASE takes
    /// their only delivery back.
    pub(super) fn assume_promoted(&mut self) {
        for offset in Vec::from_iter(self.offsets()) {
            let pending = self.remove(offset).expect("it was just seen");
            self.insert(offset, Pending { is_promoted: pending.is_promoted || pending.deliveries > 0, ..pending });
        }
    }

    /// Frees the keys of the messages whose confirmations lie below `durable` in the journal. Returns whether it may
    /// have freed one.
    pub(super) fn free_keys(&mut self, durable: Offset) -> bool {
        self.backlog.forced(durable)
    }

    /// Puts the next message, or a pending one, into the backlog.
    pub(super) fn defer(&mut self, entry: BacklogEntry) {
        if entry.offset < self.next.0 {
            self.finish(Offset(entry.offset));
        }
        self.next = self.next.max(Offset(entry.offset + 1));
        self.backlog.add(entry);
    }

    /// Adds the notes of a record. Its entries were added with [`LeaseTable::defer`].
    pub(super) fn add_notes(&mut self, notes: &KeyNotes) {
        for job in notes.replaced.from(0).map(Offset) {
            self.finish(job);
        }
        let last = notes.parked.from(self.next.0).chain(notes.replaced.from(self.next.0)).max();
        self.backlog.add_notes(notes);
        self.next = last.map_or(self.next, |last| Offset(last + 1));
    }

    /// Makes messages of the backlog pending, until [`LeaseTable::take`] finds `max`. Returns their offsets, in order.
    pub(super) fn take_from_backlog(&mut self, max: u64, bounds: QueueLimits, now: Instant) -> Vec<Offset> {
        let due = self.due(bounds.worker, now).take(max as usize).count() as u64;
        let count = (max - due).min(self.room_for_new(bounds)).min(bounds.held_max.saturating_sub(self.held() + due));
        let mut offsets = Vec::new();
        // The times keep their order.
        for due in 0..count {
            let Some((offset, is_promoted)) = self.backlog.take() else { break };
            let state = LeaseState::Ready { due: Instant(due).min(now) };
            self.insert(offset, Pending { is_promoted, ..Pending::new(now, state) });
            offsets.push(offset);
        }
        offsets.sort_unstable();
        offsets
    }

    pub(crate) fn is_promoted(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| pending.is_promoted)
    }

    /// Whether the message is pending, but goes to the backlog if it turns out to be scheduled.
    pub(crate) fn may_be_deferred(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| {
            let is_new = pending.deliveries == 0 && pending.reason == Reason::Restarted;
            is_new && !pending.is_promoted && !matches!(pending.state, LeaseState::Dying(_))
        })
    }

    /// Whether the message waits for a consumer, or for its time.
    pub(crate) fn can_cancel(&self, offset: Offset) -> bool {
        match self.pending.get(&offset) {
            Some(pending) => matches!(pending.state, LeaseState::Ready { .. }),
            None => self.backlog.index().has_any(offset.0..offset.0 + 1),
        }
    }

    pub(crate) fn cancellations(&self) -> &Cancellations {
        &self.cancellations
    }

    pub(super) fn change_cancellations(&mut self, change: impl FnOnce(&mut Cancellations)) {
        change(&mut self.cancellations);
        self.cancellations_memory.set(self.cancellations.memory());
    }

    /// Whether none of these messages can be delivered any more.
    pub(crate) fn has_finished(&self, Range { start, end }: Range<Offset>) -> bool {
        let is_pending = self.pending.range(start..end).next().is_some();
        let is_in_backlog = self.backlog.index().has_any(start.0..end.0);
        end <= self.next && !is_pending && !is_in_backlog
    }

    /// No message from this offset on was delivered, and all before it were. Those below `kept_below` stay pending.
    /// The caller then calls [`LeaseTable::apply_key_rules`].
    pub(super) fn move_to(&mut self, next: Offset, kept_below: Offset) {
        while let Some(offset) = self.pending.by_offset().keys().next_back().copied().filter(|last| *last >= kept_below)
        {
            self.finish(offset);
        }
        assert!(self.pending.range(next..).next().is_none(), "no message is both pending and new (P15)");
        self.backlog.clear(next);
        self.next = next;
    }

    /// These messages are no longer in the log. Removes them from the queue too, and returns those that were removed,
    /// including messages that were never delivered. Those that a consumer has, or that another operation reads, stay.
    pub(super) fn gone(&mut self, offsets: Range<Offset>, operation: OperationId) -> Vec<OffsetRun> {
        let is_lost = |pending: &Pending| match &pending.state {
            LeaseState::Reading { by, .. } => *by == operation,
            LeaseState::Ready { .. } => true,
            LeaseState::Leased { .. } | LeaseState::Dying(_) => false,
        };
        let lost = self.pending.range(offsets.clone()).filter(|(_, pending)| is_lost(pending));
        let lost: Vec<Offset> = lost.map(|(offset, _)| *offset).collect();
        for offset in &lost {
            self.finish(*offset);
        }
        let mut gone = journal::runs(lost.iter().map(|offset| offset.0));
        if offsets.contains(&self.next) {
            gone.extend(self.skip_to(offsets.end));
        }
        gone
    }

    /// The offsets from `next` up to `end` have no messages. Returns them.
    pub(super) fn skip_to(&mut self, end: Offset) -> Vec<OffsetRun> {
        let mut runs = Vec::new();
        // There can be very many, so use as few runs as possible.
        while self.next < end {
            let count = u32::try_from(end.above(self.next)).unwrap_or(u32::MAX);
            runs.push((self.next.0, count));
            self.next = self.next + u64::from(count);
        }
        runs
    }

    /// Finishes the messages that a consumer has confirmed with this record of the journal. `on_done` gets each that was
    /// pending.
    #[inline]
    pub(super) fn confirm(
        &mut self,
        offsets: &[Offset],
        record: Offset,
        now: Instant,
        mut on_done: impl FnMut(Offset, LastRun),
    ) {
        // One run time stands for all, because a consumer mostly confirms what it has got together.
        if let Some(delivery) = offsets.first().and_then(|first| self.pending.get(first)?.state.delivery()) {
            self.run_times.add_run_time(now.ms_since(delivery.at));
        }
        for offset in offsets {
            if let Some(last_run) = self.finish_by(*offset, Some(record)) {
                on_done(*offset, last_run);
            }
        }
    }

    /// The message is confirmed, or no longer in the log. It is never delivered again.
    pub(super) fn finish(&mut self, offset: Offset) {
        self.finish_by(offset, None);
    }

    /// Finishes a message, and returns its last run. `record`: the message's key goes on only when this record of the journal is forced.
    #[inline]
    pub(super) fn finish_by(&mut self, offset: Offset, record: Option<Offset>) -> Option<LastRun> {
        self.backlog.finish(offset, record);
        self.errors.remove(offset);
        self.damaged.remove(&offset);
        let Pending { deliveries, state, .. } = self.remove(offset)?;
        if deliveries >= FAILING_DELIVERIES {
            self.failing.remove(&offset);
        }
        Some(LastRun::of(deliveries, state))
    }

    /// What would be known of a message if it were finished now. `None`: it is not pending.
    pub(crate) fn last_run(&self, offset: Offset) -> Option<LastRun> {
        self.pending.get(&offset).map(|pending| LastRun::of(pending.deliveries, pending.state.clone()))
    }

    /// As [`PendingMessage::due_ms`]. `None`: the message is not pending.
    pub(super) fn stored_due_ms(&self, offset: Offset, now: Now) -> Option<i64> {
        Some(self.pending.get(&offset)?.stored_due_ms(now))
    }

    /// What the backlog, the errors and the cancellations take in the journal, roughly.
    pub(super) fn pages_bytes(&self) -> u64 {
        let backlog = self.backlog.index().len() * ENTRY_BYTES + self.backlog.index().notes().stored_bytes();
        backlog + self.errors.bytes() + self.cancellations.stored_bytes()
    }

    fn insert(&mut self, offset: Offset, pending: Pending) {
        assert!(offset < self.next, "a message has one state");
        self.report_role(offset, &pending.state);
        self.pending.insert(offset, pending);
        self.memory.set(self.pending() * PENDING_BYTES + self.errors.bytes());
    }

    fn remove(&mut self, offset: Offset) -> Option<Pending> {
        let pending = self.pending.remove(offset)?;
        self.memory.set(self.pending() * PENDING_BYTES + self.errors.bytes());
        Some(pending)
    }
}

#[cfg(test)]
mod tests;
