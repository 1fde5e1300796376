//! The frame: length, checksum, offset and payload. docs/file-format.md describes the bytes, and
//! `tests/tests/golden_format.rs` compares that page with this code.

use super::compression::Decoders;
use super::message::Message;
use super::record_batch::RecordBatch;
use super::transaction::{Marker, TransactionKey};
use crate::engine::format::frame as engine;
use alloc::vec::Vec;

pub use super::kind::{Kind, KindV2};
pub use crate::engine::format::frame::{
    BATCH_BYTES_CEILING, HEADER_BYTES, Invalid, LAG_SATURATED, LENGTH_MAX, LENGTH_MIN, LogId, OVERHEAD_BYTES,
    PADDING_BYTES_MIN, PREFIX_BYTES, Salt, encode, encode_padding, frame_size, log_number, padding_bytes, seal,
};
pub use crate::engine::settings::PAYLOAD_BYTES_CEILING;

/// A complete, valid frame, borrowed from the bytes that contain it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Frame<'a> {
    /// The offset of its first message.
    pub offset: u64,
    /// How many offsets it takes, with those of its [gaps](Frame::removed_offsets).
    pub count: u64,
    /// `offset` minus the durable watermark at the time when the frame was built.
    pub lag: u32,
    /// What the frame is. For an added kind, the one that stands for it: see [`Frame::kind_v2`].
    pub kind: Kind,
    /// The complete payload, beginning with `lag`.
    pub payload: &'a [u8],
}

impl<'a> Frame<'a> {
    /// What the frame is, also if its kind is an added one. That decides how its payload is laid out.
    #[inline]
    pub fn kind_v2(&self) -> KindV2 {
        match self.to_engine().kind {
            engine::Kind::RecordBatch => KindV2::RecordBatch,
            engine::Kind::BatchWithGaps => KindV2::BatchWithGaps,
            _ => KindV2::V1(self.kind),
        }
    }

    /// Its messages, each with its offset. `None` if it holds no messages, or if they can't be parsed. Those of a
    /// compressed batch can't: call [`Frame::unpack`] first.
    pub fn messages(&self) -> Option<impl Iterator<Item = (u64, Message<'a>)> + use<'a>> {
        self.to_engine().messages()
    }

    /// Calls `visit` with each of its messages and their offsets, until that returns false, and returns whether it
    /// never did. `None`: as for [`Frame::messages`]. That iterator costs more than a small message.
    #[inline]
    pub fn visit_messages(&self, visit: impl FnMut(u64, Message<'a>) -> bool) -> Option<bool> {
        self.to_engine().visit_messages(visit)
    }

    /// How many of its offsets have lost their messages: all of a run, and the gaps of a compacted batch.
    #[inline]
    pub fn removed_offsets(&self) -> u64 {
        self.to_engine().removed_offsets()
    }

    /// The producer and the sequence that identify the publish: one message, or a whole batch.
    pub fn producer(&self) -> Option<(u64, u32)> {
        self.to_engine().producer()
    }

    /// How many bytes it takes in the file.
    pub fn size(&self) -> usize {
        self.to_engine().size()
    }

    /// The durable watermark at the time when the frame was built. It proves that everything below was durable then.
    /// `None` if the lag is saturated or larger than the offset.
    pub fn evidence(&self) -> Option<u64> {
        self.to_engine().evidence()
    }

    /// When its messages were accepted, in milliseconds since 1970. `None` if it holds no messages.
    pub fn time_ms(&self) -> Option<i64> {
        self.to_engine().time_ms()
    }

    /// When the frame was built, whatever its kind, in milliseconds since 1970 (wall clock).
    pub fn stamped_ms(&self) -> i64 {
        self.to_engine().stamped_ms()
    }

    /// Whether it is a run that stands only for markers and aborted records of transactions. That is no gap.
    pub fn is_run_without_messages(&self) -> bool {
        self.to_engine().is_run_without_messages()
    }

    /// Whether it has the records or the marker of a [transaction](super::transaction). This parses nothing.
    #[inline]
    pub fn is_transactional(&self) -> bool {
        self.to_engine().is_transactional()
    }

    /// Its head and its compressed records, if it is of the kind [`KindV2::RecordBatch`].
    #[inline]
    pub fn record_batch(&self) -> Option<RecordBatch<'a>> {
        self.to_engine().record_batch()
    }

    /// The transaction whose records or marker it has.
    pub fn transaction(&self) -> Option<TransactionKey> {
        self.to_engine().transaction()
    }

    /// `None`: it has a producer's records.
    pub fn marker(&self) -> Option<Marker> {
        self.to_engine().marker()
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
        self.to_engine().unpack(buffer, decoders).map(Frame::from_engine)
    }

    #[inline]
    pub(crate) fn from_engine(frame: engine::Frame<'a>) -> Frame<'a> {
        let engine::Frame { offset, count, lag, kind, payload } = frame;
        Frame { offset, count, lag, kind: Kind::from_engine(kind), payload }
    }

    #[inline]
    pub(crate) fn to_engine(self) -> engine::Frame<'a> {
        let Frame { offset, count, lag, kind, payload } = self;
        // Only the payload can tell of a kind that is not in the closed set.
        let added = payload.get(4).copied().filter(|byte| Kind::from_byte(*byte).is_none());
        let kind = added.and_then(engine::Kind::from_byte).unwrap_or(kind.to_engine());
        engine::Frame { offset, count, lag, kind, payload }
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

/// Decodes the frame at the beginning of `bytes`. Never panics, whatever the bytes are.
///
/// If the bytes end too early, the result is `NeedBytes`. At the end of a file the caller turns it into `ShortHeader`
/// or `ShortPayload`.
#[inline]
pub fn decode(bytes: &[u8], salt: Salt) -> Decoded<'_> {
    match engine::decode(bytes, salt) {
        engine::Decoded::Frame(frame) => Decoded::Frame(Frame::from_engine(frame)),
        engine::Decoded::NeedBytes(needed) => Decoded::NeedBytes(needed),
        engine::Decoded::Invalid(invalid) => Decoded::Invalid(invalid),
    }
}

/// Interprets a payload whose checksum is correct. `None` if a reader must refuse it.
///
/// This also checks the messages of a batch. So the count of a frame can be trusted, and [`Frame::messages`] finds no
/// contradiction later. Of a compressed batch it checks only the head.
pub fn interpret(offset: u64, payload: &[u8]) -> Option<Frame<'_>> {
    engine::interpret(offset, payload).map(Frame::from_engine)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_survives_the_released_frame() {
        for byte in 0..=u8::MAX {
            let Some(kind) = engine::Kind::from_byte(byte) else { continue };
            let frame = engine::Frame { offset: 1, count: 2, lag: 3, kind, payload: &[0, 0, 0, 3, byte] };
            let released = Frame::from_engine(frame);
            assert_eq!(released.to_engine(), frame);
            let expected = match Kind::from_byte(byte) {
                Some(closed) => (closed, KindV2::V1(closed)),
                None if byte & 0x0f == 6 => (Kind::Batch, KindV2::RecordBatch),
                None => (Kind::Batch, KindV2::BatchWithGaps),
            };
            assert_eq!((released.kind, released.kind_v2()), expected);
        }
    }
}
