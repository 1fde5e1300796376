//! Merges small closed segments, so that the files of a compacted or packed topic follow from its bytes, and not from
//! the number of its rolls. A merge removes no message.
//!
//! A start reads a segment only up to where the next one begins. So every state on the way is a valid log, also for
//! earlier versions:
//!
//! 1. The first segment is replaced, as in packing, by a file with the frames of all. No run in it crosses the base
//!    offset of another one. After a crash the others still count, and the start cuts the new file back.
//! 2. The others lose their names, the oldest first, and each durably before the next. Crash story: *the merge that
//!    left a hole*. After a crash the new file counts up to the first that is left.
//! 3. Only now may the new file be rewritten. That joins the runs that meet at the old base offsets.
//!
//! Crash story: *the segment that came back*. The directory force of a removal failed, and after the restart nothing
//! showed that. The merged segment was compacted, and a power loss brought the old one back into its middle. So step 2
//! renames each segment to one temporary name, and a start that finds this file takes the name away once more.

use super::{PackFilter, PackResult, PackedFile, rewrite};
use crate::effect::{FileId, IoErrorKind};
use crate::format::frame::HEADER_BYTES;
use crate::format::log_file::LogFile;
use crate::format::{layout, packed};
use crate::io::opened::OpenFile;
use crate::io::{Io, IoResult, StorageError};
use crate::log::{Log, LogHandle, Segment, SegmentHealth, files};
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

/// So many segments are merged at least, and at most.
const SEGMENTS_MIN: u64 = 8;
const SEGMENTS_MAX: usize = 32;
/// A larger segment is merged only with as many bytes again. So a byte is rewritten once for each doubling.
const SMALL_BYTES: u64 = 64 << 10;
/// Retention removes whole segments. So a merged one covers at most this fraction of a limit of age or size.
const PARTS_OF_A_LIMIT: u64 = 8;
/// Step 3 is left out if the segments were larger than this on average: it could save only a quarter.
const MOSTLY_RUNS_BYTES: u64 = 4 * packed::RUN_BYTES;
/// How often to look whether a snapshot has linked its files.
const SNAPSHOT_NS: u64 = 1_000_000;

impl LogHandle {
    /// The offsets of the first row of closed segments within these offsets that is worth merging.
    pub(crate) fn worth_merging(&self, within: Range<u64>) -> Option<Range<u64>> {
        let log = self.borrow();
        if log.healing.segment.is_some() {
            return None;
        }
        let first = log.segments.partition_point(|segment| segment.base < within.start.max(log.start()));
        // The last of these only says where the one before it ends.
        let end = log.segments.partition_point(|segment| segment.base <= within.end).saturating_sub(1);
        (first..end).find_map(|at| {
            let count = log.count_to_merge(at..end.min(at + SEGMENTS_MAX))?;
            Some(log.segments[at].base..log.segments[at + count].base)
        })
    }
}

impl Log {
    /// How many of the segments at these places should be merged, from the first on.
    fn count_to_merge(&self, places: Range<usize>) -> Option<usize> {
        let limits = [self.rules.retain_bytes, self.rules.capacity_bytes].into_iter().flatten();
        let bytes_max = limits.map(|limit| limit / PARTS_OF_A_LIMIT).fold(self.rules.segment_bytes, u64::min);
        let span_max_ms = self.rules.retain_ms.map_or(u64::MAX, |limit| limit / PARTS_OF_A_LIMIT);
        let (mut bytes, mut largest, mut times_ms, mut found) = (0, 0, None::<(i64, i64)>, None);
        for (count, segment) in (1..).zip(self.segments.range(places)) {
            (bytes, largest) = (bytes + segment.end, largest.max(segment.end));
            if bytes > bytes_max || self.is_damaged(segment) {
                break;
            }
            if let Some((oldest, newest)) = segment.index.time_min_ms().zip(segment.index.time_max_ms()) {
                let all = times_ms.map_or((oldest, newest), |all| (all.0.min(oldest), all.1.max(newest)));
                if times_ms.replace(all).is_some() && all.1.abs_diff(all.0) > span_max_ms {
                    break;
                }
            }
            let is_balanced = largest <= self.io.scaled(SMALL_BYTES).max(bytes - largest);
            if is_balanced && count as u64 >= self.io.scaled(SEGMENTS_MIN) {
                found = Some(count);
            }
        }
        found
    }

    fn is_damaged(&self, segment: &Segment) -> bool {
        segment.checked == SegmentHealth::Damaged || self.healing_failed(&LogFile::Segment(segment.base)).is_some()
    }

    /// Uses a rewritten file for all segments with these offsets. Returns their base offsets and their files.
    fn use_merged(&mut self, offsets: &Range<u64>, new: PackedFile) -> Vec<(u64, FileId)> {
        let place = |offset| self.segments.partition_point(|segment| segment.base < offset);
        let (first, end) = (place(offsets.start), place(offsets.end));
        let old = Vec::from_iter(self.segments.range(first..end).map(|segment| (segment.base, segment.file)));
        let old_bytes = self.segments.range(first..end).map(|segment| segment.end).sum();
        self.segments.remove_merged(first + 1..end);
        // The frames in memory know their places in the old files.
        self.commit.recent.forget_below(offsets.end);
        let segment = self.segments.at_mut(first);
        (segment.file, segment.end, segment.index, segment.removed) = (new.file, new.end, new.index, new.removed);
        (segment.kept, segment.checked, segment.heals) = (None, SegmentHealth::Intact, segment.heals + 1);
        self.resize(new.end, old_bytes);
        self.retention.due = true;
        old.iter().for_each(|(_, file)| self.storage.indexes.forget(*file));
        old
    }
}

/// Merges the segments with these offsets.
pub(crate) async fn merge(io: Io, log: LogHandle, offsets: Range<u64>) -> PackResult {
    let keep = PackFilter::All { end: offsets.end };
    let new = match rewrite(&io, &log, offsets.clone(), &keep).await {
        PackResult::Done { new, .. } => new,
        other => return other,
    };
    let (bytes, has_runs) = (new.end, new.removed > 0);
    let mut old = log.borrow_mut().use_merged(&offsets, new);
    // A snapshot that has begun before links the old files by their names.
    while log.borrow().retention.keeps_files {
        io.sleep(SNAPSHOT_NS).await;
    }
    let dir = String::from(log.dir());
    for (base, _) in &old[1..] {
        // The sidecar is useless now. If it stays, the next start removes it.
        let _ = io.remove(&layout::index(&dir, *base)).await;
        if let Err(error) = take_name(&io, &dir, *base).await {
            return PackResult::Halt(error);
        }
    }
    if let Err(error) = remove_merged(&io, &dir).await {
        return PackResult::Halt(error);
    }
    if has_runs && bytes <= MOSTLY_RUNS_BYTES * old.len() as u64 {
        match rewrite(&io, &log, offsets.clone(), &keep).await {
            PackResult::Done { new, .. } => old.extend(log.borrow_mut().use_merged(&offsets, new)),
            PackResult::Halt(error) => return PackResult::Halt(error),
            // The next merge joins the runs.
            _ => {}
        }
    }
    PackResult::Merged(old.into_iter().map(|(_, file)| file).collect())
}

/// A start has found the temporary name of step 2. The last force of the directory may have failed, and another one
/// does nothing for the names that were changed before it. So the segment gets its name back for a moment, and loses it
/// again.
pub(crate) async fn finish_removal(io: &Io, log: &LogHandle) -> IoResult<()> {
    let dir = String::from(log.dir());
    let header = match OpenFile::open(io, &packed::merged(&dir)).await {
        Ok(Some((opened, _))) => io.read(opened.file, 0, HEADER_BYTES as u32).await.unwrap_or_default(),
        _ => Bytes::new(),
    };
    // A header ends with the offset, and that of the first frame is the base offset.
    let base = header.get(..HEADER_BYTES).and_then(<[u8]>::last_chunk).map(|offset| u64::from_be_bytes(*offset));
    let is_merged = |base: &u64| {
        let log = log.borrow();
        *base < log.active().base && log.segment_of(*base).is_some_and(|segment| segment.base < *base)
    };
    if let Some(base) = base.filter(is_merged) {
        io.rename(&packed::merged(&dir), &layout::segment(&dir, base)).await?;
        take_name(io, &dir, base).await?;
    }
    remove_merged(io, &dir).await
}

async fn take_name(io: &Io, dir: &str, base: u64) -> IoResult<()> {
    let segment = layout::segment(dir, base);
    match io.rename(&segment, &packed::merged(dir)).await {
        // Somebody has deleted the file. The merged one has its frames, and the copies must lose theirs too.
        Err(error) if error.kind == IoErrorKind::NotFound => io.remove(&segment).await?,
        other => other?,
    }
    io.force_dir(&layout::log(dir)).await
}

/// Removes the temporary name. That removal can be undone much later too, so an empty file takes the name first.
async fn remove_merged(io: &Io, dir: &str) -> IoResult<()> {
    let (parent, path) = (layout::log(dir), packed::merged(dir));
    files::replace(io, &parent, &path, Bytes::new())
        .await
        .or_else(StorageError::unless_full)
        .map_err(StorageError::into_error)?;
    files::remove(io, &parent, &path).await.map_err(StorageError::into_error)
}
