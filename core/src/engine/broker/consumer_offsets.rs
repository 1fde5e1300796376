//! For Kafka's clients, `__consumer_offsets` is another name of the log of commits, which they can only read. The
//! offsets are the same, and `protocol/kafka/consumer_offsets.rs` gives the records Kafka's format.

use crate::engine::error::{Code, RequestError};
use crate::engine::format::layout::{CONSUMER_OFFSETS, KAFKA_COMMITS};
use crate::engine::partition::Partitions;
use crate::engine::protocol::ExpectedLeader;
use alloc::format;

/// The two names have ids that differ in this bit.
const ID_BIT: u128 = 2;

/// Whether this name stands for the commits. It does not if a user has filled a topic of that name.
#[inline]
pub(super) fn is_alias(partitions: &Partitions, name: &str) -> bool {
    name == CONSUMER_OFFSETS && !is_filled(partitions)
}

#[cold]
fn is_filled(partitions: &Partitions) -> bool {
    let is_damaged = |folder: &str| partitions.topics().topic_of(folder) == CONSUMER_OFFSETS;
    partitions.of_topic(CONSUMER_OFFSETS).any(|partition| partition.log().next().0 > 0)
        || partitions.quarantined().keys().any(|folder| is_damaged(folder))
}

/// The id and the number of partitions that Kafka's clients are told for a topic.
pub(super) fn describe(partitions: &Partitions, name: &str) -> Result<(u128, u32), RequestError> {
    if is_alias(partitions, name) {
        return Ok((partitions.topic(KAFKA_COMMITS)?.kafka_topic_id() ^ ID_BIT, 1));
    }
    Ok((partitions.topic(name)?.kafka_topic_id(), partitions.count_for_kafka(name)?))
}

/// What a client of the alias expects of the log of commits.
pub(super) fn of_commits(expected: ExpectedLeader) -> ExpectedLeader {
    ExpectedLeader { topic_id: expected.topic_id.map(|id| id ^ ID_BIT), ..expected }
}

pub(super) fn read_only() -> RequestError {
    RequestError::new(Code::BadName, format!("{CONSUMER_OFFSETS} shows the commits of groups, and can only be read"))
}
