//! Aborts one of Kafka's transactions for the page.

use super::answer::{Done, HttpError};
use super::page_call::PageCall;
use plimsoll_core::effect::FieldValue;
use serde::Deserialize;
use serde_json::json;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Abort {
    id: String,
    serial: u64,
}

/// `/api/abort-kafka-transaction`.
pub(super) async fn abort(call: PageCall) -> Result<Done, HttpError> {
    let Abort { id, serial } = call.body()?;
    let aborted = call.actions().abort_kafka_transaction(&id, Some(serial)).await?;
    let told = vec![("id", FieldValue::Text(id)), ("aborted", FieldValue::Number(aborted.into()))];
    Ok(Done { answer: json!({ "aborted": aborted }), told })
}
