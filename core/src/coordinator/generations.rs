//! Stores the generation of each group beside the commits, so that a restart costs no rebalance (P23).
//!
//! What is on disk if the power fails:
//!
//! 1. The leader assigns, and the generation is appended. The members get their assignments when it is durable, or
//!    when that fails or takes too long. Without it they join again after a restart.
//! 2. A member is removed or replaced, or the next generation begins. The stored one is now *outdated*, and a
//!    tombstone or its successor is appended. Until that is durable, a restart brings it back. In a rebalance the
//!    successor has the remaining members, so that they can still commit after a restart.
//! 3. The commits of the group change only after that message, in the same log. So an outdated generation comes back
//!    only with the commits that it has left (crash story: *the member that came back*).
//!
//! A group of the consumer protocol is stored in the same way, whenever a member has other partitions or another epoch.
//!
//! On a full disk only tombstones are written, one for each stored generation. The rest is left to commits (P11).

use super::members::Members;
use super::store::{CommitBatch, Store, own_partition};
use crate::budget::account::Part;
use crate::budget::memory::Use;
use crate::budget::meter;
use crate::context::Context;
use crate::error::RequestError;
use crate::format::group_members::{StoredGeneration, push_generation};
use crate::format::layout::KAFKA_COMMITS;
use crate::operation::Cause;
use crate::partition::Partitions;
use crate::protocol::Ticket;
use crate::units::Offset;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::sync::Arc;

/// The most bytes of one generation, and of all that are not durable yet.
const BYTES_MAX: u64 = 1 << 20;
/// The memory for an entry with the longest name (P13).
const ENTRY_BYTES: usize = 1100;

/// See the module.
pub(super) struct Generations {
    pub(super) lineage: u64,
    /// The groups whose last message is their current generation. Their own memory covers this and `unstored`.
    stored: BTreeSet<Arc<str>>,
    /// Those whose last message is another generation.
    outdated: BTreeSet<Arc<str>>,
    /// The groups whose generation is to be appended, each with the operation that tries that.
    unstored: BTreeMap<Arc<str>, Option<Ticket>>,
    in_flight: VecDeque<InFlight>,
    memory: Part,
}

/// A message that may not be durable yet.
struct InFlight {
    group: Arc<str>,
    end: Offset,
    bytes: u64,
}

impl Generations {
    pub(super) fn new(cx: &Context) -> Generations {
        Generations {
            lineage: 0,
            stored: BTreeSet::new(),
            outdated: BTreeSet::new(),
            unstored: BTreeMap::new(),
            in_flight: VecDeque::new(),
            memory: cx.memory.part(Use::State),
        }
    }

    /// A start has found a generation as the last message of this group.
    pub(super) fn found(&mut self, name: &Arc<str>) {
        self.stored.insert(name.clone());
    }

    /// The group has another generation, or other members.
    pub(super) fn changed(&mut self, name: &Arc<str>, has_members: bool) {
        self.outdated.extend(self.stored.take(name));
        if has_members {
            self.unstored.insert(name.clone(), None);
        } else {
            self.unstored.remove(name);
        }
        self.recount();
    }

    pub(super) fn is_outdated(&self, name: &str) -> bool {
        self.outdated.contains(name)
    }

    /// Whether [`Generations::write`] has something to do for this group.
    pub(super) fn is_due(&self, cx: &Context, name: &str) -> bool {
        self.is_outdated(name) || (self.unstored.contains_key(name) && !cx.disk.is_full)
    }

    pub(super) fn next_due(&self, cx: &Context) -> Option<Arc<str>> {
        self.outdated.first().or(self.unstored.keys().next()).filter(|name| self.is_due(cx, name)).cloned()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.outdated.is_empty() && self.unstored.is_empty() && self.in_flight.is_empty()
    }

    /// Whether this operation is the one that writes for its group. Each attempt encodes all members, so only the
    /// first of them tries (P13).
    pub(super) fn claim(&mut self, name: &str, operation: Ticket) -> bool {
        self.unstored.get_mut(name).is_none_or(|writer| *writer.get_or_insert(operation) == operation)
    }

    /// Call [`Generations::drop_durable`] first.
    pub(super) fn is_in_flight(&self, cx: &Context, name: &Arc<str>) -> bool {
        cx.io.spend(self.in_flight.len() as u64 * meter::PENDING);
        self.in_flight.iter().any(|message| message.group == *name)
    }

    pub(super) fn drop_durable(&mut self, durable: Offset) {
        self.in_flight.drain(..self.in_flight.partition_point(|message| message.end <= durable));
        self.in_flight.shrink_to(2 * self.in_flight.len());
        self.recount();
    }

    /// Appends what is due for a group. `false`: it has to wait for room, or for a force.
    pub(super) fn write(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        store: &mut Store,
        name: &Arc<str>,
        group: Option<&Members>,
    ) -> Result<bool, RequestError> {
        if self.unstored.contains_key(name) && !cx.disk.is_full {
            if let Some(batch) = group.and_then(|group| self.encode(cx, store, name, group)) {
                cx.io.spend(self.in_flight.len() as u64 * meter::PENDING);
                let bytes: u64 = self.in_flight.iter().map(|message| message.bytes).sum();
                let has_room = bytes + batch.batch.size() as u64 <= bytes_max(cx);
                if !has_room || !self.append(cx, partitions, store, name, batch)? {
                    return Ok(false);
                }
                self.stored.insert(name.clone());
            }
            self.unstored.remove(name);
        }
        self.revoke(cx, partitions, store, name)
    }

    /// Makes sure that no restart finds an outdated generation, or returns what it has to wait for.
    pub(super) fn supersede(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        store: &mut Store,
        name: &Arc<str>,
        group: Option<&Members>,
    ) -> Result<Option<Cause>, RequestError> {
        if !self.is_outdated(name) {
            return Ok(None);
        }
        let log = own_partition(partitions).log().clone();
        if !matches!(group, Some(Members::Modern(_))) {
            return Ok((!self.revoke(cx, partitions, store, name)?).then(|| Cause::Room(log.key())));
        }
        // After a tombstone and a crash, a newcomer would get partitions that the members still read (P25).
        self.drop_durable(log.durable());
        let cause =
            if self.in_flight.is_empty() { Cause::Room(log.key()) } else { Cause::Durable(log.key().partition) };
        Ok((!self.write(cx, partitions, store, name, group)?).then_some(cause))
    }

    /// Appends a tombstone if the group's stored generation is outdated. `false`: it has to wait for room.
    fn revoke(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        store: &mut Store,
        name: &Arc<str>,
    ) -> Result<bool, RequestError> {
        if !self.is_outdated(name) {
            return Ok(true);
        }
        let mut batch = CommitBatch::default();
        push_generation(&mut batch.batch, name, &[]);
        self.append(cx, partitions, store, name, batch)
    }

    /// `None`: the group is too large.
    fn encode(&self, cx: &Context, store: &Store, name: &Arc<str>, group: &Members) -> Option<CommitBatch> {
        // This bounds the work. Members take less than so many times as much memory as their lines have bytes.
        let factor = if let Members::Classic(_) = group { 8 } else { 80 };
        if group.memory() > factor * BYTES_MAX {
            return None;
        }
        let value = match group {
            Members::Classic(group) => {
                StoredGeneration { lineage: self.lineage, topics: store.assigned_to(name), ..group.to_stored() }
                    .render()
            }
            Members::Modern(group) => group.to_stored(self.lineage).render(),
        };
        let mut batch = CommitBatch::default();
        push_generation(&mut batch.batch, name, &value);
        cx.io.spend(group.len() as u64 * meter::TOPIC + meter::bytes(batch.batch.size()));
        (batch.batch.size() as u64 <= bytes_max(cx)).then_some(batch)
    }

    fn append(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        store: &mut Store,
        name: &Arc<str>,
        batch: CommitBatch,
    ) -> Result<bool, RequestError> {
        let bytes = batch.batch.size() as u64;
        let is_appended = store.append_unawaited(cx, partitions, batch)?;
        if is_appended {
            let end = partitions.named(KAFKA_COMMITS).expect("it has the message").log().next();
            self.in_flight.push_back(InFlight { group: name.clone(), end, bytes });
            self.outdated.remove(name);
            self.recount();
        }
        Ok(is_appended)
    }

    fn recount(&mut self) {
        self.memory.set(((self.outdated.len() + self.in_flight.len()) * ENTRY_BYTES) as u64);
    }
}

/// What is under way when the disk becomes full takes space of the ballast, most of which must stay for commits (P11).
fn bytes_max(cx: &Context) -> u64 {
    const BLOCK_BYTES: u64 = 4096;
    match cx.config.ballast_bytes {
        0 => BYTES_MAX,
        ballast_bytes => (ballast_bytes / 4).clamp(BLOCK_BYTES, BYTES_MAX),
    }
}
