//! Why the last deliveries of pending messages have failed.

use crate::format::queue_state::Errors;
use crate::units::Offset;

/// The last error of each message that has one.
///
/// Invariant: `bytes` is the sum of the sizes of all errors.
#[derive(Debug, Default)]
pub(super) struct JobErrors {
    by_offset: Errors,
    bytes: u64,
}

impl JobErrors {
    pub(super) fn recovered(by_offset: Errors) -> JobErrors {
        JobErrors { bytes: by_offset.values().map(|error| error_bytes(error)).sum(), by_offset }
    }

    pub(super) fn all(&self) -> &Errors {
        &self.by_offset
    }

    /// What the errors take in memory, and roughly in the journal.
    #[inline]
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn set(&mut self, offset: Offset, error: &str) {
        let replaced = self.by_offset.insert(offset.0, error.into()).map_or(0, |old| error_bytes(&old));
        self.bytes = self.bytes + error_bytes(error) - replaced;
    }

    #[inline]
    pub(super) fn remove(&mut self, offset: Offset) {
        self.bytes -= self.by_offset.remove(&offset.0).map_or(0, |error| error_bytes(&error));
        debug_assert_eq!(self.bytes == 0, self.by_offset.is_empty(), "the size goes with the last error");
    }
}

fn error_bytes(error: &str) -> u64 {
    error.len() as u64 + 64
}
