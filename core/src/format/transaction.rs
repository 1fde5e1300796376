//! The frames of Kafka's transactions (P24): [record batches](super::record_batch) that name their transaction, and the
//! marker that ends it in one log.
//!
//! A marker decides only the frames of the transaction that it names. So if one is lost, the producer's next commit
//! can't commit aborted records.

use super::batch_head::{self, BatchHead, MARKER_RECORD_BYTES, flag};
use super::compression::Compression;
use super::frame::{Frame, OVERHEAD_BYTES, PREFIX_BYTES};
use super::job::Due;
use super::kafka_record::Record;
use super::message::Batch;
use super::record_batch::RecordBatch;
use alloc::vec::Vec;

/// The size of a marker's frame.
pub(crate) const MARKER_BYTES: u64 = (OVERHEAD_BYTES + batch_head::HEAD_BYTES_MAX + MARKER_RECORD_BYTES) as u64;

/// Identifies one transaction in all logs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TransactionKey {
    /// Kafka's id of its producer.
    pub producer_id: i64,
    /// Never repeats for this producer.
    pub serial: u64,
}

/// The end of a transaction in one log. Its frame takes one offset, and is no message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Marker {
    /// The transaction that it ends.
    pub transaction: TransactionKey,
    /// The epoch of the producer.
    pub producer_epoch: i16,
    /// The offset of the transaction's first record in this log. Without records, the marker's own.
    pub first_offset: u64,
    /// Otherwise it aborts.
    pub commits: bool,
}

/// What a frame is to a reader of committed messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    /// It is of no transaction, or of a committed one.
    Committed,
    /// The reader skips it.
    Aborted,
    /// The reader stops before it.
    Open,
    /// The reader skips it.
    Marker,
}

impl Marker {
    /// The content of its frame: a batch with Kafka's control record, so that a fetch sends it as it is.
    pub(crate) fn to_batch(self, wall_ms: i64) -> Batch {
        let record = batch_head::marker_record(self.commits);
        let mut head = BatchHead::new(Compression::None, wall_ms, false);
        head.add(&Record::take(&mut &record[..]).expect("a valid record"));
        // Its key is nothing that compaction may act on.
        head.flags = flag::TRANSACTIONAL | flag::MARKER;
        (head.producer_id, head.producer_epoch) = (self.transaction.producer_id, self.producer_epoch);
        (head.serial, head.first_offset) = (self.transaction.serial, self.first_offset);
        head.unpacked_bytes = record.len() as u32;
        head.seal(&record);
        Batch::of_records(&head, &record, Due::default())
    }
}

impl RecordBatch<'_> {
    /// The transaction whose records or marker it has.
    pub fn transaction(&self) -> Option<TransactionKey> {
        let BatchHead { producer_id, serial, .. } = self.head;
        self.head.has(flag::TRANSACTIONAL).then_some(TransactionKey { producer_id, serial })
    }

    /// `None`: it has a producer's records.
    pub fn marker(&self) -> Option<Marker> {
        Some(Marker {
            transaction: self.transaction().filter(|_| self.head.has(flag::MARKER))?,
            producer_epoch: self.head.producer_epoch,
            first_offset: self.head.first_offset,
            commits: self.records == batch_head::marker_record(true),
        })
    }
}

impl Frame<'_> {
    /// The transaction whose records or marker it has. Ask before [`Frame::unpack`], whose result has none.
    #[inline]
    pub fn transaction(&self) -> Option<TransactionKey> {
        if self.is_transactional() { self.record_batch()?.transaction() } else { None }
    }

    /// `None`: it is something else.
    #[inline]
    pub fn marker(&self) -> Option<Marker> {
        if self.is_transactional() { self.record_batch()?.marker() } else { None }
    }

    /// For committed records: the payload of a frame that has them outside of any transaction, and so needs no marker.
    /// `None`: it has no records of a transaction.
    pub(crate) fn payload_without_transaction(&self) -> Option<Vec<u8>> {
        let batch = self.record_batch().filter(|batch| batch.transaction().is_some() && batch.marker().is_none())?;
        let mut head = batch.head;
        head.flags &= !flag::TRANSACTIONAL;
        head.seal(batch.records);
        let mut payload = Vec::with_capacity(self.payload.len());
        payload.extend_from_slice(&self.payload[..PREFIX_BYTES + size_of::<u32>()]);
        head.encode_after_count(&mut payload);
        payload.extend_from_slice(batch.records);
        Some(payload)
    }
}
