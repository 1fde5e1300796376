//! Lists and searches the messages of all partitions of a topic, merged by time.
//!
//! One request reads for a limited time, and returns a cursor with an offset for each log. So the page can show how far
//! a search is, and can stop it.

use super::answer::{CompleteRequest, HttpError};
use super::messages::{self, FOUND_MAX, SEARCHING};
use super::search::Filter;
use super::{Gateway, body};
use crate::single_log;
use plimsoll_client::Position;
use plimsoll_client::{Client, Code, Delivered, Error, Partition};
use plimsoll_core::format::producers::id_of_text;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BinaryHeap, VecDeque};
use std::ops::Range;
use std::time::Instant;

/// How many messages a search reads ahead, in all logs together.
const READ_AHEAD: usize = 2000;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Search {
    topic: String,
    /// Only this partition.
    partition: Option<u32>,
    #[serde(default)]
    newest_first: bool,
    /// The `next` of the previous answer. A log that it does not name is finished.
    cursor: Option<BTreeMap<String, u64>>,
    /// The lowest offset to look at, in each partition.
    #[serde(default)]
    from: u64,
    /// Only messages that were accepted at this time or later, in milliseconds since 1970.
    time_ms: Option<i64>,
    key: Option<String>,
    /// A part of the value, the key or the headers.
    text: Option<String>,
    #[serde(default)]
    ignore_case: bool,
    /// Only messages that have this as their id or their key.
    job: Option<String>,
    max: Option<usize>,
}

/// `/api/browse`. `next` is null after the last message, and `left` counts the offsets that were not looked at yet.
pub(super) fn list(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let search: Search = body::parse(&request.body)?;
    let mut client = gateway.access.connect_to_logs(&request.caller)?;
    let max = search.max.unwrap_or(FOUND_MAX).clamp(1, FOUND_MAX);
    let mut partitions = client.partitions(&search.topic)?;
    partitions.retain(|partition| search.covers(partition));
    let is_filtered = search.key.is_some() || search.text.is_some() || search.job.is_some();
    let batch_size = if is_filtered { READ_AHEAD } else { max }.div_ceil(partitions.len().max(1)) as u64;

    let (mut readers, mut found) = (Vec::new(), Vec::new());
    for partition in partitions {
        match search.range(&mut client, &partition.name) {
            Ok(unread) => {
                readers.push(LogReader { search: &search, partition, batch_size, unread, ahead: VecDeque::new() });
            }
            // One partition that is not served must not hide the others.
            Err(error) if error.is(Code::Corrupt) => found.push(located(damaged(None, &error), &partition)),
            Err(error) => return Err(error.into()),
        }
    }
    found.extend(merge(&mut client, &mut readers, max)?);

    let (mut cursor, mut left) = (BTreeMap::new(), 0);
    for reader in &readers {
        let remaining = reader.remaining();
        if !remaining.is_empty() {
            cursor.insert(&reader.partition.name, if search.newest_first { remaining.end } else { remaining.start });
            left += remaining.end - remaining.start;
        }
    }
    Ok(json!({ "messages": found, "next": (left > 0).then_some(cursor), "left": left }))
}

/// Takes up to `max` messages that are searched for. Those of one log stay in the order of their offsets.
fn merge(client: &mut Client, readers: &mut [LogReader<'_>], max: usize) -> Result<Vec<Value>, Error> {
    let mut heads = BinaryHeap::new();
    for (index, reader) in readers.iter_mut().enumerate() {
        heads.extend(reader.next_priority(client)?.map(|priority| (priority, index)));
    }
    // The time counts from here, so that a request makes progress however many partitions there are.
    let (begun, mut found) = (Instant::now(), Vec::new());
    while found.len() < max && begun.elapsed() < SEARCHING {
        let Some((_, index)) = heads.pop() else { break };
        found.extend(readers[index].take(client)?);
        heads.extend(readers[index].next_priority(client)?.map(|priority| (priority, index)));
    }
    Ok(found)
}

impl Search {
    fn covers(&self, partition: &Partition) -> bool {
        self.partition.is_none_or(|index| index == partition.index)
            && self.cursor.as_ref().is_none_or(|cursor| cursor.contains_key(&partition.name))
    }

    /// The offsets of a log that are left to look at.
    fn range(&self, client: &mut Client, log: &str) -> Result<Range<u64>, Error> {
        let status = client.status(log)?;
        let mut range = status.start.max(self.from)..status.durable;
        if let Some(time_ms) = self.time_ms {
            range.start = range.start.max(single_log::find_time(client, log, time_ms)?);
        }
        match self.cursor.as_ref().and_then(|cursor| cursor.get(log)) {
            Some(&offset) if self.newest_first => range.end = range.end.min(offset),
            Some(&offset) => range.start = range.start.max(offset),
            None => {}
        }
        Ok(range)
    }
}

/// Goes through one log, forwards or backwards.
struct LogReader<'a> {
    search: &'a Search,
    partition: Partition,
    batch_size: u64,
    unread: Range<u64>,
    /// Read and not taken yet, in the order of the search.
    ahead: VecDeque<Entry>,
}

/// A message without its content, so that a thousand logs with large messages need little memory.
struct Entry {
    offset: u64,
    /// The log whose next entry has the highest priority comes first.
    priority: i64,
    is_match: bool,
}

impl LogReader<'_> {
    /// Reads ahead if necessary. `None`: the log is finished.
    fn next_priority(&mut self, client: &mut Client) -> Result<Option<i64>, Error> {
        let is_backwards = self.search.newest_first;
        // The broker reads only forwards. To go backwards, this reads a window that ends where the last one began. It
        // grows across gaps, and shrinks if one reply does not cover it, or to single out a damaged message.
        let mut window = self.batch_size;
        while self.ahead.is_empty() && !self.unread.is_empty() {
            window = window.min(self.unread.end - self.unread.start);
            let from = if is_backwards { self.unread.end - window } else { self.unread.start };
            let (entries, next) = match self.read(client, from, window.min(self.batch_size)) {
                Ok(read) => read,
                Err(error) if !error.is(Code::Corrupt) => return Err(error),
                Err(_) if window == 1 => (vec![Entry { offset: from, priority: i64::MAX, is_match: true }], from + 1),
                Err(_) => {
                    window /= 2;
                    continue;
                }
            };
            if !is_backwards {
                self.unread.start = next;
                self.ahead.extend(entries);
            } else if next < self.unread.end {
                window /= 2;
            } else {
                self.unread.end = from;
                self.ahead.extend(entries.into_iter().rev());
                window = window.saturating_mul(2);
            }
        }
        Ok(self.ahead.front().map(|entry| entry.priority))
    }

    /// The unread messages of one reply, and the offset after that reply, which is above `from`.
    fn read(&self, client: &mut Client, from: u64, max: u64) -> Result<(Vec<Entry>, u64), Error> {
        let Search { key, text, ignore_case, job, newest_first, .. } = self.search;
        let filter = Filter::new(key.as_deref(), text.as_deref(), *ignore_case);
        let job = job.as_ref().map(|name| (Filter::new(Some(name), None, false), id_of_text(name.as_bytes())));
        // The reply is empty if the rest of the log is not visible yet.
        let (mut entries, mut next) = (Vec::new(), self.unread.end);
        for delivered in client.read(&self.partition.name, Position::bare(from), max, 0, true)?.iter() {
            match delivered {
                Delivered::Gap { next: end, .. } => next = end,
                Delivered::Message(message) => {
                    next = message.offset + 1;
                    let time_ms = message.time_ms().unwrap_or(0);
                    entries.push(Entry {
                        offset: message.offset,
                        priority: if *newest_first { time_ms } else { time_ms.saturating_neg() },
                        is_match: filter.matches(&message)
                            && job.as_ref().is_none_or(|(key, id)| key.matches(&message) || message.id() == Some(*id)),
                    });
                }
            }
        }
        entries.retain(|entry| self.unread.contains(&entry.offset));
        Ok((entries, next))
    }

    /// Moves past the next message. Returns it if it is searched for and still there.
    fn take(&mut self, client: &mut Client) -> Result<Option<Value>, Error> {
        let Some(Entry { offset, is_match: true, .. }) = self.ahead.pop_front() else { return Ok(None) };
        let shown = match client.read(&self.partition.name, Position::bare(offset), 1, 0, true) {
            Ok(batch) => batch.iter().find_map(|delivered| match delivered {
                Delivered::Message(message) if message.offset == offset => Some(messages::shown(&message, false)),
                _ => None,
            }),
            Err(error) if error.is(Code::Corrupt) => Some(damaged(Some(offset), &error)),
            Err(error) => return Err(error),
        };
        Ok(shown.map(|shown| located(shown, &self.partition)))
    }

    /// The offsets that were not taken.
    fn remaining(&self) -> Range<u64> {
        match self.ahead.front() {
            Some(entry) if self.search.newest_first => self.unread.start..entry.offset + 1,
            Some(entry) => entry.offset..self.unread.end,
            None => self.unread.clone(),
        }
    }
}

/// The row for a message that can't be read, or without an offset for a whole log.
fn damaged(offset: Option<u64>, error: &Error) -> Value {
    json!({ "offset": offset, "time_ms": null, "headers": [], "damage": HttpError::of(error).message })
}

fn located(mut row: Value, partition: &Partition) -> Value {
    row["log"] = partition.name.as_str().into();
    row["partition"] = partition.index.into();
    row
}
