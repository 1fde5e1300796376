//! What a queue does for a consumer with a name, and for a connection that has sent `WORKER` with a token: its leases
//! outlast a restart, and its worker does not get a job that it still runs (P15).
//!
//! The record of a reservation names the holder, and is written before the reply. It is not forced.
//!
//! | if the broker ends | the start finds | and the job |
//! |---|---|---|
//! | before that record is written, or a power loss takes it | no lease | is delivered again |
//! | after it | the lease | waits for its holder, for one lease |
//! | after the lease has ended, and before the record of that is written | the lease | waits in vain, for one lease |
//!
//! A later delivery comes later in the journal, so no start finds a lease beside a newer one.

use super::Queue;
use super::ledger::lease_table::EndedLease;
use super::still_running::{BUSY_MS_MAX, BusyMark, NOTICE_MS};
use crate::api::Reply;
use crate::context::Context;
use crate::effect::ConnectionId;
use crate::error::{Code, RequestError};
use crate::format::journal::{self, Reason};
use crate::format::kept_lease::{Holder, KeptLease};
use crate::operation::{Caller, Consumer, HandlerResult, Operation, Outcome};
use crate::partition::topic::PartitionState;
use crate::units::Offset;

impl Queue {
    /// From now on it learns of the end of this connection, and lists it.
    #[inline]
    pub(super) fn note_caller(&mut self, caller: &Caller) {
        caller.usage().queues.insert(self.key());
        self.callers.insert(caller.connection(), caller.clone());
    }

    /// The number of the worker that a connection belongs to, if the queue knows that connection.
    pub(super) fn worker_of(&self, connection: ConnectionId) -> Option<u64> {
        self.callers.get(&connection)?.usage().worker
    }

    /// What the journal is to keep of a lease that the caller gets.
    #[inline]
    pub(super) fn kept_lease(caller: &Caller, lease_ms: u64) -> Option<KeptLease> {
        caller.holder().map(|holder| KeptLease::new(holder, lease_ms))
    }

    /// Gives a consumer with a name all jobs that it had before a restart. The journal has only a hash of that name, so
    /// lists and limits can't count them as its own before a request has named it.
    #[inline]
    pub(super) fn take_up_by_name(&mut self, consumer: &Consumer) {
        if let Consumer::Named(name) = consumer
            && self.leases.has_absent_holders()
        {
            let holder = Holder::named(name);
            for job in self.leases.jobs_of(&Consumer::Absent(holder)) {
                self.leases.take_up(job, holder, consumer.clone());
            }
        }
    }

    /// Gives the caller those of these jobs that it had before a restart, or on a connection whose end is not known.
    #[cold]
    pub(super) fn take_up(&mut self, caller: &Caller, jobs: &[Offset]) {
        let Some(holder) = caller.holder() else { return };
        for job in jobs {
            if self.leases.take_up(*job, holder, caller.consumer()) {
                self.note_caller(caller);
            }
        }
    }

    /// Records the end of the leases that a start would have kept. Their workers may not know of it yet.
    #[cold]
    pub(super) fn record_ended_leases(&mut self, cx: &mut Context) {
        for EndedLease { offset, consumer, may_still_run, has_timed_out } in self.leases.take_ended_leases() {
            let caller = match &consumer {
                Consumer::Connection(id) => self.callers.get(id),
                named => self.callers.values().find(|caller| caller.consumer() == *named),
            };
            if let Some(worker) = caller.and_then(|caller| caller.usage().worker).filter(|_| may_still_run) {
                let mark =
                    BusyMark { until: cx.now().after_ms(NOTICE_MS), has_timed_out, told_by: None, fills_worker: false };
                self.leases.still_running.set(worker, offset, mark);
            }
            if let Some(due_ms) = self.leases.stored_due_ms(offset, cx.io.now()).filter(|_| self.is_open(cx)) {
                self.journal.push(journal::encode_abort(offset.0, due_ms), None);
            }
        }
        self.journal.flush(cx, &self.leases);
    }

    /// BUSY: the caller's worker runs this job without a lease, and must not get it for so long.
    pub(in crate::partition) fn mark_busy(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        job: Offset,
        (for_ms, fills_worker): (u64, bool),
    ) -> HandlerResult {
        let Some(worker) = op.caller.usage().worker else {
            let message = "this connection belongs to no worker; send ENABLE worker=<number> first";
            return Err(RequestError::new(Code::BadRequest, message));
        };
        self.note_caller(&op.caller);
        if for_ms == 0 {
            self.leases.still_running.remove(worker, job);
        } else {
            // After a restart the worker can have got the job once more. That delivery has not failed.
            if self.leases.holder(job) == Some(&op.caller.consumer()) {
                self.leases.give_back(job, cx.now(), Reason::Restarted, self.deliveries_max(topic));
            }
            let (until, told_by) = (cx.now().after_ms(for_ms.min(BUSY_MS_MAX)), Some(op.id.connection));
            self.leases.still_running.set(worker, job, BusyMark { until, has_timed_out: false, told_by, fills_worker });
        }
        self.advance(cx, topic);
        Ok(Outcome::Done(Reply::Done))
    }
}
