//! What has become of jobs, and how long they run.

use super::status::{PendingState, PendingStatus, QueueLimit};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// A job that was confirmed lately.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct DoneJob {
    pub(crate) offset: u64,
    pub(crate) at_ms: i64,
    pub(crate) deliveries: u32,
    /// From its last delivery on. `None`: a restart came between, or nobody had its lease.
    pub(crate) ran_ms: Option<u32>,
    /// Who had its lease. Empty: nobody.
    pub(crate) worker: Rc<str>,
    /// Its queue keeps results, and there was no room for this one.
    pub(crate) is_result_dropped: bool,
}

/// The result that a CONFIRM brings.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ConfirmedResult {
    Value(Bytes),
    TooLarge,
}

/// How to find the results of a queue that keeps them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ResultSource {
    pub(crate) queue_id: u64,
    pub(crate) keep_ms: u64,
}

/// The result of a job that is done, in a queue that keeps results.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum StepResult {
    Stored(Bytes),
    /// It is stored, but the reply has too many others.
    Omitted,
    /// There was no room for it.
    Dropped,
    /// It has expired or was never stored. After a restart that includes those that were dropped.
    Missing,
}

impl StepResult {
    /// The word for it in replies.
    pub(crate) fn word(&self) -> &'static str {
        match self {
            StepResult::Stored(_) => "stored",
            StepResult::Omitted => "omitted",
            StepResult::Dropped => "dropped",
            StepResult::Missing => "missing",
        }
    }
}

/// What one work queue knows of an offset, without reading any log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct JobInQueue {
    /// Escaped.
    pub(crate) queue: String,
    pub(crate) stage: JobStage,
    pub(crate) is_paused: bool,
    pub(crate) progress: Option<Rc<str>>,
    pub(crate) results: Option<ResultSource>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum JobStage {
    /// The queue begins after it.
    Skipped,
    /// The queue has not looked at it.
    Unseen,
    Scheduled {
        at_ms: i64,
    },
    Blocked {
        /// The job of its key that comes first.
        behind: Option<u64>,
    },
    Ready,
    Pending(PendingStatus),
    /// It was confirmed lately.
    Done(DoneJob),
    /// A later job of its key has replaced it.
    Replaced,
    /// It is not delivered any more.
    Finished {
        /// The retry of a failed job counts as its cancellation. `None`: the queue has forgotten that, or was moved
        /// past the job.
        is_cancelled: Option<bool>,
        /// `None`: it has certainly not become a dead letter.
        letters: Option<DeadLetterIds>,
    },
}

/// The dead letters that a queue has stored. Their ids are this producer and the numbers from 0.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct DeadLetterIds {
    pub(crate) producer: u64,
    /// All below this number were stored.
    pub(crate) stored: u32,
    /// When the queue was created.
    pub(crate) since_ms: i64,
}

/// One message of a job in one queue. A job that was retried has several.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct JobStep {
    pub(crate) partition: u32,
    pub(crate) offset: u64,
    /// Escaped.
    pub(crate) queue: String,
    pub(crate) is_paused: bool,
    /// When it was published. `None`: it is no longer in the log.
    pub(crate) time_ms: Option<i64>,
    pub(crate) id_text: Option<Vec<u8>>,
    pub(crate) state: JobState,
    /// Why it has to wait although it is ready.
    pub(crate) limited_by: Option<QueueLimit>,
    /// What its running delivery has reported last.
    pub(crate) progress: Option<Rc<str>>,
    pub(crate) result: Option<StepResult>,
}

/// What holds back the jobs of one key in one partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct KeyWait {
    /// The job that has to be finished first.
    pub(crate) behind: Option<u64>,
    pub(crate) limited_by: Option<QueueLimit>,
}

/// A key of a work queue with its due jobs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct KeyBacklog {
    /// 0: the jobs without a key.
    pub(crate) hash: u64,
    /// A queue does not know it. It is read from the job at the offset `job`.
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) job: Option<u64>,
    pub(crate) waiting: u64,
    pub(crate) running: u64,
    pub(crate) limited_by: Option<QueueLimit>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum JobState {
    Skipped,
    Scheduled {
        at_ms: i64,
    },
    Blocked {
        behind: Option<u64>,
    },
    Ready,
    Pending(PendingStatus),
    /// `None`: the queue has forgotten the details.
    Done(Option<DoneJob>),
    Cancelled,
    Replaced,
    Failed(JobFailure),
    Unknown,
}

/// The result of one request of a search in a partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct SearchResult {
    /// The first offset that was not read.
    pub(crate) next: u64,
    /// How many offsets remain to be read.
    pub(crate) left: u64,
    pub(crate) found: Vec<u64>,
    /// Those that are the retries of failed jobs. They are not in `found`.
    pub(crate) retries: Vec<u64>,
}

/// What the dead letter of a job says.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct JobFailure {
    pub(crate) at_ms: i64,
    pub(crate) deliveries: String,
    pub(crate) reason: String,
    pub(crate) error: Option<String>,
    /// Whether the letter was neither retried nor discarded.
    pub(crate) is_open: bool,
    /// The offset of its retry.
    pub(crate) retry: Option<u64>,
}

impl JobState {
    /// The word for it in replies.
    pub(crate) fn word(&self) -> &'static str {
        match self {
            JobState::Skipped => "skipped",
            JobState::Scheduled { .. } => "scheduled",
            JobState::Blocked { .. } => "blocked",
            JobState::Ready => "ready",
            JobState::Pending(pending) => match pending.state {
                PendingState::Reserved { .. } => "running",
                PendingState::Ready { due_ms: 0 } => "ready",
                PendingState::Ready { .. } => "retrying",
                PendingState::Dying => "failed",
            },
            JobState::Done(_) => "done",
            JobState::Cancelled => "cancelled",
            JobState::Replaced => "replaced",
            JobState::Failed(_) => "failed",
            JobState::Unknown => "unknown",
        }
    }

    /// Whether its queue will deliver it, or waits for its worker.
    pub(crate) fn is_open(&self) -> bool {
        match self {
            JobState::Scheduled { .. } | JobState::Blocked { .. } | JobState::Ready => true,
            JobState::Pending(pending) => pending.state != PendingState::Dying,
            _ => false,
        }
    }

    pub(crate) fn error_bytes(&self) -> usize {
        match self {
            JobState::Pending(pending) => pending.error.as_ref().map_or(0, String::len),
            JobState::Failed(failure) => failure.error.as_ref().map_or(0, String::len),
            _ => 0,
        }
    }
}
