//! Decides which of the jobs that were read get an entry, and which are [parked](super::parking).
//!
//! Each decision has two steps, because it takes effect only if the journal takes its record: one method makes a
//! [`Placement`] and changes nothing, and another one does the books after its entries were added.

use super::Backlog;
use super::parking::{Claim, Parking};
use crate::format::backlog::BacklogEntry;
use crate::format::key_notes::KeyNotes;
use crate::io::Io;
use crate::units::Offset;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;

/// The jobs in a window, if there is much memory, and if there is none.
const WINDOW_MAX: u64 = 2048;
const WINDOW_MIN: u64 = 8;
/// About what a job with an entry takes.
const WAITING_BYTES: u64 = 80;

/// A job that was read from the topic.
#[derive(Clone, Copy)]
pub(in crate::partition::queue) struct SeenJob {
    pub(in crate::partition::queue) entry: BacklogEntry,
    pub(in crate::partition::queue) kind: JobKind,
    /// When the topic has accepted it, in milliseconds since 1970.
    pub(in crate::partition::queue) accepted_ms: i64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::partition::queue) enum JobKind {
    Usual,
    /// It repeats a dead letter.
    Retry,
    /// It is gone or damaged. Its delivery finds that out.
    Unreadable,
    /// It is hidden, for another queue, or was cancelled.
    Foreign,
}

/// The content of one record of the journal, and the jobs that stay parked or become so.
#[derive(Default)]
pub(in crate::partition::queue) struct Placement {
    pub(in crate::partition::queue) entries: Vec<BacklogEntry>,
    pub(in crate::partition::queue) notes: KeyNotes,
    pub(super) without_room: Vec<BacklogEntry>,
}

impl Placement {
    /// Each job gets an entry.
    pub(in crate::partition::queue) fn with_entries(jobs: &[SeenJob]) -> Placement {
        Placement { entries: jobs.iter().map(|job| job.entry).collect(), ..Placement::default() }
    }
}

impl Backlog {
    /// Chooses the size of a window. All together take at most a quarter of the memory that the queue could get.
    pub(in crate::partition::queue) fn size_windows(&mut self, io: &Io, free_bytes: u64) {
        let waiting = self.index.len() - self.index.scheduled();
        let affordable = (free_bytes / WAITING_BYTES).saturating_add(waiting) / 4;
        let window = (affordable / 2 / self.waiting_keys().max(1)).min(affordable.saturating_sub(waiting) / 4);
        self.window = window.clamp(io.scaled(WINDOW_MIN), io.scaled(WINDOW_MAX));
    }

    /// Places the next jobs of the topic.
    pub(in crate::partition::queue) fn place_new(&self, jobs: &[SeenJob]) -> Placement {
        if let Some(debounce) = self.rules.debounce {
            return self.place_debounced(debounce, jobs);
        }
        let waiting = self.index.len() - self.index.scheduled();
        if !self.rules.reads_keys() || (self.parking.is_empty() && waiting + jobs.len() as u64 <= self.window) {
            return Placement::with_entries(jobs);
        }
        // The recount may find an earlier job of any key.
        let waits_for_recount = self.rules.is_ordered && self.parking.uncounted_from().is_some();
        let (mut placement, mut room) = (Placement::default(), BTreeMap::new());
        for &SeenJob { entry, kind, .. } in jobs {
            let is_job = matches!(kind, JobKind::Usual | JobKind::Retry);
            let has_line = entry.key != 0 || self.rules.takes_turns;
            let room_at_first = || if waits_for_recount { 0 } else { self.room_unless_parked(entry.key) };
            if !is_job || !has_line || entry.is_scheduled() || take_room(&mut room, entry.key, room_at_first) {
                placement.entries.push(entry);
            } else {
                placement.notes.parked.insert(entry.offset);
                placement.without_room.push(entry);
            }
        }
        placement
    }

    /// Does the books for [`Backlog::place_new`].
    pub(in crate::partition::queue) fn placed_new(&mut self, placement: &Placement) {
        // Otherwise the recount comes to them.
        if self.parking.uncounted_from().is_none() {
            self.count_parked(placement);
        }
    }

    // ---- the recount ----

    /// The first parked job whose key is not known.
    pub(in crate::partition::queue) fn next_to_recount(&mut self) -> Option<Offset> {
        if self.parking.is_empty() {
            self.parking = Parking::uncounted(self.parked());
        }
        self.parking.uncounted_from()
    }

    /// Whether some keys with parked jobs are not known.
    pub(in crate::partition::queue) fn is_recounting(&self) -> bool {
        self.parking.uncounted_from().is_some()
    }

    /// Places the parked jobs that the recount has read.
    pub(in crate::partition::queue) fn place_recounted(&self, jobs: &[SeenJob]) -> Placement {
        let (mut placement, mut room) = (Placement::default(), BTreeMap::new());
        for &SeenJob { entry, kind, .. } in jobs {
            match kind == JobKind::Unreadable || take_room(&mut room, entry.key, || self.room_unless_parked(entry.key))
            {
                true => placement.entries.push(entry),
                false => placement.without_room.push(entry),
            }
        }
        placement
    }

    /// Does the books for [`Backlog::place_recounted`]. The recount has read all offsets below `next`.
    pub(in crate::partition::queue) fn recounted(&mut self, placement: &Placement, next: Offset) {
        self.count_parked(placement);
        let next = self.parked().from(next.0).next().map(Offset);
        self.parking.recount_from(next);
        if next.is_none() {
            let keys = Vec::from_iter(self.behind_parked.iter().map(|(key, _)| *key));
            self.release_behind_parked(keys);
        }
    }

    // ---- passes ----

    /// The parked job that a pass reads next. `None`: no window is low.
    pub(in crate::partition::queue) fn next_to_refill(&mut self) -> Option<Offset> {
        loop {
            let mut parking = core::mem::take(&mut self.parking);
            let next = parking.next_of_pass(|key| self.is_low(key));
            self.parking = parking;
            match self.counted_job_from(next?) {
                Some(job) => return Some(job),
                None => self.end_pass(true),
            }
        }
    }

    /// A pass reads no further than this, because it can't tell there whose job is the next of its key.
    pub(in crate::partition::queue) fn end_of_counted(&self) -> Offset {
        self.parking.uncounted_from().unwrap_or(Offset(u64::MAX))
    }

    /// Whether the settings have left the pass alone that was under way.
    pub(in crate::partition::queue) fn is_in_pass(&self) -> bool {
        self.parking.is_in_pass()
    }

    /// Places the parked jobs that a pass has read.
    pub(in crate::partition::queue) fn place_refilled(&self, jobs: &[SeenJob]) -> Placement {
        let (mut placement, mut room) = (Placement::default(), BTreeMap::new());
        for &SeenJob { entry, kind, .. } in jobs {
            match self.claim(entry, kind) {
                Claim::Behind => {}
                Claim::Next if !take_room(&mut room, entry.key, || self.room(entry.key)) => {
                    placement.without_room.push(entry);
                }
                Claim::Next | Claim::Stray => placement.entries.push(entry),
            }
        }
        placement
    }

    /// Does the books for [`Backlog::place_refilled`]. The pass has read all offsets below `next`.
    pub(in crate::partition::queue) fn refilled(&mut self, jobs: &[SeenJob], next: Offset) {
        for &SeenJob { entry, kind, .. } in jobs {
            match self.claim(entry, kind) {
                Claim::Next if self.parked().contains(entry.offset) => {
                    self.parking.leave_pass(entry.key, Offset(entry.offset));
                }
                Claim::Next => self.parking.uncount(entry.key),
                Claim::Behind | Claim::Stray => {}
            }
        }
        let is_at_end = self.counted_job_from(next).is_none();
        let goes_on = self.parking.advance_pass(next).is_some_and(|key| self.is_low(key));
        if is_at_end || !goes_on {
            self.end_pass(is_at_end);
        }
        self.release_emptied();
    }

    /// Ends a pass that can't go on. Its key gets none until [`Backlog::check_all_windows`].
    pub(in crate::partition::queue) fn give_up_pass(&mut self) {
        self.parking.end_pass(false);
    }

    pub(in crate::partition::queue) fn check_all_windows(&mut self) {
        for key in Vec::from_iter(self.parking.all_keys()) {
            self.check_window(key);
        }
    }

    /// Asks for a pass if the key has parked jobs, and its window has run low.
    #[inline]
    pub(super) fn check_window(&mut self, key: u64) {
        // Without turns, all ready jobs count as the window of those without a key.
        for key in [key].into_iter().chain(self.turns.is_none().then_some(0)) {
            if self.parking.is_watched(key) && self.is_low(key) {
                self.parking.set_low(key);
            }
        }
    }

    fn end_pass(&mut self, is_at_end: bool) {
        if let Some(key) = self.parking.end_pass(is_at_end) {
            self.check_window(key);
        }
        self.release_emptied();
    }

    fn release_emptied(&mut self) {
        let keys = self.parking.take_emptied();
        self.release_behind_parked(keys);
    }

    fn counted_job_from(&self, offset: Offset) -> Option<Offset> {
        self.parked().from(offset.0).next().map(Offset).filter(|job| *job < self.end_of_counted())
    }

    fn claim(&self, entry: BacklogEntry, kind: JobKind) -> Claim {
        if kind == JobKind::Unreadable { Claim::Stray } else { self.parking.claim(entry.key, Offset(entry.offset)) }
    }

    fn count_parked(&mut self, placement: &Placement) {
        for job in &placement.without_room {
            self.parking.count(job.key, Offset(job.offset));
        }
        for of_key in placement.without_room.chunk_by(|one, next| one.key == next.key) {
            self.check_window(of_key[0].key);
        }
        self.count_memory();
    }

    fn is_low(&self, key: u64) -> bool {
        self.waiting_of(key) <= self.window / 2
    }

    fn room(&self, key: u64) -> u64 {
        // Each job of a debounced key replaces the one before.
        if self.rules.debounce.is_some() { u64::MAX } else { self.window.saturating_sub(self.waiting_of(key)) }
    }

    fn room_unless_parked(&self, key: u64) -> u64 {
        if self.parking.jobs_of(key) > 0 { 0 } else { self.room(key) }
    }
}

/// Takes a place in the window of a key. `room` has what is left for the keys that this placement has met.
fn take_room(room: &mut BTreeMap<u64, u64>, key: u64, at_first: impl FnOnce() -> u64) -> bool {
    let left = room.entry(key).or_insert_with(at_first);
    let has_room = *left > 0;
    *left -= u64::from(has_room);
    has_room
}
