//! The segment files of a log.

use super::index::Index;
use crate::effect::FileId;
use crate::format::frame::Salt;
use crate::units::Instant;
use alloc::collections::VecDeque;
use core::ops::{Deref, Range};

/// The segments of a log, the oldest first. It can be read like a list, and changed only by its methods.
///
/// Invariant: the base offsets ascend, and the last segment, which is the active one, is never removed.
#[derive(Default)]
pub(super) struct Segments(VecDeque<Segment>);

impl Deref for Segments {
    type Target = VecDeque<Segment>;

    #[inline]
    fn deref(&self) -> &VecDeque<Segment> {
        &self.0
    }
}

impl Segments {
    pub(super) fn recovered(segments: VecDeque<Segment>) -> Segments {
        let segments = Segments(segments);
        debug_assert!(segments.closed().all(|(segment, next)| segment.base < next.base), "recovery sorts the segments");
        segments
    }

    #[inline]
    pub(super) fn active(&self) -> &Segment {
        self.0.back().expect("a log has an active segment")
    }

    #[inline]
    pub(super) fn active_mut(&mut self) -> &mut Segment {
        self.0.back_mut().expect("a log has an active segment")
    }

    /// Each closed segment with the next one, at whose base offset it ends.
    pub(super) fn closed(&self) -> impl DoubleEndedIterator<Item = (&Segment, &Segment)> {
        self.0.iter().zip(self.0.iter().skip(1))
    }

    pub(super) fn at_mut(&mut self, index: usize) -> &mut Segment {
        &mut self.0[index]
    }

    pub(super) fn find_mut(&mut self, is_requested: impl Fn(&Segment) -> bool) -> Option<&mut Segment> {
        self.0.iter_mut().find(|segment| is_requested(segment))
    }

    /// Adds the new active segment.
    pub(super) fn push(&mut self, segment: Segment) {
        assert!(self.0.back().is_none_or(|last| last.base < segment.base), "an empty segment is never rolled");
        self.0.push_back(segment);
    }

    /// Removes the oldest segment, if all its offsets are below `start`.
    pub(super) fn pop_below(&mut self, start: u64) -> Option<Segment> {
        if self.0.get(1)?.base <= start { self.0.pop_front() } else { None }
    }

    /// Removes the segments at these indexes, whose frames the segment before them has got.
    pub(super) fn remove_merged(&mut self, indexes: Range<usize>) {
        assert!(indexes.end < self.0.len(), "only closed segments are merged");
        self.0.drain(indexes);
    }
}

/// One segment file.
#[derive(Debug)]
pub(crate) struct Segment {
    /// The offset of its first frame. The file is named after it.
    pub(crate) base: u64,
    pub(crate) file: FileId,
    pub(crate) salt: Salt,
    /// Where the frames end, including frames that have a place but are not written yet.
    pub(crate) end: u64,
    /// Has no entries once the segment is closed.
    pub(crate) index: Index,
    /// How many offsets packing has removed. Runs stand for them.
    pub(crate) removed: u64,
    /// How many unconfirmed messages it had when it was packed. `None`: it was not packed since the start.
    pub(crate) kept: Option<u64>,
    /// How often it was healed or rewritten since the start. That can move its frames.
    pub(crate) heals: u32,
    pub(crate) checked: SegmentHealth,
    /// When this process has begun it, or found it. No earlier segment has got a message since.
    pub(crate) begun: Instant,
}

/// What is known about the frames of a segment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum SegmentHealth {
    /// This process has not read them yet. So `removed` and the fingerprint of the index are not known.
    NotYet,
    /// This process has read or written all of them.
    Intact,
    /// Some of them can't be read.
    Damaged,
}
