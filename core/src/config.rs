//! The settings of the broker. Each is one row below.
//!
//! A row makes a field, its default and its range, and says whether a reload may change it. The command line makes the
//! flag, the variable of the environment, the key in a file and the line of `config show` from the same row, by
//! [`ROWS`]. Settings of a topic are in [`crate::settings`].

use self::AtReload::{Applied, NeedsRestart};
use crate::access::Users;
use crate::format::frame;
use crate::format::journal::PENDING_CEILING;
use crate::settings::Unit::{self, Bytes, Count, Milliseconds, Nanoseconds, Or, Words};
use crate::settings::{MS_MAX, PAYLOAD_BYTES_CEILING, SETTINGS, Settings};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::RangeInclusive;

/// The least value of `--takeover-after` in a pair: two heartbeats.
pub const TAKEOVER_AFTER_MS_MIN: u64 = 4_000;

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

/// What a reload does with a changed value of a setting.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AtReload {
    /// It holds from then on: the broker reads the setting at each use.
    Applied,
    /// The old value holds until the next start, for this reason.
    NeedsRestart(&'static str),
}

/// The settings of a backend that the metrics show, or that the two machines of a pair should have in common.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ProcessSettings {
    /// What identifies the authority that clients must trust for the broker's certificate. Empty: it has no TLS.
    pub authority: Vec<Vec<u8>>,
    /// When that certificate expires, in milliseconds since 1970.
    pub certificate_ends_ms: Option<i64>,
    /// The CAs of clients, sorted. Empty: these need no certificate.
    pub client_authorities: Vec<Vec<u8>>,
    /// Flags with their values. Each value is one word.
    pub others: Vec<(&'static str, String)>,
    /// `None`: the backend does not tell it.
    pub setup: Option<ProcessSetup>,
}

/// What `plimsoll doctor` asks of the process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProcessSetup {
    /// It may listen for other machines without users or TLS.
    pub is_insecure: bool,
    /// It does not start without data.
    pub requires_data: bool,
}

/// The setting `--xadd-level`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum XaddLevel {
    /// `DURABLE`.
    Durable,
    /// `REPLICATED`.
    Replicated,
    /// What `--default-level` says.
    Default,
}

/// The type of a field.
trait Field {
    fn of(value: u64) -> Self;
}

impl Field for u64 {
    fn of(value: u64) -> u64 {
        value
    }
}

impl Field for u32 {
    fn of(value: u64) -> u32 {
        value as u32
    }
}

impl Field for XaddLevel {
    fn of(value: u64) -> XaddLevel {
        [XaddLevel::Durable, XaddLevel::Replicated, XaddLevel::Default][value as usize]
    }
}

impl Field for bool {
    fn of(value: u64) -> bool {
        value != 0
    }
}

/// Makes [`Config`] and [`ROWS`]. A row: what it does; field, type, default, name, unit, range, what a reload does. If
/// the field alone does not hold its number, two functions follow that get and set it.
macro_rules! settings {
    (@first $first:expr $(, $other:expr)?) => { $first };
    ($($heading:literal {$(
        $(#[doc = $help:literal])+ $(#[cfg($cfg:meta)])?
        $field:ident: $type:ty = $default:expr, $name:expr, $unit:expr, $range:expr, $at_reload:expr
        $(, $get:expr, $set:expr)?;
    )+})+) => {
        /// Everything that the broker is told before it starts. Sizes are in bytes, times in milliseconds (`_ms`) or
        /// nanoseconds (`_ns`).
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub struct Config {
            $($($(#[doc = $help])+ $(#[cfg($cfg)])? pub $field: $type,)+)+
            /// The settings of topics that have none of their own.
            pub topic_defaults: Settings,
            /// Without `auto_create`: `XADD` still creates its stream, for a user who may create it.
            pub auto_create_streams: bool,
            /// Who may use the broker. `None`: everybody may do everything.
            pub users: Option<Users>,
            /// How long the broker waits on a full disk before it tries again, milliseconds.
            pub disk_full_retry_ms: u64,
            /// A start copies a doubtful tail together with the rest of its segment, under the segment's own name, if
            /// the frames of the segment are no more than this.
            pub copy_whole_bytes_max: u64,
            /// Fewest bytes of frames between two entries of an index. A closed segment that is no larger has no index
            /// file.
            pub index_stride_bytes: u64,
            /// The disk gives space in blocks of this size. 0: `total_capacity_bytes` counts the lengths of the
            /// segments of topics, and nothing else.
            pub block_bytes: u64,
            /// For simulations: the sizes and counts that have no setting, such as that of one read, are divided by
            /// this. So a small log takes the paths of a large one.
            pub threshold_divisor: u64,
            /// Random bytes from outside, from which the log ids of new topics are derived.
            pub entropy: [u8; 16],
            /// Where the data directory is. The core only tells it to the operator, and to a backup.
            pub directory: String,
            /// The settings that the backend applies. The core only compares them with those of the other machine.
            pub process: ProcessSettings,
        }

        impl Default for Config {
            fn default() -> Config {
                Config {
                    $($($(#[cfg($cfg)])? $field: $default,)+)+
                    topic_defaults: Settings::NONE,
                    auto_create_streams: true,
                    users: None,
                    disk_full_retry_ms: 500,
                    copy_whole_bytes_max: 1 << 20,
                    index_stride_bytes: 64 << 10,
                    block_bytes: 4096,
                    threshold_divisor: 1,
                    entropy: [0; 16],
                    directory: String::new(),
                    process: ProcessSettings::default(),
                }
            }
        }

        /// Every setting of the broker, in the order in which they are shown.
        pub static ROWS: &[Row] = &[$($(
            $(#[cfg($cfg)])?
            Row {
                name: $name,
                heading: $heading,
                help: concat!($($help),+).trim_ascii(),
                unit: $unit,
                range: $range,
                at_reload: $at_reload,
                get: settings!(@first $($get,)? |config| config.$field as u64),
                set: settings!(@first $($set,)? |config, value| config.$field = Field::of(value)),
            },
        )+)+];
    };
}

settings! {
    "Disk" {
        /// Maximum size of a segment file. A message or batch that does not fit begins a new segment, and can be
        /// larger.
        segment_bytes: u64 = 64 << 20, "segment-bytes", Bytes, 512..=1 << 40, Applied;
        /// Maximum disk space of all topics together. --on-full says what happens to a message that exceeds it.
        total_capacity_bytes: u64 = 0, "total-capacity", Or("off", &Bytes), 0..=1 << 50, Applied;
        /// Maximum number of messages in one write.
        batch_messages: u32 = 256, "batch-messages", Count, 1..=1 << 20, Applied;
        /// Maximum size of one write. A larger message is written alone.
        batch_bytes: u64 = 1 << 20, "batch-bytes", Bytes, 1..=1 << 30, Applied;
        /// Write and force messages in groups. `off` writes and forces each message alone, for comparison.
        group_commit: bool = true, "group-commit", Words(&["off", "on"]), 0..=1,
            NeedsRestart("messages may be on their way to the disk in the old mode");
        /// Maximum size of the commit log, through which topics and groups share one force. It is at most a quarter of
        /// --memory, because a start reads all of it. `off`: each forces its own file, and only transactions use it.
        commit_log_bytes: u64 = 64 << 20, "commit-log", Or("off", &Bytes), 0..=1 << 32, Applied;
        /// Maximum time that a force waits for the next producer that is about to send again, and never more than half
        /// the duration of a recent force. While such producers keep coming, it waits up to eight times that.
        gather_ns_max: u64 = 100_000, "gather", Or("off", &Nanoseconds), 0..=60_000_000_000, Applied;
        /// How far the active segment is filled with zeros ahead of the writes, at most. This makes small forces
        /// faster. With 256KiB or more, the space for large forces is allocated without zeros.
        space_ahead: u64 = 256 << 10, "space-ahead", Or("off", &Bytes), 0..=1 << 30,
            NeedsRestart("the active segments were extended by the old value");
        /// Pad the log to a multiple of this size at each force. For devices on which a power loss during a write can
        /// damage the bytes beside it.
        pad_forces: u32 = 0, "pad-forces", Or("off", &Bytes), 0..=16384,
            NeedsRestart("messages may be on their way to the disk with the old padding");
        /// After this time without a publish, force the topic and store on disk how far its log is durable.
        idle_anchor_ms: u64 = 500, "idle-anchor", Milliseconds, 0..=MS_MAX, Applied;
        /// Disk space that is kept in reserve. When the disk is full, the broker uses it so that consumers can go on
        /// and messages can be removed. The reserve also has 32 bytes for each publish that --dedup-sequences
        /// remembers. A second file keeps room for a start.
        ballast_bytes: u64 = 4 << 20, "ballast-bytes", Or("off", &Bytes), 0..=1 << 40,
            NeedsRestart("the file has the old size");
        /// Size at which the journal of a work queue begins a new file. The checkpoint in it does not count.
        journal_bytes: u64 = 1 << 20, "journal-bytes", Bytes, 512..=1 << 30, Applied;
    }
    "Copies" {
        /// Give up a copy (--copy) whose disk has not answered for this time, and go on without it. An object store has
        /// 12 times as long.
        copy_timeout_ms: u64 = 5000, "copy-timeout", Milliseconds, 1..=MS_MAX, Applied;
        /// Maximum time that a request waits for replication while there are too few copies. Then it gets an error.
        replicated_wait_ms: u64 = 10_000, "replicated-wait", Milliseconds, 0..=MS_MAX, Applied;
        /// The level of a request that names none. `safest`: REPLICATED if there are copies, as for Kafka's acks=all.
        /// In a pair DURABLE waits for replication too.
        defaults_to_safest: bool = true, "default-level", Words(&["durable", "safest"]), 0..=1, Applied;
        /// The level of Redis's XADD and EXEC, which can't name one. `replicated` needs copies.
        xadd_level: XaddLevel = XaddLevel::Default, "xadd-level", Words(&["durable", "replicated", "default"]), 0..=2,
            Applied;
        /// Minimum time between two uploads to an object store, unless 4 MiB are waiting. It saves requests, and delays
        /// REPLICATED by about that time.
        store_interval_ms: u64 = 0, "store-interval", Or("off", &Milliseconds), 0..=1000, Applied;
        /// How a pair replicates. Every durable reply waits for that. `direct`: for the standby or the store, whichever
        /// is first, which survives the loss of any one of primary, standby and store. `store`: for the store, which is
        /// slower, and survives the loss of both machines.
        replicates_directly: bool = true, "replicate", Words(&["store", "direct"]), 0..=1, Applied;
    }
    "Start and checks" {
        /// How much of the closed segments a start reads before the broker is ready: the newest ones of all topics. The
        /// rest is checked while the broker serves. `all`: a start reads everything.
        check_before_ready_bytes: u64 = 1 << 30, "check-before-ready", Or("all", &Bytes), 0..=1 << 60,
            NeedsRestart("only a start uses it");
        /// Start also if topics are damaged, and serve the others. Nothing in a damaged topic is changed. Requests for
        /// it get an error that says what to do.
        serve_healthy: bool = false, "serve-healthy", Words(&["off", "on"]), 0..=1,
            NeedsRestart("only a start uses it");
        /// How much of the stored files is read in a second to find damage before a consumer does. While clients
        /// send requests, it is a quarter of this.
        scrub_rate: u64 = 64 << 20, "scrub-rate", Or("off", &Bytes), 0..=1 << 40, Applied;
        /// Time from the beginning of one check of all files to the beginning of the next one.
        scrub_every_ms: u64 = 7 * 24 * 3_600_000, "scrub-every", Milliseconds, 0..=MS_MAX, Applied;
    }
    "Memory" {
        /// Memory for everything that clients can make grow. The process needs about 40 MiB beside it. `auto`: half of
        /// what the machine has, or the control group of the process.
        memory_bytes: u64 = 0, "memory", Or("auto", &Bytes), 0..=1 << 50, Applied;
        /// Memory for the newest messages of all topics, from which most consumers are served.
        recent_bytes: u64 = 8 << 20, "recent-bytes", Or("off", &Bytes), 0..=1 << 40, Applied;
        /// Memory for the indexes of closed segments of all topics.
        index_bytes: u64 = 4 << 20, "index-bytes", Or("off", &Bytes), 0..=1 << 40, Applied;
    }
    "Publishing" {
        /// Maximum size of a message: of its key, headers and value together. A topic can have another
        /// (--max-message-bytes).
        payload_bytes_max: u32 = 1 << 20, "max-payload", Bytes, 1..=PAYLOAD_BYTES_CEILING as u64,
            NeedsRestart("open connections have the old limit");
        /// Take messages whose value is empty or null. `off` refuses them with EMPTY.
        empty_values: bool = true, "empty-values", Words(&["off", "on"]), 0..=1, Applied;
        /// Maximum size of a batch that is published as one, and of a transaction. --queue-messages is also the maximum
        /// number of messages of a batch.
        publish_batch_bytes_max: u32 = 1 << 20, "max-publish-batch", Bytes, 1..=frame::BATCH_BYTES_CEILING as u64,
            NeedsRestart("open connections have the old limit");
        /// Maximum number of messages of a topic that wait to be written.
        queue_messages: u32 = 1024, "queue-messages", Count, 1..=1 << 24, Applied;
        /// Maximum size of the messages of a topic that wait to be written.
        queue_bytes: u64 = 64 << 20, "queue-bytes", Bytes, 1..=1 << 40, Applied;
        /// Maximum number of producers of a topic whose publishes are remembered. The one that was silent for the
        /// longest time is forgotten first, also when memory is short. Each takes about 110 bytes for each publish that
        /// is remembered.
        producers_max: u32 = 1000, "max-producers", Count, 1..=1 << 20, Applied;
    }
    "Clients" {
        /// Maximum number of clients that are connected at the same time.
        connections_max: u32 = 1024, "max-connections", Count, 1..=1 << 20,
            NeedsRestart("the file descriptors of the process were divided by the old value");
        /// Maximum number of clients from one address. Clients on the broker's own machine don't count.
        connections_per_address_max: u32 = 256, "max-per-address", Or("off", &Count), 0..=1 << 20, Applied;
        /// Maximum number of unanswered requests of a client. The broker reads no more of them until it has answered
        /// some.
        unanswered_max: u32 = 1024, "max-unanswered", Count, 1..=1 << 20, Applied;
        /// Maximum size of the replies that a client has not taken yet. The broker reads no more requests until it
        /// takes some.
        unsent_bytes_max: u64 = 1 << 20, "max-unsent-bytes", Bytes, 1..=1 << 40, Applied;
        /// Disconnect a client that takes none of its replies for this time.
        send_stall_ms_max: u64 = 30_000, "send-stall", Milliseconds, 0..=MS_MAX,
            NeedsRestart("open sockets have the old limit");
        /// Disconnect a client that has not sent the end of a request this long after its beginning.
        request_ms_max: u64 = 60_000, "request-time", Or("off", &Milliseconds), 0..=MS_MAX, Applied;
        /// Disconnect a client that has sent no request for this time. One that waits for a message, or has
        /// unfinished ones or a snapshot, stays.
        idle_ms_max: u64 = 3_600_000, "idle-time", Or("off", &Milliseconds), 0..=MS_MAX, Applied;
        /// Maximum time that a FETCH can wait for a message.
        fetch_wait_ms_max: u64 = 60_000, "max-fetch-wait", Milliseconds, 0..=24 * 3_600_000, Applied;
        /// Maximum size of a reply to FETCH or READ. A larger message is sent alone.
        fetch_bytes_max: u64 = 4 << 20, "max-fetch-bytes", Bytes, 1..=1 << 30, Applied;
        /// Maximum number of messages that a client can have reserved in all work queues together.
        reserved_max: u32 = 1024, "max-reserved", Count, 1..=1 << 20, Applied;
        /// Maximum time for which a client can reserve a message at once. It can extend the lease before it ends.
        lease_ms_max: u64 = 24 * 3_600_000, "max-lease", Milliseconds, 1..=MS_MAX, Applied;
        /// Maximum time after which a message that was given back can be reserved again.
        delay_ms_max: u64 = 30 * 24 * 3_600_000, "max-delay", Milliseconds, 0..=MS_MAX, Applied;
    }
    "Topics and groups" {
        /// Create a topic when somebody publishes to it and it does not exist. With streams only XADD and Kafka clients
        /// do, for a user who may create the topic.
        auto_create: bool = false, "auto-create", Words(&["off", "on", "streams"]), 0..=2, Applied,
            |config| if config.auto_create { 1 } else { 2 * u64::from(config.auto_create_streams) },
            |config, value| (config.auto_create, config.auto_create_streams) = (value == 1, value != 0);
        /// Maximum number of topics.
        topics_max: u32 = 10_000, "max-topics", Count, 0..=u32::MAX as u64, Applied;
        /// Maximum number of topics that clients at one address have created since the start.
        topics_per_client_max: u32 = 5000, "max-topics-per-client", Count, 0..=u32::MAX as u64, Applied;
        /// Maximum number of groups of a topic, without those of Kafka.
        groups_max: u32 = 1000, "max-groups", Count, 0..=u32::MAX as u64, Applied;
        /// Maximum number of groups of a topic that clients at one address have made since the start.
        groups_per_client_max: u32 = 500, "max-groups-per-client", Count, 0..=u32::MAX as u64, Applied;
        /// A consumer that sends nothing for this time can lose its group to another one that asks.
        group_idle_ms: u64 = 300_000, "group-idle", Milliseconds, 0..=MS_MAX, Applied;
        /// Maximum number of messages of a work queue that its consumers have. Each takes about 150 bytes of memory.
        /// Those that wait for a retry don't count.
        pending_max: u32 = 100_000, "max-pending", Count, 1..=PENDING_CEILING, Applied;
        /// Maximum number of Kafka groups of a topic.
        kafka_groups_max: u32 = 100_000, "max-kafka-groups", Count, 0..=u32::MAX as u64, Applied;
        /// Delete the commits of a Kafka group that has had no member and no commit for this time.
        kafka_group_expiry_ms: u64 = 0, "kafka-group-expiry", Or("off", &Milliseconds), 0..=MS_MAX, Applied;
        /// Maximum transaction.timeout.ms of a Kafka producer. An open transaction can hold readers back for so long.
        transaction_timeout_ms_max: u64 = 3_600_000, "max-transaction-timeout", Milliseconds, 1..=24 * 24 * 3_600_000,
            Applied;
        /// Forget the transactional id of a Kafka producer that has not used it for this time.
        transactional_id_expiry_ms: u64 = 7 * 24 * 3_600_000, "transactional-id-expiry", Milliseconds, 1..=MS_MAX,
            Applied;
    }
    "Tests" {
        /// Only for the tests of this crate.
        #[cfg(test)]
        test_ms: u64 = 7, "test-time", Milliseconds, 0..=1000, Applied;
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

impl Config {
    /// Whether topics and groups may use the commit log outside of transactions.
    pub(crate) fn shares_forces(&self) -> bool {
        self.group_commit && self.commit_log_bytes > 0
    }

    /// How many bytes of records the commit log may have.
    pub(crate) fn commit_log_limit(&self) -> u64 {
        const FOR_TRANSACTIONS: u64 = 4 << 20;
        let requested = if self.commit_log_bytes == 0 { FOR_TRANSACTIONS } else { self.commit_log_bytes };
        if self.memory_bytes == 0 { requested } else { requested.min(self.memory_bytes / 4) }
    }

    /// Takes over from `requested` what may change while the broker runs.
    pub fn reload(&self, requested: &Config) -> Reload {
        let mut reload = Reload { config: self.clone(), changed: Vec::new(), kept: Vec::new() };
        reload.config.topic_defaults = requested.topic_defaults;
        reload.config.users = requested.users.clone();
        reload.config.process = requested.process.clone();
        for row in ROWS.iter().filter(|row| (row.get)(self) != (row.get)(requested)) {
            match row.at_reload {
                Applied => {
                    (row.set)(&mut reload.config, (row.get)(requested));
                    reload.changed.push(row.name);
                }
                NeedsRestart(_) => reload.kept.push(row.name),
            }
        }
        for row in SETTINGS {
            let value = |config: &Config| config.topic_defaults.get(row.setting).unwrap_or(row.default);
            if value(self) != value(requested) {
                reload.changed.push(row.name);
            }
        }
        if self.users != requested.users {
            reload.changed.push("users");
        }
        reload
    }

    /// Checks every value against its range, and those that depend on each other.
    ///
    /// # Errors
    /// One sentence that begins with the name of the setting and says what it must be.
    pub fn validate(&self) -> Result<(), String> {
        for row in ROWS {
            let value = (row.get)(self);
            row.unit
                .check(&row.range, value)
                .map_err(|must| format!("{} {must}, not {}", row.name, row.unit.show(value)))?;
        }
        const MEMORY_MIN: u64 = 64 << 10;
        if (1..MEMORY_MIN).contains(&self.memory_bytes) {
            return Err(format!("memory must be auto or at least 64KiB, not {}", self.memory_bytes));
        }
        match self.pad_forces {
            0 => Ok(()),
            size if size < 512 || !size.is_power_of_two() => {
                Err(format!("pad-forces must be off or a power of two from 512 to 16KiB, not {size}"))
            }
            _ if !self.group_commit => Err("pad-forces needs group-commit on".into()),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::Setting;

    /// What is wrong with the default changed like this.
    fn refused(change: impl FnOnce(&mut Config)) -> Option<String> {
        let mut config = Config::default();
        change(&mut config);
        config.validate().err()
    }

    #[test]
    fn a_value_outside_of_its_range_is_refused_in_a_sentence() {
        assert_eq!(refused(|_| {}), None);
        assert_eq!(refused(|config| config.segment_bytes = 512), None);
        assert_eq!(refused(|config| config.fetch_wait_ms_max = 86_400_000), None);
        type Change = fn(&mut Config);
        let changes: [(Change, &str); 5] = [
            (|config| config.segment_bytes = 511, "segment-bytes must be 512 to 1TiB, not 511"),
            (|config| config.publish_batch_bytes_max = 9 << 20, "max-publish-batch must be 1 to 8MiB, not 9MiB"),
            (|config| config.pending_max = 500_001, "max-pending must be 1 to 500000, not 500001"),
            (|config| config.fetch_wait_ms_max = 86_400_001, "max-fetch-wait must be 0ms to 1d, not 86400001ms"),
            (|config| config.total_capacity_bytes = 2 << 50, "total-capacity must be 0 to 1PiB, not 2PiB"),
        ];
        for (change, message) in changes {
            assert_eq!(refused(change).as_deref(), Some(message));
        }
    }

    /// Also for the ends of its range, which the field must be able to hold.
    #[test]
    fn a_changed_value_is_applied_by_a_reload_or_named_as_one_that_needs_a_restart() {
        let was = Config::default();
        for row in ROWS {
            for value in [*row.range.start(), *row.range.end()] {
                let mut requested = was.clone();
                (row.set)(&mut requested, value);
                assert_eq!((row.get)(&requested), value, "{}", row.name);
                let (config, changed, kept) = match row.at_reload {
                    _ if requested == was => (&was, Vec::new(), Vec::new()),
                    Applied => (&requested, Vec::from([row.name]), Vec::new()),
                    NeedsRestart(_) => (&was, Vec::new(), Vec::from([row.name])),
                };
                assert_eq!(was.reload(&requested), Reload { config: config.clone(), changed, kept });
            }
        }
    }

    #[test]
    fn a_reload_takes_what_may_change_and_names_the_rest() {
        let was = Config::default();
        let mut requested = Config { producers_max: 5, publish_batch_bytes_max: 5, pad_forces: 4096, ..was.clone() };
        requested.topic_defaults.set(Setting::RetainMs, Some(5));
        let reload = was.reload(&requested);
        assert_eq!(reload.changed, ["max-producers", "retain-ms"]);
        assert_eq!(reload.kept, ["pad-forces", "max-publish-batch"]);
        assert_eq!(reload.config, Config { producers_max: 5, topic_defaults: requested.topic_defaults, ..was });
    }

    #[test]
    fn padding_is_of_a_sector_and_needs_group_commit() {
        for size in [0, 512, 1024, 2048, 4096, 8192, 16384] {
            assert_eq!(refused(|config| config.pad_forces = size), None);
            let alone = refused(|config| (config.pad_forces, config.group_commit) = (size, false));
            assert_eq!(alone.as_deref(), (size > 0).then_some("pad-forces needs group-commit on"));
        }
        for size in [1, 511, 513, 3072] {
            let message = format!("pad-forces must be off or a power of two from 512 to 16KiB, not {size}");
            assert_eq!(refused(|config| config.pad_forces = size), Some(message));
        }
    }
}
