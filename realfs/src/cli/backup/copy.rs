//! Copies the files of a data directory, and forces them.

use super::super::commit_log::records_in;
use super::super::failure::Failure;
use crate::owner::Owner;
use indicatif::ProgressBar;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::watermark::Watermark;
use plimsoll_core::format::{history_for_backup, layout};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder, File, Metadata, Permissions};
use std::io::{self, Read};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fmt, thread};

/// How much is copied between two forces. If a large file were forced at once, a broker on the same disk would have to wait for that.
const PIECE_BYTES: u64 = 1 << 20;

/// How fast files are copied.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Pace {
    /// As fast as possible.
    Full,
    /// A pause follows each piece, three times as long as the piece took. So a broker on the same disk can use it most of the time.
    GivesWay,
    /// At most this many bytes a second.
    Limited(u64),
}

impl Pace {
    /// The pause after a piece.
    pub(super) fn pause(self, bytes: u64, took: Duration) -> Duration {
        match self {
            Pace::Full => Duration::ZERO,
            Pace::GivesWay => took * 3,
            Pace::Limited(rate) => Duration::from_secs_f64(bytes as f64 / rate as f64).saturating_sub(took),
        }
    }
}

/// What a data directory has.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct DirectoryContents {
    pub(crate) topics: u64,
    /// The durable messages of all topics.
    pub(crate) messages: u64,
}

impl fmt::Display for DirectoryContents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let many = |count: u64| if count == 1 { "" } else { "s" };
        let DirectoryContents { topics, messages } = *self;
        write!(f, "{topics} topic{}, {messages} durable message{}", many(topics), many(messages))
    }
}

/// Counts what a data directory has, by the watermarks of its topics and by its commit log.
pub(crate) fn held_in(data: &Path) -> Result<DirectoryContents, Failure> {
    let topics = data.join(layout::TOPICS);
    let mut held = DirectoryContents::default();
    let mut partition_counts = BTreeMap::new();
    // A directory that a broker uses is counted without it.
    let records = records_in(data).unwrap_or_default();
    for entry in fs::read_dir(&topics).map_err(cannot("read", &topics))? {
        let name = entry.map_err(cannot("read", &topics))?.file_name();
        let dir = layout::topic(&name.to_string_lossy());
        let path = data.join(layout::watermark(&dir));
        let slot = fs::read(path).ok().and_then(|bytes| Watermark::read(&bytes).current());
        if let Some(slot) = slot.filter(|_| name != layout::COMMIT_LOG && !layout::is_hidden(&name.to_string_lossy())) {
            let recorded = records.frames_of(&slot.log_id).last().map_or(0, |frame| frame.offset + frame.count);
            let file = fs::read(data.join(layout::log_toml(&dir))).unwrap_or_default();
            let toml = TopicToml::parse(&file).unwrap_or_default();
            let log = toml.name.clone().unwrap_or_else(|| name.to_string_lossy().into_owned());
            partition_counts.insert(log, toml.partitions_if_first().unwrap_or(1));
            held.messages += slot.durable.max(recorded).saturating_sub(slot.start);
        }
    }
    held.topics = count_topics(&partition_counts);
    Ok(held)
}

/// The partitions of a topic count once, and so do their dead letters. The keys are the escaped names of all logs.
fn count_topics(partition_counts: &BTreeMap<String, u64>) -> u64 {
    let mut topics: BTreeSet<String> = partition_counts.keys().cloned().collect();
    for (topic, count) in partition_counts.iter().filter(|(_, count)| **count > 1) {
        for index in 0..*count {
            let partition = format!("{topic}%23{index}");
            topics.remove(&partition);
            if topics.remove(&layout::dead_letters(&partition)) {
                topics.insert(layout::dead_letters(topic));
            }
        }
    }
    topics.len() as u64
}

/// Copies data directories.
pub(crate) struct Copier {
    /// The last backup. Segments that are in there already are linked.
    last: Option<PathBuf>,
    owner: Owner,
    pace: Pace,
    bar: ProgressBar,
    pub(crate) copied: u64,
    pub(crate) linked: u64,
}

impl Copier {
    /// `bar` counts bytes.
    pub(crate) fn new(last: Option<PathBuf>, owner: Owner, pace: Pace, bar: ProgressBar) -> Copier {
        Copier { last, owner, pace, bar, copied: 0, linked: 0 }
    }

    /// Copies a data directory that does not change to a new directory. Leaves out what belongs to the running broker. When this
    /// returns, everything is forced but the name of the new directory.
    pub(crate) fn copy_data(&mut self, from: &Path, to: &Path) -> Result<(), Failure> {
        make_dir(to)?;
        self.copy_file(from, to, Path::new(layout::FORMAT))?;
        self.copy_dir(from, to, Path::new(layout::TOPICS))?;
        self.bar.finish_and_clear();
        self.finish_dir(to)
    }

    /// The owner changes last, so that no other user can put links into a directory that root is filling.
    fn finish_dir(&self, dir: &Path) -> Result<(), Failure> {
        self.owner.apply_to_dir(dir).map_err(cannot("set the owner of", dir))?;
        force_dir(dir)
    }

    fn copy_dir(&mut self, from: &Path, to: &Path, dir: &Path) -> Result<(), Failure> {
        let source = from.join(dir);
        make_dir(&to.join(dir))?;
        for entry in fs::read_dir(&source).map_err(cannot("read", &source))? {
            let entry = entry.map_err(cannot("read", &source))?;
            let path = dir.join(entry.file_name());
            let kind = entry.file_type().map_err(cannot("read", &entry.path()))?;
            if kind.is_dir() {
                self.copy_dir(from, to, &path)?;
            } else if kind.is_file() {
                self.copy_file(from, to, &path)?;
            }
        }
        self.finish_dir(&to.join(dir))
    }

    fn copy_file(&mut self, from: &Path, to: &Path, path: &Path) -> Result<(), Failure> {
        let (source, target) = (from.join(path), to.join(path));
        self.bar.set_message(path.display().to_string());
        let open = File::open(&source).and_then(|file| Ok((file.metadata()?, file)));
        let (metadata, file) = open.map_err(cannot("read", &source))?;
        if let Some(known) = self.last.as_ref().map(|last| last.join(path))
            && is_same_segment(&known, &metadata)
            && fs::hard_link(&known, &target).is_ok()
        {
            self.linked += metadata.len();
            self.bar.inc(metadata.len());
            return Ok(());
        }
        // That also covers the spare one, and what a crash has left of a replacement.
        let is_history = path.to_string_lossy().starts_with(layout::HISTORY);
        let copied = match is_history {
            true => self.copy_history(&file, &metadata, &target),
            false => self.copy_bytes(&file, &metadata, &target),
        };
        copied.map_err(|error| {
            let (source, target) = (source.display(), target.display());
            Failure::Directory(format!("cannot copy {source} to {target}: {error}"))
        })
    }

    /// Leaves out the key of a pair's link.
    fn copy_history(&mut self, mut source: &File, metadata: &Metadata, target: &Path) -> io::Result<()> {
        let mut file = Vec::new();
        source.read_to_end(&mut file)?;
        self.copy_bytes(history_for_backup(&file).as_bytes(), metadata, target)
    }

    fn copy_bytes(&mut self, mut source: impl Read, metadata: &Metadata, target: &Path) -> io::Result<()> {
        let mut target = File::create_new(target)?;
        target.set_permissions(Permissions::from_mode(0o600))?;
        self.owner.apply(&target)?;
        // The kernel copies the bytes, and shares them where the file system can do that.
        loop {
            let begun = Instant::now();
            let copied = io::copy(&mut source.by_ref().take(PIECE_BYTES), &mut target)?;
            if copied == 0 {
                break;
            }
            target.sync_data()?;
            self.copied += copied;
            self.bar.inc(copied);
            thread::sleep(self.pace.pause(copied, begun.elapsed()));
        }
        // The next backup recognises the segment by its time.
        target.set_modified(metadata.modified()?)?;
        target.sync_all()
    }
}

/// Whether this is the same segment. A segment gets another time when it is written, packed or created again.
fn is_same_segment(known: &Path, metadata: &Metadata) -> bool {
    let is_segment = known.to_string_lossy().ends_with(layout::LOG_SUFFIX);
    is_segment
        && fs::metadata(known).is_ok_and(|known| {
            known.len() == metadata.len()
                && known.modified().ok().is_some_and(|at| metadata.modified().ok() == Some(at))
        })
}

fn make_dir(path: &Path) -> Result<(), Failure> {
    DirBuilder::new().mode(0o700).create(path).map_err(cannot("create", path))
}

/// Forces the names in a directory.
pub(crate) fn force_dir(path: &Path) -> Result<(), Failure> {
    File::open(path).and_then(|dir| dir.sync_all()).map_err(cannot("force", path))
}

/// The failure of an operation on a path.
pub(crate) fn cannot(operation: &str, path: &Path) -> impl Fn(io::Error) -> Failure {
    move |error| Failure::Directory(format!("cannot {operation} {}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_are_not_counted_as_topics() {
        let logs = [("t", 2), ("t%231", 1), ("t%230.dead", 1), ("t%231.dead", 1), ("room%231", 1)];
        assert_eq!(count_topics(&logs.map(|(log, count)| (log.to_owned(), count)).into()), 3);
    }

    #[test]
    fn pauses_keep_the_pace() {
        let ms = Duration::from_millis;
        assert_eq!(Pace::Full.pause(1 << 20, ms(10)), ms(0));
        assert_eq!(Pace::GivesWay.pause(1 << 20, ms(10)), ms(30));
        assert_eq!(Pace::Limited(1 << 20).pause(1 << 19, ms(10)), ms(490));
        assert_eq!(Pace::Limited(1 << 20).pause(1 << 10, ms(10)), ms(0));
    }
}
