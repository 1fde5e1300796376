//! The steps of a member of Kafka's consumer protocol.

use super::actions::Actor;
use crate::history::call::{Call, Group, Heartbeat, Membership, Operation, Partitions, SESSION_MS, Subscription};
use crate::history::members::{JOINS, LEAVES, LEAVES_FOR_A_WHILE, LONG_REBALANCE_MS};

impl Actor<'_> {
    pub(crate) fn consume_with_epoch(&mut self) -> Option<Call> {
        let steps = [
            ("heartbeat", 30),
            ("consume", 40),
            ("keeps its partitions", 8),
            ("bare heartbeat", 6),
            ("old epoch", 10),
            ("subscribe", 4),
            ("wrong epoch", 2),
            ("wrong id", 1),
            ("rejoin", 1),
            ("restart", 1),
            ("leave", 4),
            ("shorten sessions", 1),
        ];
        let step = self.dice.weighted("step", &steps);
        self.step_as_member(step)
    }

    pub(crate) fn step_as_member(&mut self, step: &str) -> Option<Call> {
        if !self.client.open.is_empty() {
            return None;
        }
        let member = &mut self.client.member;
        let heartbeat = match step {
            "shorten sessions" => return Some(Operation::ShortenSessions.into()),
            "old epoch" if let Some((earlier, owned)) = member.earlier.clone() => {
                return self.consume(Group::Members, &self.history.logs_among(&owned), Some(earlier));
            }
            _ if !member.has_joined() || matches!(step, "rejoin" | "restart") => self.join(step == "restart")?,
            "consume" if !member.owned.is_empty() => {
                let (logs, membership) = (self.history.logs_among(&member.owned), member.membership.clone());
                return self.consume(Group::Members, &logs, Some(membership));
            }
            "keeps its partitions" => member.heartbeat(true),
            "bare heartbeat" => member.heartbeat(false),
            "subscribe" => {
                self.subscribe()?;
                self.client.member.heartbeat(true)
            }
            "wrong epoch" | "wrong id" => {
                let wrong = match step {
                    "wrong id" => Membership::with_epoch("nobody", member.membership.epoch()),
                    _ => Membership::with_epoch(&member.membership.id, 1_000_000),
                };
                Heartbeat { member: wrong, owned: Some(Partitions::new()), is_wrong: true, ..Heartbeat::default() }
            }
            "leave" | "leave for good" => {
                let returns = step == "leave" && member.instance.is_some();
                let heartbeat = member.bare_heartbeat(if returns { LEAVES_FOR_A_WHILE } else { LEAVES });
                member.give_up();
                member.membership.id.clear();
                heartbeat
            }
            _ if !member.gained.is_empty() && member.is_in_step && self.dice.percent_aside("in parts", 30) => {
                member.partial_heartbeat()
            }
            _ => {
                member.revoke();
                member.heartbeat(true)
            }
        };
        Some(Operation::Heartbeat(heartbeat).into())
    }

    /// Like Java's client it keeps its id for as long as its process lives.
    fn join(&mut self, restarts: bool) -> Option<Heartbeat> {
        self.subscribe()?;
        let (name, member) = (self.client.name, &mut self.client.member);
        member.give_up();
        if restarts || member.membership.id.is_empty() {
            member.membership = Membership::with_epoch(&format!("{name}-{}", self.history.tick()), JOINS);
            member.instance = member.instance.or_else(|| self.dice.percent("static", 25).then_some(name));
            member.rebalance_ms = self.dice.pick("rebalance ms", &[LONG_REBALANCE_MS, LONG_REBALANCE_MS, SESSION_MS]);
        }
        Some(member.heartbeat(true))
    }

    fn subscribe(&mut self) -> Option<()> {
        let all = &self.history.topics;
        // A group prevents further packing, so not every member takes such topics.
        let has_no_choice = all.iter().all(|topic| topic.plan.packs) && self.history.members.were_tried;
        let takes_packed =
            has_no_choice || (all.iter().any(|topic| topic.plan.packs) && self.dice.percent("also packed topics", 30));
        let mut topics: Vec<usize> = (0..all.len()).filter(|topic| takes_packed || !all[*topic].plan.packs).collect();
        if topics.is_empty() {
            return None;
        }
        if self.dice.percent("one topic", 30) {
            topics = vec![self.dice.pick("topic", &topics)];
        }
        let by_pattern = self.dice.percent("by pattern", 30);
        let assignor = self.dice.pick("assignor", &[None, Some("uniform"), Some("range")]);
        self.client.member.subscription = Subscription { topics, by_pattern, assignor };
        self.client.member.is_in_step = false;
        Some(())
    }
}
