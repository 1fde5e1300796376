//! What a fetch asks of the broker: the names of topics, which partitions have changed, and their records.

use super::messages::TOPIC_IDS_FROM;
use crate::api::{ExpectedLeader, Slice, SliceLimits, command};
use crate::format::layout;
use crate::ordered::OrderedSet;
use crate::wire::kafka::consumer_offsets;
use crate::wire::kafka::exchange::{place, topic};
use crate::wire::kafka::fetch_set::{FetchMarks, FetchSet, FetchSlot};
use crate::wire::kafka::prelude::*;

/// The first version whose clients know zstd (KIP-110).
const ZSTD_FROM: i16 = 10;

/// Makes the partitions active that have changed. If the broker refuses to serve the client, that is all of them.
pub(super) async fn activate_changed(exchange: &Exchange, set: &mut FetchSet) -> KafkaResult {
    let result = exchange.command(command::AwaitChange { watcher: set.watcher().clone(), wait_ms: 0 }).await;
    set.take_changes();
    result.map(drop).inspect_err(|_| set.forget_all_marks())
}

/// Lets the connection know the names of the set's topics. Returns the error code for an id that stays unknown.
pub(super) async fn resolve_topic_ids(exchange: &Exchange, set: &FetchSet) -> i16 {
    if exchange.version < TOPIC_IDS_FROM {
        return UNKNOWN_TOPIC_ID;
    }
    let is_known = |id: &u128| exchange.connection.borrow().topics().contains_key(id);
    let unknown = OrderedSet::from_iter(set.active().iter().map(|slot| set[*slot].topic.id).filter(|id| !is_known(id)));
    if !unknown.is_empty() || exchange.connection.borrow().has_outdated_topics {
        match exchange.topics_by_id().await {
            Ok(mut topics) => {
                // Consumers leave out a topic while they have its records in their buffers, and soon name it again.
                topics.retain(|id, _| unknown.contains(id) || is_known(id));
                exchange.connection.borrow_mut().set_topics(topics);
            }
            Err(failure) => return failure.code,
        }
    }
    UNKNOWN_TOPIC_ID
}

/// Reads a partition, watches it from now on, and notes its marks.
pub(super) async fn slice(
    exchange: &Exchange,
    set: &mut FetchSet,
    slot: FetchSlot,
    offset: u64,
    bytes_max: usize,
) -> KafkaResult<Slice> {
    set.set_marks(slot, None);
    let entry = &set[slot];
    let topic_id = (exchange.version >= TOPIC_IDS_FROM).then_some(entry.topic.id);
    let name_of = |id| exchange.connection.borrow().topics().get(&id).cloned();
    let name = match topic_id {
        Some(id) => name_of(id).ok_or_else(|| Failure::new(UNKNOWN_TOPIC_ID, "")),
        None => topic(&entry.topic.name),
    };
    let is_offsets = name.as_ref().is_ok_and(|name| &**name == layout::CONSUMER_OFFSETS);
    let bytes_max = if is_offsets { bytes_max.min(consumer_offsets::READ_BYTES_MAX) } else { bytes_max };
    let command = command::ReadSlice {
        place: place(&name, entry.index)?,
        expected: ExpectedLeader { topic_id, leader_epoch: entry.position.leader_epoch },
        offset,
        limits: SliceLimits {
            bytes_max: bytes_max as u64,
            decodes_zstd: exchange.version >= ZSTD_FROM,
            isolation: set.isolation(),
        },
        watch: entry.watch.clone(),
    };
    let result = exchange.command(command).await;
    if [UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION].contains(&result.error_code()) {
        exchange.connection.borrow_mut().has_outdated_topics = true;
    }
    let mut slice = result?;
    if slice.has_commits && is_offsets {
        consumer_offsets::translate(exchange, &mut slice, offset).await?;
    }
    let marks = FetchMarks {
        log_start: slice.start,
        last_stable: slice.stable.max(slice.start),
        high_watermark: slice.visible.max(slice.start),
    };
    set.set_marks(slot, Some(marks));
    Ok(slice)
}
