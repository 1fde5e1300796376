//! A queue's part in flows (P32): it tells which jobs it has confirmed, and how others have ended. `broker/flows/`
//! knows which of them belong to a flow.

use super::{Queue, dead_letters};
use crate::context::Context;
use crate::format::flow::FlowJobState;
use crate::log::admit::{BROKER, JournalAppend};
use crate::ordered::OrderedMap;
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::vec::Vec;

/// What a queue keeps for flows.
///
/// Invariant: a job from `first` on that was confirmed since that was set is in `confirmed`, until the flows take it.
#[derive(Default)]
pub(super) struct FlowJobs {
    /// The first job whose end no flow has stored yet. Retention and packing spare it and all after it, because a start
    /// takes a finished job for done only if its message is still there.
    first: Option<Offset>,
    /// Each with the offset of its record in the journal.
    confirmed: OrderedMap<Offset, Offset>,
    /// The journal has all cancellations below this offset.
    cancelled_below: Offset,
}

/// What a queue knows of a job of a flow.
pub(crate) enum FlowJobOutcome {
    /// It is unfinished, or a crash could still make it so.
    NoneYet,
    Failed(FlowJobState),
    /// It was confirmed before the start, unless its message was removed.
    Finished,
}

impl FlowJobs {
    #[inline]
    pub(super) fn add_confirmed(&mut self, jobs: &[Offset], record: Offset) {
        if let Some(first) = self.first {
            self.confirmed.extend(jobs.iter().filter(|job| **job >= first).map(|job| (*job, record)));
        }
    }

    pub(super) fn add_cancellation(&mut self, record: Offset) {
        self.cancelled_below = record + 1;
    }
}

impl Queue {
    /// Tells it from all other queues, also in other partitions.
    pub(in crate::partition) fn id(&self) -> u64 {
        dead_letters::producer(&self.ledger)
    }

    pub(in crate::partition) fn debounces(&self) -> bool {
        self.leases().backlog().rules().debounce.is_some()
    }

    /// Lowers the offset below which messages may be removed. On a full disk the flows can't store what would free
    /// them (P11).
    pub(super) fn spare_flow_jobs(&self, removable_below: Offset) -> Offset {
        let first = self.flow_jobs.first.filter(|_| !self.log().storage().disk.is_full());
        first.map_or(removable_below, |first| first.min(removable_below))
    }

    pub(in crate::partition) fn set_first_flow_job(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        first: Option<Offset>,
    ) {
        if core::mem::replace(&mut self.flow_jobs.first, first) == first {
            return;
        }
        if first.is_none() {
            self.flow_jobs.confirmed.clear();
        }
        cx.recount_soon(topic.id());
        topic.log.check_retention(cx);
    }

    /// Cancels those of these jobs that wait now, if the journal has room. Returns them. The offsets are in order.
    pub(in crate::partition) fn cancel_waiting(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        mut jobs: Vec<Offset>,
    ) -> Vec<Offset> {
        jobs.retain(|job| self.leases().can_cancel(*job) && !self.holds.is_held_by_another(BROKER, *job));
        if jobs.is_empty() {
            return jobs;
        }
        let JournalAppend::At(record) = self.ledger.cancel(cx, topic, &jobs) else { return Vec::new() };
        self.flow_jobs.add_cancellation(record);
        self.log().want_durable(cx, record);
        self.wake(cx, topic);
        jobs
    }

    /// Takes the jobs whose confirmations have become durable.
    pub(in crate::partition) fn take_confirmed_jobs(&mut self) -> Vec<Offset> {
        let durable = self.log().durable();
        self.flow_jobs.confirmed.extract_if(|_, record| *record < durable).map(|(job, _)| job).collect()
    }

    pub(in crate::partition) fn outcome_of(&self, topic: &PartitionState, job: Offset) -> FlowJobOutcome {
        let cancellations = self.leases().cancellations();
        let is_dying = self.leases().is_dying(job);
        if self.owes(topic, job) || is_dying || self.flow_jobs.confirmed.contains_key(&job) {
            FlowJobOutcome::NoneYet
        } else if cancellations.is_retried(job.0) {
            FlowJobOutcome::Failed(FlowJobState::DeadLetter)
        } else if cancellations.contains(job.0) && self.log().durable() < self.flow_jobs.cancelled_below {
            FlowJobOutcome::NoneYet
        } else if cancellations.contains(job.0) {
            FlowJobOutcome::Failed(FlowJobState::Cancelled)
        } else if self.leases().backlog().index().notes().replaced.contains(job.0) {
            FlowJobOutcome::Failed(FlowJobState::Replaced)
        } else if job < topic.log.start() || job >= topic.log.next() {
            FlowJobOutcome::Failed(FlowJobState::Removed)
        } else if job.0 < cancellations.forgotten_below {
            FlowJobOutcome::Failed(FlowJobState::Cancelled)
        } else if cancellations.skipped.contains(&job.0) {
            FlowJobOutcome::Failed(FlowJobState::Skipped)
        } else {
            FlowJobOutcome::Finished
        }
    }
}
