//! Copies of the data directory on other disks, so that messages survive the loss of a disk (P18).
//!
//! The broker serves from one directory, the **primary**. Every effect that has completed there is carried out in the
//! copies too, in the same order (`stream.rs`). The copies that count for `REPLICATED` in the current run are its
//! **members**. A message has reached that level when the force that made it durable, and the watermark that says so,
//! were carried out in every member, and there are enough members (`--copies-needed`).
//!
//! - `choose.rs`: which directory a start serves from. `handover.rs` remembers a change of it that lost nothing.
//! - `ahead.rs`: which of several copies takes over.
//! - `follower.rs` carries out the effects in one copy. `in_flight.rs` shows whether it hangs.
//! - `make.rs` makes a copy while the broker serves. `location.rs` decides whether it may be there, `transfer.rs`
//!   copies the files, and `damage/heal/old_files.rs` decides whether the old ones may go.
//! - `start.rs` heals before the broker serves. `for_healing.rs` lets `damage/` scrub and heal later (P20).
//! - `store.rs`: a copy in an object store. `take_over.rs`: another machine takes over from it.
//!   `stamps.rs` shows that a directory is older than its store.
//! - `standby.rs` and `standby_schedule.rs` decide when to take over. For a pair that is in `pair/`, with `mirror.rs`,
//!   `backlog.rs` and `stall.rs`.
//! - `omitted.rs` remembers the copies that a start was not given.
//! - `store_lag.rs`: how far a store may fall behind.
//! - `direct/`: direct replication to the standby of a pair.
//! - `run.rs` begins a new run when the members change.
//!
//! `maintenance/replication.rs` connects this with the rest of the broker.

mod ahead;
mod backlog;
mod choose;
pub mod direct;
mod follower;
mod for_healing;
pub(crate) mod handover;
mod in_flight;
mod location;
mod make;
mod mirror;
mod names;
pub(crate) mod omitted;
mod run;
pub mod settings_file;
mod stall;
pub(crate) mod stamps;
pub(crate) mod start;
pub(crate) mod store;
mod store_lag;
mod stream;
mod take_over;
mod transfer;

pub(crate) use choose::look_at_directory;
pub use choose::{Choice, Chooser, ConfiguredDirectory, ConfiguredPlaces, ConfiguredStore, Needed, StartOfCopy};
pub use direct::{PairPromise, RelayChannel};
pub use location::Location;
pub(crate) use make::make_copy;
pub use mirror::Succession;
pub(crate) use mirror::{ConfirmedState, HOME};
pub(crate) use run::{RunNotBegun, begin_run, end_run};
pub(crate) use take_over::show_life;
pub(crate) use transfer::{ResyncError, copy_unforced, force_names, list};

use crate::budget::memory::{Memory, MemoryCategory};
use crate::effect::{CopyId, Effect, EffectId, Effects, FileId, IoError, IoErrorKind};
use crate::format::copies_file::Membership;
use crate::format::layout;
use crate::format::stamp::UploadStamp;
use crate::io::{Io, IoResult, LogKey, TaskId};
use crate::log::history::HistoryRecorder;
use crate::operation::ReplyAt;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::metadata_files::LogFile;
use alloc::collections::VecDeque;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use backlog::EffectBacklog;
use core::cell::RefCell;
use core::future::poll_fn;
use core::task::Poll;
use direct::{Relay, RelayState};
use follower::Follower;
use in_flight::{EffectsInFlight, only_reads};
use location::Locations;
use stall::StallDetector;
use stamps::Stamps;
use stream::{EffectStream, changes_names, changes_open_file};

/// If the effects that wait for a slow copy take more memory than this, the primary waits too. So the slowest copy sets
/// the pace, until it has made no progress for `--copy-timeout` and is given up.
const WAITING_BYTES_MAX: u64 = 64 << 20;
/// The most marks that are kept for one log while the copies have not reached them. Further marks are merged.
const MARKS_MAX: u32 = 16;

/// The initial and the longest pause before a lost copy is rebuilt. A copy that comes back just after an attempt must
/// count again within 60 s (P22).
const RETRY_NS: u64 = 1_000_000_000;
const RETRY_NS_MAX: u64 = 30_000_000_000;
/// The longest pause before the store of a pair is rebuilt. After an outage the primary must be back before its standby
/// gives up on it.
const PAIR_RETRY_NS_MAX: u64 = 5_000_000_000;
/// How often the broker checks a copy that waits for the operator.
const HELD_NS: u64 = 2_000_000_000;
/// How many late claims of the store a new primary tolerates. After a takeover, the old broker and each other standby
/// can have one claim in flight.
const LATE_CLAIMS_MAX: u32 = 3;
/// A silent store is given up after this multiple of `--copy-timeout`. Networks fail for seconds, and to rebuild the
/// copy, the broker has to read all its messages. Nobody waits for a silent store meanwhile.
const STORE_PATIENCE: u64 = 12;

/// With an object store, `REPLICATED` is answered only in a run that is younger than this. So a directory that was put
/// back from an older image has an older number than the store, and is not served from (crash story:
/// *the image that was put back*). A new run begins after half of this time.
const RUN_NS_MAX: u64 = 60_000_000_000;

/// All copies, shared with the tasks that make them.
pub(crate) type SharedCopies = Rc<RefCell<Copies>>;

/// The state of one copy.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CopyState {
    /// The copy can't be used until the next start, or until another directory appears at its path.
    Unusable,
    /// The copy was lost, or was never built. The next attempt to build it begins at `again_ns` or later.
    Lost { again_ns: u64 },
    /// A task is building the copy (`make.rs`).
    Making,
    /// The copy is complete and follows the stream. It becomes a member when the next run begins.
    Complete,
    /// The copy is a member of the current run, so it counts for `REPLICATED`.
    Member,
}

/// One copy.
pub(crate) struct Copy {
    /// The copy's path or URL, for reports and error messages.
    pub(crate) name: String,
    pub(crate) state: CopyState,
    /// The copy is in an object store. `REPLICATED` always waits for a store, but the primary seldom does
    /// (`store_lag.rs`).
    is_store: bool,
    /// The content of the copy's `copies.toml`.
    membership: Membership,
    follower: Option<Follower>,
    /// The task that is building the copy.
    pub(crate) task: Option<TaskId>,
    /// The task that builds this copy is listing the primary, so no file name may change there.
    holds_names: bool,
    in_flight: EffectsInFlight,
    /// The copy is a store that does not answer, and the broker has reported that (`COPY_SILENT`).
    is_silent: bool,
    /// The copy is a store that refuses deletions, so it grows.
    pub(crate) refuses_deletions: bool,
    pause_ns: u64,
    /// Why the copy was last lost. Cleared when it becomes a member again. The broker retries many times, but reports a
    /// repeated reason only once.
    lost_because: String,
    /// The copy is a store that this process has claimed, so the broker writes heartbeats to it.
    is_claimed: bool,
    /// The copy is a store that is being rebuilt, and its old and new topics share active segments. So writes to these
    /// show in the old topics too (see `make.rs`).
    shares_segments: bool,
    /// The copy is a store that is being rebuilt, and its old topics go with a relay log. They must stay as they are.
    has_old_record: bool,
    /// Another directory has appeared at the copy's path, and the broker has not checked its content yet.
    is_replaced: bool,
    /// The copy can't be rebuilt until the primary is healed.
    awaits_heal: bool,
    /// Files in which the scrub has found damage. A store compares by the hashes of what was written, and would not see
    /// it.
    damaged: OrderedSet<String>,
}

impl Copy {
    /// The copy's name, and whether it is a store.
    fn name_and_kind(&self) -> (String, bool) {
        (self.name.clone(), self.is_store)
    }

    /// Records why the copy was lost. Returns true if the reason differs from the last one, and so has to be reported.
    pub(crate) fn is_news(&mut self, reason: &str) -> bool {
        core::mem::replace(&mut self.lost_because, reason.into()) != reason
    }

    /// Whether the copy has effects in flight and has made no progress for `time_ns`.
    fn is_silent_for(&self, now_ns: u64, time_ns: u64) -> bool {
        !matches!(self.state, CopyState::Lost { .. } | CopyState::Unusable)
            && self.in_flight.stalled_since_ns().is_some_and(|since_ns| now_ns.saturating_sub(since_ns) >= time_ns)
    }

    /// Whether the copy has all files and follows the stream.
    fn is_complete(&self) -> bool {
        matches!(self.state, CopyState::Complete | CopyState::Member)
    }
}

/// The state and the lag of a copy, for monitoring.
#[derive(Default)]
pub(crate) struct CopyStatus {
    /// The copy is omitted, is unusable, or was lost and is not a member again yet.
    pub(crate) is_left_out: bool,
    pub(crate) is_complete: bool,
    pub(crate) refuses_deletions: bool,
    pub(crate) behind_bytes: u64,
    pub(crate) behind_ns: u64,
}

/// What the primary of a pair tells its standby.
#[derive(Clone, Copy, Default)]
pub(crate) struct PrimaryHealth {
    /// For how long the primary's disk has hung. 0: for less than a second.
    pub(crate) stalled_ms: u64,
    /// The store is a member and is not silent.
    pub(crate) is_store_complete: bool,
    /// How many bytes of writes the primary has passed on to the store.
    pub(crate) uploaded_bytes: u64,
    /// The run in which the store last became a member. The number changes each time that the store is rebuilt.
    pub(crate) store_run: u64,
    /// The store has kept this stamp, or a later one.
    pub(crate) stored: Option<UploadStamp>,
    pub(crate) relay: RelayState,
    pub(crate) promise: PairPromise,
}

/// Effects on the primary that are held back.
#[derive(Default)]
struct HeldEffects {
    effects: Vec<(EffectId, Effect)>,
    /// Effects that change file names are held, because the primary is being listed for a new copy.
    names: bool,
    /// All changes are held, because a copy lags too far.
    all: bool,
}

impl HeldEffects {
    fn holds(&self, effect: &Effect) -> bool {
        ((self.names || self.all) && changes_names(effect)) || (self.all && changes_open_file(effect))
    }
}

/// The marks that the copies have not reached yet.
#[derive(Default)]
struct PendingMarks {
    /// Each new durable watermark, keyed by its log and by the stream position that the copies must reach for it.
    by_position: OrderedMap<(u64, LogKey), u64>,
    waiting: OrderedMap<LogKey, LogMarks>,
    /// The stream position at which the last upload to the store ends. Later effects are gathered for the next one.
    uploaded_to: Option<u64>,
}

/// The marks of one log.
#[derive(Debug, Default)]
struct LogMarks {
    count: u32,
    /// The stream position of the log's newest mark.
    position: u64,
}

impl PendingMarks {
    fn add(&mut self, position: u64, key: LogKey, mark: u64) {
        let LogMarks { count, position: latest } = self.waiting.entry(key).or_default();
        // The commit log can overtake a force of the log's own file. The watermark of that force is then written from
        // an earlier position, at which the copies lack the messages that the commit log has added to the mark (P18).
        *latest = position.max(*latest);
        let position = *latest;
        if *count == MARKS_MAX {
            // Merges two marks, so the earlier one is reached a little later. The last mark of an upload stays, or it
            // would wait for the next upload.
            let mut newest_first = self.by_position.keys().rev().filter(|(_, other)| *other == key).copied();
            let mut joined = newest_first.next();
            if joined.is_some_and(|(last, _)| self.uploaded_to.is_some_and(|end| last <= end && end < position)) {
                joined = newest_first.next();
            }
            joined.and_then(|joined| self.by_position.remove(&joined));
            *count -= 1;
        }
        if self.by_position.insert((position, key), mark).is_none() {
            *count += 1;
        }
    }

    fn take(&mut self, position: u64) -> Option<(LogKey, u64)> {
        let (&(reached, key), &mark) = self.by_position.first_key_value().filter(|((at, _), _)| *at <= position)?;
        self.by_position.remove(&(reached, key));
        if let Some(LogMarks { count, .. }) = self.waiting.get_mut(&key) {
            *count -= 1;
            if *count == 0 {
                self.waiting.remove(&key);
            }
        }
        debug_assert_eq!(self.waiting.is_empty(), self.by_position.is_empty(), "the counts match the pending marks");
        Some((key, mark))
    }
}

/// A reply that waits until the copies have the change that it confirms.
struct HeldReply {
    reply: ReplyAt,
    since_ns: u64,
    /// The stream position at which that change was durable in the primary.
    position: u64,
}

/// All copies, and what they have to carry out.
pub(crate) struct Copies {
    /// The content of the primary's `copies.toml`.
    membership: Membership,
    copies: OrderedMap<CopyId, Copy>,
    stream: EffectStream,
    held: HeldEffects,
    marks: PendingMarks,
    /// Somebody waits until the copies have everything up to this position.
    awaited: u64,
    /// The same for somebody to whom the relay log is of no use.
    store_awaited: u64,
    pub(crate) relay: Relay,
    /// Replies may go before the store has their changes (`direct/pacing.rs`).
    relay_may_lead: bool,
    /// The replies that wait for the copies, ordered by stream position.
    replies: VecDeque<HeldReply>,
    /// The copy on which each effect in flight runs. Effects on the primary are not listed.
    on_copy: OrderedMap<EffectId, CopyId>,
    /// A member was lost, and no new run has begun without it. Until one has, nothing is answered `REPLICATED`: the
    /// next start could take the lost copy for a current one.
    is_unsettled: bool,
    /// The task that begins a new run, or ends the last one.
    pub(crate) run_task: Option<TaskId>,
    /// The time at which the current run began, and the stream position at that time.
    run_begun: (u64, u64),
    /// No new run begins before this time.
    pub(crate) run_after_ns: u64,
    /// The store was just claimed, so a heartbeat is due at once. Its standbys have seen none since the last process.
    pub(crate) is_heartbeat_due: bool,
    waiting_bytes_max: u64,
    /// Until this time the store sets the pace, because a client has requested `REPLICATED` (`store_lag.rs`).
    store_paces_until_ns: u64,
    /// Until this time the producers that wait for the store are slowed down, because it has lagged.
    store_behind_until_ns: u64,
    memory: Memory,
    pub(crate) locations: Locations,
    /// The history of the primary, from the end of the start on.
    recorder: Option<Rc<HistoryRecorder>>,
    /// A transaction was stored since the start.
    pub(crate) has_transactions: bool,
    /// The primary was a copy until this start.
    is_takeover: bool,
    /// A `copies.toml` is damaged. A new run writes it again.
    is_run_due: bool,
    /// Damage that tasks have found and the broker has not taken yet: the log's directory, the damaged file, and the
    /// copy that has it (`None`: the primary).
    damage: Vec<(String, LogFile, Option<CopyId>)>,
    /// The path of a file that is being healed. Cleared when an effect replaces or removes the file.
    watched: Option<String>,
    /// Detects a hung disk of the primary. `None`: the broker is not in a pair.
    stall: Option<StallDetector>,
    uploaded_bytes: u64,
    /// The effects that the store must repeat after a takeover. `None`: the store is rebuilt like any other copy.
    backlog: Option<EffectBacklog>,
    pub(crate) stamps: Stamps,
    /// The run in which the store last became a member. 0: it has not been one in this process.
    store_run: u64,
    /// How often another process has taken the claim on the store from this one.
    lost_claims: u32,
}

impl Copies {
    /// `memory_bytes`: the budget (`--memory`). 0: there is none.
    pub(crate) fn new(choice: &Choice, memory: &Memory, memory_bytes: u64) -> Copies {
        let copies = choice.copies.iter().map(|start| {
            let copy = Copy {
                name: start.name.clone(),
                state: if start.left_out.is_some() { CopyState::Unusable } else { CopyState::Lost { again_ns: 0 } },
                is_store: start.is_store,
                membership: start.membership,
                follower: None,
                task: None,
                holds_names: false,
                in_flight: EffectsInFlight::default(),
                is_silent: false,
                refuses_deletions: false,
                pause_ns: RETRY_NS,
                lost_because: String::new(),
                is_claimed: false,
                shares_segments: false,
                has_old_record: false,
                is_replaced: false,
                awaits_heal: false,
                damaged: OrderedSet::new(),
            };
            (start.copy, copy)
        });
        let mut names: Vec<&String> = choice.copies.iter().map(|start| &start.name).collect();
        names.insert(choice.first.0 as usize, &choice.name);
        let all = names.into_iter().map(|name| Location::new(name.clone(), None)).collect();
        Copies {
            locations: Locations { all, primary: choice.first },
            recorder: None,
            has_transactions: false,
            is_takeover: choice.instead,
            is_run_due: false,
            damage: Vec::new(),
            watched: None,
            stall: None,
            uploaded_bytes: 0,
            backlog: None,
            stamps: Stamps::default(),
            store_run: 0,
            lost_claims: 0,
            membership: choice.membership,
            copies: copies.collect(),
            stream: EffectStream::default(),
            held: HeldEffects::default(),
            marks: PendingMarks::default(),
            awaited: 0,
            store_awaited: 0,
            relay: Relay::new(memory.part(MemoryCategory::Messages)),
            relay_may_lead: true,
            replies: VecDeque::new(),
            on_copy: OrderedMap::new(),
            is_unsettled: false,
            run_task: None,
            run_begun: (0, 0),
            run_after_ns: 0,
            is_heartbeat_due: false,
            store_paces_until_ns: 0,
            store_behind_until_ns: 0,
            memory: memory.clone(),
            waiting_bytes_max: if memory_bytes == 0 {
                WAITING_BYTES_MAX
            } else {
                WAITING_BYTES_MAX.min(memory_bytes / 16)
            },
        }
    }

    /// Makes this broker the primary of a pair. `is_same_as_store`: it has just taken over, and still has the claim.
    pub(crate) fn join_pair(&mut self, is_same_as_store: bool) {
        self.stall = Some(StallDetector::default());
        self.backlog = is_same_as_store.then(EffectBacklog::default);
    }

    fn is_in_pair(&self) -> bool {
        self.stall.is_some()
    }

    pub(crate) fn health(&self, now_ns: u64) -> PrimaryHealth {
        let stalled_ms = self.stall.as_ref().map_or(0, |stall| stall.duration_ns(now_ns) / 1_000_000);
        PrimaryHealth {
            stalled_ms: if stalled_ms < 1_000 { 0 } else { stalled_ms },
            is_store_complete: !self.is_store_away(),
            uploaded_bytes: self.uploaded_bytes,
            store_run: self.store_run,
            stored: self.stamps.stored,
            ..PrimaryHealth::default()
        }
    }

    /// The tasks that may wait for something else than an effect of their own.
    pub(crate) fn tasks(&self) -> Vec<TaskId> {
        self.copies.values().filter_map(|copy| copy.task).chain(self.run_task).chain(self.relay.task).collect()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (CopyId, &Copy)> {
        self.copies.iter().map(|(id, copy)| (*id, copy))
    }

    pub(crate) fn get_mut(&mut self, id: CopyId) -> &mut Copy {
        self.copies.get_mut(&id).expect("a copy that was configured")
    }

    /// The follower of a copy that is being built.
    fn making(&mut self, id: CopyId) -> &mut Follower {
        self.get_mut(id).follower.as_mut().expect("it follows from the beginning until it is lost")
    }

    // ---- healing ----

    /// Called at the end of the start. Records the locations of the copies in the history.
    fn begin_epoch(&mut self, membership: Membership, recorder: &Rc<HistoryRecorder>) {
        (self.membership, self.recorder) = (membership, Some(recorder.clone()));
        let own_store = self.iter().find(|(_, copy)| copy.is_store && copy.membership.set == membership.set);
        recorder.change(|history| {
            self.locations.record(history);
            history.stores.extend(own_store.map(|(id, _)| self.locations.of(id).key()));
        });
    }

    fn recorder(&self) -> Rc<HistoryRecorder> {
        self.recorder.clone().expect("the start has ended")
    }

    fn found_damage(&mut self, dir: String, target: LogFile, place: Option<CopyId>) {
        if let Some(copy) = place {
            self.get_mut(copy).damaged.insert(target.path(&dir));
        }
        self.damage.push((dir, target, place));
    }

    /// Records files that the standby can't read in the store. Returns the store, which has to be rebuilt.
    pub(crate) fn found_lost_content(&mut self, paths: &[String]) -> Option<CopyId> {
        let store = self.store()?;
        self.get_mut(store).damaged.extend(paths.iter().cloned());
        Some(store)
    }

    pub(crate) fn take_damage(&mut self) -> Vec<(String, LogFile, Option<CopyId>)> {
        core::mem::take(&mut self.damage)
    }

    /// Called when the primary has healed a file. The copies that waited for that are retried without a pause.
    pub(crate) fn retry_soon(&mut self) {
        for copy in self.copies.values_mut().filter(|copy| copy.awaits_heal) {
            if let CopyState::Lost { again_ns } = &mut copy.state {
                (*again_ns, copy.pause_ns) = (0, RETRY_NS);
            }
        }
    }

    fn watch(&mut self, path: &str) {
        let is_changing = self.stream.changes_of_names().iter().any(|effect| replaces(effect, path));
        self.watched = (!is_changing).then(|| path.into());
    }

    fn has_watched_changed(&self) -> bool {
        self.watched.is_none()
    }

    /// The copies that are members, except the store.
    pub(crate) fn member_directories(&self) -> Vec<CopyId> {
        self.iter().filter(|(_, copy)| copy.state == CopyState::Member && !copy.is_store).map(|(id, _)| id).collect()
    }

    /// The copies that get what is written now, and whether each is a store.
    pub(crate) fn following(&self) -> Vec<(CopyId, bool)> {
        self.iter().filter(|(_, copy)| copy.follower.is_some()).map(|(id, copy)| (id, copy.is_store)).collect()
    }

    // ---- effects ----

    /// Records that an effect is in flight, and passes it to the backend.
    fn emit(&mut self, now_ns: u64, id: EffectId, effect: Effect, to: &mut dyn Effects) {
        if let Effect::OnCopy { copy, effect } = &effect {
            let on = self.copies.get_mut(copy).expect("a copy that was configured");
            // Healing and the scrub have timeouts of their own for their reads. The task that makes a copy has none.
            on.in_flight.begin(now_ns, id, on.state == CopyState::Making || !only_reads(effect));
            self.on_copy.insert(id, *copy);
            if let Effect::Together { effects } = &**effect {
                self.uploaded_bytes += effects.iter().map(follower::memory_of).sum::<u64>();
            }
        } else {
            if let Some(stall) = &mut self.stall {
                stall.begin(now_ns, id, &effect);
                // No copy repeats a link.
                self.backlog
                    .take_if(|_| matches!(&effect, Effect::Link { to, .. } if layout::is_in(to, layout::TOPICS)));
            }
            self.stream.emitted(now_ns, id, &effect);
            self.pass_on();
        }
        to.emit(id, effect);
    }

    /// Passes the effects that the broker has emitted to the backend, except those that have to be held back.
    pub(crate) fn drain(&mut self, io: &Io, to: &mut dyn Effects) {
        let now_ns = io.now().monotonic_ns;
        let mut emitted = core::mem::take(&mut self.held.effects);
        io.drain(&mut emitted);
        for (id, effect) in emitted {
            self.watched.take_if(|path| replaces(&effect, path));
            match self.held.holds(&effect) && !stamps::is_for_stamp(&effect, self.stream.ignored) {
                true => self.held.effects.push((id, effect)),
                false => self.emit(now_ns, id, effect, to),
            }
        }
        self.relay.features = io.features();
        if self.relay.stage().is_some() {
            self.relay.send(now_ns, self.store_follower().map_or(0, Follower::confirmed));
        }
    }

    /// Called when any effect has ended. A change of the primary's topics is then passed on to the followers.
    pub(crate) fn completed(&mut self, now_ns: u64, id: EffectId, error: Option<IoErrorKind>) {
        if let Some(copy) = self.on_copy.remove(&id) {
            self.get_mut(copy).in_flight.end(now_ns, id);
        } else {
            self.stall.iter_mut().for_each(|stall| stall.end(now_ns, id));
            self.stream.completed(now_ns, id, error);
            self.pass_on();
        }
    }

    /// Passes the new stream entries to every follower, to the relay log and to the backlog.
    fn pass_on(&mut self) {
        for entry in self.stream.take_new() {
            self.relay.push(&entry, &self.stream.names);
            self.copies
                .values_mut()
                .filter_map(|copy| copy.follower.as_mut())
                .for_each(|follower| follower.push(entry.clone()));
            self.backlog.take_if(|backlog| backlog.push(entry) > self.waiting_bytes_max / 2);
        }
    }

    /// Called when an effect of a follower has ended. After an error the copy can't be used any more.
    pub(crate) fn followed(&mut self, copy: CopyId, id: EffectId, result: IoResult<()>) -> Result<(), IoError> {
        self.get_mut(copy).follower.as_mut().map_or(Ok(()), |follower| follower.ended(id, result))
    }

    /// Emits what the copies can carry out now, and holds the primary back if they lag too far. Returns a store that
    /// lags too far and does not set the pace: its queued effects would take too much memory, so the caller has it
    /// rebuilt from the files.
    pub(crate) fn go_on(&mut self, now_ns: u64, store_interval_ns: u64) -> Option<CopyId> {
        self.track_lag(now_ns);
        self.pace_relay(now_ns);
        let waiting = |copy: &Copy| copy.follower.as_ref().map_or(0, Follower::waiting_bytes);
        let pacing = self.copies.values().filter(|copy| self.sets_pace(copy, now_ns));
        let lag_bytes = pacing.map(waiting).fold(self.relay.waiting_bytes(), u64::max);
        let gathering = self.store_batching(now_ns, store_interval_ns);
        self.held.all = lag_bytes > if self.held.all { self.waiting_bytes_max / 2 } else { self.waiting_bytes_max };
        for copy in self.copies.values_mut() {
            let Some(follower) = &mut copy.follower else { continue };
            let may_gather = copy.is_store && copy.state == CopyState::Member && self.awaited < u64::MAX;
            if may_gather && follower.can_wait(now_ns, gathering) {
                continue;
            }
            if follower.needs_stamp() {
                self.stamps.is_due |= !self.stamps.is_writing;
                continue;
            }
            follower.carry_out(now_ns);
            if copy.is_store {
                self.marks.uploaded_to = Some(self.stream.position);
            }
        }
        let mut stores = self.copies.iter().filter(|(_, copy)| !self.sets_pace(copy, now_ns));
        stores.find(|(_, copy)| waiting(copy) > self.waiting_bytes_max).map(|(id, _)| *id)
    }

    // ---- the level REPLICATED ----

    /// Notes that somebody waits for the copies to reach the current stream position, so a store stops gathering.
    pub(crate) fn hurry(&mut self) {
        self.awaited = self.awaited.max(self.stream.position);
    }

    /// As [`Copies::hurry`], for somebody who needs the store itself.
    pub(crate) fn hurry_store(&mut self) {
        self.hurry();
        self.store_awaited = self.stream.position;
    }

    /// Called when the broker stops, and so waits for the copies. A store gathers no effects from now on.
    pub(crate) fn hurry_from_now_on(&mut self) {
        self.awaited = u64::MAX;
    }

    /// Records the durable watermark that a log has at the start.
    pub(crate) fn durable_is(&mut self, key: LogKey, mark: u64) {
        self.marks.add(self.stream.position, key, mark);
    }

    /// Called when a log's durable watermark has advanced. The last completed effect recorded it in the primary.
    ///
    /// A copy needs what was forced before that effect. It does not need the watermark's record: the record is not
    /// forced, so the loss of a machine can take it anyway, and recovery finds the messages without it.
    pub(crate) fn durable_moved(&mut self, key: LogKey, mark: u64) {
        self.marks.add(self.stream.before_last, key, mark);
        self.relay.need(self.stream.before_last);
    }

    /// Holds a reply back until enough copies have everything that is durable now.
    pub(crate) fn hold_reply(&mut self, now_ns: u64, reply: ReplyAt) {
        self.hurry();
        self.want_store(now_ns);
        let position = self.stream.position;
        self.relay.need(position);
        debug_assert!(
            self.replies.back().is_none_or(|last| last.position <= position),
            "held replies are ordered by stream position"
        );
        self.replies.push_back(HeldReply { reply, since_ns: now_ns, position });
    }

    /// The next mark that enough copies have reached.
    pub(crate) fn next_mark(&mut self, now_ns: u64) -> Option<(LogKey, u64)> {
        let position = self.answered_for(now_ns)?;
        self.marks.take(position)
    }

    /// The next held reply whose stream position enough copies have reached.
    pub(crate) fn next_reply(&mut self, now_ns: u64) -> Option<ReplyAt> {
        let position = self.answered_for(now_ns)?;
        self.replies.pop_front_if(|reply| reply.position <= position).map(|held| held.reply)
    }

    /// The next held reply that has waited since `since_max_ns` or longer.
    pub(crate) fn next_late_reply(&mut self, since_max_ns: u64) -> Option<ReplyAt> {
        self.replies.pop_front_if(|reply| reply.since_ns <= since_max_ns).map(|held| held.reply)
    }

    /// The stream position up to which the broker may answer `REPLICATED`. `None`: it may answer nothing now.
    fn answered_for(&self, now_ns: u64) -> Option<u64> {
        // While the store has a record, an old image of the primary leaves the place to the standby.
        if self.has_old_run(now_ns, RUN_NS_MAX) && !self.relay.counts() { None } else { self.replicated() }
    }

    /// The stream position that enough copies have reached. `None`: there are too few members, or a member was lost and
    /// no new run has begun.
    fn replicated(&self) -> Option<u64> {
        let members = || self.copies.values().filter(|copy| copy.state == CopyState::Member);
        let directories = members().filter(|copy| !copy.is_store).count() as u64 + 1;
        if self.is_unsettled || directories < self.membership.needed {
            return None;
        }
        let end = self.stream.position;
        let in_store = if self.has_store() { self.store_follower().map(Follower::applied) } else { Some(end) };
        let relayed = self.relay.position(end).filter(|_| self.relay_may_lead || in_store.is_none());
        let elsewhere = in_store.max(relayed)?;
        // A copy that is about to join is waited for too: the next start may find that it is the only one in the new
        // run.
        let joining = self.copies.values().filter(|copy| copy.state == CopyState::Complete && self.run_task.is_some());
        let followers = members().chain(joining).filter(|copy| !copy.is_store).filter_map(|it| it.follower.as_ref());
        Some(followers.map(Follower::applied).fold(elsewhere, u64::min))
    }

    /// Whether the run has enough members for `REPLICATED`, and has lost none.
    pub(crate) fn is_replicating(&self) -> bool {
        self.replicated().is_some()
    }

    /// The store, if it is a member.
    fn store(&self) -> Option<CopyId> {
        self.iter().find(|(_, copy)| copy.is_store && copy.state == CopyState::Member).map(|(id, _)| id)
    }

    /// The store, if this process has claimed it. It may not be complete yet.
    pub(crate) fn claimed_store(&self) -> Option<CopyId> {
        self.iter().find(|(_, copy)| copy.is_claimed).map(|(id, _)| id)
    }

    /// Whether another broker can take over unnoticed. While the relay log counts, only its standby can.
    pub(crate) fn is_detached(&self) -> bool {
        self.is_store_away() && !self.relay.counts()
    }

    /// Whether there is a store that is silent or is not a member.
    fn is_store_away(&self) -> bool {
        self.copies.values().any(|copy| copy.is_store && (copy.is_silent || copy.state != CopyState::Member))
    }

    /// How many directories have to have a message before it is answered `REPLICATED`.
    pub(crate) fn needed(&self) -> u64 {
        self.membership.needed
    }

    /// Whether the run can be marked as clean at a stop: it has a member besides the primary, and has lost none.
    pub(crate) fn can_end_clean(&self) -> bool {
        !self.is_unsettled && self.copies.values().any(|copy| copy.state == CopyState::Member)
    }

    /// Whether every member has applied the whole stream, and no run is beginning or ending. Copies that are being
    /// built don't count.
    pub(crate) fn are_up_to_date(&self) -> bool {
        let members = self.copies.values().filter(|copy| copy.state == CopyState::Member);
        self.run_task.is_none()
            && self.relay.task.is_none()
            && self.record_work().is_none()
            && members
                .filter_map(|copy| copy.follower.as_ref())
                .all(|follower| follower.applied() == self.stream.position)
    }

    // ---- changes of the copies ----

    /// Whether a new run has to begin now: the members have changed, a `copies.toml` is damaged, or the run is old.
    ///
    /// A run begins only if so many copies learn its number that every start finds one of them (crash story:
    /// *the same number on both sides*).
    pub(crate) fn needs_run(&self, now_ns: u64) -> bool {
        let there = self.complete_directories();
        self.run_task.is_none()
            && self.run_after_ns <= now_ns
            && there >= self.membership.enough()
            && (self.is_unsettled
                || self.is_run_due
                || self.has_old_run(now_ns, RUN_NS_MAX / 2)
                || self.copies.values().any(|copy| copy.state == CopyState::Complete))
    }

    fn complete_directories(&self) -> u64 {
        self.copies.values().filter(|copy| copy.is_complete() && !copy.is_store).count() as u64 + 1
    }

    /// Whether a store is a member, the run is at least `age_ns` old, and the primary has changed since it began.
    fn has_old_run(&self, now_ns: u64, age_ns: u64) -> bool {
        let (begun_ns, position) = self.run_begun;
        let has_store = self.store().is_some();
        has_store && position < self.stream.position && begun_ns + age_ns <= now_ns
    }

    /// Marks a copy as lost and schedules its rebuild. Returns its task, which the caller must cancel.
    pub(crate) fn lose(&mut self, id: CopyId, now_ns: u64) -> Option<TaskId> {
        let is_store = self.copies[&id].is_store;
        if is_store && !self.relay.counts() {
            self.close_relay();
        }
        let copy = self.copies.get_mut(&id).expect("a copy that was configured");
        let was_following = matches!(copy.state, CopyState::Member | CopyState::Complete);
        self.is_unsettled |=
            copy.state == CopyState::Member || (copy.state == CopyState::Complete && self.run_task.is_some());
        copy.state = CopyState::Lost { again_ns: now_ns + copy.pause_ns };
        copy.pause_ns = (copy.pause_ns * 2).min(RETRY_NS_MAX);
        if copy.is_store && self.stall.is_some() {
            copy.pause_ns = copy.pause_ns.min(PAIR_RETRY_NS_MAX);
        }
        if let Some(mut follower) = copy.follower.take() {
            follower.close();
        }
        let task = copy.task.take().or(self.relay.task.take_if(|_| is_store));
        (copy.is_claimed, copy.shares_segments) = (false, false);
        // If no new run can begin, the lost copy keeps the current run's number while it falls behind.
        let run = self.membership.run;
        if self.is_unsettled
            && self.complete_directories() < self.membership.enough()
            && (was_following || self.recorder().get().epoch().broken_run != run)
        {
            self.recorder().change(|history| {
                let epoch = history.epoch_mut();
                (epoch.broken_run, epoch.losses) = (run, epoch.losses + 1);
            });
        }
        self.hold_names(id, false);
        task
    }

    /// Called when the path of a lost copy leads to another directory. `location` is `None` if that is unusable.
    pub(crate) fn replace(&mut self, id: CopyId, location: Option<Location>) {
        let copy = self.get_mut(id);
        // The old disk may never answer.
        copy.in_flight = EffectsInFlight::default();
        (copy.state, copy.membership, copy.is_replaced) = (CopyState::Unusable, Membership::default(), true);
        self.locations.all[id.0 as usize].file_system = None;
        if let Some(location) = location {
            self.locations.all[id.0 as usize] = location;
            self.recorder().change(|history| self.locations.record(history));
            self.retry_now(id);
        }
    }

    /// Sets whether this copy needs all file names in the primary to stay unchanged.
    fn hold_names(&mut self, id: CopyId, on: bool) {
        self.get_mut(id).holds_names = on;
        self.held.names = self.copies.values().any(|copy| copy.holds_names);
    }

    /// Whether the broker needs a timer to notice what no event tells: that a copy is silent, or is due for a rebuild.
    pub(crate) fn need_watching(&self) -> bool {
        let is_idle =
            |copy: &Copy| copy.in_flight.is_empty() && !copy.follower.as_ref().is_some_and(Follower::is_gathering);
        let is_quiet =
            |copy: &Copy| copy.state == CopyState::Unusable || (copy.state == CopyState::Member && is_idle(copy));
        self.is_unsettled || !self.copies.values().all(is_quiet)
    }

    /// The copies to give up because they have been silent for too long, each with its limit in ms. `is_serving`: the
    /// broker is not stopping, so it can wait longer for a store.
    pub(crate) fn too_silent(&self, now_ns: u64, timeout_ms: u64, is_serving: bool) -> Vec<(CopyId, u64)> {
        let patience = |copy: &Copy| if copy.is_store && is_serving { STORE_PATIENCE } else { 1 };
        let limits = self.iter().map(|(id, copy)| (id, copy, timeout_ms * patience(copy)));
        let silent = limits.filter(|(_, copy, limit_ms)| copy.is_silent_for(now_ns, limit_ms * 1_000_000));
        silent.map(|(id, _, limit_ms)| (id, limit_ms)).collect()
    }

    /// Notes whether the store has been silent for `timeout_ms`. Returns its name if it has only now become silent.
    pub(crate) fn track_silent_store(&mut self, now_ns: u64, timeout_ms: u64) -> Option<String> {
        let store = self.copies.values_mut().find(|copy| copy.is_store)?;
        let is_silent = store.is_silent_for(now_ns, timeout_ms * 1_000_000);
        let is_news = is_silent && !store.is_silent;
        store.is_silent = is_silent;
        is_news.then(|| store.name.clone())
    }

    /// A store whose old topics would get parts of transactions without the rest. Its rebuild has to start over.
    pub(crate) fn unfit_for_transactions(&self) -> Option<CopyId> {
        self.iter().find(|(_, copy)| self.has_transactions && copy.shares_segments).map(|(id, _)| id)
    }

    /// Lets a copy that was given up without a fault be rebuilt at once.
    pub(crate) fn retry_now(&mut self, id: CopyId) {
        let copy = self.get_mut(id);
        debug_assert!(copy.follower.is_none() && copy.task.is_none(), "a copy is given up before it is retried");
        (copy.state, copy.pause_ns) = (CopyState::Lost { again_ns: 0 }, RETRY_NS);
    }

    /// Called when another process has claimed the store. If this process has just taken over, the claim can be from a
    /// machine that lost the race (crash story: *the claim that came late*). Counts the lost claim, and returns whether
    /// to read the store again.
    pub(crate) fn may_claim_again(&mut self, id: CopyId) -> bool {
        let store = &self.copies[&id];
        // Every effect that was under way fails for the same claim.
        if !matches!(store.state, CopyState::Lost { .. }) {
            self.lost_claims += 1;
        }
        let has_counted = self.store_run > 0;
        !has_counted && store.membership.is_just_taken_by(&self.membership) && self.lost_claims <= LATE_CLAIMS_MAX
    }

    /// The lost copies that can be rebuilt now. A copy that still has effects in flight is skipped: it would not
    /// answer.
    pub(crate) fn to_make(&self, now_ns: u64) -> Vec<CopyId> {
        let is_due = |copy: &Copy| {
            matches!(copy.state, CopyState::Lost { again_ns } if again_ns <= now_ns) && copy.in_flight.is_empty()
        };
        // A new claim would keep the standby from taking over.
        let is_stalled = self.health(now_ns).stalled_ms > 0;
        self.iter().filter(|(_, copy)| is_due(copy) && !is_stalled).map(|(id, _)| id).collect()
    }

    /// The name and the status of each copy.
    pub(crate) fn status(&self, now_ns: u64) -> Vec<(String, CopyStatus)> {
        let of = |copy: &Copy| CopyStatus {
            is_left_out: copy.state == CopyState::Unusable || !copy.lost_because.is_empty(),
            is_complete: copy.state == CopyState::Member,
            refuses_deletions: copy.refuses_deletions,
            behind_bytes: copy.follower.as_ref().map_or(0, Follower::waiting_bytes),
            behind_ns: now_ns - copy.follower.as_ref().and_then(Follower::oldest_ns).unwrap_or(now_ns),
        };
        self.copies.values().map(|copy| (copy.name.clone(), of(copy))).collect()
    }

    /// Creates the follower of a copy whose `topics.new` has no files yet. `missing`: all files that have to be copied.
    fn follow(&mut self, id: CopyId, io: Io, missing: Vec<(FileId, String)>) {
        debug_assert!(
            self.copies[&id].state == CopyState::Making && self.copies[&id].follower.is_none(),
            "a copy gets one follower, while it is being built"
        );
        let memory = self.memory.part(MemoryCategory::Messages);
        let is_store = self.get_mut(id).is_store;
        let follower = Follower::new(io, self.stream.names.clone(), missing, self.stream.position, memory, is_store);
        self.get_mut(id).follower = Some(follower);
    }

    /// Creates a follower that repeats all effects of this process, if the copy is a store that equalled the primary
    /// when the process began. Returns whether it has created one.
    fn follow_backlog(&mut self, id: CopyId, io: &Io) -> bool {
        let is_store = self.get_mut(id).is_store;
        let Some(backlog) = self.backlog.take_if(|_| is_store) else { return false };
        let mut follower = Follower::new(
            io.clone(),
            Default::default(),
            Vec::new(),
            0,
            self.memory.part(MemoryCategory::Messages),
            true,
        );
        follower.root = layout::TOPICS;
        backlog.entries.into_iter().for_each(|entry| follower.push(entry));
        self.get_mut(id).follower = Some(follower);
        true
    }
}

/// Waits until something is true. The broker polls the tasks of copies after each event.
async fn until(mut is_true: impl FnMut() -> bool) {
    poll_fn(|_| if is_true() { Poll::Ready(()) } else { Poll::Pending }).await;
}

fn replaces(effect: &Effect, file: &str) -> bool {
    matches!(effect, Effect::Rename { to: path, .. } | Effect::Remove { path } if path == file)
}
