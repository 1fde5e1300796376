//! Fits the producers that wait for `REPLICATED` to a store that is slow or has failed. A producer repeats what is not
//! answered in time, and without an id that is stored twice.

use crate::api::{Publish, TopicPartition};
use crate::context::Context;
use crate::effect::ConnectionId;
use crate::error::KafkaError;
use crate::maintenance::replication::Replication;
use crate::operation::{BlockReason, HandlerOutcome, HandlerResult, Operation, Wait, WakeCondition};
use crate::ordered::OrderedMap;
use crate::partition::Partitions;
use crate::session::Sessions;

/// What each connection has published since it last waited for the store. Empty while the store keeps up.
#[derive(Default)]
pub(super) struct PublishedBytes(OrderedMap<ConnectionId, u64>);

impl PublishedBytes {
    pub(super) fn disconnected(&mut self, connection: ConnectionId) {
        self.0.remove(&connection);
    }

    /// Counts a publish. Returns whether its connection has used up its equal share of the window.
    fn count(&mut self, connection: ConnectionId, bytes: u64, window_bytes: u64) -> bool {
        let published = self.0.remove(&connection).unwrap_or(0) + bytes;
        let is_used_up = published >= window_bytes / (self.0.len() as u64 + 1);
        self.0.insert(connection, if is_used_up { 0 } else { published });
        is_used_up
    }
}

/// The owners that this concerns.
pub(super) struct Backpressure<'a> {
    pub(super) cx: &'a Context,
    pub(super) replication: &'a mut Option<Replication>,
    pub(super) sessions: &'a mut Sessions,
    pub(super) partitions: &'a mut Partitions,
    pub(super) published: &'a mut PublishedBytes,
}

impl Backpressure<'_> {
    /// Call this before an operation at `REPLICATED` stores so many bytes. If the store is behind, a connection that
    /// has used up its share runs no further request before this one is answered.
    ///
    /// The operation itself never waits. So a small producer gets through at once, and what a large one has to hold
    /// back stays in its socket, where it takes nothing of `--memory` (P13).
    #[inline(never)]
    pub(super) fn pace(&mut self, op: &Operation, bytes: u64) {
        let Some(replication) = self.replication else { return };
        replication.want_store(self.cx);
        let Some(window_bytes) = replication.window_bytes(self.cx) else { return self.published.0.clear() };
        if self.published.count(op.id.connection, bytes, window_bytes) {
            self.sessions.block(op.id, BlockReason::Paced, 0);
        }
    }

    /// How long a Kafka batch with this timeout may wait before it is stored.
    ///
    /// Those without an id share one deadline. Otherwise the requests of a connection would each wait that long, one
    /// after the other. Their producer would give up the connection and repeat them on a new one, and the broker would
    /// store both when the store is back.
    pub(super) fn wait_ms_for(&self, batch: &Publish, timeout_ms: u64) -> u64 {
        let since = self.replication.as_ref().and_then(|replication| replication.doubts_store_since(self.cx));
        match since {
            Some(since) if batch.id.is_none() => timeout_ms.saturating_sub(self.cx.now().ms_since(since)),
            _ => timeout_ms,
        }
    }

    /// Call this before a Kafka batch at `REPLICATED` is stored. Returns what happens instead.
    ///
    /// A store counts as silent only after `--copy-timeout`. All batches without an id from that time would be stored
    /// twice after a long outage, so these wait as soon as the store is late.
    pub(super) fn await_late_store(&self, op: &Operation, batch: &Publish, timeout_ms: u64) -> Option<HandlerResult> {
        let is_late = self.replication.as_ref()?.doubts_store_since(self.cx).is_some();
        if !is_late || batch.id.is_some() {
            return None;
        }
        let wait_ms = self.wait_ms_for(batch, timeout_ms);
        if wait_ms == 0 || op.caller.has_ended() {
            return Some(Err(KafkaError::TooFewCopies.into()));
        }
        let deadline = Some(self.cx.now().after_ms(wait_ms));
        Some(Ok(HandlerOutcome::Wait(Wait { causes: [WakeCondition::Copies].into(), deadline, request: None })))
    }

    /// Call this when such a batch is stored. Without an id it waits for the store for as long as its producer allows.
    pub(super) fn batch_stored(&mut self, op: &Operation, place: &TopicPartition, batch: &Publish, timeout_ms: u64) {
        if batch.id.is_none()
            && self.partitions.storage().awaits_store.get()
            && let Ok(partition) = self.partitions.at(place)
        {
            partition.log().keep_waiting(op.id, op.received.after_ms(timeout_ms));
        }
    }
}
