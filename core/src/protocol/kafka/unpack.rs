//! The four compressions of a batch. Each unpacks in steps, between which other clients have their turns, and stops at a limit (P13).
//!
//! The checksums of these formats are not checked: that of the batch covers all their bytes.

use super::failure::{CORRUPT_MESSAGE, Failure, MESSAGE_TOO_LARGE, Outcome, UNSUPPORTED_COMPRESSION_TYPE};
use super::wire::varint;
use crate::format::frame::{BATCH_BYTES_CEILING, PAYLOAD_BYTES_CEILING};
use crate::protocol::script::Client;
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;
use miniz_oxide::inflate::TINFLStatus;
use miniz_oxide::inflate::core::{DecompressorOxide, decompress, inflate_flags};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

/// Roughly how much one step reads or unpacks.
const STEP_BYTES: usize = 64 << 10;
/// Unpacking so many bytes is one unit of [work](crate::budget::meter), in the slowest format.
const BYTES_A_UNIT: usize = 16;

/// The most bytes of the records of a batch, unpacked and as they are stored, in a topic with this limit for a message.
pub(super) fn batch_bytes_max(message_bytes_max: u32) -> usize {
    /// The largest message, with the lengths of a thousand headers. Its dead letter still fits into a frame.
    const CEILING: usize = PAYLOAD_BYTES_CEILING as usize + (8 << 10);
    // Producers fill a batch up to the limit, and the smallest records take three times their size in a frame.
    (3 * message_bytes_max as usize).clamp(BATCH_BYTES_CEILING as usize, CEILING)
}

pub(super) fn too_large(bytes_max: usize) -> Failure {
    let mib = bytes_max >> 20;
    Failure::new(
        MESSAGE_TOO_LARGE,
        format!("a batch has more than {mib} MiB without compression; nothing of it was stored; lower batch.size"),
    )
}

/// Unpacks the records of a batch. `kept`: the memory that the script has beside them.
pub(super) async fn unpack(
    client: &Client,
    kept: usize,
    compression: i16,
    input: &[u8],
    bytes_max: usize,
) -> Outcome<Vec<u8>> {
    let mut unpacker = Unpacker { client, kept, bytes_max, out: Vec::new(), work: 0, is_too_large: false };
    let unpacked = match compression {
        1 => unpacker.gzip(input).await,
        2 => unpacker.snappy(input).await,
        3 => unpacker.lz4(input).await,
        4 => unpacker.zstd(input).await,
        _ => return Err(Failure::new(UNSUPPORTED_COMPRESSION_TYPE, "use none, gzip, snappy, lz4 or zstd")),
    };
    client.pause((unpacker.work / BYTES_A_UNIT) as u64).await;
    match unpacked {
        Some(()) => Ok(unpacker.out),
        None if unpacker.is_too_large => Err(too_large(bytes_max)),
        None => Err(Failure::new(CORRUPT_MESSAGE, "a batch can't be unpacked; nothing of it was stored")),
    }
}

/// Its functions return `None` if the input is malformed or too large.
struct Unpacker<'a> {
    client: &'a Client,
    kept: usize,
    bytes_max: usize,
    out: Vec<u8>,
    /// The bytes since the last pause.
    work: usize,
    is_too_large: bool,
}

fn take<'a>(input: &mut &'a [u8], bytes: usize) -> Option<&'a [u8]> {
    input.split_off(..bytes)
}

/// Takes a little-endian number of so many bytes.
#[inline]
fn little(input: &mut &[u8], bytes: usize) -> Option<usize> {
    Some(take(input, bytes)?.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte)))
}

impl Unpacker<'_> {
    fn check(&mut self, bytes: usize) -> Option<()> {
        self.is_too_large = bytes > self.bytes_max;
        (!self.is_too_large).then_some(())
    }

    /// It has worked on so many more bytes, and a decoder has this much memory.
    async fn worked(&mut self, bytes: usize, decoder_bytes: usize) {
        self.work += bytes;
        if self.work >= STEP_BYTES {
            self.client.keep_only(self.kept + self.out.capacity() + decoder_bytes);
            self.client.pause((core::mem::take(&mut self.work) / BYTES_A_UNIT) as u64).await;
        }
    }

    /// RFC 1952. There can be several members.
    async fn gzip(&mut self, mut input: &[u8]) -> Option<()> {
        const FLAGS: u32 =
            inflate_flags::TINFL_FLAG_USING_NON_WRAPPING_OUTPUT_BUF | inflate_flags::TINFL_FLAG_HAS_MORE_INPUT;
        /// An empty block of deflate has a few bytes, and its tables take as long as unpacking a thousand.
        const INPUT_BYTES: usize = 2 << 10;
        let mut end = 0;
        while !input.is_empty() {
            let [0x1f, 0x8b, 8, flags, ..] = *take(&mut input, 10)? else { return None };
            if flags & 4 != 0 {
                let extra = little(&mut input, 2)?;
                take(&mut input, extra)?;
            }
            for _name_or_comment in [8, 16].into_iter().filter(|flag| flags & flag != 0) {
                let length = memchr::memchr(0, input)?;
                take(&mut input, length + 1)?;
            }
            take(&mut input, usize::from(flags & 2))?;
            let mut state = Box::<DecompressorOxide>::default();
            loop {
                self.out.resize(self.out.len().max(end + STEP_BYTES), 0);
                let (status, read, written) =
                    decompress(&mut state, &input[..input.len().min(INPUT_BYTES)], &mut self.out, end, FLAGS);
                (input, end) = (&input[read..], end + written);
                self.check(end)?;
                self.worked(written + 4 * INPUT_BYTES, 0).await;
                match status {
                    TINFLStatus::Done => break,
                    TINFLStatus::HasMoreOutput => {}
                    TINFLStatus::NeedsMoreInput if !input.is_empty() => {}
                    _ => return None,
                }
            }
            take(&mut input, 8)?;
        }
        self.out.truncate(end);
        Some(())
    }

    /// One raw block, or several in the framing of snappy-java.
    async fn snappy(&mut self, input: &[u8]) -> Option<()> {
        let Some(mut framed) = input.strip_prefix(b"\x82SNAPPY\0") else { return self.snappy_block(input).await };
        take(&mut framed, 8)?;
        while !framed.is_empty() {
            let length = u32::from_be_bytes(take(&mut framed, 4)?.try_into().ok()?);
            self.snappy_block(take(&mut framed, length as usize)?).await?;
        }
        Some(())
    }

    async fn snappy_block(&mut self, mut input: &[u8]) -> Option<()> {
        let begin = self.out.len();
        let end = begin.saturating_add(varint(&mut input)?.try_into().ok()?);
        self.check(end)?;
        let mut counted = begin;
        while let Some(tag) = input.split_off_first().map(|tag| usize::from(*tag)) {
            let (length, distance) = match (tag & 3, tag >> 2) {
                (0, short @ ..60) => (short + 1, None),
                (0, long) => (little(&mut input, long - 59)? + 1, None),
                (1, bits) => (4 + (bits & 7), Some((bits >> 3) << 8 | little(&mut input, 1)?)),
                (kind, bits) => (bits + 1, Some(little(&mut input, 2 * (kind - 1))?)),
            };
            let stop = Some(self.out.len() + length).filter(|stop| *stop <= end)?;
            if let Some(distance) = distance {
                let from = self.out.len().checked_sub(distance).filter(|from| distance > 0 && *from >= begin)?;
                // A copy can reach into its own bytes.
                while self.out.len() < stop {
                    self.out.extend_from_within(from..self.out.len().min(from + stop - self.out.len()));
                }
            } else {
                self.out.extend_from_slice(take(&mut input, length)?);
            }
            if stop - counted >= STEP_BYTES {
                self.worked(stop - core::mem::replace(&mut counted, stop), 0).await;
            }
        }
        self.worked(self.out.len() - counted + BYTES_A_UNIT, 0).await;
        (self.out.len() == end).then_some(())
    }

    /// Frames of LZ4. A block is one step, and has at most 4 MiB.
    async fn lz4(&mut self, mut input: &[u8]) -> Option<()> {
        const IS_PLAIN: usize = 1 << 31;
        let mut end = 0;
        while !input.is_empty() {
            let [0x04, 0x22, 0x4d, 0x18, flags @ 0x40..0x80, sizes] = *take(&mut input, 6)? else { return None };
            let has = |flag: u8, bytes: usize| if flags & flag == 0 { 0 } else { bytes };
            let block_max =
                Some(sizes >> 4 & 7).filter(|size| *size >= 4 && flags & 1 == 0).map(|size| 1 << (8 + 2 * size))?;
            take(&mut input, has(8, 8) + 1)?;
            let begin = end;
            while let head @ 1.. = little(&mut input, 4)? {
                let block = take(&mut input, head & !IS_PLAIN).filter(|block| block.len() <= block_max)?;
                // A byte of a block stands for at most 255.
                self.out.resize(self.out.len().max(end + block_max.min(255 * block.len())), 0);
                let (before, room) = self.out.split_at_mut(end);
                let written = match head & IS_PLAIN {
                    0 => lz4_flex::block::decompress_into_with_dict(
                        block,
                        room.get_mut(..block_max.min(255 * block.len()))?,
                        &before[begin..],
                    )
                    .ok()?,
                    _ => room.get_mut(..block.len()).map(|room| room.copy_from_slice(block)).map(|()| block.len())?,
                };
                end += written;
                self.check(end)?;
                take(&mut input, has(16, 4))?;
                self.worked(written + BYTES_A_UNIT, 0).await;
            }
            take(&mut input, has(4, 4))?;
            self.worked(BYTES_A_UNIT, 0).await;
        }
        self.out.truncate(end);
        Some(())
    }

    /// RFC 8878. The decoder keeps back a window of its output until the frame ends.
    async fn zstd(&mut self, mut input: &[u8]) -> Option<()> {
        const BLOCK_BYTES: usize = 128 << 10;
        const HEADER_BYTES: usize = 18;
        // A window that holds the largest batch, and its code.
        let (window_bytes, widest): (usize, u8) =
            if self.bytes_max <= 8 << 20 { (8 << 20, 13 << 3) } else { (18 << 20, (14 << 3) + 1) };
        while !input.is_empty() {
            // Encoders that don't know the size ask for a large window. No batch that is taken can use more than the limit.
            let mut header = input[..input.len().min(HEADER_BYTES)].to_vec();
            let [_, _, _, _, flags, window, ..] = &mut header[..] else { return None };
            if *flags & 0x20 == 0 {
                *window = widest.min(*window);
            }
            let (mut decoder, mut rest) = (Box::new(FrameDecoder::new()), &header[..]);
            decoder.init(&mut rest).ok()?;
            take(&mut input, header.len() - rest.len())?;
            self.check(self.out.len().saturating_add(decoder.content_size().try_into().ok()?))?;
            while !decoder.is_finished() {
                decoder.decode_blocks(&mut input, BlockDecodingStrategy::UptoBlocks(1)).ok()?;
                let before = self.out.len();
                self.out.extend(decoder.collect().unwrap_or_default());
                // With the largest window, any output before the end of the frame is over the limit.
                let is_wide = header[4] & 0x20 != 0 || header[5] == widest;
                let held =
                    if is_wide && !decoder.is_finished() && self.out.len() > before { self.bytes_max } else { 0 };
                self.check(self.out.len() + held)?;
                self.worked(STEP_BYTES / 4, window_bytes.min(decoder.blocks_decoded() * BLOCK_BYTES)).await;
            }
        }
        Some(())
    }
}
