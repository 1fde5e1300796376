//! Failed jobs: lists them, counts them, and retries or discards them, each for its own work queue alone.
//!
//! One request works for a limited time, and says in `next` where the next one continues. Null: there are no more. Offsets are
//! those of the topic of dead letters.

use super::answer::{Asked, Done, Refusal};
use super::messages::{self, FOUND_MAX, SEARCHING};
use super::{Gateway, body};
use plimsoll_client::{Batch, Client, Delivered, Error, Failed, Message};
use plimsoll_core::engine::effect::FieldValue;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Instant;

/// So many offsets fit into the line of a request, however small the broker's limits are.
const AT_ONCE: u64 = 100;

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
    /// A part of the value or of the error.
    text: Option<String>,
    #[serde(default)]
    from: u64,
    /// Only those below this offset. So a job that fails after the person has seen the number is left alone.
    end: Option<u64>,
    /// The length of a list.
    max: Option<usize>,
}

impl Chosen {
    fn connect(&self, gateway: &Gateway, asked: &Asked) -> Result<Client, Refusal> {
        match self.own_log {
            true => gateway.access.connect_to_topics(&asked.caller),
            false => gateway.access.connect(&asked.caller),
        }
    }

    fn read<'a>(&self, client: &'a mut Client, from: u64, max: u64) -> Result<Batch<'a>, Error> {
        match self.own_log {
            true => client.failed_in_own_log(Some(&self.topic), &self.which(), from, max, false),
            false => client.failed(Some(&self.topic), &self.which(), from, max),
        }
    }

    fn which(&self) -> Failed<'_> {
        let Chosen { queue, key, text, .. } = self;
        Failed {
            queue: queue.as_deref(),
            key: key.as_deref().map(str::as_bytes),
            text: text.as_deref().map(str::as_bytes),
        }
    }

    fn letters<'a>(&self, batch: &'a Batch<'_>) -> impl Iterator<Item = Message<'a>> {
        let end = self.end.unwrap_or(u64::MAX);
        batch.iter().filter_map(move |delivered| match delivered {
            Delivered::Message(letter) if letter.offset < end => Some(letter),
            _ => None,
        })
    }

    /// Calls `work` with some offsets at a time. Returns the sum of its results, and where to continue.
    fn in_parts(
        &self,
        client: &mut Client,
        mut work: impl FnMut(&mut Client, &[u64]) -> Result<u64, Error>,
    ) -> Result<(u64, Option<u64>), Error> {
        let (begun, mut from, mut sum) = (Instant::now(), self.from, 0);
        while self.end.is_none_or(|end| from < end) {
            if begun.elapsed() > SEARCHING {
                return Ok((sum, Some(from)));
            }
            let batch = self.read(client, from, AT_ONCE)?;
            let offsets: Vec<u64> = self.letters(&batch).map(|letter| letter.offset).collect();
            let Some(last) = offsets.last() else { break };
            sum += work(client, &offsets)?;
            from = last + 1;
        }
        Ok((sum, None))
    }
}

/// `/api/failed`.
pub(super) fn list(gateway: &Gateway, asked: &Asked) -> Result<Value, Refusal> {
    let chosen: Chosen = body::parse(&asked.body)?;
    let max = chosen.max.unwrap_or(FOUND_MAX).clamp(1, FOUND_MAX) as u64;
    let mut client = chosen.connect(gateway, asked)?;
    let batch = chosen.read(&mut client, chosen.from, max)?;
    let letters: Vec<Value> = chosen.letters(&batch).map(|letter| messages::shown(&letter, false)).collect();
    let next = chosen.letters(&batch).last().map(|letter| letter.offset + 1);
    Ok(json!({ "messages": letters, "next": next }))
}

/// `/api/count-failed`. `end` is the offset behind the last one that was counted.
pub(super) fn count(gateway: &Gateway, asked: &Asked) -> Result<Value, Refusal> {
    let chosen: Chosen = body::parse(&asked.body)?;
    let mut end = chosen.from;
    let (count, next) = chosen.in_parts(&mut chosen.connect(gateway, asked)?, |_, offsets| {
        end = offsets.last().map_or(end, |last| last + 1);
        Ok(offsets.len() as u64)
    })?;
    Ok(json!({ "count": count, "end": end, "next": next }))
}

/// `/api/retry-failed`.
pub(super) fn retry(gateway: &Gateway, asked: &Asked) -> Result<Done, Refusal> {
    settle(gateway, asked, Client::retry_in_own_log)
}

/// `/api/discard-failed`.
pub(super) fn discard(gateway: &Gateway, asked: &Asked) -> Result<Done, Refusal> {
    settle(gateway, asked, Client::discard_in_own_log)
}

fn settle(
    gateway: &Gateway,
    asked: &Asked,
    deed: impl Fn(&mut Client, Option<&str>, &Failed<'_>, &[u64]) -> Result<u64, Error>,
) -> Result<Done, Refusal> {
    let chosen: Chosen = body::parse(&asked.body)?;
    if chosen.end.is_none() {
        return Err(Refusal::invalid("end", "is missing; /api/count-failed tells it"));
    }
    let (done, next) = chosen.in_parts(&mut chosen.connect(gateway, asked)?, |client, offsets| {
        deed(client, Some(&chosen.topic), &Failed { key: None, text: None, ..chosen.which() }, offsets)
    })?;
    let mut told = vec![("topic", FieldValue::Text(chosen.topic))];
    told.extend(chosen.queue.map(|queue| ("queue", FieldValue::Text(queue))));
    told.push(("jobs", FieldValue::Number(done)));
    Ok(Done { answer: json!({ "count": done, "next": next }), told })
}
