//! Priorities: each partition of a topic with the setting `priorities` is one, and its index is the priority (P28).
//!
//! So a backlog takes no memory, and a job keeps its priority wherever it keeps its partition. Those who ask several
//! partitions for jobs begin with the highest: `rotation.rs`, share sessions, and `XREADGROUP`.

use super::{Partition, Partitions};
use crate::api::Publish;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::layout::DEFAULT_TOPIC;
use crate::format::names;
use crate::operation::WakeCondition;
use crate::settings::{Change, Setting, Settings};
use alloc::format;
use alloc::string::String;

impl Partition {
    /// `None`: its topic has no priorities.
    pub(crate) fn priority(&self) -> Option<u32> {
        self.topic.priority()
    }

    /// What lower priorities wait for, if this work queue will know soon whether it has a job.
    pub(crate) fn search_for_jobs(&self, queue: &str) -> Option<WakeCondition> {
        if self.queues.is_being_created(queue) {
            return Some(WakeCondition::Queue(self.id(), queue.into()));
        }
        self.queues.find(queue).filter(|_| !self.topic.is_paused(queue))?.search_for_jobs()
    }

    pub(super) fn has_job(&self, cx: &Context, queue: &str) -> bool {
        self.queues.find(queue).is_some_and(|queue| queue.has_job_for(cx, &self.topic, None))
    }
}

impl Partitions {
    /// How many priorities a topic has. 0: none.
    pub(crate) fn priorities_of(&self, topic: &str) -> u32 {
        self.topics.named(topic).map_or(0, |topic| topic.description().priorities())
    }

    /// Fails if a publish to this name can't have this priority.
    pub(crate) fn check_priority(&self, name: &str, priority: u32) -> Result<(), RequestError> {
        let count = self.priorities_of(name);
        if priority == 0 || priority < count {
            return Ok(());
        }
        let reason = match self.named(name).ok_or_else(|| self.missing(name))?.priority() {
            _ if count > 0 => format!("topic {name} has the priorities 0 to {}, not {priority}", count - 1),
            Some(own) if own == priority => return Ok(()),
            Some(own) => format!("{name} is the partition for priority {own}, not {priority}; name its topic"),
            None if name == DEFAULT_TOPIC => format!("topic {name} has no priorities; name the topic that has them"),
            None => format!("topic {name} has no priorities; give it some with plimsoll topic alter --priorities"),
        };
        Err(RequestError::new(Code::BadRequest, format!("{reason}; nothing was stored")))
    }

    /// Fails if the name of a missing topic was meant as a priority that its topic lacks. No worker would get that job.
    pub(crate) fn check_not_a_priority(&self, name: &str) -> Result<(), RequestError> {
        match names::split_partition(name) {
            Some((topic, index)) if self.priorities_of(topic) > 0 => self.check_priority(topic, index),
            _ => Ok(()),
        }
    }

    /// The partition that takes a publish to this name, with a priority that was checked.
    pub(crate) fn for_publish(
        &mut self,
        name: &str,
        priority: u32,
        publish: &Publish,
    ) -> Result<&mut Partition, RequestError> {
        match self.count_if_several(name) {
            Some(count) => self.choose(name, count, priority, publish).and_then(|chosen| self.find(&chosen)),
            None => self.find(name),
        }
    }

    /// Completes a change so that a topic has as many partitions as priorities. Fails if it can't have priorities.
    pub(crate) fn align_priorities(&self, name: &str, mut change: Change) -> Result<Change, RequestError> {
        let refused = |reason: String| Err(RequestError::new(Code::BadRequest, reason + "; nothing was changed"));
        let (partitions, max) = (change.get(Setting::Partitions).flatten(), Setting::Priorities.definition().max);
        let count = match (change.get(Setting::Priorities), partitions) {
            (Some(Some(count @ 2..)), Some(other)) if other != count => {
                return refused(format!(
                    "each priority is a partition, so topic {name} can't have {other}; name only one"
                ));
            }
            (Some(Some(count @ 2..)), _) => count,
            // Without the setting in its file, an earlier version opens the topic again.
            (Some(_), _) => {
                change.add(Setting::Priorities, None);
                return Ok(change);
            }
            (None, _) if self.priorities_of(name) == 0 => return Ok(change),
            (None, count) => count.unwrap_or(self.priorities_of(name).into()),
        };
        if count > max {
            return refused(format!("each partition of topic {name} is a priority, and there can be {max}"));
        }
        for queue in self.of_topic(name).flat_map(|it| it.queues.by_name()) {
            if let Some(setting) = queue.settings().key_rules().ordering_setting() {
                return refused(format!("work queue {} has {setting}, which priorities would break", queue.name()));
            }
        }
        if change.get(Setting::Priorities).is_some() || partitions.is_some() {
            change.add(Setting::Priorities, Some(count));
            change.add(Setting::Partitions, Some(count));
        }
        let before = self.of_topic(name).next().map_or(Settings::NONE, |first| first.toml().settings);
        check_not_compacted(name, &change.apply(before))?;
        Ok(change)
    }
}

/// Compaction works within a partition, so a value would not replace that of another priority.
pub(crate) fn check_not_compacted(name: &str, settings: &Settings) -> Result<(), RequestError> {
    if settings.get(Setting::Priorities) > Some(0) && settings.get(Setting::Compact) > Some(0) {
        let message = format!("topic {name} can't have both priorities and compaction; nothing was changed");
        return Err(RequestError::new(Code::BadRequest, message));
    }
    Ok(())
}
