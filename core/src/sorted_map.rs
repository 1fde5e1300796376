//! A map for the tables in which each message is looked up: sessions and partitions. They change rarely.
//!
//! It is a sorted list, so its order is that of the keys (P17). A hash of a key leads to the place where it was found last. That is only
//! a hint, so keys that a client has chosen to collide cost no more than a binary search (P13).

use alloc::vec::Vec;
use core::borrow::Borrow;
use core::cell::Cell;

/// What a [`SortedMap`] is searched by.
pub(crate) trait Key: Ord {
    /// Its lowest bits should differ from those of other keys.
    fn hash(&self) -> u64;
}

impl Key for str {
    #[inline]
    fn hash(&self) -> u64 {
        let mix = |hash: u64, word: u64| (hash.rotate_left(23) ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let (words, rest) = self.as_bytes().as_chunks();
        // Two words that may overlap take fewer instructions than a loop over the bytes.
        let rest = match (rest.first_chunk(), rest.last_chunk()) {
            (Some(head), Some(tail)) => {
                u64::from(u32::from_be_bytes(*head)) << 32 | u64::from(u32::from_be_bytes(*tail))
            }
            _ => rest.iter().fold(0, |word, byte| word << 8 | u64::from(*byte)),
        };
        mix(words.iter().fold(0, |hash, word| mix(hash, u64::from_be_bytes(*word))), rest) >> 40
    }
}

/// An ordered map for keys that are looked up often and change rarely.
pub(crate) struct SortedMap<K, V> {
    entries: Vec<(K, V)>,
    /// Its length is a power of two.
    hints: Vec<Cell<u32>>,
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        SortedMap { entries: Vec::new(), hints: Vec::from([Cell::new(0)]) }
    }
}

impl<K: Ord, V> SortedMap<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Adds a key that it does not have.
    pub(crate) fn insert(&mut self, key: K, value: V) {
        let at = self.entries.binary_search_by(|(other, _)| other.cmp(&key)).expect_err("a key is added once");
        self.entries.insert(at, (key, value));
        self.hints.resize(self.hints.len().max((16 * self.entries.len()).next_power_of_two()), Cell::new(0));
    }

    pub(crate) fn remove<Q: Key + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.place(key).map(|at| self.entries.remove(at).1)
    }

    #[inline]
    pub(crate) fn get<Q: Key + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.place(key).map(|at| &self.entries[at].1)
    }

    #[inline]
    pub(crate) fn get_mut<Q: Key + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.place(key).map(|at| &mut self.entries[at].1)
    }

    pub(crate) fn values(&self) -> impl ExactSizeIterator<Item = &V> {
        self.entries.iter().map(|(_, value)| value)
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.entries.iter_mut().map(|(_, value)| value)
    }

    /// The keys that are greater than this one.
    pub(crate) fn keys_behind<Q: Ord + ?Sized>(&self, last: &Q) -> impl Iterator<Item = &K>
    where
        K: Borrow<Q>,
    {
        self.entries[self.entries.partition_point(|(key, _)| key.borrow() <= last)..].iter().map(|(key, _)| key)
    }

    #[inline]
    fn place<Q: Key + ?Sized>(&self, key: &Q) -> Option<usize>
    where
        K: Borrow<Q>,
    {
        let hint = &self.hints[key.hash() as usize & (self.hints.len() - 1)];
        if self.entries.get(hint.get() as usize).is_none_or(|(other, _)| other.borrow() != key) {
            hint.set(self.entries.binary_search_by(|(other, _)| other.borrow().cmp(key)).ok()? as u32);
        }
        Some(hint.get() as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::collections::BTreeMap;
    use alloc::string::String;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn it_behaves_as_a_tree(steps in prop::collection::vec(("[ab]{0,3}|x{9}[ab]", any::<bool>()), 0..100)) {
            let (mut map, mut tree) = (SortedMap::<String, usize>::default(), BTreeMap::new());
            for (step, (key, removes)) in steps.into_iter().enumerate() {
                prop_assert_eq!(map.get(&key[..]), tree.get(&key));
                prop_assert!(map.keys_behind(&key[..]).eq(tree.keys().filter(|other| **other > key)));
                if removes {
                    prop_assert_eq!(map.remove(&key[..]), tree.remove(&key));
                } else if map.get(&key[..]).is_none() {
                    map.insert(key.clone(), step);
                    tree.insert(key, step);
                }
                prop_assert!(map.values().eq(tree.values()));
            }
        }
    }
}
