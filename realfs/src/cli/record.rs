//! A message as a line of JSON. `export` writes these lines, and `import` reads them.

use crate::json::Nulls;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plimsoll_core::format::message;
use serde::Serialize;
use std::borrow::Cow;

/// A message. Bytes that are not UTF-8 are in a field whose name ends in `Base64`.
#[derive(Serialize, Default, Debug)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Record<'a> {
    /// Its partition, if the export is of a topic that has several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) partition: Option<u32>,
    /// Its priority, if that is not 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) priority: Option<u32>,
    /// Its offset in the log that it comes from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) offset: Option<u64>,
    /// When the broker accepted it, milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) time: Option<i64>,
    /// The time that its publisher chose, milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) sent: Option<i64>,
    /// `<producer>:<sequence>`, as it was published.
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    /// The text that was given as its id.
    #[serde(skip_serializing_if = "Option::is_none")]
    id_text: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_base64: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    headers: Vec<Header<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_base64: Option<String>,
    #[serde(skip_serializing_if = "Nulls::is_empty")]
    nulls: Nulls,
    /// The number of the log that it comes from. With the offset it identifies the message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) log: Option<u64>,
}

#[derive(Serialize, Default, Debug)]
#[serde(rename_all = "camelCase")]
struct Header<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    name_base64: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Cow<'a, str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_base64: Option<String>,
}

/// What `import` publishes of a record.
#[derive(Debug, Hash)]
pub(crate) struct Content {
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) headers: Vec<(Vec<u8>, Vec<u8>)>,
    pub(crate) value: Vec<u8>,
    pub(crate) nulls: plimsoll_client::Nulls,
}

impl Content {
    /// That of a message that a broker has sent.
    pub(crate) fn received(message: &plimsoll_client::Message<'_>) -> Content {
        Content {
            key: message.key().map(Cow::into_owned),
            headers: message.decoded_headers().map(|(name, value)| (name.into_owned(), value.into_owned())).collect(),
            nulls: message.nulls(),
            value: message.value.to_vec(),
        }
    }

    /// The bytes that the broker's limit counts.
    pub(crate) fn bytes(&self) -> usize {
        let headers: usize = self.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.key.as_ref().map_or(0, Vec::len) + headers + self.value.len()
    }
}

impl<'a> Record<'a> {
    /// A message that a broker has sent.
    pub(crate) fn received(message: &plimsoll_client::Message<'a>) -> Record<'a> {
        let headers = message.decoded_headers().map(|(name, value)| Header::new(name, value)).collect();
        let record = Record {
            offset: Some(message.offset),
            time: message.time_ms(),
            sent: message.sent_ms(),
            id: message.id().map(shown),
            id_text: message.id_text(),
            headers,
            nulls: message.nulls().into(),
            ..Record::default()
        };
        record.with(message.key(), message.value)
    }

    /// A message from a segment.
    pub(crate) fn stored(offset: u64, message: &message::Message<'a>) -> Record<'a> {
        let record = Record {
            offset: Some(offset),
            time: Some(message.timestamp_ms),
            sent: message.sent_ms,
            id: message.producer.map(shown),
            id_text: message.id_text().map(|text| String::from_utf8_lossy(text).into_owned()),
            headers: message.headers().map(|(name, value)| Header::new(name.into(), value.into())).collect(),
            nulls: message.nulls().into(),
            ..Record::default()
        };
        record.with(message.key.map(Cow::Borrowed), message.value)
    }

    fn with(mut self, key: Option<Cow<'a, [u8]>>, value: &'a [u8]) -> Record<'a> {
        (self.key, self.key_base64) = key.map_or((None, None), text_or_base64);
        (self.value, self.value_base64) = text_or_base64(value.into());
        self
    }
}

impl<'a> Header<'a> {
    fn new(name: Cow<'a, [u8]>, value: Cow<'a, [u8]>) -> Header<'a> {
        let (value, value_base64) = text_or_base64(value);
        let (name, name_base64) = text_or_base64(name);
        Header { name, name_base64, value, value_base64 }
    }
}

fn shown((producer, sequence): (u64, u32)) -> String {
    format!("{producer}:{sequence}")
}

/// The bytes as text if they are UTF-8, otherwise in base64.
fn text_or_base64(bytes: Cow<'_, [u8]>) -> (Option<Cow<'_, str>>, Option<String>) {
    let text = match bytes {
        Cow::Borrowed(bytes) => std::str::from_utf8(bytes).map(Cow::Borrowed).map_err(|_| Cow::Borrowed(bytes)),
        Cow::Owned(bytes) => String::from_utf8(bytes).map(Cow::Owned).map_err(|error| Cow::Owned(error.into_bytes())),
    };
    match text {
        Ok(text) => (Some(text), None),
        Err(bytes) => (None, Some(STANDARD.encode(bytes))),
    }
}
