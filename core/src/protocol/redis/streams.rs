//! The commands of Redis for streams. A stream is a topic, and a consumer group is a work queue. docs/redis.md says what is different.
//!
//! This file makes requests of the commands. `entries.rs` writes the replies in the form that clients expect.
//!
//! The id of a message is `<offset>-1`. It is not `<offset>-0`, because a client that reads everything behind `0-0` would miss the first message.

use super::arguments::{Meaning, Strings, answer, word};
use super::encode::Write;
use crate::error::{Code, RequestError};
use crate::protocol::line::{self, PENDING_MAX, TOPICS_MAX, consumer_name, parse_number, quoted};
use crate::protocol::{Attributes, Body, Claim, Form, Level, ReadFrom, Request, SeekTo, TopicRef, name_of, percent};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// How the reply to a command for streams is written.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StreamForm {
    /// The id of a message.
    Id,
    /// A number.
    Number,
    /// The messages below this offset. It is an error if the reply does not have all of them, or so many.
    Range {
        /// The offset after the last one.
        end: u64,
        /// How many messages the client wants at most.
        max: u64,
    },
    /// The messages of several streams, each with its name. If there is only one, it has this name.
    Streams(Vec<u8>, Reader),
    /// `OK`, or the error that the group is there already.
    Made,
    /// 1, or 0 if there was no such group.
    Gone,
    /// How many messages are unconfirmed, and who has them.
    Summary,
    /// Unconfirmed messages below this offset.
    Pending(u64),
    /// Messages.
    Claimed,
    /// Where to go on, and messages.
    Cursor,
    /// The state of a stream, of its groups, or of the consumers of one.
    Info,
    /// What has forced the messages: this broker, and no replicas.
    Forced,
    /// The reply to each command of an EXEC. `true`: it is an XADD. `false`: an XACK.
    Executed(Vec<bool>),
}

/// Who reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reader {
    /// XREAD.
    Alone,
    /// XREADGROUP, for new messages.
    Group,
    /// XREADGROUP, for messages that the consumer has already.
    History,
}

/// Gets the longest lease too, in milliseconds.
type Read = fn(u64, &mut Strings<'_>) -> Result<Meaning, RequestError>;

/// The commands for streams, except XADD.
pub(super) static COMMANDS: [(&str, Read); 11] = [
    ("XLEN", |_, words| in_form(Request::Status { topic: topic(words)? }, StreamForm::Number)),
    ("XRANGE", |_, words| {
        let topic = topic(words)?;
        let (first, end) = range(words)?;
        let max = if takes(words, "COUNT") { number(words, "COUNT")? } else { u64::MAX };
        match max.min(end.saturating_sub(first)) {
            0 => Ok(answer(|out| out.array(0))),
            max => {
                let from = Vec::from([(topic, ReadFrom::Offset(first))]);
                let form = StreamForm::Range { end, max };
                in_form(Request::Read { from, max, wait_ms: 0, meta: true }, form)
            }
        }
    }),
    ("XREAD", |_, words| {
        let Options { max, wait_ms } = Options::read(words)?;
        let places = |id: &[u8]| match id {
            b"$" => Ok(ReadFrom::End),
            id => behind(id).map(ReadFrom::Offset),
        };
        let (stream, from) = streams(words, places)?;
        in_form(Request::Read { from, max, wait_ms, meta: true }, StreamForm::Streams(stream, Reader::Alone))
    }),
    ("XGROUP", |_, words| match &string(words).to_ascii_uppercase()[..] {
        b"CREATE" => {
            let (topic, group) = (topic(words)?, group(words)?);
            let at = match string(words) {
                b"$" => SeekTo::End,
                id => SeekTo::Offset(behind(id)?),
            };
            let makes_topic = takes(words, "MKSTREAM");
            in_form(Request::Open { topic, group, at, makes_topic }, StreamForm::Made)
        }
        b"DESTROY" => {
            let topic = name_of(&topic(words)?).into();
            in_form(Request::Delete { topic, group: Some(group(words)?) }, StreamForm::Gone)
        }
        b"CREATECONSUMER" => refuse("XGROUP CREATECONSUMER", "a consumer is there as soon as it reads"),
        b"DELCONSUMER" => refuse("XGROUP DELCONSUMER", "nobody would get its messages; take them over with XAUTOCLAIM"),
        b"SETID" => refuse("XGROUP SETID", "a confirmed message is never delivered again; make another group"),
        _ => refuse("this subcommand of XGROUP", "there are CREATE and DESTROY"),
    }),
    ("XREADGROUP", |lease_ms, words| {
        if !takes(words, "GROUP") {
            return refuse("XREADGROUP without GROUP", "it has the words GROUP <group> <consumer>");
        }
        let (group, consumer) = (group(words)?, consumer(words)?);
        let Options { max, wait_ms } = Options::read(words)?;
        if takes(words, "NOACK") {
            return refuse("NOACK", "a message that is lost with its consumer would be lost for ever; use XACK");
        }
        // `None`: new messages.
        let places = |id: &[u8]| if id == b">" { Ok(None) } else { behind(id).map(Some) };
        let (stream, mut from) = streams(words, places)?;
        let Some((topic, place)) = from.pop().filter(|_| from.is_empty()) else {
            return refuse("XREADGROUP with several streams", "use one connection for each");
        };
        let (request, reader) = match place {
            None => {
                let request = Request::Reserve { topic, group, makes: false, max, wait_ms, lease_ms, meta: true };
                (request, Reader::Group)
            }
            Some(from) => {
                let claim = Claim { own: true, idle_ms: 0, from, max, only: Vec::new() };
                (Request::Claim { topic, group, claim, lease_ms, meta: true }, Reader::History)
            }
        };
        let request = Request::As { consumer, request: Box::new(request) };
        in_form(request, StreamForm::Streams(stream, reader))
    }),
    ("XACK", |_, words| {
        let (topic, group) = (topic(words)?, group(words)?);
        match offsets(words)? {
            offsets if offsets.is_empty() => Ok(answer(|out| out.integer(0))),
            offsets => in_form(Request::Confirm { topic, group, offsets, any: true, level: None }, StreamForm::Number),
        }
    }),
    ("XPENDING", |_, words| {
        let (topic, group) = (topic(words)?, group(words)?);
        if words.clone().next().is_none() {
            return in_form(Request::Consumers { topic, group }, StreamForm::Summary);
        }
        let idle_ms = if takes(words, "IDLE") { number(words, "IDLE")? } else { 0 };
        let (from, end) = range(words)?;
        let max = number(words, "the count")?.min(PENDING_MAX);
        let consumer = if words.clone().next().is_some() { Some(consumer(words)?) } else { None };
        match max {
            0 => Ok(answer(|out| out.array(0))),
            max => {
                let request = Request::Pending { topic, group, from, max, idle_ms, consumer };
                in_form(request, StreamForm::Pending(end))
            }
        }
    }),
    ("XCLAIM", |lease_ms, words| {
        let (topic, group, consumer) = (topic(words)?, group(words)?, consumer(words)?);
        let idle_ms = number(words, "the idle time")?;
        let only = offsets(words)?;
        if only.is_empty() {
            return Ok(answer(|out| out.array(0)));
        }
        let claim = Claim { own: false, idle_ms, from: 0, max: only.len() as u64, only };
        let request = Request::Claim { topic, group, claim, lease_ms, meta: true };
        in_form(Request::As { consumer, request: Box::new(request) }, StreamForm::Claimed)
    }),
    ("XAUTOCLAIM", |lease_ms, words| {
        /// As in Redis.
        const MAX: u64 = 100;
        let (topic, group, consumer) = (topic(words)?, group(words)?, consumer(words)?);
        let idle_ms = number(words, "the idle time")?;
        let from = first_in(string(words))?;
        let max = if takes(words, "COUNT") { number(words, "COUNT")?.max(1) } else { MAX };
        let claim = Claim { own: false, idle_ms, from, max, only: Vec::new() };
        let request = Request::Claim { topic, group, claim, lease_ms, meta: true };
        in_form(Request::As { consumer, request: Box::new(request) }, StreamForm::Cursor)
    }),
    ("XINFO", |_, words| {
        let request = match &string(words).to_ascii_uppercase()[..] {
            b"STREAM" => Request::Describe { topic: topic(words)? },
            b"GROUPS" => Request::Queues { topic: topic(words)? },
            b"CONSUMERS" => Request::Consumers { topic: topic(words)?, group: group(words)? },
            _ => return refuse("this subcommand of XINFO", "there are STREAM, GROUPS and CONSUMERS"),
        };
        in_form(request, StreamForm::Info)
    }),
    ("WAITAOF", |_, words| {
        let (_, replicas, _) = (number(words, "numlocal")?, number(words, "numreplicas")?, number(words, "timeout")?);
        if replicas > 0 {
            return refuse("WAITAOF with replicas", "use FORCE REPLICATED, which waits for the copies");
        }
        in_form(Request::Force { level: Level::Durable }, StreamForm::Forced)
    }),
];

/// Reads a command for streams. Nothing may follow its arguments.
pub(super) fn read(read: Read, lease_ms: u64, mut words: Strings<'_>) -> Result<Meaning, RequestError> {
    let meaning = read(lease_ms, &mut words)?;
    match words.next() {
        None => Ok(meaning),
        Some(word) => refuse(&quoted(word), "this option has no meaning here"),
    }
}

/// The field that is the value of a message.
pub(super) const VALUE: &[u8] = b"value";
/// The field that is the key of a message.
pub(super) const KEY: &[u8] = b"key";
/// The header with the name of the field that is the value, if it has another one.
pub(super) const FIELD: &[u8] = b"redis-field";

/// XADD. The value of the message is the field `value`, or else the first one that is not empty. The field `key` is its key, and all others are headers.
/// The words are those of a PUBN.
pub(super) fn entry(line: &mut Vec<u8>, command: &Bytes, mut words: Strings<'_>) -> Result<Body, RequestError> {
    line.push(b'@');
    word(line, without_at(string(&mut words)))?;
    word(line, Level::Durable.as_str().as_bytes())?;
    match string(&mut words) {
        b"*" => {}
        id if id.first().is_some_and(u8::is_ascii_digit) => {
            return refuse("an id of your own", "the broker gives each message its number; use *");
        }
        option => {
            let why = "use * as the id; how much a topic keeps is one of its settings, for example ALTER @orders retain-bytes=1000000";
            return refuse(&format!("{} in XADD", quoted(option)), why);
        }
    }
    let mut fields = Vec::new();
    while let Some(name) = words.next() {
        let Some(content) = words.next() else {
            return Err(RequestError::new(Code::BadRequest, format!("the field {} has no value", quoted(name))));
        };
        if name == FIELD {
            return refuse(&format!("a field {}", quoted(FIELD)), "it says which field is the value of the message");
        }
        fields.push((name, content));
    }
    let place =
        |is_it: &dyn Fn(&[u8]) -> bool| fields.iter().position(|(name, content)| is_it(name) && !content.is_empty());
    let (name, value) = match place(&|name| name == VALUE).or_else(|| place(&|_| true)) {
        Some(place) => fields.remove(place),
        None => (VALUE, &b""[..]),
    };
    word(line, itoa::Buffer::new().format(value.len()).as_bytes())?;
    if let Some(place) = fields.iter().position(|(name, _)| *name == KEY) {
        attribute(line, &[KEY], fields.remove(place).1);
    }
    if name != VALUE {
        attribute(line, &[b"h.", FIELD], name);
    }
    // The line protocol says which names are possible. One with a space or `=` would look like another word there.
    for (name, content) in fields {
        let mut encoded = Vec::new();
        percent::encode(&mut encoded, name);
        attribute(line, &[b"h.", &encoded], content);
    }
    Ok(if value.is_empty() { Body::default() } else { Body::from(command.slice_ref(value)) })
}

/// The topic and the message that [`entry`] describes, if there is one field. Such an XADD need not be written as a line.
pub(super) fn entry_of_one_field<'a>(
    command: &Bytes,
    mut words: Strings<'a>,
) -> Option<(&'a [u8], (Attributes, Body))> {
    let (topic, id, name, value) = (words.next()?, words.next()?, words.next()?, words.next()?);
    if id != b"*" || name == FIELD || name.is_empty() || value.is_empty() || words.next().is_some() {
        return None;
    }
    let headers = if name == VALUE { Vec::new() } else { Vec::from([(FIELD.to_vec(), name.to_vec())]) };
    Some((without_at(topic), (Attributes { headers, ..Attributes::default() }, Body::from(command.slice_ref(value)))))
}

/// Appends `<name>=<content>`.
fn attribute(line: &mut Vec<u8>, name: &[&[u8]], content: &[u8]) {
    name.iter().for_each(|part| line.extend_from_slice(part));
    line.push(b'=');
    percent::encode(line, content);
    line.push(b' ');
}

fn in_form(request: Request, form: StreamForm) -> Result<Meaning, RequestError> {
    Ok(Meaning::InForm(request, Form::Stream(Box::new(form))))
}

fn refuse<T>(what: &str, why: &str) -> Result<T, RequestError> {
    Err(RequestError::new(Code::BadRequest, format!("{what} is not supported: {why}")))
}

// ---- arguments ----

/// The next argument. Empty: there is none.
fn string<'a>(words: &mut Strings<'a>) -> &'a [u8] {
    words.next().unwrap_or_default()
}

/// Takes the next argument if it is this word.
fn takes(words: &mut Strings<'_>, name: &str) -> bool {
    let is_there = words.clone().next().is_some_and(|word| word.eq_ignore_ascii_case(name.as_bytes()));
    if is_there {
        words.next();
    }
    is_there
}

fn number(words: &mut Strings<'_>, what: &str) -> Result<u64, RequestError> {
    let word = string(words);
    parse_number(word).ok_or_else(|| {
        RequestError::new(Code::BadRequest, format!("{what} must be a whole number, not {}", quoted(word)))
    })
}

fn topic(words: &mut Strings<'_>) -> Result<TopicRef, RequestError> {
    line::topic_ref(without_at(string(words)))
}

/// The name of a topic, which the line protocol writes with `@` before it.
fn without_at(name: &[u8]) -> &[u8] {
    name.strip_prefix(b"@").unwrap_or(name)
}

fn group(words: &mut Strings<'_>) -> Result<String, RequestError> {
    line::group_name(string(words))
}

fn consumer(words: &mut Strings<'_>) -> Result<String, RequestError> {
    consumer_name(string(words))
}

/// `[COUNT <count>] [BLOCK <ms>]`
struct Options {
    max: u64,
    wait_ms: u64,
}

impl Options {
    fn read(words: &mut Strings<'_>) -> Result<Options, RequestError> {
        let mut options = Options { max: u64::MAX, wait_ms: 0 };
        loop {
            if takes(words, "COUNT") {
                options.max = number(words, "COUNT")?;
            } else if takes(words, "BLOCK") {
                options.wait_ms = number(words, "BLOCK")?;
                // For ever. The broker waits as long as `--max-fetch-wait` allows.
                options.wait_ms = if options.wait_ms == 0 { u64::MAX } else { options.wait_ms };
            } else {
                // 0 means no limit, as in Redis.
                options.max = if options.max == 0 { u64::MAX } else { options.max };
                return Ok(options);
            }
        }
    }
}

/// The first name, and each stream with its place.
type Streams<T> = (Vec<u8>, Vec<(TopicRef, T)>);

/// `STREAMS <stream>… <id>…`
fn streams<T>(
    words: &mut Strings<'_>,
    place: impl Fn(&[u8]) -> Result<T, RequestError>,
) -> Result<Streams<T>, RequestError> {
    let is_there = takes(words, "STREAMS");
    let all: Vec<&[u8]> = words.collect();
    let (names, ids) = all.split_at(all.len() / 2);
    if !is_there || names.is_empty() || names.len() != ids.len() || names.len() > TOPICS_MAX {
        let sentence = format!("expected STREAMS, the names of 1 to {TOPICS_MAX} streams, and as many ids");
        return Err(RequestError::new(Code::BadRequest, sentence));
    }
    let from = names.iter().zip(ids).map(|(name, id)| Ok((line::topic_ref(without_at(name))?, place(id)?)));
    Ok((names[0].into(), from.collect::<Result<_, RequestError>>()?))
}

// ---- ids ----

/// The two numbers of an id. `missing`: the second one, if it is not there.
fn id(word: &[u8], missing: u64) -> Result<(u64, u64), RequestError> {
    let numbers = match memchr::memchr(b'-', word) {
        Some(dash) => parse(&word[..dash]).zip(parse(&word[dash + 1..])),
        None => parse(word).map(|number| (number, missing)),
    };
    numbers.ok_or_else(|| {
        let sentence = format!("{} is no id; an id is <offset>-1", quoted(word));
        RequestError::new(Code::BadRequest, sentence)
    })
}

fn parse(word: &[u8]) -> Option<u64> {
    parse_number(word).filter(|_| !word.is_empty())
}

/// The first message with this id or a higher one. With `(` before it: a higher one.
fn first_in(word: &[u8]) -> Result<u64, RequestError> {
    match word.strip_prefix(b"(") {
        Some(word) => behind(word),
        None if word == b"-" => Ok(0),
        None => id(word, 0).map(|(offset, part)| offset.saturating_add(u64::from(part > 1))),
    }
}

/// The first message with a higher id than this one.
fn behind(word: &[u8]) -> Result<u64, RequestError> {
    id(word, 0).map(|(offset, part)| offset.saturating_add(u64::from(part >= 1)))
}

/// The offset after the last message with this id or a lower one. With `(` before it: a lower one.
fn end_of(word: &[u8]) -> Result<u64, RequestError> {
    let (word, last) = word.strip_prefix(b"(").map_or((word, 1), |word| (word, 2));
    match word {
        b"+" => Ok(u64::MAX),
        _ => id(word, u64::MAX).map(|(offset, part)| offset.saturating_add(u64::from(part >= last))),
    }
}

/// `<start> <end>`
fn range(words: &mut Strings<'_>) -> Result<(u64, u64), RequestError> {
    Ok((first_in(string(words))?, end_of(string(words))?))
}

/// The offsets of all other arguments. An id that no message can have is left out.
fn offsets(words: &mut Strings<'_>) -> Result<Vec<u64>, RequestError> {
    let ids = words.map(|word| id(word, 0)).collect::<Result<Vec<_>, _>>()?;
    let mut offsets: Vec<u64> = ids.into_iter().filter(|(_, part)| *part == 1).map(|(offset, _)| offset).collect();
    offsets.sort_unstable();
    offsets.dedup();
    Ok(offsets)
}
