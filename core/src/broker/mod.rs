//! The broker's state machine: it receives events and emits effects. This file has the main type [`Broker`] and its
//! loop.
//!
//! The broker itself keeps only the catalogue, the life cycle, the budgets and the routing. Connections belong to
//! `session/`, messages and consumers to `partition/`, shared forces to `commit_log/`, and background work to
//! `maintenance/`. None of them calls back: they leave results and notices, which `dispatch.rs` passes on. To find the
//! code that runs a request, begin in `routing.rs`.

mod backpressure;
mod budget;
mod capacity;
mod catalogue;
mod clock;
mod consumer_offsets;
mod dead_letters;
mod dispatch;
mod flows;
mod global;
mod kafka;
mod lifecycle;
mod listing;
pub mod metrics;
mod paired;
mod partitioned;
mod provisioning;
mod reprieves;
mod results;
mod routing;
mod schedules;
mod state_log;
mod superseded;
mod waits;

pub use crate::io::compute::{Computation, Computed};

use crate::addresses::Reached;
use crate::commit_log::CommitLog;
use crate::config::Config;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::coordinator::Coordinator;
use crate::copies::handover::Handover;
use crate::copies::{Choice, ConfiguredPlaces, Location, RelayChannel, Succession};
use crate::effect::{ConnectionId, CopyId, Effect, Effects, FieldValue, IoError, Outcome};
use crate::event::{Event, Now};
use crate::format::compression::Decoders;
use crate::format::layout;
use crate::io::TaskOwner;
use crate::io::directory_forces::DirectoryForces;
use crate::maintenance::Maintenance;
use crate::maintenance::replication::Replication;
use crate::pair::{Decision, LinkTarget, Pair, PairStatus, Primary, Standby, StandbySettings};
use crate::partition::Partitions;
pub use crate::session::InheritedClients;
use crate::session::Sessions;
use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use backpressure::PublishedBytes;
use budget::MemoryPressure;
use catalogue::Catalogue;
use clock::ClockWatch;
use dead_letters::DeadLetters;
use flows::{FlowKeeping, FlowTaskResult, Flows};
use lifecycle::{Lifecycle, NewConfig, RecoveryResult};
use listing::Listing;
use paired::PairOwners;
use provisioning::Provisioning;
use results::{LookupStep, Lookups, ResultIndex, ResultKeeping};
use schedules::{LoadedSchedules, Schedules, Scheduling};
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
    cx: Context,
    sessions: Sessions,
    partitions: Partitions,
    commit_log: CommitLog,
    coordinator: Coordinator,
    maintenance: Maintenance,
    /// `None`: the broker has only one directory.
    replication: Option<Replication>,
    /// `None`: the broker is in no pair.
    pair: Option<Pair>,
    catalogue: Catalogue,
    lifecycle: Lifecycle,
    budget: MemoryPressure,
    clock: ClockWatch,
    waits: Waits,
    published: PublishedBytes,
    dead_letters: DeadLetters,
    schedules: Schedules,
    flows: Flows,
    result_index: ResultIndex,
    result_lookups: Lookups,
    tasks: Tasks<BrokerTaskResult>,
    directory_forces: DirectoryForces,
}

/// The result of one of the broker's own tasks.
enum BrokerTaskResult {
    Start(Box<RecoveryResult>),
    /// A list has let others have their turns.
    Pause(Box<Listing>),
    /// Another attempt to read the provisioned users.
    Provisioned(Box<provisioning::LoadResult>),
    /// Another attempt to read the schedules.
    Schedules(Box<Option<LoadedSchedules>>),
    /// The schedules have let others have their turns.
    ScheduleTurn,
    /// The flows have read something.
    Flows(Box<FlowTaskResult>),
    /// A lookup has read results.
    Lookup(Box<LookupStep>),
}

impl Broker {
    /// Creates a broker. It does nothing before [`Event::Start`].
    ///
    /// # Errors
    /// Returns the error of [`Config::validate`].
    pub fn new(config: Config) -> Result<Broker, String> {
        config.validate()?;
        let cx = Context::new(config);
        let partitions = Partitions::new(&cx);
        Ok(Broker {
            coordinator: Coordinator::new(&cx),
            schedules: Schedules::new(&cx),
            flows: Flows::new(&cx),
            result_index: ResultIndex::new(&cx.memory),
            result_lookups: Lookups::default(),
            cx,
            sessions: Sessions::new(),
            commit_log: CommitLog::new(partitions.storage().clone()),
            maintenance: Maintenance::new(partitions.storage()),
            partitions,
            replication: None,
            pair: None,
            catalogue: Catalogue::new(),
            lifecycle: Lifecycle::default(),
            budget: MemoryPressure::default(),
            clock: ClockWatch::default(),
            waits: Waits::default(),
            published: PublishedBytes::default(),
            dead_letters: DeadLetters::default(),
            tasks: Tasks::new(TaskOwner::Broker),
            directory_forces: DirectoryForces::default(),
        })
    }

    /// Serves from the directory that was chosen, and uses the others as its copies. Call this before the first event.
    pub fn serve_from(&mut self, choice: &Choice) {
        self.cx.io.go_on_from(choice.last);
        self.lifecycle.membership = choice.membership;
        self.lifecycle.handover = Handover::new(choice);
        self.lifecycle.address = choice.name.clone();
        if choice.copies.iter().any(|copy| copy.is_store) {
            self.partitions.storage().awaits_store.set(true);
            self.sessions.has_store = true;
        }
        self.replication = Replication::new(&mut self.cx, choice);
    }

    /// Says where all directories and the store are, by [`CopyId`]. Call this after
    /// [`Broker::serve_from`].
    pub fn locate_copies(&mut self, locations: Vec<Location>) {
        if let Some(replication) = &mut self.replication {
            replication.locate(locations);
        } else if let Some(only) = locations.into_iter().next() {
            self.lifecycle.address = only.address;
        }
    }

    /// Says that the path of a copy no longer leads to the directory that it had. From now on its effects go to the one
    /// that was `found`, or fail for this reason. Call this only after `READY`, and pass an [`Event::Wake`] next.
    pub fn replace_copy(&mut self, copy: CopyId, found: Result<Location, String>) {
        if let Some(replication) = self.replication.as_mut().filter(|_| !self.cx.has_ended()) {
            replication.replace(&mut self.cx, copy, found);
        }
    }

    /// Says why a store refuses to delete its old objects, or with `None` that it deletes them again. Call this only
    /// after `READY`, and pass an [`Event::Wake`] next.
    pub fn set_deletion_refusal(&mut self, store: CopyId, reason: Option<&str>) {
        if let Some(replication) = &mut self.replication {
            replication.set_deletion_refusal(&self.cx, store, reason);
        }
    }

    /// Says that the backend has forced a file of its own accord, to close its descriptor, and that this has failed.
    /// `copy`: only after `READY`, or for a standby. Pass an [`Event::Wake`] next.
    pub fn force_failed(&mut self, copy: Option<CopyId>, path: &str, error: &IoError) {
        match (copy, &mut self.replication) {
            _ if self.cx.has_ended() => {}
            (Some(copy), Some(replication)) => replication.lose(&mut self.cx, copy, &error.to_string()),
            // Its next force fails too, and nothing depends on such a file before that.
            _ if path.ends_with(layout::TMP) || path.ends_with(layout::INDEX_SUFFIX) => {
                self.cx.report("WARN", [("message", FieldValue::Text(error.to_string()))]);
            }
            _ => self.cx.halt("closing an idle file", error),
        }
    }

    /// Makes this the broker with which a process of a pair begins. All its effects are on copies. It stops by itself
    /// when it has a [`Broker::decision`]. Call this before the first event.
    pub fn stand_by(
        &mut self,
        configured: ConfiguredPlaces,
        succession: Succession,
        takeover_after_ms: u64,
        requires_data: bool,
    ) {
        let settings = StandbySettings { configured, takeover_after_ms, requires_data };
        self.pair = Some(Pair::Standby(Box::new(Standby::new(settings, succession))));
    }

    /// Makes this the primary of a pair. Call this after [`Broker::serve_from`].
    pub fn serve_in_pair(&mut self, choice: &Choice, succession: &Succession) {
        let (storage, is_same_as_store) = (self.partitions.storage(), succession.known().is_same_as_store);
        self.cx.is_primary = true;
        storage.starts_as_store.set(is_same_as_store);
        self.replication.as_mut().expect("a pair has a store").join_pair(is_same_as_store);
        let home = Some(CopyId(0)).filter(|home| *home != choice.first);
        let primary = Primary::new(choice.membership.set, home, succession);
        self.pair = Some(Pair::Primary(Box::new(primary)));
    }

    /// With whom the backend is to keep a link, and the message for it if there is a new one. Ask after events.
    pub fn link(&mut self) -> (Option<&LinkTarget>, Option<Vec<u8>>) {
        let Some(link) = self.pair.as_mut().map(Pair::link) else { return (None, None) };
        (link.target.as_ref(), link.outbox.take())
    }

    /// Lets the backend take what it is to do with the connection for direct replication. Ask after events.
    pub fn take_relay_output(&mut self) -> RelayChannel {
        match (&mut self.pair, &self.replication) {
            (Some(Pair::Standby(standby)), _) => standby.relay_channel().take(),
            (Some(Pair::Primary(_)), Some(replication)) => replication.take_relay_output(),
            _ => RelayChannel::default(),
        }
    }

    /// Whether the file of users or Kafka's tools have a user of this name.
    pub fn has_user(&self, name: &str) -> bool {
        let Context { config, provisioned, .. } = &self.cx;
        config
            .users
            .as_ref()
            .is_some_and(|users| users.get(name).is_some() || provisioned.registry().user(name).is_some())
    }

    /// Whether it was started without the object store that its directory has had, and that is not given up. Another
    /// machine may have taken over from that store, so this one must not draw clients.
    pub fn lacks_store(&self) -> bool {
        self.cx.lacks_store
    }

    /// Notes when a monitor has last read the metrics, in seconds since 1970. Only the metrics show it.
    pub fn record_scrape(&mut self, seconds: u64) {
        self.cx.statistics.last_scrape_seconds = seconds;
    }

    /// If it was started without its pair: the link addresses of the other machine. The backend tries them again and
    /// again, and says what it finds with [`LinkEvent::Probed`](crate::event::LinkEvent::Probed).
    pub fn former_partner(&self) -> &[String] {
        &self.cx.former_partner.link_addresses
    }

    /// `None`: the broker is in no pair.
    pub fn pair_status(&self) -> Option<PairStatus> {
        let status = self.pair.as_ref()?.status(&self.cx);
        let own_promise = self.replication.as_ref().map(|replication| replication.promise(&self.cx));
        Some(PairStatus { promise: own_promise.or(status.promise), ..status })
    }

    /// For how long a standby has seen no write of the primary. `None`: it has no store from which to take over.
    pub fn silent_ms(&self) -> Option<u64> {
        if let Some(Pair::Standby(standby)) = &self.pair { standby.silent_ms() } else { None }
    }

    /// Orders a standby to take over. Returns false if this is none. Pass an [`Event::Wake`] next.
    pub fn order_takeover(&mut self) -> bool {
        let Some(Pair::Standby(standby)) = &mut self.pair else { return false };
        standby.order();
        true
    }

    /// Why a standby has stopped. `None`: it was told to.
    pub fn decision(&self) -> Option<&Decision> {
        if let Some(Pair::Standby(standby)) = &self.pair { standby.decision() } else { None }
    }

    /// The clients of a standby that has ended with a decision.
    pub fn bequeath_clients(&mut self) -> InheritedClients {
        self.sessions.take_for_successor(&self.cx)
    }

    /// Goes on with the clients of the standby before it. Call this before the first event.
    pub fn inherit_clients(&mut self, clients: InheritedClients) {
        self.lifecycle.inherited = Some(clients);
    }

    /// Whether the process is to begin anew, as a standby, when this broker has ended.
    pub fn returns_as_standby(&self) -> bool {
        matches!(&self.pair, Some(Pair::Primary(primary)) if primary.is_switching() || self.cx.is_fenced())
    }

    /// Unpacks compressed batches with these decoders, which only changes how long that takes.
    pub fn use_decoders(&mut self, decoders: Decoders) {
        self.cx.io.set_decoders(decoders);
    }

    /// From now on [`Broker::take_computation`] returns work on at least so many bytes. With `None`, as at first, the
    /// broker does all work itself. That changes only how long others wait.
    pub fn hand_off_computations(&mut self, input_bytes_min: Option<u32>) {
        self.cx.io.hand_off_computations(input_bytes_min);
    }

    /// The next work for another thread. Its result must come back to [`Broker::computed`], in any order.
    pub fn take_computation(&mut self) -> Option<Computation> {
        self.cx.io.take_computation()
    }

    /// Takes the result of a computation. [`Broker::next_wake`] is due then.
    pub fn computed(&mut self, result: Computed) {
        if let Some(connection) = self.cx.io.computed(result) {
            self.sessions.computed(connection);
        }
    }

    /// Handles one event and emits the effects that follow from it.
    pub fn handle(&mut self, now: Now, event: Event, effects: &mut dyn Effects) {
        if self.may_concern_proxy(&event) {
            return self.handle_with_proxy(now, event, effects);
        }
        self.handle_one(now, event, effects);
    }

    fn handle_one(&mut self, now: Now, event: Event, effects: &mut dyn Effects) {
        self.cx.io.set_now(now);
        if self.clock.look(&self.cx) && self.cx.is_serving() {
            self.partitions.all_mut().for_each(|partition| partition.clock_set_back(&mut self.cx));
            self.dispatch();
        }
        self.apply(event);
        self.dispatch();
        if self.replication.is_some() || self.cx.io.next_deadline().is_some() {
            self.replicate();
        }
        while let Some(timer) = self.cx.timers.take_due(self.cx.now()) {
            self.timer_fired(timer);
            self.dispatch();
        }
        self.settle();
        let mut backend = self.directory_forces.watch(effects);
        match &mut self.replication {
            Some(replication) => replication.drain(&mut self.cx, &mut backend),
            None => self.cx.io.drain(&mut backend),
        }
    }

    /// The time of the next [`Event::Wake`], in `monotonic_ns`. `None` if no timer is set. If the last call of
    /// [`Broker::handle`] has left work, this is the time of that call: pass on first what has happened meanwhile.
    pub fn next_wake(&self) -> Option<u64> {
        let next = || self.cx.timers.next().map(|at| at.0).into_iter().chain(self.cx.io.next_deadline()).min();
        let permits = self.cx.memory.permits();
        if self.has_turns() {
            Some(self.cx.now().0)
        } else if permits.have_waiters() {
            permits.deadline().map(|at| at.0).into_iter().chain(next()).min()
        } else {
            next()
        }
    }

    /// How many bytes of `--memory` are in use (P13).
    pub fn memory_bytes(&self) -> u64 {
        self.cx.memory.used()
    }

    /// Counts what a gateway in this process uses of `--memory`. The next event goes by it.
    #[inline]
    pub fn set_gateway_bytes(&mut self, bytes: u64) {
        self.cx.memory.set_gateway_bytes(bytes);
    }

    /// How many connections it has closed, or not admitted, for a limit (P13).
    pub fn clients_turned_away(&self) -> u64 {
        self.cx.statistics.evicted_clients + self.sessions.turned_away()
    }

    /// The configuration that is in effect.
    pub fn config(&self) -> &Config {
        &self.cx.config
    }

    /// Passes an event to the owner that it concerns.
    #[inline]
    fn apply(&mut self, event: Event) {
        // While others wait for their turns, the event loop first passes on everything that has arrived. So a small
        // request does not wait until all larger ones that arrived before it have had a turn.
        if self.has_turns() && matches!(event, Event::Received { .. } | Event::Sent { .. }) {
            self.cx.io.end_event();
        }
        let Broker { cx, sessions, .. } = self;
        match event {
            Event::Start => self.start(),
            Event::Stop => self.stop(),
            Event::Reconfigure { config, changed_elsewhere, kept_elsewhere } => {
                self.reconfigure(NewConfig { config: *config, changed_elsewhere, kept_elsewhere });
            }
            Event::Wake => {}
            Event::Completed { id, result } => self.completed(id, result),
            Event::Link(event) => {
                self.paired().link_event(event);
                self.go_by_agreement();
            }
            Event::Relay(event) => self.paired().relay_event(event),
            Event::Connected { connection, peer, identity } => sessions.connected(cx, connection, peer, identity),
            Event::Reached { connection, address, listener } => {
                sessions.reached(connection, Reached { address, listener });
            }
            Event::Identified { connection, name } => sessions.identified(cx, connection, &name),
            Event::Received { connection, bytes } => sessions.received(cx, connection, bytes),
            Event::InputEnded { connection } => self.input_ended(connection),
            Event::Sent { connection, bytes } => sessions.sent(cx, connection, bytes),
            Event::Disconnected { connection } => self.disconnected(connection),
        }
    }

    fn paired(&mut self) -> PairOwners<'_> {
        let Broker { cx, pair, replication, sessions, partitions, coordinator, .. } = self;
        PairOwners { cx, pair, replication, sessions, partitions, coordinator }
    }

    fn provisioning(&mut self) -> Provisioning<'_> {
        let Broker { cx, partitions, catalogue, maintenance, coordinator, sessions, pair, tasks, .. } = self;
        Provisioning { cx, partitions, catalogue, maintenance, coordinator, sessions, pair, tasks }
    }

    fn scheduling(&mut self) -> Scheduling<'_> {
        let Broker { cx, schedules, partitions, commit_log, catalogue, maintenance, tasks, .. } = self;
        Scheduling { cx, schedules, partitions, commit_log, catalogue, maintenance, tasks }
    }

    fn flows(&mut self) -> FlowKeeping<'_> {
        let Broker { cx, flows, partitions, commit_log, catalogue, maintenance, tasks, .. } = self;
        FlowKeeping { cx, flows, partitions, commit_log, catalogue, maintenance, tasks }
    }

    fn results(&mut self) -> ResultKeeping<'_> {
        let Broker {
            cx, result_index: index, result_lookups: lookups, partitions, commit_log, catalogue, tasks, ..
        } = self;
        ResultKeeping { cx, index, lookups, partitions, commit_log, catalogue, tasks }
    }

    /// Whether a client or a task waits for its turn.
    fn has_turns(&self) -> bool {
        self.sessions.has_turns() || self.cx.io.has_given_way()
    }

    fn disconnected(&mut self, connection: ConnectionId) {
        let caller = self.sessions.caller(connection).cloned();
        let waiting = caller.as_ref().map(|caller| caller.waiting()).unwrap_or_default();
        self.sessions.disconnected(&mut self.cx, connection);
        let Some(caller) = caller else { return };
        waiting.into_iter().for_each(|operation| drop(self.unpark(operation)));
        self.published.disconnected(connection);
        self.partitions.disconnect(&mut self.cx, &caller);
        self.coordinator.disconnected(&mut self.cx, &mut self.partitions, &caller);
        self.maintenance.disconnected(&mut self.cx, connection);
        paired::primary(&mut self.pair).into_iter().for_each(|primary| primary.disconnected(connection));
    }

    /// Does what has become possible for the copies. Any event can have changed that.
    fn replicate(&mut self) {
        while let Some(task) = self.cx.io.time_out() {
            self.resume(task);
            self.dispatch();
        }
        let Broker { cx, partitions, maintenance, replication: Some(replication), .. } = self else { return };
        if !cx.has_ended() {
            replication.advance(cx, partitions);
            maintenance.copies_changed(cx, partitions);
        }
        // A copy that healing has just found to be lost must not count.
        self.dispatch();
        if let Some(replication) = self.replication.as_mut().filter(|_| !self.cx.has_ended()) {
            replication.acknowledge(&mut self.cx, &mut self.partitions);
            self.dispatch();
        }
    }

    /// Runs the work that the event has made possible, until nothing is left or the event has had its share (see
    /// `budget/meter.rs`).
    fn settle(&mut self) {
        // Logs write after the turns, so that one force is enough for what all of them have published.
        while (!self.cx.io.is_event_over() && self.run_turns())
            || self.pump_next()
            || self.commit_log.advance(&mut self.cx, &mut self.partitions)
            || self.catalogue.advance(&mut self.cx, &mut self.partitions)
            || (!self.maintenance.needs_files() && self.catalogue.remove_next(&mut self.cx, &mut self.partitions))
            || self.maintenance.begin_next(&mut self.cx, &self.partitions)
            || self.budget.enforce(&mut self.cx, &mut self.sessions, &self.partitions)
            || self.continue_stop()
        {
            self.dispatch();
        }
        while let Some(id) = self.cx.next_to_recount() {
            self.in_partition(id, |partition, cx| partition.recount(cx));
        }
        self.maintenance.grow_ballast(&mut self.cx);
        self.dispatch();
        if let Some(halt) = self.cx.take_halt() {
            self.cx.io.tell(Effect::Halt(halt));
        }
    }

    /// Gives a turn to the next sessions and to the next task that has given way. Returns false if nobody waits for one.
    fn run_turns(&mut self) -> bool {
        let sessions = self.sessions.next_turns();
        sessions.into_iter().flatten().for_each(|connection| self.serve(connection));
        let task = self.cx.io.next_to_continue();
        if let Some(id) = task {
            self.cx.io.begin_turn();
            self.completed(id, Ok(Outcome::Done));
        }
        task.is_some() || sessions != [None, None]
    }

    /// Runs the operations of a session, as far as flow control and its turn allow.
    fn serve(&mut self, connection: ConnectionId) {
        let Some(mut turn) = self.sessions.begin_turn(&self.cx, connection) else { return };
        while let Some(op) = self.sessions.next_operation(&mut self.cx, &mut turn) {
            self.run(&op, turn.request());
            self.dispatch();
        }
    }

    /// Lets the next log emit its effects. Returns false if none has any.
    fn pump_next(&mut self) -> bool {
        let Some(key) = self.cx.next_to_pump() else { return false };
        self.partitions.pump(&mut self.cx, key);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::Identity;
    use crate::effect::{EffectId, ReplyPart};

    use crate::testing::Files;
    use alloc::collections::VecDeque;

    const NOW: Now = Now { monotonic_ns: 1, wall_ms: 1 };
    const CLIENT: ConnectionId = ConnectionId(1);

    /// A started broker with one client. Its backend implements only [`Effects::emit`].
    struct Rig {
        broker: Broker,
        files: Files,
    }

    impl Rig {
        fn start(config: Config, files: Files) -> Rig {
            let mut rig = Rig { broker: Broker::new(config).expect("a valid configuration"), files };
            rig.handle(Event::Start);
            rig.handle(Event::Connected { connection: CLIENT, peer: "test:1".into(), identity: Identity::Unknown });
            rig
        }

        /// Runs until the broker is quiet, and returns what the client got.
        fn handle(&mut self, event: Event) -> String {
            let (mut events, mut replies) = (VecDeque::from([event]), String::new());
            while let Some(event) = events.pop_front() {
                let mut effects: Vec<(EffectId, Effect)> = Vec::new();
                self.broker.handle(NOW, event, &mut effects);
                for (id, effect) in effects {
                    if let Some(result) = self.files.carry_out(&effect) {
                        events.push_back(Event::Completed { id, result });
                    } else if let Effect::Reply { part: ReplyPart::Bytes(bytes), .. } = effect {
                        replies.push_str(str::from_utf8(&bytes).expect("text"));
                    }
                }
                if events.is_empty() && self.broker.next_wake().is_some_and(|at| at <= NOW.monotonic_ns) {
                    events.push_back(Event::Wake);
                }
            }
            replies
        }

        fn ask(&mut self, request: &'static str) -> String {
            self.handle(Event::Received { connection: CLIENT, bytes: request.into() })
        }
    }

    #[test]
    fn an_added_setting_of_a_topic_is_taken_stored_and_listed() {
        let mut rig = Rig::start(Config::default(), Files::default());
        assert!(rig.ask("SETTINGS\n").contains("SETTING test-ms 7 default\n"));
        assert_eq!(rig.ask("CREATE @t test-ms=5\n"), "CREATED t\n");
        rig.handle(Event::Stop);
        let mut rig = Rig::start(Config::default(), rig.files);
        assert!(rig.ask("SETTINGS @t\n").contains("SETTING test-ms 5 topic\n"));
    }

    #[test]
    fn an_added_setting_of_a_queue_is_taken_stored_and_listed() {
        let mut rig = Rig::start(Config::default(), Files::default());
        rig.ask("OPEN jobs start test-ms=5\n");
        rig.handle(Event::Stop);
        let mut rig = Rig::start(Config::default(), rig.files);
        assert!(rig.ask("CONFIGURE jobs\n").ends_with(" test-ms=5\n"));
        assert!(rig.ask("CONFIGURE jobs test-ms=default\n").ends_with(" expire-ms=0\n"), "a default is not listed");
    }

    #[test]
    fn a_client_gets_the_code_that_stands_for_an_added_one() {
        use crate::api::OperationId;
        use crate::error::{ErrorKind, RequestError};
        let mut rig = Rig::start(Config::default(), Files::default());
        assert_eq!(rig.ask("FETCH group 1 1000\n"), "");
        let error = RequestError::new(ErrorKind::DelayTooLong, "a sentence");
        rig.broker.cx.outbox.refuse(OperationId { connection: CLIENT, request: 0 }, error);
        assert_eq!(rig.handle(Event::Wake), "ERR BAD_REQUEST a sentence\n");
    }

    #[test]
    fn p19_a_fenced_broker_names_that_cause() {
        use crate::effect::{Halt, HaltKind};
        let mut rig = Rig::start(Config::default(), Files::default());
        assert_eq!(rig.ask("ENABLE causes\nFETCH group 1 1000\n"), "ENABLED causes\n");
        rig.broker.cx.halt_with(Halt { kind: HaltKind::Superseded, reason: "a takeover".into() });
        for reply in [rig.handle(Event::Wake), rig.ask("PING\n"), rig.ask("FAILED * 0 1\n")] {
            assert!(reply.starts_with("ERR HALTED;cause=fenced fenced: "), "{reply}");
        }
    }
}
