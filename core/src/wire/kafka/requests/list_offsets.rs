//! ListOffsets finds the start or the end of partitions, or an offset by time. With `read_committed`, a partition
//! ends at its last stable offset.

use crate::api::OffsetQuery;
use crate::wire::kafka::exchange::{place, topic};
use crate::wire::kafka::offsets::locate;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::isolation;

pub(super) const API: Api =
    Api { key: 2, versions: 0..=11, flexible_from: Some(6), handle: |exchange| Box::pin(handle(exchange)) };

/// The times that stand for a place.
const END: i64 = -1;
const START: i64 = -2;
const LATEST_TIME: i64 = -3;
const LOCAL_START: i64 = -4;
const LAST_TIERED: i64 = -5;
const FIRST_TO_UPLOAD: i64 = -6;

request! {
    struct ListOffsetsRequest {
        replica_id: i32,
        isolation_level: i8 [2..],
        topics: Vec<TopicRequest>,
        timeout_ms: i32 [10..],
    }

    struct TopicRequest {
        name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
        current_leader_epoch: i32 [4..] = -1,
        timestamp: i64,
        max_num_offsets: i32 [0] = 1,
    }
}

response! {
    struct ListOffsetsResponse<'a> {
        throttle_time_ms: i32 [2..],
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        old_style_offsets: &'a [i64] [0],
        timestamp: i64 [1..],
        offset: i64 [1..],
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
        for &PartitionRequest { partition_index, current_leader_epoch, timestamp, max_num_offsets } in partitions {
            exchange.next_entry().await;
            let query = match timestamp {
                END => OffsetQuery::End,
                START | LOCAL_START | LAST_TIERED | FIRST_TO_UPLOAD => OffsetQuery::Start,
                LATEST_TIME => OffsetQuery::Latest,
                time_ms => OffsetQuery::Time(time_ms),
            };
            let find =
                |query| locate(exchange, place(&escaped, partition_index), current_leader_epoch, query, isolation);
            // Version 0 can't say that no message is so new. The end comes first, so that it skips no new one.
            let end = if exchange.version == 0 && timestamp >= 0 { find(OffsetQuery::End).await.offset } else { -1 };
            let mut located = find(query).await;
            // There is no tiered storage.
            if [LAST_TIERED, FIRST_TO_UPLOAD].contains(&timestamp) {
                (located.offset, located.leader_epoch) = (-1, -1);
            }
            let offset = if located.offset < 0 && located.error_code == 0 { end } else { located.offset };
            exchange.response.write(&PartitionResponse {
                partition_index,
                error_code: located.error_code,
                old_style_offsets: &[offset][..usize::from(offset >= 0 && max_num_offsets > 0)],
                timestamp: located.timestamp,
                offset: located.offset,
                leader_epoch: located.leader_epoch,
            });
        }
    }
    Some(())
}
