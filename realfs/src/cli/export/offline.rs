//! Reads the messages of a topic from its files, also after damage.
//!
//! What counts as damage is what a start of the broker refuses. A torn tail is none: after the last forced message a crash can
//! leave anything, and the next start cuts it off. Whole messages after a torn tail were never acknowledged `DURABLE`.
//!
//! The commit log has the newest messages, also some that the files lack or that are damaged there.
//!
//! Of Kafka's transactions only committed records are messages (P24). A first walk finds the outcomes.

use super::directory::Directory;
use crate::cli::failure::Failure;
use crate::cli::segment::{self, PIECE};
use crate::single_log;
use plimsoll_client::{Position, SeekTo};
use plimsoll_core::damage::repair::Records;
use plimsoll_core::damage::salvage::{Piece, Salvage, Unreadable};
use plimsoll_core::format::frame::{self, Frame, Kind, LogId, Salt};
use plimsoll_core::format::message::Message;
use plimsoll_core::format::transaction::Fate;
use plimsoll_core::format::transaction_index::TransactionIndex;
use plimsoll_core::format::{layout, producers, search};
use serde::Serialize;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::fs::{self, File};
use std::io;
use std::ops::ControlFlow::{self, Break, Continue};
use std::os::unix::fs::FileExt;
use std::path::Path;

/// After a read error, the bytes around it are read in pieces of this size, so that little is lost.
const BLOCK: usize = 4096;

/// What is found in the log, in the order of the offsets.
pub(super) enum LogItem<'a> {
    /// A message of the log.
    Message { offset: u64, message: Message<'a> },
    /// A whole message after a torn tail. The next start removes it, and gives its offset to another message.
    BehindTail { offset: u64, message: Message<'a> },
    /// The messages of these offsets were removed, or a power loss took them before they were durable.
    Gap { first: u64, next: u64 },
    /// So many records of a transaction that is open, or whose marker can't be read.
    Undecided(u64),
    /// Something can't be read.
    Damage(Damage),
}

/// The reason for offsets that are missing before frames of the commit log.
const BELOW_COMMIT_LOG: &str = "below-commit-log";

/// A part of the log that can't be read.
#[derive(Serialize, Debug)]
#[serde(rename_all = "camelCase")]
pub(super) struct Damage {
    /// The first offset that is lost.
    pub(super) first: u64,
    /// The next one that is not. If both are the same, no message is lost.
    pub(super) next: u64,
    pub(super) file: String,
    /// Where the damage begins in the file.
    pub(super) position: u64,
    /// How many bytes it has. 0: they are missing.
    pub(super) bytes: u64,
    pub(super) reason: String,
}

impl Damage {
    /// Whether it is in the commit log. Then nothing shows whether the topic had messages from `first` on.
    pub(super) fn is_in_commit_log(&self) -> bool {
        layout::is_in(&self.file, &layout::topic(layout::COMMIT_LOG))
    }
}

/// Which messages are wanted.
pub(super) struct Range {
    from: SeekTo,
    to: SeekTo,
}

impl Range {
    pub(super) fn new(from: SeekTo, to: SeekTo) -> Range {
        let place = |to| match to {
            SeekTo::Start => single_log::at_offset(0),
            SeekTo::End => single_log::at_offset(u64::MAX),
            to => to,
        };
        Range { from: place(from), to: place(to) }
    }

    /// Whether a message is wanted. `Break`: neither it nor a later one. Must be called for the messages in the order of their offsets.
    fn wants(&mut self, offset: u64, time_ms: i64) -> ControlFlow<(), bool> {
        let is_reached = |place: &mut SeekTo| {
            // A time means the first message with this time or a later one. The clock may have been set back later.
            if matches!(place, SeekTo::TimeMs(requested) if time_ms >= *requested) {
                *place = single_log::at_offset(offset);
            }
            matches!(place, SeekTo::Position(Position { offset: requested, .. }) if offset >= *requested)
        };
        let begun = is_reached(&mut self.from);
        if is_reached(&mut self.to) { Break(()) } else { Continue(begun) }
    }

    /// The part of these offsets that may be wanted. Their times are unknown.
    fn clip(&self, first: u64, next: u64) -> Option<(u64, u64)> {
        let from =
            if let SeekTo::Position(Position { offset: from, .. }) = self.from { first.max(from) } else { first };
        let to = if let SeekTo::Position(Position { offset: to, .. }) = self.to { next.min(to) } else { next };
        (from < to || (first == next && from == first && to == next)).then_some((from, to))
    }

    /// Whether messages below this offset are not needed, neither for the export nor to find its end.
    fn begins_at_or_above(&self, offset: u64) -> bool {
        matches!((self.from, self.to), (SeekTo::Position(from), SeekTo::Position(_)) if offset <= from.offset)
    }
}

/// The files of a topic or a partition, in a data directory that no broker uses.
pub(super) struct Topic<'a> {
    root: &'a Path,
    dir: String,
    log_id: Option<LogId>,
    /// The log start offset.
    start: u64,
    /// The persisted durable watermark.
    line: u64,
    /// The base offsets of the segments.
    bases: Vec<u64>,
    /// The commit log, or why it can't be read at all.
    records: &'a Result<Records, String>,
}

impl<'a> Topic<'a> {
    /// Opens a log.
    ///
    /// # Errors
    /// One sentence: its segments can't be listed.
    pub(super) fn open(directory: &'a Directory, log: &str) -> Result<Topic<'a>, String> {
        let Directory { root: data, records, .. } = directory;
        let dir = directory.dir_of(log);
        let path = data.join(&dir);
        let bases = segment::bases(&data.join(layout::log(&dir)))
            .map_err(|error| format!("cannot list {}: {error}", data.join(layout::log(&dir)).display()))?;
        let log_id = segment::log_id(&path).or_else(|| {
            bases.iter().find_map(|base| {
                let file = File::open(data.join(layout::segment(&dir, *base))).ok()?;
                records.as_ref().ok()?.log_with(*base, segment::salt_from_frames(&file).ok()??.1)
            })
        });
        let slots = segment::watermark(&path).into_iter().flat_map(|slots| [slots.running, slots.anchored]).flatten();
        // A slot of another log says nothing about this one.
        let slot = slots.filter(|slot| Some(slot.log_id) == log_id).max_by_key(|slot| slot.sequence);
        let (start, line) = match slot {
            Some(slot) => (slot.start, slot.durable),
            None => (bases.first().copied().unwrap_or(0), 0),
        };
        Ok(Topic { root: data, dir, log_id, start, line, bases, records })
    }

    /// The number of the log. `None` if its id is lost.
    pub(super) fn log(&self) -> Option<u64> {
        self.log_id.as_ref().map(frame::log_number)
    }

    /// The size of all segments.
    pub(super) fn bytes(&self) -> u64 {
        let size =
            |base: &u64| self.root.join(layout::segment(&self.dir, *base)).metadata().map_or(0, |found| found.len());
        self.bases.iter().map(size).sum()
    }

    /// Calls `found` for everything in the range. `progress` is told how many bytes were read.
    ///
    /// # Errors
    /// Only those of `found`. What can't be read is [`LogItem::Damage`].
    pub(super) fn read(
        &self,
        range: Range,
        progress: &dyn Fn(u64),
        found: &mut dyn FnMut(LogItem<'_>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        self.walk(range, Purpose::Messages(None), progress, found)
    }

    /// Its transactions, as a start finds them: from the `producers` file, and from the frames after that.
    fn transactions(&self) -> Result<TransactionIndex, Failure> {
        let file = fs::read(self.root.join(layout::producers(&self.dir))).unwrap_or_default();
        let stored = self.log_id.and_then(|id| producers::parse_with_transactions(&file, &id));
        let mut index = stored.map(|(_, index)| index).unwrap_or_default();
        let range = Range::new(single_log::at_offset(index.end()), SeekTo::End);
        self.walk(range, Purpose::Transactions(&mut index), &|_| (), &mut |_| Ok(()))?;
        Ok(index)
    }

    fn walk(
        &self,
        range: Range,
        purpose: Purpose<'_>,
        progress: &dyn Fn(u64),
        found: &mut dyn FnMut(LogItem<'_>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let recorded = self.records.iter().zip(&self.log_id).flat_map(|(records, id)| records.frames_of(id)).collect();
        let mut walk = Walk { topic: self, range, purpose, found, next: self.start, recorded };
        for (at, base) in self.bases.iter().enumerate() {
            let next_base = self.bases.get(at + 1).copied();
            if let Some(next_base) = next_base
                && (next_base <= walk.next || walk.range.begins_at_or_above(next_base))
            {
                walk.next = walk.next.max(next_base);
                continue;
            }
            if *base > walk.next {
                let file = layout::segment(&self.dir, walk.next);
                walk.lost_up_to(
                    *base,
                    DamageLocation { file: &file, position: 0, bytes: 0, reason: "missing-segment" },
                )?;
            }
            if walk.segment(*base, next_base, progress)?.is_break() {
                return Ok(());
            }
        }
        if self.bases.is_empty() {
            let file = layout::segment(&self.dir, self.start);
            walk.lost_up_to(
                self.line,
                DamageLocation { file: &file, position: 0, bytes: 0, reason: "missing-segment" },
            )?;
        }
        walk.end()
    }
}

/// Where something can't be read, and why.
#[derive(Clone, Copy)]
struct DamageLocation<'a> {
    file: &'a str,
    position: u64,
    bytes: u64,
    reason: &'a str,
}

/// What a walk is for.
enum Purpose<'a> {
    /// The log's transactions are looked up at the first frame of one.
    Messages(Option<TransactionIndex>),
    Transactions(&'a mut TransactionIndex),
}

struct Walk<'a> {
    topic: &'a Topic<'a>,
    purpose: Purpose<'a>,
    range: Range,
    found: &'a mut dyn FnMut(LogItem<'_>) -> Result<(), Failure>,
    /// Everything below this offset was found or is lost.
    next: u64,
    /// The frames of the commit log that it has not come to.
    recorded: VecDeque<Frame<'a>>,
}

impl Walk<'_> {
    /// Continues after the last segment.
    fn end(&mut self) -> Result<(), Failure> {
        let file = layout::segment(&self.topic.dir, self.topic.bases.last().copied().unwrap_or(self.topic.start));
        let place = DamageLocation { file: &file, position: 0, bytes: 0, reason: BELOW_COMMIT_LOG };
        self.take_recorded(u64::MAX, place)?;
        let Some((first, next)) = self.range.clip(self.next, u64::MAX).map(|_| (self.next, self.next)) else {
            return Ok(());
        };
        let damage = |file: &str, position, bytes, reason: &str| {
            LogItem::Damage(Damage { first, next, file: file.into(), position, bytes, reason: reason.into() })
        };
        match self.topic.records {
            Ok(records) => {
                records.lost.iter().try_for_each(|it| (self.found)(damage(&it.file, it.position, it.bytes, it.reason)))
            }
            Err(error) => (self.found)(damage(&layout::topic(layout::COMMIT_LOG), 0, 0, error)),
        }
    }

    /// Whether the frames of the commit log continue from this offset on without a gap.
    fn is_continued(&self, mut offset: u64) -> bool {
        let behind = self.recorded.range(self.recorded.partition_point(|frame| frame.offset < offset)..);
        behind.into_iter().all(|frame| std::mem::replace(&mut offset, frame.offset + frame.count) == frame.offset)
    }

    /// Takes the frames below `end` from the commit log. What is missing before them is lost. Returns whether something is.
    fn take_recorded(&mut self, end: u64, place: DamageLocation<'_>) -> Result<bool, Failure> {
        let mut has_gap = false;
        while let Some(frame) = self.recorded.pop_front_if(|frame| frame.offset < end) {
            if frame.offset > self.next {
                has_gap = true;
                self.tell_lost(frame.offset, place)?;
            }
            if frame.offset + frame.count > self.next && self.frame(&frame, false, place)?.is_break() {
                // The range has ended, so nothing later is told.
                self.next = frame.offset + frame.count;
            }
        }
        Ok(has_gap)
    }

    /// Reads a segment. `Break`: the end of the range was reached.
    fn segment(
        &mut self,
        base: u64,
        next_base: Option<u64>,
        progress: &dyn Fn(u64),
    ) -> Result<ControlFlow<()>, Failure> {
        let name = layout::segment(&self.topic.dir, base);
        // The reasons are those of the line that a refused start prints.
        let (end, missing) = match next_base {
            Some(next_base) => (next_base, "missing-segment"),
            None => (self.topic.line, "below-watermark"),
        };
        let file = match Segment::open(self.topic, &name, base, next_base, progress) {
            Ok(file) => file,
            Err(reason) => {
                self.lost_up_to(end, DamageLocation { file: &name, position: 0, bytes: 0, reason: &reason })?;
                return Ok(Continue(()));
            }
        };
        let mut is_behind_tail = false;
        let mut flow = Continue(());
        // Reading the segment once more takes time, and is needed only where it is damaged.
        let mut proven_line = None;
        file.walk(&mut |piece| {
            match piece {
                // A crash during a start can leave frames here that are in the next segment too, and the torn tail after them.
                Piece::Frame { frame: Frame { offset, .. }, .. }
                | Piece::Unreadable(Unreadable { begin: search::FramePosition { offset, .. }, .. })
                    if next_base.is_some_and(|next_base| offset >= next_base) =>
                {
                    return Ok(Break(()));
                }
                Piece::Frame { position, frame } => {
                    flow = self.frame(
                        &frame,
                        is_behind_tail,
                        DamageLocation { file: &name, position, bytes: frame.size() as u64, reason: "unknown-kind" },
                    )?;
                }
                Piece::Unreadable(_) if is_behind_tail => {}
                Piece::Unreadable(Unreadable { begin, invalid, next }) => {
                    let behind = next.map_or(file.length, |next| next.position).max(begin.position);
                    let error = file.error_between(begin.position, behind);
                    if next_base.is_none() && error.is_none() {
                        let line = match proven_line {
                            Some(line) => line,
                            None => *proven_line.insert(file.proven_line(self.topic.line)?),
                        };
                        if begin.offset >= line && self.is_continued(begin.offset) {
                            is_behind_tail = true;
                            let place = DamageLocation {
                                file: &name,
                                position: begin.position,
                                bytes: 0,
                                reason: BELOW_COMMIT_LOG,
                            };
                            self.take_recorded(u64::MAX, place)?;
                            return Ok(Continue(()));
                        }
                    }
                    self.lost_up_to(
                        next.map_or(end, |next| next.offset),
                        DamageLocation {
                            file: &name,
                            position: begin.position,
                            bytes: behind - begin.position,
                            reason: error.as_deref().unwrap_or(invalid.as_str()),
                        },
                    )?;
                }
                Piece::End(at) if at.offset < end && self.next < end => {
                    self.lost_up_to(
                        end,
                        DamageLocation { file: &name, position: at.position, bytes: 0, reason: missing },
                    )?;
                }
                Piece::End(_) | Piece::NeedBytes { .. } => {}
            }
            Ok(flow)
        })?;
        Ok(flow)
    }

    fn frame(
        &mut self,
        frame: &Frame<'_>,
        is_behind_tail: bool,
        place: DamageLocation<'_>,
    ) -> Result<ControlFlow<()>, Failure> {
        let end = frame.offset + frame.count;
        if self.skips(frame, is_behind_tail)? {
            self.next = self.next.max(end);
            return Ok(Continue(()));
        }
        let mut buffer = Vec::new();
        match (frame.unpack(&mut buffer, crate::decoders::fastest()).and_then(|plain| plain.messages()), frame.kind) {
            (Some(messages), _) => {
                let (first, mut next) = (self.next, frame.offset);
                for (offset, message) in messages.filter(|(offset, _)| *offset >= first) {
                    self.gap(next, offset)?;
                    next = offset + 1;
                    match self.range.wants(offset, message.timestamp_ms) {
                        Break(()) => return Ok(Break(())),
                        Continue(false) => {}
                        Continue(true) if is_behind_tail => (self.found)(LogItem::BehindTail { offset, message })?,
                        Continue(true) => (self.found)(LogItem::Message { offset, message })?,
                    }
                }
                self.gap(next, end)?;
            }
            (None, Kind::LostRun | Kind::RemovedRun) => self.gap(frame.offset, end)?,
            (None, Kind::Padding) => {}
            (None, _) => self.tell_lost(end, place)?,
        }
        self.next = self.next.max(end);
        Ok(Continue(()))
    }

    /// Tells of the removed messages from `first` up to `next`, if any of them are wanted.
    fn gap(&mut self, first: u64, next: u64) -> Result<(), Failure> {
        match self.range.clip(first.max(self.next), next.max(self.next)) {
            Some((first, next)) if first < next => (self.found)(LogItem::Gap { first, next }),
            _ => Ok(()),
        }
    }

    /// Whether this walk needs neither the messages of a frame nor its gap.
    fn skips(&mut self, frame: &Frame<'_>, is_behind_tail: bool) -> Result<bool, Failure> {
        let fate = match &mut self.purpose {
            Purpose::Transactions(index) => {
                if !is_behind_tail {
                    // The segment matters only for counts that no export needs.
                    index.add_frame(0, frame);
                }
                return Ok(true);
            }
            Purpose::Messages(_) if !frame.is_transactional() => return Ok(frame.is_run_without_messages()),
            Purpose::Messages(Some(index)) => index.fate_of(frame),
            Purpose::Messages(unknown) => unknown.insert(self.topic.transactions()?).fate_of(frame),
        };
        if fate == Fate::Open
            && let Some((first, next)) = self.range.clip(frame.offset.max(self.next), frame.offset + frame.count)
        {
            (self.found)(LogItem::Undecided(next - first))?;
        }
        Ok(fate != Fate::Committed)
    }

    /// The files are damaged up to this offset. That is told even if the commit log has all of it.
    fn lost_up_to(&mut self, next: u64, place: DamageLocation<'_>) -> Result<(), Failure> {
        if self.take_recorded(next, place)? && self.next >= next {
            return Ok(());
        }
        self.tell_lost(next, place)
    }

    fn tell_lost(&mut self, next: u64, place: DamageLocation<'_>) -> Result<(), Failure> {
        let first = self.next;
        self.next = first.max(next);
        let Some((first, next)) = self.range.clip(first, self.next) else { return Ok(()) };
        let DamageLocation { file, position, bytes, reason } = place;
        (self.found)(LogItem::Damage(Damage { first, next, file: file.into(), position, bytes, reason: reason.into() }))
    }
}

/// An open segment.
struct Segment<'a> {
    file: File,
    length: u64,
    base: u64,
    next_base: Option<u64>,
    salt: Salt,
    /// The `plimsoll.toml` of its data directory.
    format: Vec<u8>,
    progress: &'a dyn Fn(u64),
    /// What the device could not read: positions and errors.
    errors: RefCell<Vec<(u64, String)>>,
}

impl Segment<'_> {
    fn open<'a>(
        topic: &Topic<'_>,
        name: &str,
        base: u64,
        next_base: Option<u64>,
        progress: &'a dyn Fn(u64),
    ) -> Result<Segment<'a>, String> {
        let file = File::open(topic.root.join(name)).map_err(|error| error.to_string())?;
        let length = file.metadata().map_err(|error| error.to_string())?.len();
        let salt = match &topic.log_id {
            Some(log_id) => Salt::new(log_id, base),
            None => match segment::salt_from_frames(&file) {
                Ok(Some((_, salt))) => salt,
                Ok(None) if length == 0 => Salt(0),
                Ok(None) => return Err("log-id-lost".into()),
                Err(error) => return Err(error.to_string()),
            },
        };
        let format = segment::format_file(topic.root);
        Ok(Segment { file, length, base, next_base, salt, format, progress, errors: RefCell::default() })
    }

    /// Calls `visit` for each piece, up to and including the end.
    fn walk(&self, visit: &mut dyn FnMut(Piece<'_>) -> Result<ControlFlow<()>, Failure>) -> Result<(), Failure> {
        let mut salvage = Salvage::new(self.salt, self.base, self.next_base).with_format(&self.format);
        loop {
            match salvage.next() {
                Piece::NeedBytes { position } => {
                    let length = self.length.saturating_sub(position).min(PIECE as u64) as usize;
                    let bytes = read_past_errors(
                        &|bytes, position| self.file.read_at(bytes, position),
                        position,
                        length,
                        &mut |position, error| self.errors.borrow_mut().push((position, error.to_string())),
                    );
                    (self.progress)(bytes.len() as u64);
                    salvage.push(&bytes.into());
                }
                piece => {
                    let is_end = matches!(piece, Piece::End(_));
                    if visit(piece)?.is_break() || is_end {
                        return Ok(());
                    }
                }
            }
        }
    }

    fn error_between(&self, from: u64, to: u64) -> Option<String> {
        self.errors.borrow().iter().find(|(position, _)| (from..to).contains(position)).map(|(_, error)| error.clone())
    }

    /// The line, or a higher one that a frame of this segment proves.
    fn proven_line(&self, line: u64) -> Result<u64, Failure> {
        let mut proven = line;
        let quiet = Segment {
            file: self.file.try_clone()?,
            progress: &|_| (),
            errors: RefCell::default(),
            format: self.format.clone(),
            ..*self
        };
        quiet.walk(&mut |piece| {
            if let Piece::Frame { frame, .. } = piece {
                proven = proven.max(frame.evidence().unwrap_or(0));
            }
            Ok(Continue(()))
        })?;
        Ok(proven)
    }
}

/// Reads bytes up to the end of the file. Bytes that the device can't read become 0xff, which is no valid frame, and `failed` is told
/// where they are.
fn read_past_errors(
    read: &dyn Fn(&mut [u8], u64) -> io::Result<usize>,
    position: u64,
    length: usize,
    failed: &mut dyn FnMut(u64, io::Error),
) -> Vec<u8> {
    let mut bytes = vec![0; length];
    let (mut filled, mut in_blocks) = (0, false);
    while filled < length {
        let at = position + filled as u64;
        let end = if in_blocks { length.min(filled + BLOCK - (at % BLOCK as u64) as usize) } else { length };
        match read(&mut bytes[filled..end], at) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(_) if !in_blocks => in_blocks = true,
            Err(error) => {
                bytes[filled..end].fill(0xff);
                filled = end;
                failed(at, error);
            }
        }
    }
    bytes.truncate(filled);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_blocks_that_the_device_cannot_read_are_lost() {
        let file: Vec<u8> = (0..20_000).map(|at| (at % 251) as u8).collect();
        let bad = 8192..12_288;
        let read = |bytes: &mut [u8], position: u64| {
            let from = position as usize;
            let to = file.len().min(from + bytes.len());
            if from < bad.end && to > bad.start {
                return Err(io::Error::from_raw_os_error(5));
            }
            bytes[..to - from].copy_from_slice(&file[from..to]);
            Ok(to - from)
        };
        let mut failed = Vec::new();
        let found =
            read_past_errors(&read, 100, 30_000, &mut |position, error| failed.push((position, error.raw_os_error())));
        let mut expected = file.clone();
        expected[bad].fill(0xff);
        assert!(found == expected[100..]);
        assert_eq!(failed, [(8192, Some(5))]);
    }

    #[test]
    fn a_time_is_the_first_message_with_it_even_if_the_clock_was_set_back() {
        let times = [10, 20, 30, 15, 40, 50];
        let requested = |from, to| {
            let mut range = Range::new(from, to);
            let mut found = Vec::new();
            for (offset, time_ms) in (0..).zip(times) {
                match range.wants(offset, time_ms) {
                    Break(()) => break,
                    Continue(true) => found.push(offset),
                    Continue(false) => {}
                }
            }
            found
        };
        assert_eq!(requested(SeekTo::Start, SeekTo::End), [0, 1, 2, 3, 4, 5]);
        assert_eq!(requested(SeekTo::TimeMs(20), SeekTo::TimeMs(40)), [1, 2, 3]);
        assert_eq!(requested(single_log::at_offset(4), single_log::at_offset(5)), [4]);
        assert!(requested(SeekTo::End, SeekTo::End).is_empty());
    }
}
