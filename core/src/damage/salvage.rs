//! Reads a damaged segment: every valid frame, and what is between them. `repair`, `export` and `dump` use it, so they
//! agree on what can be saved.
//!
//! A start never uses it, because a start never continues after damage (P7).

use crate::format::compression::Decoders;
use crate::format::features::FrameFeatures;
use crate::format::frame::{self, Frame, Invalid, Salt};
use crate::format::scan::{Scan, Step};
use crate::format::search::{FramePosition, Search};
use alloc::boxed::Box;
use alloc::vec::Vec;
use bytes::Bytes;

/// What a [`Salvage`] finds next.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Piece<'a> {
    /// A valid frame.
    Frame {
        /// The frame's position in the file.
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
    /// The end of the segment. After this position the file has nothing, or only zeros.
    End(FramePosition),
}

/// A part of a segment without a valid frame.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Unreadable {
    /// The position at which the unreadable bytes begin, and the offset that was expected there.
    pub begin: FramePosition,
    /// Why the bytes at `begin` are not a valid frame.
    pub invalid: Invalid,
    /// The next valid frame. `None`: there is none up to the end of the file.
    pub next: Option<FramePosition>,
}

/// Walks over a segment from its beginning to its end, and continues after damage.
#[derive(Debug)]
pub struct Salvage {
    salt: Salt,
    /// The base offset of the next segment.
    next_base: Option<u64>,
    state: SalvageState,
    /// The last call of `push` had no bytes, so the file ends there.
    at_end: bool,
    /// The features of the directory, and those of the frames read so far.
    features: FrameFeatures,
    /// If set, compressed batches must unpack to count as valid. See [`Salvage::unpacking`].
    decoders: Option<Decoders>,
}

#[derive(Debug)]
enum SalvageState {
    /// Frames follow each other.
    Frames(Scan),
    /// Looks for the next valid frame after damage. `search` has been given the bytes up to `read_to`.
    Searching {
        begin: FramePosition,
        invalid: Invalid,
        search: Box<Search>,
        read_to: u64,
    },
    Ended(FramePosition),
}

impl Salvage {
    /// Begins at the start of a segment. `next_base` is the base offset of the next segment, if there is one.
    pub fn new(salt: Salt, base: u64, next_base: Option<u64>) -> Salvage {
        Salvage {
            salt,
            next_base,
            state: SalvageState::Frames(Scan::new(salt, 0, base)),
            at_end: false,
            features: FrameFeatures::NONE,
            decoders: None,
        }
    }

    /// Takes the directory's features from `file`, the content of its `plimsoll.toml`. They say whether damage can hide
    /// a compressed batch, after which the offsets may be much higher.
    pub fn with_format(self, file: &[u8]) -> Salvage {
        self.with_features(FrameFeatures::listed_in(file))
    }

    pub(crate) fn with_features(self, features: FrameFeatures) -> Salvage {
        Salvage { features, ..self }
    }

    /// Makes a compressed batch that does not unpack count as unreadable, although its checksum is right.
    pub(crate) fn unpacking(self, decoders: Decoders) -> Salvage {
        Salvage { decoders: Some(decoders), ..self }
    }

    /// Takes the bytes that the last [`Piece::NeedBytes`] asked for. No bytes mean that the file ends there.
    pub fn push(&mut self, bytes: &Bytes) {
        self.at_end = bytes.is_empty();
        match &mut self.state {
            SalvageState::Frames(scan) => scan.push(bytes),
            SalvageState::Searching { search, read_to, .. } => {
                search.push(bytes);
                *read_to += bytes.len() as u64;
            }
            SalvageState::Ended(_) => {}
        }
    }

    /// Finds the next piece.
    #[expect(clippy::should_implement_trait, reason = "a piece borrows the bytes that were pushed")]
    pub fn next(&mut self) -> Piece<'_> {
        let (position, size) = loop {
            match &mut self.state {
                SalvageState::Ended(end) => return Piece::End(*end),
                SalvageState::Frames(scan) => {
                    let invalid = match scan.step() {
                        Step::Frame { position, frame } => break (position, frame.size()),
                        Step::Invalid(invalid) => Some(invalid),
                        Step::NeedBytes(needed) if self.at_end => scan.at_end(needed),
                        Step::NeedBytes(_) => {
                            return Piece::NeedBytes { position: scan.position() + scan.rest().len() as u64 };
                        }
                    };
                    let begin = FramePosition { position: scan.position(), offset: scan.expected() };
                    self.state = match invalid {
                        None => SalvageState::Ended(begin),
                        Some(invalid) => {
                            let mut search =
                                Search::new(begin.position, begin.offset, self.salt).with_features(self.features);
                            if let Some(next_base) = self.next_base {
                                search = search.below(next_base);
                            }
                            search.push(scan.rest());
                            let read_to = begin.position + scan.rest().len() as u64;
                            SalvageState::Searching { begin, invalid, search: Box::new(search), read_to }
                        }
                    };
                }
                SalvageState::Searching { begin, invalid, search, read_to } => {
                    if self.at_end {
                        search.end();
                    }
                    let (begin, invalid, next) = (*begin, *invalid, search.found().first);
                    if let Some(next) = next {
                        // The frame that was found is read again, because the search keeps only the bytes that it
                        // needs.
                        self.at_end = false;
                        self.state = SalvageState::Frames(Scan::new(self.salt, next.position, next.offset));
                    } else if !self.at_end {
                        return Piece::NeedBytes { position: *read_to };
                    } else if search.found().nonzero_end.is_none() {
                        self.state = SalvageState::Ended(begin);
                        continue;
                    } else {
                        self.state = SalvageState::Ended(FramePosition { position: *read_to, offset: begin.offset });
                    }
                    return Piece::Unreadable(Unreadable { begin, invalid, next });
                }
            }
        };
        let SalvageState::Frames(scan) = &self.state else { unreachable!("only a scan finds a frame") };
        let frame = frame::decoded_before(scan.passed(size)).expect("the scan has decoded it");
        self.features = self.features.union(FrameFeatures::of(&frame));
        if self.decoders.is_some_and(|decoders| frame.unpack(&mut Vec::new(), decoders).is_none()) {
            let begin = FramePosition { position, offset: frame.offset };
            let next = Some(FramePosition { position: scan.position(), offset: scan.expected() });
            return Piece::Unreadable(Unreadable { begin, invalid: Invalid::UnknownKind, next });
        }
        Piece::Frame { position, frame }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::frame::Kind;
    use alloc::format;
    use alloc::string::String;

    const SALT: Salt = Salt(7);

    /// Four frames of 30 bytes each, with the offsets 5 to 8.
    fn segment() -> Vec<u8> {
        let mut bytes = Vec::new();
        for offset in 5..9 {
            frame::encode(&mut bytes, SALT, offset, 0, Kind::Message as u8, 0, |out| out.push(b'x'));
        }
        bytes
    }

    fn pieces(bytes: &[u8], piece: usize, next_base: Option<u64>) -> Vec<String> {
        let (mut salvage, mut told) = (Salvage::new(SALT, 5, next_base), Vec::new());
        loop {
            match salvage.next() {
                Piece::Frame { position, frame } => told.push(format!("{} at {position}", frame.offset)),
                Piece::Unreadable(Unreadable { begin, next, .. }) => {
                    let next = next.map_or("nothing".into(), |next| format!("{} at {}", next.offset, next.position));
                    told.push(format!("damage at {}, then {next}", begin.position));
                }
                Piece::NeedBytes { position } => {
                    let rest = bytes.get(position as usize..).unwrap_or_default();
                    salvage.push(&Bytes::copy_from_slice(&rest[..rest.len().min(piece)]));
                }
                Piece::End(end) => {
                    told.push(format!("end at {}, offset {}", end.position, end.offset));
                    return told;
                }
            }
        }
    }

    #[test]
    fn every_valid_frame_is_found_in_whatever_pieces() {
        let intact = segment();
        let mut hurt = intact.clone();
        hurt[35] ^= 1;
        let mut cut = intact[..100].to_vec();
        let mut unused = intact.clone();
        unused.resize(500, 0);
        for piece in [1, 16, 29, 30, 31, 1000] {
            let frames = ["5 at 0", "6 at 30", "7 at 60", "8 at 90"];
            assert_eq!(pieces(&intact, piece, None), [&frames[..], &["end at 120, offset 9"]].concat());
            assert_eq!(pieces(&unused, piece, None), [&frames[..], &["end at 120, offset 9"]].concat());
            assert_eq!(
                pieces(&hurt, piece, None),
                ["5 at 0", "damage at 30, then 7 at 60", "7 at 60", "8 at 90", "end at 120, offset 9"]
            );
            assert_eq!(
                pieces(&cut, piece, None),
                [&frames[..3], &["damage at 90, then nothing", "end at 100, offset 8"]].concat()
            );
        }
        cut.clear();
        assert_eq!(pieces(&cut, 1, None), ["end at 0, offset 5"]);
    }

    #[test]
    fn behind_a_damaged_run_the_offsets_of_a_closed_segment_may_be_high() {
        let mut bytes = segment();
        bytes[65] ^= 1;
        let far = 1_000_000;
        frame::encode(&mut bytes, SALT, far, 0, Kind::Message as u8, 0, |out| out.push(b'x'));
        bytes[95] ^= 1;
        let found = pieces(&bytes, 1000, Some(far + 1));
        assert_eq!(found[2..], ["damage at 60, then 1000000 at 120", "1000000 at 120", "end at 150, offset 1000001"]);
        assert_eq!(pieces(&bytes, 1000, None)[2], "damage at 60, then nothing");
        assert_eq!(pieces(&bytes, 1000, Some(far))[2], "damage at 60, then nothing");
    }
}
