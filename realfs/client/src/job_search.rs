//! Finds jobs by their key, or by an id that the topic no longer remembers.

use crate::client::requests;
use crate::error::Error;
use crate::job_steps::{JobStep, id_word};
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Fields, Word, parse_number, unexpected};
use std::collections::VecDeque;
use std::fmt;

/// What `search_jobs` looks for: `JobSearch::new().key(b"customer-17").last(3)`. With both a key and an id, a job needs
/// only one of them.
#[derive(Clone, Copy)]
pub struct JobSearch<'a> {
    key: Option<&'a [u8]>,
    id: Option<&'a str>,
    last: usize,
    on_progress: &'a (dyn Fn(Position) + Sync),
}

impl<'a> JobSearch<'a> {
    /// It needs a key or an id.
    pub fn new() -> JobSearch<'a> {
        JobSearch { key: None, id: None, last: 20, on_progress: &|_| {} }
    }

    /// The jobs with this key.
    pub fn key(self, key: &'a [u8]) -> JobSearch<'a> {
        JobSearch { key: Some(key), ..self }
    }

    /// The jobs with this id: a text, or two numbers such as `7:1200`.
    pub fn id(self, id: &'a str) -> JobSearch<'a> {
        JobSearch { id: Some(id), ..self }
    }

    /// Only so many of the newest jobs that match, and as many retries, in each partition. Default: 20.
    pub fn last(self, count: usize) -> JobSearch<'a> {
        JobSearch { last: count, ..self }
    }

    /// Is called now and then with the position up to which a partition was read.
    pub fn on_progress(self, tell: &'a (dyn Fn(Position) + Sync)) -> JobSearch<'a> {
        JobSearch { on_progress: tell, ..self }
    }
}

impl Default for JobSearch<'_> {
    fn default() -> Self {
        JobSearch::new()
    }
}

impl fmt::Debug for JobSearch<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let JobSearch { key, id, last, .. } = self;
        f.debug_struct("JobSearch").field("key", key).field("id", id).field("last", last).finish_non_exhaustive()
    }
}

/// The result of `search_jobs`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct FoundJobs {
    /// What has become of them, job by job.
    pub steps: Vec<JobStep>,
    /// How many older jobs match too.
    pub left_out: u64,
}

requests! {
    /// As `job`, for the jobs that match. The broker reads the whole topic for this, a part for each request.
    fn search_jobs(topic: &str, search: JobSearch<'_>) -> FoundJobs {
        search_jobs(topic, search)
    }

    /// One request of `search_jobs`, for the broker's web page.
    #[doc(hidden)]
    fn search_jobs_from(topic: &str, from: Position, search: &JobSearch<'_>) -> Searched {
        search_from(topic, from, search)
    }
}

/// The reply to one request.
#[derive(Debug)]
pub struct Searched {
    /// The offset at which the search goes on.
    pub next: u64,
    /// How many offsets of the partition are not searched yet.
    pub left: u64,
    /// The offsets of the jobs that match.
    pub found: Vec<u64>,
    /// The offsets of the retries that match.
    pub retries: Vec<u64>,
}

impl<T: Transport> Session<T> {
    pub(crate) async fn search_jobs(&mut self, topic: &str, search: JobSearch<'_>) -> Result<FoundJobs, Error> {
        if search.key.is_none() && search.id.is_none() {
            return Err(Error::Request("a search for jobs needs a key or an id".to_owned()));
        }
        let mut jobs = FoundJobs::default();
        for partition in self.partitions(topic).await? {
            let (mut newest, mut newest_retries) = (VecDeque::new(), VecDeque::new());
            let mut from = Position::new(partition.index, 0);
            loop {
                let Searched { next, left, found, retries } = self.search_from(topic, from, &search).await?;
                newest.extend(found);
                jobs.left_out += newest.drain(..newest.len().saturating_sub(search.last)).len() as u64;
                newest_retries.extend(retries);
                newest_retries.drain(..newest_retries.len().saturating_sub(search.last));
                from = Position::new(partition.index, next);
                (search.on_progress)(from);
                if left == 0 {
                    break;
                }
            }
            for job in newest.into_iter().chain(newest_retries).map(|offset| Position::new(partition.index, offset)) {
                // A retry is mostly among the steps of its job already.
                if jobs.steps.iter().all(|step| step.position != job) {
                    jobs.steps.extend(self.job_steps(topic, &job.to_string()).await?);
                }
            }
        }
        Ok(jobs)
    }

    async fn search_from(&mut self, topic: &str, from: Position, search: &JobSearch<'_>) -> Result<Searched, Error> {
        let (from, id) = (from.to_string(), search.id.map(id_word));
        let mut words = vec![Word::Text(&from)];
        words.extend(search.key.map(|key| Word::Bytes("key", key)));
        words.extend(id.as_deref().map(Word::Text));
        let mut lines = self.list("JOB", Some(topic), &words, "SEARCHED ", searched).await?;
        lines.pop().ok_or_else(|| unexpected("SEARCHED", b"END 0"))
    }
}

fn searched(rest: &[u8]) -> Option<Searched> {
    let fields = Fields(rest);
    let offsets = |name| -> Option<Vec<u64>> {
        fields.get(name)?.split(|byte| *byte == b',').filter(|offset| !offset.is_empty()).map(parse_number).collect()
    };
    let (found, retries) = (offsets("found")?, offsets("retries")?);
    Some(Searched { next: fields.number("next")?, left: fields.number("left")?, found, retries })
}
