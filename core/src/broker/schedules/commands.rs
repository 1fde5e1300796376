//! SCHEDULE: sets, pauses, resumes, runs and deletes a schedule.

use super::overlap::blocking_job;
use super::runs::{SCHEDULE_WORK, job_of};
use super::table::{AT_ONCE, memory_of};
use super::{Scheduling, has_lost_topic};
use crate::api::{Level, PartitionLabel, Publish, Reply, ScheduleCommand, ScheduleView};
use crate::broker::state_log;
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::commit_log::TransactionNotBegun;
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::layout::SCHEDULES;
use crate::format::schedule::{Schedule, ScheduleDefinition, ScheduleKey};
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::log::admit::frame_bytes;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Output, WakeCondition};
use crate::recurrence;
use crate::session::audit_schedule;
use crate::units::Offset;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// METRICS and a clock that is set back go through all in one turn (P13).
const SCHEDULES_MAX: usize = 100_000;
/// The job stays in memory, and each run stores it twice.
const MESSAGE_BYTES_MAX: usize = 64 << 10;

const NOT_STORED: &str = "a change of the schedules has taken effect, but the disk has no room for it, so a restart \
                          would undo it; make room, and repeat the request";

impl Scheduling<'_> {
    pub(in crate::broker) fn execute(
        &mut self,
        op: &Operation,
        key: &ScheduleKey,
        command: &ScheduleCommand,
    ) -> HandlerResult {
        self.check_readable()?;
        self.cx.io.spend(4 * SCHEDULE_WORK);
        self.watch_clock();
        let topic_number = self.partitions.topic(&key.topic)?.topic_number();
        let stored = self.schedules.table.get(key).map(|entry| entry.stored.clone());
        let result = match (command, stored.filter(|stored| !has_lost_topic(self.partitions, key, stored))) {
            (ScheduleCommand::SetSchedule { definition }, before) => {
                self.set(op, key, topic_number, definition, before)
            }
            (_, None) => Err(self.missing(key)),
            (ScheduleCommand::PauseSchedule { pauses }, Some(before)) => self.pause(op, key, before, *pauses),
            (ScheduleCommand::RunScheduleNow, Some(before)) => self.run_now(op, key, before),
            (ScheduleCommand::DeleteSchedule, Some(_)) => self.delete(op, key),
        };
        self.set_timer();
        result.or_else(|not_begun| state_log::wait_or_refuse(self.cx, self.partitions, not_begun))
    }

    /// See [`state_log::refuse_unstored_changes`].
    pub(in crate::broker) fn refuse_unstored_changes(&mut self, key: LogKey) {
        if let Some(log) = self.partitions.log(key).filter(|log| log.name() == SCHEDULES) {
            state_log::refuse_unstored_changes(self.cx, log, NOT_STORED);
        }
    }

    /// A client that repeats a deletion takes this error for success, so it waits until that is durable.
    fn missing(&self, key: &ScheduleKey) -> TransactionNotBegun {
        if let Some(log) = self.log_with_unforced_changes() {
            return TransactionNotBegun::Wait(WakeCondition::Durable(log.key().partition));
        }
        let message = format!("topic {} has no schedule {}; plimsoll schedule list shows all", key.topic, key.name);
        RequestError::new(ErrorKind::NoSchedule, message).into()
    }

    fn log_with_unforced_changes(&self) -> Option<&LogHandle> {
        Some(self.partitions.named(SCHEDULES)?.log()).filter(|log| log.durable() < self.schedules.changed_until)
    }

    fn set(
        &mut self,
        op: &Operation,
        key: &ScheduleKey,
        topic_number: u64,
        definition: &ScheduleDefinition,
        before: Option<Schedule>,
    ) -> Result<HandlerOutcome, TransactionNotBegun> {
        let definition = Rc::new(self.checked(key, definition)?);
        // An application that sets its schedule at each start keeps it.
        if before.as_ref().is_none_or(|before| before.definition.cron != definition.cron) {
            recurrence::check_intent(&definition.cron).map_err(wrong)?;
        }
        let now_ms = self.now_ms();
        let schedule = match &before {
            Some(before) if before.definition == definition => return Ok(self.reply(op, key, false)),
            Some(before)
                if (&before.definition.cron, &before.definition.zone) == (&definition.cron, &definition.zone) =>
            {
                Schedule { definition, ..before.clone() }
            }
            Some(before) => Schedule { definition, after_ms: now_ms, waiting: Vec::new(), ..before.clone() },
            None => Schedule { topic_number, definition, after_ms: now_ms, ..Schedule::default() },
        };
        self.check_room(key, &schedule, before.as_ref())?;
        self.check_total_capacity(key, &schedule, before.as_ref())?;
        self.schedules.changed_until = self.store(key, Some(&schedule))?;
        audit_schedule(self.cx, &op.caller, "SCHEDULE_SET", key, Some(&schedule.definition));
        self.schedules.table.insert(key, schedule);
        Ok(self.reply(op, key, true))
    }

    /// The definition as it is stored. Fails if no run of it could be published.
    fn checked(
        &mut self,
        key: &ScheduleKey,
        requested: &ScheduleDefinition,
    ) -> Result<ScheduleDefinition, RequestError> {
        let recurrence = self.schedules.table.recurrence_of(requested).map_err(wrong)?;
        if recurrence.next_after(self.now_ms()).is_none() {
            // That search has gone through thousands of years.
            self.cx.io.spend(32 * meter::TURN);
            return Err(wrong(format!(
                "the cron pattern \"{}\" never matches; check its day and month",
                requested.cron
            )));
        }
        let bytes = requested.message_bytes();
        if bytes > MESSAGE_BYTES_MAX {
            let message =
                format!("the job of a schedule has at most {MESSAGE_BYTES_MAX} bytes, not {bytes}; send less");
            return Err(RequestError::new(Code::TooLarge, message));
        }
        self.partitions.check_priority(&key.topic, requested.priority)?;
        let job = job_of(key, requested, self.now_ms(), false);
        self.partitions.topic(&key.topic)?.log().check_fits(&job)?;
        Ok(ScheduleDefinition { zone: recurrence.zone_name().into(), ..requested.clone() })
    }

    fn check_room(
        &self,
        key: &ScheduleKey,
        schedule: &Schedule,
        before: Option<&Schedule>,
    ) -> Result<(), RequestError> {
        // The ballast is for what can't wait (P11).
        if self.partitions.storage().disk.is_full() {
            return Err(RequestError::new(Code::DiskFull, "the disk is full, so no schedule can be set; make room"));
        }
        if before.is_none() && self.schedules.table.len() >= SCHEDULES_MAX {
            let message = format!("there are {SCHEDULES_MAX} schedules, the most that a broker can have; delete some");
            return Err(RequestError::new(Code::BadRequest, message));
        }
        let bytes_before = before.map_or(0, |before| memory_of(key, &before.definition));
        let added_bytes = memory_of(key, &schedule.definition).saturating_sub(bytes_before);
        let growth =
            StateGrowth { object: format_args!("schedules"), bytes: self.schedules.table.memory(), added_bytes };
        self.cx.memory.admit(growth).map(drop)
    }

    /// A schedule stores a client's message, so it needs room as a publish does. One that does not grow needs none,
    /// because compaction removes what it replaces.
    fn check_total_capacity(
        &mut self,
        key: &ScheduleKey,
        schedule: &Schedule,
        before: Option<&Schedule>,
    ) -> Result<(), TransactionNotBegun> {
        if before.is_some_and(|before| schedule.definition.message_bytes() <= before.definition.message_bytes()) {
            return Ok(());
        }
        let log = self.log()?;
        match log.over_total_by(log.growth(frame_bytes(&Publish::of_broker(key.message(Some(schedule)))))) {
            Some(over) => Err(TransactionNotBegun::OverTotal(log, over)),
            None => Ok(()),
        }
    }

    fn pause(
        &mut self,
        op: &Operation,
        key: &ScheduleKey,
        before: Schedule,
        pauses: bool,
    ) -> Result<HandlerOutcome, TransactionNotBegun> {
        if before.is_paused == pauses {
            return Ok(self.reply(op, key, false));
        }
        let schedule = Schedule { is_paused: pauses, after_ms: self.now_ms(), waiting: Vec::new(), ..before };
        self.schedules.changed_until = self.store(key, Some(&schedule))?;
        audit_schedule(self.cx, &op.caller, if pauses { "SCHEDULE_PAUSED" } else { "SCHEDULE_RESUMED" }, key, None);
        self.schedules.table.entry(key).update(schedule);
        self.schedules.table.set_next_check(key, Some(AT_ONCE));
        Ok(self.reply(op, key, true))
    }

    fn delete(&mut self, op: &Operation, key: &ScheduleKey) -> Result<HandlerOutcome, TransactionNotBegun> {
        self.schedules.changed_until = self.store(key, None)?;
        audit_schedule(self.cx, &op.caller, "SCHEDULE_DELETED", key, None);
        let view = ScheduleView { next: Vec::new(), problem: None, is_changed: Some(true), ..self.view(op, key) };
        self.schedules.table.remove(key);
        Ok(self.answer_when_durable(op, view))
    }

    /// It is answered as a publish.
    fn run_now(
        &mut self,
        op: &Operation,
        key: &ScheduleKey,
        before: Schedule,
    ) -> Result<HandlerOutcome, TransactionNotBegun> {
        // The schedule remembers only its latest run, so later runs would overlap the earlier one too.
        if let Some(job) = blocking_job(self.partitions, key, &before) {
            let message = format!(
                "schedule {} skips overlaps, and work queue {} has not finished its last job; wait for that, or \
                 publish the job yourself",
                key.name, job.queue
            );
            return Err(RequestError::new(Code::GroupBusy, message).into());
        }
        let job = job_of(key, &before.definition, self.now_ms(), false);
        let (id, offset) = self.publish(key, before, &job)?;
        audit_schedule(self.cx, &op.caller, "SCHEDULE_RUN", key, None);
        let partition = self.partitions.get(id).expect("it has taken the job");
        if op.knows_partitions && partition.count() > 1 {
            self.cx.outbox.push(op.id, Output::Label(PartitionLabel::Index(partition.index())));
        }
        Ok(self.answer_as_publish(op, partition.log(), offset, self.cx.default_level()))
    }

    pub(super) fn answer_as_publish(
        &self,
        op: &Operation,
        log: &LogHandle,
        offset: Offset,
        requested: Level,
    ) -> HandlerOutcome {
        let reply = PendingReply::Published { batch: None, since: op.received, requested };
        log.wait(self.cx.awaited_level(requested), offset, op.id, reply);
        HandlerOutcome::Pending
    }

    fn reply(&mut self, op: &Operation, key: &ScheduleKey, is_changed: bool) -> HandlerOutcome {
        let view = ScheduleView { is_changed: Some(is_changed), ..self.view(op, key) };
        self.answer_when_durable(op, view)
    }

    /// A request that changes nothing waits too: it may repeat one that is not durable yet.
    fn answer_when_durable(&mut self, op: &Operation, view: ScheduleView) -> HandlerOutcome {
        let reply = Reply::Schedules([view].into());
        let Some(log) = self.log_with_unforced_changes().cloned() else { return HandlerOutcome::Done(reply) };
        state_log::hold_reply(self.cx, &log, self.schedules.changed_until, op, reply)
    }
}

fn wrong(reason: String) -> RequestError {
    RequestError::new(Code::BadRequest, reason + "; nothing was changed")
}
