//! The files of a log other than its segments, in any directory.

use crate::format::frame::LogId;
use crate::format::history::Removal;
pub(crate) use crate::format::log_file::{LogFile, MetadataFile};
use crate::format::topic_file::TopicToml;
use crate::format::watermark::{SEQUENCE_UNFINISHED, Watermark, WatermarkSlot};
use crate::format::{layout, names, offset_file, producers};
use crate::io::reading::{list_with_retry, read_whole};
use crate::io::{Io, IoResult};
use crate::recovery::inspect::slots_of;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

impl LogFile {
    /// Parses `path` into the directory of a log and the file in that log. `None`: the path is not that of a log's
    /// file.
    pub(crate) fn at(path: &str) -> Option<(&str, LogFile)> {
        let (dir, name) = path.rsplit_once('/')?;
        let group = layout::parse_group_offset(name).map(|group| LogFile::Metadata(MetadataFile::Group(group.into())));
        if let Some(target) = group.or(layout::parse_segment(name).map(LogFile::Segment)) {
            return Some((layout::parent(dir), target));
        }
        MetadataFile::SINGLE.into_iter().find(|file| file.path(dir) == path).map(|file| (dir, LogFile::Metadata(file)))
    }

    pub(crate) fn path(&self, dir: &str) -> String {
        match self {
            LogFile::Metadata(file) => file.path(dir),
            LogFile::Segment(base) => layout::segment(dir, *base),
        }
    }
}

impl MetadataFile {
    /// The metadata files of which a log has at most one.
    const SINGLE: [MetadataFile; 3] = [MetadataFile::Producers, MetadataFile::Toml, MetadataFile::Watermark];

    /// The history entry that records the removal of this file from `log`. `None`: only a group's file can be removed.
    pub(crate) fn removal(&self, log: LogId) -> Option<Removal> {
        let MetadataFile::Group(group) = self else { return None };
        Some(Removal::of_group(log, group))
    }

    pub(crate) fn path(&self, dir: &str) -> String {
        match self {
            MetadataFile::Producers => layout::producers(dir),
            MetadataFile::Group(group) => layout::group_offset(dir, group),
            MetadataFile::Toml => layout::log_toml(dir),
            MetadataFile::Watermark => layout::watermark(dir),
        }
    }

    /// Reads the file's content. `None`: the file is missing or damaged, or belongs to another log.
    pub(crate) async fn read(&self, io: &Io, dir: &str, id: &LogId) -> IoResult<Option<Vec<u8>>> {
        Ok(read_whole(io, &self.path(dir)).await?.filter(|file| match self {
            MetadataFile::Producers => producers::parse(file, id).is_some(),
            MetadataFile::Group(_) => offset_file::parse_offset(file).is_some(),
            MetadataFile::Toml => TopicToml::parse(file).is_ok_and(|toml| toml.log_id == *id),
            MetadataFile::Watermark => slots_of(file, id).current().is_some(),
        }))
    }

    /// Reads the file like [`MetadataFile::read`], but treats a read error as damage and returns `None`.
    pub(crate) async fn read_intact(&self, io: &Io, dir: &str, id: &LogId) -> Option<Vec<u8>> {
        self.read(io, dir, id).await.unwrap_or_default()
    }

    /// The metadata files that exist in the directory of a log.
    pub(crate) async fn list(io: &Io, dir: &str) -> IoResult<Vec<MetadataFile>> {
        let entries = list_with_retry(io, dir).await?;
        let has = |path: String| entries.iter().any(|entry| path[dir.len() + 1..] == entry.name);
        let mut files = Vec::from(MetadataFile::SINGLE);
        files.retain(|file| has(file.path(dir)));
        if has(layout::groups(dir)) {
            let groups = list_with_retry(io, &layout::groups(dir)).await?;
            let names = groups.iter().filter_map(|entry| layout::parse_group_offset(&entry.name));
            files.extend(names.map(|name| MetadataFile::Group(name.into())));
        }
        Ok(files)
    }
}

/// The highest committed offset in the intact files of a log's groups, or 0.
pub(crate) async fn committed_max(io: &Io, dir: &str, id: &LogId) -> u64 {
    let mut highest = 0;
    for file in MetadataFile::list(io, dir).await.unwrap_or_default() {
        if let MetadataFile::Group(_) = file
            && let Some(content) = file.read_intact(io, dir, id).await
        {
            highest = highest.max(offset_file::parse_offset(&content).unwrap_or(0));
        }
    }
    highest
}

/// The id of the log in this directory, from its settings file or else from its watermark.
pub(crate) async fn log_id(io: &Io, dir: &str) -> Option<LogId> {
    let read = async |path: String| read_whole(io, &path).await.unwrap_or_default().unwrap_or_default();
    let file = read(layout::log_toml(dir)).await;
    match TopicToml::parse(&file) {
        Ok(toml) => Some(toml.log_id),
        Err(_) => Watermark::read(&read(layout::watermark(dir)).await).log_ids(&file).first().copied(),
    }
}

/// The log id of the topic that owns the work queue in `dir`. `None` if `dir` is not a queue, or the id is lost.
pub(crate) async fn topic_of_queue(io: &Io, dir: &str) -> Option<LogId> {
    if layout::is_queue(dir) { log_id(io, layout::parent(layout::parent(dir))).await } else { None }
}

/// Whether `dir` is a partition that its topic has in the copy, but has not grown to in the primary.
///
/// Crash story: a topic grew, and a copy took over that had not seen that. When the first disk was back, the new
/// partition was fetched from it. It became a topic of its own, and its name kept the topic from growing.
pub(crate) async fn is_of_lost_growth(primary: &Io, copy: &Io, dir: &str) -> bool {
    let folder = dir.rsplit('/').next().filter(|_| !layout::is_queue(dir));
    let Some(folder) = folder else { return false };
    // A shortened folder name does not show the partition index, so prefer the full name from `topic.toml`.
    let file = read_whole(copy, &layout::log_toml(dir)).await.unwrap_or_default().unwrap_or_default();
    let long_name = TopicToml::parse(&file).ok().and_then(|toml| toml.name);
    let Some((topic, index)) = names::split_partition(long_name.as_deref().unwrap_or(folder)) else { return false };
    let path = layout::log_toml(&layout::topic(&names::folder(topic)));
    let has_partition = async |io: &Io| {
        let file = read_whole(io, &path).await.ok()??;
        Some(index < TopicToml::parse(&file).ok()?.settings.partitions())
    };
    has_partition(primary).await == Some(false) && has_partition(copy).await == Some(true)
}

/// The current watermark slot of a log, with its start offset and its durable watermark.
pub(crate) async fn slot(io: &Io, dir: &str, id: &LogId) -> Option<WatermarkSlot> {
    slots_of(&MetadataFile::Watermark.read_intact(io, dir, id).await?, id).current()
}

/// The start offset and the durable watermark of a log. Both are 0 if the watermark file is missing or damaged.
pub(crate) async fn marks(io: &Io, dir: &str, id: &LogId) -> (u64, u64) {
    slot(io, dir, id).await.map_or((0, 0), |slot| (slot.start, slot.durable))
}

/// Whether the creation of a log was interrupted. No client knows of such a log, so it can be removed without a record.
pub(crate) async fn is_unfinished(io: &Io, dir: &str, id: &LogId) -> bool {
    let file = MetadataFile::Watermark.read_intact(io, dir, id).await.unwrap_or_default();
    slots_of(&file, id).anchored.is_some_and(|slot| slot.sequence == SEQUENCE_UNFINISHED)
}

/// Whether the watermark shows that the creation of a log was finished. If only parts of such a log remain, a deletion
/// has left them.
pub(crate) async fn is_finished(io: &Io, dir: &str, id: &LogId) -> bool {
    slot(io, dir, id).await.is_some_and(|slot| slot.sequence > SEQUENCE_UNFINISHED)
}

/// The directories of all topics, and that of the commit log.
pub(crate) async fn topic_dirs(io: &Io) -> IoResult<Vec<String>> {
    dirs_in(io, layout::TOPICS, layout::is_log_name).await
}

/// The directories of the work queues of a topic.
pub(crate) async fn queue_dirs(io: &Io, topic: &str) -> IoResult<Vec<String>> {
    dirs_in(io, &layout::queues(topic), layout::is_group_name).await
}

async fn dirs_in(io: &Io, parent: &str, is_name: fn(&str) -> bool) -> IoResult<Vec<String>> {
    let entries = list_with_retry(io, parent).await?.into_iter();
    Ok(entries.filter(|it| it.is_dir && is_name(&it.name)).map(|it| format!("{parent}/{}", it.name)).collect())
}
