//! Builds the request of a transaction (P21).

use crate::error::Error;
use crate::level::Level;
use crate::position::{Position, by_partition};
use crate::queue::queue_and_jobs;
use crate::results::result_word;
use crate::wire::{Id, Publication, Word, encode_publish, encode_request};

/// Publishes, acknowledgements and confirmations of which the broker does all or none, also in a crash. Nothing is sent before
/// [`Client::commit`](crate::Client::commit), which also reports a mistake in a part.
///
/// Each publish goes to the partition of its key. It may have 1,000 parts, and as many bytes as a batch.
#[derive(Clone, Debug, Default)]
pub struct Transaction {
    id: Option<(u64, u32)>,
    text_id: Option<String>,
    body: Vec<u8>,
    parts: usize,
    has_publish: bool,
    /// It relies on what was delivered to a consumer.
    pub(crate) settles: bool,
    /// The first part that could not be encoded: its index, and why.
    mistake: Option<(usize, Error)>,
}

impl Transaction {
    /// A transaction without parts.
    pub fn new() -> Transaction {
        Transaction::default()
    }

    /// The same with an id, as in [`Publication::id`]. It is carried out once, however often it is committed. The topic of its first
    /// publish remembers the id, so it needs one.
    pub fn with_id<'a>(id: impl Into<Id<'a>>) -> Transaction {
        match id.into() {
            Id::Numbers(numbers) => Transaction { id: Some(numbers), ..Transaction::default() },
            Id::Text(text) => Transaction { text_id: Some(text.to_owned()), ..Transaction::default() },
        }
    }

    /// Publishes a message, which has no id of its own. Its result is the offset.
    pub fn publish(&mut self, topic: &str, message: &Publication<'_>) -> &mut Transaction {
        let is_first = !std::mem::replace(&mut self.has_publish, true);
        let id = self.id.map(Id::Numbers).or(self.text_id.as_deref().map(Id::Text)).filter(|_| is_first);
        let added = match message.id {
            Some(_) => {
                Err(Error::Request("the messages of a transaction have no ids: use Transaction::with_id".into()))
            }
            None => encode_publish(&mut self.body, topic, Level::Durable, &Publication { id, ..*message }),
        };
        self.count(added)
    }

    /// Confirms reserved jobs. It adds a part for each partition, the lowest first, whose result is the number of its
    /// jobs. If a lease is lost, the transaction is refused.
    pub fn confirm(&mut self, topic: &str, queue: &str, jobs: &[Position]) -> &mut Transaction {
        if jobs.is_empty() {
            // Without this part, nothing would keep the publishes from happening twice.
            return self.count(Err(Error::Request("confirm needs at least one job".into())));
        }
        for jobs in by_partition(jobs) {
            self.settle("CONFIRM", topic, &queue_and_jobs(queue, &jobs));
        }
        self
    }

    /// Confirms one job as [`Client::confirm_with_result`](crate::Client::confirm_with_result) does.
    pub fn confirm_with_result(&mut self, topic: &str, queue: &str, job: Position, result: &[u8]) -> &mut Transaction {
        self.settle("CONFIRM", topic, &[Word::Name(queue), Word::Position(job), result_word(result)])
    }

    /// Acknowledges the messages of one partition, up to and including this one. Its result is the committed offset. If
    /// they are all acknowledged already, the transaction is refused.
    pub fn ack(&mut self, topic: &str, group: &str, last: Position) -> &mut Transaction {
        self.settle("ACK", topic, &[Word::Name(group), Word::Position(last)])
    }

    /// The index of the first part that can't be sent. [`Client::commit`](crate::Client::commit) says why.
    pub fn wrong_part_index(&self) -> Option<usize> {
        self.mistake.as_ref().map(|(index, _)| *index)
    }

    pub(crate) fn has_id(&self) -> bool {
        self.id.is_some() || self.text_id.is_some()
    }

    pub(crate) fn parts(&self) -> usize {
        self.parts
    }

    pub(crate) fn encode(&self, level: Level) -> Result<Vec<u8>, Error> {
        if let Some((_, mistake)) = &self.mistake {
            return Err(mistake.clone());
        }
        if self.has_id() && !self.has_publish {
            return Err(Error::Request(
                "a transaction with an id needs a publish, whose topic remembers the id".into(),
            ));
        }
        let line = format!("TX {} {}\n", level.as_str(), self.body.len());
        Ok([line.as_bytes(), &self.body, b"\n"].concat())
    }

    fn settle(&mut self, verb: &str, topic: &str, words: &[Word<'_>]) -> &mut Transaction {
        self.settles = true;
        let added = encode_request(&mut self.body, verb, Some(topic), words);
        self.count(added)
    }

    fn count(&mut self, added: Result<(), Error>) -> &mut Transaction {
        self.parts += 1;
        if let Err(error) = added {
            self.mistake.get_or_insert((self.parts - 1, Error::Request(format!("part {}: {error}", self.parts))));
        }
        self
    }
}
