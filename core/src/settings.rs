//! The settings of a topic: one table, from which requests, `topic.toml`, the defaults of the broker, the answers to
//! `SETTINGS` and the flags of the command line are made.
//!
//! A topic keeps what was set for it. For the rest the broker's default holds, and where that says nothing, the
//! table's.

use crate::setting_table::{SettingChange, SettingRow, SettingValues, setting_table};
use core::ops::RangeInclusive;

/// The highest limit that can be configured for the size of a message, however well that compresses.
pub const PAYLOAD_BYTES_CEILING: u32 = 16 << 20;

pub use crate::setting_table::Unit;

/// A row of [`SETTINGS`].
pub type Definition = SettingRow<Setting>;
/// What was set for one topic, or in the broker for all topics.
pub type Settings = SettingValues<Setting, SETTING_COUNT>;
/// A change to some of a topic's settings.
pub(crate) type Change = SettingChange<Setting, SETTING_COUNT>;

/// How many settings there are.
pub(crate) const SETTING_COUNT: usize = Setting::COUNT;

/// A hundred years.
pub(crate) const MS_MAX: u64 = 100 * 366 * 24 * 3_600_000;
const BYTES_MAX: u64 = 1 << 50;

// Bounds that 0 turns off.
const COUNT: Unit = Unit::Or("off", &Unit::Count);
const BYTES: Unit = Unit::Or("off", &Unit::Bytes);
const AGE: Unit = Unit::Or("off", &Unit::Milliseconds);

// A new row goes at the end, which makes it a feature of the `topic.toml` that has it.
setting_table! {
    /// One setting of a topic. The number 0 turns a bound off.
    enum Setting;
    /// Every setting of a topic, in the order in which they are shown.
    static SETTINGS;

    /// Maximum time that a written message waits for a force.
    FlushIntervalMs: "flush-interval-ms", "flush", Unit::Milliseconds, 3_600_000, 0;
    /// Maximum number of written messages that wait for a force.
    FlushMessages: "flush-messages", "flush", Unit::Count, 1_000_000, 0;
    /// Remove messages that are older than this.
    RetainMs: "retain-ms", "retain-age", AGE, MS_MAX, 0;
    /// Remove the oldest messages while the log is larger than this.
    RetainBytes: "retain-bytes", "retain-bytes", BYTES, BYTES_MAX, 0;
    /// Remove messages that every group has acknowledged.
    RetainConsumed: "retain-consumed", "retain-consumed", Unit::Words(&["no", "yes"]), 1, 0;
    /// Begin a new segment when the active one is older than this.
    RollMs: "roll-ms", "roll-age", AGE, MS_MAX, 0;
    /// Maximum size of the log. --on-full says what happens to a message that exceeds it.
    CapacityBytes: "capacity-bytes", "capacity", BYTES, BYTES_MAX, 0;
    /// What to do with a message that exceeds the capacity: refuse it, or remove the oldest messages to make room.
    OnFull: "on-full", "on-full", Unit::Words(&["reject", "drop-oldest"]), 1, 0;
    /// Number of publishes that are remembered for each producer. One that is repeated is not stored again.
    DedupSequences: "dedup-sequences", "dedup-sequences", COUNT, 1 << 20, 1000;
    /// Maximum time that the publishes of a producer are remembered.
    DedupMs: "dedup-ms", "dedup-age", AGE, MS_MAX, 24 * 3_600_000;
    /// Rewrite a closed segment without its confirmed messages when less than this percentage of its messages is
    /// unconfirmed. Needs --retain-consumed yes, and every group of the topic must be a work queue.
    PackBelow: "pack-below-percent", "pack-below-percent", COUNT, 100, 50;
    /// How often a work queue delivers a message. If it is still not confirmed then, it goes to the dead letters.
    MaxDeliveries: "max-deliveries", "max-deliveries", COUNT, 1_000_000, 0;
    /// When consumers get a message: when it is durable, or when the copies have it too. With copies (--copy) the
    /// default is `replicated`, and in a pair it is always that.
    Visible: "visible", "visible", Unit::Words(&["durable", "replicated"]), 1, 0;
    /// Maximum size of a message of this topic, instead of --max-payload.
    MaxMessageBytes: "max-message-bytes", "max-message-bytes", BYTES, PAYLOAD_BYTES_CEILING as u64, 0;
    /// Number of publishes with a text as their id that are remembered. --dedup-sequences off turns this off too.
    DedupTexts: "dedup-texts", "dedup-texts", COUNT, 1 << 24, 100_000;
    /// Number of partitions. It can only grow. As a default of the broker it holds for topics that are created from
    /// then on.
    Partitions: "partitions", "partitions", Unit::Count, 1024, 1;
    /// Remove a message from a closed segment when a later one has its key. With `yes`, --retain-age, --retain-bytes
    /// and
    /// --retain-consumed have no effect.
    Compact: "compact", "compact", Unit::Words(&["no", "yes", "with-retention"]), 2, 0;
    /// Minimum age of the messages that compaction looks at.
    CompactLagMs: "compact-lag-ms", "compact-lag", AGE, MS_MAX, 0;
    /// Minimum time that a message with a null value stays after compaction has removed the earlier ones of its key.
    TombstoneMs: "tombstone-ms", "tombstone-age", Unit::Milliseconds, MS_MAX, 24 * 3_600_000;
    /// Compact a message when it is this old, also in a quiet topic. Its segment is closed for that.
    CompactMaxLagMs: "compact-max-lag-ms", "compact-max-lag", AGE, MS_MAX, 0;
    /// Number of priorities. Each is a partition, and work queues deliver the jobs of the highest first. It can only
    /// grow.
    Priorities: "priorities", "priorities", COUNT, 16, 0;
    /// Only for the tests of this crate.
    #[cfg(test)]
    Test: "test-ms", "test-age", AGE, MS_MAX, 7;
}

impl Definition {
    /// Whether the broker can set it for all topics.
    pub fn has_broker_default(&self) -> bool {
        self.setting != Setting::Priorities
    }

    /// The values that a topic can have.
    pub fn range(&self) -> RangeInclusive<u64> {
        u64::from(self.setting == Setting::Partitions)..=self.max
    }
}

impl Settings {
    /// The settings with which no default of the broker removes a message.
    pub(crate) fn keeping_all() -> Settings {
        use Setting::{CapacityBytes, Compact, OnFull, RetainBytes, RetainConsumed, RetainMs};
        let removing = [RetainMs, RetainBytes, RetainConsumed, CapacityBytes, OnFull, Compact];
        removing.into_iter().fold(Settings::NONE, |settings, setting| settings.with(setting, 0))
    }

    /// How many partitions a topic with these settings has.
    pub(crate) fn partitions(&self) -> u32 {
        self.get(Setting::Partitions).unwrap_or(1).max(1) as u32
    }
}

/// Who has said what a value is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Origin {
    /// It was set for the topic.
    Topic,
    /// The broker was started with it.
    Broker,
    /// Nobody.
    Default,
}

impl Origin {
    /// The word on the wire.
    pub fn as_str(self) -> &'static str {
        match self {
            Origin::Topic => "topic",
            Origin::Broker => "broker",
            Origin::Default => "default",
        }
    }
}

/// Every setting with the value that holds for a topic, and who has said so.
pub(crate) fn all_effective(
    topic: &Settings,
    broker: &Settings,
) -> [(&'static Definition, u64, Origin); SETTING_COUNT] {
    core::array::from_fn(|index| {
        let row = &SETTINGS[index];
        let (value, origin) = effective(topic, broker, row);
        (row, value, origin)
    })
}

/// The value that holds for a topic, and who has said so.
pub(crate) fn effective(topic: &Settings, broker: &Settings, row: &Definition) -> (u64, Origin) {
    match (topic.get(row.setting), broker.get(row.setting)) {
        (Some(value), _) => (value, Origin::Topic),
        // A topic has the partitions that it was created with.
        (None, Some(value)) if row.setting != Setting::Partitions && row.has_broker_default() => {
            (value, Origin::Broker)
        }
        (None, _) => (row.default, Origin::Default),
    }
}

/// What holds for one topic, ready to be asked at every message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Policy([u64; SETTING_COUNT]);

impl Policy {
    /// The values that hold.
    pub(crate) fn new(topic: &Settings, broker: &Settings) -> Policy {
        let mut policy = Policy(all_effective(topic, broker).map(|(_, value, _)| value));
        if policy.get(Setting::Compact) == 1 {
            for retention in [Setting::RetainMs, Setting::RetainBytes, Setting::RetainConsumed] {
                policy.0[retention as usize] = 0;
            }
        }
        policy
    }

    /// A number or a choice.
    #[inline]
    pub(crate) fn get(&self, setting: Setting) -> u64 {
        self.0[setting as usize]
    }

    /// A number of which 0 means that there is no such bound.
    #[inline]
    pub(crate) fn bound(&self, setting: Setting) -> Option<u64> {
        Some(self.get(setting)).filter(|value| *value > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::format;

    #[test]
    fn a_setting_is_found_by_its_name_in_requests_and_in_files() {
        for row in SETTINGS {
            assert!(row.default <= row.max && (row.words.is_empty() || row.words.len() as u64 == row.max + 1));
            assert_eq!(row.setting.definition(), row);
            assert_eq!(Definition::named(row.name), Some(row));
            assert_eq!(Definition::named(&row.name.replace('-', "_")), Some(row));
        }
        for other in ["", "flush", "retain-m", "retain-mss", "RETAIN-MS", "retain ms"] {
            assert!(Definition::named(other).is_none(), "{other}");
        }
    }

    #[test]
    fn numbers_are_shown_in_the_largest_unit_without_a_fraction() {
        for (unit, value, rendered) in [
            (Unit::Bytes, 0, "0"),
            (Unit::Bytes, 1000, "1000"),
            (Unit::Bytes, 1536 << 20, "1536MiB"),
            (Unit::Milliseconds, 0, "0ms"),
            (Unit::Milliseconds, 90 * 60_000, "90m"),
            (Unit::Nanoseconds, 100_000, "100us"),
            (AGE, 0, "off"),
            (AGE, 7 * 86_400_000, "7d"),
        ] {
            assert_eq!(unit.show(value), rendered);
        }
        assert_eq!(BYTES.check(&(0..=1 << 50), 2 << 50), Err("must be 0 to 1PiB".into()));
    }

    #[test]
    fn a_value_is_read_as_it_is_shown_and_others_are_told_what_to_write() {
        for row in SETTINGS {
            for value in [0, 1, row.max] {
                assert_eq!(row.parse(&row.show(value)), Ok(value), "{}", row.name);
            }
            for wrong in ["", "-1", "+1", "1.5", "1k", " 1", "18446744073709551616", "maybe"] {
                assert!(row.parse(wrong).is_err(), "{} {wrong}", row.name);
            }
            assert!(row.parse(&format!("{}", row.max + 1)).is_err());
        }
        let message = |name: &str, text: &str| Definition::named(name).expect("a setting").parse(text).unwrap_err();
        assert_eq!(message("on-full", "drop"), "must be reject or drop-oldest, not drop");
        assert_eq!(message("flush-messages", "1000001"), "must be a whole number from 0 to 1000000, not 1000001");
    }

    #[test]
    fn the_topic_goes_before_the_broker_and_the_broker_before_the_table() {
        let (mut topic, mut broker) = (Settings::default(), Settings::default());
        let holds = |topic: &Settings, broker: &Settings| {
            let row = &SETTINGS[Setting::DedupSequences as usize];
            assert_eq!(effective(topic, broker, row).0, Policy::new(topic, broker).get(row.setting));
            effective(topic, broker, row)
        };
        assert_eq!(holds(&topic, &broker), (1000, Origin::Default));
        broker.set(Setting::DedupSequences, Some(7));
        assert_eq!(holds(&topic, &broker), (7, Origin::Broker));
        topic.set(Setting::DedupSequences, Some(0));
        assert_eq!(holds(&topic, &broker), (0, Origin::Topic));
        assert_eq!(Policy::new(&topic, &broker).bound(Setting::DedupSequences), None);
        assert_eq!(Policy::new(&topic, &broker).bound(Setting::DedupMs), Some(86_400_000));
    }

    #[test]
    fn a_change_touches_what_it_names() {
        let mut before = Settings::default();
        before.set(Setting::RetainMs, Some(5));
        before.set(Setting::RollMs, Some(6));
        let mut change = Change::default();
        assert!(change.is_empty());
        assert!(change.add(Setting::RetainMs, None) && change.add(Setting::OnFull, Some(1)));
        assert!(!change.add(Setting::OnFull, Some(0)));
        assert!(!change.is_empty());
        let after = change.apply(before);
        let set: alloc::vec::Vec<_> = after.iter().map(|(row, value)| (row.name, value)).collect();
        assert_eq!(set, [("roll-ms", 6), ("on-full", 0)]);
    }
}
