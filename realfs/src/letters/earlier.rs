//! Finds the dead letters of an earlier topic of the same name. They must not become jobs of the new one.

use super::{Letter, Source};
use plimsoll_client::{Client, Code, Error, Failed};
use std::collections::BTreeMap;

/// What the broker has said so far.
pub(super) struct Earlier<'a> {
    source: &'a Source,
    /// For each name of a queue: the offset from which its open letters are of this topic.
    own_from: BTreeMap<String, u64>,
}

impl<'a> Earlier<'a> {
    pub(super) fn new(source: &'a Source) -> Earlier<'a> {
        Earlier { source, own_from: BTreeMap::new() }
    }

    /// Whether this letter, which nobody has dealt with, is one of them. If the broker does not say, that is an error.
    pub(super) fn has(&mut self, client: &mut Client, letter: &Letter) -> Result<bool, Error> {
        // Another program has published it.
        let Some(queue) = letter.noted("group") else { return Ok(false) };
        if !self.own_from.contains_key(&queue) {
            self.own_from.insert(queue.clone(), first_own(client, self.source, &queue)?);
        }
        Ok(letter.offset < self.own_from[&queue])
    }
}

/// The broker lists only a queue's own letters under its name, and these come after those of an earlier topic.
fn first_own(client: &mut Client, source: &Source, queue: &str) -> Result<u64, Error> {
    let end = client.status(&source.dead_log())?.durable;
    let first = match source.failed(client, &Failed::of(queue), 0, 1) {
        // The queue is deleted, so only the time shows which topic it belonged to.
        Err(error) if error.is(Code::NoGroup) => source.first_since_creation(client)?,
        letters => letters?.pop(),
    };
    Ok(first.map_or(end, |letter| letter.offset))
}
