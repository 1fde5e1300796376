//! What the members of Kafka's consumer protocol and its share consumers do in several steps.

use super::state::{Flow, World};
use crate::clients::actions::Actor;
use crate::clients::{ALL_KAFKA, KAFKA, LINE};
use crate::history::call::{Call, LogOp, Operation, Outcome, PartitionId, Partitions, Queue, QueueOp};
use crate::history::members::JOINS;
use crate::history::register::Cell;

impl World {
    /// It takes several heartbeats in the right order to move a partition.
    pub(super) fn members_go_on(&mut self) -> Flow {
        let scope = self.dice.scope.clone();
        let is_empty = self.history.members.alive(self.history.now_ns).next().is_none();
        if is_empty && self.dice.percent("a classic member comes first", 40) {
            // Its first request only gets it an id.
            for _ in 0..2 {
                self.act_until_quiet(KAFKA, |actor| actor.consume_as_member())?;
            }
        }
        for turn in 0..self.dice.pick("turns", &[6, 12]) {
            self.dice.scope = format!("{scope}, turn {turn}");
            self.act_until_quiet(ALL_KAFKA[turn % ALL_KAFKA.len()], |actor| actor.consume_with_epoch())?;
        }
        self.dice.scope = scope;
        Ok(())
    }

    /// A reset needs a queue without consumers. Faults can strike while it is under way.
    pub(super) fn reset_share_group(&mut self) -> Flow {
        let logs = self.history.live_logs();
        let exists = |queue| logs.iter().any(|log| self.history.is_set(*log, Cell::QueueExists(queue)));
        let queues = [Queue::Shared, Queue::Jobs, Queue::ByKey, Queue::Stream].map(|it| (it, u32::from(exists(it))));
        let queue = self.dice.weighted("queue", &queues);
        self.disconnect_all();
        for client in ALL_KAFKA {
            self.act_until_quiet(client, |actor| actor.step_as_share_consumer(queue, "leave"))?;
        }
        if queue != Queue::Stream && self.dice.percent("a job is cancelled first", 50) {
            self.act_until_quiet(LINE, |actor| actor.work(queue, &[("cancel", 1)]))?;
        }
        self.act(KAFKA, |actor| actor.reset(queue))?;
        self.pause()
    }

    /// When the faults are over, the members own exactly the partitions that they have subscribed to (P25).
    pub(super) fn all_partitions_get_owners(&mut self) -> Flow {
        if !self.history.members.were_tried {
            return Ok(());
        }
        self.eventually(|world| {
            // Short sessions end between two attempts. So each has enough rounds to join, revoke and take over.
            for client in ALL_KAFKA.repeat(5) {
                world.act_until_answered(client, |actor| actor.step_as_member("heartbeat"))?;
            }
            Ok(world.fault_in_assignments())
        })?;
        for client in ALL_KAFKA {
            self.act_until_answered(client, |actor| actor.step_as_member("leave for good"))?;
        }
        Ok(())
    }

    /// A share consumer accepts all that it gets.
    pub(super) fn accept_all(&mut self, log: usize, queue: Queue) -> Flow {
        let on = |op| Operation::Log(log, LogOp::Queue(queue, op));
        if !self.history.attached.contains_key(&(queue, log)) {
            self.act_until_answered(KAFKA, |actor| Some(actor.share_heartbeat(queue, JOINS, Some(log))))?;
        }
        let mut operations = Vec::new();
        for _ in 0..=2 * self.history.end_max(log) {
            // The next job of a key is free only when the accept in this request is durable.
            let accepts = !operations.is_empty();
            operations.push(on(QueueOp::Reserve { max: 100, lease_ms: queue.lease_ms_min() }));
            // A fetch that may not wait gives up amid a long row of compacted jobs.
            self.act_until_answered(KAFKA, |actor| {
                Some(Call { wait_ms: 20, ..actor.in_share_session(queue, operations) })
            })?;
            let Some(Outcome::Delivered(delivery)) = self.last_reply.pop() else { break };
            operations = delivery.messages.into_iter().map(|(offset, _)| on(QueueOp::Confirm { offset })).collect();
            if operations.is_empty() && !accepts {
                break;
            }
        }
        Ok(())
    }

    fn fault_in_assignments(&self) -> Option<String> {
        let (mut all_wanted, mut all_owned) = (Partitions::new(), Vec::<&PartitionId>::new());
        for client in ALL_KAFKA.map(|number| &self.clients[number]) {
            let logs = client.member.subscription.topics.iter().flat_map(|topic| &self.history.topics[*topic].logs);
            let requested: Partitions = logs.map(|log| self.history.id_of(*log)).collect();
            if !client.member.has_joined() || !client.member.owned.is_subset(&requested) {
                return Some(format!("{} is no member, or has partitions that it does not want", client.name));
            }
            all_wanted.extend(requested);
            all_owned.extend(&client.member.owned);
        }
        all_owned.sort_unstable();
        (!all_wanted.iter().eq(all_owned.clone())).then(|| format!("the members own {all_owned:?} of {all_wanted:?}"))
    }

    fn act_until_quiet(&mut self, client: usize, request: impl FnOnce(&mut Actor<'_>) -> Option<Call>) -> Flow {
        self.act(client, request)?;
        self.until_quiet(None)
    }

    fn act_until_answered(&mut self, client: usize, request: impl FnOnce(&mut Actor<'_>) -> Option<Call>) -> Flow {
        self.last_reply.clear();
        self.act(client, request)?;
        self.expect("a request is answered", |world| world.clients[client].open.is_empty())
    }
}
