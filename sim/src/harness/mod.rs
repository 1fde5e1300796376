//! A harness for scenario tests: it runs a broker on a disk that never fails by itself, with clients and a clock.
//!
//! [`NaiveDisk`] executes each effect at once and correctly. It knows no power loss, and a kill of the process loses only effects
//! that were not executed. [`Harness`] owns a broker, such a disk, a clock and the clients. It delivers completions in order:
//!
//! ```
//! use plimsoll_core::config::Config;
//! use plimsoll_core::effect::{Effect, IoErrorKind};
//! use plimsoll_sim::harness::Harness;
//!
//! let mut h = Harness::new(Config { gather_ns_max: 0, ..Config::default() });
//! h.start();
//! let client = h.connect();
//! h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path.ends_with(".log"));
//! h.send(client, b"PUB WRITTEN hello\n");
//! h.run();
//! let _without_a_force = h.replies(client);
//! h.release();
//! h.run();
//! h.fail_next(|effect, _| matches!(effect, Effect::Force { .. }), IoErrorKind::Other);
//! h.kill_and_restart(Config::default());
//! ```

mod disk;

pub use disk::NaiveDisk;

use crate::check::clean_mark;
use crate::driver::client::Client;
use crate::driver::{START_TIME, advance_to};
use crate::passwords;
use bytes::Bytes;
use plimsoll_core::access::Identity;
use plimsoll_core::broker::Broker;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, EffectId, Effects, Halt, IoErrorKind, Outcome, ReplyPart, Report};
use plimsoll_core::event::{Event, Now};
use std::collections::{BTreeMap, VecDeque};

/// No scenario needs more steps than this. After so many, the broker must be in an endless loop.
const RUN_STEPS_MAX: u64 = 10_000_000;

/// Chooses effects, by the effect and the path that it is about. For an effect on an open file, that is the current name of the
/// file.
pub type Matcher = Box<dyn Fn(&Effect, &str) -> bool>;

/// Owns a broker, a [`NaiveDisk`], a clock and clients.
///
/// Effects are executed one after the other, in the order in which they were emitted. Time passes only by [`Harness::advance_ms`]
/// and [`Harness::advance_ns`].
pub struct Harness {
    /// The disk. Tests may read and change it.
    pub disk: NaiveDisk,
    /// Every effect that was emitted, in order, including those before restarts.
    pub effects: Vec<(EffectId, Effect)>,
    /// Every report, in order.
    pub reports: Vec<Report>,
    /// The last `Halt` since the last start.
    pub halted: Option<Halt>,
    /// Whether `Stopped` was emitted since the last start.
    pub stopped: bool,
    broker: Broker,
    now: Now,
    todo: VecDeque<(EffectId, Effect)>,
    events: VecDeque<Event>,
    held: Vec<Event>,
    hold: Option<Matcher>,
    stop_before: Option<Matcher>,
    failures: Vec<(Matcher, IoErrorKind)>,
    clients: BTreeMap<ConnectionId, Client>,
}

impl Harness {
    /// A broker on an empty disk, before it starts. Panics if the configuration is not valid.
    pub fn new(config: Config) -> Harness {
        Harness::with_disk(config, NaiveDisk::default())
    }

    /// A broker on a given disk, before it starts.
    pub fn with_disk(config: Config, disk: NaiveDisk) -> Harness {
        Harness {
            disk,
            effects: Vec::new(),
            reports: Vec::new(),
            halted: None,
            stopped: false,
            broker: Broker::new(config).expect("a valid configuration"),
            now: START_TIME,
            todo: VecDeque::new(),
            events: VecDeque::new(),
            held: Vec::new(),
            hold: None,
            stop_before: None,
            failures: Vec::new(),
            clients: BTreeMap::new(),
        }
    }

    /// Starts the broker, and runs until it is quiet.
    pub fn start(&mut self) {
        self.tell(Event::Start);
        self.run();
    }

    /// Asks the broker to stop, and runs until it is quiet.
    pub fn stop(&mut self) {
        self.tell(Event::Stop);
        self.run();
    }

    /// Gives the broker another configuration, and runs until it is quiet.
    pub fn reconfigure(&mut self, config: Config) {
        let config = Box::new(config);
        self.tell(Event::Reconfigure { config, changed_elsewhere: Vec::new(), kept_elsewhere: Vec::new() });
        self.run();
    }

    /// Connects a client.
    pub fn connect(&mut self) -> ConnectionId {
        let peer = format!("sim:{}", self.clients.len());
        self.connect_as(&peer, Identity::Unknown)
    }

    /// Connects a client with this address and identity.
    pub fn connect_as(&mut self, peer: &str, identity: Identity) -> ConnectionId {
        let connection = ConnectionId(self.clients.len() as u64);
        self.clients.insert(connection, Client::default());
        self.tell(Event::Connected { connection, peer: peer.into(), identity });
        connection
    }

    /// A client sends bytes. Runs until the broker is quiet. While the broker does not read (flow control), the bytes wait.
    pub fn send(&mut self, connection: ConnectionId, bytes: &[u8]) {
        self.post(connection, bytes);
        self.run();
    }

    /// A client sends bytes. The broker gets them at the next [`Harness::run`], so several clients can send at the same time.
    pub fn post(&mut self, connection: ConnectionId, bytes: &[u8]) {
        if !bytes.is_empty() {
            self.client_says(connection, Event::Received { connection, bytes: Bytes::copy_from_slice(bytes) });
        }
    }

    /// A client closes its sending side.
    pub fn end_input(&mut self, connection: ConnectionId) {
        self.client_says(connection, Event::InputEnded { connection });
        self.run();
    }

    /// A client disconnects.
    pub fn disconnect(&mut self, connection: ConnectionId) {
        self.on_connection(connection, Effect::Disconnect { connection, now: true });
        self.run();
    }

    /// Makes a client read or stop reading. While it does not read, the broker gets no `Sent`, and the replies stay in its
    /// memory. [`Harness::replies`] shows them all the same.
    pub fn set_taking(&mut self, connection: ConnectionId, on: bool) {
        let client = self.clients.get_mut(&connection).expect("a known connection");
        client.stalled = !on;
        let bytes = std::mem::take(&mut client.untaken);
        if on && bytes > 0 && !client.closed {
            self.tell(Event::Sent { connection, bytes });
        }
        self.run();
    }

    /// A client that has stopped reading reads this many bytes.
    pub fn take(&mut self, connection: ConnectionId, bytes: u64) {
        let client = self.clients.get_mut(&connection).expect("a known connection");
        let bytes = bytes.min(client.untaken);
        client.untaken -= bytes;
        if bytes > 0 && !client.closed {
            self.tell(Event::Sent { connection, bytes });
        }
        self.run();
    }

    /// Whether the client is still connected.
    pub fn is_connected(&self, connection: ConnectionId) -> bool {
        !self.clients[&connection].closed
    }

    /// Whether the broker reads from the connection.
    pub fn is_reading(&self, connection: ConnectionId) -> bool {
        !self.clients[&connection].paused
    }

    /// What the client was sent since the last call, as text.
    pub fn replies(&mut self, connection: ConnectionId) -> String {
        String::from_utf8_lossy(&self.reply_bytes(connection)).into_owned()
    }

    /// What the client was sent since the last call.
    pub fn reply_bytes(&mut self, connection: ConnectionId) -> Vec<u8> {
        std::mem::take(&mut self.clients.get_mut(&connection).expect("a known connection").received)
    }

    /// Calls [`Harness::send`] and returns [`Harness::replies`].
    pub fn ask(&mut self, connection: ConnectionId, bytes: &[u8]) -> String {
        self.send(connection, bytes);
        self.replies(connection)
    }

    /// The current time.
    pub fn now(&self) -> Now {
        self.now
    }

    /// When the broker wants to be woken, in milliseconds from now, rounded down.
    pub fn wakes_in_ms(&self) -> Option<u64> {
        self.broker.next_wake().map(|wake| wake.saturating_sub(self.now.monotonic_ns) / 1_000_000)
    }

    /// Lets milliseconds pass, and wakes the broker when it has asked for that.
    pub fn advance_ms(&mut self, ms: u64) {
        self.advance_ns(ms * 1_000_000);
    }

    /// Lets nanoseconds pass, and wakes the broker when it has asked for that.
    pub fn advance_ns(&mut self, ns: u64) {
        let end = self.now.monotonic_ns + ns;
        self.run();
        while let Some(wake) = self.broker.next_wake().filter(|wake| *wake <= end) {
            advance_to(&mut self.now, wake);
            self.run();
            if self.stop_before.is_some() && !self.todo.is_empty() {
                return;
            }
        }
        advance_to(&mut self.now, end);
        self.run();
    }

    /// Sets the wall clock forward or back. The monotonic clock stays the same.
    pub fn step_wall_ms(&mut self, ms: i64) {
        self.now.wall_ms += ms;
    }

    /// Executes effects and delivers events until nothing is left to do, or until [`Harness::stop_before`] matches. Panics if
    /// that never ends.
    pub fn run(&mut self) {
        for _ in 0..RUN_STEPS_MAX {
            if !self.step() {
                return;
            }
        }
        panic!("the broker is still busy after {RUN_STEPS_MAX} steps");
    }

    /// Delivers one event or executes one effect. Returns `false` if there is nothing to do.
    pub fn step(&mut self) -> bool {
        if let Some(event) = self.events.pop_front() {
            self.handle(event);
            return true;
        }
        if let Some((_, effect)) = self.todo.front() {
            let path = self.disk.path_of(effect);
            if self.stop_before.as_ref().is_some_and(|matches| matches(effect, &path)) {
                return false;
            }
            let (id, effect) = self.todo.pop_front().expect("just seen");
            self.execute(id, effect, &path);
            return true;
        }
        if self.broker.next_wake().is_some_and(|wake| wake <= self.now.monotonic_ns) {
            self.handle(Event::Wake);
            return true;
        }
        false
    }

    /// From now on, holds back the completions of matching effects. The effects themselves are executed.
    pub fn hold(&mut self, matches: impl Fn(&Effect, &str) -> bool + 'static) {
        self.hold = Some(Box::new(matches));
    }

    /// Stops holding back. The next [`Harness::run`] delivers the completions that were held back, in order.
    pub fn release(&mut self) {
        self.hold = None;
        self.events.extend(self.held.drain(..));
    }

    /// The same, but the last completion comes first.
    pub fn release_reversed(&mut self) {
        self.hold = None;
        self.events.extend(self.held.drain(..).rev());
    }

    /// How many completions are held back.
    pub fn held(&self) -> usize {
        self.held.len()
    }

    /// Makes [`Harness::run`] stop before it executes the next matching effect, so that a test can kill the process there.
    pub fn stop_before(&mut self, matches: impl Fn(&Effect, &str) -> bool + 'static) {
        self.stop_before = Some(Box::new(matches));
    }

    /// Ends [`Harness::stop_before`].
    pub fn go_on(&mut self) {
        self.stop_before = None;
    }

    /// The next matching effect fails and does nothing.
    pub fn fail_next(&mut self, matches: impl Fn(&Effect, &str) -> bool + 'static, kind: IoErrorKind) {
        self.failures.push((Box::new(matches), kind));
    }

    /// How many failures of [`Harness::fail_next`] have not happened yet.
    pub fn unfired_failures(&self) -> usize {
        self.failures.len()
    }

    /// Kills the process, starts a new one, and runs until it is quiet. The files stay. Effects that were not executed,
    /// connections, held completions, and everything that was set by [`Harness::hold`], [`Harness::stop_before`] and
    /// [`Harness::fail_next`] are gone.
    pub fn kill_and_restart(&mut self, config: Config) {
        self.kill(config);
        self.start();
    }

    /// [`Harness::kill_and_restart`] without the start.
    pub fn kill(&mut self, config: Config) {
        self.broker = Broker::new(config).expect("a valid configuration");
        self.disk.close_all();
        self.todo.clear();
        self.events.clear();
        self.held.clear();
        self.hold = None;
        self.stop_before = None;
        self.failures.clear();
        self.halted = None;
        self.stopped = false;
        self.clients.values_mut().for_each(|client| client.closed = true);
    }

    fn tell(&mut self, event: Event) {
        self.events.push_back(event);
    }

    fn client_says(&mut self, connection: ConnectionId, event: Event) {
        self.clients.get_mut(&connection).expect("a known connection").send(event, &mut self.events);
    }

    fn on_connection(&mut self, connection: ConnectionId, effect: Effect) {
        self.clients.get_mut(&connection).expect("a known connection").carry_out(effect, &mut self.events);
    }

    fn handle(&mut self, event: Event) {
        let mut emitted = Vec::new();
        self.broker.handle(self.now, event, &mut emitted);
        self.effects.extend(emitted.iter().cloned());
        self.todo.extend(emitted);
    }

    fn execute(&mut self, id: EffectId, effect: Effect, path: &str) {
        match effect {
            Effect::Reply { connection, part: ReplyPart::FileRange { file, position, length } } => {
                let part = ReplyPart::Bytes(self.disk.file_range(file, position, length));
                self.on_connection(connection, Effect::Reply { connection, part });
            }
            Effect::Reply { connection, .. }
            | Effect::SetReading { connection, .. }
            | Effect::Disconnect { connection, .. } => self.on_connection(connection, effect),
            Effect::Report(report) => self.reports.push(report),
            Effect::Halt(halt) => self.halted = Some(halt),
            Effect::Stopped => self.stopped = true,
            Effect::CheckPassword { password, hash } => {
                let result = Ok(Outcome::Checked(passwords::is_right(&password, &hash)));
                self.events.push_back(Event::Completed { id, result });
            }
            effect => {
                let read = |path: &str| Some(self.disk.file(path)?.to_vec());
                let checked = clean_mark::check(&effect, || path.into(), read);
                checked.unwrap_or_else(|broken| panic!("{}: {}", broken.promise, broken.what));
                let hold = self.hold.as_ref().is_some_and(|matches| matches(&effect, path));
                let failure = self.failures.iter().position(|(matches, _)| matches(&effect, path));
                let result = match failure {
                    Some(index) => self.disk.fail(&effect, self.failures.remove(index).1),
                    None => self.disk.execute(&effect),
                };
                let event = Event::Completed { id, result };
                if hold {
                    self.held.push(event);
                } else {
                    self.events.push_back(event);
                }
            }
        }
    }
}

impl Effects for Harness {
    /// Takes an effect as if the broker had emitted it.
    fn emit(&mut self, id: EffectId, effect: Effect) {
        self.effects.push((id, effect.clone()));
        self.todo.push_back((id, effect));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plimsoll_core::effect::FileId;

    fn s(path: &str) -> String {
        path.to_owned()
    }

    #[test]
    fn a_kill_loses_held_completions_and_effects_that_were_not_executed() {
        let mut h = Harness::new(Config::default());
        let create = |file, path| Effect::Create { file: FileId(file), path: s(path) };
        h.hold(|effect, path| matches!(effect, Effect::Create { .. }) && path == "a");
        h.emit(EffectId(1), create(1, "a"));
        h.emit(EffectId(2), create(2, "b"));
        h.run();
        assert_eq!((h.held(), h.disk.files().len()), (1, 2));
        h.stop_before(|effect, _| matches!(effect, Effect::Remove { .. }));
        h.emit(EffectId(3), Effect::Remove { path: s("a") });
        h.run();
        assert!(h.disk.file("a").is_some());
        h.kill_and_restart(Config::default());
        assert!(h.disk.file("a").is_some());
        assert_eq!(h.held(), 0);
    }

    #[test]
    fn bytes_wait_while_the_broker_does_not_read() {
        let mut h = Harness::new(Config::default());
        let client = h.connect();
        h.emit(EffectId(1), Effect::SetReading { connection: client, on: false });
        h.run();
        h.send(client, b"PING\n");
        assert!(!h.is_reading(client) && h.clients[&client].unread.len() == 1);
        h.emit(EffectId(2), Effect::SetReading { connection: client, on: true });
        h.run();
        assert!(h.clients[&client].unread.is_empty());
        h.emit(
            EffectId(3),
            Effect::Reply { connection: client, part: ReplyPart::Bytes(Bytes::from_static(b"PONG\n")) },
        );
        h.emit(EffectId(4), Effect::Disconnect { connection: client, now: false });
        h.run();
        assert_eq!(h.replies(client), "PONG\n");
        assert!(!h.is_connected(client));
    }
}
