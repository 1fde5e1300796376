//! [`OrderedMap`]. Its methods do what those of `BTreeMap` do.

use alloc::vec::{self, Vec};
use core::borrow::Borrow;
use core::iter::{Flatten, Map};
use core::ops::{Bound, Index, Range, RangeBounds};
use core::{fmt, mem, slice};

/// The most entries in a chunk.
const CHUNK_ENTRIES_MAX: usize = if cfg!(test) { 8 } else { 64 };

type Chunk<K, V> = Vec<(K, V)>;

/// A map that iterates in the order of its keys.
#[derive(Clone)]
pub(crate) struct OrderedMap<K, V> {
    /// No chunk is empty, unless it is the only one. That one stays, so that a map which is often emptied does not
    /// allocate each time.
    chunks: Vec<Chunk<K, V>>,
    len: usize,
}

/// Where an entry is, or where it would be inserted. In that case `index` can be the length of the chunk.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct MapSlot {
    chunk: usize,
    index: usize,
}

impl<K, V> OrderedMap<K, V> {
    pub(crate) const fn new() -> Self {
        OrderedMap { chunks: Vec::new(), len: 0 }
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(crate) fn clear(&mut self) {
        *self = OrderedMap::new();
    }

    pub(crate) fn first_key_value(&self) -> Option<(&K, &V)> {
        self.chunks.first()?.first().map(|(key, value)| (key, value))
    }

    pub(crate) fn last_key_value(&self) -> Option<(&K, &V)> {
        self.chunks.last()?.last().map(|(key, value)| (key, value))
    }

    pub(crate) fn pop_first(&mut self) -> Option<(K, V)> {
        (!self.is_empty()).then(|| self.remove_at(MapSlot::default()))
    }

    pub(crate) fn pop_last(&mut self) -> Option<(K, V)> {
        let end = self.end();
        (!self.is_empty()).then(|| self.remove_at(MapSlot { index: end.index - 1, ..end }))
    }

    pub(crate) fn iter(&self) -> Iter<'_, K, V> {
        match self.chunks.split_first() {
            Some((first, others)) => Iter { front: first.iter(), middle: others.iter(), back: [].iter() },
            None => Iter::empty(),
        }
    }

    pub(crate) fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        self.chunks.iter_mut().flatten().map(|(key, value)| (&*key, value))
    }

    pub(crate) fn keys(&self) -> Keys<Iter<'_, K, V>> {
        Keys(self.iter())
    }

    pub(crate) fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.iter().map(|(_, value)| value)
    }

    pub(crate) fn values_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut V> {
        self.chunks.iter_mut().flatten().map(|(_, value)| value)
    }

    pub(crate) fn into_keys(self) -> Keys<IntoIter<K, V>> {
        Keys(self.into_iter())
    }

    pub(crate) fn into_values(self) -> impl DoubleEndedIterator<Item = V> {
        self.into_iter().map(|(_, value)| value)
    }

    pub(crate) fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        let mut slot = MapSlot::default();
        while self.remove_next(&mut slot, &mut |key, value| !keep(key, value)).is_some() {}
    }

    /// Removes the entries that `is_requested` chooses, while the iterator advances.
    pub(crate) fn extract_if(
        &mut self,
        mut is_requested: impl FnMut(&K, &mut V) -> bool,
    ) -> impl Iterator<Item = (K, V)> {
        let mut slot = MapSlot::default();
        core::iter::from_fn(move || self.remove_next(&mut slot, &mut is_requested))
    }

    /// Removes the first wanted entry from `slot` on, and leaves `slot` at the entry after it.
    #[inline(never)]
    fn remove_next(&mut self, slot: &mut MapSlot, is_requested: &mut dyn FnMut(&K, &mut V) -> bool) -> Option<(K, V)> {
        loop {
            let Some((key, value)) = self.chunks.get_mut(slot.chunk)?.get_mut(slot.index) else {
                *slot = MapSlot { chunk: slot.chunk + 1, index: 0 };
                continue;
            };
            if is_requested(key, value) {
                return Some(self.remove_at(*slot));
            }
            slot.index += 1;
        }
    }

    #[inline(never)]
    fn insert_at(&mut self, mut slot: MapSlot, entry: (K, V)) -> &mut V {
        if self.chunks.is_empty() {
            self.chunks = Vec::from([Vec::new()]);
        }
        if self.chunks[slot.chunk].len() == CHUNK_ENTRIES_MAX {
            // Ascending keys leave full chunks behind.
            let is_append = slot == self.end();
            let kept = if is_append { CHUNK_ENTRIES_MAX } else { CHUNK_ENTRIES_MAX / 2 };
            let upper = self.chunks[slot.chunk].split_off(kept);
            self.chunks.insert(slot.chunk + 1, upper);
            if slot.index >= kept {
                slot = MapSlot { chunk: slot.chunk + 1, index: slot.index - kept };
            }
        }
        self.len += 1;
        let chunk = &mut self.chunks[slot.chunk];
        chunk.insert(slot.index, entry);
        &mut chunk[slot.index].1
    }

    #[inline(never)]
    fn remove_at(&mut self, slot: MapSlot) -> (K, V) {
        self.len -= 1;
        let chunk = &mut self.chunks[slot.chunk];
        let entry = chunk.remove(slot.index);
        if chunk.is_empty() && self.len > 0 {
            self.chunks.remove(slot.chunk);
            shrink_if_sparse(&mut self.chunks);
        } else {
            shrink_if_sparse(chunk);
        }
        entry
    }

    /// The capacity of the list of chunks, and of each chunk.
    #[cfg(test)]
    pub(super) fn capacities(&self) -> impl Iterator<Item = usize> {
        self.chunks.iter().map(Vec::capacity).chain([self.chunks.capacity()])
    }

    fn at(&self, slot: MapSlot) -> &(K, V) {
        &self.chunks[slot.chunk][slot.index]
    }

    fn value_mut(&mut self, slot: MapSlot) -> &mut V {
        &mut self.chunks[slot.chunk][slot.index].1
    }

    /// The slot after the last entry.
    fn end(&self) -> MapSlot {
        self.chunks
            .last()
            .map_or(MapSlot::default(), |last| MapSlot { chunk: self.chunks.len() - 1, index: last.len() })
    }
}

/// Keeps the memory proportional to the number of entries (P13).
fn shrink_if_sparse<T>(list: &mut Vec<T>) {
    if list.capacity() > 8 && list.len() <= list.capacity() / 4 {
        list.shrink_to(list.capacity() / 2);
    }
}

impl<K: Ord, V> OrderedMap<K, V> {
    /// The slot of `key` or, as the error, the slot at which it belongs.
    #[inline(never)]
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<MapSlot, MapSlot>
    where
        K: Borrow<Q>,
    {
        let Some((_, others)) = self.chunks.split_first() else { return Err(MapSlot::default()) };
        let chunk = others.partition_point(|chunk| chunk[0].0.borrow() <= key);
        match self.chunks[chunk].binary_search_by(|(other, _)| other.borrow().cmp(key)) {
            Ok(index) => Ok(MapSlot { chunk, index }),
            Err(index) => Err(MapSlot { chunk, index }),
        }
    }

    pub(crate) fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).is_ok()
    }

    pub(crate) fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.find(key).ok().map(|slot| &self.at(slot).1)
    }

    pub(crate) fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        let (key, value) = self.at(self.find(key).ok()?);
        Some((key, value))
    }

    pub(crate) fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.find(key).ok().map(|slot| self.value_mut(slot))
    }

    #[inline(never)]
    pub(crate) fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find(&key) {
            Ok(slot) => Some(mem::replace(self.value_mut(slot), value)),
            Err(slot) => {
                self.insert_at(slot, (key, value));
                None
            }
        }
    }

    pub(crate) fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.remove_entry(key).map(|(_, value)| value)
    }

    pub(crate) fn remove_entry<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        self.find(key).ok().map(|slot| self.remove_at(slot))
    }

    pub(crate) fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        Entry { found: self.find(&key), map: self, key }
    }

    /// A range that ends before its start is empty.
    pub(crate) fn range<Q: Ord + ?Sized>(&self, range: impl RangeBounds<Q>) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        self.between(range.start_bound(), range.end_bound())
    }

    #[inline(never)]
    fn between<Q: Ord + ?Sized>(&self, start: Bound<&Q>, end: Bound<&Q>) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let before = |key| self.find(key).unwrap_or_else(|slot| slot);
        let after = |key| self.find(key).map_or_else(|slot| slot, |slot| MapSlot { index: slot.index + 1, ..slot });
        let start = match start {
            Bound::Included(key) => before(key),
            Bound::Excluded(key) => after(key),
            Bound::Unbounded => MapSlot::default(),
        };
        let end = match end {
            Bound::Included(key) => after(key),
            Bound::Excluded(key) => before(key),
            Bound::Unbounded => self.end(),
        };
        if start >= end {
            Iter::empty()
        } else if start.chunk == end.chunk {
            Iter { front: self.chunks[start.chunk][start.index..end.index].iter(), ..Iter::empty() }
        } else {
            Iter {
                front: self.chunks[start.chunk][start.index..].iter(),
                middle: self.chunks[start.chunk + 1..end.chunk].iter(),
                back: self.chunks[end.chunk][..end.index].iter(),
            }
        }
    }

    /// Removes the entries of a range, and returns them.
    pub(crate) fn remove_range(&mut self, range: Range<K>) -> Vec<(K, V)>
    where
        K: Copy,
    {
        let mut removed = Vec::new();
        while let Some((&key, _)) = self.range(range.clone()).next() {
            removed.extend(self.remove_entry(&key));
        }
        removed
    }

    /// Removes the entries from `key` on, and returns them.
    pub(crate) fn split_off<Q: Ord + ?Sized>(&mut self, key: &Q) -> Self
    where
        K: Borrow<Q>,
    {
        let slot = self.find(key).unwrap_or_else(|slot| slot);
        let mut upper = OrderedMap { chunks: self.chunks.split_off(slot.chunk), len: 0 };
        if let Some(divided) = upper.chunks.first_mut() {
            self.chunks.push(divided.drain(..slot.index).collect());
        }
        for half in [&mut *self, &mut upper] {
            half.chunks.retain(|chunk| !chunk.is_empty());
            half.len = half.chunks.iter().map(Vec::len).sum();
        }
        upper
    }
}

/// The place of one key in a map, with or without a value.
pub(crate) struct Entry<'a, K, V> {
    map: &'a mut OrderedMap<K, V>,
    key: K,
    found: Result<MapSlot, MapSlot>,
}

impl<'a, K, V> Entry<'a, K, V> {
    pub(crate) fn or_insert_with(self, make: impl FnOnce() -> V) -> &'a mut V {
        match self.found {
            Ok(slot) => self.map.value_mut(slot),
            Err(slot) => self.map.insert_at(slot, (self.key, make())),
        }
    }

    pub(crate) fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    pub(crate) fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}

/// Yields the entries of `front`, of the chunks in `middle`, and of `back`.
pub(crate) struct Iter<'a, K, V> {
    front: slice::Iter<'a, (K, V)>,
    middle: slice::Iter<'a, Chunk<K, V>>,
    back: slice::Iter<'a, (K, V)>,
}

impl<K, V> Iter<'_, K, V> {
    fn empty() -> Self {
        Iter { front: [].iter(), middle: [].iter(), back: [].iter() }
    }
}

impl<K, V> Clone for Iter<'_, K, V> {
    fn clone(&self) -> Self {
        Iter { front: self.front.clone(), middle: self.middle.clone(), back: self.back.clone() }
    }
}

impl<'a, K, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        if self.front.len() == 0 {
            self.front = self.middle.next().map_or_else(|| mem::take(&mut self.back), |chunk| chunk.iter());
        }
        self.front.next().map(|(key, value)| (key, value))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let at_the_ends = self.front.len() + self.back.len();
        (at_the_ends, Some(at_the_ends + self.middle.len() * CHUNK_ENTRIES_MAX))
    }
}

impl<K, V> DoubleEndedIterator for Iter<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        if self.back.len() == 0 {
            self.back = self.middle.next_back().map_or_else(|| mem::take(&mut self.front), |chunk| chunk.iter());
        }
        self.back.next_back().map(|(key, value)| (key, value))
    }
}

/// The keys of an iterator over a map.
#[derive(Clone)]
pub(crate) struct Keys<I>(pub(super) I);

impl<K, V, I: Iterator<Item = (K, V)>> Iterator for Keys<I> {
    type Item = K;

    fn next(&mut self) -> Option<K> {
        self.0.next().map(|(key, _)| key)
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.0.size_hint()
    }
}

impl<K, V, I: DoubleEndedIterator<Item = (K, V)>> DoubleEndedIterator for Keys<I> {
    fn next_back(&mut self) -> Option<K> {
        self.0.next_back().map(|(key, _)| key)
    }
}

pub(crate) type IterMut<'a, K, V> =
    Map<Flatten<slice::IterMut<'a, Chunk<K, V>>>, fn(&'a mut (K, V)) -> (&'a K, &'a mut V)>;
pub(crate) type IntoIter<K, V> = Flatten<vec::IntoIter<Chunk<K, V>>>;

impl<K, V> IntoIterator for OrderedMap<K, V> {
    type Item = (K, V);
    type IntoIter = IntoIter<K, V>;

    fn into_iter(self) -> IntoIter<K, V> {
        self.chunks.into_iter().flatten()
    }
}

impl<'a, K, V> IntoIterator for &'a OrderedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Iter<'a, K, V> {
        self.iter()
    }
}

impl<'a, K, V> IntoIterator for &'a mut OrderedMap<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = IterMut<'a, K, V>;

    fn into_iter(self) -> IterMut<'a, K, V> {
        self.iter_mut()
    }
}

impl<K: Ord, V> Extend<(K, V)> for OrderedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for OrderedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = OrderedMap::new();
        map.extend(entries);
        map
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for OrderedMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        OrderedMap::from_iter(entries)
    }
}

impl<K: Ord + Borrow<Q>, V, Q: Ord + ?Sized> Index<&Q> for OrderedMap<K, V> {
    type Output = V;

    #[track_caller]
    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the map has this key")
    }
}

impl<K, V> Default for OrderedMap<K, V> {
    fn default() -> Self {
        OrderedMap::new()
    }
}

/// Equal maps can be divided into different chunks.
impl<K: PartialEq, V: PartialEq> PartialEq for OrderedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other)
    }
}

impl<K: Eq, V: Eq> Eq for OrderedMap<K, V> {}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for OrderedMap<K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_map().entries(self).finish()
    }
}
