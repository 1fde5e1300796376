//! A file that is closed when nobody needs it any more. A task that works on a copy can end in the middle.

use crate::effect::{Effect, FileId, IoErrorKind, Outcome};
use crate::io::{Io, IoResult};
use alloc::string::String;
use alloc::vec;
use bytes::Bytes;
use core::ops::Range;

/// If a read fails, it is repeated in pieces of this size, and only the pieces that fail again are lost.
const PIECE_BYTES: u64 = 4096;

/// An open file.
pub(crate) struct OpenFile {
    pub(crate) io: Io,
    pub(crate) file: FileId,
    closes: bool,
}

impl OpenFile {
    /// Opens a file, and returns it with its length. `None` if there is none of this name.
    pub(crate) async fn open(io: &Io, path: &str) -> IoResult<Option<(OpenFile, u64)>> {
        let mut opened = OpenFile { io: io.clone(), file: io.file_id(), closes: true };
        let result = io.call(Effect::Open { file: opened.file, path: path.into() }).await;
        // After a timeout it may still be opened.
        opened.closes = result.is_ok() || io.has_timed_out();
        match result {
            Ok(Outcome::Opened { length }) => Ok(Some((opened, length))),
            Err(error) if error.kind != IoErrorKind::NotFound => Err(error),
            _ => Ok(None),
        }
    }

    pub(crate) async fn create(io: &Io, path: String) -> IoResult<OpenFile> {
        let opened = OpenFile { io: io.clone(), file: io.file_id(), closes: true };
        io.call(Effect::Create { file: opened.file, path }).await?;
        Ok(opened)
    }

    /// Leaves it to the caller to close the file.
    pub(crate) fn keep_open(mut self) -> FileId {
        self.closes = false;
        self.file
    }

    /// Reads a part of the file. What the device can't read comes as zeros, and then the second value is true.
    pub(crate) async fn read_around_errors(&self, Range { start, end }: Range<u64>) -> (Bytes, bool) {
        if start >= end {
            return (Bytes::new(), false);
        }
        if let Ok(bytes) = self.io.read(self.file, start, (end - start) as u32).await {
            return (bytes, false);
        }
        let mut all = vec![0; (end - start) as usize];
        let mut at = start;
        while at < end {
            let next = end.min((at / PIECE_BYTES + 1) * PIECE_BYTES);
            if let Ok(bytes) = self.io.read(self.file, at, (next - at) as u32).await {
                all[(at - start) as usize..][..bytes.len()].copy_from_slice(&bytes);
            }
            at = next;
        }
        (all.into(), true)
    }
}

impl Drop for OpenFile {
    fn drop(&mut self) {
        if self.closes {
            self.io.close(self.file);
        }
    }
}
