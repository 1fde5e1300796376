//! The sidecar of a closed segment: a file with its index. So the index takes no memory while nobody reads the segment.
//! `format/sidecar.rs` has the bytes.
//!
//! The sidecar is written after a roll. It is not forced, and if that fails, nothing happens: it can be rebuilt from
//! the segment at any time. So nothing may rely on its content alone:
//!
//! - It is used only if it has the log id, the base offset, the end and the **fingerprint** of the segment. This
//!   process has computed the fingerprint itself, from the frames that recovery has read or that were published. So a
//!   sidecar that is old, or belongs to another segment or another copy of the log, is not used (crash story: *the
//!   index of another life*).
//! - Before a reader starts at a position from a sidecar, the frame there is decoded. It must have the offset that the
//!   sidecar says.
//! - Recovery does not use sidecars.
//!
//! If a check fails, the segment is read from its beginning, as if there were no sidecar, and a new one is written.

use crate::budget::account::Reservation;
use crate::effect::{FileId, IoErrorKind};
use crate::format::frame::{self, Decoded, LogId, Salt};
use crate::format::layout;
use crate::format::sidecar::SidecarEntry;
use crate::io::Io;
use crate::log::check::{CheckProgress, SegmentCheck};
use crate::log::index::{Index, IndexEntries};
use crate::log::{LogHandle, Segment};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::rc::Rc;
use alloc::string::String;
use bytes::Bytes;
use core::cell::RefCell;

pub(crate) use crate::format::sidecar::{FILE_BYTES_MAX, Sidecar, decode, encode};

/// The indexes of closed segments that are in memory, for all topics together. If they exceed the limit, those that
/// were not used for the longest time are dropped (P13).
#[derive(Clone)]
pub(crate) struct IndexCache(Rc<RefCell<IndexCacheState>>);

struct IndexCacheState {
    stride: u64,
    bytes_max: u64,
    bytes: Reservation,
    uses: u64,
    /// For each segment, identified by its open file: when its index was last used, and the index.
    kept: OrderedMap<FileId, (u64, CachedIndex)>,
    by_use: OrderedMap<u64, FileId>,
    /// The segments whose sidecar is being written.
    writing: OrderedSet<FileId>,
}

/// An index in memory.
#[derive(Clone)]
struct CachedIndex {
    places: Rc<IndexEntries>,
    /// Whether it was built from the frames, and not read from a sidecar.
    made: bool,
}

impl CachedIndex {
    fn bytes(&self) -> u64 {
        const OVERHEAD: usize = 160;
        (OVERHEAD + self.places.0.len() * size_of::<SidecarEntry>()) as u64
    }
}

impl IndexCacheState {
    fn trim(&mut self) {
        while self.bytes.bytes() > self.bytes_max {
            let (_, oldest) = self.by_use.pop_first().expect("bytes are counted");
            let (_, kept) = self.kept.remove(&oldest).expect("both know it");
            self.bytes.set(self.bytes.bytes() - kept.bytes());
        }
    }
}

impl IndexCache {
    /// `part`: what they take of the memory.
    pub(crate) fn new(stride: u64, bytes_max: u64, part: Reservation) -> IndexCache {
        IndexCache(Rc::new(RefCell::new(IndexCacheState {
            stride,
            bytes_max,
            bytes: part,
            uses: 0,
            kept: OrderedMap::new(),
            by_use: OrderedMap::new(),
            writing: OrderedSet::new(),
        })))
    }

    /// Creates the index of a new segment.
    pub(crate) fn new_index(&self) -> Index {
        Index::new(self.0.borrow().stride)
    }

    /// Keeps the index of a segment that has just been closed.
    pub(crate) fn keep_closed(&self, file: FileId, places: &Rc<IndexEntries>) {
        self.keep(file, CachedIndex { places: places.clone(), made: true });
    }

    fn keep(&self, file: FileId, kept: CachedIndex) {
        self.forget(file);
        let mut shared = self.0.borrow_mut();
        shared.uses += 1;
        let now = shared.uses;
        let bytes = shared.bytes.bytes() + kept.bytes();
        shared.bytes.set(bytes);
        shared.kept.insert(file, (now, kept));
        shared.by_use.insert(now, file);
        shared.trim();
    }

    /// Changes the limit.
    pub(crate) fn bound(&self, bytes_max: u64) {
        let mut shared = self.0.borrow_mut();
        shared.bytes_max = bytes_max;
        shared.trim();
    }

    fn get(&self, file: FileId) -> Option<CachedIndex> {
        let mut shared = self.0.borrow_mut();
        shared.uses += 1;
        let now = shared.uses;
        let (used, kept) = shared.kept.get_mut(&file)?;
        let before = core::mem::replace(used, now);
        let kept = kept.clone();
        shared.by_use.remove(&before);
        shared.by_use.insert(now, file);
        Some(kept)
    }

    /// Drops the index of a segment.
    pub(crate) fn forget(&self, file: FileId) {
        let mut shared = self.0.borrow_mut();
        if let Some((used, kept)) = shared.kept.remove(&file) {
            shared.by_use.remove(&used);
            let bytes = shared.bytes.bytes() - kept.bytes();
            shared.bytes.set(bytes);
        }
    }

    fn begin_writing(&self, file: FileId) -> bool {
        self.0.borrow_mut().writing.insert(file)
    }

    fn end_writing(&self, file: FileId) {
        self.0.borrow_mut().writing.remove(&file);
    }
}

/// What a reader has to know of a closed segment.
struct ClosedSegmentInfo {
    file: FileId,
    base: u64,
    end: u64,
    salt: Salt,
    fingerprint: u64,
    log_id: LogId,
    path: String,
}

/// The segment at `base`, if it still exists and is closed.
fn closed(log: &LogHandle, base: u64) -> Option<ClosedSegmentInfo> {
    let log = log.borrow();
    let segment: &Segment = log.segment_of(base).filter(|segment| segment.base == base)?;
    (log.active().base != base).then(|| ClosedSegmentInfo {
        file: segment.file,
        base,
        end: segment.end,
        salt: segment.salt,
        fingerprint: segment.index.fingerprint(),
        log_id: log.identity.id,
        path: layout::index(&log.identity.dir, base),
    })
}

/// Where to start reading a segment: at the frame that `pick` chooses from the index, or at the first frame.
pub(crate) async fn begin(
    io: &Io,
    log: &LogHandle,
    base: u64,
    pick: impl Fn(&IndexEntries) -> Option<SidecarEntry>,
) -> SidecarEntry {
    let first = SidecarEntry::first(base);
    let Some(closed) = closed(log, base) else {
        let log = log.borrow();
        let active = log.segments.back().filter(|segment| segment.base == base);
        return active.and_then(|segment| pick(segment.index.places())).unwrap_or(first);
    };
    let indexes = log.storage().indexes.clone();
    if closed.end <= indexes.0.borrow().stride {
        return first;
    }
    let kept = match indexes.get(closed.file) {
        Some(kept) => kept,
        None => match load(io, &closed).await {
            Some(places) => {
                let kept = CachedIndex { places: Rc::new(places), made: false };
                indexes.keep(closed.file, kept.clone());
                kept
            }
            None => rebuild(io, log, &indexes, &closed).await,
        },
    };
    let entry = pick(&kept.places).unwrap_or(first);
    if kept.made || entry == first || stands(io, log, &closed, entry).await {
        return entry;
    }
    indexes.forget(closed.file);
    let kept = rebuild(io, log, &indexes, &closed).await;
    pick(&kept.places).unwrap_or(first)
}

/// Reads the sidecar. `None` if there is none that belongs to this segment.
async fn load(io: &Io, closed: &ClosedSegmentInfo) -> Option<IndexEntries> {
    let (file, length) = io.open(closed.path.clone()).await.ok()?;
    let bytes = if length <= FILE_BYTES_MAX as u64 { io.read(file, 0, length as u32).await.ok() } else { None };
    io.close(file);
    let sidecar = decode(&bytes?)?;
    let is_of_it = sidecar.log_id == closed.log_id
        && sidecar.base == closed.base
        && sidecar.end == closed.end
        && sidecar.fingerprint == closed.fingerprint;
    is_of_it.then_some(IndexEntries(sidecar.entries))
}

/// Whether the frame of this entry really is at its position.
async fn stands(io: &Io, log: &LogHandle, closed: &ClosedSegmentInfo, entry: SidecarEntry) -> bool {
    const FRAME_BYTES_GUESSED: u64 = 4 << 10;
    let mut requested = io.scaled(FRAME_BYTES_GUESSED);
    loop {
        // Retention may have closed the file in the meantime.
        if !is_there(log, closed) {
            return false;
        }
        let left = closed.end.saturating_sub(entry.position);
        let Ok(bytes) = io.read(closed.file, entry.position, requested.min(left) as u32).await else { return false };
        match frame::decode(&bytes, closed.salt) {
            Decoded::Frame(frame) => return frame.offset == entry.offset,
            Decoded::NeedBytes(n) if n as u64 > requested && n as u64 <= left => requested = n as u64,
            _ => return false,
        }
    }
}

/// Builds the index from the frames, and writes the sidecar. If there is damage, the index ends before it, and no
/// sidecar is written. The reader then finds the damage itself.
async fn rebuild(io: &Io, log: &LogHandle, indexes: &IndexCache, segment: &ClosedSegmentInfo) -> CachedIndex {
    let check = SegmentCheck::begin(&log.borrow(), segment.base);
    let Some(mut check) = check else { return CachedIndex { places: Rc::default(), made: true } };
    let (places, is_intact) = loop {
        match check.read_on(io, log).await {
            CheckProgress::More => {}
            CheckProgress::Intact(places) => break (places, true),
            CheckProgress::Damaged(_) | CheckProgress::Gone => break (check.into_places(), false),
        }
    };
    let kept = CachedIndex { places, made: true };
    if is_intact && is_there(log, segment) {
        indexes.keep(segment.file, kept.clone());
        // The fingerprint may have been unknown until now.
        if let Some(segment) = closed(log, segment.base) {
            store(io, log, indexes, &segment, &kept.places).await;
        }
    }
    kept
}

/// Writes the sidecar of a segment that a roll has just closed.
pub(crate) async fn write(io: Io, log: LogHandle, base: u64, places: Rc<IndexEntries>) {
    let indexes = log.storage().indexes.clone();
    // The index of a short segment has one entry, for its beginning. That needs no sidecar.
    if let Some(closed) = closed(&log, base).filter(|_| places.0.len() > 1) {
        store(&io, &log, &indexes, &closed, &places).await;
    }
}

/// Writes the sidecar. If that fails, the file is removed, as far as possible.
async fn store(io: &Io, log: &LogHandle, indexes: &IndexCache, closed: &ClosedSegmentInfo, places: &IndexEntries) {
    // Two readers may have found at the same time that there is no sidecar.
    if log.borrow().space.full || !indexes.begin_writing(closed.file) {
        return;
    }
    let sidecar = Sidecar {
        log_id: closed.log_id,
        base: closed.base,
        end: closed.end,
        fingerprint: closed.fingerprint,
        entries: places.0.clone(),
    };
    let bytes = Bytes::from(encode(&sidecar));
    if let Some(file) = create(io, log, closed).await {
        let written = io.write(file, 0, bytes).await;
        io.close(file);
        if written.is_err() {
            let _ = io.remove(&closed.path).await;
        }
    }
    indexes.end_writing(closed.file);
}

fn is_there(log: &LogHandle, closed: &ClosedSegmentInfo) -> bool {
    log.borrow().segment_of(closed.base).is_some_and(|segment| segment.file == closed.file)
}

async fn create(io: &Io, log: &LogHandle, closed: &ClosedSegmentInfo) -> Option<FileId> {
    // Retention removes the sidecar of a segment that it takes out of the log. No new one may be created after that.
    if !is_there(log, closed) {
        return None;
    }
    match io.create(closed.path.clone()).await {
        Err(error) if error.kind == IoErrorKind::Exists => {
            io.remove(&closed.path).await.ok()?;
            if is_there(log, closed) { io.create(closed.path.clone()).await.ok() } else { None }
        }
        created => created.ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::vec;

    /// P13: the indexes that were used last stay in memory, within the limit.
    #[test]
    fn no_more_is_kept_than_the_bound_allows() {
        let places = || Rc::new(IndexEntries(vec![SidecarEntry::first(0); 5]));
        let one = CachedIndex { places: places(), made: true }.bytes();
        let indexes = IndexCache::new(1, 3 * one, Reservation::default());
        let is_kept = |file: u64| indexes.0.borrow().kept.contains_key(&FileId(file));
        (0..3).for_each(|file| indexes.keep_closed(FileId(file), &places()));
        assert!(indexes.get(FileId(0)).is_some());
        indexes.keep_closed(FileId(3), &places());
        assert_eq!([0, 1, 2, 3].map(is_kept), [true, false, true, true]);
        // An index that is added twice counts once.
        indexes.keep_closed(FileId(3), &places());
        assert_eq!(indexes.0.borrow().bytes.bytes(), 3 * one);
        indexes.bound(one);
        assert_eq!([0, 2, 3].map(is_kept), [false, false, true]);
        indexes.bound(one - 1);
        assert_eq!((is_kept(3), indexes.0.borrow().bytes.bytes(), indexes.0.borrow().by_use.len()), (false, 0, 0));
        // An index that is larger than the limit is not kept.
        indexes.keep_closed(FileId(9), &places());
        assert!(!is_kept(9) && indexes.get(FileId(9)).is_none());
    }
}
