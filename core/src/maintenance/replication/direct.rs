//! Replication on the primary of a pair: its promise, and its connection to the standby's relay log.

use super::{Replication, ReplicationResult};
use crate::context::Context;
use crate::copies::{PairPromise, RecordWork, RelayChannel, relay_record, stamps};
use crate::effect::FieldValue;
use crate::event::RelayEvent;
use crate::log::create::new_log_id;
use crate::units::Instant;
use core::mem;

/// An idle standby says four times a second that it is there.
const SILENCE_MS_MIN: u64 = 1_000;

#[derive(Default)]
pub(super) struct DirectState {
    /// What [`Replication::wants_relay`] has said last.
    is_relaying: bool,
    /// The promise that was last printed.
    reported: Option<PairPromise>,
}

impl Replication {
    /// Called at the end of a primary's start, before any partition exists.
    pub(crate) fn begin_as_primary(&mut self, cx: &mut Context) {
        self.copies.borrow_mut().begin_direct();
        let copies = self.copies();
        self.tasks.spawn(cx, None, |io| async move {
            let _ = stamps::extend_direct(io, copies).await;
            ReplicationResult::ExtensionOfDirect
        });
    }

    pub(crate) fn promise(&self, cx: &Context) -> PairPromise {
        if cx.is_alone {
            return PairPromise::Alone;
        }
        match self.copies.borrow().direct_promise() {
            PairPromise::WithoutStandby if !cx.config.replicates_directly => PairPromise::Store,
            promise => promise,
        }
    }

    /// Prints the promise if it has changed. Call this only now and then: each start passes through several.
    pub(super) fn report_promise(&mut self, cx: &Context) {
        let promise = self.promise(cx);
        // Until then requests only wait, as they do during the first copy to the store.
        let is_patient = |since: Instant| cx.now().ms_since(since) < cx.config.replicated_wait_ms;
        if promise == PairPromise::Refusing && self.lacks_copies_since(cx).is_some_and(is_patient) {
            return;
        }
        if self.direct.reported.replace(promise) != Some(promise) {
            let fields = [("state", promise.word()), ("reason", promise.description())];
            cx.report("PAIR_PROMISE", fields.map(|(name, text)| (name, FieldValue::Text(text.into()))));
        }
    }

    pub(super) fn wants_relay(cx: &Context) -> bool {
        cx.replicates_durable() && cx.config.replicates_directly && cx.is_serving()
    }

    pub(crate) fn relay_event(&mut self, cx: &Context, event: RelayEvent) {
        let (mut copies, now_ns) = (self.copies.borrow_mut(), cx.now().0);
        match event {
            RelayEvent::Connected => {
                let id = new_log_id(&cx.io, &cx.config, "a relay log");
                copies.relay_connected(now_ns, id, Replication::wants_relay(cx));
            }
            RelayEvent::Received(bytes) => copies.relay.received(now_ns, &bytes),
            RelayEvent::Closed => copies.close_relay(),
        }
    }

    pub(crate) fn take_relay_output(&self) -> RelayChannel {
        self.copies.borrow_mut().relay.channel.take()
    }

    /// Closes the connection to a standby that has not answered for `--copy-timeout`.
    pub(super) fn close_silent_relay(&mut self, cx: &Context) {
        let mut copies = self.copies.borrow_mut();
        if copies.relay.is_silent_for(cx.now().0, cx.config.copy_timeout_ms.max(SILENCE_MS_MIN) * 1_000_000) {
            copies.close_relay();
        }
    }

    /// Closes a relay log that is no longer wanted, and starts the task that the store's record needs.
    pub(super) fn advance_relay_record(&mut self, cx: &mut Context) {
        let is_wanted = Replication::wants_relay(cx);
        if mem::replace(&mut self.direct.is_relaying, is_wanted) && !is_wanted && cx.is_serving() {
            self.copies.borrow_mut().close_relay();
        }
        let Some((work, store)) = self.copies.borrow().record_work() else { return };
        let copies = self.copies();
        let task = self.tasks.spawn(cx, None, |io| async move {
            let done = match work {
                RecordWork::Open => relay_record::open(io, copies, store).await,
                RecordWork::Close => relay_record::close(io, copies, store).await,
            };
            ReplicationResult::Record(store, done)
        });
        self.copies.borrow_mut().relay.task = Some(task);
    }
}
