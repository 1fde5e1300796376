//! Reserves space in the active segment ahead of the writes, so that a full disk refuses a publish before it gets an
//! offset (P11).
//!
//! - The chunks grow with the log, so a quiet partition takes one block.
//! - While forces are small, a chunk is written as zeros. A force then writes no metadata, which saves a third of its
//!   time.
//! - While forces are large, zeros would double the writes and save nothing. Then a chunk is longer than
//!   [`ZEROED_BYTES_MAX`], so the backend only allocates it.
//!
//! Both kinds read as zeros, and a power loss can leave the same of both. So recovery does not tell them apart.

use super::Log;
use crate::effect::{Effect, IoError, ZEROED_BYTES_MAX};
use crate::io::{EffectOwner, LogWork, StorageError};

const BLOCK_BYTES: u64 = 4096;
/// From this many bytes for each force, zeros cost more than they save.
const LARGE_FORCE_BYTES: u64 = 64 << 10;
/// A chunk for large forces is at most this long. A start has to read what is left of it.
const LARGE_CHUNK_BYTES_MAX: u64 = 4 << 20;

/// Decides the time and the length of the next chunk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct PreallocationPace {
    /// The next chunk is reserved when less than this is free.
    margin: u64,
    /// How far the segment was needed at the last chunk, and how many forces the log had had by then.
    needed: u64,
    forces: u64,
    /// The last chunk was for large forces.
    is_large: bool,
    /// Such a chunk did not fit on the disk, so this segment gets no other.
    is_tight: bool,
    /// The disk is full. Otherwise a few journals would reserve all the space of the ballast (P11).
    pub(super) is_scarce: bool,
}

impl Log {
    /// Must be called when the log has got its active segment.
    pub(super) fn reset_pace(&mut self) {
        let (margin, needed, forces) = (self.margin_of_zeros(), self.active().end, self.commit.forces);
        self.space.pace =
            PreallocationPace { margin, needed, forces, is_large: false, is_tight: false, ..self.space.pace };
    }

    /// Reserves the next chunk early, so that no publish has to wait for it.
    #[inline(always)]
    pub(super) fn reserve_ahead(&mut self) {
        if self.space.coming.is_some() || self.space.full {
            return;
        }
        let end = self.active().end;
        let free = self.space.ready.saturating_sub(end);
        if free < self.space.pace.margin && self.space.ready < self.rules.segment_bytes && free < self.ahead_max() / 2 {
            self.reserve(end);
        }
    }

    /// Reserves a chunk that ends at the position `needed` or later.
    pub(super) fn reserve(&mut self, needed: u64) {
        let from = self.space.ready.max(self.commit.written_position);
        let large = self.large_chunk(needed);
        let (chunk_end, margin) = match large {
            Some(bytes) => (from.max(needed) + bytes, bytes / 2),
            None => (from + self.zeros_ahead().min(ZEROED_BYTES_MAX).min(self.ahead_max()), self.margin_of_zeros()),
        };
        let end = chunk_end.min(self.active_bytes_max()).max(needed);
        self.space.pace = PreallocationPace {
            margin,
            needed,
            forces: self.commit.forces,
            is_large: large.is_some(),
            ..self.space.pace
        };
        self.begin_chunk(from, end);
    }

    /// Reserves up to the position `end` and no further, because the disk is full.
    pub(super) fn reserve_exactly(&mut self, end: u64) {
        self.space.pace.is_large = false;
        self.begin_chunk(self.space.ready.max(self.commit.written_position), end);
    }

    fn begin_chunk(&mut self, from: u64, end: u64) {
        self.space.coming = Some(end);
        self.recount_active();
        let effect = Effect::Reserve { file: self.active().file, position: from, length: end - from };
        self.io.owned_by(EffectOwner::Log(self.key(), LogWork::Reserve)).start(effect);
    }

    /// How far zeros are written ahead: half the size of the log, up to `--space-ahead`.
    fn zeros_ahead(&self) -> u64 {
        let requested = if self.space.pace.is_scarce { 0 } else { self.bytes() / 2 };
        requested.max(1).next_multiple_of(BLOCK_BYTES).min(self.config.space_ahead)
    }

    fn margin_of_zeros(&self) -> u64 {
        let ahead = self.zeros_ahead();
        // A small log may never need another block.
        if ahead == BLOCK_BYTES && ahead < self.config.space_ahead {
            return 0;
        }
        ahead - ahead.min(ZEROED_BYTES_MAX).div_ceil(2)
    }

    /// The length of the next chunk, if the forces since the last one were large.
    fn large_chunk(&self, needed: u64) -> Option<u64> {
        let pace = self.space.pace;
        // The progress of consumers may use the space of the ballast, and one such chunk could take all of it (P11).
        if pace.is_tight || self.stores_progress() || self.config.space_ahead < ZEROED_BYTES_MAX {
            return None;
        }
        let force_bytes = needed.saturating_sub(pace.needed) / (self.commit.forces - pace.forces).max(1);
        // The count can include a force of earlier frames. That alone must not bring the zeros back.
        let least = self.io.scaled(LARGE_FORCE_BYTES) / if pace.is_large { 2 } else { 1 };
        let bytes = (self.bytes() / 16).clamp(ZEROED_BYTES_MAX + BLOCK_BYTES, LARGE_CHUNK_BYTES_MAX);
        Some(bytes.min(self.ahead_max())).filter(|bytes| force_bytes >= least && *bytes > ZEROED_BYTES_MAX)
    }

    /// A chunk was reserved, or this has failed.
    pub(super) fn reserved(&mut self, result: Result<(), IoError>) -> Result<(), StorageError> {
        let end = self.space.coming.take().expect("a chunk was under way");
        let Err(error) = result else {
            self.space.ready = end;
            return Ok(());
        };
        self.recount_active();
        let error = StorageError::full_or_halt(error);
        let is_full = matches!(error, StorageError::Full(_));
        // The disk may still have room for the messages. Those that wait try again, with a smaller chunk.
        if is_full && self.space.pace.is_large {
            (self.space.pace.is_tight, self.space.pace.margin) = (true, self.margin_of_zeros());
            return Ok(());
        }
        self.space.full = is_full;
        Err(error)
    }
}
