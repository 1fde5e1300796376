//! Compares the topics and work queues that recovery has found with those that the directory is known to have (P7).
//! `log/known.rs` keeps that record.

use crate::effect::DirEntry;
use crate::format::layout::{self, LogName};
use crate::io::reading::list_or_nothing;
use crate::io::{Io, IoResult, StorageError};
use crate::log::known;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::inspect::{DirectoryInspection, LogInspection, MISSING_LOG};
use alloc::string::String;
use alloc::vec::Vec;

/// What [`layout::KNOWN`] says, as the paths of its files.
#[derive(Default)]
pub(super) struct KnownTopics {
    exists: bool,
    listed: OrderedSet<String>,
    /// Those of `listed` whose logs are deleted, or are going to be removed by the start.
    leaving: Vec<String>,
}

impl KnownTopics {
    /// Notes each known log that is gone as damage, and changes no file. Unless `is_kept`, the record stays among the
    /// leftovers: copies have a history instead, and the start removes it.
    pub(super) async fn judge(io: &Io, findings: &mut DirectoryInspection, is_kept: bool) -> IoResult<KnownTopics> {
        if !findings.leftovers.iter().any(|path| path == layout::KNOWN) {
            return Ok(KnownTopics::default());
        }
        findings.leftovers.retain(|path| !is_kept || path != layout::KNOWN);
        let (mut staying, mut removed) = (OrderedSet::new(), OrderedSet::new());
        for log in findings.topics.iter().flat_map(LogInspection::with_queues) {
            if !log.is_unfinished() {
                staying.insert(log.dir());
            } else if log.watermark.is_some() {
                removed.insert(log.dir());
            }
        }
        removed.extend(findings.abandoned.iter().map(LogInspection::dir));
        let leftovers = findings.leftovers.iter().chain(findings.topics.iter().flat_map(|topic| &topic.leftovers));
        removed.extend(leftovers.filter_map(|path| layout::left_behind(path)).map(String::from));
        let mut partitions = OrderedMap::new();
        for topic in findings.topics.iter().filter(|topic| !topic.is_unfinished()) {
            partitions.insert(layout::partition_key(&topic.name), topic.dir());
        }

        let (mut known, mut gone) = (KnownTopics { exists: true, ..KnownTopics::default() }, Vec::new());
        for entry in list_or_nothing(io, layout::KNOWN).await?.into_iter().filter(|entry| !entry.is_dir) {
            let dir = match layout::parse_known_queue(&entry.name) {
                Some((key, queue)) => partitions.get(key).map(|partition| layout::queue(partition, queue)),
                None if is_record(&entry) => Some(layout::topic(&entry.name)),
                None => continue,
            };
            let path = layout::join(layout::KNOWN, &entry.name);
            match dir {
                Some(dir) if staying.contains(&dir) => {}
                Some(dir) if !removed.contains(&dir) => gone.push(dir),
                _ => known.leaving.push(path.clone()),
            }
            known.listed.insert(path);
        }
        for dir in gone {
            findings.condemn(&dir, MISSING_LOG, 0);
        }
        Ok(known)
    }

    /// Call this before the start removes anything.
    pub(super) async fn remove_leaving(&self, io: &Io) -> Result<(), StorageError> {
        known::remove_files(io, self.leaving.clone()).await
    }

    /// Records the logs that an earlier version, a crash or a full disk has left out. `dirs`: those of all first
    /// partitions and work queues, which must have been forced.
    pub(super) async fn add_missing(&self, io: &Io, mut dirs: Vec<String>) -> Result<(), StorageError> {
        if !self.exists {
            if let Err(error) = io.make_dir(layout::KNOWN).await {
                return StorageError::full_or_halt(error).unless_full();
            }
            io.force_dir(layout::TOPICS).await.map_err(StorageError::Halt)?;
        }
        dirs.retain(|dir| !self.listed.contains(&layout::known(dir)));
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

/// The same for the work queues of these partitions.
pub(crate) async fn queues(
    list: impl AsyncFn(&str) -> IoResult<Vec<DirEntry>>,
    partitions: impl Iterator<Item = &str>,
) -> IoResult<Vec<LogName>> {
    let partitions: OrderedMap<String, &str> = partitions.map(|it| (layout::partition_key(it), it)).collect();
    let mut vanished = Vec::new();
    for entry in list(layout::KNOWN).await? {
        let Some((key, queue)) = layout::parse_known_queue(&entry.name) else { continue };
        let Some(name) = partitions.get(key).map(|partition| LogName::queue(partition, queue)) else { continue };
        if list(&name.dir()).await?.is_empty() && list(&layout::tmp(&name.dir())).await?.is_empty() {
            vanished.push(name);
        }
    }
    Ok(vanished)
}

fn is_record(entry: &DirEntry) -> bool {
    !entry.is_dir && layout::is_log_name(&entry.name)
}
