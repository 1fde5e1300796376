//! Reading without a group: READ, READRAW and FIND.

use super::Broker;
use super::requests::{Carried, Outcome};
use super::waits::Cause;
use crate::effect::FieldValue;
use crate::error::{Code, RequestError};
use crate::io::LogKey;
use crate::log::read::{self, Wanted};
use crate::protocol::{Messages, ReadFrom, Reply, Request, Ticket, TopicRef};
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::vec::Vec;

/// A running READ. It reads one topic after the other.
struct Reading {
    ticket: Ticket,
    /// The topics that are left, and the first offset to read in each.
    topics: VecDeque<(LogKey, u64)>,
    names_topics: bool,
    max: u64,
    bytes_max: u64,
    meta: bool,
    messages: Messages,
    /// The approximate size of the messages in a reply.
    bytes: u64,
}

impl Broker {
    pub(super) fn read(
        &mut self,
        ticket: Ticket,
        from: &[(TopicRef, ReadFrom)],
        max: u64,
        wait_ms: u64,
        meta: bool,
    ) -> Carried {
        let mut topics = VecDeque::new();
        let mut places = Vec::with_capacity(from.len());
        for (topic, place) in from {
            let key = self.topics.find_or_error(topic)?;
            let (start, durable) = self.range_of(key);
            let offset = match place {
                ReadFrom::Offset(offset) if *offset > durable => return Err(out_of_range(*offset, start, durable)),
                ReadFrom::Offset(offset) => *offset,
                ReadFrom::End => durable,
            };
            places.push((key, offset));
            if offset < self.visible_in(key)? {
                topics.push_back((key, offset));
            }
        }
        if !topics.is_empty() {
            let reading = Reading {
                ticket,
                topics,
                names_topics: from.len() > 1,
                max,
                bytes_max: self.reply_bytes_max(ticket.connection),
                meta,
                messages: Messages::default(),
                bytes: 0,
            };
            self.clients.is_busy_with(ticket);
            self.read_next(reading);
            return Ok(Outcome::Later);
        }
        let lines = places.iter().map(|(key, _)| Cause::Line(*key)).collect();
        Ok(match self.no_messages_yet(lines, wait_ms) {
            Outcome::WaitForMessages(causes, until_ns) => {
                // After the wait the request reads from the same offsets. The end will be another one then.
                let offsets = places.iter().map(|(_, offset)| ReadFrom::Offset(*offset));
                let from = from.iter().map(|(topic, _)| topic.clone()).zip(offsets).collect();
                self.wait(ticket, Request::Read { from, max, wait_ms, meta }, causes, Some(until_ns));
                Outcome::Later
            }
            other => other,
        })
    }

    /// Reads from the next topic. Sends the reply if there is no topic left or the reply is full.
    fn read_next(&mut self, mut reading: Reading) {
        let left = reading.max - reading.messages.count();
        let bytes_max = reading.bytes_max.saturating_sub(reading.bytes);
        let next = reading.topics.pop_front().filter(|_| left > 0 && bytes_max > 0);
        // A topic may have been deleted while the one before it was read.
        let Some((key, offset, log)) = next.and_then(|(key, offset)| Some((key, offset, self.logs.get(key)?.clone())))
        else {
            return self
                .clients
                .answer(reading.ticket, &Reply::Messages { messages: reading.messages, meta: reading.meta });
        };
        let limit = log.borrow().visible();
        let wanted = Wanted { next: offset, limit, messages_max: left, bytes_max, hint: None };
        self.spawn(
            Some(key),
            |io| read::deliver(io, log, wanted),
            move |broker, delivered| {
                if broker.clients.get(reading.ticket.connection).is_none() {
                    return;
                }
                if let Some(damage) = delivered.damage {
                    broker.report_damage(&damage);
                    if delivered.messages.is_empty() && reading.messages.is_empty() {
                        return broker.clients.answer(reading.ticket, &Reply::Error(damage));
                    }
                    // Deliver the messages before the damaged one. The next request gets the error.
                    reading.topics.clear();
                }
                if reading.names_topics && !delivered.messages.is_empty() {
                    reading.messages.push_topic(broker.logs[key].borrow().name.clone());
                }
                if delivered.count < left && delivered.next < limit {
                    reading.messages.cut();
                }
                reading.messages.append(delivered.messages);
                reading.bytes += delivered.bytes;
                broker.read_next(reading);
            },
        );
    }

    pub(super) fn report_damage(&mut self, damage: &RequestError) {
        self.heal_for_readers();
        self.report("CORRUPT_RECORD", Vec::from([("reason", FieldValue::Text(damage.sentence.clone()))]));
    }

    pub(super) fn read_raw(&mut self, ticket: Ticket, topic: &TopicRef, offset: u64, bytes_max: u64) -> Carried {
        let key = self.topics.find_or_error(topic)?;
        let (start, limit) = self.range_of(key);
        if offset < start || offset > limit {
            return Err(out_of_range(offset, start, limit));
        }
        let nothing = Reply::Frames { first: offset, frames: None };
        let (visible, active) = (self.visible_in(key)?, self.logs[key].borrow().active().base);
        if offset >= active || visible < active {
            return Ok(Outcome::Answered(nothing));
        }
        self.clients.is_busy_with(ticket);
        let log = self.logs[key].clone();
        self.spawn(
            Some(key),
            |io| read::raw(io, log, offset, bytes_max),
            move |broker, result| {
                let reply = match result {
                    Ok(Some(raw)) => Reply::Frames { first: raw.first, frames: Some((raw.range, raw.salt)) },
                    Ok(None) => nothing,
                    Err(error) => Reply::Error(error),
                };
                broker.clients.answer(ticket, &reply);
            },
        );
        Ok(Outcome::Later)
    }

    pub(super) fn find(&mut self, ticket: Ticket, topic: &TopicRef, time_ms: i64) -> Carried {
        let key = self.topics.find_or_error(topic)?;
        let (_, limit) = self.range_of(key);
        self.clients.is_busy_with(ticket);
        let log = self.logs[key].clone();
        self.spawn(
            Some(key),
            |io| read::find_time(io, log, time_ms, limit),
            move |broker, result| {
                let reply = result.map_or_else(Reply::Error, |offset| Reply::Found { offset });
                broker.clients.answer(ticket, &reply);
            },
        );
        Ok(Outcome::Later)
    }

    /// Answers with the state of a topic, its first and its last message.
    pub(super) fn describe(&mut self, ticket: Ticket, topic: &TopicRef) -> Carried {
        let key = self.topics.find_or_error(topic)?;
        let (start, limit) = (self.logs[key].borrow().start, self.visible_in(key)?);
        let bytes_max = self.reply_bytes_max(ticket.connection);
        self.clients.is_busy_with(ticket);
        let log = self.logs[key].clone();
        let one = move |next| Wanted { next, limit, messages_max: 1, bytes_max, hint: None };
        self.spawn(
            Some(key),
            move |io| async move {
                let first = read::deliver(io.clone(), log.clone(), one(start)).await;
                let last = read::deliver(io, log, one(limit.saturating_sub(1).max(start))).await;
                (first, last)
            },
            move |broker, (first, last)| {
                let reply = match first.damage.or(last.damage) {
                    Some(damage) => Reply::Error(damage),
                    None => {
                        let status = Box::new(broker.topic_status(key));
                        Reply::Description { status, first: first.messages, last: last.messages }
                    }
                };
                broker.clients.answer(ticket, &reply);
            },
        );
        Ok(Outcome::Later)
    }

    /// The offsets of the durable messages: from the log start offset up to the durable watermark.
    pub(super) fn range_of(&self, key: LogKey) -> (u64, u64) {
        let log = self.logs[key].borrow();
        (log.start, log.durable())
    }

    /// Consumers get the messages of the topic below this offset. Fails if they would wait for copies that the broker does not have.
    pub(super) fn visible_in(&self, key: LogKey) -> Result<u64, RequestError> {
        let log = self.logs[key].borrow();
        if log.rules.visible.definition().needs_copies && !self.has_copies() {
            let sentence = format!(
                "topic {} delivers only messages that copies have (visible=replicated), and this broker has none; start it with --copy, or \
                 ALTER @{} visible=durable",
                log.name, log.name
            );
            return Err(RequestError::new(Code::NoCopies, sentence));
        }
        Ok(log.visible())
    }
}

pub(super) fn out_of_range(offset: u64, start: u64, durable: u64) -> RequestError {
    RequestError::new(
        Code::OutOfRange,
        format!("offset {offset} is outside the log, which goes from {start} to {durable}"),
    )
}
