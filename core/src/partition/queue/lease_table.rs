//! A work queue: which consumer has reserved which message, and until when (P15).
//!
//! A message is delivered to one consumer at a time. It belongs to this consumer until the consumer confirms it or gives it
//! back, or the lease expires. If the consumer is a connection without a name, the lease also ends with the connection. Messages that were given back are delivered again
//! before new ones, in the order in which they become due. Leases use the monotonic clock.
//! What survives a restart is in the [`journal`](crate::format::journal), and includes a [`KeptLease`].
//!
//! | a message | is |
//! |---|---|
//! | below `next` and not pending | in the [backlog](super::backlog), confirmed, or no longer in the log |
//! | pending and reading | being read from the log, for a RESERVE or a CLAIM |
//! | pending and leased | at a consumer |
//! | pending and ready | delivered again when it is due |
//! | pending and dying | on its way to the dead letters |
//! | from `next` on | not delivered yet |

use super::backlog::Backlog;
use super::overdue::Overdue;
use super::run_times::RunTimes;
use super::still_running::StillRunning;
use crate::api::{Claim, ConsumerStatus, OperationId, PendingState, PendingStatus, QueueStatus, RunTime};
use crate::budget::account::{Account, Reservation};
use crate::effect::ConnectionId;
use crate::event::Now;
use crate::format::backlog::Entry;
use crate::format::cancellations::Cancellations;
use crate::format::journal::{self, JournalState, OffsetRun, PendingDeadLetter, PendingMessage, Reason};
use crate::format::kept_lease::{Holder, KeptLease};
use crate::format::queue_state::{ENTRY_BYTES, Errors, QueueState};
use crate::operation::Consumer;
use crate::units::{Instant, Offset};
use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::num::NonZeroU8;
use core::ops::Range;

/// The state of a pending message.
#[derive(Clone, PartialEq, Eq, Debug)]
enum LeaseState {
    /// It ends with [`LeaseTable::deliver`] or [`LeaseTable::put_back`]. The delivery is not counted before.
    Reading {
        consumer: Consumer,
        by: OperationId,
        claim: Option<Box<Claimed>>,
    },
    Leased {
        consumer: Consumer,
        until: Instant,
        delivery: Delivery,
    },
    Ready {
        due: Instant,
    },
    Dying(PendingDeadLetter),
}

/// The reply with which a consumer has got a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Delivery {
    pub(super) at: Instant,
    /// How many messages it had.
    pub(super) size: u32,
    /// Set if its lease outlasts a restart.
    pub(super) kept: Option<KeptLease>,
    /// It was made before the broker has started. `at` is the time of that start.
    pub(super) spans_restart: bool,
}

impl Delivery {
    #[inline]
    pub(super) fn new(at: Instant, size: u32) -> Delivery {
        Delivery { at, size, kept: None, spans_restart: false }
    }
}

/// A lease has ended that the journal still has.
#[derive(Debug)]
pub(super) struct EndedLease {
    pub(super) offset: Offset,
    pub(super) consumer: Consumer,
    /// The consumer has not given the message back by itself.
    pub(super) may_still_run: bool,
    pub(super) has_timed_out: bool,
}

/// What is known of a message that was just finished.
pub(super) struct LastRun {
    pub(super) deliveries: u32,
    pub(super) consumer: Option<Consumer>,
    pub(super) began: Option<Instant>,
}

/// What a CLAIM adds to [`LeaseState::Reading`]. Its lease begins at once, because the message was delivered before:
/// whoever has processed it must be able to confirm it during the read.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Claimed {
    until: Instant,
    /// What the message goes back to if it is not delivered after all.
    before: Pending,
}

impl LeaseState {
    /// Who has the message, or is about to get it.
    fn consumer(&self) -> Option<&Consumer> {
        match self {
            LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => Some(consumer),
            LeaseState::Ready { .. } | LeaseState::Dying(_) => None,
        }
    }

    /// When its lease ends, if it has one.
    fn lease(&self) -> Option<Instant> {
        match self {
            LeaseState::Leased { until, .. } => Some(*until),
            LeaseState::Reading { claim: Some(claim), .. } => Some(claim.until),
            _ => None,
        }
    }

    fn delivery(&self) -> Option<Delivery> {
        if let LeaseState::Leased { delivery, .. } = self { Some(*delivery) } else { None }
    }

    /// When the timeout of its queue takes it from its consumer.
    #[inline]
    fn deadline(&self, timeout_ms: Option<u64>) -> Option<Instant> {
        timeout_ms.and_then(|timeout_ms| Some(self.delivery()?.at.after_ms(timeout_ms)))
    }

    /// When its consumer loses it, by its lease or by that timeout.
    #[inline]
    fn end(&self, timeout_ms: Option<u64>) -> Option<Instant> {
        self.lease().map(|until| until.min(self.deadline(timeout_ms).unwrap_or(until)))
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct Pending {
    deliveries: u32,
    /// How its last delivery has ended.
    reason: Reason,
    /// When it was delivered last, or its lease was extended. After a restart: when the broker has started.
    since: Instant,
    /// After a timeout: the largest batch for its later deliveries.
    batch_limit: Option<NonZeroU8>,
    /// Its last delivery has ended with a timeout.
    has_timed_out: bool,
    /// It is due, whatever its headers say.
    is_promoted: bool,
    state: LeaseState,
}

/// A message that the timeout of its queue has taken from its consumer.
pub(super) struct TimedOut {
    pub(super) offset: Offset,
    /// It came in a batch, so it may not have begun.
    pub(super) had_company: bool,
}

/// The largest batch that a message can be in shrinks by this factor with each redelivery.
const BATCH_FACTOR: u64 = 4;
/// Whatever the limit is, a message that its consumers don't answer for comes alone from this delivery on. Otherwise a
/// batch that takes longer than its lease would never finish.
const ALONE_IF_UNANSWERED: u64 = 5;
/// A message that has failed in so many deliveries is reported.
const FAILING_DELIVERIES: u32 = 10;

impl Pending {
    /// One that is not at any consumer, and has never been.
    #[inline]
    fn new(since: Instant, state: LeaseState) -> Pending {
        let (deliveries, reason) = (0, Reason::Restarted);
        Pending { deliveries, reason, since, batch_limit: None, has_timed_out: false, is_promoted: false, state }
    }

    /// As [`PendingMessage::due_ms`].
    fn stored_due_ms(&self, now: Now) -> i64 {
        match self.state {
            LeaseState::Dying(_) => 0,
            _ if self.is_promoted && self.deliveries == 0 => Entry::PROMOTED_AT_MS,
            LeaseState::Ready { due } if due.0 > now.monotonic_ns => {
                now.wall_ms.saturating_add_unsigned(Instant(now.monotonic_ns).ms_until(due))
            }
            LeaseState::Leased { delivery: Delivery { kept: Some(kept), .. }, .. } => kept.as_due_ms(),
            LeaseState::Ready { .. } | LeaseState::Reading { .. } | LeaseState::Leased { .. } => 0,
        }
    }

    /// A last delivery that a restart has ended is repeated. But a limit of 1 means that no message may run twice.
    fn is_exhausted(&self, deliveries_max: Option<u64>) -> bool {
        let was_interrupted = || self.reason == Reason::Restarted && matches!(self.state, LeaseState::Ready { .. });
        deliveries_max.is_some_and(|max| u64::from(self.deliveries) >= max && (max == 1 || !was_interrupted()))
    }

    /// The largest batch for its next delivery, if it comes alone from the delivery `alone_from` on.
    fn batch_max(&self, alone_from: Option<u64>) -> u64 {
        let Some(alone_from) = alone_from.filter(|_| self.deliveries > 0) else { return u64::MAX };
        let left = alone_from.saturating_sub(u64::from(self.deliveries) + 1);
        BATCH_FACTOR.saturating_pow(left.try_into().unwrap_or(u32::MAX))
    }

    /// The same for a RESERVE. A CLAIM chooses its messages, so only the limit counts for that.
    fn reserve_max(&self, deliveries_max: Option<u64>) -> u64 {
        let was_unanswered = matches!(self.reason, Reason::Expired | Reason::Disconnected);
        let max = self.batch_max(deliveries_max).min(self.batch_max(was_unanswered.then_some(ALONE_IF_UNANSWERED)));
        self.batch_limit.map_or(max, |limit| max.min(limit.get().into()))
    }
}

/// A message that is being read for a consumer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct TakenMessage {
    pub(super) offset: Offset,
    /// Includes this delivery.
    pub(super) deliveries: u32,
}

/// The operation that takes messages, and whose it is.
#[derive(Clone, Copy)]
pub(super) struct Reader<'a> {
    pub(super) consumer: &'a Consumer,
    pub(super) by: OperationId,
}

/// The limits of a work queue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct QueueLimits {
    /// How many messages consumers may have, with those that are dying. Others that wait for a retry must not block new
    /// ones.
    pub(super) held_max: u64,
    /// How many messages may be pending, in whatever state.
    pub(super) pending_max: u64,
    /// How often a message is delivered before it becomes a dead letter.
    pub(super) deliveries_max: Option<u64>,
    /// The worker that asks. It gets no message that it [still runs](super::still_running).
    pub(super) worker: Option<u64>,
}

/// How long a message waits after a failed delivery.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Backoff {
    pub(super) first_ms: u64,
    pub(super) longest_ms: u64,
}

impl Backoff {
    pub(super) fn delay_ms(self, deliveries: u32) -> u64 {
        self.first_ms.saturating_mul(1 << deliveries.saturating_sub(1).min(62)).min(self.longest_ms)
    }
}

/// A work queue. The module documentation explains the states of a message. The sets are indexes of `pending`.
#[derive(Debug, Default)]
pub(super) struct LeaseTable {
    next: Offset,
    pending: BTreeMap<Offset, Pending>,
    lease_ends: BTreeSet<(Instant, Offset)>,
    owned: BTreeMap<Consumer, BTreeSet<Offset>>,
    ready: BTreeSet<(Instant, Offset)>,
    dying: BTreeSet<Offset>,
    /// The pending messages that could not be read at the last attempt.
    damaged: BTreeSet<Offset>,
    /// The sequence of the next dead letter.
    sequence: u32,
    pub(super) backlog: Backlog,
    pub(super) backoff: Backoff,
    /// The keys of `lease_ends` depend on it.
    timeout_ms: Option<u64>,
    run_times: RunTimes,
    /// No message from this offset on has become a dead letter.
    failed_below: Offset,
    pub(super) overdue: Overdue,
    pub(super) still_running: StillRunning,
    ended_leases: Vec<EndedLease>,
    /// The pending messages that have failed [`FAILING_DELIVERIES`] times.
    failing: BTreeSet<Offset>,
    errors: Errors,
    error_bytes: u64,
    cancellations: Cancellations,
    cancellations_memory: Reservation,
    /// What the pending messages take of the memory.
    memory: Reservation,
}

/// The memory for a pending message (P13).
const PENDING_BYTES: u64 = 192;

fn error_bytes(error: &str) -> u64 {
    error.len() as u64 + 64
}

impl LeaseTable {
    /// Creates the state from the journal. The leases that it has kept begin anew, because nobody could extend them
    /// meanwhile. No lease is longer than `lease_ms_max`, and no message waits for longer than `delay_ms_max`.
    pub(super) fn recovered(state: QueueState, now: Now, lease_ms_max: u64, delay_ms_max: u64) -> LeaseTable {
        let QueueState { replayed, backlog, errors, cancellations, .. } = state;
        let mut leases =
            LeaseTable { next: Offset(replayed.next), sequence: replayed.sequence, ..LeaseTable::default() };
        (leases.backlog, leases.error_bytes) =
            (Backlog::recovered(backlog), errors.values().map(|it| error_bytes(it)).sum());
        leases.errors = errors;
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
            let (deliveries, is_promoted) = (kept.deliveries, kept.due_ms == Entry::PROMOTED_AT_MS);
            leases.insert(Offset(*offset), Pending { deliveries, is_promoted, ..Pending::new(since, state) });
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

    /// The state that must survive a restart.
    pub(super) fn checkpoint(&self, now: Now) -> JournalState {
        debug_assert!(self.are_indexes_exact(), "each pending message is in the index of its state alone");
        let kept = |pending: &Pending| {
            let dying = if let LeaseState::Dying(dying) = pending.state { Some(dying) } else { None };
            PendingMessage { deliveries: pending.deliveries, due_ms: pending.stored_due_ms(now), delay_ms: 0, dying }
        };
        let pending = self.pending.iter().map(|(offset, pending)| (offset.0, kept(pending))).collect();
        JournalState { next: self.next.0, pending, sequence: self.sequence }
    }

    /// No message from this offset on was ever delivered.
    pub(super) fn next(&self) -> Offset {
        self.next
    }

    /// Every message below this offset is confirmed, or no longer in the log.
    pub(super) fn floor(&self) -> Offset {
        let pending = self.pending.keys().next().copied().unwrap_or(self.next);
        self.backlog.index().first().map_or(pending, |first| pending.min(Offset(first)))
    }

    /// The offsets of all pending messages, in order.
    pub(super) fn offsets(&self) -> impl Iterator<Item = Offset> + '_ {
        self.pending.keys().copied()
    }

    /// How many messages are pending.
    pub(super) fn pending(&self) -> u64 {
        self.pending.len() as u64
    }

    /// Whether a message below `limit` could be delivered now.
    pub(super) fn has_ready(&self, limit: Offset, bounds: QueueLimits, now: Instant) -> bool {
        let has_new = self.next < limit || self.backlog.ready() > 0;
        self.next_again(bounds, now).is_some() || (has_new && self.room_for_new(bounds) > 0)
    }

    /// Whether a message that was given back is due for this worker.
    #[inline]
    pub(super) fn has_due(&self, worker: Option<u64>, now: Instant) -> bool {
        !self.ready.is_empty() && self.due(worker, now).next().is_some()
    }

    /// Those messages, in the order in which they are delivered.
    #[inline]
    fn due(&self, worker: Option<u64>, now: Instant) -> impl Iterator<Item = Offset> {
        let due = self.ready.iter().take_while(move |(due, _)| *due <= now).map(|(_, offset)| *offset);
        due.filter(move |offset| self.still_running.get(worker, *offset).is_none())
    }

    /// How many messages consumers have, with those that are dying.
    pub(super) fn held(&self) -> u64 {
        (self.pending.len() - self.ready.len()) as u64
    }

    /// The same without those that are dying.
    pub(super) fn at_consumers(&self) -> u64 {
        self.held() - self.dying.len() as u64
    }

    /// How many messages can be delivered for the first time.
    pub(super) fn room_for_new(&self, bounds: QueueLimits) -> u64 {
        bounds.held_max.saturating_sub(self.held()).min(bounds.pending_max.saturating_sub(self.pending()))
    }

    /// The message that is delivered again next. Dead letters that wait for their topic don't hold it back.
    fn next_again(&self, bounds: QueueLimits, now: Instant) -> Option<Offset> {
        if self.ready.is_empty() || self.at_consumers() >= bounds.held_max {
            return None;
        }
        self.due(bounds.worker, now).next()
    }

    // ---- the sizes of batches; see `throttle.rs` ----

    /// The messages that a RESERVE would deliver again, in that order. If the limit was lowered, some of those that
    /// are due become dead letters instead.
    #[inline]
    fn redeliveries(
        &self,
        deliveries_max: Option<u64>,
        worker: Option<u64>,
        now: Instant,
    ) -> impl Iterator<Item = &Pending> {
        let due = self.due(worker, now).map(|offset| &self.pending[&offset]);
        due.filter(move |pending| !pending.is_exhausted(deliveries_max))
    }

    /// Lowers the `max` of a RESERVE to what the messages allow that it would deliver again.
    #[inline]
    pub(super) fn throttle(&self, mut max: u64, bounds: QueueLimits, now: Instant) -> u64 {
        let QueueLimits { deliveries_max, worker, .. } = bounds;
        for (count, pending) in (0..).zip(self.redeliveries(deliveries_max, worker, now)) {
            max = max.min(pending.reserve_max(deliveries_max));
            if max <= count {
                return count;
            }
        }
        max
    }

    /// If the next redelivery comes alone: how its last delivery has ended.
    pub(super) fn reason_of_next_if_alone(
        &self,
        deliveries_max: Option<u64>,
        worker: Option<u64>,
        now: Instant,
    ) -> Option<Reason> {
        let next = self.redeliveries(deliveries_max, worker, now).next()?;
        (next.reserve_max(deliveries_max) == 1).then_some(next.reason)
    }

    /// Whether a consumer that claims its own messages from this offset on gets the first one alone.
    pub(super) fn is_claimed_alone(&self, consumer: &Consumer, from: Offset, deliveries_max: Option<u64>) -> bool {
        let Some(owned) = self.owned.get(consumer) else { return false };
        let first = owned.range(from..).map(|offset| &self.pending[offset]).find(|it| !it.is_exhausted(deliveries_max));
        first.is_some_and(|first| first.batch_max(deliveries_max) == 1)
    }

    /// The first message that this consumer has, or is about to get.
    pub(super) fn first_of(&self, consumer: &Consumer) -> Option<Offset> {
        self.owned.get(consumer)?.first().copied()
    }

    pub(super) fn is_pending(&self, offset: Offset) -> bool {
        self.pending.contains_key(&offset)
    }

    /// Whether a consumer has the message, or is about to get it.
    pub(super) fn is_taken(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| pending.state.consumer().is_some())
    }

    // ---- the backlog ----

    /// Puts the next message, or a pending one, into the backlog.
    pub(super) fn defer(&mut self, entry: Entry) {
        if entry.offset < self.next.0 {
            self.finish(Offset(entry.offset));
        }
        self.next = self.next.max(Offset(entry.offset + 1));
        self.backlog.add(entry);
    }

    /// Makes messages of the backlog pending, until [`LeaseTable::take`] finds `max`. Returns their offsets, in order.
    pub(super) fn take_from_backlog(&mut self, max: u64, bounds: QueueLimits, now: Instant) -> Vec<u64> {
        let due = self.due(bounds.worker, now).take(max as usize).count() as u64;
        let count = (max - due).min(self.room_for_new(bounds)).min(bounds.held_max.saturating_sub(self.held() + due));
        let mut offsets = Vec::new();
        // The times keep their order.
        for due in 0..count {
            let Some((offset, is_promoted)) = self.backlog.take() else { break };
            let state = LeaseState::Ready { due: Instant(due).min(now) };
            self.insert(offset, Pending { is_promoted, ..Pending::new(now, state) });
            offsets.push(offset.0);
        }
        offsets.sort_unstable();
        offsets
    }

    pub(super) fn is_promoted(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| pending.is_promoted)
    }

    /// Whether it is pending, but goes to the backlog if it turns out to be scheduled.
    pub(super) fn may_be_deferred(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| {
            let is_new = pending.deliveries == 0 && pending.reason == Reason::Restarted;
            is_new && !pending.is_promoted && !matches!(pending.state, LeaseState::Dying(_))
        })
    }

    /// Whether the message waits for a consumer, or for its time.
    pub(super) fn can_cancel(&self, offset: Offset) -> bool {
        match self.pending.get(&offset) {
            Some(pending) => matches!(pending.state, LeaseState::Ready { .. }),
            None => self.backlog.index().get(offset.0).is_some(),
        }
    }

    pub(super) fn cancellations(&self) -> &Cancellations {
        &self.cancellations
    }

    pub(super) fn change_cancellations(&mut self, change: impl FnOnce(&mut Cancellations)) {
        change(&mut self.cancellations);
        self.cancellations_memory.set(self.cancellations.memory());
    }

    /// Whether none of these messages can be delivered any more.
    pub(super) fn has_finished(&self, Range { start, end }: Range<u64>) -> bool {
        let is_pending = self.pending.range(Offset(start)..Offset(end)).next().is_some();
        let is_in_backlog = self.backlog.index().from(start).next().is_some_and(|entry| entry.offset < end);
        end <= self.next.0 && !is_pending && !is_in_backlog
    }

    // ---- reading ----

    /// RESERVE: takes at most `max` messages below `limit`: first those that are due again, then new ones in their order.
    /// A message that was delivered often enough becomes a dead letter instead.
    pub(super) fn take(
        &mut self,
        max: u64,
        limit: Offset,
        bounds: QueueLimits,
        reader: Reader<'_>,
        now: Instant,
    ) -> Vec<TakenMessage> {
        let mut taken = Vec::new();
        while (taken.len() as u64) < max {
            let (offset, before) = match self.next_again(bounds, now) {
                Some(offset) => (offset, self.remove(offset).expect("it was just seen")),
                None if self.next < limit && self.room_for_new(bounds) > 0 => {
                    self.next = self.next + 1;
                    (self.next - 1, Pending::new(now, LeaseState::Ready { due: Instant::ZERO }))
                }
                None => break,
            };
            match before.is_exhausted(bounds.deliveries_max) {
                true => self.die(offset, before),
                false => taken.push(self.begin_reading(offset, &before, reader, now, None)),
            }
        }
        taken
    }

    /// CLAIM: takes messages again that were delivered and are not confirmed, with a lease that ends at `until`. A message
    /// that was delivered often enough becomes a dead letter instead. `shares_reply`: it takes no last delivery.
    /// `free_slots`: it takes at most so many that no consumer has. The others run already.
    pub(super) fn claim(
        &mut self,
        claim: &Claim,
        deliveries_max: Option<u64>,
        shares_reply: bool,
        mut free_slots: u64,
        reader: Reader<'_>,
        Range { start: now, end: until }: Range<Instant>,
    ) -> Vec<TakenMessage> {
        let is_claimable = |pending: &Pending| {
            let is_free = match &pending.state {
                LeaseState::Leased { consumer, .. } => !claim.own || consumer == reader.consumer,
                LeaseState::Ready { due } => !claim.own && *due <= now,
                LeaseState::Reading { .. } | LeaseState::Dying(_) => false,
            };
            is_free && now.ms_since(pending.since) >= claim.idle_ms
        };
        let named = claim.only.iter().filter_map(|offset| self.pending.get_key_value(&Offset(*offset)));
        let all = self.pending.range(Offset(claim.from)..).filter(|_| claim.only.is_empty());
        let (mut chosen, mut count, mut max) = (Vec::new(), 0, claim.max);
        for (offset, pending) in named.chain(all).filter(|(_, pending)| is_claimable(pending)) {
            let is_delivered = !pending.is_exhausted(deliveries_max);
            if is_delivered && pending.state.consumer().is_none() {
                let Some(left) = free_slots.checked_sub(1) else { continue };
                free_slots = left;
            }
            if is_delivered {
                let batch_max = pending.batch_max(deliveries_max);
                max = if shares_reply && batch_max == 1 { 0 } else { max.min(batch_max) };
            }
            if count >= max {
                break;
            }
            count += u64::from(is_delivered);
            chosen.push(*offset);
        }
        let mut taken = Vec::new();
        for offset in chosen {
            // A request can name an offset twice.
            if !is_claimable(&self.pending[&offset]) {
                continue;
            }
            let before = self.remove(offset).expect("it was just seen");
            if before.is_exhausted(deliveries_max) {
                let reason = match before.state.consumer() {
                    Some(owner) if owner == reader.consumer => Reason::Disconnected,
                    Some(_) => Reason::Stolen,
                    None => before.reason,
                };
                self.die(offset, Pending { reason, ..before });
            } else {
                let claimed = Box::new(Claimed { until, before: before.clone() });
                taken.push(self.begin_reading(offset, &before, reader, now, Some(claimed)));
            }
        }
        taken
    }

    fn begin_reading(
        &mut self,
        offset: Offset,
        before: &Pending,
        reader: Reader<'_>,
        now: Instant,
        claim: Option<Box<Claimed>>,
    ) -> TakenMessage {
        debug_assert!(
            matches!((&before.state, &claim), (LeaseState::Ready { .. }, _) | (LeaseState::Leased { .. }, Some(_))),
            "only a CLAIM takes a message from a consumer, and nothing takes one that is being read or dying (P15)"
        );
        let state = LeaseState::Reading { consumer: reader.consumer.clone(), by: reader.by, claim };
        self.insert(offset, Pending { since: now, state, ..*before });
        TakenMessage { offset, deliveries: before.deliveries.saturating_add(1) }
    }

    /// Whether the message is still being read for this operation. One that is claimed can be confirmed meanwhile, or lose
    /// its lease.
    pub(super) fn is_read_by(&self, offset: Offset, operation: OperationId) -> bool {
        let state = self.pending.get(&offset).map(|pending| &pending.state);
        matches!(state, Some(LeaseState::Reading { by, .. }) if *by == operation)
    }

    /// The message was read, and goes to its consumer. If it has no lease yet, it gets one of `lease_ms`.
    pub(super) fn deliver(&mut self, offset: Offset, delivery: Delivery, lease_ms: u64) {
        self.lease_counting(offset, delivery, lease_ms, 1);
        self.damaged.remove(&offset);
    }

    /// The same for a claim that counts no delivery. Redis's consumers extend their leases in this way, so it neither
    /// restarts the timeout nor takes a message back after it. Returns whether the consumer has got it.
    pub(super) fn reassign(&mut self, offset: Offset, now: Instant, size: u32, kept: Option<KeptLease>) -> bool {
        let Pending { state: LeaseState::Reading { claim: Some(claim), .. }, has_timed_out, .. } =
            &self.pending[&offset]
        else {
            panic!("offset {offset} is not being claimed")
        };
        if *has_timed_out {
            self.put_back(offset, now, |_| true);
            return false;
        }
        let before = claim.before.clone();
        let delivery = Delivery { kept, ..before.state.delivery().unwrap_or(Delivery::new(now, size)) };
        self.remember_ended_lease(offset, &before, true);
        self.lease_counting(offset, delivery, 0, 0);
        true
    }

    fn lease_counting(&mut self, offset: Offset, delivery: Delivery, lease_ms: u64, deliveries: u32) {
        let pending = self.pending.get_mut(&offset).expect("it is being read");
        (pending.deliveries, pending.has_timed_out) = (pending.deliveries.saturating_add(deliveries), false);
        let LeaseState::Reading { consumer, claim, .. } = &pending.state else {
            panic!("offset {offset} is not being read")
        };
        let until = claim.as_ref().map_or(delivery.at.after_ms(lease_ms), |claim| claim.until);
        match claim {
            Some(_) => _ = self.lease_ends.remove(&(until, offset)),
            None => pending.since = delivery.at,
        }
        pending.state = LeaseState::Leased { consumer: consumer.clone(), until, delivery };
        self.lease_ends.insert((pending.state.end(self.timeout_ms).expect("it has a lease"), offset));
    }

    /// Whether a message from this offset on is being read.
    pub(super) fn is_reading_from(&self, from: Offset) -> bool {
        self.pending.range(from..).any(|(_, pending)| matches!(pending.state, LeaseState::Reading { .. }))
    }

    /// No message from this offset on was delivered, and all before it were. Those below `kept_below` stay pending.
    pub(super) fn move_to(&mut self, next: Offset, kept_below: Offset) {
        while let Some(offset) = self.pending.keys().next_back().copied().filter(|last| *last >= kept_below) {
            self.finish(offset);
        }
        assert!(self.pending.range(next..).next().is_none(), "no message is both pending and new (P15)");
        self.backlog.clear();
        self.next = next;
    }

    /// The message is not delivered after all. One that was claimed goes back to whoever had it, if `is_there` says that he
    /// still is. Every other can be delivered from `due` on.
    pub(super) fn put_back(&mut self, offset: Offset, due: Instant, is_there: impl Fn(&Consumer) -> bool) {
        let pending = self.remove(offset).expect("it is being read");
        let LeaseState::Reading { claim, .. } = pending.state else { panic!("offset {offset} is not being read") };
        let state = LeaseState::Ready { due };
        let back = match claim {
            Some(claim) if claim.before.state.consumer().is_none_or(is_there) => claim.before,
            Some(_) => Pending { reason: Reason::Disconnected, state, ..pending },
            None => Pending { state, ..pending },
        };
        self.insert(offset, back);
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
        let lost: Vec<u64> = lost.map(|(offset, _)| offset.0).collect();
        lost.iter().for_each(|offset| self.finish(Offset(*offset)));
        let mut gone = journal::runs(lost);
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

    /// Notes that a pending message can't be read. Returns whether this is new, and no part of damage that is known: the
    /// message before it may be damaged too.
    pub(super) fn mark_damaged(&mut self, offset: Offset) -> bool {
        let is_known = offset > Offset(0) && self.damaged.contains(&(offset - 1));
        self.damaged.insert(offset) && !is_known
    }

    // ---- leases ----

    /// Whether the message was delivered and is not confirmed, whoever has it.
    pub(super) fn is_unconfirmed(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| match &pending.state {
            LeaseState::Ready { .. } => pending.deliveries > 0,
            state => state.lease().is_some(),
        })
    }

    /// How many messages this consumer has, or is about to get.
    pub(super) fn reserved_by(&self, consumer: &Consumer) -> u64 {
        self.owned.get(consumer).map_or(0, BTreeSet::len) as u64
    }

    /// Who has a lease for the message.
    #[inline]
    pub(super) fn holder(&self, offset: Offset) -> Option<&Consumer> {
        let state = &self.pending.get(&offset)?.state;
        state.lease().and(state.consumer())
    }

    /// Whether the message was given back, or set aside because it is damaged, and can't be delivered yet.
    pub(super) fn is_delayed(&self, offset: Offset, now: Instant) -> bool {
        matches!(self.pending.get(&offset), Some(Pending { state: LeaseState::Ready { due }, .. }) if *due > now)
    }

    /// A pending message can be delivered from `due` on.
    pub(super) fn postpone(&mut self, offset: Offset, due: Instant) {
        if let Some(pending) = self.remove(offset) {
            self.insert(offset, Pending { state: LeaseState::Ready { due }, ..pending });
        }
    }

    /// Ends the delays of messages below the log's `start`. Until a consumer has their gap, they hold their keys.
    #[inline]
    pub(super) fn end_delays_below(&mut self, start: Offset, now: Instant) {
        if self.ready.last().is_none_or(|(due, _)| *due <= now) {
            return;
        }
        let removed = self.pending.range(..start).map(|(offset, _)| *offset);
        let delayed: Vec<Offset> = removed.filter(|offset| self.is_delayed(*offset, now)).collect();
        for offset in delayed {
            self.postpone(offset, now);
        }
    }

    /// The message is confirmed, or no longer in the log. It is never delivered again.
    pub(super) fn finish(&mut self, offset: Offset) {
        self.finish_by(offset, None);
    }

    /// The same. `record`: the message's key goes on only when this record of the journal is forced.
    #[inline]
    pub(super) fn finish_by(&mut self, offset: Offset, record: Option<Offset>) -> Option<LastRun> {
        self.backlog.finish(offset, record);
        self.error_bytes -= self.errors.remove(&offset.0).map_or(0, |error| error_bytes(&error));
        self.damaged.remove(&offset);
        let Pending { deliveries, state, .. } = self.remove(offset)?;
        if deliveries >= FAILING_DELIVERIES {
            self.failing.remove(&offset);
        }
        let began = state.delivery().filter(|delivery| !delivery.spans_restart).map(|delivery| delivery.at);
        let consumer = if let LeaseState::Leased { consumer, .. } = state { Some(consumer) } else { None };
        Some(LastRun { deliveries, consumer, began })
    }

    /// Sets a new end of a lease.
    pub(super) fn extend(&mut self, offset: Offset, now: Instant, lease_ms: u64) {
        let Some(consumer) = self.holder(offset).cloned() else { return };
        let pending = self.remove(offset).expect("it has a holder");
        // A claim may be reading it.
        let mut delivery = pending.state.delivery().unwrap_or(Delivery::new(pending.since, 1));
        delivery.kept = delivery.kept.map(|kept| KeptLease::new(kept.holder(), lease_ms));
        let state = LeaseState::Leased { consumer, until: now.after_ms(lease_ms), delivery };
        self.insert(offset, Pending { since: now, state, ..pending });
    }

    // ---- leases that outlast a restart; see `workers.rs` ----

    /// What the journal has to keep after an extension by `lease_ms`. `None`: nothing new.
    pub(super) fn kept_lease_with(&self, offset: Offset, lease_ms: u64) -> Option<KeptLease> {
        let before = self.pending.get(&offset)?.state.delivery()?.kept?;
        Some(KeptLease::new(before.holder(), lease_ms)).filter(|after| *after != before)
    }

    /// Gives the lease to `consumer`, if it is that holder's. Returns whether it is.
    pub(super) fn take_up(&mut self, offset: Offset, holder: Holder, consumer: Consumer) -> bool {
        let Some(&Pending { state: LeaseState::Leased { until, delivery, .. }, .. }) = self.pending.get(&offset) else {
            return false;
        };
        if delivery.kept.map(KeptLease::holder) != Some(holder) {
            return false;
        }
        let pending = self.remove(offset).expect("it was just seen");
        self.insert(offset, Pending { state: LeaseState::Leased { consumer, until, delivery }, ..pending });
        true
    }

    /// Whether some leases from before the start were not taken up yet.
    pub(super) fn has_absent_holders(&self) -> bool {
        // They are the last in the order of consumers.
        matches!(self.owned.keys().next_back(), Some(Consumer::Absent(_)))
    }

    pub(super) fn jobs_of(&self, consumer: &Consumer) -> Vec<Offset> {
        self.owned.get(consumer).into_iter().flatten().copied().collect()
    }

    /// As [`PendingMessage::due_ms`]. `None`: the message is not pending.
    pub(super) fn stored_due_ms(&self, offset: Offset, now: Now) -> Option<i64> {
        Some(self.pending.get(&offset)?.stored_due_ms(now))
    }

    #[inline]
    pub(super) fn has_ended_leases(&self) -> bool {
        !self.ended_leases.is_empty()
    }

    pub(super) fn take_ended_leases(&mut self) -> Vec<EndedLease> {
        core::mem::take(&mut self.ended_leases)
    }

    pub(super) fn forget_ended_lease(&mut self, offset: Offset) {
        self.ended_leases.retain(|ended| ended.offset != offset);
    }

    fn remember_ended_lease(&mut self, offset: Offset, pending: &Pending, may_still_run: bool) {
        if let LeaseState::Leased { consumer, delivery: Delivery { kept: Some(_), .. }, .. } = &pending.state {
            let (consumer, has_timed_out) = (consumer.clone(), pending.has_timed_out);
            self.ended_leases.push(EndedLease { offset, consumer, may_still_run, has_timed_out });
        }
    }

    // ---- the ends of leases ----

    /// It also holds for the messages that consumers have already.
    pub(super) fn set_timeout(&mut self, timeout_ms: Option<u64>) {
        if core::mem::replace(&mut self.timeout_ms, timeout_ms) != timeout_ms {
            let end_of = |offset| self.pending[&offset].state.end(timeout_ms).expect("it has a lease");
            self.lease_ends = self.lease_ends.iter().map(|&(_, offset)| (end_of(offset), offset)).collect();
        }
    }

    /// Call this before a consumer finishes a message.
    #[inline]
    pub(super) fn note_run_time(&mut self, offset: Offset, now: Instant) {
        if let Some(delivery) = self.pending.get(&offset).and_then(|pending| pending.state.delivery()) {
            self.run_times.add_run_time(now.ms_since(delivery.at));
        }
    }

    /// Ends a lease. The message can be delivered again from `due` on. If it was delivered often enough, it becomes a dead
    /// letter.
    pub(super) fn give_back(&mut self, offset: Offset, due: Instant, mut reason: Reason, deliveries_max: Option<u64>) {
        let Some(pending) = self.remove(offset) else { return };
        assert!(pending.state.lease().is_some(), "only a message with a lease is given back (P15)");
        // An ABORT has chosen its delay, and a message that was stolen has not failed.
        let mut has_failed = matches!(reason, Reason::Expired | Reason::Disconnected);
        self.remember_ended_lease(offset, &pending, has_failed || reason == Reason::Stolen);
        // Its worker may have been kept from coming back, or have got other jobs beside a lone one.
        if has_failed && pending.state.delivery().is_some_and(|delivery| delivery.spans_restart) {
            (reason, has_failed) = (Reason::Restarted, false);
        }
        let due = if has_failed { due.after_ms(self.backoff.delay_ms(pending.deliveries)) } else { due };
        self.retry_or_die(offset, Pending { reason, state: LeaseState::Ready { due }, ..pending }, deliveries_max);
    }

    /// Ends a lease as if its delivery had not been made. `may_be_promoted`: a restart may have forgotten that it is.
    pub(super) fn release(&mut self, offset: Offset, due: Instant, may_be_promoted: bool) {
        let mut pending = self.remove(offset).expect("it has a lease");
        pending.deliveries = pending.deliveries.saturating_sub(1);
        if pending.deliveries == 0 {
            // It was due, whatever its headers say.
            (pending.reason, pending.is_promoted) = (Reason::Aborted, may_be_promoted);
        }
        if pending.deliveries < FAILING_DELIVERIES {
            self.failing.remove(&offset);
        }
        self.insert(offset, Pending { state: LeaseState::Ready { due }, ..pending });
    }

    fn retry_or_die(&mut self, offset: Offset, pending: Pending, deliveries_max: Option<u64>) {
        if pending.is_exhausted(deliveries_max) {
            return self.die(offset, pending);
        }
        if pending.deliveries >= FAILING_DELIVERIES {
            self.failing.insert(offset);
        }
        self.insert(offset, pending);
    }

    /// How many messages keep failing.
    pub(super) fn failing(&self) -> u64 {
        self.failing.len() as u64
    }

    /// Ends the leases that have expired, and returns the messages that have run for too long.
    pub(super) fn expire(&mut self, now: Instant, deliveries_max: Option<u64>) -> Vec<TimedOut> {
        self.overdue.forget_ended(now);
        self.still_running.forget_ended(now);
        let mut timed_out = Vec::new();
        while let Some((until, offset)) = self.lease_ends.first().copied().filter(|(until, _)| *until <= now) {
            let pending = &self.pending[&offset];
            assert_eq!(
                pending.state.end(self.timeout_ms),
                Some(until),
                "only the current lease of a message expires (P15)"
            );
            if let Pending { since, state: LeaseState::Leased { consumer, .. }, .. } = pending {
                self.overdue.add_expired_lease(consumer, until.ms_since(*since), now);
            }
            match pending.state.delivery().filter(|_| pending.state.deadline(self.timeout_ms) == Some(until)) {
                Some(Delivery { size, .. }) => {
                    self.time_out(offset, until, size, deliveries_max);
                    timed_out.push(TimedOut { offset, had_company: size > 1 });
                }
                None => self.give_back(offset, until, Reason::Expired, deliveries_max),
            }
        }
        timed_out
    }

    /// The jobs of a batch may not have begun. So they don't wait as after a failure, and come in smaller batches.
    fn time_out(&mut self, offset: Offset, now: Instant, batch_size: u32, deliveries_max: Option<u64>) {
        let mut pending = Pending { has_timed_out: true, ..self.remove(offset).expect("it has a lease") };
        let mut due = now.after_ms(self.backoff.delay_ms(pending.deliveries));
        if batch_size > 1 {
            let limit = u64::from(batch_size).div_ceil(BATCH_FACTOR);
            (due, pending.batch_limit) = (now, NonZeroU8::new(limit.try_into().unwrap_or(u8::MAX)));
        }
        self.remember_ended_lease(offset, &pending, true);
        let pending = Pending { reason: Reason::Expired, state: LeaseState::Ready { due }, ..pending };
        self.retry_or_die(offset, pending, deliveries_max);
    }

    /// A connection has ended, on which `consumer` has consumed last. What a RESERVE was reading for it does not count as
    /// delivered. A named consumer keeps its leases.
    pub(super) fn disconnect(
        &mut self,
        connection: ConnectionId,
        consumer: &Consumer,
        now: Instant,
        deliveries_max: Option<u64>,
    ) {
        let is_being_read = |offset: &Offset| match self.pending[offset].state {
            LeaseState::Reading { by, claim: None, .. } => by.connection == connection,
            _ => false,
        };
        for offset in self.owned.get(consumer).into_iter().flatten().copied().filter(is_being_read).collect::<Vec<_>>()
        {
            self.put_back(offset, Instant::ZERO, |_| true);
        }
        self.give_back_all(&Consumer::Connection(connection), now, deliveries_max);
    }

    /// The broker stops, so this consumer may come back for the leases that outlast that.
    pub(super) fn await_return(&mut self, consumer: &Consumer) {
        for offset in self.jobs_of(consumer) {
            if let Some(kept) = self.pending[&offset].state.delivery().and_then(|delivery| delivery.kept) {
                self.take_up(offset, kept.holder(), Consumer::Absent(kept.holder()));
            }
        }
    }

    /// Ends the leases of a consumer that is gone.
    pub(super) fn give_back_all(&mut self, consumer: &Consumer, now: Instant, deliveries_max: Option<u64>) {
        self.overdue.count_answers(consumer, u64::MAX);
        for offset in self.owned.get(consumer).cloned().unwrap_or_default() {
            if let Some(holder) = self.holder(offset) {
                assert!(holder == consumer, "a consumer that leaves ends only its own leases (P15)");
                self.give_back(offset, now, Reason::Disconnected, deliveries_max);
            }
        }
    }

    /// The next time at which a lease expires or a message becomes due.
    pub(super) fn next_change(&self, now: Instant) -> Option<Instant> {
        // Messages that are due already wait for a consumer, not for a time.
        let times = [self.lease_ends.first(), self.delayed(now).next()].into_iter().flatten().map(|(at, _)| *at);
        times.chain(self.still_running.next_end()).min()
    }

    fn delayed(&self, now: Instant) -> impl Iterator<Item = &(Instant, Offset)> {
        self.ready.range((now.after_ns(1), Offset(0))..)
    }

    // ---- dead letters ----

    /// The messages on their way to the dead letters.
    pub(super) fn dying(&self) -> impl Iterator<Item = (Offset, PendingDeadLetter)> + '_ {
        let dying_of = |offset: &Offset| match self.pending[offset].state {
            LeaseState::Dying(dying) => (*offset, dying),
            _ => unreachable!("the set says what the map says"),
        };
        self.dying.iter().map(dying_of)
    }

    /// Whether one of them was delivered last at this time or earlier.
    pub(super) fn has_dying(&self, until: Instant) -> bool {
        self.dying.iter().any(|offset| self.pending[offset].since <= until)
    }

    /// How many messages have become dead letters since the queue was created.
    pub(super) fn died(&self) -> u64 {
        u64::from(self.sequence)
    }

    /// All dead letters with a lower sequence are stored. `None`: this message has not become one.
    pub(super) fn letters_to_search(&self, offset: Offset) -> Option<u32> {
        let stored = || self.dying().map(|(_, dying)| dying.sequence).fold(self.sequence, u32::min);
        (offset < self.failed_below).then(stored)
    }

    pub(super) fn is_dying(&self, offset: Offset) -> bool {
        self.dying.contains(&offset)
    }

    /// How often the message was delivered.
    pub(super) fn deliveries(&self, offset: Offset) -> u32 {
        self.pending.get(&offset).map_or(0, |pending| pending.deliveries)
    }

    /// Whether the previous lease of the message has run out, so that its worker may still be running it.
    pub(super) fn follows_expired_lease(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| pending.reason == Reason::Expired)
    }

    /// Why the last deliveries of pending messages have failed.
    pub(super) fn errors(&self) -> &Errors {
        &self.errors
    }

    /// What the backlog, the errors and the cancellations take in the journal, roughly.
    pub(super) fn pages_bytes(&self) -> u64 {
        self.backlog.index().len() * ENTRY_BYTES + self.error_bytes + self.cancellations.stored_bytes()
    }

    pub(super) fn set_error(&mut self, offset: Offset, error: &str) {
        let replaced = self.errors.insert(offset.0, error.into()).map_or(0, |old| error_bytes(&old));
        self.error_bytes = self.error_bytes + error_bytes(error) - replaced;
    }

    /// A pending message becomes a dead letter, however often it was delivered.
    pub(super) fn give_up(&mut self, offset: Offset, reason: Reason) -> PendingDeadLetter {
        let pending = self.remove(offset).expect("it is pending");
        let dying = PendingDeadLetter { sequence: self.sequence, reason };
        self.die(offset, Pending { reason, ..pending });
        dying
    }

    fn die(&mut self, offset: Offset, pending: Pending) {
        assert!(!matches!(pending.state, LeaseState::Dying(_)), "a message becomes one dead letter (P16)");
        let dying = PendingDeadLetter { sequence: self.sequence, reason: pending.reason };
        self.sequence = self.sequence.wrapping_add(1);
        self.failed_below = self.failed_below.max(offset + 1);
        self.failing.remove(&offset);
        self.insert(offset, Pending { state: LeaseState::Dying(dying), ..pending });
    }

    // ---- lists ----

    /// The counts of `QUEUES`, for the pending messages alone. Those that are damaged, or below the log's `start`, are
    /// neither ready nor delayed.
    pub(super) fn status(&self, now: Instant, start: Offset) -> QueueStatus {
        let removed = self.pending.range(..start).map(|(_, pending)| pending);
        let damaged = self.damaged.range(start..).map(|offset| &self.pending[offset]);
        let due = removed.chain(damaged).filter_map(|pending| match pending.state {
            LeaseState::Ready { due } => Some(due),
            _ => None,
        });
        let (lost_delayed, lost_ready): (Vec<Instant>, Vec<Instant>) = due.partition(|due| *due > now);
        let delayed = self.delayed(now).count();
        QueueStatus {
            confirmed: self.floor().0,
            next: self.next.0,
            ready: (self.ready.len() - delayed - lost_ready.len()) as u64,
            reserved: (self.pending.len() - self.ready.len() - self.dying.len()) as u64,
            pending: self.pending(),
            consumers: self.owned.len() as u64,
            delayed: (delayed - lost_delayed.len()) as u64,
            dying: self.dying.len() as u64,
            damaged: self.damaged.range(start..).count() as u64,
            ..QueueStatus::default()
        }
    }

    /// The states of the pending messages from `from` on that were not delivered for `idle_ms`. `of`: only those that this
    /// consumer has.
    pub(super) fn list(
        &self,
        from: Offset,
        (idle_ms, of): (u64, Option<&Consumer>),
        now: Instant,
        render_consumer: impl Fn(&Consumer) -> (u64, String),
    ) -> impl Iterator<Item = PendingStatus> {
        let is_meant = move |(_, pending): &(&Offset, &Pending)| {
            now.ms_since(pending.since) >= idle_ms && of.is_none_or(|of| pending.state.consumer() == Some(of))
        };
        self.pending.range(from..).filter(is_meant).map(move |(offset, pending)| {
            let state = match &pending.state {
                LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => {
                    let ((connection, peer), end) = (render_consumer(consumer), pending.state.end(self.timeout_ms));
                    PendingState::Reserved { connection, peer, left_ms: now.ms_until(end.unwrap_or(Instant::NEVER)) }
                }
                LeaseState::Ready { due } => PendingState::Ready { due_ms: now.ms_until(*due) },
                LeaseState::Dying(_) => PendingState::Dying,
            };
            PendingStatus {
                offset: offset.0,
                // To others, a message that a RESERVE is reading looks delivered, with a lease that has no end yet.
                deliveries: pending.deliveries
                    + u32::from(matches!(pending.state, LeaseState::Reading { claim: None, .. })),
                idle_ms: now.ms_since(pending.since),
                error: self.errors.get(&offset.0).cloned(),
                state,
                run: self.run_time(pending, now),
            }
        })
    }

    /// How long each message has been with its consumer.
    pub(super) fn running(&self, now: Instant) -> impl Iterator<Item = RunTime> {
        self.lease_ends.iter().filter_map(move |(_, offset)| self.run_time(&self.pending[offset], now))
    }

    fn run_time(&self, pending: &Pending, now: Instant) -> Option<RunTime> {
        let ms = now.ms_since(pending.state.delivery()?.at);
        Some(RunTime { ms, is_slow: self.run_times.is_slow(ms) })
    }

    /// Who has reserved messages, and how many. The first entry is for those that nobody has.
    pub(super) fn consumers(
        &self,
        now: Instant,
        render_consumer: impl Fn(&Consumer) -> (u64, String),
    ) -> Vec<ConsumerStatus> {
        let status = |(connection, name): (u64, String), offsets: &mut dyn Iterator<Item = Offset>| {
            let mut status = ConsumerStatus { name, connection, idle_ms: u64::MAX, ..ConsumerStatus::default() };
            for offset in offsets {
                let idle_ms = now.ms_since(self.pending[&offset].since);
                status.first = if status.reserved == 0 { offset.0 } else { status.first.min(offset.0) };
                status.last = status.last.max(offset.0);
                (status.reserved, status.idle_ms) = (status.reserved + 1, status.idle_ms.min(idle_ms));
            }
            status
        };
        let mut free = self.ready.iter().map(|(_, offset)| *offset).chain(self.dying.iter().copied());
        let free = (!self.ready.is_empty() || !self.dying.is_empty()).then(|| status((0, String::new()), &mut free));
        let owned =
            self.owned.iter().map(|(owner, offsets)| status(render_consumer(owner), &mut offsets.iter().copied()));
        free.into_iter().chain(owned).collect()
    }

    // ---- the indexes ----

    /// Whether each index has exactly the pending messages in its state.
    fn are_indexes_exact(&self) -> bool {
        let mut leased = 0;
        for (offset, Pending { state, .. }) in &self.pending {
            let is_indexed = match state {
                LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => {
                    self.owned.get(consumer).is_some_and(|owned| owned.contains(offset))
                }
                LeaseState::Ready { due } => self.ready.contains(&(*due, *offset)),
                LeaseState::Dying(_) => self.dying.contains(offset),
            };
            if !is_indexed
                || state.end(self.timeout_ms).is_some_and(|until| !self.lease_ends.contains(&(until, *offset)))
            {
                return false;
            }
            leased += usize::from(state.lease().is_some());
        }
        let owned: usize = self.owned.values().map(BTreeSet::len).sum();
        leased == self.lease_ends.len() && owned + self.ready.len() + self.dying.len() == self.pending.len()
    }

    fn insert(&mut self, offset: Offset, pending: Pending) {
        let is_new = match &pending.state {
            LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => {
                match self.owned.get_mut(consumer) {
                    Some(owned) => owned.insert(offset),
                    None => self.owned.insert(consumer.clone(), BTreeSet::from([offset])).is_none(),
                }
            }
            LeaseState::Ready { due } => self.ready.insert((*due, offset)),
            LeaseState::Dying(_) => self.dying.insert(offset),
        };
        debug_assert!(is_new, "a message that is not pending is in no index");
        if let Some(until) = pending.state.end(self.timeout_ms) {
            self.lease_ends.insert((until, offset));
        }
        let before = self.pending.insert(offset, pending);
        assert!(before.is_none() && offset < self.next, "a message has one state");
        self.memory.set(self.pending() * PENDING_BYTES + self.error_bytes);
    }

    fn remove(&mut self, offset: Offset) -> Option<Pending> {
        let pending = self.pending.remove(&offset)?;
        self.memory.set(self.pending() * PENDING_BYTES + self.error_bytes);
        match &pending.state {
            LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => {
                let owned = self.owned.get_mut(consumer).expect("the sets say what the map says");
                owned.remove(&offset) && owned.is_empty() && self.owned.remove(consumer).is_some()
            }
            LeaseState::Ready { due } => self.ready.remove(&(*due, offset)),
            LeaseState::Dying(_) => self.dying.remove(&offset),
        };
        if let Some(until) = pending.state.end(self.timeout_ms) {
            let had_lease = self.lease_ends.remove(&(until, offset));
            debug_assert!(had_lease, "every lease can expire (P15)");
        }
        Some(pending)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOUNDS: QueueLimits = QueueLimits { held_max: 10, pending_max: 10, deliveries_max: None, worker: None };
    const NOW: Now = Now { monotonic_ns: 5, wall_ms: 0 };

    fn ticket(connection: u64) -> OperationId {
        OperationId { connection: ConnectionId(connection), request: 0 }
    }

    fn consumer(connection: u64) -> Consumer {
        Consumer::Connection(ConnectionId(connection))
    }

    fn alone_at(ns: u64) -> Delivery {
        Delivery::new(Instant(ns), 1)
    }

    /// Connection 1 reads this many messages.
    fn reading(count: u64) -> LeaseTable {
        let mut leases = LeaseTable::default();
        leases.take(count, Offset(9), BOUNDS, Reader { consumer: &consumer(1), by: ticket(1) }, Instant(0));
        leases
    }

    fn claim(leases: &mut LeaseTable, connection: u64, only: &[u64]) -> Vec<TakenMessage> {
        let claim = Claim { own: false, idle_ms: 0, from: 0, max: 9, only: only.to_vec() };
        let reader = Reader { consumer: &consumer(connection), by: ticket(connection) };
        leases.claim(&claim, None, false, u64::MAX, reader, Instant(5)..Instant(99))
    }

    /// Even with the longest possible lease, the message belongs to the consumer and counts as delivered.
    #[test]
    fn p15_a_lease_without_an_end_is_a_lease() {
        let mut leases = reading(1);
        assert_eq!((leases.holder(Offset(0)), leases.checkpoint(NOW).pending[&0].deliveries), (None, 0));
        leases.deliver(Offset(0), alone_at(5), u64::MAX);
        assert_eq!((leases.holder(Offset(0)), leases.checkpoint(NOW).pending[&0].deliveries), (Some(&consumer(1)), 1));
    }

    /// A gap removes the message that is just being read for the connection, but none that the connection has already.
    #[test]
    fn p15_what_a_consumer_has_stays_its_own_when_it_is_gone_from_the_log() {
        let mut leases = reading(3);
        [1, 2].into_iter().for_each(|offset| leases.deliver(Offset(offset), alone_at(0), 99));
        assert_eq!(leases.gone(Offset(0)..Offset(5), ticket(1)), [(0, 1), (3, 2)]);
        let is_held: Vec<bool> = (0..4).map(|offset| leases.holder(Offset(offset)).is_some()).collect();
        assert_eq!(is_held, [false, true, true, false]);
    }

    #[test]
    fn p15_a_message_is_read_for_one_operation_at_a_time() {
        let mut leases = reading(2);
        leases.deliver(Offset(1), alone_at(0), 99);
        assert_eq!(claim(&mut leases, 2, &[0, 1, 1]), [TakenMessage { offset: Offset(1), deliveries: 2 }]);
        assert_eq!(claim(&mut leases, 3, &[]), []);
        assert!(leases.is_read_by(Offset(0), ticket(1)) && leases.is_read_by(Offset(1), ticket(2)));
    }

    #[test]
    fn p15_a_claim_that_delivers_nothing_changes_nothing() {
        let mut leases = reading(1);
        leases.deliver(Offset(0), alone_at(0), 99);
        let before = leases.pending.clone();
        claim(&mut leases, 2, &[]);
        assert!(leases.is_unconfirmed(Offset(0)), "the first consumer may still finish it");
        leases.put_back(Offset(0), Instant(7), |_| true);
        assert_eq!((&leases.pending, leases.lease_ends.len(), leases.reserved_by(&consumer(2))), (&before, 1, 0));

        claim(&mut leases, 2, &[]);
        leases.put_back(Offset(0), Instant(7), |_| false);
        assert_eq!((leases.holder(Offset(0)), leases.is_delayed(Offset(0), Instant(6))), (None, true));
    }

    #[test]
    fn p13_messages_that_wait_for_a_retry_count_only_towards_all_that_are_pending() {
        let (mut leases, bounds) = (LeaseTable::default(), QueueLimits { held_max: 2, pending_max: 5, ..BOUNDS });
        let reader = Reader { consumer: &consumer(1), by: ticket(1) };
        for expected in [2, 2, 1, 0] {
            let taken = leases.take(9, Offset(9), bounds, reader, Instant(0));
            assert_eq!(taken.len(), expected);
            taken.iter().for_each(|taken| leases.postpone(taken.offset, Instant(50)));
        }
        assert!(!leases.has_ready(Offset(9), bounds, Instant(0)));
        assert_eq!(leases.take(9, Offset(9), bounds, reader, Instant(50)).len(), 2);
    }
}
