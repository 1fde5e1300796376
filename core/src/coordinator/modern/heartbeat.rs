//! The heartbeat of a modern group. One that is refused changes nothing.

use super::ModernGroup;
use super::member::ModernMember;
use crate::api::{HeartbeatResult, MemberAssignment, MemberHeartbeat, ResolvedTopics};
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::coordinator::group::new_id;
use crate::error::KafkaError;
use crate::format::consumer_group::{Subscription, distinct};
use crate::group_type::GroupType;
use crate::operation::Operation;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;

/// Each heartbeat looks at all members (P13).
const MEMBERS_MAX: usize = 4096;
/// The interval of a member that waits for partitions.
const WAITING_INTERVAL_MS: u64 = 500;
/// A member can always join again with a client id of this length.
const SHORT_CLIENT_BYTES: usize = 255;

/// What a heartbeat depends on outside its group.
#[derive(Clone, Copy)]
pub(in crate::coordinator) struct HeartbeatSettings {
    pub(in crate::coordinator) session_ms: u64,
    pub(in crate::coordinator) interval_ms: u64,
    /// See [`ResolvedTopics::version`].
    pub(in crate::coordinator) version: u64,
}

impl ModernGroup {
    /// Whether a heartbeat needs no more memory. So a full memory does not break up a group.
    pub(in crate::coordinator) fn stays_as_large(&self, heartbeat: &MemberHeartbeat) -> bool {
        let Ok(Some((_, member))) = self.find(heartbeat) else { return heartbeat.epoch != MemberHeartbeat::JOIN };
        let has_longer_client = heartbeat.epoch == MemberHeartbeat::JOIN
            && heartbeat.client.len() > member.state.client.len().max(SHORT_CLIENT_BYTES);
        !has_longer_client && subscription_after(Some(member), heartbeat) == member.state.subscription
    }

    pub(in crate::coordinator) fn heartbeat(
        &mut self,
        cx: &Context,
        op: &Operation,
        heartbeat: &MemberHeartbeat,
        conditions: HeartbeatSettings,
    ) -> Result<HeartbeatResult, KafkaError> {
        let (found, member) = self.find(heartbeat)?.map(|(id, member)| (id.clone(), member)).unzip();
        // A delayed heartbeat lists the partitions of an earlier time, and would release those that came since (P25).
        let is_delayed = member.is_some_and(|member| !member.is_paused() && member.connection > Some(op.id.connection));
        if is_delayed && self.group_type == GroupType::Consumer {
            return Err(KafkaError::OldConnection);
        }
        if heartbeat.epoch < 0 {
            return Ok(HeartbeatResult::Accepted(self.leave(cx, heartbeat)));
        }
        let joins = heartbeat.epoch == MemberHeartbeat::JOIN;
        let mut subscription = subscription_after(member, heartbeat);
        if heartbeat.names.is_some() || heartbeat.pattern.is_some() {
            subscription = self.shared(subscription, |member| &member.state.subscription);
        }
        let resolution = heartbeat.resolution.as_ref().filter(|resolution| resolution.subscription == subscription);
        let is_resolved =
            |it: &ModernMember| it.resolved == Some(conditions.version) && it.state.subscription == subscription;
        let needs_resolution = resolution.is_none() && (joins || !member.is_some_and(is_resolved));
        let expires = cx.now().after_ms(conditions.session_ms);
        if needs_resolution {
            let since_ms = member.filter(|it| it.state.subscription == subscription).map(|it| it.subscribed_ms);
            if let Some(member) = self.members.get_mut(&heartbeat.member).filter(|_| !joins) {
                member.expires = expires;
            }
            let version = Some(conditions.version);
            return Ok(HeartbeatResult::Resolve(ResolvedTopics {
                subscription,
                version,
                since_ms,
                topics: OrderedMap::new(),
            }));
        }

        // Topics and partitions that are created while the memory is full have to wait.
        let resolution = resolution.filter(|_| {
            let object = format_args!("topics of {}", heartbeat.member);
            let addition = StateGrowth { object, bytes: self.memory(), added_bytes: self.bytes_to_resolve(heartbeat) };
            !self.stays_as_large(heartbeat) || cx.memory.admit_ongoing(addition).is_ok()
        });
        let assignor = self.assignor();
        let id = if joins { self.join(cx, op, heartbeat, found.as_deref()) } else { heartbeat.member.clone() };
        self.session_ms = conditions.session_ms;
        let member = self.members.get_mut(&id).expect("it was found, or has joined");
        member.expires = expires;
        let is_first = member.connection.replace(op.id.connection).is_none();
        member.user = op.caller.principal().name().into();
        let has_other_subscription = member.state.subscription != subscription;
        if has_other_subscription {
            member.subscribed_ms = cx.io.now().wall_ms;
        }
        self.has_changed |= member.update(heartbeat, subscription);
        let has_other_topics = resolution.is_some_and(|resolution| self.take_resolution(&id, resolution));
        if found.is_none() || has_other_topics || assignor != self.assignor() {
            self.rebalance(cx);
        } else if has_other_subscription {
            self.count_shared();
        }
        let mut membership = self.advance(cx, id, heartbeat, conditions);
        if self.has_changed {
            self.changes.add_member(&membership.member, self.members.len());
        }
        // Before the restart, 0.4.0 may have told it to revoke partitions without storing that.
        if is_first && membership.assignment.is_none() {
            membership.assignment = Some(self.assignment_of(&self.members[&membership.member]));
        }
        Ok(HeartbeatResult::Accepted(membership))
    }

    /// An equal value that a member has in this field, or else the value itself.
    fn shared<T: Eq>(&self, value: Arc<T>, field: fn(&ModernMember) -> &Arc<T>) -> Arc<T> {
        let known = distinct(self.members.values().map(|member| field(member))).find(|known| **known == value);
        known.cloned().unwrap_or(value)
    }

    /// The member that sends this heartbeat, or whose place it takes. `None`: it joins as a new one.
    fn find(&self, heartbeat: &MemberHeartbeat) -> Result<Option<(&String, &ModernMember)>, KafkaError> {
        let by_id = self.members.get_key_value(&heartbeat.member).map(|(id, member)| (id, &**member));
        let holder = heartbeat.instance.as_deref().and_then(|instance| self.holder_of(instance));
        let rival = holder.filter(|(id, _)| **id != heartbeat.member).map(|(_, member)| member);
        // A crash may have lost that it was replaced. Clients end for good if they are told of a rival.
        let is_in_doubt = rival.is_some_and(|rival| rival.connection.is_none());
        if heartbeat.epoch == MemberHeartbeat::JOIN {
            return match rival {
                Some(rival) if rival.is_paused() && by_id.is_none() => Ok(holder),
                Some(_) if is_in_doubt => Err(KafkaError::Loading),
                Some(_) => Err(KafkaError::InstanceInUse),
                None if by_id.is_none() && self.members.len() >= MEMBERS_MAX => Err(KafkaError::GroupFull),
                None => Ok(by_id),
            };
        }
        if rival.is_some() {
            return Err(if is_in_doubt { KafkaError::UnknownMember } else { KafkaError::FencedInstance });
        }
        let (id, member) =
            if heartbeat.instance.is_some() { holder } else { by_id }.ok_or(KafkaError::UnknownMember)?;
        if heartbeat.epoch > 0 {
            member.check_epoch(heartbeat)?;
        }
        Ok(Some((id, member)))
    }

    /// A client that joins has no partitions. It takes over the target of the member `before`. Returns its id.
    fn join(&mut self, cx: &Context, op: &Operation, heartbeat: &MemberHeartbeat, before: Option<&str>) -> String {
        let mut member = ModernMember::default();
        if let Some(before) = before.and_then(|id| self.remove(id)) {
            member.target = before.target;
            member.state.topics = before.state.topics;
            // Its next epoch must be one that it never had.
            member.state.epoch = self.epoch;
        }
        member.state.instance = heartbeat.instance.clone();
        member.state.client = heartbeat.client.clone();
        member.state.host = format!("/{}", op.caller.address());
        let id = if heartbeat.member.is_empty() { new_id(cx, &heartbeat.client) } else { heartbeat.member.clone() };
        self.members.insert(id.clone(), Box::new(member));
        id
    }

    fn leave(&mut self, cx: &Context, heartbeat: &MemberHeartbeat) -> MemberAssignment {
        if heartbeat.epoch == MemberHeartbeat::PAUSE {
            let member = self.members.get_mut(&heartbeat.member).expect("it was found");
            member.state.epoch = MemberHeartbeat::PAUSE;
            member.release_surplus(&mut self.taken);
            self.changes.add_member(&heartbeat.member, self.members.len());
            self.has_changed = true;
        } else {
            self.remove(&heartbeat.member);
            self.rebalance(cx);
        }
        let awaits_store = self.group_type == GroupType::Consumer;
        MemberAssignment {
            member: heartbeat.member.clone(),
            epoch: heartbeat.epoch,
            awaits_store,
            ..MemberAssignment::default()
        }
    }

    /// Returns whether the topics of a member have changed. All members with the same user and subscription get them.
    /// Otherwise the first to notice a new topic would get all its partitions, only to revoke them again.
    fn take_resolution(&mut self, id: &str, resolution: &ResolvedTopics) -> bool {
        let mut has_changed = false;
        for (topic_id, topic) in &resolution.topics {
            // Another member may have seen a growth that this one has missed.
            if self.topics.get(topic_id).is_none_or(|known| known.partitions < topic.partitions) {
                self.topics.insert(*topic_id, topic.clone());
                self.changed_topics.insert(*topic_id);
                self.has_other_partitions = true;
                has_changed = true;
            }
        }
        let topics: Arc<OrderedSet<u128>> = Arc::new(resolution.topics.keys().copied().collect());
        let topics = self.shared(topics, |member| &member.state.topics);
        let (user, subscription) = (self.members[id].user.clone(), self.members[id].state.subscription.clone());
        for (other, member) in &mut self.members {
            let is_behind = member.resolved < resolution.version;
            if other == id || (is_behind && member.user == user && member.state.subscription == subscription) {
                let are_new = member.state.topics != topics;
                has_changed |= are_new;
                member.has_new_topics |= are_new;
                member.state.topics = topics.clone();
                member.resolved = resolution.version;
            }
        }
        has_changed
    }

    /// Moves a member towards its target, and says what it has to know.
    fn advance(
        &mut self,
        cx: &Context,
        id: String,
        heartbeat: &MemberHeartbeat,
        conditions: HeartbeatSettings,
    ) -> MemberAssignment {
        let member = self.members.get_mut(&id).expect("it has sent the heartbeat");
        cx.io.spend(member.target.len() as u64 * meter::ENTRY);
        let next_epoch = self.epoch.max(member.state.epoch.saturating_add(1));
        let is_share = self.group_type == GroupType::Share;
        let reconciled = member.reconcile(cx.now(), heartbeat.owned.as_ref(), &mut self.taken, next_epoch, is_share);
        let is_behind = is_share && member.state.epoch < self.epoch;
        if reconciled.needs_new_epoch || is_behind || heartbeat.epoch == MemberHeartbeat::JOIN {
            member.state.previous_epoch = heartbeat.epoch;
            member.state.epoch = next_epoch;
            self.epoch = next_epoch;
        }
        self.has_changed |= reconciled.needs_new_epoch || reconciled.has_new_assignment;
        // A client repeats its subscription when it may have missed a response.
        let needs_assignment = reconciled.has_new_assignment
            || heartbeat.epoch != member.state.epoch
            || heartbeat.names.is_some()
            || heartbeat.pattern.is_some();
        let mut interval_ms = conditions.interval_ms.min(conditions.session_ms / 3);
        if !member.has_reached_target() {
            interval_ms = interval_ms.min(WAITING_INTERVAL_MS);
        }
        let member = &self.members[&id];
        MemberAssignment {
            epoch: member.state.epoch,
            interval_ms,
            assignment: needs_assignment.then(|| self.assignment_of(member)),
            awaits_store: !is_share && (needs_assignment || self.has_changed),
            member: id,
        }
    }
}

fn subscription_after(member: Option<&ModernMember>, heartbeat: &MemberHeartbeat) -> Arc<Subscription> {
    let known = member.filter(|_| heartbeat.epoch != MemberHeartbeat::JOIN);
    let mut subscription = known.map(|member| member.state.subscription.clone()).unwrap_or_default();
    if let Some(names) = &heartbeat.names {
        Arc::make_mut(&mut subscription).names = names.clone();
    }
    if let Some(pattern) = &heartbeat.pattern {
        Arc::make_mut(&mut subscription).pattern = pattern.clone();
    }
    subscription
}
