//! Finds the partitions of a topic, and tells each what its [`Topic`] says.

use super::topic::{PartitionPosition, no_partition};
use super::{Partition, Partitions};
use crate::api::{Content, Publish, TopicPartition};
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::frame::log_number;
use crate::format::names;
use crate::io::PartitionId;
use crate::topic::{Topic, TopicDescription};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

impl Partition {
    /// How many partitions its topic has.
    pub(crate) fn count(&self) -> u32 {
        self.topic.part.as_ref().map_or(1, |part| part.topic.count())
    }

    pub(crate) fn index(&self) -> u32 {
        self.topic.part.as_ref().map_or(0, |part| part.index)
    }

    /// The escaped name of its topic.
    pub(crate) fn topic_name(&self) -> &str {
        self.topic.topic_name()
    }

    /// Tells its topic from an earlier one of that name. Clients may know it.
    pub(crate) fn topic_number(&self) -> u64 {
        log_number(&self.topic.part.as_ref().map_or_else(|| self.toml().topic_id(), |part| part.topic.id))
    }

    /// What its own file says about its topic.
    pub(crate) fn description(&self) -> TopicDescription {
        TopicDescription::of(self.topic_name(), self.toml())
    }

    /// If it was found by the name of a topic with several partitions: their number.
    #[inline]
    pub(crate) fn stands_for_several(&self, name: &str) -> Option<u32> {
        self.topic.part.as_ref().filter(|part| part.index == 0 && part.name != name).map(|_| self.count())
    }

    fn set_part(&mut self, cx: &mut Context, part: PartitionPosition) {
        if self.topic.part.as_ref() != Some(&part) {
            self.topic.part = Some(part);
            self.reconfigure(cx);
            // Who waits under the name of the topic has to learn that there are more partitions.
            self.topic.wake_all(cx);
        }
    }
}

impl Partitions {
    /// Adds a topic with several partitions, or gives it other settings or more partitions. They must have their names.
    pub(crate) fn set_topic(&mut self, cx: &mut Context, description: TopicDescription) {
        let find = |index| self.named(&description.folder(index)).map(Partition::id);
        let ids = (0..description.count()).map(find).collect();
        let groups = self.of_topic(&description.name).next().map(|first| first.topic_groups().clone());
        let shared = Rc::new(description.clone());
        let topic = Topic::new(description, ids, groups.unwrap_or_default());
        for (index, id) in topic.served() {
            let partition = self.get_mut(id).expect("just found");
            partition.share_topic_groups(cx, topic.kafka_groups());
            partition.set_part(
                cx,
                PartitionPosition { name: names::partition(topic.name(), index), index, topic: shared.clone() },
            );
        }
        self.topics.insert(topic);
    }

    /// The served partitions of the topic with this name, by index.
    pub(crate) fn of_topic(&self, name: &str) -> impl Iterator<Item = &Partition> + use<'_> {
        let topic = self.topics.named(name);
        let only = if topic.is_none() { self.named(name).filter(|it| it.topic.part.is_none()) } else { None };
        topic.into_iter().flat_map(Topic::served).filter_map(|(_, id)| self.get(id)).chain(only)
    }

    /// From now on no request finds this topic. Returns its partitions.
    pub(crate) fn unname_topic(&mut self, name: &str) -> Vec<PartitionId> {
        let ids: Vec<PartitionId> = self.of_topic(name).map(Partition::id).collect();
        ids.iter().for_each(|id| self.unname(*id));
        self.topics.remove(name);
        ids
    }

    /// The first served partition of the topic with this name. Fails for the name of a partition.
    pub(crate) fn topic(&self, name: &str) -> Result<&Partition, RequestError> {
        if let Some(first) = self.of_topic(name).next() {
            return Ok(first);
        }
        let one = self.named(name).ok_or_else(|| self.missing(name))?;
        let message = format!("{0}#{1} is only a partition; name its topic, {0}", one.topic_name(), one.index());
        Err(RequestError::new(Code::BadName, message))
    }

    /// Partition 0 of the topic with this name, whose file decides its settings.
    pub(crate) fn first_of(&self, name: &str) -> Result<&Partition, RequestError> {
        Some(self.topic(name)?).filter(|it| it.index() == 0).ok_or_else(|| self.missing(name))
    }

    /// A partition by its topic and its index.
    pub(crate) fn at(
        &mut self,
        TopicPartition { topic: name, index }: &TopicPartition,
    ) -> Result<&mut Partition, RequestError> {
        let id = match self.topics.named(name) {
            Some(topic) => topic.partition(*index).ok_or_else(|| self.missing(&names::partition(name, *index)))?,
            None if *index == 0 => self.topic(name)?.id(),
            None => self.dead_letters_at(name, *index)?,
        };
        Ok(self.get_mut(id).expect("just found"))
    }

    #[cold]
    fn dead_letters_at(&self, name: &str, index: u32) -> Result<PartitionId, RequestError> {
        let count = self.count_for_kafka(name)?;
        if index >= count {
            return Err(no_partition(name, index, count));
        }
        self.topic(&names::log_for_kafka(name, index, count)).map(Partition::id)
    }

    /// How many partitions [`Partitions::at`] has for this topic. Each log of `orders.dead` is one.
    pub(crate) fn count_for_kafka(&self, name: &str) -> Result<u32, RequestError> {
        Ok(self.topic(name)?.count() + self.topics.dead_letter_sources(name))
    }

    /// For `orders#3.dead`: the partition of `orders.dead` that is the same log.
    pub(crate) fn alias_for_kafka(&self, log: &str) -> Option<TopicPartition> {
        let (topic, index) = self.topics.place_of_dead_letters(log)?;
        Some(TopicPartition { topic: topic.into(), index: index + 1 })
    }

    /// The log that answers SETTINGS for this name.
    pub(crate) fn with_settings_of(&self, name: &str) -> Option<PartitionId> {
        let of_letters = || self.topics.with_dead_letters(name)?.dead_letter_logs().find_map(|log| self.named(&log));
        self.named(name).or_else(|| self.of_topic(name).next()).or_else(of_letters).map(Partition::id)
    }

    /// Fails if one of the several partitions of this topic is quarantined.
    pub(crate) fn check_undamaged(&self, name: &str) -> Result<(), RequestError> {
        let Some(topic) = self.topics.named(name) else { return Ok(()) };
        let damaged = topic.unserved().find(|index| self.is_quarantined(topic, *index));
        damaged.map_or(Ok(()), |index| Err(self.missing(&names::partition(name, index))))
    }

    /// Fails if a topic lacks a partition that no list shows as quarantined.
    pub(crate) fn check_none_missing(&self) -> Result<(), RequestError> {
        for topic in self.topics.iter() {
            if let Some(index) = topic.unserved().find(|index| !self.is_quarantined(topic, *index)) {
                return Err(no_partition(topic.name(), index, topic.count()));
            }
        }
        Ok(())
    }

    fn is_quarantined(&self, topic: &Topic, index: u32) -> bool {
        self.quarantined().contains_key(&topic.description().folder(index))
    }

    /// The name of the partition for a publish that names only its topic. A key goes where Kafka's Java client would send it. A publish
    /// with an id goes where a repeat will look for it (P16).
    #[cold]
    pub(crate) fn choose(
        &mut self,
        topic: &str,
        count: u32,
        priority: u32,
        publish: &Publish,
    ) -> Result<String, RequestError> {
        // A repeat may name another priority, or come after a growth.
        if let Some(index) = self.partition_with_id(topic, publish) {
            return Ok(names::partition(topic, index));
        }
        if self.priorities_of(topic) > 0 {
            return Ok(names::partition(topic, priority));
        }
        let of_key = |key: &[u8]| (murmur2(key) & i32::MAX as u32) % count;
        let mut indexes: Vec<u32> = match &publish.content {
            Content::Message { attributes, .. } => attributes.key.as_deref().map(of_key).into_iter().collect(),
            Content::Batch(batch) | Content::Single(batch) => batch.keys().map(of_key).collect(),
        };
        indexes.dedup();
        let index = match (&indexes[..], publish.id) {
            ([index], _) => *index,
            ([], Some((producer, sequence))) => of_key(&(producer ^ u64::from(sequence)).to_be_bytes()),
            ([], None) => {
                self.turn = self.turn.wrapping_add(1);
                of_key(&self.turn.to_be_bytes())
            }
            _ => {
                let message = format!(
                    "a batch is stored in one log, but its keys belong to several partitions of topic {topic}; nothing was stored; send \
                     the messages one by one"
                );
                return Err(RequestError::new(Code::BadRequest, message));
            }
        };
        Ok(names::partition(topic, index))
    }
}

/// MurmurHash2 with the seed that Kafka uses.
fn murmur2(bytes: &[u8]) -> u32 {
    const FACTOR: u32 = 0x5bd1_e995;
    let (words, rest) = bytes.as_chunks();
    let mut hash = words.iter().fold(0x9747_b28c ^ bytes.len() as u32, |hash, word| {
        let word = u32::from_le_bytes(*word).wrapping_mul(FACTOR);
        hash.wrapping_mul(FACTOR) ^ (word ^ word >> 24).wrapping_mul(FACTOR)
    });
    if !rest.is_empty() {
        hash = (hash ^ rest.iter().rev().fold(0, |word, byte| word << 8 | u32::from(*byte))).wrapping_mul(FACTOR);
    }
    hash = (hash ^ hash >> 13).wrapping_mul(FACTOR);
    hash ^ hash >> 15
}

#[cfg(test)]
mod tests {
    /// The values of Kafka's `Utils.murmur2`.
    #[test]
    fn keys_are_hashed_as_in_kafka() {
        for (key, hash) in [("21", -973_932_308), ("foobar", -790_332_482), ("abc", 479_470_107)] {
            assert_eq!(super::murmur2(key.as_bytes()) as i32, hash);
        }
    }
}
