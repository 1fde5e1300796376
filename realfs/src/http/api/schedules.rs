//! Schedules: set, list, pause, run and delete.

use super::call::Call;
use super::fields::{Name, Priority};
use super::level::Level;
use super::openapi::Json;
use super::position::Position;
use super::{Actions, ROOT};
use crate::http::answer::HttpError;
use crate::http::body::{self, Object};
use crate::json::{Headers, Payload, present};
use crate::schedule_json::{Overlap, ShownSchedule};
use hyper::StatusCode;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use plimsoll_client::{Recurring, Schedule};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

/// An answer ends after so many schedules, or so many bytes of their jobs.
const LISTED_MAX: usize = 1000;
const LISTED_BYTES_MAX: usize = 1 << 20;

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(in crate::http) struct SetSchedule {
    /// Minute, hour, day, month and weekday. A sixth field in front is the second
    #[schema(examples("0 3 * * *"), min_length = 1)]
    cron: String,
    /// The time zone of the pattern, such as Europe/Berlin. The default is UTC
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = String)]
    zone: Option<String>,
    #[serde(default)]
    overlap: Overlap,
    #[serde(default)]
    priority: Priority,
    value: Payload,
    /// null: no key
    #[schema(nullable = false)]
    key: Option<Payload>,
    #[serde(default)]
    headers: Headers,
}

impl Actions<'_> {
    pub(crate) async fn set_schedule(
        self,
        topic: &str,
        name: &str,
        requested: &SetSchedule,
    ) -> Result<Schedule, HttpError> {
        let mut recurring = Recurring::new(&requested.cron, &requested.value.0).priority(requested.priority.0);
        recurring.zone = requested.zone.as_deref().unwrap_or(recurring.zone);
        recurring.skips_overlap = requested.overlap == Overlap::Skip;
        (recurring.key, recurring.headers) = (requested.key.as_ref().map(|key| &key.0[..]), &requested.headers.0);
        Ok(self.client().await?.set_schedule(topic, name, &recurring).await?)
    }

    pub(crate) async fn pause_schedule(self, topic: &str, name: &str, pauses: bool) -> Result<Schedule, HttpError> {
        let mut client = self.client().await?;
        Ok(match pauses {
            true => client.pause_schedule(topic, name).await?,
            false => client.resume_schedule(topic, name).await?,
        })
    }
}

fn answer(schedule: &ShownSchedule<'_>) -> Json<ShownSchedule<'static>> {
    Json::serialized(format!("{}\n", serde_json::json!(schedule)).into())
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListQuery {
    /// Only the schedules of this topic
    #[param(inline, nullable = false)]
    topic: Option<Name>,
    /// Where a list goes on. `next` has it
    #[param(nullable = false)]
    after: Option<String>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Schedules<'a> {
    schedules: Vec<ShownSchedule<'a>>,
    /// Present if the list is long: the address at which it goes on
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    next: Option<String>,
}

/// List the schedules, sorted by topic and name
#[utoipa::path(get, path = "/v1/schedules", operation_id = "listSchedules", params(ListQuery))]
pub(super) async fn list(call: Call) -> Result<Json<Schedules<'static>>, HttpError> {
    let ListQuery { topic, after } = call.query_with_texts(&["topic", "after"])?;
    let after = after.map(|after| serde_json::from_str::<(String, String)>(&after)).transpose();
    let mut after = after.map_err(|_| HttpError::invalid("after", "take it from `next` of the previous answer"))?;
    let (mut client, topic) = (call.client().await?, topic.as_ref().map(|topic| topic.0.as_str()));
    let (mut all, mut bytes) = (Vec::new(), 0);
    while all.len() < LISTED_MAX && bytes < LISTED_BYTES_MAX {
        let page = client.schedules_after(topic, after.as_ref().map(|(topic, name)| (&topic[..], &name[..]))).await?;
        after = page.last().map(|last| (last.topic.clone(), last.name.clone()));
        if after.is_none() {
            break;
        }
        bytes += page.iter().filter_map(|it| it.message.as_ref()).map(|message| message.value.len()).sum::<usize>();
        all.extend(page);
    }
    let next = after.map(|after| {
        let only = topic.map(|topic| format!("topic={}&", utf8_percent_encode(topic, NON_ALPHANUMERIC)));
        let after = serde_json::json!(after).to_string();
        format!("{ROOT}schedules?{}after={}", only.unwrap_or_default(), utf8_percent_encode(&after, NON_ALPHANUMERIC))
    });
    let listed = Schedules { schedules: all.iter().map(ShownSchedule::of).collect(), next };
    Ok(Json::serialized(format!("{}\n", serde_json::json!(listed)).into()))
}

/// Show a schedule
#[utoipa::path(get, path = "/v1/topics/{topic}/schedules/{schedule}", operation_id = "showSchedule")]
pub(super) async fn show(call: Call) -> Result<Json<ShownSchedule<'static>>, HttpError> {
    let (topic, name) = (call.topic(), &call.names[1]);
    let Some(schedule) = call.client().await?.schedule(topic, name).await? else {
        let message = format!("topic {topic} has no schedule {name}; GET {ROOT}schedules lists all");
        let (code, cause) = ("NO_GROUP".to_owned(), Some(plimsoll_client::Cause::NoSchedule));
        return Err(HttpError { code, cause, ..HttpError::new(StatusCode::NOT_FOUND, &message) });
    };
    Ok(answer(&ShownSchedule::of(&schedule)))
}

/// Create or replace a schedule. The same request again changes nothing
#[utoipa::path(
    put,
    path = "/v1/topics/{topic}/schedules/{schedule}",
    operation_id = "setSchedule",
    request_body = SetSchedule
)]
pub(super) async fn set(call: Call) -> Result<Json<ShownSchedule<'static>>, HttpError> {
    call.refuse_in_query(&["cron", "zone", "overlap", "priority", "key"])?;
    let Object(requested) = body::parse_with_messages(&call.request.body)?;
    let schedule = call.actions().set_schedule(call.topic(), &call.names[1], &requested).await?;
    Ok(answer(&ShownSchedule::changed(&schedule)))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AlterSchedule {
    paused: bool,
}

/// Pause or resume a schedule
#[utoipa::path(
    patch,
    path = "/v1/topics/{topic}/schedules/{schedule}",
    operation_id = "alterSchedule",
    request_body = AlterSchedule
)]
pub(super) async fn alter(call: Call) -> Result<Json<ShownSchedule<'static>>, HttpError> {
    let Object(AlterSchedule { paused }) = call.body()?;
    let schedule = call.actions().pause_schedule(call.topic(), &call.names[1], paused).await?;
    Ok(answer(&ShownSchedule::changed(&schedule)))
}

/// Delete a schedule. Its jobs stay
#[utoipa::path(delete, path = "/v1/topics/{topic}/schedules/{schedule}", operation_id = "deleteSchedule")]
pub(super) async fn delete(call: Call) -> Result<Json<ShownSchedule<'static>>, HttpError> {
    let schedule = call.client().await?.delete_schedule(call.topic(), &call.names[1]).await?;
    Ok(answer(&ShownSchedule::changed(&schedule)))
}

#[derive(Serialize, ToSchema)]
pub(super) struct ScheduleRun {
    offset: u64,
    partition: u32,
    position: Position,
    level: Level,
}

/// Publish the job of a schedule now
#[utoipa::path(
    post,
    path = "/v1/topics/{topic}/schedules/{schedule}/run",
    operation_id = "runSchedule",
    request_body = RunSchedule
)]
pub(super) async fn run(call: Call) -> Result<Json<ScheduleRun>, HttpError> {
    if call.id(None).is_some() {
        let message = "a run takes no Idempotency-Key; to store a job once, post it to the topic's messages";
        return Err(HttpError::new(StatusCode::BAD_REQUEST, message));
    }
    if !call.request.body.is_empty() {
        let Object(RunSchedule {}) = call.body()?;
    }
    let receipt = call.client().await?.run_schedule(call.topic(), &call.names[1]).await?;
    let (partition, offset) = (receipt.position.partition, receipt.position.offset);
    Ok(Json::new(&ScheduleRun {
        offset,
        partition,
        position: Position::new(partition, offset),
        level: Level(receipt.level),
    }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RunSchedule {}
