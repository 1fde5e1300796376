//! OffsetDelete deletes a group's commits in some partitions.

use crate::protocol::kafka::commits::{consumable_topic, existing_partition, forget};
use crate::protocol::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 47, versions: 0..=0, flexible_from: None, handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct OffsetDeleteRequest {
        group_id: String,
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
    }
}

response! {
    struct OffsetDeleteResponse<'a> {
        error_code: i16,
        throttle_time_ms: i32,
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse>,
    }

    struct PartitionResponse {
        partition_index: i32,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: OffsetDeleteRequest = exchange.request.read()?;
    let (mut places, mut error_codes) = (Vec::new(), Vec::new());
    for topic in &request.topics {
        let found = consumable_topic(exchange, &topic.name).await;
        for partition in &topic.partitions {
            let place = existing_partition(&found, partition.partition_index);
            error_codes.push(place.error_code());
            places.extend(place);
        }
    }
    if let Err(failure) = forget(exchange, &request.group_id, Some(places)).await {
        exchange.response.write(&OffsetDeleteResponse { error_code: failure.code, ..Default::default() });
        return Some(());
    }

    exchange
        .response
        .write(&OffsetDeleteResponse { topics: Streamed::new(request.topics.len()), ..Default::default() });
    let mut error_codes = error_codes.into_iter();
    for topic in &request.topics {
        exchange
            .response
            .write(&TopicResponse { name: &topic.name, partitions: Streamed::new(topic.partitions.len()) });
        for (partition, error_code) in topic.partitions.iter().zip(&mut error_codes) {
            exchange.response.write(&PartitionResponse { partition_index: partition.partition_index, error_code });
        }
    }
    Some(())
}
