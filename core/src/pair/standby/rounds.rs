//! When the standby reads the store's files. A *round* is an update of the mirror, after a survey if anything is in
//! doubt.

use super::mirror::{MirrorStatus, UploadProgress};
use super::polls::POLL_MS;
use crate::io::TaskId;
use crate::units::Instant;
use alloc::string::String;

/// A round costs up to a hundred requests. So one begins only after the primary has uploaded `ROUND_BYTES`,
/// or after `ROUND_MS`.
const ROUND_BYTES: u64 = 16 << 20;
const ROUND_MS: u64 = 60_000;
/// Without a link, or after a failure, the pause between rounds doubles from the first value to the second.
const PAUSE_MS: (u64, u64) = (1_000, 30_000);
/// The longest pause between rounds without a link. A link that never comes up must not cost more than the polls do.
const UNLINKED_PAUSE_MS_MAX: u64 = 300_000;
/// The pause before a round after the primary has rebuilt its copy in the store.
const AFTER_REBUILD_MS: u64 = 250;

/// The last round, and the pause before the next one.
///
/// Invariant: only one task at a time reads the store's files, because each new look at the store closes the files that
/// are open.
pub(super) struct MirrorRounds {
    reader: Option<TaskId>,
    begun: Instant,
    /// The store's last write, and the primary's progress, when the last round began.
    last_write: Option<String>,
    progress: UploadProgress,
    /// The error message, if the last round has failed.
    failure: Option<String>,
    pause_ms: u64,
}

/// What decides whether a round is due.
pub(super) struct RoundCauses<'a> {
    pub(super) mirror: &'a MirrorStatus,
    /// From the primary's last message.
    pub(super) primary: UploadProgress,
    /// The primary has missed an answer, or was never heard.
    pub(super) is_in_doubt: bool,
    /// A poll has shown a write to the store since the last round began.
    pub(super) has_store_changed: bool,
    /// The last probe has found too little free space on the disk.
    pub(super) lacks_space: bool,
    pub(super) awaits_takeover: bool,
}

impl MirrorRounds {
    pub(super) fn new() -> MirrorRounds {
        MirrorRounds {
            reader: None,
            begun: Instant::default(),
            last_write: None,
            progress: UploadProgress::default(),
            failure: None,
            pause_ms: PAUSE_MS.0,
        }
    }

    pub(super) fn is_reading(&self) -> bool {
        self.reader.is_some()
    }

    /// This task has begun to read the store's files.
    pub(super) fn set_reader(&mut self, task: TaskId) {
        debug_assert!(self.reader.is_none(), "only one task at a time reads the store's files");
        self.reader = Some(task);
    }

    /// One of the standby's tasks has ended, which may be the reader.
    pub(super) fn task_ended(&mut self, task: TaskId) {
        self.reader.take_if(|reader| *reader == task);
    }

    /// A round begins. The failure of the last one stays until this one has a result.
    pub(super) fn begin(&mut self, now: Instant, last_write: Option<String>, progress: UploadProgress) {
        debug_assert!(self.reader.is_none(), "a round begins only when no task reads the store's files");
        (self.begun, self.last_write, self.progress) = (now, last_write, progress);
    }

    /// The round has ended, with this error message if it has failed.
    pub(super) fn end(&mut self, failure: Option<String>) {
        self.failure = failure;
    }

    pub(super) fn failure(&self) -> Option<&String> {
        self.failure.as_ref()
    }

    /// The store's last write when the last round began.
    pub(super) fn last_write(&self) -> &Option<String> {
        &self.last_write
    }

    /// The primary's progress when the last round began.
    pub(super) fn progress(&self) -> UploadProgress {
        self.progress
    }

    pub(super) fn reset_pause(&mut self) {
        self.pause_ms = PAUSE_MS.0;
    }

    /// Returns whether the caller is to begin a round now. Each one doubles the pause, until the primary answers.
    pub(super) fn take_due(&mut self, now: Instant, causes: &RoundCauses<'_>) -> bool {
        let (since_ms, mirror, primary) = (now.ms_since(self.begun), causes.mirror, causes.primary);
        let is_due = if self.failure.is_some() {
            since_ms >= self.pause_ms.min(PAUSE_MS.1)
        } else if mirror.is_store_remade(primary) && self.progress.store_run != primary.store_run {
            since_ms >= AFTER_REBUILD_MS
        } else if causes.lacks_space && mirror.lag_bytes(primary) > 0 {
            // The lag is only an upper bound, so the free space may be enough after all.
            since_ms >= POLL_MS
        } else if !mirror.lost().is_empty() && since_ms >= ROUND_MS {
            // Somebody may have put the lost object back.
            true
        } else if !causes.is_in_doubt {
            self.reset_pause();
            let is_far = match (primary.uploaded_bytes, self.progress.uploaded_bytes) {
                (Some(now), Some(before)) => now.abs_diff(before) >= ROUND_BYTES,
                (now, _) => now.is_some(),
            };
            let interval_ms = if is_far { PAUSE_MS.0 } else { ROUND_MS };
            since_ms >= interval_ms && primary.uploaded_bytes != self.progress.uploaded_bytes
        } else if causes.awaits_takeover {
            // The other machine is about to finish its takeover, and this one is to follow it at once.
            causes.has_store_changed && since_ms >= PAUSE_MS.0
        } else {
            causes.has_store_changed && since_ms >= self.pause_ms
        };
        if is_due {
            self.pause_ms = (2 * self.pause_ms).min(UNLINKED_PAUSE_MS_MAX);
        }
        is_due
    }
}
