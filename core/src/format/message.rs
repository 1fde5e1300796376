//! The content of a message: time, producer, key, headers and value. Also the messages of a batch, which share one
//! frame.

use crate::format::batch_head::{self, BatchHead, flag};
use crate::format::gaps::{self, Gaps};
use crate::format::job::{self, Due};
use crate::format::kafka_record::Record;
use crate::format::kind::{HAS_FIELDS, HAS_HEADERS, HAS_KEY, HAS_PRODUCER, Kind, PREFIX_BYTES};
pub use crate::format::nulls::Nulls;
use crate::format::varint::varint;
use alloc::vec::Vec;
use core::ops::Range;

/// The tag of the field with the producer's own time, an i64.
const SENT: u8 = 1;
/// The tag of the field without bytes which says that the value is null.
const NULL: u8 = 2;
/// The tag of the field with the text of the message's id. It needs the feature `id-texts`.
const ID_TEXT: u8 = 3;
/// A hash of keys and values. Headers and times are left out, because a client that repeats a publish may renew them.
pub type Fingerprint = core::num::NonZeroU32;

/// The tag of the field with the [`Fingerprint`] of a publish. It needs the feature `id-fingerprints`.
const FINGERPRINT: u8 = 4;
/// The longest text of an id that a message keeps.
pub const ID_TEXT_BYTES_MAX: usize = u8::MAX as usize;
/// The length of the value of a header that is null.
const NULL_LENGTH: u32 = u32::MAX;

/// A stored message, borrowed from its frame's payload.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Message<'a> {
    /// When the broker accepted it, in milliseconds since 1970 (wall clock).
    pub timestamp_ms: i64,
    /// Producer id and sequence.
    pub producer: Option<(u64, u32)>,
    /// When the producer sent it, according to the producer, in milliseconds since 1970.
    pub sent_ms: Option<i64>,
    /// The key.
    pub key: Option<&'a [u8]>,
    /// The headers, still encoded: see [`Message::headers`].
    headers: &'a [u8],
    /// The value. Empty if it is null: see [`Message::nulls`].
    pub value: &'a [u8],
    /// Empty: it has none.
    id_text: &'a [u8],
    /// Only the first message of a publish with a text as its id has one.
    pub(crate) fingerprint: Option<Fingerprint>,
    is_null: bool,
    has_null_header: bool,
}

impl<'a> Message<'a> {
    /// Parses the payload of a `Message` frame. `None` if its parts contradict each other. If the checksum is correct,
    /// only another writer can have caused that. Never panics.
    #[inline]
    pub fn parse(payload: &'a [u8]) -> Option<Message<'a>> {
        let kind_byte = *payload.get(4)?;
        let timestamp_ms = i64::from_be_bytes(payload.get(5..PREFIX_BYTES)?.try_into().ok()?);
        Message::parse_body(kind_byte, timestamp_ms, payload.get(PREFIX_BYTES..)?)
    }

    #[inline(always)]
    fn parse_body(kind_byte: u8, timestamp_ms: i64, body: &'a [u8]) -> Option<Message<'a>> {
        let (producer, sent_ms, key, is_null, has_null_header) = (None, None, None, false, false);
        let (headers, id_text, fingerprint, value) = (&[][..], &[][..], None, body);
        let message = Message {
            timestamp_ms,
            producer,
            sent_ms,
            key,
            headers,
            value,
            id_text,
            fingerprint,
            is_null,
            has_null_header,
        };
        // Most messages have only a value.
        if kind_byte == Kind::Message as u8 { Some(message) } else { Message::parse_fields(kind_byte, message) }
    }

    /// Takes the fields that `kind_byte` announces off the front of the value.
    #[inline(always)]
    fn parse_fields(kind_byte: u8, mut message: Message<'a>) -> Option<Message<'a>> {
        if Kind::from_byte(kind_byte)? != Kind::Message {
            return None;
        }
        let mut rest = Cursor(message.value);
        if kind_byte & HAS_PRODUCER != 0 {
            message.producer = Some((rest.u64()?, rest.u32()?));
        }
        if kind_byte & HAS_FIELDS != 0 {
            for _ in 0..rest.u8()? {
                match (rest.u8()?, rest.u8()?) {
                    (SENT, 8) if message.sent_ms.is_none() => message.sent_ms = Some(rest.u64()? as i64),
                    (NULL, 0) if !message.is_null => message.is_null = true,
                    (ID_TEXT, length @ 1..) if message.id_text.is_empty() => {
                        message.id_text = rest.take(length.into())?
                    }
                    (FINGERPRINT, 4) if message.fingerprint.is_none() => {
                        message.fingerprint = Some(Fingerprint::new(rest.u32()?)?)
                    }
                    // An unknown field may change the meaning of what follows.
                    _ => return None,
                }
            }
        }
        if kind_byte & HAS_KEY != 0 {
            let length = rest.u32()? as usize;
            message.key = Some(rest.take(length)?);
        }
        if kind_byte & HAS_HEADERS != 0 {
            let before = rest.0;
            for _ in 0..rest.u16()? {
                message.has_null_header |= rest.header()?.1.is_none();
            }
            message.headers = &before[2..before.len() - rest.0.len()];
        }
        message.value = rest.0;
        (!message.is_null || message.value.is_empty()).then_some(message)
    }

    /// How many bytes the key, the headers and the value take as they are stored.
    #[inline]
    pub fn bytes(&self) -> usize {
        self.key.map_or(0, <[u8]>::len) + self.headers.len() + self.value.len()
    }

    /// The headers as (name, value), in the order in which they were published.
    pub fn headers(&self) -> impl Iterator<Item = (&'a [u8], &'a [u8])> {
        let mut rest = Cursor(self.headers);
        core::iter::from_fn(move || rest.header()).map(|(name, value)| (name, value.unwrap_or_default()))
    }

    /// Which of its empty parts are null.
    #[inline]
    pub fn nulls(&self) -> Nulls {
        let mut nulls = Nulls { value: self.is_null, headers: Vec::new() };
        if self.has_null_header {
            let mut rest = Cursor(self.headers);
            let headers = core::iter::from_fn(move || rest.header()).zip(0..=u16::MAX);
            nulls.headers.extend(headers.filter(|((_, value), _)| value.is_none()).map(|(_, index)| index));
        }
        nulls
    }

    /// The text that was its id when it was first published. A dead letter and a retry keep it, beside an id of their
    /// own. `None` also for a message that an earlier release has stored.
    #[inline]
    pub fn id_text(&self) -> Option<&'a [u8]> {
        Some(self.id_text).filter(|text| !text.is_empty())
    }

    /// Whether its value is null, and not only empty.
    pub(crate) fn is_null(&self) -> bool {
        self.is_null
    }

    /// The time that its producer has given it, or else the broker.
    pub(crate) fn time_ms(&self) -> i64 {
        self.sent_ms.unwrap_or(self.timestamp_ms)
    }

    /// Whether it has a header that work queues act on.
    #[inline]
    pub(crate) fn has_job_header(&self) -> bool {
        !self.headers.is_empty() && self.headers().any(|(name, _)| job::is_header(name))
    }

    /// When it is due, in milliseconds since 1970. `None`: it was due when it was accepted.
    pub(crate) fn due_ms(&self) -> Option<i64> {
        Due::default().with(self.headers()).time_ms(self.timestamp_ms)
    }

    /// The name of the only work queue that is to get it.
    pub(crate) fn only_queue(&self) -> Option<&'a [u8]> {
        self.headers().find(|(name, _)| *name == job::QUEUE.as_bytes()).map(|(_, queue)| queue)
    }

    /// Whether a reader that knows no empty and no null values can decode its frame.
    pub(crate) fn has_all_values(&self) -> bool {
        !self.value.is_empty() && !self.has_null_header
    }
}

/// The parts of a message that come before its value.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Head<'a> {
    /// Producer id and sequence.
    pub producer: Option<(u64, u32)>,
    /// When the producer sent it, according to the producer, in milliseconds since 1970.
    pub sent_ms: Option<i64>,
    /// The key.
    pub key: Option<&'a [u8]>,
    /// Names and values of the headers.
    pub headers: &'a [(Vec<u8>, Vec<u8>)],
}

impl Head<'_> {
    /// The kind byte of a message with these parts.
    pub fn kind_byte(&self) -> u8 {
        let parts = [
            (self.producer.is_some(), HAS_PRODUCER),
            (self.sent_ms.is_some(), HAS_FIELDS),
            (self.key.is_some(), HAS_KEY),
            (!self.headers.is_empty(), HAS_HEADERS),
        ];
        parts.iter().filter(|(is_there, _)| *is_there).fold(Kind::Message as u8, |byte, (_, flag)| byte | flag)
    }

    /// How many bytes [`Head::encode`] appends.
    #[inline]
    pub fn bytes(&self) -> usize {
        let headers: usize = self.headers.iter().map(|(name, value)| 6 + name.len() + value.len()).sum();
        self.producer.map_or(0, |_| 12)
            + self.sent_ms.map_or(0, |_| 11)
            + self.key.map_or(0, |key| 4 + key.len())
            + if self.headers.is_empty() { 0 } else { 2 + headers }
    }

    /// Appends the parts. The caller appends the value after them.
    pub fn encode(&self, out: &mut Vec<u8>) {
        self.encode_with(out, &Nulls::NONE, None, self.sent_ms.is_some());
    }

    #[inline(always)]
    fn encode_with(&self, out: &mut Vec<u8>, nulls: &Nulls, id_text: Option<&[u8]>, has_fields: bool) {
        if let Some((id, sequence)) = self.producer {
            out.extend_from_slice(&id.to_be_bytes());
            out.extend_from_slice(&sequence.to_be_bytes());
        }
        if has_fields {
            out.push(u8::from(self.sent_ms.is_some()) + u8::from(nulls.value) + u8::from(id_text.is_some()));
            if let Some(sent_ms) = self.sent_ms {
                out.extend_from_slice(&[SENT, 8]);
                out.extend_from_slice(&sent_ms.to_be_bytes());
            }
            if nulls.value {
                out.extend_from_slice(&[NULL, 0]);
            }
            if let Some(text) = id_text {
                out.extend_from_slice(&[ID_TEXT, text.len() as u8]);
                out.extend_from_slice(text);
            }
        }
        if let Some(key) = self.key {
            out.extend_from_slice(&(key.len() as u32).to_be_bytes());
            out.extend_from_slice(key);
        }
        if !self.headers.is_empty() {
            out.extend_from_slice(&(self.headers.len() as u16).to_be_bytes());
            for (index, (name, value)) in self.headers.iter().enumerate() {
                out.extend_from_slice(&(name.len() as u16).to_be_bytes());
                out.extend_from_slice(name);
                let length = if nulls.has_header(index) { NULL_LENGTH } else { value.len() as u32 };
                out.extend_from_slice(&length.to_be_bytes());
                out.extend_from_slice(value);
            }
        }
    }
}

/// Messages that are published together, encoded as in their frame.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Batch {
    count: u32,
    bytes: Vec<u8>,
    /// When the last of them is due.
    due: Due,
    layout: Layout,
    has_id_text: bool,
}

/// What the bytes of a [`Batch`] are. The number is the kind byte of its frame.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u32)]
enum Layout {
    #[default]
    Messages = Kind::PlainBatch as u32,
    /// A [`BatchHead`] and compressed records. Nothing can be pushed to them, and they can't be iterated.
    Records = Kind::RecordBatch as u32,
}

impl Batch {
    /// What a message takes in it, beside its head and its value.
    pub(crate) const MESSAGE_BYTES: usize = 5;

    /// An empty batch with room for so many bytes.
    pub fn with_capacity(bytes: usize) -> Batch {
        Batch { bytes: Vec::with_capacity(bytes), ..Batch::default() }
    }

    /// A batch of messages that [`put_record`] has encoded.
    pub(crate) fn of_messages(count: u32, bytes: Vec<u8>, due: Due) -> Batch {
        Batch { count, bytes, due, layout: Layout::Messages, has_id_text: false }
    }

    /// A batch that stays compressed.
    pub(crate) fn of_records(head: &BatchHead, records: &[u8], due: Due) -> Batch {
        let mut bytes = Vec::with_capacity(head.encoded_bytes() + records.len());
        head.encode_after_count(&mut bytes);
        bytes.extend_from_slice(records);
        let batch = Batch { count: head.count, bytes, due, layout: Layout::Records, has_id_text: false };
        assert_eq!(batch.head(), Some(*head), "readers accept the head");
        batch
    }

    /// Only a batch that stays compressed has one.
    pub(crate) fn head(&self) -> Option<BatchHead> {
        match self.layout {
            Layout::Messages => None,
            Layout::Records => BatchHead::parse_after_count(self.count, &self.bytes),
        }
    }

    /// The kind byte of its frame.
    #[inline]
    pub(crate) fn kind_byte(&self) -> u8 {
        self.layout as u8
    }

    /// How many messages it has.
    pub fn count(&self) -> u32 {
        self.count
    }

    /// How many bytes it takes in a frame, after the prefix.
    pub fn size(&self) -> usize {
        4 + self.bytes.len()
    }

    /// Appends a message. The function `value` appends its value, which must have `value_bytes` bytes. Only the first
    /// message has a producer: it identifies the whole batch.
    pub fn push(&mut self, head: &Head<'_>, value_bytes: usize, value: impl FnOnce(&mut Vec<u8>)) {
        self.push_with_nulls(head, &Nulls::NONE, value_bytes, value);
    }

    /// The same for a message with null parts. These must be empty.
    #[inline]
    pub fn push_with_nulls(
        &mut self,
        head: &Head<'_>,
        nulls: &Nulls,
        value_bytes: usize,
        value: impl FnOnce(&mut Vec<u8>),
    ) {
        self.push_with_id_text(head, nulls, None, value_bytes, value);
    }

    /// The same for a message that keeps the text of its id. One over [`ID_TEXT_BYTES_MAX`] is left out.
    #[inline]
    pub(crate) fn push_with_id_text(
        &mut self,
        head: &Head<'_>,
        nulls: &Nulls,
        id_text: Option<&[u8]>,
        value_bytes: usize,
        value: impl FnOnce(&mut Vec<u8>),
    ) {
        let id_text = id_text.filter(|text| (1..=ID_TEXT_BYTES_MAX).contains(&text.len()));
        self.has_id_text |= id_text.is_some();
        // Without a value it gets a list of fields, even an empty one. So every message has a byte, as `LENGTH_MIN` needs.
        let has_fields = head.sent_ms.is_some() || value_bytes == 0 || id_text.is_some();
        let begin = self.bytes.len();
        self.count += 1;
        self.due = self.due.with(head.headers.iter().map(|(name, value)| (name, value)));
        self.bytes.extend_from_slice(&[0, 0, 0, 0, head.kind_byte() | if has_fields { HAS_FIELDS } else { 0 }]);
        head.encode_with(&mut self.bytes, nulls, id_text, has_fields);
        value(&mut self.bytes);
        let length = (self.bytes.len() - begin - 4) as u32;
        self.bytes[begin..begin + 4].copy_from_slice(&length.to_be_bytes());
    }

    /// Gives its first message this fingerprint, as the first of its fields. That message must have a producer.
    pub(crate) fn set_fingerprint(&mut self, fingerprint: Fingerprint) {
        const KIND: usize = 4;
        const FIELD_COUNT: usize = KIND + 1 + 8 + 4;
        assert!(self.layout == Layout::Messages && self.bytes[KIND] & HAS_PRODUCER != 0);
        let (bytes_before, has_one) = (self.bytes.len(), self.fingerprint().is_some());
        if self.bytes[KIND] & HAS_FIELDS == 0 {
            self.bytes[KIND] |= HAS_FIELDS;
            self.bytes.insert(FIELD_COUNT, 0);
        }
        let field = FIELD_COUNT + 1;
        if !has_one {
            self.bytes[FIELD_COUNT] += 1;
            self.bytes.splice(field..field, [FINGERPRINT, 4, 0, 0, 0, 0]);
        }
        self.bytes[field + 2..field + 6].copy_from_slice(&fingerprint.get().to_be_bytes());
        let added = (self.bytes.len() - bytes_before) as u32;
        let length = self.bytes.first_chunk_mut().expect("a message begins with its length");
        *length = (u32::from_be_bytes(*length) + added).to_be_bytes();
        self.has_id_text = true;
    }

    /// That of its first message.
    pub(crate) fn fingerprint(&self) -> Option<Fingerprint> {
        if self.has_id_text { self.messages().next()?.fingerprint } else { None }
    }

    /// Whether a message has the text of an id, or a fingerprint.
    #[inline]
    pub(crate) fn has_id_text(&self) -> bool {
        self.has_id_text
    }

    pub(crate) fn due(&self) -> Due {
        self.due
    }

    /// The kind byte and the rest of its only message, as a frame of its own has them.
    pub(crate) fn single(&self) -> (u8, &[u8]) {
        assert_eq!(self.count, 1);
        (self.bytes[4], &self.bytes[5..])
    }

    /// The most bytes that the key, the headers and the value of one of its messages have. As in Kafka, a
    /// compressed message counts no more than its whole batch did in the request.
    pub(crate) fn largest(&self) -> usize {
        if let Some(head) = self.head() {
            let sent_bytes = self.size() - head.encoded_bytes() + batch_head::wire::HEAD_BYTES;
            return sent_bytes.min(head.largest_bytes as usize);
        }
        let bytes = |message: Message<'_>| {
            let headers = job::counted_bytes(message.headers());
            message.key.map_or(0, <[u8]>::len) + headers + message.value.len()
        };
        self.messages().map(bytes).max().unwrap_or(0)
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &[u8]> {
        self.messages().filter_map(|message| message.key)
    }

    pub(crate) fn messages(&self) -> impl Iterator<Item = Message<'_>> {
        debug_assert_eq!(self.layout, Layout::Messages);
        let mut rest = Cursor(&self.bytes);
        core::iter::from_fn(move || rest.batched(0))
    }

    /// Appends a stored message without its producer, which stands for the whole batch that it was in.
    pub(crate) fn push_stored(&mut self, message: &Message<'_>) {
        let headers: Vec<_> = message.headers().map(|(name, value)| (name.to_vec(), value.to_vec())).collect();
        let head = Head { producer: None, sent_ms: message.sent_ms, key: message.key, headers: &headers };
        let (nulls, value) = (message.nulls(), message.value);
        self.push_with_id_text(&head, &nulls, message.id_text(), value.len(), |out| out.extend_from_slice(value));
    }

    /// Leaves out so many offsets before the next message. Only a frame with gaps can hold the batch then.
    pub(super) fn push_gap(&mut self, offsets: u64) {
        gaps::put_entry(&mut self.bytes, offsets);
    }

    pub(crate) fn has_empty_value(&self) -> bool {
        match self.head() {
            Some(head) => head.has(flag::HAS_EMPTY_VALUE),
            None => self.messages().any(|message| message.value.is_empty()),
        }
    }

    /// Appends the batch to a frame, after the prefix.
    pub fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.count.to_be_bytes());
        out.extend_from_slice(&self.bytes);
    }

    /// The same for the records of the transaction with this serial. Kafka's checksum does not cover that.
    pub(crate) fn encode_with_serial(&self, out: &mut Vec<u8>, serial: u64) {
        let serial_from = out.len() + batch_head::HEAD_BYTES;
        self.encode(out);
        out[serial_from..][..size_of::<u64>()].copy_from_slice(&serial.to_be_bytes());
    }
}

/// Appends a Kafka record as [`Batch::push_with_nulls`] would, but allocates nothing for its headers.
#[inline(always)]
pub(crate) fn put_record(out: &mut Vec<u8>, record: &Record<'_>, producer: Option<(u64, u32)>, sent_ms: Option<i64>) {
    let value = record.value.unwrap_or_default();
    let has_fields = sent_ms.is_some() || value.is_empty();
    let head = Head { producer, sent_ms, key: record.key, headers: &[] };
    let flags = (u8::from(has_fields) * HAS_FIELDS) | (u8::from(record.header_count > 0) * HAS_HEADERS);
    let begin = out.len();
    out.extend_from_slice(&[0, 0, 0, 0, head.kind_byte() | flags]);
    head.encode_with(out, &Nulls { value: record.value.is_none(), headers: Vec::new() }, None, has_fields);
    if record.header_count > 0 {
        out.extend_from_slice(&record.header_count.to_be_bytes());
        for (name, value) in record.headers() {
            out.extend_from_slice(&(name.len() as u16).to_be_bytes());
            out.extend_from_slice(name);
            out.extend_from_slice(&value.map_or(NULL_LENGTH, |value| value.len() as u32).to_be_bytes());
            out.extend_from_slice(value.unwrap_or_default());
        }
    }
    out.extend_from_slice(value);
    let length = (out.len() - begin - 4) as u32;
    out[begin..begin + 4].copy_from_slice(&length.to_be_bytes());
}

/// Iterates over the messages of a batch and their offsets. `value` is the content of its frame from the number of
/// messages on. `None` if it is too short for that.
pub(crate) fn batched(value: &[u8], timestamp_ms: i64, first: u64) -> Option<impl Iterator<Item = (u64, Message<'_>)>> {
    let (mut rest, mut next) = (Cursor(value), first);
    let count = rest.u32()?;
    Some((0..count).map_while(move |_| {
        let offset = next.checked_add(gaps::take_entry(&mut rest.0)?)?;
        next = offset.checked_add(1)?;
        Some((offset, rest.batched(timestamp_ms)?))
    }))
}

/// Calls `visit` with each message of [`batched`] and its offset, until that returns false. Returns whether it never did.
#[inline]
pub(crate) fn visit_batched<'a>(
    value: &'a [u8],
    timestamp_ms: i64,
    first: u64,
    mut visit: impl FnMut(u64, Message<'a>) -> bool,
) -> Option<bool> {
    let (mut rest, mut offset) = (Cursor(value), first);
    rest.u32()?;
    while !rest.0.is_empty() {
        let Some(message) = rest.batched(timestamp_ms) else {
            // That has taken the size 0 of a gap. So a batch without gaps pays nothing for them.
            offset = offset.checked_add(varint(&mut rest.0)?)?;
            continue;
        };
        if !visit(offset, message) {
            return Some(false);
        }
        offset += 1;
    }
    Some(true)
}

/// Cuts the messages of a correct batch into chunks without gaps, of at most `bytes_max` bytes or of one message.
/// Yields the offsets and the bytes of each chunk's messages. `value`: as for [`batched`].
pub(crate) fn chunks(value: &[u8], first: u64, bytes_max: usize) -> impl Iterator<Item = (Range<u64>, &[u8])> {
    let (mut rest, mut next) = (&value[size_of::<u32>()..], first);
    core::iter::from_fn(move || {
        next += gaps::take_entry(&mut rest)?;
        let (first, mut bytes) = (next, 0);
        while let Some(length @ 1..) = Cursor(&rest[bytes..]).u32() {
            let end = bytes + size_of::<u32>() + length as usize;
            if bytes > 0 && end > bytes_max {
                break;
            }
            (next, bytes) = (next + 1, end);
        }
        let messages = rest.split_off(..bytes)?;
        (bytes > 0).then_some((first..next, messages))
    })
}

/// As [`is_batch`], for one with gaps. A gap after its last message has no entry.
#[cold]
pub(crate) fn check_batch_with_gaps(value: &[u8]) -> Option<()> {
    let mut rest = Cursor(value);
    let mut gap_offsets = u64::from(Gaps::take(&mut rest.0)?.offsets);
    for _ in 0..rest.u32().filter(|count| *count > 0)? {
        gap_offsets = gap_offsets.checked_sub(gaps::take_entry(&mut rest.0)?)?;
        rest.batched(0)?;
    }
    rest.0.is_empty().then_some(())
}

/// Whether `value` is a correct batch: it has as many messages as it says, and nothing after them.
pub(crate) fn is_batch(value: &[u8]) -> bool {
    check_batch(value, |_| {}).is_some()
}

/// What the messages of a batch add up to. A reader that takes them all need not look at each.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Totals {
    /// The sum of [`Message::bytes`].
    pub(crate) bytes: u64,
    pub(crate) has_job_header: bool,
}

impl Totals {
    /// `None` unless `value` [is a correct batch](is_batch).
    pub(crate) fn of_batch(value: &[u8]) -> Option<Totals> {
        let mut totals = Totals::default();
        check_batch(value, |message| {
            totals.bytes += message.bytes() as u64;
            totals.has_job_header |= message.has_job_header();
        })?;
        Some(totals)
    }
}

#[inline(always)]
fn check_batch(value: &[u8], mut visit: impl FnMut(&Message<'_>)) -> Option<()> {
    let mut rest = Cursor(value);
    // Every message takes some bytes, so this loop ends soon even if the count is wrong.
    for _ in 0..rest.u32()? {
        visit(&rest.batched(0)?);
    }
    rest.0.is_empty().then_some(())
}

#[derive(Clone, Debug)]
struct Cursor<'a>(&'a [u8]);

impl<'a> Cursor<'a> {
    fn take(&mut self, n: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(n)?;
        self.0 = rest;
        Some(taken)
    }

    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (taken, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*taken)
    }

    fn u8(&mut self) -> Option<u8> {
        self.array().map(u8::from_be_bytes)
    }

    fn u16(&mut self) -> Option<u16> {
        self.array().map(u16::from_be_bytes)
    }

    fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_be_bytes)
    }

    fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_be_bytes)
    }

    /// The next message of a batch.
    #[inline(always)]
    fn batched(&mut self, timestamp_ms: i64) -> Option<Message<'a>> {
        let length = self.u32()? as usize;
        let (kind_byte, body) = self.take(length)?.split_first().filter(|(_, body)| !body.is_empty())?;
        Message::parse_body(*kind_byte, timestamp_ms, body)
    }

    /// The name and the value, unless that is null.
    fn header(&mut self) -> Option<(&'a [u8], Option<&'a [u8]>)> {
        let name_length = self.u16()? as usize;
        let name = self.take(name_length)?;
        match self.u32()? {
            NULL_LENGTH => Some((name, None)),
            length => Some((name, Some(self.take(length as usize)?))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::vec;
    use proptest::collection::vec as any_vec;
    use proptest::prelude::*;

    type Headers = Vec<(Vec<u8>, Vec<u8>)>;

    fn payload(time: i64, head: &Head<'_>, value: &[u8]) -> Vec<u8> {
        let mut out = vec![0; 4];
        out.push(head.kind_byte());
        out.extend_from_slice(&time.to_be_bytes());
        head.encode(&mut out);
        assert_eq!(out.len(), PREFIX_BYTES + head.bytes());
        out.extend_from_slice(value);
        out
    }

    #[test]
    fn parts_stand_where_the_format_says() {
        let headers = [(b"n".to_vec(), Vec::new())];
        let none = Head::default();
        for (head, time, expected) in [
            (none, -1, &b"\x00\xff\xff\xff\xff\xff\xff\xff\xffv"[..]),
            (Head { producer: Some((2, 3)), ..none }, 1, b"\x10\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x02\0\0\0\x03v"),
            (Head { key: Some(b""), ..none }, 1, b"\x20\0\0\0\0\0\0\0\x01\0\0\0\0v"),
            (Head { headers: &headers, ..none }, 1, b"\x40\0\0\0\0\0\0\0\x01\0\x01\0\x01n\0\0\0\0v"),
            (Head { sent_ms: Some(5), ..none }, 1, b"\x80\0\0\0\0\0\0\0\x01\x01\x01\x08\0\0\0\0\0\0\0\x05v"),
        ] {
            assert_eq!(payload(time, &head, b"v"), [b"\0\0\0\0", expected].concat());
        }
    }

    #[test]
    fn what_contradicts_itself_is_no_message() {
        let headers = [(b"name".to_vec(), b"value".to_vec())];
        let head = Head { producer: Some((2, 3)), sent_ms: Some(4), key: Some(b"key"), headers: &headers };
        let whole = payload(1, &head, b"");
        assert!(Message::parse(&whole).is_some());
        for cut in 0..whole.len() {
            assert_eq!(Message::parse(&whole[..cut]), None, "cut at {cut}");
        }
        for (at, byte, why) in [
            (4, 0xf1, "a run"),
            (4, 0xf5, "padding"),
            (4, 0xf6, "an unknown kind"),
            (26, 4, "an unknown field"),
            (27, 7, "a time of seven bytes"),
            (36, 0xff, "a key without an end"),
        ] {
            let mut other = whole.clone();
            other[at] = byte;
            assert_eq!(Message::parse(&other), None, "{why}");
        }
    }

    #[test]
    fn empty_and_null_parts_stand_where_the_format_says() {
        let headers = [(b"a".to_vec(), Vec::new()), (b"b".to_vec(), Vec::new())];
        let (none, with_headers) = (Head::default(), Head { headers: &headers, ..Head::default() });
        for (head, nulls, expected) in [
            (none, Nulls::NONE, &b"\x80\0"[..]),
            (none, Nulls { value: true, headers: vec![] }, b"\x80\x01\x02\0"),
            (
                with_headers,
                Nulls { value: false, headers: vec![1] },
                b"\xc0\0\0\x02\0\x01a\0\0\0\0\0\x01b\xff\xff\xff\xff",
            ),
        ] {
            let (mut batch, mut bytes) = (Batch::default(), Vec::new());
            batch.push_with_nulls(&head, &nulls, 0, |_| {});
            assert_eq!(batch.single(), (expected[0], &expected[1..]));
            batch.encode(&mut bytes);
            let message = batched(&bytes, 0, 0).expect("a batch").next().expect("a message").1;
            assert!(is_batch(&bytes) && message.value.is_empty() && !message.has_all_values());
            assert_eq!((message.nulls(), message.headers().count()), (nulls, head.headers.len()));
        }
    }

    proptest! {
        #[test]
        fn a_message_comes_back(
            time: i64,
            producer: Option<(u64, u32)>,
            sent_ms: Option<i64>,
            key in prop::option::of(any_vec(any::<u8>(), 0..40)),
            headers in any_vec((any_vec(any::<u8>(), 0..20), any_vec(any::<u8>(), 0..20)), 0..6),
            value: Vec<u8>,
        ) {
            let headers: Headers = headers;
            let bytes = payload(time, &Head { producer, sent_ms, key: key.as_deref(), headers: &headers }, &value);
            let message = Message::parse(&bytes).expect("a message");
            prop_assert_eq!((message.timestamp_ms, message.producer, message.sent_ms), (time, producer, sent_ms));
            prop_assert_eq!((message.key, message.value), (key.as_deref(), &value[..]));
            let back: Headers = message.headers().map(|(name, value)| (name.to_vec(), value.to_vec())).collect();
            prop_assert_eq!(back, headers);
        }

        #[test]
        fn the_messages_of_a_batch_come_back(
            time: i64,
            messages in any_vec((prop::option::of(any_vec(any::<u8>(), 0..5)), any_vec(any::<u8>(), 1..40)), 1..20),
            producer: Option<(u64, u32)>,
        ) {
            let mut batch = Batch::default();
            for (at, (key, value)) in messages.iter().enumerate() {
                let head = Head { producer: producer.filter(|_| at == 0), key: key.as_deref(), ..Head::default() };
                batch.push(&head, value.len(), |out| out.extend_from_slice(value));
            }
            let mut bytes = Vec::new();
            batch.encode(&mut bytes);
            prop_assert_eq!(bytes.len(), batch.size());
            prop_assert!(is_batch(&bytes));
            let back: Vec<_> = batched(&bytes, time, 0).expect("a batch").map(|(_, message)| message).collect();
            prop_assert_eq!((back.len(), back[0].producer, back[0].timestamp_ms), (messages.len(), producer, time));
            prop_assert!(back.iter().map(|m| (m.key, m.value)).eq(messages.iter().map(|(key, value)| (key.as_deref(), &value[..]))));
        }

        #[test]
        fn any_bytes_are_parsed_without_a_panic(mut bytes: Vec<u8>, flags in prop::sample::select(vec![0, 0x10, 0x20, 0x40, 0x80, 0xf0])) {
            if let Some(kind_byte) = bytes.get_mut(4) {
                *kind_byte = flags;
            }
            if let Some(message) = Message::parse(&bytes) {
                prop_assert!(message.headers().all(|(name, value)| name.len() + value.len() <= bytes.len()));
            }
        }
    }
}
