//! What a share group needs of its work queue in one partition. `queue` is always the folder of the queue's name.

use super::Partition;
use super::queue::{ReserveRequest, WorkerLoad};
use crate::api::{Acknowledgement, AcquireLimits, AcquiredJobs, PartitionLabel, QueueProgress, TopicIdPartition};
use crate::context::Context;
use crate::error::{KafkaError, RequestError};
use crate::io::LogKey;
use crate::operation::{Caller, Consumer, HandlerOutcome, HandlerResult, Operation, Output, WakeCondition};
use crate::units::{Instant, Offset};

impl Partition {
    pub(crate) fn has_queue(&self, queue: &str) -> bool {
        self.queues.has(queue)
    }

    /// `None`: it has no such queue.
    pub(crate) fn lease_ms_of(&mut self, cx: &Context, queue: &str) -> Option<u64> {
        Some(self.queues.named(queue)?.settings().lease_ms(cx, None))
    }

    /// Fails if the queue has nothing to deliver because its jobs wait for a damaged one.
    pub(crate) fn check_not_stuck(&self, cx: &Context, queue: &str) -> Result<(), RequestError> {
        self.queues.find(queue).map_or(Ok(()), |queue| queue.check_not_stuck(cx, &self.topic))
    }

    pub(crate) fn progress_of(&mut self, cx: &Context, queue: &str) -> Option<QueueProgress> {
        Some(self.queues.named(queue)?.share_progress(cx, &self.topic))
    }

    pub(crate) fn holding(&self, cx: &Context, journal: LogKey, member: &Caller) -> Option<WorkerLoad> {
        // Kafka's clients fetch in the background, so a fetch does not show that the member is idle.
        Some(self.queues.get(journal)?.worker_load(cx, member, Instant::ZERO))
    }

    pub(crate) fn is_lone_job_due(&self, cx: &Context, queue: &str) -> bool {
        self.queues.find(queue).is_some_and(|queue| queue.is_lone_job_due(cx, &self.topic, None, true))
    }

    /// Runs a RESERVE, and returns its outcome with the key of the queue. `None`: it has no such queue, or can't be
    /// read now.
    pub(crate) fn acquire(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        queue: &str,
        partition: TopicIdPartition,
        AcquireLimits { records, bytes, wait_ms }: AcquireLimits,
    ) -> Option<(LogKey, HandlerOutcome)> {
        let queue = self.queues.named(queue)?;
        let lease_ms = queue.settings().lease_ms(cx, None);
        let request = ReserveRequest {
            max: records,
            wait_ms,
            lease_ms,
            meta: true,
            shares_reply: false,
            share_bytes_max: Some(bytes),
        };
        let outcome = match queue.reserve(cx, &self.topic, op, request, 0) {
            Ok(outcome) => outcome,
            Err(_) if queue.can_deliver(cx, &self.topic) => return None,
            // A queue at its limit delivers again when other consumers confirm.
            Err(_) => HandlerOutcome::no_messages(&cx.config, cx.now(), [WakeCondition::Message(queue.key())], wait_ms),
        };
        if let HandlerOutcome::Blocking { .. } = outcome {
            let acquired = AcquiredJobs {
                partition,
                leader_epoch: self.topic.log.storage().leader_epoch(),
                uses_append_time: self.topic.kafka_configs().record_rules().uses_append_time,
                reply_bytes_max: cx.reply_bytes_max(),
            };
            cx.outbox.push(op.id, Output::Label(PartitionLabel::Acquired(acquired.into())));
        }
        Some((queue.key(), outcome))
    }

    /// `None`: they have taken effect, and [`Partition::await_force`] gives the reply.
    pub(crate) fn acknowledge(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        queue: &str,
        acknowledgements: &[Acknowledgement],
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        let (queue, topic) = self.queue(queue)?;
        queue.acknowledge(cx, topic, op, acknowledgements)
    }

    pub(crate) fn await_force(&mut self, cx: &mut Context, op: &Operation, queue: &str) -> HandlerResult {
        let (queue, _) = self.queue(queue).map_err(|_| KafkaError::NotForced)?;
        queue.await_force(cx, op)
    }

    pub(crate) fn release_all(&mut self, cx: &mut Context, journal: LogKey, consumer: &Consumer) {
        if let Some(queue) = self.queues.get_mut(journal) {
            queue.release_all(cx, &self.topic, consumer);
        }
    }

    pub(crate) fn reset_queue(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        queue: &str,
        to: Offset,
        validate_only: bool,
    ) -> HandlerResult {
        let (queue, topic) = self.queue(queue)?;
        queue.reset(cx, topic, op, to, validate_only)
    }
}
