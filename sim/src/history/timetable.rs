//! What the operator knows of the schedule that runs during the storm.

use std::ops::RangeInclusive;

pub(crate) const PERIOD_MS: i64 = 1000;

#[derive(Clone, Debug, Default)]
pub(crate) struct Timetable {
    pub(crate) is_used: bool,
    /// What the last answered change has said. `None`: it may be anything.
    pub(crate) is_paused: Option<bool>,
    /// Records of its log may be destroyed.
    pub(crate) is_damaged: bool,
    /// The wall times at which runs may begin anew: a start, a resumption, a jump of the clock.
    beginnings: Vec<RangeInclusive<i64>>,
    /// The wall times after the last jump of the clock, in which the broker may not have seen that jump.
    unseen_jump: Option<RangeInclusive<i64>>,
}

impl Timetable {
    /// Runs may have been left out until some time between these two.
    pub(crate) fn begins_anew(&mut self, from_ms: i64, until_ms: i64) {
        self.beginnings.push(from_ms - 2 * PERIOD_MS..=until_ms + 2 * PERIOD_MS);
    }

    /// The broker takes a jump of over a minute for downtime, which lasts until it looks at the clock again.
    pub(crate) fn clock_was_set(&mut self, from_ms: i64, to_ms: i64) {
        const NOTICED_MS: i64 = 5000;
        // The broker sees a step back and the jump before it as one jump.
        let joins_jump = to_ms < from_ms && self.unseen_jump.as_ref().is_some_and(|times| times.contains(&from_ms));
        if (to_ms - from_ms).abs() > 60_000 || joins_jump {
            self.unseen_jump = Some(to_ms..=to_ms + NOTICED_MS);
            self.begins_anew(to_ms, to_ms + NOTICED_MS);
        }
    }

    pub(crate) fn may_begin_at(&self, time_ms: i64) -> bool {
        self.beginnings.iter().any(|times| times.contains(&time_ms))
    }
}
