//! Flips, cuts and removes files in any copy, and works out whether that can be healed.

use super::census::Record;
use super::world::{Flow, World};
use crate::disk::{SimDisk, Vandal};
use crate::promise::broken;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;
use std::collections::BTreeSet;

impl World {
    /// Damages one file or directory. Often it is the same as the last time, in another copy.
    pub(super) fn vandalize(&mut self) -> Flow {
        self.nothing_was_destroyed()?;
        let places = self.machine.places();
        let place = if self.seeded.chance(1, 3) { self.primary } else { self.any(&places) };
        let tree = self.machine.content_of(place).tree();
        let (is_running, wants_segment) = (self.machine.is_running(), self.seeded.chance(1, 3));
        let is_fit = |path: &&String| match &tree[*path] {
            // Nobody but the operator can say that a store without this file is still the broker's.
            _ if layout::is_in(path, layout::DAMAGED) || (self.is_store(place) && path.starts_with("copies")) => false,
            None => !is_running && !wants_segment && layout::is_in(path, layout::TOPICS),
            Some(_) => !wants_segment || path.contains(layout::LOG_SUFFIX),
        };
        let paths: Vec<&String> = tree.keys().filter(is_fit).collect();
        let path = match paths.contains(&&self.last_path) && self.seeded.chance(1, 2) {
            true => self.last_path.clone(),
            false if paths.is_empty() => return Ok(()),
            false => self.any(&paths).clone(),
        };
        let before = self.census.everywhere(&self.machine, false);
        match &tree[&path] {
            Some(content) => self.damage_file(place, &path, content),
            None => {
                self.note(&format!("{}: {path} is removed with everything in it", self.machine.name_of(place)));
                self.machine.remove_tree(place, &path);
            }
        }
        self.tally.damaged += 1;
        let mut gone: BTreeSet<Record> = &before - &self.census.everywhere(&self.machine, false);
        for (file, content) in tree.iter().filter(|(file, _)| layout::is_in(file, &path)) {
            let Some(content) = content else { continue };
            let name = file.replace("~heal", "").replace(layout::TMP, "").replace(layout::TOPICS_NEW, layout::TOPICS);
            let name = name.replace(layout::TOPICS_OLD, layout::TOPICS);
            let was_hit = self.hits.iter().any(|(other, _)| layout::parent(other) == layout::parent(&name));
            // A new file that has been checked replaces a whole one. If it is damaged then, the vandal has got both.
            if name != *file {
                self.in_transit.extend(self.census.in_file(file, content));
            }
            if was_hit || !self.are_all_current {
                gone.extend(self.census.in_file(file, content).into_iter().filter(|it| self.in_transit.contains(it)));
            }
            self.hits.entry(name).or_default().insert(place);
        }
        self.destroyed.extend(self.census.with_carried(gone));
        self.last_path = path;
        Ok(())
    }

    fn damage_file(&mut self, place: CopyId, path: &str, content: &[u8]) {
        // Mostly where it matters: a file can end in zeros, and the watermark has them between its slots.
        let used: Vec<u64> = (0..).zip(content).filter(|(_, byte)| **byte != 0).map(|(at, _)| at).collect();
        let (kind, at) = if used.is_empty() { (0, 0) } else { (self.seeded.below(8), self.any(&used)) };
        // Another digit in the format is what a newer version writes, so that is refused.
        let mask = if path.starts_with(layout::FORMAT) { 0x40 } else { 1 << self.seeded.below(8) };
        let is_store = self.is_store(place);
        self.has_unlinked |=
            kind < 2 && place == self.primary && self.machine.is_running() && path.ends_with(layout::LOG_SUFFIX);
        let what = ["is removed", "is removed", "is cut", "is zeroed", "has a bad sector"].get(kind as usize);
        self.note(&format!("{}: {path} {} ({at})", self.machine.name_of(place), what.unwrap_or(&"has a bit flipped")));
        self.machine.tamper(place, &|disk: &mut SimDisk| {
            let Some(length) = disk.read_file(path).map(|file| file.len() as u64) else { return };
            let mut vandal = Vandal::new(disk);
            match kind {
                0 | 1 => vandal.delete(path),
                _ if at >= length => {}
                2 => vandal.truncate(path, at),
                3 => vandal.zero(path),
                4 => {
                    // The census reads past the device, so it must not find the records either.
                    vandal.zero(path);
                    (!is_store).then(|| vandal.unreadable(path, 0));
                }
                _ => vandal.flip(path, at, mask),
            }
        });
    }

    /// Whether the broker is allowed to refuse: a record is whole nowhere, or no current copy has a small file.
    pub(super) fn is_beyond_healing(&self) -> bool {
        let places = self.machine.places().len();
        let hit = |name: &str| self.hits.get(name).cloned().unwrap_or_default();
        let is_small = |name: &str| {
            layout::is_in(name, layout::TOPICS) && !name.ends_with(layout::LOG_SUFFIX) && !name.ends_with(".index")
        };
        let is_lost = |(name, at): (&String, &BTreeSet<CopyId>)| {
            // Without its id nobody knows to which log the other small files of a copy belong.
            let dir = layout::parent(name).trim_end_matches("/groups");
            let nameless = &hit(&layout::log_toml(dir)) & &hit(&layout::watermark(dir));
            let is_needed = at.contains(&self.primary) || name == layout::HISTORY;
            is_small(name) && ((at | &nameless).len() == places || (is_needed && !self.are_all_current))
        };
        let is_unknown = !hit(layout::COPIES).is_disjoint(&hit("copies.spare"));
        !self.destroyed.is_empty()
            || is_unknown
            || (self.has_unlinked && !self.are_all_current)
            || self.hits.iter().any(is_lost)
    }

    /// Only the vandal may take the last whole copy of a message.
    pub(super) fn nothing_was_destroyed(&self) -> Flow {
        let whole = self.census.with_carried(self.census.everywhere(&self.machine, true));
        match self.ledger.records().find(|record| !whole.contains(record) && !self.destroyed.contains(record)) {
            Some(Record { log, offset, .. }) => {
                Ok(broken("P20", format!("the last whole copy of offset {offset} of topic {log} was destroyed"))?)
            }
            None => Ok(()),
        }
    }
}
