//! A whole log as it is on the platter, with keys and headers.

use super::{Layer, StoredLog, messages_in, parse_toml};
use crate::disk::SimDisk;
use plimsoll_core::format::frame::{Frame, LogId, log_number};
use plimsoll_core::format::layout;
use plimsoll_core::format::message::Message;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::transaction::{Marker, TransactionKey};
use std::collections::{BTreeMap, BTreeSet};

/// What a message consists of. Simulated clients publish only text.
#[derive(Clone, PartialEq, Eq, Debug, Default, Hash)]
pub(crate) struct MessageContent {
    pub(crate) key: Option<String>,
    /// Empty for a tombstone.
    pub(crate) value: String,
    pub(crate) headers: Vec<(String, String)>,
}

impl MessageContent {
    fn of(message: &Message<'_>) -> MessageContent {
        let headers = message.headers().map(|(name, value)| (text(name), text(value))).collect();
        MessageContent { key: message.key.map(text), value: text(message.value), headers }
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }
}

pub(crate) fn text(bytes: &[u8]) -> String {
    // The lossy conversion is several times as slow, also for valid text.
    str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes).into_owned(), String::from)
}

/// A log that does not exist is empty.
#[derive(Clone, Default, PartialEq, Eq, Debug, Hash)]
pub(crate) struct LogImage {
    pub(crate) start: u64,
    pub(crate) end: u64,
    /// From `start` on, with the records of open and aborted transactions.
    pub(crate) messages: BTreeMap<u64, MessageContent>,
    /// For those whose frames name a transaction.
    pub(crate) endings: BTreeMap<u64, MarkerOutcome>,
    pub(crate) markers: BTreeSet<u64>,
}

/// What the next marker of a record's transaction says.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) enum MarkerOutcome {
    Committed,
    Aborted,
    Missing,
}

enum Item {
    Record(MessageContent, Option<TransactionKey>),
    Marker(Marker),
}

fn items_in(frame: &Frame<'_>) -> Vec<(u64, Item)> {
    match frame.marker() {
        Some(marker) => vec![(frame.offset, Item::Marker(marker))],
        None => messages_in(frame, |message| Item::Record(MessageContent::of(message), frame.transaction())),
    }
}

impl LogImage {
    pub(crate) fn read(folder: &str, disk: &SimDisk) -> LogImage {
        let mut log = StoredLog::new(Layer::Platter, folder);
        let start = log.start_in(Layer::Platter, disk).max(log.first(disk).unwrap_or(0));
        let (items, end) = log.read_all(disk, items_in);
        let mut image = LogImage { start, end, ..LogImage::default() };
        let mut ended = BTreeMap::new();
        for (offset, item) in items.into_iter().rev().filter(|(offset, _)| *offset >= start) {
            match item {
                Item::Marker(marker) => {
                    ended.insert(
                        marker.transaction,
                        if marker.commits { MarkerOutcome::Committed } else { MarkerOutcome::Aborted },
                    );
                    image.markers.insert(offset);
                }
                Item::Record(content, transaction) => {
                    if let Some(transaction) = transaction {
                        image
                            .endings
                            .insert(offset, ended.get(&transaction).copied().unwrap_or(MarkerOutcome::Missing));
                    }
                    image.messages.insert(offset, content);
                }
            }
        }
        image
    }

    /// In the log of Kafka's commits: the last offset that this group has committed in that log.
    pub(crate) fn commit(&self, group: &str, log: &LogId, topic: &str, index: usize) -> Option<i64> {
        let key = format!("{group} {topic} {index}");
        let last = self.messages.values().rfind(|message| message.key.as_ref() == Some(&key))?;
        let mut words = last.value.split(' ');
        let offset = words.next()?.parse().ok()?;
        (words.next()? == log_number(log).to_string()).then_some(offset)
    }
}

/// Whether the message at this offset has been stored. It may have been removed since.
pub(crate) fn has_offset(layer: Layer, folder: &str, id: LogId, offset: u64, disk: &SimDisk) -> bool {
    let mut log = StoredLog::new(layer, folder);
    let Some(newest) = log.bases(disk).into_iter().max() else { return false };
    (log.log_id, log.base, log.end) = (Some(id), Some(newest), newest);
    log.end(disk, offset + 1) > offset
}

/// The settings in the directory of a topic or a work queue.
pub(crate) fn settings(dir: &str, disk: &SimDisk) -> Option<TopicToml> {
    parse_toml(disk.forced_file(&layout::log_toml(dir), 0, 8192)?)
}

/// The number that one of Kafka's configs has in the directory of a topic.
pub(crate) fn kafka_config(dir: &str, name: &str, disk: &SimDisk) -> Option<i64> {
    let file = String::from_utf8(disk.forced_file(&layout::log_toml(dir), 0, 8192)?).ok()?;
    let key = format!("kafka_configs.{name:?} = ");
    file.lines().find_map(|line| line.strip_prefix(&key))?.trim_matches('"').parse().ok()
}
