//! Collects the topics that a start has read, and keeps their remembered publishes within the memory (P13). The logs
//! still have the publishes of every producer that the last process has forgotten.

use crate::budget::memory::{Memory, MemoryCategory};
use crate::config::Config;
use crate::io::Io;
use crate::log::dedup::Dedup;
use crate::log::forget;
use crate::ordered::OrderedMap;
use alloc::vec::Vec;
use core::mem;

/// The topics that a start has read so far, with a bound on the memory of their remembered ids.
pub(super) struct ReadTopics<T> {
    by_index: OrderedMap<usize, T>,
    /// The remembered publishes of a topic, if they may be forgotten.
    forgettable: fn(&mut T) -> Option<&mut Dedup>,
    /// The memory of the publishes that may be forgotten.
    bytes: u64,
    bytes_max: u64,
    forgotten: u64,
}

impl<T> ReadTopics<T> {
    pub(super) fn new(config: &Config, forgettable: fn(&mut T) -> Option<&mut Dedup>) -> ReadTopics<T> {
        let memory = Memory::default();
        memory.set_budget(config.memory_bytes);
        ReadTopics {
            by_index: OrderedMap::new(),
            forgettable,
            bytes: 0,
            bytes_max: memory.limit(MemoryCategory::State),
            forgotten: 0,
        }
    }

    /// `index`: its place in the result.
    pub(super) fn add(&mut self, index: usize, mut topic: T) {
        self.bytes += (self.forgettable)(&mut topic).map_or(0, |dedup| dedup.memory());
        self.by_index.insert(index, topic);
        if self.bytes <= self.bytes_max {
            return;
        }
        let mut remembered: Vec<&mut Dedup> = self.by_index.values_mut().filter_map(self.forgettable).collect();
        // Leaves some room, so that not every further topic repeats this.
        self.forgotten += forget::forget_until(&mut remembered, self.bytes_max - self.bytes_max / 16);
        self.bytes = remembered.iter().map(|dedup| dedup.memory()).sum();
    }

    pub(super) fn finish(&mut self, io: &Io) -> Vec<T> {
        if self.forgotten > 0 {
            io.report(forget::report(self.forgotten));
        }
        mem::take(&mut self.by_index).into_values().collect()
    }
}
