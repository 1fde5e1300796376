//! Checks that the matches of a zstd frame stay within its window (RFC 8878, section 3.1.1.3.2). No decoder tells that.

use super::fse::{self, BitsFromEnd, FseState};
use super::little;
use alloc::vec::Vec;

/// Offset values up to this repeat an earlier offset, which was checked. Others exceed their offset by this.
const REPEATS: usize = 3;
/// How many bits follow the codes of lengths, from the first code that has any.
const LITERAL_LENGTH_BITS: (u8, &[u32]) = (16, &[1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]);
const MATCH_LENGTH_BITS: (u8, &[u32]) = (32, &[1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]);

/// The codes of one of the three numbers in a sequence.
struct Alphabet {
    symbols_max: usize,
    states_max: usize,
    /// The predefined distribution: a digit for each symbol, or `-` for "less than one".
    predefined: &'static str,
}

const LITERAL_LENGTHS: Alphabet =
    Alphabet { symbols_max: 36, states_max: 512, predefined: "43222222222221112222222223211111----" };
const OFFSETS: Alphabet = Alphabet { symbols_max: 32, states_max: 256, predefined: "111111222111111111111111-----" };
const MATCH_LENGTHS: Alphabet =
    Alphabet { symbols_max: 53, states_max: 512, predefined: "1432222221111111111111111111111111111111111111-------" };

/// The check of one frame. A block can use the tables of the one before.
#[derive(Default)]
pub(super) struct Matches {
    window_bytes: usize,
    literal_lengths: Vec<FseState>,
    offsets: Vec<FseState>,
    match_lengths: Vec<FseState>,
}

impl Matches {
    pub(super) fn new(window_bytes: usize) -> Matches {
        Matches { window_bytes, ..Matches::default() }
    }

    /// Checks the sequences of the next block, and returns how many it had to read. `None`: a match is too far away.
    pub(super) fn check(&mut self, mut input: &[u8]) -> Option<usize> {
        let count = match little(&mut input, 1)? {
            0 => return Some(0),
            short @ ..128 => short,
            255 => 0x7f00 + little(&mut input, 2)?,
            high => ((high - 128) << 8) + little(&mut input, 1)?,
        };
        let modes = little(&mut input, 1)?;
        LITERAL_LENGTHS.take_table(&mut input, modes >> 6, &mut self.literal_lengths)?;
        OFFSETS.take_table(&mut input, modes >> 4 & 3, &mut self.offsets)?;
        MATCH_LENGTHS.take_table(&mut input, modes >> 2 & 3, &mut self.match_lengths)?;
        // Usually the table has no code for an offset beyond the window.
        if self.offsets.iter().all(|state| 1 << state.symbol <= self.window_bytes / 2) {
            return Some(0);
        }
        let mut stream = BitsFromEnd::new(input)?;
        let mut first = |table: &[FseState]| Some(table[stream.read(table.len().ilog2())?]);
        let mut literal_length = first(&self.literal_lengths)?;
        let mut offset = first(&self.offsets)?;
        let mut match_length = first(&self.match_lengths)?;
        for left in (0..count).rev() {
            if (1 << offset.symbol) + stream.read(offset.symbol.into())? > self.window_bytes + REPEATS {
                return None;
            }
            stream
                .read(bits_after(match_length, MATCH_LENGTH_BITS) + bits_after(literal_length, LITERAL_LENGTH_BITS))?;
            if left > 0 {
                literal_length = self.literal_lengths[literal_length.base + stream.read(literal_length.bits)?];
                match_length = self.match_lengths[match_length.base + stream.read(match_length.bits)?];
                offset = self.offsets[offset.base + stream.read(offset.bits)?];
            }
        }
        (stream.left == 0).then_some(count)
    }
}

impl Alphabet {
    fn take_table(&self, input: &mut &[u8], mode: usize, table: &mut Vec<FseState>) -> Option<()> {
        const PREDEFINED: usize = 0;
        const ONE_SYMBOL: usize = 1;
        const DESCRIBED: usize = 2;
        match mode {
            PREDEFINED => {
                let shares = Vec::from_iter(self.predefined.bytes().map(|it| it.checked_sub(b'0').map(usize::from)));
                *table = fse::states(shares.iter().map(|share| share.unwrap_or(1)).sum(), &shares)?;
            }
            ONE_SYMBOL => {
                let symbol = little(input, 1).filter(|symbol| *symbol < self.symbols_max)? as u8;
                *table = Vec::from([FseState { symbol, bits: 0, base: 0 }]);
            }
            DESCRIBED => *table = fse::take_states(input, self.states_max, self.symbols_max)?,
            _ => {}
        }
        (!table.is_empty()).then_some(())
    }
}

fn bits_after(state: FseState, (first_code, bits): (u8, &[u32])) -> u32 {
    state.symbol.checked_sub(first_code).map_or(0, |index| bits[usize::from(index)])
}
