//! The settings of a work queue.
//!
//! [`QUEUE_SETTINGS`] is closed (decision 21). The other types keep the value of a later setting, but don't show it.

use crate::engine::queue_settings::{self as engine, QueueSetting};
use crate::engine::setting_table::{Unit, parse_value, show_value};
use alloc::string::String;

/// The settings of a work queue, in the order in which they are shown.
pub static QUEUE_SETTINGS: [QueueDefinition; 6] = [
    QueueDefinition::of(QueueSetting::LeaseMs),
    QueueDefinition::of(QueueSetting::RetryMs),
    QueueDefinition::of(QueueSetting::RetryMaxMs),
    QueueDefinition::of(QueueSetting::MaxDeliveries),
    QueueDefinition::of(QueueSetting::Order),
    QueueDefinition::of(QueueSetting::ExpireMs),
];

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

impl QueueDefinition {
    const fn of(setting: QueueSetting) -> QueueDefinition {
        let engine::QueueDefinition { name, flag, help, unit, max, default, .. } = *setting.definition();
        QueueDefinition { name, flag, help, unit, max, default }
    }

    /// Reads a value as requests have it.
    ///
    /// # Errors
    /// Half a sentence that says what can be written.
    pub fn parse(&self, text: &str) -> Result<u64, String> {
        parse_value(self.unit.words(), self.max, text)
    }

    /// Writes a value as [`QueueDefinition::parse`] reads it.
    pub fn show(&self, value: u64) -> String {
        show_value(self.unit.words(), value)
    }
}

/// What one work queue was told.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct QueueSettings(engine::QueueSettings);

impl QueueSettings {
    /// Those of [`QUEUE_SETTINGS`] that were set, in the order of the table.
    pub fn iter(&self) -> impl Iterator<Item = (&'static QueueDefinition, u64)> + use<> {
        self.0.iter().filter_map(|(row, value)| Some((QUEUE_SETTINGS.get(row.setting as usize)?, value)))
    }
}

/// A change to some of a queue's settings.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct QueueChange(engine::QueueChange);

#[doc(hidden)]
impl From<engine::QueueSettings> for QueueSettings {
    fn from(settings: engine::QueueSettings) -> QueueSettings {
        QueueSettings(settings)
    }
}

#[doc(hidden)]
impl From<QueueSettings> for engine::QueueSettings {
    fn from(settings: QueueSettings) -> engine::QueueSettings {
        settings.0
    }
}

#[doc(hidden)]
impl From<engine::QueueChange> for QueueChange {
    fn from(change: engine::QueueChange) -> QueueChange {
        QueueChange(change)
    }
}

#[doc(hidden)]
impl From<QueueChange> for engine::QueueChange {
    fn from(change: QueueChange) -> engine::QueueChange {
        change.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closed_table_does_not_list_an_added_setting_whose_value_is_kept() {
        for row in engine::QUEUE_SETTINGS {
            let all = engine::QueueSettings::NONE.with(row.setting, 1);
            let released = QueueSettings::from(all);
            let listed = released.iter().map(|(row, value)| (row.name, row.parse(&row.show(value))));
            assert!(listed.eq((row.setting <= QueueSetting::ExpireMs).then_some((row.name, Ok(1)))), "{}", row.name);
            assert_eq!(engine::QueueSettings::from(released), all);
        }
    }
}
