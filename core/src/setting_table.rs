//! What the settings of a topic and those of a work queue have in common: rows, values and changes.
//!
//! `setting_table!` makes an enum and its rows. Requests, files, flags and the HTTP API read the rows, so they need no
//! code for a single setting.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::marker::PhantomData;
use core::ops::RangeInclusive;

/// Makes an enum and its table. A row: what it does; variant: name, flag, unit, largest number, default.
macro_rules! setting_table {
    (
        $(#[$key_doc:meta])+ enum $key:ident;
        $(#[$table_doc:meta])+ static $table:ident;
        $(
            $(#[doc = $help:literal])+ $(#[cfg($cfg:meta)])?
            $setting:ident: $name:expr, $flag:expr, $unit:expr, $max:expr, $default:expr;
        )+
    ) => {
        $(#[$key_doc])+
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum $key {
            $($(#[doc = $help])+ $(#[cfg($cfg)])? $setting,)+
        }

        $(#[$table_doc])+
        pub static $table: &[$crate::setting_table::SettingRow<$key>] = &[$(
            $(#[cfg($cfg)])?
            $crate::setting_table::SettingRow {
                setting: $key::$setting,
                name: $name,
                flag: $flag,
                help: concat!($($help),+).trim_ascii(),
                unit: $unit,
                max: $max,
                default: $default,
                words: $unit.words(),
            },
        )+];

        impl $key {
            /// The number of rows. To ask the table for it would make a cycle of constants in an optimized build.
            pub const COUNT: usize = [$($(#[cfg($cfg)])? stringify!($setting)),+].len();

            /// The row of this setting.
            pub const fn definition(self) -> &'static $crate::setting_table::SettingRow<$key> {
                &$table[self as usize]
            }
        }

        impl $crate::setting_table::SettingKey for $key {
            const ROWS: &[$crate::setting_table::SettingRow<$key>] = $table;

            #[inline]
            fn index(self) -> usize {
                self as usize
            }
        }
    };
}
pub(super) use setting_table;

/// The enum that names the rows of a table.
pub trait SettingKey: Copy + Ord + 'static {
    /// The table.
    const ROWS: &'static [SettingRow<Self>];

    /// The position of this setting in the table.
    fn index(self) -> usize;
}

/// The definition of one setting.
#[derive(PartialEq, Eq, Debug)]
pub struct SettingRow<K> {
    /// The setting that the row defines.
    pub setting: K,
    /// Its name in a request. A file has `_` for `-`.
    pub name: &'static str,
    /// The flag that sets it, without its dashes. Neighbours in the table of a topic can share one.
    pub flag: &'static str,
    /// What it does, for `--help`.
    pub help: &'static str,
    /// How people write it. Requests and files have the plain number, or the word of a choice.
    pub unit: Unit,
    /// The largest number. For a choice, the number of its last word.
    pub max: u64,
    /// The value if nobody has set one.
    pub default: u64,
    /// The words of a choice, by number. Empty: a number is written as digits.
    pub words: &'static [&'static str],
}

impl<K: SettingKey> SettingRow<K> {
    /// The row of that name, as a request or (with `_`) a file writes it.
    pub(crate) fn named(name: &str) -> Option<&'static SettingRow<K>> {
        let with_dashes = || name.bytes().map(|byte| if byte == b'_' { b'-' } else { byte });
        K::ROWS.iter().find(|row| row.name.bytes().eq(with_dashes()))
    }

    /// Whether this text of a request takes the setting back.
    pub fn is_unset_by(&self, text: &str) -> bool {
        text == "default" || matches!(self.unit, Unit::Optional(word, _) if word == text)
    }

    /// The value of a setting that nobody has set, as a request has it.
    pub fn show_default(&self) -> String {
        if let Unit::Optional(word, _) = self.unit { word.into() } else { self.show(self.default) }
    }

    /// Reads a value as requests and files have it.
    ///
    /// # Errors
    /// Half a sentence that says what can be written: `must be …, not …`.
    pub fn parse(&self, text: &str) -> Result<u64, String> {
        match self.unit {
            Unit::Or(word, _) if word == text => Ok(0),
            _ => parse_value(self.words, self.max, text),
        }
    }

    /// Writes a value as [`SettingRow::parse`] reads it.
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

/// The values that were set, for a table with `N` rows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct SettingValues<K, const N: usize> {
    values: [Option<u64>; N],
    key: PhantomData<K>,
}

impl<K: SettingKey, const N: usize> SettingValues<K, N> {
    /// Nothing was set.
    pub const NONE: Self = SettingValues { values: [None; N], key: PhantomData };

    /// The value that was set.
    #[inline]
    pub fn get(&self, setting: K) -> Option<u64> {
        self.values[setting.index()]
    }

    /// The value that was set, or else the default of the table.
    #[inline]
    pub(crate) fn get_or_default(&self, setting: K) -> u64 {
        self.get(setting).unwrap_or(K::ROWS[setting.index()].default)
    }

    /// Sets a value that [`SettingRow::parse`] has read. `None` unsets it.
    pub fn set(&mut self, setting: K, value: Option<u64>) {
        self.values[setting.index()] = value;
    }

    /// These values, with one more set.
    pub(crate) fn with(mut self, setting: K, value: u64) -> Self {
        self.set(setting, Some(value));
        self
    }

    /// Everything that was set, in the order of the table.
    pub fn iter(&self) -> impl Iterator<Item = (&'static SettingRow<K>, u64)> + use<K, N> {
        K::ROWS.iter().zip(self.values).filter_map(|(row, value)| Some((row, value?)))
    }
}

impl<K: SettingKey, const N: usize> Default for SettingValues<K, N> {
    fn default() -> Self {
        Self::NONE
    }
}

impl<K, const N: usize> fmt::Debug for SettingValues<K, N> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.values.fmt(formatter)
    }
}

/// A change to some settings of a table with `N` rows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct SettingChange<K, const N: usize> {
    /// `None` leaves a setting as it is, and `Some(None)` unsets it.
    edits: [Option<Option<u64>>; N],
    key: PhantomData<K>,
}

impl<K: SettingKey, const N: usize> SettingChange<K, N> {
    /// The change that sets these values, and leaves the other settings as they are.
    pub(crate) fn to(settings: SettingValues<K, N>) -> Self {
        SettingChange { edits: settings.values.map(|value| value.map(Some)), key: PhantomData }
    }

    /// Sets a value, or unsets it with `None`. Returns `false` if the change has named this setting before.
    pub(crate) fn add(&mut self, setting: K, value: Option<u64>) -> bool {
        self.edits[setting.index()].replace(value).is_none()
    }

    /// `None`: it leaves this setting as it is.
    pub(crate) fn get(&self, setting: K) -> Option<Option<u64>> {
        self.edits[setting.index()]
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.edits.iter().all(Option::is_none)
    }

    /// The names of the settings that it changes.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.iter().map(|(row, _)| row.name)
    }

    /// The change in words: `retain-ms=5000,capacity-bytes=default`.
    pub(crate) fn show(&self) -> String {
        let mut words = Vec::new();
        for (row, value) in self.iter() {
            words.push(format!("{}={}", row.name, value.map_or_else(|| "default".into(), |value| row.show(value))));
        }
        words.join(",")
    }

    /// The settings after the change.
    pub(crate) fn apply(&self, mut settings: SettingValues<K, N>) -> SettingValues<K, N> {
        for (row, value) in self.iter() {
            settings.set(row.setting, value);
        }
        settings
    }

    /// Each setting that it names, with `None` if it unsets it.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&'static SettingRow<K>, Option<u64>)> {
        K::ROWS.iter().zip(&self.edits).filter_map(|(row, edit)| Some((row, (*edit)?)))
    }
}

impl<K, const N: usize> Default for SettingChange<K, N> {
    fn default() -> Self {
        SettingChange { edits: [None; N], key: PhantomData }
    }
}

impl<K, const N: usize> fmt::Debug for SettingChange<K, N> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.edits.fmt(formatter)
    }
}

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
    /// This word if it is not set, and every number in its unit, also 0: `off` or `0s`.
    Optional(&'static str, &'static Unit),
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
            Unit::Or(_, unit) | Unit::Optional(_, unit) => return unit.show(value),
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
            Unit::Or(_, unit) | Unit::Optional(_, unit) => unit.check(range, value),
            _ => Err(format!("must be {} to {}", self.show(*range.start()), self.show(*range.end()))),
        }
    }

    /// The words of a choice. Empty for a number.
    pub(crate) const fn words(self) -> &'static [&'static str] {
        if let Unit::Words(words) = self { words } else { &[] }
    }
}
