//! Enters each request and each reply into the history, and calls the checkers.

pub(crate) use super::durability::Disks;

use super::durability::{self, DurabilityClaim};
use super::queues::Job;
use super::{
    epochs, job_states, limits, membership, offsets, ownership, queues, reading, refusals, removal, shares,
    topic_groups, topics, transactions,
};
use crate::feature::Feature;
use crate::history::call::{
    Call, Group, LATE_COMMIT, LogOp, MemberOp, Membership, Moment, Operation, Outcome, QueueOp, ReplyError, TopicOp,
};
use crate::history::log::{Replicated, UnseenLeases};
use crate::history::register::{Cell, NONE, YES};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};
use plimsoll_core::api::Level;

/// A client sends a request. Returns the moment that names it.
pub(crate) fn sent(history: &mut History, client: usize, has_rights: bool, call: Call) -> Moment {
    let moment = history.tick();
    let (at_ns, generation) = (history.now_ns, history.generation.clone());
    let is_contested = history.open.values().any(|other| ends_leases(other, client));
    let sent = OpenRequest {
        operations_sent: call.operations.len(),
        client,
        has_rights,
        call,
        moment,
        at_ns,
        generation,
        is_contested,
    };
    for other in history.open.values_mut() {
        other.is_contested |= ends_leases(&sent, other.client);
    }
    // What a guest asks for must leave no trace.
    for operation in sent.call.operations.iter().filter(|_| has_rights) {
        // A group that has only fetched is stored before it is deleted, and a crash can leave it.
        if let Operation::Log(log, LogOp::DeleteGroup) = operation {
            history.logs[*log].cells.begin(Cell::Committed(Group::Ordered), 0, moment);
        }
        for write in writes(history, operation) {
            history.logs[write.log].cells.begin(write.cell, write.value, moment);
        }
        begin(history, operation, moment);
        shares::sent(history, &sent, operation);
        if let Operation::Topic(topic, TopicOp::Delete) = *operation {
            topics::deletion_sent(history, topic, &sent);
        }
        queues::sent(history, operation);
        limits::sent(history, operation);
        if let Operation::Log(log, op) = operation {
            topic_groups::sent(history, client, *log, op);
        }
        if let Operation::Log(log, LogOp::Pause { queue: Some(queue), is_paused: true })
        | Operation::Log(log, LogOp::Queue(queue, QueueOp::Delete)) = *operation
        {
            topics::may_copy_pause(history, log, queue);
        }
        if let Operation::Log(log, LogOp::Queue(queue, op)) = *operation {
            match op {
                QueueOp::Open | QueueOp::Reserve { .. } if sent.call.is_for_topic => {
                    topics::may_get_queue(history, log, queue)
                }
                QueueOp::Reserve { .. } | QueueOp::Delete => queues::may_be_created_again(history, log, queue, op),
                QueueOp::Configure { .. } => topics::may_copy_settings(history, log, queue),
                _ => {}
            }
        }
        // A transaction creates its ordered group first, and that stays if the transaction fails.
        if let (Operation::Log(log, LogOp::Commit { group, .. }), true) = (operation, sent.call.is_transaction)
            && (history.logs[*log].last_move.is_some() || !history.is_set(*log, Cell::Committed(*group)))
        {
            let now = history.tick();
            history.logs[*log].cells.begin(Cell::Committed(*group), 0, now);
        }
    }
    history.open.insert(moment, sent);
    moment
}

/// The request gets no reply. It may have been carried out, or may still be.
pub(crate) fn interrupted(history: &mut History, moment: Moment) {
    let sent = history.open.remove(&moment).expect("a request is open until now");
    history.count("requests interrupted");
    history.process.has_lost_replies = true;
    history.process.has_lost_move |= sent.on_logs().any(|(_, op)| op.moves_group());
    for operation in &sent.call.operations {
        may_be_done(history, operation);
        if let Operation::Log(log, LogOp::Queue(queue, QueueOp::Reserve { max, .. } | QueueOp::Claim { max, .. })) =
            *operation
        {
            history.logs[log].unseen_leases.push(UnseenLeases { queue, count: max as usize, below: None });
        }
    }
    if sent.call.is_transaction {
        history.transactions.push(sent.call);
    }
}

/// A client has lost its connection, and with it the leases from this process and its place in the ordered group.
pub(crate) fn disconnected(history: &mut History, client: usize) {
    let now = history.tick();
    for log in &mut history.logs {
        log.leases.retain(|_, lease| lease.client != client || lease.awaits_client);
        log.group_users.entry(client).and_modify(|until| *until = now.min(*until));
        log.fetched.remove(&client);
        log.batch_to_retry.remove(&client);
    }
}

/// The reply has an outcome for each operation.
pub(crate) fn answered(history: &mut History, disks: Disks<'_>, sent: &OpenRequest, outcomes: &[Outcome]) -> Check {
    history.count("replies");
    history.excuses.check("P14");
    if sent.call.is_for_topic && outcomes.len() > 1 {
        history.count("replies for several partitions");
    }
    if outcomes.len() != sent.call.operations.len() {
        let promise = if sent.call.is_transaction { "P21" } else { "P14" };
        return broken(
            promise,
            format!("a request has {} parts, and its reply has {}", sent.call.operations.len(), outcomes.len()),
        );
    }
    for (operation, outcome) in sent.call.operations.iter().zip(outcomes) {
        refusals::judge(history, disks, sent, operation, outcome)?;
        record_features(history, disks, sent, operation, outcome);
        if sent.has_rights {
            answered_one(history, disks, sent, operation, outcome)?;
            transactions::answered(history, disks, sent, operation, outcome)?;
            shares::answered(history, disks, sent, operation, outcome)?;
            limits::answered(history, sent, operation, outcome, disks.primary)?;
        }
    }
    for (log, _) in sent.on_logs().filter(|(_, op)| sent.has_rights && op.moves_group()) {
        history.logs[log].last_move = Some(history.tick());
    }
    queues::count_deliveries(history, sent, outcomes, disks.primary)?;
    if sent.call.is_transaction && !matches!(outcomes[0], Outcome::Refused(_)) {
        history.transactions.push(sent.call.clone());
    } else if sent.call.is_transaction && sent.on_logs().any(|(_, op)| matches!(op, LogOp::Commit { .. })) {
        // Its next deliveries begin at the committed offsets (P6).
        for log in &mut history.logs {
            log.fetched.remove(&sent.client);
        }
    }
    Ok(())
}

struct CellWrite {
    log: usize,
    cell: Cell,
    value: i64,
}

/// What an operation changes if it succeeds.
fn writes(history: &History, operation: &Operation) -> Vec<CellWrite> {
    let mut writes = Vec::new();
    let mut write = |log: usize, cell: Cell, value: i64| writes.push(CellWrite { log, cell, value });
    match *operation {
        Operation::Log(log, ref op) => match *op {
            LogOp::Commit { group, next, .. } => {
                write(log, Cell::Committed(group), next as i64);
                if let Some(first) = history.topic_of(log).logs.first() {
                    write(*first, Cell::Subscribed(group), YES);
                }
            }
            LogOp::Seek { to } => write(log, Cell::Committed(Group::Ordered), to as i64),
            LogOp::DeleteGroup => write(log, Cell::Committed(Group::Ordered), NONE),
            LogOp::Pause { queue, is_paused } => write(log, Cell::Paused(queue), if is_paused { YES } else { NONE }),
            LogOp::Queue(queue, op) => match op {
                QueueOp::Open => write(log, Cell::QueueExists(queue), YES),
                QueueOp::Configure { lease_ms } => write(log, Cell::QueueSetting(queue), lease_ms as i64),
                QueueOp::Confirm { offset } | QueueOp::Cancel { offset } => write(log, Cell::Done(queue, offset), YES),
                QueueOp::Take { .. } => write(log, Cell::AllDone(queue), YES),
                QueueOp::Rewind => write(log, Cell::AllDone(queue), NONE),
                QueueOp::Delete => {
                    write(log, Cell::QueueExists(queue), NONE);
                    write(log, Cell::AllDone(queue), NONE);
                }
                _ => {}
            },
            _ => {}
        },
        // After a takeover it can concern logs that have come back.
        Operation::Topic(topic, TopicOp::Delete) => {
            for log in (0..history.logs.len()).filter(|log| history.logs[*log].topic == topic) {
                write(log, Cell::Exists, NONE);
            }
        }
        Operation::Topic(topic, op) => {
            for (index, log) in history.topics[topic].logs.iter().enumerate() {
                match op {
                    TopicOp::Grow { partitions } if index == 0 => write(*log, Cell::Partitions, partitions as i64),
                    TopicOp::Alter { value } if index == 0 => write(*log, Cell::Setting, value),
                    TopicOp::SetKafkaConfig { value } if index == 0 => write(*log, Cell::KafkaConfig, value),
                    _ => {}
                }
            }
        }
        Operation::Unsubscribe(group) => {
            for log in 0..history.logs.len() {
                write(log, Cell::Committed(group), NONE);
                write(log, Cell::Subscribed(group), NONE);
            }
        }
        Operation::Member(..) | Operation::NewProducer | Operation::Transaction(_) => {}
        Operation::Heartbeat(_) | Operation::ShortenSessions | Operation::Share(_) => {}
    }
    writes
}

/// Whether a request can end a lease that this client gets at the same time.
fn ends_leases(sent: &OpenRequest, client: usize) -> bool {
    sent.on_logs().any(|(_, op)| match op {
        LogOp::Queue(_, QueueOp::Claim { .. } | QueueOp::Rewind | QueueOp::Delete) => true,
        LogOp::Queue(_, QueueOp::Fail { .. } | QueueOp::Release { .. } | QueueOp::Reject { .. }) => {
            sent.client == client
        }
        _ => false,
    })
}

/// Notes what an operation allows the broker to do from now on.
fn begin(history: &mut History, operation: &Operation, moment: Moment) {
    match operation {
        Operation::Log(log, op) => {
            let known = &mut history.logs[*log];
            if op.moves_group() {
                known.last_move = Some(moment);
            }
            match *op {
                LogOp::Publish { batch, keep, .. } => {
                    history.batches[batch].attempts += 1;
                    known.trims.extend(keep.map(|keep| (moment, keep)));
                }
                LogOp::Commit { next: LATE_COMMIT.., .. } | LogOp::Seek { to: LATE_COMMIT.. } => {}
                LogOp::Commit { group, next, .. } => known.record_consumed(group, next),
                LogOp::Seek { to } => known.record_consumed(Group::Ordered, to),
                LogOp::Purge { before } => known.purged_below = known.purged_below.max(before),
                LogOp::Queue(queue, QueueOp::Expire { .. }) => _ = known.expiring.insert(queue),
                LogOp::Queue(_, QueueOp::Retry) => known.has_retries = true,
                LogOp::Queue(queue, QueueOp::Promote { offset }) => _ = known.promoted.insert(moment, (queue, offset)),
                LogOp::Queue(queue, QueueOp::Timeout { after_ms }) => {
                    let shortest_ms = history.timeouts_ms.entry(queue).or_insert(after_ms);
                    *shortest_ms = after_ms.min(*shortest_ms);
                    history.logs.iter_mut().for_each(|log| log.leases.retain(|(of, _), _| *of != queue));
                }
                LogOp::Queue(queue, QueueOp::Fail { offset, .. }) => _ = known.leases.remove(&(queue, offset)),
                LogOp::Queue(queue, QueueOp::Release { offset }) => {
                    known.leases.remove(&(queue, offset));
                    let deliveries = known.deliveries.entry((queue, offset)).or_default();
                    (deliveries.count, deliveries.released) = (deliveries.count.saturating_sub(1), moment);
                }
                LogOp::Queue(queue, QueueOp::Claim { .. } | QueueOp::Rewind | QueueOp::Delete) => {
                    known.leases.retain(|(of, _), _| *of != queue);
                }
                _ => {}
            }
        }
        Operation::Topic(_, TopicOp::Alter { .. } | TopicOp::SetKafkaConfig { .. }) => {}
        Operation::Topic(topic, op) => history.topics[*topic].unfinished = Some(*op),
        Operation::Transaction(op) => transactions::sent(history, op, moment),
        Operation::Member(_, MemberOp::Join { .. } | MemberOp::Leave) => history.sole_member = None,
        Operation::Heartbeat(heartbeat) => ownership::sent(history, heartbeat),
        Operation::ShortenSessions => history.members.may_have_short_sessions = true,
        Operation::Member(leader, MemberOp::Sync { plan }) => {
            for (id, logs) in plan {
                let member = Membership::classic(leader.generation.clone(), id.clone());
                history.assignments.insert(member, logs.clone());
            }
        }
        _ => {}
    }
}

fn may_be_done(history: &mut History, operation: &Operation) {
    if let Operation::Log(log, LogOp::Queue(queue, QueueOp::Confirm { offset } | QueueOp::Cancel { offset })) =
        operation
        && let Some(entry) = history.logs[*log].entries.get(offset).copied()
    {
        history.logs[*log].finished.insert((*queue, entry.message));
    }
}

fn answered_one(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    operation: &Operation,
    outcome: &Outcome,
) -> Check {
    let now = history.tick();
    if !matches!(outcome, Outcome::Refused(_)) {
        may_be_done(history, operation);
    }
    for CellWrite { log, cell, value } in writes(history, operation) {
        let cells = &mut history.logs[log].cells;
        match outcome {
            Outcome::Done { level, value: answer } => {
                // An acknowledgement never moves the ordered group back.
                let value =
                    if cell == Cell::Committed(Group::Ordered) { value.max(answer.unwrap_or(NONE)) } else { value };
                cells.settle(cell, value, sent.moment, now);
                durability::cell(history, disks, DurabilityClaim { log, level: *level, sent: sent.moment }, cell)?;
            }
            // A request that its client may not send changes nothing (P14).
            Outcome::Refused(ReplyError::Denied) => cells.withdraw(cell, sent.moment),
            // A group is registered before its first commit, which can then wait for room and be refused.
            Outcome::Refused(_) if matches!(cell, Cell::Subscribed(_)) && value == YES => {}
            Outcome::Refused(_) | Outcome::Delivered(_) => cells.withdraw(cell, sent.moment),
            _ => {}
        }
    }
    if let (Operation::Log(log, _), Outcome::Refused(_)) = (operation, outcome) {
        history.logs[*log].promoted.remove(&sent.moment);
        history.logs[*log].given_up.remove(&sent.moment);
    }
    if let Outcome::Assigned(logs) = outcome {
        topic_groups::assigned(history, sent, logs);
    }
    match (operation, outcome) {
        (Operation::Log(log, op), _) => answered_on_log(history, disks, sent, *log, op, outcome),
        (Operation::Member(member, _), _) => membership::answered(history, sent, member, outcome),
        (Operation::Heartbeat(heartbeat), _) => ownership::answered(history, sent, heartbeat, outcome),
        (Operation::Unsubscribe(Group::Members), Outcome::Done { .. }) => ownership::was_empty(history, sent),
        (Operation::NewProducer, Outcome::Done { value: Some(id), .. }) if !history.producers.insert(*id) => {
            broken("P16", format!("two producers get the id {id}"))
        }
        (Operation::Topic(topic, TopicOp::Delete), Outcome::Done { .. } | Outcome::Refused(ReplyError::NoTopic)) => {
            history.topics[*topic].logs.clear();
            history.topics[*topic].unfinished = None;
            Ok(())
        }
        (Operation::Topic(topic, op @ (TopicOp::Create | TopicOp::Grow { .. })), Outcome::Done { .. }) => {
            let partitions = topics::find_logs(history, *topic, disks.primary);
            topics::continues_ids(history, *topic)?;
            let topic = &mut history.topics[*topic];
            topic.unfinished = None;
            if partitions < topic.plan.partitions || topic.logs.len() < partitions {
                return broken("P3", format!("{op:?} is answered, and {} has {} logs", topic.name, topic.logs.len()));
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

fn answered_on_log(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    log: usize,
    op: &LogOp,
    outcome: &Outcome,
) -> Check {
    match (op, outcome) {
        (LogOp::Publish { batch, .. }, Outcome::Refused(_)) => {
            history.batches[*batch].attempts -= 1;
            history.logs[log].trims.remove(&sent.moment);
        }
        (LogOp::Publish { batch, .. }, Outcome::Done { level, value: Some(offset) }) => {
            published(
                history,
                disks,
                DurabilityClaim { log, level: *level, sent: sent.moment },
                *batch,
                *offset as u64,
            )?;
        }
        (
            LogOp::Commit { group: Group::Ordered, next: LATE_COMMIT.., .. } | LogOp::Seek { to: LATE_COMMIT.. },
            Outcome::Done { .. },
        ) => {
            return broken("P5", format!("the ordered group of {} is moved past the end", history.address(log)));
        }
        (LogOp::ReadLetters { from }, Outcome::Delivered(delivery)) => {
            queues::letters_delivered(history, log, *from, delivery, disks.primary)?;
        }
        (_, Outcome::Delivered(delivery)) => {
            reading::delivered(history, disks, sent, (log, op), delivery)?;
            if let LogOp::Queue(queue, QueueOp::Take { .. }) = op {
                // On a full disk they stay pending.
                for (offset, _) in &delivery.messages {
                    history.logs[log].cells.begin(Cell::Done(*queue, *offset), YES, sent.moment);
                }
            }
        }
        (LogOp::Queue(queue, QueueOp::Confirm { offset } | QueueOp::Fail { offset, .. }), Outcome::Done { .. }) => {
            queues::had_lease(history, sent, op, Job { log, queue: *queue, offset: *offset })?;
            history.logs[log].taken.retain(|job, delivered| *job != (*queue, *offset) || *delivered > sent.moment);
        }
        (&LogOp::Queue(queue, QueueOp::GetState { offset }), Outcome::Done { value: Some(state), .. }) => {
            job_states::told(
                history,
                sent,
                Job { log, queue, offset },
                job_states::STATES[*state as usize],
                disks.primary,
            )?;
        }
        (LogOp::Queue(_, QueueOp::Promote { .. }), Outcome::Done { .. }) => history.count("jobs promoted"),
        (LogOp::Queue(_, QueueOp::Retry), Outcome::Done { value: Some(1..), .. }) => {
            queues::retried(history, log, disks.primary)?;
        }
        (LogOp::Queue(queue, QueueOp::Delete), Outcome::Done { .. }) => {
            history.logs[log].deleted_under_heartbeat.retain(|other, met| other != queue || *met > sent.moment);
        }
        // A copy can be between storing the group and deleting it.
        (LogOp::DeleteGroup, Outcome::Done { .. }) => {
            history.logs[log].cells.add_intermediate(Cell::Committed(Group::Ordered), 0, sent.moment);
        }
        (LogOp::Commit { member: Some(member), .. }, _) if member.has_epoch => {
            ownership::committed(history, sent, member, log, outcome)?;
        }
        (LogOp::Commit { member: Some(member), .. }, _) => membership::committed(history, sent, member, outcome)?,
        (LogOp::GetCommitted { group }, Outcome::Done { value: Some(offset), .. }) if history.is_live(log) => {
            let cell = Cell::Committed(*group);
            let cells = &mut history.logs[log].cells;
            if !cells.may_be(cell, *offset, sent.moment) {
                let possible = cells.possible(cell, sent.moment);
                return broken("P5", format!("{cell:?} of {} is {offset}, not {possible:?}", history.address(log)));
            }
            let now = history.tick();
            history.logs[log].cells.settle(cell, *offset, sent.moment, now);
            durability::cell(history, disks, DurabilityClaim { log, level: Level::Durable, sent: sent.moment }, cell)?;
        }
        (LogOp::GetStart | LogOp::Purge { .. }, Outcome::Done { value: Some(start), .. }) => {
            removal::starts_at(history, log, *start as u64, sent.moment, disks.primary)?;
        }
        _ => {}
    }
    topic_groups::answered(history, sent, (log, op), outcome, disks.primary)?;
    epochs::answered(history, log, op, outcome)
}

fn published(history: &mut History, disks: Disks<'_>, claim: DurabilityClaim, number: usize, offset: u64) -> Check {
    if history.batches[number].attempts > 1 && history.batches[number].offset == Some(offset) {
        history.acted(claim.log, Feature::Dedup);
        history.count("batches repeated");
    }
    if history.batches[number].is_compressed() {
        history.acted(claim.log, Feature::Compression);
        history.count("compressed batches");
    }
    offsets::placed(history, number, offset, claim.level)?;
    offsets::told(history, claim.log, offset..offset + history.batches[number].messages.len() as u64, claim.level);
    let now = history.tick();
    let batch = &mut history.batches[number];
    batch.acknowledged.get_or_insert(now);
    let (end, made) = (offset + batch.messages.len() as u64, batch.made);
    if claim.level == Level::Replicated {
        history.replicated_before = history.replicated_before.max(made);
        history.logs[claim.log].replicated.insert(now, Replicated { made, end });
        history.count("replicated");
    }
    let known = &mut history.logs[claim.log];
    if let Some(keep) = known.trims.remove(&claim.sent) {
        known.purged_below = known.purged_below.max(end.saturating_sub(keep));
    }
    durability::message(history, disks, claim, end - 1, "P3")
}

fn record_features(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    operation: &Operation,
    outcome: &Outcome,
) {
    let Some(topic) = history.topic_in(operation) else { return };
    let mut features = Vec::new();
    match outcome {
        Outcome::Refused(ReplyError::Denied) => features.push(Feature::Users),
        Outcome::Refused(ReplyError::OverCapacity | ReplyError::OverMemory | ReplyError::QueueFull) => {
            features.push(Feature::Limits);
        }
        Outcome::Delivered(_) if sent.call.session.as_ref().is_some_and(|session| session.id != 0) => {
            features.push(Feature::Sessions);
        }
        Outcome::Done { level, .. } => {
            match operation {
                Operation::Log(_, LogOp::Commit { group: Group::Ordered, .. }) => features.push(Feature::Groups),
                Operation::Log(_, LogOp::Commit { .. }) => {
                    features.push(Feature::KafkaGroups);
                    history.count("commits taken");
                }
                Operation::Log(_, LogOp::Queue(_, QueueOp::Confirm { .. })) => features.push(Feature::Queues),
                Operation::Log(_, LogOp::Queue(_, QueueOp::Delete)) => history.count("queues deleted"),
                Operation::Log(_, LogOp::Purge { before: 1.. }) => features.push(Feature::Purge),
                Operation::Topic(_, TopicOp::Delete) => features.push(Feature::Deletion),
                _ => {}
            }
            features.extend(sent.call.is_transaction.then_some(Feature::Transactions));
            if let (Level::Replicated, Some(machine)) = (level, disks.machine) {
                features.extend((machine.directories.len() > 1).then_some(Feature::Copies));
                features.extend(machine.store.is_some().then_some(Feature::Store));
            }
        }
        _ => {}
    }
    for feature in features {
        history.meetings.acted(topic, feature);
    }
}
