//! Reads the records that the commit log of a copy still has, and that the primary has freed.
//!
//! A copy that was left behind has missed that checkpoint, so its segments need not have these frames. If the primary loses
//! them, they are nowhere else. Records that are not freed need nothing of this: they are healed as those of any log.

use super::records::Records;
use super::small;
use crate::engine::format::frame::{self, LogId};
use crate::engine::format::layout;
use crate::engine::io::Io;
use crate::engine::recovery::redo::Redo;
use core::ops::Range;

/// What these records have for each log. The primary has had all of it, and so all parts of each transaction (P21).
#[derive(Default)]
pub(crate) struct Freed {
    pub(crate) redo: Redo,
    /// As [`Records::has_failed`].
    pub(crate) has_failed: bool,
}

impl Freed {
    /// `shared_end`: as [`Source::shared_end`](super::source::Source::shared_end).
    pub(crate) async fn read(primary: &Io, copy: &Io, shared_end: impl FnOnce(&LogId) -> u64) -> Freed {
        let dir = layout::topic(layout::COMMIT_LOG);
        let Some(id) = small::log_id(primary, &dir).await else { return Freed::default() };
        let start = async |io| small::marks(io, &dir, &id).await.0;
        Freed::read_range(copy, id, start(copy).await..start(primary).await.min(shared_end(&id))).await
    }

    /// The same for any records of the copy's commit log `id`.
    pub(super) async fn read_range(copy: &Io, id: LogId, offsets: Range<u64>) -> Freed {
        let (dir, mut freed) = (layout::topic(layout::COMMIT_LOG), Freed::default());
        let Range { start: mut offset, end } = offsets;
        if offset >= end {
            return freed;
        }
        let mut records = Records::open(copy, &dir, id).await;
        while let Some(record) = records.seek(offset).await.filter(|record| record.offsets.start < end) {
            // One that can't be read is passed over like a damaged one.
            frame::interpret(record.offsets.start, &record.payload).and_then(|frame| freed.redo.add(&frame));
            offset = record.offsets.end;
        }
        Freed { has_failed: records.has_failed, ..freed }
    }
}
