//! LZ4's frame format.
//!
//! Portable input is one frame whose blocks are independent and not empty. Java's client reads no other.

use super::lz4_block::{Lz4Block, Progress};
use super::{DecoderOutput, STEP_BYTES, little, take};
use core::hash::Hasher;
use twox_hash::XxHash32;

const HAS_DICTIONARY: u8 = 1;
const RESERVED: u8 = 2;
const HAS_CONTENT_CHECKSUM: u8 = 4;
const HAS_CONTENT_SIZE: u8 = 8;
const HAS_BLOCK_CHECKSUMS: u8 = 16;
const HAS_INDEPENDENT_BLOCKS: u8 = 32;
/// In the length of a block.
const IS_UNCOMPRESSED: usize = 1 << 31;

pub(super) async fn decompress(mut input: &[u8], out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>) -> Option<()> {
    out.reserve_for(input);
    let mut end = 0;
    while !input.is_empty() {
        let header = Lz4Header::take(&mut input)?;
        out.is_portable &= header.is_portable;
        let (begin, mut content_checksum) = (end, XxHash32::with_seed(0));
        while let length @ 1.. = little(&mut input, 4)? {
            let block = take(&mut input, length & !IS_UNCOMPRESSED).filter(|it| it.len() <= header.block_bytes_max)?;
            let written = if length & IS_UNCOMPRESSED == 0 {
                decompress_block(block, header.block_bytes_max, begin, end, out).await?
            } else {
                out.check(end + block.len())?;
                out.grow_to(end + block.len());
                out.bytes[end..end + block.len()].copy_from_slice(block);
                block.len()
            };
            let content = &out.bytes[end..end + written];
            out.is_portable &= written > 0;
            if !out.is_stored && header.flags & HAS_CONTENT_CHECKSUM != 0 {
                content_checksum.write(content);
            }
            if header.flags & HAS_BLOCK_CHECKSUMS != 0 {
                let checksum = little(&mut input, 4)?;
                out.verify(|| checksum == XxHash32::oneshot(0, block) as usize)?;
            }
            end += written;
            out.check(end)?;
            out.worked(written / 4, 0).await;
        }
        if header.flags & HAS_CONTENT_CHECKSUM != 0 {
            let checksum = little(&mut input, 4)?;
            out.verify(|| checksum == content_checksum.finish_32() as usize)?;
        }
        out.verify(|| header.content_bytes.is_none_or(|bytes| bytes == end - begin))?;
        out.is_portable &= input.is_empty();
        out.worked(0, 0).await;
    }
    out.bytes.truncate(end);
    Some(())
}

/// Unpacks a block to `position`, in a frame whose content begins at `begin`. Returns its size.
async fn decompress_block(
    input: &[u8],
    bytes_max: usize,
    begin: usize,
    position: usize,
    out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>,
) -> Option<usize> {
    let mut block = Lz4Block::new(input, position - begin);
    // The room has to be zeroed, so it grows with the content. Some producers announce 4 MiB for the smallest batch.
    let step_bytes = STEP_BYTES.min(8 * input.len());
    let mut needed = position;
    loop {
        let (before, room_end) = (block.end, (needed + step_bytes).min(position + bytes_max));
        out.grow_to(room_end);
        let room_end = room_end.min(out.bytes.len());
        let progress = block.advance(&mut out.bytes[begin..room_end])?;
        out.worked((block.end - before) / 2, 0).await;
        let Progress::NeedsRoom(end) = progress else { break };
        needed = Some(begin + end).filter(|needed| *needed <= position + bytes_max)?;
        out.check(needed)?;
    }
    out.is_portable &= block.is_portable(bytes_max);
    Some(begin + block.end - position)
}

struct Lz4Header {
    flags: u8,
    block_bytes_max: usize,
    content_bytes: Option<usize>,
    is_portable: bool,
}

impl Lz4Header {
    fn take(input: &mut &[u8]) -> Option<Lz4Header> {
        let whole = *input;
        let [0x04, 0x22, 0x4d, 0x18, flags @ 0x40..0x80, sizes] = *take(input, 6)? else { return None };
        let size_code = sizes >> 4 & 7;
        if size_code < 4 || flags & HAS_DICTIONARY != 0 {
            return None;
        }
        let content_bytes = if flags & HAS_CONTENT_SIZE == 0 { None } else { Some(little(input, 8)?) };
        let checksum = (XxHash32::oneshot(0, &whole[4..whole.len() - input.len()]) >> 8) as u8;
        if take(input, 1)? != [checksum] {
            return None;
        }
        let is_portable =
            flags & (RESERVED | HAS_INDEPENDENT_BLOCKS) == HAS_INDEPENDENT_BLOCKS && sizes == size_code << 4;
        Some(Lz4Header { flags, block_bytes_max: 1 << (8 + 2 * size_code), content_bytes, is_portable })
    }
}
