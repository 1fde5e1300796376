//! Checks the Huffman-coded literals of a zstd block (RFC 8878, section 4.2), without producing them.
//!
//! Decoders differ on streams that don't end with their last literal: libzstd's fast loop ignores where a stream ends,
//! and ruzstd ignores how many literals it has. libzstd also allows longer codes than the format does.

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

/// A stream that is read from its highest set bit downwards.
struct BitsFromEnd<'a> {
    bytes: &'a [u8],
    /// How many bits are unread.
    left: usize,
}

impl<'a> BitsFromEnd<'a> {
    fn new(bytes: &'a [u8]) -> Option<BitsFromEnd<'a>> {
        let in_last = bytes.last()?.checked_ilog2()? as usize;
        Some(BitsFromEnd { bytes, left: 8 * (bytes.len() - 1) + in_last })
    }

    /// At least the next 56 bits, from the top of the word. Zeros follow the end of the stream.
    #[inline(always)]
    fn peek(&self) -> u64 {
        let unread = &self.bytes[..self.left / 8 + 1];
        let word = match unread.last_chunk() {
            Some(bytes) => u64::from_le_bytes(*bytes),
            None => unread.iter().fold(0, |word, byte| word >> 8 | u64::from(*byte) << 56),
        };
        word << (8 - self.left % 8)
    }

    fn read(&mut self, bits: u32) -> Option<usize> {
        let value = self.peek().unbounded_shr(64 - bits);
        self.left = self.left.checked_sub(bits as usize)?;
        Some(value as usize)
    }
}

/// A state of the finite state entropy (FSE) decoder for weights.
#[derive(Clone, Copy, Default)]
struct State {
    weight: u8,
    /// The next state is `base` plus a number of so many bits.
    bits: u32,
    base: usize,
}

/// Two states take turns, until the stream has too few bits for one of them.
fn decode_weights(mut input: &[u8]) -> Option<Vec<u8>> {
    const WEIGHTS_MAX: usize = 255;
    let table = take_states(&mut input)?;
    let mut stream = BitsFromEnd::new(input)?;
    let mut current = table[stream.read(table.len().ilog2())?];
    let mut other = table[stream.read(table.len().ilog2())?];
    let mut weights = Vec::with_capacity(WEIGHTS_MAX);
    while weights.len() + 2 <= WEIGHTS_MAX {
        weights.push(current.weight);
        let Some(number) = stream.read(current.bits) else {
            weights.push(other.weight);
            return Some(weights);
        };
        (current, other) = (other, table[current.base + number]);
    }
    None
}

/// Takes the description of an FSE table off the front, and builds the table (section 4.1.1).
fn take_states(input: &mut &[u8]) -> Option<Vec<State>> {
    let (size, shares) = take_distribution(input)?;
    let mut table = alloc::vec![State::default(); size];
    let mut spread_end = size;
    for (weight, share) in (0..).zip(&shares) {
        if share.is_none() {
            spread_end -= 1;
            table[spread_end].weight = weight;
        }
    }
    let stride = size / 2 + size / 8 + 3;
    let mut positions = (0..size).map(|index| (index * stride) & (size - 1)).filter(|position| *position < spread_end);
    for (weight, share) in (0..).zip(&shares) {
        for _ in 0..share.unwrap_or(0) {
            table[positions.next()?].weight = weight;
        }
    }
    let mut counters: Vec<usize> = shares.iter().map(|share| share.unwrap_or(1)).collect();
    for state in &mut table {
        let counter = &mut counters[usize::from(state.weight)];
        state.bits = size.ilog2() - counter.ilog2();
        state.base = (*counter << state.bits) - size;
        *counter += 1;
    }
    Some(table)
}

/// The number of states, and how many of them each weight has. `None` is the probability "less than one".
fn take_distribution(input: &mut &[u8]) -> Option<(usize, Vec<Option<usize>>)> {
    const STATES_MAX: usize = 64;
    let mut position = 0_usize;
    let mut read = |bits: u32| {
        let mut value = 0;
        for bit in 0..bits {
            value |= usize::from(input.get(position / 8)? >> (position % 8) & 1) << bit;
            position += 1;
        }
        Some(value)
    };
    let size = Some(32_usize << read(4)?).filter(|size| *size <= STATES_MAX)?;
    let (mut shares, mut left) = (Vec::new(), size);
    while left > 0 {
        // The value is at most `left + 1`. The lowest values take one bit less than the others.
        let short_bits = (left + 1).ilog2();
        let short_values = (2 << short_bits) - (left + 2);
        let mut value = read(short_bits)?;
        if value >= short_values && read(1)? == 1 {
            value += (1 << short_bits) - short_values;
        }
        let share = value.checked_sub(1);
        left -= share.unwrap_or(1);
        shares.push(share);
        let mut has_more_zeros = share == Some(0);
        while has_more_zeros {
            let zeros = read(2)?;
            shares.resize(shares.len() + zeros, Some(0));
            has_more_zeros = zeros == 3;
        }
    }
    take(input, position.div_ceil(8))?;
    (shares.len() <= CODE_BITS_MAX as usize + 1).then_some((size, shares))
}
