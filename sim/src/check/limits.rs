//! A work queue keeps to its `concurrency` and its `rate`, in all partitions together and across restarts (P26).
//!
//! Only certain facts count: a lease that a client has had since before a request, and a delivery that was made
//! between its request and its reply.

use super::queues::{self, Job};
use crate::disk::SimDisk;
use crate::history::call::{Limits, LogOp, Operation, Outcome, Queue, QueueOp, RATE_PERIOD_MS};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};
use crate::stored::Layer;

pub(super) fn sent(history: &mut History, operation: &Operation) {
    if let Operation::Log(log, LogOp::Queue(queue, QueueOp::Limit(_) | QueueOp::Delete)) = *operation {
        history.logs[log].limited_since.remove(&queue);
        for other in history.topic_of(log).logs.clone() {
            history.logs[other].limited_deliveries.remove(&queue);
        }
    }
}

pub(super) fn answered(
    history: &mut History,
    sent: &OpenRequest,
    operation: &Operation,
    outcome: &Outcome,
    disk: &SimDisk,
) -> Check {
    let Operation::Log(log, LogOp::Queue(queue, op)) = *operation else { return Ok(()) };
    match (op, outcome) {
        (QueueOp::Limit(Some(_)), Outcome::Done { .. }) => {
            let now = history.tick();
            history.logs[log].limited_since.insert(queue, now);
        }
        (_, Outcome::Delivered(delivery)) if !delivery.messages.is_empty() => {
            let Some(limits) = history.limits.filter(|_| is_limited(history, sent, log, queue, disk)) else {
                return Ok(());
            };
            history.count("deliveries under a limit");
            // A claim can take jobs that run already.
            if !matches!(op, QueueOp::Claim { .. }) {
                within_concurrency(history, sent, (log, queue), delivery.messages.len(), limits, disk)?;
            }
            within_rate(history, sent, (log, queue), delivery.messages.len(), limits)?;
        }
        _ => {}
    }
    Ok(())
}

/// Whether the settings file of this partition's queue has a limit.
pub(crate) fn is_stored(history: &History, log: usize, queue: Queue, disk: &SimDisk) -> bool {
    let has = |key| queues::stored_setting(history, (log, queue), key, disk, Layer::Cache).is_some();
    has("queue_concurrency") || has("queue_rate")
}

/// Whether it has had the limits since before this request. A lost disk can have taken them.
fn is_limited(history: &History, sent: &OpenRequest, log: usize, queue: Queue, disk: &SimDisk) -> bool {
    let since = history.logs[log].limited_since.get(&queue);
    since.is_some_and(|since| *since < sent.moment) && is_stored(history, log, queue, disk)
}

fn within_concurrency(
    history: &History,
    sent: &OpenRequest,
    (log, queue): (usize, Queue),
    delivered: usize,
    Limits { concurrency, .. }: Limits,
    disk: &SimDisk,
) -> Check {
    let mut running = delivered;
    for &log in history.topic_of(log).logs.iter().filter(|log| is_limited(history, sent, **log, queue, disk)) {
        for &(_, offset) in history.logs[log].leases.keys().filter(|(of, _)| *of == queue) {
            let job = Job { log, queue, offset };
            let is_held = queues::lease(history, job, sent.moment).is_some() && queues::is_still_there(history, job);
            running += usize::from(is_held);
        }
    }
    history.excuses.check("P26");
    if concurrency > 0 && running > concurrency {
        let (queue, name) = (queue.name(), history.address(log));
        return broken("P26", format!("the queue {queue} of {name} has {running} running jobs, and {concurrency} may"));
    }
    Ok(())
}

fn within_rate(
    history: &mut History,
    sent: &OpenRequest,
    (log, queue): (usize, Queue),
    delivered: usize,
    Limits { rate, .. }: Limits,
) -> Check {
    let asked = history.logs[log].limited_deliveries.entry(queue).or_default();
    asked.extend(std::iter::repeat_n(sent.at_ns, delivered));
    let is_in_period = |at_ns: &&u64| history.now_ns < **at_ns + RATE_PERIOD_MS * 1_000_000;
    let of_topic = history.topic_of(log).logs.iter().filter_map(|it| history.logs[*it].limited_deliveries.get(&queue));
    let count = of_topic.flatten().filter(is_in_period).count();
    history.excuses.check("P26");
    if rate > 0 && count > rate {
        let (queue, name) = (queue.name(), history.address(log));
        return broken(
            "P26",
            format!("the queue {queue} of {name} makes {count} deliveries in a period, and {rate} may"),
        );
    }
    Ok(())
}
