//! Reads a damaged segment: every valid frame, and what is between them.

use crate::engine::damage::salvage as engine;
use crate::engine::format::search::FramePosition;
use crate::format::frame::{Frame, Salt};
use bytes::Bytes;

pub use crate::engine::damage::salvage::Unreadable;

/// What a [`Salvage`] finds next.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Piece<'a> {
    /// A valid frame.
    Frame {
        /// Where it begins.
        position: u64,
        /// The frame.
        frame: Frame<'a>,
    },
    /// Bytes without a valid frame.
    Unreadable(Unreadable),
    /// Call [`Salvage::push`] with the bytes of the file from this position on.
    NeedBytes {
        /// Where these bytes begin.
        position: u64,
    },
    /// The end. Behind this place there is nothing, or only zeros.
    End(FramePosition),
}

/// Walks over a segment from its beginning to its end, also behind damage.
///
/// ```
/// use bytes::Bytes;
/// use plimsoll_core::format::frame::{self, Kind, Salt};
/// use plimsoll_core::recovery::salvage::{Piece, Salvage};
/// let (salt, mut file) = (Salt(7), Vec::new());
/// for offset in 0..3 {
///     frame::encode(&mut file, salt, offset, 0, Kind::Message as u8, 0, |out| out.push(b'x'));
/// }
/// file[35] ^= 1; // in the second frame
/// let (mut salvage, mut offsets) = (Salvage::new(salt, 0, None), Vec::new());
/// loop {
///     match salvage.next() {
///         Piece::Frame { frame, .. } => offsets.push(frame.offset),
///         Piece::Unreadable(part) => assert_eq!((part.begin.offset, part.next.unwrap().offset), (1, 2)),
///         Piece::NeedBytes { position } => salvage.push(&Bytes::copy_from_slice(&file[position as usize..])),
///         Piece::End(end) => break assert_eq!(end.offset, 3),
///     }
/// }
/// assert_eq!(offsets, [0, 2]);
/// ```
#[derive(Debug)]
pub struct Salvage {
    engine: engine::Salvage,
}

impl Salvage {
    /// Begins at the start of a segment. `next_base` is the base offset of the next segment, if there is one.
    pub fn new(salt: Salt, base: u64, next_base: Option<u64>) -> Salvage {
        Salvage { engine: engine::Salvage::new(salt, base, next_base) }
    }

    /// For a segment of the directory with this `plimsoll.toml`. That says whether damage can hide a compressed batch,
    /// after which the offsets may be much higher.
    pub fn with_format(self, file: &[u8]) -> Salvage {
        Salvage { engine: self.engine.with_format(file) }
    }

    /// Takes the bytes that the last [`Piece::NeedBytes`] asked for. No bytes mean that the file ends there.
    pub fn push(&mut self, bytes: &Bytes) {
        self.engine.push(bytes);
    }

    /// Finds the next piece.
    #[expect(clippy::should_implement_trait, reason = "a piece borrows the bytes that were pushed")]
    pub fn next(&mut self) -> Piece<'_> {
        match self.engine.next() {
            engine::Piece::Frame { position, frame } => Piece::Frame { position, frame: Frame::from_engine(frame) },
            engine::Piece::Unreadable(part) => Piece::Unreadable(part),
            engine::Piece::NeedBytes { position } => Piece::NeedBytes { position },
            engine::Piece::End(place) => Piece::End(place),
        }
    }
}
