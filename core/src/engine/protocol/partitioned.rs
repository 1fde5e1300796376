//! Requests and replies about the partitions of a topic, as plain data.

use super::group_calls::Acquired;
use super::{Request, SeekTo, TopicRef, TopicStatus, name_of};
use crate::engine::queue_settings::QueueSettings;
use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;

/// The requests that [`Request`] has no variant for. `broker/partitioned.rs` runs them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum TopicRequest {
    /// `PARTITIONS`.
    Partitions(TopicRef),
    /// A request with positions. It has their offsets, and `indexes` has the partition for each topic that it names.
    At { indexes: Vec<Option<u32>>, request: Request },
    /// `PURGE end`.
    PurgeAll(TopicRef),
    /// `OPEN … extend`.
    ExtendQueue { topic: TopicRef, group: String, at: SeekTo },
    /// The step of an `OPEN` that decides which partitions have the queue. The reply does not wait for their creation.
    CreateQueue(TopicRef, NewQueue),
    /// A `DELETE` that covers all logs of dead letters, as after `ENABLE partitions`.
    DeleteTopic(String),
    /// Deletes a work queue in all partitions of a topic.
    DeleteQueue { topic: String, group: String },
    /// The last step of a `DELETE`: waits until no partition is deleting this work queue.
    AwaitDeletion { topic: String, group: String },
    /// For one log.
    Jobs(TopicRef, JobsRequest),
}

/// What scripts ask of work queues. Names are escaped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum JobsRequest {
    /// Whether the next job has to be alone in its reply. `own`: among those of this consumer, from this offset on.
    DeliversAlone { queue: String, own: Option<(String, u64)> },
    /// Waits briefly until the jobs that were given up are in the dead-letter topic.
    AwaitDeadLetters,
    /// The retries of the jobs with these offsets are durable.
    NoteRetried { queue: String, jobs: BTreeSet<u64> },
}

/// A work queue for the partitions of a topic.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct NewQueue {
    /// Escaped.
    pub(crate) name: String,
    pub(crate) settings: QueueSettings,
    /// Where it begins, by the name of the log.
    pub(crate) offsets: BTreeMap<String, u64>,
    /// In every other log it begins at the end, and not at the start.
    pub(crate) begins_at_end: bool,
    /// It exists in some partitions, and the others get it too.
    pub(crate) extends: bool,
}

/// The replies that [`Reply`](super::Reply) has no variant for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum TopicReply {
    /// `is_plain`: the topic has only one partition.
    Partitions {
        logs: Vec<PartitionName>,
        is_plain: bool,
    },
    /// A part of `TOPICS`. A partition comes with its index and the name of its topic.
    Topics(Vec<(TopicStatus, Option<PartitionName>)>),
    QueueScope(QueueScope),
    DeliversAlone(bool),
}

/// The reply to [`TopicRequest::CreateQueue`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct QueueScope {
    /// The logs that have the queue or are creating it, each with the offset at which a new queue begins there.
    pub(crate) logs: BTreeMap<String, u64>,
    pub(crate) settings: QueueSettings,
    /// Those of the logs that create it for this request.
    pub(crate) new_logs: BTreeSet<String>,
}

/// An escaped name, and the index of a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PartitionName {
    pub(crate) name: String,
    pub(crate) index: u32,
}

/// What a reply adds about the partitions in which its request has run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Label {
    /// For a publish or a list.
    Index(u32),
    /// For messages.
    Source(PartitionName),
    /// For a transaction: the index for each part.
    Parts(Vec<u32>),
    /// For the messages of a share consumer.
    Acquired(Box<Acquired>),
}

/// A request that has to run in each of these logs. There is at least one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct FanOut {
    pub(crate) request: Request,
    pub(crate) logs: Vec<PartitionName>,
}

impl TopicRequest {
    pub(crate) fn verb_and_topic(&self) -> (&'static str, Option<&str>) {
        match self {
            TopicRequest::Partitions(topic) => ("PARTITIONS", Some(name_of(topic))),
            TopicRequest::At { request, .. } => request.verb_and_topic(),
            TopicRequest::DeleteTopic(topic)
            | TopicRequest::DeleteQueue { topic, .. }
            | TopicRequest::AwaitDeletion { topic, .. } => ("DELETE", Some(topic)),
            TopicRequest::Jobs(topic, JobsRequest::NoteRetried { .. }) => ("RETRY", Some(name_of(topic))),
            TopicRequest::Jobs(topic, _) => ("PENDING", Some(name_of(topic))),
            TopicRequest::PurgeAll(topic) => ("PURGE", Some(name_of(topic))),
            TopicRequest::ExtendQueue { topic, .. } | TopicRequest::CreateQueue(topic, _) => {
                ("OPEN", Some(name_of(topic)))
            }
        }
    }
}
