//! What flows ask of the work queues of a partition (P32).

use super::queue::{FlowJobOutcome, Queue};
use super::topic::PartitionState;
use super::{Partition, Partitions};
use crate::api::TopicPartition;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::flow::{JobKey, QueuePlace};
use crate::format::names;
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::units::Offset;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// An error names so many queues.
const QUEUES_NAMED: usize = 5;

/// A work queue with jobs of flows.
pub(crate) struct FlowQueue<'a> {
    queue: &'a mut Queue,
    topic: &'a PartitionState,
}

/// Why a work queue is not there.
pub(crate) enum QueueAbsence {
    Deleted,
    /// It can come back with a repair, or with a crash that undoes its deletion.
    NotServed(String),
}

impl FlowQueue<'_> {
    pub(crate) fn topic_log(&self) -> &LogHandle {
        &self.topic.log
    }

    pub(crate) fn outcome_of(&self, job: JobKey) -> FlowJobOutcome {
        self.queue.outcome_of(self.topic, Offset(job.offset))
    }

    /// The jobs from this offset on have not ended, unless they were removed.
    pub(crate) fn untouched_from(&self) -> u64 {
        self.queue.next().max(self.topic.log.start()).0
    }

    /// Says which is the first job whose end no flow has stored yet.
    pub(crate) fn watch_from(&mut self, cx: &mut Context, first: Option<JobKey>) {
        self.queue.set_first_flow_job(cx, self.topic, first.map(|job| Offset(job.offset)));
    }
}

impl Partitions {
    /// The work queue with this id.
    pub(crate) fn flow_queue(&mut self, place: &QueuePlace, id: u64) -> Result<FlowQueue<'_>, QueueAbsence> {
        let partition = match self.at(&TopicPartition { topic: place.topic.as_str().into(), index: place.partition }) {
            Err(error) if error.is(Code::Corrupt) => return Err(QueueAbsence::NotServed(error.message)),
            found => found.map_err(|_| QueueAbsence::Deleted)?,
        };
        let (Partition { queues, topic, .. }, folder) = (partition, names::folder(&place.queue));
        if queues.is_being_deleted(&folder) {
            return Err(QueueAbsence::NotServed(format!("work queue {} is being deleted", place.queue)));
        }
        let queue = queues.named(&folder).filter(|queue| queue.id() == id).ok_or(QueueAbsence::Deleted)?;
        Ok(FlowQueue { queue, topic })
    }

    /// Cancels those of these jobs that wait in this queue. They are in order.
    pub(crate) fn cancel_waiting_jobs(&mut self, cx: &mut Context, place: &QueuePlace, jobs: &[JobKey]) {
        let Some(first) = jobs.first() else { return };
        let Ok(FlowQueue { queue, topic }) = self.flow_queue(place, first.queue_id) else { return };
        let cancelled = queue.cancel_waiting(cx, topic, jobs.iter().map(|job| Offset(job.offset)).collect());
        let (journal, end) = (queue.key(), queue.log().next());
        let partition = self.get_mut(journal.partition).expect("it has the queue");
        partition.note_cancelled_ids(journal, end, &Vec::from_iter(cancelled.iter().map(|job| job.0)));
    }

    /// The id of the work queue with this journal.
    pub(crate) fn queue_id(&self, journal: LogKey) -> Option<u64> {
        self.get(journal.partition)?.queues.get(journal).map(Queue::id)
    }

    /// The jobs that may belong to flows, and whose confirmations have become durable in this journal.
    pub(crate) fn take_confirmed_jobs(&mut self, journal: LogKey) -> Vec<JobKey> {
        let Some(queue) = self.get_mut(journal.partition).and_then(|it| it.queues.get_mut(journal)) else {
            return Vec::new();
        };
        let queue_id = queue.id();
        queue.take_confirmed_jobs().into_iter().map(|job| JobKey { queue_id, offset: job.0 }).collect()
    }
}

impl Partition {
    pub(crate) fn queue_ids(&self) -> impl Iterator<Item = u64> {
        self.queues.by_name().map(Queue::id)
    }

    /// The id and the place of the work queue with this escaped name.
    pub(crate) fn queue_named(&self, name: &str) -> Option<(u64, QueuePlace)> {
        self.queues.find(&names::folder(name)).map(|queue| self.id_and_place(queue))
    }

    fn id_and_place(&self, queue: &Queue) -> (u64, QueuePlace) {
        let (topic, partition) = (self.topic_name().into(), self.index());
        (queue.id(), QueuePlace { topic, partition, queue: queue.full_name().into() })
    }

    /// The id and the place of the work queue in which a flow's jobs count: the only one, or the one of these escaped
    /// names.
    pub(crate) fn queue_for_flow(&self, named: &[String]) -> Result<(u64, QueuePlace), RequestError> {
        let topic = self.topic_name();
        let counts = |queue: &&Queue| self.queues.len() == 1 || named.iter().any(|name| name == queue.full_name());
        let (code, problem) = match Vec::from_iter(self.queues.by_name().filter(counts))[..] {
            _ if self.compaction().is_some() => {
                (Code::WrongKind, format!("topic {topic} is compacted, which can remove a job; use another topic"))
            }
            [] if self.queues.len() == 0 => {
                (Code::NoGroup, format!("topic {topic} has no work queue; create that first (plimsoll queue create)"))
            }
            [queue] if queue.debounces() => (
                Code::WrongKind,
                format!("the work queue of {topic} has debounce, which can replace a job; use another"),
            ),
            [queue] => return Ok(self.id_and_place(queue)),
            _ => {
                let all = Vec::from_iter(self.queues.by_name().take(QUEUES_NAMED).map(Queue::full_name)).join(", ");
                let advice = "cancel and delete the flow, and open it with exactly one of them (--queue)";
                (Code::BadRequest, format!("topic {topic} has several work queues ({all}); {advice}"))
            }
        };
        Err(RequestError::new(code, format!("no job was added to the flow, because {problem}")))
    }
}
