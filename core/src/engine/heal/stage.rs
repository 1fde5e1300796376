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

use crate::engine::effect::IoErrorKind;
use crate::engine::format::features::FrameFeatures;
use crate::engine::format::{layout, staged_list, topic_file};
use crate::engine::io::{Io, IoResult};
use crate::engine::log::ballast;
use crate::engine::log::{Trouble, files};
use crate::engine::recovery::data_format::write_format;
use crate::engine::recovery::reading::read_whole;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// When healed files get their names.
pub(super) enum Stage {
    /// Each as soon as it is complete.
    Immediate,
    /// All at [`Stage::commit`]. These files and directories are complete under their [`layout::healing`] names.
    Deferred(Vec<String>),
}

impl Stage {
    pub(super) fn is_deferred(&self) -> bool {
        matches!(self, Stage::Deferred(_))
    }

    /// Where the directory of a work queue is until the commit, if its whole topic is staged.
    pub(super) fn in_staged_topic(&self, dir: &str) -> Option<String> {
        let topic = self.paths().iter().find(|path| layout::is_in(dir, path))?;
        Some(layout::healing(topic) + &dir[topic.len()..])
    }

    /// Replaces a small file.
    pub(super) async fn replace(&mut self, io: &Io, path: &str, content: Bytes) -> Result<(), Trouble> {
        if !self.is_deferred() {
            return files::replace(io, layout::parent(path), path, content).await;
        }
        let tmp = layout::healing(path);
        io.remove(&tmp).await.map_err(Trouble::Halt)?;
        let made = files::make(io, tmp.clone(), content).await;
        if let Err(Trouble::Full(_)) = made {
            io.remove(&tmp).await.map_err(Trouble::Halt)?;
        }
        made?;
        self.add(io, path).await.map_err(Trouble::Halt)
    }

    /// Takes a file or directory that is complete and forced under its [`layout::healing`] name.
    pub(super) async fn add(&mut self, io: &Io, path: &str) -> IoResult<()> {
        match self {
            Stage::Immediate => io.rename(&layout::healing(path), path).await?,
            Stage::Deferred(paths) => paths.push(path.into()),
        }
        io.force_dir(layout::parent(path)).await
    }

    /// Gives everything its name. On `Full` no log has changed.
    pub(super) async fn commit(&self, io: &Io) -> Result<(), Trouble> {
        if self.paths().is_empty() {
            return Ok(());
        }
        files::replace(io, layout::TOPICS, layout::STAGED_LIST, staged_list::render(self.paths()).into()).await?;
        write_format(io, topic_file::render_format_with_staged_heal()).await?;
        apply(io, self.paths()).await.map_err(|trouble| Trouble::Halt(trouble.into_error()))
    }

    /// Removes everything instead.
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
            Stage::Immediate => &[],
            Stage::Deferred(paths) => paths,
        }
    }
}

/// Finishes a heal that was interrupted after its commit point, if there is one.
pub(crate) async fn finish(io: &Io) -> Result<(), Trouble> {
    let format = read_whole(io, layout::FORMAT).await.unwrap_or_default().unwrap_or_default();
    if !topic_file::has_staged_heal(&format) {
        return Ok(());
    }
    io.add_features(FrameFeatures::listed_in(&format));
    // The commit point may be only in the page cache (crash story: *the soft directory force*).
    write_format_using_reserve(io, topic_file::render_format_with_staged_heal()).await?;
    // A damaged list counts as empty. Then the logs are healed from the copies again, and judged as they are.
    let list = read_whole(io, layout::STAGED_LIST).await.map_err(Trouble::Halt)?.unwrap_or_default();
    apply(io, &staged_list::parse(&list).unwrap_or_default()).await
}

/// Steps 3 and 4.
async fn apply(io: &Io, paths: &[String]) -> Result<(), Trouble> {
    for path in paths {
        unless_missing(name_anew(io, path).await)?;
        // A directory that has vanished since is damage, which recovery finds.
        unless_missing(io.force_dir(layout::parent(path)).await)?;
    }
    files::remove(io, layout::TOPICS, layout::STAGED_LIST).await?;
    write_format_using_reserve(io, topic_file::render_format_with_history()).await
}

/// Gives a staged file or directory a new entry under its name, even if an earlier attempt has renamed it.
async fn name_anew(io: &Io, path: &str) -> IoResult<()> {
    let tmp = layout::healing(path);
    match io.rename(&tmp, path).await {
        Err(error) if error.kind == IoErrorKind::NotFound => {
            io.rename(path, &tmp).await?;
            io.rename(&tmp, path).await
        }
        renamed => renamed,
    }
}

fn unless_missing(result: IoResult<()>) -> Result<(), Trouble> {
    match result {
        Err(error) if error.kind != IoErrorKind::NotFound => Err(Trouble::Halt(error)),
        _ => Ok(()),
    }
}

/// A full disk must not prevent the start (P11). Recovery sets the space aside again.
async fn write_format_using_reserve(io: &Io, text: String) -> Result<(), Trouble> {
    match write_format(io, text.clone()).await {
        Err(Trouble::Full(_)) => {
            ballast::release(io).await?;
            write_format(io, text).await
        }
        written => written,
    }
}
