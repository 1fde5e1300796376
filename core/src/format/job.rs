//! The headers that work queues act on: when a message is due, and which queue alone it is for.
//!
//! They are ordinary headers, so every protocol, export and backup carries them.

use super::names;
use core::ops::RangeInclusive;

/// The beginning of their names.
const PREFIX: &[u8] = b"plimsoll-";
/// The message is due so many milliseconds after the broker has accepted it.
pub const DELAY: &str = "plimsoll-delay";
/// The message is due at this time, in milliseconds since 1970.
pub const AT: &str = "plimsoll-at";
/// The message is only for the work queue of this name.
pub(crate) const QUEUE: &str = "plimsoll-queue";
/// The beginning of the names of the headers that the broker adds to a dead letter.
pub(crate) const DEAD: &str = "dead-";

/// The values of [`DELAY`]: up to ten years.
pub const DELAYS_MS: RangeInclusive<i64> = 0..=3653 * 86_400_000;
/// The values of [`AT`]: from 1973 to 2200. A number outside is in seconds or microseconds.
pub const TIMES_MS: RangeInclusive<i64> = 100_000_000_000..=7_258_118_400_000;

/// When a message with these headers is due, in milliseconds since 1970. `None`: it was due when it was accepted.
pub fn due_ms<N: AsRef<[u8]>>(headers: impl Iterator<Item = (N, N)>, accepted_ms: i64) -> Option<i64> {
    Due::default().with(headers).time_ms(accepted_ms)
}

/// Whether it is [`DELAY`], [`AT`] or `QUEUE`. Compaction leaves a message with such a header alone.
#[inline]
pub fn is_header(name: &[u8]) -> bool {
    name.starts_with(PREFIX) && [DELAY, AT, QUEUE].iter().any(|known| known.as_bytes() == name)
}

/// What headers count towards the size of their message. That of a retry is free, or a message that has just fit could not be retried.
pub(crate) fn counted_bytes<'a>(headers: impl Iterator<Item = (&'a [u8], &'a [u8])>) -> usize {
    let (mut all, mut free) = (0, 0);
    for (name, value) in headers {
        all += name.len() + value.len();
        if name == QUEUE.as_bytes() && value.len() <= names::BYTES_MAX {
            free = name.len() + value.len();
        }
    }
    all - free
}

/// When messages are due. Of several times the latest counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Due {
    delay_ms: i64,
    at_ms: i64,
    /// One of them is for one queue alone. It is never due in the others.
    is_for_one: bool,
}

impl Due {
    /// Takes in a header. The error says what its value would have to be.
    #[inline]
    pub(crate) fn add(&mut self, name: &[u8], value: &[u8]) -> Result<(), &'static str> {
        let (field, range, expected) = if name == DELAY.as_bytes() {
            (&mut self.delay_ms, DELAYS_MS, "a delay in milliseconds, of at most ten years")
        } else if name == AT.as_bytes() {
            (&mut self.at_ms, TIMES_MS, "a time in milliseconds (not seconds) since 1970, before the year 2200")
        } else {
            self.is_for_one |= name == QUEUE.as_bytes();
            return Ok(());
        };
        let number = str::from_utf8(value).ok().and_then(|text| text.parse().ok());
        *field = number.filter(|number| range.contains(number)).ok_or(expected)?.max(*field);
        Ok(())
    }

    /// Takes in headers. One that an older version has stored with another value means nothing.
    #[inline]
    pub(crate) fn with<N: AsRef<[u8]>>(mut self, headers: impl Iterator<Item = (N, N)>) -> Due {
        headers.for_each(|(name, value)| self.add(name.as_ref(), value.as_ref()).unwrap_or_default());
        self
    }

    /// Whether a work queue has to look at the messages first: they may not be due, or be for another queue.
    #[inline]
    pub(crate) fn needs_look_ahead(self) -> bool {
        self != Due::default()
    }

    /// The time for messages that were accepted at `accepted_ms`. `None`: they are due at once.
    #[inline]
    pub(crate) fn time_ms(self, accepted_ms: i64) -> Option<i64> {
        // The time of acceptance is rounded down.
        let delayed = if self.delay_ms > 0 { accepted_ms.saturating_add(self.delay_ms + 1) } else { 0 };
        Some(delayed.max(self.at_ms)).filter(|time_ms| *time_ms > accepted_ms.max(0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_valid_time_counts_and_a_delay_is_never_early() {
        const NOW: i64 = 1_800_000_000_000;
        let due = |headers: &[(&str, &str)]| due_ms(headers.iter().copied(), NOW);
        assert_eq!(due(&[(DELAY, "5")]), Some(NOW + 6));
        assert_eq!(due(&[(DELAY, "5"), (DELAY, "70"), (AT, "1800000000020")]), Some(NOW + 71));
        assert_eq!(due(&[(DELAY, "0"), (AT, "1700000000000"), (AT, "1800000000000000")]), None);
    }
}
