//! The members of Kafka's consumer protocol: what they send, and what they were told.

use super::call::{Membership, Moment, PartitionId, Partitions, SESSION_MS};
use std::collections::{BTreeMap, BTreeSet};

/// The epochs of a heartbeat that have a meaning of their own.
pub(crate) const JOINS: i64 = 0;
pub(crate) const LEAVES: i64 = -1;
pub(crate) const LEAVES_FOR_A_WHILE: i64 = -2;
/// A rebalance timeout that is shorter than the session of a group without configs.
pub(crate) const LONG_REBALANCE_MS: u64 = 30_000;

#[derive(Clone, Default)]
pub(crate) struct Members {
    pub(crate) by_id: BTreeMap<String, PartitionOwner>,
    /// Who has had a partition in which epoch, and since when another has had it. `Moment::MAX`: nobody is known to.
    pub(crate) tenures: BTreeMap<(Membership, PartitionId), Moment>,
    /// Those that have not joined again since the last restore or takeover.
    pub(crate) ended: BTreeSet<String>,
    /// A client has sent a heartbeat.
    pub(crate) were_tried: bool,
    /// A client has tried to set the session timeout.
    pub(crate) may_have_short_sessions: bool,
    /// A process has had a full disk, so a start may say that it lacks the members (P23).
    pub(crate) may_be_unstored: bool,
}

#[derive(Clone, Default)]
pub(crate) struct PartitionOwner {
    pub(crate) joined: Moment,
    pub(crate) assignment: Partitions,
    /// What it has got and not released, each since when.
    pub(crate) owns: BTreeMap<PartitionId, Moment>,
    /// None of its timeouts has begun before this time.
    pub(crate) heard_ns: u64,
    pub(crate) rebalance_ms: u64,
    /// Its heartbeats since the last one that has succeeded. Each may have changed its epoch.
    pub(crate) attempts: u32,
    /// The broker has said that it has to join again. Until it learns that, it still owns its partitions.
    pub(crate) is_unknown: bool,
}

impl Members {
    /// Those that the broker can't have evicted yet.
    pub(crate) fn alive(&self, now_ns: u64) -> impl Iterator<Item = (&String, &PartitionOwner)> {
        self.by_id.iter().filter(move |(_, owner)| {
            let timeout_ms = if self.may_have_short_sessions { SESSION_MS } else { owner.rebalance_ms };
            now_ns < owner.heard_ns + timeout_ms * 1_000_000
        })
    }

    /// A restore, a repair or a takeover ends the members (P23).
    pub(crate) fn end(&mut self, is_certain: bool) {
        self.ended = self.by_id.keys().filter(|_| is_certain).cloned().collect();
        self.by_id.clear();
        self.tenures.clear();
    }

    /// A start has said that it lacks the members.
    pub(crate) fn not_restored(&mut self) {
        for owner in self.by_id.values_mut() {
            owner.is_unknown = true;
        }
    }
}
