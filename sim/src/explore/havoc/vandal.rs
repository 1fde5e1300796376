//! Flips, cuts and removes files in any copy, and notes what that has destroyed.

use super::census::Record;
use crate::check::removal;
use crate::disk::{SimDisk, Tree, Vandal};
use crate::excuse::Excuse;
use crate::explore::state::{Flow, World, fail};
use crate::feature::Hazard;
use crate::paths;
use crate::stored::{Layer, StoredLog};
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::copies_file::Membership;
use plimsoll_core::format::layout;
use plimsoll_core::settings::Setting;
use std::collections::BTreeSet;

impl World {
    /// Damages one file or directory. Often it is the same as the last time, in another copy.
    pub(super) fn hit_a_file(&mut self) -> Flow {
        self.nothing_was_destroyed()?;
        let copies = self.other_places();
        let is_in_copy = self.dice.percent("in a copy", 45);
        let place = if is_in_copy { copies[self.dice.below("copy", copies.len())] } else { self.primary() };
        let tree = self.machine.content_of(place).tree();
        let Some(path) = self.draw_path(place, &tree) else { return Ok(()) };
        let before = self.intact_records(false);
        if let Some(content) = &tree[&path] {
            self.damage_file(place, &path, content);
        } else {
            self.strike(Hazard::Damage, format_args!("{}: all of {path} is removed", self.machine.name_of(place)));
            self.machine.remove_tree(place, &path);
            self.history.damage.add(place, &path);
        }
        self.history.count("files damaged");
        let mut gone = &before - &self.intact_records(false);
        for (file, content) in tree.iter().filter(|(file, _)| layout::is_in(file, &path)) {
            // A start writes this file anew when it fetches a missing commit log.
            let commit_log = layout::topic(layout::COMMIT_LOG);
            let is_derived = !is_in_copy && path == commit_log && *file == layout::log_toml(&commit_log);
            if let Some(content) = content.as_ref().filter(|_| !is_derived) {
                gone.extend(self.record_hit(place, file, content));
            }
        }
        let extent = self.extent();
        extent.destroyed.extend(extent.census.with_carried(gone));
        extent.last_path = path;
        self.give_up_what_looks_torn();
        Ok(())
    }

    fn draw_path(&mut self, place: CopyId, tree: &Tree) -> Option<String> {
        let (last, mut paths) = (self.extent().last_path.clone(), vec![("none", 0)]);
        for (path, content) in tree {
            // Only the operator can say that a store without these files is still the broker's.
            let is_claim = place == self.machine.store_id() && path.starts_with("copies");
            let may_vanish = !self.machine.is_running() && layout::is_in(path, layout::TOPICS);
            if layout::is_in(path, layout::DAMAGED) || is_claim || (content.is_none() && !may_vanish) {
                continue;
            }
            let weight = match path {
                _ if *path == last => 4 * tree.len() as u32,
                _ if path.starts_with("topics/default") || path.ends_with(layout::INDEX_SUFFIX) => 1,
                _ if path.contains(layout::LOG_SUFFIX) || path.contains("/groups/") => 8,
                _ => 3,
            };
            paths.push((path, weight));
        }
        Some(self.dice.weighted("file", &paths)).filter(|path| *path != "none").map(String::from)
    }

    fn damage_file(&mut self, place: CopyId, path: &str, content: &[u8]) {
        // A file can end in zeros, and the watermark has them between its slots.
        let used: Vec<u64> = (0..).zip(content).filter(|(_, byte)| **byte != 0).map(|(at, _)| at).collect();
        let deeds =
            [("is removed", 2), ("has a flipped bit", 3), ("is cut", 1), ("is zeroed", 1), ("is unreadable", 1)];
        let deed = if used.is_empty() { "is removed" } else { self.dice.weighted("deed", &deeds) };
        let at = used.get(used.len() * self.dice.below("percent into it", 100) / 100).copied().unwrap_or(0);
        let mask = if path.starts_with(layout::FORMAT) {
            self.dice.pick("mask", &[0x40, 1, 2])
        } else {
            1 << self.dice.below("bit", 8)
        };
        let is_in_use = place == self.primary() && self.machine.is_running() && path.ends_with(layout::LOG_SUFFIX);
        if deed == "is removed" && is_in_use {
            self.extent().need_current_copy.insert(layout::parent(path).into());
        }
        self.process.has_lost_file |=
            deed == "is removed" && place == self.primary() && is_being_written(self.machine.disk(place), path);
        self.strike(Hazard::Damage, format_args!("{}: {path} {deed} ({at})", self.machine.name_of(place)));
        let has_sectors = place != self.machine.store_id() && !is_only_in_page_cache(self.machine.disk(place), path);
        self.machine.tamper(place, &|disk: &mut SimDisk| {
            let Some(length) = disk.read_file(path).map(|file| file.len() as u64) else { return };
            let mut vandal = Vandal::new(disk);
            match deed {
                "is removed" => vandal.delete(path),
                _ if at >= length => {}
                "has a flipped bit" => vandal.flip(path, at, mask),
                "is cut" => vandal.truncate(path, at),
                "is unreadable" if has_sectors => {
                    // The census reads past the device, and must not find the records either.
                    vandal.zero(path);
                    vandal.unreadable(path, 0);
                }
                _ => vandal.zero(path),
            }
        });
    }

    /// Returns the records that are still whole, but only in a file that a damaged one is about to replace.
    fn record_hit(&mut self, place: CopyId, file: &str, content: &[u8]) -> Vec<Record> {
        let mut name = file.replace("~heal", "").replace(layout::TMP, "");
        for other in [layout::TOPICS_NEW, layout::TOPICS_OLD] {
            name = name.replace(other, layout::TOPICS);
        }
        if self.history.is_producers_file(&name) {
            self.history.record_healed_producers();
            // A store gets a new file up to a second later, and can't give it before.
            let store = self.machine.store_id();
            if self.plan.has_store && name == file && self.machine.content_of(store).read_file(file).is_none() {
                self.extent().not_in_store.insert(name.clone());
                if !self.machine.is_running() {
                    self.extent().record_end_of_process(store);
                }
            }
        }
        let is_compacted =
            name.ends_with(layout::LOG_SUFFIX) && self.is_compacted(layout::parent(layout::parent(&name)));
        self.history.damage.add(place, &name);
        let extent = self.extent();
        if is_compacted {
            extent.need_current_copy.insert(layout::parent(&name).into());
        }
        let mut records = extent.census.in_file(file, content);
        if name != file {
            extent.in_transit.extend(records.clone());
        }
        let was_hit = extent.hits.keys().any(|other| layout::parent(other) == layout::parent(&name));
        records.retain(|record| (was_hit || extent.has_stale_copy()) && extent.in_transit.contains(record));
        extent.hits.entry(name).or_default().insert(place);
        records
    }

    fn is_compacted(&self, dir: &str) -> bool {
        match self.history.logs.iter().position(|log| log.dir() == dir) {
            Some(log) => self.history.outdates_copies(log),
            None if dir == layout::topic(layout::DEFAULT_TOPIC) => {
                self.machine.config.topic_defaults.get(Setting::Compact).is_some()
            }
            None => layout::HIDDEN_LOGS.iter().chain([&layout::KAFKA_COMMITS]).any(|name| layout::topic(name) == dir),
        }
    }

    /// Notes whether a copy is behind now: it is of an earlier epoch or run, or the broker does not count it yet.
    pub(super) fn look_for_stale_copies(&mut self) {
        let (epochs, run) = progress_of(self.disk());
        for copy in self.other_places() {
            let is_uncounted =
                self.process.ready.is_some() && !self.process.counted.contains(&self.machine.name_of(copy));
            let content = self.machine.content_of(copy);
            let (its_epochs, its_run) = progress_of(&content);
            // The news that another copy was lost may not have reached it.
            let lacks_news = last_epoch(&content) != last_epoch(self.disk());
            if is_uncounted || lacks_news || its_epochs < epochs || (its_run.is_some() && its_run < run) {
                self.extent().stale.insert(copy);
            }
        }
        // Without a ballast, a start on a full disk gives up the spare.
        if self.disk().read_file(layout::HISTORY_SPARE).is_none() {
            let primary = self.primary();
            self.extent().hits.entry(layout::HISTORY_SPARE.into()).or_default().insert(primary);
        }
    }

    /// A copy that is behind can have the last whole copy of a record in its page cache alone.
    pub(super) fn lose_power_among_damage(&mut self) {
        let may_lose = self.extent().has_stale_copy() && !self.extent().hits.is_empty();
        let before = if may_lose { self.intact_records(false) } else { BTreeSet::new() };
        self.crash(Hazard::PowerLoss);
        let after = self.intact_records(true);
        let extent = self.extent();
        extent.destroyed.extend(&extent.census.with_carried(before) - &extent.census.with_carried(after));
        self.give_up_what_looks_torn();
    }

    /// `with_kept`: also those in files that were put aside.
    pub(super) fn intact_records(&mut self, with_kept: bool) -> BTreeSet<Record> {
        self.havoc.as_mut().expect("a round has begun").census.everywhere(&self.machine, with_kept)
    }

    /// Only damage, retention and compaction may take the last whole copy of a message.
    pub(super) fn nothing_was_destroyed(&mut self) -> Flow {
        let intact = self.intact_records(true);
        let intact = self.extent().census.with_carried(intact);
        for (log, record) in self.extent().owed.clone() {
            let excuse = Excuse::DestroyedRecord.when(self.extent().destroyed.contains(&record));
            if self.history.excuses.must_check("P20", excuse)
                && !intact.contains(&record)
                && self.is_still_owed(log, &record)
            {
                let Record { log, offset, .. } = record;
                return fail(
                    "P20",
                    format!("the broker has destroyed the last whole copy of offset {offset} of {log}"),
                );
            }
        }
        Ok(())
    }

    pub(super) fn is_still_owed(&mut self, log: usize, record: &Record) -> bool {
        let primary = self.primary();
        !self.extent().destroyed.contains(record)
            && removal::may_be_gone(&mut self.history, log, record.offset, self.machine.disk(primary)).is_err()
    }
}

/// Whether this is a segment with nothing durable, in its file or in the commit log. No scrub reads such a segment, and
/// writing it back would replace a bad sector.
fn is_only_in_page_cache(disk: &SimDisk, path: &str) -> bool {
    let Some((_, base)) = paths::segment(path) else { return false };
    let Some(folder) = layout::parent(layout::parent(path)).strip_prefix("topics/") else { return false };
    let is_blank = disk.forced_file(path, 0, 512).is_none_or(|bytes| bytes.iter().all(|byte| *byte == 0));
    is_blank && StoredLog::new(Layer::Platter, folder).end(disk, base + 1) <= base
}

/// How many epochs the history of a directory has, and the last run that it has begun.
fn progress_of(disk: &SimDisk) -> (Option<usize>, Option<u64>) {
    let count = |path| disk.read_file(path).map(|file| String::from_utf8_lossy(&file).matches("\nepoch ").count());
    let epochs = count(layout::HISTORY).max(count(layout::HISTORY_SPARE));
    let membership = disk.read_file(layout::COPIES).and_then(|file| Membership::parse(&file).ok());
    (epochs, membership.map(|it| if it.begun > 0 { it.begun } else { it.run }))
}

fn last_epoch(disk: &SimDisk) -> Option<String> {
    let file = disk.read_file(layout::HISTORY).or_else(|| disk.read_file(layout::HISTORY_SPARE))?;
    String::from_utf8_lossy(&file).lines().rfind(|line| line.starts_with("epoch ")).map(String::from)
}

/// Whether a file is one that changes in place, or one that is about to get its name.
fn is_being_written(disk: &SimDisk, path: &str) -> bool {
    let is_later_segment = |other: &String| {
        other.ends_with(layout::LOG_SUFFIX) && layout::parent(other) == layout::parent(path) && other.as_str() > path
    };
    let is_active_segment = path.ends_with(layout::LOG_SUFFIX) && !disk.tree().keys().any(is_later_segment);
    is_active_segment || path.ends_with("/watermark") || path.ends_with(layout::TMP)
}
