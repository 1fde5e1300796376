//! A member of Kafka's consumer protocol. It uses the same group as the classic members, so that changes its protocol.

use super::actions::Actor;
use crate::history::call::{Call, Group, Membership, Operation, Outcome, Refusal, SESSION_MS};
use crate::history::members::{
    Heartbeat, JOINS, LEAVES, LEAVES_FOR_A_WHILE, LONG_REBALANCE_MS, Partitions, Subscription,
};

/// It outlives connections, restarts and takeovers, and learns only from a refusal that it was evicted.
#[derive(Default)]
pub(crate) struct Member {
    pub(super) membership: Membership,
    instance: Option<&'static str>,
    rebalance_ms: u64,
    pub(crate) subscription: Subscription,
    assignment: Partitions,
    /// Its assignment, and what it has not revoked yet.
    pub(crate) owned: Partitions,
    /// Its last heartbeat has succeeded, so the next need not repeat everything.
    is_in_step: bool,
    /// What it was before it last lost a partition.
    earlier: Option<(Membership, Partitions)>,
}

impl Member {
    pub(crate) fn has_joined(&self) -> bool {
        self.membership.epoch() > JOINS
    }

    pub(super) fn answered(&mut self, heartbeat: &Heartbeat, outcome: &Outcome) {
        match outcome {
            _ if heartbeat.is_wrong || heartbeat.member.epoch() < JOINS => {}
            Outcome::Heard { epoch, assignment } => {
                (self.membership.generation.number, self.is_in_step) = (*epoch, true);
                if let Some(assignment) = assignment {
                    self.owned.extend(assignment);
                    self.assignment.clone_from(assignment);
                }
            }
            Outcome::Refused(Refusal::Rejoin | Refusal::JoinAs(_)) => self.give_up(),
            _ => {}
        }
    }

    fn revoke(&mut self) {
        if self.owned != self.assignment {
            let owned = std::mem::replace(&mut self.owned, self.assignment.clone());
            self.earlier = Some((self.membership.clone(), owned));
        }
    }

    fn give_up(&mut self) {
        self.assignment.clear();
        self.revoke();
        (self.membership.generation.number, self.is_in_step) = (JOINS, false);
    }

    fn heartbeat(&mut self, lists_partitions: bool) -> Heartbeat {
        let is_full = !std::mem::take(&mut self.is_in_step);
        Heartbeat {
            subscription: is_full.then(|| self.subscription.clone()),
            owned: (is_full || lists_partitions).then(|| self.owned.clone()),
            ..self.bare_heartbeat(self.membership.epoch())
        }
    }

    fn bare_heartbeat(&self, epoch: i64) -> Heartbeat {
        let member = Membership::with_epoch(&self.membership.id, epoch);
        Heartbeat { member, instance: self.instance, rebalance_ms: self.rebalance_ms, ..Heartbeat::default() }
    }
}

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
        let mut topics: Vec<usize> = (0..all.len()).filter(|topic| !all[*topic].plan.packs).collect();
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
