//! A transactional Kafka producer, and what it was promised (P24).
//!
//! Transaction n writes the value n to each of two partitions, and commits the offset n. So a reader must find the same
//! numbers in both, and the group at the last of them.

use super::contents::Contents;
use crate::disk::StateHash;
use crate::kafka::compression::NONE;
use crate::kafka::records::{self, Record};
use crate::kafka::transactions::Producer;
use crate::kafka::wire::Parts;
use crate::promise::{Broken, Check, broken};
use serde_json::{Value, json};

const NAME: &str = "producer";
const TOPIC: &str = "t";
const GROUP: &str = "g";
/// Longer than all restarts together.
const TIMEOUT_MS: u32 = 3_600_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Request {
    CreateTopic,
    /// Changes a config of the topic, which a full disk must refuse.
    AlterInVain,
    /// A new producer takes the id.
    Init,
    /// Adds both partitions.
    Begin,
    Produce(u32),
    AddGroup,
    SendOffset,
    Commit,
    Abort,
    /// The committed records of both partitions. They fit one response.
    Fetch,
    /// The offset of the group. It must follow a fetch.
    GetOffset,
}

const WHOLE: [Request; 6] =
    [Request::Begin, Request::Produce(0), Request::Produce(1), Request::AddGroup, Request::SendOffset, Request::Commit];

#[derive(Clone, Default, Debug)]
pub(super) struct Ledger {
    producer: Option<Producer>,
    /// The numbers of the transactions that are known to be committed.
    committed: Vec<i64>,
    /// The number of the open transaction, or of the next one.
    number: i64,
    /// So many requests of [`WHOLE`] were answered for it.
    progress: usize,
    /// The producer's request without a response.
    in_doubt: Option<Request>,
}

impl Ledger {
    /// Notes a request, and returns its name, its version and its body.
    pub(super) fn request(&mut self, request: Request) -> (&'static str, i16, Value) {
        if !matches!(request, Request::AlterInVain | Request::Fetch | Request::GetOffset) {
            self.in_doubt = Some(request);
        }
        let producer = || self.producer.as_ref().expect("the workload has initialized it");
        let topics = |partitions: Value| json!([{"name": TOPIC, "partitions": partitions}]);
        match request {
            Request::CreateTopic => ("CreateTopics", 7, json!({"topics": [{"name": TOPIC, "count": 2}]})),
            Request::AlterInVain => {
                let configs = json!([{"config": "retention.ms", "value": "86400000"}]);
                ("IncrementalAlterConfigs", 1, json!({"resources": [{"kind": 2, "name": TOPIC, "configs": configs}]}))
            }
            Request::Init => ("InitProducerId", 4, json!({"transaction": NAME, "timeout": TIMEOUT_MS})),
            Request::Begin => ("AddPartitionsToTxn", 3, producer().add_partitions(&[(TOPIC, 0), (TOPIC, 1)])),
            Request::Produce(index) => ("Produce", 9, producer().produce((TOPIC, index), NONE, &[record(self.number)])),
            Request::AddGroup => ("AddOffsetsToTxn", 3, producer().add_offsets(GROUP)),
            Request::SendOffset => ("TxnOffsetCommit", 3, producer().commit_offset(GROUP, (TOPIC, 0), self.number)),
            Request::Commit | Request::Abort => ("EndTxn", 3, producer().end(request == Request::Commit)),
            Request::Fetch => {
                let partitions = json!([{"index": 0, "max": 1 << 16}, {"index": 1, "max": 1 << 16}]);
                ("Fetch", 12, json!({"isolation": 1, "max": 1 << 20, "topics": topics(partitions)}))
            }
            Request::GetOffset => ("OffsetFetch", 7, json!({"group": GROUP, "topics": topics(json!([0]))})),
        }
    }

    /// No crash is a reason to refuse anything.
    pub(super) fn answered(&mut self, request: Request, response: &Value) -> Check {
        let topics = response.list("topics").iter().chain(response.list("resources"));
        let mut parts = response.partitions().chain(topics).chain([response]);
        let is_refused = response.is_null() || parts.any(|part| part.int("error") != 0);
        if is_refused != (request == Request::AlterInVain) {
            return broken("P24", format!("{request:?} was answered {response}"));
        }
        match request {
            Request::AlterInVain => return Ok(()),
            Request::Fetch => return self.fetched(response),
            Request::GetOffset => return self.check_offset(response),
            Request::Init => self.producer = Producer::initialized(NAME, response).ok(),
            Request::Produce(index) => self.producer.as_mut().expect("it has produced").advance((TOPIC, index), 1),
            Request::Commit => self.note_commit(),
            _ => {}
        }
        (self.in_doubt, self.progress) = (None, self.progress + 1);
        if matches!(request, Request::Init | Request::Commit | Request::Abort) {
            (self.number, self.progress) = (self.number + 1, 0);
        }
        Ok(())
    }

    /// What the producer sends after a crash: it repeats its last request, and goes on up to a commit.
    pub(super) fn resumption(&self) -> Vec<Request> {
        match self.in_doubt {
            Some(end @ (Request::Init | Request::Abort)) => [&[end][..], &WHOLE[..]].concat(),
            _ => WHOLE[self.progress..].to_vec(),
        }
    }

    pub(super) fn contents(&self) -> Contents {
        let log = (0..).zip(&self.committed).map(|(offset, number)| (offset, number.to_string().into())).collect();
        Contents { log, end: self.committed.len() as u64, ..Contents::default() }
    }

    /// Adds nothing in a workload without transactions.
    pub(super) fn hash_into(&self, hash: &mut StateHash) {
        if self.producer.is_some() {
            hash.bytes(format!("{self:?}").as_bytes());
        }
    }

    fn note_commit(&mut self) {
        if self.committed.last() != Some(&self.number) {
            self.committed.push(self.number);
        }
    }

    fn fetched(&mut self, response: &Value) -> Check {
        let read: Vec<Vec<Record>> = response.partitions().map(committed_records).collect::<Result<_, _>>()?;
        if self.in_doubt == Some(Request::Commit) && read.iter().flatten().any(|it| *it == record(self.number)) {
            self.note_commit();
        }
        let expected: Vec<Record> = self.committed.iter().copied().map(record).collect();
        if read != [expected.clone(), expected] {
            return broken("P24", format!("{:?} are committed, and a consumer gets {read:?}", self.committed));
        }
        if self.progress == 0 && response.partitions().any(|it| it.int("stable") != it.int("end")) {
            return broken("P24", format!("no transaction has open records, and readers are held back: {response}"));
        }
        Ok(())
    }

    fn check_offset(&self, response: &Value) -> Check {
        let offset = response.partitions().next().map(|partition| partition.int("offset"));
        if offset != Some(self.committed.last().copied().unwrap_or(-1)) {
            return broken("P24", format!("{:?} are committed, and the group is at {offset:?}", self.committed));
        }
        Ok(())
    }
}

fn committed_records(partition: &Value) -> Result<Vec<Record>, Broken> {
    match records::decode_committed(partition, 0) {
        Some(fetched) => Ok(fetched.records.into_iter().map(|(_, record)| record).collect()),
        None => broken("P7", "a fetch has a malformed batch"),
    }
}

fn record(number: i64) -> Record {
    Record { time: 1, value: Some(number.to_string().into()), ..Record::default() }
}
