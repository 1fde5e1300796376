//! zstd (RFC 8878). Portable input is one frame whose literals are exact, and whose matches stay within its window.
//!
//! The core's own decoder, ruzstd, decides what is accepted. A backend's [`ZstdDecoder`] is a shortcut for frames on
//! which the two can't differ: those that pass [`survey`], and whose matches stay within their window.

use super::huffman::CodeLengths;
use super::sequences::Matches;
use super::{DecoderOutput, STEP_BYTES, ZstdDecoder, little, take};
use alloc::boxed::Box;
use core::hash::Hasher;
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};
use ruzstd::io::Read;
use twox_hash::XxHash64;

const MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
const BLOCK_BYTES: usize = 128 << 10;
/// Stands in a header for a window of [`BLOCK_BYTES`].
const BLOCK_WINDOW_CODE: u8 = 7 << 3;
const HAS_CHECKSUM: u8 = 4;
const RESERVED: u8 = 8;
const IS_SINGLE_SEGMENT: u8 = 32;
/// By default libzstd refuses a larger window.
const PORTABLE_WINDOW_BYTES: usize = 128 << 20;
/// The backend's decoder takes a frame in one step, so it gets none with more content or blocks (P13).
const ONE_STEP_BYTES: usize = 2 << 20;
const ONE_STEP_BLOCKS: usize = 256;
/// The tables of a block take as long as unpacking so many bytes.
const TABLE_BYTES: usize = 2 << 10;
/// So does the check of one sequence.
const SEQUENCE_BYTES: usize = 4;

pub(super) async fn decompress(
    mut input: &[u8],
    backend: Option<&dyn ZstdDecoder>,
    out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>,
) -> Option<()> {
    let whole = input;
    let outline = survey(input, None, out).await;
    out.is_portable &= outline.is_some();
    let mut refused_room = None;
    if let Some((backend, outline)) = backend.zip(outline)
        && let Some(room) = outline.room_for_one_step(out.bytes_max, out.is_stored)
    {
        out.bytes.reserve_exact(room);
        if backend.decompress(input, &mut out.bytes) && out.bytes.len() <= room {
            out.unpaused_bytes += out.bytes.len() / 2;
            if out.is_stored || stays_in_window(whole, outline.header, out).await {
                return out.verify(|| outline.header.content_bytes.is_none_or(|bytes| bytes == out.bytes.len()));
            }
        }
        out.bytes.clear();
        out.worked(room / 2, 0).await;
        refused_room = Some(room);
    }
    while !input.is_empty() {
        decompress_frame(&mut input, out).await?;
    }
    // If the backend had enough room it has found a flaw, and consumers may use the same library.
    out.is_portable &= refused_room.is_none_or(|room| out.bytes.len() > room);
    if let Some(Outline { header, .. }) = outline
        && out.is_portable
    {
        out.is_portable = stays_in_window(whole, header, out).await;
    }
    Some(())
}

/// Whether no match of the frame that was unpacked into `out` reaches beyond its window, where a consumer's decoder may
/// have other bytes. libzstd follows any such match, and ruzstd those up to a block beyond.
async fn stays_in_window(
    frame: &[u8],
    header: ZstdHeader,
    out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>,
) -> bool {
    out.bytes.len() <= header.window_bytes
        || survey(frame, Some(&mut Matches::new(header.window_bytes)), out).await.is_some()
}

/// Unpacks with ruzstd. A window of the output stays in the decoder until the frame ends.
async fn decompress_frame(input: &mut &[u8], out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>) -> Option<()> {
    // Encoders that don't know the size ask for a large window. No batch that is accepted needs more than the limit.
    let widest_bytes: usize = if out.bytes_max <= 8 << 20 { 8 << 20 } else { 18 << 20 };
    let whole = *input;
    let header = ZstdHeader::take(input)?;
    let (window_bytes, block_bytes_max) = (header.window_bytes.min(widest_bytes), header.window_bytes.min(BLOCK_BYTES));
    // ruzstd counts only the output beyond its window, but follows matches into all that was not read from it. So it is
    // told a window of one block, which shows the size of each block.
    let narrow_header = [&MAGIC[..], &[header.flags & HAS_CHECKSUM, BLOCK_WINDOW_CODE]].concat();
    let header_bytes = if window_bytes > BLOCK_BYTES { &narrow_header } else { &whole[..whole.len() - input.len()] };
    let is_wide = header.flags & IS_SINGLE_SEGMENT != 0 || window_bytes == widest_bytes;
    let mut decoder = Box::new(FrameDecoder::new());
    decoder.init(header_bytes).ok()?;
    out.check(out.bytes.len().saturating_add(header.content_bytes.unwrap_or(0)))?;
    let (begin, mut checksum) = (out.bytes.len(), XxHash64::with_seed(0));
    let blocks = *input;
    let mut block_sizes = BlockSizes { header: header_bytes, bytes_max: block_bytes_max, last_end: None };
    while !decoder.is_finished() {
        let earlier_blocks = &blocks[..blocks.len() - input.len()];
        decoder.decode_blocks(&mut *input, BlockDecodingStrategy::UptoBlocks(1)).ok()?;
        let (uncounted, to_keep) = if decoder.is_finished() { (0, 0) } else { (block_bytes_max, window_bytes) };
        let buffered = decoder.can_collect() + uncounted;
        block_sizes.check(earlier_blocks, out.bytes.len() + buffered, out).await?;

        let ready = buffered.saturating_sub(to_keep);
        // With the largest window, any output before the end of the frame is over the limit.
        let held = if is_wide && !decoder.is_finished() && ready > 0 { out.bytes_max } else { 0 };
        let end = out.bytes.len() + ready;
        out.check(end.saturating_add(held))?;
        out.reserve(end);
        let decoder_bytes = widest_bytes.min(decoder.blocks_decoded() * BLOCK_BYTES);
        while out.bytes.len() < end {
            let from = out.bytes.len();
            out.grow_to(end.min(from + STEP_BYTES));
            decoder.read_exact(&mut out.bytes[from..]).ok()?;
            if !out.is_stored && header.flags & HAS_CHECKSUM != 0 {
                checksum.write(&out.bytes[from..]);
            }
            out.worked((out.bytes.len() - from) / 4, decoder_bytes).await;
        }
        out.worked(STEP_BYTES / 4, decoder_bytes).await;
    }
    out.verify(|| header.content_bytes.is_none_or(|bytes| bytes == out.bytes.len() - begin))?;
    out.verify(|| decoder.get_checksum_from_data().is_none_or(|stated| stated == checksum.finish() as u32))
}

/// ruzstd accepts a block whose last literals make it too large. Consumers refuse it, so it is not portable.
struct BlockSizes<'a> {
    header: &'a [u8],
    bytes_max: usize,
    /// Where the content of the last block ended. The decoder shows that only beyond `bytes_max`.
    last_end: Option<usize>,
}

impl BlockSizes<'_> {
    /// Checks the block that follows `earlier_blocks`, and whose content ends at `end`.
    async fn check(
        &mut self,
        earlier_blocks: &[u8],
        end: usize,
        out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>,
    ) -> Option<()> {
        if out.is_portable && end > self.bytes_max {
            let begin = match self.last_end.replace(end) {
                Some(last_end) => last_end,
                None => content_bytes_of(self.header, earlier_blocks, out).await?,
            };
            out.is_portable &= end - begin <= self.bytes_max;
        }
        Some(())
    }
}

/// Unpacks the first blocks of a frame again, to learn their size. Together they have at most that of one block.
async fn content_bytes_of(
    header: &[u8],
    mut blocks: &[u8],
    out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>,
) -> Option<usize> {
    const EMPTY_LAST_BLOCK_AND_CHECKSUM: &[u8] = &[1, 0, 0, 0, 0, 0, 0];
    let mut decoder = Box::new(FrameDecoder::new());
    decoder.init(header).ok()?;
    while !blocks.is_empty() {
        decoder.decode_blocks(&mut blocks, BlockDecodingStrategy::UptoBlocks(1)).ok()?;
        out.worked(STEP_BYTES / 4, 3 * BLOCK_BYTES).await;
    }
    decoder.decode_blocks(EMPTY_LAST_BLOCK_AND_CHECKSUM, BlockDecodingStrategy::All).ok()?;
    Some(decoder.can_collect())
}

#[derive(Clone, Copy)]
struct ZstdHeader {
    flags: u8,
    window_bytes: usize,
    content_bytes: Option<usize>,
}

impl ZstdHeader {
    fn take(input: &mut &[u8]) -> Option<ZstdHeader> {
        *input = input.strip_prefix(&MAGIC)?;
        let flags = take(input, 1)?[0];
        let window_code = if flags & IS_SINGLE_SEGMENT == 0 { Some(little(input, 1)?) } else { None };
        let dictionary = little(input, [0, 1, 2, 4][usize::from(flags & 3)])?;
        let content_bytes = match flags >> 6 {
            0 if window_code.is_some() => None,
            1 => Some(little(input, 2)? + 256),
            code => Some(little(input, 1 << code)?),
        };
        let window_bytes = window_code.map(|code| (8 + (code & 7)) << (7 + (code >> 3))).or(content_bytes)?;
        (dictionary == 0).then_some(ZstdHeader { flags, window_bytes, content_bytes })
    }
}

/// What [`survey`] learns of a frame.
#[derive(Clone, Copy)]
struct Outline {
    header: ZstdHeader,
    blocks: usize,
}

impl Outline {
    /// How much room the backend's decoder gets. `None`: the frame is not for it.
    fn room_for_one_step(&self, bytes_max: usize, is_stored: bool) -> Option<usize> {
        let block_bytes_max = BLOCK_BYTES.min(self.header.window_bytes);
        let room_max = ONE_STEP_BYTES.min(bytes_max).min(self.blocks * block_bytes_max);
        let room = if is_stored { bytes_max } else { self.header.content_bytes.unwrap_or(room_max) };
        (room <= room_max && self.blocks <= ONE_STEP_BLOCKS).then_some(room)
    }
}

/// Walks over the blocks without unpacking them. `None`: the input is not one portable frame.
/// With `matches` it checks those, and otherwise the literals.
async fn survey(
    mut input: &[u8],
    mut matches: Option<&mut Matches>,
    out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>,
) -> Option<Outline> {
    const RAW: usize = 0;
    const RUN: usize = 1;
    const COMPRESSED: usize = 2;
    let header = ZstdHeader::take(&mut input)?;
    if header.flags & RESERVED != 0 || header.window_bytes > PORTABLE_WINDOW_BYTES {
        return None;
    }
    let block_bytes_max = BLOCK_BYTES.min(header.window_bytes);
    let (mut blocks, mut code, mut is_last) = (0, None, false);
    while !is_last {
        let head = little(&mut input, 3)?;
        let (kind, size) = (head >> 1 & 3, head >> 3);
        is_last = head & 1 != 0;
        blocks += 1;
        if size > block_bytes_max || ![RAW, RUN, COMPRESSED].contains(&kind) {
            return None;
        }
        let block = take(&mut input, if kind == RUN { 1 } else { size })?;
        if kind == COMPRESSED && !out.is_stored {
            out.unpaused_bytes += TABLE_BYTES + 2 * size;
            let block = ZstdBlock::split(block)?;
            match &mut matches {
                Some(matches) => out.unpaused_bytes += SEQUENCE_BYTES * matches.check(block.sequences)?,
                None => block.check(block_bytes_max, &mut code)?,
            }
        }
        out.worked(0, 0).await;
    }
    let trailer_bytes = if header.flags & HAS_CHECKSUM == 0 { 0 } else { 4 };
    (input.len() == trailer_bytes).then_some(Outline { header, blocks })
}

/// The two sections of a compressed block.
struct ZstdBlock<'a> {
    literals_kind: u8,
    has_four_streams: bool,
    literal_count: usize,
    literals: &'a [u8],
    sequences: &'a [u8],
}

impl<'a> ZstdBlock<'a> {
    const RUN: u8 = 1;
    const NEW_CODE: u8 = 2;

    fn split(mut block: &'a [u8]) -> Option<ZstdBlock<'a>> {
        let first = *block.first()?;
        let (literals_kind, size_format) = (first & 3, usize::from(first >> 2 & 3));
        let (literal_count, bytes) = if literals_kind < ZstdBlock::NEW_CODE {
            let (header_bytes, shift) = [(1, 3), (2, 4), (1, 3), (3, 4)][size_format];
            let count = little(&mut block, header_bytes)? >> shift;
            (count, if literals_kind == ZstdBlock::RUN { 1 } else { count })
        } else {
            let (header_bytes, size_bits) = [(3, 10), (3, 10), (4, 14), (5, 18)][size_format];
            let sizes = little(&mut block, header_bytes)? >> 4;
            (sizes & ((1 << size_bits) - 1), sizes >> size_bits)
        };
        let (literals, sequences) = block.split_at_checked(bytes)?;
        Some(ZstdBlock { literals_kind, has_four_streams: size_format > 0, literal_count, literals, sequences })
    }

    /// Checks the literals, and the header of the sequences. `code`: the last Huffman code.
    fn check(mut self, bytes_max: usize, code: &mut Option<CodeLengths>) -> Option<()> {
        if self.literals_kind == ZstdBlock::NEW_CODE {
            *code = Some(CodeLengths::take(&mut self.literals)?);
        }
        if self.literals_kind >= ZstdBlock::NEW_CODE {
            match self.has_four_streams {
                false => code.as_ref()?.check_one_stream(self.literals, self.literal_count)?,
                true => code.as_ref()?.check_four_streams(self.literals, self.literal_count)?,
            }
        }
        // The number of sequences, and their modes, of which two bits are reserved.
        let is_header_exact = match *self.sequences {
            [0] => true,
            [128, 0, ..] => false,
            [1..=127, modes, ..] | [128..=254, _, modes, ..] | [255, _, _, modes, ..] => modes & 3 == 0,
            _ => false,
        };
        (is_header_exact && self.literal_count <= bytes_max).then_some(())
    }
}
