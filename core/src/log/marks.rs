//! The marks of a log, which say how far its messages have come.

use crate::api::{ByLevel, Level};

/// The log start offset, and an exclusive end for each level: a message has reached a level when that end is above its
/// offset.
///
/// Invariant: `start ≤ durable ≤ written ≤ accepted` and `replicated ≤ durable`, and no mark goes back.
#[derive(Default)]
pub(super) struct Marks {
    start: u64,
    ends: ByLevel<u64>,
    /// The end that the start has found. Until the copies confirm it, the replicated mark is lower than it once was.
    recovered: u64,
}

impl Marks {
    /// After a start every message is durable, and it is unknown what the copies have.
    pub(super) fn recovered(start: u64, end: u64) -> Marks {
        debug_assert!(start <= end, "recovery refuses a log that ends before its start");
        let mut ends = ByLevel::default();
        for level in Level::without_copies() {
            ends[level] = end;
        }
        Marks { start, ends, recovered: end }
    }

    #[inline]
    pub(super) fn recovered_end(&self) -> u64 {
        self.recovered
    }

    /// The first offset that readers can get.
    #[inline]
    pub(super) fn start(&self) -> u64 {
        self.start
    }

    #[inline]
    pub(super) fn end(&self, level: Level) -> u64 {
        self.ends[level]
    }

    pub(super) fn ends(&self) -> ByLevel<u64> {
        self.ends
    }

    /// So many new messages have got their offsets.
    #[inline(always)]
    pub(super) fn accept(&mut self, count: u32) {
        self.ends[Level::Accepted] += u64::from(count);
    }

    /// The log's own file or the commit log has all messages below `end`. The other one may have been faster.
    #[inline]
    pub(super) fn advance_written(&mut self, end: u64) {
        assert!(end <= self.ends[Level::Accepted], "only accepted messages are written (P3)");
        self.ends[Level::Written] = self.ends[Level::Written].max(end);
    }

    /// The log's own file or the commit log has forced all messages below `end`. The other one may have been faster.
    #[inline]
    pub(super) fn advance_durable(&mut self, end: u64) {
        assert!(end <= self.ends[Level::Written], "only written messages are durable (P3)");
        self.ends[Level::Durable] = self.ends[Level::Durable].max(end);
    }

    /// Enough copies have all messages below `end`.
    pub(super) fn advance_replicated(&mut self, end: u64) {
        assert!(end <= self.ends[Level::Durable], "only durable messages are replicated (P18)");
        assert!(end >= self.ends[Level::Replicated], "the replicated mark never goes back (P18)");
        self.ends[Level::Replicated] = end;
    }

    /// Both slots of the watermark file have this start, forced.
    pub(super) fn advance_start(&mut self, start: u64) {
        assert!(start >= self.start, "the start of a log never goes back (P12)");
        assert!(start <= self.ends[Level::Durable].max(self.start), "only durable messages are removed (P12)");
        self.start = start;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_slower_of_two_forces_takes_no_mark_back() {
        let mut marks = Marks::recovered(2, 5);
        marks.accept(4);
        for end in [8, 6] {
            marks.advance_written(end);
            marks.advance_durable(end);
        }
        assert_eq!(Level::ALL.map(|level| marks.end(level)), [9, 8, 8, 0]);
    }

    #[test]
    #[should_panic(expected = "only written messages are durable")]
    fn p3_a_message_skips_no_level() {
        let mut marks = Marks::default();
        marks.accept(1);
        marks.advance_durable(1);
    }

    #[test]
    #[should_panic(expected = "never goes back")]
    fn p12_a_removed_message_stays_removed() {
        Marks::recovered(2, 5).advance_start(1);
    }
}
