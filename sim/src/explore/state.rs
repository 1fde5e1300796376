//! Everything that exists in a run.

use super::administrators::Provisioning;
use super::coverage::{Phase, Sequences};
use super::havoc::DamageExtent;
use super::plan::{Plan, Preset};
use crate::check::survival::{DroppedMessage, Survival};
use crate::clients::client::Client;
use crate::clients::{self};
use crate::dice::Dice;
use crate::disk::{EffectKind, Seeded, SimDisk};
use crate::excuse::Excuse;
use crate::feature::{Feature, Hazard};
use crate::history::History;
use crate::history::call::{Limits, Moment, Outcome};
use crate::history::log::RETAIN_MS;
use crate::machine::{Machine, Reach, SimLink, Store};
use crate::mutant::{Mutant, Mutation};
use crate::promise::Broken;
use crate::tape::Decider;
use crate::trace::{Kind, Lane, Trace};
use crate::verdict::Stats;
use plimsoll_core::api::Level;
use plimsoll_core::config::{Config, XaddLevel};
use plimsoll_core::effect::{ConnectionId, CopyId, EffectId};
use plimsoll_core::settings::Setting;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

pub(super) const MONTH_MS: i64 = 30 * 24 * 3_600_000;
pub(super) const MILLIS: u64 = 1_000_000;
/// How long the broker may take to make progress once it can (P22).
pub(super) const PROGRESS_MS: u64 = 60_000;
/// Leader epochs follow the clock only from 2026 on. That is so long after the simulated clock begins.
const UNTIL_CLOCK_COUNTS_MS: i64 = 100_000_000_000;

/// Why a run ends before its last phase.
pub(super) enum EarlyEnd {
    Broken(Broken),
    /// So much is lost that the broker rightly leaves the decision to a person.
    GivenUp(Excuse),
}

impl From<Broken> for EarlyEnd {
    fn from(broken: Broken) -> EarlyEnd {
        EarlyEnd::Broken(broken)
    }
}

pub(super) type Flow<T = ()> = Result<T, EarlyEnd>;

pub(super) fn fail<T>(promise: &'static str, what: impl Into<String>) -> Flow<T> {
    Err(EarlyEnd::Broken(Broken { promise, what: what.into() }))
}

pub(super) struct World {
    pub(super) dice: Dice,
    pub(super) plan: Plan,
    pub(super) history: History,
    pub(super) clients: Vec<Client>,
    /// The last reply that any client has got.
    pub(super) last_reply: Vec<Outcome>,
    pub(super) machine: Machine,
    pub(super) store: Rc<RefCell<Store>>,
    /// How many machines there have been.
    pub(super) machines: u8,
    pub(super) standby: Option<Machine>,
    /// The other machine, while the world has a pair.
    pub(super) partner: Option<Partner>,
    pub(super) backup: Option<Backup>,
    pub(super) resident: Option<Resident>,
    pub(super) provisioning: Provisioning,
    pub(super) process: ProcessState,
    pub(super) copies: Copies,
    /// What the next process must have, if that does not follow from its directory.
    pub(super) expected: Option<Survival>,
    /// The page cache has been right since a process was last ready.
    pub(super) has_page_cache: bool,
    pub(super) has_right_clock: bool,
    /// It is set by months. Then ids don't expire, because the checkers know of no window.
    pub(super) has_wild_clock: bool,
    /// See `recurring.rs` and `priorities.rs`.
    pub(super) has_schedule: bool,
    pub(super) has_priorities: bool,
    /// See `own_queue.rs`.
    pub(super) has_keyed_queues: bool,
    /// Nothing is drawn that interrupts a start.
    pub(super) is_calm: bool,
    /// The next start may be refused for damage.
    pub(super) may_need_repair: bool,
    /// While a round of damage lasts, the disks can't be compared with the history.
    pub(super) havoc: Option<DamageExtent>,
    pub(super) trigger: Option<Trigger>,
    /// That of the next start, or of the one that runs.
    pub(super) phase_of_start: Phase,
    /// No action begins after so many steps.
    pub(super) steps_max: u64,
    pub(super) order: EffectOrder,
    /// How many effects have run in that order.
    pub(super) reordered: u64,
    /// How many effects of the store have run in a row.
    pub(super) store_turns: u64,
    pub(super) trace: Trace,
    pub(super) stats: Stats,
}

/// What is known of the process that runs.
#[derive(Default)]
pub(super) struct ProcessState {
    pub(super) ready: Option<Moment>,
    /// The names of the copies that count for `REPLICATED`.
    pub(super) counted: BTreeSet<String>,
    pub(super) left_out: Vec<CopyId>,
    /// A disk or the store was away, or another broker used the store.
    pub(super) is_hindered: bool,
    /// When a pause has first held back each effect of a copy.
    pub(super) withheld_since_ns: BTreeMap<(CopyId, EffectId), u64>,
    /// The names of the copies in which that has lasted for over half of their timeout, each with the time until
    /// which the broker can rightly give it up for that.
    pub(super) slow_until_ns: BTreeMap<String, u64>,
    /// It has said that clients use too much memory (P13).
    pub(super) evicts_clients: bool,
    /// How many closed connections that has excused.
    pub(super) evictions_used: u64,
    /// A file that it writes was removed from its primary.
    pub(super) has_lost_file: bool,
    /// It has said that it refuses requests for lack of memory.
    pub(super) lacked_memory: bool,
    /// It has said that dead letters can't be stored.
    pub(super) letters_wait: bool,
    /// Until then it may take the disk for full.
    pub(super) full_until_ns: u64,
    /// It knows that another directory may have served before it.
    pub(super) takes_over: bool,
    pub(super) sequences: Sequences,
}

/// What is known of the directories, across processes.
#[derive(Default)]
pub(super) struct Copies {
    /// The store named a relay log when the world last looked.
    pub(super) has_relay_record: bool,
    /// The directory that the last start has chosen.
    pub(super) primary: u32,
    /// How many starts have begun after that one.
    pub(super) starts_since_choice: u32,
    /// The one from which a broker was last ready, unless its disk is lost.
    pub(super) served_from: Option<CopyId>,
    /// How many directories `REPLICATED` needs.
    pub(super) needed: u64,
    /// All copies have been complete on this machine.
    pub(super) were_complete: bool,
    /// Since they were last complete: how many disks were lost, and how many were missing at a start.
    pub(super) lost: u64,
    pub(super) missed: u64,
    /// The store has counted while no other directory did, so it can be newer than all of them.
    pub(super) is_store_ahead: bool,
    /// The members have been ended on this machine, so a former primary or a handover can bring others back.
    pub(super) has_ended_members: bool,
    /// The last broker that was ready has stopped cleanly, so it can hand its members over to a copy.
    pub(super) was_stopped: bool,
    /// It fails during the next start.
    pub(super) away: Option<CopyId>,
    /// Durable messages that a broker had to go on without, each with the disk that has it.
    pub(super) stranded: Vec<(CopyId, DroppedMessage)>,
    /// Those of these disks that an interrupted start has chosen since. They count as copies again.
    pub(super) chosen_in_vain: BTreeSet<CopyId>,
}

/// Which of the effects that can run is the next.
pub(super) enum EffectOrder {
    OldestFirst,
    NewestFirst,
    Shuffled(Seeded),
}

/// See `partner.rs`.
pub(super) struct Partner {
    pub(super) machine: Machine,
    pub(super) wire: SimLink,
    /// Its power fails after so many more effects that change a disk or the store.
    pub(super) changes_until_crash: Option<u32>,
    /// It was the primary, and is not started again yet.
    pub(super) is_down: bool,
    /// The primary's connections up to this one are from a time without a standby.
    pub(super) alone_up_to: ConnectionId,
}

/// See `resident.rs`.
pub(super) struct Resident {
    /// A request with its id and its generation.
    pub(super) request: serde_json::Value,
    pub(super) joined_ns: u64,
    pub(super) expected: ExpectedRole,
}

/// What the broker must take the resident for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ExpectedRole {
    Member,
    Unknown,
    Either,
}

pub(super) struct Backup {
    pub(super) disk: SimDisk,
    pub(super) begun: Moment,
}

/// A fault that waits for an effect. It counts only the effects that it aims at, from the action that has set it.
pub(super) struct Trigger {
    pub(super) hazard: Hazard,
    pub(super) aim: TriggerFilter,
    /// How many such effects pass before it.
    pub(super) skips: usize,
    pub(super) scope: String,
}

/// The effects that a trigger counts. All but `Kind` are those of the primary.
#[derive(Clone, Copy)]
pub(super) enum TriggerFilter {
    Kind(EffectKind),
    InPhase(EffectKind, Phase),
    /// Their paths end with this text.
    AtPath(EffectKind, &'static str),
    /// Any of those that `trigger.rs` lists.
    Rarest,
}

impl World {
    pub(super) fn new(
        decider: Decider,
        preset: Preset,
        mutant: Option<Mutant>,
        change: &dyn Fn(&mut Config),
        keep_words: bool,
    ) -> World {
        let mut dice = Dice { decider, scope: "plan".into() };
        let plan = Plan::draw(&mut dice, preset);
        let mut config = plan.draw_config(&mut dice);
        let mutation = mutant.map_or_else(Mutation::none, Mutation::of);
        mutation.plant(&mut config);
        change(&mut config);
        let has_right_clock = !dice.percent("a clock from before 2026", 25);
        let has_wild_clock = dice.percent_aside("a wild clock", plan.against(Hazard::Clock, 20).min(50));
        if has_wild_clock {
            config.transactional_id_expiry_ms = 1000 * MONTH_MS as u64;
            config.topic_defaults.set(Setting::DedupMs, Some(1000 * MONTH_MS as u64));
        }
        let mut history = History::default();
        history.has_store = plan.has_store;
        (history.topics, history.padding_bytes) = (plan.draw_topics(&mut dice), config.pad_forces.into());
        if history.topics.iter().any(|topic| topic.plan.inherits_age) {
            config.topic_defaults.set(Setting::RetainMs, Some(RETAIN_MS as u64));
        }
        history.has_total_capacity = config.total_capacity_bytes > 0;
        let has_queues = plan.with(Feature::Jobs, 1) + plan.with(Feature::Queues, 1) > 0;
        history.has_lasting_leases = dice.percent_aside("leases outlast a restart", if has_queues { 50 } else { 0 });
        history.clients_without_own_lease = &clients::ALL_REDIS;
        if dice.percent_aside("queues have limits", if has_queues { 25 } else { 0 }) {
            let (concurrency, rate) = dice.pick("concurrency and rate", &[(2, 0), (0, 3), (1, 0), (0, 1), (3, 2)]);
            history.limits =
                Some(Limits { concurrency, rate, is_fair: dice.percent_aside("limited queues are fair", 50) });
        }
        // Their topics would take room that the checkers of a total capacity don't know of.
        let percent = if history.has_total_capacity { 0 } else { 15 };
        let has_schedule = dice.percent_aside("a schedule runs", percent);
        let has_priorities = dice.percent_aside("a topic has priorities", percent);
        let has_keyed_queues = dice.percent_aside("queues go by keys", percent);
        history.xadd_replicated = config.xadd_level == XaddLevel::Replicated;
        history.replicates_by_default = plan.has_copies() && config.defaults_to_safest;
        let mut machine = Machine::new(config, plan.needed, plan.directories, &plan.disk);
        machine.workers.are_used = dice.percent_aside("other threads compute", 50);
        machine.mutant = mutant.and_then(Mutant::of_copies);
        machine.now.wall_ms += if has_right_clock { UNTIL_CLOCK_COUNTS_MS } else { 0 };
        let mut world = World {
            dice,
            history,
            clients: clients::all(),
            last_reply: Vec::new(),
            machine,
            store: Store::new(&plan.disk),
            machines: 0,
            standby: None,
            partner: None,
            backup: None,
            resident: None,
            provisioning: Provisioning::default(),
            process: ProcessState::default(),
            copies: Copies::default(),
            expected: Some(Survival::DURABLE),
            has_page_cache: true,
            has_right_clock,
            has_wild_clock,
            has_schedule,
            has_priorities,
            has_keyed_queues,
            is_calm: false,
            may_need_repair: false,
            havoc: None,
            trigger: None,
            phase_of_start: Phase::FirstStart,
            steps_max: u64::MAX,
            order: EffectOrder::OldestFirst,
            reordered: 0,
            store_turns: 0,
            trace: Trace::new(keep_words),
            stats: Stats::default(),
            plan,
        };
        world.machine = world.new_machine();
        world.machine.mutation = mutation;
        world
    }

    /// Another machine with the same settings and the same time, and with empty disks.
    pub(super) fn new_machine(&mut self) -> Machine {
        let Plan { needed, directories, ref disk, has_store, .. } = self.plan;
        let mut machine = Machine::new(self.machine.config.clone(), needed, directories, disk);
        machine.workers.are_used = self.machine.workers.are_used;
        self.machines += 1;
        (machine.random, machine.mutant, machine.now) = (self.machines, self.machine.mutant, self.machine.now);
        if has_store {
            let luck = self.dice.below("luck with the store", 50) as u64;
            machine.store = Some(Reach::new(&self.store, Seeded::new(luck, 0)));
        }
        machine
    }

    pub(super) fn primary(&self) -> CopyId {
        CopyId(self.copies.primary)
    }

    pub(super) fn disk(&self) -> &SimDisk {
        self.machine.disk(self.primary())
    }

    pub(super) fn now_ns(&self) -> u64 {
        self.machine.now.monotonic_ns
    }

    pub(super) fn level_max(&self) -> Level {
        if self.plan.has_copies() { Level::Replicated } else { Level::Durable }
    }

    pub(super) fn is_serving(&self) -> bool {
        self.process.ready.is_some() && self.machine.is_running()
    }

    /// The logs that every protocol can name.
    pub(super) fn addressable_logs(&self) -> Vec<usize> {
        self.history.live_logs().into_iter().filter(|log| self.history.has_sure_address(*log)).collect()
    }

    pub(super) fn are_copies_complete(&self) -> bool {
        self.process.counted.len() + 1 == self.machine.places().len()
    }

    pub(super) fn add_step(&mut self, text: fmt::Arguments<'_>) {
        self.trace.add_step(self.now_ns(), Lane::World, text);
    }

    pub(super) fn strike(&mut self, hazard: Hazard, text: fmt::Arguments<'_>) {
        self.add_step(text);
        self.trace.mark_as(if matches!(hazard, Hazard::Kill | Hazard::PowerLoss) {
            Kind::Crash
        } else {
            Kind::Failure
        });
        self.history.meetings.struck_all(hazard);
        self.stats.faults += 1;
    }
}
