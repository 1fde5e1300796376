//! The requests of workloads. They are written like those of the line protocol, with these differences:
//!
//! - A message is `[key/]name[*bytes]`. Its name is for people, except that `later…` has a delay and `null` no value.
//! - `PUBB DURABLE a b` is a batch, `LZ4 a b` a compressed one, and `ID 7:1 DURABLE a` a publish with that id.
//! - `TX` is followed by its parts, with `; ` between them. `TXN` is a step of Kafka's transactional producer.
//! - There is one ordered group, which needs no name. Queues and Kafka's groups have the names of the history.
//! - `@t#1` is a partition. Without `@` a request is for the first topic of its workload.

use super::clients::Clients;
use super::workload::LATER_MS;
use crate::clients::LONG_TIMEOUT_MS;
use crate::clients::transactor::Transactor;
use crate::history::call::{
    Call, Group, LogOp, Operation, Queue, QueueOp, Reader, StagedOffset, TopicOp, TransactionOp, TransactionStep,
};
use crate::history::{NUMBER_HEADER, PublishId};
use crate::kafka::compression::LZ4;
use crate::stored::image::MessageContent;
use plimsoll_core::api::Level;
use std::str::FromStr;

impl Clients {
    /// Panics if a workload has a mistake.
    pub(super) fn call_for(&mut self, line: &str) -> Call {
        if let Some(parts) = line.strip_prefix("TX ") {
            let operations = parts.split("; ").flat_map(|part| self.call_for(part).operations).collect();
            return Call { is_transaction: true, ..Call::of(operations) };
        }
        let (address, words): (Vec<&str>, Vec<&str>) = line.split(' ').partition(|word| word.starts_with('@'));
        let address = address.first().map_or(&*self.history.topics[0].name, |word| &word[1..]);
        let (name, index) = address.split_once('#').unwrap_or((address, "0"));
        let topic = self.history.topics.iter().position(|topic| topic.name == name).expect("a topic of the workload");
        let op = match words[..] {
            ["CREATE"] => TopicOp::Create,
            ["DELETE"] => TopicOp::Delete,
            ["GROW", partitions] => TopicOp::Grow { partitions: number(partitions) },
            ["ALTER", value] => TopicOp::Alter { value: number(value) },
            ["CONFIG", value] => TopicOp::SetKafkaConfig { value: number(value) },
            _ => return self.call_on_log(self.history.topics[topic].logs[number::<usize>(index)], &words),
        };
        Operation::Topic(topic, op).into()
    }

    fn call_on_log(&mut self, log: usize, words: &[&str]) -> Call {
        let op = match *words {
            ["TXN", step] => return self.transaction_step(log, step).into(),
            ["UNSUBSCRIBE", name] => return Operation::Unsubscribe(group(name)).into(),
            ["PUB" | "PUBB", _, ref messages @ ..] => LogOp::publish(self.new_batch(log, messages)),
            ["LZ4", ref messages @ ..] => {
                let batch = self.new_batch(log, messages);
                self.history.set_codec(batch, LZ4);
                LogOp::publish(batch)
            }
            ["ID", id, _, message] => LogOp::publish(self.batch_with_id(log, id, message)),
            ["READ", from, max] => LogOp::Read { from: number(from), max: number(max), reader: Reader::Anybody },
            ["FETCH", max] => LogOp::Fetch { max: number(max) },
            ["ACK", offset] => LogOp::Commit { group: Group::Ordered, next: number::<u64>(offset) + 1, member: None },
            ["COMMIT", name, next] => LogOp::Commit { group: group(name), next: number(next), member: None },
            ["SEEK", to] => LogOp::Seek { to: number(to) },
            ["DELETE", "group"] => LogOp::DeleteGroup,
            ["PURGE", before] => LogOp::Purge { before: number(before) },
            [verb, name, ref numbers @ ..] => {
                let numbers = Vec::from_iter(numbers.iter().map(|word| number(word)));
                return call_on_queue(log, Queue::named(name).expect("a queue"), verb, &numbers);
            }
            _ => panic!("no workload can send {words:?}"),
        };
        let level = words.iter().find_map(|word| Level::parse(word.as_bytes())).unwrap_or(Level::Durable);
        Call { level, ..Call::on_log(log, op) }
    }

    pub(super) fn new_batch(&mut self, log: usize, words: &[&str]) -> usize {
        let mut messages = Vec::new();
        for (at, word) in (self.history.messages.len()..).zip(words) {
            let (key, rest) = word.split_once('/').map_or((None, *word), |(key, rest)| (Some(key.into()), rest));
            let (name, bytes) = rest.split_once('*').map_or((rest, 0), |(name, bytes)| (name, number(bytes)));
            let mut content =
                MessageContent { key, value: format!("{:-<bytes$}", format!("{at}.")), headers: Vec::new() };
            let due_ms = name.starts_with("later").then_some(self.history.wall_ms + LATER_MS);
            content.headers.extend(due_ms.map(|_| ("plimsoll-delay".into(), LATER_MS.to_string())));
            if name == "null" {
                content.value.clear();
                content.headers.push((NUMBER_HEADER.into(), at.to_string()));
            }
            messages.push((content, due_ms));
        }
        self.history.add_batch(log, messages)
    }

    fn batch_with_id(&mut self, log: usize, id: &str, message: &str) -> usize {
        let (producer, sequence) = id.split_once(':').expect("two numbers");
        let id = Some(PublishId::Numbers { producer: number(producer), sequence: number(sequence) });
        let known = self.history.batches.iter().position(|batch| batch.id == id);
        let batch = known.unwrap_or_else(|| self.new_batch(log, &[message]));
        self.history.batches[batch].id = id;
        batch
    }

    fn transaction_step(&mut self, log: usize, step: &str) -> Operation {
        let operation = if step == "init" {
            self.transactor = Transactor::default();
            let producer = self.history.kafka.add_producer("producer", LONG_TIMEOUT_MS);
            Operation::Transaction(TransactionOp::Init { producer, current: None })
        } else {
            let producer = self.transactor.producer.expect("the workload has initialized it");
            let transaction =
                *self.transactor.transaction.get_or_insert_with(|| self.history.begin_transaction(producer));
            let of = |step| Operation::Transaction(TransactionOp::Step(transaction, step));
            match step {
                "produce" => {
                    let batch = self.new_batch(log, &["record"]);
                    self.transactor.add_batch(&mut self.history, transaction, batch)
                }
                "add" => of(TransactionStep::AddLog(log)),
                "group" => of(TransactionStep::AddGroup(Group::Assigned)),
                "offset" => of(TransactionStep::Stage(StagedOffset { log, group: Group::Assigned, next: 1 }, None)),
                "commit" => of(TransactionStep::Commit),
                "abort" => of(TransactionStep::Abort),
                _ => panic!("a transaction has no step {step}"),
            }
        };
        self.transactor.planned.push_back(operation.clone());
        operation
    }
}

fn call_on_queue(log: usize, queue: Queue, verb: &str, numbers: &[u64]) -> Call {
    let (op, wait_ms) = match (verb, numbers) {
        ("RESERVE", &[max, wait_ms, lease_ms]) => (QueueOp::Reserve { max, lease_ms }, wait_ms),
        ("OPEN", []) => (QueueOp::Open, 0),
        ("CONFIGURE", &[lease_ms]) => (QueueOp::Configure { lease_ms }, 0),
        ("EXPIRE", &[after_ms]) => (QueueOp::Expire { after_ms }, 0),
        ("CONFIRM", &[offset]) => (QueueOp::Confirm { offset }, 0),
        ("ABORT", &[offset]) => (QueueOp::Fail { offset, delay_ms: 0 }, 0),
        ("ABORT", &[offset, delay_ms]) => (QueueOp::Fail { offset, delay_ms }, 0),
        ("CANCEL", &[offset]) => (QueueOp::Cancel { offset }, 0),
        ("RETRY", []) => (QueueOp::Retry, 0),
        ("DELETE", []) => (QueueOp::Delete, 0),
        _ => panic!("no workload can send {verb} with {numbers:?}"),
    };
    Call { wait_ms, needs_lease: true, ..Call::on_log(log, LogOp::Queue(queue, op)) }
}

fn group(name: &str) -> Group {
    Group::ALL.into_iter().find(|group| group.name() == name).expect("a group")
}

fn number<T: FromStr>(word: &str) -> T {
    word.parse().unwrap_or_else(|_| panic!("{word} is no number"))
}
