//! What the producers of Kafka's transactions are told, and what a start keeps of it (P24).
//!
//! - A fenced producer achieves nothing, and none is fenced without a reason.
//! - An answered commit has all its records, its markers and its offset on the platter.
//! - After a start a commit in any log means a commit in all, and of the offset.

use super::durability::{self, Disks, DurabilityClaim};
use super::{atomicity, isolation};
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::feature::Feature;
use crate::history::call::{
    Group, LogOp, Moment, Operation, Outcome, ReplyError, StagedOffset, TransactionOp, TransactionStep,
};
use crate::history::register::{Cell, YES};
use crate::history::transactions::{FencingRequest, Grant, TransactionOutcome};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};
use crate::stored::image::LogImage;
use plimsoll_core::api::Level;
use std::collections::BTreeSet;

/// Notes what a request allows the broker to do from now on.
pub(super) fn sent(history: &mut History, op: &TransactionOp, sent: Moment) {
    match *op {
        TransactionOp::Init { producer, .. } => {
            let name = history.kafka.producers[producer].name;
            history.kafka.fences.push(FencingRequest { name, sent, ended: Moment::MAX });
        }
        TransactionOp::Abort { name } => history.kafka.fences.push(FencingRequest { name, sent, ended: Moment::MAX }),
        TransactionOp::Step(number, TransactionStep::Stage(offset, _)) => {
            history.kafka.all[number].offset = Some(offset);
            if let Some(first) = history.topic_of(offset.log).logs.first().copied() {
                history.logs[first].cells.begin(Cell::Subscribed(offset.group), YES, sent);
            }
        }
        TransactionOp::Step(number, TransactionStep::Commit) => {
            history.kafka.all[number].commit_sent.get_or_insert(sent);
            if let Some(StagedOffset { log, group, next }) = history.kafka.all[number].offset {
                history.logs[log].cells.begin(Cell::Committed(group), next as i64, sent);
                history.logs[log].record_consumed(group, next);
            }
        }
        TransactionOp::Step(number, TransactionStep::Abort) => history.kafka.all[number].is_abort_sent = true,
        TransactionOp::Step(number, TransactionStep::AddLog(log)) => history.kafka.all[number].added_logs.push(log),
        TransactionOp::Step(_, TransactionStep::AddGroup(_)) => {}
    }
}

/// Whether a refusal has a cause that only transactions know.
pub(super) fn explains(history: &History, sent: &OpenRequest, operation: &Operation, error: &ReplyError) -> bool {
    let has_lost_log = |number| history.logs_of_transaction(number).into_iter().any(|log| !history.is_live(log));
    match (operation, error) {
        (Operation::Transaction(TransactionOp::Init { current: Some(_), .. }), ReplyError::Fenced) => true,
        (Operation::Transaction(TransactionOp::Abort { .. }), ReplyError::Conflict) => true,
        (Operation::Transaction(op), ReplyError::NoTopic) => op.log().is_some_and(|log| !history.is_live(log)),
        // A commit waits while it is unknown whether a partition has its records.
        (Operation::Transaction(TransactionOp::Step(number, _)), ReplyError::AnyOf(_)) => {
            let is_damaged = history.logs_of_transaction(*number).into_iter().any(|log| history.is_damaged(log));
            is_damaged || history.is_coordinator_damaged() || has_lost_log(*number)
        }
        (Operation::Log(log, LogOp::GetCommitted { group }), ReplyError::Unstable) => {
            sent.call.requires_stable && may_be_unstable(history, *log, *group, sent.moment)
        }
        _ => history.transaction_in(operation).is_some_and(|number| match error {
            ReplyError::Fenced => history.may_be_fenced(number),
            // A batch gets this code also while the coordinator is loading.
            ReplyError::TooFewCopies => true,
            ReplyError::UsedSequence => reuses_sequence(history, operation),
            ReplyError::OutOfOrder => history.kafka.grant_of(number).sent < history.kafka.last_break,
            _ => false,
        }),
    }
}

fn reuses_sequence(history: &History, operation: &Operation) -> bool {
    matches!(operation, Operation::Log(_, LogOp::Publish { batch, .. }) if history.batches[*batch].reuses_sequence)
}

fn may_be_unstable(history: &History, log: usize, group: Group, since: Moment) -> bool {
    let is_meant = |it: StagedOffset| it.group == group && history.partition_of(it.log) == history.partition_of(log);
    history.kafka.all.iter().any(|transaction| {
        let may_be_open = transaction.ended.is_none_or(|ended| ended > since || ended <= history.kafka.last_break);
        may_be_open && transaction.offset.is_some_and(is_meant)
    })
}

pub(super) fn answered(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    operation: &Operation,
    outcome: &Outcome,
) -> Check {
    if let Some(index) = history.kafka.fences.iter().position(|fence| fence.sent == sent.moment) {
        history.kafka.fences[index].ended = history.tick();
    }
    match (operation, outcome) {
        (_, Outcome::Refused(ReplyError::Fenced)) => history.count("producers fenced"),
        (Operation::Transaction(TransactionOp::Init { producer, current }), Outcome::Initialized { id, epoch }) => {
            if let Some(current) = current {
                may_renew_epoch(history, *current, sent.moment)?;
            }
            let grant = Grant { id: *id, epoch: *epoch, sent: sent.moment, answered: history.tick() };
            initialized(history, *producer, grant)?;
        }
        (Operation::Transaction(TransactionOp::Abort { name }), Outcome::Done { .. }) => {
            fence(history, name, sent.moment);
        }
        (Operation::Log(log, LogOp::GetCommitted { group }), Outcome::Done { .. }) if sent.call.requires_stable => {
            is_stable(history, *log, *group, sent.moment)?;
        }
        (_, Outcome::Done { .. }) => {
            if let Some(number) = history.transaction_in(operation) {
                step_is_done(history, disks, sent, number, operation)?;
            }
        }
        _ => {}
    }
    Ok(())
}

/// A producer may go on after its timeout, but not after another one or the operator has fenced it (KIP-360).
fn may_renew_epoch(history: &History, producer: usize, sent: Moment) -> Check {
    let producer = &history.kafka.producers[producer];
    let is_remembered = producer.grant.is_some_and(|grant| grant.sent > history.kafka.last_break);
    if is_remembered && producer.fenced.is_some_and(|fenced| fenced < sent) {
        return broken("P24", format!("a fenced producer takes its id back: {producer:?}"));
    }
    Ok(())
}

fn initialized(history: &mut History, producer: usize, grant: Grant) -> Check {
    let mut earlier = history.kafka.producers.iter().filter_map(|producer| producer.grant);
    if earlier.any(|it| (it.id, it.epoch) == (grant.id, grant.epoch) && it.sent > history.kafka.last_break) {
        return broken("P24", format!("two producers get the id {} with the epoch {}", grant.id, grant.epoch));
    }
    let name = history.kafka.producers[producer].name;
    fence(history, name, grant.sent);
    history.kafka.producers[producer].grant = Some(grant);
    Ok(())
}

/// The producers that had this id before that moment are fenced, and their transactions are over.
fn fence(history: &mut History, name: &str, before: Moment) {
    let now = history.tick();
    for (number, producer) in history.kafka.producers.iter_mut().enumerate() {
        if producer.name != name || producer.grant.is_none_or(|grant| grant.answered > before) {
            continue;
        }
        producer.fenced.get_or_insert(now);
        for transaction in history.kafka.all.iter_mut().filter(|transaction| transaction.producer == number) {
            transaction.ended.get_or_insert(now);
            if transaction.commit_sent.is_none() {
                transaction.fate = TransactionOutcome::Aborted;
            }
            // No reply waits for the markers of an abort that an earlier process has decided.
            if transaction.began > history.process.started {
                transaction.released.get_or_insert(now);
            }
        }
    }
}

/// A consumer that began at the old offset would process the input of the open transaction again (KIP-447).
fn is_stable(history: &History, log: usize, group: Group, since: Moment) -> Check {
    for (number, transaction) in history.kafka.all.iter().enumerate() {
        let is_staged = transaction.offset.is_some_and(|it| it.log == log && it.group == group)
            && transaction.offset_acknowledged.is_some_and(|at| at < since);
        if is_staged && history.is_live(log) && history.is_certainly_open(number) {
            let name = history.address(log);
            return broken("P24", format!("the offset of {name} counts as stable, and transaction {number} has one"));
        }
    }
    Ok(())
}

fn step_is_done(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    number: usize,
    operation: &Operation,
) -> Check {
    history.excuses.check("P24");
    if history.kafka.producer_of(number).fenced.is_some_and(|fenced| fenced < sent.moment) {
        return broken("P24", format!("a fenced producer may do {operation:?}"));
    }
    let now = history.tick();
    let transaction = &mut history.kafka.all[number];
    let Operation::Transaction(TransactionOp::Step(_, step)) = operation else {
        transaction.acknowledged += 1;
        return Ok(());
    };
    match step {
        TransactionStep::AddLog(_) | TransactionStep::AddGroup(_) => Ok(()),
        TransactionStep::Stage(offset, Some(member)) if member.has_epoch => {
            transaction.offset_acknowledged = Some(now);
            history.count("offsets with an epoch in transactions");
            super::ownership::committed(history, sent, member, offset.log, &Outcome::DONE)
        }
        TransactionStep::Stage(_, Some(member))
            if sent.generation.as_ref().is_some_and(|it| *it != member.generation) =>
        {
            broken("P24", format!("{member:?} adds an offset, and the group is at {:?}", sent.generation))
        }
        TransactionStep::Stage(..) => {
            transaction.offset_acknowledged = Some(now);
            Ok(())
        }
        TransactionStep::Abort => {
            transaction.ended.get_or_insert(now);
            if transaction.began > history.process.started {
                transaction.released.get_or_insert(now);
            }
            history.count("transactions aborted");
            isolation::decide(history, number, false, format_args!("an abort is answered"))
        }
        TransactionStep::Commit => {
            transaction.ended.get_or_insert(now);
            isolation::decide(history, number, true, format_args!("a commit is answered"))?;
            committed(history, disks, sent, number)
        }
    }
}

fn committed(history: &mut History, disks: Disks<'_>, sent: &OpenRequest, number: usize) -> Check {
    let (transaction, now) = (history.kafka.all[number].clone(), history.tick());
    if !history.excuses.must_check("P24", Excuse::LostOutcome.when(transaction.fate == TransactionOutcome::Damaged)) {
        return Ok(());
    }
    history.count("transactions committed");
    if transaction.began < history.process.started {
        history.count("transactions committed across a start");
    }
    let first_sent = transaction.commit_sent.expect("it was answered");
    for batch in transaction.batches.iter().map(|batch| &history.batches[*batch]) {
        let was_removed = batch.offset.is_some_and(|offset| offset < history.logs[batch.log].start(first_sent));
        if was_removed && history.is_live(batch.log) && first_sent > history.process.started {
            let name = history.address(batch.log);
            return broken("P24", format!("transaction {number} commits, though {name} had removed its records"));
        }
    }
    let (live, deleted): (Vec<usize>, Vec<usize>) =
        history.logs_of_transaction(number).into_iter().partition(|log| history.is_live(*log));
    for log in live {
        isolation::has_marker(
            history,
            disks,
            DurabilityClaim { log, level: sent.call.level, sent: sent.moment },
            number,
        )?;
        isolation::read_outcomes(history, log, disks.primary)?;
        history.acted(log, Feature::KafkaTransactions);
    }
    history.kafka.all[number].has_all_markers = deleted.is_empty();
    history.kafka.all[number].released.get_or_insert(now);
    let Some(StagedOffset { log, group, next }) = transaction.offset.filter(|it| history.is_live(it.log)) else {
        return Ok(());
    };
    history.count("offsets committed by transactions");
    // A repeated request writes nothing, so the offset can have been written at any time since the first.
    let cell = Cell::Committed(group);
    history.logs[log].cells.withdraw(cell, sent.moment);
    history.logs[log].cells.settle(cell, next as i64, first_sent, now);
    durability::cell(history, disks, DurabilityClaim { log, level: sent.call.level, sent: first_sent }, cell)
}

/// A start need not have what happened from `before` on, except what has reached `level`. Every reply to a producer
/// waits for the copies.
pub(super) fn go_back(history: &mut History, before: Moment, level: Option<Level>) {
    if level.is_none() {
        history.record_break();
    }
    // Only a restore is sure to know that it has gone back.
    if level.is_none() && before > 0 {
        for producer in history.kafka.producers.iter_mut().filter(|producer| producer.grant.is_some()) {
            producer.fenced.get_or_insert(history.kafka.last_break);
        }
    }
    for transaction in &mut history.kafka.all {
        if transaction.ended.is_none_or(|ended| ended >= before && level.is_none()) {
            (transaction.ended, transaction.released, transaction.has_all_markers) = (None, None, false);
            if transaction.fate != TransactionOutcome::Damaged {
                transaction.fate = TransactionOutcome::Unknown;
            }
        }
    }
}

/// A broker is ready. The history knows which logs exist, and has taken no offset of a group from this disk yet.
pub(super) fn started(history: &mut History, disk: &SimDisk, now: Moment) -> Check {
    for fence in &mut history.kafka.fences {
        fence.ended = fence.ended.min(now);
    }
    let mut unmarked = BTreeSet::new();
    for log in history.live_logs() {
        unmarked.extend(isolation::read_outcomes(history, log, disk)?);
    }
    for number in 0..history.kafka.all.len() {
        // The platter does not show whether one without its records has its marker. `lost_transactions_end` asks.
        let may_be_cut = history.may_be_cut(number, disk);
        let transaction = &mut history.kafka.all[number];
        let is_marked = !unmarked.contains(&number) && (transaction.has_all_markers || !may_be_cut);
        transaction.released = (transaction.ended.is_some() && is_marked).then_some(now);
        if transaction.fate != TransactionOutcome::Committed {
            continue;
        }
        if !transaction.has_all_markers {
            has_its_offset(history, number, disk)?;
        } else if unmarked.contains(&number) {
            return broken("P24", format!("the commit of transaction {number} was answered, and a marker is lost"));
        }
    }
    Ok(())
}

fn has_its_offset(history: &History, number: usize, disk: &SimDisk) -> Check {
    let transaction = &history.kafka.all[number];
    if let (Some(StagedOffset { log, group, next }), Some(sent)) = (transaction.offset, transaction.commit_sent)
        && history.is_live(log)
        && let Some(stored) = durability::stored_value(history, log, Cell::Committed(group), disk)
        && !history.logs[log].cells.was_written_since(Cell::Committed(group), stored, sent)
    {
        return broken("P24", format!("transaction {number} is committed, and its group is at {stored}, not {next}"));
    }
    Ok(())
}

/// A committed transaction has all its records, and an open one that has lost some can only be aborted. The history
/// must have learnt what is on this disk.
pub(super) fn are_whole(history: &mut History, disk: &SimDisk) -> Check {
    for number in 0..history.kafka.all.len() {
        let transaction = &history.kafka.all[number];
        let mut acknowledged = transaction.batches.iter().copied().take(transaction.acknowledged);
        let publish = |batch: usize| Operation::Log(history.batches[batch].log, LogOp::publish(batch));
        if transaction.fate == TransactionOutcome::Committed
            && let Some(batch) = acknowledged.find(|batch| atomicity::is_missing(history, &publish(*batch), disk))
        {
            return broken("P24", format!("transaction {number} is committed without its batch {batch}"));
        }
        let is_open = transaction.fate == TransactionOutcome::Unknown && transaction.commit_sent.is_none();
        if is_open && history.has_lost_data && acknowledged.any(|batch| is_lost(history, batch, disk)) {
            history.kafka.all[number].fate = TransactionOutcome::Aborted;
        }
    }
    Ok(())
}

fn is_lost(history: &History, batch: usize, disk: &SimDisk) -> bool {
    let batch = &history.batches[batch];
    let image = LogImage::read(&history.logs[batch.log].folder(), disk);
    history.is_live(batch.log)
        && batch.offset.is_none_or(|offset| offset >= image.start && !image.messages.contains_key(&offset))
}
