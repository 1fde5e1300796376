//! Gives the scrub and healing what they need from the copies.

use super::{Copy, CopyState, SharedCopies, until};
use crate::config::Config;
use crate::damage::heal::source::HealSource;
use crate::damage::running_copies::{RunningCopies, reader};
use crate::effect::CopyId;
use crate::format::log_file::LogFile;
use crate::io::Io;
use crate::log::history::HistoryRecorder;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

impl RunningCopies for SharedCopies {
    async fn caught_up(&self) -> Vec<CopyId> {
        let position = self.borrow().stream.position;
        self.borrow_mut().hurry_store();
        let is_behind = |copy: &Copy| copy.follower.as_ref().is_some_and(|follower| follower.applied() < position);
        let is_awaited = |copy: &Copy| copy.state == CopyState::Member && !copy.is_silent && is_behind(copy);
        until(|| !self.borrow().copies.values().any(is_awaited)).await;
        self.borrow()
            .iter()
            .filter(|(_, copy)| copy.state == CopyState::Member && !is_behind(copy))
            .map(|(id, _)| id)
            .collect()
    }

    async fn open_sources(&self, io: &Io, config: &Config) -> Vec<HealSource> {
        let known: Vec<_> = self.borrow().iter().map(|(id, copy)| (id, copy.name.clone(), copy.membership)).collect();
        let mut sources = Vec::new();
        for (id, name, membership) in known.into_iter().filter(|(.., membership)| membership.set != [0; 16]) {
            sources.push(HealSource::open(name, reader(io, id, config), membership).await);
        }
        sources
    }

    fn recorder(&self) -> Rc<HistoryRecorder> {
        self.borrow().recorder()
    }

    fn name(&self, copy: CopyId) -> String {
        self.borrow().copies[&copy].name.clone()
    }

    fn is_store(&self, copy: CopyId) -> bool {
        self.borrow().copies[&copy].is_store
    }

    fn is_member(&self, copy: CopyId) -> bool {
        self.borrow().copies[&copy].state == CopyState::Member
    }

    fn watch(&self, path: &str) {
        self.borrow_mut().watch(path);
    }

    fn has_watched_changed(&self) -> bool {
        self.borrow().has_watched_changed()
    }

    fn found_damage(&self, dir: String, target: LogFile, copy: Option<CopyId>) {
        self.borrow_mut().found_damage(dir, target, copy);
    }

    fn rewrite_membership(&self) {
        // Only a new run writes `copies.toml`.
        self.borrow_mut().is_run_due = true;
    }
}
