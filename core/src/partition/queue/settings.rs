//! The settings of a work queue. They are stored in `queue.toml`, so a queue never exists without them.

use super::key_rules::KeyRules;
use super::ledger::Backoff;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::error::{ErrorKind, RequestError};
use crate::format::topic_file::TopicToml;
use crate::format::{layout, names};
use crate::io::{LogKey, StorageError, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::operation::{Caller, Operation};
use crate::partition::settings::store;
use crate::partition::topic::PartitionState;
use crate::queue_settings::{QUEUE_SETTINGS, QueueChange, QueueSetting, QueueSettings, with_redis_lease};
use alloc::format;

/// The content of a queue's `queue.toml`, and what its settings mean.
///
/// Invariant: at most one write of the file runs, and a changed setting takes effect only when that write has ended (P3).
pub(in crate::partition) struct StoredSettings {
    toml: TopicToml,
    /// The task that writes the file. It returns the CONFIGURE request that waits for it, if any, and the new content.
    writes: Tasks<(Option<Operation>, Result<TopicToml, StorageError>)>,
}

impl StoredSettings {
    pub(super) fn new(queue: LogKey, toml: TopicToml) -> StoredSettings {
        StoredSettings { toml, writes: Tasks::new(TaskOwner::Log(queue)) }
    }

    #[inline]
    pub(super) fn toml(&self) -> &TopicToml {
        &self.toml
    }

    /// `None`: the queue keeps no results.
    #[inline]
    pub(super) fn keep_results_ms(&self) -> Option<u64> {
        self.toml.queue.get(QueueSetting::KeepResultsMs).filter(|ms| *ms > 0)
    }

    pub(in crate::partition) fn key_rules(&self) -> KeyRules {
        KeyRules::of(&self.toml.queue)
    }

    /// How often a message is delivered before it becomes a dead letter. `None`: there is no limit.
    #[inline]
    pub(super) fn deliveries_max(&self, topic: &PartitionState) -> Option<u64> {
        match self.toml.queue.get(QueueSetting::MaxDeliveries) {
            Some(max) => Some(max).filter(|max| *max > 0),
            None => topic.deliveries_max(),
        }
    }

    /// The length of a lease: the requested one, or else the queue's `lease-ms`.
    #[inline]
    pub(in crate::partition) fn lease_ms(&self, cx: &Context, requested_ms: Option<u64>) -> u64 {
        requested_ms
            .unwrap_or_else(|| self.toml.queue.get_or_default(QueueSetting::LeaseMs).min(cx.config.lease_ms_max))
    }

    /// The length of the lease for a delivery. Redis has no leases, so its stream commands request the longest one.
    /// With `redis-lease=lease` they get the queue's lease instead.
    #[inline]
    pub(in crate::partition) fn lease_ms_for(&self, cx: &Context, op: &Operation, requested_ms: Option<u64>) -> u64 {
        let uses_queue_lease = op.has_stream_rules && self.toml.queue.get(QueueSetting::RedisLease) == Some(1);
        self.lease_ms(cx, requested_ms.filter(|_| !uses_queue_lease))
    }

    pub(super) fn timeout_ms(&self) -> Option<u64> {
        self.toml.queue.get(QueueSetting::TimeoutMs).filter(|ms| *ms > 0)
    }

    /// The age at which a message becomes a dead letter instead of being delivered. `None`: there is no limit.
    #[inline]
    pub(super) fn expire_ms(&self) -> Option<u64> {
        Some(self.toml.queue.get_or_default(QueueSetting::ExpireMs)).filter(|ms| *ms > 0)
    }

    pub(super) fn backoff(&self, cx: &Context) -> Backoff {
        let (settings, longest) = (&self.toml.queue, QueueSetting::RetryMaxMs);
        let first_ms = settings.get_or_default(QueueSetting::RetryMs);
        let longest_ms = settings.get(longest).unwrap_or(settings.get_or_default(longest).max(first_ms));
        Backoff { first_ms, longest_ms: longest_ms.min(cx.config.delay_ms_max) }
    }

    /// The settings in effect, including defaults.
    pub(super) fn in_effect(&self, cx: &Context, topic: &PartitionState, backoff: Backoff) -> QueueSettings {
        let mut all = QueueSettings::NONE;
        for row in QUEUE_SETTINGS {
            all.set(row.setting, Some(self.toml.queue.get_or_default(row.setting)));
        }
        all.set(QueueSetting::LeaseMs, Some(self.lease_ms(cx, None)));
        all.set(QueueSetting::MaxDeliveries, Some(self.deliveries_max(topic).unwrap_or(0)));
        all.set(QueueSetting::RetryMaxMs, Some(backoff.longest_ms));
        all.set(QueueSetting::Fair, Some(self.key_rules().takes_turns.into()));
        all.set(QueueSetting::DebounceMs, self.toml.queue.get(QueueSetting::DebounceMs));
        all
    }

    pub(in crate::partition) fn is_storing(&self) -> bool {
        !self.writes.is_empty()
    }

    /// The content of the file after this change. `None`: the change has no effect.
    pub(super) fn changed_by(&self, change: &QueueChange) -> Option<TopicToml> {
        let toml = TopicToml { queue: with_redis_lease(*change).apply(self.toml.queue), ..self.toml.clone() };
        (toml != self.toml).then_some(toml)
    }

    /// Begins to write the file. `journal`: the queue's log. `configure`: the request that changes the settings.
    pub(super) fn store(
        &mut self,
        cx: &mut Context,
        journal: &LogHandle,
        toml: TopicToml,
        configure: Option<Operation>,
    ) {
        debug_assert!(!self.is_storing(), "only one task at a time writes queue.toml");
        let log = journal.clone();
        self.writes.spawn(cx, None, |io| async move { (configure, store(io, log, toml).await) });
    }

    /// Begins to remove `topic_begins` from the file, unless a write runs. While that key is there, a partition without
    /// the queue looks like an interrupted creation, so a half-deleted queue would be created again.
    pub(super) fn clear_topic_begins(&mut self, cx: &mut Context, journal: &LogHandle) {
        if !self.is_storing() && self.toml.topic_begins.take().is_some() {
            self.store(cx, journal, self.toml.clone(), None);
        }
    }

    /// Continues a task. If it was a write and has ended, returns the CONFIGURE that waits for it, and its result.
    pub(super) fn resume(&mut self, task: TaskId) -> Option<(Option<Operation>, Result<(), StorageError>)> {
        let (configure, result) = self.writes.resume(task)?;
        match result {
            Ok(toml) if configure.is_some() => self.toml = toml,
            // `clear_topic_begins` has already changed `self.toml`.
            Ok(_) => {}
            Err(error) => return Some((configure, Err(error))),
        }
        Some((configure, Ok(())))
    }
}

/// Those of the settings in effect that the reply to this caller's CONFIGURE lists.
pub(super) fn listed_for(caller: &Caller, mut all: QueueSettings) -> QueueSettings {
    for row in &QUEUE_SETTINGS[QueueSetting::TimeoutMs as usize..] {
        let is_listed = match row.setting {
            // Setting the lease sets it too.
            QueueSetting::RedisLease => caller.usage().wants_job_details,
            QueueSetting::RatePeriodMs if all.get(QueueSetting::Rate).is_some() => true,
            QueueSetting::KeyRatePeriodMs if all.get(QueueSetting::KeyRate).is_some() => true,
            QueueSetting::DebounceMs => true,
            _ => all.get_or_default(row.setting) != row.default,
        };
        if !is_listed {
            all.set(row.setting, None);
        }
    }
    all
}

/// Fails if a work queue of this topic can't have these settings.
pub(in crate::partition) fn check_settings(
    cx: &Context,
    topic: &PartitionState,
    settings: &QueueSettings,
) -> Result<(), RequestError> {
    let (lease_ms_max, delay_ms_max) = (cx.config.lease_ms_max, cx.config.delay_ms_max);
    let is_over = |setting, max| settings.get(setting).is_some_and(|value| value > max);
    let first_over = |these: [QueueSetting; 2], max| these.into_iter().find(|setting| is_over(*setting, max));
    let periods = [QueueSetting::RatePeriodMs, QueueSetting::KeyRatePeriodMs];
    let (setting, what) = if settings.get(QueueSetting::LeaseMs) == Some(0)
        || is_over(QueueSetting::LeaseMs, lease_ms_max)
    {
        (QueueSetting::LeaseMs, format!("lease-ms must be 1 to {lease_ms_max} (--max-lease)"))
    } else if let Some(setting) = first_over([QueueSetting::RetryMs, QueueSetting::RetryMaxMs], delay_ms_max) {
        (setting, format!("retry-ms and retry-max-ms must be at most {delay_ms_max} (--max-delay)"))
    } else if let Some(period) = periods.into_iter().find(|period| settings.get(*period) == Some(0)) {
        (period, format!("{} must be at least 1", period.definition().name))
    } else if let Some(setting) = first_over([QueueSetting::DebounceMs, QueueSetting::DebounceMaxMs], delay_ms_max) {
        (setting, format!("debounce-ms and debounce-max-ms must be at most {delay_ms_max} (--max-delay)"))
    } else if is_over(QueueSetting::Order, 0) && topic.priority().is_some() {
        (QueueSetting::Order, "the topic has priorities, which would break order=key".into())
    } else if settings.get(QueueSetting::DebounceMs).is_some() && topic.priority().is_some() {
        (QueueSetting::DebounceMs, "the topic has priorities, so debounce can't tell the latest job of a key".into())
    } else if is_over(QueueSetting::KeepResultsMs, 0) && !names::is_escaped(&layout::results(topic.topic_name())) {
        (QueueSetting::KeepResultsMs, "the name of the topic is too long to add .results to it".into())
    } else if layout::is_of_dead_letters(&topic.name)
        && let Some(setting) = first_over([QueueSetting::MaxDeliveries, QueueSetting::ExpireMs], 0)
    {
        let name = &topic.name;
        (setting, format!("topic {name} has dead letters, so its queues can't have max-deliveries or expire-ms"))
    } else {
        return Ok(());
    };
    let code = ErrorKind::BadQueueSetting(QUEUE_SETTINGS[setting as usize].name);
    Err(RequestError::new(code, format!("{what}; nothing was changed")))
}

/// Fails if a request names a setting that would have no effect in the `resulting` settings. Its default is accepted,
/// because a client may send back all that it was shown.
pub(in crate::partition) fn check_effect(named: &QueueSettings, resulting: &QueueSettings) -> Result<(), RequestError> {
    let dependencies = [
        (QueueSetting::RetryMaxMs, QueueSetting::RetryMs),
        (QueueSetting::RatePeriodMs, QueueSetting::Rate),
        (QueueSetting::KeyRatePeriodMs, QueueSetting::KeyRate),
        (QueueSetting::DebounceMaxMs, QueueSetting::DebounceMs),
    ];
    for (setting, needed) in dependencies {
        let is_named = named.get_or_default(setting) != QueueSettings::NONE.get_or_default(setting);
        // A debounce of 0 is on.
        let is_needed_off = resulting.get(needed).is_none_or(|value| value == 0 && needed != QueueSetting::DebounceMs);
        if is_named && is_needed_off {
            let [name, needed] = [setting, needed].map(|setting| QUEUE_SETTINGS[setting as usize].name);
            let message = format!("{name} has no effect without {needed}; set both, or neither; nothing was changed");
            return Err(RequestError::new(ErrorKind::BadQueueSetting(name), message));
        }
    }
    let is_retry_named = [QueueSetting::RetryMs, QueueSetting::RetryMaxMs].iter().any(|it| named.get(*it).is_some());
    let first_ms = resulting.get_or_default(QueueSetting::RetryMs);
    if let Some(longest_ms) = resulting.get(QueueSetting::RetryMaxMs).filter(|ms| is_retry_named && *ms < first_ms) {
        let message = format!(
            "retry-max-ms is {longest_ms}, so a retry-ms of {first_ms} can't hold; raise the one, or lower the other; \
             nothing was changed"
        );
        return Err(RequestError::new(ErrorKind::BadQueueSetting("retry-max-ms"), message));
    }
    match conflict_of_keys(resulting) {
        Some((setting, what)) => {
            let code = ErrorKind::BadQueueSetting(setting.definition().name);
            Err(RequestError::new(code, format!("{what}; nothing was changed")))
        }
        None => Ok(()),
    }
}

/// A setting for keys that has no meaning beside the others, and why.
fn conflict_of_keys(settings: &QueueSettings) -> Option<(QueueSetting, &'static str)> {
    let rules = KeyRules::of(settings);
    if rules.limits.are_set() && settings.get(QueueSetting::Fair) == Some(0) {
        return Some((QueueSetting::Fair, "key-concurrency and key-rate need turns; set fair to yes, or them to off"));
    }
    if rules.limits.concurrency.is_some() && rules.runs_one_at_a_time() {
        let what = "with order=key or debounce one job of a key runs at a time, so key-concurrency must be off";
        return Some((QueueSetting::KeyConcurrency, what));
    }
    let debounce = rules.debounce?;
    let expire_ms = settings.get_or_default(QueueSetting::ExpireMs);
    if rules.is_ordered {
        Some((QueueSetting::DebounceMs, "order=key runs every job of a key, and debounce only the latest; choose one"))
    } else if debounce.quiet_ms == 0 && debounce.max_ms.is_some() {
        Some((
            QueueSetting::DebounceMaxMs,
            "with debounce-ms=0 no job waits for a time, so debounce-max-ms must be off",
        ))
    } else if debounce.max_ms.is_some_and(|max_ms| max_ms < debounce.quiet_ms) {
        Some((
            QueueSetting::DebounceMaxMs,
            "debounce-max-ms must be at least debounce-ms; raise the one, or lower the other",
        ))
    } else if (1..=debounce.quiet_ms).contains(&expire_ms) {
        Some((QueueSetting::ExpireMs, "every job would expire while it waits; make expire-ms longer than debounce-ms"))
    } else {
        None
    }
}
