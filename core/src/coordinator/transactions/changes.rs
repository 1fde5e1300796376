//! Stores the next state of an id, and replies when it is safe.
//!
//! A change that ends a transaction also has its offsets, in the same batch. What is on disk if the power fails:
//!
//! - Usually one record of the commit log has that batch and all markers. A start finds all of them, or none.
//! - If the commit log can't take the record, as on a full disk, the batch is forced first and decides. The markers
//!   follow, and a start writes those that are missing (crash story: *the marker that came first*).
//!
//! With copies each reply waits for `REPLICATED`. So a takeover has all that a producer was told, and it can go on.

use super::delays::DelayGuard;
use super::ids::PendingChange;
use super::markers::PendingMarker;
use super::{NotDone, TransactionStorage, UnforcedChange, partitions_of};
use crate::api::{OperationId, Publish, Reply};
use crate::budget::meter;
use crate::commit_log::{NoRecord, TransactionOutcome};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::coordinator::Coordinator;
use crate::coordinator::generations::MessageSink;
use crate::coordinator::store::{CommitBatch, own_partition, place_of};
use crate::effect::FieldValue;
use crate::error::{Code, RequestError};
use crate::format::layout::is_of_dead_letters;
use crate::format::transactional_id::{IdState, TransactionParts, TransactionStage, push_id};
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::log::admit::Admission;
use crate::operation::{Operation, ReplyAt, WakeCondition};
use crate::partition::Partitions;
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::OnceCell;
use core::mem;

/// No producer is given this epoch, so it fences all. The next one gets a new producer id.
pub(super) const REVOKED_EPOCH: i16 = i16::MAX;
/// For so long an end waits until all its logs have room at the same moment. With thousands that may never come.
const RECORD_WAIT_MS: u64 = 1_000;
/// The most commits that an id keeps for logs that are not served (P13). To forget one could tear it, so further
/// commits are refused.
const KEPT_COMMITS_MAX: u64 = 256;

/// An operation, and its result when the change is safe.
pub(super) struct ChangeRequester<'a> {
    pub(super) op: &'a Operation,
    pub(super) result: Result<Reply, RequestError>,
}

/// Why the broker aborts a transaction that its producer has not ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum AbortReason {
    Timeout,
    Operator,
    LostRecords,
    NewProducer,
}

impl Coordinator {
    /// Aborts the open transaction of an id, if there is one, and refuses its producer from now on. Otherwise that
    /// could commit the rest of its records as a new transaction.
    pub(super) fn fence(
        &mut self,
        cx: &mut Context,
        storage: &mut TransactionStorage<'_>,
        id: &Arc<str>,
        reason: AbortReason,
        requester: Option<ChangeRequester<'_>>,
    ) -> Result<(), NotDone> {
        let entry = &self.transactions.ids.entries[id];
        let (state, is_open) = (&entry.state, entry.state.is_open());
        let age_ms = ms_since(cx, state.began_ms);
        let mut next =
            IdState { previous: None, parts: TransactionParts::default(), commits: state.commits.clone(), ..*state };
        next.producer.epoch = if entry.is_revoked { REVOKED_EPOCH } else { state.producer.epoch.saturating_add(1) };
        // No other producer has taken the id, so this one may ask for the new epoch and start over, as in Kafka.
        if reason == AbortReason::Timeout && next.producer.epoch != REVOKED_EPOCH {
            next.previous = Some(state.producer);
        }
        if is_open {
            next.stage = TransactionStage::Aborted;
        }
        self.store_state(cx, storage, id, next, requester)?;
        if is_open {
            self.transactions.timed_out += u64::from(reason == AbortReason::Timeout);
            report_abort(cx, id, reason, age_ms);
        }
        Ok(())
    }

    /// Appends the next state of an id that is not changing. If that is not open, it ends the open transaction.
    pub(super) fn store_state(
        &mut self,
        cx: &mut Context,
        storage: &mut TransactionStorage<'_>,
        id: &Arc<str>,
        mut next: IdState,
        requester: Option<ChangeRequester<'_>>,
    ) -> Result<(), NotDone> {
        let op = requester.as_ref().map(|requester| requester.op);
        next.last_break = self.transactions.last_break;
        let was_open = self.transactions.ids.get(id).is_some_and(|entry| entry.state.is_open());
        let log = own_partition(storage.partitions).log().clone();
        let appended = if was_open && !next.is_open() {
            self.append_end(cx, storage, id, &mut next, op)
        } else {
            // A transaction begins only with the space for its abort.
            log.keep_space_for(self.transactions.ids.outcomes_with(id, &next));
            self.append_state(cx, storage.partitions, id, &next).map(|()| Vec::new())
        };
        let unmarked = appended.inspect_err(|_| log.keep_space_for(self.transactions.ids.outcomes))?;
        log.storage().sharing.record_transaction();
        self.store.hold_offsets(&next.parts);
        let mut entry = self.transactions.ids.take(id).unwrap_or_default();
        assert!(entry.change.is_none(), "an id has one change at a time");
        assert_transition(&entry.state, &next);
        if !was_open {
            entry.deadline = cx.now().after_ms(next.timeout_ms);
            entry.has_lost_records = false;
        }
        if next.producer != entry.state.producer {
            entry.is_revoked = false;
            entry.delays = DelayGuard::default();
        }
        let is_in_record = !log.has_uncovered();
        if let Some(op) = op.filter(|_| is_in_record || log.is_sharing()) {
            entry.join_round(&log.storage().sharing, op);
        }
        entry.changed_ms = cx.io.now().wall_ms;
        let reply = requester.map(|requester| (requester.op.id, requester.result));
        let before = mem::replace(&mut entry.state, next);
        entry.change = Some(Box::new(PendingChange { before, reply, unmarked, markers: 0 }));
        self.transactions.ids.put(id, entry);
        self.transactions.in_flight.push_back(UnforcedChange { id: id.clone(), end: log.next(), log });
        Ok(())
    }

    /// Appends the end of the open transaction. Returns the logs that still lack their markers.
    fn append_end(
        &mut self,
        cx: &mut Context,
        storage: &mut TransactionStorage<'_>,
        id: &Arc<str>,
        next: &mut IdState,
        op: Option<&Operation>,
    ) -> Result<Vec<LogKey>, NotDone> {
        let entry = &self.transactions.ids.entries[id];
        let decision = decision_of(&entry.state, next);
        let (logs, are_all_served) = logs_with_records(cx, storage.partitions, &entry.state);
        let mut kept_commits = if storage.has_absent_logs() { entry.kept_commits } else { 0 };
        let mut batch = CommitBatch::default();
        if decision.commits {
            if kept_commits as u64 > cx.io.scaled(KEPT_COMMITS_MAX) {
                let message = "too many commits wait for a topic that is set aside; repair that topic";
                return Err(RequestError::new(Code::Corrupt, message).into());
            }
            for group in entry.state.parts.groups.keys() {
                // Crash story: *the member that came back*.
                let members = self.groups.get_mut(group).map(|(members, ..)| members);
                let mut sink = MessageSink { cx, partitions: storage.partitions, store: &mut self.store };
                if let Some(cause) = self.generations.supersede(&mut sink, group, members)? {
                    return Err(NotDone::Wait(cause));
                }
            }
            push_offsets(&mut batch, storage.partitions, &entry.state.parts);
            next.commits.truncate(kept_commits);
            next.commits.push(decision.transaction);
            // A crash can undo the deletion of a log that gets no marker.
            if !are_all_served && storage.is_deleting {
                kept_commits = next.commits.len();
            }
        }
        push_id(&mut batch.batch, id, Some(next));
        let mut unmarked = Vec::new();
        let own = own_partition(storage.partitions).log().clone();
        // Only from here on may a frame take the space that was kept for this outcome.
        own.keep_space_for(self.transactions.ids.outcomes_with(id, next));
        if logs.is_empty() || !append_record(cx, storage, decision, &logs, &batch, op)? {
            self.append_outcome(cx, &own, &batch)?;
            unmarked.extend(logs.iter().map(LogHandle::key));
        }
        self.store.outcome_appended(storage.partitions, batch);
        self.transactions.ids.known_mut(id).kept_commits = kept_commits;
        Ok(unmarked)
    }

    /// Appends the batch that ends a transaction, without its markers.
    fn append_outcome(&mut self, cx: &mut Context, own: &LogHandle, batch: &CommitBatch) -> Result<(), NotDone> {
        cx.io.spend(u64::from(batch.batch.count()) * meter::TOPIC);
        let publish = Publish::of_broker(batch.batch.clone());
        let admission = own.admit_outcome(&mut self.transactions.sender, &publish);
        cx.pump_soon(own.key());
        match admission {
            Admission::Admitted(_) => {
                own.want_durable(cx, own.next() - 1);
                Ok(())
            }
            Admission::Refused(error) => Err(error.into()),
            _ => Err(NotDone::Wait(WakeCondition::FreeSpace(own.key()))),
        }
    }

    fn append_state(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        id: &str,
        state: &IdState,
    ) -> Result<(), NotDone> {
        let mut batch = CommitBatch::default();
        push_id(&mut batch.batch, id, Some(state));
        if !self.store.append_as(cx, partitions, batch, &mut self.transactions.sender)? {
            return Err(wait_for_space(partitions));
        }
        Ok(())
    }

    /// The durable watermark of some log has moved. The groups must have got their offsets.
    #[inline]
    pub(in crate::coordinator) fn continue_changes(&mut self, cx: &mut Context, partitions: &Partitions, key: LogKey) {
        while let Some(UnforcedChange { id, .. }) =
            self.transactions.in_flight.pop_front_if(|it| it.log.key() == key && it.end <= it.log.durable())
        {
            self.state_is_durable(cx, partitions, &id);
        }
        if !self.transactions.markers.is_empty() {
            self.collect_markers(cx, partitions, key);
        }
    }

    fn state_is_durable(&mut self, cx: &mut Context, partitions: &Partitions, id: &Arc<str>) {
        let entry = self.transactions.ids.known_mut(id);
        let change = entry.change.as_mut().expect("it was in flight");
        if change.unmarked.is_empty() {
            return self.finish_change(cx, id);
        }
        let (logs, decision) = (mem::take(&mut change.unmarked), decision_of(&change.before, &entry.state));
        change.markers = logs.len();
        for log in logs {
            self.write_marker(cx, partitions, PendingMarker { log, decision, owner: Some(id.clone()) });
        }
    }

    /// The change is durable in all its logs.
    pub(super) fn finish_change(&mut self, cx: &mut Context, id: &Arc<str>) {
        let mut entry = self.transactions.ids.take(id).expect("an id that is changing does not expire");
        let PendingChange { before, reply, unmarked, markers } = *entry.change.take().expect("it was changing");
        assert!(unmarked.is_empty() && markers == 0, "a change ends only after all its markers (P24)");
        self.store.release_offsets(&before.parts);
        match entry.state.stage {
            TransactionStage::Committed if before.is_open() => self.transactions.committed += 1,
            TransactionStage::Aborted | TransactionStage::Empty if before.is_open() => {
                self.transactions.aborted += 1;
                cx.notify(Notice::Aborted);
            }
            _ => {}
        }
        self.transactions.ids.put(id, entry);
        if let Some((operation, result)) = reply {
            answer(cx, operation, result);
        }
        cx.notify(Notice::Wake(WakeCondition::Transaction(id.clone())));
        self.transactions.set_timer(cx);
    }
}

/// Sends a result whose state is durable. A repeated request waits for the copies too, which may still lack that state.
pub(super) fn answer(cx: &mut Context, operation: OperationId, result: Result<Reply, RequestError>) {
    if cx.awaits_copies() {
        cx.notify(Notice::Replicate(ReplyAt::if_replicated(operation, result)));
    } else {
        cx.outbox.finish(operation, result);
    }
}

pub(super) fn wait_for_space(partitions: &mut Partitions) -> NotDone {
    NotDone::Wait(WakeCondition::FreeSpace(own_partition(partitions).log().key()))
}

/// 0 if the wall clock was set back before that time.
pub(super) fn ms_since(cx: &Context, wall_ms: i64) -> u64 {
    cx.io.now().wall_ms.saturating_sub(wall_ms).max(0) as u64
}

/// The steps that an id can take (P24). A repair can leave any state, so this judges only the step, and not `before`.
fn assert_transition(before: &IdState, next: &IdState) {
    let begins = next.is_open() && !before.is_open();
    assert_eq!(next.serial, before.serial + u64::from(begins), "each transaction gets the next serial");
    if before.is_open() && !next.is_open() {
        assert!(
            next.parts == TransactionParts::default(),
            "a transaction that has ended holds no partition and no offset"
        );
    }
    match (before.stage, next.stage) {
        // A producer can initialize the id at any time.
        (_, TransactionStage::Empty) => {}
        (_, TransactionStage::Open) => assert_eq!(next.producer, before.producer, "a transaction has one producer"),
        (TransactionStage::Open, TransactionStage::Committed) => {
            assert_eq!(next.producer, before.producer, "a producer that is fenced commits nothing");
            assert_eq!(next.commits.last(), Some(&before.transaction()), "a start finds the last commit");
        }
        (TransactionStage::Open, TransactionStage::Aborted) => {
            assert!(next.producer.epoch >= before.producer.epoch, "an epoch never goes back")
        }
        (_, TransactionStage::Committed | TransactionStage::Aborted) => {
            assert_eq!(next.stage, before.stage, "an outcome is final")
        }
    }
}

fn decision_of(open: &IdState, next: &IdState) -> TransactionOutcome {
    assert!(open.is_open() && !next.is_open(), "only the end of a transaction has markers (P24)");
    let commits = next.stage == TransactionStage::Committed;
    TransactionOutcome { transaction: open.transaction(), producer_epoch: open.producer.epoch, commits }
}

/// The served logs in which an open transaction has records, and whether all its partitions are served.
fn logs_with_records(cx: &Context, partitions: &mut Partitions, open: &IdState) -> (Vec<LogHandle>, bool) {
    let (mut logs, mut are_all_served) = (Vec::new(), true);
    for place in partitions_of(&open.parts) {
        cx.io.spend(meter::TOPIC);
        match partitions.at(&place).map(|partition| partition.log().clone()) {
            // A log of dead letters has two names, and needs only one marker.
            Ok(log) if is_of_dead_letters(&place.topic) && logs.iter().any(|it: &LogHandle| it.key() == log.key()) => {}
            Ok(log) if log.open_transaction(open.transaction()).is_some() => logs.push(log),
            Ok(_) => {}
            Err(_) => are_all_served = false,
        }
    }
    (logs, are_all_served)
}

fn push_offsets(batch: &mut CommitBatch, partitions: &mut Partitions, parts: &TransactionParts) {
    let all_logs = OnceCell::new();
    for (key, value) in parts.offsets() {
        // The offset of a deleted log must not replace a commit in a later topic of the same name (P5).
        let exists = match partitions.at(&place_of(key)).map(|partition| partition.log_number()) {
            Ok(served) => served == value.log,
            Err(_) => {
                all_logs.get_or_init(|| partitions.log_numbers()).as_ref().is_none_or(|all| all.contains(&value.log))
            }
        };
        if exists {
            batch.push(key.clone(), Some(value.clone()));
        }
    }
}

/// Appends the batch and the markers as one record. `false`: that is not possible, and not worth a wait.
fn append_record(
    cx: &mut Context,
    storage: &mut TransactionStorage<'_>,
    decision: TransactionOutcome,
    logs: &[LogHandle],
    batch: &CommitBatch,
    op: Option<&Operation>,
) -> Result<bool, NotDone> {
    let own = own_partition(storage.partitions).log().clone();
    let may_wait = op.is_some_and(|op| cx.now().ms_since(op.received) < RECORD_WAIT_MS);
    match storage.commit_log.end_transaction(cx, storage.partitions, decision, logs, &own, batch.batch.clone()) {
        Ok(()) => Ok(true),
        Err(NoRecord::Wait(cause)) if may_wait => Err(NotDone::Wait(cause)),
        Err(_) => Ok(false),
    }
}

pub(super) fn report_abort(cx: &Context, id: &str, reason: AbortReason, age_ms: u64) {
    let reason = match reason {
        AbortReason::Timeout => "timeout",
        AbortReason::Operator => "operator",
        AbortReason::LostRecords => "lost-records",
        AbortReason::NewProducer => "new-producer",
    };
    let fields = [
        ("id", FieldValue::Text(id.into())),
        ("reason", FieldValue::Text(reason.into())),
        ("ageMs", FieldValue::Number(age_ms)),
    ];
    cx.report("TRANSACTION_ABORTED", fields);
}
