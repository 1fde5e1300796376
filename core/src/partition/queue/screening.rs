//! The last check before a delivery. However a message was taken, it does not go out early, too late, or to the wrong queue (P15).

use super::ledger::{LeaseTable, Ledger};
use super::look_ahead::LookAhead;
use super::name::QueueName;
use super::settings::StoredSettings;
use crate::api::{Item, Messages, OperationId};
use crate::context::Context;
use crate::format::backlog::BacklogEntry;
use crate::log::admit::JournalAppend;
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::vec::Vec;

/// An early message for which the backlog has no room stays pending, and is read again after this time.
const NO_ROOM_MS: u64 = 500;
/// The time after which an early message is read again if the journal is only busy.
const BUSY_MS: u64 = 2;

/// The messages that were read for a consumer, and must not be delivered.
///
/// Invariant: a message is withheld for one reason.
#[derive(Default)]
pub(super) struct Withheld {
    /// These are for another queue, or were cancelled.
    foreign: Vec<Offset>,
    /// These are scheduled for a later time, or were read before the queue needed their keys.
    early: Vec<BacklogEntry>,
    /// These are older than `expire-ms`.
    old: Vec<Offset>,
}

impl Withheld {
    /// Checks the messages that the operation `by` has read.
    pub(super) fn find(
        cx: &Context,
        name: &QueueName,
        settings: &StoredSettings,
        leases: &LeaseTable,
        by: OperationId,
        messages: &Messages,
    ) -> Withheld {
        let (name, now_ms) = (name.unescaped(), cx.io.now().wall_ms);
        let oldest_ms = settings.expire_ms().map_or(i64::MIN, |ms| now_ms.saturating_sub_unsigned(ms));
        let (mut withheld, rules) = (Withheld::default(), leases.backlog().rules());
        messages.for_each(|item| {
            let Item::Message { offset, message, deliveries } = item else { return };
            let (offset, due_ms) = (Offset(offset), message.due_ms());
            if !leases.is_read_by(offset, by) {
            } else if message.only_queue().is_some_and(|only| only != name.as_bytes())
                || leases.cancellations().contains(offset.0)
            {
                withheld.foreign.push(offset);
            } else if deliveries == Some(1)
                && due_ms.is_some_and(|due_ms| due_ms > now_ms)
                && !leases.is_promoted(offset)
            {
                withheld.early.push(BacklogEntry::of(offset.0, &message, rules.reads_keys()));
            } else if deliveries == Some(1) && message.key.is_some() && leases.backlog().has_skipped_key(offset) {
                let entry = BacklogEntry::of(offset.0, &message, true);
                let due_ms = if leases.is_promoted(offset) { BacklogEntry::PROMOTED } else { entry.due_ms };
                withheld.early.push(BacklogEntry { due_ms, ..entry });
            } else if due_ms.unwrap_or(message.timestamp_ms) < oldest_ms {
                withheld.old.push(offset);
            }
        });
        withheld
    }

    /// Gives up the old messages, finishes the foreign ones, and puts the early ones into the backlog. Takes all of them
    /// out of the reply, and returns their offsets in order.
    pub(super) fn remove_from(
        self,
        cx: &mut Context,
        topic: &PartitionState,
        ledger: &mut Ledger,
        look_ahead: &mut LookAhead,
        messages: &mut Messages,
    ) -> Vec<Offset> {
        let Withheld { mut foreign, mut early, mut old } = self;
        ledger.give_up_old(&mut old);
        foreign.sort_unstable();
        ledger.discard(cx, &foreign);
        if !early.is_empty() {
            look_ahead.suspect_times_below(topic.log.stable());
            early.sort_unstable_by_key(|entry| entry.offset);
            let is_cramped = look_ahead.is_cramped(cx, ledger.leases());
            let again_ms = match if is_cramped { JournalAppend::Full } else { ledger.defer(cx, &early) } {
                JournalAppend::At(_) => None,
                JournalAppend::Later => Some(BUSY_MS),
                JournalAppend::Full => Some(NO_ROOM_MS),
            };
            if let Some(again) = again_ms.map(|ms| cx.now().after_ms(ms)) {
                for entry in &early {
                    ledger.leases_mut().postpone(Offset(entry.offset), again);
                }
            }
        }
        let mut out: Vec<Offset> = early.iter().map(|entry| Offset(entry.offset)).chain(foreign).chain(old).collect();
        if !out.is_empty() {
            out.sort_unstable();
            debug_assert!(out.is_sorted_by(|one, next| one < next), "a message is withheld for one reason");
            messages.retain(|offset| out.binary_search(&Offset(offset)).is_err(), false);
        }
        out
    }
}
