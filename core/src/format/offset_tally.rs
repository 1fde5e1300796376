//! Counts a set of offsets in little memory (P13). The newest are known exactly. Older ones are only counted, in spans
//! that grow with their age. So the memory grows with the number of segments, and with the logarithm of the set's size.

use alloc::vec::Vec;
use bytes::{Buf, BufMut};
use core::iter;
use core::ops::Range;

/// At least this many of the newest spans stay as they are.
const EXACT_SPANS: usize = 128;
/// A count that begins within a span is wrong by at most one in so many of the later offsets that are not in the set.
const PRECISION: u64 = 50;
const SPAN_BYTES: u64 = 4 * 8;

/// `count` of the offsets from `start` up to `end` are in the set.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Span {
    /// The base offset of its segment.
    segment: u64,
    start: u64,
    end: u64,
    count: u64,
}

impl Span {
    fn is_full(&self) -> bool {
        self.count == self.end - self.start
    }

    /// The most by which a count is too low if its range cuts this span.
    fn error_max(&self) -> u64 {
        self.count.min(self.end - self.start - self.count)
    }

    fn continues(&self, before: &Span) -> bool {
        before.end == self.start && before.segment == self.segment && before.is_full() && self.is_full()
    }

    fn absorb(&mut self, other: Span) {
        (self.start, self.end) = (self.start.min(other.start), self.end.max(other.end));
        self.count = (self.count + other.count).min(self.end - self.start);
    }
}

/// A set of offsets that knows its newest members exactly, and only counts the older ones.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct OffsetTally {
    /// In order. They don't overlap.
    spans: Vec<Span>,
}

impl OffsetTally {
    /// Adds offsets that are not in the set yet. `segment`: the base offset of their segment.
    pub(crate) fn add(&mut self, segment: u64, Range { start, end }: Range<u64>) {
        self.extend(&[Span { segment, start, end, count: end - start }], iter::empty());
    }

    /// Adds `count` offsets somewhere in a segment. Those that were in the set already count twice.
    pub(crate) fn add_within(&mut self, Range { start, end }: Range<u64>, count: u64) {
        self.insert(Span { segment: start, start, end, count: count.min(end - start) });
    }

    /// Adds a set that has no offset in common with this one. `limits`: offsets at which readers may have to stop.
    /// Counts that end there stay as precise as those that end after the newest offset.
    pub(super) fn add_all(&mut self, other: &OffsetTally, limits: impl Iterator<Item = u64>) {
        self.extend(&other.spans, limits);
    }

    fn extend(&mut self, spans: &[Span], limits: impl Iterator<Item = u64>) {
        let summarize_at = (self.spans.len() + 1).next_multiple_of(EXACT_SPANS);
        for span in spans {
            self.insert(*span);
        }
        if self.spans.len() >= summarize_at {
            let mut limits = Vec::from_iter(limits);
            limits.sort_unstable();
            let limits_before = |span: &Span| limits.partition_point(|limit| *limit < span.end);
            let parts = self.spans.chunk_by(|span, next| limits_before(span) == limits_before(next));
            self.spans = parts.flat_map(summarized).collect();
        }
    }

    fn insert(&mut self, mut span: Span) {
        let overlapping = self.overlapping(&(span.start..span.end));
        let at = overlapping.start;
        for other in self.spans.drain(overlapping) {
            span.absorb(other);
        }
        if self.spans.get(at).is_some_and(|after| after.continues(&span)) {
            span.absorb(self.spans.remove(at));
        }
        match self.spans[..at].last_mut() {
            Some(before) if span.continues(before) => before.absorb(span),
            _ => self.spans.insert(at, span),
        }
    }

    /// The indexes of the spans that overlap a range which is not empty.
    fn overlapping(&self, range: &Range<u64>) -> Range<usize> {
        let first = self.spans.partition_point(|span| span.end <= range.start);
        first..self.spans.partition_point(|span| span.start < range.end)
    }

    /// How many offsets of this range are certainly in the set.
    pub(crate) fn count_in(&self, range: Range<u64>) -> u64 {
        if range.is_empty() {
            return 0;
        }
        let mut count = 0;
        for span in &self.spans[self.overlapping(&range)] {
            let outside = range.start.saturating_sub(span.start) + span.end.saturating_sub(range.end);
            count += span.count.saturating_sub(outside);
        }
        count
    }

    /// The first offset from `offset` on that is not certainly in the set.
    pub(crate) fn skip(&self, mut offset: u64) -> u64 {
        let first = self.spans.partition_point(|span| span.end <= offset);
        for span in &self.spans[first..] {
            if span.start > offset || !span.is_full() {
                break;
            }
            offset = span.end;
        }
        offset
    }

    /// Moves an end back over the offsets before it that are certainly in the set.
    pub(crate) fn skip_back(&self, mut end: u64) -> u64 {
        for span in self.spans_below(end).iter().rev() {
            if span.end < end || !span.is_full() {
                break;
            }
            end = span.start;
        }
        end
    }

    /// The first offset of this range that is certainly in the set.
    pub(crate) fn first_in(&self, range: Range<u64>) -> Option<u64> {
        if range.is_empty() {
            return None;
        }
        Some(self.spans[self.overlapping(&range)].iter().find(|span| span.is_full())?.start.max(range.start))
    }

    /// Where the last `count` offsets before `end` begin that are not in the set. It is never too late.
    pub(crate) fn start_of_last(&self, count: u64, end: u64) -> u64 {
        let mut start = end.saturating_sub(count);
        for span in self.spans_below(end).iter().rev() {
            if span.end.min(end) <= start {
                break;
            }
            start = start.saturating_sub(span.count.min(end - span.start));
        }
        start
    }

    fn spans_below(&self, end: u64) -> &[Span] {
        &self.spans[..self.spans.partition_point(|span| span.start < end)]
    }

    /// The run that ends at `start` stays, as one span: a consumer whose offset is in it has missed no message.
    pub(super) fn forget_below(&mut self, start: u64) {
        let run_start = self.skip_back(start);
        let forgotten = self.spans.partition_point(|span| span.end <= start);
        let last = self.spans.drain(..forgotten).next_back();
        if let Some(last) = last.filter(|last| last.end > run_start) {
            self.spans.insert(0, Span { start: run_start, count: last.end - run_start, ..last });
        }
    }

    /// How many bytes [`OffsetTally::encode`] appends.
    pub(super) fn encoded_bytes(&self) -> u64 {
        4 + self.spans.len() as u64 * SPAN_BYTES
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.put_u32(self.spans.len() as u32);
        for span in &self.spans {
            for number in [span.segment, span.start, span.end, span.count] {
                out.put_u64(number);
            }
        }
    }

    /// Takes one off the front.
    pub(super) fn parse(rest: &mut &[u8]) -> Option<OffsetTally> {
        let (mut spans, mut last_end) = (Vec::new(), 0);
        for _ in 0..rest.try_get_u32().ok()? {
            let mut fields = rest.split_off(..SPAN_BYTES as usize)?;
            let [segment, start, end, count] = core::array::from_fn(|_| fields.get_u64());
            if start < last_end || !(1..=end.checked_sub(start)?).contains(&count) {
                return None;
            }
            spans.push(Span { segment, start, end, count });
            last_end = end;
        }
        Some(OffsetTally { spans })
    }
}

/// Joins the older spans as far as [`PRECISION`] allows. The last span of each segment stays as it is, so that a
/// consumer who stands there gets no gap when retention removes the segment.
fn summarized(spans: &[Span]) -> Vec<Span> {
    let end = spans.last().map_or(0, |span| span.end);
    let (mut newest_first, mut count_after) = (Vec::<Span>::new(), 0);
    for span in spans.iter().rev() {
        let is_old = newest_first.len() > EXACT_SPANS;
        if let [.., after_next, next] = &mut newest_first[..]
            && is_old
            && after_next.segment == span.segment
        {
            let joined = Span { start: span.start, count: span.count + next.count, ..*next };
            let others_after = end - next.end - count_after;
            if joined.error_max() <= others_after / PRECISION {
                *next = joined;
                continue;
            }
        }
        count_after += newest_first.last().map_or(0, |next| next.count);
        newest_first.push(*span);
    }
    newest_first.reverse();
    newest_first
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn p13_whole_segments_and_the_newest_offsets_count_exactly_in_little_memory() {
        let mut tally = OffsetTally::default();
        for offset in (9..100_000).step_by(10) {
            tally.add(offset / 10_000 * 10_000, offset..offset + 1);
            assert!(tally.spans.len() <= 3 * EXACT_SPANS);
        }
        assert_eq!([0..100_000, 20_000..50_000, 99_005..99_100].map(|range| tally.count_in(range)), [10_000, 3000, 10]);
        assert_eq!([509, 9999, 99_998, 99_999].map(|offset| tally.skip(offset)), [509, 10_000, 99_998, 100_000]);
    }

    /// A marker after every record takes the most spans.
    #[test]
    fn p24_the_messages_before_the_end_or_a_limit_are_counted_within_two_percent() {
        const END: u64 = 100_000;
        for limit in [END, END / 2] {
            let mut tally = OffsetTally::default();
            for offset in (1..END).step_by(2) {
                let mut marker = OffsetTally::default();
                marker.add(0, offset..offset + 1);
                tally.add_all(&marker, iter::once(limit));
            }
            assert!(tally.spans_below(limit).len() < 800, "{}", tally.spans.len());
            for start in (0..limit).step_by(97) {
                let (messages, counted) = ((limit - start) / 2, limit - start - tally.count_in(start..limit));
                assert!((messages..=messages + messages / 50).contains(&counted), "{counted} for {messages}");
            }
        }
    }

    #[test]
    fn only_the_run_before_the_start_is_remembered() {
        let mut tally = OffsetTally::default();
        for (segment, offsets) in [(0, 2..3), (0, 9..10), (0, 7..9), (10, 10..20), (20, 25..26)] {
            tally.add(segment, offsets);
        }
        assert_eq!((tally.start_of_last(6, 26), tally.first_in(3..30), tally.first_in(20..25)), (6, Some(7), None));
        tally.forget_below(20);
        assert_eq!((tally.skip(2), tally.skip(7), tally.spans.len()), (2, 20, 2));
        tally.forget_below(30);
        assert_eq!(tally, OffsetTally::default());
    }

    proptest! {
        #[test]
        fn it_never_counts_or_skips_too_much(
            owners in prop::collection::vec(0usize..3, 1..2000), start in 0usize..2000, end in 0usize..2000,
        ) {
            let mut tallies: [OffsetTally; 3] = Default::default();
            for (offset, owner) in (0u64..).zip(&owners) {
                tallies[*owner].add(offset / 700 * 700, offset..offset + 1);
            }
            let [_, mut tally, other] = tallies;
            tally.add_all(&other, iter::empty());
            let is_in = |offset: &usize| owners.get(*offset).is_some_and(|owner| *owner > 0);
            prop_assert!(tally.count_in(start as u64..end as u64) <= (start..end).filter(is_in).count() as u64);
            prop_assert_eq!(tally.count_in(700..2100), (700..2100).filter(is_in).count() as u64);
            prop_assert!((start..tally.skip(start as u64) as usize).all(|offset| is_in(&offset)));
            prop_assert!((tally.skip_back(end as u64) as usize..end).all(|offset| is_in(&offset)));
            let first = tally.start_of_last(20, end as u64) as usize;
            prop_assert!(first == 0 || (first..end).filter(|offset| !is_in(offset)).count() >= 20);
            let mut bytes = Vec::new();
            tally.encode(&mut bytes);
            prop_assert_eq!(bytes.len() as u64, tally.encoded_bytes());
            prop_assert_eq!(OffsetTally::parse(&mut &bytes[..]), Some(tally));
        }
    }
}
