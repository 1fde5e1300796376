//! The table of logs, of topics and of work queues. The broker lets each log emit its writes and forces, handles their
//! results, and answers the requests that wait for them. What one log does is in `log/`.

use super::leases::confirmed;
use super::timers::Timer;
use super::waits::Cause;
use super::{Broker, Phase};
use crate::effect::EffectId;
use crate::group::cursor::Group;
use crate::io::{IoResult, LogKey, Owner, Work};
use crate::log::anchor::{self, SlotRole};
use crate::log::commit::Answer;
use crate::log::index::Places;
use crate::log::{CleanMark, Roll, SharedLog, Trouble, clean, roll, sidecar};
use crate::memory::Memory;
use crate::protocol::{Level, Reply};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::rc::Rc;
use alloc::vec::Vec;
use core::mem;
use core::ops::Index;

/// All logs.
#[derive(Default)]
pub(super) struct Logs {
    by_key: BTreeMap<LogKey, SharedLog>,
    memory: Memory,
    next: usize,
    /// When the age of messages and segments is checked next (see [`Broker::arm_age`]).
    pub(super) age_ns: Option<u64>,
    /// Logs that may have effects to emit.
    pub(super) to_pump: BTreeSet<LogKey>,
}

impl Logs {
    /// An empty table for logs that are counted in this memory.
    pub(super) fn new(memory: &Memory) -> Logs {
        Logs { memory: memory.clone(), ..Logs::default() }
    }

    /// Adds a log and gives it its key.
    pub(super) fn add(&mut self, log: SharedLog) -> LogKey {
        let key = LogKey(self.next);
        self.next += 1;
        log.borrow_mut().key = key;
        log.borrow_mut().join_memory(&self.memory);
        self.by_key.insert(key, log);
        key
    }

    /// Removes a log.
    pub(super) fn take(&mut self, key: LogKey) -> Option<SharedLog> {
        self.to_pump.remove(&key);
        self.by_key.remove(&key)
    }

    /// The log with this key. `None` if it was deleted.
    pub(super) fn get(&self, key: LogKey) -> Option<&SharedLog> {
        self.by_key.get(&key)
    }

    pub(super) fn has(&self, key: LogKey) -> bool {
        self.by_key.contains_key(&key)
    }

    /// All logs, in the order in which they were added.
    pub(super) fn iter(&self) -> impl Iterator<Item = &SharedLog> {
        self.by_key.values()
    }

    pub(super) fn len(&self) -> usize {
        self.by_key.len()
    }

    pub(super) fn keys(&self) -> Vec<LogKey> {
        self.by_key.keys().copied().collect()
    }

    pub(super) fn pump_soon(&mut self, key: LogKey) {
        self.to_pump.insert(key);
    }

    pub(super) fn pump_all_soon(&mut self) {
        self.to_pump.extend(self.by_key.keys());
    }
}

impl Index<LogKey> for Logs {
    type Output = SharedLog;

    /// Panics if the log was deleted. A log that something works on is never deleted.
    #[inline]
    fn index(&self, key: LogKey) -> &SharedLog {
        &self.by_key[&key]
    }
}

impl Broker {
    /// Lets the next log emit its effects. Returns false if none has any.
    pub(super) fn pump_next(&mut self) -> bool {
        let next = self.logs.to_pump.pop_first();
        next.inspect(|log| self.pump(*log)).is_some()
    }

    fn pump(&mut self, key: LogKey) {
        if self.has_ended() || self.phase == Phase::Anchoring {
            return;
        }
        let log = self.logs[key].clone();
        let pumped = log.borrow_mut().pump();
        if let Some(wake_ns) = pumped.wake_ns {
            self.timers.set(wake_ns, Timer::Pump(key));
        }
        if pumped.repair {
            self.anchor(key, SlotRole::Anchored);
        }
        if pumped.roll {
            log.borrow_mut().roll = Roll::Running;
            self.spawn(Some(key), |io| roll::roll(io, log), move |broker, result| broker.rolled(key, result));
        }
        self.retain(key);
        self.arm_idle(key);
    }

    /// Writes the durable watermark and the start of a log into both slots of its watermark file.
    pub(super) fn anchor(&mut self, key: LogKey, first: SlotRole) {
        let log = self.logs[key].clone();
        let anchor = |io| async move { anchor::anchor(&io, &log, first).await };
        self.spawn(Some(key), anchor, move |broker, result| {
            if matches!(result, Err(Trouble::Full(_))) {
                broker.logs[key].borrow_mut().retention.blocked = true;
            }
            broker.log_step(key, "anchoring", result);
            broker.total_may_have_room();
        });
    }

    fn rolled(&mut self, key: LogKey, result: Result<Rc<Places>, Trouble>) {
        {
            let mut log = self.logs[key].borrow_mut();
            log.retention.rolls = false;
            if matches!(result, Err(Trouble::Full(_))) {
                // A broker that stops needs no new segment.
                log.roll = if self.phase == Phase::Serving { Roll::Wanted } else { Roll::No };
                log.space.full = true;
            }
        }
        if result.is_ok() {
            self.journal_rolled(key);
        }
        let (result, closed) = match result {
            Ok(closed) => (Ok(()), Some(closed)),
            Err(trouble) => (Err(trouble), None),
        };
        self.log_step(key, "rolling", result);
        self.begin_packing();
        if let Some(closed) = closed {
            self.write_sidecar(key, closed);
            self.arm_scrubbing();
        }
    }

    /// Writes the index file of the segment that was just closed. No request waits for it. Journals have no index file,
    /// because nothing searches them.
    fn write_sidecar(&mut self, key: LogKey, places: Rc<Places>) {
        if !self.topics.has(key) {
            return;
        }
        let log = self.logs[key].clone();
        let closed = log.borrow().segments.iter().rev().nth(1).map(|segment| segment.base);
        if let Some(base) = closed {
            self.spawn(Some(key), |io| sidecar::write(io, log, base, places), |_, ()| {});
        }
    }

    /// Passes the result of an effect to the task or the log that it belongs to.
    pub(super) fn completed(&mut self, id: EffectId, result: IoResult) {
        self.effect_ended(id, result.is_ok());
        let Some((owner, result)) = self.io.complete(id, result) else { return };
        if self.has_ended() {
            return;
        }
        match (owner, result.map(|result| result.map(|_| ()))) {
            (Owner::Task(task), _) => self.poll_task(task),
            // The log was deleted. The result of a write can arrive later than the result of the force that covers it,
            // and so later than the deletion.
            (Owner::Log(log, _), _) if !self.logs.has(log) => {}
            (Owner::Log(log, work), Some(result)) => self.work_ended(log, work, id, result),
            (Owner::BallastRemoved, Some(_)) => self.retry_writes(),
            (Owner::Follower(copy), Some(result)) => self.followed(copy, id, result),
            (Owner::Nobody, _) | (_, None) => {}
        }
    }

    fn work_ended(&mut self, key: LogKey, work: Work, id: EffectId, result: IoResult<()>) {
        let log = self.logs[key].clone();
        match work {
            Work::Write => {
                let ended = log.borrow_mut().write_ended(id, result);
                self.log_step(key, "writing", ended);
                self.mark_moved(key, Level::Written);
            }
            Work::Force => {
                let ended = log.borrow_mut().force_ended(result);
                if let Ok(Some(forced)) = &ended {
                    self.metrics.forced(forced.took_ns, forced.messages);
                }
                self.log_step(key, "forcing", ended.map(|_| ()));
            }
            Work::Slot => {
                let ended = log.borrow_mut().slot_ended(result);
                self.log_step(key, "recording the line of", ended);
                self.mark_moved(key, Level::Durable);
            }
            Work::Reserve => {
                let ended = log.borrow_mut().reserved(result);
                self.log_step(key, "making room in", ended);
            }
        }
    }

    /// Handles the result of a step of a log: halts after an I/O failure, reacts to a full disk, and retries what waits
    /// for space in this log.
    pub(super) fn log_step(&mut self, key: LogKey, doing: &str, ended: Result<(), Trouble>) {
        match ended {
            Ok(()) => {}
            Err(Trouble::Full(error)) => self.disk_is_full(Some(&error)),
            Err(Trouble::Halt(error)) => {
                let name = self.logs[key].borrow().name.clone();
                return self.halt(&format!("{doing} topic {name}"), &error);
            }
        }
        self.logs.pump_soon(key);
        self.room_in(key);
    }

    /// Call this when a log may have space again: retries everything that waits for it.
    pub(super) fn room_in(&mut self, key: LogKey) {
        self.run_operations(key);
        self.bury_all();
        self.wake(&Cause::Room(key));
    }

    /// The mark of a level has moved: answers the requests that wait for it (P3). If it is the durable watermark,
    /// readers now see the messages below it (P4).
    pub(super) fn mark_moved(&mut self, key: LogKey, level: Level) {
        // The result that moved the mark may have halted the broker. Then nothing is acknowledged (P10).
        if self.has_ended() {
            return;
        }
        let mark = self.logs[key].borrow().mark(level);
        self.answer_below(key, level, mark);
        if level == Level::Durable {
            self.will_be_replicated(key, mark);
            self.journal_forced(key);
            self.wake(&Cause::Forced(key));
        }
        if level == self.logs[key].borrow().rules.visible {
            self.serve_consumers_of(key);
        }
        if level == Level::Durable {
            self.bury_all();
        }
    }

    /// There may be messages that the consumers of a topic can get now.
    pub(super) fn serve_consumers_of(&mut self, key: LogKey) {
        self.wake(&Cause::Line(key));
        self.wake_queues_of(key);
    }

    fn answer_below(&mut self, key: LogKey, level: Level, mark: u64) {
        let now_ns = self.now().monotonic_ns;
        let mut log = self.logs[key].borrow_mut();
        // A batch is one frame, so all its messages pass the mark together.
        while let Some(waiter) = log.commit.waiting[level].pop_front_if(|waiter| waiter.offset < mark) {
            match waiter.answer {
                Answer::Published { batch, since_ns } => {
                    self.metrics.acknowledged(level, now_ns.saturating_sub(since_ns));
                    self.clients.answer(waiter.ticket, &Reply::Published { offset: waiter.offset, level, batch });
                }
                Answer::Confirmed { count } => {
                    let copies =
                        self.copies.as_ref().expect("a request can ask for REPLICATED only if there are copies");
                    copies.borrow_mut().hold_reply(now_ns, waiter.ticket, count, confirmed);
                }
                Answer::Held => self.clients.release(waiter.ticket),
            }
        }
    }

    /// Requests a force of all messages up to and including this offset, though no client waits for it.
    pub(super) fn want_durable(&mut self, key: LogKey, offset: u64) {
        self.logs[key].borrow_mut().commit.want_durable(offset);
        self.logs.pump_soon(key);
    }

    /// Sets the timer that anchors the log and marks it as clean when it has been quiet for a while.
    pub(super) fn arm_idle(&mut self, key: LogKey) {
        let mut log = self.logs[key].borrow_mut();
        let is_clean = log.clean == CleanMark::Valid && log.anchored == log.next();
        if !log.idle_timer_armed && !log.deleting && !is_clean {
            log.idle_timer_armed = true;
            let at = self.io.now().monotonic_ns + self.config.idle_anchor_ms * 1_000_000;
            self.timers.set(at, Timer::Idle(key));
        }
    }

    pub(super) fn idle(&mut self, key: LogKey) {
        let log = self.logs[key].clone();
        log.borrow_mut().idle_timer_armed = false;
        if self.phase != Phase::Serving || log.borrow().deleting {
            return;
        }
        let quiet_ns = self.now().monotonic_ns.saturating_sub(log.borrow().last_change_ns);
        let is_quiet = quiet_ns >= self.config.idle_anchor_ms * 1_000_000;
        let is_settled = log.borrow().is_settled() && !self.topics.is_altering(key);
        if is_quiet && is_settled && log.borrow().anchored != log.borrow().durable() {
            // From here on nothing else may write to the watermark file.
            log.borrow_mut().anchoring = true;
            self.anchor(key, SlotRole::Running);
        } else if is_quiet && self.is_forced(key) {
            let mark = |io| async move { clean::mark(&io, &log).await };
            self.spawn(Some(key), mark, move |broker, result| broker.log_step(key, "marking", result));
        } else {
            if is_quiet && !mem::replace(&mut log.borrow_mut().commit.flush_now, true) {
                self.logs.pump_soon(key);
            }
            self.arm_idle(key);
        }
    }

    /// Whether everything in the directory of a log is forced, and nothing there is being changed.
    fn is_forced(&self, key: LogKey) -> bool {
        let log = self.logs[key].borrow();
        log.is_settled()
            && log.torn.is_none()
            && !log.is_moving_start()
            && !log.is_removable()
            && !self.tasks.has_work_on(key)
            && self
                .topics
                .get(key)
                .is_none_or(|topic| topic.alters.is_settled() && topic.groups().all(Group::is_settled))
    }
}
