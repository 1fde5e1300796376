//! Kafka's share consumers. They work on the same queues as all other workers.

use super::actions::Actor;
use super::client::Consumer;
use crate::history::call::{
    Call, LogOp, Membership, Operation, Outcome, Queue, QueueOp, ReplyError, ShareOp, ShareRequest,
};
use crate::history::members::{JOINS, LEAVES};
use crate::history::register::Cell;

impl Consumer {
    /// After an error of the whole request it can't know the epoch, and opens a new session.
    pub(crate) fn answered_in_session(&mut self, request: &ShareRequest, outcomes: &[Outcome]) {
        let has_failed = |outcome: &Outcome| outcome.error().is_some_and(|it| *it != ReplyError::Conflict);
        if !request.is_wrong && outcomes.iter().all(has_failed) {
            self.share_sessions.remove(&request.queue);
        }
    }
}

impl Actor<'_> {
    pub(crate) fn consume_shared(&mut self) -> Option<Call> {
        let queue = self.queue_to_share();
        let steps = [
            ("fetch and acknowledge", 30),
            ("acknowledge", 30),
            ("fetch", 6),
            ("renew", 5),
            ("accept any", 4),
            ("wrong epoch", 3),
            ("close", 3),
            ("reopen", 1),
            ("heartbeat", 5),
            ("leave", 1),
            ("configure", 1),
            ("reset", 2),
        ];
        let step = self.dice.weighted("step", &steps);
        self.step_as_share_consumer(queue, step)
    }

    pub(crate) fn step_as_share_consumer(&mut self, queue: Queue, step: &str) -> Option<Call> {
        if !self.client.open.is_empty() {
            return None;
        }
        let logs = if queue == Queue::Shared { self.history.live_logs() } else { self.logs_with(queue) };
        let detached = logs.iter().copied().find(|log| !self.history.attached.contains_key(&(queue, *log)));
        let may_create = queue == Queue::Shared && detached.is_some();
        match step {
            "leave" => Some(self.share_heartbeat(queue, LEAVES, None)),
            _ if step == "configure" || (may_create && self.dice.percent("configures first", 40)) => {
                Some(Operation::Share(ShareOp::Configure).into())
            }
            _ if may_create || step == "heartbeat" => {
                // Unless it gets a response, it joins again.
                let epoch = std::mem::replace(&mut self.client.consumer.share_epoch, JOINS);
                Some(self.share_heartbeat(Queue::Shared, epoch, None))
            }
            // It names only a topic that has the queue, because it would create that with other settings.
            _ if detached.is_some() => Some(self.share_heartbeat(queue, JOINS, detached)),
            _ if logs.is_empty() => None,
            "reset" => self.reset(queue),
            _ => self.work_in_session(queue, step, logs),
        }
    }

    pub(crate) fn reset(&mut self, queue: Queue) -> Option<Call> {
        let (log, having) = (self.log()?, self.logs_with(queue));
        let topic = self.history.topic_of(log);
        // It would create the queue where that is missing.
        if topic.unfinished.is_some() || !topic.logs.iter().all(|log| having.contains(log)) {
            return None;
        }
        let mut resets = Vec::new();
        for log in topic.logs.clone() {
            let mut to = self.offset(log).min(self.history.stable_min(log, u64::MAX));
            if self.history.shows_only_replicated(log) {
                to = 0;
            }
            resets.push(Operation::Log(log, LogOp::Queue(queue, QueueOp::Reset { to })));
        }
        Some(Call::of(resets))
    }

    /// Makes the next request of the client's session out of these operations.
    pub(crate) fn in_share_session(&mut self, queue: Queue, operations: Vec<Operation>) -> Call {
        let session = self.client.consumer.share_sessions.entry(queue).or_default();
        let reserves = operations.iter().filter(|it| matches!(it, Operation::Log(_, op) if op.consumes()));
        let requested: Vec<usize> = reserves.filter_map(Operation::log).collect();
        let before = if requested.is_empty() { Vec::new() } else { std::mem::replace(&mut session.logs, requested) };
        let (unchanged, forgotten) = before.into_iter().partition(|log| session.logs.contains(log));
        let (member, epoch) = (self.client.name, session.epoch);
        session.epoch += 1;
        let share = Some(ShareRequest { queue, member, epoch, is_wrong: false, unchanged, forgotten });
        Call { share, level: self.level_max, ..Call::of(operations) }
    }

    pub(crate) fn share_heartbeat(&self, queue: Queue, epoch: i64, log: Option<usize>) -> Call {
        let member = Membership::with_epoch(self.client.name, epoch);
        Operation::Share(ShareOp::Heartbeat { queue, member, log }).into()
    }

    fn queue_to_share(&mut self) -> Queue {
        let weight = |queue| u32::from(queue == Queue::Shared || !self.logs_with(queue).is_empty());
        let queues = [Queue::Shared, Queue::Jobs, Queue::ByKey, Queue::Stream].map(|queue| (queue, weight(queue)));
        self.dice.weighted("queue", &queues)
    }

    fn logs_with(&self, queue: Queue) -> Vec<usize> {
        let logs = self.history.live_logs().into_iter();
        logs.filter(|log| self.history.is_set(*log, Cell::QueueExists(queue))).collect()
    }

    fn work_in_session(&mut self, queue: Queue, step: &str, mut logs: Vec<usize>) -> Option<Call> {
        if step == "reopen" {
            self.client.consumer.share_sessions.remove(&queue);
        }
        let is_open = self.client.consumer.share_sessions.contains_key(&queue);
        let mut operations = if is_open { self.acknowledgements(queue, step, &logs) } else { Vec::new() };
        let closes = is_open && step == "close";
        if closes {
            self.client.consumer.share_sessions.remove(&queue);
            self.client.consumer.held.retain(|(_, of, _)| *of != queue);
            operations.push(Operation::Share(ShareOp::Close));
        }
        if closes || (step == "wrong epoch" && !operations.is_empty()) {
            let (member, epoch) = (self.client.name, if closes { -1 } else { 1_000_000 });
            let share = ShareRequest { queue, member, epoch, is_wrong: !closes, unchanged: vec![], forgotten: vec![] };
            return Some(Call { share: Some(share), level: self.level_max, ..Call::of(operations) });
        }
        if operations.is_empty() && self.dice.percent("one partition", 20) {
            logs = vec![logs[self.dice.below("log", logs.len())]];
        }
        if operations.is_empty() || step == "fetch and acknowledge" {
            let reserve = QueueOp::Reserve { max: self.max(), lease_ms: queue.lease_ms_min() };
            operations.extend(logs.into_iter().map(|log| Operation::Log(log, LogOp::Queue(queue, reserve))));
        }
        Some(Call { wait_ms: self.dice.pick("wait ms", &[3, 0]), ..self.in_share_session(queue, operations) })
    }

    fn acknowledgements(&mut self, queue: Queue, step: &str, logs: &[usize]) -> Vec<Operation> {
        let on = |log, op| Operation::Log(log, LogOp::Queue(queue, op));
        if step == "accept any" {
            let log = logs[self.dice.below("log", logs.len())];
            let taken = self.history.logs[log].taken.keys().rfind(|(of, _)| *of == queue);
            return Vec::from_iter(taken.map(|&(_, offset)| on(log, QueueOp::Confirm { offset })));
        }
        let most = if step == "fetch" { 0 } else { self.dice.pick("acknowledges", &[8, 1, 2]) };
        let held = &mut self.client.consumer.held;
        let own = held.iter().copied().filter(|(log, of, _)| *of == queue && logs.contains(log));
        // Nobody retries the dead letters of a stream.
        let results = [("accept", 6), ("release", 2), ("reject", u32::from(queue != Queue::Stream))];
        let mut operations = Vec::new();
        for job @ (log, _, offset) in Vec::from_iter(own.take(most)) {
            let op = match step {
                "renew" => QueueOp::Renew { offset },
                "wrong epoch" => QueueOp::Confirm { offset },
                _ => {
                    held.remove(&job);
                    match self.dice.weighted("result", &results) {
                        "accept" => QueueOp::Confirm { offset },
                        "release" => QueueOp::Fail { offset, delay_ms: 0 },
                        _ => QueueOp::Reject { offset },
                    }
                }
            };
            operations.push(on(log, op));
        }
        operations
    }
}
