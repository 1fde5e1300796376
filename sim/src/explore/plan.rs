//! Which features and faults a run has. Each seed draws a subset of both (swarm testing): with everything always on,
//! they would suppress each other.

use crate::clients::USERS;
use crate::clients::actions::ACTIONS;
use crate::dice::Dice;
use crate::disk::{Options, Profile};
use crate::feature::{Feature, Hazard};
use crate::history::log::{RecordRule, Retention, Topic, TopicPlan};
use crate::kafka::scram;
use plimsoll_core::access::Users;
use plimsoll_core::config::{Config, XaddLevel};
use plimsoll_core::copies::Needed;
use plimsoll_core::settings::Setting;
use std::collections::BTreeSet;

/// The features and faults that every seed of a batch has, or lacks. It draws all others as usual.
#[derive(Clone, Copy, Debug)]
pub struct Preset {
    with: &'static [Feature],
    without: &'static [Feature],
    hazards: &'static [Hazard],
    is_dense: bool,
    has_pair: bool,
    has_users: bool,
}

impl Preset {
    /// The seed decides everything.
    pub const ANY: Preset =
        Preset { with: &[], without: &[], hazards: &[], is_dense: false, has_pair: false, has_users: false };
    /// One disk, with all that can happen to its effects.
    pub const ONE_DISK: Preset = Preset {
        hazards: &[Hazard::PowerLoss, Hazard::Kill, Hazard::IoError],
        ..Preset::on_one_disk(&[Feature::Line])
    };
    /// Several disks, which hang, fail, are missing and are lost.
    pub const COPIES: Preset =
        Preset::losing_disks(&[Feature::Line, Feature::Copies, Feature::Takeover]).without_store();
    /// Machines that take over from an object store.
    pub const STORE: Preset = Preset::losing_disks(&[Feature::Line, Feature::Store, Feature::Takeover]);
    /// Copies whose files are damaged.
    pub const DAMAGE: Preset =
        Preset { with: &[Feature::Line, Feature::Copies, Feature::Repair], hazards: &[Hazard::Damage], ..Preset::ANY };
    /// Redis clients on one disk.
    pub const STREAMS: Preset = Preset::on_one_disk(&[Feature::Redis, Feature::Queues, Feature::Purge]);
    /// Jobs on one disk.
    pub const JOBS: Preset = Preset::on_one_disk(&[Feature::Line, Feature::Jobs]);
    /// Jobs while disks are lost.
    pub const JOBS_WITH_COPIES: Preset =
        Preset::losing_disks(&[Feature::Line, Feature::Jobs, Feature::Copies, Feature::Takeover]);
    /// Kafka's clients on one disk.
    pub const KAFKA: Preset =
        Preset::on_one_disk(&[Feature::Kafka, Feature::KafkaGroups, Feature::Dedup, Feature::Compaction]);
    /// Kafka's clients while disks are lost.
    pub const KAFKA_WITH_COPIES: Preset = Preset::losing_disks(&[
        Feature::Kafka,
        Feature::KafkaGroups,
        Feature::Dedup,
        Feature::Copies,
        Feature::Takeover,
    ]);
    /// Kafka's transactions on one disk.
    pub const KAFKA_TRANSACTIONS: Preset =
        Preset::on_one_disk(&[Feature::Kafka, Feature::KafkaGroups, Feature::KafkaTransactions]);
    /// Kafka's transactions while disks are lost.
    pub const KAFKA_TRANSACTIONS_WITH_COPIES: Preset = Preset::losing_disks(&[
        Feature::Kafka,
        Feature::KafkaGroups,
        Feature::KafkaTransactions,
        Feature::Copies,
        Feature::Takeover,
    ]);
    /// Kafka's transactions on machines that take over from an object store.
    pub const KAFKA_TRANSACTIONS_WITH_STORE: Preset =
        Preset::losing_disks(&[Feature::Kafka, Feature::KafkaTransactions, Feature::Store, Feature::Takeover]);
    /// Kafka's transactions in copies whose files are damaged.
    pub const KAFKA_TRANSACTIONS_WITH_DAMAGE: Preset = Preset {
        with: &[Feature::Kafka, Feature::KafkaTransactions, Feature::Copies, Feature::Repair],
        ..Preset::DAMAGE
    };
    /// Kafka's consumer protocol and share groups on one disk.
    pub const KAFKA_GROUPS: Preset =
        Preset::on_one_disk(&[Feature::Kafka, Feature::ConsumerProtocol, Feature::ShareGroups]);
    /// The same while disks are lost.
    pub const KAFKA_GROUPS_WITH_COPIES: Preset = Preset::losing_disks(&[
        Feature::Kafka,
        Feature::ConsumerProtocol,
        Feature::ShareGroups,
        Feature::Copies,
        Feature::Takeover,
    ]);

    /// The same in short runs that end with several faults in a row, so a minute tries more of their combinations.
    pub const fn dense(self) -> Preset {
        Preset { is_dense: true, ..self }
    }

    /// The same where each seed with an object store has a pair, and often.
    pub const fn with_pair(self) -> Preset {
        Preset { has_pair: true, ..self }
    }

    /// The same where each seed has users, and so ACLs.
    pub const fn with_users(self) -> Preset {
        Preset { has_users: true, ..self }
    }

    const fn on_one_disk(with: &'static [Feature]) -> Preset {
        Preset { with, without: &[Feature::Copies, Feature::Store], hazards: &[Hazard::PowerLoss], ..Preset::ANY }
    }

    const fn losing_disks(with: &'static [Feature]) -> Preset {
        Preset { with, hazards: &[Hazard::PowerLoss, Hazard::BrokenCopy, Hazard::LostDisk], ..Preset::ANY }
    }

    const fn without_store(self) -> Preset {
        Preset { without: &[Feature::Store], ..self }
    }
}

pub(super) struct Plan {
    /// These change only how often an answer is drawn. So a tape needs no preset, and shrinks to what matters.
    pub(super) features: BTreeSet<Feature>,
    pub(super) hazards: BTreeSet<Hazard>,
    /// How much more often than usual faults happen.
    pub(super) severity: u32,
    pub(super) has_slow_forces: bool,
    pub(super) has_slow_copies: bool,
    /// Processes end often, and most starts meet a fault.
    pub(super) has_fragile_starts: bool,
    /// The name of an action that is much more frequent than usual.
    pub(super) favourite: &'static str,
    pub(super) actions: usize,
    /// See [`Preset::dense`].
    pub(super) is_dense: bool,
    pub(super) disk: Options,
    pub(super) directories: usize,
    pub(super) needed: Needed,
    pub(super) has_store: bool,
    /// The weight of the incident in which the machine gets a standby for a while.
    pub(super) pair_weight: u32,
}

impl Plan {
    pub(super) fn draw(dice: &mut Dice, preset: Preset) -> Plan {
        let mut features: BTreeSet<Feature> = BTreeSet::new();
        for feature in Feature::ALL {
            let percent = match feature {
                _ if preset.with.contains(feature) => 100,
                _ if preset.without.contains(feature) => 0,
                Feature::Users if preset.has_users => 100,
                Feature::Line | Feature::Kafka | Feature::Takeover | Feature::Compression => 75,
                Feature::Copies => 30,
                Feature::Store | Feature::Users | Feature::Limits | Feature::Packing => 20,
                Feature::Purge | Feature::Deletion | Feature::Backup => 30,
                Feature::KafkaTransactions => 35 * u32::from(features.contains(&Feature::Kafka)),
                Feature::ConsumerProtocol | Feature::ShareGroups => 25 * u32::from(features.contains(&Feature::Kafka)),
                _ => 50,
            };
            let is_on = match feature {
                Feature::KafkaTransactions | Feature::ConsumerProtocol | Feature::ShareGroups => {
                    dice.percent_aside(feature.name(), percent)
                }
                _ => dice.percent(feature.name(), percent),
            };
            features.extend(is_on.then_some(feature));
        }
        if !features.contains(&Feature::Redis) && !features.contains(&Feature::Kafka) {
            features.insert(Feature::Line);
        }
        let mut hazards = BTreeSet::new();
        for hazard in Hazard::ALL {
            let percent = if preset.hazards.contains(hazard) { 100 } else { 50 };
            hazards.extend(dice.percent(hazard.name(), percent).then_some(hazard));
        }
        let on = |feature| u32::from(features.contains(&feature));
        let copies = on(Feature::Copies);
        let counts = [(1, 1 - copies), (2, 6 * copies), (3, 10 * copies), (4, copies), (5, copies)];
        let directories = dice.weighted("directories", &counts);
        let has_store = dice.percent("an object store", 100 * on(Feature::Store));
        let needs = [(Needed::Majority, 10), (Needed::All, copies), (Needed::Number(1), copies)];
        let profiles = Profile::all();
        let profile = dice.pick("file system", &[0, 0, 0, 0, 0, 2, 2, 3, 3, 4, 4, 5, 5, 1].map(|at| profiles[at].name));
        let profile = profiles.into_iter().find(|it| it.name == profile).expect("it is one of them");
        // Those from Kafka's transactions on are frequent anyway.
        let favourites = ACTIONS.iter().take_while(|action| action.feature != Some(Feature::KafkaTransactions)).count();
        let long = u32::from(!preset.is_dense);
        let has_pair = has_store && dice.percent_aside("a pair", if preset.has_pair { 100 } else { 40 });
        Plan {
            pair_weight: u32::from(has_pair) * if preset.has_pair { 60 } else { 15 },
            is_dense: preset.is_dense,
            severity: dice.pick("severity", &[1, 1, 2, 4]),
            has_slow_forces: dice.percent("slow forces", 20),
            has_slow_copies: dice.percent("slow copies", 20),
            has_fragile_starts: dice.percent_aside("fragile starts", if directories == 1 { 40 } else { 10 }),
            favourite: ACTIONS[dice.below("favourite action", favourites)].name,
            actions: dice.weighted("actions", &[(600, long), (200, 6 * long), (80, 5), (30, 3)]),
            disk: Options {
                root_is_new: true,
                sector_bytes: dice.weighted("sector bytes", &[(512, 6), (4096, profile.power_safe_overwrite.into())]),
                ..Options::new(profile)
            },
            needed: dice.weighted("copies needed", &needs),
            directories,
            has_store,
            features,
            hazards,
        }
    }

    pub(super) fn has_copies(&self) -> bool {
        self.directories > 1 || self.has_store
    }

    /// A weight that counts only with a feature.
    pub(super) fn with(&self, feature: Feature, weight: u32) -> u32 {
        if self.features.contains(&feature) { weight } else { 0 }
    }

    /// A weight that counts only with a hazard.
    pub(super) fn against(&self, hazard: Hazard, weight: u32) -> u32 {
        if self.hazards.contains(&hazard) { weight * self.severity } else { 0 }
    }

    /// The weight of a hazard that can end the process.
    pub(super) fn ending(&self, hazard: Hazard, weight: u32) -> u32 {
        self.against(hazard, if self.has_fragile_starts { 3 * weight } else { weight })
    }

    /// Files and thresholds are small, so that a short run takes the paths of a long one.
    pub(super) fn draw_config(&self, dice: &mut Dice) -> Config {
        let limits = self.with(Feature::Limits, 1);
        let mut config = Config {
            segment_bytes: dice.pick("segment bytes", &[512, 512, 512, 2048, 64 << 20]),
            journal_bytes: dice.pick("journal bytes", &[512, 4096]),
            commit_log_bytes: dice.pick("commit log bytes", &[64 << 20, 0, 1500, 6000]),
            space_ahead: dice.weighted("space ahead", &[(0, 30), (512, 30), (256 << 10, 1)]),
            pad_forces: dice.weighted("pad forces", &[(0, 15), (512, 1)]),
            ballast_bytes: dice.pick("ballast bytes", &[0, 8192]),
            recent_bytes: dice.pick("recent bytes", &[4096, 0]),
            fetch_bytes_max: dice.pick("fetch bytes", &[64 << 10, 64 << 10, 300]),
            index_stride_bytes: dice.pick("index stride", &[64 << 10, 150]),
            check_before_ready_bytes: dice.pick("check before ready", &[0, 0, 1]),
            copy_whole_bytes_max: dice.pick("copy whole bytes", &[1 << 20, 1 << 20, 0]),
            threshold_divisor: dice.pick("thresholds divided by", &[1024, 1024, 1, 64, 4096]),
            idle_anchor_ms: dice.pick("idle anchor ms", &[500, 500, 20, 5000]),
            disk_full_retry_ms: dice.pick("disk full retry ms", &[500, 50]),
            copy_timeout_ms: dice.pick("copy timeout ms", &[500, 50, 5000]),
            replicated_wait_ms: dice.pick("replicated wait ms", &[200, 0, 20]),
            memory_bytes: dice.weighted("memory", &[(0, 1), (1 << 20, limits)]),
            total_capacity_bytes: dice.weighted("total capacity", &[(0, 1), (8000, limits), (3000, limits)]),
            pending_max: dice.weighted("max pending", &[(100_000, 1), (4, limits)]),
            // So long a Redis consumer keeps a message that compaction has removed, because nobody can claim that.
            lease_ms_max: 20_000,
            auto_create_streams: false,
            connections_max: 100,
            // The simulated disk has small files for nothing, and clients are idle for longer than any useful limit.
            block_bytes: 0,
            request_ms_max: 0,
            idle_ms_max: 0,
            ..Config::default()
        };
        if !self.disk.profile.power_safe_overwrite {
            config.pad_forces = self.disk.sector_bytes;
        }
        if dice.percent_aside("odd settings", 30) {
            draw_odd_settings(dice, &mut config);
        }
        if self.has_copies() && !dice.percent_aside("the default levels", 75) {
            config.defaults_to_safest = false;
            config.topic_defaults.set(Setting::Visible, Some(0));
            if dice.percent_aside("replicated XADD", self.with(Feature::Redis, 30)) {
                config.xadd_level = XaddLevel::Replicated;
            }
        }
        if self.has_store && dice.percent_aside("a store interval", 20) {
            config.store_interval_ms = dice.pick("store interval ms", &[1000, 30, 300]);
        }
        if dice.percent("a file of users", self.with(Feature::Users, 100)) {
            let users = config.users.insert(Users::parse(USERS).expect("a valid file"));
            if dice.percent("scram", 50) {
                scram::add_credentials(users);
            }
        }
        // The topics of clients have their own settings. These must not reach those that the broker makes.
        if dice.percent("compact by default", self.with(Feature::Compaction, 30)) {
            config.topic_defaults.set(Setting::Compact, Some(1));
        }
        if dice.percent("retention by default", self.with(Feature::Retention, 30)) {
            config.topic_defaults.set(Setting::RetainMs, Some(1000));
        }
        config
    }

    pub(super) fn draw_topics(&self, dice: &mut Dice) -> Vec<Topic> {
        let second = if dice.percent("a long name", 20) { "é/".repeat(80) } else { "race:france".into() };
        let names = ["orders".to_owned(), second].into_iter().take(dice.pick("topics", &[1, 1, 2]));
        let mut topics = Vec::new();
        for name in names {
            dice.scope = format!("plan, topic {}", topics.len());
            topics.push(Topic { name, plan: self.draw_topic(dice), logs: Vec::new(), unfinished: None });
        }
        topics
    }

    fn draw_topic(&self, dice: &mut Dice) -> TopicPlan {
        let (retains, partitions) = (self.with(Feature::Retention, 2), self.with(Feature::Partitions, 2));
        let policies = [
            (Retention::Everything, 1),
            (Retention::Unconsumed, 4 * retains),
            (Retention::ByAge, retains),
            (Retention::ByBytes, retains),
            (Retention::DropOldest, retains),
            (Retention::Reject, self.with(Feature::Limits, 1)),
        ];
        let rules = [
            (None, 9),
            (Some(RecordRule::LogAppendTime), self.with(Feature::Kafka, 2)),
            (Some(RecordRule::Uncompressed), self.with(Feature::Compression, 1)),
        ];
        let packs = dice.percent("packs", self.with(Feature::Packing, 80));
        let partitions = dice.weighted("partitions", &[(1, 2), (2, partitions), (3, partitions / 2)]);
        let retention = if packs { Retention::Unconsumed } else { dice.weighted("retains", &policies) };
        TopicPlan {
            partitions,
            retention,
            inherits_age: retention == Retention::ByAge && dice.percent_aside("inherits its age", 60),
            compacts: dice.percent("compacts", self.with(Feature::Compaction, 80)),
            tombstone_ms: dice.pick("tombstone ms", &[0, 20, 1000]),
            compact_max_lag_ms: dice.pick("compact max lag ms", &[0, 0, 500]),
            roll_ms: dice.pick("roll ms", &[0, 0, 30]),
            shows_only_replicated: self.has_copies() && dice.percent("visible when replicated", 20),
            packs,
            record_rule: dice.weighted("record rule", &rules),
        }
    }
}

/// Settings that change when the broker writes, forces and replies, and no promise.
fn draw_odd_settings(dice: &mut Dice, config: &mut Config) {
    config.batch_messages = dice.pick("batch messages", &[config.batch_messages, 1, 3]);
    config.batch_bytes = dice.pick("batch bytes", &[config.batch_bytes, 1, 300]);
    config.group_commit = config.pad_forces > 0 || !dice.percent("no group commit", 25);
    config.gather_ns_max = dice.pick("gather ns", &[config.gather_ns_max, 0]);
    config.unanswered_max = dice.pick("max unanswered", &[config.unanswered_max, 1, 3]);
    config.unsent_bytes_max = dice.pick("max unsent bytes", &[config.unsent_bytes_max, 1, 2000]);
    config.index_stride_bytes = dice.pick("odd index stride", &[config.index_stride_bytes, 1]);
    config.index_bytes = dice.pick("index bytes", &[config.index_bytes, 0, 400]);
    config.copy_whole_bytes_max = dice.pick("odd copy whole bytes", &[config.copy_whole_bytes_max, 600]);
    config.topic_defaults.set(Setting::FlushIntervalMs, dice.pick("flush interval ms", &[None, Some(1), Some(30)]));
    config.topic_defaults.set(Setting::FlushMessages, dice.pick("flush messages", &[None, None, Some(2), Some(20)]));
}
