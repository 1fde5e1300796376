//! Fuzz targets for compressed batches. `cargo bolero test -p plimsoll-core fuzz_record_batch::<name>` runs the fuzzer.

use crate::seeded;
use plimsoll_core::format::compression::{Compression, Decoders};
use plimsoll_core::format::frame;
use plimsoll_core::format::frame::PREFIX_BYTES;

fn mutate(bytes: &mut [u8], changes: &[(u16, u8)]) {
    for (position, change) in changes {
        bytes[usize::from(*position) % bytes.len()] ^= change;
    }
}

/// The payload of a frame with two records in one block of snappy. The second has a key, a header and no value.
fn payload() -> Vec<u8> {
    let prefix = [0, 0, 0, 0, 6, 0, 0, 0, 0, 0, 0, 0, 9];
    let sizes = [19_u32, 53, 2, 0].map(u32::to_be_bytes).concat();
    let records = b"\x13\x48\x0e\0\0\0\x01\x02a\0\x14\0\0\x02\x02k\x01\x02\x02h\x01";
    [&prefix[..], &[0, 0, 0, 2, 2, 0, 0x1e], &[0xff; 14], &[0; 24], &sizes, records].concat()
}

/// Whether the payload unpacks. If so, it must have become a valid plain frame, as its head has promised.
fn unpacks(payload: &[u8]) -> bool {
    let mut buffer = Vec::new();
    let Some(stored) = frame::interpret(5, payload) else { return false };
    let Some(batch) = stored.record_batch() else { return false };
    assert!(stored.messages().is_none() && !batch.times_ms().is_empty());
    assert_eq!(batch.wire_head(0)[57..], batch.head.count.to_be_bytes());
    let Some(plain) = stored.unpack(&mut buffer, Decoders::default()) else { return false };
    assert_eq!(frame::interpret(5, plain.payload), Some(plain));
    assert_eq!(plain.payload.len(), PREFIX_BYTES + batch.head.plain_bytes as usize);
    assert_eq!((plain.count, plain.producer()), (stored.count, stored.producer()));
    true
}

#[test]
fn a_changed_frame_is_refused_or_unpacks_whole() {
    assert!(unpacks(&payload()));
    seeded::check!(1000).with_type::<Vec<(u16, u8)>>().for_each(|changes| {
        for changes in changes.chunks(2) {
            let mut payload = payload();
            mutate(&mut payload, changes);
            unpacks(&payload);
        }
    });
}

#[test]
fn what_a_later_version_may_write_is_refused() {
    for (position, byte, what) in [
        (4, 0x16, "a flag of the kind"),
        (17, 5, "a codec"),
        (18, 1, "a transaction without a producer"),
        (18, 4, "a flag"),
    ] {
        let mut payload = payload();
        payload[position] = byte;
        assert_eq!(frame::interpret(5, &payload), None, "{what}");
    }
}

#[test]
fn lz4_accepts_the_same_blocks_as_a_library() {
    let unpack = |block: &[u8]| {
        let frame =
            [&b"\x04\x22\x4d\x18\x60\x40\x82"[..], &(block.len() as u32).to_le_bytes(), block, &[0; 4]].concat();
        Decoders::default().decompress(Compression::Lz4, &frame, 1 << 20).ok()
    };
    seeded::check!(500).with_type::<(Vec<(u8, u8)>, Vec<(u16, u8)>)>().for_each(|(runs, changes)| {
        let runs = runs.iter().map(|(word, times)| format!("{word} ").repeat(usize::from(times % 16)));
        let (text, mut room) = (runs.collect::<String>().repeat(2) + ".", vec![0; 64 << 10]);
        let Ok(length) = lz4_flex::block::compress_into(text.as_bytes(), &mut room) else { return };
        let block = room[..length].to_vec();
        assert!(unpack(&block).is_some_and(|it| it.is_portable && it.bytes == text.as_bytes()));
        for change in changes {
            let mut block = block.clone();
            mutate(&mut block, &[*change]);
            let expected =
                lz4_flex::block::decompress_into(&block, &mut room).ok().map(|length| room[..length].to_vec());
            assert_eq!(unpack(&block).map(|it| it.bytes), expected, "{block:?}");
        }
    });
    // liblz4 needs five literals after the last match.
    assert!(unpack(b"\x18a\x01\0\x50aaaaa").unwrap().is_portable);
    assert!(!unpack(b"\x18a\x01\0\x40aaaa").unwrap().is_portable);
}

#[test]
fn forms_that_some_consumers_refuse_are_not_portable() {
    let is_portable = |codec, input: &[u8]| Decoders::default().decompress(codec, input, 99).map(|it| it.is_portable);
    assert_eq!(is_portable(Compression::Snappy, &[0]), Ok(false), "an empty block");
    // One block of zstd with one literal, and with this header of its sequences.
    let zstd = |sequences: &[u8]| {
        let block_head = (2 + sequences.len() as u8) << 3 | 0b101;
        [&[0x28, 0xb5, 0x2f, 0xfd, 0, 0, block_head, 0, 0, 1 << 3, b'a'], sequences].concat()
    };
    assert_eq!(is_portable(Compression::Zstd, &zstd(&[0])), Ok(true));
    for no_sequences in [&[128, 0][..], &[128, 0, 0]] {
        assert_ne!(is_portable(Compression::Zstd, &zstd(no_sequences)), Ok(true));
    }
}
