//! After the takeover of a pair, the store has the same bytes as the directory. So it need not be made again: it
//! repeats the effects of the start, and then follows as any copy does.
//!
//! These effects wait until the start has ended, because healing reads the store meanwhile.

use super::follower::memory_of;
use super::stream::StreamEntry;
use alloc::vec::Vec;

/// All effects since the beginning of the process.
#[derive(Default)]
pub(super) struct EffectBacklog {
    pub(super) entries: Vec<StreamEntry>,
    bytes: u64,
}

impl EffectBacklog {
    /// Appends an entry. Returns how much memory the backlog takes now.
    pub(super) fn push(&mut self, entry: StreamEntry) -> u64 {
        self.bytes += memory_of(&entry.effect);
        self.entries.push(entry);
        self.bytes
    }
}
