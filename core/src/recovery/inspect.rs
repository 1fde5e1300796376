//! Recovery, first half: reads what a start has to know, decides whether it is damaged, and changes nothing. Most
//! closed segments of a large log are not read (see `choose_what_to_read`).
//!
//! # The cases
//!
//! Segments that are completely below the recorded log start are ignored, whatever is missing among them (crash story:
//! *unlinks out of order*). The others are read in order. A segment ends at the latest where the next one begins.
//!
//! - The **first invalid place** is where no valid frame with the expected offset begins. This offset is **b**. If
//!   there are only zeros up to the end of a segment, this is unused space and not an invalid place.
//! - The **evidence** is the offset below which everything is known to have been durable. It is the largest of the
//!   persisted watermark, the committed offsets of the groups, and (offset − lag) of every valid frame after the
//!   invalid place, which are searched byte by byte.
//!
//! | first invalid place | evidence ≤ b | evidence > b |
//! |---|---|---|
//! | none, the log ends at b | `OK` | `CORRUPT`: durable messages are missing |
//! | in the last segment | `TRUNCATED_TAIL`: only frames that were never forced are damaged | `CORRUPT` |
//! | in an earlier segment, or one is missing, or the first begins above the start | `CORRUPT` | `CORRUPT` |
//!
//! Why is a valid frame after the damage not enough for `CORRUPT`? Unforced sectors reach the device in any order. So
//! after a normal power loss there can be valid frames after damaged ones, above the watermark. The broker must start
//! after a normal power loss (P8).
//!
//! Why is the log not simply truncated? Below the watermark this would delete acknowledged messages (P1, P7). A flipped
//! bit in the last durable frame looks exactly like a torn tail, and only the watermark shows the difference. This has
//! a limit: after a power loss the running slot may be one batch old. Then damage in exactly the last forced batch
//! looks like a torn tail.
//!
//! An earlier segment is never torn, because a roll forces the old segment before it creates the new one.
//!
//! The commit log is read first. Its frames continue a log at b, and its offsets move groups (`redo.rs`). The
//! watermark and the lag speak of the log's own files, so they are compared with b. All other evidence is compared with
//! the end after these frames.

use crate::config::Config;
use crate::effect::{FieldValue, FileId, HaltKind, IoError, IoErrorKind, Report};
use crate::format::features::FrameFeatures;
use crate::format::frame::{self, Decoded, Frame, Invalid, Kind, LogId, PREFIX_BYTES, Salt};
use crate::format::producers::{self, ClosedSegment, Producers};
use crate::format::queue_state::QueueState;
use crate::format::scan::{Scan, Step};
use crate::format::search::{Search, SearchOutcome};
use crate::format::topic_file::{FileError, TopicToml};
use crate::format::transaction_index::TransactionIndex;
use crate::format::watermark::{self, Watermark, WatermarkSlot};
use crate::format::{layout, names, offset_file};
use crate::io::reading::{ReadAhead, list_or_nothing, read_metadata_file, read_whole};
use crate::io::{Io, side_by_side};
use crate::log::dedup::{Dedup, Window};
use crate::log::index::Index;
use crate::log::{defaults, forget};
use crate::recovery::read_topics::ReadTopics;
use crate::recovery::redo::{PendingRedo, Redo};
use crate::recovery::tomls::{settings_among, settings_in_force};
use crate::settings::Settings;
use crate::topic::TopicDescription;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::cell::RefCell;
use core::mem;

/// Where the first invalid place is: the first position without a valid frame with the expected offset.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FirstInvalid {
    /// There is none: all frames up to the end of the log are valid.
    None,
    /// In the last segment.
    InLast,
    /// In an earlier segment, between two segments, or before the first one.
    Earlier,
}

/// What recovery decides about one log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Conclusion {
    /// Every record is valid.
    Ok,
    /// The tail is torn, but all durable messages are there.
    TruncatedTail,
    /// Durable messages are damaged. The start is refused, and nothing is changed (P7).
    Corrupt,
}

impl Conclusion {
    /// The word in the `RECOVERY` line.
    pub fn as_str(self) -> &'static str {
        match self {
            Conclusion::Ok => "OK",
            Conclusion::TruncatedTail => "TRUNCATED_TAIL",
            Conclusion::Corrupt => "CORRUPT",
        }
    }
}

/// The decision table in the documentation of this module. `end` is b.
pub fn conclude(first_invalid: FirstInvalid, evidence: u64, end: u64) -> Conclusion {
    match (first_invalid, evidence > end) {
        (FirstInvalid::None, false) => Conclusion::Ok,
        (FirstInvalid::InLast, false) => Conclusion::TruncatedTail,
        (FirstInvalid::None | FirstInvalid::InLast, true) => Conclusion::Corrupt,
        (FirstInvalid::Earlier, _) => Conclusion::Corrupt,
    }
}

/// The reason for a topic that a newer version has written.
pub(crate) const UNKNOWN_FORMAT: &str = "unknown-format";
/// The reason for a topic or a work queue that is gone, although its removal was not recorded.
pub(crate) const MISSING_LOG: &str = "missing-log";
/// The same for an ordered group.
pub(crate) const MISSING_GROUP: &str = "missing-group";
pub(crate) const PRODUCERS_UNREADABLE: &str = "producers-unreadable";

/// What is damaged, and where.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Damage {
    /// The word that is printed for the reason.
    pub reason: &'static str,
    /// The file, relative to the data directory.
    pub file: String,
    /// The position in the file.
    pub position: u64,
    /// The offset that should be there.
    pub expected: u64,
    /// The position of the first valid frame after it.
    pub valid_record_at: Option<u64>,
    /// The group or work queue that has acknowledged more than the log holds, and up to where.
    pub group: Option<(String, u64)>,
}

/// The torn tail of the last segment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Tail {
    /// How many bytes there are from the first invalid place to the last byte that is not zero.
    pub bytes: u64,
    /// How many valid frames are behind that place. They were never forced, and are dropped.
    pub dropped: u64,
}

/// One segment as it was found.
#[derive(Debug)]
pub(crate) struct FoundSegment {
    pub(crate) base: u64,
    pub(crate) file: FileId,
    pub(crate) length: u64,
    /// Where its frames end.
    pub(crate) end: u64,
    pub(crate) index: Index,
    /// How many offsets its runs stand for.
    pub(crate) removed: u64,
    /// Whether its frames were read. If not, they are checked while the broker serves.
    pub(crate) is_checked: bool,
}

/// One segment as it was found, for tools that show it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SegmentInspection {
    /// The base offset.
    pub base: u64,
    /// The length of the file.
    pub length: u64,
    /// Where its valid frames end. After that there is unused space, or the damage or the torn tail.
    pub end: u64,
}

/// A topic, or the journal of a work queue, as it was found. Nothing was changed.
#[derive(Debug)]
pub struct LogInspection {
    /// The topic's name.
    pub name: String,
    /// For a journal: the name of the work queue.
    pub group: Option<String>,
    /// The journals of the topic's work queues.
    pub queues: Vec<LogInspection>,
    /// What recovery has decided.
    pub conclusion: Conclusion,
    /// How many messages there are from the start to the end of the log.
    pub records: u64,
    /// The persisted durable watermark, as it was found.
    pub line: u64,
    /// The log start offset.
    pub start: u64,
    /// The end of the log: the first offset without a valid frame, in its segments or in the commit log.
    pub end: u64,
    /// The damage, if there is any.
    pub damage: Option<Damage>,
    /// The torn tail, if there is one.
    pub tail: Option<Tail>,
    /// The size of all frames in its segments.
    pub bytes: u64,
    /// The committed offsets of its groups.
    pub groups: Vec<(String, u64)>,
    /// Files and directories that were not finished, and sidecars without a closed segment. They are removed.
    pub leftovers: Vec<String>,
    /// Files that Plimsoll did not create.
    pub unknown: Vec<String>,
    /// The size of its segments that were not read. They are checked while the broker serves.
    pub unread_bytes: u64,
    /// How long reading it took.
    pub elapsed_ms: u64,
    /// Where its segments end.
    pub(crate) own_end: u64,
    /// What the commit log has for it.
    pub(crate) pending: PendingRedo,
    /// That has moved a group.
    pub(crate) has_moved_group: bool,
    /// The ordered groups that have a [placeholder](layout::group_placeholder).
    pub(crate) placeholders: Vec<String>,
    pub(crate) toml: TopicToml,
    /// That file could be read.
    pub(crate) has_toml: bool,
    /// The file says less about its topic than `toml`.
    pub(crate) is_toml_outdated: bool,
    pub(crate) slots: Watermark,
    pub(crate) watermark: Option<FileId>,
    pub(crate) segments: Vec<FoundSegment>,
    /// A directory is missing that every log has. Tools that copy files may leave out empty ones.
    pub(crate) lacks_directory: bool,
    pub(crate) has_queues_dir: bool,
    /// The base offsets of segments below the recorded log start.
    pub(crate) below_start: Vec<u64>,
    /// Where in the last segment the frame at the persisted watermark begins. 0 if the watermark is below that segment.
    pub(crate) line_position: u64,
    /// For a journal: the state that its operations add up to.
    pub(crate) state: QueueState,
    /// The publishes that are remembered, from the log and from the `producers` file.
    pub(crate) dedup: Dedup,
    /// Its transactions, from the same sources.
    pub(crate) transactions: TransactionIndex,
    /// The `producers` file knows of frames of transactions above the persisted watermark.
    pub(crate) is_producers_ahead: bool,
    /// The transactions of such a file, if the log has turned out to have all these frames.
    pub(crate) confirmed_transactions: Option<TransactionIndex>,
    /// It calls the last segment closed, as it can in a backup by 0.6.5 or earlier.
    pub(crate) is_last_segment_described: bool,
    /// The `producers` file has all remembered publishes below this offset.
    pub(crate) stored_below: u64,
    /// The length of that file.
    pub(crate) producers_bytes: u64,
    /// The index of the last segment up to `line_position`.
    pub(crate) index_below_line: Index,
}

impl LogInspection {
    pub(super) fn new(name: &str, group: Option<&str>, stride: u64) -> LogInspection {
        LogInspection {
            name: name.into(),
            group: group.map(String::from),
            queues: Vec::new(),
            conclusion: Conclusion::Corrupt,
            records: 0,
            line: 0,
            start: 0,
            end: 0,
            damage: None,
            tail: None,
            bytes: 0,
            groups: Vec::new(),
            leftovers: Vec::new(),
            unknown: Vec::new(),
            unread_bytes: 0,
            elapsed_ms: 0,
            own_end: 0,
            pending: PendingRedo::default(),
            has_moved_group: false,
            placeholders: Vec::new(),
            toml: TopicToml::default(),
            has_toml: false,
            is_toml_outdated: false,
            slots: Watermark { running: None, anchored: None },
            watermark: None,
            segments: Vec::new(),
            lacks_directory: false,
            has_queues_dir: false,
            below_start: Vec::new(),
            line_position: 0,
            state: QueueState::default(),
            dedup: Dedup::default(),
            transactions: TransactionIndex::default(),
            is_producers_ahead: false,
            confirmed_transactions: None,
            is_last_segment_described: false,
            stored_below: 0,
            producers_bytes: 0,
            index_below_line: Index::new(stride),
        }
    }

    /// Its segments from the log start on. Reading ends at the first damage, so later segments may be missing.
    pub fn segments(&self) -> Vec<SegmentInspection> {
        let rendered =
            |segment: &FoundSegment| SegmentInspection { base: segment.base, length: segment.length, end: segment.end };
        self.segments.iter().map(rendered).collect()
    }

    /// Kafka's transactions in it, as far as it was read, including the frames in the commit log.
    pub fn transactions(&self) -> &TransactionIndex {
        &self.transactions
    }

    /// The frames after its segments that only the commit log has. The next start appends them.
    pub fn frames_in_commit_log(&self) -> impl Iterator<Item = Frame<'_>> {
        self.pending.behind(self.own_end)
    }

    /// Appends these frames to `out`, for a segment with this salt and index that ends at `end`. Returns its new end.
    pub(crate) fn seal_from_commit_log(&self, out: &mut Vec<u8>, salt: Salt, index: &mut Index, mut end: u64) -> u64 {
        for frame in self.frames_in_commit_log() {
            index.add_frame(end, &frame);
            frame::seal(out, salt, frame.offset, frame.payload);
            end += frame.size() as u64;
        }
        end
    }

    /// The size of these frames.
    pub(crate) fn bytes_in_commit_log(&self) -> u64 {
        self.frames_in_commit_log().map(|frame| frame.size() as u64).sum()
    }

    /// The escaped name that stands for this log alone. The folder of partition 0 would name the whole topic.
    pub(crate) fn address(&self) -> String {
        let name = self.toml.name_in(&self.name);
        if self.toml.index() == 0 && self.toml.settings.partitions() > 1 {
            names::partition(name, 0)
        } else {
            name.into()
        }
    }

    /// Returns what the commit log has for it and its work queues, because it will not be served.
    pub(crate) fn give_back(&mut self, redo: &mut Redo) {
        redo.keep(self.toml.log_id, mem::take(&mut self.pending));
        self.queues.iter_mut().for_each(|queue| queue.give_back(redo));
    }

    /// Call this after each publish. It may have pushed an id out of the window, which stays only if a queue has not
    /// finished its job (P13, P16).
    fn forget_finished_ids(&mut self) {
        let queues = &self.queues;
        if !queues.is_empty() {
            self.dedup.free_finished(2, |jobs| queues.iter().any(|queue| !queue.state.has_finished(jobs.clone())));
        }
    }

    /// Takes note of a frame. Returns false if it is one of a journal and no operation.
    fn track_frame(&mut self, frame: &Frame<'_>, window: Window) -> bool {
        match self.group {
            None if frame.offset < self.stored_below => {}
            None => {
                self.dedup.add_frame(frame, window);
                self.forget_finished_ids();
            }
            Some(_) if frame.kind == Kind::Padding => {}
            Some(_) => {
                let operation = (frame.kind == Kind::QueueOperation).then(|| &frame.payload[PREFIX_BYTES..]);
                return operation.and_then(|operation| self.state.apply(operation, frame.stamped_ms())).is_some();
            }
        }
        true
    }

    /// Adds what the commit log has. Its frames end before one that can't be read, so that counts as damage.
    fn redo(&mut self, window: Window) {
        let pending = mem::take(&mut self.pending);
        for frame in pending.behind(self.own_end) {
            if !self.track_frame(&frame, window) {
                break;
            }
            self.end += frame.count;
            self.bytes += frame.size() as u64;
            self.transactions.add_frame(self.segments.last().map_or(0, |last| last.base), &frame);
        }
        for (group, committed) in &mut self.groups {
            let recorded = pending.groups.get(group).filter(|recorded| **recorded > *committed);
            (*committed, self.has_moved_group) = recorded.map_or((*committed, self.has_moved_group), |it| (*it, true));
        }
        (self.records, self.pending) = (self.end.saturating_sub(self.start), pending);
    }

    /// The two slots of the watermark file. A power loss may have torn one of them, which does no harm.
    pub fn slots(&self) -> Watermark {
        self.slots
    }

    /// The base offsets of segments below the recorded log start. The next start removes them.
    pub fn below_start(&self) -> &[u64] {
        &self.below_start
    }

    /// Whether its creation was not finished. It has its name, but no client was told of it, and the name may be only
    /// in the page cache. Either both slots still have their first version and the log is empty (crash story: *the
    /// topic without a name*), or its directory is empty (*the name that came back*).
    pub(crate) fn is_unfinished(&self) -> bool {
        // Both slots must have their first version. If one is torn, it was being written for the second time, so the
        // name was forced before.
        let is_first =
            |slot: Option<WatermarkSlot>| slot.is_some_and(|slot| slot.sequence == watermark::SEQUENCE_UNFINISHED);
        let first_slots = is_first(self.slots.running) && is_first(self.slots.anchored);
        let nothing_in_it = self.groups.is_empty()
            && self.queues.is_empty()
            && matches!(self.segments[..], [FoundSegment { base: 0, length: 0, .. }]);
        self.conclusion == Conclusion::Ok && (self.watermark.is_none() || first_slots && nothing_in_it)
    }

    /// The topic's name, or `topic/queue` for a journal.
    pub fn full_name(&self) -> String {
        self.group.as_ref().map_or(self.name.clone(), |group| format!("{}/{group}", self.name))
    }

    /// Whether messages are gone whose publishes the `producers` file does not reach. Either they had no ids, or the
    /// file is too old.
    pub(crate) fn may_lack_publishes(&self) -> bool {
        let ends = self.segments.iter().skip(1).map(|next| next.base).chain([self.end]);
        let mut thinned = self.segments.iter().zip(ends).filter(|(segment, _)| segment.removed > 0);
        self.start > self.stored_below || thinned.any(|(_, end)| end > self.stored_below)
    }

    /// The topic, and the journals of its work queues.
    pub fn with_queues(&self) -> impl Iterator<Item = &LogInspection> {
        [self].into_iter().chain(&self.queues)
    }

    /// For a journal, as far as it was read: the offset below which everything is confirmed, and the number of messages
    /// that were delivered and are not confirmed.
    pub fn queue(&self) -> Option<(u64, u64)> {
        self.group.is_some().then(|| (self.state.confirmed(), self.state.replayed.pending.len() as u64))
    }

    /// The word for its damage.
    pub(crate) fn reason(&self) -> &'static str {
        self.damage.as_ref().map_or("unknown", |damage| damage.reason)
    }

    /// Closes its files and those of its work queues, because it will not be served.
    pub(crate) fn close(&self, io: &Io) {
        self.queues.iter().for_each(|queue| queue.close(io));
        let files = self.segments.iter().map(|segment| segment.file).chain(self.watermark);
        files.for_each(|file| io.close(file));
    }

    pub(crate) fn dir(&self) -> String {
        let dir = layout::topic(&self.name);
        self.group.as_ref().map_or(dir.clone(), |group| layout::queue(&dir, group))
    }

    fn damaged(mut self, reason: &'static str, file: String, position: u64, expected: u64) -> LogInspection {
        self.damage = Some(Damage { reason, file, position, expected, valid_record_at: None, group: None });
        self.conclusion = Conclusion::Corrupt;
        self
    }

    /// The `RECOVERY` line.
    pub fn report(&self) -> Report {
        use FieldValue::{Number, Text};
        let mut fields = Vec::from([("topic", Text(self.name.clone()))]);
        if let Some(group) = &self.group {
            fields.push(("queue", Text(group.clone())));
        }
        fields.extend([
            ("status", Text(self.conclusion.as_str().into())),
            ("records", Number(self.records)),
            ("durable", Number(self.line)),
        ]);
        if let Some(tail) = &self.tail {
            fields.push(("truncatedBytes", Number(tail.bytes)));
            fields.push(("truncatedAtOffset", Number(self.own_end)));
            fields.push(("droppedUnforced", Number(tail.dropped)));
        }
        if let Some(damage) = &self.damage {
            fields.push(("reason", Text(damage.reason.into())));
            fields.push(("expectedOffset", Number(damage.expected)));
            fields.push(("position", Number(damage.position)));
            if let Some(at) = damage.valid_record_at {
                fields.push(("validRecordAt", Number(at)));
            }
            if let Some((group, offset)) = &damage.group {
                fields.extend([("group", Text(group.clone())), ("groupOffset", Number(*offset))]);
            }
            fields.push(("file", Text(damage.file.clone())));
        }
        if self.group.is_some() {
            fields.push(("pending", Number(self.state.replayed.pending.len() as u64)));
            fields.push(("bytes", Number(self.bytes)));
        }
        if self.end > self.own_end {
            fields.push(("fromCommitLog", Number(self.end - self.own_end)));
        }
        if self.unread_bytes > 0 {
            fields.push(("uncheckedBytes", Number(self.unread_bytes)));
        }
        fields.push(("elapsedMs", Number(self.elapsed_ms)));
        Report { name: "RECOVERY", fields }
    }
}

/// A whole data directory as it was found.
#[derive(Debug, Default)]
pub struct DirectoryInspection {
    /// Its topics, by name. The commit log is among them, as [`layout::COMMIT_LOG`].
    pub topics: Vec<LogInspection>,
    /// Topics that were not finished. They are removed.
    pub leftovers: Vec<String>,
    /// Entries of the topics directory that Plimsoll did not create. An [`Inspector`](super::Inspector) adds those of
    /// the data directory.
    pub unknown: Vec<String>,
    /// No broker has finished a first start here, so there are no topics. Set only by an
    /// [`Inspector`](super::Inspector).
    pub never_started: bool,
    /// The folders that were made as partitions, and that no topic has. Each is served as a topic of its own.
    pub stray_partitions: Vec<String>,
    /// The folders that topics of an earlier version lack. Its DELETE could leave that, so the start is not refused.
    pub missing_partitions: Vec<String>,
    /// The topics with several partitions.
    pub(crate) descriptions: Vec<TopicDescription>,
    /// The partitions that the start removes. They are not in `topics`.
    pub(crate) abandoned: Vec<LogInspection>,
    /// What the commit log has for logs that were not found.
    pub(crate) redo: Redo,
    /// It has the file [`layout::STREAMS`].
    pub(crate) has_deleted_streams: bool,
    /// A history that records deletions of which only leftovers tell so far.
    pub(crate) unsaved_history: Option<String>,
}

impl DirectoryInspection {
    /// The position in `topics` of the log in this folder, or else the position where it belongs.
    fn search(&self, folder: &str) -> Result<usize, usize> {
        self.topics.binary_search_by(|topic| topic.name.as_str().cmp(folder))
    }

    pub(super) fn topic(&self, folder: &str) -> Option<&LogInspection> {
        self.search(folder).ok().map(|at| &self.topics[at])
    }

    pub(super) fn topic_mut(&mut self, folder: &str) -> Option<&mut LogInspection> {
        self.search(folder).ok().map(|at| &mut self.topics[at])
    }

    /// `None`: the directory has none.
    pub fn commit_log(&self) -> Option<&LogInspection> {
        self.topics.iter().find(|topic| topic.name == layout::COMMIT_LOG && !topic.is_unfinished())
    }

    /// The directory had a commit log, and has none now.
    pub(crate) fn miss_commit_log(&mut self) {
        self.condemn(&layout::topic(layout::COMMIT_LOG), MISSING_LOG, 0);
    }

    /// The topics and journals in which something durable is damaged.
    pub fn corrupt(&self) -> impl Iterator<Item = &LogInspection> {
        let all = self.topics.iter().flat_map(LogInspection::with_queues);
        all.filter(|topic| topic.conclusion == Conclusion::Corrupt)
    }

    /// Notes damage at this path in a topic that only its copies or the history show.
    pub(crate) fn condemn(&mut self, dir: &str, reason: &'static str, expected: u64) {
        let name = dir.split('/').nth(1).unwrap_or_default();
        let (at, topic) = match self.search(name) {
            Ok(at) => (at, self.topics.remove(at)),
            Err(at) => (at, LogInspection::new(name, None, 1)),
        };
        self.topics.insert(at, LogInspection { tail: None, ..topic.damaged(reason, dir.into(), 0, expected) });
    }

    /// Why the start must be refused, if it must (P7). If the only problem are topics of a newer format, nothing is
    /// damaged.
    pub fn reason_not_to_start(&self) -> Option<HaltKind> {
        let mut damages = self.corrupt().peekable();
        damages.peek()?;
        let newer = |topic: &LogInspection| topic.damage.as_ref().is_some_and(|damage| damage.reason == UNKNOWN_FORMAT);
        Some(if damages.all(newer) { HaltKind::Directory } else { HaltKind::Corrupt })
    }
}

/// How many topics are read at the same time. Each takes up to 2 MiB of memory for reading.
const READ_AT_ONCE: u64 = 32;

/// Reads every topic: first the small files of all topics, then their segments. How much of the closed segments is read
/// depends on their sizes in all topics together.
pub(crate) async fn inspect(io: &Io, config: &Config) -> Result<DirectoryInspection, IoError> {
    let mut findings = DirectoryInspection::default();
    let mut names = Vec::new();
    for entry in io.found_topics(io.list(layout::TOPICS).await?) {
        let path = layout::topic(&entry.name);
        if entry.name.ends_with(layout::TMP) {
            findings.leftovers.push(path);
        } else if entry.is_dir && layout::is_log_name(&entry.name) {
            names.push(entry.name);
        } else if path == layout::STREAMS {
            findings.has_deleted_streams = true;
        } else if ![layout::HISTORY, layout::HISTORY_SPARE, layout::SETTINGS].contains(&path.as_str()) {
            findings.unknown.push(path);
        }
    }
    let at_once = io.scaled(READ_AT_ONCE) as usize;
    let metadata_files =
        side_by_side(io, at_once, names, |io, name| async move { read_metadata_files(&io, config, &name).await });
    let mut topics = metadata_files.await?;
    choose_what_to_read(&mut topics, config.check_before_ready_bytes);
    remember_windows(&mut topics, config);
    let (redo, mut commit_log) = (&RefCell::default(), None);
    if let Some(at) = topics.iter().position(|topic| topic.log.name == layout::COMMIT_LOG) {
        commit_log = Some((at, read_segments(io, config, topics.remove(at), redo).await?));
        io.add_features(redo.borrow().features());
    }
    let read = &RefCell::new(ReadTopics::new(config, |topic: &mut LogInspection| {
        forget::may_forget(&topic.name).then_some(&mut topic.dedup)
    }));
    let reading = side_by_side(io, at_once, topics.into_iter().enumerate(), |io, (index, topic)| async move {
        let findings = read_segments(&io, config, topic, redo).await?;
        io.has_read_topic();
        read.borrow_mut().add(index, findings);
        Ok(())
    });
    reading.await?;
    findings.topics = read.borrow_mut().finish(io);
    commit_log.into_iter().for_each(|(at, log)| findings.topics.insert(at, log));
    findings.redo = redo.take();
    Ok(findings)
}

/// Reads one log again, without its work queues, because its last segment has changed.
pub(super) async fn again(io: &Io, config: &Config, found: &mut LogInspection) -> Result<(), IoError> {
    let log = LogInspection::new(&found.name, found.group.as_deref(), config.index_stride_bytes);
    let mut unread = read_metadata_files_of(io, log).await?;
    choose_what_to_read(core::slice::from_mut(&mut unread), config.check_before_ready_bytes);
    unread.log.dedup.texts.first_unfinished = found.dedup.texts.first_unfinished;
    let mut redo = Redo::default();
    redo.keep(found.toml.log_id, mem::take(&mut found.pending));
    let mut log = read_segments(io, config, unread, &redo.into()).await?;
    log.leftovers = mem::take(&mut found.leftovers);
    // It has what the other partitions of its topic say, and the file may not.
    (log.toml, log.is_toml_outdated) = (found.toml.clone(), found.is_toml_outdated);
    mem::replace(found, log).close(io);
    Ok(())
}

/// A log whose small files were read, and whose segments were not.
struct UnreadLog {
    log: LogInspection,
    /// `None`: its segments are not read, because it is damaged or unfinished.
    segments: Option<InspectedSegments>,
    queues: Vec<UnreadLog>,
}

/// The segments of a log, from the log start on.
struct InspectedSegments {
    /// In order. The last one is the active segment.
    listed: Vec<ListedSegment>,
    /// The first one that is read before the broker is ready.
    read_from: usize,
    /// What the `producers` file says.
    producers: Producers,
    /// Its transactions, if they reach beyond the persisted watermark.
    unconfirmed: Option<TransactionIndex>,
    /// How many publishes are remembered. `None`: the settings of its topic were not looked up yet.
    window: Option<Window>,
}

struct ListedSegment {
    base: u64,
    file: FileId,
    length: u64,
    /// The time of its newest message, if the `producers` file has it. Then the file also has all of its publishes.
    newest_ms: Option<i64>,
}

/// Spares each partition to read the settings of its topic again. `topics` are sorted by name.
fn remember_windows(topics: &mut [UnreadLog], config: &Config) {
    for index in 0..topics.len() {
        let toml_in = |folder: &str| {
            let at = topics.binary_search_by(|topic| topic.log.name.as_str().cmp(folder)).ok()?;
            topics[at].log.has_toml.then_some(&topics[at].log.toml)
        };
        let log = &topics[index].log;
        let window = window_of(&log.name, &settings_among(&log.name, &log.toml, toml_in), config);
        if let Some(segments) = &mut topics[index].segments {
            segments.window = Some(window);
        }
    }
}

fn window_of(name: &str, settings: &Settings, config: &Config) -> Window {
    Window::new(&defaults::policy(name, settings, config), config)
}

/// Chooses the closed segments that are not read before the broker is ready. They were forced before the next segment
/// was begun, so a crash can't have damaged them. The newest ones are read, up to `bytes_max` in all topics together. A
/// segment that the `producers` file does not describe is always read.
fn choose_what_to_read(topics: &mut [UnreadLog], bytes_max: u64) {
    let mut left = if bytes_max == 0 { u64::MAX } else { bytes_max };
    let mut logs: Vec<&mut InspectedSegments> = topics.iter_mut().filter_map(|topic| topic.segments.as_mut()).collect();
    for log in &mut logs {
        let unknown = log.listed.iter().position(|segment| segment.newest_ms.is_none());
        log.read_from = unknown.unwrap_or(log.listed.len() - 1);
        let closed = &log.listed[log.read_from..log.listed.len() - 1];
        left = left.saturating_sub(closed.iter().map(|segment| segment.length).sum());
    }
    // In each round the next older segment of each topic.
    while !logs.is_empty() {
        logs.retain_mut(|log| {
            let Some(older) = log.read_from.checked_sub(1) else { return false };
            let length = log.listed[older].length;
            let fits = length <= left;
            if fits {
                (log.read_from, left) = (older, left - length);
            } else {
                left = 0;
            }
            fits
        });
    }
}

async fn read_metadata_files(io: &Io, config: &Config, name: &str) -> Result<UnreadLog, IoError> {
    let begun = io.now().monotonic_ns;
    let mut unread = read_metadata_files_of(io, LogInspection::new(name, None, config.index_stride_bytes)).await?;
    let dir = layout::queues(&unread.log.dir());
    let entries = if unread.log.has_queues_dir { list_or_nothing(io, &dir).await? } else { Vec::new() };
    for entry in entries {
        let path = layout::join(&dir, &entry.name);
        if entry.name.ends_with(layout::TMP) {
            unread.log.leftovers.push(path);
        } else if entry.is_dir && layout::is_group_name(&entry.name) {
            let queue = LogInspection::new(name, Some(&entry.name), config.index_stride_bytes);
            unread.queues.push(read_metadata_files_of(io, queue).await?);
        } else {
            unread.log.unknown.push(path);
        }
    }
    unread.log.elapsed_ms = io.now().monotonic_ns.saturating_sub(begun) / 1_000_000;
    Ok(unread)
}

/// The same for one log.
async fn read_metadata_files_of(io: &Io, mut topic: LogInspection) -> Result<UnreadLog, IoError> {
    let ended = |log: LogInspection| Ok(UnreadLog { log, segments: None, queues: Vec::new() });
    let dir = topic.dir();
    let entries = io.list(&dir).await?;
    if entries.is_empty() {
        // No client was ever told of this topic, otherwise there would be files.
        topic.conclusion = Conclusion::Ok;
        return ended(topic);
    }
    let is_there = |path: &String| entries.iter().any(|entry| path[dir.len() + 1..] == entry.name);
    topic.lacks_directory = !layout::inner_dirs_with(&dir, false).iter().all(is_there);
    topic.has_queues_dir = is_there(&layout::queues(&dir));
    let has_producers = is_there(&layout::producers(&dir));
    for entry in entries {
        let path = layout::join(&dir, &entry.name);
        if entry.name.ends_with(layout::TMP) {
            topic.leftovers.push(path);
        } else if !(if topic.group.is_some() { layout::is_queue_entry } else { layout::is_topic_entry })(&entry.name) {
            topic.unknown.push(path);
        }
    }
    let toml = layout::log_toml(&dir);
    topic.toml = match read_metadata_file(io, &toml).await?.map(|bytes| TopicToml::parse(&bytes)) {
        Some(Ok(file)) => file,
        Some(Err(FileError::UnknownFormat(_))) => return ended(topic.damaged(UNKNOWN_FORMAT, toml, 0, 0)),
        _ => return ended(topic.damaged("topic-unreadable", toml, 0, 0)),
    };
    topic.has_toml = true;
    topic.state = QueueState::at(topic.toml.begins);

    // The watermark file.
    let path = layout::watermark(&dir);
    let bytes = match io.open(path.clone()).await {
        Ok((file, _)) => {
            topic.watermark = Some(file);
            io.read(file, 0, watermark::FILE_BYTES as u32).await?
        }
        Err(error) if error.kind == IoErrorKind::NotFound => Bytes::new(),
        Err(error) => return Err(error),
    };
    topic.slots = slots_of(&bytes, &topic.toml.log_id);
    let Some(slot) = topic.slots.current() else {
        return ended(topic.damaged("watermark-unreadable", path, 0, 0));
    };
    (topic.line, topic.start) = (slot.durable, slot.start);

    // The groups. A journal has neither groups nor producers.
    for entry in list_or_nothing(io, &layout::groups(&dir)).await? {
        let path = layout::join(&layout::groups(&dir), &entry.name);
        if entry.name.ends_with(layout::TMP) {
            topic.leftovers.push(path);
            continue;
        }
        if let Some(group) = layout::parse_group_placeholder(&entry.name) {
            topic.placeholders.push(group.into());
            continue;
        }
        let Some(group) = layout::parse_group_offset(&entry.name) else {
            topic.unknown.push(path);
            continue;
        };
        // Don't guess an offset: 0 would deliver everything again, and an offset that is too high would lose messages.
        match read_metadata_file(io, &path).await?.as_deref().and_then(offset_file::parse_offset) {
            Some(offset) => topic.groups.push((group.into(), offset)),
            None => return ended(topic.damaged("group-unreadable", path, 0, 0)),
        }
    }

    // The publishes in closed segments, and those whose messages were removed. If this file is damaged, don't continue
    // without it: repeated messages would be stored twice (P16).
    let path = layout::producers(&dir);
    let (mut producers, mut unconfirmed) = (Producers::default(), None);
    if has_producers && let Some(file) = read_whole(io, &path).await? {
        topic.dedup.is_stored = true;
        topic.producers_bytes = file.len() as u64;
        (producers, topic.transactions) = match producers::parse_with_transactions(&file, &topic.toml.log_id) {
            Some(parsed) => parsed,
            None => return ended(topic.damaged(PRODUCERS_UNREADABLE, path, 0, 0)),
        };
        if topic.transactions.is_stored() {
            io.add_features(FrameFeatures::KAFKA_TRANSACTIONS);
        }
        // The log may lack a marker that the file has counted. Then only the frames tell what is committed (P24).
        if topic.transactions.end() > topic.line {
            (unconfirmed, topic.is_producers_ahead) = (Some(mem::take(&mut topic.transactions)), true);
            producers.closed.clear();
        }
    }

    // The names of the segments.
    let (mut bases, mut sidecars) = (Vec::new(), Vec::new());
    for entry in list_or_nothing(io, &layout::log(&dir)).await? {
        let path = layout::join(&layout::log(&dir), &entry.name);
        match (layout::parse_segment(&entry.name), layout::parse_index(&entry.name)) {
            (Some(base), _) => bases.push(base),
            (_, Some(base)) => sidecars.push((base, path)),
            _ if entry.name.ends_with(layout::TMP) => topic.leftovers.push(path),
            _ => topic.unknown.push(path),
        }
    }
    bases.sort_unstable();
    while bases.len() > 1 && bases[1] <= topic.start {
        topic.below_start.push(bases.remove(0));
    }
    let closed = &bases[..bases.len().saturating_sub(1)];
    let orphans = sidecars.into_iter().filter(|(base, _)| closed.binary_search(base).is_err());
    topic.leftovers.extend(orphans.map(|(_, path)| path));
    if bases.first().is_none_or(|first| *first > topic.start) {
        let path = layout::segment(&dir, topic.start);
        let expected = topic.start;
        return ended(topic.damaged("missing-segment", path, 0, expected));
    }
    topic.is_last_segment_described = producers.closed.last().map(|closed| &closed.base) == bases.last();
    let mut listed = Vec::new();
    for (at, base) in bases.iter().enumerate() {
        let (file, length) = io.open(layout::segment(&dir, *base)).await?;
        let described = bases.get(at + 1).and_then(|next| {
            let found = producers.closed.binary_search_by_key(base, |closed| closed.base).ok()?;
            // If a segment is missing or has another length, something has happened to the files. Then they are read.
            let is_same = |closed: &ClosedSegment| closed.end == *next && closed.bytes == length;
            Some(producers.closed[found]).filter(is_same).map(|closed| closed.newest_ms)
        });
        listed.push(ListedSegment { base: *base, file, length, newest_ms: described });
    }
    Ok(UnreadLog {
        log: topic,
        segments: Some(InspectedSegments { listed, read_from: 0, producers, unconfirmed, window: None }),
        queues: Vec::new(),
    })
}

/// Reads the segments of a topic and of its queues. The queues come first: their operations are evidence of which
/// messages the topic had.
async fn read_segments(
    io: &Io,
    config: &Config,
    topic: UnreadLog,
    redo: &RefCell<Redo>,
) -> Result<LogInspection, IoError> {
    let UnreadLog { mut log, segments, queues } = topic;
    for queue in queues {
        log.queues.push(read_segments_of(io, config, queue.log, queue.segments, redo).await?);
    }
    if let Some(first) = log.queues.iter().map(|queue| queue.state.confirmed()).min() {
        log.dedup.texts.first_unfinished = Some(first);
    }
    read_segments_of(io, config, log, segments, redo).await
}

/// The same for one log. The commit log fills `redo`, and every other log takes its part.
async fn read_segments_of(
    io: &Io,
    config: &Config,
    mut topic: LogInspection,
    segments: Option<InspectedSegments>,
    redo: &RefCell<Redo>,
) -> Result<LogInspection, IoError> {
    topic.pending = redo.borrow_mut().take(&topic.toml.log_id);
    let is_commit_log = topic.name == layout::COMMIT_LOG;
    let Some(InspectedSegments { listed, read_from, producers, unconfirmed, window }) = segments else {
        return Ok(topic);
    };
    let (begun, before_ms) = (io.now().monotonic_ns, topic.elapsed_ms);
    let (stride, dir) = (config.index_stride_bytes, topic.dir());
    let window = match window {
        Some(window) => window,
        None if topic.group.is_some() => window_of(&topic.name, &topic.toml.settings, config),
        None => window_of(&topic.name, &settings_in_force(io, &topic.name, &topic.toml).await, config),
    };
    topic.stored_below = producers.below;
    for (id, publish) in producers.publishes {
        topic.dedup.remember_publish(id, publish, window);
        topic.forget_finished_ids();
    }
    let first = listed[0].base;
    if !topic.transactions.is_stored() || producers.below < first {
        topic.transactions.miss_below(first);
    }
    let mut expected = first;
    // The offset of the first frame of a journal or the commit log that can't be read, although its checksum is
    // correct.
    let mut unreadable = None;
    let next_bases: Vec<u64> = listed[1..].iter().map(|segment| segment.base).collect();
    for (at, ListedSegment { base, file, length, newest_ms }) in listed.into_iter().enumerate() {
        let next_base = next_bases.get(at).copied();
        if let (Some(newest_ms), Some(next_base)) = (newest_ms, next_base)
            && at < read_from
        {
            let index = Index::unread(newest_ms);
            topic.segments.push(FoundSegment { base, file, length, end: length, index, removed: 0, is_checked: false });
            (expected, topic.bytes, topic.unread_bytes) =
                (next_base, topic.bytes + length, topic.unread_bytes + length);
            continue;
        }
        let path = layout::segment(&dir, base);
        let salt = Salt::new(&topic.toml.log_id, base);
        let mut removed = 0;
        let mut scanned = scan_segment(io, stride, file, length, salt, base, next_base, topic.line, &mut |frame| {
            if topic.group.is_none() && matches!(frame.kind, Kind::RemovedRun | Kind::LostRun) {
                topic.transactions.track_run(frame.offset + frame.count);
                return removed += frame.count;
            }
            if frame.kind.is_batch() {
                // Somebody may have brought the folder from another directory.
                io.add_features(FrameFeatures::of(frame));
                topic.transactions.add_frame(base, frame);
                if let Some(gaps) = frame.gaps() {
                    topic.transactions.track_run(frame.offset + frame.count);
                    removed += u64::from(gaps.offsets);
                }
            }
            let is_read = match is_commit_log {
                // A checkpoint has freed the records below the start. A SEEK may have followed.
                true => frame.offset < topic.start || redo.borrow_mut().add(frame).is_some(),
                false => topic.track_frame(frame, window),
            };
            if !is_read {
                unreadable.get_or_insert(frame.offset);
            }
        })
        .await?;
        if let Some(offset) = unreadable {
            return Ok(topic.damaged("operation-unreadable", path, 0, offset));
        }
        expected = scanned.expected;
        topic.bytes += scanned.end;
        (topic.end, topic.own_end) = (expected, expected);
        topic.records = expected.saturating_sub(first.max(topic.start));
        (topic.line_position, topic.index_below_line) = scanned.line.take().unwrap_or((0, Index::new(stride)));
        let mut index = mem::replace(&mut scanned.index, Index::new(stride));
        if next_base.is_some() {
            index.close();
        }
        topic.segments.push(FoundSegment { base, file, length, end: scanned.end, index, removed, is_checked: true });
        topic.elapsed_ms = before_ms + io.now().monotonic_ns.saturating_sub(begun) / 1_000_000;
        match next_base {
            Some(next) if expected == next => {}
            Some(_) => {
                let reason = scanned.invalid.map_or("missing-segment", Invalid::as_str);
                return Ok(topic.damaged(reason, path, scanned.end, expected));
            }
            None => {
                // Crash story: *the watermark that lagged behind the producers*.
                if let Some(stored) = unconfirmed.filter(|it| it.end() <= topic.own_end && first <= producers.below) {
                    topic.transactions.rule_out_missed_records(&stored);
                    topic.confirmed_transactions = Some(stored);
                }
                topic.redo(window);
                return Ok(judge(topic, path, scanned));
            }
        }
    }
    // Not reached: the loop returns at the last segment, and there is one.
    Ok(topic.damaged("missing-segment", layout::log(&dir), 0, expected))
}

/// Reads the slots. A slot with the id of another log is ignored.
pub(crate) fn slots_of(bytes: &[u8], log_id: &LogId) -> Watermark {
    let ours = |slot: &WatermarkSlot| slot.log_id == *log_id && slot.start <= slot.durable;
    let slots = Watermark::read(bytes);
    Watermark { running: slots.running.filter(ours), anchored: slots.anchored.filter(ours) }
}

/// Uses the decision table for a log whose earlier segments are valid.
fn judge(mut topic: LogInspection, path: String, scanned: SegmentScan) -> LogInspection {
    let queues = topic.queues.iter().filter_map(|queue| Some((queue.group.clone()?, queue.state.reached())));
    let highest = topic.groups.iter().cloned().chain(queues).max_by_key(|(_, offset)| *offset);
    let groups = highest.as_ref().map_or(0, |(_, offset)| *offset);
    let found = scanned.found.as_ref().and_then(|found| found.evidence).map_or(0, |evidence| evidence.durable);
    // What the commit log adds makes up for missing frames, unless the log's own file was known to have them.
    let beyond = Some(groups.max(topic.pending.end)).filter(|evidence| *evidence > topic.end);
    let evidence = topic.line.max(beyond.unwrap_or(0)).max(found);
    let first_invalid = if scanned.invalid.is_some() { FirstInvalid::InLast } else { FirstInvalid::None };
    topic.conclusion = conclude(first_invalid, evidence, topic.own_end);
    let reason = match scanned.invalid {
        Some(invalid) => invalid.as_str(),
        None if topic.conclusion == Conclusion::Ok => return topic,
        None if topic.line > topic.own_end => "below-watermark",
        None if topic.pending.end > topic.end => "below-commit-log",
        None => "below-group",
    };
    let valid_record_at = scanned.found.as_ref().and_then(|found| found.first).map(|first| first.position);
    let group = highest.filter(|(_, offset)| *offset > topic.end);
    let (position, expected) = (scanned.end, topic.own_end);
    topic.damage = Some(Damage { reason, file: path, position, expected, valid_record_at, group });
    if topic.conclusion == Conclusion::TruncatedTail {
        let found = scanned.found.as_ref().expect("an invalid place was searched");
        topic.tail = Some(Tail {
            bytes: found.nonzero_end.map_or(0, |end| end.saturating_sub(scanned.end)),
            dropped: found.frames,
        });
    }
    topic
}

struct SegmentScan {
    /// Where the valid frames end.
    end: u64,
    /// The offset that should come next.
    expected: u64,
    invalid: Option<Invalid>,
    /// What the search after an invalid place has found.
    found: Option<SearchOutcome>,
    index: Index,
    /// If the persisted watermark is in this segment: where the frame at it begins, and the index up to there.
    line: Option<(u64, Index)>,
}

/// Reads one segment: up to `next_base` if there is a later segment, otherwise up to its end. Behind an invalid place
/// it searches byte by byte.
#[expect(clippy::too_many_arguments, reason = "each is what the segment's place in the log says")]
async fn scan_segment(
    io: &Io,
    stride: u64,
    file: FileId,
    length: u64,
    salt: Salt,
    base: u64,
    next_base: Option<u64>,
    line: u64,
    visit: &mut dyn FnMut(&Frame<'_>),
) -> Result<SegmentScan, IoError> {
    let mut reader = ReadAhead::new(io, file, length);
    let mut scan = Scan::new(salt, 0, base);
    let mut index = Index::new(stride);
    let mut at_line = None;
    let scanned = |scan: &Scan, invalid, found, index, line| SegmentScan {
        end: scan.position(),
        expected: scan.expected(),
        invalid,
        found,
        index,
        line,
    };
    let invalid = loop {
        if scan.expected() == line {
            at_line = Some((scan.position(), index.clone()));
        }
        // The padding after the last message belongs to the force that covers this message. If the padding were cut
        // off, the segment would end in the middle of a sector, and a power loss during the cut could damage the
        // message (crash story: neighbours in a sector).
        if next_base.is_some_and(|next| scan.expected() >= next) && !at_padding(&mut scan, &mut reader, salt).await? {
            let invalid = (Some(scan.expected()) != next_base).then_some(Invalid::OffsetMismatch);
            reader.finish().await?;
            return Ok(scanned(&scan, invalid, None, index, at_line));
        }
        match scan.step() {
            Step::Frame { position, frame } => {
                index.add_frame(position, &frame);
                visit(&frame);
            }
            Step::Invalid(invalid) => break invalid,
            Step::NeedBytes(needed) => match reader.next().await? {
                Some(bytes) => scan.push(&bytes),
                None => match scan.at_end(needed) {
                    None => return Ok(scanned(&scan, None, None, index, at_line)),
                    Some(invalid) => break invalid,
                },
            },
        }
    };
    let mut search = Search::new(scan.position(), scan.expected(), salt).with_features(io.features());
    search.push(scan.rest());
    while let Some(bytes) = reader.next().await? {
        search.push(&bytes);
    }
    let found = search.finish();
    if found.nonzero_end.is_none() {
        // There are only zeros: unused space.
        return Ok(scanned(&scan, None, None, index, at_line));
    }
    Ok(scanned(&scan, Some(invalid), Some(found), index, at_line))
}

/// Whether the next frame is padding.
async fn at_padding(scan: &mut Scan, reader: &mut ReadAhead<'_>, salt: Salt) -> Result<bool, IoError> {
    loop {
        match frame::decode(scan.rest(), salt) {
            Decoded::Frame(frame) => return Ok(frame.kind == Kind::Padding && frame.offset == scan.expected()),
            Decoded::Invalid(_) => return Ok(false),
            Decoded::NeedBytes(_) => match reader.next().await? {
                Some(bytes) => scan.push(&bytes),
                None => return Ok(false),
            },
        }
    }
}
