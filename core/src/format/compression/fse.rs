//! The tables and bit streams of finite state entropy (FSE), with which zstd codes numbers (RFC 8878, section 4.1).

use super::take;
use alloc::vec::Vec;

/// A stream that is read from its highest set bit downwards.
pub(super) struct BitsFromEnd<'a> {
    bytes: &'a [u8],
    /// How many bits are unread.
    pub(super) left: usize,
}

impl<'a> BitsFromEnd<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Option<BitsFromEnd<'a>> {
        let in_last = bytes.last()?.checked_ilog2()? as usize;
        Some(BitsFromEnd { bytes, left: 8 * (bytes.len() - 1) + in_last })
    }

    /// At least the next 56 bits, from the top of the word. Zeros follow the end of the stream.
    #[inline(always)]
    pub(super) fn peek(&self) -> u64 {
        let unread = &self.bytes[..self.left / 8 + 1];
        let word = match unread.last_chunk() {
            Some(bytes) => u64::from_le_bytes(*bytes),
            None => unread.iter().fold(0, |word, byte| word >> 8 | u64::from(*byte) << 56),
        };
        word << (8 - self.left % 8)
    }

    #[inline]
    pub(super) fn read(&mut self, bits: u32) -> Option<usize> {
        let value = self.peek().unbounded_shr(64 - bits);
        self.left = self.left.checked_sub(bits as usize)?;
        Some(value as usize)
    }
}

/// A state of the decoder.
#[derive(Clone, Copy, Default)]
pub(super) struct FseState {
    pub(super) symbol: u8,
    /// The next state is `base` plus a number of so many bits.
    pub(super) bits: u32,
    pub(super) base: usize,
}

/// Takes the description of an FSE table off the front, and builds the table (section 4.1.1).
pub(super) fn take_states(input: &mut &[u8], states_max: usize, symbols_max: usize) -> Option<Vec<FseState>> {
    let (size, shares) = take_distribution(input, states_max).filter(|(_, shares)| shares.len() <= symbols_max)?;
    states(size, &shares)
}

/// The table for a [distribution](take_distribution).
pub(super) fn states(size: usize, shares: &[Option<usize>]) -> Option<Vec<FseState>> {
    let mut table = alloc::vec![FseState::default(); size];
    let mut spread_end = size;
    for (symbol, share) in (0..).zip(shares) {
        if share.is_none() {
            spread_end -= 1;
            table[spread_end].symbol = symbol;
        }
    }
    let stride = size / 2 + size / 8 + 3;
    let mut positions = (0..size).map(|index| (index * stride) & (size - 1)).filter(|position| *position < spread_end);
    for (symbol, share) in (0..).zip(shares) {
        for _ in 0..share.unwrap_or(0) {
            table[positions.next()?].symbol = symbol;
        }
    }
    let mut counters: Vec<usize> = shares.iter().map(|share| share.unwrap_or(1)).collect();
    for state in &mut table {
        let counter = &mut counters[usize::from(state.symbol)];
        state.bits = size.ilog2() - counter.ilog2();
        state.base = (*counter << state.bits) - size;
        *counter += 1;
    }
    Some(table)
}

/// The number of states, and how many of them each symbol has. `None` is the probability "less than one".
fn take_distribution(input: &mut &[u8], states_max: usize) -> Option<(usize, Vec<Option<usize>>)> {
    let mut position = 0_usize;
    let mut read = |bits: u32| {
        let mut value = 0;
        for bit in 0..bits {
            value |= usize::from(input.get(position / 8)? >> (position % 8) & 1) << bit;
            position += 1;
        }
        Some(value)
    };
    let size = Some(32_usize << read(4)?).filter(|size| *size <= states_max)?;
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
    Some((size, shares))
}
