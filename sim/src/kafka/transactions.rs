//! The bodies of a transactional producer's requests.

use super::records::{self, Record};
use super::wire::{self, Parts};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// What a transactional producer remembers. A clone that outlives the next InitProducerId is a zombie.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Producer {
    /// The transactional id.
    pub name: String,
    /// The producer id.
    pub id: i64,
    /// The producer epoch.
    pub epoch: i16,
    /// The next sequence, by topic and partition.
    sequences: BTreeMap<(String, u32), i32>,
}

impl Producer {
    /// One that has produced nothing in this epoch.
    pub fn new(name: &str, id: i64, epoch: i16) -> Producer {
        Producer { name: name.into(), id, epoch, sequences: BTreeMap::new() }
    }

    /// Reads a response to InitProducerId.
    ///
    /// # Errors
    /// The code in the response.
    pub fn initialized(name: &str, response: &Value) -> Result<Producer, i64> {
        match response.int("error") {
            0 => Ok(Producer::new(name, response.int("producer"), response.int("epoch") as i16)),
            error => Err(error),
        }
    }

    /// Adds the transactional id, the producer id and the epoch to the fields of a request.
    pub fn body(&self, mut fields: Value) -> Value {
        fields["transaction"] = self.name.as_str().into();
        fields["producer"] = self.id.into();
        fields["epoch"] = self.epoch.into();
        fields
    }

    /// For AddPartitionsToTxn.
    pub fn add_partitions(&self, partitions: &[(&str, u32)]) -> Value {
        let mut topics = Vec::new();
        for of_topic in partitions.chunk_by(|left, right| left.0 == right.0) {
            let indexes: Vec<u32> = of_topic.iter().map(|(_, index)| *index).collect();
            topics.push(json!({"name": of_topic[0].0, "partitions": indexes}));
        }
        self.body(json!({"topics": topics}))
    }

    /// For Produce. It has the same sequence until [`Producer::advance`] is called.
    pub fn produce(&self, (topic, index): (&str, u32), codec: i16, records: &[Record]) -> Value {
        let sequence = self.sequences.get(&(topic.to_owned(), index)).copied().unwrap_or(0);
        let batch = wire::from_bytes(&records::transactional((self.id, self.epoch, sequence), codec, records));
        self.body(json!({"topics": [{"name": topic, "partitions": [{"index": index, "records": batch}]}]}))
    }

    /// Notes that the broker has stored so many records.
    pub fn advance(&mut self, (topic, index): (&str, u32), count: usize) {
        *self.sequences.entry((topic.to_owned(), index)).or_default() += count as i32;
    }

    /// For AddOffsetsToTxn.
    pub fn add_offsets(&self, group: &str) -> Value {
        self.body(json!({"group": group}))
    }

    /// For TxnOffsetCommit, without a member and a generation.
    pub fn commit_offset(&self, group: &str, (topic, index): (&str, u32), offset: i64) -> Value {
        let topics = json!([{"name": topic, "partitions": [{"index": index, "offset": offset}]}]);
        self.body(json!({"group": group, "topics": topics}))
    }

    /// For EndTxn.
    pub fn end(&self, commit: bool) -> Value {
        self.body(json!({"commit": i8::from(commit)}))
    }
}
