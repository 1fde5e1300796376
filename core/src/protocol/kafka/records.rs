//! Kafka's record batches (magic 2). One that is produced becomes one [`Batch`], and a fetch builds new ones, without compression.

use super::failure::{CORRUPT_MESSAGE, Failure, INVALID_RECORD, Outcome, UNSUPPORTED_FOR_MESSAGE_FORMAT};
use super::unpack::{self, too_large};
use super::wire::{put_varint, varint};
use crate::budget::meter;
use crate::format::job::Due;
use crate::format::message::{Batch, Head, Message, Nulls};
use crate::kafka_configs::RecordRules;
use crate::protocol::script::Client;
use crate::protocol::{Item, Refusal, Slice};
use alloc::format;
use alloc::vec::Vec;
use bytes::{Buf, BufMut};
use core::ops::RangeInclusive;

const HEAD_BYTES: usize = 61;
/// The length of a batch counts from here, and its checksum from there.
const LENGTH_FROM: usize = 12;
const CHECKED_FROM: usize = 21;
const PRODUCER_FROM: usize = 43;
const MAGIC: u8 = 2;
/// The attribute of a batch whose records all have its highest time, which the broker has given them.
const LOG_APPEND_TIME: u16 = 8;
/// The memory for a header of the record that is being converted.
const HEADER_BYTES: usize = 64;
/// How many bytes are converted between two pauses.
const STEP_BYTES: usize = 64 << 10;

/// A batch whose checksum is right.
pub(super) struct Produced<'a> {
    /// See [`id_in`].
    pub(super) id: Option<(u64, u32)>,
    compression: i16,
    base_ms: i64,
    count: usize,
    records: &'a [u8],
    /// See [`unpack::batch_bytes_max`].
    bytes_max: usize,
}

/// The messages of a produced batch.
pub(super) struct Converted {
    pub(super) batch: Batch,
    /// For the first record whose time is out of bounds. It may have been within them when it was first sent.
    pub(super) refusal_if_new: Option<Refusal>,
}

/// The bits of a producer id. With the epoch and one bit that is always set, they are no id that was made from a text.
pub(super) const PRODUCER_BITS: u32 = 47;

/// As P16 knows an idempotent producer: its id and its epoch in one number, and the sequence of the first record. The batch need not be
/// valid: a client sends a damaged one again, and splits one that is too large.
pub(super) fn id_in(batch: &[u8]) -> Option<(u64, u32)> {
    let mut head = batch.get(PRODUCER_FROM..HEAD_BYTES)?;
    let (producer, epoch, sequence) = (u64::try_from(head.get_i64()).ok()?, head.get_u16(), head.get_u32());
    Some((1 << 63 | producer << 16 | u64::from(epoch), sequence))
}

fn invalid(what: &str) -> Failure {
    Failure::new(INVALID_RECORD, format!("{what}; nothing of the batch was stored"))
}

impl<'a> Produced<'a> {
    /// Reads the head of the one batch that a request has for a partition.
    pub(super) fn parse(bytes: &'a [u8], message_bytes_max: u32) -> Outcome<Produced<'a>> {
        let bytes_max = unpack::batch_bytes_max(message_bytes_max);
        if bytes.get(16).is_some_and(|magic| *magic != MAGIC) {
            return Err(Failure::new(UNSUPPORTED_FOR_MESSAGE_FORMAT, "use the format of Kafka 0.11 or later"));
        }
        if bytes.len() > HEAD_BYTES + bytes_max {
            return Err(too_large(bytes_max));
        }
        let (mut head, records) = bytes.split_at_checked(HEAD_BYTES).ok_or_else(|| invalid("a batch is missing"))?;
        let (_base, length, _epoch, _magic, checksum) =
            (head.get_i64(), head.get_u32(), head.get_i32(), head.get_u8(), head.get_u32());
        if (length as usize) < bytes.len() - LENGTH_FROM {
            return Err(invalid("a request has one batch for a partition"));
        }
        if length as usize != bytes.len() - LENGTH_FROM || checksum != crc32c::crc32c(&bytes[CHECKED_FROM..]) {
            return Err(Failure::new(CORRUPT_MESSAGE, "the checksum of a batch is wrong; nothing of it was stored"));
        }
        let (attributes, last, base_ms, _max_ms) = (head.get_i16(), head.get_i32(), head.get_i64(), head.get_i64());
        let (producer, epoch, sequence, count) = (head.get_i64(), head.get_i16(), head.get_i32(), head.get_i32());
        if attributes & 0x30 != 0 {
            return Err(invalid("Kafka's transactions are not supported"));
        }
        if count < 1 || last != count - 1 {
            return Err(invalid("the number of records is wrong"));
        }
        if producer >= 0 && (producer >> PRODUCER_BITS != 0 || epoch < 0 || sequence < 0) {
            return Err(invalid("the id, the epoch or the sequence of the producer is out of range"));
        }
        Ok(Produced {
            id: id_in(bytes),
            compression: attributes & 7,
            base_ms,
            count: count as usize,
            records,
            bytes_max,
        })
    }

    /// Its messages. `kept`: the memory that the script has beside them.
    pub(super) async fn convert(&self, client: &Client, kept: usize, rules: &RecordRules) -> Outcome<Converted> {
        let unpacked = match self.compression {
            0 => None,
            compression => Some(unpack::unpack(client, kept, compression, self.records, self.bytes_max).await?),
        };
        let mut rest = unpacked.as_deref().unwrap_or(self.records);
        let capacity = (rest.len() + 16 * self.count.min(rest.len() / 7)).min(self.bytes_max);
        let kept = kept + unpacked.as_ref().map_or(0, Vec::capacity);
        client.keep_only(kept + capacity);
        let (mut batch, mut headers, mut counted) = (Batch::with_capacity(capacity), Vec::new(), 0);
        let (has_rules, mut refusal_if_new) = (*rules != RecordRules::default(), None);
        for index in 0..self.count {
            let malformed = || invalid(&format!("record {index} is malformed"));
            let mut record = sized(&mut rest).flatten().ok_or_else(malformed)?;
            let record_bytes = record.len();
            let Record { delta_ms, key, value, nulls } =
                Record::parse(&mut record, &mut headers).ok_or_else(malformed)?;
            if let Some(expected) = headers.iter().find_map(|(name, value)| Due::default().add(name, value).err()) {
                return Err(invalid(&format!("a header of record {index} is not {expected}")));
            }
            let mut sent_ms = Some(self.base_ms.wrapping_add(delta_ms)).filter(|time_ms| *time_ms != -1);
            if has_rules {
                if self.compression != 0 && rules.decompressed_bytes_max.is_some_and(|max| record_bytes > max) {
                    return Err(invalid(&format!("record {index} exceeds the topic's max.decompressed.message.bytes")));
                }
                // A message without a time of its own has that of its frame.
                sent_ms = sent_ms.filter(|_| !rules.uses_append_time);
                if let Some(time_ms) = sent_ms
                    && !allowed_times(rules, client.wall_ms() as i64).contains(&time_ms)
                {
                    refusal_if_new.get_or_insert(Refusal::InvalidTimestamp { index, time_ms });
                }
            }
            let head = Head { producer: self.id.filter(|_| index == 0), sent_ms, key, headers: &headers };
            batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(value));
            if batch.size() > self.bytes_max {
                return Err(too_large(self.bytes_max));
            }
            if batch.size() - counted >= STEP_BYTES {
                // Headers take more here than in the request, so the batch can have doubled its buffer.
                let batch_bytes = if batch.size() > capacity { 2 * batch.size() } else { capacity };
                client.keep_only(kept + batch_bytes + headers.capacity() * HEADER_BYTES);
                client.pause(2 * meter::bytes(batch.size() - core::mem::replace(&mut counted, batch.size()))).await;
            }
        }
        if rest.is_empty() {
            Ok(Converted { batch, refusal_if_new })
        } else {
            Err(invalid("the number of records is wrong"))
        }
    }
}

fn allowed_times(rules: &RecordRules, now_ms: i64) -> RangeInclusive<i64> {
    let earliest = rules.before_ms_max.map_or(i64::MIN, |ms| now_ms.saturating_sub(ms));
    earliest..=rules.after_ms_max.map_or(i64::MAX, |ms| now_ms.saturating_add(ms))
}

struct Record<'a> {
    delta_ms: i64,
    key: Option<&'a [u8]>,
    value: &'a [u8],
    nulls: Nulls,
}

impl<'a> Record<'a> {
    #[inline]
    fn parse(rest: &mut &'a [u8], headers: &mut Vec<(Vec<u8>, Vec<u8>)>) -> Option<Record<'a>> {
        let (_attributes, delta_ms, _delta) = (rest.split_off_first()?, signed(rest)?, signed(rest)?);
        let (key, value) = (sized(rest)?, sized(rest)?);
        let mut nulls = Nulls { value: value.is_none(), headers: Vec::new() };
        headers.clear();
        for index in 0..u16::try_from(signed(rest)?).ok()? {
            let (name, value) = (sized(rest)?.filter(|name| name.len() <= usize::from(u16::MAX))?, sized(rest)?);
            nulls.headers.extend(value.is_none().then_some(index));
            headers.push((name.to_vec(), value.unwrap_or_default().to_vec()));
        }
        rest.is_empty().then_some(Record { delta_ms, key, value: value.unwrap_or_default(), nulls })
    }
}

#[inline]
fn signed(rest: &mut &[u8]) -> Option<i64> {
    varint(rest).map(|zigzag| (zigzag >> 1) as i64 ^ -((zigzag & 1) as i64))
}

/// Bytes behind their length. The inner `None` is null.
#[inline]
fn sized<'a>(rest: &mut &'a [u8]) -> Option<Option<&'a [u8]>> {
    usize::try_from(signed(rest)?).map_or(Some(None), |length| rest.split_off(..length).map(Some))
}

#[inline]
fn zigzag(value: i64) -> u64 {
    (value << 1 ^ value >> 63) as u64
}

#[inline]
fn put_sized(out: &mut Vec<u8>, bytes: Option<&[u8]>) {
    put_varint(out, zigzag(bytes.map_or(-1, |bytes| bytes.len() as i64)));
    out.extend_from_slice(bytes.unwrap_or_default());
}

/// How much a partition may add to the response to a fetch.
#[derive(Clone, Copy)]
pub(super) struct Room {
    pub(super) bytes: usize,
    /// The response has no batch yet. It gets a record of any size, or the consumer could never pass that.
    pub(super) is_first: bool,
}

/// Appends batches with the first of these messages, as many as fit. If there is only a gap, a batch without records
/// leads the client across it. Returns the number of records.
///
/// They all have the current leader epoch. A client names that after a takeover, and is told up to where the log is still the same.
pub(super) fn encode(out: &mut Vec<u8>, slice: &Slice, room: Room) -> u64 {
    /// Clients check a whole batch before they deliver its first record.
    const BATCH_BYTES: usize = 256 << 10;
    let &Slice { ref messages, leader_epoch, uses_append_time, .. } = slice;
    let (mut open, mut gap_end): (Option<Building>, _) = (None, None);
    let (begin, mut is_cut, mut count) = (out.len(), false, 0);
    messages.for_each(
        #[inline(always)]
        |item| match item {
            _ if is_cut => {}
            Item::Topic(_) => {}
            Item::Gap { next, .. } => gap_end = Some(next),
            Item::Message { offset, message, .. } => {
                // Messages from before the config was set keep their own times.
                let has_append_time = uses_append_time && message.sent_ms.is_none();
                let is_full = |batch: &mut Building| {
                    out.len() - batch.begin >= BATCH_BYTES
                        || offset - batch.base > i32::MAX as u64
                        || has_append_time != batch.has_append_time
                        || (has_append_time && message.timestamp_ms != batch.base_ms)
                };
                if let Some(full) = open.take_if(is_full) {
                    count += u64::from(full.count);
                    full.finish(out, leader_epoch);
                }
                let (end_before, batch_before) = (out.len(), open);
                let new_batch = || Building { has_append_time, ..Building::begin(out, offset, message.time_ms()) };
                open.get_or_insert_with(new_batch).push(out, offset, &message);
                if out.len() - begin > room.bytes && !(room.is_first && end_before == begin) {
                    out.truncate(end_before);
                    (open, gap_end, is_cut) = (batch_before, None, true);
                }
            }
        },
    );
    let gap_end = gap_end.filter(|_| room.is_first || room.bytes >= HEAD_BYTES);
    if let Some(last) = open.or_else(|| gap_end.map(|end| Building::begin(out, end - 1, -1))) {
        count += u64::from(last.count);
        last.finish(out, leader_epoch);
    }
    count
}

/// A batch whose head is not written yet.
#[derive(Clone, Copy)]
struct Building {
    begin: usize,
    base: u64,
    last: u64,
    base_ms: i64,
    max_ms: i64,
    count: u32,
    has_append_time: bool,
}

impl Building {
    fn begin(out: &mut Vec<u8>, base: u64, base_ms: i64) -> Building {
        out.extend_from_slice(&[0; HEAD_BYTES]);
        Building {
            begin: out.len() - HEAD_BYTES,
            base,
            last: base,
            base_ms,
            max_ms: base_ms,
            count: 0,
            has_append_time: false,
        }
    }

    #[inline(always)]
    fn push(&mut self, out: &mut Vec<u8>, offset: u64, message: &Message<'_>) {
        let size = |value: i64| (zigzag(value) | 1).ilog2() as usize / 7 + 1;
        let sized = |bytes: &[u8]| size(bytes.len() as i64) + bytes.len();
        let (delta_ms, delta, nulls) =
            (message.time_ms().wrapping_sub(self.base_ms), (offset - self.base) as i64, message.nulls());
        let (headers, header_bytes) = message
            .headers()
            .fold((0, 0), |(count, bytes), (name, value)| (count + 1, bytes + sized(name) + sized(value)));
        // The length of null takes one byte, as that of nothing does.
        let content = sized(message.key.unwrap_or_default()) + sized(message.value) + size(headers) + header_bytes;
        put_varint(out, zigzag((1 + size(delta_ms) + size(delta) + content) as i64));
        out.push(0);
        put_varint(out, zigzag(delta_ms));
        put_varint(out, zigzag(delta));
        put_sized(out, message.key);
        put_sized(out, Some(message.value).filter(|_| !nulls.value));
        put_varint(out, zigzag(headers));
        for (index, (name, value)) in message.headers().enumerate() {
            put_sized(out, Some(name));
            put_sized(out, Some(value).filter(|_| !nulls.has_header(index)));
        }
        (self.last, self.max_ms, self.count) = (offset, self.max_ms.max(message.time_ms()), self.count + 1);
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
        head.put_u16(if self.has_append_time { LOG_APPEND_TIME } else { 0 });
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
