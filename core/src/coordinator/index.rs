//! Which commits and registrations each group has, and when it was last active. Their values are in the partitions. It
//! also has those of partitions that are set aside.

use crate::format::group_commit::CommitKey;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::sync::Arc;

/// The memory for a key, for a group in one topic, and for a group, each beside its name (P13).
pub(super) const KEY_BYTES: usize = 80;
const TOPIC_BYTES: usize = 64;
const GROUP_BYTES: usize = 120;

/// The commits and registrations of each Kafka group, and the time of its last activity.
#[derive(Default)]
pub(super) struct CommitIndex {
    keys: OrderedSet<CommitKey>,
    /// Each group that has a key, with the time of its last activity by the wall clock.
    active_ms: OrderedMap<Arc<str>, i64>,
    by_activity: OrderedSet<(i64, Arc<str>)>,
    memory: usize,
}

impl CommitIndex {
    pub(super) fn memory(&self) -> usize {
        self.memory
    }

    pub(super) fn contains(&self, key: &CommitKey) -> bool {
        self.keys.contains(key)
    }

    pub(super) fn groups(&self) -> impl Iterator<Item = &Arc<str>> {
        self.active_ms.keys()
    }

    /// `None`: the group has no key.
    pub(super) fn active_ms(&self, group: &str) -> Option<i64> {
        self.active_ms.get(group).copied()
    }

    /// The groups that were not active after this time, the longest idle first.
    pub(super) fn idle_since(&self, time_ms: i64) -> impl Iterator<Item = &Arc<str>> {
        self.by_activity.iter().take_while(move |(active_ms, _)| *active_ms <= time_ms).map(|(_, group)| group)
    }

    /// The keys of a group, by topic. A registration comes before the commits of its topic.
    pub(super) fn of_group(&self, group: &Arc<str>) -> impl Iterator<Item = &CommitKey> {
        let first = CommitKey { group: group.clone(), topic: Arc::default(), partition: None };
        self.keys.range(first..).take_while(move |key| key.group == *group)
    }

    /// The keys of a group in one topic.
    pub(super) fn of_topic(&self, group: &Arc<str>, topic: &Arc<str>) -> impl Iterator<Item = &CommitKey> {
        let key = |partition| CommitKey { group: group.clone(), topic: topic.clone(), partition };
        self.keys.range(key(None)..=key(Some(u32::MAX)))
    }

    /// Adds a key that was written at this time. Returns it with the names that the other keys of its group share.
    pub(super) fn insert(&mut self, mut key: CommitKey, time_ms: i64) -> CommitKey {
        match self.active_ms.get_key_value(&key.group) {
            Some((group, _)) => key.group = group.clone(),
            None => {
                self.memory += GROUP_BYTES + key.group.len();
                self.active_ms.insert(key.group.clone(), time_ms);
                self.by_activity.insert((time_ms, key.group.clone()));
            }
        }
        self.touch(&key.group, time_ms);
        let known = self.of_topic(&key.group, &key.topic).next().map(|other| other.topic.clone());
        match known {
            Some(topic) => key.topic = topic,
            None => self.memory += TOPIC_BYTES + key.topic.len(),
        }
        if self.keys.insert(key.clone()) {
            self.memory += KEY_BYTES;
        }
        key
    }

    pub(super) fn remove(&mut self, key: &CommitKey) {
        if !self.keys.remove(key) {
            return;
        }
        self.memory -= KEY_BYTES;
        if self.of_topic(&key.group, &key.topic).next().is_none() {
            self.memory -= TOPIC_BYTES + key.topic.len();
        }
        if self.of_group(&key.group).next().is_none() {
            self.memory -= GROUP_BYTES + key.group.len();
            let active_ms = self.active_ms.remove(&key.group).expect("it had a key");
            self.by_activity.remove(&(active_ms, key.group.clone()));
        }
    }

    /// The group was active at this time. Does nothing if it has no key.
    pub(super) fn touch(&mut self, group: &str, time_ms: i64) {
        let Some((group, &before_ms)) = self.active_ms.get_key_value(group) else { return };
        if before_ms < time_ms {
            let group = group.clone();
            self.by_activity.remove(&(before_ms, group.clone()));
            self.by_activity.insert((time_ms, group.clone()));
            self.active_ms.insert(group, time_ms);
        }
    }
}
