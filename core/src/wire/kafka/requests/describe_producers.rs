//! DescribeProducers lists the idempotent producers that partitions remember, and where their open transactions begin.

use crate::api::{ProducerView, TopicPartition, command};
use crate::budget::meter;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::wire::kafka::exchange::{place, topic};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 61, versions: 0..=0, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeProducersRequest {
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        name: String,
        partition_indexes: Vec<i32>,
    }
}

response! {
    struct DescribeProducersResponse<'a> {
        throttle_time_ms: i32,
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        active_producers: Streamed<ProducerState>,
    }

    struct ProducerState {
        producer_id: i64,
        producer_epoch: i32,
        last_sequence: i32,
        last_timestamp: i64,
        /// There is only one coordinator, so none has to be fenced.
        coordinator_epoch: i32 = -1,
        current_txn_start_offset: i64,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeProducersRequest = exchange.request.read()?;
    // A partition can have many producers, so it is described only once (P13).
    let mut topics: OrderedMap<String, OrderedSet<i32>> = OrderedMap::new();
    for TopicRequest { name, partition_indexes } in request.topics {
        exchange.next_entry().await;
        topics.entry(name).or_default().extend(partition_indexes);
    }
    exchange.response.write(&DescribeProducersResponse { topics: Streamed::new(topics.len()), ..Default::default() });
    for (name, indexes) in &topics {
        exchange.next_entry().await;
        exchange.response.write(&TopicResponse { name, partitions: Streamed::new(indexes.len()) });
        let escaped = topic(name);
        for &partition_index in indexes {
            exchange.next_entry().await;
            let found = producers_in(exchange, place(&escaped, partition_index)).await;
            let count = write_partition(exchange, partition_index, found);
            exchange.client.set_memory_usage(exchange.memory());
            exchange.client.pause(count as u64 * meter::ENTRY).await;
        }
    }
    Some(())
}

async fn producers_in(exchange: &Exchange, place: KafkaResult<TopicPartition>) -> KafkaResult<Vec<ProducerView>> {
    exchange.command(command::ListProducers { place: place? }).await
}

/// Returns the number of producers.
fn write_partition(exchange: &mut Exchange, partition_index: i32, found: KafkaResult<Vec<ProducerView>>) -> usize {
    let producers = found.as_deref().unwrap_or_default();
    exchange.response.write(&PartitionResponse {
        partition_index,
        error_code: found.error_code(),
        error_message: found.error_message(),
        active_producers: Streamed::new(producers.len()),
    });
    for view in producers {
        exchange.response.write(&ProducerState {
            producer_id: view.producer.id,
            producer_epoch: view.producer.epoch.into(),
            last_sequence: view.last_sequence,
            last_timestamp: view.last_ms,
            current_txn_start_offset: view.open_from.map_or(-1, |offset| offset as i64),
            ..Default::default()
        });
    }
    producers.len()
}
