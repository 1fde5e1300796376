//! Reading messages: for a group, which the broker remembers, or from any position.

use crate::client::requests;
use crate::level::Level;
use crate::place::SeekTo;
use crate::position::Position;
use crate::wire::{Batch, Word, number_and_level};

/// The broker has stored an acknowledgement.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Acknowledged {
    /// The group's committed offset in that partition: the first one that is not acknowledged.
    pub committed: u64,
    /// How safe that is.
    pub level: Level,
}

requests! {
    /// The next messages of a group, at most `max`. If there is none, the broker waits up to `wait_ms` for the first one. With
    /// `meta` each message has its time, key, headers and id. The partitions take turns, and each batch is of one.
    ///
    /// A group delivers to one consumer at a time. The first `fetch` on a connection begins at the group's committed offset. With
    /// [`Options::consumer`](crate::Options::consumer), each one begins there.
    fn fetch(topic: &str, group: &str, max: u64, wait_ms: u64, meta: bool) -> Batch<'_> {
        messages(
            "FETCH",
            Some(topic),
            &[Word::Name(group), Word::Number(max), Word::Number(wait_ms), Word::Meta(meta)],
            wait_ms,
        )
    }

    /// Acknowledges the messages of one partition, up to and including this one. [`Batch::last_position`] covers a
    /// whole batch.
    fn ack(topic: &str, group: &str, last: Position, level: Level) -> Acknowledged {
        ask(
            "ACK",
            Some(topic),
            &[Word::Name(group), Word::Position(last), Word::Text(level.as_str())],
            "ACKED ",
            |rest| number_and_level(rest, level).map(|(committed, level)| Acknowledged { committed, level }),
        )
    }

    /// Moves a group. Returns where it continues, in each partition in which it was moved.
    fn seek(topic: &str, group: &str, to: SeekTo) -> Vec<Position> {
        ask_at_place("SEEK", topic, Some(group), to, "SOUGHT ")
    }

    /// Messages of one partition from this position on, at most `max`, without a group. If there is none, the broker
    /// waits up to `wait_ms` for the first one. With `meta` each message has its time, key, headers and id.
    ///
    /// With several addresses each message has them anyway, and after a failover the result can be
    /// [`Error::Diverged`](crate::Error::Diverged).
    fn read(topic: &str, from: Position, max: u64, wait_ms: u64, meta: bool) -> Batch<'_> {
        read(topic, from, max, wait_ms, meta)
    }

    /// For each partition, the first message that was accepted at this time or later, milliseconds since 1970. If there
    /// is none: the position after the last durable message.
    fn find_time(topic: &str, time_ms: i64) -> Vec<Position> {
        ask_at_place("FIND", topic, None, SeekTo::TimeMs(time_ms), "FOUND ")
    }
}
