//! Plans what a repair does about Kafka's transactions whose markers are lost (P24).
//!
//! A repaired log gets a `producers` file without transactions, so the next start reads them from the frames. It ends
//! each one that has records and no marker: with a commit if that is the last one that the coordinator knows of its
//! producer, and otherwise with an abort. So a repair has to act only on a commit:
//!
//! | `outcomes.rs` finds it | the repair |
//! |---|---|
//! | committed | [settles](crate::log::pack) the records, so that they need no marker |
//! | aborted or open | leaves them to the start |
//! | undecided | changes nothing, and asks the operator |

use super::commit_log::FoundCommitLog;
use super::identify::{FoundLog, RepairError, identify};
use super::kafka_commits::{CoordinatorState, KafkaCommits, NewPartitions};
use super::losses::LossEvidence;
use super::originals::PreRepairView;
use super::outcomes::{Decisions, KnownOutcomes};
use super::plan::{DamagedRange, FileChange, FileContent, RepairPlan, RepairedSegment};
use super::segments::SegmentContent;
use crate::effect::IoError;
use crate::format::features::FrameFeatures;
use crate::format::frame::{Frame, Kind, LogId, Salt};
use crate::format::layout::{self, LogName};
use crate::format::packed::RemovedRun;
use crate::format::producers;
use crate::format::transaction::{Fate, TransactionKey};
use crate::format::transaction_index::TransactionIndex;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::redo::Redo;
use crate::settings::Setting;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

const MARKER_LOST: &str = "marker-lost";
const UNDECIDED: &str = "transaction-undecided";

/// What the survey has found out about transactions, in all logs.
#[derive(Default)]
pub(super) struct TransactionSurvey {
    logs: Vec<TransactionalLog>,
    outcomes: KnownOutcomes,
    /// One entry for each client topic or partition that loses offsets.
    losses: Vec<LossEvidence>,
    /// The coordinator's log. `None`: it has not been read.
    pub(super) kafka_commits: Option<KafkaCommits>,
    pub(super) new_partitions: NewPartitions,
    /// The commit log has lost records, which may have held the last markers of any log.
    has_lost_records: bool,
    /// The directories of the logs that were taken entirely from a stale copy.
    outdated: OrderedSet<String>,
}

/// A log that has had transactions.
struct TransactionalLog {
    name: LogName,
    id: LogId,
    unmarked: OrderedMap<TransactionKey, UnmarkedRecords>,
    /// A marker below this offset may be lost.
    lost_end: u64,
    /// The end offset of the log's own files after the repair.
    end: u64,
    /// Plans to rewrite the segments that have unmarked records. One is used only if some of its records must be
    /// settled and the repair does not rewrite the segment anyway.
    segments: Vec<RepairedSegment>,
}

/// The records of a transaction that has no marker in their log.
struct UnmarkedRecords {
    /// The offsets from the first record to the last. Other records can be between them.
    offsets: Range<u64>,
    /// The number of records from the log start offset on.
    count: u64,
    /// Whether the transaction was committed, according to the `producers` file. `None`: the file has no outcome for
    /// it.
    stored: Option<bool>,
}

/// Follows the frames that one log will have after the repair, and finds the transactions without a marker.
pub(super) struct TransactionTracker<'a> {
    log: &'a FoundLog,
    stored: TransactionIndex,
    /// The log's frames in the commit log that the tracker has not reached yet.
    spare: VecDeque<Frame<'a>>,
    next: u64,
    has_runs: bool,
    /// The transactions without a marker so far. This field and `lost_end` become those of [`TransactionalLog`].
    unmarked: OrderedMap<TransactionKey, UnmarkedRecords>,
    lost_end: u64,
}

impl<'a> TransactionTracker<'a> {
    pub(super) async fn begin(
        originals: &PreRepairView,
        plan: &RepairPlan,
        log: &'a FoundLog,
    ) -> Result<TransactionTracker<'a>, IoError> {
        let is_format_lost = plan.changes.iter().any(|change| change.path == layout::FORMAT);
        let mut stored = None;
        if is_format_lost || originals.io.features().contains(FrameFeatures::KAFKA_TRANSACTIONS) {
            let (file, _) = originals.producers(&log.dir).await?.unwrap_or_default();
            let id = producers::log_id(&file).filter(|id| *id == log.toml.log_id || log.is_new_id);
            stored = id.and_then(|id| producers::parse_with_transactions(&file, &id)).map(|(_, index)| index);
        }
        let stored: TransactionIndex = stored.unwrap_or_default();
        let spare = log.pending.frames().collect();
        if stored.is_stored() {
            originals.io.add_features(FrameFeatures::KAFKA_TRANSACTIONS);
        }
        Ok(TransactionTracker {
            log,
            stored,
            spare,
            next: log.start(),
            has_runs: false,
            unmarked: OrderedMap::new(),
            lost_end: 0,
        })
    }

    /// Processes the next valid frame of the segments.
    pub(super) fn track_frame(&mut self, frame: &Frame<'_>) {
        self.take_spare_below(frame.offset);
        // Unlike a frame from the commit log, a frame from a segment was present when the stored index was built.
        let is_committed = self.stored.fate_of(frame) == Fate::Committed;
        self.take(frame, if is_committed { Some(true) } else { self.stored.known_outcome(frame) });
    }

    /// Processes the remaining frames from the commit log. Call this after all segments have been read.
    pub(super) fn finish(&mut self) {
        self.take_spare_below(u64::MAX);
    }

    fn take_spare_below(&mut self, end: u64) {
        while let Some(frame) = self.spare.pop_front_if(|frame| frame.offset < end) {
            if frame.offset >= self.next {
                self.take(&frame, self.stored.known_outcome(&frame));
            }
        }
    }

    /// Processes one frame. `stored`: the outcome of its transaction according to the `producers` file, if known.
    fn take(&mut self, frame: &Frame<'_>, stored: Option<bool>) {
        let end = frame.offset + frame.count;
        if frame.kind == Kind::LostRun || RemovedRun::of(frame).is_some_and(|run| run.may_hide_marker) {
            self.lost_end = end;
        } else if frame.offset > self.next {
            self.lost_end = frame.offset;
        }
        self.next = self.next.max(end);
        self.has_runs |= frame.removed_offsets() > 0;
        let Some(transaction) = frame.transaction().filter(|_| end > self.log.start()) else { return };
        if frame.marker().is_some() {
            self.unmarked.remove(&transaction);
        } else {
            let records = self.unmarked.entry(transaction).or_insert(UnmarkedRecords {
                offsets: frame.offset..end,
                count: 0,
                stored,
            });
            records.offsets.end = end;
            records.count += end - frame.offset.max(self.log.start());
        }
    }

    fn evidence(&self, found: &[SegmentContent], lost: &[DamagedRange]) -> LossEvidence {
        let unmarked = self.unmarked.iter().filter(|(_, records)| records.stored.is_none());
        let is_on = |setting: Setting| self.log.toml.settings.get(setting) > Some(0);
        LossEvidence {
            folder: self.log.name.topic.clone(),
            start: self.log.start(),
            lost: lost.iter().map(|hurt| (hurt.lost.clone(), hurt.durable)).collect(),
            batches: found.iter().flat_map(|segment| &segment.damaged_batches).cloned().collect(),
            index: self.stored.clone(),
            unmarked: unmarked.map(|(transaction, records)| (*transaction, records.offsets.end)).collect(),
            may_have_runs: self.has_runs || is_on(Setting::Compact) || is_on(Setting::RetainConsumed),
        }
    }
}

impl TransactionSurvey {
    pub(super) fn new(
        commit_log: Option<&FoundCommitLog>,
        redo: &Redo,
        outdated: OrderedSet<String>,
    ) -> TransactionSurvey {
        let has_lost_records = commit_log.is_some_and(|log| log.plan_repair().repair.has_lost_records)
            || outdated.contains(&layout::topic(layout::COMMIT_LOG));
        TransactionSurvey {
            outcomes: KnownOutcomes::of_commit_log(redo),
            has_lost_records,
            outdated,
            ..TransactionSurvey::default()
        }
    }

    /// The offset up to which a log's own files must reach so that its unmarked records can be settled, which is not
    /// possible in the commit log. 0 if nothing more is needed. `end`: where these files would end otherwise.
    pub(super) fn needed(&self, tracker: &TransactionTracker<'_>, end: u64) -> u64 {
        let reaches_further = tracker.unmarked.values().any(|records| records.offsets.end > end);
        if reaches_further && self.may_be_short(tracker.log) { tracker.log.pending.end } else { 0 }
    }

    /// Whether a log may have lost its last frames without a trace.
    fn may_be_short(&self, log: &FoundLog) -> bool {
        self.has_lost_records || log.slots.current().is_none() || self.outdated.contains(&log.dir)
    }

    /// Adds a log whose segments have been read. `end`: the end offset of its own files after the repair.
    pub(super) fn add(
        &mut self,
        tracker: TransactionTracker<'_>,
        found: &[SegmentContent],
        end: u64,
        lost: &[DamagedRange],
    ) {
        if !lost.is_empty() && !layout::has_brokers_state(&tracker.log.name.topic) {
            self.losses.push(tracker.evidence(found, lost));
        }
        let TransactionTracker { log, stored, next, unmarked, mut lost_end, .. } = tracker;
        if stored.end() == 0 && unmarked.is_empty() {
            return;
        }
        if next < end || self.may_be_short(log) {
            lost_end = u64::MAX;
        }
        let mut segments = Vec::new();
        for segment in found {
            let offsets = segment.base..segment.intact_to;
            if unmarked.values().any(|records| overlap(&records.offsets, &offsets)) {
                segments.push(RepairedSegment {
                    salt: Salt::new(&log.toml.log_id, segment.base),
                    offsets,
                    source: log.segments.get(&segment.base).cloned(),
                    next_base: segment.next_base,
                    spare: Vec::new(),
                    replaced: OrderedMap::new(),
                    committed: OrderedSet::new(),
                });
            }
        }
        self.logs.push(TransactionalLog {
            name: log.name.clone(),
            id: log.toml.log_id,
            unmarked,
            lost_end,
            end,
            segments,
        });
    }

    /// Adds the changes for transactions to an otherwise complete plan, and counts the lost messages. `redo` has the
    /// commit log's records for the logs that were not surveyed.
    pub(super) async fn plan_repair(
        mut self,
        originals: &PreRepairView,
        plan: &mut RepairPlan,
        redo: &mut Redo,
        decisions: &Decisions,
    ) -> Result<(), IoError> {
        self.has_lost_records |= plan.repair.has_lost_records;
        let unmarked = self.keep_doubtful(plan);
        let mut requested = unmarked.clone();
        requested.extend(self.losses.iter().flat_map(|log| &log.batches).filter_map(|batch| batch.transaction));
        let mut replay = self.ask_coordinator(originals, plan, redo, &requested).await?;
        requested.extend(replay.interrupted.keys());
        // If an earlier start had lost a commit, it has stored an abort. So the coordinator's commits are as reliable
        // as a marker, but its aborts are not.
        requested.retain(|transaction| replay.outcomes.get(transaction) != Some(&true));
        self.outcomes.search(originals, requested).await?;
        for (transaction, commits) in &replay.outcomes {
            self.outcomes.ended.entry(*transaction).or_insert(*commits);
        }
        self.outcomes.open.extend(replay.open());
        let undecided = self.ask_operator(plan, unmarked, &replay, decisions);
        let outcomes = &self.outcomes;
        if let Some(kafka_commits) = &self.kafka_commits {
            replay.outcomes.extend(outcomes.ended.clone());
            let left_open = outcomes.open.iter().filter(|it| outcomes.is_open(it)).copied().collect();
            kafka_commits.plan_repair(plan, replay, &left_open, originals.io.now().wall_ms);
        }
        let has_transactions = originals.io.features().contains(FrameFeatures::KAFKA_TRANSACTIONS);
        for log in self.losses {
            plan.repair.losses.add(log, has_transactions, &outcomes.ended, |transaction| outcomes.is_open(transaction));
        }
        for mut log in self.logs {
            log.plan_repair(plan, outcomes, &undecided);
            let path = layout::producers(&log.name.dir());
            if log.is_changed(plan) && plan.changes.iter().all(|change| change.path != path) {
                let (file, _) = originals.read(&path).await?.unwrap_or_default();
                if let Some(file) = producers::without_transactions(&file, &log.id) {
                    plan.write(path, file);
                }
            }
        }
        Ok(())
    }

    /// Keeps only the unmarked records whose marker may be lost in a log that the damage affects, and returns their
    /// transactions. A transaction that can't have lost its marker is noted as open.
    fn keep_doubtful(&mut self, plan: &RepairPlan) -> OrderedSet<TransactionKey> {
        let mut doubtful = OrderedSet::new();
        for log in &mut self.logs {
            let is_affected = log.is_changed(plan) || self.outdated.contains(&log.name.dir());
            for (transaction, records) in core::mem::take(&mut log.unmarked) {
                let may_lack_marker = records.stored.is_some() || records.offsets.end < log.lost_end;
                if self.has_lost_records || (is_affected && may_lack_marker) {
                    self.outcomes.ended.extend(records.stored.map(|commits| (transaction, commits)));
                    doubtful.insert(transaction);
                    log.unmarked.insert(transaction, records);
                } else if !may_lack_marker {
                    self.outcomes.open.insert(transaction);
                }
            }
        }
        doubtful
    }

    /// Replays `__kafka_commits` if it may know the outcome of a `requested` transaction, or if the repair may have to
    /// append to it.
    async fn ask_coordinator(
        &mut self,
        originals: &PreRepairView,
        plan: &mut RepairPlan,
        redo: &mut Redo,
        requested: &OrderedSet<TransactionKey>,
    ) -> Result<CoordinatorState, IoError> {
        let name = LogName::topic(layout::KAFKA_COMMITS);
        let (dir, is_needed) = (name.dir(), !requested.is_empty() || !self.new_partitions.is_empty());
        if is_needed && self.kafka_commits.is_none() && !originals.list(&dir).await?.is_empty() {
            match identify(originals, name, LogId::default(), redo).await {
                Ok(log) => self.kafka_commits = Some(KafkaCommits::unrepaired(originals, log).await?),
                Err(RepairError::Newer(_)) => {}
                Err(RepairError::Io(error)) => return Err(error),
            }
        }
        let Some(kafka_commits) = &self.kafka_commits else { return Ok(CoordinatorState::default()) };
        let may_be_short = self.may_be_short(&kafka_commits.log);
        if !is_needed && !may_be_short && !plan.changes.iter().any(|change| layout::is_in(&change.path, &dir)) {
            return Ok(CoordinatorState::default());
        }
        // Force this log first: the repair may settle records because of a commit that is only in the page cache.
        plan.rely_on(&kafka_commits.log);
        kafka_commits.replay(originals, requested.clone(), self.new_partitions.clone(), may_be_short).await
    }

    /// Applies the operator's decisions to the transactions whose outcome matters and is unknown, and returns those
    /// transactions. Adds a question for each one without a decision.
    fn ask_operator(
        &mut self,
        plan: &mut RepairPlan,
        mut undecided: OrderedSet<TransactionKey>,
        replay: &CoordinatorState,
        decisions: &Decisions,
    ) -> OrderedSet<TransactionKey> {
        undecided.retain(|transaction| !self.outcomes.is_known(transaction));
        let is_writable = self.kafka_commits.as_ref().is_some_and(|log| log.is_writable);
        for (transaction, interrupted) in replay.interrupted.iter().filter(|_| is_writable) {
            if self.outcomes.is_known(transaction) || undecided.contains(transaction) {
                continue;
            }
            if self.outcomes.with_records.contains(transaction) {
                self.outcomes.open.insert(*transaction);
            } else if interrupted.state.parts.offsets().next().is_some() {
                let (name, TransactionKey { producer_id, serial }) =
                    (LogName::topic(layout::KAFKA_COMMITS), transaction);
                let note = format!(
                    "transaction {serial} of producer {producer_id}, with the transactional id {:?}, has offsets of \
                     groups, and nothing shows its outcome",
                    interrupted.id
                );
                plan.report_damaged_file(&name, &layout::log(&name.dir()), UNDECIDED, note);
                undecided.insert(*transaction);
            }
        }
        for transaction in &undecided {
            match decisions.about(*transaction) {
                Ok(true) => _ = self.outcomes.ended.insert(*transaction, true),
                Ok(false) => {}
                Err(question) => plan.repair.questions.push(question),
            }
        }
        undecided
    }
}

impl TransactionalLog {
    /// Whether the plan changes this log's segments, watermark or `producers` file.
    fn is_changed(&self, plan: &RepairPlan) -> bool {
        let dir = self.name.dir();
        let (segments, metadata_files) = (layout::log(&dir), [layout::watermark(&dir), layout::producers(&dir)]);
        plan.changes
            .iter()
            .any(|change| layout::is_in(&change.path, &segments) || metadata_files.contains(&change.path))
    }

    fn plan_repair(&mut self, plan: &mut RepairPlan, outcomes: &KnownOutcomes, undecided: &OrderedSet<TransactionKey>) {
        let dir = self.name.dir();
        let mut committed = OrderedMap::new();
        for (transaction, UnmarkedRecords { offsets, count, stored }) in &self.unmarked {
            let (reason, result) = match stored.or(outcomes.ended.get(transaction).copied()) {
                // Only the log's own files are written again.
                Some(true) if offsets.end <= self.end => {
                    committed.insert(*transaction, offsets);
                    if undecided.contains(transaction) {
                        (UNDECIDED, "nothing shows its outcome, and you have chosen to commit it")
                    } else {
                        (MARKER_LOST, "it was committed, and stays so")
                    }
                }
                Some(false) => (MARKER_LOST, "it was aborted, and stays so"),
                None if outcomes.is_open(transaction) => continue,
                _ => {
                    plan.repair.losses.add_undecided(*count);
                    (UNDECIDED, "nothing shows its outcome; an abort costs its records, which plimsoll dump shows")
                }
            };
            let (TransactionKey { producer_id, serial }, first, last) = (*transaction, offsets.start, offsets.end - 1);
            let note = format!(
                "transaction {serial} of producer {producer_id} has records within offsets {first} to {last}, and no \
                 marker; {result}"
            );
            plan.report_damaged_file(&self.name, &layout::log(&dir), reason, note);
        }
        for segment in core::mem::take(&mut self.segments) {
            let path = layout::segment(&dir, segment.offsets.start);
            let has_committed = committed.values().any(|offsets| overlap(offsets, &segment.offsets));
            if has_committed && plan.changes.iter().all(|change| change.path != path) {
                plan.changes.push(FileChange { path, content: FileContent::Segment(segment) });
            }
        }
        let segments = layout::log(&dir);
        for change in plan.changes.iter_mut().filter(|change| layout::is_in(&change.path, &segments)) {
            if let FileContent::Segment(segment) = &mut change.content {
                segment.committed.extend(committed.keys());
            }
        }
    }
}

fn overlap(one: &Range<u64>, other: &Range<u64>) -> bool {
    one.start < other.end && other.start < one.end
}
