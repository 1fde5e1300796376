//! Parses a record of Kafka as `kcat -J` prints it.
//!
//! That is not quite JSON: kcat escapes quotes, backslashes and control characters, and prints all other bytes as they
//! are, even if they are not UTF-8.

use super::super::record::Content;
use super::ids::Origin;
use plimsoll_client::Nulls;
use ring::digest::{SHA256, digest};
use serde::de::{self, IgnoredAny, Visitor};
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;
use std::fmt;

/// Whether a line is meant as kcat's, even if it is wrong or cut short.
pub(super) fn is_record(text: &[u8]) -> bool {
    match serde_json::from_slice::<BTreeMap<String, IgnoredAny>>(text) {
        Ok(fields) => fields.contains_key("topic") && fields.contains_key("payload"),
        Err(_) => text.starts_with(br#"{"topic":"#),
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Record {
    topic: String,
    pub(super) partition: u32,
    offset: u64,
    pub(super) ts: Option<i64>,
    /// Names and values in turn.
    #[serde(default)]
    headers: Vec<Option<Bytes>>,
    key: Option<Bytes>,
    payload: Option<Bytes>,
    #[serde(rename = "tstype")]
    _tstype: Option<IgnoredAny>,
    #[serde(rename = "broker")]
    _broker: Option<IgnoredAny>,
}

impl Record {
    /// Kafka's logs have no numbers, so a hash of topic and partition stands in. It must never change, because a
    /// repeated import finds the stored messages by it.
    pub(super) fn origin(&self) -> Origin {
        let hash = digest(&SHA256, format!("{}#{}", self.topic, self.partition).as_bytes());
        let start = *hash.as_ref().first_chunk().expect("a hash has 32 bytes");
        // 53 bits, as the number of a log has.
        Origin { log: u64::from_be_bytes(start) >> 11, offset: self.offset }
    }

    pub(super) fn into_content(self) -> Result<Content, String> {
        let mut nulls = Nulls { value: self.payload.is_none(), headers: Vec::new() };
        let mut headers = Vec::new();
        let mut parts = self.headers.into_iter();
        while let Some(name) = parts.next() {
            let (Some(Bytes(name)), Some(value)) = (name, parts.next()) else {
                return Err(r#"kcat's headers must be names and values in turn, like ["source","shop"]"#.into());
            };
            if value.is_none() {
                nulls.headers.push(u16::try_from(headers.len()).map_err(|_| "the record has too many headers")?);
            }
            headers.push((name, value.unwrap_or_default().0));
        }
        Ok(Content { key: self.key.map(|key| key.0), headers, value: self.payload.unwrap_or_default().0, nulls })
    }
}

/// A string that need not be UTF-8.
#[derive(Default)]
struct Bytes(Vec<u8>);

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
        deserializer.deserialize_bytes(BytesVisitor)
    }
}

struct BytesVisitor;

impl Visitor<'_> for BytesVisitor {
    type Value = Bytes;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string or null")
    }

    fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Bytes, E> {
        Ok(Bytes(bytes.to_vec()))
    }
}
