//! Gives a rewritten file the name of its segment, so that no power loss brings the old file back later.
//!
//! Crash story: *the old file that kept its name*. After a failed force of the directory, no later force covers the
//! rename. So an empty marker exists from before the rename until that is durable. A start that finds the marker
//! replaces the segment by a copy of itself.
//!
//! At every step the name stands for a whole file. The marker needs no force: after a power loss all names are durable.

use super::{PackResult, READ_BYTES};
use crate::effect::FileId;
use crate::format::layout;
use crate::io::{Io, IoResult, StorageError};
use crate::log::{LogHandle, clean, files};
use alloc::format;
use alloc::string::String;

pub(super) const MARKER: &str = ".replaced.tmp";
const COPY: &str = ".copy.tmp";

/// Call this before [`replace`].
pub(super) async fn create_marker(io: &Io, segment: &str) -> IoResult<()> {
    io.close(io.create(format!("{segment}{MARKER}")).await?);
    Ok(())
}

pub(super) async fn remove_marker(io: &Io, segment: &str) -> IoResult<()> {
    files::remove(io, layout::parent(segment), &format!("{segment}{MARKER}")).await.map_err(StorageError::into_error)
}

/// Gives the name of the segment to its temporary file, which is forced.
pub(super) async fn replace(io: &Io, segment: &str) -> IoResult<()> {
    io.rename(&layout::tmp(segment), segment).await?;
    io.force_dir(layout::parent(segment)).await?;
    remove_marker(io, segment).await
}

/// Replaces a segment by its copy, if `leftover` is its marker. `all`: the leftovers that the start has found.
///
/// The old file has made room for the copy. If something else has taken that room, the result is `Full`. Then the
/// marker must stay, and no segment is rewritten before [`finish_later`].
pub(crate) async fn finish(io: &Io, log: &LogHandle, leftover: &str, all: &[String]) -> Result<(), StorageError> {
    let Some(path) = leftover.strip_suffix(MARKER) else { return Ok(()) };
    let Some(base) = path.rsplit('/').next().and_then(layout::parse_segment) else { return Ok(()) };
    let Some(old) = file_of(log, base) else { return Ok(()) };
    let is_renamed = !all.contains(&layout::tmp(path));
    if !is_renamed {
        return Ok(());
    }
    log.borrow_mut().packing.unsafe_names.push(base);
    let Some(new) = write_copy(io, log, path, old).await? else { return Ok(()) };
    use_copy(io, log, base, new).await.map_err(StorageError::Halt)?;
    io.close(old);
    Ok(())
}

/// Does what the start had no room for, while the broker serves. The segment must be the one that is being packed.
pub(crate) async fn finish_later(io: Io, log: LogHandle, base: u64) -> PackResult {
    // The copy would take the name of a segment that is going, or lack what is healed meanwhile.
    if log.borrow().retention.removing || log.borrow().healing.segment == Some(base) {
        return PackResult::GivenUp;
    }
    match clean::clear(&io, &log).await {
        Ok(()) => {}
        Err(StorageError::Full(error)) => return PackResult::Failed(error),
        Err(StorageError::Halt(error)) => return PackResult::Halt(error),
    }
    let path = layout::segment(log.dir(), base);
    let Some(old) = file_of(&log, base) else {
        log.borrow_mut().packing.unsafe_names.retain(|other| *other != base);
        return remove_marker(&io, &path).await.map_or_else(PackResult::Halt, |()| PackResult::GivenUp);
    };
    let new = match write_copy(&io, &log, &path, old).await {
        Ok(Some(new)) => new,
        Ok(None) => return PackResult::GivenUp,
        // Nothing relies on the copy yet, so no error of it is a reason to halt.
        Err(error) => return PackResult::Failed(error.into_error()),
    };
    let finished = async {
        use_copy(&io, &log, base, new).await?;
        remove_marker(&io, &path).await
    };
    finished.await.map_or_else(PackResult::Halt, |()| PackResult::Copied(old))
}

fn file_of(log: &LogHandle, base: u64) -> Option<FileId> {
    log.borrow().segments.iter().find(|segment| segment.base == base).map(|segment| segment.file)
}

/// Writes and forces the copy of a segment. `None`: packing was cancelled.
async fn write_copy(io: &Io, log: &LogHandle, segment: &str, old: FileId) -> Result<Option<FileId>, StorageError> {
    let path = format!("{segment}{COPY}");
    io.remove(&path).await.map_err(StorageError::Halt)?;
    let new = io.create(path.clone()).await.map_err(StorageError::full_or_halt)?;
    let copied = copy(io, log, old, new).await;
    if matches!(copied, Ok(true)) {
        return Ok(Some(new));
    }
    io.close(new);
    io.remove(&path).await.map_err(StorageError::Halt)?;
    copied.map(|_| None)
}

/// Returns false if packing was cancelled.
async fn copy(io: &Io, log: &LogHandle, from: FileId, to: FileId) -> Result<bool, StorageError> {
    let mut position = 0;
    while !log.is_packing_cancelled() {
        let bytes = io.read(from, position, READ_BYTES as u32).await.map_err(StorageError::Halt)?;
        let length = bytes.len() as u64;
        if length == 0 {
            io.force(to).await.map_err(StorageError::Halt)?;
            return Ok(true);
        }
        io.write(to, position, bytes).await.map_err(StorageError::full_or_halt)?;
        position += length;
    }
    Ok(false)
}

/// Gives the name of the segment to its copy. The caller closes the old file.
async fn use_copy(io: &Io, log: &LogHandle, base: u64, new: FileId) -> IoResult<()> {
    let path = layout::segment(log.dir(), base);
    io.rename(&format!("{path}{COPY}"), &path).await?;
    io.force_dir(layout::parent(&path)).await?;
    let log = &mut *log.borrow_mut();
    log.packing.unsafe_names.retain(|other| *other != base);
    let segment = log.segments.find_mut(|segment| segment.base == base).expect("retention keeps it");
    segment.heals += 1;
    let old = core::mem::replace(&mut segment.file, new);
    log.storage.indexes.forget(old);
    Ok(())
}
