//! What the groups and work queues of a partition have in common.

use crate::context::Context;
use crate::context::notice::Notice;
use crate::effect::FieldValue;
use crate::error::{Code, RequestError};
use crate::format::topic_file::TopicToml;
use crate::format::{layout, names};
use crate::io::PartitionId;
use crate::kafka_configs::{KafkaConfigs, TopicConfig};
use crate::log::LogHandle;
use crate::operation::{HandlerOutcome, HandlerResult, Wait, Waiters, WakeCondition};
use crate::settings::{Policy, Setting, Settings};
use crate::topic::TopicDescription;
use crate::units::Offset;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;

/// The messages, the settings and the waiters of a partition.
pub(super) struct PartitionState {
    /// The [folder](crate::format::names::folder) of its name. Groups and work queues are known by their
    /// folders too.
    pub(super) name: String,
    pub(super) log: LogHandle,
    pub(super) toml: TopicToml,
    /// The settings in force: the topic's own, and the broker's defaults for the rest.
    pub(super) policy: Policy,
    pub(super) waiters: Waiters,
    /// How many messages groups and work queues have got.
    pub(super) delivered: u64,
    /// How many publishes of clients have asked for less than `REPLICATED`.
    pub(super) below_replicated: core::cell::Cell<u64>,
    /// `None`: its topic has only this partition.
    pub(super) part: Option<PartitionPosition>,
    /// Its topic is getting more partitions.
    pub(super) is_growing: bool,
}

/// The place of a partition among several.
#[derive(Clone, PartialEq)]
pub(super) struct PartitionPosition {
    /// Escaped: `orders%233`.
    pub(super) name: String,
    pub(super) index: u32,
    pub(super) topic: Rc<TopicDescription>,
}

impl PartitionState {
    /// The escaped name of its topic.
    pub(super) fn topic_name(&self) -> &str {
        self.part.as_ref().map_or_else(|| self.own_name(), |part| &part.topic.name)
    }

    pub(super) fn id(&self) -> PartitionId {
        self.log.key().partition
    }

    /// Its escaped name, with the index if it is one partition of several.
    pub(super) fn full_name(&self) -> &str {
        self.part.as_ref().map_or_else(|| self.own_name(), |part| &part.name)
    }

    /// `None`: its topic has no priorities.
    pub(super) fn priority(&self) -> Option<u32> {
        self.part.as_ref().filter(|part| part.topic.priorities() > 0).map(|part| part.index)
    }

    /// What its topic was told.
    pub(super) fn settings(&self) -> &Settings {
        self.part.as_ref().filter(|part| part.index > 0).map_or(&self.toml.settings, |part| &part.topic.settings)
    }

    pub(super) fn kafka_configs(&self) -> &KafkaConfigs {
        let other = self.part.as_ref().filter(|part| part.index > 0);
        other.map_or(&self.toml.kafka_configs, |part| &part.topic.kafka_configs)
    }

    pub(super) fn config(&self) -> TopicConfig {
        TopicConfig { settings: *self.settings(), kafka: self.kafka_configs().clone() }
    }

    pub(super) fn settings_in_force(&self) -> Settings {
        self.kafka_configs().in_force(self.settings())
    }

    /// Its file with all that its topic was told, even if its own copy of that is not stored yet.
    pub(super) fn current_toml(&self) -> TopicToml {
        TopicToml { settings: *self.settings(), kafka_configs: self.kafka_configs().clone(), ..self.toml.clone() }
    }

    /// The escaped name of its folder.
    pub(super) fn own_name(&self) -> &str {
        self.toml.name_in(&self.name)
    }

    /// Whether a group or work queue gets no messages for now.
    pub(super) fn is_paused(&self, group: &str) -> bool {
        self.toml.paused.contains(group)
    }

    /// How often a work queue delivers a message before it becomes a dead letter. `None`: there is no limit. A topic of
    /// dead letters has none, whatever the default for all topics is.
    pub(super) fn deliveries_max(&self) -> Option<u64> {
        self.policy.bound(Setting::MaxDeliveries).filter(|_| !layout::is_of_dead_letters(&self.name))
    }

    /// Consumers get the messages below this offset, the last stable one. Fails if they would wait for copies that the
    /// broker does not have.
    pub(super) fn visible(&self, cx: &Context) -> Result<Offset, RequestError> {
        if self.log.visible_level().definition().needs_copies && !cx.has_copies {
            let message = format!(
                "topic {0} delivers only messages that copies have (visible=replicated), and this broker has none; start it with --copy, or \
                 ALTER @{0} visible=durable",
                self.name
            );
            return Err(RequestError::new(Code::NoCopies, message));
        }
        Ok(self.log.stable())
    }

    /// What takes the place of an answer that says where the messages from `from` on end. `None`: it may be given.
    ///
    /// After a start, readers that depend on copies get nothing until these are complete. "No messages" would be false
    /// then, so the request waits, and is refused in the end (P6).
    #[inline]
    pub(super) fn await_known_end(&self, cx: &Context, from: Offset) -> Option<HandlerResult> {
        (from.max(self.log.stable()) < self.log.expected_stable()).then(|| self.await_confirmation(cx))
    }

    /// All requests share one deadline, or a pipeline would wait once for each.
    #[cold]
    pub(super) fn await_confirmation(&self, cx: &Context) -> HandlerResult {
        let deadline = cx.serving_since().map(|since| since.after_ms(cx.config.replicated_wait_ms));
        if deadline.is_some_and(|deadline| cx.now() < deadline) {
            return Ok(HandlerOutcome::Wait(Wait {
                causes: [WakeCondition::Replicated(self.id())].into(),
                deadline,
                request: None,
            }));
        }
        let message = format!(
            "topic {} has messages that wait until the copies are complete after the start; try again, bring the \
             copy or the store back, or go on without it: plimsoll copy alone",
            self.full_name()
        );
        Err(RequestError::new(Code::Starting, message))
    }

    /// Call this before a reader is told that its offset is outside the log.
    #[inline]
    pub(super) fn check_leader_lease(&self, cx: &Context, offset: Offset) -> Result<(), RequestError> {
        if offset <= self.log.durable() { Ok(()) } else { cx.leader_lease.check(cx.now()) }
    }

    /// Fails for an offset above the durable watermark.
    pub(super) fn check_durable(&self, offset: Offset) -> Result<Offset, RequestError> {
        if offset <= self.log.durable() { Ok(offset) } else { Err(self.out_of_range(offset)) }
    }

    /// Fails for an offset that is also below the log start.
    pub(super) fn check_range(&self, offset: Offset) -> Result<Offset, RequestError> {
        if offset < self.log.start() { Err(self.out_of_range(offset)) } else { self.check_durable(offset) }
    }

    fn out_of_range(&self, offset: Offset) -> RequestError {
        let (start, durable) = (self.log.start(), self.log.durable());
        let message = format!("offset {offset} is outside the log, which goes from {start} to {durable}");
        RequestError::new(Code::OutOfRange, message)
    }

    /// Lets all operations that wait for this cause run again, in order of arrival.
    pub(super) fn wake(&mut self, cx: &mut Context, cause: &WakeCondition) {
        self.waiters.take(cause).into_iter().for_each(|operation| cx.notify(Notice::Retry(operation)));
    }

    pub(super) fn wake_all(&mut self, cx: &mut Context) {
        self.waiters.take_all().for_each(|operation| cx.notify(Notice::Retry(operation)));
    }

    /// Ends all operations that wait for this cause.
    pub(super) fn refuse(&mut self, cx: &mut Context, cause: &WakeCondition, error: &RequestError) {
        self.waiters.take(cause).into_iter().for_each(|operation| cx.notify(Notice::Refuse(operation, error.clone())));
    }
}

/// A reader has met a damaged record.
pub(super) fn report_damage(cx: &mut Context, damage: &RequestError) {
    cx.notify(Notice::Damaged);
    cx.report("CORRUPT_RECORD", [("reason", FieldValue::Text(damage.message.clone()))]);
}

pub(crate) fn no_topic(name: &str) -> RequestError {
    // The command line takes the name as it is.
    let command = match names::unescape(name) {
        raw if raw == name => format!(" (plimsoll topic create {name})"),
        raw if raw.contains(|c: char| c == '\'' || c.is_control()) => String::new(),
        raw => format!(" (plimsoll topic create '{raw}')"),
    };
    let message = format!("there is no topic {name}; create it first{command}");
    RequestError::new(Code::NoTopic, message)
}

/// For a request that names a topic, and is for one log.
pub(crate) fn several(name: &str, count: u32) -> RequestError {
    let message = format!(
        "topic {name} has {count} partitions, each with its own offsets and groups; name one of them: {name}#0 to {name}#{}",
        count - 1
    );
    RequestError::new(Code::BadName, message)
}

pub(super) fn no_partition(topic: &str, index: u32, count: u32) -> RequestError {
    if index >= count {
        return RequestError::new(Code::NoTopic, format!("topic {topic} has only the partitions 0 to {}", count - 1));
    }
    let message = format!(
        "partition {index} of topic {topic} is missing; if its deletion was interrupted, repeat that; otherwise restore a backup, or begin \
         it anew with ALTER @{topic} partitions={count}"
    );
    RequestError::new(Code::Corrupt, message)
}
