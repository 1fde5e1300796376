//! Requests and replies as plain data: what every protocol is translated to, and what the owners of state answer.
//!
//! Architecture invariant: nothing here knows the bytes of a protocol. Those are in `wire/`.

mod assignment;
mod broker_config;
pub(crate) mod change;
mod data;
mod group_config;
mod input;
mod level;
mod messages;
mod publish;
mod queries;
mod reply;
mod request;
mod watch;

pub(crate) use crate::format::consumer_group::TopicIdPartition;
pub(crate) use crate::format::percent;
pub(crate) use crate::format::transactional_id::ProducerEpoch;
pub(crate) use assignment::{Assignment, subscribed_topics};
pub(crate) use broker_config::{BrokerConfig, broker_configs};
pub(crate) use change::{UnreplicatedReply, may_mean_done, not_replicated};
pub(crate) use data::arguments::{Awaited, Claim, OperationId, ReadFrom, SeekTo, WaitingKind, name_of};
pub(crate) use data::flows::{FlowJobView, FlowState, FlowView, JobSelection};
pub(crate) use data::jobs::{
    ConfirmedResult, DeadLetterIds, DoneJob, JobFailure, JobInQueue, JobStage, JobState, JobStep, KeyBacklog, KeyWait,
    ResultSource, SearchResult, StepResult,
};
pub(crate) use data::kafka_groups::{
    AssignedPartitions, Commit, GroupCommits, GroupReport, GroupState, GroupView, JoinGroup, JoinResult,
    MemberIdentity, MemberView, PartitionProgress, SyncResult,
};
pub(crate) use data::kafka_topics::{
    AppendOptions, AppendResult, Cluster, DeliveryCounter, DryRun, ExpectedLeader, FoundOffset, Node, OffsetQuery,
    ProduceRules, ProducerView, Slice, SliceLimits, TopicConfigs, TopicPartition, TopicView,
};
pub(crate) use data::kafka_transactions::{TransactionPage, TransactionState, TransactionView};
pub(crate) use data::modern_groups::{
    AcknowledgeType, Acknowledgement, AcquireLimits, AcquiredJobs, HeartbeatResult, MemberAssignment, MemberDetails,
    MemberHeartbeat, QueueProgress, RecordChange, ResolvedTopics, SessionView, StoreWait, TopicAssignment,
};
pub(crate) use data::schedules::{ScheduleFilter, ScheduleView};
pub(crate) use data::status::{ConsumerStatus, Hello, ScrubStatus, WaitingState};
pub use data::status::{
    GroupStatus, JobCounts, PendingState, PendingStatus, QueueLimit, QueueStatus, RunTime, TopicStatus,
};
pub(crate) use data::topics::{
    DeclaredQueue, LogContents, LogDescription, LogOffsets, NewQueue, PartitionLabel, PartitionList, PartitionName,
    QueueContents, QueueScope, SettingValue, TakenFrom,
};
pub(crate) use group_config::{GroupConfig, GroupValues, ShareStart};
pub(crate) use input::Input;
pub use input::{Body, BodyReader};
pub(crate) use level::LEVELS;
pub use level::{ByLevel, Level};
pub(crate) use messages::{Isolation, StoredItem};
pub(crate) use messages::{Item, Messages};
pub use publish::{Attributes, Content, FlowEntry, Publish, TopicRef};
pub(crate) use queries::{PARTITION_METADATA_BYTES, ResultSize};
pub(crate) use reply::Reply;
pub(crate) use request::{
    AsConsumer, BrokerCommand, Command, ConfigCommand, FanOut, FlowCommand, GroupCommand, JobsCommand,
    KafkaGroupCommand, KafkaTopicCommand, LogCommand, PartitionCommand, QueueCommand, Request, ScheduleCommand,
    SessionCommand, ShareCommand, TopicCommand, Transaction, TransactionCommand, command,
};
pub(crate) use watch::{Watch, WatchList, Watcher};
