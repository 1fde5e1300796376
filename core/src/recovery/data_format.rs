//! The file `plimsoll.toml`: whether a data directory belongs to Plimsoll, and whether this version knows its format.

use super::repair_marker::RepairMarker;
use crate::effect::IoError;
use crate::format::features::FrameFeatures;
use crate::format::layout;
use crate::format::topic_file::{self, FileError};
use crate::io::reading::read_metadata_file;
use crate::io::{Io, StorageError};
use crate::log::{ballast, files, history};
use alloc::format;
use alloc::string::String;
use bytes::Bytes;
use core::fmt;

/// The error message of a tool that only reads, and so can't finish a staged heal.
pub(crate) const UNFINISHED_HEAL: &str =
    "a start was interrupted while it healed this directory; start the broker once, which finishes that";

/// For a directory that has [`layout::TOPICS_NEW`] and no topics. Nothing is lost, so no backup belongs there.
pub(crate) const ONLY_A_MIRROR: &str = "it has only topics.new, so it belongs to a standby, or is a copy that was \
    still being made; use the directory of the primary, or start the standby again with --pair";

/// Why the data directory can't be used. Nothing was changed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct FormatError(pub(crate) String);

impl fmt::Display for FormatError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A directory in which a broker has finished a first start.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct DataDirectory {
    /// The snapshot of a backup that was interrupted is in it.
    pub(crate) has_snapshot: bool,
    /// A repair or a heal has kept files in it.
    pub(crate) has_damaged: bool,
    pub(crate) has_history: bool,
    /// No version without a commit log starts in it.
    pub(crate) names_commit_log: bool,
    /// Its logs must not be judged before that heal is finished.
    pub(crate) has_staged_heal: bool,
    pub(crate) features: FrameFeatures,
}

impl DataDirectory {
    /// Whether it had a commit log. With a history, the format names the feature in any case.
    pub(crate) async fn had_commit_log(self, io: &Io) -> bool {
        if !self.names_commit_log || !self.has_history {
            return self.names_commit_log;
        }
        let (history, dir) = (history::read(io).await.unwrap_or_default(), layout::topic(layout::COMMIT_LOG));
        history.is_some_and(|history| history.logs.values().any(|log| log.dir == dir))
    }
}

/// Checks whether the directory belongs to Plimsoll. `None`: no broker has finished a first start in it.
pub(crate) async fn check_format(io: &Io) -> Result<Option<DataDirectory>, FormatError> {
    if let Some(marker) = RepairMarker::read(io).await.map_err(unreadable)? {
        return Err(FormatError(format!("a repair of this directory is not finished: {}", marker.advice)));
    }
    let entries = io.list(layout::DATA).await.map_err(unreadable)?;
    let format = read_metadata_file(io, layout::FORMAT).await.map_err(unreadable)?;
    if let Some(bytes) = format {
        return match topic_file::check_data_format(&bytes) {
            Ok(()) => {
                if entries.iter().any(|entry| entry.is_dir && entry.name == layout::TOPICS) {
                    let has_snapshot = entries.iter().any(|entry| entry.name == layout::SNAPSHOT);
                    let has_damaged = entries.iter().any(|entry| entry.is_dir && entry.name == layout::DAMAGED);
                    let (has_history, names_commit_log) =
                        (topic_file::has_history(&bytes), topic_file::names_commit_log(&bytes));
                    let has_staged_heal = topic_file::has_staged_heal(&bytes);
                    let features = FrameFeatures::listed_in(&bytes);
                    io.add_features(features);
                    io.remember_format(&bytes);
                    return Ok(Some(DataDirectory {
                        has_snapshot,
                        has_damaged,
                        has_history,
                        names_commit_log,
                        has_staged_heal,
                        features,
                    }));
                }
                if entries.iter().any(|entry| entry.name == layout::TOPICS_NEW) {
                    return Err(FormatError(ONLY_A_MIRROR.into()));
                }
                Err(FormatError(format!(
                    "{} is there but the directory {} is missing; restore it from a backup",
                    layout::FORMAT,
                    layout::TOPICS
                )))
            }
            Err(FileError::UnknownFormat(format)) => Err(FormatError(format!(
                "{}: the data directory {}; use the version that wrote it",
                layout::FORMAT,
                topic_file::what_is_unknown(&bytes, format)
            ))),
            Err(FileError::Damaged(reason)) => Err(FormatError(format!(
                "{} can't be read ({reason}); plimsoll repair writes it again",
                layout::FORMAT
            ))),
        };
    }
    // The damage comes first: a data directory has other files too.
    if entries.iter().any(|entry| entry.name == layout::TOPICS) {
        let topics = io.list(layout::TOPICS).await.map_err(unreadable)?;
        if let Some(topic) = topics.first() {
            return Err(FormatError(format!(
                "{} is missing but there are topics ({}); plimsoll repair writes it again",
                layout::FORMAT,
                topic.name
            )));
        }
    }
    // An empty broker would draw the clients of the pair.
    if entries.iter().any(|entry| entry.name == layout::TOPICS_NEW) {
        return Err(FormatError(ONLY_A_MIRROR.into()));
    }
    is_free(entries.iter().map(|entry| &entry.name[..])).map_err(FormatError)?;
    Ok(None)
}

/// Whether a directory may take part in healing: no repair is unfinished in it, and no newer version has written it.
pub(crate) async fn may_heal(io: &Io) -> bool {
    let format = read_metadata_file(io, layout::FORMAT).await.unwrap_or_default().unwrap_or_default();
    io.add_features(FrameFeatures::listed_in(&format));
    let is_newer = matches!(topic_file::check_data_format(&format), Err(FileError::UnknownFormat(_)));
    !is_newer && RepairMarker::read(io).await == Ok(None)
}

/// Checks the names of all files in a directory before anything is created there. It belongs to Plimsoll, or has nothing
/// that belongs to somebody else.
///
/// # Errors
/// One sentence that names such a file.
pub fn is_free<'a>(names: impl Iterator<Item = &'a str>) -> Result<(), String> {
    let mut foreign = None;
    for name in names {
        if name == layout::FORMAT {
            return Ok(());
        }
        // A first start that was interrupted has created some of these.
        if !layout::is_data_entry(name.strip_suffix(layout::TMP).unwrap_or(name)) {
            foreign.get_or_insert(name);
        }
    }
    foreign.map_or(Ok(()), |name| {
        Err(format!(
            "the directory is not empty ({name} is in it) and has no {}; give --data an empty or a new directory",
            layout::FORMAT
        ))
    })
}

fn unreadable(error: IoError) -> FormatError {
    FormatError(format!("the data directory can't be read: {error}"))
}

/// Writes `plimsoll.toml`, and forces it with its name. It lists [`Io::features`] too.
pub(crate) async fn write_format(io: &Io, text: String) -> Result<(), StorageError> {
    let _lock = io.lock(layout::FORMAT).await;
    replace_format(io, text).await
}

/// Adds [`Io::features`] to `plimsoll.toml`. If that is missing or damaged, the primary's is written from memory. For a
/// copy's it returns false, because every version refuses that.
pub(crate) async fn list_features(io: &Io) -> Result<bool, StorageError> {
    let _lock = io.lock(layout::FORMAT).await;
    let read = read_metadata_file(io, layout::FORMAT).await;
    let file = match (read, io.known_format()) {
        (Ok(Some(file)), _) if topic_file::check_data_format(&file).is_ok() => file,
        (_, Some(known)) => known,
        (Ok(_), None) => return Ok(false),
        // A failed read has changed nothing, so it is no reason to halt.
        (Err(error), None) => return Err(StorageError::Full(error)),
    };
    replace_format(io, String::from_utf8_lossy(&file).into_owned()).await?;
    Ok(true)
}

/// Call this before frames are fetched from copies, which may list more features than the directory's own, `listed`.
/// A full disk must not prevent the start (P11). Recovery sets the space aside again.
pub(crate) async fn adopt_features(io: &Io, listed: FrameFeatures) -> Result<(), StorageError> {
    if listed.contains(io.features()) {
        return Ok(());
    }
    let mut written = list_features(io).await;
    if let Err(StorageError::Full(_)) = written {
        ballast::release(io).await?;
        written = list_features(io).await;
    }
    written.map(|_| ())
}

async fn replace_format(io: &Io, text: String) -> Result<(), StorageError> {
    let file = Bytes::from(topic_file::add_features(text, io.features()));
    files::replace(io, layout::DATA, layout::FORMAT, file.clone()).await?;
    io.remember_format(&file);
    Ok(())
}
