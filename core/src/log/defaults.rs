//! Which of the broker's defaults hold for a topic. The topics that the broker makes for itself take none that removes
//! data (P12).
//!
//! The name decides, not `topic.toml`. So this also holds after a repair has lost that file, and for a topic that an
//! earlier version has made.

use crate::config::Config;
use crate::format::layout;
use crate::kafka_configs::BrokerDefaults;
use crate::settings::{Policy, Setting, Settings};

/// The deduplication window of a dead-letter topic, in messages of one queue. A crash can only repeat the moves since
/// the last force of the journal, and these are far fewer.
pub(crate) const LETTERS_KNOWN: u64 = 1_000;

/// What holds for the topic of this name, if it was told `own`.
pub(crate) fn policy(name: &str, own: &Settings, config: &Config) -> Policy {
    Policy::new(own, &of_topic(name, config))
}

/// What holds for the topic of this name where it was told nothing.
pub(crate) fn of_topic(name: &str, config: &Config) -> Settings {
    if layout::has_brokers_state(name) {
        let mut defaults = config.topic_defaults;
        for (row, value) in of_commits().iter() {
            defaults.set(row.setting, Some(value));
        }
        defaults
    } else if layout::is_of_dead_letters(name) {
        of_dead_letters(config.topic_defaults)
    } else {
        config.topic_defaults
    }
}

/// The same for Kafka's configs.
pub(crate) fn for_kafka(name: &str, config: &Config) -> BrokerDefaults {
    BrokerDefaults { settings: of_topic(name, config), message_bytes_max: config.payload_bytes_max }
}

/// The settings of the topic with the commits of Kafka's groups, whatever the defaults of the broker are.
pub(crate) fn of_commits() -> Settings {
    // A start reads all that is not compacted.
    const ROLL_MS: u64 = 3_600_000;
    // A start that has read a commit must still find its deletion.
    const TOMBSTONE_MS: u64 = 86_400_000;
    Settings::keeping_all()
        .with(Setting::Compact, 1)
        .with(Setting::CompactLagMs, 0)
        .with(Setting::TombstoneMs, TOMBSTONE_MS)
        .with(Setting::Visible, 0)
        .with(Setting::RollMs, ROLL_MS)
}

fn of_dead_letters(broker: Settings) -> Settings {
    let mut defaults = broker;
    for (row, _) in Settings::keeping_all().iter() {
        defaults.set(row.setting, None);
    }
    // A capacity that refuses loses nothing. One that was meant to drop the oldest would refuse letters for good.
    if broker.get(Setting::OnFull) != Some(1) {
        defaults.set(Setting::CapacityBytes, broker.get(Setting::CapacityBytes));
    }
    // Otherwise a crash could store a letter twice (P16).
    if broker.get(Setting::DedupSequences).is_some_and(|known| known < LETTERS_KNOWN) {
        defaults.set(Setting::DedupSequences, None);
    }
    defaults
}
