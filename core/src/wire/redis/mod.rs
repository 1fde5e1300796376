//! The protocol of Redis (RESP2 and RESP3), so that its clients can be used in any language. docs/redis.md lists the commands.
//!
//! A command is an array of strings. This file finds its end, `commands` makes a request of it, and `encode` writes replies.
//! Requests have the same words as in the line protocol, and `line` reads them. So both protocols have the same limits and errors.
//!
//! As in the line protocol, memory is bounded (P13): a command that is too large is refused as soon as that is certain, and its
//! rest is skipped.

mod arguments;
mod commands;
mod encode;
mod entries;
mod fields;
mod form;
mod glob;
mod inline;
mod kafka_groups;
mod kafka_transactions;
mod multi;
mod streams;
#[cfg(test)]
mod tests;

use crate::api::{Content, Input, Publish, Reply, Request};
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::journal::PENDING_CEILING;
use crate::wire::line::{LINE_BYTES_BESIDE_PAYLOAD, SKIPPED_BYTES_MAX, parse_number, quoted};
use crate::wire::{Codec, Form, Next, RequestLimits, Traits};
use alloc::format;
use alloc::vec::Vec;
use arguments::{Strings, checked_string, short_head};
use commands::{Commands, QUIET};
use encode::Write;
pub(crate) use form::StreamForm;

/// Longer than any valid `*<number>` or `$<number>` with its line break.
const HEAD_BYTES_MAX: usize = 24;
/// The name of a command ends within so many bytes.
const NAME_END_MAX: usize = 2 * HEAD_BYTES_MAX;
/// The most bytes that the head of a string takes, with the line break after the string.
pub(crate) const BESIDE_STRING: usize = 16;
/// The commands that take any number of ids or keys. One can name all pending messages of a group.
const LISTS: [&str; 7] = ["XACK", "XCLAIM", "XREAD", "XREADGROUP", "DEL", "UNLINK", "EXISTS"];
const LIST_STRINGS_MAX: usize = PENDING_CEILING as usize + 16;
/// The most bytes of such a command, if the limits for messages allow less. An id takes at most 29.
const LIST_BYTES_MAX: usize = 16 << 20;

/// Decodes Redis's commands and encodes the replies, for one connection.
#[derive(Debug)]
pub(crate) struct RedisCodec {
    state: RedisState,
    commands: Commands,
    /// A command has come as a line. From then on any command can.
    has_lines: bool,
}

/// What the input begins with.
#[derive(Debug)]
enum RedisState {
    /// The head of an array.
    Array,
    /// A command that is written as a line. Its first `scanned` bytes contain no newline.
    Inline { scanned: usize },
    /// An array of `count` strings. All but `left` of them have arrived. They end at `end`.
    Strings { count: usize, left: usize, end: usize },
    /// The rest of a refused command: `bytes`, and then `strings`.
    Refused { bytes: usize, strings: usize },
    /// Bytes that can't be read, because the beginning of the next command is unknown.
    Broken,
}

impl Codec for RedisCodec {
    fn next(&mut self, input: &mut Input) -> Next {
        if matches!(self.state, RedisState::Array)
            && let Some((topic, attributes, value, length)) = self.commands.add_like_the_last(input.first_piece())
        {
            let content = Content::encoded(attributes, value);
            input.skip(length);
            let level = self.commands.dialect.xadd_level;
            return Next::InForm(
                Request::Publish(Publish { topic, level, id: None, priority: 0, flow: None, content }),
                Form::Id,
            );
        }
        loop {
            match self.step(input) {
                Ok(Some(next)) => return next,
                Ok(None) => {}
                Err(error) => {
                    self.state = RedisState::Broken;
                    return Next::Broken(error);
                }
            }
        }
    }

    fn has_streams(&self) -> bool {
        true
    }

    fn unfinished_bytes(&self) -> Option<u64> {
        self.commands.multi.memory()
    }

    fn drop_unfinished(&mut self) {
        self.commands.multi.fail();
    }

    fn encode(&self, out: &mut Vec<u8>, reply: &Reply) {
        self.commands.dialect.encode(out, reply);
    }

    fn encode_error(&self, out: &mut Vec<u8>, error: &RequestError, form: Option<&Form>) {
        match form {
            None | Some(Form::Id) => out.request_error(error),
            Some(Form::Stream(form)) => out.stream_error(error, form),
            Some(Form::Nothing) => {}
        }
    }

    fn encode_as(&self, out: &mut Vec<u8>, reply: &Reply, form: &Form) {
        match form {
            Form::Nothing => {}
            Form::Id => self.commands.dialect.encode_for_stream(out, reply, &StreamForm::Id),
            Form::Stream(form) => self.commands.dialect.encode_for_stream(out, reply, form),
        }
    }

    fn encode_duplicate(&self, out: &mut Vec<u8>, reply: &Reply) {
        match *reply {
            Reply::Published { offset, level, batch } => {
                encode::published(out, offset, level, batch, self.commands.features.duplicates);
            }
            _ => self.encode(out, reply),
        }
    }

    fn set_limits(&mut self, limits: RequestLimits) {
        self.commands.limits = limits;
    }

    fn set_traits(&mut self, traits: Traits) {
        self.commands.dialect.xadd_level = traits.xadd_level;
        self.commands.dialect.default_level = traits.default_level;
    }
}

impl RedisCodec {
    /// Creates the codec of a new connection, which has this number.
    pub(crate) fn new(limits: RequestLimits, connection: u64) -> RedisCodec {
        RedisCodec { state: RedisState::Array, commands: Commands::new(limits, connection), has_lines: false }
    }

    /// Reads the next part of the input. `None`: there is more to read.
    fn step(&mut self, input: &mut Input) -> Result<Option<Next>, RequestError> {
        const NEED_MORE: Result<Option<Next>, RequestError> = Ok(Some(Next::NeedMore));
        match self.state {
            RedisState::Array => {
                if let Some(end) = self.whole_command(input.first_piece()) {
                    return Ok(self.commands.read(&input.take_joined(end)));
                }
                // `redis-cli --pipe` sends an empty line before its last command.
                match input.first_piece().first() {
                    Some(b'\r' | b'\n') => {
                        input.skip(1);
                        return Ok(None);
                    }
                    Some(first) if matches!(first, b'X' | b'x') || (self.has_lines && first.is_ascii_alphabetic()) => {
                        (self.state, self.has_lines) = (RedisState::Inline { scanned: 0 }, true);
                        return Ok(None);
                    }
                    _ => {}
                }
                let Some((count, head)) = head(input, 0, b'*')? else { return NEED_MORE };
                self.state = RedisState::Strings { count, left: count, end: head };
                Ok(None)
            }
            RedisState::Inline { scanned } => match input.find(b'\n', scanned) {
                Some(end) if end <= self.bytes_max(0) => {
                    self.state = RedisState::Array;
                    Ok(self.commands.read(&inline::to_array(&input.take_joined(end + 1))?.into()))
                }
                None if input.len() <= self.bytes_max(0) => {
                    self.state = RedisState::Inline { scanned: input.len() };
                    NEED_MORE
                }
                _ => Err(RequestError::new(ErrorKind::RedisErr, "Protocol error: too big inline request")),
            },
            RedisState::Strings { left: 0, end, .. } => {
                self.state = RedisState::Array;
                Ok(self.commands.read(&input.take_joined(end)))
            }
            RedisState::Strings { count, left, end } => {
                let Some((bytes, head)) = head(input, end, b'$')? else { return NEED_MORE };
                let end = end + head + bytes + 2;
                // The name decides, so a first string that may be one is waited for.
                let is_name = left == count && end <= NAME_END_MAX;
                if !is_name && (count > self.strings_max() || end > self.bytes_max(count)) {
                    let is_list = begins_with(input, &LISTS);
                    if !is_list || count > LIST_STRINGS_MAX || end > LIST_BYTES_MAX {
                        self.commands.multi.fail();
                        let error = if is_list { list_too_large() } else { self.too_large() };
                        self.state = RedisState::Refused { bytes: end, strings: left - 1 };
                        return Ok((!begins_with(input, &[QUIET])).then_some(Next::Refused(error)));
                    }
                }
                if end > input.len() {
                    return NEED_MORE;
                }
                let mut line_break = [0; 2];
                input.peek_at(end - 2, &mut line_break);
                if line_break != *b"\r\n" {
                    return Err(unexpected("a line break after the string", &line_break));
                }
                self.state = RedisState::Strings { count, left: left - 1, end };
                Ok(None)
            }
            RedisState::Refused { bytes: 0, strings: 0 } => {
                self.state = RedisState::Array;
                Ok(None)
            }
            RedisState::Refused { bytes: 0, strings } => {
                let Some((bytes, head)) = head(input, 0, b'$')? else { return NEED_MORE };
                self.state = RedisState::Refused { bytes: head + bytes + 2, strings: strings - 1 };
                Ok(None)
            }
            RedisState::Refused { bytes, strings } => {
                let bytes = bytes - input.skip(bytes);
                self.state = RedisState::Refused { bytes, strings };
                if bytes > 0 { NEED_MORE } else { Ok(None) }
            }
            RedisState::Broken => {
                input.skip(usize::MAX);
                NEED_MORE
            }
        }
    }

    /// The length of the command at the front, if all of it is in this piece of the input, and it is valid. Most commands are like that.
    /// All others are read step by step.
    fn whole_command(&self, piece: &[u8]) -> Option<usize> {
        let (count, head) = short_head(piece).filter(|(count, _)| piece[0] == b'*' && *count <= self.strings_max())?;
        let mut rest = &piece[head..];
        (0..count).try_for_each(|_| checked_string(&mut rest).map(drop))?;
        Some(piece.len() - rest.len()).filter(|end| *end <= self.bytes_max(count))
    }

    /// The most strings in a command. A batch with attributes has two for each message.
    fn strings_max(&self) -> usize {
        2 * self.commands.limits.batch_messages_max as usize + LINE_BYTES_BESIDE_PAYLOAD as usize
    }

    /// The most bytes of a command with so many strings.
    fn bytes_max(&self, strings: usize) -> usize {
        let content = self.commands.limits.payload_bytes_max.max(self.commands.limits.batch_bytes_max)
            + LINE_BYTES_BESIDE_PAYLOAD;
        content as usize + strings * BESIDE_STRING
    }

    fn too_large(&self) -> RequestError {
        let RequestLimits { payload_bytes_max, batch_bytes_max, batch_messages_max, .. } = self.commands.limits;
        let message = format!(
            "the command is too large; a message may have {payload_bytes_max} bytes (--max-payload), and a batch \
             {batch_bytes_max} (--max-publish-batch) and {batch_messages_max} messages (--queue-messages)"
        );
        RequestError::new(Code::TooLarge, message)
    }
}

/// Reads the number in a head at this position, and the length of the head. `None`: it has not arrived completely.
fn head(input: &Input, position: usize, marker: u8) -> Result<Option<(usize, usize)>, RequestError> {
    let mut bytes = [0; HEAD_BYTES_MAX];
    let filled = input.peek_at(position, &mut bytes);
    let bytes = &bytes[..filled];
    // What an error shows must not depend on how many bytes have arrived.
    let wrong = |shown: usize| {
        let what = if marker == b'*' { "* and the number of strings" } else { "$ and the length of a string" };
        unexpected(what, &bytes[..shown])
    };
    if bytes.first().is_some_and(|first| *first != marker) {
        return Err(wrong(1));
    }
    let Some(end) = memchr::memchr(b'\n', bytes) else {
        return if filled < HEAD_BYTES_MAX { Ok(None) } else { Err(wrong(filled)) };
    };
    let number = bytes[1..end].strip_suffix(b"\r").and_then(parse_number);
    let number = number.filter(|number| *number <= SKIPPED_BYTES_MAX).ok_or_else(|| wrong(end + 1))?;
    Ok(Some((number as usize, end + 1)))
}

/// Whether the command has one of these names. Its first string has arrived, unless that is too long for a name.
fn begins_with(input: &Input, names: &[&str]) -> bool {
    let mut bytes = [0; NAME_END_MAX];
    let filled = input.peek(&mut bytes);
    let first = Strings::of(&bytes[..filled]).next().unwrap_or_default();
    names.iter().any(|name| first.eq_ignore_ascii_case(name.as_bytes()))
}

fn list_too_large() -> RequestError {
    let message = format!(
        "the command is too large; it may name {PENDING_CEILING} ids or keys in {LIST_BYTES_MAX} bytes; split it"
    );
    RequestError::new(Code::TooLarge, message)
}

fn unexpected(expected: &str, found: &[u8]) -> RequestError {
    let message = format!("protocol error: expected {expected}, not {}; the connection is closed", quoted(found));
    RequestError::new(Code::BadRequest, message)
}
