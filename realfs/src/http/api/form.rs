//! Messages as JSON. Text is a string. Bytes that are no UTF-8 text are `{"base64": "…"}`. So every message comes back as it was published.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plimsoll_client::{Batch, Delivered, Message};
use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};
use std::borrow::Cow;

/// Bytes that we send.
struct Shown<'a>(Cow<'a, [u8]>);

impl Serialize for Shown<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match std::str::from_utf8(&self.0) {
            Ok(text) => serializer.serialize_str(text),
            Err(_) => {
                let mut map = serializer.serialize_map(Some(1))?;
                map.serialize_entry("base64", &STANDARD.encode(&self.0))?;
                map.end()
            }
        }
    }
}

/// A message that the broker has delivered with META.
#[derive(Serialize)]
pub(super) struct JsonMessage<'a> {
    offset: u64,
    time_ms: Option<i64>,
    value: Shown<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<Shown<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    headers: Vec<(Cow<'a, str>, Shown<'a>)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    sent_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deliveries: Option<u64>,
}

impl<'a> From<&Message<'a>> for JsonMessage<'a> {
    fn from(message: &Message<'a>) -> JsonMessage<'a> {
        JsonMessage {
            offset: message.offset,
            time_ms: message.time_ms(),
            value: Shown(message.value.into()),
            key: message.key().map(Shown),
            headers: message.headers().map(|(name, value)| (String::from_utf8_lossy(name), Shown(value))).collect(),
            sent_ms: message.sent_ms(),
            id: message.id().map(|(producer, sequence)| format!("{producer}:{sequence}")),
            deliveries: message.deliveries(),
        }
    }
}

/// Messages that were removed before they were read.
#[derive(Serialize)]
pub(super) struct Gap {
    pub(super) first: u64,
    pub(super) next: u64,
}

/// A reply with messages.
#[derive(Serialize, Default)]
pub(super) struct Messages<'a> {
    messages: Vec<JsonMessage<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    gaps: Vec<Gap>,
}

impl<'a> From<Batch<'a>> for Messages<'a> {
    fn from(batch: Batch<'a>) -> Messages<'a> {
        let mut found = Messages::default();
        for delivered in batch.iter() {
            match delivered {
                Delivered::Message(message) => found.messages.push((&message).into()),
                Delivered::Gap { first, next } => found.gaps.push(Gap { first, next }),
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::json::Payload;

    #[test]
    fn any_bytes_come_back() {
        for bytes in [&b"text"[..], "caf\u{e9} \u{0} \"".as_bytes(), b"\xff\x00", b""] {
            let json = serde_json::to_string(&Shown(bytes.into())).expect("JSON");
            assert_eq!(serde_json::from_str::<Payload>(&json).expect("the same"), Payload(bytes.to_vec()), "{json}");
        }
        for wrong in [r#"{"base64":"?"}"#, r#"{"base64":5}"#, r#""\ud800""#] {
            assert!(serde_json::from_str::<Payload>(wrong).is_err(), "{wrong}");
        }
    }
}
