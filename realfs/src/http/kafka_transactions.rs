//! Aborts one of Kafka's transactions for the page.

use super::answer::{Asked, Done, Refusal};
use super::{Gateway, body};
use plimsoll_core::engine::effect::FieldValue;
use serde::Deserialize;
use serde_json::json;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Abort {
    id: String,
    serial: u64,
}

/// `/api/abort-kafka-transaction`.
pub(super) fn abort(gateway: &Gateway, asked: &Asked) -> Result<Done, Refusal> {
    let Abort { id, serial } = body::parse(&asked.body)?;
    let aborted = gateway.access.connect(&asked.caller)?.abort_kafka_transaction(&id, Some(serial))?;
    let told = vec![("id", FieldValue::Text(id)), ("aborted", FieldValue::Number(aborted.into()))];
    Ok(Done { answer: json!({ "aborted": aborted }), told })
}
