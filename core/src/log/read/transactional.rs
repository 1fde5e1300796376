//! How a reader takes the frames of Kafka's transactions (P24).

use super::{FrameSink, Hint, SegmentChunk, file_of};
use crate::api::Isolation;
use crate::format::frame::Frame;
use crate::format::record_batch::{RecordBatch, wire};
use crate::format::transaction::Fate;

/// A reader jumps over so many hidden offsets. For fewer it walks on, because it has probably read their bytes.
const JUMP_OFFSETS_MIN: u64 = 1024;

impl FrameSink<'_> {
    /// Takes or skips a frame of a transaction, and returns whether to continue. `None`: the reader gets its records.
    pub(super) fn filter(
        &mut self,
        chunk: &SegmentChunk<'_>,
        position: u64,
        frame: &Frame<'_>,
        batch: &RecordBatch<'_>,
    ) -> Option<bool> {
        // The log forgets an abort when its records are removed. That can have happened since these bytes were read.
        let next = self.delivered.next;
        if next < self.log.borrow().start() || file_of(&self.log, next) != Some(chunk.file) {
            return Some(false);
        }
        let end = frame.offset + frame.count;
        let fate = self.log.borrow().fate(frame);
        match fate {
            Fate::Marker if self.options.takes_markers => {
                let at = (position - chunk.position) as usize;
                self.delivered.messages.push_compressed(chunk.bytes.slice(at..at + frame.size()), end..end);
                self.delivered.next = end;
            }
            Fate::Marker => self.hide(end),
            _ if self.options.isolation == Isolation::Uncommitted => return None,
            Fate::Committed => return None,
            Fate::Aborted => self.hide(end),
            Fate::Open => {
                (self.full, self.delivered.is_undecided) = (true, true);
                return Some(false);
            }
        }
        let position = position + frame.size() as u64;
        self.delivered.hint = Some(Hint { origin: chunk.origin, position, offset: end });
        // Only Kafka's consumers can be told where to continue without a message. For others the search has to go on.
        if self.options.takes_markers {
            self.delivered.bytes += (wire::HEAD_BYTES + batch.records.len()) as u64;
            self.full |= self.bytes_left() == 0;
        }
        Some(!self.is_full() && self.end_of_known_hidden() - end < JUMP_OFFSETS_MIN)
    }

    /// Up to where this reader can skip without a look at the frames.
    #[inline]
    pub(super) fn end_of_known_hidden(&self) -> u64 {
        let needs_frames = self.options.takes_markers || self.options.isolation == Isolation::Uncommitted;
        if needs_frames { self.delivered.next } else { self.log.borrow().skip_hidden(self.delivered.next) }
    }

    /// The offsets before `end` are hidden.
    #[inline(never)]
    pub(super) fn hide(&mut self, end: u64) {
        let next = self.delivered.next;
        let start = self.delivered.hidden.pop_if(|last| last.end == next).map_or(next, |last| last.start);
        self.delivered.hidden.push(start..end);
        self.delivered.next = end;
        if end >= self.requested.limit {
            self.log.borrow_mut().remember_hidden_tail(start..end);
        }
    }
}
