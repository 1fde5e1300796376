//! How much memory a log takes (P13). It is counted whenever the log is pumped, and not for each message.

use crate::budget::account::Reservation;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::budget::reserve::StateGrowth;
use crate::error::RequestError;
use crate::log::{Log, LogHandle};

/// A log without messages: its own state, that of its topic or work queue, and its open files.
const LOG_BYTES: u64 = 8 << 10;
/// A new log with its first segment, and with the entry of a work queue.
pub(crate) const NEW_LOG_BYTES: u64 = 10 << 10;
/// A segment with its open file.
const SEGMENT_BYTES: u64 = 512;

/// The most that one publish adds: a producer with its first id, and a transaction.
const PUBLISH_STATE_BYTES: u64 = 1 << 10;

/// The parts that a log has of the memory.
#[derive(Debug, Default)]
pub(crate) struct MemoryUsage {
    pub(super) budget: Memory,
    state: Reservation,
    messages: Reservation,
    caches: Reservation,
}

impl LogHandle {
    pub(crate) fn memory_budget(&self) -> Memory {
        self.borrow().memory.budget.clone()
    }

    /// Gives back the memory of publishes that need not be remembered any more.
    #[inline]
    pub(crate) fn forget_publishes(&self) {
        self.borrow_mut().forget_publishes();
    }
}

impl Log {
    /// Counts the log in this memory from now on. Its files were made or found before.
    pub(super) fn join_memory(&mut self, memory: &Memory) {
        self.memory = MemoryUsage {
            budget: memory.clone(),
            state: memory.part(MemoryCategory::State),
            messages: memory.part(MemoryCategory::Messages),
            caches: memory.part(MemoryCategory::Caches),
        };
        self.update_memory_usage();
        self.recount_files();
    }

    /// Fails if there is no memory to remember another publish or transaction.
    #[cold]
    pub(super) fn admit_producer_state(&self) -> Result<(), RequestError> {
        let (object, bytes) =
            (format_args!("producers {}", self.identity.name), self.dedup.memory() + self.transactions.memory);
        self.memory.budget.admit(StateGrowth { object, bytes, added_bytes: PUBLISH_STATE_BYTES }).map(drop)
    }

    /// Gives back the memory of publishes that need not be remembered any more.
    pub(super) fn forget_publishes(&mut self) {
        self.dedup.shrink(self.io.now().wall_ms, self.rules.dedup);
        self.update_memory_usage();
    }

    #[inline]
    pub(super) fn update_message_memory(&mut self) {
        // A buffer that grows can have twice the size of its content.
        let queued = (2 * self.commit.queued_bytes()).max(self.commit.open_capacity());
        self.memory.messages.set(queued + self.commit.coverage.kept_memory);
    }

    /// Updates the parts of the log.
    pub(super) fn update_memory_usage(&mut self) {
        self.release_stable();
        let state =
            LOG_BYTES + self.segments.len() as u64 * SEGMENT_BYTES + self.active().index.memory() + self.dedup.memory();
        self.update_message_memory();
        let usage = &mut self.memory;
        usage.state.set(state + self.transactions.memory);
        usage.caches.set(self.commit.recent.memory());
        if self.dedup.room.bytes() != self.size.producers() {
            self.recount_active();
        }
    }
}
