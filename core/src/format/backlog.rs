//! The index of the messages that a work queue has looked at and not delivered: scheduled ones, and those whose keys matter.
//! A million of them take about 30 MiB. `queue_state.rs` stores the index, and `partition/queue/backlog/` decides with it.

use super::key_notes::KeyNotes;
use super::message::Message;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::ops::Range;
use siphasher::sip::SipHasher24;

/// One message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BacklogEntry {
    /// Its offset.
    pub offset: u64,
    /// Above 0: it is scheduled for this time, in milliseconds since 1970. Below 0: it was scheduled for the negative of that, and
    /// has become due. 0: it was never scheduled. Or [`BacklogEntry::TAKEN`].
    pub due_ms: i64,
    /// The hash of its key. 0: it has none, or the queue goes by no keys.
    pub key: u64,
}

impl BacklogEntry {
    /// The message is pending, and counts for its key.
    pub const TAKEN: i64 = i64::MIN;
    /// It is due, whatever its headers say. When it becomes pending, its time to be delivered says so instead:
    /// [`BacklogEntry::PROMOTED_AT_MS`].
    pub(crate) const PROMOTED: i64 = -BacklogEntry::PROMOTED_AT_MS;
    pub(crate) const PROMOTED_AT_MS: i64 = 1;

    pub(crate) fn of(offset: u64, message: &Message<'_>, with_key: bool) -> BacklogEntry {
        let key = message.key.filter(|_| with_key).map_or(0, |key| SipHasher24::new().hash(key).max(1));
        BacklogEntry { offset, due_ms: message.due_ms().unwrap_or(0), key }
    }

    pub(crate) fn is_scheduled(&self) -> bool {
        self.due_ms > 0
    }

    pub(crate) fn is_taken(&self) -> bool {
        self.due_ms == BacklogEntry::TAKEN
    }
}

const BLOCK_ENTRIES: usize = 128;
/// With the room that a block may have to spare, and what a block takes in both trees.
const ENTRY_BYTES: u64 = 32;
const BLOCK_BYTES: u64 = 192;

/// Entries by offset, and the scheduled ones by time. Two trees with a node for each entry would take three times the memory.
#[derive(Clone, Debug, Default)]
pub(crate) struct BacklogIndex {
    /// By an offset that is not above their first one. None is empty.
    blocks: BTreeMap<u64, BacklogBlock>,
    /// The earliest time of each block that has one.
    times: BTreeSet<(i64, u64)>,
    len: u64,
    scheduled: u64,
    notes: KeyNotes,
}

#[derive(Clone, Debug)]
struct BacklogBlock {
    entries: Vec<BacklogEntry>,
    earliest_ms: Option<i64>,
}

fn earliest_ms(entries: &[BacklogEntry]) -> Option<i64> {
    entries.iter().filter(|entry| entry.is_scheduled()).map(|entry| entry.due_ms).min()
}

impl BacklogIndex {
    /// How many entries it has. Parked messages have none.
    pub(crate) fn len(&self) -> u64 {
        self.len
    }

    pub(crate) fn scheduled(&self) -> u64 {
        self.scheduled
    }

    pub(crate) fn memory(&self) -> u64 {
        self.len * ENTRY_BYTES + self.blocks.len() as u64 * BLOCK_BYTES + self.notes.memory()
    }

    #[inline]
    pub(crate) fn notes(&self) -> &KeyNotes {
        &self.notes
    }

    pub(crate) fn notes_mut(&mut self) -> &mut KeyNotes {
        &mut self.notes
    }

    /// The first message, parked or not.
    #[inline]
    pub(crate) fn first(&self) -> Option<u64> {
        let first = self.blocks.first_key_value().map(|(_, block)| block.entries[0].offset);
        first.into_iter().chain(self.notes.parked.first()).min()
    }

    /// Whether it has one of these messages, parked or not.
    pub(crate) fn has_any(&self, offsets: Range<u64>) -> bool {
        let entry = self.first_from(offsets.start).map(|entry| entry.offset);
        entry.into_iter().chain(self.notes.parked.from(offsets.start).next()).any(|offset| offset < offsets.end)
    }

    /// The first entry from this offset on.
    pub(crate) fn first_from(&self, offset: u64) -> Option<BacklogEntry> {
        let in_block = self.blocks.range(..=offset).next_back().and_then(|(_, BacklogBlock { entries, .. })| {
            entries.get(entries.partition_point(|entry| entry.offset < offset))
        });
        in_block.or_else(|| self.blocks.range(offset.checked_add(1)?..).next()?.1.entries.first()).copied()
    }

    /// The entries from this offset on.
    pub(crate) fn from(&self, offset: u64) -> impl Iterator<Item = BacklogEntry> {
        let begin = self.blocks.range(..=offset).next_back().map_or(offset, |(begin, _)| *begin);
        let entries = self.blocks.range(begin..).flat_map(|(_, block)| block.entries.iter().copied());
        entries.skip_while(move |entry| entry.offset < offset)
    }

    pub(crate) fn get(&self, offset: u64) -> Option<BacklogEntry> {
        let entries = &self.blocks.range(..=offset).next_back()?.1.entries;
        entries.binary_search_by_key(&offset, |entry| entry.offset).ok().map(|at| entries[at])
    }

    /// The scheduled entry with the earliest time, and of those with the lowest offset.
    pub(crate) fn earliest(&self) -> Option<BacklogEntry> {
        let (time_ms, begin) = self.times.first()?;
        self.blocks[begin].entries.iter().find(|entry| entry.due_ms == *time_ms).copied()
    }

    /// How many are scheduled for this time or an earlier one.
    pub(crate) fn due(&self, now_ms: i64) -> u64 {
        let entries = self.times.range(..=(now_ms, u64::MAX)).flat_map(|(_, begin)| &self.blocks[begin].entries);
        entries.filter(|entry| (1..=now_ms).contains(&entry.due_ms)).count() as u64
    }

    /// Adds an entry, or replaces the one with its offset.
    pub(crate) fn insert(&mut self, entry: BacklogEntry) {
        self.notes.parked.remove(entry.offset);
        (self.len, self.scheduled) = (self.len + 1, self.scheduled + u64::from(entry.is_scheduled()));
        let Some((&begin, block)) = self.blocks.range_mut(..=entry.offset).next_back() else {
            return self.add_block(Vec::from([entry]));
        };
        let earliest = match block.entries.binary_search_by_key(&entry.offset, |other| other.offset) {
            Ok(at) => {
                let old = core::mem::replace(&mut block.entries[at], entry);
                (self.len, self.scheduled) = (self.len - 1, self.scheduled - u64::from(old.is_scheduled()));
                if !old.is_scheduled() && !entry.is_scheduled() {
                    return;
                }
                earliest_ms(&block.entries)
            }
            Err(BLOCK_ENTRIES) => return self.add_block(Vec::from([entry])),
            Err(at) if block.entries.len() == BLOCK_ENTRIES => {
                let mut entries = self.take_block(begin);
                entries.insert(at, entry);
                self.add_block(entries.split_off(BLOCK_ENTRIES / 2));
                return self.add_block(entries);
            }
            Err(at) => {
                block.entries.insert(at, entry);
                block.earliest_ms.into_iter().chain(earliest_ms(&[entry])).min()
            }
        };
        retime(&mut self.times, begin, block, earliest);
    }

    /// Forgets a message, and returns its entry if it had one.
    #[inline]
    pub(crate) fn remove(&mut self, offset: u64) -> Option<BacklogEntry> {
        if !self.notes.is_empty() {
            self.notes.parked.remove(offset);
            self.notes.pausing.remove(offset);
            self.notes.waiting_since.remove(&offset);
        }
        let (&begin, block) = self.blocks.range_mut(..=offset).next_back()?;
        let entry = block.entries.remove(block.entries.binary_search_by_key(&offset, |entry| entry.offset).ok()?);
        (self.len, self.scheduled) = (self.len - 1, self.scheduled - u64::from(entry.is_scheduled()));
        if entry.is_scheduled() {
            let earliest = earliest_ms(&block.entries);
            retime(&mut self.times, begin, block, earliest);
        }
        if 4 * block.entries.len() < 3 * block.entries.capacity() {
            let mut entries = self.take_block(begin);
            let fits = |next: &(&u64, &BacklogBlock)| entries.len() + next.1.entries.len() <= BLOCK_ENTRIES / 2;
            if let Some((&next, _)) = self.blocks.range(begin..).next().filter(fits) {
                entries.extend(self.take_block(next));
            }
            self.add_block(entries);
        }
        Some(entry)
    }

    pub(crate) fn remove_all(&mut self, offsets: Range<u64>) {
        let entries = self.from(offsets.start).take_while(|entry| entry.offset < offsets.end);
        for offset in entries.map(|entry| entry.offset).collect::<Vec<_>>() {
            self.remove(offset);
        }
        self.notes.parked.remove_all(offsets);
    }

    /// Forgets all messages. It still knows which of those below `next` were replaced.
    pub(crate) fn clear(&mut self, next: u64) {
        let replaced = self.notes.replaced.within(0..next);
        *self = BacklogIndex { notes: KeyNotes { replaced, ..KeyNotes::default() }, ..BacklogIndex::default() };
    }

    /// The message becomes pending. Only one with a key keeps an entry. Returns the entry that it had.
    pub(crate) fn take(&mut self, offset: u64) -> Option<BacklogEntry> {
        let block = self.blocks.range_mut(..=offset).next_back().map(|(_, block)| &mut block.entries);
        let found = block.and_then(|entries| {
            let at = entries.binary_search_by_key(&offset, |entry| entry.offset).ok()?;
            Some(&mut entries[at])
        });
        let Some(entry) = found.filter(|entry| entry.key != 0) else { return self.remove(offset) };
        let (before, taken) = (*entry, BacklogEntry { due_ms: BacklogEntry::TAKEN, ..*entry });
        match before.is_scheduled() {
            true => self.insert(taken),
            false => *entry = taken,
        }
        self.notes.waiting_since.remove(&offset);
        Some(before)
    }

    fn add_block(&mut self, mut entries: Vec<BacklogEntry>) {
        let Some(begin) = entries.first().map(|first| first.offset) else { return };
        entries.shrink_to_fit();
        let earliest_ms = earliest_ms(&entries);
        self.times.extend(earliest_ms.map(|time_ms| (time_ms, begin)));
        self.blocks.insert(begin, BacklogBlock { entries, earliest_ms });
    }

    fn take_block(&mut self, begin: u64) -> Vec<BacklogEntry> {
        let mut block = self.blocks.remove(&begin).expect("it was just found");
        retime(&mut self.times, begin, &mut block, None);
        block.entries
    }
}

fn retime(times: &mut BTreeSet<(i64, u64)>, begin: u64, block: &mut BacklogBlock, earliest_ms: Option<i64>) {
    if block.earliest_ms != earliest_ms {
        core::mem::replace(&mut block.earliest_ms, earliest_ms).inspect(|old| _ = times.remove(&(*old, begin)));
        times.extend(earliest_ms.map(|time_ms| (time_ms, begin)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn it_is_a_map(full in 0u64..400, steps in prop::collection::vec((0u64..800, prop::option::of(-2i64..50)), 0..900)) {
            let (mut index, mut map) = (BacklogIndex::default(), BTreeMap::new());
            for (offset, due_ms) in (0..full).map(|n| (2 * n, Some(n as i64 % 7))).chain(steps) {
                match due_ms.map(|due_ms| BacklogEntry { offset, due_ms, key: 0 }) {
                    Some(entry) => {
                        index.insert(entry);
                        map.insert(offset, entry);
                    }
                    None => prop_assert_eq!(index.remove(offset), map.remove(&offset)),
                }
                let scheduled = map.values().copied().filter(BacklogEntry::is_scheduled);
                prop_assert_eq!(index.earliest(), scheduled.min_by_key(|entry| entry.due_ms));
            }
            prop_assert!(index.from(333).eq(map.range(333..).map(|(_, entry)| *entry)));
            prop_assert_eq!(index.first_from(333), map.range(333..).next().map(|(_, entry)| *entry));
            prop_assert_eq!((index.len(), index.first()), (map.len() as u64, map.keys().next().copied()));
            prop_assert_eq!(index.due(20), map.values().filter(|entry| (1..=20).contains(&entry.due_ms)).count() as u64);
            prop_assert_eq!(index.due(i64::MAX), index.scheduled());
        }
    }
}
