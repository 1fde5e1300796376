//! Replication: keeps the copies of the data directory going while the broker serves, and moves the mark `REPLICATED`.
//! `copies/` has what happens in them.
//!
//! Architecture invariant: nothing here knows a session or the broker. It gets the partitions as an argument.

mod alone;

use crate::api::Level;
use crate::config::TAKEOVER_AFTER_MS_MIN;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::copies::direct::{DirectState, RecordWork, record, wants_relay};
use crate::copies::{
    Choice, Copies, CopyState, CopyStatus, Location, PairPromise, PrimaryHealth, RelayChannel, ResyncError,
    RunNotBegun, SharedCopies, begin_run, end_run, make_copy, show_life, stamps,
};
use crate::damage::running_copies::reader;
use crate::effect::{CopyId, DirEntry, EffectId, Effects, FieldValue, Halt, HaltKind, IoError, IoErrorKind};
use crate::event::RelayEvent;
use crate::format::alive::{HeartbeatStage, PairHeartbeat};
use crate::format::layout;
use crate::format::stamp::UploadStamp;
use crate::io::reading::list_or_nothing;
use crate::io::{EffectOwner, Io, IoResult, StorageError, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::history::HistoryRecorder;
use crate::operation::{ReplyAt, WakeCondition};
use crate::partition::Partitions;
use crate::units::{Instant, Offset};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use alone::AloneState;
use core::cell::RefCell;
use core::mem;

/// How often the broker checks whether the copies answer.
const LOOK_MS: u64 = 100;
/// How often it writes a heartbeat into the object store. Each one costs a request there.
const HEARTBEAT_MS: u64 = 5_000;
/// The standby of a pair waits less, and asks the store less often.
const PAIR_HEARTBEAT_MS: u64 = 2_000;

/// The copies of a broker that has some.
pub(crate) struct Replication {
    /// `None` until the start has ended.
    recorder: Option<Rc<HistoryRecorder>>,
    copies: SharedCopies,
    tasks: Tasks<ReplicationResult>,
    /// [`Timer::Copies`] is set.
    is_watching: bool,
    heartbeat: Option<TaskId>,
    /// The broker stops, and has begun to end the last run.
    is_ending: bool,
    /// Since when [`Replication::has_enough_copies`] says no.
    shortage_began: Option<Instant>,
    /// See [`Replication::doubts_store_since`].
    doubt_began: Option<Instant>,
    /// What heartbeats say. `None`: the broker is in no pair.
    alive: Option<PairHeartbeat>,
    /// The store says that this broker has handed over.
    has_released: bool,
    direct: DirectState,
    alone: AloneState,
}

/// The result of a task.
enum ReplicationResult {
    Listing(CopyId, IoResult<Vec<DirEntry>>),
    Heartbeat {
        store: CopyId,
        began: Instant,
        /// The last one that was sent before it.
        stamp: Option<UploadStamp>,
        written: IoResult<()>,
    },
    Stamp(IoResult<()>),
    ExtensionOfDirect,
    /// The stamp no longer says that durable replies wait for replication.
    EndOfDirect(IoResult<()>),
    /// The record of a relay log was written or removed.
    Record(CopyId, IoResult<()>),
    Release(IoResult<()>),
    Making(CopyId, Result<(), ResyncError>),
    /// A run was to begin, or the last one to end.
    Run(Result<(), RunNotBegun>),
    History(Result<(), StorageError>),
}

impl Replication {
    /// `None`: the directory that was chosen has no copies.
    pub(crate) fn new(cx: &mut Context, choice: &Choice) -> Option<Replication> {
        cx.has_copies = !choice.copies.is_empty();
        if !cx.has_copies {
            return None;
        }
        cx.report("DIRECTORY", [("path", FieldValue::Text(choice.name.clone()))]);
        if choice.instead {
            let reason = "the directory from which a broker has served before is missing: messages that were only DURABLE can be missing";
            cx.report("SERVING_FROM_COPY", [("reason", FieldValue::Text(reason.into()))]);
        }
        for start in &choice.copies {
            start.left_out.iter().for_each(|reason| report_copy(cx, "COPY_LEFT_OUT", &start.name, reason));
        }
        Some(Replication {
            recorder: None,
            copies: Rc::new(RefCell::new(Copies::new(choice, &cx.memory, cx.config.memory_bytes))),
            tasks: Tasks::new(TaskOwner::Replication),
            is_watching: false,
            heartbeat: None,
            is_ending: false,
            shortage_began: None,
            doubt_began: None,
            alive: None,
            has_released: false,
            direct: DirectState::default(),
            alone: AloneState::default(),
        })
    }

    /// For the tasks that heal from them.
    pub(crate) fn copies(&self) -> SharedCopies {
        self.copies.clone()
    }

    pub(crate) fn locate(&mut self, locations: Vec<Location>) {
        let all = &mut self.copies.borrow_mut().locations.all;
        assert_eq!(all.len(), locations.len(), "one for each directory, and one for the store");
        *all = locations;
    }

    pub(crate) fn status(&self, cx: &Context) -> Vec<(String, CopyStatus)> {
        self.copies.borrow().status(cx.now().0)
    }

    /// Whether another broker can take over unnoticed.
    pub(crate) fn is_detached(&self) -> bool {
        self.copies.borrow().is_detached()
    }

    /// The broker serves. From now on the copies are made, with a reserve of this size.
    pub(crate) fn started(&mut self, cx: &mut Context, partitions: &Partitions, reserve_bytes: u64) {
        self.recorder = partitions.storage().recorder().cloned();
        partitions.logs().for_each(|log| self.copies.borrow_mut().durable_is(log.key(), log.durable().0));
        self.hurry();
        self.look(cx, partitions, reserve_bytes);
        self.heartbeat_timer(cx);
    }

    // ---- a pair ----

    /// See [`Copies::join_pair`].
    pub(crate) fn join_pair(&mut self, is_same_as_store: bool) {
        self.copies.borrow_mut().join_pair(is_same_as_store);
    }

    pub(crate) fn health(&self, cx: &Context) -> PrimaryHealth {
        let copies = self.copies.borrow();
        let (relay, promise) = (copies.relay_state(wants_relay(cx)), self.promise(cx));
        PrimaryHealth { relay, promise, ..copies.health(cx.now().0) }
    }

    /// Called at the end of a primary's start, before any partition exists.
    pub(crate) fn begin_as_primary(&mut self, cx: &mut Context) {
        self.copies.borrow_mut().begin_direct();
        let copies = self.copies();
        self.tasks.spawn(cx, None, |io| async move {
            let _ = stamps::extend_direct(io, copies).await;
            ReplicationResult::ExtensionOfDirect
        });
    }

    pub(crate) fn promise(&self, cx: &Context) -> PairPromise {
        self.copies.borrow().pair_promise(cx)
    }

    /// Prints the promise if it has changed. Only heartbeats and orders do this, because each start passes through several.
    fn report_promise(&mut self, cx: &Context) {
        self.direct.report_promise(cx, self.promise(cx), self.lacks_copies_since(cx));
    }

    pub(crate) fn relay_event(&mut self, cx: &Context, event: RelayEvent) {
        self.copies.borrow_mut().relay_event(cx, event);
    }

    pub(crate) fn take_relay_output(&self) -> RelayChannel {
        self.copies.borrow_mut().relay.channel.take()
    }

    /// Starts the task that the store's record of a relay log needs.
    fn advance_relay_record(&mut self, cx: &mut Context) {
        let Some((work, store)) = self.direct.next_record_work(cx, &mut self.copies.borrow_mut()) else { return };
        let copies = self.copies();
        let task = self.tasks.spawn(cx, None, |io| async move {
            let done = match work {
                RecordWork::Open => record::open(io, copies, store).await,
                RecordWork::Close => record::close(io, copies, store).await,
            };
            ReplicationResult::Record(store, done)
        });
        self.copies.borrow_mut().relay.task = Some(task);
    }

    /// Takes effect with the next heartbeat, unless the broker hands over.
    pub(crate) fn say_in_heartbeats(&mut self, alive: PairHeartbeat) {
        if !self.is_releasing() {
            self.alive = Some(alive);
        }
    }

    /// After [`Replication::end_run`], begins to write into the store that this broker hands over. Returns false if it
    /// has tried that before.
    pub(crate) fn release(&mut self, cx: &mut Context) -> bool {
        let store = self.copies.borrow().claimed_store().filter(|_| self.is_ending && !self.is_releasing());
        let (Some(store), Some(alive)) = (store, &mut self.alive) else { return false };
        alive.stage = HeartbeatStage::Released;
        let (alive, timeout_ns) = (alive.clone(), cx.config.copy_timeout_ms * 1_000_000);
        self.tasks.spawn(cx, None, |io| async move {
            ReplicationResult::Release(show_life(io.on_copy(store).with_full_timeout(timeout_ns), Some(alive)).await)
        });
        true
    }

    /// Uploads the files again of which the standby has found parts to be lost in the store.
    pub(crate) fn upload_again(&mut self, cx: &mut Context, paths: &[String]) {
        let Some(store) = self.copies.borrow_mut().found_lost_content(paths) else { return };
        self.lose(cx, store, &format!("the standby can't read {} there; it is uploaded again", paths[0]));
        self.copies.borrow_mut().retry_now(store);
    }

    fn is_releasing(&self) -> bool {
        self.alive.as_ref().is_some_and(|alive| alive.stage == HeartbeatStage::Released)
    }

    pub(crate) fn has_released(&self) -> bool {
        self.has_released
    }

    // ---- effects ----

    /// Passes on all effects that were emitted, and sets the timer that looks after the copies, while that is needed.
    pub(crate) fn drain(&mut self, cx: &mut Context, effects: &mut dyn Effects) {
        let mut copies = self.copies.borrow_mut();
        copies.drain(&cx.io, effects);
        let is_running = cx.phase() >= Phase::Serving && !cx.has_ended();
        if is_running && !self.is_watching && (copies.need_watching() || !copies.is_replicating()) {
            self.is_watching = true;
            cx.timers.set(cx.now().after_ms(LOOK_MS), Timer::Copies);
        }
    }

    /// Any effect has ended.
    pub(crate) fn completed(&mut self, cx: &Context, id: EffectId, error: Option<IoErrorKind>) {
        self.copies.borrow_mut().completed(cx.now().0, id, error);
    }

    /// An effect was carried out in a copy too.
    pub(crate) fn followed(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        copy: CopyId,
        id: EffectId,
        result: IoResult<()>,
    ) {
        let ended = self.copies.borrow_mut().followed(copy, id, result);
        if let Err(error) = ended {
            self.failed(cx, partitions, copy, &error);
        }
    }

    /// Continues one of its tasks.
    pub(crate) fn resume(&mut self, cx: &mut Context, partitions: &Partitions, task: TaskId) {
        match self.tasks.resume(task) {
            None | Some(ReplicationResult::ExtensionOfDirect) => {}
            Some(ReplicationResult::Listing(copy, Ok(entries))) if !entries.iter().any(|entry| entry.is_dir) => {
                self.lose(cx, copy, "its topics have vanished");
            }
            Some(ReplicationResult::Listing(..)) => {}
            Some(ReplicationResult::Heartbeat { store, began, stamp, written }) => {
                self.heartbeat = None;
                match written {
                    Ok(()) => {
                        self.copies.borrow_mut().stamps.stored = stamp;
                        if self.alive.is_some() {
                            cx.leader_lease.extend(began.after_ms(TAKEOVER_AFTER_MS_MIN));
                        }
                    }
                    Err(error) => self.failed(cx, partitions, store, &error),
                }
            }
            Some(ReplicationResult::Stamp(Ok(()))) => self.copies.borrow_mut().stamps.is_writing = false,
            Some(ReplicationResult::EndOfDirect(Ok(()))) => self.alone.is_changing_stamp = false,
            Some(ReplicationResult::Stamp(Err(error)) | ReplicationResult::EndOfDirect(Err(error))) => {
                cx.halt("counting the uploads to the store", &error)
            }
            Some(ReplicationResult::Record(store, done)) => {
                self.copies.borrow_mut().relay.task = None;
                done.err().into_iter().for_each(|error| self.failed(cx, partitions, store, &error));
            }
            Some(ReplicationResult::Release(written)) => self.has_released = written.is_ok(),
            Some(ReplicationResult::Making(id, Ok(()))) => {
                self.save_history(cx);
                let mut copies = self.copies.borrow_mut();
                let copy = copies.get_mut(id);
                (copy.state, copy.task) = (CopyState::Complete, None);
            }
            Some(ReplicationResult::Making(id, Err(ResyncError::Destination(error)))) => {
                self.failed(cx, partitions, id, &error)
            }
            Some(ReplicationResult::Making(id, Err(ResyncError::Source(error)))) => {
                self.lose(cx, id, &format!("it can't be made: {error}"))
            }
            Some(ReplicationResult::Run(result)) => self.run_changed(cx, partitions, result),
            Some(ReplicationResult::History(result)) => {
                cx.halt_if_failed("writing the history of the directory", result)
            }
        }
    }

    /// Lets the copies carry out what they can now. The tasks that make a copy can wait for something else than an
    /// effect of their own.
    pub(crate) fn advance(&mut self, cx: &mut Context, partitions: &Partitions) {
        let tasks = self.copies.borrow().tasks();
        for task in tasks {
            self.resume(cx, partitions, task);
            if cx.has_ended() {
                return;
            }
        }
        if cx.is_serving() {
            self.update_mode(cx, partitions);
        }
        if cx.is_primary {
            self.advance_relay_record(cx);
        }
        if mem::take(&mut self.copies.borrow_mut().is_heartbeat_due) {
            self.write_heartbeat(cx);
        }
        self.copies.borrow_mut().has_transactions = partitions.storage().sharing.has_transactions();
        let unfit = self.copies.borrow().unfit_for_transactions();
        if let Some(store) = unfit {
            self.give_up(cx, store);
            self.copies.borrow_mut().retry_now(store);
        }
        let too_far_behind = self.copies.borrow_mut().go_on(cx.now().0, cx.config.store_interval_ms * 1_000_000);
        if let Some(store) = too_far_behind {
            self.lose(cx, store, "it is too far behind; it is brought up to date from the files");
        }
        if mem::take(&mut self.copies.borrow_mut().stamps.is_due) {
            self.copies.borrow_mut().stamps.is_writing = true;
            let copies = self.copies();
            self.tasks.spawn(
                cx,
                None,
                |io| async move { ReplicationResult::Stamp(stamps::upload_next(io, copies).await) },
            );
        }
    }

    // ---- the level REPLICATED ----

    /// Somebody waits until the copies have everything that is there now.
    pub(crate) fn hurry(&mut self) {
        self.copies.borrow_mut().hurry();
    }

    /// Whether a message that is stored now can be expected to become replicated.
    pub(crate) fn has_enough_copies(&self) -> bool {
        self.copies.borrow().is_replicating() && !self.is_detached()
    }

    /// `None`: it has enough.
    pub(crate) fn lacks_copies_since(&self, cx: &Context) -> Option<Instant> {
        (!self.has_enough_copies()).then(|| self.shortage_began.unwrap_or(cx.now()))
    }

    /// Since when a broker with a store has had too few copies, or a store that is late. `None`: it has neither.
    pub(crate) fn doubts_store_since(&self, cx: &Context) -> Option<Instant> {
        let copies = self.copies.borrow();
        if !copies.has_store() {
            return None;
        }
        let since = copies.store_late_since_ns(cx.now().0).map(Instant).or(self.lacks_copies_since(cx))?;
        Some(self.doubt_began.unwrap_or(since))
    }

    /// A client has asked for `REPLICATED`.
    pub(crate) fn want_store(&mut self, cx: &Context) {
        self.copies.borrow_mut().want_store(cx.now().0);
    }

    /// See [`Copies::window_bytes`]. `None` also if there are too few copies: then waiting helps nobody.
    pub(crate) fn window_bytes(&self, cx: &Context) -> Option<u64> {
        self.copies.borrow().window_bytes(cx.now().0).filter(|_| self.has_enough_copies())
    }

    fn wake_if_enough_copies(&mut self, cx: &mut Context) {
        let (since, doubt) = (self.lacks_copies_since(cx), self.doubts_store_since(cx));
        let doubt_has_ended = mem::replace(&mut self.doubt_began, doubt).is_some() && doubt.is_none();
        if (mem::replace(&mut self.shortage_began, since).is_some() && since.is_none()) || doubt_has_ended {
            cx.notify(Notice::Wake(WakeCondition::Copies));
        }
    }

    /// Sends this reply when the copies have everything that is durable now.
    pub(crate) fn hold(&mut self, cx: &Context, reply: ReplyAt) {
        self.copies.borrow_mut().hold_reply(cx.now().0, reply);
    }

    /// The durable watermark of a log has moved. When the copies have forced the messages below it, these are replicated.
    pub(crate) fn durable_moved(&mut self, log: &LogHandle) {
        self.copies.borrow_mut().durable_moved(log.key(), log.durable().0);
        if log.has_waiters(Level::Replicated) || log.visible_level() == Level::Replicated || log.has_marker_for_store()
        {
            self.hurry();
        }
    }

    /// Answers what enough copies have now, and begins a new run if the member copies have changed.
    pub(crate) fn acknowledge(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.wake_if_enough_copies(cx);
        let (mut copies, now) = (self.copies.borrow_mut(), cx.now());
        while let Some((key, mark)) = copies.next_mark(now.0) {
            partitions
                .get_mut(key.partition)
                .into_iter()
                .for_each(|partition| partition.replicated(cx, key, Offset(mark)));
        }
        while let Some(reply) = copies.next_reply(now.0) {
            reply.answer(&mut cx.outbox);
        }
        if cx.is_serving() && copies.needs_run(now.0) {
            drop(copies);
            let copies = self.copies();
            let task =
                self.tasks.spawn(cx, None, |io| async move { ReplicationResult::Run(begin_run(io, copies).await) });
            self.copies.borrow_mut().run_task = Some(task);
        }
    }

    /// There are too few copies. Whoever has waited too long gets an error.
    fn stop_waiting(&mut self, cx: &mut Context, partitions: &Partitions) {
        let latest = cx.now().before_ms(if cx.is_serving() { cx.config.replicated_wait_ms } else { 0 });
        self.refuse_unreplicated(cx, partitions, latest);
    }

    /// Ends the waits for the copies that have begun at `latest` or before.
    fn refuse_unreplicated(&mut self, cx: &mut Context, partitions: &Partitions, latest: Instant) {
        partitions.iter().for_each(|partition| partition.stop_waiting_for_copies(cx, latest));
        while let Some(reply) = self.copies.borrow_mut().next_late_reply(latest.0) {
            reply.refuse(&mut cx.outbox);
        }
    }

    // ---- timers ----

    /// Gives up copies that don't answer, makes those that were lost, and answers what has waited too long for a copy.
    pub(crate) fn look(&mut self, cx: &mut Context, partitions: &Partitions, reserve_bytes: u64) {
        self.is_watching = false;
        let (now, timeout_ms) = (cx.now(), cx.config.copy_timeout_ms);
        let too_silent = self.copies.borrow().too_silent(now.0, timeout_ms, cx.is_serving());
        for (copy, silence_ms) in too_silent {
            self.lose(cx, copy, &format!("it has not answered for {silence_ms} ms"));
        }
        self.copies.borrow_mut().close_silent_relay(cx);
        let news = self.copies.borrow_mut().track_silent_store(now.0, timeout_ms);
        if let Some(name) = news {
            let reason = format!("the store has not answered for {timeout_ms} ms; nobody waits for it until it does");
            report_copy(cx, "COPY_SILENT", &name, &reason);
        }
        let to_make = if cx.is_serving() { self.copies.borrow().to_make(now.0) } else { Vec::new() };
        for id in to_make {
            self.copies.borrow_mut().get_mut(id).state = CopyState::Making;
            let follows = cx.io.owned_by(EffectOwner::Follower(id)).on_copy(id);
            let (copies, expected, config) = (self.copies(), partitions.expected_paths(), cx.config.clone());
            let make = |io| async move {
                ReplicationResult::Making(
                    id,
                    make_copy(io, follows, copies, id, expected, &config, reserve_bytes).await,
                )
            };
            let task = self.tasks.spawn(cx, None, make);
            self.copies.borrow_mut().get_mut(id).task = Some(task);
        }
        if !self.has_enough_copies() {
            self.stop_waiting(cx, partitions);
        }
        self.wake_if_enough_copies(cx);
    }

    /// Writes a heartbeat into the object store, for standbys. So a broker that serves nobody finds out too that another
    /// one has taken over.
    pub(crate) fn heartbeat_timer(&mut self, cx: &mut Context) {
        let interval_ms = if self.alive.is_some() { PAIR_HEARTBEAT_MS } else { HEARTBEAT_MS };
        cx.timers.set(cx.now().after_ms(interval_ms), Timer::Heartbeat);
        self.write_heartbeat(cx);
        if !cx.is_serving() {
            return;
        }
        self.copies.borrow_mut().close_silent_relay(cx);
        if cx.is_primary && cx.serving_since() < Some(cx.now()) {
            self.report_promise(cx);
        }
        // Otherwise only the next force would show that a directory was emptied, and an idle broker has none.
        let members = self.copies.borrow().member_directories();
        for copy in members {
            let config = cx.config.clone();
            self.tasks.spawn(cx, None, |io| async move {
                ReplicationResult::Listing(copy, list_or_nothing(&reader(&io, copy, &config), layout::TOPICS).await)
            });
        }
        self.save_history(cx);
    }

    /// Crash story: under load a heartbeat took longer than the time to the next one. Both wrote the same file, the second
    /// found the file of the first, and the copy was given up. So there is one at a time.
    fn write_heartbeat(&mut self, cx: &mut Context) {
        let Some(store) = self.copies.borrow().claimed_store() else { return };
        // A primary whose disk hangs must not keep its place.
        if self.is_releasing() || self.health(cx).stalled_ms > 0 || self.heartbeat.is_some() {
            return;
        }
        let (alive, began, stamp) = (self.alive.clone(), cx.now(), self.copies.borrow().stamps.sent);
        let write = |io: Io| async move {
            ReplicationResult::Heartbeat { store, began, stamp, written: show_life(io.on_copy(store), alive).await }
        };
        self.heartbeat = Some(self.tasks.spawn(cx, None, write));
    }

    /// Saves the changes of the history that no task waits for.
    fn save_history(&mut self, cx: &mut Context) {
        if let Some(recorder) = self.recorder.clone().filter(|recorder| recorder.needs_saving() && !cx.has_ended()) {
            self.tasks.spawn(cx, None, |io| async move { ReplicationResult::History(recorder.save(&io).await) });
        }
    }

    // ---- changes of the copies ----

    /// A store goes on counting while it refuses deletions, because it has all messages.
    pub(crate) fn set_deletion_refusal(&mut self, cx: &Context, id: CopyId, reason: Option<&str>) {
        let mut copies = self.copies.borrow_mut();
        let store = copies.get_mut(id);
        store.refuses_deletions = reason.is_some();
        if let Some(reason) = reason {
            report_copy(cx, "COPY_GROWS", &store.name, &format!("old objects can't be deleted: {reason}"));
        }
    }

    pub(crate) fn failed(&mut self, cx: &mut Context, partitions: &Partitions, id: CopyId, error: &IoError) {
        if error.kind != IoErrorKind::Superseded {
            return self.lose(cx, id, &error.to_string());
        }
        // To read the store again is as safe as a restart.
        if self.copies.borrow_mut().may_claim_again(id) {
            self.give_up(cx, id);
            return self.copies.borrow_mut().retry_now(id);
        }
        // Another broker has taken over, or is about to. It has everything that was answered REPLICATED. Before the
        // store has everything, the broker does not know what that is.
        let was_complete = self.copies.borrow_mut().get_mut(id).state == CopyState::Member;
        for partition in partitions.by_name().filter(|it| was_complete && !layout::has_brokers_state(it.full_name())) {
            let (replicated, durable) = (partition.log().mark(Level::Replicated), partition.log().durable());
            if replicated < durable {
                let fields = [
                    ("topic", FieldValue::Text(partition.full_name().into())),
                    ("from", FieldValue::Number(replicated.0)),
                    ("next", FieldValue::Number(durable.0)),
                ];
                cx.report("ONLY_HERE", fields);
            }
        }
        cx.halt_with(Halt { kind: HaltKind::Superseded, reason: error.to_string() });
    }

    /// A copy can't be used any more.
    pub(crate) fn lose(&mut self, cx: &mut Context, id: CopyId, reason: &str) {
        if matches!(self.copies.borrow_mut().get_mut(id).state, CopyState::Lost { .. } | CopyState::Unusable) {
            return;
        }
        self.give_up(cx, id);
        self.save_history(cx);
        let mut copies = self.copies.borrow_mut();
        if copies.get_mut(id).is_news(reason) {
            report_copy(cx, "COPY_LOST", &copies.get_mut(id).name, reason);
        }
    }

    /// Another directory is now at the path of this copy.
    pub(crate) fn replace(&mut self, cx: &mut Context, id: CopyId, found: Result<Location, String>) {
        self.give_up(cx, id);
        let mut copies = self.copies.borrow_mut();
        if let Some(reason) = found.as_ref().err().filter(|reason| copies.get_mut(id).is_news(reason)) {
            report_copy(cx, "COPY_LOST", &copies.get_mut(id).name, reason);
        }
        copies.replace(id, found.ok());
        drop(copies);
        self.save_history(cx);
    }

    fn give_up(&mut self, cx: &Context, id: CopyId) {
        let making = self.copies.borrow_mut().lose(id, cx.now().0);
        making.into_iter().for_each(|task| self.tasks.cancel(task));
        if cx.phase() > Phase::Serving {
            self.abandon_heartbeat();
        }
    }

    /// A stop must not wait for a store that was given up.
    fn abandon_heartbeat(&mut self) {
        let is_lost = self.copies.borrow().claimed_store().is_none();
        self.heartbeat.take_if(|_| is_lost).into_iter().for_each(|task| self.tasks.cancel(task));
    }

    fn run_changed(&mut self, cx: &mut Context, partitions: &Partitions, result: Result<(), RunNotBegun>) {
        self.copies.borrow_mut().run_task = None;
        match result {
            Ok(()) if self.is_ending => {}
            Ok(()) => {
                self.report_members(cx);
                self.write_heartbeat(cx);
            }
            Err(RunNotBegun::Copy(copy, error)) => self.failed(cx, partitions, copy, &error),
            Err(RunNotBegun::Full) => self.copies.borrow_mut().run_after_ns = cx.now().after_ms(LOOK_MS).0,
            Err(RunNotBegun::First(error)) => cx.halt("writing which copies there are", &error),
        }
    }

    fn report_members(&self, cx: &Context) {
        let copies = self.copies.borrow();
        let members = copies.iter().filter(|(_, copy)| copy.state == CopyState::Member);
        let names: Vec<&str> = members.map(|(_, copy)| copy.name.as_str()).collect();
        let fields = [
            ("needed", FieldValue::Number(copies.needed())),
            ("complete", FieldValue::Number(names.len() as u64 + 1)),
            ("copies", FieldValue::Text(names.join(" "))),
        ];
        cx.report("COPIES", fields);
    }

    // ---- a stop ----

    /// A copy that is not complete is made again by the next start.
    pub(crate) fn stop(&mut self, cx: &Context) {
        self.copies.borrow_mut().hurry_from_now_on();
        self.copies.borrow_mut().close_relay();
        cx.io.hurry();
        let making: Vec<CopyId> =
            self.copies.borrow().iter().filter(|(_, copy)| copy.state == CopyState::Making).map(|(id, _)| id).collect();
        making.into_iter().for_each(|id| self.give_up(cx, id));
        self.abandon_heartbeat();
    }

    /// Whether all member copies have everything. One that does not answer is given up after
    /// `--copy-timeout`.
    pub(crate) fn is_up_to_date(&self) -> bool {
        self.heartbeat.is_none() && self.copies.borrow().are_up_to_date()
    }

    /// Nothing more will be written. Begins to note that all copies have the same, if they do and that was not done
    /// before. Returns whether it does.
    pub(crate) fn end_run(&mut self, cx: &mut Context) -> bool {
        if self.is_ending || !self.copies.borrow().can_end_clean() {
            return false;
        }
        self.is_ending = true;
        let copies = self.copies();
        let task = self.tasks.spawn(cx, None, |io| async move { ReplicationResult::Run(end_run(io, copies).await) });
        self.copies.borrow_mut().run_task = Some(task);
        true
    }
}

fn report_copy(cx: &Context, name: &'static str, directory: &str, reason: &str) {
    let text = |text: &str| FieldValue::Text(text.into());
    cx.report(name, [("directory", text(directory)), ("reason", text(reason))]);
}
