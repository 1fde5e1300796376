//! Jobs: times, the order by key, settings, CANCEL and retries (P6, P15).

use super::conversation::Asked;
use super::reply::{Message, field};
use super::{Ask, Checker, Seen};
use crate::disk::SimDisk;
use crate::model::Attempt;
use crate::model::work_queue::{JobSettings, Reply};
use crate::promise::{Check, broken};
use crate::stored::{self, Journal, Layer};
use plimsoll_core::engine::error::Code;
use std::collections::{BTreeMap, BTreeSet};

/// What is known of jobs beyond the reference queues.
#[derive(Clone, Debug, Default)]
pub(super) struct Jobs {
    /// `None`: the clients of this world use no jobs.
    pub(super) settings: Option<JobSettings>,
    /// By topic and queue for which a RETRY was sent: how many letters the replies have counted.
    retried: BTreeMap<(String, String), u64>,
}

impl Jobs {
    pub(super) fn new(settings: Option<JobSettings>) -> Jobs {
        Jobs { settings, retried: BTreeMap::new() }
    }
}

impl Checker {
    /// A client sends a RETRY.
    pub(super) fn retry_asked(&mut self, topic: &str, queue: &str) {
        self.jobs.retried.entry((topic.to_owned(), queue.to_owned())).or_default();
        self.producers.retry_sent(topic);
    }

    /// Looks for new retries on the platter. No reply says which offset a retry has, and retention may remove it before a reply
    /// that contains it. So this is done after each force.
    pub(crate) fn find_retries(&mut self, disk: &SimDisk) -> Check {
        let topics: BTreeSet<String> = self.jobs.retried.keys().map(|(topic, _)| topic.clone()).collect();
        if !self.life.ready || self.damaged {
            return Ok(());
        }
        for topic in topics {
            self.end(&topic, Layer::Platter, u64::MAX, disk);
            let log = self.stored.get_mut(&(topic.clone(), Layer::Platter)).expect("it was just read");
            for (offset, only) in std::mem::take(&mut log.retries) {
                if !self.jobs.retried.contains_key(&(topic.clone(), only.clone())) {
                    return broken(
                        "P15",
                        format!("offset {offset} of {topic} is a retry for {only}, which asked for none"),
                    );
                }
                let others = self.queues.all.iter_mut().filter(|((of, name), _)| *of == topic && *name != only);
                others.for_each(|(_, queue)| queue.may_be_gone(offset));
                self.model.log(&topic).retries.insert(offset, only);
            }
        }
        Ok(())
    }

    /// RETRIED comes only after no power loss can take the new messages.
    pub(super) fn retried(&mut self, topic: &str, queue: &str, seen: &Seen) -> Check {
        let Seen::Lines(lines) = seen else { return broken("P14", format!("RETRY was answered by {seen:?}")) };
        let Some(count) = lines[0].strip_prefix("RETRIED ").and_then(|count| count.parse::<u64>().ok()) else {
            return broken("P14", format!("RETRY was answered by {seen:?}"));
        };
        let stored = self.model.log(topic).retries.values().filter(|only| *only == queue).count() as u64;
        let told = self.jobs.retried.entry((topic.to_owned(), queue.to_owned())).or_default();
        *told += count;
        if *told > stored && !self.damaged {
            return broken(
                "P6",
                format!("{told} letters of {topic} were retried for {queue}, and {stored} are durable"),
            );
        }
        Ok(())
    }

    /// Judges an error instead of RETRIED. It reads, publishes and cancels, and can fail as each of these can.
    pub(super) fn judge_retry_error(&mut self, asked: &Asked, queue: &str, code: Code) -> Check {
        let legal = match code {
            Code::NoTopic => !asked.existed,
            Code::NoGroup => {
                let state = self.queue(&asked.topic, queue);
                state.deletions > 0 || !asked.queue_existed
            }
            Code::Corrupt => self.life.read_failed || self.damaged,
            Code::DiskFull => self.life.full,
            Code::OverCapacity => self.has_capacity(),
            Code::OverMemory => self.limits.memory_bytes > 0,
            Code::QueueFull => true,
            _ => self.life.explains(code),
        };
        if legal {
            Ok(())
        } else {
            broken("P14", format!("RETRY for {queue} of {} was answered by ERR {code}", asked.topic))
        }
    }

    /// CONFIGURED. Settings that a client was shown are all there, are durable, and stay.
    pub(super) fn configured(
        &mut self,
        (topic, queue): (&str, &str),
        reply: &Reply<'_>,
        sets: bool,
        line: &str,
        disk: &SimDisk,
    ) -> Check {
        let words = self.jobs.settings.map(|settings| settings.words()).unwrap_or_default();
        let has_all = words.split(' ').all(|word| line.split(' ').any(|told| told == word));
        let has_none = [("lease-ms", "30000"), ("retry-ms", "0"), ("order", "none"), ("expire-ms", "0")]
            .iter()
            .all(|(name, default)| field(line, name) == Some(default));
        let (published, damaged) = (self.model.attempts.len(), self.damaged);
        let state = self.queue(topic, queue);
        let is_certain = state.is_certain(reply.open) && !damaged;
        let may_have_none = !(sets || is_certain && reply.open.was_configured);
        if !(has_all && state.may_be_configured || has_none && may_have_none) {
            return broken("P15", format!("{} says {line}, and was given {words}", reply.name));
        }
        if has_all {
            state.has_settings(reply, published);
            if is_certain && !stored::has_settings(Layer::Platter, topic, queue, disk) {
                return broken("P3", format!("{} says {line}, but the platter has no settings", reply.name));
            }
        }
        Ok(())
    }

    /// The message at an offset with its number, if a client was told which it is.
    fn attempt_at(&self, topic: &str, offset: u64) -> Option<(usize, &Attempt)> {
        let number = self.model.logs.get(topic)?.message_at(offset)?;
        Some((number, &self.model.attempts[number]))
    }

    /// Tells the reference queue which messages the reply to a RESERVE may leave out.
    pub(super) fn note_what_may_wait(&mut self, asked: &Asked, queue: &str, reply: &Reply<'_>) {
        let Some(settings) = self.jobs.settings else { return };
        let topic = &asked.topic;
        let may_be_ordered = settings.is_ordered && self.queue(topic, queue).may_be_configured;
        // Only a request that does not wait is held until the queue has looked ahead. That needs room on the disk and in memory.
        let has_looked =
            matches!(asked.ask, Ask::Reserve { wait_ms: 0, .. }) && !self.life.full && self.limits.memory_bytes == 0;
        let may_wait = |offset: &u64| {
            let Some((_, attempt)) = self.attempt_at(topic, *offset).filter(|_| has_looked) else { return true };
            let may_be_early = attempt.due_ms.is_some()
                && self.due_at_the_latest(topic, *offset, attempt).is_none_or(|due_ms| {
                    let waited_ms = (reply.now_ns - reply.open.asked_ns).div_ceil(1_000_000) as i64;
                    self.clock.times_set > 0 || due_ms >= self.clock.wall_ms - waited_ms
                });
            may_be_early || may_be_ordered && attempt.key.is_some()
        };
        let end = self.model.logs.get(topic).map_or(0, |log| log.firm_end);
        self.queue(topic, queue).may_wait = (reply.topic.start_max..end).filter(may_wait).collect();
    }

    /// The time of a scheduled message. `None`: it has a delay, and no reader was told when that has begun.
    fn due_at_the_latest(&self, topic: &str, offset: u64, attempt: &Attempt) -> Option<i64> {
        match attempt.delay_ms() {
            Some(delay_ms) => Some(self.model.logs.get(topic)?.stamps.get(&offset)? + delay_ms),
            None => attempt.due_ms,
        }
    }

    /// Until when a message is certainly not due. `None`: it is not scheduled, or nobody can tell.
    fn due_at_the_earliest(&self, topic: &str, offset: u64) -> Option<i64> {
        let (_, attempt) = self.attempt_at(topic, offset).filter(|_| !self.is_retry(topic, offset))?;
        // The clock may have been set back before the broker has accepted the delay.
        self.due_at_the_latest(topic, offset, attempt).or(attempt.due_ms.filter(|_| self.clock.times_set == 0))
    }

    pub(super) fn is_retry(&self, topic: &str, offset: u64) -> bool {
        self.model.logs.get(topic).is_some_and(|log| log.retries.contains_key(&offset))
    }

    /// A work queue delivers a message: it is for this queue, due, not too old, and its key is free.
    pub(super) fn job_delivered(
        &mut self,
        (topic, queue): (&str, &str),
        reply: &Reply<'_>,
        message: &Message,
        disk: &SimDisk,
    ) -> Check {
        let (Some(settings), offset) = (self.jobs.settings.filter(|_| !self.damaged), message.offset) else {
            return Ok(());
        };
        let wrong = |why: String| broken("P15", format!("{} delivers offset {offset}, {why}", reply.name));
        if let Some(only) = self.model.log(topic).retries.get(&offset).filter(|only| *only != queue) {
            return wrong(format!("which is a retry for {only}"));
        }
        let due_ms = self.due_at_the_earliest(topic, offset);
        if let Some(early_ms) = due_ms.map(|due_ms| due_ms - self.clock.wall_max_ms).filter(|early_ms| *early_ms > 0) {
            return wrong(format!("{early_ms} ms before it is due"));
        }
        if !self.queue(topic, queue).is_certain(reply.open) {
            return Ok(());
        }
        if let Some(stamp_ms) = self.model.log(topic).stamps.get(&offset).copied()
            && settings.expire_ms > 0
            && reply.open.was_configured
            && self.clock.times_set == 0
        {
            let asked_ms = self.clock.wall_ms - (reply.now_ns - reply.open.asked_ns).div_ceil(1_000_000) as i64;
            // A stamp is rounded down, so a delay has certainly ended only one millisecond later.
            let has_delay = self.attempt_at(topic, offset).is_some_and(|(_, attempt)| attempt.delay_ms().is_some());
            let since_ms = due_ms.map_or(stamp_ms, |due_ms| stamp_ms.max(due_ms + i64::from(has_delay)));
            let waited_ms = asked_ms - since_ms;
            if waited_ms > settings.expire_ms as i64 {
                return wrong(format!("which has expired after {waited_ms} ms"));
            }
        }
        match self.holds_its_key((topic, queue), reply, offset, disk).filter(|_| settings.is_ordered) {
            Some(other) => wrong(format!("but offset {other} of the same key is not durably done")),
            None => Ok(()),
        }
    }

    /// A message that has to be over before this one is delivered, and is not.
    fn holds_its_key(
        &self,
        (topic, queue): (&str, &str),
        reply: &Reply<'_>,
        offset: u64,
        disk: &SimDisk,
    ) -> Option<u64> {
        let (log, state) = (self.model.logs.get(topic)?, self.queues.all.get(&(topic.to_owned(), queue.to_owned()))?);
        // A message has no order if the queue has looked at it before it had the setting, or could not read it.
        let from = state.configured_from.filter(|_| !reply.topic.reads_failed)?;
        let ordered =
            |offset: u64| self.attempt_at(topic, offset).filter(|(number, _)| *number >= from).map(|(_, it)| it);
        let key = ordered(offset)?.key.as_ref()?;
        let is_before = |other: &u64| {
            let Some(attempt) = ordered(*other).filter(|attempt| attempt.key.as_ref() == Some(key)) else {
                return false;
            };
            let is_for_it = log.retries.get(other).is_none_or(|only| only == queue) && !log.packed.contains(other);
            let comes_first = *other < offset && attempt.due_ms.is_none();
            is_for_it && *other != offset && (comes_first || state.was_delivered_before(*other, reply.open.asked_ns))
        };
        let mut before: Vec<u64> = (reply.topic.start_max..log.firm_end).filter(is_before).collect();
        before.first()?;
        let journal = Journal::read(Layer::Platter, topic, queue, disk).unwrap_or_default();
        before.retain(|other| !journal.is_done(*other));
        before.first()?;
        let letters = stored::dead_letters(Layer::Platter, topic, disk);
        let may_be_removed = letters.start > 0 || self.letters_were_packed(topic);
        before.into_iter().find(|other| !may_be_removed && !letters.all.contains(&(queue.to_owned(), *other)))
    }

    /// A dead letter says that its message was too old. `time_ms`: when that was published.
    pub(super) fn has_expired(&self, topic: &str, offset: u64, time_ms: i64) -> Check {
        let since_ms = time_ms.max(self.due_at_the_earliest(topic, offset).unwrap_or(time_ms));
        let waited_ms = self.clock.wall_max_ms - since_ms;
        if self.jobs.settings.is_some_and(|settings| waited_ms <= settings.expire_ms as i64) {
            return broken("P15", format!("offset {offset} of {topic} has expired after only {waited_ms} ms"));
        }
        Ok(())
    }
}
