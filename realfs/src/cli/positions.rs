//! Positions such as `2:17`, in arguments and in summaries.

use super::failure::Failure;
use super::partitions::{Log, needs_positions};
use super::seek::seek_to;
use crate::single_log;
use plimsoll_client::{Position, SeekTo};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

/// A message as a user names it: by its position, or by its offset in a single log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct MessageName {
    pub(crate) partition: Option<u32>,
    pub(crate) offset: u64,
}

impl MessageName {
    /// The log that has this message, among those of its topic.
    pub(crate) fn log<'a>(self, topic: &str, logs: &'a [Log]) -> Result<&'a Log, Failure> {
        let found = match self.partition {
            // The dead letters from before a topic grew come first, and are named by bare offsets.
            Some(partition) => logs.iter().rfind(|log| log.partition == partition),
            None if needs_positions(topic, logs) => logs.iter().find(|log| log.name == topic),
            None => logs.first(),
        };
        found.ok_or_else(|| {
            Failure::Refused(match self.partition {
                Some(partition) => {
                    format!("topic {topic} has no partition {partition}; `plimsoll status --partitions` lists them")
                }
                None => format!(
                    "topic {topic} has several partitions, so offset {self} is ambiguous; write PARTITION:{self}"
                ),
            })
        })
    }

    /// `offset 17`, or `position 2:17`.
    pub(crate) fn describe(self) -> String {
        format!("{} {self}", if self.partition.is_some() { "position" } else { "offset" })
    }
}

impl From<Position> for MessageName {
    fn from(position: Position) -> MessageName {
        MessageName { partition: Some(position.partition), offset: position.offset }
    }
}

impl FromStr for MessageName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<MessageName, Self::Err> {
        if let Ok(offset) = text.parse() {
            return Ok(MessageName { partition: None, offset });
        }
        let advice = "write PARTITION:OFFSET, such as 2:17, or an offset; `plimsoll job` finds that of an id or a key";
        text.parse::<Position>().map(Into::into).map_err(|_| advice)
    }
}

impl fmt::Display for MessageName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.partition {
            Some(partition) => write!(f, "{partition}:{}", self.offset),
            None => write!(f, "{}", self.offset),
        }
    }
}

/// One message, or several that follow each other: `2:17-20`.
#[derive(Clone, Debug)]
pub(crate) struct MessageRange {
    partition: Option<u32>,
    offsets: RangeInclusive<u64>,
}

/// A longer range is more likely a typing mistake.
const RANGE_MESSAGES_MAX: u64 = 100_000;

impl MessageRange {
    pub(crate) fn names(&self) -> impl Iterator<Item = MessageName> {
        self.offsets.clone().map(|offset| MessageName { partition: self.partition, offset })
    }
}

impl FromStr for MessageRange {
    type Err = String;

    fn from_str(text: &str) -> Result<MessageRange, String> {
        let Some((first, last)) = text.split_once('-') else {
            let MessageName { partition, offset } = text.parse()?;
            return Ok(MessageRange { partition, offsets: offset..=offset });
        };
        let MessageName { partition, offset: first } = first.parse()?;
        match last.parse::<u64>() {
            Ok(last) if last >= first && last - first < RANGE_MESSAGES_MAX => {
                Ok(MessageRange { partition, offsets: first..=last })
            }
            _ => Err(format!("write a range such as 2:17-20, with 1 to {RANGE_MESSAGES_MAX} messages")),
        }
    }
}

/// The value of `--from` or `--to`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bound {
    partition: Option<u32>,
    pub(crate) place: SeekTo,
}

impl Bound {
    pub(crate) fn in_any_log(place: SeekTo) -> Bound {
        Bound { partition: None, place }
    }

    /// The message, if it names one.
    pub(crate) fn message(self) -> Option<MessageName> {
        let SeekTo::Position(Position { offset, .. }) = self.place else { return None };
        Some(MessageName { partition: self.partition, offset })
    }
}

impl FromStr for Bound {
    type Err = String;

    fn from_str(text: &str) -> Result<Bound, String> {
        match text.parse::<MessageName>() {
            Ok(name) => Ok(Bound { partition: name.partition, place: single_log::at_offset(name.offset) }),
            Err(_) => seek_to(text).map(|place| Bound { partition: None, place }),
        }
    }
}

/// The logs to read: all, or the one in which a bound names a message.
pub(crate) fn logs_between(topic: &str, logs: &[Log], from: Bound, to: Bound) -> Result<Vec<Log>, Failure> {
    let mut named = Vec::new();
    for message in [from, to].into_iter().filter_map(Bound::message) {
        named.push(message.log(topic, logs)?.clone());
    }
    named.dedup();
    match named.len() {
        0 => Ok(logs.to_vec()),
        1 => Ok(named),
        _ => Err(Failure::Usage("--from and --to are in different partitions; name one partition, or times".into())),
    }
}

/// The lowest and the highest offset of some messages, in each partition.
#[derive(Default, Debug)]
pub(crate) struct Ranges {
    by_partition: BTreeMap<u32, RangeInclusive<u64>>,
}

/// A summary for people names the ranges of at most this many partitions.
const RANGES_SHOWN_MAX: usize = 16;

impl Ranges {
    /// Adds `count` consecutive messages, which is at least 1.
    pub(crate) fn add(&mut self, first: Position, count: u64) {
        let last = first.offset + (count - 1);
        let range = self.by_partition.entry(first.partition).or_insert(first.offset..=last);
        *range = first.offset.min(*range.start())..=last.max(*range.end());
    }

    pub(crate) fn extend(&mut self, other: &Ranges) {
        for (partition, range) in &other.by_partition {
            self.add(Position::new(*partition, *range.start()), range.end() - range.start() + 1);
        }
    }

    pub(crate) fn partitions(&self) -> usize {
        self.by_partition.len()
    }

    /// The first and the last position, if all messages are in one partition.
    pub(crate) fn single(&self) -> Option<(Position, Position)> {
        let (partition, range) = self.by_partition.first_key_value().filter(|_| self.partitions() == 1)?;
        Some((Position::new(*partition, *range.start()), Position::new(*partition, *range.end())))
    }

    /// The same as offsets.
    pub(crate) fn offsets(&self) -> Option<(u64, u64)> {
        self.single().map(|(first, last)| (first.offset, last.offset))
    }

    pub(crate) fn json(&self) -> Value {
        let ranges = self.by_partition.iter();
        ranges
            .map(|(index, range)| json!({ "partition": index, "first": range.start(), "last": range.end() }))
            .collect()
    }

    /// `position 2:17`, or `positions 0:3 to 0:5, 2:17`. `None` if there are no messages.
    pub(crate) fn describe(&self) -> Option<String> {
        if self.partitions() > RANGES_SHOWN_MAX {
            return Some(format!("{} partitions", self.partitions()));
        }
        let mut parts = Vec::new();
        for (partition, range) in &self.by_partition {
            let [first, last] = [range.start(), range.end()].map(|offset| Position::new(*partition, *offset));
            parts.push(if first == last { first.to_string() } else { format!("{first} to {last}") });
        }
        let noun = if self.single().is_some_and(|(first, last)| first == last) { "position" } else { "positions" };
        (!parts.is_empty()).then(|| format!("{noun} {}", parts.join(", ")))
    }
}
