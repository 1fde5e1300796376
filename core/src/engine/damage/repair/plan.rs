//! What a repair has found, and what it changes.

use super::identify::{FoundLog, SegmentSource};
use super::losses::Losses;
use crate::engine::format::frame::{Frame, Salt};
use crate::engine::format::layout::{self, LogName};
use crate::engine::format::transaction::TransactionKey;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// One damaged place.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct DamagedRange {
    /// The topic. `None`: the file belongs to no topic, like those of the commit log.
    pub topic: Option<String>,
    /// The work queue whose journal is damaged.
    pub queue: Option<String>,
    /// The file, relative to the data directory.
    pub file: String,
    /// The word for the reason, as in the `RECOVERY` line.
    pub reason: &'static str,
    /// Where in the file the damage begins.
    pub position: u64,
    /// How many bytes can't be used.
    pub bytes: u64,
    /// The offsets that are lost. For a journal they are operations, and for the commit log records.
    pub lost: Range<u64>,
    /// How many of them are known to have been durable.
    pub durable: u64,
    /// What the repair does about it, and what that means. Empty if the lost offsets say everything.
    pub note: String,
}

/// The result of a repair, or of a look at what it would do.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Repair {
    /// Everything that is damaged.
    pub hurts: Vec<DamagedRange>,
    /// What a person has to decide before anything can be repaired.
    pub questions: Vec<String>,
    /// The folder with the files as they were before. `None`: nothing was changed.
    pub kept_in: Option<String>,
    /// An earlier repair was interrupted.
    pub was_interrupted: bool,
    /// Records of the commit log are lost, or may be. Then any topic may lack more than `hurts` says, and a transaction may be
    /// partial.
    pub has_lost_records: bool,
    /// The messages that are lost.
    pub losses: Losses,
}

/// Everything that has to be changed, in this order.
#[derive(Default)]
pub(super) struct RepairPlan {
    pub(super) repair: Repair,
    pub(super) changes: Vec<FileChange>,
    /// The directories of the logs that it creates.
    pub(super) new_dirs: Vec<String>,
    /// Where the messages begin that it appends to a log, by the directory.
    pub(super) appended_from: BTreeMap<String, u64>,
    /// The files that are forced first. After a kill their ends may be only in the page cache.
    pub(super) relied_on: Vec<String>,
    /// The watermarks that are forced first. If one went back, a repeated repair would make another plan.
    pub(super) watermarks: Vec<String>,
}

impl RepairPlan {
    pub(super) fn hurt(&mut self, name: &LogName, hurt: DamagedRange) {
        let LogName { topic, queue } = name.clone();
        self.repair.hurts.push(DamagedRange { topic: Some(topic), queue, ..hurt });
    }

    /// Notes a small file that is damaged as a whole.
    pub(super) fn hurt_file(&mut self, name: &LogName, file: &str, reason: &'static str, note: String) {
        self.hurt(name, DamagedRange { file: file.into(), reason, note, ..DamagedRange::default() });
    }

    pub(super) fn write(&mut self, path: String, bytes: Vec<u8>) {
        self.changes.push(FileChange { path, content: FileContent::Small(bytes) });
    }

    /// Writes a file in the place of what was planned for it.
    pub(super) fn write_instead(&mut self, path: String, bytes: Vec<u8>) {
        self.changes.retain(|change| change.path != path);
        self.write(path, bytes);
    }

    /// Replaces what was said about a small file.
    pub(super) fn set_note(&mut self, file: &str, note: String) {
        if let Some(hurt) = self.repair.hurts.iter_mut().find(|hurt| hurt.file == file) {
            hurt.note = note;
        }
    }

    pub(super) fn remove(&mut self, path: String) {
        self.changes.push(FileChange { path, content: FileContent::Nothing });
    }

    /// Has the last segment and the watermark of a log forced before anything is changed.
    pub(super) fn rely_on(&mut self, log: &FoundLog) {
        self.relied_on.extend(log.segments.values().next_back().map(|last| last.path.clone()));
        self.watermarks.push(layout::watermark(&log.dir));
    }

    /// Removes segment files whose name belongs to no segment.
    pub(super) fn remove_misplaced(&mut self, log: &FoundLog) {
        for path in &log.misplaced {
            if !self.changes.iter().any(|change| change.path == *path) {
                let note = "the segment has the name of another one; it gets its own name".into();
                self.hurt_file(&log.name, path, "misplaced-segment", note);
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
    Small(Vec<u8>),
    Segment(NewSegment),
    /// The file is removed.
    Nothing,
}

/// A segment that is written again. It has the valid frames of its source, and between them the spare ones. Lost runs
/// take the place of what is still missing.
pub(super) struct NewSegment {
    pub(super) salt: Salt,
    pub(super) offsets: Range<u64>,
    pub(super) source: Option<SegmentSource>,
    /// The base offset of the next segment that was found.
    pub(super) next_base: Option<u64>,
    /// The frames that the commit log has for these offsets, and the corrected ones.
    pub(super) spare: Vec<u8>,
    /// The frames of the source that get another payload, by offset. `None`: the frame is given up.
    pub(super) replaced: BTreeMap<u64, Option<Vec<u8>>>,
    /// The committed transactions whose markers are lost. Their records are settled.
    pub(super) committed: BTreeSet<TransactionKey>,
}

impl NewSegment {
    /// `None`: the frame is given up.
    pub(super) fn payload_of<'a>(&'a self, frame: &Frame<'a>) -> Option<&'a [u8]> {
        self.replaced.get(&frame.offset).map_or(Some(frame.payload), Option::as_deref)
    }
}
