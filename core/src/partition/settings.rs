//! ALTER, PAUSE and RESUME. Each replaces `topic.toml`. They run one at a time, in the order of the requests.

use super::Partition;
use super::topic::PartitionState;
use crate::api::{Level, OperationId, Reply, SettingValue};
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::format::topic_file::{PartitionOf, TopicToml};
use crate::io::{Io, StorageError, TaskId, TaskOwner};
use crate::kafka_configs::{ConfigChange, KafkaConfigs, TopicConfig};
use crate::log::{LogHandle, clean, defaults, files};
use crate::operation::{HandlerOutcome, WakeCondition};
use crate::settings::{Change, Setting, Settings, all_effective};
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// A change to what `topic.toml` says.
#[derive(Clone, Debug)]
pub(super) enum Alteration {
    Settings(Box<Change>),
    /// The same, and exactly these settings become [pending](TopicToml::pending_settings).
    /// Configs, if there are any, replace those of the log.
    PendingSettings(Box<Change>, Option<KafkaConfigs>),
    KafkaConfigs(ConfigChange),
    /// A topic of results gets a longer `retain-ms`. Nobody waits for that.
    Retention(u64),
    /// A partition other than the first stores the settings that its topic has now.
    CopyOfSettings,
    /// A paused group gets no messages, whoever asks, also after a restart. What its consumers have already, they can
    /// acknowledge.
    Pause {
        group: String,
        pauses: bool,
    },
    /// A work queue is being deleted (`first_use.rs`).
    DeletedQueue {
        name: String,
        had_finished_jobs: bool,
    },
}

/// The changes that are not stored yet.
pub(super) struct Alterations {
    /// The first one is being stored. One without an operation is for the catalogue, or for a new work queue.
    queue: VecDeque<(Alteration, Option<OperationId>)>,
    tasks: Tasks<Result<TopicToml, StorageError>>,
    /// How often the broker had freed reserved space when the first one began to be stored.
    releases: u64,
    /// The note of a deleted work queue that is only in memory, because the disk had no room.
    unstored_note: Option<Alteration>,
    /// What Kafka's configs take. Partition 0 counts them for all.
    memory: Reservation,
}

impl Partition {
    pub(crate) fn config(&self) -> TopicConfig {
        self.topic.config()
    }

    pub(crate) fn alter_configs(
        &mut self,
        cx: &mut Context,
        operation: OperationId,
        change: ConfigChange,
    ) -> HandlerOutcome {
        self.alterations.push(cx, &self.topic, operation, Alteration::KafkaConfigs(change))
    }

    /// Changes its settings for the catalogue. [`Notice::SettingsStored`] follows.
    pub(crate) fn store_settings(&mut self, cx: &mut Context, change: Change) {
        self.alterations.queue.push_back((Alteration::Settings(Box::new(change)), None));
        self.alterations.store_next(cx, &self.topic);
    }

    /// Begins to raise its own `retain-ms` to this, if it has a shorter one. After a failure the next call tries again.
    #[inline]
    pub(crate) fn retain_at_least(&mut self, cx: &mut Context, ms: u64) {
        let is_shorter = self.toml().settings.get(Setting::RetainMs).is_some_and(|own_ms| (1..ms).contains(&own_ms));
        if is_shorter && self.alterations.are_settled() {
            self.alterations.queue.push_back((Alteration::Retention(ms), None));
            self.alterations.store_next(cx, &self.topic);
        }
    }

    /// As [`Partition::store_settings`], and notes that other logs have to make this change too. An empty one removes
    /// the note.
    pub(crate) fn store_pending_settings(&mut self, cx: &mut Context, change: Change, configs: Option<KafkaConfigs>) {
        self.alterations.queue.push_back((Alteration::PendingSettings(Box::new(change), configs), None));
        self.alterations.store_next(cx, &self.topic);
    }

    /// Whether a group is paused when all changes are stored that were asked for.
    pub(super) fn will_be_paused(&self, name: &str) -> bool {
        for (alteration, _) in self.alterations.queue.iter().rev() {
            if let Alteration::Pause { group, pauses } = alteration
                && group == name
            {
                return *pauses;
            }
        }
        self.topic.is_paused(name)
    }

    /// Whether a pause of this group waits to be stored.
    pub(super) fn is_being_paused(&self, name: &str) -> bool {
        let mut alterations = self.alterations.queue.iter().map(|(alteration, _)| alteration);
        alterations.any(|alteration| matches!(alteration, Alteration::Pause { group, pauses: true } if group == name))
    }

    /// Pauses a work queue that it is about to get. [`WakeCondition::Queue`] follows.
    pub(super) fn store_pause(&mut self, cx: &mut Context, name: &str) -> Result<(), RequestError> {
        if !self.will_be_paused(name) {
            self.check_room_for_pause()?;
            self.alterations.queue.push_back((Alteration::Pause { group: name.into(), pauses: true }, None));
            self.alterations.store_next(cx, &self.topic);
        }
        Ok(())
    }

    /// Call this in the step in which the queue loses its name.
    pub(super) fn store_note_of_deletion(&mut self, cx: &mut Context, name: &str, had_finished_jobs: bool) {
        self.alterations.queue.push_back((Alteration::DeletedQueue { name: name.into(), had_finished_jobs }, None));
        self.alterations.store_next(cx, &self.topic);
    }

    /// [`Notice::SettingsCopied`] follows.
    pub(crate) fn store_copy_of_settings(&mut self, cx: &mut Context) {
        self.alterations.queue.push_back((Alteration::CopyOfSettings, None));
        self.alterations.store_next(cx, &self.topic);
    }
}

impl Alterations {
    pub(super) fn new(cx: &Context, topic: &PartitionState) -> Alterations {
        let tasks = Tasks::new(TaskOwner::Log(topic.log.key()));
        let memory = cx.memory.part(MemoryCategory::State);
        let mut alterations = Alterations { queue: VecDeque::new(), tasks, releases: 0, unstored_note: None, memory };
        alterations.count_memory(&topic.toml);
        alterations
    }

    fn count_memory(&mut self, toml: &TopicToml) {
        self.memory.set(if toml.index() == 0 { toml.kafka_configs.memory() } else { 0 });
    }

    pub(super) fn are_settled(&self) -> bool {
        self.queue.is_empty()
    }

    /// Whether the note of a deleted work queue is not stored yet.
    pub(super) fn has_note_of_deletion(&self) -> bool {
        self.queue.iter().any(|(alteration, _)| matches!(alteration, Alteration::DeletedQueue { .. }))
    }

    /// The disk has room again.
    pub(super) fn store_unstored_note(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.queue.extend(self.unstored_note.take().map(|note| (note, None)));
        self.store_next(cx, topic);
    }

    /// Blocks, so that the change is in force for the next request of this client.
    pub(super) fn push(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        operation: OperationId,
        alteration: Alteration,
    ) -> HandlerOutcome {
        self.queue.push_back((alteration, Some(operation)));
        self.store_next(cx, topic);
        HandlerOutcome::BLOCKING
    }

    fn store_next(&mut self, cx: &mut Context, topic: &PartitionState) {
        while let Some((alteration, operation)) = self.queue.front().filter(|_| self.tasks.is_empty()) {
            match alteration.apply(cx, topic, operation.is_none()) {
                Ok(toml) => {
                    let log = topic.log.clone();
                    self.releases = log.storage().disk.releases();
                    self.tasks.spawn(cx, None, |io| store(io, log, toml));
                    return;
                }
                Err(error) => {
                    let operation = operation.expect("only clients change configs");
                    cx.outbox.refuse(operation, error);
                    self.queue.pop_front();
                }
            }
        }
    }

    /// Continues a task, if it is this one's. Returns the change that is stored now, and that the caller has to apply.
    pub(super) fn resume(&mut self, cx: &mut Context, topic: &mut PartitionState, task: TaskId) -> Option<Alteration> {
        let result = self.tasks.resume(task)?;
        // No client repeats the note of a deletion, so it may use the space of the ballast (P11).
        if let (Some((Alteration::DeletedQueue { .. }, _)), Err(StorageError::Full(error))) =
            (self.queue.front(), &result)
            && cx.is_serving()
            && topic.log.storage().disk.helps_retry(error, self.releases)
        {
            cx.notify(Notice::DiskFull(error.clone(), None));
            self.store_next(cx, topic);
            return None;
        }
        let (alteration, operation) = self.queue.pop_front().expect("it was being stored");
        let (name, is_stored) = (topic.name.clone(), result.is_ok());
        let result = match result {
            Ok(toml) => {
                self.count_memory(&toml);
                topic.toml = toml;
                Ok(())
            }
            Err(error) => Err(storage_error(cx, &format!("topic {name}"), error)?),
        };
        if let Alteration::Pause { group, pauses: true } = &alteration {
            let cause = WakeCondition::Queue(topic.id(), group.clone());
            match &result {
                Err(error) if operation.is_none() => topic.refuse(cx, &cause, error),
                _ => topic.wake(cx, &cause),
            }
        }
        match (operation, result, &alteration) {
            (None, _, Alteration::Pause { .. }) | (_, Ok(()), Alteration::DeletedQueue { .. }) => {}
            (_, Err(_), Alteration::DeletedQueue { name, had_finished_jobs }) => {
                topic.toml.deleted_queues.add(name, *had_finished_jobs);
                self.unstored_note = Some(alteration.clone());
            }
            (_, _, Alteration::Retention(_)) => cx.notify(Notice::Altered(name)),
            (_, _, Alteration::CopyOfSettings) => {
                cx.notify(Notice::SettingsCopied { partition: topic.id(), is_stored })
            }
            (None, result, _) => cx.notify(Notice::SettingsStored(topic.id(), result)),
            (Some(operation), Err(error), _) => cx.outbox.refuse(operation, error),
            (
                Some(operation),
                Ok(()),
                Alteration::Settings(_) | Alteration::PendingSettings(..) | Alteration::KafkaConfigs(_),
            ) => {
                cx.notify(Notice::Altered(name.clone()));
                cx.outbox.answer(operation, Reply::Altered { topic: name });
            }
            (Some(operation), Ok(()), Alteration::Pause { group, pauses }) => {
                cx.outbox.answer(operation, Reply::Paused { group: group.clone(), is_paused: *pauses });
            }
        }
        if cx.has_ended() {
            return None;
        }
        cx.pump_soon(topic.log.key());
        self.store_next(cx, topic);
        is_stored.then_some(alteration)
    }
}

impl Alteration {
    /// The file afterwards. Configs are checked again, because the changes before them can have made them invalid.
    fn apply(&self, cx: &Context, topic: &PartitionState, is_for_catalogue: bool) -> Result<TopicToml, RequestError> {
        let mut toml = topic.toml.clone();
        match self {
            Alteration::Settings(change) => {
                toml.change_settings(change);
                // Only the catalogue knows that all partitions are there.
                if is_for_catalogue && toml.settings.partitions() > 1 {
                    toml.partition = Some(PartitionOf { topic_id: toml.topic_id(), index: 0 });
                }
            }
            Alteration::PendingSettings(change, configs) => {
                toml.change_settings(change);
                toml.kafka_configs = configs.clone().unwrap_or(toml.kafka_configs);
                toml.pending_settings = change.names().map(String::from).collect();
            }
            Alteration::KafkaConfigs(change) => {
                let defaults = defaults::for_kafka(&topic.name, &cx.config);
                let after = change.apply(&topic.config(), &defaults).map_err(RequestError::invalid_config)?;
                (toml.settings, toml.kafka_configs) = (after.settings, after.kafka);
            }
            Alteration::DeletedQueue { name, had_finished_jobs } => toml.deleted_queues.add(name, *had_finished_jobs),
            Alteration::Retention(ms) => toml.settings.set(Setting::RetainMs, Some(*ms)),
            Alteration::CopyOfSettings => toml = topic.current_toml(),
            Alteration::Pause { group, pauses: true } => drop(toml.paused.insert(group.clone())),
            Alteration::Pause { group, pauses: false } => drop(toml.paused.remove(group)),
        }
        Ok(toml)
    }
}

/// Replaces `topic.toml` or `queue.toml`.
pub(super) async fn store(io: Io, log: LogHandle, toml: TopicToml) -> Result<TopicToml, StorageError> {
    clean::clear(&io, &log).await?;
    let dir = String::from(log.dir());
    files::replace(&io, &dir, &layout::log_toml(&dir), Bytes::from(toml.render())).await?;
    Ok(toml)
}

/// [`store`] has failed for this topic or work queue.
pub(super) fn not_stored(cx: &mut Context, operation: OperationId, of: &str, error: StorageError) {
    if let Some(error) = storage_error(cx, of, error) {
        cx.outbox.refuse(operation, error);
    }
}

/// `None`: the broker has halted.
pub(super) fn storage_error(cx: &mut Context, of: &str, error: StorageError) -> Option<RequestError> {
    match error {
        StorageError::Full(error) => {
            cx.notify(Notice::DiskFull(error, None));
            let message = format!("no room to store the settings of {of}; they stay as they are; try again");
            Some(RequestError::new(Code::DiskFull, message))
        }
        StorageError::Halt(error) => {
            cx.halt(&format!("storing the settings of {of}"), &error);
            None
        }
    }
}

/// The reply to SETTINGS.
pub(super) fn list(cx: &Context, topic: &PartitionState) -> Reply {
    let mut values = Vec::new();
    for (row, value, origin) in all_effective(&topic.settings_in_force(), &defaults::of_topic(&topic.name, &cx.config))
    {
        // Its default depends on the copies.
        let is_replicated = topic.log.visible_level() == Level::Replicated;
        let value = if row.setting == Setting::Visible { is_replicated.into() } else { value };
        values.push(SettingValue { name: row.name, value: row.show(value), origin });
    }
    Reply::Settings(values)
}

/// Fails if a topic of this name can't have these settings.
pub(crate) fn check_settings(cx: &Context, topic: &str, settings: &Settings) -> Result<(), RequestError> {
    let partitions = settings.get(Setting::Partitions);
    let fewest = *Setting::Partitions.definition().range().start();
    if partitions.is_some_and(|count| count < fewest) {
        return Err(RequestError::new(Code::BadRequest, "a topic has at least one partition; nothing was changed"));
    }
    if partitions > Some(1) && (layout::is_of_dead_letters(topic) || topic == layout::DEFAULT_TOPIC) {
        let message = format!("topic {topic} can have only one partition; use another name; nothing was changed");
        return Err(RequestError::new(Code::BadRequest, message));
    }
    if settings.get(Setting::Visible) == Some(1) {
        cx.can_reach(Level::Replicated)?;
    }
    // Its messages would need a topic of dead letters again, so the limit would have no effect.
    if settings.get(Setting::MaxDeliveries).is_none_or(|max| max == 0) || !layout::is_of_dead_letters(topic) {
        return Ok(());
    }
    let message = format!(
        "topic {topic} has dead letters, which are delivered until they are confirmed; it can't have max-deliveries; nothing was changed"
    );
    Err(RequestError::new(Code::BadRequest, message))
}
