//! With `retain-consumed` a group is stored before it gets a message. One that reads several partitions by the name of
//! their topic always is, in all of them. Otherwise retention would remove what it has not read (P12).

use super::durability;
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::history::call::{Group, LogOp, Moment, Outcome};
use crate::history::log::Retention;
use crate::history::register::{Cell, NONE, YES};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};
use plimsoll_core::format::layout;

const COMMITTED: Cell = Cell::Committed(Group::Ordered);

/// Notes who may hold the group, and where the broker may store it although it has acknowledged nothing there.
pub(super) fn sent(history: &mut History, client: usize, log: usize, op: &LogOp) {
    let known = &mut history.logs[log];
    known.cells.was_fetched |= matches!(op, LogOp::Fetch { .. });
    let moves_it = matches!(op, LogOp::Seek { .. } | LogOp::DeleteGroup);
    if moves_it || matches!(op, LogOp::Fetch { .. } | LogOp::Commit { group: Group::Ordered, .. }) {
        known.group_users.insert(client, Moment::MAX);
    }
}

/// A fetch by the name of the topic may be under way, and reach this new partition.
pub(super) fn may_be_stored(history: &mut History, log: usize) {
    let was_fetched = history.topic_of(log).logs.iter().any(|log| history.logs[*log].cells.was_fetched);
    history.logs[log].cells.was_fetched |= was_fetched;
}

pub(super) fn answered(
    history: &mut History,
    sent: &OpenRequest,
    (log, op): (usize, &LogOp),
    outcome: &Outcome,
    disk: &SimDisk,
) -> Check {
    let is_fetch = matches!((op, outcome), (LogOp::Fetch { .. }, Outcome::Delivered(_)));
    if !is_fetch || history.process.is_stopping || !history.is_live(log) {
        return Ok(());
    }
    if sent.operations_sent == 1 && history.plan_of(log).retention != Retention::Unconsumed {
        return Ok(());
    }
    // A new partition does not get a group that was deleted in another one.
    let may_be_deleted = |log: &usize| history.logs[*log].cells.was_written_since(COMMITTED, NONE, sent.moment);
    if history.is_set(log, COMMITTED) || history.topic_of(log).logs.iter().any(may_be_deleted) {
        return Ok(());
    }
    let is_empty = matches!(outcome, Outcome::Delivered(delivery) if delivery.span().is_none());
    if sent.call.is_for_topic && is_empty && may_be_paused_everywhere(history, log, sent.moment) {
        return Ok(());
    }
    let excuse = history.unhealed_damage(log).or(history.excuses.covering(Excuse::UsedUpBallast, sent.moment));
    let must_be_stored = history.excuses.must_check("P12", excuse);
    let value = durability::stored_value(history, log, COMMITTED, disk).expect("it is stored");
    let names = disk.forced_names(&layout::groups(&history.logs[log].dir())).unwrap_or_default();
    let has_placeholder = names.contains(&format!("{}.new", Group::Ordered.name()));
    if must_be_stored && value == NONE && !has_placeholder {
        return broken("P12", format!("a group has fetched from {}, and is not stored there", history.address(log)));
    }
    if value == 0 {
        let now = history.tick();
        history.logs[log].cells.settle(COMMITTED, 0, sent.moment, now);
    }
    Ok(())
}

/// A group that is paused wherever it exists does not fetch from the other partitions of its topic.
fn may_be_paused_everywhere(history: &History, log: usize, since: Moment) -> bool {
    let may_be = |log: &usize, cell, value| history.logs[*log].cells.may_be(cell, value, since);
    let logs = &history.topic_of(log).logs;
    logs.iter().any(|log| may_be(log, Cell::Paused(None), YES))
        && logs.iter().all(|log| may_be(log, Cell::Paused(None), YES) || may_be(log, COMMITTED, NONE))
}

/// A member of a Kafka group has got these logs. Retention waits for its group from now on, with or without members.
pub(super) fn assigned(history: &mut History, sent: &OpenRequest, logs: &[usize]) {
    let excuse = history.excuses.covering(Excuse::UsedUpBallast, sent.moment);
    for log in logs.iter().copied() {
        if history.is_live(log)
            && history.plan_of(log).retention == Retention::Unconsumed
            && history.excuses.must_check("P12", excuse)
        {
            let (first, now) = (history.topic_of(log).logs[0], history.tick());
            history.logs[first].cells.settle(Cell::Subscribed(Group::Members), YES, sent.moment, now);
        }
    }
}
