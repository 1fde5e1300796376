//! Publishes the runs that are due (P27).
//!
//! A run that the topic refuses is tried until it is stored, and the later ones of its schedule wait.

use super::overlap::{blocking_job, forget_finished_retries};
use super::table::{AT_ONCE, Delay};
use super::waiting::RunOrder;
use super::{Scheduling, has_lost_topic};
use crate::api::{Attributes, Body, Content, Level, Publish};
use crate::broker::{BrokerTaskResult, state_log};
use crate::budget::meter;
use crate::commit_log::TransactionNotBegun;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::effect::FieldValue;
use crate::format::message::Nulls;
use crate::format::names;
use crate::format::producers::id_of_text;
use crate::format::schedule::{NAME_HEADER, Schedule, ScheduleDefinition, ScheduleKey, TIME_HEADER};
use crate::io::PartitionId;
use crate::log::LogHandle;
use crate::log::admit::BROKER;
use crate::recurrence::show_in_utc;
use crate::units::Offset;
use alloc::format;
use bytes::Bytes;

/// Timers follow the monotonic clock, and schedules the wall clock. A step of that is noticed within this time.
const CLOCK_CHECK_MS: u64 = 5_000;
/// If the clock has advanced more since it was last seen, it was set or the process was suspended. That is downtime.
const JUMP_MS: i64 = 60_000;
/// A smaller step backwards changes no plan, because patterns have whole seconds.
const SMALL_STEP_MS: i64 = 1_000;
/// The shortest and the longest time until a run is tried again.
const RETRY_MS_MIN: i64 = 5;
const RETRY_MS_MAX: i64 = 1_000;
/// One cause can delay thousands of schedules, so only one is reported in this time.
const WARNING_MS: u64 = 10_000;
/// The [work](meter) of looking at one schedule.
pub(super) const SCHEDULE_WORK: u64 = 64 * meter::TOPIC;

impl Scheduling<'_> {
    pub(in crate::broker) fn timer_fired(&mut self) {
        self.schedules.timer = None;
        if !self.schedules.awaits_turn {
            self.take_turn();
        }
    }

    /// Attends to the schedules that need it, for one turn (P13).
    pub(in crate::broker) fn take_turn(&mut self) {
        self.schedules.awaits_turn = false;
        self.watch_clock();
        while self.cx.is_serving()
            && let Some((_, key)) = self.schedules.table.next().filter(|(at_ms, _)| *at_ms <= self.now_ms()).cloned()
        {
            let next_ms = self.publish_due_runs(&key);
            self.schedules.table.set_next_check(&key, next_ms);
            if self.cx.io.spend(SCHEDULE_WORK) {
                self.schedules.awaits_turn = true;
                self.tasks.spawn(self.cx, None, |io| async move {
                    io.give_way().await;
                    BrokerTaskResult::ScheduleTurn
                });
                return;
            }
        }
        self.set_timer();
    }

    pub(in crate::broker) fn topic_deleted(&mut self, topic: &str) {
        for key in self.schedules.table.keys_of(topic) {
            self.schedules.table.entry(&key).is_topic_deleted = true;
            self.schedules.table.set_next_check(&key, Some(AT_ONCE));
        }
        self.set_timer();
    }

    pub(super) fn set_timer(&mut self) {
        let next = self.schedules.table.next().filter(|_| self.cx.is_serving());
        let left_ms = next.map(|(at_ms, _)| u64::try_from(at_ms.saturating_sub(self.now_ms())).unwrap_or(0));
        if let Some(at) = left_ms.map(|ms| self.cx.now().after_ms(ms.min(CLOCK_CHECK_MS))) {
            self.cx.timers.advance(&mut self.schedules.timer, at, Timer::Schedules);
        }
    }

    pub(super) fn watch_clock(&mut self) {
        let (now_ms, schedules) = (self.now_ms(), &mut *self.schedules);
        let step_ms = now_ms.saturating_sub(core::mem::replace(&mut schedules.seen_ms, now_ms));
        if !(-SMALL_STEP_MS..=JUMP_MS).contains(&step_ms) {
            schedules.watching_since_ms = now_ms;
        }
        schedules.watching_since_ms = schedules.watching_since_ms.min(now_ms);
        if step_ms < -SMALL_STEP_MS {
            self.cx.io.spend(schedules.table.len() as u64 * meter::ENTRY);
            schedules.table.check_all_at_once();
        }
    }

    /// Does what a schedule needs now, and returns when it needs attention next.
    fn publish_due_runs(&mut self, key: &ScheduleKey) -> Option<i64> {
        let (now_ms, watching_since_ms) = (self.now_ms(), self.schedules.watching_since_ms);
        let entry = self.schedules.table.entry(key);
        if has_lost_topic(self.partitions, key, &entry.stored) {
            return self.remove_with_topic(key);
        }
        entry.track_clock(watching_since_ms, now_ms);
        let recurrence = entry.recurrence.as_ref().ok().filter(|_| !entry.stored.is_paused)?;
        let order = RunOrder { recurrence, waiting: &entry.stored.waiting, watching_since_ms, now_ms };
        let due_ms = order.run_after(entry.counts_after(now_ms))?;
        if due_ms > now_ms {
            entry.delay = None;
            return Some(due_ms);
        }
        let (next_ms, may_repeat) = (recurrence.next_after(due_ms), entry.may_have_run && due_ms <= watching_since_ms);
        let mut schedule = Schedule { after_ms: due_ms, ..entry.stored.clone() };
        schedule.waiting.retain(|runs| runs.last_ms > due_ms);
        forget_finished_retries(self.partitions, key, &mut schedule);
        let result = if may_repeat || blocking_job(self.partitions, key, &schedule).is_some() {
            self.skip(key, schedule)
        } else {
            self.publish_due(key, schedule)
        };
        match result {
            Ok(()) => next_ms,
            Err(obstacle) => Some(self.postpone(key, due_ms, obstacle)),
        }
    }

    fn skip(&mut self, key: &ScheduleKey, schedule: Schedule) -> Result<(), TransactionNotBegun> {
        let schedule = Schedule { skipped: schedule.skipped + 1, ..schedule };
        self.store(key, Some(&schedule))?;
        self.schedules.table.entry(key).update(schedule);
        self.schedules.skipped += 1;
        Ok(())
    }

    /// Publishes the run of the time `schedule.after_ms`.
    fn publish_due(&mut self, key: &ScheduleKey, schedule: Schedule) -> Result<(), TransactionNotBegun> {
        state_log::check_not_superseded(self.cx)?;
        let job = job_of(key, &schedule.definition, schedule.after_ms, true);
        self.publish(key, Schedule { last_ms: Some(schedule.after_ms), ..schedule }, &job).map(drop)
    }

    /// Publishes a job of a schedule, and stores the schedule with it. Returns the job's place.
    pub(super) fn publish(
        &mut self,
        key: &ScheduleKey,
        schedule: Schedule,
        job: &Publish,
    ) -> Result<(PartitionId, Offset), TransactionNotBegun> {
        // The topic may have lost its priorities since the schedule was set.
        let priority = schedule.definition.priority.min(self.partitions.priorities_of(&key.topic).saturating_sub(1));
        let partition = self.partitions.for_publish(&key.topic, priority, job).map_err(TransactionNotBegun::Refused)?;
        let (id, index, log) = (partition.id(), partition.index(), partition.log().clone());
        // The import of what a takeover has set aside can have brought this run.
        let known = log.known(job).map(|first| Offset(first.offset));
        let offset = known.unwrap_or(log.next());
        let schedule = Schedule { job: Some((index, offset.0)), skipped: 0, ..schedule };
        if known.is_some() {
            self.store(key, Some(&schedule))?;
            self.schedules.table.entry(key).update(schedule);
        } else {
            self.publish_with_note(&log, job, key, schedule)?;
            self.schedules.published += 1;
        }
        Ok((id, offset))
    }

    /// Appends a job to this log, and stores its schedule. They become durable together.
    pub(super) fn publish_with_note(
        &mut self,
        log: &LogHandle,
        job: &Publish,
        key: &ScheduleKey,
        schedule: Schedule,
    ) -> Result<(), TransactionNotBegun> {
        let (schedules, note) = (self.log()?, Publish::of_broker(key.message(Some(&schedule))));
        self.commit_log.publish_with_note(self.cx, self.partitions, BROKER, (log, job), (&schedules, &note))?;
        self.cx.io.spend(2 * meter::bytes(schedule.definition.value.len()));
        // Until the copies have it, a successor would publish it again.
        self.cx.notify(Notice::AwaitCopies);
        self.schedules.table.entry(key).update(schedule);
        Ok(())
    }

    /// Notes why a run is not published, and returns when to try again.
    fn postpone(&mut self, key: &ScheduleKey, due_ms: i64, obstacle: TransactionNotBegun) -> i64 {
        let reason = state_log::reason_for(self.cx, self.partitions, obstacle);
        let is_new = self.schedules.table.entry(key).delay.as_ref().is_none_or(|delay| delay.reason.is_none());
        if let Some(reason) = reason.as_ref().filter(|_| is_new && self.cx.now() >= self.schedules.next_warning) {
            self.schedules.next_warning = self.cx.now().after_ms(WARNING_MS);
            self.report("SCHEDULE_WAITS", key, reason);
        }
        let (now_ms, is_refused) = (self.now_ms(), reason.is_some());
        self.schedules.table.entry(key).delay = Some(Delay { due_ms, reason });
        let is_late = is_refused || now_ms - due_ms >= RETRY_MS_MAX;
        let note_waits = is_late && matches!(self.store_waiting_runs(key, due_ms), Err(TransactionNotBegun::Wait(_)));
        if is_refused && !note_waits {
            // Runs are due at whole seconds, so each is noted at once.
            return now_ms - now_ms.rem_euclid(RETRY_MS_MAX) + RETRY_MS_MAX;
        }
        now_ms + ((now_ms - due_ms) / 8).clamp(RETRY_MS_MIN, RETRY_MS_MAX / 10)
    }

    /// Stores that the runs from `due_ms` on wait. If that fails, the next attempt to publish them comes here again.
    fn store_waiting_runs(&mut self, key: &ScheduleKey, due_ms: i64) -> Result<(), TransactionNotBegun> {
        let (now_ms, watching_since_ms) = (self.now_ms(), self.schedules.watching_since_ms);
        let entry = self.schedules.table.entry(key);
        let Some(recurrence) = entry.recurrence.as_ref().ok().filter(|_| !entry.may_have_run) else { return Ok(()) };
        let order = RunOrder { recurrence, waiting: &entry.stored.waiting, watching_since_ms, now_ms };
        let Some(waiting) = order.all_waiting(due_ms) else { return Ok(()) };
        let schedule = Schedule { waiting, ..entry.stored.clone() };
        self.store(key, Some(&schedule))?;
        self.cx.io.spend(meter::bytes(schedule.definition.value.len()));
        self.schedules.table.entry(key).update(schedule);
        Ok(())
    }

    /// Removes a schedule whose topic is gone. If that is not possible yet, returns when to try again.
    fn remove_with_topic(&mut self, key: &ScheduleKey) -> Option<i64> {
        // Until its deletion is durable, a crash can bring the topic back.
        if self.catalogue.is_deleting_topic(&key.topic) || self.store(key, None).is_err() {
            return Some(self.now_ms() + RETRY_MS_MAX);
        }
        if !self.schedules.table.entry(key).is_topic_deleted {
            self.report("SCHEDULE_REMOVED", key, "its topic no longer exists");
        }
        self.schedules.table.remove(key);
        None
    }

    fn report(&self, line: &'static str, key: &ScheduleKey, reason: &str) {
        let fields = [("topic", &*key.topic), ("schedule", &names::unescape(&key.name)), ("reason", reason)];
        self.cx.report(line, fields.map(|(name, text)| (name, FieldValue::Text(text.into()))));
    }
}

/// The job for this time. Only a scheduled run has an id, so that a client can ask for any number of others.
pub(super) fn job_of(key: &ScheduleKey, definition: &ScheduleDefinition, time_ms: i64, has_id: bool) -> Publish {
    let (name, time) = (names::unescape(&key.name), show_in_utc(time_ms));
    let id_text = has_id.then(|| format!("{name}@{time}").into_bytes());
    let id = id_text.as_deref().map(id_of_text);
    let mut attributes = Attributes { sent_ms: None, key: definition.key.clone(), headers: definition.headers.clone() };
    attributes.headers.extend([(NAME_HEADER.into(), name.as_bytes().into()), (TIME_HEADER.into(), time.into())]);
    let value =
        if definition.value.is_empty() { Body::default() } else { Bytes::from(definition.value.clone()).into() };
    let content = Content::with_id_text(attributes, &Nulls::NONE, value, id, id_text.as_deref());
    Publish { topic: None, level: Level::Durable, id, priority: 0, flow: None, content }
}
