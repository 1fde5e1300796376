//! A running log: its marks, its segments, and the disk work in progress. Every topic and every journal of a work queue
//! has one.
//!
//! The marks are exclusive ends: `start ≤ durable ≤ written ≤ next`. The levels ACCEPTED, WRITTEN and DURABLE belong to
//! the marks `next`, `written` and `durable`: a message has reached a level when the mark of that level is above its
//! offset.
//!
//! Each file in this folder does one task of a log: `admit.rs` lets messages in, `commit.rs` writes and forces them,
//! `share.rs` gives them to the commit log instead, `read.rs` reads them, and `retention.rs` removes them. `driver.rs`
//! starts that work, and `storage/` has what all logs share.
//!
//! Architecture invariant: [`Log`] is private to this folder. Others have a [`LogHandle`]. Its general methods are in
//! `handle.rs`, and those for one task are at the top of that task's file.

pub(crate) mod abort_room;
pub(crate) mod admit;
pub(crate) mod anchor;
pub(crate) mod ballast;
pub(crate) mod capacity;
pub(crate) mod check;
pub(crate) mod clean;
pub(crate) mod commit;
pub(crate) mod compact;
pub(crate) mod count;
mod coverage;
pub(crate) mod create;
pub(crate) mod dedup;
pub(crate) mod defaults;
mod driver;
pub(crate) mod files;
pub(crate) mod forget;
pub(crate) mod gather;
mod handle;
pub(crate) mod hidden;
pub(crate) mod history;
pub(crate) mod index;
pub(crate) mod mending;
pub(crate) mod pack;
pub(crate) mod read;
mod recent;
pub(crate) mod recovered;
pub(crate) mod retention;
pub(crate) mod roll;
pub(crate) mod rules;
pub(crate) mod sent;
mod share;
pub(crate) mod sidecar;
pub(crate) mod snapshot;
mod space;
pub(crate) mod storage;
mod transactions;
pub(crate) mod unpacked;
pub(crate) mod walk;
pub(crate) mod weight;

pub(crate) use coverage::Boundary;
pub(crate) use driver::{Driver, Progress};
pub(crate) use gather::LastBatchId;
pub(crate) use handle::WeakLog;
pub(crate) use storage::LogStorage;

use crate::engine::budget::account::{InUse, Part};
use crate::engine::config::Config;
use crate::engine::effect::{FileId, IoError, IoErrorKind};
use crate::engine::format::frame::{LogId, Salt};
use crate::engine::format::layout;
use crate::engine::format::topic_file::TopicToml;
use crate::engine::io::{Io, LogKey};
use crate::engine::protocol::{ByLevel, Level};
use abort_room::AbortRoom;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use capacity::Size;
use commit::Commit;
use core::cell::{Cell, Ref, RefCell, RefMut};
use dedup::Dedup;
use index::{Index, Places};
use mending::Mending;
use pack::PackState;
use read::Damage;
use retention::Retention;
use rules::Rules;
use transactions::Transactions;
use weight::Weight;

/// Why work on the disk has failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Trouble {
    /// There is no disk space or no file descriptor. Nothing is damaged, and the work is tried again later (P11).
    Full(IoError),
    /// It is unknown what the disk holds now, so nothing may be acknowledged any more (P10).
    Halt(IoError),
}

impl Trouble {
    /// For a step that may be left out on a full disk.
    pub(crate) fn unless_full(self) -> Result<(), Trouble> {
        if let Trouble::Full(_) = self { Ok(()) } else { Err(self) }
    }

    pub(crate) fn into_error(self) -> IoError {
        let (Trouble::Full(error) | Trouble::Halt(error)) = self;
        error
    }

    /// For errors of creating a file and of writing. A full disk is no reason to halt.
    pub(crate) fn full_or_halt(error: IoError) -> Trouble {
        match error.kind {
            IoErrorKind::NoSpace | IoErrorKind::TooManyFiles => Trouble::Full(error),
            _ => Trouble::Halt(error),
        }
    }
}

/// One segment file.
#[derive(Debug)]
pub(crate) struct Segment {
    /// The offset of its first frame. The file is named after it.
    pub(crate) base: u64,
    pub(crate) file: FileId,
    pub(crate) salt: Salt,
    /// Where the frames end, including frames that have a place but are not written yet.
    pub(crate) end: u64,
    /// Has no entries once the segment is closed.
    pub(crate) index: Index,
    /// How many offsets packing has removed. Runs stand for them.
    pub(crate) removed: u64,
    /// How many unconfirmed messages it had when it was packed. `None`: it was not packed since the start.
    pub(crate) kept: Option<u64>,
    /// How often it was healed or rewritten since the start. That can move its frames.
    pub(crate) heals: u32,
    pub(crate) checked: Checked,
}

/// What is known about the frames of a segment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Checked {
    /// This process has not read them yet. So `removed` and the fingerprint of the index are not known.
    NotYet,
    /// This process has read or written all of them.
    Whole,
    /// Some of them can't be read.
    Damaged,
}

impl Segment {
    /// Whether every message in it was accepted before this time.
    pub(crate) fn is_older_than(&self, oldest_ms: i64) -> bool {
        self.index.time_max_ms().is_none_or(|newest| newest < oldest_ms)
    }
}

/// The state of a roll, which closes the active segment and creates the next one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Roll {
    No,
    /// The active segment must be closed. First everything in it is forced.
    Wanted,
    Running,
}

/// Whether a slot of the watermark file has the clean mark (see [`clean`]).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum CleanMark {
    /// No slot has it.
    #[default]
    Absent,
    /// A slot may have it, on the device or in the page cache, but it is not the slot that was written last.
    Outdated,
    /// It is being cleared.
    Clearing,
    /// The slot that was written last has it.
    Valid,
}

/// The space in the active segment that was reserved in advance (see [`space`]).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Space {
    /// Where the space that is ready ends.
    pub(crate) ready: u64,
    /// Where the chunk ends that is being written now.
    pub(crate) coming: Option<u64>,
    /// The disk was too full for a chunk, a write or a roll, of this log or another one.
    pub(crate) full: bool,
    /// Space is being freed. Whoever finds the disk full waits for that.
    pub(crate) freeing: bool,
    /// A probe for free space may have taken the space that was missing. Whoever finds the disk full waits for its end.
    pub(crate) awaits_probe: bool,
    /// The next offset of the log when it last lacked space during a probe.
    pub(crate) probed_at: Option<u64>,
    pace: space::Pace,
}

/// A log, as its owner and the tasks that work on it share it. No method keeps the log borrowed after it has returned,
/// so a caller can hold a handle across an `await`.
#[derive(Clone)]
pub(crate) struct LogHandle(Rc<Shared>);

struct Shared {
    identity: Rc<Identity>,
    storage: Rc<LogStorage>,
    log: RefCell<Log>,
}

impl LogHandle {
    fn new(log: Log) -> LogHandle {
        let (identity, storage) = (log.identity.clone(), log.storage.clone());
        LogHandle(Rc::new(Shared { identity, storage, log: RefCell::new(log) }))
    }

    #[inline]
    fn borrow(&self) -> Ref<'_, Log> {
        self.0.log.borrow()
    }

    #[inline]
    fn borrow_mut(&self) -> RefMut<'_, Log> {
        self.0.log.borrow_mut()
    }
}

/// What names a log. None of it changes once the broker serves the log.
struct Identity {
    /// [`LogKey::NONE`] until the log gets its [`Driver`].
    key: Cell<LogKey>,
    /// For messages to people: the topic's name, or `topic/queue` for a journal.
    name: String,
    dir: String,
    id: LogId,
}

/// A running log. The module documentation explains its marks.
struct Log {
    identity: Rc<Identity>,
    storage: Rc<LogStorage>,
    io: Io,
    config: Rc<Config>,
    rules: Rules,
    /// The log start offset: the first offset that readers can get.
    start: u64,
    marks: ByLevel<u64>,
    /// Never empty. The last one is the active segment.
    segments: VecDeque<Segment>,
    /// The size of all segments.
    size: Size,
    weight: Weight,
    space: Space,
    roll: Roll,
    commit: Commit,
    watermark: FileId,
    /// The sequence of the slot that was written last.
    sequence: u64,
    /// The durable watermark that both slots hold, forced.
    anchored: u64,
    anchoring: bool,
    clean: CleanMark,
    /// The slot that may be half written, because the disk was full during an anchoring.
    torn: Option<anchor::SlotRole>,
    packing: PackState,
    mending: Mending,
    /// The offset behind the last message with a job header that was published since the start.
    scheduled_end: u64,
    /// The publishes with an id that are remembered.
    dedup: Dedup,
    transactions: Transactions,
    abort_room: AbortRoom,
    /// The last damage that a reader has met, so that the next reader finds the messages behind it at once.
    damage: Option<Damage>,
    /// The highest run of hidden offsets that has ended a read.
    hidden_tail: core::ops::Range<u64>,
    retention: Retention,
    /// The log was deleted. No new work is begun, and its files are removed when the current work has ended.
    deleting: bool,
    /// The broker stops, or the log is being deleted.
    is_winding_down: bool,
    /// When the last message was published, or something else in its directory was changed.
    last_change_ns: u64,
    /// The tasks that work on it.
    users: InUse,
    /// Its 1 in the number of logs.
    counted: Part,
}

/// What a new log needs, apart from what its files contain.
pub(crate) struct Parts {
    pub(crate) io: Io,
    pub(crate) config: Rc<Config>,
    pub(crate) storage: Rc<LogStorage>,
    pub(crate) name: String,
    pub(crate) dir: String,
    pub(crate) id: LogId,
    pub(crate) rules: Rules,
}

impl Parts {
    /// For a topic, or for the commit log.
    pub(crate) fn of_topic(
        io: Io,
        config: &Rc<Config>,
        storage: &Rc<LogStorage>,
        name: &str,
        toml: &TopicToml,
    ) -> Parts {
        let policy = defaults::policy(name, &toml.settings_in_force(), config);
        Parts {
            io,
            config: config.clone(),
            storage: storage.clone(),
            name: name.into(),
            dir: layout::topic(name),
            id: toml.log_id,
            rules: Rules::of_named(name, &policy, config),
        }
    }

    /// For the journal of a work queue.
    pub(crate) fn of_journal(
        io: Io,
        config: &Rc<Config>,
        storage: &Rc<LogStorage>,
        topic: &str,
        group: &str,
        id: LogId,
    ) -> Parts {
        Parts {
            io,
            config: config.clone(),
            storage: storage.clone(),
            name: format!("{topic}/{group}"),
            dir: layout::queue(&layout::topic(topic), group),
            id,
            rules: Rules::of_journal(config, 0),
        }
    }
}

impl Log {
    /// Creates a log without segments, with all marks at 0.
    fn new(parts: Parts, watermark: FileId) -> Log {
        let Parts { io, config, storage, name, dir, id, rules } = parts;
        Log {
            identity: Rc::new(Identity { key: Cell::new(LogKey::NONE), name, dir, id }),
            storage,
            io,
            config,
            rules,
            start: 0,
            marks: ByLevel::default(),
            segments: VecDeque::new(),
            size: Size::default(),
            weight: Weight::default(),
            space: Space::default(),
            roll: Roll::No,
            commit: Commit::default(),
            watermark,
            sequence: 0,
            anchored: 0,
            anchoring: false,
            clean: CleanMark::Absent,
            torn: None,
            packing: PackState::default(),
            mending: Mending::default(),
            scheduled_end: 0,
            dedup: Dedup::default(),
            transactions: Transactions::default(),
            abort_room: AbortRoom::default(),
            damage: None,
            hidden_tail: 0..0,
            retention: Retention::default(),
            deleting: false,
            is_winding_down: false,
            last_change_ns: 0,
            users: InUse::default(),
            counted: Part::default(),
        }
    }

    #[inline]
    fn key(&self) -> LogKey {
        self.identity.key.get()
    }

    /// The size of all segments.
    fn bytes(&self) -> u64 {
        self.size.bytes()
    }

    /// Whether it has the clean mark.
    fn is_clean(&self) -> bool {
        self.clean == CleanMark::Valid
    }

    fn marks(&self) -> ByLevel<u64> {
        self.marks
    }

    fn mark(&self, level: Level) -> u64 {
        self.marks[level]
    }

    fn set_mark(&mut self, level: Level, mark: u64) {
        self.marks[level] = mark;
    }

    /// The offset that the next message gets.
    fn next(&self) -> u64 {
        self.marks[Level::Accepted]
    }

    /// Everything below this offset is written: write() has returned.
    fn written(&self) -> u64 {
        self.marks[Level::Written]
    }

    /// The durable watermark (the Plimsoll line): everything below it is forced.
    fn durable(&self) -> u64 {
        self.marks[Level::Durable]
    }

    /// Everything below this offset is forced in the log's own file, and the watermark file says so. The rest of what is
    /// durable is in the commit log.
    fn own_durable(&self) -> u64 {
        self.commit.own_durable
    }

    /// Everything below this offset is durable, and was written to the log's own file.
    fn durable_in_file(&self) -> u64 {
        self.durable().min(self.commit.written)
    }

    /// Whether clients publish to it: it is neither a journal nor the commit log.
    fn has_publishers(&self) -> bool {
        layout::is_of_topic(&self.identity.dir)
    }

    /// Consumers get the messages below this offset. With `visible=replicated` it can be below what they have acknowledged: after a
    /// start the broker does not know what its copies have, until they are complete.
    fn visible(&self) -> u64 {
        self.marks[self.rules.visible].max(self.start)
    }

    fn active(&self) -> &Segment {
        self.segments.back().expect("a log has an active segment")
    }

    fn active_mut(&mut self) -> &mut Segment {
        self.segments.back_mut().expect("a log has an active segment")
    }

    /// The segment that contains `offset`. If there is a hole, the segment before the hole.
    fn segment_of(&self, offset: u64) -> Option<&Segment> {
        let after = self.segments.partition_point(|segment| segment.base <= offset);
        self.segments.get(after.checked_sub(1)?)
    }

    /// Adds a new active segment, for a new log or after a roll. Returns the index of the segment that is closed by
    /// this.
    fn push_segment(&mut self, file: FileId, base: u64) -> Rc<Places> {
        let closed = self.segments.back_mut().map(|segment| (segment.file, Rc::new(segment.index.close())));
        if let Some((file, places)) = &closed {
            self.storage.indexes.keep_closed(*file, places);
        }
        self.segments.push_back(Segment {
            base,
            file,
            salt: Salt::new(&self.identity.id, base),
            end: 0,
            index: self.storage.indexes.new_index(),
            removed: 0,
            kept: None,
            heals: 0,
            checked: Checked::Whole,
        });
        self.checkpoint_transactions();
        self.store_closed();
        self.space = Space::default();
        self.reset_pace();
        self.recount_files();
        self.retention.due = true;
        self.retention.active_since_ns = None;
        if core::mem::take(&mut self.retention.drops_active) {
            self.want_start(base);
        }
        self.commit.begin_segment();
        closed.map(|(_, places)| places).unwrap_or_default()
    }

    /// Whether no disk work is in progress and every message is forced.
    fn is_settled(&self) -> bool {
        self.own_durable() == self.next()
            && self.commit.is_idle()
            && self.space.coming.is_none()
            && self.roll == Roll::No
            && !self.anchoring
    }

    /// All files that it has open.
    fn files(&self) -> Vec<FileId> {
        self.segments.iter().map(|segment| segment.file).chain([self.watermark]).collect()
    }
}
