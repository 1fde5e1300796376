//! The last check before a delivery. However a message was taken, it does not go out early, too late, or to the wrong queue (P15).

use super::Queue;
use crate::api::{Item, Messages, OperationId};
use crate::context::Context;
use crate::format::backlog::Entry;
use crate::format::journal;
use crate::format::queue_state::Extension;
use crate::log::admit::JournalAppend;
use crate::partition::topic::PartitionState;
use crate::queue_settings::QueueSetting;
use crate::units::Offset;
use alloc::vec::Vec;

/// An early message for which the backlog has no room stays pending, and is read again after this time.
const NO_ROOM_MS: u64 = 500;
/// The same if the journal is only busy.
const BUSY_MS: u64 = 2;

impl Queue {
    /// Takes those of the messages that this operation has read out of the reply that must not be delivered. Returns their
    /// offsets, in order.
    pub(super) fn screen(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        by: OperationId,
        messages: &mut Messages,
    ) -> Vec<u64> {
        let (name, now_ms) = (self.raw_name(), cx.io.now().wall_ms);
        let oldest_ms = match self.toml.queue.get_or_default(QueueSetting::ExpireMs) {
            0 => i64::MIN,
            ms => now_ms.saturating_sub_unsigned(ms),
        };
        let (mut foreign, mut early, mut old) = (Vec::new(), Vec::new(), Vec::new());
        messages.for_each(|item| {
            let Item::Message { offset, message, deliveries } = item else { return };
            let due_ms = message.due_ms();
            if !self.leases.is_read_by(Offset(offset), by) {
            } else if message.only_queue().is_some_and(|only| only != name.as_bytes())
                || self.leases.cancellations().contains(offset)
            {
                foreign.push(offset);
            } else if deliveries == Some(1)
                && due_ms.is_some_and(|due_ms| due_ms > now_ms)
                && !self.leases.is_promoted(Offset(offset))
            {
                early.push(Entry::of(offset, &message, self.is_ordered()));
            } else if due_ms.unwrap_or(message.timestamp_ms) < oldest_ms {
                old.push(offset);
            }
        });
        if !old.is_empty() {
            // A message that was taken unseen is not in the journal, and a start ignores that such a one is dying. After a crash it
            // would die again, with another sequence, and have two dead letters.
            old.sort_unstable();
            self.journal.push(Extension::Take(journal::runs(old.iter().copied())).encode(), None);
        }
        for offset in &old {
            self.leases.give_up(Offset(*offset), journal::Reason::TooOld);
        }
        foreign.sort_unstable();
        self.skip_foreign(cx, &foreign);
        if !early.is_empty() {
            // There are probably more.
            self.look.suspected = topic.log.stable();
            early.sort_unstable_by_key(|entry| entry.offset);
            let again_ms = match if self.is_cramped(cx) { JournalAppend::Full } else { self.defer(cx, &early) } {
                JournalAppend::At(_) => None,
                JournalAppend::Later => Some(BUSY_MS),
                JournalAppend::Full => Some(NO_ROOM_MS),
            };
            if let Some(again) = again_ms.map(|ms| cx.now().after_ms(ms)) {
                early.iter().for_each(|entry| self.leases.postpone(Offset(entry.offset), again));
            }
        }
        let mut out: Vec<u64> = early.iter().map(|entry| entry.offset).chain(foreign).chain(old).collect();
        if !out.is_empty() {
            out.sort_unstable();
            messages.retain(|offset| out.binary_search(&offset).is_err(), false);
        }
        out
    }
}
