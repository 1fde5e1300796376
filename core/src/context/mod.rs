//! What every owner of state gets as an argument: the boundary, the settings, the budgets, and the places where it
//! leaves results, timers and notices.
//!
//! Architecture invariant: nothing here knows a session, a partition, the storage or the broker.

pub(crate) mod former_partner;
pub(crate) mod key_limiter;
pub(crate) mod leader_lease;
pub(crate) mod limiters;
pub(crate) mod limits;
pub(crate) mod notice;
pub(crate) mod statistics;
pub(crate) mod tasks;
pub(crate) mod timers;
pub(crate) mod token_bucket;

use crate::access::Right;
use crate::acl::ProvisionedUsers;
use crate::api::Level;
use crate::budget::account::InUse;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::config::Config;
use crate::context::former_partner::FormerPartner;
use crate::context::leader_lease::LeaderLease;
use crate::context::limiters::Limiters;
use crate::context::limits::{Limit, LimitRefusals};
use crate::context::notice::Notice;
use crate::context::statistics::Statistics;
use crate::context::timers::Timers;
use crate::effect::{FieldValue, Halt, HaltKind, IoError, Report};
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::names;
use crate::io::{Io, LogKey, PartitionId, StartProgress, StorageError};
use crate::operation::{Operation, Outbox, ReplyAt};
use crate::ordered::OrderedSet;
use crate::units::Instant;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// The phase of the broker's life.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Phase {
    New,
    /// It is the standby of a pair, and has no topics. Only [`Phase::Stopped`] follows.
    StandingBy,
    Starting,
    Serving,
    /// Accepted requests are finished. New ones are refused.
    Stopping,
    /// Every log is being anchored for the last time.
    Anchoring,
    Stopped,
    Halted,
}

/// The I/O boundary, settings, budgets, outbox and timers that all owners of state share.
pub(crate) struct Context {
    pub(crate) io: Io,
    pub(crate) config: Rc<Config>,
    pub(crate) provisioned: ProvisionedUsers,
    pub(crate) memory: Memory,
    /// Whether a message can reach the level `REPLICATED`.
    pub(crate) has_copies: bool,
    /// See [`Broker::lacks_store`](crate::broker::Broker::lacks_store).
    pub(crate) lacks_store: bool,
    pub(crate) former_partner: FormerPartner,
    pub(crate) leader_lease: LeaderLease,
    /// It is a standby, and its primary has other users.
    pub(crate) may_lack_users: bool,
    /// It is the primary of a pair.
    pub(crate) is_primary: bool,
    /// It has too few copies, and the operator has let it go on. Only requests that name `REPLICATED` wait for them.
    pub(crate) is_alone: bool,
    /// The largest message that any topic takes. Connections read no larger one.
    pub(crate) message_bytes_max: u32,
    /// A stop waits for scripts, at most until then. New requests wait too, and are refused when it begins.
    pub(crate) draining_until: Option<Instant>,
    pub(crate) statistics: Statistics,
    pub(crate) limits: LimitRefusals,
    pub(crate) limiters: Limiters,
    pub(crate) timers: Timers,
    pub(crate) outbox: Outbox,
    /// The notices of the owner that runs now, in order.
    new_notices: Vec<Notice>,
    /// Earlier ones. The next one is last.
    notices: Vec<Notice>,
    /// Logs that may have effects to emit.
    to_pump: OrderedSet<LogKey>,
    /// Partitions whose groups or work queues may have changed.
    to_recount: OrderedSet<PartitionId>,
    phase: Phase,
    phase_began: Instant,
    /// Why the broker has halted, until the backend is told.
    halt: Option<Halt>,
    is_fenced: bool,
    last_task: u64,
    tasks: InUse,
    next_log: u64,
}

impl Context {
    pub(crate) fn new(config: Config) -> Context {
        let (io, memory) = (Io::new(), Memory::default());
        memory.set_budget(config.memory_bytes);
        io.set_memory(config.memory_bytes);
        io.count_buffers_in(memory.account(MemoryCategory::Caches));
        Context {
            io,
            message_bytes_max: config.payload_bytes_max,
            config: Rc::new(config),
            provisioned: ProvisionedUsers::new(&memory),
            memory,
            has_copies: false,
            lacks_store: false,
            former_partner: FormerPartner::default(),
            leader_lease: LeaderLease::default(),
            may_lack_users: false,
            is_primary: false,
            is_alone: false,
            draining_until: None,
            statistics: Statistics::default(),
            limits: LimitRefusals::default(),
            limiters: Limiters::default(),
            timers: Timers::default(),
            outbox: Outbox::default(),
            new_notices: Vec::new(),
            notices: Vec::new(),
            to_pump: OrderedSet::new(),
            to_recount: OrderedSet::new(),
            phase: Phase::New,
            phase_began: Instant(0),
            halt: None,
            is_fenced: false,
            last_task: 0,
            tasks: InUse::default(),
            next_log: 0,
        }
    }

    pub(crate) fn now(&self) -> Instant {
        Instant(self.io.now().monotonic_ns)
    }

    /// Prints a line for the operator.
    pub(crate) fn report(&self, name: &'static str, fields: impl Into<Vec<(&'static str, FieldValue)>>) {
        self.io.report(Report { name, fields: fields.into() });
    }

    /// The error for a topic or a group beyond its quota. The operator is told too.
    pub(crate) fn over_quota(&self, limit: Limit, message: String) -> RequestError {
        self.limits.refused(&self.io, limit, &names::unescape_in_error_message(&message));
        RequestError::new(Code::BadRequest, message)
    }

    // ---- notices, and work for later in this event ----

    /// After a halt nothing may happen any more (P10), so the notice is dropped.
    pub(crate) fn notify(&mut self, notice: Notice) {
        if self.phase != Phase::Halted {
            self.new_notices.push(notice);
        }
    }

    #[inline]
    pub(crate) fn has_notices(&self) -> bool {
        !self.new_notices.is_empty() || !self.notices.is_empty()
    }

    /// The next notice, depth first: all that follows from one is handled before the next. So a consumer that is woken has
    /// its messages before the next one is woken, as with nested calls, but the stack does not grow (P13).
    #[inline]
    pub(crate) fn next_notice(&mut self) -> Option<Notice> {
        while let Some(notice) = self.new_notices.pop() {
            self.notices.push(notice);
        }
        self.notices.pop()
    }

    /// Whether anything was left for later in this event.
    pub(crate) fn has_work(&self) -> bool {
        self.has_notices() || !self.outbox.is_empty() || !self.to_pump.is_empty()
    }

    #[inline]
    pub(crate) fn pump_soon(&mut self, log: LogKey) {
        // Publishes come in rows for one log, and this check is cheaper than the insertion.
        if self.to_pump.last() != Some(&log) {
            self.to_pump.insert(log);
        }
    }

    pub(crate) fn next_to_pump(&mut self) -> Option<LogKey> {
        self.to_pump.pop_first()
    }

    pub(crate) fn recount_soon(&mut self, partition: PartitionId) {
        self.to_recount.insert(partition);
    }

    /// Whether this partition was to be recounted. The caller does that now.
    pub(crate) fn take_recount(&mut self, partition: PartitionId) -> bool {
        self.to_recount.remove(&partition)
    }

    pub(crate) fn next_to_recount(&mut self) -> Option<PartitionId> {
        self.to_recount.pop_first()
    }

    // ---- numbers ----

    /// The number of a new task, and what it keeps until it has ended.
    pub(crate) fn count_task(&mut self) -> (u64, InUse) {
        self.last_task += 1;
        (self.last_task, self.tasks.clone())
    }

    /// Whether any owner has a task.
    pub(crate) fn has_tasks(&self) -> bool {
        self.tasks.is_shared()
    }

    /// The key for a new log of this partition. `None`: for the first log of a new partition.
    pub(crate) fn new_log_key(&mut self, partition: Option<PartitionId>) -> LogKey {
        let number = self.next_log;
        self.next_log += 1;
        LogKey { number, partition: partition.unwrap_or(PartitionId(number)) }
    }

    /// The largest reply with messages that a client can get now. Until the reply is there, this counts as used: otherwise
    /// a thousand clients that ask at the same moment would all get the last free memory.
    pub(crate) fn reply_bytes_max(&self) -> u64 {
        /// A reply for which there is nearly no memory has one message, or a few small ones.
        const REPLY_BYTES_MIN: u64 = 1 << 10;
        let left = self.memory.left(MemoryCategory::Clients) / 8;
        // The last quarter is given out in small parts, so that thousands of reads at once don't use it up.
        let left = if left < self.memory.limit(MemoryCategory::Clients) / 32 { left / 256 } else { left };
        self.config.fetch_bytes_max.min(left.min(self.memory.reply_bytes_max()).max(REPLY_BYTES_MIN))
    }

    /// Whether a client has a right for the topic with this escaped name. Without users everybody has.
    pub(crate) fn allows(&self, op: &Operation, right: Right, topic: &str) -> bool {
        self.config.users.is_none() || op.has_right(right, topic)
    }

    /// The name of Kafka's group is not escaped.
    pub(crate) fn may_see_group(&self, op: &Operation, group: &str) -> bool {
        self.config.users.is_none() || op.may_see_group(group)
    }

    /// The transactional id is not escaped.
    pub(crate) fn may_see_transactions(&self, op: &Operation, id: &str) -> bool {
        self.config.users.is_none() || op.may_see_transactions(id)
    }

    // ---- levels ----

    /// Fails if a request asks for a level that can't be reached without copies.
    #[inline]
    pub(crate) fn can_reach(&self, level: Level) -> Result<(), RequestError> {
        if !level.definition().needs_copies || self.has_copies { Ok(()) } else { Err(no_copies(level)) }
    }

    /// Whether every durable reply waits for replication, as it does in a pair.
    #[inline]
    pub(crate) fn replicates_durable(&self) -> bool {
        self.is_primary && !self.is_alone
    }

    /// Whether the replies to [changes](crate::api::change) wait for replication.
    #[inline]
    pub(crate) fn holds_changes(&self) -> bool {
        self.replicates_durable() || self.default_level() == Level::Replicated
    }

    /// Whether Kafka's `acks=all` and commits wait for the copies.
    pub(crate) fn awaits_copies(&self) -> bool {
        self.has_copies && !self.is_alone
    }

    /// The level of a request that names none.
    #[inline]
    pub(crate) fn default_level(&self) -> Level {
        if self.awaits_copies() && self.config.defaults_to_safest { Level::Replicated } else { Level::Durable }
    }

    /// The level for which a request waits that has asked for this one.
    #[inline]
    pub(crate) fn awaited_level(&self, requested: Level) -> Level {
        if self.replicates_durable() && requested == Level::Durable { Level::Replicated } else { requested }
    }

    /// Whether the reply to a request that is always forced also waits for the copies. `None`: it names no level.
    pub(crate) fn awaits_replication(&self, requested: Option<Level>) -> bool {
        self.replicates_durable() || requested.unwrap_or(self.default_level()) == Level::Replicated
    }

    /// Answers an operation whose result is durable, as soon as it has the level that the request has asked for.
    pub(crate) fn answer_at(&mut self, requested: Option<Level>, reply: ReplyAt) {
        let reply = reply.naming(requested.map(|level| level.max(Level::Durable)));
        if self.awaits_replication(requested) {
            self.notify(Notice::Replicate(reply));
        } else {
            reply.answer(&mut self.outbox);
        }
    }

    /// Whether the other machine of a pair may have taken over without this broker knowing. The operator can vouch
    /// that it has not, with `pair alone` or `copy forget`.
    #[inline]
    pub(crate) fn may_be_superseded(&self) -> bool {
        self.former_partner.exists() || (self.replicates_durable() && self.leader_lease.has_expired(self.now()))
    }

    // ---- the life cycle ----

    pub(crate) fn phase(&self) -> Phase {
        self.phase
    }

    /// Only `broker/lifecycle.rs` calls this. A halt can come from anywhere: see [`Context::halt`].
    pub(crate) fn enter(&mut self, phase: Phase) {
        assert!(self.phase < phase && phase != Phase::Halted, "{phase:?} does not follow {:?}", self.phase);
        (self.phase, self.phase_began) = (phase, self.now());
    }

    /// `None`: it does not serve.
    pub(crate) fn serving_since(&self) -> Option<Instant> {
        self.is_serving().then_some(self.phase_began)
    }

    /// Whether the broker takes requests.
    pub(crate) fn is_serving(&self) -> bool {
        self.phase == Phase::Serving
    }

    /// Whether the broker has stopped or halted. It ignores the results of effects then (P10).
    pub(crate) fn has_ended(&self) -> bool {
        self.phase >= Phase::Stopped
    }

    /// Halts the broker after an I/O failure. Nothing is acknowledged any more (P10). All topics stop, because they
    /// share the device.
    pub(crate) fn halt(&mut self, during: &str, error: &IoError) {
        self.halt_with(Halt { kind: HaltKind::IoFailure, reason: format!("{during}: {error}") });
    }

    /// For a step that may be left out on a full disk.
    pub(crate) fn halt_if_failed(&mut self, during: &str, result: Result<(), StorageError>) {
        if let Err(StorageError::Halt(error)) = result {
            self.halt(during, &error);
        }
    }

    pub(crate) fn halt_with(&mut self, halt: Halt) {
        if self.has_ended() {
            return;
        }
        self.phase = Phase::Halted;
        let reason = || [("reason", FieldValue::Text(halt.reason.clone()))];
        match halt.kind {
            HaltKind::IoFailure | HaltKind::Superseded => self.report("HALTED", reason()),
            HaltKind::Directory => self.report("REFUSE_START", reason()),
            // The start has reported the damage of each topic.
            HaltKind::Corrupt => {}
        }
        self.is_fenced = halt.kind == HaltKind::Superseded;
        self.halt = Some(halt);
        self.timers.clear();
        self.to_pump.clear();
        self.new_notices.clear();
        self.notices = Vec::from([Notice::Halted]);
    }

    /// Whether it has halted because another broker takes over.
    pub(crate) fn is_fenced(&self) -> bool {
        self.is_fenced
    }

    /// The halt of which the backend was not told yet.
    pub(crate) fn take_halt(&mut self) -> Option<Halt> {
        self.halt.take()
    }

    /// The error for a request that arrives while the broker starts or stops, or after it has halted.
    pub(crate) fn not_serving_error(&self) -> RequestError {
        match self.phase {
            // P19. A client that knows no better sees any halt, and so does not take the request for refused. Released
            // clients look for the first word of the sentence.
            Phase::Halted if self.is_fenced => RequestError::new(
                ErrorKind::Fenced,
                "fenced: another broker has taken over, so connect to that one; what was not answered REPLICATED may or may not be there",
            ),
            Phase::Halted => RequestError::new(
                Code::Halted,
                "the broker has halted on an I/O failure; what was not answered before may or may not be stored",
            ),
            Phase::StandingBy => RequestError::new(
                Code::Starting,
                "this is a standby; nothing of this request was done; ask the primary",
            ),
            Phase::Starting => {
                let StartProgress { topics, topics_read, bytes_read } = self.io.progress();
                let message = format!(
                    "the broker is starting: {topics_read} of {topics} topics and {} MiB are read; nothing of this request was done; try again",
                    bytes_read >> 20
                );
                RequestError::new(Code::Starting, message)
            }
            _ => RequestError::new(
                Code::Stopping,
                "the broker is stopping; nothing of this request was done; try again after its restart",
            ),
        }
    }
}

fn no_copies(level: Level) -> RequestError {
    let message = format!(
        "this broker has no copies of its data, so nothing can reach the level {}; start it with --copy and a directory on another disk, \
         or ask for DURABLE",
        level.as_str()
    );
    RequestError::new(ErrorKind::NoCopiesConfigured, message)
}
