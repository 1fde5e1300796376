//! Frames as they are stored on disk. docs/file-format.md says how to decode and check them.

use crate::client::Client;
use crate::error::Error;
use crate::transport::now;
use crate::wire::{Word, parse_number, words};

/// Frames of a closed segment. Nobody has checked their checksums.
#[derive(Clone, Copy, Debug)]
pub struct RawFrames<'a> {
    /// The offset of the first frame.
    pub first: u64,
    /// The start value of the segment's checksums.
    pub salt: u32,
    /// The frames.
    pub bytes: &'a [u8],
}

impl Client {
    /// Frames of a closed segment of one log, beginning with the one that holds `offset`. At least one frame, and
    /// otherwise at most `bytes_max` bytes.
    ///
    /// The reply has no frames if `offset` is in the active segment: read on with [`Client::read`]. The same holds for
    /// a compressed batch of a Kafka producer, and the reply ends before one.
    ///
    /// # Errors
    /// Every kind of [`Error`].
    pub fn read_raw(&mut self, log: &str, offset: u64, bytes_max: u64) -> Result<RawFrames<'_>, Error> {
        let request = [Word::Number(offset), Word::Number(bytes_max), Word::Text("ALL")];
        let reply = self.0.ask("READRAW", Some(log), &request, "FRAMES ", |rest| {
            let mut numbers = words(rest).map(parse_number);
            let (first, length, salt) = (numbers.next()??, numbers.next()??, numbers.next()??);
            Some((first, usize::try_from(length).ok()?, u32::try_from(salt).ok()?))
        });
        let (first, length, salt) = now(reply)?;
        Ok(RawFrames { first, salt, bytes: now(self.0.receive_bytes(length))? })
    }
}
