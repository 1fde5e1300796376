//! Recovery, second half: makes everything durable that may be only in the page cache.
//!
//! After a failed force, the pages look correct and are marked clean. After a process crash, there are renames that
//! were never forced. In both cases another force is not enough. So these steps come before anything is served:
//!
//! 1. **The doubtful tail is copied.** The frames of the last segment at or above the persisted watermark go into a new
//!    file with a new directory entry, even if there are none (crash story: *the soft directory force*). Then the old
//!    segment is cut there and forced. Nothing that may be durable is overwritten (crash story: *exactness believed
//!    twice*). After a crash at any point there are the old frames or the new ones. If they overlap, a segment ends
//!    where the next one begins. If the last segment is small, it is copied completely and keeps its name, so that
//!    repeated crashes don't create many small files. A tail for whose copy a full disk has no room stays [`in_place`].
//!    The frames that only the commit log has are appended to the tail.
//! 2. Every group file, `producers` and `topic.toml` are written again (crash story: *ACKED from the cache*).
//! 3. Every file that was read, and every directory, is forced (crash story: *the topic that was a tmp*).
//! 4. The watermark and the log start are anchored, and the slot that may be torn is written first (crash story: *both
//!    slots torn*). If the slots have different starts, a new file is written instead (*the slot that was too old*).
//!    Only then are leftovers removed (crash story: *believed, removed, forgotten*).
//!
//! Each step can be interrupted and repeated (P9). A log with the clean mark is left alone (see [`clean`]): only step 3 is
//! done, because the files of a copied data directory may never have been forced.

use crate::config::Config;
use crate::effect::{FieldValue, FileId, Report};
use crate::format::frame::{self, Salt};
use crate::format::scan::{Scan, Step};
use crate::format::watermark::WatermarkSlot;
use crate::format::{layout, offset_file, packed, producers};
use crate::io::reading::read_whole;
use crate::io::{EffectOwner, Io, StorageError};
use crate::log::anchor::{self, renew_watermark};
use crate::log::files::{remove_tree, replace};
use crate::log::pack::{merge, name};
use crate::log::recovered::RecoveredLog;
use crate::log::{LogHandle, LogParts, LogStorage, Segment, SegmentHealth, SlotRole, clean, create};
use crate::recovery::cut::cut_segments;
use crate::recovery::in_place;
use crate::recovery::inspect::{FoundSegment, LogInspection};
use crate::recovery::new_segment::write_segment;
use crate::units::{Instant, Offset};
use alloc::collections::VecDeque;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

const COPY_BYTES: u64 = 1 << 20;

/// Steps 1 to 3 for one log. It must not be served before [`settle`]. `is_tight`: it must give back all the space that it
/// takes.
pub(crate) async fn restore(
    io: &Io,
    config: &Rc<Config>,
    storage: &Rc<LogStorage>,
    found: &mut LogInspection,
    is_tight: bool,
) -> Result<LogHandle, StorageError> {
    let dir = found.dir();
    let watermark =
        |found: &LogInspection| found.watermark.expect("a topic that is not corrupt has its watermark file");
    let mut sequence = found.slots.current().map_or(0, |slot| slot.sequence);
    let is_clean = is_clean(config, found);
    if !is_clean {
        if let Some(marked) = found.slots.current().filter(|_| found.slots.is_marked_clean()) {
            // The log may end where the slot says when its tail is cut. Then the next start would believe the mark,
            // although the new files may be only in the page cache (crash story: *the mark that stayed*).
            sequence += 1;
            let slot = WatermarkSlot { sequence, clean: false, ..marked };
            anchor::write_slot(io, watermark(found), first_to_write(found), &slot).await?;
            io.force(watermark(found)).await.map_err(StorageError::Halt)?;
        }
        if found.is_last_segment_described {
            reopen_log(io, storage, found, &dir).await?;
        }
        if in_place::is_needed(io, config, found, is_tight) {
            in_place::keep_tail(io, config, found).await?;
        } else {
            copy_tail(io, config, storage, found, &dir, is_tight).await?;
        }
        cut_segments(io, config, found, is_tight).await?;
        let groups = layout::groups(&dir);
        for (group, offset) in &found.groups {
            let text = Bytes::from(offset_file::encode_offset(*offset));
            replace(io, &groups, &layout::group_offset(&dir, group), text).await?;
        }
        let producers = layout::producers(&dir);
        if found.dedup.is_stored
            && let Some(file) = read_whole(io, &producers).await.map_err(StorageError::Halt)?
        {
            let file = corrected_if_ahead(found, &file).unwrap_or(file);
            replace(io, &dir, &producers, Bytes::from(file)).await?;
        }
        let text = Bytes::from(found.toml.render());
        replace(io, &dir, &layout::log_toml(&dir), text).await?;
    }
    force_everything(io, found, &dir).await?;

    let io_of_log = io.owned_by(EffectOwner::Nobody);
    let parts = match &found.group {
        None => LogParts::of_topic(io_of_log, config, storage, &found.name, &found.toml),
        Some(group) => LogParts::of_journal(io_of_log, config, storage, &found.name, group, found.toml.log_id),
    };
    let (mut segments, mut ready_bytes) = (VecDeque::new(), 0);
    let last = found.segments.len() - 1;
    for (at, mut segment) in core::mem::take(&mut found.segments).into_iter().enumerate() {
        if at < last {
            // Readers build the entries again when they need them. To keep them all would take memory that grows with
            // the log (P13).
            segment.index.close();
        }
        ready_bytes = if is_clean { segment.length } else { segment.end };
        segments.push_back(Segment {
            base: segment.base,
            file: segment.file,
            salt: Salt::new(&found.toml.log_id, segment.base),
            end: segment.end,
            index: segment.index,
            removed: segment.removed,
            kept: None,
            heals: 0,
            checked: if segment.is_checked { SegmentHealth::Intact } else { SegmentHealth::NotYet },
            begun: Instant(io.now().monotonic_ns),
        });
    }
    let recovered = RecoveredLog {
        watermark: watermark(found),
        sequence,
        is_clean,
        start: Offset(found.start),
        end: Offset(found.end),
        dedup: core::mem::take(&mut found.dedup),
        transactions: core::mem::take(&mut found.transactions),
        stored_below: Offset(found.stored_below),
        segments,
        ready_bytes,
    };
    Ok(LogHandle::recovered(parts, recovered))
}

/// Replaces a `producers` file that is ahead of the watermark: a later start would believe it once the log has grown.
/// The new one has only confirmed transactions, and with it a start reads all segments. `None`: the file can stay.
fn corrected_if_ahead(found: &LogInspection, file: &[u8]) -> Option<Vec<u8>> {
    if !found.is_producers_ahead {
        return None;
    }
    let mut known = producers::parse(file, &found.toml.log_id)?;
    known.keep_below(found.end);
    known.closed.clear();
    let transactions = found.confirmed_transactions.clone().unwrap_or_default();
    Some(producers::encode_with_transactions(&known, &transactions, &found.toml.log_id))
}

/// For a log whose `producers` file describes the last segment as closed: the empty one after it is lost.
///
/// If that segment was compacted or packed, only the file has its publishes (P16), so the empty one is made again.
/// Otherwise it is taken out of the file, before [`copy_tail`] or a roll can close it (crash story: *the segment that
/// was closed twice*).
async fn reopen_log(
    io: &Io,
    storage: &Rc<LogStorage>,
    found: &mut LogInspection,
    dir: &str,
) -> Result<(), StorageError> {
    let (path, id) = (layout::producers(dir), &found.toml.log_id);
    let file = read_whole(io, &path).await.map_err(StorageError::Halt)?.unwrap_or_default();
    let Some((mut known, transactions)) = producers::parse_with_transactions(&file, id) else { return Ok(()) };
    let last = found.segments.last().expect("a log has a segment");
    if last.removed > 0 && known.below == found.own_end {
        let (base, index) = (found.own_end, storage.new_index());
        let force = async |file| io.force(file).await.map_err(StorageError::Halt);
        let (file, ()) = write_segment(io, &layout::segment(dir, base), force).await?;
        found.segments.push(FoundSegment { base, file, length: 0, end: 0, index, removed: 0, is_checked: true });
        (found.line_position, found.is_last_segment_described) = (0, false);
        return Ok(());
    }
    known.keep_below(last.base);
    replace(io, dir, &path, producers::encode_with_transactions(&known, &transactions, id).into()).await?;
    (found.stored_below, found.is_last_segment_described) = (known.below, false);
    Ok(())
}

/// The directories that a log has, or must get.
fn inner_dirs(found: &LogInspection) -> Vec<String> {
    layout::inner_dirs_with(&found.dir(), found.has_queues_dir || needs_queues_dir(found))
}

fn lacks_directory(found: &LogInspection) -> bool {
    found.lacks_directory || (needs_queues_dir(found) && !found.has_queues_dir)
}

/// The other partitions get it with their first work queue.
fn needs_queues_dir(found: &LogInspection) -> bool {
    found.group.is_none() && found.toml.index() == 0
}

/// Step 3.
async fn force_everything(io: &Io, found: &LogInspection, dir: &str) -> Result<(), StorageError> {
    let mut dirs = inner_dirs(found);
    if lacks_directory(found) {
        for path in &dirs {
            io.make_dir(path).await.map_err(StorageError::full_or_halt)?;
        }
    }
    dirs.push(dir.into());
    let metadata_files = [Some(layout::log_toml(dir)), found.dedup.is_stored.then(|| layout::producers(dir))];
    let mut opened = Vec::new();
    for path in metadata_files.into_iter().flatten() {
        opened.push(io.open(path).await.map_err(StorageError::full_or_halt)?.0);
    }
    // A segment that was not read yet is forced when it is checked.
    let segments = found.segments.iter().filter(|segment| segment.is_checked).map(|segment| segment.file);
    let files: Vec<_> = segments.chain(opened.iter().copied()).collect();
    let forced = io.force_all(&files, &dirs).await.map_err(StorageError::Halt);
    opened.into_iter().for_each(|file| io.close(file));
    forced
}

/// Step 4. Every directory up to the data directory must have been forced before.
pub(crate) async fn settle(io: &Io, log: &LogHandle, found: &LogInspection) -> Result<(), StorageError> {
    if log.is_clean() {
        return Ok(());
    }
    if found.slots.starts_differ() || found.slots.is_renewed() {
        renew_watermark(io, log).await?;
    } else {
        // If a process crash has interrupted a write, the slot may look unchanged but be only in the page cache
        // (crash story: *both slots torn*).
        log.force_watermark(io).await?;
        anchor::anchor(io, log, first_to_write(found)).await?;
    }
    remove_below_start(io, found).await?;
    let dir = found.dir();
    for path in &found.leftovers {
        if *path == packed::merged(&dir) {
            merge::finish_removal(io, log).await.map_err(StorageError::Halt)?;
        }
        match name::finish(io, log, path, &found.leftovers).await {
            Err(StorageError::Full(_)) => continue,
            finished => finished?,
        }
        create::forget_name(io, path).await?;
        remove_leftover(io, path).await?;
    }
    if !found.below_start.is_empty() || !found.leftovers.is_empty() {
        for path in inner_dirs(found).into_iter().chain([dir]) {
            io.force_dir(&path).await.map_err(StorageError::Halt)?;
        }
    }
    if log.is_removable() {
        // The last segment was divided where the log starts. So its first part will be removed, which changes the directory.
        return Ok(());
    }
    clean::mark(io, log).await
}

/// Removes the segments below the log start, the oldest first.
async fn remove_below_start(io: &Io, found: &LogInspection) -> Result<(), StorageError> {
    let dir = found.dir();
    for base in &found.below_start {
        io.remove(&layout::segment(&dir, *base)).await.map_err(StorageError::Halt)?;
    }
    Ok(())
}

/// Removes a leftover and reports it: something that was not finished, or a sidecar without a closed segment.
pub(crate) async fn remove_leftover(io: &Io, path: &str) -> Result<(), StorageError> {
    // It is a file or a directory. It may also be gone, because a new file has used the same temporary name.
    let removed = io.remove(path).await;
    if removed.is_err() && path.ends_with(layout::INDEX_SUFFIX) {
        // Nobody uses a sidecar without its segment. The next start tries again.
        return Ok(());
    }
    if removed.is_err() {
        remove_tree(io, path).await.map_err(StorageError::Halt)?;
    }
    let (name, key) = match path {
        path if path.ends_with(layout::INDEX_SUFFIX) => ("INDEX_REMOVED", "path"),
        path if layout::is_of_groups(path) => ("GROUP_TMP_REMOVED", "file"),
        _ => ("TMP_REMOVED", "path"),
    };
    io.report(Report { name, fields: Vec::from([(key, FieldValue::Text(path.into()))]) });
    Ok(())
}

/// Whether everything in the directory of a log is forced, and nothing is left to do there: it has the clean mark, and ends
/// exactly at its watermark.
///
/// A watermark at the end of the log is not enough. It is there also after a roll whose directory force failed (crash
/// story: *the soft directory force*).
pub(crate) fn is_clean(config: &Config, found: &LogInspection) -> bool {
    let padded = found.segments.last().is_some_and(|segment| frame::padding_bytes(segment.end, config.pad_forces) == 0);
    let has_leftovers = found.tail.is_some() || !found.leftovers.is_empty() || !found.below_start.is_empty();
    let ends_there = found.slots.current().is_some_and(|slot| slot.durable == found.end);
    found.slots.is_marked_clean()
        && ends_there
        && !found.has_moved_group
        && padded
        && !has_leftovers
        && !lacks_directory(found)
        && !found.is_toml_outdated
        && !found.is_producers_ahead
        && !found.is_last_segment_described
}

/// The slot that a power loss may have torn or made old: the invalid one, otherwise the newer one.
fn first_to_write(found: &LogInspection) -> SlotRole {
    match (found.slots.running, found.slots.anchored) {
        (Some(running), Some(anchored)) if anchored.sequence > running.sequence => SlotRole::Anchored,
        (Some(_), None) => SlotRole::Anchored,
        _ => SlotRole::Running,
    }
}

/// Step 1. Afterwards the last of `found.segments` is the new file.
async fn copy_tail(
    io: &Io,
    config: &Config,
    storage: &Rc<LogStorage>,
    found: &mut LogInspection,
    dir: &str,
    is_tight: bool,
) -> Result<(), StorageError> {
    let last = found.segments.last().expect("a log has a segment");
    let end = last.end + found.bytes_in_commit_log();
    let is_small = end <= config.copy_whole_bytes_max && in_place::may_copy(io, config, end);
    let whole = is_small || is_tight || found.line_position == 0;
    let (base, from) = if whole { (last.base, 0) } else { (found.line, found.line_position) };
    if !whole && found.line <= found.start {
        store_publishes(io, found, dir).await?;
    }
    let fill = async |file| copy_frames(io, config, storage, found, base, from, file).await;
    let (_, new) = write_segment(io, &layout::segment(dir, base), fill).await?;
    let old = found.segments.pop().expect("a log has a segment");
    if whole {
        io.close(old.file);
    } else {
        // Only now may the old segment end here: its other frames are in the new segment, forced.
        found.segments.push(FoundSegment { end: from, index: found.index_below_line.clone(), ..old });
        // If the disk turns out to be full later, the second attempt copies the new segment completely.
        found.line_position = 0;
    }
    found.segments.push(new);
    found.own_end = found.end;
    Ok(())
}

/// The last segment will be divided where the log starts. Stores the publishes of the first part in the `producers` file.
///
/// Crash story: *the segment that was divided*. After the division, the first part is below the log start. If the process ends then, the next start removes
/// it without reading it.
async fn store_publishes(io: &Io, found: &mut LogInspection, dir: &str) -> Result<(), StorageError> {
    // All closed segments are below the start too, so the file describes none of them.
    let (transactions, now_ms) = (found.transactions.emptied_at(found.line), io.now().wall_ms);
    if let Some(file) =
        found.dedup.encode_below(found.line, Vec::new(), &transactions, &found.toml.log_id, now_ms, None)
    {
        replace(io, dir, &layout::producers(dir), Bytes::from(file)).await?;
        found.dedup.is_stored = true;
    }
    Ok(())
}

/// Copies the frames of the last segment from the position `from` on into a new file, with the checksums of the new
/// segment, and forces it.
async fn copy_frames(
    io: &Io,
    config: &Config,
    storage: &Rc<LogStorage>,
    found: &LogInspection,
    base: u64,
    from: u64,
    file: FileId,
) -> Result<FoundSegment, StorageError> {
    let last = found.segments.last().expect("a log has a segment");
    let mut scan = Scan::new(Salt::new(&found.toml.log_id, last.base), from, base);
    let salt = Salt::new(&found.toml.log_id, base);
    let piece = io.scaled(COPY_BYTES);
    let mut index = storage.new_index();
    let mut out = Vec::new();
    let (mut read_to, mut written, mut end) = (from, 0, 0);
    while scan.position() < last.end {
        if let Step::Frame { frame, .. } = scan.step() {
            index.add_frame(end, &frame);
            frame::seal(&mut out, salt, frame.offset, frame.payload);
            end = written + out.len() as u64;
            if (out.len() as u64) < piece {
                continue;
            }
            let bytes = Bytes::from(core::mem::take(&mut out));
            written += bytes.len() as u64;
            io.write(file, end - bytes.len() as u64, bytes).await.map_err(StorageError::full_or_halt)?;
            continue;
        }
        let length = (last.end - read_to).min(piece) as u32;
        let bytes = io.read(last.file, read_to, length).await.map_err(StorageError::Halt)?;
        read_to += bytes.len() as u64;
        if bytes.is_empty() {
            // These bytes could be read a moment ago. The device can't be trusted.
            let detail = alloc::format!("{} changed while it was being copied", layout::segment("", last.base));
            return Err(StorageError::Halt(crate::effect::IoError { kind: crate::effect::IoErrorKind::Other, detail }));
        }
        scan.push(&bytes);
    }
    end = found.seal_from_commit_log(&mut out, salt, &mut index, end);
    let padding = frame::padding_bytes(end, config.pad_forces);
    if padding > 0 {
        frame::encode_padding(&mut out, salt, found.end, found.line, io.now().wall_ms, padding);
        end += padding;
    }
    if !out.is_empty() {
        io.write(file, written, Bytes::from(out)).await.map_err(StorageError::full_or_halt)?;
    }
    io.force(file).await.map_err(StorageError::Halt)?;
    Ok(FoundSegment { base, file, length: end, end, index, removed: 0, is_checked: true })
}
