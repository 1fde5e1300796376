//! The requests that are [changes](crate::api::change).
//!
//! The protocol has no general error, and a response is written while its entries are carried out. So in a pair it is
//! written twice. The second one is for the case that the change is not replicated in time. It has an error that
//! clients repeat, in place of each outcome that can mean that the entry is done.

use crate::api::change::{NOT_REPLICATED, UnreplicatedReply};
use crate::wire::kafka::encode::ErrorReplacement;
use crate::wire::kafka::prelude::*;

/// Success, and what a request gets that is repeated after it has taken effect.
const MAY_MEAN_DONE: [i16; 6] =
    [0, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, GROUP_ID_NOT_FOUND, INVALID_PARTITIONS, TOPIC_ALREADY_EXISTS];

/// Runs the handler of a change to topics or configs.
pub(super) async fn of_topics(
    exchange: &mut Exchange,
    handle: impl AsyncFnOnce(&mut Exchange) -> Option<()>,
) -> Option<()> {
    run(exchange, REQUEST_TIMED_OUT, handle).await
}

/// Runs the handler of a change to groups.
pub(super) async fn of_groups(
    exchange: &mut Exchange,
    handle: impl AsyncFnOnce(&mut Exchange) -> Option<()>,
) -> Option<()> {
    run(exchange, COORDINATOR_NOT_AVAILABLE, handle).await
}

/// A request that only validates changes nothing, so its response does not wait.
pub(super) fn unless_validating(exchange: &mut Exchange, validate_only: bool) {
    if validate_only {
        exchange.response.take_twin();
    }
}

async fn run(exchange: &mut Exchange, code: i16, handle: impl AsyncFnOnce(&mut Exchange) -> Option<()>) -> Option<()> {
    if exchange.client.holds_changes() {
        exchange.response.begin_twin(ErrorReplacement::new(&MAY_MEAN_DONE, code, NOT_REPLICATED));
    }
    handle(exchange).await?;
    if let Some(mut response) = exchange.response.take_twin().filter(|_| !exchange.drops_response.get()) {
        let length = (response.len() - 4) as u32;
        response[..4].copy_from_slice(&length.to_be_bytes());
        exchange.client.set_fallback(UnreplicatedReply::Response(response));
    }
    Some(())
}
