//! Decides whether the old files of a copy may go, when new ones were made from the primary (P20; crash story: *the
//! damage that was copied*).
//!
//! Each intact record in them must be intact in the primary too, or its removal must be recorded. Damage does not go
//! away by itself, so what is intact in the primary now was intact when it was copied.
//!
//! | the copy has | the primary | so |
//! |---|---|---|
//! | anything | has the same, or has recorded its removal | it goes |
//! | an intact record or metadata file | is damaged there | the copy stays as it is, until the primary is healed |
//! | a value that may be deleted or aborted, so that healing refuses it | has given it up | the file is kept aside |
//! | a log | lacks it, and would know of its removal | the same, unless the log names offsets that were used again |
//! | anything else | has another message there, or nothing | the file is kept aside |
//!
//! That holds for the frames in its commit log too, which its segments may lack.

use crate::config::Config;
use crate::damage::heal::commit_records::CommitRecords;
use crate::damage::heal::deleted::{DeletionVerdict, MissedTombstones};
use crate::damage::heal::outcomes::{FrameAction, OutcomeFinder};
use crate::damage::heal::source::{HealSource, LogPair};
use crate::damage::records::{self, IntactRecord, RecordCursor};
use crate::format::frame::{Frame, Kind, LogId};
use crate::format::history::Removal;
use crate::format::{layout, packed};
use crate::io::reading::list_or_nothing;
use crate::io::{Io, IoResult, side_by_side};
use crate::log::history::HistoryRecorder;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::metadata_files::{self, LogFile, MetadataFile, marks};
use crate::recovery::redo::PendingRedo;
use crate::recovery::tomls::read_toml;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

const TOPICS_AT_ONCE: usize = 8;

/// Why an old file of a copy can't simply be removed.
#[derive(PartialEq)]
pub(crate) enum KeepReason {
    /// The primary lacks data that the copy has: the log's directory, and the file concerned (`None`: the entire log).
    Lacks(String, Option<LogFile>),
    /// The copy's file at this path has data that the primary never had, or has given up.
    Differs(String),
    /// The copy's file at this path is damaged.
    Damaged(String),
}

/// What the primary has of the frames that the commit log of a copy has for one log.
enum FrameCoverage {
    Superseded,
    /// The primary's log in this directory has lost this offset.
    Lacking(String, u64),
    Different,
}

/// The comparison of one copy with the primary.
#[derive(Clone)]
pub(crate) struct CopyComparison<'a> {
    pub(crate) primary: Io,
    pub(crate) copy: Io,
    pub(crate) source: &'a HealSource,
    pub(crate) is_store: bool,
    pub(crate) recorder: &'a HistoryRecorder,
    /// The paths of the old files that are also among the new files, and so need no comparison.
    pub(crate) linked: &'a OrderedSet<String>,
    /// The log directories and metadata files that the broker knows to exist.
    pub(crate) expected: &'a OrderedSet<String>,
    pub(crate) config: &'a Config,
}

impl CopyComparison<'_> {
    pub(crate) async fn objections(&self) -> IoResult<Vec<KeepReason>> {
        let topics = metadata_files::topic_dirs(&self.copy).await?;
        let all = side_by_side(&self.primary, TOPICS_AT_ONCE, topics, |lane, topic| async move {
            CopyComparison { copy: self.copy.beside(&lane), primary: lane, ..self.clone() }.topic(&topic).await
        });
        let mut objections: Vec<KeepReason> = all.await?.into_iter().flatten().collect();
        // The commit log is compared last, because the primary frees more of its records meanwhile.
        for objection in self.freed_records().await? {
            objections.extend((!objections.contains(&objection)).then_some(objection));
        }
        Ok(objections)
    }

    /// Compares the copy's commit log records that the primary has freed with the primary's logs that they belong to.
    async fn freed_records(&self) -> IoResult<Vec<KeepReason>> {
        let shared_end = |log: &LogId| self.source.shared_end(&self.recorder.get(), log);
        let CommitRecords { redo, has_failed } =
            &CommitRecords::read_freed(&self.primary, &self.copy, shared_end).await;
        if redo.logs().next().is_none() && !has_failed {
            return Ok(Vec::new());
        }
        let topics = metadata_files::topic_dirs(&self.primary).await?;
        let all = side_by_side(&self.primary, TOPICS_AT_ONCE, topics, |lane, topic| async move {
            let mut compared = Vec::new();
            for dir in metadata_files::queue_dirs(&lane, &topic).await?.into_iter().chain([topic]) {
                let Some(id) = metadata_files::log_id(&lane, &dir).await else { continue };
                if let Some(pending) = redo.get(&id) {
                    let pair = self.source.pair(&self.recorder.get(), &lane, self.config, &dir, id);
                    let pair = LogPair { copy: &self.copy.beside(&lane), may_predate_runs: true, ..pair };
                    compared.push((id, compare_frames(&pair, pending).await));
                }
            }
            Ok(compared)
        });
        let mut compared: OrderedMap<LogId, FrameCoverage> = all.await?.into_iter().flatten().collect();
        // Records that could not be read may be intact, so a failed read counts as a difference.
        let (mut objections, mut differs) = (Vec::new(), *has_failed);
        let is_removed = |id: &LogId| self.recorder.get().is_removed(&Removal::of_log(*id));
        for id in redo.logs_with_frames().filter(|id| !is_removed(id)) {
            match compared.remove(&id) {
                Some(FrameCoverage::Superseded) => {}
                Some(FrameCoverage::Lacking(dir, offset)) => {
                    objections.push(KeepReason::Lacks(dir, Some(LogFile::Segment(offset))))
                }
                Some(FrameCoverage::Different) | None => differs = true,
            }
        }
        if differs {
            let dir = layout::topic(layout::COMMIT_LOG);
            let bases = records::bases(&self.copy, &dir).await?;
            objections.extend(bases.into_iter().map(|base| KeepReason::Differs(layout::segment(&dir, base))));
        }
        Ok(objections)
    }

    async fn topic(&self, topic: &str) -> IoResult<Vec<KeepReason>> {
        let (mut objections, mut is_same_topic) = (Vec::new(), true);
        for dir in [topic.into()].into_iter().chain(metadata_files::queue_dirs(&self.copy, topic).await?) {
            let own = metadata_files::log_id(&self.primary, &dir).await;
            let is_linked = self.linked.contains(&layout::log_toml(&dir)) && own.is_some();
            let id = if is_linked { own } else { metadata_files::log_id(&self.copy, &dir).await.or(own) };
            let is_there = own.is_some() || !list_or_nothing(&self.primary, &dir).await?.is_empty();
            let is_same = is_there && own.is_none_or(|own| Some(own) == id);
            is_same_topic &= is_same || dir != topic;
            let of_topic = if is_there { None } else { metadata_files::topic_of_queue(&self.copy, &dir).await };
            let has_missed_start = self.source.has_missed_start(&self.recorder.get());
            let is_of_lost_growth = !is_there
                && has_missed_start
                && metadata_files::is_of_lost_growth(&self.primary, &self.copy, &dir).await;
            let is_outdated = !is_there && has_missed_start && dir == topic && self.is_outdated(topic, id).await;
            let is_missed = || {
                let is_abandoned = self.source.names_reused_offsets(&self.recorder.get(), &dir, of_topic);
                let is_abandoned = is_abandoned || is_of_lost_growth || is_outdated;
                let would_know = self.source.has_known_removals(&self.recorder.get()) && id.is_some();
                self.expected.contains(&dir) || (would_know && !is_abandoned && (is_same_topic || dir == topic))
            };
            let found = match id {
                Some(id) if is_same => self.log(&dir, id).await?,
                Some(id) if metadata_files::is_unfinished(&self.copy, &dir, &id).await => Vec::new(),
                _ if !is_there && is_missed() => Vec::from([KeepReason::Lacks(dir.clone(), None)]),
                _ => self.everything(&dir).await?,
            };
            // The history is checked last, because the log can be deleted while it is read.
            match id.is_some_and(|id| self.recorder.get().is_removed(&Removal::of_log(id))) {
                true if dir == topic => break,
                true => {}
                false => objections.extend(found),
            }
        }
        Ok(objections)
    }

    /// Whether a start has left out this topic of the copy, because it depends on logs that were served or deleted
    /// without it.
    async fn is_outdated(&self, topic: &str, id: Option<LogId>) -> bool {
        let is_known = |id: LogId| {
            let history = self.recorder.get();
            history.logs.contains_key(&id) || history.is_removed(&Removal::of_log(id))
        };
        if id.is_none_or(is_known) {
            return false;
        }
        let (mut source, history) = (self.source.clone(), self.recorder.get().clone());
        source.io = self.copy.clone();
        // For dead letters see `HealSource::limit_dead_letters`.
        if layout::is_of_dead_letters(topic)
            || source.has_missed_deletion(&history, &[])
            || source.may_tear_transactions(&history, topic).await
        {
            return true;
        }
        read_toml(&self.copy, topic).await.is_some_and(|toml| history.is_removed(&Removal::of_log(toml.topic_id())))
    }

    async fn everything(&self, dir: &str) -> IoResult<Vec<KeepReason>> {
        let metadata_files = MetadataFile::list(&self.copy, dir).await?.into_iter().map(|file| file.path(dir));
        let segments = records::bases(&self.copy, dir).await?.into_iter().map(|base| layout::segment(dir, base));
        Ok(metadata_files.chain(segments).filter(|path| !self.linked.contains(path)).map(KeepReason::Differs).collect())
    }

    async fn log(&self, dir: &str, id: LogId) -> IoResult<Vec<KeepReason>> {
        let mut objections = Vec::new();
        for file in MetadataFile::list(&self.copy, dir).await? {
            objections.extend(self.check_metadata_file(dir, id, file).await?);
        }
        let bases = records::bases(&self.copy, dir).await?;
        for (at, base) in bases.iter().enumerate() {
            if !self.linked.contains(&layout::segment(dir, *base)) {
                objections.extend(self.segment(dir, id, *base, bases.get(at + 1).copied()).await);
            }
        }
        Ok(objections)
    }

    async fn check_metadata_file(&self, dir: &str, id: LogId, file: MetadataFile) -> IoResult<Option<KeepReason>> {
        let path = file.path(dir);
        if self.linked.contains(&path) {
            return Ok(None);
        }
        let is_removed = || file.removal(id).is_some_and(|removal| self.recorder.get().is_removed(&removal));
        let is_superseded = is_removed() || file.read_intact(&self.primary, dir, &id).await.is_some() || is_removed();
        if is_superseded && self.is_store {
            return Ok(None);
        }
        Ok(match file.read(&self.copy, dir, &id).await {
            Ok(Some(_)) if is_superseded => None,
            _ if is_superseded => Some(KeepReason::Damaged(path)),
            Ok(None) => Some(KeepReason::Differs(path)),
            _ => {
                let is_optional = matches!(file, MetadataFile::Group(_) | MetadataFile::Producers);
                let is_there = MetadataFile::list(&self.primary, dir).await?.contains(&file);
                Some(match is_optional && !is_there && !self.expected.contains(&path) {
                    true => KeepReason::Differs(path),
                    false => KeepReason::Lacks(dir.into(), Some(LogFile::Metadata(file))),
                })
            }
        })
    }

    async fn segment(&self, dir: &str, id: LogId, base: u64, next: Option<u64>) -> Option<KeepReason> {
        let (path, marks) = (layout::segment(dir, base), async |io| marks(io, dir, &id).await);
        let (mut start, line) = marks(&self.primary).await;
        let shared_end = self.source.shared_end(&self.recorder.get(), &id);
        let forced = match next {
            Some(next) => next,
            None => marks(&self.copy).await.1,
        };
        let pair = self.source.pair(&self.recorder.get(), &self.primary, self.config, dir, id);
        let pair = LogPair { copy: &self.copy, ..pair };
        let (mut own, mut checks) = (RecordCursor::open(&self.primary, dir, id).await, HealChecks::default());
        let mut old = RecordCursor::of_segment(&self.copy, dir, id, base, next);
        let (mut offset, mut is_damaged, mut differs, mut is_torn) = (base.max(start), false, false, false);
        if !layout::is_queue(dir) && shared_end < start {
            // The primary has removed other records at these offsets. The old ones may be nowhere else (P18).
            let mut unshared = RecordCursor::of_segment(&self.copy, dir, id, base, next);
            differs = unshared.seek(shared_end.max(base).max(marks(&self.copy).await.0)).await.is_some();
        }
        if base < start && layout::is_of_topic(&path) && self.source.has_missed_repair(&self.recorder.get()) {
            // A repair that finds no watermark lets the log start at its oldest segment. That records no removal.
            let first = base.max(marks(&self.copy).await.0);
            let mut below = RecordCursor::of_segment(&self.copy, dir, id, base, next);
            differs |= first < start && below.seek(first).await.is_some_and(|record| record.offsets.start < start);
        }
        while next.is_none_or(|next| offset < next) {
            old.seek(offset).await;
            let record = old.current().filter(|record| record.offsets.start <= offset);
            if record.is_none() {
                (is_damaged, is_torn) = (is_damaged || offset < forced, offset >= forced);
                // If the primary is damaged there too, nothing is healed, and the operator may want the copy's bytes.
                differs |= offset < forced
                    && own.seek(offset).await.is_none_or(|it| it.offsets.start > offset || it.kind == Kind::LostRun);
                // Records that could not be read may be intact, so the primary must have them.
                if !old.has_failed || offset >= line {
                    let Some(behind) = old.current() else { break };
                    offset = behind.offsets.start;
                    continue;
                }
            }
            let ours = own.seek(offset).await.filter(|ours| ours.offsets.start <= offset);
            // Only a start that has served the log has shown that a tail was torn. Watermarks can be lost.
            let was_never_durable =
                is_torn && offset >= shared_end && !self.source.has_missed_repair(&self.recorder.get());
            let is_given_up = ours.is_some_and(|ours| ours.kind == Kind::LostRun);
            let is_lacking = match (record, ours) {
                (_, None) => offset < line,
                (Some(record), Some(ours)) if is_given_up && !record.is_run() && offset < shared_end => {
                    can_heal(&pair, &mut checks, &record.frame(), offset..ours.offsets.end).await
                }
                _ => false,
            };
            if is_lacking {
                // Retention may have removed the offset meanwhile.
                start = marks(&self.primary).await.0;
                if start <= offset {
                    return Some(KeepReason::Lacks(dir.into(), Some(LogFile::Segment(offset))));
                }
            } else if let Some(record) = record.filter(|record| !record.is_run() && !was_never_durable) {
                differs |= ours.is_none_or(|ours| !supersedes(ours, &record.frame()));
            }
            let passed_end = record.or(ours).map_or(offset + 1, |passed| passed.offsets.end);
            let has_messages = record.is_some_and(|record| !record.is_run());
            let compared_end = ours.filter(|_| has_messages).map_or(passed_end, |ours| ours.offsets.end);
            debug_assert!(offset < passed_end.min(compared_end), "the comparison of a segment only advances");
            offset = first_lost(&mut own, compared_end..passed_end).await.max(start);
        }
        if differs { Some(KeepReason::Differs(path)) } else { is_damaged.then_some(KeepReason::Damaged(path)) }
    }
}

/// Whether the primary's record equals this frame of the copy, or is what compaction or packing has made of it.
fn supersedes(ours: &IntactRecord, frame: &Frame<'_>) -> bool {
    ours.kind == Kind::RemovedRun
        || (ours.has_gaps() && ours.frame().time_ms() == frame.time_ms())
        || ours.payload == frame.payload
        || packed::settled_payload(frame).is_some_and(|settled| settled == ours.payload)
        || packed::settled_payload(&ours.frame()).is_some_and(|settled| settled == frame.payload)
}

/// The first of these offsets that the primary lacks or has given up. If there is none, their end.
///
/// A heal or a compaction can divide a batch, so one frame of a copy can span several records of the primary.
async fn first_lost(own: &mut RecordCursor, offsets: Range<u64>) -> u64 {
    let mut offset = offsets.start;
    while offset < offsets.end {
        match own.seek(offset).await {
            Some(ours) if ours.offsets.start <= offset && ours.kind != Kind::LostRun => offset = ours.offsets.end,
            _ => return offset,
        }
    }
    offsets.end
}

/// What [`can_heal`] has found out about one log so far.
#[derive(Default)]
struct HealChecks {
    missed: Option<MissedTombstones>,
    outcomes: OutcomeFinder,
}

/// Whether healing can fetch anything from a frame of the copy for the offsets `lost`, which a repair has given up.
/// Calls with the same `checks` must come in ascending order of offsets.
async fn can_heal(pair: &LogPair<'_>, checks: &mut HealChecks, frame: &Frame<'_>, lost: Range<u64>) -> bool {
    let HealChecks { missed, outcomes } = checks;
    if let FrameAction::Refused = outcomes.judge(pair, None, frame).await {
        return false;
    }
    let record = IntactRecord::new(frame, Vec::new());
    // Healing may have taken the messages of a batch, and refused its gaps.
    if record.has_gaps() && record.rows(pair.primary, lost.clone()).await.is_none_or(|mut rows| rows.next().is_none()) {
        return false;
    }
    if !packed::has_key(frame) {
        return true;
    }
    if missed.is_none() {
        *missed = Some(MissedTombstones::find(pair, lost.start..u64::MAX).await);
    }
    let (verdict, end) = missed.as_ref().expect("it was just set").judge(&record, lost.start).await;
    verdict != DeletionVerdict::Unknown || end < lost.end.min(frame.offset + frame.count)
}

async fn compare_frames(pair: &LogPair<'_>, pending: &PendingRedo) -> FrameCoverage {
    let LogPair { primary, dir, id, shared_end, .. } = *pair;
    let (mut start, line) = marks(primary, dir, &id).await;
    let mut own = RecordCursor::open(primary, dir, id).await;
    let (mut checks, mut found) = (HealChecks::default(), FrameCoverage::Superseded);
    for frame in pending.frames() {
        let (mut offset, end) = (frame.offset.max(start), frame.offset + frame.count);
        if offset >= end {
            continue;
        }
        if own.seek(offset).await.is_some_and(|ours| ours.offsets.start <= offset && supersedes(ours, &frame)) {
            offset = first_lost(&mut own, offset..end).await;
        }
        if offset == end {
            continue;
        }
        let ours = own.seek(offset).await.filter(|ours| ours.offsets.start <= offset);
        // Retention may have removed the frame meanwhile.
        start = marks(primary, dir, &id).await.0;
        if start >= end {
            continue;
        }
        let is_lacking = match ours {
            _ if offset >= shared_end => false,
            Some(ours) => {
                ours.kind == Kind::LostRun && can_heal(pair, &mut checks, &frame, offset..ours.offsets.end).await
            }
            None => offset < line,
        };
        if is_lacking {
            return FrameCoverage::Lacking(dir.into(), offset);
        }
        found = FrameCoverage::Different;
    }
    found
}
