//! The level that a request asks for, and the level that its answer names.

use super::openapi::schema;
use crate::http::answer::Refusal;
use hyper::StatusCode;
use plimsoll_client as client;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use utoipa::ToSchema;

#[derive(Clone, Copy)]
pub(super) struct Level(pub(super) client::Level);

schema!(Level as "Level", {
    "type": "string",
    "enum": client::Level::ALL.map(client::Level::as_str),
    "description": "How safe a message is: in memory, in the page cache, forced to the device, or on enough copies",
});

impl Default for Level {
    fn default() -> Level {
        Level(client::Level::Durable)
    }
}

impl Serialize for Level {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.0.as_str())
    }
}

impl<'de> Deserialize<'de> for Level {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Level, D::Error> {
        let text = String::deserialize(deserializer)?;
        let level = client::Level::ALL.into_iter().find(|level| level.as_str().eq_ignore_ascii_case(&text)).map(Level);
        level.ok_or_else(|| {
            de::Error::custom(format!("a level is ACCEPTED, WRITTEN, DURABLE or REPLICATED, not {text:?}"))
        })
    }
}

/// Answer 504 BELOW_LEVEL instead of 200 with a warning if the level is not reached
#[derive(Clone, Copy, Default, Deserialize, ToSchema)]
#[schema(default = false)]
pub(super) struct Strict(bool);

/// Present only if the level is below the requested one: REPLICATED can be answered DURABLE
#[derive(Serialize, ToSchema)]
pub(super) struct Warning(String);

impl Level {
    /// A level below this requested one gives a warning, or an error if the request is `strict`. `what` is the subject of that sentence.
    pub(super) fn check(self, reached: client::Level, strict: Strict, what: &str) -> Result<Option<Warning>, Refusal> {
        if reached >= self.0 {
            return Ok(None);
        }
        let warning =
            format!("{what} is {} but not {}: too few copies answered in time", reached.as_str(), self.0.as_str());
        match strict.0 {
            true => Err(Refusal { code: "BELOW_LEVEL".into(), ..Refusal::new(StatusCode::GATEWAY_TIMEOUT, &warning) }),
            false => Ok(Some(Warning(warning))),
        }
    }
}
