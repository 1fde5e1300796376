//! The arguments of a command for streams.

use super::error_of_redis;
use crate::api::{TopicRef, name_of};
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::names::{is_plain, unescape};
use crate::wire::line::names::{self, NameForm};
use crate::wire::line::{parse_number, quoted};
use crate::wire::redis::arguments::Strings;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// A stream.
#[derive(Clone)]
pub(super) struct StreamKey {
    /// As the client has written it.
    pub(super) name: Vec<u8>,
    pub(super) topic: TopicRef,
}

impl StreamKey {
    pub(super) fn of(name: &[u8]) -> Result<StreamKey, RequestError> {
        Ok(StreamKey { name: name.into(), topic: names::topic(without_at(name), NameForm::Raw)? })
    }

    pub(super) fn of_topic(topic: &TopicRef) -> StreamKey {
        StreamKey { name: unescape(name_of(topic)).as_bytes().into(), topic: topic.clone() }
    }
}

/// The name of a topic, which may have `@` before it as in the line protocol.
#[inline]
pub(super) fn without_at(name: &[u8]) -> &[u8] {
    name.strip_prefix(b"@").filter(|rest| str::from_utf8(rest).is_ok_and(is_plain)).unwrap_or(name)
}

/// A consumer group of a stream.
#[derive(Clone)]
pub(super) struct StreamGroup {
    pub(super) key: StreamKey,
    /// Escaped.
    pub(super) name: String,
}

impl StreamGroup {
    pub(super) fn parts(&self) -> (TopicRef, String) {
        (self.key.topic.clone(), self.name.clone())
    }

    /// Clients create the group when they see this word.
    pub(super) fn missing(&self) -> RequestError {
        let (key, group) = (String::from_utf8_lossy(&self.key.name), unescape(&self.name));
        RequestError::new(ErrorKind::RedisNoGroup, format!("No such key '{key}' or consumer group '{group}'"))
    }

    /// For an error of a request to this group.
    pub(super) fn error(&self, error: RequestError) -> RequestError {
        if matches!(error.code(), Code::NoTopic | Code::NoGroup) { self.missing() } else { error }
    }
}

/// The arguments that were not read yet.
#[derive(Clone)]
pub(super) struct StreamWords<'a> {
    command: &'static str,
    pub(super) rest: Strings<'a>,
}

impl<'a> StreamWords<'a> {
    pub(super) fn new(command: &'static str, rest: Strings<'a>) -> StreamWords<'a> {
        StreamWords { command, rest }
    }

    pub(super) fn wrong_number(&self) -> RequestError {
        error_of_redis(format!("wrong number of arguments for '{}' command", self.command.to_ascii_lowercase()))
    }

    pub(super) fn at_least(&self, count: usize) -> Result<(), RequestError> {
        if self.rest.clone().take(count).count() == count { Ok(()) } else { Err(self.wrong_number()) }
    }

    pub(super) fn peek(&self) -> Option<&'a [u8]> {
        self.rest.clone().next()
    }

    pub(super) fn next(&mut self) -> Result<&'a [u8], RequestError> {
        self.rest.next().ok_or_else(|| self.wrong_number())
    }

    /// Fails if there is another one.
    pub(super) fn end(&self) -> Result<(), RequestError> {
        self.peek().map_or(Ok(()), |word| Err(error_of_redis(format!("syntax error at {}", quoted(word)))))
    }

    /// Takes the next one if it is this word.
    pub(super) fn takes(&mut self, name: &str) -> bool {
        let is_there = self.peek().is_some_and(|word| word.eq_ignore_ascii_case(name.as_bytes()));
        if is_there {
            self.rest.next();
        }
        is_there
    }

    pub(super) fn number(&mut self) -> Result<u64, RequestError> {
        let word = self.next()?;
        parse_number(word).ok_or_else(|| not_a_number(word))
    }

    /// A number of which a negative one means the same as 0.
    pub(super) fn count(&mut self) -> Result<u64, RequestError> {
        let word = self.next()?;
        let number = word.strip_prefix(b"-").map_or(parse_number(word), |digits| parse_number(digits).map(|_| 0));
        number.ok_or_else(|| not_a_number(word))
    }

    pub(super) fn key(&mut self) -> Result<StreamKey, RequestError> {
        StreamKey::of(self.next()?)
    }

    pub(super) fn group_name(&mut self) -> Result<String, RequestError> {
        names::group(self.next()?, NameForm::Raw)
    }

    /// `<stream> <group>`
    pub(super) fn group(&mut self) -> Result<StreamGroup, RequestError> {
        Ok(StreamGroup { key: self.key()?, name: self.group_name()? })
    }

    pub(super) fn consumer(&mut self) -> Result<String, RequestError> {
        names::consumer(self.next()?, NameForm::Raw)
    }
}

fn not_a_number(word: &[u8]) -> RequestError {
    error_of_redis(format!("value is not an integer or out of range: {}", quoted(word)))
}
