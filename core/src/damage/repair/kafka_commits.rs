//! Reads what the coordinator has stored in `__kafka_commits`, and appends what a repair can reconstruct.
//!
//! The end of a transaction is one batch with its outcome and its offsets. If that is lost, the state before it still
//! has the offsets, and the markers have the outcome. Without a new batch, the next start would report an abort, and
//! the group would produce its output again (P24).

use super::identify::FoundLog;
use super::originals::PreRepairView;
use super::plan::RepairPlan;
use super::segments;
use crate::effect::IoError;
use crate::format::frame::{self, Frame, Salt};
use crate::format::group_commit::{CommitKey, CommitValue, GroupCommit};
use crate::format::layout;
use crate::format::message::{Batch, Message};
use crate::format::transaction::TransactionKey;
use crate::format::transactional_id::{IdState, TransactionParts, TransactionStage, id_of, push_id};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::format;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The log numbers of the partitions that begin anew, by escaped topic name and partition index.
pub(super) type NewPartitions = OrderedMap<(Arc<str>, u32), u64>;

/// The log of `__kafka_commits`.
pub(super) struct KafkaCommits {
    pub(super) log: FoundLog,
    /// The end offset of the log's own files after the repair.
    pub(super) end: u64,
    /// Whether the repair may append to the log. False if the log is damaged and is not being repaired.
    pub(super) is_writable: bool,
}

/// The coordinator's state, as replayed from the messages of `__kafka_commits`.
#[derive(Default)]
pub(super) struct CoordinatorState {
    requested: OrderedSet<TransactionKey>,
    new_partitions: NewPartitions,
    /// Whether each of the wanted and interrupted transactions was committed, as far as it is known.
    pub(super) outcomes: OrderedMap<TransactionKey, bool>,
    /// The transactional ids whose last state is open, with no message lost after that state.
    open: OrderedMap<Arc<str>, IdState>,
    pub(super) interrupted: OrderedMap<TransactionKey, InterruptedTransaction>,
    /// The offset commits for partitions that begin anew, each with the partition's new log number.
    stale_commits: OrderedMap<CommitKey, u64>,
}

/// A transaction that was open just before a range of lost messages, and so may have ended in that range.
pub(super) struct InterruptedTransaction {
    pub(super) id: Arc<str>,
    /// The last state before the loss, without the offsets that later commits have replaced.
    pub(super) state: IdState,
    /// Whether the log has no later state for this transactional id.
    is_last: bool,
}

impl KafkaCommits {
    /// Reads `__kafka_commits` when it is outside the scope of the repair.
    pub(super) async fn unrepaired(originals: &PreRepairView, log: FoundLog) -> Result<KafkaCommits, IoError> {
        let (found, mut plan) = (segments::read(originals, &log, &mut |_| {}).await?, RepairPlan::default());
        let end = segments::plan_repair(&mut plan, &log, &found, segments::needed(&log, &found, 0));
        let is_writable = !log.is_watermark_damaged && plan.repair.hurts.iter().all(|hurt| hurt.lost.is_empty());
        Ok(KafkaCommits { log, end, is_writable })
    }

    /// Replays the messages that the next start will find. `may_be_short`: the log may have lost its last messages
    /// without a trace.
    pub(super) async fn replay(
        &self,
        originals: &PreRepairView,
        requested: OrderedSet<TransactionKey>,
        new_partitions: NewPartitions,
        may_be_short: bool,
    ) -> Result<CoordinatorState, IoError> {
        let (mut replay, mut next) =
            (CoordinatorState { requested, new_partitions, ..CoordinatorState::default() }, self.log.start());
        let mut buffer = Vec::new();
        let mut visit = |frame: &Frame<'_>| {
            if frame.offset > next {
                replay.record_loss();
            }
            next = next.max(frame.offset + frame.count);
            let plain = frame.unpack(&mut buffer, originals.io.decoders());
            for (_, message) in plain.and_then(|plain| plain.messages()).into_iter().flatten() {
                replay.replay_message(&message);
            }
        };
        // A commit in a torn tail has not happened.
        segments::replay(originals, &self.log, self.end, &mut visit).await?;
        if next < self.end || may_be_short {
            replay.record_loss();
        }
        Ok(replay)
    }

    /// Plans a new last segment with the lost ends of transactions, and with commits for the new partitions. The
    /// transactions in `left_open` are left to the next start.
    pub(super) fn plan_repair(
        &self,
        plan: &mut RepairPlan,
        replay: CoordinatorState,
        left_open: &OrderedSet<TransactionKey>,
        now_ms: i64,
    ) {
        if !self.is_writable {
            return;
        }
        let (log, mut batches) = (&self.log, Vec::new());
        for (transaction, interrupted) in replay.interrupted.into_iter().filter(|(it, _)| !left_open.contains(it)) {
            let commits = replay.outcomes.get(&transaction) == Some(&true);
            let id = interrupted.id.clone();
            let batch = interrupted.end(commits);
            if commits && batch.count() > 0 {
                let note =
                    format!("transactional id {id:?} gets its lost commit back, with the offsets that are known");
                plan.report_damaged_file(&log.name, &layout::log(&log.dir), "commit-restored", note);
            }
            batches.extend((batch.count() > 0).then_some(batch));
        }
        // Without a commit, a consumer that begins at the latest offset would skip the first new messages (P6).
        for (key, log) in replay.stale_commits {
            let mut batch = Batch::default();
            GroupCommit { key, value: Some(CommitValue { log, ..CommitValue::default() }) }.push_to(&mut batch);
            batches.push(batch);
        }
        if !batches.is_empty() {
            self.append(plan, &batches, now_ms);
        }
    }

    fn append(&self, plan: &mut RepairPlan, batches: &[Batch], now_ms: i64) {
        let KafkaCommits { log, end, .. } = self;
        let (salt, mut bytes, mut next) = (Salt::new(&log.toml.log_id, *end), Vec::new(), *end);
        for frame in log.pending.behind(*end) {
            frame::seal(&mut bytes, salt, frame.offset, frame.payload);
            next += frame.count;
        }
        plan.appended_from.insert(log.dir.clone(), next);
        for batch in batches {
            frame::encode(&mut bytes, salt, next, next, batch.kind_byte(), now_ms, |out| batch.encode(out));
            next += u64::from(batch.count());
        }
        plan.write_instead(layout::segment(&log.dir, *end), bytes);
    }
}

impl CoordinatorState {
    /// The transactions that have certainly not ended.
    pub(super) fn open(&self) -> impl Iterator<Item = TransactionKey> {
        self.open.values().map(IdState::transaction)
    }

    fn record_loss(&mut self) {
        for (id, state) in core::mem::take(&mut self.open) {
            self.requested.insert(state.transaction());
            self.interrupted.insert(state.transaction(), InterruptedTransaction { id, state, is_last: true });
        }
    }

    fn replay_message(&mut self, message: &Message<'_>) {
        if let Some(commit) = GroupCommit::parse(message) {
            self.replay_commit(commit);
        } else if let Some(id) = id_of(message) {
            self.open.remove(&id);
            for interrupted in self.interrupted.values_mut().filter(|it| it.id == id) {
                interrupted.is_last = false;
            }
            if let Some(state) = IdState::parse(message.value) {
                self.replay_state(id, state);
            }
        }
    }

    fn replay_commit(&mut self, GroupCommit { key, value }: GroupCommit) {
        for offsets in self.interrupted.values_mut().filter_map(|it| it.state.parts.groups.get_mut(&key.group)) {
            offsets.remove(&key);
        }
        // A registration names no partition, and stores the log number of partition 0.
        match self.new_partitions.get(&(key.topic.clone(), key.partition.unwrap_or(0))) {
            Some(log) if value.is_some() => self.stale_commits.insert(key, *log),
            _ => self.stale_commits.remove(&key),
        };
    }

    fn replay_state(&mut self, id: Arc<str>, state: IdState) {
        let last = state.transaction();
        for commit in state.commits.iter().filter(|commit| self.requested.contains(commit)) {
            self.outcomes.insert(*commit, true);
        }
        // A state lists the last commit, so all transactions that have ended since were aborted.
        let last_commit = state.commits.last().filter(|commit| commit.producer_id == last.producer_id);
        for transaction in self.requested.range(TransactionKey { serial: 0, ..last }..=last) {
            if Some(transaction) > last_commit {
                self.outcomes.entry(*transaction).or_insert(false);
            }
        }
        if state.is_open() {
            self.outcomes.remove(&last);
            self.interrupted.remove(&last);
            self.open.insert(id, state);
        }
    }
}

impl InterruptedTransaction {
    /// Rebuilds what is still needed of the lost batch that ended this transaction: its offsets if it `commits`, and
    /// its final state unless a later one exists.
    fn end(self, commits: bool) -> Batch {
        let InterruptedTransaction { id, mut state, is_last } = self;
        let mut batch = Batch::default();
        if commits {
            for (key, value) in state.parts.offsets() {
                GroupCommit { key: key.clone(), value: Some(value.clone()) }.push_to(&mut batch);
            }
            state.commits.push(state.transaction());
        }
        if is_last {
            let stage = if commits { TransactionStage::Committed } else { TransactionStage::Empty };
            push_id(&mut batch, &id, Some(&IdState { stage, parts: TransactionParts::default(), ..state }));
        }
        batch
    }
}
