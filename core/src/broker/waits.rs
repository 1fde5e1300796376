//! The operations that wait because they can't be carried out yet, by their ids. A partition has only the ids of those
//! that wait for it.

use crate::api::{OperationId, Request};
use crate::context::Context;
use crate::context::timers::Timer;
use crate::operation::{Operation, Waiters, WakeCondition};
use crate::ordered::OrderedMap;
use crate::partition::Partitions;
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

/// The parked operations, which can't be carried out yet, by their ids.
#[derive(Default)]
pub(super) struct Waits {
    parked: OrderedMap<OperationId, ParkedOperation>,
    /// For the causes that belong to no partition.
    waiters: Waiters,
}

/// A waiting operation.
pub(super) struct ParkedOperation {
    pub(super) op: Operation,
    pub(super) request: Box<Request>,
    /// It runs again when any of these happens.
    pub(super) causes: Vec<WakeCondition>,
}

impl ParkedOperation {
    /// Whether a reply without messages can end the wait.
    pub(super) fn is_for_messages(&self) -> bool {
        self.is_for_several_logs() || self.causes.iter().all(WakeCondition::is_for_messages)
    }

    /// Whether the deadline holds only for this wait. The operation then decides itself what follows.
    pub(super) fn has_own_deadline(&self) -> bool {
        match self.causes[..] {
            [WakeCondition::Replicated(_)] => true,
            [WakeCondition::Copies] => {
                matches!(*self.request, Request::Publish(_) | Request::Transaction(_))
            }
            _ => false,
        }
    }

    pub(super) fn is_for_several_logs(&self) -> bool {
        matches!(self.causes.last(), Some(WakeCondition::Topics | WakeCondition::Rotation))
    }

    /// Roughly what it takes, with its entries in the lists of several logs (P13).
    pub(super) fn memory(&self) -> u64 {
        const CAUSE_BYTES: u64 = 128;
        self.request.memory() + if self.is_for_several_logs() { self.causes.len() as u64 * CAUSE_BYTES } else { 0 }
    }
}

impl Waits {
    pub(super) fn park(&mut self, cx: &mut Context, partitions: &mut Partitions, parked: ParkedOperation) {
        let id = parked.op.id;
        for cause in parked.causes.iter().cloned() {
            match cause.partition() {
                Some(of) => partitions.get_mut(of).expect("it was just asked").wait(cause, id),
                None => self.waiters.add(cause, id),
            }
        }
        parked.op.deadline.into_iter().for_each(|at| cx.timers.set(at, Timer::Wait(id)));
        assert!(self.parked.insert(id, parked).is_none(), "an operation waits once at a time");
    }

    /// Removes an operation from all lists. `None`: it does not wait any more.
    pub(super) fn unpark(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        id: OperationId,
    ) -> Option<ParkedOperation> {
        let mut parked = self.parked.remove(&id)?;
        parked.op.deadline.into_iter().for_each(|at| cx.timers.remove(at, Timer::Wait(id)));
        if parked.has_own_deadline() {
            parked.op.deadline = None;
        }
        for cause in &parked.causes {
            match cause.partition() {
                Some(of) => partitions.get_mut(of).into_iter().for_each(|partition| partition.stop_waiting(cause, id)),
                None => self.waiters.remove(cause, id),
            }
        }
        Some(parked)
    }

    /// Takes the operations that wait for a cause which belongs to no partition, in order of arrival.
    pub(super) fn take(&mut self, cause: &WakeCondition) -> VecDeque<OperationId> {
        self.waiters.take(cause)
    }

    pub(super) fn get(&self, id: OperationId) -> Option<&ParkedOperation> {
        self.parked.get(&id)
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut ParkedOperation> {
        self.parked.values_mut()
    }

    pub(super) fn ids(&self) -> Vec<OperationId> {
        self.parked.keys().copied().collect()
    }
}
