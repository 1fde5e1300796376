//! The total capacity of all topics: which messages are removed when a new one has no space. The sizes are counted in
//! `log/capacity.rs`.
//!
//! Only topics whose `on-full` setting allows it lose their oldest messages, whichever topic the new message is for.
//! The broker removes the segment whose newest message is the oldest by the wall clock, then the next one, until there
//! is enough space. An active segment is closed first. If all these segments together would not free enough space, the
//! broker removes nothing and refuses the message.
//!
//! A segment that was chosen is removed even if other removals free the space first. So the result does not depend on
//! which segment is closed or removed first.

use crate::context::Context;
use crate::error::RequestError;
use crate::log::LogHandle;
use crate::log::admit::Admission;
use crate::log::capacity::{self, OverTotal};
use crate::operation::{HandlerOutcome, HandlerResult, WakeCondition};
use crate::ordered::OrderedMap;
use crate::partition::Partitions;
use alloc::vec::Vec;

/// Handles a publish into this log that would exceed the total capacity: it waits until enough messages are removed, or
/// is refused.
pub(super) fn free_space_for_publish(
    cx: &mut Context,
    partitions: &Partitions,
    log: &LogHandle,
    over: &OverTotal,
) -> HandlerResult {
    free_space(cx, partitions, over)?;
    if let Admission::Refused(error) = log.wait_or_refuse() {
        return Err(error);
    }
    Ok(HandlerOutcome::wait([WakeCondition::FreeSpace(log.key()), WakeCondition::Capacity]))
}

/// Whether there may be another topic, beside those that are being created. `false`: only when the oldest messages are
/// removed, which has begun.
///
/// Groups and work queues don't ask for room, although they count. Otherwise nobody could begin to consume from full
/// topics, and consuming makes room.
pub(super) fn make_room_for_topic(
    cx: &mut Context,
    partitions: &Partitions,
    creating: usize,
) -> Result<bool, RequestError> {
    match over_total_with_topic(cx, partitions, creating) {
        Some(over) => free_space(cx, partitions, &over).map(|()| false),
        None => Ok(true),
    }
}

/// Fails where [`make_room_for_topic`] would, and removes nothing.
pub(super) fn check_room_for_topic(cx: &Context, partitions: &Partitions, creating: usize) -> Result<(), RequestError> {
    over_total_with_topic(cx, partitions, creating).map_or(Ok(()), |over| choose_oldest(partitions, &over).map(drop))
}

fn over_total_with_topic(cx: &Context, partitions: &Partitions, creating: usize) -> Option<OverTotal> {
    let (capacity, size) = (cx.config.total_capacity_bytes, capacity::new_topic(&cx.config));
    let bytes = partitions.storage().disk.used_bytes() + creating as u64 * size;
    if capacity == 0 || size == 0 || bytes + size <= capacity {
        return None;
    }
    Some(OverTotal { bytes, capacity, size })
}

/// Starts to remove the oldest segments until there is room. Removals that are already running count. Fails if so much
/// can't be freed; then nothing is removed.
pub(super) fn free_space(cx: &mut Context, partitions: &Partitions, over: &OverTotal) -> Result<(), RequestError> {
    for (log, at) in choose_oldest(partitions, over)? {
        log.drop_through(at);
        cx.pump_soon(log.key());
    }
    Ok(())
}

/// Whether [`free_space`] would succeed.
pub(super) fn can_free_space(partitions: &Partitions, over: &OverTotal) -> bool {
    choose_oldest(partitions, over).is_ok()
}

/// The segments that have to go, each as its log and its index there.
fn choose_oldest(partitions: &Partitions, over: &OverTotal) -> Result<Vec<(LogHandle, usize)>, RequestError> {
    let bytes = over.bytes_too_many().ok_or_else(|| over.error())?;
    // For each topic: the oldest segment that would remain, and its size. Sorted by age.
    let mut fronts = OrderedMap::new();
    let front = |log: &LogHandle, at: usize| {
        let segment = log.droppable(at)?;
        Some(((segment.newest_ms, log.key(), at), (segment.bytes, log.clone())))
    };
    let mut freed = 0;
    for log in partitions.iter().map(|partition| partition.log()) {
        let (going, at) = log.going();
        freed += going;
        if log.drops_oldest() {
            fronts.extend(front(log, at));
        }
    }
    let mut chosen = Vec::new();
    while freed < bytes {
        let ((.., at), (bytes, log)) = fronts.pop_first().ok_or_else(|| over.error())?;
        freed += bytes;
        fronts.extend(front(&log, at + 1));
        chosen.push((log, at));
    }
    Ok(chosen)
}
