//! The requests and replies that the closed types `Request` and `Reply` have no variant for (decision 21), as plain
//! data. Most are for Kafka's clients. `broker/calls.rs` runs them.

use super::group_calls::{
    GroupType, MemberDetails, MemberHeartbeat, Membership, QueueProgress, RecordChange, Resolution, SessionCommand,
    SessionView, StoreWait,
};
use super::script::Client;
use super::watch::{Watch, Watcher};
use super::{Isolation, Messages, Publish, Reply, Request, TopicRef, TopicReply, TopicRequest, name_of};
use crate::engine::access::Right;
use crate::engine::error::{RequestError, RequestErrorV2};
use crate::engine::format::compression::Decoders;
use crate::engine::format::features::FrameFeatures;
use crate::engine::format::group_record::GroupRecord;
use crate::engine::format::offset_tally::OffsetTally;
use crate::engine::format::record_batch::wire;
use crate::engine::format::transactional_id::ProducerEpoch;
use crate::engine::kafka_configs::{ConfigChange, DescribedConfig, RecordRules};
use crate::engine::scram::{Challenge, Proof};
use crate::engine::settings::{Definition, Origin};
use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use bytes::Bytes;
use core::sync::atomic::{AtomicI64, AtomicU64, Ordering};

/// A request that only the broker's own codecs make.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Call(Rc<Command>);

/// A reply that only the broker's own codecs read, such as that to a [`Call`]. Like every reply, it can go to another
/// thread.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Called(pub(crate) Box<CommandResult>);

impl Call {
    pub(crate) fn new(command: Command) -> Call {
        Call(Rc::new(command))
    }

    pub(crate) fn command(&self) -> &Command {
        &self.0
    }

    pub(crate) fn is_share_fetch(&self) -> bool {
        matches!(*self.0, Command::Group(_, GroupCommand::Session(_, SessionCommand::Acquire { .. })))
    }

    pub(crate) fn is_sign_in(&self) -> bool {
        matches!(*self.0, Command::Sasl { .. })
    }

    /// The nearest verb of the line protocol, and the topic that it names.
    pub(crate) fn verb_and_topic(&self) -> (&'static str, Option<&str>) {
        match self.command() {
            Command::Topics(_) | Command::Rights(_) | Command::CompleteDeadLetters(_) => ("TOPICS", None),
            Command::Partitioned(request) => request.verb_and_topic(),
            Command::Ensure(topic) => ("CREATE", Some(topic)),
            Command::Contents { topic, .. } => ("STATUS", Some(topic)),
            Command::Topic(topic, TopicCommand::Describe) => ("SETTINGS", Some(topic)),
            Command::Topic(topic, TopicCommand::Create { .. } | TopicCommand::BeginCreation { .. }) => {
                ("CREATE", Some(topic))
            }
            Command::Topic(topic, _) => ("ALTER", Some(topic)),
            Command::Sasl { .. } => ("AUTH", None),
            Command::Producer | Command::EnableFeatures(_) | Command::MayTransact(_) => ("PUB", None),
            Command::ProduceRules(topic) => ("PUB", Some(topic)),
            Command::May(_, topic) => ("ALTER", Some(topic)),
            Command::Append(place, ..) => ("PUB", Some(&place.topic)),
            Command::Republish(publish) => ("PUB", Some(name_of(&publish.topic))),
            Command::Slice { place, .. } => ("READ", Some(&place.topic)),
            Command::Await { .. } => ("READ", None),
            Command::Locate { place, .. } => ("FIND", Some(&place.topic)),
            Command::Purge(place, _) => ("PURGE", Some(&place.topic)),
            Command::Group(_, GroupCommand::Report(_)) => ("KAFKAGROUPS", None),
            Command::Group(_, GroupCommand::Reset(_)) => ("KAFKARESET", None),
            Command::Group(_, GroupCommand::Forget(_)) => ("KAFKADELETE", None),
            Command::Groups | Command::Group(..) => ("GROUP", None),
            Command::Transactions { .. } | Command::Transaction(_, TransactionCommand::Describe) => ("KAFKATXNS", None),
            Command::Transaction(_, TransactionCommand::Abort { .. }) => ("KAFKAABORT", None),
            Command::Transaction(..) => ("PUB", None),
            Command::TransactionIn(place, _) => ("KAFKAABORT", Some(&place.topic)),
            Command::Producers(place) => ("STATUS", Some(&place.topic)),
        }
    }
}

/// A partition.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct TopicPartition {
    /// Escaped.
    pub(crate) topic: Arc<str>,
    pub(crate) index: u32,
}

/// What a client expects of a partition. A request is refused if that is out of date.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct ExpectedLeader {
    pub(crate) topic_id: Option<u128>,
    /// It grows with each start that may give an offset to another message: with copies, and from a restore on.
    pub(crate) leader_epoch: Option<u32>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Command {
    /// The topics with these escaped names, or all.
    Topics(Option<Vec<Arc<str>>>),
    /// Creates the missing logs of a topic such as `orders.dead`, or of all such topics, if it has any log.
    CompleteDeadLetters(Option<Arc<str>>),
    Partitioned(TopicRequest),
    /// Creates a missing topic as an XADD would.
    Ensure(Arc<str>),
    /// What `STATUS` and `QUEUES` don't tell of the log with this escaped name.
    Contents {
        topic: Arc<str>,
        with_queues: bool,
    },
    /// A client wants to sign in as this user. Its session runs that.
    Sasl {
        user: String,
        step: SaslStep,
    },
    /// A new number for a producer.
    Producer,
    /// Waits until frames with these features may be stored. Only for a client whose right to store them was checked.
    EnableFeatures(FrameFeatures),
    /// Does nothing but check a right for a topic.
    May(Right, Arc<str>),
    /// The same for a transactional id, which is not escaped.
    MayTransact(Arc<str>),
    /// The client's own rights for this escaped name. For the empty name: those that it has for all topics.
    Rights(Arc<str>),
    /// For the topic with this escaped name.
    Topic(Arc<str>, TopicCommand),
    /// Checks the right to publish to a topic, and asks what its batches have to be like.
    ProduceRules(Arc<str>),
    /// A publish that waits for room, and that has to be the next one of its producer.
    Append(TopicPartition, Publish, AppendOptions),
    /// Publishes a dead letter again in the log from which it came, also if its topic has grown meanwhile.
    Republish(Publish),
    /// The marks of a partition, and its messages from an offset on. There is at least one, unless `bytes_max` is 0.
    Slice {
        place: TopicPartition,
        expected: ExpectedLeader,
        offset: u64,
        limits: SliceLimits,
        /// Fires when the result may have become another one.
        watch: Watch,
    },
    /// Waits until a watch has fired.
    Await {
        watcher: Watcher,
        wait_ms: u64,
    },
    Locate {
        place: TopicPartition,
        expected: ExpectedLeader,
        query: OffsetQuery,
        isolation: Isolation,
    },
    /// Removes the messages below an offset. `None`: all that are visible.
    Purge(TopicPartition, Option<u64>),
    /// Lists the groups.
    Groups,
    Group(Arc<str>, GroupCommand),
    /// Lists the transactional ids that the client may see, in pages and sorted by id.
    Transactions {
        only_open: bool,
        /// Also those whose transaction has records in a topic that the client may consume.
        with_blockers: bool,
        /// The `next` of the previous page.
        after: Option<Arc<str>>,
    },
    /// For this transactional id, which is not escaped (P24).
    Transaction(Arc<str>, TransactionCommand),
    /// Describes the transaction that a producer has open in a partition.
    TransactionIn(TopicPartition, ProducerEpoch),
    /// The producers of Kafka's that a partition remembers.
    Producers(TopicPartition),
}

/// A change is answered when it is durable, and with copies when it is replicated. Each can be repeated. A command
/// waits while an earlier change of its id is under way.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum TransactionCommand {
    /// Aborts the open transaction, and fences all earlier producers. The result is [`CommandResult::Initialized`].
    Init {
        timeout_ms: i32,
        /// What a producer has that wants to continue after an error (KIP-360).
        current: Option<ProducerEpoch>,
    },
    /// Adds all or none, and begins a transaction if none is open.
    AddPartitions(ProducerEpoch, Vec<TopicPartition>),
    /// The same for a group.
    AddOffsets(ProducerEpoch, Arc<str>),
    /// The offsets take effect when the transaction commits.
    CommitOffsets {
        producer: ProducerEpoch,
        group: Arc<str>,
        /// Not checked if it has neither a member, an instance nor a generation.
        who: MemberIdentity,
        commits: Vec<Commit>,
    },
    End {
        producer: ProducerEpoch,
        commits: bool,
    },
    /// The result is [`CommandResult::Transaction`].
    Describe,
    /// An operator aborts the open transaction, and fences its producer.
    Abort {
        /// Only if it is still this one.
        serial: Option<u64>,
    },
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TransactionState {
    /// The producer has begun none yet.
    Empty,
    Open,
    /// Its end is not durable everywhere yet.
    Committing,
    Aborting,
    Committed,
    Aborted,
}

/// A transactional id.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TransactionView {
    pub(crate) id: Arc<str>,
    pub(crate) producer: ProducerEpoch,
    pub(crate) state: TransactionState,
    pub(crate) timeout_ms: u64,
    /// That of its open or last transaction.
    pub(crate) serial: u64,
    /// When that began, by the wall clock. `None` in the state `Empty`.
    pub(crate) began_ms: Option<i64>,
    /// The time since then, or 0.
    pub(crate) age_ms: u64,
    /// Those of the open transaction that the client may see, sorted, each with the first offset if it has records.
    pub(crate) partitions: Vec<(TopicPartition, Option<u64>)>,
    /// The same for groups. Not escaped.
    pub(crate) groups: Vec<Arc<str>>,
}

/// What a partition knows of a producer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProducerView {
    pub(crate) producer: ProducerEpoch,
    /// Both are -1 if its batches are forgotten.
    pub(crate) last_sequence: i32,
    pub(crate) last_ms: i64,
    /// The first offset of its open transaction.
    pub(crate) open_from: Option<u64>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum TopicCommand {
    Describe,
    /// Without a count it gets the default number of partitions. A dry run describes what it would be.
    Create {
        count: Option<u32>,
        change: ConfigChange,
        dry_run: Option<DryRun>,
    },
    /// Begins what a `Create` will do, if that is possible now, and does not wait. So several topics share forces.
    BeginCreation {
        count: Option<u32>,
        change: ConfigChange,
    },
    /// Fails if it can't have so many partitions.
    CheckGrowth {
        count: u32,
        dry_run: DryRun,
    },
    Alter {
        change: ConfigChange,
        validate_only: bool,
    },
}

/// A request that only validates.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct DryRun {
    /// What its earlier entries would have created. They count towards the limits.
    pub(crate) earlier_partitions: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProduceRules {
    /// 0: the topic has no limit of its own.
    pub(crate) message_bytes_max: u32,
    pub(crate) records: RecordRules,
    /// Frames with these features may be stored without [`Command::EnableFeatures`].
    pub(crate) features: FrameFeatures,
    pub(crate) decoders: Decoders,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct AppendOptions {
    /// How long it waits if there are too few copies for its level. Then nothing is stored, and the reply is one
    /// without messages.
    pub(crate) wait_ms: u64,
    /// The result unless the batch is stored already. A repeat must not be told that nothing was stored (P16).
    pub(crate) refusal_if_new: Option<Refusal>,
    /// Gets the broker's time of the batch, for which [`Reply::Published`] has no field.
    pub(crate) append_time_ms: Option<AppendTime>,
    /// Set exactly if the batch is transactional. Its level must then be the safest that the broker has.
    pub(crate) transactional_id: Option<Arc<str>>,
}

/// A time that the partition sets and the codec reads. It is atomic only because requests are `UnwindSafe`.
#[derive(Clone, Debug, Default)]
pub(crate) struct AppendTime(Rc<AtomicI64>);

impl AppendTime {
    pub(crate) fn set(&self, time_ms: i64) {
        self.0.store(time_ms, Ordering::Relaxed);
    }

    pub(crate) fn get(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }
}

impl PartialEq for AppendTime {
    fn eq(&self, other: &AppendTime) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for AppendTime {}

/// What SASL needs beyond `Request::Auth`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum SaslStep {
    /// Begins SCRAM.
    Challenge,
    /// Ends it. The codec has checked that the proof is for this connection's challenge.
    Prove(Proof),
    /// The codec refuses the attempt for this reason. That is audited, and closes the connection.
    Reject(&'static str),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OffsetQuery {
    Start,
    End,
    /// The first message that was sent at this time or later.
    Time(i64),
    /// The first message with the highest time.
    Latest,
    /// Up to where the log is what it was in this leader epoch.
    EndOfEpoch(u32),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum GroupCommand {
    Join(Join),
    /// The leader gives all assignments, and each member gets its own.
    Sync {
        who: MemberIdentity,
        kind: Option<String>,
        protocol: Option<String>,
        assignments: Vec<(String, Bytes)>,
        /// The partitions in the assignments, if these are for consumers.
        topics: AssignedPartitions,
    },
    Heartbeat(MemberIdentity),
    Leave(MemberIdentity),
    /// Asks for the version of the members, unless a restart would find them as they are now.
    PendingVersion,
    /// Waits for a short time. The version is durable only if the result is a [`CommandResult::PendingVersion`].
    AwaitStored(StoreWait),
    Describe,
    /// Describes it, with its offsets in the topic with this escaped name, or in all.
    Report(Option<Arc<str>>),
    Commit(MemberIdentity, Vec<Commit>),
    /// An operator's commit in one topic, for a group without members. It may be the first.
    Reset(Vec<Commit>),
    /// Waits until all earlier commits are durable.
    Settle,
    /// The durable commits of the group.
    Committed,
    /// Deletes these commits, or all.
    Forget(Option<Vec<TopicPartition>>),
    /// The result is [`CommandResult::Membership`] or [`CommandResult::Resolve`].
    MemberHeartbeat(Box<MemberHeartbeat>),
    /// Fails if a group of the consumer protocol has no such member with this epoch.
    CheckMember(MemberIdentity),
    /// Its configs and work queues.
    Record,
    ChangeRecord(RecordChange),
    /// For the member of a share group with this escaped id.
    Session(Arc<str>, SessionCommand),
    /// Describes the work queue of the group's name in the topic with this escaped name.
    QueueProgress(Arc<str>),
    /// Resets that queue in one partition. Nothing was done if the result is [`CommandResult::NeedsFeatures`].
    ResetQueue {
        place: TopicPartition,
        offset: u64,
        validate_only: bool,
    },
}

/// The indexes of partitions, by the escaped names of their topics.
pub(crate) type AssignedPartitions = BTreeMap<Arc<str>, BTreeSet<u32>>;

/// How far a group is in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct GroupOffset {
    pub(crate) place: TopicPartition,
    pub(crate) committed: Option<u64>,
    /// The durable watermark.
    pub(crate) end: u64,
    pub(crate) lag: u64,
}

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
pub(crate) struct Join {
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

/// Where a group goes on in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Commit {
    pub(crate) place: TopicPartition,
    pub(crate) offset: i64,
    /// The leader epoch in which the message before it was read.
    pub(crate) leader_epoch: Option<u32>,
    pub(crate) metadata: Vec<u8>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum CommandResult {
    Done,
    Refused(Refusal),
    Cluster(Cluster),
    Partitioned(TopicReply),
    Contents(Contents),
    Producer(u64),
    /// The error is that of a topic that is not served.
    ProduceRules(Result<ProduceRules, RequestError>),
    Configs {
        partitions: u32,
        configs: Vec<DescribedConfig>,
    },
    Rights(GrantedRights),
    ScramChallenge(Challenge),
    /// The client has signed in.
    ScramSignature(Vec<u8>),
    Slice(Slice),
    /// To `Await`: a watch has fired.
    Changed,
    /// `time_ms`: that of the message, if one was sought.
    Located {
        offset: Option<u64>,
        time_ms: Option<i64>,
        leader_epoch: u32,
    },
    /// They have no members in this list.
    Groups(Vec<GroupView>),
    /// To a join and a description. Of those who join, only the leader gets the members.
    Group(GroupView),
    /// The offsets are sorted by partition.
    GroupReport(GroupView, Vec<GroupOffset>),
    /// No commit was deleted, because members read the topics with these escaped names.
    Subscribed(BTreeSet<Arc<str>>),
    Assignment {
        kind: String,
        protocol: String,
        assignment: Bytes,
    },
    Committed {
        commits: Vec<Commit>,
        /// The partitions in which the group has a commit, and which are not served.
        unreadable: Vec<TopicPartition>,
        /// The folders of all logs that are set aside.
        set_aside: Vec<String>,
        /// The partitions for which an unfinished transaction has an offset (KIP-447).
        unstable: Vec<TopicPartition>,
    },
    Membership(Membership),
    PendingVersion(Option<u64>),
    /// Nothing was done. Fill in the topics, and send the heartbeat again with this.
    Resolve(Resolution),
    Record(GroupRecord),
    Session(SessionView),
    /// For each partition. `None`: it lacks the queue, or is not served.
    QueueProgress(Vec<Option<QueueProgress>>),
    NeedsFeatures(FrameFeatures),
    Initialized(ProducerEpoch),
    Transaction(TransactionView),
    Transactions {
        /// It can be empty though more follow.
        page: Vec<TransactionView>,
        /// `None`: this is the last page.
        next: Option<Arc<str>>,
    },
    Producers(Vec<ProducerView>),
    /// To `SETTINGS`: every row of the table, with its value.
    Settings(Vec<(&'static Definition, u64, Origin)>),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Contents {
    /// The durable messages that were not removed.
    pub(crate) messages: u64,
    pub(crate) created_ms: i64,
    pub(crate) queues: Vec<QueueContents>,
    pub(crate) extent: Extent,
}

/// The offsets of a log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Extent {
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
    /// The messages that are due, and that no consumer has got yet.
    pub(crate) undelivered: u64,
}

impl Contents {
    /// Asks for them in a script.
    pub(super) async fn of(client: &Client, topic: &TopicRef, with_queues: bool) -> Result<Contents, RequestErrorV2> {
        let command = Command::Contents { topic: name_of(topic).into(), with_queues };
        if let Reply::Called(called) = client.call(Request::Call(Call::new(command))).await?
            && let CommandResult::Contents(contents) = *called.0
        {
            return Ok(contents);
        }
        unreachable!("that is its reply")
    }
}

impl From<TopicRequest> for Request {
    fn from(request: TopicRequest) -> Request {
        Request::Call(Call::new(Command::Partitioned(request)))
    }
}

impl From<TopicReply> for Reply {
    fn from(reply: TopicReply) -> Reply {
        Reply::from_result(CommandResult::Partitioned(reply))
    }
}

impl TopicReply {
    /// Runs the request in a script.
    pub(super) async fn to(client: &Client, request: TopicRequest) -> Result<TopicReply, RequestErrorV2> {
        if let Reply::Called(called) = client.call(request.into()).await?
            && let CommandResult::Partitioned(reply) = *called.0
        {
            return Ok(reply);
        }
        unreachable!("that is its reply")
    }
}

/// The errors that other protocols don't have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Refusal {
    OutOfOrder,
    OldProducerEpoch,
    /// The topic remembers too few publishes to recognise a repeat.
    NoDedup,
    /// With the reason.
    InvalidConfig(String),
    /// The record with this index in its batch has a time outside the bounds of its topic.
    InvalidTimestamp {
        index: usize,
        time_ms: i64,
    },
    OldLeaderEpoch,
    /// The client has met a broker that has taken over from this one.
    LaterLeaderEpoch,
    OtherTopicId,
    /// The commits are still being read.
    Loading,
    /// Join again with this id.
    IdRequired(String),
    UnknownMember,
    /// Another process has joined as this instance.
    FencedInstance,
    OldGeneration,
    Rebalancing,
    OtherProtocol,
    HasMembers,
    /// The group has this type, and the request is for another one.
    OtherType(GroupType),
    /// The member has to give up its partitions, and join again.
    FencedEpoch,
    /// The member can try again with the epoch from its next heartbeat.
    StaleEpoch,
    /// A static member with this instance has not left.
    InstanceInUse,
    GroupFull,
    NoSession,
    OtherSessionEpoch,
    SessionLimit,
    /// An open transaction has offsets of the group.
    HasPendingOffsets,
    NoGroup,
    /// Only to [`TransactionCommand::Describe`].
    NoTransactionalId,
    /// The transactional id is unknown, or has another producer id.
    OtherProducer,
    /// It has another epoch. A batch gets [`Refusal::OldProducerEpoch`] instead.
    FencedProducer,
    /// No such transaction is open, or it lacks this partition or group, or it has ended the other way.
    InvalidTransactionState,
    InvalidTransactionTimeout,
    /// The request may be delayed, and meant for an earlier state. Nothing was done, and its connection must be closed.
    OldConnection,
    /// The change is durable, but too few copies have it. The client has to repeat the request.
    NotReplicated,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Cluster {
    pub(crate) id: u128,
    /// `host:port`.
    pub(crate) address: String,
    pub(crate) leader_epoch: u32,
    /// By their escaped names.
    pub(crate) topics: Vec<(Arc<str>, Result<TopicView, RequestError>)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct GrantedRights {
    pub(crate) publish: bool,
    pub(crate) consume: bool,
    pub(crate) manage: bool,
    pub(crate) observe: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TopicView {
    pub(crate) id: u128,
    pub(crate) partitions: u32,
    pub(crate) may_consume: bool,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Slice {
    pub(crate) start: u64,
    pub(crate) visible: u64,
    /// The last stable offset.
    pub(crate) stable: u64,
    pub(crate) leader_epoch: u32,
    pub(crate) messages: Messages,
    /// The offset after these messages.
    pub(crate) next: u64,
    /// If records were left out because they are aborted: about the size with them. Otherwise 0.
    pub(crate) unfiltered_bytes: u64,
    /// The size at which the whole reply should end.
    pub(crate) reply_bytes_max: u64,
    pub(crate) delivered: DeliveryCounter,
    /// The topic has `message.timestamp.type=LogAppendTime`.
    pub(crate) uses_append_time: bool,
}

impl Slice {
    /// Whether a limit is too small even for a batch without records. A consumer with such a limit relies on the first
    /// batch being exempt (KIP-74), and gets all of that.
    pub(crate) fn is_for_one_batch(bytes_max: u64) -> bool {
        bytes_max < wire::HEAD_BYTES as u64
    }
}

/// What a consumer can take in a [`Slice`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct SliceLimits {
    pub(crate) bytes_max: u64,
    /// Otherwise it gets those batches unpacked.
    pub(crate) decodes_zstd: bool,
    pub(crate) isolation: Isolation,
}

/// How many messages of a partition Kafka's consumers have got. The codec counts them, because only it knows how many
/// fit into a response. It is atomic only because replies are `Send`.
#[derive(Clone, Debug, Default)]
pub(crate) struct DeliveryCounter(Arc<AtomicU64>);

impl DeliveryCounter {
    pub(crate) fn add(&self, messages: u64) {
        self.0.fetch_add(messages, Ordering::Relaxed);
    }

    pub(crate) fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

impl PartialEq for DeliveryCounter {
    fn eq(&self, other: &DeliveryCounter) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for DeliveryCounter {}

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
