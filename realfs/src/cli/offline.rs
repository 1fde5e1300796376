//! Uses a data directory while no broker runs.
//!
//! The core decides what the bytes mean, and what is changed. This file carries out the effects of its
//! [`Tool`](plimsoll_core::recovery::Tool)s, one after the other.

use crate::calls::{self, PartialRead, failure};
use plimsoll_core::effect::{CopyId, Effect, EffectId, FileId, IoError, IoErrorKind, Outcome};
use plimsoll_core::event::{Event, Now};
use plimsoll_core::format::layout;
use plimsoll_core::recovery::Tool;
use rustix::fd::{AsFd, OwnedFd};
use rustix::fs::{self, FlockOperation, Mode, OFlags};
use rustix::io::Errno;
use std::collections::{BTreeMap, VecDeque};
use std::io::Read;
use std::path::Path;
use std::time::Instant;

/// What may happen to the data directory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    /// It is only read. Others may read it too.
    Read,
    /// It is changed. Nobody else may use it.
    Change,
}

/// An open data directory that no broker uses.
pub(super) struct Offline {
    root: OwnedFd,
    access: Access,
    /// A lock, so that no broker starts meanwhile. `None` if there is no lock file.
    _lock: Option<std::fs::File>,
    files: BTreeMap<FileId, String>,
    /// The files that were created. They stay open until they are closed, because a force reports only the errors since its
    /// descriptor was opened.
    created: BTreeMap<FileId, OwnedFd>,
    /// The file that is open now. The others are closed, because there may be more segments than a process may have descriptors.
    current: Option<(FileId, OwnedFd)>,
}

impl Offline {
    /// Opens a data directory.
    ///
    /// # Errors
    /// One sentence: the directory is in use, or can't be read.
    pub(super) fn open(path: &Path, access: Access) -> Result<Offline, String> {
        let (root, lock) = open_unused(path, access, "stop that first, or look at a copy")?;
        Ok(Offline { root, access, _lock: lock, files: BTreeMap::new(), created: BTreeMap::new(), current: None })
    }

    /// Runs a tool to its end, and returns its result. `progress` is called after each read with the file and the number of bytes.
    ///
    /// # Errors
    /// One sentence: this is not a data directory, its format is unknown, or it can't be used.
    pub(super) fn run<T>(self, tool: Tool<T>, progress: &mut dyn FnMut(&str, usize)) -> Result<T, String> {
        self.run_with_copies(tool, progress, &mut |_, _, _| None)
    }

    /// As [`Offline::run`]. `on_copy` carries out the effects on copies.
    pub(super) fn run_with_copies<T>(
        mut self,
        mut tool: Tool<T>,
        progress: &mut dyn FnMut(&str, usize),
        on_copy: &mut impl FnMut(CopyId, EffectId, &Effect) -> Option<Result<Outcome, IoError>>,
    ) -> Result<T, String> {
        let begun = Instant::now();
        let now = || Now {
            monotonic_ns: u64::try_from(begun.elapsed().as_nanos()).unwrap_or(u64::MAX),
            wall_ms: crate::clock::now_ms(),
        };
        let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
        let mut waiting = VecDeque::new();
        let mut ended = tool.handle(now(), Event::Start, &mut emitted);
        loop {
            waiting.extend(emitted.drain(..));
            if let Some(ended) = ended {
                return ended;
            }
            let (id, effect) = waiting.pop_front().ok_or("it has stopped without a result; this is a bug")?;
            let result = match &effect {
                Effect::OnCopy { copy, effect } => on_copy(*copy, id, effect),
                own => self.perform(own),
            };
            let Some(result) = result else { continue };
            if let (Effect::Read { file, .. }, Ok(Outcome::Read(bytes))) = (&effect, &result) {
                progress(self.files.get(file).map_or("", String::as_str), bytes.len());
            }
            ended = tool.handle(now(), Event::Completed { id, result }, &mut emitted);
        }
    }

    /// Carries out an effect. `None` for an effect that has no completion.
    pub(super) fn perform(&mut self, effect: &Effect) -> Option<Result<Outcome, IoError>> {
        Some(match effect {
            Effect::List { dir } => match calls::list(self.root.as_fd(), dir) {
                Ok(entries) => Ok(Outcome::Listed(entries)),
                Err(errno) => Err(failure("list", if dir.is_empty() { "." } else { dir }, errno)),
            },
            Effect::Open { file, path } => {
                self.files.insert(*file, path.clone());
                self.descriptor(*file)
                    .and_then(|fd| calls::length(fd.as_fd()).map_err(|errno| failure("open", path, errno)))
                    .map(|length| Outcome::Opened { length })
            }
            Effect::Read { file, position, length } => {
                let reading = PartialRead::new(*position, *length);
                let path = self.files.get(file).cloned().unwrap_or_default();
                self.descriptor(*file)
                    .and_then(|fd| reading.wait_for_all(fd.as_fd()).map_err(|errno| failure("read", path, errno)))
                    .map(Outcome::Read)
            }
            Effect::CloseFile { file } => {
                self.files.remove(file);
                self.created.remove(file);
                self.current.take_if(|(current, _)| current == file);
                return None;
            }
            Effect::Report(_) => return None,
            change if self.access == Access::Change => self.change(change).map(|()| Outcome::Done),
            other => Err(IoError {
                kind: IoErrorKind::Other,
                detail: format!("refused, because this command changes nothing: {other:?}"),
            }),
        })
    }

    fn change(&mut self, effect: &Effect) -> Result<(), IoError> {
        if let Effect::Force { file } = effect
            && !self.created.contains_key(file)
        {
            let path = self.files.get(file).cloned().unwrap_or_default();
            return calls::force(self.descriptor(*file)?.as_fd()).map_err(|errno| failure("force", path, errno));
        }
        let root = self.root.as_fd();
        let created = |file: &FileId| self.created.get(file).map(AsFd::as_fd).ok_or(Errno::BADF);
        let name = |file: &FileId| self.files.get(file).map_or("", String::as_str);
        let (operation, path, result) = match effect {
            Effect::MakeDir { path } => ("create the directory", path.as_str(), calls::make_dir(root, path)),
            Effect::ForceDir { dir } => ("force the directory", dir.as_str(), calls::force_dir(root, dir)),
            Effect::Rename { from, to } => ("rename to", to.as_str(), calls::rename(root, from, to)),
            Effect::Remove { path } => ("remove", path.as_str(), calls::remove(root, path)),
            Effect::RemoveDir { path } => ("remove", path.as_str(), calls::remove_dir(root, path)),
            Effect::Link { from, to } => ("link to", to.as_str(), calls::link(root, from, to)),
            Effect::Create { file, path } => {
                let created = calls::create(root, path).map(|fd| {
                    self.created.insert(*file, fd);
                    self.files.insert(*file, path.clone());
                });
                ("create", path.as_str(), created)
            }
            Effect::Write { file, position, bytes } => {
                ("write", name(file), created(file).and_then(|fd| calls::write(fd, *position, bytes)))
            }
            Effect::Force { file } => ("force", name(file), created(file).and_then(calls::force)),
            other => {
                return Err(IoError { kind: IoErrorKind::Other, detail: format!("no tool does this: {other:?}") });
            }
        };
        result.map_err(|errno| failure(operation, path, errno))
    }

    fn descriptor(&mut self, file: FileId) -> Result<&OwnedFd, IoError> {
        if self.current.as_ref().is_none_or(|(current, _)| *current != file) {
            let path = self.files.get(&file).map_or("", String::as_str);
            let fd = calls::open_read_only(self.root.as_fd(), path).map_err(|errno| failure("open", path, errno))?;
            self.current = Some((file, fd));
        }
        Ok(&self.current.as_ref().expect("it was just opened").1)
    }
}

/// Opens a data directory that no broker uses, and locks it. `advice` says what to do if a broker runs.
///
/// # Errors
/// One sentence: the directory is in use, or can't be read.
pub(super) fn open_unused(
    path: &Path,
    access: Access,
    advice: &str,
) -> Result<(OwnedFd, Option<std::fs::File>), String> {
    let shown = path.display();
    let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let root = fs::open(path, flags, Mode::empty()).map_err(|errno| match errno {
        Errno::NOENT => format!("{shown} does not exist"),
        Errno::NOTDIR => format!("{shown} is not a directory; for a single file there is plimsoll dump"),
        errno => format!("cannot open {shown}: {}", words(errno)),
    })?;
    if access == Access::Change
        && calls::list(root.as_fd(), layout::TOPICS).is_err()
        && !path.join(layout::COPIES).exists()
        && !path.join(layout::TOPICS_NEW).exists()
    {
        return Err(format!("{shown} has no directory {}, so it is no data directory", layout::TOPICS));
    }
    let (lock, operation) = match access {
        Access::Read => (calls::open_read_only(root.as_fd(), layout::LOCK), FlockOperation::NonBlockingLockShared),
        Access::Change => (calls::open_lock(root.as_fd()), FlockOperation::NonBlockingLockExclusive),
    };
    let lock = match lock {
        Ok(lock) => std::fs::File::from(lock),
        Err(Errno::NOENT) => return Ok((root, None)),
        Err(errno) => return Err(format!("cannot open {shown}/{}: {}", layout::LOCK, words(errno))),
    };
    match fs::flock(lock.as_fd(), operation) {
        Ok(()) => Ok((root, Some(lock))),
        Err(Errno::WOULDBLOCK) => {
            let mut holder = String::new();
            // Another process may be writing this text just now, so it can be incomplete. It is only a help.
            let _ = (&lock).read_to_string(&mut holder);
            let holder = if holder.trim().is_empty() { "another process" } else { holder.trim() };
            Err(format!("{shown} is in use by {holder}; {advice}"))
        }
        Err(errno) => Err(format!("cannot lock {shown}/{}: {}", layout::LOCK, words(errno))),
    }
}

fn words(errno: Errno) -> String {
    std::io::Error::from(errno).to_string()
}
