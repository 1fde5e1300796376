//! How many messages a range of offsets still has, for the counts and the lag of consumers.

use super::LogHandle;
use crate::units::Offset;
use alloc::vec::Vec;
use core::ops::Range;

/// What packing and compaction have removed from a log. It answers for many consumers without a walk over the
/// segments for each (P13).
pub(crate) struct MessageCounts {
    start: u64,
    /// The closed segments that have lost messages, in order.
    packed: Vec<Packed>,
}

struct Packed {
    offsets: Range<u64>,
    removed: u64,
    /// The sum for all segments before it.
    removed_before: u64,
}

impl LogHandle {
    pub(crate) fn message_counts(&self) -> MessageCounts {
        let log = self.borrow();
        let (mut packed, mut removed_before) = (Vec::new(), 0);
        for (segment, next) in log.segments.iter().zip(log.segments.iter().skip(1)) {
            let removed = segment.removed.min(next.base - segment.base);
            if removed > 0 {
                packed.push(Packed { offsets: segment.base..next.base, removed, removed_before });
                removed_before += removed;
            }
        }
        MessageCounts { start: log.start, packed }
    }
}

impl MessageCounts {
    /// The offsets in the range, less those that retention, packing and compaction have removed. It is never too low.
    ///
    /// A segment knows how many messages it has lost, but not which, and only once this process has read it. So it can
    /// be too high for a segment that the range cuts, and for one that the scrub has not reached.
    pub(crate) fn between(&self, range: Range<Offset>) -> u64 {
        let range = range.start.0.max(self.start)..range.end.0;
        if range.is_empty() {
            return 0;
        }
        let first = self.packed.partition_point(|segment| segment.offsets.end <= range.start);
        let end = self.packed.partition_point(|segment| segment.offsets.start < range.end);
        let removed = match &self.packed[first..end] {
            [] => 0,
            [only] => only.removed_in(&range),
            [first, .., last] => {
                let in_the_middle = last.removed_before - first.removed_before - first.removed;
                first.removed_in(&range) + in_the_middle + last.removed_in(&range)
            }
        };
        range.end - range.start - removed
    }
}

/// The highest gap that a reader was sent. A consumer that acknowledges only messages stays before it, and lags by
/// none.
#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct LastGap {
    start: u64,
    end: u64,
}

impl LastGap {
    pub(crate) fn note(&mut self, gap: &Range<u64>) {
        if gap.end > self.end {
            let start = if gap.start <= self.end { self.start.min(gap.start) } else { gap.start };
            *self = LastGap { start, end: gap.end };
        }
    }

    /// The first offset from `position` on that may have a message.
    pub(crate) fn skip(self, position: Offset) -> Offset {
        if (self.start..self.end).contains(&position.0) { Offset(self.end) } else { position }
    }
}

impl Packed {
    /// How many of its removed messages are certainly in this range, which overlaps it.
    fn removed_in(&self, range: &Range<u64>) -> u64 {
        let outside = range.start.saturating_sub(self.offsets.start) + self.offsets.end.saturating_sub(range.end);
        self.removed.saturating_sub(outside)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_segments_count_exactly_and_cut_ones_never_too_low() {
        let packed = [(10..20, 8, 0), (30..40, 10, 8), (40..50, 3, 18)];
        let packed = packed.map(|(offsets, removed, removed_before)| Packed { offsets, removed, removed_before });
        let counts = MessageCounts { start: 5, packed: packed.into() };
        for (start, end, expected) in [(0, 60, 34), (10, 20, 2), (15, 20, 2), (19, 45, 16), (20, 30, 10), (50, 9, 0)] {
            assert_eq!(counts.between(Offset(start)..Offset(end)), expected, "{start}..{end}");
        }
    }
}
