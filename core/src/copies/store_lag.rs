//! How far the store may fall behind.
//!
//! A store that is too far behind is given up, and made again from the files. Until then nothing is `REPLICATED`, and
//! producers send their stored messages again. So while clients ask for that level, the store sets the pace:
//!
//! 1. From an eighth of the limit on, their connections are slowed down (`broker/backpressure.rs`).
//! 2. At the limit the primary directory waits, as for a slow disk. That also stops producers at lower levels,
//!    checkpoints and compaction.

use super::{Copies, Copy};

/// How long the store sets the pace after a request at `REPLICATED`.
const STORE_PACES_NS: u64 = 60_000_000_000;
/// How long producers stay slowed down after the store has lagged. The store has just caught up when they get their
/// replies, so without this the first producer would crowd out all others.
const BEHIND_NS: u64 = 5_000_000_000;
/// A store that has made no progress for this long may have failed. A slow request to S3 takes less.
const LATE_NS: u64 = 500_000_000;

impl Copies {
    pub(crate) fn has_store(&self) -> bool {
        self.copies.values().any(|copy| copy.is_store)
    }

    /// Called when a client requests `REPLICATED`. The store then sets the pace for [`STORE_PACES_NS`].
    pub(crate) fn want_store(&mut self, now_ns: u64) {
        self.store_paces_until_ns = now_ns + STORE_PACES_NS;
    }

    /// Whether the primary waits for this copy when the copy lags too far.
    pub(super) fn sets_pace(&self, copy: &Copy, now_ns: u64) -> bool {
        !copy.is_store || (now_ns < self.store_paces_until_ns && !copy.is_silent && !self.is_bypassed(copy, now_ns))
    }

    /// Notes whether the store is so far behind that producers have to be slowed down.
    pub(super) fn track_lag(&mut self, now_ns: u64) {
        if self.store_follower().is_some_and(|follower| follower.waiting_bytes() > self.waiting_bytes_max / 8) {
            self.store_behind_until_ns = now_ns + BEHIND_NS;
        }
    }

    /// How many bytes all producers together may add before they wait for their replies. `None`: the store keeps up.
    pub(crate) fn window_bytes(&self, now_ns: u64) -> Option<u64> {
        (now_ns < self.store_behind_until_ns).then_some(self.waiting_bytes_max / 4)
    }

    /// Since when the store has made no progress, if that is at least [`LATE_NS`] ago and replies wait for it.
    pub(crate) fn store_late_since_ns(&self, now_ns: u64) -> Option<u64> {
        let since_ns = self.copies[&self.store()?].in_flight.stalled_since_ns()?;
        (since_ns + LATE_NS <= now_ns && !self.relay.counts()).then_some(since_ns)
    }
}
