//! Writes replies in the form of Redis. Where the line protocol has lines of `name=value`, there are maps with the same names.

use super::form::StreamForm;
use crate::api::{Item, Level, Reply, percent};
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::message::Message;
use crate::format::{layout, names};
use crate::wire::line;
use alloc::vec::Vec;

/// Appends values in the form that both versions of the protocol have.
pub(super) trait Write {
    fn head(&mut self, marker: u8, number: impl itoa::Integer);
    fn simple(&mut self, text: &str);
    fn error(&mut self, code: &str, message: &str);
    fn bulk(&mut self, bytes: &[u8]);

    fn array(&mut self, length: u64) {
        self.head(b'*', length);
    }

    fn integer(&mut self, number: u64) {
        self.head(b':', number);
    }

    /// The id of a message.
    fn id(&mut self, offset: u64) {
        let mut buffer = itoa::Buffer::new();
        let digits = buffer.format(offset).as_bytes();
        let mut id = [0; 22];
        id[..digits.len()].copy_from_slice(digits);
        id[digits.len()..][..2].copy_from_slice(b"-1");
        self.bulk(&id[..digits.len() + 2]);
    }

    /// The reply to a command that was refused.
    fn request_error(&mut self, error: &RequestError) {
        match error.kind {
            ErrorKind::RedisErr => self.error("ERR", &error.message),
            ErrorKind::RedisNoGroup => self.error("NOGROUP", &error.message),
            // Clients know these words of Redis, and connect again later.
            ErrorKind::Plain(Code::TooManyConnections) => {
                self.error("ERR", &alloc::format!("max number of clients reached: {}", error.message));
            }
            _ => self.error(error.code().as_str(), &error.message),
        }
    }

    /// The reply to a command for streams that is a single request, and was refused.
    fn stream_error(&mut self, error: &RequestError, form: &StreamForm) {
        match form {
            StreamForm::Number if matches!(error.code(), Code::NoGroup | Code::NoTopic) => self.integer(0),
            StreamForm::Executed(_) if !error.may_have_taken_effect() => self.aborted(error),
            _ => self.request_error(error),
        }
    }

    /// The reply to an EXEC of which nothing was done.
    fn aborted(&mut self, error: &RequestError) {
        let message = alloc::format!("Transaction discarded because of: {} {}", error.code().as_str(), error.message);
        self.error("EXECABORT", &message);
    }
}

impl Write for Vec<u8> {
    fn head(&mut self, marker: u8, number: impl itoa::Integer) {
        self.push(marker);
        self.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
        self.extend_from_slice(b"\r\n");
    }

    fn simple(&mut self, text: &str) {
        self.push(b'+');
        self.extend_from_slice(text.as_bytes());
        self.extend_from_slice(b"\r\n");
    }

    fn error(&mut self, code: &str, message: &str) {
        self.push(b'-');
        self.extend_from_slice(code.as_bytes());
        self.push(b' ');
        self.extend(line::one_line(message));
        self.extend_from_slice(b"\r\n");
    }

    fn bulk(&mut self, bytes: &[u8]) {
        self.head(b'$', bytes.len());
        self.extend_from_slice(bytes);
        self.extend_from_slice(b"\r\n");
    }
}

/// The names of the words in a line that have none there.
static UNNAMED: [(&[u8], &[&str]); 4] = [
    (b"METRIC", &["kind"]),
    (b"WAITING", &["offset"]),
    (b"PENDING", &["offset"]),
    (b"SETTING", &["name", "value", "origin"]),
];

/// How a connection wants its replies.
#[derive(Clone, Copy, Debug)]
pub(super) struct Dialect {
    /// The version of the protocol, 2 or 3. The client chooses it with HELLO.
    pub(super) version: u8,
    /// The broker's number for the connection.
    pub(super) connection: u64,
    /// The client has sent its password with HELLO, and gets the reply to that.
    pub(super) greets: bool,
    /// The level that a reply to XADD or EXEC stands for.
    pub(super) xadd_level: Level,
    /// What the level `DEFAULT` stands for.
    pub(super) default_level: Level,
}

impl Dialect {
    /// Appends a reply. For [`Reply::End`], `out` has the parts of the list, and nothing else.
    pub(super) fn encode(&self, out: &mut Vec<u8>, reply: &Reply) {
        match reply {
            Reply::Published { offset, level, batch } => published(out, *offset, *level, *batch, false),
            Reply::Acked { committed: number, level: Some(level) }
            | Reply::Confirmed { count: number, level: Some(level) } => {
                out.array(2);
                out.integer(*number);
                out.simple(level.as_str());
            }
            Reply::Acked { committed: number, level: None }
            | Reply::Found { offset: number }
            | Reply::Sought { offset: number }
            | Reply::Confirmed { count: number, level: None }
            | Reply::Aborted { offset: number }
            | Reply::Extended { offset: number }
            | Reply::Stolen { offset: number }
            | Reply::Rejected { offset: number }
            | Reply::Promoted { count: number }
            | Reply::Cancelled { count: number }
            | Reply::Retried { count: number }
            | Reply::Dropped { count: number }
            | Reply::Purged { start: number } => out.integer(*number),
            Reply::Opened { next, is_new } => {
                out.array(2);
                out.integer(*next);
                out.simple(if *is_new { "new" } else { "old" });
            }
            Reply::Forced { level } | Reply::Committed { level, .. } => out.simple(level.as_str()),
            Reply::Messages { messages, meta } => {
                // A buffer that grows step by step is copied at each step.
                out.reserve(messages.count().saturating_mul(96).min(256 << 10) as usize);
                out.array(messages.items());
                messages.for_each(|item| self.item(out, item, *meta));
            }
            Reply::Authenticated { .. } if self.greets => self.greet(out),
            Reply::Reset => out.simple("RESET"),
            Reply::Pong => out.simple("PONG"),
            Reply::Snapshot { directory } => {
                out.bulk(&[directory.as_bytes(), b"/", layout::SNAPSHOT.as_bytes()].concat())
            }
            // The last two are parts of a list.
            Reply::Status(_)
            | Reply::Scrub(_)
            | Reply::Configured(_)
            | Reply::Hello { .. }
            | Reply::Frames { .. }
            | Reply::Topics(_)
            | Reply::Metrics(_) => {
                self.maps(out, reply);
            }
            Reply::End(count) => {
                let mut head = Vec::new();
                head.array(*count);
                out.splice(..0, head);
            }
            Reply::Queues(_)
            | Reply::Pending(_)
            | Reply::JobSteps(_)
            | Reply::KeyBacklogs(_)
            | Reply::DoneJobs(_)
            | Reply::IdTexts(_)
            | Reply::Schedules(_)
            | Reply::Flows(_)
            | Reply::FlowJobs(_)
            | Reply::Searched(_)
            | Reply::Waiting(_)
            | Reply::Consumers(_)
            | Reply::Groups(_)
            | Reply::Partitions(_)
            | Reply::Settings(_) => self.array_of_maps(out, reply),
            // The others only confirm what the client has asked for.
            _ => out.simple("OK"),
        }
    }

    /// The reply to HELLO.
    pub(super) fn greet(&self, out: &mut Vec<u8>) {
        self.map(out, 7);
        for (name, value) in [("server", "plimsoll"), ("version", env!("CARGO_PKG_VERSION"))] {
            out.bulk(name.as_bytes());
            out.bulk(value.as_bytes());
        }
        for (name, value) in [("proto", self.version.into()), ("id", self.connection)] {
            out.bulk(name.as_bytes());
            out.integer(value);
        }
        for (name, value) in [("mode", "standalone"), ("role", "master")] {
            out.bulk(name.as_bytes());
            out.bulk(value.as_bytes());
        }
        out.bulk(b"modules");
        out.array(0);
    }

    /// The head of a map. In version 2 it is an array in which names and values take turns.
    pub(super) fn map(&self, out: &mut Vec<u8>, length: u64) {
        if self.version == 3 { out.head(b'%', length) } else { out.array(2 * length) }
    }

    /// A string that is not there.
    pub(super) fn null(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(if self.version == 3 { b"_\r\n" } else { b"$-1\r\n" });
    }

    /// An array that is not there.
    pub(super) fn nothing(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(if self.version == 3 { b"_\r\n" } else { b"*-1\r\n" });
    }

    /// An entry of a reply: `MSG <offset> <value>`, with META also a map of attributes; `GAP <first> <next>`; `FROM <topic>`.
    fn item(&self, out: &mut Vec<u8>, item: Item<'_>, meta: bool) {
        match item {
            Item::Topic(name) => {
                out.array(2);
                out.bulk(b"FROM");
                out.bulk(names::unescape(name).as_bytes());
            }
            Item::Gap { first, next } => {
                out.array(3);
                out.bulk(b"GAP");
                out.integer(first);
                out.integer(next);
            }
            Item::Message { offset, message, deliveries } => {
                out.array(if meta { 4 } else { 3 });
                out.extend_from_slice(b"$3\r\nMSG\r\n");
                out.integer(offset);
                out.bulk(message.value);
                if meta {
                    self.attributes(out, &message, deliveries);
                }
            }
        }
    }

    fn attributes(&self, out: &mut Vec<u8>, message: &Message<'_>, deliveries: Option<u32>) {
        let nulls = message.nulls();
        let parts = [
            message.producer.is_some(),
            message.sent_ms.is_some(),
            message.key.is_some(),
            deliveries.is_some(),
            !nulls.is_empty(),
        ];
        self.map(out, 2 + parts.iter().filter(|is_there| **is_there).count() as u64);
        out.bulk(b"time");
        out.head(b':', message.timestamp_ms);
        if let Some((producer, sequence)) = message.producer {
            out.bulk(b"id");
            out.bulk(alloc::format!("{producer}:{sequence}").as_bytes());
        }
        if let Some(sent_ms) = message.sent_ms {
            out.bulk(b"sent");
            out.head(b':', sent_ms);
        }
        if let Some(key) = message.key {
            out.bulk(b"key");
            out.bulk(key);
        }
        if let Some(deliveries) = deliveries {
            out.bulk(b"deliveries");
            out.integer(deliveries.into());
        }
        if !nulls.is_empty() {
            out.bulk(b"null");
            out.bulk(line::null_list(&nulls).as_bytes());
        }
        out.bulk(b"headers");
        self.map(out, message.headers().count() as u64);
        for (name, value) in message.headers() {
            out.bulk(name);
            out.bulk(value);
        }
    }

    /// Appends a map for each line that the reply has in the line protocol, and returns their number.
    fn maps(&self, out: &mut Vec<u8>, reply: &Reply) -> u64 {
        let mut lines = Vec::new();
        line::encode_reply(&mut lines, reply);
        let mut count = 0;
        for line in lines.split(|byte| *byte == b'\n').filter(|line| !line.is_empty() && !line.starts_with(b"END ")) {
            let mut words = line.split(|byte| *byte == b' ');
            let kind = words.next().unwrap_or_default();
            let mut unnamed =
                UNNAMED.iter().find(|(line, _)| *line == kind).map_or(&[][..], |(_, names)| *names).iter();
            self.map(out, words.clone().count() as u64);
            for word in words {
                let equals = memchr::memchr(b'=', word);
                let (name, value) = match (unnamed.next(), equals) {
                    (None, Some(equals)) => (&word[..equals], &word[equals + 1..]),
                    (name, _) => (name.map_or(&[][..], |name| name.as_bytes()), word),
                };
                out.bulk(name);
                out.bulk(percent::decode(value).as_deref().unwrap_or(value));
            }
            count += 1;
        }
        count
    }

    fn array_of_maps(&self, out: &mut Vec<u8>, reply: &Reply) {
        let mut list = Vec::new();
        let count = self.maps(&mut list, reply);
        out.array(count);
        out.extend_from_slice(&list);
    }
}

/// `<offset> <level> [<count>] [duplicate]`.
pub(super) fn published(out: &mut Vec<u8>, offset: u64, level: Level, batch: Option<u32>, is_duplicate: bool) {
    out.array(2 + u64::from(batch.is_some()) + u64::from(is_duplicate));
    out.integer(offset);
    out.simple(level.as_str());
    if let Some(count) = batch {
        out.integer(count.into());
    }
    if is_duplicate {
        out.simple("duplicate");
    }
}
