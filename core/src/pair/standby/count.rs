//! When the standby counts the messages that are set aside.

use crate::units::Instant;

/// How often the standby counts the messages that are set aside, while there are any.
const COUNT_MS: u64 = 1_000;

/// The schedule of the counts.
///
/// Invariant: at most one count runs.
#[derive(Default)]
pub(super) struct SetAsideCounts {
    /// When the last count began. `None`: one is due.
    begun: Option<Instant>,
    is_running: bool,
}

impl SetAsideCounts {
    /// Returns whether the caller is to count now. `counted`: the result of the last count.
    pub(super) fn begin_if_due(&mut self, now: Instant, counted: u64) -> bool {
        let is_due = !self.is_running && self.begun.is_none_or(|begun| counted > 0 && now.ms_since(begun) >= COUNT_MS);
        if is_due {
            (self.begun, self.is_running) = (Some(now), true);
        }
        is_due
    }

    pub(super) fn end(&mut self) {
        debug_assert!(self.is_running, "only a running count ends");
        self.is_running = false;
    }

    /// Makes a count due, also after one that runs, because messages may have been set aside.
    pub(super) fn hurry(&mut self) {
        self.begun = None;
    }
}
