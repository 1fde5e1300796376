//! What JOB says of a job agrees with the history (P15).

use super::durability;
use super::queues::{self, Job};
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::history::call::Moment;
use crate::history::register::{Cell, NONE, YES};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};

/// An outcome has the index of its state.
pub(crate) const STATES: [&str; 10] =
    ["skipped", "scheduled", "blocked", "ready", "running", "retrying", "done", "cancelled", "failed", "unknown"];

pub(super) fn told(history: &mut History, sent: &OpenRequest, job: Job, state: &str, disk: &SimDisk) -> Check {
    let Job { log, queue, offset } = job;
    history.count("states of jobs");
    let known = &history.logs[log];
    let Some(entry) = known.entries.get(&offset).filter(|_| history.is_live(log)) else { return Ok(()) };
    let is_repaired = known.repaired_journals.contains_key(&queue) || offset < known.damaged_below;
    if !history.excuses.must_check("P15", Excuse::DestroyedRecord.when(is_repaired)) {
        return Ok(());
    }
    let may_be_open = known.cells.may_be(Cell::Done(queue, offset), NONE, sent.moment);
    let may_be_finished = known.cells.may_be(Cell::Done(queue, offset), YES, sent.moment);
    let is_certain = |since: Option<&Moment>| since.is_some_and(|since| *since < sent.moment);
    let was_rejected = is_certain(known.rejected.get(&(queue, offset)));
    let was_cancelled = is_certain(known.cancelled.get(&(queue, offset)));
    let is_held = queues::lease(history, job, sent.moment).is_some() && queues::is_still_there(history, job);
    // After a start the history counts a dead letter as finished too.
    let has_letter = queues::has_letter(history, job, disk);
    let may_be_confirmed = may_be_finished && (!has_letter || known.finished.contains(&(queue, entry.message)));
    let is_possible = match state {
        "running" | "retrying" | "ready" | "blocked" => may_be_open && !was_rejected,
        "scheduled" => may_be_open && history.messages[entry.message].due_ms.is_some(),
        // A crash can undo a removal after the queue has passed it.
        "done" => (may_be_confirmed || known.was_gone.contains(&offset)) && !was_cancelled && !was_rejected,
        "cancelled" => known.cancelled.contains_key(&(queue, offset)),
        "failed" => may_be_open || has_letter,
        "skipped" => durability::journal(known, queue, disk).is_none_or(|journal| offset < journal.begins),
        "unknown" => true,
        _ => false,
    };
    if !is_possible || (is_held && state != "running") {
        let (queue, name) = (queue.name(), history.address(log));
        return broken("P15", format!("offset {offset} of {name} is said to be {state} in the queue {queue}"));
    }
    Ok(())
}
