//! The jobs that the slots of a worker run, so that a job which hangs holds only one of them.

use crate::history::Fingerprint;
use std::collections::HashSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

/// A partition and a message. After a failover another job can have the same offset.
pub(super) type JobKey = (u32, Fingerprint);

#[derive(Default)]
pub(super) struct Runs {
    jobs: Mutex<HashSet<JobKey>>,
    hung: AtomicUsize,
}

/// A job whose handler runs, until this is dropped.
pub(super) struct Run<'a> {
    runs: &'a Runs,
    job: JobKey,
}

/// A run that goes on without a lease, until this is dropped.
pub(super) struct HungRun<'a> {
    runs: &'a Runs,
    /// How many there were with this one.
    pub(super) number: usize,
}

impl Runs {
    /// `None`: another slot still runs this job.
    pub(super) fn begin(&self, job: JobKey) -> Option<Run<'_>> {
        let is_new = self.jobs.lock().unwrap_or_else(PoisonError::into_inner).insert(job);
        is_new.then(|| Run { runs: self, job })
    }

    pub(super) fn record_hung(&self) -> HungRun<'_> {
        HungRun { runs: self, number: self.hung.fetch_add(1, Ordering::Relaxed) + 1 }
    }

    pub(super) fn hung(&self) -> usize {
        self.hung.load(Ordering::Relaxed)
    }
}

impl Drop for Run<'_> {
    fn drop(&mut self) {
        self.runs.jobs.lock().unwrap_or_else(PoisonError::into_inner).remove(&self.job);
    }
}

impl Drop for HungRun<'_> {
    fn drop(&mut self) {
        self.runs.hung.fetch_sub(1, Ordering::Relaxed);
    }
}
