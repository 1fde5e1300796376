//! The settings of a topic. docs/settings.md explains each, and so does [`Definition::help`].
//!
//! A topic keeps what was set for it. For the rest the broker's default holds, or else the table's.
//!
//! [`Setting`] and [`SETTINGS`] are closed (decision 21). [`SettingV2`] and [`SETTINGS_V2`] have every setting.

use crate::engine::setting_table::{parse_value, show_value};
use crate::engine::settings as engine;
use alloc::string::String;
use core::fmt;
use core::ops::RangeInclusive;

pub use crate::engine::settings::{Origin, Unit};

/// Makes the closed enum, its table and its conversions.
macro_rules! released_settings {
    ($($setting:ident = $name:literal,)+) => {
        /// One setting of a topic. The order is that of [`SETTINGS`]. The number 0 turns a bound off.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Setting {
            $(#[doc = concat!("The setting `", $name, "`.")] $setting,)+
        }

        /// The row of each [`Setting`].
        pub static SETTINGS: [Definition; 19] = [$(Definition::of(Setting::$setting)),+];

        impl SettingV2 {
            const fn from_engine(setting: engine::Setting) -> SettingV2 {
                match setting {
                    $(engine::Setting::$setting => SettingV2::V1(Setting::$setting),)+
                    engine::Setting::CompactMaxLagMs => SettingV2::CompactMaxLagMs,
                    #[allow(unreachable_patterns, reason = "a new row of the engine needs no change here")]
                    other => SettingV2::Other(other),
                }
            }

            const fn to_engine(self) -> engine::Setting {
                match self {
                    $(SettingV2::V1(Setting::$setting) => engine::Setting::$setting,)+
                    SettingV2::CompactMaxLagMs => engine::Setting::CompactMaxLagMs,
                    SettingV2::Other(setting) => setting,
                }
            }
        }
    };
}

released_settings! {
    FlushIntervalMs = "flush-interval-ms",
    FlushMessages = "flush-messages",
    RetainMs = "retain-ms",
    RetainBytes = "retain-bytes",
    RetainConsumed = "retain-consumed",
    RollMs = "roll-ms",
    CapacityBytes = "capacity-bytes",
    OnFull = "on-full",
    DedupSequences = "dedup-sequences",
    DedupMs = "dedup-ms",
    PackBelow = "pack-below-percent",
    MaxDeliveries = "max-deliveries",
    Visible = "visible",
    MaxMessageBytes = "max-message-bytes",
    DedupTexts = "dedup-texts",
    Partitions = "partitions",
    Compact = "compact",
    CompactLagMs = "compact-lag-ms",
    TombstoneMs = "tombstone-ms",
}

/// Any setting of a topic. The order is that of [`SETTINGS_V2`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum SettingV2 {
    /// One of the closed set.
    V1(Setting),
    /// The setting `compact-max-lag-ms`.
    CompactMaxLagMs,
    /// A later setting. Programs find it by its name in [`SETTINGS_V2`].
    #[doc(hidden)]
    Other(engine::Setting),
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
        &SETTINGS_V2[self.to_engine() as usize]
    }
}

/// Every setting, in the order in which they are shown.
pub static SETTINGS_V2: &[DefinitionV2] = &{
    let mut rows = [const { DefinitionV2::of(&engine::SETTINGS[0]) }; engine::SETTING_COUNT];
    let mut index = 1;
    while index < rows.len() {
        rows[index] = DefinitionV2::of(&engine::SETTINGS[index]);
        index += 1;
    }
    rows
};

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

impl Definition {
    const fn of(setting: Setting) -> Definition {
        let row = SettingV2::V1(setting).to_engine().definition();
        let engine::Definition { name, flag, help, unit, max, default, words, .. } = *row;
        Definition { setting, name, flag, help, unit, max, default, words }
    }

    /// A program can make a `Definition` of its own, so the result need not be a row of the engine's table.
    pub(crate) fn to_engine(&self) -> engine::Definition {
        let Definition { setting, name, flag, help, unit, max, default, words } = *self;
        engine::Definition { setting: SettingV2::V1(setting).to_engine(), name, flag, help, unit, max, default, words }
    }

    /// The row of [`SETTINGS`] with that name, as a request or (with `_`) a file writes it.
    pub fn named(name: &str) -> Option<&'static Definition> {
        SETTINGS.get(engine::Definition::named(name)?.setting as usize)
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
    const fn of(row: &engine::Definition) -> DefinitionV2 {
        let engine::Definition { setting, name, flag, help, unit, max, default, words } = *row;
        DefinitionV2 { setting: SettingV2::from_engine(setting), name, flag, help, unit, max, default, words }
    }

    /// The values that a topic can have.
    pub fn range(&self) -> RangeInclusive<u64> {
        self.setting.to_engine().definition().range()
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

/// What one topic, or the broker for all topics, was told.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Settings(engine::Settings);

impl Settings {
    /// Nothing was set.
    pub const NONE: Settings = Settings(engine::Settings::NONE);

    /// The value that was set.
    pub fn get(&self, setting: impl Into<SettingV2>) -> Option<u64> {
        self.0.get(setting.into().to_engine())
    }

    /// Sets a value, which [`Definition::parse`] has read, or takes it back.
    pub fn set(&mut self, setting: impl Into<SettingV2>, value: Option<u64>) {
        self.0.set(setting.into().to_engine(), value);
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
pub struct Change(engine::Change);

impl Change {
    /// Takes in what a request says. `false`: it says so twice.
    pub fn add(&mut self, setting: impl Into<SettingV2>, value: Option<u64>) -> bool {
        self.0.add(setting.into().to_engine(), value)
    }

    /// Whether nothing is to be changed.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The change in words: `retain-ms=5000,capacity-bytes=default`.
    pub fn show(&self) -> String {
        self.0.show()
    }

    /// The settings after the change.
    pub fn apply(&self, settings: Settings) -> Settings {
        Settings(self.0.apply(settings.0))
    }
}

/// The value that holds for a topic, and who has said so.
pub fn effective(topic: &Settings, broker: &Settings, row: &Definition) -> (u64, Origin) {
    engine::effective(&topic.0, &broker.0, &row.to_engine())
}

/// What holds for one topic, ready to be asked at every message.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct Policy(engine::Policy);

impl Policy {
    /// The values that hold.
    pub fn new(topic: &Settings, broker: &Settings) -> Policy {
        Policy(engine::Policy::new(&topic.0, &broker.0))
    }

    /// A number or a choice.
    pub fn get(&self, setting: impl Into<SettingV2>) -> u64 {
        self.0.get(setting.into().to_engine())
    }

    /// A number of which 0 means that there is no such bound.
    pub fn bound(&self, setting: impl Into<SettingV2>) -> Option<u64> {
        self.0.bound(setting.into().to_engine())
    }
}

impl fmt::Debug for Policy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

#[doc(hidden)]
impl From<engine::Settings> for Settings {
    fn from(settings: engine::Settings) -> Settings {
        Settings(settings)
    }
}

#[doc(hidden)]
impl From<Settings> for engine::Settings {
    fn from(settings: Settings) -> engine::Settings {
        settings.0
    }
}

#[doc(hidden)]
impl From<engine::Change> for Change {
    fn from(change: engine::Change) -> Change {
        Change(change)
    }
}

#[doc(hidden)]
impl From<Change> for engine::Change {
    fn from(change: Change) -> engine::Change {
        change.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADDED: SettingV2 = SettingV2::Other(engine::Setting::Test);

    #[test]
    fn every_row_of_the_engine_is_listed_in_its_order() {
        assert!(SETTINGS_V2.is_sorted_by_key(|row| row.setting));
        for (row, of_engine) in SETTINGS_V2.iter().zip(engine::SETTINGS) {
            assert_eq!((row.name, row.range()), (of_engine.name, of_engine.range()));
            assert_eq!(row.setting.definition(), row);
            assert_eq!(row.parse(&row.show(row.max)), Ok(row.max));
        }
    }

    #[test]
    fn a_row_that_a_program_has_made_keeps_its_own_default() {
        let row = Definition { default: 9, ..Definition::of(Setting::RollMs) };
        let mut broker = Settings::NONE;
        assert_eq!(effective(&Settings::NONE, &broker, &row), (9, Origin::Default));
        broker.set(Setting::RollMs, Some(0));
        assert_eq!(effective(&Settings::NONE, &broker, &row), (0, Origin::Broker));
        assert_eq!(Policy::new(&Settings::NONE, &broker).bound(Setting::RollMs), None);
    }

    #[test]
    fn the_closed_table_does_not_list_an_added_setting_whose_value_is_kept() {
        let mut before = Settings::NONE;
        assert_eq!(Policy::new(&before, &Settings::NONE).get(ADDED), 7);
        before.set(ADDED, Some(5));
        let mut change = Change::default();
        change.add(Setting::RollMs, Some(6));
        assert!(!change.is_empty() && change.show() == "roll-ms=6");
        let after = change.apply(before);
        assert!(after.iter().map(|(row, value)| (row.name, value)).eq([("roll-ms", 6)]));
        assert!(after.iter_v2().map(|(row, value)| (row.name, value)).eq([("roll-ms", 6), ("test-ms", 5)]));
        assert_eq!(Policy::new(&Settings::NONE, &after).get(ADDED), 5);
        assert_eq!(Definition::named("test-ms"), None);
        assert!(SETTINGS.iter().all(|row| Definition::named(row.name) == Some(row)));
    }
}
