//! A fetch waits for `min_bytes`.

use super::read;
use crate::api::command;
use crate::budget::meter;
use crate::ordered::OrderedMap;
use crate::wire::kafka::fetch_set::{FetchSet, FetchSlot};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::records::{self, ResponseLimit};

/// A response would have too few bytes, although it has all records of its partitions, and no error.
pub(super) struct Shortfall {
    pub(super) bytes: usize,
    pub(super) requested_bytes: usize,
    /// For the partitions whose records are counted in `bytes`.
    pub(super) tails: OrderedMap<FetchSlot, ResponseTail>,
}

/// The end of what a partition has for a response.
#[derive(Clone, Copy)]
pub(super) struct ResponseTail {
    pub(super) next_offset: u64,
    /// How many more bytes fit.
    pub(super) room_bytes: usize,
}

/// Ends when the missing bytes have arrived, a partition has more than fits, or the time is over. An error ends it too,
/// and shows again in the response.
///
/// Only new records are read, and only to measure them. So a fetch reads each record twice, however often it is woken.
pub(super) async fn wait_for_bytes(
    exchange: &Exchange,
    set: &mut FetchSet,
    mut shortfall: Shortfall,
    max_wait_ms: u64,
) {
    let deadline_ms = exchange.client.now_ms() + max_wait_ms;
    while let wait_ms @ 1.. = deadline_ms.saturating_sub(exchange.client.now_ms()) {
        let woken = exchange.command(command::AwaitChange { watcher: set.watcher().clone(), wait_ms }).await;
        if woken != Ok(true) {
            return;
        }
        for slot in set.take_changes() {
            if !is_still_short(exchange, set, slot, &mut shortfall).await {
                return;
            }
        }
    }
}

/// Counts the new records of a partition that has changed.
async fn is_still_short(exchange: &Exchange, set: &mut FetchSet, slot: FetchSlot, shortfall: &mut Shortfall) -> bool {
    let position = set[slot].position;
    let untouched = ResponseTail { next_offset: position.offset, room_bytes: position.bytes_max };
    let tail = shortfall.tails.get(&slot).copied().unwrap_or(untouched);
    // That is the default of clients. Any record is enough then, so none has to be read.
    let lacks_one_byte = shortfall.requested_bytes - shortfall.bytes == 1;
    let room = ResponseLimit { bytes: if lacks_one_byte { 0 } else { tail.room_bytes }, is_first: false };
    let Ok(mut slice) = read::slice(exchange, set, slot, tail.next_offset, room.bytes).await else { return false };
    let read = records::ReadRecords::take_from(&mut slice);
    let encoded = records::encode(&mut Vec::new(), &read, tail.next_offset, room, exchange.version);
    let room_bytes = tail.room_bytes.saturating_sub(encoded.bytes);
    shortfall.tails.insert(slot, ResponseTail { next_offset: slice.next, room_bytes });
    shortfall.bytes += encoded.bytes;
    shortfall.requested_bytes = shortfall.requested_bytes.min(slice.reply_bytes_max as usize);
    drop(slice);
    exchange.client.pause(meter::bytes(encoded.bytes)).await;
    encoded.reaches_end && shortfall.bytes < shortfall.requested_bytes
}
