//! What a round has damaged, and whether that can be healed.

use super::census::{Census, Record};
use crate::disk::SimDisk;
use crate::history::History;
use crate::stored::image::LogImage;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(crate) struct DamageExtent {
    /// The copies that were behind when a process ended or a file was damaged.
    pub(crate) stale: BTreeSet<CopyId>,
    pub(super) census: Census,
    /// Files that were hit before the store had them. Only the running broker can write them again.
    pub(super) not_in_store: BTreeSet<String>,
    /// The durable messages before the round, each with its log.
    pub(super) owed: Vec<(usize, Record)>,
    /// The number of the first message that was sent in the round.
    pub(super) first_new_message: usize,
    /// Where each file was damaged.
    pub(super) hits: BTreeMap<String, BTreeSet<CopyId>>,
    pub(super) last_path: String,
    /// The folders of segments that a stale copy can't heal: one was removed under the broker, or has values that may
    /// be deleted.
    pub(super) need_current_copy: BTreeSet<String>,
    /// The records whose last whole copy was damaged.
    pub(super) destroyed: BTreeSet<Record>,
    /// The records that were damaged in a file which was about to replace a whole one.
    pub(super) in_transit: BTreeSet<Record>,
}

impl DamageExtent {
    pub(super) fn before(history: &History, primary: &SimDisk, stale: BTreeSet<CopyId>) -> DamageExtent {
        let mut owed = Vec::new();
        for log in history.live_logs() {
            let known = &history.logs[log];
            for (offset, content) in LogImage::read(&known.folder(), primary).messages {
                if offset < known.durable_end(u64::MAX) {
                    owed.push((log, Record { log: known.folder(), offset, content: content.value.into() }));
                }
            }
        }
        DamageExtent { stale, owed, first_new_message: history.messages.len(), ..DamageExtent::default() }
    }

    pub(crate) fn record_end_of_process(&mut self, store: CopyId) {
        for file in std::mem::take(&mut self.not_in_store) {
            self.hits.entry(file).or_default().insert(store);
        }
    }

    pub(super) fn has_stale_copy(&self) -> bool {
        !self.stale.is_empty()
    }

    pub(super) fn places_hit(&self, path: &str) -> BTreeSet<CopyId> {
        self.hits.get(path).cloned().unwrap_or_default()
    }

    fn places_without_history(&self) -> BTreeSet<CopyId> {
        &self.places_hit(layout::HISTORY) & &self.places_hit(layout::HISTORY_SPARE)
    }

    /// Whether the broker may refuse: a record is whole nowhere, or no current copy has a small file.
    pub(super) fn is_beyond_healing(&self, primary: CopyId, places: usize) -> bool {
        let without_history = self.places_without_history();
        let is_in_no_current_copy = |hit: &BTreeSet<CopyId>| (hit | &self.stale).len() == places;
        if !without_history.is_empty() && is_in_no_current_copy(&without_history) {
            return true;
        }
        for (path, hit) in self.hits.iter().filter(|(path, _)| !path.starts_with(layout::HISTORY)) {
            let is_small = !path.ends_with(layout::LOG_SUFFIX) && !path.ends_with(layout::INDEX_SUFFIX);
            if !layout::is_in(path, layout::TOPICS) || !is_small {
                continue;
            }
            // Without its id nobody knows to which log the other small files of a copy belong.
            let dir = layout::parent(path).trim_end_matches("/groups");
            let nameless = &self.places_hit(&layout::log_toml(dir)) & &self.places_hit(&layout::watermark(dir));
            let useless = hit | &nameless;
            if useless.len() == places || (hit.contains(&primary) && is_in_no_current_copy(&useless)) {
                return true;
            }
        }
        for folder in &self.need_current_copy {
            // The log's small files say whether its segments in a copy are of any use.
            let in_log = self.hits.iter().filter(|(path, _)| layout::is_in(path, layout::parent(folder)));
            if !self.stale.is_empty() && is_in_no_current_copy(&in_log.flat_map(|(_, hit)| hit).copied().collect()) {
                return true;
            }
        }
        let has_lost_membership = !self.places_hit(layout::COPIES).is_disjoint(&self.places_hit("copies.spare"));
        has_lost_membership || !self.destroyed.is_empty()
    }

    /// Whether the files are whole that say which copies are current, and what was removed.
    pub(super) fn knows_the_past(&self) -> bool {
        self.places_without_history().is_empty() && !self.hits.keys().any(|path| path.starts_with("copies"))
    }
}
