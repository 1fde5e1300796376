//! The catalogue: which topics there are. Creates, changes and deletes them, within the limits. A topic has one such
//! change at a time, and other requests for one wait.

mod dead_letter_logs;
mod dead_letters;
mod deletion;
mod growth;
mod kafka;
mod settings;
mod streams;

use super::capacity;
use crate::api::Reply;
use crate::budget::memory::{MemoryCategory, MemorySource};
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::limits::Limit;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::layout::{self, LogName};
use crate::format::names;
use crate::format::topic_file::TopicToml;
use crate::io::{PartitionId, StorageError, TaskId, TaskOwner};
use crate::kafka_configs::TopicConfig;
use crate::log::admit::only_for_commits;
use crate::log::create::{self, new_log_id};
use crate::log::memory::NEW_LOG_BYTES;
use crate::log::{LogHandle, LogParts};
use crate::operation::{HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::{Partition, Partitions, RemovalResult, check_settings, not_created};
use crate::settings::{Change, Setting, Settings};
use crate::topic::TopicDescription;
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use dead_letters::DeadLetterChange;
use deletion::Deletion;
use growth::{GrowingAlter, Growth, NewPartition};
use streams::StreamsFile;

/// The memory of a log counts only when it is complete. So many are created at the same time only if this much is free
/// for each (P13).
const CREATION_BYTES: u64 = 64 << 10;

/// How many partitions are created, or store their settings, at the same time. The backend carries out their forces
/// together, so more are faster.
fn logs_at_once(cx: &Context) -> usize {
    (cx.memory.left(MemoryCategory::State) / CREATION_BYTES).clamp(32, 256) as usize
}

/// The changes to the table of partitions that are under way.
pub(super) struct Catalogue {
    /// The topics that clients have created since the start, or are creating, each with the client's address.
    makers: OrderedMap<String, String>,
    /// The folders of the logs that count for the limits, and are not in the table yet.
    creating: OrderedSet<String>,
    /// The folders that a growth or a deletion needs, each with that of its topic.
    reserved: OrderedMap<String, String>,
    growths: OrderedMap<String, Growth>,
    dead_letter_changes: Vec<DeadLetterChange>,
    /// The partitions that have to store the settings of their topic, and how many are doing that.
    to_copy: OrderedSet<PartitionId>,
    copying: usize,
    /// Those that have to do it when space is freed.
    settings_awaiting_space: OrderedSet<PartitionId>,
    deleting: OrderedMap<String, Deletion>,
    /// The partitions in which a work queue is being deleted.
    deleting_queues: OrderedSet<PartitionId>,
    streams_file: StreamsFile,
    tasks: Tasks<CatalogueResult>,
    /// When the age of messages and segments is checked next.
    age_timer: Option<Instant>,
}

/// The result of a task.
enum CatalogueResult {
    /// `releases`: how often the broker had given space back when this began.
    Creation {
        name: String,
        releases: u64,
        result: Result<Box<(LogHandle, TopicToml)>, StorageError>,
    },
    Partition {
        topic: String,
        partition: Box<NewPartition>,
        result: Result<(), StorageError>,
    },
    Removal(RemovalResult),
    /// The file of deleted streams, with so many changes.
    Streams {
        changes: u64,
        result: Result<(), StorageError>,
    },
}

impl Catalogue {
    pub(super) fn new() -> Catalogue {
        Catalogue {
            makers: OrderedMap::new(),
            creating: OrderedSet::new(),
            reserved: OrderedMap::new(),
            growths: OrderedMap::new(),
            dead_letter_changes: Vec::new(),
            to_copy: OrderedSet::new(),
            copying: 0,
            settings_awaiting_space: OrderedSet::new(),
            deleting: OrderedMap::new(),
            deleting_queues: OrderedSet::new(),
            streams_file: StreamsFile::default(),
            tasks: Tasks::new(TaskOwner::Catalogue),
            age_timer: None,
        }
    }

    /// Whether no change has another step.
    pub(super) fn is_settled(&self) -> bool {
        !self.is_deleting() && self.growths.is_empty() && self.dead_letter_changes.is_empty() && self.to_copy.is_empty()
    }

    pub(super) fn is_deleting(&self) -> bool {
        !self.deleting.is_empty() || self.streams_file.is_saving()
    }

    pub(super) fn is_deleting_topic(&self, name: &str) -> bool {
        self.reserved.contains_key(&*names::folder(name))
    }

    /// Takes the next step of a change that concerns several logs. Returns false if there is none now.
    #[inline]
    pub(super) fn advance(&mut self, cx: &mut Context, partitions: &mut Partitions) -> bool {
        if self.is_settled() || cx.phase() > Phase::Stopping {
            return false;
        }
        self.advance_growths(cx, partitions)
            || self.advance_dead_letters(cx, partitions)
            || self.copy_next(cx, partitions)
    }

    /// Continues one of its tasks.
    pub(super) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) {
        match self.tasks.resume(task) {
            None => {}
            Some(CatalogueResult::Creation { name, result: Ok(created), .. }) => {
                let (log, toml) = *created;
                self.creating.remove(&name);
                if cx.has_copies {
                    // Readers need not wait for the copies to confirm offsets that never had a message.
                    log.set_replicated(log.start());
                }
                partitions.add(Partition::new(cx, log, toml, Vec::new()));
                self.dead_letter_step_ended(cx, &name, Ok(()));
                cx.notify(Notice::TopicCreated(name.clone()));
                cx.notify(Notice::Wake(WakeCondition::Topic(name)));
                cx.notify(Notice::FreeSpace);
            }
            Some(CatalogueResult::Creation { name, releases, result: Err(error) }) => {
                self.creating.remove(&name);
                self.makers.remove(&name);
                if let Some(error) = not_created(cx, &LogName::topic(&name), error) {
                    // The first commit of a Kafka group may use the space of the ballast (P11).
                    if name == layout::KAFKA_COMMITS && partitions.storage().disk.helps_retry(&error, releases) {
                        return cx.notify(Notice::Wake(WakeCondition::Topic(name)));
                    }
                    let request_error =
                        RequestError::new(Code::DiskFull, format!("topic {name} could not be made: {error}"));
                    self.dead_letter_step_ended(cx, &name, Err(request_error.clone()));
                    cx.notify(Notice::RefuseWaiters(WakeCondition::Topic(name), request_error));
                }
            }
            Some(CatalogueResult::Partition { topic, partition, result }) => {
                self.partition_created(cx, partitions, &topic, *partition, result)
            }
            Some(CatalogueResult::Removal(removed)) => self.removed(cx, partitions, removed),
            Some(CatalogueResult::Streams { changes, result }) => {
                self.streams_saved(cx, partitions.storage(), changes, result)
            }
        }
    }

    // ---- creation ----

    /// CREATE. A repeated one succeeds. One with other settings fails, because the topic does not have them.
    pub(super) fn create(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        op: &Operation,
        name: &str,
        config: impl Into<TopicConfig>,
    ) -> HandlerResult {
        let config: TopicConfig = config.into();
        let settings = config.settings;
        check_settings(cx, name, &settings)?;
        if let Some(wait) = self.settle_dead_letters(partitions, name)? {
            return Ok(wait);
        }
        let are_its = |partition: &Partition| {
            let [its, requested] = [partition.toml().settings, settings];
            let count = settings.get(Setting::Partitions).unwrap_or(partition.count().into());
            its.with(Setting::Partitions, partition.count().into()) == requested.with(Setting::Partitions, count)
                && (config.kafka.is_empty() || config.kafka == partition.toml().kafka_configs)
        };
        match partitions.named(name) {
            None if partitions.topics().with_dead_letters(name).is_some() => {
                let mut change = Change::default();
                for (row, value) in settings.iter() {
                    change.add(row.setting, Some(value));
                }
                let reply = Reply::Created { topic: name.into() };
                self.change_dead_letters(cx, partitions, op, name, (change, Some(config.kafka)), reply)
            }
            None => self.begin_topic(cx, partitions, name, config, op),
            Some(partition) if are_its(partition) || config == TopicConfig::default() => {
                Ok(HandlerOutcome::Done(Reply::Created { topic: name.into() }))
            }
            Some(_) => Err(RequestError::new(
                ErrorKind::OtherSettings,
                format!("topic {name} is there already, with other settings; look at its settings, and alter them"),
            )),
        }
    }

    /// Starts the next step of creating a topic for a client, with all its partitions. Returns the wait for that.
    pub(super) fn begin_topic(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        name: &str,
        config: impl Into<TopicConfig>,
        op: &Operation,
    ) -> HandlerResult {
        let (TopicConfig { settings, kafka }, maker) = (config.into(), op.caller.address());
        let settings = settings_of_new(cx, partitions, name, settings)?;
        if settings.partitions() == 1 {
            return self.begin_log(cx, partitions, name, TopicConfig { settings, kafka }, maker, op.is_of_redis);
        }
        let folder = &*names::folder(name);
        if partitions.quarantined().contains_key(folder) {
            return Err(partitions.missing(name));
        }
        if let Some(cause) = self.busy_with(folder) {
            return Ok(HandlerOutcome::wait([cause]));
        }
        let id = new_log_id(&cx.io, &cx.config, folder);
        let topic = TopicDescription { id, name: name.into(), settings, kafka_configs: kafka };
        let obstacle = self.begin_growth(cx, partitions, topic, maker, None)?;
        Ok(HandlerOutcome::wait([obstacle.unwrap_or_else(|| WakeCondition::Topic(folder.into()))]))
    }

    /// ALTER. `None`: it changes only the file of the log with this name, so that partition runs it.
    pub(super) fn alter(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &str,
        change: &Change,
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        if let Some(wait) = self.settle_dead_letters(partitions, name)? {
            return Ok(Some(wait));
        }
        let (folder, told) = (&*names::folder(name), change.apply(Settings::NONE));
        if partitions.topics().with_dead_letters(name).is_some() {
            check_settings(cx, name, &told)?;
            let reply = Reply::Altered { topic: folder.into() };
            return self.change_dead_letters(cx, partitions, op, name, (*change, None), reply).map(Some);
        }
        let first = partitions.first_of(name)?;
        check_settings(cx, name, &told)?;
        if let Some(cause) = self.busy_with(folder) {
            return Ok(Some(HandlerOutcome::wait([cause])));
        }
        let topic = TopicDescription { settings: change.apply(first.toml().settings), ..first.description() };
        let count_before = first.count();
        if topic.count() < count_before {
            let message = format!(
                "topic {name} has {count_before} partitions, and their number can only grow; nothing was changed"
            );
            return Err(RequestError::new(Code::BadRequest, message));
        }
        if told.get(Setting::Partitions).is_none() || partitions.of_topic(name).count() == topic.count() as usize {
            return Ok(None);
        }
        let alter = GrowingAlter { operation: op.id, change: *change, first: first.id(), count_before };
        if let Some(obstacle) = self.begin_growth(cx, partitions, topic, op.caller.address(), Some(alter))? {
            return Ok(Some(HandlerOutcome::wait([obstacle])));
        }
        partitions.set_growing(name, true);
        Ok(Some(HandlerOutcome::BLOCKING))
    }

    /// What to wait for, if a change that is under way concerns this folder.
    fn busy_with(&self, folder: &str) -> Option<WakeCondition> {
        self.reserved.get(folder).or(self.creating.get(folder)).cloned().map(WakeCondition::Topic)
    }

    /// Starts to create a log, unless one of this name is being created or deleted. `maker` is the address of the client
    /// that wants it, or empty. Returns the wait for that.
    pub(super) fn begin_creation(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        name: &str,
        config: impl Into<TopicConfig>,
        maker: &str,
    ) -> HandlerResult {
        self.begin_log(cx, partitions, name, config.into(), maker, false)
    }

    fn begin_log(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        name: &str,
        TopicConfig { settings, kafka }: TopicConfig,
        maker: &str,
        is_for_redis: bool,
    ) -> HandlerResult {
        let (full_name, name) = (name, &*names::folder(name));
        if partitions.quarantined().contains_key(name) {
            return Err(partitions.missing(name));
        }
        if let Some(cause) = self.busy_with(name) {
            return Ok(HandlerOutcome::wait([cause]));
        }
        // Kafka's groups must be able to make their first commit at these limits too, because consuming makes room
        // (P11).
        let is_limited = !layout::has_brokers_state(name);
        if !is_limited {
            self.admit_logs(cx, partitions, 1)?;
        } else if !self.make_room(cx, partitions, 1, maker)? {
            return Ok(HandlerOutcome::wait([WakeCondition::Capacity]));
        }
        let begins =
            partitions.storage().deleted_streams.borrow().first_offset(name, is_for_redis, cx.io.now().wall_ms);
        let toml = TopicToml { settings, kafka_configs: kafka, begins, ..new_toml(cx, partitions, full_name) };
        self.create_log(cx, partitions, name, toml, maker);
        Ok(HandlerOutcome::wait([WakeCondition::Topic(name.into())]))
    }

    fn create_log(&mut self, cx: &mut Context, partitions: &Partitions, name: &str, toml: TopicToml, maker: &str) {
        self.creating.insert(name.into());
        self.makers.insert(name.into(), maker.into());
        let (parts, name) =
            (LogParts::of_topic(cx.io.clone(), &cx.config, partitions.storage(), name, &toml), name.into());
        let releases = partitions.storage().disk.releases();
        self.tasks.spawn(cx, None, |io| async move {
            let result = create::create(io, parts, toml.render()).await.map(|log| Box::new((log, toml)));
            CatalogueResult::Creation { name, releases, result }
        });
    }

    /// Fails if there may not be so many `new` logs. `false`: only when the oldest messages are removed, which has
    /// begun.
    fn make_room(
        &self,
        cx: &mut Context,
        partitions: &Partitions,
        new: usize,
        maker: &str,
    ) -> Result<bool, RequestError> {
        self.check_quotas(cx, partitions.len() + self.creating.len(), new, maker)?;
        self.admit_logs(cx, partitions, new)?;
        capacity::make_room_for_topic(cx, partitions, self.creating.len() + new - 1)
    }

    /// Fails if there is no memory to begin so many `new` logs. Outside the reserve, each is checked again in its turn.
    fn admit_logs(&self, cx: &Context, partitions: &Partitions, new: usize) -> Result<MemorySource, RequestError> {
        let (bytes, added_bytes) =
            (partitions.len() as u64 * NEW_LOG_BYTES, (self.creating.len() + new) as u64 * NEW_LOG_BYTES);
        let admitted = cx.memory.admit(StateGrowth { object: format_args!("topics"), bytes, added_bytes });
        admitted.or_else(|_| cx.memory.check(MemoryCategory::State).map(|()| MemorySource::Share))
    }

    /// Fails if there may be no `new` topics beside these, or none of clients at this address.
    /// Otherwise one client could use up `--max-topics`.
    fn check_quotas(&self, cx: &Context, topics: usize, new: usize, maker: &str) -> Result<(), RequestError> {
        let max = cx.config.topics_max as usize;
        if topics + new > max {
            let message = if topics >= max {
                format!("there are {max} topics already, the most that --max-topics allows; delete some, or raise it")
            } else {
                format!(
                    "{new} more partitions exceed the {max} topics that --max-topics allows; delete some, or raise it"
                )
            };
            return Err(cx.over_quota(Limit::Topics, message));
        }
        let max = cx.config.topics_per_client_max as usize;
        if maker.is_empty() || topics + new <= max {
            return Ok(());
        }
        // Without this, clients that are refused again and again would stop all others for seconds (P13).
        cx.io.spend(topics as u64 * meter::TOPIC);
        if self.makers.values().filter(|other| *other == maker).count() + new <= max {
            return Ok(());
        }
        let have = if new == 1 { "have created" } else { "would with these partitions have more than" };
        let message = format!(
            "clients at {maker} {have} {max} topics, the most that --max-topics-per-client allows; delete some, or \
             raise it"
        );
        Err(cx.over_quota(Limit::Topics, message))
    }

    // ---- the age of messages ----

    /// Sets the timer that checks the age of messages and segments. The topic with the shortest time limit decides: there
    /// are eight checks within its limit. There is at least one check a minute, so that a change of the wall clock is
    /// noticed.
    pub(super) fn set_age_timer<'a>(&mut self, cx: &mut Context, partitions: impl Iterator<Item = &'a Partition>) {
        const MIN_MS: u64 = 10;
        const MAX_MS: u64 = 60_000;
        let limit_ms = partitions.filter_map(|partition| partition.log().age_interval_ms()).min();
        if let Some(limit_ms) = limit_ms.filter(|_| cx.is_serving()) {
            cx.timers.advance(&mut self.age_timer, cx.now().after_ms((limit_ms / 8).clamp(MIN_MS, MAX_MS)), Timer::Age);
        }
    }

    pub(super) fn age_timer(&mut self, cx: &mut Context, partitions: &Partitions) {
        self.age_timer = None;
        for log in partitions.iter().map(Partition::log) {
            if cx.is_serving() && log.age_interval_ms().is_some() {
                log.age(cx.io.now());
                cx.pump_soon(log.key());
            }
        }
        self.set_age_timer(cx, partitions.iter());
    }
}

/// The settings of a client's new topic, with its number of partitions. Fails if the name is not for clients.
fn settings_of_new(
    cx: &Context,
    partitions: &Partitions,
    name: &str,
    mut settings: Settings,
) -> Result<Settings, RequestError> {
    if name == layout::KAFKA_COMMITS {
        return Err(only_for_commits());
    }
    // Its messages must not begin anew by mistake, and nobody would read those after the last partition.
    if partitions.topics().addressed(name).is_some() {
        return Err(partitions.missing(name));
    }
    let usual = cx.config.topic_defaults.partitions();
    let is_plain = !layout::is_of_dead_letters(name) && names::split_partition(name).is_none();
    if settings.get(Setting::Partitions).is_none() && usual > 1 && is_plain {
        settings.set(Setting::Partitions, Some(usual.into()));
    }
    Ok(settings)
}

/// The file of a new log with this escaped name, without settings.
fn new_toml(cx: &Context, partitions: &Partitions, name: &str) -> TopicToml {
    // Dead letters that are older than a topic are not its own. That must hold if the clock was set back, too.
    let created_ms = cx.io.now().wall_ms.max(newest_letter_ms(partitions, name).unwrap_or(i64::MIN));
    TopicToml::new(new_log_id(&cx.io, &cx.config, &names::folder(name)), created_ms, Settings::NONE).named(name)
}

/// The time of the newest dead letter that an earlier topic or partition of this name has left.
fn newest_letter_ms(partitions: &Partitions, name: &str) -> Option<i64> {
    let newest_of = |origin: &str| partitions.named(&layout::dead_letters(origin))?.log().newest_ms();
    newest_of(name).max(newest_of(&names::partition(name, 0)))
}
