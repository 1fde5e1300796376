//! The pending messages of a queue, and the indexes by which they are found.

use super::job::{Delivery, LeaseState, Pending};
use crate::operation::Consumer;
use crate::units::{Instant, Offset};
use alloc::collections::{BTreeMap, BTreeSet, btree_map};
use core::ops::{Index, RangeBounds};

/// The pending messages by their offsets, and by their states.
///
/// Invariant: each message is in the index of its state and in no other, and in `lease_ends` if it has a lease.
#[derive(Debug, Default)]
pub(super) struct PendingJobs {
    by_offset: BTreeMap<Offset, Pending>,
    owned: BTreeMap<Consumer, BTreeSet<Offset>>,
    ready: BTreeSet<(Instant, Offset)>,
    dying: BTreeSet<Offset>,
    lease_ends: BTreeSet<(Instant, Offset)>,
    /// The queue's timeout. The keys of `lease_ends` depend on it.
    timeout_ms: Option<u64>,
}

impl PendingJobs {
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.by_offset.len()
    }

    #[inline]
    pub(super) fn get(&self, offset: &Offset) -> Option<&Pending> {
        self.by_offset.get(offset)
    }

    #[inline]
    pub(super) fn range(&self, offsets: impl RangeBounds<Offset>) -> btree_map::Range<'_, Offset, Pending> {
        self.by_offset.range(offsets)
    }

    #[inline]
    pub(super) fn by_offset(&self) -> &BTreeMap<Offset, Pending> {
        &self.by_offset
    }

    /// The messages that each consumer has, or is about to get.
    #[inline]
    pub(super) fn owned(&self) -> &BTreeMap<Consumer, BTreeSet<Offset>> {
        &self.owned
    }

    /// The messages that wait for a consumer, by the times at which they are due.
    #[inline]
    pub(super) fn ready(&self) -> &BTreeSet<(Instant, Offset)> {
        &self.ready
    }

    /// The messages on their way to the dead letters.
    #[inline]
    pub(super) fn dying(&self) -> &BTreeSet<Offset> {
        &self.dying
    }

    /// The messages with a lease, by the times at which their consumers lose them.
    #[inline]
    pub(super) fn lease_ends(&self) -> &BTreeSet<(Instant, Offset)> {
        &self.lease_ends
    }

    #[inline]
    pub(super) fn timeout_ms(&self) -> Option<u64> {
        self.timeout_ms
    }

    /// The timeout also holds for the messages that consumers have already.
    pub(super) fn set_timeout(&mut self, timeout_ms: Option<u64>) {
        if core::mem::replace(&mut self.timeout_ms, timeout_ms) != timeout_ms {
            let end_of = |offset| self.by_offset[&offset].state.end(timeout_ms).expect("it has a lease");
            self.lease_ends = self.lease_ends.iter().map(|&(_, offset)| (end_of(offset), offset)).collect();
        }
    }

    #[inline]
    pub(super) fn insert(&mut self, offset: Offset, pending: Pending) {
        let is_new = match &pending.state {
            LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => {
                match self.owned.get_mut(consumer) {
                    Some(owned) => owned.insert(offset),
                    None => self.owned.insert(consumer.clone(), BTreeSet::from([offset])).is_none(),
                }
            }
            LeaseState::Ready { due } => self.ready.insert((*due, offset)),
            LeaseState::Dying(_) => self.dying.insert(offset),
        };
        debug_assert!(is_new, "a message that is not pending is in no index");
        if let Some(until) = pending.state.end(self.timeout_ms) {
            self.lease_ends.insert((until, offset));
        }
        let before = self.by_offset.insert(offset, pending);
        assert!(before.is_none(), "a message has one state");
    }

    #[inline]
    pub(super) fn remove(&mut self, offset: Offset) -> Option<Pending> {
        let pending = self.by_offset.remove(&offset)?;
        match &pending.state {
            LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => {
                let owned = self.owned.get_mut(consumer).expect("the sets say what the map says");
                owned.remove(&offset) && owned.is_empty() && self.owned.remove(consumer).is_some()
            }
            LeaseState::Ready { due } => self.ready.remove(&(*due, offset)),
            LeaseState::Dying(_) => self.dying.remove(&offset),
        };
        if let Some(until) = pending.state.end(self.timeout_ms) {
            let had_lease = self.lease_ends.remove(&(until, offset));
            debug_assert!(had_lease, "every lease can expire (P15)");
        }
        Some(pending)
    }

    /// Turns the read of a message into a lease, and adds `deliveries` to its count. The message keeps its consumer.
    pub(super) fn begin_lease(&mut self, offset: Offset, delivery: Delivery, lease_ms: u64, deliveries: u32) {
        let pending = self.by_offset.get_mut(&offset).expect("it is being read");
        (pending.deliveries, pending.has_timed_out) = (pending.deliveries.saturating_add(deliveries), false);
        let LeaseState::Reading { consumer, claim, .. } = &pending.state else {
            panic!("offset {offset} is not being read")
        };
        let until = claim.as_ref().map_or(delivery.at.after_ms(lease_ms), |claim| claim.until);
        match claim {
            Some(_) => _ = self.lease_ends.remove(&(until, offset)),
            None => pending.since = delivery.at,
        }
        pending.state = LeaseState::Leased { consumer: consumer.clone(), until, delivery };
        self.lease_ends.insert((pending.state.end(self.timeout_ms).expect("it has a lease"), offset));
    }

    /// Checks the whole invariant, at the cost of a walk over all messages.
    pub(super) fn are_indexes_exact(&self) -> bool {
        let mut leased = 0;
        for (offset, Pending { state, .. }) in &self.by_offset {
            let is_indexed = match state {
                LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => {
                    self.owned.get(consumer).is_some_and(|owned| owned.contains(offset))
                }
                LeaseState::Ready { due } => self.ready.contains(&(*due, *offset)),
                LeaseState::Dying(_) => self.dying.contains(offset),
            };
            if !is_indexed
                || state.end(self.timeout_ms).is_some_and(|until| !self.lease_ends.contains(&(until, *offset)))
            {
                return false;
            }
            leased += usize::from(state.lease().is_some());
        }
        let owned: usize = self.owned.values().map(BTreeSet::len).sum();
        leased == self.lease_ends.len() && owned + self.ready.len() + self.dying.len() == self.by_offset.len()
    }
}

impl Index<&Offset> for PendingJobs {
    type Output = Pending;

    #[inline]
    fn index(&self, offset: &Offset) -> &Pending {
        &self.by_offset[offset]
    }
}
