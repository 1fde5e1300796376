//! A data directory that no broker uses, and the logs that a topic has there.

use crate::cli::commit_log::records_in;
use crate::cli::offline::{Access, open_unused};
use crate::cli::partitions::Log;
use plimsoll_core::damage::repair::Records;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::{layout, names};
use plimsoll_core::settings::Setting;
use std::fs::{self, File};
use std::path::{Path, PathBuf};

/// An open data directory. Each error is one sentence.
pub(super) struct Directory {
    pub(super) root: PathBuf,
    /// The commit log, or why it can't be read at all.
    pub(super) records: Result<Records, String>,
    _lock: Option<File>,
}

impl Directory {
    pub(super) fn open(data: &Path) -> Result<Directory, String> {
        let advice = "stop it first; or, unless this is a copy, leave out --data to export from this broker";
        let (_, lock) = open_unused(data, Access::Read, advice)?;
        Ok(Directory { root: data.to_owned(), records: records_in(data), _lock: lock })
    }

    /// The logs of a topic, as a broker would list them. The folder of a partition may be missing.
    pub(super) fn logs(&self, topic: &str) -> Result<Vec<Log>, String> {
        let partitions = self.partitions(topic);
        if !partitions.is_empty() {
            return Ok(partitions);
        }
        if self.is_count_lost(topic) {
            let advice = format!("name one at a time: {topic}#0, {topic}#1 and so on");
            return Err(format!("the topic.toml of {topic} can't be read, so its partitions are unknown; {advice}"));
        }
        let mut logs = vec![Log { name: topic.to_owned(), partition: 0 }];
        if let Some(source) = topic.strip_suffix(&layout::dead_letters("")) {
            for Log { name, partition } in self.partitions(source) {
                logs.push(Log { name: layout::dead_letters(&name), partition });
            }
        }
        logs.retain(|log| layout::is_topic_name(&folder(&log.name)) && self.root.join(self.dir_of(&log.name)).is_dir());
        if logs.is_empty() { Err(self.no_topic(topic)) } else { Ok(logs) }
    }

    /// Whether the partitions of this topic are priorities.
    pub(super) fn has_priorities(&self, topic: &str) -> bool {
        self.toml(&folder(topic)).is_some_and(|toml| toml.settings.get(Setting::Priorities) > Some(0))
    }

    /// The directory of a log, relative to the root. Partition 0 is stored under the name of its topic.
    pub(super) fn dir_of(&self, log: &str) -> String {
        let topic =
            log.strip_suffix("#0").filter(|topic| !self.partitions(topic).is_empty() || self.is_count_lost(topic));
        layout::topic(&folder(topic.unwrap_or(log)))
    }

    /// Whether the topic may have several partitions, but the file that would say so is damaged or missing.
    fn is_count_lost(&self, topic: &str) -> bool {
        self.toml(&folder(topic)).is_none() && self.root.join(layout::topic(&folder(&format!("{topic}#1")))).is_dir()
    }

    /// Empty unless the topic has several.
    fn partitions(&self, topic: &str) -> Vec<Log> {
        let Some(toml) = self.toml(&folder(topic)) else { return Vec::new() };
        let count = toml.partitions_if_first().filter(|count| *count > 1).unwrap_or(0) as u32;
        // A shortened name finds the topic's folder, but those of its partitions are made from the whole name.
        let topic = toml.name.as_deref().map_or_else(|| topic.to_owned(), |name| names::unescape(name).into_owned());
        (0..count).map(|partition| Log { name: format!("{topic}#{partition}"), partition }).collect()
    }

    fn toml(&self, folder: &str) -> Option<TopicToml> {
        TopicToml::parse(&fs::read(self.root.join(layout::log_toml(&layout::topic(folder)))).ok()?).ok()
    }

    fn folders(&self) -> Vec<String> {
        let entries = fs::read_dir(self.root.join(layout::TOPICS)).into_iter().flatten().flatten();
        let folders = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
        folders.filter(|folder| layout::is_topic_name(folder)).collect()
    }

    fn no_topic(&self, topic: &str) -> String {
        let mut others: Vec<String> = self.folders().iter().map(|folder| names::unescape(folder).into()).collect();
        others.sort();
        match others.is_empty() {
            true if self.root.join(layout::TOPICS_NEW).exists() => format!(
                "{} has only an unfinished copy or the mirror of a standby; to get its messages when the primary and \
                 the store are lost, start an empty primary with an empty store, and this standby sets them aside",
                self.root.display()
            ),
            true => format!("{} is not a data directory: it has no topics", self.root.display()),
            false => format!("{} has no topic {topic}; it has {}", self.root.display(), others.join(", ")),
        }
    }
}

fn folder(name: &str) -> String {
    names::folder(&names::escape(name)).into_owned()
}
