//! Builds the frames of a rewritten segment from those of the old one.

use super::{Keep, within};
use crate::format::frame::{self, Frame, Kind, Salt};
use crate::format::message::Batch;
use crate::format::packed::{RemovedRun, Stamp, has_key, has_tombstone, settled_payload};
use crate::format::{piece, transaction};
use crate::io::Io;
use crate::log::compact::{Fate, Keys, MESSAGE_WORK};
use crate::log::index::Index;
use alloc::vec::Vec;
use core::ops::Range;

/// The new file.
pub(super) struct Output {
    /// The part that is not written yet.
    pub(super) bytes: Vec<u8>,
    /// Where the next frame begins.
    pub(super) position: u64,
    pub(super) index: Index,
    /// How many offsets its runs stand for.
    pub(super) removed: u64,
    /// Consecutive offsets that are removed, and have no run yet.
    run: Option<RemovedRun>,
    /// The markers and aborted records after them. They get a run of their own: a consumer that stands there has
    /// missed no message, and must get no gap (P24).
    hidden_run: Option<RemovedRun>,
    /// The last stamp of the old file, and of the new one.
    stamp_read: Option<Stamp>,
    stamp_written: Option<Stamp>,
    salt: Salt,
    wall_ms: i64,
}

impl Output {
    pub(super) fn new(salt: Salt, index: Index, wall_ms: i64) -> Output {
        Output {
            bytes: Vec::new(),
            position: 0,
            index,
            removed: 0,
            run: None,
            hidden_run: None,
            stamp_read: None,
            stamp_written: None,
            salt,
            wall_ms,
        }
    }

    /// Takes the next frame of the segment with these offsets. `None`: it does not unpack.
    pub(super) async fn take(
        &mut self,
        io: &Io,
        frame: &Frame<'_>,
        fate: transaction::Fate,
        keep: &Keep,
        segment: Range<u64>,
    ) -> Option<()> {
        if !frame.is_transactional() {
            return self.take_committed(io, frame, keep, segment.end).await;
        }
        // A marker stays while an earlier segment may have records that depend on it.
        let may_settle = match keep {
            Keep::Offsets(_) => frame.marker().is_none_or(|marker| marker.first_offset >= segment.start),
            Keep::Latest(keys) => frame.offset < keys.end,
            Keep::All { .. } => false,
        };
        match fate {
            transaction::Fate::Committed if may_settle => {
                let payload = settled_payload(frame)?;
                self.take_committed(io, &frame::outline(frame.offset, &payload)?, keep, segment.end).await?;
            }
            transaction::Fate::Aborted | transaction::Fate::Marker if may_settle => {
                self.remove(RemovedRun::without_messages(frame.offset..frame.offset + frame.count));
            }
            _ => self.copy(frame, self.stamp_read),
        }
        Some(())
    }

    async fn take_committed(&mut self, io: &Io, frame: &Frame<'_>, keep: &Keep, segment_end: u64) -> Option<()> {
        let offsets = frame.offset..frame.offset + frame.count;
        match (frame.kind, keep) {
            // Other padding was needed only for an earlier force.
            (Kind::Padding, _) => self.stamp_read = Stamp::of(frame).or(self.stamp_read),
            (Kind::RemovedRun, _) => self.remove(RemovedRun::of(frame)?),
            (Kind::Message | Kind::Batch, Keep::Latest(keys))
                if keys.compacts && frame.offset < keys.end && has_key(frame) =>
            {
                self.compact(io, frame, keys, segment_end).await?;
            }
            (Kind::Message | Kind::Batch, Keep::Offsets(live)) if within(live, offsets.clone()).is_empty() => {
                self.remove(RemovedRun::of_messages(offsets, has_tombstone(frame)));
            }
            _ => self.copy(frame, self.stamp_read),
        }
        Some(())
    }

    /// Makes a frame of each row of messages that stay. If all stay, the frame keeps its bytes.
    async fn compact(&mut self, io: &Io, frame: &Frame<'_>, keys: &Keys, segment_end: u64) -> Option<()> {
        let mut buffer = Vec::new();
        let plain = keys.unpack(io, frame, &mut buffer).await?;
        // The size of a read bounds the work on plain frames, but not that on compressed ones (P13).
        let is_compressed = frame.record_batch().is_some();
        let read = self.stamp_read;
        let (mut stamp, mut is_whole) = (read, true);
        for (offset, message) in plain.messages()? {
            if is_compressed {
                io.work(MESSAGE_WORK).await;
            }
            match keys.fate(offset, &message, read) {
                Fate::Stays => {}
                Fate::NeedsStamp => {
                    let new = Stamp { since_ms: self.wall_ms, end: keys.end.min(segment_end) };
                    keys.note(new);
                    stamp = Some(new);
                }
                Fate::Replaced | Fate::Expired => is_whole = false,
            }
        }
        if is_whole {
            self.copy(frame, stamp);
            return Some(());
        }
        let pause = async |work, bytes: usize| keys.pause(io, work, plain.payload.len() + bytes).await;
        let (mut piece, mut first, mut has_tombstone) = (Batch::default(), frame.offset, false);
        for (offset, message) in plain.messages()? {
            if is_compressed {
                io.work(MESSAGE_WORK).await;
            }
            let fate = keys.fate(offset, &message, read);
            if let Fate::Stays | Fate::NeedsStamp = fate {
                piece.push_stored(&message);
                has_tombstone |= message.is_null();
                continue;
            }
            self.push_piece(frame, first, piece, stamp.filter(|_| has_tombstone), &pause).await;
            self.remove(RemovedRun::of_messages(offset..offset + 1, fate == Fate::Expired));
            (piece, first, has_tombstone) = (Batch::default(), offset + 1, false);
        }
        self.push_piece(frame, first, piece, stamp.filter(|_| has_tombstone), &pause).await;
        Some(())
    }

    /// `stamp`: for its tombstones, if it has any.
    fn copy(&mut self, frame: &Frame<'_>, stamp: Option<Stamp>) {
        self.begin_frame(frame.offset, stamp.filter(|_| has_tombstone(frame)));
        self.index.note_frame(self.position, frame);
        self.removed += if frame.kind == Kind::LostRun { frame.count } else { 0 };
        self.append(|bytes, salt| frame::seal(bytes, salt, frame.offset, frame.payload));
    }

    async fn push_piece(
        &mut self,
        frame: &Frame<'_>,
        first: u64,
        mut piece: Batch,
        stamp: Option<Stamp>,
        pause: &impl AsyncFn(u64, usize),
    ) {
        if let Some(batch) = frame.record_batch() {
            piece = piece::compress(piece, &batch.head, pause).await;
        }
        if piece.count() > 0 {
            self.begin_frame(first, stamp);
            self.index.note(first, self.position, frame.stamped_ms());
            self.append(|bytes, salt| frame.encode_piece(bytes, salt, first, &piece));
        }
    }

    /// Appends what must come before a frame with this offset.
    fn begin_frame(&mut self, offset: u64, stamp: Option<Stamp>) {
        self.end_run();
        if let Some(stamp) = stamp.filter(|stamp| offset < stamp.end && self.stamp_written != Some(*stamp)) {
            self.append(|bytes, salt| stamp.encode(bytes, salt, offset));
            self.stamp_written = Some(stamp);
        }
    }

    fn remove(&mut self, next: RemovedRun) {
        if !next.has_messages {
            return extend(&mut self.hidden_run, next);
        }
        if let Some(hidden) = self.hidden_run.take() {
            extend(&mut self.run, hidden);
        }
        extend(&mut self.run, next);
    }

    pub(super) fn end_run(&mut self) {
        for run in [self.run.take(), self.hidden_run.take()].into_iter().flatten() {
            self.write_run(run);
        }
    }

    fn write_run(&mut self, run: RemovedRun) {
        let (payload, Range { start, end }) = (run.payload(self.wall_ms), run.offsets);
        self.index.note(start, self.position, i64::MIN);
        self.append(|bytes, salt| frame::seal(bytes, salt, start, &payload));
        self.removed += end - start;
    }

    fn append(&mut self, encode: impl FnOnce(&mut Vec<u8>, Salt)) {
        let before = self.bytes.len();
        encode(&mut self.bytes, self.salt);
        self.position += (self.bytes.len() - before) as u64;
    }
}

fn extend(run: &mut Option<RemovedRun>, next: RemovedRun) {
    match run {
        Some(run) => run.join(&next),
        None => *run = Some(next),
    }
}
