//! Describes a modern group and its members.

use super::ModernGroup;
use super::member::ModernMember;
use crate::api::{GroupState, GroupView, MemberDetails, MemberView, TopicAssignment, TopicIdPartition};
use crate::group_type::GroupType;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::sync::Arc;
use alloc::vec::Vec;

impl ModernGroup {
    pub(in crate::coordinator) fn view(&self, with_members: bool) -> GroupView {
        let is_stable = self.members.values().all(|member| member.has_reached_target());
        let mut view = GroupView {
            group_type: self.group_type,
            state: if is_stable { GroupState::Stable } else { GroupState::Reconciling },
            generation: self.epoch,
            kind: self.group_type.name().into(),
            protocol: if self.group_type == GroupType::Share { "simple" } else { self.assignor().name() }.into(),
            ..GroupView::default()
        };
        // Each member of a share group has all partitions of its topics, so their lists are shared (P13).
        let mut by_topics: OrderedMap<_, Arc<[TopicAssignment]>> = OrderedMap::new();
        for (id, member) in self.members.iter().filter(|_| with_members) {
            let owned = || Arc::from(self.owned_by(member));
            let assigned = match self.group_type {
                GroupType::Share => by_topics.entry(&member.state.topics).or_insert_with(owned).clone(),
                _ => owned(),
            };
            view.members.push(MemberView {
                id: id.clone(),
                instance: member.state.instance.clone(),
                client: member.state.client.clone(),
                host: member.state.host.clone(),
                details: MemberDetails {
                    epoch: member.state.epoch,
                    rack: member.state.rack.clone(),
                    subscription: member.state.subscription.clone(),
                    assigned,
                    target: self.by_topic(member.target.iter().copied()).into(),
                },
                ..MemberView::default()
            });
        }
        view
    }

    pub(super) fn assignment_of(&self, member: &ModernMember) -> Vec<TopicAssignment> {
        if self.group_type == GroupType::Consumer {
            return self.by_topic(member.state.assigned.keys().copied());
        }
        let whole_topic = |topic_id: &u128| {
            let topic = &self.topics[topic_id];
            let indexes = (0..topic.partitions as i32).collect();
            TopicAssignment { topic_id: *topic_id, name: topic.name.clone(), indexes }
        };
        member.state.topics.iter().map(whole_topic).collect()
    }

    /// With the partitions that it has to revoke.
    fn owned_by(&self, member: &ModernMember) -> Vec<TopicAssignment> {
        if member.state.revoking.is_empty() {
            return self.assignment_of(member);
        }
        self.by_topic(OrderedSet::from_iter(member.state.owned().copied()).into_iter())
    }

    fn by_topic(&self, sorted: impl Iterator<Item = TopicIdPartition>) -> Vec<TopicAssignment> {
        let mut topics: Vec<TopicAssignment> = Vec::new();
        for TopicIdPartition { topic_id, index } in sorted {
            match topics.last_mut() {
                Some(last) if last.topic_id == topic_id => last.indexes.push(index as i32),
                _ => {
                    let name = self.topics[&topic_id].name.clone();
                    topics.push(TopicAssignment { topic_id, name, indexes: Vec::from([index as i32]) });
                }
            }
        }
        topics
    }
}
