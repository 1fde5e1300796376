//! What is stored on the simulated disk: logs, journals of work queues, groups, dead letters. What the commit log has for
//! them counts as stored.
//!
//! The checker compares replies with the files themselves, and not with what the broker believes. Of core this uses only the
//! decoders of the file formats.

mod commit_log;
pub(crate) mod image;

use crate::disk::SimDisk;
use commit_log::LogRecords;
use plimsoll_core::format::compression::Decoders;
use plimsoll_core::format::frame::{self, Decoded, Frame, Kind, LogId, Salt};
use plimsoll_core::format::layout;
use plimsoll_core::format::message::Message;
use plimsoll_core::format::offset_file::parse_offset;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::watermark::{self, Watermark};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

const READ_BYTES: u64 = 8 << 10;

/// Which state of a file is read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Layer {
    /// The page cache: what the process sees.
    Cache,
    /// The platter: what no power loss can take.
    Platter,
}

impl Layer {
    /// At most `length` bytes of a file. `None`: there is no file of this name.
    pub(crate) fn file(self, disk: &SimDisk, path: &str, position: u64, length: u64) -> Option<Vec<u8>> {
        match self {
            Layer::Cache => disk.cached_file(path, position, length),
            Layer::Platter => disk.forced_file(path, position, length),
        }
    }
}

/// The checkers read the same few files after each reply, and to parse them would take a tenth of a run.
fn parse_toml(file: Vec<u8>) -> Option<TopicToml> {
    const PARSED_MAX: usize = 256;
    thread_local! {
        static PARSED: RefCell<BTreeMap<Vec<u8>, Option<TopicToml>>> = const { RefCell::new(BTreeMap::new()) };
    }
    PARSED.with_borrow_mut(|parsed| {
        if parsed.len() == PARSED_MAX {
            parsed.clear();
        }
        parsed.entry(file).or_insert_with_key(|file| TopicToml::parse(file).ok()).clone()
    })
}

/// The frames from the beginning of `bytes` up to the first invalid one, each with its position.
fn frames(bytes: &[u8], salt: Salt) -> impl Iterator<Item = (usize, Frame<'_>)> {
    let mut end = 0;
    std::iter::from_fn(move || {
        let Decoded::Frame(frame) = frame::decode(&bytes[end..], salt) else { return None };
        let position = end;
        end += frame.size();
        Some((position, frame))
    })
}

/// A part of each message of any frame, with its offset. Panics if a frame with a right checksum does not unpack.
pub(crate) fn messages_in<T>(frame: &Frame<'_>, part: impl Fn(&Message<'_>) -> T) -> Vec<(u64, T)> {
    if frame.marker().is_some() {
        return Vec::new();
    }
    let mut buffer = Vec::new();
    let plain = frame.unpack(&mut buffer, Decoders::default()).expect("the broker stores only batches that unpack");
    plain.messages().into_iter().flatten().map(|(offset, message)| (offset, part(&message))).collect()
}

/// The offset and the work queue, if the frame is a retry. The broker writes those as plain frames.
fn retry(frame: &Frame<'_>) -> Option<(u64, String)> {
    let (offset, message) = frame.messages()?.next()?;
    let (_, queue) = message.headers().find(|(name, _)| *name == b"plimsoll-queue")?;
    Some((offset, String::from_utf8_lossy(queue).into_owned()))
}

/// One topic's log. It remembers how far it was read, and continues there.
#[derive(Clone, Debug)]
pub(crate) struct StoredLog {
    layer: Layer,
    dir: String,
    log_id: Option<LogId>,
    /// The segment that is being read.
    base: Option<u64>,
    position: u64,
    end: u64,
    /// What the commit log has for it, and how far that reaches.
    recorded: Option<Box<LogRecords>>,
    recorded_end: u64,
    /// The retries as far as it was read, each with the name of its work queue.
    pub(crate) retries: BTreeMap<u64, String>,
}

impl StoredLog {
    pub(crate) fn new(layer: Layer, topic: &str) -> StoredLog {
        let dir = layout::topic(topic);
        StoredLog {
            layer,
            dir,
            log_id: None,
            base: None,
            position: 0,
            end: 0,
            recorded: None,
            recorded_end: 0,
            retries: BTreeMap::new(),
        }
    }

    /// The offset after the last valid frame without a hole before it. Reads on only if that is below `requested` so far.
    pub(crate) fn end(&mut self, disk: &SimDisk, requested: u64) -> u64 {
        let mut retries = Vec::new();
        while self.end.max(self.recorded_end) < requested
            && self.advance(disk, &mut |frame| retries.extend(retry(frame)))
        {}
        self.retries.extend(retries);
        self.recorded_end = self.recorded_end.max(self.end);
        if let Some(log_id) = self.log_id.filter(|_| self.recorded_end < requested) {
            let recorded = self.recorded.get_or_insert_with(|| Box::new(LogRecords::new(self.layer)));
            recorded.read_on(&log_id, disk);
            for frame in recorded.behind(self.recorded_end) {
                self.retries.extend(retry(&frame));
                self.recorded_end += frame.count;
            }
        }
        self.recorded_end
    }

    /// The same with any items of each frame, and the end of the log.
    fn read_all<T>(&mut self, disk: &SimDisk, items: impl Fn(&Frame<'_>) -> Vec<(u64, T)>) -> (Vec<(u64, T)>, u64) {
        let mut messages = Vec::new();
        let Some(log_id) = self.log_id(disk) else { return (messages, 0) };
        let mut bases = self.bases(disk);
        bases.sort_unstable();
        // A power loss may bring back segments below the start. They do not belong to the log any more.
        let first = self.first(disk).unwrap_or(0);
        let mut expected = first;
        for base in bases.into_iter().filter(|base| *base >= first) {
            // Messages after a hole do not belong to the log. Neither do messages of a segment that overlap with the next one.
            if base != expected {
                messages.retain(|(offset, _)| *offset < base);
            }
            if base > expected {
                break;
            }
            expected = base;
            for (_, frame) in frames(&self.segment(disk, base), Salt::new(&log_id, base)) {
                if frame.offset != expected {
                    break;
                }
                messages.extend(items(&frame));
                expected += frame.count;
            }
        }
        for frame in LogRecords::read(self.layer, &log_id, disk).behind(expected) {
            messages.extend(items(&frame));
            expected += frame.count;
        }
        (messages, expected)
    }

    /// Whether a segment or the commit log has such a frame for it.
    pub(crate) fn has_frame(&mut self, disk: &SimDisk, is_meant: fn(&Frame<'_>) -> bool) -> bool {
        let Some(log_id) = self.log_id(disk) else { return false };
        for base in self.bases(disk) {
            if frames(&self.segment(disk, base), Salt::new(&log_id, base)).any(|(_, frame)| is_meant(&frame)) {
                return true;
            }
        }
        LogRecords::read(self.layer, &log_id, disk).all().any(|frame| is_meant(&frame))
    }

    /// Whether the frames of a segment follow each other up to this offset, and one of them ends there.
    pub(crate) fn reaches(&mut self, disk: &SimDisk, base: u64, end: u64) -> bool {
        let Some(log_id) = self.log_id(disk) else { return false };
        let mut expected = base;
        for (_, frame) in frames(&self.segment(disk, base), Salt::new(&log_id, base)) {
            if frame.offset != expected || expected >= end {
                break;
            }
            expected += frame.count;
        }
        expected == end
    }

    /// A frame of the newest segment of which a later frame proves that it was durable: the path of the segment, and the position
    /// of the payload.
    pub(crate) fn proved_frame(&mut self, disk: &SimDisk) -> Option<(String, u64)> {
        let newest = self.bases(disk).into_iter().max()?;
        let salt = Salt::new(&self.log_id(disk)?, newest);
        let bytes = self.segment(disk, newest);
        let frames: Vec<_> = frames(&bytes, salt).collect();
        let proved = frames.iter().filter_map(|(_, frame)| frame.evidence()).max()?;
        // A frame proves only that earlier ones were durable.
        let (position, _) = frames.into_iter().rfind(|(_, frame)| frame.offset < proved)?;
        Some((layout::segment(&self.dir, newest), (position + frame::HEADER_BYTES) as u64))
    }

    /// The path of the segment that has this offset, and a position inside of its frame. `None`: it is not in the log.
    pub(crate) fn middle_of_frame(&mut self, disk: &SimDisk, offset: u64) -> Option<(String, u64)> {
        if offset < self.start_in(self.layer, disk) {
            return None;
        }
        let base = self.bases(disk).into_iter().filter(|base| *base <= offset).max()?;
        let (salt, bytes) = (Salt::new(&self.log_id(disk)?, base), self.segment(disk, base));
        let (position, frame) = frames(&bytes, salt).find(|(_, frame)| offset < frame.offset + frame.count)?;
        Some((layout::segment(&self.dir, base), (position + frame.size() / 2) as u64))
    }

    /// Reads one piece. Returns whether there was anything new.
    fn advance(&mut self, disk: &SimDisk, visit: &mut dyn FnMut(&Frame<'_>)) -> bool {
        let Some(log_id) = self.log_id(disk) else { return false };
        let base = match self.base {
            Some(base) => base,
            None => match self.first(disk) {
                Some(base) => {
                    (self.base, self.position, self.end) = (Some(base), 0, base);
                    base
                }
                None => return false,
            },
        };
        let salt = Salt::new(&log_id, base);
        let path = layout::segment(&self.dir, base);
        let mut length = READ_BYTES;
        loop {
            let Some(bytes) = self.layer.file(disk, &path, self.position, length) else {
                return self.skip_removed_segment(disk);
            };
            let (mut at, mut needed) = (0, 0);
            loop {
                match frame::decode(&bytes[at..], salt) {
                    Decoded::Frame(frame) if frame.offset == self.end => {
                        visit(&frame);
                        self.end += frame.count;
                        at += frame.size();
                    }
                    Decoded::NeedBytes(bytes) => {
                        needed = bytes as u64;
                        break;
                    }
                    _ => break,
                }
            }
            self.position += at as u64;
            if at > 0 {
                return true;
            }
            if needed > bytes.len() as u64 && bytes.len() as u64 == length {
                length = needed;
                continue;
            }
            // The next segment begins where this one ends.
            if self.end > base && self.bases(disk).contains(&self.end) {
                (self.base, self.position) = (Some(self.end), 0);
                return true;
            }
            // A power loss may bring back a segment below the start and not the ones after it.
            if let Some(first) = self.first(disk).filter(|first| *first > base) {
                (self.base, self.position, self.end) = (Some(first), 0, first);
                return true;
            }
            return false;
        }
    }

    /// Retention has removed the segment that was being read. Continues with the next one.
    fn skip_removed_segment(&mut self, disk: &SimDisk) -> bool {
        let bases = self.bases(disk);
        let holds_end = bases.iter().copied().filter(|base| *base <= self.end).max();
        match holds_end.or(bases.into_iter().min()).filter(|base| Some(*base) != self.base) {
            Some(base) => {
                (self.base, self.position, self.end) = (Some(base), 0, base);
                true
            }
            None => false,
        }
    }

    /// The base offset of the segment that contains the start of the log. Older segments do not belong to the log any more.
    pub(crate) fn first(&self, disk: &SimDisk) -> Option<u64> {
        let (start, bases) = (self.start_in(self.layer, disk), self.bases(disk));
        bases.iter().copied().filter(|base| *base <= start).max().or(bases.into_iter().min())
    }

    pub(crate) fn start_in(&self, layer: Layer, disk: &SimDisk) -> u64 {
        let slots = layer.file(disk, &layout::watermark(&self.dir), 0, watermark::FILE_BYTES as u64);
        Watermark::read(&slots.unwrap_or_default()).current().map_or(0, |slot| slot.start)
    }

    /// The bytes of a segment; none if there is no such file.
    fn segment(&self, disk: &SimDisk, base: u64) -> Vec<u8> {
        let path = layout::segment(&self.dir, base);
        self.layer.file(disk, &path, 0, u64::from(u32::MAX)).unwrap_or_default()
    }

    pub(crate) fn bases(&self, disk: &SimDisk) -> Vec<u64> {
        let dir = layout::log(&self.dir);
        let names = match self.layer {
            Layer::Cache => disk.cached_names(&dir),
            Layer::Platter => disk.forced_names(&dir),
        };
        let names = names.unwrap_or_default();
        names.iter().filter_map(|name| layout::parse_segment(name)).collect()
    }

    /// The id of the topic's log.
    pub(crate) fn log_id(&mut self, disk: &SimDisk) -> Option<LogId> {
        if self.log_id.is_none() {
            let path = layout::log_toml(&self.dir);
            self.log_id = parse_toml(self.layer.file(disk, &path, 0, 4096)?).map(|toml| toml.log_id);
        }
        self.log_id
    }
}

/// The state that the journal of a work queue describes.
#[derive(Clone, PartialEq, Eq, Debug, Default, Hash)]
pub(crate) struct Journal {
    /// No message from here on was delivered.
    pub(crate) next: u64,
    /// The pending messages below that, with their numbers of deliveries.
    pub(crate) pending: BTreeMap<u64, u32>,
    /// The messages below `next` that it has only looked at.
    backlog: BTreeSet<u64>,
    /// The messages that it has decided to make dead letters.
    pub(crate) dying: BTreeSet<u64>,
    /// The queue never delivers a message below this one.
    pub(crate) begins: u64,
}

impl Journal {
    /// Reads the files in the directory of the queue, by docs/file-format.md alone. `None`: there is no such queue.
    pub(crate) fn read(layer: Layer, topic: &str, queue: &str, disk: &SimDisk) -> Option<Journal> {
        let mut log = StoredLog::new(layer, &format!("{topic}/queues/{queue}"));
        let log_id = log.log_id(disk)?;
        let mut bases = log.bases(disk);
        bases.sort_unstable();
        let first = log.first(disk)?;
        let toml = layer.file(disk, &layout::log_toml(&log.dir), 0, 4096)?;
        let begins = parse_toml(toml)?.begins;
        let (mut journal, mut expected) = (Journal { next: begins, begins, ..Journal::default() }, first);
        for base in bases.into_iter().filter(|base| *base >= first) {
            if base != expected {
                break;
            }
            for (_, frame) in frames(&log.segment(disk, base), Salt::new(&log_id, base)) {
                if frame.offset != expected {
                    break;
                }
                if frame.kind == Kind::QueueOperation {
                    journal.apply(&frame.payload[frame::PREFIX_BYTES..])?;
                }
                expected += frame.count;
            }
        }
        for frame in LogRecords::read(layer, &log_id, disk).behind(expected) {
            journal.apply(&frame.payload[frame::PREFIX_BYTES..])?;
        }
        Some(journal)
    }

    /// Whether the queue is done with the message.
    pub(crate) fn is_done(&self, offset: u64) -> bool {
        offset < self.next && !self.pending.contains_key(&offset) && !self.backlog.contains(&offset)
    }

    fn apply(&mut self, operation: &[u8]) -> Option<()> {
        let (kind, mut rest) = operation.split_first()?;
        match kind {
            // RESERVE, CONFIRM and TAKE: runs of offsets.
            1 | 2 | 8 => {
                while !rest.is_empty() {
                    let first = u64::from_be_bytes(take(&mut rest)?);
                    let count = u64::from(u32::from_be_bytes(take(&mut rest)?));
                    // Empty runs only tell of cancellations.
                    if count == 0 {
                        continue;
                    }
                    let reached = self.next..first.max(self.next);
                    self.pending.extend(reached.map(|offset| (offset, 0)));
                    for offset in first..first + count {
                        self.backlog.remove(&offset);
                        if *kind == 2 {
                            self.pending.remove(&offset);
                        } else if *kind == 8 {
                            self.pending.entry(offset).or_default();
                        } else if offset >= self.next {
                            self.pending.insert(offset, 1);
                        } else if let Some(deliveries) = self.pending.get_mut(&offset) {
                            *deliveries += 1;
                        }
                    }
                    self.next = self.next.max(first + count);
                }
            }
            4 => _ = self.dying.insert(u64::from_be_bytes(take(&mut rest)?)),
            // A checkpoint.
            5 => {
                self.dying.clear();
                let next = u64::from_be_bytes(take(&mut rest)?);
                let _sequence: [u8; 4] = take(&mut rest)?;
                let mut pending = BTreeMap::new();
                while !rest.is_empty() {
                    let offset = u64::from_be_bytes(take(&mut rest)?);
                    pending.insert(offset, u32::from_be_bytes(take(&mut rest)?));
                    let _due_and_sequence: [u8; 12] = take(&mut rest)?;
                    let [reason] = take(&mut rest)?;
                    self.dying.extend((reason != 0).then_some(offset));
                }
                (self.next, self.pending) = (next, pending);
                self.backlog.clear();
            }
            // A checkpoint that keeps the backlog.
            6 => {
                let mut backlog = std::mem::take(&mut self.backlog);
                self.apply(rest.get(8..)?)?;
                backlog.retain(|offset| !self.pending.contains_key(offset));
                self.backlog = backlog;
            }
            // Entries of the backlog.
            7 | 9 => {
                let [parked, replaced] = if *kind == 9 { take_key_notes(&mut rest)? } else { Default::default() };
                // A page replaces all that the backlog had in its range.
                let page = u64::from_be_bytes(take(&mut rest)?)..u64::from_be_bytes(take(&mut rest)?);
                self.backlog.retain(|offset| !page.contains(offset));
                for offset in &replaced {
                    self.pending.remove(offset);
                    self.backlog.remove(offset);
                }
                // With the entries they cover all offsets that the record passes.
                let last = parked.iter().chain(&replaced).max();
                self.next = last.map_or(self.next, |last| self.next.max(last + 1));
                self.backlog.extend(parked);
                for _ in 0..u32::from_be_bytes(take(&mut rest)?) {
                    let offset = u64::from_be_bytes(take(&mut rest)?);
                    let holds_its_key = i64::from_be_bytes(take(&mut rest)?) == i64::MIN;
                    let _key: [u8; 8] = take(&mut rest)?;
                    self.pending.extend((self.next..offset).map(|offset| (offset, 0)));
                    self.next = self.next.max(offset + 1);
                    if !holds_its_key || !self.pending.contains_key(&offset) {
                        self.pending.remove(&offset);
                        self.backlog.insert(offset);
                    }
                }
            }
            _ => {}
        }
        Some(())
    }
}

/// The committed offset of an ordered group. `None`: it has no file that can be read.
pub(crate) fn committed(layer: Layer, topic: &str, group: &str, disk: &SimDisk) -> Option<u64> {
    let in_file = parse_offset(&layer.file(disk, &layout::group_offset(&layout::topic(topic), group), 0, 100)?)?;
    let log_id = StoredLog::new(layer, topic).log_id(disk)?;
    Some(in_file.max(LogRecords::read(layer, &log_id, disk).group(group)))
}

/// Reads the notes of a record of kind 9, and returns its parked and its replaced jobs.
fn take_key_notes(rest: &mut &[u8]) -> Option<[Vec<u64>; 2]> {
    let mut parts = [const { Vec::new() }; 4];
    // The last two are the pauses, and the times of debounced jobs.
    for offsets in &mut parts {
        for _ in 0..u32::from_be_bytes(take(rest)?) {
            let (base, bits) = (u64::from_be_bytes(take(rest)?), u64::from_be_bytes(take(rest)?));
            offsets.extend((0..64).filter(|bit| bits >> bit & 1 == 1).map(|bit| base + bit));
        }
    }
    let [parked, replaced, ..] = parts;
    Some([parked, replaced])
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, left) = rest.split_first_chunk()?;
    *rest = left;
    Some(*taken)
}
