//! Work queues with a `concurrency` or a `rate` (P26). The limits stay until the faults stop.

use super::episodes::offsets_in;
use super::state::{Flow, World};
use crate::check::limits;
use crate::clients::{LINE, REDIS, TOPICS};
use crate::feature::Hazard;
use crate::history::call::{Call, LogOp, Queue, QueueOp, RATE_PERIOD_MS};
use crate::history::register::Cell;

impl World {
    /// A queue gets the limits in all partitions. Then workers want more jobs than these allow.
    pub(super) fn limit_a_queue(&mut self) -> Flow {
        self.recover_fully()?;
        let choice = self.addressable_logs();
        let Some(first) = choice.get(self.dice.below("log", choice.len())).copied() else { return Ok(()) };
        let queue = self.dice.pick("queue", &[Queue::Jobs, Queue::Stream, Queue::ByKey, Queue::Shared]);
        let logs = self.history.topic_of(first).logs.clone();
        let call = |log, op| Call::on_log(log, LogOp::Queue(queue, op));
        for &log in &logs {
            if !self.history.logs[log].limited_since.contains_key(&queue) {
                self.ask(LINE, call(log, QueueOp::Open))?;
                self.ask(LINE, call(log, QueueOp::Limit(self.history.limits)))?;
            }
            self.publish_fillers(log, 3)?;
        }
        let scope = self.dice.scope.clone();
        for round in 0..self.dice.pick("rounds", &[8, 3, 20]) {
            self.dice.scope = format!("{scope}.{round}");
            let (log, client) = (self.dice.pick("partition", &logs), self.dice.pick("client", &[LINE, REDIS, TOPICS]));
            if !self.is_serving() || !self.history.is_set(log, Cell::QueueExists(queue)) {
                break;
            }
            let (max, claims) = (self.dice.pick("most", &[3, 1]), self.dice.percent("a claim", 20));
            let reserve =
                if claims { QueueOp::Claim { max, ids_from: None } } else { QueueOp::Reserve { max, lease_ms: 5000 } };
            if client == TOPICS {
                self.act(client, |_| Some(call(log, reserve)))?;
                continue;
            }
            for offset in offsets_in(self.ask(client, call(log, reserve))?) {
                let end = match self.dice.pick("then", &["keep", "confirm", "fail", "release"]) {
                    "fail" if client == LINE => QueueOp::Fail { offset, delay_ms: 0 },
                    "release" if client == LINE => QueueOp::Release { offset },
                    "confirm" => QueueOp::Confirm { offset },
                    _ => continue,
                };
                self.clients[client].gives_up(&(log, queue, offset));
                self.ask(client, call(log, end))?;
            }
            if self.dice.percent("a kill", self.plan.against(Hazard::Kill, 10)) {
                self.crash(Hazard::Kill);
                self.recover_fully()?;
            }
            let pause_ms = self.dice.pick("pause ms", &[0, RATE_PERIOD_MS / 3, RATE_PERIOD_MS]);
            self.wait(pause_ms)?;
        }
        self.dice.scope = scope;
        Ok(())
    }

    pub(super) fn lift_limits(&mut self) -> Flow {
        for log in self.history.live_logs() {
            for queue in Queue::ALL {
                if limits::is_stored(&self.history, log, queue, self.disk()) {
                    self.insist(LINE, &Call::on_log(log, LogOp::Queue(queue, QueueOp::Limit(None))))?;
                }
            }
        }
        Ok(())
    }

    /// For the review: a waiting worker gets its job when the limits allow, and a released job is not counted.
    pub(super) fn limits_let_jobs_go_on(&mut self) -> Flow {
        let (first, second) = (self.machine.connect(), self.machine.connect());
        self.must_answer("P3", first, "OPEN @own limited end concurrency=1 rate=5 max-deliveries=1", "OPENED")?;
        for _ in 0..3 {
            self.must_answer("P3", first, "PUB @own DURABLE limited", "OK")?;
        }
        self.must_answer("P26", first, "RESERVE @own limited 9 0 1000", "MSG 5 limited\nEND 1")?;
        self.must_answer("P26", second, "RESERVE @own limited 9 300 1000", "END 0")?;
        self.must_answer("P15", first, "CONFIRM @own limited 5", "CONFIRMED")?;
        self.must_answer("P26", second, "RESERVE @own limited 9 0 1000", "MSG 6 limited\nEND 1")?;
        self.must_answer("P15", second, "RELEASE @own limited 6", "ABORTED")?;
        self.must_answer("P26", first, "RESERVE @own limited 9 400 1000", "MSG 6 limited\nEND 1")?;
        self.must_answer("P15", first, "RELEASE @own limited 6", "ABORTED")?;
        self.crash(Hazard::Kill);
        self.serve()?;
        let worker = self.machine.connect();
        self.must_answer("P15", worker, "RESERVE @own limited 9 400 1000", "MSG 6 limited\nEND 1")
    }
}
