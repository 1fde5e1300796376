//! Keeps a job from being given up for the failures of the jobs that come with it (P15).
//!
//! A consumer that dies, runs out of time or gives back a whole batch does not say which job was the cause. So:
//!
//! - Redeliveries come in smaller and smaller batches, and the last one is alone in its reply.
//!   `lease_table.rs` has the sizes.
//! - A *lone job* is also the only one that its worker has, in all partitions. A worker with other jobs gets no more
//!   while a lone job is due, so that this one does not starve. Nor does it get any while it has one.
//!
//! A job that is alone in its reply is a lone job, unless its last delivery ended with an ABORT. That names the job, so
//! ordinary failures don't slow a worker down. Kafka's clients also release jobs that they have not begun.
//!
//! Redis's consumers keep the jobs that have failed, so they would wait for ever. Only the first rule holds for them.

use super::Queue;
use crate::api::Reply;
use crate::budget::meter;
use crate::context::Context;
use crate::format::journal::Reason;
use crate::operation::{Caller, Consumer, Operation, Outcome, WakeCondition};
use crate::partition::topic::PartitionState;
use crate::units::{Instant, Offset};

/// How long a request waits while its worker has to finish jobs. Their confirmations may be queued behind it.
const PAUSE_MS: u64 = 20;
/// The same for a worker with a connection for each job.
const WORKER_PAUSE_MS: u64 = 200;

/// What a worker has. For several partitions the highest counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum WorkerLoad {
    #[default]
    Nothing,
    Jobs,
    LoneJob,
}

impl WorkerLoad {
    /// The outcome of a request for more jobs, if the worker has to finish these first.
    pub(crate) fn pause(self, cx: &Context, op: &Operation, is_lone_job_due: bool, wait_ms: u64) -> Option<Outcome> {
        if self == WorkerLoad::Nothing || (self == WorkerLoad::Jobs && !is_lone_job_due) {
            return None;
        }
        // A second wait would keep the deadline of the first.
        if op.deadline.is_some() {
            return Some(Outcome::Done(Reply::no_messages()));
        }
        let pause_ms = if op.caller.usage().worker.is_some() { WORKER_PAUSE_MS } else { PAUSE_MS };
        Some(Outcome::no_messages(&cx.config, cx.now(), [WakeCondition::Pause], wait_ms.min(pause_ms)))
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
        if !self.leases.has_due(worker, cx.now()) || topic.is_paused(&self.name) {
            return false;
        }
        let reason = self.leases.reason_of_next_if_alone(self.deliveries_max(topic), worker, cx.now());
        reason.is_some_and(|reason| reason != Reason::Aborted || is_for_share_group)
    }

    /// Whether any worker may have a lone job.
    pub(in crate::partition) fn has_lone_jobs(&self) -> bool {
        !self.lone_jobs.is_empty()
    }

    /// What the caller has, with the other connections of its worker. `requested_at`: see `Overdue::is_busy`.
    pub(in crate::partition) fn worker_load(&self, cx: &Context, caller: &Caller, requested_at: Instant) -> WorkerLoad {
        let of = |caller: &Caller| match self.leases.first_of(&caller.consumer()) {
            None if self.leases.overdue.is_busy(&caller.consumer(), requested_at, cx.now()) => WorkerLoad::Jobs,
            None => WorkerLoad::Nothing,
            Some(offset) if self.lone_jobs.contains(&offset) => WorkerLoad::LoneJob,
            Some(_) => WorkerLoad::Jobs,
        };
        let Some(worker) = caller.usage().worker else { return of(caller) };
        cx.io.spend(self.callers.len() as u64 * meter::ENTRY);
        // A job from before the start may run in this worker.
        let may_be_absent = caller.usage().token.is_some() && self.leases.has_absent_holders();
        let least = if may_be_absent { WorkerLoad::Jobs } else { WorkerLoad::Nothing };
        let is_of_worker = |other: &&Caller| {
            other.usage().worker == Some(worker) && other.principal().name() == caller.principal().name()
        };
        self.callers.values().filter(is_of_worker).map(of).fold(of(caller).max(least), WorkerLoad::max)
    }

    /// Whether the next reply has only one job. `own`: the reply with this consumer's own jobs from an offset on.
    pub(in crate::partition) fn delivers_alone(
        &self,
        cx: &Context,
        topic: &PartitionState,
        own: Option<(Consumer, Offset)>,
    ) -> bool {
        match own {
            Some((consumer, from)) => {
                self.leases.is_claimed_alone(&consumer, from.max(topic.log.start()), self.deliveries_max(topic))
            }
            None => self.is_lone_job_due(cx, topic, None, true),
        }
    }
}
