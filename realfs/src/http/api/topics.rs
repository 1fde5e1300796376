//! Topics: list, create, change, purge, delete.

use super::call::Call;
use super::fields::only_field;
use super::openapi::{Json, extensible, raw, reference, schema};
use super::position::Position;
use super::settings::{pairs, setting_schema, shown};
use crate::http::answer::HttpError;
use crate::http::body::Object;
use hyper::StatusCode;
use plimsoll_client::{Cause, SeekTo, TopicStatus, TopicSummary};
use plimsoll_core::settings::{Definition, SETTINGS};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;
use utoipa::openapi::{RefOr, Schema};

#[derive(Serialize, ToSchema)]
pub(super) struct Topics {
    topics: Vec<ListedTopic>,
}

#[derive(Serialize, ToSchema)]
struct ListedTopic {
    name: String,
    /// Of a partition: the name of its topic
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    topic: Option<String>,
    /// Of a partition: its index
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    partition: Option<u32>,
    start: u64,
    durable: u64,
    next: u64,
    bytes: u64,
    /// Why the topic is not served
    quarantined: Option<String>,
}

/// List all topics, with an entry for each partition
#[utoipa::path(get, path = "/v1/topics", operation_id = "listTopics")]
pub(super) async fn list(call: Call) -> Result<Json<Topics>, HttpError> {
    let topics = call.client().await?.topics().await?.into_iter().map(|topic| {
        let TopicSummary { name, topic, partition, start, durable, next, bytes, quarantined, .. } = topic;
        ListedTopic { name, topic, partition, start, durable, next, bytes, quarantined }
    });
    Ok(Json::new(&Topics { topics: topics.collect() }))
}

#[derive(Serialize, ToSchema)]
pub(super) struct Topic {
    name: String,
    /// The first message that is still there
    start: u64,
    /// All messages below this offset are durable
    durable: u64,
    written: u64,
    /// The offset that the next message gets
    next: u64,
    bytes: u64,
    #[schema(schema_with = answer_settings_schema)]
    settings: Settings,
    /// The numbers of the topic are their sums
    partitions: Vec<TopicPartition>,
}

#[derive(Serialize, ToSchema)]
struct TopicPartition {
    /// As a topic, it addresses only this partition
    name: String,
    partition: u32,
    start: u64,
    durable: u64,
    written: u64,
    next: u64,
    bytes: u64,
}

/// Show a topic and its settings
#[utoipa::path(get, path = "/v1/topics/{topic}", operation_id = "showTopic")]
pub(super) async fn show(call: Call) -> Result<Json<Topic>, HttpError> {
    let mut client = call.client().await?;
    let TopicStatus { topic: name, start, durable, written, next, bytes, .. } = client.status(call.topic()).await?;
    let settings = client.settings(call.topic()).await?.into_iter().map(|(name, value, _)| (name, shown(value)));
    let settings = Settings(settings.collect());
    let partitions = partitions_of(&call).await?;
    Ok(Json::new(&Topic { name, start, durable, written, next, bytes, settings, partitions }))
}

async fn partitions_of(call: &Call) -> Result<Vec<TopicPartition>, HttpError> {
    let mut client = call.log_client().await?;
    let mut partitions = Vec::new();
    for log in client.partitions(call.topic()).await? {
        let TopicStatus { start, durable, written, next, bytes, .. } = client.status(&log.name).await?;
        partitions.push(TopicPartition { name: log.name, partition: log.index, start, durable, written, next, bytes });
    }
    Ok(partitions)
}

/// Settings by name.
#[derive(Default, Deserialize, Serialize)]
struct Settings(Map<String, Value>);

schema!(Settings as "Settings", {
    "type": "object",
    "properties": Map::from_iter(SETTINGS.iter().map(|row| (row.name.to_owned(), schema_of(row)))),
    "additionalProperties": false,
});

fn answer_settings_schema() -> RefOr<Schema> {
    extensible::<Settings>()
}

fn schema_of(row: &Definition) -> Value {
    setting_schema(row, &row.range())
}

#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Create {
    #[serde(default)]
    settings: Settings,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Created {
    created: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(schema_with = existed_schema)]
    existed: Option<bool>,
}

fn existed_schema() -> RefOr<Schema> {
    raw(json!({"const": true, "description": "Present if the topic was there before this request"}))
}

/// Create a topic
#[utoipa::path(put, path = "/v1/topics/{topic}", operation_id = "createTopic", request_body = Create)]
pub(super) async fn create(call: Call) -> Result<Json<Created>, HttpError> {
    let Create { settings } = if call.request.body.is_empty() { Create::default() } else { call.body()? };
    let existed = call.actions().has_topic(call.topic()).await?;
    if let Err(error) = call.actions().create_topic(call.topic(), &pairs(&settings.0)?).await {
        let is_there = error.cause == Some(Cause::OtherSettings);
        let error = settings_error(error);
        return Err(if is_there { HttpError { status: StatusCode::CONFLICT, ..error } } else { error });
    }
    Ok(Json::new(&Created { created: call.names[0].clone(), existed: existed.then_some(true) }))
}

fn settings_error(error: HttpError) -> HttpError {
    if error.code == "BAD_NAME" { error } else { error.in_field("settings") }
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Alter {
    // The broker refuses a change of nothing.
    #[serde(default)]
    #[schema(required = true, schema_with = changes_schema)]
    settings: Settings,
    /// Add partitions even if that breaks compaction, or the order of a queue's unfinished jobs.
    #[serde(default)]
    force: bool,
}

fn changes_schema() -> RefOr<Schema> {
    raw(json!({"allOf": [reference::<Settings>(), {"minProperties": 1}]}))
}

#[derive(Serialize, ToSchema)]
pub(super) struct Altered {
    altered: String,
}

/// Change settings of a topic
#[utoipa::path(patch, path = "/v1/topics/{topic}", operation_id = "alterTopic", request_body = Alter)]
pub(super) async fn alter(call: Call) -> Result<Json<Altered>, HttpError> {
    let Alter { settings, force } = call.body()?;
    call.actions().sign_in().await?;
    call.actions().alter_topic(call.topic(), &pairs(&settings.0)?, force).await.map_err(settings_error)?;
    Ok(Json::new(&Altered { altered: call.names[0].clone() }))
}

#[derive(Serialize, ToSchema)]
pub(super) struct Deleted {
    pub(super) deleted: String,
}

/// Delete a topic with its messages and groups
#[utoipa::path(delete, path = "/v1/topics/{topic}", operation_id = "deleteTopic")]
pub(super) async fn delete(call: Call) -> Result<Json<Deleted>, HttpError> {
    call.client().await?.delete(call.topic()).await?;
    Ok(Json::new(&Deleted { deleted: call.names[0].clone() }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Purge {
    before: PurgeLimit,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum PurgeLimit {
    End,
    Position(Position),
}

schema!(PurgeLimit as "PurgeLimit", {
    "description": "The end of all partitions, or the first message to keep in one",
    "oneOf": [{"const": "end"}, only_field("position", json!(reference::<Position>()))],
});

#[derive(Serialize, ToSchema)]
pub(super) struct Purged {
    /// Where each purged partition starts now
    positions: Vec<Position>,
}

/// Remove messages for good
#[utoipa::path(post, path = "/v1/topics/{topic}/purge", request_body = Purge)]
pub(super) async fn purge(call: Call) -> Result<Json<Purged>, HttpError> {
    call.refuse_in_query(&["before", "offset", "partition", "position"])?;
    let Object(Purge { before }) = call.body()?;
    let before = match before {
        PurgeLimit::End => SeekTo::End,
        PurgeLimit::Position(position) => SeekTo::Position(position.0),
    };
    let positions = call.client().await?.purge(call.topic(), before).await?;
    Ok(Json::new(&Purged { positions: positions.into_iter().map(Position).collect() }))
}
