//! A work queue confirms markers and aborted records by itself, and reports no gap for them (P24).
//!
//! It passes those that the log [knows](crate::log::hidden) without reading them, and a delivery finds the
//! others. Such a confirmation needs no force: if a crash loses it, the queue finds these offsets hidden again.

use super::Queue;
use super::ledger::lease_table::{QueueLimits, Reader, TakenMessage};
use crate::api::OperationId;
use crate::context::Context;
use crate::format::journal::OffsetRun;
use crate::partition::topic::PartitionState;
use crate::units::{Instant, Offset};
use alloc::vec::Vec;
use core::ops::Range;

impl Queue {
    /// Moves the queue past the hidden offsets that come next.
    #[inline]
    pub(super) fn pass_hidden(&mut self, cx: &mut Context, topic: &PartitionState) {
        let end = topic.log.skip_hidden(self.leases.next());
        if end > self.leases.next() {
            let runs = self.leases.skip_to(end);
            self.confirm_hidden(&runs);
            self.journal.flush(cx, &self.leases);
        }
    }

    /// As [`LeaseTable::take`](super::ledger::lease_table::LeaseTable::take), but hidden offsets don't count towards `max`. The
    /// delivery flushes the journal, so call [`Queue::pass_hidden`] first.
    #[inline(never)]
    pub(super) fn take_around_hidden(
        &mut self,
        topic: &PartitionState,
        max: u64,
        limit: Offset,
        bounds: QueueLimits,
        reader: Reader<'_>,
        now: Instant,
    ) -> Vec<TakenMessage> {
        let (mut taken, mut runs) = (Vec::new(), Vec::new());
        loop {
            let hidden = topic.log.first_hidden(self.leases.next()..limit);
            taken.extend(self.leases.take(max - taken.len() as u64, hidden.unwrap_or(limit), bounds, reader, now));
            let end = topic.log.skip_hidden(self.leases.next());
            if end == self.leases.next() {
                self.confirm_hidden(&runs);
                return taken;
            }
            runs.extend(self.leases.skip_to(end));
        }
    }

    /// This operation has found that offsets are hidden.
    #[inline(never)]
    pub(super) fn drop_hidden(&mut self, hidden: &[Range<u64>], by: OperationId) {
        let mut runs = Vec::new();
        for offsets in hidden {
            runs.extend(self.leases.gone(Offset(offsets.start)..Offset(offsets.end), by));
        }
        self.confirm_hidden(&runs);
    }

    fn confirm_hidden(&mut self, runs: &[OffsetRun]) {
        if !runs.is_empty() {
            self.journal.push_confirm(runs, self.leases.floor());
        }
    }
}
