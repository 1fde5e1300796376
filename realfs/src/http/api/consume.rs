//! Reading, groups and work queues.

use super::Call;
use super::deliver::Wanted;
use super::level::{Reached, durable, level};
use crate::http::answer::{Answer, Refusal};
use plimsoll_client::{Level, PendingState, SeekTo};
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::json;

/// How many messages an answer has if the request does not say it.
const MAX: u64 = 100;
/// The name of a consumer that gives none.
const CONSUMER: &str = "http";
const LEASE_MS: u64 = 60_000;

fn max() -> u64 {
    MAX
}

fn positive<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    match u64::deserialize(deserializer)? {
        0 => Err(de::Error::custom("must be at least 1")),
        number => Ok(number),
    }
}

fn consumer() -> String {
    CONSUMER.to_owned()
}

fn lease_ms() -> u64 {
    LEASE_MS
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Read {
    #[serde(default)]
    offset: u64,
    #[serde(default = "max", deserialize_with = "positive")]
    max: u64,
    #[serde(default)]
    wait_ms: u64,
}

pub(super) async fn read(call: Call) -> Result<Answer, Refusal> {
    let Read { offset, max, wait_ms } = call.query()?;
    let mut client = call.client().await?;
    call.gateway.room.answer(&mut client, call.topic(), &Wanted::From(offset), (max, wait_ms)).await
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fetch {
    #[serde(default = "consumer")]
    consumer: String,
    #[serde(default = "max", deserialize_with = "positive")]
    max: u64,
    #[serde(default)]
    wait_ms: u64,
    /// Acknowledges up to this offset first.
    ack: Option<u64>,
}

pub(super) async fn fetch(call: Call) -> Result<Answer, Refusal> {
    call.refuse_in_query(&["ack"])?;
    let Fetch { consumer, max, wait_ms, ack } = call.body()?;
    let mut client = call.consumer(&consumer).await?;
    if let Some(offset) = ack {
        client.ack(call.topic(), call.group(), offset).await?;
    }
    call.gateway.room.answer(&mut client, call.topic(), &Wanted::OfGroup(call.group()), (max, wait_ms)).await
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Ack {
    #[serde(default = "consumer")]
    consumer: String,
    offset: u64,
    #[serde(default = "durable", deserialize_with = "level")]
    level: Level,
    #[serde(default)]
    strict: bool,
}

#[derive(Serialize)]
struct Acked {
    committed: u64,
    #[serde(flatten)]
    reached: Reached,
}

pub(super) async fn ack(call: Call) -> Result<Answer, Refusal> {
    call.refuse_in_query(&["level", "strict"])?;
    let Ack { consumer, offset, level, strict } = call.body()?;
    let (committed, reached) =
        call.consumer(&consumer).await?.ack_at(call.topic(), call.group(), offset, level).await?;
    Ok(Answer::json(&Acked { committed, reached: Reached::check(level, reached, strict, "the acknowledgement")? }))
}

/// One of the first three.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Place {
    /// `"start"`
    Start,
    /// `"end"`
    End,
    /// `{"offset": 17}`
    Offset(u64),
    /// `{"time_ms": 1700000000000}`
    TimeMs(i64),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Seek {
    #[serde(default = "consumer")]
    consumer: String,
    to: Place,
}

pub(super) async fn seek(call: Call) -> Result<Answer, Refusal> {
    let Seek { consumer, to } = call.body()?;
    let to = match to {
        Place::Start => SeekTo::Start,
        Place::End => SeekTo::End,
        Place::Offset(offset) => SeekTo::Offset(offset),
        Place::TimeMs(time_ms) => SeekTo::TimeMs(time_ms),
    };
    let committed = call.consumer(&consumer).await?.seek(call.topic(), call.group(), to).await?;
    Ok(Answer::json(&json!({ "committed": committed })))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Reserve {
    #[serde(default = "consumer")]
    consumer: String,
    #[serde(default = "one", deserialize_with = "positive")]
    max: u64,
    #[serde(default)]
    wait_ms: u64,
    #[serde(default = "lease_ms", deserialize_with = "positive")]
    lease_ms: u64,
}

fn one() -> u64 {
    1
}

pub(super) async fn reserve(call: Call) -> Result<Answer, Refusal> {
    let Reserve { consumer, max, wait_ms, lease_ms } = call.body()?;
    let mut client = call.consumer(&consumer).await?;
    call.gateway.room.answer(&mut client, call.topic(), &Wanted::OfQueue(call.group(), lease_ms), (max, wait_ms)).await
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Confirm {
    #[serde(default = "consumer")]
    consumer: String,
    offsets: Vec<u64>,
    #[serde(default = "durable", deserialize_with = "level")]
    level: Level,
    #[serde(default)]
    strict: bool,
}

#[derive(Serialize)]
struct Confirmed {
    confirmed: Vec<u64>,
    #[serde(flatten)]
    reached: Reached,
}

pub(super) async fn confirm(call: Call) -> Result<Answer, Refusal> {
    call.refuse_in_query(&["level", "strict"])?;
    let Confirm { consumer, offsets, level, strict } = call.body()?;
    if offsets.is_empty() {
        return Err(Refusal::invalid("offsets", "needs at least one offset"));
    }
    let reached = call.consumer(&consumer).await?.confirm_at(call.topic(), call.group(), &offsets, level).await?;
    let reached = Reached::check(level, reached, strict, "the confirmation")?;
    Ok(Answer::json(&Confirmed { confirmed: offsets, reached }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Abort {
    #[serde(default = "consumer")]
    consumer: String,
    offset: u64,
    #[serde(default)]
    delay_ms: u64,
}

pub(super) async fn abort(call: Call) -> Result<Answer, Refusal> {
    let Abort { consumer, offset, delay_ms } = call.body()?;
    call.consumer(&consumer).await?.abort(call.topic(), call.group(), offset, delay_ms).await?;
    Ok(Answer::json(&json!({ "aborted": offset })))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Extend {
    #[serde(default = "consumer")]
    consumer: String,
    offset: u64,
    #[serde(default = "lease_ms", deserialize_with = "positive")]
    lease_ms: u64,
}

pub(super) async fn extend(call: Call) -> Result<Answer, Refusal> {
    let Extend { consumer, offset, lease_ms } = call.body()?;
    call.consumer(&consumer).await?.extend(call.topic(), call.group(), offset, lease_ms).await?;
    Ok(Answer::json(&json!({ "extended": offset, "lease_ms": lease_ms })))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Pending {
    #[serde(default)]
    offset: u64,
    #[serde(default = "max", deserialize_with = "positive")]
    max: u64,
}

pub(super) async fn pending(call: Call) -> Result<Answer, Refusal> {
    let Pending { offset, max } = call.query()?;
    let found = call.client().await?.pending(call.topic(), call.group(), offset, max).await?;
    let shown = found.iter().map(|message| {
        let (state, consumer, ms) = match &message.state {
            PendingState::Reserved { peer, left_ms, .. } => ("reserved", Some(peer), Some(*left_ms)),
            PendingState::Ready { due_ms: 0 } => ("ready", None, None),
            PendingState::Ready { due_ms } => ("delayed", None, Some(*due_ms)),
            PendingState::Dying => ("dying", None, None),
        };
        json!({"offset": message.offset, "deliveries": message.deliveries, "state": state, "consumer": consumer, "left_ms": ms})
    });
    Ok(Answer::json(&json!({ "pending": shown.collect::<Vec<_>>() })))
}
