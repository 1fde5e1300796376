//! Produce appends a batch to each of some partitions. All are begun before the first result is waited for, so they
//! share a force.
//!
//! Versions below 3 are answered with an error. Older versions of librdkafka compress only if version 0 is offered.

use crate::api::{
    AppendOptions, AppendResult, Command, Content, Level, ProduceRules, Publish, Reply, TopicPartition, command,
};
use crate::budget::meter;
use crate::error::{KafkaError, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::kafka_fields::SharedBytes;
use crate::wire::kafka::exchange::{RefusedBatches, place, topic};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::produced::{CheckedBatch, ProducedBatch, id_in};
use crate::wire::kafka::transactions::authorized_id;
use alloc::sync::Arc;
use bytes::Bytes;

pub(super) const API: Api =
    Api { key: 0, versions: 0..=9, flexible_from: Some(9), handle: |exchange| Box::pin(handle(exchange)) };

/// The most refused batches that a connection remembers. With more it is closed, and the client sends all again in
/// order.
const REFUSED_MAX: usize = 4096;

request! {
    struct ProduceRequest {
        transactional_id: Option<String> [3..],
        acks: i16,
        timeout_ms: i32,
        topic_data: Vec<TopicData>,
    }

    struct TopicData {
        name: String,
        partition_data: Vec<PartitionData>,
    }

    struct PartitionData {
        index: i32,
        records: SharedBytes,
    }
}

response! {
    struct ProduceResponse<'a> {
        responses: Streamed<TopicResponse<'a>>,
        throttle_time_ms: i32 [1..],
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partition_responses: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        index: i32,
        error_code: i16,
        base_offset: i64,
        log_append_time_ms: i64 [2..] = -1,
        log_start_offset: i64 [5..] = -1,
        record_errors: &'a [RecordError<'a>] [8..],
        error_message: Option<&'a str> [8..],
    }

    struct RecordError<'a> {
        batch_index: i32,
        batch_index_error_message: Option<&'a str>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let mut request: ProduceRequest = exchange.request.read()?;
    exchange.request.drop_rest();
    let request_bytes = exchange.kept_bytes;
    let deadline_ms = exchange.client.now_ms() + request.timeout_ms.max(0) as u64;
    let transactional_id = match request.transactional_id.as_deref() {
        None | Some("") => None,
        Some(id) => Some(Box::pin(authorized_id(exchange, id)).await),
    };
    let level = match request.acks {
        _ if exchange.version < 3 => Err(Failure::new(UNSUPPORTED_FOR_MESSAGE_FORMAT, "")),
        // A takeover must not lose a record of a transaction that can still commit (P24).
        0 | 1 if transactional_id.is_some() => Ok(exchange.safest),
        0 => Ok(Level::Accepted),
        -1 => Ok(exchange.safest),
        1 => Ok(Level::Durable),
        _ => Err(Failure::new(INVALID_REQUIRED_ACKS, "acks must be 0, 1 or all")),
    };
    let mut parts: Vec<PartitionBatch> = Vec::new();
    for TopicData { name, partition_data } in &mut request.topic_data {
        // The right comes first, so that a stranger can't have batches unpacked.
        let escaped = topic(name);
        let target = target(exchange, &escaped, &level, request.acks, transactional_id.as_ref()).await;
        for PartitionData { index, records } in partition_data {
            // The bytes of the request are freed with its last batch.
            let SharedBytes(bytes) = core::mem::take(records);
            exchange.next_entry().await;
            parts.push(PartitionBatch { order: None, result: None });
            let number = parts.len();
            let place = place(&escaped, *index);
            match prepare(exchange, &mut parts[number - 1], &target, place, &bytes, deadline_ms).await {
                Ok(append) => exchange.client.begin(number as u32, append.into()).await,
                Err(failure) => finish(exchange, &mut parts[number - 1], Err(failure)),
            }
            while let Some((number, reply)) = exchange.client.finished() {
                finish(exchange, &mut parts[number as usize - 1], result_of_append(reply));
            }
            exchange.client.pause(2 * meter::bytes(bytes.len().min(1 << 20))).await;
        }
    }
    exchange.kept_bytes -= request_bytes;
    exchange.client.set_memory_usage(exchange.memory());
    for _ in 0..parts.iter().filter(|part| part.result.is_none()).count() {
        let (number, reply) = exchange.client.next().await;
        finish(exchange, &mut parts[number as usize - 1], result_of_append(reply));
        exchange.next_entry().await;
    }
    // The batch may be meant for an earlier transaction. A client that still waits repeats it on a new connection.
    let is_delayed =
        |part: &PartitionBatch| matches!(&part.result, Some(Err(failure)) if failure.code == NETWORK_EXCEPTION);
    if transactional_id.is_some() && parts.iter().any(is_delayed) {
        return None;
    }
    if request.acks == 0 {
        // There is no response, so only a closed connection tells of an error.
        exchange.response.out.clear();
        return parts.iter().all(|part| matches!(part.result, Some(Ok(_)))).then_some(());
    }

    exchange
        .response
        .write(&ProduceResponse { responses: Streamed::new(request.topic_data.len()), ..Default::default() });
    let mut parts = parts.into_iter();
    for topic in &request.topic_data {
        exchange.next_entry().await;
        exchange.response.write(&TopicResponse {
            name: &topic.name,
            partition_responses: Streamed::new(topic.partition_data.len()),
        });
        for partition in &topic.partition_data {
            exchange.next_entry().await;
            let part = parts.next().expect("each partition has one");
            let result = part.result.expect("all were waited for");
            exchange.response.write(&PartitionResponse {
                index: partition.index,
                error_code: result.error_code(),
                error_message: result.error_message(),
                base_offset: result.as_ref().map_or(-1, |appended| appended.offset as i64),
                log_append_time_ms: result.as_ref().ok().and_then(|appended| appended.append_time_ms).unwrap_or(-1),
                ..Default::default()
            });
        }
    }
    Some(())
}

/// The batch for one partition.
struct PartitionBatch {
    /// For an idempotent producer: the key in `Connection::refused`, and the sequence.
    order: Option<((TopicPartition, u64), u32)>,
    /// `None`: it has no result yet.
    result: Option<KafkaResult<AppendResult>>,
}

/// A topic to which the client may publish.
struct TargetTopic<'a> {
    level: Level,
    wants_safest: bool,
    /// Fails if the topic is not served.
    rules: KafkaResult<ProduceRules>,
    /// That of the request. Fails if the client may not use it.
    transactional_id: Option<&'a KafkaResult<Arc<str>>>,
}

impl TargetTopic<'_> {
    /// `None`: the batch is no part of a transaction.
    fn transactional_id_for(&self, batch: &ProducedBatch<'_>) -> KafkaResult<Option<Arc<str>>> {
        match self.transactional_id {
            _ if !batch.is_transactional() => Ok(None),
            Some(Ok(id)) => Ok(Some(id.clone())),
            Some(Err(failure)) => Err(failure.clone().replacing(COORDINATOR_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER)),
            None => {
                let message = "a transactional batch needs a request with a transactional id; nothing was stored";
                Err(Failure::new(TRANSACTIONAL_ID_AUTHORIZATION_FAILED, message))
            }
        }
    }
}

async fn target<'a>(
    exchange: &Exchange,
    escaped: &KafkaResult<Arc<str>>,
    level: &KafkaResult<Level>,
    acks: i16,
    transactional_id: Option<&'a KafkaResult<Arc<str>>>,
) -> KafkaResult<TargetTopic<'a>> {
    exchange.next_entry().await;
    let rules = exchange.command(command::GetProduceRules { topic: escaped.clone()? }).await;
    // If the client may use neither, Kafka names the id.
    let rules = rules.map_err(|failure| match transactional_id {
        Some(Err(of_id)) if failure.code == TOPIC_AUTHORIZATION_FAILED => of_id.clone(),
        _ => failure,
    })?;
    let wants_safest = acks == -1 || transactional_id.is_some();
    Ok(TargetTopic { level: level.clone()?, wants_safest, rules: rules.map_err(Failure::of_topic), transactional_id })
}

async fn prepare(
    exchange: &Exchange,
    part: &mut PartitionBatch,
    target: &KafkaResult<TargetTopic<'_>>,
    place: KafkaResult<TopicPartition>,
    bytes: &Bytes,
    deadline_ms: u64,
) -> KafkaResult<command::Append> {
    if let (Ok(place), Some(id)) = (&place, id_in(bytes)) {
        let is_redirected = target.as_ref().is_err_and(|failure| failure.code == NOT_LEADER_OR_FOLLOWER);
        keep_order_of_redirected(exchange, place, id, is_redirected)?;
    }
    let (target, place) = (target.as_ref().map_err(Failure::clone)?, place?);
    part.order = id_in(bytes).map(|(producer, sequence)| ((place.clone(), producer), sequence));
    let rules = target.rules.as_ref().map_err(Failure::clone)?;
    let own_limit = Some(rules.message_bytes_max).filter(|max| *max > 0);
    let message_bytes_max = own_limit.unwrap_or(exchange.message_bytes_max);
    let produced = ProducedBatch::parse(bytes, place.index, rules, message_bytes_max)?;
    let transactional_id = target.transactional_id_for(&produced)?;
    // A log takes any sequence from a producer that it does not know. So if the first batch was refused, the second
    // must not overtake it.
    if let Some((key, sequence)) = &part.order {
        let refused = &mut exchange.connection.borrow_mut().refused;
        if refused.get(key).is_some_and(|earlier| earlier.first < *sequence) {
            return Err(Failure::of(KafkaError::OutOfOrder));
        }
        refused.remove(key);
    }
    let CheckedBatch { batch, error_if_new } = check(exchange, &produced, rules, message_bytes_max).await?;
    exchange.client.set_memory_usage(exchange.memory());
    let wait_ms = deadline_ms.saturating_sub(exchange.client.now_ms());
    let (wants_safest, wants_append_time) = (target.wants_safest, rules.records.uses_append_time);
    let options = AppendOptions { wait_ms, error_if_new, wants_safest, wants_append_time, transactional_id };
    let publish = Publish {
        topic: None,
        level: target.level,
        id: id_in(bytes),
        priority: 0,
        flow: None,
        content: Content::Batch(batch),
    };
    Ok(command::Append { place, publish, options })
}

/// A broker can begin to serve between two batches that are on their way. So it also refuses those after a refused
/// one, until the producer goes back: that always begins at its first batch without an acknowledgement.
fn keep_order_of_redirected(
    exchange: &Exchange,
    place: &TopicPartition,
    (producer, sequence): (u64, u32),
    is_redirected: bool,
) -> KafkaResult {
    let connection = &mut *exchange.connection.borrow_mut();
    if connection.redirected.is_empty() && !is_redirected {
        return Ok(());
    }
    let key = (place.clone(), producer);
    let is_behind = connection.redirected.remove(&key).is_some_and(|last| last < sequence);
    if is_redirected || is_behind {
        connection.redirected.insert(key, sequence);
        connection.is_ended |= connection.redirected.len() > REFUSED_MAX;
    }
    if is_behind && !is_redirected {
        let message = "an earlier batch came before this broker served; nothing was stored; try again";
        return Err(Failure::new(NOT_LEADER_OR_FOLLOWER, message));
    }
    Ok(())
}

/// Checks a batch. One that needs a feature of the format waits until the data directory lists that.
async fn check(
    exchange: &Exchange,
    produced: &ProducedBatch<'_>,
    rules: &ProduceRules,
    message_bytes_max: u32,
) -> KafkaResult<CheckedBatch> {
    let features =
        if produced.is_transactional() { FrameFeatures::KAFKA_TRANSACTIONS } else { FrameFeatures::RECORD_BATCHES };
    let client = &exchange.client;
    let checked = produced.check(client, exchange.memory(), !rules.records.is_uncompressed).await?;
    let Some(head) = checked.batch.head().filter(|_| !rules.features.contains(features)) else { return Ok(checked) };
    client.set_memory_usage(exchange.memory() + checked.batch.size());
    match client.call(command::EnableFeatures { features }).await {
        Ok(_) => Ok(checked),
        Err(error) if produced.is_transactional() => Err(Failure::of_topic(error)),
        // As a plain message it would be too large, and the producer would not try again.
        Err(error) if head.largest_bytes > message_bytes_max => Err(Failure::of_topic(error)),
        // A log can have reserved space on a disk that is too full for a new file.
        Err(_) => {
            drop(checked);
            produced.check(client, exchange.memory(), false).await
        }
    }
}

fn result_of_append(reply: Result<Reply, RequestError>) -> KafkaResult<AppendResult> {
    // A transaction's batch needs the coordinator, but not all producers try again after a coordinator's errors.
    let for_producer = |failure: Failure| match failure.code {
        COORDINATOR_LOAD_IN_PROGRESS | COORDINATOR_NOT_AVAILABLE => {
            Failure::new(NOT_ENOUGH_REPLICAS, "the transaction can't be checked yet; nothing was stored; try again")
        }
        _ => failure,
    };
    Ok(<command::Append as Command>::output(checked(reply, Failure::of_topic).map_err(for_producer)?))
}

fn finish(exchange: &mut Exchange, part: &mut PartitionBatch, mut result: KafkaResult<AppendResult>) {
    if let (Some((key, sequence)), Err(failure)) = (part.order.take(), &mut result) {
        remember_refused_batch(exchange, key, sequence, failure);
    }
    exchange.kept_bytes += result.as_ref().err().map_or(0, |failure| failure.message.len());
    part.result = Some(result);
}

/// Remembers a refused batch. If it is only out of order because the one before it is to be tried again, it gets the
/// error of that one.
///
/// At OUT_OF_ORDER_SEQUENCE_NUMBER librdkafka raises its epoch, and sends all batches without an acknowledgement as new
/// ones. One that is stored and waits for copies would be there twice (P16).
fn remember_refused_batch(exchange: &Exchange, key: (TopicPartition, u64), sequence: u32, failure: &mut Failure) {
    const RETRIABLE: [i16; 4] =
        [NOT_ENOUGH_REPLICAS, KAFKA_STORAGE_ERROR, NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION];
    // The log or the coordinator knows the producers to which it gives these.
    const FOR_KNOWN_PRODUCERS: [i16; 4] =
        [NOT_ENOUGH_REPLICAS_AFTER_APPEND, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE];
    let connection = &mut *exchange.connection.borrow_mut();
    if let Some(earlier) = connection.refused.get_mut(&key) {
        // A batch that has waited for copies can fail later than those after it, and changes nothing for them.
        if sequence < earlier.first {
            return;
        }
        // A producer that repeats this batch without the first has given that one up, and must learn of the gap.
        let is_behind = earlier.last < sequence;
        if failure.code == OUT_OF_ORDER_SEQUENCE_NUMBER && is_behind && RETRIABLE.contains(&earlier.code) {
            *failure = Failure::new(earlier.code, "an earlier batch was refused; nothing was stored; try again");
        }
        (earlier.last, earlier.code) = (sequence, failure.code);
    } else if !FOR_KNOWN_PRODUCERS.contains(&failure.code) {
        connection.refused.insert(key, RefusedBatches { first: sequence, last: sequence, code: failure.code });
        connection.is_ended |= connection.refused.len() > REFUSED_MAX;
    }
}
