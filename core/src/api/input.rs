//! Buffers for received bytes. They keep the bytes in the pieces in which they were received, so that payloads are not
//! copied.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use bytes::{Buf, Bytes, BytesMut};
use core::{mem, slice};

/// A payload, in the pieces in which it was received. So it is copied only once: into the batch that is written to
/// disk. Most payloads are received in one piece and need no allocation. Two bodies are equal if they have the same
/// bytes, however these are divided into pieces.
#[derive(Clone, Debug)]
pub enum Body {
    /// One piece.
    One(Bytes),
    /// Several pieces, in order.
    Many(Vec<Bytes>),
}

impl Body {
    /// The pieces, in order.
    pub fn pieces(&self) -> &[Bytes] {
        match self {
            Body::One(piece) => slice::from_ref(piece),
            Body::Many(pieces) => pieces,
        }
    }

    /// The number of bytes.
    pub fn len(&self) -> usize {
        self.pieces().iter().map(Bytes::len).sum()
    }

    /// Whether there are no bytes.
    pub fn is_empty(&self) -> bool {
        self.pieces().iter().all(Bytes::is_empty)
    }

    /// Reads the body from its beginning.
    pub fn reader(&self) -> BodyReader<'_> {
        BodyReader { pieces: self.pieces().iter(), piece: &[], left: self.len() }
    }
}

/// Reads a [`Body`] as one sequence of bytes, across its pieces.
#[derive(Clone, Debug)]
pub struct BodyReader<'a> {
    pieces: slice::Iter<'a, Bytes>,
    piece: &'a [u8],
    left: usize,
}

impl<'a> BodyReader<'a> {
    /// Passes the next `n` bytes to `take`, piece by piece. Returns false if there are fewer.
    pub fn read(&mut self, mut n: usize, mut take: impl FnMut(&'a [u8])) -> bool {
        loop {
            let taken;
            (taken, self.piece) = self.piece.split_at(n.min(self.piece.len()));
            take(taken);
            n -= taken.len();
            self.left -= taken.len();
            if n == 0 {
                return true;
            }
            let Some(next) = self.pieces.next() else { return false };
            self.piece = next;
        }
    }

    /// How many bytes are left.
    pub fn left(&self) -> usize {
        self.left
    }

    /// Copies the next `n` bytes into one buffer, or fewer if there are not so many.
    pub fn joined(&mut self, n: usize) -> Vec<u8> {
        let mut joined = Vec::with_capacity(n.min(self.left()));
        self.read(n, |piece| joined.extend_from_slice(piece));
        joined
    }

    /// Reads a length from the next four bytes. `None` if fewer bytes than that follow it.
    pub fn sized(&mut self) -> Option<usize> {
        self.u32().map(|length| length as usize).filter(|length| *length <= self.left)
    }

    /// Reads a big-endian number from the next four bytes.
    pub fn u32(&mut self) -> Option<u32> {
        let (mut bytes, mut filled) = ([0; 4], 0);
        let whole = self.read(4, |piece| {
            bytes[filled..filled + piece.len()].copy_from_slice(piece);
            filled += piece.len();
        });
        whole.then(|| u32::from_be_bytes(bytes))
    }
}

impl Default for Body {
    fn default() -> Body {
        Body::One(Bytes::new())
    }
}

impl From<Bytes> for Body {
    fn from(piece: Bytes) -> Body {
        Body::One(piece)
    }
}

impl PartialEq for Body {
    fn eq(&self, other: &Body) -> bool {
        self.len() == other.len() && self.pieces().iter().flatten().eq(other.pieces().iter().flatten())
    }
}

impl Eq for Body {}

/// Received bytes that have not been read as a request yet, in the pieces in which they were received.
#[derive(Debug, Default)]
pub(crate) struct Input {
    pieces: VecDeque<Bytes>,
    length: usize,
    /// The size of the last piece when it was received. As long as a part of it is here, all of it is in memory.
    received: usize,
}

/// A piece smaller than this is appended to the piece before it, unless that one has [`JOINED_BYTES_MAX`] already.
/// Otherwise a client that sends single bytes would cost an allocation for each of them (P13).
const SMALL_BYTES: usize = 512;
const JOINED_BYTES_MAX: usize = 4096;

impl Input {
    /// Appends received bytes.
    pub(crate) fn push(&mut self, bytes: Bytes) {
        if bytes.is_empty() {
            return;
        }
        self.length += bytes.len();
        self.received = bytes.len();
        match self.pieces.back_mut() {
            Some(last) if bytes.len() < SMALL_BYTES && last.len() < JOINED_BYTES_MAX => {
                // A buffer that only this piece uses grows in place. A buffer that is shared (with the backend or with
                // payloads) is copied once.
                let mut joined = mem::take(last).try_into_mut().unwrap_or_else(|shared| {
                    let mut own = BytesMut::with_capacity(JOINED_BYTES_MAX);
                    own.extend_from_slice(&shared);
                    own
                });
                joined.extend_from_slice(&bytes);
                *last = joined.freeze();
            }
            _ => self.pieces.push_back(bytes),
        }
    }

    /// The number of bytes.
    pub(crate) fn len(&self) -> usize {
        self.length
    }

    /// Roughly how much memory it takes.
    pub(crate) fn memory(&self) -> u64 {
        const PIECE_BYTES: usize = 128;
        (self.length + self.pieces.len() * PIECE_BYTES) as u64
    }

    /// If only the end of a large piece is left, copies it, so that the piece can be freed (P13).
    pub(crate) fn let_go(&mut self) {
        const PIECES_KEPT: usize = 16;
        if self.pieces.capacity() > 4 * self.pieces.len() + PIECES_KEPT {
            self.pieces.shrink_to_fit();
        }
        if let Some(rest) = self.pieces.front_mut()
            && self.length == rest.len()
            && self.received > SMALL_BYTES
            && self.received / 4 > rest.len()
        {
            *rest = Bytes::copy_from_slice(rest);
            self.received = rest.len();
        }
    }

    /// Whether there are no bytes.
    pub(crate) fn is_empty(&self) -> bool {
        self.length == 0
    }

    /// The first piece. Empty if there is none.
    pub(crate) fn first_piece(&self) -> &[u8] {
        self.pieces.front().map_or(&[], |piece| &piece[..])
    }

    /// The pieces in order.
    #[cfg(test)]
    pub(crate) fn pieces(&self) -> impl Iterator<Item = &Bytes> {
        self.pieces.iter()
    }

    /// The position of the first `byte` at or after `from`. Its cost depends only on the number of bytes after `from`,
    /// not on those before it.
    #[inline]
    pub(crate) fn find(&self, byte: u8, from: usize) -> Option<usize> {
        match self.first_piece().get(from..).and_then(|rest| memchr::memchr(byte, rest)) {
            Some(found) => Some(from + found),
            None => self.find_behind_first(byte, from),
        }
    }

    #[inline(never)]
    fn find_behind_first(&self, byte: u8, from: usize) -> Option<usize> {
        // Find the piece that holds `from`. Start with the last piece, because the new bytes are there.
        let mut index = self.pieces.len();
        let mut begin = self.length;
        while begin > from && index > 1 {
            index -= 1;
            begin -= self.pieces[index].len();
        }
        for piece in self.pieces.range(index..) {
            let skipped = from.saturating_sub(begin);
            if let Some(found) = memchr::memchr(byte, &piece[skipped..]) {
                return Some(begin + skipped + found);
            }
            begin += piece.len();
        }
        None
    }

    /// The byte at this position. Panics if there is none.
    #[inline]
    pub(crate) fn byte(&self, position: usize) -> u8 {
        let mut rest = position;
        for piece in &self.pieces {
            match piece.get(rest) {
                Some(byte) => return *byte,
                None => rest -= piece.len(),
            }
        }
        panic!("byte {position} of {}", self.length)
    }

    /// Copies the first bytes into `out`, as many as fit. Returns how many it has copied.
    pub(crate) fn peek(&self, out: &mut [u8]) -> usize {
        self.peek_at(0, out)
    }

    /// The same for the bytes at this position.
    pub(crate) fn peek_at(&self, position: usize, out: &mut [u8]) -> usize {
        let (mut skipped, mut filled) = (position, 0);
        for piece in &self.pieces {
            if filled == out.len() {
                break;
            }
            let Some(piece) = piece.get(skipped..) else {
                skipped -= piece.len();
                continue;
            };
            skipped = 0;
            let n = piece.len().min(out.len() - filled);
            out[filled..filled + n].copy_from_slice(&piece[..n]);
            filled += n;
        }
        filled
    }

    /// Removes and returns the first `n` bytes, without a copy. Panics if there are fewer.
    #[inline]
    pub(crate) fn take(&mut self, n: usize) -> Body {
        match self.pieces.front() {
            Some(piece) if n <= piece.len() => Body::One(self.take_of_first(n)),
            _ => Body::Many(self.take_pieces(n)),
        }
    }

    #[inline(never)]
    fn take_pieces(&mut self, n: usize) -> Vec<Bytes> {
        let mut pieces = Vec::new();
        let mut rest = n;
        while rest > 0 {
            let piece = self.take_of_first(rest);
            rest -= piece.len();
            pieces.push(piece);
        }
        pieces
    }

    /// Removes and returns the first `n` bytes in one piece. Copies them only if they were received in several pieces.
    /// Panics if there are fewer.
    pub(crate) fn take_joined(&mut self, n: usize) -> Bytes {
        match self.take(n) {
            Body::One(piece) => piece,
            Body::Many(pieces) => {
                let mut joined = BytesMut::with_capacity(n);
                // Each is freed as soon as it is copied.
                for piece in pieces {
                    joined.extend_from_slice(&piece);
                }
                joined.freeze()
            }
        }
    }

    /// Drops the first `n` bytes, or all bytes if there are fewer. Returns how many it has dropped.
    #[inline]
    pub(crate) fn skip(&mut self, n: usize) -> usize {
        match self.pieces.front_mut() {
            Some(piece) if n < piece.len() => piece.advance(n),
            _ => return self.skip_pieces(n),
        }
        self.length -= n;
        n
    }

    #[inline(never)]
    fn skip_pieces(&mut self, n: usize) -> usize {
        let skipped = n.min(self.length);
        let mut rest = skipped;
        while let Some(piece) = self.pieces.front_mut()
            && rest > 0
        {
            if rest < piece.len() {
                piece.advance(rest);
                rest = 0;
            } else {
                rest -= piece.len();
                self.pieces.pop_front();
            }
        }
        self.length -= skipped;
        skipped
    }

    /// Removes and returns up to `n` bytes of the first piece.
    #[inline]
    fn take_of_first(&mut self, n: usize) -> Bytes {
        let piece = self.pieces.front_mut().expect("as many bytes as are taken");
        let taken =
            if n < piece.len() { piece.split_to(n) } else { self.pieces.pop_front().expect("the piece just seen") };
        self.length -= taken.len();
        taken
    }
}
