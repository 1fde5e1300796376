//! One work queue (P15).
//!
//! | file | what it does |
//! |---|---|
//! | `share.rs` | decides which consumer has which message, and until when |
//! | `journal.rs` | keeps what must survive a restart |
//! | `delivery.rs` | RESERVE and CLAIM |
//! | `leases.rs` | CONFIRM, ABORT, EXTEND and STEAL |
//! | `dead_letters.rs` | gives up on a message |
//! | `steering.rs`, `members.rs` | what only the commands for streams need |

mod dead_letters;
mod delivery;
mod journal;
mod leases;
mod members;
mod share;
mod steering;

pub(super) use delivery::Reserve;

use super::topic::Topic;
use crate::context::Context;
use crate::effect::ConnectionId;
use crate::format::journal::Replayed;
use crate::format::names;
use crate::io::{Home, LogKey, TaskId};
use crate::log::{Driver, LogHandle, Progress};
use crate::memory::Use;
use crate::meter;
use crate::notice::Notice;
use crate::operation::{Caller, Cause, Consumer, Operation};
use crate::protocol::{ConsumerStatus, Level, PendingStatus, QueueStatus, Ticket};
use crate::tasks::Tasks;
use crate::timers::Timer;
use crate::units::{Instant, Offset};
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use dead_letters::DeadLetters;
use journal::Journal;
use members::Members;
use share::{Bounds, Share};

pub(crate) use leases::Confirmation;

/// So many messages can be delivered whatever the memory for state is used for.
const PENDING_ALWAYS: u64 = 16;

/// See the module.
pub(super) struct Queue {
    /// The folder of its name.
    name: String,
    /// Its escaped name.
    full_name: String,
    /// The address of the client that has created it since the start. Empty: none.
    maker: String,
    share: Share,
    journal: Journal,
    dead_letters: DeadLetters,
    members: Members,
    /// The open connections that have got messages.
    callers: BTreeMap<ConnectionId, Caller>,
    deliveries: Tasks<delivery::Ended>,
    timer: Option<Instant>,
}

impl Queue {
    /// A queue that was just created, or found at the start. Call [`Queue::changed`] next.
    pub(super) fn new(cx: &Context, full_name: String, maker: String, driver: Driver, replayed: &Replayed) -> Queue {
        let mut share = Share::recovered(replayed, cx.io.now(), cx.config.delay_ms_max);
        share.join(cx.memory.account(Use::State));
        let journal = Journal::new(driver, share.floor());
        let (dead_letters, deliveries) = (DeadLetters::new(&journal), Tasks::new(Home::Log(journal.log().key())));
        let (name, members, callers) = (names::folder(&full_name).into(), Members::new(cx), BTreeMap::new());
        Queue { name, full_name, maker, share, journal, dead_letters, members, callers, deliveries, timer: None }
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    pub(super) fn maker(&self) -> &str {
        &self.maker
    }

    pub(super) fn log(&self) -> &LogHandle {
        self.journal.log()
    }

    /// A queue is known by the key of its journal.
    pub(super) fn key(&self) -> LogKey {
        self.log().key()
    }

    pub(super) fn driver(&mut self) -> &mut Driver {
        &mut self.journal.driver
    }

    /// All messages below this offset are confirmed, and the confirmations are forced.
    pub(super) fn confirmed(&self) -> Offset {
        self.journal.confirmed()
    }

    /// No message from this offset on was ever delivered.
    pub(super) fn next(&self) -> Offset {
        self.share.next()
    }

    /// The messages below [`Queue::next`] that are not confirmed, in order.
    pub(super) fn unconfirmed(&self) -> impl Iterator<Item = Offset> {
        self.share.offsets()
    }

    pub(super) fn reserved_by(&self, consumer: &Consumer) -> u64 {
        self.share.reserved_by(consumer)
    }

    /// Whether a stop has to wait for nothing in the journal.
    pub(super) fn is_settled(&self) -> bool {
        self.journal.is_settled() && self.journal.driver.is_settled()
    }

    /// Whether nothing works on it any more.
    pub(super) fn can_close(&self) -> bool {
        self.log().can_close() && self.deliveries.is_empty() && !self.dead_letters.is_reading()
    }

    /// The operations that wait for space in the journal with their replies ready.
    pub(super) fn unrecorded(&self) -> impl Iterator<Item = Ticket> {
        self.journal.awaited_by()
    }

    pub(super) fn reconfigure(&self, cx: &Context) {
        self.journal.apply_rules(cx);
    }

    // ---- events ----

    /// Continues one of its tasks.
    pub(super) fn resume(&mut self, cx: &mut Context, topic: &mut Topic, task: TaskId) {
        if let Some(ended) = self.deliveries.resume(task) {
            self.delivery_ended(cx, topic, ended);
        } else if let Some(progress) = self.journal.driver.resume(cx, task) {
            self.progress(cx, topic, progress);
        } else if self.dead_letters.resume(cx, (topic, &self.full_name), (&mut self.share, &mut self.journal), task) {
            self.changed(cx, topic);
        }
    }

    /// The journal has made progress.
    pub(super) fn progress(&mut self, cx: &mut Context, topic: &mut Topic, progress: Progress) {
        if cx.has_ended() {
            return;
        }
        if progress.has_rolled {
            self.journal.rolled();
        }
        if progress.has_room {
            self.journal.flush(cx, &self.share);
            topic.wake(cx, &Cause::Room(self.key()));
        }
        if let Some(level) = progress.moved {
            self.journal.driver.answer_below(cx, level, self.log().mark(level));
        }
        if progress.moved == Some(Level::Durable) {
            cx.notify(Notice::Durable(self.key()));
            if self.journal.forced(cx) {
                cx.recount_soon(topic.id());
                topic.log.check_retention(cx);
                cx.notify(Notice::Confirmed(topic.id()));
            }
        }
        self.dead_letters.advance(cx, topic, &self.share, &self.journal);
    }

    /// A lease or a delay has ended, or a damaged dead letter is to be read again.
    pub(super) fn timer_fired(&mut self, cx: &mut Context, topic: &Topic) {
        self.timer = None;
        if cx.is_serving() {
            self.share.expire(cx.now(), topic.deliveries_max());
            self.changed(cx, topic);
        }
    }

    /// A connection was closed: gives back the messages that it had reserved.
    pub(super) fn disconnect(&mut self, cx: &mut Context, topic: &Topic, caller: &Caller) {
        self.callers.remove(&caller.connection());
        self.share.disconnect(caller.connection(), &caller.consumer(), cx.now(), topic.deliveries_max());
        self.changed(cx, topic);
    }

    /// The message at this offset is durable in the dead-letter topic.
    pub(super) fn dead_lettered(&mut self, cx: &mut Context, topic: &Topic, offset: Offset) {
        self.dead_letters.finish(cx, &mut self.share, &mut self.journal, offset);
        self.changed(cx, topic);
    }

    /// Call this when messages may have become ready or dead letters, or a lease has another end.
    pub(super) fn changed(&mut self, cx: &mut Context, topic: &Topic) {
        self.dead_letters.advance(cx, topic, &self.share, &self.journal);
        self.wake(cx, topic);
        let next = [self.share.next_change(cx.now()), self.dead_letters.next_retry()].into_iter().flatten().min();
        let (at, timer) = (next.filter(|_| cx.is_serving()), Timer::Queue(self.key()));
        cx.timers.reset(&mut self.timer, at, timer);
    }

    // ---- consumers that wait ----

    /// Call this when messages may have become ready.
    pub(super) fn wake(&self, cx: &mut Context, topic: &Topic) {
        if topic.waiters.count(&Cause::Message(self.key())) > 0 {
            cx.notify(Notice::Ready(self.key()));
        }
    }

    /// Takes the operation that has waited longest, if there is a message for it.
    pub(super) fn next_to_wake(&self, cx: &Context, topic: &mut Topic) -> Option<Ticket> {
        self.can_deliver(cx, topic).then(|| topic.waiters.pop(&Cause::Message(self.key()))).flatten()
    }

    pub(super) fn can_deliver(&self, cx: &Context, topic: &Topic) -> bool {
        let is_ready = self.share.has_ready(topic.log.visible(), self.bounds(cx, topic).pending_max, cx.now());
        is_ready && cx.is_serving() && !topic.is_paused(&self.name)
    }

    fn bounds(&self, cx: &Context, topic: &Topic) -> Bounds {
        let mut pending_max = u64::from(cx.config.pending_max);
        // Without memory for more, consumers get the messages that are pending already. A few new ones are always allowed,
        // so that nobody can stop a queue by filling the memory.
        if cx.memory.is_full(Use::State) {
            pending_max = pending_max.min(self.share.pending().max(PENDING_ALWAYS));
        }
        Bounds { pending_max, deliveries_max: topic.deliveries_max() }
    }

    // ---- QUEUES, PENDING, CONSUMERS ----

    pub(super) fn status(&self, cx: &Context, topic: &Topic) -> QueueStatus {
        let journal = self.log().status();
        QueueStatus {
            group: self.full_name.clone(),
            waiting: topic.waiters.count(&Cause::Message(self.key())) as u64,
            journal_bytes: journal.bytes,
            journal_forces: journal.forces,
            paused: topic.is_paused(&self.name),
            ..self.share.status(topic.log.visible(), cx.now())
        }
    }

    /// How many messages have become dead letters since it was created.
    pub(super) fn dead_letters(&self) -> u64 {
        self.share.died()
    }

    /// `filter`: only messages that were not delivered for so many milliseconds, and that this consumer has.
    pub(super) fn pending(
        &self,
        cx: &Context,
        op: &Operation,
        (from, max): (Offset, u64),
        filter: (u64, Option<&Consumer>),
    ) -> Vec<PendingStatus> {
        cx.io.spend(self.share.pending() * meter::PENDING);
        let shown = |consumer: &Consumer| {
            let (connection, mut name) = self.shown(consumer);
            if op.is_for_streams {
                op.caller.shorten(&mut name);
            }
            (connection, name)
        };
        self.share.list(from, filter, cx.now(), shown).take(max as usize).collect()
    }

    pub(super) fn consumers(&self, cx: &Context, op: &Operation) -> Vec<ConsumerStatus> {
        cx.io.spend(self.share.pending() * meter::PENDING);
        let mut list = self.share.consumers(cx.now(), |consumer| self.shown(consumer));
        if op.is_for_streams {
            list = self.members.complete(cx.now(), list);
            list.iter_mut().for_each(|consumer| op.caller.shorten(&mut consumer.name));
        }
        list
    }

    /// A consumer as lists show it: the number of its connection, or 0, and its address or name.
    fn shown(&self, consumer: &Consumer) -> (u64, String) {
        match consumer {
            Consumer::Connection(id) => (id.0, self.callers.get(id).map_or("", Caller::peer).into()),
            Consumer::Named(name) => (0, String::from(&**name)),
        }
    }
}
