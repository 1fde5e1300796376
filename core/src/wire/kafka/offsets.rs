//! What ListOffsets and OffsetForLeaderEpoch share.

use super::prelude::*;
use crate::api::{ExpectedLeader, FoundOffset, Isolation, OffsetQuery, TopicPartition, command};

/// An offset that was looked for. What was not found is -1.
#[derive(Clone, Copy)]
pub(super) struct LocatedOffset {
    pub(super) error_code: i16,
    pub(super) offset: i64,
    /// The time of the message, if one was searched for.
    pub(super) timestamp: i64,
    /// The current one.
    pub(super) leader_epoch: i32,
}

/// `current_leader_epoch`: negative if the client knows none.
pub(super) async fn locate(
    exchange: &Exchange,
    place: KafkaResult<TopicPartition>,
    current_leader_epoch: i32,
    query: OffsetQuery,
    isolation: Isolation,
) -> LocatedOffset {
    let expected = ExpectedLeader { topic_id: None, leader_epoch: current_leader_epoch.try_into().ok() };
    let result = match place {
        Ok(place) => exchange.command(command::Locate { place, expected, query, isolation }).await,
        Err(failure) => Err(failure),
    };
    match result {
        Ok(FoundOffset { offset: Some(offset), time_ms, leader_epoch }) => LocatedOffset {
            error_code: 0,
            offset: offset as i64,
            timestamp: time_ms.unwrap_or(-1),
            leader_epoch: leader_epoch as i32,
        },
        _ => LocatedOffset { error_code: result.error_code(), offset: -1, timestamp: -1, leader_epoch: -1 },
    }
}
