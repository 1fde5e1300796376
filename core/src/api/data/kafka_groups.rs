//! The arguments and results for Kafka's groups of any type.

use crate::api::{MemberDetails, TopicPartition};
use crate::group_type::GroupType;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use bytes::Bytes;

/// A member of a group.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct MemberIdentity {
    /// The broker has given it. Empty: it has none yet.
    pub(crate) member: String,
    /// What a static member calls itself.
    pub(crate) instance: Option<String>,
    /// Negative: it is no member.
    pub(crate) generation: i32,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct JoinGroup {
    pub(crate) who: MemberIdentity,
    pub(crate) client: String,
    pub(crate) session_ms: u64,
    pub(crate) rebalance_ms: u64,
    /// Such as `consumer` or `connect`.
    pub(crate) kind: String,
    /// The ways of assigning that it knows, the best first, each with what the leader needs for it.
    pub(crate) protocols: Vec<(String, Bytes)>,
    /// It takes its id first, and joins again with that. So an attempt that it has given up leaves no member behind.
    pub(crate) takes_id_first: bool,
    /// It can be the leader without assigning.
    pub(crate) can_skip_assignment: bool,
}

pub(crate) enum JoinResult {
    /// Only the leader gets the members.
    Joined(Box<GroupView>),
    /// The client has to join again with this member id.
    IdRequired(String),
}

/// What the leader has assigned to one member.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct SyncResult {
    pub(crate) kind: String,
    pub(crate) protocol: String,
    pub(crate) assignment: Bytes,
}

/// The indexes of partitions, by the escaped names of their topics.
pub(crate) type AssignedPartitions = OrderedMap<Arc<str>, OrderedSet<u32>>;

/// Where a group goes on in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Commit {
    pub(crate) place: TopicPartition,
    pub(crate) offset: i64,
    /// The leader epoch in which the message before it was read.
    pub(crate) leader_epoch: Option<u32>,
    pub(crate) metadata: Vec<u8>,
}

/// The durable commits of a group.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct GroupCommits {
    pub(crate) commits: Vec<Commit>,
    /// The partitions in which the group has a commit, and which are not served.
    pub(crate) unreadable: Vec<TopicPartition>,
    /// The folders of all logs that are set aside.
    pub(crate) set_aside: Vec<String>,
    /// The partitions for which an unfinished transaction has an offset (KIP-447).
    pub(crate) unstable: Vec<TopicPartition>,
    /// A successor's transactions may have replaced any of the commits.
    pub(crate) may_be_outdated: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct GroupReport {
    pub(crate) view: GroupView,
    /// Sorted by partition.
    pub(crate) offsets: Vec<PartitionProgress>,
}

/// How far a group is in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PartitionProgress {
    pub(crate) place: TopicPartition,
    pub(crate) committed: Option<u64>,
    /// The durable watermark.
    pub(crate) end: u64,
    pub(crate) lag: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum GroupState {
    /// There is no such group.
    #[default]
    Dead,
    Empty,
    /// The members have to join again.
    Preparing,
    /// They wait for their assignments.
    Completing,
    /// A member of the consumer protocol has not reached its target.
    Reconciling,
    Stable,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct GroupView {
    pub(crate) name: Arc<str>,
    pub(crate) state: GroupState,
    pub(crate) group_type: GroupType,
    pub(crate) generation: i32,
    pub(crate) kind: String,
    pub(crate) protocol: String,
    pub(crate) leader: String,
    /// The id of the member that has joined.
    pub(crate) member: String,
    /// That member is the leader, and the assignments stay as they are.
    pub(crate) skips_assignment: bool,
    pub(crate) members: Vec<MemberView>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct MemberView {
    pub(crate) id: String,
    pub(crate) instance: Option<String>,
    pub(crate) client: String,
    pub(crate) host: String,
    pub(crate) metadata: Bytes,
    pub(crate) assignment: Bytes,
    pub(crate) details: MemberDetails,
}
