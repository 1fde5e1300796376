//! Reads files during recovery.

use crate::effect::{DirEntry, Effect, EffectId, FileId, IoError, IoErrorKind};
use crate::io::Io;
use alloc::vec::Vec;
use bytes::Bytes;

const READ_BYTES: u64 = 1 << 20;

/// Reads a file from beginning to end. While the caller looks at one piece, the next one is already being read.
pub(crate) struct ReadAhead<'a> {
    io: &'a Io,
    file: FileId,
    length: u64,
    position: u64,
    pending: Option<EffectId>,
}

impl<'a> ReadAhead<'a> {
    pub(crate) fn new(io: &'a Io, file: FileId, length: u64) -> ReadAhead<'a> {
        let mut reader = ReadAhead { io, file, length, position: 0, pending: None };
        reader.ask();
        reader
    }

    fn ask(&mut self) {
        let length = (self.length - self.position).min(self.io.scaled(READ_BYTES)) as u32;
        if length > 0 {
            let effect = Effect::Read { file: self.file, position: self.position, length };
            self.pending = Some(self.io.start(effect));
            self.position += u64::from(length);
        }
    }

    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, IoError> {
        let Some(id) = self.pending.take() else { return Ok(None) };
        let bytes = self.io.wait_read(id).await?;
        if bytes.is_empty() {
            return Ok(None);
        }
        self.ask();
        Ok(Some(bytes))
    }

    /// Waits for a read that was started but is not needed.
    pub(crate) async fn finish(&mut self) -> Result<(), IoError> {
        if let Some(id) = self.pending.take() {
            self.io.wait_read(id).await?;
        }
        Ok(())
    }
}

async fn read_once(io: &Io, path: &str) -> Result<Option<Vec<u8>>, IoError> {
    let (file, length) = match io.open(path.into()).await {
        Err(error) if error.kind == IoErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    let mut bytes = Vec::new();
    let mut reader = ReadAhead::new(io, file, length);
    while let Some(piece) = reader.next().await.inspect_err(|_| io.close(file))? {
        bytes.extend_from_slice(&piece);
    }
    io.close(file);
    Ok(Some(bytes))
}

/// Reads a whole file. `None` if there is none. It tries twice, because callers take an unreadable file for damaged.
///
/// Crash story: a deletion was durable, and had not reached the copy. At the next start one read of the history failed.
/// The copy's older file replaced it, and the deleted group was fetched as a missing one (P5, P20).
pub(crate) async fn read_whole(io: &Io, path: &str) -> Result<Option<Vec<u8>>, IoError> {
    try_twice(io, async || read_once(io, path).await).await
}

/// As [`read_whole`], but only up to 1 MiB.
pub(crate) async fn read_metadata_file(io: &Io, path: &str) -> Result<Option<Bytes>, IoError> {
    try_twice(io, async || read_metadata_file_once(io, path).await).await
}

async fn try_twice<T>(io: &Io, read: impl AsyncFn() -> Result<T, IoError>) -> Result<T, IoError> {
    match read().await {
        Err(_) if !io.has_timed_out() => read().await,
        result => result,
    }
}

async fn read_metadata_file_once(io: &Io, path: &str) -> Result<Option<Bytes>, IoError> {
    let (file, length) = match io.open(path.into()).await {
        Err(error) if error.kind == IoErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    let bytes = io.read(file, 0, length.min(1 << 20) as u32).await;
    io.close(file);
    bytes.map(Some)
}

pub(crate) async fn list_or_nothing(io: &Io, dir: &str) -> Result<Vec<DirEntry>, IoError> {
    match io.list(dir).await {
        Err(error) if error.kind == IoErrorKind::NotFound => Ok(Vec::new()),
        entries => entries,
    }
}

/// As [`list_or_nothing`], but it tries twice, because healing fetches nothing from a directory that it can't list.
pub(crate) async fn list_with_retry(io: &Io, dir: &str) -> Result<Vec<DirEntry>, IoError> {
    try_twice(io, async || list_or_nothing(io, dir).await).await
}
