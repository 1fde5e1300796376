//! With `overlap=skip`, a run is left out while a work queue has not finished an earlier one (P27).
//!
//! The retry of a dead letter is a new job. So it is published through its schedule, which remembers it.

use super::{Scheduling, has_lost_topic};
use crate::api::{Level, Publish, TopicPartition};
use crate::broker::state_log;
use crate::commit_log::TransactionNotBegun;
use crate::error::{Code, RequestError};
use crate::format::names;
use crate::format::schedule::{NAME_HEADER, RetriedJobs, Schedule, ScheduleKey};
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::partition::Partitions;
use crate::units::Offset;
use alloc::format;
use alloc::string::String;

/// The most items in [`Schedule::retries`], which each run stores again.
const RETRIES_MAX: usize = 256;

/// A job of a schedule that a work queue has not finished.
pub(super) struct UnfinishedJob {
    /// The escaped name of that queue.
    pub(super) queue: String,
    pub(super) partition: u32,
    pub(super) offset: u64,
}

/// The job for whose sake the next run would be left out.
pub(super) fn blocking_job(
    partitions: &mut Partitions,
    key: &ScheduleKey,
    schedule: &Schedule,
) -> Option<UnfinishedJob> {
    if !schedule.definition.skips_overlap {
        return None;
    }
    let retries = schedule.retries.iter().flat_map(|jobs| jobs.offsets.clone().map(|offset| (jobs.partition, offset)));
    schedule
        .job
        .into_iter()
        .chain(retries)
        .find_map(|(partition, offset)| unfinished(partitions, key, partition, offset))
}

/// Of each item it keeps the first unfinished job, and those after it.
pub(super) fn forget_finished_retries(partitions: &mut Partitions, key: &ScheduleKey, schedule: &mut Schedule) {
    schedule.retries.retain_mut(|RetriedJobs { partition, offsets }| {
        while !offsets.is_empty() && unfinished(partitions, key, *partition, offsets.start).is_none() {
            offsets.start += 1;
        }
        !offsets.is_empty()
    });
}

fn unfinished(partitions: &mut Partitions, key: &ScheduleKey, partition: u32, offset: u64) -> Option<UnfinishedJob> {
    let place = TopicPartition { topic: (*key.topic).into(), index: partition };
    let queue = partitions.at(&place).ok()?.queue_that_owes(Offset(offset))?.into();
    Some(UnfinishedJob { queue, partition, offset })
}

impl Scheduling<'_> {
    /// Publishes the retry of a dead letter in the partition of this name. `None`: no schedule has to know of it.
    pub(in crate::broker) fn retry_run(&mut self, op: &Operation, name: &str, job: &Publish) -> Option<HandlerResult> {
        let partition = self.partitions.named(name).filter(|_| self.schedules.table.len() > 0)?;
        if partition.log().known(job).is_some() {
            return None;
        }
        let batch = job.content.to_batch();
        let (_, schedule_name) =
            batch.messages().next()?.headers().find(|(name, _)| *name == NAME_HEADER.as_bytes())?;
        let schedule_name = names::escape(str::from_utf8(schedule_name).ok()?);
        let key = ScheduleKey { topic: partition.topic_name().into(), name: (*schedule_name).into() };
        let schedule = self.schedules.table.get(&key)?.stored.clone();
        if !schedule.definition.skips_overlap || has_lost_topic(self.partitions, &key, &schedule) {
            return None;
        }
        let result = self.publish_retry(op, name, &key, schedule, job);
        Some(result.or_else(|not_begun| state_log::wait_or_refuse(self.cx, self.partitions, not_begun)))
    }

    fn publish_retry(
        &mut self,
        op: &Operation,
        name: &str,
        key: &ScheduleKey,
        mut schedule: Schedule,
        job: &Publish,
    ) -> Result<HandlerOutcome, TransactionNotBegun> {
        forget_finished_retries(self.partitions, key, &mut schedule);
        let partition = self.partitions.find(name)?;
        let (index, log) = (partition.index(), partition.log().clone());
        let offset = log.next().0;
        let is_full = schedule.retries.len() >= RETRIES_MAX;
        match schedule.retries.last_mut() {
            Some(last) if last.partition == index && last.offsets.end == offset => last.offsets.end += 1,
            _ if is_full => {
                let message = format!(
                    "schedule {} has {RETRIES_MAX} unfinished retries; retry the others when those are done",
                    key.name
                );
                return Err(RequestError::new(Code::GroupBusy, message).into());
            }
            _ => schedule.retries.push(RetriedJobs { partition: index, offsets: offset..offset + 1 }),
        }
        self.publish_with_note(&log, job, key, schedule)?;
        Ok(self.answer_as_publish(op, &log, Offset(offset), Level::Durable))
    }
}
