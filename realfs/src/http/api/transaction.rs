//! Publishes, acknowledges and confirms, all or nothing (P21).

use super::call::Call;
use super::consume::only_job;
use super::due::{AtMs, DelayMs, due};
use super::fields::{Consumer, Name, Offset, Priority, TimeMs, Whole, nulls, only_field};
use super::level::{Level, Strict};
use super::offsets::{one_message, several_messages};
use super::openapi::{Json, reference, schema};
use super::position::Position;
use super::publish::{IdempotencyKey, id, job};
use crate::http::answer::HttpError;
use crate::http::body::{self, Object, optional_integer};
use crate::json::{Headers, Nulls, Payload, present};
use plimsoll_client::wire::Id;
use plimsoll_client::{self as client, Error};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use utoipa::{PartialSchema, ToSchema};

const PARTS_MAX: usize = 1000;

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Transaction {
    #[serde(default)]
    consumer: Consumer,
    #[serde(default)]
    #[schema(default = Level::default)]
    level: Level,
    #[serde(default, rename = "strict")]
    _strict: Strict,
    /// A text such as `order-17`, or two numbers, `<producer>:<sequence>`.
    /// A transaction with the same id is carried out only once. The topic of its first publish remembers the id
    #[serde(default, deserialize_with = "id")]
    #[schema(value_type = String, min_length = 1)]
    id: Option<String>,
    #[schema(min_items = 1, max_items = 1000)]
    parts: Vec<Part>,
}

/// The schema of [`Transaction`], with the rule that an id needs a publish.
struct ToCommit;

schema!(ToCommit as "Transaction", with_rule_for_id());

fn with_rule_for_id() -> Value {
    let mut schema = json!(Transaction::schema());
    let publish = only_field("publish", json!(reference::<PublishPart>()));
    schema["dependentSchemas"] = json!({"id": {"properties": {"parts": {"contains": publish}}}});
    schema
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Part {
    Publish(Object<PublishPart>),
    Confirm(Object<ConfirmPart>),
    Ack(Object<AckPart>),
}

schema!(Part as "Part", {"oneOf": [
    only_field("publish", json!(reference::<PublishPart>())),
    only_field("confirm", json!(reference::<ConfirmPart>())),
    only_field("ack", json!(reference::<AckPart>())),
]});

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PublishPart {
    topic: Name,
    value: Payload,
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
    #[serde(default)]
    priority: Priority,
    /// The flow to which the message is added as a job
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Name)]
    flow: Option<Name>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ConfirmPart {
    topic: Name,
    queue: Name,
    /// Reserved messages, of any partitions
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Vec<Position>, min_items = 1)]
    positions: Option<Vec<Position>>,
    /// Instead of the positions, in a topic with one partition
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Vec<Offset>, min_items = 1)]
    offsets: Option<Vec<Whole>>,
    /// The result of the only job, as for a confirmation outside a transaction
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Payload)]
    result: Option<Payload>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AckPart {
    topic: Name,
    group: Name,
    /// The last message of its partition that is done. It must not be acknowledged already
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Position)]
    position: Option<Position>,
    /// Instead of the position, in a topic with one partition
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Offset)]
    offset: Option<Whole>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Transacted {
    /// One for each part, in their order. Empty for a duplicate
    results: Vec<PartResult>,
    level: Level,
    /// The id was used before, so no part was done
    duplicate: bool,
}

#[derive(Serialize, ToSchema)]
#[serde(untagged)]
enum PartResult {
    /// Where the published message is
    Published { offset: u64, partition: u32, position: Position },
    /// How many messages were confirmed
    Confirmed { confirmed: u64 },
    /// All messages below this offset are acknowledged
    Acked { committed: u64 },
}

impl Part {
    async fn add_to(&self, call: &Call, transaction: &mut client::Transaction, index: usize) -> Result<(), HttpError> {
        match self {
            Part::Publish(Object(PublishPart {
                topic,
                value,
                key,
                headers,
                nulls,
                sent_ms,
                delay_ms,
                at_ms,
                priority,
                flow,
            })) => {
                let due = due(*delay_ms, *at_ms, || format!("parts[{index}].publish."))?;
                let job = job(value, key.as_ref(), headers, *sent_ms, due).priority(priority.0);
                let flow = flow.as_ref().map(|flow| flow.0.as_str());
                transaction.publish(&topic.0, &client::Publication { nulls: &nulls.for_client(), flow, ..job })
            }
            Part::Confirm(Object(ConfirmPart { topic, queue, positions, offsets, result })) => {
                let offsets = offsets.as_ref().map(|offsets| Vec::from_iter(offsets.iter().map(|offset| offset.0)));
                let path = format!("parts[{index}].confirm.");
                let jobs = several_messages(call, &topic.0, offsets.as_deref(), positions.as_deref(), &path).await?;
                match result {
                    Some(Payload(result)) => {
                        transaction.confirm_with_result(&topic.0, &queue.0, only_job(&jobs, &path)?, result)
                    }
                    None => transaction.confirm(&topic.0, &queue.0, &jobs),
                }
            }
            Part::Ack(Object(AckPart { topic, group, position, offset })) => {
                let (offset, path) = (offset.as_ref().map(|offset| offset.0), format!("parts[{index}].ack."));
                transaction.ack(&topic.0, &group.0, one_message(call, &topic.0, offset, *position, &path).await?)
            }
        };
        Ok(())
    }

    /// How many parts the broker gets for this one: a confirmation needs one for each partition.
    fn broker_parts(&self) -> usize {
        match self {
            Part::Confirm(Object(ConfirmPart { positions: Some(jobs), .. })) => {
                jobs.iter().map(|job| job.0.with_offset(0)).collect::<BTreeSet<_>>().len()
            }
            _ => 1,
        }
    }
}

/// Publish, acknowledge and confirm in several topics, all or nothing
#[utoipa::path(post, path = "/v1/transactions", params(IdempotencyKey), request_body = ToCommit)]
pub(super) async fn commit(call: Call) -> Result<Json<Transacted>, HttpError> {
    call.refuse_in_query(&["level", "strict", "id", "priority", "flow", "delay_ms", "at_ms"])?;
    let Object(Transaction { consumer, level, id, parts, .. }) = body::parse_with_messages(&call.request.body)?;
    // The client library would refuse them too, but until then they would take many times the memory of their text.
    if parts.len() > PARTS_MAX {
        let message = format!("a transaction has at most {PARTS_MAX} parts; nothing of it was done");
        return Err(HttpError::invalid("parts", &message));
    }
    let mut transaction = match call.id(id.as_deref()) {
        Some(Id::Numbers(numbers)) => client::Transaction::with_id(numbers),
        // Some clients send the header with every request. Without a publish no topic remembers it, and a repetition is refused anyway.
        Some(Id::Text(text)) if id.is_some() || parts.iter().any(|part| matches!(part, Part::Publish(_))) => {
            client::Transaction::with_id(text)
        }
        _ => client::Transaction::new(),
    };
    for (index, part) in parts.iter().enumerate() {
        part.add_to(&call, &mut transaction, index).await?;
    }
    let mut client = call.consumer(&consumer).await?;
    let client::Committed { level: reached, results, partitions, duplicate, .. } =
        client.commit(level.0, &transaction).await.map_err(|error| http_error(&error, &transaction, &parts))?;
    Ok(Json::new(&Transacted {
        results: if duplicate { Vec::new() } else { part_results(&parts, &results, &partitions) },
        level: Level(reached),
        duplicate,
    }))
}

/// `numbers` and `partitions` have an entry for each part that the broker got.
fn part_results(parts: &[Part], numbers: &[u64], partitions: &[u32]) -> Vec<PartResult> {
    let (mut results, mut first) = (Vec::new(), 0);
    for part in parts {
        let end = first + part.broker_parts();
        results.push(match part {
            Part::Publish(_) => {
                let (offset, partition) = (numbers[first], partitions[first]);
                PartResult::Published { offset, partition, position: Position::new(partition, offset) }
            }
            Part::Confirm(_) => PartResult::Confirmed { confirmed: numbers[first..end].iter().sum() },
            Part::Ack(_) => PartResult::Acked { committed: numbers[first] },
        });
        first = end;
    }
    results
}

/// Finds the part that the broker or the client library has refused.
fn http_error(error: &Error, transaction: &client::Transaction, parts: &[Part]) -> HttpError {
    let index = match error {
        Error::Broker(refused) => refused.part_index(),
        _ => transaction.wrong_part_index(),
    };
    let mut origins =
        parts.iter().enumerate().flat_map(|(index, part)| std::iter::repeat_n(index, part.broker_parts()));
    let index = index.and_then(|index| origins.nth(index));
    HttpError { field: index.map(|index| format!("parts[{index}]")), ..HttpError::of(error) }
}
