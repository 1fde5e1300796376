//! Reads a data directory as it was before the repair began.
//!
//! Crash story: *the repair that read its own work*.
//!
//! 1. A topic has lost everything that contains its log id. A repair writes its first segment again, with a new id, and
//!    then `topic.toml`. Power is lost before the second segment is written.
//! 2. The next repair finds the new id. With this id, no frame of the second segment is valid. Its messages are lost.
//!
//! So every run of a repair reads the same bytes: if a file was kept, it reads the kept one, and it ignores the files
//! that an earlier run has created. Then every run decides the same.

use super::correction;
use crate::effect::{DirEntry, IoError};
use crate::format::layout;
use crate::io::Io;
use crate::io::opened::OpenFile;
use crate::io::reading::list_or_nothing;
use alloc::collections::BTreeSet;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// The most bytes that one read requests.
pub(super) const READ_BYTES: u64 = 1 << 20;

/// A data directory as it was before the repair began.
pub(super) struct PreRepairView {
    pub(super) io: Io,
    /// The folder with the files that an earlier run has kept.
    pub(super) kept_in: Option<String>,
    /// The files and directories that an earlier run may have created.
    pub(super) created: BTreeSet<String>,
}

impl PreRepairView {
    /// The entries of a directory. Empty if the directory does not exist.
    pub(super) async fn list(&self, dir: &str) -> Result<Vec<DirEntry>, IoError> {
        let mut ancestors = dir.match_indices('/').map(|(at, _)| &dir[..at]).chain([dir]);
        if ancestors.any(|ancestor| self.created.contains(ancestor)) {
            return Ok(Vec::new());
        }
        let mut entries = list_or_nothing(&self.io, dir).await?;
        entries.retain(|entry| !self.created.contains(&format!("{dir}/{}", entry.name)));
        if let Some(folder) = &self.kept_in {
            let kept = list_or_nothing(&self.io, &format!("{folder}/{dir}")).await?;
            let is_gone = |kept: &DirEntry| !kept.name.ends_with(layout::TMP) && !entries.contains(kept);
            let gone: Vec<DirEntry> = kept.into_iter().filter(is_gone).collect();
            entries.extend(gone);
        }
        Ok(entries)
    }

    /// Opens a file. `None` if there is none.
    pub(super) async fn open(&self, path: &str) -> Result<Option<PreRepairFile>, IoError> {
        if let Some(folder) = &self.kept_in
            && let Some(mut kept) = self.open_now(format!("{folder}/{path}")).await?
        {
            // An earlier run kept the file because it must be rewritten. The kept file may not show why: a bad sector
            // of the original reads as zeros there.
            kept.is_damaged = true;
            return Ok(Some(kept));
        }
        if self.created.contains(path) { Ok(None) } else { self.open_now(path.into()).await }
    }

    async fn open_now(&self, path: String) -> Result<Option<PreRepairFile>, IoError> {
        Ok(OpenFile::open(&self.io, &path).await?.map(|(file, length)| PreRepairFile {
            file,
            length,
            is_damaged: false,
        }))
    }

    /// Reads an entire file. The flag is [`PreRepairFile::is_damaged`]: the file must be rewritten. `None` if there is
    /// no such file.
    pub(super) async fn read(&self, path: &str) -> Result<Option<(Vec<u8>, bool)>, IoError> {
        let Some(mut file) = self.open(path).await? else { return Ok(None) };
        let mut all = Vec::new();
        while (all.len() as u64) < file.length {
            let bytes = file.read(all.len() as u64, READ_BYTES).await;
            if bytes.is_empty() {
                break;
            }
            all.extend_from_slice(&bytes);
        }
        Ok(Some((all, file.is_damaged)))
    }

    /// Reads the `producers` file of the log in `dir` like [`PreRepairView::read`], and corrects one wrong byte if
    /// possible. A corrected file must be rewritten too.
    pub(super) async fn producers(&self, dir: &str) -> Result<Option<(Vec<u8>, bool)>, IoError> {
        let Some((file, is_damaged)) = self.read(&layout::producers(dir)).await? else { return Ok(None) };
        Ok(Some(correction::producers(&file).map_or((file, is_damaged), |corrected| (corrected, true))))
    }
}

/// A file that was opened through a [`PreRepairView`].
pub(super) struct PreRepairFile {
    file: OpenFile,
    pub(super) length: u64,
    /// The file must be rewritten: a part of it could not be read, or an earlier run has kept it.
    pub(super) is_damaged: bool,
}

impl PreRepairFile {
    /// Reads up to `length` bytes. Ranges that the device can't read are returned as zeros.
    pub(super) async fn read(&mut self, position: u64, length: u64) -> Bytes {
        let end = self.length.min(position.saturating_add(length));
        let (bytes, has_failed) = self.file.read_around_errors(position..end).await;
        self.is_damaged |= has_failed;
        bytes
    }
}
