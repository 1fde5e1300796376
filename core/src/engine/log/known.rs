//! Records which topics a directory without copies has, so that one that vanishes is noticed (P7).
//!
//! Each topic has an empty file in [`layout::KNOWN`], named like the folder of its partition 0. Its partitions tell of
//! each other. Such a file is never there without its topic, whenever the power fails:
//!
//! - It is created when the topic is finished and forced. After a crash in between, the next start adds it.
//! - It is removed, and that is forced, before the topic loses its name. After a crash in between, the topic is still
//!   there, and the next start adds the file again.
//!
//! Removing it needs no space, and a full disk only postpones creating it until a later start (P11).

use crate::engine::effect::{Effect, IoErrorKind};
use crate::engine::format::layout;
use crate::engine::io::{Io, StorageError};
use alloc::string::String;

/// Records the topics in these directories, which must be finished and forced.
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
    let mut has_changed = false;
    for dir in dirs {
        match io.call(Effect::Remove { path: layout::known(dir) }).await {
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
