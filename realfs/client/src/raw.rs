//! Frames as they are stored on disk, checked with the broker's own code.

use crate::client::Client;
use crate::error::Error;
use crate::transport::now;
use crate::wire::{Word, parse_number, words};
use plimsoll_core::format::frame;
use plimsoll_core::format::frame::{Decoded, Frame, Salt};
use plimsoll_core::format::message::Message;

/// Frames of a closed segment. Their checksums are not checked before [`RawFrames::frames`] or [`RawFrames::messages`] reads them.
#[derive(Clone, Copy, Debug)]
pub struct RawFrames<'a> {
    /// The offset of the first frame.
    pub first: u64,
    /// The start value of the segment's checksums.
    pub salt: Salt,
    /// The frames.
    pub bytes: &'a [u8],
}

impl Client {
    /// Frames of a closed segment, beginning with the one that holds `offset`. At least one frame, and otherwise at most `bytes_max`
    /// bytes.
    ///
    /// The reply has no frames if `offset` is in the active segment: read on with [`Client::read`]. The same holds for a frame with an
    /// empty or null value and for a compressed batch of a Kafka producer, and the reply ends before one.
    ///
    /// # Errors
    /// Every kind of [`Error`].
    pub fn read_raw(&mut self, topic: Option<&str>, offset: u64, bytes_max: u64) -> Result<RawFrames<'_>, Error> {
        self.ask_frames(topic, &[Word::Number(offset), Word::Number(bytes_max)])
    }

    /// As [`Client::read_raw`], also with empty and null values. That is faster, because the broker need not look for them.
    ///
    /// # Errors
    /// Every kind of [`Error`].
    pub fn read_raw_all(&mut self, topic: Option<&str>, offset: u64, bytes_max: u64) -> Result<RawFrames<'_>, Error> {
        self.ask_frames(topic, &[Word::Number(offset), Word::Number(bytes_max), Word::Text("ALL")])
    }

    fn ask_frames(&mut self, topic: Option<&str>, request: &[Word<'_>]) -> Result<RawFrames<'_>, Error> {
        let asked = self.0.ask("READRAW", topic, request, "FRAMES ", |rest| {
            let mut numbers = words(rest).map(parse_number);
            let (first, length, salt) = (numbers.next()??, numbers.next()??, numbers.next()??);
            Some((first, usize::try_from(length).ok()?, Salt(u32::try_from(salt).ok()?)))
        });
        let (first, length, salt) = now(asked)?;
        Ok(RawFrames { first, salt, bytes: now(self.0.receive_bytes(length))? })
    }
}

impl<'a> RawFrames<'a> {
    /// Each frame, with its checksum and its offset checked. After an error the iterator ends.
    pub fn frames(&self) -> impl Iterator<Item = Result<Frame<'a>, Error>> + use<'a> {
        let (salt, mut expected, mut rest) = (self.salt, self.first, self.bytes);
        std::iter::from_fn(move || {
            if rest.is_empty() {
                return None;
            }
            let problem = match frame::decode(rest, salt) {
                Decoded::Frame(frame) if frame.offset == expected => {
                    expected += frame.count;
                    rest = &rest[frame.size()..];
                    return Some(Ok(frame));
                }
                Decoded::Frame(frame) => format!("it has offset {}", frame.offset),
                Decoded::NeedBytes(_) => "it is incomplete".to_owned(),
                Decoded::Invalid(reason) => reason.to_string(),
            };
            rest = &[];
            Some(Err(Error::Protocol(format!("the frame of offset {expected} is wrong: {problem}"))))
        })
    }

    /// Each message with its offset, also the messages of batches. Checked as in [`RawFrames::frames`].
    pub fn messages(&self) -> impl Iterator<Item = Result<(u64, Message<'a>), Error>> + use<'a> {
        self.frames().flat_map(|frame| {
            let (frame, error) = match frame {
                Ok(frame) => (Some(frame), None),
                Err(error) => (None, Some(Err(error))),
            };
            let messages = frame.and_then(|frame| frame.messages()).into_iter().flatten().map(Ok);
            messages.chain(error)
        })
    }
}
