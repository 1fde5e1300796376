//! Heals several logs in one step, because the commit log ties them together (P18, P21).
//!
//! Crash story: a start fetched the end of the commit log from a copy that was ahead, and was killed before it had
//! fetched the topics. Then that copy was lost. The new records did not connect to the topics, so the next start was
//! refused. In the opposite order, one topic would have had its part of a transaction alone.
//!
//! What is on disk if the power fails:
//!
//! 1. The new files of all logs are written and forced under temporary names, and then the list of them. No log has
//!    changed, and the next start removes all this as leftovers.
//! 2. `plimsoll.toml` names the feature `staged-heal`. This is the commit point. From now on the next start or repair
//!    does steps 3 and 4, for which it needs no copy. Earlier versions refuse the directory.
//! 3. The files are renamed in the order of the list, with a directory force after each. A file without its temporary
//!    name gets it back first, because the force of its rename may have failed (*the soft directory force*).
//! 4. The list is removed, and then the feature. Without a list there is nothing left to rename.
//!
//! `recovery/staged_heal.rs` carries out steps 3 and 4.

use crate::format::{layout, staged_list, topic_file};
use crate::io::{Io, IoResult, StorageError};
use crate::log::files;
use crate::recovery::data_format::write_format;
use crate::recovery::staged_heal::apply;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// When healed files are renamed to their final names.
pub(super) enum Staging {
    /// Each file is renamed as soon as it is complete.
    Immediate,
    /// [`Staging::commit`] renames all files together. The listed files and directories are complete under their
    /// [`layout::healing`] names.
    Deferred(Vec<String>),
}

impl Staging {
    pub(super) fn is_deferred(&self) -> bool {
        matches!(self, Staging::Deferred(_))
    }

    /// Where the directory of a work queue is until the commit, if its whole topic is staged.
    pub(super) fn in_staged_topic(&self, dir: &str) -> Option<String> {
        let topic = self.paths().iter().find(|path| layout::is_in(dir, path))?;
        Some(layout::healing(topic) + &dir[topic.len()..])
    }

    /// Replaces a metadata file, at once or at the commit.
    pub(super) async fn replace(&mut self, io: &Io, path: &str, content: Bytes) -> Result<(), StorageError> {
        if !self.is_deferred() {
            return files::replace(io, layout::parent(path), path, content).await;
        }
        let tmp = layout::healing(path);
        io.remove(&tmp).await.map_err(StorageError::Halt)?;
        let made = files::make(io, tmp.clone(), content).await;
        if let Err(StorageError::Full(_)) = made {
            io.remove(&tmp).await.map_err(StorageError::Halt)?;
        }
        made?;
        self.add(io, path).await.map_err(StorageError::Halt)
    }

    /// Renames a file or directory to `path`, at once or at the commit. It must be complete and forced under its
    /// [`layout::healing`] name.
    pub(super) async fn add(&mut self, io: &Io, path: &str) -> IoResult<()> {
        match self {
            Staging::Immediate => io.rename(&layout::healing(path), path).await?,
            Staging::Deferred(paths) => paths.push(path.into()),
        }
        io.force_dir(layout::parent(path)).await
    }

    /// Renames all staged files to their final names. After a `Full` error no log has changed.
    pub(super) async fn commit(&self, io: &Io) -> Result<(), StorageError> {
        if self.paths().is_empty() {
            return Ok(());
        }
        files::replace(io, layout::TOPICS, layout::STAGED_LIST, staged_list::render(self.paths()).into()).await?;
        write_format(io, topic_file::render_format_with_staged_heal()).await?;
        apply(io, self.paths()).await.map_err(|error| StorageError::Halt(error.into_error()))
    }

    /// Removes the staged files and their list, instead of committing them.
    pub(super) async fn discard(&self, io: &Io) -> IoResult<()> {
        for path in self.paths() {
            let tmp = layout::healing(path);
            if io.remove(&tmp).await.is_err() {
                files::remove_tree(io, &tmp).await?;
            }
            io.force_dir(layout::parent(path)).await?;
        }
        io.remove(layout::STAGED_LIST).await
    }

    fn paths(&self) -> &[String] {
        match self {
            Staging::Immediate => &[],
            Staging::Deferred(paths) => paths,
        }
    }
}
