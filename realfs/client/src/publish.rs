//! What becomes of a publish.

use crate::error::BrokerError;
use crate::level::Level;

/// What happened to a publish.
#[derive(Clone, PartialEq, Eq, Debug)]
#[must_use = "the message may be refused or lost: match on the outcome, or call `store`, which returns those as errors"]
pub enum Outcome {
    /// The message was stored, now or by an earlier publish with its id ([`Client::was_duplicate`](crate::Client::was_duplicate)).
    Stored {
        /// Its offset. Of a batch: the offset of the first message; the others follow it.
        offset: u64,
        /// How safe it is.
        level: Level,
    },
    /// The broker refused it. Nothing was stored, unless [`BrokerError::may_have_taken_effect`].
    Refused(BrokerError),
    /// The connection was lost before the reply came ([`Client::loss`](crate::Client::loss) says why). The message was stored once and
    /// completely, or not at all.
    Unknown,
}
