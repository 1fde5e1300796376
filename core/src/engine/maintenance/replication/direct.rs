//! Direct replication on a primary (`--replicate direct`): its mode, and the connection to the standby's relay log.

use super::{Replication, ReplicationResult};
use crate::engine::context::notice::Notice;
use crate::engine::context::{Context, PairMode};
use crate::engine::copies::{PairPromise, RecordWork, RelayChannel, relay_record, stamps};
use crate::engine::effect::FieldValue;
use crate::engine::event::RelayEvent;
use crate::engine::log::create::new_log_id;
use crate::engine::operation::WakeCondition;
use crate::engine::partition::Partitions;
use crate::engine::units::Instant;
use core::mem;

/// An idle standby says four times a second that it is there.
const SILENCE_MS_MIN: u64 = 1_000;

#[derive(Default)]
pub(super) struct DirectState {
    /// The operator has let the primary serve alone, and it has not been able to replicate since.
    is_alone: bool,
    /// A task makes the stamp say that durable replies no longer wait.
    pub(super) is_ending: bool,
    /// The promise that was last printed.
    reported: PairPromise,
}

impl Replication {
    /// Called at the end of the start, before any partition exists.
    pub(crate) fn begin_mode(&mut self, cx: &mut Context) {
        if cx.config.replicates_directly {
            cx.pair_mode = Some(PairMode::Direct);
            self.copies.borrow_mut().begin_direct();
            let copies = self.copies();
            self.tasks.spawn(cx, None, |io| async move {
                let _ = stamps::extend_direct(io, copies).await;
                ReplicationResult::ExtensionOfDirect
            });
        }
    }

    /// The operator lets the primary serve alone. Returns false if that was said before.
    pub(crate) fn serve_alone(&mut self) -> bool {
        !mem::replace(&mut self.direct.is_alone, true)
    }

    pub(crate) fn promise(&self, cx: &Context) -> PairPromise {
        match cx.pair_mode {
            Some(PairMode::Direct) => self.copies.borrow().direct_promise(),
            Some(PairMode::Alone) => PairPromise::Alone,
            Some(PairMode::Store) | None => PairPromise::Store,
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
        if mem::replace(&mut self.direct.reported, promise) != promise {
            let fields = [("state", promise.word()), ("reason", promise.description())];
            cx.report("PAIR_PROMISE", fields.map(|(name, text)| (name, FieldValue::Text(text.into()))));
        }
    }

    pub(super) fn wants_relay(cx: &Context) -> bool {
        cx.is_direct() && cx.is_serving()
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

    /// Follows the settings and the operator's order, and starts the task that the store's record needs.
    pub(super) fn advance_direct(&mut self, cx: &mut Context, partitions: &Partitions) {
        if cx.is_serving() {
            self.update_mode(cx, partitions);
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

    fn update_mode(&mut self, cx: &mut Context, partitions: &Partitions) {
        if self.direct.is_alone && (self.has_enough_copies() || !cx.config.replicates_directly) {
            self.direct.is_alone = false;
            cx.notify(Notice::Wake(WakeCondition::Copies));
        }
        let wanted = match (cx.config.replicates_directly, self.direct.is_alone) {
            (false, _) => PairMode::Store,
            (true, false) => PairMode::Direct,
            (true, true) => PairMode::Alone,
        };
        if self.direct.is_ending {
            return;
        }
        if wanted == PairMode::Direct {
            if self.copies.borrow().stamps.direct_since.is_none() {
                self.copies.borrow_mut().begin_direct();
            }
        } else {
            self.copies.borrow_mut().stamps.direct_since = None;
            // Otherwise this machine would set nothing aside after a takeover.
            if self.copies.borrow().stamps.says_direct {
                self.direct.is_ending = true;
                let copies = self.copies();
                let end = |io| async move { ReplicationResult::EndOfDirect(stamps::end_direct(io, copies).await) };
                self.tasks.spawn(cx, None, end);
                return;
            }
        }
        if cx.pair_mode.replace(wanted) == Some(wanted) {
            return;
        }
        if wanted != PairMode::Direct {
            self.copies.borrow_mut().close_relay();
        }
        if wanted == PairMode::Alone {
            self.answer_unreplicated(cx, partitions, cx.now());
        }
        cx.notify(Notice::PairMode);
        self.report_promise(cx);
    }
}
