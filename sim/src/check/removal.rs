//! Each message that is gone had a reason to go, and stays away (P12, P20).
//!
//! Retention is judged by what consumers have got, and not by what the broker believes them to have committed.

use super::{isolation, ownership, queues};
use crate::clients::records_of;
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::feature::Feature;
use crate::history::call::{Group, Moment, Queue};
use crate::history::log::{CAPACITY_BYTES, LogEntry, RETAIN_BYTES, RETAIN_MS, RecordRule, Retention};
use crate::history::register::{Cell, NONE, YES};
use crate::history::{History, Message, SoleMember};
use crate::paths;
use crate::promise::{Check, broken};
use crate::stored::{Layer, StoredLog};
use std::ops::Range;

/// No message takes more bytes in a segment beside its value, and no compressed batch beside what was sent.
const OVERHEAD_BYTES_MAX: u64 = 120;
/// What a transaction adds to a batch, with its marker and the room that is kept for that.
const TRANSACTION_BYTES_MAX: u64 = 350;

/// A reader has passed these offsets without a message, or the platter lacks them.
pub(super) fn passed(history: &mut History, log: usize, offsets: Range<u64>, disk: &SimDisk) -> Check {
    let now = history.tick();
    for offset in offsets {
        if !history.logs[log].gone.contains_key(&offset) {
            may_be_gone(history, log, offset, disk)?;
            history.logs[log].gone.insert(offset, now);
            history.logs[log].was_gone.insert(offset);
        }
    }
    Ok(())
}

/// A reader has passed this offset with neither a message nor a gap. So it has a marker or an aborted record.
pub(super) fn skipped(history: &mut History, log: usize, offset: u64, disk: &SimDisk) -> Check {
    isolation::look_up(history, log, offset, disk)?;
    let Some(entry) = history.logs[log].entries.get(&offset).copied() else {
        return passed(history, log, offset..offset + 1, disk);
    };
    let name = history.address(log);
    let Some(number) = history.transaction_of(entry.message) else {
        return broken("P6", format!("a reader skips the message at offset {offset} of {name}"));
    };
    history.count("aborted records skipped");
    isolation::decide(history, number, false, format_args!("a reader skips offset {offset} of {name}"))
}

/// The log has this start.
pub(super) fn starts_at(history: &mut History, log: usize, start: u64, since: Moment, disk: &SimDisk) -> Check {
    let known = history.logs[log].start(since);
    if start < known {
        return broken("P12", format!("{} began at offset {known}, and begins at {start}", history.address(log)));
    }
    passed(history, log, known..start, disk)?;
    let now = history.tick();
    history.logs[log].starts.entry(start).or_insert(now);
    if start > history.logs[log].purged_below && history.plan_of(log).retention != Retention::Everything {
        history.acted(log, Feature::Retention);
    }
    Ok(())
}

pub(crate) fn may_be_gone(history: &mut History, log: usize, offset: u64, disk: &SimDisk) -> Check {
    let known = &history.logs[log];
    let is_trimmed = known.trims.values().any(|keep| offset + keep < history.end_max(log));
    let excuse = Excuse::DestroyedRecord.when(known.destroyed.contains(&offset));
    if !history.is_live(log) || !history.excuses.must_check("P12", excuse) {
        return Ok(());
    }
    if offset < known.purged_below || is_trimmed {
        return Ok(());
    }
    isolation::look_up(history, log, offset, disk)?;
    let (plan, known) = (history.plan_of(log), &history.logs[log]);
    let Some(entry) = known.entries.get(&offset).copied() else {
        // Nobody knows which message it was, or it is a marker.
        let removes = plan.compacts || !matches!(plan.retention, Retention::Everything | Retention::Reject);
        let excuse = Excuse::DestroyedRecord.when(history.has_transactions(log) && offset < known.damaged_below);
        if removes || known.markers.contains(&offset) || !history.excuses.must_check("P2", excuse) {
            return Ok(());
        }
        return broken("P2", format!("{} has a hole at offset {offset}", history.address(log)));
    };
    let protector = protector(history, log, offset, entry, disk);
    let is_replaced = plan.compacts && is_replaced(history, log, offset, entry);
    if is_replaced || (plan.compacts && is_tombstone(history, entry)) {
        if protector.is_some() {
            history.acted(log, Feature::Compaction);
            history.count(if is_replaced { "records compacted" } else { "tombstones removed" });
        }
        return Ok(());
    }
    let Some(why) = protector else { return Ok(()) };
    let name = history.address(log);
    match history.transaction_of(entry.message) {
        // Only an abort is left as a reason.
        Some(number) => {
            isolation::decide(history, number, false, format_args!("offset {offset} of {name} is gone though {why}"))
        }
        None => broken("P12", format!("offset {offset} of {name} is gone, but {why}")),
    }
}

/// A queue can skip a message that compaction has removed, even if a crash undoes that (P6).
pub(super) fn may_be_compacted(history: &History, log: usize, offset: u64) -> bool {
    let entry = history.logs[log].entries[&offset];
    history.plan_of(log).compacts && (is_replaced(history, log, offset, entry) || is_tombstone(history, entry))
}

/// Whether only packing can have removed this offset from the middle of its log.
pub(crate) fn is_packed(history: &History, log: usize, offset: u64) -> bool {
    let (plan, known) = (history.plan_of(log), &history.logs[log]);
    let is_compactable = |entry: &LogEntry| plan.compacts && compaction_key(history, *entry).is_some();
    let is_candidate =
        known.entries.get(&offset).is_some_and(|entry| !is_compactable(entry) && history.is_committed(entry.message));
    plan.retention == Retention::Unconsumed && is_candidate && !known.destroyed.contains(&offset)
}

/// A reader that began at `since` has got this message.
pub(super) fn may_be_there(history: &History, log: usize, offset: u64, since: Moment) -> Check {
    let known = &history.logs[log];
    if offset < known.start(since) {
        return broken("P12", format!("offset {offset} of {} was removed, and is back", history.address(log)));
    }
    let entry = known.entries[&offset];
    let key = compaction_key(history, entry);
    if !history.plan_of(log).compacts || key.is_none() || is_tombstone(history, entry) {
        return Ok(());
    }
    // A reader that builds a table must not end with a value that was deleted.
    let last = known.entries.range(offset..).rfind(|(_, later)| compaction_key(history, **later) == key);
    if let Some((at, last)) = last
        && is_tombstone(history, *last)
        && history.is_committed(entry.message)
        && history.is_committed(last.message)
        && known.gone.get(at).is_some_and(|gone| *gone < since)
        && !is_replaced(history, log, *at, *last)
        && history.excuses.must_check("P20", Excuse::DestroyedRecord.when(known.destroyed.contains(at)))
    {
        let name = history.address(log);
        return broken("P20", format!("offset {offset} of {name} is there, and its tombstone at {at} is gone"));
    }
    Ok(())
}

/// A primary has written to this file.
pub(crate) fn record_written_start(history: &mut History, path: &str, disk: &SimDisk) {
    let Some(folder) = paths::of_watermark(path).and_then(paths::topic) else { return };
    let Some(log) = history.live_logs().into_iter().find(|log| history.logs[*log].folder() == folder) else { return };
    let start = StoredLog::new(Layer::Cache, folder).start_in(Layer::Cache, disk);
    history.logs[log].written_start = history.logs[log].written_start.max(start);
}

/// Whether a primary has moved the start past this message, and retention allowed that.
pub(super) fn was_removed_by_retention(history: &History, log: usize, offset: u64, disk: &SimDisk) -> bool {
    let known = &history.logs[log];
    offset < known.written_start
        && known.entries.get(&offset).is_some_and(|entry| protector(history, log, offset, *entry, disk).is_none())
}

/// Why retention must keep a message.
fn protector(history: &History, log: usize, offset: u64, entry: LogEntry, disk: &SimDisk) -> Option<String> {
    let batch = &history.batches[history.messages[entry.message].batch];
    match history.plan_of(log).retention {
        Retention::Everything | Retention::Reject => Some("no policy removes it".into()),
        Retention::ByAge if history.forward_ms < batch.made_forward_ms + RETAIN_MS => Some("it is too young".into()),
        Retention::ByAge if history.plan_of(log).inherits_age => waiting_queue(history, log, offset, entry, disk),
        Retention::ByAge => None,
        Retention::ByBytes => {
            (bytes_max(history, log, offset + 1, disk) < RETAIN_BYTES).then(|| "too little is left".into())
        }
        Retention::DropOldest if history.has_total_capacity => None,
        Retention::DropOldest => (bytes_max(history, log, 0, disk) < CAPACITY_BYTES).then(|| "there is room".into()),
        Retention::Unconsumed => waiting_consumer(history, log, offset, entry, disk),
    }
}

/// Who has existed since before the message was published, and has not got it.
fn waiting_consumer(history: &History, log: usize, offset: u64, entry: LogEntry, disk: &SimDisk) -> Option<String> {
    let since = history.batches[history.messages[entry.message].batch].made;
    let (known, first) = (&history.logs[log], &history.logs[history.topic_of(log).logs[0]]);
    let is_assigned = |it: &SoleMember| it.logs.contains(&log) && it.assigned < since && history.now_ns < it.until_ns;
    for group in Group::ALL {
        let may_be_absent = match group {
            Group::Ordered => known.cells.may_be(Cell::Committed(group), NONE, since),
            Group::Members if history.sole_member.as_ref().is_some_and(is_assigned) => false,
            Group::Members if ownership::has_owner(history, log, since) => false,
            _ => first.cells.may_be(Cell::Subscribed(group), NONE, since),
        };
        if !may_be_absent && known.consumed.get(&group).is_none_or(|next| *next <= offset) {
            return Some(format!("the group {} has not read it", group.name()));
        }
    }
    waiting_queue(history, log, offset, entry, disk)
}

/// Which work queue has existed since before the message was published, and has not finished it.
fn waiting_queue(history: &History, log: usize, offset: u64, entry: LogEntry, disk: &SimDisk) -> Option<String> {
    let (known, since) = (&history.logs[log], history.batches[history.messages[entry.message].batch].made);
    for queue in Queue::ALL {
        if !known.cells.may_be(Cell::QueueExists(queue), NONE, since)
            && !known.cells.may_be(Cell::Done(queue, offset), YES, since)
            && !queues::needs_no_worker(history, log, queue, offset, disk)
        {
            return Some(format!("the queue {} has not confirmed it", queue.name()));
        }
    }
    None
}

/// The messages from this offset on, with those that wait for room, have at most so many bytes. Compaction and
/// packing are no reason for more.
fn bytes_max(history: &History, log: usize, from: u64, disk: &SimDisk) -> u64 {
    let known = &history.logs[log];
    let overhead = OVERHEAD_BYTES_MAX + history.padding_bytes;
    let is_uncompressed = history.plan_of(log).record_rule == Some(RecordRule::Uncompressed);
    let mut bytes = known.transactional.len() as u64 * (TRANSACTION_BYTES_MAX + 4 * history.padding_bytes);
    if known.has_retries {
        if !history.excuses.must_check("P12", history.unhealed_damage(log)) {
            return u64::MAX;
        }
        // Each dead letter can have come back once, with one more header.
        for letters in queues::letters(history, log, disk) {
            bytes += letters.messages.values().map(|letter| letter.value.len() as u64 + 2 * overhead).sum::<u64>();
        }
    }
    for number in &known.batches {
        let batch = &history.batches[*number];
        if batch.offset.is_some_and(|first| first + batch.messages.len() as u64 <= from) {
            continue;
        }
        // A full disk can lack the room to list the feature that compressed batches need.
        let may_be_plain = is_uncompressed || history.last_full >= Some(batch.made);
        let messages = &history.messages[batch.messages.clone()];
        let plain: u64 = messages.iter().map(|message| message.content.value.len() as u64 + overhead).sum();
        bytes += match batch.is_compressed().then(|| records_of(*number, history).len() as u64 + overhead) {
            Some(compressed) if may_be_plain => compressed.max(plain),
            Some(compressed) => compressed,
            None => plain,
        };
        // No limit is higher, and compressing takes time.
        if bytes >= CAPACITY_BYTES.max(RETAIN_BYTES) {
            return u64::MAX;
        }
    }
    bytes
}

fn key_of<'a>(history: &History, message: &'a Message) -> Option<&'a str> {
    let may_count = history.batches[message.batch].transaction.is_none_or(|number| history.may_be_committed(number));
    message.content.key.as_deref().filter(|_| may_count && message.due_ms.is_none())
}

/// Scheduled messages, retries, and open and aborted records take no part in compaction.
pub(super) fn compaction_key(history: &History, entry: LogEntry) -> Option<&str> {
    key_of(history, &history.messages[entry.message]).filter(|_| entry.retry_for.is_none())
}

fn is_tombstone(history: &History, entry: LogEntry) -> bool {
    compaction_key(history, entry).is_some() && history.messages[entry.message].content.value.is_empty()
}

fn is_replaced(history: &History, log: usize, offset: u64, entry: LogEntry) -> bool {
    let Some(key) = compaction_key(history, entry) else { return false };
    history.logs[log].entries.range(offset + 1..).any(|(_, later)| compaction_key(history, *later) == Some(key))
        || history.unplaced(log).any(|message| key_of(history, message) == Some(key))
}
