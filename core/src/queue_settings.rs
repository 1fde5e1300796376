//! The settings of a work queue: one table, from which requests, `queue.toml`, the flags of the command line and the
//! HTTP API are made.

use crate::setting_table::{SettingChange, SettingRow, SettingValues, Unit, setting_table};
use crate::settings::MS_MAX;

/// A row of [`QUEUE_SETTINGS`].
pub type QueueDefinition = SettingRow<QueueSetting>;
/// What was set for one work queue.
pub type QueueSettings = SettingValues<QueueSetting, { QueueSetting::COUNT }>;
/// A change to some of a queue's settings.
pub(crate) type QueueChange = SettingChange<QueueSetting, { QueueSetting::COUNT }>;

const TIME: Unit = Unit::Or("off", &Unit::Milliseconds);

// A new row goes at the end, which makes it a feature of the `queue.toml` that has it.
setting_table! {
    /// One setting of a work queue.
    enum QueueSetting;
    /// Every setting of a work queue, in the order in which they are shown.
    static QUEUE_SETTINGS;

    /// Lease for consumers that name none
    LeaseMs: "lease-ms", "lease", Unit::Milliseconds, MS_MAX, 30_000;
    /// Delay after the first failed delivery. It doubles with each further one
    RetryMs: "retry-ms", "retry", TIME, MS_MAX, 0;
    /// Longest delay after a failed delivery
    RetryMaxMs: "retry-max-ms", "retry-max", Unit::Milliseconds, MS_MAX, 3_600_000;
    /// How often a message is delivered before it becomes a dead letter. The default is the setting of the topic
    MaxDeliveries: "max-deliveries", "max-deliveries", Unit::Or("off", &Unit::Count), 1_000_000, 0;
    /// With key, messages of one key are delivered one after the other
    Order: "order", "order", Unit::Words(&["none", "key"]), 1, 0;
    /// A message that has been due for longer becomes a dead letter instead of being delivered
    ExpireMs: "expire-ms", "expire", TIME, MS_MAX, 0;
    /// A job that has run for longer is taken from its consumer, even if that extends its lease
    TimeoutMs: "timeout-ms", "timeout", TIME, MS_MAX, 0;
    /// How long Redis's consumers keep a job. Setting the lease sets this to lease
    RedisLease: "redis-lease", "redis-lease", Unit::Words(&["max-lease", "lease"]), 1, 0;
    /// How many jobs may run at the same time, in all partitions and workers together
    Concurrency: "concurrency", "concurrency", Unit::Or("off", &Unit::Count), 1_000_000, 0;
    /// How many jobs may begin in a second, or in the rate-period, in all partitions and workers together
    Rate: "rate", "rate", Unit::Or("off", &Unit::Count), 1_000_000, 0;
    /// The time for which the rate counts
    RatePeriodMs: "rate-period-ms", "rate-period", Unit::Milliseconds, 86_400_000, 1000;
    /// With yes, the keys of the jobs take turns
    Fair: "fair", "fair", Unit::Words(&["no", "yes"]), 1, 0;
    /// How many jobs of one key may run at the same time. It makes the queue fair
    KeyConcurrency: "key-concurrency", "key-concurrency", Unit::Or("off", &Unit::Count), 1_000_000, 0;
    /// How many jobs of one key may begin in a second, or in the key-rate-period. It makes the queue fair
    KeyRate: "key-rate", "key-rate", Unit::Or("off", &Unit::Count), 1_000_000, 0;
    /// The time for which the key-rate counts
    KeyRatePeriodMs: "key-rate-period-ms", "key-rate-period", Unit::Milliseconds, 86_400_000, 1000;
    /// A job waits until its key has been quiet for so long, and a later job of the key replaces it
    DebounceMs: "debounce-ms", "debounce", Unit::Optional("off", &Unit::Milliseconds), MS_MAX, 0;
    /// Longest wait of a key that is never quiet
    DebounceMaxMs: "debounce-max-ms", "debounce-max", TIME, MS_MAX, 0;
    /// For so long the result of each confirmed job is kept, with when and where it ran
    KeepResultsMs: "keep-results-ms", "keep-results", TIME, MS_MAX, 0;
    /// Only for the tests of this crate
    #[cfg(test)]
    Test: "test-ms", "test", TIME, MS_MAX, 7;
}

/// Whether the journal of a queue with these settings needs the feature `jobs-by-key` from its first job on.
pub(crate) fn needs_key_notes(settings: &QueueSettings) -> bool {
    let turns = [QueueSetting::Fair, QueueSetting::KeyConcurrency, QueueSetting::KeyRate];
    settings.get(QueueSetting::DebounceMs).is_some() || turns.iter().any(|it| settings.get_or_default(*it) > 0)
}

/// A lease that is set now holds for Redis's consumers too. They don't extend leases, so neither the default nor a
/// lease that an earlier release has stored may begin to hold for them.
pub(crate) fn with_redis_lease(mut change: QueueChange) -> QueueChange {
    if let (Some(lease_ms), None) = (change.get(QueueSetting::LeaseMs), change.get(QueueSetting::RedisLease)) {
        change.add(QueueSetting::RedisLease, lease_ms.map(|_| 1));
    }
    change
}
