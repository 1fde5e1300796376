//! The settings of the broker. docs/settings.md explains each under its flag, and so does [`Row::help`].
//!
//! [`Config`] and [`ROWS`] are closed (decision 21). [`ConfigV2`] and [`ROWS_V2`] have every setting.

use crate::access::Users;
use crate::engine::config as engine;
use crate::settings::{Settings, Unit};
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::{Deref, DerefMut, RangeInclusive};

pub use crate::engine::config::{AtReload, XaddLevel};

/// Makes both structs, their tables and their conversions. Defaults, ranges and help come from the engine's rows.
macro_rules! released_config {
    (@row $row:ident, $name:literal) => {{
        const ROW: &engine::Row = engine_row($name);
        $row {
            name: ROW.name,
            heading: ROW.heading,
            help: ROW.help,
            unit: ROW.unit,
            range: *ROW.range.start()..=*ROW.range.end(),
            at_reload: ROW.at_reload,
            get: |config| get(ROW, config),
            set: |config, value| set(ROW, config, value),
        }
    }};
    (
        closed { $($field:ident: $type:ty = $name:literal,)+ }
        without_row { $($(#[$doc:meta])+ $other:ident: $other_type:ty,)+ }
        added { $($(#[$cfg:meta])? $added:ident: $added_type:ty = $added_name:literal,)+ }
    ) => {
        /// Everything that the broker is told before it starts. Sizes are in bytes, times in milliseconds (`_ms`) or
        /// nanoseconds (`_ns`).
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub struct Config {
            $(#[doc = concat!("The setting `--", $name, "`.")] pub $field: $type,)+
            $($(#[$doc])+ pub $other: $other_type,)+
        }

        /// A [`Config`], whose fields are reached through `Deref`, and all other settings of the broker.
        #[derive(Clone, PartialEq, Eq, Debug)]
        #[non_exhaustive]
        pub struct ConfigV2 {
            /// The closed set.
            pub v1: Config,
            $($(#[$cfg])? #[doc = concat!("The setting `--", $added_name, "`.")] pub $added: $added_type,)+
        }

        /// The settings of a [`Config`].
        pub static ROWS: &[Row] = &[$(released_config!(@row Row, $name)),+];

        /// Every setting of the broker, in the order in which they are shown.
        pub static ROWS_V2: &[RowV2] = &[
            $(released_config!(@row RowV2, $name),)+
            $($(#[$cfg])? released_config!(@row RowV2, $added_name),)+
        ];

        impl Config {
            /// Overwrites the fields of `target` that a `Config` has. The others keep their values.
            #[doc(hidden)]
            pub fn apply_to(self, target: &mut engine::Config) {
                $(target.$field = self.$field;)+
                $(target.$other = self.$other.into();)+
            }
        }

        #[doc(hidden)]
        impl From<ConfigV2> for engine::Config {
            fn from(config: ConfigV2) -> engine::Config {
                engine::Config { $($(#[$cfg])? $added: config.$added,)+ ..config.v1.into() }
            }
        }

        #[doc(hidden)]
        impl From<engine::Config> for ConfigV2 {
            fn from(config: engine::Config) -> ConfigV2 {
                let v1 = Config { $($field: config.$field,)+ $($other: config.$other.into(),)+ };
                ConfigV2 { v1, $($(#[$cfg])? $added: config.$added,)+ }
            }
        }
    };
}

released_config! {
    closed {
        segment_bytes: u64 = "segment-bytes",
        total_capacity_bytes: u64 = "total-capacity",
        batch_messages: u32 = "batch-messages",
        batch_bytes: u64 = "batch-bytes",
        group_commit: bool = "group-commit",
        commit_log_bytes: u64 = "commit-log",
        gather_ns_max: u64 = "gather",
        space_ahead: u64 = "space-ahead",
        pad_forces: u32 = "pad-forces",
        idle_anchor_ms: u64 = "idle-anchor",
        ballast_bytes: u64 = "ballast-bytes",
        journal_bytes: u64 = "journal-bytes",
        copy_timeout_ms: u64 = "copy-timeout",
        replicated_wait_ms: u64 = "replicated-wait",
        check_before_ready_bytes: u64 = "check-before-ready",
        serve_healthy: bool = "serve-healthy",
        scrub_rate: u64 = "scrub-rate",
        scrub_every_ms: u64 = "scrub-every",
        memory_bytes: u64 = "memory",
        recent_bytes: u64 = "recent-bytes",
        index_bytes: u64 = "index-bytes",
        payload_bytes_max: u32 = "max-payload",
        empty_values: bool = "empty-values",
        publish_batch_bytes_max: u32 = "max-publish-batch",
        queue_messages: u32 = "queue-messages",
        queue_bytes: u64 = "queue-bytes",
        producers_max: u32 = "max-producers",
        connections_max: u32 = "max-connections",
        connections_per_address_max: u32 = "max-per-address",
        unanswered_max: u32 = "max-unanswered",
        unsent_bytes_max: u64 = "max-unsent-bytes",
        send_stall_ms_max: u64 = "send-stall",
        request_ms_max: u64 = "request-time",
        idle_ms_max: u64 = "idle-time",
        fetch_wait_ms_max: u64 = "max-fetch-wait",
        fetch_bytes_max: u64 = "max-fetch-bytes",
        reserved_max: u32 = "max-reserved",
        lease_ms_max: u64 = "max-lease",
        delay_ms_max: u64 = "max-delay",
        auto_create: bool = "auto-create",
        topics_max: u32 = "max-topics",
        topics_per_client_max: u32 = "max-topics-per-client",
        groups_max: u32 = "max-groups",
        groups_per_client_max: u32 = "max-groups-per-client",
        group_idle_ms: u64 = "group-idle",
        pending_max: u32 = "max-pending",
    }
    without_row {
        /// The settings of topics that have none of their own.
        topic_defaults: Settings,
        /// Without `auto_create`: `XADD` still creates its stream, for a user who may create it.
        auto_create_streams: bool,
        /// Who may use the broker. `None`: everybody may do everything.
        users: Option<Users>,
        /// How long the broker waits on a full disk before it tries again, milliseconds.
        disk_full_retry_ms: u64,
        /// A start copies a doubtful tail together with the rest of its segment, under the segment's own name, if the
        /// frames of the segment are no more than this.
        copy_whole_bytes_max: u64,
        /// Fewest bytes of frames between two entries of an index. A closed segment that is no larger has no index
        /// file.
        index_stride_bytes: u64,
        /// The disk gives space in blocks of this size. 0: `total_capacity_bytes` counts the lengths of the segments of
        /// topics, and nothing else.
        block_bytes: u64,
        /// For simulations: the sizes and counts that have no setting, such as that of one read, are divided by this.
        /// So a small log takes the paths of a large one.
        threshold_divisor: u64,
        /// Random bytes from outside, from which the log ids of new topics are derived.
        entropy: [u8; 16],
        /// Where the data directory is. The core never uses this path. It tells it to a client that makes a backup.
        directory: String,
    }
    added {
        kafka_groups_max: u32 = "max-kafka-groups",
        kafka_group_expiry_ms: u64 = "kafka-group-expiry",
        transaction_timeout_ms_max: u64 = "max-transaction-timeout",
        transactional_id_expiry_ms: u64 = "transactional-id-expiry",
        defaults_to_safest: bool = "default-level",
        xadd_level: XaddLevel = "xadd-level",
        store_interval_ms: u64 = "store-interval",
        replicates_directly: bool = "replicate",
        #[cfg(test)]
        test_ms: u64 = "test-time",
    }
}

impl Config {
    /// Takes over from `wanted` what may change while the broker runs.
    pub fn reload(&self, wanted: &Config) -> Reload {
        let ReloadV2 { config, changed, kept } = ConfigV2::from(self.clone()).reload(&wanted.clone().into());
        Reload { config: config.v1, changed, kept }
    }

    /// Checks every value against its range, and those that depend on each other.
    ///
    /// # Errors
    /// As [`ConfigV2::validate`].
    pub fn validate(&self) -> Result<(), String> {
        ConfigV2::from(self.clone()).validate()
    }

    /// Lets a function that was written for a `Config` change the engine's.
    #[doc(hidden)]
    pub fn edit(target: &mut engine::Config, change: &dyn Fn(&mut Config)) {
        let mut config = Config::from(target.clone());
        change(&mut config);
        config.apply_to(target);
    }
}

impl ConfigV2 {
    /// Takes over from `wanted` what may change while the broker runs.
    pub fn reload(&self, wanted: &ConfigV2) -> ReloadV2 {
        let reload = engine::Config::from(self.clone()).reload(&wanted.clone().into());
        ReloadV2 { config: reload.config.into(), changed: reload.changed, kept: reload.kept }
    }

    /// Checks every value against its range, and those that depend on each other.
    ///
    /// # Errors
    /// One sentence that begins with the name of the setting and says what it must be.
    pub fn validate(&self) -> Result<(), String> {
        engine::Config::from(self.clone()).validate()
    }
}

impl From<Config> for ConfigV2 {
    /// The other settings have their defaults.
    fn from(v1: Config) -> ConfigV2 {
        ConfigV2 { v1, ..ConfigV2::default() }
    }
}

#[doc(hidden)]
impl From<Config> for engine::Config {
    fn from(config: Config) -> engine::Config {
        let mut all = engine::Config::default();
        config.apply_to(&mut all);
        all
    }
}

#[doc(hidden)]
impl From<engine::Config> for Config {
    fn from(config: engine::Config) -> Config {
        ConfigV2::from(config).v1
    }
}

impl Default for Config {
    fn default() -> Config {
        engine::Config::default().into()
    }
}

impl Default for ConfigV2 {
    fn default() -> ConfigV2 {
        engine::Config::default().into()
    }
}

impl Deref for ConfigV2 {
    type Target = Config;

    #[inline]
    fn deref(&self) -> &Config {
        &self.v1
    }
}

impl DerefMut for ConfigV2 {
    fn deref_mut(&mut self) -> &mut Config {
        &mut self.v1
    }
}

/// What a new configuration changes while the broker runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reload {
    /// What holds from now on.
    pub config: Config,
    /// The settings that have changed in it.
    pub changed: Vec<&'static str>,
    /// The settings that are different in the new configuration, but need a restart.
    pub kept: Vec<&'static str>,
}

/// What a new [`ConfigV2`] changes while the broker runs.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ReloadV2 {
    /// See [`Reload::config`].
    pub config: ConfigV2,
    /// See [`Reload::changed`].
    pub changed: Vec<&'static str>,
    /// See [`Reload::kept`].
    pub kept: Vec<&'static str>,
}

/// One setting of a [`Config`].
#[derive(Debug)]
pub struct Row {
    /// Its flag without the dashes, which is also its key in a file of settings.
    pub name: &'static str,
    /// The heading in `--help` below which it stands.
    pub heading: &'static str,
    /// What it does, for `--help`.
    pub help: &'static str,
    /// How people write its value.
    pub unit: Unit,
    /// The values that it can have.
    pub range: RangeInclusive<u64>,
    /// What a reload does with a changed value.
    pub at_reload: AtReload,
    /// Reads the field.
    pub get: fn(&Config) -> u64,
    /// Sets the field to a value of the range.
    pub set: fn(&mut Config, u64),
}

/// Any setting of the broker.
#[derive(Debug)]
#[non_exhaustive]
pub struct RowV2 {
    /// See [`Row::name`].
    pub name: &'static str,
    /// See [`Row::heading`].
    pub heading: &'static str,
    /// See [`Row::help`].
    pub help: &'static str,
    /// See [`Row::unit`].
    pub unit: Unit,
    /// See [`Row::range`].
    pub range: RangeInclusive<u64>,
    /// See [`Row::at_reload`].
    pub at_reload: AtReload,
    /// Reads the field.
    pub get: fn(&ConfigV2) -> u64,
    /// Sets the field to a value of the range.
    pub set: fn(&mut ConfigV2, u64),
}

/// The engine's row of this name. If there is none, the crate does not compile.
const fn engine_row(name: &str) -> &'static engine::Row {
    let mut index = 0;
    // Strings have no `==` in a constant.
    while !engine::ROWS[index].name.eq_ignore_ascii_case(name) {
        index += 1;
    }
    &engine::ROWS[index]
}

// Inlined, the conversions would be compiled once for each row.
#[inline(never)]
fn get<C: Clone + Into<engine::Config>>(row: &engine::Row, config: &C) -> u64 {
    (row.get)(&config.clone().into())
}

#[inline(never)]
fn set<C: Clone + Into<engine::Config> + From<engine::Config>>(row: &engine::Row, config: &mut C, value: u64) {
    let mut changed = config.clone().into();
    (row.set)(&mut changed, value);
    *config = changed.into();
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::Setting;

    #[test]
    fn every_row_of_the_engine_has_a_field_that_keeps_its_value() {
        for of_engine in engine::ROWS {
            let row = ROWS_V2.iter().find(|row| row.name == of_engine.name).expect("a line in `added`");
            let closed = ROWS.iter().find(|closed| closed.name == row.name);
            for value in [*row.range.start(), *row.range.end()] {
                let (mut config, mut expected) = (ConfigV2::default(), engine::Config::default());
                (row.set)(&mut config, value);
                (of_engine.set)(&mut expected, value);
                assert_eq!(((row.get)(&config), config.clone().into()), (value, expected), "{}", row.name);
                if let Some(closed) = closed {
                    let mut v1 = Config::default();
                    (closed.set)(&mut v1, value);
                    assert_eq!(((closed.get)(&v1), v1), (value, config.v1));
                }
            }
        }
    }

    #[test]
    fn an_edit_of_the_closed_fields_leaves_the_others_alone() {
        let before = engine::Config { test_ms: 5, groups_max: 2, ..engine::Config::default() };
        let mut config = before.clone();
        Config::edit(&mut config, &|closed| closed.topics_max = closed.groups_max + 1);
        assert_eq!(config, engine::Config { topics_max: 3, ..before });
    }

    #[test]
    fn a_reload_takes_what_may_change_and_names_the_rest() {
        let was = Config::default();
        let mut wanted = Config { producers_max: 5, publish_batch_bytes_max: 5, pad_forces: 4096, ..was.clone() };
        wanted.topic_defaults.set(Setting::RetainMs, Some(5));
        let reload = was.reload(&wanted);
        assert_eq!(reload.changed, ["max-producers", "retain-ms"]);
        assert_eq!(reload.kept, ["pad-forces", "max-publish-batch"]);
        assert_eq!(reload.config, Config { producers_max: 5, topic_defaults: wanted.topic_defaults, ..was });
    }

    #[test]
    fn an_added_setting_has_a_default_and_a_range_but_no_row_in_the_closed_table() {
        let mut config = ConfigV2::from(Config::default());
        assert_eq!(config.test_ms, 7);
        config.test_ms = 1001;
        assert_eq!(config.validate(), Err("test-time must be 0ms to 1s, not 1001ms".into()));
        assert!(ROWS.iter().all(|row| row.name != "test-time"));
    }
}
