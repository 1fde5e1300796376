//! Decodes gzip (RFC 1952), which is a series of members: each has a header, deflate blocks and a trailer.
//!
//! Input is *portable* if all of Kafka's consumers can decode it. That allows only one member, because librdkafka reads
//! no second one.

use super::{DecoderOutput, STEP_BYTES, little, take};
use alloc::boxed::Box;
use miniz_oxide::inflate::TINFLStatus;
use miniz_oxide::inflate::core::{self as inflate, DecompressorOxide, inflate_flags};

const HAS_HEADER_CHECKSUM: u8 = 2;
const HAS_EXTRA: u8 = 4;
const HAS_NAME: u8 = 8;
const HAS_COMMENT: u8 = 16;
const RESERVED_FLAGS: u8 = 0xe0;
const OPTIONS: u32 = inflate_flags::TINFL_FLAG_USING_NON_WRAPPING_OUTPUT_BUF | inflate_flags::TINFL_FLAG_HAS_MORE_INPUT;
/// The most input for one call of `inflate::decompress`. Limiting the output does not limit the time: an empty block
/// has a few bytes, but building its Huffman tables takes as long as unpacking a thousand bytes.
const INPUT_BYTES: usize = 2 << 10;
/// Go's decoder refuses long names and comments.
const PORTABLE_TEXT_BYTES: usize = 255;

pub(super) async fn decompress(mut input: &[u8], out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>) -> Option<()> {
    out.reserve_for(input);
    let mut end = 0;
    while !input.is_empty() {
        out.is_portable &= take_header(&mut input)?;
        let mut state = Box::<DecompressorOxide>::default();
        let (begin, mut checksum) = (end, crc32fast::Hasher::new());
        loop {
            out.grow_to(end + STEP_BYTES);
            let piece = &input[..input.len().min(INPUT_BYTES)];
            let (status, read, written) = inflate::decompress(&mut state, piece, &mut out.bytes, end, OPTIONS);
            // Bytes from a log were verified before they were stored.
            if !out.is_stored {
                checksum.update(&out.bytes[end..end + written]);
            }
            (input, end) = (&input[read..], end + written);
            out.check(end)?;
            // The input counts as work too, because empty blocks take time and write nothing.
            out.worked(written + 4 * INPUT_BYTES, 0).await;
            match status {
                TINFLStatus::Done => break,
                TINFLStatus::HasMoreOutput => {}
                TINFLStatus::NeedsMoreInput if !input.is_empty() => {}
                _ => return None,
            }
        }
        let (stated_checksum, stated_size) = (little(&mut input, 4)?, little(&mut input, 4)?);
        out.verify(|| stated_checksum == checksum.finalize() as usize && stated_size == end - begin)?;
        out.is_portable &= input.is_empty();
    }
    out.bytes.truncate(end);
    Some(())
}

/// Consumes a member's header, and returns whether it is portable. `None`: it is malformed.
fn take_header(input: &mut &[u8]) -> Option<bool> {
    let whole = *input;
    let [0x1f, 0x8b, 8, flags, ..] = *take(input, 10)? else { return None };
    let mut is_portable = flags & (RESERVED_FLAGS | HAS_HEADER_CHECKSUM) == 0;
    if flags & HAS_EXTRA != 0 {
        let length = little(input, 2)?;
        take(input, length)?;
    }
    for flag in [HAS_NAME, HAS_COMMENT] {
        if flags & flag != 0 {
            let length = memchr::memchr(0, input)?;
            is_portable &= length <= PORTABLE_TEXT_BYTES;
            take(input, length + 1)?;
        }
    }
    if flags & HAS_HEADER_CHECKSUM != 0 {
        let checksum = crc32fast::hash(&whole[..whole.len() - input.len()]) as u16;
        if little(input, 2)? != usize::from(checksum) {
            return None;
        }
    }
    Some(is_portable)
}
