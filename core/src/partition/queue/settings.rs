//! The settings of a work queue, and CONFIGURE. They stand in `queue.toml`, so a queue has them from the moment at which it has its name.

use super::Queue;
use super::ledger::lease_table::Backoff;
use super::limits::ConfiguredLimits;
use crate::api::Reply;
use crate::context::Context;
use crate::error::{ErrorKind, RequestError};
use crate::format::topic_file::TopicToml;
use crate::format::{layout, names};
use crate::io::TaskId;
use crate::operation::{Caller, HandlerResult, Operation, Outcome, WakeCondition};
use crate::partition::settings::{not_stored, refusal, store};
use crate::partition::topic::PartitionState;
use crate::queue_settings::{QUEUE_SETTINGS, QueueChange, QueueSetting, QueueSettings, with_redis_lease};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;

impl Queue {
    pub(in crate::partition) fn toml(&self) -> &TopicToml {
        &self.toml
    }

    pub(in crate::partition) fn is_configuring(&self) -> bool {
        !self.alterations.is_empty()
    }

    /// Its name as users write it.
    pub(super) fn raw_name(&self) -> String {
        names::unescape(&self.full_name).into()
    }

    #[inline]
    pub(in crate::partition) fn is_ordered(&self) -> bool {
        self.toml.queue.get(QueueSetting::Order) == Some(1)
    }

    /// How often a message is delivered before it becomes a dead letter. `None`: there is no limit.
    #[inline]
    pub(super) fn deliveries_max(&self, topic: &PartitionState) -> Option<u64> {
        match self.toml.queue.get(QueueSetting::MaxDeliveries) {
            Some(max) => Some(max).filter(|max| *max > 0),
            None => topic.deliveries_max(),
        }
    }

    /// The lease for a request that names this one. 0: that of the queue.
    #[inline]
    pub(in crate::partition) fn lease_ms(&self, cx: &Context, named_ms: Option<u64>) -> u64 {
        named_ms.unwrap_or_else(|| self.toml.queue.get_or_default(QueueSetting::LeaseMs).min(cx.config.lease_ms_max))
    }

    /// The same for a delivery. Redis's consumers name the longest lease, because Redis has none.
    #[inline]
    pub(in crate::partition) fn lease_ms_for(&self, cx: &Context, op: &Operation, named_ms: Option<u64>) -> u64 {
        let is_overruled = op.is_for_streams && self.toml.queue.get(QueueSetting::RedisLease) == Some(1);
        self.lease_ms(cx, named_ms.filter(|_| !is_overruled))
    }

    pub(super) fn timeout_ms(&self) -> Option<u64> {
        self.toml.queue.get(QueueSetting::TimeoutMs).filter(|ms| *ms > 0)
    }

    pub(super) fn apply_settings(&mut self, cx: &Context) {
        self.leases.set_timeout(self.timeout_ms());
        self.limits = ConfiguredLimits::of(&self.toml.queue);
        let (settings, longest) = (&self.toml.queue, QueueSetting::RetryMaxMs);
        let first_ms = settings.get_or_default(QueueSetting::RetryMs);
        let longest_ms = settings.get(longest).unwrap_or(settings.get_or_default(longest).max(first_ms));
        self.leases.backoff = Backoff { first_ms, longest_ms: longest_ms.min(cx.config.delay_ms_max) };
    }

    fn configured(&self, cx: &Context, topic: &PartitionState, caller: &Caller) -> Reply {
        let mut all = QueueSettings::NONE;
        for row in QUEUE_SETTINGS {
            all.set(row.setting, Some(self.toml.queue.get_or_default(row.setting)));
        }
        all.set(QueueSetting::LeaseMs, Some(self.lease_ms(cx, None)));
        all.set(QueueSetting::MaxDeliveries, Some(self.deliveries_max(topic).unwrap_or(0)));
        all.set(QueueSetting::RetryMaxMs, Some(self.leases.backoff.longest_ms));
        // The reply stays as released programs know it, unless these are used.
        for setting in [QueueSetting::TimeoutMs, QueueSetting::Concurrency, QueueSetting::Rate] {
            all.set(setting, self.toml.queue.get(setting).filter(|value| *value > 0));
        }
        if all.get(QueueSetting::Rate).is_none() {
            all.set(QueueSetting::RatePeriodMs, self.toml.queue.get(QueueSetting::RatePeriodMs));
        }
        if !caller.usage().wants_job_details {
            all.set(QueueSetting::RedisLease, None);
        }
        Reply::Configured(Box::new(all))
    }

    /// Stores a change, one at a time, and replies with the settings that hold then.
    pub(in crate::partition) fn configure(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        change: &QueueChange,
    ) -> HandlerResult {
        if !self.alterations.is_empty() {
            return Ok(Outcome::wait([WakeCondition::Reads(self.key())]));
        }
        let toml = TopicToml { queue: with_redis_lease(*change).apply(self.toml.queue), ..self.toml.clone() };
        if toml == self.toml {
            return Ok(Outcome::Done(self.configured(cx, topic, &op.caller)));
        }
        check_settings(cx, topic, &change.apply(QueueSettings::default()))?;
        let (log, op) = (self.log().clone(), op.clone());
        self.alterations.spawn(cx, None, |io| async move { (Some(op), store(io, log, toml).await) });
        Ok(Outcome::BLOCKING)
    }

    /// Begins to store that it is no longer to be created in the partitions that lack it. Returns what to wait for.
    pub(in crate::partition) fn clear_topic_begins(&mut self, cx: &mut Context) -> Option<WakeCondition> {
        if !self.is_configuring() && self.toml.topic_begins.take().is_some() {
            let (log, toml) = (self.log().clone(), self.toml.clone());
            self.alterations.spawn(cx, None, |io| async move { (None, store(io, log, toml).await) });
        }
        self.is_configuring().then(|| WakeCondition::Reads(self.key()))
    }

    /// Continues a task, if it is this one's. Returns whether it has ended.
    pub(super) fn resume_alteration(&mut self, cx: &mut Context, topic: &mut PartitionState, task: TaskId) -> bool {
        let Some((operation, result)) = self.alterations.resume(task) else { return false };
        match (operation, result) {
            (Some(operation), Ok(toml)) => {
                self.toml = toml;
                self.apply_settings(cx);
                cx.outbox.answer(operation.id, self.configured(cx, topic, &operation.caller));
            }
            (Some(operation), Err(error)) => not_stored(cx, operation.id, &format!("work queue {}", self.name), error),
            (None, Ok(_)) => {}
            // A full disk must not stop a deletion (P11).
            (None, Err(error)) => drop(refusal(cx, &format!("work queue {}", self.name), error)),
        }
        cx.pump_soon(self.key());
        topic.wake(cx, &WakeCondition::Reads(self.key()));
        self.advance(cx, topic);
        true
    }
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
    let (setting, what) =
        if settings.get(QueueSetting::LeaseMs) == Some(0) || is_over(QueueSetting::LeaseMs, lease_ms_max) {
            (QueueSetting::LeaseMs, format!("lease-ms must be 1 to {lease_ms_max} (--max-lease)"))
        } else if let Some(setting) = first_over([QueueSetting::RetryMs, QueueSetting::RetryMaxMs], delay_ms_max) {
            (setting, format!("retry-ms and retry-max-ms must be at most {delay_ms_max} (--max-delay)"))
        } else if settings.get(QueueSetting::RatePeriodMs) == Some(0) {
            (QueueSetting::RatePeriodMs, "rate-period-ms must be at least 1".into())
        } else if is_over(QueueSetting::Order, 0) && topic.priority().is_some() {
            (QueueSetting::Order, "the topic has priorities, which would break order=key".into())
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
