//! The frame that holds a Kafka producer's records as they came: a fixed head, and the compressed bytes.
//!
//! The head has all that a start, dedup, the scrub and a Kafka fetch need. Every other reader calls [`Frame::unpack`],
//! and gets the *plain* frame that the same records would have had without compression. That always fits one frame.

use super::batch_head::FLAGS_FROM;
pub use super::batch_head::{BatchHead, HEAD_BYTES};
pub(crate) use super::batch_head::{
    PRODUCER_BITS, RECORD_BYTES_MIN, flag, marker_record, producer_id_of, producer_number, wire,
};
pub(crate) use super::batch_head::{RECORDS_MAX, UNPACKED_BYTES_MAX};
use super::compression::{self, Decoders, STEP_BYTES, Source};
use super::frame::{Frame, Kind, LENGTH_MAX, PREFIX_BYTES};
use super::kafka_record::Record;
use super::{gaps, message};
use crate::budget::meter;
use crate::settings::PAYLOAD_BYTES_CEILING;
use alloc::vec::Vec;
use bytes::BufMut;
use core::ops::RangeInclusive;

const _: () = assert!(
    UNPACKED_BYTES_MAX > PAYLOAD_BYTES_CEILING as usize && UNPACKED_BYTES_MAX + PREFIX_BYTES < LENGTH_MAX as usize
);

/// The content of a frame of the kind [`Kind::RecordBatch`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RecordBatch<'a> {
    /// Its head.
    pub head: BatchHead,
    /// Kafka's records, compressed.
    pub records: &'a [u8],
    offset: u64,
    stamped_ms: i64,
}

impl RecordBatch<'_> {
    /// The least and the greatest time of its records, as Kafka's consumers see them.
    pub fn times_ms(&self) -> RangeInclusive<i64> {
        match self.head.has(flag::APPEND_TIME) {
            true => self.stamped_ms..=self.stamped_ms,
            false => self.head.min_ms..=self.head.max_ms,
        }
    }

    /// The bytes that precede [`records`](Self::records) in Kafka's protocol.
    pub fn wire_head(&self, leader_epoch: u32) -> [u8; wire::HEAD_BYTES] {
        let checked = self.head.checked_wire_fields(self.stamped_ms);
        let mut head = [0; _];
        let mut out = &mut head[..];
        out.put_u64(self.offset);
        out.put_u32((wire::HEAD_BYTES - wire::LENGTH_FROM + self.records.len()) as u32);
        out.put_u32(leader_epoch);
        out.put_u8(wire::MAGIC);
        out.put_u32(match self.head.has(flag::APPEND_TIME) {
            true => crc32c::crc32c_append(crc32c::crc32c(&checked), self.records),
            false => self.head.wire_checksum,
        });
        out.put_slice(&checked);
        head
    }

    /// Kafka's records without compression. See [`Frame::unpack_in_steps`].
    pub(crate) async fn decompress(&self, decoders: Decoders, pause: &impl AsyncFn(u64, usize)) -> Option<Vec<u8>> {
        let bytes = self.head.unpacked_bytes as usize;
        let steps = decoders.decompress_in_steps(self.head.compression, self.records, Source::Stored { bytes }, pause);
        Some(steps.await.ok()?.bytes).filter(|records| records.len() == bytes)
    }

    /// Appends what the plain frame has after its prefix.
    async fn unpack(&self, out: &mut Vec<u8>, decoders: Decoders, pause: &impl AsyncFn(u64, usize)) -> Option<()> {
        let records = self.decompress(decoders, pause).await?;
        let end = out.len() + self.head.plain_bytes as usize;
        out.reserve_exact(self.head.plain_bytes as usize);
        if self.head.has(flag::GAPS) {
            self.head.gaps.encode(out);
        }
        out.put_u32(self.head.count);
        let mut at = UnpackPosition { rest: &records, offset_delta: 0, in_gaps: 0 };
        while !at.rest.is_empty() && out.len() < end {
            let before = out.len();
            at = self.convert_step(at, out)?;
            pause(meter::bytes(out.len() - before), records.capacity() + out.capacity()).await;
        }
        let has_all = at.offset_delta - at.in_gaps == self.head.count
            && at.in_gaps + self.head.trailing_gap == self.head.gaps.offsets;
        (at.rest.is_empty() && has_all && out.len() == end).then_some(())
    }

    /// Appends messages for the next records.
    fn convert_step<'r>(&self, at: UnpackPosition<'r>, out: &mut Vec<u8>) -> Option<UnpackPosition<'r>> {
        let UnpackPosition { mut rest, mut offset_delta, mut in_gaps } = at;
        let step_end = out.len() + STEP_BYTES;
        let mut producer = self.head.id().filter(|_| offset_delta == 0);
        while !rest.is_empty() && out.len() < step_end {
            let record = Record::take(&mut rest)?;
            if record.offset_delta != i64::from(offset_delta) {
                let gap = u32::try_from(record.offset_delta).ok()?.checked_sub(offset_delta)?;
                in_gaps = in_gaps.checked_add(gap).filter(|in_gaps| *in_gaps <= self.head.gaps.offsets)?;
                offset_delta += gap;
                gaps::put_entry(out, gap.into());
            }
            message::put_record(out, &record, producer.take(), self.head.sent_ms(&record));
            offset_delta += 1;
        }
        Some(UnpackPosition { rest, offset_delta, in_gaps })
    }
}

/// How far the records of a batch are converted.
struct UnpackPosition<'a> {
    rest: &'a [u8],
    /// That of the next record, unless a gap comes first.
    offset_delta: u32,
    /// How many of the earlier offsets have no record.
    in_gaps: u32,
}

impl<'a> Frame<'a> {
    /// Whether it has the records or the marker of a [transaction](super::transaction). This parses nothing.
    #[inline]
    pub fn is_transactional(&self) -> bool {
        let high_flags = || self.payload.get(PREFIX_BYTES + FLAGS_FROM);
        self.kind == Kind::RecordBatch
            && high_flags().is_some_and(|byte| u16::from_be_bytes([*byte, 0]) & flag::TRANSACTIONAL != 0)
    }

    /// Its head and its compressed records, if it is of the kind [`Kind::RecordBatch`].
    #[inline]
    pub fn record_batch(&self) -> Option<RecordBatch<'a>> {
        if self.kind != Kind::RecordBatch {
            return None;
        }
        let body = self.payload.get(PREFIX_BYTES..)?;
        let head = BatchHead::parse(body)?;
        let records = &body[head.encoded_bytes()..];
        Some(RecordBatch { head, records, offset: self.offset, stamped_ms: self.stamped_ms() })
    }

    /// The frame whose [`messages`](Frame::messages) can be read. For a record batch that is a plain batch, whose
    /// payload replaces the content of `buffer`, and whose `size` is not that in the file. Any other frame is returned
    /// as it is. `None`: the batch does not unpack, which is damage.
    ///
    /// The result does not tell of a transaction, and that of a marker has its control record as a message. So ask for
    /// the [fate](super::transaction::Fate) of the frame first.
    pub fn unpack<'b>(&self, buffer: &'b mut Vec<u8>, decoders: Decoders) -> Option<Frame<'b>>
    where
        'a: 'b,
    {
        compression::at_once(self.unpack_in_steps(buffer, decoders, &async |_, _| {}))
    }

    /// As [`Frame::unpack`]. After each step it calls `pause` with the [work](crate::budget::meter) of that
    /// step, and the memory in use (P13).
    pub(crate) async fn unpack_in_steps<'b>(
        &self,
        buffer: &'b mut Vec<u8>,
        decoders: Decoders,
        pause: &impl AsyncFn(u64, usize),
    ) -> Option<Frame<'b>>
    where
        'a: 'b,
    {
        if self.kind != Kind::RecordBatch {
            return Some(*self);
        }
        let batch = self.record_batch()?;
        buffer.clear();
        buffer.extend_from_slice(&self.payload[..PREFIX_BYTES]);
        let kind = if batch.head.has(flag::GAPS) { Kind::BatchWithGaps } else { Kind::PlainBatch };
        buffer[4] = kind as u8;
        // The decoders' state stays out of the tasks that read only plain frames.
        alloc::boxed::Box::pin(batch.unpack(buffer, decoders, pause)).await?;
        Some(Frame { kind, payload: buffer, ..*self })
    }
}
