//! Produce and InitProducerId.

use super::exchange::{Exchange, place, topic};
use super::failure::*;
use super::records::{PRODUCER_BITS, Produced, id_in};
use super::wire::{ByPartition, Reader};
use crate::access::Right;
use crate::budget::meter;
use crate::error::RequestErrorV2;
use crate::protocol::{Call, Command, CommandResult, Content, Level, Place, Publish, Refusal, Reply, Request};
use alloc::vec::Vec;

/// The most refused batches that a connection remembers. With more it is closed, and the client sends all again in order.
const REFUSED_MAX: usize = 4096;

/// The batch for one partition.
struct Part {
    /// For an idempotent producer: the key in `Connection::refused`, and the sequence.
    order: Option<((Place, u64), u32)>,
    /// The first offset. `None`: it has no result yet.
    result: Option<Outcome<u64>>,
}

/// The batches of all partitions are begun before the first result is waited for, so they share a force.
pub(super) async fn produce(x: &mut Exchange) -> Option<()> {
    let (version, request) = (x.version, &mut x.request);
    if version >= 3 {
        request.nullable_string()?;
    }
    let (acks, timeout_ms, topics) = (request.i16()?, request.i32()?, request.partitions(Reader::shared_bytes)?);
    x.request.drop_rest();
    let request_bytes = x.bytes;
    let deadline_ms = x.client.now_ms() + timeout_ms.max(0) as u64;
    let level = match acks {
        _ if version < 3 => Err(Failure::new(UNSUPPORTED_FOR_MESSAGE_FORMAT, "")),
        0 => Ok(Level::Accepted),
        -1 => Ok(x.safest),
        1 => Ok(Level::Durable),
        _ => Err(Failure::new(INVALID_REQUIRED_ACKS, "acks must be 0, 1 or all")),
    };
    let (mut parts, mut answers): (Vec<Part>, ByPartition<usize>) = (Vec::new(), Vec::new());
    for (name, batches) in topics {
        // The right comes first, so that a stranger can't have batches unpacked.
        let (allowed, escaped, first) = (x.authorize(Right::Publish, &name).await, topic(&name), parts.len());
        let level = allowed.and(level.clone());
        answers.push((name, batches.iter().map(|(index, _)| *index).zip(first..).collect()));
        for (index, bytes) in batches {
            x.next_entry().await;
            parts.push(Part { order: None, result: None });
            let number = parts.len();
            match prepare(x, &mut parts[number - 1], &level, place(&escaped, index), &bytes, deadline_ms).await {
                Ok(append) => x.client.begin(number as u32, Request::Call(Call::new(append))).await,
                Err(failure) => finish(x, &mut parts[number - 1], Err(failure)),
            }
            while let Some((number, reply)) = x.client.finished() {
                finish(x, &mut parts[number as usize - 1], offset_in(reply, &level));
            }
            x.client.pause(2 * meter::bytes(bytes.len().min(1 << 20))).await;
        }
    }
    x.bytes -= request_bytes;
    x.client.keep_only(x.memory());
    for _ in 0..parts.iter().filter(|part| part.result.is_none()).count() {
        let (number, reply) = x.client.next().await;
        finish(x, &mut parts[number as usize - 1], offset_in(reply, &level));
        x.next_entry().await;
    }
    if acks == 0 {
        // There is no response, so only a closed connection tells of an error.
        x.response.out.clear();
        return parts.iter().all(|part| matches!(part.result, Some(Ok(_)))).then_some(());
    }
    x.response.length(answers.len());
    for (name, partitions) in answers {
        x.next_entry().await;
        x.response.string(&name).length(partitions.len());
        for (index, at) in partitions {
            x.next_entry().await;
            let result = parts[at].result.take().expect("all were waited for");
            let w = x.response.i32(index).code(&result).i64(result.as_ref().map_or(-1, |offset| *offset as i64));
            // The time of the append, the start of the log, and the errors of single records.
            w.when(version >= 2, |w| w.i64(-1)).when(version >= 5, |w| w.i64(-1));
            w.when(version >= 8, |w| w.length(0).sentence(&result)).tags();
        }
        x.response.tags();
    }
    x.response.when(version >= 1, |w| w.throttle());
    Some(())
}

async fn prepare(
    x: &Exchange,
    part: &mut Part,
    level: &Outcome<Level>,
    place: Outcome<Place>,
    bytes: &[u8],
    deadline_ms: u64,
) -> Outcome<Command> {
    let (level, place) = (level.clone()?, place?);
    part.order = id_in(bytes).map(|(producer, sequence)| ((place.clone(), producer), sequence));
    let produced = Produced::parse(bytes)?;
    // A log takes any sequence from a producer that it does not know. So if the first batch was refused, the second must not overtake it.
    if let Some((key, sequence)) = &part.order {
        let refused = &mut x.connection.borrow_mut().refused;
        if refused.get(key).is_some_and(|first| first < sequence) {
            return Err(Failure::of(Refusal::OutOfOrder));
        }
        refused.remove(key);
    }
    let content = Content::Batch(produced.convert(&x.client, x.memory()).await?);
    x.client.keep_only(x.memory());
    let wait_ms = deadline_ms.saturating_sub(x.client.now_ms());
    Ok(Command::Append(place, Publish { topic: None, level, id: produced.id, content }, wait_ms))
}

fn offset_in(reply: Result<Reply, RequestErrorV2>, wanted: &Outcome<Level>) -> Outcome<u64> {
    match checked(reply, Failure::of_topic)? {
        Reply::Published { offset, level, .. } if wanted.as_ref().is_ok_and(|wanted| level >= *wanted) => Ok(offset),
        Reply::Published { level, .. } => Err(Failure::of_level(NOT_ENOUGH_REPLICAS_AFTER_APPEND, level)),
        Reply::Messages { .. } => {
            Err(Failure::new(NOT_ENOUGH_REPLICAS, "there are too few copies; nothing was stored"))
        }
        _ => unreachable!("it was a publish"),
    }
}

fn finish(x: &mut Exchange, part: &mut Part, result: Outcome<u64>) {
    // The log itself knows the producers to which it gives the other errors.
    let is_unknown = |failure: &Failure| {
        ![NOT_ENOUGH_REPLICAS_AFTER_APPEND, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH]
            .contains(&failure.code)
    };
    if let Some((key, sequence)) = part.order.take().filter(|_| result.as_ref().is_err_and(is_unknown)) {
        let connection = &mut *x.connection.borrow_mut();
        connection.refused.entry(key).or_insert(sequence);
        connection.is_ended |= connection.refused.len() > REFUSED_MAX;
    }
    x.bytes += result.as_ref().err().map_or(0, |failure| failure.sentence.len());
    part.result = Some(result);
}

/// An id is random, so it needs no disk, and no restore can give it out again.
pub(super) async fn init_producer_id(x: &mut Exchange) -> Option<()> {
    let id = match x.request.nullable_string()? {
        Some(_) => Err(no_transactions(x)),
        None => x.ask(Command::Producer).await.map_err(|failure| match failure.code {
            TOPIC_AUTHORIZATION_FAILED => Failure { code: CLUSTER_AUTHORIZATION_FAILED, ..failure },
            _ => Failure { code: COORDINATOR_LOAD_IN_PROGRESS, ..failure },
        }),
    };
    let (number, epoch) = if let Ok(CommandResult::Producer(random)) = id {
        ((random >> (64 - PRODUCER_BITS)) as i64, 0)
    } else {
        (-1, -1)
    };
    x.response.throttle().code(&id).i64(number).i16(epoch);
    Some(())
}

/// Java's client shows the sentence and gives up only for the first of these codes, and the others give up only for the second.
pub(super) fn no_transactions(x: &Exchange) -> Failure {
    let is_java = x.connection.borrow().software == "apache-kafka-java";
    let code = if is_java { UNSUPPORTED_VERSION } else { TRANSACTIONAL_ID_AUTHORIZATION_FAILED };
    Failure::new(code, "Plimsoll does not support Kafka's transactions; remove transactional.id")
}
