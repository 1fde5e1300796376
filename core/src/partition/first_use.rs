//! Decides whether a worker may create its missing work queue (P15).
//!
//! A new queue delivers every message in the log. So a worker with a misspelt name, or one that comes after a deletion,
//! would run finished jobs again. It is refused, and somebody has to create that queue on purpose.
//!
//! A deletion leaves a note in the `topic.toml` of the first log that loses the queue. That log keeps the queue's files
//! until the note is stored.
//!
//! | if power fails | the start finds | and a worker |
//! |---|---|---|
//! | before the note is stored | the queue, at least in that log | uses it there, and creates it nowhere |
//! | before the files are renamed | the queue and the note | uses it |
//! | later | the note | is refused |
//!
//! A full disk must not prevent a deletion (P11). If the ballast is used up, the note is stored once there is room.

use super::{Partition, Partitions};
use crate::api::{QueueCommand, Request, SeekTo};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::names;
use crate::io::PartitionId;
use crate::operation::Operation;
use crate::units::Offset;
use alloc::format;
use alloc::vec::Vec;

impl Partitions {
    /// Fails if this request for one log is a worker's, and would create a queue that a worker must not create.
    #[inline]
    pub(crate) fn check_first_use(
        &self,
        cx: &Context,
        op: &Operation,
        log: &str,
        request: &Request,
    ) -> Result<(), RequestError> {
        let (group, at) = match request {
            Request::Queue { group, command: QueueCommand::Open { at, .. }, .. }
                if op.caller.usage().creates_no_queue =>
            {
                (group, *at)
            }
            Request::Queue { group, command: QueueCommand::Reserve { makes: true, .. }, .. }
                if op.caller.usage().reserves_as_worker() =>
            {
                (group, SeekTo::Start)
            }
            _ => return Ok(()),
        };
        let folder = &*names::folder(group);
        let is_missing = |it: &&Partition| !it.has_group(folder) && !it.queues.is_being_created(folder);
        let Some(partition) = self.named(log).filter(is_missing) else { return Ok(()) };
        let begins = match at {
            SeekTo::Start => Offset(0),
            SeekTo::Offset(offset) => Offset(offset),
            // A request with a time comes again, with the offset that was found.
            SeekTo::End | SeekTo::TimeMs(_) => partition.log().decided_end(),
        };
        let set = self.set_of(log).and_then(|place| self.log_set(&place.name));
        let topic = set.map_or_else(|| Vec::from([partition.id()]), |set| set.ids().collect());
        self.check_queue_of_worker(cx, &topic, group, &[(partition.id(), begins)])
    }

    /// The same for a queue that would begin at the start of each log of a topic. It succeeds if any log has the queue.
    pub(crate) fn check_first_use_of_topic(&self, cx: &Context, topic: &str, queue: &str) -> Result<(), RequestError> {
        let (logs, folder) = (self.logs_of(topic), names::folder(queue));
        if logs.iter().any(|log| log.has_group(&folder) || log.queues.is_being_created(&folder)) {
            return Ok(());
        }
        let begins = Vec::from_iter(logs.iter().map(|log| (log.id(), Offset(0))));
        self.check_queue_of_worker(cx, &Vec::from_iter(logs.iter().map(|log| log.id())), queue, &begins)
    }

    /// `topic` has all logs of the topic, and `begins` those that would get the queue.
    #[cold]
    pub(super) fn check_queue_of_worker(
        &self,
        cx: &Context,
        topic: &[PartitionId],
        queue: &str,
        begins: &[(PartitionId, Offset)],
    ) -> Result<(), RequestError> {
        let folder = &*names::folder(queue);
        let mut deleted_had_finished = false;
        for partition in topic.iter().filter_map(|id| self.get(*id)) {
            cx.io.spend(meter::TOPIC);
            let deleted = &partition.toml().deleted_queues;
            if deleted.names.contains(folder) || partition.queues.is_being_deleted(folder) {
                return Err(first_use_error(partition, queue, "it was deleted; stop its workers"));
            }
            deleted_had_finished |= deleted.had_finished_jobs;
        }
        for &(id, begins) in begins {
            let Some(partition) = self.get(id) else { continue };
            let begins = begins.max(partition.log().start());
            for other in partition.queues.all() {
                cx.io.spend(meter::ENTRY);
                if other.may_have_finished(&partition.topic, begins) {
                    let other = names::unescape(other.name());
                    let reason = format!("it would run jobs again that {other} has finished; correct the name");
                    return Err(first_use_error(partition, queue, &reason));
                }
            }
            if deleted_had_finished && begins < partition.log().decided_end() {
                let reason = "it could run jobs again that a deleted queue has finished; correct the name";
                return Err(first_use_error(partition, queue, reason));
            }
        }
        Ok(())
    }
}

impl Partition {
    /// Whether this work queue has finished a job that is still in the log.
    pub(super) fn has_finished_jobs(&self, queue: &str) -> bool {
        self.queues.find(queue).is_some_and(|queue| queue.may_have_finished(&self.topic, self.log().start()))
    }
}

fn first_use_error(partition: &Partition, queue: &str, reason: &str) -> RequestError {
    let (topic, queue) = (names::unescape(partition.topic_name()), names::unescape(queue));
    let message = format!(
        "topic {topic} has no work queue {queue}, and a worker does not create it, because {reason}, or create it \
         with `plimsoll queue create`, where --from end skips the old jobs"
    );
    RequestError::new(Code::NoGroup, message)
}
