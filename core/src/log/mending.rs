//! What a running log has to know about the healing of its files (`copies/mend.rs`).

use super::index::Index;
use super::{Checked, Log};
use crate::effect::FileId;
use core::cell::Cell;

/// The state of healing in one log.
#[derive(Debug, Default)]
pub(crate) struct Mending {
    /// An offset that a reader could not read.
    pub(crate) unreadable: Cell<Option<u64>>,
    /// The base offset of the segment that is being healed. It is neither packed nor removed meanwhile.
    pub(crate) segment: Option<u64>,
    /// The next anchoring makes a new watermark file.
    pub(crate) renews_watermark: bool,
}

/// A file that has replaced that of a closed segment.
pub(crate) struct NewSegment {
    pub(crate) base: u64,
    pub(crate) file: FileId,
    pub(crate) end: u64,
    pub(crate) index: Index,
    pub(crate) removed: u64,
}

impl Log {
    /// Uses a healed file. Returns the old one.
    pub(crate) fn use_healed(&mut self, NewSegment { base, file, end, mut index, removed }: NewSegment) -> FileId {
        let segment = self.segments.iter_mut().find(|segment| segment.base == base).expect("it was kept");
        let (old, old_end) = (segment.file, segment.end);
        index.close();
        (segment.file, segment.end, segment.index, segment.removed) = (file, end, index, removed);
        (segment.checked, segment.heals) = (Checked::Whole, segment.heals + 1);
        self.indexes.forget(old);
        self.resize(end, old_end);
        old
    }
}
