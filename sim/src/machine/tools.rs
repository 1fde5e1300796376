//! What a person does on a [`Machine`] beside the broker: repairs, accepts copies, and meddles with files.

use super::Machine;
use crate::disk::SimDisk;
use crate::driver;
use plimsoll_core::damage::repair::{Decisions, GroupOffset, Healer, Options, Repair, Repairer};
use plimsoll_core::effect::FileId;
use plimsoll_core::effect::{CopyId, Effect};
use plimsoll_core::format::layout;
use plimsoll_core::recovery::Tool;
use plimsoll_core::settings::Setting;

impl Machine {
    /// All directories, and the store.
    pub fn places(&self) -> Vec<CopyId> {
        (0..self.directories.len() as u32 + u32::from(self.store.is_some())).map(CopyId).collect()
    }

    /// The name of a directory or the store in what the broker prints.
    pub fn name_of(&self, place: CopyId) -> String {
        if place == self.store_id() { "store".into() } else { format!("disk{}", place.0) }
    }

    /// What is in a directory or the store.
    pub fn content_of(&self, place: CopyId) -> SimDisk {
        match &self.store {
            Some(reach) if place == self.store_id() => reach.access.content(),
            _ => self.directories[place.0 as usize].disk.clone(),
        }
    }

    /// What the store has, as a disk on which all of it is durable.
    pub(crate) fn stored(&self) -> SimDisk {
        let mut content = self.content_of(self.store_id());
        content.settle_everything();
        content
    }

    /// Looks at what the store has, without a copy of it. Its page cache counts as durable.
    pub(crate) fn inspect_store<T>(&self, inspect: impl FnOnce(&SimDisk) -> T) -> T {
        inspect(&self.store.as_ref().expect("it has a store").store.borrow().stored)
    }

    /// Changes a directory or the store behind the back of the process. A store has several versions, which all change.
    pub fn tamper(&mut self, place: CopyId, change: &dyn Fn(&mut SimDisk)) {
        match self.directories.get_mut(place.0 as usize) {
            Some(directory) => change(&mut directory.disk),
            None => self.store.as_mut().expect("a place of this machine").access.tamper(change),
        }
    }

    /// `rm -r`, and a force. No process may run.
    pub fn remove_tree(&mut self, place: CopyId, dir: &str) {
        self.tamper(place, &|disk| {
            for (path, content) in disk.tree().into_iter().rev().filter(|(path, _)| layout::is_in(path, dir)) {
                _ = disk.apply(if content.is_some() { Effect::Remove { path } } else { Effect::RemoveDir { path } });
            }
            _ = disk.apply(Effect::ForceDir { dir: layout::parent(dir).into() });
        });
    }

    /// Leaves the store's closed segments in `topics.new`, as an interrupted takeover or the mirror of a standby does.
    /// No process may run. Returns how many files are new.
    pub fn copy_ahead(&mut self) -> u64 {
        let mut tree = self.content_of(self.store_id()).tree();
        tree.retain(|path, content| {
            content.as_ref().is_none_or(|_| path.ends_with(layout::LOG_SUFFIX)) && layout::is_in(path, layout::TOPICS)
        });
        let (disk, file, mut copied) = (&mut self.directories[0].disk, FileId(1), 0);
        for (path, content) in &tree {
            let place = layout::in_copy(layout::TOPICS_NEW, path);
            let is_closed = || tree.keys().any(|later| later > path && layout::parent(later) == layout::parent(path));
            match content {
                None => _ = disk.apply(Effect::MakeDir { path: place }),
                Some(bytes) if is_closed() && disk.read_file(&place).is_none() => {
                    copied += u64::from(disk.apply(Effect::Create { file, path: place }).is_ok());
                    _ = disk.apply(Effect::Write { file, position: 0, bytes: bytes.clone().into() });
                    _ = disk.apply(Effect::Force { file });
                    _ = disk.apply(Effect::CloseFile { file });
                }
                Some(_) => {}
            }
        }
        copied
    }

    /// All objects of the store are deleted.
    pub fn empty_store(&mut self) {
        self.store.as_mut().expect("it has a store").access.empty();
    }

    /// `plimsoll copy accept`, while the broker serves. Returns whether it had refused the copy.
    pub fn accept(&mut self, place: CopyId) -> bool {
        self.run_until(|machine| machine.runnable().is_empty());
        let (name, first) = (self.name_of(place), self.first().expect("a broker serves"));
        let rename = Effect::Rename { from: layout::held(&name), to: layout::accepted(&name) };
        self.directories[first.0 as usize].disk.apply(rename).is_ok()
    }

    /// `plimsoll repair --in-place --group-offset start`, with these copies. `None`: it has not ended after so many effects.
    pub fn repair(&mut self, dir: CopyId, copies: &[CopyId], mut effects: u64) -> Option<Result<Repair, String>> {
        let entropy = u128::from(self.now().monotonic_ns).to_be_bytes();
        let options = Options { in_place: true, group_offset: Some(GroupOffset::Start), entropy, ..Options::default() };
        let names = copies.iter().map(|copy| self.name_of(*copy)).collect();
        let compacts = Some(self.config.topic_defaults.get(Setting::Compact) > Some(0));
        let healer = Healer::new(names, None, true, entropy, compacts);
        let healed = match copies {
            [] => None,
            _ => match self.run_tool(healer, dir, copies, &mut effects)? {
                Ok(healed) => Some(healed),
                Err(message) => return Some(Err(message)),
            },
        };
        let repairer =
            Repairer::new(healed, options, Decisions { commits_others: Some(false), ..Decisions::default() });
        self.run_tool(repairer, dir, copies, &mut effects)
    }

    /// Runs a tool on a directory, with these copies. `None`: it has used up its `effects`.
    pub fn run_tool<T>(
        &mut self,
        tool: Tool<T>,
        dir: CopyId,
        copies: &[CopyId],
        effects: &mut u64,
    ) -> Option<Result<T, String>> {
        #[cfg(feature = "planted")]
        let _switched = plimsoll_core::planted::switch_on(self.config.planted);
        self.kill(&mut crate::disk::Replay::default());
        // They are only read.
        let mut copies: Vec<SimDisk> = copies.iter().map(|copy| self.content_of(*copy)).collect();
        let ended = driver::run_tool(tool, &mut self.now, 1000, |effect| {
            *effects = effects.checked_sub(1)?;
            Some(match effect {
                Effect::OnCopy { copy, effect } => copies[copy.0 as usize].apply(*effect),
                effect => self.directories[dir.0 as usize].disk.apply(effect),
            })
        });
        assert!(ended.is_some() || *effects == 0, "the tool is stuck");
        ended
    }
}
