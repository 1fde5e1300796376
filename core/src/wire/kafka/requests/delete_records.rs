//! DeleteRecords removes the records below an offset.

use super::changes;
use crate::api::{TopicPartition, command};
use crate::wire::kafka::exchange::{place, topic};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api = Api {
    key: 21,
    versions: 0..=2,
    flexible_from: Some(2),
    handle: |exchange| Box::pin(changes::of_topics(exchange, handle)),
};

request! {
    struct DeleteRecordsRequest {
        topics: Vec<TopicRequest>,
        timeout_ms: i32,
    }

    struct TopicRequest {
        name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
        /// -1: the high watermark.
        offset: i64,
    }
}

response! {
    struct DeleteRecordsResponse<'a> {
        throttle_time_ms: i32,
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse>,
    }

    struct PartitionResponse {
        partition_index: i32,
        low_watermark: i64,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DeleteRecordsRequest = exchange.request.read()?;
    exchange
        .response
        .write(&DeleteRecordsResponse { topics: Streamed::new(request.topics.len()), ..Default::default() });
    for TopicRequest { name, partitions } in &request.topics {
        exchange.next_entry().await;
        exchange.response.write(&TopicResponse { name, partitions: Streamed::new(partitions.len()) });
        let escaped = topic(name);
        for &PartitionRequest { partition_index, offset } in partitions {
            exchange.next_entry().await;
            let purged = purge(exchange, place(&escaped, partition_index), offset).await;
            let low_watermark = if let Ok(start) = purged { start as i64 } else { -1 };
            exchange.response.write(&PartitionResponse {
                partition_index,
                low_watermark,
                error_code: purged.error_code(),
            });
        }
    }
    Some(())
}

async fn purge(exchange: &Exchange, place: KafkaResult<TopicPartition>, offset: i64) -> KafkaResult<u64> {
    let command = command::DeleteRecords { place: place?, before: (offset != -1).then_some(offset as u64) };
    exchange.command(command).await
}
