//! Kafka's transactions in a running log (P24): its last stable offset, and the fate of its frames.
//!
//! - The [index](TransactionIndex) changes when a frame gets its offset. For readers an outcome counts only when its
//!   marker is visible, because until then a crash or a takeover can take it back (P18).
//! - The `producers` file gets the index as it was when the whole log was last known to be forced in its own files. So
//!   the file never knows of a frame that a power loss can take. A start adds the later frames.
//! - The index counts towards `--memory`. At the limit no transaction begins, but each can go on and end (P13).
//!   `maintenance/aborts.rs` keeps old aborts from filling it.

use super::{Log, LogHandle};
use crate::api::Level;
use crate::format::features::FrameFeatures;
use crate::format::frame::Frame;
use crate::format::layout;
use crate::format::transaction::{Fate, Marker, TransactionKey};
use crate::format::transaction_index::{ABORTED_BYTES, IndexCheckpoint, OpenTransaction, TransactionIndex};
use crate::ordered::OrderedMap;
use crate::units::Offset;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::ops::Range;

/// Stands for the offset of an open transaction's marker.
const NO_MARKER: u64 = u64::MAX;
/// Tree nodes and lists can be half empty. Beside them are the checkpoint, and a copy while the file is written.
const MEMORY_PER_ENCODED_BYTE: u64 = 4;

/// The state of Kafka's transactions in one running log.
#[derive(Debug, Default)]
pub(super) struct LogTransactions {
    index: TransactionIndex,
    forced: IndexCheckpoint,
    /// The transactions that may hold readers back: the offset of each one's marker, by its first offset.
    unstable: OrderedMap<u64, u64>,
    /// The first offsets of those with a marker, in the order of their markers.
    ending: VecDeque<u64>,
    /// The start has found markers below this offset that the store may lack. It does not know where their
    /// transactions begin, so all readers of committed messages wait for the store.
    unconfirmed_end: u64,
    /// The transactions that begin below this offset are known to lose records.
    cut_below: u64,
    /// What it takes of the memory.
    pub(super) memory: u64,
}

impl LogHandle {
    /// Whether a PURGE or `on-full=drop-oldest` may have taken records of an open transaction, which has none below
    /// `added_at`. Crash story: *the purge that was forgotten*.
    pub(crate) fn may_lack_records(&self, transaction: TransactionKey, added_at: u64) -> bool {
        let log = self.borrow();
        added_at < log.transactions.index.known_from() || self.is_removing_records(transaction)
    }

    /// Whether the first record that the index knows of this open transaction is removed, or certain to be.
    pub(crate) fn is_removing_records(&self, transaction: TransactionKey) -> bool {
        let log = self.borrow();
        log.transactions.index.find_open(transaction).is_some_and(|open| log.is_removing(open.first_offset))
    }

    pub(crate) fn memory_of_aborts(&self) -> u64 {
        self.borrow().transactions.index.aborted().len() as u64 * ABORTED_BYTES * MEMORY_PER_ENCODED_BYTE
    }

    /// The offsets of the oldest closed segment that may have frames of transactions.
    pub(crate) fn oldest_unsettled(&self) -> Option<Range<u64>> {
        let log = self.borrow();
        let start = log.transactions.index.forgotten_below().max(log.start());
        let after = log.segments.get(log.segments.partition_point(|segment| segment.base <= start))?;
        Some(start..after.base)
    }

    /// Whether it ever had a frame of a transaction.
    #[inline]
    pub(crate) fn has_transactions(&self) -> bool {
        self.borrow().has_transactions()
    }

    /// What the last stable offset will be when the copies have confirmed what the start has found. Counts go by this,
    /// or a full queue would look empty meanwhile.
    #[inline]
    pub(crate) fn expected_stable(&self) -> Offset {
        let log = self.borrow();
        Offset(log.first_unstable().unwrap_or(u64::MAX).clamp(log.start(), log.expected_visible()))
    }

    /// The lowest offset of any transaction without a visible marker.
    #[inline]
    pub(crate) fn first_unstable(&self) -> Option<u64> {
        self.borrow().first_unstable()
    }

    /// `None`: this transaction has no records here, or has its marker.
    pub(crate) fn open_transaction(&self, transaction: TransactionKey) -> Option<OpenTransaction> {
        self.borrow().transactions().find_open(transaction)
    }

    /// The transactions that have records here, and no marker yet.
    pub(crate) fn open_transactions(&self) -> Vec<OpenTransaction> {
        self.borrow().transactions().open().collect()
    }

    #[inline]
    pub(crate) fn has_open_transaction_of(&self, producer_id: i64) -> bool {
        let log = self.borrow();
        log.has_transactions() && log.transactions().open_of(producer_id).is_some()
    }

    /// A copy of the index, by which healing judges the records of a copy.
    pub(crate) fn transaction_index(&self) -> TransactionIndex {
        self.borrow().transactions().clone()
    }
}

impl Log {
    /// Whether it ever had a frame of a transaction.
    #[inline]
    pub(super) fn has_transactions(&self) -> bool {
        self.transactions.index.end() > 0
    }

    /// All that has an offset, also what is not visible or durable yet.
    pub(super) fn transactions(&self) -> &TransactionIndex {
        &self.transactions.index
    }

    /// The last stable offset: readers of committed messages get those below it. It is between the log start and
    /// [`Log::visible`].
    #[inline]
    pub(super) fn stable(&self) -> u64 {
        if self.has_unconfirmed_markers() {
            return self.start();
        }
        if self.transactions.unstable.is_empty() {
            return self.visible();
        }
        self.first_unstable().unwrap_or(u64::MAX).clamp(self.start(), self.visible())
    }

    /// Markers below this offset are visible. A takeover from a store must not undo an outcome that a reader has seen.
    fn visible_markers(&self) -> u64 {
        if self.waits_for_store() { self.marks.end(Level::Replicated).max(self.start()) } else { self.visible() }
    }

    #[inline]
    fn has_unconfirmed_markers(&self) -> bool {
        self.transactions.unconfirmed_end > self.marks.end(Level::Replicated).max(self.start())
            && self.storage.awaits_store.get()
    }

    /// Only the broker reads the log of Kafka's commits.
    fn waits_for_store(&self) -> bool {
        self.storage.awaits_store.get() && !self.identity.dir.rsplit('/').next().is_some_and(layout::has_brokers_state)
    }

    /// Whether readers wait until the store has a marker.
    pub(super) fn has_marker_for_store(&self) -> bool {
        !self.transactions.ending.is_empty() && self.waits_for_store()
    }

    /// The lowest offset of any transaction without a visible marker.
    pub(super) fn first_unstable(&self) -> Option<u64> {
        let visible = self.visible_markers();
        self.transactions.unstable.iter().find(|(_, marker)| **marker >= visible).map(|(first, _)| *first)
    }

    /// What a stored frame is to a reader of committed messages. From [`Log::first_unstable`] on, the records of all
    /// transactions are open.
    #[inline]
    pub(super) fn fate(&self, frame: &Frame<'_>) -> Fate {
        if !frame.is_transactional() {
            return Fate::Committed;
        }
        match self.transactions.index.fate_of(frame) {
            Fate::Marker => Fate::Marker,
            _ if self.first_unstable().is_some_and(|first| first <= frame.offset) => Fate::Open,
            decided => decided,
        }
    }

    /// The index for a `producers` file. It covers at least the closed segments, and only what is durable.
    pub(super) fn forced_transactions(&self) -> TransactionIndex {
        let mut index = self.transactions.index.at(&self.transactions.forced);
        if self.has_publishers() && self.io.enabled_features().contains(FrameFeatures::KAFKA_TRANSACTIONS) {
            index.store_even_if_empty();
        }
        index
    }

    /// The first offset of the unstable transactions that have begun to lose records since the last call.
    pub(super) fn take_cut_transaction(&mut self) -> Option<u64> {
        let unreported = self.transactions.unstable.range(self.transactions.cut_below..);
        let cut = unreported.take_while(|(first, _)| self.is_removing(**first));
        let mut firsts = cut.filter(|(_, marker)| **marker >= self.visible_markers()).map(|(first, _)| *first);
        let first = firsts.next()?;
        self.transactions.cut_below = firsts.last().unwrap_or(first) + 1;
        Some(first)
    }

    /// Whether there may be messages after this offset that are not of the transaction which begins there.
    pub(super) fn holds_others_back(&self, first: u64) -> bool {
        self.transactions.index.open_records_at(first) < self.next() - first
    }

    /// See [`TransactionIndex::forget_below`].
    pub(super) fn forget_transactions_below(&mut self, start: u64) {
        if self.has_transactions() {
            self.transactions.index.forget_below(start);
            self.count_transactions();
        }
    }

    /// All markers that a start has found become visible together with their records.
    pub(super) fn recover_transactions(&mut self, index: TransactionIndex) {
        self.transactions.unstable = index.open().map(|open| (open.first_offset, NO_MARKER)).collect();
        if self.waits_for_store() && !self.storage.starts_as_store.get() {
            self.transactions.unconfirmed_end = index.end();
        }
        self.transactions.index = index;
        self.checkpoint_transactions();
        self.forget_transactions_below(self.segments[0].base);
    }

    /// Every frame is forced in the log's own files.
    pub(super) fn checkpoint_transactions(&mut self) {
        debug_assert!(self.transactions.index.end() <= self.own_durable(), "a stored index has only forced frames");
        self.transactions.forced = self.transactions.index.checkpoint();
    }

    /// These records have got their offsets.
    pub(super) fn track_records(&mut self, offsets: Range<u64>, transaction: TransactionKey, epoch: i16) {
        let segment = self.active().base;
        if self.transactions.index.find_open(transaction).is_none() {
            assert!(offsets.start >= self.durable(), "a new transaction takes no stable offset back (P24)");
            self.transactions.unstable.insert(offsets.start, NO_MARKER);
        }
        self.transactions.index.track_records(segment, offsets, transaction, epoch);
        self.count_transactions();
    }

    /// This marker has got its offset.
    pub(super) fn track_marker(&mut self, offset: u64, marker: Marker) {
        let segment = self.active().base;
        if marker.first_offset < offset {
            let before = self.transactions.unstable.insert(marker.first_offset, offset);
            debug_assert_eq!(before, Some(NO_MARKER), "a transaction holds readers back until its only marker (P24)");
            self.transactions.ending.push_back(marker.first_offset);
        }
        self.transactions.index.track_marker(segment, offset, marker);
        self.count_transactions();
    }

    /// Frees the entries of transactions whose markers are visible. No answer depends on when this is called.
    #[inline]
    pub(super) fn release_stable(&mut self) {
        if !self.transactions.ending.is_empty() {
            self.count_transactions();
        }
    }

    /// Updates what the transactions take of the memory, of the active segment, and of the ballast.
    fn count_transactions(&mut self) {
        const UNSTABLE_BYTES: u64 = 256;
        let (visible, space_of_marker) = (self.visible_markers(), self.space_of_marker());
        let LogTransactions { index, unstable, ending, memory, .. } = &mut self.transactions;
        while let Some(first) = ending.pop_front_if(|first| unstable[&*first] < visible) {
            unstable.remove(&first);
        }
        self.abort_space.bytes = index.open().len() as u64 * space_of_marker;
        *memory = index.encoded_bytes() * MEMORY_PER_ENCODED_BYTE + unstable.len() as u64 * UNSTABLE_BYTES;
        self.dedup.set_transaction_bytes(index.encoded_bytes() + self.abort_space.bytes);
    }
}
