//! The actions of Kafka's transactional producers, and of the operator who aborts their transactions.

use super::actions::Actor;
use super::client::ClientPhase;
use super::transactor::Transactor;
use crate::feature::Feature;
use crate::history::call::{Call, Group, LogOp, Operation, Reader, StagedOffset, TransactionOp, TransactionStep};

/// A client's transactional id is its name, unless it takes another one's.
const NAMES: [&str; 3] = ["kafka-1", "kafka-2", "kafka-3"];
/// Only a clock that is set reaches this timeout.
pub(crate) const LONG_TIMEOUT_MS: i64 = 600_000;

impl Actor<'_> {
    /// The next request of the client's transactional producer.
    pub(crate) fn transact_in_kafka(&mut self) -> Option<Call> {
        let transactor = &mut self.client.transactor;
        if self.client.open.iter().any(|moment| transactor.awaits(&self.history.open[moment].call.operations[0])) {
            return None;
        }
        // The request could reach a new topic of the same name.
        if transactor.planned.iter().filter_map(Operation::log).any(|log| !self.history.is_live(log)) {
            transactor.give_up();
        }
        let mishaps = [("none", 60), ("restarts", 1), ("gives up", 1)];
        match self.dice.weighted("producer", &mishaps) {
            "restarts" => *transactor = Transactor::default(),
            "gives up" => transactor.give_up(),
            _ => {}
        }
        if transactor.planned.is_empty() {
            match transactor.producer.filter(|_| !transactor.needs_new_epoch) {
                Some(producer) => self.plan_step(producer)?,
                None => self.plan_init(),
            }
        }
        Some(Call { level: self.level_max, ..Call::from(self.client.transactor.planned.front()?.clone()) })
    }

    fn plan_init(&mut self) {
        let current = self.client.transactor.producer;
        let name = match current {
            Some(current) => self.history.kafka.producers[current].name,
            None if self.dice.percent("takes any id", 20) => self.dice.pick("id", &NAMES),
            None => self.client.name,
        };
        let timeout_ms = self.dice.weighted("timeout ms", &[(LONG_TIMEOUT_MS, 5), (3000, 2), (50, 1)]);
        let producer = self.history.kafka.add_producer(name, timeout_ms);
        let init = Operation::Transaction(TransactionOp::Init { producer, current });
        self.client.transactor = Transactor { planned: [init].into(), ..Transactor::default() };
    }

    fn plan_step(&mut self, producer: usize) -> Option<()> {
        let open = self.client.transactor.transaction;
        let ends = u32::from(open.is_some());
        let consumes = self.with(Feature::KafkaGroups, 3) + self.with(Feature::ConsumerProtocol, 3);
        let steps = [("produce", 8), ("offset", consumes), ("commit", 5 * ends), ("abort", 2 * ends)];
        match self.dice.weighted("step", &steps) {
            "produce" => self.plan_batch(producer)?,
            "offset" => self.plan_offset(producer)?,
            "commit" => self.plan_request(open?, TransactionStep::Commit),
            _ => self.plan_request(open?, TransactionStep::Abort),
        }
        Some(())
    }

    fn plan_batch(&mut self, producer: usize) -> Option<()> {
        let log = self.log()?;
        let transaction = self.open_transaction(producer);
        if !self.history.logs_of_transaction(transaction).contains(&log) {
            self.plan_request(transaction, TransactionStep::AddLog(log));
        }
        let batch = match self.take_sequence_back(producer, transaction, log) {
            Some(batch) => batch,
            None => self.new_batch(log),
        };
        let publish = self.client.transactor.add_batch(self.history, transaction, batch);
        self.client.transactor.planned.push_back(publish);
        Some(())
    }

    /// When librdkafka aborts, it takes back the sequences of batches whose responses it has not got. Returns a batch
    /// of the same size as the producer's last one in this log, if that was aborted.
    fn take_sequence_back(&mut self, producer: usize, transaction: usize, log: usize) -> Option<usize> {
        let own = self.history.kafka.all.iter().enumerate().filter(|(_, it)| it.producer == producer);
        let batches = own.flat_map(|(number, it)| it.batches.iter().map(move |batch| (number, *batch)));
        let (earlier, last) = batches.rev().find(|(_, batch)| self.history.batches[*batch].log == log)?;
        let is_aborted = earlier != transaction && self.history.kafka.all[earlier].is_abort_sent;
        if !is_aborted || !self.dice.percent_aside("the sequence is used again", 30) {
            return None;
        }
        let count = self.history.batches[last].messages.len();
        *self.client.transactor.sequences.get_mut(&log)? -= count as i32;
        let batch = self.batch_of(log, count);
        self.history.batches[batch].reuses_sequence = true;
        self.history.count("sequences used again after an abort");
        Some(batch)
    }

    /// The position of the client's own consumer, if that has one.
    fn plan_offset(&mut self, producer: usize) -> Option<()> {
        let log = self.log_with_groups()?;
        let transaction = self.open_transaction(producer);
        if self.history.kafka.all[transaction].offset.is_some() {
            return None;
        }
        let is_member = matches!(&self.client.consumer.phase, ClientPhase::Assigned(logs) if logs.contains(&log));
        let member = is_member.then(|| self.client.consumer.membership.clone());
        let owns = self.client.member.owned.contains(&self.history.id_of(log));
        let member = owns.then(|| self.client.member.membership.clone()).or(member);
        let group = if member.is_some() { Group::Members } else { Group::Assigned };
        let next = self.client.position(group, log).unwrap_or_else(|| self.offset(log));
        self.plan_request(transaction, TransactionStep::AddGroup(group));
        self.plan_request(transaction, TransactionStep::Stage(StagedOffset { log, group, next }, member));
        Some(())
    }

    fn open_transaction(&mut self, producer: usize) -> usize {
        *self.client.transactor.transaction.get_or_insert_with(|| self.history.begin_transaction(producer))
    }

    fn plan_request(&mut self, transaction: usize, step: TransactionStep) {
        self.client.transactor.planned.push_back(Operation::Transaction(TransactionOp::Step(transaction, step)));
    }

    pub(super) fn abort_as_operator(&mut self) -> Option<Call> {
        let name = self.dice.pick("id", &NAMES);
        let is_used = self.history.kafka.producers.iter().any(|producer| producer.name == name);
        is_used.then(|| Operation::Transaction(TransactionOp::Abort { name }).into())
    }

    /// Says what a Kafka consumer's request is to make of transactions. Before the first one it has Java's defaults.
    pub(crate) fn with_isolation(&mut self, mut call: Call) -> Call {
        let has_transactions = !self.history.kafka.all.is_empty();
        match call.operations[0] {
            Operation::Log(_, LogOp::Read { reader, .. }) if self.speaks(Feature::Kafka) => {
                call.reads_uncommitted =
                    !has_transactions || (reader == Reader::Anybody && self.dice.percent("uncommitted", 25));
            }
            Operation::Log(_, LogOp::GetCommitted { .. }) if has_transactions => {
                call.requires_stable = self.dice.percent("requires stable offsets", 60);
            }
            _ => {}
        }
        call
    }
}
