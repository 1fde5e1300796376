//! How a reader takes a compressed batch: as it is stored, from the [cache](crate::log::unpacked), or by
//! unpacking it. A plain batch goes through the cache too if it has gaps, or is large and taken bit by bit.

use super::{FrameSink, Hint, SegmentChunk, file_of};
use crate::api::Isolation;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::effect::FileId;
use crate::format::frame::{self, Frame, HEADER_BYTES, Kind, OVERHEAD_BYTES, Salt};
use crate::format::message;
use crate::format::record_batch::{RecordBatch, flag, wire};
use crate::io::Io;
use crate::log::unpacked::{BatchLocation, UnpackedPiece};
use crate::log::walk::WalkEnd;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use bytes::{BufMut, Bytes};
use core::cell::RefCell;

/// The most bytes of a piece with several messages.
const PIECE_BYTES_MAX: u64 = 4 << 10;
/// A plain batch of up to this size is read again for each request.
const UNCACHED_BYTES_MAX: u64 = 4 * PIECE_BYTES_MAX;
/// A batch of up to this size is unpacked in one turn, and needs no permit.
const SMALL_BATCH_BYTES: u64 = 64 << 10;

impl FrameSink<'_> {
    /// Takes the batch with the next offset as it is stored, or stops the walk so that it can go through the cache.
    /// Returns whether to continue.
    #[inline(never)]
    pub(super) fn take_stored_or_stop(&mut self, chunk: &SegmentChunk<'_>, position: u64, frame: &Frame<'_>) -> bool {
        let (end_position, end_offset) = (position + frame.size() as u64, frame.offset + frame.count);
        let is_plain = frame.kind == Kind::PlainBatch;
        let location =
            BatchLocation { file: chunk.file, origin: chunk.origin, position, end_position, end_offset, is_plain };
        self.set_hint(&location);
        let batch = frame.record_batch();
        if let Some(batch) = &batch
            && batch.head.has(flag::TRANSACTIONAL)
            && let Some(goes_on) = self.filter(chunk, position, frame, batch)
        {
            return goes_on;
        }
        let Some(batch) = batch.as_ref().filter(|batch| self.may_pass(frame, batch)) else {
            self.to_unpack = Some(location);
            return false;
        };
        let bytes = (wire::HEAD_BYTES + batch.records.len()) as u64;
        if self.delivered.count > 0 && bytes > self.bytes_left() {
            self.full = true;
            return false;
        }
        let records_end = end_offset - u64::from(batch.head.trailing_gap);
        self.delivered.messages.push_compressed(chunk.frame_at(&location), self.delivered.next..records_end);
        self.delivered.bytes += bytes;
        self.delivered.count += records_end - self.delivered.next;
        self.delivered.next = records_end;
        if records_end < end_offset {
            self.gap(end_offset);
        }
        self.set_hint(&location);
        self.full |= self.bytes_left() == 0;
        !self.is_full()
    }

    /// The reader gets all records of such a batch. It skips those before its offset, but it must not get one that was
    /// purged, is not visible yet (P4), or is in this reply already.
    fn may_pass(&self, frame: &Frame<'_>, batch: &RecordBatch<'_>) -> bool {
        self.options.takes_compressed.is_some_and(|takes| takes(batch))
            && frame.offset >= self.log.borrow().start()
            && frame.offset + frame.count <= self.requested.limit
            && frame.count <= self.messages_left()
            && (frame.offset == self.delivered.next || self.delivered.messages.is_empty())
            && self.delivered.next + u64::from(batch.head.trailing_gap) < frame.offset + frame.count
            && !batch.head.has(flag::FOREIGN_CODEC)
    }

    /// Whether the reply ends before the incomplete frame in `rest`, which has `size` bytes. That saves reading a batch
    /// that won't fit. The bytes are not verified: if they are damaged, the next request finds that out.
    pub(super) fn has_no_room_for(&self, rest: &[u8], size: u64) -> bool {
        let stays_whole = match rest.get(HEADER_BYTES + 4).copied().and_then(Kind::from_byte) {
            Some(Kind::RecordBatch) => self.options.takes_compressed.is_some(),
            Some(Kind::PlainBatch) => self.options.prefers_whole_batches,
            _ => false,
        };
        stays_whole && self.delivered.count > 0 && size.saturating_sub(OVERHEAD_BYTES as u64) > self.bytes_left()
    }

    /// Whether the reader takes only a small part of what is left of a large plain batch. Without the cache, each of
    /// its next requests would read and verify the whole batch again.
    #[inline(never)]
    pub(super) fn leaves_most_of(&self, frame: &Frame<'_>) -> bool {
        let size = frame.size() as u64;
        if self.needs_whole_batch() || (self.options.prefers_whole_batches && self.delivered.count > 0) {
            return false;
        }
        let fitting = self.bytes_left().saturating_mul(frame.count) / size;
        let taken = fitting.min(self.messages_left()).min(self.requested.limit - self.delivered.next).max(1);
        let left = frame.offset + frame.count - self.delivered.next;
        size > self.log.borrow().io.scaled(UNCACHED_BYTES_MAX) && taken < left / 2
    }

    /// Takes messages of the cached piece with the next offset. False if there is none.
    #[inline]
    pub(super) fn take_cached(&mut self, io: &Io) -> bool {
        if self.log.storage().unpacked.is_empty() || self.needs_whole_batch() {
            return false;
        }
        let Some(file) = file_of(&self.log, self.delivered.next) else { return false };
        // Of any but a plain batch, only the head tells whether this reader wants it unpacked.
        if self.options.takes_compressed.is_some() {
            let location = self.log.storage().unpacked.location_of(file, self.delivered.next);
            if !location.is_some_and(|location| location.is_plain) {
                return false;
            }
        }
        self.take_cached_from(io, file)
    }

    /// Whether the reader's limit is too small for any batch, so that it gets its first one uncut.
    fn needs_whole_batch(&self) -> bool {
        self.options.whole_frame_bytes_max > 0
    }

    fn take_cached_from(&mut self, io: &Io, file: FileId) -> bool {
        let cache = self.log.storage().unpacked.clone();
        let is_hit = cache.read(file, self.delivered.next, |piece, location| {
            self.take_piece(io, piece, location);
            self.delivered.next
        });
        if is_hit {
            self.permit = None;
        }
        is_hit
    }

    /// Continues a walk over `chunk` that has stopped at a batch to unpack.
    pub(super) async fn unpack_and_continue(&mut self, io: &Io, chunk: &SegmentChunk<'_>) -> WalkEnd {
        let mut walked = WalkEnd::Stopped;
        while let Some(location) = self.to_unpack.take() {
            while self.wants_more_of(&location) && self.take_cached_from(io, location.file) {
                io.give_way().await;
            }
            if self.wants_more_of(&location) {
                self.take_unpacked(io, &chunk.frame_at(&location), location).await;
            }
            if self.is_full() || self.needs_permit {
                return WalkEnd::Stopped;
            }
            io.give_way().await;
            walked = self.take_frames(io, chunk, location.end_position);
        }
        walked
    }

    fn wants_more_of(&self, location: &BatchLocation) -> bool {
        !self.is_full() && self.delivered.next < location.end_offset
    }

    /// Unpacks a batch, takes its messages, and leaves them in the cache. If another task has the permit, it only sets
    /// `needs_permit`: a task that waits must not hold what it has read (P13).
    async fn take_unpacked(&mut self, io: &Io, bytes: &[u8], location: BatchLocation) {
        let frame = frame::decoded_before(bytes).expect("the walk has decoded it");
        let unpacked_bytes = frame.record_batch().map_or(0, |it| it.head.plain_bytes.max(it.head.unpacked_bytes));
        let largest_form = bytes.len().max(unpacked_bytes as usize);
        let is_large = largest_form as u64 > io.scaled(SMALL_BATCH_BYTES);
        let cache = self.log.storage().unpacked.clone();
        let _permit = match self.permit.take() {
            None if is_large && cache.is_busy() => {
                self.needs_permit = true;
                return;
            }
            None if is_large => Some(cache.permit(io).await),
            permit => permit,
        };
        let memory = RefCell::new(self.log.borrow().memory.budget.part(MemoryCategory::Caches));
        let pause = async |work: u64, bytes_in_use: usize| {
            if io.spend(work) && is_large {
                memory.borrow_mut().set((bytes.len() + bytes_in_use) as u64);
                io.give_way().await;
            }
        };
        let mut buffer = Vec::new();
        let Some(plain) = frame.unpack_in_steps(&mut buffer, io.decoders(), &pause).await else {
            return self.damage(location.origin.base, location.position, "a batch that can't be unpacked");
        };
        let (mut pieces, mut bytes_in_use) = (VecDeque::new(), plain.size());
        for piece in cut(plain, io.scaled(PIECE_BYTES_MAX) as usize) {
            if piece.offsets.contains(&self.delivered.next) && !self.is_full() {
                self.take_piece(io, &piece, &location);
            }
            bytes_in_use += piece.memory() as usize;
            pause(meter::bytes(piece.frame.len()), bytes_in_use).await;
            pieces.push_back(piece);
        }
        // Other readers take from the cache without asking for the outcome (P24).
        if frame.is_transactional() && self.options.isolation == Isolation::Uncommitted {
            return;
        }
        cache.fit_into(io, &self.log.borrow().memory.budget);
        cache.insert(location, pieces, self.delivered.next);
    }

    fn take_piece(&mut self, io: &Io, piece: &UnpackedPiece, location: &BatchLocation) {
        let (bytes_before, mut position) = (self.delivered.bytes, 0);
        while position < piece.frame.len() && !self.is_full() {
            let frame = frame::decoded_before(&piece.frame[position..]).expect("this process has built it");
            let bytes = position..position + frame.size();
            position = bytes.end;
            if self.delivered.next < frame.offset {
                self.gap(frame.offset);
            }
            let first = self.delivered.next;
            frame.visit_messages(|offset, message| self.take_message(offset, &message));
            if self.delivered.next > first {
                self.delivered.messages.push_frames(piece.frame.slice(bytes), first..self.delivered.next);
            }
        }
        if self.delivered.next < piece.offsets.end && !self.is_full() {
            self.gap(piece.offsets.end);
        }
        assert!(self.delivered.next == piece.offsets.end || self.is_full(), "a piece has all its messages");
        self.set_hint(location);
        io.spend(meter::FRAME + meter::bytes((self.delivered.bytes - bytes_before) as usize));
    }

    /// The reader continues in this batch, or right after it.
    fn set_hint(&mut self, location: &BatchLocation) {
        let offset = self.delivered.next;
        let position = if offset == location.end_offset { location.end_position } else { location.position };
        self.delivered.hint = Some(Hint { origin: location.origin, position, offset });
    }
}

impl SegmentChunk<'_> {
    fn frame_at(&self, location: &BatchLocation) -> Bytes {
        self.bytes.slice((location.position - self.position) as usize..(location.end_position - self.position) as usize)
    }
}

/// Cuts a plain batch into pieces that cover all its offsets.
fn cut(plain: Frame<'_>, bytes_max: usize) -> impl Iterator<Item = UnpackedPiece> {
    let mut chunks = message::chunks(plain.plain_batch().expect("it is unpacked"), plain.offset, bytes_max).peekable();
    let mut next = plain.offset;
    core::iter::from_fn(move || {
        let mut bytes = Vec::with_capacity(OVERHEAD_BYTES + size_of::<u32>() + chunks.peek()?.1.len());
        while let Some((offsets, messages)) =
            chunks.next_if(|(_, messages)| bytes.is_empty() || bytes.len() + messages.len() <= bytes_max)
        {
            frame::encode(&mut bytes, Salt(0), offsets.start, 0, Kind::PlainBatch as u8, plain.stamped_ms(), |out| {
                out.put_u32((offsets.end - offsets.start) as u32);
                out.extend_from_slice(messages);
            });
        }
        bytes.shrink_to_fit();
        let offsets = next..chunks.peek().map_or(plain.offset + plain.count, |(offsets, _)| offsets.start);
        next = offsets.end;
        Some(UnpackedPiece { offsets, frame: bytes.into() })
    })
}
