//! Closes the descriptors of files that are not used, so that an idle partition has none.
//!
//! A file with unforced writes must not lose its descriptor (see [`super`]), and the last write to an idle log, its
//! clean mark, is never forced. So such a file is forced first, one at a time and behind all other work. A disk may
//! write anything down early, so a power loss leaves no state that it could not leave otherwise.

use super::{Class, Disk, Finished};
use crate::calls::{self, failure};
use plimsoll_core::engine::effect::{FileId, IoError};
use rustix::fd::AsFd;

/// A file loses its descriptor when it was not used for a whole period.
pub(super) const PERIOD_NS: u64 = 10_000_000_000;

/// What is known of the files that are not used.
#[derive(Default)]
pub(super) struct Unused {
    /// When the period ends.
    due_ns: u64,
    /// `Descriptors::clock` at the start of this period, and of the one before.
    period_clock: u64,
    stale_clock: u64,
    /// Files that were not used in the last period, and have unforced writes. Some may be outdated.
    to_force: Vec<FileId>,
    is_forcing: bool,
}

impl Disk {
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
        unused.due_ns = now_ns + PERIOD_NS;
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
        let (changes, shown) = (file.changes, self.shown(id));
        self.run(Class::Read, move || {
            let result = calls::force(fd.as_fd()).map_err(|errno| failure("fdatasync", shown, errno));
            Finished::Unused { file: id, changes, result }
        });
    }

    /// The kernel reports an error only once. So the broker's next force gets it, also one that waits already (P10).
    pub(super) fn end_unused_force(&mut self, id: FileId, changes: u64, result: Result<(), IoError>) {
        self.unused.is_forcing = false;
        if let Some(file) = self.files.get_mut(&id) {
            file.forcing = false;
            match result {
                Ok(()) => file.forced = file.forced.max(changes),
                Err(error) => match file.forces.pop_front() {
                    Some(effect) => self.completed.push_back((effect, Err(error))),
                    None => file.force_failed = Some(error),
                },
            }
        }
        self.start_force(id);
        self.pump(id);
        self.close_stale();
    }
}
