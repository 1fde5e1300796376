//! A change to the configs of one topic. All of it takes effect, or nothing.

use super::describe::{BrokerDefaults, TopicConfig};
use super::stored::{BYTES_MAX, KafkaConfigs, definition, too_long};
use super::table::{CONFIGS, ConfigDefinition, MAX_COMPACTION_LAG, MIN_COMPACTION_LAG, items, number, trim};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::settings::Change;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// What happens to one config.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ConfigEdit {
    Set(String),
    Delete,
    /// Adds the items that a list lacks.
    Append(String),
    Subtract(String),
}

/// Edits by the names of their configs.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct ConfigChange(OrderedMap<&'static str, ConfigEdit>);

impl ConfigChange {
    /// Deletes every config that gets no other edit.
    pub(crate) fn replacing_all() -> ConfigChange {
        ConfigChange(CONFIGS.iter().map(|config| (config.name, ConfigEdit::Delete)).collect())
    }

    /// Replaces an earlier edit of that config.
    pub(crate) fn add(&mut self, name: &str, edit: ConfigEdit) -> Result<(), String> {
        // No topic has it, so it is gone as wanted.
        if edit == ConfigEdit::Delete && ConfigDefinition::named(name).is_none() {
            return Ok(());
        }
        let config = definition(name)?;
        match &edit {
            ConfigEdit::Set(text) | ConfigEdit::Append(text) | ConfigEdit::Subtract(text) if text.len() > BYTES_MAX => {
                return Err(too_long());
            }
            ConfigEdit::Append(_) | ConfigEdit::Subtract(_) if !config.values.is_list() => {
                return Err(format!("{name} is no list, so it can only be set or deleted"));
            }
            _ => {}
        }
        self.0.insert(config.name, edit);
        Ok(())
    }

    /// What the topic has afterwards. The error says why Kafka would refuse that.
    pub(crate) fn apply(&self, before: &TopicConfig, defaults: &BrokerDefaults) -> Result<TopicConfig, String> {
        let (mut settings, mut texts) = (before.settings, before.kafka.texts());
        for (name, edit) in &self.0 {
            let config = definition(name)?;
            let mut text = edit.apply(&before.value(config, defaults).unwrap_or_default());
            if let Some(text) = &text {
                config.check(text)?;
            }
            if let Some((setting, mapping)) = config.setting {
                let value = text.as_deref().and_then(|text| config.setting_value(text));
                settings.set(setting, value);
                // Where the setting says it all, the topic needs no feature that earlier versions lack.
                if text == value.map(|value| mapping.show(value)) {
                    text = None;
                }
            }
            match text {
                Some(text) => texts.insert(config.name, text),
                None => texts.remove(config.name),
            };
        }
        let after = TopicConfig { settings, kafka: KafkaConfigs::new(texts)? };
        self.check_lags(&after, defaults)?;
        Ok(after)
    }

    /// The settings allow any two lags, and that must not block changes to other configs.
    fn check_lags(&self, after: &TopicConfig, defaults: &BrokerDefaults) -> Result<(), String> {
        let names = [MIN_COMPACTION_LAG, MAX_COMPACTION_LAG];
        let sets_one = names.iter().any(|name| matches!(self.0.get(name), Some(ConfigEdit::Set(_))));
        match names.map(|name| number(&after.value(ConfigDefinition::named(name)?, defaults)?)) {
            [Some(min), Some(max)] if sets_one && min > max => {
                Err(format!("{MIN_COMPACTION_LAG} is {min}, but must not exceed {MAX_COMPACTION_LAG}, which is {max}"))
            }
            _ => Ok(()),
        }
    }

    /// What it does to the settings. `after` is the result of [`ConfigChange::apply`].
    pub(crate) fn of_settings(&self, after: &TopicConfig) -> Change {
        let mut change = Change::default();
        for (setting, _) in self.0.keys().filter_map(|name| ConfigDefinition::named(name)?.setting) {
            change.add(setting, after.settings.get(setting));
        }
        change
    }

    /// For the operator: `retain-ms=5000,segment.bytes=default`.
    pub(crate) fn show(&self, before: &TopicConfig, after: &TopicConfig) -> String {
        let mut words = Vec::from([self.of_settings(after).show()]);
        words.retain(|settings| !settings.is_empty());
        for name in self.0.keys() {
            let has_setting = ConfigDefinition::named(name).is_some_and(|config| config.setting.is_some());
            match after.kafka.get(name) {
                Some(text) => words.push(format!("{name}={}", trim(text).escape_debug())),
                None if !has_setting && before.kafka.get(name).is_some() => words.push(format!("{name}=default")),
                None => {}
            }
        }
        words.join(",")
    }
}

impl ConfigEdit {
    /// The new value of a config for which this one holds now.
    fn apply(&self, current: &str) -> Option<String> {
        let (added, removed) = match self {
            ConfigEdit::Set(text) => return Some(text.clone()),
            ConfigEdit::Delete => return None,
            ConfigEdit::Append(list) => (&list[..], ""),
            ConfigEdit::Subtract(list) => ("", &list[..]),
        };
        let mut excluded: OrderedSet<&str> = items(removed).collect();
        let mut list = Vec::new();
        for item in items(current).chain(items(added)) {
            if excluded.insert(item) {
                list.push(item);
            }
        }
        Some(list.join(","))
    }
}
