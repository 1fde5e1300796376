//! The wall clock of this machine, in the unit of the protocol.

use std::time::{SystemTime, UNIX_EPOCH};

/// Milliseconds since 1970.
pub(crate) fn now_ms() -> i64 {
    ms(SystemTime::now())
}

/// Milliseconds since 1970. An earlier time is 0.
pub(crate) fn ms(time: SystemTime) -> i64 {
    i64::try_from(time.duration_since(UNIX_EPOCH).unwrap_or_default().as_millis()).unwrap_or(i64::MAX)
}
