//! Dead letters: how a message leaves a work queue after it was handed out too often.
//!
//! The broker moves the message to the dead-letter topic in three steps. Each step begins only when the step before it
//! is durable. So after a crash the broker repeats only the steps that are missing.
//!
//! 1. It **records** in the journal that the message is dying, with a new sequence number, and forces the journal.
//! 2. It reads the message and **publishes** it `DURABLE` to the dead-letter topic. The publish has a producer id that
//!    belongs to this queue alone, and the recorded sequence number. If the message was already published before a
//!    crash, deduplication finds it (P16).
//! 3. It **confirms** the message in the work queue.
//!
//! Crash story: *the letter that was lost*. If the broker confirmed the message first, and then the power failed, the
//! message would be neither in the queue nor among the dead letters.

use super::Broker;
use crate::effect::FieldValue;
use crate::error::{Code, RequestError};
use crate::format::journal::{self, Dying};
use crate::format::layout;
use crate::group::share::after_ms;
use crate::io::LogKey;
use crate::log::admit::{Admission, Appended, BROKER};
use crate::log::read::{self, Stored};
use crate::protocol::{Body, Content, Level, Publish};
use crate::settings::{Setting, Settings};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// The most messages of one queue that are moved at the same time. This bounds the memory (P13).
const BURIALS_MAX: u64 = 16;
/// The deduplication window of a dead-letter topic, in messages of one queue. A crash can only repeat the moves since
/// the last force of the journal, and these are far fewer.
const LETTERS_KNOWN: u64 = 1_000;
/// The time after which a failed move is tried again.
const RETRY_MS: u64 = 1_000;
/// The prefix of the headers that the broker adds to a dead letter.
const HEADER: &str = "dead-";

/// The progress of a message on its way to the dead-letter topic.
pub(super) enum Burial {
    /// The journal has the record at this offset. It must become durable.
    Recorded(u64),
    /// The message is being read.
    Reading,
    /// The message must be published.
    Publishing(Box<Publish>),
    /// The message is damaged. Reading it is tried again later.
    Damaged,
    /// The message has this offset in the dead-letter topic. It must become durable.
    Published { topic: LogKey, offset: u64 },
}

impl Burial {
    /// Lets a damaged message be read again. Its journal record is already durable, so any offset below the durable
    /// watermark will do.
    pub(super) fn retry(&mut self) {
        if let Burial::Damaged = self {
            *self = Burial::Recorded(0);
        }
    }
}

impl Broker {
    /// Moves every dying message of the queue as far as possible now.
    pub(super) fn bury(&mut self, journal: LogKey) {
        if !self.is_serving() || self.queues.get(journal).is_none() {
            return;
        }
        self.begin_burials(journal);
        let on_the_way: Vec<u64> = self.queues.at(journal).burials.keys().copied().collect();
        for offset in on_the_way {
            self.advance_burial(journal, offset);
        }
        match self.queues.at(journal).burials.is_empty() {
            true => self.queues.burying.remove(&journal),
            false => self.queues.burying.insert(journal),
        };
    }

    /// Does the same for all queues with dying messages. Call this when something has happened that they may wait for.
    pub(super) fn bury_all(&mut self) {
        for journal in self.queues.burying.clone() {
            self.bury(journal);
        }
    }

    fn begin_burials(&mut self, journal: LogKey) {
        loop {
            let queue = self.queues.at(journal);
            if queue.burials.len() >= self.io.scaled(BURIALS_MAX) as usize {
                return;
            }
            let next = queue.share.dying().find(|(offset, _)| !queue.burials.contains_key(offset));
            let Some((offset, dying)) = next else { return };
            // If the journal has no space now, this is tried again when it has.
            let Appended::At(at) = self.append(journal, &journal::encode_dying(offset, dying)) else { return };
            self.want_durable(journal, at);
            self.queues.at(journal).burials.insert(offset, Burial::Recorded(at));
        }
    }

    fn advance_burial(&mut self, journal: LogKey, offset: u64) {
        let queue = self.queues.at(journal);
        match queue.burials.remove(&offset) {
            Some(Burial::Recorded(at)) if self.logs[journal].borrow().durable() > at => {
                queue.burials.insert(offset, Burial::Reading);
                let topic = queue.topic;
                let log = self.logs[topic].clone();
                self.spawn(
                    Some(topic),
                    |io| read::message(io, log, offset),
                    move |broker, result| broker.dead_read(journal, offset, result),
                );
            }
            Some(Burial::Publishing(publish)) => self.publish_dead(journal, offset, publish),
            Some(Burial::Published { topic, offset: at }) => match self.logs.get(topic) {
                Some(log) if log.borrow().durable() > at => self.buried(journal, offset),
                Some(_) => {
                    queue.burials.insert(offset, Burial::Published { topic, offset: at });
                }
                // The dead-letter topic was deleted before the message was durable there: start again.
                None => {}
            },
            Some(other) => {
                queue.burials.insert(offset, other);
            }
            None => {}
        }
    }

    fn dead_read(&mut self, journal: LogKey, offset: u64, result: Result<Option<Stored>, RequestError>) {
        let Some(queue) = self.queues.get_mut(journal) else { return };
        let dying = queue.share.dying().find(|(dying, _)| *dying == offset).map(|(_, dying)| dying);
        match result {
            Ok(Some(stored)) => {
                let Some(dying) = dying else { return };
                let publish = Box::new(self.letter(journal, offset, dying, stored));
                self.queues.at(journal).burials.insert(offset, Burial::Publishing(publish));
                self.advance_burial(journal, offset);
            }
            // Retention has removed the message.
            Ok(None) => self.buried(journal, offset),
            Err(error) => {
                queue.burials.insert(offset, Burial::Damaged);
                if queue.share.note_damaged(offset) {
                    self.report_damage(&error);
                }
                self.retry_burials(journal);
            }
        }
        self.bury(journal);
        self.arm_queue(journal);
    }

    /// Builds the dead letter: the message with headers that say where it comes from, how often it was handed out, and
    /// what happened after its last delivery.
    fn letter(&mut self, journal: LogKey, offset: u64, dying: Dying, stored: Stored) -> Publish {
        let producer = u64::from_be_bytes(*self.logs[journal].borrow().id.first_chunk().expect("it has 16 bytes"));
        let queue = self.queues.at(journal);
        let topic = &self.topics.get(queue.topic).expect("it has a queue").name;
        // Remove the headers of an earlier death.
        let Stored { timestamp_ms, mut attributes, value } = stored;
        attributes.headers.retain(|(name, _)| !name.starts_with(HEADER.as_bytes()));
        let told: [(&str, String); 6] = [
            ("topic", topic.clone()),
            ("group", queue.group.clone()),
            ("offset", offset.to_string()),
            ("deliveries", queue.share.deliveries(offset).to_string()),
            ("reason", dying.reason.as_str().to_string()),
            ("time", timestamp_ms.to_string()),
        ];
        let told = told.map(|(name, value)| (format!("{HEADER}{name}").into_bytes(), value.into_bytes()));
        attributes.headers.extend(told);
        Publish {
            topic: Some(layout::dead_letters(topic).into()),
            level: Level::Durable,
            id: Some((producer, dying.sequence)),
            content: Content::Message { attributes, value: Body::One(value) },
        }
    }

    fn publish_dead(&mut self, journal: LogKey, offset: u64, publish: Box<Publish>) {
        let name = publish.topic.clone().expect("dead letters have a topic of their own");
        let Some(dead) = self.topics.named(&name) else {
            // The deduplication window must cover every publish that a crash can repeat, even if the default for other
            // topics is shorter.
            let mut settings = Settings::NONE;
            settings.set(Setting::DedupSequences, Some(LETTERS_KNOWN));
            settings.set(Setting::DedupMs, Some(0));
            let result = self.create_topic(&name, settings, String::new());
            self.queues.at(journal).burials.insert(offset, Burial::Publishing(publish));
            if let Err(error) = result {
                self.report_stuck(&name, error);
                self.retry_burials(journal);
            }
            return;
        };
        let log = self.logs[dead].clone();
        let admission = log.borrow_mut().admit(BROKER, &mut None, &publish);
        self.logs.pump_soon(dead);
        let at = match admission {
            Admission::Admitted(at) => at,
            Admission::Known(first) => first.offset,
            refused => {
                if let Admission::Refused(error) = refused {
                    self.report_stuck(&name, error);
                }
                self.queues.at(journal).burials.insert(offset, Burial::Publishing(publish));
                return self.retry_burials(journal);
            }
        };
        if log.borrow().durable() > at {
            return self.buried(journal, offset);
        }
        self.queues.at(journal).burials.insert(offset, Burial::Published { topic: dead, offset: at });
        self.want_durable(dead, at);
    }

    /// The message is durable in the dead-letter topic, or retention has removed it: confirms it in the work queue.
    fn buried(&mut self, journal: LogKey, offset: u64) {
        let queue = self.queues.at(journal);
        queue.burials.remove(&offset);
        queue.share.finish(offset);
        queue.journal.push(journal::encode_confirm(&[(offset, 1)]));
        self.run_operations(journal);
        self.wake_queue(journal);
    }

    fn retry_burials(&mut self, journal: LogKey) {
        let at_ns = after_ms(self.now().monotonic_ns, RETRY_MS);
        self.queues.at(journal).retry_ns.get_or_insert(at_ns);
        self.arm_queue(journal);
    }

    /// Reports why dead letters can't be published. This is repeated with each attempt.
    fn report_stuck(&self, topic: &str, error: RequestError) {
        // A full disk has a report of its own.
        if error.code != Code::DiskFull {
            let fields = [("topic", FieldValue::Text(topic.into())), ("reason", FieldValue::Text(error.sentence))];
            self.report("DEAD_LETTERS_WAIT", Vec::from(fields));
        }
    }
}
