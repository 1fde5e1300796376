//! Reads replies line by line, and checks each line against everything that was promised before.

use super::{Awaited, Delivery, Ledger, SETTING};
use crate::enumerate::contents::{Contents, Payload};
use crate::enumerate::queue::Queue;
use crate::enumerate::workload::{ClientId, Keeps};
use crate::enumerate::workload::{LATER, LATER_MS};
use crate::promise::{Broken, Check, broken};
use std::ops::Range;

/// Whether the reply is complete with this line.
type Line = Result<bool, Broken>;

impl Ledger {
    /// A client receives a line of a reply.
    pub(in crate::enumerate) fn line(&mut self, client: ClientId, line: &str) -> Check {
        if let Some(beside) = self.beside(client) {
            return beside.line(client, line);
        }
        let request = self.waiting.get(&client).and_then(|waiting| waiting.front()).cloned();
        let Some(request) = request else { return broken("P14", format!("a reply without a request: {line}")) };
        if let Awaited::Transaction(owners) = &request {
            return self.transaction_ended(client, owners, line);
        }
        let words: Vec<&str> = line.splitn(3, ' ').collect();
        let is_complete = match &request {
            Awaited::Read | Awaited::ReadOne(_) | Awaited::Fetch(_) => self.delivery(client, &request, line, &words)?,
            Awaited::Reserve(..)
            | Awaited::Confirm(..)
            | Awaited::Abort(..)
            | Awaited::Pending(_)
            | Awaited::DeleteQueue(_)
            | Awaited::Letters => self.queue_line(client, &request, line, &words)?,
            Awaited::Cancel(..) | Awaited::Job => self.job_line(&request, line)?,
            _ => self.other_line(client, &request, line, &words)?,
        };
        if is_complete {
            self.waiting.get_mut(&client).expect("seen above").pop_front();
        }
        Ok(())
    }

    /// A line of messages from a log.
    fn delivery(&mut self, client: ClientId, request: &Awaited, line: &str, words: &[&str]) -> Line {
        match (request, words) {
            (_, ["MSG", offset, payload]) => {
                let offset = offset.parse().expect("an offset");
                self.in_order(offset, offset + 1, line)?;
                let payload = self.delivered(offset, payload)?;
                self.reply.messages.push((offset, payload));
                return Ok(false);
            }
            (_, ["GAP", first, next]) => {
                let gap: (u64, u64) = (first.parse().expect("an offset"), next.parse().expect("an offset"));
                if self.packs {
                    self.are_done(gap.0..gap.1)?;
                } else {
                    self.may_begin_at(gap.1)?;
                    if self.reply.next.is_some() {
                        return broken("P2", format!("a gap in the middle of a log: {line}"));
                    }
                }
                self.in_order(gap.0, gap.1, line)?;
                self.reply.gaps.push(gap);
                return Ok(false);
            }
            (Awaited::Read, ["END", ..]) => {
                let Delivery { gaps, messages, next } = std::mem::take(&mut self.reply);
                let start = if self.packs { 0 } else { gaps.first().map_or(0, |(_, next)| *next) };
                let firsts =
                    gaps.first().map(|(first, _)| *first).into_iter().chain(messages.first().map(|(at, _)| *at));
                if let Some(first) = firsts.min().filter(|first| *first != 0) {
                    return broken("P2", format!("a READ from 0 begins at {first}"));
                }
                (self.contents.start, self.contents.is_gone) = (start, false);
                self.purged = self.purged.max(start);
                self.contents.log = messages.into_iter().collect();
                self.contents.end = next.unwrap_or(start);
            }
            (Awaited::ReadOne(offset), ["END", ..]) => {
                let Delivery { gaps, messages, .. } = std::mem::take(&mut self.reply);
                if gaps.is_empty() && !matches!(&messages[..], [(found, _)] if found == offset) {
                    return broken("P2", format!("a READ of offset {offset} found {messages:?}"));
                }
            }
            (Awaited::Fetch(group), ["END", ..]) => {
                let Delivery { gaps, messages, next } = std::mem::take(&mut self.reply);
                if let Some(next) = next {
                    self.delivered.insert((client, *group), next);
                }
                let first = gaps.first().map(|(first, _)| *first).or(messages.first().map(|(first, _)| *first));
                let committed = first.unwrap_or(self.contents.end);
                self.contents.committed.insert(group, committed);
            }
            (Awaited::Read | Awaited::Fetch(_), ["ERR", "NO_TOPIC", _]) if self.may_be_gone => self.topic_is_gone(),
            _ => return unexpected(request, line, words),
        }
        Ok(true)
    }

    /// A line about a work queue or its dead letters.
    fn queue_line(&mut self, client: ClientId, request: &Awaited, line: &str, words: &[&str]) -> Line {
        let now_ms = self.clock_ms;
        match (request, words) {
            (Awaited::Reserve(..), ["GAP", first, next]) => {
                self.are_done(first.parse().expect("an offset")..next.parse().expect("an offset"))?;
                return Ok(false);
            }
            (Awaited::Reserve(queue, lease_ms, asked_ms), ["MSG", offset, payload]) => {
                let offset = offset.parse().expect("an offset");
                let payload = self.delivered(offset, payload)?;
                if payload.starts_with(LATER) && now_ms < self.sent_ms[&payload] + LATER_MS {
                    return broken("P15", format!("{payload} is delivered before it is due"));
                }
                self.job_delivered(queue, offset)?;
                self.queue(queue).delivered(offset, client, *lease_ms, (*asked_ms, now_ms))?;
                return Ok(false);
            }
            (Awaited::Reserve(queue, ..), ["END", ..]) => self.queue(queue).reserve_ended(true),
            (Awaited::Reserve(queue, ..), ["ERR", "HALTED" | "STOPPING", _]) => self.queue(queue).reserve_ended(false),
            (Awaited::Reserve(queue, ..), ["ERR", "NO_GROUP", _]) if self.queue(queue).may_be_gone => {
                self.queue(queue).reserve_ended(false);
            }
            (Awaited::Confirm(queue, offsets), ["CONFIRMED", count]) if count.parse() == Ok(offsets.len()) => {
                self.nothing_failed(line)?;
                self.queue(queue).confirm_ended(offsets, client, now_ms, Some(true))?;
            }
            (Awaited::Confirm(queue, offsets), ["ERR", "NOT_RESERVED", _]) => {
                self.queue(queue).confirm_ended(offsets, client, now_ms, Some(false))?;
            }
            (Awaited::Confirm(queue, offsets), ["ERR", "HALTED" | "STOPPING" | "NO_GROUP", _]) => {
                self.queue(queue).confirm_ended(offsets, client, now_ms, None)?;
            }
            (Awaited::Abort(queue, offset), ["ABORTED", told]) if told.parse() == Ok(*offset) => {
                self.queue(queue).aborted(*offset, client);
            }
            (Awaited::Pending(queue), ["PENDING", offset, rest]) => {
                let offset = offset.parse().expect("an offset");
                let deliveries = rest.split(' ').find_map(|word| word.strip_prefix("deliveries=")?.parse().ok());
                let deliveries = deliveries.expect("a number of deliveries");
                self.queue(queue).is_pending(offset, deliveries)?;
                if rest.contains("state=dying") {
                    let what =
                        format!("offset {offset} never becomes a dead letter: it is dying, and the broker is quiet");
                    return broken("P15", what);
                }
                self.contents.pending.entry(queue).or_default().push((offset, deliveries));
                return Ok(false);
            }
            (Awaited::DeleteQueue(queue), ["DELETED", ..]) => {
                self.nothing_failed(line)?;
                self.queue(queue).deleted();
            }
            (Awaited::Letters, ["MSG", offset, payload]) => {
                self.dead_letter(offset.parse().expect("an offset"), payload, line)?;
                return Ok(false);
            }
            (Awaited::Letters, ["END", ..]) => self.reply.next = None,
            // There are no dead letters.
            (Awaited::Letters, ["ERR", "NO_TOPIC", _])
            | (Awaited::Pending(_), ["END", ..])
            | (Awaited::DeleteQueue(_), ["ERR", "NO_GROUP", _]) => {}
            _ => return unexpected(request, line, words),
        }
        Ok(true)
    }

    /// A line of any other reply.
    fn other_line(&mut self, client: ClientId, request: &Awaited, line: &str, words: &[&str]) -> Line {
        match (request, words) {
            (Awaited::Publish(payloads), ["OK", offset, level]) => {
                let level = match level.split_once(' ') {
                    Some((level, count)) if count.parse() == Ok(payloads.len()) => level,
                    Some(_) => return unexpected(request, line, words),
                    None => level,
                };
                let first: u64 = offset.parse().expect("an offset");
                for (payload, offset) in payloads.iter().zip(first..) {
                    self.published(offset, payload.clone(), level)?;
                }
            }
            (Awaited::Publish(payloads), ["ERR", "OVER_CAPACITY", _]) if self.may_refuse => {
                self.refused.extend(payloads.iter().cloned());
            }
            (Awaited::Ack(group, offset), ["ACKED", committed]) => {
                self.nothing_failed(line)?;
                let delivered = self.delivered.get(&(client, *group)).copied().unwrap_or(0);
                // An ACK at or below the committed offset is always accepted, because it changes nothing.
                let known = self.acked.get(group).max(self.contents.committed.get(group)).copied().unwrap_or(0);
                if *offset >= delivered.max(known) {
                    let what = format!(
                        "ACK {offset} was accepted from a consumer that was sent only offsets below {delivered}"
                    );
                    return broken("P6", what);
                }
                let committed = committed.parse().expect("an offset");
                let acked = self.acked.entry(group).or_default();
                if committed < *acked {
                    return broken("P5", format!("group {group} was at {acked} and is at {committed} now"));
                }
                // A SEEK that was sent behind the ACK may move the group back at any moment.
                let sought = self.waiting.values().flatten().filter_map(|request| match request {
                    Awaited::Seek(moved, to) if moved == group => Some(*to),
                    _ => None,
                });
                *acked = sought.fold(committed, u64::min);
            }
            (Awaited::Purge(before), ["PURGED", start]) => {
                self.nothing_failed(line)?;
                let start: u64 = start.parse().expect("an offset");
                self.may_begin_at(start)?;
                if start < *before {
                    return broken("P12", format!("PURGE {before} was answered {line}"));
                }
                self.purged = self.purged.max(start);
            }
            (Awaited::Seek(group, offset), ["SOUGHT", told]) if told.parse() == Ok(*offset) => {
                self.nothing_failed(line)?;
                self.asked.insert(group, *offset);
            }
            (Awaited::Create, ["CREATED", ..]) => self.may_be_gone = false,
            (Awaited::Delete, ["DELETED", ..]) => {
                self.nothing_failed(line)?;
                self.forget_topic();
            }
            (Awaited::DeleteGroup(group), ["DELETED", ..]) => {
                self.nothing_failed(line)?;
                self.asked.insert(group, 0);
            }
            (Awaited::Alter(value), ["ALTERED", "default"]) => {
                self.nothing_failed(line)?;
                self.acked.insert(SETTING, *value);
            }
            (Awaited::Settings, ["SETTING", name, rest]) => {
                if *name == SETTING {
                    let value = rest.split(' ').next().and_then(|value| value.parse().ok()).expect("a number");
                    self.contents.committed.insert(SETTING, value);
                }
                return Ok(false);
            }
            (Awaited::Settings, ["END", ..]) => {
                let value = self.contents.committed[SETTING];
                let acked = self.acked.insert(SETTING, value).unwrap_or(0);
                // A value that a client was shown once must stay (crash story: ACKED from the cache).
                if value < acked {
                    return broken("P3", format!("{SETTING} was {acked} and is {value} now"));
                }
            }
            (Awaited::Status, ["STATUS", ..]) => self.status(line)?,
            (Awaited::Status, ["ERR", "NO_TOPIC", _]) if self.may_be_gone => self.topic_is_gone(),
            (Awaited::DeleteGroup(_), ["ERR", "NO_GROUP", _]) | (Awaited::Ack(..), ["ERR", "NOT_DELIVERED", _]) => {}
            _ => return unexpected(request, line, words),
        }
        Ok(true)
    }

    /// A publish was answered with this offset and level.
    fn published(&mut self, offset: u64, payload: Payload, level: &str) -> Check {
        self.nothing_failed(&format!("OK {offset} {level}"))?;
        for (promise, known) in [("P2", &self.durable), ("P4", &self.seen)] {
            if let Some(other) = known.get(&offset).filter(|other| **other != payload) {
                return broken(promise, format!("offset {offset} belongs to {other:?} and was given to {payload:?}"));
            }
        }
        if level == "DURABLE" {
            self.durable.insert(offset, payload.clone());
        }
        if level != "ACCEPTED" {
            self.written.insert(offset, payload);
        }
        Ok(())
    }

    /// A reader was sent a message.
    fn delivered(&mut self, offset: u64, payload: &str) -> Result<Payload, Broken> {
        let Some(payload) = self.sent.get(payload).cloned() else {
            return broken("P7", format!("offset {offset} was delivered as {payload:?}, which nobody sent"));
        };
        if self.deleted.contains(&payload) {
            return broken("P12", format!("{payload:?} was in a topic that was deleted, and is delivered again"));
        }
        if self.refused.contains(&payload) {
            return broken("P11", format!("{payload:?} was refused, and is delivered at offset {offset}"));
        }
        for (promise, known) in [("P1", &self.durable), ("P4", &self.seen)] {
            if let Some(other) = known.get(&offset).filter(|other| **other != payload) {
                return broken(promise, format!("offset {offset} is {other:?} and was delivered as {payload:?}"));
            }
        }
        self.seen.insert(offset, payload.clone());
        Ok(payload)
    }

    /// A reader was sent a dead letter.
    fn dead_letter(&mut self, at: u64, payload: &str, line: &str) -> Check {
        let Some(payload) = self.sent.get(payload).cloned() else {
            return broken("P7", format!("dead letter {at} is {payload:?}, which nobody sent"));
        };
        if let Some(other) = self.letters.get(&at).filter(|other| **other != payload) {
            return broken("P4", format!("dead letter {at} was {other:?} and is {payload:?} now"));
        }
        if let Some((other, _)) = self.contents.letters.iter().find(|(_, other)| **other == payload) {
            return broken("P16", format!("dead letters {other} and {at} are both {payload:?}"));
        }
        self.in_order(at, at + 1, line)?;
        self.letters.insert(at, payload.clone());
        self.contents.letters.insert(at, payload);
        Ok(())
    }

    /// The broker acknowledges something. No force may have failed before (P10).
    fn nothing_failed(&self, line: &str) -> Check {
        if self.a_force_failed {
            broken("P10", format!("a client was told {line} after a force had failed"))
        } else {
            Ok(())
        }
    }

    /// Messages and gaps follow each other without a hole.
    fn in_order(&mut self, first: u64, next: u64, line: &str) -> Check {
        match self.reply.next.replace(next) {
            Some(expected) if expected != first => {
                broken("P2", format!("offset {expected} should come next in the reply, but there is {line}"))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn queue(&mut self, name: &str) -> &mut Queue {
        self.queues.get_mut(name).expect("a queue of the workload")
    }

    /// Whether all queues may be done with the message (P12).
    pub(super) fn is_done(&self, offset: u64) -> bool {
        let is_done = |queue: &Queue| queue.may_be_confirmed(offset) || queue.may_be_dead(offset, self.deliveries_max);
        !self.queues.is_empty() && self.queues.values().all(is_done)
    }

    /// A client is told that these messages are gone.
    fn are_done(&self, mut gone: Range<u64>) -> Check {
        match gone.find(|offset| *offset >= self.purge_asked && !self.is_done(*offset)) {
            Some(offset) => broken("P12", format!("offset {offset} is gone, but not every queue is done with it")),
            None => Ok(()),
        }
    }

    /// The marks of a quiet broker: everything is forced, and readers have seen all of it.
    fn status(&mut self, line: &str) -> Check {
        let number = |name: &str| {
            let field = line.split(' ').find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
            field.and_then(|value| value.parse::<u64>().ok()).expect("a number in the status")
        };
        let (start, durable, written, next) = (number("start"), number("durable"), number("written"), number("next"));
        let read = self.contents.end;
        if self.packs {
            // READ tells a removed beginning as a gap, like a hole in the middle. Only STATUS says where the log begins.
            self.may_begin_at(start)?;
            self.contents.start = start;
            self.purged = self.purged.max(start);
        }
        if start != self.contents.start || durable != next || written != next || read != next {
            return broken("P2", format!("readers see messages below {read}, but the marks are {line}"));
        }
        Ok(())
    }

    /// P12: everything below `start` is removed. A PURGE has asked for that, or retention allows it.
    fn may_begin_at(&self, start: u64) -> Check {
        let asked = |group: &&str| self.asked.get(*group).copied().unwrap_or(0);
        let mut known = self.durable.iter().chain(&self.written).chain(&self.seen);
        let may_go = match self.keeps {
            None | Some(Keeps::All) => false,
            Some(Keeps::Unconsumed) => {
                self.groups.iter().all(|group| start <= asked(group))
                    && (self.queues.is_empty() || (0..start).all(|offset| self.is_done(offset)))
            }
            Some(Keeps::Ms(_)) => !known.any(|(offset, payload)| *offset < start && self.is_young(payload)),
            Some(Keeps::Last(count)) => start + count <= self.sent.len() as u64,
        };
        if start > self.purge_asked && !may_go {
            let (purge, keeps) = (self.purge_asked, self.keeps);
            return broken(
                "P12",
                format!("the log begins at {start}, but PURGE asked for {purge}, and {keeps:?} is kept"),
            );
        }
        Ok(())
    }

    /// Whether the message is not too old yet, by the latest wall time.
    pub(super) fn is_young(&self, payload: &Payload) -> bool {
        let Some(Keeps::Ms(ms)) = self.keeps else { return false };
        self.sent_ms.get(payload).is_some_and(|sent| self.clock_ms_max - sent <= ms)
    }

    fn topic_is_gone(&mut self) {
        self.forget_topic();
        self.contents = Contents { is_gone: true, ..Contents::default() };
    }

    /// The topic was deleted. Its messages must never be delivered again, and no promise about it remains.
    fn forget_topic(&mut self) {
        let promised = [std::mem::take(&mut self.durable), std::mem::take(&mut self.written)];
        self.deleted.extend(promised.into_iter().flat_map(std::collections::BTreeMap::into_values));
        self.deleted.extend(self.sent.iter().cloned());
        self.seen.clear();
        self.acked.clear();
        self.asked.clear();
        self.queues.values_mut().for_each(Queue::deleted);
        (self.purged, self.purge_asked) = (0, 0);
    }
}

/// A line that is not the usual reply. It is legal only if the process ends.
pub(super) fn unexpected(request: &Awaited, line: &str, words: &[&str]) -> Line {
    let promise = match words {
        ["ERR", "HALTED" | "STOPPING", _] => return Ok(true),
        ["ERR", "CORRUPT", _] => "P7",
        ["ERR", ..] => "P6",
        _ => "P14",
    };
    broken(promise, format!("{request:?} was answered {line}"))
}
