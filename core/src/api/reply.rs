//! The results of all requests, as plain data. An error is never a reply, but a `RequestError`.
//!
//! The tables in `request/` say which reply each command has. `line/encode.rs` and `redis/encode.rs` write those that
//! have a line here. Only scripts read the others. Large results are boxed, because every result is moved.

use crate::acl::UserRegistry;
use crate::api::{
    AppendResult, Cluster, ConsumerStatus, DeclaredQueue, DoneJob, FlowJobView, FlowView, FoundOffset, GroupCommits,
    GroupReport, GroupStatus, GroupView, HeartbeatResult, Hello, JobInQueue, JobStep, KeyBacklog, KeyWait, Level,
    LogContents, LogDescription, Messages, PartitionList, PartitionName, PendingStatus, ProduceRules, ProducerEpoch,
    ProducerView, QueueProgress, QueueScope, QueueStatus, ScheduleView, ScrubStatus, SearchResult, SessionView,
    SettingValue, Slice, SyncResult, TopicConfigs, TopicStatus, TransactionPage, TransactionView, WaitingState,
};
use crate::effect::FileRange;
use crate::error::RequestError;
use crate::format::features::FrameFeatures;
use crate::format::frame::Salt;
use crate::format::group_record::GroupRecord;
use crate::format::job_result::JobResult;
use crate::metric::Measured;
use crate::ordered::OrderedSet;
use crate::queue_settings::QueueSettings;
use crate::scram::Challenge;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Reply {
    /// The command has succeeded, and has nothing to tell.
    Done,
    /// `END <count>`, after the parts of a long list.
    End(u64),

    // ---- sessions ----
    /// `AUTHENTICATED <user>`.
    Authenticated {
        user: String,
    },
    ScramChallenge(Box<Challenge>),
    ScramSignature(Vec<u8>),
    /// `CONSUMING <name>`.
    Consuming {
        name: String,
    },
    /// `RESET`.
    Reset,
    /// `PONG`.
    Pong,
    /// `BYE`.
    Bye,

    // ---- the broker ----
    /// `HELLO …`. `is_detached`: the object store is not up to date, so another broker may have taken over unnoticed.
    Hello {
        hello: Box<Hello>,
        is_detached: bool,
    },
    /// `TOPIC …` lines: a part of a long list.
    Topics(Vec<TopicStatus>),
    /// `TOPIC …` lines in which a partition has its index and the name of its topic.
    TopicsWithPartitions(Vec<(TopicStatus, Option<PartitionName>)>),
    /// `METRIC …` lines: a part of a long list.
    Metrics(Vec<Measured>),
    /// `SCRUB …`.
    Scrub(ScrubStatus),
    /// `SNAPSHOT <path>`. It is in this data directory, as the broker's machine calls that.
    Snapshot {
        directory: String,
    },
    /// `SNAPSHOT END`.
    SnapshotEnded,
    /// `SWITCHING`: the broker stops, and the standby at this address takes over.
    Switching {
        address: String,
    },
    Cluster(Box<Cluster>),
    /// A bit for each authorized operation.
    Operations(i32),
    Provisioned(Box<UserRegistry>),
    NeedsFeatures(FrameFeatures),

    // ---- publishing ----
    /// `OK <offset> <level>`, and for a batch its number of messages.
    Published {
        offset: u64,
        level: Level,
        batch: Option<u32>,
    },
    /// A publish whose script has asked for the broker's time.
    Appended(AppendResult),
    /// `FORCED <level>`.
    Forced {
        level: Level,
    },
    /// `COMMITTED <level> <result>…`.
    Committed {
        level: Level,
        /// For each part: the first offset of a publish, the committed offset after an `ACK`, the number of messages of
        /// a `CONFIRM`. `None`: the id of the transaction was known, so nothing was done again.
        results: Option<Vec<u64>>,
    },
    ProduceRules(Box<Result<ProduceRules, RequestError>>),
    ProducerId(u64),
    /// What the primary has answered its standby.
    Forwarded(Vec<u8>),
    Producers(Vec<ProducerView>),

    // ---- reading ----
    /// `MSG …` and `GAP …` lines. `meta`: each message has its time, key and headers.
    Messages {
        messages: Messages,
        meta: bool,
    },
    /// `FRAMES <first offset> <bytes> <salt>`, and a range of a file. `None`: the offset is in the active segment.
    Frames {
        first: u64,
        frames: Option<(FileRange, Salt)>,
    },
    /// `FOUND <offset>`. If no message is that new, it is the durable watermark.
    Found {
        offset: u64,
    },
    Ready(Vec<usize>),
    Slice(Box<Slice>),
    Watched {
        has_changed: bool,
    },
    Located(FoundOffset),

    // ---- topics and logs ----
    /// `CREATED <topic>`.
    Created {
        topic: String,
    },
    /// `ALTERED <topic>`.
    Altered {
        topic: String,
    },
    /// `DELETED <topic> [<group>]`.
    Deleted {
        topic: String,
        group: Option<String>,
    },
    /// `PURGED <log start offset>`.
    Purged {
        start: u64,
    },
    /// `SETTING …` lines.
    Settings(Vec<SettingValue>),
    /// `PARTITION …` lines.
    Partitions(PartitionList),
    /// `STATUS …`.
    Status(Box<TopicStatus>),
    Description(Box<LogDescription>),
    Contents(Box<LogContents>),
    Configs(TopicConfigs),

    // ---- ordered groups ----
    /// `ACKED <committed offset>`, and the level that it has reached if the request has named one.
    Acked {
        committed: u64,
        level: Option<Level>,
    },
    /// `SOUGHT <committed offset>`.
    Sought {
        offset: u64,
    },
    /// `PAUSED <group>` or `RESUMED <group>`.
    Paused {
        group: String,
        is_paused: bool,
    },
    /// `GROUP …` lines.
    Groups(Vec<GroupStatus>),

    // ---- work queues ----
    /// `OPENED <first undelivered offset> new|old`.
    Opened {
        next: u64,
        is_new: bool,
    },
    /// `CONFIGURED <setting>=<value>…`.
    Configured(Box<QueueSettings>),
    /// Only for scripts.
    Declaration(Box<DeclaredQueue>),
    /// `CONFIRMED <count>`, and the level that it has reached if the request has named one.
    Confirmed {
        count: u64,
        level: Option<Level>,
    },
    /// `ABORTED <offset>`.
    Aborted {
        offset: u64,
    },
    /// `EXTENDED <offset>`.
    Extended {
        offset: u64,
    },
    /// `REJECTED <offset>`.
    Rejected {
        offset: u64,
    },
    /// `PROMOTED <count>`.
    Promoted {
        count: u64,
    },
    /// A line `JOB …` for each.
    JobSteps(Vec<JobStep>),
    /// `KEY …` lines.
    KeyBacklogs(Vec<KeyBacklog>),
    /// `DONE …` lines.
    DoneJobs(Vec<DoneJob>),
    /// `ID …` lines: offsets, each with the text of its id.
    IdTexts(Vec<(u64, Vec<u8>)>),
    /// A list with the line `SEARCHED …`.
    Searched(Box<SearchResult>),
    /// `STOLEN <offset>`.
    Stolen {
        offset: u64,
    },
    /// `CANCELLED <count>`.
    Cancelled {
        count: u64,
    },
    /// `RETRIED <count>`.
    Retried {
        count: u64,
    },
    /// `DROPPED <count>`.
    Dropped {
        count: u64,
    },
    /// `QUEUE …` lines.
    Queues(Vec<QueueStatus>),
    /// `PENDING …` lines.
    Pending(Vec<PendingStatus>),
    /// `WAITING …` lines, each with an offset.
    Waiting(Vec<(u64, WaitingState)>),
    /// `CONSUMER …` lines.
    Consumers(Vec<ConsumerStatus>),
    Reassigned(Vec<u64>),
    Holding(Rc<OrderedSet<u64>>),
    Member {
        was_listed: bool,
    },
    QueueScope(Box<QueueScope>),
    DeliversAlone(bool),
    Outranks(Option<bool>),
    KeyWait(KeyWait),
    JobResult(Option<Box<JobResult>>),
    JobInQueues(Vec<JobInQueue>),
    Offsets(core::ops::Range<u64>),

    // ---- schedules ----
    /// `SCHEDULE …` lines.
    Schedules(Vec<ScheduleView>),

    // ---- flows ----
    /// `FLOW …` lines.
    Flows(Vec<FlowView>),
    /// `FLOWJOB …` lines.
    FlowJobs(Vec<FlowJobView>),

    // ---- Kafka's groups ----
    KafkaGroups(Vec<GroupView>),
    BrokerConfigs(Vec<crate::api::BrokerConfig>),
    KafkaGroup(Box<GroupView>),
    MemberIdRequired(String),
    Assignment(Box<SyncResult>),
    Heartbeat(Box<HeartbeatResult>),
    PendingVersion(Option<u64>),
    MembersStored {
        is_durable: bool,
    },
    GroupReport(Box<GroupReport>),
    Commits(Box<GroupCommits>),
    Subscribed(OrderedSet<Arc<str>>),
    GroupRecord(Box<GroupRecord>),
    ShareSession(SessionView),
    QueueProgress(Vec<Option<QueueProgress>>),

    // ---- Kafka's transactions ----
    Initialized(ProducerEpoch),
    Transaction(Box<TransactionView>),
    Transactions(TransactionPage),
}

impl Reply {
    /// The reply to a request for messages if there are none.
    pub(crate) fn no_messages() -> Reply {
        Reply::Messages { messages: Messages::default(), meta: false }
    }
}
