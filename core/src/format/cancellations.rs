//! The jobs of a work queue that were cancelled. They stay cancelled when a share group resets the queue (P15).
//!
//! The journal records them with empty runs, which earlier releases skip:
//!
//! - A confirmation that ends with [`MARK`] is a cancellation.
//! - A `take` with only empty runs lists all cancellations: [`Cancellations::forgotten_below`], and then the first
//!   offset and the end of each range. It follows the last page of a checkpoint.
//! - In that list a range that ends before it begins is [`Cancellations::skipped`], reversed. It has no offsets, so
//!   earlier releases ignore it.
//! - A failed job that was retried counts as cancelled, but its id stays in use (P16). Its confirmation ends with
//!   [`RETRIED`] and [`MARK`], and in the list it also has an empty range at its offset.
//!
//! They matter only after a reset has moved the queue back before one of them. That reset needs a format feature.

use super::journal::OffsetRun;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::ops::Range;

pub(crate) const MARK: OffsetRun = (0, 0);
pub(crate) const RETRIED: OffsetRun = (1, 0);
/// So many retried jobs are remembered as such (P13).
const RETRIED_MAX: usize = 1 << 13;
/// The memory for a range, and its bytes in the list.
const RANGE_MEMORY: u64 = 40;
const RANGE_BYTES: u64 = 24;

/// The offsets of the cancelled jobs of one work queue.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Cancellations {
    /// The end of each range by its first offset. No two touch.
    ranges: BTreeMap<u64, u64>,
    /// The jobs that are in `ranges` because they were retried.
    retried: BTreeSet<u64>,
    /// Cancellations below this offset may be missing.
    pub(crate) forgotten_below: u64,
    /// A move of the queue may have passed these jobs before they were done. One range covers all moves.
    pub(crate) skipped: Range<u64>,
}

impl Cancellations {
    pub(crate) fn from_list(ranges: Vec<Range<u64>>, forgotten_below: u64) -> Cancellations {
        let mut cancellations = Cancellations { forgotten_below, ..Cancellations::default() };
        for range in ranges {
            if range.start == range.end {
                cancellations.add_retried(range.start..range.start.saturating_add(1));
            }
            cancellations.add_skipped(range.end..range.start);
            cancellations.insert(range);
        }
        cancellations
    }

    /// What [`Cancellations::from_list`] reads.
    pub(crate) fn list(&self) -> Vec<Range<u64>> {
        let reversed = (!self.skipped.is_empty()).then_some(self.skipped.end..self.skipped.start);
        self.ranges().chain(reversed).chain(self.retried.iter().map(|job| *job..*job)).collect()
    }

    pub(crate) fn add_retried(&mut self, jobs: Range<u64>) {
        self.retried.extend(jobs.take(RETRIED_MAX));
        while self.retried.len() > RETRIED_MAX {
            self.retried.pop_first();
        }
    }

    pub(crate) fn is_retried(&self, job: u64) -> bool {
        self.retried.contains(&job)
    }

    pub(crate) fn add_skipped(&mut self, jobs: Range<u64>) {
        if self.skipped.is_empty() && !jobs.is_empty() {
            self.skipped = jobs;
        } else if !jobs.is_empty() {
            self.skipped = self.skipped.start.min(jobs.start)..self.skipped.end.max(jobs.end);
        }
    }

    pub(crate) fn ranges(&self) -> impl ExactSizeIterator<Item = Range<u64>> {
        self.ranges.iter().map(|(first, end)| *first..*end)
    }

    pub(crate) fn memory(&self) -> u64 {
        (self.ranges.len() + self.retried.len()) as u64 * RANGE_MEMORY
    }

    /// About the size of the list in the journal. 0: none is needed.
    pub(crate) fn stored_bytes(&self) -> u64 {
        let others = u64::from(self.forgotten_below > 0) + u64::from(!self.skipped.is_empty());
        ((self.ranges.len() + self.retried.len()) as u64 + others) * RANGE_BYTES
    }

    /// No job from this offset on is cancelled.
    #[inline]
    pub(crate) fn end(&self) -> u64 {
        self.ranges.last_key_value().map_or(self.forgotten_below, |(_, end)| self.forgotten_below.max(*end))
    }

    pub(crate) fn contains(&self, offset: u64) -> bool {
        self.ranges.range(..=offset).next_back().is_some_and(|(_, end)| offset < *end)
    }

    pub(crate) fn insert(&mut self, mut new: Range<u64>) {
        if new.is_empty() {
            return;
        }
        while let Some((&first, &end)) = self.ranges.range(..=new.end).next_back()
            && end >= new.start
        {
            self.ranges.remove(&first);
            new = first.min(new.start)..end.max(new.end);
        }
        self.ranges.insert(new.start, new.end);
    }

    /// The log now starts at this offset.
    pub(crate) fn trim(&mut self, start: u64) {
        while let Some(first) = self.ranges.first_entry().filter(|first| *first.get() <= start) {
            first.remove();
        }
        self.retried = self.retried.split_off(&start);
        if self.forgotten_below <= start {
            self.forgotten_below = 0;
        }
        if self.skipped.end <= start {
            self.skipped = 0..0;
        }
    }

    pub(crate) fn forget_oldest(&mut self) {
        if let Some((_, end)) = self.ranges.pop_first() {
            self.forgotten_below = self.forgotten_below.max(end);
        }
    }

    /// The jobs from this offset on are no longer cancelled.
    pub(crate) fn undo_from(&mut self, offset: u64) {
        self.ranges.split_off(&offset);
        self.retried.split_off(&offset);
        if let Some(end) = self.ranges.values_mut().next_back() {
            *end = offset.min(*end);
        }
        self.forgotten_below = self.forgotten_below.min(offset);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::collections::BTreeSet;
    use proptest::prelude::*;

    #[test]
    fn skipped_jobs_are_in_the_list_and_are_not_cancelled() {
        let mut cancellations = Cancellations::from_list(Vec::from([1..2, 4..5]), 0);
        cancellations.add_retried(4..5);
        cancellations.add_skipped(7..9);
        cancellations.add_skipped(3..6);
        let read = Cancellations::from_list(cancellations.list(), 0);
        assert_eq!((&read, read.skipped.clone(), read.end()), (&cancellations, 3..9, 5));
    }

    proptest! {
        #[test]
        fn the_ranges_have_the_offsets_of_a_plain_set(
            runs in prop::collection::vec((0..60u64, 0..6u64), 0..20),
            undone in 0..70u64,
        ) {
            let ranges = Vec::from_iter(runs.into_iter().map(|(first, count)| first..first + count));
            let mut cancellations = Cancellations::from_list(ranges.clone(), 0);
            cancellations.undo_from(undone);
            let expected: BTreeSet<u64> = ranges.into_iter().flatten().filter(|offset| *offset < undone).collect();
            prop_assert_eq!(&BTreeSet::from_iter((0..70).filter(|offset| cancellations.contains(*offset))), &expected);
            prop_assert_eq!(cancellations.end(), expected.last().map_or(0, |last| last + 1));
            let ends = expected.iter().filter(|offset| !expected.contains(&(**offset + 1)));
            prop_assert_eq!(cancellations.ranges().len(), ends.count());
        }
    }
}
