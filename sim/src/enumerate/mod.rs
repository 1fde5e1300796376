//! The exhaustive mode: every crash of a small workload, and every disk that each crash may leave.
//!
//! A [`Workload`] runs on a [`SimDisk`], one effect at a time. Before and after each effect, the process is killed, and the power fails in
//! every way that the profile of the disk allows. If several effects are pending, this is done for every subset of them that may have
//! been executed. On each disk that is left, the production broker starts, and clients read everything back and check it. The same is
//! done with the crashes of that recovery, up to the given depth.
//!
//! Two states are the same if their disks are equal byte for byte and the same was promised. Each different state is recovered once.
//! Nothing is sampled: a workload with more states than the bound fails.
//!
//! The clients write the same history as those of a seed, and the checkers of `check/` judge each reply and each start.
//!
//! | question | file |
//! |---|---|
//! | which workloads there are | `workloads.rs` |
//! | what a workload consists of | `workload.rs` |
//! | how a broker runs one effect at a time | `machine.rs` |
//! | where crashes happen, and what they leave | `explorer.rs` |
//! | what clients read after a recovery | `read_back.rs` |
//! | how requests are written, and reach the checkers | `script.rs`, `clients.rs` |
//! | how the way to a broken promise is told and replayed | `crash.rs` |

mod clients;
mod crash;
mod explorer;
mod machine;
mod read_back;
mod script;
mod workload;
mod workloads;

pub use workload::Workload;
pub use workloads::WORKLOADS;

use crate::check::recovery::Recovered;
use crate::disk::{Fault, Options, Replay, SimDisk, StateHash};
use crate::promise::{Broken, broken};
use crate::stored::image::LogImage;
use clients::Clients;
use crash::{BitFlip, Crash, CrashFinder, ProcessEnd};
use explorer::{Explorer, SeenStates};
use machine::{FailingEffects, Machine, NoObserver, Observer};
use plimsoll_core::config::Config;
use plimsoll_core::effect::IoErrorKind;
use read_back::ReadBack;
use std::hash::Hash;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex};
use workload::{ClientId, FailureSelection, KAFKA, OPERATOR, WorkloadStep};

/// Stands in the place of the promise if something panicked.
pub const PANIC: &str = "PANIC";

/// How the exhaustive mode runs.
#[derive(Clone, Debug)]
pub struct Settings {
    /// 1: crashes of the workload. 2: also crashes of each recovery. 3: also crashes of the recovery after that. `None`: as the workload
    /// says.
    pub depth: Option<usize>,
    /// The number of threads. The result does not depend on it.
    pub threads: usize,
    /// The most disks that one crash may leave.
    pub states_max: u64,
    /// Stop at the first broken promise.
    pub first_only: bool,
}

/// The figures of one depth.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tally {
    /// Effects that were executed and can change the disk.
    pub ops: u64,
    /// Moments at which the power failed. Each subset of the pending effects counts.
    pub crash_points: u64,
    /// Disks that the crashes have left.
    pub states: u64,
    /// Different ones among them. Each was recovered and checked.
    pub distinct: u64,
    /// States in which a promise was broken.
    pub violations: u64,
    /// A hash of all states and their outcomes. It does not depend on their order.
    pub hash: u128,
}

/// The result of a workload.
#[derive(Clone, Debug)]
pub struct Findings {
    /// One for each depth, beginning with 1.
    pub tallies: Vec<Tally>,
    /// The first broken promise that a single thread finds.
    pub broken: Option<Finding>,
}

/// A broken promise, and how it came to that.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    /// Its number in docs/promises.md, or [`PANIC`].
    pub promise: &'static str,
    /// What happened.
    pub what: String,
    /// Every crash on the way, in words.
    pub story: Vec<String>,
    /// The same crashes for `--replay`.
    pub path: Vec<String>,
}

/// How far a run has come.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// How many states of the first depth are done, with everything that follows from them.
    pub done: usize,
    /// How many there are.
    pub of: usize,
    /// How many different states of any depth there are so far.
    pub distinct: u64,
}

/// Runs one workload.
///
/// # Errors
/// A crash leaves more states than the bound.
pub fn enumerate(
    workload: &'static Workload,
    settings: &Settings,
    configure: &(dyn Fn(&mut Config) + Sync),
    progress: &(dyn Fn(Progress) + Sync),
) -> Result<Findings, String> {
    let findings = Search::new(workload, settings, configure).run(progress)?;
    if findings.broken.is_none() || settings.threads == 1 {
        return Ok(findings);
    }
    // With several threads, the first finding depends on chance. A single thread always finds the same one.
    let alone = Settings { threads: 1, first_only: true, ..settings.clone() };
    let broken = Search::new(workload, &alone, configure).run(progress)?.broken;
    Ok(Findings { broken: broken.or(findings.broken), ..findings })
}

/// Repeats the crashes of a [`Finding::path`], and tells what happens.
///
/// # Errors
/// There are no such crashes.
pub fn replay(
    workload: &'static Workload,
    path: &str,
    configure: &(dyn Fn(&mut Config) + Sync),
    say: &mut dyn FnMut(String),
) -> Result<Option<Finding>, String> {
    let settings = Settings { depth: Some(0), threads: 1, states_max: u64::MAX, first_only: true };
    let broken = Search::new(workload, &settings, configure).replay(path, say)?;
    Ok(broken.map(|broken| Finding::new(broken, None)))
}

impl Finding {
    /// `crash`: the last crash before the promise was broken. `None`: there was no crash.
    fn new(broken: Broken, crash: Option<&Crash<'_>>) -> Finding {
        let mut finding = Finding { promise: broken.promise, what: broken.what, story: Vec::new(), path: Vec::new() };
        if let Some(crash) = crash {
            crash.tell(&mut finding);
        }
        finding
    }
}

/// A state of the first depth. Threads share these out.
struct WorkItem {
    run: usize,
    point: u64,
    subset: usize,
    end: ProcessEnd,
    picks: Vec<usize>,
    rot: Option<BitFlip>,
    /// The disk at the crash.
    at: Arc<SimDisk>,
    /// The disk that was left.
    left: SimDisk,
    clients: Arc<Clients>,
    key: u128,
}

/// The run of one workload.
struct Search<'a> {
    workload: &'static Workload,
    settings: &'a Settings,
    config: Config,
    depths: Vec<DepthResult>,
    broken: Mutex<Option<Finding>>,
    too_many: Mutex<Option<String>>,
    stop: AtomicBool,
}

/// What was seen and counted at one depth.
#[derive(Default)]
struct DepthResult {
    states_seen: SeenStates<()>,
    /// Moments that were explored, each with its number of states.
    points_seen: SeenStates<u64>,
    ops: AtomicU64,
    crash_points: AtomicU64,
    states: AtomicU64,
    distinct: AtomicU64,
    violations: AtomicU64,
    hash: Mutex<u128>,
}

impl DepthResult {
    fn tally(&self) -> Tally {
        Tally {
            ops: self.ops.load(Relaxed),
            crash_points: self.crash_points.load(Relaxed),
            states: self.states.load(Relaxed),
            distinct: self.distinct.load(Relaxed),
            violations: self.violations.load(Relaxed),
            hash: *self.hash.lock().expect("no thread panics"),
        }
    }
}

impl<'a> Search<'a> {
    fn new(
        workload: &'static Workload,
        settings: &'a Settings,
        configure: &(dyn Fn(&mut Config) + Sync),
    ) -> Search<'a> {
        let mut config = (workload.config)();
        configure(&mut config);
        Search {
            workload,
            settings,
            config,
            depths: (0..settings.depth.unwrap_or(workload.depth)).map(|_| DepthResult::default()).collect(),
            broken: Mutex::new(None),
            too_many: Mutex::new(None),
            stop: AtomicBool::new(false),
        }
    }

    fn run(&self, progress: &(dyn Fn(Progress) + Sync)) -> Result<Findings, String> {
        let mut items = Vec::new();
        for run in 0.. {
            let mut explorer = Explorer::of_workload(self, run, &mut items);
            match self.workload_run(run, &mut explorer) {
                Ok(true) => {}
                Ok(false) => break,
                // Later runs would break the same promise, and never reach the last effect.
                Err(broken) => {
                    self.broken(0, broken, None);
                    break;
                }
            }
        }
        // Neighbouring states break the same promises, so a coarse pass over all of them comes before each finer one.
        let mut order = Vec::from_iter(0..items.len());
        order.sort_by_key(|index| std::cmp::Reverse(index.trailing_zeros()));
        let (next, done) = (AtomicUsize::new(0), AtomicUsize::new(0));
        std::thread::scope(|scope| {
            for _ in 0..self.settings.threads {
                scope.spawn(|| {
                    while !self.stop.load(Relaxed) {
                        let Some(index) = order.get(next.fetch_add(1, Relaxed)) else { break };
                        let item = &items[*index];
                        let crash = Crash {
                            before: None,
                            run: item.run,
                            point: item.point,
                            subset: item.subset,
                            end: item.end,
                            picks: &item.picks,
                            rot: item.rot.as_ref(),
                            disk: &item.at,
                        };
                        self.state(&item.left, &item.clients, None, 1, item.key, &crash);
                        let done = done.fetch_add(1, Relaxed) + 1;
                        let distinct = self.depths.iter().map(|depth| depth.distinct.load(Relaxed)).sum();
                        progress(Progress { done, of: items.len(), distinct });
                    }
                });
            }
        });
        if let Some(message) = self.too_many.lock().expect("no thread panics").take() {
            return Err(format!("workload {}: {message}", self.workload.name));
        }
        Ok(Findings {
            tallies: self.depths.iter().map(DepthResult::tally).collect(),
            broken: self.broken.lock().expect("no thread panics").take(),
        })
    }

    /// Runs the workload for the n-th time. `false`: there is no such run. Only a workload in which effects fail has several runs: one for
    /// each effect and each way in which it fails.
    fn workload_run(&self, run: usize, observer: &mut dyn Observer) -> Result<bool, Broken> {
        let workload = self.workload;
        let options = Options {
            sector_bytes: workload.sector_bytes,
            root_is_new: workload.before.is_none(),
            ..Options::new(workload.profile)
        };
        let mut machine = Machine::boot(&self.config, SimDisk::new(options), 0);
        let mut clients = Clients::new(workload, &self.config);
        if let Some(before) = workload.before {
            machine.run(&mut clients, &mut NoObserver, usize::MAX)?;
            self.steps(before, &mut machine, &mut clients, &mut NoObserver)?;
        }
        let before = machine.ops;
        let ways: Vec<Fault> = match workload.fails {
            FailureSelection::Nothing if run > 0 => return Ok(false),
            FailureSelection::Nothing => {
                self.steps(workload.steps, &mut machine, &mut clients, observer)?;
                self.count_ops(0, machine.ops - before);
                return Ok(true);
            }
            FailureSelection::Forces => workload.profile.failed_force.iter().map(|way| Fault::Force(*way)).collect(),
            FailureSelection::Packing => {
                let half_written = Fault::Partial { kind: IoErrorKind::NoSpace, bytes: 100 };
                vec![Fault::Error(IoErrorKind::NoSpace), Fault::Error(IoErrorKind::Other), half_written]
            }
        };
        let aim =
            if workload.fails == FailureSelection::Forces { FailingEffects::Force } else { FailingEffects::Packing };
        machine.fault = Some((aim, (run / ways.len()) as u64, ways[run % ways.len()]));
        self.steps(workload.steps, &mut machine, &mut clients, &mut AfterFault(observer))?;
        self.count_ops(0, machine.ops - before);
        Ok(machine.fault.is_none())
    }

    fn count_ops(&self, depth: usize, ops: u64) {
        if let Some(depth) = self.depths.get(depth) {
            depth.ops.fetch_add(ops, Relaxed);
        }
    }

    fn steps(
        &self,
        steps: &[WorkloadStep],
        machine: &mut Machine,
        clients: &mut Clients,
        observer: &mut dyn Observer,
    ) -> Result<(), Broken> {
        let mut boots = 0;
        for step in steps {
            if machine.process.is_over() && !matches!(step, WorkloadStep::Restart | WorkloadStep::Reboot) {
                continue;
            }
            match *step {
                WorkloadStep::Send(client, requests) => send(client, requests, machine, clients),
                WorkloadStep::Prepare(request) => {
                    machine.send(OPERATOR, request.as_bytes());
                    machine.run(clients, observer, usize::MAX)?;
                }
                WorkloadStep::Kafka(requests) => {
                    for request in requests.lines() {
                        send(KAFKA, request, machine, clients);
                        machine.run_until_answered(clients, observer)?;
                    }
                }
                WorkloadStep::WithoutRoom(request) => {
                    let used_bytes = machine.process.disk.used_bytes();
                    machine.process.disk.set_capacity(Some(used_bytes));
                    clients.history.process.was_full = true;
                    self.steps(&[WorkloadStep::Kafka(request)], machine, clients, observer)?;
                    machine.process.disk.set_capacity(None);
                }
                WorkloadStep::Effects(n) => machine.run(clients, observer, n)?,
                WorkloadStep::Quiet => machine.run(clients, observer, usize::MAX)?,
                WorkloadStep::Ms(ms) => machine.advance(ms, clients, observer)?,
                WorkloadStep::Stop => {
                    clients.history.process.is_stopping = true;
                    machine.stop();
                }
                WorkloadStep::Restart | WorkloadStep::Reboot => {
                    boots += 1;
                    let mut disk = machine.process.disk.clone();
                    disk.kill(&mut Replay::new([]));
                    if let WorkloadStep::Reboot = step {
                        disk.crash(&mut Replay::new([]));
                    }
                    let (ops, fault) = (machine.ops, machine.fault);
                    *machine = Machine::boot(&self.config, disk, boots * self.workload.restart_ms);
                    (machine.ops, machine.fault) = (ops, fault);
                    *clients = clients.restarted(false);
                }
                WorkloadStep::Has(offsets) => {
                    let left = LogImage::read(self.workload.topic, &machine.process.disk).messages;
                    if !left.keys().eq(offsets) {
                        return broken("P12", format!("the offsets {:?} are left instead of {offsets:?}", left.keys()));
                    }
                }
            }
        }
        Ok(())
    }

    /// Recovers a state and checks it. Then explores the crashes of that recovery.
    fn state(
        &self,
        left: &SimDisk,
        clients: &Clients,
        expected: Option<&Recovered>,
        depth: usize,
        key: u128,
        crash: &Crash<'_>,
    ) {
        let recovered = self.recover(left, clients, expected, depth, &mut NoObserver);
        let mut hash = StateHash::new();
        hash.wide(key);
        match &recovered {
            Ok(contents) => contents.hash(&mut hash),
            Err(broken) => hash.bytes(broken.promise.as_bytes()),
        }
        let mut sum = self.depths[depth - 1].hash.lock().expect("no thread panics");
        *sum = sum.wrapping_add(hash.finish());
        drop(sum);
        match recovered {
            Err(broken) => self.broken(depth, broken, Some(crash)),
            // After a flipped bit only this recovery is checked, and not its crashes.
            Ok(_) if depth == self.depths.len() || left.is_damaged() || self.stop.load(Relaxed) => {}
            Ok(contents) => {
                // The same recovery again, now with crashes: each must end with the same contents.
                let mut explorer = Explorer::of_recovery(self, depth + 1, (&contents, crash.end), crash);
                let again = self.recover(left, clients, expected, depth, &mut explorer);
                assert!(again.is_ok());
            }
        }
    }

    /// Starts a broker on the disk and reads everything back. Returns what was read.
    fn recover(
        &self,
        left: &SimDisk,
        clients: &Clients,
        expected: Option<&Recovered>,
        depth: usize,
        observer: &mut dyn Observer,
    ) -> Result<Recovered, Broken> {
        let attempt = catch_unwind(AssertUnwindSafe(|| {
            let mut machine = Machine::boot(&self.config, left.clone(), depth as i64 * self.workload.restart_ms);
            let mut clients = clients.clone();
            clients.history.excuses.count_apart();
            let recovered =
                ReadBack { workload: self.workload, machine: &mut machine, clients: &mut clients, observer }
                    .run(expected);
            if observer.counts() {
                self.count_ops(depth, machine.ops);
            }
            recovered
        }));
        attempt.unwrap_or_else(|panic| {
            let text = panic.downcast_ref::<&str>().map(|text| text.to_string());
            let what = text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_default();
            Err(Broken { promise: PANIC, what })
        })
    }

    fn broken(&self, depth: usize, broken: Broken, crash: Option<&Crash<'_>>) {
        if let Some(depth) = depth.checked_sub(1) {
            self.depths[depth].violations.fetch_add(1, Relaxed);
        }
        self.broken.lock().expect("no thread panics").get_or_insert_with(|| Finding::new(broken, crash));
        if self.settings.first_only {
            self.stop.store(true, Relaxed);
        }
    }

    fn replay(&self, path: &str, say: &mut dyn FnMut(String)) -> Result<Option<Broken>, String> {
        let mut crashes = path.split('/');
        let first = crashes.next().unwrap_or_default();
        let (run, first) =
            first.split_once(':').ok_or("a path begins with the number of a run and a colon, as in 0:17.0p")?;
        let run = run.parse().map_err(|_| format!("{run} is not the number of a run"))?;
        let mut seeker = CrashFinder::parse(first)?;
        if let Err(broken) = self.workload_run(run, &mut seeker) {
            return Ok(Some(broken));
        }
        let (mut left, mut clients) = seeker.found.take().ok_or(format!("the workload has no crash {first}"))?;
        say(seeker.told);
        let mut expected = None;
        for depth in 1.. {
            let recovered = self.recover(&left, &clients, expected.as_ref(), depth, &mut NoObserver);
            let contents = match recovered {
                Err(broken) => return Ok(Some(broken)),
                Ok(contents) => contents,
            };
            say(format!("recovery {depth} ends with {}", contents.summary()));
            let Some(crash) = crashes.next() else { return Ok(None) };
            let mut seeker = CrashFinder::parse(crash)?;
            let _ = self.recover(&left, &clients, expected.as_ref(), depth, &mut seeker);
            let found = seeker.found.take().ok_or(format!("recovery {depth} has no crash {crash}"))?;
            say(seeker.told);
            expected = if seeker.before_ready && seeker.end == ProcessEnd::Killed { Some(contents) } else { None };
            (left, clients) = found;
        }
        Ok(None)
    }
}

fn send(client: ClientId, requests: &str, machine: &mut Machine, clients: &mut Clients) {
    let mut bytes = Vec::new();
    for line in requests.lines() {
        let call = clients.call_for(line.trim_start_matches('!'));
        bytes.extend(clients.send(client, call, line.starts_with('!')));
    }
    machine.send(client, &bytes);
}

/// Observes only after the fault of this run has happened.
struct AfterFault<'a>(&'a mut dyn Observer);

impl Observer for AfterFault<'_> {
    fn at(&mut self, machine: &Machine, clients: &Clients) -> Result<(), Broken> {
        if machine.fault.is_some() { Ok(()) } else { self.0.at(machine, clients) }
    }
}
