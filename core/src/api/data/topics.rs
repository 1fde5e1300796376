//! The arguments and results for topics and their logs.

use crate::api::{AcquiredJobs, Messages, TopicStatus};
use crate::format::offset_tally::OffsetTally;
use crate::ordered::OrderedMap;
use crate::queue_settings::QueueSettings;
use crate::settings::Origin;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

/// A work queue for the partitions of a topic.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct NewQueue {
    /// Escaped.
    pub(crate) name: String,
    pub(crate) settings: QueueSettings,
    /// Where it begins, by the name of the log.
    pub(crate) offsets: OrderedMap<String, u64>,
    /// In every other log it begins at the end, and not at the start.
    pub(crate) begins_at_end: bool,
    /// It exists in some partitions, and the others get it too.
    pub(crate) extends: bool,
    /// This request has begun to create it. So all partitions get it, also if another client's was first in one.
    pub(crate) is_repeated: bool,
}

/// What a declaration has to know of a work queue (P33).
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct DeclaredQueue {
    /// The settings that were set, without defaults.
    pub(crate) own: QueueSettings,
    /// Those of the last declaration. `None`: there was none.
    pub(crate) declared: Option<QueueSettings>,
}

/// Which partitions have a work queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct QueueScope {
    /// The logs that have the queue, each with the first offset that it has not looked at.
    pub(crate) logs: OrderedMap<String, u64>,
    /// The logs that create it for this request, each with the offset at which it begins there.
    pub(crate) new_logs: OrderedMap<String, u64>,
}

/// An escaped name, and the index of a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PartitionName {
    pub(crate) name: String,
    pub(crate) index: u32,
}

/// What a reply adds about the partitions in which its request has run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum PartitionLabel {
    /// For a publish or a list.
    Index(u32),
    /// For messages.
    Source(PartitionName),
    /// For a transaction: the index for each part.
    Parts(Vec<u32>),
    /// For the messages of a share consumer.
    Acquired(Box<AcquiredJobs>),
    /// For the messages of a TAKE.
    Taken(Box<TakenFrom>),
}

/// Where the jobs of a TAKE come from, and what their worker has to know of that queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TakenFrom {
    pub(crate) log: PartitionName,
    /// The number of the queue in the request, counted from 1.
    pub(crate) place: u16,
    pub(crate) lease_ms: u64,
    /// 0: it has none.
    pub(crate) timeout_ms: u64,
    /// 0: the queue leaves the delay of a retry to its workers.
    pub(crate) retry_ms: u64,
    /// The worker could get another job at once.
    pub(crate) has_more: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PartitionList {
    pub(crate) logs: Vec<PartitionName>,
    /// The topic has only one partition.
    pub(crate) is_plain: bool,
}

/// A setting of a topic, as `SETTINGS` shows it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct SettingValue {
    pub(crate) name: &'static str,
    pub(crate) value: String,
    pub(crate) origin: Origin,
}

/// The state of a log, and its first and its last message, if there is any.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct LogDescription {
    pub(crate) status: TopicStatus,
    pub(crate) first: Messages,
    pub(crate) last: Messages,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct LogContents {
    /// The durable messages that were not removed.
    pub(crate) messages: u64,
    pub(crate) created_ms: i64,
    pub(crate) queues: Vec<QueueContents>,
    pub(crate) extent: LogOffsets,
}

/// The offsets of a log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct LogOffsets {
    /// Where the log began. It is above 0 if the log continues a deleted stream.
    pub(crate) first: u64,
    pub(crate) start: u64,
    /// The durable watermark.
    pub(crate) end: u64,
    /// The same, or the first offset of an open transaction.
    pub(crate) decided_end: u64,
    pub(crate) hidden: OffsetTally,
    /// A trim goes by these, so that it never keeps too few messages.
    pub(crate) possibly_hidden: OffsetTally,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct QueueContents {
    /// Escaped.
    pub(crate) name: String,
    /// The producer id of its dead letters.
    pub(crate) letters_producer: u64,
    pub(crate) created_ms: i64,
    /// The messages that are due, and that no consumer has got yet.
    pub(crate) undelivered: u64,
}
