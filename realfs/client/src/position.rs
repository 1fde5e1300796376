//! The name of a message within its topic.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

/// Where a message is in its topic, written `<partition>:<offset>`. It is the name of a job, also after the job has
/// failed. A topic with one partition has partition 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Position {
    /// The index of the partition.
    pub partition: u32,
    /// The offset in that partition.
    pub offset: u64,
    /// See [`Position::bare`].
    is_bare: bool,
}

impl Position {
    /// The position of this offset in this partition.
    pub const fn new(partition: u32, offset: u64) -> Position {
        Position { partition, offset, is_bare: false }
    }

    /// An offset in the log that has just the name which the request gives as its topic, such as `orders#2`. The
    /// broker refuses it for a topic with several partitions, so prefer the position of a message.
    ///
    /// A message of the log `<topic>.dead` has such a position. If the topic grows, `<topic>#0.dead` has index 0 too,
    /// and the text of a position can't tell the two apart.
    pub const fn bare(offset: u64) -> Position {
        Position { partition: 0, offset, is_bare: true }
    }

    /// Whether it is a [bare offset](Position::bare).
    pub const fn is_bare(self) -> bool {
        self.is_bare
    }

    /// Another offset in the same log.
    pub const fn with_offset(self, offset: u64) -> Position {
        Position { offset, ..self }
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}:{}", self.partition, self.offset))
    }
}

impl FromStr for Position {
    type Err = ParsePositionError;

    /// Refuses a bare offset, because every partition can have a message there.
    fn from_str(text: &str) -> Result<Position, ParsePositionError> {
        parse(text).ok_or_else(|| ParsePositionError { text: text.to_owned() })
    }
}

/// A text is not a [`Position`].
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{text:?} is not a position; write <partition>:<offset>, such as 2:17")]
#[non_exhaustive]
pub struct ParsePositionError {
    text: String,
}

fn parse(text: &str) -> Option<Position> {
    // The standard library accepts a sign, and the broker does not.
    if text.contains('+') {
        return None;
    }
    let (partition, offset) = text.split_once(':')?;
    Some(Position::new(partition.parse().ok()?, offset.parse().ok()?))
}

/// Groups positions for requests that take those of only one partition. The lowest partition comes first.
pub(crate) fn by_partition(positions: &[Position]) -> Vec<Vec<Position>> {
    let mut groups: BTreeMap<Position, Vec<Position>> = BTreeMap::new();
    for position in positions {
        groups.entry(position.with_offset(0)).or_default().push(*position);
    }
    groups.into_values().collect()
}
