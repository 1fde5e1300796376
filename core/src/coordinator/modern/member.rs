//! One member of a modern group, and how its partitions follow its target (P25).

use crate::api::MemberHeartbeat;
use crate::effect::ConnectionId;
use crate::error::KafkaError;
use crate::format::consumer_group::{MemberState, Subscription, TopicIdPartition};
use crate::ordered::OrderedSet;
use crate::units::Instant;
use alloc::string::String;
use alloc::sync::Arc;

/// The memory for a member with the longest id, and for each name, topic and partition that it has (P13).
pub(super) const MEMBER_BYTES: usize = 2560;
pub(super) const ENTRY_BYTES: usize = 96;
/// How long a client has to report that it has taken up a partition which it is told to revoke.
const LATE_REPORT_MS: u64 = 30_000;

/// One member of a modern group, with its current and its target assignment.
#[derive(Default)]
pub(super) struct ModernMember {
    pub(super) state: MemberState,
    /// What the assignor wants it to have.
    pub(super) target: OrderedSet<TopicIdPartition>,
    /// When its session ends.
    pub(super) expires: Instant,
    /// Until when it may keep the partitions that it has to revoke.
    revoke_by: Option<Instant>,
    /// Its last report had none of these partitions. From this time on that counts, if no other has come.
    report_counts_from: Option<Instant>,
    /// That of its last heartbeat. `None`: only the disk tells of it.
    pub(super) connection: Option<ConnectionId>,
    pub(super) user: String,
    /// See [`Resolution::version`](crate::api::ResolvedTopics::version).
    pub(super) resolved: Option<u64>,
    /// When it got its subscription, by the wall clock.
    pub(super) subscribed_ms: i64,
    /// Its topics differ from those that are stored.
    pub(super) has_new_topics: bool,
    /// The memory for what the client has sent, without the names of topics.
    text_bytes: usize,
}

/// What a heartbeat has done to a member's partitions.
#[derive(Default)]
pub(super) struct Reconciliation {
    pub(super) has_new_assignment: bool,
    pub(super) needs_new_epoch: bool,
}

impl ModernMember {
    pub(super) fn restore(state: MemberState) -> ModernMember {
        let mut member =
            ModernMember { target: state.assigned.keys().copied().collect(), state, ..ModernMember::default() };
        member.count_texts();
        member
    }

    pub(super) fn begin_session(&mut self, now: Instant, session_ms: u64) {
        self.expires = now.after_ms(session_ms);
        self.revoke_by = (!self.state.revoking.is_empty()).then(|| now.after_ms(self.state.rebalance_ms));
    }

    /// The group counts the names and ids of its topics, because members share them.
    pub(super) fn memory(&self) -> usize {
        // The group has an entry for each owned partition too.
        let owned = 2 * (self.state.assigned.len() + self.state.revoking.len());
        MEMBER_BYTES + self.text_bytes + (self.target.len() + owned) * ENTRY_BYTES
    }

    /// When it is removed.
    pub(super) fn deadline(&self) -> Instant {
        self.revoke_by.map_or(self.expires, |at| at.min(self.expires))
    }

    pub(super) fn is_paused(&self) -> bool {
        self.state.epoch == MemberHeartbeat::PAUSE
    }

    pub(super) fn has_reached_target(&self) -> bool {
        self.state.revoking.is_empty() && self.state.assigned.keys().eq(&self.target)
    }

    /// The epoch in which it got a partition that it still has.
    pub(super) fn owned_since(&self, partition: &TopicIdPartition) -> Option<i32> {
        self.state.assigned.get(partition).or_else(|| self.state.revoking.get(partition)).copied()
    }

    /// A client that has missed a response can go on, unless it uses a partition that it no longer has.
    pub(super) fn check_epoch(&self, heartbeat: &MemberHeartbeat) -> Result<(), KafkaError> {
        let has_only_its_own = |owned: &OrderedSet<_>| owned.iter().all(|it| self.owned_since(it).is_some());
        let has_missed_response = heartbeat.epoch == self.state.previous_epoch
            && !self.is_paused()
            && heartbeat.owned.as_ref().is_some_and(has_only_its_own);
        if heartbeat.epoch == self.state.epoch || has_missed_response { Ok(()) } else { Err(KafkaError::FencedEpoch) }
    }

    /// Takes what the heartbeat says of the client. Returns whether something has changed.
    pub(super) fn update(&mut self, heartbeat: &MemberHeartbeat, subscription: Arc<Subscription>) -> bool {
        let state = &mut self.state;
        let rack = heartbeat.rack.clone().or_else(|| state.rack.clone());
        let assignor = heartbeat.assignor.or(state.assignor);
        let rebalance_ms = heartbeat.rebalance_ms.unwrap_or(state.rebalance_ms);
        let is_same = subscription == state.subscription
            && rack == state.rack
            && assignor == state.assignor
            && rebalance_ms == state.rebalance_ms;
        if is_same && heartbeat.epoch != MemberHeartbeat::JOIN {
            return false;
        }
        state.subscription = subscription;
        state.rack = rack;
        state.assignor = assignor;
        state.rebalance_ms = rebalance_ms;
        self.count_texts();
        true
    }

    /// Moves it towards its target. It gets new partitions only when it has nothing to revoke, and only those that are
    /// not in `taken`, which has the partitions of all members. `owned`: what the client says that it uses.
    /// `is_shared`: it is in a share group, where a partition can have several consumers.
    pub(super) fn reconcile(
        &mut self,
        now: Instant,
        owned: Option<&OrderedSet<TopicIdPartition>>,
        taken: &mut OrderedSet<TopicIdPartition>,
        next_epoch: i32,
        is_shared: bool,
    ) -> Reconciliation {
        // A client that never took them up sees no change, and so may never report one.
        let last_report =
            self.report_counts_from.take_if(|at| owned.is_some() || *at <= now).map(|_| OrderedSet::new());
        let has_released = self.release_if_revoked(owned.or(last_report.as_ref()), taken);
        let mut done = Reconciliation { needs_new_epoch: has_released, ..Reconciliation::default() };
        if !self.state.revoking.is_empty() {
            return done;
        }
        self.begin_revoking();
        done.has_new_assignment = !self.state.revoking.is_empty();
        // Java's client acknowledges the topics whose names it knows, and takes up the others just afterwards. So a
        // report from before it was told to revoke releases nothing yet (P25).
        if is_shared {
            done.needs_new_epoch |= self.release_if_revoked(owned, taken);
        }
        if !self.state.revoking.is_empty() {
            self.revoke_by = Some(now.after_ms(self.state.rebalance_ms));
            let wait_ms = LATE_REPORT_MS.min(self.state.rebalance_ms / 2);
            self.report_counts_from = self.has_revoked(owned).then(|| now.after_ms(wait_ms));
            return done;
        }
        for partition in &self.target {
            if taken.insert(*partition) {
                self.state.assigned.insert(*partition, next_epoch);
                done = Reconciliation { has_new_assignment: true, needs_new_epoch: true };
            }
        }
        done
    }

    /// For a member without a client: gives up at once what is not in its target. Returns whether it had any.
    pub(super) fn release_surplus(&mut self, taken: &mut OrderedSet<TopicIdPartition>) -> bool {
        self.begin_revoking();
        self.release_if_revoked(Some(&OrderedSet::new()), taken)
    }

    fn begin_revoking(&mut self) {
        let surplus = self.state.assigned.extract_if(|partition, _| !self.target.contains(partition));
        self.state.revoking.extend(surplus);
    }

    fn release_if_revoked(
        &mut self,
        owned: Option<&OrderedSet<TopicIdPartition>>,
        taken: &mut OrderedSet<TopicIdPartition>,
    ) -> bool {
        if self.state.revoking.is_empty() || !self.has_revoked(owned) {
            return false;
        }
        for partition in core::mem::take(&mut self.state.revoking).keys() {
            taken.remove(partition);
        }
        (self.revoke_by, self.report_counts_from) = (None, None);
        true
    }

    fn has_revoked(&self, owned: Option<&OrderedSet<TopicIdPartition>>) -> bool {
        owned.is_some_and(|owned| !self.state.revoking.keys().any(|it| owned.contains(it)))
    }

    fn count_texts(&mut self) {
        let MemberState { client, instance, rack, subscription, .. } = &self.state;
        let texts = [client, &subscription.pattern].into_iter().chain(instance).chain(rack);
        self.text_bytes = texts.map(|text| ENTRY_BYTES + text.len()).sum();
    }
}
