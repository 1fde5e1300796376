//! What share groups add to work queues (P15): only the holder of a job acknowledges it, an assignment comes after its
//! queue, and a reset runs all jobs again that were not cancelled. `queues.rs` judges the deliveries.

use super::durability::{self, Disks, DurabilityClaim};
use super::queues::{self, Job, is_still_there};
use super::{format, topics};
use crate::disk::SimDisk;
use crate::feature::Feature;
use crate::history::call::{LogOp, Moment, Operation, Outcome, Queue, QueueOp, ReplyError, ShareOp};
use crate::history::members::JOINS;
use crate::history::register::{Cell, NONE, YES};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};
use crate::stored::Layer;
use crate::stored::image::LogImage;

/// Notes what an operation allows the broker to do from now on.
pub(super) fn sent(history: &mut History, sent: &OpenRequest, operation: &Operation) {
    if let Some(share) = sent.call.share.as_ref().filter(|share| share.epoch <= 0) {
        for log in &mut history.logs {
            log.leases.retain(|(queue, _), lease| *queue != share.queue || lease.client != sent.client);
        }
    }
    match *operation {
        Operation::Share(ShareOp::Heartbeat { queue, ref member, log }) if member.epoch() >= JOINS => {
            history.has_share_members |= queue == Queue::Shared;
            for log in log.map_or((0..history.logs.len()).collect(), |log| history.topic_of(log).logs.clone()) {
                topics::may_get_queue(history, log, queue);
            }
        }
        Operation::Log(log, LogOp::Queue(queue, op)) => {
            let known = &mut history.logs[log];
            known.shared.extend(sent.call.share.is_some().then_some(queue));
            match op {
                QueueOp::Open => _ = known.opened.insert(queue),
                QueueOp::Cancel { offset } => _ = known.cancelled.entry((queue, offset)).or_insert(Moment::MAX),
                QueueOp::Reject { offset } => {
                    known.leases.remove(&(queue, offset));
                    known.given_up.extend(sent.call.share.is_none().then_some((sent.moment, (queue, offset))));
                }
                QueueOp::Reset { to } => {
                    known.resets.insert(sent.moment, queue);
                    known.cells.begin(Cell::AllDone(queue), NONE, sent.moment);
                    for offset in 0..to {
                        known.cells.begin(Cell::Done(queue, offset), YES, sent.moment);
                    }
                }
                _ => {}
            }
        }
        _ => {}
    }
}

pub(super) fn answered(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    operation: &Operation,
    outcome: &Outcome,
) -> Check {
    if sent.call.share.as_ref().is_some_and(|share| share.is_wrong) && outcome.error().is_none() {
        return broken("P15", format!("{operation:?} succeeds with a wrong epoch of its session"));
    }
    history.process.has_served_shares |= sent.call.share.is_some();
    match (operation, outcome) {
        (Operation::Share(ShareOp::Heartbeat { queue, .. }), Outcome::Heard { assignment: Some(assignment), .. }) => {
            assigned(history, disks, sent, *queue, history.logs_among(assignment))
        }
        (&Operation::Log(log, LogOp::Queue(queue, op)), _) => match op {
            QueueOp::Reset { to } => reset(history, disks, sent, Job { log, queue, offset: to }, outcome),
            QueueOp::Cancel { offset } if outcome.error().is_none() => {
                let now = history.tick();
                history.logs[log].cancelled.insert((queue, offset), now);
                Ok(())
            }
            QueueOp::Confirm { offset } | QueueOp::Reject { offset } | QueueOp::Renew { offset }
                if sent.call.share.is_some() =>
            {
                acknowledged(history, disks, sent, op, Job { log, queue, offset }, outcome)
            }
            QueueOp::Reject { offset } if outcome.error().is_none() => {
                acknowledged(history, disks, sent, op, Job { log, queue, offset }, outcome)
            }
            _ => Ok(()),
        },
        _ => Ok(()),
    }
}

/// A queue that another worker has created in only some partitions keeps that scope.
fn assigned(history: &mut History, disks: Disks<'_>, sent: &OpenRequest, queue: Queue, logs: Vec<usize>) -> Check {
    let (cell, now) = (Cell::QueueExists(queue), history.tick());
    for log in logs {
        history.attached.entry((queue, log)).or_insert(now);
        let has_it = |log: &usize| durability::stored_value(history, *log, cell, disks.primary) == Some(YES);
        let all = &history.topic_of(log).logs;
        let may_be_partial = all.iter().any(|log| history.logs[*log].opened.contains(&queue));
        if !may_be_partial && history.excuses.must_check("P15", history.unhealed_damage(log)) && !has_it(&log) {
            return broken(
                "P15",
                format!("{} is assigned, and lacks the queue {}", history.address(log), queue.name()),
            );
        }
        if !may_be_partial {
            history.logs[log].cells.settle(cell, YES, sent.moment, now);
        }
    }
    Ok(())
}

fn acknowledged(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    op: QueueOp,
    job: Job,
    outcome: &Outcome,
) -> Check {
    let Job { log, queue, offset } = job;
    let (now, name) = (history.tick(), history.address(log));
    let holder = queues::lease(history, job, sent.moment).map(|lease| lease.client);
    if let Some(error) = outcome.error() {
        // One wrong offset refuses all of its partition.
        let is_alone = sent.on_logs().filter(|(other, op)| *other == log && !op.consumes()).count() == 1;
        if *error == ReplyError::Conflict && is_alone && queues::is_held(history, sent, job) {
            return broken("P15", format!("{op:?} in {name} is refused, though its consumer has the job"));
        }
        return Ok(());
    }
    if let Some(other) = holder.filter(|holder| *holder != sent.client) {
        return broken("P15", format!("{op:?} in {name} succeeds while client {other} has the job"));
    }
    match op {
        QueueOp::Confirm { .. } => {
            history.acted(log, Feature::ShareGroups);
            history.count("records accepted");
        }
        QueueOp::Reject { .. } => {
            history.logs[log].rejected.insert((queue, offset), now);
            history.count("records rejected");
            let has_it = |disk: &SimDisk| {
                let journal = durability::journal(&history.logs[log], queue, disk).unwrap_or_default();
                journal.is_done(offset) || journal.dying.contains(&offset) || history.logs[log].may_be_reset(queue)
            };
            let claim = DurabilityClaim { log, level: sent.call.level, sent: sent.moment };
            durability::verify(history, disks, claim, "P15", &has_it, &|| format!("{op:?}"))?;
        }
        _ if holder.is_some() => {
            let until_ns = sent.at_ns + queue.lease_ms_min() * 1_000_000;
            if let Some(lease) = history.logs[log].leases.get_mut(&(queue, offset)) {
                lease.until_ns = until_ns.min(lease.deadline_ns);
            }
            history.count("leases renewed");
        }
        _ => {}
    }
    Ok(())
}

/// `first`: where the queue is to go on.
fn reset(history: &mut History, disks: Disks<'_>, sent: &OpenRequest, first: Job, outcome: &Outcome) -> Check {
    let Job { log, queue, offset: to } = first;
    if let Outcome::Unknown(_) = outcome {
        return Ok(());
    }
    let (now, end) = (history.tick(), history.end_max(log));
    let known = &mut history.logs[log];
    for cell in (0..to).map(|offset| Cell::Done(queue, offset)).chain([Cell::AllDone(queue)]) {
        known.cells.withdraw(cell, sent.moment);
    }
    if let Outcome::Refused(_) = outcome {
        known.resets.remove(&sent.moment);
        return Ok(());
    }
    // XGROUP SETID forgets cancellations, but nobody cancels in its queue.
    for offset in 0..end {
        let cell = Cell::Done(queue, offset);
        match known.cancelled.get(&(queue, offset)) {
            _ if offset < to => known.cells.settle(cell, YES, sent.moment, now),
            None => known.cells.settle(cell, NONE, sent.moment, now),
            // The journal has it as open until the queue meets it again. `queues.rs` checks that nobody gets it.
            Some(since) => {
                known.cells.begin(cell, NONE, sent.moment);
                *history.census.entry("cancellations kept by resets").or_default() += u64::from(*since < now);
            }
        }
    }
    history.count("queues reset");
    is_stored(history, disks, sent, first)
}

fn is_stored(history: &History, disks: Disks<'_>, sent: &OpenRequest, first: Job) -> Check {
    let Job { log, queue, offset: to } = first;
    let (known, disk) = (&history.logs[log], disks.primary);
    if !history.is_live(log) || !history.excuses.must_check("P15", history.unhealed_damage(log)) {
        return Ok(());
    }
    let journal = durability::journal(known, queue, disk).unwrap_or_default();
    for offset in LogImage::read(&known.folder(), disk).messages.into_keys() {
        let was_cancelled = known.cancelled.get(&(queue, offset)).is_some_and(|since| *since < sent.moment);
        // An earlier release would deliver it.
        let needs_feature = was_cancelled && offset >= to && !history.may_drop(log, offset);
        if needs_feature && !format::lists(disk, Layer::Platter, "\"queue-resets\"") {
            return broken("P15", "a queue is reset to before a cancelled job, and its directory does not say so");
        }
        let (job, is_done) = (Job { log, queue, offset }, journal.is_done(offset));
        let is_right = known.cells.may_be(Cell::Done(queue, offset), if is_done { YES } else { NONE }, Moment::MAX);
        let may_be_skipped =
            || is_done && (!is_still_there(history, job) || queues::needs_no_worker(history, log, queue, offset, disk));
        if !is_right && !may_be_skipped() {
            let (name, state) = (history.address(log), if is_done { "done" } else { "not done" });
            let operations = &sent.call.operations;
            return broken("P15", format!("{operations:?} is answered, and offset {offset} of {name} is {state}"));
        }
    }
    Ok(())
}
