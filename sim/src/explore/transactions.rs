//! What Kafka's transactional producers do in several steps, and how their transactions end after the faults (P24).

use super::state::{Flow, MILLIS, World, fail};
use crate::check::isolation;
use crate::clients::{KAFKA, LINE, LONG_TIMEOUT_MS, producer_of};
use crate::excuse::Excuse;
use crate::feature::{Feature, Hazard};
use crate::history::History;
use crate::history::call::{Call, LogOp, Operation, Outcome, Reader, TransactionOp, TransactionStep};
use crate::kafka::compression::NONE;
use crate::kafka::records::Record;
use crate::kafka::wire::{self, Parts};
use crate::stored::image::LogImage;
use plimsoll_core::api::Level;
use plimsoll_core::effect::ConnectionId;
use serde_json::Value;
use std::collections::BTreeSet;

/// A producer waits so long for a reply before the others go on.
const PATIENCE_MS: u64 = 100;
/// Mostly enough to end one transaction and to begin the next.
const STEPS_MAX: usize = 12;

impl World {
    /// Single actions finish few transactions in a short run.
    pub(super) fn producer_goes_on(&mut self) -> Flow {
        let producers = self.kafka_producers();
        let client = producers[self.dice.below("client", producers.len())];
        for _ in 0..self.dice.pick("steps", &[1, 4, STEPS_MAX]) {
            self.transaction_step(client)?;
        }
        Ok(())
    }

    fn kafka_producers(&self) -> Vec<usize> {
        let may_produce =
            |it: &usize| self.clients[*it].has_rights && self.clients[*it].codec.protocol() == Feature::Kafka;
        (0..self.clients.len()).filter(may_produce).collect()
    }

    /// A batch and an offset can take two requests each.
    fn transaction_step(&mut self, client: usize) -> Flow {
        for _ in 0..2 {
            if self.is_serving() {
                self.act(client, |actor| actor.transact_in_kafka())?;
                self.run_until(PATIENCE_MS, |world| world.clients[client].open.is_empty())?;
            }
            if self.clients[client].transactor.planned.is_empty() {
                break;
            }
        }
        Ok(())
    }

    /// The first producer goes on until it has records in a new transaction, and no request under way.
    pub(super) fn open_new_transaction(&mut self) -> Flow<Option<usize>> {
        let first_new = self.history.kafka.all.len();
        for _ in 0..STEPS_MAX {
            self.transaction_step(KAFKA)?;
            let transactor = &self.clients[KAFKA].transactor;
            if let Some(number) = transactor.transaction.filter(|number| *number >= first_new)
                && transactor.may_end()
                && self.history.kafka.all[number].acknowledged > 0
                && self.history.is_certainly_open(number)
                && self.is_serving()
            {
                return Ok(Some(number));
            }
        }
        Ok(None)
    }

    /// Makes this the first producer's next step, and returns its request.
    fn plan_end(&mut self, number: usize, step: TransactionStep) -> Call {
        let end = Operation::Transaction(TransactionOp::Step(number, step));
        self.clients[KAFKA].transactor.planned.push_back(end.clone());
        Call { level: self.level_max(), ..Call::from(end) }
    }

    /// Publishes take all the room that they can get. An open transaction must still be able to end (P11).
    pub(super) fn end_on_full_disk(&mut self) -> Flow {
        // The space for an abort is reserved, if any space is. A commit can need the ballast.
        let has_ballast = self.machine.config.ballast_bytes > 0;
        if !has_ballast && self.machine.config.space_ahead == 0 {
            return Ok(());
        }
        self.recover_fully()?;
        // The broker makes its ballast again.
        self.wait(2 * self.machine.config.disk_full_retry_ms)?;
        let Some(number) = self.open_new_transaction()? else { return Ok(()) };
        self.expect("all requests are answered", |world| world.history.open.is_empty())?;
        self.fill_disk();
        let mut logs = self.history.logs_of_transaction(number);
        logs.retain(|log| self.addressable_logs().contains(log));
        for log in logs {
            for _ in 0..self.dice.pick("publishes", &[0, 1, 10]) {
                let publish = self.plain_publish(log, Level::Durable);
                self.send(LINE, publish)?;
                self.until_quiet(None)?;
            }
        }
        let step = if has_ballast && self.dice.percent("it commits", 50) {
            TransactionStep::Commit
        } else {
            TransactionStep::Abort
        };
        let call = self.plan_end(number, step);
        if self.dice.percent("the power fails", self.plan.against(Hazard::PowerLoss, 30).min(30)) {
            self.schedule_hazard(Hazard::PowerLoss, 2);
            self.send(KAFKA, call)?;
            return self.wait(PATIENCE_MS);
        }
        let probes_end_ns = self.now_ns() + 4 * self.machine.config.disk_full_retry_ms * MILLIS;
        self.eventually(|world| {
            if world.clients[KAFKA].transactor.planned.is_empty() {
                return Ok(None);
            }
            if world.now_ns() >= probes_end_ns && world.end_outgrows_ballast() {
                world.history.excuses.waive("P22", Excuse::WaitForRoom, 1);
                world.make_room();
            }
            if world.clients[KAFKA].open.is_empty() {
                world.send(KAFKA, call.clone())?;
            }
            Ok(Some(format!("transaction {number} can't end on a full disk")))
        })?;
        self.history.count("ends on a full disk");
        self.await_markers(|_, other| other == number)
    }

    /// Without reserved space, the outcome, a marker and the file `producers` can each need a sector of the ballast.
    fn end_outgrows_ballast(&self) -> bool {
        let (config, disk) = (&self.machine.config, self.disk());
        let is_small = config.ballast_bytes < 3 * u64::from(self.plan.disk.sector_bytes);
        let is_used_up = disk.options().capacity_bytes.is_some_and(|capacity| disk.used_bytes() >= capacity);
        config.space_ahead == 0 && is_small && is_used_up
    }

    /// An EndTxn arrives on a connection that its producer gave up before it began the open transaction (KAFKA-17754).
    pub(super) fn end_comes_late(&mut self) -> Flow {
        let old = self.machine.connect();
        self.disconnect(KAFKA);
        if let Some(number) = self.open_new_transaction()? {
            let body = producer_of(&self.history, number).end(!self.dice.percent("it aborts", 50));
            self.history.count("late ends");
            self.send_late(old, "EndTxn", &body)?;
        }
        self.machine.disconnect(old);
        Ok(())
    }

    /// The same for a batch whose transaction was aborted. It has the sequence that the next transaction has reached.
    pub(super) fn batch_comes_late(&mut self) -> Flow {
        let old = self.machine.connect();
        self.disconnect(KAFKA);
        if let Some(number) = self.open_after_abort()? {
            let log = self.history.logs_of_transaction(number)[0];
            let partition = (self.history.topic_of(log).name.as_str(), self.history.logs[log].index as u32);
            let mut producer = producer_of(&self.history, number);
            producer.advance(partition, self.clients[KAFKA].transactor.sequences[&log] as usize);
            let record = Record { key: Some(b"late".into()), value: Some(b"late".into()), ..Record::default() };
            let body = producer.produce(partition, NONE, &[record]);
            self.history.count("late batches");
            self.send_late(old, "Produce", &body)?;
        }
        self.machine.disconnect(old);
        Ok(())
    }

    /// The first producer aborts a transaction, and opens another in the same epoch.
    fn open_after_abort(&mut self) -> Flow<Option<usize>> {
        let Some(aborted) = self.open_new_transaction()? else { return Ok(None) };
        self.plan_end(aborted, TransactionStep::Abort);
        let next = self.open_new_transaction()?;
        Ok(next.filter(|next| self.history.kafka.all[*next].producer == self.history.kafka.all[aborted].producer))
    }

    fn send_late(&mut self, old: ConnectionId, name: &str, body: &Value) -> Flow {
        if self.machine.received(old).is_none() {
            return Ok(());
        }
        self.add_step(format_args!("on an old connection comes {name}"));
        self.machine.send_bytes(old, &wire::request(wire::api(name), 3, 0, body));
        self.observe()?;
        self.wait(PATIENCE_MS)?;
        if let Some((_, reply)) = self.machine.received(old).and_then(wire::take)
            && reply.partitions().chain([&reply]).all(|part| part.int("error") == 0)
        {
            return fail("P24", format!("a delayed {name} has reached the next transaction"));
        }
        Ok(())
    }

    /// A reader asks for the records of a transaction whose markers are written, and not forced.
    pub(super) fn read_during_commit(&mut self) -> Flow {
        let Some(number) = self.open_new_transaction()? else { return Ok(()) };
        self.send_commit(number)?;
        self.run_without_forces()?;
        self.ask_for_records(number)?;
        self.run_without_forces()
    }

    pub(super) fn send_commit(&mut self, number: usize) -> Flow {
        let commit = self.plan_end(number, TransactionStep::Commit);
        self.send(KAFKA, commit).map(drop)
    }

    pub(super) fn ask_for_records(&mut self, transaction: usize) -> Flow {
        let batch = &self.history.batches[self.history.kafka.all[transaction].batches[0]];
        let (log, from) = (batch.log, batch.offset.unwrap_or(batch.offset_min));
        if self.addressable_logs().contains(&log) {
            self.send(LINE, Call::on_log(log, LogOp::Read { from, max: 1000, reader: Reader::Anybody }))?;
        }
        Ok(())
    }

    /// Some producers go on. What the others have left ends by its timeout (P22), or when they are replaced.
    pub(super) fn transactions_end(&mut self) -> Flow {
        if self.history.kafka.all.is_empty() {
            return Ok(());
        }
        self.lost_transactions_end()?;
        for client in self.kafka_producers() {
            for _ in 0..self.dice.pick("last steps", &[0, 2, 4]) {
                self.transaction_step(client)?;
            }
        }
        self.expect("all requests are answered", |world| world.history.open.is_empty())?;
        self.await_markers(|history, number| history.kafka.producer_of(number).timeout_ms < LONG_TIMEOUT_MS)?;
        for name in BTreeSet::from_iter(self.history.kafka.producers.iter().map(|producer| producer.name)) {
            let producer = self.history.kafka.add_producer(name, LONG_TIMEOUT_MS);
            self.insist(KAFKA, &Operation::Transaction(TransactionOp::Init { producer, current: None }).into())?;
        }
        self.await_markers(|_, _| true)?;
        self.wait(PATIENCE_MS)?;
        let now = self.history.tick();
        for transaction in &mut self.history.kafka.all {
            transaction.released.get_or_insert(now);
        }
        for log in self.history.live_logs() {
            self.kafka_reads_committed(log)?;
        }
        Ok(())
    }

    /// A transaction that has lost a record is aborted in all its logs, and holds no reader back any more.
    fn lost_transactions_end(&mut self) -> Flow {
        let is_removed = |batch: &usize| {
            let batch = &self.history.batches[*batch];
            let start = LogImage::read(&self.history.logs[batch.log].folder(), self.disk()).start;
            self.history.is_live(batch.log) && batch.offset.is_some_and(|offset| offset < start)
        };
        let mut lost = Vec::from_iter(0..self.history.kafka.all.len());
        lost.retain(|number| self.history.kafka.all[*number].released.is_none());
        lost.retain(|number| self.history.kafka.all[*number].batches.iter().any(is_removed));
        if lost.is_empty() {
            return Ok(());
        }
        // The broker may have yet to notice that the disk has room again.
        self.wait(2 * self.machine.config.disk_full_retry_ms + PATIENCE_MS)?;
        let now = self.history.tick();
        for number in &lost {
            self.history.kafka.all[*number].released = Some(now);
        }
        for log in self.history.live_logs() {
            let publish = self.plain_publish(log, Level::Durable);
            if let Outcome::Done { value: Some(offset), .. } = self.ask(LINE, publish)? {
                let read = LogOp::Read { from: offset as u64, max: 1000, reader: Reader::Anybody };
                self.ask(KAFKA, Call::on_log(log, read))?;
            }
        }
        Ok(())
    }

    /// Waits until some transactions have all their markers.
    fn await_markers(&mut self, is_meant: impl Fn(&History, usize) -> bool) -> Flow {
        self.eventually(|world| {
            let disk = world.machine.disk(world.primary());
            for log in world.history.live_logs() {
                for number in isolation::read_outcomes(&mut world.history, log, disk)? {
                    if is_meant(&world.history, number) {
                        return Ok(Some(format!("transaction {number} is open in {}", world.history.address(log))));
                    }
                }
            }
            Ok(None)
        })
    }

    fn kafka_reads_committed(&mut self, log: usize) -> Flow {
        let LogImage { start: mut from, end, .. } = LogImage::read(&self.history.logs[log].folder(), self.disk());
        let max = self.dice.pick("most", &[1000, 1]);
        self.eventually(|world| {
            while from < end {
                let read = Call::on_log(log, LogOp::Read { from, max, reader: Reader::Anybody });
                // Retention can overtake it.
                let Outcome::Delivered(delivery) = world.ask(KAFKA, read)? else { break };
                let Some(span) = delivery.span() else {
                    return Ok(Some(format!("a consumer is stuck at offset {from} of {}", world.history.address(log))));
                };
                from = span.end;
            }
            Ok(None)
        })
    }
}
