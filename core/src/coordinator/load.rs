//! Reads the commits after a start. Until all are read, no group is served and no message counts as consumed (P12).
//!
//! A run that a repair has given up may have had all that was known of some group. So the group [`LOST_GROUP`] is
//! registered for each topic with `retain-consumed`, and holds its retention until the operator deletes that group.
//! This is not needed if the run is exactly the commit that a registration has announced: that group holds it itself.
//! Such a run may also have ended any generation before it, so those are not restored (P23).

use super::found_members::FoundMembers;
use super::lineage;
use super::records::GroupRecords;
use super::store::{CommitStore, place_of};
use crate::api::Item;
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::effect::FieldValue;
use crate::error::RequestError;
use crate::format::group_commit::{CommitKey, CommitValue, GroupCommit, LOST_GROUP, parse_loss};
use crate::format::group_parts::{MembersRoot, PartKey};
use crate::format::group_record::GroupRecord;
use crate::format::layout::KAFKA_COMMITS;
use crate::format::message::Message;
use crate::format::transactional_id::{IdState, id_of};
use crate::io::{PartitionId, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::read::{self, Hint, ReadRequest, ReadResult};
use crate::ordered::OrderedMap;
use crate::partition::Partitions;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

const READ_BYTES: u64 = 256 << 10;

/// Reads the stored commits of Kafka's groups after a start.
pub(super) struct CommitLoader {
    /// At most one. It reads the next part of the topic.
    tasks: Tasks<ReadResult>,
    /// Why the commits can't be read. None is skipped (P7), so no group is served.
    damage: Option<RequestError>,
    /// Where each log ended at the start. Every commit that is read was made before that.
    ends: OrderedMap<PartitionId, u64>,
    /// The offsets of the commit that the last registration has announced.
    announced: Range<u64>,
    /// Members that are stored below this offset must join again (`lineage.rs`).
    end_at_takeover: u64,
    /// The lost runs that no earlier start has acted on, each with whether it was announced.
    losses: Vec<(Range<u64>, bool)>,
    /// They had room in the memory when they were stored, and are counted again when all is read.
    generations: OrderedMap<Arc<str>, FoundMembers>,
    transactional_ids: OrderedMap<Arc<str>, LoadedId>,
}

/// The last message of a transactional id.
pub(super) struct LoadedId {
    pub(super) state: IdState,
    pub(super) changed_ms: i64,
    /// A lost run follows it.
    pub(super) may_be_outdated: bool,
}

impl CommitLoader {
    pub(super) fn new() -> CommitLoader {
        let tasks = Tasks::new(TaskOwner::Coordinator);
        CommitLoader {
            tasks,
            damage: None,
            ends: OrderedMap::new(),
            announced: 0..0,
            end_at_takeover: 0,
            losses: Vec::new(),
            generations: OrderedMap::new(),
            transactional_ids: OrderedMap::new(),
        }
    }

    pub(super) fn is_done(&self, partitions: &Partitions) -> Result<bool, RequestError> {
        self.damage.clone().map_or(Ok(!partitions.awaits_commits()), Err)
    }

    pub(super) fn begin(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        if let Some(partition) = partitions.named(KAFKA_COMMITS) {
            self.ends = partitions.iter().map(|it| (it.id(), it.log().durable().0)).collect();
            self.end_at_takeover = lineage::end_at_takeover(partition.log());
            self.read(cx, partition.log(), 0, None, 0);
            partitions.set_awaits_commits(true);
        } else if partitions.quarantined().contains_key(KAFKA_COMMITS) {
            self.damage = Some(partitions.missing(KAFKA_COMMITS));
            partitions.set_awaits_commits(true);
        }
    }

    /// Continues the task. When all is read, returns the lost runs that are to be recorded as losses.
    pub(super) fn resume(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        store: &mut CommitStore,
        records: &mut GroupRecords,
        task: TaskId,
    ) -> Option<Vec<Range<u64>>> {
        let delivered = self.tasks.resume(task)?;
        cx.io.spend(delivered.count * meter::TOPIC);
        let mut lost = delivered.lost.into_iter().peekable();
        delivered.messages.for_each(|item| {
            if let Item::Message { offset, message, .. } = item {
                while let Some(run) = lost.next_if(|run| run.start < offset) {
                    self.take_lost_run(run);
                }
                match GroupRecord::parse(&message) {
                    Some((group, record)) => records.set(group, record),
                    None => self.take_message(cx, partitions, store, offset, &message),
                }
            }
        });
        lost.for_each(|run| self.take_lost_run(run));
        store.recount(cx, partitions);
        let log = partitions.named(KAFKA_COMMITS).expect("it can't be deleted").log().clone();
        if delivered.damage.is_some() && self.damage.is_none() {
            cx.notify(Notice::Damaged);
            let reason = delivered.damage.iter().map(|it| ("reason", FieldValue::Text(it.message.clone())));
            cx.report("CORRUPT_RECORD", reason.collect::<Vec<_>>());
        }
        self.damage = delivered.damage;
        if delivered.next >= log.durable().0 {
            return Some(self.finish(cx, partitions, store));
        }
        if cx.is_serving() {
            /// A read error may pass, and a copy may heal damage.
            const RETRY_NS: u64 = 1_000_000_000;
            self.read(cx, &log, delivered.next, delivered.hint, if self.damage.is_some() { RETRY_NS } else { 0 });
        }
        None
    }

    /// Call this when all is read.
    pub(super) fn take_generations(&mut self) -> OrderedMap<Arc<str>, FoundMembers> {
        core::mem::take(&mut self.generations)
    }

    /// Call this when all is read.
    pub(super) fn take_transactional_ids(&mut self) -> OrderedMap<Arc<str>, LoadedId> {
        core::mem::take(&mut self.transactional_ids)
    }

    fn read(&mut self, cx: &mut Context, log: &LogHandle, next: u64, hint: Option<Hint>, after_ns: u64) {
        let request = ReadRequest {
            next,
            limit: log.durable().0,
            messages_max: u64::MAX,
            bytes_max: cx.io.scaled(READ_BYTES),
            hint,
        };
        let shared = log.clone();
        self.tasks.spawn(cx, log.in_use(), |io| async move {
            if after_ns > 0 {
                io.sleep(after_ns).await;
            }
            read::deliver(io, shared, request).await
        });
    }

    fn take_lost_run(&mut self, run: Range<u64>) {
        let is_announced = run == self.announced;
        self.losses.push((run, is_announced));
        for found in self.generations.values_mut() {
            found.forget_texts();
        }
        for loaded in self.transactional_ids.values_mut() {
            loaded.may_be_outdated = true;
        }
    }

    fn update_members(&mut self, name: Arc<str>, offset: u64, update: impl FnOnce(&mut FoundMembers)) {
        let found = self.generations.entry(name.clone()).or_default();
        update(found);
        if offset < self.end_at_takeover {
            found.forget_texts();
        }
        if found.is_empty() {
            self.generations.remove(&name);
        }
    }

    fn take_transactional_id(&mut self, cx: &Context, id: Arc<str>, message: &Message<'_>) {
        cx.io.spend(meter::bytes(message.value.len()));
        if let Some(state) = IdState::parse(message.value) {
            let loaded = LoadedId { state, changed_ms: message.timestamp_ms, may_be_outdated: false };
            self.transactional_ids.insert(id, loaded);
        } else {
            self.transactional_ids.remove(&id);
        }
    }

    fn take_message(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        store: &mut CommitStore,
        offset: u64,
        message: &Message<'_>,
    ) {
        let Some(mut commit) = GroupCommit::parse(message) else {
            if let Some(loss) = parse_loss(message) {
                self.losses.retain(|(run, _)| *run != loss);
            } else if let Some((name, root)) = MembersRoot::parse(message) {
                self.update_members(name, offset, |found| found.take_root(cx, root, message.value));
            } else if let Some((name, key)) = PartKey::parse(message) {
                self.update_members(name, offset, |found| found.take_part(cx, key, message.value));
            } else if let Some(id) = id_of(message) {
                self.take_transactional_id(cx, id, message);
            }
            return;
        };
        if let (None, Some(value)) = (commit.key.partition, &commit.value) {
            self.announced = offset + 1..(offset + 1).saturating_add(value.position());
        }
        let corrected = self.hold_if_beyond_end(partitions, &mut commit).then(|| commit.key.clone());
        store.apply(cx, partitions, commit, message.timestamp_ms);
        store.outdated.extend(corrected);
    }

    /// An earlier release has not marked a commit beyond the log's end, and a repair can shorten a log. Returns whether
    /// this is such a commit. It must be written again, because the next start may find the log grown past it.
    fn hold_if_beyond_end(&self, partitions: &mut Partitions, GroupCommit { key, value }: &mut GroupCommit) -> bool {
        let (Some(_), Some(value)) = (key.partition, value) else { return false };
        let Ok(partition) = partitions.at(&place_of(key)) else { return false };
        let is_beyond = self.ends.get(&partition.id()).is_some_and(|end| value.position() > *end);
        if is_beyond {
            value.held_at = Some(partition.commit_of(&key.group).map_or(0, CommitValue::position));
        }
        is_beyond
    }

    fn finish(&mut self, cx: &mut Context, partitions: &mut Partitions, store: &mut CommitStore) -> Vec<Range<u64>> {
        self.ends.clear();
        let mut losses = core::mem::take(&mut self.losses);
        if losses.iter().any(|(_, is_announced)| !is_announced) {
            register_lost_group(cx, partitions, store);
            // A topic that is set aside needs it too, so a later start has to do this again.
            losses.retain(|_| partitions.quarantined().is_empty());
        }
        partitions.set_awaits_commits(false);
        partitions.iter().for_each(|partition| partition.commits_changed(cx));
        losses.into_iter().map(|(run, _)| run).collect()
    }
}

fn register_lost_group(cx: &mut Context, partitions: &mut Partitions, store: &mut CommitStore) {
    let mut registrations = Vec::new();
    for first in partitions.by_name().filter(|it| it.index() == 0 && it.log().retains_consumed()) {
        let key = CommitKey { group: LOST_GROUP.into(), topic: first.topic_name().into(), partition: None };
        let value = Some(CommitValue { log: first.log_number(), ..CommitValue::default() });
        registrations.push(GroupCommit { key, value });
    }
    let now_ms = cx.io.now().wall_ms;
    for registration in registrations {
        let key = registration.key.clone();
        store.apply(cx, partitions, registration, now_ms);
        store.outdated.insert(key);
    }
    store.recount(cx, partitions);
}
