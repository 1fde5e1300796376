//! What packing and compaction note in a segment beside its messages. A version that knows nothing of it reads the same messages.

use super::frame::{self, Frame, Kind, PREFIX_BYTES, Salt};
use alloc::vec::Vec;

/// The first byte of a stamp's value. Other padding has only zeros.
const STAMP: u8 = 1;

/// Padding that tells the age of the tombstones after it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Stamp {
    /// They have had no older value since this time, in milliseconds since 1970.
    pub(crate) since_ms: i64,
    /// It holds below this offset, and up to the next stamp.
    pub(crate) end: u64,
}

impl Stamp {
    /// `None`: the frame is something else.
    pub(crate) fn of(frame: &Frame<'_>) -> Option<Stamp> {
        let end = frame.payload[PREFIX_BYTES..].strip_prefix(&[STAMP]).filter(|_| frame.kind == Kind::Padding)?;
        Some(Stamp { since_ms: frame.stamped_ms(), end: u64::from_be_bytes(end.try_into().ok()?) })
    }

    /// Appends its frame. `offset` is that of the next one.
    pub(crate) fn encode(self, out: &mut Vec<u8>, salt: Salt, offset: u64) {
        frame::encode(out, salt, offset, offset, Kind::Padding as u8, self.since_ms, |out| {
            out.push(STAMP);
            out.extend_from_slice(&self.end.to_be_bytes());
        });
    }
}
