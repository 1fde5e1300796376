//! What SCHEDULES and METRICS tell of schedules.

use super::overlap::blocking_job;
use super::runs::SCHEDULE_WORK;
use super::table::{ScheduleEntry, first_key_of};
use super::{Schedules, Scheduling, has_lost_topic};
use crate::access::Right;
use crate::api::{Reply, ScheduleFilter, ScheduleView};
use crate::budget::meter;
use crate::context::Context;
use crate::format::names;
use crate::format::schedule::ScheduleKey;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::recurrence::show_in_utc;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Bound;

/// A reply ends after so many schedules, or so many bytes of jobs (P13).
const PAGE_SCHEDULES: u64 = 100;
const PAGE_BYTES: usize = 64 << 10;
/// How many runs a reply tells in advance.
const NEXT_RUNS: usize = 3;
/// A run that only waits for the disk counts as late after this time.
const LATE_MS: i64 = 5_000;
/// The metrics name at most so many schedules.
const DELAYED_MAX: usize = 100;

/// What the metrics show.
#[derive(Default)]
pub(in crate::broker) struct ScheduleMetrics {
    pub(in crate::broker) count: usize,
    pub(in crate::broker) paused: u64,
    pub(in crate::broker) late: u64,
    pub(in crate::broker) published: u64,
    pub(in crate::broker) skipped: u64,
    pub(in crate::broker) is_unreadable: bool,
    pub(in crate::broker) delayed: Vec<DelayedSchedule>,
}

/// A schedule that is late, or has left out its latest run.
pub(in crate::broker) struct DelayedSchedule {
    pub(in crate::broker) key: ScheduleKey,
    pub(in crate::broker) late_ms: u64,
    pub(in crate::broker) skipped: u64,
}

impl Schedules {
    /// `None`: there has been no schedule since the start.
    pub(in crate::broker) fn metrics(&self, cx: &Context) -> Option<ScheduleMetrics> {
        let Schedules { published, skipped, is_unreadable, .. } = *self;
        let count = self.table.len();
        let mut metrics = ScheduleMetrics { count, published, skipped, is_unreadable, ..ScheduleMetrics::default() };
        cx.io.spend(count as u64 * meter::ENTRY);
        for (key, entry) in self.table.from(Bound::Unbounded) {
            let (late_ms, skipped) = (late_ms(entry, cx.io.now().wall_ms), entry.stored.skipped);
            metrics.paused += u64::from(entry.stored.is_paused);
            metrics.late += u64::from(late_ms.is_some() || entry.recurrence.is_err());
            if (late_ms.is_some() || skipped > 0) && !entry.stored.is_paused && metrics.delayed.len() < DELAYED_MAX {
                metrics.delayed.push(DelayedSchedule { key: key.clone(), late_ms: late_ms.unwrap_or(0), skipped });
            }
        }
        (count > 0 || published > 0 || is_unreadable).then_some(metrics)
    }
}

impl Scheduling<'_> {
    /// The next few schedules that the client may see. A reply without any ends the list.
    pub(in crate::broker) fn list(&mut self, op: &Operation, filter: &ScheduleFilter) -> HandlerResult {
        self.check_readable()?;
        let mut first = first_key_of(filter.topic.as_deref().unwrap_or_default());
        if let Some(topic) = &filter.topic {
            self.partitions.topic(topic)?;
            first.name = filter.name.as_deref().unwrap_or_default().into();
        }
        let after = filter.after.as_ref().filter(|after| **after >= first);
        let (mut keys, mut bytes) = (Vec::new(), 0);
        // The last topic, and whether the client may see it.
        let mut known: Option<(&str, bool)> = None;
        for (key, entry) in self.schedules.table.from(after.map_or(Bound::Included(&first), Bound::Excluded)) {
            self.cx.io.spend(meter::ENTRY);
            let is_beyond =
                (filter.topic.is_some() && key.topic != first.topic) || (filter.name.is_some() && *key != first);
            if is_beyond || keys.len() as u64 == self.cx.io.scaled(PAGE_SCHEDULES) || bytes >= PAGE_BYTES {
                break;
            }
            known.take_if(|(topic, _)| **topic != *key.topic);
            let may_see = known.get_or_insert_with(|| (&key.topic, self.cx.allows(op, Right::Observe, &key.topic))).1;
            if may_see && !has_lost_topic(self.partitions, key, &entry.stored) {
                bytes += entry.stored.definition.message_bytes();
                keys.push(key.clone());
            }
        }
        self.cx.io.spend(keys.len() as u64 * SCHEDULE_WORK + meter::bytes(bytes));
        Ok(HandlerOutcome::Done(Reply::Schedules(keys.iter().map(|key| self.view(op, key)).collect())))
    }

    pub(super) fn view(&mut self, op: &Operation, key: &ScheduleKey) -> ScheduleView {
        let now_ms = self.now_ms();
        let entry = &*self.schedules.table.entry(key);
        let (schedule, mut next) = (entry.stored.clone(), Vec::new());
        if let Some(recurrence) = entry.recurrence.as_ref().ok().filter(|_| !schedule.is_paused) {
            let first_ms = recurrence.next_after(entry.counts_after(now_ms).max(now_ms));
            let times = core::iter::successors(first_ms, |time_ms| recurrence.next_after(*time_ms));
            next.extend(times.take(NEXT_RUNS).map(|time_ms| (time_ms, recurrence.show(time_ms))));
        }
        let problem = delay_of(entry, now_ms).or_else(|| {
            let job = blocking_job(self.partitions, key, &schedule).filter(|_| schedule.skipped > 0)?;
            let queue = names::unescape(&job.queue);
            Some(format!("runs are skipped until work queue {queue} has finished job {}:{}", job.partition, job.offset))
        });
        let priority = schedule.definition.priority;
        let has_lost_priority = priority > 0 && priority >= self.partitions.priorities_of(&key.topic);
        let problem = problem.or(has_lost_priority.then(|| format!("its topic no longer has priority {priority}")));
        let may = |right| self.cx.allows(op, right, &key.topic);
        let (problem, shows_message) =
            (problem.filter(|_| !schedule.is_paused), may(Right::Consume) || may(Right::Manage));
        ScheduleView { key: key.clone(), schedule, next, problem, shows_message, is_changed: None }
    }
}

fn late_ms(entry: &ScheduleEntry, now_ms: i64) -> Option<u64> {
    let delay = entry.delay.as_ref()?;
    let late_ms = now_ms.saturating_sub(delay.due_ms);
    (delay.reason.is_some() || late_ms >= LATE_MS).then_some(late_ms.max(1) as u64)
}

/// Why a schedule does not run at its times.
fn delay_of(entry: &ScheduleEntry, now_ms: i64) -> Option<String> {
    if let Err(reason) = &entry.recurrence {
        return Some(reason.clone());
    }
    if let Some(delay) = late_ms(entry, now_ms).and(entry.delay.as_ref()) {
        let reason = delay.reason.as_deref().unwrap_or("the disk is slow");
        return Some(format!("the run of {} waits: {reason}", show_in_utc(delay.due_ms)));
    }
    let after_ms = entry.counts_after(now_ms);
    (after_ms > now_ms + LATE_MS).then(|| format!("the clock was set back; runs go on after {}", show_in_utc(after_ms)))
}
