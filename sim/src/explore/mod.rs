//! The world in which all features meet: clients of every protocol on the same topics, on a machine with copies and
//! a store, under every fault. One [`Decider`] takes all choices, so every run has a tape.
//!
//! | question | file |
//! |---|---|
//! | which features and faults a seed has | `plan.rs` |
//! | the phases of a run | `storm.rs`, `calm.rs`, `age.rs` |
//! | when effects run, and requests travel | `schedule.rs`, `network.rs` |
//! | which effect fails, how, and which has met which fault | `trigger.rs`, `effects.rs`, `coverage.rs` |
//! | how a process starts and ends | `process.rs` |
//! | what happens to disks and machines | `disks.rs`, `takeover.rs`, `backup.rs`, `damage.rs`, `havoc/` |
//! | two machines that look after each other | `pair.rs`, `partner.rs` |
//! | what clients do in several steps | `episodes.rs`, `groups.rs`, `resident.rs`, `transactions.rs` |
//! | ACLs, SCRAM users, a reader of `__consumer_offsets` | `provisioning.rs`, `administrators.rs`, `monitor.rs` |
//! | limits of queues, schedules, priorities | `limits.rs`, `recurring.rs`, `priorities.rs` |
//! | turns and debounce by key, results, flows | `turns.rs`, `debounce.rs`, `results.rs`, `flows.rs`, `own_queue.rs` |
//! | declarations of queues | `declarations.rs` |
//! | malformed requests | `malformed.rs` |
//! | interrupted recoveries, `verify` and `repair`, on a copy of the disk | `audit.rs` |
//! | how some runs end | `review.rs`, `pressure.rs`, `detection.rs` |
//! | faults in several steps | `coincidences.rs` |
//!
//! The clients are in `clients/`, what they were told in `history/`, and the checkers in `check/`.

mod administrators;
mod age;
mod audit;
mod backup;
mod calm;
mod coincidences;
pub mod coverage;
mod damage;
mod debounce;
mod declarations;
mod detection;
mod direct;
mod disks;
mod effects;
mod episodes;
mod flows;
mod frozen;
mod groups;
mod havoc;
mod limits;
mod malformed;
mod monitor;
mod network;
mod own_queue;
mod pair;
mod partner;
mod plan;
mod pressure;
mod priorities;
mod process;
mod provisioning;
mod recurring;
mod resident;
mod results;
mod review;
mod schedule;
mod state;
mod storm;
mod takeover;
mod transactions;
mod trigger;
mod turns;
mod whole_topic;

pub use crate::verdict::{Finished, Stats, Verdict};
pub use plan::Preset;

use crate::driver::panics;
use crate::excuse::Obligations;
use crate::feature::{Feature, Meetings};
use crate::mutant::Mutant;
use crate::tape::Decider;
use state::{EarlyEnd, Flow, World};
use std::collections::BTreeMap;

/// The first comment of this world's tapes.
pub(crate) const TAPE_HEADING: &str = "plimsoll-sim tape 2";

/// A finished run.
pub struct Explored {
    /// Its verdict, its tape and its trace.
    pub finished: Finished,
    /// Which features and faults have met.
    pub meetings: Meetings,
    /// How often each thing has happened that the checks are there for.
    pub census: BTreeMap<&'static str, u64>,
    /// How much of each promise was checked.
    pub obligations: Obligations,
}

impl Explored {
    /// An entry of the census.
    pub fn count(&self, what: &str) -> u64 {
        self.census.get(what).copied().unwrap_or(0)
    }
}

/// Runs the world to its end. A tape needs no preset. `keep_words`: the trace keeps its text.
pub fn run(decider: Decider, preset: Preset, mutant: Option<Mutant>, keep_words: bool) -> Explored {
    World::new(decider, preset, mutant, &|_| {}, keep_words).explore()
}

/// Runs [`Preset::ONE_DISK`] with a storm that ends after so many steps.
pub(crate) fn run_for_steps(decider: Decider, mutant: Option<Mutant>, steps_max: u64) -> Explored {
    World { steps_max, ..World::new(decider, Preset::ONE_DISK, mutant, &|_| {}, false) }.explore()
}

impl World {
    fn explore(mut self) -> Explored {
        let verdict = match panics::catch(|| self.live()) {
            Ok(Ok(())) => Verdict::Clean,
            Ok(Err(EarlyEnd::GivenUp(excuse))) => {
                self.history.excuses.waive("P22", excuse, self.history.live_logs().len());
                self.history.count("runs that lost too much to go on");
                Verdict::Clean
            }
            Ok(Err(EarlyEnd::Broken(broken))) => Verdict::Broken(broken),
            Err(words) => Verdict::Panicked(words),
        };
        self.add_step(format_args!("the end: {}", verdict.words()));
        let has_struck = |hazard| Feature::ALL.iter().any(|feature| self.history.meetings.has_struck(*feature, hazard));
        self.stats.armed_never_fired = self.plan.hazards.iter().filter(|hazard| !has_struck(**hazard)).count() as u64;
        let mut tape = self.dice.decider.take_tape();
        tape.comments.push(TAPE_HEADING.into());
        let (hash, steps, unmet) = (self.trace.hash(), self.trace.steps, self.dice.decider.unmet());
        let finished = Finished { verdict, hash, steps, stats: self.stats, tape, unmet, trace: self.trace };
        let obligations = self.history.excuses.obligations();
        Explored { finished, obligations, meetings: self.history.meetings, census: self.history.census }
    }

    fn live(&mut self) -> Flow {
        self.storm()?;
        let earlier = self.disk().clone();
        self.calm()?;
        self.dice.scope = "end".into();
        if self.dice.percent_aside("the tools are audited", 10) {
            self.audit_tools()?;
        }
        self.make_room_for_ending();
        let is_small = self.machine.config.memory_bytes > 0;
        let on_one_disk = u32::from(!self.plan.has_copies());
        let endings = [
            ("nothing", if self.plan.is_dense { 5000 } else { 130 }),
            ("weeks", u32::from(!self.has_wild_clock)),
            ("a rush", 12 * u32::from(is_small)),
            ("a review", 30),
            ("slow readers", 4),
            ("a small disk", 15 * on_one_disk),
            ("damage", 40 * on_one_disk),
        ];
        match self.dice.weighted("then", &endings) {
            "a review" => self.review(),
            "slow readers" => self.readers_stall(),
            "a small disk" => self.broker_fills_disk(),
            "damage" => self.damage_is_detected(&earlier),
            "weeks" => self.age(),
            "a rush" => self.rush_of_producers(),
            _ if self.dice.percent("members rebalance", self.plan.with(Feature::KafkaGroups, 15)) => {
                self.members_rebalance()
            }
            _ => Ok(()),
        }
    }

    /// The endings add topics and groups, which are rightly refused if the run has used up the half for state (P13).
    fn make_room_for_ending(&mut self) {
        let budget = self.machine.config.memory_bytes;
        if budget > 0 && self.machine.broker().is_some_and(|broker| broker.memory_bytes() > budget / 8 * 3) {
            self.add_step(format_args!("the operator raises the memory"));
            self.machine.config.memory_bytes *= 2;
            self.machine.reconfigure();
        }
    }
}
