//! The steps of a start: recovers a data directory, or creates a new one, and returns the logs that the broker can
//! serve.
//!
//! All topics are read and judged before anything is changed (crash story: *a refusal that changed something*).

use super::staged_heal;
use crate::config::Config;
use crate::effect::{FieldValue, Halt, HaltKind, Report};
use crate::format::deleted_streams::DeletedStreams;
use crate::format::features::FrameFeatures;
use crate::format::frame::log_number;
use crate::format::journal::letters_producer;
use crate::format::queue_state::QueueState;
use crate::format::topic_file::{self, TopicToml};
use crate::format::{layout, names};
use crate::io::reading::read_whole;
use crate::io::{EffectOwner, Io, IoResult, StorageError};
use crate::log::create::{self, new_log_id};
use crate::log::{LogHandle, LogParts, LogStorage, abort_space, files, history};
use crate::ordered::{OrderedMap, sort_by_key};
use crate::recovery::data_format::{FormatError, adopt_features, check_format, write_format};
use crate::recovery::free_space::RecoverySpace;
use crate::recovery::inspect::{Conclusion, Damage, DirectoryInspection, LogInspection};
use crate::recovery::partitions;
use crate::recovery::restore::{self, remove_leftover};
use crate::recovery::vanished::KnownTopics;
use crate::settings::Settings;
use crate::topic::TopicDescription;
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// What the broker serves after a start.
pub(crate) struct RecoveredDirectory {
    /// In the order in which the broker must add them.
    pub(crate) logs: Vec<StartedLog>,
    /// The topics with several partitions.
    pub(crate) topics: Vec<TopicDescription>,
    /// The topics that are not served, because they are damaged. Nothing in them was changed.
    pub(crate) quarantined: Vec<QuarantinedTopic>,
    /// The records of the commit log for these topics. They are kept for the start after their repair.
    pub(crate) kept: Vec<Vec<u8>>,
    /// Whether there was room for the ballast and the reserve.
    pub(crate) ballast: bool,
    /// The size that the reserve should have.
    pub(crate) reserve_bytes: u64,
    /// The format of the directory says that it keeps a history.
    pub(crate) has_history: bool,
    /// A repair or a heal has kept files in it.
    pub(crate) has_damaged: bool,
    /// How many logs had a torn tail.
    pub(crate) torn_tails: u64,
    /// The directory had no topic, not even the default one.
    pub(crate) is_new: bool,
    /// The addresses of the copies that the directory has had, and that this start was not given.
    pub(crate) omitted_copies: Vec<String>,
    /// If a store is among them: the link addresses of the other machine of its pair.
    pub(crate) former_partner: Vec<String>,
}

/// A topic that is not served (`--serve-healthy`).
#[derive(Clone, Debug)]
pub(crate) struct QuarantinedTopic {
    pub(crate) topic: String,
    /// `None`: its `topic.toml` can't be read.
    pub(crate) log_number: Option<u64>,
    pub(crate) damage: Damage,
}

/// A log after a start.
pub(crate) struct StartedLog {
    pub(crate) log: LogHandle,
    pub(crate) topic: String,
    pub(crate) role: LogRole,
    /// The ordered groups for whose offsets the disk had no room.
    pub(crate) placeholders: Vec<String>,
}

/// What a log is used for.
pub(crate) enum LogRole {
    /// It holds the messages of a topic.
    Topic {
        toml: Box<TopicToml>,
        /// The ordered groups and their committed offsets.
        groups: Vec<(String, u64)>,
    },
    /// It is the journal of a work queue.
    Journal { group: String, toml: Box<TopicToml>, state: Box<QueueState> },
}

/// Recovers the data directory, or creates what a first start needs. `inspecting` reads and judges the topics.
pub(crate) async fn start(
    io: Io,
    config: Rc<Config>,
    storage: Rc<LogStorage>,
    inspecting: impl Future<Output = IoResult<DirectoryInspection>>,
) -> Result<RecoveredDirectory, Halt> {
    let directory = |request_error: FormatError| Halt { kind: HaltKind::Directory, reason: request_error.0 };
    let found = check_format(&io).await.map_err(directory)?;
    let has_history = found.is_some_and(|found| found.has_history);
    if found.is_none() {
        first_start(&io).await.map_err(|error| halt(error, "the first start"))?;
    }
    if found.is_some_and(|found| found.has_staged_heal) {
        staged_heal::finish(&io).await.map_err(|error| halt(error, "healing"))?;
    }
    if let Some(found) = found {
        adopt_features(&io, found.features).await.map_err(|error| halt(error, "healing"))?;
    }
    let findings = inspecting.await;
    let mut findings = findings.map_err(|error| halt(StorageError::Halt(error), "recovery"))?;
    if let Some(found) = found.filter(|_| findings.commit_log().is_none())
        && found.had_commit_log(&io).await
    {
        findings.miss_commit_log();
    }
    let known = KnownTopics::judge(&io, &mut findings, storage.records_topics.get()).await;
    let known = known.map_err(|error| halt(StorageError::Halt(error), "recovery"))?;
    // Without the commit log nobody knows which topics are healthy.
    let damaged_commit_log = findings.commit_log().filter(|log| log.conclusion == Conclusion::Corrupt);
    let serve_healthy = config.serve_healthy && damaged_commit_log.is_none();
    report(&io, &findings, serve_healthy);
    if let Some(kind) = findings.reason_not_to_start().filter(|_| !serve_healthy) {
        let damaged = damaged_commit_log.or(findings.corrupt().next()).expect("a refusal has a damaged topic");
        let reason = format!("topic {}: {}", damaged.full_name(), damaged.reason());
        return Err(Halt { kind, reason });
    }
    let quarantined = quarantine(&io, &mut findings);
    // What is left otherwise belongs to deleted logs.
    let kept = if quarantined.is_empty() { Vec::new() } else { core::mem::take(&mut findings.redo).records() };
    let has_commit_log = findings.commit_log().is_some();
    let names_commit_log = has_commit_log && found.is_some_and(|found| found.names_commit_log);
    let format = RequiredFormat {
        text: topic_file::render_format(has_history, names_commit_log),
        // Enabling a feature changes no log. So its force may have failed although all logs are marked as clean.
        is_outdated: !io.features().is_empty() || has_commit_log != names_commit_log,
        with_commit_log: (has_commit_log && !names_commit_log).then(|| topic_file::render_format(has_history, true)),
    };
    let logs = findings.topics.iter().flat_map(LogInspection::with_queues);
    let torn_tails = logs.filter(|log| log.conclusion == Conclusion::TruncatedTail).count() as u64;
    // Nothing was changed before this line.
    if found.is_some_and(|found| found.has_snapshot) {
        // The steps below may need its space.
        remove_leftover(&io, layout::SNAPSHOT).await.map_err(|error| halt(error, "recovery"))?;
    }
    known.remove_leaving(&io).await.map_err(|error| halt(error, "recovery"))?;
    let topics = core::mem::take(&mut findings.descriptions);
    let room = RecoverySpace::new(&io, &config, &findings);
    let mut logs =
        restore_all(&io, &config, &storage, &room, findings, format).await.map_err(|error| halt(error, "recovery"))?;
    if storage.records_topics.get() {
        let is_recorded = |it: &&StartedLog| match &it.role {
            LogRole::Topic { toml, .. } => toml.index() == 0 && layout::is_of_topic(it.log.dir()),
            _ => layout::is_queue(it.log.dir()),
        };
        let dirs = logs.iter().filter(is_recorded).map(|it| String::from(it.log.dir())).collect();
        known.add_missing(&io, dirs).await.map_err(|error| halt(error, "recovery"))?;
    }
    skip_used_sequences(&mut logs);
    let is_new = logs.is_empty() && quarantined.is_empty();
    let is_default = |topic: &str| topic == layout::DEFAULT_TOPIC;
    if !logs.iter().any(|log| is_default(&log.topic)) && !quarantined.iter().any(|other| is_default(&other.topic)) {
        let made = room.retry(&io, async || default_topic(&io, &config, &storage).await).await;
        logs.push(made.map_err(|error| halt(error, "making topic default"))?);
    }
    let (reserve_bytes, ballast) = room.end(&io).await.map_err(|error| halt(error, "making the ballast"))?;
    let has_damaged = found.is_some_and(|found| found.has_damaged);
    Ok(RecoveredDirectory {
        logs,
        topics,
        quarantined,
        kept,
        ballast,
        reserve_bytes,
        has_history,
        has_damaged,
        torn_tails,
        is_new,
        omitted_copies: Vec::new(),
        former_partner: Vec::new(),
    })
}

/// Lets each work queue go on after the sequences that its dead letters and their retries have (P6).
///
/// Crash story: a repair, or the loss of a disk, set a journal back, but not its dead letters. The next letter got the
/// id of an earlier one. It was taken for a duplicate, so its job was confirmed without being stored.
fn skip_used_sequences(logs: &mut [StartedLog]) {
    let (mut topics, mut next_sequences) = (Vec::new(), OrderedMap::new());
    for StartedLog { log, role, .. } in logs {
        match role {
            LogRole::Topic { .. } => topics.push(log.clone()),
            LogRole::Journal { toml, state, .. } => {
                next_sequences.insert(letters_producer(&toml.log_id), &mut state.replayed.sequence);
            }
        }
    }
    for topic in topics {
        for (producer, used) in topic.highest_sequences() {
            if let Some(next) = next_sequences.get_mut(&producer) {
                **next = used.saturating_add(1).max(**next);
            }
        }
    }
}

/// Takes the damaged topics out. A topic whose work queue is damaged goes as a whole: only the journal knows which of its
/// messages are confirmed.
fn quarantine(io: &Io, findings: &mut DirectoryInspection) -> Vec<QuarantinedTopic> {
    let is_intact = |topic: &LogInspection| topic.with_queues().all(|log| log.conclusion != Conclusion::Corrupt);
    let (intact, damaged): (Vec<_>, Vec<_>) = core::mem::take(&mut findings.topics).into_iter().partition(is_intact);
    findings.topics = intact;
    let take_out = |mut topic: LogInspection| {
        topic.give_back(&mut findings.redo);
        let damage =
            topic.with_queues().filter(|log| log.conclusion == Conclusion::Corrupt).find_map(|log| log.damage.clone());
        let damage = damage.expect("what is corrupt has damage");
        let name = topic.name.clone();
        let log_number = topic.has_toml.then(|| log_number(&topic.toml.log_id));
        topic.close(io);
        QuarantinedTopic { topic: name, log_number, damage }
    };
    damaged.into_iter().map(take_out).collect()
}

/// No stored message depends on this file, so its damage does not refuse the start.
async fn read_deleted_streams(io: &Io) -> DeletedStreams {
    let file = read_whole(io, layout::STREAMS).await.unwrap_or_default();
    file.and_then(|file| DeletedStreams::parse(&file)).unwrap_or_else(|| {
        let warning = format!(
            "{} can't be read, so streams that DEL has deleted begin anew at 0-1; let their readers begin at 0",
            layout::STREAMS
        );
        io.report(Report { name: "WARN", fields: [("message", FieldValue::Text(warning))].into() });
        DeletedStreams::default()
    })
}

/// What `plimsoll.toml` has to say.
struct RequiredFormat {
    text: String,
    /// It may say something else on the device.
    is_outdated: bool,
    /// The text that follows if the creation of the commit log was interrupted before the file named it.
    with_commit_log: Option<String>,
}

/// Makes every log ready to be served: cuts torn tails, and forces what a crash may have left only in the page cache.
async fn restore_all(
    io: &Io,
    config: &Rc<Config>,
    storage: &Rc<LogStorage>,
    room: &RecoverySpace,
    findings: DirectoryInspection,
    format: RequiredFormat,
) -> Result<Vec<StartedLog>, StorageError> {
    if findings.has_deleted_streams {
        storage.deleted_streams.replace(read_deleted_streams(io).await);
    }
    let outcome_bytes = space_for_outcomes(config, &findings);
    let all = findings.topics.into_iter().flat_map(|mut topic| {
        let queues = core::mem::take(&mut topic.queues);
        [topic].into_iter().chain(queues)
    });
    let (unfinished, found): (Vec<_>, Vec<_>) = all.partition(LogInspection::is_unfinished);
    if format.is_outdated || found.is_empty() || found.iter().any(|topic| !restore::is_clean(config, topic)) {
        room.begin(io).await?;
        // After an unclean stop its name may be only in the page cache (crash story: *the soft directory force*).
        room.retry(io, async || write_format(io, format.text.clone()).await).await?;
    }
    if let Some(text) = findings.unsaved_history {
        // Before any leftover goes, or a start after another crash would miss the deleted log (P8).
        match room.retry(io, async || history::write(io, text.clone()).await).await {
            Err(StorageError::Full(_)) => history::write_without_spare(io, text).await?,
            written => written?,
        }
    }
    // A topic comes before its queues, because it forces the directory that contains them.
    let mut topics: Vec<(Vec<LogInspection>, Vec<LogHandle>)> = Vec::new();
    for log in found {
        match topics.last_mut() {
            Some((topic, _)) if log.group.is_some() => topic.push(log),
            _ => topics.push((Vec::from([log]), Vec::new())),
        }
    }
    // The last records may be only in the page cache. If a topic got its part of one before that is forced, a power loss
    // could leave this part alone (crash story: *the part that came first*).
    sort_by_key(&mut topics, |(logs, _)| logs[0].name != layout::COMMIT_LOG);
    let first = topics.partition_point(|(logs, _)| logs[0].name == layout::COMMIT_LOG);
    for topics in <[_; 2]>::from(topics.split_at_mut(first)) {
        let restored = room.retry_each(io, topics, async |io, (logs, restored)| {
            for found in &mut logs[restored.len()..] {
                restored.push(restore::restore(io, config, storage, found, room.is_tight()).await?);
            }
            Ok(())
        });
        restored.await?;
    }
    let mut found: Vec<_> = topics.into_iter().flat_map(|(logs, restored)| logs.into_iter().zip(restored)).collect();
    files::force(io, layout::FORMAT.into()).await?;
    io.force_dir(layout::TOPICS).await.map_err(StorageError::Halt)?;
    io.force_dir(layout::DATA).await.map_err(StorageError::Halt)?;
    room.retry_each(io, &mut found, async |io, (found, log)| restore::settle(io, log, found).await).await?;
    if let Some(text) = format.with_commit_log {
        // Only now is its watermark durable. Without that a power loss would undo the creation, and the next start
        // would miss a log that the file names.
        room.retry(io, async || write_format(io, text.clone()).await).await?;
    }
    partitions::remove_abandoned(io, room, &findings.leftovers, findings.abandoned).await?;
    remove_leftovers(io, room, &findings.leftovers, unfinished).await?;
    if io.features().contains(FrameFeatures::KAFKA_TRANSACTIONS) {
        let reserved = room.retry_each(io, &mut found, async |io, (found, log)| {
            let is_coordinator = found.name == layout::KAFKA_COMMITS && found.group.is_none();
            abort_space::reserve_at_start(io, log, if is_coordinator { outcome_bytes } else { 0 }).await
        });
        reserved.await?;
    }
    let started = |(found, log): (LogInspection, LogHandle)| {
        let role = match found.group {
            Some(group) => {
                let name = found.toml.name.clone().filter(|name| names::folder(name) == group);
                LogRole::Journal {
                    group: name.unwrap_or(group),
                    toml: Box::new(found.toml),
                    state: Box::new(found.state),
                }
            }
            None => LogRole::Topic { toml: Box::new(found.toml), groups: found.groups },
        };
        StartedLog { log, topic: found.name, role, placeholders: found.placeholders }
    };
    Ok(found.into_iter().map(started).collect())
}

/// The coordinator learns only later which transactions are open. So its log gets back all the space that it had
/// reserved.
fn space_for_outcomes(config: &Config, findings: &DirectoryInspection) -> u64 {
    let found = findings.topics.iter().find(|topic| topic.name == layout::KAFKA_COMMITS);
    let Some(found) = found.filter(|_| config.space_ahead > 0) else { return 0 };
    found.segments.last().map_or(0, |last| last.length.saturating_sub(last.end + found.bytes_in_commit_log()))
}

/// Removes what was never finished: `leftovers` with a temporary name, and `unfinished` logs.
async fn remove_leftovers(
    io: &Io,
    room: &RecoverySpace,
    leftovers: &[String],
    unfinished: Vec<LogInspection>,
) -> Result<(), StorageError> {
    if leftovers.is_empty() && unfinished.is_empty() {
        return Ok(());
    }
    for path in leftovers {
        // It may be a topic that was deleted because the disk is full (P11).
        room.retry(io, async || create::forget_name(io, path).await).await?;
        remove_leftover(io, path).await?;
    }
    for topic in unfinished {
        let nameless = create::unname(io, &topic.dir()).await?;
        topic.close(io);
        remove_leftover(io, &nameless).await?;
    }
    io.force_dir(layout::TOPICS).await.map_err(StorageError::Halt)
}

async fn default_topic(io: &Io, config: &Rc<Config>, storage: &Rc<LogStorage>) -> Result<StartedLog, StorageError> {
    let name = String::from(layout::DEFAULT_TOPIC);
    let toml = TopicToml::new(new_log_id(io, config, &name), io.now().wall_ms, Settings::NONE);
    let parts = LogParts::of_topic(io.owned_by(EffectOwner::Nobody), config, storage, &name, &toml);
    let log = create::create(io.clone(), parts, toml.render()).await?;
    let role = LogRole::Topic { toml: Box::new(toml), groups: Vec::new() };
    Ok(StartedLog { log, topic: name, role, placeholders: Vec::new() })
}

/// Creates the first files. Each step is forced before the next one. So if there is a format, there is a topics
/// directory, and if there is a topic, there is a format.
async fn first_start(io: &Io) -> Result<(), StorageError> {
    // If the directory exists, it is empty, otherwise the start would have been refused. A force of its name may have
    // failed before, and then no later force can make the name durable (crash story: the soft directory force). So
    // create it again.
    files::remove_tree(io, layout::TOPICS).await.map_err(StorageError::Halt)?;
    io.make_dir(layout::TOPICS).await.map_err(StorageError::full_or_halt)?;
    io.force_dir(layout::DATA).await.map_err(StorageError::Halt)?;
    // Do this before there is a format: if there is one, the next start does not come here.
    io.force_dir(layout::DATA_PARENT).await.map_err(StorageError::Halt)?;
    write_format(io, topic_file::render_data_format()).await
}

fn report(io: &Io, findings: &DirectoryInspection, serve_healthy: bool) {
    let text = |value: &str| FieldValue::Text(value.into());
    for topic in findings.topics.iter().flat_map(LogInspection::with_queues) {
        io.report(topic.report());
        for path in &topic.unknown {
            io.report(Report { name: "UNKNOWN_FILE", fields: Vec::from([("path", text(path))]) });
        }
    }
    for path in &findings.unknown {
        io.report(Report { name: "UNKNOWN_FILE", fields: Vec::from([("path", text(path))]) });
    }
    partitions::report(io, findings);
    for topic in findings.corrupt() {
        let name = if serve_healthy { "QUARANTINED" } else { "REFUSE_START" };
        let fields = Vec::from([("topic", text(&topic.full_name())), ("reason", text(topic.reason()))]);
        io.report(Report { name, fields });
    }
}

pub(crate) fn halt(error: StorageError, during: &str) -> Halt {
    let reason = match error {
        StorageError::Full(error) => format!("no room during {during}: {error}; make room and start again"),
        StorageError::Halt(error) => format!("I/O failure during {during}: {error}"),
    };
    Halt { kind: HaltKind::IoFailure, reason }
}
