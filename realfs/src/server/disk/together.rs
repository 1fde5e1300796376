//! The forces of a start. A start forces several files and directories of each topic, and restores many topics at the same
//! time. With 5,000 topics, forcing each file alone takes half a minute. So the forces are collected until nothing else is left
//! to do. Then one system call, syncfs, forces the whole file system. That covers more than what was asked for, and never less.
//!
//! After the start each file is forced alone again. Otherwise the messages of one client would wait until the unforced data of all
//! other programs is on the device.

use super::{Class, Disk, Finished, NameWork};
use crate::calls::{self, failure};
use plimsoll_core::effect::{EffectId, FileId, IoError, Outcome};
use rustix::fd::AsFd;
use std::time::Duration;

/// With fewer forces, each file is forced alone: that takes less time, and doesn't wait for data of other programs.
const TOGETHER_MIN: usize = 32;

/// Forces that wait until there is nothing else to do.
#[derive(Default)]
pub(super) struct Together {
    waiting: Vec<Forced>,
}

/// One force.
pub(super) enum Forced {
    /// The next force in the queue of this file.
    File(FileId),
    /// The same, running. It covers this many changes of the file.
    RunningFile(FileId, EffectId, u64),
    Dir(String, EffectId),
}

impl Together {
    pub(super) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    pub(super) fn add_file(&mut self, id: FileId) {
        self.waiting.push(Forced::File(id));
    }

    pub(super) fn add_dir(&mut self, dir: String, effect: EffectId) {
        self.waiting.push(Forced::Dir(dir, effect));
    }
}

impl Disk {
    /// Runs the forces of a start, if no other work is left.
    pub(super) fn force_together(&mut self) {
        let Some(together) = &mut self.together else { return };
        if self.out > 0 || !self.completed.is_empty() || together.waiting.is_empty() {
            return;
        }
        let mut forces = std::mem::take(&mut together.waiting);
        if forces.len() < TOGETHER_MIN || !calls::syncfs_reports_errors() {
            for force in forces {
                match force {
                    Forced::File(id) | Forced::RunningFile(id, ..) => self.send_force(id),
                    Forced::Dir(dir, effect) => self.run_name(dir, effect, NameWork::Force),
                }
            }
            return;
        }
        for force in &mut forces {
            if let Forced::File(id) = *force
                && let Some(file) = self.files.get_mut(&id)
                && let Some(effect) = file.forces.pop_front()
            {
                *force = Forced::RunningFile(id, effect, file.changes);
            }
        }
        let (root, shown) = (self.root.clone(), self.shown(FileId(0)));
        self.run(Class::Commit, move || {
            let result = calls::sync_file_system(root.as_fd()).map_err(|errno| failure("syncfs", shown, errno));
            Finished::Together { forced: forces, result }
        });
    }

    pub(super) fn end_together(&mut self, forced: Vec<Forced>, result: &Result<(), IoError>) {
        for force in forced {
            match force {
                Forced::File(_) => {}
                Forced::RunningFile(id, effect, changes) => {
                    self.end_force(id, effect, changes, Duration::ZERO, result.clone());
                }
                Forced::Dir(dir, effect) => {
                    self.end_name(dir, effect, NameWork::Force, result.clone().map(|()| (Outcome::Done, None)));
                }
            }
        }
    }
}
