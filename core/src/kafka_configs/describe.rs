//! The value that each config has for a topic, and who has set it.

use super::stored::KafkaConfigs;
use super::table::{CONFIGS, ConfigDefinition, MAX_MESSAGE_BYTES, Mapping};
use crate::settings::{Origin, Settings};
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// All that was set for a topic.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct TopicConfig {
    pub(crate) settings: Settings,
    pub(crate) kafka: KafkaConfigs,
}

/// What holds where nothing was set for a topic.
pub(crate) struct BrokerDefaults {
    pub(crate) settings: Settings,
    pub(crate) message_bytes_max: u32,
}

/// One config of a topic.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct DescribedConfig {
    pub(crate) definition: &'static ConfigDefinition,
    /// The value that holds, and then the one that it overrides. Never empty.
    pub(crate) values: Vec<(String, Origin)>,
}

impl From<Settings> for TopicConfig {
    fn from(settings: Settings) -> TopicConfig {
        TopicConfig { settings, kafka: KafkaConfigs::default() }
    }
}

impl TopicConfig {
    pub(crate) fn describe(&self, defaults: &BrokerDefaults) -> Vec<DescribedConfig> {
        let mut described = Vec::with_capacity(CONFIGS.len());
        for definition in CONFIGS {
            let own = self.own_value(definition, defaults).map(|text| (text, Origin::Topic));
            let values: Vec<_> = own.into_iter().chain(defaults.value(definition)).collect();
            if !values.is_empty() {
                described.push(DescribedConfig { definition, values });
            }
        }
        described
    }

    /// The value that holds.
    pub(super) fn value(&self, config: &ConfigDefinition, defaults: &BrokerDefaults) -> Option<String> {
        self.own_value(config, defaults).or_else(|| defaults.value(config).map(|(text, _)| text))
    }

    fn own_value(&self, config: &ConfigDefinition, defaults: &BrokerDefaults) -> Option<String> {
        let text = self.kafka.get(config.name);
        let Some((setting, mapping)) = config.setting else { return text.map(String::from) };
        let value = self.settings.get(setting)?;
        // A start, or somebody with an editor, can have changed only the setting.
        let text = text.filter(|text| config.setting_value(text) == Some(value));
        Some(text.map_or_else(|| defaults.show(config, mapping, value), String::from))
    }
}

impl BrokerDefaults {
    fn value(&self, config: &ConfigDefinition) -> Option<(String, Origin)> {
        let Some((setting, mapping)) = config.setting else { return Some((config.default?.into(), Origin::Default)) };
        let (value, origin) = match self.settings.get(setting) {
            Some(value) => (value, Origin::Broker),
            None => (setting.definition().default, Origin::Default),
        };
        Some((self.show(config, mapping, value), origin))
    }

    fn show(&self, config: &ConfigDefinition, mapping: Mapping, value: u64) -> String {
        if config.name == MAX_MESSAGE_BYTES && value == 0 {
            return self.message_bytes_max.to_string();
        }
        mapping.show(value)
    }
}
