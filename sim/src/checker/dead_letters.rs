//! Dead letters: each is a message that was delivered too often, and each such message becomes one (P15).

use super::Checker;
use super::queues::name_of;
use super::reply::{Delivery, unpercent};
use crate::disk::SimDisk;
use crate::model::work_queue::Letter;
use crate::promise::{Check, broken};
use crate::stored::{self, Journal, Layer};
use plimsoll_core::engine::error::Code;
use plimsoll_core::engine::format::layout;
use std::collections::BTreeMap;

impl Checker {
    /// A reader gets dead letters of a topic.
    pub(super) fn dead_letters_read(&mut self, topic: &str, delivery: &Delivery, max: u64, disk: &SimDisk) -> Check {
        delivery.has_at_most(max)?;
        if let Some((.., next)) = delivery.gaps.last() {
            self.queues.letters_start.insert(topic.to_owned(), *next);
        }
        for message in &delivery.messages {
            self.is_durable(&layout::dead_letters(topic), message.offset, disk)?;
            if !self.damaged {
                let words = message.meta.as_deref().unwrap_or_default();
                self.dead_letter(topic, message.offset, &message.value, words, disk)?;
            }
        }
        Ok(())
    }

    /// A dead letter at offset `at`. It has the message as it was published, and headers that say how it died.
    fn dead_letter(&mut self, topic: &str, at: u64, value: &[u8], words: &[String], disk: &SimDisk) -> Check {
        let header = |name: &str| {
            let mut values =
                words.iter().filter_map(|word| word.strip_prefix("h.dead-")?.strip_prefix(name)?.strip_prefix('='));
            values.next().map(|value| String::from_utf8_lossy(&unpercent(value)).into_owned())
        };
        let number = |name: &str| header(name).and_then(|value| value.parse::<u64>().ok());
        let (Some(of), Some(queue), Some(offset), Some(deliveries), Some(reason), Some(time)) = (
            header("topic"),
            header("group"),
            number("offset"),
            number("deliveries"),
            header("reason"),
            number("time"),
        ) else {
            return broken("P15", format!("dead letter {at} of {topic} has not all headers: {words:?}"));
        };
        if of != topic {
            return broken("P15", format!("dead letter {at} of {topic} says that it comes from {of}"));
        }
        // After a deletion, the offset may belong to another message by now.
        let was_deleted = self.queue(topic, &queue).deletions > 0;
        let number = if was_deleted {
            let is_it = |attempt: &crate::model::Attempt| attempt.topic == topic && attempt.payload == value;
            match self.model.attempts.iter().position(is_it) {
                Some(number) => number,
                None => {
                    return broken("P15", format!("dead letter {at} of {topic} is a message that nobody published"));
                }
            }
        } else {
            self.delivered(topic, offset, value, 0, disk)?
        };
        // The id of the message is replaced by one of the broker.
        let is_published = |word: &&String| !word.starts_with("h.dead-") && !word.starts_with("id=");
        let published: Vec<String> = words.iter().filter(is_published).cloned().collect();
        self.meta(number, offset, &published, None, false)?;
        if !was_deleted {
            self.model.stamped(topic, offset, time as i64)?;
            if reason == "too-old" {
                self.has_expired(topic, offset, time as i64)?;
            }
        }
        let letter = Letter { offset, deliveries, reason };
        let known = self.queues.letters.entry(topic.to_owned()).or_default();
        let before = known.entry(at).or_insert_with(|| (queue.clone(), letter.clone()));
        if *before != (queue.clone(), letter.clone()) {
            return broken("P1", format!("dead letter {at} of {topic} was {before:?} before, and is {letter:?} now"));
        }
        // Each queue writes its dead letters with a producer id of its own. If there are more queues than producers that the broker
        // remembers, it may write a dead letter twice.
        let queues = self.queues.all.iter().filter(|((of, _), _)| of == topic);
        let producers: u64 = queues.map(|(_, queue)| 1 + queue.deletions).sum();
        let is_known = producers <= u64::from(self.limits.producers_max);
        let limits = self.queue_limits(topic);
        self.queue(topic, &queue).died(&name_of(topic, &queue), &letter, at, is_known, &limits)
    }

    /// Judges an error instead of dead letters.
    pub(super) fn judge_dead_letter_error(&self, topic: &str, code: Code) -> Check {
        let legal = match code {
            // There are no dead letters.
            Code::NoTopic => self.queues.letters.get(topic).is_none_or(BTreeMap::is_empty),
            Code::Corrupt => self.life.read_failed || self.damaged,
            _ => self.life.explains(code),
        };
        if legal {
            Ok(())
        } else {
            broken("P15", format!("READ of the dead letters of {topic} was answered by ERR {code}"))
        }
    }

    /// Whether packing has removed dead letters of a topic, because they were retried.
    pub(super) fn letters_were_packed(&self, topic: &str) -> bool {
        self.model.logs.get(&layout::dead_letters(topic)).is_some_and(|log| !log.packed.is_empty())
    }

    /// The offset after the last dead letter of a topic that a reader has seen.
    pub(crate) fn letters_end(&self, topic: &str) -> u64 {
        self.queues.letters.get(topic).and_then(|letters| letters.keys().last()).map_or(0, |last| last + 1)
    }

    /// A process ends. Every message that a queue is done with, and that nobody has confirmed, is a durable dead letter (crash story: the
    /// letter that was lost).
    pub(crate) fn dead_letters_are_durable(&mut self, disk: &SimDisk) -> Check {
        if self.damaged {
            return Ok(());
        }
        let keys: Vec<(String, String)> = self.queues.all.keys().cloned().collect();
        for (topic, queue) in keys {
            let messages_die = self.queue_limits(&topic).has_letters();
            let (end, start_max) = self.model.logs.get(&topic).map_or((0, 0), |log| (log.firm_end, log.start_max));
            let state = self.queue(&topic, &queue);
            if !messages_die || state.deletions > 0 {
                continue;
            }
            let Some(journal) = Journal::read(Layer::Cache, &topic, &queue, disk) else { continue };
            let done = (start_max.max(journal.begins)..journal.next.min(end)).filter(|offset| journal.is_done(*offset));
            let dead: Vec<u64> = done.filter(|offset| !state.was_asked_to_confirm(*offset)).collect();
            if dead.is_empty() {
                continue;
            }
            let letters = stored::dead_letters(Layer::Platter, &topic, disk);
            // Retention has removed some dead letters, so a missing one proves nothing.
            if letters.start > 0 || self.letters_were_packed(&topic) {
                continue;
            }
            let was_read = |offset: u64| {
                let known = self.queues.letters.get(&topic).into_iter().flat_map(BTreeMap::values);
                known.into_iter().any(|(of, letter)| *of == queue && letter.offset == offset)
            };
            let has_letter = |offset: u64| letters.all.contains(&(queue.clone(), offset)) || was_read(offset);
            if let Some(lost) = dead.into_iter().find(|offset| !has_letter(*offset)) {
                let name = name_of(&topic, &queue);
                let what =
                    format!("{name} is done with offset {lost}, which nobody confirmed and which is no dead letter");
                return broken("P15", what);
            }
        }
        Ok(())
    }
}
