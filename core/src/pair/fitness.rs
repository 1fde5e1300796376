//! What a standby shows before it is called ready: that the store takes its writes, and that its own disk works and has
//! room for what the mirror lacks.
//!
//! A takeover that is bound to fail would only disturb the machine that can serve. So after a probe has failed, the
//! standby takes over only at the operator's order.

use crate::effect::{IoError, IoErrorKind};
use crate::io::IoResult;
use crate::units::Instant;

/// How often the store and the disk are probed. Each probe of the store is a paid request.
const STORE_MS: u64 = 30_000;
const DISK_MS: u64 = 3_000;
/// How soon the store is probed again after a failure.
const STORE_RETRY_MS: u64 = 3_000;
/// The disk counts as hung once its probe has run for this long.
const HANGS_MS: u64 = 4_000;
/// The disk is probed at once when the mirror's lag has grown by more than this since the last probe.
const LAG_STEP_BYTES: u64 = 1 << 20;

/// The last results of both probes.
#[derive(Default)]
pub(super) struct Fitness {
    store: Probe,
    disk: Probe,
    /// The mirror's lag for which the last probe of the disk requested free space. `None`: it requested none.
    lag_bytes: Option<u64>,
}

#[derive(Default)]
struct Probe {
    /// When the last probe began. `None`: none has begun, so one is due.
    begun: Option<Instant>,
    is_running: bool,
    /// The result of the last probe. `None`: none has ended.
    result: Option<IoResult<()>>,
}

impl Probe {
    fn begin_after(&mut self, now: Instant, interval_ms: u64) -> bool {
        let is_due = !self.is_running && self.begun.is_none_or(|begun| now.ms_since(begun) >= interval_ms);
        if is_due {
            (self.begun, self.is_running) = (Some(now), true);
        }
        is_due
    }

    fn end(&mut self, result: IoResult<()>) {
        debug_assert!(self.is_running, "only a running probe ends");
        (self.is_running, self.result) = (false, Some(result));
    }

    fn error(&self) -> Option<&IoError> {
        self.result.as_ref()?.as_ref().err()
    }
}

impl Fitness {
    /// Returns whether the caller is to probe the store now. `is_requested`: a takeover waits for the result, so the
    /// shorter interval applies.
    pub(super) fn begin_store_probe(&mut self, now: Instant, is_requested: bool) -> bool {
        let is_urgent = is_requested || self.store.error().is_some();
        self.store.begin_after(now, if is_urgent { STORE_RETRY_MS } else { STORE_MS })
    }

    pub(super) fn store_probed(&mut self, result: IoResult<()>) {
        self.store.end(result);
    }

    /// Returns whether the caller is to probe the disk now. `lag_bytes`: how much the mirror may lack, or `None` if the
    /// probe requests no free space.
    pub(super) fn begin_disk_probe(&mut self, now: Instant, lag_bytes: Option<u64>) -> bool {
        // The last probe's success says nothing about a much larger lag, and its lack of space nothing about a smaller
        // one.
        let has_changed = match (lag_bytes, self.lag_bytes) {
            (Some(lag), Some(before)) if self.lacks_space() => lag < before,
            (Some(lag), Some(before)) => lag > before + LAG_STEP_BYTES,
            (lag, _) => lag.is_some(),
        };
        let is_due = self.disk.begin_after(now, if has_changed { 0 } else { DISK_MS });
        if is_due {
            self.lag_bytes = lag_bytes;
        }
        is_due
    }

    pub(super) fn disk_probed(&mut self, result: IoResult<()>) {
        self.disk.end(result);
    }

    pub(super) fn has_results(&self) -> bool {
        self.store.result.is_some() && self.disk.result.is_some()
    }

    pub(super) fn lacks_space(&self) -> bool {
        self.disk.error().is_some_and(|error| error.kind == IoErrorKind::NoSpace)
    }

    /// Why a takeover would fail. Anybody may see these messages.
    pub(super) fn obstacle(&self, now: Instant) -> Option<&'static str> {
        if self.disk.is_running && self.disk.begun.is_some_and(|begun| now.ms_since(begun) >= HANGS_MS) {
            Some("the standby's disk hangs")
        } else if self.lacks_space() {
            Some("the standby's disk has too little room for a takeover; make some")
        } else if self.disk.error().is_some() {
            Some("the standby can't write to its disk")
        } else if self.store.error().is_some() {
            Some("the standby can't write to the store; run plimsoll doctor there")
        } else {
            None
        }
    }

    /// The error that causes [`Fitness::obstacle`], for the standby's own output.
    pub(super) fn error(&self) -> Option<&IoError> {
        self.disk.error().or(self.store.error())
    }
}
