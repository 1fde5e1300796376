//! Wakes a producer of librdkafka that hangs with the offsets of a transaction (P22).
//!
//! After a restart or a takeover it can wait for a coordinator that it has itself forgotten
//! (<https://github.com/confluentinc/librdkafka/issues/5511>). It looks again only when one of its connections changes.
//! Only two requests tell which client that is, and no other client is touched:
//!
//! - If it has announced the offsets on a connection that is still open, the session closes that connection.
//! - Otherwise it asks for the coordinator of its transactional id. After an error it closes its own connection to the
//!   coordinator, and after the next good answer it opens one. So it gets errors for a moment.

use super::ids::IdEntry;
use crate::context::Context;
use crate::coordinator::Coordinator;
use crate::ordered::OrderedMap;
use crate::units::Instant;
use alloc::sync::Arc;

/// The longest `socket.timeout.ms` that librdkafka allows. A producer leaves a frozen primary only after that timeout,
/// so even with the defaults its transaction has been aborted when it reaches the new one.
const OVERDUE_MS: u64 = 300_000;
/// For so long a producer gets errors. librdkafka looks for a forgotten coordinator at most once a second.
const REFUSING_MS: u64 = 1_500;
/// And for so long after the first error it is not woken again, so that it gets through to its coordinator.
const WAKING_MS: u64 = 10_000;

/// The transactional ids whose producers may hang.
#[derive(Default)]
pub(super) struct StuckProducers {
    /// Those whose transaction from an earlier process has timed out without the offsets that it had announced, and
    /// until when their producers may still come.
    overdue: OrderedMap<Arc<str>, Instant>,
    /// Those whose producers are being woken, and since when.
    waking: OrderedMap<Arc<str>, Instant>,
}

impl StuckProducers {
    /// The transaction of this id is about to be aborted by the broker.
    pub(super) fn timed_out(&mut self, now: Instant, id: &Arc<str>, entry: &IdEntry) {
        if lacks_offsets(entry) && entry.delays.coordinator().is_none() {
            self.overdue.insert(id.clone(), now.after_ms(OVERDUE_MS));
        }
    }

    /// The producer of this id has shown that it does not hang.
    pub(super) fn forget(&mut self, id: &str) {
        self.overdue.remove(id);
        self.waking.remove(id);
    }

    pub(super) fn forget_old(&mut self, now: Instant) {
        self.overdue.retain(|_, until| now < *until);
        self.waking.retain(|_, since| now < since.after_ms(WAKING_MS));
    }
}

impl Coordinator {
    /// Whether the open transaction of this id lacks the offsets that it has announced.
    pub(crate) fn awaits_offsets(&self, id: &str) -> bool {
        self.transactions.ids.get(id).is_some_and(lacks_offsets)
    }

    /// Whether a client that asks for the coordinator of this id has to get an error.
    pub(super) fn must_wake_producer(&mut self, cx: &Context, id: &Arc<str>) -> bool {
        let (now, awaits_offsets) = (cx.now(), self.awaits_offsets(id));
        let StuckProducers { overdue, waking } = &mut self.transactions.stuck_producers;
        if !awaits_offsets && overdue.get(id).is_none_or(|until| *until <= now) {
            return false;
        }
        let since = waking.entry(id.clone()).or_insert(now);
        if now >= since.after_ms(WAKING_MS) {
            *since = now;
        }
        now < since.after_ms(REFUSING_MS)
    }
}

fn lacks_offsets(entry: &IdEntry) -> bool {
    entry.state.is_open() && entry.state.parts.groups.values().any(|offsets| offsets.is_empty())
}
