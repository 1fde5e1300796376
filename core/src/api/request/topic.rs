//! The commands for a whole topic, which `broker/routing.rs` runs, and those for one log, which
//! `partition/requests.rs` runs.

use super::table::commands;
use crate::access::Right::{Consume, Manage, Observe};
use crate::api::{
    GroupStatus, LogContents, LogDescription, NewQueue, PartitionList, QueueScope, QueueStatus, Reply, SeekTo,
    SettingValue, TopicRef, TopicStatus,
};
use crate::settings::{Change, Settings};
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

commands! {
    TopicCommand for Request::Topic { topic: TopicRef };

    Create { settings: Box<Settings> } verb "CREATE", needs Manage;

    /// `is_forced`: the topic may grow even if that breaks compaction or the order of keys.
    Alter { change: Box<Change>, is_forced: bool } verb "ALTER", needs Manage, changes true;

    /// `covers_dead_letters`: a name such as `orders.dead` stands for all its logs, even without `ENABLE partitions`.
    DeleteTopic { covers_dead_letters: bool } verb "DELETE", needs Manage, changes true;

    ListSettings verb "SETTINGS", needs Observe, returns Vec<SettingValue> { Reply::Settings(values) => values };

    Partitions verb "PARTITIONS", needs Observe, returns PartitionList { Reply::Partitions(list) => list };

    /// `PURGE end`.
    PurgeAll verb "PURGE", needs Manage, changes true;

    /// `OPEN … extend`: gives a work queue to the partitions that lack it.
    ExtendQueue { group: String, at: SeekTo } verb "OPEN", needs Consume;

    /// The step of an `OPEN` that decides which partitions have the queue. The reply does not wait for their creation.
    CreateQueue { queue: Box<NewQueue> }
        verb "OPEN", needs Consume, returns QueueScope { Reply::QueueScope(scope) => *scope };

    /// Fails if a worker must not create this work queue (`partition/first_use.rs`).
    CheckFirstUse { group: String } verb "DECLARE", needs Observe;

    /// Deletes a work queue in all partitions.
    DeleteQueue { group: String } verb "DELETE", needs Manage, changes true;

    /// The last step of a `DELETE`: waits until no partition is deleting this work queue.
    AwaitDeletion { group: String } verb "DELETE", needs Manage;
}

commands! {
    LogCommand for Request::Log { topic: TopicRef };

    Status verb "STATUS", needs Observe, returns Box<TopicStatus> { Reply::Status(status) => status };

    /// `XINFO STREAM` of Redis.
    Describe verb "STATUS", needs Consume, returns LogDescription { Reply::Description(description) => *description };

    /// Tells what `STATUS` and `QUEUES` don't.
    CountContents { with_queues: bool }
        verb "STATUS", needs Observe, returns LogContents { Reply::Contents(contents) => *contents };

    Groups verb "GROUPS", needs Observe, returns Vec<GroupStatus> { Reply::Groups(groups) => groups };

    Queues verb "QUEUES", needs Observe, returns Vec<QueueStatus> { Reply::Queues(queues) => queues };

    /// Finds the first message at or after a time since 1970.
    Find { time_ms: i64 } verb "FIND", needs Consume, returns u64 { Reply::Found { offset } => offset };

    /// Reads at least the frame that holds `offset`. `decodes_all`: the client can decode empty and null values.
    ReadRaw { offset: u64, max_bytes: u64, decodes_all: bool } verb "READRAW", needs Consume;

    /// Removes all messages below an offset, and returns the log start offset.
    Purge { before: u64 } verb "PURGE", needs Manage, changes true, returns u64 { Reply::Purged { start } => start };

    /// `MAXLEN` and `MINID` of Redis: a purge that comes with every message, and so is not reported to the operator.
    Trim { before: u64 } verb "PURGE", needs Manage;
}
