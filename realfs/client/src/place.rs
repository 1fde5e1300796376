//! Places in a log.

use crate::position::Position;

/// A place in one partition, or in all of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SeekTo {
    /// This position, in its partition alone.
    Position(Position),
    /// The first message that is still there.
    Start,
    /// After the last message that is durable now.
    End,
    /// The first message that was accepted at this time or later, milliseconds since 1970.
    TimeMs(i64),
}
