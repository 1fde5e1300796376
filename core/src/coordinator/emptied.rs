//! The groups whose last member has left a short time ago. Tools can list, describe and delete them even if they have
//! no commit. They are only in memory, and the oldest are forgotten early if there are many (P13).

use crate::api::GroupView;
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::context::Context;
use crate::group_type::GroupType;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::Instant;
use alloc::string::String;
use alloc::sync::Arc;

/// Kafka removes such groups at this interval.
const KEEP_MS: u64 = 600_000;
/// The memory for a group beside its name and its protocol type, and for all.
const GROUP_BYTES: usize = 256;
const BYTES_MAX: u64 = 4 << 20;

/// The Kafka groups whose last member has left recently.
pub(super) struct EmptyGroups {
    groups: OrderedMap<Arc<str>, EmptyGroup>,
    by_deadline: OrderedSet<(Instant, Arc<str>)>,
    memory: Reservation,
}

pub(super) struct EmptyGroup {
    pub(super) group_type: GroupType,
    /// The protocol type that its members had.
    pub(super) kind: String,
    pub(super) epoch: i32,
    until: Instant,
}

impl EmptyGroups {
    pub(super) fn new(cx: &Context) -> EmptyGroups {
        EmptyGroups {
            groups: OrderedMap::new(),
            by_deadline: OrderedSet::new(),
            memory: cx.memory.part(MemoryCategory::State),
        }
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.groups.keys()
    }

    pub(super) fn get(&self, name: &str) -> Option<&EmptyGroup> {
        self.groups.get(name)
    }

    /// When to call [`EmptyGroups::expire`].
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.by_deadline.first().map(|(until, _)| *until)
    }

    pub(super) fn insert(&mut self, cx: &Context, name: &Arc<str>, view: &GroupView) {
        let &GroupView { group_type, ref kind, generation: epoch, .. } = view;
        self.remove(name);
        let expiry_ms = cx.config.kafka_group_expiry_ms;
        let until = cx.now().after_ms(if expiry_ms == 0 { KEEP_MS } else { expiry_ms.min(KEEP_MS) });
        self.groups.insert(name.clone(), EmptyGroup { group_type, kind: kind.into(), epoch, until });
        self.by_deadline.insert((until, name.clone()));
        self.memory.set(self.memory.bytes() + bytes_of(name, kind));
        self.expire(cx);
    }

    pub(super) fn remove(&mut self, name: &Arc<str>) {
        if let Some(group) = self.groups.remove(name) {
            self.by_deadline.remove(&(group.until, name.clone()));
            self.memory.set(self.memory.bytes() - bytes_of(name, &group.kind));
        }
    }

    pub(super) fn expire(&mut self, cx: &Context) {
        let bytes_max = BYTES_MAX.min(cx.memory.limit(MemoryCategory::State) / 32);
        while let Some((until, name)) = self.by_deadline.first().cloned()
            && (until <= cx.now() || self.memory.bytes() > bytes_max)
        {
            self.remove(&name);
        }
    }
}

fn bytes_of(name: &str, kind: &str) -> u64 {
    (GROUP_BYTES + name.len() + kind.len()) as u64
}
