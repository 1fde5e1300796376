//! A reader gets the messages as they were published, in order, and misses none that has to be there (P6).

use super::durability::{self, Claim, Disks};
use super::queues::{self, Job};
use super::{offsets, removal};
use crate::disk::SimDisk;
use crate::history::call::{Delivery, Group, LogOp};
use crate::history::register::Cell;
use crate::history::{History, Sent};
use crate::promise::{Check, broken};
use plimsoll_core::protocol::Level;

pub(super) fn delivered(
    history: &mut History,
    disks: Disks<'_>,
    sent: &Sent,
    (log, op): (usize, &LogOp),
    delivery: &Delivery,
) -> Check {
    let disk = disks.primary();
    let level = if history.plan_of(log).shows_only_replicated { Level::Replicated } else { Level::Durable };
    for (offset, content) in &delivery.messages {
        offsets::seen(history, log, *offset, content)?;
        removal::may_be_there(history, log, *offset, sent.moment)?;
        history.logs[log].entries.entry(*offset).and_modify(|entry| entry.level = entry.level.max(level));
        history.count("delivered");
        if let LogOp::Queue(queue, op) = op {
            queues::delivered(history, sent, *op, Job { log, queue: *queue, offset: *offset }, disk)?;
        }
    }
    if let Some(last) = delivery.messages.iter().map(|(offset, _)| *offset).max() {
        // It can have become visible at any time since it was published.
        let sent = history.batches[history.messages[history.logs[log].entries[&last].message].batch].made;
        // What was visible before this start stays so, even if copies were lost.
        let level = if sent < history.process.started { Level::Durable } else { level };
        durability::message(history, disks, Claim { log, level, sent }, last, "P4")?;
    }
    for offset in delivery.gaps.iter().cloned().flatten() {
        let known = &history.logs[log];
        let may_be_retry = known.entries.get(&offset).map_or(known.has_retries, |entry| entry.retry_for.is_some());
        if !may_be_retry {
            removal::passed(history, log, offset..offset + 1, disk)?;
        }
    }
    match *op {
        LogOp::Read { from, .. } => in_order(history, sent, log, from, delivery, disk),
        LogOp::Fetch { .. } => fetched(history, sent, log, delivery, disk),
        _ => Ok(()),
    }
}

fn in_order(history: &mut History, sent: &Sent, log: usize, from: u64, delivery: &Delivery, disk: &SimDisk) -> Check {
    let Some(span) = delivery.span() else {
        if !delivery.is_crowded_out && !history.plan_of(log).shows_only_replicated {
            for offset in from..history.logs[log].durable_end(sent.moment) {
                if history.logs[log].entries.get(&offset).is_some_and(|entry| entry.retry_for.is_none()) {
                    removal::may_be_gone(history, log, offset, disk)?;
                }
            }
        }
        return Ok(());
    };
    let covered = delivery.messages.len() as u64 + delivery.gaps.iter().map(|gap| gap.end - gap.start).sum::<u64>();
    let ascends = delivery.messages.is_sorted_by(|(one, _), (next, _)| one < next);
    if span.start != from || covered != span.end - span.start || !ascends {
        return broken("P6", format!("a reader of {} from offset {from} gets {delivery:?}", history.address(log)));
    }
    Ok(())
}

/// The ordered group goes on at its committed offset, or after its last delivery to this client.
fn fetched(history: &mut History, sent: &Sent, log: usize, delivery: &Delivery, disk: &SimDisk) -> Check {
    let Some(span) = delivery.span() else { return Ok(()) };
    let known = &mut history.logs[log];
    let committed = known.cells.possible(Cell::Committed(Group::Ordered), sent.moment);
    let continues = known.fetched.insert(sent.client, span.end) == Some(span.start);
    if !continues && !committed.iter().any(|offset| (*offset).max(0) as u64 == span.start) {
        let name = history.address(log);
        return broken("P6", format!("the ordered group of {name} is at {committed:?}, and gets {span:?}"));
    }
    in_order(history, sent, log, span.start, delivery, disk)
}
