//! What a log remembers to save its readers work.

use crate::effect::FileId;
use crate::format::search::FramePosition;
use core::ops::Range;

/// Invariant: a reader can find all of this in the frames too. So none of it is stored, and a start begins without it.
#[derive(Default)]
pub(super) struct ReadHints {
    scheduled_end: u64,
    hidden_tail: Range<u64>,
    last_damage: Option<KnownDamage>,
}

/// A part of a segment without a valid frame.
#[derive(Clone, Copy)]
struct KnownDamage {
    file: FileId,
    begin: u64,
    /// The first valid frame after the damage, or the end of the segment.
    next: FramePosition,
}

impl ReadHints {
    /// The offset after the last message with a job header that was published since the start.
    #[inline]
    pub(super) fn scheduled_end(&self) -> u64 {
        self.scheduled_end
    }

    #[inline]
    pub(super) fn remember_scheduled(&mut self, end: u64) {
        self.scheduled_end = end;
    }

    /// The highest run of hidden offsets that has ended a read.
    #[inline]
    pub(super) fn hidden_tail(&self) -> &Range<u64> {
        &self.hidden_tail
    }

    /// `stable`: the last stable offset of the log.
    pub(super) fn remember_hidden_tail(&mut self, run: Range<u64>, stable: u64) {
        let Range { start, end } = self.hidden_tail;
        if run.start <= end && start <= run.end {
            self.hidden_tail = start.min(run.start)..end.max(run.end);
        } else if run.end >= end.min(stable) {
            self.hidden_tail = run;
        }
    }

    /// A reader has found no valid frame from the position `begin` up to `next`.
    pub(super) fn remember_damage(&mut self, file: FileId, begin: u64, next: FramePosition) {
        self.last_damage = Some(KnownDamage { file, begin, next });
    }

    /// Where the last damage that a reader has met ends, if it includes this position.
    pub(super) fn end_of_damage(&self, file: FileId, position: u64) -> Option<FramePosition> {
        let damage = self.last_damage?;
        (damage.file == file && (damage.begin..damage.next.position).contains(&position)).then_some(damage.next)
    }
}
