//! With `debounce`, a job waits until its key has been quiet, and a later job of the key replaces it (P30).
//!
//! A job's time comes from its frame, so a start decides as the last process did. A replacement is a record of the
//! journal, and needs no force: the later job is durable in the topic, so after a crash it replaces the other again.

use super::Backlog;
use super::windows::{JobKind, Placement, SeenJob};
use crate::format::backlog::BacklogEntry;
use crate::partition::queue::key_rules::Debounce;
use crate::units::Offset;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;

/// The memory for a key with a waiting job (P13).
const KEY_BYTES: u64 = 40;

/// The job of each key that replaces its others.
///
/// Invariant: each of them has an entry, and is not pending.
#[derive(Debug, Default)]
pub(super) struct LatestJobs {
    by_key: BTreeMap<u64, Offset>,
    /// Jobs that have a later one, or may have. A consumer may have them.
    outdated: Vec<Offset>,
}

impl LatestJobs {
    pub(super) fn memory(&self) -> u64 {
        self.by_key.len() as u64 * KEY_BYTES
    }

    pub(super) fn of(&self, key: u64) -> Option<Offset> {
        self.by_key.get(&key).copied()
    }

    /// A job begins to wait. `holder`: the job that holds its key.
    pub(super) fn add(&mut self, key: u64, job: Offset, holder: Option<Offset>) {
        let latest = self.by_key.entry(key).or_insert(job);
        if *latest != job {
            self.outdated.push(job.min(*latest));
            *latest = job.max(*latest);
        }
        self.outdated.extend(holder.filter(|holder| *holder < job));
    }

    /// A job waits no longer.
    pub(super) fn remove(&mut self, key: u64, job: Offset) {
        if self.of(key) == Some(job) {
            self.by_key.remove(&key);
        }
    }

    /// A consumer has given this job back.
    pub(super) fn given_back(&mut self, job: Offset) {
        self.outdated.push(job);
    }
}

impl Backlog {
    /// Takes the jobs that a later one replaces unless a consumer has them, in the order of their offsets.
    #[inline]
    pub(in crate::partition::queue) fn take_outdated(&mut self) -> Vec<Offset> {
        let mut jobs = core::mem::take(&mut self.latest.outdated);
        jobs.retain(|job| self.latest.of(self.key_of(*job)).is_some_and(|latest| *job < latest));
        jobs.sort_unstable();
        jobs.dedup();
        jobs
    }

    #[inline]
    pub(in crate::partition::queue) fn may_have_outdated(&self) -> bool {
        !self.latest.outdated.is_empty()
    }

    /// Gives the latest of these jobs of each key an entry with its time. It replaces the others at once.
    pub(super) fn place_debounced(&self, debounce: Debounce, jobs: &[SeenJob]) -> Placement {
        let mut placement = Placement::default();
        // The entry of each key, and since when the key has waited.
        let mut waiting: BTreeMap<u64, (BacklogEntry, i64)> = BTreeMap::new();
        for &SeenJob { mut entry, kind, accepted_ms } in jobs {
            if entry.key == 0 {
                placement.entries.push(entry);
                continue;
            }
            let earlier = self.latest.of(entry.key);
            // A dead letter is older than any job that waits, though its retry comes later in the topic.
            if kind == JobKind::Retry && (earlier.is_some() || waiting.contains_key(&entry.key)) {
                placement.notes.replaced.insert(entry.offset);
                continue;
            }
            let since_ms = match waiting.get(&entry.key) {
                Some((before, since_ms)) => {
                    placement.notes.replaced.insert(before.offset);
                    *since_ms
                }
                None => *earlier.and_then(|job| self.index.notes().waiting_since.get(&job.0)).unwrap_or(&accepted_ms),
            };
            entry.due_ms = entry.due_ms.max(due_ms(debounce, accepted_ms, since_ms));
            waiting.insert(entry.key, (entry, since_ms));
        }
        for (entry, since_ms) in waiting.into_values() {
            placement.entries.push(entry);
            placement.notes.waiting_since.extend(debounce.max_ms.map(|_| (entry.offset, since_ms)));
        }
        placement.entries.sort_unstable_by_key(|entry| entry.offset);
        placement
    }
}

/// As [`BacklogEntry::due_ms`], for a job whose key has waited since `since_ms`.
fn due_ms(Debounce { quiet_ms, max_ms }: Debounce, accepted_ms: i64, since_ms: i64) -> i64 {
    if quiet_ms == 0 {
        return 0;
    }
    // The time of acceptance is rounded down.
    let quiet_at_ms = accepted_ms.saturating_add_unsigned(quiet_ms + 1);
    let due_ms = max_ms.map_or(quiet_at_ms, |max_ms| quiet_at_ms.min(since_ms.saturating_add_unsigned(max_ms + 1)));
    due_ms.max(0)
}
