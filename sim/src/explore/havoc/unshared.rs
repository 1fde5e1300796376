//! A store that is made again shares its active segments with its old topics, so these get new records too. Their old
//! history does not cover them, and only records of shared history are fetched (P20). Until the store is complete, such
//! a record is as safe as on one disk.

use super::census::Record;
use crate::disk::SimDisk;
use crate::explore::state::World;
use plimsoll_core::engine::effect::CopyId;
use plimsoll_core::engine::format::layout;
use std::collections::{BTreeMap, BTreeSet};

impl World {
    /// The records that a directory has, and that the store has from a later epoch than its own.
    pub(super) fn unshared_records(&mut self) -> BTreeSet<Record> {
        if !self.plan.has_store {
            return BTreeSet::new();
        }
        let store = self.machine.store_id();
        let Some(epoch) = last_epoch(&self.machine.content_of(store)) else { return BTreeSet::new() };
        let firsts = first_offsets_after(self.disk(), epoch);
        if firsts.is_empty() {
            return BTreeSet::new();
        }
        let mut records = &self.records_in(&[store]) & &self.records_in_directories();
        records.retain(|record| firsts.get(&layout::topic(&record.log)).is_some_and(|first| *first <= record.offset));
        records
    }

    pub(super) fn records_in_directories(&mut self) -> BTreeSet<Record> {
        let mut places = self.machine.places();
        places.retain(|place| *place != self.machine.store_id());
        self.records_in(&places)
    }

    fn records_in(&mut self, places: &[CopyId]) -> BTreeSet<Record> {
        self.havoc.as_mut().expect("a round has begun").census.in_places(&self.machine, places, false)
    }
}

/// The words after this one, for each line of the history and its spare that begins with it.
fn history_lines(disk: &SimDisk, kind: &str) -> Vec<Vec<String>> {
    let mut lines = Vec::new();
    for path in [layout::HISTORY, layout::HISTORY_SPARE] {
        for line in String::from_utf8_lossy(&disk.read_file(path).unwrap_or_default()).lines() {
            let mut words = line.split(' ');
            if words.next() == Some(kind) {
                lines.push(words.map(String::from).collect());
            }
        }
    }
    lines
}

fn last_epoch(disk: &SimDisk) -> Option<u64> {
    history_lines(disk, "epoch").iter().filter_map(|words| words.first()?.parse().ok()).max()
}

/// The first offset that a later epoch has given out, by the directories of the logs.
fn first_offsets_after(disk: &SimDisk, epoch: u64) -> BTreeMap<String, u64> {
    let mut firsts = BTreeMap::new();
    for words in history_lines(disk, "log") {
        let [_id, dir, starts @ ..] = &words[..] else { continue };
        for (number, first) in starts.iter().filter_map(|start| start.split_once(':')) {
            if let (Ok(number), Ok(first)) = (number.parse::<u64>(), first.parse())
                && number > epoch
            {
                firsts.entry(dir.clone()).or_insert(first);
            }
        }
    }
    firsts
}
