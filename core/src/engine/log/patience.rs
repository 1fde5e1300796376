//! Publishes that wait for `REPLICATED` for longer than `--replicated-wait`, because their producers would store them
//! once more after an error.

use super::LogHandle;
use super::commit::{Answer, Waiter};
use crate::engine::protocol::{Level, Ticket};
use crate::engine::units::Instant;
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

/// Until when they wait, by their offsets.
#[derive(Debug, Default)]
pub(super) struct Patience(BTreeMap<u64, Instant>);

impl Patience {
    pub(super) fn forget_below(&mut self, mark: u64) {
        while let Some(first) = self.0.first_entry().filter(|first| *first.key() < mark) {
            first.remove();
        }
    }
}

impl LogHandle {
    /// The operation has just stored a new message, and waits for the copies at least until then.
    pub(crate) fn keep_waiting(&self, ticket: Ticket, until: Instant) {
        let commit = &mut self.borrow_mut().commit;
        if let Some(waiter) = commit.waiting[Level::Replicated].back().filter(|last| last.ticket == ticket) {
            commit.patience.0.insert(waiter.offset, until);
        }
    }

    /// Removes the waiters for `REPLICATED` whose messages are durable, and that have waited since `latest` or longer.
    /// Patient ones stay if they wait beyond `patience_end`.
    pub(super) fn take_late_waiters(&self, latest: Instant, patience_end: Instant) -> Vec<Waiter> {
        let durable = self.durable().0;
        let commit = &mut self.borrow_mut().commit;
        let (waiting, patience) = (&mut commit.waiting[Level::Replicated], &mut commit.patience.0);
        let is_late = |waiter: &mut Waiter| {
            waiter.offset < durable && !matches!(waiter.answer, Answer::Published { since, .. } if since > latest)
        };
        let (mut late, mut patient) = (Vec::new(), VecDeque::new());
        while let Some(waiter) = waiting.pop_front_if(is_late) {
            if patience.get(&waiter.offset).is_some_and(|until| patience_end < *until) {
                patient.push_front(waiter);
            } else {
                patience.remove(&waiter.offset);
                late.push(waiter);
            }
        }
        for waiter in patient {
            waiting.push_front(waiter);
        }
        late
    }
}
