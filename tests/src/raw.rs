//! Decodes the reply to `READRAW` with the broker's own code.

use plimsoll_client::RawFrames;
use plimsoll_core::format::frame::{self, Decoded, Frame, Salt};

/// Panics unless each frame is whole, and has a good checksum and the next offset.
pub fn frames<'a>(raw: &RawFrames<'a>) -> Vec<Frame<'a>> {
    let (mut frames, mut next, mut rest) = (Vec::new(), raw.first, raw.bytes);
    while !rest.is_empty() {
        let Decoded::Frame(frame) = frame::decode(rest, Salt(raw.salt)) else { panic!("no frame at offset {next}") };
        assert_eq!(frame.offset, next);
        (next, rest) = (next + frame.count, &rest[frame.size()..]);
        frames.push(frame);
    }
    frames
}

/// The values of all messages, also of those in batches.
pub fn values(raw: &RawFrames<'_>) -> Vec<Vec<u8>> {
    let messages = frames(raw).into_iter().flat_map(|frame| frame.messages().expect("messages"));
    messages.map(|(_, message)| message.value.to_vec()).collect()
}
