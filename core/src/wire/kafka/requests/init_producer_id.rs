//! InitProducerId gives an idempotent producer its id. That is random, so it needs no disk, and no restore can give it
//! out again.
//!
//! A producer with a transactional id gets the next epoch of that, which fences all earlier ones.

use crate::api::{ProducerEpoch, command};
use crate::format::features::FrameFeatures;
use crate::format::record_batch::PRODUCER_BITS;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::{authorized_id, code_or_close, coordinate};

pub(super) const API: Api =
    Api { key: 22, versions: 0..=4, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct InitProducerIdRequest {
        transactional_id: Option<String>,
        transaction_timeout_ms: i32,
        producer_id: i64 [3..] = -1,
        producer_epoch: i16 [3..] = -1,
    }
}

response! {
    struct InitProducerIdResponse {
        throttle_time_ms: i32,
        error_code: i16,
        producer_id: i64 = -1,
        producer_epoch: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: InitProducerIdRequest = exchange.request.read()?;
    let producer = match &request.transactional_id {
        Some(id) => transactional(exchange, id, &request).await,
        None => idempotent(exchange).await,
    };
    let error_code = code_or_close(&producer, exchange.version >= 4)?;
    let (producer_id, producer_epoch) = producer.map_or((-1, -1), |producer| (producer.id, producer.epoch));
    exchange.response.write(&InitProducerIdResponse { error_code, producer_id, producer_epoch, ..Default::default() });
    Some(())
}

async fn idempotent(exchange: &Exchange) -> KafkaResult<ProducerEpoch> {
    let random = exchange.command(command::NewProducerId {}).await.map_err(|failure| match failure.code {
        TOPIC_AUTHORIZATION_FAILED => Failure { code: CLUSTER_AUTHORIZATION_FAILED, ..failure },
        _ => Failure { code: COORDINATOR_LOAD_IN_PROGRESS, ..failure },
    })?;
    Ok(ProducerEpoch { id: (random >> (64 - PRODUCER_BITS)) as i64, epoch: 0 })
}

async fn transactional(exchange: &Exchange, id: &str, request: &InitProducerIdRequest) -> KafkaResult<ProducerEpoch> {
    let id = authorized_id(exchange, id).await?;
    let current = match (request.producer_id, request.producer_epoch) {
        (-1, -1) => None,
        (-1, _) | (_, -1) => return Err(Failure::new(INVALID_REQUEST, "")),
        (id, epoch) => Some(ProducerEpoch { id, epoch }),
    };
    // An older version could not read the state of the id either.
    coordinate(exchange, command::EnableFeatures { features: FrameFeatures::KAFKA_TRANSACTIONS }).await?;
    coordinate(exchange, command::Init { id, timeout_ms: request.transaction_timeout_ms, current }).await
}
