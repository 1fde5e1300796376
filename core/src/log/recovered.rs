//! Makes a running log of what recovery has found and restored.

use super::commit::GroupCommitState;
use super::dedup::Dedup;
use super::marks::Marks;
use super::retention::Retention;
use super::segments::Segments;
use super::watermark_file::WatermarkFile;
use super::{Log, LogHandle, LogParts, Segment};
use crate::effect::FileId;
use crate::format::transaction_index::TransactionIndex;
use crate::units::Offset;
use alloc::collections::VecDeque;

/// The files of a log after recovery. All frames in them are forced.
pub(crate) struct RecoveredLog {
    pub(crate) watermark: FileId,
    /// The sequence of the slot that was written last.
    pub(crate) sequence: u64,
    pub(crate) is_clean: bool,
    pub(crate) start: Offset,
    pub(crate) end: Offset,
    pub(crate) dedup: Dedup,
    pub(crate) transactions: TransactionIndex,
    /// The publishes below this offset are in the `producers` file.
    pub(crate) stored_below: Offset,
    pub(crate) segments: VecDeque<Segment>,
    /// Where the space ends that the last segment has for more frames.
    pub(crate) ready_bytes: u64,
}

impl LogHandle {
    pub(crate) fn recovered(parts: LogParts, found: RecoveredLog) -> LogHandle {
        let RecoveredLog { start: Offset(start), end: Offset(end), stored_below: Offset(stored_below), .. } = found;
        let watermark = WatermarkFile::new(found.watermark, found.sequence, found.is_clean.then_some(end));
        let mut log = Log::new(parts, watermark);
        log.marks = Marks::recovered(start, end);
        log.segments = Segments::recovered(found.segments);
        log.dedup = found.dedup;
        // What was removed was stored before.
        log.retention = Retention::recovered(start, stored_below.max(log.segments[0].base));
        log.space.ready = found.ready_bytes;
        log.commit = GroupCommitState::recovered(end, log.active().end);
        log.recover_transactions(found.transactions);
        log.store_closed();
        log.resize(log.segments.iter().map(|segment| segment.end).sum(), 0);
        // If everything was purged, the active segment still has to be closed and removed. Crash story: a power loss came between the purge and that. The topic
        // was over its capacity, so nobody could publish, and a new PURGE had nothing to do.
        log.want_start(start);
        log.retention.active_since_ns = (end > log.active().base).then_some(log.io.now().monotonic_ns);
        log.reset_pace();
        LogHandle::new(log)
    }
}
