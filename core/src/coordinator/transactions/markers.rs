//! Writes the markers of transactions whose outcome is durable, each as soon as its own log has room.

use crate::budget::meter;
use crate::commit_log::TransactionOutcome;
use crate::context::Context;
use crate::coordinator::Coordinator;
use crate::io::LogKey;
use crate::ordered::OrderedMap;
use crate::partition::Partitions;
use crate::units::Offset;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// So many markers are tried again whenever some log has got room (P13). The timer tries all.
const RETRIES_MAX: usize = 64;

/// The markers that are still to be written. The logs count the memory, as that of open transactions.
#[derive(Default)]
pub(super) struct MarkerQueue {
    /// Those that wait for room.
    queued: VecDeque<PendingMarker>,
    /// The owners of those that are not durable yet, by log and offset.
    in_flight: OrderedMap<(LogKey, Offset), Arc<str>>,
}

/// A marker that is not appended yet.
pub(super) struct PendingMarker {
    pub(super) log: LogKey,
    pub(super) decision: TransactionOutcome,
    /// The id whose change waits for it.
    pub(super) owner: Option<Arc<str>>,
}

impl MarkerQueue {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.queued.is_empty() && self.in_flight.is_empty()
    }
}

impl Coordinator {
    /// Appends a marker, or queues it.
    pub(super) fn write_marker(&mut self, cx: &mut Context, partitions: &Partitions, marker: PendingMarker) {
        let key = marker.log;
        cx.io.spend(meter::TOPIC);
        if !cx.is_serving() {
            // The next start writes it, and the client repeats its request then.
            let change = marker.owner.and_then(|id| self.transactions.ids.known_mut(&id).change.as_mut());
            if let Some((operation, _)) = change.and_then(|change| change.reply.take()) {
                let error = cx.not_serving_error();
                cx.outbox.refuse(operation, error);
            }
            return;
        }
        let Some(log) = partitions.log(key).filter(|log| !log.is_deleted()) else {
            if let Some(id) = marker.owner {
                self.marker_ended(cx, &id, false);
            }
            return;
        };
        cx.pump_soon(key);
        if log.find_space_for_marker().is_some() {
            self.transactions.markers.queued.push_back(marker);
        } else {
            let TransactionOutcome { transaction, producer_epoch, commits } = marker.decision;
            let offset = Offset(log.put_marker(transaction, producer_epoch, commits));
            log.want_durable(cx, offset);
            if let Some(id) = marker.owner {
                self.transactions.markers.in_flight.insert((key, offset), id);
            }
        }
        self.transactions.set_timer(cx);
    }

    /// Some log may take more than before.
    #[inline]
    pub(crate) fn free_space_changed(&mut self, cx: &mut Context, partitions: &Partitions) {
        if !self.transactions.markers.queued.is_empty() {
            self.retry_markers(cx, partitions, RETRIES_MAX);
        }
        if self.transactions.waits_for_space {
            self.transactions.waits_for_space = false;
            self.transactions.set_timer(cx);
        }
    }

    /// Tries all queued markers again, and gives up those whose logs were deleted.
    pub(in crate::coordinator) fn check_markers(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.retry_markers(cx, partitions, usize::MAX);
        let logs: Vec<LogKey> = self.transactions.markers.in_flight.keys().map(|(key, _)| *key).collect();
        for key in logs {
            self.collect_markers(cx, partitions, key);
        }
    }

    fn retry_markers(&mut self, cx: &mut Context, partitions: &Partitions, count_max: usize) {
        for _ in 0..self.transactions.markers.queued.len().min(count_max) {
            let marker = self.transactions.markers.queued.pop_front().expect("they were counted");
            self.write_marker(cx, partitions, marker);
        }
    }

    /// Tells the owners of a log's markers that are durable, or of all if the log is gone.
    pub(super) fn collect_markers(&mut self, cx: &mut Context, partitions: &Partitions, key: LogKey) {
        let durable = partitions.log(key).map(|log| log.durable());
        let range = (key, Offset(0))..(key, durable.unwrap_or(Offset(u64::MAX)));
        for (_, id) in self.transactions.markers.in_flight.remove_range(range) {
            self.marker_ended(cx, &id, durable.is_some());
        }
    }

    fn marker_ended(&mut self, cx: &mut Context, id: &Arc<str>, is_durable: bool) {
        let entry = self.transactions.ids.known_mut(id);
        if !is_durable {
            // A crash can undo the deletion of its log.
            entry.kept_commits = entry.state.commits.len();
        }
        let change = entry.change.as_mut().expect("it waits for the marker");
        change.markers -= 1;
        if change.markers == 0 {
            self.finish_change(cx, id);
        }
    }
}
