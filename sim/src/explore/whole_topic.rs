//! After the faults, a client consumes by the name of a topic, and so from all its partitions.

use super::state::{Flow, World, fail};
use crate::clients::TOPICS;
use crate::excuse::Excuse;
use crate::history::call::{Call, LogOp, Outcome, Queue, QueueOp};
use crate::history::register::Cell;

impl World {
    pub(super) fn consume_whole_topics(&mut self) -> Flow {
        for topic in 0..self.history.topics.len() {
            let logs = self.history.topics[topic].logs.clone();
            if logs.len() < 2 || !logs.iter().all(|log| self.history.is_live(*log)) {
                continue;
            }
            if !self.history.plan_of(logs[0]).packs {
                self.fetch_from_all(&logs)?;
            }
            for queue in Queue::ALL {
                // Otherwise RESERVE would create it.
                if logs.iter().any(|log| self.history.is_set(*log, Cell::QueueExists(queue))) {
                    self.work_in_all(&logs, queue)?;
                }
            }
        }
        // The consumers that follow need the group.
        self.disconnect_all();
        self.until_quiet(None)
    }

    /// When the topic has nothing more for the group, none of its partitions has (P6).
    fn fetch_from_all(&mut self, logs: &[usize]) -> Flow {
        let mut ends = Vec::new();
        for log in logs.iter().copied() {
            let (end, visible_end) =
                (self.history.logs[log].durable_end(u64::MAX), self.history.visible_end(log, u64::MAX));
            let must_get_all = self.history.excuses.must_check("P6", Excuse::NotVisible.when(visible_end < end));
            ends.push(if must_get_all { end } else { visible_end });
        }
        let fetch = LogOp::Fetch { max: 20 };
        let mut outcomes = self.ask_all(logs, &fetch)?;
        while outcomes.iter().any(|outcome| matches!(outcome, Outcome::Delivered(it) if it.span().is_some())) {
            outcomes = self.ask_all(logs, &fetch)?;
        }
        if outcomes[0].error().is_some() {
            return Ok(());
        }
        for (log, end) in logs.iter().copied().zip(ends) {
            if let Outcome::Delivered(delivery) = self.ask(TOPICS, Call::on_log(log, fetch.clone()))?
                && let Some((offset, _)) = delivery.messages.first().filter(|(offset, _)| *offset < end)
            {
                let name = self.history.address(log);
                return fail("P6", format!("a reader of the whole topic does not get offset {offset} of {name}"));
            }
        }
        Ok(())
    }

    fn work_in_all(&mut self, logs: &[usize], queue: Queue) -> Flow {
        let reserve = LogOp::Queue(queue, QueueOp::Reserve { max: 3, lease_ms: 10_000 });
        for _ in 0..2 * logs.len() {
            for (log, outcome) in logs.iter().zip(self.ask_all(logs, &reserve)?) {
                let Outcome::Delivered(delivery) = outcome else { continue };
                for (offset, _) in delivery.messages {
                    self.ask(TOPICS, Call::on_log(*log, LogOp::Queue(queue, QueueOp::Confirm { offset })))?;
                }
            }
        }
        Ok(())
    }

    /// One request, with an outcome for each log.
    fn ask_all(&mut self, logs: &[usize], op: &LogOp) -> Flow<Vec<Outcome>> {
        self.last_reply.clear();
        self.send(TOPICS, Call::on_topic(logs, op))?;
        self.expect("a request is answered", |world| !world.last_reply.is_empty())?;
        Ok(std::mem::take(&mut self.last_reply))
    }
}
