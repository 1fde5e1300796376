//! How requests and answers name a message: by its position.

use super::openapi::schema;
use plimsoll_client as client;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// Stands for the partition in the positions of the log `<topic>.dead`. If the topic grows, `<topic>#0.dead` gets
/// index 0.
pub(super) const OWN_DEAD_LETTERS: &str = "dead";

#[derive(Clone, Copy)]
pub(super) struct Position(pub(super) client::Position);

schema!(Position as "Position", {
    "type": "string",
    "pattern": "^([0-9]{1,4}|dead):[0-9]{1,19}$",
    "description": "`<partition>:<offset>`, such as `2:17`. A topic with one partition has partition 0, and its dead letters have `dead`",
});

impl Position {
    pub(super) fn new(partition: u32, offset: u64) -> Position {
        Position(client::Position::new(partition, offset))
    }
}

impl Serialize for Position {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0.is_bare() {
            return serializer.collect_str(&format_args!("{OWN_DEAD_LETTERS}:{}", self.0.offset));
        }
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Position {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Position, D::Error> {
        let text = String::deserialize(deserializer)?;
        let position = match text.split_once(':') {
            Some((OWN_DEAD_LETTERS, offset)) if let Ok(offset) = offset.parse() => client::Position::bare(offset),
            _ => text.parse().map_err(de::Error::custom)?,
        };
        Ok(Position(position))
    }
}
