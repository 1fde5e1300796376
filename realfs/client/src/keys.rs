//! The keys of a work queue: their backlogs, and their pauses.

use crate::client::requests;
use crate::position::Position;
use crate::queue::is;
use crate::wire::{Fields, Word, percent};

/// A key of a work queue with its due jobs, in all partitions.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KeyBacklog {
    /// `None`: the jobs without a key.
    pub key: Option<Vec<u8>>,
    /// Its jobs that are due, and that no consumer has.
    pub waiting: u64,
    /// Its jobs that consumers have.
    pub running: u64,
    /// Why no further job of it may begin now: `key-concurrency`, `key-rate` or `key-pause`.
    pub limited_by: Option<String>,
}

requests! {
    /// The keys with the most waiting jobs, the largest first, and at most 100. The queue must go by keys: it is fair,
    /// or has an order or a debounce.
    fn backlogs(topic: &str, queue: &str, max: u64) -> Vec<KeyBacklog> {
        list("BACKLOGS", Some(topic), &[Word::Name(queue), Word::Number(max)], "KEY ", key_backlog)
    }

    /// As `release`, but no other job of its key begins during the delay either. The queue must go by keys.
    fn release_and_pause_key(topic: &str, queue: &str, job: Position, delay_ms: u64) -> () {
        ask(
            "RELEASE",
            Some(topic),
            &[Word::Name(queue), Word::Position(job), Word::Number(delay_ms), Word::Text("pause-key")],
            "ABORTED ",
            is(job),
        )
    }
}

fn key_backlog(rest: &[u8]) -> Option<KeyBacklog> {
    let fields = Fields(rest);
    let key = match fields.get("key") {
        Some(encoded) => Some(percent::decode(encoded)?),
        None => None,
    };
    Some(KeyBacklog {
        key,
        waiting: fields.number("waiting")?,
        running: fields.number("running")?,
        limited_by: fields.text("limitedBy"),
    })
}
