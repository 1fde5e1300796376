//! An offset names one message (P2), and a message has one offset, however often it is sent (P16).

use crate::feature::Feature;
use crate::history::History;
use crate::history::call::{Moment, Queue};
use crate::history::log::LogEntry;
use crate::promise::{Broken, Check, broken};
use crate::stored::image::MessageContent;
use plimsoll_core::api::Level;
use std::ops::Range;

/// The header of a retry.
const QUEUE_HEADER: &str = "plimsoll-queue";

/// A reader has got this message, or it is on the platter.
pub(super) fn seen(
    history: &mut History,
    log: usize,
    offset: u64,
    content: &MessageContent,
) -> Result<LogEntry, Broken> {
    history.excuses.check("P2");
    let Some(message) = identify(history, log, content) else {
        return broken("P2", format!("nobody has published offset {offset} of {}: {content:?}", history.address(log)));
    };
    let retry_for = content.header(QUEUE_HEADER).and_then(Queue::named);
    if retry_for.is_some() {
        let entry = LogEntry { message, retry_for, level: Level::Durable, durable: Moment::MAX, is_promised: false };
        enter(history, log, offset, entry)?;
    } else {
        let batch = history.messages[message].batch;
        let Some(first) = offset.checked_sub((message - history.batches[batch].messages.start) as u64) else {
            return broken("P2", format!("batch {batch} lacks its first messages"));
        };
        placed(history, batch, first, Level::Durable)?;
    }
    Ok(history.logs[log].entries[&offset])
}

/// The message that was sent to this log with exactly this content.
pub(super) fn identify(history: &History, log: usize, content: &MessageContent) -> Option<usize> {
    let number = History::number_in(content)?;
    let message = history.messages.get(number)?;
    // The broker adds headers to dead letters and retries, and takes their schedule away.
    let is_copy = content.header(QUEUE_HEADER).or(content.header("dead-group")).is_some();
    let has_headers = message.content.headers.iter().all(|header| content.headers.contains(header));
    let is_same = message.content.key == content.key && message.content.value == content.value;
    (is_same && (has_headers || is_copy) && history.batches[message.batch].log == log).then_some(number)
}

/// A batch has reached this level, from this offset on.
pub(super) fn placed(history: &mut History, number: usize, offset: u64, level: Level) -> Check {
    let batch = history.batches[number].clone();
    if batch.attempts == 0 {
        return broken("P11", format!("batch {number} was refused, and is at offset {offset}"));
    }
    if batch.attempts > 1 || batch.follows.is_some() {
        history.excuses.check("P16");
    }
    if let Some(first) = batch.offset.filter(|first| *first != offset) {
        return broken("P16", format!("batch {number} is at offset {first} and at offset {offset}"));
    }
    if let Some(before) = batch.follows.map(|before| &history.batches[before])
        && (before.attempts == 0 || before.offset > Some(offset))
    {
        return broken("P16", format!("batch {number} has overtaken the one before it"));
    }
    history.batches[number].offset = Some(offset);
    for (at, message) in (offset..).zip(batch.messages) {
        let entry = LogEntry { message, retry_for: None, level, durable: Moment::MAX, is_promised: false };
        enter(history, batch.log, at, entry)?;
    }
    if history.logs[batch.log].index > 0 {
        history.acted(batch.log, Feature::Partitions);
    }
    Ok(())
}

/// A client was told that these messages have this level.
pub(super) fn told(history: &mut History, log: usize, offsets: Range<u64>, level: Level) {
    for (_, entry) in history.logs[log].entries.range_mut(offsets) {
        entry.level = entry.level.max(level);
        entry.is_promised |= level >= Level::Durable;
    }
}

fn enter(history: &mut History, log: usize, offset: u64, new: LogEntry) -> Check {
    let now = history.tick();
    let entry = history.logs[log].entries.entry(offset).or_insert(new);
    if (entry.message, entry.retry_for) != (new.message, new.retry_for) {
        let (old, new) = (entry.message, new.message);
        return broken("P2", format!("offset {offset} of {} had message {old}, and has {new}", history.address(log)));
    }
    entry.level = entry.level.max(new.level);
    if new.level >= Level::Durable {
        entry.durable = entry.durable.min(now);
    }
    Ok(())
}
