//! Builds the frame for what compaction or healing has left of a batch.
//!
//! If the batch was compressed, so is the piece: zstd stays zstd, and the other codecs become gzip. Every Kafka
//! consumer has gzip, and it is usually stronger than snappy and LZ4. If the result is not smaller than the whole batch
//! was, stronger encoders are tried.

use super::compression::{Compression, Decoders, Encoder, GzipEncoder, NoEncoder};
use super::frame::{self, Frame, Kind, LAG_SATURATED, PREFIX_BYTES};
use super::gaps::Gaps;
use super::kafka_record::Record;
use super::message::{Batch, Message};
use super::record_batch::{BatchHead, flag};
use super::varint::put_varint;
use alloc::boxed::Box;
use alloc::vec::Vec;
use bytes::BufMut;

/// A smaller piece would gain little more than the head takes.
const PIECE_BYTES_MIN: usize = 512;
const STEP_BYTES: usize = 8 << 10;
/// Compressing so many bytes is one unit of [work](crate::budget::meter).
const BYTES_A_UNIT: usize = 4;
/// The work of setting up an encoder.
const ENCODER_WORK: u64 = 512;

/// Some messages of a batch. Offsets without one become gaps.
pub(crate) struct BatchPiece {
    first: u64,
    next: u64,
    messages: Batch,
    /// See [`Gaps::may_hide_tombstone`].
    may_hide_tombstone: bool,
}

impl BatchPiece {
    /// Its frame begins at the offset `first`.
    pub(crate) fn new(first: u64, may_hide_tombstone: bool) -> BatchPiece {
        BatchPiece { first, next: first, messages: Batch::default(), may_hide_tombstone }
    }

    pub(crate) fn push(&mut self, offset: u64, message: &Message<'_>) {
        if offset > self.next {
            self.messages.push_gap(offset - self.next);
        }
        self.messages.push_stored(message);
        self.next = offset + 1;
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.messages.count() == 0
    }

    /// The payload of its frame, which ends at the offset `end`. The messages are from `original`. After each step it
    /// calls `pause` with the work of that step and the memory in use (P13).
    pub(crate) async fn payload(
        self,
        original: &Frame<'_>,
        end: u64,
        decoders: Decoders,
        pause: &impl AsyncFn(u64, usize),
    ) -> Vec<u8> {
        let first = self.first;
        let payload = self.plain_payload(original, end);
        let Some(batch) = original.record_batch() else { return payload };
        // Plain records of a transaction would count as committed (P24).
        let mut least_bytes = if original.is_transactional() { usize::MAX } else { payload.len() };
        if least_bytes < PIECE_BYTES_MIN.min(original.payload.len()) {
            return payload;
        }
        let (plain, mut best) = (frame::outline(first, &payload).expect("it was just built"), None);
        for &(compression, level) in attempts(batch.head.compression) {
            let Some(head) = head_for(&plain, &batch.head, compression) else { continue };
            let Some(encoder) = encoder(decoders, compression, level, payload.len()) else { continue };
            let held_bytes = payload.len() + best.as_ref().map_or(0, Vec::len);
            let pause = async |work, bytes: usize| pause(work, held_bytes + bytes).await;
            if let Some(compressed) = compress(&plain, head, encoder, &pause).await
                && compressed.len() < least_bytes
            {
                (least_bytes, best) = (compressed.len(), Some(compressed));
            }
            if least_bytes < original.payload.len() {
                break;
            }
        }
        assert!(best.is_some() || !original.is_transactional(), "the core's own encoders don't fail");
        best.unwrap_or(payload)
    }

    /// As [`BatchPiece::payload`], for an `original` that is plain.
    pub(crate) fn plain_payload(self, original: &Frame<'_>, end: u64) -> Vec<u8> {
        assert!(!self.is_empty() && self.next <= end);
        let in_gaps = (end - self.first) as u32 - self.messages.count();
        // A saturated lag marks settled records of a transaction (`packed.rs`), so the piece keeps it.
        let lag = original.evidence().and_then(|durable| u32::try_from(self.first - durable).ok());
        let mut payload = Vec::with_capacity(PREFIX_BYTES + Gaps::BYTES + self.messages.size());
        payload.put_u32(lag.unwrap_or(LAG_SATURATED));
        payload.put_u8(if in_gaps > 0 { Kind::BatchWithGaps as u8 } else { self.messages.kind_byte() });
        payload.put_i64(original.stamped_ms());
        if in_gaps > 0 {
            Gaps { offsets: in_gaps, may_hide_tombstone: self.may_hide_tombstone }.encode(&mut payload);
        }
        self.messages.encode(&mut payload);
        payload
    }
}

/// The codecs and their levels, in the order in which they are tried.
fn attempts(original: Compression) -> &'static [(Compression, i32)] {
    use Compression::{Gzip, Zstd};
    match original {
        Compression::None => &[(Compression::None, 0)],
        Zstd => &[(Zstd, 3), (Zstd, 9), (Zstd, 16), (Gzip, 6)],
        Gzip => &[(Gzip, 6), (Gzip, 9), (Zstd, 9)],
        // Their matches reach twice as far as those of gzip.
        Compression::Snappy | Compression::Lz4 => &[(Gzip, 4), (Zstd, 9)],
    }
}

fn encoder(decoders: Decoders, compression: Compression, level: i32, bytes: usize) -> Option<Box<dyn Encoder>> {
    match compression {
        Compression::None => Some(Box::new(NoEncoder::default())),
        Compression::Gzip => Some(Box::new(GzipEncoder::new(level))),
        Compression::Zstd => decoders.zstd_encoder?.begin(level, bytes),
        Compression::Snappy | Compression::Lz4 => None,
    }
}

/// A head that has counted no record yet. `None`: this piece can't have the codec.
fn head_for(plain: &Frame<'_>, original: &BatchHead, compression: Compression) -> Option<BatchHead> {
    let mut head = BatchHead::new(compression, original.base_ms, original.has(flag::APPEND_TIME));
    if original.has(flag::TRANSACTIONAL) {
        head.flags |= flag::TRANSACTIONAL;
        (head.producer_id, head.producer_epoch) = (original.producer_id, original.producer_epoch);
        head.serial = original.serial;
    }
    if let Some(gaps) = plain.gaps() {
        (head.flags, head.gaps) = (head.flags | flag::GAPS, gaps);
    }
    if compression == Compression::Zstd && (original.compression != compression || original.has(flag::FOREIGN_CODEC)) {
        head.flags |= flag::FOREIGN_CODEC;
    }
    (head.has(flag::GAPS) || !head.has(flag::FOREIGN_CODEC)).then_some(head)
}

/// The payload of a record batch that unpacks to `plain`.
async fn compress(
    plain: &Frame<'_>,
    mut head: BatchHead,
    mut encoder: Box<dyn Encoder>,
    pause: &impl AsyncFn(u64, usize),
) -> Option<Vec<u8>> {
    let (mut records, mut body, mut messages) = (Vec::new(), Vec::new(), plain.messages()?.peekable());
    pause(ENCODER_WORK, encoder.memory()).await;
    while let Some((offset, message)) = messages.next() {
        let begin = records.len();
        body.clear();
        put_body(&mut body, &message, offset - plain.offset, &head);
        put_bytes(&mut records, Some(&body));
        head.add(&Record::take(&mut &records[begin..]).expect("it was a record before"));
        head.trailing_gap = (plain.offset + plain.count - offset - 1) as u32;
        if records.len() < STEP_BYTES && messages.peek().is_some() {
            continue;
        }
        for step in records.chunks(STEP_BYTES) {
            encoder.write(step)?;
            pause((step.len() / BYTES_A_UNIT) as u64, encoder.memory() + records.capacity() + body.capacity()).await;
        }
        head.unpacked_bytes += records.len() as u32;
        records.clear();
    }
    let compressed = encoder.finish()?;
    head.plain_bytes = (plain.payload.len() - PREFIX_BYTES) as u32;
    head.seal(&compressed);
    let mut payload = plain.payload[..PREFIX_BYTES].to_vec();
    payload[4] = Kind::RecordBatch as u8;
    payload.put_u32(head.count);
    head.encode_after_count(&mut payload);
    payload.extend_from_slice(&compressed);
    assert_eq!(BatchHead::parse(&payload[PREFIX_BYTES..]), Some(head), "readers accept the head");
    Some(payload)
}

/// Appends a record of this batch, without its length.
fn put_body(out: &mut Vec<u8>, message: &Message<'_>, offset_delta: u64, head: &BatchHead) {
    const NO_ATTRIBUTES: u8 = 0;
    let nulls = message.nulls();
    out.push(NO_ATTRIBUTES);
    put_signed(out, message.sent_ms.map_or(0, |sent_ms| sent_ms.wrapping_sub(head.base_ms)));
    put_signed(out, offset_delta as i64);
    put_bytes(out, message.key);
    put_bytes(out, (!nulls.value).then_some(message.value));
    put_signed(out, message.headers().count() as i64);
    for (index, (name, value)) in message.headers().enumerate() {
        put_bytes(out, Some(name));
        put_bytes(out, (!nulls.has_header(index)).then_some(value));
    }
}

fn put_signed(out: &mut Vec<u8>, value: i64) {
    put_varint(out, ((value << 1) ^ (value >> 63)) as u64);
}

fn put_bytes(out: &mut Vec<u8>, bytes: Option<&[u8]>) {
    put_signed(out, bytes.map_or(-1, |bytes| bytes.len() as i64));
    out.extend_from_slice(bytes.unwrap_or_default());
}
