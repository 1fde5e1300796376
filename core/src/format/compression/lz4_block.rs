//! One compressed block of LZ4. Unlike a library's decoder, this one can pause, and tells how the block has ended.

use super::{little, repeat, take};

const MATCH_BYTES_MIN: usize = 4;
/// A length in a token that continues in further bytes.
const LONG: usize = 15;
/// A copy of a fixed size takes few instructions. So short ones take these sizes, and the next overwrites the excess.
const SHORT_LITERALS: usize = 16;
const SHORT_MATCH: usize = 32;

/// A block that is being unpacked. Positions count from the beginning of its frame's content.
pub(super) struct Lz4Block<'a> {
    input: &'a [u8],
    begin: usize,
    pub(super) end: usize,
    lowest_source: usize,
    /// Where the last match was written to.
    last_match: Option<usize>,
    last_literals: usize,
}

pub(super) enum Progress {
    Done,
    /// The next sequence ends at this position.
    NeedsRoom(usize),
}

impl<'a> Lz4Block<'a> {
    pub(super) fn new(input: &'a [u8], begin: usize) -> Lz4Block<'a> {
        Lz4Block { input, begin, end: begin, lowest_source: begin, last_match: None, last_literals: 0 }
    }

    /// Whether it refers to no earlier block, and keeps the margins at its end on which liblz4 relies.
    pub(super) fn is_portable(&self, bytes_max: usize) -> bool {
        let keeps_margins = |last_match| self.last_literals >= 5 && last_match + 12 <= self.begin + bytes_max;
        self.lowest_source >= self.begin && self.last_match.is_none_or(keeps_margins)
    }

    /// Unpacks as many sequences as fit into `content`. `None`: the block is malformed.
    pub(super) fn advance(&mut self, content: &mut [u8]) -> Option<Progress> {
        let Lz4Block { mut input, mut end, mut lowest_source, mut last_match, .. } = *self;
        let progress = loop {
            let (token, mut rest) = input.split_first()?;
            let (mut literals, match_code) = (usize::from(token >> 4), usize::from(token & 15));
            if literals < LONG
                && let Some(source) = rest.first_chunk::<SHORT_LITERALS>()
                && let Some(target) = content.get_mut(end..end + SHORT_LITERALS)
            {
                target.copy_from_slice(source);
                rest = &rest[literals..];
            } else {
                literals = length(literals, &mut rest)?;
                let source = take(&mut rest, literals)?;
                let Some(target) = content.get_mut(end..end + literals) else {
                    break Progress::NeedsRoom(end + literals);
                };
                target.copy_from_slice(source);
                if rest.is_empty() {
                    end += literals;
                    self.last_literals = literals;
                    break Progress::Done;
                }
            }
            let (position, distance) = (end + literals, little(&mut rest, 2)?);
            let source = position.checked_sub(distance).filter(|_| distance > 0)?;
            let bytes = MATCH_BYTES_MIN + length(match_code, &mut rest)?;
            if bytes <= SHORT_MATCH.min(distance) && position + SHORT_MATCH <= content.len() {
                let short: [u8; SHORT_MATCH] = *content[source..].first_chunk()?;
                *content[position..].first_chunk_mut()? = short;
            } else if position + bytes <= content.len() {
                repeat(content, source, position..position + bytes);
            } else {
                break Progress::NeedsRoom(position + bytes);
            }
            (input, end) = (rest, position + bytes);
            (lowest_source, last_match) = (lowest_source.min(source), Some(position));
        };
        *self = Lz4Block { input, end, lowest_source, last_match, ..*self };
        Some(progress)
    }
}

/// The length that begins with these four bits of a token.
#[inline(always)]
fn length(code: usize, input: &mut &[u8]) -> Option<usize> {
    let (mut length, mut continues) = (code, code == LONG);
    while continues {
        let byte = *input.split_off_first()?;
        length += usize::from(byte);
        continues = byte == u8::MAX;
    }
    Some(length)
}
