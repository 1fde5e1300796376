//! What a repair has found, and what it changes.

use super::identify::{FoundLog, SegmentSource};
use super::losses::Losses;
use crate::format::frame::{Frame, Salt};
use crate::format::layout::{self, LogName};
use crate::format::transaction::TransactionKey;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// One damaged range of a file, or a file that is damaged or missing altogether.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct DamagedRange {
    /// The topic. `None`: the file belongs to no topic, like those of the commit log.
    pub topic: Option<String>,
    /// The work queue whose journal is damaged.
    pub queue: Option<String>,
    /// The file, relative to the data directory.
    pub file: String,
    /// The reason code, as in the `RECOVERY` line.
    pub reason: &'static str,
    /// Where in the file the damage begins.
    pub position: u64,
    /// How many bytes can't be used.
    pub bytes: u64,
    /// The lost offsets. In a queue's journal they number operations, and in the commit log records.
    pub lost: Range<u64>,
    /// How many of the lost offsets are known to have been durable.
    pub durable: u64,
    /// What the repair does about the damage, and the consequences. Empty if the lost offsets say everything.
    pub note: String,
}

/// The result of a repair, or of its preview.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Repair {
    /// All damage that the repair has found.
    pub hurts: Vec<DamagedRange>,
    /// What the operator must decide before anything can be repaired.
    pub questions: Vec<String>,
    /// The folder in which the repair has kept the old files. `None`: nothing was changed.
    pub kept_in: Option<String>,
    /// An earlier repair was interrupted.
    pub was_interrupted: bool,
    /// Records of the commit log are lost, or may be. Then any topic may lack more than `hurts` lists, and a
    /// transaction may be partial.
    pub has_lost_records: bool,
    /// The messages that are lost.
    pub losses: Losses,
}

/// The report of a repair, and the file changes that it must make, in order.
#[derive(Default)]
pub(super) struct RepairPlan {
    pub(super) repair: Repair,
    pub(super) changes: Vec<FileChange>,
    /// The directories of the logs that the repair creates.
    pub(super) new_dirs: Vec<String>,
    /// The offset of the first message that the repair appends to a log, by the log's directory.
    pub(super) appended_from: OrderedMap<String, u64>,
    /// Files that the plan depends on, which are forced before anything changes. After a broker was killed, their last
    /// bytes may be only in the page cache.
    pub(super) relied_on: Vec<String>,
    /// Watermark files that are forced before anything changes. If a power loss took one back to an older state, a
    /// repeated repair would make a different plan.
    pub(super) watermarks: Vec<String>,
}

impl RepairPlan {
    pub(super) fn hurt(&mut self, name: &LogName, hurt: DamagedRange) {
        let LogName { topic, queue } = name.clone();
        self.repair.hurts.push(DamagedRange { topic: Some(topic), queue, ..hurt });
    }

    /// Reports damage that concerns a file or directory in general, without a byte range or lost offsets.
    pub(super) fn report_damaged_file(&mut self, name: &LogName, file: &str, reason: &'static str, note: String) {
        self.hurt(name, DamagedRange { file: file.into(), reason, note, ..DamagedRange::default() });
    }

    pub(super) fn write(&mut self, path: String, bytes: Vec<u8>) {
        self.changes.push(FileChange { path, content: FileContent::Metadata(bytes) });
    }

    /// Plans to write a file, and drops any change that was planned for it before.
    pub(super) fn write_instead(&mut self, path: String, bytes: Vec<u8>) {
        self.changes.retain(|change| change.path != path);
        self.write(path, bytes);
    }

    /// Replaces the note of the first damage that was reported for `file`.
    pub(super) fn set_note(&mut self, file: &str, note: String) {
        if let Some(hurt) = self.repair.hurts.iter_mut().find(|hurt| hurt.file == file) {
            hurt.note = note;
        }
    }

    pub(super) fn remove(&mut self, path: String) {
        self.changes.push(FileChange { path, content: FileContent::Nothing });
    }

    /// Plans to force the last segment and the watermark of a log before anything is changed.
    pub(super) fn rely_on(&mut self, log: &FoundLog) {
        self.relied_on.extend(log.segments.values().next_back().map(|last| last.path.clone()));
        self.watermarks.push(layout::watermark(&log.dir));
    }

    /// Plans to remove the segment files that have a wrong name, unless the plan already changes the file of that name.
    pub(super) fn remove_misplaced(&mut self, log: &FoundLog) {
        for path in &log.misplaced {
            if !self.changes.iter().any(|change| change.path == *path) {
                let note = "the segment has the name of another one; it gets its own name".into();
                self.report_damaged_file(&log.name, path, "misplaced-segment", note);
                self.remove(path.clone());
            }
        }
    }
}

/// A file that is created, replaced or removed.
pub(super) struct FileChange {
    pub(super) path: String,
    pub(super) content: FileContent,
}

/// The new content of a file.
pub(super) enum FileContent {
    Metadata(Vec<u8>),
    Segment(RepairedSegment),
    /// The file is removed.
    Nothing,
}

/// A segment that the repair writes. It gets the valid frames of `source`, and the frames of `spare` in the gaps
/// between them. Lost runs stand for the offsets that are still missing.
pub(super) struct RepairedSegment {
    pub(super) salt: Salt,
    pub(super) offsets: Range<u64>,
    pub(super) source: Option<SegmentSource>,
    /// The base offset of the next segment that was found.
    pub(super) next_base: Option<u64>,
    /// Frames that fill gaps: those that the commit log has for these offsets, and those corrected by their checksum.
    pub(super) spare: Vec<u8>,
    /// New payloads for frames of the source, by offset. `None`: the frame is dropped.
    pub(super) replaced: OrderedMap<u64, Option<Vec<u8>>>,
    /// The committed transactions whose markers are lost. Their records are settled: rewritten to need no marker.
    pub(super) committed: OrderedSet<TransactionKey>,
}

impl RepairedSegment {
    /// The payload that `frame` has in the new segment. `None`: the frame is dropped.
    pub(super) fn payload_of<'a>(&'a self, frame: &Frame<'a>) -> Option<&'a [u8]> {
        self.replaced.get(&frame.offset).map_or(Some(frame.payload), Option::as_deref)
    }
}
