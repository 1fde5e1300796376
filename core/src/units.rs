//! Offsets and times as types of their own, so that neither is taken for the other, or for a count.

use core::fmt;
use core::ops::{Add, Range, Sub};

/// The place of a message in a log, or an exclusive end of such places.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Offset(pub(crate) u64);

impl Offset {
    /// The offsets of a range that a codec or the log has given as numbers.
    #[inline]
    pub(crate) fn range(numbers: Range<u64>) -> Range<Offset> {
        Offset(numbers.start)..Offset(numbers.end)
    }

    /// How many offsets lie from `begin` up to this one. 0 if `begin` is higher.
    pub(crate) fn above(self, begin: Offset) -> u64 {
        self.0.saturating_sub(begin.0)
    }
}

impl Add<u64> for Offset {
    type Output = Offset;

    fn add(self, count: u64) -> Offset {
        Offset(self.0 + count)
    }
}

impl Sub<u64> for Offset {
    type Output = Offset;

    /// Stops at 0.
    fn sub(self, count: u64) -> Offset {
        Offset(self.0.saturating_sub(count))
    }
}

impl fmt::Display for Offset {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(out)
    }
}

const NS_PER_MS: u64 = 1_000_000;

/// A time of the monotonic clock, in nanoseconds. Arithmetic saturates, because clients choose the durations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Instant(pub(crate) u64);

impl Instant {
    /// Before every other time.
    pub(crate) const ZERO: Instant = Instant(0);
    /// A time that never comes.
    pub(crate) const NEVER: Instant = Instant(u64::MAX);

    pub(crate) fn after_ns(self, ns: u64) -> Instant {
        Instant(self.0.saturating_add(ns))
    }

    pub(crate) fn after_ms(self, ms: u64) -> Instant {
        self.after_ns(ms.saturating_mul(NS_PER_MS))
    }

    pub(crate) fn before_ms(self, ms: u64) -> Instant {
        Instant(self.0.saturating_sub(ms.saturating_mul(NS_PER_MS)))
    }

    pub(crate) fn ns_since(self, earlier: Instant) -> u64 {
        self.0.saturating_sub(earlier.0)
    }

    /// Rounded down, so that nothing counts as older than it is.
    pub(crate) fn ms_since(self, earlier: Instant) -> u64 {
        self.ns_since(earlier) / NS_PER_MS
    }

    /// Rounded up, so that nothing counts as due before it is.
    pub(crate) fn ms_until(self, later: Instant) -> u64 {
        later.ns_since(self).div_ceil(NS_PER_MS)
    }
}
