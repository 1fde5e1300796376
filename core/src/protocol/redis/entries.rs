//! Writes the replies to commands for streams, in the form that clients of Redis expect.

use super::encode::{Dialect, Write};
use super::streams::{FIELD, KEY, Reader, StreamForm, VALUE};
use crate::error::Code;
use crate::protocol::{ConsumerStatus, Item, Level, Messages, PendingState, QueueStatus, Reply, TopicStatus};
use alloc::format;
use alloc::vec::Vec;

/// The entries of one stream, encoded.
#[derive(Default)]
struct Entries {
    stream: Vec<u8>,
    count: u64,
    bytes: Vec<u8>,
    /// The offset after the last one.
    next: u64,
}

impl Entries {
    /// The entries below `end`, by stream. There is at least one stream, which has the name `first` if the reply names none.
    fn of(messages: &Messages, first: &[u8], end: u64) -> Vec<Entries> {
        let mut streams = Vec::from([Entries { stream: first.into(), ..Entries::default() }]);
        messages.for_each(|item| match item {
            Item::Topic(name) => {
                if streams.last().is_some_and(|last| last.count == 0) {
                    streams.pop();
                }
                streams.push(Entries { stream: name.into(), ..Entries::default() });
            }
            // Redis does not say either what was removed.
            Item::Gap { .. } => {}
            Item::Message { offset, message, .. } => {
                let entries = streams.last_mut().expect("there is always one");
                entries.next = offset + 1;
                if offset >= end {
                    return;
                }
                entries.count += 1;
                let out = &mut entries.bytes;
                out.array(2);
                out.id(offset);
                let named = message.headers().find(|(name, _)| *name == FIELD).map_or(VALUE, |(_, name)| name);
                let headers = || message.headers().filter(|(name, _)| *name != FIELD);
                let key = message.key.map(|key| (KEY, key));
                let fields = || [(named, message.value)].into_iter().chain(key).chain(headers());
                out.array(2 * fields().count() as u64);
                for (name, content) in fields() {
                    out.bulk(name);
                    out.bulk(content);
                }
            }
        });
        streams
    }

    fn write(&self, out: &mut Vec<u8>) {
        out.array(self.count);
        out.extend_from_slice(&self.bytes);
    }
}

/// Appends ids, and values that a map can have.
trait WriteEntries: Write {
    fn id(&mut self, offset: u64) {
        let mut buffer = itoa::Buffer::new();
        let digits = buffer.format(offset).as_bytes();
        let mut id = [0; 22];
        id[..digits.len()].copy_from_slice(digits);
        id[digits.len()..][..2].copy_from_slice(b"-1");
        self.bulk(&id[..digits.len() + 2]);
    }

    /// The id of the message before this offset.
    fn id_before(&mut self, next: u64) {
        match next.checked_sub(1) {
            Some(last) => self.id(last),
            None => self.bulk(b"0-0"),
        }
    }

    fn named(&mut self, name: &str, number: u64) {
        self.bulk(name.as_bytes());
        self.integer(number);
    }
}

impl WriteEntries for Vec<u8> {}

impl Dialect {
    /// Appends the reply to a command for streams.
    pub(super) fn encode_for_stream(&self, out: &mut Vec<u8>, reply: &Reply, form: &StreamForm) {
        match (reply, form) {
            (Reply::Error(error), _) => match (error.code, form) {
                // After HALTED the transaction may have been carried out.
                (code, StreamForm::Executed(_)) if code != Code::Halted => out.aborted(error),
                (Code::NoGroup, StreamForm::Number | StreamForm::Gone) => out.integer(0),
                (Code::OutOfRange, StreamForm::Range { .. }) => out.array(0),
                // Clients make the group when they see this word.
                (Code::NoGroup, _) | (Code::NoTopic, StreamForm::Streams(_, Reader::Group | Reader::History)) => {
                    out.error("NOGROUP", &error.sentence);
                }
                _ => self.encode(out, reply),
            },
            (Reply::Published { offset, .. }, StreamForm::Id) => out.id(*offset),
            (Reply::Committed { results: Some(results), .. }, StreamForm::Executed(adds)) => {
                out.array(results.len() as u64);
                for (result, is_add) in results.iter().zip(adds) {
                    if *is_add { out.id(*result) } else { out.integer(*result) }
                }
            }
            (Reply::Status(status), StreamForm::Number) => out.integer(length(status)),
            (Reply::Confirmed { count, .. }, StreamForm::Number) => out.integer(*count),
            (Reply::Messages { messages, .. }, StreamForm::Range { end, max }) => {
                let entries = &Entries::of(messages, b"", *end)[0];
                if messages.is_cut() && entries.next < *end && entries.count < *max {
                    let sentence = format!(
                        "only {} of these messages fit into one reply; ask for fewer with COUNT",
                        entries.count
                    );
                    return out.error(Code::TooLarge.as_str(), &sentence);
                }
                entries.write(out);
            }
            (Reply::Messages { messages, .. }, StreamForm::Streams(first, reader)) => {
                if messages.count() == 0 && *reader != Reader::History {
                    return self.nothing(out);
                }
                let streams = Entries::of(messages, first, u64::MAX);
                // In version 2 it is an array of pairs.
                out.head(if self.version == 3 { b'%' } else { b'*' }, streams.len());
                for entries in &streams {
                    if self.version == 2 {
                        out.array(2);
                    }
                    out.bulk(&entries.stream);
                    entries.write(out);
                }
            }
            (Reply::Messages { messages, .. }, StreamForm::Claimed) => {
                Entries::of(messages, b"", u64::MAX)[0].write(out);
            }
            (Reply::Messages { messages, .. }, StreamForm::Cursor) => {
                let entries = &Entries::of(messages, b"", u64::MAX)[0];
                out.array(3);
                // `0-0`: there are no more.
                out.bulk(format!("{}-0", entries.next).as_bytes());
                entries.write(out);
                out.array(0);
            }
            (Reply::Opened { is_new: true, .. }, StreamForm::Made) => out.simple("OK"),
            (Reply::Opened { is_new: false, .. }, StreamForm::Made) => {
                out.error("BUSYGROUP", "Consumer Group name already exists");
            }
            (Reply::Deleted { .. }, StreamForm::Gone) => out.integer(1),
            (Reply::Consumers(consumers), StreamForm::Summary) => self.summary(out, consumers),
            (Reply::Pending(pending), StreamForm::Pending(end)) => {
                let shown = || pending.iter().filter(|pending| pending.offset < *end);
                out.array(shown().count() as u64);
                for pending in shown() {
                    out.array(4);
                    out.id(pending.offset);
                    match &pending.state {
                        PendingState::Reserved { peer, .. } => out.bulk(peer.as_bytes()),
                        _ => out.bulk(b""),
                    }
                    out.integer(pending.idle_ms);
                    out.integer(pending.deliveries.into());
                }
            }
            (Reply::Description { status, first, last }, StreamForm::Info) => self.stream(out, status, [first, last]),
            (Reply::Queues(queues), StreamForm::Info) => {
                out.array(queues.len() as u64);
                queues.iter().for_each(|queue| self.group(out, queue));
            }
            (Reply::Consumers(consumers), StreamForm::Info) => {
                let named = || consumers.iter().filter(|consumer| !consumer.name.is_empty());
                out.array(named().count() as u64);
                for consumer in named() {
                    self.map(out, 3);
                    out.bulk(b"name");
                    out.bulk(consumer.name.as_bytes());
                    out.named("pending", consumer.reserved);
                    out.named("idle", consumer.idle_ms);
                }
            }
            (Reply::Forced { .. }, StreamForm::Forced) => {
                out.array(2);
                out.integer(1);
                out.integer(0);
            }
            _ => self.encode(out, reply),
        }
    }

    fn nothing(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(if self.version == 3 { b"_\r\n" } else { b"*-1\r\n" });
    }

    /// How many messages are unconfirmed, the lowest and the highest id, and who has them.
    fn summary(&self, out: &mut Vec<u8>, consumers: &[ConsumerStatus]) {
        let count = consumers.iter().map(|consumer| consumer.reserved).sum();
        out.array(4);
        out.integer(count);
        if count == 0 {
            return (0..3).for_each(|_| self.nothing(out));
        }
        out.id(consumers.iter().map(|consumer| consumer.first).min().unwrap_or(0));
        out.id(consumers.iter().map(|consumer| consumer.last).max().unwrap_or(0));
        let named = || consumers.iter().filter(|consumer| !consumer.name.is_empty());
        out.array(named().count() as u64);
        for consumer in named() {
            out.array(2);
            out.bulk(consumer.name.as_bytes());
            out.bulk(format!("{}", consumer.reserved).as_bytes());
        }
    }

    fn stream(&self, out: &mut Vec<u8>, status: &TopicStatus, edges: [&Messages; 2]) {
        let next = status.marks[Level::Durable];
        self.map(out, 6);
        out.named("length", length(status));
        out.bulk(b"last-generated-id");
        out.id_before(next);
        out.named("entries-added", next);
        out.bulk(b"recorded-first-entry-id");
        out.id(status.start);
        for (name, messages) in [&b"first-entry"[..], b"last-entry"].into_iter().zip(edges) {
            let entries = &Entries::of(messages, b"", u64::MAX)[0];
            out.bulk(name);
            if entries.count == 0 { self.nothing(out) } else { out.extend_from_slice(&entries.bytes) }
        }
    }

    fn group(&self, out: &mut Vec<u8>, queue: &QueueStatus) {
        self.map(out, 4);
        out.bulk(b"name");
        out.bulk(queue.group.as_bytes());
        out.named("consumers", queue.consumers);
        out.named("pending", queue.pending);
        out.bulk(b"last-delivered-id");
        out.id_before(queue.next);
    }
}

fn length(status: &TopicStatus) -> u64 {
    status.marks[Level::Durable] - status.start
}
