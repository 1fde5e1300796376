//! Adds partitions to a topic, or creates one with several: all of them, or none.
//!
//! 1. The new partitions are created, with the topic's work queues and groups. They are pending, and no request finds
//!    them. After a power loss the start removes them.
//! 2. Partition 0 stores their number, or is created with it. After a power loss the topic has all partitions.
//! 3. Requests find them, and the client is answered.
//!
//! If a step fails, the pending partitions are removed before the client is refused.

use super::{Catalogue, CatalogueResult, logs_at_once, new_toml};
use crate::api::{OperationId, Reply};
use crate::budget::memory::{MemoryCategory, MemorySource};
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::layout::{self, LogName};
use crate::format::names;
use crate::format::offset_file::encode_offset;
use crate::format::queue_state::QueueState;
use crate::format::topic_file::TopicToml;
use crate::io::{Io, PartitionId, StorageError};
use crate::log::create::{self, new_log_id};
use crate::log::{LogHandle, LogParts, files};
use crate::operation::WakeCondition;
use crate::partition::{Partition, Partitions, not_created};
use crate::settings::{Change, Setting, Settings};
use crate::topic::{Template, TopicDescription};
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::mem;

/// A creation or growth that is under way.
pub(super) struct Growth {
    /// What the topic will be.
    topic: TopicDescription,
    /// `None`: the topic is new.
    alter: Option<GrowingAlter>,
    /// The folders that it has reserved.
    folders: Vec<String>,
    to_create: VecDeque<u32>,
    running: usize,
    created: Vec<PartitionId>,
    template: Template,
    room: MemorySource,
    step: GrowthStep,
}

/// The ALTER that lets a topic grow.
pub(super) struct GrowingAlter {
    pub(super) operation: OperationId,
    pub(super) change: Change,
    pub(super) first: PartitionId,
    pub(super) count_before: u32,
}

enum GrowthStep {
    /// Earlier changes to its queues and settings end. Later ones wait.
    Draining,
    Creating,
    Committing,
    Undoing(RequestError),
}

/// As much of a new partition as was created.
#[derive(Default)]
pub(super) struct NewPartition {
    log: Option<(LogHandle, TopicToml)>,
    queues: Vec<(String, LogHandle, TopicToml)>,
    groups: Vec<(String, u64)>,
}

impl Catalogue {
    /// Begins to give a topic the partitions that it lacks. `Some`: nothing has begun, and the caller waits for this.
    pub(super) fn begin_growth(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        topic: TopicDescription,
        maker: &str,
        alter: Option<GrowingAlter>,
    ) -> Result<Option<WakeCondition>, RequestError> {
        cx.io.spend(u64::from(topic.count()) * meter::TOPIC);
        let count_before = alter.as_ref().map_or(0, |alter| alter.count_before);
        let (mut folders, mut to_create) = (Vec::new(), VecDeque::new());
        for index in 0..topic.count() {
            let folder = String::from(names::folder(&names::partition(&topic.name, index)));
            if let Some(cause) = self.busy_with(&folder) {
                return Ok(Some(cause));
            }
            if lacks_partition(partitions, &topic.name, index, count_before)? {
                to_create.extend((index > 0).then_some(index));
                folders.push(folder);
            }
        }
        let new = to_create.len() + usize::from(alter.is_none());
        if !self.make_room(cx, partitions, new, maker)? {
            return Ok(Some(WakeCondition::Capacity));
        }
        let room = self.admit_logs(cx, partitions, new)?;
        let key = topic.folder(0);
        folders.push(key.clone());
        self.reserved.extend(folders.iter().map(|folder| (folder.clone(), key.clone())));
        for index in to_create.iter().copied().chain(alter.is_none().then_some(0)) {
            self.creating.insert(topic.folder(index));
            self.makers.insert(topic.folder(index), maker.into());
        }
        let (created, template, step) = (Vec::new(), Template::default(), GrowthStep::Draining);
        self.growths
            .insert(key, Growth { topic, alter, folders, to_create, running: 0, created, template, room, step });
        Ok(None)
    }

    /// Takes the next step of one growth. Returns false if all have to wait.
    pub(super) fn advance_growths(&mut self, cx: &mut Context, partitions: &mut Partitions) -> bool {
        let has_room = self.tasks.len() < logs_at_once(cx);
        let can_advance = |(key, growth): &(&String, &Growth)| match growth.step {
            GrowthStep::Draining => partitions.of_topic(key).all(Partition::has_stable_template),
            GrowthStep::Creating => growth.running == 0 || (has_room && !growth.to_create.is_empty()),
            GrowthStep::Committing => false,
            GrowthStep::Undoing(_) => growth.running == 0 && !self.deleting.contains_key(*key),
        };
        let Some(key) = self.growths.iter().find(can_advance).map(|(key, _)| key.clone()) else { return false };
        let mut growth = self.growths.remove(&key).expect("just found");
        match &growth.step {
            GrowthStep::Undoing(error) if growth.created.is_empty() => {
                match &growth.alter {
                    Some(alter) => cx.outbox.refuse(alter.operation, error.clone()),
                    None => cx.notify(Notice::RefuseWaiters(WakeCondition::Topic(key), error.clone())),
                }
                self.release(cx, partitions, &growth);
                return true;
            }
            GrowthStep::Undoing(_) => self.begin_deletion(cx, partitions, &key, mem::take(&mut growth.created), None),
            _ if !cx.is_serving() => growth.step = GrowthStep::Undoing(cx.not_serving_error()),
            GrowthStep::Draining => {
                if let (Some(alter), Some(first)) = (&growth.alter, partitions.named(&key)) {
                    growth.topic.settings = alter.change.apply(first.toml().settings);
                    growth.topic.kafka_configs = first.toml().kafka_configs.after(&alter.change);
                }
                (growth.template, growth.step) = (partitions.template(cx, &key), GrowthStep::Creating);
            }
            GrowthStep::Creating => self.create_next(cx, partitions, &mut growth),
            GrowthStep::Committing => unreachable!("it waits for partition 0"),
        }
        self.growths.insert(key, growth);
        true
    }

    fn create_next(&mut self, cx: &mut Context, partitions: &mut Partitions, growth: &mut Growth) {
        let index = growth.to_create.pop_front().unwrap_or(0);
        if index == 0 {
            growth.step = GrowthStep::Committing;
            if let Some(alter) = &growth.alter {
                return partitions.get_mut(alter.first).expect("a DELETE waits").store_settings(cx, alter.change);
            }
        } else if growth.room == MemorySource::Share
            && let Err(error) = cx.memory.check(MemoryCategory::State)
        {
            growth.step = GrowthStep::Undoing(error);
            return;
        }
        let (key, folder) = (growth.topic.folder(0), growth.topic.folder(index));
        let mut toml = growth.topic.toml(index, new_toml(cx, partitions, &growth.topic.stored_name(index)));
        toml.paused = growth.template.paused.clone();
        if index == 0 {
            toml.log_id = growth.topic.id;
        } else {
            let count_before = growth.alter.as_ref().map_or(1, |alter| alter.count_before);
            toml.settings.set(Setting::Partitions, Some(count_before.into()));
        }
        let parts = LogParts::of_topic(cx.io.clone(), &cx.config, partitions.storage(), &folder, &toml);
        let template = growth.template.clone();
        growth.running += 1;
        self.tasks.spawn(cx, None, |io| async move {
            let mut partition = Box::<NewPartition>::default();
            let result = partition.create(io, parts, toml, template).await;
            CatalogueResult::Partition { topic: key, partition, result }
        });
    }

    /// The task of [`Catalogue::create_next`] has ended.
    pub(super) fn partition_created(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        key: &str,
        new: NewPartition,
        result: Result<(), StorageError>,
    ) {
        let growth = self.growths.get_mut(key).expect("it waits for its tasks");
        growth.running -= 1;
        if let Some(partition) = new.open(cx) {
            self.creating.remove(partition.name());
            growth.created.push(partition.id());
            partitions.add_unnamed(partition);
        }
        if let Err(error) = result {
            let Some(error) = not_created(cx, &LogName::topic(key), error) else { return };
            let message = format!("the partitions of topic {key} could not be made: {error}; nothing was changed");
            growth.step = GrowthStep::Undoing(RequestError::new(Code::DiskFull, message));
        } else if matches!(growth.step, GrowthStep::Committing) {
            self.growth_committed(cx, partitions, key, Ok(()));
        }
    }

    /// Step 2 has ended.
    pub(super) fn growth_committed(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        key: &str,
        result: Result<(), RequestError>,
    ) {
        let mut growth = self.growths.remove(key).expect("it waits for partition 0");
        if let Err(error) = result {
            growth.step = GrowthStep::Undoing(error);
            self.growths.insert(key.into(), growth);
            return;
        }
        growth.created.iter().for_each(|id| partitions.name(*id));
        self.settings_changed(cx, partitions, key);
        if let Some(alter) = &growth.alter {
            cx.outbox.answer(alter.operation, Reply::Altered { topic: key.into() });
        }
        cx.notify(if growth.alter.is_some() { Notice::TopicsChanged } else { Notice::TopicCreated(key.into()) });
        self.release(cx, partitions, &growth);
        cx.notify(Notice::FreeSpace);
    }

    fn release(&mut self, cx: &mut Context, partitions: &mut Partitions, growth: &Growth) {
        partitions.set_growing(&growth.topic.name, false);
        for folder in &growth.folders {
            self.reserved.remove(folder);
            self.creating.remove(folder);
            if partitions.named(folder).is_none() {
                self.makers.remove(folder);
            }
        }
        cx.notify(Notice::Wake(WakeCondition::Topic(growth.topic.folder(0))));
    }
}

impl NewPartition {
    async fn create(
        &mut self,
        io: Io,
        parts: LogParts,
        toml: TopicToml,
        template: Template,
    ) -> Result<(), StorageError> {
        let mut journals = Vec::new();
        for queue in template.queues {
            let folder = names::folder(&queue.name);
            let id = new_log_id(&io, &parts.config, &format!("{}", LogName::queue(&parts.name, &folder)));
            let journal =
                LogParts::of_journal(parts.io.clone(), &parts.config, &parts.storage, &parts.name, &folder, id);
            let toml = TopicToml { queue: queue.settings, ..TopicToml::new(id, io.now().wall_ms, Settings::NONE) };
            journals.push((toml.named(&queue.name), journal, queue.name));
        }
        let dir = parts.dir.clone();
        let has_queues = toml.index() == 0 || !journals.is_empty();
        self.log = Some((create::create_with(io.clone(), parts, toml.render(), has_queues).await?, toml));
        for (toml, journal, name) in journals {
            self.queues.push((name, create::create(io.clone(), journal, toml.render()).await?, toml));
        }
        for group in template.groups {
            let path = layout::group_offset(&dir, &group);
            files::replace(&io, &layout::groups(&dir), &path, encode_offset(0).into()).await?;
            self.groups.push((group, 0));
        }
        Ok(())
    }

    fn open(self, cx: &mut Context) -> Option<Partition> {
        let (log, toml) = self.log?;
        let mut partition = Partition::new(cx, log, toml, self.groups);
        for (name, journal, toml) in self.queues {
            partition.add_queue(cx, name, journal, (toml, QueueState::at(0)));
        }
        partition.add_paused_groups(cx);
        Some(partition)
    }
}

/// Whether no log has the name of this partition yet. Fails if a damaged one has it, or one that is not the topic's.
pub(super) fn lacks_partition(
    partitions: &Partitions,
    topic: &str,
    index: u32,
    count_before: u32,
) -> Result<bool, RequestError> {
    let name = names::partition(topic, index);
    if partitions.quarantined().contains_key(&*names::folder(&name)) {
        return Err(partitions.missing(&name));
    }
    let exists = partitions.named(&name).is_some();
    if exists && (index >= count_before || count_before == 1) {
        return Err(name_is_taken(topic, &name));
    }
    Ok(!exists)
}

fn name_is_taken(topic: &str, name: &str) -> RequestError {
    let message = format!(
        "there is a topic {name}, and a partition of {topic} needs this name; nothing was changed; export what you \
         need of it and delete it (DELETE @{name}), or choose another name"
    );
    RequestError::new(Code::BadRequest, message)
}
