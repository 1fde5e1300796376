//! InitProducerId gives an idempotent producer its id. That is random, so it needs no disk, and no restore can give it
//! out again.

use crate::format::record_batch::PRODUCER_BITS;
use crate::protocol::kafka::cluster::no_transactions;
use crate::protocol::kafka::prelude::*;
use crate::protocol::{Command, CommandResult};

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
    let id = match request.transactional_id {
        Some(_) => Err(no_transactions(exchange)),
        None => exchange.command(Command::Producer).await.map_err(|failure| match failure.code {
            TOPIC_AUTHORIZATION_FAILED => Failure { code: CLUSTER_AUTHORIZATION_FAILED, ..failure },
            _ => Failure { code: COORDINATOR_LOAD_IN_PROGRESS, ..failure },
        }),
    };
    let (producer_id, producer_epoch) = if let Ok(CommandResult::Producer(random)) = id {
        ((random >> (64 - PRODUCER_BITS)) as i64, 0)
    } else {
        (-1, -1)
    };
    exchange.response.write(&InitProducerIdResponse {
        error_code: id.error_code(),
        producer_id,
        producer_epoch,
        ..Default::default()
    });
    Some(())
}
