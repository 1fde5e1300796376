//! The broker's state machine: it receives events and emits effects. This file has the main type [`Broker`] and its
//! loop.
//!
//! Each kind of state has its own type: `clients`, `logs`, `topics`, `queues`, `disk_full`, `tasks`,
//! `timers` and so on. An operation that needs several of them is a method of `Broker`, in another file of this
//! folder. To find the method that runs a request, look into `requests`.

mod capacity;
mod clients;
mod consumers;
mod copies;
mod dead_letters;
mod deletion;
mod disk_full;
mod groups;
mod healing;
mod journal;
mod leases;
mod lifecycle;
mod logs;
mod manage;
mod memory;
pub mod metrics;
mod packing;
mod permissions;
mod publish;
mod queues;
mod reading;
mod replies;
mod requests;
mod retention;
mod scrub;
mod serving;
mod sign_in;
mod snapshot;
mod tasks;
mod timers;
mod topics;
mod waits;

use crate::config::Config;
use crate::copies::SharedCopies;
use crate::effect::{Effect, Effects, FieldValue, Halt, Report};
use crate::event::{Event, Now};
use crate::format::copies_file::Membership;
use crate::history::Recorder;
use crate::io::Io;
use crate::log::sidecar::Indexes;
use crate::memory::{Memory, Use};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use clients::Clients;
use consumers::NamedHolds;
use deletion::Deletions;
use disk_full::DiskFull;
use healing::Healing;
use lifecycle::{Start, Stop};
use logs::Logs;
use memory::Pressure;
use metrics::Metrics;
use packing::Packing;
use permissions::Refusals;
use queues::Queues;
use scrub::Scrub;
use sign_in::SignIns;
use snapshot::Snapshot;
use tasks::Tasks;
use timers::Timers;
use topics::Topics;
use waits::Waits;

/// The broker.
///
/// It is deterministic (P17): the same events at the same times give the same effects, on any machine. Nothing here
/// reads a clock, draws a random number or depends on the order of a hash map.
///
/// # How to drive it
///
/// 1. Call [`Broker::new`], then [`Broker::handle`] with [`Event::Start`]. Recovery begins. When it has ended, the
///    broker reports `READY`.
/// 2. Pass everything that happens to [`Broker::handle`]. Carry out the effects that it emits, in any order that their
///    contract allows (see [`crate::effect`]). Pass the result of each effect back as [`Event::Completed`].
/// 3. Send [`Event::Wake`] at the time that [`Broker::next_wake`] returns, in `monotonic_ns`.
/// 4. Send [`Event::Stop`] for a clean stop; it ends with [`Effect::Stopped`]. [`Effect::Halt`] can come at any time.
///    After either, the broker may still emit replies to clients, but no disk effects.
pub struct Broker {
    config: Rc<Config>,
    io: Io,
    indexes: Indexes,
    memory: Memory,
    pressure: Pressure,
    phase: Phase,
    start: Start,
    stop: Stop,
    halt: Option<Halt>,
    /// A configuration that arrived during the start. It is applied when the start has ended.
    wanted_config: Option<(Config, Vec<&'static str>)>,
    clients: Clients,
    sign_ins: SignIns,
    refusals: Refusals,
    waits: Waits,
    logs: Logs,
    topics: Topics,
    queues: Queues,
    named_holds: NamedHolds,
    deletions: Deletions,
    packing: Packing,
    scrub: Scrub,
    snapshot: Snapshot,
    /// `None`: the broker has only one directory.
    copies: Option<SharedCopies>,
    /// What `copies.toml` said at the start.
    membership: Membership,
    /// `None`: the directory keeps no history.
    recorder: Option<Rc<Recorder>>,
    healing: Healing,
    disk: DiskFull,
    metrics: Metrics,
    tasks: Tasks,
    timers: Timers,
}

/// The phase of the broker's life.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    New,
    Starting,
    Serving,
    /// Accepted requests are finished. New ones are refused.
    Stopping,
    /// Every log is being anchored for the last time.
    Anchoring,
    Stopped,
    Halted,
}

impl Broker {
    /// Creates a broker. It does nothing before [`Event::Start`].
    ///
    /// # Errors
    /// Returns the error of [`Config::validate`].
    pub fn new(config: Config) -> Result<Broker, String> {
        config.validate()?;
        let io = Io::new();
        let memory = Memory::default();
        memory.set_budget(config.memory_bytes);
        io.set_memory(config.memory_bytes);
        Ok(Broker {
            indexes: Indexes::new(config.index_stride_bytes, config.index_bytes, memory.part(Use::Caches)),
            logs: Logs::new(&memory),
            memory,
            pressure: Pressure::default(),
            config: Rc::new(config),
            io,
            phase: Phase::New,
            start: Start::default(),
            stop: Stop::default(),
            halt: None,
            wanted_config: None,
            clients: Clients::default(),
            sign_ins: SignIns::default(),
            refusals: Refusals::default(),
            waits: Waits::default(),
            topics: Topics::default(),
            queues: Queues::default(),
            named_holds: NamedHolds::default(),
            deletions: Deletions::default(),
            packing: Packing::default(),
            scrub: Scrub::default(),
            snapshot: Snapshot::default(),
            copies: None,
            membership: Membership::default(),
            recorder: None,
            healing: Healing::default(),
            disk: DiskFull::default(),
            metrics: Metrics::default(),
            tasks: Tasks::default(),
            timers: Timers::default(),
        })
    }

    /// Handles one event and emits the effects that follow from it.
    pub fn handle(&mut self, now: Now, event: Event, effects: &mut dyn Effects) {
        self.io.set_now(now);
        // While others wait for their turns, the event loop first passes on everything that has arrived. So a small request
        // does not wait until all larger ones that arrived before it have had a turn.
        if self.has_turns() && matches!(event, Event::Received { .. } | Event::Sent { .. }) {
            self.io.end_event();
        }
        match event {
            Event::Start => self.begin(),
            Event::Stop => self.stop(),
            Event::Reconfigure { config, kept_elsewhere } => self.reconfigure(&config, kept_elsewhere),
            Event::Wake => {}
            Event::Completed { id, result } => self.completed(id, result),
            Event::Connected { connection, peer, identity } => self.connected(connection, peer, identity),
            Event::Identified { connection, name } => self.identify(connection, &name),
            Event::Received { connection, bytes } => self.received(connection, bytes),
            Event::InputEnded { connection } => self.clients.input_ended(connection),
            Event::Sent { connection, bytes } => self.clients.sent(connection, bytes, now.monotonic_ns),
            Event::Disconnected { connection } => self.disconnected(connection),
        }
        self.go_on_copying();
        self.fire_timers();
        self.settle();
        self.pass_on(effects);
    }

    /// The time of the next [`Event::Wake`], in `monotonic_ns`. `None` if no timer is set. If the last call of
    /// [`Broker::handle`] has left work, this is the time of that call: pass on first what has happened meanwhile.
    pub fn next_wake(&self) -> Option<u64> {
        let next = || self.timers.next().into_iter().chain(self.io.next_deadline()).min();
        if self.has_turns() { Some(self.now().monotonic_ns) } else { next() }
    }

    /// Whether a client or a task waits for its turn.
    fn has_turns(&self) -> bool {
        self.clients.has_turns() || self.io.has_given_way()
    }

    fn now(&self) -> Now {
        self.io.now()
    }

    /// Runs the work that the event has made possible, until nothing is left or the event has had its share (see
    /// `meter.rs`).
    fn settle(&mut self) {
        // Logs write after the turns, so that one force is enough for what all of them have published.
        while (!self.io.is_event_over() && self.run_turns())
            || self.pump_next()
            || self.begin_next_deletion()
            || self.heal_next()
            || self.keep_to_memory()
            || self.go_on_stopping()
        {}
        self.update_consumed();
        self.grow_ballast();
        if let Some(halt) = self.halt.take() {
            self.io.tell(Effect::Halt(halt));
        }
    }

    fn report(&self, name: &'static str, fields: Vec<(&'static str, FieldValue)>) {
        self.io.tell(Effect::Report(Report { name, fields }));
    }
}
