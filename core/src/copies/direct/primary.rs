//! The primary's decisions: whether it wants a relay log, what the events of its connection mean, and which promise it
//! reports.

use super::pacing::RecordWork;
use super::promise::PairPromise;
use crate::context::Context;
use crate::copies::Copies;
use crate::effect::{CopyId, FieldValue};
use crate::event::RelayEvent;
use crate::log::create::new_log_id;
use crate::units::Instant;
use core::mem;

/// An idle standby says four times a second that it is there.
const SILENCE_MS_MIN: u64 = 1_000;

/// What a primary remembers in order to notice a change.
#[derive(Default)]
pub(crate) struct DirectState {
    /// What [`wants_relay`] has said last.
    is_relaying: bool,
    /// The promise that was last printed.
    reported: Option<PairPromise>,
}

impl DirectState {
    /// Prints the promise if it has changed. `lacks_copies_since`: since when too few copies have counted.
    pub(crate) fn report_promise(&mut self, cx: &Context, promise: PairPromise, lacks_copies_since: Option<Instant>) {
        // Until then requests only wait, as they do during the first copy to the store.
        let is_patient = |since: Instant| cx.now().ms_since(since) < cx.config.replicated_wait_ms;
        if promise == PairPromise::Refusing && lacks_copies_since.is_some_and(is_patient) {
            return;
        }
        if self.reported.replace(promise) != Some(promise) {
            let fields = [("state", promise.word()), ("reason", promise.description())];
            cx.report("PAIR_PROMISE", fields.map(|(name, text)| (name, FieldValue::Text(text.into()))));
        }
    }

    /// Closes a relay log that is no longer wanted. Returns the task that the record needs, and the store.
    pub(crate) fn next_record_work(&mut self, cx: &Context, copies: &mut Copies) -> Option<(RecordWork, CopyId)> {
        let is_wanted = wants_relay(cx);
        if mem::replace(&mut self.is_relaying, is_wanted) && !is_wanted && cx.is_serving() {
            copies.close_relay();
        }
        copies.record_work()
    }
}

impl Copies {
    /// What a durable reply of this primary means now.
    pub(crate) fn pair_promise(&self, cx: &Context) -> PairPromise {
        if cx.is_alone {
            return PairPromise::Alone;
        }
        match self.direct_promise() {
            PairPromise::WithoutStandby if !cx.config.replicates_directly => PairPromise::Store,
            promise => promise,
        }
    }

    pub(crate) fn relay_event(&mut self, cx: &Context, event: RelayEvent) {
        let now_ns = cx.now().0;
        match event {
            RelayEvent::Connected => {
                let id = new_log_id(&cx.io, &cx.config, "a relay log");
                self.relay_connected(now_ns, id, wants_relay(cx));
            }
            RelayEvent::Received(bytes) => self.relay.received(now_ns, &bytes),
            RelayEvent::Closed => self.close_relay(),
        }
    }

    /// Closes the connection to a standby that has not answered for `--copy-timeout`.
    pub(crate) fn close_silent_relay(&mut self, cx: &Context) {
        if self.relay.is_silent_for(cx.now().0, cx.config.copy_timeout_ms.max(SILENCE_MS_MIN) * 1_000_000) {
            self.close_relay();
        }
    }
}

/// Whether this broker would use a relay log now.
pub(crate) fn wants_relay(cx: &Context) -> bool {
    cx.replicates_durable() && cx.config.replicates_directly && cx.is_serving()
}
