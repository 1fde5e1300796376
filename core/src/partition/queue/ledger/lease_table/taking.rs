//! Which messages a RESERVE or a CLAIM takes, in batches of which size, and how their reads end.

use super::LeaseTable;
use super::job::{Claimed, Delivery, LeaseState, Pending};
use crate::api::{Claim, OperationId};
use crate::format::journal::Reason;
use crate::format::kept_lease::KeptLease;
use crate::operation::Consumer;
use crate::units::{Instant, Offset};
use alloc::boxed::Box;
use alloc::vec::Vec;
use core::ops::Range;

/// A message that is being read for a consumer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::partition::queue) struct TakenMessage {
    pub(crate) offset: Offset,
    /// Includes this delivery.
    pub(crate) deliveries: u32,
}

/// The operation that takes messages, and whose it is.
#[derive(Clone, Copy)]
pub(in crate::partition::queue) struct Reader<'a> {
    pub(crate) consumer: &'a Consumer,
    pub(crate) by: OperationId,
}

/// The limits of a work queue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::partition::queue) struct QueueLimits {
    /// How many messages consumers may have, with those that are dying. Others that wait for a retry must not block new
    /// ones.
    pub(crate) held_max: u64,
    /// How many messages may be pending, in whatever state.
    pub(crate) pending_max: u64,
    /// How often a message is delivered before it becomes a dead letter.
    pub(crate) deliveries_max: Option<u64>,
    /// The worker that asks. It gets no message that it [still runs](crate::partition::queue::still_running).
    pub(crate) worker: Option<u64>,
}

/// What the limits of a queue allow a CLAIM.
#[derive(Clone, Copy)]
pub(in crate::partition::queue) struct ClaimLimits {
    /// It takes at most so many messages that no consumer has. The others run already.
    pub(crate) free_slots: u64,
    /// Its messages count towards the rates of their keys.
    pub(crate) spends_tokens: bool,
}

impl LeaseTable {
    /// Whether a message below `limit` could be delivered now.
    pub(crate) fn has_ready(&self, limit: Offset, bounds: QueueLimits, now: Instant) -> bool {
        if self.backlog.turns().is_some() {
            return self.next_turn_within(bounds, now).is_some()
                || (self.next < limit && self.room_for_new(bounds) > 0);
        }
        let has_new = self.next < limit || self.backlog.ready() > 0;
        self.next_again(bounds, now).is_some() || (has_new && self.room_for_new(bounds) > 0)
    }

    /// Whether the backlog has a message for this worker, apart from the bounds of the queue.
    #[inline]
    pub(crate) fn has_ready_in_backlog(&self, worker: Option<u64>, now: Instant) -> bool {
        match self.backlog.turns() {
            Some(_) => self.next_turn(worker, now, true, |_| true).is_some(),
            None => self.backlog.ready() > 0,
        }
    }

    /// Whether a message that was given back is due for this worker.
    #[inline]
    pub(crate) fn has_due(&self, worker: Option<u64>, now: Instant) -> bool {
        !self.pending.ready().is_empty() && self.due(worker, now).next().is_some()
    }

    /// The messages that were given back and are due for this worker, in the order in which they are delivered. In a fair
    /// queue: the one whose turn it is, if that was given back.
    #[inline]
    pub(super) fn due(&self, worker: Option<u64>, now: Instant) -> impl Iterator<Item = Offset> {
        self.due_among(worker, now, |_| true)
    }

    #[inline]
    fn due_among(
        &self,
        worker: Option<u64>,
        now: Instant,
        accepts: impl Fn(&Pending) -> bool + Copy,
    ) -> impl Iterator<Item = Offset> {
        let in_turn = self.next_turn(worker, now, true, accepts).filter(|turn| turn.is_retry).map(|turn| turn.offset);
        let goes_first = self.backlog.turns().is_none();
        let due = self.pending.ready().iter().take_while(move |(due, _)| goes_first && *due <= now);
        let due = due.map(|(_, offset)| *offset).chain(in_turn);
        due.filter(move |offset| self.still_running.get(worker, *offset).is_none())
    }

    /// How many messages can be delivered for the first time.
    pub(crate) fn room_for_new(&self, bounds: QueueLimits) -> u64 {
        bounds.held_max.saturating_sub(self.held()).min(bounds.pending_max.saturating_sub(self.pending()))
    }

    /// The message that is delivered again next. Dead letters that wait for their topic don't hold it back.
    fn next_again(&self, bounds: QueueLimits, now: Instant) -> Option<Offset> {
        if self.pending.ready().is_empty() || self.at_consumers() >= bounds.held_max {
            return None;
        }
        self.due(bounds.worker, now).next()
    }

    /// The messages that a RESERVE would deliver again, in that order. If the limit was lowered, some of those that
    /// are due become dead letters instead.
    #[inline]
    fn redeliveries(
        &self,
        deliveries_max: Option<u64>,
        worker: Option<u64>,
        now: Instant,
    ) -> impl Iterator<Item = &Pending> {
        let is_delivered = move |pending: &Pending| !pending.is_exhausted(deliveries_max);
        let due = self.due_among(worker, now, is_delivered).map(|offset| &self.pending[&offset]);
        due.filter(move |pending| is_delivered(pending))
    }

    /// Lowers the `max` of a RESERVE to what the messages allow that it would deliver again.
    #[inline]
    pub(crate) fn throttle(&self, mut max: u64, bounds: QueueLimits, now: Instant) -> u64 {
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
    pub(crate) fn reason_of_next_if_alone(
        &self,
        deliveries_max: Option<u64>,
        worker: Option<u64>,
        now: Instant,
    ) -> Option<Reason> {
        let next = self.redeliveries(deliveries_max, worker, now).next()?;
        (next.reserve_max(deliveries_max) == 1).then_some(next.reason)
    }

    /// Whether a consumer that claims its own messages from this offset on gets the first one alone.
    pub(crate) fn is_claimed_alone(&self, consumer: &Consumer, from: Offset, deliveries_max: Option<u64>) -> bool {
        let Some(owned) = self.pending.owned().get(consumer) else { return false };
        let first = owned.range(from..).map(|offset| &self.pending[offset]).find(|it| !it.is_exhausted(deliveries_max));
        first.is_some_and(|first| first.batch_max(deliveries_max) == 1)
    }

    /// RESERVE: takes at most `max` messages below `limit`: first those that are due again, then new ones in their order.
    /// A message that was delivered often enough becomes a dead letter instead.
    pub(crate) fn take(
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
    pub(crate) fn claim(
        &mut self,
        claim: &Claim,
        deliveries_max: Option<u64>,
        shares_reply: bool,
        ClaimLimits { mut free_slots, spends_tokens }: ClaimLimits,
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
        let named = claim.only.iter().filter_map(|offset| self.pending.by_offset().get_key_value(&Offset(*offset)));
        let all = self.pending.range(Offset(claim.from)..).filter(|_| claim.only.is_empty());
        let (mut chosen, mut count, mut max) = (Vec::new(), 0, claim.max);
        let mut of_keys = self.claim_allowance(now);
        for (offset, pending) in named.chain(all).filter(|(_, pending)| is_claimable(pending)) {
            let is_delivered = !pending.is_exhausted(deliveries_max);
            let needs_slot = is_delivered && pending.state.consumer().is_none();
            if (needs_slot && free_slots == 0) || !of_keys.take(*offset, needs_slot, is_delivered && spends_tokens) {
                continue;
            }
            free_slots -= u64::from(needs_slot);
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
                if spends_tokens {
                    self.backlog.hold_token(offset);
                }
            }
        }
        taken
    }

    pub(super) fn begin_reading(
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
    pub(crate) fn is_read_by(&self, offset: Offset, operation: OperationId) -> bool {
        let state = self.pending.get(&offset).map(|pending| &pending.state);
        matches!(state, Some(LeaseState::Reading { by, .. }) if *by == operation)
    }

    /// Whether a message from this offset on is being read.
    pub(crate) fn is_reading_from(&self, from: Offset) -> bool {
        self.pending.range(from..).any(|(_, pending)| matches!(pending.state, LeaseState::Reading { .. }))
    }

    /// The message was read, and goes to its consumer. If it has no lease yet, it gets one of `lease_ms`.
    pub(crate) fn deliver(&mut self, offset: Offset, delivery: Delivery, lease_ms: u64) {
        self.pending.begin_lease(offset, delivery, lease_ms, 1);
        self.backlog.delivered(offset, delivery.at);
        self.damaged.remove(&offset);
    }

    /// Ends the read of a claim that counts no delivery. Redis's consumers extend their leases in this way, so it neither
    /// restarts the timeout nor takes a message back after it. Returns whether the consumer has got it.
    pub(crate) fn reassign(&mut self, offset: Offset, now: Instant, size: u32, kept: Option<KeptLease>) -> bool {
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
        self.pending.begin_lease(offset, delivery, 0, 0);
        true
    }

    /// The message is not delivered after all. One that was claimed goes back to whoever had it, if `is_there` says that he
    /// still is. Every other can be delivered from `due` on.
    pub(crate) fn put_back(&mut self, offset: Offset, due: Instant, is_there: impl Fn(&Consumer) -> bool) {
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
}
