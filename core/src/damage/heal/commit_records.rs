//! Reads the frames that the commit log of a copy has for other logs.

use crate::damage::records::RecordCursor;
use crate::format::frame::{self, LogId};
use crate::format::layout;
use crate::io::Io;
use crate::recovery::metadata_files;
use crate::recovery::redo::Redo;
use core::ops::Range;

/// The frames in a range of a copy's commit log, grouped by the log that they belong to.
#[derive(Default)]
pub(crate) struct CommitRecords {
    pub(crate) redo: Redo,
    /// Whether a read failed, so that frames may be missing. See [`RecordCursor::has_failed`].
    pub(crate) has_failed: bool,
}

impl CommitRecords {
    /// Reads the records of the copy's commit log that the primary has freed at a checkpoint. The primary once had them
    /// all, and so all parts of each transaction (P21).
    ///
    /// A copy that lags has missed that checkpoint, so its segments need not have these frames. If the primary loses
    /// them, they are nowhere else. Records that are not freed are healed like those of any log.
    ///
    /// `shared_end`: as [`HealSource::shared_end`](super::source::HealSource::shared_end).
    pub(crate) async fn read_freed(primary: &Io, copy: &Io, shared_end: impl FnOnce(&LogId) -> u64) -> CommitRecords {
        let dir = layout::topic(layout::COMMIT_LOG);
        let Some(id) = metadata_files::log_id(primary, &dir).await else { return CommitRecords::default() };
        let start = async |io| metadata_files::marks(io, &dir, &id).await.0;
        CommitRecords::read(copy, id, start(copy).await..start(primary).await.min(shared_end(&id))).await
    }

    /// Reads these offsets of the copy's commit log `id`.
    pub(super) async fn read(copy: &Io, id: LogId, offsets: Range<u64>) -> CommitRecords {
        let (dir, mut found) = (layout::topic(layout::COMMIT_LOG), CommitRecords::default());
        let Range { start: mut offset, end } = offsets;
        if offset >= end {
            return found;
        }
        let mut records = RecordCursor::open(copy, &dir, id).await;
        while let Some(record) = records.seek(offset).await.filter(|record| record.offsets.start < end) {
            // A record that can't be decoded is skipped like a damaged one.
            frame::interpret(record.offsets.start, &record.payload).and_then(|frame| found.redo.add(&frame));
            offset = record.offsets.end;
        }
        CommitRecords { has_failed: records.has_failed, ..found }
    }
}
