//! Keeps the backlog small when a key has very many jobs (P13, P29).
//!
//! Only the next jobs of a key have entries: its **window**. Its later jobs are **parked**: the journal has one bit for
//! each, and only the topic has their keys. When a window runs low, a **pass** reads the topic from that key's first
//! parked job on, and fills the windows of all keys whose next jobs it meets.
//!
//! Which keys have parked jobs, and from where, is not stored. After a start a **recount** reads all parked jobs once.
//!
//! This file only keeps the books. `refill.rs` reads.

use crate::format::offset_set::OffsetSet;
use crate::units::Offset;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;

/// The memory for a key with parked jobs (P13).
const KEY_BYTES: u64 = 128;
/// A pass ends after so many offsets, or so many for each key, so that it does not starve keys elsewhere in the log.
/// Its end costs a step for each key.
const PASS_OFFSETS_MIN: u64 = 16 << 10;
const PASS_OFFSETS_OF_KEY: u64 = 8;

/// The keys that have parked jobs.
///
/// Invariant: each parked job below `uncounted_from` is counted for its key, and is not below that key's `from`.
#[derive(Debug, Default)]
pub(super) struct Parking {
    keys: BTreeMap<u64, ParkedKey>,
    by_from: BTreeSet<(Offset, u64)>,
    /// The keys whose windows have run low, in the order in which they get a pass.
    low: VecDeque<u64>,
    pass: Option<Pass>,
    /// The keys of the parked jobs from here on are not known.
    uncounted_from: Option<Offset>,
    /// The keys that have lost their last parked job since the backlog has asked.
    emptied: Vec<u64>,
}

#[derive(Debug)]
struct ParkedKey {
    from: Offset,
    /// It can be too high: nobody knows the key of a parked job that is cancelled or removed.
    jobs: u64,
    is_low: bool,
    /// The current pass has left out the job at `from`, so it must leave out the later ones too.
    has_left_pass: bool,
}

#[derive(Clone, Copy, Debug)]
struct Pass {
    /// The key for which it was begun.
    key: u64,
    start: Offset,
    next: Offset,
}

/// What a pass may do with a parked job that it has read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Claim {
    /// It is the next parked job of its key.
    Next,
    /// Earlier jobs of its key stay parked.
    Behind,
    /// No key counts it, as when it could not be read before.
    Stray,
}

impl Parking {
    /// The state in which none of these jobs is counted.
    pub(super) fn uncounted(parked: &OffsetSet) -> Parking {
        Parking { uncounted_from: parked.first().map(Offset), ..Parking::default() }
    }

    pub(super) fn memory(&self) -> u64 {
        self.keys.len() as u64 * KEY_BYTES
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.uncounted_from.is_none()
    }

    pub(super) fn all_keys(&self) -> impl Iterator<Item = u64> {
        self.keys.keys().copied()
    }

    pub(super) fn jobs_of(&self, key: u64) -> u64 {
        self.keys.get(&key).map_or(0, |parked| parked.jobs)
    }

    pub(super) fn uncounted_from(&self) -> Option<Offset> {
        self.uncounted_from
    }

    /// Whether a job of this key may be parked below this offset.
    pub(super) fn may_have_before(&self, key: u64, offset: Offset) -> bool {
        let first = self.keys.get(&key).map(|parked| parked.from).or(self.uncounted_from);
        first.is_some_and(|first| first < offset)
    }

    pub(super) fn take_emptied(&mut self) -> Vec<u64> {
        core::mem::take(&mut self.emptied)
    }

    /// Counts a parked job. Those of a key come in the order of their offsets.
    pub(super) fn count(&mut self, key: u64, offset: Offset) {
        let parked = self.keys.entry(key).or_insert_with(|| {
            self.by_from.insert((offset, key));
            ParkedKey { from: offset, jobs: 0, is_low: false, has_left_pass: false }
        });
        parked.jobs += 1;
    }

    /// The recount goes on at this parked job. `None`: it has ended.
    pub(super) fn recount_from(&mut self, next: Option<Offset>) {
        self.uncounted_from = next;
    }

    /// Whether the key has parked jobs, and does not wait for a pass yet.
    #[inline]
    pub(super) fn is_watched(&self, key: u64) -> bool {
        self.keys.get(&key).is_some_and(|parked| !parked.is_low)
    }

    pub(super) fn set_low(&mut self, key: u64) {
        if let Some(parked) = self.keys.get_mut(&key).filter(|parked| !parked.is_low) {
            parked.is_low = true;
            self.low.push_back(key);
        }
    }

    // ---- passes ----

    /// Where the current pass reads next. If there is none, begins one for the next key that `is_still_low`.
    pub(super) fn next_of_pass(&mut self, is_still_low: impl Fn(u64) -> bool) -> Option<Offset> {
        while self.pass.is_none() {
            let key = self.low.pop_front()?;
            let Some(parked) = self.keys.get_mut(&key) else { continue };
            parked.is_low = false;
            if is_still_low(key) {
                self.pass = Some(Pass { key, start: parked.from, next: parked.from });
            }
        }
        self.pass.map(|pass| pass.next)
    }

    pub(super) fn is_in_pass(&self) -> bool {
        self.pass.is_some()
    }

    pub(super) fn claim(&self, key: u64, offset: Offset) -> Claim {
        let start = self.pass.expect("a pass has read it").start;
        match self.keys.get(&key).filter(|parked| parked.from <= offset) {
            Some(parked) if parked.from < start || parked.has_left_pass => Claim::Behind,
            Some(_) => Claim::Next,
            None => Claim::Stray,
        }
    }

    /// The next parked job of this key has got an entry.
    pub(super) fn uncount(&mut self, key: u64) {
        let parked = self.keys.get_mut(&key).expect("it has claimed the job");
        parked.jobs -= 1;
        if parked.jobs == 0 {
            self.forget(key);
        }
    }

    /// The window of this key has no room for its next parked job.
    pub(super) fn leave_pass(&mut self, key: u64, next_job: Offset) {
        self.move_from(key, next_job);
        self.keys.get_mut(&key).expect("it has claimed the job").has_left_pass = true;
    }

    /// The pass has seen all parked jobs below `next`. Returns its key, unless it has got far enough.
    pub(super) fn advance_pass(&mut self, next: Offset) -> Option<u64> {
        let pass = self.pass.as_mut()?;
        pass.next = next;
        let offsets_max = PASS_OFFSETS_MIN.max(PASS_OFFSETS_OF_KEY * self.keys.len() as u64);
        let takes_part = self.keys.get(&pass.key).is_some_and(|parked| !parked.has_left_pass);
        (takes_part && next.above(pass.start) < offsets_max).then_some(pass.key)
    }

    /// Ends the pass, and returns its key. `is_at_end`: no counted job is parked from where it stands.
    pub(super) fn end_pass(&mut self, is_at_end: bool) -> Option<u64> {
        let Pass { key: own, start, next } = self.pass.take()?;
        for (_, key) in Vec::from_iter(self.by_from.range((start, 0)..=(next, u64::MAX)).copied()) {
            let parked = self.keys.get_mut(&key).expect("both have the same keys");
            match core::mem::take(&mut parked.has_left_pass) {
                true => {}
                false if is_at_end => self.forget(key),
                false => self.move_from(key, next),
            }
        }
        Some(own)
    }

    fn move_from(&mut self, key: u64, from: Offset) {
        let parked = self.keys.get_mut(&key).expect("it has parked jobs");
        self.by_from.remove(&(core::mem::replace(&mut parked.from, from), key));
        self.by_from.insert((from, key));
    }

    fn forget(&mut self, key: u64) {
        let parked = self.keys.remove(&key).expect("it had parked jobs");
        self.by_from.remove(&(parked.from, key));
        self.emptied.push(key);
    }
}
