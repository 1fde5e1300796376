//! Writes and removes the files of an ordered group.

use super::cursor::ReplacementReason;
use crate::format::history::Removal;
use crate::format::layout;
use crate::format::offset_file::encode_offset;
use crate::io::{Io, StorageError};
use crate::log::history::{self, HistoryRecorder};
use crate::log::{LogHandle, clean, files};
use crate::units::Offset;
use alloc::string::String;
use bytes::Bytes;

/// A replacement of the offset file of a group.
pub(super) struct OffsetFileWrite {
    pub(super) group: String,
    pub(super) offset: Offset,
    pub(super) purpose: ReplacementReason,
    /// The group has fetched, and has no offset file.
    pub(super) is_first: bool,
    /// [`OffsetFileWrite::write`] keeps this up to date.
    pub(super) has_placeholder: bool,
}

impl OffsetFileWrite {
    /// On `Full` the offset is unchanged.
    pub(super) async fn write(
        &mut self,
        io: &Io,
        log: &LogHandle,
        recorder: Option<&HistoryRecorder>,
    ) -> Result<(), StorageError> {
        let dir = String::from(log.dir());
        let removal = Removal::of_group(log.id(), &self.group);
        clean::clear(io, log).await?;
        if self.purpose != ReplacementReason::Delete {
            self.store(io, &dir).await?;
            return history::revive(io, recorder, &removal).await;
        }
        let result = self.delete(io, &dir, recorder, &removal).await;
        if let Err(StorageError::Full(_)) = result {
            history::revive(io, recorder, &removal).await?;
        }
        result
    }

    async fn store(&mut self, io: &Io, dir: &str) -> Result<(), StorageError> {
        let (groups, placeholder) = (layout::groups(dir), layout::group_placeholder(dir, &self.group));
        let text = Bytes::from(encode_offset(self.offset.0));
        let result = files::replace(io, &groups, &layout::group_offset(dir, &self.group), text).await;
        match result {
            Ok(()) if self.has_placeholder => {
                files::remove(io, &groups, &placeholder).await?;
                self.has_placeholder = false;
            }
            // An empty file needs no block.
            Err(StorageError::Full(_)) if self.is_first && !self.has_placeholder => {
                files::replace(io, &groups, &placeholder, Bytes::new()).await?;
                self.has_placeholder = true;
            }
            _ => {}
        }
        result
    }

    /// Crash story: the disk had room for the offset, but not for the history. The file was removed, and the power
    /// failed. The history still listed the group, so the start took the missing file for damage (P8).
    async fn delete(
        &mut self,
        io: &Io,
        dir: &str,
        recorder: Option<&HistoryRecorder>,
        removal: &Removal,
    ) -> Result<(), StorageError> {
        if let Some(recorder) = recorder {
            recorder.change(|history| history.add_removal(removal.clone()));
            recorder.save(io).await?;
        }
        self.store(io, dir).await?;
        files::remove(io, &layout::groups(dir), &layout::group_offset(dir, &self.group)).await
    }
}
