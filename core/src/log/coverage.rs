//! Which frames of a log a force or a record of the commit log covers. `share.rs` says what is done with that.

use alloc::collections::VecDeque;
use bytes::Bytes;

/// A place between two frames of the active segment.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Boundary {
    pub(super) position: u64,
    pub(crate) offset: u64,
}

/// What a log knows of the commit log.
#[derive(Debug, Default)]
pub(super) struct CommitLogCoverage {
    /// It has met the forces of others, so it uses the commit log whenever it can.
    pub(super) is_on: bool,
    /// It is on the list for the next round.
    pub(super) is_listed: bool,
    /// Everything before this is forced, or is in a record.
    pub(super) covered: Boundary,
    /// Where the frames end that the commit log has made durable.
    pub(super) committed_position: u64,
    /// The writes after `covered`, each with its position and its memory. Those at the front can be missing.
    pub(super) kept: VecDeque<(u64, Bytes, u64)>,
    pub(super) kept_memory: u64,
    /// Nothing after the first one is written.
    pub(super) barriers: VecDeque<Boundary>,
    /// The log's own file has to be forced up to here, though the commit log may have it.
    pub(super) requested_own: u64,
    /// And then its watermark file has to be forced with a line that is at least here.
    pub(super) requested_anchor: u64,
}

impl CommitLogCoverage {
    pub(super) fn cover(&mut self, end: Boundary) {
        self.covered = self.covered.max(end);
        let covered = self.covered.position;
        while let Some((.., memory)) = self.kept.pop_front_if(|(at, bytes, _)| *at + bytes.len() as u64 <= covered) {
            self.kept_memory -= memory;
        }
    }

    /// Whether the frames at this position must not be written yet.
    pub(super) fn bars(&self, position: u64) -> bool {
        self.barriers.front().is_some_and(|barrier| barrier.position <= position)
    }
}
