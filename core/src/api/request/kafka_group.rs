//! The commands for Kafka's groups and share sessions. `coordinator/` runs them.
//!
//! The right of a row is needed for the name `kafka:<group>`, and for each topic in which the command commits, or uses
//! a work queue.

use super::table::commands;
use crate::access::Right::{Consume, Manage, Observe};
use crate::api::{
    Acknowledgement, AcquireLimits, AssignedPartitions, Commit, GroupCommits, GroupReport, GroupView, HeartbeatResult,
    JoinGroup, JoinResult, MemberHeartbeat, MemberIdentity, Messages, QueueProgress, RecordChange, Reply, SessionView,
    StoreWait, SyncResult, TopicIdPartition, TopicPartition,
};
use crate::format::features::FrameFeatures;
use crate::format::group_record::GroupRecord;
use crate::ordered::OrderedSet;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use bytes::Bytes;

commands! {
    KafkaGroupCommand for Request::KafkaGroup { group: Arc<str> };

    /// Does nothing but check the right.
    AuthorizeManager verb "ALTER", needs Manage;

    Join { join: JoinGroup }
        verb "GROUP", needs Consume,
        returns JoinResult {
            Reply::KafkaGroup(view) => JoinResult::Joined(view),
            Reply::MemberIdRequired(id) => JoinResult::IdRequired(id),
        };

    /// The leader gives all assignments, and each member gets its own.
    Sync {
        who: MemberIdentity,
        kind: Option<String>,
        protocol: Option<String>,
        assignments: Vec<(String, Bytes)>,
        /// The partitions in the assignments, if these are for consumers.
        topics: AssignedPartitions,
    } verb "GROUP", needs Consume, returns SyncResult { Reply::Assignment(assignment) => *assignment };

    Heartbeat { who: MemberIdentity } verb "GROUP", needs Consume;

    Leave { who: MemberIdentity } verb "GROUP", needs Consume;

    /// For the consumer protocol and share groups.
    ModernHeartbeat { heartbeat: Box<MemberHeartbeat> }
        verb "GROUP", needs Consume, returns HeartbeatResult { Reply::Heartbeat(result) => *result };

    /// Fails if a group of the consumer protocol has no such member with this epoch.
    CheckMember { who: MemberIdentity } verb "GROUP", needs Observe;

    /// Asks for the version of the members, unless a restart would find them as they are now.
    PendingVersion verb "GROUP", needs Consume, returns Option<u64> { Reply::PendingVersion(version) => version };

    /// Waits for a short time, and returns whether that version of the members is durable.
    AwaitStored { wait: StoreWait }
        verb "GROUP", needs Consume, returns bool { Reply::MembersStored { is_durable } => is_durable };

    DescribeGroup verb "GROUP", needs Observe, returns GroupView { Reply::KafkaGroup(view) => *view };

    /// Describes the group, with its offsets in the topic with this escaped name, or in all.
    Report { topic: Option<Arc<str>> }
        verb "KAFKAGROUPS", needs Observe, returns GroupReport { Reply::GroupReport(report) => *report };

    StoreCommits { who: MemberIdentity, commits: Vec<Commit> } verb "GROUP", needs Consume;

    /// An operator's commit in one topic, for a group without members. It may be the first.
    ResetCommits { commits: Vec<Commit> } verb "KAFKARESET", needs Consume, changes true;

    /// Waits until all earlier commits are durable.
    Settle verb "GROUP", needs Observe;

    ListCommits verb "GROUP", needs Observe, returns GroupCommits { Reply::Commits(commits) => *commits };

    /// Deletes these commits, or all. If members read some of the topics, it deletes nothing, and returns their escaped
    /// names.
    Forget { places: Option<Vec<TopicPartition>> }
        verb "KAFKADELETE", needs Manage, changes true,
        returns Option<OrderedSet<Arc<str>>> {
            Reply::Subscribed(topics) => Some(topics),
            Reply::Published { .. } | Reply::Done => None,
        };

    /// Asks for the group's configs and work queues.
    GetRecord verb "GROUP", needs Observe, returns GroupRecord { Reply::GroupRecord(record) => *record };

    ChangeRecord { change: RecordChange }
        verb "GROUP", needs if change.is_of_member() { Consume } else { Manage },
        changes !change.is_of_member();

    /// Describes the work queue of the group's name in each partition of the topic with this escaped name. `None`: the
    /// partition lacks the queue, or is not served.
    DescribeQueue { topic: Arc<str> }
        verb "GROUP", needs Observe, returns Vec<Option<QueueProgress>> { Reply::QueueProgress(all) => all };

    /// Resets that queue in one partition. If the format needs more features first, it does nothing, and returns them.
    ResetQueue { place: TopicPartition, offset: u64, validate_only: bool }
        verb "GROUP", needs Consume, changes !*validate_only,
        returns Option<FrameFeatures> {
            Reply::NeedsFeatures(features) => Some(features),
            Reply::Confirmed { .. } | Reply::Done => None,
        };
}

commands! {
    ShareCommand for Request::Share { group: Arc<str>, member: Arc<str> };

    /// Checks and counts the epoch. [`ShareCommand::FIRST_EPOCH`] opens the session.
    Advance { epoch: i32, added: Vec<TopicIdPartition>, forgotten: Vec<TopicIdPartition> }
        verb "GROUP", needs Consume, returns SessionView { Reply::ShareSession(view) => view };

    /// All take effect, or none. Without any, it waits until the earlier ones are forced.
    Acknowledge { partition: TopicIdPartition, acknowledgements: Vec<Acknowledgement> } verb "GROUP", needs Consume;

    /// Reserves jobs in the next partition that has some. `Label::Acquired` tells which.
    Acquire { limits: AcquireLimits, excluded: Vec<TopicIdPartition> }
        verb "GROUP", needs Consume, returns Messages { Reply::Messages { messages, .. } => messages };

    /// Gives back the member's jobs.
    Close verb "GROUP", needs Consume;
}

impl ShareCommand {
    pub(crate) const FIRST_EPOCH: i32 = 0;
    pub(crate) const LAST_EPOCH: i32 = -1;
}
