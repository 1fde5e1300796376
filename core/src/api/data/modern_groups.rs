//! The arguments and results for Kafka's consumer protocol (KIP-848) and share groups (KIP-932), as plain data.

use crate::error::RequestError;
use crate::format::consumer_group::{Assignor, SubscribedTopics, Subscription, TopicIdPartition};
use crate::format::group_record::UsedQueue;
use crate::group_type::GroupType;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

/// With this a member joins, stays and leaves. `None` means that a field has not changed.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct MemberHeartbeat {
    pub(crate) group_type: GroupType,
    /// Empty: the broker chooses it.
    pub(crate) member: String,
    pub(crate) epoch: i32,
    pub(crate) client: String,
    pub(crate) instance: Option<String>,
    pub(crate) rack: Option<String>,
    pub(crate) rebalance_ms: Option<u64>,
    pub(crate) names: Option<OrderedSet<String>>,
    pub(crate) pattern: Option<String>,
    pub(crate) assignor: Option<Assignor>,
    pub(crate) owned: Option<OrderedSet<TopicIdPartition>>,
    pub(crate) resolution: Option<ResolvedTopics>,
}

impl MemberHeartbeat {
    pub(crate) const JOIN: i32 = 0;
    pub(crate) const LEAVE: i32 = -1;
    /// A static member leaves, and keeps its partitions for its successor.
    pub(crate) const PAUSE: i32 = -2;
}

/// The topics that a subscription stands for. To find them can take long, so the coordinator asks the heartbeat's
/// script for them, which takes turns with other clients (P13).
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ResolvedTopics {
    pub(crate) subscription: Arc<Subscription>,
    /// The coordinator's count of changes to topics and rights. `None`: ask again at the next heartbeat.
    pub(crate) version: Option<u64>,
    /// Since when the member has this subscription, by the wall clock. `None`: it is new.
    pub(crate) since_ms: Option<i64>,
    pub(crate) topics: SubscribedTopics,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum HeartbeatResult {
    Accepted(MemberAssignment),
    /// Nothing was done. Fill in the topics, and send the heartbeat again with this.
    Resolve(ResolvedTopics),
}

/// What a member is told after a heartbeat.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct MemberAssignment {
    pub(crate) member: String,
    pub(crate) epoch: i32,
    pub(crate) interval_ms: u64,
    /// `None`: the member knows it.
    pub(crate) assignment: Option<Vec<TopicAssignment>>,
    /// The response must wait until the members are stored (P23).
    pub(crate) awaits_store: bool,
}

/// A response that waits until a version of its group is durable (P23).
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StoreWait {
    pub(crate) member: String,
    pub(crate) version: u64,
    /// An earlier wait for this version has timed out.
    pub(crate) is_repeated: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TopicAssignment {
    pub(crate) topic_id: u128,
    /// Escaped.
    pub(crate) name: Arc<str>,
    pub(crate) indexes: Vec<i32>,
}

/// What the description of a member has beyond that of a classic one.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct MemberDetails {
    pub(crate) epoch: i32,
    pub(crate) rack: Option<String>,
    pub(crate) subscription: Arc<Subscription>,
    pub(crate) assigned: Arc<[TopicAssignment]>,
    pub(crate) target: Arc<[TopicAssignment]>,
}

/// A change to the record of a group. It is answered when it is durable, and with copies when it is replicated.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum RecordChange {
    /// `None` deletes a config.
    Configs(OrderedMap<&'static str, Option<String>>),
    /// Makes it a share group that uses these work queues too.
    AddQueues(OrderedMap<u128, UsedQueue>),
    RemoveQueue {
        topic_id: u128,
    },
    /// See [`GroupRecord::awaited`](crate::format::group_record::GroupRecord::awaited).
    AwaitTopics {
        added: OrderedSet<Arc<str>>,
        removed: OrderedSet<Arc<str>>,
    },
    /// Its configs stay, as in Kafka.
    DeleteShareGroup,
}

impl RecordChange {
    /// Whether it is the everyday work of a member, and not of an administrator.
    pub(crate) fn is_of_member(&self) -> bool {
        matches!(self, RecordChange::AddQueues(_) | RecordChange::AwaitTopics { .. })
    }
}

/// A share session whose epoch has advanced.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct SessionView {
    /// The shortest lease of its work queues.
    pub(crate) lease_ms: u64,
    /// Its partitions that can't be read. `None`: the group uses no topic with that id.
    pub(crate) failures: Vec<(TopicIdPartition, Option<RequestError>)>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Acknowledgement {
    pub(crate) offsets: Range<u64>,
    pub(crate) verdict: AcknowledgeType,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum AcknowledgeType {
    Accept,
    Release,
    Reject,
    Renew,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct AcquireLimits {
    pub(crate) records: u64,
    pub(crate) bytes: u64,
    pub(crate) wait_ms: u64,
}

/// Where the jobs of a reply are from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct AcquiredJobs {
    pub(crate) partition: TopicIdPartition,
    pub(crate) leader_epoch: u32,
    pub(crate) uses_append_time: bool,
    /// The size at which the whole response should end.
    pub(crate) reply_bytes_max: u64,
}

/// A work queue in one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct QueueProgress {
    /// The escaped name of the log.
    pub(crate) log: Arc<str>,
    /// All jobs before this offset are done.
    pub(crate) start: u64,
    /// The unfinished jobs, without those that are scheduled for later.
    pub(crate) lag: u64,
    pub(crate) leader_epoch: u32,
    pub(crate) has_consumers: bool,
}
