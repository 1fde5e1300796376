//! DescribeShareGroupOffsets reports how far the work queues of share groups are.

use crate::api::QueueProgress;
use crate::format::group_record::GroupRecord;
use crate::format::names;
use crate::ordered::OrderedMap;
use crate::wire::kafka::groups::record_of;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::share_queues::progress;

pub(super) const API: Api =
    Api { key: 90, versions: 0..=1, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeShareGroupOffsetsRequest {
        groups: Vec<GroupRequest>,
    }

    struct GroupRequest {
        group_id: String,
        /// Null means all that the group uses.
        topics: Option<Vec<TopicRequest>>,
    }

    struct TopicRequest {
        topic_name: String,
        partitions: Vec<i32>,
    }
}

response! {
    struct DescribeShareGroupOffsetsResponse<'a> {
        throttle_time_ms: i32,
        groups: Streamed<GroupResponse<'a>>,
    }

    struct GroupResponse<'a> {
        group_id: &'a str,
        topics: Streamed<TopicResponse<'a>>,
        error_code: i16,
        error_message: Option<&'a str>,
    }

    struct TopicResponse<'a> {
        topic_name: &'a str,
        topic_id: u128,
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        start_offset: i64,
        leader_epoch: i32,
        lag: i64 [1..] = -1,
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeShareGroupOffsetsRequest = exchange.request.read()?;
    let groups = OrderedMap::from_iter(request.groups.into_iter().map(|group| (group.group_id, group.topics)));
    let response = DescribeShareGroupOffsetsResponse { groups: Streamed::new(groups.len()), ..Default::default() };
    exchange.response.write(&response);
    for (group_id, requested) in groups {
        let record = record_of(exchange, &group_id).await;
        let topics = match (&record, requested) {
            (Ok(_), Some(requested)) => requested,
            (Ok(record), None) => visible_topics(exchange, &group_id, record).await,
            (Err(_), _) => Vec::new(),
        };
        exchange.response.write(&GroupResponse {
            group_id: &group_id,
            topics: Streamed::new(topics.len()),
            error_code: record.error_code(),
            error_message: record.error_message(),
        });
        let record = record.unwrap_or_default();
        for topic in &topics {
            write_topic(exchange, &group_id, &record, topic).await;
        }
    }
    Some(())
}

async fn visible_topics(exchange: &Exchange, group: &str, record: &GroupRecord) -> Vec<TopicRequest> {
    let mut topics = Vec::new();
    for queue in record.queues.values() {
        let all = progress(exchange, group, &queue.topic).await.unwrap_or_default();
        let partitions = Vec::from_iter((0..all.len() as i32).filter(|index| all[*index as usize].is_some()));
        if !partitions.is_empty() {
            topics.push(TopicRequest { topic_name: names::unescape(&queue.topic).into(), partitions });
        }
    }
    topics
}

async fn write_topic(exchange: &mut Exchange, group: &str, record: &GroupRecord, topic: &TopicRequest) {
    let found = exchange.topic(&topic.topic_name).await.map_err(Failure::at_coordinator);
    let queues: KafkaResult<Vec<Option<QueueProgress>>> = match &found {
        Ok((name, view)) if record.queues.contains_key(&view.id) => progress(exchange, group, name).await,
        Err(failure) if failure.code != UNKNOWN_TOPIC_OR_PARTITION => Err(failure.clone()),
        _ => Ok(Vec::new()),
    };
    exchange.response.write(&TopicResponse {
        topic_name: &topic.topic_name,
        topic_id: found.map_or(0, |(_, view)| view.id),
        partitions: Streamed::new(topic.partitions.len()),
    });
    for &partition_index in &topic.partitions {
        exchange.next_entry().await;
        let queue = queues.as_ref().ok().and_then(|queues| queues.get(partition_index as usize)?.as_ref());
        exchange.response.write(&PartitionResponse {
            partition_index,
            start_offset: queue.map_or(-1, |queue| queue.start as i64),
            leader_epoch: queue.map_or(0, |queue| queue.leader_epoch as i32),
            lag: queue.map_or(-1, |queue| queue.lag as i64),
            error_code: queues.error_code(),
            error_message: queues.error_message(),
        });
    }
}
