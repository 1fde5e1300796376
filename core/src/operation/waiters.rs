//! Lists of waiting operations, by what they wait for. Each partition has its own, and the broker has one for the rest.

use crate::api::OperationId;
use crate::effect::ConnectionId;
use crate::io::{LogKey, PartitionId};
use crate::ordered::OrderedMap;
use crate::units::Offset;
use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::sync::Arc;

/// What an operation waits for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum WakeCondition {
    /// Space in a log: a roll, a chunk of reserved space or a write.
    FreeSpace(LogKey),
    /// Consumers may get more messages.
    Visible(PartitionId),
    /// The same, for an operation that reads none. At its deadline it runs again.
    Replicated(PartitionId),
    /// A job has arrived in the dead-letter topic.
    DeadLetter(PartitionId),
    /// It never happens: a consumer gets no messages, and only waits for its deadline.
    Pause,
    /// Messages have become durable, or the partition is gone.
    Durable(PartitionId),
    /// The work queue with this journal has a message. The operation that has waited longest gets it.
    Message(LogKey),
    /// The work queue with this journal has read messages for a consumer.
    Reads(LogKey),
    /// The work queue with this journal has confirmed this job, or has made it a dead letter.
    JobEnd(LogKey, Offset),
    /// The file of an ordered group was replaced, or that has failed.
    Group(PartitionId),
    /// A work queue of this name was created or deleted.
    Queue(PartitionId, String),
    /// A topic of this name was created or deleted.
    Topic(String),
    /// Any topic was created, deleted or changed. Consumers of dead letters look for new logs then.
    Topics,
    /// It never happens. As the last cause, it marks a wait for the messages of several logs, and so does `Topics`.
    Rotation,
    /// Space in the total capacity.
    Capacity,
    /// The commit log was created, or a checkpoint has ended.
    CommitLog,
    /// The snapshot was removed.
    Snapshot,
    /// A feature of the format was enabled, or that has failed.
    Features,
    /// There are enough copies again.
    Copies,
    /// A partition has changed that this connection watches.
    Watched(ConnectionId),
    /// The change of this transactional id is durable.
    Transaction(Arc<str>),
}

impl WakeCondition {
    /// The partition that has the waiters. `None`: the broker has them.
    pub(crate) fn partition(&self) -> Option<PartitionId> {
        match self {
            WakeCondition::FreeSpace(log) | WakeCondition::Message(log) | WakeCondition::Reads(log) => {
                Some(log.partition)
            }
            WakeCondition::Replicated(id) | WakeCondition::DeadLetter(id) => Some(*id),
            WakeCondition::Pause | WakeCondition::JobEnd(..) => None,
            WakeCondition::Visible(id)
            | WakeCondition::Durable(id)
            | WakeCondition::Group(id)
            | WakeCondition::Queue(id, _) => Some(*id),
            WakeCondition::Topic(_)
            | WakeCondition::Capacity
            | WakeCondition::CommitLog
            | WakeCondition::Snapshot
            | WakeCondition::Features => None,
            WakeCondition::Topics
            | WakeCondition::Rotation
            | WakeCondition::Copies
            | WakeCondition::Watched(_)
            | WakeCondition::Transaction(_) => None,
        }
    }

    /// Whether a reply without messages can end the wait.
    pub(crate) fn is_for_messages(&self) -> bool {
        matches!(
            self,
            WakeCondition::Visible(_) | WakeCondition::Message(_) | WakeCondition::Watched(_) | WakeCondition::Pause
        )
    }
}

/// Waiting operations, in order of arrival. No list is empty.
#[derive(Default)]
pub(crate) struct Waiters(OrderedMap<WakeCondition, VecDeque<OperationId>>);

impl Waiters {
    pub(crate) fn add(&mut self, cause: WakeCondition, operation: OperationId) {
        self.0.entry(cause).or_default().push_back(operation);
    }

    pub(crate) fn remove(&mut self, cause: &WakeCondition, operation: OperationId) {
        if let Some(waiting) = self.0.get_mut(cause) {
            waiting.retain(|other| *other != operation);
            if waiting.is_empty() {
                self.0.remove(cause);
            }
        }
    }

    pub(crate) fn count(&self, cause: &WakeCondition) -> usize {
        self.0.get(cause).map_or(0, VecDeque::len)
    }

    /// Removes the operation that has waited longest.
    pub(crate) fn pop(&mut self, cause: &WakeCondition) -> Option<OperationId> {
        let waiting = self.0.get_mut(cause)?;
        let first = waiting.pop_front();
        if waiting.is_empty() {
            self.0.remove(cause);
        }
        first
    }

    /// The operations that wait for this cause, in order of arrival.
    pub(crate) fn of(&self, cause: &WakeCondition) -> impl Iterator<Item = OperationId> {
        self.0.get(cause).into_iter().flatten().copied()
    }

    pub(crate) fn take_all(&mut self) -> impl Iterator<Item = OperationId> + use<> {
        core::mem::take(&mut self.0).into_values().flatten()
    }

    /// Removes all operations that wait for this cause.
    pub(crate) fn take(&mut self, cause: &WakeCondition) -> VecDeque<OperationId> {
        self.0.remove(cause).unwrap_or_default()
    }
}
