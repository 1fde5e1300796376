//! One job: what has become of it, its progress, failing it for good, and letting it run now.

use super::call::Call;
use super::consume::error_of_delay;
use super::fields::{Consumer, Max, Offset};
use super::offsets::one_message;
use super::openapi::Json;
use super::position::Position;
use super::waiting::Wait;
use crate::http::answer::HttpError;
use crate::http::body::Object;
use crate::json::{JsonBytes, present};
use hyper::StatusCode;
use plimsoll_client::{self as client, JobSearch, JobStep};
use serde::{Deserialize, Serialize};
use std::time::Duration;
use utoipa::{IntoParams, ToSchema};

const WAIT_MS_MAX: u64 = 60_000;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct JobName {
    /// The job, as its publish has returned it
    #[param(value_type = Position, required = false)]
    position: Option<Position>,
    /// Instead of the position: the id with which it was published
    #[param(required = false, nullable = false, min_length = 1)]
    id: Option<String>,
    /// Instead of the position: its key. The whole topic is read for that
    #[param(required = false, nullable = false)]
    key: Option<String>,
    /// Read the whole topic for an id that it no longer remembers
    #[param(value_type = bool, required = false, default = false)]
    search: Option<String>,
    /// Of the jobs that are found by reading, so many of the newest in each partition
    #[param(required = false, nullable = false, default = 20, minimum = 1, maximum = 255)]
    last: Option<u8>,
    /// Only this work queue
    #[param(required = false, nullable = false, min_length = 1)]
    queue: Option<String>,
    /// How long to wait until the job has ended, if it is found without reading the topic. Above a minute counts as a minute
    #[param(required = false, nullable = false, default = 0, maximum = 9007199254740991u64)]
    wait_ms: Option<u64>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct JobSteps<'a> {
    /// Queue by queue. The retry of a failed job follows it
    steps: Vec<Step<'a>>,
}

#[derive(Serialize, ToSchema)]
struct Step<'a> {
    position: Position,
    /// The text that was given as its id
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id_text: Option<String>,
    queue: String,
    /// scheduled, blocked, ready, running, retrying, done, cancelled, replaced, failed, skipped or unknown
    state: &'static str,
    /// Whether the queue is paused
    paused: bool,
    /// When it was published, milliseconds since 1970. Null: it is no longer in the log
    time_ms: Option<i64>,
    /// When it is due if it is scheduled, or when it has failed or was done
    at_ms: Option<i64>,
    /// If it is blocked by its key: the job that must be finished first
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    behind: Option<Position>,
    /// If it is ready: the limit for which it waits, such as key-rate
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    limited_by: Option<String>,
    deliveries: Option<u64>,
    /// Who has it, or has done it
    consumer: Option<String>,
    running_ms: Option<u64>,
    /// If it is among the latest that are done: how long its last delivery took
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    ran_ms: Option<u64>,
    /// It has run far longer than the other jobs of its queue
    slow: bool,
    /// The time until its next delivery, if it is retrying
    due_ms: Option<u64>,
    error: Option<String>,
    /// The header dead-reason of its dead letter
    reason: Option<String>,
    /// Its dead letter was retried or discarded
    settled: bool,
    /// The position of its retry
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    retry: Option<Position>,
    /// If it is running: what it has last reported
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    progress: Option<String>,
    /// What its confirmation has stored
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    result: Option<JsonBytes<'a>>,
    /// If it is done in a queue that keeps results: stored, dropped for lack of room, missing as after its time, or
    /// omitted from an answer with too many others
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    result_state: Option<String>,
}

impl From<JobStep> for Step<'_> {
    fn from(step: JobStep) -> Self {
        let position = |position: client::Position| Position::new(position.partition, position.offset);
        Step {
            position: position(step.position),
            id_text: step.id_text,
            queue: step.queue,
            state: step.state.as_str(),
            paused: step.is_paused,
            time_ms: step.time_ms,
            at_ms: step.at_ms,
            behind: step.behind.map(position),
            limited_by: step.limited_by,
            deliveries: step.deliveries,
            consumer: step.worker,
            running_ms: step.running_ms,
            ran_ms: step.ran_ms,
            slow: step.is_slow,
            due_ms: step.due_ms,
            error: step.error,
            reason: step.reason,
            settled: step.is_settled,
            retry: step.retry.map(position),
            progress: step.progress,
            result: step.result.map(|result| JsonBytes::new(result.into())),
            result_state: step.result_state,
        }
    }
}

/// Tell what has become of a job, in each work queue of its topic
#[utoipa::path(get, path = "/v1/topics/{topic}/job", operation_id = "showJob", params(JobName))]
pub(super) async fn show(mut call: Call) -> Result<Json<JobSteps<'static>>, HttpError> {
    let JobName { position, id, key, search, last, queue, wait_ms } =
        call.query_from(&["id", "key", "search", "queue"])?;
    let Ok(search) = search.map_or(Ok(false), |word| word.parse()) else {
        return Err(HttpError::invalid("search", "send true or false"));
    };
    if id.as_deref() == Some("") {
        return Err(HttpError::invalid("id", "is empty"));
    }
    let advice =
        if id.is_some() && !search { "; if the topic no longer remembers its id, add search=true" } else { "" };
    if last == Some(0) {
        return Err(HttpError::invalid("last", "must be at least 1"));
    }
    let (queue, wait_ms) = (queue.as_deref(), wait_ms.unwrap_or(0).min(WAIT_MS_MAX));
    if queue == Some("") {
        return Err(HttpError::invalid("queue", "is empty"));
    }
    let requested = last.map_or(JobSearch::new(), |last| JobSearch::new().last(last.into()));
    let mut steps = match (position, id, key) {
        (Some(position), None, None) => {
            await_end(&mut call, client::JobName::Position(position.0), queue, wait_ms).await?
        }
        (None, Some(id), None) => match await_end(&mut call, client::JobName::Id(&id), queue, wait_ms).await? {
            steps if steps.is_empty() && search => {
                call.client().await?.search_jobs(call.topic(), requested.id(&id)).await?.steps
            }
            steps => steps,
        },
        (None, None, Some(key)) => {
            call.client().await?.search_jobs(call.topic(), requested.key(key.as_bytes())).await?.steps
        }
        _ => return Err(HttpError::invalid("position", "give either this, an id or a key")),
    };
    steps.retain(|step| queue.is_none_or(|queue| step.queue == queue));
    if steps.is_empty() {
        return Err(HttpError::new(StatusCode::NOT_FOUND, &format!("no work queue has that job{advice}")));
    }
    Ok(Json::new(&JobSteps { steps: steps.into_iter().map(Step::from).collect() }))
}

async fn await_end(
    call: &mut Call,
    job: client::JobName<'_>,
    queue: Option<&str>,
    wait_ms: u64,
) -> Result<Vec<JobStep>, HttpError> {
    let mut wait = Wait::begin(call, wait_ms);
    loop {
        let mut client = call.client().await?;
        let steps = client.await_job(call.topic(), job, queue, Duration::from_millis(wait.ms())).await?;
        if steps.iter().all(|step| step.state.has_ended()) || !wait.next_turn(call, client).await? {
            return Ok(steps);
        }
    }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Progress {
    /// Has no effect, because no lease is needed
    #[serde(default, rename = "consumer")]
    _consumer: Consumer,
    /// The job
    position: Position,
    /// Any text. The broker keeps 1,024 bytes of it, until the delivery ends
    text: String,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Progressed {
    /// That of the request
    position: Position,
}

/// Tell how far a running job is. That needs no lease, so a web application can do it for the job that it was sent
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/progress", request_body = Progress)]
pub(super) async fn progress(call: Call) -> Result<Json<Progressed>, HttpError> {
    let Object(Progress { position, text, .. }) = call.body()?;
    call.client().await?.progress(call.topic(), call.group(), position.0, &text).await?;
    Ok(Json::new(&Progressed { position }))
}

/// The positions for the field `id` of a request. `has_other_names`: it also has positions or offsets.
pub(super) async fn with_id(call: &Call, id: &str, has_other_names: bool) -> Result<Vec<client::Position>, HttpError> {
    if has_other_names || id.is_empty() {
        return Err(HttpError::invalid("id", "send an id that is not empty, and no position or offset beside it"));
    }
    match call.client().await?.jobs_with_id(call.topic(), call.group(), id).await? {
        jobs if jobs.is_empty() => {
            Err(HttpError::new(StatusCode::NOT_FOUND, "this work queue has no job with that id"))
        }
        jobs => Ok(jobs),
    }
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct DoneList {
    #[serde(default)]
    #[param(default = Max::default)]
    max: Max,
}

#[derive(Serialize, ToSchema)]
pub(super) struct DoneJobs {
    /// The newest first, of all partitions
    done: Vec<DoneJob>,
}

#[derive(Serialize, ToSchema)]
struct DoneJob {
    position: Position,
    /// The text that was given as its id
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id_text: Option<String>,
    /// When it was confirmed, milliseconds since 1970
    at_ms: i64,
    deliveries: u64,
    /// How long its last delivery took. Null: a restart came between
    ran_ms: Option<u64>,
    /// Who had its lease
    consumer: Option<String>,
}

/// List the latest jobs that were confirmed. The broker forgets them at a restart
#[utoipa::path(get, path = "/v1/topics/{topic}/queues/{queue}/done", operation_id = "listDone", params(DoneList))]
pub(super) async fn done(call: Call) -> Result<Json<DoneJobs>, HttpError> {
    let DoneList { max } = call.query()?;
    let mut client = call.client().await?;
    let jobs = client.done(call.topic(), call.group(), max.0).await?;
    let mut ids = client.id_texts(call.topic(), &Vec::from_iter(jobs.iter().map(|job| job.position))).await?;
    let shown = |job: client::DoneJob| DoneJob {
        position: Position(job.position),
        id_text: ids.remove(&job.position),
        at_ms: job.at_ms,
        deliveries: job.deliveries,
        ran_ms: job.ran_ms,
        consumer: job.worker,
    };
    Ok(Json::new(&DoneJobs { done: jobs.into_iter().map(shown).collect() }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Reject {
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
    /// Why it has failed. The dead letter keeps 1,024 bytes of it
    #[serde(default)]
    reason: String,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Rejected {
    /// Its offset
    rejected: u64,
}

/// Make a reserved message a dead letter at once, without retries
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/reject", request_body = Reject)]
pub(super) async fn reject(call: Call) -> Result<Json<Rejected>, HttpError> {
    let Object(Reject { consumer, position, offset, reason }) = call.body()?;
    let job = one_message(&call, call.topic(), offset, position, "").await?;
    call.consumer(&consumer).await?.reject(call.topic(), call.group(), job, &reason).await?;
    Ok(Json::new(&Rejected { rejected: job.offset }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Release {
    #[serde(default)]
    consumer: Consumer,
    /// The message
    position: Position,
    /// How long nobody gets it
    #[serde(default)]
    #[schema(default = 0, maximum = 2592000000u64)]
    delay_ms: u64,
    /// No other job of its key begins during the delay either. The queue must be fair
    #[serde(default)]
    pause_key: bool,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Released {
    /// That of the request
    released: Position,
}

/// Give back a reserved message that was not begun. This delivery does not count
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/release", request_body = Release)]
pub(super) async fn release(call: Call) -> Result<Json<Released>, HttpError> {
    let Object(Release { consumer, position, delay_ms, pause_key }) = call.body()?;
    if pause_key && delay_ms == 0 {
        return Err(HttpError::invalid("delay_ms", "must be at least 1, because the key is paused for so long"));
    }
    let mut client = call.consumer(&consumer).await?;
    let released = match pause_key {
        true => client.release_and_pause_key(call.topic(), call.group(), position.0, delay_ms).await,
        false => client.release(call.topic(), call.group(), position.0, delay_ms).await,
    };
    released.map_err(|error| error_of_delay(&error))?;
    Ok(Json::new(&Released { released: position }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Promote {
    /// The message
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Position)]
    position: Option<Position>,
    /// Instead of the position, in a topic with one partition
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Offset)]
    offset: Option<u64>,
    /// Instead of the position: the id with which the job was published
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = String, min_length = 1)]
    id: Option<String>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Promoted {
    /// How many jobs run earlier now. If none has waited for a time, the status is 409
    promoted: usize,
    positions: Vec<Position>,
}

/// Let a message run now that is scheduled, or waits for a retry
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/promote", request_body = Promote)]
pub(super) async fn promote(call: Call) -> Result<Json<Promoted>, HttpError> {
    let Object(Promote { position, offset, id }) = call.body()?;
    let jobs = match id {
        Some(id) => with_id(&call, &id, position.is_some() || offset.is_some()).await?,
        None => vec![one_message(&call, call.topic(), offset, position, "").await?],
    };
    let (mut client, mut positions) = (call.client().await?, Vec::new());
    // The id of a batch stands for all its jobs.
    for job in jobs {
        if client.promote(call.topic(), call.group(), job).await? {
            positions.push(Position(job));
        }
    }
    if positions.is_empty() {
        let message = "nothing was changed: the job does not wait for a time; GET the topic's job tells its state";
        return Err(HttpError::new(StatusCode::CONFLICT, message));
    }
    Ok(Json::new(&Promoted { promoted: positions.len(), positions }))
}
