//! The publishes with a text as their id that one log remembers (P16).
//!
//! - The latest ones are in the *window*, which `dedup-texts` and `dedup-age` limit.
//! - One that leaves the window is *kept* while its job may be unfinished. The log knows only where such jobs begin,
//!   so its partition looks at the kept ones, and frees those that are finished. Only the memory budget limits them
//!   (`forget.rs`).
//! - A *free* id stops no publish. Its entry stays in the window, so that its job can still be looked up.

use super::dedup::{Id, StoredPublish};
use alloc::collections::{BTreeMap, VecDeque};
use core::ops::Range;

/// The publishes with a text id that one log remembers.
#[derive(Debug, Default)]
pub(crate) struct TextIds {
    /// The latest publish of each id.
    entries: BTreeMap<Id, TextIdEntry>,
    /// Offsets and ids, in order. An id that was stored again is in here twice.
    window: VecDeque<(u64, Id)>,
    /// By their offsets, which are below those of the window.
    kept: BTreeMap<u64, Id>,
    /// All jobs below this offset are finished. `None`: the log has no work queue.
    pub(crate) first_unfinished: Option<u64>,
    /// Where [`TextIds::free_finished`] continues.
    next_to_check: u64,
}

#[derive(Clone, Copy, Debug)]
struct TextIdEntry {
    publish: StoredPublish,
    is_free: bool,
}

impl TextIds {
    /// How many ids are remembered.
    pub(super) fn len(&self) -> u64 {
        self.entries.len() as u64
    }

    /// How many entries take memory.
    pub(super) fn slots(&self) -> u64 {
        (self.window.len() + self.kept.len()) as u64
    }

    /// The publish that uses this id. Those from before `oldest_ms` are outside the window.
    pub(super) fn used(&self, id: Id, oldest_ms: i64) -> Option<StoredPublish> {
        let entry = self.entries.get(&id).filter(|entry| !entry.is_free)?;
        (self.is_in_window(entry, oldest_ms) || self.may_be_unfinished(entry)).then_some(entry.publish)
    }

    /// The same, or the publish that has used it last if that is in the window.
    pub(super) fn latest(&self, id: Id, oldest_ms: i64) -> Option<StoredPublish> {
        let in_window = self.entries.get(&id).filter(|entry| self.is_in_window(entry, oldest_ms));
        in_window.map(|entry| entry.publish).or_else(|| self.used(id, oldest_ms))
    }

    /// The publish that uses this id only because its job may be unfinished.
    pub(super) fn used_beyond_window(&self, id: Id, oldest_ms: i64) -> Option<StoredPublish> {
        self.entries.get(&id).filter(|entry| !self.is_in_window(entry, oldest_ms))?;
        self.used(id, oldest_ms)
    }

    /// The publishes that have one of these offsets and are not free, in order.
    pub(super) fn within(&self, offsets: Range<u64>) -> impl Iterator<Item = (Id, StoredPublish)> {
        // A batch can begin before the range.
        let kept_from = self.kept.range(..=offsets.start).next_back().map_or(offsets.start, |(offset, _)| *offset);
        let window_from = self.window.partition_point(|(offset, _)| *offset <= offsets.start).saturating_sub(1);
        let kept = self.kept.range(kept_from..).map(|(offset, id)| (*offset, *id));
        let slots = kept.chain(self.window.range(window_from..).copied());
        slots.take_while(move |(offset, _)| *offset < offsets.end).filter_map(move |slot| {
            let entry = self.entry_of(slot).filter(|entry| !entry.is_free)?;
            (entry.publish.offsets().end > offsets.start).then_some((slot.1, entry.publish))
        })
    }

    /// Whether one more publish takes more memory, if the window has room for `max`.
    pub(super) fn grows(&self, max: u64) -> bool {
        let oldest = self.window.front().and_then(|slot| self.entry_of(*slot));
        (self.window.len() as u64) < max || oldest.is_some_and(|oldest| self.may_be_unfinished(oldest))
    }

    /// When the oldest publish was accepted. A slot whose id was stored again counts as the oldest.
    pub(super) fn oldest_ms(&self) -> Option<i64> {
        let kept = self.kept.first_key_value().map(|(offset, id)| (*offset, *id));
        let slot = kept.or(self.window.front().copied())?;
        Some(self.entry_of(slot).map_or(i64::MIN, |entry| entry.publish.time_ms))
    }

    /// Publishes must be added in the order of their offsets.
    pub(super) fn add(&mut self, id: Id, publish: StoredPublish, window_max: u64) {
        if let Some(earlier) = self.entries.insert(id, TextIdEntry { publish, is_free: false }) {
            self.kept.remove(&earlier.publish.offset);
        }
        self.window.push_back((publish.offset, id));
        while self.window.len() as u64 > window_max {
            self.leave_window(window_max > 0);
        }
    }

    /// From now on a publish with this id is stored as a new one.
    pub(super) fn free(&mut self, id: Id) {
        let Some(entry) = self.entries.get_mut(&id) else { return };
        entry.is_free = true;
        if self.kept.remove(&entry.publish.offset).is_some() {
            self.entries.remove(&id);
        }
    }

    /// Looks at the next `count` kept publishes, and frees those whose jobs are finished.
    pub(super) fn free_finished(&mut self, count: usize, is_unfinished: impl Fn(Range<u64>) -> bool) {
        for _ in 0..count.min(self.kept.len()) {
            let next = self.kept.range(self.next_to_check..).next().or(self.kept.first_key_value());
            let Some((&offset, &id)) = next else { return };
            self.next_to_check = offset + 1;
            if !is_unfinished(self.entries[&id].publish.offsets()) {
                self.free(id);
            }
        }
    }

    /// Gives memory back: the window may have become smaller, and its publishes older.
    pub(super) fn shrink(&mut self, window_max: u64, oldest_ms: i64) {
        while let Some(slot) = self.window.front() {
            let is_young = self.entry_of(*slot).is_some_and(|entry| entry.publish.time_ms >= oldest_ms);
            if is_young && self.window.len() as u64 <= window_max {
                break;
            }
            self.leave_window(true);
        }
        self.window.shrink_to_fit();
        while let Some((_, &id)) = self.kept.first_key_value()
            && (window_max == 0 || !self.may_be_unfinished(&self.entries[&id]))
        {
            self.free(id);
        }
    }

    /// Forgets the publish of [`TextIds::oldest_ms`], even if its job is unfinished.
    pub(super) fn forget_oldest(&mut self) {
        match self.kept.first_key_value() {
            Some((_, &id)) => self.free(id),
            None => self.leave_window(false),
        }
        if self.window.len() < self.window.capacity() / 4 {
            self.window.shrink_to_fit();
        }
    }

    /// Takes the oldest publish out of the window.
    fn leave_window(&mut self, may_be_kept: bool) {
        let Some((offset, id)) = self.window.pop_front() else { return };
        let Some(entry) = self.entry_of((offset, id)) else { return };
        if may_be_kept && self.may_be_unfinished(entry) {
            self.kept.insert(offset, id);
        } else {
            self.entries.remove(&id);
        }
    }

    /// `None`: its id was stored again later.
    fn entry_of(&self, (offset, id): (u64, Id)) -> Option<&TextIdEntry> {
        self.entries.get(&id).filter(|entry| entry.publish.offset == offset)
    }

    fn is_in_window(&self, entry: &TextIdEntry, oldest_ms: i64) -> bool {
        let StoredPublish { offset, time_ms, .. } = entry.publish;
        time_ms >= oldest_ms && self.window.front().is_some_and(|(first, _)| *first <= offset)
    }

    fn may_be_unfinished(&self, entry: &TextIdEntry) -> bool {
        !entry.is_free && self.first_unfinished.is_some_and(|first| first < entry.publish.offsets().end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::vec::Vec;

    /// The id of each job is its offset. The window has room for two.
    fn with_jobs(count: u64) -> TextIds {
        let mut ids = TextIds { first_unfinished: Some(0), ..TextIds::default() };
        for offset in 0..count {
            ids.add((offset, 0), StoredPublish { offset, count: 1, time_ms: 0, fingerprint: None }, 2);
        }
        ids
    }

    fn used(ids: &TextIds) -> Vec<u64> {
        (0..100).filter(|offset| ids.used((*offset, 0), 0).is_some()).collect()
    }

    #[test]
    fn p13_one_unfinished_job_keeps_only_its_own_id() {
        let mut ids = with_jobs(100);
        assert!(ids.grows(2) && used(&ids).len() == 100);
        for _ in 0..10 {
            ids.free_finished(10, |jobs| jobs.contains(&0));
        }
        assert_eq!((used(&ids), ids.slots(), ids.len()), (Vec::from([0, 98, 99]), 3, 3));
        ids.first_unfinished = Some(100);
        ids.shrink(2, 1);
        assert_eq!((ids.slots(), ids.len()), (0, 0));
    }

    #[test]
    fn p13_when_memory_is_short_even_the_id_of_an_unfinished_job_goes() {
        let mut ids = with_jobs(3);
        for left in [&[1, 2][..], &[2], &[]] {
            ids.forget_oldest();
            assert_eq!(used(&ids), left);
        }
    }
}
