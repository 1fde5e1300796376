//! When the standby asks the store for its last write.

use crate::units::Instant;

/// How often the standby polls the store while the primary answers.
pub(super) const POLL_MS: u64 = 5_000;
/// How often it polls while the primary does not answer.
const POLL_IN_DOUBT_MS: u64 = 1_000;

/// The schedule of the polls.
///
/// Invariant: at most one poll runs.
#[derive(Default)]
pub(super) struct StorePolls {
    /// When the last poll began. `None`: one is due.
    begun: Option<Instant>,
    is_running: bool,
}

impl StorePolls {
    /// Returns whether the caller is to poll now. `missing_ms`: how much more silence a takeover needs.
    pub(super) fn begin_if_due(&mut self, now: Instant, is_in_doubt: bool, missing_ms: Option<u64>) -> bool {
        // The poll that can complete the silence is not put off until the next full interval.
        let in_doubt_ms = missing_ms.map_or(POLL_IN_DOUBT_MS, |ms| ms.min(POLL_IN_DOUBT_MS));
        let interval_ms = if is_in_doubt { in_doubt_ms } else { POLL_MS };
        let is_due = !self.is_running && self.begun.is_none_or(|begun| now.ms_since(begun) >= interval_ms);
        if is_due {
            (self.begun, self.is_running) = (Some(now), true);
        }
        is_due
    }

    pub(super) fn end(&mut self, begun: Instant) {
        debug_assert!(self.is_running && self.begun == Some(begun), "only one poll runs at a time");
        self.is_running = false;
    }

    /// Makes a poll due, unless one runs.
    pub(super) fn hurry(&mut self) {
        if !self.is_running {
            self.begun = None;
        }
    }

    /// Whether the running poll has taken longer than the interval between two.
    pub(super) fn hangs(&self, now: Instant) -> bool {
        self.is_running && self.begun.is_some_and(|begun| now.ms_since(begun) >= POLL_MS)
    }
}
