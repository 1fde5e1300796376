//! Which members and topics of a group differ from those that are stored.

use crate::api::AssignedPartitions;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use siphasher::sip::SipHasher24;

/// The ids of the members that have joined, changed or left. The default stands for all.
#[derive(Default)]
pub(super) struct MemberChanges(Option<OrderedSet<String>>);

impl MemberChanges {
    /// `members`: how many the group has. No more ids are kept, so the memory of the members covers them (P13).
    pub(super) fn add_member(&mut self, id: &str, members: usize) {
        if let Some(ids) = &mut self.0 {
            ids.insert(id.into());
        }
        self.0.take_if(|ids| ids.len() > members);
    }

    /// The caller stores these members. `None`: all.
    pub(super) fn take(&mut self) -> Option<OrderedSet<String>> {
        self.0.replace(OrderedSet::new())
    }
}

/// For each topic of a classic group, a hash of the assigned partitions that are stored.
#[derive(Default)]
pub(super) struct StoredTopics(OrderedMap<Arc<str>, u64>);

impl StoredTopics {
    /// The caller stores these. Returns the topics that have changed, and the names of those that are gone.
    pub(super) fn replace(&mut self, topics: &AssignedPartitions) -> (AssignedPartitions, Vec<Arc<str>>) {
        let (mut before, mut changed) = (core::mem::take(&mut self.0), AssignedPartitions::new());
        for (name, indexes) in topics {
            let hash = SipHasher24::new().hash(&Vec::from_iter(indexes.iter().flat_map(|index| index.to_be_bytes())));
            if before.remove(name) != Some(hash) {
                changed.insert(name.clone(), indexes.clone());
            }
            self.0.insert(name.clone(), hash);
        }
        (changed, before.into_keys().collect())
    }
}
