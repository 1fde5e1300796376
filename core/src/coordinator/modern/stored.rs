//! Turns a consumer group into the text that is stored, and back (`format/consumer_group.rs`).

use super::ModernGroup;
use super::member::ModernMember;
use crate::format::consumer_group::{ConsumersWriter, StoredConsumers, Subscription, distinct};
use crate::format::group_parts::Text;
use crate::group_type::GroupType;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// Members with equal subscriptions and topics share them, so their addresses identify them.
type Addresses = (*const Subscription, *const OrderedSet<u128>);

impl ModernGroup {
    /// Call [`ModernGroup::begin_sessions`] when it is served.
    pub(in crate::coordinator) fn restore(stored: StoredConsumers) -> ModernGroup {
        let StoredConsumers { epoch, topics, mut members, .. } = stored;
        share_equal(members.values_mut().map(|state| &mut state.subscription));
        share_equal(members.values_mut().map(|state| &mut state.topics));
        ModernGroup {
            taken: members.values().flat_map(|state| state.owned().copied()).collect(),
            members: members.into_iter().map(|(id, state)| (id, Box::new(ModernMember::restore(state)))).collect(),
            topics,
            ..ModernGroup::new(GroupType::Consumer, epoch)
        }
    }

    pub(in crate::coordinator) fn render_all(&mut self, lineage: u64) -> Text {
        self.changes.take();
        self.changed_topics = self.topics.keys().copied().collect();
        let ids = self.members.keys().cloned().collect();
        self.render(lineage, &ids, &OrderedSet::new())
    }

    pub(in crate::coordinator) fn render_changes(&mut self, lineage: u64) -> Option<Text> {
        let mut ids = self.changes.take()?;
        let mut for_all = OrderedSet::new();
        // A new topic changes all members that subscribe to it. One can stand for all, unless their rights differ.
        let others = self.members.iter().filter(|(id, member)| member.has_new_topics && !ids.contains(*id));
        let subscriptions = Vec::from_iter(distinct(others.map(|(_, member)| &member.state.subscription)));
        for subscription in subscriptions {
            let alike = self.members.iter().filter(|(_, member)| member.state.subscription == *subscription);
            let mut changed = alike.clone().filter(|(_, member)| member.has_new_topics).map(|(id, _)| id.clone());
            if distinct(alike.map(|(_, member)| &member.state.topics)).count() == 1 {
                for_all.extend(changed.next());
            } else {
                ids.extend(changed);
            }
        }
        ids.extend(for_all.iter().cloned());
        Some(self.render(lineage, &ids, &for_all))
    }

    /// The changed topics, and these members. `for_all`: those among them that stand for their whole subscription.
    fn render(&mut self, lineage: u64, ids: &OrderedSet<String>, for_all: &OrderedSet<String>) -> Text {
        let mut writer = ConsumersWriter::new(lineage, self.epoch);
        for id in core::mem::take(&mut self.changed_topics) {
            writer.topic(id, &self.topics[&id]);
        }
        let mut stored: OrderedMap<Addresses, &str> = OrderedMap::new();
        for (id, member) in self.members.iter().filter(|(id, member)| !member.has_new_topics && !ids.contains(*id)) {
            stored.insert(addresses(member), id);
        }
        for id in ids {
            match self.members.get(id) {
                Some(member) => writer.member(id, &member.state, stored.insert(addresses(member), id)),
                None => writer.left(id),
            }
            if for_all.contains(id) {
                writer.for_all();
            }
        }
        for member in self.members.values_mut() {
            member.has_new_topics = false;
        }
        writer.finish()
    }
}

fn addresses(member: &ModernMember) -> Addresses {
    (Arc::as_ptr(&member.state.subscription), Arc::as_ptr(&member.state.topics))
}

fn share_equal<'a, T: Ord + 'a>(values: impl Iterator<Item = &'a mut Arc<T>>) {
    let mut known: OrderedSet<Arc<T>> = OrderedSet::new();
    for value in values {
        match known.get(&**value) {
            Some(equal) => *value = equal.clone(),
            None => drop(known.insert(value.clone())),
        }
    }
}
