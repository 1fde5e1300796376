//! Closes the descriptors of files that are not used, so that an idle partition has none.
//!
//! A file with unforced writes must not lose its descriptor (see [`super`]), and the last write to an idle log, its
//! clean mark, is never forced. So such a file is forced first, one at a time and behind all other work. A disk may
//! write anything down early, so a power loss leaves no state that it could not leave otherwise.

use super::{Class, Disk, JobResult};
use crate::calls::{self, failure};
use plimsoll_core::effect::{FileId, IoError, IoErrorKind};
use rustix::fd::{AsFd, BorrowedFd};
use rustix::io::Errno;
use std::collections::VecDeque;
use std::sync::Arc;

/// A file loses its descriptor when it was not used for a whole period.
pub(super) const PERIOD_NS: u64 = 10_000_000_000;

/// Forces a file, which has this path, before it loses its descriptor.
type Force = Arc<dyn Fn(BorrowedFd<'_>, &str) -> Result<(), Errno> + Send + Sync>;

/// A force has failed that the broker had not asked for.
pub(crate) struct FailedForce {
    pub(crate) path: String,
    pub(crate) error: IoError,
}

/// What is known of the files that are not used.
pub(super) struct IdleFiles {
    period_ns: u64,
    pub(super) force: Force,
    failed: VecDeque<FailedForce>,
    /// When the period ends.
    due_ns: u64,
    /// `Descriptors::clock` at the start of this period, and of the one before.
    period_clock: u64,
    stale_clock: u64,
    /// Files that were not used in the last period, and have unforced writes. Some may be outdated.
    to_force: Vec<FileId>,
    is_forcing: bool,
}

impl Default for IdleFiles {
    fn default() -> IdleFiles {
        IdleFiles {
            period_ns: PERIOD_NS,
            force: Arc::new(|fd, _| calls::force(fd)),
            failed: VecDeque::new(),
            due_ns: 0,
            period_clock: 0,
            stale_clock: 0,
            to_force: Vec::new(),
            is_forcing: false,
        }
    }
}

impl Disk {
    /// For tests, which can't wait so long, and need forces that fail.
    #[cfg(any(test, feature = "inject"))]
    pub(crate) fn close_unused_with(&mut self, period_ns: Option<u64>, force: Force) {
        (self.unused.period_ns, self.unused.force) = (period_ns.unwrap_or(PERIOD_NS), force);
    }

    /// The next force that has failed without an effect to complete. The broker has to know before any completion.
    pub(crate) fn take_failed_force(&mut self) -> Option<FailedForce> {
        self.unused.failed.pop_front()
    }

    pub(crate) fn has_failed_force(&self) -> bool {
        !self.unused.failed.is_empty()
    }

    /// The kernel reports an error only once, and the broker may never force this file again (P10).
    pub(super) fn keep_failure(&mut self, id: FileId, error: IoError) {
        let Some(file) = self.files.get_mut(&id) else { return };
        // This is no fault of the device: the file was removed meanwhile, as by retention.
        if error.kind != IoErrorKind::NotFound {
            self.unused.failed.push_back(FailedForce { path: file.path.clone(), error: error.clone() });
        }
        file.force_failed = Some(error);
    }

    /// When [`Disk::close_unused`] has to be called again. `None`: no file has a descriptor.
    pub(crate) fn next_closing_ns(&self) -> Option<u64> {
        (self.descriptors.open > 0).then_some(self.unused.due_ns)
    }

    /// If a period has ended, closes the descriptors that were not used in it.
    pub(crate) fn close_unused(&mut self, now_ns: u64) {
        let unused = &mut self.unused;
        if now_ns < unused.due_ns {
            return;
        }
        unused.due_ns = now_ns + unused.period_ns;
        unused.stale_clock = std::mem::replace(&mut unused.period_clock, self.descriptors.clock);
        unused.to_force.clear();
        for (id, file) in &self.files {
            if file.used <= unused.stale_clock && !file.in_idle && file.can_be_forced_and_closed() {
                unused.to_force.push(*id);
            }
        }
        self.close_stale();
    }

    fn close_stale(&mut self) {
        while self.descriptors.idle.first_key_value().is_some_and(|(used, _)| *used <= self.unused.stale_clock) {
            self.close_one();
        }
        while !self.unused.is_forcing
            && let Some(id) = self.unused.to_force.pop()
        {
            self.force_unused(id);
        }
    }

    fn force_unused(&mut self, id: FileId) {
        let Some(file) = self.files.get_mut(&id) else { return };
        if file.used > self.unused.stale_clock || !file.can_be_forced_and_closed() {
            return;
        }
        let Some(fd) = file.fd.clone() else { return };
        (file.forcing, self.unused.is_forcing) = (true, true);
        let (changes, shown, force) = (file.changes, self.shown(id), self.unused.force.clone());
        self.run(Class::Read, move || {
            let result = force(fd.as_fd(), &shown.path).map_err(|errno| failure("fdatasync", shown, errno));
            JobResult::Unused { file: id, changes, result }
        });
    }

    /// If a force of the broker waits already, that gets the error.
    pub(super) fn end_unused_force(&mut self, id: FileId, changes: u64, result: Result<(), IoError>) {
        self.unused.is_forcing = false;
        if let Some(file) = self.files.get_mut(&id) {
            file.forcing = false;
            match result {
                Ok(()) => file.forced = file.forced.max(changes),
                Err(error) => match file.forces.pop_front() {
                    Some(effect) => self.completed.push_back((effect, Err(error))),
                    None => self.keep_failure(id, error),
                },
            }
        }
        self.start_force(id);
        self.pump(id);
        self.close_stale();
    }
}
