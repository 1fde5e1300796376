//! Plans what completes a topic with several partitions: a lost `topic.toml` gets what the other partitions say, and a
//! missing partition begins anew, with the topic's work queues and groups.

use super::identify::RepairError;
use super::settings;
use super::siblings::Siblings;
use super::survey::{Survey, SurveyedLog, new_id};
use crate::format::frame::log_number;
use crate::format::layout::{self, LogName};
use crate::format::names;
use crate::format::offset_file::encode_offset;
use crate::format::topic_file::TopicToml;
use crate::format::watermark::{self, SEQUENCE_UNFINISHED, WatermarkSlot};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::inspect::MISSING_LOG;
use crate::recovery::partitions::{FOREIGN_PARTITION, assemble};
use crate::recovery::tomls::read_tomls;
use crate::settings::Setting;
use crate::topic::TopicDescription;
use crate::topic::assembly::{self, Folder, Folders, FoundTopic};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

impl Survey<'_> {
    /// Plans the repair of topics with several partitions. Call this after [`Survey::topic`]. `is_in_scope` tells
    /// whether a folder is being repaired. `is_partial`: some folders may not be.
    pub(super) async fn partitions(
        &mut self,
        is_in_scope: impl Fn(&str) -> bool,
        is_partial: bool,
    ) -> Result<(), RepairError> {
        let io = &self.originals.io;
        let others = if is_partial { read_tomls(io, |folder| !is_in_scope(folder)).await? } else { OrderedMap::new() };
        let mut folders: Folders<'_> =
            others.iter().map(|(name, toml)| (&name[..], Folder::unread(toml.as_ref()))).collect();
        for (name, SurveyedLog { toml, is_toml_intact, is_used, .. }) in &self.surveyed {
            folders.insert(name, Folder { toml: is_toml_intact.then_some(toml), is_used: *is_used, is_damaged: false });
        }
        let assembly = assemble(io, &folders).await;
        // Two logs with one id would take each other's records from the commit log.
        for FoundTopic { description, foreign, .. } in &assembly.topics {
            for folder in foreign.iter().map(|index| description.folder(*index)).filter(|it| is_in_scope(it)) {
                if let Some(original) = assembly::duplicate_of(&folder, &folders) {
                    self.plan.repair.questions.push(format!(
                        "{} is a copy of {}; move it out of the data directory, then put the partition back from a \
                         backup, or repeat the repair to begin it anew",
                        layout::topic(&folder),
                        layout::topic(original)
                    ));
                    return Ok(());
                }
            }
        }
        for description in self.legacy_topics(&folders, &assembly.strays) {
            if assembly.topics.iter().all(|topic| topic.description.name != description.name) {
                let first = description.folder(0);
                self.rejoin(&description, 0, &settings::advice(&LogName::topic(&first), &self.surveyed[&first].toml));
            }
        }
        for topic in assembly.topics {
            self.complete(&topic, &is_in_scope).await?;
        }
        Ok(())
    }

    /// Plans to forget a topic of which nothing is left. Call this after [`Survey::partitions`], which begins a
    /// partition 0 anew if the topic has others.
    pub(super) fn give_up_topic(&mut self, folder: &str) {
        if self.surveyed.contains_key(folder) {
            return;
        }
        let name = LogName::topic(folder);
        let note = "the topic is missing with all its messages, groups and work queues; if a backup has it, put its \
                    folders back instead of repairing; otherwise it counts as deleted";
        self.plan.report_damaged_file(&name, &name.dir(), MISSING_LOG, note.into());
        self.plan.remove(layout::known(&name.dir()));
        // The commit log may have its last messages.
        self.nameless.push(name);
    }

    /// Plans a new work queue in the place of one that has vanished. Without it, retention would remove its jobs.
    pub(super) async fn replace_queue(&mut self, name: &LogName) -> Result<(), RepairError> {
        // A partition that begins anew has got the queues of its topic.
        if self.plan.new_dirs.contains(&name.dir()) {
            return Ok(());
        }
        let topic_id = self.surveyed[&name.topic].toml.topic_id();
        let of_topic = self.surveyed.iter().filter(|(_, log)| log.toml.topic_id() == topic_id);
        let siblings = Siblings::read(self.originals, of_topic.map(|(folder, _)| folder.clone()).collect()).await?;
        let model = siblings.queues().find(|(folder, _)| Some(*folder) == name.queue.as_ref()).and_then(|it| it.1);
        let note = "the work queue is missing; it begins anew, and delivers all messages again; check its settings";
        self.plan.report_damaged_file(name, &name.dir(), MISSING_LOG, note.into());
        self.create_queue(name, model);
        Ok(())
    }

    /// Plans to restore what each partition of a topic has lost, from the other partitions.
    async fn complete(&mut self, found: &FoundTopic, is_in_scope: impl Fn(&str) -> bool) -> Result<(), RepairError> {
        let FoundTopic { description: topic, missing, foreign, .. } = found;
        let (mut own, mut damaged) = (Vec::new(), Vec::new());
        for index in 0..topic.count() {
            let (folder, is_new) = (topic.folder(index), missing.contains(&index) || foreign.contains(&index));
            let lacks_settings = self.surveyed.get(&folder).is_some_and(|log| !log.is_toml_intact);
            if is_in_scope(&folder) && (is_new || lacks_settings || self.salvaged_queues.contains_key(&folder)) {
                damaged.push(index);
            }
            own.extend((!is_new).then_some(folder));
        }
        if damaged.is_empty() {
            return Ok(());
        }
        let siblings = Siblings::read(self.originals, own).await?;
        for index in damaged {
            let name = LogName::topic(&topic.folder(index));
            if missing.contains(&index) {
                self.begin_anew(topic, index, &siblings).await?;
            } else if foreign.contains(&index) {
                let added = self.add_consumers(&name, &siblings).await?;
                let note =
                    format!("it was made as another log; it becomes partition {index}, with its messages{added}");
                self.plan.report_damaged_file(&name, &layout::log_toml(&name.dir()), FOREIGN_PARTITION, note);
                self.write_toml(topic, index);
            } else if !self.surveyed[&name.topic].is_toml_intact {
                let mut note = String::from("it gets the settings that the others have");
                if !self.surveyed[&name.topic].shows_pauses {
                    note += "; a pause of only this partition may be lost";
                    note += &self.pause_like(&name, &siblings);
                }
                self.rejoin(topic, index, &note);
            }
            for (folder, toml) in self.salvaged_queues.remove(&name.topic).unwrap_or_default() {
                let Some(queue) = siblings.settings_of(&folder) else { continue };
                let path = layout::log_toml(&layout::queue(&name.dir(), &folder));
                let note = "it gets the settings that it has in the other partitions; if the queue began at a later \
                            offset, it may deliver earlier messages";
                self.plan.set_note(&path, note.into());
                self.plan.write_instead(path, TopicToml { queue, ..toml }.render().into());
            }
        }
        Ok(())
    }

    /// Finds the topics from before the feature `partitions` that have lost partition 0's `topic.toml`, the only file
    /// with their partition count.
    fn legacy_topics(&self, folders: &Folders<'_>, strays: &OrderedSet<String>) -> Vec<TopicDescription> {
        let mut topics = Vec::new();
        for stray in strays {
            let toml = folders[&stray[..]].toml.filter(|toml| assembly::is_legacy_partition(stray, toml));
            let Some((name, 1)) = toml.and_then(|toml| assembly::address(stray, toml)) else { continue };
            let Some(first) = self.surveyed.get(&*names::folder(name)).filter(|log| !log.is_toml_intact) else {
                continue;
            };
            let is_stray = |index: &u32| strays.contains(&*names::folder(&names::partition(name, *index)));
            let count = 1 + (1..).take_while(is_stray).count() as u64;
            let settings = first.toml.settings.with(Setting::Partitions, count);
            topics.push(TopicDescription {
                id: first.toml.log_id,
                settings,
                ..TopicDescription::of(name, &first.toml)
            });
        }
        topics
    }

    async fn begin_anew(
        &mut self,
        topic: &TopicDescription,
        index: u32,
        siblings: &Siblings,
    ) -> Result<(), RepairError> {
        let name = LogName::topic(&topic.folder(index));
        self.plan.new_dirs.push(name.dir());
        let told = self.plan.repair.hurts.len();
        self.log_of_topic(name.clone()).await?;
        // Do not report each file of a missing partition. Report only the offsets that are known to be lost.
        let of_files = self.plan.repair.hurts.split_off(told);
        let added = self.add_consumers(&name, siblings).await?;
        let note = format!(
            "partition {index} is missing with all its messages; if a backup has it, name that with --copy, or put \
             its folder back if that fetches nothing; otherwise it begins anew{added}"
        );
        let number = log_number(&self.surveyed[&name.topic].toml.log_id);
        self.transactions.new_partitions.insert((topic.name[..].into(), index), number);
        self.plan.report_damaged_file(&name, &name.dir(), MISSING_LOG, note);
        self.plan.repair.hurts.extend(of_files.into_iter().filter(|hurt| !hurt.lost.is_empty()));
        self.write_toml(topic, index);
        Ok(())
    }

    /// Plans the topic's work queues and groups in a partition that lacks them. Returns text to append to the report's
    /// note.
    async fn add_consumers(&mut self, partition: &LogName, siblings: &Siblings) -> Result<String, RepairError> {
        let own = Siblings::read(self.originals, Vec::from([partition.topic.clone()])).await?;
        let mut added = Vec::new();
        for (folder, model) in siblings.queues().filter(|(folder, _)| !own.has(folder)) {
            self.create_queue(&LogName::queue(&partition.topic, folder), model);
            added.push(&folder[..]);
        }
        for group in siblings.groups().filter(|group| !own.has(group)) {
            self.plan.write(layout::group_offset(&partition.dir(), group), encode_offset(0).into());
            added.push(group);
        }
        let paused = self.pause_like(partition, siblings);
        if added.is_empty() {
            return Ok(paused);
        }
        Ok(format!("; it gets these work queues and groups of the other partitions: {}{paused}", added.join(", ")))
    }

    /// Plans the files of a new, empty work queue. `model`: its `queue.toml` in another partition.
    fn create_queue(&mut self, name: &LogName, model: Option<&TopicToml>) {
        let (io, dir) = (&self.originals.io, name.dir());
        let log_id = new_id(io, self.options, &dir);
        let anew = TopicToml { log_id, created_ms: io.now().wall_ms, ..TopicToml::default() };
        let toml = match model {
            Some(model) => TopicToml { queue: model.queue, name: model.name.clone(), ..anew },
            None => settings::salvaged(name, &[], anew),
        };
        let slot = WatermarkSlot { log_id, sequence: SEQUENCE_UNFINISHED + 1, start: 0, durable: 0, clean: false };
        self.plan.write(layout::log_toml(&dir), toml.render().into());
        self.plan.write(layout::watermark(&dir), watermark::new_file(&slot));
        self.plan.write(layout::segment(&dir, 0), Vec::new());
        self.plan.new_dirs.push(dir);
    }

    /// Pauses the consumers that are paused in all other partitions. Returns text to append to the report's note.
    fn pause_like(&mut self, partition: &LogName, siblings: &Siblings) -> String {
        let surveyed = self.surveyed.get_mut(&partition.topic).expect("it is among those that are repaired");
        let mut paused = Vec::new();
        for name in siblings.paused() {
            if surveyed.toml.paused.insert(name.clone()) {
                paused.push(&name[..]);
            }
        }
        if paused.is_empty() {
            return String::new();
        }
        format!("; as in all other partitions, these stay paused until you resume them: {}", paused.join(", "))
    }

    /// Replaces the planned `topic.toml` of a partition whose file is unreadable. The first plan assumed a topic with
    /// one partition. `settings` is the text about the settings in the report's note.
    fn rejoin(&mut self, topic: &TopicDescription, index: u32, settings: &str) {
        let path = self.write_toml(topic, index);
        self.plan.set_note(&path, format!("it stays partition {index} of {}; {settings}", topic.count()));
    }

    fn write_toml(&mut self, topic: &TopicDescription, index: u32) -> String {
        let folder = topic.folder(index);
        let path = layout::log_toml(&layout::topic(&folder));
        self.plan.write_instead(path.clone(), topic.toml(index, self.surveyed[&folder].toml.clone()).render().into());
        path
    }
}
