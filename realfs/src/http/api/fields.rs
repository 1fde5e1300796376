//! Fields of requests, each with its default, its bounds and its schema.

use super::openapi::{NAME, reference, schema};
use crate::http::body::INTEGER_MAX;
use crate::json::{Headers, Nulls, Payload};
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::{Value, json};

#[derive(Default, Deserialize)]
pub(super) struct Offset(pub(super) u64);

schema!(Offset as "Offset", integer(0, INTEGER_MAX, "The position of a message in its topic"));

/// The schema of a time.
pub(super) struct TimeMs;

schema!(TimeMs as "TimeMs", integer(-INTEGER_MAX, INTEGER_MAX, "Milliseconds since 1970"));

#[derive(Deserialize, Serialize)]
pub(super) struct Max(#[serde(deserialize_with = "positive")] pub(super) u64);

schema!(Max as "Max", integer(1, INTEGER_MAX, "The most messages"));

impl Default for Max {
    fn default() -> Max {
        Max(100)
    }
}

#[derive(Default, Deserialize)]
pub(super) struct WaitMs(pub(super) u64);

schema!(WaitMs as "WaitMs", integer(0, INTEGER_MAX, "How long to wait for the first message"));

#[derive(Deserialize, Serialize)]
pub(super) struct LeaseMs(#[serde(deserialize_with = "positive")] pub(super) u64);

schema!(LeaseMs as "LeaseMs", integer(1, 86_400_000, "How long the messages stay reserved"));

impl Default for LeaseMs {
    fn default() -> LeaseMs {
        LeaseMs(60_000)
    }
}

#[derive(Deserialize)]
pub(super) struct Name(pub(super) String);

schema!(Name as "Name", {"type": "string", "pattern": NAME, "description": "The name of a topic, a group or a work queue"});

#[derive(Deserialize)]
pub(super) struct Consumer(pub(super) String);

schema!(Consumer as "Consumer", {
    "type": "string",
    "pattern": NAME,
    "default": Consumer::default().0,
    "description": "Your name. What you have reserved belongs to it, so give each worker its own",
});

impl Default for Consumer {
    fn default() -> Consumer {
        Consumer("http".to_owned())
    }
}

/// Where a group is moved to.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(super) enum Place {
    Start,
    End,
    Offset(u64),
    TimeMs(i64),
}

// The derived schema would allow other fields beside `offset` and `time_ms`.
schema!(Place as "Place", {"oneOf": [
    {"type": "string", "enum": ["start", "end"]},
    only_field("offset", integer(0, INTEGER_MAX, "This offset")),
    only_field("time_ms", integer(
        -INTEGER_MAX, INTEGER_MAX, "The first message that was accepted at this time or later, milliseconds since 1970"
    )),
]});

schema!(Nulls as "Nulls", {
    "type": "object",
    "description": "Which empty parts of the message are null: its value, and headers by their indexes",
    "properties": {"value": {"type": "boolean"}, "headers": {"type": "array", "items": integer(0, 999, "The first header has 0")}},
    "additionalProperties": false,
});

schema!(Payload as "Given", {
    "description": "Text, bytes, or any other JSON",
    "anyOf": [{"type": "string"}, base64(&format!("({PADDED})?")), reference::<OtherJson>()],
});

/// The schema of a [`Payload`] that is neither text nor base64.
pub(super) struct OtherJson;

schema!(OtherJson as "OtherJson", {
    "description": "Stored as its source text, without white space between tokens. It is read back as a string",
    "anyOf": [
        {"type": ["number", "boolean", "null", "array"]},
        {"type": "object", "not": {"required": ["base64"], "maxProperties": 1}},
    ],
});

schema!(Headers as "Headers", headers());

fn headers() -> Value {
    let value = reference::<Payload>();
    let pair = json!({"type": "array", "description": "A name and a value", "minItems": 2, "maxItems": 2, "prefixItems": [value, value]});
    json!({"anyOf": [
        {"type": "object", "maxProperties": 1000, "additionalProperties": value},
        {"type": "array", "maxItems": 1000, "items": pair},
        {"type": "null"},
    ]})
}

/// The last group of base64 for one or two bytes. The decoder refuses it unless the unused bits are 0.
const PADDED: &str = "[A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=";

fn base64(last_group: &str) -> Value {
    let pattern = format!("^([A-Za-z0-9+/]{{4}})*{last_group}$");
    only_field("base64", json!({"type": "string", "contentEncoding": "base64", "pattern": pattern}))
}

pub(super) fn only_field(name: &str, schema: Value) -> Value {
    json!({"type": "object", "properties": {name: schema}, "required": [name], "additionalProperties": false})
}

fn integer(minimum: i64, maximum: i64, description: &str) -> Value {
    json!({"type": "integer", "minimum": minimum, "maximum": maximum, "description": description})
}

fn positive<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    match u64::deserialize(deserializer)? {
        0 => Err(de::Error::custom("must be at least 1")),
        number => Ok(number),
    }
}
