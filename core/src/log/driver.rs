//! Drives one log: starts its writes, forces, rolls, anchorings and removals, and handles their results.

use super::commit::{MarkWaiter, PendingReply};
use super::index::IndexEntries;
use super::retention::{self, RetentionStep};
use super::{LogHandle, Roll, SlotRole, anchor, clean, dedup, roll, sidecar};
use crate::api::{Level, OperationId, Reply, not_replicated};
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::effect::{EffectId, FileId};
use crate::error::{Code, RequestError};
use crate::io::{IoResult, LogKey, LogWork, StorageError, TaskId, TaskOwner};
use crate::log::storage::DiskState;
use crate::operation::{Output, ReplyAt};
use crate::units::{Instant, Offset};
use alloc::format;
use alloc::rc::Rc;
use alloc::vec::Vec;
use core::mem;

/// A log and the tasks that keep it up.
pub(crate) struct Driver {
    log: LogHandle,
    tasks: Tasks<UpkeepResult>,
    is_idle_timer_set: bool,
}

/// The result of a task.
enum UpkeepResult {
    Anchoring(Result<(), StorageError>),
    Roll(Result<Rc<IndexEntries>, StorageError>),
    Sidecar,
    /// The publishes below this offset were to be stored.
    Preparation(Offset, Result<(), StorageError>),
    Removal(Result<(), StorageError>),
    CleanMark(Result<(), StorageError>),
    Seal(Result<(), StorageError>),
}

/// What the owner of the log has to act on, in this order.
#[derive(Clone, Copy, Default)]
#[must_use]
pub(crate) struct LogProgress {
    /// There is a new active segment.
    pub(crate) has_rolled: bool,
    /// The log may take more.
    pub(crate) has_free_space: bool,
    /// The start of the log may have moved.
    pub(crate) has_anchored: bool,
    /// The mark of this level may have moved.
    pub(crate) moved: Option<Level>,
}

impl LogProgress {
    /// For trying again what waits for room.
    pub(crate) const FREE_SPACE: LogProgress =
        LogProgress { has_rolled: false, has_free_space: true, has_anchored: false, moved: None };
}

impl LogHandle {
    /// If a write has found the disk full and the broker has no more space to give back, removes and returns the
    /// operations that wait for a force. Their messages stay queued (P11).
    pub(crate) fn take_waiters_without_space(&self) -> Option<Vec<OperationId>> {
        let has_no_space = self.borrow().commit.write_blocked() && !self.borrow().expects_space();
        let waiters = core::iter::from_fn(|| self.pop_waiter(Level::Durable, Offset(u64::MAX)));
        has_no_space.then(|| waiters.map(|waiter| waiter.ticket).collect())
    }

    /// Keeps the messages that the transaction at this offset has held back, for a short time (`retention.rs`).
    pub(crate) fn begin_reprieve(&self, cx: &mut Context, first: u64) {
        let log = &mut *self.borrow_mut();
        if log.holds_others_back(first)
            && let Some(end) = log.retention.begin_reprieve(first, cx.now())
        {
            cx.timers.set(end, Timer::Pump(log.key()));
            cx.timers.set(cx.now(), Timer::Reprieves);
        }
    }
}

impl Driver {
    pub(crate) fn new(cx: &Context, key: LogKey, log: LogHandle) -> Driver {
        log.register(cx, key);
        Driver { log, tasks: Tasks::new(TaskOwner::Log(key)), is_idle_timer_set: false }
    }

    pub(crate) fn log(&self) -> &LogHandle {
        &self.log
    }

    /// Starts everything that can begin now.
    pub(crate) fn pump(&mut self, cx: &mut Context) {
        if self.log.borrow().has_transactions() {
            self.watch_transactions(cx);
        }
        let pumped = self.log.borrow_mut().pump(&self.log.storage().sharing);
        if let Some(wake_ns) = pumped.wake_ns {
            cx.timers.set(Instant(wake_ns), Timer::Pump(self.log.key()));
        }
        if pumped.repair {
            self.anchor(cx, SlotRole::Anchored);
        }
        if pumped.roll {
            self.log.borrow_mut().roll = Roll::Running;
            let log = self.log.clone();
            self.tasks.spawn(cx, self.log.in_use(), |io| async move { UpkeepResult::Roll(roll::roll(io, log).await) });
        }
        self.retain(cx);
        if self.log.borrow_mut().begin_requested_anchor() {
            self.anchor(cx, SlotRole::Running);
        }
        self.set_idle_timer(cx);
    }

    /// An effect that the log has started without a task has ended.
    pub(crate) fn completed(
        &mut self,
        cx: &mut Context,
        work: LogWork,
        id: EffectId,
        result: IoResult<()>,
    ) -> LogProgress {
        let mut log = self.log.borrow_mut();
        let (doing, ended, moved) = match work {
            LogWork::Write => ("writing", log.write_ended(id, result), Some(Level::Written)),
            LogWork::Force => {
                let ended = log.force_ended(result);
                if let Ok(Some(forced)) = &ended {
                    let is_shared = self.log.storage().sharing.is_commit_log(log.key());
                    let messages =
                        if is_shared { self.log.storage().sharing.take_forced_messages() } else { forced.messages };
                    cx.statistics.forced(forced.took_ns, messages);
                }
                ("forcing", ended.map(|_| ()), None)
            }
            LogWork::Slot => ("recording the line of", log.slot_ended(result), Some(Level::Durable)),
            LogWork::Reserve => ("making room in", log.reserved(result), None),
        };
        drop(log);
        LogProgress { moved, ..self.step_ended(cx, doing, ended) }
    }

    /// Continues a task. `None`: it has not ended, or belongs to somebody else.
    pub(crate) fn resume(&mut self, cx: &mut Context, task: TaskId) -> Option<LogProgress> {
        Some(match self.tasks.resume(task)? {
            UpkeepResult::Anchoring(result) => {
                self.log.borrow_mut().retention.blocked |= matches!(result, Err(StorageError::Full(_)));
                let progress = self.step_ended(cx, "anchoring", result);
                cx.notify(Notice::SpaceFreed);
                LogProgress { has_anchored: true, ..progress }
            }
            UpkeepResult::Roll(result) => self.rolled(cx, result),
            UpkeepResult::Sidecar => LogProgress::default(),
            UpkeepResult::Preparation(start, result) => {
                self.log.borrow_mut().retention.prepare_ended(start.0, result.is_ok());
                if matches!(result, Err(StorageError::Full(_))) && !self.log.storage().disk.has_ballast() {
                    self.refuse_purges(cx);
                }
                self.step_ended(cx, "moving the start of", result)
            }
            UpkeepResult::Removal(result) => {
                self.log.borrow_mut().retention.remove_ended();
                let first_base = self.log.borrow().segments[0].base;
                self.log.borrow_mut().forget_transactions_below(first_base);
                self.log.borrow_mut().regain_abort_space();
                let progress = self.step_ended(cx, "removing segments of", result);
                cx.notify(Notice::SpaceFreed);
                progress
            }
            UpkeepResult::CleanMark(result) => self.step_ended(cx, "marking", result),
            UpkeepResult::Seal(result) => {
                match result {
                    Ok(()) => cx.notify(Notice::Sealed),
                    Err(error) => cx.halt("recording the line at the stop", &error.into_error()),
                }
                LogProgress::default()
            }
        })
    }

    fn step_ended(&self, cx: &mut Context, doing: &str, result: Result<(), StorageError>) -> LogProgress {
        let has_free_space = result.is_ok();
        match result {
            Ok(()) => {}
            Err(StorageError::Full(error)) => {
                if self.log.storage().disk.is_probing() {
                    self.log.borrow_mut().met_probe();
                } else if self.log.storage().disk.can_release(&error) && cx.is_serving() {
                    self.log.borrow_mut().met_ballast();
                } else if cx.is_serving() && self.log.borrow_mut().missed_release() {
                    self.log.retry(cx);
                }
                // Whether the waiters are refused depends on what maintenance can free, so they are retried after that.
                cx.notify(Notice::DiskFull(error, Some(self.log.key())));
            }
            Err(StorageError::Halt(error)) => cx.halt(&format!("{doing} topic {}", self.log.name()), &error),
        }
        cx.pump_soon(self.log.key());
        LogProgress { has_free_space, ..LogProgress::default() }
    }

    /// Answers the operations that wait for this level, as far as their messages are below `mark` (P3).
    pub(crate) fn answer_below(&self, cx: &mut Context, level: Level, mark: Offset) {
        let now = cx.now();
        if level == Level::Durable && cx.replicates_durable() {
            return self.pass_on_to_copies(cx, mark);
        }
        // A batch is one frame, so all its messages pass the mark together.
        while let Some(waiter) = self.log.pop_waiter(level, mark) {
            answer(cx, now, waiter, level);
        }
    }

    /// In a pair, the operations that have waited for a force wait for the copies next.
    #[inline(never)]
    fn pass_on_to_copies(&self, cx: &mut Context, mark: Offset) {
        while let Some(waiter) = self.log.pop_waiter(Level::Durable, mark) {
            match waiter.answer {
                // It came before the mode changed.
                PendingReply::Published { .. } => {
                    self.log.wait(Level::Replicated, Offset(waiter.offset), waiter.ticket, waiter.answer);
                }
                // In a topic's log, a held reply waits for the commits of others, and confirms nothing.
                PendingReply::Held if !self.log.key().is_of_topic() => {
                    cx.notify(Notice::Replicate(ReplyAt::change(waiter.ticket)));
                }
                PendingReply::Held | PendingReply::HeldChange | PendingReply::Confirmed { .. } => {
                    answer(cx, cx.now(), waiter, Level::Durable);
                }
            }
        }
    }

    /// There are too few copies: a publish that has waited for them since `latest` or longer gets an error.
    pub(crate) fn stop_waiting_for_copies(&self, cx: &mut Context, latest: Instant) {
        // Nobody is patient with a broker that stops, or a topic that is deleted.
        let patience_end = if cx.is_serving() { cx.now().max(latest) } else { Instant::NEVER };
        for waiter in self.log.take_late_waiters(latest, patience_end) {
            cx.outbox.refuse(waiter.ticket, not_replicated());
        }
    }

    /// Writes the durable watermark and the log start into both slots of the watermark file.
    fn anchor(&mut self, cx: &mut Context, first: SlotRole) {
        let log = self.log.clone();
        let anchor = |io| async move { UpkeepResult::Anchoring(anchor::anchor(&io, &log, first).await) };
        self.tasks.spawn(cx, self.log.in_use(), anchor);
    }

    fn rolled(&mut self, cx: &mut Context, result: Result<Rc<IndexEntries>, StorageError>) -> LogProgress {
        let mut log = self.log.borrow_mut();
        log.retention.rolls = false;
        if matches!(result, Err(StorageError::Full(_))) {
            // A broker that stops needs no new segment.
            log.roll = if cx.is_serving() { Roll::Requested } else { Roll::No };
            log.space.full = true;
        }
        log.regain_abort_space();
        // Journals have no index files, because nothing searches them.
        let closed = log.segments.iter().rev().nth(1).filter(|_| log.has_publishers()).map(|closed| closed.base);
        drop(log);
        if let (Ok(places), Some(base)) = (&result, closed) {
            let (log, places) = (self.log.clone(), places.clone());
            self.tasks.spawn(cx, self.log.in_use(), |io| async move {
                sidecar::write(io, log, base, places).await;
                UpkeepResult::Sidecar
            });
            cx.notify(Notice::Rolled);
        }
        LogProgress { has_rolled: result.is_ok(), ..self.step_ended(cx, "rolling", result.map(|_| ())) }
    }

    // ---- retention: `retention.rs` decides which messages are removed ----

    /// Has the transactions aborted that lose records, and delays the removal for the readers that wait for them.
    #[inline(never)]
    fn watch_transactions(&self, cx: &mut Context) {
        let mut log = self.log.borrow_mut();
        log.retention.end_reprieves_that_are_over(cx.now());
        let Some(first) = log.take_cut_transaction() else { return };
        cx.notify(Notice::RecordsLost(self.log.key()));
        drop(log);
        self.log.begin_reprieve(cx, first);
    }

    /// Starts the steps that are possible now to move the log start, and answers the PURGEs that are done.
    fn retain(&mut self, cx: &mut Context) {
        loop {
            let Some(step) = self.log.borrow_mut().begin_retention() else { break };
            let log = self.log.clone();
            match step {
                RetentionStep::Prepare(start) => {
                    self.tasks.spawn(cx, self.log.in_use(), |io| async move {
                        UpkeepResult::Preparation(Offset(start), dedup::store_below(&io, &log, start).await)
                    });
                }
                RetentionStep::Anchor => self.anchor(cx, SlotRole::Running),
                RetentionStep::Remove => {
                    let gone = log.borrow_mut().take_removable();
                    let files: Vec<FileId> = gone.iter().map(|segment| segment.file).collect();
                    files.iter().for_each(|file| self.log.storage().indexes.forget(*file));
                    cx.notify(Notice::CloseFiles(files));
                    let bases = gone.iter().map(|segment| segment.base).collect();
                    let remove = |io| async move { UpkeepResult::Removal(retention::remove(&io, &log, bases).await) };
                    self.tasks.spawn_later(cx, self.log.in_use(), remove);
                }
            }
        }
        let mut log = self.log.borrow_mut();
        for purge in log.purges_done() {
            cx.outbox.answer(purge, Reply::Purged { start: log.start() });
        }
    }

    /// The disk is too full to prepare a removal, even without the ballast. Nobody knows how long that lasts (P11).
    fn refuse_purges(&self, cx: &mut Context) {
        let mut log = self.log.borrow_mut();
        let message = format!(
            "no room to remove messages of topic {}: the ids of their publishes must be stored first; they are removed as soon as there is room",
            log.identity.name
        );
        for (_, purge) in mem::take(&mut log.retention.purges) {
            cx.outbox.refuse(purge, RequestError::new(Code::DiskFull, message.clone()));
        }
    }

    // ---- a quiet log is anchored, and then marked as clean ----

    fn is_anchored_and_clean(&self) -> bool {
        let log = self.log.borrow();
        log.watermark.is_clean() && log.watermark.anchored() == log.next()
    }

    fn set_idle_timer(&mut self, cx: &mut Context) {
        if !self.is_idle_timer_set && !self.log.borrow().activity.is_deleted() && !self.is_anchored_and_clean() {
            self.is_idle_timer_set = true;
            cx.timers.set(next_idle_check(cx, &self.log.storage().disk), Timer::Idle(self.log.key()));
        }
    }

    /// The idle timer has fired. `is_altering`, `is_committing`: the owner is replacing the settings, or the file of a
    /// group, in the log's directory.
    pub(crate) fn idle(&mut self, cx: &mut Context, is_altering: bool, is_committing: bool) {
        self.is_idle_timer_set = false;
        if cx.phase() != Phase::Serving || self.log.is_deleted() {
            return;
        }
        // The timer can have been set while the mark was being written.
        if self.is_anchored_and_clean() {
            return;
        }
        let shared = self.log.clone();
        let mut log = shared.borrow_mut();
        let is_quiet = log.activity.quiet_ms(cx.now()) >= cx.config.idle_anchor_ms;
        let is_settled = is_quiet && log.is_settled() && !is_altering;
        let is_changing =
            log.watermark.torn().is_some() || log.is_moving_start() || log.is_removable() || log.activity.has_tasks();
        if is_settled && log.watermark.anchored() != log.durable() {
            log.watermark.begin_anchoring();
            drop(log);
            self.anchor(cx, SlotRole::Running);
        } else if is_settled && !is_changing && !is_committing {
            drop(log);
            let mark = |io| async move { UpkeepResult::CleanMark(clean::mark(&io, &shared).await) };
            self.tasks.spawn(cx, self.log.in_use(), mark);
        } else {
            if is_quiet && !mem::replace(&mut log.commit.flush_now, true) {
                cx.pump_soon(self.log.key());
            }
            drop(log);
            self.set_idle_timer(cx);
        }
    }

    /// Whether a stop has to wait for nothing in this log.
    pub(crate) fn is_settled(&self) -> bool {
        let log = self.log.borrow();
        log.is_settled() && !log.is_moving_start()
    }

    /// The broker stops: records the final durable watermark, and marks the log as clean.
    pub(crate) fn seal(&mut self, cx: &mut Context) {
        assert!(self.is_settled(), "only a log that is forced may be marked as clean");
        let log = self.log.clone();
        if log.is_clean() {
            return;
        }
        self.tasks.spawn(cx, self.log.in_use(), |io| async move {
            let sealing = async {
                anchor::anchor(&io, &log, SlotRole::Running).await?;
                clean::mark(&io, &log).await
            };
            UpkeepResult::Seal(sealing.await)
        });
    }
}

/// `level`: that which its message has reached.
#[inline(always)]
fn answer(cx: &mut Context, now: Instant, waiter: MarkWaiter, level: Level) {
    match waiter.answer {
        PendingReply::Published { batch, since, requested } => {
            let level = level.min(requested);
            cx.statistics.acknowledged(level, now.ns_since(since));
            cx.outbox.push(waiter.ticket, Output::Published { offset: Offset(waiter.offset), level, batch });
        }
        PendingReply::Confirmed { count, named } => {
            cx.notify(Notice::Replicate(ReplyAt::confirmed(waiter.ticket, count).naming(named)));
        }
        PendingReply::Held | PendingReply::HeldChange => cx.outbox.push(waiter.ticket, Output::Release),
    }
}

/// When a log looks again whether it is idle. With many logs, all look at the same times, so that the backend can carry
/// out their forces together.
fn next_idle_check(cx: &Context, disk: &DiskState) -> Instant {
    const MANY_LOGS: u64 = 256;
    let at = cx.now().after_ms(cx.config.idle_anchor_ms);
    if disk.log_count() < MANY_LOGS {
        return at;
    }
    Instant(at.0 - at.0 % at.ns_since(cx.now()).max(1))
}
