//! How many messages a range of offsets still has, for the counts and the lag of consumers.

use super::LogHandle;
use crate::format::offset_tally::OffsetTally;
use crate::units::Offset;
use alloc::vec::Vec;
use core::ops::Range;

/// What packing and compaction have removed from a log. It answers for many consumers without a walk over the
/// segments for each (P13).
pub(crate) struct MessageCounts {
    start: u64,
    /// Readers have found no message in these offsets.
    skipped: Range<u64>,
    hidden: OffsetTally,
    /// The closed segments that have lost messages, in order.
    packed: Vec<PackedCounts>,
}

struct PackedCounts {
    offsets: Range<u64>,
    removed: u64,
    /// The sum of [`PackedCounts::removed_in`] for all segments before it.
    removed_before: u64,
}

impl LogHandle {
    /// How many messages from this offset on wait for an open transaction, with its own records.
    pub(crate) fn held_back(&self, from: Offset) -> u64 {
        let range = from.max(self.decided_end())..self.durable();
        if range.is_empty() { 0 } else { self.message_counts().between(range) }
    }

    pub(crate) fn message_counts(&self) -> MessageCounts {
        let (log, hidden) = (self.borrow(), self.hidden_offsets());
        let (mut packed, mut removed_before) = (Vec::new(), 0);
        for (segment, next) in log.segments.closed() {
            let removed = segment.removed.min(next.base - segment.base);
            if removed > 0 {
                let segment = PackedCounts { offsets: segment.base..next.base, removed, removed_before };
                removed_before += segment.removed_in(&segment.offsets, &hidden);
                packed.push(segment);
            }
        }
        let skipped = log.hints.hidden_tail().start..log.skip_hidden(log.hints.hidden_tail().start);
        MessageCounts { start: log.start(), skipped, hidden, packed }
    }
}

impl MessageCounts {
    /// Also counts the messages from this offset up to the log start. Their segments must not be removed yet.
    pub(crate) fn including_removed_from(self, start: Offset) -> MessageCounts {
        MessageCounts { start: start.0, ..self }
    }

    /// The offsets in the range, less those that are removed or hidden. It is never too low.
    ///
    /// A segment knows how many messages it has lost, but not which, and only once this process has read it. So it can
    /// be too high for a segment that the range cuts, and for one that the scrub has not reached.
    pub(crate) fn between(&self, range: Range<Offset>) -> u64 {
        let (start, end) = (range.start.0.max(self.start), range.end.0);
        // Whole segments count more exactly than their parts.
        let around = self.count(start..end.min(self.skipped.start)) + self.count(start.max(self.skipped.end)..end);
        around.min(self.count(start..end))
    }

    fn count(&self, range: Range<u64>) -> u64 {
        if range.is_empty() {
            return 0;
        }
        let begin = self.packed.partition_point(|segment| segment.offsets.end <= range.start);
        let end = self.packed.partition_point(|segment| segment.offsets.start < range.end);
        let removed = match &self.packed[begin..end] {
            [] => 0,
            [only] => only.removed_in(&range, &self.hidden),
            [first, .., last] => {
                let in_the_middle = last.removed_before - self.packed[begin + 1].removed_before;
                first.removed_in(&range, &self.hidden) + in_the_middle + last.removed_in(&range, &self.hidden)
            }
        };
        (range.end - range.start - removed).saturating_sub(self.hidden.count_in(range))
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
    pub(crate) fn add_gap(&mut self, gap: &Range<u64>) {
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

impl PackedCounts {
    /// How many of its removed messages are certainly in this range, which overlaps it. Its hidden offsets may be
    /// among the removed ones, and are no messages.
    fn removed_in(&self, range: &Range<u64>, hidden: &OffsetTally) -> u64 {
        let outside = range.start.saturating_sub(self.offsets.start) + self.offsets.end.saturating_sub(range.end);
        let inside = range.start.max(self.offsets.start)..range.end.min(self.offsets.end);
        self.removed.saturating_sub(outside + hidden.count_in(inside))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_segments_count_exactly_and_cut_ones_never_too_low() {
        let packed = [(10..20, 8, 0), (30..40, 10, 8), (40..50, 3, 18)];
        let packed = packed.map(|(offsets, removed, removed_before)| PackedCounts { offsets, removed, removed_before });
        let counts = MessageCounts { start: 5, skipped: 0..0, hidden: OffsetTally::default(), packed: packed.into() };
        for (start, end, expected) in [(0, 60, 34), (10, 20, 2), (15, 20, 2), (19, 45, 16), (20, 30, 10), (50, 9, 0)] {
            assert_eq!(counts.between(Offset(start)..Offset(end)), expected, "{start}..{end}");
        }
    }

    #[test]
    fn p24_a_hidden_offset_that_was_removed_is_subtracted_once() {
        let mut hidden = OffsetTally::default();
        hidden.add(0, 2..5);
        hidden.add(10, 14..16);
        let packed = Vec::from([PackedCounts { offsets: 0..10, removed: 4, removed_before: 0 }]);
        let counts = MessageCounts { start: 0, skipped: 18..20, hidden, packed };
        for (start, end, expected) in [(0, 20, 12), (0, 5, 2), (14, 16, 0), (18, 20, 0)] {
            assert_eq!(counts.between(Offset(start)..Offset(end)), expected, "{start}..{end}");
        }
    }

    #[test]
    fn p24_hidden_offsets_before_a_packed_segment_are_no_messages() {
        let mut hidden = OffsetTally::default();
        hidden.add(0, 2..5);
        let packed = Vec::from([PackedCounts { offsets: 10..20, removed: 4, removed_before: 0 }]);
        assert_eq!(MessageCounts { start: 0, skipped: 0..0, hidden, packed }.between(Offset(0)..Offset(20)), 13);
    }
}
