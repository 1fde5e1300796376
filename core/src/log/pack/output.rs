//! Builds the frames of a rewritten segment from those of the old one.

use super::{PackFilter, within};
use crate::format::frame::{self, Frame, Kind, OVERHEAD_BYTES, Salt};
use crate::format::message::Batch;
use crate::format::packed::{
    RUN_BYTES, RemovedRun, TombstoneStamp, has_key, has_tombstone, may_hide_tombstone, settled_payload,
};
use crate::format::piece::BatchPiece;
use crate::format::transaction;
use crate::io::Io;
use crate::log::compact::{CompactionAction, CompactionKeys, MESSAGE_WORK};
use crate::log::index::Index;
use alloc::vec::Vec;
use core::ops::Range;

/// A plain batch is split around at most so many runs.
const SPLIT_RUNS_MAX: u64 = 4;
/// A batch may grow by what earlier frames have saved, and by so much that later ones may save.
const GROWTH_BYTES_MAX: u64 = 256;

/// The new file.
pub(super) struct PackOutput {
    /// The part that is not written yet.
    pub(super) bytes: Vec<u8>,
    /// Where the next frame begins.
    pub(super) position: u64,
    /// The size of the old frames, with the one that is being taken.
    taken_bytes: u64,
    pub(super) index: Index,
    /// How many offsets its runs and gaps stand for.
    pub(super) removed: u64,
    /// Compaction has left gaps in a batch, which needs a feature of the format.
    pub(super) has_new_gaps: bool,
    /// It must replace the old file even if it is larger.
    pub(super) is_required: bool,
    /// Consecutive offsets that are removed, and have no run yet.
    run: Option<RemovedRun>,
    /// The markers and aborted records after them. They get a run of their own: a consumer that stands there has
    /// missed no message, and must get no gap (P24).
    hidden_run: Option<RemovedRun>,
    /// The last stamp of the old file, and of the new one.
    stamp_read: Option<TombstoneStamp>,
    stamp_written: Option<TombstoneStamp>,
    salt: Salt,
    wall_ms: i64,
}

impl PackOutput {
    pub(super) fn new(salt: Salt, index: Index, wall_ms: i64) -> PackOutput {
        PackOutput {
            bytes: Vec::new(),
            position: 0,
            taken_bytes: 0,
            index,
            removed: 0,
            has_new_gaps: false,
            is_required: false,
            run: None,
            hidden_run: None,
            stamp_read: None,
            stamp_written: None,
            salt,
            wall_ms,
        }
    }

    /// Makes the file longer. `end`: the offset after its last frame.
    pub(super) fn pad(&mut self, end: u64) {
        frame::encode_padding(&mut self.bytes, self.salt, end, end, self.wall_ms, frame::PADDING_BYTES_MIN);
        self.position += frame::PADDING_BYTES_MIN;
    }

    /// Takes the next frame of the segment with these offsets. `None`: it does not unpack.
    pub(super) async fn take(
        &mut self,
        io: &Io,
        frame: &Frame<'_>,
        fate: transaction::Fate,
        keep: &PackFilter,
        segment: Range<u64>,
    ) -> Option<()> {
        self.taken_bytes += frame.size() as u64;
        if !frame.is_transactional() {
            return self.take_committed(io, frame, keep, segment.end).await;
        }
        // A marker stays while an earlier segment may have records that depend on it.
        let may_settle = match keep {
            PackFilter::Unconfirmed { .. } => frame.marker().is_none_or(|marker| marker.first_offset >= segment.start),
            PackFilter::Latest(keys) => frame.offset < keys.end,
            PackFilter::All { .. } => false,
        };
        // After a pass the log forgets these transactions.
        self.is_required |= may_settle && matches!(keep, PackFilter::Latest(_));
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

    async fn take_committed(&mut self, io: &Io, frame: &Frame<'_>, keep: &PackFilter, segment_end: u64) -> Option<()> {
        let offsets = frame.offset..frame.offset + frame.count;
        match (frame.kind, keep) {
            // Other padding was needed only for an earlier force.
            (Kind::Padding, _) => self.stamp_read = TombstoneStamp::of(frame).or(self.stamp_read),
            (Kind::RemovedRun, _) => self.remove(RemovedRun::of(frame)?),
            (kind, PackFilter::Latest(keys))
                if kind.has_messages() && keys.compacts && frame.offset < keys.end && has_key(frame) =>
            {
                self.compact(io, frame, keys, segment_end).await?;
            }
            (kind, PackFilter::Unconfirmed { live, is_compacted })
                if kind.has_messages()
                    && within(live, offsets.clone()).is_empty()
                    && !(*is_compacted && has_key(frame)) =>
            {
                self.remove(RemovedRun::of_messages(offsets, has_tombstone(frame) || may_hide_tombstone(frame)));
            }
            _ => self.copy(frame, self.stamp_read),
        }
        Some(())
    }

    /// Removes the messages that may go. If all stay, the frame keeps its bytes.
    async fn compact(&mut self, io: &Io, frame: &Frame<'_>, keys: &CompactionKeys, segment_end: u64) -> Option<()> {
        let mut buffer = Vec::new();
        let plain = keys.unpack(io, frame, &mut buffer).await?;
        let changes = FrameChanges::find(io, frame, &plain, keys, self.stamp_read).await?;
        let (mut stamp, end) = (self.stamp_read, frame.offset + frame.count);
        if changes.needs_stamp {
            let new = TombstoneStamp { since_ms: self.wall_ms, end: keys.end.min(segment_end) };
            keys.keep_tombstone(new);
            stamp = Some(new);
        }
        self.is_required |= changes.is_required || changes.needs_stamp;
        if changes.runs == 0 {
            self.copy(frame, stamp);
            return Some(());
        }
        if changes.pieces == 0 {
            self.remove(RemovedRun::of_messages(frame.offset..end, changes.may_hide_tombstone));
            return Some(());
        }
        if frame.kind == Kind::PlainBatch && changes.is_split_cheap() {
            return self.split(io, frame, keys, stamp).await;
        }
        let mut piece = BatchPiece::new(frame.offset, changes.may_hide_tombstone);
        for (offset, message) in plain.messages()? {
            io.work(MESSAGE_WORK).await;
            if let CompactionAction::Stays | CompactionAction::NeedsStamp = keys.fate(offset, &message, self.stamp_read)
            {
                piece.push(offset, &message);
            }
        }
        drop(buffer);
        let payload =
            piece.payload(frame, end, io.decoders(), &async |work, bytes| keys.pause(io, work, bytes).await).await;
        let compacted = frame::outline(frame.offset, &payload)?;
        let room = (self.taken_bytes + GROWTH_BYTES_MAX).saturating_sub(self.position).max(frame.size() as u64);
        if compacted.size() as u64 > room && !changes.is_required {
            keys.has_skipped.set(true);
            self.copy(frame, stamp);
        } else {
            self.has_new_gaps = true;
            self.copy(&compacted, stamp);
        }
        Some(())
    }

    /// Makes a frame of each row of messages that stay in a plain batch.
    async fn split(
        &mut self,
        io: &Io,
        frame: &Frame<'_>,
        keys: &CompactionKeys,
        stamp: Option<TombstoneStamp>,
    ) -> Option<()> {
        let (mut piece, mut first) = (BatchPiece::new(frame.offset, false), frame.offset);
        for (offset, message) in frame.messages()? {
            io.work(MESSAGE_WORK).await;
            let fate = keys.fate(offset, &message, self.stamp_read);
            if let CompactionAction::Stays | CompactionAction::NeedsStamp = fate {
                piece.push(offset, &message);
                continue;
            }
            if !piece.is_empty() {
                self.copy(&frame::outline(first, &piece.plain_payload(frame, offset))?, stamp);
            }
            self.remove(RemovedRun::of_messages(offset..offset + 1, fate == CompactionAction::Expired));
            (piece, first) = (BatchPiece::new(offset + 1, false), offset + 1);
        }
        if !piece.is_empty() {
            self.copy(&frame::outline(first, &piece.plain_payload(frame, frame.offset + frame.count))?, stamp);
        }
        Some(())
    }

    /// `stamp`: for its tombstones, if it has any.
    fn copy(&mut self, frame: &Frame<'_>, stamp: Option<TombstoneStamp>) {
        self.begin_frame(frame.offset, stamp.filter(|_| has_tombstone(frame)));
        self.index.add_frame(self.position, frame);
        self.removed += frame.removed_offsets();
        self.append(|bytes, salt| frame::seal(bytes, salt, frame.offset, frame.payload));
    }

    /// Appends what must come before a frame with this offset.
    fn begin_frame(&mut self, offset: u64, stamp: Option<TombstoneStamp>) {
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
        self.index.add_position(start, self.position, i64::MIN);
        self.append(|bytes, salt| frame::seal(bytes, salt, start, &payload));
        self.removed += end - start;
    }

    fn append(&mut self, encode: impl FnOnce(&mut Vec<u8>, Salt)) {
        let before = self.bytes.len();
        encode(&mut self.bytes, self.salt);
        self.position += (self.bytes.len() - before) as u64;
    }
}

/// What a pass would change in one frame.
#[derive(Default)]
struct FrameChanges {
    /// How many rows of messages go, and how many stay.
    runs: u64,
    pieces: u64,
    /// At least so many bytes go, if the frame is plain.
    removed_bytes: u64,
    /// See [`CompactionKeys::must_remove`].
    is_required: bool,
    needs_stamp: bool,
    /// The last tombstone of a key goes, or may have gone from this frame before.
    may_hide_tombstone: bool,
}

impl FrameChanges {
    /// `plain`: the unpacked `frame`. `stamp`: the last one before it.
    async fn find(
        io: &Io,
        frame: &Frame<'_>,
        plain: &Frame<'_>,
        keys: &CompactionKeys,
        stamp: Option<TombstoneStamp>,
    ) -> Option<FrameChanges> {
        let mut changes = FrameChanges { may_hide_tombstone: may_hide_tombstone(frame), ..FrameChanges::default() };
        let mut last_goes = None;
        for (offset, message) in plain.messages()? {
            // The size of a read bounds the work on plain frames, but not that on compressed ones (P13).
            if frame.kind == Kind::RecordBatch {
                io.work(MESSAGE_WORK).await;
            }
            let fate = keys.fate(offset, &message, stamp);
            let goes = matches!(fate, CompactionAction::Replaced | CompactionAction::Expired);
            let begins_row = last_goes.replace(goes) != Some(goes);
            if goes {
                changes.runs += u64::from(begins_row);
                changes.removed_bytes += (Batch::MESSAGE_BYTES + message.bytes()) as u64;
                changes.is_required = changes.is_required || keys.must_remove(&message);
                changes.may_hide_tombstone |= fate == CompactionAction::Expired;
            } else {
                changes.pieces += u64::from(begins_row);
                changes.needs_stamp |= fate == CompactionAction::NeedsStamp;
            }
        }
        Some(changes)
    }

    /// Whether a few frames without gaps are no larger than the batch. READRAW and earlier versions can read those.
    fn is_split_cheap(&self) -> bool {
        let added_bytes = self.runs * RUN_BYTES + (self.pieces - 1) * (OVERHEAD_BYTES + size_of::<u32>()) as u64;
        self.runs <= SPLIT_RUNS_MAX && added_bytes <= self.removed_bytes
    }
}

fn extend(run: &mut Option<RemovedRun>, next: RemovedRun) {
    match run {
        Some(run) => run.join(&next),
        None => *run = Some(next),
    }
}
