//! The logs that one name stands for: the partitions of `shop`, or all dead-letter logs of `shop.dead`.

use super::queue::{check_effect, check_settings};
use super::queues::{QueueCreation, no_queue};
use super::{Partition, Partitions};
use crate::api::{NewQueue, PartitionName, QueueScope, Reply};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::{layout, names};
use crate::io::PartitionId;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::ordered::OrderedMap;
use crate::topic::Topic;
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// How many partitions replace a small file for one request at the same time.
pub(super) const FILES_AT_ONCE: usize = 32;

/// The logs that one name stands for. The set is valid until the next operation.
pub(crate) struct LogSet {
    /// At first in the order of their indexes.
    pub(super) members: Vec<LogSetMember>,
    /// Dead-letter logs are created on demand, so there may be none, and more can follow at any time.
    pub(super) is_of_dead_letters: bool,
    pub(super) has_priorities: bool,
}

pub(super) struct LogSetMember {
    pub(super) index: u32,
    /// The error is the name of a log that is quarantined or missing.
    pub(super) id: Result<PartitionId, String>,
}

impl LogSet {
    pub(crate) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    pub(crate) fn names(&self, partitions: &Partitions) -> Vec<PartitionName> {
        self.members.iter().map(|member| member.name(partitions)).collect()
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = PartitionId> {
        self.members.iter().filter_map(|member| member.id.as_ref().ok().copied())
    }

    pub(super) fn served<'a>(&self, partitions: &'a Partitions) -> impl Iterator<Item = &'a Partition> {
        self.ids().filter_map(|id| partitions.get(id))
    }

    /// Where a work queue begins in each partition, if it was created by the name of their topic.
    pub(super) fn topic_begins(&self, partitions: &Partitions, group: &str) -> Option<Arc<[u64]>> {
        self.served(partitions).find_map(|partition| partition.queues.toml_of(group)?.topic_begins.clone())
    }

    pub(crate) fn has_queue(&self, partitions: &Partitions, group: &str) -> bool {
        self.served(partitions).any(|partition| partition.queues.has(group) || partition.queues.is_changing(group))
    }

    pub(crate) fn put_logs_with_queue_first(&mut self, partitions: &Partitions, group: &str) {
        let has_queue = |id: &PartitionId| partitions.get(*id).is_some_and(|partition| partition.queues.has(group));
        self.members.sort_by_cached_key(|member| !member.id.as_ref().is_ok_and(has_queue));
    }

    /// The outcome of a RESERVE whose worker has to finish its jobs first (`queue/lone_jobs.rs`).
    pub(crate) fn pause_for_lone_job(
        &self,
        cx: &Context,
        partitions: &Partitions,
        op: &Operation,
        group: &str,
        wait_ms: u64,
    ) -> Option<HandlerOutcome> {
        let queues = || self.served(partitions).filter_map(|it| Some((it.queues.find(group)?, &it.topic)));
        let worker = op.caller.usage().worker;
        queues().find(|(queue, topic)| queue.has_lone_jobs() || queue.is_lone_job_due(cx, topic, worker, false))?;
        // A lone job of a lower priority does not come next, so a pause for it would be in vain.
        let with_job = queues().filter(|(queue, topic)| self.has_priorities && queue.has_job_for(cx, topic, worker));
        let highest = with_job.filter_map(|(_, topic)| topic.priority()).max();
        let is_due = queues()
            .any(|(queue, topic)| topic.priority() >= highest && queue.is_lone_job_due(cx, topic, worker, false));
        queues().map(|(queue, _)| queue.worker_load(cx, &op.caller, op.received)).max()?.pause(cx, op, is_due, wait_ms)
    }

    /// What to wait for, as long as a log is deleting this work queue.
    pub(crate) fn deletion_of(&self, partitions: &Partitions, group: &str) -> Option<WakeCondition> {
        let last = self.served(partitions).filter(|partition| partition.queues.is_being_deleted(group)).last()?;
        Some(WakeCondition::Queue(last.id(), group.into()))
    }

    /// Fails if this is the name of a work queue, so that no ordered group takes it in the other partitions.
    pub(crate) fn check_not_queue(&self, partitions: &Partitions, group: &str) -> Result<(), RequestError> {
        self.served(partitions).try_for_each(|partition| partition.check_not_queue(group))
    }
}

impl LogSetMember {
    pub(super) fn name(&self, partitions: &Partitions) -> PartitionName {
        let name = match &self.id {
            Ok(id) => partitions.get(*id).expect("it is in the set").full_name(),
            Err(name) => name,
        };
        PartitionName { name: name.into(), index: self.index }
    }
}

impl Partitions {
    /// `None`: the name stands for one log, or for none.
    pub(crate) fn log_set(&self, name: &str) -> Option<LogSet> {
        let member = |name: String, index| LogSetMember { index, id: self.named(&name).map(Partition::id).ok_or(name) };
        if let Some(topic) = self.topics.named(name) {
            let id = |index| topic.partition(index).ok_or_else(|| names::partition(name, index));
            let members = (0..topic.count()).map(|index| LogSetMember { index, id: id(index) }).collect();
            let has_priorities = topic.description().priorities() > 0;
            return Some(LogSet { members, is_of_dead_letters: false, has_priorities });
        }
        let topic = name.strip_suffix(names::DEAD_SUFFIX)?;
        let count = Some(self.topics.dead_letter_sources(name)).filter(|count| *count > 0)?;
        let mut members = Vec::from([member(name.into(), 0)]);
        members.extend((0..count).map(|index| member(layout::dead_letters(&names::partition(topic, index)), index)));
        members.retain(|member| match &member.id {
            Ok(_) => true,
            Err(name) => self.quarantined().contains_key(&*names::folder(name)),
        });
        Some(LogSet { members, is_of_dead_letters: true, has_priorities: false })
    }

    /// The logs that a name stands for, as far as they are served.
    pub(crate) fn logs_of(&self, name: &str) -> Vec<&Partition> {
        match self.log_set(name) {
            Some(set) => set.served(self).collect(),
            None => self.named(name).into_iter().collect(),
        }
    }

    /// The number of partitions, if this is the name of a topic that has several.
    pub(crate) fn count_if_several(&self, name: &str) -> Option<u32> {
        self.topics.named(name).map(Topic::count)
    }

    /// The name of the set that has this log, with the log's index. `None`: it belongs to a plain topic.
    pub(crate) fn set_of(&self, log: &str) -> Option<PartitionName> {
        let of_partition = |name: &str| {
            if let Some(partition) = self.named(name) {
                let place = || PartitionName { name: partition.topic_name().into(), index: partition.index() };
                return (partition.count() > 1).then(place);
            }
            let (topic, index) = self.topics.addressed(name).or_else(|| Some((self.topics.named(name)?, 0)))?;
            (index < topic.count()).then(|| PartitionName { name: topic.name().into(), index })
        };
        of_partition(log).or_else(|| {
            let own = || (self.topics.dead_letter_sources(log) > 0).then_some((log, 0));
            let (name, index) = self.topics.place_of_dead_letters(log).or_else(own)?;
            Some(PartitionName { name: name.into(), index })
        })
    }

    /// The name of the log that a position means.
    pub(crate) fn log_at(&self, name: &str, index: u32) -> Result<String, RequestError> {
        if self.count_if_several(name).is_some() {
            return self.partition_at(name, index);
        }
        // An earlier topic of this name may have had more partitions.
        if let Some(topic) = layout::origin_of_dead_letters(name)
            && index < self.topics.dead_letter_sources(name)
            && (index > 0 || self.named(name).is_none())
        {
            return Ok(layout::dead_letters(&names::partition(topic, index)));
        }
        if let Some(topic) = name.strip_suffix(names::DEAD_SUFFIX).filter(|it| self.count_if_several(it).is_some()) {
            return Ok(layout::dead_letters(&self.partition_at(topic, index)?));
        }
        self.named(name).ok_or_else(|| self.missing(name))?;
        match self.set_of(name).map_or(0, |set| set.index) {
            own if own == index => Ok(name.into()),
            own => Err(RequestError::new(Code::NoTopic, format!("{name} has only partition {own}, not {index}"))),
        }
    }

    /// A topic with such a name may exist beyond the last partition. It has its own rights, so it must not be reached.
    fn partition_at(&self, topic: &str, index: u32) -> Result<String, RequestError> {
        let last = self.count_if_several(topic).unwrap_or(1) - 1;
        if index > last {
            return Err(RequestError::new(Code::NoTopic, format!("topic {topic} has only the partitions 0 to {last}")));
        }
        Ok(names::partition(topic, index))
    }

    /// Begins to delete a work queue in all logs of a set, or returns the wait that has to come first. All lose its
    /// name in one step.
    pub(crate) fn delete_queue_in(
        &mut self,
        cx: &mut Context,
        set: &LogSet,
        group: &str,
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        if let Some(name) = set.members.iter().find_map(|member| member.id.as_ref().err()) {
            return Err(self.missing(name));
        }
        for partition in set.served(self) {
            partition.check_not_paused(group)?;
            if partition.topic.is_growing {
                return Ok(Some(partition.end_of_growth()));
            }
            if partition.queues.is_being_created(group) {
                return Ok(Some(HandlerOutcome::wait([WakeCondition::Queue(partition.id(), group.into())])));
            }
        }
        if let Some(wait) = self.clear_topic_begins(cx, set, group) {
            return Ok(Some(wait));
        }
        let had_finished_jobs = set.served(self).any(|partition| partition.has_finished_jobs(group));
        let first = set.served(self).find(|partition| partition.queues.has(group)).map(Partition::id);
        if let Some(first) = first.and_then(|id| self.get_mut(id)) {
            first.store_note_of_deletion(cx, group, had_finished_jobs);
        }
        for id in set.ids() {
            let partition = self.get_mut(id).expect("it is in the set");
            if partition.queues.has(group) {
                partition.queues.delete(cx, &mut partition.topic, group, None);
            }
        }
        Ok(None)
    }

    /// The wait that has to come before a work queue is deleted in this one log.
    pub(crate) fn prepare_queue_deletion(
        &mut self,
        cx: &mut Context,
        log: &str,
        group: &str,
    ) -> Option<HandlerOutcome> {
        let can_delete = |it: &&Partition| it.queues.has(group) && it.stands_for_several(log).is_none();
        let set = self.log_set(self.named(log).filter(can_delete)?.topic_name())?;
        self.clear_topic_begins(cx, &set, group)
    }

    /// Lets all partitions store that the creation of a work queue is over, and returns the wait for that. A crash in
    /// between changes nothing that a client can see.
    ///
    /// Crash story: power was lost when some partitions had deleted the queue. The next RESERVE took that for an
    /// interrupted creation, created the queue there again, and delivered finished jobs.
    fn clear_topic_begins(&mut self, cx: &mut Context, set: &LogSet, group: &str) -> Option<HandlerOutcome> {
        cx.io.spend(set.members.len() as u64 * meter::TOPIC);
        let mut causes = Vec::new();
        for id in set.ids() {
            let queues = &mut self.get_mut(id).expect("it is in the set").queues;
            if let Some(queue) = queues.named(group) {
                causes.extend(queue.clear_topic_begins(cx));
            } else if queues.is_being_created(group) {
                causes.push(WakeCondition::Queue(id, group.into()));
            }
            if causes.len() == FILES_AT_ONCE {
                break;
            }
        }
        causes.pop().map(|cause| HandlerOutcome::wait([cause]))
    }

    /// Begins to create a work queue in all logs of a set, and answers with its [`QueueScope`]. One that only some
    /// partitions have keeps that scope, unless it is to be extended.
    ///
    /// All logs are checked before the first creation begins, and all begin in one step. Otherwise a refusal or a lost
    /// connection would leave a queue with a smaller scope.
    pub(crate) fn create_queue_in(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        set: &LogSet,
        queue: &NewQueue,
    ) -> HandlerResult {
        cx.io.spend(set.members.len() as u64 * meter::TOPIC);
        let folder = &*names::folder(&queue.name);
        if let Some(changing) = set.served(self).filter(|partition| partition.queues.is_changing(folder)).last() {
            return Ok(HandlerOutcome::wait([WakeCondition::Queue(changing.id(), folder.into())]));
        }
        if let Some(growing) = set.served(self).find(|it| it.topic.is_growing && !it.queues.has(folder)) {
            return Ok(growing.end_of_growth());
        }
        let marked = set.topic_begins(self, folder);
        let created_ms = set.served(self).filter_map(|it| Some(it.queues.toml_of(folder)?.created_ms)).min();
        let existing = set.ids().find_map(|id| Some(self.get_mut(id)?.queues.named(folder)?.toml().queue));
        let adds_partitions = queue.extends || queue.is_repeated;
        // Otherwise an extension that finishes an interrupted creation would run the jobs from before the queue.
        let has_own_start = queue.extends && (queue.begins_at_end || !queue.offsets.is_empty());
        let creates = existing.is_none() || adds_partitions || marked.is_some() || set.is_of_dead_letters;
        let settings = existing.filter(|_| creates).unwrap_or(queue.settings);
        let (mut logs, mut lacking) = (OrderedMap::new(), Vec::new());
        let mut all_begins = Vec::new();
        for member in &set.members {
            let partition = match &member.id {
                Ok(id) => self.get_mut(*id).expect("it is in the set"),
                Err(name) if existing.is_none() || queue.extends => return Err(self.missing(name)),
                Err(_) => continue,
            };
            let stored = marked.as_ref().and_then(|offsets| offsets.get(member.index as usize)).copied().unwrap_or(0);
            // A repair or a takeover may have shortened the log, or begun it anew.
            let is_same_log =
                Offset(stored) <= partition.log().durable() && Some(partition.toml().created_ms) <= created_ms;
            let begins = match queue.offsets.get(partition.full_name()) {
                _ if marked.is_some() && !has_own_start && is_same_log => Offset(stored),
                // A dead-letter log that is younger than the queue has only letters that the queue must deliver.
                _ if existing.is_some() && !queue.extends => partition.log().start(),
                Some(offset) => partition.topic.check_durable(Offset(*offset))?,
                None if queue.begins_at_end => partition.log().decided_end(),
                None => partition.log().start(),
            };
            if let Some(existing) = partition.queues.find(folder) {
                logs.insert(partition.full_name().into(), existing.next().0);
            } else {
                if !creates {
                    continue;
                }
                partition.check_new_queue(cx, op, folder)?;
                if queue.extends && existing.is_none() {
                    return Err(no_queue(&partition.topic, folder));
                }
                lacking.push((partition.id(), begins));
            }
            check_settings(cx, &partition.topic, &settings)?;
            all_begins.push(partition.queues.toml_of(folder).map_or(begins.0, |toml| toml.begins));
        }
        check_effect(&queue.settings, &queue.settings)?;
        if existing.is_none() && op.caller.usage().creates_no_queue {
            self.check_queue_of_worker(cx, &Vec::from_iter(set.ids()), &queue.name, &lacking)?;
        }
        if let Some(wait) = self.pause_before_creation(cx, set, folder, &lacking)? {
            return Ok(wait);
        }
        let mut new_logs = OrderedMap::new();
        all_begins.truncate(all_begins.iter().rposition(|offset| *offset > 0).map_or(0, |last| last + 1));
        let topic_begins = marked.or_else(|| (!set.is_of_dead_letters).then(|| all_begins.into()));
        for (id, begins) in lacking {
            let creation = QueueCreation { begins, settings, topic_begins: topic_begins.clone() };
            let partition = self.get_mut(id).expect("it is in the set");
            partition.queues.create(cx, &partition.topic, op, &queue.name, creation, false);
            new_logs.insert(partition.full_name().into(), begins.0);
        }
        Ok(HandlerOutcome::Done(Reply::QueueScope(Box::new(QueueScope { logs, new_logs }))))
    }

    /// After a start, shows the paused groups that have no file. A pause is not theirs if any log of the set has such a
    /// work queue: see [`Partitions::pause_before_creation`].
    pub(crate) fn add_paused_groups(&mut self, cx: &mut Context) {
        let mut groups = Vec::new();
        for partition in self.all() {
            for name in partition.topic.toml.paused.iter().filter(|name| !partition.has_group(name)) {
                let set = self.set_of(partition.full_name()).and_then(|place| self.log_set(&place.name));
                if !set.is_some_and(|set| set.has_queue(self, name)) {
                    groups.push((partition.id(), name.clone()));
                }
            }
        }
        for (id, name) in groups {
            let partition = self.get_mut(id).expect("just found");
            partition.groups.add(cx, &partition.topic, &name, "");
        }
    }

    /// If a work queue is paused wherever it exists, stores that in the logs that are about to get it, and returns the
    /// wait for that. A crash in between leaves a pause without a queue, which RESUME ends too.
    fn pause_before_creation(
        &mut self,
        cx: &mut Context,
        set: &LogSet,
        group: &str,
        lacking: &[(PartitionId, Offset)],
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        let is_running = |partition: &Partition| partition.queues.has(group) && !partition.will_be_paused(group);
        if !set.has_queue(self, group) || set.served(self).any(is_running) {
            return Ok(None);
        }
        let mut causes = Vec::new();
        for (id, _) in lacking {
            let partition = self.get_mut(*id).expect("it is in the set");
            if !partition.topic.is_paused(group) && causes.len() < FILES_AT_ONCE {
                partition.store_pause(cx, group)?;
                causes.push(WakeCondition::Queue(*id, group.into()));
            }
        }
        Ok(causes.pop().map(|cause| HandlerOutcome::wait([cause])))
    }
}
