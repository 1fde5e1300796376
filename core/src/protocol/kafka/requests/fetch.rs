//! Fetch reads records. Fetch sessions are declined, so each request names all its partitions.

use crate::budget::meter;
use crate::protocol::kafka::encode::InPlace;
use crate::protocol::kafka::exchange::{place, topic};
use crate::protocol::kafka::prelude::*;
use crate::protocol::kafka::records;
use crate::protocol::kafka::records::Room;
use crate::protocol::{Command, CommandResult, DeliveryCounter, ExpectedLeader, Slice, TopicPartition};
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use core::cell::Cell;

pub(super) const API: Api =
    Api { key: 1, versions: 4..=13, flexible_from: Some(12), handle: |exchange| Box::pin(handle(exchange)) };

/// The first version that names topics by their ids.
const TOPIC_IDS_FROM: i16 = 13;

request! {
    struct FetchRequest {
        replica_id: i32 = -1,
        max_wait_ms: i32,
        min_bytes: i32,
        max_bytes: i32,
        isolation_level: i8,
        session_id: i32 [7..],
        session_epoch: i32 [7..] = -1,
        topics: Vec<FetchTopic>,
        forgotten_topics_data: Vec<ForgottenTopic> [7..],
        rack_id: String [11..],
        cluster_id: Option<String> [12.., tag 0],
    }

    struct FetchTopic {
        topic: String [0..=12],
        topic_id: u128 [13..],
        partitions: Vec<FetchPartition>,
    }

    struct FetchPartition {
        partition: i32,
        current_leader_epoch: i32 [9..] = -1,
        fetch_offset: i64,
        last_fetched_epoch: i32 [12..] = -1,
        log_start_offset: i64 [5..] = -1,
        partition_max_bytes: i32,
    }

    struct ForgottenTopic {
        topic: String [0..=12],
        topic_id: u128 [13..],
        partitions: Vec<i32>,
    }
}

response! {
    struct FetchResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16 [7..],
        session_id: i32 [7..],
        responses: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        topic: &'a str [0..=12],
        topic_id: u128 [13..],
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        high_watermark: i64 = -1,
        last_stable_offset: i64 = -1,
        log_start_offset: i64 [5..] = -1,
        aborted_transactions: &'a [AbortedTransaction],
        preferred_read_replica: i32 [11..] = -1,
        records: InPlace<'a>,
    }

    struct AbortedTransaction {
        producer_id: i64,
        first_offset: i64,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: FetchRequest = exchange.request.read()?;
    if request.session_id != 0 && request.session_epoch > 0 {
        exchange.response.write(&FetchResponse { error_code: FETCH_SESSION_ID_NOT_FOUND, ..Default::default() });
        return Some(());
    }
    let names = escaped_names(exchange, &request.topics).await;
    let begin = exchange.response.out.len();
    let may_wait = request.max_wait_ms > 0;
    let mut written = respond(exchange, &request, &names, may_wait).await;
    if let Some(shortfall) = written.shortfall.take() {
        exchange.response.out.truncate(begin);
        if !written.deliveries.is_empty() {
            // A fetch that waits holds no records (P13).
            exchange.response.out.shrink_to_fit();
        }
        wait_for_bytes(exchange, shortfall, request.max_wait_ms as u64).await;
        written = respond(exchange, &request, &names, false).await;
    }
    for (counter, records) in written.deliveries {
        counter.add(records);
    }
    Some(())
}

/// What a response has. It may still be dropped for a later one.
struct Written {
    /// The number of records of each partition that has some.
    deliveries: Vec<(DeliveryCounter, u64)>,
    /// `None`: it is to be sent now.
    shortfall: Option<Shortfall>,
}

/// A response has less than `min_bytes`, although it has all records of its partitions, and no error.
struct Shortfall {
    missing_bytes: usize,
    partitions: BTreeMap<TopicPartition, Tail>,
}

/// The end of what a partition has for a response.
struct Tail {
    next_offset: u64,
    /// How many more bytes fit.
    room_bytes: usize,
}

/// The size of a partition's batches.
#[derive(Clone, Copy, Default)]
struct Encoded {
    bytes: usize,
    records: u64,
}

impl Encoded {
    fn append(out: &mut Vec<u8>, slice: &Slice, room: Room) -> Encoded {
        let begin = out.len();
        let records = records::encode(out, slice, room);
        Encoded { bytes: out.len() - begin, records }
    }

    /// Whether the partition has no further record.
    fn reaches_end(self, slice: &Slice) -> bool {
        slice.next >= slice.visible && self.records == slice.messages.count()
    }
}

/// Ends when the missing bytes have arrived, a partition has more than fits, or the time is over. An error ends it too,
/// and shows again in the response.
///
/// Only new records are read, and only to measure them. So a fetch reads each record twice, however often it is woken.
async fn wait_for_bytes(exchange: &Exchange, shortfall: Shortfall, max_wait_ms: u64) {
    let deadline_ms = exchange.client.now_ms() + max_wait_ms;
    let mut missing_bytes = shortfall.missing_bytes;
    let mut partitions = Vec::from_iter(shortfall.partitions);
    while let wait_ms @ 1.. = deadline_ms.saturating_sub(exchange.client.now_ms()) {
        let places = partitions.iter().map(|(place, tail)| (place.clone(), tail.next_offset)).collect();
        let Ok(CommandResult::Ready(ready)) = exchange.command(Command::Await { places, wait_ms }).await else {
            return;
        };
        // That is the default of clients, and needs no measuring.
        if missing_bytes == 1 {
            return;
        }
        for index in ready {
            let (place, tail) = &mut partitions[index];
            match measure_new_records(exchange, place, tail).await {
                Some(bytes) if bytes < missing_bytes => missing_bytes -= bytes,
                _ => return,
            }
        }
    }
}

/// Moves `tail` past the new records, and returns their size. `None`: they can't be read, or don't all fit.
async fn measure_new_records(exchange: &Exchange, place: &TopicPartition, tail: &mut Tail) -> Option<usize> {
    let room = Room { bytes: tail.room_bytes, is_first: false };
    let read = slice(exchange, Ok(place.clone()), ExpectedLeader::default(), tail.next_offset, room.bytes as u64).await;
    let slice = read.ok().filter(|slice| slice.next > tail.next_offset)?;
    let encoded = Encoded::append(&mut Vec::new(), &slice, room);
    let all_fit = encoded.reaches_end(&slice);
    *tail = Tail { next_offset: slice.next, room_bytes: room.bytes.saturating_sub(encoded.bytes) };
    drop(slice);
    exchange.client.pause(meter::bytes(encoded.bytes)).await;
    all_fit.then_some(encoded.bytes)
}

async fn escaped_names(exchange: &Exchange, topics: &[FetchTopic]) -> Vec<Outcome<Arc<str>>> {
    if exchange.version < TOPIC_IDS_FROM {
        return topics.iter().map(|it| topic(&it.topic)).collect();
    }
    let ids = || topics.iter().map(|it| it.topic_id);
    let mut missing = Failure::new(UNKNOWN_TOPIC_ID, "");
    if ids().any(|id| !exchange.connection.borrow().topics().contains_key(&id)) {
        match exchange.topics_by_id().await {
            Ok(all) => {
                let known = ids().filter_map(|id| Some((id, all.get(&id)?.clone()))).collect();
                exchange.connection.borrow_mut().set_topics(known);
            }
            Err(failure) => missing = failure,
        }
    }
    let connection = exchange.connection.borrow();
    ids().map(|id| connection.topics().get(&id).cloned().ok_or_else(|| missing.clone())).collect()
}

/// The most bytes of a response beside its batches.
fn bytes_beside_batches(topics: &[FetchTopic]) -> usize {
    const HEAD_BYTES: usize = 32;
    const PARTITION_BYTES: usize = 42;
    let of_topic = |topic: &FetchTopic| HEAD_BYTES + topic.topic.len() + PARTITION_BYTES * topic.partitions.len();
    HEAD_BYTES + topics.iter().map(of_topic).sum::<usize>()
}

/// Writes what the partitions have now.
///
/// Only the first record of the response can exceed the limit of the request, or that of its partition (KIP-74).
async fn respond(
    exchange: &mut Exchange,
    request: &FetchRequest,
    names: &[Outcome<Arc<str>>],
    may_wait: bool,
) -> Written {
    let min_bytes = if may_wait { request.min_bytes.max(0) as usize } else { 0 };
    let (mut deliveries, mut tails) = (Vec::new(), Some(BTreeMap::new()));
    // librdkafka drops a response that has 512 bytes more than it has asked for. But a tiny limit must leave room for
    // records.
    let max_bytes = request.max_bytes.max(1) as usize;
    let mut limit = max_bytes - bytes_beside_batches(&request.topics).min(max_bytes / 2);
    let (mut used, mut is_first) = (0, true);
    exchange.response.write(&FetchResponse { responses: Streamed::new(request.topics.len()), ..Default::default() });
    for (topic, name) in request.topics.iter().zip(names) {
        exchange.response.write(&TopicResponse {
            topic: &topic.topic,
            topic_id: topic.topic_id,
            partitions: Streamed::new(topic.partitions.len()),
        });
        let topic_id = (exchange.version >= TOPIC_IDS_FROM).then_some(topic.topic_id);
        for partition in &topic.partitions {
            let place = place(name, partition.partition);
            let expected = ExpectedLeader { topic_id, leader_epoch: partition.current_leader_epoch.try_into().ok() };
            let bytes_max = partition.partition_max_bytes.max(1) as usize;
            let room = Room { bytes: bytes_max.min(limit.saturating_sub(used)), is_first };
            // A negative offset is out of range too.
            let offset = partition.fetch_offset as u64;
            let slice = slice(exchange, place.clone(), expected, offset, room.bytes as u64).await;
            let read = slice.as_ref().map_or(0, bytes_read);
            let encoded = write_partition(exchange, partition.partition, &slice, room);
            let Encoded { bytes, records } = encoded;
            limit = slice.as_ref().map_or(limit, |it| limit.min(it.reply_bytes_max as usize));
            // What was read in vain counts too. Otherwise one request could read a large message of every partition
            // (P13).
            used += if bytes == 0 && !is_first { read } else { bytes };
            is_first &= bytes == 0;
            if let (Ok(slice), 1..) = (&slice, records) {
                deliveries.push((slice.delivered.clone(), records));
            }
            match (&mut tails, place, &slice) {
                (Some(tails), Ok(place), Ok(slice)) if used < min_bytes && encoded.reaches_end(slice) => {
                    // A request can name a partition many times, and it waits there once (P13).
                    let tail = Tail { next_offset: slice.next, room_bytes: room.bytes.saturating_sub(bytes) };
                    let tail = tails.entry(place).or_insert(tail);
                    tail.next_offset = tail.next_offset.min(slice.next);
                }
                _ => tails = None,
            }
            // The frames that were read can be much larger than the messages that were taken from them.
            drop(slice);
            exchange.next_entry().await;
            if bytes > 0 {
                exchange.client.pause(meter::bytes(bytes)).await;
            }
        }
        exchange.next_entry().await;
    }
    let missing_bytes = min_bytes.min(limit).saturating_sub(used);
    let shortfall = tails.filter(|_| missing_bytes > 0).map(|partitions| Shortfall { missing_bytes, partitions });
    Written { deliveries, shortfall }
}

fn bytes_read(slice: &Slice) -> usize {
    slice.messages.stored_bytes().min(slice.reply_bytes_max as usize)
}

fn write_partition(exchange: &mut Exchange, partition_index: i32, slice: &Outcome<Slice>, room: Room) -> Encoded {
    let Ok(slice) = slice else {
        exchange.response.write(&PartitionResponse {
            partition_index,
            error_code: slice.error_code(),
            ..Default::default()
        });
        return Encoded::default();
    };
    let encoded = Cell::new(Encoded::default());
    let append = |out: &mut Vec<u8>| encoded.set(Encoded::append(out, slice, room));
    let high_watermark = slice.visible.max(slice.start) as i64;
    exchange.response.write(&PartitionResponse {
        partition_index,
        high_watermark,
        last_stable_offset: high_watermark,
        log_start_offset: slice.start as i64,
        records: InPlace { expected: bytes_read(slice).min(room.bytes), append: &append },
        ..Default::default()
    });
    encoded.get()
}

async fn slice(
    exchange: &Exchange,
    place: Outcome<TopicPartition>,
    expected: ExpectedLeader,
    offset: u64,
    bytes_max: u64,
) -> Outcome<Slice> {
    match exchange.command(Command::Slice { place: place?, expected, offset, bytes_max }).await {
        Ok(CommandResult::Slice(slice)) => Ok(slice),
        Ok(_) => unreachable!("a slice was asked for"),
        Err(failure) => {
            if [UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION].contains(&failure.code) {
                exchange.connection.borrow_mut().set_topics(BTreeMap::new());
            }
            Err(failure)
        }
    }
}
