//! The world that the broker runs in: a disk, a network, clients, an operator and a clock. All of it runs in one thread, and one
//! [`Decider`] decides everything that is left open.
//!
//! Time is virtual. Everything that is going to happen stands on the agenda with its time: effects on the disk, their completions,
//! pieces of requests, the next action of each client. The world always takes the earliest entry. A run varies how long things
//! take, and so the order in which they happen. The process may be killed, and the power may fail, after every effect. That includes
//! the effects of a recovery, and of the recovery after that one.
//!
//! A run has three parts. In the **storm** all the faults of its `Plan` happen. In the **calm** nothing fails any more, and every
//! request must be answered. In the **audit** one client reads everything, then once more after a power loss, and once more after a
//! clean stop.
//!
//! | question | file |
//! |---|---|
//! | how a world is drawn | `plan.rs` |
//! | what clients do | `clients/` |
//! | how bytes travel | `network.rs` |
//! | how the process starts, stops and dies | `process.rs` |
//! | when an effect runs, and what a tape calls it | `effects.rs` |
//! | how an effect fails | `faults.rs` |
//! | what the operator does | `operator.rs` |
//! | a disk that the broker fills itself | `small_disk.rs` |
//! | what may be removed from the disk | `removal.rs` |
//! | what is read back at the end | `audit.rs` |
//! | damage that can only be detected | `damage.rs` |
//! | whether an interrupted recovery ends like one that was not interrupted | `interrupted_recovery.rs` |
//! | which effect has met which fault | `coverage.rs` |

mod audit;
mod clients;
mod coverage;
mod damage;
mod effects;
mod faults;
mod interrupted_recovery;
mod network;
mod operator;
mod plan;
mod process;
mod removal;
mod small_disk;
mod stranger;

pub use coverage::{Coverage, EffectFate, Phase};

use crate::checker::Checker;
use crate::disk::{Options, SimDisk};
use crate::mutant::Mutation;
use crate::promise::Broken;
use crate::tape::{Decider, Tape};
use crate::trace::{Lane, Trace};
use audit::Audit;
use clients::Client;
use damage::Evidence;
use effects::EffectNames;
use network::Connection;
use plan::{Plan, Rates, Trouble};
use plimsoll_core::effect::EffectId;
use plimsoll_core::engine::access::Users;
use plimsoll_core::engine::broker::Broker;
use plimsoll_core::engine::effect::{ConnectionId, Effect, IoError, Outcome};
use plimsoll_core::engine::event::{Event, Now};
use process::Process;
use std::collections::{BTreeMap, BTreeSet};

const MICROS: u64 = 1_000;
const MILLIS: u64 = 1_000_000;
const SECONDS: u64 = 1_000_000_000;
/// A storm that takes more steps than this is ended.
const STORM_STEPS_MAX: u64 = 60_000;
/// How many steps and how much time the broker has to answer everything, once nothing fails any more.
const CALM_STEPS_MAX: u64 = 400_000;
const CALM_NS_MAX: u64 = 3_600 * SECONDS;

/// How a run ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// Every promise was kept.
    Clean,
    /// A promise was broken.
    Broken(Broken),
    /// Nothing fails any more, and still a request is never answered, a message never delivered or a process never ready.
    Stuck(String),
    /// The core panicked.
    Panicked(String),
}

impl Verdict {
    /// The number of the promise, or one word for the other verdicts.
    pub fn promise(&self) -> &'static str {
        match self {
            Verdict::Clean => "none",
            Verdict::Broken(broken) => broken.promise,
            Verdict::Stuck(_) => "liveness",
            Verdict::Panicked(_) => "panic",
        }
    }

    /// What happened, in a sentence.
    pub fn words(&self) -> &str {
        match self {
            Verdict::Clean => "every promise was kept",
            Verdict::Broken(broken) => &broken.what,
            Verdict::Stuck(words) | Verdict::Panicked(words) => words,
        }
    }
}

impl From<Broken> for Verdict {
    fn from(broken: Broken) -> Verdict {
        Verdict::Broken(broken)
    }
}

/// The figures of a run.
#[derive(Clone, Debug, Default)]
pub struct Stats {
    /// Requests that were answered.
    pub requests: u64,
    /// Forces of files and directories.
    pub forces: u64,
    /// New segments while serving.
    pub rolls: u64,
    /// Segments that were packed.
    pub packed: u64,
    /// How often the process was killed. A process that ended by itself does not count.
    pub kills: u64,
    /// Power losses.
    pub power_losses: u64,
    /// Starts of the process.
    pub starts: u64,
    /// Starts that ended before the process was ready.
    pub recoveries_interrupted: u64,
    /// Effects that failed.
    pub faults: u64,
    /// Kinds of trouble that the plan allowed and that never happened.
    pub armed_never_fired: u64,
    /// How often each kind of effect ended in which way, in which phase.
    pub coverage: Coverage,
}

/// A finished run.
pub struct Finished {
    /// How it ended.
    pub verdict: Verdict,
    /// The hash of everything that happened.
    pub hash: u128,
    /// How many steps it had.
    pub steps: u64,
    /// Its figures.
    pub stats: Stats,
    /// Its decisions, if they were recorded.
    pub tape: Tape,
    /// Lines of the replayed tape that were never asked for.
    pub unmet: Vec<String>,
    /// The trace, with text if that was asked for.
    pub trace: Trace,
}

/// An entry of the agenda.
enum Todo {
    /// The broker is told how an effect ended.
    Complete { id: EffectId, effect: Effect, result: Result<Outcome, IoError> },
    /// A piece of a request arrives at the broker.
    Arrive(ConnectionId),
    /// The client takes bytes that were sent to it.
    Take(ConnectionId),
    /// A client that had stopped reading reads again.
    TakeAgain(ConnectionId),
    /// A mutant counts bytes as sent that the client has not taken.
    CountAsSent(ConnectionId, u64),
    /// The broker closes its end of a connection.
    Gone(ConnectionId),
    /// A connection is reset.
    ResetNow(ConnectionId),
    /// The next action of a client.
    Turn(usize),
    /// The next action of the auditor.
    AuditTurn,
    /// The process ends by itself.
    Exit { stopped: bool },
    /// From now on the process may give up its clean stop (`--stop-timeout`).
    StopLate,
    /// The process must have stopped by now.
    StopOverdue,
    /// A new process starts.
    Restart,
}

/// The parts of a run. Their names are in the trace, and so in the hash of the run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Part {
    Storm,
    Calm,
    Audit,
    Over,
}

/// Everything that exists in a run.
pub struct World {
    d: Decider,
    plan: Plan,
    rates: Rates,
    trace: Trace,
    disk: SimDisk,
    mutation: Mutation,
    part: Part,
    part_steps: u64,
    steps_max: u64,
    part_began_ns: u64,
    now_ns: u64,
    wall_offset_ms: i64,
    /// The latest wall time that the broker was ever told.
    wall_max_ms: i64,
    /// By time and order of entry. Each entry has the number of the process that it belongs to; 0: it belongs to none.
    agenda: BTreeMap<(u64, u64), (u32, Todo)>,
    entries: u64,
    process: Process,
    /// The number of the process that runs, or of the next one.
    life: u32,
    names: EffectNames,
    /// The moment at which the last process ended, as tapes call it.
    died: String,
    conns: BTreeMap<ConnectionId, Connection>,
    next_connection: u64,
    clients: Vec<Client>,
    audit: Audit,
    evidence: Evidence,
    checker: Checker,
    stats: Stats,
    /// The kinds of trouble that have happened.
    fired: BTreeSet<Trouble>,
    /// The process before this one ended before it was ready.
    interrupted: bool,
    /// The recoveries that continue what interrupted ones began.
    chain: Option<interrupted_recovery::Chain>,
    /// Some process has been ready.
    was_ready: bool,
    /// The phase of the effect that was executed last.
    phase: Phase,
}

/// `Err` ends the run.
type Flow = Result<(), Verdict>;

/// Runs a world to its end.
pub fn run(d: Decider, mutation: Mutation, keep_words: bool) -> Finished {
    run_until(d, mutation, keep_words, u64::MAX)
}

/// Runs a world to its end, or for this many steps. Without a finding by then, the verdict is clean.
pub(crate) fn run_until(d: Decider, mutation: Mutation, keep_words: bool, steps_max: u64) -> Finished {
    let mut world = World::new(d, mutation, keep_words);
    world.steps_max = steps_max;
    let verdict = match world.live() {
        Ok(()) => Verdict::Clean,
        Err(verdict) => verdict,
    };
    world.finish(verdict)
}

impl World {
    fn new(mut d: Decider, mutation: Mutation, keep_words: bool) -> World {
        let mut plan = Plan::draw(&mut d);
        mutation.plant(&mut plan.config);
        // All clients are operators, but for one (see `stranger.rs`).
        plan.config.users = Some(Users::default());
        let options = Options { sector_bytes: plan.sector_bytes, root_is_new: true, ..Options::new(plan.profile) };
        let checker = Checker::new(&plan.config, plan.jobs);
        // Those at the end, because the first one is a producer.
        let first_named = plan.clients.len().saturating_sub(plan.named);
        let clients = plan.clients.iter().enumerate();
        let clients = clients.map(|(at, role)| Client::new(*role, at >= first_named)).collect();
        World {
            rates: plan.rates.clone(),
            plan,
            d,
            trace: Trace::new(keep_words),
            disk: SimDisk::new(options),
            mutation,
            part: Part::Storm,
            part_steps: 0,
            steps_max: u64::MAX,
            part_began_ns: 0,
            now_ns: SECONDS,
            wall_offset_ms: 1_700_000_000_000,
            wall_max_ms: 0,
            agenda: BTreeMap::new(),
            entries: 0,
            process: Process::default(),
            life: 0,
            names: EffectNames::default(),
            died: String::new(),
            conns: BTreeMap::new(),
            next_connection: 0,
            clients,
            audit: Audit::default(),
            evidence: Evidence::default(),
            checker,
            stats: Stats::default(),
            fired: BTreeSet::new(),
            interrupted: false,
            chain: None,
            was_ready: false,
            phase: Phase::FirstStart,
        }
    }

    fn live(&mut self) -> Flow {
        self.at(self.now_ns, Todo::Restart);
        for client in 0..self.clients.len() {
            self.at(self.now_ns + client as u64 * MICROS, Todo::Turn(client));
        }
        while self.part != Part::Over {
            if self.trace.steps > self.steps_max {
                return Ok(());
            }
            self.step()?;
        }
        if self.checker.damaged {
            return Ok(self.tools().repair_leaves_no_damage(self.disk.clone())?);
        }
        Ok(self.checker.everyone_got_everything()?)
    }

    fn finish(mut self, verdict: Verdict) -> Finished {
        self.trace.note(self.now_ns, Lane::World, format_args!("the end: {}", verdict.words()));
        self.trace.bytes(&self.disk.hash().to_be_bytes());
        self.stats.requests = self.checker.replies;
        let never_fired = |trouble: &&Trouble| self.plan.rates.of(**trouble).times > 0 && !self.fired.contains(trouble);
        self.stats.armed_never_fired = Trouble::ALL.iter().filter(never_fired).count() as u64;
        Finished {
            verdict,
            hash: self.trace.hash(),
            steps: self.trace.steps,
            stats: self.stats,
            tape: self.d.take_tape(),
            unmet: self.d.unmet(),
            trace: self.trace,
        }
    }

    fn now(&self) -> Now {
        Now { monotonic_ns: self.now_ns, wall_ms: self.wall_offset_ms + (self.now_ns / MILLIS) as i64 }
    }

    /// Puts something on the agenda that happens whatever becomes of the process.
    fn at(&mut self, at_ns: u64, todo: Todo) {
        self.entries += 1;
        self.agenda.insert((at_ns, self.entries), (0, todo));
    }

    /// Puts something on the agenda that is cancelled when the process ends.
    fn in_this_life(&mut self, at_ns: u64, todo: Todo) {
        self.entries += 1;
        self.agenda.insert((at_ns, self.entries), (self.life, todo));
    }

    /// Takes the earliest entry of the agenda, effect on the disk, or wake-up of the broker.
    fn step(&mut self) -> Flow {
        self.part_steps += 1;
        self.change_part()?;
        let on_disk = self.next_on_disk();
        let on_agenda = self.agenda.first_key_value().map(|(key, _)| *key);
        let wake = self.process.broker.as_ref().and_then(Broker::next_wake);
        let first = [on_disk.map(|(at, _)| at), on_agenda.map(|(at, _)| at), wake].into_iter().flatten().min();
        let Some(first) = first else {
            if self.part == Part::Storm {
                return self.begin_calm();
            }
            return Err(Verdict::Stuck(format!("nothing is left to happen: {}", self.whereabouts())));
        };
        self.now_ns = self.now_ns.max(first);
        self.checker.time_is(self.now_ns);
        if let Some((at, id)) = on_disk
            && at == first
        {
            return self.execute(id);
        }
        if on_agenda.is_some_and(|(at, _)| at == first) {
            let (_, (life, todo)) = self.agenda.pop_first().expect("just seen");
            if life != 0 && life != self.life {
                return Ok(());
            }
            return self.carry_on(todo);
        }
        self.tell(Event::Wake)
    }

    fn carry_on(&mut self, todo: Todo) -> Flow {
        match todo {
            Todo::Complete { id, effect, result } => self.complete(id, &effect, result),
            Todo::Arrive(connection) => self.arrive(connection),
            Todo::Take(connection) => self.take(connection),
            Todo::TakeAgain(connection) => {
                self.take_again(connection);
                Ok(())
            }
            Todo::CountAsSent(connection, bytes) => {
                if self.conns.contains_key(&connection) {
                    self.tell(Event::Sent { connection, bytes })?;
                }
                Ok(())
            }
            Todo::Gone(connection) => self.gone(connection),
            Todo::ResetNow(connection) => self.reset(connection),
            Todo::Turn(client) => self.turn(client),
            Todo::AuditTurn => self.audit_turn(),
            Todo::Exit { stopped } => self.exit(stopped),
            Todo::StopLate => {
                self.checker.stop_is_late();
                Ok(())
            }
            Todo::StopOverdue => Err(Verdict::Stuck("the process was asked to stop and still runs".into())),
            Todo::Restart => self.restart(),
        }
    }

    fn change_part(&mut self) -> Flow {
        match self.part {
            Part::Storm => {
                let done = self.clients.iter().all(|client| client.is_done());
                if done || self.part_steps > STORM_STEPS_MAX {
                    return self.begin_calm();
                }
            }
            Part::Calm if self.is_quiet() => return self.begin_audit(),
            Part::Calm | Part::Audit => {
                let spent = self.now_ns - self.part_began_ns;
                if self.part_steps > CALM_STEPS_MAX || spent > CALM_NS_MAX {
                    return Err(Verdict::Stuck(format!(
                        "nothing fails any more, but after {} steps and {} s: {}",
                        self.part_steps,
                        spent / SECONDS,
                        self.whereabouts()
                    )));
                }
            }
            Part::Over => {}
        }
        Ok(())
    }

    /// From here on nothing fails, so every valid request must be answered.
    fn begin_calm(&mut self) -> Flow {
        self.enter(Part::Calm);
        self.rates = Rates::CALM;
        self.disk.set_capacity(None);
        self.calm_clients();
        Ok(())
    }

    fn begin_audit(&mut self) -> Flow {
        self.enter(Part::Audit);
        self.disconnect_clients();
        self.raise_memory()?;
        self.make_jobs_due();
        self.evidence.backup = Some(self.disk.clone());
        self.audit.begin();
        self.at(self.now_ns, Todo::AuditTurn);
        Ok(())
    }

    fn enter(&mut self, part: Part) {
        self.part = part;
        self.part_steps = 0;
        self.part_began_ns = self.now_ns;
        self.trace.note(self.now_ns, Lane::World, format_args!("the {part:?} begins"));
    }

    /// What everybody waits for, for the message of a run that is stuck.
    fn whereabouts(&self) -> String {
        let waiting: Vec<String> = self
            .conns
            .iter()
            .filter(|(id, _)| self.checker.unanswered(**id) > 0)
            .map(|(id, conn)| format!("{} waits for {} replies", conn.who(), self.checker.unanswered(*id)))
            .collect();
        format!(
            "process {}, {}; {} effects pending; {}; audit: {}",
            self.life,
            if self.process.broker.is_none() {
                "not running"
            } else if self.checker.is_ready() {
                "ready"
            } else {
                "recovering"
            },
            self.process.pending.len(),
            if waiting.is_empty() { "no client waits".to_owned() } else { waiting.join(", ") },
            self.audit.whereabouts(),
        )
    }
}
