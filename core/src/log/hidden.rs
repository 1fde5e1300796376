//! The *hidden* offsets of a log: those of markers and of aborted records. They have no message, and none was lost
//! there. So they are neither a gap nor lag (P24).
//!
//! The answers here need no frames, and can lack older hidden offsets. `read/transactional.rs` finds those.

use super::{Log, LogHandle, SegmentHealth};
use crate::format::offset_tally::OffsetTally;
use crate::units::Offset;
use core::ops::Range;

impl Log {
    #[inline]
    fn hidden(&self) -> Option<&OffsetTally> {
        self.has_transactions().then(|| self.transactions().hidden())
    }

    /// The first offset from this one on that may have a message, or may have had one.
    /// Only stable offsets are skipped.
    #[inline]
    pub(super) fn skip_hidden(&self, offset: u64) -> u64 {
        if self.hidden().is_none() && offset >= self.hints.hidden_tail().end {
            offset
        } else {
            self.skip_known_runs(offset)
        }
    }

    #[inline(never)]
    fn skip_known_runs(&self, offset: u64) -> u64 {
        let mut next = self.skip_stored_run(offset);
        if self.hints.hidden_tail().contains(&next) {
            next = self.skip_stored_run(self.hints.hidden_tail().end.min(self.stable()).max(next));
        }
        next
    }

    fn skip_stored_run(&self, offset: u64) -> u64 {
        self.hidden().map_or(offset, |hidden| hidden.skip(offset).min(self.stable()).max(offset))
    }

    /// A reader has found only hidden offsets before its limit. Readers that wait there need not read them again.
    pub(super) fn remember_hidden_tail(&mut self, run: Range<u64>) {
        self.hints.remember_hidden_tail(run, self.stable());
    }
}

impl LogHandle {
    /// See [`Log::skip_hidden`].
    #[inline]
    pub(crate) fn skip_hidden(&self, offset: Offset) -> Offset {
        Offset(self.borrow().skip_hidden(offset.0))
    }

    /// The same by what survives a restart. If retention removed other hidden offsets, they would become a gap.
    #[inline]
    pub(crate) fn skip_hidden_for_retention(&self, offset: Offset) -> Offset {
        Offset(self.borrow().skip_stored_run(offset.0))
    }

    #[inline]
    pub(crate) fn has_hidden(&self) -> bool {
        self.borrow().hidden().is_some()
    }

    pub(crate) fn hidden_offsets(&self) -> OffsetTally {
        self.borrow().hidden().cloned().unwrap_or_default()
    }

    /// The hidden offsets, and those that may be: the log forgets which they are when it rewrites their segment.
    pub(crate) fn possibly_hidden_offsets(&self) -> OffsetTally {
        let (log, mut tally) = (self.borrow(), self.hidden_offsets());
        if !log.has_transactions() {
            return tally;
        }
        for (segment, next) in log.segments.closed() {
            let is_unknown =
                segment.checked != SegmentHealth::Intact && segment.base < log.transactions().forgotten_below();
            let count = if is_unknown { u64::MAX } else { segment.removed };
            if count > 0 {
                tally.add_within(segment.base..next.base, count);
            }
        }
        tally
    }

    /// The first offset of a range that is known to be hidden.
    pub(crate) fn first_hidden(&self, range: Range<Offset>) -> Option<Offset> {
        self.borrow().hidden()?.first_in(range.start.0..range.end.0).map(Offset)
    }

    /// The end of the log for a consumer that wants only new messages: the durable watermark, or the first offset of
    /// an open transaction. Otherwise it would miss the beginning of that.
    pub(crate) fn decided_end(&self) -> Offset {
        let log = self.borrow();
        Offset(log.first_unstable().map_or(log.durable(), |first| first.max(log.start()).min(log.durable())))
    }
}
