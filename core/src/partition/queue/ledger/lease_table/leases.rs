//! Who has which lease, and the ways in which a lease ends without a confirmation.

use super::LeaseTable;
use super::failures::FAILING_DELIVERIES;
use super::job::{BATCH_FACTOR, Delivery, LeaseState, Pending};
use crate::effect::ConnectionId;
use crate::format::journal::Reason;
use crate::format::kept_lease::{Holder, KeptLease};
use crate::operation::Consumer;
use crate::partition::queue::overdue::Overdue;
use crate::partition::queue::still_running::StillRunning;
use crate::units::{Instant, Offset};
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::num::NonZeroU8;

/// A lease has ended that the journal still has.
#[derive(Debug)]
pub(in crate::partition::queue) struct EndedLease {
    pub(crate) offset: Offset,
    pub(crate) consumer: Consumer,
    /// The consumer has not given the message back by itself.
    pub(crate) may_still_run: bool,
    pub(crate) has_timed_out: bool,
}

/// A message that the timeout of its queue has taken from its consumer.
pub(in crate::partition::queue) struct TimedOut {
    pub(crate) offset: Offset,
    /// It came in a batch, so it may not have begun.
    pub(crate) had_company: bool,
}

impl LeaseTable {
    /// Whether the message was delivered and is not confirmed, whoever has it.
    pub(crate) fn is_unconfirmed(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| match &pending.state {
            LeaseState::Ready { .. } => pending.deliveries > 0,
            state => state.lease().is_some(),
        })
    }

    /// How many messages this consumer has, or is about to get.
    pub(crate) fn reserved_by(&self, consumer: &Consumer) -> u64 {
        self.pending.owned().get(consumer).map_or(0, BTreeSet::len) as u64
    }

    /// The first message that this consumer has, or is about to get.
    pub(crate) fn first_of(&self, consumer: &Consumer) -> Option<Offset> {
        self.pending.owned().get(consumer)?.first().copied()
    }

    pub(crate) fn jobs_of(&self, consumer: &Consumer) -> Vec<Offset> {
        self.pending.owned().get(consumer).into_iter().flatten().copied().collect()
    }

    /// Who has a lease for the message.
    #[inline]
    pub(crate) fn holder(&self, offset: Offset) -> Option<&Consumer> {
        let state = &self.pending.get(&offset)?.state;
        state.lease().and(state.consumer())
    }

    /// Sets a new end of a lease.
    pub(crate) fn extend(&mut self, offset: Offset, now: Instant, lease_ms: u64) {
        let Some(consumer) = self.holder(offset).cloned() else { return };
        let pending = self.remove(offset).expect("it has a holder");
        // A claim may be reading it.
        let mut delivery = pending.state.delivery().unwrap_or(Delivery::new(pending.since, 1));
        delivery.kept = delivery.kept.map(|kept| KeptLease::new(kept.holder(), lease_ms));
        let state = LeaseState::Leased { consumer, until: now.after_ms(lease_ms), delivery };
        self.insert(offset, Pending { since: now, state, ..pending });
    }

    /// Begins a lease anew, with the length that the journal has for it.
    pub(crate) fn renew(&mut self, offset: Offset, now: Instant) {
        if let Some(kept) = self.pending.get(&offset).and_then(|pending| pending.state.delivery()?.kept) {
            self.extend(offset, now, kept.lease_ms());
        }
    }

    /// What the journal has to keep after an extension by `lease_ms`. `None`: nothing new.
    pub(crate) fn kept_lease_with(&self, offset: Offset, lease_ms: u64) -> Option<KeptLease> {
        let before = self.pending.get(&offset)?.state.delivery()?.kept?;
        Some(KeptLease::new(before.holder(), lease_ms)).filter(|after| *after != before)
    }

    /// Gives the lease to `consumer`, if it is that holder's. Returns whether it is.
    pub(crate) fn take_up(&mut self, offset: Offset, holder: Holder, consumer: Consumer) -> bool {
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

    /// Gives a consumer with a name all jobs that it had before a restart. The journal has only a hash of that name, so
    /// lists and limits can't count them as its own before a request has named it.
    #[inline]
    pub(crate) fn take_up_by_name(&mut self, consumer: &Consumer) {
        if let Consumer::Named(name) = consumer
            && self.has_absent_holders()
        {
            let holder = Holder::named(name);
            for job in self.jobs_of(&Consumer::Absent(holder)) {
                self.take_up(job, holder, consumer.clone());
            }
        }
    }

    /// Whether some leases from before the start were not taken up yet.
    pub(crate) fn has_absent_holders(&self) -> bool {
        // They are the last in the order of consumers.
        matches!(self.pending.owned().keys().next_back(), Some(Consumer::Absent(_)))
    }

    /// The broker stops, so this consumer may come back for the leases that outlast that.
    pub(crate) fn await_return(&mut self, consumer: &Consumer) {
        for offset in self.jobs_of(consumer) {
            if let Some(kept) = self.pending[&offset].state.delivery().and_then(|delivery| delivery.kept) {
                self.take_up(offset, kept.holder(), Consumer::Absent(kept.holder()));
            }
        }
    }

    /// The queue's timeout, which ends a lease however often it is extended.
    pub(crate) fn timeout_ms(&self) -> Option<u64> {
        self.pending.timeout_ms()
    }

    pub(crate) fn overdue(&self) -> &Overdue {
        &self.overdue
    }

    pub(crate) fn overdue_mut(&mut self) -> &mut Overdue {
        &mut self.overdue
    }

    #[inline]
    pub(crate) fn still_running(&self) -> &StillRunning {
        &self.still_running
    }

    pub(crate) fn still_running_mut(&mut self) -> &mut StillRunning {
        &mut self.still_running
    }

    /// Ends a lease. The message can be delivered again from `due` on. If it was delivered often enough, it becomes a dead
    /// letter.
    pub(crate) fn give_back(&mut self, offset: Offset, due: Instant, mut reason: Reason, deliveries_max: Option<u64>) {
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

    /// Ends a lease as if its delivery had not been made.
    pub(crate) fn release(&mut self, offset: Offset, due: Instant) {
        let mut pending = self.remove(offset).expect("it has a lease");
        pending.deliveries = pending.deliveries.saturating_sub(1);
        if pending.deliveries == 0 {
            pending.reason = Reason::Aborted;
        }
        if pending.deliveries < FAILING_DELIVERIES {
            self.failing.remove(&offset);
        }
        self.insert(offset, Pending { state: LeaseState::Ready { due }, ..pending });
    }

    /// Ends the leases that have expired, and returns the messages that have run for too long.
    pub(crate) fn expire(&mut self, now: Instant, deliveries_max: Option<u64>) -> Vec<TimedOut> {
        self.overdue.forget_ended(now);
        self.still_running.forget_ended(now);
        let mut timed_out = Vec::new();
        while let Some((until, offset)) = self.pending.lease_ends().first().copied().filter(|(until, _)| *until <= now)
        {
            let pending = &self.pending[&offset];
            assert_eq!(
                pending.state.end(self.pending.timeout_ms()),
                Some(until),
                "only the current lease of a message expires (P15)"
            );
            if let Pending { since, state: LeaseState::Leased { consumer, .. }, .. } = pending {
                self.overdue.add_expired_lease(consumer, until.ms_since(*since), now);
            }
            match pending.state.delivery().filter(|_| pending.state.deadline(self.pending.timeout_ms()) == Some(until))
            {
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
    pub(crate) fn disconnect(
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
        for offset in
            self.pending.owned().get(consumer).into_iter().flatten().copied().filter(is_being_read).collect::<Vec<_>>()
        {
            self.put_back(offset, Instant::ZERO, |_| true);
        }
        self.give_back_all(&Consumer::Connection(connection), now, deliveries_max);
    }

    /// Ends the leases of a consumer that is gone.
    pub(crate) fn give_back_all(&mut self, consumer: &Consumer, now: Instant, deliveries_max: Option<u64>) {
        self.overdue.count_answers(consumer, u64::MAX);
        for offset in self.pending.owned().get(consumer).cloned().unwrap_or_default() {
            if let Some(holder) = self.holder(offset) {
                assert!(holder == consumer, "a consumer that leaves ends only its own leases (P15)");
                self.give_back(offset, now, Reason::Disconnected, deliveries_max);
            }
        }
    }

    /// The next time at which a lease expires or a message becomes due.
    pub(crate) fn next_change(&self, now: Instant) -> Option<Instant> {
        // Messages that are due already wait for a consumer, not for a time.
        let times =
            [self.pending.lease_ends().first(), self.delayed(now).next()].into_iter().flatten().map(|(at, _)| *at);
        times.chain(self.still_running.next_end()).min()
    }

    #[inline]
    pub(crate) fn has_ended_leases(&self) -> bool {
        !self.ended_leases.is_empty()
    }

    pub(crate) fn take_ended_leases(&mut self) -> Vec<EndedLease> {
        core::mem::take(&mut self.ended_leases)
    }

    pub(crate) fn forget_ended_lease(&mut self, offset: Offset) {
        self.ended_leases.retain(|ended| ended.offset != offset);
    }

    pub(super) fn remember_ended_lease(&mut self, offset: Offset, pending: &Pending, may_still_run: bool) {
        if let LeaseState::Leased { consumer, delivery: Delivery { kept: Some(_), .. }, .. } = &pending.state {
            let (consumer, has_timed_out) = (consumer.clone(), pending.has_timed_out);
            self.ended_leases.push(EndedLease { offset, consumer, may_still_run, has_timed_out });
        }
    }
}
