//! ShareFetch acknowledges records, and reserves the next jobs of the group's work queues.

use crate::api::{AcquireLimits, Level, Messages, PartitionLabel, ShareCommand, TopicIdPartition};
use crate::budget::meter;
use crate::ordered::OrderedMap;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::records;
use crate::wire::kafka::share_session::{
    LeaderIdAndEpoch, NodeEndpoint, SessionRequest, ShareTopic, batches_of, can_report, failures_in,
};

pub(super) const API: Api =
    Api { key: 78, versions: 1..=2, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

/// The most records that are reserved in one step (P13).
const RECORDS_AT_ONCE: u64 = 2000;
/// The most partitions with records in a response. The locks of the first are running while the others are read.
const PARTITIONS_MAX: usize = 16;
/// The memory for a partition of the response, with its error.
const PARTITION_BYTES: usize = 512;

request! {
    struct ShareFetchRequest {
        group_id: String,
        member_id: String,
        share_session_epoch: i32,
        max_wait_ms: i32,
        /// Ignored: a job is not kept waiting for others.
        min_bytes: i32,
        max_bytes: i32,
        max_records: i32,
        batch_size: i32,
        /// Ignored: `max_records` always holds.
        share_acquire_mode: i8 [2..],
        is_renew_ack: bool [2..],
        topics: Vec<ShareTopic>,
        forgotten_topics_data: Vec<ForgottenTopic>,
    }

    struct ForgottenTopic {
        topic_id: u128,
        partitions: Vec<i32>,
    }
}

response! {
    struct ShareFetchResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        acquisition_lock_timeout_ms: i32,
        responses: Streamed<TopicResponse<'a>>,
        node_endpoints: &'a [NodeEndpoint<'a>],
    }

    struct TopicResponse<'a> {
        topic_id: u128,
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        acknowledge_error_code: i16,
        acknowledge_error_message: Option<&'a str>,
        current_leader: LeaderIdAndEpoch,
        records: &'a [u8],
        acquired_records: &'a [AcquiredRecords],
    }

    struct AcquiredRecords {
        first_offset: i64,
        last_offset: i64,
        delivery_count: i16,
    }
}

/// What the response says, by the ids of the topics and the indexes of their partitions.
#[derive(Default)]
struct Results(OrderedMap<u128, OrderedMap<u32, PartitionResult>>);

struct PartitionResult {
    read: KafkaResult,
    acknowledged: KafkaResult,
    records: Vec<u8>,
    acquired: Vec<AcquiredRecords>,
}

impl Results {
    fn entry(&mut self, TopicIdPartition { topic_id, index }: TopicIdPartition) -> &mut PartitionResult {
        let empty = PartitionResult { read: Ok(()), acknowledged: Ok(()), records: Vec::new(), acquired: Vec::new() };
        self.0.entry(topic_id).or_default().entry(index).or_insert(empty)
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ShareFetchRequest = exchange.request.read()?;
    let (mut results, request_bytes) = (Results::default(), exchange.kept_bytes);
    let lease_ms = fetch(exchange, request, &mut results).await;
    // The records move to the response.
    exchange.response.out.reserve(exchange.kept_bytes - request_bytes);
    exchange.kept_bytes = request_bytes;
    exchange.response.write(&ShareFetchResponse {
        error_code: lease_ms.error_code(),
        error_message: lease_ms.error_message(),
        acquisition_lock_timeout_ms: lease_ms.as_ref().map_or(0, |ms| (*ms).try_into().unwrap_or(i32::MAX)),
        responses: Streamed::new(results.0.len()),
        ..Default::default()
    });
    for (topic_id, partitions) in results.0 {
        exchange.response.write(&TopicResponse { topic_id, partitions: Streamed::new(partitions.len()) });
        for (index, PartitionResult { read, acknowledged, records, acquired }) in partitions {
            exchange.response.write(&PartitionResponse {
                partition_index: index as i32,
                error_code: read.error_code(),
                error_message: read.error_message(),
                acknowledge_error_code: acknowledged.error_code(),
                acknowledge_error_message: acknowledged.error_message(),
                records: &records,
                acquired_records: &acquired,
                ..Default::default()
            });
        }
    }
    lease_ms.as_ref().err().is_none_or(can_report).then_some(())
}

/// Returns the duration of a lock.
async fn fetch(exchange: &mut Exchange, request: ShareFetchRequest, results: &mut Results) -> KafkaResult<u64> {
    let epoch = request.share_session_epoch;
    let mut session = SessionRequest::new(&request.group_id, &request.member_id, epoch)?;
    let batches = batches_of(request.topics);
    if epoch == ShareCommand::FIRST_EPOCH && batches.values().any(|batches| !batches.is_empty()) {
        return Err(Failure::new(INVALID_REQUEST, "the first request of a share session can't acknowledge records"));
    }
    let sizes = [request.max_records, request.max_bytes, request.max_wait_ms];
    if request.is_renew_ack && (sizes != [0; 3] || request.min_bytes != 0) {
        return Err(Failure::new(INVALID_REQUEST, "a fetch that renews locks must ask for no records, and not wait"));
    }
    let mut forgotten = Vec::new();
    for ForgottenTopic { topic_id, partitions } in request.forgotten_topics_data {
        forgotten.extend(partitions.into_iter().map(|index| TopicIdPartition { topic_id, index: index as u32 }));
    }
    let view = session.advance(exchange, batches.keys().copied().collect(), forgotten).await?;
    let lease_ms = view.lease_ms;
    exchange.kept_bytes += view.failures.len() * PARTITION_BYTES;
    for (partition, failure) in failures_in(view) {
        results.entry(partition).read = Err(failure);
    }
    let begun_ms = exchange.client.now_ms();
    session.begin_acknowledging(exchange, &batches, request.is_renew_ack).await;
    // The copies can take longer than a lock lasts. The next jobs would use up their deliveries meanwhile (P22).
    if exchange.safest == Level::Replicated {
        session.await_acknowledgements(exchange).await;
    }
    if epoch != ShareCommand::LAST_EPOCH {
        let [records, bytes, wait_ms] = sizes.map(|size| size.max(0) as u64);
        let wait_ms = wait_ms.saturating_sub(exchange.client.now_ms() - begun_ms);
        acquire(exchange, &session, AcquireLimits { records, bytes, wait_ms }, results).await;
    }
    for (partition, outcome) in session.finish(exchange).await {
        results.entry(partition).acknowledged = outcome;
    }
    Ok(lease_ms)
}

/// Waits for the jobs of one partition, and then adds those that others have ready.
async fn acquire(exchange: &mut Exchange, session: &SessionRequest, mut left: AcquireLimits, results: &mut Results) {
    let deadline_ms = exchange.client.now_ms() + left.wait_ms;
    let (mut served, mut attempts_without_wait) = (Vec::new(), 0);
    while left.records > 0 && left.bytes > 0 && attempts_without_wait < PARTITIONS_MAX - 1 {
        let wait_ms = if served.is_empty() { deadline_ms.saturating_sub(exchange.client.now_ms()) } else { 0 };
        attempts_without_wait += usize::from(wait_ms == 0);
        let limits = AcquireLimits { records: left.records.min(RECORDS_AT_ONCE), bytes: left.bytes, wait_ms };
        let request = session.acquire(limits, served.clone());
        // The next fetch reports an error that lasts.
        let reply = exchange.command(request).await;
        let (Ok(messages), Some(PartitionLabel::Acquired(source))) = (reply, exchange.client.take_label()) else {
            return;
        };
        // What was read can turn out to be aborted, removed or not due.
        if messages.count() == 0 {
            continue;
        }
        let result = results.entry(source.partition);
        left.records -= messages.count();
        result.read = Ok(());
        result.acquired = acquired_records(&messages);
        result.records = records::encode_acquired(messages, &source);
        left.bytes = left.bytes.min(source.reply_bytes_max).saturating_sub(result.records.len() as u64);
        served.push(source.partition);
        exchange.kept_bytes += PARTITION_BYTES + result.records.capacity() + size_of_val(&result.acquired[..]);
        exchange.client.set_memory_usage(exchange.memory());
        exchange.client.pause(meter::bytes(result.records.len())).await;
    }
}

fn acquired_records(messages: &Messages) -> Vec<AcquiredRecords> {
    let mut ranges: Vec<AcquiredRecords> = Vec::new();
    for (offset, deliveries) in messages.deliveries() {
        let (offset, delivery_count) = (offset as i64, deliveries.try_into().unwrap_or(i16::MAX));
        match ranges.last_mut() {
            Some(last) if last.last_offset + 1 == offset && last.delivery_count == delivery_count => {
                last.last_offset = offset;
            }
            _ => ranges.push(AcquiredRecords { first_offset: offset, last_offset: offset, delivery_count }),
        }
    }
    ranges
}
