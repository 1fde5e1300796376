//! The messages of a work queue that are not due: list, cancel.

use super::call::Call;
use super::fields::Offset;
use super::job_list::{self, JobList, ListedJob};
use super::jobs;
use super::offsets::several_messages;
use super::openapi::Json;
use super::position::Position;
use crate::http::answer::HttpError;
use crate::http::body::Object;
use crate::json::present;
use hyper::StatusCode;
use plimsoll_client::Waiting;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Serialize, ToSchema)]
pub(super) struct ScheduledMessages {
    scheduled: Vec<ScheduledMessage>,
}

#[derive(Serialize, ToSchema)]
struct ScheduledMessage {
    offset: u64,
    partition: u32,
    position: Position,
    /// The text that was given as its id
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id_text: Option<String>,
    /// When it is due, milliseconds since 1970
    at_ms: i64,
}

/// List messages that were published for later and are not due
#[utoipa::path(
    get,
    path = "/v1/topics/{topic}/queues/{queue}/scheduled",
    operation_id = "listScheduled",
    params(JobList)
)]
pub(super) async fn list(call: Call) -> Result<Json<ScheduledMessages>, HttpError> {
    let found = job_list::page::<Waiting>(&call).await?;
    let scheduled = found.into_iter().filter_map(|ListedJob { position, id_text, job }| {
        Some(ScheduledMessage {
            offset: job.offset,
            partition: position.partition,
            position: Position(position),
            id_text,
            at_ms: job.at_ms?,
        })
    });
    Ok(Json::new(&ScheduledMessages { scheduled: scheduled.collect() }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Cancel {
    /// As their publishes have returned them. After an error, repeat the request
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Vec<Position>, min_items = 1)]
    positions: Option<Vec<Position>>,
    /// Instead of the positions, in a topic with one partition
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Vec<Offset>, min_items = 1)]
    offsets: Option<Vec<u64>>,
    /// Instead of the positions: the id with which the job was published
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = String, min_length = 1)]
    id: Option<String>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Cancelled {
    /// How many were taken out. The others are reserved, or done. If none was, the status is 409
    cancelled: u64,
}

/// Take messages that no consumer has out of this work queue
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/cancel", request_body = Cancel)]
pub(super) async fn cancel(call: Call) -> Result<Json<Cancelled>, HttpError> {
    let Object(Cancel { positions, offsets, id }) = call.body()?;
    let jobs = match id {
        Some(id) => jobs::with_id(&call, &id, positions.is_some() || offsets.is_some()).await?,
        None => several_messages(&call, call.topic(), offsets.as_deref(), positions.as_deref(), "").await?,
    };
    let cancelled = call.client().await?.cancel(call.topic(), call.group(), &jobs).await?;
    if cancelled == 0 {
        let message = "nothing was cancelled: a consumer has these messages, or they are done; the list of pending messages tells which";
        return Err(HttpError::new(StatusCode::CONFLICT, message));
    }
    Ok(Json::new(&Cancelled { cancelled }))
}
