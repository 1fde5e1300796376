//! Tells the runs that wait from those that were missed (P27).
//!
//! A run that becomes due while a broker serves is published however late, also by a later broker. Of the runs that no
//! broker was there for, only the latest is. So a schedule stores which of its runs wait.

use crate::format::schedule::RunTimes;
use crate::recurrence::Recurrence;
use alloc::vec::Vec;

/// Each restart while runs wait adds an item to the list. Beyond so many, the runs of a further downtime wait too.
const ITEMS_MAX: usize = 16;

/// What decides which runs of a schedule are published.
pub(super) struct RunOrder<'a> {
    pub(super) recurrence: &'a Recurrence,
    pub(super) waiting: &'a [RunTimes],
    /// The runs before this time were missed, unless they wait.
    pub(super) watching_since_ms: i64,
    pub(super) now_ms: i64,
}

impl RunOrder<'_> {
    /// The time of the run that is published after the one at `time_ms`.
    pub(super) fn run_after(&self, time_ms: i64) -> Option<i64> {
        let next_ms = self.recurrence.next_after(time_ms)?;
        // Runs that wait in the future are those of a wrong clock.
        if let Some(runs) = self.waiting.iter().find(|runs| runs.last_ms >= next_ms && runs.first_ms <= self.now_ms) {
            return Some(next_ms.max(runs.first_ms));
        }
        if next_ms < self.watching_since_ms {
            return Some(self.recurrence.latest_until(self.watching_since_ms).unwrap_or(next_ms).max(next_ms));
        }
        Some(next_ms)
    }

    /// All runs that wait, if the one at `due_ms` is the oldest. `None`: the schedule has noted all of them.
    pub(super) fn all_waiting(&self, due_ms: i64) -> Option<Vec<RunTimes>> {
        let mut waiting = Vec::from_iter(self.waiting.iter().copied().filter(|runs| runs.first_ms <= self.now_ms));
        let noted_until_ms = waiting.last().map(|runs| runs.last_ms).filter(|last_ms| *last_ms >= due_ms);
        let first_ms = match noted_until_ms {
            Some(noted_until_ms) => self.run_after(noted_until_ms)?,
            None => due_ms,
        };
        let last_ms = self.recurrence.latest_until(self.now_ms).filter(|last_ms| *last_ms >= first_ms)?;
        let is_full = waiting.len() == ITEMS_MAX;
        match waiting.last_mut() {
            Some(runs) if is_full || self.recurrence.next_after(runs.last_ms) == Some(first_ms) => {
                runs.last_ms = last_ms;
            }
            _ => waiting.push(RunTimes { first_ms, last_ms }),
        }
        Some(waiting)
    }
}
