//! The level that a request asks for, and the level that its answer names.

use super::openapi::schema;
use plimsoll_client as client;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use utoipa::ToSchema;

#[derive(Clone, Copy, Default)]
pub(super) struct Level(pub(super) client::Level);

/// The levels that a request can name.
fn requested() -> impl Iterator<Item = client::Level> {
    client::Level::ALL.into_iter().chain([client::Level::Default])
}

schema!(Level as "Level", {
    "type": "string",
    "enum": Vec::from_iter(requested().map(client::Level::as_str)),
    "description": "How safe a message is: in memory, in the page cache, forced to the device, or on enough copies. \
                    In a request, DEFAULT means REPLICATED if the broker has copies, and otherwise DURABLE",
});

impl Serialize for Level {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.0.as_str())
    }
}

impl<'de> Deserialize<'de> for Level {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Level, D::Error> {
        let text = String::deserialize(deserializer)?;
        let level = requested().find(|level| level.as_str().eq_ignore_ascii_case(&text)).map(Level);
        level.ok_or_else(|| {
            de::Error::custom(format!("a level is ACCEPTED, WRITTEN, DURABLE, REPLICATED or DEFAULT, not {text:?}"))
        })
    }
}

/// Has no effect: a level that is not reached is always an error
#[derive(Clone, Copy, Default, Deserialize, ToSchema)]
#[schema(default = false)]
pub(super) struct Strict(#[expect(dead_code, reason = "only its type is checked")] bool);
