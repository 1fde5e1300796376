//! Ends one of Kafka's transactions with one record: its markers, its offsets and its outcome (P24). The steps are
//! those of `transaction.rs`.

use super::transaction::carried_bytes;
use super::{CommitLog, PendingRecord, find_space};
use crate::api::Publish;
use crate::context::Context;
use crate::format::commit_record::FRAMES_HEAD_BYTES;
use crate::format::frame::{LENGTH_MAX, PREFIX_BYTES};
use crate::format::message::Batch;
use crate::format::transaction::{MARKER_BYTES, TransactionKey};
use crate::log::LogHandle;
use crate::log::admit::{Admission, BROKER, frame_bytes};
use crate::operation::WakeCondition;
use crate::partition::Partitions;
use alloc::vec::Vec;

/// What all markers of a transaction say.
#[derive(Clone, Copy)]
pub(crate) struct TransactionOutcome {
    pub(crate) transaction: TransactionKey,
    pub(crate) producer_epoch: i16,
    pub(crate) commits: bool,
}

/// Why there is no record. Nothing was stored.
pub(crate) enum NoRecord {
    Wait(WakeCondition),
    NoSpace,
}

impl CommitLog {
    /// Begins to create the commit log, unless there is one.
    pub(crate) fn prepare(&mut self, cx: &mut Context) {
        if self.log.is_none() {
            self.creation.begin(cx);
        }
    }

    /// Appends a marker to each of `logs`, and `outcome` to the log of the coordinator. They become durable together.
    pub(crate) fn end_transaction(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        decision: TransactionOutcome,
        logs: &[LogHandle],
        coordinator: &LogHandle,
        outcome: Batch,
    ) -> Result<(), NoRecord> {
        if partitions.storage().disk.is_full() {
            return Err(NoRecord::NoSpace);
        }
        self.prepare(cx);
        let Some(own) = self.log.clone().filter(|_| !self.checkpoints.is_full(cx)) else {
            return Err(NoRecord::Wait(WakeCondition::CommitLog));
        };
        let outcome = Publish::of_broker(outcome);
        let outcome_bytes = frame_bytes(&outcome);
        let admission = coordinator.find_space_for_parts(BROKER, 1, outcome_bytes, 0);
        let mut room = check_space(cx, coordinator, admission);
        // All logs are asked before the first wait, so that thousands get their room at the same time.
        for log in logs {
            let admission = log.find_space_for_marker();
            room = check_space(cx, log, admission).and(room);
        }
        room?;

        // The coordinator comes last, so that it replies when all others have heard of the force.
        let sharers: Vec<&LogHandle> = logs.iter().chain([coordinator]).collect();
        let (mut carried, mut barriers) = (0, Vec::with_capacity(sharers.len()));
        for log in &sharers {
            let before = carried_bytes(cx, log, carried);
            carried += before.unwrap_or(0);
            barriers.push((*log, before.is_some()));
        }
        let heads = sharers.len() as u64 * FRAMES_HEAD_BYTES;
        let bytes = heads + carried + logs.len() as u64 * MARKER_BYTES + outcome_bytes;
        if bytes + PREFIX_BYTES as u64 > u64::from(LENGTH_MAX) {
            return Err(NoRecord::NoSpace);
        }
        check_space(cx, &own, find_space(&own, bytes))?;

        self.set_barriers(&own, barriers);
        for log in logs {
            log.put_marker(decision.transaction, decision.producer_epoch, decision.commits);
        }
        coordinator.put_publish(BROKER, &outcome);
        self.append(partitions, &own, &sharers, PendingRecord { bytes, ..PendingRecord::default() });
        Ok(())
    }
}

fn check_space(cx: &mut Context, log: &LogHandle, admission: Option<Admission>) -> Result<(), NoRecord> {
    cx.pump_soon(log.key());
    match admission {
        None => Ok(()),
        Some(Admission::Wait) => Err(NoRecord::Wait(WakeCondition::FreeSpace(log.key()))),
        Some(_) => Err(NoRecord::NoSpace),
    }
}
