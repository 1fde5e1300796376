//! Finds the logs of a topic on the platter. A log is known by its id, so one that a takeover brings back has its
//! old history.

use super::{durability, queues, topic_groups};
use crate::clients::ALL_REDIS;
use crate::disk::SimDisk;
use crate::history::call::{Group, Moment, Operation, Queue};
use crate::history::log::{DeletionRequest, Follower, Log, PARTITIONS_MAX};
use crate::history::register::{Cell, YES};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};
use crate::stored::image;
use plimsoll_core::format::layout;
use siphasher::sip128::SipHasher24;

/// Returns how many partitions the topic says that it has. Fewer may exist.
pub(super) fn find_logs(history: &mut History, topic: usize, disk: &SimDisk) -> usize {
    let (mut logs, mut partitions) = (Vec::new(), 0);
    for index in 0.. {
        let stored_name = history.topics[topic].stored_name(index);
        let Some(toml) = image::settings(&layout::topic(&layout::folder(&stored_name)), disk) else { break };
        if index == 0 {
            partitions = toml.partitions_if_first().unwrap_or(1) as usize;
        }
        let known = history.logs.iter().position(|log| log.id == toml.log_id);
        logs.push(known.unwrap_or(history.logs.len()));
        if known.is_none() {
            let now = history.tick();
            let mut log = Log { topic, index, id: toml.log_id, stored_name, ..Log::default() };
            (log.first, log.purged_below) = (toml.begins, toml.begins);
            let first = if index == 0 { log.id } else { history.logs[logs[0]].id };
            log.topic_id = SipHasher24::new_with_key(&first).hash(b"the id of a topic").as_u128() >> 1;
            log.cells.settle(Cell::Exists, YES, now, now);
            log.cells.settle(Cell::Partitions, partitions as i64, now, now);
            let before = history.logs.iter().rfind(|log| (log.topic, log.index) == (topic, index));
            if let Some(orphan) = before.map(|log| log.follower).filter(|it| it.is_orphan && it.position > 0) {
                log.follower = Follower { diverged_at: Some(0), safe: 0, is_orphan: false, ..orphan };
            }
            history.logs.push(log);
            if index > 0 {
                inherit(history, logs[index], disk, now);
                join_requests(history, logs[index], logs[0]);
            }
            if history.has_share_members {
                let now = history.tick();
                history.logs[logs[index]].cells.begin(Cell::QueueExists(Queue::Shared), YES, now);
            }
        }
        if logs.len() == partitions {
            break;
        }
    }
    history.topics[topic].logs = logs;
    partitions
}

fn inherited_cells() -> impl Iterator<Item = Cell> {
    let of_queues = Queue::ALL.into_iter().flat_map(|queue| [Cell::QueueExists(queue), Cell::QueueSetting(queue)]);
    of_queues.chain([Cell::Committed(Group::Ordered)]).chain(Cell::PAUSED)
}

/// A new partition can have the work queues and the ordered group of its topic. From now on it must keep them.
fn inherit(history: &mut History, log: usize, disk: &SimDisk, now: Moment) {
    for cell in inherited_cells() {
        let value = durability::stored_value(history, log, cell, disk).expect("it is stored");
        if history.logs[log].cells.possible(cell, now) != [value].into() {
            history.logs[log].cells.settle(cell, value, now, now);
        }
    }
}

/// The requests for a topic that are under way can reach its new partition.
fn join_requests(history: &mut History, log: usize, first: usize) {
    let mut added = Vec::new();
    for sent in history.open.values_mut().filter(|sent| sent.call.is_for_topic) {
        let consuming = sent.on_logs().find(|(other, op)| *other == first && op.consumes());
        let operation = consuming.map(|(_, op)| Operation::Log(log, op.clone()));
        sent.call.operations.extend(operation.clone());
        added.extend(operation);
    }
    for operation in &added {
        queues::sent(history, operation);
    }
    topic_groups::may_be_stored(history, log);
    let now = history.tick();
    for cell in inherited_cells() {
        for value in history.logs[first].cells.under_way(cell) {
            history.logs[log].cells.begin(cell, value, now);
        }
    }
}

/// A request for a topic completes a queue that a crash has left in only some partitions.
pub(super) fn may_get_queue(history: &mut History, log: usize, queue: Queue) {
    if !history.is_set(log, Cell::QueueExists(queue)) {
        let now = history.tick();
        history.logs[log].cells.begin(Cell::QueueExists(queue), YES, now);
        for source in history.topic_of(log).logs.clone() {
            may_copy_settings(history, source, queue);
        }
        may_copy_pause(history, log, queue);
    }
}

/// The partitions of this log's topic that may be getting a queue get it paused, if it is paused in all that have it.
pub(super) fn may_copy_pause(history: &mut History, log: usize, queue: Queue) {
    let (exists, paused) = (Cell::QueueExists(queue), Cell::Paused(Some(queue)));
    let logs = history.topic_of(log).logs.clone();
    let may_be_paused = |log: &usize| history.logs[*log].cells.may_be(paused, YES, Moment::MAX);
    let surely_runs = |log: &usize| history.is_set(*log, exists) && !may_be_paused(log);
    if !logs.iter().any(may_be_paused) || logs.iter().any(surely_runs) {
        return;
    }
    let now = history.tick();
    for log in logs {
        if !history.is_set(log, exists) && history.logs[log].cells.under_way(exists).contains(&YES) {
            history.logs[log].cells.begin(paused, YES, now);
        }
    }
}

/// The partitions that may be getting a queue can take its settings from this one.
pub(super) fn may_copy_settings(history: &mut History, source: usize, queue: Queue) {
    let (exists, setting) = (Cell::QueueExists(queue), Cell::QueueSetting(queue));
    let now = history.tick();
    let values = history.logs[source].cells.possible(setting, now);
    for log in history.topic_of(source).logs.clone() {
        let cells = &mut history.logs[log].cells;
        if cells.possible(exists, now).len() > 1 {
            for value in &values - &cells.possible(setting, now) {
                cells.begin(setting, value, now);
            }
        }
    }
}

pub(super) fn deletion_sent(history: &mut History, topic: usize, sent: &OpenRequest) {
    let is_by_redis = ALL_REDIS.contains(&sent.client);
    let request = DeletionRequest { sent: sent.moment, forward_ms: history.forward_ms, is_by_redis };
    if let Some(log) = history.topics[topic].logs.first().filter(|_| sent.has_rights) {
        history.logs[*log].deletions.push(request);
    }
}

/// A topic was created. If Redis's DEL has deleted it in this process, it uses none of its old ids. Without a
/// DEL it begins at 0 (P2).
pub(super) fn continues_ids(history: &mut History, topic: usize) -> Check {
    const DAY_MS: i64 = 24 * 3_600_000;
    let [log] = history.topics[topic].logs[..] else { return Ok(()) };
    let mut deletions = history.logs.iter().filter(|it| it.topic == topic).flat_map(|it| &it.deletions);
    if history.logs[log].first > 0 && !deletions.any(|deletion| deletion.is_by_redis) {
        let (name, first) = (history.address(log), history.logs[log].first);
        return broken("P2", format!("{name} begins at {first}, though no DEL has deleted it"));
    }
    let Some(old) = history.logs[..log].iter().rfind(|it| (it.topic, it.index) == (topic, 0)) else { return Ok(()) };
    let [DeletionRequest { sent, forward_ms, is_by_redis: true }] = old.deletions[..] else { return Ok(()) };
    let (first, end) = (history.logs[log].first, old.durable_end(sent));
    if sent > history.process.started && history.forward_ms < forward_ms + DAY_MS {
        history.count("streams that return");
        if first < end {
            return broken(
                "P2",
                format!("{} ended at {end} before its DEL, and begins at {first}", history.address(log)),
            );
        }
    }
    Ok(())
}

/// After a start a topic has all its partitions, and a creation, growth or deletion has left no others.
pub(super) fn is_whole(history: &History, topic: usize, partitions: usize, disk: &SimDisk) -> Check {
    history.excuses.check("P9");
    let topic = &history.topics[topic];
    if topic.logs.len() < partitions {
        return broken("P1", format!("{} lacks partition {}", topic.name, topic.logs.len()));
    }
    for index in partitions..PARTITIONS_MAX {
        if image::settings(&layout::topic(&layout::folder(&topic.stored_name(index))), disk).is_some() {
            return broken("P9", format!("{} has {partitions} partitions, and partition {index} is left", topic.name));
        }
    }
    Ok(())
}

/// A topic has grown while its queues and its ordered group stayed as they were. So each partition has them.
pub(crate) fn has_inherited(history: &History, topic: usize) -> Check {
    let Some((first, others)) = history.topics[topic].logs.split_first() else { return Ok(()) };
    for cell in inherited_cells().filter(|cell| history.is_set(*first, *cell)) {
        if let Some(log) = others.iter().find(|log| !history.is_set(**log, cell)) {
            return broken("P9", format!("{} lacks {cell:?} of its topic", history.address(*log)));
        }
    }
    Ok(())
}
