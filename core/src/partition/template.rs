//! Which work queues and ordered groups belong to a whole topic: those that all its partitions have, and the queues
//! that were created by the topic's name. The others keep their scope. This decides what a growth copies, and whether
//! it does harm.

use super::{Partition, Partitions};
use crate::api::{GroupCommand, QueueCommand, Request};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::names;
use crate::log::defaults;
use crate::operation::{HandlerOutcome, WakeCondition};
use crate::ordered::OrderedSet;
use crate::settings::{Change, Setting};
use crate::topic::{QueueTemplate, Template};
use alloc::format;
use alloc::vec::Vec;

impl Partitions {
    /// What a new partition of this topic gets. Settings are those of the first partition that has the queue.
    pub(crate) fn template(&self, cx: &Context, topic: &str) -> Template {
        let all: Vec<&Partition> = self.of_topic(topic).collect();
        let (mut template, mut taken) = (Template::default(), OrderedSet::new());
        for queue in all.iter().flat_map(|partition| partition.queues.by_name()) {
            cx.io.spend(meter::TOPIC);
            let (name, toml) = (queue.name(), queue.toml());
            if !taken.contains(name) && (toml.topic_begins.is_some() || all.iter().all(|it| it.queues.has(name))) {
                taken.insert(name);
                template.queues.push(QueueTemplate { name: toml.name_in(name).into(), settings: toml.queue });
            }
        }
        for name in all.iter().take(1).flat_map(|first| first.groups.by_name().keys()) {
            cx.io.spend(all.len() as u64 * meter::TOPIC);
            // Also one without a file: its consumer may acknowledge what it has fetched before the growth.
            if all.iter().all(|partition| partition.groups.by_name().contains_key(name)) {
                taken.insert(name);
                template.groups.push(name.clone());
            }
        }
        for name in taken {
            let has_it = |it: &&&Partition| it.queues.has(name) || it.groups.by_name().contains_key(name);
            if all.iter().filter(has_it).all(|partition| partition.topic.is_paused(name)) {
                template.paused.insert(name.into());
            }
        }
        template
    }

    /// Fails if this change adds partitions while a key must stay in its own. Compaction and `order=key` work within a
    /// partition, and after a growth most keys go to another one.
    pub(crate) fn check_keys_can_move(&self, cx: &Context, topic: &str, change: &Change) -> Result<(), RequestError> {
        let Some(first) = self.of_topic(topic).next() else { return Ok(()) };
        let settings = change.apply(first.toml().settings);
        if settings.partitions() <= first.count() {
            return Ok(());
        }
        let refused = |harm: &str| {
            let message = format!(
                "topic {topic} was not changed, because more partitions would move its keys: {harm}, or force the \
                 growth"
            );
            Err(RequestError::new(Code::BadRequest, message))
        };
        let is_compacted = defaults::policy(topic, &settings, &cx.config).get(Setting::Compact) > 0;
        for partition in self.of_topic(topic) {
            cx.io.spend(meter::TOPIC);
            let log = partition.log();
            if is_compacted && log.start() < log.next() {
                return refused(
                    "compaction would never remove their old values; export it and import into a new topic",
                );
            }
            for queue in
                partition.queues.by_name().filter(|queue| queue.settings().key_rules().ordering_setting().is_some())
            {
                let jobs = queue.status(cx, &partition.topic);
                // A queue does not count jobs that are not durable yet, or wait for a transaction.
                if jobs.ready + jobs.pending + jobs.scheduled + jobs.blocked > 0 || log.decided_end() < log.next() {
                    let name = jobs.group;
                    return refused(&format!("new jobs of {name} would overtake unfinished ones; let those finish"));
                }
            }
        }
        Ok(())
    }

    /// While a topic grows, the requests that would change its template wait.
    pub(crate) fn set_growing(&mut self, topic: &str, is_growing: bool) {
        for id in self.of_topic(topic).map(Partition::id).collect::<Vec<_>>() {
            self.get_mut(id).expect("just found").topic.is_growing = is_growing;
        }
    }
}

impl Partition {
    /// Whether none of its settings, pauses and work queues is being changed.
    pub(crate) fn has_stable_template(&self) -> bool {
        self.alterations.are_settled()
            && !self.queues.is_creating()
            && !self.queues.all().any(|it| it.settings().is_storing())
    }

    /// The wait for a request that the new partitions of a growing topic would miss.
    #[inline]
    pub(super) fn wait_for_growth(&self, request: &Request) -> Option<HandlerOutcome> {
        if !self.topic.is_growing {
            return None;
        }
        let changes_template = match request {
            Request::Queue { command: QueueCommand::Configure { .. }, .. }
            | Request::Group { command: GroupCommand::Pause { .. }, .. }
            | Request::Group { command: GroupCommand::DeleteGroup, .. } => true,
            Request::Queue { group, command: QueueCommand::Open { .. }, .. }
            | Request::Queue { group, command: QueueCommand::Reserve { .. }, .. } => {
                !self.queues.has(&names::folder(group))
            }
            Request::Group { group, command: GroupCommand::Fetch { .. }, .. }
            | Request::Group { group, command: GroupCommand::Seek { .. }, .. } => {
                !self.has_group(&names::folder(group))
            }
            _ => false,
        };
        changes_template.then(|| self.end_of_growth())
    }

    pub(super) fn end_of_growth(&self) -> HandlerOutcome {
        HandlerOutcome::wait([WakeCondition::Topic(names::folder(self.topic_name()).into())])
    }
}
