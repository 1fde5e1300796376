//! The settings of a topic: one table, from which requests, `topic.toml`, the defaults of the broker, the answers to `SETTINGS` and
//! the flags of the command line are made.
//!
//! A topic keeps what was set for it. For the rest the broker's default holds, and where that says nothing, the table's.
//!
//! [`Setting`] and [`SETTINGS`] are closed (decision 21). [`SettingV2`] and [`SETTINGS_V2`] have every setting.

use crate::engine::format::frame::PAYLOAD_BYTES_CEILING;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::RangeInclusive;

/// How people write the numbers of a setting, on the command line and in a file of settings.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Unit {
    /// Digits: `1024`.
    Count,
    /// A size: `64MiB`.
    Bytes,
    /// A time, `30s`, that is stored in milliseconds.
    Milliseconds,
    /// A time, `100us`, that is stored in nanoseconds.
    Nanoseconds,
    /// One of these words. The first stands for 0.
    Words(&'static [&'static str]),
    /// This word for 0, every other number in its unit: `off` or `64MiB`.
    Or(&'static str, &'static Unit),
}

impl Unit {
    /// Writes a number in the largest unit that needs no fraction.
    pub fn show(self, value: u64) -> String {
        let sizes: &[(u64, &str)] = match self {
            Unit::Count => &[],
            Unit::Bytes => &[(1 << 50, "PiB"), (1 << 40, "TiB"), (1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")],
            Unit::Milliseconds => &[(86_400_000, "d"), (3_600_000, "h"), (60_000, "m"), (1000, "s"), (1, "ms")],
            Unit::Nanoseconds => {
                &[(60_000_000_000, "m"), (1_000_000_000, "s"), (1_000_000, "ms"), (1000, "us"), (1, "ns")]
            }
            Unit::Words(words) => return String::from(words[value as usize]),
            Unit::Or(word, _) if value == 0 => return String::from(word),
            Unit::Or(_, unit) => return unit.show(value),
        };
        match sizes.iter().find(|(size, _)| value.is_multiple_of(*size) && (value > 0 || *size == 1)) {
            Some((size, name)) => format!("{}{name}", value / size),
            None => format!("{value}"),
        }
    }

    /// Checks that a number is in the range.
    ///
    /// # Errors
    /// Half a sentence: `must be 512 to 1TiB`.
    pub fn check(self, range: &RangeInclusive<u64>, value: u64) -> Result<(), String> {
        match self {
            _ if range.contains(&value) => Ok(()),
            Unit::Or(_, unit) => unit.check(range, value),
            _ => Err(format!("must be {} to {}", self.show(*range.start()), self.show(*range.end()))),
        }
    }
}

/// A row of [`SETTINGS`].
#[derive(PartialEq, Eq, Debug)]
pub struct Definition {
    /// Which.
    pub setting: Setting,
    /// Its name in a request. In `topic.toml` it has `_` for `-`.
    pub name: &'static str,
    /// The flag that sets it, without its dashes. Neighbours in the table can share one.
    pub flag: &'static str,
    /// What it does, in one sentence for `--help`.
    pub help: &'static str,
    /// How people write it. Requests and files have the plain number, or the word of a choice.
    pub unit: Unit,
    /// The largest number; the smallest is 0. Of a choice the number of words less one.
    pub max: u64,
    /// What holds where neither the topic nor the broker was told anything.
    pub default: u64,
    /// The words of a choice, by number. Empty: a number is written as digits.
    pub words: &'static [&'static str],
}

/// A row of [`SETTINGS_V2`].
#[derive(PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct DefinitionV2 {
    /// Which.
    pub setting: SettingV2,
    /// See [`Definition::name`].
    pub name: &'static str,
    /// See [`Definition::flag`].
    pub flag: &'static str,
    /// See [`Definition::help`].
    pub help: &'static str,
    /// See [`Definition::unit`].
    pub unit: Unit,
    /// See [`Definition::max`].
    pub max: u64,
    /// See [`Definition::default`].
    pub default: u64,
    /// See [`Definition::words`].
    pub words: &'static [&'static str],
}

/// Makes both enums and both tables. A row: what it does; variant: name, flag, unit, largest number, default.
macro_rules! settings {
    (@row $row:ident, $setting:expr, [$($help:literal)+],
        $name:expr, $flag:expr, $unit:expr, $max:expr, $default:expr) => {
        $row {
            setting: $setting,
            name: $name,
            flag: $flag,
            help: concat!($($help),+).trim_ascii(),
            unit: $unit,
            max: $max,
            default: $default,
            words: if let Unit::Words(words) = $unit { words } else { &[] },
        }
    };
    (
        $($(#[doc = $help:literal])+ $setting:ident: $($column:expr),+;)+
        @v2
        $($(#[doc = $added_help:literal])+ $(#[cfg($cfg:meta)])? $added:ident: $($added_column:expr),+;)*
    ) => {
        /// One setting of a topic. The order is that of [`SETTINGS`]. The number 0 turns a bound off.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Setting {
            $($(#[doc = $help])+ $setting,)+
        }

        /// Any setting of a topic. The order is that of [`SETTINGS_V2`].
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        #[non_exhaustive]
        pub enum SettingV2 {
            /// One of the closed set.
            V1(Setting),
            $($(#[doc = $added_help])+ $(#[cfg($cfg)])? $added,)*
        }

        impl SettingV2 {
            /// Its index in [`SETTINGS_V2`].
            #[inline]
            pub(crate) fn index(self) -> usize {
                #[allow(dead_code, reason = "the variants before the added ones only take up their numbers")]
                enum Index {
                    $($setting,)+
                    $($(#[cfg($cfg)])? $added,)*
                }
                match self {
                    SettingV2::V1(setting) => setting as usize,
                    $($(#[cfg($cfg)])? SettingV2::$added => Index::$added as usize,)*
                }
            }
        }

        /// The row of each [`Setting`].
        pub static SETTINGS: [Definition; [$(Setting::$setting),+].len()] =
            [$(settings!(@row Definition, Setting::$setting, [$($help)+], $($column),+)),+];

        /// Every setting, in the order in which they are shown.
        pub static SETTINGS_V2: &[DefinitionV2] = &[
            $(settings!(@row DefinitionV2, SettingV2::V1(Setting::$setting), [$($help)+], $($column),+),)+
            $($(#[cfg($cfg)])? settings!(@row DefinitionV2, SettingV2::$added, [$($added_help)+], $($added_column),+),)*
        ];
    };
}

/// How many settings there are.
pub(crate) const SETTING_COUNT: usize = SETTINGS_V2.len();

/// A hundred years.
pub(crate) const MS_MAX: u64 = 100 * 366 * 24 * 3_600_000;
const BYTES_MAX: u64 = 1 << 50;

// Bounds that 0 turns off.
const COUNT: Unit = Unit::Or("off", &Unit::Count);
const BYTES: Unit = Unit::Or("off", &Unit::Bytes);
const AGE: Unit = Unit::Or("off", &Unit::Milliseconds);

settings! {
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
    /// When consumers get a message: when it is durable, or when the copies have it too (--copy).
    Visible: "visible", "visible", Unit::Words(&["durable", "replicated"]), 1, 0;
    /// Maximum size of a message of this topic, instead of --max-payload.
    MaxMessageBytes: "max-message-bytes", "max-message-bytes", BYTES, PAYLOAD_BYTES_CEILING as u64, 0;
    /// Number of publishes with a text as their id that are remembered. --dedup-sequences off turns this off too.
    DedupTexts: "dedup-texts", "dedup-texts", COUNT, 1 << 24, 100_000;
    /// Number of partitions. It can only grow. As a default of the broker it holds for topics that are created from then on.
    Partitions: "partitions", "partitions", Unit::Count, 1024, 1;
    /// Remove a message from a closed segment when a later one has its key. With `yes`, --retain-age, --retain-bytes and
    /// --retain-consumed have no effect.
    Compact: "compact", "compact", Unit::Words(&["no", "yes", "with-retention"]), 2, 0;
    /// Minimum age of the messages that compaction looks at.
    CompactLagMs: "compact-lag-ms", "compact-lag", AGE, MS_MAX, 0;
    /// Minimum time that a message with a null value stays after compaction has removed the earlier ones of its key.
    TombstoneMs: "tombstone-ms", "tombstone-age", Unit::Milliseconds, MS_MAX, 24 * 3_600_000;

    // The rows above are closed. A new setting goes at the end.
    @v2
    /// Compact a message when it is this old, also in a quiet topic. Its segment is closed for that.
    CompactMaxLagMs: "compact-max-lag-ms", "compact-max-lag", AGE, MS_MAX, 0;
    /// Only for the tests of this crate.
    #[cfg(test)]
    Test: "test-ms", "test-age", AGE, MS_MAX, 7;
}

impl From<Setting> for SettingV2 {
    #[inline]
    fn from(setting: Setting) -> SettingV2 {
        SettingV2::V1(setting)
    }
}

impl SettingV2 {
    /// Its row.
    pub fn definition(self) -> &'static DefinitionV2 {
        &SETTINGS_V2[self.index()]
    }
}

impl Definition {
    /// The row of [`SETTINGS`] with that name, as a request or (with `_`) a file writes it.
    pub fn named(name: &str) -> Option<&'static Definition> {
        SETTINGS.get(DefinitionV2::named(name)?.setting.index())
    }

    /// Reads a value.
    ///
    /// # Errors
    /// As [`DefinitionV2::parse`].
    pub fn parse(&self, text: &str) -> Result<u64, String> {
        parse_value(self.words, self.max, text)
    }

    /// Writes a value as [`Definition::parse`] reads it.
    pub fn show(&self, value: u64) -> String {
        show_value(self.words, value)
    }
}

impl DefinitionV2 {
    /// The row of that name, as a request or (with `_`) a file writes it.
    pub(crate) fn named(name: &str) -> Option<&'static DefinitionV2> {
        let equal = |a: u8, b: u8| a == b || (a == b'_' && b == b'-');
        SETTINGS_V2
            .iter()
            .find(|row| row.name.len() == name.len() && name.bytes().zip(row.name.bytes()).all(|(a, b)| equal(a, b)))
    }

    /// The values that a topic can have.
    pub fn range(&self) -> RangeInclusive<u64> {
        u64::from(self.setting == Setting::Partitions.into())..=self.max
    }

    /// Reads a value.
    ///
    /// # Errors
    /// Half a sentence that says what can be written: `must be …, not …`.
    pub fn parse(&self, text: &str) -> Result<u64, String> {
        parse_value(self.words, self.max, text)
    }

    /// Writes a value as [`DefinitionV2::parse`] reads it.
    pub fn show(&self, value: u64) -> String {
        show_value(self.words, value)
    }
}

/// Reads one of the words, or if there are none, a number up to `max`.
pub(crate) fn parse_value(words: &[&str], max: u64, text: &str) -> Result<u64, String> {
    let digits = text.bytes().all(|byte| byte.is_ascii_digit()).then(|| text.parse().ok()).flatten();
    let value = match words {
        [] => digits.filter(|value| *value <= max),
        words => words.iter().position(|word| *word == text).map(|at| at as u64),
    };
    value.ok_or_else(|| match words {
        [] => format!("must be a whole number from 0 to {max}, not {text}"),
        words => format!("must be {}, not {text}", words.join(" or ")),
    })
}

pub(crate) fn show_value(words: &[&str], value: u64) -> String {
    words.get(value as usize).map_or_else(|| format!("{value}"), |word| String::from(*word))
}

/// What one topic, or the broker for all topics, was told.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Settings([Option<u64>; SETTING_COUNT]);

impl Settings {
    /// Nothing was set.
    pub const NONE: Settings = Settings([None; SETTING_COUNT]);

    /// The value that was set.
    pub fn get(&self, setting: impl Into<SettingV2>) -> Option<u64> {
        self.0[setting.into().index()]
    }

    /// Sets a value, which [`Definition::parse`] has read, or takes it back.
    pub fn set(&mut self, setting: impl Into<SettingV2>, value: Option<u64>) {
        self.0[setting.into().index()] = value;
    }

    /// The same settings with one more.
    pub(crate) fn with(mut self, setting: impl Into<SettingV2>, value: u64) -> Settings {
        self.set(setting, Some(value));
        self
    }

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

    /// Those of [`SETTINGS`] that were set, in the order of the table.
    pub fn iter(&self) -> impl Iterator<Item = (&'static Definition, u64)> {
        SETTINGS.iter().filter_map(|row| Some((row, self.get(row.setting)?)))
    }

    /// Everything that was set, in the order of the table.
    pub fn iter_v2(&self) -> impl Iterator<Item = (&'static DefinitionV2, u64)> {
        SETTINGS_V2.iter().filter_map(|row| Some((row, self.get(row.setting)?)))
    }
}

/// A change to some of a topic's settings: `None` takes one back.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Change([Option<Option<u64>>; SETTING_COUNT]);

impl Change {
    /// Takes in what a request says. `false`: it says so twice.
    pub fn add(&mut self, setting: impl Into<SettingV2>, value: Option<u64>) -> bool {
        self.0[setting.into().index()].replace(value).is_none()
    }

    /// Whether nothing is to be changed.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(Option::is_none)
    }

    /// The names of the settings that it changes.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        SETTINGS_V2.iter().zip(self.0).filter(|(_, change)| change.is_some()).map(|(row, _)| row.name)
    }

    /// The change in words: `retain-ms=5000,capacity-bytes=default`.
    pub fn show(&self) -> String {
        let changed = SETTINGS_V2.iter().zip(self.0).filter_map(|(row, change)| Some((row, change?)));
        let words = changed.map(|(row, value)| {
            format!("{}={}", row.name, value.map_or_else(|| "default".into(), |value| row.show(value)))
        });
        words.collect::<Vec<_>>().join(",")
    }

    /// The settings after the change.
    pub fn apply(&self, mut settings: Settings) -> Settings {
        for (value, change) in settings.0.iter_mut().zip(self.0) {
            *value = change.unwrap_or(*value);
        }
        settings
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

/// The value that holds for a topic, and who has said so.
pub fn effective(topic: &Settings, broker: &Settings, row: &Definition) -> (u64, Origin) {
    effective_value(topic, broker, row.setting.into(), row.default)
}

/// Every setting with the value that holds for a topic, and who has said so.
pub(crate) fn all_effective(
    topic: &Settings,
    broker: &Settings,
) -> [(&'static DefinitionV2, u64, Origin); SETTING_COUNT] {
    core::array::from_fn(|index| {
        let row = &SETTINGS_V2[index];
        let (value, origin) = effective_value(topic, broker, row.setting, row.default);
        (row, value, origin)
    })
}

fn effective_value(topic: &Settings, broker: &Settings, setting: SettingV2, default: u64) -> (u64, Origin) {
    match (topic.get(setting), broker.get(setting)) {
        (Some(value), _) => (value, Origin::Topic),
        // A topic has the partitions that it was created with.
        (None, Some(value)) if setting != Setting::Partitions.into() => (value, Origin::Broker),
        (None, _) => (default, Origin::Default),
    }
}

/// What holds for one topic, ready to be asked at every message.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Policy([u64; SETTING_COUNT]);

impl Policy {
    /// The values that hold.
    pub fn new(topic: &Settings, broker: &Settings) -> Policy {
        let mut policy = Policy(all_effective(topic, broker).map(|(_, value, _)| value));
        if policy.get(Setting::Compact) == 1 {
            for retention in [Setting::RetainMs, Setting::RetainBytes, Setting::RetainConsumed] {
                policy.0[retention as usize] = 0;
            }
        }
        policy
    }

    /// A number or a choice.
    pub fn get(&self, setting: impl Into<SettingV2>) -> u64 {
        self.0[setting.into().index()]
    }

    /// A number of which 0 means that there is no such bound.
    pub fn bound(&self, setting: impl Into<SettingV2>) -> Option<u64> {
        Some(self.get(setting)).filter(|value| *value > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_setting_is_found_by_its_name_in_requests_and_in_files() {
        for row in SETTINGS_V2 {
            assert!(row.default <= row.max && (row.words.is_empty() || row.words.len() as u64 == row.max + 1));
            assert_eq!(row.setting.definition(), row);
            assert_eq!(DefinitionV2::named(row.name), Some(row));
            assert_eq!(DefinitionV2::named(&row.name.replace('-', "_")), Some(row));
        }
        for other in ["", "flush", "retain-m", "retain-mss", "RETAIN-MS", "retain ms"] {
            assert!(Definition::named(other).is_none(), "{other}");
        }
    }

    #[test]
    fn numbers_are_shown_in_the_largest_unit_without_a_fraction() {
        for (unit, value, shown) in [
            (Unit::Bytes, 0, "0"),
            (Unit::Bytes, 1000, "1000"),
            (Unit::Bytes, 1536 << 20, "1536MiB"),
            (Unit::Milliseconds, 0, "0ms"),
            (Unit::Milliseconds, 90 * 60_000, "90m"),
            (Unit::Nanoseconds, 100_000, "100us"),
            (AGE, 0, "off"),
            (AGE, 7 * 86_400_000, "7d"),
        ] {
            assert_eq!(unit.show(value), shown);
        }
        assert_eq!(BYTES.check(&(0..=1 << 50), 2 << 50), Err("must be 0 to 1PiB".into()));
    }

    #[test]
    fn a_value_is_read_as_it_is_shown_and_others_are_told_what_to_write() {
        for row in SETTINGS_V2 {
            for value in [0, 1, row.max] {
                assert_eq!(row.parse(&row.show(value)), Ok(value), "{}", row.name);
            }
            for wrong in ["", "-1", "+1", "1.5", "1k", " 1", "18446744073709551616", "maybe"] {
                assert!(row.parse(wrong).is_err(), "{} {wrong}", row.name);
            }
            assert!(row.parse(&format!("{}", row.max + 1)).is_err());
        }
        let sentence = |name: &str, text: &str| Definition::named(name).expect("a setting").parse(text).unwrap_err();
        assert_eq!(sentence("on-full", "drop"), "must be reject or drop-oldest, not drop");
        assert_eq!(sentence("flush-messages", "1000001"), "must be a whole number from 0 to 1000000, not 1000001");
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

    #[test]
    fn the_closed_table_does_not_list_an_added_setting_whose_value_is_kept() {
        let mut before = Settings::NONE;
        assert_eq!(Policy::new(&before, &Settings::NONE).get(SettingV2::Test), 7);
        before.set(SettingV2::Test, Some(5));
        let mut change = Change::default();
        change.add(Setting::RollMs, Some(6));
        let after = change.apply(before);
        assert!(after.iter().map(|(row, value)| (row.name, value)).eq([("roll-ms", 6)]));
        assert!(after.iter_v2().map(|(row, value)| (row.name, value)).eq([("roll-ms", 6), ("test-ms", 5)]));
        assert_eq!(Policy::new(&Settings::NONE, &after).get(SettingV2::Test), 5);
        assert_eq!(Definition::named("test-ms"), None);
        assert!(SETTINGS.iter().all(|row| Definition::named(row.name) == Some(row)));
    }
}
