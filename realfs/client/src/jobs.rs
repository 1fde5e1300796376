//! Jobs: messages for later, the settings of a work queue, and the messages that have failed in it.

use crate::cause::Cause;
use crate::client::requests;
use crate::error::{BrokerError, Error};
use crate::level::Level;
use crate::place::SeekTo;
use crate::position::Position;
use crate::session::{DEFAULT_TOPIC, Session};
use crate::store::Receipt;
use crate::transport::Transport;
use crate::wire::{
    Batch, Fields, Id, Job, Word, encode_job, encode_job_batch, expect_reply, first_number, parse_number, words,
};

/// The broker does not list these settings of a queue while they have these values.
const UNLISTED: [(&str, &str); 4] =
    [("timeout-ms", "0"), ("concurrency", "0"), ("rate", "0"), ("rate-period-ms", "1000")];

/// A message that a work queue has never delivered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Waiting {
    /// Its partition. Always 0 unless [`Client::has_partitions`](crate::Client::has_partitions).
    pub partition: u32,
    /// Its offset.
    pub offset: u64,
    /// If it is not due: when it is, in milliseconds since 1970.
    pub at_ms: Option<i64>,
    /// Whether it waits for another message of its key.
    pub is_blocked: bool,
}

impl Waiting {
    /// The name of the job.
    pub fn position(&self) -> Position {
        Position::new(self.partition, self.offset)
    }
}

/// Some of the dead letters of a topic that were neither retried nor discarded. The default is all of them.
#[derive(Clone, Copy, Debug, Default)]
pub struct Failed<'a> {
    /// Only those of this work queue.
    pub queue: Option<&'a str>,
    /// Only those with this key.
    pub key: Option<&'a [u8]>,
    /// Only those with this text in the value or in the error.
    pub text: Option<&'a [u8]>,
}

impl<'a> Failed<'a> {
    /// All of one work queue.
    pub fn of(queue: &'a str) -> Failed<'a> {
        Failed { queue: Some(queue), ..Failed::default() }
    }

    pub(crate) fn around(&self, between: impl IntoIterator<Item = Word<'a>>) -> Vec<Word<'a>> {
        let filters = [("key", self.key), ("text", self.text)];
        let filters = filters.into_iter().filter_map(|(name, bytes)| Some(Word::Bytes(name, bytes?)));
        let queue = match self.queue {
            None => Word::Text("*"),
            // As it is, this name would stand for all queues.
            Some("*") => Word::Text("%2A"),
            Some(name) => Word::Name(name),
        };
        [queue].into_iter().chain(between).chain(filters).collect()
    }
}

/// What [`Client::redrive`](crate::Client::redrive) has done with one dead letter.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Redriven {
    /// The offset of the letter.
    pub letter: u64,
    /// The offset of the new message, or why the topic has refused it. A refused letter stays.
    pub stored: Result<u64, BrokerError>,
}

fn with_settings<'a>(first: &[Word<'a>], settings: &[(&'a str, &'a str)]) -> Vec<Word<'a>> {
    first.iter().copied().chain(settings.iter().map(|(name, value)| Word::Setting(name, value))).collect()
}

fn numbers<'a>(offsets: &[u64]) -> impl Iterator<Item = Word<'a>> {
    offsets.iter().copied().map(Word::Number)
}

requests! {
    /// As `store`, for a message that is due later, or has a priority or a text as its id.
    fn enqueue(topic: Option<&str>, level: Level, job: &Job<'_>) -> Receipt {
        store(level, job.has_id(), |out| encode_job(out, topic, level, job))
    }

    /// As `store_batch`, for jobs: all are stored or none. The id is that of the whole batch, so the jobs have none.
    fn enqueue_batch(topic: Option<&str>, level: Level, id: Option<&str>, jobs: &[Job<'_>]) -> Receipt {
        store(level, id.is_some(), |out| encode_job_batch(out, topic, level, id.map(Id::Text), jobs, &[]))
    }

    /// As `open`, with settings such as `("order", "key")`. Returns whether the queue is new. If it was there with
    /// other settings, the error has [`Cause::OtherSettings`], and `configure` changes them.
    fn create_queue(topic: Option<&str>, group: &str, at: SeekTo, settings: &[(&str, &str)]) -> bool {
        create_queue(topic, group, at, settings)
    }

    /// Changes settings of a work queue, if any are given, and returns all that hold. The value `default` takes one back.
    fn configure(topic: Option<&str>, group: &str, settings: &[(&str, &str)]) -> Vec<(String, String)> {
        configure(topic, group, settings)
    }

    /// As `abort`, with a reason of which the broker keeps 1,024 bytes. A delay of 0 is the one that the queue's settings give.
    fn fail(topic: Option<&str>, group: &str, offset: u64, delay_ms: u64, reason: &str) -> () {
        ask(
            "ABORT",
            topic,
            &[
                Word::Name(group),
                Word::Number(offset),
                Word::Number(delay_ms),
                reason_word(reason),
            ],
            "ABORTED ",
            |rest| (parse_number(rest)? == offset).then_some(()),
        )
    }

    /// Takes messages out of a work queue that no consumer has. Returns how many of them were still waiting.
    fn cancel(topic: Option<&str>, group: &str, offsets: &[u64]) -> u64 {
        ask("CANCEL", topic, &[Word::Name(group)].into_iter().chain(numbers(offsets)).collect::<Vec<_>>(), "CANCELLED ", parse_number)
    }

    /// The messages of a work queue that are not due, from offset `from` on. Ask again until the reply is empty, as with `pending`.
    fn scheduled(topic: Option<&str>, group: &str, from: u64, max: u64) -> Vec<Waiting> {
        list("WAITING", topic, &[Word::Name(group), Word::Text("scheduled"), Word::Number(from), Word::Number(max)], "WAITING ", waiting)
    }

    /// The same for those that are due, and were never delivered.
    fn due(topic: Option<&str>, group: &str, from: u64, max: u64) -> Vec<Waiting> {
        list("WAITING", topic, &[Word::Name(group), Word::Text("due"), Word::Number(from), Word::Number(max)], "WAITING ", waiting)
    }

    /// Dead letters, with their offsets in `<topic>.dead` and their headers, such as `dead-error`. Ask again until the reply is empty.
    ///
    /// After `with_partitions` it covers all partitions, and `from` and `max` hold for each: see [`Batch::by_log`].
    fn failed(topic: Option<&str>, which: &Failed<'_>, from: u64, max: u64) -> Batch<'_> {
        messages("FAILED", topic, &which.around([Word::Number(from), Word::Number(max)]), 0)
    }

    /// As `failed`, without the letters that are older than the topic. They are of a deleted topic of the same name.
    fn failed_since_creation(topic: Option<&str>, which: &Failed<'_>, from: u64, max: u64) -> Batch<'_> {
        messages(
            "FAILED",
            topic,
            &which.around([Word::Number(from), Word::Number(max), Word::Text("since-creation")]),
            0,
        )
    }

    /// As `failed` or `failed_since_creation`, without the letters of the topic's partitions. It pages through those
    /// from when the topic had only one. It needs `with_partitions`.
    fn failed_in_own_log(
        topic: Option<&str>,
        which: &Failed<'_>,
        from: u64,
        max: u64,
        since_creation: bool,
    ) -> Batch<'_> {
        messages("FAILED", topic, &in_own_log(which, from, max, since_creation), 0)
    }

    /// Gives dead letters back, each to its own work queue alone. `offsets`: only these, as `failed` has them. Returns their number,
    /// without those that are unknown or dealt with already: that is no error.
    /// After a lost reply, call it again.
    ///
    /// `offsets` are refused for a topic with several partitions, whose logs use the same offsets. Use `retry_jobs`.
    fn retry(topic: Option<&str>, which: &Failed<'_>, offsets: Option<&[u64]>) -> u64 {
        settle_letters("RETRY", topic, which, offsets, "RETRIED ")
    }

    /// As `retry`, but gives them up.
    fn discard(topic: Option<&str>, which: &Failed<'_>, offsets: Option<&[u64]>) -> u64 {
        settle_letters("DROP", topic, which, offsets, "DROPPED ")
    }

    /// As `retry`, for offsets in the log `<topic>.dead`, also if the topic has grown: see `failed_in_own_log`.
    fn retry_in_own_log(topic: Option<&str>, which: &Failed<'_>, offsets: &[u64]) -> u64 {
        ask("RETRY", topic, &chosen(which, Some(offsets)), "RETRIED ", parse_number)
    }

    /// As `retry_in_own_log`, but gives them up.
    fn discard_in_own_log(topic: Option<&str>, which: &Failed<'_>, offsets: &[u64]) -> u64 {
        ask("DROP", topic, &chosen(which, Some(offsets)), "DROPPED ", parse_number)
    }

    /// Publishes up to 100 letters of the log `<topic>.dead` again, for **every** queue and group of the topic. The
    /// result leaves out those that are unknown or dealt with already. After a lost reply, call it again.
    fn redrive(topic: Option<&str>, offsets: &[u64]) -> Vec<Redriven> {
        list("REDRIVE", topic, &numbers(offsets).collect::<Vec<_>>(), "LETTER ", redriven)
    }
}

impl<T: Transport> Session<T> {
    async fn create_queue(
        &mut self,
        topic: Option<&str>,
        group: &str,
        at: SeekTo,
        settings: &[(&str, &str)],
    ) -> Result<bool, Error> {
        if settings.iter().any(|(name, _)| *name == "redis-lease") {
            // Otherwise the broker does not list that one.
            self.ask_for_job_details();
        }
        let request = with_settings(&[Word::Name(group), Word::Place(at)], settings);
        let is_new = self.ask("OPEN", topic, &request, "OPENED ", |rest| Some(words(rest).nth(1)? == b"new")).await?;
        if is_new || settings.is_empty() {
            return Ok(is_new);
        }
        let listed = self.configure(topic, group, &[]).await?;
        for (name, value) in settings {
            let mut all = listed.iter().map(|(name, value)| (name.as_str(), value.as_str())).chain(UNLISTED);
            let held = all.find(|(other, _)| other == name).map_or("default", |(_, held)| held);
            if *value != "default" && *value != held {
                return Err(Error::Broker(BrokerError {
                    code: format!("BAD_REQUEST;cause={}", Cause::OtherSettings.as_str()),
                    sentence: format!("work queue {group} exists already, with {name}={held}; configure changes that"),
                }));
            }
        }
        Ok(false)
    }

    async fn configure(
        &mut self,
        topic: Option<&str>,
        group: &str,
        settings: &[(&str, &str)],
    ) -> Result<Vec<(String, String)>, Error> {
        let pairs = |rest: &[u8]| {
            let pair =
                |word| str::from_utf8(word).ok()?.split_once('=').map(|(name, value)| (name.into(), value.into()));
            words(rest).map(pair).collect()
        };
        self.ask("CONFIGURE", topic, &with_settings(&[Word::Name(group)], settings), "CONFIGURED ", pairs).await
    }

    async fn settle_letters(
        &mut self,
        verb: &str,
        topic: Option<&str>,
        which: &Failed<'_>,
        offsets: Option<&[u64]>,
        start: &str,
    ) -> Result<u64, Error> {
        let name = topic.unwrap_or(DEFAULT_TOPIC);
        // The broker would look for a letter of `shop#2.dead` in `shop.dead`, and find another job. On a connection
        // without partitions it refuses such a topic itself.
        if offsets.is_some() && self.has_partitions().await? && self.partition_list(name).await?.len() > 1 {
            return Err(Error::Request(format!(
                "{name:?} has several partitions, so an offset names no failed job; use retry_jobs or discard_jobs"
            )));
        }
        self.ask(verb, topic, &chosen(which, offsets), start, parse_number).await
    }
}

pub(crate) fn reason_word(reason: &str) -> Word<'_> {
    Word::Bytes("reason", &reason.as_bytes()[..reason.floor_char_boundary(1024)])
}

fn in_own_log<'a>(which: &Failed<'a>, from: u64, max: u64, since_creation: bool) -> Vec<Word<'a>> {
    let words = [Word::Number(from), Word::Number(max), Word::Text("own-log")];
    which.around(words.into_iter().chain(since_creation.then_some(Word::Text("since-creation"))))
}

fn chosen<'a>(which: &Failed<'a>, offsets: Option<&[u64]>) -> Vec<Word<'a>> {
    offsets.map_or_else(|| which.around([Word::Text("all")]), |offsets| which.around(numbers(offsets)))
}

fn redriven(rest: &[u8]) -> Option<Redriven> {
    let space = memchr::memchr(b' ', rest)?;
    let stored = match expect_reply(&rest[space + 1..], "OK ", first_number) {
        Ok(offset) => Ok(offset),
        Err(Error::Broker(refusal)) => Err(refusal),
        Err(_) => return None,
    };
    Some(Redriven { letter: parse_number(&rest[..space])?, stored })
}

fn waiting(rest: &[u8]) -> Option<Waiting> {
    let fields = Fields(rest);
    let (offset, is_blocked) = (parse_number(words(rest).next()?)?, fields.get("state")? == b"blocked");
    Some(Waiting {
        partition: fields.partition()?,
        offset,
        at_ms: fields.number("at").and_then(|at_ms| at_ms.try_into().ok()),
        is_blocked,
    })
}
