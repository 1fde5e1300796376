//! What a running log has to know about the healing of its files (`damage/heal/running.rs`).

use super::index::Index;
use super::{Log, LogHandle, SegmentHealth};
use crate::effect::FileId;
use crate::format::log_file::LogFile;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::{Instant, Offset};
use alloc::vec::Vec;
use core::cell::Cell;

/// The state of healing in one log.
#[derive(Debug, Default)]
pub(super) struct HealingState {
    /// An offset that a reader could not read.
    pub(super) unreadable: Cell<Option<u64>>,
    /// The segments in which readers have met damage that no copy can heal, each with the last such offset.
    met_by_readers: OrderedMap<FileId, Offset>,
    /// The base offset of the segment that is being healed. That segment is neither packed nor removed meanwhile.
    pub(super) segment: Option<u64>,
    /// The files that could not be healed, each with the time of the last attempt.
    failed: OrderedMap<LogFile, Instant>,
}

/// Whether a segment can be healed.
pub(crate) enum Healable {
    /// The segment is closed, and has this end offset. From now on it is neither packed nor removed, until
    /// [`LogHandle::healing_ended`].
    Now(Offset),
    /// The segment is being packed.
    Later,
    /// The segment is below the log start offset.
    Gone,
    /// The segment is the active one. Only a file that does not grow can be replaced.
    Active { is_empty: bool, is_closing: bool },
}

/// The healed file that has replaced the file of a closed segment.
pub(crate) struct HealedSegment {
    pub(crate) base: u64,
    pub(crate) file: FileId,
    pub(crate) end: u64,
    pub(crate) index: Index,
    pub(crate) removed: u64,
}

impl LogHandle {
    /// Takes the offset that a reader has failed to read since the last call, if any.
    pub(crate) fn take_unreadable(&self) -> Option<Offset> {
        self.borrow().healing.unreadable.take().map(Offset)
    }

    /// Counts the segment that contains `offset` as damaged, because a reader has failed there. The scrub may not read
    /// that segment for days, or not while it is active.
    pub(crate) fn count_as_damaged(&self, offset: Offset) {
        let log = &mut *self.borrow_mut();
        let met = log.segment_of(offset.0).map(|segment| (segment.file, offset));
        log.healing.met_by_readers.retain(|file, _| log.segments.iter().any(|segment| segment.file == *file));
        log.healing.met_by_readers.extend(met);
    }

    /// The offsets that [`LogHandle::count_as_damaged`] has recorded, at most one for each segment.
    pub(crate) fn counted_as_damaged(&self) -> Vec<Offset> {
        self.borrow().healing.met_by_readers.values().copied().collect()
    }

    /// Forgets the read failure at `offset`, which can be read again.
    pub(crate) fn count_as_readable(&self, offset: Offset) {
        let healing = &mut self.borrow_mut().healing;
        healing.met_by_readers.retain(|_, met| *met != offset);
        healing.unreadable.update(|unreadable| unreadable.filter(|unreadable| *unreadable != offset.0));
    }

    /// Begins to heal the segment with this base offset, if that is possible.
    pub(crate) fn begin_healing(&self, Offset(base): Offset) -> Healable {
        let log = &mut *self.borrow_mut();
        match log.segments.iter().map(|segment| segment.base).find(|next| *next > base) {
            Some(next) if next <= log.start() => Healable::Gone,
            Some(_) if log.packing.segment == Some(base) => Healable::Later,
            Some(next) => {
                log.healing.segment = Some(base);
                Healable::Now(Offset(next))
            }
            None => Healable::Active { is_empty: log.next() == base, is_closing: log.retention.rolls },
        }
    }

    /// Records the end of an attempt to heal a file. `failed`: the time of the failure, or `None` on success.
    pub(crate) fn healing_ended(&self, file: LogFile, failed: Option<Instant>) {
        let log = &mut *self.borrow_mut();
        log.healing.segment = None;
        match failed {
            Some(at) => log.healing.failed.insert(file, at),
            None => log.healing.failed.remove(&file),
        };
    }

    pub(crate) fn forget_failed_heals(&self) {
        self.borrow_mut().healing.failed.clear();
    }

    /// Requests a new watermark file, which the next anchoring writes (`log/anchor.rs`).
    pub(crate) fn renew_watermark(&self) {
        self.borrow_mut().watermark.want_renewal();
    }

    /// Switches a segment to its healed file. Returns the old file, which the caller must close.
    pub(crate) fn use_healed(&self, HealedSegment { base, file, end, mut index, removed }: HealedSegment) -> FileId {
        let log = &mut *self.borrow_mut();
        let segment = log.segments.find_mut(|segment| segment.base == base).expect("it was kept");
        let (old, old_end) = (segment.file, segment.end);
        index.close();
        (segment.file, segment.end, segment.index, segment.removed) = (file, end, index, removed);
        (segment.checked, segment.heals) = (SegmentHealth::Intact, segment.heals + 1);
        log.storage.indexes.forget(old);
        log.resize(end, old_end);
        log.restart_compaction();
        old
    }

    /// The time of the last attempt to heal this file, if that attempt has failed.
    #[inline]
    pub(crate) fn healing_failed(&self, file: &LogFile) -> Option<Instant> {
        self.borrow().healing_failed(file)
    }

    /// How many of the files that are still in use could not be healed.
    pub(crate) fn unhealed_count(&self) -> u64 {
        self.borrow().unhealed_files().count() as u64
    }
}

impl Log {
    /// The time of the last attempt to heal this file, if that attempt has failed.
    pub(super) fn healing_failed(&self, file: &LogFile) -> Option<Instant> {
        self.healing.failed.get(file).copied()
    }

    /// The files that are still in use, and could not be healed.
    pub(super) fn unhealed_files(&self) -> impl Iterator<Item = &LogFile> {
        let is_in_use = |file: &&LogFile| !matches!(file, LogFile::Segment(base) if self.segment_of(*base).is_none());
        self.healing.failed.keys().filter(is_in_use)
    }

    /// The number of segments in which damage was found, and of other files that can't be healed.
    pub(super) fn damaged_files(&self) -> u64 {
        let met = &self.healing.met_by_readers;
        let damaged =
            self.segments.iter().filter(|it| it.checked == SegmentHealth::Damaged || met.contains_key(&it.file));
        let files = damaged.map(|segment| LogFile::Segment(segment.base)).chain(self.unhealed_files().cloned());
        files.collect::<OrderedSet<_>>().len() as u64
    }
}
