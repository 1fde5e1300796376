//! A member of Kafka's consumer protocol. It uses the same group as the classic members, so that changes its protocol.

use crate::history::call::{Heartbeat, Membership, Outcome, Partitions, ReplyError, Subscription};
use crate::history::members::JOINS;

/// It outlives connections, restarts and takeovers, and learns only from a refusal that it was evicted.
#[derive(Default)]
pub(crate) struct Member {
    pub(super) membership: Membership,
    pub(super) instance: Option<&'static str>,
    pub(super) rebalance_ms: u64,
    pub(crate) subscription: Subscription,
    assignment: Partitions,
    /// Its assignment, and what it has not revoked yet.
    pub(crate) owned: Partitions,
    /// Those of them that the last response has added.
    pub(super) gained: Partitions,
    /// Its last heartbeat has succeeded, so the next need not repeat everything.
    pub(super) is_in_step: bool,
    /// What it was before it last lost a partition.
    pub(super) earlier: Option<(Membership, Partitions)>,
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
                    self.gained = assignment.difference(&self.owned).copied().collect();
                    self.owned.extend(assignment);
                    self.assignment.clone_from(assignment);
                }
            }
            Outcome::Refused(ReplyError::Rejoin | ReplyError::JoinAs(_)) => self.give_up(),
            _ => {}
        }
    }

    pub(super) fn revoke(&mut self) {
        if self.owned != self.assignment {
            let owned = std::mem::replace(&mut self.owned, self.assignment.clone());
            self.earlier = Some((self.membership.clone(), owned));
        }
    }

    pub(super) fn give_up(&mut self) {
        self.assignment.clear();
        self.revoke();
        (self.membership.generation.number, self.is_in_step) = (JOINS, false);
    }

    pub(super) fn heartbeat(&mut self, lists_partitions: bool) -> Heartbeat {
        let is_full = !std::mem::take(&mut self.is_in_step);
        self.gained.clear();
        Heartbeat {
            subscription: is_full.then(|| self.subscription.clone()),
            owned: (is_full || lists_partitions).then(|| self.owned.clone()),
            ..self.bare_heartbeat(self.membership.epoch())
        }
    }

    /// As Java's client does while it does not know the names of the new topics.
    pub(super) fn partial_heartbeat(&mut self) -> Heartbeat {
        let known = self.owned.difference(&self.gained).copied().collect();
        Heartbeat { owned: Some(known), is_partial: true, ..self.heartbeat(true) }
    }

    pub(super) fn bare_heartbeat(&self, epoch: i64) -> Heartbeat {
        let member = Membership::with_epoch(&self.membership.id, epoch);
        Heartbeat { member, instance: self.instance, rebalance_ms: self.rebalance_ms, ..Heartbeat::default() }
    }
}
