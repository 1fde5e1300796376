//! What becomes of a publish.

use crate::error::BrokerError;
use crate::level::Level;

/// What happened to a publish.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// The message was stored.
    Stored {
        /// Its offset. Of a batch: the offset of the first message; the others follow it.
        offset: u64,
        /// How safe it is: at least the level that was asked for.
        level: Level,
    },
    /// The broker refused it. Nothing was stored, except perhaps with [`Code::Halted`](crate::Code::Halted).
    Refused(BrokerError),
    /// The connection was lost before the reply came ([`Client::loss`](crate::Client::loss) says why). The message was stored once and
    /// completely, or not at all.
    Unknown,
}
