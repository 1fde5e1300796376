//! What clients do after each recovery: they read everything back, repeat what they can, and go on working.

use super::clients::Clients;
use super::machine::{Machine, Observer};
use super::workload::{COMPACTED_MS, ClientId, KAFKA, Workload};
use crate::check::recovery::Recovered;
use crate::check::{format, isolation, queues, topics};
use crate::history::call::{Call, Group, LogOp, Moment, Operation, Outcome, Queue, QueueOp, Reader, TopicOp};
use crate::history::register::Cell;
use crate::promise::{Broken, Check, broken};
use crate::stored::Layer;
use std::collections::BTreeSet;

pub(super) struct ReadBack<'a> {
    pub(super) workload: &'a Workload,
    pub(super) machine: &'a mut Machine,
    pub(super) clients: &'a mut Clients,
    pub(super) observer: &'a mut dyn Observer,
}

const LINE: ClientId = 0;

impl ReadBack<'_> {
    /// Lets the broker recover, and returns what it has. `expected`: what the recovery must end with.
    pub(super) fn run(mut self, expected: Option<&Recovered>) -> Result<Recovered, Broken> {
        self.features_are_listed()?;
        self.machine.run(self.clients, self.observer, usize::MAX)?;
        let process = &self.machine.process;
        let recovered = match (&process.halted, self.machine.recovered.take()) {
            (None, Some(recovered)) => recovered,
            // The damage was detected. Nothing may be changed, so that a person can still save the data.
            (Some(_), _) if process.disk.is_damaged() && self.machine.ops == 0 => return Ok(Recovered::default()),
            (Some(_), _) if process.disk.is_damaged() => return broken("P7", "a start that was refused changes files"),
            (Some(halt), _) => return broken("P8", format!("the start failed: {}", halt.reason)),
            (None, None) => return broken("P8", "the start does not end"),
        };
        if let Some(expected) = expected {
            recovered.equals(expected, &self.clients.history)?;
        }
        topics::has_inherited(&self.clients.history, 0)?;
        if self.clients.history.topics[0].logs.is_empty() {
            self.ask(LINE, Operation::Topic(0, TopicOp::Create).into())?;
        }
        if self.workload.uses_kafka() {
            self.go_on_with_kafka()?;
        } else {
            for log in self.clients.history.live_logs() {
                self.go_on(log)?;
            }
        }
        self.features_are_listed()?;
        Ok(recovered)
    }

    fn go_on(&mut self, log: usize) -> Check {
        let known = &self.clients.history.logs[log];
        let (has_group, has_retries) = (known.cells.was_fetched, known.has_retries);
        let used = Queue::ALL.into_iter().filter(|queue| known.cells.was_set(Cell::QueueExists(*queue)));
        let mut workers = Vec::from_iter(used.map(|queue| (queue, BTreeSet::new())));
        if has_retries {
            self.on_log(log, LogOp::Queue(Queue::Jobs, QueueOp::Retry))?;
        }
        self.read_all(LINE, log)?;
        if has_group {
            self.consume(log)?;
        }
        for (queue, held) in &mut workers {
            self.reserve_all(log, *queue, held)?;
            self.confirm_one(log, *queue, held)?;
        }
        self.publish(log)?;
        self.read_all(LINE, log)?;
        for (queue, held) in &mut workers {
            self.reserve_all(log, *queue, held)?;
            // Each confirmation lets the next message of its key go.
            while (*queue == Queue::ByKey || has_retries) && self.confirm_one(log, *queue, held)? {
                self.reserve_all(log, *queue, held)?;
            }
        }
        let (history, disk) = (&self.clients.history, &self.machine.process.disk);
        if has_retries && let Some(offset) = queues::unfinished(history, log, Queue::Jobs, disk) {
            return broken("P6", format!("the retry of offset {offset} is lost"));
        }
        queues::dead_letters(history, log, disk)
    }

    fn read_all(&mut self, client: ClientId, log: usize) -> Check {
        // Single messages from the middle of a segment use its sidecar.
        let config = &self.machine.config;
        let (mut from, max) = (0, if config.index_stride_bytes < config.segment_bytes { 1 } else { 1000 });
        while let Outcome::Delivered(delivery) =
            self.ask(client, Call::on_log(log, LogOp::Read { from, max, reader: Reader::Anybody }))?
            && let Some(span) = delivery.span()
        {
            from = span.end;
        }
        Ok(())
    }

    /// The group repeats its last acknowledgement. The answer must not rest on the page cache.
    fn consume(&mut self, log: usize) -> Check {
        self.on_log(log, LogOp::Fetch { max: 1000 })?;
        let committed = self.clients.history.logs[log].cells.possible(Cell::Committed(Group::Ordered), Moment::MAX);
        if let Some(&next @ 1..) = committed.first() {
            self.on_log(log, LogOp::Commit { group: Group::Ordered, next: next as u64, member: None })?;
        }
        Ok(())
    }

    fn reserve_all(&mut self, log: usize, queue: Queue, held: &mut BTreeSet<u64>) -> Check {
        let reserve = LogOp::Queue(queue, QueueOp::Reserve { max: 1000, lease_ms: 1_000_000 });
        while let Outcome::Delivered(delivery) = self.on_log(log, reserve.clone())?
            && delivery.span().is_some()
        {
            match (&delivery.messages[..], &delivery.counts[..]) {
                // A job that comes alone also runs alone (docs/queue-reference.md: redeliveries).
                ([(offset, _)], [count]) if *count > 1 && queue == Queue::Jobs => {
                    _ = self.on_log(log, LogOp::Queue(queue, QueueOp::Confirm { offset: *offset }))?
                }
                (messages, _) => held.extend(messages.iter().map(|(offset, _)| *offset)),
            }
        }
        queues::withholds_nothing(&self.clients.history, log, queue, held, &self.machine.process.disk)
    }

    /// Returns whether there was one.
    fn confirm_one(&mut self, log: usize, queue: Queue, held: &mut BTreeSet<u64>) -> Result<bool, Broken> {
        let Some(offset) = held.pop_first() else { return Ok(false) };
        self.on_log(log, LogOp::Queue(queue, QueueOp::Confirm { offset })).map(|_| true)
    }

    /// Repeats the publishes that have an id, and adds a message.
    fn publish(&mut self, log: usize) -> Check {
        for batch in self.clients.history.logs[log].batches.clone() {
            if self.clients.history.batches[batch].id.is_some() {
                self.on_log(log, LogOp::publish(batch))?;
            }
        }
        let publish = LogOp::publish(self.clients.new_batch(log, &["new"]));
        if self.on_log(log, publish.clone())?.error().is_none() {
            return Ok(());
        }
        self.on_log(log, LogOp::Purge { before: self.clients.history.logs[log].durable_end(Moment::MAX) })?;
        match self.on_log(log, publish)?.error() {
            Some(_) => broken("P12", "everything was purged, and there is no room for a message"),
            None => Ok(()),
        }
    }

    fn go_on_with_kafka(&mut self) -> Check {
        self.read_with_kafka()?;
        let mut requests = Vec::new();
        if self.clients.history.kafka.producers.is_empty() {
            // Compaction goes on from whatever the crash has left.
            self.machine.advance(COMPACTED_MS, self.clients, self.observer)?;
            requests.extend(["PUB DURABLE new/*150", "COMMIT assigned 3"]);
            requests.extend(self.clients.history.has_compression.then_some("LZ4 x/*150 y/*150"));
        } else {
            if let Some(unanswered) = self.clients.transactor.planned.front() {
                self.ask(KAFKA, unanswered.clone().into())?;
            }
            requests.extend(["TXN add", "TXN produce", "TXN commit"]);
        }
        for request in requests {
            let call = self.clients.call_for(request);
            self.ask(KAFKA, call)?;
        }
        self.read_with_kafka()?;
        isolation::none_is_open(&self.clients.history, &self.machine.process.disk)
    }

    fn read_with_kafka(&mut self) -> Check {
        for log in self.clients.history.live_logs() {
            self.read_all(KAFKA, log)?;
            for group in [Group::Assigned, Group::Members] {
                self.ask(KAFKA, Call::on_log(log, LogOp::GetCommitted { group }))?;
            }
        }
        Ok(())
    }

    fn features_are_listed(&self) -> Check {
        if self.workload.uses_kafka() {
            format::features_are_listed("the disk", &self.machine.process.disk, Layer::Platter)?;
        }
        Ok(())
    }

    fn on_log(&mut self, log: usize, op: LogOp) -> Result<Outcome, Broken> {
        self.ask(LINE, Call::on_log(log, op))
    }

    fn ask(&mut self, client: ClientId, call: Call) -> Result<Outcome, Broken> {
        self.machine.send(client, &self.clients.send(client, call, false));
        self.machine.run_until_answered(self.clients, self.observer)?;
        Ok(self.clients.last.take().expect("it was answered"))
    }
}
