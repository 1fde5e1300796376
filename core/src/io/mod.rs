//! Emits effects and waits for their completions.
//!
//! Long sequences (recovery, roll, anchoring, replacing a group file) are `async` functions, so their steps can be read
//! from top to bottom. There is no runtime: when the completion of an effect arrives, the broker polls the task that
//! waits for it, with a waker that does nothing. A power loss can happen at every `await`, and nowhere else in a task.

pub(crate) mod compute;
pub(crate) mod directory_forces;
pub(crate) mod opened;
pub(crate) mod reading;
mod storage_error;

pub(crate) use storage_error::StorageError;

use crate::budget::account::{Account, Reservation};
use crate::budget::meter::Meter;
use crate::effect::{
    CopyId, DirEntry, Effect, EffectId, Effects, FieldValue, FileId, IoError, IoErrorKind, Outcome, Report, Version,
};
use crate::event::Now;
use crate::format::compression::Decoders;
use crate::format::features::FrameFeatures;
use crate::format::{layout, names};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::rc::{Rc, Weak};
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::cell::{Cell, RefCell};
use core::future::{Future, poll_fn};
use core::pin::Pin;
use core::task::{Context, Poll, Waker};

/// The result of an effect.
pub(crate) type IoResult<T = Outcome> = Result<T, IoError>;

/// Identifies a running task.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct TaskId {
    pub(crate) number: u64,
    pub(crate) home: TaskOwner,
}

impl TaskId {
    /// The task of a program that has no other.
    pub(crate) const ONLY: TaskId = TaskId { number: 0, home: TaskOwner::Broker };
}

/// Who owns a task.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum TaskOwner {
    Broker,
    Catalogue,
    CommitLog,
    Coordinator,
    Sessions,
    /// The partition, or its work queue with this journal.
    Log(LogKey),
    Maintenance,
    Replication,
    Pair,
}

/// Identifies a partition in memory. It is never reused while the process runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct PartitionId(pub(crate) u64);

/// Identifies a log in memory: that of a topic, or the journal of a work queue. A key is never reused while the process
/// runs. So the result of work for a deleted log can't reach another log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct LogKey {
    pub(crate) number: u64,
    pub(crate) partition: PartitionId,
}

impl LogKey {
    /// For a log that the broker does not serve yet.
    pub(crate) const NONE: LogKey = LogKey { number: u64::MAX, partition: PartitionId(u64::MAX) };

    /// Whether it is the partition's first log, which has the messages, and not a journal.
    pub(crate) fn is_of_topic(self) -> bool {
        self.number == self.partition.0
    }
}

/// Who gets the completion of an effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum EffectOwner {
    /// Nobody: the result is ignored.
    Nobody,
    /// A task.
    Task(TaskId),
    /// A log.
    Log(LogKey, LogWork),
    /// The broker, which has removed the ballast.
    BallastRemoved,
    /// What carries out the broker's effects in a copy of the data directory too.
    Follower(CopyId),
}

/// The last numbers of effects and files that were used, for who goes on in the same process.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Numbers {
    effect: u64,
    file: u64,
    /// See [`Io::features`].
    features: FrameFeatures,
}

/// Disk work that a log starts without a task.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LogWork {
    /// A write of frames.
    Write,
    /// A force of the active segment.
    Force,
    /// A write of the running slot of the watermark file.
    Slot,
    /// A write of zeros after the frames ([`Effect::Reserve`]).
    Reserve,
}

/// How far the start of the broker is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct StartProgress {
    /// How many topics there are.
    pub(crate) topics: u64,
    /// How many of them have been read.
    pub(crate) topics_read: u64,
    /// The bytes that were read since the process has started.
    pub(crate) bytes_read: u64,
}

#[derive(Default)]
struct IoState {
    now: Now,
    next_effect: u64,
    next_file: u64,
    outbox: Vec<(EffectId, Effect)>,
    reads: ReadsInFlight,
    computations: compute::Computations,
    /// See [`Io::count_buffer`].
    buffers: Account,
    /// Who waits for what was emitted.
    waiting: OrderedMap<EffectId, AwaitedEffect>,
    progress: StartProgress,
    meter: Meter,
    threshold_divisor: u64,
    decoders: Decoders,
    /// See [`Io::known_format`].
    format: Option<Bytes>,
    /// The closes in the data directory that have not completed, and for which nobody waits.
    closes: OrderedSet<EffectId>,
    /// Tasks that have given way, in the order in which they continue (see [`Io::give_way`]).
    gave_way: VecDeque<EffectId>,
    /// Effects that count as failed from a time on (see [`Io::with_timeout`]).
    deadlines: OrderedMap<EffectId, (u64, Rc<Timeout>)>,
    /// The broker stops, so all of these fail at once.
    is_hurried: bool,
    features: FrameFeatures,
    enabled_features: FrameFeatures,
    has_seen_relay_log: bool,
    lists_relay_log: bool,
    /// See [`Io::lock`].
    locked: OrderedSet<(Option<CopyId>, &'static str)>,
}

/// See [`Io::lock`].
pub(crate) struct FileLock<'a> {
    io: &'a Io,
    path: &'static str,
}

impl Drop for FileLock<'_> {
    fn drop(&mut self) {
        self.io.shared.borrow_mut().locked.remove(&(self.io.copy, self.path));
    }
}

/// The reads of all tasks. What was read takes memory until its task continues. So that a thousand clients that ask at the
/// same moment don't take a thousand times as much, only some reads run at a time (P13).
struct ReadsInFlight {
    /// How many bytes they may ask for together. A larger read runs alone.
    bytes_max: u64,
    running: OrderedMap<EffectId, u32>,
    /// The sum of the running ones.
    bytes: u64,
    /// Those that are not emitted yet, in order.
    waiting: VecDeque<(EffectId, Effect)>,
}

/// The most bytes that are read at a time. More would not make a disk faster.
const READ_BYTES_MAX: u64 = 8 << 20;
/// The outbox keeps its allocation from one event to the next, if it has room for at most so many effects.
const OUTBOX_KEPT: usize = 64;

impl Default for ReadsInFlight {
    fn default() -> ReadsInFlight {
        ReadsInFlight { bytes_max: READ_BYTES_MAX, running: OrderedMap::new(), bytes: 0, waiting: VecDeque::new() }
    }
}

impl IoState {
    fn scaled(&self, threshold: u64) -> u64 {
        if self.threshold_divisor <= 1 { threshold } else { (threshold / self.threshold_divisor).max(2) }
    }

    /// Emits the first of the waiting reads if there is room for it. Returns whether it did.
    fn emit_next_read(&mut self) -> bool {
        let Some((_, Effect::Read { length, .. })) = self.reads.waiting.front() else { return false };
        if self.reads.bytes > 0 && self.reads.bytes + u64::from(*length) > self.scaled(self.reads.bytes_max) {
            return false;
        }
        let next = self.reads.waiting.pop_front().expect("just seen");
        self.emit_read(next);
        true
    }

    fn emit_read(&mut self, (id, effect): (EffectId, Effect)) {
        if let Effect::Read { length, .. } = effect {
            self.reads.running.insert(id, length);
            self.reads.bytes += u64::from(length);
        }
        self.outbox.push((id, effect));
    }
}

/// The results that a task has not asked for yet. They belong to the task and end with it. So a task that ends early, or
/// is dropped, leaves nothing in memory.
type UnclaimedResults = RefCell<OrderedMap<EffectId, IoResult>>;

/// How long each effect of an [`Io`] may take.
#[derive(Default)]
struct Timeout {
    /// 0 once an effect has timed out.
    ns: Cell<u64>,
    outlasts_stop: bool,
}

impl Timeout {
    fn allowed_ns(&self, is_hurried: bool) -> u64 {
        if is_hurried && !self.outlasts_stop { 0 } else { self.ns.get() }
    }
}

struct AwaitedEffect {
    owner: EffectOwner,
    lane: Option<ParallelLane>,
    results: Option<Weak<UnclaimedResults>>,
}

/// One of the futures that [`side_by_side`] runs.
#[derive(Clone)]
struct ParallelLane {
    number: usize,
    /// The numbers of the futures that can continue.
    ready: Rc<RefCell<VecDeque<usize>>>,
}

/// Emits effects on behalf of one owner.
#[derive(Clone)]
pub(crate) struct Io {
    shared: Rc<RefCell<IoState>>,
    owner: EffectOwner,
    lane: Option<ParallelLane>,
    /// Only a task has results.
    results: Option<Rc<UnclaimedResults>>,
    /// The copy of the data directory on which the effects are carried out. `None`: the one from which the broker serves.
    copy: Option<CopyId>,
    /// How many nanoseconds an effect may take. 0 once one has taken longer.
    timeout: Option<Rc<Timeout>>,
    /// See [`Io::reading_new_topics`].
    reads_new_topics: bool,
}

impl Io {
    /// The decoders for compressed batches.
    pub(crate) fn decoders(&self) -> Decoders {
        self.shared.borrow().decoders
    }

    pub(crate) fn set_decoders(&self, decoders: Decoders) {
        self.shared.borrow_mut().decoders = decoders;
    }

    pub(crate) fn new() -> Io {
        Io {
            shared: Rc::default(),
            owner: EffectOwner::Nobody,
            lane: None,
            results: None,
            copy: None,
            timeout: None,
            reads_new_topics: false,
        }
    }

    /// Returns an `Io` whose completions go to `owner`.
    pub(crate) fn owned_by(&self, owner: EffectOwner) -> Io {
        let results = matches!(owner, EffectOwner::Task(_)).then(Rc::default);
        Io {
            shared: self.shared.clone(),
            owner,
            lane: None,
            results,
            copy: None,
            timeout: None,
            reads_new_topics: false,
        }
    }

    /// Returns an `Io` for the same owner whose effects are carried out on a copy of the data directory.
    pub(crate) fn on_copy(&self, copy: CopyId) -> Io {
        Io { copy: Some(copy), ..self.clone() }
    }

    /// Returns an `Io` for the same copy that lists and opens what is in [`layout::TOPICS_NEW`], as if that had taken
    /// the place of [`layout::TOPICS`].
    pub(crate) fn reading_new_topics(&self) -> Io {
        Io { reads_new_topics: true, ..self.clone() }
    }

    /// The same `Io` for a future that [`side_by_side`] runs.
    pub(crate) fn beside(&self, lane: &Io) -> Io {
        Io { lane: lane.lane.clone(), ..self.clone() }
    }

    /// Returns an `Io` for a copy whose disk may hang. An effect fails when it has taken this long, and so do all later ones.
    pub(crate) fn with_timeout(self, ns: u64) -> Io {
        Io { timeout: Some(Rc::new(Timeout { ns: Cell::new(ns), outlasts_stop: false })), ..self }
    }

    /// As [`Io::with_timeout`], for work that a stop waits for.
    pub(crate) fn with_full_timeout(self, ns: u64) -> Io {
        Io { timeout: Some(Rc::new(Timeout { ns: Cell::new(ns), outlasts_stop: true })), ..self }
    }

    pub(crate) fn has_timed_out(&self) -> bool {
        self.timeout.as_ref().is_some_and(|timeout| timeout.allowed_ns(self.shared.borrow().is_hurried) == 0)
    }

    /// Lets every effect of [`Io::with_timeout`] fail, now and later.
    pub(crate) fn hurry(&self) {
        let mut shared = self.shared.borrow_mut();
        shared.is_hurried = true;
        for (at_ns, timeout) in shared.deadlines.values_mut() {
            if !timeout.outlasts_stop {
                *at_ns = 0;
            }
        }
    }

    /// When the next effect or sleep times out.
    pub(crate) fn next_deadline(&self) -> Option<u64> {
        self.shared.borrow().deadlines.values().map(|(at_ns, _)| *at_ns).min()
    }

    /// Fails an effect that has timed out, and returns its task. Its real completion will be ignored.
    pub(crate) fn time_out(&self) -> Option<TaskId> {
        let id = {
            let shared = self.shared.borrow();
            let (id, (_, timeout)) =
                shared.deadlines.iter().find(|(_, (at_ns, _))| *at_ns <= shared.now.monotonic_ns)?;
            timeout.ns.set(0);
            *id
        };
        match self.complete(id, Err(IoError { kind: IoErrorKind::Other, detail: "it has not answered".into() })) {
            Some((EffectOwner::Task(task), _)) => Some(task),
            _ => unreachable!("only tasks have timeouts"),
        }
    }

    pub(crate) async fn sleep(&self, ns: u64) {
        let (id, at_ns) = (self.park(), self.now().monotonic_ns.saturating_add(ns));
        self.shared.borrow_mut().deadlines.insert(id, (at_ns, Rc::default()));
        // It ends by its timeout.
        let _ = self.wait(id).await;
    }

    /// Returns an id for which a task can wait, until [`Io::unpark`].
    pub(crate) fn park(&self) -> EffectId {
        let id = EffectId(self.unique());
        self.shared.borrow_mut().waiting.insert(id, self.waiting());
        id
    }

    pub(crate) fn unpark(&self, id: EffectId) {
        self.shared.borrow_mut().gave_way.push_back(id);
    }

    /// Who gets the completion of what this `Io` emits.
    fn waiting(&self) -> AwaitedEffect {
        AwaitedEffect { owner: self.owner, lane: self.lane.clone(), results: self.results.as_ref().map(Rc::downgrade) }
    }

    /// Names the copy on which the effect is carried out.
    fn addressed(&self, mut effect: Effect) -> Effect {
        if self.reads_new_topics
            && let Effect::List { dir: path } | Effect::Open { path, .. } = &mut effect
            && layout::is_in(path, layout::TOPICS)
        {
            *path = layout::in_copy(layout::TOPICS_NEW, path);
        }
        match self.copy {
            Some(copy) => Effect::OnCopy { copy, effect: Box::new(effect) },
            None => effect,
        }
    }

    pub(crate) fn now(&self) -> Now {
        self.shared.borrow().now
    }

    /// A new event begins at this time.
    pub(crate) fn set_now(&self, now: Now) {
        let mut shared = self.shared.borrow_mut();
        shared.now = now;
        shared.meter.begin_event();
    }

    /// See [`Config::threshold_divisor`](crate::config::Config::threshold_divisor).
    pub(crate) fn set_threshold_divisor(&self, divisor: u64) {
        self.shared.borrow_mut().threshold_divisor = divisor;
    }

    /// The value of a size or count that has no setting. Only a simulation changes it, and never to less than 2.
    pub(crate) fn scaled(&self, threshold: u64) -> u64 {
        self.shared.borrow().scaled(threshold)
    }

    /// Prints a line for the operator. Names in it are as users write them, because whoever prints a field escapes it.
    pub(crate) fn report(&self, mut report: Report) {
        for field in &mut report.fields {
            match field {
                ("topic" | "group" | "queue", FieldValue::Text(text)) => *text = names::unescape(text).into_owned(),
                ("reason", FieldValue::Text(text)) => *text = names::unescape_in_error_message(text),
                _ => {}
            }
        }
        self.tell(Effect::Report(report));
    }

    /// Counts work. Returns whether the turn is over.
    #[inline]
    pub(crate) fn spend(&self, work: u64) -> bool {
        let shared = &mut *self.shared.borrow_mut();
        // Small thresholds make turns short too, but still long enough for some requests.
        shared.meter.add(if shared.threshold_divisor > 1 { 32 * work } else { work });
        shared.meter.is_turn_over()
    }

    pub(crate) fn begin_turn(&self) {
        self.shared.borrow_mut().meter.begin_turn();
    }

    /// Lets no turn run in this event.
    pub(crate) fn end_event(&self) {
        self.shared.borrow_mut().meter.end_event();
    }

    /// Whether the broker has to return to the event loop, even if work is left.
    pub(crate) fn is_event_over(&self) -> bool {
        self.shared.borrow().meter.is_event_over()
    }

    /// If the turn is over, lets others go first. To be called by a task that can work for long without an effect on the
    /// disk.
    pub(crate) async fn give_way(&self) {
        if self.spend(0) {
            let id = self.park();
            self.unpark(id);
            // This is no effect, and can't fail.
            let _ = self.wait(id).await;
        }
    }

    /// Counts work, and lets others go first if that ends the turn.
    pub(crate) async fn work(&self, work: u64) {
        self.spend(work);
        self.give_way().await;
    }

    /// The task that has waited longest after giving way. It continues when this id is completed.
    pub(crate) fn next_to_continue(&self) -> Option<EffectId> {
        self.shared.borrow_mut().gave_way.pop_front()
    }

    pub(crate) fn has_given_way(&self) -> bool {
        !self.shared.borrow().gave_way.is_empty()
    }

    pub(crate) fn progress(&self) -> StartProgress {
        self.shared.borrow().progress
    }

    /// The start has found these topics.
    pub(crate) fn found_topics(&self, topics: Vec<DirEntry>) -> Vec<DirEntry> {
        let logs = topics.iter().filter(|entry| entry.is_dir && layout::is_log_name(&entry.name));
        self.shared.borrow_mut().progress.topics = logs.count() as u64;
        topics
    }

    /// The start has read a topic.
    pub(crate) fn has_read_topic(&self) {
        self.shared.borrow_mut().progress.topics_read += 1;
    }

    /// Returns a new file id.
    pub(crate) fn file_id(&self) -> FileId {
        let mut shared = self.shared.borrow_mut();
        shared.next_file += 1;
        FileId(shared.next_file)
    }

    /// The numbers that were used last.
    pub(crate) fn last_numbers(&self) -> Numbers {
        let shared = self.shared.borrow();
        Numbers { effect: shared.next_effect, file: shared.next_file, features: shared.features }
    }

    /// Uses only numbers that come after these.
    pub(crate) fn go_on_from(&self, last: Numbers) {
        let mut shared = self.shared.borrow_mut();
        (shared.next_effect, shared.next_file) = (last.effect, last.file);
        shared.features = last.features;
    }

    /// The features of all frames that this process may write, or bring from one directory to another: those that it
    /// has seen listed anywhere, or begun to enable. It lists them in every `plimsoll.toml` and `copies.toml` that it
    /// writes.
    pub(crate) fn features(&self) -> FrameFeatures {
        self.shared.borrow().features
    }

    #[inline]
    pub(crate) fn add_features(&self, features: FrameFeatures) {
        let mut shared = self.shared.borrow_mut();
        shared.features = shared.features.union(features);
    }

    /// The primary's `plimsoll.toml`, as this process has last read or written it. `None` on a copy.
    pub(crate) fn known_format(&self) -> Option<Bytes> {
        self.shared.borrow().format.clone().filter(|_| self.copy.is_none())
    }

    pub(crate) fn remember_format(&self, file: &[u8]) {
        if self.copy.is_none() {
            self.shared.borrow_mut().format = Some(Bytes::copy_from_slice(file));
        }
    }

    /// Frames with these features may be stored: the primary and its copies list them durably.
    pub(crate) fn enabled_features(&self) -> FrameFeatures {
        self.shared.borrow().enabled_features
    }

    pub(crate) fn enable_features(&self, features: FrameFeatures) {
        let mut shared = self.shared.borrow_mut();
        shared.enabled_features = shared.enabled_features.union(features);
    }

    /// Whether this process has read a store's `copies.toml` that lists the feature `relay-log`. If not, the store
    /// has no record to read.
    pub(crate) fn has_seen_relay_log(&self) -> bool {
        self.shared.borrow().has_seen_relay_log
    }

    pub(crate) fn remember_relay_log(&self) {
        self.shared.borrow_mut().has_seen_relay_log = true;
    }

    /// Whether this process lists the feature `relay-log` when it writes the store's `copies.toml`.
    pub(crate) fn lists_relay_log(&self) -> bool {
        self.shared.borrow().lists_relay_log
    }

    pub(crate) fn list_relay_log(&self, on: bool) {
        self.shared.borrow_mut().lists_relay_log = on;
    }

    /// Waits until no other task replaces this file: both would use the same temporary name.
    pub(crate) async fn lock(&self, path: &'static str) -> FileLock<'_> {
        const RETRY_NS: u64 = 5_000_000;
        while !self.shared.borrow_mut().locked.insert((self.copy, path)) {
            self.sleep(RETRY_NS).await;
        }
        FileLock { io: self, path }
    }

    /// Returns a number that was not used before in this process.
    pub(crate) fn unique(&self) -> u64 {
        let mut shared = self.shared.borrow_mut();
        shared.next_effect += 1;
        shared.next_effect
    }

    /// Emits an effect that has no completion.
    pub(crate) fn tell(&self, effect: Effect) {
        let mut shared = self.shared.borrow_mut();
        shared.next_effect += 1;
        let id = EffectId(shared.next_effect);
        let is_on_disk = matches!(effect, Effect::CloseFile { .. });
        // A tool is never told that a close has ended, so it must not wait for one.
        if is_on_disk && self.copy.is_none() && self.owner != EffectOwner::Task(TaskId::ONLY) {
            shared.closes.insert(id);
        }
        shared.outbox.push((id, if is_on_disk { self.addressed(effect) } else { effect }));
    }

    /// Emits an effect on the disk; its completion goes to the owner.
    pub(crate) fn start(&self, effect: Effect) -> EffectId {
        let mut shared = self.shared.borrow_mut();
        shared.next_effect += 1;
        let id = EffectId(shared.next_effect);
        shared.waiting.insert(id, self.waiting());
        if let Some(timeout) = &self.timeout {
            let ns = timeout.allowed_ns(shared.is_hurried);
            let at_ns = shared.now.monotonic_ns.saturating_add(ns);
            shared.deadlines.insert(id, (at_ns, timeout.clone()));
            shared.outbox.extend((ns > 0).then(|| (id, self.addressed(effect))));
        } else if self.copy.is_some() {
            shared.outbox.push((id, self.addressed(effect)));
        } else if let Effect::Read { .. } = effect {
            shared.reads.waiting.push_back((id, effect));
            shared.emit_next_read();
        } else {
            shared.outbox.push((id, effect));
        }
        id
    }

    /// Changes how many bytes are read and computed at a time, for this budget (`--memory`). 0: there is none.
    pub(crate) fn set_memory(&self, budget: u64) {
        let share = if budget == 0 { READ_BYTES_MAX } else { budget / 8 };
        let mut shared = self.shared.borrow_mut();
        shared.reads.bytes_max = share.min(READ_BYTES_MAX);
        shared.computations.memory_bytes_max = (budget > 0).then_some(share);
    }

    pub(crate) fn count_buffers_in(&self, account: &Account) {
        self.shared.borrow_mut().buffers = account.clone();
    }

    /// Counts a large buffer of a task that has no log, so that the caches make room for it (P13).
    pub(crate) fn count_buffer(&self) -> Reservation {
        let mut part = Reservation::default();
        part.join(&self.shared.borrow().buffers);
        part
    }

    /// Passes the emitted effects to the backend, in order.
    pub(crate) fn drain(&self, effects: &mut dyn Effects) {
        if self.shared.borrow().outbox.is_empty() {
            return;
        }
        let mut outbox = core::mem::take(&mut self.shared.borrow_mut().outbox);
        for (id, effect) in outbox.drain(..) {
            effects.emit(id, effect);
        }
        let mut shared = self.shared.borrow_mut();
        if shared.outbox.is_empty() && outbox.capacity() <= OUTBOX_KEPT {
            shared.outbox = outbox;
        }
    }

    /// Takes the result of an effect, and returns who owns it. For a task the result is kept until the task asks for
    /// it. For other owners it is returned. `None`: no such effect was emitted, or it is completed already.
    pub(crate) fn complete(&self, id: EffectId, result: IoResult) -> Option<(EffectOwner, Option<IoResult>)> {
        let mut shared = self.shared.borrow_mut();
        let Some(AwaitedEffect { owner, lane, results }) = shared.waiting.remove(&id) else {
            shared.closes.remove(&id);
            return None;
        };
        shared.deadlines.remove(&id);
        if let Some(length) = shared.reads.running.remove(&id) {
            shared.reads.bytes -= u64::from(length);
            while shared.emit_next_read() {}
        }
        if let Ok(Outcome::Read(bytes)) = &result {
            shared.progress.bytes_read += bytes.len() as u64;
        }
        if let EffectOwner::Task(_) = owner {
            if let Some(results) = results.and_then(|results| results.upgrade()) {
                results.borrow_mut().insert(id, result);
            }
            if let Some(ParallelLane { number, ready }) = lane {
                ready.borrow_mut().push_back(number);
            }
            return Some((owner, None));
        }
        Some((owner, Some(result)))
    }

    fn take_result(&self, id: EffectId) -> Option<IoResult> {
        self.results.as_ref().expect("only a task waits").borrow_mut().remove(&id)
    }

    /// Waits for an effect that was started by this owner, which must be a task.
    pub(crate) async fn wait(&self, id: EffectId) -> IoResult {
        poll_fn(|_| match self.take_result(id) {
            Some(result) => Poll::Ready(result),
            None => Poll::Pending,
        })
        .await
    }

    /// Emits an effect and waits for it.
    pub(crate) async fn call(&self, effect: Effect) -> IoResult {
        let id = self.start(effect);
        self.wait(id).await
    }

    pub(crate) async fn list(&self, dir: &str) -> IoResult<Vec<DirEntry>> {
        match self.call(Effect::List { dir: dir.into() }).await? {
            Outcome::Listed(entries) => Ok(entries),
            other => Err(surprise(&other)),
        }
    }

    pub(crate) async fn create(&self, path: String) -> IoResult<FileId> {
        let file = self.file_id();
        self.call(Effect::Create { file, path }).await?;
        Ok(file)
    }

    /// Opens a file. Returns its id and its length.
    pub(crate) async fn open(&self, path: String) -> IoResult<(FileId, u64)> {
        let file = self.file_id();
        match self.call(Effect::Open { file, path }).await? {
            Outcome::Opened { length } => Ok((file, length)),
            other => Err(surprise(&other)),
        }
    }

    pub(crate) fn close(&self, file: FileId) {
        if self.copy.is_none() {
            // The backend still runs what was emitted before.
            let shared = &mut *self.shared.borrow_mut();
            for (id, effect) in core::mem::take(&mut shared.reads.waiting) {
                match effect {
                    Effect::Read { file: read, .. } if read == file => shared.emit_read((id, effect)),
                    _ => shared.reads.waiting.push_back((id, effect)),
                }
            }
        }
        self.tell(Effect::CloseFile { file });
    }

    /// Waits for the closes that were emitted so far. A file that was removed or replaced keeps its space until then.
    pub(crate) async fn wait_for_closes(&self) {
        let closes = core::mem::take(&mut self.shared.borrow_mut().closes);
        self.shared.borrow_mut().waiting.extend(closes.iter().map(|id| (*id, self.waiting())));
        for id in closes {
            let _ = self.wait(id).await;
        }
    }

    pub(crate) async fn wait_read(&self, id: EffectId) -> IoResult<Bytes> {
        match self.wait(id).await? {
            Outcome::Read(bytes) => Ok(bytes),
            other => Err(surprise(&other)),
        }
    }

    pub(crate) async fn read(&self, file: FileId, position: u64, length: u32) -> IoResult<Bytes> {
        let id = self.start(Effect::Read { file, position, length });
        self.wait_read(id).await
    }

    /// Whether a file of a copy in an object store has these bytes.
    pub(crate) async fn compare(&self, file: FileId, position: u64, bytes: Bytes) -> IoResult<bool> {
        match self.call(Effect::Compare { file, position, bytes }).await? {
            Outcome::Compared(is_same) => Ok(is_same),
            other => Err(surprise(&other)),
        }
    }

    /// See [`Effect::Version`].
    pub(crate) async fn version(&self, file: FileId) -> IoResult<Option<Version>> {
        match self.call(Effect::Version { file }).await? {
            Outcome::Version(version) => Ok(version.map(|version| *version)),
            other => Err(surprise(&other)),
        }
    }

    /// See [`Effect::LastWrite`].
    pub(crate) async fn last_write(&self) -> IoResult<Option<String>> {
        match self.call(Effect::LastWrite).await? {
            Outcome::LastWrite(last) => Ok(last),
            other => Err(surprise(&other)),
        }
    }

    pub(crate) async fn write(&self, file: FileId, position: u64, bytes: Bytes) -> IoResult<()> {
        self.call(Effect::Write { file, position, bytes }).await.map(|_| ())
    }

    /// Forces a file. All writes of the caller to this file must have ended.
    ///
    /// If one of them failed because the disk was full, the caller has handled that. But the backend still refuses the
    /// next force once ([`IoErrorKind::AfterFailedWrite`]), so this function then forces again.
    pub(crate) async fn force(&self, file: FileId) -> IoResult<()> {
        loop {
            match self.call(Effect::Force { file }).await {
                // Also more than once: meanwhile a write of somebody else can have found the disk full.
                Err(error) if error.kind == IoErrorKind::AfterFailedWrite => {}
                forced => return forced.map(|_| ()),
            }
        }
    }

    /// Forces files and directories at the same time. All writes of the caller to them must have ended. The first error
    /// ends the wait for the others.
    pub(crate) async fn force_all(&self, files: &[FileId], dirs: &[String]) -> IoResult<()> {
        let files = files.iter().map(|file| Effect::Force { file: *file });
        let effects = files.chain(dirs.iter().map(|dir| Effect::ForceDir { dir: dir.clone() }));
        let mut pending: Vec<(EffectId, Effect)> = effects.map(|effect| (self.start(effect.clone()), effect)).collect();
        poll_fn(|_| {
            let mut at = 0;
            while let Some((id, effect)) = pending.get_mut(at) {
                match self.take_result(*id) {
                    None => at += 1,
                    Some(Ok(_)) => drop(pending.swap_remove(at)),
                    // As in `force`.
                    Some(Err(error)) if error.kind == IoErrorKind::AfterFailedWrite => *id = self.start(effect.clone()),
                    Some(Err(error)) => return Poll::Ready(Err(error)),
                }
            }
            if pending.is_empty() { Poll::Ready(Ok(())) } else { Poll::Pending }
        })
        .await
    }

    pub(crate) async fn force_dir(&self, dir: &str) -> IoResult<()> {
        self.call(Effect::ForceDir { dir: dir.into() }).await.map(|_| ())
    }

    pub(crate) async fn rename(&self, from: &str, to: &str) -> IoResult<()> {
        self.call(Effect::Rename { from: from.into(), to: to.into() }).await.map(|_| ())
    }

    /// Removes a file. It is no error if there is none.
    pub(crate) async fn remove(&self, path: &str) -> IoResult<()> {
        match self.call(Effect::Remove { path: path.into() }).await {
            Err(error) if error.kind != IoErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Creates a directory. It is no error if it exists already.
    pub(crate) async fn make_dir(&self, path: &str) -> IoResult<()> {
        match self.call(Effect::MakeDir { path: path.into() }).await {
            Err(error) if error.kind != IoErrorKind::Exists => Err(error),
            _ => Ok(()),
        }
    }
}

fn surprise(outcome: &Outcome) -> IoError {
    IoError { kind: IoErrorKind::Other, detail: alloc::format!("the backend answered {outcome:?}") }
}

/// Runs a future for each item, at most `at_once` of them at the same time, and returns their results in the order of the
/// items. The first error ends all of them. Only the future whose effect has completed is polled, so the work does not grow
/// with the square of their number.
pub(crate) async fn side_by_side<T, R, E, F: Future<Output = Result<R, E>>>(
    io: &Io,
    at_once: usize,
    items: impl IntoIterator<Item = T>,
    run: impl Fn(Io, T) -> F,
) -> Result<Vec<R>, E> {
    debug_assert!(io.lane.is_none(), "the future that contains this one would not be polled");
    let ready: Rc<RefCell<VecDeque<usize>>> = Rc::default();
    let mut items = items.into_iter().enumerate();
    let mut running: OrderedMap<usize, Pin<Box<F>>> = OrderedMap::new();
    let mut results: Vec<Option<R>> = Vec::with_capacity(items.size_hint().0);
    poll_fn(|context| {
        loop {
            while running.len() < at_once
                && let Some((number, item)) = items.next()
            {
                let lane = ParallelLane { number, ready: ready.clone() };
                running.insert(number, Box::pin(run(Io { lane: Some(lane), ..io.clone() }, item)));
                results.push(None);
                ready.borrow_mut().push_back(number);
            }
            let Some(number) = ready.borrow_mut().pop_front() else { break };
            if let Some(future) = running.get_mut(&number)
                && let Poll::Ready(result) = future.as_mut().poll(context)
            {
                running.remove(&number);
                match result {
                    Ok(result) => results[number] = Some(result),
                    Err(error) => return Poll::Ready(Err(error)),
                }
            }
        }
        if running.is_empty() { Poll::Ready(Ok(())) } else { Poll::Pending }
    })
    .await?;
    Ok(results.into_iter().map(|result| result.expect("all have ended")).collect())
}

/// A running sequence of steps. `T` is its result.
pub(crate) type Task<T> = Pin<Box<dyn Future<Output = T>>>;

/// Polls a task once.
pub(crate) fn poll<F: Future + ?Sized>(task: Pin<&mut F>) -> Option<F::Output> {
    match task.poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => Some(value),
        Poll::Pending => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn emitted(io: &Io) -> Vec<EffectId> {
        let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
        io.drain(&mut emitted);
        emitted.into_iter().map(|(id, _)| id).collect()
    }

    #[test]
    fn p13_reads_wait_until_others_have_ended() {
        let io = Io::new();
        io.set_memory(800);
        let read = |file, length| io.start(Effect::Read { file: FileId(file), position: 0, length });
        let (large, first, second, third, fourth) = (read(1, 900), read(1, 60), read(2, 40), read(3, 1), read(4, 1));
        assert_eq!(emitted(&io), [large], "a read that is too large runs alone");
        io.complete(large, Ok(Outcome::Done));
        assert_eq!(emitted(&io), [first, second]);
        // Nobody can read from a file that is closed.
        io.close(FileId(4));
        assert_eq!(emitted(&io)[0], fourth);
        io.complete(second, Ok(Outcome::Done));
        assert_eq!(emitted(&io), [third]);
    }

    /// A copy that is lost while it is made ends its task, which had up to eight reads running.
    #[test]
    fn p13_a_task_that_ends_early_leaves_no_result_in_memory() {
        let io = Io::new();
        let bytes = Bytes::from(alloc::vec![0; 1000]);
        let task = io.owned_by(EffectOwner::Task(TaskId::ONLY));
        let read = || task.start(Effect::Read { file: FileId(1), position: 0, length: 1000 });
        let (before, after) = (read(), read());
        io.complete(before, Ok(Outcome::Read(bytes.clone())));
        assert!(!bytes.is_unique(), "the task can still ask for it");
        drop(task);
        io.complete(after, Ok(Outcome::Read(bytes.clone())));
        assert!(bytes.is_unique());
    }
}
