//! Checks the Huffman-coded literals of a zstd block (RFC 8878, section 4.2), without producing them.
//!
//! Decoders differ on streams that don't end with their last literal: libzstd's fast loop ignores where a stream ends,
//! and ruzstd ignores how many literals it has. libzstd also allows longer codes than the format does.

use super::fse::{BitsFromEnd, take_states};
use super::{little, take};
use alloc::boxed::Box;
use alloc::vec::Vec;

const CODE_BITS_MAX: u32 = 11;
/// So many codes fit into one [`BitsFromEnd::peek`].
const CODES_A_WORD: usize = 5;

/// For each value of a stream's next 11 bits, the length of the code with which they begin.
pub(super) struct CodeLengths(Box<[u8; 1 << CODE_BITS_MAX]>);

impl CodeLengths {
    /// Takes the description of a code off the front.
    pub(super) fn take(input: &mut &[u8]) -> Option<CodeLengths> {
        let weights = match little(input, 1)? {
            bytes @ ..128 => decode_weights(take(input, bytes)?)?,
            header => {
                let count = header - 127;
                take(input, count.div_ceil(2))?.iter().flat_map(|pair| [pair >> 4, pair & 15]).take(count).collect()
            }
        };
        let (mut symbols_by_weight, mut total) = ([0_usize; CODE_BITS_MAX as usize + 1], 0_u32);
        for weight in weights {
            *symbols_by_weight.get_mut(usize::from(weight))? += 1;
            total += (1 << weight) >> 1;
        }
        // The last symbol's weight is implied: it completes a power of two.
        let longest = total.checked_ilog2()? + 1;
        let missing = (1_u32 << longest) - total;
        if longest > CODE_BITS_MAX || !missing.is_power_of_two() {
            return None;
        }
        symbols_by_weight[missing.ilog2() as usize + 1] += 1;
        let (mut lengths, mut filled) = (Box::new([0; 1 << CODE_BITS_MAX]), 0);
        for weight in 1..=longest {
            let length = longest + 1 - weight;
            let entries = symbols_by_weight[weight as usize] << (CODE_BITS_MAX - length);
            lengths[filled..filled + entries].fill(length as u8);
            filled += entries;
        }
        (symbols_by_weight[1] > 0).then_some(CodeLengths(lengths))
    }

    /// `None` unless the stream has exactly so many literals.
    pub(super) fn check_one_stream(&self, stream: &[u8], literals: usize) -> Option<()> {
        self.check_rest(BitsFromEnd::new(stream).filter(|_| literals > 0)?, literals)
    }

    /// The same for four streams after their sizes. Each has a quarter of the literals.
    pub(super) fn check_four_streams(&self, mut input: &[u8], literals: usize) -> Option<()> {
        const LITERALS_MIN: usize = 6;
        if literals < LITERALS_MIN || literals > 8 * input.len() {
            return None;
        }
        let mut sizes = take(&mut input, 6)?;
        let mut next = || BitsFromEnd::new(take(&mut input, little(&mut sizes, 2)?)?);
        let mut streams = [next()?, next()?, next()?, BitsFromEnd::new(input)?];
        let quarter = literals.div_ceil(4);
        let counts = [quarter, quarter, quarter, literals - 3 * quarter];
        // The streams advance in turn, so that the processor overlaps their look-ups.
        let rounds = counts[3] / CODES_A_WORD;
        for _ in 0..rounds {
            for stream in &mut streams {
                self.skip(stream, CODES_A_WORD)?;
            }
        }
        for (stream, count) in streams.into_iter().zip(counts) {
            self.check_rest(stream, count - rounds * CODES_A_WORD)?;
        }
        Some(())
    }

    fn check_rest(&self, mut stream: BitsFromEnd<'_>, literals: usize) -> Option<()> {
        for _ in 0..literals {
            self.skip(&mut stream, 1)?;
        }
        (stream.left == 0).then_some(())
    }

    #[inline(always)]
    fn skip(&self, stream: &mut BitsFromEnd<'_>, codes: usize) -> Option<()> {
        let (mut word, mut bits) = (stream.peek(), 0);
        for _ in 0..codes {
            let length = self.0[(word >> (64 - CODE_BITS_MAX)) as usize];
            word <<= length;
            bits += usize::from(length);
        }
        stream.left = stream.left.checked_sub(bits)?;
        Some(())
    }
}

/// Two states take turns, until the stream has too few bits for one of them.
fn decode_weights(mut input: &[u8]) -> Option<Vec<u8>> {
    const WEIGHTS_MAX: usize = 255;
    const STATES_MAX: usize = 64;
    let table = take_states(&mut input, STATES_MAX, CODE_BITS_MAX as usize + 1)?;
    let mut stream = BitsFromEnd::new(input)?;
    let mut current = table[stream.read(table.len().ilog2())?];
    let mut other = table[stream.read(table.len().ilog2())?];
    let mut weights = Vec::with_capacity(WEIGHTS_MAX);
    while weights.len() + 2 <= WEIGHTS_MAX {
        weights.push(current.symbol);
        let Some(number) = stream.read(current.bits) else {
            weights.push(other.symbol);
            return Some(weights);
        };
        (current, other) = (other, table[current.base + number]);
    }
    None
}
