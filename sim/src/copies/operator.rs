//! What a person does on a [`Machine`] beside the broker: repairs, accepts copies, and meddles with files.

use super::machine::Machine;
use crate::disk::SimDisk;
use plimsoll_core::effect::{CopyId, Effect, EffectId};
use plimsoll_core::event::Event;
use plimsoll_core::format::layout;
use plimsoll_core::recovery::Tool;
use plimsoll_core::recovery::repair::{GroupOffset, Healer, Options, Repair, Repairer};
use std::collections::VecDeque;

/// No process gets this far with its numbers.
const BY_HAND: EffectId = EffectId(u64::MAX);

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
                by_hand(disk, if content.is_some() { Effect::Remove { path } } else { Effect::RemoveDir { path } });
            }
            by_hand(disk, Effect::ForceDir { dir: layout::parent(dir).into() });
        });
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
        by_hand(&mut self.directories[first.0 as usize].disk, rename)
    }

    /// `plimsoll repair --in-place --group-offset start`, with these copies. `None`: it has not ended after so many effects.
    pub fn repair(&mut self, dir: CopyId, copies: &[CopyId], mut effects: u64) -> Option<Result<Repair, String>> {
        let entropy = u128::from(self.now().monotonic_ns).to_be_bytes();
        let options = Options { in_place: true, group_offset: Some(GroupOffset::Start), entropy, ..Options::default() };
        let names = copies.iter().map(|copy| self.name_of(*copy)).collect();
        let repairer = match copies {
            [] => Repairer::new(options),
            _ => match self.run_tool(Healer::new(names, None, true, entropy), dir, copies, &mut effects)? {
                Ok(healed) => Repairer::after(healed, options),
                Err(sentence) => return Some(Err(sentence)),
            },
        };
        self.run_tool(repairer, dir, copies, &mut effects)
    }

    fn run_tool<T>(
        &mut self,
        mut tool: Tool<T>,
        dir: CopyId,
        copies: &[CopyId],
        effects: &mut u64,
    ) -> Option<Result<T, String>> {
        #[cfg(feature = "planted")]
        let _switched = plimsoll_core::planted::switch_on(self.config.planted);
        self.kill(&mut crate::disk::Replay::default());
        // They are only read.
        let mut copies: Vec<SimDisk> = copies.iter().map(|copy| self.content_of(*copy)).collect();
        let mut events = VecDeque::from([Event::Start]);
        loop {
            let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
            self.pass(1000);
            if let Some(ended) = tool.handle(self.now(), events.pop_front().expect("it waits for one"), &mut emitted) {
                return Some(ended);
            }
            for (id, effect) in emitted {
                let (disk, effect) = match effect {
                    Effect::Report(_) => continue,
                    Effect::OnCopy { copy, effect } => (&mut copies[copy.0 as usize], *effect),
                    effect => (&mut self.directories[dir.0 as usize].disk, effect),
                };
                *effects = effects.checked_sub(1)?;
                disk.submit(id, effect);
                events.push_back(Event::Completed { id, result: disk.execute(id, None) });
            }
        }
    }
}

/// Returns whether it has worked.
fn by_hand(disk: &mut SimDisk, effect: Effect) -> bool {
    disk.submit(BY_HAND, effect);
    disk.execute(BY_HAND, None).is_ok()
}
