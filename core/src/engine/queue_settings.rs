//! The settings of a work queue: one table, from which requests, `queue.toml` and the flags of the command line are made.

use crate::engine::settings::{MS_MAX, Unit, parse_value, show_value};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// One setting of a work queue. The order is that of [`QUEUE_SETTINGS`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum QueueSetting {
    LeaseMs,
    RetryMs,
    RetryMaxMs,
    MaxDeliveries,
    Order,
    ExpireMs,
}

/// A row of [`QUEUE_SETTINGS`].
#[derive(PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct QueueDefinition {
    /// Its name in a request.
    pub name: &'static str,
    /// The flag that sets it, without its dashes.
    pub flag: &'static str,
    /// What it does, for `--help`.
    pub help: &'static str,
    /// How people write it. Requests and files have the plain number, or the word of a choice.
    pub unit: Unit,
    /// The largest number.
    pub max: u64,
    /// What holds if nothing was set. For `max-deliveries` the setting of the topic comes first.
    pub default: u64,
}

const TIME: Unit = Unit::Or("off", &Unit::Milliseconds);

const fn row(names: [&'static str; 2], unit: Unit, max: u64, default: u64, help: &'static str) -> QueueDefinition {
    QueueDefinition { name: names[0], flag: names[1], help, unit, max, default }
}

/// Every setting of a work queue, in the order in which they are shown.
pub static QUEUE_SETTINGS: [QueueDefinition; 6] = [
    row(["lease-ms", "lease"], Unit::Milliseconds, MS_MAX, 30_000, "Lease for consumers that name none"),
    row(
        ["retry-ms", "retry"],
        TIME,
        MS_MAX,
        0,
        "Delay after the first failed delivery. It doubles with each further one",
    ),
    row(["retry-max-ms", "retry-max"], Unit::Milliseconds, MS_MAX, 3_600_000, "Longest delay after a failed delivery"),
    row(
        ["max-deliveries", "max-deliveries"],
        Unit::Or("off", &Unit::Count),
        1_000_000,
        0,
        "How often a message is delivered before it becomes a dead letter. The default is the setting of the topic",
    ),
    row(
        ["order", "order"],
        Unit::Words(&["none", "key"]),
        1,
        0,
        "With key, messages of one key are delivered one after the other",
    ),
    row(
        ["expire-ms", "expire"],
        TIME,
        MS_MAX,
        0,
        "A message that has been due for longer becomes a dead letter instead of being delivered",
    ),
];

impl QueueDefinition {
    pub(crate) fn words(&self) -> &'static [&'static str] {
        if let Unit::Words(words) = self.unit { words } else { &[] }
    }

    /// Reads a value as requests have it.
    ///
    /// # Errors
    /// Half a sentence that says what can be written.
    pub fn parse(&self, text: &str) -> Result<u64, String> {
        parse_value(self.words(), self.max, text)
    }

    /// Writes a value as [`QueueDefinition::parse`] reads it.
    pub fn show(&self, value: u64) -> String {
        show_value(self.words(), value)
    }
}

/// What one work queue was told.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct QueueSettings(pub(crate) [Option<u64>; QUEUE_SETTINGS.len()]);

impl QueueSettings {
    pub(crate) fn own(&self, setting: QueueSetting) -> Option<u64> {
        self.0[setting as usize]
    }

    pub(crate) fn get(&self, setting: QueueSetting) -> u64 {
        self.own(setting).unwrap_or(QUEUE_SETTINGS[setting as usize].default)
    }

    /// What was set, in the order of the table.
    pub fn iter(&self) -> impl Iterator<Item = (&'static QueueDefinition, u64)> + use<> {
        QUEUE_SETTINGS.iter().zip(self.0).filter_map(|(row, value)| Some((row, value?)))
    }
}

/// A change to some of a queue's settings: `Some(None)` takes one back.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct QueueChange(pub(crate) [Option<Option<u64>>; QUEUE_SETTINGS.len()]);

impl QueueChange {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.iter().all(Option::is_none)
    }

    pub(crate) fn apply(&self, settings: QueueSettings) -> QueueSettings {
        QueueSettings(core::array::from_fn(|at| self.0[at].unwrap_or(settings.0[at])))
    }

    /// The change in words: `order=key,retry-ms=default`.
    pub(crate) fn show(&self) -> String {
        let changed = QUEUE_SETTINGS.iter().zip(self.0).filter_map(|(row, change)| {
            Some(format!("{}={}", row.name, change?.map_or_else(|| "default".into(), |value| row.show(value))))
        });
        changed.collect::<Vec<_>>().join(",")
    }
}
