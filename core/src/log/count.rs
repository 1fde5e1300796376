//! How many messages a range of offsets still has, for the counts and the lag of consumers.

use super::LogHandle;
use crate::units::Offset;
use core::ops::Range;

impl LogHandle {
    /// The offsets in the range, less those that retention, packing and compaction have removed. It is never too low.
    ///
    /// A segment knows how many messages it has lost, but not which, and only once this process has read it. So it can be too
    /// high for a segment that the range cuts, and for one that the scrub has not reached.
    pub(crate) fn messages_in(&self, range: Range<Offset>) -> u64 {
        let log = self.borrow();
        let (from, end) = (range.start.0.max(log.start), range.end.0);
        let mut count = end.saturating_sub(from);
        let first = log.segments.partition_point(|segment| segment.base <= from).saturating_sub(1);
        for (segment, next) in log.segments.range(first..).zip(log.segments.range(first..).skip(1)) {
            let inside = next.base.min(end).saturating_sub(segment.base.max(from));
            let left = (next.base - segment.base).saturating_sub(segment.removed);
            count -= inside.saturating_sub(left);
        }
        count
    }
}
