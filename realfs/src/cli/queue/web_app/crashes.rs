//! Which job has brought the web application down.
//!
//! A crash interrupts the jobs of all workers, and each worker sees only its own. So each asks the broker what else was
//! running. A job is blamed for its second crash only if no other job was interrupted by both. One that merely ran
//! beside the culprit has that one in both lists. Random delays then part the two.

use crate::single_log;
use plimsoll_client::{Client, PendingState};
use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

/// After so many crashes without blame a job is blamed all the same, so that the search ends.
const CRASHES_MAX: u32 = 10;
/// The random delay is at most so many times the time between the job's last two crashes, which includes an outage.
const DELAY_FACTOR: u32 = 3;
const DELAY_RANGE_MIN: Duration = Duration::from_secs(3);
const DELAY_RANGE_MAX: Duration = Duration::from_secs(300);
/// The other workers must have asked before this one gives its job back. The shortest lease is a second.
pub(super) const GRACE: Duration = Duration::from_millis(400);
/// Beside those of its own topic, a worker looks at the jobs of so many logs.
const OTHER_LOGS_MAX: usize = 200;
const PENDING_MAX: u64 = 10_000;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct JobName {
    pub(super) log: String,
    pub(super) queue: String,
    pub(super) offset: u64,
}

/// A job that some worker has, and for how long.
pub(super) type RunningJob = (JobName, Duration);

/// The other jobs that this user can see. What can't be read is left out, and then does not protect `own`.
pub(super) fn other_running_jobs(client: &mut Client, topic: &str, own: &JobName) -> Vec<RunningJob> {
    let mut logs = single_log::names(client).unwrap_or_default();
    logs.sort_by_key(|log| !log.starts_with(topic));
    logs.truncate(logs.iter().filter(|log| log.starts_with(topic)).count() + OTHER_LOGS_MAX);
    let mut running = Vec::new();
    for log in logs {
        for queue in client.queues(&log).unwrap_or_default().into_iter().filter(|queue| queue.reserved > 0) {
            for job in client.pending(&log, &queue.group, 0, PENDING_MAX).unwrap_or_default() {
                let name = JobName { log: log.clone(), queue: queue.group.clone(), offset: job.offset };
                if matches!(job.state, PendingState::Reserved { .. }) && name != *own {
                    running.push((name, Duration::from_millis(job.running_ms.unwrap_or(0))));
                }
            }
        }
    }
    running
}

/// What becomes of a job that a crash has interrupted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in super::super) enum Judgement {
    /// The delivery counts.
    Blamed,
    Spared {
        delay: Duration,
    },
}

/// What a worker remembers of one job's crashes.
#[derive(Default)]
pub(super) struct CrashHistory {
    last: Option<Instant>,
    beside: BTreeSet<JobName>,
    unblamed: u32,
}

impl CrashHistory {
    pub(super) fn judge(&mut self, others: Vec<RunningJob>, now: Instant) -> Judgement {
        let gap = self.last.replace(now).map(|last| now - last);
        // A job that has run since before the last crash has outlived it, so it runs elsewhere.
        let has_suspect = others.iter().any(|(name, ran)| self.beside.contains(name) && Some(*ran) < gap);
        self.beside = others.into_iter().map(|(name, _)| name).collect();
        self.unblamed += 1;
        let Some(gap) = gap else { return Judgement::Spared { delay: Duration::ZERO } };
        if !has_suspect || self.unblamed > CRASHES_MAX {
            self.unblamed = 0;
            return Judgement::Blamed;
        }
        let range = (gap * DELAY_FACTOR).clamp(DELAY_RANGE_MIN, DELAY_RANGE_MAX);
        Judgement::Spared { delay: Duration::from_millis(RandomState::new().hash_one(()) % range.as_millis() as u64) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Crashes come ten seconds apart. Each has the offsets of the other jobs, and for how many seconds they had run.
    fn blamed(crashes: &[&[(u64, u64)]]) -> Vec<bool> {
        let (mut history, begun) = (CrashHistory::default(), Instant::now());
        let job = |&(offset, seconds): &(u64, u64)| {
            (JobName { log: "t".into(), queue: "q".into(), offset }, Duration::from_secs(seconds))
        };
        let times = (0..).map(|number| begun + Duration::from_secs(10 * number));
        let judgements =
            crashes.iter().zip(times).map(|(others, at)| history.judge(others.iter().map(job).collect(), at));
        judgements.map(|judgement| judgement == Judgement::Blamed).collect()
    }

    #[test]
    fn a_job_is_blamed_when_no_other_was_interrupted_by_its_last_two_crashes() {
        assert_eq!(blamed(&[&[], &[], &[]]), [false, true, true]);
        assert_eq!(blamed(&[&[(1, 1), (2, 1)], &[(2, 1)], &[(3, 1)]]), [false, false, true]);
        assert_eq!(blamed(&[&[(1, 100)], &[(1, 110)]]), [false, true]);
        assert_eq!(blamed(&[&[(1, 1)][..]; 11]).iter().position(|is_blamed| *is_blamed), Some(10));
    }
}
