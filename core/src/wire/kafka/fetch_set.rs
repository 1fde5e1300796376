//! The partitions that a consumer fetches, and what its connection remembers of them between requests.
//!
//! A partition is *quiet* if the consumer is at its end, has been told its marks, and its watch has not fired since. A
//! fetch does not ask the broker about those. All others are *active*.

use crate::api::{Isolation, Watch, Watcher};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Index;

/// The memory for a partition beside its [`FetchEntry`]: its watch, and its places in maps and in the lists of a fetch.
const PARTITION_BYTES: usize = 320;
/// The memory for a topic beside its name.
const TOPIC_BYTES: usize = 320;

/// Where a partition is in its set. It is also the key of its watch.
pub(super) type FetchSlot = u32;

/// A topic as a request names it. Depending on the version, the id is 0 or the name is empty.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TopicKey {
    pub(super) id: u128,
    pub(super) name: String,
}

/// What a consumer asks of a partition.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct FetchPosition {
    pub(super) offset: u64,
    pub(super) bytes_max: usize,
    pub(super) leader_epoch: Option<u32>,
    /// Always that of the set.
    pub(super) isolation: Isolation,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct FetchMarks {
    pub(super) log_start: u64,
    pub(super) last_stable: u64,
    pub(super) high_watermark: u64,
}

/// One partition.
pub(super) struct FetchEntry {
    /// All entries of a topic share one allocation.
    pub(super) topic: Rc<TopicKey>,
    pub(super) index: i32,
    pub(super) position: FetchPosition,
    pub(super) watch: Watch,
    /// `None`: the partition may have changed since it was read, or it has an error.
    pub(super) marks: Option<FetchMarks>,
    /// What the consumer was told last. `None`: nothing, or an error.
    pub(super) reported: Option<FetchMarks>,
    /// A response has its partitions in this order.
    rank: u64,
    /// The partition that a request has named after this one. Clients keep their order, so this saves the search.
    successor: FetchSlot,
}

impl FetchEntry {
    pub(super) fn is_quiet(&self) -> bool {
        let FetchPosition { offset, isolation, .. } = self.position;
        let is_at_end = |marks: FetchMarks| {
            offset == marks.high_watermark
                || (isolation == Isolation::Committed && (marks.last_stable..marks.high_watermark).contains(&offset))
        };
        self.marks == self.reported && self.marks.is_some_and(is_at_end)
    }
}

/// The partitions that one consumer fetches, and what is remembered of them between its requests.
#[derive(Default)]
pub(super) struct FetchSet {
    entries: Vec<Option<FetchEntry>>,
    free: Vec<FetchSlot>,
    /// By topic and index. No topic is without partitions.
    slots: OrderedMap<Rc<TopicKey>, OrderedMap<i32, FetchSlot>>,
    active: OrderedSet<FetchSlot>,
    watcher: Watcher,
    isolation: Isolation,
    last_named: FetchSlot,
    next_rank: u64,
    topic_bytes: usize,
}

/// The partitions that a full fetch has named so far, each once.
pub(super) struct NamedPartitions {
    slots: Vec<FetchSlot>,
    first_rank: u64,
}

impl Index<FetchSlot> for FetchSet {
    type Output = FetchEntry;

    fn index(&self, slot: FetchSlot) -> &FetchEntry {
        self.get(slot).expect("the slot is in use")
    }
}

impl FetchSet {
    pub(super) fn len(&self) -> usize {
        self.entries.len() - self.free.len()
    }

    /// What it counts as the memory of its connection (P13).
    pub(super) fn memory(&self) -> usize {
        let slot_bytes = size_of::<Option<FetchEntry>>() + size_of::<FetchSlot>();
        self.entries.capacity() * slot_bytes + self.len() * PARTITION_BYTES + self.topic_bytes
    }

    pub(super) fn watcher(&self) -> &Watcher {
        &self.watcher
    }

    pub(super) fn isolation(&self) -> Isolation {
        self.isolation
    }

    pub(super) fn active(&self) -> &OrderedSet<FetchSlot> {
        &self.active
    }

    pub(super) fn active_in_order(&self) -> Vec<FetchSlot> {
        let mut slots = Vec::from_iter(self.active.iter().copied());
        slots.sort_by_key(|slot| self[*slot].rank);
        slots
    }

    // ---- what requests say ----

    /// Each request of a session has its own, which also holds for the partitions that it does not name.
    pub(super) fn set_isolation(&mut self, isolation: Isolation) {
        if core::mem::replace(&mut self.isolation, isolation) == isolation {
            return;
        }
        for slot in 0..self.entries.len() as FetchSlot {
            if self.get(slot).is_some() {
                self.change(slot, |entry| entry.position.isolation = isolation);
            }
        }
    }

    /// The form of a topic that [`FetchSet::update`] needs.
    pub(super) fn intern(&self, key: TopicKey) -> Rc<TopicKey> {
        let predicted = self.predicted().map(|(_, entry)| &entry.topic).filter(|topic| ***topic == key);
        let known = predicted.or_else(|| self.slots.get_key_value(&key).map(|(topic, _)| topic));
        known.cloned().unwrap_or_else(|| Rc::new(key))
    }

    /// Adds a partition, or changes its position.
    pub(super) fn update(&mut self, topic: &Rc<TopicKey>, index: i32, position: FetchPosition) -> FetchSlot {
        let slot = match self.predicted() {
            Some((slot, entry)) if entry.index == index && Rc::ptr_eq(&entry.topic, topic) => slot,
            _ => {
                let slot = self.find(topic, index).unwrap_or_else(|| self.add(topic, index, position));
                if let Some(Some(previous)) = self.entries.get_mut(self.last_named as usize) {
                    previous.successor = slot;
                }
                slot
            }
        };
        self.last_named = slot;
        if self[slot].position != position {
            self.change(slot, |entry| {
                // Only the broker can judge an epoch. Its own does not change while it runs.
                if entry.position.leader_epoch != position.leader_epoch {
                    entry.marks = None;
                }
                entry.position = position;
            });
        }
        slot
    }

    pub(super) fn find(&self, topic: &TopicKey, index: i32) -> Option<FetchSlot> {
        self.slots.get(topic)?.get(&index).copied()
    }

    pub(super) fn remove(&mut self, slot: FetchSlot) {
        let entry = self.entries[slot as usize].take().expect("the slot is in use");
        self.free.push(slot);
        self.active.remove(&slot);
        let of_topic = self.slots.get_mut(&entry.topic).expect("it has had this partition");
        of_topic.remove(&entry.index);
        if of_topic.is_empty() {
            self.slots.remove(&entry.topic);
            self.topic_bytes -= TOPIC_BYTES + entry.topic.name.len();
        }
    }

    /// Begins a request that names all its `count` partitions.
    pub(super) fn begin_full(&mut self, count: usize) -> NamedPartitions {
        // Free slots take memory too.
        if self.entries.len() > 4 * count + 64 {
            *self = FetchSet::default();
        }
        self.entries.reserve_exact(count.saturating_sub(self.entries.len()));
        // A partition that the request adds gets its rank before it is named, and must not count as named by that.
        NamedPartitions { slots: Vec::with_capacity(count), first_rank: self.next_rank + count as u64 }
    }

    pub(super) fn name(&mut self, named: &mut NamedPartitions, slot: FetchSlot) {
        let entry = self.entry_mut(slot);
        if entry.rank < named.first_rank {
            entry.rank = named.first_rank + named.slots.len() as u64;
            named.slots.push(slot);
        }
    }

    /// Removes the partitions that were not named, and returns the others in order.
    pub(super) fn end_full(&mut self, named: NamedPartitions) -> Vec<FetchSlot> {
        self.next_rank = named.first_rank + named.slots.len() as u64;
        if named.slots.len() < self.len() {
            for slot in 0..self.entries.len() as FetchSlot {
                if self.get(slot).is_some_and(|entry| entry.rank < named.first_rank) {
                    self.remove(slot);
                }
            }
        }
        named.slots
    }

    // ---- what the broker says, and what responses have said ----

    /// Forgets the marks of the partitions whose watches have fired, and returns those.
    pub(super) fn take_changes(&mut self) -> Vec<FetchSlot> {
        let mut changed = self.watcher.take_fired();
        changed.retain(|slot| self.get(*slot).is_some());
        for slot in &changed {
            self.set_marks(*slot, None);
        }
        changed
    }

    pub(super) fn forget_all_marks(&mut self) {
        for slot in 0..self.entries.len() as FetchSlot {
            if self.get(slot).is_some() {
                self.set_marks(slot, None);
            }
        }
    }

    pub(super) fn set_marks(&mut self, slot: FetchSlot, marks: Option<FetchMarks>) {
        self.change(slot, |entry| entry.marks = marks);
    }

    pub(super) fn mark_reported(&mut self, slot: FetchSlot) {
        self.change(slot, |entry| entry.reported = entry.marks);
    }

    pub(super) fn move_to_end(&mut self, slot: FetchSlot) {
        self.entry_mut(slot).rank = self.next_rank;
        self.next_rank += 1;
    }

    fn get(&self, slot: FetchSlot) -> Option<&FetchEntry> {
        self.entries.get(slot as usize)?.as_ref()
    }

    fn entry_mut(&mut self, slot: FetchSlot) -> &mut FetchEntry {
        self.entries[slot as usize].as_mut().expect("the slot is in use")
    }

    /// The partition that the request probably names next.
    fn predicted(&self) -> Option<(FetchSlot, &FetchEntry)> {
        let slot = self.get(self.last_named)?.successor;
        Some((slot, self.get(slot)?))
    }

    fn add(&mut self, topic: &Rc<TopicKey>, index: i32, position: FetchPosition) -> FetchSlot {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.entries.push(None);
            self.entries.len() as FetchSlot - 1
        });
        let of_topic = self.slots.entry(topic.clone()).or_default();
        if of_topic.is_empty() {
            self.topic_bytes += TOPIC_BYTES + topic.name.len();
        }
        of_topic.insert(index, slot);
        let (topic, watch) = (topic.clone(), self.watcher.new_watch(slot));
        self.entries[slot as usize] =
            Some(FetchEntry { topic, index, position, watch, marks: None, reported: None, rank: 0, successor: slot });
        self.move_to_end(slot);
        self.active.insert(slot);
        slot
    }

    /// Every change that can make a partition quiet or active goes through here.
    fn change(&mut self, slot: FetchSlot, change: impl FnOnce(&mut FetchEntry)) {
        let entry = self.entry_mut(slot);
        change(entry);
        if entry.is_quiet() {
            self.active.remove(&slot);
        } else {
            self.active.insert(slot);
        }
    }
}
