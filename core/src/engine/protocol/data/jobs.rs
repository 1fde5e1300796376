//! What has become of jobs, and how long they run.

use super::status::{PendingStatus, QueueStatus};
use alloc::string::String;

/// One work queue. [`QueueStatus`] is closed, because it was released.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct QueueReport {
    pub(crate) status: QueueStatus,
    /// How many messages have become dead letters since it was created.
    pub(crate) dead_letters: u64,
    /// How long the oldest running job has run.
    pub(crate) longest_ms: u64,
    /// The jobs that have run far longer than the others.
    pub(crate) slow: u64,
}

/// One line of `PENDING`. [`PendingStatus`] is closed, because it was released.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct PendingJob {
    pub(crate) status: PendingStatus,
    /// `None`: no consumer has it.
    pub(crate) run: Option<RunTime>,
}

/// How long ago a job was delivered. Extending its lease does not change that.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct RunTime {
    pub(crate) ms: u64,
    /// That is far longer than the other jobs of its queue take.
    pub(crate) is_slow: bool,
}

/// What one work queue knows of an offset, without reading any log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct JobInQueue {
    /// Escaped.
    pub(crate) queue: String,
    pub(crate) stage: Stage,
    pub(crate) is_paused: bool,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Stage {
    /// The queue begins after it.
    Skipped,
    /// The queue has not looked at it.
    Unseen,
    Scheduled {
        at_ms: i64,
    },
    Blocked,
    Ready,
    Pending(PendingJob),
    /// It is not delivered any more.
    Finished {
        /// The retry of a failed job counts as its cancellation. `None`: the queue has forgotten that.
        is_cancelled: Option<bool>,
        /// `None`: it has certainly not become a dead letter.
        letters: Option<Letters>,
    },
}

/// The dead letters that a queue has stored. Their ids are this producer and the numbers from 0.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Letters {
    pub(crate) producer: u64,
    /// All below this number were stored.
    pub(crate) stored: u32,
}
