//! What a worker reports.

use crate::error::Error;
use std::fmt;

/// Something has gone wrong, and the [`Worker`](crate::Worker) goes on.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Notice {
    /// The handler has returned an error, or has panicked.
    Failed {
        /// The job.
        offset: u64,
        /// The text of the error or of the panic.
        reason: String,
    },
    /// The worker no longer has this job, or can't tell the broker how it has ended. The job comes again, unless a confirmation has
    /// arrived whose reply was lost. A handler that still runs is not interrupted.
    LeaseLost {
        /// The job.
        offset: u64,
        /// The broker's refusal, or why it was not reached.
        error: Error,
    },
    /// Messages were removed before the queue had delivered them.
    Gap {
        /// The first offset that is gone.
        first: u64,
        /// The first offset behind the gap.
        next: u64,
    },
    /// A request has failed, for example while the broker restarts, and is sent again. Its further failures are not reported.
    Retrying(Error),
}

impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Notice::Failed { offset, reason } => write!(f, "offset {offset} failed: {}", reason.escape_debug()),
            Notice::LeaseLost { offset, error } => write!(f, "offset {offset} may run again: {error}"),
            Notice::Gap { first, next } => {
                write!(f, "offsets {first} to {} were removed before they were delivered", next.saturating_sub(1))
            }
            Notice::Retrying(error) => write!(f, "{error}; trying again"),
        }
    }
}
