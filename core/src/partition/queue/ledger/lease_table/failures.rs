//! What becomes of a message whose delivery has failed: it waits for a retry, or is given up as a dead letter.

use super::LeaseTable;
use super::job::{LeaseState, Pending};
use crate::format::journal::{PendingDeadLetter, Reason};
use crate::format::queue_state::Errors;
use crate::units::{Instant, Offset};
use alloc::string::String;
use alloc::vec::Vec;

/// A message that has failed in so many deliveries is reported.
pub(super) const FAILING_DELIVERIES: u32 = 10;

/// How long a message waits after a failed delivery.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::partition::queue) struct Backoff {
    pub(crate) first_ms: u64,
    pub(crate) longest_ms: u64,
}

impl Backoff {
    pub(crate) fn delay_ms(self, deliveries: u32) -> u64 {
        self.first_ms.saturating_mul(1 << deliveries.saturating_sub(1).min(62)).min(self.longest_ms)
    }
}

impl LeaseTable {
    /// How often the message was delivered.
    pub(crate) fn deliveries(&self, offset: Offset) -> u32 {
        self.pending.get(&offset).map_or(0, |pending| pending.deliveries)
    }

    /// Whether the previous lease of the message has run out, so that its worker may still be running it.
    pub(crate) fn follows_expired_lease(&self, offset: Offset) -> bool {
        self.pending.get(&offset).is_some_and(|pending| pending.reason == Reason::Expired)
    }

    /// How many messages keep failing.
    pub(crate) fn failing(&self) -> u64 {
        self.failing.len() as u64
    }

    /// Why the last deliveries of pending messages have failed.
    pub(crate) fn errors(&self) -> &Errors {
        self.errors.all()
    }

    /// Why the last delivery of this message has failed.
    pub(crate) fn error(&self, offset: Offset) -> Option<&str> {
        self.errors().get(&offset.0).map(String::as_str)
    }

    pub(crate) fn set_error(&mut self, offset: Offset, error: &str) {
        self.errors.set(offset, error);
    }

    pub(crate) fn backoff(&self) -> Backoff {
        self.backoff
    }

    /// Remembers that a pending message can't be read. Returns whether this is new, and no part of damage that is known: the
    /// message before it may be damaged too.
    pub(crate) fn mark_damaged(&mut self, offset: Offset) -> bool {
        let is_known = offset > Offset(0) && self.damaged.contains(&(offset - 1));
        self.damaged.insert(offset) && !is_known
    }

    /// Whether the message was given back, or set aside because it is damaged, and can't be delivered yet.
    pub(crate) fn is_delayed(&self, offset: Offset, now: Instant) -> bool {
        matches!(self.pending.get(&offset), Some(Pending { state: LeaseState::Ready { due }, .. }) if *due > now)
    }

    pub(super) fn delayed(&self, now: Instant) -> impl Iterator<Item = &(Instant, Offset)> {
        self.pending.ready().range((now.after_ns(1), Offset(0))..)
    }

    /// A pending message can be delivered from `due` on.
    pub(crate) fn postpone(&mut self, offset: Offset, due: Instant) {
        if let Some(pending) = self.remove(offset) {
            self.insert(offset, Pending { state: LeaseState::Ready { due }, ..pending });
        }
    }

    /// Ends the delays of messages below the log's `start`. Until a consumer has their gap, they hold their keys.
    #[inline]
    pub(crate) fn end_delays_below(&mut self, start: Offset, now: Instant) {
        if self.pending.ready().last().is_none_or(|(due, _)| *due <= now) {
            return;
        }
        let removed = self.pending.range(..start).map(|(offset, _)| *offset);
        let delayed: Vec<Offset> = removed.filter(|offset| self.is_delayed(*offset, now)).collect();
        for offset in delayed {
            self.postpone(offset, now);
        }
    }

    pub(super) fn retry_or_die(&mut self, offset: Offset, pending: Pending, deliveries_max: Option<u64>) {
        if pending.is_exhausted(deliveries_max) {
            return self.die(offset, pending);
        }
        if pending.deliveries >= FAILING_DELIVERIES {
            self.failing.insert(offset);
        }
        self.insert(offset, pending);
    }

    /// A pending message becomes a dead letter, however often it was delivered.
    pub(crate) fn give_up(&mut self, offset: Offset, reason: Reason) -> PendingDeadLetter {
        let pending = self.remove(offset).expect("it is pending");
        let dying = PendingDeadLetter { sequence: self.sequence, reason };
        self.die(offset, Pending { reason, ..pending });
        dying
    }

    pub(super) fn die(&mut self, offset: Offset, pending: Pending) {
        assert!(!matches!(pending.state, LeaseState::Dying(_)), "a message becomes one dead letter (P16)");
        let dying = PendingDeadLetter { sequence: self.sequence, reason: pending.reason };
        self.sequence = self.sequence.wrapping_add(1);
        self.failed_below = self.failed_below.max(offset + 1);
        self.failing.remove(&offset);
        self.insert(offset, Pending { state: LeaseState::Dying(dying), ..pending });
    }

    pub(crate) fn is_dying(&self, offset: Offset) -> bool {
        self.pending.dying().contains(&offset)
    }

    /// The messages on their way to the dead letters.
    pub(crate) fn dying(&self) -> impl Iterator<Item = (Offset, PendingDeadLetter)> + '_ {
        let dying_of = |offset: &Offset| match self.pending[offset].state {
            LeaseState::Dying(dying) => (*offset, dying),
            _ => unreachable!("the set says what the map says"),
        };
        self.pending.dying().iter().map(dying_of)
    }

    /// Whether a dying message was delivered last at this time or earlier.
    pub(crate) fn has_dying(&self, until: Instant) -> bool {
        self.pending.dying().iter().any(|offset| self.pending[offset].since <= until)
    }

    /// How many messages have become dead letters since the queue was created.
    pub(crate) fn died(&self) -> u64 {
        u64::from(self.sequence)
    }

    /// All dead letters with a lower sequence are stored. `None`: this message has not become one.
    pub(crate) fn letters_to_search(&self, offset: Offset) -> Option<u32> {
        let stored = || self.dying().map(|(_, dying)| dying.sequence).fold(self.sequence, u32::min);
        (offset < self.failed_below).then(stored)
    }
}
