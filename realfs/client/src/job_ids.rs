//! From the id of a job to its position, and back.

use crate::client::requests;
use crate::error::{Code, Error};
use crate::job_search::JobSearch;
use crate::job_steps::{JobState, JobStep, id_word};
use crate::jobs::Failed;
use crate::position::{Position, by_partition};
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Delivered, Fields, Word, first_number};
use std::collections::BTreeMap;

/// So many offsets fit into the line of a request, however small the broker's limits are.
const OFFSETS_AT_ONCE: usize = 100;
const LETTERS_MAX: u64 = 1000;

requests! {
    /// The positions that the job with this id has in a work queue now, for `cancel`, `promote` and
    /// `steal`. That of a retry replaces the first one. A batch has several. Empty: there is no such job.
    ///
    /// If the id has left the topic's dedup window, the broker reads the topic.
    fn jobs_with_id(topic: &str, queue: &str, id: &str) -> Vec<Position> {
        jobs_with_id(topic, queue, id)
    }

    /// The same for the failed jobs with this id that were neither retried nor discarded, for `retry` and
    /// `discard`. Without a queue it covers all.
    fn failed_jobs_with_id(topic: &str, queue: Option<&str>, id: &str) -> Vec<Position> {
        failed_jobs_with_id(topic, queue, id)
    }

    /// The texts of the ids of these jobs, for lists such as `pending`, `scheduled` and `done`. It leaves out the jobs
    /// without one, and all if the user may not read the topic.
    fn id_texts(topic: &str, jobs: &[Position]) -> BTreeMap<Position, String> {
        id_texts(topic, jobs)
    }
}

/// Of the steps of all jobs with one id, the positions that stand for the id in this queue now.
#[doc(hidden)]
pub fn current_positions(steps: &[JobStep], queue: &str) -> Vec<Position> {
    use JobState::{Blocked, Ready, Retrying, Running, Scheduled};
    let mut latest = Vec::from_iter(steps.iter().filter(|step| step.queue == queue && step.retry.is_none()));
    // After the dedup window the id can have been published again.
    let is_open = |step: &&JobStep| matches!(step.state, Scheduled | Blocked | Ready | Running | Retrying);
    if latest.iter().any(is_open) {
        latest.retain(is_open);
    }
    latest.iter().map(|step| step.position).collect()
}

impl<T: Transport> Session<T> {
    async fn steps_with_id(&mut self, topic: &str, id: &str) -> Result<Vec<JobStep>, Error> {
        match self.job_steps(topic, &id_word(id)).await? {
            steps if steps.is_empty() => Ok(self.search_jobs(topic, JobSearch::new().id(id)).await?.steps),
            steps => Ok(steps),
        }
    }

    async fn jobs_with_id(&mut self, topic: &str, queue: &str, id: &str) -> Result<Vec<Position>, Error> {
        Ok(current_positions(&self.steps_with_id(topic, id).await?, queue))
    }

    async fn failed_jobs_with_id(
        &mut self,
        topic: &str,
        queue: Option<&str>,
        id: &str,
    ) -> Result<Vec<Position>, Error> {
        // A letter has the text, also after its job was removed from the topic.
        let between = [Word::Number(0), Word::Number(LETTERS_MAX), Word::Bytes("id", id.as_bytes())];
        let words = Failed { queue, ..Failed::default() }.around(between);
        let mut jobs = Vec::new();
        for delivered in self.messages("FAILED", Some(topic), &words, 0).await?.iter() {
            let Delivered::Message(letter) = delivered else { continue };
            jobs.extend(letter.failed_job());
        }
        // Older jobs, and the later ones of a batch, are only found in the topic.
        let steps = match jobs.is_empty() {
            true => self.steps_with_id(topic, id).await?,
            false => self.job_steps(topic, &id_word(id)).await?,
        };
        let is_open = |step: &&JobStep| step.state == JobState::Failed && !step.is_settled;
        let is_wanted = |step: &&JobStep| queue.is_none_or(|queue| step.queue == queue);
        jobs.extend(steps.iter().filter(is_open).filter(is_wanted).map(|step| step.position));
        jobs.sort();
        jobs.dedup();
        Ok(jobs)
    }

    async fn id_texts(&mut self, topic: &str, jobs: &[Position]) -> Result<BTreeMap<Position, String>, Error> {
        let mut texts = BTreeMap::new();
        let logs = if jobs.is_empty() { Vec::new() } else { self.partitions(topic).await? };
        for jobs in by_partition(jobs) {
            let partition = jobs[0].partition;
            // A client for single logs calls the one log that it names partition 0.
            let Some(log) = logs.iter().rfind(|log| logs.len() == 1 || log.index == partition) else { continue };
            let text =
                |rest: &[u8]| Some((Position::new(partition, first_number(rest)?), Fields(rest).text("idText")?));
            for some in jobs.chunks(OFFSETS_AT_ONCE) {
                let offsets = Vec::from_iter(some.iter().map(|job| Word::Number(job.offset)));
                match self.list("IDS", Some(&log.name), &offsets, "ID ", text).await {
                    Err(error) if error.is(Code::Denied) => return Ok(texts),
                    found => texts.extend(found?),
                }
            }
        }
        Ok(texts)
    }
}
