//! Things that clients do in several steps, which single random actions would hardly ever line up.

use super::coincidences::FILLERS_MAX;
use super::state::{Flow, World, fail};
use crate::check::removal;
use crate::clients::{ALL_KAFKA, KAFKA, LINE, REDIS};
use crate::feature::Feature;
use crate::history::call::{Call, LogOp, Outcome, Queue, QueueOp};
use crate::history::register::Cell;
use crate::kafka::wire::{self, Parts};
use crate::stored::image::{MessageContent, text};
use plimsoll_core::access::Identity;
use serde_json::json;

/// Enough for the broker to look for a segment that is worth packing.
const PACKING_MS: u64 = 1100;

impl World {
    /// A log gets more than a segment, and the ordered group passes it. Retention must still wait for all others.
    pub(super) fn one_group_runs_ahead(&mut self) -> Flow {
        let mut logs = self.addressable_logs();
        logs.retain(|log| !self.history.plan_of(*log).packs);
        let Some(log) = logs.get(self.dice.below("log", logs.len())).copied() else { return Ok(()) };
        if self.dice.percent("a member joins first", self.plan.with(Feature::KafkaGroups, 40)) {
            for _ in 0..3 {
                self.act(KAFKA, |actor| actor.consume_as_member())?;
                self.until_quiet(None)?;
            }
        }
        for _ in 0..3 {
            let value = format!("{}.{}", self.history.messages.len(), "-".repeat(200));
            let batch =
                self.history.add_batch(log, vec![(MessageContent { value, ..MessageContent::default() }, None)]);
            self.send(LINE, Call::on_log(log, LogOp::publish(batch)))?;
        }
        self.wait(3)?;
        let to = self.history.logs[log].durable_end(u64::MAX);
        self.send(LINE, Call::on_log(log, LogOp::Seek { to }))?;
        self.wait(10)?;
        self.send(KAFKA, Call::on_log(log, LogOp::GetStart))
    }

    /// The logs that have no groups, and whose segments a few messages can fill.
    pub(super) fn packing_logs(&self) -> Vec<usize> {
        let mut logs = self.addressable_logs();
        logs.retain(|log| self.history.plan_of(*log).packs && self.fillers_per_segment() <= FILLERS_MAX);
        logs
    }

    /// Workers confirm all jobs but the oldest, so the log is packed. Afterwards groups of any kind may come.
    pub(super) fn one_job_stays_behind(&mut self) -> Flow {
        self.recover_fully()?;
        let logs = self.packing_logs();
        let Some(log) = logs.get(self.dice.below("log", logs.len())).copied() else { return Ok(()) };
        let call = |queue, op| Call::on_log(log, LogOp::Queue(queue, op));
        self.ask(LINE, call(Queue::Stream, QueueOp::Open))?;
        self.publish_fillers(log, 2 * self.fillers_per_segment())?;
        for queue in Queue::ALL {
            if !self.history.is_set(log, Cell::QueueExists(queue)) {
                continue;
            }
            let jobs = offsets_in(self.ask(LINE, call(queue, QueueOp::Reserve { max: 100, lease_ms: 5000 }))?);
            for offset in jobs.into_iter().skip(usize::from(queue == Queue::Stream)) {
                self.ask(LINE, call(queue, QueueOp::Confirm { offset }))?;
            }
        }
        self.may_interrupt(3);
        self.wait(PACKING_MS)?;
        let image = self.image_of(log);
        let is_packed =
            |offset| !image.messages.contains_key(&offset) && removal::is_packed(&self.history, log, offset);
        if (image.start..image.end).any(is_packed) {
            self.history.acted(log, Feature::Packing);
            let topic = self.history.logs[log].topic;
            self.history.topics[topic].plan.packs = !self.dice.percent("groups come", 70);
        }
        Ok(())
    }

    /// A Redis consumer reads several times, and then claims all of that by id. It must get it all (P6).
    pub(super) fn claim_by_id(&mut self, log: usize) -> Flow {
        let call = |op| Call::on_log(log, LogOp::Queue(Queue::Stream, op));
        let mut held = Vec::new();
        for _ in 0..3 {
            held.extend(offsets_in(self.ask(REDIS, call(QueueOp::Reserve { max: 3, lease_ms: 0 }))?));
        }
        let (Some(first), Some(last)) = (held.iter().min(), held.iter().max()) else { return Ok(()) };
        let claimed =
            offsets_in(self.ask(REDIS, call(QueueOp::Claim { max: last - first + 1, ids_from: Some(*first) }))?);
        let disk = self.machine.disk(self.primary());
        for offset in held.into_iter().filter(|offset| !claimed.contains(offset)) {
            if removal::may_be_gone(&mut self.history, log, offset, disk).is_err() {
                return fail(
                    "P6",
                    format!("a claim by id leaves out offset {offset} of {}", self.history.address(log)),
                );
            }
        }
        Ok(())
    }

    /// All classic members are in one generation. In the storm one of them mostly times out before.
    pub(super) fn members_rebalance(&mut self) -> Flow {
        for _ in 0..10 {
            for client in ALL_KAFKA {
                self.act(client, |actor| actor.consume_as_member())?;
                self.until_quiet(None)?;
            }
            self.wait(5)?;
        }
        Ok(())
    }

    /// Only a leader watches for new partitions. So a static member that restarts must learn that it is one (P22).
    pub(super) fn static_member_restarts(&mut self) -> Flow {
        let mut request = json!({
            "group": "static", "instance": "one", "session": 1000, "rebalance": 10, "kind": "consumer",
            "protocol": "any", "protocols": [{"name": "any", "metadata": ""}],
        });
        for _ in 0..2 {
            request["member"] = "".into();
            let mut joined = json!({});
            self.eventually(|world| {
                joined = world.ask_kafka("JoinGroup", 9, &request)?;
                Ok((joined.int("error") != 0).then(|| format!("JoinGroup is answered {joined}")))
            })?;
            if joined.text("leader") != joined.text("member") {
                return fail("P22", format!("the only member of a group is not its leader: {joined}"));
            }
            (request["member"], request["generation"]) = (joined["member"].clone(), joined["generation"].clone());
            self.ask_kafka("SyncGroup", 5, &request)?;
        }
        Ok(())
    }

    /// More clients connect than the broker takes. Each must be refused in a way that its protocol allows (P14).
    pub(super) fn crowd(&mut self) -> Flow {
        // They would use up the memory first, and others would be disconnected.
        if self.machine.config.memory_bytes > 0 {
            return Ok(());
        }
        let places = self.machine.config.connections_max;
        let crowd: Vec<_> = (0..places).map(|_| self.machine.connect()).collect();
        let of_kafka = wire::request(wire::api("ApiVersions"), 0, 0, &json!({}));
        for (request, beginning) in
            [(&b"PING\n"[..], Some(b'E')), (b"*1\r\n$4\r\nPING\r\n", Some(b'-')), (&of_kafka, None)]
        {
            self.machine.last_words = None;
            let connection = self.machine.connect_as(Identity::Unknown);
            self.machine.send_bytes(connection, request);
            let words = self.machine.last_words.take();
            if words.as_ref().is_none_or(|words| words.first().copied() != beginning) {
                let (request, words) = (text(request), words.as_deref().map(text));
                return fail("P14", format!("beyond --max-connections {request:?} is answered {words:?}"));
            }
        }
        for connection in crowd {
            self.machine.disconnect(connection);
        }
        Ok(())
    }
}

pub(super) fn offsets_in(outcome: Outcome) -> Vec<u64> {
    let Outcome::Delivered(delivery) = outcome else { return Vec::new() };
    delivery.messages.into_iter().map(|(offset, _)| offset).collect()
}
