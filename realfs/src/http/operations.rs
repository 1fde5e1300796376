//! What the page's buttons do. Those that `/v1` has too are adapters over its actions.
//!
//! `pending`, `letters`, `redrive` and `discard` are there for programs. The page uses `jobs.rs` and `failed.rs` instead.

use super::answer::{CompleteRequest, Done, HttpError};
use super::page_call::PageCall;
use super::{Gateway, body, jobs};
use crate::letters::{self, Letter, LetterFilter, Tally};
use plimsoll_client::wire::encode_publish;
use plimsoll_client::{Client, Code, Error, Level, Nulls, Position, Publication, SeekTo};
use plimsoll_core::effect::FieldValue;
use serde::Deserialize;
use serde_json::{Value, json};

/// How many messages or letters are listed.
const LISTED_MAX: usize = 200;
/// How many letters are counted, and how many are moved by one request. The page asks again for the rest.
const LETTERS_MAX: u64 = 10_000;

fn text(text: impl Into<String>) -> FieldValue {
    FieldValue::Text(text.into())
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct InQueue {
    topic: String,
    queue: String,
    #[serde(default)]
    from: u64,
}

/// Who has the messages of a work queue, for how long, and how often they were delivered.
pub(super) fn pending(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let InQueue { topic, queue, from } = body::parse(&request.body)?;
    let pending = gateway.access.connect_to_logs(&request.caller)?.pending(&topic, &queue, from, LISTED_MAX as u64)?;
    Ok(json!({ "pending": pending.iter().map(jobs::shown).collect::<Vec<_>>() }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ToPublish {
    topic: String,
    value: String,
    key: Option<String>,
    /// Names and values.
    #[serde(default)]
    headers: Vec<(String, String)>,
    /// The value, which must be empty, is null.
    #[serde(default)]
    tombstone: bool,
}

/// Publishes a test message.
pub(super) async fn publish(call: PageCall) -> Result<Done, HttpError> {
    let ToPublish { topic, value, key, headers, tombstone } = call.body()?;
    let headers: Vec<_> = headers.into_iter().map(|(name, value)| (name.into_bytes(), value.into_bytes())).collect();
    let key = key.as_ref().map(String::as_bytes);
    let message = Publication { key, headers: &headers, ..Publication::new(value.as_bytes()) };
    let nulls = Nulls { value: tombstone, ..Nulls::default() };
    call.actions().sign_in().await?;
    let mut request = Vec::new();
    encode_publish(&mut request, &topic, Level::Default, &Publication { nulls: &nulls, ..message })?;
    let refused = |_, error: &Error| if error.is(Code::Halted) { HttpError::unknown() } else { HttpError::of(error) };
    let stored = call.actions().publish(Level::Default, vec![request], refused).await?.remove(0);
    let (partition, offset) = (stored.position.partition, stored.position.offset);
    Ok(Done {
        answer: json!({ "partition": partition, "offset": offset, "level": stored.level.as_str() }),
        told: vec![
            ("topic", text(topic)),
            ("offset", FieldValue::Number(offset)),
            ("partition", FieldValue::Number(partition.into())),
        ],
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ToFind {
    topic: String,
    time_ms: i64,
}

/// For each log of a topic, the offset of the first message that was accepted at this time or later.
pub(super) async fn find_time(call: PageCall) -> Result<Value, HttpError> {
    let ToFind { topic, time_ms } = call.body()?;
    let found = call.actions().find_time(&topic, time_ms).await?;
    let offsets: Vec<_> = found.into_iter().map(|(log, offset)| (log.name, offset)).collect();
    Ok(json!({ "offsets": offsets }))
}

/// Reads `start`, `end`, an offset, or `time=` and milliseconds since 1970.
pub(super) fn place(to: &str) -> Result<SeekTo, Error> {
    let place = match (to, to.strip_prefix("time=")) {
        ("start", _) => Some(SeekTo::Start),
        ("end", _) => Some(SeekTo::End),
        (_, Some(time)) => time.parse().ok().map(SeekTo::TimeMs),
        (offset, None) => offset.parse().ok().map(Position::bare).map(SeekTo::Position),
    };
    let message = || format!("{to:?} is not start, end, an offset, or time= and milliseconds since 1970");
    place.ok_or_else(|| Error::Request(message()))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ToSeek {
    topic: String,
    group: String,
    /// See [`place`].
    to: String,
}

/// Adds a work queue to the partitions that lack it.
pub(super) async fn extend_queue(call: PageCall) -> Result<Done, HttpError> {
    let ToSeek { topic, group, to } = call.body()?;
    call.actions().sign_in().await?;
    let partitions = call.actions().extend_queue(&topic, &group, place(&to)?).await?;
    Ok(Done {
        answer: json!({ "partitions": partitions }),
        told: vec![("topic", text(topic)), ("queue", text(group)), ("to", text(to))],
    })
}

/// Moves a group, in one partition or in all. `committed` is its offset in the first.
pub(super) async fn seek(call: PageCall) -> Result<Done, HttpError> {
    let ToSeek { topic, group, to } = call.body()?;
    call.actions().sign_in().await?;
    let positions = call.actions().client().await?.seek(&topic, &group, place(&to)?).await?;
    let offset = positions.first().map_or(0, |position| position.offset);
    Ok(Done {
        answer: json!({ "committed": offset }),
        told: vec![("topic", text(topic)), ("group", text(group)), ("committed", FieldValue::Number(offset))],
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ToSteal {
    topic: String,
    queue: String,
    offsets: Vec<u64>,
}

/// Takes messages from consumers that hang.
pub(super) fn steal(gateway: &Gateway, request: &CompleteRequest) -> Result<Done, HttpError> {
    let ToSteal { topic, queue, offsets } = body::parse(&request.body)?;
    let mut client = gateway.access.connect_to_logs(&request.caller)?;
    let mut taken = 0;
    for offset in offsets {
        match client.steal(&topic, &queue, Position::bare(offset)) {
            Ok(()) => taken += 1,
            // It was confirmed or given back meanwhile.
            Err(error) if error.is(Code::NotReserved) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(Done {
        answer: json!({ "taken": taken }),
        told: vec![("topic", text(topic)), ("queue", text(queue)), ("taken", FieldValue::Number(taken))],
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct InGroup {
    topic: String,
    group: String,
}

/// Deletes a group or a work queue in all partitions.
pub(super) async fn delete_group(call: PageCall) -> Result<Done, HttpError> {
    let InGroup { topic, group } = call.body()?;
    call.actions().client().await?.delete_group(&topic, &group).await?;
    Ok(Done { answer: json!({ "deleted": group }), told: vec![("topic", text(topic)), ("group", text(group))] })
}

/// Stops the delivery to a group or a work queue, or lets it go on.
pub(super) async fn pause(call: PageCall, pauses: bool) -> Result<Done, HttpError> {
    let InGroup { topic, group } = call.body()?;
    call.actions().set_paused(&topic, &group, pauses).await?;
    Ok(Done { answer: json!({ "paused": pauses }), told: vec![("topic", text(topic)), ("group", text(group))] })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Letters {
    /// The topic that the letters come from.
    topic: String,
    /// Only from this work queue.
    queue: Option<String>,
    key: Option<String>,
    text: Option<String>,
}

impl Letters {
    fn requested(&self) -> LetterFilter {
        let Letters { queue, key, text, .. } = self;
        LetterFilter { group: queue.clone(), key: key.clone(), text: text.clone(), max: Some(LETTERS_MAX) }
    }
}

/// Counts dead letters, and lists the first ones.
pub(super) fn letters(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let letters: Letters = body::parse(&request.body)?;
    let mut shown = Vec::new();
    let mut tally = Tally::default();
    let tell = |letter: &Letter| {
        if shown.len() < LISTED_MAX {
            let lossy = |bytes: &[u8]| String::from_utf8_lossy(&bytes[..bytes.len().min(200)]).into_owned();
            shown.push(json!({
                "queue": letter.noted("group"),
                "offset": letter.noted("offset"),
                "deliveries": letter.noted("deliveries"),
                "reason": letter.noted("reason"),
                "key": letter.key.as_deref().map(lossy),
                "value": lossy(&letter.value),
            }));
        }
        Ok::<_, Error>(())
    };
    letters::list(
        &mut gateway.access.connect(&request.caller)?,
        &letters.topic,
        &letters.requested(),
        &mut tally,
        tell,
    )?;
    Ok(json!({ "count": tally.done, "others": tally.passed_over, "letters": shown, "more": tally.done == LETTERS_MAX }))
}

/// Publishes dead letters to their topic again.
pub(super) fn redrive(gateway: &Gateway, request: &CompleteRequest) -> Result<Done, HttpError> {
    settle(gateway, request, |client, topic, requested, tally| {
        letters::redrive(client, topic, requested, tally, |_, _| Ok(()))
    })
}

/// Marks dead letters as done without publishing them.
pub(super) fn discard(gateway: &Gateway, request: &CompleteRequest) -> Result<Done, HttpError> {
    settle(gateway, request, letters::discard)
}

fn settle(
    gateway: &Gateway,
    request: &CompleteRequest,
    action: fn(&mut Client, &str, &LetterFilter, &mut Tally) -> Result<(), Error>,
) -> Result<Done, HttpError> {
    let letters: Letters = body::parse(&request.body)?;
    let mut tally = Tally::default();
    action(&mut gateway.access.connect(&request.caller)?, &letters.topic, &letters.requested(), &mut tally)?;
    Ok(Done {
        answer: json!({
            "done": tally.done,
            "refused": tally.refused,
            "paused": tally.paused_logs > 0,
            "more": tally.done == LETTERS_MAX,
        }),
        told: vec![
            ("topic", text(letters.topic)),
            ("letters", FieldValue::Number(tally.done)),
            ("kept", FieldValue::Number(tally.refused)),
        ],
    })
}
