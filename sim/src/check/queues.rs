//! Work queues (P15): one consumer at a time, never again after a confirmation, not before it is due, and in the
//! order of its key. A job that has failed becomes one dead letter, and is not lost (P6). Every delivery is counted,
//! and the last one comes alone.

use super::{durability, offsets};
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::feature::Feature;
use crate::history::call::{Delivery, LogOp, Moment, Operation, Outcome, Queue, QueueOp, ShareOp};
use crate::history::log::{Deliveries, Lease, Retention};
use crate::history::register::{Cell, NONE, YES};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};
use crate::stored::image::{LogImage, MessageContent};
use crate::stored::{Layer, StoredLog};
use plimsoll_core::format::{layout, names};
use std::collections::{BTreeMap, BTreeSet};

/// A message of a queue.
#[derive(Clone, Copy)]
pub(super) struct Job {
    pub(super) log: usize,
    pub(super) queue: Queue,
    pub(super) offset: u64,
}

pub(super) fn delivered(history: &mut History, sent: &OpenRequest, op: QueueOp, job: Job, disk: &SimDisk) -> Check {
    history.excuses.check("P15");
    if let Some(why) = objection(history, sent, op, job, disk) {
        let (queue, name) = (job.queue.name(), history.address(job.log));
        return broken("P15", format!("the queue {queue} of {name} delivers offset {} {why}", job.offset));
    }
    let granted = history.tick();
    let known = &mut history.logs[job.log];
    known.taken.insert((job.queue, job.offset), granted);
    if let (QueueOp::Reserve { lease_ms, .. }, false) = (op, sent.is_contested) {
        let after = |ms: u64| sent.at_ns + ms * 1_000_000;
        let deadline_ns = history.timeouts_ms.get(&job.queue).map_or(u64::MAX, |timeout_ms| after(*timeout_ms));
        let gets_queues_lease = history.clients_without_own_lease.contains(&sent.client);
        let of_queue_ms = if gets_queues_lease { job.queue.lease_ms_min() } else { u64::MAX };
        let until_ns = after(lease_ms.min(of_queue_ms)).min(deadline_ns);
        let lease =
            Lease { client: sent.client, granted, until_ns, deadline_ns, spans_restart: false, awaits_client: false };
        known.leases.insert((job.queue, job.offset), lease);
    }
    let entry = known.entries[&job.offset];
    let message = &history.messages[entry.message];
    let is_ordered = job.queue == Queue::ByKey && message.content.key.is_some();
    if is_ordered || entry.retry_for.is_some() || message.due_ms.is_some() {
        history.acted(job.log, Feature::Jobs);
    }
    Ok(())
}

pub(super) fn sent(history: &mut History, operation: &Operation) {
    if let Operation::Log(log, LogOp::Queue(queue, op)) = *operation
        && matches!(op, QueueOp::Reserve { .. } | QueueOp::Claim { .. } | QueueOp::Take { .. })
    {
        *history.logs[log].unlisted_deliveries.entry(queue).or_default() += 1;
    }
    if let Operation::Log(log, LogOp::Queue(queue, QueueOp::Confirm { offset } | QueueOp::Reject { offset })) =
        *operation
        && let Some(lease) = history.logs[log].leases.get_mut(&(queue, offset))
    {
        lease.awaits_client = false;
    }
}

/// A reservation or a heartbeat creates its queue, so one that meets a deletion can undo it.
pub(super) fn may_be_created_again(history: &mut History, log: usize, queue: Queue, op: QueueOp) {
    let reserves = |(other, op): (usize, &LogOp)| other == log && op.queue() == Some(queue) && op.consumes();
    let mut under_way = history.open.values().flat_map(|sent| &sent.call.operations);
    let is_heartbeat = |operation: &Operation| match *operation {
        Operation::Share(ShareOp::Heartbeat { queue: of, log: subscribed, .. }) => {
            of == queue && subscribed.is_none_or(|other| history.logs[other].topic == history.logs[log].topic)
        }
        _ => false,
    };
    let meets = match op {
        QueueOp::Delete if under_way.any(is_heartbeat) => {
            let now = history.tick();
            history.logs[log].deleted_under_heartbeat.insert(queue, now);
            true
        }
        QueueOp::Delete => {
            history.process.has_lost_replies || history.open.values().flat_map(OpenRequest::on_logs).any(reserves)
        }
        _ => !history.is_set(log, Cell::QueueExists(queue)),
    };
    if meets {
        let now = history.tick();
        history.logs[log].cells.begin(Cell::QueueExists(queue), YES, now);
    }
}

/// Checks the delivery counts in a whole reply, which can have jobs of several partitions.
pub(super) fn count_deliveries(
    history: &mut History,
    sent: &OpenRequest,
    outcomes: &[Outcome],
    disk: &SimDisk,
) -> Check {
    let mut jobs = Vec::new();
    for (operation, outcome) in sent.call.operations.iter().zip(outcomes) {
        if let (&Operation::Log(log, LogOp::Queue(queue, _)), Outcome::Delivered(delivery)) = (operation, outcome) {
            history.logs[log].unlisted_deliveries.entry(queue).and_modify(|count| *count -= 1);
            for (at, (offset, _)) in delivery.messages.iter().enumerate() {
                jobs.push((Job { log, queue, offset: *offset }, delivery.counts.get(at).copied()));
            }
        }
    }
    for &(job, told) in &jobs {
        let (Job { log, queue, offset }, answered) = (job, history.tick());
        let known = &history.logs[log];
        let before = known.deliveries.get(&(queue, offset)).copied().unwrap_or_default();
        // A queue that is moved back begins its counts anew.
        let goes_on =
            (1..sent.moment).contains(&before.answered) && queue != Queue::Stream && !known.may_be_reset(queue);
        let is_kept = goes_on && before.answered >= history.process.started;
        let excuse = history.excuses.covering(Excuse::LostDeliveryCount, before.answered).filter(|_| !is_kept);
        let least = if goes_on && history.excuses.must_check("P15", excuse) { before.count + 1 } else { 1 };
        let most = before.replies + 1 + known.unlisted_deliveries[&queue];
        let count = told.unwrap_or(least);
        let mut limit = delivery_limit(history, job, disk, Layer::Cache).unwrap_or(u64::MAX);
        // A client can lower the limit of a share group while a delivery is under way.
        if queue == Queue::Shared && !(is_kept && before.durable_limit == Some(limit)) {
            limit = u64::MAX;
        }
        let wrong = |why: String| {
            let (queue, name) = (queue.name(), history.address(log));
            broken("P15", format!("the queue {queue} of {name} makes delivery {count} of offset {offset}, {why}"))
        };
        if !(least..=most).contains(&count) {
            return wrong(format!("and {least} to {most} would be right"));
        }
        // A restart does not use up the last delivery, and its repetition can be released.
        if is_kept && least > limit && !(before.released > 0 && count == least) {
            return wrong(format!("over its limit of {limit}"));
        }
        if count >= limit && jobs.len() > 1 {
            return wrong("the last one, together with other jobs".into());
        }
        if count >= limit {
            history.count("last deliveries");
        }
        let durable_limit = delivery_limit(history, job, disk, Layer::Platter);
        // A release that was sent after the request can have taken this delivery back.
        let (count, released) = if before.released > sent.moment { (count - 1, before.released) } else { (count, 0) };
        let had_name = before.had_name || history.clients_without_own_lease.contains(&sent.client);
        let deliveries = Deliveries { replies: before.replies + 1, count, answered, durable_limit, released, had_name };
        history.logs[log].deliveries.insert((queue, offset), deliveries);
    }
    Ok(())
}

/// The `max-deliveries` of the job's queue.
fn delivery_limit(history: &History, Job { log, queue, .. }: Job, disk: &SimDisk, layer: Layer) -> Option<u64> {
    stored_setting(history, (log, queue), "queue_max_deliveries", disk, layer)
}

/// A number in the settings file of a queue. `None`: it is missing, or 0.
pub(super) fn stored_setting(
    history: &History,
    (log, queue): (usize, Queue),
    key: &str,
    disk: &SimDisk,
    layer: Layer,
) -> Option<u64> {
    if !history.is_live(log) {
        return None;
    }
    let dir = layout::queue(&layout::topic(&history.logs[log].folder()), &names::folder(&queue.escaped()));
    let file = layer.file(disk, &layout::log_toml(&dir), 0, 4096)?;
    let text = String::from_utf8_lossy(&file);
    let value = text.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(" = ")?.parse().ok());
    value.filter(|value| *value > 0)
}

/// The lease that a job has certainly had from that moment until now.
pub(super) fn lease(history: &History, Job { log, queue, offset }: Job, since: Moment) -> Option<Lease> {
    let known = &history.logs[log];
    let lease = known.leases.get(&(queue, offset)).filter(|it| it.granted < since && it.until_ns > history.now_ns)?;
    if lease.spans_restart {
        // Whatever can lose the record of a delivery loses its lease too.
        let is_lost = history.excuses.covering(Excuse::LostDeliveryCount, lease.granted).is_some();
        history.excuses.must_check("P15", Excuse::LostLease.when(is_lost)).then_some(())?;
    }
    let may_run_again = known.may_be_reset(queue) && known.cells.may_be(Cell::Done(queue, offset), YES, lease.granted);
    (!may_run_again).then_some(*lease)
}

/// The broker ends, and this client has a name, or has asked that its leases outlast that.
pub(crate) fn leases_last(history: &mut History, client: usize) {
    for lease in history.logs.iter_mut().flat_map(|log| log.leases.values_mut()) {
        if lease.client == client {
            (lease.spans_restart, lease.awaits_client) = (true, true);
        }
    }
}

/// The jobs that a client may still have from an earlier process.
pub(crate) fn lasting_jobs(history: &History, client: usize) -> BTreeSet<(usize, Queue, u64)> {
    let mut jobs = BTreeSet::new();
    for (log, known) in history.logs.iter().enumerate() {
        let own = known.leases.iter().filter(|(_, lease)| lease.client == client && lease.awaits_client);
        jobs.extend(own.map(|((queue, offset), _)| (log, *queue, *offset)));
    }
    jobs
}

/// How many jobs of a queue its consumers may have. A start that lacks the record of a lease's end keeps that lease.
pub(super) fn held_max(history: &History, log: usize, queue: Queue) -> usize {
    let known = &history.logs[log];
    let may_be_kept = |offset: u64, deliveries: &Deliveries| {
        (history.has_lasting_leases || deliveries.had_name)
            && deliveries.answered < history.process.started
            && known.cells.may_be(Cell::Done(queue, offset), NONE, history.process.started)
    };
    let kept = known.deliveries.iter().filter(|((_, offset), deliveries)| may_be_kept(*offset, deliveries));
    let jobs = known.taken.keys().chain(kept.map(|(job, _)| job));
    let seen = BTreeSet::from_iter(jobs.filter(|(of, _)| *of == queue).map(|(_, offset)| *offset));
    let (mut unseen_max, mut end) = (0, 0);
    for unseen in known.unseen_leases.iter().filter(|unseen| unseen.queue == queue) {
        unseen_max += unseen.count;
        end = end.max(unseen.below.unwrap_or_else(|| history.end_max(log)));
    }
    let may_be_unseen = |offset: &u64| {
        !seen.contains(offset) && known.cells.may_be(Cell::Done(queue, *offset), NONE, history.process.started)
    };
    seen.len() + (known.first..end).filter(may_be_unseen).take(unseen_max).count()
}

/// Whether a client certainly has a job, which nothing has removed or finished.
pub(super) fn is_held(history: &History, sent: &OpenRequest, job: Job) -> bool {
    lease(history, job, sent.moment).is_some_and(|lease| lease.client == sent.client) && is_still_there(history, job)
}

pub(super) fn is_still_there(history: &History, Job { log, queue, offset }: Job) -> bool {
    let (known, plan) = (&history.logs[log], history.plan_of(log));
    let keeps = matches!(plan.retention, Retention::Everything | Retention::Unconsumed) && !plan.compacts;
    let is_purged = offset < known.purged_below || !known.trims.is_empty();
    keeps && !is_purged && history.is_live(log) && !known.cells.may_be(Cell::Done(queue, offset), YES, Moment::MAX)
}

/// A consumer has finished a job, so no other one had it.
pub(super) fn had_lease(history: &History, sent: &OpenRequest, op: &LogOp, job: Job) -> Check {
    match lease(history, job, sent.moment) {
        Some(lease) if sent.call.needs_lease && lease.client != sent.client => {
            broken("P15", format!("{op:?} succeeds, while client {} has the job", lease.client))
        }
        _ => Ok(()),
    }
}

/// The only worker has asked for all jobs, and holds these. It must not lack one that is ready (P6).
pub(crate) fn withholds_nothing(
    history: &History,
    log: usize,
    queue: Queue,
    held: &BTreeSet<u64>,
    disk: &SimDisk,
) -> Check {
    let (known, mut busy_keys) = (&history.logs[log], BTreeSet::new());
    for (offset, content) in LogImage::read(&known.folder(), disk).messages {
        history.excuses.check("P6");
        let due_ms = History::number_in(&content).and_then(|number| history.messages[number].due_ms);
        let waits = due_ms > Some(history.wall_ms) || content.key.as_ref().is_some_and(|key| busy_keys.contains(key));
        if held.contains(&offset) {
            busy_keys.extend(content.key.filter(|_| queue == Queue::ByKey));
        } else if !waits
            && !known.cells.may_be(Cell::Done(queue, offset), YES, Moment::MAX)
            && !needs_no_worker(history, log, queue, offset, disk)
        {
            return broken(
                "P6",
                format!("the queue {} of {} withholds offset {offset}", queue.name(), history.address(log)),
            );
        }
    }
    Ok(())
}

fn objection(history: &History, sent: &OpenRequest, op: QueueOp, job: Job, disk: &SimDisk) -> Option<String> {
    let Job { log, queue, offset } = job;
    let known = &history.logs[log];
    let entry = known.entries[&offset];
    let message = &history.messages[entry.message];
    if !known.cells.may_be(Cell::Done(queue, offset), NONE, sent.moment) {
        return Some("after it was confirmed or cancelled".into());
    }
    let is_in = |jobs: &BTreeMap<_, Moment>| jobs.get(&(queue, offset)).is_some_and(|since| *since < sent.moment);
    if is_in(&known.cancelled) || (is_in(&known.rejected) && !known.may_be_reset(queue)) {
        return Some("after it was cancelled or rejected".into());
    }
    if entry.retry_for.is_some_and(|other| other != queue) {
        return Some("although it is the retry of another queue".into());
    }
    // The retry of a promoted job is the same message at another offset.
    let is_of_this_message = |at: &u64| known.entries.get(at).is_some_and(|other| other.message == entry.message);
    let is_promoted = known.promoted.values().any(|(by, at)| *by == queue && is_of_this_message(at));
    if message.due_ms > Some(history.wall_max_ms) && !is_promoted {
        return Some("before it is due".into());
    }
    if let Some(lease) = lease(history, job, sent.moment)
        && !matches!(op, QueueOp::Claim { .. })
    {
        return Some(format!("while client {} has it", lease.client));
    }
    if queue != Queue::ByKey || message.content.key.is_none() || !history.is_live(log) {
        return None;
    }
    let journal = durability::journal(known, queue, disk)?;
    for (before, other) in known.entries.range(..offset) {
        let earlier = &history.messages[other.message];
        if earlier.content.key != message.content.key || earlier.due_ms.is_some() {
            continue;
        }
        history.excuses.check("P15");
        if !journal.is_done(*before)
            && !needs_no_worker(history, log, queue, *before, disk)
            && LogImage::read(&known.folder(), disk).messages.contains_key(before)
        {
            return Some(format!("before offset {before} of its key is durably done"));
        }
    }
    None
}

/// Whether the broker may finish a message by itself: it is aborted, another queue's retry, or a durable dead letter.
pub(super) fn needs_no_worker(history: &History, log: usize, queue: Queue, offset: u64, disk: &SimDisk) -> bool {
    let known = &history.logs[log];
    if known.entries.get(&offset).is_none_or(|entry| entry.retry_for.is_some_and(|other| other != queue)) {
        return true;
    }
    if history.transaction_of(known.entries[&offset].message).is_some_and(|number| history.may_be_aborted(number)) {
        return true;
    }
    // A repair can move a queue back too, and keeps the cancellations that it can read.
    let may_be_moved = known.may_be_reset(queue) || known.repaired_journals.contains_key(&queue);
    if may_be_moved && known.cancelled.contains_key(&(queue, offset)) {
        return true;
    }
    // Without its config a share group begins at the end.
    let is_of_share_group = queue == Queue::Shared || known.deleted_under_heartbeat.contains_key(&queue);
    if is_of_share_group && durability::journal(known, queue, disk).is_some_and(|it| offset < it.begins) {
        return true;
    }
    !history.excuses.must_check("P6", history.unhealed_damage(log))
        || has_letter(history, Job { log, queue, offset }, disk)
}

pub(super) fn has_letter(history: &History, Job { log, queue, offset }: Job, disk: &SimDisk) -> bool {
    let is_its_letter = |letter| origin(history, log, &letter) == Some((queue, offset));
    letters(history, log, disk).into_iter().flat_map(|it| it.messages.into_values()).any(is_its_letter)
}

pub(super) fn letters(history: &History, log: usize, disk: &SimDisk) -> Vec<LogImage> {
    history.logs[log].folders_of_dead_letters().iter().map(|folder| LogImage::read(folder, disk)).collect()
}

/// Those that a reader of this partition gets. The first partition has older ones too, from before its topic has grown.
pub(super) fn current_letters(history: &History, log: usize, disk: &SimDisk) -> LogImage {
    let current = usize::from(history.logs[log].index == 0 && history.topic_of(log).logs.len() > 1);
    LogImage::read(&history.logs[log].folders_of_dead_letters()[current], disk)
}

/// A reader gets the dead letters in order, and only durable ones (P4).
pub(super) fn letters_delivered(
    history: &mut History,
    log: usize,
    from: u64,
    delivery: &Delivery,
    disk: &SimDisk,
) -> Check {
    if !history.is_live(log) || !history.excuses.must_check("P4", history.unhealed_damage(log)) {
        return Ok(());
    }
    let has_them = |letters: &LogImage| {
        let mut delivered = (from..).zip(&delivery.messages);
        delivered.all(|(next, (offset, letter))| next == *offset && letters.messages.get(offset) == Some(letter))
    };
    if !delivery.gaps.is_empty() || !letters(history, log, disk).iter().any(has_them) {
        return broken(
            "P4",
            format!("the dead letters of {} from offset {from} are not {delivery:?}", history.address(log)),
        );
    }
    if !delivery.messages.is_empty() {
        history.count("dead letters read");
    }
    Ok(())
}

/// The queue and the offset from which a dead letter has come. `None`: from an earlier topic of the same name.
fn origin(history: &History, log: usize, letter: &MessageContent) -> Option<(Queue, u64)> {
    offsets::identify(history, log, letter)?;
    Some((Queue::named(letter.header("dead-group")?)?, letter.header("dead-offset")?.parse().ok()?))
}

/// No dead letter is removed, stored twice or retried twice, and each has its reason.
pub(crate) fn dead_letters(history: &History, log: usize, disk: &SimDisk) -> Check {
    let (known, name) = (&history.logs[log], history.address(log));
    let letters = letters(history, log, disk);
    if let Some(letters) = letters.iter().find(|it| it.messages.len() as u64 != it.end) {
        return broken("P12", format!("{} of {} dead letters of {name} are left", letters.messages.len(), letters.end));
    }
    let (mut origins, mut retries_left) = (BTreeSet::new(), BTreeMap::new());
    for letter in letters.iter().flat_map(|it| it.messages.values()) {
        let Some((queue, offset)) = origin(history, log, letter) else { continue };
        *retries_left.entry((queue, History::number_in(letter))).or_insert(0) += 1;
        let is_repaired = known.repaired_journals.get(&queue).is_some_and(|end| offset < *end);
        if !history.excuses.must_check("P16", Excuse::DestroyedRecord.when(is_repaired)) {
            continue;
        }
        if !origins.insert((queue, offset)) && !known.may_be_reset(queue) {
            return broken("P16", format!("offset {offset} of {name} has two dead letters of {}", queue.name()));
        }
        let has_expired = known.expiring.contains(&queue) && letter.header("dead-reason") == Some("too-old");
        let is_given_up = known.given_up.values().any(|job| *job == (queue, offset));
        let is_early = matches!(letter.header("dead-deliveries"), Some("0" | "1"))
            && !known.shared.contains(&queue)
            && !is_given_up
            && !has_expired;
        if is_early || letter.header("dead-reason") == Some("restarted") {
            return broken("P15", format!("a job of {name} is given up, and not for its own failures: {letter:?}"));
        }
        let has_reason = match letter.header("dead-error") {
            Some("rejected by a share consumer") => known.shared.contains(&queue),
            Some(error) if is_given_up => error == format!("of-{offset}"),
            _ if known.rejected.contains_key(&(queue, offset)) && !known.may_be_reset(queue) => false,
            // The release of a share consumer gives no reason, so that of an earlier delivery stays.
            Some(error) if error.contains("timed out after") => {
                history.timeouts_ms.contains_key(&queue) && known.shared.contains(&queue)
            }
            Some(error) => error == format!("of-{offset}"),
            None => known.shared.contains(&queue),
        };
        let made = history.made(History::number_in(letter).expect("it has an origin"));
        if letter.header("dead-reason") == Some("aborted")
            && history.excuses.must_check("P15", history.excuses.covering(Excuse::LostReason, made))
            && !has_reason
        {
            return broken("P15", format!("a dead letter of {name} lacks its reason: {letter:?}"));
        }
    }
    for (offset, entry) in &known.entries {
        let Some(queue) = entry.retry_for else { continue };
        // A repair forgets the id of a retry that it gives up, so an interrupted request can make it again.
        if !history.excuses.must_check("P16", Excuse::DestroyedRecord.when(known.destroyed.contains(offset))) {
            continue;
        }
        let left = retries_left.entry((queue, Some(entry.message))).or_insert(0);
        *left -= 1;
        if *left < 0 {
            return broken("P16", format!("offset {offset} of {name} is the second retry of one dead letter"));
        }
    }
    Ok(())
}

/// Dead letters count as retried, so their new messages must be durable.
pub(super) fn retried(history: &History, log: usize, disk: &SimDisk) -> Check {
    let is_retry = |(_, op): (usize, &LogOp)| matches!(op, LogOp::Queue(_, QueueOp::Retry));
    let has_others = history.process.has_lost_replies || history.open.values().any(|sent| sent.on_logs().any(is_retry));
    let [mut written, mut forced] =
        [Layer::Cache, Layer::Platter].map(|it| StoredLog::new(it, &history.logs[log].folder()));
    written.end(disk, u64::MAX);
    match written.retries.keys().next_back() {
        Some(last) if !has_others && history.is_live(log) && forced.end(disk, u64::MAX) <= *last => {
            broken("P6", format!("a retry is answered, and offset {last} of {} is not forced", history.address(log)))
        }
        _ => Ok(()),
    }
}

/// A job that the queue still owes its workers, if there is one.
pub(crate) fn unfinished(history: &History, log: usize, queue: Queue, disk: &SimDisk) -> Option<u64> {
    let (known, plan) = (&history.logs[log], history.plan_of(log));
    let journal = durability::journal(known, queue, disk)?;
    let LogImage { start, end, .. } = LogImage::read(&known.folder(), disk);
    // If all messages were removed, none is owed. The queue reports that gap with the next message.
    if start < end
        && let Some(offset) = (0..end).find(|offset| !journal.is_done(*offset))
    {
        return Some(offset);
    }
    let keeps_retries = matches!(plan.retention, Retention::Everything | Retention::Unconsumed);
    if !keeps_retries || known.purged_below > 0 || known.may_be_reset(queue) {
        return None;
    }
    // A retry does not reach the letters from before the topic has grown (docs/partitions.md).
    for letter in current_letters(history, log, disk).messages.values() {
        if let (Some((of, offset)), Some(message)) = (origin(history, log, letter), History::number_in(letter))
            && of == queue
            && history.excuses.must_check("P6", Excuse::DestroyedRecord.when(offset < known.damaged_below))
            && !known.finished.contains(&(queue, message))
        {
            return Some(offset);
        }
    }
    None
}
