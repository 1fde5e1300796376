//! Fuzz target for the frame. `cargo test` runs it as a plain test. `cargo bolero test -p plimsoll-core fuzz_record`
//! runs the fuzzer.

use crate::seeded;
use plimsoll_core::format::frame;
use plimsoll_core::format::frame::{Decoded, HEADER_BYTES, Kind, Salt};
use plimsoll_core::format::message::Message;

/// The input becomes the payload of a frame with a valid checksum, so that the fuzzer gets past the checksum. The rest
/// of the input then changes bytes of the frame.
#[test]
fn fuzz_record() {
    let target = seeded::check!(35_000).with_type::<(u32, u64, Vec<u8>, Vec<(u16, u8)>)>();
    target.for_each(|(salt, offset, payload, changes)| {
        let salt = Salt(*salt);
        let _ = frame::decode(payload, salt);
        let _ = frame::interpret(*offset, payload);
        let _ = Message::parse(payload);

        let mut frame = (payload.len() as u32).to_be_bytes().to_vec();
        frame.extend_from_slice(&salt.checksum(payload.len() as u32, *offset, payload).to_be_bytes());
        frame.extend_from_slice(&offset.to_be_bytes());
        frame.extend_from_slice(payload);
        let length_fits = (frame::LENGTH_MIN..=frame::LENGTH_MAX).contains(&(payload.len() as u32));
        match frame::decode(&frame, salt) {
            Decoded::Frame(found) => {
                assert!(length_fits);
                assert_eq!((found.offset, found.payload, found.size()), (*offset, &payload[..], frame.len()));
                assert!(found.evidence().is_none_or(|evidence| evidence <= *offset));
                assert!(offset.checked_add(found.count).is_some());
                // The messages of a valid frame must agree with its header.
                if let Some(messages) = found.messages() {
                    let messages: Vec<_> = messages.collect();
                    assert_eq!(messages.len() as u64, found.count);
                    assert!(messages.iter().map(|(offset, _)| *offset).eq(found.offset..found.offset + found.count));
                    assert!(messages.iter().map(|(_, message)| message.bytes()).sum::<usize>() < payload.len());
                } else {
                    assert!(found.kind != Kind::PlainBatch || found.record_batch().is_some());
                }
                if let Some(message) = Message::parse(found.payload) {
                    let parts: usize = message.headers().map(|(name, value)| name.len() + value.len()).sum();
                    assert!(parts + message.value.len() <= payload.len());
                }
            }
            Decoded::NeedBytes(needed) => panic!("a whole frame asks for {needed} of {} bytes", frame.len()),
            Decoded::Invalid(_) => assert!(!length_fits || frame::interpret(*offset, payload).is_none()),
        }

        // A checksum of 32 bits notices every change within four bytes. The length is not changed here: with another
        // length the checksum covers other bytes, and in one of four billion cases it is right.
        if let Some((place, change)) = changes.first()
            && *change != 0
        {
            let place = 4 + usize::from(*place) % (frame.len() - 4);
            frame[place] ^= change;
            assert!(!matches!(frame::decode(&frame, salt), Decoded::Frame(_)));
        }
        for (place, change) in changes {
            let place = usize::from(*place) % frame.len();
            frame[place] ^= change;
        }
        if let Decoded::Frame(found) = frame::decode(&frame, salt) {
            assert!(found.size() <= frame.len() && found.size() > HEADER_BYTES);
        }
    });
}
