//! When `__consumer_offsets` is another name of the log of commits (`broker/consumer_offsets.rs`).

use super::Partitions;
use crate::api::TopicPartition;
use crate::format::layout::{CONSUMER_OFFSETS, KAFKA_COMMITS};
use alloc::borrow::Cow;

impl Partitions {
    /// Whether this name stands for the commits. It does not if a user has filled a topic of that name.
    #[inline]
    pub(crate) fn is_offsets_alias(&self, name: &str) -> bool {
        name == CONSUMER_OFFSETS && !self.has_own_offsets_topic()
    }

    /// The partition for which a commit is stored. A group has one commit for both names of the log of commits.
    #[inline]
    pub(crate) fn without_offsets_alias<'a>(&self, place: &'a TopicPartition) -> Cow<'a, TopicPartition> {
        if self.is_offsets_alias(&place.topic) {
            return Cow::Owned(TopicPartition { topic: KAFKA_COMMITS.into(), index: place.index });
        }
        Cow::Borrowed(place)
    }

    #[cold]
    fn has_own_offsets_topic(&self) -> bool {
        let is_its_folder = |folder: &str| self.topics().topic_of(folder) == CONSUMER_OFFSETS;
        self.of_topic(CONSUMER_OFFSETS).any(|partition| partition.log().next().0 > 0)
            || self.quarantined().keys().any(|folder| is_its_folder(folder))
    }
}
