//! Keeps disk space with which every open transaction can abort, also on a full disk (P11, P24). An abort needs a
//! marker in each of its logs, and its outcome in the log of the coordinator.
//!
//! - The space is reserved in the active segment before the transaction begins there. Other frames leave it free.
//! - A roll reserves it in the next segment before it cuts the old one. If that fails, the old one stays in use.
//! - A start that has cut or copied the last segment reserves it again, before the ballast and before any client.
//! - If it is missing nevertheless, the log asks for it whenever space is freed, as when the ballast is removed.

use super::{Log, LogHandle, Roll};
use crate::effect::{Effect, FileId};
use crate::format::transaction::MARKER_BYTES;
use crate::io::{Io, StorageError};
use core::ops::{Add, Sub};

/// The disk space that is reserved for the aborts of open transactions.
#[derive(Debug, Default)]
pub(super) struct AbortSpace {
    /// What must stay free after the last frame.
    pub(super) bytes: u64,
    /// Space for an end was asked for on a full disk. If that has failed, the next attempt waits for freed space.
    pub(super) was_requested: bool,
}

/// The frames with which the coordinator would abort the open transactions.
#[derive(Clone, Copy, Default)]
pub(crate) struct AbortFrames {
    pub(crate) count: u64,
    pub(crate) bytes: u64,
}

impl Add for AbortFrames {
    type Output = AbortFrames;

    fn add(self, other: AbortFrames) -> AbortFrames {
        AbortFrames { count: self.count + other.count, bytes: self.bytes + other.bytes }
    }
}

impl Sub for AbortFrames {
    type Output = AbortFrames;

    fn sub(self, other: AbortFrames) -> AbortFrames {
        AbortFrames { count: self.count - other.count, bytes: self.bytes - other.bytes }
    }
}

impl LogHandle {
    /// For the log of the coordinator: from now on each frame leaves space for these.
    pub(crate) fn keep_space_for(&self, outcomes: AbortFrames) {
        let log = &mut *self.borrow_mut();
        if log.config.space_ahead > 0 {
            log.abort_space.bytes = outcomes.bytes + outcomes.count * log.space_of_end(0);
        }
    }

    /// Reserves what is missing of the space.
    #[inline]
    pub(crate) fn regain_abort_space(&self) {
        self.borrow_mut().regain_abort_space();
    }
}

impl Log {
    /// The most space that a frame of this size takes at the end of a transaction. Its barrier and its force may each
    /// need padding.
    pub(super) fn space_of_end(&self, size: u64) -> u64 {
        size + 2 * self.padding_bytes_max()
    }

    pub(super) fn space_of_marker(&self) -> u64 {
        self.space_of_end(MARKER_BYTES)
    }

    /// How long the active segment may get with its reserved space. Frames can use at least half of the segment size,
    /// or with many open transactions each frame would cause a roll.
    pub(super) fn active_bytes_max(&self) -> u64 {
        self.rules.segment_bytes + self.abort_space.bytes.saturating_sub(self.rules.segment_bytes / 2)
    }

    /// The space that a roll or a start has to reserve.
    pub(super) fn abort_space_to_reserve(&self) -> u64 {
        if self.config.space_ahead == 0 { 0 } else { self.abort_space.bytes }
    }

    /// Reserves what is missing of the space.
    pub(super) fn regain_abort_space(&mut self) {
        let room = self.abort_space_to_reserve();
        let needed = self.active().end + room;
        let is_busy = self.space.coming.is_some() || self.roll == Roll::Running || self.activity.is_winding_down();
        if room > 0 && needed > self.space.ready && !is_busy {
            self.reserve_exactly(needed);
        }
    }
}

/// Reserves the space for a recovered log, and at least `bytes_min`. A full disk does not stop the start.
pub(crate) async fn reserve_at_start(io: &Io, log: &LogHandle, bytes_min: u64) -> Result<(), StorageError> {
    let (file, ready, needed) = {
        let log = log.borrow();
        (log.active().file, log.space.ready, log.active().end + log.abort_space_to_reserve().max(bytes_min))
    };
    if needed <= ready {
        return Ok(());
    }
    if let Err(error) = reserve(io, file, ready, needed).await {
        return error.unless_full();
    }
    let mut log = log.borrow_mut();
    log.space.ready = needed;
    log.recount_active();
    Ok(())
}

/// It is forced, so that a power loss does not give the space away.
pub(super) async fn reserve(io: &Io, file: FileId, from: u64, end: u64) -> Result<(), StorageError> {
    io.call(Effect::Reserve { file, position: from, length: end - from }).await.map_err(StorageError::full_or_halt)?;
    io.force(file).await.map_err(StorageError::Halt)
}
