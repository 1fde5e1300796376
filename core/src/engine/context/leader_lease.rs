//! For how long the primary of a pair knows that its standby has not taken over.
//!
//! A primary that is cut off goes on serving, and a client can come to it from the successor. If it were told that its
//! position does not exist, or got an old commit, it would read messages again. So those answers need the lease.
//!
//! The lease is no fence, and decides nothing about who serves: only the store does (P19).

use crate::engine::error::{Code, RequestError};
use crate::engine::units::Instant;

/// See the module.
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
        if !self.has_expired(now) {
            return Ok(());
        }
        let sentence = "this broker does not have that position, but it reaches neither its store nor its standby, \
                        which may have taken over; try again, or ask the other machine";
        Err(RequestError::new(Code::Starting, sentence))
    }
}
