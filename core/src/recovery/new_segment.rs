//! Gives a segment that recovery writes its name, once it is complete.

use crate::effect::FileId;
use crate::format::layout;
use crate::io::{Io, StorageError};

/// `fill` writes and forces the file under a temporary name. It stays open. On `Full` nothing of it is left.
pub(super) async fn write_segment<T>(
    io: &Io,
    path: &str,
    fill: impl AsyncFnOnce(FileId) -> Result<T, StorageError>,
) -> Result<(FileId, T), StorageError> {
    let tmp = layout::tmp(path);
    io.remove(&tmp).await.map_err(StorageError::Halt)?;
    let file = io.create(tmp.clone()).await.map_err(StorageError::full_or_halt)?;
    let filled = match fill(file).await {
        Ok(filled) => filled,
        Err(error) => {
            // A file that is open keeps its space.
            io.close(file);
            if let StorageError::Full(_) = error {
                io.remove(&tmp).await.map_err(StorageError::Halt)?;
            }
            return Err(error);
        }
    };
    io.rename(&tmp, path).await.map_err(StorageError::Halt)?;
    io.force_dir(layout::parent(path)).await.map_err(StorageError::Halt)?;
    Ok((file, filled))
}
