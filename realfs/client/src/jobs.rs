//! Jobs: messages for later, the settings of a work queue, and the messages that have failed in it.

use crate::admin::setting_words;
use crate::client::requests;
use crate::error::{BrokerError, Error};
use crate::place::SeekTo;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Batch, Fields, Word, expect_reply, first_number, parse_number, words};

/// A message that a work queue has never delivered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Waiting {
    /// Its partition.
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

/// Which page of dead letters `failed` lists. `from` and `max` hold for each log: see [`Batch::by_log`].
#[derive(Clone, Copy, Debug)]
pub struct FailedPage {
    /// The first offset, in the log of the letters.
    pub from: u64,
    /// The most letters.
    pub max: u64,
    /// Leaves out the letters that are older than the topic. They are of a deleted topic of the same name.
    pub since_creation: bool,
    /// Only the log `<topic>.dead`. After the topic has grown, it has the letters from before.
    pub own_log: bool,
}

impl FailedPage {
    /// At most `max` letters from the offset `from` on.
    pub fn new(from: u64, max: u64) -> FailedPage {
        FailedPage { from, max, since_creation: false, own_log: false }
    }

    fn words(self) -> Vec<Word<'static>> {
        let mut words = vec![Word::Number(self.from), Word::Number(self.max)];
        words.extend(self.own_log.then_some(Word::Text("own-log")));
        words.extend(self.since_creation.then_some(Word::Text("since-creation")));
        words
    }
}

requests! {
    /// As `open`, with settings such as `("order", "key")`. Returns whether the queue is new. If it was there with
    /// other settings, the error has [`OtherSettings`](crate::Cause::OtherSettings), and `configure` changes them.
    fn create_queue(topic: &str, queue: &str, at: SeekTo, settings: &[(&str, &str)]) -> bool {
        create_queue(topic, queue, at, settings)
    }

    /// Changes settings of a work queue, if any are given, and returns all that hold. The value `default` takes one back.
    fn configure(topic: &str, queue: &str, settings: &[(&str, &str)]) -> Vec<(String, String)> {
        configure(topic, queue, settings)
    }

    /// The jobs of a work queue that are not due. Page through them as through `pending`.
    fn scheduled(topic: &str, queue: &str, from: u64, max: u64) -> Vec<Waiting> {
        list(
            "WAITING",
            Some(topic),
            &[Word::Name(queue), Word::Text("scheduled"), Word::Number(from), Word::Number(max)],
            "WAITING ",
            waiting,
        )
    }

    /// The same for those that are due, and were never delivered.
    fn due(topic: &str, queue: &str, from: u64, max: u64) -> Vec<Waiting> {
        list(
            "WAITING",
            Some(topic),
            &[Word::Name(queue), Word::Text("due"), Word::Number(from), Word::Number(max)],
            "WAITING ",
            waiting,
        )
    }

    /// Dead letters with their headers, such as `dead-error`. The `position` of each is that of its job, and its
    /// `offset` counts in the log of the letters. Ask again until the reply is empty.
    fn failed(topic: &str, which: &Failed<'_>, page: FailedPage) -> Batch<'_> {
        failed(topic, which, page)
    }

    /// Gives dead letters back, each to its own work queue alone. Returns their number, without those that are unknown
    /// or dealt with already: that is no error. After a lost reply, call it again.
    ///
    /// `jobs`: only those of the jobs with these names, which [`Message::failed_job`](crate::Message::failed_job)
    /// tells. A [bare](Position::bare) position names a letter in the log `<topic>.dead` instead.
    fn retry(topic: &str, which: &Failed<'_>, jobs: Option<&[Position]>) -> u64 {
        settle_letters("RETRY", topic, which, jobs, "RETRIED ")
    }

    /// As `retry`, but gives them up.
    fn discard(topic: &str, which: &Failed<'_>, jobs: Option<&[Position]>) -> u64 {
        settle_letters("DROP", topic, which, jobs, "DROPPED ")
    }

    /// Publishes up to 100 letters of the log `<topic>.dead` again, for **every** queue and group of the topic. The
    /// result leaves out those that are unknown or dealt with already. After a lost reply, call it again.
    fn redrive(topic: &str, letters: &[u64]) -> Vec<Redriven> {
        list("REDRIVE", Some(topic), &Vec::from_iter(letters.iter().copied().map(Word::Number)), "LETTER ", redriven)
    }
}

impl<T: Transport> Session<T> {
    async fn create_queue(
        &mut self,
        topic: &str,
        queue: &str,
        at: SeekTo,
        settings: &[(&str, &str)],
    ) -> Result<bool, Error> {
        let request = [&[Word::Name(queue), Word::Place(at)][..], &setting_words(settings)].concat();
        let is_new =
            self.ask("OPEN", Some(topic), &request, "OPENED ", |rest| Some(words(rest).nth(1)? == b"new")).await?;
        if is_new || settings.is_empty() {
            return Ok(is_new);
        }
        let request = [&[Word::Name(queue), Word::Text("expect")][..], &setting_words(settings)].concat();
        self.ask("CONFIGURE", Some(topic), &request, "CONFIGURED ", |_| Some(false)).await
    }

    async fn configure(
        &mut self,
        topic: &str,
        queue: &str,
        settings: &[(&str, &str)],
    ) -> Result<Vec<(String, String)>, Error> {
        let pairs = |rest: &[u8]| {
            let pair =
                |word| str::from_utf8(word).ok()?.split_once('=').map(|(name, value)| (name.into(), value.into()));
            words(rest).map(pair).collect()
        };
        self.ask(
            "CONFIGURE",
            Some(topic),
            &[&[Word::Name(queue)][..], &setting_words(settings)].concat(),
            "CONFIGURED ",
            pairs,
        )
        .await
    }

    async fn failed(&mut self, topic: &str, which: &Failed<'_>, page: FailedPage) -> Result<Batch<'_>, Error> {
        let mut letters = self.messages("FAILED", Some(topic), &which.around(page.words()), 0).await?;
        letters.are_failed_jobs = true;
        Ok(letters)
    }

    async fn settle_letters(
        &mut self,
        verb: &str,
        topic: &str,
        which: &Failed<'_>,
        jobs: Option<&[Position]>,
        start: &str,
    ) -> Result<u64, Error> {
        let Some(jobs) = jobs else {
            return self.ask(verb, Some(topic), &which.around([Word::Text("all")]), start, first_number).await;
        };
        // A request takes only one kind of name.
        let (letters, jobs): (Vec<Position>, Vec<Position>) = jobs.iter().partition(|job| job.is_bare());
        let mut count = 0;
        for names in [jobs, letters].into_iter().filter(|names| !names.is_empty()) {
            let request = which.around(names.into_iter().map(Word::Position));
            count += self.ask(verb, Some(topic), &request, start, first_number).await?;
        }
        Ok(count)
    }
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
