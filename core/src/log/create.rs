//! Creates the log of a topic or of a work queue: completely, or not at all.
//!
//! Everything is created and forced inside `<name>.tmp/`, which is then renamed to `<name>`. So a topic that has its
//! name is complete. Two crash stories could still happen after the rename:
//!
//! - *The topic that was a tmp*: the topic is used before the force of the parent directory, and a power loss undoes
//!   the rename. So the parent directory is forced first.
//! - *The topic without a name*: the force of the parent directory fails. After a restart the topic is there, but
//!   forcing the parent directory again does nothing. A message becomes durable, and a power loss takes the name away.
//!   So a topic is finished only when the parent directory was forced, and then both slots of the watermark file were
//!   written a second time and forced. No client was told of an unfinished topic, so the next start removes it.

use super::commit::GroupCommitState;
use super::files::{empty_dir, make, remove_tree};
use super::marks::Marks;
use super::retention::Retention;
use super::watermark_file::WatermarkFile;
use super::{Log, LogHandle, LogParts, known};
use crate::config::Config;
use crate::effect::{Effect, FileId, IoErrorKind};
use crate::format::frame::LogId;
use crate::format::layout;
use crate::format::topic_file::TopicToml;
use crate::format::watermark::{self, WatermarkSlot};
use crate::io::{Io, StorageError};
use alloc::string::String;
use bytes::Bytes;
use core::hash::Hasher;
use siphasher::sip::SipHasher24;

/// Creates the log in its directory. `toml` is the text of its `topic.toml` or `queue.toml`. On `Full` the files that
/// were created are removed, as far as possible. The next start removes the rest.
pub(crate) async fn create(io: Io, parts: LogParts, toml: String) -> Result<LogHandle, StorageError> {
    create_with(io, parts, toml, true).await
}

/// The same, and a partition gets the directory for work queues only if `has_queues`.
pub(crate) async fn create_with(
    io: Io,
    parts: LogParts,
    toml: String,
    has_queues: bool,
) -> Result<LogHandle, StorageError> {
    let (dir, first) = (parts.dir.clone(), parts.first_offset);
    let slot = WatermarkSlot {
        log_id: parts.id,
        sequence: watermark::SEQUENCE_UNFINISHED,
        start: first,
        durable: first,
        clean: false,
    };
    let tmp = layout::tmp(&dir);
    let has_leftover = !io.list(&tmp).await.is_err_and(|error| error.kind == IoErrorKind::NotFound);
    if has_leftover {
        // Crash story: a full disk had no room to record a deletion, and the topic was created again. That removed the
        // leftover which told of the deletion, so the next start missed the old work queues, and was refused (P8).
        if let Some(recorder) = parts.storage.recorder().filter(|recorder| !recorder.is_saved()) {
            recorder.save(&io).await?;
        }
        forget_name(&io, &tmp).await?;
        remove_tree(&io, &tmp).await.map_err(StorageError::Halt)?;
    }
    let is_first_partition =
        layout::is_of_topic(&dir) && TopicToml::parse(toml.as_bytes()).is_ok_and(|toml| toml.index() == 0);
    let is_recorded = parts.storage.records_topics.get() && (is_first_partition || layout::is_queue(&dir));
    if let Err(error) = fill(&io, &tmp, slot, toml, has_queues).await {
        if let StorageError::Full(_) = error {
            remove_tree(&io, &tmp).await.map_err(StorageError::Halt)?;
        }
        return Err(error);
    }
    io.rename(&tmp, &dir).await.map_err(StorageError::Halt)?;
    io.force_dir(layout::parent(&dir)).await.map_err(StorageError::Halt)?;
    match open_first(&io, &dir, slot).await {
        Ok((watermark, segment)) => {
            if is_recorded {
                known::add(&io, &[dir]).await?;
            }
            let mut log = Log::new(parts, WatermarkFile::new(watermark, watermark::SEQUENCE_UNFINISHED + 2, None));
            if first > 0 {
                // It is as a log whose messages were all purged.
                log.marks = Marks::recovered(first, first);
                log.retention = Retention::recovered(first, first);
                log.commit = GroupCommitState::recovered(first, 0);
            }
            log.push_segment(segment, first);
            Ok(LogHandle::new(log))
        }
        Err(error) => {
            // The next attempt needs the name.
            if let StorageError::Full(_) = error {
                unname(&io, &dir).await?;
                remove_tree(&io, &tmp).await.map_err(StorageError::Halt)?;
            }
            Err(error)
        }
    }
}

/// Takes the name of a log's directory away for good, by renaming it to `<name>.tmp`, which is returned. The caller
/// then removes that directory. If it were emptied under its own name, a power loss could leave half a topic, and the
/// next start would refuse it.
pub(crate) async fn unname(io: &Io, dir: &str) -> Result<String, StorageError> {
    let tmp = layout::tmp(dir);
    remove_tree(io, &tmp).await.map_err(StorageError::Halt)?;
    io.rename(dir, &tmp).await.map_err(StorageError::Halt)?;
    io.force_dir(layout::parent(dir)).await.map_err(StorageError::Halt)?;
    Ok(tmp)
}

/// Frees the space of a log that has lost its name, and whose deletion the history lacks.
///
/// Crash story: the directory was emptied, so the next start took it for an interrupted creation. A stale copy still
/// had the log, and the start was refused (P8). So the watermark stays: it shows which log was deleted.
pub(crate) async fn free_space(io: &Io, tmp: &str) -> Result<(), StorageError> {
    empty_dir(io, tmp, Some(&layout::watermark(tmp))).await.map(drop).map_err(StorageError::Halt)
}

/// Makes sure that `<name>.tmp` never gets its name back. Must be called before the directory is emptied.
///
/// Crash story: *the name that came back*.
///
/// 1. The force in [`unname`] fails.
/// 2. After the restart there is `<name>.tmp`. Forcing the parent directory again does nothing for the rename.
/// 3. The directory is emptied, and power is lost. Half a topic has its name back.
///
/// So the name is removed once more: an empty directory is created with this name and removed again, and that is
/// forced. After a power loss in between there may be the empty directory. It counts as an unfinished topic.
pub(crate) async fn forget_name(io: &Io, tmp: &str) -> Result<(), StorageError> {
    let Some(dir) = layout::left_behind(tmp) else { return Ok(()) };
    if io.list(tmp).await.is_err() {
        return Ok(());
    }
    match io.call(Effect::MakeDir { path: dir.into() }).await {
        // The name belongs to another topic now.
        Err(error) if error.kind == IoErrorKind::Exists => return Ok(()),
        made => made.map_err(StorageError::full_or_halt)?,
    };
    io.call(Effect::RemoveDir { path: dir.into() }).await.map_err(StorageError::Halt)?;
    io.force_dir(layout::parent(dir)).await.map_err(StorageError::Halt)
}

/// Opens the files of a log that has its name, and marks the log as finished.
async fn open_first(io: &Io, dir: &str, first_slot: WatermarkSlot) -> Result<(FileId, FileId), StorageError> {
    let (watermark, _) = io.open(layout::watermark(dir)).await.map_err(StorageError::full_or_halt)?;
    let segment = match io.open(layout::segment(dir, first_slot.start)).await {
        Ok((segment, _)) => segment,
        Err(error) => {
            io.close(watermark);
            return Err(StorageError::full_or_halt(error));
        }
    };
    // Write both slots. A later power loss can bring back an old version of a slot that is being written. If the other
    // slot still had its first version, the topic would count as unfinished, although clients know of it.
    for (position, sequence) in [(watermark::RUNNING_POSITION, 1), (watermark::ANCHORED_POSITION, 2)] {
        let slot = WatermarkSlot { sequence: watermark::SEQUENCE_UNFINISHED + sequence, ..first_slot };
        let bytes = Bytes::copy_from_slice(&watermark::encode(&slot));
        // A copy-on-write file system needs space even for this.
        if let Err(error) = io.write(watermark, position, bytes).await {
            io.close(watermark);
            io.close(segment);
            return Err(StorageError::full_or_halt(error));
        }
        io.force(watermark).await.map_err(StorageError::Halt)?;
    }
    Ok((watermark, segment))
}

async fn fill(
    io: &Io,
    dir: &str,
    first_slot: WatermarkSlot,
    toml: String,
    has_queues: bool,
) -> Result<(), StorageError> {
    let mut dirs = layout::inner_dirs_with(dir, has_queues);
    io.call(Effect::MakeDir { path: dir.into() }).await.map_err(StorageError::full_or_halt)?;
    for path in &dirs {
        io.call(Effect::MakeDir { path: path.clone() }).await.map_err(StorageError::full_or_halt)?;
    }
    make(io, layout::log_toml(dir), Bytes::from(toml)).await?;
    // Both slots are valid from the beginning. So if no slot can be read later, it is damage and not a crash.
    make(io, layout::watermark(dir), Bytes::from(watermark::new_file(&first_slot))).await?;
    let segment = io.create(layout::segment(dir, first_slot.start)).await.map_err(StorageError::full_or_halt)?;
    // A power loss before the rename leaves only a leftover, whichever forces have ended. So they need no order.
    dirs.push(dir.into());
    let forced = io.force_all(&[segment], &dirs).await;
    io.close(segment);
    forced.map_err(StorageError::Halt)
}

/// The id of a new log. It is unique if the entropy or the time is different.
pub(crate) fn new_log_id(io: &Io, config: &Config, name: &str) -> LogId {
    let mut id = [0; 16];
    let wall_ms = io.now().wall_ms;
    for (half, chunk) in id.chunks_mut(8).enumerate() {
        let mut hasher = SipHasher24::new_with_key(&config.entropy);
        hasher.write(&wall_ms.to_be_bytes());
        // A topic that is created again in the same millisecond gets another id.
        hasher.write(&io.unique().to_be_bytes());
        hasher.write(&[half as u8]);
        hasher.write(name.as_bytes());
        chunk.copy_from_slice(&hasher.finish().to_be_bytes());
    }
    id
}
