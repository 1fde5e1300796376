//! Renames the files of a heal that has passed its commit point. That needs no copy, so every start can finish it.
//! `damage/heal/stage.rs` has the steps, and what is on disk if the power fails.

use super::data_format::write_format;
use crate::effect::IoErrorKind;
use crate::format::features::FrameFeatures;
use crate::format::{layout, staged_list, topic_file};
use crate::io::reading::read_whole;
use crate::io::{Io, IoResult, StorageError};
use crate::log::{ballast, files};
use alloc::string::String;

/// Finishes a heal that was interrupted after its commit point, if there is one.
pub(crate) async fn finish(io: &Io) -> Result<(), StorageError> {
    let format = read_whole(io, layout::FORMAT).await.unwrap_or_default().unwrap_or_default();
    if !topic_file::has_staged_heal(&format) {
        return Ok(());
    }
    io.add_features(FrameFeatures::listed_in(&format));
    // The commit point may be only in the page cache (crash story: *the soft directory force*).
    write_format_using_reserve(io, topic_file::render_format_with_staged_heal()).await?;
    // A damaged list counts as empty. Then the logs are healed from the copies again, and judged as they are.
    let list = read_whole(io, layout::STAGED_LIST).await.map_err(StorageError::Halt)?.unwrap_or_default();
    apply(io, &staged_list::parse(&list).unwrap_or_default()).await
}

/// Steps 3 and 4.
pub(crate) async fn apply(io: &Io, paths: &[String]) -> Result<(), StorageError> {
    for path in paths {
        unless_missing(name_anew(io, path).await)?;
        // A directory that has vanished since is damage, which recovery finds.
        unless_missing(io.force_dir(layout::parent(path)).await)?;
    }
    files::remove(io, layout::TOPICS, layout::STAGED_LIST).await?;
    write_format_using_reserve(io, topic_file::render_format_with_history()).await
}

/// Gives a staged file or directory a new entry under its name, even if an earlier attempt has renamed it.
async fn name_anew(io: &Io, path: &str) -> IoResult<()> {
    let tmp = layout::healing(path);
    match io.rename(&tmp, path).await {
        Err(error) if error.kind == IoErrorKind::NotFound => {
            io.rename(path, &tmp).await?;
            io.rename(&tmp, path).await
        }
        renamed => renamed,
    }
}

fn unless_missing(result: IoResult<()>) -> Result<(), StorageError> {
    match result {
        Err(error) if error.kind != IoErrorKind::NotFound => Err(StorageError::Halt(error)),
        _ => Ok(()),
    }
}

/// A full disk must not prevent the start (P11). Recovery sets the space aside again.
async fn write_format_using_reserve(io: &Io, text: String) -> Result<(), StorageError> {
    match write_format(io, text.clone()).await {
        Err(StorageError::Full(_)) => {
            ballast::release(io).await?;
            write_format(io, text).await
        }
        written => written,
    }
}
