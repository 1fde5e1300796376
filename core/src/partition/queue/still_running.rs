//! The jobs that a worker still runs, although it has lost their leases (P15).
//!
//! A worker can't stop a thread. If it got such a job again, a job that hangs would take one of its slots with each
//! delivery. So the queue passes these jobs over when that worker asks; other workers get them as usual.
//!
//! A mark begins when the lease ends, and soon runs out unless the worker renews it with `BUSY`. So a job is never
//! withheld from a worker that knows nothing of it. Marks are not stored.

use crate::budget::account::{Account, Reservation};
use crate::effect::ConnectionId;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::{Instant, Offset};

/// How long a worker has to notice that it has lost a lease.
pub(super) const NOTICE_MS: u64 = 5_000;
/// The longest time for which one `BUSY` holds.
pub(super) const BUSY_MS_MAX: u64 = 60_000;
/// The most marks of a queue, and the memory for each (P13).
const MARKS_MAX: usize = 1 << 14;
const MARK_BYTES: u64 = 96;

/// The jobs that workers still run after losing their leases.
///
/// Invariant: no mark ends before `next_end`, which is `None` only if there is no mark.
#[derive(Debug, Default)]
pub(super) struct StillRunning {
    /// By the number of the worker, and the job.
    marks: OrderedMap<(u64, Offset), BusyMark>,
    next_end: Option<Instant>,
    memory: Reservation,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct BusyMark {
    pub(super) until: Instant,
    pub(super) has_timed_out: bool,
    /// The connection that has said `BUSY`. `None`: the queue only supposes it.
    pub(super) told_by: Option<ConnectionId>,
    /// Such jobs hold every slot of the worker.
    pub(super) fills_worker: bool,
}

impl StillRunning {
    pub(super) fn join(&mut self, account: &Account) {
        self.memory.join(account);
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.next_end.is_none()
    }

    #[inline]
    pub(super) fn get(&self, worker: Option<u64>, job: Offset) -> Option<&BusyMark> {
        self.marks.get(&(worker?, job))
    }

    pub(super) fn set(&mut self, worker: u64, job: Offset, mark: BusyMark) {
        if self.marks.len() < MARKS_MAX || self.marks.contains_key(&(worker, job)) {
            self.marks.insert((worker, job), mark);
            self.next_end = Some(self.next_end.map_or(mark.until, |end| end.min(mark.until)));
            self.count_memory();
        }
    }

    pub(super) fn remove(&mut self, worker: u64, job: Offset) {
        self.marks.remove(&(worker, job));
        self.count_memory();
    }

    pub(super) fn next_end(&self) -> Option<Instant> {
        self.next_end
    }

    pub(super) fn forget_ended(&mut self, now: Instant) {
        if self.next_end.is_some_and(|end| end <= now) {
            self.marks.retain(|_, mark| now < mark.until);
            self.next_end = self.marks.values().map(|mark| mark.until).min();
            self.count_memory();
        }
    }

    /// The marks that workers have confirmed.
    pub(super) fn told(&self) -> impl Iterator<Item = (ConnectionId, &BusyMark)> {
        self.marks.values().filter_map(|mark| Some((mark.told_by?, mark)))
    }

    /// How many workers have no slot left.
    pub(super) fn stuck_workers(&self) -> u64 {
        let stuck = self.marks.iter().filter(|(_, mark)| mark.fills_worker).map(|((worker, _), _)| *worker);
        OrderedSet::from_iter(stuck).len() as u64
    }

    fn count_memory(&mut self) {
        debug_assert!(self.next_end.is_some() || self.marks.is_empty(), "every mark ends");
        self.memory.set(self.marks.len() as u64 * MARK_BYTES);
    }
}
