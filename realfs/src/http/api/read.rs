//! Reading without a group: one log from an offset, or all partitions from a cursor.

use super::call::Call;
use super::cursor::{Cursor, LogCursor, LogId};
use super::deliver::{AnswerMemory, Delivery, MessageSource};
use super::fields::{Max, Offset, TimeMs, WaitMs};
use super::form::Messages;
use super::offsets::check_takes_offsets;
use super::openapi::Json;
use super::position::Position;
use super::waiting::Wait;
use crate::http::answer::HttpError;
use hyper::StatusCode;
use plimsoll_client::{AsyncClient, Code, Error, Partition};
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};
use utoipa::{IntoParams, ToSchema};

/// How many logs one `READ` can name.
const LOGS_PER_READ: usize = 100;
/// After so long a waiting reader looks at new partitions, and at those that did not fit into its `READ`.
const RELIST_MS: u64 = 1000;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct Read {
    /// The first offset to read, in a topic with one partition
    #[param(value_type = Offset, required = false)]
    offset: Option<u64>,
    /// Instead of an offset: read one partition from here on
    #[param(value_type = Position, required = false)]
    position: Option<Position>,
    /// Instead of an offset: read all partitions from here on. The default is `start`
    #[param(value_type = Cursor, required = false)]
    cursor: Option<Cursor>,
    #[serde(default)]
    #[param(default = Max::default)]
    max: Max,
    #[serde(default)]
    #[param(default = 0)]
    wait_ms: WaitMs,
}

/// Read messages from an offset, a position or a cursor on
#[utoipa::path(get, path = "/v1/topics/{topic}/messages", params(Read))]
pub(super) async fn read(mut call: Call) -> Result<Json<Messages<'static>>, HttpError> {
    let request: Read = call.query_from(&[])?;
    let mut wait = Wait::begin(&mut call, request.wait_ms.0);
    loop {
        let mut client = call.client().await?;
        let delivery = read_once(&call, &mut client, &request, wait.ms()).await?;
        if !delivery.is_empty || !wait.next_turn(&mut call, client).await? {
            return Ok(delivery.answer);
        }
    }
}

async fn read_once(call: &Call, client: &mut AsyncClient, request: &Read, wait_ms: u64) -> Result<Delivery, HttpError> {
    let Read { offset, position, cursor, max, .. } = request;
    let (memory, topic, limits) = (&call.gateway.memory, call.topic(), (max.0, wait_ms));
    if let Some(Position(position)) = *position {
        let logs = client.partitions(topic).await?;
        let is_meant = |log: &&Partition| log.position(position.offset) == position;
        let has_index = |log: &&Partition| log.index == position.partition;
        let Some(log) = logs.iter().find(is_meant).or_else(|| logs.iter().find(has_index)) else {
            let message = format!("{topic} has no partition {}; GET the topic to list them", position.partition);
            return Err(HttpError::new(StatusCode::NOT_FOUND, &message));
        };
        return memory.answer(client, &log.name, &MessageSource::From(position.offset), limits).await;
    }
    if let Some(offset) = *offset {
        check_takes_offsets(client, topic, "read it with ?cursor=start or a position, and no offset").await?;
        return memory.answer(client, topic, &MessageSource::From(offset), limits).await;
    }
    let cursor = cursor.clone().unwrap_or_default();
    let logs = ready_logs(memory, client, topic, &cursor, wait_ms).await?;
    Ok(Delivery { answer: memory.page(client, &logs, None, cursor, max.0).await?, is_empty: logs.is_empty() })
}

/// Logs that have a message or a gap at the cursor, in the order of their turns. Waits if there is none.
pub(super) async fn ready_logs(
    memory: &AnswerMemory,
    client: &mut AsyncClient,
    topic: &str,
    cursor: &Cursor,
    wait_ms: u64,
) -> Result<Vec<LogCursor>, HttpError> {
    let wait_ms = if wait_ms == 0 { 0 } else { wait_ms.min(client.hello().await?.fetch_wait_ms_max) };
    let (began, mut has_grown) = (Instant::now(), false);
    loop {
        let left_ms = wait_ms.saturating_sub(began.elapsed().as_millis() as u64);
        let logs = cursor.turns(topic, client.partitions(topic).await?)?;
        let reply_memory = memory.reserve().await?;
        let probed = probe(client, &logs).await;
        drop(reply_memory);
        let waited = match probed {
            Ok(ready) if !ready.is_empty() || left_ms == 0 => return Ok(ready),
            Ok(_) => wait_for_any(client, &logs, left_ms.min(RELIST_MS)).await,
            Err(error) => Err(error),
        };
        match waited {
            // The only log of a topic gets another name when the topic grows.
            Err(error) if error.is(Code::BadName) && !has_grown => has_grown = true,
            waited => waited?,
        }
    }
}

/// The first logs that have something to read.
async fn probe(client: &mut AsyncClient, logs: &[LogCursor]) -> Result<Vec<LogCursor>, Error> {
    for chunk in logs.chunks(LOGS_PER_READ) {
        // The logs share the maximum, so this gives each at least one message.
        let batch = client.read_logs(&starts(chunk), chunk.len() as u64, 0, false).await?;
        if !batch.is_empty() {
            let names: Vec<&str> = batch.by_log().filter_map(|part| part.log()).collect();
            let mut ready = chunk.to_vec();
            // The reply for a single log need not name it.
            ready.retain(|log| chunk.len() == 1 || names.contains(&log.name.as_str()));
            client.free();
            return Ok(ready);
        }
    }
    Ok(Vec::new())
}

/// Waits for the logs that were read last, because they are the most likely to get another message.
async fn wait_for_any(client: &mut AsyncClient, logs: &[LogCursor], wait_ms: u64) -> Result<(), Error> {
    if let Some(recent) = logs.rchunks(LOGS_PER_READ).next() {
        client.read_logs(&starts(recent), 1, wait_ms, false).await?;
        client.free();
    } else {
        tokio::time::sleep(Duration::from_millis(wait_ms)).await;
    }
    Ok(())
}

fn starts(logs: &[LogCursor]) -> Vec<(&str, u64)> {
    logs.iter().map(|log| (log.name.as_str(), log.next)).collect()
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct Find {
    /// Find the first messages that were accepted at this time or later. The default is the end of each partition
    #[param(value_type = TimeMs, required = false)]
    time_ms: Option<i64>,
}

#[derive(Default, Serialize, ToSchema)]
pub(super) struct Found {
    /// One for each partition. If it has no such message: that after its last durable one, or that of
    /// the first record of an open Kafka transaction
    positions: Vec<Position>,
    pub(super) cursor: Cursor,
}

/// Find a time, or the end, in each partition
#[utoipa::path(get, path = "/v1/topics/{topic}/positions", operation_id = "findPositions", params(Find))]
pub(super) async fn find(call: Call) -> Result<Json<Found>, HttpError> {
    let Find { time_ms } = call.query()?;
    Ok(Json::new(&find_in_all(&call, time_ms).await?))
}

/// Where a reader of new messages begins. The records of an open Kafka transaction are durable, but still to come.
async fn end_of(client: &mut AsyncClient, log: &str) -> Result<u64, Error> {
    match client.find_time(log, i64::MAX).await {
        // A search needs the right `consume`, and fails at damage.
        Err(Error::Broker(_)) => Ok(client.status(log).await?.durable),
        found => Ok(found?.first().map_or(0, |position| position.offset)),
    }
}

/// Without a time it finds the ends.
pub(super) async fn find_in_all(call: &Call, time_ms: Option<i64>) -> Result<Found, HttpError> {
    let topic = call.topic();
    let offsets = match time_ms {
        Some(time_ms) => call.actions().find_time(topic, time_ms).await?,
        None => {
            let (mut client, mut ends) = (call.log_client().await?, Vec::new());
            for log in client.partitions(topic).await? {
                let end = end_of(&mut client, &log.name).await?;
                ends.push((log, end));
            }
            ends
        }
    };
    let mut found = Found::default();
    for (log, offset) in offsets {
        found.positions.push(Position(log.position(offset)));
        found.cursor.advance(LogId::of(topic, &log), offset);
    }
    Ok(found)
}
