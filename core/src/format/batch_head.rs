//! The head of a [record batch](super::record_batch): all that is known of it without unpacking it.

use super::compression::Compression;
use super::gaps::Gaps;
use super::job;
use super::kafka_record::Record;
use alloc::vec::Vec;
use bytes::{Buf, BufMut};

/// The size of the head, after the prefix of the frame. That of a transaction's frame is longer.
pub const HEAD_BYTES: usize = 61;
/// That of a marker, which also has a serial and a first offset.
pub(super) const HEAD_BYTES_MAX: usize = HEAD_BYTES + 8 + 8;
/// Where the flags are in the head.
pub(super) const FLAGS_FROM: usize = 5;
pub(super) const MARKER_RECORD_BYTES: usize = 17;
/// The most bytes of a batch's records, unpacked and as plain messages: the largest message, with the lengths of a
/// thousand headers. Its dead letter still fits into a frame.
pub(crate) const UNPACKED_BYTES_MAX: usize = (16 << 20) + (8 << 10);
/// The most records of a batch. That can be more than its frame has bytes.
pub(crate) const RECORDS_MAX: u32 = (UNPACKED_BYTES_MAX / RECORD_BYTES_MIN) as u32;
pub(crate) const RECORD_BYTES_MIN: usize = 7;
/// The bits of a producer id. With the epoch and one bit that is always set, they are no id that was made from a text.
pub(crate) const PRODUCER_BITS: u32 = 47;

/// The head of a batch in Kafka's protocol.
pub(crate) mod wire {
    pub(crate) const HEAD_BYTES: usize = 61;
    /// The length of a batch counts from here.
    pub(crate) const LENGTH_FROM: usize = 12;
    /// Its checksum covers everything from here on.
    pub(crate) const CHECKED_FROM: usize = 21;
    pub(crate) const MAGIC: u8 = 2;
    /// The attribute of a batch whose records all have its highest time, which the broker has given them.
    pub(crate) const LOG_APPEND_TIME: u16 = 8;
    /// The attribute of a transaction's records and of its marker.
    pub(crate) const TRANSACTIONAL: u16 = 0x10;
    /// The attribute of a marker.
    pub(crate) const CONTROL: u16 = 0x20;
}

/// The flags of a [`BatchHead`]. Those named `HAS_` say that at least one record has that.
pub(crate) mod flag {
    /// The records have the time of their frame, whatever their bytes say.
    pub(crate) const APPEND_TIME: u16 = 0x01;
    pub(crate) const HAS_KEY: u16 = 0x02;
    /// A key and a null value.
    pub(crate) const HAS_TOMBSTONE: u16 = 0x04;
    /// An empty or null value.
    pub(crate) const HAS_EMPTY_VALUE: u16 = 0x08;
    pub(crate) const HAS_NULL_HEADER: u16 = 0x10;
    /// Any header that work queues act on.
    pub(crate) const HAS_JOB_HEADER: u16 = 0x20;
    /// The header that hides a message from all but one work queue.
    pub(crate) const HAS_QUEUE_HEADER: u16 = 0x40;
    /// Compaction has removed some records. Never together with [`TRANSACTIONAL`].
    pub(crate) const GAPS: u16 = 0x80;
    /// The records or the marker of a transaction.
    pub(crate) const TRANSACTIONAL: u16 = 0x100;
    /// Only together with [`TRANSACTIONAL`].
    pub(crate) const MARKER: u16 = 0x200;
    /// Only together with [`GAPS`]. The codec is zstd though the producer's was not, so consumers may lack it.
    pub(crate) const FOREIGN_CODEC: u16 = 0x800;
    /// A reader refuses any other.
    pub(super) const KNOWN: u16 = 0xbff;
}

/// What is known of a batch without unpacking it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BatchHead {
    /// How many records it has. After compaction that can be fewer than its frame has offsets.
    pub count: u32,
    /// The codec of the records.
    pub compression: Compression,
    pub(crate) flags: u16,
    /// These three are Kafka's, and -1 if there is none.
    pub(crate) producer_id: i64,
    pub(crate) producer_epoch: i16,
    pub(crate) sequence: i32,
    /// The time to which each record adds its delta.
    pub(crate) base_ms: i64,
    pub(super) min_ms: i64,
    pub(super) max_ms: i64,
    /// The size of Kafka's records without compression.
    pub unpacked_bytes: u32,
    /// The size of the plain frame, after its prefix.
    pub plain_bytes: u32,
    /// The largest record, as `max-message-bytes` counts it.
    pub(crate) largest_bytes: u32,
    /// Kafka's checksum of the batch as a fetch sends it. Unused with [`flag::APPEND_TIME`].
    pub(crate) wire_checksum: u32,
    /// With [`flag::TRANSACTIONAL`]: which transaction of its producer. The log sets it when it admits the batch.
    pub(super) serial: u64,
    /// With [`flag::MARKER`]: where the transaction begins in this log.
    pub(super) first_offset: u64,
    /// With [`flag::GAPS`].
    pub(super) gaps: Gaps,
    /// How many of those offsets come after the last record.
    pub(crate) trailing_gap: u32,
}

impl BatchHead {
    /// A head without a producer. [`add`](Self::add) each record, set `unpacked_bytes`, and [`seal`](Self::seal) it.
    pub(crate) fn new(compression: Compression, base_ms: i64, has_append_time: bool) -> BatchHead {
        BatchHead {
            count: 0,
            compression,
            flags: if has_append_time { flag::APPEND_TIME } else { 0 },
            producer_id: -1,
            producer_epoch: -1,
            sequence: -1,
            base_ms,
            min_ms: i64::MAX,
            max_ms: i64::MIN,
            unpacked_bytes: 0,
            plain_bytes: 4,
            largest_bytes: 0,
            wire_checksum: 0,
            serial: 0,
            first_offset: 0,
            gaps: Gaps::default(),
            trailing_gap: 0,
        }
    }

    /// Counts the next record.
    #[inline(always)]
    pub(crate) fn add(&mut self, record: &Record<'_>) {
        let has_producer = self.count == 0 && self.id().is_some();
        self.plain_bytes += plain_bytes(record, has_producer, self.sent_ms(record).is_some()) as u32;
        self.count += 1;
        let time_ms = self.base_ms.wrapping_add(record.delta_ms);
        (self.min_ms, self.max_ms) = (self.min_ms.min(time_ms), self.max_ms.max(time_ms));
        let mut bytes = record.value.map_or(0, <[u8]>::len);
        self.set_if(flag::HAS_EMPTY_VALUE, bytes == 0);
        if let Some(key) = record.key {
            bytes += key.len();
            self.flags |= flag::HAS_KEY;
            self.set_if(flag::HAS_TOMBSTONE, record.value.is_none());
        }
        if record.header_count > 0 {
            bytes += job::counted_bytes(record.headers().map(|(name, value)| (name, value.unwrap_or_default())));
            for (name, value) in record.headers() {
                self.set_if(flag::HAS_NULL_HEADER, value.is_none());
                self.set_if(flag::HAS_JOB_HEADER, job::is_header(name));
                self.set_if(flag::HAS_QUEUE_HEADER, name == job::QUEUE.as_bytes());
            }
        }
        self.largest_bytes = self.largest_bytes.max(bytes as u32);
    }

    #[inline(always)]
    fn set_if(&mut self, flag: u16, condition: bool) {
        self.flags |= if condition { flag } else { 0 };
    }

    /// Computes Kafka's checksum, from the complete head and the compressed records.
    pub(crate) fn seal(&mut self, records: &[u8]) {
        if !self.has(flag::APPEND_TIME) {
            self.wire_checksum = crc32c::crc32c_append(crc32c::crc32c(&self.checked_wire_fields(0)), records);
        }
    }

    /// Whether it has any of these [flags](flag).
    #[inline]
    pub(crate) fn has(&self, flags: u16) -> bool {
        self.flags & flags != 0
    }

    /// Its size in a frame.
    #[inline]
    pub(super) fn encoded_bytes(&self) -> usize {
        if self.has(flag::GAPS) {
            return HEAD_BYTES + Gaps::BYTES + size_of::<u32>();
        }
        HEAD_BYTES + 8 * usize::from(self.has(flag::TRANSACTIONAL)) + 8 * usize::from(self.has(flag::MARKER))
    }

    /// The producer and the sequence that identify the publish (P16).
    #[inline]
    pub(crate) fn id(&self) -> Option<(u64, u32)> {
        Some((producer_number(self.producer_id, self.producer_epoch)?, self.sequence.try_into().ok()?))
    }

    /// The own time of one of its records. Without one, a message has that of its frame.
    #[inline(always)]
    pub(crate) fn sent_ms(&self, record: &Record<'_>) -> Option<i64> {
        Some(self.base_ms.wrapping_add(record.delta_ms)).filter(|ms| *ms != -1 && !self.has(flag::APPEND_TIME))
    }

    /// The part of Kafka's head that its checksum covers. `stamped_ms`: the time of the frame.
    pub(crate) fn checked_wire_fields(&self, stamped_ms: i64) -> [u8; wire::HEAD_BYTES - wire::CHECKED_FROM] {
        let has_append_time = self.has(flag::APPEND_TIME);
        let mut fields = [0; _];
        let mut out = &mut fields[..];
        let mut attributes = self.compression as u16 | if has_append_time { wire::LOG_APPEND_TIME } else { 0 };
        attributes |= if self.has(flag::TRANSACTIONAL) { wire::TRANSACTIONAL } else { 0 };
        attributes |= if self.has(flag::MARKER) { wire::CONTROL } else { 0 };
        out.put_u16(attributes);
        out.put_u32(self.count + self.gaps.offsets - self.trailing_gap - 1);
        out.put_i64(if has_append_time { stamped_ms } else { self.base_ms });
        out.put_i64(if has_append_time { stamped_ms } else { self.max_ms });
        out.put_i64(self.producer_id);
        out.put_i16(self.producer_epoch);
        out.put_i32(self.sequence);
        out.put_u32(self.count);
        fields
    }

    /// Appends all but the count, with which the frame of any batch begins.
    pub(super) fn encode_after_count(&self, out: &mut Vec<u8>) {
        out.put_u8(self.compression as u8);
        out.put_u16(self.flags);
        out.put_i64(self.producer_id);
        out.put_i16(self.producer_epoch);
        out.put_i32(self.sequence);
        for time_ms in [self.base_ms, self.min_ms, self.max_ms] {
            out.put_i64(time_ms);
        }
        for number in [self.unpacked_bytes, self.plain_bytes, self.largest_bytes, self.wire_checksum] {
            out.put_u32(number);
        }
        if self.has(flag::TRANSACTIONAL) {
            out.put_u64(self.serial);
        }
        if self.has(flag::MARKER) {
            out.put_u64(self.first_offset);
        }
        if self.has(flag::GAPS) {
            self.gaps.encode(out);
            out.put_u32(self.trailing_gap);
        }
    }

    /// Reads the head from a frame's bytes after the prefix. `None` if a reader must refuse it.
    #[inline(never)]
    pub(super) fn parse(body: &[u8]) -> Option<BatchHead> {
        let (count, rest) = body.split_first_chunk()?;
        BatchHead::parse_after_count(u32::from_be_bytes(*count), rest)
    }

    pub(super) fn parse_after_count(count: u32, rest: &[u8]) -> Option<BatchHead> {
        let (mut fields, mut records) = rest.split_at_checked(HEAD_BYTES - 4)?;
        let mut head = BatchHead {
            count,
            compression: Compression::from_number(fields.get_u8())?,
            flags: fields.get_u16(),
            producer_id: fields.get_i64(),
            producer_epoch: fields.get_i16(),
            sequence: fields.get_i32(),
            base_ms: fields.get_i64(),
            min_ms: fields.get_i64(),
            max_ms: fields.get_i64(),
            unpacked_bytes: fields.get_u32(),
            plain_bytes: fields.get_u32(),
            largest_bytes: fields.get_u32(),
            wire_checksum: fields.get_u32(),
            serial: 0,
            first_offset: 0,
            gaps: Gaps::default(),
            trailing_gap: 0,
        };
        if head.has(flag::TRANSACTIONAL | flag::MARKER) {
            head.parse_transaction(&mut records)?;
        } else if head.has(flag::GAPS | flag::FOREIGN_CODEC) {
            let is_valid = |gaps: &Gaps| head.has(flag::GAPS) && gaps.offsets < RECORDS_MAX;
            head.gaps = Gaps::take(&mut records).filter(is_valid)?;
            head.trailing_gap = records.try_get_u32().ok().filter(|offsets| *offsets <= head.gaps.offsets)?;
        }
        let is_valid = !head.has(!flag::KNOWN)
            && (1..=head.unpacked_bytes / RECORD_BYTES_MIN as u32).contains(&count)
            && head.unpacked_bytes.max(head.plain_bytes) as usize <= UNPACKED_BYTES_MAX
            && (-1..1 << PRODUCER_BITS).contains(&head.producer_id)
            && head.min_ms <= head.max_ms
            && !records.is_empty();
        is_valid.then_some(head)
    }

    /// Takes the fields of a transaction off the front of the records.
    fn parse_transaction(&mut self, rest: &mut &[u8]) -> Option<()> {
        self.serial = rest.try_get_u64().ok()?;
        let mut is_valid = self.producer_id >= 0 && !self.has(flag::GAPS | flag::FOREIGN_CODEC);
        if self.has(flag::MARKER) {
            self.first_offset = rest.try_get_u64().ok()?;
            is_valid &= self.flags == flag::TRANSACTIONAL | flag::MARKER
                && (self.count, self.compression, self.sequence) == (1, Compression::None, -1)
                && (**rest == marker_record(true) || **rest == marker_record(false));
        }
        is_valid.then_some(())
    }
}

/// Kafka's control record. Its key has the version 0 and the outcome, and its value the version 0 and the coordinator
/// epoch 0.
pub(crate) fn marker_record(commits: bool) -> [u8; MARKER_RECORD_BYTES] {
    [0x20, 0, 0, 0, 0x08, 0, 0, 0, u8::from(commits), 0x0c, 0, 0, 0, 0, 0, 0, 0]
}

/// A Kafka producer as P16 knows it: its id and its epoch in one number. `None`: it is not idempotent.
#[inline]
pub(crate) fn producer_number(id: i64, epoch: i16) -> Option<u64> {
    Some(1 << 63 | u64::try_from(id).ok()? << 16 | u64::from(epoch as u16))
}

/// Kafka's id in a [`producer_number`].
pub(crate) fn producer_id_of(number: u64) -> i64 {
    (number << 1 >> 17) as i64
}

/// How many bytes [`put_record`](super::message::put_record) appends.
#[inline(always)]
fn plain_bytes(record: &Record<'_>, has_producer: bool, has_time: bool) -> usize {
    const SIZE_AND_KIND: usize = 5;
    let value = record.value.map_or(0, <[u8]>::len);
    let fields = usize::from(has_time || value == 0) + 10 * usize::from(has_time) + record.value.map_or(2, |_| 0);
    let key = record.key.map_or(0, |key| 4 + key.len());
    let mut headers = if record.header_count == 0 { 0 } else { 2 };
    for (name, value) in record.headers() {
        headers += 6 + name.len() + value.map_or(0, <[u8]>::len);
    }
    SIZE_AND_KIND + 12 * usize::from(has_producer) + fields + key + headers + value
}
