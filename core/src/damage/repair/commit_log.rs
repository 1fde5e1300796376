//! Reads the intact records of the commit log, and plans its repair.
//!
//! Its records stay where they are, and the next start applies them. Lost runs take the place of damaged ones. A
//! damaged topic gets its frames into its own segments, so the records say nothing new about it afterwards.

use super::format_file;
use super::identify::{FoundLog, RepairError, identify};
use super::originals::PreRepairView;
use super::plan::{DamagedRange, FileContent, RepairPlan};
use super::segments::{self, SegmentContent};
use crate::format::commit_record::{self, CommitEntry};
use crate::format::frame::{self, Frame, Kind, LogId, PREFIX_BYTES, Salt};
use crate::format::layout::{self, LogName};
use crate::format::watermark::{self, SEQUENCE_UNFINISHED, WatermarkSlot};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::Tool;
use crate::recovery::inspect::MISSING_LOG;
use crate::recovery::redo::Redo;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// The intact records in the commit log of a directory, including those after damage.
#[derive(Debug, Default)]
pub struct Records {
    redo: Redo,
    /// The damaged ranges in which records were lost, or may have been.
    pub lost: Vec<DamagedRange>,
}

/// Reads the commit log for a tool that reads the topics' files itself. The reader changes nothing.
pub type RecordReader = Tool<Records>;

impl RecordReader {
    /// Creates a reader, which begins to work when it gets the event `Start`.
    pub fn of_commit_log() -> RecordReader {
        Tool::running(|io| async move {
            let originals = PreRepairView { io, kept_in: None, created: Default::default() };
            let is_expected = format_file::read(&originals).await.map_err(|error| error.to_string())?.had_commit_log;
            let found = FoundCommitLog::read(&originals, is_expected, LogId::default()).await;
            let Some((log, redo)) = found.map_err(RepairError::into_message)? else { return Ok(Records::default()) };
            let mut lost = log.plan_repair().repair.hurts;
            lost.retain(|hurt| log.has_cost_records(hurt));
            Ok(Records { redo, lost })
        })
    }
}

impl Records {
    /// The frames of a log, in order. All of them were durable. The log's own files may have them too.
    pub fn frames_of(&self, log: &LogId) -> impl Iterator<Item = Frame<'_>> + use<'_> {
        self.redo.get(log).into_iter().flat_map(|pending| pending.frames())
    }

    /// The id of the log whose segment with this base offset has this salt.
    pub fn log_with(&self, base: u64, salt: Salt) -> Option<LogId> {
        self.redo.logs().find(|id| Salt::new(id, base) == salt)
    }
}

/// The commit log as it was found.
pub(super) struct FoundCommitLog {
    log: FoundLog,
    found: Vec<SegmentContent>,
    /// The records that a start reads after the repair, from the commit log's start offset on, as encoded frames.
    records: Vec<u8>,
    /// The groups whose acknowledgements the repair removes from the records.
    withdrawn: OrderedSet<(LogId, String)>,
}

impl FoundCommitLog {
    /// Reads the commit log. Returns `None` if the directory has none and `is_expected` is false. `new_id` is the id
    /// that the commit log gets if its own is lost.
    pub(super) async fn read(
        originals: &PreRepairView,
        is_expected: bool,
        new_id: LogId,
    ) -> Result<Option<(FoundCommitLog, Redo)>, RepairError> {
        let name = LogName::topic(layout::COMMIT_LOG);
        if !is_expected && originals.list(&name.dir()).await?.is_empty() {
            return Ok(None);
        }
        let mut log = identify(originals, name, new_id, &mut Redo::default()).await?;
        let mut records = Vec::new();
        let mut collect = |frame: &Frame<'_>| {
            if frame.offset >= log.start() && !matches!(frame.kind, Kind::Padding | Kind::LostRun | Kind::RemovedRun) {
                frame::seal(&mut records, Salt(0), frame.offset, frame.payload);
            }
        };
        let mut found = segments::read(originals, &log, &mut collect).await?;
        let is_first = |slot: Option<WatermarkSlot>| slot.is_some_and(|slot| slot.sequence == SEQUENCE_UNFINISHED);
        if is_first(log.slots.running) && is_first(log.slots.anchored) && records.is_empty() {
            // The creation of the commit log was not finished, and the next start removes it.
            if !is_expected && log.toml_damage.is_none() && !found.is_empty() {
                return Ok(None);
            }
            log.is_watermark_damaged = true;
        }
        // No client was told of a record after a torn tail, and a start does not read it.
        let known = segments::evidence(&log, &found);
        if let Some(last) = found.last_mut().filter(|last| known <= last.intact_to) {
            last.cut_tail();
            let kept = commit_record::frames(&records).take_while(|record| record.offset < last.end);
            records.truncate(kept.map(|record| record.size()).sum());
        }
        let mut redo = Redo::default();
        for record in commit_record::frames(&records) {
            // A record that does not parse is ignored here, and `plan` drops it.
            redo.add(&record);
        }
        Ok(Some((FoundCommitLog { log, found, records, withdrawn: OrderedSet::new() }, redo)))
    }

    /// Whether the commit log's start offset is lost, so that it is unknown which records a checkpoint has freed. A
    /// SEEK may have followed the acknowledgements in those records.
    pub(super) fn has_lost_its_start(&self) -> bool {
        self.log.slots.current().is_none()
    }

    /// Removes a group's acknowledgements from the records. Otherwise the next start would move the group forward
    /// again.
    pub(super) fn withdraw(&mut self, log: LogId, group: &str) {
        self.withdrawn.insert((log, group.into()));
    }

    /// Marks all segments to be rewritten, so that the originals stay in `damaged/` after a checkpoint frees them.
    pub(super) fn keep_segments(&mut self) {
        self.found.iter_mut().for_each(|segment| segment.is_rewritten = true);
    }

    /// Plans the repair of the commit log's own files.
    pub(super) fn plan_repair(&self) -> RepairPlan {
        let (log, mut found, mut plan) = (&self.log, self.found.clone(), RepairPlan::default());
        let mut replaced = OrderedMap::new();
        for record in commit_record::frames(&self.records) {
            let at = found.partition_point(|segment| segment.base <= record.offset) - 1;
            let payload = match commit_record::parse(&record) {
                Some(entries) if !entries.iter().any(|entry| self.is_withdrawn(entry)) => continue,
                // A frame without a body is not valid, so a lost run takes its place.
                Some(entries) if entries.iter().all(|entry| self.is_withdrawn(entry)) => None,
                Some(entries) => Some(self.without_withdrawn(&record, &entries)),
                None => {
                    let (file, lost) =
                        (log.segments[&found[at].base].path.clone(), record.offset..record.offset + record.count);
                    let (reason, durable) = ("operation-unreadable", record.count);
                    plan.repair.hurts.push(DamagedRange { file, reason, lost, durable, ..DamagedRange::default() });
                    None
                }
            };
            replaced.insert(record.offset, payload);
            found[at].is_rewritten = true;
        }
        let known = segments::evidence(log, &found);
        let end = segments::plan_repair(&mut plan, log, &found, known);
        for change in &mut plan.changes {
            if let FileContent::Segment(segment) = &mut change.content {
                let inside = replaced.range(segment.offsets.clone());
                segment.replaced = inside.map(|(offset, payload)| (*offset, payload.clone())).collect();
            }
        }
        // The repair may write a topic's part of a transaction into that topic's segments. If the transaction's record
        // were only in the page cache, a power loss could leave this part without the others (crash story: *the part
        // that came first*).
        plan.rely_on(log);
        plan.remove_misplaced(log);
        self.plan_metadata_files(&mut plan, end);
        for hurt in &mut plan.repair.hurts {
            hurt.topic = None;
            if hurt.lost.start < log.start().min(hurt.lost.end) {
                hurt.lost.start = log.start().min(hurt.lost.end);
                hurt.durable = hurt.durable.min(hurt.lost.end - hurt.lost.start);
                hurt.note.extend(hurt.lost.is_empty().then_some("the topics have these records; nothing is lost"));
            }
        }
        plan.repair.has_lost_records = plan.repair.hurts.iter().any(|hurt| self.has_cost_records(hurt));
        plan
    }

    fn plan_metadata_files(&self, plan: &mut RepairPlan, end: u64) {
        let log = &self.log;
        if log.is_watermark_damaged {
            let path = layout::watermark(&log.dir);
            let sequence = log.slots.current().map_or(SEQUENCE_UNFINISHED, |slot| slot.sequence) + 1;
            let slot =
                WatermarkSlot { log_id: log.toml.log_id, sequence, start: log.start(), durable: end, clean: false };
            let note =
                if self.has_lost_its_start() { "nothing shows whether the newest records are missing" } else { "" };
            plan.report_damaged_file(&log.name, &path, "watermark-unreadable", note.into());
            plan.write(path, watermark::new_file(&slot));
        }
        if log.toml_damage.is_some() || log.is_new_id {
            let path = layout::log_toml(&log.dir);
            plan.report_damaged_file(&log.name, &path, "topic-unreadable", "it is written again".into());
            plan.write(path, log.toml.render().into());
        }
        if self.found.is_empty() && self.has_lost_its_start() {
            plan.repair.hurts.clear();
            plan.report_damaged_file(&log.name, &log.dir, MISSING_LOG, "an empty commit log takes its place".into());
        }
    }

    fn has_cost_records(&self, hurt: &DamagedRange) -> bool {
        let is_end_unknown = self.has_lost_its_start() && matches!(hurt.reason, MISSING_LOG | "watermark-unreadable");
        !hurt.lost.is_empty() || is_end_unknown
    }

    fn is_withdrawn(&self, entry: &CommitEntry<'_>) -> bool {
        matches!(entry, CommitEntry::Ack { log, group, .. } if self.withdrawn.contains(&(*log, (*group).into())))
    }

    fn without_withdrawn(&self, record: &Frame<'_>, entries: &[CommitEntry<'_>]) -> Vec<u8> {
        let mut payload = record.payload[..PREFIX_BYTES].to_vec();
        for entry in entries.iter().filter(|entry| !self.is_withdrawn(entry)) {
            match entry {
                CommitEntry::Frames { log, bytes } => {
                    commit_record::begin_frames(&mut payload, log, bytes.len() as u64);
                    payload.extend_from_slice(bytes);
                }
                CommitEntry::Ack { log, group, offset } => commit_record::encode_ack(&mut payload, log, group, *offset),
            }
        }
        payload
    }
}
