//! How requests and answers name a message: by its position in the topic, or by its offset in one log.

use super::openapi::schema;
use crate::http::answer::Refusal;
use plimsoll_client as client;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

#[derive(Clone, Copy)]
pub(super) struct Position(pub(super) client::Position);

schema!(Position as "Position", {
    "type": "string",
    "pattern": "^[0-9]{1,4}:[0-9]{1,19}$",
    "description": "`<partition>:<offset>`, such as `2:17`. A topic with one partition has partition 0",
});

impl Position {
    pub(super) fn new(partition: u32, offset: u64) -> Position {
        Position(client::Position::new(partition, offset))
    }
}

impl Serialize for Position {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Position {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Position, D::Error> {
        String::deserialize(deserializer)?.parse().map(Position).map_err(de::Error::custom)
    }
}

/// The message of a request that has the fields `offset` and `position`.
#[derive(Clone, Copy)]
pub(super) enum Target {
    Offset(u64),
    Position(client::Position),
}

impl Target {
    /// `path` is the beginning of the names of the fields, for an error.
    pub(super) fn new(offset: Option<u64>, position: Option<Position>, path: &str) -> Result<Target, Refusal> {
        let reason = match (offset, position) {
            (Some(offset), None) => return Ok(Target::Offset(offset)),
            (None, Some(position)) => return Ok(Target::Position(position.0)),
            (None, None) => "missing; send a position or an offset",
            (Some(_), Some(_)) => "send a position or an offset, not both",
        };
        Err(Refusal::invalid(&format!("{path}offset"), reason))
    }

    pub(super) fn offset(self) -> u64 {
        match self {
            Target::Offset(offset) => offset,
            Target::Position(position) => position.offset,
        }
    }
}

/// The messages of a request that has the fields `offsets` and `positions`.
pub(in crate::http) enum Targets {
    Offsets(Vec<u64>),
    Positions(Vec<client::Position>),
}

impl Targets {
    /// As [`Target::new`]. It refuses an empty list.
    pub(super) fn new(
        offsets: Option<Vec<u64>>,
        positions: Option<&[Position]>,
        path: &str,
    ) -> Result<Targets, Refusal> {
        let (field, reason) = match (offsets, positions) {
            (None, None) => ("offsets", "missing; send positions or offsets"),
            (Some(_), Some(_)) => ("offsets", "send positions or offsets, not both"),
            (Some(offsets), None) if offsets.is_empty() => ("offsets", "needs at least one offset"),
            (None, Some([])) => ("positions", "needs at least one position"),
            (Some(offsets), None) => return Ok(Targets::Offsets(offsets)),
            (None, Some(positions)) => return Ok(Targets::Positions(positions.iter().map(|it| it.0).collect())),
        };
        Err(Refusal::invalid(&format!("{path}{field}"), reason))
    }

    pub(super) fn into_offsets(self) -> Vec<u64> {
        match self {
            Targets::Offsets(offsets) => offsets,
            Targets::Positions(positions) => positions.iter().map(|position| position.offset).collect(),
        }
    }
}
