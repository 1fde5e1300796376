//! The progress and the results of jobs (P31).

use crate::client::requests;
use crate::error::{Code, Error};
use crate::job_steps::{JobName, JobStep, step};
use crate::level::Level;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Word, number_and_level};
use std::time::{Duration, Instant};

/// The most bytes of a job's result.
pub const RESULT_BYTES_MAX: usize = 256 << 10;
const PROGRESS_BYTES_MAX: usize = 1024;
/// A wait takes several requests, so that the client still notices a broker that hangs.
const WAIT_STEP: Duration = Duration::from_millis(500);
const TOO_LARGE: Word<'static> = Word::Text("result-too-large");

requests! {
    /// Confirms one job, and stores its result in the same step. A queue without `keep-results-ms` ignores the result.
    ///
    /// One of over [`RESULT_BYTES_MAX`](crate::RESULT_BYTES_MAX) makes the job a dead letter. The error then has the
    /// cause [`ResultTooLarge`](crate::Cause::ResultTooLarge).
    fn confirm_with_result(topic: &str, queue: &str, job: Position, result: &[u8], level: Level) -> Level {
        confirm_with_result(topic, queue, job, result, level)
    }

    /// Tells how far a running job is. The broker keeps 1,024 bytes of the text, until that delivery ends.
    fn progress(topic: &str, queue: &str, job: Position, text: &str) -> () {
        ask(
            "PROGRESS",
            Some(topic),
            &[
                Word::Name(queue),
                Word::Position(job),
                Word::Bytes("text", &text.as_bytes()[..text.floor_char_boundary(PROGRESS_BYTES_MAX)]),
            ],
            "OK",
            |_| Some(()),
        )
    }

    /// As `job`, but it first waits until the job has [ended](crate::JobState::has_ended) in this queue, or with `None`
    /// in all. After `wait` it returns the steps as they are.
    fn await_job(topic: &str, job: JobName<'_>, queue: Option<&str>, wait: Duration) -> Vec<JobStep> {
        await_job(topic, job, queue, wait)
    }
}

impl<T: Transport> Session<T> {
    async fn confirm_with_result(
        &mut self,
        topic: &str,
        queue: &str,
        job: Position,
        result: &[u8],
        requested: Level,
    ) -> Result<Level, Error> {
        let words = |result| [Word::Name(queue), Word::Position(job), result, Word::Text(requested.as_str())];
        let parse = |rest: &[u8]| number_and_level(rest, requested).map(|(_, level)| level);
        match self.ask("CONFIRM", Some(topic), &words(result_word(result)), "CONFIRMED ", parse).await {
            // This broker takes only smaller messages.
            Err(error) if error.is(Code::LineTooLong) => {
                self.ask("CONFIRM", Some(topic), &words(TOO_LARGE), "CONFIRMED ", parse).await
            }
            confirmed => confirmed,
        }
    }

    async fn await_job(
        &mut self,
        topic: &str,
        job: JobName<'_>,
        queue: Option<&str>,
        wait: Duration,
    ) -> Result<Vec<JobStep>, Error> {
        let (name, begun) = (job.word(), Instant::now());
        loop {
            let left = wait.saturating_sub(begun.elapsed());
            let wait_ms = left.min(WAIT_STEP).as_micros().div_ceil(1000).to_string();
            let mut words = vec![Word::Text(&name)];
            words.extend(queue.map(|queue| Word::Bytes("queue", queue.as_bytes())));
            words.extend((!left.is_zero()).then(|| Word::Setting("wait", &wait_ms)));
            let steps = match self.list("JOB", Some(topic), &words, "JOB ", step).await {
                // The next request connects again.
                Err(error) if error.is_indeterminate() && begun.elapsed() < wait => continue,
                steps => steps?,
            };
            if begun.elapsed() >= wait || steps.iter().all(|step| step.state.has_ended()) {
                return Ok(steps);
            }
        }
    }
}

/// The broker decides about a result that is too large, because the queue may ignore results.
pub(crate) fn result_word(result: &[u8]) -> Word<'_> {
    if result.len() > RESULT_BYTES_MAX { TOO_LARGE } else { Word::Bytes("result", result) }
}
