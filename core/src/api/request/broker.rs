//! The commands for the whole broker, or for several topics. `broker/global.rs` runs them.
//!
//! The right of a row is needed for all topics. A list that needs none has only what the client may see.

use super::table::commands;
use crate::access::Right::{self, Manage, Observe};
use crate::acl::{AccessChange, AclOperation, Resource, UserRegistry};
use crate::api::{
    Awaited, BrokerConfig, Cluster, FlowState, GroupView, Level, Messages, ReadFrom, Reply, Request, ScheduleFilter,
    TopicRef, TopicStatus, TransactionPage, Watcher,
};
use crate::format::features::FrameFeatures;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::sync::Arc;
use alloc::vec::Vec;

commands! {
    BrokerCommand for Request::Broker {};

    Hello verb "HELLO", needs None;

    Topics verb "TOPICS", needs None, returns Vec<TopicStatus> { Reply::Topics(topics) => topics };

    Metrics verb "METRICS", needs Observe;

    /// `now`: begins a check of all files at once.
    Scrub { now: bool } verb "SCRUB", needs if *now { Manage } else { Observe };

    /// Hands over to the standby of a pair.
    SwitchOver verb "SWITCHOVER", needs Manage;

    /// Accepts the settings in which the machines of a pair differ.
    AcceptSettings verb "ACCEPTSETTINGS", needs Manage;

    /// Lets a broker with too few copies answer without them, until it can replicate again.
    ServeAlone verb "SERVEALONE", needs Manage;

    /// A standby has its primary run these bytes, with the client's rights. The result is empty if no response came.
    Forward { input: Rc<[u8]> } verb "TOPICS", needs None, returns Vec<u8> { Reply::Forwarded(output) => output };

    /// Makes a snapshot. With `end`, the connection needs it no longer.
    Snapshot { end: bool } verb "SNAPSHOT", needs Manage;

    /// Waits until all that the connection has published has reached a level.
    Force { level: Level } verb "FORCE", needs None, returns Level { Reply::Forced { level } => level };

    /// The same without waiting for the copies, which get later steps only after these messages.
    ForceOwnDisk verb "FORCE", needs None;

    /// Reads at most `max` messages from all topics together. Each topic needs the right to consume.
    Read { from: Vec<(TopicRef, ReadFrom)>, max: u64, wait_ms: u64, meta: bool }
        verb "READ", needs None, returns Messages { Reply::Messages { messages, .. } => messages };

    /// `BLOCK` of Redis: waits until any topic has something, and returns the indexes of those that have. Each topic
    /// needs the right to consume. A wait of `u64::MAX` ends only with the connection. `is_poll`: its client has asked
    /// for no wait, and takes an empty result for the end.
    Await { awaited: Vec<(TopicRef, Awaited)>, wait_ms: u64, is_poll: bool }
        verb "READ", needs None, returns Vec<usize> { Reply::Ready(indexes) => indexes };

    /// Runs the first of these `RESERVE`s that finds jobs, or waits for all. Each needs its own right.
    Take { reserves: Rc<[Request]>, wait_ms: u64 } verb "TAKE", needs None;

    /// Waits until a watch has fired, and returns whether one has. Only `ReadSlice` sets watches, and checks the right.
    AwaitChange { watcher: Watcher, wait_ms: u64 }
        verb "READ", needs None, returns bool { Reply::Watched { has_changed } => has_changed };

    /// Describes the broker, and the topics with these escaped names, or all.
    DescribeCluster { topics: Option<Vec<Arc<str>>> }
        verb "TOPICS", needs None, returns Cluster { Reply::Cluster(cluster) => *cluster };

    /// The broker's settings, in Kafka's terms.
    DescribeBroker
        verb "TOPICS", needs None, returns Vec<BrokerConfig> { Reply::BrokerConfigs(configs) => configs };

    /// Creates the log of commits if it is missing, so that a client can wait for the first commit.
    EnsureCommits verb "TOPICS", needs None;

    /// Creates the missing logs of a topic such as `orders.dead`, or of all such topics, if it has any log.
    CompleteDeadLetters { topic: Option<Arc<str>> } verb "TOPICS", needs None;

    /// Draws a random number for a producer.
    NewProducerId verb "PUB", needs None, returns u64 { Reply::ProducerId(random) => random };

    /// Waits until frames with these features may be stored. The script must first check the client's right to store
    /// them.
    EnableFeatures { features: FrameFeatures } verb "PUB", needs None;

    /// Does nothing but check an ACL of a provisioned user. The name is not escaped.
    CheckAcl { operation: AclOperation, resource: Resource, name: Arc<str> } verb "TOPICS", needs None;

    /// The client's own authorized operations for a resource. The name is not escaped.
    ListOperations { resource: Resource, name: Arc<str> }
        verb "TOPICS", needs None, returns i32 { Reply::Operations(bits) => bits };

    /// The provisioned users. The right `provision` is enough too.
    ListProvisioned {
        /// Without it the list can have changes that a crash undoes, so it is only a basis for the next change.
        is_durable: bool,
    } verb "KAFKAUSERS", needs Observe, returns UserRegistry { Reply::Provisioned(registry) => *registry };

    /// Fails if the client can't change ACLs and credentials now, or those of this user.
    CheckProvision { user: Option<Arc<str>> } verb "PROVISION", needs Right::Provision;

    /// All changes take effect, or none.
    Provision { changes: Rc<[AccessChange]> } verb "PROVISION", needs Right::Provision;

    /// Lists schedules, in pages and sorted by topic and name. A topic that it names needs the right to observe.
    ListSchedules { filter: Box<ScheduleFilter> } verb "SCHEDULES", needs None;

    /// Lists the flows that the client may observe, in pages and sorted by their escaped names.
    ListFlows { after: Option<Rc<str>>, state: Option<FlowState> } verb "FLOWS", needs None;

    /// Lists Kafka's groups, without their members.
    ListKafkaGroups verb "GROUP", needs None, returns Vec<GroupView> { Reply::KafkaGroups(groups) => groups };

    /// Lists transactional ids, in pages and sorted by id.
    ListTransactions {
        only_open: bool,
        /// Also those whose transaction has records in a topic that the client may consume.
        with_blockers: bool,
        /// The `next` of the previous page.
        after: Option<Arc<str>>,
    } verb "KAFKATXNS", needs None, returns TransactionPage { Reply::Transactions(page) => page };
}
