//! An XREADGROUP that names several priorities of a topic gets only the highest that has a job (P28).

use super::RunningCommand;
use super::words::StreamGroup;
use crate::api::{command, name_of};
use crate::format::names;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::vec::Vec;

impl RunningCommand {
    /// Takes streams with their places in the command, and returns the places of those that have to wait.
    pub(super) async fn outranked<'a>(
        &self,
        streams: impl Iterator<Item = (usize, &'a StreamGroup)>,
    ) -> OrderedSet<usize> {
        let mut by_topic: OrderedMap<&str, Vec<(u32, usize, &StreamGroup)>> = OrderedMap::new();
        for (place, group) in streams {
            if let Some((topic, index)) = names::split_partition(name_of(&group.key.topic)) {
                by_topic.entry(topic).or_default().push((index, place, group));
            }
        }
        let mut outranked = OrderedSet::new();
        for mut partitions in by_topic.into_values() {
            partitions.sort_unstable_by_key(|(index, ..)| *index);
            while let Some((_, _, highest)) = partitions.pop().filter(|_| !partitions.is_empty()) {
                let (topic, queue) = highest.parts();
                // The read reports errors.
                match self.client.call(command::Outranks { topic, queue }).await.unwrap_or(Some(false)) {
                    None => break,
                    Some(false) => {}
                    Some(true) => outranked.extend(partitions.drain(..).map(|(_, place, _)| place)),
                }
            }
        }
        outranked
    }
}
