//! Publishes one message, several as one batch, or several that each have an id.

use super::call::Call;
use super::due::{AtMs, DelayMs, due};
use super::fields::{Name, Priority, TimeMs, nulls};
use super::level::{Level, Strict};
use super::openapi::{Json, schema};
use super::position::Position;
use crate::http::answer::HttpError;
use crate::http::body::{self, Object, optional_integer};
use crate::json::{self, Headers, Nulls, Payload, present};
use hyper::StatusCode;
use plimsoll_client::wire::{encode_batch, encode_publish};
use plimsoll_client::{Cause, Code, Due, Error, Publication};
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::{Value, json};
use utoipa::{IntoParams, PartialSchema, ToSchema};

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Message {
    value: Payload,
    /// If each message has an id, the topic stores those that it has not stored before, each on its own
    #[serde(default, deserialize_with = "id")]
    #[schema(value_type = String, min_length = 1)]
    id: Option<String>,
    /// null: no key
    #[schema(nullable = false)]
    key: Option<Payload>,
    #[serde(default)]
    headers: Headers,
    #[serde(default, deserialize_with = "nulls")]
    nulls: Nulls,
    /// A time that you choose, milliseconds since 1970
    #[serde(default, deserialize_with = "optional_integer")]
    #[schema(value_type = Option<TimeMs>)]
    sent_ms: Option<i64>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = DelayMs)]
    delay_ms: Option<DelayMs>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = AtMs)]
    at_ms: Option<AtMs>,
}

impl Message {
    /// `path` gives the beginning of the names of its fields, for an error.
    fn job(&self, path: impl Fn() -> String) -> Result<Publication<'_>, HttpError> {
        let due = due(self.delay_ms, self.at_ms, path)?;
        let id = self.id.as_deref().map(json::id);
        Ok(Publication { id, ..job(&self.value, self.key.as_ref(), &self.headers, self.sent_ms, due) })
    }
}

/// The fields of a message for the client library. A part of a transaction has them too: serde can't flatten a struct that refuses unknown fields.
pub(super) fn job<'a>(
    value: &'a Payload,
    key: Option<&'a Payload>,
    headers: &'a Headers,
    sent_ms: Option<i64>,
    due: Due,
) -> Publication<'a> {
    let key = key.map(|key| &key.0[..]);
    Publication { key, headers: &headers.0, sent_ms, due, ..Publication::new(&value.0) }
}

/// The header that [`Call::id`] reads, for the OpenAPI document.
#[derive(IntoParams)]
#[into_params(parameter_in = Header)]
#[expect(dead_code, reason = "only its schema is used")]
pub(super) struct IdempotencyKey {
    /// A text such as `order-17`. The topic stores a request with the same text only once. An `id` in the body is used instead of it
    #[param(rename = "Idempotency-Key", nullable = false)]
    key: Option<String>,
}

// One message, or a list of them. One struct reads both shapes, so that an error can name the field that does not belong.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ToPublish {
    #[serde(default)]
    #[schema(default = Level::default)]
    level: Level,
    #[serde(default, rename = "strict")]
    _strict: Strict,
    /// A text such as `order-17`, or two numbers, `<producer>:<sequence>`.
    /// The topic stores a publish with the same id only once
    #[serde(default, deserialize_with = "id")]
    #[schema(value_type = String, min_length = 1)]
    id: Option<String>,
    #[serde(default)]
    priority: Priority,
    /// The flow to which the messages are added as jobs
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Name)]
    flow: Option<Name>,
    #[schema(value_type = Vec<Message>, min_items = 1, required = false)]
    messages: Option<Vec<Object<Message>>>,
    // `Some(None)` is `null`: a value like any other, but beside `messages` it means that there is none.
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Payload)]
    value: Option<Option<Payload>>,
    /// null: no key
    #[schema(nullable = false)]
    key: Option<Payload>,
    #[serde(default)]
    headers: Headers,
    #[serde(default, deserialize_with = "nulls")]
    nulls: Nulls,
    /// A time that you choose, milliseconds since 1970
    #[serde(default, deserialize_with = "optional_integer")]
    #[schema(value_type = Option<TimeMs>)]
    sent_ms: Option<i64>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = DelayMs)]
    delay_ms: Option<DelayMs>,
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = AtMs)]
    at_ms: Option<AtMs>,
}

/// The two shapes of [`ToPublish`], for the OpenAPI document.
#[derive(ToSchema)]
#[serde(untagged)]
#[expect(dead_code, reason = "only its schema is used")]
#[schema(description = "One message, or a list of them")]
enum Publish {
    One(PublishOne),
    Several(PublishSeveral),
}

struct PublishOne;
struct PublishSeveral;

schema!(PublishOne as "PublishOne", shape("value", &["messages"]));
schema!(PublishSeveral as "PublishSeveral", shape("messages", &["value", "key", "headers", "nulls", "sent_ms", "delay_ms", "at_ms"]));

fn shape(required: &str, without: &[&str]) -> Value {
    let mut schema = json!(ToPublish::schema());
    schema["required"] = json!([required]);
    schema["properties"].as_object_mut().expect("a struct has them").retain(|name, _| !without.contains(&&**name));
    schema
}

impl ToPublish {
    fn into_messages(self) -> Result<Vec<Message>, HttpError> {
        let ToPublish { messages, value, key, headers, nulls, sent_ms, delay_ms, at_ms, .. } = self;
        let Some(messages) = messages else {
            let value =
                value.ok_or_else(|| HttpError::invalid("value", "missing; send a value or a list of messages"))?;
            return Ok(vec![Message {
                value: value.unwrap_or_else(|| Payload(b"null".into())),
                id: None,
                key,
                headers,
                nulls,
                sent_ms,
                delay_ms,
                at_ms,
            }]);
        };
        let beside = [
            ("value", value.flatten().is_some()),
            ("key", key.is_some()),
            ("headers", !headers.0.is_empty()),
            ("nulls", !nulls.is_empty()),
            ("sent_ms", sent_ms.is_some()),
            ("delay_ms", delay_ms.is_some()),
            ("at_ms", at_ms.is_some()),
        ];
        match beside.iter().find(|(_, is_given)| *is_given) {
            Some((field, _)) => Err(HttpError::invalid(field, "belongs in each of the messages, not beside them")),
            None => Ok(messages.into_iter().map(|message| message.0).collect()),
        }
    }
}

#[derive(Serialize, ToSchema)]
pub(super) struct Published {
    /// The offset of the message, or of the first one
    offset: u64,
    partition: u32,
    position: Position,
    level: Level,
    /// The id was used before, so nothing was stored. The offset is that of the earlier publish
    duplicate: bool,
    /// How many messages were published together
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    count: Option<usize>,
    /// Only if each message had an id: one for each. `duplicate` is true if all were, and the other fields tell of
    /// the first message
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    results: Vec<PublishedMessage>,
}

#[derive(Serialize, ToSchema)]
struct PublishedMessage {
    position: Position,
    /// Its id was used before, so it was not stored again. The position is that of the earlier message
    duplicate: bool,
}

/// A JSON number can't hold every number of a producer, so an id is always a string.
pub(super) fn id<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    match String::deserialize(deserializer)? {
        text if text.is_empty() => Err(de::Error::custom("must not be empty; leave it out to publish without an id")),
        text => Ok(Some(text)),
    }
}

/// Publish a message, several of which all are stored or none, or several that each have an id
#[utoipa::path(
    post,
    path = "/v1/topics/{topic}/messages",
    params(IdempotencyKey),
    request_body = inline(Publish)
)]
pub(super) async fn publish(call: Call) -> Result<Json<Published>, HttpError> {
    call.refuse_in_query(&["level", "strict", "id", "priority", "flow", "key", "delay_ms", "at_ms"])?;
    let EncodedPublish { level, count, requests, has_own_ids } = encode(&call)?;
    let refused = |index: usize, error: &Error| match has_own_ids {
        true => refusal_of_one(index, error),
        false => http_error(error, count.is_some()),
    };
    let receipts = call.actions().publish(level.0, requests, refused).await?;
    let results =
        receipts.iter().map(|it| PublishedMessage { position: Position(it.position), duplicate: it.duplicate });
    let receipt = &receipts[0];
    Ok(Json::new(&Published {
        offset: receipt.position.offset,
        partition: receipt.position.partition,
        position: Position(receipt.position),
        level: Level(receipt.level),
        duplicate: receipts.iter().all(|receipt| receipt.duplicate),
        count,
        results: if has_own_ids { results.collect() } else { Vec::new() },
    }))
}

struct EncodedPublish {
    level: Level,
    /// The number of messages, if they came as a list.
    count: Option<usize>,
    /// One for all messages, or with `has_own_ids` one for each.
    requests: Vec<Vec<u8>>,
    has_own_ids: bool,
}

/// Parsed messages can take twenty times their text. This never waits, so only one request has them at a time (P13).
fn encode(call: &Call) -> Result<EncodedPublish, HttpError> {
    let Object::<ToPublish>(mut request) = body::parse_with_messages(&call.request.body)?;
    let (level, id, priority) = (request.level, request.id.take(), request.priority);
    let (flow, is_batch) = (request.flow.take(), request.messages.is_some());
    let flow = flow.as_ref().map(|flow| flow.0.as_str());
    let messages = request.into_messages()?;
    let path = |index| if is_batch { format!("messages[{index}].") } else { String::new() };
    let nulls = Vec::from_iter(messages.iter().map(|message| message.nulls.for_client()));
    let mut jobs = Vec::with_capacity(messages.len());
    for (index, message) in messages.iter().enumerate() {
        jobs.push(Publication { nulls: &nulls[index], priority: priority.0, flow, ..message.job(|| path(index))? });
    }
    let has_own_ids = jobs.iter().any(|job| job.id.is_some());
    let mut requests = vec![Vec::new(); if has_own_ids { jobs.len() } else { 1 }];
    if has_own_ids {
        if id.is_some() || jobs.iter().any(|job| job.id.is_none()) {
            return Err(HttpError::invalid("id", "give an id to each message, or one to all of them, beside the list"));
        }
        for (request, job) in requests.iter_mut().zip(&jobs) {
            encode_publish(request, call.topic(), level.0, job)?;
        }
    } else if is_batch {
        encode_batch(&mut requests[0], call.topic(), level.0, call.id(id.as_deref()), &jobs)?;
    } else {
        encode_publish(
            &mut requests[0],
            call.topic(),
            level.0,
            &Publication { id: call.id(id.as_deref()), ..jobs[0] },
        )?;
    }
    Ok(EncodedPublish { level, count: is_batch.then_some(messages.len()), requests, has_own_ids })
}

/// For one of several messages that each have an id.
fn refusal_of_one(index: usize, error: &Error) -> HttpError {
    let refused = HttpError::of(error);
    if refused.status == StatusCode::NOT_FOUND {
        return refused;
    }
    let field = format!("messages[{index}]");
    let message = format!(
        "others of the list may be stored, and their ids keep them from being stored twice; of {field} alone: {}",
        refused.message
    );
    HttpError { field: Some(field), message, ..refused }
}

/// Finds the field that the broker has refused.
fn http_error(error: &Error, is_batch: bool) -> HttpError {
    let refused = HttpError::of(error);
    match refused.cause {
        Some(Cause::BadHeader | Cause::BadNulls) if is_batch => refused.in_field("messages"),
        Some(Cause::BadHeader) => refused.in_field("headers"),
        Some(Cause::BadNulls) => refused.in_field("nulls"),
        _ if error.is(Code::Empty) => refused.in_field("messages"),
        _ => refused,
    }
}
