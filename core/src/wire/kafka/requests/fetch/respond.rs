//! Writes the response to a fetch.
//!
//! Only its first batch can exceed the limit of the request, or that of its partition (KIP-74).

use super::messages::{FetchResponse, PartitionResponse, TopicResponse};
use super::read;
use super::wait::{ResponseTail, Shortfall};
use crate::api::{DeliveryCounter, Slice};
use crate::budget::meter;
use crate::ordered::OrderedMap;
use crate::wire::kafka::encode::{InPlace, Writer};
use crate::wire::kafka::fetch_set::{FetchEntry, FetchMarks, FetchSet, FetchSlot};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::records::{self, EncodedSize, ReadRecords, ResponseLimit};
use alloc::rc::Rc;
use core::cell::Cell;

/// The most bytes of the fields of a response or of a topic, and of those of a partition.
const HEAD_BYTES: usize = 32;
const PARTITION_BYTES: usize = 42;
/// Writing a quiet partition is one unit of work. They are counted in steps of this size.
const QUIET_STEP: u64 = 1024;

/// What a response has to be like.
pub(super) struct ResponseLayout {
    pub(super) session_id: i32,
    /// The partitions of a full fetch. `None`: it is incremental, and has only those with news for the consumer.
    pub(super) named: Option<Vec<FetchSlot>>,
    pub(super) min_bytes: usize,
    pub(super) max_bytes: usize,
    /// The error code for a topic id whose name the connection does not know.
    pub(super) unknown_id: i16,
}

/// Writes what the partitions have now. If the fetch has to wait instead, nothing is written.
pub(super) async fn write(exchange: &mut Exchange, set: &mut FetchSet, plan: &ResponseLayout) -> Option<Shortfall> {
    let active = if plan.named.is_none() { set.active_in_order() } else { Vec::new() };
    let slots = plan.named.as_ref().unwrap_or(&active);
    let topics = Vec::from_iter(slots.chunk_by(|a, b| Rc::ptr_eq(&set[*a].topic, &set[*b].topic)));
    let topic_bytes: usize = topics.iter().map(|slots| HEAD_BYTES + set[slots[0]].topic.name.len()).sum();
    let bytes_beside_batches = HEAD_BYTES + topic_bytes + PARTITION_BYTES * slots.len();
    let mut draft = Draft {
        plan,
        // librdkafka drops a response that has 512 bytes more than it has asked for. But a tiny limit must leave room
        // for records.
        limit: plan.max_bytes - bytes_beside_batches.min(plan.max_bytes / 2),
        used: 0,
        has_batch: false,
        quiet: 0,
        tails: Some(OrderedMap::new()),
        reported: Vec::new(),
        deliveries: Vec::new(),
    };
    if set.active().is_empty() && plan.min_bytes > 0 {
        return draft.take_shortfall();
    }
    let begin = exchange.response.out.len();
    exchange.response.out.reserve(bytes_beside_batches);
    exchange.response.write(&FetchResponse {
        session_id: plan.session_id,
        responses: Streamed::new(topics.len()),
        ..Default::default()
    });
    for slots in topics {
        draft.write_topic(exchange, set, slots).await;
    }
    let shortfall = draft.take_shortfall();
    if shortfall.is_some() {
        // A fetch that waits holds no records (P13).
        exchange.response.out.truncate(begin);
        exchange.response.out.shrink_to_fit();
    } else {
        draft.commit(set);
    }
    shortfall
}

/// A response that may still be dropped for a later one.
struct Draft<'a> {
    plan: &'a ResponseLayout,
    /// The bytes that batches may take, and that they have taken.
    limit: usize,
    used: usize,
    has_batch: bool,
    /// How many quiet partitions it has.
    quiet: u64,
    /// `None`: it is to be sent now.
    tails: Option<OrderedMap<FetchSlot, ResponseTail>>,
    /// The active partitions that it has.
    reported: Vec<FetchSlot>,
    deliveries: Vec<PartitionBatches>,
}

/// A partition that has batches in a response.
struct PartitionBatches {
    slot: FetchSlot,
    counter: DeliveryCounter,
    records: u64,
}

impl Draft<'_> {
    async fn write_topic(&mut self, exchange: &mut Exchange, set: &mut FetchSet, slots: &[FetchSlot]) {
        let topic = &set[slots[0]].topic;
        let partitions = Streamed::new(slots.len());
        exchange.response.write(&TopicResponse { topic: &topic.name, topic_id: topic.id, partitions });
        for &slot in slots {
            if set[slot].is_quiet() {
                exchange.response.write(&without_records(&set[slot]));
                self.quiet += 1;
                if self.quiet.is_multiple_of(QUIET_STEP) {
                    exchange.client.set_memory_usage(exchange.memory());
                    exchange.client.pause(QUIET_STEP).await;
                }
                continue;
            }
            let bytes = self.write_active(exchange, set, slot).await;
            exchange.next_entry().await;
            if bytes > 0 {
                exchange.client.pause(meter::bytes(bytes)).await;
            }
        }
    }

    /// Returns the size of the partition's batches.
    async fn write_active(&mut self, exchange: &mut Exchange, set: &mut FetchSet, slot: FetchSlot) -> usize {
        let FetchEntry { position, marks, .. } = set[slot];
        let room = ResponseLimit {
            bytes: position.bytes_max.min(self.limit.saturating_sub(self.used)),
            is_first: !self.has_batch,
        };
        let is_in_range = marks.is_some_and(|it| (it.log_start..=it.high_watermark).contains(&position.offset));
        if room.bytes == 0 && is_in_range {
            exchange.response.write_if(&without_records(&set[slot]), &|| self.has_news(&set[slot]));
            self.reported.push(slot);
            return 0;
        }
        match read::slice(exchange, set, slot, position.offset, room.bytes).await {
            Ok(mut slice) => self.write_slice(exchange, &set[slot], slot, &mut slice, room).await,
            Err(Failure { code, .. }) => {
                let error_code = if code == UNKNOWN_TOPIC_ID { self.plan.unknown_id } else { code };
                exchange.response.write(&PartitionResponse { error_code, ..without_records(&set[slot]) });
                self.reported.push(slot);
                self.tails = None;
                0
            }
        }
    }

    async fn write_slice(
        &mut self,
        exchange: &mut Exchange,
        entry: &FetchEntry,
        slot: FetchSlot,
        slice: &mut Slice,
        room: ResponseLimit,
    ) -> usize {
        let stored_bytes = slice.messages.stored_bytes();
        let bytes_read = stored_bytes.min(slice.reply_bytes_max as usize);
        let offset = entry.position.offset;
        let part = PartitionPart {
            head: PartitionHead::of(entry),
            has_news: self.has_news(entry),
            records: ReadRecords::take_from(slice),
            offset,
            room,
            expected_bytes: bytes_read.min(room.bytes),
        };
        let memory_bytes = 2 * stored_bytes;
        let EncodedSize { bytes, records, reaches_end } =
            if exchange.client.compute_room().admits(part.expected_bytes, memory_bytes) {
                Box::pin(part.write_in_thread(exchange, memory_bytes)).await
            } else {
                part.write(&mut exchange.response)
            };
        self.reported.push(slot);
        self.limit = self.limit.min(slice.reply_bytes_max as usize);
        // What was read in vain counts too. Otherwise one request could read a large message of every partition (P13).
        let cost = if bytes == 0 && self.has_batch { bytes_read } else { bytes };
        self.used += cost.max(slice.unfiltered_bytes as usize);
        if bytes > 0 {
            self.has_batch = true;
            self.deliveries.push(PartitionBatches { slot, counter: slice.delivered.clone(), records });
        }
        if self.used >= self.plan.min_bytes || !reaches_end {
            self.tails = None;
        }
        if let Some(tails) = self.tails.as_mut().filter(|_| slice.next > offset) {
            tails.insert(slot, ResponseTail { next_offset: slice.next, room_bytes: room.bytes.saturating_sub(bytes) });
        }
        bytes
    }

    /// Whether the partition is in the response even without batches.
    fn has_news(&self, entry: &FetchEntry) -> bool {
        self.plan.named.is_some() || entry.marks != entry.reported
    }

    fn take_shortfall(&mut self) -> Option<Shortfall> {
        let requested_bytes = self.plan.min_bytes.min(self.limit);
        let tails = self.tails.take().filter(|_| self.used < requested_bytes)?;
        Some(Shortfall { bytes: self.used, requested_bytes, tails })
    }

    /// The response will be sent.
    fn commit(self, set: &mut FetchSet) {
        for slot in self.reported {
            set.mark_reported(slot);
        }
        for PartitionBatches { slot, counter, records } in self.deliveries {
            counter.add(records);
            // In a session the client can't change the order, and a busy partition must not starve the others.
            if self.plan.named.is_none() {
                set.move_to_end(slot);
            }
        }
    }
}

/// What a response has of every partition.
#[derive(Clone, Copy)]
struct PartitionHead {
    index: i32,
    marks: Option<FetchMarks>,
}

impl PartitionHead {
    fn of(entry: &FetchEntry) -> PartitionHead {
        PartitionHead { index: entry.index, marks: entry.marks }
    }

    fn response<'a>(self) -> PartitionResponse<'a> {
        PartitionResponse {
            partition_index: self.index,
            high_watermark: self.marks.map_or(-1, |marks| marks.high_watermark as i64),
            last_stable_offset: self.marks.map_or(-1, |marks| marks.last_stable as i64),
            log_start_offset: self.marks.map_or(-1, |marks| marks.log_start as i64),
            ..Default::default()
        }
    }
}

fn without_records<'a>(entry: &FetchEntry) -> PartitionResponse<'a> {
    PartitionHead::of(entry).response()
}

/// A partition with the records that were read for it.
struct PartitionPart {
    head: PartitionHead,
    has_news: bool,
    records: ReadRecords,
    /// The consumer's.
    offset: u64,
    room: ResponseLimit,
    expected_bytes: usize,
}

impl PartitionPart {
    fn write(&self, response: &mut Writer) -> EncodedSize {
        let (encoded, version) = (Cell::new(EncodedSize::default()), response.version);
        let append =
            |out: &mut Vec<u8>| encoded.set(records::encode(out, &self.records, self.offset, self.room, version));
        let records = InPlace { expected: self.expected_bytes, append: &append };
        // Only writing shows whether a batch fits.
        let is_kept = || self.has_news || encoded.get().bytes > 0;
        response.write_if(&PartitionResponse { records, ..self.head.response() }, &is_kept);
        encoded.get()
    }

    async fn write_in_thread(self, exchange: &mut Exchange, memory_bytes: usize) -> EncodedSize {
        let mut response = core::mem::take(&mut exchange.response);
        let write = move || (self.write(&mut response), response);
        let encoded;
        (encoded, exchange.response) = exchange.client.compute(memory_bytes, write).await;
        encoded
    }
}
