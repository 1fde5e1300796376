//! The level that a request asks for, and the level that its answer names.

use crate::http::answer::Refusal;
use hyper::StatusCode;
use plimsoll_client::Level;
use serde::{Deserialize, Deserializer, Serialize, de};

pub(super) fn durable() -> Level {
    Level::Durable
}

pub(super) fn level<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Level, D::Error> {
    let text = String::deserialize(deserializer)?;
    let level = Level::ALL.into_iter().find(|level| level.as_str() == text);
    level.ok_or_else(|| de::Error::custom(format!("a level is ACCEPTED, WRITTEN, DURABLE or REPLICATED, not {text:?}")))
}

/// The part of an answer that says how safe the result is.
#[derive(Serialize)]
pub(super) struct Reached {
    level: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
}

impl Reached {
    /// A level below the requested one gives a warning, or an error if the request is `strict`. `what` is the subject of that sentence.
    pub(super) fn check(requested: Level, reached: Level, strict: bool, what: &str) -> Result<Reached, Refusal> {
        let level = reached.as_str();
        let warning = (reached < requested)
            .then(|| format!("{what} is {level} but not {}: too few copies answered in time", requested.as_str()));
        match warning {
            Some(warning) if strict => {
                Err(Refusal { code: "BELOW_LEVEL".into(), ..Refusal::new(StatusCode::GATEWAY_TIMEOUT, &warning) })
            }
            warning => Ok(Reached { level, warning }),
        }
    }
}
