//! Walks over the frames of a segment that can be packed or removed at the same time.

use super::{LogHandle, Segment};
use crate::budget::meter;
use crate::effect::FileId;
use crate::format::frame::{self, Decoded, Frame, Salt};
use crate::format::message::Totals;
use crate::io::{Io, IoResult};
use alloc::boxed::Box;
use alloc::vec::Vec;
use bytes::Bytes;

pub(super) const READ_BYTES_MIN: u64 = 4 << 10;
pub(super) const READ_BYTES_MAX: u64 = 1 << 20;

/// Identifies a segment until it is packed or healed, which moves its frames.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct SegmentVersion {
    pub(crate) base: u64,
    /// How many offsets packing has removed.
    pub(crate) removed: u64,
    pub(crate) heals: u32,
}

impl SegmentVersion {
    pub(super) fn of(segment: &Segment) -> SegmentVersion {
        SegmentVersion { base: segment.base, removed: segment.removed, heals: segment.heals }
    }
}

/// A place in a segment file.
#[derive(Clone, Copy)]
pub(super) struct SegmentPosition {
    pub(super) origin: SegmentVersion,
    pub(super) file: FileId,
    pub(super) salt: Salt,
    pub(super) position: u64,
    /// Where the segment's frames end.
    pub(super) end: u64,
}

impl SegmentPosition {
    pub(super) fn new(segment: &Segment, position: u64) -> SegmentPosition {
        let Segment { file, salt, end, .. } = *segment;
        SegmentPosition { origin: SegmentVersion::of(segment), file, salt, position, end }
    }

    /// Whether the segment still uses this file. Otherwise the file is closed and must not be read.
    pub(super) fn is_there(&self, log: &LogHandle) -> bool {
        log.borrow().segment_of(self.origin.base).is_some_and(|segment| segment.file == self.file)
    }

    /// Whether a later segment has this offset. A walk that has reached it has only padding left.
    pub(super) fn ends_before(&self, log: &LogHandle, offset: u64) -> bool {
        log.borrow().segment_of(offset).is_some_and(|segment| segment.base > self.origin.base)
    }
}

/// Why a walk has ended.
pub(super) enum WalkEnd {
    /// The callback asked to stop.
    Stopped,
    /// The frame at `position` needs this many bytes.
    NeedBytes {
        position: u64,
        bytes: u64,
    },
    Damaged(u64),
}

/// The frames at the beginning of a read that another thread has found valid. The default is none.
#[derive(Default)]
pub(super) struct Verified {
    /// Their end in the file.
    end: u64,
    /// Those of the plain batches, by their positions.
    totals: Vec<(u64, Totals)>,
}

impl Verified {
    /// Has another thread verify the frames of a large read, if one can. `begin` is its position in the file.
    pub(super) async fn of(io: &Io, bytes: &Bytes, salt: Salt, begin: u64) -> Verified {
        // The totals of a batch take less than its frame.
        let memory_bytes = 2 * bytes.len();
        if !io.compute_room().admits(bytes.len(), memory_bytes) {
            return Verified::default();
        }
        let bytes = bytes.clone();
        Box::pin(io.compute(memory_bytes, move || Verified::check(&bytes, salt, begin))).await
    }

    fn check(bytes: &[u8], salt: Salt, begin: u64) -> Verified {
        let mut verified = Verified { end: begin, totals: Vec::new() };
        loop {
            let position = verified.end;
            let is_batch = |batch: &[u8]| {
                let totals = Totals::of_batch(batch);
                verified.totals.extend(totals.map(|totals| (position, totals)));
                totals.is_some()
            };
            match frame::decode_with(&bytes[(position - begin) as usize..], Some(salt), is_batch) {
                Decoded::Frame(frame) => verified.end += frame.size() as u64,
                Decoded::NeedBytes(_) | Decoded::Invalid(_) => return verified,
            }
        }
    }

    fn totals_at(&self, position: u64) -> Option<Totals> {
        let index = self.totals.binary_search_by_key(&position, |(position, _)| *position).ok()?;
        Some(self.totals[index].1)
    }
}

/// Walks over the frames in `bytes`. `begin` is the position of `bytes` in the file. `visit` gets the totals of a
/// plain batch too, and returns whether to continue.
pub(super) fn frames(
    io: &Io,
    bytes: &[u8],
    salt: Salt,
    begin: u64,
    verified: &Verified,
    mut visit: impl FnMut(u64, Frame<'_>, Option<Totals>) -> bool,
) -> WalkEnd {
    let (mut at, mut work) = (0, 0);
    let walked = loop {
        let position = begin + at as u64;
        work += meter::FRAME;
        let (is_verified, mut totals) = (position < verified.end, None);
        let is_batch = |batch: &[u8]| {
            totals = if is_verified { verified.totals_at(position) } else { Totals::of_batch(batch) };
            totals.is_some()
        };
        match frame::decode_with(&bytes[at..], (!is_verified).then_some(salt), is_batch) {
            Decoded::Frame(frame) => {
                if !visit(position, frame, totals) {
                    break WalkEnd::Stopped;
                }
                at += frame.size();
            }
            Decoded::NeedBytes(n) => break WalkEnd::NeedBytes { position, bytes: n as u64 },
            Decoded::Invalid(_) => break WalkEnd::Damaged(position),
        }
    };
    // Verified bytes count too, because the caller goes on to encode or search them.
    io.spend(work + meter::bytes(at));
    walked
}

/// Reads from a segment. Durable frames that its file does not have yet come from memory.
pub(super) async fn read(io: &Io, log: &LogHandle, place: SegmentPosition, length: u64) -> IoResult<Bytes> {
    let SegmentPosition { file, position, .. } = place;
    let is_active = log.borrow().active().file == file;
    let unwritten = is_active.then(|| log.borrow().unwritten(position..position + length)).flatten();
    match unwritten {
        None => io.read(file, position, length as u32).await,
        Some((from, rest)) if from == position => Ok(rest.into()),
        Some((from, rest)) => {
            let written = io.read(file, position, (from - position) as u32).await?;
            Ok(if position + written.len() as u64 == from { [&written[..], &rest].concat().into() } else { written })
        }
    }
}

/// Walks over the frames from `place` on, until the segment ends or its file is replaced or removed. The error is the
/// position of damage.
pub(super) async fn from(
    io: &Io,
    log: &LogHandle,
    mut place: SegmentPosition,
    visit: &mut dyn FnMut(u64, Frame<'_>) -> bool,
) -> Result<(), u64> {
    let (end, mut length) = (place.end, io.scaled(READ_BYTES_MIN * 16));
    let mut next = place.origin.base;
    while place.position < end && place.is_there(log) {
        let requested_bytes = length.min(end - place.position) as u32;
        let bytes = read(io, log, place, requested_bytes.into()).await.map_err(|_| place.position)?;
        let is_short = (bytes.len() as u32) < requested_bytes;
        let verified = Verified::of(io, &bytes, place.salt, place.position).await;
        let walked = frames(io, &bytes, place.salt, place.position, &verified, |position, frame, _| {
            next = frame.offset + frame.count;
            visit(position, frame)
        });
        let damaged = move |position: u64| if place.ends_before(log, next) { Ok(()) } else { Err(position) };
        match walked {
            WalkEnd::Stopped => return Ok(()),
            WalkEnd::Damaged(position) => return damaged(position),
            WalkEnd::NeedBytes { position, bytes } => {
                if is_short || (position + bytes > end && position < end) {
                    return damaged(position);
                }
                place.position = position;
                length = io.scaled(READ_BYTES_MAX).max(bytes);
            }
        }
    }
    Ok(())
}
