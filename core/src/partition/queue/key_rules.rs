//! What the settings of a work queue make of the keys of its jobs.

use crate::context::key_limiter::KeyLimits;
use crate::context::token_bucket::Rate;
use crate::queue_settings::{QueueSetting, QueueSettings};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(in crate::partition) struct KeyRules {
    /// `order=key` (P15).
    pub(super) is_ordered: bool,
    /// `fair=yes`, which the limits imply (P29).
    pub(super) takes_turns: bool,
    pub(super) limits: KeyLimits,
    pub(super) debounce: Option<Debounce>,
}

/// `debounce-ms` and `debounce-max-ms` (P30).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Debounce {
    pub(super) quiet_ms: u64,
    pub(super) max_ms: Option<u64>,
}

impl KeyRules {
    pub(in crate::partition) fn of(settings: &QueueSettings) -> KeyRules {
        let on = |setting| settings.get(setting).filter(|value| *value > 0);
        let period_ms = settings.get_or_default(QueueSetting::KeyRatePeriodMs);
        let rate = on(QueueSetting::KeyRate).map(|count| Rate::new(count, period_ms));
        let limits = KeyLimits { concurrency: on(QueueSetting::KeyConcurrency), rate };
        let max_ms = on(QueueSetting::DebounceMaxMs);
        KeyRules {
            is_ordered: on(QueueSetting::Order).is_some(),
            takes_turns: on(QueueSetting::Fair).is_some() || limits.are_set(),
            limits,
            debounce: settings.get(QueueSetting::DebounceMs).map(|quiet_ms| Debounce { quiet_ms, max_ms }),
        }
    }

    /// Whether a job holds its key until it is finished, and the next job of the key waits for that.
    #[inline]
    pub(super) fn runs_one_at_a_time(&self) -> bool {
        self.is_ordered || self.debounce.is_some()
    }

    /// Whether the queue reads the key of each job before it delivers it.
    #[inline]
    pub(super) fn reads_keys(&self) -> bool {
        self.runs_one_at_a_time() || self.takes_turns
    }

    /// Whether a job has to wait while its key can't be read. Turns alone are not worth that.
    #[inline]
    pub(super) fn needs_keys(&self) -> bool {
        self.runs_one_at_a_time() || self.limits.are_set()
    }

    /// The setting for which all jobs of a key have to be in one partition, for an error.
    pub(in crate::partition) fn ordering_setting(&self) -> Option<&'static str> {
        self.is_ordered.then_some("order=key").or(self.debounce.map(|_| "debounce"))
    }

    /// Why it [needs keys](KeyRules::needs_keys), for an error.
    pub(super) fn cause(&self) -> &'static str {
        self.ordering_setting().unwrap_or("limits for each key")
    }
}
