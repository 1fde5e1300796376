//! Failed jobs: lists them, counts them, and retries or discards them, each for its own work queue alone.
//!
//! One request works for a limited time, and says in `next` where the next one continues. Null: there are no more. Offsets are
//! those of the topic of dead letters.

use super::answer::{Done, HttpError};
use super::api::{Actions, PooledConnection, Settlement};
use super::messages::{self, FOUND_MAX, SEARCHING};
use super::page_call::PageCall;
use super::search::Filter;
use plimsoll_client::{AsyncClient, Batch, Delivered, Error, Failed, FailedPage, Message, Position};
use plimsoll_core::effect::FieldValue;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Instant;

/// So many offsets fit into the line of a request, however small the broker's limits are.
const AT_ONCE: u64 = 100;
const SEARCHED_AT_ONCE: u64 = 1000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Chosen {
    /// The topic or partition that the jobs come from.
    topic: String,
    /// Only the jobs that failed before the topic had several partitions.
    #[serde(default)]
    own_log: bool,
    queue: Option<String>,
    key: Option<String>,
    /// A part of the value, the key, the headers or the error.
    text: Option<String>,
    #[serde(default)]
    ignore_case: bool,
    #[serde(default)]
    from: u64,
    /// Only those below this offset. So a job that fails after the person has seen the number is left alone.
    end: Option<u64>,
    /// The length of a list.
    max: Option<usize>,
}

impl Chosen {
    /// Only a connection that knows partitions may name a topic that has several.
    async fn client(&self, actions: Actions<'_>) -> Result<PooledConnection, HttpError> {
        if self.own_log { actions.client().await } else { actions.log_client().await }
    }

    async fn read<'a>(&self, client: &'a mut AsyncClient, from: u64, max: u64) -> Result<Batch<'a>, Error> {
        let page = FailedPage { own_log: self.own_log, ..FailedPage::new(from, max) };
        client.failed(&self.topic, &self.which(), page).await
    }

    /// The broker's search for a text decodes nothing, so [`Chosen::filter`] does that search.
    fn which(&self) -> Failed<'_> {
        Failed { queue: self.queue.as_deref(), key: self.key.as_deref().map(str::as_bytes), text: None }
    }

    fn filter(&self) -> Result<Filter<'_>, HttpError> {
        if self.text.as_deref() == Some("") {
            return Err(HttpError::invalid("text", "is empty, and every letter has the empty text"));
        }
        Ok(Filter::new(None, self.text.as_deref(), self.ignore_case))
    }

    fn letters<'a>(&self, batch: &'a Batch<'_>) -> impl Iterator<Item = Message<'a>> {
        let end = self.end.unwrap_or(u64::MAX);
        batch.iter().filter_map(move |delivered| match delivered {
            Delivered::Message(letter) if letter.offset < end => Some(letter),
            _ => None,
        })
    }

    /// Goes through some letters at a time. Without a settlement it only counts them.
    async fn walk(&self, actions: Actions<'_>, settlement: Option<Settlement>) -> Result<Walked, HttpError> {
        // An empty range sends no request, but a wrong password must be refused.
        self.client(actions).await?;
        let (begun, mut count, mut from) = (Instant::now(), 0, self.from);
        while self.end.is_none_or(|end| from < end) {
            if begun.elapsed() > SEARCHING {
                return Ok(Walked { count, end: from, next: Some(from) });
            }
            let (offsets, Some(last)) = self.next_offsets(actions, from).await? else { break };
            from = last + 1;
            count += match settlement.filter(|_| !offsets.is_empty()) {
                None => offsets.len() as u64,
                Some(settlement) => {
                    let which = Failed { key: None, ..self.which() };
                    let only = Vec::from_iter(offsets.into_iter().map(Position::bare));
                    settlement.apply(&mut *self.client(actions).await?, &self.topic, &which, Some(&only)).await?
                }
            };
        }
        Ok(Walked { count, end: from, next: None })
    }

    /// The offsets of some chosen letters, and that of the last letter that was read.
    async fn next_offsets(&self, actions: Actions<'_>, from: u64) -> Result<(Vec<u64>, Option<u64>), HttpError> {
        let (mut client, filter) = (self.client(actions).await?, self.filter()?);
        let batch = self.read(&mut client, from, AT_ONCE).await?;
        let chosen = self.letters(&batch).filter(|letter| filter.matches_letter(letter)).map(|letter| letter.offset);
        Ok((chosen.collect(), self.letters(&batch).last().map(|letter| letter.offset)))
    }
}

struct Walked {
    count: u64,
    /// The offset after the last letter.
    end: u64,
    next: Option<u64>,
}

/// `/api/failed`.
pub(super) async fn list(call: PageCall) -> Result<Value, HttpError> {
    let chosen: Chosen = call.body()?;
    let (max, filter) = (chosen.max.unwrap_or(FOUND_MAX).clamp(1, FOUND_MAX), chosen.filter()?);
    let mut client = chosen.client(call.actions()).await?;
    let read_max = if chosen.text.is_some() { SEARCHED_AT_ONCE } else { max as u64 };
    let batch = chosen.read(&mut client, chosen.from, read_max).await?;
    let (mut letters, mut next) = (Vec::new(), None);
    for letter in chosen.letters(&batch) {
        next = Some(letter.offset + 1);
        letters.extend(filter.matches_letter(&letter).then(|| messages::shown(&letter, false)));
        if letters.len() == max {
            break;
        }
    }
    Ok(json!({ "messages": letters, "next": next }))
}

/// `/api/count-failed`. `end` is the offset after the last one that was counted.
pub(super) async fn count(call: PageCall) -> Result<Value, HttpError> {
    let chosen: Chosen = call.body()?;
    let Walked { count, end, next } = chosen.walk(call.actions(), None).await?;
    Ok(json!({ "count": count, "end": end, "next": next }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FailedJob {
    topic: String,
    queue: String,
    partition: u32,
    offset: u64,
}

/// `/api/retry-job` and `/api/discard-job`: for the page of one job, which knows its position and not its letter.
pub(super) async fn settle_job(call: PageCall, settlement: Settlement) -> Result<Done, HttpError> {
    let FailedJob { topic, queue, partition, offset } = call.body()?;
    let (mut client, only) = (call.actions().client().await?, [Position::new(partition, offset)]);
    let count = settlement.apply(&mut client, &topic, &Failed::of(&queue), Some(&only)).await?;
    let (topic, queue) = (FieldValue::Text(topic), FieldValue::Text(queue));
    let told = vec![("topic", topic), ("queue", queue), ("jobs", FieldValue::Number(count))];
    Ok(Done { answer: json!({ "count": count }), told })
}

/// `/api/retry-failed` and `/api/discard-failed`.
pub(super) async fn settle(call: PageCall, settlement: Settlement) -> Result<Done, HttpError> {
    let chosen: Chosen = call.body()?;
    if chosen.end.is_none() {
        return Err(HttpError::invalid("end", "is missing; /api/count-failed tells it"));
    }
    let Walked { count: done, next, .. } = chosen.walk(call.actions(), Some(settlement)).await?;
    let mut told = vec![("topic", FieldValue::Text(chosen.topic))];
    told.extend(chosen.queue.map(|queue| ("queue", FieldValue::Text(queue))));
    told.push(("jobs", FieldValue::Number(done)));
    Ok(Done { answer: json!({ "count": done, "next": next }), told })
}
