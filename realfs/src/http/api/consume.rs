//! Consuming as a group, or from a work queue.

use super::call::Call;
use super::deliver::MessageSource;
use super::fields::{Consumer, Destination, LeaseMs, Max, Offset, WaitMs, Whole};
use super::form::Messages;
use super::job_list::{self, JobList, ListedJob};
use super::level::{Level, Strict};
use super::offsets::{one_message, several_messages};
use super::openapi::Json;
use super::position::Position;
use super::waiting::Wait;
use crate::http::answer::HttpError;
use crate::http::body::{self, Object};
use crate::json::{Payload, present};
use plimsoll_client::worker_policy::WorkerTerms;
use plimsoll_client::{self as client, AsyncClient, Cause, Error, PendingState, PendingStatus, SeekTo, Transaction};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Fetch {
    #[serde(default)]
    consumer: Consumer,
    #[serde(default)]
    #[schema(default = Max::default)]
    max: Max,
    #[serde(default)]
    #[schema(default = 0)]
    wait_ms: WaitMs,
    /// Has no effect: a request always covers all partitions
    #[serde(default, rename = "partitions")]
    #[schema(deprecated)]
    _partitions: bool,
    /// Acknowledge all messages up to this offset first
    ack: Option<Offset>,
    /// Acknowledge the messages of one partition up to this position first
    ack_position: Option<Position>,
}

/// Get the messages that the group has not acknowledged
#[utoipa::path(post, path = "/v1/topics/{topic}/groups/{group}/fetch", request_body = Fetch)]
pub(super) async fn fetch(mut call: Call) -> Result<Json<Messages<'static>>, HttpError> {
    call.refuse_in_query(&["ack", "ack_position"])?;
    let Fetch { consumer, max, wait_ms, ack, ack_position, .. } = call.body()?;
    let mut done = Vec::from_iter(ack_position.map(|position| position.0));
    if let Some(Offset(offset)) = ack {
        done.push(one_message(&call, call.topic(), Some(offset), None, "").await?);
    }
    let mut wait = Wait::begin(&mut call, wait_ms.0);
    loop {
        let mut client = call.consumer(&consumer).await?;
        for last in done.drain(..) {
            client.ack(call.topic(), call.group(), last, Level::default().0).await?;
        }
        let requested = MessageSource::OfGroup(call.group());
        let delivery = call.gateway.memory.answer(&mut client, call.topic(), &requested, (max.0, wait.ms())).await?;
        if !delivery.is_empty || !wait.next_turn(&mut call, client).await? {
            return Ok(delivery.answer);
        }
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Ack {
    #[serde(default)]
    consumer: Consumer,
    /// The last message of its partition that is done
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Position)]
    position: Option<Position>,
    /// Instead of the position, in a topic with one partition
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Offset)]
    offset: Option<u64>,
    #[serde(default)]
    #[schema(default = Level::default)]
    level: Level,
    #[serde(default, rename = "strict")]
    _strict: Strict,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Acked {
    /// All messages below this offset are acknowledged
    committed: u64,
    level: Level,
}

/// Acknowledge all messages of a partition up to one
#[utoipa::path(post, path = "/v1/topics/{topic}/groups/{group}/ack", request_body = Ack)]
pub(super) async fn ack(call: Call) -> Result<Json<Acked>, HttpError> {
    call.refuse_in_query(&["level", "strict"])?;
    let Ack { consumer, position, offset, level, .. } = call.body()?;
    let last = one_message(&call, call.topic(), offset, position, "").await?;
    let acknowledged = call.consumer(&consumer).await?.ack(call.topic(), call.group(), last, level.0).await?;
    Ok(Json::new(&Acked { committed: acknowledged.committed, level: Level(acknowledged.level) }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Seek {
    #[serde(default)]
    consumer: Consumer,
    to: Destination,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Committed {
    /// All messages below this offset are acknowledged, in the first partition in which the group was moved
    committed: u64,
    /// The same for each partition in which it was moved
    positions: Vec<Position>,
}

/// Move a group to another place
#[utoipa::path(post, path = "/v1/topics/{topic}/groups/{group}/seek", request_body = Seek)]
pub(super) async fn seek(call: Call) -> Result<Json<Committed>, HttpError> {
    let Seek { consumer, to } = call.body()?;
    let to = match to {
        Destination::Offset(offset) => {
            SeekTo::Position(one_message(&call, call.topic(), Some(offset), None, "").await?)
        }
        Destination::Position(position) => SeekTo::Position(position.0),
        Destination::Start => SeekTo::Start,
        Destination::End => SeekTo::End,
        Destination::TimeMs(time_ms) => SeekTo::TimeMs(time_ms),
    };
    let mut client = call.consumer(&consumer).await?;
    let mut positions = client.seek(call.topic(), call.group(), to).await?;
    // An offset does not tell its partition.
    if let SeekTo::Position(requested) = to
        && requested.is_bare()
        && let [log] = &client.partitions(call.topic()).await?[..]
    {
        positions = positions.iter().map(|position| log.position(position.offset)).collect();
    }
    let committed = positions.first().map_or(0, |position| position.offset);
    Ok(Json::new(&Committed { committed, positions: positions.into_iter().map(Position).collect() }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Reserve {
    #[serde(default)]
    consumer: Consumer,
    #[serde(default = "one")]
    #[schema(default = one)]
    max: Max,
    #[serde(default)]
    #[schema(default = 0)]
    wait_ms: WaitMs,
    /// Has no effect: a request always covers all partitions
    #[serde(default, rename = "partitions")]
    #[schema(deprecated)]
    _partitions: bool,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = LeaseMs)]
    lease_ms: Option<LeaseMs>,
    /// Has no effect: leases always outlast a restart of the broker
    #[serde(default, rename = "keep_leases")]
    #[schema(deprecated)]
    _keep_leases: bool,
    /// Refuse a missing queue. Otherwise it is created, unless it was deleted or would run finished jobs again
    #[serde(default)]
    no_create: bool,
}

fn one() -> Max {
    Max(1)
}

/// Reserve messages that nobody else has
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/reserve", request_body = Reserve)]
pub(super) async fn reserve(mut call: Call) -> Result<Json<Messages<'static>>, HttpError> {
    let Reserve { consumer, max, wait_ms, lease_ms, no_create, .. } = call.body()?;
    let mut wait = Wait::begin(&mut call, wait_ms.0);
    loop {
        let mut client = call.consumer(&consumer).await?;
        client.introduce_worker(&WorkerTerms { creates_no_queue: no_create, ..WorkerTerms::default() });
        let requested = MessageSource::OfQueue(call.group(), lease_ms.as_ref().map_or(0, |lease_ms| lease_ms.0));
        let delivery = call.gateway.memory.answer(&mut client, call.topic(), &requested, (max.0, wait.ms())).await?;
        if !delivery.is_empty || !wait.next_turn(&mut call, client).await? {
            return Ok(delivery.answer);
        }
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Confirm {
    #[serde(default)]
    consumer: Consumer,
    /// Reserved messages, of any partitions. All are confirmed or none
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Vec<Position>, min_items = 1)]
    positions: Option<Vec<Position>>,
    /// Instead of the positions, in a topic with one partition
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Vec<Offset>, min_items = 1)]
    offsets: Option<Vec<Whole>>,
    /// The result of the only job, for a queue with keep-results-ms. Over 256 KiB it makes the job a dead letter
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Payload)]
    result: Option<Payload>,
    #[serde(default)]
    #[schema(default = Level::default)]
    level: Level,
    #[serde(default, rename = "strict")]
    _strict: Strict,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Confirmed {
    /// Their offsets
    confirmed: Vec<u64>,
    /// Those of the request
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    positions: Option<Vec<Position>>,
    level: Level,
}

/// Say that reserved messages are done
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/confirm", request_body = Confirm)]
pub(super) async fn confirm(call: Call) -> Result<Json<Confirmed>, HttpError> {
    call.refuse_in_query(&["level", "strict"])?;
    let Object(Confirm { consumer, positions, offsets, result, level, .. }) =
        body::parse_with_messages(&call.request.body)?;
    let offsets = offsets.map(|offsets| Vec::from_iter(offsets.iter().map(|offset| offset.0)));
    let jobs = several_messages(&call, call.topic(), offsets.as_deref(), positions.as_deref(), "").await?;
    let mut client = call.consumer(&consumer).await?;
    let reached = match result {
        Some(Payload(result)) => {
            client.confirm_with_result(call.topic(), call.group(), only_job(&jobs, "")?, &result, level.0).await?
        }
        None => confirm_all_or_none(&call, &mut client, &jobs, level.0).await?,
    };
    let confirmed = jobs.iter().map(|job| job.offset).collect();
    Ok(Json::new(&Confirmed { confirmed, positions, level: Level(reached) }))
}

/// The job to which a result belongs. `path` leads to the field.
pub(super) fn only_job(jobs: &[client::Position], path: &str) -> Result<client::Position, HttpError> {
    match jobs {
        [job] => Ok(*job),
        _ => Err(HttpError::invalid(&format!("{path}result"), "belongs to one job; confirm the others separately")),
    }
}

/// A refusal must mean that nothing was done, so the jobs of several partitions need a transaction.
async fn confirm_all_or_none(
    call: &Call,
    client: &mut AsyncClient,
    jobs: &[client::Position],
    level: client::Level,
) -> Result<client::Level, Error> {
    if jobs.iter().all(|job| job.with_offset(0) == jobs[0].with_offset(0)) {
        return client.confirm(call.topic(), call.group(), jobs, level).await;
    }
    let mut transaction = Transaction::new();
    transaction.confirm(call.topic(), call.group(), jobs);
    Ok(client.commit(level, &transaction).await?.level)
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Abort {
    #[serde(default)]
    consumer: Consumer,
    /// The message
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Position)]
    position: Option<Position>,
    /// Instead of the position, in a topic with one partition
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Offset)]
    offset: Option<u64>,
    /// How long nobody gets it. With 0 the retry-ms of the queue decides
    #[serde(default)]
    #[schema(default = 0, maximum = 2592000000u64)]
    delay_ms: u64,
    /// Why it has failed. The first 1,024 bytes are kept, also in a dead letter
    reason: Option<String>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Aborted {
    /// Its offset
    aborted: u64,
    /// That of the request
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    position: Option<Position>,
}

/// Give a reserved message back
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/abort", request_body = Abort)]
pub(super) async fn abort(call: Call) -> Result<Json<Aborted>, HttpError> {
    let Abort { consumer, position, offset, delay_ms, reason } = call.body()?;
    let job = one_message(&call, call.topic(), offset, position, "").await?;
    let mut client = call.consumer(&consumer).await?;
    let reason = reason.unwrap_or_default();
    client.abort(call.topic(), call.group(), job, delay_ms, &reason).await.map_err(|error| error_of_delay(&error))?;
    Ok(Json::new(&Aborted { aborted: job.offset, position }))
}

/// The error of a request that has the field `delay_ms`.
pub(super) fn error_of_delay(error: &Error) -> HttpError {
    match error.known_cause() {
        Some(Cause::DelayTooLong) => HttpError::of(error).in_field("delay_ms"),
        _ => HttpError::of(error),
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Extend {
    #[serde(default)]
    consumer: Consumer,
    /// The message
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Position)]
    position: Option<Position>,
    /// Instead of the position, in a topic with one partition
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Offset)]
    offset: Option<u64>,
    /// How long from now on
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = LeaseMs)]
    lease_ms: Option<LeaseMs>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Extended {
    /// Its offset
    extended: u64,
    /// That of the request
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    position: Option<Position>,
    lease_ms: u64,
}

/// Keep a reserved message for longer
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/extend", request_body = Extend)]
pub(super) async fn extend(call: Call) -> Result<Json<Extended>, HttpError> {
    let Extend { consumer, position, offset, lease_ms } = call.body()?;
    let job = one_message(&call, call.topic(), offset, position, "").await?;
    let mut client = call.consumer(&consumer).await?;
    let lease_ms = match lease_ms {
        Some(LeaseMs(lease_ms)) => lease_ms,
        None => lease_of_queue(&call, &mut client).await?,
    };
    client.extend(call.topic(), call.group(), job, lease_ms).await?;
    Ok(Json::new(&Extended { extended: job.offset, position, lease_ms }))
}

async fn lease_of_queue(call: &Call, client: &mut AsyncClient) -> Result<u64, Error> {
    let settings = client.configure(call.topic(), call.group(), &[]).await?;
    let lease_ms = settings.iter().find(|(name, _)| name == "lease-ms").and_then(|(_, value)| value.parse().ok());
    lease_ms.ok_or_else(|| Error::Protocol("the settings of a queue lack lease-ms".into()))
}

#[derive(Serialize, ToSchema)]
pub(super) struct PendingMessages {
    pending: Vec<PendingMessage>,
}

#[derive(Serialize, ToSchema)]
struct PendingMessage {
    offset: u64,
    partition: u32,
    position: Position,
    /// The text that was given as its id
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id_text: Option<String>,
    deliveries: u64,
    #[schema(inline)]
    state: State,
    consumer: Option<String>,
    left_ms: Option<u64>,
    /// How long its consumer has had it
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    running_ms: Option<u64>,
    /// The last reason that a consumer has given for a failure
    error: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum State {
    Reserved,
    Ready,
    Delayed,
    Dying,
}

/// List messages that were reserved and are not confirmed
#[utoipa::path(get, path = "/v1/topics/{topic}/queues/{queue}/pending", operation_id = "listPending", params(JobList))]
pub(super) async fn pending(call: Call) -> Result<Json<PendingMessages>, HttpError> {
    let found = job_list::page::<PendingStatus>(&call).await?;
    let pending = found.into_iter().map(|ListedJob { position, id_text, job: message }| {
        let (state, consumer, left_ms) = match message.state {
            PendingState::Reserved { peer, left_ms, .. } => (State::Reserved, Some(peer), Some(left_ms)),
            PendingState::Ready { due_ms: 0 } => (State::Ready, None, None),
            PendingState::Ready { due_ms } => (State::Delayed, None, Some(due_ms)),
            PendingState::Dying => (State::Dying, None, None),
        };
        PendingMessage {
            offset: message.offset,
            partition: position.partition,
            position: Position(position),
            id_text,
            deliveries: message.deliveries.into(),
            state,
            consumer,
            left_ms,
            running_ms: message.running_ms,
            error: message.error,
        }
    });
    Ok(Json::new(&PendingMessages { pending: pending.collect() }))
}
