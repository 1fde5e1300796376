//! A reader gets the messages as they were published, in order, and misses none that has to be there (P6).

use super::durability::{self, Disks, DurabilityClaim};
use super::queues::{self, Job};
use super::{isolation, offsets, removal};
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::history::call::{Delivery, Group, LogOp, QueueOp};
use crate::history::log::RecordRule;
use crate::history::register::{Cell, NONE, YES};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};
use plimsoll_core::api::Level;
use std::ops::Range;

pub(super) fn delivered(
    history: &mut History,
    disks: Disks<'_>,
    sent: &OpenRequest,
    (log, op): (usize, &LogOp),
    delivery: &Delivery,
) -> Check {
    let disk = disks.primary;
    let can_be_paused = matches!(op, LogOp::Fetch { .. } | LogOp::Queue(_, QueueOp::Reserve { .. }));
    if can_be_paused && !history.logs[log].cells.may_be(Cell::Paused(op.queue()), NONE, sent.moment) {
        history.count("requests of paused consumers");
        if !delivery.messages.is_empty() {
            return broken("P3", format!("{op:?} is paused in {}, and gets {delivery:?}", history.address(log)));
        }
    }
    let waits_for_store = waits_for_store(history, sent, delivery);
    let is_replicated = history.shows_only_replicated(log) || waits_for_store;
    let level = if is_replicated { Level::Replicated } else { Level::Durable };
    for (offset, content) in &delivery.messages {
        if let Err(wrong) = offsets::seen(history, log, *offset, content) {
            let was_known = history.logs[log].entries.contains_key(offset);
            let is_altered = was_known && offsets::identify(history, log, content).is_none();
            return broken(if is_altered { "P4" } else { wrong.promise }, wrong.what);
        }
        removal::may_be_there(history, log, *offset, sent.moment)?;
        offsets::told(history, log, *offset..*offset + 1, level);
        history.count("delivered");
        if let LogOp::Queue(queue, op) = op {
            queues::delivered(history, sent, *op, Job { log, queue: *queue, offset: *offset }, disk)?;
        }
    }
    isolation::delivered(history, disks, sent, (log, level), delivery)?;
    for ((offset, _), time) in delivery.messages.iter().zip(&delivery.times) {
        has_its_time(history, log, *offset, *time)?;
    }
    if let Some(first) = delivery.first_sent.filter(|first| *first < history.logs[log].start(sent.moment)) {
        return broken("P12", format!("offset {first} of {} was removed, and is sent", history.address(log)));
    }
    if let Some(assumed_end) = delivery.assumed_end {
        has_no_news(history, sent, log, assumed_end)?;
    }
    if let Some(last) = delivery.messages.iter().map(|(offset, _)| *offset).max() {
        // It can have become visible at any time since it was published.
        let sent = history.batches[history.messages[history.logs[log].entries[&last].message].batch].made;
        // What was visible before this start stays so, even if copies were lost.
        let may_stay = sent < history.process.started && !waits_for_store;
        let level = if may_stay { Level::Durable } else { level };
        durability::message(history, disks, DurabilityClaim { log, level, sent }, last, "P4")?;
    }
    for offset in delivery.gaps.iter().cloned().flatten() {
        let known = &history.logs[log];
        let may_be_retry = known.entries.get(&offset).map_or(known.has_retries, |entry| entry.retry_for.is_some());
        if !may_be_retry {
            removal::passed(history, log, offset..offset + 1, disk)?;
        }
    }
    match *op {
        LogOp::Read { from, .. } => in_order(history, sent, log, from, delivery, disk),
        LogOp::Fetch { .. } => fetched(history, sent, log, delivery, disk),
        _ => Ok(()),
    }
}

/// A Kafka producer gives each record its number as its time. All other times are the broker's.
fn has_its_time(history: &mut History, log: usize, offset: u64, time: i64) -> Check {
    // A retry is a new message, with the time of the retry.
    if !history.is_live(log) || history.logs[log].entries[&offset].retry_for.is_some() {
        return Ok(());
    }
    let number = history.logs[log].entries[&offset].message;
    let (batch, topic) = (&history.batches[history.messages[number].batch], history.topic_of(log));
    let may_stamp = topic.plan.record_rule == Some(RecordRule::LogAppendTime);
    let must_stamp = may_stamp && !history.logs[topic.logs[0]].cells.may_be(Cell::KafkaConfig, NONE, batch.made);
    let is_right = match time == number as i64 {
        true => !must_stamp,
        // Only a compressed batch is known to be from a Kafka producer.
        false => (may_stamp || !batch.is_compressed()) && (batch.made_ms..=history.wall_max_ms).contains(&time),
    };
    if !is_right {
        return broken(
            "P2",
            format!("message {number} at offset {offset} of {} has the time {time}", history.address(log)),
        );
    }
    if must_stamp && batch.is_compressed() {
        history.count("compressed records with the append time");
    }
    Ok(())
}

/// A session may omit a log only if its reader knows where that ends.
fn has_no_news(history: &mut History, sent: &OpenRequest, log: usize, assumed_end: u64) -> Check {
    history.count("partitions omitted by sessions");
    let end = history.logs[log].durable_end(sent.moment);
    if history.is_live(log) && assumed_end < end_to_get(history, sent, log, assumed_end..end) {
        let name = history.address(log);
        return broken("P6", format!("a session omits {name}, whose end has moved from {assumed_end} to {end}"));
    }
    Ok(())
}

/// With a store, Kafka's readers of committed messages get nothing that a takeover could lack (P24).
fn waits_for_store(history: &History, sent: &OpenRequest, delivery: &Delivery) -> bool {
    history.has_store && is_of_kafka(delivery) && !sent.call.reads_uncommitted
}

fn is_of_kafka(delivery: &Delivery) -> bool {
    // A fetch session leaves out a partition without news, and so its last stable offset.
    delivery.stable.is_some() || delivery.assumed_end.is_some()
}

/// How far a reader has to get these durable offsets.
fn end_to_get(history: &History, sent: &OpenRequest, log: usize, offsets: Range<u64>) -> u64 {
    let visible_end = history.visible_end(log, sent.moment).max(offsets.start);
    let must_get_all = history.excuses.must_check("P6", Excuse::NotVisible.when(visible_end < offsets.end));
    if must_get_all { offsets.end } else { visible_end }
}

fn in_order(
    history: &mut History,
    sent: &OpenRequest,
    log: usize,
    from: u64,
    delivery: &Delivery,
    disk: &SimDisk,
) -> Check {
    let Some(span) = delivery.span() else {
        // Its reader takes the empty reply for the end of the log.
        let is_poll = sent.call.wait_ms == 0 && !is_of_kafka(delivery);
        let end = match sent.call.reads_uncommitted {
            true => history.logs[log].durable_end(sent.moment),
            false if waits_for_store(history, sent, delivery) => {
                history.stable_end(log, history.process.started..sent.moment, Level::Replicated)
            }
            false if is_poll => history.told_end_min(log, sent.moment),
            false => history.stable_min(log, sent.moment),
        };
        if !delivery.is_crowded_out {
            let end = if is_poll { end } else { end_to_get(history, sent, log, from..end) };
            for offset in from..end {
                if history.logs[log].entries.get(&offset).is_some_and(|entry| entry.retry_for.is_none()) {
                    removal::may_be_gone(history, log, offset, disk)?;
                }
            }
        }
        return Ok(());
    };
    let mut covered = delivery.messages.len() as u64 + delivery.gaps.iter().map(|gap| gap.end - gap.start).sum::<u64>();
    if history.has_transactions(log) {
        for offset in from..span.end {
            let is_in_gap = delivery.gaps.iter().any(|gap| gap.contains(&offset));
            if !is_in_gap && delivery.messages.iter().all(|(other, _)| *other != offset) {
                removal::skipped(history, log, offset, disk)?;
                covered += 1;
            }
        }
    }
    history.excuses.check("P6");
    let ascends = delivery.messages.is_sorted_by(|(one, _), (next, _)| one < next);
    if span.start < from || covered != span.end - from || !ascends {
        return broken("P6", format!("a reader of {} from offset {from} gets {delivery:?}", history.address(log)));
    }
    Ok(())
}

/// The ordered group goes on at its committed offset, or after its last delivery to this client.
fn fetched(history: &mut History, sent: &OpenRequest, log: usize, delivery: &Delivery, disk: &SimDisk) -> Check {
    let known = &mut history.logs[log];
    let committed = known.cells.possible(Cell::Committed(Group::Ordered), sent.moment);
    let Some(span) = delivery.span() else {
        // A request for a topic is answered from one partition, and passes those that others hold.
        if sent.call.is_for_topic || known.cells.may_be(Cell::Paused(None), YES, sent.moment) {
            return Ok(());
        }
        let furthest =
            committed.last().map(|offset| (*offset).max(0) as u64).max(known.fetched.get(&sent.client).copied());
        return in_order(history, sent, log, furthest.unwrap_or(0), delivery, disk);
    };
    known.last_fetch.insert(sent.client, sent.moment);
    let delivered = known.fetched.insert(sent.client, span.end);
    let positions = committed.iter().map(|offset| (*offset).max(0) as u64).chain(delivered);
    // Markers and aborted records can come first.
    let nearest = positions.filter(|position| *position <= span.start).max();
    let Some(from) = nearest.filter(|from| *from == span.start || history.has_transactions(log)) else {
        let name = history.address(log);
        return broken("P6", format!("the ordered group of {name} is at {committed:?}, and gets {span:?}"));
    };
    in_order(history, sent, log, from, delivery, disk)
}
