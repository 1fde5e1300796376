//! A queue's part in progress and results (P31): PROGRESS, what a confirmation is to store, and the wait for the end of
//! a job. `broker/results/` stores and finds the results.

use super::Queue;
use crate::api::{ConfirmedResult, Reply, ResultSource};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::job_result::{JobResult, RESULT_BYTES_MAX};
use crate::format::layout;
use crate::io::LogKey;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Wait, WakeCondition};
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// What a confirmation is to store.
pub(crate) struct KeptResults {
    pub(crate) journal: LogKey,
    pub(crate) keep_ms: u64,
    /// One for each job that it will confirm.
    pub(crate) results: Vec<JobResult>,
}

impl Queue {
    /// `None`: it keeps no results.
    pub(super) fn result_source(&self) -> Option<ResultSource> {
        let keep_ms = self.settings.keep_results_ms()?;
        Some(ResultSource { queue_id: self.id(), keep_ms })
    }

    /// The results for a CONFIRM that has not run yet. The inner error is what it has to wait for. A result that is too
    /// large makes its job a dead letter. `None`: the queue keeps no results.
    #[inline]
    pub(in crate::partition) fn results_of(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        (offsets, any): (&[u64], bool),
        result: Option<&ConfirmedResult>,
    ) -> Option<Result<Result<KeptResults, HandlerOutcome>, RequestError>> {
        let source = self.result_source()?;
        let mut jobs = Vec::from_iter(offsets.iter().copied().map(Offset));
        jobs.sort_unstable();
        jobs.dedup();
        if any {
            jobs.retain(|job| self.leases().is_unconfirmed(*job));
        } else if let Err(error) = self.check_reserved(op, &jobs, "nothing was confirmed") {
            return Some(Err(error));
        }
        let value = match (result, jobs.first()) {
            // A dead letter can't become one again, so it is confirmed without the result.
            (Some(ConfirmedResult::TooLarge), _) if layout::is_of_dead_letters(&topic.name) => return None,
            (Some(ConfirmedResult::TooLarge), Some(job)) => {
                return Some(self.fail_for_result(cx, topic, *job).map(Err));
            }
            (Some(ConfirmedResult::Value(value)), _) => value.clone(),
            _ => Bytes::new(),
        };
        let unread = Vec::from_iter(jobs.iter().copied().filter(|job| self.running.id(*job).is_none()));
        if !unread.is_empty() {
            if !self.running.is_reading() {
                self.running.read_ids(cx, &topic.log, unread);
            }
            return Some(Ok(Err(HandlerOutcome::wait([WakeCondition::Reads(self.key())]))));
        }
        cx.io.spend(jobs.len() as u64 * meter::REQUEST);
        let results = jobs.iter().map(|job| self.result_of(cx, topic, source, *job, value.clone())).collect();
        Some(Ok(Ok(KeptResults { journal: self.key(), keep_ms: source.keep_ms, results })))
    }

    fn result_of(
        &self,
        cx: &Context,
        topic: &PartitionState,
        source: ResultSource,
        job: Offset,
        value: Bytes,
    ) -> JobResult {
        let run = self.leases().last_run(job).expect("it is pending");
        JobResult {
            queue: self.name.unescaped(),
            queue_id: source.queue_id,
            partition: topic.part.as_ref().map_or(0, |part| part.index),
            offset: job.0,
            id_text: self.running.id(job).cloned().flatten(),
            at_ms: cx.io.now().wall_ms,
            deliveries: run.deliveries,
            worker: run.consumer.as_ref().map_or_else(String::new, |consumer| self.callers.render(consumer).1),
            ran_ms: run.ran_ms(cx.now()),
            value,
        }
    }

    /// A retry would only repeat the work. Returns what to wait for, or else fails with the error for the worker.
    fn fail_for_result(&mut self, cx: &mut Context, topic: &PartitionState, job: Offset) -> HandlerResult {
        let error = format!("its result is too large (over {} KiB, or for one request)", RESULT_BYTES_MAX >> 10);
        if let Err(wait) = self.record_rejection(cx, job, &error)? {
            return Ok(wait);
        }
        self.advance(cx, topic);
        let message =
            format!("job {job} is a dead letter now, because {error}; store it elsewhere, and return its name");
        Err(RequestError::new(ErrorKind::ResultTooLarge, message))
    }

    /// PROGRESS. Any consumer may send it, because a job's command or web application does not have the lease.
    pub(in crate::partition) fn set_progress(&mut self, cx: &Context, job: Offset, text: &str) -> HandlerResult {
        if self.leases().holder(job).is_none() {
            let message = format!("job {job} is not running in work queue {}, so it has no progress", self.name);
            return Err(RequestError::new(Code::NotReserved, message));
        }
        cx.memory.check(MemoryCategory::State)?;
        self.running.set_progress(self.ledger.leases(), job, text);
        Ok(HandlerOutcome::Done(Reply::Done))
    }

    /// Waits until the job is confirmed or a dead letter, or for so long. No other end wakes the operation.
    pub(in crate::partition) fn await_end(
        &mut self,
        cx: &Context,
        topic: &PartitionState,
        job: Offset,
        wait_ms: u64,
    ) -> HandlerOutcome {
        if !self.owes(topic, job) {
            return HandlerOutcome::Done(Reply::Done);
        }
        let deadline = cx.now().after_ms(wait_ms);
        self.watched_until = self.watched_until.max(deadline);
        let causes = [WakeCondition::JobEnd(self.key(), job)].into();
        HandlerOutcome::Wait(Wait { causes, deadline: Some(deadline), request: None })
    }

    /// These jobs are confirmed, or dead letters.
    #[inline]
    pub(super) fn jobs_ended(&mut self, cx: &mut Context, jobs: &[Offset]) {
        for job in jobs {
            self.running.remove(*job);
            if cx.now() < self.watched_until {
                cx.notify(Notice::Wake(WakeCondition::JobEnd(self.key(), *job)));
            }
        }
    }
}
