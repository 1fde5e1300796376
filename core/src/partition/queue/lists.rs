//! QUEUES, PENDING, CONSUMERS and DONE: what a queue tells of its jobs and its workers.

use super::{Queue, dead_letters};
use crate::api::{ConsumerStatus, DoneJob, JobCounts, PendingStatus, QueueContents, QueueStatus};
use crate::budget::meter;
use crate::context::Context;
use crate::operation::{Caller, Consumer, Operation, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// How lists show the worker of a job from before the start, until it comes back.
const ABSENT: &str = "(away)";

impl Queue {
    pub(in crate::partition) fn status(&self, cx: &Context, topic: &PartitionState) -> QueueStatus {
        let (journal, backlog) = (self.log().status(), self.leases.backlog.counts(&cx.io, topic.log.start()));
        let status = self.leases.status(cx.now(), topic.log.start());
        let (mut ready, mut blocked, mut damaged) = (status.ready + backlog.ready, backlog.blocked, status.damaged);
        if let Some(damage) = self.blocking_damage(topic) {
            damaged += damage.end.0 - damage.start.0;
            blocked += topic.log.message_counts().between(damage.end..topic.log.expected_stable().max(damage.end));
        } else {
            ready = self.with_unseen(topic, ready);
        }
        QueueStatus {
            group: self.full_name.clone(),
            waiting: topic.waiters.count(&WakeCondition::Message(self.key())) as u64,
            journal_bytes: journal.bytes,
            journal_forces: journal.forces,
            paused: topic.is_paused(&self.name),
            ready,
            scheduled: backlog.scheduled,
            blocked,
            damaged,
            ..status
        }
    }

    /// Adds the messages that it has not looked at to a number of those that it has. These can have been removed since.
    fn with_unseen(&self, topic: &PartitionState, seen: u64) -> u64 {
        let (next, end) = (self.leases.next(), topic.log.expected_stable());
        let counts = topic.log.message_counts();
        let all = seen + counts.between(next..end);
        all.min(counts.between(self.leases.floor()..end.max(next)))
    }

    pub(in crate::partition) fn contents(&self, cx: &Context, topic: &PartitionState) -> QueueContents {
        let backlog = self.leases.backlog.counts(&cx.io, topic.log.start());
        cx.io.spend(meter::TOPIC);
        QueueContents {
            name: self.full_name.clone(),
            letters_producer: dead_letters::producer(&self.journal),
            created_ms: self.toml.created_ms,
            undelivered: self.with_unseen(topic, backlog.ready + backlog.blocked)
                + topic.log.held_back(self.leases.next()),
        }
    }

    /// The status with the fields that take a look at each running job.
    pub(in crate::partition) fn detailed_status(&self, cx: &Context, topic: &PartitionState) -> QueueStatus {
        let mut status = self.status(cx, topic);
        cx.io.spend(status.reserved * meter::ENTRY);
        status.dead_letters = self.leases.died();
        status.details = JobCounts {
            done: self.done.count(),
            failing: self.leases.failing(),
            hung: self.leases.still_running.told().count() as u64,
            stuck_workers: self.leases.still_running.stuck_workers(),
            limited_by: self.reached_limit(cx.now()).filter(|_| status.ready > 0 && !status.paused),
        };
        for run in self.leases.running(cx.now()) {
            status.longest_ms = status.longest_ms.max(run.ms);
            status.slow += u64::from(run.is_slow);
        }
        status
    }

    /// `filter`: only messages that were not delivered for so many milliseconds, and that this consumer has.
    pub(in crate::partition) fn pending(
        &mut self,
        cx: &Context,
        op: &Operation,
        (from, max): (Offset, u64),
        filter: (u64, Option<&Consumer>),
    ) -> Vec<PendingStatus> {
        cx.io.spend(self.leases.pending() * meter::ENTRY);
        if let (_, Some(consumer)) = filter {
            self.take_up_by_name(consumer);
        }
        let render_consumer = |consumer: &Consumer| {
            let (connection, mut name) = self.render_consumer(consumer);
            if op.is_for_streams {
                op.caller.shorten(&mut name);
            }
            (connection, name)
        };
        let wants_run_times = op.caller.usage().wants_run_times;
        let jobs = self.leases.list(from, filter, cx.now(), render_consumer).take(max as usize);
        jobs.map(|job| PendingStatus { run: job.run.filter(|_| wants_run_times), ..job }).collect()
    }

    pub(in crate::partition) fn consumers(&self, cx: &Context, op: &Operation) -> Vec<ConsumerStatus> {
        cx.io.spend(self.leases.pending() * meter::ENTRY);
        let mut list = self.leases.consumers(cx.now(), |consumer| self.render_consumer(consumer));
        if op.is_for_streams {
            list = self.members.complete(cx.now(), list);
            list.iter_mut().for_each(|consumer| op.caller.shorten(&mut consumer.name));
        } else if op.caller.usage().wants_run_times {
            list.extend(self.idle_consumers(cx));
        }
        if op.caller.usage().wants_job_details && !op.is_for_streams {
            self.add_hung_jobs(&mut list);
        }
        list
    }

    fn add_hung_jobs(&self, consumers: &mut [ConsumerStatus]) {
        let mut hung: OrderedMap<(u64, String), (u64, bool)> = OrderedMap::new();
        for (connection, mark) in self.leases.still_running.told() {
            if let Some(caller) = self.callers.get(&connection) {
                let (count, is_stuck) = hung.entry(self.render_consumer(&caller.consumer())).or_default();
                (*count, *is_stuck) = (*count + 1, *is_stuck || mark.fills_worker);
            }
        }
        for consumer in consumers {
            let rendered = (consumer.connection, consumer.name.clone());
            (consumer.hung, consumer.is_stuck) = hung.remove(&rendered).unwrap_or_default();
        }
    }

    pub(in crate::partition) fn done_jobs(&self, cx: &Context, max: u64) -> Vec<DoneJob> {
        let jobs = Vec::from_iter(self.done.newest_first().take(max.try_into().unwrap_or(usize::MAX)).cloned());
        cx.io.spend(jobs.len() as u64 * meter::ENTRY);
        jobs
    }

    /// Those that are connected and have no job: workers, and consumers that had one.
    fn idle_consumers(&self, cx: &Context) -> Vec<ConsumerStatus> {
        cx.io.spend(self.callers.len() as u64 * meter::ENTRY);
        let mut idle = Vec::new();
        for consumer in OrderedSet::from_iter(self.callers.values().map(Caller::consumer)) {
            if self.leases.reserved_by(&consumer) == 0 {
                let (connection, name) = self.render_consumer(&consumer);
                idle.push(ConsumerStatus { name, connection, ..ConsumerStatus::default() });
            }
        }
        idle
    }

    /// A consumer as lists show it: the number of its connection, or 0, and its address or name.
    pub(super) fn render_consumer(&self, consumer: &Consumer) -> (u64, String) {
        let connection = if let Consumer::Connection(id) = consumer { id.0 } else { 0 };
        (connection, String::from(&*self.name_of(consumer)))
    }

    pub(super) fn name_of(&self, consumer: &Consumer) -> Rc<str> {
        match consumer {
            Consumer::Connection(id) => self.callers.get(id).map(Caller::shown_name).unwrap_or_default(),
            Consumer::Named(name) => name.clone(),
            Consumer::Absent(_) => ABSENT.into(),
        }
    }
}
