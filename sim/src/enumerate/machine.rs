//! A broker on a simulated disk that executes one effect at a time, so that an observer can look at it between any two.

use super::clients::Clients;
use super::workload::{ClientId, OPERATOR};
use crate::check::recovery::Recovered;
use crate::check::requests::Disks;
use crate::check::{clean_mark, effects};
use crate::disk::{Fault, SimDisk, Target};
use crate::driver::process::Process;
use crate::driver::{START_TIME, advance_to};
use crate::paths;
use crate::promise::{Broken, broken};
use bytes::Bytes;
use plimsoll_core::access::Identity;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, EffectId, IoErrorKind};
use plimsoll_core::event::{Event, Now};
use std::collections::{BTreeSet, VecDeque};

/// No small workload needs more effects than this before the broker is quiet.
const STEPS_MAX: usize = 100_000;

/// A broker, its disk, its clock and the replies to its clients.
pub(super) struct Machine {
    pub(super) process: Process,
    pub(super) config: Config,
    /// What the disk had when the broker became ready.
    pub(super) recovered: Option<Recovered>,
    /// For each client: the beginning of a reply that is not complete.
    received: Vec<Vec<u8>>,
    /// How many effects were executed that can change the disk.
    pub(super) ops: u64,
    /// The n-th effect from now that fits the aim fails like this.
    pub(super) fault: Option<(FailingEffects, u64, Fault)>,
}

/// Which effects may fail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum FailingEffects {
    /// Forces of files and directories.
    Force,
    /// Effects on the new file of a segment that is packed, before the rename. A failure of the rename itself makes the broker halt (P10).
    Packing,
}

/// Is called at every moment at which the power may fail.
pub(super) trait Observer {
    /// Called before each effect is executed, and when the broker is quiet.
    fn at(&mut self, machine: &Machine, clients: &Clients) -> Result<(), Broken>;

    /// Whether the effects that it observes are counted.
    fn counts(&self) -> bool {
        false
    }
}

/// Observes nothing.
pub(super) struct NoObserver;

impl Observer for NoObserver {
    fn at(&mut self, _: &Machine, _: &Clients) -> Result<(), Broken> {
        Ok(())
    }
}

impl Machine {
    /// Starts a process on a disk. `after_ms`: the time since the first process of the run started.
    pub(super) fn boot(config: &Config, disk: SimDisk, after_ms: i64) -> Machine {
        // This time does not depend on the moment of the last crash. So equal disks lead to equal recoveries.
        let now = Now { wall_ms: START_TIME.wall_ms + after_ms, ..START_TIME };
        Machine {
            process: Process::start(config.clone(), disk, now),
            config: config.clone(),
            recovered: None,
            received: Vec::new(),
            ops: 0,
            fault: None,
        }
    }

    /// A client sends bytes. A new client connects first.
    pub(super) fn send(&mut self, client: ClientId, bytes: &[u8]) {
        while self.received.len() <= client {
            let connection = ConnectionId(self.received.len() as u64);
            self.received.push(Vec::new());
            self.process.events.push_back(Event::Connected {
                connection,
                peer: String::from("sim"),
                identity: Identity::Unknown,
            });
        }
        let bytes = Bytes::copy_from_slice(bytes);
        self.process.events.push_back(Event::Received { connection: ConnectionId(client as u64), bytes });
    }

    /// All requests must be answered when the broker is quiet.
    pub(super) fn run_until_answered(
        &mut self,
        clients: &mut Clients,
        observer: &mut dyn Observer,
    ) -> Result<(), Broken> {
        self.run(clients, observer, usize::MAX)?;
        match clients.history.open.values().next() {
            Some(sent) => broken("P14", format!("{:?} is not answered", sent.call.operations)),
            None => Ok(()),
        }
    }

    /// Asks the process to stop.
    pub(super) fn stop(&mut self) {
        self.process.events.push_back(Event::Stop);
    }

    /// The disk with every subset of the pending effects executed that the contract allows. The first subset is empty.
    pub(super) fn subsets(&self) -> Vec<SimDisk> {
        let mut found = Vec::new();
        let mut seen: BTreeSet<BTreeSet<EffectId>> = BTreeSet::new();
        let mut queue = VecDeque::from([(BTreeSet::new(), self.process.disk.clone())]);
        while let Some((done, mut disk)) = queue.pop_front() {
            // Effects that change nothing make no difference, so they are executed in every subset.
            while let Some(id) = runnable(&disk).into_iter().find(|(_, changes)| !changes).map(|(id, _)| id) {
                let _ = disk.execute(id, None);
            }
            for (id, _) in runnable(&disk) {
                let mut more: BTreeSet<EffectId> = done.clone();
                more.insert(id);
                if seen.insert(more.clone()) {
                    let mut next = disk.clone();
                    let _ = next.execute(id, None);
                    queue.push_back((more, next));
                }
            }
            found.push(disk);
        }
        found
    }

    /// Executes effects until none is left, or until `steps` were executed.
    pub(super) fn run(
        &mut self,
        clients: &mut Clients,
        observer: &mut dyn Observer,
        steps: usize,
    ) -> Result<(), Broken> {
        for _ in 0..steps.min(STEPS_MAX) {
            self.handle_events(clients)?;
            if self.process.is_over() {
                return observer.at(self, clients);
            }
            let Some((id, effect)) = self.next() else { return observer.at(self, clients) };
            if changes_something(&effect) {
                let name = |file| self.process.disk.path_of(file).unwrap_or_default();
                let path = || Target::of(&effect).map(|target| target.path(name)).unwrap_or_default();
                clean_mark::check(&effect, path, |path| self.process.disk.cached_file(path, 0, u64::MAX))?;
                observer.at(self, clients)?;
                self.ops += 1;
            }
            let fault = self.fault_of(&effect);
            // The broker relies on no byte of a new file that it has not renamed yet.
            let is_packing = self.process.ready && self.is_of_packing(&effect);
            let result = self.process.disk.execute(id, fault);
            if result.is_err() && !is_packing && matches!(effect, Effect::Force { .. } | Effect::ForceDir { .. }) {
                clients.a_force_failed();
            }
            if result.is_ok() {
                effects::succeeded(&clients.history, &self.config, &effect, &self.process.disk)?;
            }
            self.process.events.push_back(Event::Completed { id, result });
        }
        if steps >= STEPS_MAX {
            return broken("P8", format!("the broker still emits effects after {STEPS_MAX} of them"));
        }
        self.handle_events(clients)
    }

    /// Lets time pass. The broker is woken at the times that it has asked for.
    pub(super) fn advance(
        &mut self,
        ms: u64,
        clients: &mut Clients,
        observer: &mut dyn Observer,
    ) -> Result<(), Broken> {
        let end_ns = self.process.now.monotonic_ns + ms * 1_000_000;
        while let Some(wake) = self.process.broker.next_wake().filter(|wake| *wake <= end_ns) {
            advance_to(&mut self.process.now, wake);
            self.process.events.push_back(Event::Wake);
            self.run(clients, observer, usize::MAX)?;
        }
        advance_to(&mut self.process.now, end_ns);
        clients.clock_shows(self.process.now);
        Ok(())
    }

    fn next(&self) -> Option<(EffectId, Effect)> {
        let first = *self.process.disk.runnable().first()?;
        let (id, effect) = self.process.disk.pending().find(|(id, _)| *id == first)?;
        Some((id, effect.clone()))
    }

    fn fault_of(&mut self, effect: &Effect) -> Option<Fault> {
        let (aim, left, fault) = self.fault?;
        let is_dir = matches!(effect, Effect::ForceDir { .. });
        let is_meant = match aim {
            FailingEffects::Force => is_dir || matches!(effect, Effect::Force { .. }),
            FailingEffects::Packing => self.is_of_packing(effect),
        };
        if !is_meant {
            return None;
        }
        if left > 0 {
            self.fault = Some((aim, left - 1, fault));
            return None;
        }
        self.fault = None;
        let takes_space = matches!(effect, Effect::Create { .. } | Effect::Write { .. });
        match fault {
            // The ways in which a force fails differ in the page cache. A directory has none.
            Fault::Force(_) if is_dir => Some(Fault::Error(IoErrorKind::Other)),
            Fault::Error(IoErrorKind::NoSpace) | Fault::Partial { .. } if !takes_space => {
                Some(Fault::Error(IoErrorKind::Other))
            }
            fault => Some(fault),
        }
    }

    /// Whether this creates, writes or forces the new file of a segment.
    fn is_of_packing(&self, effect: &Effect) -> bool {
        match effect {
            Effect::Create { path, .. } => paths::is_new_segment_file(path),
            Effect::Write { file, .. } | Effect::Force { file } => {
                self.process.disk.path_of(*file).is_some_and(|path| paths::is_new_segment_file(&path))
            }
            _ => false,
        }
    }

    fn handle_events(&mut self, clients: &mut Clients) -> Result<(), Broken> {
        clients.clock_shows(self.process.now);
        while let Some(replies) = self.process.step() {
            if self.process.ready && !clients.history.process.is_ready {
                self.recovered = Some(clients.ready(&self.process.disk)?);
            }
            clients.history.process.has_named_limit = self.process.has_named_limit;
            for (client, bytes) in replies {
                if client == OPERATOR {
                    assert!(!bytes.starts_with(b"ERR"), "a workload can't be prepared: {bytes:?}");
                    continue;
                }
                self.received[client].extend_from_slice(&bytes);
                let disks = Disks {
                    primary: &self.process.disk,
                    config: &self.config,
                    machine: None,
                    needed: 1,
                    standby: None,
                };
                clients.receive(client, &mut self.received[client], disks)?;
            }
        }
        Ok(())
    }
}

/// The effects that may be executed next, and whether each can change the disk.
fn runnable(disk: &SimDisk) -> Vec<(EffectId, bool)> {
    let runnable = disk.runnable();
    let pending = disk.pending().filter(|(id, _)| runnable.contains(id));
    pending.map(|(id, effect)| (id, changes_something(effect))).collect()
}

/// Whether the effect can change what a power loss leaves.
pub(super) fn changes_something(effect: &Effect) -> bool {
    !matches!(
        effect,
        Effect::List { .. }
            | Effect::Open { .. }
            | Effect::Read { .. }
            | Effect::DropCache { .. }
            | Effect::CloseFile { .. }
    )
}

/// An effect in words, for the story of a crash.
pub(super) fn in_words(disk: &SimDisk, effect: &Effect) -> String {
    let path = |file| disk.path_of(file).unwrap_or_else(|| format!("a file without a name ({file:?})"));
    match effect {
        Effect::Create { path, .. } => format!("create {path}"),
        Effect::MakeDir { path } => format!("make directory {path}"),
        Effect::Open { path, .. } => format!("open {path}"),
        Effect::CloseFile { file } => format!("close {}", path(*file)),
        Effect::List { dir } => format!("list {dir}"),
        Effect::Read { file, .. } => format!("read {}", path(*file)),
        Effect::Write { file, position, bytes } => {
            format!("write of {} bytes at {position} of {}", bytes.len(), path(*file))
        }
        Effect::Reserve { file, position, length } => {
            format!("write of {length} zeros at {position} of {}", path(*file))
        }
        Effect::Truncate { file, length } => format!("cut of {} to {length} bytes", path(*file)),
        Effect::Force { file } => format!("force of {}", path(*file)),
        Effect::DropCache { file } => format!("drop of the cache of {}", path(*file)),
        Effect::ForceDir { dir } if dir.is_empty() => "force of the data directory".to_owned(),
        Effect::ForceDir { dir } => format!("force of the directory {dir}"),
        Effect::Rename { from, to } => format!("rename of {from} to {to}"),
        Effect::Link { from, to } => format!("link of {from} as {to}"),
        Effect::Remove { path } => format!("removal of {path}"),
        Effect::RemoveDir { path } => format!("removal of the directory {path}"),
        other => format!("{other:?}"),
    }
}
