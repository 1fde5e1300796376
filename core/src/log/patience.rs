//! Publishes that wait for `REPLICATED` for longer than `--replicated-wait`, because their producers would store them
//! once more after an error.

use super::LogHandle;
use super::commit::{MarkWaiter, PendingReply};
use crate::api::{Level, OperationId};
use crate::units::Instant;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

impl LogHandle {
    pub(super) fn forget_patience_below(&self, mark: u64) {
        let patience = &mut self.borrow_mut().commit.patience;
        while patience.first_key_value().is_some_and(|(first, _)| *first < mark) {
            patience.pop_first();
        }
    }

    /// The operation has just stored a new message, and waits for the copies at least until then.
    pub(crate) fn keep_waiting(&self, ticket: OperationId, until: Instant) {
        let commit = &mut self.borrow_mut().commit;
        if let Some(waiter) = commit.waiting[Level::Replicated].back().filter(|last| last.ticket == ticket) {
            commit.patience.insert(waiter.offset, until);
        }
    }

    /// Removes the waiters for `REPLICATED` whose messages are durable, and that have waited since `latest` or longer.
    /// Patient ones stay if they wait beyond `patience_end`.
    pub(super) fn take_late_waiters(&self, latest: Instant, patience_end: Instant) -> Vec<MarkWaiter> {
        let durable = self.durable().0;
        let commit = &mut self.borrow_mut().commit;
        let (waiting, patience) = (&mut commit.waiting[Level::Replicated], &mut commit.patience);
        let is_late = |waiter: &mut MarkWaiter| {
            waiter.offset < durable && !matches!(waiter.answer, PendingReply::Published { since, .. } if since > latest)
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
