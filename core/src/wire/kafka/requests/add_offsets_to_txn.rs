//! AddOffsetsToTxn announces a group whose offsets a transaction will commit.

use crate::api::{ProducerEpoch, command};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::{authorized_id, code_or_close, coordinate, group_name};

pub(super) const API: Api =
    Api { key: 25, versions: 0..=3, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct AddOffsetsToTxnRequest {
        transactional_id: String,
        producer_id: i64,
        producer_epoch: i16,
        group_id: String,
    }
}

response! {
    struct AddOffsetsToTxnResponse {
        throttle_time_ms: i32,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: AddOffsetsToTxnRequest = exchange.request.read()?;
    let added = add(exchange, &request).await;
    let error_code = code_or_close(&added, exchange.version >= 2)?;
    exchange.response.write(&AddOffsetsToTxnResponse { error_code, ..Default::default() });
    Some(())
}

async fn add(exchange: &Exchange, request: &AddOffsetsToTxnRequest) -> KafkaResult {
    let id = authorized_id(exchange, &request.transactional_id).await?;
    if exchange.connection.borrow().may_be_librdkafka == Some(true) {
        exchange.connection.borrow_mut().suspect = Some(id.clone());
    }
    let producer = ProducerEpoch { id: request.producer_id, epoch: request.producer_epoch };
    let added = coordinate(exchange, command::AddOffsets { id, producer, group: group_name(&request.group_id)? }).await;
    added.map_err(|failure| failure.replacing(TRANSACTIONAL_ID_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED))
}
