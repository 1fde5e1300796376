//! Records which topics and work queues a directory without copies has, so that one that vanishes is noticed (P7).
//!
//! Each topic has an empty file in [`layout::KNOWN`], named like the folder of its partition 0. Its partitions tell of
//! each other. A work queue has one for each partition. Such a file is never there without its log, whenever the power
//! fails:
//!
//! - It is created when the log is finished and forced. After a crash in between, the next start adds it.
//! - It is removed, and that is forced, before the log loses its name. After a crash in between, the log is still
//!   there, and the next start adds the file again.
//!
//! Removing it needs no space, and a full disk only postpones creating it until a later start (P11).

use crate::effect::{Effect, IoErrorKind};
use crate::format::layout;
use crate::io::{Io, StorageError};
use alloc::string::String;
use alloc::vec::Vec;

/// Records the logs in these directories, which must be finished and forced.
pub(crate) async fn add(io: &Io, dirs: &[String]) -> Result<(), StorageError> {
    let mut has_changed = false;
    for dir in dirs {
        match io.create(layout::known(dir)).await {
            Ok(file) => {
                io.close(file);
                has_changed = true;
            }
            // The last start had no room for the directory, or somebody has changed it.
            Err(error) if matches!(error.kind, IoErrorKind::NotFound | IoErrorKind::Exists) => {}
            Err(error) => StorageError::full_or_halt(error).unless_full()?,
        }
    }
    force_if(io, has_changed).await
}

/// Call this before the logs in these directories lose their names.
pub(crate) async fn remove(io: &Io, dirs: &[String]) -> Result<(), StorageError> {
    remove_files(io, dirs.iter().map(|dir| layout::known(dir)).collect()).await
}

/// The same with the paths of their files.
pub(crate) async fn remove_files(io: &Io, paths: Vec<String>) -> Result<(), StorageError> {
    let mut has_changed = false;
    for path in paths {
        match io.call(Effect::Remove { path }).await {
            Ok(_) => has_changed = true,
            Err(error) if error.kind == IoErrorKind::NotFound => {}
            Err(error) => return Err(StorageError::Halt(error)),
        }
    }
    force_if(io, has_changed).await
}

async fn force_if(io: &Io, has_changed: bool) -> Result<(), StorageError> {
    if has_changed { io.force_dir(layout::KNOWN).await.map_err(StorageError::Halt) } else { Ok(()) }
}
