//! Which logs such as `orders#3.dead` exist. They outlive their topic, so its partitions don't tell.

use crate::format::{layout, names};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::string::String;

/// No topic has a partition with this index or a higher one.
const INDEX_END: u32 = 1024;

/// By the escaped name that stands for all of one topic: `orders.dead`.
#[derive(Default)]
pub(crate) struct DeadLetterLogs(OrderedMap<String, Indexes>);

#[derive(Default)]
struct Indexes {
    logs: OrderedSet<u32>,
    /// Where `orders#3` is a topic of its own. Its dead letters have other rights, and must not be reached.
    foreign: OrderedSet<u32>,
}

impl DeadLetterLogs {
    /// A topic with this escaped name was added or removed. It may be quarantined.
    pub(crate) fn track_topic(&mut self, name: &str, exists: bool) {
        let origin = layout::origin_of_dead_letters(name);
        let Some((topic, index @ ..INDEX_END)) = names::split_partition(origin.unwrap_or(name)) else { return };
        let all = layout::dead_letters(topic);
        let indexes = self.0.entry(all.clone()).or_default();
        let set = if origin.is_some() { &mut indexes.logs } else { &mut indexes.foreign };
        if exists {
            set.insert(index);
        } else {
            set.remove(&index);
        }
        if indexes.logs.is_empty() && indexes.foreign.is_empty() {
            self.0.remove(&all);
        }
    }

    /// The names that stand for at least one such log.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter(|(_, indexes)| !indexes.logs.is_empty()).map(|(name, _)| name.as_str())
    }

    /// The index after the last log that an earlier topic has left, from the index `from` on. Also returns the name.
    pub(super) fn end_of_earlier(&self, name: &str, from: u32) -> Option<(&str, u32)> {
        let (name, indexes) = self.0.get_key_value(name)?;
        let end = indexes.foreign.range(from..).next().copied().unwrap_or(u32::MAX);
        Some((name, indexes.logs.range(from..end).next_back()? + 1))
    }
}
