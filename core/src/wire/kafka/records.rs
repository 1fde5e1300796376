//! The record batches (magic 2) of the response to a fetch.

use crate::api::{AcquiredJobs, Item, Messages, Slice, StoredItem};
use crate::format::message::Message;
use crate::format::record_batch::marker_record;
use crate::format::record_batch::wire::{
    CHECKED_FROM, CONTROL, HEAD_BYTES, LENGTH_FROM, LOG_APPEND_TIME, MAGIC, TRANSACTIONAL,
};
use crate::format::varint::put_varint;
use alloc::vec::Vec;
use bytes::BufMut;

#[inline]
pub(super) fn zigzag(value: i64) -> u64 {
    (value << 1 ^ value >> 63) as u64
}

#[inline(always)]
pub(super) fn put_sized(out: &mut Vec<u8>, bytes: Option<&[u8]>) {
    put_varint(out, zigzag(bytes.map_or(-1, |bytes| bytes.len() as i64)));
    out.extend_from_slice(bytes.unwrap_or_default());
}

/// How many bytes a signed varint takes.
#[inline]
fn signed_bytes(value: i64) -> usize {
    match zigzag(value) {
        ..0x80 => 1,
        0x80..0x4000 => 2,
        large => large.ilog2() as usize / 7 + 1,
    }
}

/// How many bytes [`put_sized`] appends.
#[inline]
fn sized_bytes(bytes: &[u8]) -> usize {
    signed_bytes(bytes.len() as i64) + bytes.len()
}

#[inline]
fn put_headers(out: &mut Vec<u8>, message: &Message<'_>) {
    let nulls = message.nulls();
    for (index, (name, value)) in message.headers().enumerate() {
        put_sized(out, Some(name));
        put_sized(out, (!nulls.has_header(index)).then_some(value));
    }
}

/// How much a partition may add to the response to a fetch.
#[derive(Clone, Copy)]
pub(super) struct ResponseLimit {
    pub(super) bytes: usize,
    /// The response has no batch yet. It gets a record or a compressed batch of any size, or the consumer could never
    /// pass that.
    pub(super) is_first: bool,
}

/// The size of a partition's batches.
#[derive(Clone, Copy, Default)]
pub(super) struct EncodedSize {
    pub(super) bytes: usize,
    pub(super) records: u64,
    /// The partition has nothing more for this consumer.
    pub(super) reaches_end: bool,
}

/// What [`encode`] needs of a [`Slice`]. Another thread can have it.
#[derive(Default)]
pub(super) struct ReadRecords {
    messages: Messages,
    next: u64,
    limit: u64,
    leader_epoch: u32,
    uses_append_time: bool,
}

impl ReadRecords {
    pub(super) fn take_from(slice: &mut Slice) -> ReadRecords {
        let Slice { next, limit, leader_epoch, uses_append_time, .. } = *slice;
        ReadRecords { messages: core::mem::take(&mut slice.messages), next, limit, leader_epoch, uses_append_time }
    }
}

/// Appends batches with the first of these messages, as many as fit. The slice was read `from` this offset. If it has
/// only removed or aborted records, one batch leads the client across them. `version`: that of the Fetch.
///
/// They all have the current leader epoch. A client names that after a takeover, and is told up to where the log is still the same.
pub(super) fn encode(
    out: &mut Vec<u8>,
    slice: &ReadRecords,
    from: u64,
    room: ResponseLimit,
    version: i16,
) -> EncodedSize {
    /// Clients check a whole batch before they deliver its first record.
    const BATCH_BYTES: usize = 256 << 10;
    let &ReadRecords { ref messages, leader_epoch, uses_append_time, .. } = slice;
    let mut open: Option<OpenBatch> = None;
    let (begin, mut is_cut, mut count) = (out.len(), false, 0);
    // The slice has only the first batch then.
    let room = if room.is_first && Slice::is_for_one_batch(room.bytes as u64) {
        ResponseLimit { bytes: usize::MAX, ..room }
    } else {
        room
    };
    let end_of_room = begin.saturating_add(room.bytes);
    messages.for_each_stored(
        #[inline(always)]
        |item| match item {
            _ if is_cut => {}
            StoredItem::Plain(Item::Topic(_) | Item::Gap { .. }) => {}
            StoredItem::Compressed { batch, offsets } => {
                if let Some(before) = open.take() {
                    count += u64::from(before.count);
                    before.finish(out, leader_epoch);
                }
                let used = out.len() - begin;
                is_cut = used + HEAD_BYTES + batch.records.len() > room.bytes && !(room.is_first && used == 0);
                if !is_cut {
                    out.extend_from_slice(&batch.wire_head(leader_epoch));
                    out.extend_from_slice(batch.records);
                    count += (offsets.end - offsets.start).min(batch.head.count.into());
                }
            }
            StoredItem::Plain(Item::Message { offset, message, .. }) => {
                // Messages from before the config was set keep their own times.
                let has_append_time = uses_append_time && message.sent_ms.is_none();
                let is_full = |batch: &mut OpenBatch| {
                    out.len() - batch.begin >= BATCH_BYTES
                        || offset - batch.base > i32::MAX as u64
                        || has_append_time != batch.has_append_time
                        || (has_append_time && message.timestamp_ms != batch.base_ms)
                };
                if let Some(full) = open.take_if(is_full) {
                    count += u64::from(full.count);
                    full.finish(out, leader_epoch);
                }
                let end_max = if room.is_first && out.len() == begin { usize::MAX } else { end_of_room };
                let new_batch = || OpenBatch { has_append_time, ..OpenBatch::begin(out, offset, message.time_ms()) };
                is_cut = !open.get_or_insert_with(new_batch).push(out, offset, &message, end_max);
                if let Some(empty) = open.take_if(|batch| batch.count == 0) {
                    out.truncate(empty.begin);
                }
            }
        },
    );
    if let Some(last) = open {
        count += u64::from(last.count);
        last.finish(out, leader_epoch);
    }
    if out.len() == begin && !is_cut && slice.next > from {
        put_skip(out, slice, from, version);
        if !room.is_first && out.len() - begin > room.bytes {
            out.truncate(begin);
        }
    }
    EncodedSize { bytes: out.len() - begin, records: count, reaches_end: slice.next >= slice.limit && !is_cut }
}

/// Batches with all these jobs. They are reserved, so none may be left out.
pub(super) fn encode_acquired(messages: Messages, source: &AcquiredJobs) -> Vec<u8> {
    let &AcquiredJobs { leader_epoch, uses_append_time, .. } = source;
    let slice = ReadRecords { messages, leader_epoch, uses_append_time, ..ReadRecords::default() };
    let mut out = Vec::new();
    encode(&mut out, &slice, 0, ResponseLimit { bytes: usize::MAX, is_first: true }, i16::MAX);
    out.shrink_to_fit();
    out
}

/// Appends a batch that has nothing for the application, and moves the consumer to the end of the slice.
///
/// Across aborted records and removed markers it is an abort marker of no producer. After a response with only an
/// empty batch, KafkaJS stays where it is, and kafka-go goes back to the offset 1.
///
/// kafka-go would show that marker as a message, which a topic without transactions must not cause. So across a gap it
/// gets a batch whose marker is before its offset: it skips that, and continues at the end of the batch.
#[cold]
fn put_skip(out: &mut Vec<u8>, slice: &ReadRecords, from: u64, version: i16) {
    const KAFKA_GO_VERSION_MAX: i16 = 10;
    let in_gaps: u64 = slice.messages.gaps().map(|gap| gap.end - gap.start).sum();
    let is_gap = in_gaps >= slice.next - from;
    let begins_earlier = is_gap && version <= KAFKA_GO_VERSION_MAX && from > 0;
    let mut batch = OpenBatch::begin(out, slice.next - 1, -1);
    if begins_earlier {
        batch.base = from - 1;
        batch.last = batch.last.min(batch.base + i32::MAX as u64);
    }
    if begins_earlier || !is_gap {
        out.extend_from_slice(&marker_record(false));
        (batch.count, batch.attributes) = (1, TRANSACTIONAL | CONTROL);
    }
    batch.finish(out, slice.leader_epoch);
}

/// A batch whose head is not written yet.
#[derive(Clone, Copy)]
struct OpenBatch {
    begin: usize,
    base: u64,
    last: u64,
    base_ms: i64,
    max_ms: i64,
    count: u32,
    has_append_time: bool,
    /// Those beside [`LOG_APPEND_TIME`].
    attributes: u16,
}

impl OpenBatch {
    fn begin(out: &mut Vec<u8>, base: u64, base_ms: i64) -> OpenBatch {
        out.extend_from_slice(&[0; HEAD_BYTES]);
        OpenBatch {
            begin: out.len() - HEAD_BYTES,
            base,
            last: base,
            base_ms,
            max_ms: base_ms,
            count: 0,
            has_append_time: false,
            attributes: 0,
        }
    }

    /// Appends a record, unless that would make `out` longer than `end_max`. Returns whether it did.
    #[inline(always)]
    fn push(&mut self, out: &mut Vec<u8>, offset: u64, message: &Message<'_>, end_max: usize) -> bool {
        let (delta_ms, delta) = (message.time_ms().wrapping_sub(self.base_ms), (offset - self.base) as i64);
        let (mut header_count, mut header_bytes) = (0, 0);
        for (name, value) in message.headers() {
            header_count += 1;
            header_bytes += sized_bytes(name) + sized_bytes(value);
        }
        // The length of null takes one byte, as that of nothing does.
        let key_and_value = sized_bytes(message.key.unwrap_or_default()) + sized_bytes(message.value);
        let length = 1
            + signed_bytes(delta_ms)
            + signed_bytes(delta)
            + key_and_value
            + signed_bytes(header_count)
            + header_bytes;
        if out.len() + signed_bytes(length as i64) + length > end_max {
            return false;
        }
        put_varint(out, zigzag(length as i64));
        out.push(0);
        put_varint(out, zigzag(delta_ms));
        put_varint(out, zigzag(delta));
        put_sized(out, message.key);
        put_sized(out, (!message.is_null()).then_some(message.value));
        put_varint(out, zigzag(header_count));
        if header_count > 0 {
            put_headers(out, message);
        }
        (self.last, self.max_ms, self.count) = (offset, self.max_ms.max(message.time_ms()), self.count + 1);
        true
    }

    #[inline(never)]
    fn finish(self, out: &mut [u8], leader_epoch: u32) {
        let batch = &mut out[self.begin..];
        let length = (batch.len() - LENGTH_FROM) as u32;
        let mut head = &mut batch[..HEAD_BYTES];
        head.put_u64(self.base);
        head.put_u32(length);
        head.put_u32(leader_epoch);
        head.put_u8(MAGIC);
        // The checksum follows below.
        head.put_u32(0);
        head.put_u16(self.attributes | if self.has_append_time { LOG_APPEND_TIME } else { 0 });
        head.put_u32((self.last - self.base) as u32);
        head.put_i64(self.base_ms);
        head.put_i64(self.max_ms);
        // No producer, epoch and sequence.
        head.put_bytes(0xff, 8 + 2 + 4);
        head.put_u32(self.count);
        let checksum = crc32c::crc32c(&batch[CHECKED_FROM..]);
        batch[CHECKED_FROM - 4..CHECKED_FROM].copy_from_slice(&checksum.to_be_bytes());
    }
}
