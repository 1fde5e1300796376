//! OffsetForLeaderEpoch finds where a leader epoch has ended. A consumer asks when the epoch has changed. If it has
//! read past the answer, those offsets name other messages now.

use crate::api::{Isolation, OffsetQuery};
use crate::wire::kafka::exchange::{place, topic};
use crate::wire::kafka::offsets::locate;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 23, versions: 2..=4, flexible_from: Some(4), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct OffsetForLeaderEpochRequest {
        replica_id: i32 [3..] = -2,
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        topic: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition: i32,
        current_leader_epoch: i32,
        leader_epoch: i32,
    }
}

response! {
    struct OffsetForLeaderEpochResponse<'a> {
        throttle_time_ms: i32,
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        topic: &'a str,
        partitions: Streamed<PartitionResponse>,
    }

    struct PartitionResponse {
        error_code: i16,
        partition: i32,
        leader_epoch: i32,
        end_offset: i64,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: OffsetForLeaderEpochRequest = exchange.request.read()?;
    exchange
        .response
        .write(&OffsetForLeaderEpochResponse { topics: Streamed::new(request.topics.len()), ..Default::default() });
    for TopicRequest { topic: name, partitions } in &request.topics {
        exchange.next_entry().await;
        exchange.response.write(&TopicResponse { topic: name, partitions: Streamed::new(partitions.len()) });
        let escaped = topic(name);
        for &PartitionRequest { partition, current_leader_epoch, leader_epoch } in partitions {
            exchange.next_entry().await;
            let leader_epoch = leader_epoch.max(0);
            let query = OffsetQuery::EndOfEpoch(leader_epoch as u32);
            let place = place(&escaped, partition);
            let located = locate(exchange, place, current_leader_epoch, query, Isolation::Uncommitted).await;
            exchange.response.write(&PartitionResponse {
                error_code: located.error_code,
                partition,
                leader_epoch: located.leader_epoch.min(leader_epoch),
                end_offset: located.offset,
            });
        }
    }
    Some(())
}
