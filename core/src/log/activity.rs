//! Whether a log still takes work, and what works on it.

use crate::budget::account::InUse;
use crate::units::Instant;

/// Invariant: the stage only advances, so a log that winds down never serves again.
#[derive(Default)]
pub(super) struct Activity {
    stage: ActivityStage,
    last_change_ns: u64,
    tasks: InUse,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
enum ActivityStage {
    #[default]
    Serving,
    /// The broker stops.
    WindingDown,
    /// The log was deleted. Its files are removed when the current work has ended.
    Deleted,
}

impl Activity {
    pub(super) fn wind_down(&mut self) {
        self.stage = self.stage.max(ActivityStage::WindingDown);
    }

    pub(super) fn mark_deleted(&mut self) {
        self.stage = ActivityStage::Deleted;
    }

    /// Whether the broker stops, or the log was deleted.
    pub(super) fn is_winding_down(&self) -> bool {
        self.stage >= ActivityStage::WindingDown
    }

    #[inline]
    pub(super) fn is_deleted(&self) -> bool {
        self.stage == ActivityStage::Deleted
    }

    /// A message was published, or something else in the log's directory is changed.
    #[inline]
    pub(super) fn record_change(&mut self, now_ns: u64) {
        self.last_change_ns = now_ns;
    }

    pub(super) fn quiet_ms(&self, now: Instant) -> u64 {
        now.ms_since(Instant(self.last_change_ns))
    }

    /// Counts a task until the result is dropped.
    pub(super) fn begin_task(&self) -> InUse {
        self.tasks.clone()
    }

    pub(super) fn has_tasks(&self) -> bool {
        self.tasks.is_shared()
    }
}
