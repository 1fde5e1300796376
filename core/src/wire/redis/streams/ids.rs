//! The ids of messages, and the places between them.
//!
//! The id of a message is `<offset>-1`. It is not `<offset>-0`, because a client that reads everything after `0-0` would miss the first message.

use super::words::{StreamKey, StreamWords};
use super::{RunningCommand, error_of_redis, unless};
use crate::api::command;
use crate::error::{Code, RequestError};
use crate::wire::line::{parse_number, quoted};
use alloc::format;
use alloc::vec::Vec;

/// The ids of Redis begin with a time. From 2001 on it is at least this.
const TIME_MS_MIN: u64 = 1_000_000_000_000;

/// The two numbers of an id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct EntryId(u64, u64);

impl EntryId {
    /// `missing`: the second number, if it is not there.
    pub(super) fn parse(word: &[u8], missing: u64) -> Result<EntryId, RequestError> {
        let numbers = match memchr::memchr(b'-', word) {
            Some(dash) => parse_number(&word[..dash]).zip(parse_number(&word[dash + 1..])),
            None => parse_number(word).map(|number| (number, missing)),
        };
        numbers.map(|(first, second)| EntryId(first, second)).ok_or_else(|| {
            error_of_redis(format!("Invalid stream ID specified as stream command argument: {}", quoted(word)))
        })
    }

    /// The offset of the message with this id, if there can be one.
    pub(super) fn offset(self) -> Option<u64> {
        (self.1 == 1).then_some(self.0)
    }
}

impl StreamWords<'_> {
    /// Takes ids for as long as there are any. Returns the offsets of those that a message can have, in their order.
    pub(super) fn offsets(&mut self) -> Vec<u64> {
        let mut offsets = Vec::new();
        while let Some(id) = self.peek().and_then(|word| EntryId::parse(word, 0).ok()) {
            offsets.extend(id.offset());
            self.rest.next();
        }
        offsets
    }
}

/// A place between two messages: before the first one whose id is at least this.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct StreamPosition(EntryId);

impl StreamPosition {
    const START: StreamPosition = StreamPosition(EntryId(0, 0));
    const END: StreamPosition = StreamPosition(EntryId(u64::MAX, u64::MAX));

    pub(super) fn before(word: &[u8]) -> Result<StreamPosition, RequestError> {
        EntryId::parse(word, 0).map(StreamPosition)
    }

    pub(super) fn behind(word: &[u8]) -> Result<StreamPosition, RequestError> {
        EntryId::parse(word, 0).map(StreamPosition::after)
    }

    fn after(EntryId(first, second): EntryId) -> StreamPosition {
        match (first.checked_add(1), second.checked_add(1)) {
            (_, Some(second)) => StreamPosition(EntryId(first, second)),
            (Some(first), None) => StreamPosition(EntryId(first, 0)),
            (None, None) => StreamPosition::END,
        }
    }

    /// Where a range begins. With `(` the id itself is left out.
    pub(super) fn first(word: &[u8]) -> Result<StreamPosition, RequestError> {
        match word {
            b"-" => Ok(StreamPosition::START),
            b"+" => Ok(StreamPosition::END),
            [b'(', id @ ..] => StreamPosition::behind(id),
            id => StreamPosition::before(id),
        }
    }

    /// Where a range ends.
    pub(super) fn last(word: &[u8]) -> Result<StreamPosition, RequestError> {
        match word {
            b"-" => Ok(StreamPosition::START),
            b"+" => Ok(StreamPosition::END),
            [b'(', id @ ..] => EntryId::parse(id, u64::MAX).map(StreamPosition),
            id => EntryId::parse(id, u64::MAX).map(StreamPosition::after),
        }
    }
}

impl RunningCommand {
    /// The offset of the message after a place. A large number after the end of the stream can only be a time.
    pub(super) async fn offset(
        &self,
        key: &StreamKey,
        StreamPosition(EntryId(first, second)): StreamPosition,
    ) -> Result<u64, RequestError> {
        // In Redis the first message of a millisecond has the number 0, and here every message has 1.
        let number = first.saturating_add(u64::from(second > 1));
        let Some(time_ms) = i64::try_from(number).ok().filter(|_| first >= TIME_MS_MIN) else { return Ok(number) };
        if self.extent(key).await?.is_some_and(|extent| first <= extent.end) {
            return Ok(number);
        }
        let found = self.client.call(command::Find { topic: key.topic.clone(), time_ms }).await;
        Ok(unless(Code::NoTopic, found)?.unwrap_or(0))
    }
}
