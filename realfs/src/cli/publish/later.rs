//! `pub --delay` and `--at`. The time travels in a header, which every kind of publish can carry.

use super::super::failure::complain;
use super::super::{time, values};
use crate::clock;
use plimsoll_core::format::job;
use std::time::Duration;

/// When the messages are due. The broker's limits are checked here too, so that a mistake is a usage error that names its flag.
#[derive(clap::Args, Debug)]
pub(super) struct Later {
    /// Work queues deliver each message this long after the broker has accepted it: 30s, 10m, 2d
    #[arg(long, value_name = "TIME", value_parser = delay)]
    delay: Option<Duration>,
    /// Work queues deliver the messages at this time: 2027-01-05T18:00 is in UTC, 2027-01-05T18:00+01:00 names a zone
    #[arg(long, value_name = "DATE", value_parser = at, conflicts_with = "delay")]
    pub(super) at: Option<i64>,
}

fn delay(text: &str) -> Result<Duration, String> {
    if text.ends_with('M') {
        return Err("M would be months; write m for minutes, or d for days".to_owned());
    }
    let delay = values::duration(text)?;
    let longest = Duration::from_millis(job::DELAYS_MS.end().unsigned_abs());
    if delay > longest { Err("must be at most ten years".to_owned()) } else { Ok(delay) }
}

fn at(text: &str) -> Result<i64, String> {
    let ms = time::parse(text.strip_prefix("time=").unwrap_or(text))?;
    let must = "must be from 1974 to 2199; a number counts milliseconds since 1970, not seconds";
    if job::TIMES_MS.contains(&ms) { Ok(ms) } else { Err(must.to_owned()) }
}

impl Later {
    /// The header that says it.
    pub(super) fn header(&self) -> Option<(Vec<u8>, Vec<u8>)> {
        // Rounded up, so that it is never early.
        let delay = self.delay.map(|delay| (job::DELAY, delay.as_nanos().div_ceil(1_000_000).to_string()));
        let (name, value) = delay.or(self.at.map(|ms| (job::AT, ms.to_string())))?;
        Some((name.into(), value.into()))
    }

    /// A time in the past is allowed, but it may be meant in another zone.
    pub(super) fn warn_if_past(&self) {
        if let Some(at) = self.at.filter(|at| *at < clock::now_ms()).map(time::show) {
            complain("pub", format_args!("warning: {at} has passed, so the messages are due at once"));
        }
    }
}

/// Whether these headers say when a message is due.
pub(super) fn is_among(headers: &[(Vec<u8>, Vec<u8>)]) -> bool {
    headers.iter().any(|(name, _)| name == job::DELAY.as_bytes() || name == job::AT.as_bytes())
}
