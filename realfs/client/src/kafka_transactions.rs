//! Lists and aborts the open transactions of Kafka's producers.

use crate::client::requests;
use crate::error::Error;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Fields, Word, expect_reply, parse_number, parse_partition};

/// A transaction of a Kafka producer that has not ended. Topics and groups that the user may not see are left out.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KafkaTransaction {
    /// The producer's `transactional.id`.
    pub id: String,
    /// Tells it from the other transactions of this id.
    pub serial: u64,
    /// `open`, or `committing` or `aborting` while the broker stores its end.
    pub state: String,
    /// The time since it began.
    pub age_ms: u64,
    /// The age at which the broker aborts it.
    pub timeout_ms: u64,
    /// Sorted by topic and index.
    pub partitions: Vec<KafkaTransactionPartition>,
    /// The groups whose offsets it commits, without the prefix `kafka:`.
    pub groups: Vec<String>,
}

/// A partition to which a [`KafkaTransaction`] writes.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KafkaTransactionPartition {
    /// The topic.
    pub topic: String,
    /// The index of the partition.
    pub partition: u32,
    /// Readers wait at this offset until the transaction ends. `None`: it has no record here yet.
    pub first_offset: Option<u64>,
}

requests! {
    /// Kafka's open transactions that the user may see, sorted by id.
    fn kafka_transactions() -> Vec<KafkaTransaction> {
        kafka_transactions(&[])
    }

    /// The open transaction of one transactional id.
    fn kafka_transaction(id: &str) -> Option<KafkaTransaction> {
        kafka_transaction(id)
    }

    /// Aborts the open transaction of a transactional id, and fences its producer. With a `serial`, a later
    /// transaction of that id is left alone. Returns false if no such transaction was open: it may have committed.
    fn abort_kafka_transaction(id: &str, serial: Option<u64>) -> bool {
        abort_kafka_transaction(id, serial)
    }
}

impl<T: Transport> Session<T> {
    async fn kafka_transactions(&mut self, words: &[Word<'_>]) -> Result<Vec<KafkaTransaction>, Error> {
        let deadline = self.start_deadline();
        loop {
            let reply = match self.send("KAFKATXNS", None, words).await {
                Ok(()) => self.receive_kafka_transactions().await,
                Err(error) => Err(error),
            };
            if !self.is_starting(&reply, deadline).await {
                return reply;
            }
        }
    }

    async fn kafka_transaction(&mut self, id: &str) -> Result<Option<KafkaTransaction>, Error> {
        Ok(self.kafka_transactions(&[Word::Name(id)]).await?.pop())
    }

    async fn abort_kafka_transaction(&mut self, id: &str, serial: Option<u64>) -> Result<bool, Error> {
        let mut words = vec![Word::Name(id)];
        words.extend(serial.map(Word::Number));
        self.ask("KAFKAABORT", None, &words, "KAFKAABORTED ", |rest| Some(rest.starts_with(b"1"))).await
    }

    async fn receive_kafka_transactions(&mut self) -> Result<Vec<KafkaTransaction>, Error> {
        let mut all = Vec::new();
        while self.receive_line(|line| add_line(&mut all, line)).await? {}
        Ok(all)
    }
}

/// Returns whether more lines follow.
fn add_line(all: &mut Vec<KafkaTransaction>, line: &[u8]) -> Result<bool, Error> {
    if line.strip_prefix(b"END ").and_then(parse_number) == Some(all.len() as u64) {
        return Ok(false);
    }
    match all.last_mut() {
        Some(last) if line.starts_with(b"RECORDS ") => last.partitions.push(expect_reply(line, "RECORDS ", partition)?),
        Some(last) if line.starts_with(b"OFFSETS ") => last.groups.push(expect_reply(line, "OFFSETS ", group)?),
        _ => all.push(expect_reply(line, "KAFKATXN ", transaction)?),
    }
    Ok(true)
}

fn transaction(rest: &[u8]) -> Option<KafkaTransaction> {
    let fields = Fields(rest);
    Some(KafkaTransaction {
        id: fields.text("id")?,
        serial: fields.number("serial")?,
        state: fields.text("state")?,
        age_ms: fields.number("ageMs")?,
        timeout_ms: fields.number("timeoutMs")?,
        partitions: Vec::new(),
        groups: Vec::new(),
    })
}

fn partition(rest: &[u8]) -> Option<KafkaTransactionPartition> {
    let fields = Fields(rest);
    Some(KafkaTransactionPartition {
        topic: fields.text("topic")?,
        partition: parse_partition(fields.get("partition")?)?,
        first_offset: if fields.get("first")? == b"-" { None } else { Some(fields.number("first")?) },
    })
}

fn group(rest: &[u8]) -> Option<String> {
    Fields(rest).text("group")
}
