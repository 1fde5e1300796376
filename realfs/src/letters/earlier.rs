//! Finds the dead letters of an earlier topic of the same name. They must not become jobs of the new one.

use super::{Letter, failed};
use plimsoll_client::{Client, Error, Failed};
use plimsoll_core::format::layout;
use std::collections::BTreeMap;

/// What the broker has said so far.
pub(super) struct Earlier<'a> {
    topic: &'a str,
    /// For each name of a queue: the offset from which its open letters are its own. `None`: there is no such queue.
    own_from: BTreeMap<String, Option<u64>>,
    /// When the topic was created, once that was asked for. 0: the user may not see it.
    created_ms: Option<i64>,
}

impl<'a> Earlier<'a> {
    pub(super) fn new(topic: &'a str) -> Earlier<'a> {
        Earlier { topic, own_from: BTreeMap::new(), created_ms: None }
    }

    /// Whether this letter, which nobody has dealt with, is one of them.
    pub(super) fn has(&mut self, client: &mut Client, letter: &Letter) -> Result<bool, Error> {
        // Another program has published it.
        let Some(queue) = letter.noted("group") else { return Ok(false) };
        if !self.own_from.contains_key(&queue) {
            let from = unless_refused(first_own(client, self.topic, &queue))?;
            self.own_from.insert(queue.clone(), from);
        }
        if let Some(from) = self.own_from[&queue] {
            return Ok(letter.offset < from);
        }
        let created_ms = match self.created_ms {
            Some(created_ms) => created_ms,
            None => *self.created_ms.insert(created_ms(client, self.topic)?.unwrap_or(0)),
        };
        Ok(letter.time_ms.is_some_and(|time_ms| time_ms <= created_ms))
    }
}

/// The broker lists only a queue's own letters under its name, and these come after those of an earlier topic.
fn first_own(client: &mut Client, topic: &str, queue: &str) -> Result<u64, Error> {
    let end = client.status(Some(&layout::dead_letters(topic)))?.durable;
    Ok(failed(client, topic, &Failed::of(queue), 0, 1)?.first().map_or(end, |letter| letter.offset))
}

fn created_ms(client: &mut Client, topic: &str) -> Result<Option<i64>, Error> {
    for of in unless_refused(client.metrics())?.unwrap_or_default() {
        let value = |name: &str| of.fields.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str());
        if of.scope == "topic" && value("topic") == Some(topic) {
            let seconds = value("created_timestamp_seconds").and_then(|seconds| seconds.parse::<f64>().ok());
            return Ok(seconds.map(|seconds| (seconds * 1000.0).round() as i64));
        }
    }
    Ok(None)
}

fn unless_refused<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(Error::Broker(_)) => Ok(None),
        result => result.map(Some),
    }
}
