//! Fields of requests, each with its default, its bounds and its schema.

use super::openapi::{NAME, reference, schema};
use super::position::Position;
use crate::http::body::{INTEGER_MAX, optional_integer};
use crate::json::{Headers, Nulls, Payload};
use crate::single_log;
use plimsoll_client::SeekTo;
use plimsoll_core::settings::{SETTINGS, Setting};
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::{Value, json};

#[derive(Default, Deserialize)]
pub(super) struct Offset(pub(super) u64);

schema!(Offset as "Offset", integer(0, INTEGER_MAX, "The number of a message in its partition"));

pub(super) struct Serial;

schema!(Serial as "Serial", integer(0, INTEGER_MAX, "The number of a transaction of one transactional id"));

/// An offset in a body that is read from its source text, to keep the numbers in values as they are. There 5.0 is no integer yet.
pub(super) struct Whole(pub(super) u64);

impl<'de> Deserialize<'de> for Whole {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Whole, D::Error> {
        let number = optional_integer(deserializer)?.and_then(|number| u64::try_from(number).ok());
        number.map(Whole).ok_or_else(|| de::Error::custom("expected a whole number, 0 or more"))
    }
}

#[derive(Clone, Copy, Default)]
pub(super) struct Priority(pub(super) u32);

const PRIORITY_MAX: u64 = SETTINGS[Setting::Priorities as usize].max - 1;

schema!(
    Priority as "Priority",
    integer(0, PRIORITY_MAX as i64, "In a topic with priorities, work queues deliver the highest first")
);

impl<'de> Deserialize<'de> for Priority {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Priority, D::Error> {
        match Whole::deserialize(deserializer)? {
            Whole(priority @ ..=PRIORITY_MAX) => Ok(Priority(priority as u32)),
            Whole(other) => Err(de::Error::custom(format!("a priority is at most {PRIORITY_MAX}, not {other}"))),
        }
    }
}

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

#[derive(Deserialize)]
pub(super) struct LeaseMs(#[serde(deserialize_with = "positive")] pub(super) u64);

schema!(LeaseMs as "LeaseMs", integer(1, 86_400_000, "How long the messages stay reserved. By default: lease-ms"));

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

/// Where a work queue begins.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(super) enum Place {
    Start,
    End,
    Offset(u64),
    TimeMs(i64),
}

impl From<Place> for SeekTo {
    fn from(place: Place) -> SeekTo {
        match place {
            Place::Start => SeekTo::Start,
            Place::End => SeekTo::End,
            Place::Offset(offset) => single_log::at_offset(offset),
            Place::TimeMs(time_ms) => SeekTo::TimeMs(time_ms),
        }
    }
}

// The derived schema would allow other fields beside `offset` and `time_ms`.
schema!(Place as "Place", {"oneOf": [
    {"type": "string", "enum": ["start", "end"]},
    only_field("offset", integer(0, INTEGER_MAX, "This offset")),
    only_field("time_ms", integer(
        -INTEGER_MAX, INTEGER_MAX, "The first message that was accepted at this time or later, milliseconds since 1970"
    )),
]});

/// Where a group is moved to: a [`Place`], or a position.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(super) enum Destination {
    Start,
    End,
    Offset(u64),
    TimeMs(i64),
    Position(Position),
}

schema!(Destination as "Destination", {
    "description": "A position moves the group only in that partition",
    "oneOf": [reference::<Place>(), only_field("position", json!(reference::<Position>()))],
});

schema!(Nulls as "Nulls", {
    "type": "object",
    "description": "Which empty parts of the message are null: its value, and headers by their indexes. A part that is missing or not empty is refused",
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

pub(super) fn integer(minimum: i64, maximum: i64, description: &str) -> Value {
    json!({"type": "integer", "minimum": minimum, "maximum": maximum, "description": description})
}

/// Reads [`Nulls`] with indexes such as 5.0 too.
pub(super) fn nulls<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Nulls, D::Error> {
    #[derive(Default, Deserialize)]
    #[serde(default, deny_unknown_fields)]
    struct Given {
        value: bool,
        headers: Vec<Whole>,
    }
    let Given { value, headers } = Given::deserialize(deserializer)?;
    let index =
        |Whole(index)| u16::try_from(index).map_err(|_| de::Error::custom(format!("no header has the index {index}")));
    Ok(plimsoll_client::Nulls { value, headers: headers.into_iter().map(index).collect::<Result<_, D::Error>>()? }
        .into())
}

fn positive<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    match u64::deserialize(deserializer)? {
        0 => Err(de::Error::custom("must be at least 1")),
        number => Ok(number),
    }
}
