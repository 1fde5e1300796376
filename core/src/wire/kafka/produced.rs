//! A batch that a producer has sent (magic 2): checks its records, and makes the [`Batch`] that is stored.
//!
//! A compressed batch is stored as it came if every consumer can read it so. Any other becomes plain messages.
//! Those can't name a transaction, so a transaction's batch stays a record batch, without compression if need be.

use super::failure::{
    CORRUPT_MESSAGE, Failure, INVALID_RECORD, KafkaResult, MESSAGE_TOO_LARGE, UNSUPPORTED_COMPRESSION_TYPE,
    UNSUPPORTED_FOR_MESSAGE_FORMAT,
};
use super::records::{put_sized, zigzag};
use crate::api::ProduceRules;
use crate::budget::meter;
use crate::error::{KafkaError, RequestError};
use crate::format::compression::{Compression, DecompressError, STEP_BYTES, Source, at_once};
use crate::format::frame::BATCH_BYTES_CEILING;
use crate::format::job::Due;
use crate::format::kafka_record::Record;
use crate::format::message::{self, Batch};
use crate::format::record_batch::wire::{CHECKED_FROM, CONTROL, HEAD_BYTES, LENGTH_FROM, MAGIC, TRANSACTIONAL};
use crate::format::record_batch::{
    BatchHead, PRODUCER_BITS, RECORD_BYTES_MIN, UNPACKED_BYTES_MAX, flag, producer_number,
};
use crate::format::varint::put_varint;
use crate::kafka_configs::RecordRules;
use crate::scripts::script::{Client, MemoryNeed};
use crate::settings::PAYLOAD_BYTES_CEILING;
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;
use bytes::{Buf, Bytes};
use core::ops::RangeInclusive;

const PRODUCER_FROM: usize = 43;
/// About how many times longer it takes to check a batch of the same size if it is compressed.
const UNPACKING_FACTOR: usize = 8;
/// The header with which a producer says that it has chosen a partition as the priority.
const PRIORITY_HEADER: &str = "plimsoll-priority";

/// A batch whose checksum is right.
pub(super) struct ProducedBatch<'a> {
    /// It has counted no record yet.
    head: BatchHead,
    count: u32,
    checksum: u32,
    /// All that the producer has sent.
    bytes: &'a Bytes,
    rules: &'a ProduceRules,
    /// That of its partition. `None`: the topic has no priorities.
    priority: Option<u32>,
    /// See [`batch_bytes_max`].
    bytes_max: usize,
}

/// A batch whose records are valid.
pub(super) struct CheckedBatch {
    pub(super) batch: Batch,
    /// For the first record whose time is out of bounds. It may have been within them when it was first sent.
    pub(super) error_if_new: Option<RequestError>,
}

#[cold]
fn invalid_timestamp(index: usize, time_ms: i64) -> RequestError {
    let message = format!(
        "the time {time_ms} of record {index} is further from the broker's than the topic's \
         message.timestamp.before.max.ms or after.max.ms allows; nothing of the batch was stored"
    );
    RequestError::new(KafkaError::InvalidTimestamp, message)
}

/// The [number](producer_number) of an idempotent producer, and the sequence of the first record. The batch need not be
/// valid: a client sends a damaged one again, and splits one that is too large.
pub(super) fn id_in(batch: &[u8]) -> Option<(u64, u32)> {
    let mut head = batch.get(PRODUCER_FROM..HEAD_BYTES)?;
    Some((producer_number(head.get_i64(), head.get_i16())?, head.get_u32()))
}

impl<'a> ProducedBatch<'a> {
    /// Reads the head of the one batch that a request has for a partition.
    pub(super) fn parse(
        bytes: &'a Bytes,
        partition: u32,
        rules: &'a ProduceRules,
        message_bytes_max: u32,
    ) -> KafkaResult<ProducedBatch<'a>> {
        let bytes_max = batch_bytes_max(message_bytes_max);
        if bytes.get(16).is_some_and(|magic| *magic != MAGIC) {
            return Err(Failure::new(UNSUPPORTED_FOR_MESSAGE_FORMAT, "use the format of Kafka 0.11 or later"));
        }
        if bytes.len() > HEAD_BYTES + bytes_max {
            return Err(too_large(bytes_max));
        }
        let mut head = bytes.get(..HEAD_BYTES).ok_or_else(|| invalid("a batch is missing"))?;
        let (_base, length, _epoch, _magic, checksum) =
            (head.get_i64(), head.get_u32(), head.get_i32(), head.get_u8(), head.get_u32());
        if (length as usize) < bytes.len() - LENGTH_FROM {
            return Err(invalid("a request has one batch for a partition"));
        }
        if length as usize != bytes.len() - LENGTH_FROM || checksum != crc32c::crc32c(&bytes[CHECKED_FROM..]) {
            return Err(Failure::new(CORRUPT_MESSAGE, "the checksum of a batch is wrong; nothing of it was stored"));
        }
        let (attributes, last, base_ms, _max_ms) = (head.get_u16(), head.get_i32(), head.get_i64(), head.get_i64());
        let (producer, epoch, sequence, count) = (head.get_i64(), head.get_i16(), head.get_i32(), head.get_i32());
        if attributes & CONTROL != 0 {
            return Err(invalid("only the broker writes control batches"));
        }
        if count < 1 || last != count - 1 {
            return Err(invalid("the number of records is wrong"));
        }
        if producer >= 0 && (producer >> PRODUCER_BITS != 0 || epoch < 0 || sequence < 0) {
            return Err(invalid("the id, the epoch or the sequence of the producer is out of range"));
        }
        let compression = Compression::from_number(attributes as u8 & 7)
            .ok_or_else(|| Failure::new(UNSUPPORTED_COMPRESSION_TYPE, "use none, gzip, snappy, lz4 or zstd"))?;
        let mut head = BatchHead::new(compression, base_ms, rules.records.uses_append_time);
        if producer >= 0 {
            (head.producer_id, head.producer_epoch, head.sequence) = (producer, epoch, sequence);
        }
        if attributes & TRANSACTIONAL != 0 {
            if producer < 0 {
                return Err(invalid("a transactional batch needs a producer id"));
            }
            head.flags |= flag::TRANSACTIONAL;
        }
        let priority = (partition < rules.priorities).then_some(partition);
        Ok(ProducedBatch { head, count: count as u32, checksum, bytes, rules, priority, bytes_max })
    }

    pub(super) fn is_transactional(&self) -> bool {
        self.head.has(flag::TRANSACTIONAL)
    }

    /// Checks the records. `held_bytes`: the memory that the script has beside them.
    pub(super) async fn check(&self, client: &Client, held_bytes: usize, may_keep: bool) -> KafkaResult<CheckedBatch> {
        let room = client.compute_room();
        let work_bytes =
            self.bytes.len() * if self.head.compression == Compression::None { 1 } else { UNPACKING_FACTOR };
        // A thread can't ask for more memory. So a batch that unpacks to more than is usual fails there.
        let bytes_max = self.bytes_max.min((16 * room.input_bytes_min as usize).max(2 * self.bytes.len()));
        if room.admits(work_bytes, 2 * bytes_max)
            && let Some(checked) = Box::pin(self.check_in_thread(client, bytes_max, may_keep)).await
        {
            return Ok(checked);
        }
        let checked = client.within_memory(self.check_with(Runner::Script(client), held_bytes, may_keep)).await;
        checked.map_err(needs_too_much_memory)?
    }

    /// `None`: the check has failed. The script repeats it with the real limit, and so finds the error.
    async fn check_in_thread(&self, client: &Client, bytes_max: usize, may_keep: bool) -> Option<CheckedBatch> {
        let ProducedBatch { head, count, checksum, priority, .. } = *self;
        let (bytes, rules, wall_ms) = (self.bytes.clone(), *self.rules, client.wall_ms());
        let check = move || {
            let batch = ProducedBatch { head, count, checksum, bytes: &bytes, rules: &rules, priority, bytes_max };
            at_once(batch.check_with(Runner::Thread { wall_ms }, 0, may_keep)).ok()
        };
        client.compute(2 * bytes_max, check).await
    }

    async fn check_with(&self, runner: Runner<'_>, held_bytes: usize, may_keep: bool) -> KafkaResult<CheckedBatch> {
        let records = &self.bytes[HEAD_BYTES..];
        if self.head.compression == Compression::None {
            if self.is_transactional() {
                return Box::pin(self.keep_uncompressed(runner, held_bytes, records)).await;
            }
            return self.convert(runner, held_bytes, records).await;
        }
        runner.need(MemoryNeed::NewBatch, 0).await;
        let pause = async |work, memory| {
            runner.set_memory_usage(held_bytes + memory);
            runner.need(MemoryNeed::Unpacking, work).await;
        };
        let source = Source::Producer { bytes_max: self.bytes_max };
        let steps = self.rules.decoders.decompress_in_steps(self.head.compression, records, source, &pause);
        let unpacked = Box::pin(steps).await.map_err(|error| match error {
            DecompressError::TooLarge => too_large(self.bytes_max),
            DecompressError::Malformed => {
                Failure::new(CORRUPT_MESSAGE, "a batch can't be unpacked; nothing of it was stored")
            }
        })?;
        let held_bytes = held_bytes + unpacked.bytes.capacity();
        if may_keep && unpacked.is_portable {
            let RecordScan { mut head, due, error_if_new, is_portable, .. } =
                self.scan(runner, held_bytes, &unpacked.bytes, None).await?;
            if is_portable {
                drop(unpacked);
                self.seal(&mut head, records);
                return Ok(CheckedBatch { batch: Batch::of_records(&head, records, due), error_if_new });
            }
        }
        if self.is_transactional() {
            return Box::pin(self.keep_uncompressed(runner, held_bytes, &unpacked.bytes)).await;
        }
        self.convert(runner, held_bytes, &unpacked.bytes).await
    }

    /// `records`: the producer's own, in the codec of `head`.
    fn seal(&self, head: &mut BatchHead, records: &[u8]) {
        // Some producers leave out the greatest time, for example. Then their checksum is of no use.
        if !head.has(flag::APPEND_TIME) && head.checked_wire_fields(0) == self.bytes[CHECKED_FROM..HEAD_BYTES] {
            head.wire_checksum = self.checksum;
        } else {
            head.seal(records);
        }
    }

    /// Checks the records, and makes a record batch without compression of them.
    async fn keep_uncompressed(
        &self,
        runner: Runner<'_>,
        held_bytes: usize,
        records: &[u8],
    ) -> KafkaResult<CheckedBatch> {
        let RecordScan { mut head, due, error_if_new, is_portable, .. } =
            self.scan(runner, held_bytes, records, None).await?;
        let batch = if is_portable {
            head.compression = Compression::None;
            self.seal(&mut head, records);
            Batch::of_records(&head, records, due)
        } else {
            let (head, rewritten) = self.rewrite(runner, held_bytes, records).await?;
            Batch::of_records(&head, &rewritten, due)
        };
        Ok(CheckedBatch { batch, error_if_new })
    }

    /// Encodes valid records again, so that every consumer reads from them what the broker does.
    async fn rewrite(
        &self,
        runner: Runner<'_>,
        held_bytes: usize,
        mut rest: &[u8],
    ) -> KafkaResult<(BatchHead, Vec<u8>)> {
        let mut head = self.head;
        head.compression = Compression::None;
        let (mut out, mut fields, mut paused_at) = (Vec::with_capacity(rest.len()), Vec::new(), 0);
        while let Some(mut record) = Record::take(&mut rest) {
            record.offset_delta = head.count.into();
            if head.sent_ms(&record).is_none() && !head.has(flag::APPEND_TIME) {
                record.delta_ms = (runner.wall_ms() as i64).wrapping_sub(head.base_ms);
            }
            head.add(&record);
            fields.clear();
            put_fields(&mut fields, &record);
            put_sized(&mut out, Some(&fields));
            if out.len().max(head.plain_bytes as usize) > self.bytes_max {
                return Err(too_large(self.bytes_max));
            }
            if out.len() - paused_at >= STEP_BYTES {
                runner.set_memory_usage(held_bytes + out.capacity() + fields.capacity());
                runner.pause(meter::bytes(out.len() - paused_at)).await;
                paused_at = out.len();
            }
        }
        head.unpacked_bytes = out.len() as u32;
        head.seal(&out);
        Ok((head, out))
    }

    /// Checks the records, and makes plain messages of them.
    async fn convert(&self, runner: Runner<'_>, held_bytes: usize, records: &[u8]) -> KafkaResult<CheckedBatch> {
        // Without headers a message takes at most 15 bytes more than its record, and the producer takes 12.
        let count = (self.count as usize).min(records.len() / RECORD_BYTES_MIN);
        let mut messages = Vec::with_capacity((records.len() + 16 * (count + 1)).min(self.bytes_max));
        let RecordScan { due, error_if_new, .. } = self.scan(runner, held_bytes, records, Some(&mut messages)).await?;
        Ok(CheckedBatch { batch: Batch::of_messages(self.count, messages, due), error_if_new })
    }

    /// Checks all records, with pauses (P13), and appends them to `messages` if that is given.
    async fn scan<'r>(
        &self,
        runner: Runner<'_>,
        held_bytes: usize,
        records: &'r [u8],
        mut messages: Option<&mut Vec<u8>>,
    ) -> KafkaResult<RecordScan<'r>> {
        let mut scan =
            RecordScan { rest: records, head: self.head, due: Due::default(), error_if_new: None, is_portable: true };
        scan.head.unpacked_bytes = records.len() as u32;
        while scan.head.count < self.count {
            let before = scan.head.plain_bytes;
            self.scan_step(&mut scan, runner.wall_ms() as i64, messages.as_deref_mut())?;
            let bytes = (scan.head.plain_bytes - before) as usize;
            if bytes >= STEP_BYTES {
                runner.set_memory_usage(held_bytes + messages.as_deref().map_or(0, Vec::capacity));
                runner.pause(meter::bytes(bytes)).await;
            }
        }
        // However well it compresses: no topic could take it as a plain message, so it could not be imported again.
        if scan.head.largest_bytes > PAYLOAD_BYTES_CEILING {
            let message = "a record has more than 16 MiB; nothing of its batch was stored; split the record";
            return Err(Failure::new(MESSAGE_TOO_LARGE, message));
        }
        if scan.rest.is_empty() { Ok(scan) } else { Err(invalid("the number of records is wrong")) }
    }

    fn scan_step(&self, scan: &mut RecordScan<'_>, now_ms: i64, mut messages: Option<&mut Vec<u8>>) -> KafkaResult<()> {
        let RecordScan { rest, head, due, error_if_new, is_portable } = scan;
        let rules = &self.rules.records;
        let allowed_times = allowed_times(rules, now_ms);
        let record_bytes_max = rules.decompressed_bytes_max.filter(|_| head.compression != Compression::None);
        let step_end = head.plain_bytes + STEP_BYTES as u32;
        let mut producer = head.id().filter(|_| head.count == 0);
        while head.count < self.count && head.plain_bytes < step_end {
            let index = head.count as usize;
            let record = Record::take(rest).ok_or_else(|| invalid(&format!("record {index} is malformed")))?;
            head.add(&record);
            if head.has(flag::HAS_JOB_HEADER) {
                for (name, value) in record.headers() {
                    due.add(name, value.unwrap_or_default())
                        .map_err(|expected| invalid(&format!("a header of record {index} is not {expected}")))?;
                }
            }
            if let Some(priority) = self.priority {
                check_priority(&record, index, priority)?;
            }
            if record_bytes_max.is_some_and(|max| record.bytes > max) {
                return Err(invalid(&format!("record {index} exceeds the topic's max.decompressed.message.bytes")));
            }
            if head.plain_bytes as usize > self.bytes_max {
                return Err(too_large(self.bytes_max));
            }
            let sent_ms = head.sent_ms(&record);
            if let Some(time_ms) = sent_ms.filter(|time_ms| !allowed_times.contains(time_ms)) {
                error_if_new.get_or_insert_with(|| invalid_timestamp(index, time_ms));
            }
            if let Some(messages) = &mut messages {
                message::put_record(messages, &record, producer.take(), sent_ms);
            } else {
                // A record without a time gets the broker's, which consumers would not find in the producer's bytes.
                let has_time = head.base_ms.checked_add(record.delta_ms).is_some_and(|time_ms| time_ms != -1);
                *is_portable &= record.is_canonical && record.offset_delta == index as i64;
                *is_portable &= has_time || rules.uses_append_time;
            }
        }
        Ok(())
    }
}

/// Where a batch is checked. A script counts its memory and pauses, and another thread need not.
#[derive(Clone, Copy)]
enum Runner<'a> {
    Script(&'a Client),
    Thread { wall_ms: u64 },
}

impl Runner<'_> {
    fn wall_ms(self) -> u64 {
        match self {
            Runner::Script(client) => client.wall_ms(),
            Runner::Thread { wall_ms } => wall_ms,
        }
    }

    fn set_memory_usage(self, bytes: usize) {
        if let Runner::Script(client) = self {
            client.set_memory_usage(bytes);
        }
    }

    async fn pause(self, work: u64) {
        if let Runner::Script(client) = self {
            client.pause(work).await;
        }
    }

    async fn need(self, need: MemoryNeed, work: u64) {
        if let Runner::Script(client) = self {
            client.need(need, work).await;
        }
    }
}

/// What the records before `rest` have shown.
struct RecordScan<'a> {
    rest: &'a [u8],
    head: BatchHead,
    due: Due,
    error_if_new: Option<RequestError>,
    /// Consumers would read the same from these records as the broker does.
    is_portable: bool,
}

/// A producer's default partitioner picks any partition. So a record must name the priority that it gets there (P28).
fn check_priority(record: &Record<'_>, index: usize, priority: u32) -> KafkaResult<()> {
    let named = match record.headers().filter(|(name, _)| *name == PRIORITY_HEADER.as_bytes()).last() {
        Some((_, value)) => str::from_utf8(value.unwrap_or_default()).ok().and_then(|text| text.parse().ok()),
        None => Some(0),
    };
    if named == Some(priority) {
        return Ok(());
    }
    Err(invalid(&format!(
        "each partition of this topic is a priority, so record {index} needs the header {PRIORITY_HEADER}={priority} \
         in partition {priority}; name the partition of each record, 0 for the normal priority"
    )))
}

/// Appends what a record has after its length, in the shortest form.
fn put_fields(out: &mut Vec<u8>, record: &Record<'_>) {
    out.push(0);
    put_varint(out, zigzag(record.delta_ms));
    put_varint(out, zigzag(record.offset_delta));
    put_sized(out, record.key);
    put_sized(out, record.value);
    put_varint(out, zigzag(record.header_count.into()));
    for (name, value) in record.headers() {
        put_sized(out, Some(name));
        put_sized(out, value);
    }
}

/// The most bytes of a batch's records, unpacked and as plain messages, in a topic with this limit for a message.
fn batch_bytes_max(message_bytes_max: u32) -> usize {
    // Producers fill a batch up to the limit, and the smallest records take three times their size in a frame.
    (3 * message_bytes_max as usize).clamp(BATCH_BYTES_CEILING as usize, UNPACKED_BYTES_MAX)
}

fn allowed_times(rules: &RecordRules, now_ms: i64) -> RangeInclusive<i64> {
    let earliest = rules.before_ms_max.map_or(i64::MIN, |ms| now_ms.saturating_sub(ms));
    earliest..=rules.after_ms_max.map_or(i64::MAX, |ms| now_ms.saturating_add(ms))
}

#[cold]
fn invalid(what: &str) -> Failure {
    Failure::new(INVALID_RECORD, format!("{what}; nothing of the batch was stored"))
}

#[cold]
fn too_large(bytes_max: usize) -> Failure {
    let mib = bytes_max >> 20;
    Failure::new(
        MESSAGE_TOO_LARGE,
        format!("a batch has more than {mib} MiB without compression; nothing of it was stored; lower batch.size"),
    )
}

#[cold]
fn needs_too_much_memory(bytes_max: u64) -> Failure {
    let message = format!(
        "a batch takes more than {bytes_max} bytes of memory without compression, the most that --memory leaves a \
         client; nothing of it was stored; lower batch.size, or raise --memory"
    );
    Failure::new(MESSAGE_TOO_LARGE, message)
}
