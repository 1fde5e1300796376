//! The arguments and results for topics and partitions as Kafka's clients see them.

use crate::api::{Isolation, Level, Messages, ProducerEpoch};
use crate::error::RequestError;
use crate::format::compression::Decoders;
use crate::format::features::FrameFeatures;
use crate::format::record_batch::wire;
use crate::kafka_configs::{DescribedConfig, RecordRules};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::Cell;

/// A partition.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct TopicPartition {
    /// Escaped.
    pub(crate) topic: Arc<str>,
    pub(crate) index: u32,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Cluster {
    pub(crate) id: u128,
    /// It leads every partition, and is the coordinator and the controller.
    pub(crate) leader: Node,
    /// The other broker of a pair.
    pub(crate) standby: Option<Node>,
    pub(crate) leader_epoch: u32,
    /// By their escaped names.
    pub(crate) topics: Vec<(Arc<str>, Result<TopicView, RequestError>)>,
}

/// A broker, as Kafka's clients know it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Node {
    pub(crate) id: i32,
    /// `host:port`.
    pub(crate) address: String,
}

impl Node {
    /// The id of a broker that is in no pair.
    pub(crate) const ONLY: i32 = 1;
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TopicView {
    pub(crate) id: u128,
    pub(crate) partitions: u32,
    pub(crate) may_consume: bool,
    /// It is `__consumer_offsets`, and stands for the log of commits.
    pub(crate) is_alias: bool,
}

/// A request that only validates.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct DryRun {
    /// What its earlier entries would have created. They count towards the limits.
    pub(crate) earlier_partitions: usize,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TopicConfigs {
    pub(crate) partitions: u32,
    pub(crate) configs: Vec<DescribedConfig>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ProduceRules {
    /// 0: the topic has no limit of its own.
    pub(crate) message_bytes_max: u32,
    pub(crate) records: RecordRules,
    /// How many priorities the topic has. 0: none.
    pub(crate) priorities: u32,
    /// Frames with these features may be stored without the command `EnableFeatures`.
    pub(crate) features: FrameFeatures,
    pub(crate) decoders: Decoders,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct AppendOptions {
    /// How long it waits if there are too few copies for its level. Then nothing is stored.
    pub(crate) wait_ms: u64,
    /// The result unless the batch is stored already. A repeat must not be told that nothing was stored (P16).
    pub(crate) error_if_new: Option<RequestError>,
    /// Its producer has asked for the safest level, as with `acks=all`. Without copies that is `DURABLE`.
    pub(crate) wants_safest: bool,
    /// The result tells the broker's time of the batch.
    pub(crate) wants_append_time: bool,
    /// Set exactly if the batch is transactional. Its level must then be the safest that the broker has.
    pub(crate) transactional_id: Option<Arc<str>>,
}

/// A batch that is stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct AppendResult {
    pub(crate) offset: u64,
    pub(crate) level: Level,
    /// The broker's time of the batch, if the script has asked for it.
    pub(crate) append_time_ms: Option<i64>,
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

/// What a client expects of a partition. A request is refused if that is out of date.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct ExpectedLeader {
    pub(crate) topic_id: Option<u128>,
    /// It grows with each start that may give an offset to another message: with copies, and from a restore on.
    pub(crate) leader_epoch: Option<u32>,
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

/// The answer to an [`OffsetQuery`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct FoundOffset {
    pub(crate) offset: Option<u64>,
    /// The time of the message, if one was sought.
    pub(crate) time_ms: Option<i64>,
    pub(crate) leader_epoch: u32,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Slice {
    pub(crate) start: u64,
    pub(crate) visible: u64,
    /// The last stable offset.
    pub(crate) stable: u64,
    /// This reader can get the messages below this offset now.
    pub(crate) limit: u64,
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
    /// It is from the log of commits.
    pub(crate) has_commits: bool,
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
/// fit into a response.
#[derive(Clone, Debug, Default)]
pub(crate) struct DeliveryCounter(Rc<Cell<u64>>);

impl DeliveryCounter {
    pub(crate) fn add(&self, messages: u64) {
        self.0.update(|count| count + messages);
    }

    pub(crate) fn get(&self) -> u64 {
        self.0.get()
    }
}

impl PartialEq for DeliveryCounter {
    fn eq(&self, other: &DeliveryCounter) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for DeliveryCounter {}
