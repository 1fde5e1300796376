//! Deletes a topic with all its partitions. The steps are in `partition/removal.rs`.

use super::{Catalogue, CatalogueResult};
use crate::api::OperationId;
use crate::context::notice::Notice;
use crate::context::{Context, Phase};
use crate::error::{Code, RequestError};
use crate::format::layout::{self, LogName};
use crate::format::names;
use crate::io::PartitionId;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::partition::{ClosedLogs, Partition, Partitions, RemovalResult, no_topic};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// Partitions that have no names, and go together.
pub(super) struct Deletion {
    /// Partition 0 comes first. Empty once they are closed.
    partitions: Vec<PartitionId>,
    log_numbers: Vec<u64>,
    /// The partitions whose dead letters they have.
    origins: Vec<PartitionId>,
    /// Those that have asked for it.
    operations: Vec<OperationId>,
    /// Redis's `DEL` has asked for it.
    is_by_redis: bool,
    /// The changes of the file of deleted streams that it waits for. `None`: its logs are still in use.
    stream_changes: Option<u64>,
}

impl Deletion {
    fn is_ready(&self, partitions: &Partitions) -> bool {
        !self.partitions.is_empty()
            && self.partitions.iter().all(|id| partitions.get(*id).is_some_and(Partition::can_close))
            && !self.origins.iter().any(|id| partitions.get(*id).is_some_and(Partition::has_unforced_dead_jobs))
    }
}

/// The partition whose work queues publish their dead letters to this one.
fn origin_of_letters(partitions: &Partitions, letters: PartitionId) -> Option<PartitionId> {
    let name = layout::origin_of_dead_letters(partitions.get(letters)?.topic_name())?;
    partitions.named(name).map(Partition::id)
}

impl Catalogue {
    pub(in crate::broker) fn delete(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &str,
    ) -> HandlerResult {
        let key = &*names::folder(name);
        if key == layout::DEFAULT_TOPIC {
            let message = format!("topic {key} can't be deleted; purge it to remove its messages");
            return Err(RequestError::new(Code::BadRequest, message));
        }
        if self.growths.contains_key(key) {
            return partitions
                .named(name)
                .map(|_| HandlerOutcome::wait([WakeCondition::Topic(key.into())]))
                .ok_or_else(|| no_topic(key));
        }
        // A client that has not asked for partitions sees only the log of this name, so it deletes no other.
        if op.knows_partitions
            && layout::is_of_dead_letters(name)
            && let Some(set) = partitions.log_set(name).filter(|set| !set.is_empty())
        {
            let logs: Vec<String> = set.names(partitions).into_iter().map(|log| log.name).collect();
            return self.delete_dead_letters(cx, partitions, op.id, key, &logs);
        }
        if let Some(deletion) = self.deleting.get_mut(key) {
            deletion.operations.push(op.id);
            deletion.is_by_redis |= op.is_of_redis;
            return Ok(HandlerOutcome::Pending);
        }
        partitions.check_undamaged(name)?;
        partitions.named(name).ok_or_else(|| no_topic(key))?;
        partitions.topic(name)?;
        let ids = self.unname(cx, partitions, name, key);
        self.begin_deletion(cx, partitions, key, ids, Some(op.id));
        self.deleting.get_mut(key).expect("it has just begun").is_by_redis = op.is_of_redis;
        Ok(HandlerOutcome::Pending)
    }

    /// After a power loss each log is whole or gone, and a repeat deletes the rest.
    fn delete_dead_letters(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        operation: OperationId,
        key: &str,
        logs: &[String],
    ) -> HandlerResult {
        if let Some(cause) = self.busy_with(key) {
            return Ok(HandlerOutcome::wait([cause]));
        }
        for log in logs {
            partitions.topic(log)?;
        }
        // There may be no log of this name.
        self.reserved.insert(key.into(), key.into());
        let mut ids = Vec::new();
        for log in logs {
            ids.extend(self.unname(cx, partitions, log, key));
        }
        self.begin_deletion(cx, partitions, key, ids, Some(operation));
        Ok(HandlerOutcome::Pending)
    }

    /// Takes its name from a topic, and reserves its folders for the deletion `key`. Returns its partitions.
    fn unname(&mut self, cx: &mut Context, partitions: &mut Partitions, name: &str, key: &str) -> Vec<PartitionId> {
        let first = partitions.of_topic(name).next().expect("the caller has found it");
        let groups = first.topic_groups().borrow().iter().cloned().collect();
        cx.notify(Notice::TopicDeleted(first.topic_name().into(), groups));
        for folder in partitions.of_topic(name).map(Partition::name) {
            self.makers.remove(folder);
            self.reserved.insert(folder.into(), key.into());
        }
        partitions.unname_topic(name)
    }

    pub(super) fn begin_deletion(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        key: &str,
        ids: Vec<PartitionId>,
        operation: Option<OperationId>,
    ) {
        let origins = ids.iter().filter_map(|id| origin_of_letters(partitions, *id)).collect();
        let mut log_numbers = Vec::new();
        for id in &ids {
            let partition = partitions.get_mut(*id).expect("only a deletion removes it");
            log_numbers.push(partition.log_number());
            partition.retire(cx);
        }
        partitions.mark_deleting(&log_numbers);
        let operations = Vec::from_iter(operation);
        let deletion =
            Deletion { partitions: ids, log_numbers, origins, operations, is_by_redis: false, stream_changes: None };
        self.deleting.insert(key.into(), deletion);
    }

    /// A work queue of this partition has lost its name.
    pub(in crate::broker) fn queue_deleted(&mut self, partition: PartitionId) {
        self.deleting_queues.insert(partition);
    }

    /// Begins to remove the files of a deleted topic or work queue on which nothing works any more. Returns false if
    /// nothing can begin now.
    #[inline]
    pub(in crate::broker) fn remove_next(&mut self, cx: &mut Context, partitions: &mut Partitions) -> bool {
        if (self.deleting.is_empty() && self.deleting_queues.is_empty()) || cx.phase() > Phase::Stopping {
            return false;
        }
        self.deleting_queues.retain(|id| partitions.get(*id).is_some_and(Partition::is_deleting_queue));
        if self.deleting_queues.iter().any(|id| partitions.get_mut(*id).is_some_and(|it| it.remove_next_queue(cx))) {
            return true;
        }
        let mut is_forcing = false;
        for origin in self.deleting.values().flat_map(|deletion| &deletion.origins) {
            is_forcing |= partitions.get_mut(*origin).is_some_and(|origin| origin.force_dead_jobs(cx));
        }
        let file = &mut self.streams_file;
        let may_go_on = |it: &Deletion| it.stream_changes.is_none_or(|changes| file.has_attempted(changes));
        let Some((key, deletion)) = self.deleting.iter_mut().find(|(_, it)| may_go_on(it) && it.is_ready(partitions))
        else {
            return is_forcing;
        };
        if deletion.stream_changes.is_none() {
            let first = partitions.get(deletion.partitions[0]).expect("it is ready").log();
            let changes = *deletion.stream_changes.insert(file.record_deletion(cx, first, deletion.is_by_redis));
            if !file.has_attempted(changes) {
                self.save_streams(cx, partitions.storage());
                return true;
            }
        }
        let mut closed = ClosedLogs::default();
        for id in deletion.partitions.drain(..) {
            partitions.remove(id).expect("just found").close(cx, &mut closed);
        }
        let remove = closed.remove(partitions.storage(), LogName::topic(key));
        self.tasks.spawn_later(cx, None, |io| async move { CatalogueResult::Removal(remove(io).await) });
        cx.notify(Notice::TopicsChanged);
        cx.notify(Notice::SpaceFreed);
        true
    }

    pub(super) fn removed(&mut self, cx: &mut Context, partitions: &mut Partitions, removed: RemovalResult) {
        let key: &String = &removed.name.topic;
        let deletion = self.deleting.remove(key).expect("it was being deleted");
        partitions.mark_deleted(&deletion.log_numbers);
        removed.answer(cx, &deletion.operations);
        // A growth that is being undone still has to refuse those who wait.
        if !self.growths.contains_key(key) {
            self.reserved.retain(|_, topic| topic != key);
            cx.notify(Notice::Wake(WakeCondition::Topic(removed.name.topic)));
        }
        self.save_streams(cx, partitions.storage());
    }
}
