//! What clients publish: single messages, batches, repetitions, and payloads that look like frames.

use super::{InFlight, Turn, World};
use crate::checker::Ask;
use crate::model::{Attempt, Level, Repeats};
use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use plimsoll_core::engine::format::frame::{self, Salt};
use std::fmt::Write;

/// What a client wants to publish.
#[derive(Clone)]
pub(super) struct Publish {
    topic: String,
    level: Level,
    bytes: usize,
    /// Any bytes, with a key and headers; otherwise letters.
    binary: bool,
    /// As a batch of this many messages of `bytes` bytes each.
    batch: Option<usize>,
    /// The id of the producer, if it has one.
    producer: Option<u64>,
    /// The number of the first message, if it was sent before. It has an id, so it is repeated as it was.
    sent: Option<usize>,
}

/// The longest beginning of a payload, `m<number>.`.
const NUMBER_BYTES_MAX: usize = 12;

impl World {
    pub(super) fn publish_new(&mut self, turn: &Turn, level: Level, binary: bool) {
        let topic = self.topic(turn);
        let full = self.plan.payload_bytes as usize;
        let payload_max = self.plan.config.payload_bytes_max as usize;
        let limit = payload_max - if binary { 40.min(payload_max / 2) } else { 0 };
        let sizes = [
            (full, "usual"),
            (1, "tiny"),
            (full / 3 + 1, "small"),
            (full * 2, "large"),
            (limit.min(20_000), "the limit"),
        ];
        let bytes = self.one_from(turn, "size", &sizes).min(limit);
        self.publish(turn, Publish { topic, level, bytes, binary, batch: None, producer: None, sent: None });
    }

    /// Publishes one message of the usual size.
    pub(super) fn publish_to(&mut self, turn: &Turn, topic: String, level: Level) {
        let bytes = self.plan.payload_bytes as usize;
        self.publish(turn, Publish { topic, level, bytes, binary: false, batch: None, producer: None, sent: None });
    }

    pub(super) fn publish_with_id(&mut self, turn: &Turn) {
        let producers = self.plan.producers.clone();
        // A shrunk tape may ask for this in a world without producers.
        let picked = self.one_of(turn, "producer", producers.len(), &|picked| producers[picked].to_string());
        let producer = Some(producers.get(picked).copied().unwrap_or(0));
        if self.plan.batches && self.one_from(turn, "as a batch", &[(false, "no"), (false, "no"), (true, "yes")]) {
            return self.publish_batch(turn, producer);
        }
        let (topic, level) = (self.topic(turn), self.level(turn));
        self.publish(turn, Publish { topic, level, bytes: 20, binary: true, batch: None, producer, sent: None });
    }

    /// Repeats a publish with an id: the last one or an older one, whoever sent it and whatever the reply was.
    pub(super) fn repeat(&mut self, turn: &Turn) {
        let sent: Vec<usize> = self.checker.model.with_ids().rev().take(8).collect();
        let picks = [0, 1, 3, 7];
        let picked =
            picks[self.one_of(turn, "which", picks.len(), &|picked| format!("{} before the last", picks[picked]))];
        let level = self.level(turn);
        let Some(first) = sent.get(picked.min(sent.len().saturating_sub(1))).copied() else { return };
        let topic = self.checker.model.attempts[first].topic.clone();
        let sent = Some(first);
        self.publish(turn, Publish { topic, level, bytes: 0, binary: true, batch: None, producer: None, sent });
    }

    pub(super) fn publish_batch(&mut self, turn: &Turn, producer: Option<u64>) {
        let (topic, level) = (self.topic(turn), self.level(turn));
        let config = &self.plan.config;
        let (count_max, batch_bytes_max) = (config.queue_messages as usize, config.publish_batch_bytes_max as usize);
        let payload_max = (config.payload_bytes_max as usize).min(batch_bytes_max - 4).min(20_000);
        let full = self.plan.payload_bytes as usize;
        let count = self.number(turn, "messages", &[3, 1, 2, 10, 40]);
        let sizes = [(full / 3 + 1, "small"), (1, "tiny"), (full, "usual"), (payload_max, "the limit")];
        let bytes = self.one_from(turn, "size", &sizes).min(payload_max);
        // Every payload holds at least its number, however few bytes were asked for.
        let count = count.min(count_max).min(batch_bytes_max / (4 + bytes.max(NUMBER_BYTES_MAX))).max(1);
        self.publish(turn, Publish { topic, level, bytes, binary: true, batch: Some(count), producer, sent: None });
    }

    pub(super) fn publish(&mut self, turn: &Turn, mut publish: Publish) {
        // If the topic was deleted and created again, the message is sent as a new one.
        let first = match publish.sent.filter(|first| self.checker.model.is_current(*first)) {
            Some(first) => first,
            None => self.new_attempts(&publish),
        };
        publish.sent = self.checker.model.attempts[first].repeats.as_ref().map(|_| first);
        let request = self.publish_request(first, publish.level, publish.binary);
        let topic = publish.topic.clone();
        self.request(turn, &topic, Ask::Publish(first), request, InFlight::Publish(publish));
    }

    /// Makes up a message of the usual size, and returns its number.
    pub(super) fn new_message(&mut self, topic: &str) -> usize {
        let number = self.checker.model.attempts.len();
        self.checker.model.attempts.push(Attempt::new(topic, payload(number, self.plan.payload_bytes as usize, false)));
        number
    }

    /// Makes up the messages of a publish. Returns the number of the first.
    fn new_attempts(&mut self, publish: &Publish) -> usize {
        let Publish { topic, bytes, binary, .. } = publish;
        let first = self.checker.model.attempts.len();
        for at in first..first + publish.batch.unwrap_or(1) {
            let mut attempt = Attempt::new(topic, payload(at, *bytes, *binary));
            attempt.batch = publish.batch.map(|count| (first, count));
            if *binary && publish.batch.is_none() && *bytes > 0 {
                attempt.key = (!at.is_multiple_of(3)).then(|| vec![b'k', (at % 251) as u8, b' ']);
                if at.is_multiple_of(2) {
                    attempt.headers.push((b"h-1".to_vec(), format!("v{}=%", at % 7).into_bytes()));
                }
            }
            if at == first {
                attempt.repeats = publish.producer.map(|producer| Repeats::new((producer, sequence_of(at))));
            }
            self.checker.model.attempts.push(attempt);
        }
        first
    }

    /// The request that publishes this message, or the batch that begins with it.
    pub(in crate::world) fn publish_request(&self, first: usize, level: Level, binary: bool) -> Vec<u8> {
        let model = &self.checker.model;
        let Attempt { topic, payload, key, headers, batch, repeats, .. } = &model.attempts[first];
        let level = level.as_str();
        let mut id = String::new();
        if let Some(Repeats { id: (producer, sequence), .. }) = repeats {
            write!(id, " id={producer}:{sequence}").expect("a string");
        }
        if let Some((_, count)) = batch {
            let mut body = Vec::new();
            for attempt in &model.attempts[model.together(first)] {
                body.extend_from_slice(&(attempt.payload.len() as u32).to_be_bytes());
                body.extend_from_slice(&attempt.payload);
            }
            let head = format!("PUBB @{topic} {level} {count} {}{id}\n", body.len());
            return [head.as_bytes(), &body, b"\n"].concat();
        }
        if !binary {
            return [format!("PUB @{topic} {level} ").as_bytes(), payload, b"\n"].concat();
        }
        let mut head = format!("PUBN @{topic} {level} {}", payload.len());
        if let Some(key) = key {
            write!(head, " key={}", percent(key)).expect("a string");
        }
        head.push_str(&id);
        for (name, value) in headers {
            let name = String::from_utf8_lossy(name);
            // The time of a job is stored as a header, and has a word of its own in the request.
            let word = name.strip_prefix("plimsoll-").map_or_else(|| format!("h.{name}"), str::to_owned);
            write!(head, " {word}={}", percent(value)).expect("a string");
        }
        head.push('\n');
        [head.as_bytes(), payload, b"\n"].concat()
    }

    /// Publishes a payload that contains bytes like those of a frame (crash story: the smuggled frame).
    pub(super) fn publish_frame(&mut self, turn: &Turn) {
        #[derive(Clone, Copy, PartialEq, Eq)]
        enum Inner {
            GuessedSalt,
            Zeros,
            NoSalt,
        }
        let kinds = [
            (Inner::GuessedSalt, "a frame of another log"),
            (Inner::Zeros, "zeros"),
            (Inner::NoSalt, "a frame without a checksum"),
        ];
        let kind = self.one_from(turn, "kind", &kinds);
        let at = self.checker.model.attempts.len();
        let mut payload = format!("m{at}.").into_bytes();
        // 600 bytes put the inner frame into another sector than the outer header, so that a power loss can take one of the two.
        let before = self.number(turn, "bytes before it", &[0, 600]);
        let ahead = self.number(turn, "offsets ahead", &[2, 0, 10]);
        if kind == Inner::Zeros {
            payload.extend_from_slice(&[0; 60]);
        } else {
            // The best guess of a client: the first segment of a log whose id is all zeros.
            let salt = if kind == Inner::GuessedSalt { Salt::new(&[0; 16], 0) } else { Salt(0) };
            // A higher offset than the bytes before it can hold would not be believed.
            let offset = self.checker.model.log(&self.plan.topics[0]).firm_end + ahead;
            payload.resize(payload.len() + before, b'-');
            let body = [&[0; 13][..], b"inner"].concat();
            frame::seal(&mut payload, salt, offset, &body);
        }
        payload.truncate(self.plan.config.payload_bytes_max as usize);
        let request = [format!("PUBN DURABLE {}\n", payload.len()).as_bytes(), &payload, b"\n"].concat();
        self.checker.model.attempts.push(Attempt::new("default", payload));
        self.ask(turn, "default", Ask::Publish(at), request);
    }
}

/// Sequence numbers that grow, but not by one: the broker must not rely on their order.
fn sequence_of(attempt: usize) -> u32 {
    (attempt as u32 * 3) ^ 1
}

/// The payload of a message: its number, and bytes that follow from it. `PUB` can send only text, `PUBN` any bytes.
fn payload(attempt: usize, bytes: usize, binary: bool) -> Vec<u8> {
    let mut out = format!("m{attempt}.").into_bytes();
    let style = attempt % 5;
    let mut x = attempt as u64 + 1;
    while out.len() < bytes {
        x = x.wrapping_mul(0x5851_f42d_4c95_7f2d).wrapping_add(0x1405_7b7e_f767_814f);
        let drawn = (x >> 33) as u8;
        out.push(match (binary, style) {
            (true, 0) => b'\n',
            (true, 1) => 0,
            (true, 2) => 0xff,
            (true, _) => drawn,
            (false, _) => b'a' + drawn % 26,
        });
    }
    out
}

/// Escapes are in lower case, as the broker writes them.
fn percent(bytes: &[u8]) -> String {
    let lower = |part: &str| if part.starts_with('%') { part.to_lowercase() } else { part.to_owned() };
    percent_encode(bytes, NON_ALPHANUMERIC).map(lower).collect()
}
