//! ListOffsets finds the start or the end of partitions, or an offset by time. With `read_committed`, a partition
//! ends at its last stable offset.

use crate::engine::protocol::OffsetQuery;
use crate::engine::protocol::kafka::exchange::{place, topic};
use crate::engine::protocol::kafka::offsets::locate;
use crate::engine::protocol::kafka::prelude::*;
use crate::engine::protocol::kafka::transactions::isolation;

pub(super) const API: Api =
    Api { key: 2, versions: 1..=7, flexible_from: Some(6), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct ListOffsetsRequest {
        replica_id: i32,
        isolation_level: i8 [2..],
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
        current_leader_epoch: i32 [4..] = -1,
        timestamp: i64,
    }
}

response! {
    struct ListOffsetsResponse<'a> {
        throttle_time_ms: i32 [2..],
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse>,
    }

    struct PartitionResponse {
        partition_index: i32,
        error_code: i16,
        timestamp: i64,
        offset: i64,
        leader_epoch: i32 [4..] = -1,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ListOffsetsRequest = exchange.request.read()?;
    let isolation = isolation(request.isolation_level);
    exchange.response.write(&ListOffsetsResponse { topics: Streamed::new(request.topics.len()), ..Default::default() });
    for TopicRequest { name, partitions } in &request.topics {
        exchange.next_entry().await;
        exchange.response.write(&TopicResponse { name, partitions: Streamed::new(partitions.len()) });
        let escaped = topic(name);
        for &PartitionRequest { partition_index, current_leader_epoch, timestamp } in partitions {
            exchange.next_entry().await;
            let query = match timestamp {
                -1 => OffsetQuery::End,
                -2 => OffsetQuery::Start,
                -3 => OffsetQuery::Latest,
                time_ms => OffsetQuery::Time(time_ms),
            };
            let located =
                locate(exchange, place(&escaped, partition_index), current_leader_epoch, query, isolation).await;
            exchange.response.write(&PartitionResponse {
                partition_index,
                error_code: located.error_code,
                timestamp: located.timestamp,
                offset: located.offset,
                leader_epoch: located.leader_epoch,
            });
        }
    }
    Some(())
}
