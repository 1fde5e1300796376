//! Keeps a job from being given up for the failures of the jobs that come with it (P15).
//!
//! A consumer that dies, runs out of time or gives back a whole batch does not say which job was the cause. So:
//!
//! - Redeliveries come in smaller and smaller batches, and the last one is alone in its reply.
//!   `ledger/lease_table/job.rs` has the sizes.
//! - A *lone job* is also the only one that its worker has, in all partitions. A worker with other jobs gets no more
//!   while a lone job is due, so that this one does not starve. Nor does it get any while it has one.
//!
//! A job that is alone in its reply is a lone job, unless its last delivery ended with an ABORT. That names the job, so
//! ordinary failures don't slow a worker down. Kafka's clients also release jobs that they have not begun.
//!
//! A lone job whose last worker has died is a *suspect*. A worker with several queues runs it alone among the jobs of
//! all, because it would end those too.
//!
//! Redis's consumers keep the jobs that have failed, so they would wait for ever. Only the first rule holds for them.

use super::Queue;
use super::callers::Callers;
use super::ledger::LeaseTable;
use crate::api::{Reply, Request};
use crate::budget::meter;
use crate::context::Context;
use crate::format::journal::Reason;
use crate::format::names;
use crate::operation::{Caller, Consumer, HandlerOutcome, Operation, WakeCondition};
use crate::ordered::OrderedMap;
use crate::partition::topic::PartitionState;
use crate::partition::{Partition, Partitions};
use crate::units::{Instant, Offset};
use alloc::vec::Vec;

/// How long a request waits while its worker has to finish jobs. Their confirmations may be queued behind it.
const PAUSE_MS: u64 = 20;
/// The pause for a worker with a connection for each job.
const WORKER_PAUSE_MS: u64 = 200;

/// What a worker has. For several partitions the highest counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum WorkerLoad {
    #[default]
    Nothing,
    Jobs,
    LoneJob,
    Suspect,
}

impl WorkerLoad {
    /// The outcome of a request for more jobs, if the worker has to finish these first.
    pub(crate) fn pause(
        self,
        cx: &Context,
        op: &Operation,
        is_lone_job_due: bool,
        wait_ms: u64,
    ) -> Option<HandlerOutcome> {
        if self == WorkerLoad::Nothing || (self == WorkerLoad::Jobs && !is_lone_job_due) {
            return None;
        }
        // A second wait would keep the deadline of the first.
        if op.deadline.is_some() {
            return Some(HandlerOutcome::Done(Reply::no_messages()));
        }
        let pause_ms = if op.caller.usage().worker.is_some() { WORKER_PAUSE_MS } else { PAUSE_MS };
        Some(HandlerOutcome::no_messages(&cx.config, cx.now(), [WakeCondition::Pause], wait_ms.min(pause_ms)))
    }
}

/// The lone jobs of one queue, each with whether it is a suspect.
///
/// Invariant: a job enters the set while a consumer has it, and stays as long as one has it. It may stay longer.
#[derive(Default)]
pub(super) struct LoneJobs(OrderedMap<Offset, bool>);

impl LoneJobs {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, leases: &LeaseTable, job: Offset, is_suspect: bool) {
        debug_assert!(leases.is_taken(job), "only a job that a consumer has is a lone job");
        self.0.insert(job, is_suspect);
    }

    /// Forgets the jobs that no consumer has any more.
    pub(super) fn forget_ended(&mut self, leases: &LeaseTable) {
        self.0.retain(|job, _| leases.is_taken(*job));
    }

    /// What the caller has, with the other connections of its worker. `requested_at`: see `Overdue::is_busy`.
    pub(super) fn worker_load(
        &self,
        cx: &Context,
        leases: &LeaseTable,
        callers: &Callers,
        caller: &Caller,
        requested_at: Instant,
    ) -> WorkerLoad {
        let of = |caller: &Caller| match leases.first_of(&caller.consumer()) {
            None if leases.overdue().is_busy(&caller.consumer(), requested_at, cx.now()) => WorkerLoad::Jobs,
            None => WorkerLoad::Nothing,
            Some(offset) => match self.0.get(&offset) {
                Some(true) => WorkerLoad::Suspect,
                Some(false) => WorkerLoad::LoneJob,
                None => WorkerLoad::Jobs,
            },
        };
        let Some(worker) = caller.usage().worker else { return of(caller) };
        cx.io.spend(callers.len() as u64 * meter::ENTRY);
        // A job from before the start may run in this worker.
        let may_be_absent = caller.usage().token.is_some() && leases.has_absent_holders();
        let least = if may_be_absent { WorkerLoad::Jobs } else { WorkerLoad::Nothing };
        let is_of_worker = |other: &&Caller| {
            other.usage().worker == Some(worker) && other.principal().name() == caller.principal().name()
        };
        callers.iter().filter(is_of_worker).map(of).fold(of(caller).max(least), WorkerLoad::max)
    }
}

impl Queue {
    /// Whether the next delivery to this worker is that of a lone job.
    #[inline]
    pub(in crate::partition) fn is_lone_job_due(
        &self,
        cx: &Context,
        topic: &PartitionState,
        worker: Option<u64>,
        is_for_share_group: bool,
    ) -> bool {
        if !self.leases().has_due(worker, cx.now()) || self.is_paused(topic) {
            return false;
        }
        let reason = self.leases().reason_of_next_if_alone(self.settings.deliveries_max(topic), worker, cx.now());
        reason.is_some_and(|reason| reason != Reason::Aborted || is_for_share_group)
    }

    /// Whether the next delivery to this worker is that of a suspect.
    pub(super) fn is_suspect_due(&self, cx: &Context, topic: &PartitionState, worker: Option<u64>) -> bool {
        self.is_lone_job_due(cx, topic, worker, false)
            && self.leases().reason_of_next_if_alone(self.settings.deliveries_max(topic), worker, cx.now())
                == Some(Reason::Disconnected)
    }

    /// Whether any worker may have a lone job.
    pub(in crate::partition) fn has_lone_jobs(&self) -> bool {
        !self.lone_jobs.is_empty()
    }

    /// See [`LoneJobs::worker_load`].
    pub(in crate::partition) fn worker_load(&self, cx: &Context, caller: &Caller, requested_at: Instant) -> WorkerLoad {
        self.lone_jobs.worker_load(cx, self.leases(), &self.callers, caller, requested_at)
    }

    /// Whether the next reply has only one job. `own`: the reply with this consumer's own jobs from an offset on.
    pub(in crate::partition) fn delivers_alone(
        &self,
        cx: &Context,
        topic: &PartitionState,
        own: Option<(Consumer, Offset)>,
    ) -> bool {
        match own {
            Some((consumer, from)) => self.leases().is_claimed_alone(
                &consumer,
                from.max(topic.log.start()),
                self.settings.deliveries_max(topic),
            ),
            None => self.is_lone_job_due(cx, topic, None, true),
        }
    }
}

impl Partitions {
    /// The outcome of a TAKE with these RESERVEs while a suspect has to run alone among the jobs of all its queues.
    pub(crate) fn pause_for_suspect(
        &self,
        cx: &Context,
        op: &Operation,
        reserves: &[Request],
        wait_ms: u64,
    ) -> Option<HandlerOutcome> {
        let mut logs = Vec::new();
        for reserve in reserves {
            let (topic, queue) = (reserve.topic()?, names::folder(reserve.group()?));
            logs.extend(self.logs_of(topic).into_iter().map(|log| (log, queue.clone())));
        }
        cx.io.spend(logs.len() as u64 * meter::TOPIC);
        let (mut is_due, mut may_run) = (false, false);
        for (log, queue) in &logs {
            is_due |= log.is_suspect_due(cx, queue, &op.caller);
            may_run |= log.has_suspects(queue);
        }
        if !is_due && !may_run {
            return None;
        }
        let mut load = WorkerLoad::Nothing;
        for (log, queue) in &logs {
            load = load.max(log.load_for_other_queues(cx, queue, op));
        }
        load.pause(cx, op, is_due, wait_ms)
    }
}

/// What a TAKE asks of each log. `queue` is the folder of a work queue, which may be missing.
impl Partition {
    /// A suspect that waits for a limit must not hold up the other queues.
    fn is_suspect_due(&self, cx: &Context, queue: &str, caller: &Caller) -> bool {
        let worker = caller.usage().worker;
        self.queues.find(queue).is_some_and(|queue| {
            queue.is_suspect_due(cx, &self.topic, worker) && queue.can_deliver_to(cx, &self.topic, worker)
        })
    }

    fn has_suspects(&self, queue: &str) -> bool {
        self.queues.find(queue).is_some_and(|queue| queue.lone_jobs.0.values().any(|is_suspect| *is_suspect))
    }

    /// What the caller's worker has here. To other queues, only a suspect is more than an ordinary job.
    fn load_for_other_queues(&self, cx: &Context, queue: &str, op: &Operation) -> WorkerLoad {
        match self.queues.find(queue).map(|queue| queue.worker_load(cx, &op.caller, op.received)) {
            Some(WorkerLoad::LoneJob) => WorkerLoad::Jobs,
            load => load.unwrap_or_default(),
        }
    }
}
