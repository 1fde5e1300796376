//! Topics: which partitions are one topic, and what they have in common.
//!
//! A topic with one partition is that partition, and has no entry here. For the others, the `topic.toml` of partition 0
//! decides the settings and the number of partitions. Every other partition stores a copy, so that damage to one harms
//! no other.
//!
//! Architecture invariant: nothing here does I/O or knows a partition's state. `broker/catalogue/` makes the changes.

pub(crate) mod assembly;
mod dead_letters;
mod template;

pub(crate) use template::{QueueTemplate, Template};

use crate::format::frame::LogId;
use crate::format::topic_file::{PartitionOf, TopicToml};
use crate::format::{layout, names};
use crate::io::PartitionId;
use crate::kafka_configs::KafkaConfigs;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::settings::{Setting, Settings};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::RefCell;
use dead_letters::DeadLetterLogs;

/// Kafka's groups that have a commit in any partition of a topic, are registered for it, or whose members have
/// partitions of it. Its partitions share the set.
pub(crate) type TopicGroups = Rc<RefCell<OrderedSet<Arc<str>>>>;

/// What the files say about a topic.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct TopicDescription {
    /// The log id with which partition 0 was created.
    pub(crate) id: LogId,
    /// Escaped.
    pub(crate) name: String,
    /// They include the number of partitions.
    pub(crate) settings: Settings,
    pub(crate) kafka_configs: KafkaConfigs,
}

impl TopicDescription {
    /// What the file of a partition says about the topic with this escaped name.
    pub(crate) fn of(name: &str, toml: &TopicToml) -> TopicDescription {
        TopicDescription {
            id: toml.topic_id(),
            name: name.into(),
            settings: toml.settings,
            kafka_configs: toml.kafka_configs.clone(),
        }
    }

    pub(crate) fn count(&self) -> u32 {
        self.settings.partitions()
    }

    /// How many priorities it has. 0: none. A repair can leave the setting with another number than the partitions.
    pub(crate) fn priorities(&self) -> u32 {
        if self.settings.get(Setting::Priorities) > Some(0) { self.count() } else { 0 }
    }

    /// The escaped name under which a partition is stored. Partition 0 has that of the topic, so growth renames
    /// nothing.
    pub(crate) fn stored_name(&self, index: u32) -> String {
        if index == 0 { self.name.clone() } else { names::partition(&self.name, index) }
    }

    pub(crate) fn folder(&self, index: u32) -> String {
        names::folder(&self.stored_name(index)).into()
    }

    /// The names that the dead-letter logs of its partitions have, if they exist.
    pub(crate) fn dead_letter_logs(&self) -> impl Iterator<Item = String> {
        (0..self.count()).map(|index| layout::dead_letters(&names::partition(&self.name, index)))
    }

    /// What the `topic.toml` of a partition has to say. `own` has what belongs to the partition alone.
    pub(crate) fn toml(&self, index: u32, own: TopicToml) -> TopicToml {
        let partition = Some(PartitionOf { topic_id: self.id, index });
        let kafka_configs = self.kafka_configs.clone();
        TopicToml { partition, settings: self.settings, kafka_configs, ..own }.named(&self.stored_name(index))
    }
}

/// A topic with several partitions.
pub(crate) struct Topic {
    description: TopicDescription,
    /// By index. `None`: it is damaged or missing.
    partitions: Vec<Option<PartitionId>>,
    kafka_groups: TopicGroups,
    /// The escaped name that stands for all its dead-letter logs.
    dead_letters: String,
}

impl Topic {
    pub(crate) fn new(
        description: TopicDescription,
        partitions: Vec<Option<PartitionId>>,
        groups: TopicGroups,
    ) -> Topic {
        assert!(partitions.len() > 1 && partitions.len() == description.count() as usize);
        Topic { dead_letters: layout::dead_letters(&description.name), description, partitions, kafka_groups: groups }
    }

    pub(crate) fn description(&self) -> &TopicDescription {
        &self.description
    }

    pub(crate) fn name(&self) -> &str {
        &self.description.name
    }

    pub(crate) fn count(&self) -> u32 {
        self.partitions.len() as u32
    }

    pub(crate) fn dead_letters(&self) -> &str {
        &self.dead_letters
    }

    pub(crate) fn kafka_groups(&self) -> &TopicGroups {
        &self.kafka_groups
    }

    /// `None`: it has no such partition, or does not serve it.
    pub(crate) fn partition(&self, index: u32) -> Option<PartitionId> {
        *self.partitions.get(index as usize)?
    }

    /// The partitions that are served, with their indexes.
    pub(crate) fn served(&self) -> impl Iterator<Item = (u32, PartitionId)> {
        (0..).zip(&self.partitions).filter_map(|(index, id)| Some((index, (*id)?)))
    }

    /// The indexes of the partitions that are damaged or missing.
    pub(crate) fn unserved(&self) -> impl Iterator<Item = u32> {
        (0..self.count()).filter(|index| self.partition(*index).is_none())
    }

    pub(crate) fn dead_letter_logs(&self) -> impl Iterator<Item = String> {
        self.description.dead_letter_logs()
    }
}

/// The topics with several partitions, by their folders. Only this type reads an address such as `orders#3`.
#[derive(Default)]
pub(crate) struct Topics {
    by_folder: OrderedMap<String, Topic>,
    pub(crate) dead_letter_logs: DeadLetterLogs,
}

impl Topics {
    pub(crate) fn insert(&mut self, topic: Topic) {
        self.by_folder.insert(topic.description.folder(0), topic);
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.by_folder.remove(&*names::folder(name));
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Topic> {
        self.by_folder.values()
    }

    pub(crate) fn named(&self, name: &str) -> Option<&Topic> {
        self.by_folder.get(&*names::folder(name))
    }

    /// The topic and the index in `orders#3`. The topic may have fewer partitions.
    pub(crate) fn addressed(&self, name: &str) -> Option<(&Topic, u32)> {
        let (topic, index) = names::split_partition(name)?;
        Some((self.named(topic)?, index))
    }

    /// The topic for whose dead letters `orders.dead` stands.
    pub(crate) fn with_dead_letters(&self, name: &str) -> Option<&Topic> {
        self.named(layout::origin_of_dead_letters(name)?)
    }

    /// For how many logs from `orders#0.dead` on `orders.dead` stands, beside its own. Some may not exist yet.
    pub(crate) fn dead_letter_sources(&self, name: &str) -> u32 {
        self.all_dead_letters(name).map_or(0, |(_, sources)| sources)
    }

    fn all_dead_letters(&self, name: &str) -> Option<(&str, u32)> {
        let current = self.with_dead_letters(name).map(|topic| (topic.dead_letters.as_str(), topic.count()));
        self.dead_letter_logs.end_of_earlier(name, current.map_or(0, |(_, count)| count)).or(current)
    }

    /// `orders.dead` and 3 for `orders#3.dead`, if there is or was such a partition.
    pub(crate) fn place_of_dead_letters(&self, log: &str) -> Option<(&str, u32)> {
        let (topic, index) = names::split_partition(layout::origin_of_dead_letters(log)?)?;
        let (name, sources) = self.all_dead_letters(&layout::dead_letters(topic))?;
        (index < sources).then_some((name, index))
    }

    /// `orders` and 3 for `orders#3`, if there is such a partition, and the same for dead letters.
    pub(crate) fn place_of(&self, name: &str) -> Option<(&str, u32)> {
        if layout::is_of_dead_letters(name) {
            return self.place_of_dead_letters(name);
        }
        if self.by_folder.is_empty() {
            return None;
        }
        let (topic, index) = self.addressed(name).filter(|(topic, index)| *index < topic.count())?;
        Some((topic.name(), index))
    }

    /// The name by which requests reach the log in this folder, also if it is not served.
    pub(crate) fn address_of(&self, folder: &str) -> String {
        self.by_folder.get(folder).map_or_else(|| folder.into(), |topic| names::partition(topic.name(), 0))
    }

    /// The topic whose rights hold for this name.
    pub(crate) fn topic_of<'a>(&'a self, name: &'a str) -> &'a str {
        self.place_of(name).map_or(name, |(topic, _)| topic)
    }
}
