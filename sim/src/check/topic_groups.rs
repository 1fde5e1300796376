//! An ordered group that reads a topic by its name belongs to all its partitions. Otherwise `retain-consumed` would
//! remove what it has not read (P12).

use super::durability;
use crate::disk::SimDisk;
use crate::history::call::{Group, LogOp, Outcome};
use crate::history::register::{Cell, NONE};
use crate::history::{History, Sent};
use crate::promise::{Check, broken};

const COMMITTED: Cell = Cell::Committed(Group::Ordered);

/// Notes where the broker may store the group from now on, although it has acknowledged nothing there.
pub(super) fn sent(history: &mut History, sent: &Sent, log: usize, op: &LogOp) {
    match op {
        LogOp::Fetch { .. } if sent.call.is_for_topic => {
            history.logs[log].was_fetched_by_topic = true;
            may_be_stored(history, log);
        }
        // A fetch that was sent earlier can create the group again.
        LogOp::DeleteGroup => may_be_stored(history, log),
        _ => {}
    }
}

/// A fetch by the name of the topic may be under way.
pub(super) fn may_be_stored(history: &mut History, log: usize) {
    let was_fetched = history.topic_of(log).logs.iter().any(|log| history.logs[*log].was_fetched_by_topic);
    if was_fetched && !history.is_set(log, COMMITTED) {
        let now = history.tick();
        history.logs[log].cells.begin(COMMITTED, 0, now);
    }
}

pub(super) fn answered(
    history: &mut History,
    sent: &Sent,
    (log, op): (usize, &LogOp),
    outcome: &Outcome,
    disk: &SimDisk,
) -> Check {
    // A fetch is answered even if there is no room for the files (P11).
    let stores_group = sent.call.is_for_topic && !history.process.was_full;
    let readers = &mut history.logs[log].topic_readers;
    match (op, outcome) {
        (LogOp::Fetch { .. }, Outcome::Delivered(_)) if stores_group => _ = readers.insert(sent.client),
        (LogOp::Commit { group: Group::Ordered, .. }, Outcome::Done { .. }) if readers.contains(&sent.client) => {
            is_stored_everywhere(history, log, disk)?;
        }
        _ => {}
    }
    Ok(())
}

fn is_stored_everywhere(history: &mut History, acknowledged: usize, disk: &SimDisk) -> Check {
    let logs = history.topic_of(acknowledged).logs.clone();
    if history.is_damaged || !history.is_live(acknowledged) || logs.iter().any(|log| history.logs[*log].was_moved) {
        return Ok(());
    }
    for log in logs {
        if history.is_set(log, COMMITTED) {
            continue;
        }
        let value = durability::stored_value(history, log, COMMITTED, disk).expect("it is stored");
        if value == NONE {
            let (one, other) = (history.address(acknowledged), history.address(log));
            return broken(
                "P12",
                format!("a group of the whole topic has acknowledged in {one}, and {other} lacks it"),
            );
        }
        let now = history.tick();
        history.logs[log].cells.settle(COMMITTED, value, now, now);
    }
    Ok(())
}
