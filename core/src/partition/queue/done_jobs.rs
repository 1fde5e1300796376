//! The latest jobs that a queue has confirmed: when, after how many deliveries, and on which worker.
//! They are not stored.

use crate::api::DoneJob;
use crate::budget::account::Reservation;
use crate::budget::memory::{Memory, MemoryCategory};
use alloc::collections::VecDeque;

/// The most jobs of one queue.
const JOBS_MAX: usize = 1000;
/// Busy queues leave half of the memory for all lists to those with fewer jobs than this.
const JOBS_FEW: usize = 10;
/// The memory for a job beside its worker's name, with the spare room of the list.
const JOB_BYTES: u64 = 2 * size_of::<DoneJob>() as u64;

/// The jobs that a queue has confirmed most recently.
///
/// Invariant: the list has at most [`JOBS_MAX`] jobs, and its memory is counted whenever anybody else can see it.
pub(super) struct DoneJobs {
    /// The oldest first.
    latest: VecDeque<DoneJob>,
    count: u64,
    dropped_results: u64,
    /// The same bytes count as state, and towards the limit of all lists (P13).
    memory: [Reservation; 2],
}

impl DoneJobs {
    pub(super) fn new(memory: &Memory) -> DoneJobs {
        let memory = [memory.part(MemoryCategory::State), memory.part_for_done_jobs()];
        DoneJobs { latest: VecDeque::new(), count: 0, dropped_results: 0, memory }
    }

    /// How many were confirmed since the start.
    pub(super) fn count(&self) -> u64 {
        self.count
    }

    /// How many of those had no room for their results.
    pub(super) fn dropped_results(&self) -> u64 {
        self.dropped_results
    }

    pub(super) fn newest_first(&self) -> impl Iterator<Item = &DoneJob> {
        self.latest.iter().rev()
    }

    /// Adds the jobs of one confirmation. The list is trimmed once, when the result is dropped.
    #[inline]
    pub(super) fn add_batch<'a>(&'a mut self, memory: &'a Memory) -> DoneBatch<'a> {
        DoneBatch { list: self, memory }
    }

    /// Forgets the oldest jobs, if the list has outgrown its memory.
    fn trim(&mut self, memory: &Memory) {
        // A few workers share their names. Otherwise the names can have any length.
        let job_bytes = JOB_BYTES + self.latest.back().map_or(0, |job| job.worker.len() as u64);
        let job_bytes = job_bytes.max(self.memory[0].bytes() / self.latest.len().max(1) as u64);
        let (others, limit) = memory.for_done_jobs();
        let others = others - self.memory[0].bytes();
        let fitting = |limit: u64| (limit.saturating_sub(others) / job_bytes) as usize;
        let kept = fitting(limit / 2).max(fitting(limit).min(JOBS_FEW));
        if kept < self.latest.len() {
            self.latest.drain(..self.latest.len() - kept);
            self.latest.shrink_to(2 * kept);
        }
        debug_assert!(self.latest.len() <= JOBS_MAX, "the list is bounded (P13)");
        let bytes = self.latest.len() as u64 * job_bytes;
        self.memory.iter_mut().for_each(|part| part.set(bytes));
    }

    /// The queue was moved, so its jobs can run again.
    pub(super) fn clear(&mut self) {
        self.latest = VecDeque::new();
        self.memory.iter_mut().for_each(|part| part.set(0));
    }
}

/// See [`DoneJobs::add_batch`].
pub(super) struct DoneBatch<'a> {
    list: &'a mut DoneJobs,
    memory: &'a Memory,
}

impl DoneBatch<'_> {
    #[inline]
    pub(super) fn add(&mut self, job: DoneJob) {
        self.list.count += 1;
        self.list.dropped_results += u64::from(job.is_result_dropped);
        if self.list.latest.len() == JOBS_MAX {
            self.list.latest.pop_front();
        }
        self.list.latest.push_back(job);
    }
}

impl Drop for DoneBatch<'_> {
    #[inline]
    fn drop(&mut self) {
        self.list.trim(self.memory);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p13_all_lists_stay_within_their_share_and_a_late_queue_gets_a_few_places() {
        let memory = Memory::default();
        memory.set_budget(64 << 20);
        let mut lists = alloc::vec::Vec::new();
        for _ in 0..100 {
            let mut list = DoneJobs::new(&memory);
            for offset in 0..1500 {
                list.add_batch(&memory).add(DoneJob {
                    offset,
                    at_ms: 0,
                    deliveries: 1,
                    ran_ms: None,
                    worker: "host:1".into(),
                    is_result_dropped: false,
                });
            }
            assert_eq!((list.count(), list.newest_first().next().map(|job| job.offset)), (1500, Some(1499)));
            lists.push(list);
        }
        assert_eq!((lists[0].latest.len(), lists[99].latest.len()), (JOBS_MAX, JOBS_FEW));
        assert!(memory.used() <= 1 << 20, "{}", memory.used());
    }
}
