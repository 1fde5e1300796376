//! How the relay log and the store share the work of direct replication.
//!
//! While the standby is prompt, the store gets one upload a second. Replies may run ahead of the store by half of what
//! may wait for it. Beyond that they wait for the store, or producers would cause one rebuild after another. A store
//! that has stalled holds up nothing: then only the size of the relay log is the limit.

use super::promise::PairPromise;
use super::sender::{RelayState, Stage};
use crate::copies::follower::{Follower, StoreBatching};
use crate::copies::{Copies, Copy};
use crate::effect::CopyId;
use crate::format::frame::LogId;

/// How long the store's effects are gathered while the standby answers for them.
const UPLOAD_INTERVAL_NS: u64 = 1_000_000_000;
/// A store that has made no progress for this long no longer holds up replies.
const STALLED_NS: u64 = 1_500_000_000;

/// What the store's record needs next.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RecordWork {
    Open,
    Close,
}

impl Copies {
    /// A connection from the standby has opened. It begins a session if that `is_wanted` and possible now.
    pub(crate) fn relay_connected(&mut self, now_ns: u64, id: LogId, is_wanted: bool) {
        self.close_relay();
        if self.relay_state(is_wanted) == RelayState::Wanted {
            self.relay.begin(now_ns, id, self.stream.position);
        } else {
            self.relay.channel.close();
        }
    }

    /// From now on replies wait for the store.
    pub(crate) fn close_relay(&mut self) {
        self.relay.close(self.stream.position);
    }

    pub(crate) fn relay_state(&self, is_wanted: bool) -> RelayState {
        self.relay.state(self.store().is_some(), is_wanted && !self.is_store_away())
    }

    /// The task that is due for the record, and the store.
    pub(crate) fn record_work(&self) -> Option<(RecordWork, CopyId)> {
        let work = match self.relay.stage().filter(|_| self.relay.task.is_none())? {
            Stage::Recording => RecordWork::Open,
            Stage::Closed { .. } => RecordWork::Close,
            Stage::Connecting | Stage::Counting => return None,
        };
        Some((work, self.store()?))
    }

    /// The promise of a primary whose durable replies wait for replication.
    pub(crate) fn direct_promise(&self) -> PairPromise {
        match (self.relay.counts(), self.is_store_away()) {
            _ if !self.is_replicating() => PairPromise::Refusing,
            (true, false) => PairPromise::Direct,
            (true, true) => PairPromise::WithoutStore,
            (false, false) => PairPromise::WithoutStandby,
            (false, true) => PairPromise::Refusing,
        }
    }

    /// From now on every durable reply waits for replication. Stamps say so once the store has all earlier ones.
    pub(crate) fn begin_direct(&mut self) {
        self.stamps.direct_since = Some(self.stream.position);
        self.hurry_store();
    }

    /// Whether the relay log takes the place of this store, which has stalled.
    pub(in crate::copies) fn is_bypassed(&self, store: &Copy, now_ns: u64) -> bool {
        self.relay.counts() && store.is_silent_for(now_ns, STALLED_NS)
    }

    pub(in crate::copies) fn store_follower(&self) -> Option<&Follower> {
        self.copies[&self.store()?].follower.as_ref()
    }

    /// Decides whether replies may go ahead of the store, and gives up a standby that is slower than the store.
    pub(in crate::copies) fn pace_relay(&mut self, now_ns: u64) {
        if self.relay.stage().is_none() {
            return;
        }
        let is_store_working = self.store().is_some_and(|store| !self.is_bypassed(&self.copies[&store], now_ns));
        let store_lag_bytes = self.store_follower().map_or(0, Follower::waiting_bytes);
        self.relay_may_lead = !is_store_working || store_lag_bytes <= self.waiting_bytes_max / 2;
        if is_store_working && self.relay.is_late(now_ns) && self.relay.waiting_bytes() > self.waiting_bytes_max {
            self.close_relay();
        }
        if let Some(record) = self.relay.record_at(0) {
            let followers = self.copies.values_mut().filter_map(|copy| copy.follower.as_mut());
            followers.for_each(|follower| follower.set_acknowledged(record.acknowledged));
        }
    }

    /// How the store's effects are gathered now. `interval_ns`: the setting `--store-interval`.
    pub(in crate::copies) fn store_batching(&self, now_ns: u64, interval_ns: u64) -> StoreBatching {
        let plain = StoreBatching::new(self.awaited, interval_ns, self.waiting_bytes_max);
        if !self.relay.counts() {
            plain
        } else if self.relay.is_late(now_ns) || !self.relay_may_lead {
            StoreBatching { interval_ns: 0, ..plain }
        } else {
            StoreBatching { awaited: self.store_awaited, unawaited_ns: UPLOAD_INTERVAL_NS, ..plain }
        }
    }
}
