//! Plans what a repair does about Kafka's transactions whose markers are lost (P24).
//!
//! A repaired log gets a `producers` file without transactions, so the next start reads them from the frames. It ends
//! each one that has records and no marker: with a commit if that is the last one that the coordinator knows of its
//! producer, and otherwise with an abort. So a repair has to act only on other evidence of a commit:
//!
//! | the old `producers` file, the commit log or a marker in any partition says | the repair |
//! |---|---|
//! | committed | [settles](crate::log::pack) the records, so that they need no marker |
//! | aborted | leaves them to the start |
//! | nothing | leaves them to the start, and reports them |

use super::commit_log::CommitLog;
use super::identify::{FoundLog, Obstacle, identify};
use super::originals::Originals;
use super::plan::{Change, Content, NewSegment, Plan};
use super::segments::{self, Found};
use crate::effect::IoError;
use crate::format::features::FrameFeatures;
use crate::format::frame::{Frame, Kind, LogId, Salt};
use crate::format::layout::{self, LogName};
use crate::format::packed::RemovedRun;
use crate::format::producers;
use crate::format::transaction::{Fate, TransactionKey};
use crate::format::transaction_index::TransactionIndex;
use crate::recovery::redo::Redo;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

const MARKER_LOST: &str = "marker-lost";
const UNDECIDED: &str = "transaction-undecided";

/// What the survey has found in all logs.
pub(super) struct Transactions {
    logs: Vec<SurveyedLog>,
    /// Whether each of these was committed.
    outcomes: BTreeMap<TransactionKey, bool>,
    /// The commit log has lost records, which can have had the last markers of any log.
    has_lost_records: bool,
    /// As [`Healed::outdated`](super::Healed::outdated).
    outdated: BTreeSet<String>,
}

/// A log that has had transactions.
struct SurveyedLog {
    name: LogName,
    id: LogId,
    unmarked: BTreeMap<TransactionKey, Unmarked>,
    /// A marker below this offset may be lost.
    lost_end: u64,
    /// Where its own files end after the repair.
    end: u64,
    /// How to write the segments with unmarked records again, if nothing else is wrong with them.
    segments: Vec<NewSegment>,
}

/// The records of a transaction that has no marker in their log.
struct Unmarked {
    /// From the first to the last. Other records can be between them.
    offsets: Range<u64>,
    /// Whether the `producers` file has it as committed. `None`: that knows no outcome.
    stored: Option<bool>,
}

/// Follows the frames that one log will have after the repair.
pub(super) struct Tracker<'a> {
    log: &'a FoundLog,
    stored: TransactionIndex,
    /// The frames of the commit log that it has not come to.
    spare: VecDeque<Frame<'a>>,
    next: u64,
    /// These two are as in [`SurveyedLog`].
    unmarked: BTreeMap<TransactionKey, Unmarked>,
    lost_end: u64,
}

impl<'a> Tracker<'a> {
    pub(super) async fn begin(originals: &Originals, plan: &Plan, log: &'a FoundLog) -> Result<Tracker<'a>, IoError> {
        let is_format_lost = plan.changes.iter().any(|change| change.path == layout::FORMAT);
        let mut stored = None;
        if is_format_lost || originals.io.features().contains(FrameFeatures::KAFKA_TRANSACTIONS) {
            let (file, _) = originals.read(&layout::producers(&log.dir)).await?.unwrap_or_default();
            let id = producers::log_id(&file).filter(|id| *id == log.toml.log_id || log.is_new_id);
            stored = id.and_then(|id| producers::parse_with_transactions(&file, &id)).map(|(_, index)| index);
        }
        let stored: TransactionIndex = stored.unwrap_or_default();
        let spare = log.pending.frames().collect();
        if stored.is_stored() {
            originals.io.add_features(FrameFeatures::KAFKA_TRANSACTIONS);
        }
        Ok(Tracker { log, stored, spare, next: log.start(), unmarked: BTreeMap::new(), lost_end: 0 })
    }

    /// Takes the next valid frame of the segments.
    pub(super) fn note(&mut self, frame: &Frame<'_>) {
        self.take_spare_below(frame.offset);
        // Unlike a frame of the commit log, this one was there when the index was built.
        let is_committed = self.stored.fate(frame) == Fate::Committed;
        self.take(frame, if is_committed { Some(true) } else { self.stored.known_outcome(frame) });
    }

    /// The segments were read.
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

    /// `stored`: as in [`Unmarked`].
    fn take(&mut self, frame: &Frame<'_>, stored: Option<bool>) {
        let end = frame.offset + frame.count;
        if frame.kind == Kind::LostRun || RemovedRun::of(frame).is_some_and(|run| run.may_hide_marker) {
            self.lost_end = end;
        } else if frame.offset > self.next {
            self.lost_end = frame.offset;
        }
        self.next = self.next.max(end);
        let Some(transaction) = frame.transaction().filter(|_| end > self.log.start()) else { return };
        if frame.marker().is_some() {
            self.unmarked.remove(&transaction);
        } else {
            let records = self.unmarked.entry(transaction).or_insert(Unmarked { offsets: frame.offset..end, stored });
            records.offsets.end = end;
        }
    }
}

impl Transactions {
    pub(super) fn new(commit_log: Option<&CommitLog>, redo: &Redo, outdated: BTreeSet<String>) -> Transactions {
        let mut outcomes = BTreeMap::new();
        for pending in redo.logs().filter_map(|log| redo.get(&log)) {
            for marker in pending.frames().filter_map(|frame| frame.marker()) {
                outcomes.insert(marker.transaction, marker.commits);
            }
        }
        let has_lost_records = commit_log.is_some_and(|log| log.plan().repair.has_lost_records);
        Transactions { logs: Vec::new(), outcomes, has_lost_records, outdated }
    }

    /// The offset up to which a log's own files must reach, because records can be settled only there. `end`: where
    /// they end otherwise.
    pub(super) fn needed(&self, tracker: &Tracker<'_>, end: u64) -> u64 {
        let reaches_further = tracker.unmarked.values().any(|records| records.offsets.end > end);
        if self.has_lost_records && reaches_further { tracker.log.pending.end } else { 0 }
    }

    /// Adds a log whose segments were read. `end`: where its own files end after the repair.
    pub(super) fn add(&mut self, tracker: Tracker<'_>, found: &[Found], end: u64) {
        let Tracker { log, stored, next, unmarked, mut lost_end, .. } = tracker;
        if stored.end() == 0 && unmarked.is_empty() {
            return;
        }
        if next < end || log.slots.current().is_none() || self.outdated.contains(&log.dir) {
            lost_end = u64::MAX;
        }
        let mut segments = Vec::new();
        for segment in found {
            let offsets = segment.base..segment.whole_to;
            if unmarked.values().any(|records| overlap(&records.offsets, &offsets)) {
                segments.push(NewSegment {
                    salt: Salt::new(&log.toml.log_id, segment.base),
                    offsets,
                    source: log.segments.get(&segment.base).cloned(),
                    next_base: segment.next_base,
                    spare: Vec::new(),
                    replaced: BTreeMap::new(),
                    committed: BTreeSet::new(),
                });
            }
        }
        self.logs.push(SurveyedLog { name: log.name.clone(), id: log.toml.log_id, unmarked, lost_end, end, segments });
    }

    /// Completes a plan that has everything else.
    pub(super) async fn plan(mut self, originals: &Originals, plan: &mut Plan) -> Result<(), IoError> {
        let has_lost_records =
            plan.repair.has_lost_records || self.outdated.contains(&layout::topic(layout::COMMIT_LOG));
        self.logs.retain(|log| has_lost_records || log.is_changed(plan) || self.outdated.contains(&log.name.dir()));
        let mut wanted = BTreeSet::new();
        for SurveyedLog { unmarked, lost_end, .. } in &mut self.logs {
            // The others are simply open.
            unmarked.retain(|_, it| has_lost_records || it.stored.is_some() || it.offsets.end < *lost_end);
            for (transaction, records) in unmarked.iter() {
                wanted.insert(*transaction);
                self.outcomes.extend(records.stored.map(|commits| (*transaction, commits)));
            }
        }
        wanted.retain(|transaction| !self.outcomes.contains_key(transaction));
        if !wanted.is_empty() {
            self.search(originals, wanted).await?;
        }
        for mut log in self.logs {
            log.plan(plan, &self.outcomes);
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

    /// Reads the topics once more, also those that are not repaired, until it has a marker of each transaction. To
    /// remember all markers the first time would take memory that grows with the topics.
    async fn search(&mut self, originals: &Originals, mut wanted: BTreeSet<TransactionKey>) -> Result<(), IoError> {
        for entry in originals.list(layout::TOPICS).await? {
            if wanted.is_empty() || !entry.is_dir || !layout::is_topic_name(&entry.name) {
                continue;
            }
            let name = LogName::topic(&entry.name);
            let log = match identify(originals, name, LogId::default(), &mut Redo::default()).await {
                Ok(log) => log,
                Err(Obstacle::Newer(_)) => continue,
                Err(Obstacle::Io(error)) => return Err(error),
            };
            let mut visit = |frame: &Frame<'_>| {
                if let Some(marker) = frame.marker()
                    && wanted.remove(&marker.transaction)
                {
                    self.outcomes.insert(marker.transaction, marker.commits);
                }
            };
            segments::read(originals, &log, &mut visit).await?;
        }
        Ok(())
    }
}

impl SurveyedLog {
    /// Whether the plan changes which frames it has, or what is known of them.
    fn is_changed(&self, plan: &Plan) -> bool {
        let dir = self.name.dir();
        let (segments, small) = (layout::log(&dir), [layout::watermark(&dir), layout::producers(&dir)]);
        plan.changes.iter().any(|change| layout::is_in(&change.path, &segments) || small.contains(&change.path))
    }

    fn plan(&mut self, plan: &mut Plan, outcomes: &BTreeMap<TransactionKey, bool>) {
        let dir = self.name.dir();
        let mut committed = BTreeMap::new();
        for (transaction, Unmarked { offsets, stored }) in &self.unmarked {
            let (reason, result) = match stored.or(outcomes.get(transaction).copied()) {
                // Only the log's own files are written again.
                Some(true) if offsets.end <= self.end => {
                    committed.insert(*transaction, offsets);
                    (MARKER_LOST, "it was committed, and stays so")
                }
                Some(false) => (MARKER_LOST, "it was aborted, and stays so"),
                _ => (
                    UNDECIDED,
                    "the next start aborts it here, unless it is the last known commit of its transactional id; \
                     plimsoll dump shows its records",
                ),
            };
            let (TransactionKey { producer_id, serial }, first, last) = (*transaction, offsets.start, offsets.end - 1);
            let note = format!(
                "transaction {serial} of producer {producer_id} has records within offsets {first} to {last}, and no \
                 marker; {result}"
            );
            plan.hurt_file(&self.name, &layout::log(&dir), reason, note);
        }
        for segment in core::mem::take(&mut self.segments) {
            let path = layout::segment(&dir, segment.offsets.start);
            let has_committed = committed.values().any(|offsets| overlap(offsets, &segment.offsets));
            if has_committed && plan.changes.iter().all(|change| change.path != path) {
                plan.changes.push(Change { path, content: Content::Segment(segment) });
            }
        }
        let segments = layout::log(&dir);
        for change in plan.changes.iter_mut().filter(|change| layout::is_in(&change.path, &segments)) {
            if let Content::Segment(segment) = &mut change.content {
                segment.committed.extend(committed.keys());
            }
        }
    }
}

fn overlap(one: &Range<u64>, other: &Range<u64>) -> bool {
    one.start < other.end && other.start < one.end
}
