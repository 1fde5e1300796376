//! Publishes a job together with the note of that in its schedule or its flow. One record has both, so no crash and no
//! takeover leaves one without the other (P27, P32). The steps are those of `transaction.rs`.

use super::transaction::carried_bytes;
use super::{CommitLog, PendingRecord, TransactionNotBegun, find_space};
use crate::api::Publish;
use crate::context::Context;
use crate::effect::ConnectionId;
use crate::error::{Code, RequestError};
use crate::format::commit_record::FRAMES_HEAD_BYTES;
use crate::format::frame::{LENGTH_MAX, PREFIX_BYTES};
use crate::log::LogHandle;
use crate::log::admit::{Admission, BROKER, frame_bytes};
use crate::operation::WakeCondition;
use crate::partition::Partitions;

impl CommitLog {
    /// Appends `job` to its topic, and `note` to a log of the broker's state. They become durable together.
    /// `sender`: a client, or [`BROKER`].
    pub(crate) fn publish_with_note(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        sender: ConnectionId,
        (topic, job): (&LogHandle, &Publish),
        (state, note): (&LogHandle, &Publish),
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
        let obstacle = match sender {
            BROKER => topic.find_space_for_broker(job.count(), job_bytes, state.growth(note_bytes)),
            client => topic.find_space_for_parts(client, job.count(), job_bytes, state.growth(note_bytes)),
        };
        check_space(cx, topic, obstacle)?;
        check_space(cx, state, state.find_space_for_broker(note.count(), note_bytes, 0))?;
        let before_job = carried_bytes(cx, topic, 0);
        let before_note = carried_bytes(cx, state, before_job.unwrap_or(0));
        let carried = before_job.unwrap_or(0) + before_note.unwrap_or(0);
        let bytes = 2 * FRAMES_HEAD_BYTES + carried + job_bytes + note_bytes;
        if bytes + PREFIX_BYTES as u64 > u64::from(LENGTH_MAX) {
            let message = "that takes more than 16 MiB on the disk; nothing was stored; send smaller batches";
            return Err(RequestError::new(Code::TooLarge, message).into());
        }
        check_space(cx, &own, find_space(&own, bytes))?;

        self.set_barriers(&own, [(topic, before_job.is_some()), (state, before_note.is_some())]);
        topic.put_publish(sender, job);
        state.put_publish(BROKER, note);
        self.append(partitions, &own, &[topic, state], PendingRecord { bytes, ..PendingRecord::default() });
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
