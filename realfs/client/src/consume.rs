//! Reading messages: for a group, which the broker remembers, or from any offset.

use crate::client::requests;
use crate::level::Level;
use crate::place::SeekTo;
use crate::wire::{Batch, Word, first_number, number_and_level};

requests! {
    /// The next messages of a group, at most `max`. If there is none, the broker waits up to `wait_ms` for the first one. With
    /// `meta` each message has its time, key, headers and id.
    ///
    /// A group delivers to one consumer at a time. The first `fetch` on a connection begins at the group's committed offset. With
    /// [`Options::consumer`](crate::Options::consumer), each one begins there.
    ///
    /// After `with_partitions` the partitions take turns, and each batch is of one. Acknowledge it with `ack_position`.
    fn fetch(topic: Option<&str>, group: &str, max: u64, wait_ms: u64, meta: bool) -> Batch<'_> {
        messages(
            "FETCH",
            topic,
            &[Word::Name(group), Word::Number(max), Word::Number(wait_ms), Word::Meta(meta)],
            wait_ms,
        )
    }

    /// Acknowledges all messages up to and including `offset`. Returns the group's committed offset: the first one that is not
    /// acknowledged.
    fn ack(topic: Option<&str>, group: &str, offset: u64) -> u64 {
        ask("ACK", topic, &[Word::Name(group), Word::Number(offset)], "ACKED ", first_number)
    }

    /// As `ack`, but returns when the acknowledgement has reached this level. Also returns the level that it has.
    fn ack_at(topic: Option<&str>, group: &str, offset: u64, level: Level) -> (u64, Level) {
        ask(
            "ACK",
            topic,
            &[Word::Name(group), Word::Number(offset), Word::Text(level.as_str())],
            "ACKED ",
            |rest| number_and_level(rest, level),
        )
    }

    /// Moves a group's committed offset, and returns it. Of several partitions it tells only the first: see `seek_all`.
    fn seek(topic: Option<&str>, group: &str, to: SeekTo) -> u64 {
        ask("SEEK", topic, &[Word::Name(group), Word::Place(to)], "SOUGHT ", first_number)
    }

    /// Messages from `offset` on, at most `max`, without a group. With `meta` each message has its time, key, headers and id.
    ///
    /// With several addresses each message has them anyway, and after a failover the result can be
    /// [`Error::Diverged`](crate::Error::Diverged).
    fn read(topic: Option<&str>, offset: u64, max: u64, meta: bool) -> Batch<'_> {
        read(topic, offset, max, None, meta)
    }

    /// As `read`. If there is no message yet, the broker waits up to `wait_ms` for the first one.
    fn read_wait(topic: Option<&str>, offset: u64, max: u64, wait_ms: u64, meta: bool) -> Batch<'_> {
        read(topic, offset, max, Some(wait_ms), meta)
    }

    /// The offset of the first message that was accepted at this time or later, milliseconds since 1970. If there is none: the
    /// offset after the last durable message. Of several partitions it tells only the first: see `find_time_all`.
    fn find_time(topic: Option<&str>, time_ms: i64) -> u64 {
        ask("FIND", topic, &[Word::Place(SeekTo::TimeMs(time_ms))], "FOUND ", first_number)
    }
}
