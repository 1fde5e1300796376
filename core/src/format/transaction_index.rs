//! What the frames of one log say about its [transactions](super::transaction): which are open, and which were
//! aborted.

use super::frame::Frame;
use super::transaction::Fate;

pub use crate::engine::format::transaction_index::{OpenTransaction, TransactionIndex};

impl TransactionIndex {
    /// Takes note of the log's next frame. `segment`: the base offset of its segment. A frame that was noted before is
    /// ignored.
    #[inline]
    pub fn note(&mut self, segment: u64, frame: &Frame<'_>) {
        self.add_frame(segment, &frame.to_engine());
    }

    /// What a stored frame is to a reader of committed messages. Records that were not noted yet are open.
    #[inline]
    pub fn fate(&self, frame: &Frame<'_>) -> Fate {
        self.fate_of(&frame.to_engine())
    }
}
