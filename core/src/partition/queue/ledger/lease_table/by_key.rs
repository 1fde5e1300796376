//! How the pending messages take part in the turns, the limits and the debounce of their keys (P29, P30).
//!
//! In a fair queue a message that was given back does not go before all others. When it is due, it joins the line of
//! its key.

use super::LeaseTable;
use super::job::{LeaseState, Pending};
use super::taking::{QueueLimits, Reader, TakenMessage};
use crate::budget::account::Account;
use crate::context::key_limiter::KeyAllowance;
use crate::partition::queue::backlog::{Backlog, PendingRole, SharedKeys, Turn};
use crate::partition::queue::key_rules::KeyRules;
use crate::units::{Instant, Offset};
use alloc::collections::BTreeMap;
use alloc::vec::Vec;

/// What the limits of the keys allow a CLAIM, while it chooses its messages.
pub(super) struct ClaimAllowance<'a> {
    backlog: &'a Backlog,
    left: BTreeMap<u64, KeyAllowance>,
    now: Instant,
}

impl ClaimAllowance<'_> {
    /// Takes what a message needs, and returns true, unless its key lacks some of that.
    pub(super) fn take(&mut self, offset: Offset, needs_slot: bool, needs_token: bool) -> bool {
        let Some(turns) = self.backlog.turns().filter(|_| needs_slot || needs_token) else { return true };
        let key = self.backlog.key_of(offset);
        let left = self.left.entry(key).or_insert_with(|| turns.allowance(key, self.now));
        let (slots, tokens) = (u64::from(needs_slot), u64::from(needs_token));
        let is_allowed = !left.is_paused && left.slots >= slots && left.tokens >= tokens;
        if is_allowed {
            (left.slots, left.tokens) = (left.slots - slots, left.tokens - tokens);
        }
        is_allowed
    }
}

impl LeaseTable {
    /// Goes by these rules from now on, also for the messages that the backlog has. See [`Backlog::line_up_all`].
    pub(crate) fn apply_key_rules(
        &mut self,
        rules: KeyRules,
        shared: Option<SharedKeys>,
        account: &Account,
        now: Instant,
    ) {
        let pausing = self.backlog.index().notes().pausing.clone();
        self.backlog.line_up_all(rules, shared, account);
        self.due_until = now;
        if self.backlog.follows_pending() {
            for (offset, pending) in self.pending.by_offset() {
                let role = role(&pending.state, now);
                self.backlog.set_role(*offset, role);
                if role == PendingRole::Delayed && pausing.contains(offset.0) {
                    self.backlog.pause_key(*offset);
                }
            }
        }
    }

    /// Tells the backlog the new state of a pending message.
    #[inline]
    pub(super) fn report_role(&mut self, offset: Offset, state: &LeaseState) {
        if self.backlog.follows_pending() {
            self.backlog.set_role(offset, role(state, self.due_until));
        }
    }

    /// Lets the retries that are due join their lines, and the keys that may run again join the ring.
    #[inline]
    pub(crate) fn settle_turns(&mut self, now: Instant) {
        if self.backlog.turns().is_none() {
            return;
        }
        let became_due = self.pending.ready().range((self.due_until.after_ns(1), Offset(0))..);
        for (_, offset) in became_due.take_while(|(due, _)| *due <= now) {
            self.backlog.set_role(*offset, PendingRole::Due);
        }
        self.due_until = now;
        self.backlog.settle_turns(now);
    }

    /// The next job of a fair queue for this worker. It leaves out the retries that `accepts_retry` does not take.
    pub(super) fn next_turn(
        &self,
        worker: Option<u64>,
        now: Instant,
        accepts_new: bool,
        accepts_retry: impl Fn(&Pending) -> bool,
    ) -> Option<Turn> {
        self.backlog.turns()?.next(now, |Turn { offset, is_retry, .. }| match is_retry {
            true => self.still_running.get(worker, offset).is_none() && accepts_retry(&self.pending[&offset]),
            false => accepts_new,
        })
    }

    /// The job that a RESERVE of a fair queue takes next.
    pub(super) fn next_turn_within(&self, bounds: QueueLimits, now: Instant) -> Option<Turn> {
        if self.at_consumers() >= bounds.held_max {
            return None;
        }
        self.next_turn(bounds.worker, now, self.room_for_new(bounds) > 0, |_| true)
    }

    /// RESERVE in a fair queue: takes one message of each key in turn, at most `max`. Also returns those of them that
    /// were in the backlog. Both lists are in the order of the offsets, so that neighbours are read together.
    pub(in crate::partition::queue::ledger) fn take_turns(
        &mut self,
        mut max: u64,
        bounds: QueueLimits,
        reader: Reader<'_>,
        now: Instant,
    ) -> (Vec<TakenMessage>, Vec<Offset>) {
        let (mut taken, mut new) = (Vec::new(), Vec::new());
        while (taken.len() as u64) < max
            && let Some(turn @ Turn { offset, is_retry, .. }) = self.next_turn_within(bounds, now)
        {
            let before = if !is_retry {
                new.push(offset);
                let is_promoted = self.backlog.take_ready(offset);
                Pending { is_promoted, ..Pending::new(now, LeaseState::Ready { due: Instant::ZERO }) }
            } else if self.pending[&offset].is_exhausted(bounds.deliveries_max) {
                let exhausted = self.remove(offset).expect("it was just seen");
                self.die(offset, exhausted);
                continue;
            } else {
                max = max.min(self.pending[&offset].reserve_max(bounds.deliveries_max));
                if max <= taken.len() as u64 {
                    break;
                }
                self.remove(offset).expect("it was just seen")
            };
            taken.push(self.begin_reading(offset, &before, reader, now, None));
            self.backlog.end_turn(turn, now);
        }
        taken.sort_unstable_by_key(|taken| taken.offset);
        new.sort_unstable();
        (taken, new)
    }

    pub(super) fn claim_allowance(&self, now: Instant) -> ClaimAllowance<'_> {
        ClaimAllowance { backlog: &self.backlog, left: BTreeMap::new(), now }
    }

    /// How many messages of each key consumers have.
    pub(crate) fn running_by_key(&self) -> BTreeMap<u64, u64> {
        let mut running = BTreeMap::new();
        for offset in self.pending.owned().values().flatten() {
            *running.entry(self.backlog.key_of(*offset)).or_default() += 1;
        }
        running
    }

    /// The backlog, for changes that leave every job in it.
    pub(crate) fn backlog_mut(&mut self) -> &mut Backlog {
        &mut self.backlog
    }
}

fn role(state: &LeaseState, now: Instant) -> PendingRole {
    match state {
        LeaseState::Reading { .. } => PendingRole::Reading,
        LeaseState::Leased { .. } => PendingRole::Leased,
        LeaseState::Ready { due } if *due <= now => PendingRole::Due,
        LeaseState::Ready { .. } => PendingRole::Delayed,
        LeaseState::Dying(_) => PendingRole::Dying,
    }
}
