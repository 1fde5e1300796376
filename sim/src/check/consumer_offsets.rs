//! Each record of `__consumer_offsets` is a commit that a client has sent (P5), for a group and a topic that its reader
//! may see (P14).

use crate::history::History;
use crate::history::call::Group;
use crate::history::register::Cell;
use crate::kafka::records::Record;
use crate::promise::{Check, broken};
use std::collections::BTreeMap;

/// The offset for each group, topic and partition.
pub(crate) type Commits = BTreeMap<(String, String, usize), i64>;

/// What the user `monitor` may observe.
const VISIBLE: (Group, &str) = (Group::Assigned, "orders");

/// The key of the record at the last offset, if that has no commit.
const PLACEHOLDER: &[u8] = b"\0\x02\0\x0d__placeholder";

/// Judges a record, and applies it to what its reader knows. `is_monitor`: the reader is that user. Otherwise it may
/// see everything.
pub(crate) fn take(history: &History, commits: &mut Commits, record: &Record, is_monitor: bool) -> Check {
    if record.key.as_deref() == Some(PLACEHOLDER) && record.value.is_none() {
        return Ok(());
    }
    let Some(Commit { group, topic, partition, offset }) = Commit::parse(record) else {
        return broken("P5", format!("__consumer_offsets has the malformed {record:?}"));
    };
    let name = format!("{group} in partition {partition} of {topic}");
    history.excuses.check("P14");
    if is_monitor && (group, topic) != (VISIBLE.0.name(), VISIBLE.1) {
        return broken("P14", format!("a monitor without the rights sees the commit of {name}"));
    }
    let place = (group.into(), topic.into(), partition);
    // The broker writes tombstones by itself too, for a deleted topic.
    let Some(offset) = offset else {
        commits.remove(&place);
        return Ok(());
    };
    commits.insert(place, offset);
    history.excuses.check("P5");
    let known = [Group::Members, Group::Assigned].into_iter().find(|known| known.name() == group);
    for log in &history.logs {
        if history.topics[log.topic].name == topic
            && log.index == partition
            && known.is_some_and(|known| log.cells.was_written_since(Cell::Committed(known), offset, 0))
        {
            return Ok(());
        }
    }
    broken("P5", format!("__consumer_offsets has the offset {offset} for {name}, which nobody has committed"))
}

/// Version 1 of Kafka's `OffsetCommitKey`, and version 3 of its `OffsetCommitValue`.
struct Commit<'a> {
    group: &'a str,
    topic: &'a str,
    partition: usize,
    /// `None` in a tombstone.
    offset: Option<i64>,
}

impl Commit<'_> {
    fn parse(record: &Record) -> Option<Commit<'_>> {
        let mut key = record.key.as_deref()?.strip_prefix(&[0, 1])?;
        let (group, topic) = (take_string(&mut key)?, take_string(&mut key)?);
        let partition = u32::from_be_bytes(key.try_into().ok()?) as usize;
        let Some(value) = &record.value else { return Some(Commit { group, topic, partition, offset: None }) };
        let (offset, rest) = value.strip_prefix(&[0, 3])?.split_first_chunk()?;
        // The leader epoch, the metadata and the time follow.
        let mut rest = rest.get(size_of::<i32>()..)?;
        take_string(&mut rest)?;
        let offset = Some(i64::from_be_bytes(*offset));
        (rest.len() == size_of::<i64>()).then_some(Commit { group, topic, partition, offset })
    }
}

fn take_string<'a>(rest: &mut &'a [u8]) -> Option<&'a str> {
    let length = u16::from_be_bytes(rest.split_off(..2)?.try_into().ok()?);
    str::from_utf8(rest.split_off(..usize::from(length))?).ok()
}
