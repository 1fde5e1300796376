//! The members of a group whose partitions the broker assigns. Kafka calls these groups *modern*.
//!
//! - In a **consumer group** (KIP-848) the assignor gives each member a *target*. With its heartbeats a member first
//!   revokes what is not in its target, and then gets what no other member has any more (P25). Its epoch grows with
//!   each of these steps. So a member that has a newer assignment than a restart has found is fenced.
//! - In a **share group** (KIP-932) every member gets all partitions of its topics. The work queues share out the jobs.

mod assignor;
mod growth;
mod heartbeat;
mod member;
mod stored;
mod views;

pub(super) use heartbeat::HeartbeatSettings;

use super::changes::MemberChanges;
use crate::api::{AssignedPartitions, Commit, MemberIdentity};
use crate::budget::meter;
use crate::context::Context;
use crate::error::KafkaError;
use crate::format::consumer_group::{Assignor, SubscribedTopics, TopicIdPartition, distinct, used_topics};
use crate::group_type::GroupType;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use assignor::Candidate;
use member::{ENTRY_BYTES, ModernMember};

/// The memory for a group with the longest name, and for a topic beside its name (P13).
const GROUP_BYTES: usize = 4096;
const TOPIC_BYTES: usize = 192;

/// A Kafka group whose partitions the broker assigns.
#[derive(Default)]
pub(super) struct ModernGroup {
    pub(super) group_type: GroupType,
    /// No member has a higher one.
    pub(super) epoch: i32,
    members: OrderedMap<String, Box<ModernMember>>,
    /// Those to which a member subscribes, or of which one had a partition when the targets were computed.
    topics: SubscribedTopics,
    /// Those to which a member subscribes.
    subscribed: OrderedSet<u128>,
    /// The memory for the topics and subscriptions.
    shared_bytes: usize,
    /// The partitions that have an owner.
    taken: OrderedSet<TopicIdPartition>,
    pub(super) session_ms: u64,
    /// What is stored is outdated.
    has_changed: bool,
    changes: MemberChanges,
    /// The topics that are new or have grown since the group was stored.
    changed_topics: OrderedSet<u128>,
    /// See [`ModernGroup::take_subscribed_partitions`].
    has_other_partitions: bool,
}

impl ModernGroup {
    pub(super) fn new(group_type: GroupType, epoch: i32) -> ModernGroup {
        ModernGroup { group_type, epoch, ..ModernGroup::default() }
    }

    pub(super) fn len(&self) -> usize {
        self.members.len()
    }

    pub(super) fn memory(&self) -> u64 {
        let members: usize = self.members.values().map(|member| member.memory()).sum();
        if members == 0 { 0 } else { (GROUP_BYTES + self.shared_bytes + members) as u64 }
    }

    /// When to call [`ModernGroup::expire`]. `None`: nobody is left.
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.members.values().map(|member| member.deadline()).min()
    }

    pub(super) fn expire(&mut self, cx: &Context) {
        let expired = self.members.iter().filter(|(_, member)| member.deadline() <= cx.now());
        for id in Vec::from_iter(expired.map(|(id, _)| id.clone())) {
            self.remove(&id);
        }
        self.rebalance(cx);
    }

    /// An operator removes a member by its id or its instance.
    pub(super) fn evict(&mut self, cx: &Context, who: &MemberIdentity) -> Result<(), KafkaError> {
        if self.group_type == GroupType::Share {
            return Err(KafkaError::UnknownMember);
        }
        let id = match &who.instance {
            Some(instance) => self.holder_of(instance).ok_or(KafkaError::UnknownMember)?.0.clone(),
            None => who.member.clone(),
        };
        if !who.member.is_empty() && who.member != id {
            return Err(KafkaError::FencedInstance);
        }
        self.remove(&id).ok_or(KafkaError::UnknownMember)?;
        self.rebalance(cx);
        Ok(())
    }

    /// A commit can cross the response with a new epoch. So an earlier epoch holds for the partitions that the member
    /// has had since then (KIP-1251). Without commits only the current epoch holds.
    pub(super) fn check_commit(&self, who: &MemberIdentity, commits: &[Commit]) -> Result<(), KafkaError> {
        let member = self.members.get(&who.member).ok_or(KafkaError::UnknownMember)?;
        if who.generation == member.state.epoch && !member.is_paused() {
            return Ok(());
        }
        let ids: OrderedMap<&str, u128> = self.topics.iter().map(|(id, topic)| (&*topic.name, *id)).collect();
        let since = |Commit { place, .. }: &Commit| {
            member.owned_since(&TopicIdPartition { topic_id: *ids.get(&*place.topic)?, index: place.index })
        };
        let holds = |commit| since(commit).is_some_and(|since| (since..member.state.epoch).contains(&who.generation));
        if !commits.is_empty() && commits.iter().all(holds) { Ok(()) } else { Err(KafkaError::StaleEpoch) }
    }

    /// Whether a member names this topic, whose name is not escaped. It need not have noticed that it exists.
    pub(super) fn names_topic(&self, name: &str) -> bool {
        self.members.values().any(|member| member.state.subscription.names.contains(name))
    }

    /// All partitions of the topics to which a member subscribes.
    pub(super) fn subscribed_partitions(&self) -> AssignedPartitions {
        let topics = self.subscribed.iter().map(|id| &self.topics[id]);
        topics.map(|topic| (topic.name.clone(), (0..topic.partitions).collect())).collect()
    }

    /// The same if they may have changed since the last call. A share group holds retention through its work queues.
    pub(super) fn take_subscribed_partitions(&mut self) -> Option<AssignedPartitions> {
        let has_changed = core::mem::take(&mut self.has_other_partitions) && self.group_type == GroupType::Consumer;
        has_changed.then(|| self.subscribed_partitions())
    }

    // ---- restarts ----

    /// Whether it has to be stored again. The members of a share group own nothing, so they are never stored.
    pub(super) fn take_change(&mut self) -> bool {
        core::mem::take(&mut self.has_changed) && self.group_type == GroupType::Consumer
    }

    pub(super) fn timeout_ms_min(&self) -> Option<u64> {
        self.members.values().map(|member| member.state.rebalance_ms.min(self.session_ms)).min()
    }

    /// The timeouts of a member begin anew, because its response waits for the disk.
    pub(super) fn keep_alive(&mut self, cx: &Context, id: &str) {
        if let Some(member) = self.members.get_mut(id) {
            member.begin_session(cx.now(), self.session_ms);
        }
    }

    pub(super) fn begin_sessions(&mut self, cx: &Context, session_ms: u64) {
        self.session_ms = session_ms;
        for member in self.members.values_mut() {
            member.begin_session(cx.now(), session_ms);
        }
        self.compute_targets(cx);
    }

    // ---- targets ----

    fn holder_of(&self, instance: &str) -> Option<(&String, &ModernMember)> {
        let found = self.members.iter().find(|(_, member)| member.state.instance.as_deref() == Some(instance));
        found.map(|(id, member)| (id, &**member))
    }

    /// Frees its partitions.
    fn remove(&mut self, id: &str) -> Option<Box<ModernMember>> {
        let member = self.members.remove(id)?;
        self.changes.add_member(id, self.members.len());
        for partition in member.state.owned() {
            self.taken.remove(partition);
        }
        Some(member)
    }

    /// The one that most members ask for.
    fn assignor(&self) -> Assignor {
        let votes = |assignor| self.members.values().filter(|member| member.state.assignor == Some(assignor)).count();
        if votes(Assignor::Range) > votes(Assignor::Uniform) { Assignor::Range } else { Assignor::Uniform }
    }

    /// The members or their topics have changed.
    fn rebalance(&mut self, cx: &Context) {
        self.epoch = self.epoch.saturating_add(1);
        self.has_changed = true;
        self.compute_targets(cx);
    }

    fn count_shared(&mut self) {
        let states = || self.members.values().map(|member| &member.state);
        let names = distinct(states().map(|state| &state.subscription)).flat_map(|subscription| &subscription.names);
        let ids: usize = distinct(states().map(|state| &state.topics)).map(|topics| topics.len()).sum();
        let topics: usize = self.topics.values().map(|topic| TOPIC_BYTES + topic.name.len()).sum();
        self.shared_bytes = topics + ids * ENTRY_BYTES + names.map(|name| ENTRY_BYTES + name.len()).sum::<usize>();
    }

    fn drop_unused_topics(&mut self) {
        let states = self.members.values().map(|member| &member.state);
        let used = used_topics(states.clone());
        self.topics.retain(|id, _| used.contains(id));
        self.changed_topics.retain(|id| used.contains(id));
        let subscribed = distinct(states.map(|state| &state.topics)).flat_map(|ids| ids.iter().copied()).collect();
        self.has_other_partitions |= self.subscribed != subscribed;
        self.subscribed = subscribed;
    }

    fn compute_targets(&mut self, cx: &Context) {
        self.drop_unused_topics();
        self.count_shared();
        cx.io.spend(meter::bytes(self.memory() as usize));
        if self.group_type == GroupType::Share {
            return;
        }
        let assignor = self.assignor();
        let count = self.members.len();
        let mut members = Vec::from_iter(&mut self.members);
        // A static member gets another id when it restarts, and must keep its range.
        members.sort_by(|(_, one), (_, other)| one.state.instance.cmp(&other.state.instance));
        let candidates =
            members.iter().map(|(_, member)| Candidate { topics: &member.state.topics, before: &member.target });
        let targets = assignor::assign(assignor, &self.topics, &Vec::from_iter(candidates));
        for ((id, member), target) in members.into_iter().zip(targets) {
            member.target = target;
            if member.is_paused() && member.release_surplus(&mut self.taken) {
                self.changes.add_member(id, count);
            }
        }
    }
}
