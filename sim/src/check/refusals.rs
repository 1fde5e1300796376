//! Each refusal has a cause that the manual names (P11, P13, P14).

use super::durability::Disks;
use super::queues::{self, Job};
use super::{removal, transactions};
use crate::excuse::Excuse;
use crate::history::call::{Group, LATE_COMMIT, LogOp, Moment, Operation, Outcome, Queue, QueueOp, Refusal, TopicOp};
use crate::history::log::{Log, Retention};
use crate::history::register::{Cell, NONE, YES};
use crate::history::{Batch, History, OpenRequest, PublishId};
use crate::promise::{Check, broken};

pub(super) fn judge(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    operation: &Operation,
    outcome: &Outcome,
) -> Check {
    if let Operation::Log(log, LogOp::Publish { batch, .. }) = *operation {
        judge_retry(history, sent.client, log, batch, outcome)?;
    }
    let Some(refusal) = outcome.refusal() else {
        return if sent.has_rights { Ok(()) } else { broken("P14", format!("a guest may do {operation:?}")) };
    };
    if may_mean_over_capacity(refusal) {
        history.process.over_capacity = history.tick();
    }
    // Any part can refuse a transaction, and any partition a request for its topic.
    let is_joint = sent.call.is_transaction || sent.call.is_for_topic;
    let causes = if is_joint { &sent.call.operations[..] } else { std::slice::from_ref(operation) };
    let is_legal = causes.iter().any(|cause| has_cause(history, disks, sent, cause, refusal));
    let promise = match refusal {
        Refusal::DiskFull | Refusal::OverCapacity | Refusal::AnyOf(_) => "P11",
        Refusal::OverMemory | Refusal::QueueFull => "P13",
        Refusal::Corrupt | Refusal::OutOfRange | Refusal::NoTopic => "P1",
        Refusal::OutOfOrder | Refusal::UsedId => "P16",
        Refusal::Fenced | Refusal::Unstable | Refusal::UsedSequence => "P24",
        _ => "P14",
    };
    let excuse = history.excuses.covering(Excuse::UsedUpBallast, sent.moment);
    let excuse =
        excuse.filter(|_| !is_legal && may_mean_disk_full(refusal) && sent.has_rights && acknowledges(operation));
    if history.excuses.must_check(promise, excuse) && !is_legal {
        return broken(promise, format!("{operation:?} is refused without a cause: {refusal:?}"));
    }
    if matches!(refusal, Refusal::OverCapacity | Refusal::OverMemory | Refusal::QueueFull)
        && !history.process.has_named_limit
    {
        return broken("P13", format!("{operation:?} is refused with {refusal:?}, and the operator is not told"));
    }
    if let (Operation::Log(_, LogOp::Publish { batch, .. }), Outcome::Unknown(Refusal::TooFewCopies)) =
        (operation, outcome)
    {
        history.count("batches with too few copies");
        // Its producer will repeat it, and without an id it is then stored again.
        if history.process.had_copies < sent.moment && history.batches[*batch].attempts == 1 {
            return broken("P18", format!("batch {batch} is stored and reported as failed, though no copy was lost"));
        }
    }
    Ok(())
}

/// A batch behind one that is to be tried again is not out of order. librdkafka would raise its epoch, and send the
/// batches that wait for copies as new ones (P16).
fn judge_retry(history: &mut History, client: usize, log: usize, batch: usize, outcome: &Outcome) -> Check {
    let before = history.logs[log].batch_to_retry.remove(&client);
    match outcome {
        Outcome::Refused(Refusal::TooFewCopies | Refusal::AnyOf(_)) => {
            history.logs[log].batch_to_retry.insert(client, batch);
        }
        Outcome::Refused(Refusal::OutOfOrder) if before.is_some() && before == history.batches[batch].follows => {
            return broken("P16", format!("batch {batch} is out of order, but the one before it is to be tried again"));
        }
        _ => {}
    }
    Ok(())
}

fn has_cause(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    operation: &Operation,
    refusal: &Refusal,
) -> bool {
    let (config, process) = (disks.config, history.process);
    match refusal {
        _ if sent.has_rights && transactions::explains(history, sent, operation, refusal) => true,
        Refusal::AnyOf(all) => all.iter().any(|refusal| has_cause(history, disks, sent, operation, refusal)),
        Refusal::Denied => !sent.has_rights,
        Refusal::Ending => process.is_stopping || process.had_io_error,
        // No other reply may tell a guest anything about the topic.
        _ if !sent.has_rights => false,
        // P22 bounds how long these last.
        Refusal::Loading | Refusal::OldLeaderEpoch | Refusal::Rejoin | Refusal::JoinAs(_) => true,
        Refusal::UnknownEnd | Refusal::Unstable if may_need_leader_lease(history, disks, sent, operation) => true,
        Refusal::UnknownEnd => {
            // RETRY reads the dead letters, and has no field for a wait.
            let is_retry = matches!(operation, Operation::Log(_, LogOp::Queue(_, QueueOp::Retry)));
            let waits = sent.call.wait_ms > 0 && !is_retry;
            let is_poll = !waits && sent.on_logs().all(|(_, op)| !matches!(op, LogOp::Publish { .. }));
            is_poll && sent.on_logs().any(|(log, _)| history.may_await_copies(log, sent.moment))
        }
        Refusal::NoSession => sent.call.share.as_ref().is_some_and(|share| share.is_wrong),
        // A transaction needs the commit log, and can publish.
        Refusal::DiskFull if acknowledges(operation) && !sent.call.is_transaction => {
            process.was_full && process.is_stopping
        }
        Refusal::DiskFull => process.was_full && !only_reads(operation),
        Refusal::OverMemory => config.memory_bytes > 0,
        Refusal::QueueFull if has_waited_for_reprieves(history, sent, operation) => true,
        Refusal::TooFewCopies => disks.machine.is_some(),
        Refusal::Corrupt => process.had_io_error || may_meet_damage(history, operation),
        _ => match operation {
            Operation::Log(log, op) => {
                !history.is_live(*log) || has_cause_in_log(history, disks, sent, *log, op, refusal)
            }
            Operation::Topic(_, TopicOp::Delete) => *refusal == Refusal::NoTopic,
            Operation::Topic(topic, TopicOp::Alter { .. } | TopicOp::SetKafkaConfig { .. })
                if *refusal == Refusal::NoTopic =>
            {
                history.topics[*topic].logs.first().is_none_or(|log| !history.is_live(*log))
            }
            Operation::Topic(..) => *refusal == Refusal::OverCapacity && config.total_capacity_bytes > 0,
            Operation::Unsubscribe(_) => *refusal == Refusal::Conflict,
            // The group has the other protocol, or a static member has not left.
            Operation::Member(..) | Operation::Heartbeat(_) => {
                *refusal == Refusal::Conflict && history.members.were_tried
            }
            Operation::ShortenSessions | Operation::Share(_) | Operation::NewProducer | Operation::Transaction(_) => {
                false
            }
        },
    }
}

/// Whether the primary of a pair answers this only while it knows that it has no successor.
fn may_need_leader_lease(history: &History, disks: Disks<'_>, sent: &OpenRequest, operation: &Operation) -> bool {
    let is_in_pair = disks.machine.is_some_and(|machine| machine.pair.is_some());
    is_in_pair
        && match *operation {
            Operation::Log(log, LogOp::Read { from, .. }) => from > history.logs[log].durable_end(sent.moment),
            Operation::Log(_, ref op) if op.consumes() => history.process.has_missed_store,
            Operation::Log(_, LogOp::GetCommitted { .. }) => sent.call.requires_stable,
            Operation::Log(_, LogOp::Publish { batch, .. }) => {
                let batch = &history.batches[batch];
                batch.follows.is_some() || batch.reuses_sequence || batch.transaction.is_some()
            }
            _ => false,
        }
}

fn may_meet_damage(history: &History, operation: &Operation) -> bool {
    match operation {
        Operation::Log(log, op) => {
            let needs_coordinator = matches!(op, LogOp::Commit { .. } | LogOp::GetCommitted { .. });
            history.is_damaged(*log) || (needs_coordinator && history.is_coordinator_damaged())
        }
        Operation::Topic(topic, _) => history.topics[*topic].logs.iter().any(|log| history.is_damaged(*log)),
        _ => history.is_coordinator_damaged() || operation.log().is_some_and(|log| history.is_damaged(log)),
    }
}

fn may_mean_over_capacity(refusal: &Refusal) -> bool {
    match refusal {
        Refusal::AnyOf(all) => all.iter().any(may_mean_over_capacity),
        other => *other == Refusal::OverCapacity,
    }
}

/// Whether it needs room, and may have waited too long for the readers of aborted transactions (retention.md).
fn has_waited_for_reprieves(history: &History, sent: &OpenRequest, operation: &Operation) -> bool {
    const WAIT_NS: u64 = 4_500_000_000;
    let needs_room = matches!(
        operation,
        Operation::Topic(_, TopicOp::Create | TopicOp::Grow { .. })
            | Operation::Log(_, LogOp::Publish { .. } | LogOp::Queue(_, QueueOp::Retry))
    );
    let may_be_cut = |batch: &Batch| {
        batch.transaction.is_some() && matches!(history.plan_of(batch.log).retention, Retention::DropOldest)
    };
    needs_room && history.now_ns >= sent.at_ns + WAIT_NS && history.batches.iter().any(may_be_cut)
}

fn may_mean_disk_full(refusal: &Refusal) -> bool {
    matches!(refusal, Refusal::AnyOf(all) if all.contains(&Refusal::DiskFull)) || *refusal == Refusal::DiskFull
}

fn only_reads(operation: &Operation) -> bool {
    matches!(operation, Operation::Log(_, LogOp::Read { .. } | LogOp::Fetch { .. } | LogOp::GetStart))
}

fn acknowledges(operation: &Operation) -> bool {
    matches!(operation, Operation::Log(_, LogOp::Commit { .. } | LogOp::Queue(_, QueueOp::Confirm { .. })))
}

/// Whether this process has told of the cancellation of the whole batch in every queue before that moment (P16).
fn is_cancelled_everywhere(history: &History, batch: usize, before: Moment) -> bool {
    let (batch, started) = (&history.batches[batch], history.process.started);
    let (known, Some(first)) = (&history.logs[batch.log], batch.offset) else { return false };
    let has_cancelled = |queue: Queue| {
        let mut cancelled = (first..).take(batch.messages.len()).map(|job| known.cancelled.get(&(queue, job)));
        cancelled.all(|moment| moment.is_some_and(|moment| (started..before).contains(moment)))
            && !known.cells.may_be(Cell::QueueExists(queue), NONE, batch.made)
    };
    // A queue that the broker has not created yet may be missing in this partition, and keep the id.
    let is_absent = |queue: Queue| {
        let mut logs = history.topic_of(batch.log).logs.iter();
        logs.all(|log| !history.logs[*log].cells.may_be(Cell::QueueExists(queue), YES, batch.made))
    };
    // Redis's consumers can move their queue back, which undoes cancellations.
    is_absent(Queue::Stream)
        && Queue::ALL.into_iter().any(has_cancelled)
        && Queue::ALL.into_iter().all(|queue| has_cancelled(queue) || is_absent(queue))
}

fn has_cause_in_log(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    log: usize,
    op: &LogOp,
    refusal: &Refusal,
) -> bool {
    let (config, plan, known) = (disks.config, history.plan_of(log), &history.logs[log]);
    match (refusal, op) {
        (Refusal::UsedId, LogOp::Publish { batch, .. }) => match history.batches[*batch].id {
            Some(PublishId::TextOf(earlier)) => !is_cancelled_everywhere(history, earlier, sent.moment),
            _ => false,
        },
        (Refusal::OverCapacity, LogOp::Publish { .. } | LogOp::Queue(_, QueueOp::Retry)) => {
            config.total_capacity_bytes > 0 || matches!(plan.retention, Retention::Reject | Retention::DropOldest)
        }
        // Messages that wait for a retry don't count. Without other requests it is known how many consumers have.
        (Refusal::QueueFull, LogOp::Queue(Queue::Stream, _)) if history.is_undisturbed(sent) => {
            queues::held_max(history, log, Queue::Stream) >= config.pending_max as usize
        }
        (Refusal::QueueFull, LogOp::Queue(..)) => history.end_max(log) >= u64::from(config.pending_max),
        (Refusal::NeedsPartition, _) if !sent.call.is_for_topic => {
            known.cells.possible(Cell::Partitions, sent.moment).len() > 1
        }
        (Refusal::NoTopic, LogOp::Queue(queue, _)) if sent.call.share.is_some() => {
            history.attached.get(&(*queue, log)).is_none_or(|since| *since > sent.moment)
        }
        // Kafka has no other code for a queue that a rival has deleted.
        (Refusal::NoTopic, LogOp::Queue(queue, QueueOp::Reset { .. })) => {
            known.cells.was_written_since(Cell::QueueExists(*queue), NONE, sent.moment)
        }
        // The first letter creates their topic.
        (Refusal::NoTopic, LogOp::ReadLetters { from }) => {
            *from == 0
                && (!history.is_undisturbed(sent) || queues::current_letters(history, log, disks.primary).end == 0)
        }
        (Refusal::NoQueue, LogOp::Queue(queue, _)) => known.cells.may_be(Cell::QueueExists(*queue), NONE, sent.moment),
        (Refusal::Conflict, _) => may_conflict(history, sent, log, op),
        (Refusal::OutOfOrder, LogOp::Publish { batch, .. }) => {
            let batch = &history.batches[*batch];
            let before = batch.follows.map(|before| &history.batches[before]);
            let is_next = before.is_none_or(|before| before.acknowledged.unwrap_or(Moment::MAX) < sent.moment);
            !is_next || batch.reuses_sequence
        }
        (Refusal::OutOfRange, LogOp::Read { from: at, .. } | LogOp::Seek { to: at } | LogOp::Purge { before: at }) => {
            *at > known.durable_end(sent.moment)
                || known.gone.contains_key(at)
                || !history
                    .excuses
                    .must_check("P6", Excuse::NotVisible.when(*at > history.visible_end(log, sent.moment)))
                || removal::may_be_gone(history, log, *at, disks.primary).is_ok()
        }
        _ => false,
    }
}

/// Whether another consumer can have the group or the job, or there may be nothing to do.
fn may_conflict(history: &History, sent: &OpenRequest, log: usize, op: &LogOp) -> bool {
    let known = &history.logs[log];
    let may_lack = |cell| known.cells.may_be(cell, NONE, sent.moment);
    // A move goes on after its connection has ended, also if that was an earlier one of this client.
    let is_taken = |log: &Log| {
        log.has_rival_of(sent.client, sent.moment) || (log.last_move.is_some() && history.process.has_lost_move)
    };
    let has_rival = || history.topic_of(log).logs.iter().any(|log| is_taken(&history.logs[*log]));
    match *op {
        LogOp::Fetch { .. } | LogOp::Seek { .. } => has_rival(),
        LogOp::DeleteGroup | LogOp::Pause { queue: None, .. } => {
            has_rival() || may_lack(Cell::Committed(Group::Ordered))
        }
        LogOp::Commit { group: Group::Ordered, next, .. } => {
            let is_delivered = next < LATE_COMMIT && known.fetched.get(&sent.client).is_some_and(|end| next <= *end);
            let was_moved = known.last_move >= known.last_fetch.get(&sent.client).copied();
            // A transaction is also refused for what was acknowledged before.
            has_rival() || !is_delivered || was_moved || sent.call.is_transaction
        }
        // A Kafka group can have members, or the other protocol.
        LogOp::Commit { .. } => true,
        LogOp::Pause { queue: Some(queue), .. } => may_lack(Cell::QueueExists(queue)),
        // One wrong offset of a share consumer refuses all others. `shares.rs` judges that.
        LogOp::Queue(..) if sent.call.share.is_some() => true,
        LogOp::Queue(queue, QueueOp::Confirm { offset }) if !sent.call.is_transaction => {
            !queues::is_held(history, sent, Job { log, queue, offset })
        }
        LogOp::Queue(queue, QueueOp::Reserve { .. } | QueueOp::Claim { .. } | QueueOp::Take { .. }) => {
            may_lack(Cell::QueueExists(queue))
        }
        LogOp::Queue(..) => true,
        _ => false,
    }
}
