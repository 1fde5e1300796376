//! Reads the intact records of a log by their offsets, in any directory, and skips damage.
//!
//! Two copies can have a record at different positions or in different segments: recovery divides segments, and
//! packing shortens them.

use crate::budget::account::Reservation;
use crate::damage::salvage::{Piece, Salvage, Unreadable};
use crate::effect::FileId;
use crate::format::frame::{self, Frame, Kind, LogId, Salt};
use crate::format::packed::{self, RemovedRun};
use crate::format::{layout, message};
use crate::io::opened::OpenFile;
use crate::io::reading::list_with_retry;
use crate::io::{Io, IoResult};
use crate::ordered::OrderedSet;
use crate::recovery::redo::Redo;
use alloc::borrow::ToOwned;
use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::{OnceCell, RefCell};
use core::ops::Range;

const READ_BYTES: u64 = 256 << 10;

/// A valid frame other than padding.
pub(crate) struct IntactRecord {
    pub(crate) offsets: Range<u64>,
    pub(crate) kind: Kind,
    pub(crate) payload: Vec<u8>,
    /// Everything below this offset was durable when this record was written.
    pub(crate) evidence: u64,
    /// The decompressed payload and its memory reservation, cached by [`IntactRecord::unpacked`].
    plain_payload: OnceCell<(Vec<u8>, Reservation)>,
}

impl IntactRecord {
    /// Copies `frame` into a record. `payload` is a buffer to reuse.
    pub(crate) fn new(frame: &Frame<'_>, mut payload: Vec<u8>) -> IntactRecord {
        frame.payload.clone_into(&mut payload);
        let (offsets, evidence) = (frame.offset..frame.offset + frame.count, frame.evidence().unwrap_or(0));
        IntactRecord { offsets, kind: frame.kind, payload, evidence, plain_payload: OnceCell::new() }
    }

    pub(crate) fn frame(&self) -> Frame<'_> {
        frame::outline(self.offsets.start, &self.payload).expect("it was a valid frame")
    }

    /// Unpacks the record like [`Frame::unpack`]. The result is cached, because one batch can be split into many
    /// pieces.
    pub(crate) async fn unpacked(&self, io: &Io) -> Option<Frame<'_>> {
        let frame = self.frame();
        if frame.record_batch().is_none() {
            return Some(frame);
        }
        let (mut buffer, memory) = (Vec::new(), RefCell::new(io.count_buffer()));
        if self.plain_payload.get().is_none() {
            let pause = async |work, bytes: usize| {
                memory.borrow_mut().set(bytes as u64);
                io.work(work).await;
            };
            frame.unpack_in_steps(&mut buffer, io.decoders(), &pause).await?;
            memory.borrow_mut().set(buffer.capacity() as u64);
        }
        let (payload, _) = self.plain_payload.get_or_init(|| (buffer, memory.into_inner()));
        Some(Frame { kind: Kind::from_byte(payload[4])?, payload, ..frame })
    }

    /// The offset ranges inside `within` at which this batch has messages. `None`: the record is not a batch, or does
    /// not unpack.
    pub(crate) async fn rows(&self, io: &Io, within: Range<u64>) -> Option<impl Iterator<Item = Range<u64>>> {
        let chunks = message::chunks(self.unpacked(io).await?.plain_batch()?, self.offsets.start, usize::MAX);
        let rows = chunks.map(move |(row, _)| row.start.max(within.start)..row.end.min(within.end));
        Some(rows.filter(|row| !row.is_empty()))
    }

    /// The first of `offsets` at which this batch has a message and `other` has a gap, or `offsets.end` if there is
    /// none. `None`: one of the records is not a batch, or does not unpack.
    pub(crate) async fn first_removed_in(&self, io: &Io, other: &IntactRecord, offsets: Range<u64>) -> Option<u64> {
        let mut other_rows = other.rows(io, offsets.clone()).await?.peekable();
        for row in self.rows(io, offsets.clone()).await? {
            while other_rows.next_if(|other| other.end <= row.start).is_some() {}
            let other_end = other_rows.peek().filter(|other| other.start <= row.start).map_or(row.start, |it| it.end);
            if other_end < row.end {
                return Some(other_end);
            }
        }
        Some(offsets.end)
    }

    /// Whether this record is a batch from which compaction has removed messages.
    pub(crate) fn has_gaps(&self) -> bool {
        self.frame().gaps().is_some()
    }

    /// Whether this record may stand for the last tombstone of a key. See [`packed::may_hide_tombstone`].
    pub(crate) fn may_hide_tombstone(&self) -> bool {
        packed::may_hide_tombstone(&self.frame())
    }

    /// Whether this record is a run that may stand for a transaction's marker. See [`RemovedRun::may_hide_marker`].
    pub(crate) fn may_hide_marker(&self) -> bool {
        RemovedRun::of(&self.frame()).is_some_and(|run| run.may_hide_marker)
    }

    /// Whether this record is a run: a placeholder for lost or removed messages.
    pub(crate) fn is_run(&self) -> bool {
        matches!(self.kind, Kind::LostRun | Kind::RemovedRun)
    }
}

/// The segment that is being read.
enum OpenSegment {
    Own(OpenFile),
    /// A file that a running log has opened. That log closes it, not the cursor.
    Lent(FileId),
}

/// A cursor that moves forward through one log. It holds one read buffer and a few frames in memory.
pub(crate) struct RecordCursor {
    io: Io,
    dir: String,
    id: LogId,
    /// The base offsets of the segments, in order.
    pub(crate) bases: Vec<u64>,
    /// Whether `bases` comes from a listing of the directory.
    is_listed: bool,
    /// The end offset of the last segment in `bases`, if that segment is closed.
    end: Option<u64>,
    /// The index in `bases` of the segment that is being read.
    at: usize,
    reading: Option<(OpenSegment, u64, Salvage)>,
    record: Option<IntactRecord>,
    /// The records that follow after the segments.
    in_memory: VecDeque<IntactRecord>,
    /// The base offsets of the segments in which the cursor has skipped invalid bytes before a valid frame.
    pub(crate) flawed: OrderedSet<u64>,
    /// An I/O operation has failed, so the cursor may have missed records.
    pub(crate) has_failed: bool,
}

/// The base offsets of the segments of a log, in order.
pub(crate) async fn bases(io: &Io, dir: &str) -> IoResult<Vec<u64>> {
    let entries = list_with_retry(io, &layout::log(dir)).await?;
    Ok(entries.iter().filter_map(|entry| layout::parse_segment(&entry.name)).collect())
}

impl RecordCursor {
    pub(crate) async fn open(io: &Io, dir: &str, id: LogId) -> RecordCursor {
        let listed = bases(io, dir).await;
        let none = RecordCursor::of_segment(io, dir, id, 0, None);
        RecordCursor { has_failed: listed.is_err(), bases: listed.unwrap_or_default(), is_listed: true, ..none }
    }

    /// A cursor over a single segment. `end`: the base offset of the next segment.
    pub(crate) fn of_segment(io: &Io, dir: &str, id: LogId, base: u64, end: Option<u64>) -> RecordCursor {
        RecordCursor {
            io: io.clone(),
            dir: dir.into(),
            id,
            has_failed: false,
            bases: Vec::from([base]),
            is_listed: false,
            end,
            at: 0,
            reading: None,
            record: None,
            in_memory: VecDeque::new(),
            flawed: OrderedSet::new(),
        }
    }

    /// A cursor over the closed segment with these offsets, through the file that a running log has open. This works
    /// even if the file has been unlinked.
    pub(crate) fn of_open_file(io: &Io, id: LogId, offsets: Range<u64>, file: FileId, length: u64) -> RecordCursor {
        let Range { start: base, end } = offsets;
        let reading = Some((OpenSegment::Lent(file), length, Salvage::new(Salt::new(&id, base), base, Some(end))));
        RecordCursor { reading, ..RecordCursor::of_segment(io, "", id, base, Some(end)) }
    }

    /// A cursor over a log's frames in `redo`, which was read from the commit log of a copy. They are all in memory.
    pub(crate) fn of_freed(io: &Io, id: LogId, redo: &Redo, has_failed: bool) -> RecordCursor {
        let frames = redo.get(&id).into_iter().flat_map(|pending| pending.frames());
        let in_memory = frames.map(|frame| IntactRecord::new(&frame, Vec::new())).collect();
        RecordCursor { bases: Vec::new(), in_memory, has_failed, ..RecordCursor::of_segment(io, "", id, 0, None) }
    }

    /// The record that contains `offset`, or else the next intact one. `offset` must not decrease between calls.
    pub(crate) async fn seek(&mut self, offset: u64) -> Option<&IntactRecord> {
        while self.bases.get(self.at + 1).is_some_and(|next| *next <= offset) {
            self.next_segment();
        }
        while self.record.as_ref().is_none_or(|record| record.offsets.end <= offset) {
            match self.bases.get(self.at) {
                Some(&base) => self.step(base).await,
                None => self.record = Some(self.in_memory.pop_front()?),
            }
        }
        self.record.as_ref()
    }

    /// The record that the last [`RecordCursor::seek`] has returned.
    pub(crate) fn current(&self) -> Option<&IntactRecord> {
        self.record.as_ref()
    }

    /// Gives the current record another payload, for the same offsets.
    pub(crate) fn replace_current(&mut self, payload: &[u8]) {
        let old = self.record.take().expect("it was just found");
        let frame = frame::outline(old.offsets.start, payload).expect("it is a valid frame");
        self.record = Some(IntactRecord { evidence: old.evidence, ..IntactRecord::new(&frame, Vec::new()) });
    }

    fn next_segment(&mut self) {
        (self.at, self.reading, self.record) = (self.at + 1, None, None);
    }

    /// Lists the segments again when the file of `base` is missing, because a merge may have moved its records into an
    /// earlier segment. Returns whether the cursor continues with the new list.
    async fn list_again(&mut self, base: u64) -> bool {
        let Some(bases) = bases(&self.io, &self.dir).await.ok().filter(|bases| !bases.contains(&base)) else {
            return false;
        };
        (self.at, self.record) = (bases.partition_point(|other| *other < base).saturating_sub(1), None);
        self.bases = bases;
        true
    }

    async fn step(&mut self, base: u64) {
        let next_base = self.bases.get(self.at + 1).copied().or(self.end);
        let Some((file, length, salvage)) = &mut self.reading else {
            let opened = OpenFile::open(&self.io, &layout::segment(&self.dir, base)).await;
            self.has_failed |= opened.is_err();
            if matches!(opened, Ok(None)) && self.is_listed && self.list_again(base).await {
                return;
            }
            let Ok(Some((file, length))) = opened else { return self.next_segment() };
            let salvage = Salvage::new(Salt::new(&self.id, base), base, next_base).with_features(self.io.features());
            self.reading = Some((OpenSegment::Own(file), length, salvage));
            return;
        };
        match salvage.next() {
            Piece::Frame { frame, .. } if frame.kind == Kind::Padding => {}
            Piece::Frame { frame, .. } => {
                let payload = self.record.take().map_or_else(Vec::new, |record| record.payload);
                self.record = Some(IntactRecord::new(&frame, payload));
            }
            Piece::Unreadable(Unreadable { next, .. }) => self.flawed.extend(next.map(|_| base)),
            Piece::NeedBytes { position } => {
                let end = (*length).min(position + self.io.scaled(READ_BYTES));
                let (bytes, has_failed) = match file {
                    OpenSegment::Own(file) => file.read_around_errors(position..end).await,
                    OpenSegment::Lent(_) if position >= end => Default::default(),
                    OpenSegment::Lent(file) => match self.io.read(*file, position, (end - position) as u32).await {
                        Ok(bytes) => (bytes, false),
                        Err(_) => (Default::default(), true),
                    },
                };
                self.has_failed |= has_failed;
                salvage.push(&bytes);
            }
            Piece::End(_) => self.next_segment(),
        }
    }
}
