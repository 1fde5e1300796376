//! The consumers of a work queue that commands for streams have named. Redis lists a consumer until it is deleted, also while it has no
//! message. These are kept only in memory.

use crate::api::ConsumerStatus;
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::context::Context;
use crate::ordered::OrderedMap;
use crate::units::Instant;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// Many programs take a new name at each start, and never delete one. The one that was silent for longest is forgotten (P13).
const MEMBERS_MAX: usize = 1000;
const MEMBER_BYTES: u64 = 400;

/// The named Redis consumers of one work queue.
///
/// Invariant: there are at most [`MEMBERS_MAX`].
pub(super) struct NamedConsumers {
    seen: OrderedMap<Rc<str>, Instant>,
    memory: Reservation,
}

impl NamedConsumers {
    pub(super) fn new(cx: &Context) -> NamedConsumers {
        NamedConsumers { seen: OrderedMap::new(), memory: cx.memory.part(MemoryCategory::State) }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.seen.contains_key(name)
    }

    /// Records that a consumer is active now.
    pub(super) fn see(&mut self, cx: &Context, name: Rc<str>) {
        if !self.has(&name) && (self.seen.len() >= MEMBERS_MAX || cx.memory.is_full(MemoryCategory::State)) {
            let Some(oldest) = self.seen.iter().min_by_key(|(_, seen)| **seen).map(|(name, _)| name.clone()) else {
                return;
            };
            self.seen.remove(&oldest);
        }
        self.seen.insert(name, cx.now());
        debug_assert!(self.seen.len() <= MEMBERS_MAX, "the list is bounded (P13)");
        self.memory.set(self.seen.len() as u64 * MEMBER_BYTES);
    }

    pub(super) fn forget(&mut self, name: &str) {
        self.seen.remove(name);
        self.memory.set(self.seen.len() as u64 * MEMBER_BYTES);
    }

    /// Adds those that are missing in a list of consumers with messages.
    pub(super) fn complete(&self, now: Instant, list: Vec<ConsumerStatus>) -> Vec<ConsumerStatus> {
        let mut all: OrderedMap<_, _> = list.into_iter().map(|status| (status.name.clone(), status)).collect();
        for (name, seen) in &self.seen {
            let name = alloc::string::String::from(&**name);
            let status = all.entry(name.clone()).or_insert(ConsumerStatus { name, ..ConsumerStatus::default() });
            status.idle_ms = now.ms_since(*seen);
        }
        all.into_values().collect()
    }
}
