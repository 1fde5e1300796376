//! What has become of a job.

use crate::client::requests;
use crate::error::Error;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Fields, Word, first_number, percent};
use std::cmp::Reverse;

/// What has become of one message of a job in one work queue. A failed job that was retried has a step for each
/// message, and the last one tells its present state.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct JobStep {
    /// Where the message is.
    pub position: Position,
    /// The work queue.
    pub queue: String,
    /// Whether that queue is paused.
    pub is_paused: bool,
    /// Its state there.
    pub state: JobState,
    /// When it was published, in milliseconds since 1970. `None`: it is no longer in the log.
    pub time_ms: Option<i64>,
    /// The text of its id.
    pub id_text: Option<String>,
    /// When it is due if it is scheduled, or when it has failed or was done, in milliseconds since 1970.
    pub at_ms: Option<i64>,
    /// If it is blocked by its key: the job that must be finished first.
    pub behind: Option<Position>,
    /// If it is ready: the limit for which it waits, as in [`QueueStatus`](crate::QueueStatus).
    pub limited_by: Option<String>,
    /// How often it was delivered. Without `keep-results-ms`, the broker knows that only of the latest jobs that are done.
    pub deliveries: Option<u64>,
    /// If it is running or done: the address or the name of its worker.
    pub worker: Option<String>,
    /// If it is running: for how many milliseconds.
    pub running_ms: Option<u64>,
    /// If it is done: how many milliseconds its last delivery took.
    pub ran_ms: Option<u64>,
    /// It has run far longer than the other jobs of its queue.
    pub is_slow: bool,
    /// If it is retrying: in how many milliseconds.
    pub due_ms: Option<u64>,
    /// Why it has failed last.
    pub error: Option<String>,
    /// If it has failed: the header `dead-reason` of its dead letter.
    pub reason: Option<String>,
    /// Its dead letter was retried or discarded.
    pub is_settled: bool,
    /// The position of its retry, while the topic remembers that.
    pub retry: Option<Position>,
    /// If it is running: what it has last reported.
    pub progress: Option<String>,
    /// If it is done: what its confirmation has stored. That is empty if the worker gave no result.
    pub result: Option<Vec<u8>>,
    /// If it is done in a queue that keeps results: `stored`, `dropped` for lack of room, `missing` as after its time,
    /// or `omitted` from a reply with too many others.
    pub result_state: Option<String>,
}

/// The state of a job in one work queue.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum JobState {
    /// It was published for later, or its key has not been quiet yet.
    Scheduled,
    /// It waits for an earlier job of its key, or for its transaction or its copies.
    Blocked,
    /// It waits for a worker.
    Ready,
    /// A worker has it.
    Running,
    /// A delivery has failed, and it waits for the next one.
    Retrying,
    /// A worker has confirmed it.
    Done,
    /// It was cancelled.
    Cancelled,
    /// A later job of its key has replaced it, in a queue with a debounce.
    Replaced,
    /// It has become a dead letter.
    Failed,
    /// The queue begins after it.
    Skipped,
    /// It is no longer known, because the job or dead letters were removed, or the queue was moved past it.
    Unknown,
}

const WORDS: [(JobState, &str); 11] = [
    (JobState::Scheduled, "scheduled"),
    (JobState::Blocked, "blocked"),
    (JobState::Ready, "ready"),
    (JobState::Running, "running"),
    (JobState::Retrying, "retrying"),
    (JobState::Done, "done"),
    (JobState::Cancelled, "cancelled"),
    (JobState::Replaced, "replaced"),
    (JobState::Failed, "failed"),
    (JobState::Skipped, "skipped"),
    (JobState::Unknown, "unknown"),
];

impl JobState {
    /// Its word in the protocol, such as `running`.
    pub fn as_str(self) -> &'static str {
        WORDS.iter().find(|(state, _)| *state == self).map_or("unknown", |(_, word)| word)
    }

    /// Whether the queue will not deliver it again, and no worker has it.
    pub fn has_ended(self) -> bool {
        use JobState::{Blocked, Ready, Retrying, Running, Scheduled};
        !matches!(self, Scheduled | Blocked | Ready | Running | Retrying)
    }
}

/// How `job` names a job.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum JobName<'a> {
    /// By where it is.
    Position(Position),
    /// By the id with which it was published: a text, or two numbers such as `7:1200`.
    Id(&'a str),
}

impl JobName<'_> {
    pub(crate) fn word(self) -> String {
        match self {
            JobName::Position(position) => position.to_string(),
            JobName::Id(id) => id_word(id),
        }
    }
}

/// A job that was confirmed lately.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct DoneJob {
    /// Its name.
    pub position: Position,
    /// When it was confirmed, in milliseconds since 1970.
    pub at_ms: i64,
    /// How often it was delivered.
    pub deliveries: u64,
    /// How many milliseconds its last delivery took. `None`: a restart came between, or nobody had its lease.
    pub ran_ms: Option<u64>,
    /// The name or the address of the worker that had its lease.
    pub worker: Option<String>,
}

requests! {
    /// The latest jobs that a work queue has confirmed, the newest first. The broker keeps up to 1,000 for each
    /// partition, until it restarts.
    fn done(topic: &str, queue: &str, max: u64) -> Vec<DoneJob> {
        done_jobs(topic, queue, max)
    }

    /// What has become of a job, queue by queue. Name it by its position or its id. The result is empty if the id has
    /// left the topic's dedup window. Then `search_jobs` finds the job.
    fn job(topic: &str, job: JobName<'_>) -> Vec<JobStep> {
        job_steps(topic, &job.word())
    }
}

impl<T: Transport> Session<T> {
    async fn done_jobs(&mut self, topic: &str, queue: &str, max: u64) -> Result<Vec<DoneJob>, Error> {
        let mut jobs =
            self.list("DONE", Some(topic), &[Word::Name(queue), Word::Number(max)], "DONE ", done_job).await?;
        // Each partition has listed its own.
        jobs.sort_by_key(|job| Reverse(job.at_ms));
        jobs.truncate(max.try_into().unwrap_or(usize::MAX));
        Ok(jobs)
    }

    pub(crate) async fn job_steps(&mut self, topic: &str, job: &str) -> Result<Vec<JobStep>, Error> {
        self.list("JOB", Some(topic), &[Word::Text(job)], "JOB ", step).await
    }
}

/// Every byte is encoded, so that `7:12` is looked for both as a text and as two numbers.
pub(crate) fn id_word(id: &str) -> String {
    id.bytes().fold("id=".to_owned(), |word, byte| word + &format!("%{byte:02X}"))
}

fn done_job(rest: &[u8]) -> Option<DoneJob> {
    let fields = Fields(rest);
    Some(DoneJob {
        position: Position::new(fields.partition()?, first_number(rest)?),
        at_ms: fields.number("at")?.try_into().ok()?,
        deliveries: fields.number("deliveries")?,
        ran_ms: fields.number("ranMs"),
        worker: fields.text("peer"),
    })
}

pub(crate) fn step(rest: &[u8]) -> Option<JobStep> {
    let fields = Fields(rest);
    let (partition, word) = (fields.partition()?, fields.get("state")?);
    let time = |name| fields.number(name).and_then(|ms| i64::try_from(ms).ok());
    Some(JobStep {
        position: Position::new(partition, fields.number("offset")?),
        queue: fields.text("queue")?,
        is_paused: fields.get("paused").is_some(),
        state: WORDS.iter().find(|(_, known)| known.as_bytes() == word).map_or(JobState::Unknown, |(state, _)| *state),
        time_ms: time("time"),
        id_text: fields.text("idText"),
        at_ms: time("at"),
        behind: fields.number("behind").map(|offset| Position::new(partition, offset)),
        limited_by: fields.text("limitedBy"),
        deliveries: fields.number("deliveries"),
        worker: fields.text("peer"),
        running_ms: fields.number("runningMs"),
        ran_ms: fields.number("ranMs"),
        is_slow: fields.get("slow").is_some(),
        due_ms: fields.number("dueMs"),
        error: fields.text("error"),
        reason: fields.text("reason"),
        is_settled: fields.get("letter") == Some(b"closed"),
        retry: fields.number("retry").map(|offset| Position::new(partition, offset)),
        progress: fields.text("progress"),
        result: fields.get("result").and_then(percent::decode),
        result_state: fields.text("resultState"),
    })
}
