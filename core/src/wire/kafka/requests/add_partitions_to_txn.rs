//! AddPartitionsToTxn announces the partitions to which a transaction will produce. It adds all of them or none.
//!
//! Later versions are for brokers only.

use crate::api::{ProducerEpoch, TopicView, command};
use crate::format::layout;
use crate::ordered::OrderedSet;
use crate::wire::kafka::commits::existing_partition;
use crate::wire::kafka::exchange::topic;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::{authorized_id, code_or_close, coordinate};
use alloc::sync::Arc;

pub(super) const API: Api =
    Api { key: 24, versions: 0..=3, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct AddPartitionsToTxnRequest {
        v3_and_below_transactional_id: String,
        v3_and_below_producer_id: i64,
        v3_and_below_producer_epoch: i16,
        v3_and_below_topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        name: String,
        partitions: Vec<i32>,
    }
}

response! {
    struct AddPartitionsToTxnResponse<'a> {
        throttle_time_ms: i32,
        results_by_topic_v3_and_below: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        results_by_partition: Streamed<PartitionResponse>,
    }

    struct PartitionResponse {
        partition_index: i32,
        partition_error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: AddPartitionsToTxnRequest = exchange.request.read()?;
    let mut refusals = Vec::new();
    let added = add(exchange, &request, &mut refusals).await;
    let error_code = code_or_close(&added, exchange.version >= 2)?;

    exchange.response.write(&AddPartitionsToTxnResponse {
        results_by_topic_v3_and_below: Streamed::new(request.v3_and_below_topics.len()),
        ..Default::default()
    });
    let mut refusals = refusals.into_iter();
    for TopicRequest { name, partitions } in &request.v3_and_below_topics {
        exchange.next_entry().await;
        exchange.response.write(&TopicResponse { name, results_by_partition: Streamed::new(partitions.len()) });
        for &partition_index in partitions {
            let partition_error_code = refusals.next().flatten().unwrap_or(error_code);
            exchange.response.write(&PartitionResponse { partition_index, partition_error_code });
        }
    }
    Some(())
}

/// For each partition that it checks, `refusals` gets the code with which that one was refused.
async fn add(exchange: &Exchange, request: &AddPartitionsToTxnRequest, refusals: &mut Vec<Option<i16>>) -> KafkaResult {
    let id = authorized_id(exchange, &request.v3_and_below_transactional_id).await?;
    let mut places = OrderedSet::new();
    for TopicRequest { name, partitions } in &request.v3_and_below_topics {
        let found = writable_topic(exchange, name).await.map_err(Failure::at_coordinator);
        for &index in partitions {
            exchange.next_entry().await;
            let place = existing_partition(&found, index);
            refusals.push(place.as_ref().err().map(|failure| failure.code));
            places.extend(place);
        }
    }
    if refusals.iter().any(Option::is_some) {
        return Err(Failure::new(OPERATION_NOT_ATTEMPTED, ""));
    }
    let producer = ProducerEpoch { id: request.v3_and_below_producer_id, epoch: request.v3_and_below_producer_epoch };
    coordinate(exchange, command::AddPartitions { id, producer, places: Vec::from_iter(places) }).await
}

/// The escaped name and the state of a topic that exists, and to which the client may publish.
async fn writable_topic(exchange: &Exchange, name: &str) -> KafkaResult<(Arc<str>, TopicView)> {
    exchange.next_entry().await;
    if name == layout::KAFKA_COMMITS {
        return Err(Failure::new(TOPIC_AUTHORIZATION_FAILED, ""));
    }
    // This only checks the right. The next command tells whether the topic is served.
    let _ = exchange.command(command::GetProduceRules { topic: topic(name)? }).await?;
    exchange.topic(name).await
}
