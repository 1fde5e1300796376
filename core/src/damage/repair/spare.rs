//! Decides what a repair takes from the commit log in the place of damaged frames.

use crate::format::frame::{self, Frame, Salt};
use crate::format::piece::BatchPiece;
use crate::format::{commit_record, packed};
use crate::io::Io;
use crate::ordered::sort_by_key;
use crate::recovery::redo::PendingRedo;
use alloc::vec::Vec;
use core::ops::Range;

/// The frames of one log in the commit log.
pub(super) struct CommitLogFrames<'a> {
    pub(super) pending: &'a PendingRedo,
    /// Below this offset a message with a key may have been deleted since, and must not come back (P20).
    pub(super) tombstones_end: u64,
}

impl<'a> CommitLogFrames<'a> {
    /// The usable frames within these offsets, in order. `pieces`: the results of [`CommitLogFrames::split_batches`].
    pub(super) fn within(&self, offsets: &Range<u64>, pieces: &'a [u8]) -> Vec<Frame<'a>> {
        let all = self.pending.frames().chain(commit_record::frames(pieces));
        let mut frames = Vec::from_iter(all.filter(|frame| self.is_usable(frame, offsets)));
        sort_by_key(&mut frames, |frame| frame.offset);
        frames
    }

    fn is_usable(&self, frame: &Frame<'_>, offsets: &Range<u64>) -> bool {
        let is_within = offsets.start <= frame.offset && frame.offset + frame.count <= offsets.end;
        is_within && (frame.offset >= self.tombstones_end || !packed::has_key(frame))
    }

    /// Builds frames from the usable parts of the commit log's batches that can't fill `hole` as they are, because
    /// compaction has split them or some of their messages may have been deleted.
    pub(super) async fn split_batches(&self, io: &Io, hole: &Range<u64>) -> Vec<u8> {
        let mut pieces = Vec::new();
        for batch in self.pending.frames().take_while(|frame| frame.offset < hole.end) {
            // `transactions.rs` looks for the outcome only of a batch that begins in a hole.
            let lacks_outcome = batch.is_transactional() && batch.offset < hole.start;
            if batch.offset + batch.count <= hole.start || self.is_usable(&batch, hole) || lacks_outcome {
                continue;
            }
            let mut buffer = Vec::new();
            let Some(messages) = batch.unpack(&mut buffer, io.decoders()).and_then(|plain| plain.messages()) else {
                continue;
            };
            let mut usable = messages
                .filter(|(offset, _)| hole.contains(offset))
                .filter(|(offset, message)| *offset >= self.tombstones_end || message.key.is_none())
                .peekable();
            while let Some(&(first, _)) = usable.peek() {
                let (mut piece, mut end) = (BatchPiece::new(first, false), first);
                while let Some((offset, message)) = usable.next_if(|(offset, _)| *offset == end) {
                    piece.push(offset, &message);
                    end += 1;
                }
                let payload = piece.payload(&batch, end, io.decoders(), &async |work, _| io.work(work).await).await;
                frame::seal(&mut pieces, Salt(0), first, &payload);
            }
        }
        pieces
    }
}
