//! What a topic stores of Kafka's configs beside its settings.

use super::table::{self, ConfigDefinition, number, quoted, trim};
use crate::ordered::OrderedMap;
use crate::settings::{Change, Setting, Settings};
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;

/// The most bytes of the names and values of one topic, so that its file stays near one block.
pub(super) const BYTES_MAX: usize = 3 << 10;
/// The memory for a config, beside its value.
const ENTRY_BYTES: usize = 128;

/// Values by the names of their configs.
pub(super) type Texts = OrderedMap<&'static str, String>;

/// The values that the settings of a topic can't reproduce, as they were set. All are valid. Its partitions share them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct KafkaConfigs(Option<Arc<ConfigState>>);

#[derive(PartialEq, Eq, Debug)]
struct ConfigState {
    texts: Texts,
    rules: RecordRules,
}

/// What the configs demand of the records of Kafka's producers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct RecordRules {
    /// A record gets the broker's time in place of its own.
    pub(crate) uses_append_time: bool,
    /// How far its own time may be from the broker's.
    pub(crate) before_ms_max: Option<i64>,
    pub(crate) after_ms_max: Option<i64>,
    /// The largest record of a compressed batch.
    pub(crate) decompressed_bytes_max: Option<usize>,
    /// `compression.type=uncompressed`: batches are stored and fetched without compression.
    pub(crate) is_uncompressed: bool,
}

impl KafkaConfigs {
    /// Fails if a value is invalid, or all together are too long.
    pub(super) fn new(texts: Texts) -> Result<KafkaConfigs, String> {
        if texts.iter().map(|(name, text)| name.len() + text.len()).sum::<usize>() > BYTES_MAX {
            return Err(too_long());
        }
        for (name, text) in &texts {
            definition(name)?.check(text)?;
        }
        let limit = |name| number(texts.get(name)?).filter(|limit| *limit < i64::MAX);
        let rules = RecordRules {
            uses_append_time: texts.get(table::TIMESTAMP_TYPE).is_some_and(|text| trim(text) == table::LOG_APPEND_TIME),
            before_ms_max: limit(table::TIMESTAMP_BEFORE_MAX),
            after_ms_max: limit(table::TIMESTAMP_AFTER_MAX),
            decompressed_bytes_max: limit(table::MAX_DECOMPRESSED_BYTES).map(|bytes| bytes as usize),
            is_uncompressed: texts.get(table::COMPRESSION_TYPE).is_some_and(|text| trim(text) == "uncompressed"),
        };
        Ok(KafkaConfigs((!texts.is_empty()).then(|| Arc::new(ConfigState { texts, rules }))))
    }

    /// Takes the names and values that a file has.
    pub(crate) fn parse(pairs: &[(&str, &str)]) -> Result<KafkaConfigs, String> {
        let mut texts = Texts::new();
        for &(name, text) in pairs {
            texts.insert(definition(name)?.name, text.into());
        }
        KafkaConfigs::new(texts)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Sorted by name.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.0.iter().flat_map(|shared| &shared.texts).map(|(name, text)| (*name, &text[..]))
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.as_ref()?.texts.get(name).map(String::as_str)
    }

    pub(super) fn texts(&self) -> Texts {
        self.0.as_ref().map(|shared| shared.texts.clone()).unwrap_or_default()
    }

    #[inline]
    pub(crate) fn record_rules(&self) -> RecordRules {
        self.0.as_ref().map(|shared| shared.rules).unwrap_or_default()
    }

    pub(crate) fn memory(&self) -> u64 {
        self.iter().map(|(_, text)| (ENTRY_BYTES + text.len()) as u64).sum()
    }

    /// What is left after a change that names settings, and not configs.
    pub(crate) fn after(&self, change: &Change) -> KafkaConfigs {
        let mut texts = self.texts();
        for config in table::CONFIGS {
            if let Some((setting, _)) = config.setting
                && change.names().any(|name| name == setting.definition().name)
            {
                texts.remove(config.name);
            }
        }
        KafkaConfigs::new(texts).expect("the others are still valid")
    }

    /// The topic's own settings as they take effect. An empty `cleanup.policy` turns retention off, and keeps its
    /// limits for later.
    pub(crate) fn in_force(&self, settings: &Settings) -> Settings {
        let has_no_policy = self.get(table::CLEANUP_POLICY).is_some_and(|text| trim(text).is_empty());
        if !has_no_policy || settings.get(Setting::Compact) != Some(0) {
            return *settings;
        }
        settings.with(Setting::RetainMs, 0).with(Setting::RetainBytes, 0).with(Setting::RetainConsumed, 0)
    }
}

pub(super) fn definition(name: &str) -> Result<&'static ConfigDefinition, String> {
    ConfigDefinition::named(name).ok_or_else(|| format!("{} is no topic config of Kafka 4.4", quoted(name)))
}

pub(super) fn too_long() -> String {
    format!("the configs of a topic may have {BYTES_MAX} bytes together")
}
