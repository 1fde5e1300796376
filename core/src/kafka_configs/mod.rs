//! Kafka's topic configs. Tools compare what they read with what they have set, so each value comes back unchanged.
//!
//! Some configs are other names for [settings](crate::settings). For those the setting decides, and the text is
//! only stored if the setting can't reproduce it, such as `delete,compact`. The others are stored as text. Both are in
//! `topic.toml`, so a change is one rename, and a crash leaves all of it or nothing.

mod change;
mod describe;
mod stored;
pub(crate) mod table;

pub(crate) use change::{ConfigChange, ConfigEdit};
pub(crate) use describe::{BrokerDefaults, DescribedConfig, TopicConfig};
pub(crate) use stored::{KafkaConfigs, RecordRules};
pub(crate) use table::ConfigValues;
