//! The client's side of a fetch session (KIP-227). A connection has one, with one request at a time.

use crate::history::History;
use crate::history::call::{Call, LogOp, Operation, Reader, SessionFetch, TopicPartition};
use crate::kafka::wire::{self, Parts};
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct FetchSession {
    /// 0: there is none.
    id: i64,
    epoch: i64,
    requested: BTreeMap<TopicPartition, FetchPosition>,
    /// What the broker has last said of each partition, unless that was an error.
    ends: BTreeMap<TopicPartition, u64>,
}

#[derive(PartialEq, Eq)]
struct FetchPosition {
    from: u64,
    max: u64,
    leader_epoch: Option<i64>,
}

impl FetchSession {
    pub(super) fn next_fetch(&mut self, call: &Call, history: &History) -> SessionFetch {
        if self.id == 0 {
            *self = FetchSession::default();
        }
        let mut fetch = SessionFetch { id: self.id, epoch: self.epoch, ..SessionFetch::default() };
        let mut before = std::mem::take(&mut self.requested);
        for operation in &call.operations {
            let Operation::Log(log, LogOp::Read { from, max, reader }) = *operation else { continue };
            let leader_epoch = if let Reader::Follower { leader } = reader { Some(leader) } else { None };
            let (partition, requested) = (history.partition_of(log), FetchPosition { from, max, leader_epoch });
            if before.remove(&partition).as_ref() == Some(&requested) {
                fetch.unchanged.push(log);
            }
            fetch.known_ends.extend(self.ends.get(&partition).map(|end| (log, *end)));
            self.requested.insert(partition, requested);
        }
        fetch.forgotten = before.into_keys().collect();
        self.ends.retain(|partition, _| self.requested.contains_key(partition));
        self.epoch += 1;
        fetch
    }

    /// `received` begins with the response to the session's request, or with a part of it.
    pub(crate) fn track_response(&mut self, received: &[u8], history: &History) {
        let Some((_, response)) = wire::take(&mut received.to_vec()) else { return };
        self.id = response.int("session");
        for entry in response.list("topics") {
            let Some(topic) = history.topics.iter().position(|topic| topic.name == entry.text("name")) else {
                continue;
            };
            for part in entry.list("partitions") {
                let partition = TopicPartition { topic, index: part.int("index") as usize };
                match part.int("error") {
                    0 => self.ends.insert(partition, part.int("end") as u64),
                    _ => self.ends.remove(&partition),
                };
            }
        }
    }
}
