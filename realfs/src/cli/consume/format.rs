//! How `consume` prints a message.

use super::super::escape;
use crate::json::Nulls;
use clap::ValueEnum;
use plimsoll_client::Message;
use serde::Serialize;
use std::io::{self, Write};

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Format {
    /// The value and a newline. On a terminal, control characters are escaped
    Text,
    /// One JSON object on each line: offset, time_ms, partition (if there are several), id_text, key, headers, value
    Json,
    /// The value and nothing else, unchanged also on a terminal
    Raw,
}

impl Format {
    pub(super) fn print(
        self,
        message: &Message<'_>,
        partition: Option<u32>,
        is_terminal: bool,
        out: &mut impl Write,
    ) -> io::Result<()> {
        match self {
            Format::Raw => return out.write_all(message.value),
            Format::Text if is_terminal => {
                out.write_all(escape::matching(message.value, |c| c != '\t' && escape::is_control(c)).as_bytes())?
            }
            Format::Text => out.write_all(message.value)?,
            Format::Json => {
                out.write_all(escape::json(&serde_json::to_string(&Json::new(message, partition))?).as_bytes())?
            }
        }
        out.write_all(b"\n")
    }
}

/// A message as JSON. Bytes that are not UTF-8 are shown in hex, and the field's name then ends in `_hex`.
#[derive(Serialize)]
struct Json {
    offset: u64,
    time_ms: Option<i64>,
    /// Left out for a single log, because an older `import` refuses the field.
    #[serde(skip_serializing_if = "Option::is_none")]
    partition: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id_text: Option<String>,
    #[serde(flatten)]
    key: Option<Key>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    headers: Vec<Header>,
    #[serde(flatten)]
    value: Value,
    #[serde(skip_serializing_if = "Nulls::is_empty")]
    nulls: Nulls,
}

#[derive(Serialize)]
enum Name {
    #[serde(rename = "name")]
    Text(String),
    #[serde(rename = "name_hex")]
    Hex(String),
}

#[derive(Serialize)]
enum Key {
    #[serde(rename = "key")]
    Text(String),
    #[serde(rename = "key_hex")]
    Hex(String),
}

#[derive(Serialize)]
enum Value {
    #[serde(rename = "value")]
    Text(String),
    #[serde(rename = "value_hex")]
    Hex(String),
}

#[derive(Serialize)]
struct Header {
    #[serde(flatten)]
    name: Name,
    #[serde(flatten)]
    value: Value,
}

impl Json {
    fn new(message: &Message<'_>, partition: Option<u32>) -> Json {
        let value = |bytes: &[u8]| text_or_hex(bytes, Value::Text, Value::Hex);
        Json {
            offset: message.offset,
            time_ms: message.time_ms(),
            partition,
            id_text: message.id_text(),
            key: message.key().map(|key| text_or_hex(&key, Key::Text, Key::Hex)),
            headers: message
                .decoded_headers()
                .map(|(name, bytes)| Header { name: text_or_hex(&name, Name::Text, Name::Hex), value: value(&bytes) })
                .collect(),
            value: value(message.value),
            nulls: message.nulls().into(),
        }
    }
}

fn text_or_hex<T>(bytes: &[u8], text: fn(String) -> T, hex: fn(String) -> T) -> T {
    match std::str::from_utf8(bytes) {
        Ok(valid) => text(valid.to_owned()),
        Err(_) => hex(bytes.iter().map(|byte| format!("{byte:02x}")).collect()),
    }
}
