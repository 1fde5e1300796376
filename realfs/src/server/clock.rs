//! The clocks of the machine.

use plimsoll_core::event::Now;
use rustix::time::ClockId;

/// The time for the broker.
pub(super) fn now() -> Now {
    let wall = rustix::time::clock_gettime(ClockId::Realtime);
    Now { monotonic_ns: monotonic_ns(), wall_ms: wall.tv_sec * 1000 + wall.tv_nsec as i64 / 1_000_000 }
}

/// The time since some moment before the process began. It never goes back.
pub(super) fn monotonic_ns() -> u64 {
    let time = rustix::time::clock_gettime(ClockId::Monotonic);
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}
