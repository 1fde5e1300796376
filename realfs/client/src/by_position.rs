//! Requests that name messages by their [`Position`].

use crate::client::requests;
use crate::error::Error;
use crate::jobs::{Failed, reason_word};
use crate::level::Level;
use crate::position::{Position, by_partition};
use crate::queue::is_positive;
use crate::session::{DEFAULT_TOPIC, Session};
use crate::transport::Transport;
use crate::wire::{Batch, Word, first_number, number_and_level};

requests! {
    /// As `ack_at`: acknowledges the messages of one partition, up to and including this one.
    fn ack_position(topic: Option<&str>, group: &str, position: Position, level: Level) -> (u64, Level) {
        ask_at(
            Request::new("ACK", topic, group, &[position]).with(&[Word::Text(level.as_str())]),
            "ACKED ",
            |rest| number_and_level(rest, level),
        )
    }

    /// Moves a group's committed offset in one partition, and returns it.
    fn seek_position(topic: Option<&str>, group: &str, to: Position) -> u64 {
        ask_at(Request::new("SEEK", topic, group, &[to]), "SOUGHT ", first_number)
    }

    /// As `read`, in one partition. It first asks for the partition's name, so a loop is faster with `partition_list`
    /// and `read`.
    fn read_position(topic: Option<&str>, from: Position, max: u64, meta: bool) -> Batch<'_> {
        read_position(topic.unwrap_or(DEFAULT_TOPIC), from, max, meta)
    }

    /// As `purge`, in one partition.
    fn purge_position(topic: Option<&str>, before: Position) -> u64 {
        ask_at(Request { verb: "PURGE", topic, group: None, positions: &[before], rest: &[] }, "PURGED ", first_number)
    }

    /// As `confirm_at`, for jobs of any partitions. It sends a request for each partition, so after an error the jobs
    /// of some may be confirmed. A [`Transaction`](crate::Transaction) confirms all or none.
    fn confirm_jobs(topic: Option<&str>, group: &str, jobs: &[Position], level: Level) -> Level {
        confirm_jobs(topic, group, jobs, level)
    }

    /// As `cancel`, for jobs of any partitions. After an error, call it again.
    fn cancel_jobs(topic: Option<&str>, group: &str, jobs: &[Position]) -> u64 {
        cancel_jobs(topic, group, jobs)
    }

    /// As `extend`, for a job of any partition.
    fn extend_job(topic: Option<&str>, group: &str, job: Position, lease_ms: u64) -> () {
        ask_at(Request::new("EXTEND", topic, group, &[job]).with(&[Word::Number(lease_ms)]), "EXTENDED ", |_| Some(()))
    }

    /// As `fail`, for a job of any partition. With an empty reason it acts as `abort`.
    fn fail_job(topic: Option<&str>, group: &str, job: Position, delay_ms: u64, reason: &str) -> () {
        ask_at(Request::new("ABORT", topic, group, &[job]).with(&failure(delay_ms, reason)), "ABORTED ", |_| Some(()))
    }

    /// As `reject`, for a job of any partition.
    fn reject_job(topic: Option<&str>, group: &str, job: Position, reason: &str) -> () {
        ask_at(Request::new("REJECT", topic, group, &[job]).with(&[reason_word(reason)]), "REJECTED ", |_| Some(()))
    }

    /// As `promote`, for a job of any partition.
    fn promote_job(topic: Option<&str>, group: &str, job: Position) -> bool {
        ask_at(Request::new("PROMOTE", topic, group, &[job]), "PROMOTED ", is_positive)
    }

    /// As `steal`, for a job of any partition.
    fn steal_job(topic: Option<&str>, group: &str, job: Position) -> () {
        ask_at(Request::new("STEAL", topic, group, &[job]), "STOLEN ", |_| Some(()))
    }

    /// As `retry`, for the jobs with these names: their positions in the topic, and not those of their dead letters.
    /// See [`Message::failed_job`](crate::Message::failed_job).
    fn retry_jobs(topic: Option<&str>, which: &Failed<'_>, jobs: &[Position]) -> u64 {
        settle_failed("RETRY", topic, which, jobs, "RETRIED ")
    }

    /// As `retry_jobs`, but gives them up.
    fn discard_jobs(topic: Option<&str>, which: &Failed<'_>, jobs: &[Position]) -> u64 {
        settle_failed("DROP", topic, which, jobs, "DROPPED ")
    }
}

/// A request about messages of one partition. The fields are in the order of its words.
#[derive(Clone, Copy)]
struct Request<'a> {
    verb: &'a str,
    topic: Option<&'a str>,
    group: Option<&'a str>,
    positions: &'a [Position],
    rest: &'a [Word<'a>],
}

impl<'a> Request<'a> {
    fn new(verb: &'a str, topic: Option<&'a str>, group: &'a str, positions: &'a [Position]) -> Request<'a> {
        Request { verb, topic, group: Some(group), positions, rest: &[] }
    }

    fn with(self, rest: &'a [Word<'a>]) -> Request<'a> {
        Request { rest, ..self }
    }
}

impl<T: Transport> Session<T> {
    async fn ask_at<R>(
        &mut self,
        request: Request<'_>,
        start: &str,
        parse: impl Fn(&[u8]) -> Option<R>,
    ) -> Result<R, Error> {
        let has_partitions = self.has_partitions().await?;
        let mut names = Vec::new();
        for position in request.positions {
            names.push(match position.partition {
                _ if has_partitions => position.to_string(),
                // Every broker takes this for a single log, and refuses it for a topic of several partitions.
                0 => position.offset.to_string(),
                _ => return Err(self.no_positions()),
            });
        }
        let mut words = Vec::from_iter(request.group.map(Word::Name));
        words.extend(names.iter().map(|name| Word::Text(name)));
        words.extend_from_slice(request.rest);
        self.ask(request.verb, request.topic, &words, start, parse).await
    }

    /// Reads by the partition's name, under which the client remembers what it has read, for a failover.
    async fn read_position(&mut self, topic: &str, from: Position, max: u64, meta: bool) -> Result<Batch<'_>, Error> {
        if from.partition > 0 && !self.has_partitions().await? {
            return Err(self.no_positions());
        }
        let partitions = self.partition_list(topic).await?;
        let Some(partition) = partitions.iter().rfind(|partition| partition.index == from.partition) else {
            let index = from.partition;
            return Err(Error::Request(format!("{topic:?} has no partition {index}; partition_list shows its own")));
        };
        self.read(Some(&partition.name), from.offset, max, None, meta).await
    }

    async fn confirm_jobs(
        &mut self,
        topic: Option<&str>,
        group: &str,
        jobs: &[Position],
        asked: Level,
    ) -> Result<Level, Error> {
        let (mut levels, rest) = (Vec::new(), [Word::Text(asked.as_str())]);
        for jobs in by_partition(jobs) {
            let request = Request::new("CONFIRM", topic, group, &jobs).with(&rest);
            let (_, level) = self.ask_at(request, "CONFIRMED ", |rest| number_and_level(rest, asked)).await?;
            levels.push(level);
        }
        Ok(levels.into_iter().min().unwrap_or(asked.least()))
    }

    async fn cancel_jobs(&mut self, topic: Option<&str>, group: &str, jobs: &[Position]) -> Result<u64, Error> {
        let (mut cancelled, mut not_replicated) = (0, None);
        for jobs in by_partition(jobs) {
            match self.ask_at(Request::new("CANCEL", topic, group, &jobs), "CANCELLED ", first_number).await {
                // The error says that the request has taken effect, so it must do that in all partitions.
                Err(error) if error.is(crate::Code::NotReplicated) => not_replicated = Some(error),
                result => cancelled += result?,
            }
        }
        not_replicated.map_or(Ok(cancelled), Err)
    }

    async fn settle_failed(
        &mut self,
        verb: &str,
        topic: Option<&str>,
        which: &Failed<'_>,
        jobs: &[Position],
        start: &str,
    ) -> Result<u64, Error> {
        // A bare offset is no fallback here: it would name the dead letter of another job.
        if !self.has_partitions().await? {
            return Err(self.no_positions());
        }
        if jobs.is_empty() {
            return Ok(0);
        }
        let names: Vec<String> = jobs.iter().map(Position::to_string).collect();
        let words = which.around(names.iter().map(|name| Word::Text(name)));
        self.ask(verb, topic, &words, start, first_number).await
    }
}

fn failure(delay_ms: u64, reason: &str) -> Vec<Word<'_>> {
    let mut words = vec![Word::Number(delay_ms)];
    if !reason.is_empty() {
        words.push(reason_word(reason));
    }
    words
}
