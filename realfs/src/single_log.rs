//! Requests about one log, for the tools that go through the logs of a topic themselves.

use plimsoll_client::{Client, Error, Position, SeekTo};

/// This offset of the log that a request names.
pub(crate) const fn at_offset(offset: u64) -> SeekTo {
    SeekTo::Position(Position::bare(offset))
}

/// These offsets of the log that a request names.
pub(crate) fn positions(offsets: &[u64]) -> Vec<Position> {
    offsets.iter().copied().map(Position::bare).collect()
}

/// The offset of the first message that was accepted at this time or later, or else the end for readers.
pub(crate) fn find_time(client: &mut Client, log: &str, time_ms: i64) -> Result<u64, Error> {
    let found = client.find_time(log, time_ms)?;
    found.first().map(|position| position.offset).ok_or_else(|| Error::Protocol(format!("FIND has no offset in {log}")))
}

/// The names of all logs of the broker.
pub(crate) fn names(client: &mut Client) -> Result<Vec<String>, Error> {
    Ok(client.topics()?.into_iter().map(|log| log.name).collect())
}
