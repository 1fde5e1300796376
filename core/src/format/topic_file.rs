//! The text files that describe a directory: `topic.toml`, `queue.toml` and `plimsoll.toml`.

use crate::engine::format::frame::LogId;
use crate::engine::format::topic_file as engine;
use crate::queue_settings::QueueSettings;
use crate::settings::{Setting, Settings};
use alloc::collections::BTreeSet;
use alloc::string::String;

pub use crate::engine::format::topic_file::{
    FORMAT, FileError, check_data_format, render_data_format, render_format_with_history,
};

/// The content of `topic.toml` or `queue.toml`, without what ties it to other partitions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TopicToml {
    /// The id of the log: 16 random bytes.
    pub log_id: LogId,
    /// When the log was created, in milliseconds since 1970 (wall clock).
    pub created_ms: i64,
    /// The settings of the topic.
    pub settings: Settings,
    /// The groups and work queues that are paused.
    pub paused: BTreeSet<String>,
    /// For a work queue: it never delivers messages below this offset.
    pub begins: u64,
    /// The escaped name of the topic or work queue, if its [folder](super::names::folder) is shortened. It is only
    /// shown: without it, the name still finds its folder.
    pub name: Option<String>,
    /// For a work queue: its settings.
    pub queue: QueueSettings,
}

impl TopicToml {
    /// The text of the file.
    pub fn render(&self) -> String {
        let TopicToml { log_id, created_ms, settings, paused, begins, name, queue } = self.clone();
        let new = engine::TopicToml::new(log_id, created_ms, settings.into());
        let paused = paused.into_iter().collect();
        engine::TopicToml { paused, begins, name, queue: queue.into(), ..new }.render()
    }

    /// Parses the complete file.
    ///
    /// # Errors
    /// The format is unknown, or the file is damaged: it is empty or no TOML, a key is missing, unknown or of the wrong
    /// type, a value is out of range, or the checksum is wrong.
    pub fn parse(file: &[u8]) -> Result<TopicToml, FileError> {
        let toml = engine::TopicToml::parse(file)?;
        let mut settings = Settings::from(toml.settings);
        // Callers take a folder with this setting for partition 0.
        settings.set(Setting::Partitions, toml.partitions_if_first());
        let engine::TopicToml { log_id, created_ms, paused, begins, name, queue, .. } = toml;
        let paused = paused.into_iter().collect();
        Ok(TopicToml { log_id, created_ms, settings, paused, begins, name, queue: queue.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::queue_settings::QueueSetting;
    use crate::engine::settings;

    #[test]
    fn every_field_and_every_added_setting_comes_back() {
        let mut toml = engine::TopicToml::new([1; 16], 2, settings::Settings::NONE.with(settings::Setting::Test, 3));
        toml.queue.set(QueueSetting::Test, Some(4));
        toml.paused.insert("billing".into());
        (toml.begins, toml.name) = (5, Some("orders".into()));
        let text = toml.render();
        assert_eq!(TopicToml::parse(text.as_bytes()).expect("a valid file").render(), text);
    }

    #[test]
    fn only_the_first_partition_shows_the_number_of_partitions() {
        let mut toml = engine::TopicToml::default();
        toml.settings.set(settings::Setting::Partitions, Some(3));
        for (index, shown) in [(0, Some(3)), (1, None)] {
            toml.partition = Some(engine::PartitionOf { topic_id: [1; 16], index });
            let released = TopicToml::parse(toml.render().as_bytes()).expect("a valid file");
            assert_eq!(released.settings.get(Setting::Partitions), shown);
        }
    }
}
