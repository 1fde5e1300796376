//! What kind of world a run has: its file system, limits, clients and faults.
//!
//! Each seed draws a new one (swarm testing). So some runs have no faults at all, some have one kind of fault often, and limits are
//! tiny in some runs and at their defaults in others.

use crate::disk::Profile;
use crate::model::work_queue::JobSettings;
use crate::tape::{Concern, Decider, Rate};
use plimsoll_core::engine::config::Config;
use plimsoll_core::engine::settings::{Setting, Settings};

/// What a client does most of the time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Role {
    /// It publishes, and repeats publishes that were not answered.
    Producer,
    /// It fetches and acknowledges for groups, and reserves and confirms in work queues.
    Consumer,
    /// It reads at any offset and sends every kind of query.
    Reader,
    /// It sends garbage and oversized lines, leaves connections half open, and stops reading.
    Rude,
}

impl Role {
    const ALL: [Role; 4] = [Role::Producer, Role::Consumer, Role::Reader, Role::Rude];

    /// Its name in tapes.
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Role::Producer => "producer",
            Role::Consumer => "consumer",
            Role::Reader => "reader",
            Role::Rude => "rude client",
        }
    }
}

/// A kind of fault that has a rate of its own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Trouble {
    /// The process is killed after an effect.
    Kill,
    /// The power fails after an effect.
    PowerLoss,
    /// A write, truncation, creation, rename or removal fails.
    WriteError,
    /// A write, creation or reservation finds a full disk.
    NoSpace,
    /// A force of a file or of a directory fails.
    ForceError,
    /// A read, listing or opening fails.
    ReadError,
    /// The process has too many open files.
    TooManyFiles,
    /// A connection is reset while bytes travel.
    Reset,
}

impl Trouble {
    /// Every kind.
    pub(super) const ALL: [Trouble; 8] = [
        Trouble::Kill,
        Trouble::PowerLoss,
        Trouble::WriteError,
        Trouble::NoSpace,
        Trouble::ForceError,
        Trouble::ReadError,
        Trouble::TooManyFiles,
        Trouble::Reset,
    ];
}

/// How often something goes wrong.
#[derive(Clone, Debug)]
pub(super) struct Rates {
    /// [`Trouble::Kill`].
    pub(super) kill: Rate,
    /// [`Trouble::PowerLoss`].
    pub(super) power: Rate,
    /// [`Trouble::WriteError`].
    pub(super) write_error: Rate,
    /// [`Trouble::NoSpace`].
    pub(super) no_space: Rate,
    /// [`Trouble::ForceError`].
    pub(super) force_error: Rate,
    /// [`Trouble::ReadError`].
    pub(super) read_error: Rate,
    /// [`Trouble::TooManyFiles`].
    pub(super) too_many_files: Rate,
    /// [`Trouble::Reset`].
    pub(super) reset: Rate,
    /// Bytes arrive in pieces, or late.
    pub(super) fragments: Rate,
    /// An effect or its completion takes long.
    pub(super) slow: Rate,
    /// The operator does something.
    pub(super) operator: Rate,
}

impl Rates {
    /// The rate of a kind of fault.
    pub(super) fn of(&self, trouble: Trouble) -> Rate {
        match trouble {
            Trouble::Kill => self.kill,
            Trouble::PowerLoss => self.power,
            Trouble::WriteError => self.write_error,
            Trouble::NoSpace => self.no_space,
            Trouble::ForceError => self.force_error,
            Trouble::ReadError => self.read_error,
            Trouble::TooManyFiles => self.too_many_files,
            Trouble::Reset => self.reset,
        }
    }

    /// Nothing goes wrong.
    pub(super) const CALM: Rates = Rates {
        kill: Rate::NEVER,
        power: Rate::NEVER,
        write_error: Rate::NEVER,
        no_space: Rate::NEVER,
        force_error: Rate::NEVER,
        read_error: Rate::NEVER,
        too_many_files: Rate::NEVER,
        reset: Rate::NEVER,
        fragments: Rate::NEVER,
        slow: Rate::NEVER,
        operator: Rate::NEVER,
    };
}

/// The world of one run.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    /// The file system.
    pub(super) profile: &'static Profile,
    /// 512 or 4096.
    pub(super) sector_bytes: u32,
    /// The broker's configuration.
    pub(super) config: Config,
    /// The topics that clients use. The first is `default`.
    pub(super) topics: Vec<String>,
    /// The groups that clients use.
    pub(super) groups: Vec<String>,
    /// The work queues that clients use in each topic. Empty: this world has none.
    pub(super) queues: Vec<String>,
    /// The settings that clients give work queues. `None`: they use nothing of jobs.
    pub(super) jobs: Option<JobSettings>,
    /// The clients.
    pub(super) clients: Vec<Role>,
    /// How many of them consume under a name, and go on with what they have reserved when their connection is lost.
    pub(super) named: usize,
    /// How many actions each client takes.
    pub(super) actions: u32,
    /// How many unanswered requests a client may have at once.
    pub(super) window: usize,
    /// The largest payload of ordinary messages.
    pub(super) payload_bytes: u32,
    /// A client's mean pause between actions, nanoseconds.
    pub(super) pause_ns: u64,
    /// The ids of producers. Empty: nobody publishes with an id.
    pub(super) producers: Vec<u64>,
    /// Whether clients also publish batches.
    pub(super) batches: bool,
    /// How often something goes wrong in the storm.
    pub(super) rates: Rates,
    /// Whether clients purge.
    pub(super) purges: bool,
    /// Whether clients send transactions.
    pub(super) transacts: bool,
    /// Whether clients make snapshots.
    pub(super) snapshots: bool,
    /// Whether clients delete topics and groups.
    pub(super) deletes: bool,
    /// Whether segments are packed. Such a world has no ordered groups: they would keep every message that they have not acknowledged.
    pub(super) packs: bool,
    /// How many sectors are free after the first start, on a disk that only the broker fills. `None`: the disk is large.
    pub(super) free_sectors: Option<u64>,
}

fn number<T: Copy + ToString>(d: &mut Decider, what: &str, of: &[T]) -> T {
    of[d.choose(Concern::Plan, of.len(), format_args!("plan, {what}"), &|picked| of[picked].to_string())]
}

const NO: (bool, &str) = (false, "no");
const YES: (bool, &str) = (true, "yes");

fn one_of<T: Copy>(d: &mut Decider, what: &str, answers: &[(T, &'static str)]) -> T {
    d.choose_from(Concern::Plan, answers, format_args!("plan, {what}")).0
}

impl Plan {
    /// Draws a world. The first answer to each question is the mild one: a broker with defaults, one client, no faults.
    pub(super) fn draw(d: &mut Decider) -> Plan {
        let profiles = Profile::all();
        // Most often the harshest: promises that hold there hold on every other one.
        let weights = [10, 3, 2, 2, 2, 2];
        let picked = d.weighted(Concern::Plan, &weights, format_args!("plan, file system"), &|picked| {
            profiles[picked].name.to_owned()
        });
        let profile = profiles[picked];
        let sector_bytes = number(d, "sector bytes", &[512, 4096]);
        let config = draw_config(d, profile, sector_bytes);

        let topics = number(d, "topics", &[1, 1, 1, 2, 3]);
        let groups = number(d, "groups", &[1, 2, 3]);
        let clients = number(d, "clients", &[1, 2, 3, 4, 6]);
        let roles = (0..clients).map(|client| {
            // The first client is a producer. A world without messages tests nothing.
            let weights: [u32; 4] = if client == 0 { [1, 0, 0, 0] } else { [4, 4, 2, 1] };
            Role::ALL[d.weighted(Concern::Plan, &weights, format_args!("plan, client {client}"), &|picked| {
                Role::ALL[picked].as_str().to_owned()
            })]
        });
        let roles: Vec<Role> = roles.collect();
        let budget = number(d, "actions of all clients", &[160, 60, 240, 400, 1200, 12, 30]);
        let mut plan = Plan {
            profile,
            sector_bytes,
            topics: (0..topics).map(|at| if at == 0 { "default".to_owned() } else { format!("t{at}") }).collect(),
            groups: (0..groups).map(|at| format!("g{at}")).collect(),
            queues: (0..number(d, "work queues", &[0, 0, 1, 2])).map(|at| format!("q{at}")).collect(),
            actions: budget / clients as u32,
            clients: roles,
            named: 0,
            jobs: None,
            window: number(d, "requests under way", &[1, 2, 4, 16]),
            payload_bytes: number(d, "payload bytes", &[64, 12, 200, 700, 3000]).min(config.payload_bytes_max),
            producers: [1, 7, u64::MAX, 8, 9][..number(d, "producers with ids", &[0, 0, 1, 2, 5])].to_vec(),
            batches: one_of(d, "batches", &[NO, YES, YES]),
            pause_ns: number(d, "pause between actions, µs", &[50, 1, 500, 20_000]) * 1000,
            rates: draw_rates(d),
            purges: one_of(d, "purges", &[NO, NO, YES]),
            transacts: false,
            snapshots: false,
            deletes: one_of(d, "deletes", &[NO, NO, NO, YES]),
            packs: false,
            free_sectors: None,
            config,
        };
        if !plan.queues.is_empty() && one_of(d, "packs", &[NO, NO, YES]) {
            plan.packs = true;
            plan.groups.clear();
            let defaults = &mut plan.config.topic_defaults;
            defaults.set(Setting::RetainConsumed, Some(1));
            defaults.set(Setting::PackBelow, Some(number(d, "pack below percent", &[100, 100, 60])));
            // With two queues, messages that one of them has not confirmed would prevent most packing.
            plan.queues.truncate(1);
            // Packing needs closed segments, clients that confirm, and time: it begins a second after a confirmation.
            plan.config.segment_bytes = plan.config.segment_bytes.min(number(d, "packed segment bytes", &[1024, 512]));
            plan.clients.extend([Role::Consumer; 2]);
            plan.actions *= 3;
            // The process must run long enough to pack something.
            for rate in [&mut plan.rates.kill, &mut plan.rates.power] {
                rate.of *= 6;
            }
            plan.pause_ns = plan.pause_ns.max(300_000_000);
        }
        // The default topic can't be deleted, so there must be another one.
        if plan.deletes && plan.topics.len() == 1 {
            plan.topics.push("t1".to_owned());
        }
        plan.snapshots = one_of(d, "snapshots", &[NO, NO, NO, NO, YES]);
        plan.config.memory_bytes = number(d, "memory", &[0, 0, 0, 0, 256 << 10]);
        plan.named = number(d, "clients that consume under a name", &[0, 0, 1, 2]);
        plan.config.threshold_divisor = number(d, "thresholds divided by", &[1, 64, 1024, 4096]);
        if plan.packs && plan.config.threshold_divisor == 4096 {
            // Even a packed segment of a few messages is then forced in pieces.
            plan.config.threshold_divisor *= 8;
        }
        plan.config.scrub_every_ms = number(d, "scrub every ms", &[plan.config.scrub_every_ms, 5000]);
        if one_of(d, "small disk", &[NO, NO, NO, NO, NO, YES]) {
            plan.free_sectors = Some(number(d, "free sectors", &[30, 0, 8, 100]));
            // The reserve is no larger than the ballast, and must have room for what recovery copies.
            let config = &mut plan.config;
            config.threshold_divisor = config.threshold_divisor.max(1024);
            config.copy_whole_bytes_max = config.copy_whole_bytes_max.min(2048);
            config.ballast_bytes = 10 << 10;
            config.space_ahead = config.space_ahead.min(4096);
            (plan.rates.no_space, plan.rates.too_many_files) = (Rate::NEVER, Rate::NEVER);
            if !plan.packs && one_of(d, "long tails", &[NO, YES]) {
                // A few messages are more than the ballast and the reserve together.
                (config.segment_bytes, config.payload_bytes_max) = (64 << 20, 64 << 10);
                plan.payload_bytes = 30_000;
                plan.free_sectors = Some((48 << 10) / u64::from(sector_bytes));
            }
        }
        plan.transacts = one_of(d, "transactions", &[NO, NO, YES]);
        plan.config.commit_log_bytes = number(d, "commit log bytes", &[64 << 20, 0, 2000, 2000, 16 << 10]);
        if !plan.queues.is_empty() && one_of(d, "jobs", &[NO, NO, YES]) {
            plan.draw_jobs(d);
        }
        plan
    }

    fn draw_jobs(&mut self, d: &mut Decider) {
        let has_limit = self.config.topic_defaults.get(Setting::MaxDeliveries) > Some(0);
        let deliveries_max = number(d, "max deliveries of a queue", &[0, 1, 2]);
        self.jobs = Some(JobSettings {
            is_ordered: one_of(d, "order by key", &[NO, YES, YES]),
            retry_ms: number(d, "retry ms", &[0, 0, 3, 150]),
            deliveries_max: Some(deliveries_max).filter(|max| *max > 0 && !has_limit),
            expire_ms: number(d, "expire ms", &[0, 0, 0, 0, 10, 2000]),
        });
        if self.jobs.is_some_and(|settings| settings.expire_ms > 0) {
            // An expired message is pending until it is a dead letter. With a tiny limit the auditor would need one try for each.
            self.config.pending_max = self.config.pending_max.max(1000);
        }
        // Little happens to jobs without a consumer.
        self.clients.push(Role::Consumer);
    }

    /// Whether the start of a log may move.
    pub(super) fn moves_start(&self) -> bool {
        let policies = [Setting::RetainBytes, Setting::RetainMs, Setting::RetainConsumed, Setting::CapacityBytes];
        self.purges
            || self.config.total_capacity_bytes > 0
            || policies.iter().any(|setting| self.config.topic_defaults.get(*setting).is_some())
    }
}

fn draw_config(d: &mut Decider, profile: &Profile, sector_bytes: u32) -> Config {
    let pad_forces = if profile.power_safe_overwrite {
        number(d, "pad-forces", &[0, 0, 0, 0, 0, 512, 4096])
    } else {
        // Without power-safe overwrite the write of each force must begin on a new sector. That is what the setting does.
        sector_bytes
    };
    let defaults = Config::default();
    let mut topic_defaults = Settings::NONE;
    for (setting, name, of) in [
        (Setting::FlushIntervalMs, "flush interval ms", &[0, 0, 0, 1, 30]),
        (Setting::FlushMessages, "flush messages", &[0, 0, 0, 2, 20]),
        (Setting::DedupSequences, "dedup sequences", &[1000, 1000, 1000, 1, 3]),
        (Setting::DedupMs, "dedup ms", &[86_400_000, 86_400_000, 86_400_000, 0, 50]),
        (Setting::MaxDeliveries, "max deliveries", &[0, 0, 1, 2, 4]),
    ] {
        topic_defaults.set(setting, Some(number(d, name, of)));
    }
    // A world has one retention policy at most: with several, one would hide the others.
    // Each has a name, the capacity of all topics together (0: none), and settings.
    type Drawn = (&'static str, u64, &'static [(Setting, u64)]);
    let policies: [Drawn; 8] = [
        ("nothing", 0, &[]),
        ("bytes", 0, &[(Setting::RetainBytes, 1500)]),
        ("age", 0, &[(Setting::RetainMs, 20), (Setting::RollMs, 10)]),
        ("capacity, reject", 0, &[(Setting::CapacityBytes, 2500)]),
        ("capacity, drop-oldest", 0, &[(Setting::CapacityBytes, 2500), (Setting::OnFull, 1)]),
        ("consumption", 0, &[(Setting::RetainConsumed, 1), (Setting::RollMs, 30)]),
        ("total capacity, reject", 4000, &[]),
        ("total capacity, drop-oldest", 4000, &[(Setting::OnFull, 1)]),
    ];
    let picked = d.weighted(Concern::Plan, &[11, 1, 1, 1, 1, 1, 1, 1], format_args!("plan, retention"), &|picked| {
        policies[picked].0.to_owned()
    });
    let (_, total_capacity_bytes, settings) = policies[picked];
    // The journals of work queues count, and nobody can purge them. Each takes a sector if forces are padded.
    let total_capacity_bytes =
        if total_capacity_bytes > 0 { total_capacity_bytes + 10 * u64::from(pad_forces) } else { 0 };
    for (setting, value) in settings {
        topic_defaults.set(*setting, Some(*value));
    }
    Config {
        topic_defaults,
        total_capacity_bytes,
        segment_bytes: number(d, "segment bytes", &[64 << 20, 512, 1024, 2048, 4096, 16 << 10]),
        payload_bytes_max: number(d, "max payload", &[64 << 10, 100, 1000, 4096]),
        publish_batch_bytes_max: number(d, "max publish batch", &[1 << 20, 100, 3000]),
        queue_messages: number(d, "queue messages", &[1024, 1, 2, 8, 64]),
        queue_bytes: number(d, "queue bytes", &[64 << 20, 200, 5000]),
        batch_messages: number(d, "batch messages", &[256, 1, 3, 16]),
        batch_bytes: number(d, "batch bytes", &[1 << 20, 1, 300, 4096]),
        group_commit: pad_forces != 0
            || one_of(d, "group commit", &[(true, "on"), (true, "on"), (true, "on"), (false, "off")]),
        space_ahead: number(d, "space ahead", &[4096, 0, 512, 1000, 256 << 10]),
        pad_forces,
        gather_ns_max: number(d, "gather ns", &[100_000, 0, 1_000_000]),
        connections_max: number(d, "max connections", &[1024, 1024, 3]),
        unanswered_max: number(d, "max unanswered", &[1024, 1, 5]),
        unsent_bytes_max: number(d, "max unsent bytes", &[1 << 20, 1, 2000]),
        send_stall_ms_max: number(d, "send stall ms", &[30_000, 50]),
        fetch_wait_ms_max: number(d, "fetch wait ms", &[60_000, 20]),
        fetch_bytes_max: number(d, "fetch bytes", &[4 << 20, 1, 1500]),
        group_idle_ms: number(d, "group idle ms", &[300_000, 10, 1000]),
        auto_create: one_of(d, "auto-create", &[NO, YES]),
        reserved_max: number(d, "max reserved", &[1024, 1024, 1, 4]),
        pending_max: number(d, "max pending", &[100_000, 100_000, 1, 6]),
        journal_bytes: number(d, "journal bytes", &[1 << 20, 512, 700, 4096]),
        producers_max: number(d, "max producers", &[1000, 1, 2]),
        idle_anchor_ms: number(d, "idle anchor ms", &[500, 1, 20]),
        ballast_bytes: number(d, "ballast bytes", &[4096, 0, 16 << 10]),
        disk_full_retry_ms: number(d, "disk full retry ms", &[500, 5]),
        recent_bytes: number(d, "recent bytes", &[8 << 20, 0, 1000]),
        copy_whole_bytes_max: number(d, "copy whole bytes", &[1 << 20, 0, 600, 2048]),
        index_stride_bytes: number(d, "index stride", &[64 << 10, 1, 150, 1000]),
        index_bytes: number(d, "index bytes", &[4 << 20, 0, 400]),
        check_before_ready_bytes: number(d, "check before ready", &[0, 1, 1500]),
        // The simulated disk has small files for nothing.
        block_bytes: 0,
        // The clients of a world are often idle for longer than any useful limit.
        request_ms_max: 0,
        idle_ms_max: 0,
        ..defaults
    }
}

fn draw_rates(d: &mut Decider) -> Rates {
    let words = ["nothing", "process kills", "power losses", "both", "both, often"];
    let crashes =
        d.weighted(Concern::Plan, &[1, 2, 5, 5, 4], format_args!("plan, crashes"), &|picked| words[picked].to_owned());
    let (kill, power) = match crashes {
        0 => (Rate::NEVER, Rate::NEVER),
        1 => (Rate::one_in(90), Rate::NEVER),
        2 => (Rate::NEVER, Rate::one_in(110)),
        3 => (Rate::one_in(240), Rate::one_in(160)),
        _ => (Rate::one_in(60), Rate::one_in(40)),
    };
    // Each kind of fault exists in a few worlds only. If every world had all of them, each would hide the others.
    let mut rate = |what: &str, exists_one_in: u32, often: u32| {
        let of = [0, often, often * 8];
        let weights = [2 * exists_one_in - 2, 1, 1];
        let picked = d.weighted(Concern::Plan, &weights, format_args!("plan, {what}"), &|picked| {
            if picked == 0 { "never".to_owned() } else { format!("one in {}", of[picked]) }
        });
        if picked == 0 { Rate::NEVER } else { Rate::one_in(of[picked]) }
    };
    Rates {
        kill,
        power,
        write_error: rate("write errors", 5, 40),
        no_space: rate("full at random", 5, 25),
        force_error: rate("force errors", 4, 25),
        read_error: rate("read errors", 8, 25),
        too_many_files: rate("too many files", 8, 15),
        reset: rate("resets", 3, 30),
        fragments: rate("fragments", 2, 3),
        slow: rate("slow effects", 2, 3),
        operator: rate("operator", 3, 60),
    }
}
