//! A Kafka client that writes keys to a compacted topic and commits offsets, and what it was promised.
//!
//! It is the only writer, and waits for each response. So after a crash only its last request is in doubt.

use super::contents::Contents;
use super::transactions;
use crate::disk::StateHash;
use crate::kafka::compression::LZ4;
use crate::kafka::records::{self, ANYBODY, Record};
use crate::kafka::wire::{self, Parts};
use crate::promise::{Broken, broken};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Values and the metadata of commits have this size, so that a few of them fill a segment.
const TEXT_BYTES: usize = 150;
/// The offset that Kafka answers for a group without a commit.
const NO_COMMIT: i64 = -1;

/// A request for the default topic.
#[derive(Clone, Copy, Debug)]
pub(super) enum Request {
    /// A new value for this key.
    Put(&'static str),
    Tombstone(&'static str),
    /// New values for these keys, in one compressed batch.
    Compressed(&'static [&'static str]),
    /// The next records. [`Ledger::rewind`] begins again.
    Fetch,
    Commit {
        group: &'static str,
        offset: i64,
    },
    DeleteGroup(&'static str),
    /// Asks for the commit of this group.
    Committed(&'static str),
    /// For a topic of its own.
    Transactional(transactions::Request),
}

/// Everything that the client has sent and received.
#[derive(Clone, Default)]
pub(super) struct Ledger {
    /// The records by offset, as the log would be without compaction.
    sent: Vec<Sent>,
    /// The records below this offset were acknowledged or delivered.
    promised_end: usize,
    /// The commits that each group may have: the last answered one, and one without an answer.
    commits: BTreeMap<&'static str, Vec<i64>>,
    awaited: Option<Request>,
    /// What was read since the last rewind. Its end is where the next fetch begins.
    read: Contents,
    has_read_all: bool,
    pub(super) transactions: transactions::Ledger,
}

#[derive(Clone, Copy)]
struct Sent {
    key: &'static str,
    is_tombstone: bool,
    begins_batch: bool,
}

impl Ledger {
    /// Notes a request, and returns its bytes.
    pub(super) fn request(&mut self, request: Request) -> Vec<u8> {
        assert!(self.awaited.replace(request).is_none(), "the client waits for each response");
        let topics = |partition: Value| json!([{"name": "default", "partitions": [partition]}]);
        let (name, version, body) = match request {
            Request::Put(key) | Request::Tombstone(key) => {
                let sent = Sent { key, is_tombstone: matches!(request, Request::Tombstone(_)), begins_batch: true };
                let batch = records::batch(ANYBODY, &[sent.record(self.sent.len() as i64)]);
                self.sent.push(sent);
                ("Produce", 9, json!({"acks": -1, "topics": topics(json!({"records": wire::from_bytes(&batch)}))}))
            }
            Request::Compressed(keys) => {
                let mut all = Vec::new();
                for key in keys {
                    let sent = Sent { key, is_tombstone: false, begins_batch: all.is_empty() };
                    all.push(sent.record(self.sent.len() as i64));
                    self.sent.push(sent);
                }
                let batch = records::compressed(ANYBODY, LZ4, &all);
                ("Produce", 9, json!({"acks": -1, "topics": topics(json!({"records": wire::from_bytes(&batch)}))}))
            }
            Request::Fetch => {
                let partition = json!({"offset": self.read.end, "max": 1 << 20});
                ("Fetch", 12, json!({"max": 1 << 20, "topics": topics(partition)}))
            }
            Request::Commit { group, offset } => {
                self.commits_of(group).push(offset);
                let partition = json!({"offset": offset, "metadata": text_for(offset)});
                ("OffsetCommit", 8, json!({"group": group, "topics": topics(partition)}))
            }
            Request::DeleteGroup(group) => {
                self.commits_of(group).push(NO_COMMIT);
                ("DeleteGroups", 1, json!({"groups": [group]}))
            }
            Request::Committed(group) => ("OffsetFetch", 7, json!({"group": group, "topics": topics(json!(0))})),
            Request::Transactional(request) => self.transactions.request(request),
        };
        wire::request(wire::api(name), version, 0, &body)
    }

    /// Takes the complete responses out of `received`, and checks them.
    pub(super) fn receive(&mut self, received: &mut Vec<u8>) -> Result<(), Broken> {
        while let Some((_, response)) = wire::take(received) {
            let Some(request) = self.awaited.take() else {
                return broken("P14", format!("a response without a request: {response}"));
            };
            if let Request::Transactional(request) = request {
                self.transactions.answered(request, &response)?;
                continue;
            }
            let result = response.partitions().chain(response.list("groups")).next();
            let Some(result) = result.filter(|result| result.int("error") == 0 && response.int("error") == 0) else {
                return broken("P14", format!("{request:?} was answered {response}"));
            };
            match request {
                Request::Put(_) | Request::Tombstone(_) => self.produced(result.int("offset"), 1)?,
                Request::Compressed(keys) => self.produced(result.int("offset"), keys.len())?,
                Request::Fetch => self.fetched(result)?,
                Request::Commit { group, offset } => *self.commits_of(group) = vec![offset],
                Request::DeleteGroup(group) => *self.commits_of(group) = vec![NO_COMMIT],
                Request::Committed(group) => self.committed(group, result)?,
                Request::Transactional(_) => unreachable!("it has its own ledger"),
            }
        }
        Ok(())
    }

    pub(super) fn check_answered(&self) -> Result<(), Broken> {
        self.awaited.map_or(Ok(()), |request| broken("P14", format!("{request:?} was not answered")))
    }

    /// Forgets what was read, and any request that has ended with its process.
    pub(super) fn rewind(&mut self) {
        (self.awaited, self.read, self.has_read_all) = (None, Contents::default(), false);
    }

    /// What was read, once the fetches have reached the end of the log.
    pub(super) fn contents(&self) -> Option<&Contents> {
        self.has_read_all.then_some(&self.read)
    }

    /// Everything that decides which later responses break a promise.
    pub(super) fn hash_into(&self, hash: &mut StateHash) {
        self.transactions.hash_into(hash);
        hash.number(self.promised_end as u64);
        hash.number(self.sent.len() as u64);
        for sent in &self.sent {
            hash.bytes(sent.key.as_bytes());
            hash.number(sent.is_tombstone.into());
            hash.number(sent.begins_batch.into());
        }
        for (group, offsets) in &self.commits {
            hash.bytes(group.as_bytes());
            hash.number(offsets.len() as u64);
            offsets.iter().for_each(|offset| hash.number(offset.cast_unsigned()));
        }
    }

    fn produced(&mut self, offset: i64, count: usize) -> Result<(), Broken> {
        let expected = (self.sent.len() - count) as i64;
        if offset != expected {
            return broken("P2", format!("a record has got the offset {offset} instead of {expected}"));
        }
        self.promised_end = self.sent.len();
        Ok(())
    }

    fn fetched(&mut self, partition: &Value) -> Result<(), Broken> {
        let from = self.read.end;
        let Some(fetched) = records::decode_from(&partition.bytes("records"), from as i64) else {
            return broken("P7", format!("a fetch from offset {from} has a malformed batch"));
        };
        for (offset, record) in fetched.records {
            let Some(sent) = self.sent.get(offset as usize).filter(|sent| sent.record(offset) == record) else {
                return broken("P2", format!("offset {offset} has a record that was not sent for it: {record:?}"));
            };
            if self.read.log.last_key_value().is_some_and(|(last, _)| *last >= offset as u64) {
                return broken("P2", format!("offset {offset} is delivered twice, or out of order"));
            }
            self.read.log.insert(offset as u64, sent.key.into());
        }
        match fetched.next {
            Some(next) if next as u64 > from => {
                self.read.end = next as u64;
                Ok(())
            }
            _ if partition.int("end") as u64 == from => self.check_log(),
            _ => broken("P6", format!("a consumer gets no further than offset {from}")),
        }
    }

    /// A consumer that reads the whole log must end with the last value of each key, and without deleted keys.
    fn check_log(&mut self) -> Result<(), Broken> {
        let (end, promised_end) = (self.read.end as usize, self.promised_end);
        if end < promised_end {
            return broken("P1", format!("the log ends at {end}, but all below {promised_end} was acknowledged"));
        }
        if end > self.sent.len() {
            return broken("P2", format!("the log ends at {end}, but only {} records were sent", self.sent.len()));
        }
        if self.sent.get(end).is_some_and(|next| !next.begins_batch) {
            return broken("P2", format!("the log ends at {end}, in the middle of a batch"));
        }
        self.sent.truncate(end);
        (self.promised_end, self.has_read_all) = (end, true);
        let last_sent: BTreeMap<&str, u64> = self.sent.iter().map(|sent| sent.key).zip(0..).collect();
        let last_read: BTreeMap<&str, u64> = self.read.log.iter().map(|(offset, key)| (&**key, *offset)).collect();
        for (key, last) in last_sent {
            let is_deleted = self.sent[last as usize].is_tombstone;
            match last_read.get(key) {
                Some(offset) if *offset == last => {}
                None if is_deleted => {}
                Some(offset) if is_deleted => {
                    return broken("P6", format!("key {key} was deleted at {last}, and its value at {offset} is back"));
                }
                _ => return broken("P6", format!("the last value of key {key}, at offset {last}, is gone")),
            }
        }
        Ok(())
    }

    fn committed(&mut self, group: &'static str, partition: &Value) -> Result<(), Broken> {
        let (offset, possible) = (partition.int("offset"), self.commits_of(group));
        if !possible.contains(&offset) {
            return broken("P5", format!("group {group} has the commit {offset}, and not one of {possible:?}"));
        }
        *possible = vec![offset];
        if offset != NO_COMMIT {
            if partition.text("metadata") != text_for(offset) {
                return broken("P5", format!("the commit of group {group} has other metadata: {partition}"));
            }
            self.read.committed.insert(group, offset as u64);
        }
        Ok(())
    }

    fn commits_of(&mut self, group: &'static str) -> &mut Vec<i64> {
        self.commits.entry(group).or_insert_with(|| vec![NO_COMMIT])
    }
}

impl Sent {
    fn record(self, offset: i64) -> Record {
        let value = (!self.is_tombstone).then(|| text_for(offset).into());
        Record { time: 1, key: Some(self.key.into()), value, headers: Vec::new() }
    }
}

fn text_for(offset: i64) -> String {
    format!("{offset:-<TEXT_BYTES$}")
}
