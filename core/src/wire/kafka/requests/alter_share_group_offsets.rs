//! AlterShareGroupOffsets resets the work queues of a share group, and creates those that are missing.
//!
//! All partitions are checked first, and then reset one after the other. A crash can leave only some of them reset.
//! The client has no response then, and repeats the request.

use super::changes;
use crate::api::{TopicPartition, command};
use crate::format::consumer_group::{SubscribedTopic, SubscribedTopics};
use crate::wire::kafka::commits::{consumable_topic, existing_partition};
use crate::wire::kafka::groups::group_command;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::share_queues;

pub(super) const API: Api = Api {
    key: 91,
    versions: 0..=0,
    flexible_from: Some(0),
    handle: |exchange| Box::pin(changes::of_groups(exchange, handle)),
};

request! {
    struct AlterShareGroupOffsetsRequest {
        group_id: String,
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        topic_name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
        start_offset: i64,
    }
}

response! {
    struct AlterShareGroupOffsetsResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        responses: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        topic_name: &'a str,
        topic_id: u128,
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

/// For a topic of the request.
struct TopicReset {
    topic_id: u128,
    /// Each with its new offset.
    partitions: Vec<KafkaResult<(TopicPartition, u64)>>,
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: AlterShareGroupOffsetsRequest = exchange.request.read()?;
    let resets = reset_all(exchange, &request).await;
    exchange.response.write(&AlterShareGroupOffsetsResponse {
        error_code: resets.error_code(),
        error_message: resets.error_message(),
        responses: Streamed::new(resets.as_ref().map_or(0, Vec::len)),
        ..Default::default()
    });
    for (topic, TopicReset { topic_id, partitions }) in request.topics.iter().zip(resets.unwrap_or_default()) {
        let topic_name = &topic.topic_name;
        exchange.response.write(&TopicResponse { topic_name, topic_id, partitions: Streamed::new(partitions.len()) });
        for (partition, outcome) in topic.partitions.iter().zip(partitions) {
            exchange.next_entry().await;
            exchange.response.write(&PartitionResponse {
                partition_index: partition.partition_index,
                error_code: outcome.error_code(),
                error_message: outcome.error_message(),
            });
        }
    }
    Some(())
}

async fn reset_all(exchange: &mut Exchange, request: &AlterShareGroupOffsetsRequest) -> KafkaResult<Vec<TopicReset>> {
    let group = &request.group_id;
    share_queues::queue_name(group)?;
    share_queues::check_idle(exchange, group, true).await?;
    let (mut resets, mut topics) = (Vec::new(), SubscribedTopics::new());
    for topic in &request.topics {
        let found = consumable_topic(exchange, &topic.topic_name).await;
        let target = |partition: &PartitionRequest| {
            let place = existing_partition(&found, partition.partition_index)?;
            let negative = |_| Failure::new(OFFSET_OUT_OF_RANGE, "the offset must not be negative");
            Ok((place, u64::try_from(partition.start_offset).map_err(negative)?))
        };
        let partitions = Vec::from_iter(topic.partitions.iter().map(target));
        let name_or_message = found.as_ref().map_or_else(|failure| failure.message.len(), |(name, _)| name.len());
        exchange.kept_bytes += size_of::<TopicReset>() + size_of_val(&partitions[..]) + name_or_message;
        let topic_id = found.as_ref().map_or(0, |(_, view)| view.id);
        if let (Ok((name, view)), true) = (found, partitions.iter().any(KafkaResult::is_ok)) {
            topics.insert(topic_id, SubscribedTopic { name, partitions: view.partitions });
        }
        resets.push(TopicReset { topic_id, partitions });
    }
    if let Some(failure) = share_queues::ensure(exchange, group, &topics, None).await?.into_values().next() {
        return Err(failure);
    }
    for validate_only in [true, false] {
        for partition in resets.iter_mut().flat_map(|topic| &mut topic.partitions) {
            let Ok((place, offset)) = partition.clone() else { continue };
            match reset(exchange, group, place, offset, validate_only).await {
                Ok(()) => {}
                Err(failure) if validate_only && failure.code == NON_EMPTY_GROUP => return Err(failure),
                Err(failure) => *partition = Err(failure),
            }
        }
    }
    Ok(resets)
}

async fn reset(
    exchange: &Exchange,
    group: &str,
    place: TopicPartition,
    offset: u64,
    validate_only: bool,
) -> KafkaResult {
    let command = command::ResetQueue { group: group.into(), place, offset, validate_only };
    while let Some(features) = group_command(exchange, command.clone()).await? {
        exchange.command(command::EnableFeatures { features }).await?;
    }
    Ok(())
}
