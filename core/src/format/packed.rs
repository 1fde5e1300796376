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

/// The lags of runs that stand for frames of transactions: for nothing else, also for messages, and also for a
/// tombstone.
const LAG_NO_MESSAGES: u32 = LAG_SATURATED - 1;
const LAG_MARKER: u32 = LAG_SATURATED - 2;
const LAG_MARKER_AND_TOMBSTONE: u32 = LAG_SATURATED - 3;

/// The size of the frame of a run.
pub(crate) const RUN_BYTES: u64 = (frame::HEADER_BYTES + PREFIX_BYTES + size_of::<u64>()) as u64;

/// The temporary name that each segment of the log in `dir` gets when a merge removes it.
pub(crate) fn merged(dir: &str) -> String {
    layout::tmp(&format!("{}/merged", layout::log(dir)))
}

/// Padding that tells the age of the tombstones after it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct TombstoneStamp {
    /// They have had no older value since this time, in milliseconds since 1970.
    pub(crate) since_ms: i64,
    /// It holds below this offset, and up to the next stamp.
    pub(crate) end: u64,
}

impl TombstoneStamp {
    /// `None`: the frame is something else.
    pub(crate) fn of(frame: &Frame<'_>) -> Option<TombstoneStamp> {
        let end = frame.payload[PREFIX_BYTES..].strip_prefix(&[STAMP]).filter(|_| frame.kind == Kind::Padding)?;
        Some(TombstoneStamp { since_ms: frame.stamped_ms(), end: u64::from_be_bytes(end.try_into().ok()?) })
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
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct RemovedRun {
    pub(crate) offsets: Range<u64>,
    /// One of them may have been the last tombstone of its key.
    pub(crate) may_hide_tombstone: bool,
    /// One of them may have been the marker of a transaction.
    pub(crate) may_hide_marker: bool,
    /// Otherwise they were only markers and aborted records, so a reader has missed nothing.
    pub(crate) has_messages: bool,
}

impl RemovedRun {
    pub(crate) fn of_messages(offsets: Range<u64>, may_hide_tombstone: bool) -> RemovedRun {
        RemovedRun { offsets, may_hide_tombstone, may_hide_marker: false, has_messages: true }
    }

    /// For a marker, or for aborted records.
    pub(crate) fn without_messages(offsets: Range<u64>) -> RemovedRun {
        RemovedRun { offsets, may_hide_tombstone: false, may_hide_marker: true, has_messages: false }
    }

    /// `None`: the frame is something else.
    pub(crate) fn of(frame: &Frame<'_>) -> Option<RemovedRun> {
        if frame.kind != Kind::RemovedRun {
            return None;
        }
        Some(RemovedRun {
            offsets: frame.offset..frame.offset + frame.count,
            may_hide_tombstone: !matches!(frame.lag, LAG_SATURATED | LAG_NO_MESSAGES | LAG_MARKER),
            may_hide_marker: matches!(frame.lag, LAG_NO_MESSAGES | LAG_MARKER | LAG_MARKER_AND_TOMBSTONE),
            has_messages: frame.lag != LAG_NO_MESSAGES,
        })
    }

    /// Adds the run that begins at its end.
    pub(crate) fn join(&mut self, next: &RemovedRun) {
        self.offsets.end = next.offsets.end;
        self.may_hide_tombstone |= next.may_hide_tombstone;
        self.may_hide_marker |= next.may_hide_marker;
        self.has_messages |= next.has_messages;
    }

    /// The payload of its frame. The lag says what it may hide, because every version copies that with the run, and
    /// earlier versions write 0 for any run.
    pub(crate) fn payload(&self, wall_ms: i64) -> Vec<u8> {
        let lag = match (self.may_hide_marker, self.may_hide_tombstone) {
            _ if !self.has_messages => LAG_NO_MESSAGES,
            (true, true) => LAG_MARKER_AND_TOMBSTONE,
            (true, false) => LAG_MARKER,
            (false, true) => 0,
            (false, false) => LAG_SATURATED,
        };
        let count = self.offsets.end - self.offsets.start;
        [&lag.to_be_bytes()[..], &[Kind::RemovedRun as u8], &wall_ms.to_be_bytes(), &count.to_be_bytes()].concat()
    }
}

impl Frame<'_> {
    /// Whether it is a run that stands only for markers and aborted records of transactions. That is no gap.
    pub fn is_run_without_messages(&self) -> bool {
        RemovedRun::of(self).is_some_and(|run| !run.has_messages)
    }
}

/// The payload of these committed records when they are *settled*: they name no transaction, and so need no marker.
/// `None`: the frame has no records of a transaction.
pub(crate) fn settled_payload(frame: &Frame<'_>) -> Option<Vec<u8>> {
    let mut payload = frame.payload_without_transaction()?;
    payload[..size_of::<u32>()].copy_from_slice(&LAG_SATURATED.to_be_bytes());
    Some(payload)
}

/// Whether it has settled records. The lag says so, because every piece of the frame keeps that.
pub(crate) fn is_settled(frame: &Frame<'_>) -> bool {
    frame.kind.is_batch() && frame.lag == LAG_SATURATED && !frame.is_transactional()
}

/// Whether it has records that depend on a marker.
pub(crate) fn needs_marker(frame: &Frame<'_>) -> bool {
    frame.is_transactional() && frame.marker().is_none()
}

/// Whether it is a run or has a gap that may stand for the last tombstone of a key.
pub(crate) fn may_hide_tombstone(frame: &Frame<'_>) -> bool {
    match RemovedRun::of(frame) {
        Some(run) => run.may_hide_tombstone,
        None => frame.gaps().is_some_and(|gaps| gaps.may_hide_tombstone),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joined_runs_still_say_what_each_may_hide() {
        let kinds = |offsets: Range<u64>| {
            let of_messages = |may_hide_tombstone| RemovedRun::of_messages(offsets.clone(), may_hide_tombstone);
            [of_messages(false), of_messages(true), RemovedRun::without_messages(offsets.clone())]
        };
        for second in kinds(7..9) {
            for mut run in kinds(5..7) {
                let has_messages = run.has_messages || second.has_messages;
                run.join(&second);
                let payload = run.payload(0);
                let frame = frame::outline(5, &payload).expect("a frame");
                assert_eq!((frame.count, frame.is_run_without_messages()), (4, !has_messages));
                assert_eq!(RemovedRun::of(&frame), Some(run));
            }
        }
    }
}
