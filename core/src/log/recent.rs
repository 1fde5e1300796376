//! The newest batches, kept in memory for consumers that read near the durable watermark.

use crate::format::frame::{self, Salt};
use alloc::collections::VecDeque;
use bytes::Bytes;

/// A written batch in memory, or the last part of one.
#[derive(Clone, Debug)]
pub(crate) struct RecentBatch {
    pub(super) first: u64,
    pub(super) end: u64,
    /// The base offset of the segment that contains it.
    pub(crate) base: u64,
    pub(crate) salt: Salt,
    pub(crate) position: u64,
    pub(crate) bytes: Bytes,
    /// How much memory the whole batch takes.
    pub(super) memory: u64,
}

/// The newest batches of one log, up to a limit for their memory.
#[derive(Debug, Default)]
pub(crate) struct RecentBatches {
    batches: VecDeque<RecentBatch>,
    /// How much memory they take.
    bytes: u64,
    /// The last search: the first offset of the batch, the offset that was looked for, and where its frame begins in
    /// the batch.
    sought: (u64, u64, usize),
    /// The limit: this log's share of the memory.
    bytes_max: u64,
}

impl RecentBatches {
    pub(super) fn push(&mut self, batch: RecentBatch) {
        self.bytes += batch.memory;
        self.batches.push_back(batch);
        self.trim();
    }

    /// Changes the limit.
    pub(crate) fn set_bytes_max(&mut self, bytes_max: u64) {
        self.bytes_max = bytes_max;
        self.trim();
    }

    fn trim(&mut self) {
        while self.bytes > self.bytes_max {
            self.forget_oldest();
        }
    }

    /// Drops the batches that begin below `end`, because the segment files have changed there.
    pub(crate) fn forget_below(&mut self, end: u64) {
        while self.batches.front().is_some_and(|oldest| oldest.first < end) {
            self.forget_oldest();
        }
    }

    fn forget_oldest(&mut self) {
        let oldest = self.batches.pop_front().expect("bytes are counted");
        self.bytes -= oldest.memory;
    }

    /// How much memory the batches take.
    pub(crate) fn memory(&self) -> u64 {
        self.bytes
    }

    /// Finds the batch that contains `offset`, and returns it from the frame of that offset on. The place is
    /// remembered, so a consumer that takes one message at a time does not walk over the earlier frames each time.
    pub(crate) fn find(&mut self, offset: u64) -> Option<RecentBatch> {
        let at = self.batches.partition_point(|batch| batch.end <= offset);
        let batch = self.batches.get(at).filter(|batch| batch.first <= offset)?;
        let (first, sought, mut skipped) = self.sought;
        if first != batch.first || sought > offset {
            skipped = 0;
        }
        skipped = frame_of(&batch.bytes, skipped, offset);
        self.sought = (batch.first, offset, skipped);
        Some(RecentBatch {
            position: batch.position + skipped as u64,
            bytes: batch.bytes.slice(skipped..),
            ..batch.clone()
        })
    }
}

/// Where in a batch the frame with this offset begins. The search begins with the frame at `position`.
#[inline]
pub(super) fn frame_of(batch: &[u8], mut position: usize, offset: u64) -> usize {
    while let Some((size, _)) = frame::own(&batch[position..])
        && frame::own(&batch[position + size..]).is_some_and(|(_, next)| next <= offset)
    {
        position += size;
    }
    position
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::frame::{Decoded, Kind};
    use alloc::vec::Vec;

    const SALT: Salt = Salt(7);

    fn batch(offsets: core::ops::Range<u64>) -> RecentBatch {
        let mut bytes = Vec::new();
        for offset in offsets.clone() {
            frame::encode(&mut bytes, SALT, offset, 0, Kind::Message as u8, 0, |out| out.extend_from_slice(b"value"));
        }
        RecentBatch {
            first: offsets.start,
            end: offsets.end,
            base: 0,
            salt: SALT,
            position: 1000 * offsets.start,
            memory: bytes.len() as u64,
            bytes: Bytes::from(bytes),
        }
    }

    /// Forwards, backwards, in another batch, and after batches were dropped: the result begins with the message.
    #[test]
    fn a_batch_in_memory_is_found_from_the_message_on() {
        let mut recent = RecentBatches { bytes_max: 1 << 20, ..RecentBatches::default() };
        [3..8, 8..9, 9..20].into_iter().for_each(|offsets| recent.push(batch(offsets)));
        for offset in [3, 4, 7, 5, 8, 19, 9, 3] {
            let found = recent.find(offset).expect("it is there");
            let Decoded::Frame(frame) = frame::decode(&found.bytes, SALT) else { panic!("{offset}") };
            assert_eq!(frame.offset, offset);
            let skipped = found.position % 1000;
            assert_eq!(skipped, (offset - found.position / 1000) * frame.size() as u64);
        }
        assert!(recent.find(2).is_none() && recent.find(20).is_none());
        recent.forget_below(8);
        assert!(recent.find(7).is_none() && recent.find(8).is_some());
    }
}
