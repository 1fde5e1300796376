//! What the program supplies to the core for compressed batches: the decoder and the encoder of libzstd.

use plimsoll_core::format::compression::{Decoders, Encoder, ZstdDecoder, ZstdEncoder};
use std::cell::RefCell;
use zstd_safe::{CCtx, CParameter, DCtx, InBuffer, OutBuffer};

/// Before 1.6.0, libzstd accepts blocks that unpack to more than the format allows.
const STRICT_VERSION: u32 = 10_600;

pub(crate) fn fastest() -> Decoders {
    let own = Decoders::default().with_zstd_encoder(&Libzstd);
    // A packager can link the system's library in place of the bundled one.
    if zstd_safe::version_number() >= STRICT_VERSION { own.with_zstd(&Libzstd) } else { own }
}

#[derive(Debug)]
struct Libzstd;

thread_local! {
    /// Its size is fixed, whatever the window of a frame is.
    static CONTEXT: RefCell<DCtx<'static>> = RefCell::new(DCtx::create());
}

impl ZstdDecoder for Libzstd {
    fn decompress(&self, frame: &[u8], out: &mut Vec<u8>) -> bool {
        CONTEXT.with_borrow_mut(|context| context.decompress(out, frame).is_ok())
    }
}

impl ZstdEncoder for Libzstd {
    fn begin(&self, level: i32, bytes: usize) -> Option<Box<dyn Encoder>> {
        // These bound the memory at any level (P13).
        let window_log = bytes.next_power_of_two().ilog2().clamp(10, 23);
        let table_log = window_log.min(18);
        let mut context = CCtx::try_create()?;
        for parameter in [
            CParameter::CompressionLevel(level),
            CParameter::WindowLog(window_log),
            CParameter::HashLog(table_log),
            CParameter::ChainLog(table_log),
        ] {
            context.set_parameter(parameter).ok()?;
        }
        Some(Box::new(FrameEncoder { context, out: Vec::new() }))
    }
}

struct FrameEncoder {
    context: CCtx<'static>,
    out: Vec<u8>,
}

impl Encoder for FrameEncoder {
    fn write(&mut self, input: &[u8]) -> Option<()> {
        let mut input = InBuffer::around(input);
        while input.pos() < input.src.len() {
            self.context.compress_stream(&mut room_after(&mut self.out), &mut input).ok()?;
        }
        Some(())
    }

    fn finish(mut self: Box<Self>) -> Option<Vec<u8>> {
        while self.context.end_stream(&mut room_after(&mut self.out)).ok()? > 0 {}
        Some(self.out)
    }

    fn memory(&self) -> usize {
        self.context.sizeof() + self.out.capacity()
    }
}

fn room_after(out: &mut Vec<u8>) -> OutBuffer<'_, Vec<u8>> {
    out.reserve(16 << 10);
    let end = out.len();
    OutBuffer::around_pos(out, end)
}

#[cfg(test)]
mod tests {
    use super::*;
    use plimsoll_core::format::compression::{Compression, DecompressError, Decompressed};
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::{Index, select};

    const BYTES_MAX: usize = 8 << 20;

    /// Unpacks with and without libzstd, and requires the same result.
    fn by_both(frame: &[u8]) -> Result<Decompressed, DecompressError> {
        assert_ne!(fastest(), Decoders::default().with_zstd_encoder(&Libzstd));
        let [own, fast] = [Decoders::default(), fastest()].map(|it| it.decompress(Compression::Zstd, frame, BYTES_MAX));
        assert!(own == fast, "{}", hex::encode(frame));
        fast
    }

    /// Text with matches and literals, and its frame.
    fn compressed() -> impl Strategy<Value = (Vec<u8>, Vec<u8>)> {
        let options = (select(&[-1, 1, 3, 6, 16][..]), 10..16_u32, any::<[bool; 2]>());
        (vec(any::<u32>(), 1..200), 0..3, options).prop_map(|(numbers, style, (level, window, [checksum, size]))| {
            let part = |number: &u32| match style {
                0 => format!("{{\"order\":{number}}}").into_bytes(),
                1 => format!("{number:x}").repeat(*number as usize % 4 + 1).into_bytes(),
                _ => number.to_le_bytes().map(|byte| byte % 11).into(),
            };
            let text: Vec<u8> = numbers.iter().flat_map(part).collect();
            let (mut context, mut frame) = (CCtx::create(), Vec::with_capacity(2 * text.len() + 99));
            for option in [
                CParameter::CompressionLevel(level),
                CParameter::WindowLog(window),
                CParameter::ChecksumFlag(checksum),
                CParameter::ContentSizeFlag(size),
            ] {
                context.set_parameter(option).unwrap();
            }
            context.compress2(&mut frame, &text).unwrap();
            (text, frame)
        })
    }

    proptest! {
        #[test]
        fn both_decoders_accept_the_same_bytes(
            (text, frame) in compressed(),
            changes in vec(vec((any::<Index>(), 0..8_u8), 1..3), 24),
        ) {
            let intact = by_both(&frame).unwrap();
            prop_assert!(intact.is_portable && intact.bytes == text);
            for flips in changes {
                let mut changed = frame.clone();
                for (position, bit) in flips {
                    changed[position.index(frame.len())] ^= 1_u8 << bit;
                }
                if let Ok(Decompressed { bytes, is_portable: true, .. }) = by_both(&changed)
                    && !bytes.is_empty()
                {
                    let mut read = Vec::with_capacity(bytes.len());
                    prop_assert!(Libzstd.decompress(&changed, &mut read) && read == bytes, "{}", hex::encode(changed));
                }
            }
        }
    }

    #[test]
    fn frames_around_the_size_of_one_step_are_portable() {
        for bytes in [2 << 20, (2 << 20) + 1] {
            let (text, mut frame) = (&b"an order ".repeat(bytes / 8)[..bytes], Vec::with_capacity(bytes));
            zstd_safe::compress(&mut frame, text, 3).unwrap();
            assert!(by_both(&frame).is_ok_and(|it| it.is_portable && it.bytes == text));
        }
    }

    #[test]
    fn libzstd_alone_unpacks_a_batch_that_is_larger_than_its_window() {
        /// Its output shows that the core has not unpacked the frame again.
        #[derive(Debug)]
        struct Shouting;
        impl ZstdDecoder for Shouting {
            fn decompress(&self, frame: &[u8], out: &mut Vec<u8>) -> bool {
                let is_valid = Libzstd.decompress(frame, out);
                out.make_ascii_uppercase();
                is_valid
            }
        }
        let text = String::from_iter((0..90_000_u64).map(|number| format!("order {} ", number * number % 9973)));
        for has_size in [false, true] {
            let (mut context, mut frame) = (CCtx::create(), Vec::with_capacity(text.len()));
            // The window of franz-go.
            context.set_parameter(CParameter::WindowLog(16)).unwrap();
            context.set_parameter(CParameter::ContentSizeFlag(has_size)).unwrap();
            context.compress2(&mut frame, text.as_bytes()).unwrap();
            assert!(by_both(&frame).is_ok_and(|it| it.is_portable && it.bytes == text.as_bytes()));
            let unpacked = Decoders::default().with_zstd(&Shouting).decompress(Compression::Zstd, &frame, BYTES_MAX);
            assert!(unpacked.unwrap().bytes == text.to_uppercase().as_bytes());
        }
    }

    #[test]
    fn a_block_that_its_last_literals_make_too_large_is_not_portable() {
        // A run of literals, of which the one sequence takes the first, and repeats it three times.
        let block = |bytes: u32| {
            let literals = ((bytes - 3) << 4 | 0b1101).to_le_bytes();
            [&[10 << 3 | 2 << 1, 0, 0], &literals[..3], &[b'x', 1, 0x54, 1, 0, 0, 1][..]].concat()
        };
        for (window_code, max) in [(0, 1 << 10), (7 << 3, 128 << 10), (11 << 3, 128 << 10)] {
            for earlier in [&[][..], &[99], &[max], &[99, max], &[max; 17]] {
                for bytes in [max, max + 1] {
                    let mut frame = vec![0x28, 0xb5, 0x2f, 0xfd, 0, window_code];
                    frame.extend(earlier.iter().copied().chain([bytes]).flat_map(block));
                    frame.extend([1, 0, 0]);
                    assert_eq!(by_both(&frame).unwrap().is_portable, bytes == max, "{earlier:?} {bytes}");
                }
            }
        }
    }

    #[test]
    fn a_match_beyond_the_window_is_not_portable() {
        const WINDOW_BYTES: u16 = 1024;
        for offset in [WINDOW_BYTES, WINDOW_BYTES + 1] {
            // A run that fills the window, and a block with five literals and one match.
            let mut frame = vec![0x28, 0xb5, 0x2f, 0xfd, 0, 0, 2, 0x20, 0, b'a'];
            frame.extend([9 << 3 | 2 << 1 | 1, 0, 0, 5 << 3 | 1, b'b', 1, 0x54, 5, 10, 0]);
            frame.extend((offset + 3).to_le_bytes());
            assert_eq!(by_both(&frame).unwrap().is_portable, offset == WINDOW_BYTES);
        }
    }

    #[test]
    fn what_the_encoder_writes_is_portable() {
        let text = String::from_iter((0..30_000_u64).map(|number| format!("order {} ", number * number % 9973)));
        for (level, expected_bytes) in [(3, 1), (3, text.len()), (15, 5000), (3, 16 << 20)] {
            let mut encoder = Libzstd.begin(level, expected_bytes).unwrap();
            for step in text.as_bytes().chunks(8000) {
                encoder.write(step).unwrap();
            }
            assert!(encoder.memory() < 12 << 20);
            assert!(by_both(&encoder.finish().unwrap()).is_ok_and(|it| it.is_portable && it.bytes == text.as_bytes()));
        }
    }

    #[test]
    fn matches_reach_back_over_many_blocks() {
        let numbers = (0..50_000_u64).flat_map(|n| (n * n).wrapping_mul(0x9e37_79b9_7f4a_7c15).to_le_bytes());
        let text = Vec::from_iter(numbers).repeat(8);
        let mut frame = Vec::with_capacity(text.len());
        zstd_safe::compress(&mut frame, &text, 3).unwrap();
        assert!(frame.len() < text.len() / 4);
        assert!(by_both(&frame).is_ok_and(|it| it.is_portable && it.bytes == text));
    }
}
