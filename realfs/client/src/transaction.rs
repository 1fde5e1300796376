//! Builds the request of a transaction (P21).

use crate::error::Error;
use crate::level::Level;
use crate::position::{Position, by_partition};
use crate::wire::{
    Due, Job, Nulls, Publication, Word, encode_job_with_nulls, encode_publish_with_nulls, encode_request,
};

/// Publishes, acknowledgements and confirmations of which the broker does all or none, also in a crash. Nothing is sent before
/// [`Client::commit`](crate::Client::commit), which also reports a mistake in a part.
///
/// After [`Client::with_partitions`](crate::Client::with_partitions), each publish goes to the partition of its key.
///
/// It may have 1,000 parts, and as many bytes as a batch.
#[derive(Clone, Debug, Default)]
pub struct Transaction {
    id: Option<(u64, u32)>,
    text_id: Option<String>,
    body: Vec<u8>,
    parts: usize,
    has_publish: bool,
    /// It relies on what was delivered to a consumer.
    pub(crate) settles: bool,
    pub(crate) has_positions: bool,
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
    pub fn with_id(id: (u64, u32)) -> Transaction {
        Transaction { id: Some(id), ..Transaction::default() }
    }

    /// The same with a text as its id, as a [`Job`] can have.
    pub fn with_text_id(id: &str) -> Transaction {
        Transaction { text_id: Some(id.to_owned()), ..Transaction::default() }
    }

    /// Publishes a message, which has no id of its own. Its result is the offset.
    pub fn publish(&mut self, topic: Option<&str>, message: &Publication<'_>) -> &mut Transaction {
        self.publish_with_nulls(topic, message, Nulls::NONE)
    }

    /// The same for a message with null parts.
    pub fn publish_with_nulls(
        &mut self,
        topic: Option<&str>,
        message: &Publication<'_>,
        nulls: &Nulls,
    ) -> &mut Transaction {
        self.enqueue_with_nulls(topic, &Job::from(*message), nulls)
    }

    /// As `publish`, for a job that may be due later or have a priority.
    pub fn enqueue(&mut self, topic: Option<&str>, job: &Job<'_>) -> &mut Transaction {
        self.enqueue_with_nulls(topic, job, Nulls::NONE)
    }

    /// The same for a job with null parts.
    pub fn enqueue_with_nulls(&mut self, topic: Option<&str>, job: &Job<'_>, nulls: &Nulls) -> &mut Transaction {
        let is_first = !std::mem::replace(&mut self.has_publish, true);
        let message = Publication { id: self.id.filter(|_| is_first), ..job.message };
        let id = self.text_id.as_deref().filter(|_| is_first);
        let added = if job.has_id() {
            let sentence = "the messages of a transaction have no ids: use Transaction::with_id or with_text_id";
            Err(Error::Request(sentence.into()))
        } else if id.is_none() && job.due == Due::Now && job.priority == 0 {
            encode_publish_with_nulls(&mut self.body, topic, Level::Durable, &message, nulls)
        } else {
            encode_job_with_nulls(&mut self.body, topic, Level::Durable, &Job { message, id, ..*job }, nulls)
        };
        self.count(added)
    }

    /// Confirms reserved messages of a work queue. Its result is their number. If a lease is lost, the transaction is refused.
    pub fn confirm(&mut self, topic: Option<&str>, group: &str, offsets: &[u64]) -> &mut Transaction {
        self.settle("CONFIRM", topic, group, offsets.iter().copied().map(Word::Number))
    }

    /// Acknowledges all messages of a group up to and including `offset`. Its result is the committed offset. If they are all
    /// acknowledged already, the transaction is refused.
    pub fn ack(&mut self, topic: Option<&str>, group: &str, offset: u64) -> &mut Transaction {
        self.settle("ACK", topic, group, [Word::Number(offset)])
    }

    /// As `confirm`, for jobs of any partitions. It adds a part for each partition, the lowest first.
    pub fn confirm_jobs(&mut self, topic: Option<&str>, group: &str, jobs: &[Position]) -> &mut Transaction {
        if jobs.is_empty() {
            // Without this part, nothing would keep the publishes from happening twice.
            return self.count(Err(Error::Request("confirm_jobs needs at least one job".into())));
        }
        self.has_positions = true;
        for jobs in by_partition(jobs) {
            let names: Vec<String> = jobs.iter().map(Position::to_string).collect();
            self.settle("CONFIRM", topic, group, names.iter().map(|name| Word::Text(name)));
        }
        self
    }

    /// As `ack`, for the messages of one partition.
    pub fn ack_position(&mut self, topic: Option<&str>, group: &str, position: Position) -> &mut Transaction {
        self.has_positions = true;
        self.settle("ACK", topic, group, [Word::Text(&position.to_string())])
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

    fn settle<'a>(
        &mut self,
        verb: &str,
        topic: Option<&str>,
        group: &'a str,
        messages: impl IntoIterator<Item = Word<'a>>,
    ) -> &mut Transaction {
        let words: Vec<_> = [Word::Name(group)].into_iter().chain(messages).collect();
        self.settles = true;
        let added = encode_request(&mut self.body, verb, topic, &words);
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
