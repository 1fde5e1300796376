//! Each refusal has a cause that the manual names (P11, P13, P14).

use super::durability::Disks;
use super::queues::{self, Job};
use super::{removal, transactions};
use crate::excuse::Excuse;
use crate::history::call::{
    Group, LATE_COMMIT, LogOp, Moment, Operation, Outcome, Queue, QueueOp, ReplyError, TopicOp,
};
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
    let Some(error) = outcome.error() else {
        return if sent.has_rights { Ok(()) } else { broken("P14", format!("a guest may do {operation:?}")) };
    };
    if may_mean_over_capacity(error) {
        history.process.over_capacity = history.tick();
    }
    // Any part can refuse a transaction, and any partition a request for its topic.
    let is_joint = sent.call.is_transaction || sent.call.is_for_topic;
    let causes = if is_joint { &sent.call.operations[..] } else { std::slice::from_ref(operation) };
    let is_legal = causes.iter().any(|cause| has_cause(history, disks, sent, cause, error));
    let promise = match error {
        ReplyError::DiskFull | ReplyError::OverCapacity | ReplyError::AnyOf(_) => "P11",
        ReplyError::OverMemory | ReplyError::QueueFull => "P13",
        ReplyError::Corrupt | ReplyError::OutOfRange | ReplyError::NoTopic => "P1",
        ReplyError::OutOfOrder | ReplyError::UsedId => "P16",
        ReplyError::Fenced | ReplyError::Unstable | ReplyError::UsedSequence => "P24",
        _ => "P14",
    };
    let excuse = history.excuses.covering(Excuse::UsedUpBallast, sent.moment);
    let excuse =
        excuse.filter(|_| !is_legal && may_mean_disk_full(error) && sent.has_rights && acknowledges(operation));
    if history.excuses.must_check(promise, excuse) && !is_legal {
        return broken(promise, format!("{operation:?} is refused without a cause: {error:?}"));
    }
    if matches!(error, ReplyError::OverCapacity | ReplyError::OverMemory | ReplyError::QueueFull)
        && !history.process.has_named_limit
    {
        return broken("P13", format!("{operation:?} is refused with {error:?}, and the operator is not told"));
    }
    if let (Operation::Log(_, LogOp::Publish { batch, .. }), Outcome::Unknown(ReplyError::TooFewCopies)) =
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

/// A batch after one that is to be tried again is not out of order. librdkafka would raise its epoch, and send the
/// batches that wait for copies as new ones (P16).
fn judge_retry(history: &mut History, client: usize, log: usize, batch: usize, outcome: &Outcome) -> Check {
    let before = history.logs[log].batch_to_retry.remove(&client);
    match outcome {
        Outcome::Refused(ReplyError::TooFewCopies | ReplyError::AnyOf(_)) => {
            history.logs[log].batch_to_retry.insert(client, batch);
        }
        Outcome::Refused(ReplyError::OutOfOrder) if before.is_some() && before == history.batches[batch].follows => {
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
    error: &ReplyError,
) -> bool {
    let (config, process) = (disks.config, history.process);
    match error {
        _ if sent.has_rights && transactions::explains(history, sent, operation, error) => true,
        ReplyError::AnyOf(all) => all.iter().any(|error| has_cause(history, disks, sent, operation, error)),
        ReplyError::Denied => !sent.has_rights,
        ReplyError::Ending => process.is_stopping || process.had_io_error,
        // No other reply may tell a guest anything about the topic.
        _ if !sent.has_rights => false,
        // P22 bounds how long these last.
        ReplyError::Loading | ReplyError::OldLeaderEpoch | ReplyError::Rejoin | ReplyError::JoinAs(_) => true,
        ReplyError::UnknownEnd | ReplyError::Unstable if may_need_leader_lease(history, disks, sent, operation) => true,
        ReplyError::UnknownEnd => {
            // RETRY reads the dead letters, and has no field for a wait.
            let is_retry = matches!(operation, Operation::Log(_, LogOp::Queue(_, QueueOp::Retry)));
            let waits = sent.call.wait_ms > 0 && !is_retry;
            let is_poll = !waits && sent.on_logs().all(|(_, op)| !matches!(op, LogOp::Publish { .. }));
            is_poll && sent.on_logs().any(|(log, _)| history.may_await_copies(log, sent.moment))
        }
        ReplyError::NoSession => sent.call.share.as_ref().is_some_and(|share| share.is_wrong),
        // A transaction needs the commit log, and can publish.
        ReplyError::DiskFull if acknowledges(operation) && !sent.call.is_transaction => {
            process.was_full && process.is_stopping
        }
        ReplyError::DiskFull => process.was_full && !only_reads(operation),
        ReplyError::OverMemory => config.memory_bytes > 0,
        ReplyError::QueueFull if has_waited_for_reprieves(history, sent, operation) => true,
        ReplyError::TooFewCopies => disks.machine.is_some(),
        ReplyError::Corrupt => process.had_io_error || may_meet_damage(history, operation),
        _ => match operation {
            Operation::Log(log, op) => {
                !history.is_live(*log) || has_cause_in_log(history, disks, sent, *log, op, error)
            }
            Operation::Topic(_, TopicOp::Delete) => *error == ReplyError::NoTopic,
            Operation::Topic(topic, TopicOp::Alter { .. } | TopicOp::SetKafkaConfig { .. })
                if *error == ReplyError::NoTopic =>
            {
                history.topics[*topic].logs.first().is_none_or(|log| !history.is_live(*log))
            }
            Operation::Topic(..) => *error == ReplyError::OverCapacity && config.total_capacity_bytes > 0,
            Operation::Unsubscribe(_) => *error == ReplyError::Conflict,
            // The group has the other protocol, or a static member has not left.
            Operation::Member(..) | Operation::Heartbeat(_) => {
                *error == ReplyError::Conflict && history.members.were_tried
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
            Operation::Log(_, ref op) if op.consumes() || matches!(op, LogOp::Queue(_, QueueOp::Take { .. })) => {
                history.process.has_missed_store
            }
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

fn may_mean_over_capacity(error: &ReplyError) -> bool {
    match error {
        ReplyError::AnyOf(all) => all.iter().any(may_mean_over_capacity),
        other => *other == ReplyError::OverCapacity,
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

fn may_mean_disk_full(error: &ReplyError) -> bool {
    matches!(error, ReplyError::AnyOf(all) if all.contains(&ReplyError::DiskFull)) || *error == ReplyError::DiskFull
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
    error: &ReplyError,
) -> bool {
    let (config, plan, known) = (disks.config, history.plan_of(log), &history.logs[log]);
    match (error, op) {
        (ReplyError::UsedId, LogOp::Publish { batch, .. }) => match history.batches[*batch].id {
            Some(PublishId::TextOf(earlier)) => !is_cancelled_everywhere(history, earlier, sent.moment),
            _ => false,
        },
        (ReplyError::OverCapacity, LogOp::Publish { .. } | LogOp::Queue(_, QueueOp::Retry)) => {
            config.total_capacity_bytes > 0 || matches!(plan.retention, Retention::Reject | Retention::DropOldest)
        }
        // Messages that wait for a retry don't count. Without other requests it is known how many consumers have.
        (ReplyError::QueueFull, LogOp::Queue(Queue::Stream, _)) if history.is_undisturbed(sent) => {
            queues::held_max(history, log, Queue::Stream) >= config.pending_max as usize
        }
        (ReplyError::QueueFull, LogOp::Queue(..)) => history.end_max(log) >= u64::from(config.pending_max),
        (ReplyError::NeedsPartition, _) if !sent.call.is_for_topic => {
            known.cells.possible(Cell::Partitions, sent.moment).len() > 1
        }
        (ReplyError::NoTopic, LogOp::Queue(queue, _)) if sent.call.share.is_some() => {
            history.attached.get(&(*queue, log)).is_none_or(|since| *since > sent.moment)
        }
        // Kafka has no other code for a queue that a rival has deleted.
        (ReplyError::NoTopic, LogOp::Queue(queue, QueueOp::Reset { .. })) => {
            known.cells.was_written_since(Cell::QueueExists(*queue), NONE, sent.moment)
        }
        // The first letter creates their topic.
        (ReplyError::NoTopic, LogOp::ReadLetters { from }) => {
            *from == 0
                && (!history.is_undisturbed(sent) || queues::current_letters(history, log, disks.primary).end == 0)
        }
        (ReplyError::NoQueue, LogOp::Queue(queue, _)) => {
            known.cells.may_be(Cell::QueueExists(*queue), NONE, sent.moment)
        }
        (ReplyError::Conflict, _) => may_conflict(history, sent, log, op),
        (ReplyError::OutOfOrder, LogOp::Publish { batch, .. }) => {
            let batch = &history.batches[*batch];
            let before = batch.follows.map(|before| &history.batches[before]);
            let is_next = before.is_none_or(|before| before.acknowledged.unwrap_or(Moment::MAX) < sent.moment);
            !is_next || batch.reuses_sequence
        }
        (
            ReplyError::OutOfRange,
            LogOp::Read { from: at, .. } | LogOp::Seek { to: at } | LogOp::Purge { before: at },
        ) => {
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
