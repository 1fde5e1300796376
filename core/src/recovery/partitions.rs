//! Puts the partitions that recovery has found together to topics, and finishes or undoes what a crash has interrupted.
//! `topic/assembly.rs` has the decision table.

use crate::effect::{FieldValue, Report};
use crate::format::frame::LogId;
use crate::format::history::Removal;
use crate::format::topic_file::TopicToml;
use crate::format::watermark::SEQUENCE_UNFINISHED;
use crate::format::{layout, names};
use crate::io::reading::{list_or_nothing, list_with_retry};
use crate::io::{Io, IoResult, StorageError};
use crate::log::{create, files, history};
use crate::ordered::OrderedSet;
use crate::recovery::free_space::RecoverySpace;
use crate::recovery::inspect::{Conclusion, DirectoryInspection, LogInspection, MISSING_LOG};
use crate::recovery::tomls::{read_toml, read_tomls};
use crate::recovery::tool::Tool;
use crate::recovery::{metadata_files, vanished};
use crate::settings::Settings;
use crate::topic::TopicDescription;
use crate::topic::assembly::{self, Assembly, Folder, Folders, FoundTopic};
use alloc::string::String;
use alloc::vec::Vec;

/// The reason for a folder that has the name of one partition, and was made as something else.
pub(crate) const FOREIGN_PARTITION: &str = "foreign-partition";

/// Notes missing partitions as damage, takes the abandoned ones out, and says which `topic.toml` the start has to write
/// again. Changes no file.
pub(crate) async fn judge(io: &Io, findings: &mut DirectoryInspection) {
    let mut folders = Folders::new();
    for log in findings.topics.iter().filter(|log| !log.is_unfinished()) {
        let is_used = log.end > 0 || log.line > 0 || log.pending.end > 0;
        let is_damaged = log.conclusion == Conclusion::Corrupt;
        folders.insert(&log.name, Folder { toml: log.has_toml.then_some(&log.toml), is_used, is_damaged });
    }
    let Assembly { topics, abandoned, strays } = assemble(io, &folders).await;
    findings.abandoned = findings.topics.extract_if(.., |log| abandoned.contains(&log.name)).collect();
    for stray in &strays {
        update(findings, stray, |own| TopicToml { partition: None, settings: Settings::keeping_all(), ..own });
    }
    for FoundTopic { description, is_legacy, missing, foreign, keeps_legacy_file } in &topics {
        for index in 0..description.count() {
            let folder = description.folder(index);
            if foreign.contains(&index) {
                findings.condemn(&layout::log_toml(&layout::topic(&folder)), FOREIGN_PARTITION, 0);
            } else if missing.contains(&index) && *is_legacy {
                findings.missing_partitions.push(folder);
            } else if missing.contains(&index) {
                findings.condemn(&layout::topic(&folder), MISSING_LOG, 0);
            } else if (index > 0 || !keeps_legacy_file) && !must_stay_pending(findings, description, index) {
                // This is the migration too. Any mix of old and new files gives the same topic, so a crash is harmless.
                update(findings, &folder, |own| description.toml(index, own));
            }
        }
        finish_dead_letter_change(findings, description);
    }
    findings.stray_partitions = strays.into_iter().collect();
    findings.descriptions = topics.into_iter().map(|topic| topic.description).collect();
}

/// Whether a partition must not yet store the number that commits it, because a power loss during this start can
/// still undo the creation of partition 0 (crash story: *the creation that was undone*). It belongs to its topic all
/// the same, and the next start writes the number.
fn must_stay_pending(findings: &DirectoryInspection, topic: &TopicDescription, index: u32) -> bool {
    let find = |index| findings.topic(&topic.folder(index));
    let (Some(first), Some(partition)) = (find(0), find(index)) else { return false };
    let is_pending = partition.toml.partition.is_some() && partition.toml.settings.partitions() <= index;
    is_pending && first.slots.anchored.is_some_and(|slot| slot.sequence == SEQUENCE_UNFINISHED)
}

/// Gives all dead-letter logs of a topic the settings that an interrupted ALTER has committed.
fn finish_dead_letter_change(findings: &mut DirectoryInspection, topic: &TopicDescription) {
    let Some(committing) = findings.topic(&names::folder(&layout::dead_letters(&topic.name))) else { return };
    let change = committing.toml.pending_change();
    if change.is_empty() || committing.is_unfinished() {
        return;
    }
    for log in topic.dead_letter_logs() {
        update(findings, &names::folder(&log), |mut own| {
            own.change_settings(&change);
            own
        });
    }
}

fn update(findings: &mut DirectoryInspection, folder: &str, change: impl FnOnce(TopicToml) -> TopicToml) {
    if let Some(log) = findings.topic_mut(folder).filter(|log| log.has_toml) {
        let requested = change(log.toml.clone());
        log.is_toml_outdated = requested != log.toml;
        log.toml = requested;
    }
}

/// Looks for evidence of deletions, and decides.
pub(crate) async fn assemble(io: &Io, folders: &Folders<'_>) -> Assembly {
    let mut deleted = OrderedSet::new();
    for (first, id) in assembly::without_first(folders) {
        if was_deleted(io, &first, id).await {
            deleted.insert(id);
        }
    }
    assembly::assemble(folders, &deleted)
}

/// Whether the partition 0 that is not in this folder was deleted. What can't be read is no evidence.
pub(crate) async fn was_deleted(io: &Io, folder: &str, topic_id: LogId) -> bool {
    if deleted_log(io, &layout::tmp(&layout::topic(folder))).await.is_some_and(|toml| toml.topic_id() == topic_id) {
        return true;
    }
    // A copy that was made during the deletion has no leftover.
    let history = history::read(io).await.unwrap_or_default();
    if history.is_some_and(|history| history.is_removed(&Removal::of_log(topic_id))) {
        return true;
    }
    let entries = list_with_retry(io, layout::TOPICS).await.unwrap_or_default();
    entries.iter().any(|entry| layout::is_deletion_note(&entry.name, &topic_id))
}

/// The settings in a leftover, if a deletion has left it. A creation uses the same name, but does not finish the
/// watermark there.
async fn deleted_log(io: &Io, leftover: &str) -> Option<TopicToml> {
    let toml = read_toml(io, leftover).await?;
    metadata_files::is_finished(io, leftover, &toml.log_id).await.then_some(toml)
}

/// The folders that `--topic` stands for: those of all partitions of a topic, or that of one.
pub(crate) async fn folders_of(io: &Io, given: &str) -> IoResult<OrderedSet<String>> {
    let tomls = read_tomls(io, |_| true).await?;
    let folders = tomls.iter().map(|(name, toml)| (&name[..], Folder::unread(toml.as_ref()))).collect();
    for FoundTopic { description, .. } in assemble(io, &folders).await.topics {
        if description.folder(0) == given {
            return Ok((0..description.count()).map(|index| description.folder(index)).collect());
        }
        if names::folder(&names::partition(&description.name, 0)) == given {
            return Ok(OrderedSet::from([description.folder(0)]));
        }
        if (1..description.count()).any(|index| description.folder(index) == given) {
            return Ok(OrderedSet::from([given.into()]));
        }
    }
    Ok(tomls.into_keys().filter(|name| name == given).collect())
}

/// A tool that finds the folders in which a topic lacks its partition, also if it lacks all. It reads no segment, and
/// changes nothing.
pub fn missing_partitions() -> Tool<Vec<String>> {
    Tool::running(|io| async move {
        let mut tomls = read_tomls(&io, |_| true).await.map_err(|error| error.detail)?;
        tomls.retain(|_, toml| toml.is_some());
        let folders = tomls.iter().map(|(name, toml)| (&name[..], Folder::unread(toml.as_ref()))).collect();
        let mut lacking = Vec::new();
        for FoundTopic { description, missing, foreign, .. } in assemble(&io, &folders).await.topics {
            lacking.extend(missing.into_iter().chain(foreign).map(|index| description.folder(index)));
        }
        let gone = vanished::folders(async |dir| list_or_nothing(&io, dir).await).await;
        for folder in gone.map_err(|error| error.detail)? {
            if !lacking.contains(&folder) {
                lacking.push(folder);
            }
        }
        Ok(lacking)
    })
}

pub(super) fn report(io: &Io, findings: &DirectoryInspection) {
    let report = |name, folder: &String| {
        io.report(Report { name, fields: Vec::from([("topic", FieldValue::Text(folder.clone()))]) });
    };
    findings.stray_partitions.iter().for_each(|folder| report("STRAY_PARTITION", folder));
    findings.missing_partitions.iter().for_each(|folder| report("MISSING_PARTITION", folder));
}

/// Removes the abandoned partitions. This comes before the `leftovers` go, because one of them is the evidence.
pub(super) async fn remove_abandoned(
    io: &Io,
    room: &RecoverySpace,
    leftovers: &[String],
    abandoned: Vec<LogInspection>,
) -> Result<(), StorageError> {
    let notes = record_deletions(io, room, leftovers, &abandoned).await?;
    // Crash story: *the name that came back*. A partition must not come back when the others, or the evidence, are
    // gone.
    if !abandoned.is_empty() || leftovers.iter().any(|path| layout::may_be_of_partition(path)) {
        for path in leftovers {
            room.retry(io, async || create::forget_name(io, path).await).await?;
        }
    }
    if abandoned.is_empty() {
        return Ok(());
    }
    let mut history = history::read(io).await.map_err(history::unreadable)?;
    let mut emptied = Vec::new();
    for partition in abandoned {
        if let Some(history) = &mut history {
            partition.with_queues().for_each(|log| history.add_removal(Removal::of_log(log.toml.log_id)));
        }
        let nameless = create::unname(io, &partition.dir()).await?;
        let fields = Vec::from([("topic", FieldValue::Text(partition.name.clone()))]);
        io.report(Report { name: "PARTITION_REMOVED", fields });
        partition.close(io);
        create::free_space(io, &nameless).await?;
        emptied.push(nameless);
    }
    for note in notes {
        io.remove(&note).await.map_err(StorageError::Halt)?;
    }
    // Until the history has the removals, only these names tell a start that the logs were not lost (P8).
    if let Some(history) = history
        && let Err(error) = history::write(io, history.render()).await
    {
        return error.unless_full();
    }
    for nameless in emptied {
        files::remove_tree(io, &nameless).await.map_err(StorageError::Halt)?;
    }
    io.force_dir(layout::TOPICS).await.map_err(StorageError::Halt)
}

/// Durably notes each deleted topic that has abandoned partitions, and returns the paths of the notes.
///
/// Crash story: the force after the rename of partition 0 failed. The next start began to take that name away once
/// more, and the power failed. The rename was lost, and an empty directory had the name. Nothing showed the deletion,
/// so the other partitions made the next start refuse the topic (P8).
async fn record_deletions(
    io: &Io,
    room: &RecoverySpace,
    leftovers: &[String],
    abandoned: &[LogInspection],
) -> Result<Vec<String>, StorageError> {
    let topic_ids = OrderedSet::from_iter(abandoned.iter().map(|partition| partition.toml.topic_id()));
    let mut notes = Vec::new();
    for leftover in leftovers.iter().filter(|path| !topic_ids.is_empty() && layout::left_behind(path).is_some()) {
        let Some(toml) = deleted_log(io, leftover).await else { continue };
        if toml.index() == 0 && topic_ids.contains(&toml.topic_id()) {
            // The note of an earlier start may have met a failed force, so each start makes its own.
            let mut paths = (0..).map(|number| layout::deletion_note(&toml.topic_id(), number));
            let note = paths.find(|path| !leftovers.contains(path)).expect("there are only so many leftovers");
            io.close(room.retry(io, async || io.create(note.clone()).await.map_err(StorageError::full_or_halt)).await?);
            notes.push(note);
        }
    }
    if !notes.is_empty() {
        io.force_dir(layout::TOPICS).await.map_err(StorageError::Halt)?;
    }
    Ok(notes)
}
