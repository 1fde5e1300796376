//! A set of offsets that takes about one bit for each, if they lie close together.

use super::journal::take;
use alloc::collections::BTreeMap;
use alloc::collections::btree_map::Entry;
use alloc::vec::Vec;
use core::ops::Range;

const WORD_BITS: u64 = u64::BITS as u64;
/// What a word takes in memory, with its part of the tree, and in the journal.
const WORD_MEMORY: u64 = 40;
const WORD_BYTES: u64 = 16;

/// Offsets as bits in words of 64.
///
/// Invariant: no word is 0, and `len` is the number of all bits that are set.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OffsetSet {
    /// By the offset of their lowest bit, which is a multiple of 64.
    words: BTreeMap<u64, u64>,
    len: u64,
}

impl OffsetSet {
    /// How many offsets it has.
    #[inline]
    pub fn len(&self) -> u64 {
        self.len
    }

    /// Whether it has none.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(crate) fn words(&self) -> u64 {
        self.words.len() as u64
    }

    pub(crate) fn memory(&self) -> u64 {
        self.words() * WORD_MEMORY
    }

    pub(crate) fn stored_bytes(&self) -> u64 {
        self.words() * WORD_BYTES
    }

    #[inline]
    pub(crate) fn contains(&self, offset: u64) -> bool {
        self.words.get(&base_of(offset)).is_some_and(|bits| bits & bit_of(offset) != 0)
    }

    #[inline]
    pub(crate) fn first(&self) -> Option<u64> {
        self.words.first_key_value().map(|(base, bits)| base + u64::from(bits.trailing_zeros()))
    }

    /// Its offsets from this one on, in order.
    pub fn from(&self, offset: u64) -> impl Iterator<Item = u64> {
        self.words_in(offset..u64::MAX).flat_map(|(base, mut bits)| {
            core::iter::from_fn(move || {
                let lowest = (bits != 0).then(|| bits.trailing_zeros())?;
                bits &= bits - 1;
                Some(base + u64::from(lowest))
            })
        })
    }

    pub(crate) fn count_in(&self, offsets: Range<u64>) -> u64 {
        self.words_in(offsets).map(|(_, bits)| u64::from(bits.count_ones())).sum()
    }

    pub(crate) fn within(&self, offsets: Range<u64>) -> OffsetSet {
        let mut part = OffsetSet::default();
        for (base, bits) in self.words_in(offsets) {
            part.insert_word(base, bits);
        }
        part
    }

    /// The offset at which the word begins that comes after `count` others from `offset` on.
    pub(crate) fn after_words(&self, offset: u64, count: u64) -> Option<u64> {
        self.words.range(base_of(offset)..).nth(count as usize).map(|(base, _)| *base)
    }

    pub(crate) fn insert(&mut self, offset: u64) {
        self.insert_word(base_of(offset), bit_of(offset));
    }

    pub(crate) fn insert_all(&mut self, others: &OffsetSet) {
        for (base, bits) in &others.words {
            self.insert_word(*base, *bits);
        }
    }

    #[inline]
    pub(crate) fn remove(&mut self, offset: u64) {
        if !self.is_empty() {
            self.remove_word(base_of(offset), bit_of(offset));
        }
    }

    pub(crate) fn remove_all(&mut self, offsets: Range<u64>) {
        for (base, bits) in Vec::from_iter(self.words_in(offsets)) {
            self.remove_word(base, bits);
        }
    }

    /// Appends the number of words, and then the first offset and the bits of each.
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.extend((self.words.len() as u32).to_be_bytes());
        for (base, bits) in &self.words {
            out.extend([*base, *bits].map(u64::to_be_bytes).as_flattened());
        }
    }

    pub(super) fn parse(rest: &mut &[u8]) -> Option<OffsetSet> {
        let mut set = OffsetSet::default();
        for _ in 0..u32::from_be_bytes(take(rest)?) {
            let (base, bits) = (u64::from_be_bytes(take(rest)?), u64::from_be_bytes(take(rest)?));
            if base != base_of(base) || bits == 0 || base.checked_add(WORD_BITS).is_none() {
                return None;
            }
            set.insert_word(base, bits);
        }
        Some(set)
    }

    /// The words that have some of these offsets, without their other bits.
    fn words_in(&self, Range { start, end }: Range<u64>) -> impl Iterator<Item = (u64, u64)> {
        let words = self.words.range(base_of(start)..).take_while(move |(base, _)| **base < end);
        words.filter_map(move |(base, bits)| {
            let below = |limit: u64| if limit - base >= WORD_BITS { u64::MAX } else { bit_of(limit) - 1 };
            Some((*base, bits & below(end) & !below(start.max(*base)))).filter(|(_, bits)| *bits != 0)
        })
    }

    fn insert_word(&mut self, base: u64, bits: u64) {
        let word = self.words.entry(base).or_default();
        self.len += u64::from((bits & !*word).count_ones());
        *word |= bits;
    }

    fn remove_word(&mut self, base: u64, bits: u64) {
        let Entry::Occupied(mut word) = self.words.entry(base) else { return };
        self.len -= u64::from((bits & word.get()).count_ones());
        *word.get_mut() &= !bits;
        if *word.get() == 0 {
            word.remove();
        }
    }
}

fn base_of(offset: u64) -> u64 {
    offset - offset % WORD_BITS
}

fn bit_of(offset: u64) -> u64 {
    1 << (offset % WORD_BITS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::collections::BTreeSet;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn it_is_a_set(
            added in prop::collection::vec(0u64..400, 0..300),
            removed in prop::collection::vec(0u64..400, 0..30),
            (start, length) in (0u64..400, 0u64..200),
        ) {
            let (mut set, mut model) = (OffsetSet::default(), BTreeSet::from_iter(added.iter().copied()));
            added.iter().for_each(|offset| set.insert(*offset));
            removed.iter().for_each(|offset| set.remove(*offset));
            model.retain(|offset| !removed.contains(offset));
            let range = start..start + length;
            prop_assert!(set.from(start).eq(model.range(start..).copied()));
            prop_assert!(set.within(range.clone()).from(0).eq(model.range(range.clone()).copied()));
            prop_assert_eq!(set.count_in(range.clone()), model.range(range.clone()).count() as u64);
            set.remove_all(range.clone());
            model.retain(|offset| !range.contains(offset));
            prop_assert_eq!((set.len(), set.first()), (model.len() as u64, model.first().copied()));
            prop_assert!((0..400).all(|offset| set.contains(offset) == model.contains(&offset)));
            let mut bytes = Vec::new();
            set.encode(&mut bytes);
            prop_assert_eq!(OffsetSet::parse(&mut &bytes[..]), Some(set));
        }
    }
}
