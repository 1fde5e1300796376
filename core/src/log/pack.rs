//! Packing: rewrites a closed segment in which most messages are confirmed. Short frames (runs) take the place of the
//! confirmed messages. So one unconfirmed message does not keep gigabytes on the disk. `maintenance/packing.rs` decides when
//! a segment is packed.
//!
//! The new file replaces the old one: write `.tmp`, force it, rename it, force the directory. After a crash at any step
//! there is the old file or the new one. Both contain every unconfirmed message. [`name`] keeps the old file from
//! coming back later.
//!
//! Crash story: *the pack that was not there yet*. If the file were renamed before it is forced, a power loss could
//! leave a file of zeros, where messages had been durable for a long time.
//!
//! Only closed segments are packed. So there are no runs in the last segment, which recovery searches byte by byte.
//! Before messages are removed, the ids of their publishes are stored, as when the log start moves (P16).
//!
//! Packing and compaction *settle* the frames of Kafka's transactions (P24): committed records stop naming their
//! transaction, and runs take the place of aborted records and markers. A marker goes only with or after all its
//! records. Crash story: *the marker that went first*. The `producers` file was lost, and the start took committed
//! records without a marker for open ones, and aborted them.

pub(crate) mod merge;
pub(crate) mod name;
mod output;

use crate::effect::{FileId, IoError, IoErrorKind};
use crate::format::features::FrameFeatures;
use crate::format::frame::Salt;
use crate::format::scan::{Scan, Step};
use crate::format::transaction::Fate;
use crate::format::{layout, packed};
use crate::io::{Io, StorageError};
use crate::log::compact::{CompactionKeys, DOES_NOT_UNPACK};
use crate::log::index::Index;
use crate::log::{Log, LogHandle, Segment, SegmentHealth, clean, dedup};
use alloc::format;
use alloc::rc::Rc;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;
use output::PackOutput;

const READ_BYTES: u64 = 1 << 20;
/// How many bytes are written between two forces of the new file. One force of the whole file would delay the forces
/// for producers.
const FORCE_BYTES: u64 = 4 << 20;
/// How often to look whether retention has written the `producers` file.
const PREPARING_NS: u64 = 1_000_000;

/// The state of packing in one topic.
#[derive(Debug, Default)]
pub(super) struct PackState {
    /// The base offset of the segment that is being packed. Retention does not remove this segment.
    pub(super) segment: Option<u64>,
    /// The packing must be given up: the broker stops, the topic is deleted, or a new work queue needs the messages.
    pub(super) cancelled: bool,
    /// See [`Log::restart_compaction`].
    pub(super) is_healed: bool,
    /// The base offsets of the segments whose old file a power loss may bring back. See [`name::finish`].
    pub(super) unsafe_names: Vec<u64>,
    /// How many segments were packed since the start.
    pub(super) packed: u64,
    /// How many bytes this has freed.
    pub(super) saved_bytes: u64,
    /// How many attempts have failed.
    pub(super) failed: u64,
}

/// Which messages stay in a segment.
pub(crate) enum PackFilter {
    /// Those that are not confirmed, and all others of their batches.
    Unconfirmed {
        /// Their offsets, which ascend.
        live: Vec<u64>,
        /// Messages with a key stay too. Only compaction knows whether an older value would take their place (P20).
        is_compacted: bool,
    },
    /// Those that compaction leaves. Batches get gaps for that, or are split.
    Latest(Rc<CompactionKeys>),
    /// All of them, and those of the following segments below this offset. See [`merge`].
    All { end: u64 },
}

impl PackFilter {
    /// For [`Segment::kept`].
    fn live(&self) -> u64 {
        if let PackFilter::Unconfirmed { live, .. } = self { live.len() as u64 } else { u64::MAX }
    }
}

/// A file that has replaced that of a segment.
#[derive(Debug)]
pub(crate) struct PackedFile {
    file: FileId,
    /// Where its frames end.
    end: u64,
    index: Index,
    /// How many offsets its runs and gaps stand for.
    removed: u64,
}

/// The result of packing a segment.
#[derive(Debug)]
pub(crate) enum PackResult {
    /// The new file has replaced the old one.
    Done { new: PackedFile, live: u64 },
    /// The log uses the merged file. These are the old ones.
    Merged(Vec<FileId>),
    /// The log uses a copy of a segment whose name was unsafe. This is the old file.
    Copied(FileId),
    /// The old file stays, because the new one would be larger.
    Skipped { live: u64 },
    /// The old file stays, because the directory does not list [`FrameFeatures::BATCH_GAPS`] yet.
    NeedsFeature,
    /// It was cancelled, or the segment is gone.
    GivenUp,
    /// The old file is unchanged, and the new one is removed.
    Failed(IoError),
    /// It is unknown what the disk holds now (P10).
    Halt(IoError),
}

impl Segment {
    /// The offsets of a closed segment. `next` is the segment after it.
    fn offsets(&self, next: &Segment) -> Range<u64> {
        self.base..next.base
    }
}

impl LogHandle {
    /// Finds the first closed segment that is worth packing, and returns its offsets. `live` are the messages that are
    /// not confirmed by all work queues, in ascending order. From `next` on there are messages that some work queue has
    /// not delivered yet. A segment with such messages is not packed: consumers are working on it, so it will soon be
    /// removed as a whole.
    pub(crate) fn worth_packing(&self, live: &[u64], next: u64, below_percent: u64) -> Option<Range<u64>> {
        let log = self.borrow();
        let next = next.min(log.first_unstable().unwrap_or(u64::MAX));
        let closed = log.segments.closed();
        let all = closed.map(|(segment, after)| (segment, segment.offsets(after)));
        let all = all.filter(|_| log.healing.segment.is_none());
        // Segments below the start are about to be removed.
        let mut settled = all.filter(|(_, offsets)| offsets.end > log.start() && offsets.end <= next);
        let found = settled.find(|(segment, offsets)| {
            let live = within(live, offsets.clone()).len() as u64;
            let there = offsets.end - offsets.start - segment.removed;
            // A batch stays as long as one of its messages is unconfirmed, so packing again may free nothing. Wait
            // until half of the messages that were left are confirmed.
            let is_new = segment.kept.is_none_or(|kept| live * 2 <= kept && live < kept);
            segment.checked == SegmentHealth::Intact && live < there && live * 100 < there * below_percent && is_new
        });
        found.map(|(_, offsets)| offsets)
    }

    /// The segment with this base offset was chosen. Retention keeps it until [`LogHandle::packing_ended`].
    pub(crate) fn begin_packing(&self, base: u64) {
        let log = &mut *self.borrow_mut();
        (log.packing.segment, log.packing.cancelled) = (Some(base), false);
    }

    /// A segment that needs [`name::finish_later`]. Until then no other may be rewritten.
    pub(crate) fn segment_with_unsafe_name(&self) -> Option<u64> {
        self.borrow().packing.unsafe_names.first().copied()
    }

    pub(crate) fn is_packing(&self) -> bool {
        self.borrow().packing.segment.is_some()
    }

    /// From this offset on no segment has a run, or damage that is known.
    pub(crate) fn end_of_runs(&self) -> u64 {
        let log = self.borrow();
        let mut closed = log.segments.closed();
        let last = closed.rfind(|(segment, _)| segment.removed > 0 || segment.checked != SegmentHealth::Intact);
        last.map_or(0, |(_, after)| after.base)
    }

    pub(crate) fn cancel_packing(&self) {
        self.borrow_mut().packing.cancelled = true;
    }

    pub(crate) fn is_packing_cancelled(&self) -> bool {
        self.borrow().packing.cancelled
    }

    pub(crate) fn packing_ended(&self, has_failed: bool) {
        let log = &mut *self.borrow_mut();
        log.packing.segment = None;
        log.packing.failed += u64::from(has_failed);
    }

    /// See [`PackResult::Skipped`]. The segment is packed again only when half of these `live` messages are confirmed.
    pub(crate) fn packing_skipped(&self, base: u64, live: u64) {
        let log = &mut *self.borrow_mut();
        if let Some(segment) = log.segments.find_mut(|segment| segment.base == base) {
            segment.kept = Some(live);
        }
    }

    /// As [`Log::packed_below`], with the segments that were skipped. A merge can make those worth packing.
    pub(crate) fn packing_tried_below(&self) -> u64 {
        let log = self.borrow();
        let mut closed = log.segments.closed();
        let last = closed.rfind(|(segment, _)| segment.removed > 0 || segment.kept.is_some());
        last.map_or(0, |(_, after)| after.base)
    }

    /// Uses the new file in place of the old one. Returns the id of the old file.
    pub(crate) fn use_packed(
        &self,
        base: u64,
        live: u64,
        PackedFile { file, end, index, removed }: PackedFile,
    ) -> Option<FileId> {
        let log = &mut *self.borrow_mut();
        let at = log.segments.iter().position(|segment| segment.base == base)?;
        // Drop the old messages from memory too. Crash story: a message was removed from the file, but was still in
        // memory. A new work queue delivered it, and after a restart it was gone.
        let behind = log.segments.get(at + 1).map_or(u64::MAX, |next| next.base);
        log.commit.recent.forget_below(behind);
        let segment = log.segments.at_mut(at);
        log.packing.packed += 1;
        log.packing.saved_bytes += segment.end.saturating_sub(end);
        log.retention.due = true;
        let before = core::mem::replace(&mut segment.end, end);
        (segment.index, segment.removed, segment.kept, segment.checked) =
            (index, removed, Some(live), SegmentHealth::Intact);
        segment.heals += 1;
        let old = core::mem::replace(&mut segment.file, file);
        log.resize(end, before);
        log.storage.indexes.forget(old);
        Some(old)
    }
}

impl Log {
    /// The end of the last segment that is packed or being packed. Some publishes below this offset may be known only
    /// from the topic's `producers` file.
    pub(super) fn packed_below(&self) -> u64 {
        let closed = self.segments.closed().rev();
        let is_packed = |segment: &Segment| segment.removed > 0 || self.packing.segment == Some(segment.base);
        let mut packed = closed.filter(|(segment, _)| is_packed(segment));
        packed.next().map_or(0, |(_, after)| after.base)
    }
}

/// Those of `offsets`, which must be in ascending order, that are in the range.
pub(crate) fn within(offsets: &[u64], range: Range<u64>) -> &[u64] {
    let begin = offsets.partition_point(|offset| *offset < range.start);
    let behind = &offsets[begin..];
    &behind[..behind.partition_point(|offset| *offset < range.end)]
}

/// Rewrites the segment at `base`.
pub(crate) async fn pack(io: Io, log: LogHandle, base: u64, keep: PackFilter) -> PackResult {
    let next = log.borrow().segments.iter().map(|segment| segment.base).find(|next| *next > base);
    match (&keep, next) {
        (_, None) => PackResult::GivenUp,
        (PackFilter::All { end }, _) => merge::merge(io, log, base..*end).await,
        (_, Some(end)) => rewrite(&io, &log, base..end, &keep).await,
    }
}

/// Replaces the file of the first segment by one for all these offsets.
async fn rewrite(io: &Io, log: &LogHandle, Range { start: base, end }: Range<u64>, keep: &PackFilter) -> PackResult {
    // A merge would keep what is below the log start for longer.
    let is_requested = || {
        let log = log.borrow();
        log.segments.iter().any(|segment| segment.base == base)
            && !(matches!(keep, PackFilter::All { .. }) && base < log.start())
    };
    if !is_requested() {
        return PackResult::GivenUp;
    }
    let path = layout::segment(log.dir(), base);
    while log.borrow().retention.preparing {
        io.sleep(PREPARING_NS).await;
    }
    // Retention writes the `producers` file too, so it has to wait.
    log.borrow_mut().retention.preparing = true;
    let prepare = async {
        dedup::store_below(io, log, end).await?;
        clean::clear(io, log).await
    };
    let prepared = prepare.await;
    log.borrow_mut().retention.preparing = false;
    match prepared {
        Ok(()) => {}
        Err(StorageError::Full(error)) => return PackResult::Failed(error),
        Err(StorageError::Halt(error)) => return PackResult::Halt(error),
    }
    let tmp = layout::tmp(&path);
    if let Err(error) = io.remove(&tmp).await {
        return PackResult::Halt(error);
    }
    let file = match io.create(tmp.clone()).await {
        Ok(file) => file,
        Err(error) => return PackResult::Failed(error),
    };
    let written = match name::create_marker(io, &path).await {
        Ok(()) => write(io, log, base..end, keep, file).await,
        Err(error) => Err(error),
    };
    let new = match written {
        Ok(Ok(new)) if is_requested() && !log.borrow().packing.cancelled => new,
        given_up => {
            // Nothing relies on the new file yet. So even a failed force of it is no reason to halt.
            io.close(file);
            if let Err(error) = name::remove_marker(io, &path).await {
                return PackResult::Halt(error);
            }
            return match (io.remove(&tmp).await, given_up) {
                (Err(error), _) => PackResult::Halt(error),
                (Ok(()), Err(error)) => PackResult::Failed(error),
                (Ok(()), Ok(Err(unchanged))) => unchanged,
                (Ok(()), Ok(Ok(_))) => PackResult::GivenUp,
            };
        }
    };
    // The sidecar describes the old file.
    let index_path = layout::index(log.dir(), base);
    let _ = io.remove(&index_path).await;
    match name::replace(io, &path).await {
        Ok(()) => PackResult::Done { new, live: keep.live() },
        Err(error) => PackResult::Halt(error),
    }
}

/// Writes and forces the new file. The inner error says why the old one stays though nothing has failed.
async fn write(
    io: &Io,
    log: &LogHandle,
    offsets: Range<u64>,
    keep: &PackFilter,
    file: FileId,
) -> Result<Result<PackedFile, PackResult>, IoError> {
    let (salt, index) = (Salt::new(&log.id(), offsets.start), log.storage().indexes.new_index());
    let mut out = PackOutput::new(salt, index, io.now().wall_ms);
    let (mut base, mut written, mut forced) = (offsets.start, 0, 0);
    let mut first_length = None;
    while base < offsets.end {
        let (old, length, salt, end) = {
            let log = log.borrow();
            let Ok(at) = log.segments.binary_search_by_key(&base, |segment| segment.base) else {
                return Ok(Err(PackResult::GivenUp));
            };
            let segment = &log.segments[at];
            (segment.file, segment.end, segment.salt, log.segments[at + 1].base)
        };
        let (mut scan, mut read_to) = (Scan::new(salt, 0, base), 0);
        while scan.position() < length {
            let needs_bytes = match scan.step() {
                Step::Frame { position, frame } => {
                    let fate = log.borrow().fate(&frame);
                    // A change of the setting `visible` can take an outcome back. Its marker must not go then.
                    if fate == Fate::Open && !matches!(keep, PackFilter::All { .. }) {
                        return Ok(Err(PackResult::GivenUp));
                    }
                    let taken = out.take(io, &frame, fate, keep, base..end).await;
                    taken.ok_or_else(|| damaged(position, base, DOES_NOT_UNPACK))?;
                    if out.has_new_gaps && !io.enabled_features().contains(FrameFeatures::BATCH_GAPS) {
                        return Ok(Err(PackResult::NeedsFeature));
                    }
                    // The compressed frames of one read can take long (P13).
                    let is_full = out.bytes.len() as u64 >= io.scaled(READ_BYTES);
                    if frame.record_batch().is_none() || !(is_full || log.borrow().packing.cancelled) {
                        continue;
                    }
                    false
                }
                Step::NeedBytes(_) => true,
                Step::Invalid(invalid) => {
                    // Only padding is left.
                    if scan.expected() == end {
                        break;
                    }
                    return Err(damaged(scan.position(), base, invalid.as_str()));
                }
            };
            if log.borrow().packing.cancelled {
                return Ok(Err(PackResult::GivenUp));
            }
            written = flush(io, file, &mut out, written).await?;
            if written - forced >= io.scaled(FORCE_BYTES) {
                io.force(file).await?;
                forced = written;
            }
            if !needs_bytes {
                continue;
            }
            let bytes = io.read(old, read_to, (length - read_to).min(io.scaled(READ_BYTES)) as u32).await?;
            if bytes.is_empty() {
                if scan.expected() == end {
                    break;
                }
                return Err(damaged(read_to, base, "the file is shorter than it was"));
            }
            read_to += bytes.len() as u64;
            scan.push(&bytes);
        }
        // Compaction also rewrites segments that nobody has checked, and the new one counts as whole (P7).
        if scan.expected() != end {
            return Err(damaged(length, base, "the segment ends too early"));
        }
        // While the next segment is there, a start must find the end of a frame where that begins.
        out.end_run();
        if out.position > length && !out.is_required && !matches!(keep, PackFilter::All { .. }) {
            if let PackFilter::Latest(keys) = keep {
                keys.has_skipped.set(true);
            }
            return Ok(Err(PackResult::Skipped { live: keep.live() }));
        }
        if end < offsets.end {
            first_length.get_or_insert(length);
        }
        base = end;
    }
    // Only its length tells a start that the first file of an interrupted merge is not what `producers` describes.
    if first_length == Some(out.position) {
        out.pad(offsets.end);
    }
    flush(io, file, &mut out, written).await?;
    let PackOutput { position, mut index, removed, .. } = out;
    io.force(file).await?;
    index.close();
    Ok(Ok(PackedFile { file, end: position, index, removed }))
}

async fn flush(io: &Io, file: FileId, out: &mut PackOutput, written: u64) -> Result<u64, IoError> {
    if out.bytes.is_empty() {
        return Ok(written);
    }
    let bytes = Bytes::from(core::mem::take(&mut out.bytes));
    let end = written + bytes.len() as u64;
    io.write(file, written, bytes).await?;
    Ok(end)
}

fn damaged(position: u64, base: u64, what: &str) -> IoError {
    let kind = IoErrorKind::Other;
    IoError { kind, detail: format!("segment {base} has damage at position {position} ({what}); run plimsoll verify") }
}

/// Whether this leftover is all that tells a start that a segment's name may come back after a power loss.
///
/// Crash story: the force after a merge's rename failed. The next start was short of space, and removed all temporary
/// files first. So it did not take the old segment's name away once more, and that segment stayed on the platter.
pub(crate) fn tells_of_unsafe_name(leftover: &str) -> bool {
    leftover.ends_with(name::MARKER) || leftover == packed::merged(layout::parent(layout::parent(leftover)))
}

#[cfg(test)]
mod tests {
    use super::{Range, within};

    #[test]
    fn what_is_within_a_range_is_found() {
        let offsets = [3, 4, 8, 20];
        for (range, found) in [
            (0..3, &[][..]),
            (0..4, &[3]),
            (3..9, &[3, 4, 8]),
            (9..9, &[]),
            (Range { start: 8, end: 1 }, &[]),
            (20..99, &[20]),
        ] {
            assert_eq!(within(&offsets, range.clone()), found, "{range:?}");
        }
    }
}
