//! LZ4's frame format. A block is one step, and has at most 4 MiB.
//!
//! Portable input is one frame with the right checksums and size, whose blocks are independent and not empty. Java's
//! client reads no other.

use super::{Output, little, take};
use core::hash::Hasher;
use lz4_flex::block::{DecompressError, decompress_into, decompress_into_with_dict};
use twox_hash::XxHash32;

const HAS_DICTIONARY: u8 = 1;
const RESERVED: u8 = 2;
const HAS_CONTENT_CHECKSUM: u8 = 4;
const HAS_CONTENT_SIZE: u8 = 8;
const HAS_BLOCK_CHECKSUMS: u8 = 16;
const HAS_INDEPENDENT_BLOCKS: u8 = 32;
/// In the length of a block.
const IS_UNCOMPRESSED: usize = 1 << 31;
/// liblz4 refuses a block with a match that ends with fewer literals.
const LAST_LITERALS: usize = 5;

pub(super) async fn decompress(mut input: &[u8], out: &mut Output<'_, impl AsyncFn(u64, usize)>) -> Option<()> {
    out.reserve_for(input);
    let mut end = 0;
    while !input.is_empty() {
        let header = Header::take(&mut input)?;
        out.is_portable &= header.is_portable;
        let (begin, mut content_checksum) = (end, XxHash32::with_seed(0));
        while let length @ 1.. = little(&mut input, 4)? {
            let block = take(&mut input, length & !IS_UNCOMPRESSED).filter(|it| it.len() <= header.block_bytes_max)?;
            let written = if length & IS_UNCOMPRESSED == 0 {
                decompress_block(block, header.block_bytes_max, begin, end, out)?
            } else {
                out.check(end + block.len())?;
                out.grow_to(end + block.len());
                out.bytes[end..end + block.len()].copy_from_slice(block);
                block.len()
            };
            let content = &out.bytes[end..end + written];
            // Literals are the same bytes on both sides. To find the last token would take a second pass.
            out.is_portable &= written > 0 && block.ends_with(&content[written.saturating_sub(LAST_LITERALS)..]);
            if out.is_portable && header.flags & HAS_CONTENT_CHECKSUM != 0 {
                content_checksum.write(content);
            }
            if header.flags & HAS_BLOCK_CHECKSUMS != 0 {
                let checksum = little(&mut input, 4)?;
                out.is_portable = out.is_portable && checksum == XxHash32::oneshot(0, block) as usize;
            }
            end += written;
            out.check(end)?;
            out.worked(written, 0).await;
        }
        if header.flags & HAS_CONTENT_CHECKSUM != 0 {
            out.is_portable &= little(&mut input, 4)? == content_checksum.finish_32() as usize;
        }
        out.is_portable &= input.is_empty() && header.content_bytes.is_none_or(|bytes| bytes == end);
        out.worked(0, 0).await;
    }
    out.bytes.truncate(end);
    Some(())
}

/// Unpacks a block to `position`, in a frame whose content begins at `begin`. Returns its size.
fn decompress_block(
    block: &[u8],
    bytes_max: usize,
    begin: usize,
    position: usize,
    out: &mut Output<'_, impl AsyncFn(u64, usize)>,
) -> Option<usize> {
    // The room has to be zeroed, and some producers announce blocks of 4 MiB for the smallest batch.
    let mut room_bytes = if out.is_stored { bytes_max } else { 8 * block.len() };
    loop {
        out.grow_to(position + room_bytes.min(bytes_max));
        let (before, room) = out.bytes.split_at_mut(position);
        room_bytes = room.len().min(bytes_max);
        let room = &mut room[..room_bytes];
        let result = if out.is_portable || out.is_stored {
            decompress_into(block, room)
        } else {
            decompress_into_with_dict(block, room, &before[begin..])
        };
        match result {
            Ok(written) => return Some(written),
            Err(DecompressError::OutputTooSmall { .. }) if room_bytes < bytes_max => {
                out.check(position + room_bytes)?;
                room_bytes *= 4;
            }
            // It may refer to an earlier block, whatever the header says.
            Err(_) if out.is_portable => out.is_portable = false,
            Err(_) => {
                out.unpaused_bytes += room_bytes;
                return None;
            }
        }
    }
}

struct Header {
    flags: u8,
    block_bytes_max: usize,
    content_bytes: Option<usize>,
    is_portable: bool,
}

impl Header {
    fn take(input: &mut &[u8]) -> Option<Header> {
        let whole = *input;
        let [0x04, 0x22, 0x4d, 0x18, flags @ 0x40..0x80, sizes] = *take(input, 6)? else { return None };
        let size_code = sizes >> 4 & 7;
        if size_code < 4 || flags & HAS_DICTIONARY != 0 {
            return None;
        }
        let content_bytes = if flags & HAS_CONTENT_SIZE == 0 { None } else { Some(little(input, 8)?) };
        let checksum = (XxHash32::oneshot(0, &whole[4..whole.len() - input.len()]) >> 8) as u8;
        let is_portable = take(input, 1)? == [checksum]
            && flags & (RESERVED | HAS_INDEPENDENT_BLOCKS) == HAS_INDEPENDENT_BLOCKS
            && sizes == size_code << 4;
        Some(Header { flags, block_bytes_max: 1 << (8 + 2 * size_code), content_bytes, is_portable })
    }
}
