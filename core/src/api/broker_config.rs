//! The configs of a Kafka broker that tools read, with the values that hold here.

use crate::config::Config;
use crate::kafka_configs::table::{self, ConfigValues};
use crate::kafka_configs::{BrokerDefaults, TopicConfig};
use crate::ordered::sort_by_key;
use crate::settings::{Origin, Setting};
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// The configs that are the defaults of topics, each with the name that it has there.
const DEFAULTS_OF_TOPICS: [(&str, &str); 13] = [
    ("compression.type", table::COMPRESSION_TYPE),
    ("log.cleaner.delete.retention.ms", "delete.retention.ms"),
    ("log.cleaner.max.compaction.lag.ms", table::MAX_COMPACTION_LAG),
    ("log.cleaner.min.compaction.lag.ms", table::MIN_COMPACTION_LAG),
    ("log.cleanup.policy", table::CLEANUP_POLICY),
    ("log.message.timestamp.after.max.ms", table::TIMESTAMP_AFTER_MAX),
    ("log.message.timestamp.before.max.ms", table::TIMESTAMP_BEFORE_MAX),
    ("log.message.timestamp.type", table::TIMESTAMP_TYPE),
    ("log.retention.bytes", "retention.bytes"),
    ("log.retention.ms", "retention.ms"),
    ("log.roll.ms", "segment.ms"),
    ("message.max.bytes", table::MAX_MESSAGE_BYTES),
    (table::MIN_INSYNC_REPLICAS, table::MIN_INSYNC_REPLICAS),
];

/// One of them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct BrokerConfig {
    pub(crate) name: &'static str,
    /// They tell its type.
    pub(crate) values: ConfigValues,
    pub(crate) value: String,
    pub(crate) origin: Origin,
}

/// Sorted by name.
pub(crate) fn broker_configs(config: &Config) -> Vec<BrokerConfig> {
    let defaults = BrokerDefaults { settings: config.topic_defaults, message_bytes_max: config.payload_bytes_max };
    let mut all = Vec::new();
    for mut described in TopicConfig::default().describe(&defaults) {
        if let Some((name, _)) = DEFAULTS_OF_TOPICS.iter().find(|(_, of_topic)| *of_topic == described.definition.name)
        {
            let (value, origin) = described.values.swap_remove(0);
            all.push(BrokerConfig { name, values: described.definition.values, value, origin });
        }
    }
    for ((name, values, value), (_, _, default)) in others(config).into_iter().zip(others(&Config::default())) {
        let origin = if value == default { Origin::Default } else { Origin::Broker };
        all.push(BrokerConfig { name, values, value, origin });
    }
    sort_by_key(&mut all, |config| config.name);
    all
}

fn others(config: &Config) -> [(&'static str, ConfigValues, String); 8] {
    // Tools parse these as numbers of 32 bits.
    let int =
        |name, value: u64| (name, ConfigValues::Int { min: 0, max: i32::MAX }, value.min(i32::MAX as u64).to_string());
    let boolean = |name, value: bool| (name, ConfigValues::Boolean, value.to_string());
    [
        boolean("auto.create.topics.enable", config.auto_create || config.auto_create_streams),
        int("default.replication.factor", 1),
        boolean("delete.topic.enable", true),
        int("log.segment.bytes", config.segment_bytes),
        int("max.connections", config.connections_max.into()),
        int("num.partitions", config.topic_defaults.get(Setting::Partitions).unwrap_or(1)),
        int("transaction.max.timeout.ms", config.transaction_timeout_ms_max),
        int("transactional.id.expiration.ms", config.transactional_id_expiry_ms),
    ]
}
