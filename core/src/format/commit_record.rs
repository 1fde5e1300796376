//! A record of the commit log: what several logs and groups have made durable with one force. It is the value of one
//! frame, so a crash leaves all of it or nothing. docs/file-format.md describes the bytes.

use crate::format::frame::{self, Frame, HEADER_BYTES, Kind, LogId};
use alloc::vec::Vec;

const FRAMES: u8 = 1;
const ACK: u8 = 2;

/// What an entry with frames takes beside them.
pub(crate) const FRAMES_HEAD_BYTES: u64 = 1 + 16 + 4;

/// One part of a record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommitEntry<'a> {
    /// Consecutive frames of a log. Read them with [`frames`].
    Frames {
        /// The id of the log.
        log: LogId,
        /// The frames.
        bytes: &'a [u8],
    },
    /// An ordered group has acknowledged everything below an offset.
    Ack {
        /// The id of the topic's log.
        log: LogId,
        /// The name of the group.
        group: &'a str,
        /// Its committed offset.
        offset: u64,
    },
}

/// Begins an entry. The caller appends `bytes` bytes of frames.
pub(crate) fn begin_frames(out: &mut Vec<u8>, log: &LogId, bytes: u64) {
    out.push(FRAMES);
    out.extend_from_slice(log);
    out.extend_from_slice(&(bytes as u32).to_be_bytes());
}

/// The size of what [`encode_ack`] appends.
pub(crate) fn ack_bytes(group: &str) -> u64 {
    1 + 16 + 8 + 1 + group.len() as u64
}

pub(crate) fn encode_ack(out: &mut Vec<u8>, log: &LogId, group: &str, offset: u64) {
    out.push(ACK);
    out.extend_from_slice(log);
    out.extend_from_slice(&offset.to_be_bytes());
    out.push(group.len() as u8);
    out.extend_from_slice(group.as_bytes());
}

/// The entries of the record in a frame of the commit log. `None`: it is no record that this version can read.
pub fn parse<'a>(record: &Frame<'a>) -> Option<Vec<CommitEntry<'a>>> {
    let mut rest = record.payload.get(frame::PREFIX_BYTES..).filter(|_| record.payload[4] == Kind::Message as u8)?;
    let mut entries = Vec::new();
    while let Some(tag) = rest.split_off_first() {
        let log = take(&mut rest)?;
        entries.push(match *tag {
            FRAMES => {
                let length = u32::from_be_bytes(take(&mut rest)?) as usize;
                let bytes = rest.split_off(..length)?;
                (frames(bytes).map(|frame| frame.size()).sum::<usize>() == length)
                    .then_some(CommitEntry::Frames { log, bytes })?
            }
            ACK => {
                let offset = u64::from_be_bytes(take(&mut rest)?);
                let [length] = take(&mut rest)?;
                CommitEntry::Ack { log, group: str::from_utf8(rest.split_off(..length as usize)?).ok()?, offset }
            }
            _ => return None,
        });
    }
    Some(entries)
}

/// The frames of an entry. Their own checksums are not looked at: that of the record covers them, and they may be
/// written to another segment than the one for which they were made.
pub fn frames(mut bytes: &[u8]) -> impl Iterator<Item = Frame<'_>> {
    core::iter::from_fn(move || {
        let (size, offset) = frame::own(bytes)?;
        frame::interpret(offset, &bytes.split_off(..size)?[HEADER_BYTES..])
    })
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    rest.split_off(..N)?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::frame::Salt;
    use proptest::prelude::*;

    fn payload_of(value: &[u8]) -> Vec<u8> {
        [&[0; frame::PREFIX_BYTES][..], value].concat()
    }

    #[test]
    fn entries_come_back_and_one_that_is_cut_off_is_refused() {
        let mut bytes = Vec::new();
        (7..9).for_each(|offset| frame::encode(&mut bytes, Salt(1), offset, 0, 0, 0, |out| out.push(b'x')));
        let mut value = Vec::new();
        begin_frames(&mut value, &[1; 16], bytes.len() as u64);
        value.extend_from_slice(&bytes);
        let first = value.len();
        encode_ack(&mut value, &[2; 16], "billing", 5);
        assert_eq!(value.len() as u64, FRAMES_HEAD_BYTES + bytes.len() as u64 + ack_bytes("billing"));
        let expected = [
            CommitEntry::Frames { log: [1; 16], bytes: &bytes },
            CommitEntry::Ack { log: [2; 16], group: "billing", offset: 5 },
        ];
        for length in 1..=value.len() {
            let payload = payload_of(&value[..length]);
            let whole = [first, value.len()].iter().position(|end| *end == length);
            let entries = parse(&frame::interpret(0, &payload).unwrap());
            assert_eq!(entries.as_deref(), whole.map(|last| &expected[..=last]), "{length}");
        }
        assert_eq!(frames(&bytes).map(|frame| frame.offset).collect::<Vec<_>>(), [7, 8]);
    }

    proptest! {
        #[test]
        fn no_bytes_panic(tag in 0u8..4, rest in prop::collection::vec(prop_oneof![Just(0u8), any::<u8>()], 0..80)) {
            let payload = payload_of(&[&[tag][..], &rest].concat());
            let entries = parse(&frame::interpret(0, &payload).unwrap());
            prop_assert!(entries.is_none() || tag == FRAMES || tag == ACK);
        }
    }
}
