//! For Kafka's clients, `__consumer_offsets` is another name of the log of commits, which they can only read. The
//! offsets are the same, and `wire/kafka/consumer_offsets.rs` gives the records Kafka's format.

use crate::api::ExpectedLeader;
use crate::error::{Code, RequestError};
use crate::format::layout::{CONSUMER_OFFSETS, KAFKA_COMMITS};
use crate::pair::TopicRow;
use crate::partition::Partitions;
use alloc::format;

/// The two names have ids that differ in this bit.
const ID_BIT: u128 = 2;

/// What Kafka's clients are told of a topic.
pub(super) fn describe(partitions: &Partitions, name: &str) -> Result<TopicRow, RequestError> {
    if partitions.is_offsets_alias(name) {
        let id = partitions.topic(KAFKA_COMMITS)?.kafka_topic_id() ^ ID_BIT;
        return Ok(TopicRow { id, partitions: 1, is_alias: true });
    }
    let id = partitions.topic(name)?.kafka_topic_id();
    Ok(TopicRow { id, partitions: partitions.count_for_kafka(name)?, is_alias: false })
}

/// What a client of the alias expects of the log of commits.
pub(super) fn of_commits(expected: ExpectedLeader) -> ExpectedLeader {
    ExpectedLeader { topic_id: expected.topic_id.map(|id| id ^ ID_BIT), ..expected }
}

pub(super) fn read_only() -> RequestError {
    RequestError::new(Code::BadName, format!("{CONSUMER_OFFSETS} shows the commits of groups, and can only be read"))
}
