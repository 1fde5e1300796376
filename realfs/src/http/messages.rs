//! Searches in the messages of one log: by offset, time, key or text.
//!
//! One request reads a limited part of the log, and says where the next one continues. So the page can show how far it is,
//! and can stop.

use super::answer::{CompleteRequest, HttpError};
use super::search::Filter;
use super::{Gateway, body};
use crate::single_log;
use plimsoll_client::Position;
use plimsoll_client::{Delivered, Message};
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// How long one request searches.
pub(super) const SEARCHING: Duration = Duration::from_millis(500);
/// The most messages in one answer.
pub(super) const FOUND_MAX: usize = 100;
/// How many messages are read at once.
const AT_ONCE: u64 = 1000;
/// How many bytes of a value are shown. With `whole` all of them are.
const SHOWN_BYTES: usize = 1000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Search {
    topic: String,
    /// The first offset to look at.
    #[serde(default)]
    from: u64,
    /// Begins with the first message that was accepted at this time or later, milliseconds since 1970.
    time_ms: Option<i64>,
    /// Only messages with this key.
    key: Option<String>,
    /// Only messages with this text in the value, the key or the headers.
    text: Option<String>,
    /// At most this many messages.
    max: Option<usize>,
    /// Shows values to their end.
    #[serde(default)]
    whole: bool,
}

/// `/api/messages`.
pub(super) fn search(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let search: Search = body::parse(&request.body)?;
    let topic = search.topic.as_str();
    let begun = Instant::now();
    let mut client = gateway.access.connect_to_logs(&request.caller)?;
    let status = client.status(topic)?;
    let from = match search.time_ms {
        Some(time_ms) => single_log::find_time(&mut client, topic, time_ms)?,
        None => search.from,
    };
    let first = from.clamp(status.start, status.durable);
    let max = search.max.unwrap_or(FOUND_MAX).clamp(1, FOUND_MAX);
    let is_search = search.key.is_some() || search.text.is_some();
    let filter = Filter::new(search.key.as_deref(), search.text.as_deref(), false);
    let (mut next, mut found) = (first, Vec::new());
    while next < status.durable && found.len() < max && begun.elapsed() < SEARCHING {
        let before = next;
        let at_once = if is_search { AT_ONCE } else { (max - found.len()) as u64 };
        for delivered in client.read(topic, Position::bare(next), at_once, 0, true)?.iter() {
            match delivered {
                Delivered::Message(message) => {
                    next = message.offset + 1;
                    if filter.matches(&message) {
                        found.push(shown(&message, search.whole));
                    }
                }
                Delivered::Gap { next: end, .. } => next = end,
            }
            if found.len() == max {
                break;
            }
        }
        if next == before {
            break;
        }
    }
    Ok(json!({ "messages": found, "first": first, "next": next, "start": status.start, "durable": status.durable }))
}

pub(super) fn shown(message: &Message<'_>, whole: bool) -> Value {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let bytes = if whole { message.value.len() } else { message.value.len().min(SHOWN_BYTES) };
    let headers: Vec<_> = message.decoded_headers().map(|(name, value)| (text(&name), text(&value))).collect();
    let mut shown = json!({
        "offset": message.offset,
        "time_ms": message.time_ms(),
        "key": message.key().map(|key| text(&key)),
        "headers": headers,
        "value": text(&message.value[..bytes]),
        "tombstone": message.nulls().value,
        "null_headers": message.nulls().headers,
        "bytes": message.value.len(),
    });
    if let Some(id) = message.id_text() {
        shown["id_text"] = id.into();
    }
    if is_binary(message.value) {
        shown["hex"] =
            message.value[..bytes].iter().fold(String::new(), |hex, byte| hex + &format!("{byte:02x}")).into();
    }
    shown
}

/// Whether a value can't be read as text. Escape sequences of terminals are text.
fn is_binary(value: &[u8]) -> bool {
    str::from_utf8(value).is_err() || value.iter().any(|byte| matches!(byte, 0..=6 | 14..=26 | 28..=31))
}
