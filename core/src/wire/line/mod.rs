//! The line protocol. Its grammar is in docs/protocol.md.
//!
//! This file divides the received bytes into requests. `words` reads the words of a line, `verbs` and `publish`
//! make requests of them, and `encode` writes replies.
//!
//! Bytes can arrive in pieces of any size. The result is always the same:
//! - The codec searches no byte twice for the end of a line: it remembers how far it has searched.
//! - Memory is bounded (P13). A request that is too long is refused as soon as that is certain. The codec then skips
//!   its bytes up to the next request, and does not store them.
//! - A refused request gets one reply (P14), whether the error is in its line or in its body. The connection is closed
//!   only if the codec can't find the beginning of the next request.

mod attributes;
mod encode;
mod failed;
mod fan_out;
mod flows;
mod job_story;
mod kafka_groups;
mod kafka_transactions;
mod kafka_users;
pub(super) mod names;
mod positions;
mod publish;
mod quote;
mod schedules;
#[cfg(test)]
mod tests;
mod transaction;
mod verbs;
mod words;
mod workers;

pub(super) use attributes::add_header;
pub(crate) use encode::encode_reply;
pub use encode::{encode_groups, encode_pending, encode_queues, encode_status};
pub(super) use encode::{null_list, one_line};
pub(super) use failed::read as read_failed;
pub(super) use flows::read_script as read_flow_script;
pub(super) use job_story::read as read_job_query;
pub(super) use kafka_groups::read as read_kafka_groups;
pub(super) use kafka_transactions::read as read_kafka_transactions;
pub(super) use names::LastTopic;
pub(super) use publish::check_size;
pub(super) use quote::quoted;
pub(super) use verbs::request;
pub(super) use words::Verb;
pub(crate) use words::parse_number;
pub(crate) use words::{LINE_BYTES_BESIDE_PAYLOAD, SKIPPED_BYTES_MAX};

use crate::api::{Attributes, Body, Content, Input, Level, Publish, Reply, Request, Transaction};
use crate::error::{Code, ErrorKind, RequestError};
use crate::wire::features::{
    CAUSES, DUPLICATES, ENABLE, Features, GUARDED_QUEUES, JOB_DETAILS, PARTITIONS, RUN_TIMES, TRANSACTIONS, WORKER,
};
use crate::wire::{Codec, Form, Next, RequestLimits, Traits};
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;
use core::mem;
use publish::{PendingPublish, behind_pub, body_bytes, with_body};
use words::{Words, split_word};

/// Longer than the part of any valid PUB line before its payload: verb, topic, level and the spaces after them.
pub(crate) const HEAD_BYTES_MAX: usize = 128 + crate::format::names::ESCAPED_BYTES_MAX;

/// The prefix of a publish that gets no reply.
const QUIET: &[u8] = b"QUIET ";

/// How each verb is used, as error messages show it. Tests make requests from it.
pub fn usages() -> impl Iterator<Item = &'static str> {
    verbs::all().map(|verb| verb.usage)
}

/// Whether this is the name of a verb, in capitals or not.
pub(super) fn has_verb(name: &[u8]) -> bool {
    verbs::all().any(|verb| verb.is(name))
}

/// Reads a publish from the words after its verb, and from its body. For protocols that have the same requests in another form, and
/// so a `verb` with another usage.
pub(super) fn publish(
    verb: &'static Verb,
    words: &[u8],
    default_level: Level,
    body: Body,
    limits: &RequestLimits,
    last_topic: &mut LastTopic,
) -> Result<Request, RequestError> {
    let awaited = PendingPublish::read(Words { verb, rest: words, default_level }, body.len(), limits, last_topic)?;
    awaited.with(body, limits)
}

/// Decodes the requests of the line protocol and encodes the replies, for one connection.
#[derive(Debug)]
pub(crate) struct LineCodec {
    limits: RequestLimits,
    state: LineState,
    /// The current publish gets no reply.
    quiet: bool,
    /// It reads the body of a transaction.
    is_inner: bool,
    last_topic: LastTopic,
    features: Features,
    /// What the level `DEFAULT` stands for.
    default_level: Level,
}

/// What the input begins with.
#[derive(Debug)]
enum LineState {
    /// A line. Its first `scanned` bytes contain no newline.
    Line { scanned: usize },
    /// The rest of a line that was refused because it is too long. If it has a body, its verb and the length of the
    /// body are known.
    OverlongLine { body: Option<(&'static Verb, usize)> },
    /// The body of this publish: `length` bytes and a newline.
    Body { awaited: Box<PendingPublish>, length: usize },
    /// The body of a transaction: `length` bytes and a newline.
    Parts { level: Level, length: usize },
    /// The rest of the body of a refused request: `left` bytes and a newline.
    RefusedBody { verb: &'static Verb, left: usize },
    /// Bytes that can't be read, because the beginning of the next request is unknown.
    Broken,
}

const LINE_BEGINS: LineState = LineState::Line { scanned: 0 };

impl Codec for LineCodec {
    /// After [`Next::NeedMore`] the input holds at most one incomplete request, and not more of it than the limits
    /// allow. After [`Next::Broken`] the codec drops all input and returns only `NeedMore`.
    fn next(&mut self, input: &mut Input) -> Next {
        loop {
            let next = self.next_with_reply(input);
            if !self.quiet || matches!(next, Next::NeedMore) {
                return next;
            }
            self.quiet = false;
            match next {
                Next::Request(publish) => return Next::InForm(publish, Form::Nothing),
                // A refused publish gets no reply either, if the client wants none.
                Next::Refused(_) => {}
                broken => return broken,
            }
        }
    }

    fn encode(&self, out: &mut Vec<u8>, reply: &Reply) {
        encode::encode_for(out, reply, self.features);
    }

    fn encode_error(&self, out: &mut Vec<u8>, error: &RequestError, form: Option<&Form>) {
        if form != Some(&Form::Nothing) {
            encode::error(out, error, self.features.causes);
        }
    }

    fn encode_duplicate(&self, out: &mut Vec<u8>, reply: &Reply) {
        encode_reply(out, reply);
        if self.features.duplicates {
            out.pop();
            out.extend_from_slice(b" duplicate=yes\n");
        }
    }

    fn features(&self) -> Features {
        self.features
    }

    fn set_limits(&mut self, limits: RequestLimits) {
        self.limits = limits;
    }

    fn set_traits(&mut self, traits: Traits) {
        self.default_level = traits.default_level;
    }
}

impl LineCodec {
    /// Creates the codec of a new connection.
    pub(crate) fn new(limits: RequestLimits) -> LineCodec {
        LineCodec {
            limits,
            state: LINE_BEGINS,
            quiet: false,
            is_inner: false,
            last_topic: LastTopic::default(),
            features: Features::default(),
            default_level: Level::Durable,
        }
    }

    /// The most bytes that a line may have before its newline.
    fn line_bytes_max(&self) -> usize {
        words::line_bytes_max(&self.limits)
    }

    fn next_with_reply(&mut self, input: &mut Input) -> Next {
        loop {
            match &mut self.state {
                LineState::Line { scanned } if !self.quiet && *scanned < QUIET.len() && begins_with_quiet(input) => {
                    input.skip(QUIET.len());
                    (self.quiet, *scanned) = (true, 0);
                }
                LineState::Line { scanned } => match input.find(b'\n', *scanned) {
                    Some(end) if end <= self.line_bytes_max() => {
                        self.state = LINE_BEGINS;
                        if let Some(next) = self.line(input, end) {
                            return next;
                        }
                    }
                    None if input.len() <= self.line_bytes_max() => {
                        self.state = LineState::Line { scanned: input.len() };
                        return Next::NeedMore;
                    }
                    _ => return self.overlong(input),
                },
                LineState::OverlongLine { body } => match input.find(b'\n', 0) {
                    Some(end) => {
                        input.skip(end + 1);
                        self.state = match *body {
                            Some((verb, left)) => LineState::RefusedBody { verb, left },
                            None => LINE_BEGINS,
                        };
                    }
                    None => {
                        input.skip(usize::MAX);
                        return Next::NeedMore;
                    }
                },
                LineState::Body { length, .. } | LineState::Parts { length, .. } if input.len() <= *length => {
                    return Next::NeedMore;
                }
                &mut LineState::Parts { level, length } => {
                    let body = input.take(length);
                    if let Err(error) = self.newline_behind_body(input, &transaction::VERB) {
                        return Next::Broken(error);
                    }
                    // Otherwise the parts after the count would run one by one (P21).
                    if body.pieces().iter().rev().find_map(|piece| piece.last()).is_some_and(|last| *last != b'\n') {
                        self.state = LineState::Broken;
                        return Next::Broken(transaction::cut_off());
                    }
                    return self.parts(level, &body).map_or_else(Next::RefusedTransaction, Next::Request);
                }
                LineState::Body { .. } => {
                    let LineState::Body { awaited, length } = mem::replace(&mut self.state, LINE_BEGINS) else {
                        unreachable!("just seen")
                    };
                    let body = input.take(length);
                    if let Err(error) = self.newline_behind_body(input, awaited.verb) {
                        return Next::Broken(error);
                    }
                    return awaited.with(body, &self.limits).map_or_else(Next::Refused, Next::Request);
                }
                LineState::RefusedBody { verb, left } => {
                    let verb = *verb;
                    *left -= input.skip(*left);
                    if input.is_empty() {
                        return Next::NeedMore;
                    }
                    if let Err(error) = self.newline_behind_body(input, verb) {
                        return Next::Broken(error);
                    }
                }
                LineState::Broken => {
                    input.skip(usize::MAX);
                    return Next::NeedMore;
                }
            }
        }
    }

    /// Takes the line whose newline is at the position `end`. Returns `None` if a body follows that belongs to it.
    fn line(&mut self, input: &mut Input, end: usize) -> Option<Next> {
        let carriage_return = end > 0 && input.byte(end - 1) == b'\r';
        let length = end - usize::from(carriage_return);

        // Look only at the head of the line, and copy it only if it is not in one piece. So the payload of a PUB is not
        // copied.
        let mut copy;
        let head_length = length.min(HEAD_BYTES_MAX);
        let head = match input.first_piece().get(..head_length) {
            Some(head) => head,
            None => {
                copy = [0; HEAD_BYTES_MAX];
                input.peek(&mut copy[..head_length]);
                &copy[..head_length]
            }
        };
        if let Some(rest) = behind_pub(head) {
            let checked =
                publish::head(rest, &mut self.last_topic, self.default_level).and_then(|(topic, level, payload)| {
                    let begin = head_length - payload.len();
                    // More likely the payload was forgotten.
                    if length == begin {
                        let message =
                            "the payload is missing; nothing was stored; PUBN with 0 bytes publishes an empty one";
                        return Err(RequestError::new(Code::Empty, message));
                    }
                    publish::check_size(&Attributes::default(), length - begin, &self.limits)?;
                    Ok((topic, level, begin))
                });
            return Some(match checked {
                Ok((topic, level, begin)) => {
                    input.skip(begin);
                    let value = input.take(length - begin);
                    input.skip(end + 1 - length);
                    let content = Content::Message { attributes: Attributes::default(), value };
                    Next::Request(Request::Publish(Publish {
                        topic,
                        level,
                        id: None,
                        priority: 0,
                        flow: None,
                        content,
                    }))
                }
                Err(error) => {
                    input.skip(end + 1);
                    Next::Refused(error)
                }
            });
        }

        let line = input.take_joined(end + 1);
        let line = &line[..length];
        let (verb, rest) = split_word(line);
        if is_http(verb, line) {
            self.state = LineState::Broken;
            return Some(Next::Broken(http()));
        }
        if let Some(words) = with_body(line) {
            return self.line_with_body(Words { default_level: self.default_level, ..words });
        }
        if mem::take(&mut self.quiet) {
            return Some(Next::Refused(no_quiet()));
        }
        if verb.eq_ignore_ascii_case(ENABLE.as_bytes()) {
            let offered =
                [DUPLICATES, TRANSACTIONS, CAUSES, PARTITIONS, RUN_TIMES, JOB_DETAILS, GUARDED_QUEUES, WORKER];
            let enabled = self.features.enable(&offered, rest.split(|byte| *byte == b' '));
            return Some(enabled.map_or_else(Next::Refused, |names| Next::Answered(encode::enabled(&names))));
        }
        if let Some(next) = workers::read(verb, rest, self.features.causes) {
            return Some(next);
        }
        if let Some(failed) = failed::read_with(verb, rest, self.features, self.limits) {
            return Some(failed.map_or_else(Next::Refused, |failed| {
                let features = self.features;
                Next::Script(failed.script(move |out, result| failed::write(out, result, features)))
            }));
        }
        let features = self.features;
        let write = move |out: &mut Vec<u8>, result| match result {
            Ok(reply) => encode::encode_for(out, &reply, features),
            Err(error) => encode::error(out, &error, features.causes),
        };
        if let Some(query) = job_story::read(verb, rest) {
            return Some(query.map_or_else(Next::Refused, |query| Next::Script(query.script(write))));
        }
        if let Some(script) = flows::read_script(verb, rest) {
            return Some(script.map_or_else(Next::Refused, |script| Next::Script(script.script(write))));
        }
        if let Some(command) = kafka_groups::read(verb, rest) {
            return Some(command.map_or_else(Next::Refused, |command| {
                let with_cause = self.features.causes;
                Next::Script(command.script(move |out, response| kafka_groups::write(out, response, with_cause)))
            }));
        }
        if let Some(command) = kafka_transactions::read(verb, rest) {
            return Some(command.map_or_else(Next::Refused, |command| {
                let with_cause = self.features.causes;
                Next::Script(command.script(move |out, response| kafka_transactions::write(out, response, with_cause)))
            }));
        }
        if let Some(script) = kafka_users::read(verb, rest, self.features.causes) {
            return Some(script.map_or_else(Next::Refused, Next::Script));
        }
        let may_have_positions = self.features.partitions && rest.contains(&b':');
        let read = if may_have_positions { positions::request } else { verbs::request };
        Some(match read(verb, rest, self.default_level) {
            Ok(request) => Next::Request(request),
            Err(error) if verb.is_empty() || has_verb(verb) => Next::Refused(error),
            Err(error) => Next::Refused(RequestError::new(ErrorKind::UnknownVerb, error.message)),
        })
    }

    /// Handles a line that has a body. If the line has an error, but says how long the body is, the codec can skip the
    /// body and find the next request.
    fn line_with_body(&mut self, words: Words<'_>) -> Option<Next> {
        let verb = words.verb;
        let Some(length) = body_bytes(words.clone()) else {
            self.state = LineState::Broken;
            return Some(Next::Broken(verb.no_length()));
        };
        let is_transaction = verb.name == transaction::VERB.name;
        let awaited = if !is_transaction {
            let awaited = PendingPublish::read(words, length, &self.limits, &mut self.last_topic);
            awaited.map(|awaited| LineState::Body { awaited: Box::new(awaited), length })
        } else if mem::take(&mut self.quiet) {
            Err(no_quiet())
        } else if self.is_inner {
            Err(RequestError::new(Code::BadRequest, Transaction::VERBS))
        } else {
            transaction::line(words, length, &self.limits).map(|level| LineState::Parts { level, length })
        };
        match awaited {
            Ok(state) => {
                self.state = state;
                None
            }
            Err(error) => {
                self.state = LineState::RefusedBody { verb, left: length };
                Some(if is_transaction { Next::RefusedTransaction(error) } else { Next::Refused(error) })
            }
        }
    }

    /// Reads the body of a transaction.
    fn parts(&self, level: Level, body: &Body) -> Result<Request, RequestError> {
        let (mut inner, mut input) = (
            LineCodec {
                is_inner: true,
                features: self.features,
                default_level: self.default_level,
                ..LineCodec::new(self.limits)
            },
            Input::default(),
        );
        body.pieces().iter().for_each(|piece| input.push(piece.clone()));
        transaction::body(level, || {
            let next = (!input.is_empty()).then(|| inner.next_with_reply(&mut input));
            Some(match next? {
                _ if inner.quiet => Err(RequestError::new(Code::BadRequest, "a part can't be QUIET")),
                Next::Refused(error) | Next::RefusedTransaction(error) => Err(error),
                next => Ok(next),
            })
        })
    }

    /// Takes the newline after a body. If there is another byte, the beginning of the next request is unknown.
    fn newline_behind_body(&mut self, input: &mut Input, verb: &Verb) -> Result<(), RequestError> {
        let byte = input.byte(0);
        if byte == b'\n' {
            input.skip(1);
            self.state = LINE_BEGINS;
            return Ok(());
        }
        self.state = LineState::Broken;
        Err(verb.wrong(format_args!(
            "its bytes must be followed by a newline, not {}; the broker can't find the next request, and closes the \
             connection",
            quoted(&[byte])
        )))
    }

    /// Refuses the line at the front of the input, because it is too long.
    fn overlong(&mut self, input: &Input) -> Next {
        let mut head = [0; HEAD_BYTES_MAX];
        let filled = input.peek(&mut head);
        let head = &head[..filled];
        self.state = LineState::OverlongLine { body: None };
        if behind_pub(head).is_some() {
            return Next::Refused(RequestError::new(
                Code::TooLarge,
                format!(
                    "the payload is over the limit of {} bytes; send less, or raise --max-payload, or the topic's \
                     max-message-bytes",
                    self.limits.payload_bytes_max
                ),
            ));
        }
        if let Some(Words { verb, .. }) = with_body(head) {
            // A payload follows this line. It must not be read as lines: then the author of a payload could send
            // requests in the name of a client that only forwards it. The last word in `head` may be cut off, so ignore
            // it.
            let whole = head.iter().rposition(|byte| *byte == b' ').unwrap_or(0);
            let Some(length) = with_body(&head[..whole]).and_then(body_bytes) else {
                self.state = LineState::Broken;
                return Next::Broken(verb.no_length());
            };
            self.state = LineState::OverlongLine { body: Some((verb, length)) };
        } else {
            self.quiet = false;
        }
        Next::Refused(words::line_too_long(&self.limits))
    }
}

fn no_quiet() -> RequestError {
    RequestError::new(Code::BadRequest, "QUIET can stand before PUB, PUBN and PUBB; nothing was done")
}

fn begins_with_quiet(input: &Input) -> bool {
    let mut head = [0; QUIET.len()];
    matches!(input.first_piece().first(), Some(b'Q' | b'q'))
        && input.peek(&mut head) == QUIET.len()
        && head.eq_ignore_ascii_case(QUIET)
}

/// Whether the line belongs to an HTTP request. A web page can make a browser send any body to this port. So the broker
/// closes the connection at such a line and runs nothing that follows it.
fn is_http(verb: &[u8], line: &[u8]) -> bool {
    line.ends_with(b" HTTP/1.1") || line.ends_with(b" HTTP/1.0") || verb.eq_ignore_ascii_case(b"Host:")
}

fn http() -> RequestError {
    RequestError::new(
        Code::BadRequest,
        "this port speaks the line protocol of Plimsoll, not HTTP; the connection is closed",
    )
}
