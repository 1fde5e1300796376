//! Aborts the transactions whose time is over, stores the fence of revoked ids, and lets idle ids expire (P22).

use super::changes::AbortReason;
use super::{TransactionStorage, Transactions};
use crate::budget::meter;
use crate::context::Context;
use crate::context::timers::Timer;
use crate::coordinator::Coordinator;
use crate::coordinator::store::CommitBatch;
use crate::format::transactional_id::push_id;
use crate::io::LogKey;
use crate::partition::Partitions;
use crate::units::Instant;
use alloc::vec::Vec;

/// The most ids that are fenced in one go (P13).
const IDS_MAX: usize = 256;
/// The time until the next of them, and until the next attempt while a log has no room.
const PAUSE_MS: u64 = 50;

impl Transactions {
    /// Sets the timer for the next thing to do.
    pub(in crate::coordinator) fn set_timer(&mut self, cx: &mut Context) {
        self.set_timer_not_before(cx, cx.now());
    }

    fn set_timer_not_before(&mut self, cx: &mut Context, earliest: Instant) {
        let now = cx.now();
        let timeout = self.ids.deadlines.first().map(|(at, _)| if *at > now { *at } else { earliest });
        let expiry = self.expiry.ms_left(cx, &self.ids).map(|ms| now.after_ms(ms.max(PAUSE_MS)));
        let retry = (!self.markers.is_empty()).then(|| now.after_ms(PAUSE_MS));
        if let Some(at) = [timeout, expiry, retry].into_iter().flatten().min().filter(|_| cx.is_serving()) {
            cx.timers.advance(&mut self.timer, at, Timer::Transactions);
        }
    }
}

impl Coordinator {
    /// Ends the time of the open transactions whose records this log removes. Before the ids are loaded,
    /// `recovery.rs` finds them.
    pub(crate) fn records_lost(&mut self, cx: &mut Context, partitions: &Partitions, key: LogKey) {
        let (Some(log), ids) = (partitions.log(key), &mut self.transactions.ids) else { return };
        cx.io.spend(ids.unfinished.len() as u64 * meter::REQUEST);
        for id in ids.unfinished.clone() {
            let state = &ids.entries[&id].state;
            if state.is_open() && log.is_removing_records(state.transaction()) {
                let mut entry = ids.take(&id).expect("just found");
                (entry.has_lost_records, entry.deadline) = (true, cx.now());
                ids.put(&id, entry);
            }
        }
        self.transactions.set_timer(cx);
    }

    pub(crate) fn transactions_timer(&mut self, cx: &mut Context, storage: &mut TransactionStorage<'_>) {
        if !cx.is_serving() {
            return;
        }
        // The timer still counts as set, so that nothing sets it for this moment again.
        self.check_markers(cx, storage.partitions);
        self.transactions.stuck_producers.forget_old(cx.now());
        let due = self.transactions.ids.deadlines.iter().take_while(|(at, _)| *at <= cx.now()).take(IDS_MAX);
        for id in due.map(|(_, id)| id.clone()).collect::<Vec<_>>() {
            let entry = &self.transactions.ids.entries[&id];
            let reason = if entry.is_revoked || entry.has_lost_records {
                AbortReason::LostRecords
            } else {
                AbortReason::Timeout
            };
            self.transactions.stuck_producers.timed_out(cx.now(), &id, entry);
            if self.fence(cx, storage, &id, reason, None).is_err() {
                self.transactions.waits_for_space = true;
                break;
            }
        }
        // An absent log may need the outcome that only the id has.
        if !storage.has_absent_logs() {
            self.expire_ids(cx, storage.partitions);
        }
        self.transactions.expiry.report_if_due(cx);
        self.transactions.timer = None;
        self.transactions.set_timer_not_before(cx, cx.now().after_ms(PAUSE_MS));
    }

    /// If a crash loses the tombstones, the ids come back as they were, and expire again.
    fn expire_ids(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        let expired = self.transactions.expiry.next_due(cx, &self.transactions.ids);
        let mut batch = CommitBatch::default();
        for id in &expired {
            push_id(&mut batch.batch, id, None);
        }
        if self.store.append_unawaited(cx, partitions, batch) == Ok(true) {
            for id in &expired {
                let entry = self.transactions.ids.take(id).expect("it is idle");
                self.transactions.expiry.removed(cx, id, entry.changed_ms);
            }
        }
    }
}
