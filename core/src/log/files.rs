//! Creates, replaces and removes small files and directories, so that no crash leaves half a file under its final name.

use crate::effect::{Effect, IoError, IoErrorKind};
use crate::format::layout;
use crate::io::opened::OpenFile;
use crate::io::{Io, IoResult, StorageError};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use bytes::Bytes;
use core::pin::Pin;

/// Creates a file and forces it. Its directory is not forced.
pub(crate) async fn make(io: &Io, path: String, bytes: Bytes) -> Result<(), StorageError> {
    let file = io.create(path).await.map_err(StorageError::full_or_halt)?;
    let result = async {
        if !bytes.is_empty() {
            io.write(file, 0, bytes).await.map_err(StorageError::full_or_halt)?;
        }
        io.force(file).await.map_err(StorageError::Halt)
    }
    .await;
    io.close(file);
    result
}

/// Replaces a file: write `<path>.tmp`, force it, rename it, force the directory. On `Full` the old file is unchanged.
pub(crate) async fn replace(io: &Io, dir: &str, path: &str, bytes: Bytes) -> Result<(), StorageError> {
    let tmp = layout::tmp(path);
    let mut made = make(io, tmp.clone(), bytes.clone()).await;
    if matches!(&made, Err(StorageError::Halt(error)) if error.kind == IoErrorKind::Exists) {
        // A crash has left this file.
        io.remove(&tmp).await.map_err(StorageError::Halt)?;
        made = make(io, tmp.clone(), bytes).await;
    }
    if let Err(error) = made {
        if let StorageError::Full(_) = error {
            io.remove(&tmp).await.map_err(StorageError::Halt)?;
        }
        return Err(error);
    }
    io.rename(&tmp, path).await.map_err(StorageError::Halt)?;
    io.force_dir(dir).await.map_err(StorageError::Halt)
}

/// As [`replace`], in an object store. That keeps all effects in order, so one force, and so one request, is enough.
pub(crate) async fn replace_in_store(store: &Io, path: &str, bytes: Bytes) -> IoResult<()> {
    let tmp = layout::tmp(path);
    store.remove(&tmp).await?;
    let file = OpenFile::create(store, tmp.clone()).await?;
    store.write(file.file, 0, bytes).await?;
    store.rename(&tmp, path).await?;
    store.force_dir(layout::parent(path)).await
}

/// Removes a file and forces the directory, so that no power loss can bring the file back.
pub(crate) async fn remove(io: &Io, dir: &str, path: &str) -> Result<(), StorageError> {
    io.remove(path).await.map_err(StorageError::Halt)?;
    io.force_dir(dir).await.map_err(StorageError::Halt)
}

/// Removes a directory and everything in it. It is no error if there is none.
pub(crate) fn remove_tree<'a>(io: &'a Io, dir: &'a str) -> Pin<Box<dyn Future<Output = Result<(), IoError>> + 'a>> {
    Box::pin(async move {
        if !empty_dir(io, dir, None).await? {
            return Ok(());
        }
        match io.call(Effect::RemoveDir { path: dir.into() }).await {
            Err(error) if error.kind != IoErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    })
}

/// Removes everything in a directory, but for the file at the path `kept`. Returns whether the directory exists.
pub(super) async fn empty_dir(io: &Io, dir: &str, kept: Option<&str>) -> Result<bool, IoError> {
    let entries = match io.list(dir).await {
        Err(error) if error.kind == IoErrorKind::NotFound => return Ok(false),
        entries => entries?,
    };
    for entry in entries {
        let path = format!("{dir}/{}", entry.name);
        if entry.is_dir {
            remove_tree(io, &path).await?;
        } else if kept != Some(&path) {
            io.remove(&path).await?;
        }
    }
    Ok(true)
}

/// Forces a file that is not open.
pub(crate) async fn force(io: &Io, path: String) -> Result<(), StorageError> {
    let (file, _) = io.open(path).await.map_err(StorageError::full_or_halt)?;
    let forced = io.force(file).await.map_err(StorageError::Halt);
    io.close(file);
    forced
}

/// Creates a directory with its parents, and forces their names. Call it before you put something there.
///
/// An empty one is created anew, because the force of its name may have failed (crash story: *the directory that was
/// only found*).
pub(crate) fn make_dirs<'a>(io: &'a Io, dir: &'a str) -> Pin<Box<dyn Future<Output = Result<(), StorageError>> + 'a>> {
    Box::pin(async move {
        match io.list(dir).await {
            Err(error) if error.kind == IoErrorKind::NotFound => make_dirs(io, layout::parent(dir)).await?,
            Ok(entries) if entries.is_empty() && dir != layout::DATA => {
                io.call(Effect::RemoveDir { path: dir.into() }).await.map_err(StorageError::Halt)?;
            }
            listed => return listed.map(|_| ()).map_err(StorageError::Halt),
        }
        io.make_dir(dir).await.map_err(StorageError::full_or_halt)?;
        io.force_dir(layout::parent(dir)).await.map_err(StorageError::Halt)
    })
}
