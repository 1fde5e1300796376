//! Reads the topic of an import, between the publishes and on the same connection. So both go to the same broker.
//!
//! If there is only one log, its positions have partition 0 here, even if it is another partition of its topic.

use super::super::failure::Failure;
use super::super::record::Content;
use super::ids::Id;
use crate::single_log;
use indicatif::ProgressBar;
use plimsoll_client::{Batch, Client, Delivered, Level, Message, Position, Publisher, TopicStatus};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::ops::Range;
use std::thread;
use std::time::{Duration, Instant};

/// How many messages are asked for at once, in a search and for comparisons. The broker limits the bytes of a reply, so fewer may come.
const MESSAGES_A_SEARCH: u64 = 100_000;
const MESSAGES_A_PAGE: u64 = 1000;
/// The most messages whose digests are kept.
const CACHED_MAX: usize = 100_000;
/// The pause before the broker is asked again how safe its messages are.
const PAUSE: Duration = Duration::from_millis(20);
/// How long the import waits for copies.
const COPIES_PATIENCE_MS: u64 = 10_000;

/// What is compared of a message in the topic.
#[derive(Clone, Copy)]
pub(super) struct Digest {
    pub(super) time_ms: Option<i64>,
    pub(super) sent_ms: Option<i64>,
    pub(super) has_id: bool,
    hash: u64,
}

pub(crate) struct Reader {
    pub(crate) publisher: Publisher,
    logs: Vec<Log>,
    bar: ProgressBar,
    hasher: RandomState,
    /// `None`: removed.
    cache: BTreeMap<Position, Option<Digest>>,
}

struct Log {
    name: String,
    /// The offset after the last message that is known to be durable.
    durable: u64,
}

impl Reader {
    pub(crate) fn new(publisher: Publisher, logs: &[TopicStatus], bar: ProgressBar) -> Reader {
        let logs = logs.iter().map(|log| Log { name: log.topic.clone(), durable: log.durable }).collect();
        Reader { publisher, logs, bar, hasher: RandomState::new(), cache: BTreeMap::new() }
    }

    /// The message at this position, if it has this content.
    pub(super) fn with_content(&mut self, content: &Content, position: Position) -> Result<Option<Digest>, Failure> {
        Ok(self.digest(position)?.filter(|found| found.hash == self.hasher.hash_one(content)))
    }

    pub(super) fn is_removed(&mut self, position: Position) -> Result<bool, Failure> {
        Ok(self.digest(position)?.is_none())
    }

    /// The first message that was accepted at this time or later. Without a time, the first of all.
    pub(super) fn offset_at(&mut self, partition: u32, time_ms: Option<i64>) -> Result<u64, Failure> {
        let Some(time_ms) = time_ms else { return Ok(0) };
        let name = self.name(partition)?;
        Ok(single_log::find_time(self.publisher.settled_client()?, &name, time_ms)?)
    }

    /// Calls `found` with the id and the position of each message that has an id.
    pub(crate) fn search(
        &mut self,
        partition: u32,
        range: Range<u64>,
        mut found: impl FnMut(Id, Position),
    ) -> Result<(), Failure> {
        self.visit(partition, range, |message| {
            if let Some(id) = message.id() {
                found(id, Position::new(partition, message.offset));
            }
        })
    }

    /// Calls `found` with each message.
    pub(super) fn visit(
        &mut self,
        partition: u32,
        mut range: Range<u64>,
        mut found: impl FnMut(&Message<'_>),
    ) -> Result<(), Failure> {
        while !range.is_empty() {
            let left = range.end - range.start;
            self.bar.set_message(format!("searching the topic, {left} messages left"));
            let before = range.start;
            for delivered in self.read(partition, range.start, left.min(MESSAGES_A_SEARCH))?.iter() {
                range.start = match delivered {
                    Delivered::Message(message) => {
                        if message.offset < range.end {
                            found(&message);
                        }
                        message.offset + 1
                    }
                    Delivered::Gap { next, .. } => next,
                };
            }
            if range.start == before {
                range.start = self.logs[partition as usize].durable;
            }
        }
        self.bar.set_message("");
        Ok(())
    }

    /// Fails unless the copies get every message below this offset.
    pub(super) fn wait_for_copies(&mut self, partition: u32, end: u64) -> Result<(), Failure> {
        let name = self.name(partition)?;
        let deadline = Instant::now() + Duration::from_millis(COPIES_PATIENCE_MS);
        loop {
            match self.publisher.settled_client()?.status(&name)?.replicated {
                replicated if replicated.unwrap_or(0) >= end => return Ok(()),
                Some(_) if Instant::now() < deadline => self.pause("waiting for the copies"),
                _ => {
                    let message =
                        "the messages are not REPLICATED, because the broker has too few copies; keep their source";
                    return Err(Failure::Refused(message.into()));
                }
            }
        }
    }

    fn digest(&mut self, position: Position) -> Result<Option<Digest>, Failure> {
        if !self.cache.contains_key(&position) {
            let Position { partition, offset, .. } = position;
            // The lines alternate between the partitions, so a page of each must fit into the cache.
            let share = (CACHED_MAX / 2 / self.logs.len()) as u64;
            let (hasher, mut page) = (self.hasher.clone(), Vec::new());
            for delivered in self.read(partition, offset, MESSAGES_A_PAGE.min(share))?.iter() {
                match delivered {
                    Delivered::Message(message) => {
                        let (time_ms, sent_ms, has_id) = (message.time_ms(), message.sent_ms(), message.id().is_some());
                        let hash = hasher.hash_one(Content::received(&message));
                        page.push((message.offset, Some(Digest { time_ms, sent_ms, has_id, hash })));
                    }
                    Delivered::Gap { first, next } => {
                        page.extend((first.max(offset)..next.min(offset + share)).map(|removed| (removed, None)));
                    }
                }
            }
            if self.cache.len() + page.len() > CACHED_MAX {
                self.cache.clear();
            }
            self.cache.extend(page.into_iter().map(|(offset, digest)| (Position::new(partition, offset), digest)));
        }
        Ok(self.cache.get(&position).copied().flatten())
    }

    /// Reads from an offset that is in use. To miss a message would store it twice, so the reply is empty only if the
    /// rest of the durable log has nothing but markers and aborted records.
    fn read(&mut self, partition: u32, offset: u64, max: u64) -> Result<Batch<'_>, Failure> {
        let (name, index) = (self.name(partition)?, partition as usize);
        // The end of an interrupted import may not be durable yet, and only durable messages can be read.
        while self.logs[index].durable <= offset {
            let client = self.publisher.settled_client()?;
            client.force(Level::Durable)?;
            self.logs[index].durable = client.status(&name)?.durable;
            if self.logs[index].durable <= offset {
                self.pause("waiting until the topic is durable");
            }
        }
        let durable = self.logs[index].durable;
        let client = self.publisher.settled_client()?;
        let awaited = if client.read(&name, Position::bare(offset), 1, 0, false)?.is_empty() {
            awaited(client, &name, durable)?
        } else {
            None
        };
        let batch = client.read(&name, Position::bare(offset), max, awaited.map_or(0, |_| COPIES_PATIENCE_MS), true)?;
        if let Some(awaited) = awaited.filter(|_| batch.is_empty()) {
            return Err(Failure::Refused(format!(
                "offset {offset} of topic {name} can't be compared before {awaited}"
            )));
        }
        Ok(batch)
    }

    fn name(&self, partition: u32) -> Result<String, Failure> {
        let name = self.logs.get(partition as usize).map(|log| log.name.clone());
        name.ok_or_else(|| Failure::Refused("the topic got more partitions during the import".into()))
    }

    fn pause(&self, reason: &'static str) {
        self.bar.set_message(reason);
        thread::sleep(PAUSE);
    }
}

/// What has to happen before all messages below `end` can be read.
fn awaited(client: &mut Client, log: &str, end: u64) -> Result<Option<&'static str>, Failure> {
    // No message is so young, so this finds where the log ends for readers.
    if single_log::find_time(client, log, i64::MAX)? < end {
        return Ok(Some("an open transaction has ended (plimsoll transactions)"));
    }
    let lacks_copies = client.status(log)?.replicated.is_some_and(|replicated| replicated < end);
    Ok(lacks_copies.then_some("the copies have it (visible=replicated)"))
}
