//! Writes the file that replaces a damaged one, for healing and for repair.
//!
//! The file has a temporary name until it is complete and forced. So after a power loss the real name stands for the
//! old file or for the whole new one (crash story: *the heal that was not there yet*).

use crate::format::layout;
use crate::io::opened::OpenFile;
use crate::io::{Io, StorageError};
use alloc::vec::Vec;
use bytes::Bytes;

/// A file that is written from its beginning.
pub(crate) struct NewFile {
    pub(crate) open: OpenFile,
    /// The bytes for the next write.
    pub(crate) buffer: Vec<u8>,
    /// How many bytes were written so far, without the buffer.
    pub(crate) length: u64,
}

impl NewFile {
    /// Creates the file `tmp`, in place of one that a crash has left.
    pub(crate) async fn create(io: &Io, tmp: &str) -> Result<NewFile, StorageError> {
        io.remove(tmp).await.map_err(StorageError::Halt)?;
        let open = OpenFile::create(io, tmp.into()).await.map_err(StorageError::full_or_halt)?;
        Ok(NewFile { open, buffer: Vec::new(), length: 0 })
    }

    pub(crate) fn io(&self) -> &Io {
        &self.open.io
    }

    /// Writes the buffer.
    pub(crate) async fn flush(&mut self) -> Result<(), StorageError> {
        if self.buffer.is_empty() {
            return Ok(());
        }
        let (bytes, position) = (Bytes::from(core::mem::take(&mut self.buffer)), self.length);
        self.length += bytes.len() as u64;
        self.io().write(self.open.file, position, bytes).await.map_err(StorageError::full_or_halt)
    }

    /// Writes the buffer and forces the file. Only then may the file get its name.
    pub(crate) async fn finish(&mut self) -> Result<(), StorageError> {
        self.flush().await?;
        self.io().force(self.open.file).await.map_err(StorageError::Halt)
    }
}

/// Gives a finished file its real name, and makes that name durable.
pub(crate) async fn put_in_place(io: &Io, tmp: &str, path: &str) -> Result<(), StorageError> {
    io.rename(tmp, path).await.map_err(StorageError::Halt)?;
    io.force_dir(layout::parent(path)).await.map_err(StorageError::Halt)
}
