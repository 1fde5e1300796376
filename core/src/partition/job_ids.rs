//! What a text as the id of a job means (P16). `log/text_ids.rs` remembers these ids.
//!
//! - A publish that repeats one must have the same keys and values, in whichever partition.
//! - It is free again when every work queue has durably cancelled its job.
//! - It does not expire while a queue has not finished its job.
//!
//! Only the journals say that an id is free, and they forget a cancellation when its job is removed. So the log
//! rewrites its `producers` file before that, and a start frees the ids again.

use super::{Partition, Partitions};
use crate::api::Publish;
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::producers::{Id, is_of_text};
use crate::io::{LogKey, PartitionId};
use crate::operation::{HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::units::Offset;
use alloc::format;
use alloc::vec::Vec;
use core::ops::Range;

/// Each publish adds at most one kept id, and has so many checked. So few of them are those of finished jobs (P13).
const CHECKED_PER_PUBLISH: usize = 4;
/// So many are checked when the broker looks for expired ids.
const CHECKED_AT_ONCE: usize = 10_000;

/// Which cancellations have not freed their ids yet.
#[derive(Default)]
pub(super) struct CancelledIds {
    unforced: Vec<UnforcedCancellation>,
    /// How many queues the partition had when all cancellations were looked at.
    queue_count: usize,
}

/// A `CANCEL` of jobs with ids, whose record is not forced yet.
///
/// Crash story: the id was free at once, and a new job took it. Power was lost before the journal was forced, and both
/// jobs ran.
struct UnforcedCancellation {
    journal: LogKey,
    /// The journal must be durable below this offset.
    end: Offset,
    /// The ids, each with the offsets of its publish.
    publishes: Vec<(Id, Range<u64>)>,
}

impl Partitions {
    /// The index of the partition in which the id of this publish is in use.
    pub(super) fn partition_with_id(&mut self, topic: &str, publish: &Publish) -> Option<u32> {
        let id = publish.id?;
        if is_of_text(id) {
            for other in Vec::from_iter(self.of_topic(topic).map(Partition::id)) {
                let partition = self.get_mut(other).expect("it is in the topic");
                partition.free_cancelled_ids();
                partition.expire_id(id);
            }
        }
        self.of_topic(topic).find(|partition| partition.log().known(publish).is_some()).map(Partition::index)
    }

    /// Call this before a client's publish is looked up in the partition `target`. Fails if the topic has its id for
    /// other content. Returns what to wait for if that job is being cancelled, perhaps by the client's last request.
    pub(crate) fn check_text_id(
        &mut self,
        cx: &Context,
        target: PartitionId,
        id: Id,
        publish: &Publish,
    ) -> Result<Option<WakeCondition>, RequestError> {
        let Some(partition) = self.get(target) else { return Ok(None) };
        partition.free_finished_ids(CHECKED_PER_PUBLISH);
        // Another key can lead to another partition.
        let all = Vec::from_iter(self.of_topic(partition.topic_name()).map(Partition::id));
        cx.io.spend(all.len() as u64 * meter::ENTRY);
        let fingerprint = publish.content.fingerprint();
        for other in all {
            let partition = self.get_mut(other).expect("it is in the topic");
            partition.free_cancelled_ids();
            if let Some(cancellation) = partition.unforced_cancellation(id) {
                return Ok(Some(WakeCondition::FreeSpace(cancellation.journal)));
            }
            partition.expire_id(id);
            let Some(first) = partition.log().known(publish) else { continue };
            if first.fingerprint.zip(fingerprint).is_some_and(|(stored, new)| stored != new) {
                let message = format!(
                    "message {} of topic {} has this id, and another key or value; nothing was stored; use a new id, \
                     or cancel that job first",
                    first.offset,
                    partition.full_name()
                );
                return Err(RequestError::new(Code::BadRequest, message));
            }
        }
        Ok(None)
    }
}

impl Partition {
    /// Gives back the memory of publishes that need not be remembered any more.
    pub(crate) fn forget_publishes(&self) {
        self.log().forget_publishes();
        self.free_finished_ids(CHECKED_AT_ONCE);
    }

    /// CANCEL. Notes the ids that it may free.
    pub(super) fn cancel(&mut self, cx: &mut Context, op: &Operation, queue: &str, jobs: &[u64]) -> HandlerResult {
        let (queue, topic) = self.queue(queue)?;
        let outcome = queue.cancel(cx, topic, op, jobs.iter().copied().map(Offset).collect())?;
        if matches!(outcome, HandlerOutcome::Pending) {
            let (journal, end) = (queue.key(), queue.log().next());
            self.note_cancelled_ids(journal, end, jobs);
        }
        Ok(outcome)
    }

    /// This journal has the cancellation of these jobs below `end`.
    pub(super) fn note_cancelled_ids(&mut self, journal: LogKey, end: Offset, jobs: &[u64]) {
        let mut publishes = Vec::from_iter(jobs.iter().flat_map(|job| self.log().text_ids_within(*job..*job + 1)));
        publishes.dedup();
        if !publishes.is_empty() {
            self.cancelled_ids.unforced.push(UnforcedCancellation { journal, end, publishes });
        }
    }

    /// Frees the ids that have become free since the last call.
    pub(super) fn free_cancelled_ids(&mut self) {
        // A start has found the queues, or one is gone that had not cancelled a job.
        let queue_count = self.queues.len() + self.missing_queues.len();
        if core::mem::replace(&mut self.cancelled_ids.queue_count, queue_count) != queue_count {
            self.free_all_cancelled_ids();
        }
        let queues = &self.queues;
        let is_forced = |it: &mut UnforcedCancellation| {
            queues.get(it.journal).is_none_or(|queue| queue.log().is_deleted() || queue.log().durable() >= it.end)
        };
        let forced = Vec::from_iter(self.cancelled_ids.unforced.extract_if(.., is_forced));
        for (id, jobs) in forced.into_iter().flat_map(|cancellation| cancellation.publishes) {
            self.free_if_cancelled(id, jobs);
        }
    }

    fn free_all_cancelled_ids(&self) {
        for cancelled in self.queues.by_name().flat_map(|queue| queue.cancellations().ranges()) {
            for (id, jobs) in self.log().text_ids_within(cancelled) {
                self.free_if_cancelled(id, jobs);
            }
        }
    }

    fn unforced_cancellation(&self, id: Id) -> Option<&UnforcedCancellation> {
        self.cancelled_ids.unforced.iter().find(|it| it.publishes.iter().any(|(other, _)| *other == id))
    }

    fn free_if_cancelled(&self, id: Id, jobs: Range<u64>) {
        let mut owners = self.queues.by_name().filter(|queue| queue.toml().begins < jobs.end).peekable();
        if owners.peek().is_some()
            && owners.all(|queue| queue.has_withdrawn(Offset::range(jobs.clone())))
            && self.missing_queues.is_empty()
            && self.unforced_cancellation(id).is_none()
        {
            self.log().free_cancelled_id(id, jobs.start);
        }
    }

    /// Frees this id if it has left the window and its job is finished.
    fn expire_id(&self, id: Id) {
        self.log().expire_id(id, self.test_for_unfinished());
    }

    fn free_finished_ids(&self, count: usize) {
        self.log().free_finished_ids(count, self.test_for_unfinished());
    }

    /// Tells whether one of some jobs is unfinished. The log calls it, so it must not borrow the log.
    fn test_for_unfinished(&self) -> impl Fn(Range<u64>) -> bool {
        let start = self.log().start().0;
        move |jobs| {
            let is_owed = || self.queues.by_name().any(|queue| !queue.has_finished(Offset::range(jobs.clone())));
            jobs.end > start && (!self.missing_queues.is_empty() || is_owed())
        }
    }
}
