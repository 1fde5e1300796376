//! What a worker reports.

use crate::error::Error;
use std::fmt;

/// Something has gone wrong, and the [`Worker`](crate::Worker) goes on.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Notice {
    /// The handler has returned an error, or has panicked, or the broker has refused its results.
    Failed {
        /// The job.
        offset: u64,
        /// The text of the error or of the panic.
        reason: String,
    },
    /// The worker no longer has this job, or can't tell the broker how it has ended. The job comes again, unless a confirmation has
    /// arrived whose reply was lost. A handler that still runs is not interrupted.
    LeaseLost {
        /// The job.
        offset: u64,
        /// The broker's refusal, or why it was not reached.
        error: Error,
    },
    /// The job has run for longer than the timeout of its queue, so it counts as failed. The worker can't stop the
    /// handler, whose slot takes no other job until it returns: see
    /// [`Delivery::should_stop`](crate::Delivery::should_stop).
    #[non_exhaustive]
    TimedOut {
        /// The job.
        offset: u64,
    },
    /// Every slot is held by a handler that runs on although the worker has lost its job. The worker takes no job until
    /// one of them returns.
    #[non_exhaustive]
    Stuck {
        /// How many slots it has.
        slots: usize,
    },
    /// A job was given back for later, but the queue can't pause its key.
    #[non_exhaustive]
    KeyNotPaused {
        /// The broker's refusal.
        error: Error,
    },
    /// The worker was stopped, and waits for a handler whose job it has lost.
    #[non_exhaustive]
    StopWaits {
        /// The job.
        offset: u64,
    },
    /// The worker's queue was deleted. It waits until somebody creates it again, because a new queue would run all jobs
    /// of the topic once more.
    #[non_exhaustive]
    QueueDeleted {
        /// The name of the queue.
        queue: String,
    },
    /// Messages were removed before the queue had delivered them.
    Gap {
        /// The first offset that is gone.
        first: u64,
        /// The first offset after the gap.
        next: u64,
    },
    /// A request has failed, for example while the broker restarts, and is sent again. Its further failures are not reported.
    Retrying(Error),
    /// The worker has created its queue, in a topic that has others. If the name is misspelt, their jobs run twice.
    QueueCreated {
        /// The name of the new queue.
        queue: String,
        /// How many messages it has to deliver.
        jobs: u64,
        /// The names of the other queues.
        others: Vec<String>,
    },
    /// At the worker's start only some partitions have its queue, so the jobs of the others don't run.
    /// [`Client::extend_queue`](crate::Client::extend_queue) adds it to them.
    #[non_exhaustive]
    QueuePartial {
        /// The name of the queue.
        queue: String,
        /// How many partitions lack it.
        missing: usize,
    },
    /// A notice with offsets, from a worker that takes jobs from several partitions.
    #[non_exhaustive]
    InPartition {
        /// The partition of those offsets.
        partition: u32,
        /// [`Notice::Failed`], [`Notice::LeaseLost`], [`Notice::TimedOut`], [`Notice::StopWaits`] or [`Notice::Gap`].
        notice: Box<Notice>,
    },
    /// The broker can't read some jobs of the queue. They wait until a copy heals them, or the topic is repaired.
    #[non_exhaustive]
    DamagedJobs {
        /// The name of the queue.
        queue: String,
        /// How many jobs are damaged.
        damaged: u64,
        /// How many jobs of their partitions wait for earlier ones of their keys.
        blocked: u64,
    },
}

impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Notice::Failed { offset, reason } => write!(f, "offset {offset} failed: {}", reason.escape_debug()),
            Notice::LeaseLost { offset, error } => write!(f, "offset {offset} may run again: {error}"),
            Notice::TimedOut { offset } => {
                write!(f, "offset {offset} has timed out; a handler can't be stopped, so it runs until it returns")
            }
            Notice::Stuck { slots } => write!(
                f,
                "jobs that have timed out or were lost hold every slot ({slots}), so no other job runs; let the \
                 handler ask should_stop, or restart the worker"
            ),
            Notice::KeyNotPaused { error } => {
                write!(f, "a job comes again later, but its key is not paused; make the queue fair ({error})")
            }
            Notice::StopWaits { offset } => {
                write!(f, "the stop waits for the handler of offset {offset}, whose result no longer counts")
            }
            Notice::QueueDeleted { queue } => {
                write!(f, "{queue:?} was deleted; the worker waits until somebody creates it again")
            }
            Notice::Gap { first, next } => {
                write!(f, "offsets {first} to {} were removed before they were delivered", next.saturating_sub(1))
            }
            Notice::InPartition { partition, notice } => match &**notice {
                Notice::Failed { offset, reason } => {
                    write!(f, "job {partition}:{offset} failed: {}", reason.escape_debug())
                }
                Notice::LeaseLost { offset, error } => write!(f, "job {partition}:{offset} may run again: {error}"),
                other => write!(f, "partition {partition}: {other}"),
            },
            Notice::QueuePartial { queue, missing } => write!(
                f,
                "{queue:?} is missing in {missing} of the partitions, so their jobs don't run; extend_queue adds it"
            ),
            Notice::DamagedJobs { queue, damaged, blocked } => write!(
                f,
                "{queue:?} has damaged jobs that can't be read: {damaged}, and {blocked} more wait for earlier jobs of \
                 their keys; the broker's CORRUPT_RECORD lines name them, and `plimsoll repair` removes the damage"
            ),
            Notice::Retrying(error) => write!(f, "{error}; trying again"),
            Notice::QueueCreated { queue, jobs, others } => write!(
                f,
                "{queue:?} is a new queue beside {others:?}, jobs to deliver: {jobs}; create_queue(false) refuses a misspelt name"
            ),
        }
    }
}
