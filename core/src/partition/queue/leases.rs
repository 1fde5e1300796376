//! What can be done with a message that was delivered: CONFIRM, ABORT, RELEASE, REJECT, EXTEND, RENEW, STEAL and
//! BUSY (P15).
//!
//! The reply to a CONFIRM or a REJECT is sent after its record is forced.

use super::Queue;
use super::ledger::{Backoff, LastRun, Ledger};
use super::still_running::{BUSY_MS_MAX, BusyMark};
use crate::api::{DoneJob, Level, Reply};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::frame::Kind;
use crate::format::journal::Reason;
use crate::format::layout;
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::operation::{Caller, Consumer, HandlerOutcome, HandlerResult, Operation, Output, ReplyAt, WakeCondition};
use crate::ordered::OrderedSet;
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// On a queue with neither `retry-ms` nor `max-deliveries`, a job that is given back without a delay still waits from
/// this delivery on. Otherwise one that always fails would take a worker and the disk for itself.
const SPIN_DELIVERIES: u32 = 10;
const SPIN_BACKOFF: Backoff = Backoff { first_ms: 100, longest_ms: 60_000 };

/// A CONFIRM in a transaction that was checked.
pub(crate) struct Confirmation {
    pub(crate) journal: LogHandle,
    pub(crate) record: Vec<u8>,
    offsets: Vec<Offset>,
    /// The transaction stores the results of its jobs.
    pub(crate) has_results: bool,
}

impl Queue {
    /// `any`: whoever has the messages; those that are not pending are left out.
    pub(in crate::partition) fn confirm(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        mut offsets: Vec<Offset>,
        any: bool,
        level: Option<Level>,
    ) -> HandlerResult {
        let confirmed = |count| Reply::Confirmed { count, level: level.map(|_| Level::Durable) };
        offsets.sort_unstable();
        offsets.dedup();
        if any {
            offsets.retain(|offset| self.leases().is_unconfirmed(*offset));
            // The earlier confirmation may not be replicated yet.
            if offsets.is_empty() && cx.awaits_replication(level) {
                cx.answer_at(level, ReplyAt::confirmed(op.id, 0));
                return Ok(HandlerOutcome::Pending);
            }
            if offsets.is_empty() {
                return Ok(HandlerOutcome::Done(confirmed(0)));
            }
        } else {
            self.check_reserved(op, &offsets, "nothing was confirmed")?;
        }
        let at = match self.ledger.append_confirmation(cx, &offsets) {
            JournalAppend::At(at) => at,
            JournalAppend::Later => return Ok(self.ledger.wait_for_space(cx)),
            JournalAppend::Full => return Err(self.no_space()),
        };
        let count = offsets.len() as u64;
        let answer = if level.unwrap_or(cx.default_level()).definition().needs_copies {
            PendingReply::Confirmed { count, named: level }
        } else {
            cx.outbox.push(op.id, Output::Held(confirmed(count)));
            PendingReply::Held
        };
        self.log().gather(&mut op.caller.usage().batch);
        self.log().wait(Level::Durable, at, op.id, answer);
        self.finish(cx, topic, &offsets, at, self.settings.keep_results_ms().is_some());
        Ok(HandlerOutcome::Pending)
    }

    /// Finishes the messages that the journal confirms at the offset `at`, and lists them as done.
    /// `is_result_dropped`: their results should have been stored with that record.
    pub(super) fn finish(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        offsets: &[Offset],
        at: Offset,
        is_result_dropped: bool,
    ) {
        let (now, at_ms) = (cx.now(), cx.io.now().wall_ms);
        let mut done = self.done.add_batch(&cx.memory);
        let mut named: Option<(Option<Consumer>, Rc<str>)> = None;
        self.ledger.confirm(offsets, at, now, |offset, run| {
            let (ran_ms, LastRun { deliveries, consumer, .. }) = (run.ran_ms(now), run);
            named.take_if(|(before, _)| *before != consumer);
            let (_, worker) = named.get_or_insert_with(|| {
                let worker = consumer.as_ref().map_or_else(Rc::default, |consumer| self.callers.name_of(consumer));
                (consumer, worker)
            });
            done.add(DoneJob {
                offset: offset.0,
                at_ms,
                deliveries,
                ran_ms,
                worker: worker.clone(),
                is_result_dropped,
            });
        });
        drop(done);
        self.flow_jobs.add_confirmed(offsets, at);
        self.jobs_ended(cx, offsets);
        self.wake(cx, topic);
    }

    pub(super) fn no_space(&self) -> RequestError {
        self.no_space_for("the confirmation", "nothing was confirmed")
    }

    pub(super) fn no_space_for(&self, what: &str, consequence: &str) -> RequestError {
        let message = format!("no room to record {what} in work queue {}; {consequence}; try again", self.name);
        RequestError::new(Code::DiskFull, message)
    }

    /// Checks a CONFIRM in a transaction. One that names a message that is done is refused: its results are there. `confirmed` has
    /// what the earlier parts confirm, and gets these messages. The inner error is what it has to wait for.
    pub(in crate::partition) fn check_part(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        (mut offsets, any): (Vec<Offset>, bool),
        confirmed: &mut OrderedSet<(LogKey, Offset)>,
    ) -> Result<Result<Confirmation, WakeCondition>, RequestError> {
        offsets.sort_unstable();
        if !any {
            self.check_reserved(op, &offsets, "it was not confirmed")?;
        }
        offsets.dedup();
        let mut is_done =
            |offset: Offset| !self.leases().is_unconfirmed(offset) || !confirmed.insert((self.key(), offset));
        if let Some(done) = offsets.iter().find(|offset| is_done(**offset)) {
            let message = format!(
                "message {done} is not pending in work queue {}; it is confirmed already, or was never delivered",
                self.name
            );
            return Err(RequestError::new(Code::NotReserved, message));
        }
        if self.ledger.flush_or_wait(cx).is_some() {
            return Ok(Err(WakeCondition::FreeSpace(self.key())));
        }
        if self.ledger.journal().is_behind() {
            return Err(self.no_space());
        }
        let record = Ledger::encode_confirmation(&offsets);
        Ok(Ok(Confirmation { journal: self.log().clone(), record, offsets, has_results: false }))
    }

    /// Carries it out, and returns the number of its messages. There must be room in the journal.
    pub(in crate::partition) fn put_part(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        part: &Confirmation,
    ) -> u64 {
        debug_assert!(
            part.offsets.iter().all(|offset| self.leases().is_unconfirmed(*offset)),
            "no message is confirmed between the check of a transaction and its record (P21)"
        );
        let at = Offset(self.log().put_value(Kind::QueueOperation, &part.record));
        self.finish(cx, topic, &part.offsets, at, !part.has_results && self.settings.keep_results_ms().is_some());
        part.offsets.len() as u64
    }

    pub(in crate::partition) fn abort(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        offset: Offset,
        (delay_ms, error): (Option<u64>, Option<&str>),
    ) -> HandlerResult {
        self.check_may_end_lease(op, offset, "nothing was given back")?;
        if let Some(wait) = self.ledger.flush_or_wait(cx) {
            return Ok(wait);
        }
        let deliveries = self.leases().deliveries(offset);
        let delay_ms = delay_ms.unwrap_or_else(|| match self.leases().backoff().delay_ms(deliveries) {
            0 if deliveries >= SPIN_DELIVERIES && self.settings.deliveries_max(topic).is_none() => {
                SPIN_BACKOFF.delay_ms(1 + deliveries - SPIN_DELIVERIES).min(cx.config.delay_ms_max)
            }
            delay_ms => delay_ms,
        });
        // The error of a dead letter is freed soon.
        let is_last = self.settings.deliveries_max(topic).is_some_and(|max| u64::from(deliveries) >= max);
        if let Some(error) = error.filter(|_| is_last || !cx.memory.is_tight(MemoryCategory::State)) {
            match self.ledger.append_error(cx, offset, error) {
                JournalAppend::At(_) => {}
                // If the record waited, a checkpoint could take its place. That says that the message is dying, but not why.
                JournalAppend::Later => return Ok(self.ledger.wait_for_space(cx)),
                JournalAppend::Full => self.ledger.leases_mut().set_error(offset, error),
            }
        }
        self.ledger.give_back(cx, offset, delay_ms, self.settings.deliveries_max(topic));
        self.advance(cx, topic);
        Ok(HandlerOutcome::Done(Reply::Aborted { offset: offset.0 }))
    }

    /// Gives back a job that its worker could not begin, and takes back the count of that delivery.
    pub(in crate::partition) fn release_job(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        offset: Offset,
        (delay_ms, pauses_key): (u64, bool),
    ) -> HandlerResult {
        if pauses_key && !self.leases().backlog().rules().reads_keys() {
            let message = format!("work queue {} can't pause a key; nothing was given back; set fair=yes", self.name);
            return Err(RequestError::new(Code::BadRequest, message));
        }
        self.check_may_end_lease(op, offset, "nothing was given back")?;
        if let Some(wait) = self.ledger.flush_or_wait(cx) {
            return Ok(wait);
        }
        cx.outbox.push(op.id, Output::Held(Reply::Aborted { offset: offset.0 }));
        self.ledger.release(cx, offset, (delay_ms, pauses_key), op.id);
        self.advance(cx, topic);
        Ok(HandlerOutcome::Pending)
    }

    /// Makes a job a dead letter at once. After a crash before the reply it may be delivered again.
    pub(in crate::partition) fn reject_job(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        offset: Offset,
        error: Option<&str>,
    ) -> HandlerResult {
        if layout::is_of_dead_letters(&topic.name) {
            let message = format!("topic {} has dead letters already; confirm the job to give it up", topic.name);
            return Err(RequestError::new(Code::BadRequest, message));
        }
        self.check_may_end_lease(op, offset, "nothing was rejected")?;
        // Otherwise the letter would have the error of an earlier delivery.
        let at = match self.record_rejection(cx, offset, error.unwrap_or("rejected by its worker"))? {
            Ok(at) => at,
            Err(wait) => return Ok(wait),
        };
        cx.outbox.push(op.id, Output::Held(Reply::Rejected { offset: offset.0 }));
        self.log().wait(Level::Durable, at, op.id, PendingReply::Held);
        self.advance(cx, topic);
        Ok(HandlerOutcome::Pending)
    }

    /// Makes a pending job a dead letter, and returns the offset of that record. The inner error is what the operation
    /// has to wait for.
    pub(super) fn record_rejection(
        &mut self,
        cx: &mut Context,
        offset: Offset,
        error: &str,
    ) -> Result<Result<Offset, HandlerOutcome>, RequestError> {
        self.ledger.flush(cx);
        // A request that has waited for room comes here again. Its record would fill each new segment, for ever.
        let refused = match self.leases().error(offset) == Some(error) {
            true => None,
            false => Some(self.ledger.append_error(cx, offset, error)).filter(|it| !matches!(it, JournalAppend::At(_))),
        };
        match refused.unwrap_or_else(|| self.ledger.reject(cx, offset)) {
            JournalAppend::At(at) => Ok(Ok(at)),
            JournalAppend::Later => Ok(Err(self.ledger.wait_for_space(cx))),
            JournalAppend::Full => Err(self.no_space_for("the failure", "nothing was rejected")),
        }
    }

    pub(in crate::partition) fn extend(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        offset: Offset,
        lease_ms: u64,
    ) -> HandlerResult {
        self.check_reserved(op, &[offset], "its lease was not extended")?;
        // A start must know if the lease has another length now.
        let kept = self.leases().kept_lease_with(offset, lease_ms);
        if kept.is_some()
            && let Some(wait) = self.ledger.flush_or_wait(cx)
        {
            return Ok(wait);
        }
        self.ledger.leases_mut().extend(offset, cx.now(), lease_ms);
        self.advance(cx, topic);
        let reply = Reply::Extended { offset: offset.0 };
        let Some(kept) = kept else { return Ok(HandlerOutcome::Done(reply)) };
        cx.outbox.push(op.id, Output::Held(reply));
        self.ledger.record_leases(cx, &[offset], kept, op.id);
        Ok(HandlerOutcome::Pending)
    }

    /// RENEW: a worker whose event loop is blocked keeps its jobs, also those of a reply that it has not read yet.
    pub(in crate::partition) fn renew(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
    ) -> HandlerResult {
        let Some(holder) = op.caller.holder() else {
            return Err(RequestError::new(Code::BadRequest, "this connection has no token; send WORKER token= first"));
        };
        let mut consumers = OrderedSet::from([op.caller.consumer(), Consumer::Absent(holder)]);
        consumers.extend(self.callers.iter().filter(|other| other.holder() == Some(holder)).map(Caller::consumer));
        let jobs = Vec::from_iter(consumers.iter().flat_map(|consumer| self.leases().jobs_of(consumer)));
        cx.io.spend((self.callers.len() + jobs.len()) as u64 * meter::TOPIC);
        for job in jobs {
            self.ledger.leases_mut().renew(job, cx.now());
        }
        self.advance(cx, topic);
        Ok(HandlerOutcome::Done(Reply::Done))
    }

    /// Lets others reserve a message at once: ends its lease, or its delay.
    pub(in crate::partition) fn steal(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        offset: Offset,
    ) -> HandlerResult {
        if self.leases().holder(offset).is_some() {
            self.ledger.leases_mut().give_back(offset, cx.now(), Reason::Stolen, self.settings.deliveries_max(topic));
        } else if self.leases().is_delayed(offset, cx.now()) {
            if let Some(wait) = self.ledger.flush_or_wait(cx) {
                return Ok(wait);
            }
            self.ledger.end_delay(cx, offset);
        } else {
            let message = format!(
                "offset {offset} is neither reserved nor delayed in work queue {}; its list of pending jobs shows what is",
                self.name
            );
            return Err(RequestError::new(Code::NotReserved, message));
        }
        self.advance(cx, topic);
        Ok(HandlerOutcome::Done(Reply::Stolen { offset: offset.0 }))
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
        self.callers.add(&op.caller);
        if for_ms == 0 {
            self.ledger.leases_mut().still_running_mut().remove(worker, job);
        } else {
            // After a restart the worker can have got the job once more. That delivery has not failed.
            if self.leases().holder(job) == Some(&op.caller.consumer()) {
                let deliveries_max = self.settings.deliveries_max(topic);
                self.ledger.leases_mut().give_back(job, cx.now(), Reason::Restarted, deliveries_max);
            }
            let (until, told_by) = (cx.now().after_ms(for_ms.min(BUSY_MS_MAX)), Some(op.id.connection));
            let mark = BusyMark { until, has_timed_out: false, told_by, fills_worker };
            self.ledger.leases_mut().still_running_mut().set(worker, job, mark);
        }
        self.advance(cx, topic);
        Ok(HandlerOutcome::Done(Reply::Done))
    }

    /// Workers with the same name can't be told apart. So after a lease has run out, its late worker could give back
    /// the job that another one runs by now (P15). A confirmation does no harm: one of them has done the job.
    fn check_may_end_lease(&mut self, op: &Operation, offset: Offset, consequence: &str) -> Result<(), RequestError> {
        self.check_reserved(op, &[offset], consequence)?;
        if !self.leases().follows_expired_lease(offset) || !op.caller.has_shared_name() {
            return Ok(());
        }
        let message = format!(
            "an earlier lease of job {offset} has run out, so another worker without a name may have it now; \
             {consequence}, and it comes again when its lease ends; give each worker its own name in consumer"
        );
        Err(RequestError::new(Code::NotReserved, message))
    }

    /// Fails unless the caller has a lease for each of these messages.
    pub(super) fn check_reserved(
        &mut self,
        op: &Operation,
        offsets: &[Offset],
        consequence: &str,
    ) -> Result<(), RequestError> {
        let consumer = op.caller.consumer();
        if offsets.iter().all(|offset| self.leases().holder(*offset) == Some(&consumer)) {
            return Ok(());
        }
        self.take_up(&op.caller, offsets);
        let mut others = offsets.iter().filter(|offset| self.leases().holder(**offset) != Some(&consumer));
        let Some(first) = others.next() else { return Ok(()) };
        if self.leases().still_running().get(op.caller.usage().worker, *first).is_some_and(|mark| mark.has_timed_out) {
            let message = format!("job {first} has timed out in work queue {}; {consequence}", self.name);
            return Err(RequestError::new(ErrorKind::TimedOut, message));
        }
        let more = match others.count() {
            0 => String::new(),
            count => format!(" (and {count} more)"),
        };
        let message = format!(
            "offset {first}{more} is not reserved by {} in work queue {}; {consequence}; its lease may have run out, \
             or ended with a confirmation, a timeout or a restart",
            consumer.as_sender(),
            self.name
        );
        Err(RequestError::new(Code::NotReserved, message))
    }

    /// Gives the caller those of these jobs that it had before a restart, or on a connection whose end is not known.
    #[cold]
    pub(super) fn take_up(&mut self, caller: &Caller, jobs: &[Offset]) {
        let Some(holder) = caller.holder() else { return };
        for job in jobs {
            if self.ledger.leases_mut().take_up(*job, holder, caller.consumer()) {
                self.callers.add(caller);
            }
        }
    }
}
