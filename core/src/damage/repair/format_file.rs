//! Reads `plimsoll.toml`, which may be damaged, and plans its repair.

use super::correction;
use super::originals::PreRepairView;
use super::plan::{DamagedRange, FileContent, RepairPlan};
use crate::damage::records::RecordCursor;
use crate::effect::IoError;
use crate::format::features::FrameFeatures;
use crate::format::layout;
use crate::format::topic_file::{self, FileError};
use crate::io::Io;
use crate::recovery::data_format::{DataDirectory, UNFINISHED_HEAL};
use crate::recovery::metadata_files;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// `plimsoll.toml` as the repair has found it.
pub(super) struct FoundFormat {
    text: Vec<u8>,
    is_damaged: bool,
    has_history: bool,
    /// The directory is known to have had a commit log, so a missing one is damage.
    pub(super) had_commit_log: bool,
}

pub(super) async fn read(originals: &PreRepairView) -> Result<FoundFormat, IoError> {
    let (text, is_damaged) = originals.read(layout::FORMAT).await?.unwrap_or_default();
    // Take the features from the file even if it is damaged, because the frames do not show all of them.
    let corrected = correction::toml(&text).unwrap_or_else(|| text.clone());
    let features = FrameFeatures::listed_in(&corrected);
    originals.io.add_features(features);
    let (has_history, names_commit_log) = match topic_file::check_data_format(&text) {
        Ok(()) => (topic_file::has_history(&text), topic_file::names_commit_log(&text)),
        Err(_) => {
            let topics = originals.list(layout::TOPICS).await?;
            let has_history = topics.iter().any(|entry| layout::topic(&entry.name) == layout::HISTORY);
            (has_history, has_history || topic_file::names_commit_log(&corrected))
        }
    };
    let directory = DataDirectory {
        has_snapshot: false,
        has_damaged: false,
        has_history,
        names_commit_log,
        has_staged_heal: false,
        features,
    };
    Ok(FoundFormat { text, is_damaged, has_history, had_commit_log: directory.had_commit_log(&originals.io).await })
}

impl FoundFormat {
    /// Fails with an error message if a newer version may have written the file, or if a heal is not finished.
    pub(super) fn check(&self) -> Result<(), String> {
        match topic_file::check_data_format(&self.text) {
            Err(FileError::UnknownFormat(format))
                if topic_file::has_history(&self.text)
                    || topic_file::names_commit_log(&self.text)
                    || !FrameFeatures::listed_in(&self.text).is_empty() =>
            {
                Err(format!(
                    "{}: the directory {}; use the version that has written it; if that is this version, the file is damaged: remove it",
                    layout::FORMAT,
                    topic_file::what_is_unknown(&self.text, format)
                ))
            }
            Err(error @ FileError::UnknownFormat(_)) => Err(format!(
                "{}: {error}; use the version that has written it; if that is this version, the number is damaged: write \
                 \"format = 1\" in that line",
                layout::FORMAT
            )),
            Ok(()) if topic_file::has_staged_heal(&self.text) => Err(UNFINISHED_HEAL.into()),
            _ => Ok(()),
        }
    }

    /// Plans to rewrite the file if it is damaged.
    pub(super) fn plan_repair(&self, plan: &mut RepairPlan, has_commit_log: bool) {
        let damage = topic_file::check_data_format(&self.text).err();
        if damage.is_some() || self.is_damaged {
            let note = damage.map(|error| error.to_string()).unwrap_or_default();
            plan.repair.hurts.push(DamagedRange {
                file: layout::FORMAT.into(),
                reason: "format-unreadable",
                note: format!("{note}; it is written again, nothing is lost"),
                ..DamagedRange::default()
            });
            plan.write(layout::FORMAT.into(), topic_file::render_format(self.has_history, has_commit_log).into());
        }
    }
}

/// If the plan rewrites `plimsoll.toml`, adds to it the features of all frames that the repair has seen. Also scans the
/// topics that the repair has skipped, whose folders are `unread`, and adds the features of their frames.
pub(super) async fn add_features(io: &Io, plan: &mut RepairPlan, unread: impl Iterator<Item = &String>) {
    let change = plan.changes.iter_mut().find(|change| change.path == layout::FORMAT);
    let Some(FileContent::Metadata(text)) = change.map(|change| &mut change.content) else { return };
    for dir in unread.map(|folder| layout::topic(folder)) {
        let Some(id) = metadata_files::log_id(io, &dir).await else { continue };
        let (mut records, mut offset) = (RecordCursor::open(io, &dir, id).await, 0);
        while let Some(record) = records.seek(offset).await {
            io.add_features(FrameFeatures::of(&record.frame()));
            offset = record.offsets.end;
        }
    }
    *text = topic_file::add_features(String::from_utf8_lossy(text).into_owned(), io.features()).into();
}
