//! Fuzz target for recovery. Any bytes become a segment, a watermark file or the file of a group. The start must not
//! panic. Either it is refused and changes nothing, or the messages are the same again after a kill.
//!
//! `cargo test` runs it as a plain test. `cargo bolero test -p plimsoll-sim recovery` runs a coverage-guided fuzzer.

use crate::{common, seeded};

use common::*;
use plimsoll_core::effect::HaltKind;
use plimsoll_core::format::frame;
use plimsoll_core::format::frame::{Kind, Salt};
use plimsoll_sim::harness::{Harness, NaiveDisk};

#[test]
fn recovery() {
    let disk = {
        let mut h = started(plain());
        let c = h.connect();
        h.send(c, &b"PUB DURABLE hello\n".repeat(5));
        h.ask(c, b"FETCH g 2 0\n");
        h.ask(c, b"ACK g 1\n");
        h.kill(plain());
        h.disk
    };
    let salt = salt(&disk, "default", 0);
    let bytes = bolero::produce::<Vec<u8>>().with().len(0..600usize);
    let input = (bolero::produce::<u8>(), bolero::produce::<u8>(), bytes);
    seeded::check!(1600).with_generator(input).for_each(|(place, mended, bytes)| {
        let mut disk = disk.clone();
        match place % 5 {
            0 => disk.put(&segment(0), bytes),
            1 => disk.file_mut(&segment(0)).extend_from_slice(bytes),
            2 => {
                let mut bytes = bytes.clone();
                make_frames(&mut bytes, usize::from(*mended) % 60, salt);
                disk.file_mut(&segment(0)).extend_from_slice(&bytes);
            }
            3 => disk.put("topics/default/watermark", bytes),
            _ => disk.put("topics/default/groups/g.offset", bytes),
        }
        start(disk);
    });
}

fn start(disk: NaiveDisk) {
    let before = disk.files();
    let mut h = Harness::with_disk(plain(), disk);
    h.start();
    if let Some(halt) = &h.halted {
        assert_eq!(halt.kind, HaltKind::Corrupt);
        assert_eq!(h.disk.files(), before);
        return;
    }
    let c = h.connect();
    let all = h.ask(c, b"READ 0 1000\nFETCH g 1000 0\nSTATUS\n");
    h.kill_and_restart(plain());
    assert_eq!(h.halted, None);
    let c = h.connect();
    assert_eq!(h.ask(c, b"READ 0 1000\nFETCH g 1000 0\nSTATUS\n"), all);
}

/// Makes valid frames from some of the bytes. Random bytes would never contain one.
fn make_frames(bytes: &mut [u8], every: usize, salt: Salt) {
    let mut offset = 5;
    let mut position = 0;
    while position + 64 < bytes.len() {
        let size = 1 + usize::from(bytes[position]) % 30;
        // The frame can be of any kind, known or unknown.
        let kind = match bytes[position + 1] {
            0..64 => Kind::Message as u8,
            64..128 => Kind::PlainBatch as u8,
            kind => kind,
        };
        let mut frame = Vec::new();
        let mut body = bytes[position + 29..position + 29 + size].to_vec();
        // For a batch, the numbers at its beginning are right, or nearly right.
        if kind == Kind::PlainBatch as u8 && size > 9 {
            let length = size as u8 - 8 - bytes[position + 3] / 100;
            body[..9].copy_from_slice(&[0, 0, 0, 1 + bytes[position + 4] / 200, 0, 0, 0, length, 0]);
        }
        frame::encode(&mut frame, salt, offset, u64::from(bytes[position + 2]) % 8, kind, 0, |out| out.extend(body));
        bytes[position..position + frame.len()].copy_from_slice(&frame);
        position += frame.len() + every % 7;
        offset += frame::interpret(offset, &frame[frame::HEADER_BYTES..]).map_or(1, |frame| frame.count.min(9));
    }
}
