//! How old the messages of a segment are, also if the wall clock was wrong when they came.
//!
//! Each of these shows that so much time has passed, so the highest counts:
//!
//! - The wall clock, against the time of the newest message.
//! - The monotonic clock, since the segment was closed or this process has found it.
//! - For a segment that is ahead of the wall clock: the first later message that is not. This outlasts a restart.
//!
//! No stored time is ever changed. So a clock that is wrongly behind makes nothing older when it is corrected.

use super::{Log, Segment};
use crate::event::Now;
use crate::units::Instant;

/// A clock that goes back by less than this is only being adjusted.
pub(crate) const CLOCK_SLACK_MS: i64 = 10_000;

impl Segment {
    /// Whether it has a message from a time that has not come yet.
    pub(super) fn is_ahead(&self, now: Now) -> bool {
        self.index.time_max_ms().is_some_and(|newest_ms| newest_ms.saturating_sub(now.wall_ms) > CLOCK_SLACK_MS)
    }
}

/// Tells the ages of the segments of a log, from the oldest on.
pub(super) struct Ages<'a> {
    log: &'a Log,
    now: Now,
    /// The index of the segment at which the last search for a message that is not ahead has ended.
    searched: usize,
}

impl<'a> Ages<'a> {
    pub(super) fn of(log: &'a Log, now: Now) -> Ages<'a> {
        Ages { log, now, searched: 0 }
    }

    /// The age of the newest message in the segment at this index. `i64::MAX`: it has none.
    pub(super) fn newest_ms(&mut self, at: usize) -> i64 {
        let segment = &self.log.segments[at];
        let Some(mut time_ms) = segment.index.time_max_ms() else { return i64::MAX };
        if segment.is_ahead(self.now) {
            time_ms = self.later_time_ms(at).unwrap_or(time_ms);
        }
        let closed = self.log.segments.get(at + 1).map(|next| next.begun);
        self.age_ms(time_ms, closed)
    }

    /// The same for the oldest message, if this process knows it.
    pub(super) fn oldest_ms(&mut self, at: usize) -> Option<i64> {
        let time_ms = self.log.segments[at].index.time_min_ms()?;
        let is_active = at + 1 == self.log.segments.len();
        let first_message = self.log.retention.active_since_ns.filter(|_| is_active).map(Instant);
        Some(self.age_ms(time_ms, first_message).max(self.newest_ms(at)))
    }

    fn age_ms(&self, time_ms: i64, not_after: Option<Instant>) -> i64 {
        let passed_ms = not_after.map(|since| (Instant(self.now.monotonic_ns).ns_since(since) / 1_000_000) as i64);
        self.now.wall_ms.saturating_sub(time_ms).max(passed_ms.unwrap_or(i64::MIN))
    }

    fn later_time_ms(&mut self, at: usize) -> Option<i64> {
        self.searched = self.searched.max(at + 1);
        while let Some(later) = self.log.segments.get(self.searched) {
            // Of a segment that was not read only the newest time is known.
            let is_known = |time_ms: &i64| *time_ms > i64::MIN;
            let time_ms = later.index.time_min_ms().filter(is_known).or(later.index.time_max_ms().filter(is_known));
            if time_ms.is_some() && !later.is_ahead(self.now) {
                return time_ms;
            }
            self.searched += 1;
        }
        None
    }
}
