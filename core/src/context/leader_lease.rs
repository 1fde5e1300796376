//! For how long the primary of a pair knows that its standby has not taken over.
//!
//! A primary that is cut off or was frozen goes on serving. It must not deliver a job that its successor has finished
//! (P15). And a client can come to it from the successor. If it were told that its position does not exist, or got an
//! old commit, it would read messages again. If it were told that its sequence or its producer's epoch is wrong, it
//! would store batches twice or give up. So all those answers need the lease.
//!
//! The lease counts from when the primary *sent* what the store or the standby has confirmed. A confirmation can wait
//! in a socket while the process is frozen, so the time of its arrival says nothing.
//!
//! The lease is no fence, and decides nothing about who serves: only the store does (P19).

use crate::error::{Code, RequestError};
use crate::units::Instant;

/// The time for which a primary knows that its standby has not taken over.
#[derive(Default)]
pub(crate) struct LeaderLease {
    /// `None`: the broker is no primary of a pair, and needs none.
    until: Option<Instant>,
}

impl LeaderLease {
    pub(crate) fn extend(&mut self, until: Instant) {
        self.until = self.until.max(Some(until));
    }

    pub(crate) fn has_expired(&self, now: Instant) -> bool {
        self.until.is_some_and(|until| until <= now)
    }

    /// Call this before you answer a client that has read more than this broker has.
    #[cold]
    pub(crate) fn check(&self, now: Instant) -> Result<(), RequestError> {
        if self.has_expired(now) { Err(may_be_superseded()) } else { Ok(()) }
    }

    /// Replaces the error for a Kafka producer by "try again" if the lease has expired: its sequence, epoch or
    /// transaction can be right at a successor.
    #[cold]
    pub(crate) fn error_or_retry(&self, now: Instant, error: RequestError) -> RequestError {
        if error.for_kafka().is_some() && self.has_expired(now) { may_be_superseded() } else { error }
    }
}

pub(crate) fn may_be_superseded() -> RequestError {
    let message = "this broker reaches neither its store nor its standby, which may have taken over, so it can't \
                    answer that; try again, or ask the other machine";
    RequestError::new(Code::Starting, message)
}
