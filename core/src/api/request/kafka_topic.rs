//! The commands for topics and partitions as Kafka's clients see them. `broker/kafka.rs` runs them, and
//! `broker/catalogue/kafka.rs` those for configs.

use super::table::commands;
use crate::access::Right;
use crate::access::Right::{Consume, Manage, Observe};
use crate::api::{
    AppendOptions, AppendResult, DryRun, ExpectedLeader, FoundOffset, Isolation, OffsetQuery, ProduceRules,
    ProducerEpoch, ProducerView, Publish, Reply, Slice, SliceLimits, TopicConfigs, TopicPartition, TransactionView,
    Watch,
};
use crate::error::RequestError;
use crate::kafka_configs::ConfigChange;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// What the audit log calls a request that is refused for the lack of this right.
fn verb_of(right: Right) -> &'static str {
    match right {
        Right::Publish | Right::Transact => "PUB",
        Consume => "READ",
        Observe => "STATUS",
        _ => "ALTER",
    }
}

commands! {
    KafkaTopicCommand for Request::KafkaTopic { topic: Arc<str> };

    /// Does nothing but check a right. The topic need not exist.
    Authorize { right: Right } verb verb_of(*right), needs *right;

    /// Creates a missing topic as an XADD would. With `--auto-create on`, the right to publish is enough.
    EnsureTopic verb "CREATE", needs Manage;

    /// Asks what the topic's batches have to be like. The inner error is that of a topic that is not served.
    GetProduceRules
        verb "PUB", needs Right::Publish,
        returns Result<ProduceRules, RequestError> { Reply::ProduceRules(rules) => *rules };
}

commands! {
    ConfigCommand for Request::Config { topic: Arc<str> };

    DescribeConfigs verb "SETTINGS", needs Observe, returns TopicConfigs { Reply::Configs(configs) => configs };

    /// Without a count the topic gets the default number of partitions. Only a dry run returns what it would be.
    CreateWithConfigs { count: Option<u32>, change: ConfigChange, dry_run: Option<DryRun> }
        verb "CREATE", needs Manage,
        returns Option<TopicConfigs> { Reply::Configs(configs) => Some(configs), Reply::Created { .. } => None };

    /// Begins a creation, if that is possible now, and does not wait. So several topics share forces.
    BeginCreation { count: Option<u32>, change: ConfigChange } verb "CREATE", needs Manage;

    /// Fails if the topic can't have so many partitions.
    CheckGrowth { count: u32, dry_run: DryRun } verb "ALTER", needs Manage;

    AlterConfigs { change: ConfigChange, validate_only: bool } verb "ALTER", needs Manage, changes !*validate_only;
}

commands! {
    PartitionCommand for Request::Partition { place: TopicPartition };

    /// A publish that waits for room, and that has to be the next one of its producer.
    Append { publish: Publish, options: AppendOptions }
        verb "PUB", needs Right::Publish,
        returns AppendResult {
            Reply::Published { offset, level, .. } => AppendResult { offset, level, append_time_ms: None },
            Reply::Appended(appended) => appended,
        };

    /// The marks of a partition, and its messages from an offset on. There is at least one, unless `bytes_max` is 0.
    /// `watch` fires when the result may have become another one.
    ReadSlice { expected: ExpectedLeader, offset: u64, limits: SliceLimits, watch: Watch }
        verb "READ", needs Consume, returns Slice { Reply::Slice(slice) => *slice };

    Locate { expected: ExpectedLeader, query: OffsetQuery, isolation: Isolation }
        verb "FIND", needs if matches!(query, OffsetQuery::Time(_) | OffsetQuery::Latest) { Consume } else { Observe },
        returns FoundOffset { Reply::Located(found) => found };

    /// Removes the messages below an offset, or all that are visible. Returns the log start offset.
    DeleteRecords { before: Option<u64> }
        verb "PURGE", needs Manage, changes true, returns u64 { Reply::Purged { start } => start };

    /// The producers of Kafka's that the partition remembers.
    ListProducers verb "STATUS", needs Observe, returns Vec<ProducerView> { Reply::Producers(all) => all };

    /// Describes the transaction that a producer has open in the partition.
    FindTransaction { producer: ProducerEpoch }
        verb "KAFKAABORT", needs Observe, returns TransactionView { Reply::Transaction(view) => *view };
}
