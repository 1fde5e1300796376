//! What a client has read by offset, so that it notices when another broker has other messages there.
//!
//! Crash story: a reader got offsets 0 to 9. The machine was lost when the store had 0 to 6. The new broker gave 7 to 9 to other
//! messages, the reader went on at 10, and nobody ever read those three.

use crate::wire::{Batch, Delivered, Message};
use std::hash::{DefaultHasher, Hash, Hasher};

/// The most messages that are remembered of a topic. The newest half is complete, and older ones get sparser with their age.
const REMEMBERED_MAX: usize = 4096;

/// A message that was read.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Fingerprint {
    pub(crate) offset: u64,
    pub(crate) time_ms: i64,
    hash: u64,
}

impl Fingerprint {
    pub(crate) fn of(message: &Message<'_>) -> Fingerprint {
        let mut hasher = DefaultHasher::new();
        message.value.hash(&mut hasher);
        Fingerprint { offset: message.offset, time_ms: message.time_ms().unwrap_or(0), hash: hasher.finish() }
    }
}

/// What was read of one topic.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// In the order of their offsets.
    pub(crate) read: Vec<Fingerprint>,
    /// The number of the connection whose broker is known to have them.
    pub(crate) connection: u64,
}

impl History {
    /// Forgets the messages that are about to be read again.
    pub(crate) fn rewind(&mut self, offset: u64) {
        self.read.truncate(self.read.partition_point(|message| message.offset < offset));
    }

    pub(crate) fn remember(&mut self, batch: Batch<'_>) {
        for delivered in batch.iter() {
            if let Delivered::Message(message) = delivered {
                self.push(Fingerprint::of(&message));
            }
        }
    }

    fn push(&mut self, message: Fingerprint) {
        if self.read.len() == REMEMBERED_MAX {
            let (old, new) = self.read.split_at(REMEMBERED_MAX / 2);
            self.read = old.iter().step_by(2).chain(new).copied().collect();
        }
        self.read.push(message);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_and_the_newest_are_remembered_in_bounded_memory() {
        let mut history = History::default();
        (0..100_000).for_each(|offset| history.push(Fingerprint { offset, time_ms: 0, hash: 0 }));
        assert!(history.read.len() <= REMEMBERED_MAX && history.read[0].offset == 0);
        assert!(history.read.iter().rev().take(2000).map(|message| message.offset).eq((98_000..100_000).rev()));
    }
}
