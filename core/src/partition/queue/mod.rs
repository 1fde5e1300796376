//! One work queue (P15).
//!
//! Each part of its state is a type with private fields and one invariant:
//!
//! | file | type | what it has |
//! |---|---|---|
//! | `ledger/` | `Ledger` | the `LeaseTable` with the state of each job, and the `Journal` that stores it. Every job ends there |
//! | `backlog/` | `Backlog` | the table's messages for later, and their order, turns and debounce by key |
//! | `overdue.rs`, `still_running.rs`, `run_times.rs` | | what the table knows of workers that are late or hang |
//! | `look_ahead.rs`, `refill.rs`, `seeing.rs` | `LookAhead`, `Refill` | the reads that fill the backlog |
//! | `reads.rs` | `DeliveryReads` | the reads for consumers |
//! | `screening.rs` | `Withheld` | what was read and must not be delivered |
//! | `dead_letters.rs` | `DeadLetterMoves` | the jobs on their way to the dead-letter topic |
//! | `limits.rs` | `PartitionLimits` | `concurrency` and `rate` |
//! | `lone_jobs.rs` | `LoneJobs` | the jobs that run alone, so that they fail no others |
//! | `callers.rs`, `named_consumers.rs` | `Callers`, `NamedConsumers` | who consumes |
//! | `holds.rs` | `Holds` | the dead letters that a script is publishing again |
//! | `running_jobs.rs` | `RunningJobs` | the progress and the ids of the jobs that run |
//! | `done_jobs.rs` | `DoneJobs` | the latest confirmations |
//! | `flow_jobs.rs` | `FlowJobs` | the ends of jobs that flows have to learn of |
//! | `settings.rs`, `key_rules.rs`, `name.rs` | `StoredSettings`, `KeyRules`, `QueueName` | `queue.toml`, and the name |
//!
//! [`Queue`] connects these, for the events in this file and for the commands in the others:
//!
//! | file | commands |
//! |---|---|
//! | `delivery.rs` | RESERVE and CLAIM |
//! | `leases.rs` | CONFIRM, ABORT, RELEASE, REJECT, EXTEND, RENEW, STEAL and BUSY |
//! | `acknowledgements.rs` | the same for share groups |
//! | `waiting.rs` | CANCEL and PROMOTE, and what retries need |
//! | `results.rs` | PROGRESS, and what results need |
//! | `reset.rs` | moves and resets |
//! | `lists.rs` | QUEUES, PENDING, WAITING, CONSUMERS, DONE and BACKLOGS |
//! | `configure.rs` | CONFIGURE and DECLARE |

mod acknowledgements;
mod backlog;
mod callers;
mod configure;
mod dead_letters;
mod delivery;
mod done_jobs;
mod flow_jobs;
mod holds;
mod key_rules;
mod leases;
mod ledger;
mod limits;
mod lists;
mod lone_jobs;
mod look_ahead;
mod name;
mod named_consumers;
mod overdue;
mod reads;
mod refill;
mod reset;
mod results;
mod run_times;
mod running_jobs;
mod screening;
mod seeing;
mod settings;
mod still_running;
mod waiting;

pub(crate) use flow_jobs::FlowJobOutcome;
pub(crate) use leases::Confirmation;
pub(crate) use lone_jobs::WorkerLoad;
pub(super) use reads::{ClaimRequest, ReserveRequest};
pub(crate) use results::KeptResults;
pub(super) use settings::{check_effect, check_settings};

use super::topic::PartitionState;
use crate::api::{Level, OperationId};
use crate::budget::memory::MemoryCategory;
use crate::context::Context;
use crate::context::limiters::Load;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::error::RequestError;
use crate::format::journal::PENDING_CEILING;
use crate::format::queue_state::QueueState;
use crate::format::topic_file::TopicToml;
use crate::io::{LogKey, TaskId};
use crate::log::{Driver, LogHandle, LogProgress};
use crate::operation::{Caller, Consumer, WakeCondition};
use crate::units::{Instant, Offset};
use alloc::string::String;
use backlog::Turns;
use callers::Callers;
use dead_letters::DeadLetterMoves;
use done_jobs::DoneJobs;
use flow_jobs::FlowJobs;
use holds::Holds;
use ledger::{LeaseTable, Ledger, QueueLimits};
use limits::PartitionLimits;
use lone_jobs::LoneJobs;
use look_ahead::LookAhead;
use name::QueueName;
use named_consumers::NamedConsumers;
use reads::DeliveryReads;
use running_jobs::RunningJobs;
use settings::StoredSettings;

/// The connections of a worker that has died end one by one. Its jobs wait so long, or they would go to the last ones.
const WORKER_EXIT_MS: u64 = 100;
/// So many messages can be delivered whatever the memory for state is used for.
const PENDING_ALWAYS: u64 = 16;

/// One work queue in one partition.
///
/// The partition passes it commands and events, and owes it no other call. A method that changes jobs ends with
/// [`Queue::advance`], or with [`Queue::wake`] if it has only finished some.
pub(super) struct Queue {
    name: QueueName,
    /// The address of the client that has created it since the start. Empty: none.
    maker: String,
    settings: StoredSettings,
    ledger: Ledger,
    look_ahead: LookAhead,
    reads: DeliveryReads,
    dead_letters: DeadLetterMoves,
    limits: PartitionLimits,
    lone_jobs: LoneJobs,
    callers: Callers,
    members: NamedConsumers,
    holds: Holds,
    running: RunningJobs,
    done: DoneJobs,
    flow_jobs: FlowJobs,
    /// Until then an operation may wait for the end of one of its jobs.
    watched_until: Instant,
    timer: Option<Instant>,
    last_turn: u64,
}

impl Queue {
    /// Starts a queue that was just created, or found at the start.
    pub(super) fn start(
        cx: &mut Context,
        topic: &PartitionState,
        full_name: String,
        maker: String,
        driver: Driver,
        (toml, state): (TopicToml, QueueState),
    ) -> Queue {
        let ledger = Ledger::recovered(cx, driver, state);
        let key = ledger.log().key();
        let mut queue = Queue {
            name: QueueName::new(full_name),
            limits: PartitionLimits::new(key, &toml.queue, maker.is_empty()),
            maker,
            settings: StoredSettings::new(key, toml),
            ledger,
            look_ahead: LookAhead::new(key),
            reads: DeliveryReads::new(key),
            dead_letters: DeadLetterMoves::new(key),
            lone_jobs: LoneJobs::default(),
            callers: Callers::new(key),
            members: NamedConsumers::new(cx),
            holds: Holds::default(),
            running: RunningJobs::new(&cx.memory, key),
            done: DoneJobs::new(&cx.memory),
            flow_jobs: FlowJobs::default(),
            watched_until: Instant::ZERO,
            timer: None,
            last_turn: 0,
        };
        queue.reconfigure(cx);
        queue.apply_key_rules(cx, topic);
        queue.advance(cx, topic);
        queue
    }

    /// The folder of its name.
    pub(super) fn name(&self) -> &str {
        self.name.folder()
    }

    /// Its escaped name.
    pub(super) fn full_name(&self) -> &str {
        self.name.escaped()
    }

    pub(super) fn maker(&self) -> &str {
        &self.maker
    }

    #[inline]
    pub(super) fn settings(&self) -> &StoredSettings {
        &self.settings
    }

    pub(super) fn toml(&self) -> &TopicToml {
        self.settings.toml()
    }

    /// When it has delivered last, among the partitions of its topic (`rotation.rs`).
    pub(super) fn last_turn(&mut self) -> &mut u64 {
        &mut self.last_turn
    }

    pub(super) fn log(&self) -> &LogHandle {
        self.ledger.log()
    }

    /// A queue is known by the key of its journal.
    pub(super) fn key(&self) -> LogKey {
        self.log().key()
    }

    pub(super) fn driver(&mut self) -> &mut Driver {
        self.ledger.driver()
    }

    /// All messages below this offset are confirmed, and the confirmations are forced. No flow needs them.
    pub(super) fn confirmed(&self) -> Offset {
        self.spare_flow_jobs(self.ledger.journal().confirmed())
    }

    /// No message from this offset on was ever delivered.
    pub(super) fn next(&self) -> Offset {
        self.leases().next()
    }

    pub(super) fn reserved_by(&self, consumer: &Consumer) -> u64 {
        self.leases().reserved_by(consumer)
    }

    /// Whether a stop has to wait for nothing in the journal.
    pub(super) fn is_settled(&self) -> bool {
        self.ledger.journal().is_settled() && !self.settings.is_storing()
    }

    /// Whether nothing works on it any more.
    pub(super) fn can_close(&self) -> bool {
        let is_reading = !self.reads.is_empty() || self.dead_letters.is_reading() || self.look_ahead.is_reading();
        self.log().can_close() && !is_reading && !self.running.is_reading() && !self.settings.is_storing()
    }

    /// The operations that wait for space in the journal with their replies ready.
    pub(super) fn unrecorded(&self) -> impl Iterator<Item = OperationId> {
        self.ledger.journal().awaited_by()
    }

    #[inline]
    fn leases(&self) -> &LeaseTable {
        self.ledger.leases()
    }

    #[inline]
    fn is_paused(&self, topic: &PartitionState) -> bool {
        topic.is_paused(self.name.folder())
    }

    /// The jobs that count towards `concurrency` and `rate`.
    #[inline]
    fn load(&self) -> Load {
        Load { running: self.leases().at_consumers(), reading: self.reads.messages() }
    }

    // ---- events ----

    pub(super) fn idle(&mut self, cx: &mut Context) {
        self.ledger.driver().idle(cx, self.settings.is_storing(), false);
    }

    /// Continues one of its tasks.
    pub(super) fn resume(&mut self, cx: &mut Context, topic: &mut PartitionState, task: TaskId) {
        if let Some(ended) = self.reads.resume(task) {
            self.delivery_ended(cx, topic, ended);
        } else if let Some(progress) = self.ledger.driver().resume(cx, task) {
            self.progress(cx, topic, progress);
        } else if self.dead_letters.resume(cx, topic, &self.name, &mut self.ledger, task) {
            self.advance(cx, topic);
        } else if self.look_ahead.resume(cx, &mut self.ledger, task) {
            self.looked_ahead(cx, topic);
        } else if self.running.resume(self.ledger.leases(), task) {
            topic.wake(cx, &WakeCondition::Reads(self.key()));
        } else if let Some((configure, result)) = self.settings.resume(task) {
            self.settings_stored(cx, topic, configure, result);
        }
    }

    /// The journal has made progress.
    pub(super) fn progress(&mut self, cx: &mut Context, topic: &mut PartitionState, progress: LogProgress) {
        if cx.has_ended() {
            return;
        }
        if progress.has_rolled {
            self.ledger.rolled(cx, topic);
        }
        if progress.has_free_space {
            self.ledger.flush(cx);
            topic.wake(cx, &WakeCondition::FreeSpace(self.key()));
            if self.look_ahead.journal_has_room(cx, &mut self.ledger) {
                self.looked_ahead(cx, topic);
            }
        }
        self.ledger.write_page(cx);
        if let Some(level) = progress.moved {
            let mark = self.log().mark(level);
            self.ledger.driver().answer_below(cx, level, mark);
        }
        if progress.moved == Some(Level::Durable) {
            cx.notify(Notice::Durable(self.key()));
            // A publish can wait for the cancellation that frees its id.
            topic.wake(cx, &WakeCondition::FreeSpace(self.key()));
            if self.ledger.forced(cx, topic) {
                self.advance(cx, topic);
            }
        }
        self.dead_letters.advance(cx, topic, &self.ledger);
    }

    /// A step of the look-ahead has ended, or has tried again to record what it has found.
    fn looked_ahead(&mut self, cx: &mut Context, topic: &mut PartitionState) {
        self.advance(cx, topic);
        if !self.look_ahead.awaits_journal() {
            topic.wake(cx, &WakeCondition::Reads(self.key()));
        }
    }

    /// The topic has more messages.
    pub(super) fn topic_grew(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.look_ahead.advance(cx, topic, &mut self.ledger, &self.name);
        self.wake(cx, topic);
    }

    /// The start of the topic's log may have moved.
    pub(super) fn start_moved(&mut self, cx: &mut Context, topic: &PartitionState) {
        let first_parked = self.leases().backlog().parked().first().map(Offset);
        if self.leases().offsets().next().into_iter().chain(first_parked).any(|first| first < topic.log.start()) {
            self.advance(cx, topic);
        }
    }

    /// A lease or a delay has ended, a scheduled message may be due, or a damaged message is to be read again.
    pub(super) fn timer_fired(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.timer = None;
        if cx.is_serving() {
            self.ledger.expire(cx, self.settings.deliveries_max(topic));
            self.advance(cx, topic);
        }
    }

    /// A connection was closed: gives back the messages that it had reserved.
    pub(super) fn disconnect(&mut self, cx: &mut Context, topic: &PartitionState, caller: &Caller) {
        if !cx.is_serving() {
            self.ledger.leases_mut().await_return(&Consumer::Connection(caller.connection()));
        }
        // A stop of the broker is no failure of a job.
        let deliveries_max = self.settings.deliveries_max(topic).filter(|_| cx.is_serving());
        let due = cx.now().after_ms(caller.usage().worker.map_or(0, |_| WORKER_EXIT_MS));
        self.ledger.leases_mut().disconnect(caller.connection(), &caller.consumer(), due, deliveries_max);
        // That needs to know the connection's worker.
        self.ledger.record_ended_leases(cx, &self.callers);
        self.callers.remove(caller.connection());
        self.advance(cx, topic);
    }

    /// The queue or its topic is deleted. It finishes the work that it has begun.
    pub(super) fn retire(&mut self, cx: &mut Context, topic: &mut PartitionState) {
        self.log().retire(cx);
        for caller in self.callers.iter() {
            caller.usage().has_lost_queue = true;
        }
        self.report_load(cx, topic);
        self.progress(cx, topic, LogProgress::FREE_SPACE);
    }

    /// The message at this offset is durable in the dead-letter topic.
    pub(super) fn dead_lettered(&mut self, cx: &mut Context, topic: &mut PartitionState, offset: Offset) {
        self.dead_letters.finish(cx, &mut self.ledger, offset);
        self.jobs_ended(cx, &[offset]);
        topic.wake(cx, &WakeCondition::DeadLetter(topic.id()));
        self.advance(cx, topic);
    }

    pub(super) fn force_dead_jobs(&mut self, cx: &mut Context) -> bool {
        self.dead_letters.force_confirmations(cx, &self.ledger)
    }

    pub(super) fn has_unforced_dead_jobs(&self) -> bool {
        self.dead_letters.has_unforced_confirmations(&self.ledger)
    }

    /// Whether a message that was delivered up to this time is on its way to the dead letters.
    pub(super) fn has_dying(&self, until: Instant) -> bool {
        self.leases().has_dying(until)
    }

    /// Does what has become due: records the ends of leases, moves dead letters, looks ahead, wakes consumers, and sets the
    /// timer.
    pub(super) fn advance(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.ledger.record_ended_leases(cx, &self.callers);
        self.running.forget_if_none_pending(self.ledger.leases());
        self.ledger.leases_mut().end_delays_below(topic.log.start(), cx.now());
        self.dead_letters.advance(cx, topic, &self.ledger);
        self.look_ahead.advance(cx, topic, &mut self.ledger, &self.name);
        self.wake(cx, topic);
        let next = [
            self.leases().next_change(cx.now()),
            self.dead_letters.next_retry(),
            self.look_ahead.next_due(cx, self.leases(), self.timer),
            self.look_ahead.next_read_of_damage(cx, topic, self.leases()),
            self.limits.next_token(cx.now()),
            self.leases().backlog().turns().and_then(Turns::next_change),
        ];
        let next = next.into_iter().flatten().min();
        let (at, timer) = (next.filter(|_| cx.is_serving()), Timer::Queue(self.key()));
        cx.timers.reset(&mut self.timer, at, timer);
    }

    // ---- consumers that wait ----

    /// Lets the consumers that wait, here or for a limit in another partition, look for a job.
    fn wake(&mut self, cx: &mut Context, topic: &PartitionState) {
        if self.leases().backlog().rules().reads_keys() {
            self.wake_keys(cx, topic);
        }
        self.report_load(cx, topic);
        if topic.waiters.count(&WakeCondition::Message(self.key())) > 0 {
            cx.notify(Notice::Ready(self.key()));
        }
    }

    /// Lets the keys go on that have waited for the last change, in all partitions.
    fn wake_keys(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.look_ahead.refill(cx, topic, &mut self.ledger, &self.name);
        self.ledger.leases_mut().settle_turns(cx.now());
        let Some(turns) = self.ledger.leases().backlog().turns().filter(|_| cx.is_serving()) else { return };
        for partition in turns.take_partitions_to_wake() {
            cx.timers.set(cx.now(), Timer::Queue(partition));
        }
        if let Some(at) = turns.next_change() {
            cx.timers.advance(&mut self.timer, at, Timer::Queue(self.ledger.log().key()));
        }
    }

    #[inline]
    fn report_load(&mut self, cx: &mut Context, topic: &PartitionState) {
        if self.limits.are_in_use() {
            self.limits.report_load(cx, topic, &self.name, self.load(), self.log().is_deleted());
        }
    }

    /// Takes the operation that has waited longest, if there is a message for it.
    pub(super) fn next_to_wake(&self, cx: &Context, topic: &mut PartitionState) -> Option<OperationId> {
        let cause = WakeCondition::Message(self.key());
        if !self.can_deliver(cx, topic) {
            return None;
        }
        if self.leases().still_running().is_empty() {
            return topic.waiters.pop(&cause);
        }
        let would_get_one = |it: &OperationId| self.can_deliver_to(cx, topic, self.callers.worker_of(it.connection));
        let first = topic.waiters.of(&cause).find(would_get_one)?;
        topic.waiters.remove(&cause, first);
        Some(first)
    }

    pub(super) fn can_deliver(&self, cx: &Context, topic: &PartitionState) -> bool {
        self.can_deliver_to(cx, topic, None)
    }

    fn can_deliver_to(&self, cx: &Context, topic: &PartitionState, worker: Option<u64>) -> bool {
        self.has_job_for(cx, topic, worker) && !self.limits.wait_if_limited(self.load(), cx.now())
    }

    /// Whether this worker could get a job now, apart from `concurrency` and `rate`.
    pub(super) fn has_job_for(&self, cx: &Context, topic: &PartitionState, worker: Option<u64>) -> bool {
        let (limit, start) = (self.look_ahead.unseen_limit(cx, topic, self.leases()), topic.log.start());
        let is_ready = self.leases().has_ready(limit, self.bounds(cx, topic, worker), cx.now());
        // A queue that looks ahead does not pass a gap before a consumer has it.
        let has_gap = limit < start && start < topic.log.stable();
        (is_ready || has_gap) && cx.is_serving() && !self.is_paused(topic) && !self.ledger.awaits_force()
    }

    /// What to wait for, if it is reading messages that may be due.
    pub(super) fn search_for_jobs(&self) -> Option<WakeCondition> {
        self.look_ahead.is_busy().then(|| WakeCondition::Reads(self.key()))
    }

    /// Fails if damaged messages hold back all later ones, and the jobs before them are handed out.
    pub(super) fn check_not_stuck(&self, cx: &Context, topic: &PartitionState) -> Result<(), RequestError> {
        if !self.look_ahead.has_met_damage() || self.has_job_for(cx, topic, None) || self.is_paused(topic) {
            return Ok(());
        }
        self.look_ahead.check_no_damage_blocks(topic, self.leases(), &self.name)
    }

    fn bounds(&self, cx: &Context, topic: &PartitionState, worker: Option<u64>) -> QueueLimits {
        // A checkpoint has all pending messages, and is one frame.
        let mut pending_max = PENDING_CEILING;
        // Without memory for more, consumers get the messages that are pending already. A few new ones are always allowed,
        // so that nobody can stop a queue by filling the memory.
        if cx.memory.is_full(MemoryCategory::State) {
            pending_max = pending_max.min(self.leases().pending().max(PENDING_ALWAYS));
        }
        let (held_max, deliveries_max) = (cx.config.pending_max.into(), self.settings.deliveries_max(topic));
        QueueLimits { held_max, pending_max, deliveries_max, worker }
    }
}
