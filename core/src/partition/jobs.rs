//! The steps of scripts that concern the work queues of one partition.

use super::Partition;
use crate::api::{ConfirmedResult, JobsCommand, Reply};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::names;
use crate::operation::{Consumer, HandlerOutcome, Operation, Wait, WakeCondition};
use crate::partition::{KeptResults, NotPublished, Publisher};
use crate::units::Offset;
use alloc::format;

/// Dead letters can be stuck, for example on a full disk. A request waits at most so long for them (P22).
const DEAD_LETTERS_WAIT_MS: u64 = 2_000;

impl Partition {
    /// The escaped name of a work queue that has not finished the job at this offset.
    pub(crate) fn queue_that_owes(&self, job: Offset) -> Option<&str> {
        self.queues.by_name().find(|queue| queue.owes(&self.topic, job)).map(|queue| queue.name())
    }

    /// See [`Queue::results_of`](super::queue::Queue::results_of). `None` also if there is no such queue.
    #[inline]
    pub(crate) fn results_of(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        queue: &str,
        jobs: (&[u64], bool),
        result: Option<&ConfirmedResult>,
    ) -> Option<Result<Result<KeptResults, HandlerOutcome>, RequestError>> {
        self.queues.named(queue)?.results_of(cx, &self.topic, op, jobs, result)
    }

    pub(crate) fn run_for_jobs(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        command: &JobsCommand,
    ) -> Result<HandlerOutcome, NotPublished> {
        match command {
            JobsCommand::Republish { publish } => self.append(cx, op, publish, Publisher::Retry),
            JobsCommand::DeliversAlone { queue, own } => {
                let own = own.as_ref().map(|(name, from)| (Consumer::Named(op.caller.full_name(name)), Offset(*from)));
                let (queue, topic) = self.queue(&names::folder(queue))?;
                Ok(HandlerOutcome::Done(Reply::DeliversAlone(queue.delivers_alone(cx, topic, own))))
            }
            JobsCommand::Outranks { .. } if self.priority().is_none() => {
                Ok(HandlerOutcome::Done(Reply::Outranks(None)))
            }
            JobsCommand::Outranks { queue } => {
                let queue = &*names::folder(queue);
                let has_job = self.has_job(cx, queue);
                let search = self.search_for_jobs(queue).filter(|_| !has_job);
                Ok(search.map_or(HandlerOutcome::Done(Reply::Outranks(Some(has_job))), |cause| {
                    HandlerOutcome::wait([cause])
                }))
            }
            JobsCommand::AwaitDeadLetters => {
                let deadline = Some(op.received.after_ms(DEAD_LETTERS_WAIT_MS)).filter(|at| cx.now() < *at);
                if deadline.is_none() || !self.queues.by_name().any(|queue| queue.has_dying(op.received)) {
                    return Ok(HandlerOutcome::Done(Reply::Done));
                }
                Ok(HandlerOutcome::Wait(Wait {
                    causes: [WakeCondition::DeadLetter(self.id())].into(),
                    deadline,
                    request: None,
                }))
            }
            JobsCommand::LocateJob { offset } => {
                if Offset(*offset) >= self.log().next() {
                    let message = format!("topic {} has no message {offset} yet", self.full_name());
                    return Err(RequestError::new(Code::OutOfRange, message).into());
                }
                cx.io.spend(self.queues.len() as u64 * meter::TOPIC);
                let queues = self.queues.by_name().map(|queue| queue.locate(cx, &self.topic, Offset(*offset)));
                Ok(HandlerOutcome::Done(Reply::JobInQueues(queues.collect())))
            }
            JobsCommand::FindResult { .. } => unreachable!("the broker has the results"),
            JobsCommand::AwaitEnd { queue, offset, wait_ms } => {
                let (queue, topic) = self.queue(&names::folder(queue))?;
                Ok(queue.await_end(cx, topic, Offset(*offset), *wait_ms))
            }
            JobsCommand::FindWait { queue, key } => {
                // The queue can have been deleted since the job was located.
                let wait = self.queues.find(&names::folder(queue)).map(|queue| queue.wait_of_key(cx, *key));
                Ok(HandlerOutcome::Done(Reply::KeyWait(wait.unwrap_or_default())))
            }
            JobsCommand::KeyBacklogs { queue, max } => {
                let (queue, _) = self.queue(&names::folder(queue))?;
                Ok(HandlerOutcome::Done(Reply::KeyBacklogs(queue.key_backlogs(cx, *max)?)))
            }
            JobsCommand::FindId { id } => {
                let offsets = self.log().known_id(*id).map(|first| first.offset..first.offset + u64::from(first.count));
                Ok(HandlerOutcome::Done(Reply::Offsets(offsets.unwrap_or_default())))
            }
            JobsCommand::FindIdTexts => {
                let has_any = cx.io.features().contains(FrameFeatures::ID_TEXTS);
                let offsets = if has_any { self.log().start().0..self.log().stable().0 } else { 0..0 };
                Ok(HandlerOutcome::Done(Reply::Offsets(offsets)))
            }
            JobsCommand::NoteRetried { queue, jobs } => {
                let (queue, topic) = self.queue(&names::folder(queue))?;
                Ok(queue.mark_retried(cx, topic, op, jobs.iter().copied().map(Offset))?)
            }
        }
    }
}
