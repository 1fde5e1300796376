//! What packing and compaction note in a segment beside its messages. A version that knows nothing of it reads the same
//! messages.

use super::frame::{self, Frame, Kind, LAG_SATURATED, PREFIX_BYTES, Salt};
use super::layout;
use super::record_batch::flag;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// The first byte of a stamp's value. Other padding has only zeros.
const STAMP: u8 = 1;

/// The size of the frame of a run.
pub(crate) const RUN_BYTES: u64 = (frame::HEADER_BYTES + PREFIX_BYTES + size_of::<u64>()) as u64;

/// The temporary name that each segment of the log in `dir` gets when a merge removes it.
pub(crate) fn merged(dir: &str) -> String {
    layout::tmp(&format!("{}/merged", layout::log(dir)))
}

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

/// Consecutive offsets whose messages were removed.
pub(crate) struct RemovedRun {
    pub(crate) offsets: Range<u64>,
    /// One of them may have been the last tombstone of its key.
    pub(crate) may_hide_tombstone: bool,
}

impl RemovedRun {
    /// `None`: the frame is something else.
    pub(crate) fn of(frame: &Frame<'_>) -> Option<RemovedRun> {
        let (offsets, may_hide_tombstone) = (frame.offset..frame.offset + frame.count, frame.lag != LAG_SATURATED);
        (frame.kind == Kind::RemovedRun).then_some(RemovedRun { offsets, may_hide_tombstone })
    }

    /// The payload of its frame. The lag says what it may hide, because every version copies that with the run, and
    /// earlier versions write 0 for any run.
    pub(crate) fn payload(&self, wall_ms: i64) -> Vec<u8> {
        let lag = if self.may_hide_tombstone { 0 } else { LAG_SATURATED };
        let count = self.offsets.end - self.offsets.start;
        [&lag.to_be_bytes()[..], &[Kind::RemovedRun as u8], &wall_ms.to_be_bytes(), &count.to_be_bytes()].concat()
    }
}

/// Whether compaction can concern a message of this frame.
pub(crate) fn has_key(frame: &Frame<'_>) -> bool {
    match frame.record_batch() {
        Some(batch) => batch.head.has(flag::HAS_KEY),
        None => frame.visit_messages(|_, message| message.key.is_none()) == Some(false),
    }
}

/// Whether a message of this frame has a key and a null value.
pub(crate) fn has_tombstone(frame: &Frame<'_>) -> bool {
    match frame.record_batch() {
        Some(batch) => batch.head.has(flag::HAS_TOMBSTONE),
        None => frame.visit_messages(|_, message| !message.is_null() || message.key.is_none()) == Some(false),
    }
}
