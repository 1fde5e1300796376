//! What clients do with work queues: reserve, claim, confirm, give back, extend, steal, look, delete.

use super::{GroupKey, InFlight, Turn, World};
use crate::checker::Ask;

/// An action on a work queue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum QueueAction {
    Reserve {
        wait_ms: u64,
    },
    /// Reserves again what this consumer has, or what others have had for a while.
    Claim,
    /// CONFIRM of any message, whoever has it.
    ConfirmAny,
    Open,
    ConfirmAll,
    ConfirmSome,
    ConfirmOneByOne,
    GiveBack,
    Extend,
    /// CONFIRM with an offset that the client has not reserved.
    ConfirmOther,
    /// ABORT of an offset that the client has not reserved.
    GiveBackOther,
    Steal,
    ListPending,
    Delete,
}

impl World {
    pub(super) fn use_queue(&mut self, turn: &Turn, action: QueueAction) {
        match action {
            QueueAction::Reserve { wait_ms } => self.reserve(turn, wait_ms),
            QueueAction::Claim => self.claim(turn),
            QueueAction::ConfirmAny => {
                let (topic, queue) = (self.topic(turn), self.queue(turn));
                let offset = self.offset(turn, &topic);
                let line = format!("CONFIRM @{topic} {queue} {offset} any\n");
                self.ask(turn, &topic, Ask::ConfirmAny { queue, offset }, line);
            }
            QueueAction::Open => {
                let (topic, queue) = (self.topic(turn), self.queue(turn));
                let at_end = self.one_from(turn, "at", &[(true, "the end"), (false, "the start")]);
                let line = format!(
                    "OPEN @{topic} {queue} {}{}\n",
                    if at_end { "end" } else { "start" },
                    self.settings_of_queues()
                );
                self.ask(turn, &topic, Ask::Open { queue, at_end }, line);
            }
            QueueAction::ConfirmAll
            | QueueAction::ConfirmSome
            | QueueAction::ConfirmOneByOne
            | QueueAction::GiveBack
            | QueueAction::Extend => self.use_reserved(turn, action),
            QueueAction::ConfirmOther => {
                let key = (self.topic(turn), self.queue(turn));
                let mut offsets = vec![self.offset(turn, &key.0)];
                offsets.extend(self.clients[turn.client].reserved.get(&key).and_then(|all| all.last()));
                self.confirm(turn, &key, offsets);
            }
            QueueAction::GiveBackOther => {
                let key = (self.topic(turn), self.queue(turn));
                let offset = self.offset(turn, &key.0);
                self.give_back(turn, &key, offset, 0);
            }
            QueueAction::Steal => {
                let (topic, queue) = (self.topic(turn), self.queue(turn));
                let offset = self.offset(turn, &topic);
                let line = format!("STEAL @{topic} {queue} {offset}\n");
                self.ask(turn, &topic, Ask::Steal { queue, offset }, line);
            }
            QueueAction::ListPending => {
                let (topic, queue) = (self.topic(turn), self.queue(turn));
                self.ask(turn, &topic, Ask::Queues, format!("QUEUES @{topic}\n"));
                let (from, max) = (self.offset(turn, &topic), self.maximum(turn));
                for (from, max) in [(0, 1000), (from, max)] {
                    let line = format!("PENDING @{topic} {queue} {from} {max}\n");
                    self.ask(turn, &topic, Ask::Pending { queue: queue.clone(), from, max }, line);
                }
            }
            QueueAction::Delete => {
                let (topic, queue) = (self.topic(turn), self.queue(turn));
                let line = format!("DELETE @{topic} {queue}\n");
                self.ask(turn, &topic, Ask::DeleteQueue { queue }, line);
            }
        }
    }

    /// Confirms, gives back or extends messages that the client has reserved.
    fn use_reserved(&mut self, turn: &Turn, action: QueueAction) {
        let held: Vec<(GroupKey, Vec<u64>)> =
            self.clients[turn.client].reserved.iter().map(|(key, all)| (key.clone(), all.clone())).collect();
        if held.is_empty() {
            return;
        }
        let words = |picked: usize| format!("{} of {}", held[picked].0.1, held[picked].0.0);
        let (key, all) = held[self.one_of(turn, "queue", held.len(), &words)].clone();
        let counts = [(all.len(), "all"), (1, "one"), (all.len().div_ceil(2), "half")];
        let picked = self.one_from(turn, "which", &counts);
        let count = if action == QueueAction::ConfirmAll { all.len() } else { picked };
        // The last ones, which were reserved last.
        let (left, taken) = all.split_at(all.len() - count);
        let still_held = if action == QueueAction::Extend { &all } else { left };
        let reserved = &mut self.clients[turn.client].reserved;
        if still_held.is_empty() {
            reserved.remove(&key);
        } else {
            reserved.insert(key.clone(), still_held.to_vec());
        }
        match action {
            QueueAction::GiveBack => {
                let delay_ms = self.milliseconds(turn, "delay", &[0, 20, 3000]);
                taken.iter().for_each(|offset| self.give_back(turn, &key, *offset, delay_ms));
            }
            QueueAction::Extend => {
                let lease_ms = self.lease_ms(turn);
                for offset in taken {
                    let (topic, queue) = key.clone();
                    let line = format!("EXTEND @{topic} {queue} {offset} {lease_ms}\n");
                    self.ask(turn, &topic, Ask::Extend { queue, offset: *offset, lease_ms }, line);
                }
            }
            QueueAction::ConfirmOneByOne => {
                taken.iter().for_each(|offset| self.confirm(turn, &key, vec![*offset]));
            }
            _ => self.confirm(turn, &key, taken.to_vec()),
        }
    }

    fn reserve(&mut self, turn: &Turn, wait_ms: u64) {
        let (topic, queue) = (self.topic(turn), self.queue(turn));
        let (max, lease_ms) = (self.maximum(turn), self.lease_ms(turn));
        // The usual request has META, because the reply then says how often each message was delivered. So in tapes "yes" leaves it out.
        let meta = self.one_from(turn, "meta", &[(" META", "no"), ("", "yes")]);
        let line = format!("RESERVE @{topic} {queue} {max} {wait_ms} {lease_ms}{meta}\n");
        let in_flight = InFlight::Reserve((topic.clone(), queue.clone()));
        // The broker may allow only a shorter wait.
        let wait_ms = wait_ms.min(self.plan.config.fetch_wait_ms_max);
        self.request(turn, &topic, Ask::Reserve { queue, max, wait_ms, lease_ms }, line, in_flight);
    }

    fn claim(&mut self, turn: &Turn) {
        let (topic, queue) = (self.topic(turn), self.queue(turn));
        let (max, lease_ms) = (self.maximum(turn), self.lease_ms(turn));
        let whose = [(None, "its own"), (Some(100), "those of 100 ms ago"), (Some(0), "those of anybody")];
        let idle_ms = self.one_from(turn, "which", &whose);
        let which = idle_ms.map_or_else(|| "own".to_owned(), |idle_ms| idle_ms.to_string());
        let line = format!("CLAIM @{topic} {queue} {max} {which} {lease_ms} META\n");
        let in_flight = InFlight::Reserve((topic.clone(), queue.clone()));
        self.request(turn, &topic, Ask::Claim { queue, idle_ms, max, lease_ms }, line, in_flight);
    }

    fn confirm(&mut self, turn: &Turn, (topic, queue): &GroupKey, mut offsets: Vec<u64>) {
        offsets.sort_unstable();
        offsets.dedup();
        let words: String = offsets.iter().map(|offset| format!(" {offset}")).collect();
        let line = format!("CONFIRM @{topic} {queue}{words}\n");
        self.ask(turn, topic, Ask::Confirm { queue: queue.clone(), offsets }, line);
    }

    fn give_back(&mut self, turn: &Turn, (topic, queue): &GroupKey, offset: u64, delay_ms: u64) {
        let delay = if delay_ms > 0 { format!(" {delay_ms}") } else { String::new() };
        let line = format!("ABORT @{topic} {queue} {offset}{delay}\n");
        self.ask(turn, topic, Ask::Abort { queue: queue.clone(), offset, delay_ms }, line);
    }
}
