//! A process that serves from one of several directories, each on a disk of its own.

mod link_end;
mod pair;
#[cfg(test)]
mod pair_tests;
mod relay;
mod stall;
mod store;
mod tools;
mod workers;

pub(crate) use pair::{PairState, SimLink};
pub use stall::Stall;
pub use store::Store;

use crate::copies::mutant::CopyMutant;
use crate::disk::{Choices, EffectKind, Fault, Options, Seeded, SimDisk, Target};
use crate::driver::client::Client;
use crate::driver::{START_TIME, advance_to};
use crate::mutant::{Mutation, Tampering};
use crate::notice::Notice;
use crate::passwords;
use bytes::Bytes;
use plimsoll_core::access::Identity;
use plimsoll_core::broker::Broker;
use plimsoll_core::config::Config;
use plimsoll_core::copies::{
    Choice, Chooser, ConfiguredDirectory, ConfiguredPlaces, ConfiguredStore, Location, Needed,
};
use plimsoll_core::effect::{
    ConnectionId, CopyId, Effect, EffectId, FileId, HaltKind, IoError, IoErrorKind, Outcome, Report,
};
use plimsoll_core::event::{Event, Now};
use plimsoll_core::settings::Setting;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;
use store::StoreSession;

/// How long an effect takes.
const EFFECT_NS: u64 = 20_000;
/// A process that handles so many events while no time passes and no disk works is in an endless loop.
const EVENTS_MAX: u64 = 1_000_000;

/// What a disk does with effects.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Condition {
    /// It carries them out.
    Works,
    /// It never answers.
    Hangs,
    /// All of them fail.
    Fails,
}

/// One directory, and the disk that has nothing else.
pub struct Directory {
    /// The disk.
    pub disk: SimDisk,
    /// Whether it works.
    pub condition: Condition,
}

/// The object store, as a machine reaches it.
pub struct Reach {
    /// Whether it answers.
    pub condition: Condition,
    /// If the directories are empty, the next process takes over from it (`--from`).
    pub take_over: bool,
    /// The key of this machine may only read.
    pub(crate) is_read_only: bool,
    pub(crate) refuses_next_change: bool,
    /// The process learns of the end of each request so much later. `next_delay_ns` holds for one request instead.
    pub(crate) delay_ns: u64,
    pub(crate) next_delay_ns: Option<u64>,
    store: Rc<RefCell<Store>>,
    access: StoreSession,
    choices: Seeded,
}

impl Reach {
    /// Reaches this store.
    pub fn new(store: &Rc<RefCell<Store>>, choices: Seeded) -> Reach {
        Reach {
            condition: Condition::Works,
            take_over: false,
            is_read_only: false,
            refuses_next_change: false,
            delay_ns: 0,
            next_delay_ns: None,
            store: store.clone(),
            access: StoreSession::new(store),
            choices,
        }
    }

    /// The store is restored from an image. Tell each machine that reaches it.
    pub(crate) fn put_back(&mut self, image: &SimDisk) {
        self.access.put_back(image);
    }

    /// Carries out the next effect. Returns its result, unless parts of it follow, and after how long that is known.
    fn execute(&mut self) -> Option<(Result<Outcome, IoError>, u64)> {
        let is_refused =
            self.access.is_change_next() && (self.is_read_only || std::mem::take(&mut self.refuses_next_change));
        let fails = (self.condition != Condition::Works).then(|| self.choices.chance(1, 2));
        let is_request = self.access.is_request_next();
        let result = self.access.execute(fails.or(is_refused.then_some(false)), &mut self.choices)?;
        Some((result, if is_request { self.next_delay_ns.take().unwrap_or(self.delay_ns) } else { 0 }))
    }

    fn begin_process(&mut self) {
        std::mem::replace(&mut self.access, StoreSession::new(&self.store)).end();
    }
}

/// How a process has ended by itself. Its effects that are left are gone with [`Machine::kill`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ended {
    /// It does not know from which directory to serve. The sentence is for a person.
    Refused(String),
    /// The broker has halted.
    Halted(String),
    /// It has stopped cleanly.
    Stopped,
}

enum ProcessStage {
    Off,
    /// The broker with which a process of a pair begins.
    StandingBy(Box<Broker>),
    Choosing(Box<Chooser>),
    Serving {
        broker: Box<Broker>,
        first: CopyId,
    },
}

/// The machine: its disks, its clock, and the process.
pub struct Machine {
    /// By [`CopyId`].
    pub directories: Vec<Directory>,
    /// A copy in an object store. Its [`CopyId`] follows those of the directories.
    pub store: Option<Reach>,
    /// No two machines have the same random bytes.
    pub random: u8,
    /// What the last start has chosen, and the content of that directory before the broker used it.
    pub chosen: Option<(Choice, SimDisk)>,
    /// What the process has reported.
    pub reports: Vec<Report>,
    /// What each client had received and not taken when the broker halted or closed its connection.
    pub unread: BTreeMap<ConnectionId, Vec<u8>>,
    /// How the process has ended by itself.
    pub ended: Option<Ended>,
    /// The bug that its processes have.
    pub mutant: Option<CopyMutant>,
    /// The same for a bug that needs no copies.
    pub(crate) mutation: Mutation,
    /// The paths under which the broker has opened files in its primary.
    files: BTreeMap<FileId, String>,
    is_fenced: bool,
    /// The directories that are on one file system. Each of the others has its own.
    pub shared_file_system: Vec<CopyId>,
    stalls: BTreeMap<CopyId, Stall>,
    pub(crate) config: Config,
    /// Why the last process has halted, if it has.
    pub(crate) halt: Option<HaltKind>,
    /// How the last effect in a directory has failed, if it has.
    pub(crate) last_error: Option<IoErrorKind>,
    pub(crate) needed: Needed,
    /// What the client had not read whose connection the broker has closed last.
    pub(crate) last_words: Option<Vec<u8>>,
    /// The process learns of the next effect in a directory only at this time.
    pub(crate) delays_next_until_ns: Option<u64>,
    /// Such completions, by their times.
    pub(crate) delayed: BTreeMap<(u64, EffectId), Event>,
    pub(crate) workers: workers::Workers,
    /// `None`: its processes are started without `--pair`.
    pub(crate) pair: Option<PairState>,
    process: ProcessStage,
    events: VecDeque<Event>,
    pub(crate) now: Now,
    starts: u32,
    clients: BTreeMap<ConnectionId, Client>,
    connections: u64,
}

impl Machine {
    /// The same with `--default-level durable --visible durable`, for tests of what only the primary has.
    #[must_use]
    pub fn with_lowered_levels(mut self) -> Machine {
        self.lower_levels();
        self
    }

    pub(crate) fn lower_levels(&mut self) {
        self.config.defaults_to_safest = false;
        self.config.topic_defaults.set(Setting::Visible, Some(0));
    }

    /// A machine with empty disks, on which no process runs.
    pub fn new(config: Config, needed: Needed, directories: usize, options: &Options) -> Machine {
        let empty = |_| Directory { disk: SimDisk::new(options.clone()), condition: Condition::Works };
        Machine {
            directories: (0..directories).map(empty).collect(),
            store: None,
            random: 7,
            chosen: None,
            reports: Vec::new(),
            ended: None,
            mutant: None,
            mutation: Mutation::none(),
            files: BTreeMap::new(),
            is_fenced: false,
            shared_file_system: Vec::new(),
            stalls: BTreeMap::new(),
            config,
            halt: None,
            last_error: None,
            delays_next_until_ns: None,
            delayed: BTreeMap::new(),
            workers: workers::Workers::default(),
            last_words: None,
            needed,
            pair: None,
            process: ProcessStage::Off,
            events: VecDeque::new(),
            now: START_TIME,
            starts: 0,
            clients: BTreeMap::new(),
            unread: BTreeMap::new(),
            connections: 0,
        }
    }

    /// Starts a process. A directory whose disk does not answer can't be used.
    pub fn start(&mut self) {
        self.mutation.begin_process();
        self.files.clear();
        self.is_fenced = false;
        (self.ended, self.halt, self.chosen) = (None, None, None);
        if self.pair.is_some() {
            self.begin_in_pair();
        } else {
            self.process = ProcessStage::Choosing(Box::new(Chooser::new(self.configured())));
            self.events.push_back(Event::Start);
        }
        self.handle_events();
    }

    /// What a start is told. Each gets other random bytes.
    fn configured(&mut self) -> ConfiguredPlaces {
        self.starts += 1;
        let mut entropy = [self.random; 16];
        entropy[..4].copy_from_slice(&self.starts.to_be_bytes());
        self.config.entropy = entropy;
        let unusable = |of: &Directory| (of.condition == Condition::Hangs).then(|| "it does not answer".to_owned());
        let directories = self.directories.iter().enumerate();
        let directories =
            directories.map(|(place, of)| ConfiguredDirectory { name: format!("disk{place}"), unusable: unusable(of) });
        let store =
            self.store.as_ref().map(|store| ConfiguredStore { name: "store".into(), take_over: store.take_over });
        ConfiguredPlaces { directories: directories.collect(), needed: self.needed, entropy, store }
    }

    /// The process is killed.
    pub fn kill(&mut self, choices: &mut dyn Choices) {
        self.process = ProcessStage::Off;
        self.events.clear();
        self.delayed.clear();
        self.workers.end();
        self.clients.clear();
        self.directories.iter_mut().for_each(|of| of.disk.kill(choices));
        self.store.iter_mut().for_each(Reach::begin_process);
    }

    /// The power fails.
    pub fn lose_power(&mut self, choices: &mut dyn Choices) {
        self.kill(choices);
        self.directories.iter_mut().for_each(|of| of.disk.crash(choices));
    }

    /// A disk is lost, and an empty one takes its place. No process may run.
    pub fn replace_disk(&mut self, copy: CopyId) {
        assert!(!self.is_running(), "a process would go on to use the old disk");
        let of = &mut self.directories[copy.0 as usize];
        *of = Directory { disk: SimDisk::new(of.disk.options().clone()), condition: Condition::Works };
    }

    /// From now on the disk of a directory does not carry out some effects. `None`: it does again.
    pub fn stall(&mut self, copy: CopyId, stall: Option<Stall>) {
        match stall {
            Some(stall) => self.stalls.insert(copy, stall),
            None => self.stalls.remove(&copy),
        };
    }

    /// Whether a process runs.
    pub fn is_running(&self) -> bool {
        !matches!(self.process, ProcessStage::Off)
    }

    /// The directory from which the broker serves.
    pub fn first(&self) -> Option<CopyId> {
        match &self.process {
            ProcessStage::Serving { first, .. } => Some(*first),
            _ => None,
        }
    }

    /// The broker, once a directory has been chosen.
    pub(crate) fn broker(&self) -> Option<&Broker> {
        match &self.process {
            ProcessStage::Serving { broker, .. } => Some(broker),
            _ => None,
        }
    }

    pub(crate) fn disk(&self, directory: CopyId) -> &SimDisk {
        &self.directories[directory.0 as usize].disk
    }

    /// Sets the condition of a directory or of the store.
    pub(crate) fn set_condition(&mut self, place: CopyId, condition: Condition) {
        match self.directories.get_mut(place.0 as usize) {
            Some(directory) => directory.condition = condition,
            None => self.store.as_mut().expect("a place of this machine").condition = condition,
        }
    }

    /// Whether the last process became ready.
    pub fn is_ready(&self) -> bool {
        self.reports.iter().any(|report| Notice::of(report) == Notice::Ready)
    }

    /// The time.
    pub fn now(&self) -> Now {
        self.now
    }

    /// The effects that can be carried out next.
    pub fn runnable(&self) -> Vec<(CopyId, EffectId)> {
        let mut runnable = Vec::new();
        for (copy, directory) in (0..).map(CopyId).zip(&self.directories) {
            if directory.condition == Condition::Hangs || directory.disk.pending().next().is_none() {
                continue;
            }
            for id in directory.disk.runnable() {
                if !self.is_stalled(copy, id) {
                    runnable.push((copy, id));
                }
            }
        }
        // A start does not wait for ever.
        if let Some(store) = &self.store
            && (store.condition != Condition::Hangs || !matches!(self.process, ProcessStage::Serving { .. }))
            && let Some(id) = store.access.next()
        {
            runnable.push((self.store_id(), id));
        }
        runnable
    }

    /// Whether the stall of this directory holds an effect back.
    pub(crate) fn has_stalled_effect(&self, copy: CopyId) -> bool {
        self.disk(copy).pending().any(|(id, _)| self.is_stalled(copy, id))
    }

    fn is_stalled(&self, copy: CopyId, id: EffectId) -> bool {
        let Some(stall) = self.stalls.get(&copy) else { return false };
        self.directories[copy.0 as usize].disk.pending().any(|(of, effect)| of == id && stall.holds(effect))
    }

    /// The number of the copy in the object store.
    pub(crate) fn store_id(&self) -> CopyId {
        CopyId(self.directories.len() as u32)
    }

    /// Carries out an effect, and tells the process.
    pub fn execute(&mut self, effect: (CopyId, EffectId)) {
        self.execute_with(effect, None);
    }

    /// The kind of a runnable effect.
    pub(crate) fn kind_of(&self, effect: (CopyId, EffectId)) -> Option<EffectKind> {
        EffectKind::of(self.peek(effect)?.0)
    }

    /// The path that a runnable effect is about.
    pub(crate) fn path_of(&self, effect: (CopyId, EffectId)) -> String {
        let Some((effect, disk)) = self.peek(effect) else { return String::new() };
        Target::of(effect).map(|target| target.path(|file| disk.path_of(file).unwrap_or_default())).unwrap_or_default()
    }

    pub(crate) fn peek(&self, (copy, id): (CopyId, EffectId)) -> Option<(&Effect, &SimDisk)> {
        match self.directories.get(copy.0 as usize) {
            Some(Directory { disk, .. }) => Some((disk.pending().find(|(of, _)| *of == id)?.1, disk)),
            None => self.store.as_ref()?.access.peek(),
        }
    }

    /// As [`Machine::execute`]. In a directory the effect meets this fault.
    pub(crate) fn execute_with(&mut self, (copy, id): (CopyId, EffectId), fault: Option<Fault>) {
        if copy == self.store_id() {
            let executed = self.store.as_mut().expect("it was asked").execute();
            self.pass(EFFECT_NS);
            match executed {
                Some((result, 0)) => self.events.push_back(Event::Completed { id, result }),
                Some((result, delay_ns)) => {
                    self.delayed.insert((self.now.monotonic_ns + delay_ns, id), Event::Completed { id, result });
                }
                None => {}
            }
            return self.handle_events();
        }
        let Directory { disk, condition } = &mut self.directories[copy.0 as usize];
        // A file is closed whatever the disk does.
        let kind = disk.pending().find(|(of, _)| *of == id).and_then(|(_, effect)| EffectKind::of(effect));
        let fails = *condition == Condition::Fails && kind != Some(EffectKind::Close);
        let fault = fails.then_some(Fault::Error(IoErrorKind::Other)).or(fault);
        let result = self.mutation.told(kind, disk.execute(id, fault));
        self.last_error = result.as_ref().err().map(|error| error.kind);
        self.pass(EFFECT_NS);
        match self.delays_next_until_ns.take() {
            _ if !self.mutation.is_awaited(id) => {}
            Some(at_ns) => _ = self.delayed.insert((at_ns, id), Event::Completed { id, result }),
            None => self.events.push_back(Event::Completed { id, result }),
        }
        self.handle_events();
    }

    /// Lets time pass until the process has something to do. Returns false if it has not asked for that.
    pub fn sleep(&mut self) -> bool {
        let Some(wake) = self.next_wake() else { return false };
        self.pass(wake.saturating_sub(self.now.monotonic_ns).max(1));
        self.handle_events();
        true
    }

    /// When the process wants to be woken.
    pub(crate) fn next_wake(&self) -> Option<u64> {
        match &self.process {
            ProcessStage::Serving { broker, .. } | ProcessStage::StandingBy(broker) => {
                broker.next_wake().into_iter().chain(self.workers.next_end_ns()).min()
            }
            _ => None,
        }
    }

    /// Lets this time pass, in which no disk does anything.
    pub fn wait(&mut self, ns: u64) {
        self.pass(ns);
        self.handle_events();
    }

    /// Carries out effects in order, and lets time pass, until this is true. Returns false if it never is.
    pub fn run_until(&mut self, is_done: impl Fn(&Machine) -> bool) -> bool {
        const STEPS_MAX: usize = 200_000;
        for _ in 0..STEPS_MAX {
            if is_done(self) {
                return true;
            }
            match self.runnable().first() {
                Some(next) => self.execute(*next),
                None if self.sleep() => {}
                None => return is_done(self),
            }
        }
        false
    }

    /// Connects a client.
    pub fn connect(&mut self) -> ConnectionId {
        self.connect_as(Identity::Operator)
    }

    pub(crate) fn last_connection(&self) -> ConnectionId {
        ConnectionId(self.connections)
    }

    /// A client closes its connection.
    pub(crate) fn disconnect(&mut self, connection: ConnectionId) {
        if self.clients.remove(&connection).is_some() {
            self.events.push_back(Event::Disconnected { connection });
            self.handle_events();
        }
    }

    pub(crate) fn connect_as(&mut self, identity: Identity) -> ConnectionId {
        self.connections += 1;
        let connection = ConnectionId(self.connections);
        self.clients.insert(connection, Client::default());
        let connected = Event::Connected { connection, peer: "client".into(), identity };
        self.tell_of(connection, connected);
        connection
    }

    /// A client sends requests.
    pub fn send(&mut self, connection: ConnectionId, requests: &str) {
        let heard = self.mutant.and_then(|mutant| mutant.hears(requests));
        self.send_bytes(connection, heard.as_deref().unwrap_or(requests).as_bytes());
    }

    /// The same for a protocol that is no text.
    pub fn send_bytes(&mut self, connection: ConnectionId, requests: &[u8]) {
        let mut heard = requests.to_vec();
        self.mutation.hear(&mut heard);
        self.tell_of(connection, Event::Received { connection, bytes: Bytes::from(heard) });
    }

    /// From now on a client reads nothing, so its replies wait in the broker.
    pub(crate) fn stop_reading(&mut self, connection: ConnectionId) {
        if let Some(client) = self.clients.get_mut(&connection) {
            client.stalled = !self.mutation.counts_as_sent();
        }
    }

    /// What a client has received and not taken yet. `None`: it is not connected.
    pub fn received(&mut self, connection: ConnectionId) -> Option<&mut Vec<u8>> {
        Some(&mut self.clients.get_mut(&connection)?.received)
    }

    /// What a client was answered since the last call. `None`: it is not connected.
    pub fn take_replies(&mut self, connection: ConnectionId) -> Option<String> {
        let received = std::mem::take(self.received(connection)?);
        Some(String::from_utf8_lossy(&received).into_owned())
    }

    /// Sends a request, and runs until its reply is complete.
    pub fn ask(&mut self, connection: ConnectionId, request: &str) -> String {
        const PARTS: [&str; 4] = ["MSG", "GAP", "METRIC", "TOPIC"];
        self.send(connection, request);
        let is_complete = |client: &Client| {
            let replies = String::from_utf8_lossy(&client.received);
            replies.ends_with('\n')
                && replies.lines().last().is_some_and(|line| !PARTS.iter().any(|part| line.starts_with(part)))
        };
        self.run_until(|machine| machine.clients.get(&connection).is_none_or(is_complete));
        self.take_replies(connection).unwrap_or_default()
    }

    /// Whether a client has received something, or never will.
    pub(crate) fn has_reply(&self, connection: ConnectionId) -> bool {
        !self.is_running() || self.clients.get(&connection).is_none_or(|client| !client.received.is_empty())
    }

    /// The broker reloads its settings.
    pub(crate) fn reconfigure(&mut self) {
        let config = Box::new(self.config.clone());
        self.events.push_back(Event::Reconfigure { config, changed_elsewhere: Vec::new(), kept_elsewhere: Vec::new() });
        self.handle_events();
    }

    /// From the next start on, other threads run the broker's computations.
    pub fn use_workers(&mut self) {
        self.workers.are_used = true;
    }

    /// The operator asks the process to stop.
    pub fn stop(&mut self) {
        self.events.push_back(Event::Stop);
        self.handle_events();
    }

    fn pass(&mut self, ns: u64) {
        let end = self.now.monotonic_ns + ns;
        advance_to(&mut self.now, end);
        self.events.extend(self.delayed.extract_if(.., |(at_ns, _), _| *at_ns <= end).map(|(_, event)| event));
    }

    fn tell_of(&mut self, connection: ConnectionId, event: Event) {
        if let Some(client) = self.clients.get_mut(&connection) {
            client.send(event, &mut self.events);
        }
        self.handle_events();
    }

    fn handle_events(&mut self) {
        for _ in 0..EVENTS_MAX {
            if let ProcessStage::Serving { broker, .. } = &mut self.process {
                self.workers.advance(broker, self.now.monotonic_ns);
            }
            let is_due = self.next_wake().is_some_and(|wake| wake <= self.now.monotonic_ns);
            let Some(event) = self.events.pop_front().or(is_due.then_some(Event::Wake)) else { return };
            self.handle(event);
        }
        panic!("the broker asks again and again to be woken at once");
    }

    fn handle(&mut self, event: Event) {
        let event = match (self.mutant, event) {
            (Some(mutant), Event::Completed { id, result }) if self.first().is_some() => {
                Event::Completed { id, result: mutant.told(result, &mut self.is_fenced) }
            }
            (_, event) => event,
        };
        let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
        let first = match &mut self.process {
            ProcessStage::Off => return,
            ProcessStage::Serving { broker, first } => {
                broker.handle(self.now, event, &mut emitted);
                Some(*first)
            }
            ProcessStage::StandingBy(broker) => {
                broker.handle(self.now, event, &mut emitted);
                None
            }
            ProcessStage::Choosing(chooser) => {
                #[cfg(feature = "planted")]
                let _switched = plimsoll_core::planted::switch_on(self.config.planted);
                match chooser.handle(self.now, event, &mut emitted) {
                    Some(Ok(choice)) => self.serve(choice),
                    Some(Err(message)) if self.pair.is_some() => self.refused_in_pair(message),
                    Some(Err(message)) => self.end(Ended::Refused(message)),
                    None => {}
                }
                None
            }
        };
        self.collect_link_output();
        if first.is_some() {
            emitted = self.mutate(emitted);
        }
        for (id, effect) in emitted {
            if let Some(result) = self.mutant.and_then(|mutant| mutant.skips(&effect, first.is_some())) {
                self.events.push_back(Event::Completed { id, result });
                continue;
            }
            match effect {
                Effect::OnCopy { copy, effect } if copy == self.store_id() => {
                    self.store.as_mut().expect("it was given").access.submit(id, *effect);
                }
                Effect::OnCopy { copy, effect } => self.directories[copy.0 as usize].disk.submit(id, *effect),
                effect if EffectKind::of(&effect).is_some() => {
                    let first = first.expect("a chooser names the directory");
                    self.directories[first.0 as usize].disk.submit(id, effect);
                }
                Effect::CheckPassword { password, hash } => {
                    let result = Ok(Outcome::Checked(passwords::is_right(&password, &hash)));
                    self.events.push_back(Event::Completed { id, result });
                }
                other => self.carry_out(other),
            }
        }
    }

    /// The effects that are carried out in place of those that the broker has emitted.
    fn mutate(&mut self, emitted: Vec<(EffectId, Effect)>) -> Vec<(EffectId, Effect)> {
        if self.mutation.mutant().is_none() {
            return emitted;
        }
        let mut effects = Vec::new();
        for (id, effect, tampering) in self.mutation.mutate(emitted, &self.files) {
            match &effect {
                Effect::Create { file, path } | Effect::Open { file, path } => {
                    _ = self.files.insert(*file, path.clone())
                }
                Effect::CloseFile { file } => _ = self.files.remove(file),
                Effect::Rename { from, to } => {
                    for path in self.files.values_mut().filter(|path| *path == from) {
                        path.clone_from(to);
                    }
                }
                _ => {}
            }
            if tampering != Tampering::None && EffectKind::of(&effect).is_some() {
                self.events.push_back(Event::Completed { id, result: Ok(Outcome::Done) });
            }
            if tampering != Tampering::Lost {
                effects.push((id, effect));
            }
        }
        effects
    }

    fn serve(&mut self, choice: Choice) {
        let mut broker = Broker::new(self.config.clone()).expect("a valid configuration");
        broker.serve_from(&choice);
        self.workers.attach(&mut broker);
        let locate = |place: CopyId| {
            let file_system = if self.shared_file_system.contains(&place) { u64::MAX } else { place.0.into() };
            Location::new(self.name_of(place), (place != self.store_id()).then_some(file_system))
        };
        broker.locate_copies(self.places().into_iter().map(locate).collect());
        self.pair.iter_mut().for_each(|pair| pair.serve(&mut broker, &choice));
        self.process = ProcessStage::Serving { broker: Box::new(broker), first: choice.first };
        let disk = self.directories[choice.first.0 as usize].disk.clone();
        self.chosen = Some((choice, disk));
        self.events.push_back(Event::Start);
    }

    fn end(&mut self, ended: Ended) {
        // Clients still get what was sent before a clean stop.
        if ended != Ended::Stopped {
            self.unread.extend(std::mem::take(&mut self.clients).into_iter().map(|(id, it)| (id, it.received)));
        }
        self.ended = Some(ended);
        self.process = ProcessStage::Off;
        self.events.clear();
    }

    fn carry_out(&mut self, effect: Effect) {
        match effect {
            Effect::Reply { connection, .. }
            | Effect::SetReading { connection, .. }
            | Effect::Disconnect { connection, .. } => {
                let Some(client) = self.clients.get_mut(&connection) else { return };
                client.carry_out(effect, &mut self.events);
                if client.closed {
                    self.last_words = self.clients.remove(&connection).map(|client| client.received);
                    self.unread.extend(self.last_words.clone().map(|bytes| (connection, bytes)));
                }
            }
            Effect::Report(report) => self.reports.push(report),
            Effect::Halt(halt) => {
                self.halt = Some(halt.kind);
                self.end(Ended::Halted(halt.reason));
            }
            Effect::Stopped if matches!(self.process, ProcessStage::StandingBy(_)) => self.end_standing_by(),
            Effect::Stopped => self.end(Ended::Stopped),
            other => unreachable!("a disk carries out {other:?}"),
        }
    }
}
