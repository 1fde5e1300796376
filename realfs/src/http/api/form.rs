//! Messages as JSON. Text is a string. Bytes that are no UTF-8 text are `{"base64": "…"}`. So every message comes back as it was published.

use super::cursor::Cursor;
use super::position::Position;
use crate::json::{JsonBytes, Nulls};
use plimsoll_client::{Batch, Delivered, Message};
use serde::Serialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;

/// A message that the broker has delivered
#[derive(Serialize, ToSchema)]
#[schema(as = DeliveredMessage)]
pub(super) struct JsonMessage<'a> {
    offset: u64,
    partition: u32,
    /// Its name in requests. Among failed jobs it is the job's, and `offset` the dead letter's
    position: Position,
    /// When the broker accepted it
    #[schema(required = true, nullable = false)]
    time_ms: Option<i64>,
    value: JsonBytes<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    key: Option<JsonBytes<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    headers: Vec<(JsonBytes<'a>, JsonBytes<'a>)>,
    #[serde(skip_serializing_if = "Nulls::is_empty")]
    #[schema(required = false)]
    nulls: Nulls,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    sent_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<String>,
    /// The text that was given as its id
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id_text: Option<String>,
    /// How often a work queue has delivered it
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    deliveries: Option<u64>,
}

impl<'a> JsonMessage<'a> {
    pub(super) fn new(message: &Message<'a>) -> JsonMessage<'a> {
        JsonMessage {
            offset: message.offset,
            partition: message.partition,
            position: Position(message.position()),
            time_ms: message.time_ms(),
            value: JsonBytes::new(message.value.into()),
            key: message.key().map(JsonBytes::new),
            headers: message
                .decoded_headers()
                .map(|(name, value)| (JsonBytes::new(name), JsonBytes::new(value)))
                .collect(),
            nulls: message.nulls().into(),
            sent_ms: message.sent_ms(),
            id: message.id().map(|(producer, sequence)| format!("{producer}:{sequence}")),
            id_text: message.id_text(),
            deliveries: message.deliveries(),
        }
    }
}

#[derive(Serialize, ToSchema)]
pub(super) struct Gap {
    pub(super) first: u64,
    pub(super) next: u64,
    pub(super) partition: u32,
}

#[derive(Serialize, ToSchema, Default)]
pub(super) struct Messages<'a> {
    messages: Vec<JsonMessage<'a>>,
    /// Messages that were removed before you read them
    #[serde(skip_serializing_if = "Vec::is_empty")]
    gaps: Vec<Gap>,
    /// Of a fetch: what to acknowledge when all of this answer is done
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) last: Option<Position>,
    /// Of a fetch or reserve: the name of the partition. As a topic, it takes these offsets
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) log: Option<&'a str>,
    /// Of a list that covers all partitions: where to continue. At the end of the list it stays the same
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    cursor: Option<Cursor>,
}

impl<'a> Messages<'a> {
    /// With `are_failed`, the messages are dead letters, and get the names of their jobs.
    pub(super) fn new(batch: Batch<'a>, are_failed: bool) -> Messages<'a> {
        let mut found = Messages::default();
        for delivered in batch.iter() {
            match delivered {
                Delivered::Message(message) => {
                    let mut shown = JsonMessage::new(&message);
                    if are_failed && let Some(job) = message.failed_job() {
                        shown.position = Position(job);
                    }
                    found.messages.push(shown);
                }
                Delivered::Gap { first, next } => found.gaps.push(Gap { first, next, partition: batch.partition() }),
            }
        }
        found
    }
}

/// [`Messages`] of several logs. Each reply of the broker overwrites the one before, so it keeps them serialized.
#[derive(Default, Serialize)]
pub(super) struct Page {
    pub(super) messages: Vec<Box<RawValue>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    gaps: Vec<Gap>,
    pub(super) cursor: Cursor,
    /// The size of `messages`.
    #[serde(skip)]
    pub(super) bytes: usize,
}

impl Page {
    pub(super) fn append(&mut self, more: Messages<'_>) {
        for message in &more.messages {
            let json = serde_json::value::to_raw_value(message).expect("it can be written");
            self.bytes += json.get().len();
            self.messages.push(json);
        }
        self.gaps.extend(more.gaps);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::json::Payload;

    #[test]
    fn any_bytes_come_back() {
        for bytes in [&b"text"[..], "caf\u{e9} \u{0} \"".as_bytes(), b"\xff\x00", b""] {
            let json = serde_json::to_string(&JsonBytes::new(bytes.into())).expect("JSON");
            assert_eq!(serde_json::from_str::<Payload>(&json).expect("the same"), Payload(bytes.to_vec()), "{json}");
        }
        for wrong in [r#"{"base64":"?"}"#, r#"{"base64":5}"#, r#""\ud800""#] {
            assert!(serde_json::from_str::<Payload>(wrong).is_err(), "{wrong}");
        }
    }
}
