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
}

impl Timetable {
    /// Runs may have been left out until some time between these two.
    pub(crate) fn begins_anew(&mut self, from_ms: i64, until_ms: i64) {
        self.beginnings.push(from_ms - 2 * PERIOD_MS..=until_ms + 2 * PERIOD_MS);
    }

    /// If the broker has not looked at the clock since a beginning, that moves back with the clock.
    pub(crate) fn clock_went_back(&mut self, from_ms: i64, to_ms: i64) {
        if self.beginnings.last().is_some_and(|times| times.contains(&from_ms)) {
            self.begins_anew(to_ms, to_ms);
        }
    }

    pub(crate) fn may_begin_at(&self, time_ms: i64) -> bool {
        self.beginnings.iter().any(|times| times.contains(&time_ms))
    }
}
