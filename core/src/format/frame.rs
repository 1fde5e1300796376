//! The frame: length, checksum, offset and payload. docs/file-format.md describes the bytes, and
//! `tests/tests/golden_format.rs` compares that page with this code.
//!
//! The checksum starts from the **salt** of the segment. No client learns the salt while the segment is active. So a
//! payload that contains a frame (a copy of a segment, or an attack) can't be taken for a real frame (crash story: the
//! smuggled frame). A segment that was copied from another log is recognised too.

use crate::format::batch_head::BatchHead;
use crate::format::gaps::Gaps;
use crate::format::kind::HAS_PRODUCER;
pub use crate::format::kind::{Kind, PREFIX_BYTES};
use crate::format::message::{self, Fingerprint, Message};
use alloc::vec::Vec;
use core::fmt;
use core::hash::Hasher;
use siphasher::sip::SipHasher24;

/// Bytes before the payload: length u32, checksum u32, offset u64.
pub const HEADER_BYTES: usize = 16;
/// The smallest payload: a prefix and one byte.
pub const LENGTH_MIN: u32 = PREFIX_BYTES as u32 + 1;
/// The largest payload that a reader accepts. It is part of the format, whatever limit is configured.
pub const LENGTH_MAX: u32 = (16 << 20) + (64 << 10);
/// The highest limit that can be configured for the size of a published batch. The messages take more bytes in the
/// frame than in the request. In the worst case a header without a value takes 7 bytes instead of 5.
pub(crate) const BATCH_BYTES_CEILING: u32 = 8 << 20;
const _: () = assert!((BATCH_BYTES_CEILING / 2 * 3) as usize + PREFIX_BYTES + 4 + 12 < LENGTH_MAX as usize);
/// How many bytes a stored message takes in addition to its value, key and headers.
pub const OVERHEAD_BYTES: usize = HEADER_BYTES + PREFIX_BYTES;
/// The largest lag. It means "this or more", so it is no evidence (see [`Frame::evidence`]).
pub(crate) const LAG_SATURATED: u32 = u32::MAX;

/// The id of a log: 16 random bytes.
pub type LogId = [u8; 16];

/// The start value of all checksums of a segment: the low 32 bits of SipHash-2-4 of its base offset, with the log id as
/// the key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Salt(pub u32);

impl Salt {
    /// The salt of the segment of this log that begins at `base`.
    pub fn new(log_id: &LogId, base: u64) -> Salt {
        let mut hasher = SipHasher24::new_with_key(log_id);
        hasher.write(&base.to_be_bytes());
        Salt(hasher.finish() as u32)
    }

    /// The checksum of a frame with this header and payload.
    #[inline]
    pub fn checksum(self, length: u32, offset: u64, payload: &[u8]) -> u32 {
        let mut head = [0; 12];
        head[..4].copy_from_slice(&length.to_be_bytes());
        head[4..].copy_from_slice(&offset.to_be_bytes());
        crc32c::crc32c_append(crc32c::crc32c_append(self.0, &head), payload)
    }
}

/// A number that tells this log from all others. Clients may know it, because the log id and the salts can't be
/// computed from it. It has 53 bits, so it is exact in JSON.
pub fn log_number(log_id: &LogId) -> u64 {
    let mut hasher = SipHasher24::new_with_key(log_id);
    // A salt is never the hash of this text: a base offset has eight bytes.
    hasher.write(b"the number of a log");
    hasher.finish() >> 11
}

/// Why there is no valid frame with the expected offset at a position. The `RECOVERY` line prints these names.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Invalid {
    /// Fewer than 16 bytes left, and not all zero.
    ShortHeader,
    /// The length is outside the range of the format.
    BadLength,
    /// The payload would end after the end of the file.
    ShortPayload,
    /// The checksum is wrong.
    CrcMismatch,
    /// A complete frame, but with another offset.
    OffsetMismatch,
    /// A complete frame, but its kind or a flag is unknown to this version, or its content contradicts itself.
    UnknownKind,
}

impl Invalid {
    /// The word in the `RECOVERY` line.
    pub fn as_str(self) -> &'static str {
        match self {
            Invalid::ShortHeader => "short-header",
            Invalid::BadLength => "bad-length",
            Invalid::ShortPayload => "short-payload",
            Invalid::CrcMismatch => "crc-mismatch",
            Invalid::OffsetMismatch => "offset-mismatch",
            Invalid::UnknownKind => "unknown-kind",
        }
    }
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A complete, valid frame, borrowed from the bytes that contain it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Frame<'a> {
    /// The offset of its first message.
    pub offset: u64,
    /// How many offsets it takes, with those of its [gaps](Frame::removed_offsets).
    pub count: u64,
    /// `offset` minus the durable watermark at the time when the frame was built.
    pub lag: u32,
    /// What the frame is.
    pub kind: Kind,
    /// The complete payload, beginning with `lag`.
    pub payload: &'a [u8],
}

impl<'a> Frame<'a> {
    /// Its messages, each with its offset. `None` if it holds no messages, or if they can't be parsed. Those of a
    /// compressed batch can't: call [`Frame::unpack`] first.
    pub fn messages(&self) -> Option<impl Iterator<Item = (u64, Message<'a>)> + use<'a>> {
        let timestamp_ms = self.time_ms()?;
        let (one, batch) = match self.kind {
            Kind::Message => (Some((self.offset, Message::parse(self.payload)?)), None),
            _ => (None, Some(message::batched(self.plain_batch()?, timestamp_ms, self.offset)?)),
        };
        Some(one.into_iter().chain(batch.into_iter().flatten()))
    }

    /// Calls `visit` with each of its messages and their offsets, until that returns false, and returns whether it
    /// never did. `None`: as for [`Frame::messages`]. That iterator costs more than a small message.
    #[inline]
    pub(crate) fn visit_messages(&self, mut visit: impl FnMut(u64, Message<'a>) -> bool) -> Option<bool> {
        if !self.kind.is_batch() {
            return Some(visit(self.offset, Message::parse(self.payload)?));
        }
        message::visit_batched(self.plain_batch()?, self.stamped_ms(), self.offset, visit)
    }

    /// The number of messages and the entries of a batch that is not compressed.
    #[inline]
    pub(crate) fn plain_batch(&self) -> Option<&'a [u8]> {
        match self.kind {
            Kind::PlainBatch => self.payload.get(PREFIX_BYTES..),
            Kind::BatchWithGaps => self.payload.get(PREFIX_BYTES + Gaps::BYTES..),
            _ => None,
        }
    }

    /// `None` unless it is a batch from which compaction has removed messages.
    pub(crate) fn gaps(&self) -> Option<Gaps> {
        let mut value = self.payload.get(PREFIX_BYTES..)?;
        match self.kind {
            Kind::RecordBatch => Some(BatchHead::parse(value)?.gaps).filter(|gaps| gaps.offsets > 0),
            Kind::BatchWithGaps => Gaps::take(&mut value),
            _ => None,
        }
    }

    /// How many of its offsets have lost their messages: all of a run, and the gaps of a compacted batch.
    #[inline]
    pub fn removed_offsets(&self) -> u64 {
        match self.kind {
            Kind::LostRun | Kind::RemovedRun => self.count,
            Kind::RecordBatch | Kind::BatchWithGaps => self.gaps().map_or(0, |gaps| gaps.offsets.into()),
            _ => 0,
        }
    }

    /// The producer and the sequence that identify the publish: one message, or a whole batch.
    pub fn producer(&self) -> Option<(u64, u32)> {
        // Most messages have no producer, and need not be parsed.
        if self.kind == Kind::Message && self.payload[4] & HAS_PRODUCER == 0 {
            return None;
        }
        if self.kind == Kind::RecordBatch {
            return BatchHead::parse(self.payload.get(PREFIX_BYTES..)?)?.id();
        }
        self.messages()?.next()?.1.producer
    }

    /// That of its publish, if the id is a text.
    pub(crate) fn fingerprint(&self) -> Option<Fingerprint> {
        self.messages()?.next()?.1.fingerprint
    }

    /// How many bytes it takes in the file.
    pub fn size(&self) -> usize {
        HEADER_BYTES + self.payload.len()
    }

    /// The durable watermark at the time when the frame was built. It proves that everything below was durable then.
    /// `None` if the lag is saturated or larger than the offset.
    pub fn evidence(&self) -> Option<u64> {
        if self.lag == LAG_SATURATED { None } else { self.offset.checked_sub(u64::from(self.lag)) }
    }

    /// When its messages were accepted, in milliseconds since 1970. `None` if it holds no messages.
    pub fn time_ms(&self) -> Option<i64> {
        self.kind.has_messages().then(|| self.stamped_ms())
    }

    /// When the frame was built, whatever its kind, in milliseconds since 1970 (wall clock).
    pub fn stamped_ms(&self) -> i64 {
        i64::from_be_bytes(self.payload[5..PREFIX_BYTES].try_into().expect("eight bytes"))
    }
}

/// What [`decode`] finds at the beginning of the bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Decoded<'a> {
    /// A valid frame of a known kind. The caller must still check its offset.
    Frame(Frame<'a>),
    /// There may be a complete frame, but this many bytes are needed to decide.
    NeedBytes(usize),
    /// There is no valid frame.
    Invalid(Invalid),
}

/// The size of a frame with this header. `None` if the length is outside the range of the format.
pub fn frame_size(header: &[u8; HEADER_BYTES]) -> Option<usize> {
    let length = u32::from_be_bytes(header[..4].try_into().expect("four bytes"));
    (LENGTH_MIN..=LENGTH_MAX).contains(&length).then_some(HEADER_BYTES + length as usize)
}

/// The size and the offset of the frame at the beginning of `bytes`. Only for frames that this process has built,
/// because the checksum is not checked. `None` if there is no frame.
pub(crate) fn own(bytes: &[u8]) -> Option<(usize, u64)> {
    let header = bytes.first_chunk::<HEADER_BYTES>()?;
    Some((frame_size(header)?, u64::from_be_bytes(header[8..16].try_into().expect("eight bytes"))))
}

/// The frame at the beginning of `bytes`. Only for bytes that were decoded before, because the checksum is not checked
/// again. `None` if there is no frame.
pub(crate) fn decoded_before(bytes: &[u8]) -> Option<Frame<'_>> {
    let (size, offset) = own(bytes)?;
    outline(offset, bytes.get(HEADER_BYTES..size)?)
}

/// Decodes the frame at the beginning of `bytes`. Never panics, whatever the bytes are.
///
/// If the bytes end too early, the result is `NeedBytes`. At the end of a file the caller turns it into `ShortHeader`
/// or `ShortPayload`.
#[inline]
pub fn decode(bytes: &[u8], salt: Salt) -> Decoded<'_> {
    decode_with(bytes, Some(salt), message::is_batch)
}

/// The same for a caller that learns something from the check of a plain batch. `is_batch` must accept what
/// [`message::is_batch`] does. `salt` is `None` for a frame whose checksum was found right before.
#[inline]
pub(crate) fn decode_with(bytes: &[u8], salt: Option<Salt>, is_batch: impl FnOnce(&[u8]) -> bool) -> Decoded<'_> {
    let Some(header) = bytes.first_chunk::<HEADER_BYTES>() else {
        return Decoded::NeedBytes(HEADER_BYTES);
    };
    let Some(size) = frame_size(header) else {
        return Decoded::Invalid(Invalid::BadLength);
    };
    let Some(payload) = bytes.get(HEADER_BYTES..size) else {
        return Decoded::NeedBytes(size);
    };
    let checksum = u32::from_be_bytes(header[4..8].try_into().expect("four bytes"));
    let offset = u64::from_be_bytes(header[8..16].try_into().expect("eight bytes"));
    if salt.is_some_and(|salt| salt.checksum(payload.len() as u32, offset, payload) != checksum) {
        return Decoded::Invalid(Invalid::CrcMismatch);
    }
    match interpret_with(offset, payload, is_batch) {
        Some(frame) => Decoded::Frame(frame),
        None => Decoded::Invalid(Invalid::UnknownKind),
    }
}

/// Interprets a payload whose checksum is correct. `None` if a reader must refuse it.
///
/// This also checks the messages of a batch. So the count of a frame can be trusted, and [`Frame::messages`] finds no
/// contradiction later. Of a compressed batch it checks only the head.
pub fn interpret(offset: u64, payload: &[u8]) -> Option<Frame<'_>> {
    interpret_with(offset, payload, message::is_batch)
}

#[inline]
fn interpret_with(offset: u64, payload: &[u8], is_batch: impl FnOnce(&[u8]) -> bool) -> Option<Frame<'_>> {
    let frame = outline(offset, payload)?;
    match frame.kind {
        Kind::PlainBatch => is_batch(&payload[PREFIX_BYTES..]).then_some(frame),
        Kind::BatchWithGaps => message::check_batch_with_gaps(&payload[PREFIX_BYTES..]).map(|()| frame),
        _ => Some(frame),
    }
}

/// Does the same as [`interpret`], but does not check the messages of a batch.
///
/// The search after damage calls this at every position, before it compares the checksum. If it checked batches there,
/// the time for a message full of bytes that look like long batches would grow with the square of its length.
#[inline(always)]
pub(crate) fn outline(offset: u64, payload: &[u8]) -> Option<Frame<'_>> {
    let lag = u32::from_be_bytes(*payload.first_chunk()?);
    let kind_byte = *payload.get(4)?;
    let kind = Kind::from_byte(kind_byte)?;
    let value = payload.get(PREFIX_BYTES..)?;
    // Readers come here for each message, and most frames are of this kind.
    if kind == Kind::Message {
        return (offset < u64::MAX).then_some(Frame { offset, count: 1, lag, kind, payload });
    }
    let count = match kind {
        Kind::Message | Kind::QueueOperation => 1,
        Kind::LostRun | Kind::RemovedRun => u64::from_be_bytes(value.try_into().ok()?),
        // A batch has no flags: its messages have their own.
        Kind::PlainBatch | Kind::RecordBatch | Kind::BatchWithGaps if kind_byte != kind as u8 => return None,
        Kind::PlainBatch => u64::from(u32::from_be_bytes(*value.first_chunk()?)),
        Kind::Padding => 0,
        Kind::RecordBatch | Kind::BatchWithGaps => count_with_gaps(kind, value)?,
    };
    // Refuse a count of 0, and offsets that are too large for a u64.
    if (count == 0 && kind != Kind::Padding) || offset.checked_add(count).is_none() {
        return None;
    }
    Some(Frame { offset, count, lag, kind, payload })
}

/// How many offsets a batch takes whose kind allows gaps.
#[inline(never)]
fn count_with_gaps(kind: Kind, mut value: &[u8]) -> Option<u64> {
    let (gaps, messages) = match kind {
        Kind::RecordBatch => BatchHead::parse(value).map(|head| (head.gaps, head.count))?,
        Kind::BatchWithGaps => (Gaps::take(&mut value)?, u32::from_be_bytes(*value.first_chunk()?)),
        _ => return None,
    };
    messages.checked_add(gaps.offsets).map(u64::from)
}

/// Appends a frame to `out`. The function `body` appends everything after the 13-byte prefix.
///
/// `durable` is the current durable watermark, from which the lag is computed. The lag is at most `LAG_SATURATED`.
pub fn encode(
    out: &mut Vec<u8>,
    salt: Salt,
    offset: u64,
    durable: u64,
    kind_byte: u8,
    timestamp_ms: i64,
    body: impl FnOnce(&mut Vec<u8>),
) {
    let start = out.len();
    out.extend_from_slice(&[0; 8]);
    out.extend_from_slice(&offset.to_be_bytes());
    let lag = u32::try_from(offset.saturating_sub(durable)).unwrap_or(LAG_SATURATED);
    out.extend_from_slice(&lag.to_be_bytes());
    out.push(kind_byte);
    out.extend_from_slice(&timestamp_ms.to_be_bytes());
    body(out);
    let length = (out.len() - start - HEADER_BYTES) as u32;
    // For a moment the length stands in the place of the checksum. Then one call covers all that `Salt::checksum` does.
    out[start + 4..start + 8].copy_from_slice(&length.to_be_bytes());
    let crc = crc32c::crc32c_append(salt.0, &out[start + 4..]);
    out[start..start + 4].copy_from_slice(&length.to_be_bytes());
    out[start + 4..start + 8].copy_from_slice(&crc.to_be_bytes());
}

/// Appends a frame with an existing payload. `salt` is that of the segment that the frame is written to.
pub fn seal(out: &mut Vec<u8>, salt: Salt, offset: u64, payload: &[u8]) {
    let length = payload.len() as u32;
    out.extend_from_slice(&length.to_be_bytes());
    out.extend_from_slice(&salt.checksum(length, offset, payload).to_be_bytes());
    out.extend_from_slice(&offset.to_be_bytes());
    out.extend_from_slice(payload);
}

/// The smallest padding frame.
pub const PADDING_BYTES_MIN: u64 = HEADER_BYTES as u64 + LENGTH_MIN as u64;

/// How many bytes of padding are needed if the frames end at `position` before a force: 0, or enough for a complete
/// frame.
pub(crate) fn padding_bytes(position: u64, pad_forces: u32) -> u64 {
    let unit = u64::from(pad_forces);
    if unit == 0 || position.is_multiple_of(unit) {
        return 0;
    }
    let gap = unit - position % unit;
    if gap >= PADDING_BYTES_MIN { gap } else { gap + unit }
}

/// Appends a padding frame of exactly `size` bytes (from `padding_bytes`).
pub fn encode_padding(out: &mut Vec<u8>, salt: Salt, offset: u64, durable: u64, timestamp_ms: i64, size: u64) {
    let fill = size as usize - OVERHEAD_BYTES;
    encode(out, salt, offset, durable, Kind::Padding as u8, timestamp_ms, |out| out.resize(out.len() + fill, 0));
}
#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::kind::{HAS_FIELDS, HAS_HEADERS, HAS_KEY, HAS_PRODUCER};
    use crate::format::message::{Head, Message};
    use proptest::prelude::*;

    const LOG_ID: LogId = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15];

    /// The fourth message of a log, published when only the first was durable, with the key `k1`, the header `type: a`
    /// and the value `hello`. These bytes were computed by other code than this.
    #[rustfmt::skip]
    const WORKED_FRAME: [u8; 53] = [
        0x00, 0x00, 0x00, 0x25,                         // length: 37
        0x38, 0x15, 0x4e, 0xa7,                         // crc32c, from the salt a07681a7
        0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x03, // offset: 3
        0x00, 0x00, 0x00, 0x02,                         // lag: 2, so everything below 1 was durable
        0x60,                                           // kind: a message with key and headers
        0x00, 0x00, 0x01, 0x8b, 0xcf, 0xe5, 0x68, 0x00, // timestamp: 1700000000000
        0x00, 0x00, 0x00, 0x02, 0x6b, 0x31,             // key: 2 bytes, "k1"
        0x00, 0x01,                                     // headers: 1
        0x00, 0x04, 0x74, 0x79, 0x70, 0x65,             // name: 4 bytes, "type"
        0x00, 0x00, 0x00, 0x01, 0x61,                   // value: 1 byte, "a"
        0x68, 0x65, 0x6c, 0x6c, 0x6f,                   // value: "hello"
    ];

    /// Imported messages are recognised by this number, so it must never change. It was computed by other code than
    /// this.
    #[test]
    fn the_number_of_a_log_stays() {
        assert_eq!(log_number(&LOG_ID), 2_398_305_463_171_513);
    }

    #[test]
    fn the_worked_frame_of_the_documentation() {
        let salt = Salt::new(&LOG_ID, 0);
        assert_eq!(salt, Salt(0xa076_81a7));
        let headers = [(b"type".to_vec(), b"a".to_vec())];
        let head = Head { key: Some(b"k1"), headers: &headers, ..Head::default() };
        let mut out = Vec::new();
        encode(&mut out, salt, 3, 1, head.kind_byte(), 1_700_000_000_000, |out| {
            head.encode(out);
            out.extend_from_slice(b"hello");
        });
        assert_eq!(out, WORKED_FRAME);

        let Decoded::Frame(frame) = decode(&WORKED_FRAME, salt) else { panic!("not a frame") };
        assert_eq!((frame.offset, frame.count, frame.lag, frame.kind), (3, 1, 2, Kind::Message));
        assert_eq!((frame.evidence(), frame.size()), (Some(1), WORKED_FRAME.len()));
        let message = Message::parse(frame.payload).expect("a message");
        assert_eq!(
            (message.timestamp_ms, message.key, message.value),
            (1_700_000_000_000, Some(&b"k1"[..]), &b"hello"[..])
        );
        assert!(message.headers().eq([(&b"type"[..], &b"a"[..])]));
    }

    #[test]
    fn a_payload_advances_by_what_its_kind_says() {
        let count = |offset: u64, kind_byte: u8, value: &[u8]| {
            let payload = [&[0, 0, 0, 0, kind_byte, 0, 0, 0, 0, 0, 0, 0, 0], value].concat();
            interpret(offset, &payload).map(|frame| frame.count)
        };
        for (kind_byte, value, expected) in [
            (0, &b"x"[..], Some(1)),
            (HAS_KEY | HAS_HEADERS | HAS_PRODUCER | HAS_FIELDS, b"x", Some(1)),
            (1, &[0, 0, 0, 0, 0, 0, 0, 7], Some(7)),
            (2, &[0, 0, 0, 1, 0, 0, 0, 0], Some(1 << 32)),
            (1, &[0, 0, 0, 0, 0, 0, 0, 0], None),
            (2, &[0, 0, 0, 0, 0, 0, 7], None),
            (2, &[0, 0, 0, 0, 0, 0, 0, 7, 0], None),
            (3, b"x", Some(1)),
            (4, &[0, 0, 0, 2, 0, 0, 0, 2, 0, b'a', 0, 0, 0, 3, 0, b'b', b'c'], Some(2)),
            // No message, half a count, a missing message, bytes after the last message.
            (4, &[0, 0, 0, 0], None),
            (4, &[0, 0, 0, 0, 9], None),
            (4, &[0, 0, 3], None),
            (4, &[0, 0, 0, 2, 0, 0, 0, 2, 0, b'a'], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 2, 0, b'a', 0], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 2, 0, b'a', 0, 0, 0, 2, 0, b'b'], None),
            (4, &[255, 255, 255, 255, 0, 0, 0, 2, 0, b'a'], None),
            // A message that is longer than the rest, without a value, of another kind, with an unknown field, with
            // half a producer.
            (4, &[0, 0, 0, 1, 0, 0, 0, 3, 0, b'a'], None),
            (4, &[0, 0, 0, 1, 255, 255, 255, 255, 0, b'a'], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 0], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 1, 0], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 2, 4, b'a'], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 2, 5, b'a'], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 5, 0x80, 1, 9, 0, b'a'], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 2, 0x10, b'a'], None),
            (4, &[0, 0, 0, 1, 0, 0, 0, 14, 0x10, 0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 1, b'a'], Some(1)),
            // A flag on the batch itself.
            (4 | HAS_PRODUCER, &[0, 0, 0, 1, 0, 0, 0, 2, 0, b'a'], None),
            (5, &[0], Some(0)),
            (6, b"x", None),
            (7, b"x", None),
            // Three offsets in gaps. Then an entry with more than these, an unknown flag, and no message.
            (7, &[0, 0, 0, 3, 1, 0, 0, 0, 1, 0, 0, 0, 0, 2, 0, 0, 0, 2, 0, b'a'], Some(4)),
            (7, &[0, 0, 0, 3, 1, 0, 0, 0, 1, 0, 0, 0, 0, 4, 0, 0, 0, 2, 0, b'a'], None),
            (7, &[0, 0, 0, 3, 2, 0, 0, 0, 1, 0, 0, 0, 2, 0, b'a'], None),
            (7, &[0, 0, 0, 3, 0, 0, 0, 0, 0], None),
            (15, b"x", None),
        ] {
            assert_eq!(count(0, kind_byte, value), expected, "kind byte {kind_byte:#x}, value {value:?}");
        }
        assert_eq!(count(u64::MAX - 7, 1, &[0, 0, 0, 0, 0, 0, 0, 7]), Some(7));
        assert_eq!(count(u64::MAX - 6, 1, &[0, 0, 0, 0, 0, 0, 0, 7]), None);
        assert_eq!(count(u64::MAX, 0, b"x"), None);
    }

    #[test]
    fn a_length_outside_the_format_is_no_frame_and_is_not_waited_for() {
        let header = |length: u32| {
            let mut header = [0; HEADER_BYTES];
            header[..4].copy_from_slice(&length.to_be_bytes());
            header
        };
        for (length, expected) in [
            (0, Decoded::Invalid(Invalid::BadLength)),
            (LENGTH_MIN - 1, Decoded::Invalid(Invalid::BadLength)),
            (LENGTH_MIN, Decoded::NeedBytes(HEADER_BYTES + LENGTH_MIN as usize)),
            (LENGTH_MAX, Decoded::NeedBytes(HEADER_BYTES + LENGTH_MAX as usize)),
            (LENGTH_MAX + 1, Decoded::Invalid(Invalid::BadLength)),
            (u32::MAX, Decoded::Invalid(Invalid::BadLength)),
        ] {
            assert_eq!(decode(&header(length), Salt(0)), expected, "{length}");
        }
        assert_eq!((LENGTH_MIN, LENGTH_MAX, PADDING_BYTES_MIN), (14, 16_842_752, 30));
        assert_eq!(alloc::format!("{}", Invalid::BadLength), "bad-length");
    }

    #[test]
    fn a_lag_is_evidence_unless_it_is_saturated() {
        let evidence = |offset: u64, durable: u64| {
            let mut out = Vec::new();
            encode(&mut out, Salt(1), offset, durable, 0, 0, |out| out.push(b'x'));
            match decode(&out, Salt(1)) {
                Decoded::Frame(frame) => frame.evidence(),
                other => panic!("{other:?}"),
            }
        };
        let saturated = u64::from(LAG_SATURATED);
        assert_eq!(evidence(10, 10), Some(10));
        assert_eq!(evidence(10, 0), Some(0));
        assert_eq!(evidence(saturated + 4, 5), Some(5));
        assert_eq!(evidence(saturated + 5, 5), None);
        assert_eq!(evidence(u64::MAX - 1, 0), None);
        // A lag that reaches below offset 0 proves nothing.
        assert_eq!(
            interpret(1, &[0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, b'x']).map(|frame| frame.evidence()),
            Some(None)
        );
    }

    /// Any frame with one message.
    fn frame() -> impl Strategy<Value = (Salt, u64, u64, Vec<u8>, Vec<u8>)> {
        (any::<u32>(), 0..u64::MAX, any::<u64>(), prop::collection::vec(any::<u8>(), 1..300), any::<i64>()).prop_map(
            |(salt, offset, durable, value, time)| {
                let salt = Salt(salt);
                let mut bytes = Vec::new();
                encode(&mut bytes, salt, offset, durable, 0, time, |out| out.extend_from_slice(&value));
                (salt, offset, durable, value, bytes)
            },
        )
    }

    proptest! {
        #[test]
        fn what_was_encoded_is_decoded((salt, offset, durable, value, bytes) in frame(), behind: Vec<u8>) {
            let stream = [&bytes[..], &behind].concat();
            let Decoded::Frame(frame) = decode(&stream, salt) else { panic!("not a frame") };
            prop_assert_eq!((frame.offset, frame.count), (offset, 1));
            prop_assert_eq!((frame.kind, frame.size()), (Kind::Message, bytes.len()));
            prop_assert_eq!(&frame.payload[PREFIX_BYTES..], &value[..]);
            if let Some(evidence) = frame.evidence() {
                prop_assert_eq!(evidence, durable.min(offset));
            }
        }

        /// A cut frame is never accepted, and the result says how many bytes are needed.
        #[test]
        fn a_cut_frame_asks_for_the_rest((salt, _, _, _, bytes) in frame(), cut: prop::sample::Index) {
            let cut = cut.index(bytes.len());
            let needed = if cut < HEADER_BYTES { HEADER_BYTES } else { bytes.len() };
            prop_assert_eq!(decode(&bytes[..cut], salt), Decoded::NeedBytes(needed));
        }

        #[test]
        fn a_flipped_bit_is_noticed((salt, .., mut bytes) in frame(), place: prop::sample::Index, bit in 0_u32..8) {
            let place = place.index(bytes.len());
            bytes[place] ^= 1_u8 << bit;
            prop_assert!(!matches!(decode(&bytes, salt), Decoded::Frame(_)));
        }

        /// So a frame inside a payload, or in a segment from another log, is not accepted.
        #[test]
        fn another_salt_is_noticed((salt, _, _, _, bytes) in frame(), other: u32) {
            prop_assume!(Salt(other) != salt);
            prop_assert_eq!(decode(&bytes, Salt(other)), Decoded::Invalid(Invalid::CrcMismatch));
        }

        #[test]
        fn any_bytes_are_decoded_without_a_panic(mut bytes: Vec<u8>, salt: u32, length in 0_u32..200, plausible: bool) {
            if plausible && bytes.len() >= 4 {
                bytes[..4].copy_from_slice(&length.to_be_bytes());
            }
            if let Decoded::Frame(frame) = decode(&bytes, Salt(salt)) {
                prop_assert!(frame.size() <= bytes.len());
            }
            let _ = interpret(u64::from(salt), &bytes);
        }

        /// Also if the gap before the end of the unit is too small for a frame.
        #[test]
        fn padding_is_a_whole_frame_that_ends_on_the_unit(position in 0_u64..1 << 40, exponent in 9_u32..=14) {
            let unit = 1_u32 << exponent;
            let padding = padding_bytes(position, unit);
            prop_assert_eq!((position + padding) % u64::from(unit), 0);
            prop_assert!(padding == 0 || (PADDING_BYTES_MIN..u64::from(unit) + PADDING_BYTES_MIN).contains(&padding));
            prop_assert_eq!(padding_bytes(position, 0), 0);
            if padding > 0 {
                let mut out = Vec::new();
                encode_padding(&mut out, Salt(7), 5, 5, 0, padding);
                prop_assert_eq!(out.len() as u64, padding);
                let Decoded::Frame(frame) = decode(&out, Salt(7)) else { panic!("not a frame") };
                prop_assert_eq!((frame.kind, frame.count, frame.offset), (Kind::Padding, 0, 5));
            }
        }
    }

    #[test]
    fn every_gap_before_a_unit_is_padded() {
        for position in 0..=1024 {
            let padding = padding_bytes(position, 512);
            assert!(padding == 0 || padding >= 30, "{position}: {padding}");
            assert_eq!((position + padding) % 512, 0);
        }
    }

    #[test]
    fn salts_differ_by_log_and_by_segment() {
        let salts = [Salt::new(&LOG_ID, 0), Salt::new(&LOG_ID, 1), Salt::new(&[7; 16], 0)];
        assert!(salts[0] != salts[1] && salts[0] != salts[2] && salts[1] != salts[2]);
    }
}
