//! Compares the topics that recovery has found with those that the directory is known to have (P7). `log/known.rs`
//! keeps that record.

use crate::engine::effect::DirEntry;
use crate::engine::format::layout;
use crate::engine::io::reading::list_or_nothing;
use crate::engine::io::{Io, IoResult, StorageError};
use crate::engine::log::known;
use crate::engine::ordered::OrderedSet;
use crate::engine::recovery::inspect::{DirectoryInspection, LogInspection, MISSING_LOG};
use alloc::string::String;
use alloc::vec::Vec;

/// What [`layout::KNOWN`] says, as directories of topics.
#[derive(Default)]
pub(super) struct KnownTopics {
    exists: bool,
    listed: OrderedSet<String>,
    /// Those of `listed` whose files the start is going to remove.
    leaving: Vec<String>,
}

impl KnownTopics {
    /// Notes each known topic that is gone as damage, and changes no file. Unless `is_kept`, the record stays among the
    /// leftovers: copies have a history instead, and the start removes it.
    pub(super) async fn judge(io: &Io, findings: &mut DirectoryInspection, is_kept: bool) -> IoResult<KnownTopics> {
        if !findings.leftovers.iter().any(|path| path == layout::KNOWN) {
            return Ok(KnownTopics::default());
        }
        findings.leftovers.retain(|path| !is_kept || path != layout::KNOWN);
        let listed: OrderedSet<String> = dirs_of(list_or_nothing(io, layout::KNOWN).await?).collect();
        let (mut staying, mut removed) = (OrderedSet::new(), OrderedSet::new());
        for log in &findings.topics {
            if !log.is_unfinished() {
                staying.insert(log.dir());
            } else if log.watermark.is_some() {
                removed.insert(log.dir());
            }
        }
        removed.extend(findings.abandoned.iter().map(LogInspection::dir));
        removed.extend(findings.leftovers.iter().filter_map(|path| layout::left_behind(path)).map(String::from));
        let mut leaving = Vec::new();
        for dir in listed.iter().filter(|dir| !staying.contains(*dir)) {
            match removed.contains(dir) {
                true => leaving.push(dir.clone()),
                false => findings.condemn(dir, MISSING_LOG, 0),
            }
        }
        Ok(KnownTopics { exists: true, listed, leaving })
    }

    /// Call this before the start removes anything.
    pub(super) async fn remove_leaving(&self, io: &Io) -> Result<(), StorageError> {
        known::remove(io, &self.leaving).await
    }

    /// Records the topics that an earlier version, a crash or a full disk has left out. `dirs`: those of all first
    /// partitions, which must have been forced.
    pub(super) async fn add_missing(&self, io: &Io, mut dirs: Vec<String>) -> Result<(), StorageError> {
        if !self.exists {
            if let Err(error) = io.make_dir(layout::KNOWN).await {
                return StorageError::full_or_halt(error).unless_full();
            }
            io.force_dir(layout::TOPICS).await.map_err(StorageError::Halt)?;
        }
        dirs.retain(|dir| layout::is_of_topic(dir) && !self.listed.contains(dir));
        known::add(io, &dirs).await
    }
}

/// The folders of the topics that [`KnownTopics::judge`] finds to be gone, for tools that don't read the logs. `list`
/// returns nothing for a directory that does not exist.
pub(crate) async fn folders(list: impl AsyncFn(&str) -> IoResult<Vec<DirEntry>>) -> IoResult<Vec<String>> {
    let (present, mut vanished) = (list(layout::TOPICS).await?, Vec::new());
    let present: OrderedSet<String> = present.into_iter().map(|entry| entry.name).collect();
    for entry in list(layout::KNOWN).await?.into_iter().filter(is_record) {
        if !present.contains(&layout::tmp(&entry.name)) && list(&layout::topic(&entry.name)).await?.is_empty() {
            vanished.push(entry.name);
        }
    }
    Ok(vanished)
}

fn dirs_of(entries: Vec<DirEntry>) -> impl Iterator<Item = String> {
    entries.into_iter().filter(is_record).map(|entry| layout::topic(&entry.name))
}

fn is_record(entry: &DirEntry) -> bool {
    !entry.is_dir && layout::is_log_name(&entry.name)
}
