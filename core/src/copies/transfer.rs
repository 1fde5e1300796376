//! Lists, compares and copies files from one directory into `topics.new` of another: to make a copy, and to take over.

use crate::effect::{DirEntry, Effect, IoError, IoErrorKind};
use crate::format::layout;
use crate::format::sidecar::{self, FILE_BYTES_MAX};
use crate::io::opened::OpenFile;
use crate::io::{Io, IoResult, StorageError, side_by_side};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::collections::VecDeque;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

const READ_BYTES: u64 = 256 << 10;
/// How many reads of one file run at the same time. A store takes long to answer each.
const READS_AT_ONCE: usize = 8;
const DIRS_AT_ONCE: usize = 64;

/// Why files could not be copied.
#[derive(Debug)]
pub(crate) enum ResyncError {
    /// An error at the source: the primary, or the store in a takeover.
    Source(IoError),
    /// An error at the destination: the copy, or the standby's directory in a takeover.
    Destination(IoError),
}

impl ResyncError {
    pub(crate) fn into_error(self) -> IoError {
        let (ResyncError::Source(error) | ResyncError::Destination(error)) = self;
        error
    }
}

/// How a file is read to be copied.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum ReadMode {
    /// Ranges that a store has lost are read as zeros.
    Salvaging,
    /// A lost range is an error. Each read is as long as an object of the store, which saves requests.
    Exact,
}

pub(super) fn copy_failed(error: StorageError) -> ResyncError {
    ResyncError::Destination(error.into_error())
}

/// Lists `root` recursively. Returns all directories, each after its parent, and all files but a store's record.
pub(crate) async fn list(first: &Io, root: &str) -> IoResult<(Vec<String>, Vec<String>)> {
    let (mut dirs, mut paths) = (Vec::new(), Vec::new());
    let mut level = Vec::from([String::from(root)]);
    while !level.is_empty() {
        let listed = side_by_side(first, DIRS_AT_ONCE, &level, |io, dir| async move { io.list(dir).await }).await?;
        let mut below = Vec::new();
        for (dir, entries) in level.iter().zip(listed) {
            for entry in entries {
                let path = format!("{dir}/{}", entry.name);
                if path != layout::RELAY_RECORD {
                    if entry.is_dir { &mut below } else { &mut paths }.push(path);
                }
            }
        }
        dirs.append(&mut level);
        level = below;
    }
    Ok((dirs, paths))
}

/// All segments but the last one of each log.
pub(super) fn closed_segments(paths: &[String]) -> OrderedSet<String> {
    let mut last: OrderedMap<&str, &String> = OrderedMap::new();
    let mut closed = OrderedSet::new();
    for path in paths.iter().filter(|path| path.ends_with(layout::LOG_SUFFIX)) {
        // Within a directory the paths are in order, and the names are numbers of the same length.
        if let Some(before) = last.insert(layout::parent(path), path) {
            closed.insert(before.clone());
        }
    }
    closed
}

/// Removes from `topics.new` whatever was copied ahead and is no longer among `dirs` and `files`. Returns the remaining
/// files, by their paths in the store.
///
/// Crash story: *the topic that had been deleted*. A standby had copied a topic. Then the topic was deleted, and the
/// machine was lost. The takeover kept the files, and the topic was there again.
pub(super) async fn keep_only(to: &Io, dirs: &[String], files: &[String]) -> IoResult<OrderedSet<String>> {
    let in_store = |path: &str| format!("{}{}", layout::TOPICS, &path[layout::TOPICS_NEW.len()..]);
    let (own_dirs, own_files) = match list(to, layout::TOPICS_NEW).await {
        Err(error) if error.kind == IoErrorKind::NotFound => return Ok(OrderedSet::new()),
        listed => listed?,
    };
    let mut left = OrderedSet::new();
    for path in own_files {
        let name = in_store(&path);
        if files.binary_search(&name).is_ok() {
            left.insert(name);
        } else {
            to.remove(&path).await?;
        }
    }
    let dirs: OrderedSet<&String> = dirs.iter().collect();
    // Each directory is listed after its parent, so the reverse order removes children first.
    for dir in own_dirs.iter().rev().filter(|dir| !dirs.contains(&in_store(dir))) {
        to.call(Effect::RemoveDir { path: dir.clone() }).await?;
    }
    Ok(left)
}

pub(super) async fn make_dirs(to: &Io, dirs: &[String]) -> IoResult<()> {
    for dir in dirs {
        match to.make_dir(&layout::in_copy(layout::TOPICS_NEW, dir)).await {
            Err(error) if error.kind == IoErrorKind::Exists => {}
            made => made?,
        }
    }
    Ok(())
}

/// Copies a file as it is now, and forces it. Returns false if the file no longer exists.
pub(super) async fn copy(first: &Io, to: &Io, path: &str) -> Result<bool, ResyncError> {
    let place = layout::in_copy(layout::TOPICS_NEW, path);
    let Some(copy) = copy_unforced(first, path, to, place).await? else { return Ok(false) };
    to.force(copy.file).await.map_err(ResyncError::Destination)?;
    Ok(true)
}

/// Copies a file to the path `place`, without a force. `None`: the file no longer exists.
pub(crate) async fn copy_unforced(
    first: &Io,
    path: &str,
    to: &Io,
    place: String,
) -> Result<Option<OpenFile>, ResyncError> {
    let Some((from, length)) = OpenFile::open(first, path).await.map_err(ResyncError::Source)? else { return Ok(None) };
    let copy = OpenFile::create(to, place).await.map_err(ResyncError::Destination)?;
    copy_range(&from, &copy, 0..length, ReadMode::Salvaging).await?;
    Ok(Some(copy))
}

/// Copies a range of a file. Returns where the copied bytes end: before the range's end if the file was truncated
/// meanwhile.
pub(super) async fn copy_range(
    from: &OpenFile,
    to: &OpenFile,
    range: Range<u64>,
    how: ReadMode,
) -> Result<u64, ResyncError> {
    let Range { start: mut position, end } = range;
    let (read_bytes, at_once) = match how {
        ReadMode::Salvaging => (READ_BYTES, READS_AT_ONCE),
        ReadMode::Exact => (4 * READ_BYTES, READS_AT_ONCE / 2),
    };
    let (mut reads, mut next) = (VecDeque::new(), position);
    let mut result = Ok(());
    loop {
        while result.is_ok() && next < end && reads.len() < at_once {
            let length = (end - next).min(from.io.scaled(read_bytes)) as u32;
            reads.push_back((next, length, from.io.start(Effect::Read { file: from.file, position: next, length })));
            next += u64::from(length);
        }
        let Some((at, length, read)) = reads.pop_front() else { return result.map(|()| position) };
        // Every read is awaited, even after an error: its result takes memory until somebody takes it.
        let read = match from.io.wait_read(read).await {
            Err(error) if error.kind == IoErrorKind::LostContent && how == ReadMode::Salvaging => {
                salvage(from, at, length).await
            }
            read => read,
        };
        let read = read.map_err(ResyncError::Source);
        result = match (result, read) {
            (Ok(()), Ok(bytes)) if at == position && !bytes.is_empty() => {
                position += bytes.len() as u64;
                to.io.write(to.file, at, bytes).await.map_err(ResyncError::Destination)
            }
            (Ok(()), Ok(_)) => Ok(()),
            (Err(error), _) | (_, Err(error)) => Err(error),
        };
    }
}

/// Reads what a store still has of a range, with zeros for the rest. The checksums of the records then show what is
/// lost (P7). Otherwise one damaged object would keep every other message in the store out of reach.
async fn salvage(from: &OpenFile, position: u64, length: u32) -> IoResult<Bytes> {
    /// How many bytes one checksum of a store covers.
    const PAGE: u32 = 4 << 10;
    let mut bytes = Vec::new();
    for at in (0..length).step_by(PAGE as usize) {
        let requested = PAGE.min(length - at);
        match from.io.read(from.file, position + u64::from(at), requested).await {
            Err(error) if error.kind == IoErrorKind::LostContent => bytes.resize((at + requested) as usize, 0),
            read => bytes.extend_from_slice(&read?),
        }
    }
    Ok(bytes.into())
}

/// As [`copy`], but from a store into a file that may have been copied ahead. The prefix that both share stays. The
/// store compares hashes, so that prefix is not downloaded.
pub(super) async fn bring(store: &Io, to: &Io, path: &str) -> Result<(), ResyncError> {
    let place = layout::in_copy(layout::TOPICS_NEW, path);
    let Some((own, length)) = OpenFile::open(to, &place).await.map_err(ResyncError::Destination)? else {
        return copy(store, to, path).await.map(|_| ());
    };
    let Some((from, requested)) = OpenFile::open(store, path).await.map_err(ResyncError::Source)? else {
        return Ok(());
    };
    let position = common_length(&from, &own, requested, length).await?;
    let end = copy_range(&from, &own, position..requested, ReadMode::Salvaging).await?;
    if end < length {
        to.call(Effect::Truncate { file: own.file, length: end }).await.map_err(ResyncError::Destination)?;
    }
    to.force(own.file).await.map_err(ResyncError::Destination)
}

/// The length of the prefix that a file in the store (`from`, of `requested` bytes) shares with a file on a disk (`own`,
/// of `length` bytes), compared in whole reads.
pub(super) async fn common_length(
    from: &OpenFile,
    own: &OpenFile,
    requested: u64,
    length: u64,
) -> Result<u64, ResyncError> {
    let (store, to) = (&from.io, &own.io);
    // After a failed force the page cache has the right bytes and the disk has not, so read the disk (P10).
    to.force(own.file).await.map_err(ResyncError::Destination)?;
    to.call(Effect::DropCache { file: own.file }).await.map_err(ResyncError::Destination)?;
    let mut position = 0;
    while position < length.min(requested) {
        let bytes =
            to.read(own.file, position, to.scaled(READ_BYTES) as u32).await.map_err(ResyncError::Destination)?;
        let read = bytes.len() as u64;
        let is_same = read > 0 && position + read <= requested;
        if !is_same || !store.compare(from.file, position, bytes).await.map_err(ResyncError::Source)? {
            break;
        }
        position += read;
    }
    Ok(position)
}

/// As [`link`], for a closed segment in the store of a pair, whose restart must not take longer the more is stored.
///
/// An index has a hash of the offsets, positions and times of all frames. So with the same index and length a segment
/// is the same, unless one of the two is damaged. The scrub finds that, and heals it from the other one.
pub(super) async fn link_by_index(first: &Io, store: &Io, path: &str) -> Result<bool, ResyncError> {
    let own = OpenFile::open(first, path).await.map_err(ResyncError::Source)?;
    let stored = OpenFile::open(store, path).await.map_err(ResyncError::Destination)?;
    let (Some((_, length)), Some((stored, stored_length))) = (own, stored) else { return Ok(false) };
    let Ok(Some(index)) = read(first, &layout::index_of(path)).await else { return Ok(false) };
    let is_same = length == stored_length
        && sidecar::decode(&index).is_some_and(|index| index.end <= length)
        && matches!(store.version(stored.file).await, Ok(Some(_)))
        && is_same(first, store, true, &layout::index_of(path)).await?;
    if is_same {
        let link = Effect::Link { from: path.into(), to: layout::in_copy(layout::TOPICS_NEW, path) };
        store.call(link).await.map_err(ResyncError::Destination)?;
    }
    Ok(is_same)
}

/// Links one of the copy's old files into `topics.new`, if it has the same bytes as in the primary. Then nothing has to
/// be written.
///
/// A file whose force has failed can return the right bytes although the disk lacks them. So a copy on a disk must also
/// have the segment's index, which was written after a force of the whole segment had succeeded there.
pub(super) async fn link(first: &Io, to: &Io, is_store: bool, path: &str) -> Result<bool, ResyncError> {
    if !is_store {
        let index = layout::index_of(path);
        // A small segment has no index, so it is copied.
        let Ok(Some(content)) = read(first, &index).await else { return Ok(false) };
        if read(to, &index).await != Ok(Some(content)) {
            return Ok(false);
        }
    }
    if !is_same(first, to, is_store, path).await? {
        return Ok(false);
    }
    let link = Effect::Link { from: path.into(), to: layout::in_copy(layout::TOPICS_NEW, path) };
    to.call(link).await.map(|_| true).map_err(ResyncError::Destination)
}

/// Whether a file has the same bytes in both directories. If so, forces it in a copy on a disk: a person may have
/// copied it there a moment ago.
async fn is_same(first: &Io, to: &Io, is_store: bool, path: &str) -> Result<bool, ResyncError> {
    let one = OpenFile::open(first, path).await.map_err(ResyncError::Source)?;
    let other = OpenFile::open(to, path).await.map_err(ResyncError::Destination)?;
    let (Some((one, length)), Some((other, other_length))) = (one, other) else { return Ok(false) };
    let mut position = 0;
    while length == other_length && position < length {
        let bytes = first.read(one.file, position, to.scaled(READ_BYTES) as u32).await.map_err(ResyncError::Source)?;
        let read = bytes.len() as u64;
        let is_same = match is_store {
            true => to.compare(other.file, position, bytes).await,
            false => to.read(other.file, position, to.scaled(READ_BYTES) as u32).await.map(|other| other == bytes),
        };
        // A file that the copy can't read is written again.
        if read == 0 || is_same != Ok(true) {
            return Ok(false);
        }
        position += read;
    }
    if length == other_length && !is_store {
        to.force(other.file).await.map_err(ResyncError::Destination)?;
    }
    Ok(length == other_length)
}

/// Reads an index file.
async fn read(io: &Io, path: &str) -> IoResult<Option<Bytes>> {
    let Some((opened, length)) = OpenFile::open(io, path).await? else { return Ok(None) };
    io.read(opened.file, 0, length.min(FILE_BYTES_MAX as u64) as u32).await.map(Some)
}

/// Undoes an interrupted exchange of `topics` and `topics.new`, so that the old topics stay. Returns the entries of the
/// data directory.
pub(super) async fn finish_exchange(io: &Io) -> IoResult<Vec<DirEntry>> {
    let entries = io.list(layout::DATA).await?;
    let has = |name: &str| entries.iter().any(|entry| entry.name == name);
    if !has(layout::TOPICS_OLD) || has(layout::TOPICS) {
        return Ok(entries);
    }
    io.rename(layout::TOPICS_OLD, layout::TOPICS).await?;
    io.force_dir(layout::DATA).await?;
    io.list(layout::DATA).await
}

/// Forces the names in all directories of the new copy. Nothing changes them meanwhile.
pub(crate) async fn force_names(to: &Io, root: &str) -> IoResult<()> {
    let mut level = Vec::from([String::from(root)]);
    while !level.is_empty() {
        let forced = side_by_side(to, DIRS_AT_ONCE, &level, |io, dir| async move {
            let entries = io.list(dir).await?;
            io.force_dir(dir).await?;
            Ok::<_, IoError>(entries)
        });
        let below = level.iter().zip(forced.await?).flat_map(|(dir, entries)| {
            entries.into_iter().filter(|entry| entry.is_dir).map(move |entry| format!("{dir}/{}", entry.name))
        });
        level = below.collect();
    }
    Ok(())
}
