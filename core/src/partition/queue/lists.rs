//! QUEUES, PENDING, WAITING, CONSUMERS, DONE and BACKLOGS: what a queue tells of its jobs and its workers.

use super::{Queue, dead_letters};
use crate::api::{
    ConsumerStatus, DeadLetterIds, DoneJob, JobCounts, JobInQueue, JobStage, KeyBacklog, KeyWait, PendingStatus,
    QueueContents, QueueProgress, QueueStatus, WaitingKind, WaitingState,
};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::cancellations::Cancellations;
use crate::operation::{Caller, Consumer, Operation, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// Packing spares so many messages of the backlog one by one, and everything after them. All clients wait for the list.
const PACKED_AROUND_MAX: usize = 100_000;

impl Queue {
    pub(in crate::partition) fn status(&self, cx: &Context, topic: &PartitionState) -> QueueStatus {
        let (journal, backlog) = (self.log().status(), self.leases().backlog().counts(&cx.io, topic.log.start()));
        let status = self.leases().status(cx.now(), topic.log.start());
        let (mut ready, mut blocked, mut damaged) = (status.ready + backlog.ready, backlog.blocked, status.damaged);
        let damaged_parked = self.look_ahead.damaged_parked(topic, &self.ledger);
        let of_parked = if self.leases().backlog().rules().runs_one_at_a_time() { &mut blocked } else { &mut ready };
        (*of_parked, damaged) = (*of_parked - damaged_parked, damaged + damaged_parked);
        if let Some(damage) = self.look_ahead.blocking_damage(topic, self.leases()) {
            damaged += damage.end.0 - damage.start.0;
            blocked += topic.log.message_counts().between(damage.end..topic.log.expected_stable().max(damage.end));
        } else {
            ready = self.with_unseen(topic, ready);
        }
        QueueStatus {
            group: self.name.escaped().into(),
            waiting: topic.waiters.count(&WakeCondition::Message(self.key())) as u64,
            journal_bytes: journal.bytes,
            journal_forces: journal.forces,
            paused: self.is_paused(topic),
            ready,
            scheduled: backlog.scheduled,
            blocked,
            damaged,
            ..status
        }
    }

    /// Adds the messages that it has not looked at to a number of those that it has. These can have been removed since.
    fn with_unseen(&self, topic: &PartitionState, seen: u64) -> u64 {
        let (next, end) = (self.leases().next(), topic.log.expected_stable());
        let counts = topic.log.message_counts();
        let all = seen + counts.between(next..end);
        all.min(counts.between(self.leases().floor()..end.max(next)))
    }

    pub(in crate::partition) fn contents(&self, cx: &Context, topic: &PartitionState) -> QueueContents {
        let backlog = self.leases().backlog().counts(&cx.io, topic.log.start());
        cx.io.spend(meter::TOPIC);
        QueueContents {
            name: self.name.escaped().into(),
            letters_producer: dead_letters::producer(&self.ledger),
            created_ms: self.toml().created_ms,
            undelivered: self.with_unseen(topic, backlog.ready + backlog.blocked)
                + topic.log.held_back(self.leases().next()),
        }
    }

    /// The status with the fields that take a look at each running job.
    pub(in crate::partition) fn detailed_status(&self, cx: &Context, topic: &PartitionState) -> QueueStatus {
        let mut status = self.status(cx, topic);
        cx.io.spend(status.reserved * meter::ENTRY);
        status.dead_letters = self.leases().died();
        let limit_of_keys = || self.leases().backlog().turns()?.limit_of_all(cx.now());
        status.details = JobCounts {
            done: self.done.count(),
            failing: self.leases().failing(),
            hung: self.leases().still_running().told().count() as u64,
            stuck_workers: self.leases().still_running().stuck_workers(),
            keys: self.leases().backlog().waiting_keys(),
            replaced: self.ledger.replaced(),
            dropped_results: self.done.dropped_results(),
            limited_by: self
                .limits
                .reached_limit(self.load(), cx.now())
                .or_else(limit_of_keys)
                .filter(|_| status.ready > 0 && !status.paused),
        };
        for run in self.leases().running(cx.now()) {
            status.longest_ms = status.longest_ms.max(run.ms);
            status.slow += u64::from(run.is_slow);
        }
        status
    }

    pub(in crate::partition) fn share_progress(&self, cx: &Context, topic: &PartitionState) -> QueueProgress {
        let status = self.status(cx, topic);
        QueueProgress {
            log: topic.full_name().into(),
            start: topic.log.skip_hidden(self.leases().floor().max(topic.log.start())).0,
            lag: status.ready
                + status.reserved
                + status.delayed
                + status.blocked
                + topic.log.held_back(self.leases().next()),
            leader_epoch: topic.log.storage().leader_epoch(),
            has_consumers: status.reserved + status.waiting > 0,
        }
    }

    // ---- jobs ----

    /// `filter`: only messages that were not delivered for so many milliseconds, and that this consumer has.
    pub(in crate::partition) fn pending(
        &mut self,
        cx: &Context,
        op: &Operation,
        (from, max): (Offset, u64),
        filter: (u64, Option<&Consumer>),
    ) -> Vec<PendingStatus> {
        cx.io.spend(self.leases().pending() * meter::ENTRY);
        if let (_, Some(consumer)) = filter {
            self.ledger.leases_mut().take_up_by_name(consumer);
        }
        let render_consumer = |consumer: &Consumer| {
            let (connection, mut name) = self.callers.render(consumer);
            if op.has_stream_rules {
                op.caller.shorten(&mut name);
            }
            (connection, name)
        };
        let wants_run_times = op.caller.usage().wants_run_times;
        let jobs = self.leases().list(from, filter, cx.now(), render_consumer).take(max as usize);
        jobs.map(|job| PendingStatus { run: job.run.filter(|_| wants_run_times), ..job }).collect()
    }

    /// Lists messages that were never delivered. Also returns the offsets that the queue has not looked at.
    pub(in crate::partition) fn waiting(
        &self,
        cx: &Context,
        topic: &PartitionState,
        kind: WaitingKind,
        (from, max): (Offset, u64),
    ) -> (Vec<(u64, WaitingState)>, Range<Offset>) {
        let (backlog, now_ms, start) = (self.leases().backlog(), cx.io.now().wall_ms, topic.log.start());
        let states = backlog.states(from.max(start), now_ms, kind != WaitingKind::Scheduled);
        let seen =
            states.inspect(|_| _ = cx.io.spend(meter::ENTRY)).filter_map(|(offset, state)| Some((offset, state?)));
        let is_meant = |(_, state): &(u64, WaitingState)| {
            kind == WaitingKind::All
                || (kind == WaitingKind::Scheduled) == matches!(state, WaitingState::Scheduled { .. })
        };
        let end = if kind == WaitingKind::Scheduled { Offset(0) } else { topic.log.stable() };
        (seen.filter(is_meant).take(max as usize).collect(), from.max(start).max(self.leases().next())..end)
    }

    pub(in crate::partition) fn done_jobs(&self, cx: &Context, max: u64) -> Vec<DoneJob> {
        let jobs = Vec::from_iter(self.done.newest_first().take(max.try_into().unwrap_or(usize::MAX)).cloned());
        cx.io.spend(jobs.len() as u64 * meter::ENTRY);
        jobs
    }

    /// What it knows of one job.
    pub(in crate::partition) fn locate(&self, cx: &Context, topic: &PartitionState, job: Offset) -> JobInQueue {
        let (backlog, cancellations) = (self.leases().backlog(), self.leases().cancellations());
        let waiting = backlog.state(job, cx.io.now().wall_ms);
        let pending = self.leases().list(job, (0, None), cx.now(), |consumer| self.callers.render(consumer)).next();
        let is_cancelled = cancellations.contains(job.0);
        let stage = match (pending.filter(|pending| pending.offset == job.0), waiting) {
            // It may be in the reply of a RESERVE that has not seen its headers yet.
            (Some(_), _) if self.leases().may_be_deferred(job) && !is_cancelled => JobStage::Unseen,
            (Some(pending), _) if !is_cancelled => JobStage::Pending(pending),
            (_, Some(WaitingState::Scheduled { at_ms })) => JobStage::Scheduled { at_ms },
            (_, Some(WaitingState::Blocked)) => {
                JobStage::Blocked { behind: backlog.first_of_key(backlog.key_of(job)).map(|it| it.0) }
            }
            (_, Some(WaitingState::Ready)) => JobStage::Ready,
            _ if job >= self.leases().next() && !is_cancelled => JobStage::Unseen,
            _ if job.0 < self.toml().begins && !is_cancelled => JobStage::Skipped,
            _ if backlog.index().notes().replaced.contains(job.0) => JobStage::Replaced,
            _ if let Some(done) = self.done.newest_first().find(|done| done.offset == job.0) => {
                JobStage::Done(done.clone())
            }
            _ => {
                let since_ms = self.toml().created_ms;
                let producer = dead_letters::producer(&self.ledger);
                let is_in_doubt = job.0 < cancellations.forgotten_below || cancellations.skipped.contains(&job.0);
                JobStage::Finished {
                    is_cancelled: (is_cancelled || !is_in_doubt).then_some(is_cancelled),
                    letters: self.leases().letters_to_search(job).map(|stored| DeadLetterIds {
                        producer,
                        stored,
                        since_ms,
                    }),
                }
            }
        };
        JobInQueue {
            queue: self.name.escaped().into(),
            stage,
            is_paused: self.is_paused(topic),
            progress: self.running.progress(job).filter(|_| self.leases().holder(job).is_some()),
            results: self.result_source(),
        }
    }

    // ---- keys ----

    /// What holds back the due jobs of the key with this hash.
    pub(in crate::partition) fn wait_of_key(&self, cx: &Context, key: u64) -> KeyWait {
        let backlog = self.leases().backlog();
        let of_key = backlog.turns().and_then(|turns| turns.reached_limit(key, cx.now()));
        KeyWait {
            behind: backlog.first_of_key(key).map(|first| first.0),
            limited_by: of_key.or_else(|| self.limits.reached_limit(self.load(), cx.now())),
        }
    }

    /// The keys with the most due jobs, the largest first.
    pub(in crate::partition) fn key_backlogs(&self, cx: &Context, max: u64) -> Result<Vec<KeyBacklog>, RequestError> {
        if !self.leases().backlog().rules().reads_keys() {
            let message = format!("work queue {} does not read the keys of its jobs; set fair=yes", self.name);
            return Err(RequestError::new(Code::BadRequest, message));
        }
        cx.io.spend(self.leases().held() * meter::ENTRY);
        let running = self.leases().running_by_key();
        let mut backlogs = self.leases().backlog().largest(&cx.io, max, cx.now());
        for backlog in &mut backlogs {
            backlog.running = running.get(&backlog.hash).copied().unwrap_or(0);
        }
        Ok(backlogs)
    }

    // ---- consumers ----

    pub(in crate::partition) fn consumers(&self, cx: &Context, op: &Operation) -> Vec<ConsumerStatus> {
        cx.io.spend(self.leases().pending() * meter::ENTRY);
        let mut list = self.leases().consumers(cx.now(), |consumer| self.callers.render(consumer));
        if op.has_stream_rules {
            list = self.members.complete(cx.now(), list);
            list.iter_mut().for_each(|consumer| op.caller.shorten(&mut consumer.name));
        } else if op.caller.usage().wants_run_times {
            list.extend(self.idle_consumers(cx));
        }
        if op.caller.usage().wants_job_details && !op.has_stream_rules {
            self.add_hung_jobs(&mut list);
        }
        list
    }

    fn add_hung_jobs(&self, consumers: &mut [ConsumerStatus]) {
        let mut hung: OrderedMap<(u64, String), (u64, bool)> = OrderedMap::new();
        for (connection, mark) in self.leases().still_running().told() {
            if let Some(caller) = self.callers.get(connection) {
                let (count, is_stuck) = hung.entry(self.callers.render(&caller.consumer())).or_default();
                (*count, *is_stuck) = (*count + 1, *is_stuck || mark.fills_worker);
            }
        }
        for consumer in consumers {
            let rendered = (consumer.connection, consumer.name.clone());
            (consumer.hung, consumer.is_stuck) = hung.remove(&rendered).unwrap_or_default();
        }
    }

    /// Those that are connected and have no job: workers, and consumers that had one.
    fn idle_consumers(&self, cx: &Context) -> Vec<ConsumerStatus> {
        cx.io.spend(self.callers.len() as u64 * meter::ENTRY);
        let mut idle = Vec::new();
        for consumer in OrderedSet::from_iter(self.callers.iter().map(Caller::consumer)) {
            if self.leases().reserved_by(&consumer) == 0 {
                let (connection, name) = self.callers.render(&consumer);
                idle.push(ConsumerStatus { name, connection, ..ConsumerStatus::default() });
            }
        }
        idle
    }

    /// Lists the consumer of this name from now on, or no longer. Returns whether it was listed.
    pub(in crate::partition) fn set_member(&mut self, cx: &Context, op: &Operation, name: &str, is_one: bool) -> bool {
        let name = op.caller.full_name(name);
        self.ledger.leases_mut().take_up_by_name(&Consumer::Named(name.clone()));
        let was_one = self.members.has(&name) || self.leases().reserved_by(&Consumer::Named(name.clone())) > 0;
        match is_one {
            true if was_one => {}
            true => self.members.see(cx, name),
            false => self.members.forget(&name),
        }
        was_one
    }

    // ---- what retention, packing and the ids of jobs ask ----

    /// Whether it has still to deliver this job, or to get its confirmation.
    pub(in crate::partition) fn owes(&self, topic: &PartitionState, job: Offset) -> bool {
        let is_waiting = job >= self.leases().next()
            || self.leases().is_pending(job)
            || self.leases().backlog().index().has_any(job.0..job.0 + 1);
        let is_stored = (topic.log.start()..topic.log.next()).contains(&job);
        self.leases().is_taken(job) || (is_waiting && is_stored && !self.leases().cancellations().contains(job.0))
    }

    /// How many of these messages it has not finished. They may just have been removed from the log.
    pub(in crate::partition) fn unfinished_in(&self, topic: &PartitionState, range: Range<Offset>) -> u64 {
        if self.leases().floor() >= range.end {
            return 0;
        }
        let pending = self.leases().offsets().take_while(|job| *job < range.end).filter(|job| *job >= range.start);
        let backlog =
            self.leases().backlog().index().from(range.start.0).take_while(|entry| entry.offset < range.end.0);
        let counts = topic.log.message_counts().including_removed_from(range.start);
        let unseen = counts.between(self.leases().next().max(range.start)..range.end);
        let parked = self.leases().backlog().parked().count_in(range.start.0..range.end.0);
        (pending.count() + backlog.filter(|entry| !entry.is_taken()).count()) as u64 + parked + unseen
    }

    /// Whether none of these jobs can be delivered any more.
    pub(in crate::partition) fn has_finished(&self, jobs: Range<Offset>) -> bool {
        self.leases().has_finished(jobs)
    }

    /// Whether it has confirmed, cancelled or given up a job from this offset on. It counts what is left of the offsets
    /// that it has passed, so it can say yes for an earlier job, or for an offset without a job.
    pub(in crate::partition) fn may_have_finished(&self, topic: &PartitionState, from: Offset) -> bool {
        let (first, floor) = (Offset(self.toml().begins).max(topic.log.start()), self.leases().floor());
        let backlog = self.leases().backlog();
        let unfinished = self.leases().pending() + backlog.index().len() + backlog.parked().len();
        first.max(from) < floor || (first.max(from) < self.next() && self.next().above(floor) > unfinished)
    }

    /// Adds all messages that are not confirmed, up to the offset that it returns.
    pub(in crate::partition) fn unconfirmed(&self, live: &mut Vec<Offset>) -> Offset {
        let mut backlog = self.leases().backlog().states(Offset(0), 0, true).map(|(offset, _)| Offset(offset));
        live.extend(self.leases().offsets().chain(backlog.by_ref().take(PACKED_AROUND_MAX)));
        self.spare_flow_jobs(backlog.next().unwrap_or(self.next()))
    }

    /// The cancellations that it remembers.
    pub(in crate::partition) fn cancellations(&self) -> &Cancellations {
        self.leases().cancellations()
    }

    /// Whether a client has cancelled all these jobs.
    pub(in crate::partition) fn has_withdrawn(&self, jobs: Range<Offset>) -> bool {
        let cancellations = self.leases().cancellations();
        (jobs.start.0..jobs.end.0)
            .all(|job| job < self.toml().begins || (cancellations.contains(job) && !cancellations.is_retried(job)))
    }
}
