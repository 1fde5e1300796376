//! Messages: whether they have reached the level that a reply names (P3), and whether readers are sent the right ones (P1, P2, P4).

use super::conversation::Asked;
use super::reply::{Delivery, Message, unpercent};
use super::{Ask, Checker};
use crate::disk::SimDisk;
use crate::model::{Level, Model};
use crate::promise::{Broken, Check, broken};
use crate::stored::{Layer, StoredLog};
use plimsoll_core::engine::format::frame::{self, Decoded, Salt};

/// How many batches the broker may write at the same time.
const WRITES_MAX: u64 = 16;

impl Checker {
    /// P3: the messages up to `offset` have reached the level that the reply names. P13: the queue of the topic is not too long.
    pub(super) fn level_is_reached(&mut self, topic: &str, offset: u64, level: Level, disk: &SimDisk) -> Check {
        if self.damaged {
            return Ok(());
        }
        let written = self.end(topic, Layer::Cache, offset + 1, disk);
        let queued = (offset + 1).saturating_sub(written);
        // One queue waits to be written, one went down with the last force, and several batches are being written.
        let in_write = u64::from(self.limits.batch_messages).max(self.largest_batch);
        let bound = 2 * u64::from(self.limits.queue_messages) + WRITES_MAX * in_write;
        match level {
            Level::Accepted if queued > bound => {
                broken("P13", format!("{queued} messages of {topic} are queued, over the limit"))
            }
            Level::Written if written <= offset && !self.life.cache_doubtful => {
                broken("P3", format!("OK {offset} WRITTEN of {topic}, but the page cache ends at {written}"))
            }
            Level::Durable => {
                let durable = self.end(topic, Layer::Platter, offset + 1, disk);
                if durable <= offset {
                    return broken("P3", format!("OK {offset} DURABLE of {topic}, but the platter ends at {durable}"));
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Where a log ends in the page cache or on the platter. It is read only as far as `wanted`.
    pub(super) fn end(&mut self, topic: &str, layer: Layer, wanted: u64, disk: &SimDisk) -> u64 {
        let key = (topic.to_owned(), layer);
        self.stored.entry(key).or_insert_with(|| StoredLog::new(layer, topic)).end(disk, wanted)
    }

    /// Messages that a reader is sent: in order and without holes, durable, and with the bytes that were published.
    pub(super) fn messages(&mut self, asked: &Asked, delivery: &Delivery, max: u64, disk: &SimDisk) -> Check {
        let (topic, messages) = (&asked.topic[..], &delivery.messages);
        for pair in delivery.parts().windows(2) {
            if pair[1].0 != pair[0].1 {
                return broken("P2", format!("{topic} delivers {} after {}", pair[1].0, pair[0].1 - 1));
            }
        }
        self.gaps(topic, delivery, matches!(asked.ask, Ask::Fetch { .. }))?;
        delivery.has_at_most(max)?;
        let Some(last) = messages.last() else { return Ok(()) };
        self.is_durable(topic, last.offset, disk)?;
        messages.iter().try_for_each(|message| self.message(topic, message, asked.start, disk))
    }

    /// Offsets that a reply says are gone: packing or retention has removed them. `is_group`: the reply is for an ordered group.
    pub(super) fn gaps(&mut self, topic: &str, delivery: &Delivery, is_group: bool) -> Check {
        for (_, first, next) in &delivery.gaps {
            if next <= first {
                return broken("P14", format!("{topic} has a gap from {first} to {next}"));
            }
            if !self.damaged {
                self.model.lacks(topic, *first..*next, is_group)?;
            }
        }
        Ok(())
    }

    /// P4: a delivered message is durable.
    pub(super) fn is_durable(&mut self, topic: &str, offset: u64, disk: &SimDisk) -> Check {
        if self.damaged {
            return Ok(());
        }
        let durable = self.end(topic, Layer::Platter, offset + 1, disk);
        if durable <= offset {
            return broken("P4", format!("offset {offset} of {topic} is delivered, but the platter ends at {durable}"));
        }
        Ok(())
    }

    /// A delivered message has the value, key, headers and time that it must have.
    pub(super) fn message(&mut self, topic: &str, message: &Message, asked_start: u64, disk: &SimDisk) -> Check {
        let number = self.delivered(topic, message.offset, &message.value, asked_start, disk)?;
        if let Some(words) = &message.meta {
            let id = self.model.attempts[number].repeats.as_ref().map(|repeats| repeats.id);
            if let Some(only) = self.model.logs[topic].retries.get(&message.offset) {
                let is_own = |word: &&String| !word.starts_with("id=") && **word != format!("h.plimsoll-queue={only}");
                let own: Vec<String> = words.iter().filter(is_own).cloned().collect();
                self.meta(number, message.offset, &own, None, false)?;
            } else {
                self.meta(number, message.offset, words, id, true)?;
            }
            let time = words.iter().find_map(|word| word.strip_prefix("time=")?.parse().ok());
            let Some(time) = time else { return broken("P14", format!("no time in {words:?}")) };
            self.model.stamped(topic, message.offset, time)?;
        }
        Ok(())
    }

    /// A message is delivered. If it belongs to a batch, the whole batch must be durable. Returns the number of the message.
    pub(super) fn delivered(
        &mut self,
        topic: &str,
        offset: u64,
        value: &[u8],
        asked_start: u64,
        disk: &SimDisk,
    ) -> Result<usize, Broken> {
        let (producers, clock, limits) = (&self.producers, self.clock, &self.limits);
        let is_in_window = |model: &Model, number: usize| producers.is_in_window(clock, limits, model, number);
        let number = self.model.delivered(topic, offset, value, asked_start, &is_in_window)?;
        let end = offset + (self.model.together(number).end - number) as u64;
        if end > offset + 1 && !self.damaged && !self.is_retry(topic, offset) {
            let durable = self.end(topic, Layer::Platter, end, disk);
            if durable < end {
                let what = format!(
                    "offset {offset} of {topic} is delivered, but its batch ends at {end} and the platter at {durable}"
                );
                return broken("P2", what);
            }
        }
        Ok(number)
    }

    /// The key, the headers and the id of a delivered message. `has_time`: it is no dead letter and no retry, which are not scheduled.
    pub(super) fn meta(
        &self,
        number: usize,
        offset: u64,
        words: &[String],
        id: Option<(u64, u32)>,
        has_time: bool,
    ) -> Check {
        let attempt = &self.model.attempts[number];
        let text = |bytes: &[u8]| bytes.escape_ascii().to_string();
        let mut expected: Vec<(String, String)> = Vec::new();
        expected.extend(id.map(|(producer, sequence)| ("id".into(), format!("{producer}:{sequence}"))));
        expected.extend(attempt.key.iter().map(|key| ("key".into(), text(key))));
        for (name, value) in attempt.headers.iter().filter(|_| has_time || attempt.due_ms.is_none()) {
            expected.push((format!("h.{}", String::from_utf8_lossy(name)), text(value)));
        }
        let found: Vec<(String, String)> = words
            .iter()
            .filter_map(|word| word.split_once('='))
            .filter(|(name, _)| !["time", "deliveries"].contains(name))
            .map(|(name, value)| (String::from_utf8_lossy(&unpercent(name)).into_owned(), text(&unpercent(value))))
            .collect();
        if found == expected {
            return Ok(());
        }
        // With a wrong id, a repeated publish would be stored once more.
        let id_of = |words: &[(String, String)]| words.first().filter(|(name, _)| name == "id").cloned();
        let promise = if id_of(&found) == id_of(&expected) { "P1" } else { "P16" };
        broken(promise, format!("offset {offset} (message {number}) was delivered with {found:?}, not {expected:?}"))
    }

    /// The frames of a READRAW. The client decodes them itself.
    pub(super) fn frames(
        &mut self,
        asked: &Asked,
        offset: u64,
        first: u64,
        salt: u32,
        bytes: &[u8],
        disk: &SimDisk,
    ) -> Check {
        if bytes.is_empty() {
            return Ok(());
        }
        let topic = &asked.topic[..];
        if first > offset {
            return broken("P2", format!("READRAW of {topic} from {offset} begins at {first}"));
        }
        if !self.damaged && StoredLog::new(Layer::Cache, topic).active_salt(disk) == Some(Salt(salt)) {
            return broken("P4", format!("READRAW of {topic} shows the salt of the active segment"));
        }
        let (mut at, mut expected) = (0, first);
        while at < bytes.len() {
            let Decoded::Frame(frame) = frame::decode(&bytes[at..], Salt(salt)) else {
                return broken("P4", format!("READRAW of {topic} has no complete frame at offset {expected}"));
            };
            if frame.offset != expected {
                let found = frame.offset;
                return broken(
                    "P2",
                    format!("READRAW of {topic} has offset {found} in the place of offset {expected}"),
                );
            }
            if frame.kind.has_messages() {
                let Some(messages) = frame.messages() else {
                    return broken("P4", format!("READRAW of {topic}: the frame at offset {expected} has no message"));
                };
                let end = expected + frame.count;
                if !self.damaged && self.end(topic, Layer::Platter, end, disk) < end {
                    return broken(
                        "P4",
                        format!("READRAW of {topic} delivers offset {expected}, which is not durable"),
                    );
                }
                // A closed segment is sent as a whole. So it may contain messages below the start of the log.
                for (offset, message) in messages {
                    self.delivered(topic, offset, message.value, 0, disk)?;
                }
            }
            expected += frame.count;
            at += frame.size();
        }
        Ok(())
    }
}
