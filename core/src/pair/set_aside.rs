//! The return of a superseded primary. It keeps what only it has in `set-aside/`, and then becomes a standby that
//! already has most of the store's files (P18, P19).
//!
//! A folder there is a data directory with the ends of some logs, so `plimsoll export --data` reads it.
//!
//! What is on disk if the power fails:
//!
//! 1. While `set-aside/<id>.tmp` is filled, and after it is renamed: the directory still has its messages, and the next
//!    return makes the folder anew.
//! 2. After `copies.toml` says that the directory has none: the folder is durable, and `topics` counts for nothing.
//! 3. While its files get names in `topics.new`: the next start does that again. Those in the folder get none, because
//!    the standby writes into the files that it has.

use crate::config::Config;
use crate::copies::{ResyncError, Succession, copy_unforced, force_names, list};
use crate::damage::records;
use crate::effect::{Effect, FieldValue, IoError, IoErrorKind, Report};
use crate::format::copies_file::Membership;
use crate::format::features::FrameFeatures;
use crate::format::frame::LogId;
use crate::format::history::{History, Removal};
use crate::format::set_aside::{self, OnlyHere};
use crate::format::{layout, names, topic_file};
use crate::io::opened::OpenFile;
use crate::io::reading::{list_or_nothing, read_whole};
use crate::io::{Io, IoResult, StorageError};
use crate::log::{ballast, files, history};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::inspect::{Conclusion, Damage, DirectoryInspection, LogInspection, inspect};
use crate::recovery::{membership, metadata_files};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// What the store had when another broker took over from it.
pub(super) struct StoreAtTakeover {
    pub(super) ends: OrderedMap<LogId, u64>,
    /// The store's current epoch history. `None`: it is damaged.
    pub(super) history: Option<History>,
    /// What it lacked was never answered as durable, so nobody has to import it.
    pub(super) has_all_answered: bool,
}

impl StoreAtTakeover {
    /// The first offset of a log that the store may have lacked. After a power loss the store can have had different
    /// messages below its end offset, so the epochs count too.
    fn first_lacked(&self, own: Option<&History>, log: &LogId) -> u64 {
        let (Some(own), Some(other)) = (own, &self.history) else { return 0 };
        let Some(common) = own.epochs.iter().rfind(|epoch| other.epochs.iter().any(|it| it.is(epoch))) else {
            return 0;
        };
        let reused = [own, other].into_iter().filter_map(|history| history.first_offset_after(log, common.number));
        reused.fold(self.ends.get(log).copied().unwrap_or(0), u64::min)
    }
}

/// Returns a lower bound for the end offset of each of `image`'s logs in the store. This is for an old image or mirror,
/// whose end offsets no takeover has recorded.
pub(super) async fn ends_in_store(
    store: &Io,
    image: &Io,
    history: Option<&History>,
) -> IoResult<OrderedMap<LogId, u64>> {
    // While a file is open, the store shows one moment. Otherwise it would read its database again and again.
    let _moment = OpenFile::open(store, layout::COPIES).await?;
    let mut ends = OrderedMap::new();
    for dir in metadata_files::topic_dirs(image).await? {
        let Some(id) = metadata_files::log_id(image, &dir).await else { continue };
        let is_deleted = history.is_some_and(|history| history.is_removed(&Removal::of_log(id)));
        let (_, durable) = metadata_files::marks(store, &dir, &id).await;
        ends.insert(id, if is_deleted { u64::MAX } else { durable });
    }
    Ok(ends)
}

/// Where the messages are that are to be set aside.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SetAsideSource {
    /// In the topics of `--data`.
    Home,
    /// In the mirror of the store in `--data`.
    Mirror,
    /// In another directory.
    Copy,
}

/// Step 1: puts the messages that the store lacked into `folder`. `from` reads the superseded topics, and `home` is the
/// directory of `--data`.
pub(super) async fn keep(
    from: &Io,
    home: &Io,
    folder: &str,
    origin: SetAsideSource,
    taken: &StoreAtTakeover,
) -> IoResult<()> {
    if taken.has_all_answered {
        return Ok(());
    }
    let (only_here, mut paths) = find(from, origin, taken).await?;
    if only_here.is_empty() {
        return Ok(());
    }
    // The ballast reserves free space for just such a moment (P11).
    ballast::release(home).await.map_err(StorageError::into_error)?;
    let unfinished = layout::tmp(folder);
    files::remove_tree(home, &unfinished).await?;
    files::remove_tree(home, folder).await?;
    paths.extend((origin != SetAsideSource::Mirror).then(|| layout::FORMAT.into()));
    for path in &paths {
        let place = format!("{unfinished}/{path}");
        files::make_dirs(home, layout::parent(&place)).await.map_err(StorageError::into_error)?;
        if origin != SetAsideSource::Copy {
            let root = if origin == SetAsideSource::Mirror { layout::TOPICS_NEW } else { layout::TOPICS };
            let from = if layout::is_in(path, layout::TOPICS) { layout::in_copy(root, path) } else { path.clone() };
            match home.call(Effect::Link { from, to: place.clone() }).await {
                Err(error) if error.kind == IoErrorKind::NotFound => continue,
                linked => linked?,
            };
        } else if copy_unforced(from, path, home, place.clone()).await.map_err(ResyncError::into_error)?.is_none() {
            continue;
        }
        files::force(home, place).await.map_err(StorageError::into_error)?;
    }
    if origin == SetAsideSource::Mirror {
        let path = layout::join(&unfinished, layout::FORMAT);
        files::make(home, path, format_of_mirror().into()).await.map_err(StorageError::into_error)?;
    }
    let text = set_aside::render(&only_here).into();
    files::make(home, layout::set_aside_list(&unfinished), text).await.map_err(StorageError::into_error)?;
    force_names(home, &unfinished).await?;
    home.rename(&unfinished, folder).await?;
    home.force_dir(layout::SET_ASIDE).await?;
    for OnlyHere { log, offsets } in only_here {
        let fields = Vec::from([
            ("topic", FieldValue::Text(log)),
            ("from", FieldValue::Number(offsets.start)),
            ("next", FieldValue::Number(offsets.end)),
        ]);
        home.report(Report { name: "SET_ASIDE", fields });
    }
    Ok(())
}

/// A mirror does not say which features its files use.
fn format_of_mirror() -> Vec<u8> {
    topic_file::add_features(topic_file::render_format_with_history(), FrameFeatures::all()).into_bytes()
}

/// The messages that the store lacked, and the files that an export of them needs.
async fn find(
    io: &Io,
    origin: SetAsideSource,
    taken: &StoreAtTakeover,
) -> IoResult<(Vec<OnlyHere>, OrderedSet<String>)> {
    let (mut only_here, mut paths) = (Vec::new(), OrderedSet::new());
    if list_or_nothing(io, layout::TOPICS).await?.is_empty() {
        return Ok((only_here, paths));
    }
    let own = history::read(io).await?;
    let format = match origin {
        SetAsideSource::Mirror => format_of_mirror(),
        SetAsideSource::Home | SetAsideSource::Copy => read_whole(io, layout::FORMAT).await?.unwrap_or_default(),
    };
    let found = inspect(io, &Config { check_before_ready_bytes: 1, ..Config::default() }).await?;
    let is_damaged = |log: &LogInspection| log.conclusion == Conclusion::Corrupt;
    let may_hide_any = topic_file::has_staged_heal(&format) || found.commit_log().is_some_and(is_damaged);
    let mut needed = Vec::new();
    // Kafka's commits name offsets of this directory, so nobody imports them.
    for log in found.topics.iter().filter(|log| log.name != layout::COMMIT_LOG && !layout::has_brokers_state(&log.name))
    {
        let first = taken.first_lacked(own.as_ref(), &log.toml.log_id).max(log.start);
        // Nobody knows where a damaged log ends, so its export has to show that.
        let is_end_unknown = may_hide_any || (is_damaged(log) && !ends_before(io, &found, log, first).await);
        let end = if is_end_unknown { log.end.max(log.line).max(first.saturating_add(1)) } else { log.end };
        if first >= end {
            continue;
        }
        only_here.push(OnlyHere { log: log.address(), offsets: first..end });
        // The outcomes of Kafka's transactions follow from the file `producers` and from the frames after it.
        let has_transactions = FrameFeatures::listed_in(&format).contains(FrameFeatures::KAFKA_TRANSACTIONS);
        needed.push((log.dir(), if has_transactions { first.min(log.stored_below) } else { first }));
        // An import may have to create the topic, with the settings of its first partition.
        let topic = names::split_partition(log.toml.name_in(&log.name)).map(|(topic, _)| layout::folder(topic));
        paths.extend(topic.map(|folder| layout::log_toml(&layout::topic(&folder))));
    }
    found.topics.into_iter().for_each(|log| log.close(io));
    needed.push((layout::topic(layout::COMMIT_LOG), 0));
    for (dir, first) in needed {
        paths.extend([layout::log_toml(&dir), layout::watermark(&dir), layout::producers(&dir)]);
        let bases = records::bases(io, &dir).await?;
        let earlier = bases.partition_point(|base| *base <= first).saturating_sub(1);
        paths.extend(bases[earlier..].iter().map(|base| layout::segment(&dir, *base)));
    }
    Ok((only_here, paths))
}

/// Whether a damaged log is known to have no message from `first` on: its damage is in earlier messages, and the last
/// record after the damage is intact.
async fn ends_before(io: &Io, found: &DirectoryInspection, log: &LogInspection, first: u64) -> bool {
    let id = log.toml.log_id;
    let is_early = |damage: &Damage| damage.file.ends_with(layout::LOG_SUFFIX) && damage.expected < first;
    let in_commit_log = found.redo.get(&id).map_or(0, |pending| pending.end).max(log.pending.end);
    if !log.damage.as_ref().is_some_and(is_early) || log.line.max(in_commit_log) > first {
        return false;
    }
    let mut records = records::RecordCursor::open(io, &log.dir(), id).await;
    let has_last = records.seek(first - 1).await.is_some_and(|record| record.offsets.end == first);
    has_last && records.seek(first).await.is_none() && !records.has_failed
}

/// Step 2: records in `copies.toml` that the directory has no messages.
pub(super) async fn give_up_messages(io: &Io, set: LogId) -> IoResult<()> {
    // Without the ballast, a standby has enough free space for what the primary has.
    ballast::release(io).await.map_err(StorageError::into_error)?;
    membership::write(io, Membership { set, ..Membership::default() }).await.map_err(StorageError::into_error)
}

/// Step 3: moves the files of `topics` into the mirror, in a directory that has no messages. An interrupted takeover
/// leaves `topics` too.
///
/// The directories are made anew, because the force of a name in the old ones may have failed (P10).
pub(super) async fn reuse_topics(io: &Io, succession: &Succession) -> IoResult<()> {
    if !io.list(layout::DATA).await?.iter().any(|entry| entry.name == layout::TOPICS) {
        return Ok(());
    }
    succession.forget_files();
    let kept = linked_elsewhere(io).await?;
    let (dirs, paths) = list(io, layout::TOPICS).await?;
    for dir in &dirs {
        io.make_dir(&layout::in_copy(layout::TOPICS_NEW, dir)).await?;
    }
    for path in paths {
        let place = layout::in_copy(layout::TOPICS_NEW, &path);
        io.remove(&place).await?;
        // Skip the watermark file, which may be ahead of the store's. If it were overwritten, a torn write could bring
        // the old watermark back much later (P8).
        if path == layout::watermark(layout::parent(&path)) {
            continue;
        }
        if !kept.contains(&path) {
            io.call(Effect::Link { from: path, to: place }).await?;
            continue;
        }
        // Most of this file's bytes are in the store too. If there is no free space for them now, they are fetched
        // later.
        if copy_unforced(io, &path, io, place.clone()).await.is_err() {
            io.remove(&place).await?;
        }
    }
    files::remove_tree(io, layout::TOPICS).await?;
    io.force_dir(layout::DATA).await
}

/// The files in `topics` that may have a second name, under which they must not change.
async fn linked_elsewhere(io: &Io) -> IoResult<OrderedSet<String>> {
    let mut folders = Vec::from([String::from(layout::SNAPSHOT)]);
    for parent in [layout::SET_ASIDE, layout::DAMAGED] {
        let entries = list_or_nothing(io, parent).await?;
        folders.extend(entries.iter().filter(|entry| entry.is_dir).map(|entry| format!("{parent}/{}", entry.name)));
    }
    let mut linked = OrderedSet::new();
    for folder in folders {
        // The operator may be removing the folder just now.
        let (_, paths) = list(io, &folder).await.or_else(nothing_if_missing)?;
        linked.extend(paths.iter().map(|path| String::from(&path[folder.len() + 1..])));
    }
    Ok(linked)
}

fn nothing_if_missing(error: IoError) -> IoResult<(Vec<String>, Vec<String>)> {
    if error.kind == IoErrorKind::NotFound { Ok(Default::default()) } else { Err(error) }
}

/// How many messages are set aside. A folder whose list is damaged counts as one.
pub(super) async fn count(io: &Io) -> IoResult<u64> {
    let mut messages = 0;
    for folder in list_or_nothing(io, layout::SET_ASIDE).await? {
        if folder.is_dir && !folder.name.ends_with(layout::TMP) {
            let path = layout::set_aside_list(&format!("{}/{}", layout::SET_ASIDE, folder.name));
            let list = read_whole(io, &path).await?.and_then(|file| set_aside::parse(&file));
            messages = list.map_or(1, |list| set_aside::count(&list)).saturating_add(messages);
        }
    }
    Ok(messages)
}
