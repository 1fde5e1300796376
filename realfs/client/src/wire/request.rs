//! Requests as bytes.
//!
//! Names are escaped, and other text is checked. With a space or a line end in it, it would otherwise become another word, or
//! another request.

use super::nulls::Nulls;
use super::percent;
use crate::error::Error;
use crate::level::Level;
use crate::place::SeekTo;
use crate::position::Position;
use memchr::memchr;
use std::time::{Duration, SystemTime};

/// A message to publish: `Publication::new(b"welcome").key(b"anna").id("welcome-anna")`.
#[derive(Clone, Copy, Debug)]
pub struct Publication<'a> {
    /// The message itself: any bytes.
    pub value: &'a [u8],
    /// Its key: any bytes. It chooses the partition.
    pub key: Option<&'a [u8]>,
    /// Its headers as (name, value), in order.
    pub headers: &'a [(Vec<u8>, Vec<u8>)],
    /// Which of its empty parts are null.
    pub nulls: &'a Nulls,
    /// A time that the publisher chooses, milliseconds since 1970. The broker stores it beside the time at which it accepts the
    /// message.
    pub sent_ms: Option<i64>,
    /// The broker stores a publish with the same id only once, and answers each repetition with the first position.
    pub id: Option<Id<'a>>,
    /// When work queues deliver it.
    pub due: Due,
    /// In a topic with the setting `priorities`, work queues deliver the jobs of the highest first. The lowest is 0.
    pub priority: u32,
    /// The [flow](crate::Client::open_flow) whose follow-up waits for this job.
    pub flow: Option<&'a str>,
    /// For `plimsoll import`: the text of the id that the message had in its first topic.
    #[doc(hidden)]
    pub earlier_id: Option<&'a str>,
}

impl<'a> Publication<'a> {
    /// A message with nothing but a value.
    pub fn new(value: &'a [u8]) -> Publication<'a> {
        Publication {
            value,
            key: None,
            headers: &[],
            nulls: Nulls::NONE,
            sent_ms: None,
            id: None,
            due: Due::Now,
            priority: 0,
            flow: None,
            earlier_id: None,
        }
    }

    /// The same with a key. A queue with `order=key` delivers the jobs of one key one after the other.
    pub fn key(self, key: &'a [u8]) -> Publication<'a> {
        Publication { key: Some(key), ..self }
    }

    /// The same with an id.
    pub fn id(self, id: impl Into<Id<'a>>) -> Publication<'a> {
        Publication { id: Some(id.into()), ..self }
    }

    /// The same for later.
    pub fn after(self, delay: Duration) -> Publication<'a> {
        Publication { due: Due::After(delay), ..self }
    }

    /// The same for this time.
    pub fn at(self, time: SystemTime) -> Publication<'a> {
        Publication { due: Due::At(time), ..self }
    }

    /// The same with a priority.
    pub fn priority(self, priority: u32) -> Publication<'a> {
        Publication { priority, ..self }
    }

    /// The same as a job of a flow.
    pub fn flow(self, name: &'a str) -> Publication<'a> {
        Publication { flow: Some(name), ..self }
    }

    /// Whether it has more than a value, an id, a priority and a flow, which a batch states once for all its messages.
    pub(crate) fn has_attributes(&self) -> bool {
        self.key.is_some()
            || !self.headers.is_empty()
            || !self.nulls.is_empty()
            || self.sent_ms.is_some()
            || self.due != Due::Now
            || self.earlier_id.is_some()
    }
}

/// When work queues deliver a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Due {
    /// At once.
    #[default]
    Now,
    /// So long after the broker has accepted it.
    After(Duration),
    /// At this time, by the broker's clock.
    At(SystemTime),
}

fn append_due(out: &mut Vec<u8>, due: Due) {
    // Rounded up, so that it is never early.
    let ms = |time: Duration| time.as_nanos().div_ceil(1_000_000);
    match due {
        Due::Now => {}
        Due::After(delay) => append_word(out, format!("delay={}", ms(delay)).as_bytes()),
        Due::At(time) => {
            let since = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            append_word(out, format!("at={}", ms(since)).as_bytes());
        }
    }
}

fn append_priority(out: &mut Vec<u8>, priority: u32) {
    if priority > 0 {
        append_word(out, format!("priority={priority}").as_bytes());
    }
}

fn append_flow(out: &mut Vec<u8>, flow: Option<&str>) {
    if let Some(name) = flow {
        out.extend_from_slice(b" flow=");
        percent::encode(out, name.as_bytes());
    }
}

/// The id of a publish, of either kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Id<'a> {
    /// A producer's number, and the number of this publish. The topic remembers the last ids of each producer, within
    /// its settings `dedup-sequences` and `dedup-ms`.
    Numbers((u64, u32)),
    /// A text such as `order-17`. The topic remembers it within its settings `dedup-texts` and `dedup-ms`.
    Text(&'a str),
}

impl From<(u64, u32)> for Id<'_> {
    fn from(numbers: (u64, u32)) -> Self {
        Id::Numbers(numbers)
    }
}

impl<'a> From<&'a str> for Id<'a> {
    fn from(text: &'a str) -> Self {
        Id::Text(text)
    }
}

/// One word of a request line.
#[derive(Clone, Copy, Debug)]
pub enum Word<'a> {
    /// Text without spaces, as it is.
    Text(&'a str),
    /// The name of a group or a consumer: any text.
    Name(&'a str),
    /// A number.
    Number(u64),
    /// `META` if true, which asks for messages with their time, key and headers. No word if false.
    Meta(bool),
    /// A setting of a topic, with its value.
    Setting(&'a str, &'a str),
    /// A name, with any bytes as its value.
    Bytes(&'a str, &'a [u8]),
    /// The position of a message.
    Position(Position),
    /// A place in a log.
    Place(SeekTo),
}

/// The name for a [`Word::Bytes`] that is a header.
pub(crate) fn header_word(name: &[u8]) -> String {
    let mut word = b"h.".to_vec();
    percent::encode(&mut word, name);
    String::from_utf8_lossy(&word).into_owned()
}

/// Appends a request of one line: the verb, the topic if one is named, and the words.
///
/// # Errors
/// [`Error::Request`] where a name can't stand in a request. Nothing is appended then.
pub fn encode_request(out: &mut Vec<u8>, verb: &str, topic: Option<&str>, words: &[Word<'_>]) -> Result<(), Error> {
    for word in words {
        match word {
            Word::Text(text) | Word::Bytes(text, _) => check_word(text)?,
            Word::Name(name) => check_name(name)?,
            Word::Setting(name, value) => [name, value].into_iter().try_for_each(|text| check_word(text))?,
            Word::Number(_) | Word::Meta(_) | Word::Position(_) | Word::Place(_) => {}
        }
    }
    begin(out, verb, topic)?;
    for word in words {
        match word {
            Word::Text(text) => append_word(out, text.as_bytes()),
            Word::Name(name) => {
                out.push(b' ');
                percent::encode_name(out, name);
            }
            Word::Number(number) => append_number(out, *number),
            Word::Meta(true) => append_word(out, b"META"),
            Word::Meta(false) => {}
            Word::Setting(name, value) => append_word(out, format!("{name}={value}").as_bytes()),
            Word::Bytes(name, bytes) => {
                append_word(out, format!("{name}=").as_bytes());
                percent::encode(out, bytes);
            }
            Word::Position(position) | Word::Place(SeekTo::Position(position)) => match position.is_bare() {
                true => append_number(out, position.offset),
                false => append_word(out, format!("{}:{}", position.partition, position.offset).as_bytes()),
            },
            Word::Place(SeekTo::Start) => append_word(out, b"start"),
            Word::Place(SeekTo::End) => append_word(out, b"end"),
            Word::Place(SeekTo::TimeMs(time_ms)) => append_word(out, format!("time={time_ms}").as_bytes()),
        }
    }
    out.push(b'\n');
    Ok(())
}

/// Appends the request that publishes a message: `PUB` if the message fits into a line, else `PUBN`.
///
/// # Errors
/// [`Error::Request`] where the topic's name or the id is empty. Nothing is appended then.
pub fn encode_publish(out: &mut Vec<u8>, topic: &str, level: Level, message: &Publication<'_>) -> Result<(), Error> {
    let value = message.value;
    // The broker would take the space for a separator, and the carriage return for a part of the line end.
    let loses_an_end = value.first() == Some(&b' ') || value.last() == Some(&b'\r');
    let is_only_a_value =
        !message.has_attributes() && message.id.is_none() && message.priority == 0 && message.flow.is_none();
    if is_only_a_value && !value.is_empty() && !loses_an_end && memchr(b'\n', value).is_none() {
        begin(out, "PUB", Some(topic))?;
        append_word(out, level.as_str().as_bytes());
        append_word(out, value);
        out.push(b'\n');
        return Ok(());
    }
    check_id(message.id)?;
    begin(out, "PUBN", Some(topic))?;
    append_word(out, level.as_str().as_bytes());
    append_number(out, value.len() as u64);
    append_attributes(out, message);
    append_priority(out, message.priority);
    append_flow(out, message.flow);
    out.push(b'\n');
    out.extend_from_slice(value);
    out.push(b'\n');
    Ok(())
}

/// Appends everything but the value, the priority and the flow, each part after a space.
fn append_attributes(out: &mut Vec<u8>, message: &Publication<'_>) {
    if let Some(key) = message.key {
        out.extend_from_slice(b" key=");
        percent::encode(out, key);
    }
    append_id(out, message.id);
    if let Some(text) = message.earlier_id {
        out.extend_from_slice(b" idText=");
        percent::encode(out, text.as_bytes());
    }
    if let Some(sent_ms) = message.sent_ms {
        append_word(out, format!("sent={sent_ms}").as_bytes());
    }
    for (name, value) in message.headers {
        out.extend_from_slice(b" h.");
        percent::encode(out, name);
        out.push(b'=');
        percent::encode(out, value);
    }
    append_due(out, message.due);
    message.nulls.append(out);
}

/// Appends a message to the body of a batch: its length (four bytes), and its value.
pub(crate) fn append_to_batch(body: &mut Vec<u8>, value: &[u8]) {
    body.extend_from_slice(&(value.len() as u32).to_be_bytes());
    body.extend_from_slice(value);
}

/// Appends the request that publishes these messages as one batch (`PUBB`): the broker stores all of them or none. The
/// id is that of the whole batch, so the messages have none.
///
/// # Errors
/// [`Error::Request`] where the topic's name or the id is empty, a message has an id, or the priorities or the flows
/// differ. Nothing is appended then.
pub fn encode_batch(
    out: &mut Vec<u8>,
    topic: &str,
    level: Level,
    id: Option<Id<'_>>,
    messages: &[Publication<'_>],
) -> Result<(), Error> {
    let count =
        u32::try_from(messages.len()).map_err(|_| Error::Request("a batch can't have so many messages".into()))?;
    if messages.iter().any(|message| message.id.is_some()) {
        return Err(Error::Request("the messages of a batch have no ids: the batch has one".into()));
    }
    check_id(id)?;
    let priority = messages.first().map_or(0, |message| message.priority);
    if messages.iter().any(|message| message.priority != priority) {
        return Err(Error::Request("the jobs of a batch have one priority; use a transaction for several".into()));
    }
    let flow = messages.first().and_then(|message| message.flow);
    if messages.iter().any(|message| message.flow != flow) {
        return Err(Error::Request("the jobs of a batch have one flow; use a transaction for several".into()));
    }
    let has_attributes = messages.iter().any(Publication::has_attributes);
    let (mut body, mut attributes) = (Vec::new(), Vec::new());
    for message in messages {
        if has_attributes {
            attributes.clear();
            append_attributes(&mut attributes, message);
            append_to_batch(&mut body, &attributes);
        }
        append_to_batch(&mut body, message.value);
    }
    append_batch(out, topic, level, BatchHead { id, count, priority, flow, has_attributes }, &body)
}

/// What the request line says of a batch.
pub(crate) struct BatchHead<'a> {
    pub(crate) id: Option<Id<'a>>,
    pub(crate) count: u32,
    pub(crate) priority: u32,
    pub(crate) flow: Option<&'a str>,
    pub(crate) has_attributes: bool,
}

pub(crate) fn append_batch(
    out: &mut Vec<u8>,
    topic: &str,
    level: Level,
    BatchHead { id, count, priority, flow, has_attributes }: BatchHead<'_>,
    body: &[u8],
) -> Result<(), Error> {
    begin(out, "PUBB", Some(topic))?;
    append_word(out, level.as_str().as_bytes());
    append_number(out, u64::from(count));
    append_number(out, body.len() as u64);
    append_id(out, id);
    append_priority(out, priority);
    append_flow(out, flow);
    if has_attributes {
        append_word(out, b"META");
    }
    out.push(b'\n');
    out.extend_from_slice(body);
    out.push(b'\n');
    Ok(())
}

/// Appends the verb and, if one is named, the topic.
fn begin(out: &mut Vec<u8>, verb: &str, topic: Option<&str>) -> Result<(), Error> {
    topic.map_or(Ok(()), check_name)?;
    out.extend_from_slice(verb.as_bytes());
    if let Some(topic) = topic {
        out.extend_from_slice(b" @");
        percent::encode_name(out, topic);
    }
    Ok(())
}

fn append_word(out: &mut Vec<u8>, word: &[u8]) {
    out.push(b' ');
    out.extend_from_slice(word);
}

fn append_number(out: &mut Vec<u8>, number: u64) {
    append_word(out, number.to_string().as_bytes());
}

fn append_id(out: &mut Vec<u8>, id: Option<Id<'_>>) {
    match id {
        None => {}
        Some(Id::Numbers((producer, sequence))) => append_word(out, format!("id={producer}:{sequence}").as_bytes()),
        // With its colon `17:1` would be two numbers.
        Some(Id::Text(text)) => {
            for (index, part) in text.split(':').enumerate() {
                out.extend_from_slice(if index == 0 { b" id=" } else { b"%3A" });
                percent::encode(out, part.as_bytes());
            }
        }
    }
}

fn check_id(id: Option<Id<'_>>) -> Result<(), Error> {
    if id == Some(Id::Text("")) { Err(Error::Request("an id can't be empty".into())) } else { Ok(()) }
}

fn check_word(text: &str) -> Result<(), Error> {
    match is_word(text.as_bytes()) {
        true => Ok(()),
        false => Err(Error::Request(format!("{text:?} must be one word, without spaces"))),
    }
}

/// Whether it is a valid name is for the broker to say.
fn check_name(name: &str) -> Result<(), Error> {
    if name.is_empty() { Err(Error::Request("a name can't be empty".into())) } else { Ok(()) }
}

/// Whether these bytes stay one word of a line.
fn is_word(bytes: &[u8]) -> bool {
    !bytes.is_empty() && bytes.iter().all(|byte| *byte > b' ' && *byte != 0x7f)
}
