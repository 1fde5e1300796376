//! The table of transactional ids.

use super::crowds::IdMemoryByUser;
use super::delays::DelayGuard;
use crate::api::{OperationId, Reply};
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::context::Context;
use crate::error::RequestError;
use crate::format::transactional_id::{IdState, TransactionParts};
use crate::io::LogKey;
use crate::log::abort_space::AbortFrames;
use crate::log::storage::Sharing;
use crate::operation::{LastBatchId, Operation};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The memory for an id, a topic or a group beside its name, for a partition, and for an offset (P13).
pub(super) const ID_BYTES: usize = 640;
const TOPIC_BYTES: usize = 512;
const GROUP_BYTES: usize = 1536;
const PARTITION_BYTES: usize = 32;
const OFFSET_BYTES: usize = 320;

/// All transactional ids. To change an entry's state or times, [take](TransactionalIds::take) it and
/// [put](TransactionalIds::put) it back.
pub(super) struct TransactionalIds {
    pub(super) entries: OrderedMap<Arc<str>, Box<IdEntry>>,
    /// Those whose transaction is open, or is ending.
    pub(super) unfinished: OrderedSet<Arc<str>>,
    /// Each id that is not changing is in one of these: by its deadline, or else by the time of its last change.
    pub(super) deadlines: OrderedSet<(Instant, Arc<str>)>,
    pub(super) idle: OrderedSet<(i64, Arc<str>)>,
    /// For all open transactions.
    pub(super) outcomes: AbortFrames,
    pub(super) crowds: IdMemoryByUser,
    memory: Reservation,
}

/// A transactional id.
#[derive(Default)]
pub(super) struct IdEntry {
    /// What its last message says, which may not be durable yet.
    pub(super) state: IdState,
    /// The time of that message, by the wall clock.
    pub(super) changed_ms: i64,
    /// When its open transaction times out.
    pub(super) deadline: Instant,
    /// A restore or a repair may have lost what its producer was told. It is fenced, but that is not stored yet.
    pub(super) is_revoked: bool,
    /// Its open transaction can't commit, and its deadline was brought forward.
    pub(super) has_lost_records: bool,
    /// Who has initialized it. Empty: that was before the start.
    pub(super) user: Arc<str>,
    pub(super) delays: DelayGuard,
    /// The last round of the commit log that its producer has waited for.
    pub(super) round: Option<LastBatchId>,
    /// So many of `state.commits` may lack their marker in a log that is not served.
    pub(super) kept_commits: usize,
    pub(super) change: Option<Box<PendingChange>>,
}

/// A change that is not durable in all its logs yet.
#[derive(Default)]
pub(super) struct PendingChange {
    pub(super) before: IdState,
    pub(super) reply: Option<(OperationId, Result<Reply, RequestError>)>,
    /// The logs that get their markers when the new state is durable.
    pub(super) unmarked: Vec<LogKey>,
    /// How many of its markers are queued or not durable.
    pub(super) markers: usize,
}

impl IdEntry {
    /// Counts its producer for the next round of the commit log. If each of its connections counted, a round would wait
    /// for a request that the producer sends only after that round.
    pub(super) fn join_round(&mut self, sharing: &Sharing, op: &Operation) {
        sharing.expect(&mut self.round);
        op.caller.usage().batch = self.round;
    }

    /// The state in which its unfinished transaction is open.
    pub(super) fn unfinished(&self) -> Option<&IdState> {
        let before = self.change.as_ref().map(|change| &change.before);
        [&self.state].into_iter().chain(before).find(|state| state.is_open())
    }

    fn due(&self) -> Option<Instant> {
        if !self.is_revoked {
            return self.state.is_open().then_some(self.deadline);
        }
        // Both are due at once. Open transactions go first, because a full disk has room only for their aborts.
        Some(if self.state.is_open() { Instant::ZERO } else { Instant(1) })
    }

    fn memory(&self, id: &str) -> u64 {
        let of_change =
            self.change.as_ref().map_or(0, |change| size_of::<PendingChange>() + memory_of(&change.before.parts));
        (ID_BYTES + id.len() + size_of_val(&self.state.commits[..]) + memory_of(&self.state.parts) + of_change) as u64
    }
}

pub(super) fn memory_of(parts: &TransactionParts) -> usize {
    let mut bytes: usize = parts.groups.keys().map(|group| GROUP_BYTES + group.len()).sum();
    for (topic, indexes) in &parts.partitions {
        bytes += TOPIC_BYTES + topic.len() + indexes.len() * PARTITION_BYTES;
    }
    for (key, value) in parts.offsets() {
        bytes += OFFSET_BYTES + key.group.len() + key.topic.len() + value.metadata.len();
    }
    bytes
}

fn outcome_of(id: &str, state: &IdState) -> AbortFrames {
    if state.is_open() { AbortFrames { count: 1, bytes: state.end_bytes_max(id) } } else { AbortFrames::default() }
}

impl TransactionalIds {
    pub(super) fn new(cx: &Context) -> TransactionalIds {
        TransactionalIds {
            entries: OrderedMap::new(),
            unfinished: OrderedSet::new(),
            deadlines: OrderedSet::new(),
            idle: OrderedSet::new(),
            outcomes: AbortFrames::default(),
            crowds: IdMemoryByUser::default(),
            memory: cx.memory.part(MemoryCategory::State),
        }
    }

    pub(super) fn get(&self, id: &str) -> Option<&IdEntry> {
        self.entries.get(id).map(Box::as_ref)
    }

    /// For what neither the indexes nor the memory depend on.
    pub(super) fn known_mut(&mut self, id: &str) -> &mut IdEntry {
        self.entries.get_mut(id).expect("the id is known")
    }

    pub(super) fn take(&mut self, id: &Arc<str>) -> Option<Box<IdEntry>> {
        let entry = self.entries.remove(id)?;
        self.unfinished.remove(id);
        match entry.due() {
            Some(at) => self.deadlines.remove(&(at, id.clone())),
            None => self.idle.remove(&(entry.changed_ms, id.clone())),
        };
        let bytes = entry.memory(id);
        self.memory.set(self.memory.bytes() - bytes);
        self.crowds.remove(&entry.user, id, bytes);
        self.outcomes = self.outcomes - outcome_of(id, &entry.state);
        Some(entry)
    }

    pub(super) fn put(&mut self, id: &Arc<str>, entry: Box<IdEntry>) {
        if entry.unfinished().is_some() {
            self.unfinished.insert(id.clone());
        }
        if entry.change.is_none() {
            match entry.due() {
                Some(at) => self.deadlines.insert((at, id.clone())),
                None => self.idle.insert((entry.changed_ms, id.clone())),
            };
        }
        let bytes = entry.memory(id);
        self.memory.set(self.memory.bytes() + bytes);
        self.crowds.add(&entry.user, id, bytes);
        self.outcomes = self.outcomes + outcome_of(id, &entry.state);
        assert!(self.entries.insert(id.clone(), entry).is_none(), "it was taken");
    }

    pub(super) fn set_user(&mut self, id: &Arc<str>, user: &str) {
        let mut entry = self.take(id).expect("the id is known");
        entry.user = user.into();
        self.put(id, entry);
    }

    /// What `outcomes` will be when this id has the state `next`.
    pub(super) fn outcomes_with(&self, id: &str, next: &IdState) -> AbortFrames {
        let before = self.get(id).map(|entry| outcome_of(id, &entry.state)).unwrap_or_default();
        self.outcomes - before + outcome_of(id, next)
    }

    /// Whether idle ids have to expire early. Flink can use a new one for each checkpoint.
    pub(super) fn are_many(&self, cx: &Context) -> bool {
        self.memory.bytes() > cx.memory.limit(MemoryCategory::State) / 4
    }

    /// Whether new ids are refused, so that topics and groups keep some memory.
    pub(super) fn are_too_many(&self, cx: &Context) -> bool {
        self.memory.bytes() > cx.memory.limit(MemoryCategory::State) / 2
    }
}
