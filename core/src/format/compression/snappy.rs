//! snappy: one raw block, or several in the framing of snappy-java. Portable input has version 1 of that framing, and
//! no empty block.

use super::{DecoderOutput, STEP_BYTES, little, repeat, take};
use crate::format::varint::varint;

/// A copy of a fixed size is one instruction. So a shorter one takes this size too, and the next overwrites the excess.
const SHORT_BYTES: usize = 16;

pub(super) async fn decompress(input: &[u8], out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>) -> Option<()> {
    out.reserve_for(input);
    let Some(mut framed) = input.strip_prefix(b"\x82SNAPPY\0") else { return block(input, out).await };
    out.is_portable &= take(&mut framed, 8)? == [0, 0, 0, 1, 0, 0, 0, 1];
    while !framed.is_empty() {
        let length = u32::from_be_bytes(take(&mut framed, 4)?.try_into().ok()?);
        block(take(&mut framed, length as usize)?, out).await?;
    }
    Some(())
}

async fn block(mut input: &[u8], out: &mut DecoderOutput<'_, impl AsyncFn(u64, usize)>) -> Option<()> {
    let (begin, input_bytes) = (out.bytes.len(), input.len());
    let length: usize = varint(&mut input)?.try_into().ok()?;
    out.is_portable &= length > 0 && input_bytes - input.len() <= 5;
    out.check(begin.saturating_add(length))?;
    // Three bytes stand for at most 64, so a wrong length allocates little.
    if length > 22 * input.len() {
        return None;
    }
    while out.bytes.len() < begin + length {
        let step = (begin + length - out.bytes.len()).min(STEP_BYTES);
        out.grow_to(out.bytes.len() + step);
        out.worked(step / 4, 0).await;
    }
    let mut filled = 0;
    loop {
        let before = filled;
        (input, filled) = step(input, &mut out.bytes[begin..], filled)?;
        out.worked(filled - before, 0).await;
        if input.is_empty() {
            return (filled == length).then_some(());
        }
    }
}

/// Continues a block of which `filled` bytes are there. Returns the rest of the input, and how many are there then.
fn step<'a>(mut input: &'a [u8], block: &mut [u8], mut filled: usize) -> Option<(&'a [u8], usize)> {
    let step_end = filled + STEP_BYTES;
    while filled < step_end
        && let Some(tag) = input.split_off_first().map(|tag| usize::from(*tag))
    {
        let (length, distance) = match (tag & 3, tag >> 2) {
            (0, short @ ..60) => (short + 1, None),
            (0, long) => (little(&mut input, long - 59)? + 1, None),
            (1, bits) => (4 + (bits & 7), Some((bits >> 3) << 8 | little(&mut input, 1)?)),
            (2, bits) => (bits + 1, Some(little(&mut input, 2)?)),
            (_, bits) => (bits + 1, Some(little(&mut input, 4)?)),
        };
        let end = Some(filled + length).filter(|end| *end <= block.len())?;
        let is_short = length <= SHORT_BYTES && filled + SHORT_BYTES <= block.len();
        if let Some(distance) = distance {
            let from = filled.checked_sub(distance).filter(|_| distance > 0)?;
            if is_short && distance >= length {
                let short: [u8; SHORT_BYTES] = *block[from..].first_chunk()?;
                *block[filled..].first_chunk_mut()? = short;
            } else {
                repeat(block, from, filled..end);
            }
        } else if is_short && let Some(literals) = input.first_chunk::<SHORT_BYTES>() {
            *block[filled..].first_chunk_mut()? = *literals;
            input = &input[length..];
        } else {
            block[filled..end].copy_from_slice(take(&mut input, length)?);
        }
        filled = end;
    }
    Some((input, filled))
}
