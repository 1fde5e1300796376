//! The parts of a message as users write and read them in JSON.
//!
//! Deserialize these types from the source text. A `serde_json::Value` in between would round numbers and sort keys.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plimsoll_client::Id;
use plimsoll_core::format::message;
use serde::de::{self, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::fmt;
use utoipa::ToSchema;

/// The bytes of a value, a key or a header. A string gives its text, `{"base64": "…"}` the decoded bytes, and any other JSON its source
/// text without the white space between tokens.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Payload(pub(crate) Vec<u8>);

impl<'de> Deserialize<'de> for Payload {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Payload, D::Error> {
        decode(Box::<RawValue>::deserialize(deserializer)?.get()).map(Payload).map_err(de::Error::custom)
    }
}

fn decode(json: &str) -> Result<Vec<u8>, String> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Encoded<'a> {
        #[serde(borrow)]
        base64: &'a RawValue,
    }
    if json.starts_with('"') {
        let text: String = serde_json::from_str(json).map_err(|_| "the string has an unpaired surrogate")?;
        return Ok(text.into_bytes());
    }
    if json.starts_with('{')
        && let Ok(Encoded { base64 }) = serde_json::from_str(json)
    {
        let text: String = serde_json::from_str(base64.get()).map_err(|_| "base64 must be a string")?;
        return STANDARD.decode(text).map_err(|error| format!("invalid base64 ({error})"));
    }
    Ok(minify(json))
}

/// Puts valid JSON on one line, so that consumers that read lines get one line for each message.
fn minify(json: &str) -> Vec<u8> {
    let (mut in_string, mut escaped) = (false, false);
    let keep = |byte: &u8| {
        in_string ^= *byte == b'"' && !escaped;
        escaped = *byte == b'\\' && !escaped;
        in_string || !byte.is_ascii_whitespace()
    };
    json.bytes().filter(keep).collect()
}

/// The id of a publish as users write it: two numbers, `<producer>:<sequence>`, or any other text.
pub(crate) fn id(text: &str) -> Id<'_> {
    let parts = text.split_once(':').filter(|_| !text.contains('+'));
    let numbers = parts.and_then(|(producer, sequence)| producer.parse().ok().zip(sequence.parse().ok()));
    numbers.map_or(Id::Text(text), Id::Numbers)
}

/// Text, or bytes that are no UTF-8 text
#[derive(Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = Bytes)]
pub(crate) enum JsonBytes<'a> {
    Text(Cow<'a, str>),
    Encoded(#[schema(inline)] Encoded),
}

#[derive(Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Encoded {
    base64: String,
}

impl<'a> JsonBytes<'a> {
    pub(crate) fn new(bytes: Cow<'a, [u8]>) -> JsonBytes<'a> {
        let text = match &bytes {
            Cow::Borrowed(bytes) => str::from_utf8(bytes).map(Cow::Borrowed),
            Cow::Owned(bytes) => str::from_utf8(bytes).map(|text| text.to_owned().into()),
        };
        text.map_or_else(|_| JsonBytes::Encoded(Encoded { base64: STANDARD.encode(&bytes) }), JsonBytes::Text)
    }
}

/// The parts of a message that are null. JSON's `null` can't stand for them: as a value it is a text of four bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Nulls {
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    value: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    headers: Vec<u16>,
}

impl Nulls {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Nulls::default()
    }

    pub(crate) fn for_client(&self) -> plimsoll_client::Nulls {
        plimsoll_client::Nulls { value: self.value, headers: self.headers.clone() }
    }
}

impl From<plimsoll_client::Nulls> for Nulls {
    fn from(plimsoll_client::Nulls { value, headers }: plimsoll_client::Nulls) -> Nulls {
        Nulls { value, headers }
    }
}

impl From<message::Nulls> for Nulls {
    fn from(message::Nulls { value, headers }: message::Nulls) -> Nulls {
        Nulls { value, headers }
    }
}

/// Headers in the order in which they were written: an object, a list of pairs, or `null`.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Headers(pub(crate) Vec<(Vec<u8>, Vec<u8>)>);

impl<'de> Deserialize<'de> for Headers {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Headers, D::Error> {
        deserializer.deserialize_any(HeadersVisitor)
    }
}

struct HeadersVisitor;

impl<'de> Visitor<'de> for HeadersVisitor {
    type Value = Headers;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(r#"headers like {"name": "value"} or [["name", "value"]]"#)
    }

    fn visit_unit<E>(self) -> Result<Headers, E> {
        Ok(Headers::default())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Headers, A::Error> {
        collect(|| Ok(map.next_entry()?.map(|(name, value): (String, _)| (Payload(name.into_bytes()), value))))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Headers, A::Error> {
        collect(|| list.next_element())
    }
}

fn collect<E>(mut next: impl FnMut() -> Result<Option<(Payload, Payload)>, E>) -> Result<Headers, E> {
    let mut headers = Vec::new();
    while let Some((name, value)) = next()? {
        headers.push((name.0, value.0));
    }
    Ok(Headers(headers))
}

/// Reads a field that may be left out. Unlike with serde's own `Option`, `null` does not stand for that.
pub(crate) fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}
