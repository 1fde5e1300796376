//! Finds the offsets of results by the hashes of their names. It is only a cache of the logs: each log's part covers
//! its newest offsets, and a lookup reads the older ones.

use crate::budget::account::Reservation;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::io::LogKey;
use crate::ordered::OrderedMap;
use crate::partition::Partitions;
use crate::units::Offset;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::ops::Range;

/// The most offsets of a block. A lookup searches each block, and the newest one entry by entry.
pub(super) const BLOCK_OFFSETS: u64 = 1 << 14;
/// The bits of an entry that have its distance from the start of its block. The others are those of the hash.
const DISTANCE: u64 = 0xffff;
/// The index takes at most this part of the memory for state (P13).
const SHARE_OF_STATE: u64 = 4;

/// The results of all topics.
///
/// Invariant: the blocks of a log have every result from its `first` offset on.
pub(in crate::broker) struct ResultIndex {
    logs: OrderedMap<LogKey, LogIndex>,
    memory: Reservation,
}

struct LogIndex {
    first: Offset,
    /// The oldest first.
    blocks: VecDeque<Block>,
}

/// The results among some consecutive offsets.
pub(super) struct Block {
    offsets: Range<Offset>,
    entries: Vec<u64>,
    /// Its entries are in order, and it takes no more.
    is_sealed: bool,
}

impl Block {
    pub(super) fn new(offsets: Range<Offset>) -> Block {
        Block { offsets, entries: Vec::new(), is_sealed: false }
    }

    pub(super) fn start(&self) -> Offset {
        self.offsets.start
    }

    pub(super) fn add(&mut self, hash: u64, offset: Offset) {
        self.entries.push((hash & !DISTANCE) | offset.above(self.offsets.start));
        self.offsets.end = self.offsets.end.max(offset + 1);
    }

    pub(super) fn seal(&mut self) {
        self.entries.sort_unstable();
        self.entries.shrink_to_fit();
        self.is_sealed = true;
    }

    fn memory(&self) -> u64 {
        (size_of::<Block>() + self.entries.capacity() * size_of::<u64>()) as u64
    }

    /// The newest first.
    fn offsets_with(&self, hash: u64) -> impl Iterator<Item = Offset> {
        let wanted = hash & !DISTANCE;
        let mut entries = &self.entries[..];
        if self.is_sealed {
            entries = &entries[entries.partition_point(|entry| *entry < wanted)..];
            entries = &entries[..entries.iter().take_while(|entry| **entry & !DISTANCE == wanted).count()];
        }
        let found = entries.iter().rev().filter(move |entry| **entry & !DISTANCE == wanted);
        found.map(|entry| self.offsets.start + (entry & DISTANCE))
    }
}

impl ResultIndex {
    pub(in crate::broker) fn new(memory: &Memory) -> ResultIndex {
        ResultIndex { logs: OrderedMap::new(), memory: memory.part(MemoryCategory::State) }
    }

    /// Where the index of this log begins. If it has none, that is at `next`, the end of the log.
    pub(super) fn first(&mut self, log: LogKey, next: Offset) -> Offset {
        self.of_log(log, next).first
    }

    /// The offsets below `end` that may have a result with this hash, the newest first.
    pub(super) fn candidates(&self, log: LogKey, hash: u64, end: Offset) -> Vec<Offset> {
        let blocks = self.logs.get(&log).into_iter().flat_map(|index| index.blocks.iter().rev());
        blocks.flat_map(|block| block.offsets_with(hash)).filter(|offset| *offset < end).collect()
    }

    /// Adds a name of the newest result of a log. A block has at most `block_offsets` offsets.
    pub(super) fn add(&mut self, log: LogKey, hash: u64, offset: Offset, block_offsets: u64) {
        let blocks = &mut self.of_log(log, offset).blocks;
        let (mut before, mut after) = (0, 0);
        if let Some(newest) = blocks.back_mut().filter(|newest| !newest.is_sealed) {
            before = newest.memory();
            if offset.above(newest.start()) >= block_offsets {
                newest.seal();
                after = newest.memory();
            }
        }
        if blocks.back().is_none_or(|newest| newest.is_sealed) {
            blocks.push_back(Block::new(offset..offset));
        }
        let newest = blocks.back_mut().expect("there is one now");
        newest.add(hash, offset);
        after += newest.memory();
        self.memory.set(self.memory.bytes() + after - before);
    }

    /// Adds a sealed block that was read from the log, if it ends where the index begins and there is memory for it.
    pub(super) fn extend_backwards(&mut self, memory: &Memory, log: LogKey, block: Block) {
        let bytes = self.memory.bytes() + block.memory();
        let has_memory = bytes <= bytes_max(memory) && !memory.is_tight(MemoryCategory::State);
        if let Some(index) = self.logs.get_mut(&log).filter(|index| has_memory && index.first == block.offsets.end) {
            index.first = block.start();
            index.blocks.push_front(block);
            self.memory.set(bytes);
        }
    }

    /// Forgets the oldest blocks of the logs that have the most, until the index is within its share.
    pub(super) fn shrink(&mut self, memory: &Memory) {
        while self.memory.bytes() > bytes_max(memory)
            && let Some(largest) = self.logs.values_mut().max_by_key(|index| index.blocks.len())
        {
            self.memory.set(self.memory.bytes() - largest.forget_oldest());
        }
    }

    /// Forgets the results that were removed, and the logs that were deleted.
    pub(in crate::broker) fn forget_removed(&mut self, partitions: &Partitions) {
        let mut freed = 0;
        self.logs.retain(|key, index| {
            let start = partitions.log(*key).map(|log| log.start());
            while index.blocks.front().is_some_and(|oldest| start.is_none_or(|start| oldest.offsets.end <= start)) {
                freed += index.forget_oldest();
            }
            start.is_some()
        });
        self.memory.set(self.memory.bytes() - freed);
    }

    fn of_log(&mut self, log: LogKey, next: Offset) -> &mut LogIndex {
        self.logs.entry(log).or_insert_with(|| LogIndex { first: next, blocks: VecDeque::new() })
    }
}

impl LogIndex {
    /// Returns the memory that this frees.
    fn forget_oldest(&mut self) -> u64 {
        let oldest = self.blocks.pop_front().expect("the caller has seen it");
        self.first = oldest.offsets.end;
        oldest.memory()
    }
}

fn bytes_max(memory: &Memory) -> u64 {
    memory.limit(MemoryCategory::State) / SHARE_OF_STATE
}
