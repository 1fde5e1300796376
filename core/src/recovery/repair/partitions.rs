//! Plans what makes a topic with several partitions whole: a lost `topic.toml` gets what the other partitions say, and
//! a missing partition begins anew.

use super::identify::Obstacle;
use super::survey::{Survey, Surveyed};
use crate::format::layout::{self, LogName};
use crate::format::names;
use crate::recovery::inspect::MISSING_LOG;
use crate::recovery::partitions::{FOREIGN_PARTITION, assemble};
use crate::recovery::tomls::read_tomls;
use crate::settings::{Setting, Settings};
use crate::topic::Description;
use crate::topic::assembly::{self, Folder, Folders, FoundTopic};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

impl Survey<'_> {
    /// Call this after [`Survey::topic`]. `is_in_scope`: whether a folder is to be repaired. `is_partial`: some aren't.
    pub(super) async fn partitions(
        &mut self,
        is_in_scope: impl Fn(&str) -> bool,
        is_partial: bool,
    ) -> Result<(), Obstacle> {
        let io = &self.originals.io;
        let others = if is_partial { read_tomls(io, |folder| !is_in_scope(folder)).await } else { BTreeMap::new() };
        let mut folders: Folders<'_> =
            others.iter().map(|(name, toml)| (&name[..], Folder::unread(toml.as_ref()))).collect();
        for (name, Surveyed { toml, is_toml_whole, is_used }) in &self.surveyed {
            folders.insert(name, Folder { toml: is_toml_whole.then_some(toml), is_used: *is_used, is_damaged: false });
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
                self.rejoin(&description, 0, "its settings are lost, so it keeps all messages until you set them");
            }
        }
        for FoundTopic { description, missing, foreign, .. } in assembly.topics {
            for index in (0..description.count()).filter(|index| is_in_scope(&description.folder(*index))) {
                let name = LogName::topic(&description.folder(index));
                if missing.contains(&index) {
                    self.begin_anew(&description, index, name).await?;
                } else if foreign.contains(&index) {
                    let note = format!("it was made as another log; it becomes partition {index}, with its messages");
                    self.plan.hurt_file(&name, &layout::log_toml(&name.dir()), FOREIGN_PARTITION, note);
                    self.write_toml(&description, index);
                } else if self.surveyed.get(&name.topic).is_some_and(|log| !log.is_toml_whole) {
                    self.rejoin(&description, index, "it gets the settings that the others have");
                }
            }
        }
        Ok(())
    }

    /// The topics from before the feature `partitions` whose partition 0 has lost the only file with their number.
    fn legacy_topics(&self, folders: &Folders<'_>, strays: &BTreeSet<String>) -> Vec<Description> {
        let mut topics = Vec::new();
        for stray in strays {
            let toml = folders[&stray[..]].toml.filter(|toml| assembly::is_legacy_partition(stray, toml));
            let Some((name, 1)) = toml.and_then(|toml| assembly::address(stray, toml)) else { continue };
            let Some(first) = self.surveyed.get(&*names::folder(name)).filter(|log| !log.is_toml_whole) else {
                continue;
            };
            let is_stray = |index: &u32| strays.contains(&*names::folder(&names::partition(name, *index)));
            let count = 1 + (1..).take_while(is_stray).count() as u64;
            let settings = Settings::keeping_all().with(Setting::Partitions, count);
            topics.push(Description { id: first.toml.log_id, settings, ..Description::of(name, &first.toml) });
        }
        topics
    }

    async fn begin_anew(&mut self, topic: &Description, index: u32, name: LogName) -> Result<(), Obstacle> {
        let told = self.plan.repair.hurts.len();
        self.log_of_topic(name.clone()).await?;
        // That each of its files is missing is no news, but the offsets that are known to be lost are.
        let of_files = self.plan.repair.hurts.split_off(told);
        let note = format!(
            "partition {index} is missing with all its messages, groups and work queues; if a backup has it, name \
             that with --copy; otherwise it begins anew, and plimsoll queue extend gives it each work queue again"
        );
        self.plan.hurt_file(&name, &name.dir(), MISSING_LOG, note);
        self.plan.repair.hurts.extend(of_files.into_iter().filter(|hurt| !hurt.lost.is_empty()));
        self.write_toml(topic, index);
        Ok(())
    }

    /// Corrects the plan for an unreadable `topic.toml`, which was made for a topic with one partition.
    fn rejoin(&mut self, topic: &Description, index: u32, settings: &str) {
        let path = self.write_toml(topic, index);
        if let Some(hurt) = self.plan.repair.hurts.iter_mut().find(|hurt| hurt.file == path) {
            hurt.note = format!("it stays partition {index} of {}; {settings}; paused groups go on", topic.count());
        }
    }

    fn write_toml(&mut self, topic: &Description, index: u32) -> String {
        let folder = topic.folder(index);
        let path = layout::log_toml(&layout::topic(&folder));
        self.plan.changes.retain(|change| change.path != path);
        self.plan.write(path.clone(), topic.toml(index, self.surveyed[&folder].toml.clone()).render().into());
        path
    }
}
