//! Checks the time at which a new work queue is to begin. The broker takes any, and a wrong one runs every job again, or none.

use crate::clock;
use plimsoll_client::SeekTo;
use plimsoll_core::format::job;

/// The clocks of the client and the broker may differ by so much.
const SKEW_MS: i64 = 60_000;

/// The error is half a sentence.
pub(crate) fn check_start(from: SeekTo) -> Result<(), &'static str> {
    match from {
        SeekTo::TimeMs(ms @ 1_000_000_000..) if ms < *job::TIMES_MS.start() => {
            Err("looks like seconds; a number counts milliseconds since 1970")
        }
        SeekTo::TimeMs(ms) if ms > clock::now_ms() + SKEW_MS => {
            Err("is in the future; a queue can begin at the end at the latest")
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_and_the_future_are_refused() {
        let is_taken = |ms| check_start(SeekTo::TimeMs(ms)).is_ok();
        assert_eq!(
            [0, 1_700_000_000, 1_700_000_000_000, 1_700_000_000_000_000].map(is_taken),
            [true, false, true, false]
        );
    }
}
