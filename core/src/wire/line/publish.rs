//! Reads the verbs that publish: PUB, PUBN and PUBB.

use super::attributes::{ParsedAttributes, add_header, flow_entry, name_flow};
use super::names::{LastTopic, NameForm};
use super::quote::quoted;
use super::transaction;
use super::words::{SKIPPED_BYTES_MAX, Verb, Words, level, line_bytes_max, line_too_long, parse_number, split_word};
use crate::api::{Attributes, Body, Content, FlowEntry, Level, Publish, Request, TopicRef};
use crate::error::{Code, RequestError};
use crate::format::message::Batch;
use crate::format::percent;
use crate::format::producers::id_of_text;
use crate::wire::RequestLimits;
use alloc::format;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// The verbs that publish. The last two have a body after their line.
pub(super) static VERBS: [Verb; 3] = [
    Verb { name: "PUB", usage: "PUB [@topic] <level> <payload>" },
    Verb {
        name: "PUBN",
        usage: "PUBN [@topic] <level> <number of bytes> [key=<key>] [id=<text>|<producer>:<sequence>] \
                [delay=<ms>|at=<ms since 1970>] [sent=<ms since 1970>] [priority=<number>] [flow=<name>] \
                [h.<name>=<value>]… [null=<parts>] and then the bytes and a newline",
    },
    Verb {
        name: "PUBB",
        usage: "PUBB [@topic] <level> <messages> <number of bytes> [id=<producer>:<sequence>] [priority=<number>] \
                [flow=<name>] [META] and then the bytes (before each message its length, u32; with META also its \
                attributes and their length) and a newline",
    },
];

/// A publish whose line was read, and whose body has not arrived yet.
#[derive(Debug)]
pub(super) struct PendingPublish {
    pub(super) verb: &'static Verb,
    topic: TopicRef,
    level: Level,
    id: Option<(u64, u32)>,
    priority: u32,
    flow: Option<Rc<FlowEntry>>,
    messages: ExpectedBody,
}

#[derive(Debug)]
enum ExpectedBody {
    One(ParsedAttributes),
    Batch(ExpectedBatch),
}

#[derive(Debug)]
struct ExpectedBatch {
    count: u32,
    /// With `META` each message in the body has its own attributes.
    has_attributes: bool,
    id_text: Option<Vec<u8>>,
}

/// The text after `PUB`, if the line begins with this verb.
#[inline]
pub(super) fn behind_pub(line: &[u8]) -> Option<&[u8]> {
    let rest = match line {
        [b'P' | b'p', b'U' | b'u', b'B' | b'b', rest @ ..] => rest,
        _ => return None,
    };
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix(b" ") }
}

/// Splits the text after `PUB ` into topic, level and payload. They are separated by exactly one space: any further
/// spaces belong to the payload.
pub(super) fn head<'a>(
    rest: &'a [u8],
    last: &mut LastTopic,
    default_level: Level,
) -> Result<(TopicRef, Level, &'a [u8]), RequestError> {
    let (mut word, mut rest) = split_word(rest);
    let mut topic = None;
    if let Some(name) = word.strip_prefix(b"@") {
        topic = last.or_new(name, NameForm::Escaped)?;
        (word, rest) = split_word(rest);
    }
    Ok((topic, level(&VERBS[0], word, default_level)?, rest))
}

/// The words of a line, if its verb has a body.
pub(super) fn with_body(line: &[u8]) -> Option<Words<'_>> {
    let (name, rest) = split_word(line);
    let verb = VERBS[1..].iter().chain([&transaction::VERB]).find(|verb| verb.is(name))?;
    Some(Words::new(verb, rest))
}

fn is_batch(verb: &Verb) -> bool {
    verb.name == "PUBB"
}

/// The length of the body, as its line says. `None` if there is no valid length.
pub(super) fn body_bytes(mut words: Words<'_>) -> Option<usize> {
    words.next_if_topic();
    let words_between = if is_batch(words.verb) { 2 } else { 1 };
    for _ in 0..words_between {
        words.next()?;
    }
    parse_number(words.next()?).filter(|bytes| *bytes <= SKIPPED_BYTES_MAX).map(|bytes| bytes as usize)
}

impl PendingPublish {
    /// Reads the line of a publish whose body has `bytes` bytes.
    pub(super) fn read(
        mut words: Words<'_>,
        bytes: usize,
        limits: &RequestLimits,
        last: &mut LastTopic,
    ) -> Result<PendingPublish, RequestError> {
        let verb = words.verb;
        let topic = words.next_if_topic().map_or(Ok(None), |name| last.or_new(name, NameForm::Escaped))?;
        let level = words.level()?;
        if is_batch(verb) {
            let count = count_of_batch(&mut words, bytes, limits)?;
            let (mut id, mut id_text, mut priority, mut flow) = (None, None, None, None);
            while let Some(word) = words.clone().next().filter(|word| !word.eq_ignore_ascii_case(b"META")) {
                words.next();
                match word.strip_prefix(b"flow=") {
                    Some(name) if flow.is_none() => flow = Some(flow_entry(name)?),
                    None if word.starts_with(b"priority=") && priority.is_none() => {
                        priority = Some(words.priority(word)?);
                    }
                    None if id.is_none() => {
                        let read = words.id_with_text(word)?;
                        (id, id_text) = (Some(read.id), read.text);
                    }
                    _ => return Err(words.wrong(format_args!("{} is one word too many", quoted(word)))),
                }
            }
            let messages = ExpectedBody::Batch(ExpectedBatch { count, has_attributes: words.meta()?, id_text });
            words.end()?;
            return Ok(PendingPublish { verb, topic, level, id, priority: priority.unwrap_or(0), flow, messages });
        }
        words.next();
        let described = ParsedAttributes::read(&mut words, true)?;
        described.check_nulls(bytes)?;
        check_size(&described.attributes, bytes, limits)?;
        let (id, priority, flow) = (described.id, described.priority.unwrap_or(0), described.flow.clone());
        Ok(PendingPublish { verb, topic, level, id, priority, flow, messages: ExpectedBody::One(described) })
    }

    /// Completes the publish with its body.
    pub(super) fn with(self, body: Body, limits: &RequestLimits) -> Result<Request, RequestError> {
        let PendingPublish { verb, topic, level, id, priority, flow, messages } = self;
        let (ExpectedBody::One(ParsedAttributes { id_text, .. }) | ExpectedBody::Batch(ExpectedBatch { id_text, .. })) =
            &messages;
        // `idText=` beside a numeric id is only shown.
        let has_text_id = id_text.as_deref().is_some_and(|text| id == Some(id_of_text(text)));
        let mut content = match messages {
            ExpectedBody::One(ParsedAttributes { attributes, nulls, id_text, .. }) => {
                Content::with_id_text(attributes, &nulls, body, id, id_text.as_deref())
            }
            ExpectedBody::Batch(expected) => Content::Batch(batch(verb, &body, expected, id, flow.as_deref(), limits)?),
        };
        if has_text_id {
            content.add_fingerprint();
        }
        Ok(Request::Publish(Publish { topic, level, id, priority, flow, content }))
    }
}

/// Reads how many messages a PUBB has, and checks the limits of a batch. Whether the body really has so many is checked
/// in [`batch`], when the body has arrived.
fn count_of_batch(words: &mut Words<'_>, bytes: usize, limits: &RequestLimits) -> Result<u32, RequestError> {
    let count = words.number("the number of messages")?;
    words.next();
    let RequestLimits { batch_messages_max, batch_bytes_max, .. } = limits;
    if count == 0 {
        return Err(RequestError::new(Code::Empty, "a batch has at least one message; nothing was stored"));
    }
    let Some(count) = u32::try_from(count).ok().filter(|count| count <= batch_messages_max) else {
        return Err(RequestError::new(
            Code::TooLarge,
            format!(
                "{count} messages are over the limit of {batch_messages_max} for a batch; send fewer, or start the broker with \
                 a larger --queue-messages"
            ),
        ));
    };
    if bytes > *batch_bytes_max as usize {
        return Err(RequestError::new(
            Code::TooLarge,
            format!(
                "a batch of {bytes} bytes is over the limit of {batch_bytes_max}; send less, or start the broker with a larger \
                 --max-publish-batch"
            ),
        ));
    }
    Ok(count)
}

/// Reads the messages in the body of a PUBB. There must be exactly `count`, each within the limit.
fn batch(
    verb: &'static Verb,
    body: &Body,
    ExpectedBatch { count, has_attributes, id_text }: ExpectedBatch,
    id: Option<(u64, u32)>,
    flow: Option<&FlowEntry>,
    limits: &RequestLimits,
) -> Result<Batch, RequestError> {
    let (mut rest, id_text) = (body.reader(), id_text.as_deref());
    let mut batch = Batch::with_capacity(body.len() + count as usize + 12 + id_text.map_or(0, |text| 3 + text.len()));
    for at in 1..=count {
        let cut_off = || verb.wrong(format_args!("message {at} of {count} does not end within the batch"));
        let mut described = ParsedAttributes::default();
        if has_attributes {
            let bytes = rest.sized().ok_or_else(cut_off)?;
            let text = rest.joined(bytes);
            described = ParsedAttributes::read(&mut Words::new(verb, &text), false)?;
        }
        if let Some(flow) = flow {
            name_flow(&mut described.attributes, flow)?;
        }
        let bytes = rest.sized().ok_or_else(cut_off)?;
        (described.check_nulls(bytes).and_then(|()| check_size(&described.attributes, bytes, limits)))
            .map_err(|error| RequestError::new(error.kind, format!("message {at} of the batch: {}", error.message)))?;
        // The id belongs to the whole batch. It is stored with the first message.
        let head = described.attributes.head(id.filter(|_| at == 1));
        let id_text = described.id_text.as_deref().or(id_text.filter(|_| at == 1));
        batch.push_with_id_text(&head, &described.nulls, id_text, bytes, |out| {
            rest.read(bytes, |piece| out.extend_from_slice(piece));
        });
    }
    match rest.left() {
        0 => Ok(batch),
        left => Err(verb.wrong(format_args!("{left} bytes are left behind message {count}, the last"))),
    }
}

/// Checks that the key, headers and value of a message together are within the highest limit of all topics.
#[inline]
pub(in crate::wire) fn check_size(
    attributes: &Attributes,
    value: usize,
    limits: &RequestLimits,
) -> Result<(), RequestError> {
    let (bytes, max) = (attributes.bytes() + value, limits.payload_bytes_max);
    if bytes > max as usize {
        return Err(RequestError::new(
            Code::TooLarge,
            format!(
                "key, headers and value have {bytes} bytes, over the limit of {max}; nothing was stored; send less, or raise \
                 --max-payload, or the topic's max-message-bytes"
            ),
        ));
    }
    Ok(())
}

/// Checks a message that the broker has built against the limits of a PUBN.
pub(super) fn check_limits(attributes: &Attributes, value: usize, limits: &RequestLimits) -> Result<(), RequestError> {
    let (mut line, mut checked) = (Vec::new(), Attributes::default());
    percent::encode(&mut line, attributes.key.as_deref().unwrap_or_default());
    for (name, value) in &attributes.headers {
        line.extend_from_slice(b" h.");
        percent::encode(&mut line, name);
        line.push(b'=');
        percent::encode(&mut line, value);
        add_header(&mut checked, name.clone(), value.clone())?;
    }
    if line.len() > line_bytes_max(limits) {
        return Err(line_too_long(limits));
    }
    check_size(attributes, value, limits)
}
