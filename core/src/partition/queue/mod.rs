//! One work queue (P15).
//!
//! | file | what it does |
//! |---|---|
//! | `lease_table.rs` | decides which consumer has which message, and until when |
//! | `journal.rs` | keeps what must survive a restart |
//! | `backlog.rs`, `look_ahead.rs` | messages for later, and the order by key |
//! | `delivery.rs`, `screening.rs` | RESERVE and CLAIM |
//! | `throttle.rs`, `overdue.rs` | keep one job from failing others |
//! | `hidden.rs` | markers and aborted records |
//! | `waiting.rs` | WAITING and CANCEL |
//! | `settings.rs` | CONFIGURE |
//! | `leases.rs` | CONFIRM, ABORT, RELEASE, REJECT, EXTEND, STEAL and the timeout |
//! | `workers.rs`, `still_running.rs` | leases that outlast a restart, and BUSY |
//! | `lists.rs`, `done_jobs.rs` | QUEUES, PENDING, CONSUMERS and DONE |
//! | `limits.rs` | `concurrency` and `rate` |
//! | `promotion.rs` | PROMOTE |
//! | `run_times.rs` | finds the jobs that hang |
//! | `dead_letters.rs` | gives up on a message |
//! | `steering.rs`, `members.rs` | what only the commands for streams need |
//! | `acknowledgements.rs`, `reset.rs` | what only share groups need |

mod acknowledgements;
mod backlog;
mod dead_letters;
mod delivery;
mod done_jobs;
mod hidden;
mod holds;
mod leases;
mod ledger;
mod limits;
mod lists;
mod look_ahead;
mod members;
mod overdue;
mod promotion;
mod reset;
mod run_times;
mod screening;
mod settings;
mod steering;
mod still_running;
mod throttle;
mod waiting;
mod workers;

pub(super) use delivery::{ClaimRequest, ReserveRequest};
pub(super) use settings::check_settings;

use super::topic::PartitionState;
use crate::api::{Level, OperationId};
use crate::budget::memory::MemoryCategory;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::effect::ConnectionId;
use crate::format::journal::PENDING_CEILING;
use crate::format::names;
use crate::format::queue_state::QueueState;
use crate::format::topic_file::TopicToml;
use crate::io::{LogKey, StorageError, TaskId, TaskOwner};
use crate::log::{Driver, LogHandle, LogProgress};
use crate::operation::{Caller, Consumer, Operation, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::{Instant, Offset};
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;
use dead_letters::DeadLetterMoves;
use done_jobs::DoneJobs;
use ledger::journal::Journal;
use ledger::lease_table::{LeaseTable, QueueLimits};
use limits::{ConfiguredLimits, LimiterMembership};
use look_ahead::LookAhead;
use members::NamedConsumers;

pub(crate) use leases::Confirmation;
pub(crate) use throttle::WorkerLoad;

/// The connections of a worker that has died end one by one. Its jobs wait so long, or they would go to the last ones.
const WORKER_EXIT_MS: u64 = 100;
/// So many messages can be delivered whatever the memory for state is used for.
const PENDING_ALWAYS: u64 = 16;
/// Packing spares so many messages of the backlog one by one, and everything behind them. All clients wait for the list.
const PACKED_AROUND_MAX: usize = 100_000;

/// One work queue in one partition.
pub(super) struct Queue {
    /// The folder of its name.
    name: String,
    /// Its escaped name.
    full_name: String,
    /// The address of the client that has created it since the start. Empty: none.
    maker: String,
    toml: TopicToml,
    alterations: Tasks<(Option<Operation>, Result<TopicToml, StorageError>)>,
    leases: LeaseTable,
    look: LookAhead,
    /// Messages that were removed before they were ever delivered, until a consumer is told.
    gap: Option<Range<Offset>>,
    /// With an order, nothing is delivered until the journal is forced at this offset. Otherwise a crash could undo the
    /// reset, and a job that it has skipped would come after its successors (P15).
    unforced_reset: Option<Offset>,
    journal: Journal,
    dead_letters: DeadLetterMoves,
    members: NamedConsumers,
    done: DoneJobs,
    /// The open connections that have got messages, and those of workers that have asked for some.
    callers: OrderedMap<ConnectionId, Caller>,
    deliveries: Tasks<delivery::DeliveryResult>,
    /// How many messages these tasks read.
    reading: u64,
    limits: Option<ConfiguredLimits>,
    membership: Option<Box<LimiterMembership>>,
    /// It had its limits in an earlier process, and has not joined their limiter yet.
    may_have_spent_tokens: bool,
    /// See `throttle.rs`. The next RESERVE removes those that no consumer has any more.
    lone_jobs: OrderedSet<Offset>,
    timer: Option<Instant>,
    /// When it has delivered last, among the partitions of its topic (`rotation.rs`).
    pub(super) last_turn: u64,
    holds: Vec<holds::Hold>,
}

impl Queue {
    /// A queue that was just created, or found at the start. Call [`Queue::advance`] next.
    pub(super) fn new(
        cx: &Context,
        full_name: String,
        maker: String,
        driver: Driver,
        (toml, state): (TopicToml, QueueState),
    ) -> Queue {
        let mut leases = LeaseTable::recovered(state, cx.io.now(), cx.config.lease_ms_max, cx.config.delay_ms_max);
        leases.join(cx.memory.account(MemoryCategory::State));
        let journal = Journal::new(driver, leases.floor());
        let (dead_letters, deliveries) =
            (DeadLetterMoves::new(&journal), Tasks::new(TaskOwner::Log(journal.log().key())));
        let (name, members, callers) = (names::folder(&full_name).into(), NamedConsumers::new(cx), OrderedMap::new());
        let (alterations, look) =
            (Tasks::new(TaskOwner::Log(journal.log().key())), LookAhead::new(journal.log().key()));
        let mut queue = Queue {
            name,
            full_name,
            maker,
            toml,
            alterations,
            leases,
            look,
            gap: None,
            unforced_reset: None,
            journal,
            dead_letters,
            members,
            done: DoneJobs::new(&cx.memory),
            callers,
            deliveries,
            reading: 0,
            limits: None,
            membership: None,
            may_have_spent_tokens: false,
            lone_jobs: OrderedSet::new(),
            timer: None,
            last_turn: 0,
            holds: Vec::new(),
        };
        queue.reconfigure(cx);
        queue.may_have_spent_tokens = queue.limits.is_some() && queue.maker.is_empty();
        queue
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
        self.leases.next()
    }

    /// Whether it has confirmed, cancelled or given up a job from this offset on. It counts what is left of the offsets
    /// that it has passed, so it can say yes for an earlier job, or for an offset without a job.
    pub(super) fn may_have_finished(&self, topic: &PartitionState, from: Offset) -> bool {
        let (first, floor) = (Offset(self.toml.begins).max(topic.log.start()), self.leases.floor());
        let unfinished = self.leases.pending() + self.leases.backlog.index().len();
        first.max(from) < floor || (first.max(from) < self.next() && self.next().above(floor) > unfinished)
    }

    /// Adds all messages that are not confirmed, up to the offset that it returns.
    pub(super) fn unconfirmed(&self, live: &mut Vec<u64>) -> Offset {
        let mut backlog = self.leases.backlog.index().from(0).map(|entry| entry.offset);
        live.extend(self.leases.offsets().map(|offset| offset.0).chain(backlog.by_ref().take(PACKED_AROUND_MAX)));
        backlog.next().map_or(self.next(), Offset)
    }

    pub(super) fn reserved_by(&self, consumer: &Consumer) -> u64 {
        self.leases.reserved_by(consumer)
    }

    /// Whether a stop has to wait for nothing in the journal.
    pub(super) fn is_settled(&self) -> bool {
        self.journal.is_settled() && self.journal.driver.is_settled() && self.alterations.is_empty()
    }

    /// Whether nothing works on it any more.
    pub(super) fn can_close(&self) -> bool {
        let is_reading = !self.deliveries.is_empty() || self.dead_letters.is_reading() || self.look.is_reading();
        self.log().can_close() && !is_reading && self.alterations.is_empty()
    }

    /// The operations that wait for space in the journal with their replies ready.
    pub(super) fn unrecorded(&self) -> impl Iterator<Item = OperationId> {
        self.journal.awaited_by()
    }

    pub(super) fn reconfigure(&mut self, cx: &Context) {
        self.journal.apply_rules(cx);
        self.apply_settings(cx);
    }

    pub(super) fn idle(&mut self, cx: &mut Context) {
        self.journal.driver.idle(cx, !self.alterations.is_empty(), false);
    }

    // ---- events ----

    /// Continues one of its tasks.
    pub(super) fn resume(&mut self, cx: &mut Context, topic: &mut PartitionState, task: TaskId) {
        if let Some(ended) = self.deliveries.resume(task) {
            self.delivery_ended(cx, topic, ended);
        } else if let Some(progress) = self.journal.driver.resume(cx, task) {
            self.progress(cx, topic, progress);
        } else if self.dead_letters.resume(cx, (topic, &self.full_name), (&mut self.leases, &mut self.journal), task) {
            self.advance(cx, topic);
        } else if !self.resume_look(cx, topic, task) {
            self.resume_alteration(cx, topic, task);
        }
    }

    /// The journal has made progress.
    pub(super) fn progress(&mut self, cx: &mut Context, topic: &mut PartitionState, progress: LogProgress) {
        if cx.has_ended() {
            return;
        }
        if progress.has_rolled {
            self.trim_cancellations(cx, topic);
            self.journal.rolled();
        }
        if progress.has_room {
            self.journal.flush(cx, &self.leases);
            topic.wake(cx, &WakeCondition::Room(self.key()));
            self.record_found(cx, topic);
        }
        self.journal.write_page(cx, &self.leases);
        if let Some(level) = progress.moved {
            self.journal.driver.answer_below(cx, level, self.log().mark(level));
        }
        if progress.moved == Some(Level::Durable) {
            cx.notify(Notice::Durable(self.key()));
            // A publish can wait for the cancellation that frees its id.
            topic.wake(cx, &WakeCondition::Room(self.key()));
            if self.journal.forced(cx) {
                cx.recount_soon(topic.id());
                topic.log.check_retention(cx);
                cx.notify(Notice::Confirmed(topic.id()));
            }
            let durable = self.log().durable();
            let is_reset_forced = self.unforced_reset.take_if(|at| *at < durable).is_some();
            if self.leases.backlog.forced(durable) || is_reset_forced {
                self.advance(cx, topic);
            }
        }
        self.dead_letters.advance(cx, topic, &self.leases, &self.journal);
    }

    /// The start of the topic's log may have moved.
    pub(super) fn start_moved(&mut self, cx: &mut Context, topic: &PartitionState) {
        if self.leases.offsets().next().is_some_and(|first| first < topic.log.start()) {
            self.advance(cx, topic);
        }
    }

    /// A lease or a delay has ended, a scheduled message may be due, or a damaged message is to be read again.
    pub(super) fn timer_fired(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.timer = None;
        if cx.is_serving() {
            self.expire(cx, topic);
            self.advance(cx, topic);
        }
    }

    /// A connection was closed: gives back the messages that it had reserved.
    pub(super) fn disconnect(&mut self, cx: &mut Context, topic: &PartitionState, caller: &Caller) {
        if !cx.is_serving() {
            self.leases.await_return(&Consumer::Connection(caller.connection()));
        }
        // A stop of the broker is no failure of a job.
        let deliveries_max = self.deliveries_max(topic).filter(|_| cx.is_serving());
        let due = cx.now().after_ms(caller.usage().worker.map_or(0, |_| WORKER_EXIT_MS));
        self.leases.disconnect(caller.connection(), &caller.consumer(), due, deliveries_max);
        // That needs to know the connection's worker.
        if self.leases.has_ended_leases() {
            self.record_ended_leases(cx);
        }
        self.callers.remove(&caller.connection());
        self.advance(cx, topic);
    }

    /// The message at this offset is durable in the dead-letter topic.
    pub(super) fn dead_lettered(&mut self, cx: &mut Context, topic: &mut PartitionState, offset: Offset) {
        self.dead_letters.finish(cx, &mut self.leases, &mut self.journal, offset);
        topic.wake(cx, &WakeCondition::DeadLetter(topic.id()));
        self.advance(cx, topic);
    }

    pub(super) fn force_dead_jobs(&mut self, cx: &mut Context) -> bool {
        self.dead_letters.force_confirmations(cx, &self.journal)
    }

    pub(super) fn has_unforced_dead_jobs(&self) -> bool {
        self.dead_letters.has_unforced_confirmations(&self.journal)
    }

    /// Whether a message that was delivered up to this time is on its way to the dead letters.
    pub(super) fn has_dying(&self, until: Instant) -> bool {
        self.leases.has_dying(until)
    }

    /// Call this when messages may have become ready or dead letters, or a lease has another end.
    pub(super) fn advance(&mut self, cx: &mut Context, topic: &PartitionState) {
        if self.leases.has_ended_leases() {
            self.record_ended_leases(cx);
        }
        self.leases.end_delays_below(topic.log.start(), cx.now());
        self.dead_letters.advance(cx, topic, &self.leases, &self.journal);
        self.topic_grew(cx, topic);
        let next = [
            self.leases.next_change(cx.now()),
            self.dead_letters.next_retry(),
            self.next_due(cx),
            self.next_read_of_damage(cx, topic),
            self.next_token(cx.now()),
        ];
        let next = next.into_iter().flatten().min();
        let (at, timer) = (next.filter(|_| cx.is_serving()), Timer::Queue(self.key()));
        cx.timers.reset(&mut self.timer, at, timer);
    }

    // ---- consumers that wait ----

    /// Call this when the topic has more messages.
    pub(super) fn topic_grew(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.look_ahead(cx, topic);
        self.wake(cx, topic);
    }

    /// Call this when messages may have become ready.
    fn wake(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.update_limiter(cx, topic);
        if topic.waiters.count(&WakeCondition::Message(self.key())) > 0 {
            cx.notify(Notice::Ready(self.key()));
        }
    }

    /// Takes the operation that has waited longest, if there is a message for it.
    pub(super) fn next_to_wake(&self, cx: &Context, topic: &mut PartitionState) -> Option<OperationId> {
        let cause = WakeCondition::Message(self.key());
        if !self.can_deliver(cx, topic) {
            return None;
        }
        if self.leases.still_running.is_empty() {
            return topic.waiters.pop(&cause);
        }
        let would_get_one = |it: &OperationId| self.can_deliver_to(cx, topic, self.worker_of(it.connection));
        let first = topic.waiters.of(&cause).find(would_get_one)?;
        topic.waiters.remove(&cause, first);
        Some(first)
    }

    pub(super) fn can_deliver(&self, cx: &Context, topic: &PartitionState) -> bool {
        self.can_deliver_to(cx, topic, None)
    }

    fn can_deliver_to(&self, cx: &Context, topic: &PartitionState, worker: Option<u64>) -> bool {
        self.has_job_for(cx, topic, worker) && !self.wait_if_limited(cx.now())
    }

    /// The same without `concurrency` and `rate`.
    pub(super) fn has_job_for(&self, cx: &Context, topic: &PartitionState, worker: Option<u64>) -> bool {
        let (limit, start) = (self.unseen_limit(cx, topic), topic.log.start());
        let is_ready = self.leases.has_ready(limit, self.bounds(cx, topic, worker), cx.now());
        // A queue that looks ahead does not pass a gap before a consumer has it.
        let has_gap = limit < start && start < topic.log.stable();
        (is_ready || has_gap) && cx.is_serving() && !topic.is_paused(&self.name) && self.unforced_reset.is_none()
    }

    fn bounds(&self, cx: &Context, topic: &PartitionState, worker: Option<u64>) -> QueueLimits {
        // A checkpoint has all pending messages, and is one frame.
        let mut pending_max = PENDING_CEILING;
        // Without memory for more, consumers get the messages that are pending already. A few new ones are always allowed,
        // so that nobody can stop a queue by filling the memory.
        if cx.memory.is_full(MemoryCategory::State) {
            pending_max = pending_max.min(self.leases.pending().max(PENDING_ALWAYS));
        }
        let (held_max, deliveries_max) = (cx.config.pending_max.into(), self.deliveries_max(topic));
        QueueLimits { held_max, pending_max, deliveries_max, worker }
    }
}
