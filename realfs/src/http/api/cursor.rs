//! Where a reader without a group is in all logs of a topic. The client keeps it, as a text such as `2:17,0:5`.

use super::openapi::schema;
use super::position::OWN_DEAD_LETTERS;
use crate::http::answer::HttpError;
use hyper::StatusCode;
use plimsoll_client::Partition;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

/// The most partitions of a topic, and its unpartitioned dead letters.
const LOGS_MAX: usize = 1025;

/// The next offset of each log. The log that was read last comes last, so that the logs take turns. A log that is
/// missing, such as a new partition, is read from its start.
#[derive(Clone, Default)]
pub(super) struct Cursor(Vec<(LogId, u64)>);

schema!(Cursor as "Cursor", {
    "type": "string",
    "pattern": "^(start|([0-9]{1,4}|dead):[0-9]{1,19}(,([0-9]{1,4}|dead):[0-9]{1,19})*)$",
    "description": "Where to continue in all partitions: `start`, or the cursor of an earlier answer",
});

/// Unlike its name, this stays the same for a log when its topic grows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LogId {
    /// The log `shop.dead` itself. After `shop` has grown, it shares index 0 with `shop#0.dead`.
    OwnDeadLetters,
    Partition(u32),
}

impl LogId {
    pub(super) fn of(topic: &str, log: &Partition) -> LogId {
        if log.name == topic && topic.ends_with(".dead") { LogId::OwnDeadLetters } else { LogId::Partition(log.index) }
    }
}

/// A log, and where to read it.
#[derive(Clone)]
pub(super) struct LogCursor {
    pub(super) id: LogId,
    pub(super) name: String,
    pub(super) next: u64,
}

impl Cursor {
    pub(super) fn advance(&mut self, log: LogId, next: u64) {
        self.0.retain(|(id, _)| *id != log);
        self.0.push((log, next));
    }

    /// The logs of a topic, in the order of their turns.
    pub(super) fn turns(&self, topic: &str, logs: Vec<Partition>) -> Result<Vec<LogCursor>, HttpError> {
        let mut unread: BTreeMap<LogId, String> =
            logs.into_iter().map(|log| (LogId::of(topic, &log), log.name)).collect();
        let mut begun = Vec::new();
        for &(id, next) in &self.0 {
            let Some(name) = unread.remove(&id) else {
                let message =
                    format!("the cursor does not fit the partitions of {topic}; begin again with cursor=start");
                return Err(HttpError {
                    code: "OUT_OF_RANGE".into(),
                    ..HttpError::new(StatusCode::CONFLICT, &message)
                });
            };
            begun.push(LogCursor { id, name, next });
        }
        Ok(unread.into_iter().map(|(id, name)| LogCursor { id, name, next: 0 }).chain(begun).collect())
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("start");
        }
        let mut separator = "";
        for (id, next) in &self.0 {
            match id {
                LogId::OwnDeadLetters => write!(f, "{separator}{OWN_DEAD_LETTERS}:{next}")?,
                LogId::Partition(index) => write!(f, "{separator}{index}:{next}")?,
            }
            separator = ",";
        }
        Ok(())
    }
}

impl FromStr for Cursor {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Cursor, &'static str> {
        if text == "start" {
            return Ok(Cursor::default());
        }
        // Entries beyond the limit stay in the last one, which then is no number.
        let entries: Option<Vec<_>> = text.splitn(LOGS_MAX, ',').map(parse_entry).collect();
        entries.map(Cursor).ok_or("must be start, or the cursor of an earlier answer")
    }
}

fn parse_entry(text: &str) -> Option<(LogId, u64)> {
    let (id, next) = text.split_once(':')?;
    let id = if id == OWN_DEAD_LETTERS { LogId::OwnDeadLetters } else { LogId::Partition(id.parse().ok()?) };
    Some((id, next.parse().ok()?))
}

impl Serialize for Cursor {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Cursor {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Cursor, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}
