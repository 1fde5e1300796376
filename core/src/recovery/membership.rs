//! Reads and writes `copies.toml`.
//!
//! No other copy can say what this file said, so a directory has it twice. The spare is written first: after a crash it
//! is never the older one, and to use it is the same as to finish the write.

use crate::effect::IoError;
use crate::format::copies_file::Membership;
use crate::format::features::FrameFeatures;
use crate::format::layout;
use crate::format::topic_file::{self, FileError};
use crate::io::reading::read_whole;
use crate::io::{Io, StorageError};
use crate::log::files;
use alloc::string::String;
use bytes::Bytes;

/// Why the `copies.toml` of a directory can't be used.
#[derive(Debug)]
pub(crate) enum MembershipError {
    Io(IoError),
    Damaged(String),
    /// A newer version has written the file. The text says what this version does not support.
    Newer(String),
}

/// Reads `copies.toml` or its spare, whichever `path` names. `None`: that file does not exist.
pub(crate) async fn read_file(io: &Io, path: &str) -> Result<Option<Membership>, MembershipError> {
    let Some(file) = read_whole(io, path).await.map_err(MembershipError::Io)? else { return Ok(None) };
    io.add_features(FrameFeatures::listed_in(&file));
    if topic_file::names_relay_log(&file) {
        io.remember_relay_log();
    }
    Membership::parse(&file).map(Some).map_err(|error| match error {
        FileError::Damaged(reason) => MembershipError::Damaged(reason),
        FileError::UnknownFormat(format) => MembershipError::Newer(topic_file::what_is_unknown(&file, format)),
    })
}

/// Reads `copies.toml`, and falls back to its spare if it is missing or can't be used.
pub(crate) async fn read(io: &Io) -> Result<Option<Membership>, MembershipError> {
    or_spare(io, read_file(io, layout::COPIES).await).await
}

/// Falls back to the spare like [`read`], for a caller that has already read `copies.toml` with the result `main`.
pub(crate) async fn or_spare(
    io: &Io,
    main: Result<Option<Membership>, MembershipError>,
) -> Result<Option<Membership>, MembershipError> {
    match main {
        Ok(Some(membership)) => Ok(Some(membership)),
        main => read_file(io, layout::COPIES_SPARE).await.unwrap_or_default().map_or(main, |spare| Ok(Some(spare))),
    }
}

/// Writes `copies.toml` and its spare in a directory.
pub(crate) async fn write(io: &Io, membership: Membership) -> Result<(), StorageError> {
    write_to(io, false, membership).await
}

/// Writes the membership like [`write()`], in a directory or a store. A store has no spare: its database has checksums
/// of its own, and the single file is what fences a primary.
pub(crate) async fn write_to(io: &Io, is_store: bool, membership: Membership) -> Result<(), StorageError> {
    let _lock = io.lock(layout::COPIES).await;
    replace_files(io, is_store, membership).await
}

/// Adds [`Io::features`] to `copies.toml` and its spare. Does nothing if both are missing or damaged, because then no
/// version treats the directory as a copy.
pub(crate) async fn list_features(io: &Io, is_store: bool) -> Result<(), StorageError> {
    let _lock = io.lock(layout::COPIES).await;
    match read(io).await {
        Ok(Some(membership)) => replace_files(io, is_store, membership).await,
        // A failed read has changed nothing, so it is no reason to halt.
        Err(MembershipError::Io(error)) => Err(StorageError::Full(error)),
        _ => Ok(()),
    }
}

/// Replaces the spare and then `copies.toml`. On a full disk, removes the spare to free space for `copies.toml` (P11).
async fn replace_files(io: &Io, is_store: bool, membership: Membership) -> Result<(), StorageError> {
    let text = Bytes::from(match is_store && io.lists_relay_log() {
        true => membership.render_with_relay_log(io.features()),
        false => membership.render_with(io.features()),
    });
    if is_store {
        return files::replace_in_store(io, layout::COPIES, text).await.map_err(StorageError::full_or_halt);
    }
    let replace = async |path| files::replace(io, layout::DATA, path, text.clone()).await;
    let both = async {
        replace(layout::COPIES_SPARE).await?;
        replace(layout::COPIES).await
    };
    match both.await {
        Err(StorageError::Full(_)) if matches!(read_file(io, layout::COPIES).await, Ok(Some(_))) => {}
        written => return written,
    }
    files::remove(io, layout::DATA, layout::COPIES_SPARE).await?;
    replace(layout::COPIES).await?;
    replace(layout::COPIES_SPARE).await.or_else(StorageError::unless_full)
}
