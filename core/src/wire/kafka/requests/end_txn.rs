//! EndTxn commits or aborts a transaction. Unlike in Kafka, all its markers are durable before the response.

use crate::api::{ProducerEpoch, command};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::{code_or_close, coordinate, transactional_id};

pub(super) const API: Api =
    Api { key: 26, versions: 0..=3, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct EndTxnRequest {
        transactional_id: String,
        producer_id: i64,
        producer_epoch: i16,
        committed: bool,
    }
}

response! {
    struct EndTxnResponse {
        throttle_time_ms: i32,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: EndTxnRequest = exchange.request.read()?;
    let ended = end(exchange, &request).await;
    let error_code = code_or_close(&ended, exchange.version >= 2)?;
    exchange.response.write(&EndTxnResponse { error_code, ..Default::default() });
    Some(())
}

async fn end(exchange: &Exchange, request: &EndTxnRequest) -> KafkaResult {
    let id = transactional_id(&request.transactional_id)?;
    let producer = ProducerEpoch { id: request.producer_id, epoch: request.producer_epoch };
    coordinate(exchange, command::End { id, producer, commits: request.committed }).await
}
