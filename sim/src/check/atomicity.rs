//! After a start all parts of a transaction have happened, or none (P21).

use super::durability;
use crate::disk::SimDisk;
use crate::history::History;
use crate::history::call::{LogOp, Operation, QueueOp};
use crate::history::register::{Cell, YES};
use crate::promise::{Check, broken};

/// The history must have learnt what is on this disk.
pub(super) fn judge(history: &History, disk: &SimDisk) -> Check {
    for transaction in &history.transactions {
        history.excuses.check("P21");
        let parts = &transaction.operations;
        let is_stored = |part: &&Operation| match part {
            Operation::Log(log, LogOp::Publish { batch, .. }) => {
                history.is_live(*log) && history.batches[*batch].offset.is_some()
            }
            _ => false,
        };
        if let Some(stored) = parts.iter().find(is_stored)
            && let Some(missing) = parts.iter().find(|part| is_missing(history, part, disk))
        {
            return broken("P21", format!("of one transaction {stored:?} has happened, and {missing:?} has not"));
        }
    }
    Ok(())
}

/// Whether a part has certainly not happened.
pub(super) fn is_missing(history: &History, part: &Operation, disk: &SimDisk) -> bool {
    let Operation::Log(log, op) = part else { return false };
    let known = &history.logs[*log];
    if !history.is_live(*log) {
        return false;
    }
    match *op {
        LogOp::Publish { batch, .. } => {
            let batch = &history.batches[batch];
            let may_be_removed = known.gone.range(batch.offset_min..).any(|(at, _)| !known.entries.contains_key(at));
            batch.offset.is_none() && !may_be_removed
        }
        LogOp::Queue(queue, QueueOp::Confirm { offset }) => {
            !known.cells.was_cleared(Cell::AllDone(queue))
                && !known.may_be_reset(queue)
                && durability::stored_value(history, *log, Cell::Done(queue, offset), disk) != Some(YES)
        }
        LogOp::Commit { group, next, .. } => {
            known.last_move.is_none()
                && durability::stored_value(history, *log, Cell::Committed(group), disk) < Some(next as i64)
        }
        _ => false,
    }
}
