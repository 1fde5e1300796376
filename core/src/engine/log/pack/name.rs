//! Gives a rewritten file the name of its segment, so that no power loss brings the old file back later.
//!
//! Crash story: *the old file that kept its name*. After a failed force of the directory, no later force covers the
//! rename. So an empty marker exists from before the rename until that is durable. A start that finds the marker
//! replaces the segment by a copy of itself.
//!
//! At every step the name stands for a whole file. The marker needs no force: after a power loss all names are durable.

use super::READ_BYTES;
use crate::engine::effect::FileId;
use crate::engine::format::layout;
use crate::engine::io::{Io, IoResult};
use crate::engine::log::{LogHandle, Trouble, files};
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
    files::remove(io, layout::parent(segment), &format!("{segment}{MARKER}")).await.map_err(Trouble::into_error)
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
/// marker must stay, and no segment is rewritten before the next start.
pub(crate) async fn finish(io: &Io, log: &LogHandle, leftover: &str, all: &[String]) -> Result<(), Trouble> {
    let Some(path) = leftover.strip_suffix(MARKER) else { return Ok(()) };
    let base = path.rsplit('/').next().and_then(layout::parse_segment);
    let Some(at) = log.borrow().segments.iter().position(|segment| Some(segment.base) == base) else { return Ok(()) };
    let is_renamed = !all.contains(&layout::tmp(path));
    if !is_renamed {
        return Ok(());
    }
    log.borrow_mut().packing.has_unsafe_name = true;
    let (old, copy_path) = (log.borrow().segments[at].file, format!("{path}{COPY}"));
    io.remove(&copy_path).await.map_err(Trouble::Halt)?;
    let new = io.create(copy_path.clone()).await.map_err(Trouble::full_or_halt)?;
    if let Err(trouble) = copy(io, old, new).await {
        io.close(new);
        io.remove(&copy_path).await.map_err(Trouble::Halt)?;
        return Err(trouble);
    }
    io.rename(&copy_path, path).await.map_err(Trouble::Halt)?;
    io.force_dir(layout::parent(path)).await.map_err(Trouble::Halt)?;
    let mut log = log.borrow_mut();
    log.segments.at_mut(at).file = new;
    log.packing.has_unsafe_name = false;
    log.storage.indexes.forget(old);
    io.close(old);
    Ok(())
}

async fn copy(io: &Io, from: FileId, to: FileId) -> Result<(), Trouble> {
    let mut position = 0;
    loop {
        let bytes = io.read(from, position, READ_BYTES as u32).await.map_err(Trouble::Halt)?;
        let length = bytes.len() as u64;
        if length == 0 {
            return io.force(to).await.map_err(Trouble::Halt);
        }
        io.write(to, position, bytes).await.map_err(Trouble::full_or_halt)?;
        position += length;
    }
}
