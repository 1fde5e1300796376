//! A running log: its marks, its segments, and the disk work in progress. Every topic and every journal of a work queue
//! has one.
//!
//! Each file in this folder does one task of a log: `admit.rs` lets messages in, `commit.rs` writes and forces them,
//! `share.rs` gives them to the commit log instead, `read.rs` reads them, and `retention.rs` removes them. `driver.rs`
//! starts that work, and `storage/` has what all logs share.
//!
//! Architecture invariant: [`Log`] is private to this folder. Others have a [`LogHandle`]. Its general methods are in
//! `handle.rs`, and those for one task are in that task's file.

pub(crate) mod abort_space;
mod activity;
pub(crate) mod admit;
mod age;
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
pub(crate) mod healing;
pub(crate) mod hidden;
mod hints;
pub(crate) mod history;
pub(crate) mod index;
pub(crate) mod known;
mod marks;
pub(crate) mod memory;
pub(crate) mod pack;
mod patience;
pub(crate) mod read;
mod recent;
pub(crate) mod recovered;
pub(crate) mod retention;
pub(crate) mod roll;
pub(crate) mod rules;
mod segments;
pub(crate) mod sent;
mod share;
pub(crate) mod sidecar;
pub(crate) mod snapshot;
mod space;
pub(crate) mod storage;
mod text_ids;
mod transactions;
pub(crate) mod unpacked;
pub(crate) mod walk;
mod watermark_file;

pub(crate) use coverage::Boundary;
pub(crate) use driver::{Driver, LogProgress};
pub(crate) use handle::WeakLog;
pub(crate) use segments::{Segment, SegmentHealth};
pub(crate) use storage::LogStorage;
pub(crate) use watermark_file::SlotRole;

use crate::api::Level;
use crate::config::Config;
use crate::effect::FileId;
use crate::format::frame::{LogId, Salt};
use crate::format::layout;
use crate::format::topic_file::TopicToml;
use crate::io::{Io, LogKey};
use crate::units::Instant;
use abort_space::AbortSpace;
use activity::Activity;
pub(crate) use age::CLOCK_SLACK_MS;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use capacity::LogSize;
use commit::GroupCommitState;
use core::cell::{Cell, Ref, RefCell, RefMut};
use dedup::Dedup;
use healing::HealingState;
use hints::ReadHints;
use index::IndexEntries;
use marks::Marks;
use memory::MemoryUsage;
use pack::PackState;
use retention::Retention;
use rules::Rules;
use segments::Segments;
use transactions::LogTransactions;
use watermark_file::WatermarkFile;

/// The state of a roll, which closes the active segment and creates the next one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Roll {
    No,
    /// The active segment must be closed. First everything in it is forced.
    Requested,
    Running,
}

/// The space in the active segment that was reserved in advance (see [`space`]).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct Preallocation {
    /// Where the space that is ready ends.
    ready: u64,
    /// Where the chunk ends that is being written now.
    coming: Option<u64>,
    /// The disk was too full for a chunk, a write or a roll, of this log or another one.
    full: bool,
    /// Space is being freed. Whoever finds the disk full waits for that.
    freeing: bool,
    /// A probe for free space may have taken the space that was missing. Whoever finds the disk full waits for its end.
    awaits_probe: bool,
    /// The next offset of the log when it last lacked space during a probe.
    probed_at: Option<u64>,
    /// A step was under way when the ballast or a probe gave its space back. It may have failed just before that.
    may_miss_release: bool,
    pace: space::PreallocationPace,
}

/// A log, as its owner and the tasks that work on it share it. No method keeps the log borrowed after it has returned,
/// so a caller can hold a handle across an `await`.
#[derive(Clone)]
pub(crate) struct LogHandle(Rc<LogState>);

struct LogState {
    identity: Rc<LogIdentity>,
    storage: Rc<LogStorage>,
    log: RefCell<Log>,
}

impl LogHandle {
    fn new(log: Log) -> LogHandle {
        let (identity, storage) = (log.identity.clone(), log.storage.clone());
        LogHandle(Rc::new(LogState { identity, storage, log: RefCell::new(log) }))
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
struct LogIdentity {
    /// [`LogKey::NONE`] until the log gets its [`Driver`].
    key: Cell<LogKey>,
    /// For messages to people: the topic's name, or `topic/queue` for a journal.
    name: String,
    dir: String,
    id: LogId,
}

/// A running log. The type of each part says what holds for it.
struct Log {
    identity: Rc<LogIdentity>,
    storage: Rc<LogStorage>,
    io: Io,
    config: Rc<Config>,
    rules: Rules,
    marks: Marks,
    segments: Segments,
    watermark: WatermarkFile,
    activity: Activity,
    hints: ReadHints,

    // What the log takes of the disk and of the memory.
    size: LogSize,
    memory: MemoryUsage,
    space: Preallocation,
    abort_space: AbortSpace,

    // What the log remembers of its producers.
    dedup: Dedup,
    transactions: LogTransactions,

    // The work in progress.
    commit: GroupCommitState,
    roll: Roll,
    retention: Retention,
    packing: PackState,
    healing: HealingState,
}

/// What a new log needs, apart from what its files contain.
pub(crate) struct LogParts {
    /// Where the log begins when it is created.
    pub(crate) first_offset: u64,
    pub(crate) io: Io,
    pub(crate) config: Rc<Config>,
    pub(crate) storage: Rc<LogStorage>,
    pub(crate) name: String,
    pub(crate) dir: String,
    pub(crate) id: LogId,
    pub(crate) rules: Rules,
}

impl LogParts {
    /// For a topic, or for the commit log.
    pub(crate) fn of_topic(
        io: Io,
        config: &Rc<Config>,
        storage: &Rc<LogStorage>,
        name: &str,
        toml: &TopicToml,
    ) -> LogParts {
        let own = toml.settings_in_force();
        let policy = defaults::policy(name, &own, config);
        LogParts {
            first_offset: toml.begins,
            io,
            config: config.clone(),
            storage: storage.clone(),
            name: name.into(),
            dir: layout::topic(name),
            id: toml.log_id,
            rules: Rules::of_named(name, &policy, &own, config),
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
    ) -> LogParts {
        LogParts {
            first_offset: 0,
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
    fn new(parts: LogParts, watermark: WatermarkFile) -> Log {
        let LogParts { io, config, storage, name, dir, id, rules, first_offset: _ } = parts;
        Log {
            identity: Rc::new(LogIdentity { key: Cell::new(LogKey::NONE), name, dir, id }),
            storage,
            io,
            config,
            rules,
            marks: Marks::default(),
            segments: Segments::default(),
            watermark,
            activity: Activity::default(),
            hints: ReadHints::default(),
            size: LogSize::default(),
            memory: MemoryUsage::default(),
            space: Preallocation::default(),
            abort_space: AbortSpace::default(),
            dedup: Dedup::default(),
            transactions: LogTransactions::default(),
            commit: GroupCommitState::default(),
            roll: Roll::No,
            retention: Retention::default(),
            packing: PackState::default(),
            healing: HealingState::default(),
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

    /// The log start offset: the first offset that readers can get.
    fn start(&self) -> u64 {
        self.marks.start()
    }

    /// The offset that the next message gets.
    fn next(&self) -> u64 {
        self.marks.end(Level::Accepted)
    }

    /// Everything below this offset is written: write() has returned.
    fn written(&self) -> u64 {
        self.marks.end(Level::Written)
    }

    /// The durable watermark (the Plimsoll line): everything below it is forced.
    fn durable(&self) -> u64 {
        self.marks.end(Level::Durable)
    }

    /// Everything below this offset is forced in the log's own file, and the watermark file says so. The rest of what
    /// is durable is in the commit log.
    fn own_durable(&self) -> u64 {
        self.commit.own_durable
    }

    /// Everything below this offset was written to the log's own file.
    fn written_to_file(&self) -> u64 {
        self.commit.written
    }

    /// Whether clients publish to it: it is neither a journal nor the commit log.
    fn has_publishers(&self) -> bool {
        layout::is_of_topic(&self.identity.dir)
    }

    /// Consumers get the messages below this offset. With `visible=replicated` it can be below what they have
    /// acknowledged: after a start the broker does not know what its copies have, until they are complete.
    fn visible(&self) -> u64 {
        self.marks.end(self.rules.visible).max(self.start())
    }

    /// What [`Log::visible`] will be when the copies have confirmed what the start has found.
    fn expected_visible(&self) -> u64 {
        self.visible().max(self.marks.recovered_end())
    }

    #[inline]
    fn active(&self) -> &Segment {
        self.segments.active()
    }

    /// The segment that contains `offset`. If there is a hole, the segment before the hole.
    fn segment_of(&self, offset: u64) -> Option<&Segment> {
        let after = self.segments.partition_point(|segment| segment.base <= offset);
        self.segments.get(after.checked_sub(1)?)
    }

    /// Adds a new active segment, for a new log or after a roll. Returns the index of the segment that is closed by
    /// this.
    fn push_segment(&mut self, file: FileId, base: u64) -> Rc<IndexEntries> {
        let closed = (!self.segments.is_empty()).then(|| self.segments.active_mut());
        let closed = closed.map(|segment| (segment.file, Rc::new(segment.index.close())));
        if let Some((file, places)) = &closed {
            self.storage.indexes.keep_closed(*file, places);
        }
        self.segments.push(Segment {
            base,
            file,
            salt: Salt::new(&self.identity.id, base),
            end: 0,
            index: self.storage.indexes.new_index(),
            removed: 0,
            kept: None,
            heals: 0,
            checked: SegmentHealth::Intact,
            begun: Instant(self.io.now().monotonic_ns),
        });
        self.checkpoint_transactions();
        self.store_closed();
        self.space = Preallocation::default();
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
            && !self.watermark.is_anchoring()
    }

    /// All files that it has open.
    fn files(&self) -> Vec<FileId> {
        self.segments.iter().map(|segment| segment.file).chain([self.watermark.file()]).collect()
    }
}
