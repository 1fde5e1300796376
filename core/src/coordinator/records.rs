//! The records of all groups: their configs, and the work queues of share groups (`format/group_record.rs`).
//!
//! A change is one message, so a crash leaves the old record or the new one. It holds from the moment it is appended.

use super::store::{CommitBatch, CommitStore};
use crate::api::{GroupConfig, RecordChange};
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::group_record::{GroupRecord, UsedQueue};
use crate::operation::{HandlerOutcome, Operation};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::{NotPublished, Partitions};
use alloc::format;
use alloc::sync::Arc;

/// The most topics of a share group. Its record is one message.
const QUEUES_MAX: usize = 1000;
/// The memory for a record, and for each of its lines, beside their texts (P13).
const RECORD_BYTES: usize = 1536;
const LINE_BYTES: usize = 128;

static NO_RECORD: GroupRecord = GroupRecord {
    configs: OrderedMap::new(),
    is_share_group: false,
    queues: OrderedMap::new(),
    awaited: OrderedSet::new(),
};

/// The stored configs of all Kafka groups, and the work queues of share groups.
pub(super) struct GroupRecords {
    by_group: OrderedMap<Arc<str>, GroupRecord>,
    memory: Reservation,
}

impl GroupRecords {
    pub(super) fn new(cx: &Context) -> GroupRecords {
        GroupRecords { by_group: OrderedMap::new(), memory: cx.memory.part(MemoryCategory::State) }
    }

    pub(super) fn get(&self, group: &str) -> &GroupRecord {
        self.by_group.get(group).unwrap_or(&NO_RECORD)
    }

    pub(super) fn groups(&self) -> impl Iterator<Item = &str> {
        self.by_group.keys().map(|name| &**name)
    }

    /// Without the queues of deleted topics.
    pub(super) fn current(&self, cx: &Context, partitions: &Partitions, group: &str) -> GroupRecord {
        let mut record = self.get(group).clone();
        cx.io.spend(record.queues.len() as u64 * meter::TOPIC);
        record.queues.retain(|topic_id, queue| topic_exists(partitions, *topic_id, queue));
        record
    }

    pub(super) fn set(&mut self, group: Arc<str>, record: GroupRecord) {
        self.memory.set(self.memory.bytes() + memory_of(&group, &record) - memory_of(&group, self.get(&group)));
        if record == NO_RECORD {
            self.by_group.remove(&group);
        } else {
            self.by_group.insert(group, record);
        }
    }

    pub(super) fn change(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        store: &mut CommitStore,
        op: &Operation,
        group: &Arc<str>,
        change: &RecordChange,
    ) -> Result<HandlerOutcome, NotPublished> {
        let mut record = self.get(group).clone();
        match change {
            // The ballast is for commits (P11).
            RecordChange::Configs(_) if partitions.storage().disk.is_full() => {
                let message = "no room to store the configs of the group; try again";
                return Err(NotPublished::Refused(RequestError::new(Code::DiskFull, message)));
            }
            RecordChange::Configs(configs) => {
                record.change_configs(configs);
                let (lock, max) = (GroupConfig::LOCK, cx.config.lease_ms_max);
                if lock.own(&record).is_some() && lock.number(&record) > max {
                    let reason = format!("{} must be at most {max} (--max-lease)", lock.name);
                    return Err(RequestError::invalid_config(reason).into());
                }
            }
            RecordChange::AddQueues(queues) => {
                record.is_share_group = true;
                for (topic_id, queue) in queues {
                    record.queues.entry(*topic_id).or_insert_with(|| queue.clone()).is_own |= queue.is_own;
                }
            }
            RecordChange::AwaitTopics { added, removed } => {
                record.awaited.retain(|name| !removed.contains(name));
                let room = QUEUES_MAX.saturating_sub(record.awaited.len());
                record.awaited.extend(added.iter().take(room).cloned());
            }
            RecordChange::RemoveQueue { topic_id } => drop(record.queues.remove(topic_id)),
            RecordChange::DeleteShareGroup => {
                record = GroupRecord { configs: record.configs, ..GroupRecord::default() }
            }
        }
        if record.queues.len() > QUEUES_MAX {
            let message = format!("a share group can use {QUEUES_MAX} topics; delete its offsets in some");
            return Err(NotPublished::Refused(RequestError::new(Code::BadRequest, message)));
        }
        let (object, bytes) = (format_args!("record {group}"), memory_of(group, self.get(group)));
        let added_bytes = memory_of(group, &record).saturating_sub(bytes);
        cx.memory.admit(StateGrowth { object, bytes, added_bytes })?;
        let mut batch = CommitBatch::default();
        record.push_to(&mut batch.batch, group);
        let outcome = store.append(cx, partitions, op, batch)?;
        if matches!(outcome, HandlerOutcome::Pending) {
            self.set(group.clone(), record);
        }
        Ok(outcome)
    }
}

/// A topic that is set aside still exists.
pub(super) fn topic_exists(partitions: &Partitions, topic_id: u128, queue: &UsedQueue) -> bool {
    match partitions.topic(&queue.topic) {
        Ok(first) => first.kafka_topic_id() == topic_id,
        Err(error) => error.is(Code::Corrupt),
    }
}

fn memory_of(group: &str, record: &GroupRecord) -> u64 {
    if *record == NO_RECORD {
        return 0;
    }
    let configs = record.configs.iter().map(|(name, value)| name.len() + value.len());
    let topics = record.queues.values().map(|queue| &queue.topic).chain(&record.awaited);
    let lines = configs.chain(topics.map(|name| name.len()));
    (RECORD_BYTES + group.len() + lines.map(|bytes| LINE_BYTES + bytes).sum::<usize>()) as u64
}
