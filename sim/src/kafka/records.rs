//! Kafka's record batches, as a client writes and reads them.

use super::compression::{compress, decompress};
use super::wire::{Parts, number, put_varint, varint};
use serde_json::Value;
use std::collections::BTreeSet;

/// A record. `None` is null.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Record {
    /// Milliseconds since 1970.
    pub time: i64,
    /// What compaction goes by.
    pub key: Option<Vec<u8>>,
    /// Null makes it a tombstone.
    pub value: Option<Vec<u8>>,
    /// Names and values, in order.
    pub headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

/// The id of a producer, its epoch, and the sequence of a batch.
pub type Sender = (i64, i16, i32);
/// A producer that is not idempotent.
pub const ANYBODY: Sender = (-1, -1, -1);

const CODEC_BITS: i64 = 7;
const LOG_APPEND_TIME: i64 = 8;
const TRANSACTIONAL: i64 = 0x10;
const CONTROL: i64 = 0x20;

/// A batch without compression.
pub fn batch(sender: Sender, records: &[Record]) -> Vec<u8> {
    seal(sender, 0, records.len() as i32, &encode(records))
}

/// A batch with one of the [codecs](super::compression).
pub fn compressed(sender: Sender, codec: i16, records: &[Record]) -> Vec<u8> {
    with_attributes(sender, codec, records)
}

/// The same for a transaction.
pub fn transactional(sender: Sender, codec: i16, records: &[Record]) -> Vec<u8> {
    with_attributes(sender, codec | TRANSACTIONAL as i16, records)
}

fn with_attributes(sender: Sender, attributes: i16, records: &[Record]) -> Vec<u8> {
    let max_time = records.iter().map(|record| record.time).max().unwrap_or(0);
    let bytes = compress(attributes & CODEC_BITS as i16, &encode(records));
    seal_with_time(sender, attributes, records.len() as i32, max_time, &bytes)
}

/// The records of a batch whose base time is 0.
pub fn encode(records: &[Record]) -> Vec<u8> {
    let mut out = Vec::new();
    for (index, record) in (0..).zip(records) {
        let mut bytes = vec![0];
        put_signed(&mut bytes, record.time);
        put_signed(&mut bytes, index);
        put_sized(&mut bytes, record.key.as_deref());
        put_sized(&mut bytes, record.value.as_deref());
        put_signed(&mut bytes, record.headers.len() as i64);
        for (name, value) in &record.headers {
            put_sized(&mut bytes, Some(name));
            put_sized(&mut bytes, value.as_deref());
        }
        put_sized(&mut out, Some(&bytes));
    }
    out
}

/// A batch with a right checksum, whatever `records` are.
pub fn seal(sender: Sender, compression: i16, count: i32, records: &[u8]) -> Vec<u8> {
    seal_with_time(sender, compression, count, 0, records)
}

fn seal_with_time(sender: Sender, compression: i16, count: i32, max_time: i64, records: &[u8]) -> Vec<u8> {
    let (producer, epoch, sequence) = sender;
    let (last, times) = (count.wrapping_sub(1).to_be_bytes(), [[0; 8], max_time.to_be_bytes()].concat());
    let sender = [&producer.to_be_bytes()[..], &epoch.to_be_bytes(), &sequence.to_be_bytes()].concat();
    let checked = [&compression.to_be_bytes()[..], &last, &times, &sender, &count.to_be_bytes(), records].concat();
    let (length, checksum) = (checked.len() as u32 + 9, crc32c::crc32c(&checked));
    [&[0; 8][..], &length.to_be_bytes(), &[0xff; 4], &[2], &checksum.to_be_bytes(), &checked].concat()
}

/// What a fetch has returned for a partition.
#[derive(Default, Debug)]
pub struct Fetched {
    /// Each with its offset.
    pub records: Vec<(i64, Record)>,
    /// Where a consumer goes on. `None`: there is no batch.
    pub next: Option<i64>,
}

impl Fetched {
    pub(crate) fn skip_before(&mut self, offset: i64) {
        let skipped = self.records.iter().take_while(|(at, _)| *at < offset).count();
        self.records.drain(..skipped);
    }
}

/// Reads batches as a consumer does that has asked for `offset`: the first one may begin before it.
pub fn decode_from(bytes: &[u8], offset: i64) -> Option<Fetched> {
    let mut fetched = decode(bytes)?;
    fetched.skip_before(offset);
    Some(fetched)
}

/// Reads all records of these batches, as a consumer with `read_uncommitted` does. `None`: one is malformed.
pub fn decode(bytes: &[u8]) -> Option<Fetched> {
    decode_without(bytes, &[])
}

/// Reads one partition of a response to Fetch from `offset` on, and drops the transactions that it lists as aborted.
pub fn decode_committed(partition: &Value, offset: i64) -> Option<Fetched> {
    let mut aborted = Vec::from_iter(partition.list("aborted").iter());
    aborted.sort_by_key(|transaction| transaction.int("first"));
    let mut fetched = decode_without(&partition.bytes("records"), &aborted)?;
    fetched.skip_before(offset);
    Some(fetched)
}

/// Like the real clients, it drops a producer's batches from the first offset in `aborted` to its next abort marker.
fn decode_without(bytes: &[u8], aborted: &[&Value]) -> Option<Fetched> {
    let mut fetched = Fetched::default();
    let mut aborted = aborted.iter().peekable();
    let mut aborting = BTreeSet::new();
    for batch in batches(bytes)? {
        while let Some(transaction) = aborted.next_if(|transaction| transaction.int("first") < batch.next) {
            aborting.insert(transaction.int("producer"));
        }
        if batch.marker == Some(Marker::Abort) {
            aborting.remove(&batch.producer);
        }
        if !(batch.is_transactional && aborting.contains(&batch.producer)) {
            fetched.records.extend(batch.records);
        }
        fetched.next = Some(batch.next);
    }
    Some(fetched)
}

/// How a control batch ends a transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Marker {
    /// Its records are no messages.
    Abort,
    /// Its records are messages.
    Commit,
}

/// One batch of a response to Fetch.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FetchedBatch {
    /// Its base offset.
    pub base: i64,
    /// The offset after it.
    pub next: i64,
    /// -1 if it names none.
    pub producer: i64,
    /// That of the producer.
    pub epoch: i16,
    /// Also true for a control batch.
    pub is_transactional: bool,
    /// Only in a control batch.
    pub marker: Option<Marker>,
    /// Each with its offset. A control batch has none.
    pub records: Vec<(i64, Record)>,
}

/// Reads batches, control batches included. `None`: one is malformed.
pub fn batches(mut bytes: &[u8]) -> Option<Vec<FetchedBatch>> {
    let mut all = Vec::new();
    while !bytes.is_empty() {
        let (base, length) = (number(&mut bytes, 8)?, number(&mut bytes, 4)?);
        all.push(read_batch(base, &mut bytes.split_off(..length as usize)?)?);
    }
    Some(all)
}

fn read_batch(base: i64, rest: &mut &[u8]) -> Option<FetchedBatch> {
    let (_leader_epoch, magic, checksum) = (number(rest, 4)?, number(rest, 1)?, number(rest, 4)?);
    let is_intact = magic == 2 && checksum as u32 == crc32c::crc32c(rest);
    let known = CODEC_BITS | LOG_APPEND_TIME | TRANSACTIONAL | CONTROL;
    let attributes = number(rest, 2).filter(|attributes| attributes & !known == 0)?;
    let (last, base_time, max_time) = (number(rest, 4)?, number(rest, 8)?, number(rest, 8)?);
    let (producer, epoch, _sequence) = (number(rest, 8)?, number(rest, 2)? as i16, number(rest, 4)?);
    let count = number(rest, 4)?;
    let plain = decompress((attributes & CODEC_BITS) as i16, rest)?;
    let rest = &mut &plain[..];
    let mut records = Vec::new();
    for _ in 0..count {
        let (delta, record) = record(&sized(rest)??, base_time).filter(|(delta, _)| (0..=last).contains(delta))?;
        let time = if attributes & LOG_APPEND_TIME == 0 { record.time } else { max_time };
        records.push((base + delta, Record { time, ..record }));
    }
    let is_transactional = attributes & TRANSACTIONAL != 0;
    let marker = if attributes & CONTROL == 0 { None } else { Some(read_marker(&std::mem::take(&mut records))?) };
    // An abort marker of no producer only moves the consumer on.
    let is_consistent =
        if is_transactional { producer >= 0 || marker == Some(Marker::Abort) } else { marker.is_none() };
    let batch = FetchedBatch { base, next: base + last + 1, producer, epoch, is_transactional, marker, records };
    (is_intact && is_consistent && rest.is_empty()).then_some(batch)
}

/// The key has a version and the type, and the value a version and the coordinator's epoch.
fn read_marker(records: &[(i64, Record)]) -> Option<Marker> {
    let [(_, record)] = records else { return None };
    match (record.key.as_deref()?, record.value.as_deref()?) {
        ([0, 0, 0, 0], [0, 0, _, _, _, _]) => Some(Marker::Abort),
        ([0, 0, 0, 1], [0, 0, _, _, _, _]) => Some(Marker::Commit),
        _ => None,
    }
}

/// The codec of each batch. Panics if one is cut short.
pub fn codecs(mut bytes: &[u8]) -> Vec<i16> {
    let mut all = Vec::new();
    while number(&mut bytes, 8).is_some() {
        let batch = number(&mut bytes, 4).and_then(|length| bytes.split_off(..length as usize)).expect("a whole batch");
        // The attributes follow the leader epoch, the magic byte and the checksum.
        all.push(i16::from(batch[4 + 1 + 4 + 1]) & CODEC_BITS as i16);
    }
    all
}

/// The leader epoch of the first batch.
pub(crate) fn leader_epoch(bytes: &[u8]) -> Option<i64> {
    number(&mut bytes.get(8 + 4..)?, 4)
}

fn record(bytes: &[u8], base_time: i64) -> Option<(i64, Record)> {
    let rest = &mut bytes.strip_prefix(&[0])?;
    let (time, delta, key, value) = (base_time.wrapping_add(signed(rest)?), signed(rest)?, sized(rest)?, sized(rest)?);
    let headers = (0..signed(rest)?).map(|_| Some((sized(rest)??, sized(rest)?))).collect::<Option<_>>()?;
    rest.is_empty().then_some((delta, Record { time, key, value, headers }))
}

fn put_signed(out: &mut Vec<u8>, value: i64) {
    put_varint(out, if value < 0 { 2 * (!value as u64) + 1 } else { 2 * value as u64 });
}

fn put_sized(out: &mut Vec<u8>, bytes: Option<&[u8]>) {
    put_signed(out, bytes.map_or(-1, |bytes| bytes.len() as i64));
    out.extend_from_slice(bytes.unwrap_or_default());
}

fn signed(rest: &mut &[u8]) -> Option<i64> {
    varint(rest).map(|value| if value % 2 == 1 { !((value / 2) as i64) } else { (value / 2) as i64 })
}

fn sized(rest: &mut &[u8]) -> Option<Option<Vec<u8>>> {
    match signed(rest)? {
        -1 => Some(None),
        length => Some(Some(rest.split_off(..length as usize)?.to_vec())),
    }
}
