//! The dead letters of one work queue: list, retry, discard.

use super::actions::Settlement;
use super::call::Call;
use super::cursor::Cursor;
use super::deliver::MessageSource;
use super::fields::{Max, Offset, Whole, only_field};
use super::form::Messages;
use super::offsets::{check_takes_offsets, several_messages};
use super::openapi::{Json, reference, schema};
use super::position::Position;
use crate::http::answer::HttpError;
use crate::http::body::{self, Object};
use crate::json::Payload;
use crate::json::present;
use hyper::StatusCode;
use plimsoll_client::{self as client, Code, Failed, FailedPage};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeSet;
use utoipa::{IntoParams, ToSchema};

/// Each partition has its own dead letters, so an offset from the list could hit the letter of another job.
const USE_POSITIONS: &str = "name the jobs by positions instead of offsets";

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct List {
    /// The first offset to list, among the dead letters of a topic with one partition
    #[param(value_type = Offset, required = false)]
    offset: Option<u64>,
    /// Instead of an offset: list all partitions from here on
    #[param(value_type = Cursor, required = false)]
    cursor: Option<Cursor>,
    #[serde(default)]
    #[param(default = Max::default)]
    max: Max,
    /// Only those with this key
    #[param(nullable = false)]
    key: Option<String>,
    /// Only those with this text in the value or in the error
    #[param(nullable = false, min_length = 1)]
    text: Option<String>,
}

/// List the dead letters of a work queue that were neither retried nor discarded
#[utoipa::path(get, path = "/v1/topics/{topic}/queues/{queue}/failed", operation_id = "listFailed", params(List))]
pub(super) async fn list(call: Call) -> Result<Json<Messages<'static>>, HttpError> {
    let List { offset, cursor, max, key, text } = call.query_from(&["key", "text"])?;
    let (key, text) = (key.as_deref().map(str::as_bytes), text.as_deref().map(str::as_bytes));
    let which = Failed { key, text, ..Failed::of(call.group()) };
    let mut client = call.client().await?;
    if let Some(offset) = offset {
        check_takes_offsets(&mut client, call.topic(), "list it with ?cursor=start, and no offset").await?;
        let requested = MessageSource::Failed(which, offset);
        return Ok(call.gateway.memory.answer(&mut client, call.topic(), &requested, (max.0, 0)).await?.answer);
    }
    let cursor = cursor.unwrap_or_default();
    // This lists nothing, but refuses a wrong topic or queue even if there are no dead letters.
    client.failed(call.topic(), &which, FailedPage::new(body::INTEGER_MAX as u64, 1)).await?;
    let dead = format!("{}.dead", call.names[0]);
    let logs = match client.partitions(&dead).await {
        Err(error) if error.is(Code::NoTopic) => Vec::new(),
        logs => cursor.turns(&dead, logs?)?,
    };
    call.gateway.memory.page(&mut client, &logs, Some(&which), cursor, max.0).await
}

/// Which dead letters. A field that is `null` or empty by mistake must not choose more of them.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Choice {
    #[serde(default, deserialize_with = "present")]
    all: Option<bool>,
    #[serde(default, deserialize_with = "present")]
    offsets: Option<Vec<Whole>>,
    #[serde(default, deserialize_with = "present")]
    positions: Option<Vec<Position>>,
    #[serde(default, deserialize_with = "present")]
    id: Option<String>,
    /// As in a publish, so that the same JSON is the same key. But `null` is the text `null`.
    #[serde(default, deserialize_with = "present")]
    key: Option<Payload>,
    #[serde(default, deserialize_with = "present")]
    text: Option<String>,
}

schema!(Choice as "FailedChoice", {"oneOf": [
    only_field("all", json!({"const": true})),
    only_field("id", json!({"type": "string", "minLength": 1, "description": "The id of the job, as published"})),
    {
        "type": "object",
        "description": "Those that match every field",
        "properties": {
            "positions": {
                "type": "array", "minItems": 1, "items": reference::<Position>(),
                "description": "The names of the jobs. If one is not in the list of failed messages, the others are \
                                dealt with and the status is 409; without others it is 404",
            },
            "offsets": {
                "type": "array", "minItems": 1, "items": reference::<Offset>(),
                "description": "Instead of the positions, in a topic with one partition: those of the dead letters",
            },
            "key": reference::<Payload>(),
            "text": {"type": "string", "minLength": 1, "description": "A part of the value or of the error"},
        },
        "minProperties": 1,
        "not": {"required": ["positions", "offsets"]},
        "additionalProperties": false,
    },
]});

impl Choice {
    fn of(call: &Call) -> Result<Choice, HttpError> {
        call.refuse_in_query(&[
            "all",
            "offsets",
            "offset",
            "positions",
            "position",
            "cursor",
            "max",
            "id",
            "key",
            "text",
        ])?;
        let Object::<Choice>(choice) = body::parse(&call.request.body)?;
        let is_narrowed =
            choice.positions.is_some() || choice.offsets.is_some() || choice.key.is_some() || choice.text.is_some();
        let (field, reason) = match choice.all {
            None if choice.id.as_ref().is_some_and(|id| !id.is_empty()) && !is_narrowed => return Ok(choice),
            _ if choice.id.is_some() => ("id", "can't be empty, and must be the only field"),
            None if !is_narrowed => ("all", "say which: positions, offsets, id, key, text, or \"all\": true"),
            Some(all) if is_narrowed || !all => ("all", "must be true, and the only field"),
            _ if choice.text.as_deref() == Some("") => ("text", "can't be empty"),
            _ => return Ok(choice),
        };
        Err(HttpError::invalid(field, reason))
    }

    fn filter<'a>(&'a self, call: &'a Call) -> Failed<'a> {
        let (key, text) = (self.key.as_ref().map(|key| &key.0[..]), self.text.as_deref().map(str::as_bytes));
        Failed { key, text, ..Failed::of(call.group()) }
    }

    /// The letters that it names. `None` for a search.
    async fn named(&self, call: &Call) -> Result<Option<Vec<client::Position>>, HttpError> {
        if let Some(id) = &self.id {
            let jobs = call.client().await?.failed_jobs_with_id(call.topic(), Some(call.group()), id).await?;
            if jobs.is_empty() {
                return Err(HttpError::new(StatusCode::NOT_FOUND, "no failed job of this work queue has that id"));
            }
            return Ok(Some(jobs));
        }
        if self.offsets.is_none() && self.positions.is_none() {
            return Ok(None);
        }
        let offsets = self.offsets.as_ref().map(|offsets| Vec::from_iter(offsets.iter().map(|offset| offset.0)));
        let named = several_messages(call, call.topic(), offsets.as_deref(), self.positions.as_deref(), "").await?;
        if offsets.is_some() {
            check_takes_offsets(&mut *call.client().await?, call.topic(), USE_POSITIONS).await?;
        }
        Ok(Some(named))
    }
}

#[derive(Serialize, ToSchema)]
pub(super) struct Retried {
    /// How many
    retried: u64,
}

/// Give dead letters back to this work queue, and to no other
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/retry", request_body = Choice)]
pub(super) async fn retry(call: Call) -> Result<Json<Retried>, HttpError> {
    Ok(Json::new(&Retried { retried: settle(&call, Settlement::Retry, "retried").await? }))
}

#[derive(Serialize, ToSchema)]
pub(super) struct Discarded {
    /// How many
    discarded: u64,
}

/// Give up dead letters of this work queue
#[utoipa::path(post, path = "/v1/topics/{topic}/queues/{queue}/discard", request_body = Choice)]
pub(super) async fn discard(call: Call) -> Result<Json<Discarded>, HttpError> {
    Ok(Json::new(&Discarded { discarded: settle(&call, Settlement::Discard, "discarded").await? }))
}

/// Fails unless it deals with every letter that is named. A search may find nothing. `done` is the word for it in an
/// error.
async fn settle(call: &Call, settlement: Settlement, done: &str) -> Result<u64, HttpError> {
    let choice = Choice::of(call)?;
    let only = choice.named(call).await?;
    let mut client = call.client().await?;
    let count = settlement.apply(&mut client, call.topic(), &choice.filter(call), only.as_deref()).await?;
    let named = BTreeSet::from_iter(only.unwrap_or_default()).len() as u64;
    if count >= named {
        return Ok(count);
    }
    let status = if count == 0 { StatusCode::NOT_FOUND } else { StatusCode::CONFLICT };
    let field = if choice.offsets.is_some() { "offsets" } else { "positions" };
    let rest = "the rest is dealt with already, or is no such dead letter of this queue";
    let message = format!("{done} {count} of the {named} named: {rest}; take {field} from the list of failed messages");
    Err(HttpError::new(status, &message))
}
