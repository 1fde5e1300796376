//! Work queues (P15): compares the replies about them with the [reference queue](crate::model::work_queue) and with their journals on the
//! disk.

use super::conversation::Asked;
use super::reply::{Delivery, field};
use super::{Ask, Checker, Seen};
use crate::disk::SimDisk;
use crate::model::End;
use crate::model::work_queue::{JobSettings, Letter, Limits, Pending, Reply, Request, TopicState, WorkQueue};
use crate::promise::{Check, broken};
use crate::stored::{self, Journal, Layer};
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::error::Code;
use plimsoll_core::engine::format::layout;
use plimsoll_core::engine::settings::{Policy, Setting, Settings};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

const MILLIS: u64 = 1_000_000;
/// The most bytes that one operation takes in a journal, apart from a checkpoint.
const OPERATION_BYTES_MAX: u64 = 16 << 10;
/// The bytes of a page with one entry, in its frame.
const PAGE_BYTES: u64 = 80;
/// How long the broker holds back a message that it could not read. A checkpoint may round this up.
const HELD_BACK_NS: u64 = 60_001 * MILLIS;
/// The most lines that a client asks of `PENDING`, and the bytes of one line.
const PENDING_LINES_MAX: u64 = 1_000;
const PENDING_LINE_BYTES: u64 = 110;

/// Everything that is known of work queues.
#[derive(Clone, Debug, Default)]
pub(super) struct Queues {
    /// By topic and name.
    pub(super) all: BTreeMap<(String, String), WorkQueue>,
    /// The dead letters of each topic that a reader has seen: by offset, the work queue and what the letter says.
    pub(super) letters: BTreeMap<String, BTreeMap<u64, (String, Letter)>>,
    /// The first dead letter of each topic that is still stored, if a reader was told that.
    pub(super) letters_start: BTreeMap<String, u64>,
    /// When a read failed last, in any process.
    read_failed_ns: Option<u64>,
}

/// The work queue that a request is about, and what it asks of it.
fn request_of(ask: &Ask) -> Option<(&str, Request)> {
    Some(match ask {
        Ask::Reserve { queue, wait_ms, lease_ms, .. } => {
            (queue, Request::Reserve { lease_ns: lease_ms * MILLIS, wait_ns: wait_ms * MILLIS })
        }
        Ask::Claim { queue, idle_ms, lease_ms, .. } => {
            let idle_ns = idle_ms.map(|idle_ms| idle_ms * MILLIS);
            (queue, Request::Claim { idle_ns, lease_ns: lease_ms * MILLIS })
        }
        Ask::Confirm { queue, offsets } => (queue, Request::Confirm(offsets.clone())),
        Ask::ConfirmAny { queue, offset } => (queue, Request::ConfirmAny(*offset)),
        Ask::Cancel { queue, offset } => (queue, Request::Cancel(*offset)),
        Ask::Configure { queue, .. } => (queue, Request::Configure),
        Ask::Open { queue, .. } => (queue, Request::Open),
        Ask::Abort { queue, offset, delay_ms } => {
            (queue, Request::Abort { offset: *offset, delay_ns: delay_ms * MILLIS })
        }
        Ask::Extend { queue, offset, lease_ms } => {
            (queue, Request::Extend { offset: *offset, lease_ns: lease_ms * MILLIS })
        }
        Ask::Steal { queue, offset } => (queue, Request::Steal(*offset)),
        Ask::Pending { queue, .. } => (queue, Request::Look),
        Ask::DeleteQueue { queue } => (queue, Request::Delete),
        _ => return None,
    })
}

/// The name of a work queue in messages.
pub(super) fn name_of(topic: &str, queue: &str) -> String {
    format!("work queue {queue} of {topic}")
}

impl Checker {
    /// The work queues of a topic that may exist.
    pub(crate) fn queues_of(&self, topic: &str) -> Vec<String> {
        let of_topic = self.queues.all.iter().filter(|((of, _), queue)| of == topic && queue.may_exist);
        of_topic.map(|((_, queue), _)| queue.clone()).collect()
    }

    /// Whether QUEUES has shown that a queue is empty.
    pub(crate) fn is_drained(&self, topic: &str, queue: &str) -> bool {
        self.queues.all.get(&(topic.to_owned(), queue.to_owned())).is_some_and(|queue| queue.drained)
    }

    pub(super) fn queue(&mut self, topic: &str, queue: &str) -> &mut WorkQueue {
        self.queues.all.entry((topic.to_owned(), queue.to_owned())).or_insert_with(|| {
            // A new queue gets no message that was packed away before, and no retry for another one.
            let mut new = WorkQueue::default();
            if let Some(log) = self.model.logs.get(topic) {
                let for_others = log.retries.iter().filter(|(_, only)| *only != queue).map(|(offset, _)| offset);
                log.packed.iter().chain(for_others).for_each(|offset| new.may_be_gone(*offset));
            }
            new
        })
    }

    pub(super) fn queue_limits(&self, topic: &str) -> Limits {
        let policy = Policy::new(&Settings::NONE, &self.limits.topic_defaults);
        let own_max = self.jobs.settings.and_then(|settings| settings.deliveries_max);
        let retry_ms = self.jobs.settings.map_or(0, |settings| settings.retry_ms);
        Limits {
            is_of_queue: own_max.is_some(),
            retry_ns: (retry_ms * MILLIS, if retry_ms > 0 { JobSettings::RETRY_MS_MAX * MILLIS } else { 0 }),
            expires: self.jobs.settings.is_some_and(|settings| settings.expire_ms > 0),
            reserved_max: u64::from(self.limits.reserved_max),
            pending_max: u64::from(self.limits.pending_max),
            deliveries_max: own_max
                .or(policy.bound(Setting::MaxDeliveries))
                .filter(|_| !layout::is_of_dead_letters(topic)),
            whole_replies: self.limits.fetch_bytes_max >= 1 << 20 && self.limits.memory_bytes == 0,
        }
    }

    /// What is known of the topic, as far as it concerns this queue.
    pub(super) fn topic_state(&self, topic: &str, queue: &str, firm_end: u64) -> TopicState {
        let life = &self.life;
        let is_well = !(self.damaged || life.stopping || life.halted || life.read_failed || life.failure.is_some());
        let begins_max = self.queues.all.get(&(topic.to_owned(), queue.to_owned())).map_or(0, |queue| queue.begins_max);
        let start_max = self.model.logs.get(topic).map_or(0, |log| log.start_max).max(begins_max);
        TopicState {
            firm_end,
            start_max,
            is_well,
            reads_failed: self.queues.read_failed_ns.is_some(),
            looks_ahead: self.jobs.settings.is_some(),
        }
    }

    /// Whether the broker may hold back a message that it could not read. A checkpoint keeps such a delay for the next process.
    fn may_hold_back(&self, asked_ns: u64) -> bool {
        let waits = |failed_ns: u64| asked_ns <= failed_ns + HELD_BACK_NS || self.clock.times_set > 0;
        self.queues.read_failed_ns.is_some_and(waits)
    }

    /// The broker was told that a read failed.
    pub(super) fn queue_read_failed(&mut self) {
        self.queues.read_failed_ns = Some(self.clock.now_ns);
    }

    /// A client sends a request. Does nothing if it is not about work queues.
    pub(super) fn asked_of_queues(&mut self, id: u64, connection: ConnectionId, topic: &str, ask: &Ask) {
        let now_ns = self.clock.now_ns;
        let sender = (self.consumer(connection), connection);
        if *ask == Ask::Queues {
            for ((_, _), queue) in self.queues.all.iter_mut().filter(|((of, _), _)| of == topic) {
                queue.asked(id, sender, now_ns, Request::Look);
            }
        }
        let Some((queue, request)) = request_of(ask) else { return };
        // The broker creates the topic of dead letters when it needs it.
        self.model.log(&layout::dead_letters(topic)).may_exist |= self.queue_limits(topic).has_letters();
        let has_settings =
            matches!(ask, Ask::Open { .. } | Ask::Configure { sets: true, .. }) && self.jobs.settings.is_some();
        self.queue(topic, queue).may_be_configured |= has_settings;
        self.queue(topic, queue).asked(id, sender, now_ns, request);
    }

    /// Packing has removed these messages.
    pub(super) fn packed_for_queues(&mut self, topic: &str, offsets: &[u64]) {
        for ((of, _), queue) in &mut self.queues.all {
            offsets.iter().filter(|_| of == topic).for_each(|offset| queue.may_be_gone(*offset));
        }
    }

    /// The topic was deleted, and its queues with it.
    pub(super) fn queues_begin_anew(&mut self, topic: &str) {
        let of_topic = self.queues.all.iter_mut().filter(|((of, _), _)| of == topic);
        of_topic.for_each(|(_, queue)| queue.topic_was_deleted());
    }

    /// A connection is gone.
    pub(super) fn queues_lose(&mut self, connection: ConnectionId) {
        let now_ns = self.clock.now_ns;
        self.queues.all.values_mut().for_each(|queue| queue.disconnected(connection, now_ns));
    }

    /// A client has closed its sending side.
    pub(crate) fn hung_up(&mut self, connection: ConnectionId) {
        self.queues.all.values_mut().for_each(|queue| queue.hung_up(connection));
    }

    /// The process has ended.
    pub(super) fn queues_after(&mut self, end: End) {
        let (full, now_ns, clock_was_set) = (self.life.full, self.clock.now_ns, self.clock.times_set > 0);
        self.queues.all.values_mut().for_each(|queue| queue.process_ended(end, full, clock_was_set, now_ns));
    }

    /// Judges the reply to a request about work queues. `None`: the request is about something else. `across`: the topic was deleted and
    /// created again since the request was sent.
    pub(super) fn judge_queues(&mut self, asked: &Asked, seen: &Seen, across: bool, disk: &SimDisk) -> Option<Check> {
        let topic = &asked.topic;
        match (&asked.ask, seen) {
            (Ask::Queues, Seen::Lines(lines)) => return Some(self.queues_listed(asked, lines, disk)),
            (Ask::DeadLetters { max, .. }, Seen::Messages(delivery)) => {
                return Some(self.dead_letters_read(topic, delivery, *max, disk));
            }
            _ => {}
        }
        let (queue, _) = request_of(&asked.ask)?;
        let now_ns = self.clock.now_ns;
        let open = self.queue(topic, queue).take(asked.id, now_ns)?;
        let reply = Reply {
            name: &name_of(topic, queue),
            open: &open,
            topic: self.topic_state(topic, queue, asked.firm_end),
            limits: self.queue_limits(topic),
            now_ns,
        };
        let is_line = |line: String| matches!(seen, Seen::Lines(lines) if lines[0] == line);
        Some(match (&asked.ask, seen) {
            (Ask::Reserve { max, .. }, Seen::Messages(delivery)) => {
                self.reserved(asked, queue, reply, (delivery, across), *max, disk)
            }
            (Ask::Claim { max, .. }, Seen::Messages(delivery)) => {
                self.reserved(asked, queue, reply, (delivery, across), *max, disk)
            }
            (Ask::ConfirmAny { offset, .. }, _) if is_line("CONFIRMED 1".into()) => {
                self.confirmed(topic, queue, &reply, &[*offset], disk)
            }
            (Ask::ConfirmAny { offset, .. }, _) if is_line("CONFIRMED 0".into()) => {
                if self.damaged {
                    Ok(())
                } else {
                    self.queue(topic, queue).not_confirmed(&reply, *offset)
                }
            }
            (Ask::Cancel { offset, .. }, _) if is_line("CANCELLED 1".into()) => {
                self.confirmed(topic, queue, &reply, &[*offset], disk)
            }
            (Ask::Cancel { offset, .. }, _) if is_line("CANCELLED 0".into()) => {
                self.queue(topic, queue).not_cancelled(&reply, *offset)
            }
            (Ask::Configure { sets, .. }, Seen::Lines(lines)) if lines[0].starts_with("CONFIGURED ") => {
                self.configured((topic, queue), &reply, *sets, &lines[0], disk)
            }
            (Ask::Open { at_end, .. }, Seen::Lines(lines)) if lines[0].starts_with("OPENED ") => {
                let places = if *at_end { asked.firm_end..=u64::MAX } else { 0..=reply.topic.start_max };
                self.opened((topic, queue), &reply, &lines[0], &places, disk)
            }
            (Ask::Confirm { offsets, .. }, _) if is_line(format!("CONFIRMED {}", offsets.len())) => {
                self.confirmed(topic, queue, &reply, offsets, disk)
            }
            (Ask::Abort { offset, .. }, _) if is_line(format!("ABORTED {offset}")) => {
                self.queue(topic, queue).aborted(&reply)
            }
            (Ask::Extend { offset, .. }, _) if is_line(format!("EXTENDED {offset}")) => {
                self.queue(topic, queue).extended(&reply)
            }
            (Ask::Steal { offset, .. }, _) if is_line(format!("STOLEN {offset}")) => {
                self.queue(topic, queue).stolen(&reply)
            }
            (Ask::Pending { from, max, .. }, Seen::Lines(lines)) => {
                self.pending_listed(topic, queue, &reply, (*from, *max), lines)
            }
            (Ask::DeleteQueue { queue }, _) if is_line(format!("DELETED {topic} {queue}")) => {
                self.queue(topic, queue).deleted();
                Ok(())
            }
            _ => broken("P14", format!("{:?} was answered by {seen:?}", asked.ask)),
        })
    }

    /// Judges an error. `None`: the request is not about work queues.
    pub(super) fn judge_queue_error(&mut self, asked: &Asked, code: Code, is_of_other: bool) -> Option<Check> {
        if let Ask::DeadLetters { .. } = asked.ask {
            return Some(self.judge_dead_letter_error(&asked.topic, code));
        }
        let topic = &asked.topic;
        let (queue_name, request) = request_of(&asked.ask)?;
        let now_ns = self.clock.now_ns;
        let (topic_state, limits) = (self.topic_state(topic, queue_name, asked.firm_end), self.queue_limits(topic));
        let (life, damaged) = (self.life.clone(), self.damaged);
        let has_budget = self.limits.memory_bytes > 0;
        let log = self.model.log(topic);
        let existed = asked.existed && log.generation == asked.generation && log.deletions.is_empty();
        let queue = self.queue(topic, queue_name);
        let open = queue.take(asked.id, now_ns)?;
        let is_reserve = matches!(request, Request::Reserve { .. } | Request::Claim { .. });
        let writes = is_reserve
            || matches!(
                request,
                Request::Confirm(_)
                    | Request::ConfirmAny(_)
                    | Request::Open
                    | Request::Delete
                    | Request::Abort { .. }
                    | Request::Cancel(_)
                    | Request::Configure
            );
        let (legal, promise) = match code {
            _ if is_of_other => (true, "P21"),
            Code::Halted => (life.halted, "P10"),
            Code::Stopping => (life.stopping, "P14"),
            Code::Starting => (!life.ready, "P14"),
            Code::NoTopic => (!existed, "P1"),
            Code::NoGroup => (!open.existed || !queue.is_certain(&open), "P15"),
            Code::OutOfRange => {
                (matches!(request, Request::Cancel(offset) if offset >= asked.firm_end || !existed), "P1")
            }
            Code::DiskFull => (life.full && writes, "P11"),
            // Also for a part of a request, if the client takes too much memory.
            Code::OverMemory => (has_budget, "P13"),
            Code::Corrupt => ((life.read_failed || damaged) && is_reserve, "P1"),
            Code::QueueFull => {
                // Messages that could not be read are pending, though they were never delivered.
                // So are those that have expired, and those that are early if the backlog has no room for them.
                let is_cramped = topic_state.looks_ahead && (life.full || has_budget);
                let pending = if life.read_failed || limits.expires || is_cramped {
                    u64::MAX
                } else {
                    queue.pending_at_most(&open)
                };
                let is_full = pending >= limits.pending_max || !queue.is_certain(&open);
                (is_reserve && (is_full || self.reserved_at_most(open.consumer) >= limits.reserved_max), "P13")
            }
            Code::NotReserved => {
                let reply =
                    Reply { name: &name_of(topic, queue_name), open: &open, topic: topic_state, limits, now_ns };
                match request {
                    Request::Confirm(_) | Request::Abort { .. } | Request::Extend { .. } | Request::Steal(_) => {
                        if let Err(broken) = queue.not_reserved(&reply) {
                            return Some(Err(broken));
                        }
                        (true, "P15")
                    }
                    _ => (false, "P15"),
                }
            }
            _ => (false, "P14"),
        };
        if !legal {
            return Some(broken(promise, format!("{:?} of topic {topic} was answered by ERR {code}", asked.ask)));
        }
        let queue = self.queue(topic, queue_name);
        if code == Code::Halted {
            queue.abandoned(&open, now_ns);
        } else {
            queue.refused(&open);
        }
        Some(Ok(()))
    }

    /// The messages of a RESERVE are durable (P4), have the published bytes, and are reserved by nobody else (P15).
    fn reserved(
        &mut self,
        asked: &Asked,
        queue: &str,
        mut reply: Reply<'_>,
        (delivery, across): (&Delivery, bool),
        max: u64,
        disk: &SimDisk,
    ) -> Check {
        let topic = &asked.topic;
        if !across {
            self.gaps(topic, delivery, false)?;
        }
        delivery.has_at_most(max)?;
        let mut delivered: Vec<(u64, Option<u64>)> = Vec::new();
        for message in &delivery.messages {
            if delivered.iter().any(|(offset, _)| *offset == message.offset) {
                return broken("P15", format!("one reply has offset {} of {topic} twice", message.offset));
            }
            if !across {
                self.is_durable(topic, message.offset, disk)?;
                self.message(topic, message, asked.start, disk)?;
                self.job_delivered((topic, queue), &reply, message, disk)?;
            }
            let count = match &message.meta {
                None => None,
                Some(words) => {
                    let count = words.iter().find_map(|word| word.strip_prefix("deliveries=")?.parse().ok());
                    let Some(count) = count else { return broken("P14", format!("no deliveries in {words:?}")) };
                    Some(count)
                }
            };
            delivered.push((message.offset, count));
        }
        if self.damaged {
            return Ok(());
        }
        // A reply may have room only for gaps, so that messages after them are missing.
        reply.topic.is_well &= delivery.gaps.is_empty() && !self.may_hold_back(reply.open.asked_ns);
        if let Ask::Claim { idle_ms, .. } = asked.ask
            && (delivered.len() as u64) < max
            && (idle_ms.is_none() || self.can_reserve(reply.open.consumer, max))
        {
            self.queue(topic, queue).has_claimed_all(&reply, &delivered)?;
        }
        self.note_what_may_wait(asked, queue, &reply);
        self.queue(topic, queue).delivered(&reply, &delivered)?;
        // The broker writes a delivery into the journal before it replies. If the disk is full, it delivers without that.
        if self.life.full || self.life.cache_doubtful {
            return Ok(());
        }
        let journal = Journal::read(Layer::Cache, topic, queue, disk).unwrap_or_default();
        // Replies to later requests may have come before this one, and the queue may be done with a message by now.
        for (offset, _) in delivered.iter().filter(|(offset, _)| !journal.is_done(*offset)) {
            let least = self.queue(topic, queue).counted(*offset, reply.open);
            let written = journal.pending.get(offset).copied().unwrap_or(0);
            if u64::from(written) < least {
                let name = reply.name;
                let what =
                    format!("{name} made delivery {least} of offset {offset}, but its journal has only {written}");
                return broken("P15", what);
            }
        }
        Ok(())
    }

    /// How many messages a consumer has reserved at most. The limit on reservations is for all queues together.
    fn reserved_at_most(&self, consumer: ConnectionId) -> u64 {
        let queues = self.queues.all.values();
        queues.map(|queue| queue.reserved_by(consumer, self.clock.now_ns).1).fold(0, u64::saturating_add)
    }

    /// Whether a consumer certainly stays below `--max-reserved` with so many more messages.
    fn can_reserve(&self, consumer: ConnectionId, more: u64) -> bool {
        self.reserved_at_most(consumer).saturating_add(more) <= u64::from(self.limits.reserved_max)
            && !self.queues.all.values().any(|queue| queue.is_delivering_to(consumer))
    }

    /// OPENED: after any crash the queue is there, and begins where the reply says.
    /// `places`: where a new queue may begin.
    fn opened(
        &mut self,
        (topic, queue): (&str, &str),
        reply: &Reply<'_>,
        line: &str,
        places: &RangeInclusive<u64>,
        disk: &SimDisk,
    ) -> Check {
        let mut words = line.split(' ').skip(1);
        let (Some(next), Some(age)) = (words.next().and_then(|next| next.parse::<u64>().ok()), words.next()) else {
            return broken("P14", format!("not a reply to OPEN: {line}"));
        };
        if self.damaged {
            return Ok(());
        }
        let is_certain = self.queue(topic, queue).is_certain(reply.open);
        self.queue(topic, queue).opened(reply, next, age == "new")?;
        if age != "new" || !is_certain {
            return Ok(());
        }
        if self.jobs.settings.is_some() {
            self.queue(topic, queue).has_settings(reply, 0);
            if !stored::has_settings(Layer::Platter, topic, queue, disk) {
                return broken("P3", format!("{line} of {}, but the platter has no settings", reply.name));
            }
        }
        if !places.contains(&next) {
            return broken("P15", format!("{line} of {}, but it has to begin at {places:?}", reply.name));
        }
        match Journal::read(Layer::Platter, topic, queue, disk) {
            Some(journal) if journal.begins == next => Ok(()),
            journal => broken("P15", format!("{line} of {}, but the platter has {journal:?}", reply.name)),
        }
    }

    /// CONFIRMED and CANCELLED come only after no power loss can undo them.
    fn confirmed(&mut self, topic: &str, queue: &str, reply: &Reply<'_>, offsets: &[u64], disk: &SimDisk) -> Check {
        if self.damaged {
            return Ok(());
        }
        match reply.open.request {
            Request::Cancel(offset) => self.queue(topic, queue).cancelled(reply, offset)?,
            _ => self.queue(topic, queue).confirmed_by(reply)?,
        }
        if !self.queue(topic, queue).is_certain(reply.open) {
            return Ok(());
        }
        let journal = Journal::read(Layer::Platter, topic, queue, disk).unwrap_or_default();
        match offsets.iter().find(|offset| !journal.is_done(**offset)) {
            Some(offset) => {
                broken("P15", format!("CONFIRMED {offset} of {}, but the platter has it pending", reply.name))
            }
            None => Ok(()),
        }
    }

    /// The reply to PENDING.
    fn pending_listed(
        &mut self,
        topic: &str,
        queue: &str,
        reply: &Reply<'_>,
        (from, max): (u64, u64),
        lines: &[String],
    ) -> Check {
        let mut listed = Vec::new();
        for line in lines {
            let Some(pending) = pending_line(line) else {
                return broken("P14", format!("not a line of PENDING: {line}"));
            };
            let (offset, ..) = pending;
            if offset < from || listed.last().is_some_and(|last| *last >= offset) {
                return broken("P14", format!("PENDING from {from} is not in order: {line}"));
            }
            listed.push(offset);
            if !self.damaged {
                self.queue(topic, queue).is_pending(reply, pending)?;
            }
        }
        let count = listed.len() as u64;
        if count > max {
            return broken("P13", format!("{count} lines of PENDING, over {max}"));
        }
        let end = if count < max { u64::MAX } else { listed.last().map_or(from, |last| last + 1) };
        if self.damaged { Ok(()) } else { self.queue(topic, queue).are_all(reply, &listed, (from, end)) }
    }

    /// The reply to QUEUES.
    fn queues_listed(&mut self, asked: &Asked, lines: &[String], disk: &SimDisk) -> Check {
        let topic = &asked.topic;
        let limits = self.queue_limits(topic);
        let (now_ns, damaged) = (self.clock.now_ns, self.damaged);
        let mut listed = Vec::new();
        for line in lines {
            let number = |name: &str| field(line, name).and_then(|value| value.parse::<u64>().ok());
            let (Some(queue), Some(floor), Some(next)) = (field(line, "name"), number("confirmed"), number("next"))
            else {
                return broken("P14", format!("not a line of QUEUES: {line}"));
            };
            listed.push(queue.to_owned());
            let name = &name_of(topic, queue);
            let journal_max = self.journal_bytes_max(&layout::queue(&layout::topic(topic), queue), disk);
            if floor > next {
                return broken("P14", format!("the marks of {name} are not in order: {line}"));
            }
            if number("journalBytes").is_none_or(|bytes| bytes > journal_max) && !damaged {
                return broken("P13", format!("the journal of {name} is larger than {journal_max} bytes: {line}"));
            }
            let topic_state = self.topic_state(topic, queue, asked.firm_end);
            let state = self.queue(topic, queue);
            if let Some(open) = state.take(asked.id, now_ns)
                && !damaged
            {
                state.is_at(&Reply { name, open: &open, topic: topic_state, limits, now_ns }, (floor, next))?;
            }
            state.drained =
                ["ready", "reserved", "delayed", "dying", "damaged"].iter().all(|word| number(word) == Some(0))
                    && number("scheduled").is_none()
                    && number("blocked").is_none();
        }
        for ((of, queue), state) in self.queues.all.iter_mut().filter(|((of, _), _)| of == topic) {
            let Some(open) = state.take(asked.id, now_ns) else { continue };
            if open.existed && state.is_certain(&open) && !listed.contains(queue) && !damaged {
                return broken("P15", format!("{} is not in the list {lines:?}", name_of(of, queue)));
            }
        }
        Ok(())
    }

    /// The most bytes that a journal may have: in the segment that is being left, in the new one, and in one that is being removed.
    pub(crate) fn journal_bytes_max(&self, dir: &str, disk: &SimDisk) -> u64 {
        let messages = self.model.logs.values().map(|log| log.firm_end).max().unwrap_or(0);
        // Any number of them can wait for a retry.
        let pending = messages;
        // Each message of the backlog has an entry, and with small thresholds a page of its own.
        let backlog = if self.jobs.settings.is_some() { messages } else { 0 };
        let segment = self.limits.journal_bytes
            + 2 * (100 + 25 * pending + (PAGE_BYTES + u64::from(self.limits.pad_forces)) * backlog)
            + OPERATION_BYTES_MAX;
        // Each start may leave a segment, with the padding of its last force.
        let segments = disk.cached_names(&layout::log(dir)).map_or(0, |names| names.len() as u64);
        let padding = segments * u64::from(self.limits.pad_forces);
        3 * (segment + self.limits.space_ahead + u64::from(self.limits.pad_forces)) + padding
    }

    /// A segment of a journal is removed. Every message that it confirms must be confirmed by the rest of the journal on the platter.
    pub(crate) fn journal_removed(&mut self, topic: &str, queue: &str, disk: &SimDisk) -> Check {
        if self.damaged {
            return Ok(());
        }
        let name = name_of(topic, queue);
        let journal = Journal::read(Layer::Platter, topic, queue, disk).unwrap_or_default();
        match self.queue(topic, queue).confirmed().find(|offset| !journal.is_done(*offset)) {
            Some(offset) => {
                broken("P15", format!("a segment of {name} was removed, and the confirmation of {offset} with it"))
            }
            None => Ok(()),
        }
    }

    /// The most bytes that a reply to `PENDING` has (P13).
    pub(crate) fn pending_list_bytes(&self) -> u64 {
        let messages = self.model.logs.values().map(|log| log.firm_end).max().unwrap_or(0);
        if self.queues.all.is_empty() { 0 } else { PENDING_LINE_BYTES * messages.min(PENDING_LINES_MAX) }
    }

    /// The offset below which the work queues in `there` may all be done with the topic (P12). `None`: there are none.
    pub(crate) fn queues_are_done_up_to(&self, topic: &str, there: &[String]) -> Option<u64> {
        let limits = self.queue_limits(topic);
        let (start, end) = self.model.logs.get(topic).map_or((0, 0), |log| (log.start_max, log.firm_end));
        let of_topic =
            self.queues.all.iter().filter(|((of, name), queue)| of == topic && queue.may_exist && there.contains(name));
        let done = of_topic
            .map(|(_, queue)| (start..end).find(|offset| !queue.may_be_done(*offset, &limits)).unwrap_or(u64::MAX));
        done.min()
    }

    /// At the end, when the queues are empty: every message was confirmed or has become a dead letter (P6, P15).
    pub(super) fn every_queue_is_done(&self) -> Check {
        let may_stay = self.limits.topic_defaults.get(Setting::CapacityBytes).is_some();
        for ((topic, queue), state) in self.queues.all.iter().filter(|(_, queue)| queue.drained) {
            let firm_end = self.model.logs.get(topic).map_or(0, |log| log.firm_end);
            let topic_state = self.topic_state(topic, queue, firm_end);
            let letters_removed = self.queues.letters_start.get(topic).is_some_and(|start| *start > 0);
            let lost = state.lost(&topic_state).filter(|_| !may_stay && !letters_removed);
            let Some((offset, was_delivered)) = lost else { continue };
            let name = name_of(topic, queue);
            return if was_delivered {
                broken("P15", format!("offset {offset} of {name} is lost: it was not confirmed, and is no dead letter"))
            } else {
                broken("P6", format!("{name} never delivered offset {offset}"))
            };
        }
        Ok(())
    }
}

/// The number that stands for the consumer of this name. No connection has it.
pub(super) fn named_consumer(name: &str) -> Option<ConnectionId> {
    Some(ConnectionId(u64::MAX - name.strip_prefix("named-")?.parse::<u64>().ok()?))
}

fn pending_line(line: &str) -> Option<Pending> {
    let number = |name: &str| field(line, name)?.parse().ok();
    let offset = line.strip_prefix("PENDING ")?.split(' ').next()?.parse().ok()?;
    let reserved = match field(line, "state")? {
        "reserved" => {
            let named = named_consumer(field(line, "peer")?).map(|consumer| consumer.0);
            Some((named.or_else(|| number("connection"))?, number("leftMs")?))
        }
        "ready" | "delayed" | "dying" => None,
        _ => return None,
    };
    Some((offset, number("deliveries")?, reserved))
}
