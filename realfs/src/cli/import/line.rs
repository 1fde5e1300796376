//! Parses a line of input: a message as `export`, `consume --format json`, the HTTP API or `kcat -J` writes it.

use super::super::record::Content;
use super::ids::{Id, Origin};
use super::kcat;
use crate::json::{self, Headers, Nulls, Payload};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use serde_json::value::RawValue;

const FORM: &str = r#"write one JSON object on each line, like {"value":"paid"}"#;

/// A line of the input.
pub(super) struct Line {
    pub(super) number: u64,
    pub(super) origin: Option<Origin>,
    /// `None`: its source is a single log.
    pub(super) partition: Option<u32>,
    /// The partition that must get it. `None`: its key decides.
    pub(super) target: Option<u32>,
    pub(super) priority: u32,
    pub(super) time_ms: Option<i64>,
    pub(super) sent_ms: Option<i64>,
    /// The id that the message had in its source.
    pub(super) id: Option<Id>,
    pub(super) id_text: Option<String>,
    /// The id with which a line without an origin asks to be published.
    pub(super) written_id: Option<String>,
    pub(super) content: Content,
}

impl Line {
    /// The error says what is wrong, without the line's number.
    pub(super) fn parse(number: u64, text: &[u8]) -> Result<Line, String> {
        let fields = match Fields::parse(text) {
            Err(_) if kcat::is_record(text) => return Line::parse_kcat(number, text),
            fields => fields?,
        };
        let mut nulls = fields.nulls.for_client();
        nulls.value |= matches!(fields.value, Some(None));
        let plain_value = fields.value.map(|value| value.unwrap_or(Payload(Vec::new())));
        let value = bytes("value", plain_value, fields.value_base64, fields.value_hex)?;
        let content = Content {
            key: bytes("key", fields.key, fields.key_base64, fields.key_hex)?,
            headers: fields.headers.map(headers).transpose()?.unwrap_or_default(),
            value: value
                .ok_or(r#"a message needs a value or valueBase64; "value":"" is empty, and null a deletion"#)?,
            nulls,
        };
        if fields.id.as_deref() == Some("") {
            return Err("the id is empty; leave it out to publish without one".into());
        }
        let mut id_text = fields.id_text.filter(|text| !text.is_empty());
        let id = match fields.id.as_deref().map(json::id) {
            Some(plimsoll_client::Id::Numbers(numbers)) => Some(numbers),
            _ => {
                id_text = fields.id.clone().or(id_text);
                None
            }
        };
        let origin = fields.log.zip(fields.offset).map(|(log, offset)| Origin { log, offset });
        // A line with an offset was printed by a reader. Its id tells of the source, and can be that of a retry.
        let written_id = match fields.offset {
            None => id_text.take().or(fields.id),
            Some(_) => None,
        };
        Ok(Line {
            number,
            origin,
            partition: fields.partition,
            target: None,
            priority: fields.priority,
            time_ms: fields.time,
            sent_ms: fields.sent.or(fields.time),
            id,
            id_text,
            written_id,
            content,
        })
    }

    fn parse_kcat(number: u64, text: &[u8]) -> Result<Line, String> {
        let record: kcat::Record = serde_json::from_slice(text)
            .map_err(|error| format!("{}; give whole lines as kcat -J prints them without -s", describe(&error)))?;
        Ok(Line {
            number,
            origin: Some(record.origin()),
            partition: Some(record.partition),
            // Kafka's producers choose the partition, and not all by the same hash of the key.
            target: Some(record.partition),
            priority: 0,
            // They also choose the time, so it does not tell where to search for an earlier import.
            time_ms: None,
            sent_ms: record.ts,
            id: None,
            id_text: None,
            written_id: None,
            content: record.into_content()?,
        })
    }
}

/// The library counts lines within the one that it was given.
fn describe(error: &serde_json::Error) -> String {
    error.to_string().replace(" at line 1 column ", " at column ")
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fields<'a> {
    /// `Some(None)` is `null`.
    #[serde(default, deserialize_with = "json::present")]
    value: Option<Option<Payload>>,
    #[serde(rename = "valueBase64")]
    value_base64: Option<String>,
    value_hex: Option<String>,
    key: Option<Payload>,
    #[serde(rename = "keyBase64")]
    key_base64: Option<String>,
    key_hex: Option<String>,
    #[serde(borrow)]
    headers: Option<&'a RawValue>,
    #[serde(default)]
    nulls: Nulls,
    #[serde(alias = "time_ms")]
    time: Option<i64>,
    #[serde(alias = "sent_ms")]
    sent: Option<i64>,
    id: Option<String>,
    #[serde(alias = "idText")]
    id_text: Option<String>,
    log: Option<u64>,
    offset: Option<u64>,
    /// The key decides where a message goes, because the topic can have another number of partitions.
    partition: Option<u32>,
    #[serde(default)]
    priority: u32,
    #[serde(rename = "position")]
    _position: Option<String>,
    #[serde(rename = "deliveries")]
    _deliveries: Option<u64>,
}

impl Fields<'_> {
    fn parse(text: &[u8]) -> Result<Fields<'_>, String> {
        if let [0x1f, 0x8b, ..] = text {
            return Err("the file is compressed with gzip; pipe it through zcat".into());
        }
        let text = std::str::from_utf8(text).map_err(|_| "the text is not UTF-8; save it as UTF-8")?;
        match text.trim_start().chars().next() {
            Some('{') => {}
            Some('[') => return Err(format!("{FORM}, and no array; jq -c '.[]' converts one")),
            Some('%') => return Err(format!("{FORM}; if this is a notice of kcat, run that with -q")),
            _ => return Err(format!("{FORM}; for lines of plain text use plimsoll pub")),
        }
        serde_json::from_str(text).map_err(|error| {
            let message = describe(&error);
            if error.is_data() { message } else { format!("{message}; {FORM}") }
        })
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NamedHeader {
    name: Option<Payload>,
    #[serde(rename = "nameBase64")]
    name_base64: Option<String>,
    name_hex: Option<String>,
    value: Option<Payload>,
    #[serde(rename = "valueBase64")]
    value_base64: Option<String>,
    value_hex: Option<String>,
}

type Header = (Vec<u8>, Vec<u8>);

fn headers(json: &RawValue) -> Result<Vec<Header>, String> {
    let Ok(named) = serde_json::from_str::<Vec<NamedHeader>>(json.get()) else {
        let form = r#"headers must look like {"source":"shop"} or [{"name":"source","value":"shop"}]"#;
        return serde_json::from_str(json.get()).map(|Headers(headers)| headers).map_err(|_| form.to_owned());
    };
    let decode = |NamedHeader { name, name_base64, name_hex, value, value_base64, value_hex }| {
        let name = bytes("name", name, name_base64, name_hex)?.ok_or("a header has no name")?;
        let missing = || format!("header {:?} has no value", String::from_utf8_lossy(&name));
        let value = bytes("value", value, value_base64, value_hex)?.ok_or_else(missing)?;
        Ok((name, value))
    };
    named.into_iter().map(decode).collect()
}

fn bytes(
    name: &str,
    plain: Option<Payload>,
    base64: Option<String>,
    hex: Option<String>,
) -> Result<Option<Vec<u8>>, String> {
    match (plain, base64, hex) {
        (plain, None, None) => Ok(plain.map(|Payload(bytes)| bytes)),
        (None, Some(base64), None) => {
            STANDARD.decode(base64).map(Some).map_err(|error| format!("{name}Base64 is not base64: {error}"))
        }
        (None, None, Some(hex)) => {
            hex::decode(hex).map(Some).map_err(|error| format!("{name}_hex is not hex: {error}"))
        }
        _ => Err(format!("give only one of {name}, {name}Base64 and {name}_hex")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_line_says_what_is_wrong() {
        for (line, expected) in [
            ("paid", "use plimsoll pub"),
            ("{", "one JSON object on each line"),
            (r#"{"value":"x""#, "at column 12"),
            (r#"{"valu":"x"}"#, "unknown field `valu`"),
            ("{}", "needs a value"),
            (r#"{"value":"x","id":""}"#, "the id is empty"),
            (r#"{"value":"x","valueBase64":"eA=="}"#, "only one of value, valueBase64"),
            (r#"{"valueBase64":"?"}"#, "valueBase64 is not base64: "),
            (r#"{"value_hex":"f"}"#, "value_hex is not hex: "),
            (r#"{"value":"x","headers":[{"name":"a"}]}"#, "header \"a\" has no value"),
            (r#"{"value":"x","headers":"a"}"#, "headers must look like"),
            (r#"{"value":"x","offset":-1}"#, "invalid value: integer `-1`"),
            ("% Reached end of topic t [0] at offset 3", "run that with -q"),
            (r#"{"topic":"t","value":"x"}"#, "unknown field `topic`"),
            (r#"{"topic":"t","payload":"x"}"#, "missing field `partition`"),
            (r#"{"topic":"t","partition":0,"offset":0,"payload":"x"#, "give whole lines"),
            (r#"{"topic":"t","partition":0,"offset":0,"payload":{"a":1}}"#, "without -s"),
            (r#"{"topic":"t","partition":0,"offset":0,"payload":null,"payload_error":"x"}"#, "without -s"),
            (r#"{"topic":"t","partition":0,"offset":0,"payload":"x","headers":["a"]}"#, "in turn"),
            (r#"{"topic":"t","partition":0,"offset":0,"payload":"x","headers":[null,"a"]}"#, "in turn"),
        ] {
            let error = Line::parse(1, line.as_bytes()).err().unwrap();
            assert!(error.contains(expected) && !error.contains("line 1"), "{line}: {error}");
        }
    }

    #[test]
    fn every_form_of_a_message_has_the_same_bytes() {
        for line in [
            r#"{"time":5,"keyBase64":"/w==","headers":[{"name":"a","valueBase64":"/w=="}],"valueBase64":"/w=="}"#,
            r#"{"time_ms":5,"key_hex":"ff","headers":[{"name":"a","value_hex":"ff"}],"value_hex":"ff"}"#,
            r#"{"sent_ms":5,"key":{"base64":"/w=="},"headers":[["a",{"base64":"/w=="}]],"value":{"base64":"/w=="},"deliveries":1}"#,
        ] {
            let Line { sent_ms, content: Content { key, headers, value, .. }, .. } =
                Line::parse(1, line.as_bytes()).unwrap();
            assert_eq!(
                (sent_ms, key, headers, value),
                (Some(5), Some(vec![255]), vec![(b"a".to_vec(), vec![255])], vec![255])
            );
        }
    }
}
