//! The cache of compressed and of large plain batches, for all topics together. Without it, a consumer that takes one
//! message at a time would read, verify and unpack a whole batch for each.
//!
//! A batch is cut into [`UnpackedPiece`]s with their own allocations. So a reader walks over few messages to find its
//! own, and its reply keeps only those alive. The cache has *windows*: consecutive pieces of one batch.
//!
//! A queue reads its partitions in turn, and their batches may not all fit. If the least recently used one were
//! dropped, every read would miss. So a window is only halved, and keeps what its last reader needs next. The order
//! is that of GreedyDual-Size: large windows come first, and unused ones lose their priority over time.

use super::walk::SegmentVersion;
use crate::budget::account::Reservation;
use crate::budget::memory::Memory;
use crate::effect::{EffectId, FileId};
use crate::io::Io;
use alloc::collections::{BTreeMap, VecDeque};
use alloc::rc::Rc;
use bytes::Bytes;
use core::cell::RefCell;
use core::ops::Range;

/// The size of the cache, if `--memory` leaves so much.
const BYTES_MAX: u64 = 16 << 20;
/// The memory of a window and of a piece, beside the frames.
const WINDOW_BYTES: u64 = 384;
const PIECE_BYTES: u64 = 128;

/// Some messages of a compressed batch, as plain frames without gaps. Offsets that no frame has are gaps.
pub(super) struct UnpackedPiece {
    pub(super) offsets: Range<u64>,
    pub(super) frame: Bytes,
}

impl UnpackedPiece {
    pub(super) fn memory(&self) -> u64 {
        PIECE_BYTES + self.frame.len() as u64
    }
}

/// Where a compressed batch is stored.
#[derive(Clone, Copy)]
pub(super) struct BatchLocation {
    /// A segment that is compacted or healed gets another file, so no removed message comes back from the cache.
    pub(super) file: FileId,
    pub(super) origin: SegmentVersion,
    pub(super) position: u64,
    pub(super) end_position: u64,
    pub(super) end_offset: u64,
    /// It is stored as plain messages, so no reader could get it in another form.
    pub(super) is_plain: bool,
}

/// A cache of verified and unpacked batches, shared by all topics.
#[derive(Clone, Default)]
pub(crate) struct UnpackedCache(Rc<RefCell<UnpackedCacheState>>);

#[derive(Default)]
struct UnpackedCacheState {
    bytes_max: u64,
    bytes: Reservation,
    /// They don't overlap.
    windows: BTreeMap<WindowKey, UnpackedWindow>,
    by_rank: BTreeMap<Rank, WindowKey>,
    /// The priority of the window that was halved last. None has a lower one.
    floor: u64,
    last_sequence: u64,
    /// For each [`UnpackPermit`], in order. The first one is granted.
    permits: VecDeque<EffectId>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct WindowKey {
    file: FileId,
    end_offset: u64,
}

/// The window with the lowest one is halved next.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    priority: u64,
    sequence: u64,
}

struct UnpackedWindow {
    location: BatchLocation,
    /// Never empty.
    pieces: VecDeque<UnpackedPiece>,
    memory: u64,
    /// Where its last reader continues.
    cursor: u64,
    rank: Rank,
}

impl UnpackedCache {
    /// `part`: what it takes of the memory.
    pub(crate) fn new(part: Reservation) -> UnpackedCache {
        UnpackedCache(Rc::new(RefCell::new(UnpackedCacheState { bytes: part, ..UnpackedCacheState::default() })))
    }

    /// Sets the limit to a quarter of the memory for caches. If that runs out, the other caches shrink to half of it.
    pub(crate) fn fit_into(&self, io: &Io, memory: &Memory) {
        self.bound(io.scaled(BYTES_MAX).min(memory.left_for_caches() / 4));
    }

    fn bound(&self, bytes_max: u64) {
        let mut shared = self.0.borrow_mut();
        shared.bytes_max = bytes_max;
        shared.trim();
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.borrow().windows.is_empty()
    }

    pub(super) fn contains(&self, file: FileId, offset: u64) -> bool {
        self.location_of(file, offset).is_some()
    }

    /// Where the batch with this offset is stored, if the cache has that offset.
    pub(super) fn location_of(&self, file: FileId, offset: u64) -> Option<BatchLocation> {
        let shared = self.0.borrow();
        let (_, window) = shared.windows.range(ending_after(file, offset)).next()?;
        (window.pieces[0].offsets.start <= offset).then_some(window.location)
    }

    /// Passes the piece with this offset to `take`, which returns where its reader continues. False if there is none.
    pub(super) fn read(
        &self,
        file: FileId,
        offset: u64,
        take: impl FnOnce(&UnpackedPiece, &BatchLocation) -> u64,
    ) -> bool {
        let shared = &mut *self.0.borrow_mut();
        let Some((key, window)) = shared.windows.range_mut(ending_after(file, offset)).next() else { return false };
        let piece = &window.pieces[window.pieces.partition_point(|piece| piece.offsets.end <= offset)];
        if piece.offsets.start > offset {
            return false;
        }
        window.cursor = take(piece, &window.location);
        let priority = priority(shared.floor, window.memory, window.cursor >= key.end_offset);
        if priority != window.rank.priority {
            shared.by_rank.remove(&window.rank);
            shared.last_sequence += 1;
            window.rank = Rank { priority, sequence: shared.last_sequence };
            shared.by_rank.insert(window.rank, *key);
        }
        true
    }

    /// Keeps the pieces of a batch around `cursor`, where its reader continues, up to those that the cache has already.
    pub(super) fn insert(&self, location: BatchLocation, mut pieces: VecDeque<UnpackedPiece>, cursor: u64) {
        let mut shared = self.0.borrow_mut();
        let (file, offset) = (location.file, cursor.min(location.end_offset - 1));
        let later = ending_after(file, offset);
        let before = shared.windows.range(WindowKey { file, end_offset: 0 }..later.start).next_back();
        let start = before.map_or(0, |(key, _)| key.end_offset);
        let end = shared.windows.range(later).next().map_or(u64::MAX, |(_, window)| window.pieces[0].offsets.start);
        pieces.retain(|piece| start <= piece.offsets.start && piece.offsets.end <= end);
        shared.add(location, pieces, cursor);
        shared.trim();
    }

    /// Drops the batches of a segment file that nobody can read any more.
    pub(super) fn forget(&self, file: FileId) {
        let shared = &mut *self.0.borrow_mut();
        for (_, window) in shared.windows.extract_if(ending_after(file, 0), |_, _| true) {
            shared.by_rank.remove(&window.rank);
            shared.bytes.set(shared.bytes.bytes() - window.memory);
        }
    }

    /// Whether a task has the permit.
    pub(super) fn is_busy(&self) -> bool {
        !self.0.borrow().permits.is_empty()
    }

    /// Waits until all tasks that have asked before have dropped their permits.
    pub(super) async fn permit(&self, io: &Io) -> UnpackPermit {
        let must_wait = self.is_busy();
        let id = if must_wait { io.park() } else { EffectId(io.unique()) };
        self.0.borrow_mut().permits.push_back(id);
        let permit = UnpackPermit { cache: self.clone(), io: io.clone(), id };
        if must_wait {
            // This is no effect, and can't fail.
            let _ = io.wait(id).await;
        }
        permit
    }
}

impl UnpackedCacheState {
    fn add(&mut self, location: BatchLocation, mut pieces: VecDeque<UnpackedPiece>, cursor: u64) {
        let Some(last) = pieces.back() else { return };
        let key = WindowKey { file: location.file, end_offset: last.offsets.end };
        pieces.shrink_to_fit();
        let memory = WINDOW_BYTES + pieces.iter().map(UnpackedPiece::memory).sum::<u64>();
        self.bytes.set(self.bytes.bytes() + memory);
        self.last_sequence += 1;
        let priority = priority(self.floor, memory, cursor >= key.end_offset);
        let rank = Rank { priority, sequence: self.last_sequence };
        self.by_rank.insert(rank, key);
        let replaced = self.windows.insert(key, UnpackedWindow { location, pieces, memory, cursor, rank });
        assert!(replaced.is_none(), "windows don't overlap");
    }

    fn trim(&mut self) {
        while self.bytes.bytes() > self.bytes_max {
            let (rank, key) = self.by_rank.pop_first().expect("bytes are counted");
            let UnpackedWindow { location, mut pieces, memory, cursor, .. } =
                self.windows.remove(&key).expect("both know it");
            self.floor = rank.priority;
            self.bytes.set(self.bytes.bytes() - memory);
            let half = pieces.len() / 2;
            pieces.retain(|piece| piece.offsets.end > cursor);
            pieces.truncate(half);
            self.add(location, pieces, cursor);
        }
    }
}

/// The priority of a window that is used now. One that was read to its end is the first to go.
fn priority(floor: u64, memory: u64, is_finished: bool) -> u64 {
    if is_finished { floor } else { floor + 1 + BYTES_MAX / memory }
}

fn ending_after(file: FileId, offset: u64) -> Range<WindowKey> {
    WindowKey { file, end_offset: offset + 1 }..WindowKey { file, end_offset: u64::MAX }
}

/// The right to unpack a batch that takes several turns. Only one task has it, so a thousand consumers need no more
/// memory for that than one (P13), and those that want the same batch find it in the cache.
pub(super) struct UnpackPermit {
    cache: UnpackedCache,
    io: Io,
    id: EffectId,
}

impl Drop for UnpackPermit {
    fn drop(&mut self) {
        let permits = &mut self.cache.0.borrow_mut().permits;
        if permits.pop_front_if(|id| *id == self.id).is_none() {
            // Its task was cancelled while it waited. The `Io` forgets the id when that is completed.
            permits.retain(|id| *id != self.id);
            self.io.unpark(self.id);
        } else if let Some(next) = permits.front() {
            self.io.unpark(*next);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effect::Outcome;
    use crate::io::{EffectOwner, TaskId, poll};
    use alloc::boxed::Box;

    /// A batch has so many messages, each in a piece of 1 KiB.
    const BATCH: u64 = 256;

    fn cache_for(batches: u64) -> UnpackedCache {
        let cache = UnpackedCache::default();
        cache.bound(batches * (WINDOW_BYTES + (BATCH << 10)));
        cache
    }

    /// Reads one message. Returns 1 if its batch had to be unpacked.
    fn misses(cache: &UnpackedCache, file: u64, offset: u64) -> u64 {
        let take = |piece: &UnpackedPiece, location: &BatchLocation| {
            assert_eq!((location.file, piece.offsets.start), (FileId(file), offset));
            offset + 1
        };
        if cache.read(FileId(file), offset, take) {
            return 0;
        }
        let (end_offset, origin) =
            ((offset + 1).next_multiple_of(BATCH), SegmentVersion { base: 0, removed: 0, heals: 0 });
        let frame = Bytes::from_static(&[0; 1024 - PIECE_BYTES as usize]);
        let pieces =
            (end_offset - BATCH..end_offset).map(|at| UnpackedPiece { offsets: at..at + 1, frame: frame.clone() });
        let location =
            BatchLocation { file: FileId(file), origin, position: 0, end_position: 0, end_offset, is_plain: false };
        cache.insert(location, pieces.collect(), offset + 1);
        let shared = cache.0.borrow();
        assert!(shared.bytes.bytes() <= shared.bytes_max && shared.by_rank.len() == shared.windows.len());
        1
    }

    #[test]
    fn readers_whose_batches_do_not_all_fit_still_hit_mostly() {
        // In partitions of their own, and at different offsets of one.
        for (readers, files, distance) in [(32, 32, 0), (32, 1, 100)] {
            let (cache, mut missed) = (cache_for(4), 0);
            for offset in 0..4 * BATCH {
                for reader in 0..readers {
                    missed += misses(&cache, reader % files, reader * distance + offset);
                }
            }
            assert!(missed < readers * 4 * BATCH / 10, "{files} files: {missed}");
        }
    }

    #[test]
    fn abandoned_windows_make_room_over_time() {
        let cache = cache_for(2);
        for file in 1..1000 {
            misses(&cache, file, 7);
        }
        let read = |batches: Range<u64>| -> u64 {
            (batches.start * BATCH..batches.end * BATCH).map(|offset| misses(&cache, 0, offset)).sum()
        };
        read(0..100);
        assert!(read(100..110) <= 20);
        cache.bound(0);
        assert!(cache.is_empty() && cache.0.borrow().bytes.bytes() == 0);
    }

    #[test]
    fn the_permit_passes_over_a_cancelled_task() {
        let (cache, io) = (UnpackedCache::default(), Io::new().owned_by(EffectOwner::Task(TaskId::ONLY)));
        let [mut first, mut cancelled, mut last] = [(); 3].map(|()| Box::pin(cache.permit(&io)));
        let resume_all = || {
            while let Some(id) = io.next_to_continue() {
                io.complete(id, Ok(Outcome::Done));
            }
        };
        let permit = poll(first.as_mut()).expect("nobody has it");
        assert!(poll(cancelled.as_mut()).is_none() && poll(last.as_mut()).is_none());
        drop(cancelled);
        resume_all();
        assert!(poll(last.as_mut()).is_none());
        drop(permit);
        resume_all();
        assert!(poll(last.as_mut()).is_some());
        assert!(!cache.is_busy());
    }
}
