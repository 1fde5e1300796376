//! The reprieves of all logs together (`log/retention.rs`). Bounds the time that requests wait for them (P22), without
//! taking any of it from the readers.
//!
//! A publish asks only for its own room. If the one before it takes that, it asks for the next segment, and the
//! transaction there gets a reprieve of its own. So while a reprieve runs, the room of all waiting publishes is asked
//! for at once: their reprieves then overlap.
//!
//! That is not enough if they need more than the whole capacity, or if later ones keep overtaking one. Such a request
//! is refused in time, with a code that tells clients to repeat it.

use super::capacity;
use super::waits::{ParkedOperation, Waits};
use crate::api::{JobsCommand, PartitionCommand, Publish, Request, name_of};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::error::{Code, RequestError};
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::log::admit::frame_bytes;
use crate::operation::WakeCondition;
use crate::ordered::OrderedMap;
use crate::partition::{Partition, Partitions};
use crate::units::Instant;
use alloc::vec::Vec;

/// Time for two reprieves, and less than P22 allows.
const WAIT_MS_MAX: u64 = 4_500;
const INTERVAL_NS: u64 = 100_000_000;

/// What a waiting request will store in a log.
struct SpaceDemand<'a> {
    log: &'a LogHandle,
    bytes: u64,
    /// It waits for the capacity of all topics, not only for that of its own.
    is_over_total: bool,
}

/// Transactions lose records in this log. Their abort also frees the messages that they hold back in other logs, which
/// can be the next to lose their oldest ones.
pub(super) fn records_lost(cx: &mut Context, partitions: &Partitions, key: LogKey) {
    let Some(losing) = partitions.log(key) else { return };
    let mut cut = losing.open_transactions();
    cut.retain(|open| losing.is_removing_records(open.transaction));
    for log in partitions.iter().map(Partition::log) {
        if log.key() == key || !log.has_transactions() || !log.drops_oldest() {
            continue;
        }
        for open in cut.iter().filter_map(|open| log.open_transaction(open.transaction)) {
            log.begin_reprieve(cx, open.first_offset);
        }
    }
}

/// Looks at the waiting requests, and sets the timer again until the last reprieve has ended.
pub(super) fn timer_fired(cx: &mut Context, partitions: &Partitions, waits: &mut Waits) {
    let (now, logs) = (cx.now(), || partitions.iter().map(Partition::log));
    if logs().any(LogHandle::has_reprieve) {
        // Timers for the same moment are one, however many reprieves have begun.
        cx.timers.set(Instant((now.0 + 1).next_multiple_of(INTERVAL_NS)), Timer::Reprieves);
    }
    if !logs().any(LogHandle::delays_removal) {
        return;
    }
    let mut needs = Vec::new();
    for parked in waits.iter_mut().filter(|parked| is_delayed(partitions, parked)) {
        if now.ms_since(*parked.op.delayed_since.get_or_insert(now)) >= WAIT_MS_MAX {
            cx.notify(Notice::Refuse(parked.op.id, reprieve_error()));
        } else if let Some(log) = awaited_log(partitions, parked) {
            let bytes = bytes_for(partitions, log, parked);
            needs.push(SpaceDemand { log, bytes, is_over_total: parked.causes.contains(&WakeCondition::Capacity) });
        }
    }
    request_own_space(cx, &needs);
    request_total_space(cx, partitions, &needs);
}

/// The log in which it waits for room.
fn awaited_log<'a>(partitions: &'a Partitions, parked: &ParkedOperation) -> Option<&'a LogHandle> {
    match parked.causes.first() {
        Some(WakeCondition::FreeSpace(key)) => partitions.log(*key),
        _ => None,
    }
}

/// Whether a running reprieve may be what it waits for.
fn is_delayed(partitions: &Partitions, parked: &ParkedOperation) -> bool {
    // Markers are exempt from the capacities.
    let writes_markers = matches!(*parked.request, Request::KafkaTransaction { .. });
    parked.causes.contains(&WakeCondition::Capacity)
        || (!writes_markers && awaited_log(partitions, parked).is_some_and(LogHandle::delays_removal))
}

/// What a request stores in the log that it waits for. What is uncertain is left out, because messages are removed
/// for it.
fn bytes_for(partitions: &Partitions, log: &LogHandle, parked: &ParkedOperation) -> u64 {
    let is_for_log = |publish: &&Publish| {
        let name = name_of(&publish.topic);
        let is_spread = parked.op.knows_partitions && partitions.count_if_several(name).is_some();
        !is_spread && partitions.named(name).is_some_and(|partition| partition.log().key() == log.key())
    };
    match &*parked.request {
        Request::Publish(publish) => frame_bytes(publish),
        Request::Transaction(transaction) => transaction.publishes().filter(is_for_log).map(frame_bytes).sum(),
        Request::Partition { command, .. } if let PartitionCommand::Append { publish, .. } = &**command => {
            frame_bytes(publish)
        }
        Request::Jobs { command, .. } if let JobsCommand::Republish { publish } = &**command => frame_bytes(publish),
        _ => 0,
    }
}

/// Begins the removals after which these needs fit into the capacities of their topics.
fn request_own_space(cx: &mut Context, needs: &[SpaceDemand<'_>]) {
    let mut sums: OrderedMap<LogKey, (&LogHandle, u64)> = OrderedMap::new();
    for need in needs.iter().filter(|need| !need.is_over_total) {
        // A larger one will be refused.
        if need.log.capacity_bytes().is_some_and(|capacity| need.bytes <= capacity) {
            sums.entry(need.log.key()).or_insert((need.log, 0)).1 += need.bytes;
        }
    }
    for (log, bytes) in sums.into_values() {
        log.drop_oldest_for(bytes);
        cx.pump_soon(log.key());
    }
}

/// Does the same for the capacity of all topics. Nothing is removed for needs that would not fit anyway.
fn request_total_space(cx: &mut Context, partitions: &Partitions, needs: &[SpaceDemand<'_>]) {
    let mut sums: OrderedMap<LogKey, u64> = OrderedMap::new();
    let mut growth = 0;
    // Each entry is for one more need.
    let mut shortages = Vec::new();
    for need in needs.iter().filter(|need| need.is_over_total && need.bytes > 0) {
        let sum = sums.entry(need.log.key()).or_default();
        // It will be refused, or take the place of messages in its own topic.
        if need.log.over_capacity_by(*sum + need.bytes) > 0 {
            continue;
        }
        growth -= if *sum > 0 { need.log.growth(*sum) } else { 0 };
        *sum += need.bytes;
        growth += need.log.growth(*sum);
        shortages.extend(need.log.over_total_by(growth));
    }
    let possible = shortages.partition_point(|over| capacity::can_free_space(partitions, over));
    if let Some(over) = shortages[..possible].last() {
        capacity::free_space(cx, partitions, over).expect("it was just checked");
    }
}

fn reprieve_error() -> RequestError {
    let message = "no room yet: drop-oldest keeps messages for the readers of aborted Kafka transactions; \
                    nothing was stored; try again, or raise the capacity";
    RequestError::new(Code::QueueFull, message)
}
