//! Builds a segment from the intact records of the primary and of its copies. Each can be damaged in another place.
//!
//! No deleted value may come back (P20). `deleted.rs` judges the values that are fetched. A run that may stand for a
//! tombstone is the opposite hazard: the primary may be behind, and still have the value. So the copy that gives such a
//! run becomes a *leader*, and the log is merged again from its start: what the leader has removed before that run goes
//! in the primary too. If the leader is damaged where the primary has a key, its later runs of this kind are not used.
//! Then the other copies that have those runs become leaders too, and the log is merged once more. But such damage does
//! not matter in a leader that has only followed this primary.
//!
//! The gaps in a batch count as runs. Where they can't be used, its messages are fetched row by row.
//!
//! A run that may stand for a transaction's marker makes a leader too, because the primary may still have records that
//! depend on it. They are settled as the leader has them. `outcomes.rs` judges such records when they are fetched.

use super::commit_records::CommitRecords;
use super::deleted::{DeletionVerdict, MissedTombstones};
use super::outcomes::{self, FrameAction, OutcomeFinder};
use super::source::{HealSource, LogPair};
use crate::config::Config;
use crate::damage::new_file::NewFile;
use crate::damage::records::{IntactRecord, RecordCursor};
use crate::effect::{IoError, IoErrorKind};
use crate::format::features::FrameFeatures;
use crate::format::frame::{self, Kind, LogId, Salt};
use crate::format::history::History;
use crate::format::layout;
use crate::format::packed::{self, RemovedRun};
use crate::format::piece::BatchPiece;
use crate::format::transaction_index::TransactionIndex;
use crate::io::{Io, StorageError};
use crate::log::index::Index;
use crate::ordered::{OrderedMap, OrderedSet, sort_by_key};
use crate::recovery::metadata_files;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

const WRITE_BYTES: u64 = 256 << 10;

/// The most merges that are tried with leaders. The first asks every copy at each hole, so the second has all leaders
/// that can help.
pub(crate) const MERGES_WITH_LEADERS: usize = 2;

/// The leaders, by their names.
pub(crate) type Leaders = OrderedMap<String, Lead>;

/// Up to which offsets the runs of a leader can be used.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Lead {
    /// Below this offset the merged log removes what the leader has removed, so all the leader's runs can be used.
    end: u64,
    /// From `end` to this offset no record depends on a marker, so the leader's runs without tombstones can be used.
    markers_end: u64,
}

/// The records of one log in the primary and in its copies. Segments are merged in ascending order.
pub(crate) struct RecordMerger<'a> {
    io: &'a Io,
    config: &'a Config,
    history: &'a History,
    dir: String,
    id: LogId,
    /// The copies whose commit logs are not among the donors yet. A commit log is large, so it is read only if a record
    /// is missing.
    unread: Vec<&'a HealSource>,
    /// Below this offset an absent record counts as missing, even if no record follows it.
    pub(super) durable_end: u64,
    /// Where records come from, the primary first. A donor is read only where the donors before it have nothing.
    donors: Vec<Donor<'a>>,
    /// The log start offset. Below it, a run takes the place of records that no donor has. A start reads these offsets
    /// too, and would otherwise refuse a log that lacks nothing.
    pub(super) removed_below: u64,
    /// The primary has no run from this offset on.
    pub(crate) runs_end: u64,
    /// The leaders that the merge follows. `None`: the merge only finds out which leaders are needed, and its result
    /// must not be written.
    pub(crate) leaders: Option<Leaders>,
    /// The copies whose runs this merge has used, or could have used if they had been leaders up to that offset.
    pub(crate) needed_leaders: Leaders,
    /// Whether the merge has dropped a message of the primary, because a leader has removed it.
    pub(crate) has_dropped_own: bool,
    /// Whether an intact record was not used, because a deleted value or an aborted record could have come back.
    pub(crate) has_refused: bool,
    /// The log's transaction index, if the log is being served.
    pub(crate) transactions: Option<TransactionIndex>,
}

/// What the merged segment gets at an offset. The numbers are indexes into [`RecordMerger::donors`].
#[derive(Clone, Copy)]
enum MergeChoice {
    /// The record at the donor's cursor.
    Record(usize),
    /// A new run, because the donor shows that the messages were removed.
    Removed(usize),
    Nothing,
}

struct Donor<'a> {
    name: String,
    /// The copy that has the records. `None`: the primary has them.
    copy: Option<&'a HealSource>,
    /// The removals of tombstones that the copy has missed. They are looked up when its first record with a key is
    /// needed.
    missed: Option<MissedTombstones>,
    outcomes: OutcomeFinder,
    records: RecordCursor,
    /// Only the donor's records below this offset are of the primary's history.
    shared_end: u64,
    /// Whether the donor has not diverged from the primary. Then what it has packed or given up is gone for the primary
    /// too.
    is_ancestor: bool,
    /// As [`LogPair::may_predate_runs`].
    may_predate_runs: bool,
    /// Whether the records come from [`HealSource::unfinished`].
    is_unfinished: bool,
}

impl<'a> Donor<'a> {
    fn own(name: &str, records: RecordCursor) -> Self {
        Donor {
            name: name.into(),
            copy: None,
            missed: None,
            outcomes: OutcomeFinder::default(),
            records,
            shared_end: u64::MAX,
            is_ancestor: true,
            may_predate_runs: false,
            is_unfinished: false,
        }
    }

    fn of_copy(source: &'a HealSource, records: RecordCursor, shared_end: u64, is_ancestor: bool) -> Self {
        Donor { copy: Some(source), shared_end, is_ancestor, ..Donor::own(&source.name, records) }
    }
}

/// What a merge has found.
#[derive(Default)]
pub(crate) struct MergeResult {
    /// Where the last record ends.
    pub(crate) end: u64,
    /// The first offset that no donor has. If the range ends at `u64::MAX`, there always is one.
    pub(crate) hole: Option<u64>,
    /// The first offset that came from a copy.
    pub(crate) first_fetched: Option<u64>,
    /// The names of the donors other than the primary's segments that have supplied something.
    pub(crate) sources: OrderedSet<String>,
    /// Whether the primary's file has bytes between its records that are no frame, or can't be read completely.
    pub(crate) is_flawed: bool,
    /// The records prove that everything below this offset was durable.
    pub(crate) evidence: u64,
}

impl<'a> RecordMerger<'a> {
    pub(crate) async fn open(
        io: &'a Io,
        config: &'a Config,
        history: &'a History,
        sources: &[&'a HealSource],
        dir: &str,
        id: LogId,
    ) -> Self {
        let records = RecordCursor::open(io, dir, id).await;
        let mut donors = Vec::from([Donor::own("", records)]);
        for source in sources {
            let (shared_end, is_ancestor) = (source.shared_end(history, &id), source.ancestor(history).is_some());
            if shared_end > 0 && has_log(&source.io, dir, id).await {
                let records = RecordCursor::open(&source.io, dir, id).await;
                donors.push(Donor::of_copy(source, records, shared_end, is_ancestor));
            }
        }
        // The newest copy knows best what was packed. Among equals the store stays last, because it is slow.
        sort_by_key(&mut donors, |donor| core::cmp::Reverse(donor.shared_end));
        debug_assert!(donors[0].copy.is_none(), "the primary is the first donor");
        let unread = if dir == layout::topic(layout::COMMIT_LOG) { Vec::new() } else { sources.to_vec() };
        let removed_below = metadata_files::marks(io, dir, &id).await.0;
        RecordMerger {
            io,
            config,
            history,
            dir: dir.into(),
            id,
            unread,
            durable_end: 0,
            donors,
            removed_below,
            runs_end: u64::MAX,
            leaders: None,
            needed_leaders: Leaders::new(),
            has_dropped_own: false,
            has_refused: false,
            transactions: None,
        }
    }

    /// Adds records that the primary has outside of its directory. They are used where no copy has any.
    pub(crate) fn add_own(&mut self, name: &str, records: RecordCursor) {
        self.donors.push(Donor::own(name, records));
    }

    /// Adds the records of [`HealSource::unfinished`], without its runs. They are used where no complete copy has any.
    pub(super) async fn add_unfinished(&mut self, source: &'a HealSource) {
        if let Some(unfinished) = &source.unfinished
            && has_log(&unfinished.io, &self.dir, self.id).await
        {
            let records = RecordCursor::open(&unfinished.io, &self.dir, self.id).await;
            let donor = Donor::of_copy(unfinished, records, unfinished.shared_end(self.history, &self.id), false);
            self.donors.push(Donor { may_predate_runs: true, is_unfinished: true, ..donor });
        }
    }

    async fn add_commit_logs(&mut self) {
        for source in core::mem::take(&mut self.unread) {
            let shared_end = |log: &LogId| source.shared_end(self.history, log);
            let CommitRecords { redo, has_failed } = CommitRecords::read_freed(self.io, &source.io, shared_end).await;
            let records = RecordCursor::of_freed(&source.io, self.id, &redo, has_failed);
            let donor = Donor::of_copy(source, records, shared_end(&self.id), false);
            self.donors.push(Donor { may_predate_runs: true, ..donor });
        }
    }

    /// The base offsets of the primary's segments.
    pub(crate) fn own_bases(&self) -> &[u64] {
        &self.donors[0].records.bases
    }

    /// The base offset of the oldest segment in the primary and in the copies that have not diverged from it.
    pub(super) fn first_base(&self) -> Option<u64> {
        self.donors
            .iter()
            .filter(|donor| donor.is_ancestor)
            .filter_map(|donor| donor.records.bases.first().copied())
            .min()
    }

    /// The base offsets of all segments that the primary should have, from the one that contains `start`.
    pub(crate) fn bases(&self, start: u64) -> Vec<u64> {
        let ancestors = self.donors.iter().filter(|donor| donor.is_ancestor || donor.is_unfinished);
        let all = ancestors.flat_map(|donor| donor.records.bases.iter().filter(|base| **base < donor.shared_end));
        let all: OrderedSet<u64> = all.copied().collect();
        let first = all.range(..=start).next_back().copied().unwrap_or(start);
        [first].into_iter().chain(all.range(first + 1..).copied()).collect()
    }

    /// Whether a copy may have records that could not be read.
    pub(crate) fn has_failed(&self) -> bool {
        self.donors[1..].iter().any(|donor| donor.records.has_failed)
    }

    /// Merges the records for the offsets of one segment, and writes them to `out`, if there is one. For the last
    /// segment the range ends at `u64::MAX`.
    pub(crate) async fn merge(
        &mut self,
        offsets: Range<u64>,
        mut out: Option<&mut SegmentWriter>,
    ) -> Result<MergeResult, StorageError> {
        debug_assert!(out.is_none() || self.leaders.is_some(), "a merge is written only once its leaders are known");
        let mut merged = MergeResult { end: offsets.start, ..MergeResult::default() };
        let mut offset = offsets.start;
        self.donors[0].records.has_failed = false;
        while offset < offsets.end {
            let (found, end) = match self.find(offset..offsets.end).await {
                (MergeChoice::Record(donor), end) => self.follow_leaders(donor, offset..end).await,
                other => other,
            };
            debug_assert!(offset < end && end <= offsets.end, "each step of a merge advances, and stays in the range");
            let donor = match found {
                MergeChoice::Record(donor) => Some(donor),
                MergeChoice::Nothing => None,
                MergeChoice::Removed(donor) => {
                    merged.first_fetched.get_or_insert(offset);
                    merged.sources.insert(self.donors[donor].name.clone());
                    if let Some(out) = &mut out {
                        out.mark_hole(offset - merged.end);
                        let replaced = self.donors[donor].records.current().filter(|record| record.has_gaps());
                        out.push_removed(offset..end, replaced.is_some_and(IntactRecord::may_hide_tombstone)).await?;
                    }
                    (offset, merged.end) = (end, end);
                    continue;
                }
            };
            let is_missed = match donor {
                Some(donor) => self.donors[donor].records.current().is_some_and(|it| it.kind == Kind::LostRun),
                None => offset >= self.removed_below && (end < u64::MAX || offset < self.durable_end),
            };
            if is_missed && !self.unread.is_empty() {
                self.add_commit_logs().await;
                continue;
            }
            if donor.is_none() && offset < self.removed_below {
                let removed = offset..end.min(self.removed_below);
                if let Some(out) = &mut out {
                    out.push_removed(removed.clone(), false).await?;
                }
                (offset, merged.end) = (removed.end, removed.end);
                continue;
            }
            let Some(donor) = donor else {
                merged.hole.get_or_insert(offset);
                offset = end;
                continue;
            };
            let Donor { name, records, .. } = &self.donors[donor];
            let record = records.current().expect("it was just found");
            if donor > 0 {
                merged.first_fetched.get_or_insert(offset);
                merged.sources.extend((!merged.sources.contains(name)).then(|| name.clone()));
            }
            if let Some(out) = &mut out {
                out.mark_hole(offset - merged.end);
                out.push(record, offset..end).await?;
            }
            merged.evidence = merged.evidence.max(record.evidence);
            (offset, merged.end) = (end, end);
        }
        debug_assert!(merged.hole.is_some() || merged.end >= offsets.end, "a merge without a hole covers its range");
        let own = &self.donors[0].records;
        merged.is_flawed = own.has_failed || own.flawed.contains(&offsets.start);
        Ok(merged)
    }

    /// Chooses the donor for the first of these offsets, and returns the offset up to which that choice holds. If no
    /// donor has a record there, that is the offset at which to look next.
    async fn find(&mut self, offsets: Range<u64>) -> (MergeChoice, u64) {
        let (mut lost, mut split, mut end) = (None, None, offsets.end);
        for at in 0..self.donors.len() {
            let Donor { records, shared_end, is_ancestor, .. } = &mut self.donors[at];
            if offsets.start >= *shared_end {
                continue;
            }
            let Some(record) = records.seek(offsets.start).await else { continue };
            let (Range { start: first, end: behind }, kind) = (record.offsets.clone(), record.kind);
            let is_whole = first == offsets.start && !record.is_run() && behind <= offsets.end.min(*shared_end);
            // Compaction has split this batch at this offset in another directory.
            let is_split = kind.is_batch() && first < offsets.start && behind <= *shared_end;
            end = end.min(if first > offsets.start { first } else { behind.min(*shared_end) });
            // Recovery can't judge a last segment that has a run.
            let may_be_run = first <= offsets.start && (at == 0 || (*is_ancestor && offsets.end < u64::MAX));
            let has_gaps = record.has_gaps();
            if is_whole || is_split {
                let mut usable_end = behind;
                if has_gaps && !(may_be_run && self.may_remove(at, offsets.start..behind).await) {
                    let record = self.donors[at].records.current().expect("it was just found");
                    let row = record.rows(self.io, offsets.start..behind).await.and_then(|mut rows| rows.next());
                    let row = row.unwrap_or(behind..behind);
                    if row.start > offsets.start {
                        end = end.min(row.start);
                        continue;
                    }
                    (usable_end, end) = (row.end, end.min(row.end));
                }
                match self.judge(at, offsets.start).await {
                    (DeletionVerdict::Safe, to) if is_whole => return (MergeChoice::Record(at), to.min(usable_end)),
                    (DeletionVerdict::Safe, to) => (split, end) = (split.or(Some(at)), end.min(to)),
                    (DeletionVerdict::Deleted, to) => return (MergeChoice::Removed(at), end.min(to)),
                    (DeletionVerdict::Unknown, to) => (self.has_refused, end) = (true, end.min(to)),
                }
            } else if may_be_run && kind == Kind::LostRun {
                // A repair has given these messages up, but another copy may have them.
                lost = lost.or(Some(at));
            } else if may_be_run && kind == Kind::RemovedRun && self.may_remove(at, offsets.start..end).await {
                return (MergeChoice::Record(at), end);
            }
        }
        (split.or(lost).map_or(MergeChoice::Nothing, MergeChoice::Record), end)
    }

    /// Whether the run or the gaps at the cursor of donor `at` may be used for these offsets. Adds the donor to
    /// `needed_leaders` if that takes a leader, and the donor can be one.
    async fn may_remove(&mut self, at: usize, Range { start, end }: Range<u64>) -> bool {
        let Donor { name, records, .. } = &self.donors[at];
        let record = records.current().expect("it was just found");
        let hides_tombstone = record.may_hide_tombstone();
        if at == 0 || !(hides_tombstone || record.may_hide_marker()) {
            return true;
        }
        let leads = |lead: &Lead| start < if hides_tombstone { lead.end } else { lead.markers_end };
        let is_leader = self.leaders.as_ref().is_none_or(|leaders| leaders.get(name).is_some_and(leads));
        if self.may_lead(at).await {
            self.needed_leaders.insert(self.donors[at].name.clone(), Lead { end, markers_end: end });
            if is_leader {
                return true;
            }
        }
        self.has_refused = true;
        false
    }

    /// Whether donor `at` can be a leader. A copy can't if it may have settled records that the primary has aborted, or
    /// let such records replace others (P24).
    async fn may_lead(&mut self, at: usize) -> bool {
        let has_transactions = self.io.features().contains(FrameFeatures::KAFKA_TRANSACTIONS);
        let Donor { copy, shared_end, outcomes, .. } = &mut self.donors[at];
        let Some(copy) = copy.filter(|_| has_transactions) else { return true };
        outcomes.doubtful_from(&copy.io, &self.dir, self.id, *shared_end).await >= *shared_end
    }

    /// Judges the record at the cursor of donor `at`, from `offset` on. Also returns the offset at which the verdict
    /// ends.
    async fn judge(&mut self, at: usize, offset: u64) -> (DeletionVerdict, u64) {
        let Donor { records, copy, shared_end, missed, outcomes, may_predate_runs, .. } = &mut self.donors[at];
        let record = records.current().expect("it was just found");
        let end = record.offsets.end;
        let Some(copy) = copy.filter(|_| has_key(record) || outcomes::concerns(&record.frame())) else {
            return (DeletionVerdict::Safe, end);
        };
        let pair = copy.pair(self.history, self.io, self.config, &self.dir, self.id);
        let pair = LogPair { shared_end: *shared_end, may_predate_runs: *may_predate_runs, ..pair };
        let fetch = outcomes.judge(&pair, self.transactions.as_ref(), &record.frame()).await;
        match fetch {
            FrameAction::Unchanged => {}
            FrameAction::As(payload) => records.replace_current(&payload),
            FrameAction::Refused => return (DeletionVerdict::Unknown, end),
        }
        let Some(record) = records.current().filter(|record| has_key(record)) else {
            return (DeletionVerdict::Safe, end);
        };
        if missed.is_none() {
            *missed = Some(MissedTombstones::find(&pair, offset..self.runs_end).await);
        }
        missed.as_ref().expect("it was just set").judge(record, offset).await
    }

    /// Checks whether a leader has removed or settled the record that [`RecordMerger::find`] has chosen for these
    /// offsets. If so, the leader's version replaces that choice.
    async fn follow_leaders(&mut self, chosen: usize, mut offsets: Range<u64>) -> (MergeChoice, u64) {
        let record = self.donors[chosen].records.current().expect("it was just found");
        let needs_marker = packed::needs_marker(&record.frame());
        let is_concerned = |leaders: &&mut Leaders| {
            leaders.values().any(|lead| offsets.start < lead.markers_end) && (needs_marker || has_key(record))
        };
        let Some(leaders) = self.leaders.as_mut().filter(is_concerned) else {
            return (MergeChoice::Record(chosen), offsets.end);
        };
        let is_newer = |record: &IntactRecord| {
            record.kind == Kind::RemovedRun || (needs_marker && packed::is_settled(&record.frame()))
        };
        for (at, donor) in self.donors.iter_mut().enumerate().filter(|(at, it)| *at != chosen && it.is_ancestor) {
            let Some(lead) = leaders.get_mut(&donor.name) else { continue };
            if offsets.start >= lead.end {
                lead.end_at(offsets.start, needs_marker);
                continue;
            }
            let Some(copy) = donor.copy else {
                // This leader is the primary's open file. It has only one segment, and the others are the primary's.
                if let Some(newer) = donor.records.seek(offsets.start).await.filter(|it| is_newer(it))
                    && newer.offsets.start <= offsets.start
                {
                    return (MergeChoice::Record(at), offsets.end.min(newer.offsets.end));
                }
                continue;
            };
            let removed = match donor.records.seek(offsets.start).await.filter(|it| it.offsets.start <= offsets.start) {
                Some(newer) if is_newer(newer) => (MergeChoice::Record(at), newer.offsets.end),
                Some(record) if !record.is_run() => {
                    offsets.end = offsets.end.min(record.offsets.end);
                    continue;
                }
                _ => match metadata_files::slot(&copy.io, &self.dir, &self.id)
                    .await
                    .filter(|slot| offsets.start < slot.start)
                {
                    Some(purged) => (MergeChoice::Removed(at), purged.start),
                    None if chosen == 0 && copy.has_only_followed => continue,
                    None => {
                        lead.end_at(offsets.start, needs_marker);
                        continue;
                    }
                },
            };
            self.has_dropped_own |= chosen == 0;
            return (removed.0, offsets.end.min(removed.1));
        }
        self.follow_gaps(chosen, offsets).await
    }

    /// Prefers the batch of a leader that has gaps where the chosen batch has messages. Each batch may have removed
    /// what the other still has, so the choice holds only up to the first message that only the other batch has
    /// removed.
    async fn follow_gaps(&mut self, mut chosen: usize, mut offsets: Range<u64>) -> (MergeChoice, u64) {
        for (at, donor) in self.donors.iter().enumerate().filter(|(_, donor)| donor.is_ancestor) {
            let lead = self.leaders.as_mut().and_then(|leaders| leaders.get_mut(&donor.name));
            let Some(lead) = lead.filter(|lead| at != chosen && offsets.start < lead.end) else { continue };
            let newer = donor.records.current().filter(|it| it.has_gaps() && it.offsets.contains(&offsets.start));
            let Some(newer) = newer else { continue };
            let record = self.donors[chosen].records.current().expect("it was just found");
            offsets.end = offsets.end.min(newer.offsets.end);
            let chosen_end = record.first_removed_in(self.io, newer, offsets.clone()).await;
            let newer_end = newer.first_removed_in(self.io, record, offsets.clone()).await;
            let Some((chosen_end, newer_end)) = chosen_end.zip(newer_end) else {
                lead.end_at(offsets.start, false);
                continue;
            };
            if newer_end > chosen_end {
                self.has_dropped_own |= chosen == 0;
                chosen = at;
            }
            offsets.end = chosen_end.max(newer_end);
        }
        (MergeChoice::Record(chosen), offsets.end)
    }
}

impl Lead {
    /// Ends the lead at this offset: the record there stays, whatever the leader has done with it.
    fn end_at(&mut self, offset: u64, needs_marker: bool) {
        self.end = self.end.min(offset);
        if needs_marker {
            self.markers_end = self.markers_end.min(offset);
        }
    }
}

/// Whether the copy has the log `id` in `dir`. It could have an earlier log of the same name instead.
async fn has_log(copy: &Io, dir: &str, id: LogId) -> bool {
    match metadata_files::log_id(copy, dir).await {
        Some(other) => other == id,
        None => RecordCursor::open(copy, dir, id).await.seek(0).await.is_some(),
    }
}

fn has_key(record: &IntactRecord) -> bool {
    packed::has_key(&record.frame())
}

/// The payload of a frame for these offsets of a batch.
async fn piece_of(io: &Io, record: &IntactRecord, offsets: Range<u64>) -> Result<Vec<u8>, StorageError> {
    let Some(messages) = record.unpacked(io).await.and_then(|plain| plain.messages()) else {
        // As on a full disk, this heal fails and the broker continues.
        let detail = format!("the batch at offset {} can't be unpacked", record.offsets.start);
        return Err(StorageError::Full(IoError { kind: IoErrorKind::Other, detail }));
    };
    let mut piece = BatchPiece::new(offsets.start, record.may_hide_tombstone());
    for (offset, message) in messages.take_while(|(offset, _)| *offset < offsets.end) {
        if offset >= offsets.start {
            piece.push(offset, &message);
        }
    }
    if piece.is_empty() {
        return Ok(RemovedRun::of_messages(offsets, record.may_hide_tombstone()).payload(io.now().wall_ms));
    }
    Ok(piece.payload(&record.frame(), offsets.end, io.decoders(), &async |work, _| io.work(work).await).await)
}

/// Writes a new segment under a temporary name.
pub(crate) struct SegmentWriter {
    pub(crate) file: NewFile,
    salt: Salt,
    pub(crate) index: Index,
    /// How many offsets the segment's runs and gaps stand for.
    pub(crate) removed: u64,
}

impl SegmentWriter {
    pub(crate) async fn create(io: &Io, tmp: &str, salt: Salt, index: Index) -> Result<SegmentWriter, StorageError> {
        Ok(SegmentWriter { file: NewFile::create(io, tmp).await?, salt, index, removed: 0 })
    }

    /// Writes zeros in the place of missing messages. The search for the next frame after damage trusts an offset only
    /// if there are enough bytes for the messages before it.
    fn mark_hole(&mut self, messages: u64) {
        let bytes = messages.saturating_mul(frame::OVERHEAD_BYTES as u64).min(u64::from(frame::LENGTH_MAX));
        self.file.buffer.resize(self.file.buffer.len() + bytes as usize, 0);
    }

    /// Appends a record. Of a run or a batch only `offsets` are used.
    async fn push(&mut self, record: &IntactRecord, offsets: Range<u64>) -> Result<(), StorageError> {
        debug_assert!(
            record.offsets.start <= offsets.start && offsets.end <= record.offsets.end,
            "a record is written only for offsets that it has"
        );
        let at = self.file.buffer.len();
        if record.is_run() {
            let count = offsets.end - offsets.start;
            let payload = [&record.payload[..frame::PREFIX_BYTES], &count.to_be_bytes()].concat();
            frame::seal(&mut self.file.buffer, self.salt, offsets.start, &payload);
        } else if record.offsets != offsets {
            let piece = piece_of(self.file.io(), record, offsets.clone()).await?;
            frame::seal(&mut self.file.buffer, self.salt, offsets.start, &piece);
        } else {
            frame::seal(&mut self.file.buffer, self.salt, offsets.start, &record.payload);
        }
        let frame = frame::decoded_before(&self.file.buffer[at..]).expect("it was just sealed");
        self.removed += frame.removed_offsets();
        self.index.add_frame(self.file.length + at as u64, &frame);
        if (self.file.buffer.len() as u64) < self.file.io().scaled(WRITE_BYTES) {
            Ok(())
        } else {
            self.file.flush().await
        }
    }

    async fn push_removed(&mut self, offsets: Range<u64>, may_hide_tombstone: bool) -> Result<(), StorageError> {
        let run = RemovedRun::of_messages(offsets.clone(), may_hide_tombstone);
        let payload = run.payload(self.file.io().now().wall_ms);
        let frame = frame::outline(offsets.start, &payload).expect("the run is not empty");
        self.push(&IntactRecord::new(&frame, Vec::new()), offsets).await
    }

    /// See [`NewFile::finish`].
    pub(crate) async fn finish(&mut self) -> Result<(), StorageError> {
        self.file.finish().await
    }
}
