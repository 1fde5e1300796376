//! Publishes the run of a schedule. One record has the job and the note that it was published, so no crash and no
//! takeover leaves one without the other (P27). The steps are those of `transaction.rs`.

use super::transaction::carried_bytes;
use super::{CommitLog, PendingRecord, TransactionNotBegun, find_space};
use crate::api::Publish;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::commit_record::FRAMES_HEAD_BYTES;
use crate::log::LogHandle;
use crate::log::admit::{Admission, BROKER, frame_bytes};
use crate::operation::WakeCondition;
use crate::partition::Partitions;

impl CommitLog {
    /// Appends `job` to its topic, and `note` to the log of schedules. They become durable together.
    pub(crate) fn publish_run(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        (topic, job): (&LogHandle, &Publish),
        (schedules, note): (&LogHandle, &Publish),
    ) -> Result<(), TransactionNotBegun> {
        if partitions.storage().disk.is_full() {
            return Err(TransactionNotBegun::Refused(RequestError::new(Code::DiskFull, "the disk is full; make room")));
        }
        topic.check_publish(job).map_err(TransactionNotBegun::Refused)?;
        self.prepare(cx);
        let Some(own) = self.log.clone().filter(|_| !self.checkpoints.is_full(cx)) else {
            return Err(TransactionNotBegun::Wait(WakeCondition::CommitLog));
        };
        let (job_bytes, note_bytes) = (frame_bytes(job), frame_bytes(note));
        check_space(cx, topic, topic.find_space_for_broker(1, job_bytes, schedules.growth(note_bytes)))?;
        check_space(cx, schedules, schedules.find_space_for_broker(1, note_bytes, 0))?;
        let before_job = carried_bytes(cx, topic, 0);
        let before_note = carried_bytes(cx, schedules, before_job.unwrap_or(0));
        let carried = before_job.unwrap_or(0) + before_note.unwrap_or(0);
        let bytes = 2 * FRAMES_HEAD_BYTES + carried + job_bytes + note_bytes;
        check_space(cx, &own, find_space(&own, bytes))?;

        self.set_barriers(&own, [(topic, before_job.is_some()), (schedules, before_note.is_some())]);
        topic.put_publish(BROKER, job);
        schedules.put_publish(BROKER, note);
        self.append(partitions, &own, &[topic, schedules], PendingRecord { bytes, ..PendingRecord::default() });
        Ok(())
    }
}

fn check_space(cx: &mut Context, log: &LogHandle, admission: Option<Admission>) -> Result<(), TransactionNotBegun> {
    cx.pump_soon(log.key());
    match admission {
        None => Ok(()),
        Some(Admission::Refused(error)) => Err(TransactionNotBegun::Refused(error)),
        Some(Admission::OverTotal(over)) => Err(TransactionNotBegun::OverTotal(log.clone(), over)),
        Some(_) => Err(TransactionNotBegun::Wait(WakeCondition::FreeSpace(log.key()))),
    }
}
