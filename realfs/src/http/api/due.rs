//! The time of a message that is published for later.
//!
//! The bounds of the broker are checked here too, because its refusal does not say which message of several is wrong.

use super::fields::integer;
use super::openapi::schema;
use crate::http::answer::HttpError;
use crate::http::body::optional_integer;
use plimsoll_client::Due;
use plimsoll_core::format::job::{DELAYS_MS, TIMES_MS};
use serde::{Deserialize, Deserializer, de};
use std::ops::RangeInclusive;
use std::time::{Duration, SystemTime};

#[derive(Clone, Copy)]
pub(super) struct DelayMs(Duration);

schema!(DelayMs as "DelayMs", integer(*DELAYS_MS.start(), *DELAYS_MS.end(), "Work queues deliver the message so much later"));

impl<'de> Deserialize<'de> for DelayMs {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<DelayMs, D::Error> {
        within(deserializer, &DELAYS_MS, "a delay in milliseconds, of at most ten years").map(DelayMs)
    }
}

#[derive(Clone, Copy)]
pub(super) struct AtMs(Duration);

schema!(AtMs as "AtMs", integer(
    *TIMES_MS.start(), *TIMES_MS.end(), "Work queues deliver the message at this time, milliseconds since 1970"
));

impl<'de> Deserialize<'de> for AtMs {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<AtMs, D::Error> {
        let expected = "a time in milliseconds (not seconds) since 1970, before the year 2200";
        within(deserializer, &TIMES_MS, expected).map(AtMs)
    }
}

fn within<'de, D: Deserializer<'de>>(
    deserializer: D,
    range: &RangeInclusive<i64>,
    expected: &str,
) -> Result<Duration, D::Error> {
    match optional_integer(deserializer)? {
        Some(ms) if range.contains(&ms) => Ok(Duration::from_millis(ms.unsigned_abs())),
        Some(ms) => Err(de::Error::custom(format!("{ms} is not {expected}"))),
        None => Err(de::Error::custom(format!("null is not {expected}"))),
    }
}

/// `path` gives the beginning of the names of the message's fields, for an error.
pub(super) fn due(delay_ms: Option<DelayMs>, at_ms: Option<AtMs>, path: impl Fn() -> String) -> Result<Due, HttpError> {
    match (delay_ms, at_ms) {
        (None, None) => Ok(Due::Now),
        (Some(DelayMs(delay)), None) => Ok(Due::After(delay)),
        (None, Some(AtMs(since))) => Ok(Due::At(SystemTime::UNIX_EPOCH + since)),
        (Some(_), Some(_)) => Err(HttpError::invalid(&(path() + "at_ms"), "a message has delay_ms or at_ms, not both")),
    }
}
