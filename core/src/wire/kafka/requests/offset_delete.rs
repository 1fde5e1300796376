//! OffsetDelete deletes a group's commits in some partitions.

use super::changes;
use crate::format::names;
use crate::wire::kafka::commits::{consumable_topic, existing_partition, forget};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api = Api {
    key: 47,
    versions: 0..=0,
    flexible_from: None,
    handle: |exchange| Box::pin(changes::of_groups(exchange, handle)),
};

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
    let deleted = forget(exchange, &request.group_id, Some(places)).await;
    let Ok(subscribed) = &deleted else {
        exchange.response.write(&OffsetDeleteResponse { error_code: deleted.error_code(), ..Default::default() });
        return Some(());
    };

    exchange
        .response
        .write(&OffsetDeleteResponse { topics: Streamed::new(request.topics.len()), ..Default::default() });
    let mut error_codes = error_codes.into_iter();
    for topic in &request.topics {
        exchange
            .response
            .write(&TopicResponse { name: &topic.name, partitions: Streamed::new(topic.partitions.len()) });
        let is_subscribed = subscribed.contains(&*names::escape(&topic.name));
        for (partition, error_code) in topic.partitions.iter().zip(&mut error_codes) {
            let error_code = if error_code == 0 && is_subscribed { GROUP_SUBSCRIBED_TO_TOPIC } else { error_code };
            exchange.response.write(&PartitionResponse { partition_index: partition.partition_index, error_code });
        }
    }
    Some(())
}
