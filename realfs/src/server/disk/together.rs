//! Carries out many forces with one system call, syncfs, which forces the whole file system. That covers more than was
//! asked for, and never less. A disk may write anything down early, so a power loss leaves no state that it could not
//! leave otherwise. If the call fails, all these forces fail (P10).
//!
//! - **A start** forces several files and directories of each topic. With 5,000 topics, forcing each alone takes half a
//!   minute. So its forces are collected until nothing else is left to do.
//! - **Afterwards** forces are collected only if the threads can't keep up with them, as when hundreds of partitions
//!   are created or anchored. syncfs also waits for the unforced data of other programs, so it is used only while there
//!   is little of that. The commit log never waits here.

use super::{Class, Disk, DisplayPath, JobResult, NameWork};
use crate::calls::{self, failure};
use plimsoll_core::effect::{EffectId, FileId, IoError, Outcome};
use plimsoll_core::format::layout;
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// With fewer forces, each file is forced alone: that takes less time, and doesn't wait for data of other programs.
const TOGETHER_MIN: usize = 32;
/// The machine may have this much unforced data for each force that syncfs replaces.
const DIRTY_BYTES_PER_FORCE: u64 = 1 << 20;
/// After this time a force no longer waits for others to join it.
const COLLECT_MAX: Duration = Duration::from_millis(20);

/// The forces that wait for a thread, or for each other.
pub(super) struct ForceGroup {
    pub(super) is_starting: bool,
    /// Whether syncfs forces everything here, and reports every error. Otherwise each file is forced alone.
    trusts_syncfs: bool,
    /// With this many jobs, the threads can't keep up. Reads don't count, because they never occupy all threads.
    jobs_max: usize,
    waiting: VecDeque<WaitingForce>,
    /// Since when they are being collected.
    since: Instant,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// A force begins at once, unless the threads can't keep up.
    Idle,
    Collecting,
    /// syncfs runs. Only one does, because the kernel reports an error only once.
    Running,
}

/// A force that waits.
pub(super) enum WaitingForce {
    /// The next one in the queue of this file.
    File(FileId),
    Dir(String, EffectId),
}

/// A force that runs.
pub(super) enum RunningForce {
    /// It covers this many `changes` of the file.
    File {
        id: FileId,
        effect: EffectId,
        changes: u64,
        fd: Arc<OwnedFd>,
    },
    Dir(String, EffectId),
}

impl ForceGroup {
    pub(super) fn new(root: BorrowedFd<'_>, threads: usize) -> ForceGroup {
        let trusts_syncfs = calls::syncfs_replaces_forces(root);
        let jobs_max = if trusts_syncfs { 2 * threads.max(1) } else { usize::MAX };
        ForceGroup {
            is_starting: false,
            trusts_syncfs,
            jobs_max,
            waiting: VecDeque::new(),
            since: Instant::now(),
            state: State::Idle,
        }
    }

    /// Whether [`Disk::force_together`] has to look.
    pub(super) fn is_collecting(&self) -> bool {
        self.state == State::Collecting
    }

    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(super) fn add(&mut self, force: WaitingForce) {
        if self.state == State::Idle {
            (self.state, self.since) = (State::Collecting, Instant::now());
        }
        self.waiting.push_back(force);
    }
}

impl Disk {
    fn is_congested(&self) -> bool {
        self.out - self.reads_out >= self.together.jobs_max
    }

    /// Whether a new force may have to wait for others.
    #[inline]
    pub(super) fn collects_forces(&self) -> bool {
        self.together.is_starting || self.together.state != State::Idle || self.is_congested()
    }

    /// Whether this file is forced at once even so, because producers are likely to wait for it.
    #[cold]
    pub(super) fn is_urgent(&self, id: FileId) -> bool {
        let Some(file) = self.files.get(&id).filter(|_| !self.together.is_starting) else { return false };
        let topic = file.path.split('/').nth(1).unwrap_or_default();
        let has_messages = self.has_suffix(id, layout::LOG_SUFFIX) && file.changes > 0;
        topic == layout::COMMIT_LOG || (has_messages && !self.is_congested())
    }

    /// Whether work is under way after which the broker may ask for more forces.
    fn expects_forces(&self) -> bool {
        !self.completed.is_empty() || if self.together.is_starting { self.out > 0 } else { self.names_out > 0 }
    }

    /// Whether forces wait only for the next call of [`Disk::force_together`].
    pub(super) fn has_due_forces(&self) -> bool {
        self.together.is_collecting() && !self.expects_forces()
    }

    /// Begins the forces that wait, unless more are about to join them.
    pub(super) fn force_together(&mut self) {
        let ForceGroup { is_starting, trusts_syncfs, since, .. } = self.together;
        let count = self.together.waiting.len();
        if self.expects_forces() && (is_starting || since.elapsed() < COLLECT_MAX) {
            return;
        }
        let is_little_dirty =
            || calls::dirty_bytes().is_some_and(|bytes| bytes <= count as u64 * DIRTY_BYTES_PER_FORCE);
        if trusts_syncfs && count >= TOGETHER_MIN && (is_starting || is_little_dirty()) {
            return self.begin_syncfs();
        }
        self.together.state = State::Idle;
        while let Some(force) = self.together.waiting.pop_front() {
            match force {
                WaitingForce::File(id) => self.send_force(id),
                WaitingForce::Dir(dir, effect) => self.run_name(dir, effect, NameWork::Force),
            }
        }
    }

    fn begin_syncfs(&mut self) {
        self.together.state = State::Running;
        let mut forces = Vec::new();
        for force in std::mem::take(&mut self.together.waiting) {
            match force {
                WaitingForce::File(id) => {
                    let Some(file) = self.files.get_mut(&id) else { continue };
                    let (Some(effect), Some(fd)) = (file.forces.pop_front(), file.fd.clone()) else { continue };
                    forces.push(RunningForce::File { id, effect, changes: file.changes, fd });
                }
                WaitingForce::Dir(dir, effect) => forces.push(RunningForce::Dir(dir, effect)),
            }
        }
        let root = self.root.clone();
        self.run(Class::Commit, move || {
            let device = calls::sync_file_system(root.as_fd());
            let mut results = Vec::with_capacity(forces.len());
            for forced in forces {
                let result = device.and_then(|device| forced.finish(root.as_fd(), device));
                results.push((forced, result));
            }
            JobResult::Together(results)
        });
    }

    pub(super) fn end_together(&mut self, results: Vec<(RunningForce, Result<(), Errno>)>) {
        // The tasks that continue now will ask for their next forces at about the same time.
        (self.together.state, self.together.since) = (State::Collecting, Instant::now());
        let error = |path: DisplayPath, errno| -> IoError { failure("syncfs", path, errno) };
        for (forced, result) in results {
            match forced {
                RunningForce::File { id, effect, changes, fd } => {
                    drop(fd);
                    // This says nothing about the time of a single force.
                    let slow = self.forces.slow;
                    let result = result.map_err(|errno| error(self.shown(id), errno));
                    self.end_force(id, effect, changes, Duration::ZERO, result);
                    self.forces.slow = slow;
                }
                RunningForce::Dir(dir, effect) => {
                    let shown = || DisplayPath { root: self.shown.clone(), path: dir.clone() };
                    let result = result.map(|()| (Outcome::Done, None)).map_err(|errno| error(shown(), errno));
                    self.end_name(dir, effect, NameWork::Force, result);
                }
            }
        }
    }
}

impl RunningForce {
    /// The file system on `device` was forced. What lies on another one, or has lost its name, gets its own force, and
    /// that force's error.
    fn finish(&self, root: BorrowedFd<'_>, device: u64) -> Result<(), Errno> {
        match self {
            RunningForce::File { fd, .. } if !calls::is_on(device, fd.as_fd(), "") => calls::force(fd.as_fd()),
            RunningForce::Dir(dir, _) if !calls::is_on(device, root, dir) => calls::force_dir(root, dir),
            _ => Ok(()),
        }
    }
}
