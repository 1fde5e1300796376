//! What the frames of one log say about its [transactions](super::transaction): which are open, and which were aborted.
//! Committed ones leave no entry. The file [`producers`](super::producers) stores it, so that a start need not read
//! closed segments.

use super::frame::Frame;
use super::offset_tally::OffsetTally;
use super::transaction::{Fate, Marker, TransactionKey};
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use bytes::{Buf, BufMut};
use core::ops::Range;

const HEAD_BYTES: u64 = 8 + 8 + 8 + 8 + 4 + 4;
const OPEN_BYTES: u64 = 16 + 2 + 8;
pub(crate) const ABORTED_BYTES: u64 = 16 + 8 + 8;

/// A transaction that has records in a log, and no marker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OpenTransaction {
    /// Which one it is.
    pub transaction: TransactionKey,
    /// The epoch of its producer.
    pub producer_epoch: i16,
    /// The offset of its first record.
    pub first_offset: u64,
}

#[derive(Clone, PartialEq, Eq, Debug)]
struct OpenEntry {
    head: OpenTransaction,
    records: OffsetTally,
}

/// The open and the aborted Kafka transactions of one log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TransactionIndex {
    /// The offset after the last frame of a transaction that was noted.
    end: u64,
    /// See [`TransactionIndex::forget_below`].
    forgotten_below: u64,
    /// It was built without the frames below this offset, which were removed before.
    known_from: u64,
    /// Below this offset a run can stand for records that it has never seen.
    unseen_below: u64,
    /// See [`TransactionIndex::store_even_if_empty`].
    is_stored_empty: bool,
    open: BTreeMap<TransactionKey, OpenEntry>,
    /// What the open transactions take in the file.
    open_bytes: u64,
    /// The offset of each abort's marker, by the transaction and its first offset.
    aborted: BTreeMap<(TransactionKey, u64), u64>,
    /// The offsets of markers and aborted records. It may lack some. Readers skip those that it has.
    hidden: OffsetTally,
}

/// What is needed to get an earlier state of an index back.
#[derive(Debug, Default)]
pub(crate) struct IndexCheckpoint {
    /// Aborts are left out: they can be many, and the index still has them.
    index: TransactionIndex,
}

impl OpenEntry {
    fn encoded_bytes(&self) -> u64 {
        OPEN_BYTES + self.records.encoded_bytes()
    }
}

impl TransactionIndex {
    /// Takes note of the log's next frame. `segment`: the base offset of its segment. A frame that was noted before is
    /// ignored.
    #[inline]
    pub fn add_frame(&mut self, segment: u64, frame: &Frame<'_>) {
        if frame.is_transactional() && frame.offset >= self.end {
            self.track_transactional(segment, frame);
        }
    }

    /// Takes note of a run that ends at this offset. If healing has brought it, it can stand for the commit of a
    /// transaction that seems open, and whose records need no marker any more. An abort must not hide their offsets.
    pub(crate) fn track_run(&mut self, end: u64) {
        if end > self.end {
            self.unseen_below = self.unseen_below.max(end);
            for open in self.open.values_mut() {
                open.records = OffsetTally::default();
            }
            self.open_bytes = self.open.values().map(OpenEntry::encoded_bytes).sum();
        }
    }

    fn track_transactional(&mut self, segment: u64, frame: &Frame<'_>) {
        let Some(batch) = frame.record_batch() else { return };
        if let Some(marker) = batch.marker() {
            self.track_marker(segment, frame.offset, marker);
        } else if let Some(transaction) = batch.transaction() {
            let offsets = frame.offset..frame.offset + frame.count;
            self.track_records(segment, offsets, transaction, batch.head.producer_epoch);
        }
    }

    pub(crate) fn track_records(&mut self, segment: u64, offsets: Range<u64>, transaction: TransactionKey, epoch: i16) {
        let head = OpenTransaction { transaction, producer_epoch: epoch, first_offset: offsets.start };
        let mut open = self.take_open(transaction).unwrap_or(OpenEntry { head, records: OffsetTally::default() });
        self.advance(offsets.clone());
        open.records.add(segment, offsets);
        self.put_open(open);
    }

    pub(crate) fn track_marker(&mut self, segment: u64, offset: u64, marker: Marker) {
        let open = self.take_open(marker.transaction);
        let mut hidden = OffsetTally::default();
        if !marker.commits {
            let mut first_offset = marker.first_offset;
            if let Some(open) = open {
                first_offset = first_offset.min(open.head.first_offset);
                hidden = open.records;
            }
            if first_offset < offset {
                self.aborted.insert((marker.transaction, first_offset), offset);
            }
        }
        hidden.add(segment, offset..offset + 1);
        self.hidden.add_all(&hidden, self.open.values().map(|open| open.head.first_offset));
        self.advance(offset..offset + 1);
    }

    fn advance(&mut self, frame: Range<u64>) {
        // An empty index is not always stored, so it may have missed any earlier run.
        if self.end == 0 {
            self.unseen_below = frame.start;
        }
        self.end = frame.end;
    }

    fn take_open(&mut self, transaction: TransactionKey) -> Option<OpenEntry> {
        let open = self.open.remove(&transaction)?;
        self.open_bytes -= open.encoded_bytes();
        Some(open)
    }

    fn put_open(&mut self, open: OpenEntry) {
        self.take_open(open.head.transaction);
        self.open_bytes += open.encoded_bytes();
        self.open.insert(open.head.transaction, open);
    }

    /// What a stored frame is to a reader of committed messages. Records that were not noted yet are open.
    #[inline]
    pub fn fate_of(&self, frame: &Frame<'_>) -> Fate {
        if frame.is_transactional() { self.fate_of_transactional(frame) } else { Fate::Committed }
    }

    fn fate_of_transactional(&self, frame: &Frame<'_>) -> Fate {
        let records = frame.record_batch().filter(|batch| batch.marker().is_none());
        let Some(transaction) = records.and_then(|batch| batch.transaction()) else { return Fate::Marker };
        let offset = frame.offset;
        let abort = self.aborted.range((transaction, 0)..=(transaction, offset)).next_back();
        if offset < self.forgotten_below || abort.is_some_and(|(_, marker_offset)| offset < *marker_offset) {
            Fate::Aborted
        } else if offset >= self.end || self.find_open(transaction).is_some_and(|open| open.first_offset <= offset) {
            Fate::Open
        } else {
            Fate::Committed
        }
    }

    /// Whether records that come back from a copy or the commit log were committed. `None`: it does not know.
    pub(crate) fn known_outcome(&self, frame: &Frame<'_>) -> Option<bool> {
        match self.fate_of(frame) {
            Fate::Committed if frame.offset >= self.unseen_below => Some(true),
            Fate::Aborted if frame.offset >= self.forgotten_below => Some(false),
            _ => None,
        }
    }

    /// The transactions without a marker. A producer has several only if a marker was lost.
    pub fn open(&self) -> impl ExactSizeIterator<Item = OpenTransaction> {
        self.open.values().map(|open| open.head)
    }

    pub(crate) fn find_open(&self, transaction: TransactionKey) -> Option<OpenTransaction> {
        self.open.get(&transaction).map(|open| open.head)
    }

    /// How many records the open transaction with this first offset has at least.
    pub(crate) fn open_records_at(&self, first_offset: u64) -> u64 {
        let open = self.open.values().find(|open| open.head.first_offset == first_offset);
        open.map_or(0, |open| open.records.count_in(first_offset..self.end))
    }

    /// An open transaction of this producer.
    pub(crate) fn open_of(&self, producer_id: i64) -> Option<OpenTransaction> {
        let (key, open) = self.open.range(TransactionKey { producer_id, serial: 0 }..).next()?;
        (key.producer_id == producer_id).then_some(open.head)
    }

    /// The aborted transactions, each with the offsets from its first record up to its marker.
    pub fn aborted(&self) -> impl ExactSizeIterator<Item = (TransactionKey, Range<u64>)> {
        self.aborted.iter().map(|((transaction, first), marker)| (*transaction, *first..*marker))
    }

    /// How many offsets of this range are those of markers and aborted records. It is exact for whole segments and for
    /// the newest transactions, and otherwise can be too low. It also counts what a rewrite has removed since.
    pub(crate) fn hidden_in(&self, range: Range<u64>) -> u64 {
        self.hidden.count_in(range)
    }

    pub(crate) fn hidden(&self) -> &OffsetTally {
        &self.hidden
    }

    /// No frame of a transaction is known from this offset on. 0: the log never had one.
    #[inline]
    pub fn end(&self) -> u64 {
        self.end
    }

    /// Whether it is part of the `producers` file.
    pub(crate) fn is_stored(&self) -> bool {
        self.end > 0 || self.is_stored_empty
    }

    /// Only a stored index tells a start that the removed segments had no records of an open transaction.
    pub(crate) fn store_even_if_empty(&mut self) {
        self.is_stored_empty = self.end == 0;
    }

    pub(crate) fn forgotten_below(&self) -> u64 {
        self.forgotten_below
    }

    pub(crate) fn known_from(&self) -> u64 {
        self.known_from
    }

    /// It may have missed frames below this offset.
    pub(crate) fn miss_below(&mut self, offset: u64) {
        self.known_from = self.known_from.max(offset);
    }

    /// For an index that was rebuilt from the frames that are left. `whole` is an index of the same log that has seen
    /// the removed frames. If they had no records of an open transaction, nothing was missed.
    pub(crate) fn rule_out_missed_records(&mut self, whole: &TransactionIndex) {
        if whole.open().all(|open| open.first_offset >= self.known_from) {
            self.known_from = whole.known_from;
        }
    }

    /// The index from which a start reads all frames from `offset` on. It keeps only what those frames can't show:
    /// whether an open transaction has had records before them.
    pub(crate) fn emptied_at(&self, offset: u64) -> TransactionIndex {
        let mut empty = TransactionIndex { is_stored_empty: self.is_stored(), known_from: offset, ..Self::default() };
        empty.rule_out_missed_records(self);
        empty
    }

    /// Frees what is known about the frames below `start`. None of them may still have records of a transaction. If one
    /// comes back, nothing says that it was committed, so it counts as aborted.
    pub(crate) fn forget_below(&mut self, start: u64) {
        self.forgotten_below = self.forgotten_below.max(start.min(self.end));
        self.aborted.retain(|_, marker_offset| *marker_offset > start);
        self.hidden.forget_below(start);
    }

    pub(crate) fn checkpoint(&self) -> IndexCheckpoint {
        let (open, hidden) = (self.open.clone(), self.hidden.clone());
        IndexCheckpoint { index: TransactionIndex { open, hidden, aborted: BTreeMap::new(), ..*self } }
    }

    /// The index as it was at one of its checkpoints, without what was forgotten since.
    pub(crate) fn at(&self, checkpoint: &IndexCheckpoint) -> TransactionIndex {
        let mut earlier = checkpoint.index.clone();
        let aborted = self.aborted.iter().filter(|(_, marker_offset)| **marker_offset < checkpoint.index.end);
        earlier.aborted = aborted.map(|(key, marker_offset)| (*key, *marker_offset)).collect();
        earlier.forget_below(self.forgotten_below);
        earlier
    }

    /// How many bytes it takes in the file.
    pub(crate) fn encoded_bytes(&self) -> u64 {
        HEAD_BYTES + self.open_bytes + self.aborted.len() as u64 * ABORTED_BYTES + self.hidden.encoded_bytes()
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.put_u64(self.end);
        out.put_u64(self.forgotten_below);
        out.put_u64(self.known_from);
        out.put_u64(self.unseen_below);
        out.put_u32(self.open.len() as u32);
        for OpenEntry { head, records } in self.open.values() {
            put_key(out, head.transaction);
            out.put_i16(head.producer_epoch);
            out.put_u64(head.first_offset);
            records.encode(out);
        }
        out.put_u32(self.aborted.len() as u32);
        for (transaction, offsets) in self.aborted() {
            put_key(out, transaction);
            out.put_u64(offsets.start);
            out.put_u64(offsets.end);
        }
        self.hidden.encode(out);
    }

    /// Takes one off the front.
    pub(super) fn parse(rest: &mut &[u8]) -> Option<TransactionIndex> {
        let (end, forgotten_below) = (rest.try_get_u64().ok()?, rest.try_get_u64().ok()?);
        let (known_from, unseen_below) = (rest.try_get_u64().ok()?, rest.try_get_u64().ok()?);
        let mut index = TransactionIndex { end, forgotten_below, known_from, unseen_below, ..Self::default() };
        for _ in 0..rest.try_get_u32().ok()? {
            let mut fields = rest.split_off(..OPEN_BYTES as usize)?;
            let transaction = get_key(&mut fields);
            let head =
                OpenTransaction { transaction, producer_epoch: fields.get_i16(), first_offset: fields.get_u64() };
            index.put_open(OpenEntry { head, records: OffsetTally::parse(rest)? });
        }
        for _ in 0..rest.try_get_u32().ok()? {
            let mut fields = rest.split_off(..ABORTED_BYTES as usize)?;
            index.aborted.insert((get_key(&mut fields), fields.get_u64()), fields.get_u64());
        }
        index.hidden = OffsetTally::parse(rest)?;
        index.store_even_if_empty();
        Some(index)
    }
}

fn put_key(out: &mut Vec<u8>, key: TransactionKey) {
    out.put_i64(key.producer_id);
    out.put_u64(key.serial);
}

fn get_key(fields: &mut &[u8]) -> TransactionKey {
    TransactionKey { producer_id: fields.get_i64(), serial: fields.get_u64() }
}

#[cfg(test)]
mod tests;
