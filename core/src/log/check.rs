//! Checks a closed segment: reads all of its frames, and compares them with what the log says about it.
//!
//! A start does not read every closed segment. The rest is checked while the broker serves: when a reader needs an index,
//! or by the scrubber (`maintenance/scrub.rs`).

use super::index::{Index, IndexEntries};
use super::walk::{self, READ_BYTES_MAX, WalkEnd};
use super::{Log, LogHandle, Segment, SegmentHealth};
use crate::effect::FileId;
use crate::format::frame::Salt;
use crate::io::Io;
use alloc::rc::Rc;
use alloc::string::{String, ToString};

/// The check of one segment. It reads one piece at a time, so that the caller can pause.
pub(crate) struct SegmentCheck {
    base: u64,
    file: FileId,
    salt: Salt,
    /// The base offset of the next segment.
    next_base: u64,
    /// Where the frames end.
    end: u64,
    /// Where the next frame begins, and the offset that it must have.
    position: u64,
    expected: u64,
    /// How much is read at once. More than usual for a long frame.
    length: u64,
    index: Index,
    removed: u64,
}

/// What one piece has shown.
pub(crate) enum CheckProgress {
    /// The piece is valid, and there is more to read.
    More,
    /// The whole segment is valid. This is its index.
    Intact(Rc<IndexEntries>),
    /// There is damage.
    Damaged(SegmentDamage),
    /// The segment was packed or removed in the meantime.
    Gone,
}

/// Damage in a segment.
pub(crate) struct SegmentDamage {
    /// The first offset that can't be read.
    pub(crate) offset: u64,
    pub(crate) position: u64,
    pub(crate) reason: String,
}

impl LogHandle {
    /// The check of the first closed segment that begins at `from` or later. `unread_only`: leaves out the segments
    /// that this process has read already.
    pub(crate) fn next_check(&self, from: u64, unread_only: bool) -> Option<SegmentCheck> {
        let log = self.borrow();
        let segment = log.segments.iter().find(|segment| segment.base >= from && segment.needs_check(unread_only))?;
        SegmentCheck::begin(&log, segment.base)
    }

    /// The size of all segments that [`LogHandle::next_check`] would return.
    pub(crate) fn bytes_to_check(&self, unread_only: bool) -> u64 {
        let log = self.borrow();
        let closed = log.segments.iter().rev().skip(1);
        closed.filter(|segment| segment.needs_check(unread_only)).map(|segment| segment.end).sum()
    }

    /// The size of the segments that this process has not read yet.
    pub(crate) fn unchecked_bytes(&self) -> u64 {
        let log = self.borrow();
        log.segments.iter().filter(|segment| segment.checked == SegmentHealth::NotYet).map(|segment| segment.end).sum()
    }
}

impl Segment {
    fn needs_check(&self, unread_only: bool) -> bool {
        !unread_only || self.checked == SegmentHealth::NotYet
    }
}

impl SegmentCheck {
    /// `None`: there is no closed segment at `base`.
    pub(super) fn begin(log: &Log, base: u64) -> Option<SegmentCheck> {
        let at = log.segments.partition_point(|segment| segment.base < base);
        let (segment, next) = (log.segments.get(at).filter(|segment| segment.base == base)?, log.segments.get(at + 1)?);
        Some(SegmentCheck {
            base,
            file: segment.file,
            salt: segment.salt,
            next_base: next.base,
            end: segment.end,
            position: 0,
            expected: base,
            length: log.io.scaled(READ_BYTES_MAX),
            index: log.storage.indexes.new_index(),
            removed: 0,
        })
    }

    pub(crate) fn base(&self) -> u64 {
        self.base
    }

    pub(crate) fn file(&self) -> FileId {
        self.file
    }

    /// Everything before this position is checked.
    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    /// The index up to the place that was reached.
    pub(crate) fn into_places(mut self) -> Rc<IndexEntries> {
        Rc::new(self.index.close())
    }

    /// Reads the next piece. At the end of the segment, notes the result in the log.
    pub(crate) async fn read_on(&mut self, io: &Io, log: &LogHandle) -> CheckProgress {
        if self.position < self.end {
            if !self.is_there(log) {
                return CheckProgress::Gone;
            }
            let requested_bytes = self.length.min(self.end - self.position) as u32;
            let read = io.read(self.file, self.position, requested_bytes).await;
            if !self.is_there(log) {
                return CheckProgress::Gone;
            }
            let walked = read.map(|bytes| (bytes.len() < requested_bytes as usize, self.walk(io, &bytes)));
            let has_all = self.expected == self.next_base;
            let (position, reason) = match walked {
                Err(error) => (self.position, error.detail),
                Ok((_, WalkEnd::Stopped)) => (self.position, "a record is missing".to_string()),
                Ok((_, WalkEnd::Damaged(position)) | (true, WalkEnd::NeedBytes { position, .. })) if has_all => {
                    return self.finish_at(log, position);
                }
                Ok((_, WalkEnd::NeedBytes { position, bytes })) if has_all && position + bytes > self.end => {
                    return self.finish_at(log, position);
                }
                Ok((_, WalkEnd::Damaged(position))) => (position, "a damaged record".to_string()),
                Ok((true, WalkEnd::NeedBytes { position, .. })) => (position, "the file is too short".to_string()),
                Ok((_, WalkEnd::NeedBytes { position, bytes }))
                    if position < self.end && position + bytes > self.end =>
                {
                    (position, "a record that does not end".to_string())
                }
                Ok((_, WalkEnd::NeedBytes { position, bytes })) => {
                    (self.position, self.length) = (position, io.scaled(READ_BYTES_MAX).max(bytes));
                    if position < self.end {
                        return CheckProgress::More;
                    }
                    return self.finish(log);
                }
            };
            return self.damaged(log, position, reason);
        }
        self.finish(log)
    }

    /// Walks over the frames. Stops at a frame with another offset than expected.
    fn walk(&mut self, io: &Io, bytes: &[u8]) -> WalkEnd {
        let SegmentCheck { expected, index, removed, salt, position, .. } = self;
        walk::frames(io, bytes, *salt, *position, &walk::Verified::default(), |position, frame, _| {
            if frame.offset != *expected {
                return false;
            }
            *removed += frame.removed_offsets();
            index.add_frame(position, &frame);
            *expected += frame.count;
            true
        })
    }

    /// Only padding can follow. If that is damaged, the segment ends before it, as it does for a start.
    fn finish_at(&mut self, shared: &LogHandle, position: u64) -> CheckProgress {
        self.position = position;
        let mut log = shared.borrow_mut();
        if let Some(segment) = log.segments.find_mut(|it| it.file == self.file && position < it.end) {
            let before = core::mem::replace(&mut segment.end, position);
            log.resize(position, before);
        }
        drop(log);
        self.finish(shared)
    }

    /// The end of the frames was reached. If they are all there, the log learns what it did not know about the segment.
    fn finish(&mut self, log: &LogHandle) -> CheckProgress {
        if self.expected != self.next_base {
            return self.damaged(log, self.position, "the segment ends too early".to_string());
        }
        let places = Rc::new(self.index.close());
        let mut log = log.borrow_mut();
        let Some(segment) = log.segments.find_mut(|segment| segment.file == self.file) else {
            return CheckProgress::Gone;
        };
        (segment.index, segment.removed, segment.checked) = (self.index.clone(), self.removed, SegmentHealth::Intact);
        CheckProgress::Intact(places)
    }

    fn damaged(&self, log: &LogHandle, position: u64, reason: String) -> CheckProgress {
        let mut log = log.borrow_mut();
        if let Some(segment) = log.segments.find_mut(|segment| segment.file == self.file) {
            segment.checked = SegmentHealth::Damaged;
        }
        CheckProgress::Damaged(SegmentDamage { offset: self.expected, position, reason })
    }

    /// Whether the log still has this file. Otherwise it may be closed.
    pub(crate) fn is_there(&self, log: &LogHandle) -> bool {
        log.borrow().segment_of(self.base).is_some_and(|segment| segment.file == self.file)
    }
}
