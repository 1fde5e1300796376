//! What the intact partitions of a topic say about its work queues and ordered groups.

use super::originals::PreRepairView;
use super::settings;
use crate::effect::IoError;
use crate::format::layout;
use crate::format::topic_file::TopicToml;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::queue_settings::QueueSettings;
use alloc::string::String;
use alloc::vec::Vec;

/// The work queues, groups and pauses in some partitions of a topic. Queues and groups go by their names on disk.
#[derive(Default)]
pub(super) struct Siblings {
    count: usize,
    /// For each queue, its `queue.toml` in each partition that has the queue. `None`: that file is damaged.
    queues: OrderedMap<String, Vec<Option<TopicToml>>>,
    groups: OrderedSet<String>,
    /// The consumers that are paused in every partition with a readable `topic.toml`. `None`: there is no such file.
    paused: Option<OrderedSet<String>>,
}

impl Siblings {
    /// Reads the partitions in these folders.
    pub(super) async fn read(originals: &PreRepairView, folders: Vec<String>) -> Result<Siblings, IoError> {
        let mut siblings = Siblings { count: folders.len(), ..Siblings::default() };
        for dir in folders.iter().map(|folder| layout::topic(folder)) {
            if let Some(TopicToml { paused, .. }) = read_toml(originals, &dir).await? {
                siblings.paused.get_or_insert_with(|| paused.clone()).retain(|name| paused.contains(name));
            }
            for entry in originals.list(&layout::groups(&dir)).await? {
                siblings.groups.extend(layout::parse_group_offset(&entry.name).map(String::from));
            }
            for entry in originals.list(&layout::queues(&dir)).await? {
                if entry.is_dir && layout::is_group_name(&entry.name) {
                    let toml = read_toml(originals, &layout::queue(&dir, &entry.name)).await?;
                    siblings.queues.entry(entry.name).or_default().push(toml);
                }
            }
        }
        Ok(siblings)
    }

    /// The queues that belong to the entire topic, by the rule of `partition/template.rs`. Each comes with one of its
    /// `queue.toml` files, if any is intact.
    pub(super) fn queues(&self) -> impl Iterator<Item = (&String, Option<&TopicToml>)> {
        let intact = self.queues.iter().filter(|(_, files)| {
            files.len() == self.count || files.iter().flatten().any(|toml| toml.topic_begins.is_some())
        });
        intact.map(|(name, files)| (name, files.iter().flatten().next()))
    }

    /// The groups that have an offset file in any partition. A group that reads all partitions need not have a file in
    /// each, and retention must still wait for it.
    pub(super) fn groups(&self) -> impl Iterator<Item = &String> {
        self.groups.iter().filter(|name| !self.queues.contains_key(*name))
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.queues.contains_key(name) || self.groups.contains(name)
    }

    pub(super) fn paused(&self) -> impl Iterator<Item = &String> {
        self.paused.iter().flatten()
    }

    /// The settings of a queue that belongs to the entire topic, if all its intact `queue.toml` files agree.
    pub(super) fn settings_of(&self, queue: &str) -> Option<QueueSettings> {
        let first = self.queues().find(|(name, _)| *name == queue)?.1?.queue;
        self.queues[queue].iter().flatten().all(|toml| toml.queue == first).then_some(first)
    }
}

async fn read_toml(originals: &PreRepairView, dir: &str) -> Result<Option<TopicToml>, IoError> {
    let (file, _) = originals.read(&layout::log_toml(dir)).await?.unwrap_or_default();
    Ok(TopicToml::parse(&file).ok().or_else(|| settings::corrected(&file)))
}
