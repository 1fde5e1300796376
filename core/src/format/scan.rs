//! Walks over the frames of a segment whose bytes arrive in pieces.

use super::frame::{Frame, Invalid, Salt};
use crate::engine::format::scan as engine;
use bytes::Bytes;

/// What a [`Scan`] finds at its position.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step<'a> {
    /// A valid frame with the expected offset. The scan has moved past it.
    Frame {
        /// Where the frame begins.
        position: u64,
        /// The frame.
        frame: Frame<'a>,
    },
    /// More bytes are needed: this many, counted from [`Scan::position`].
    NeedBytes(usize),
    /// There is no valid frame with the expected offset. The scan stays here.
    Invalid(Invalid),
}

/// A walk over frames with consecutive offsets.
#[derive(Clone, Debug)]
pub struct Scan {
    engine: engine::Scan,
}

impl Scan {
    /// Begins at `position`, where a frame with offset `expected` should stand.
    pub fn new(salt: Salt, position: u64, expected: u64) -> Scan {
        Scan { engine: engine::Scan::new(salt, position, expected) }
    }

    /// Appends the bytes that follow those pushed before.
    pub fn push(&mut self, bytes: &Bytes) {
        self.engine.push(bytes);
    }

    /// Where the next frame should begin.
    pub fn position(&self) -> u64 {
        self.engine.position()
    }

    /// The offset that the next frame should have.
    pub fn expected(&self) -> u64 {
        self.engine.expected()
    }

    /// The bytes that were pushed but not walked over, from [`Scan::position`] on.
    pub fn rest(&self) -> &[u8] {
        self.engine.rest()
    }

    /// Looks at the next frame.
    pub fn step(&mut self) -> Step<'_> {
        match self.engine.step() {
            engine::Step::Frame { position, frame } => Step::Frame { position, frame: Frame::from_engine(frame) },
            engine::Step::NeedBytes(needed) => Step::NeedBytes(needed),
            engine::Step::Invalid(invalid) => Step::Invalid(invalid),
        }
    }

    /// What a [`Step::NeedBytes`] means at the end of the file. `None` if no bytes are left.
    pub fn at_end(&self, needed: usize) -> Option<Invalid> {
        self.engine.at_end(needed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::frame::{self, HEADER_BYTES, Kind};

    #[test]
    fn a_scan_yields_released_frames_until_an_offset_is_wrong() {
        let (mut scan, mut bytes) = (Scan::new(Salt(1), 100, 7), alloc::vec::Vec::new());
        assert_eq!((scan.at_end(HEADER_BYTES), scan.step()), (None, Step::NeedBytes(HEADER_BYTES)));
        for offset in [7, 9] {
            frame::encode(&mut bytes, Salt(1), offset, 0, Kind::Message as u8, 0, |out| out.push(b'x'));
        }
        scan.push(&bytes.into());
        assert!(matches!(scan.step(), Step::Frame { position: 100, frame: Frame { kind: Kind::Message, .. } }));
        assert_eq!(scan.step(), Step::Invalid(Invalid::OffsetMismatch));
        assert_eq!((scan.position(), scan.expected(), scan.rest().len()), (130, 8, 30));
    }
}
