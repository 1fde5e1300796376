//! Compares the map and the sort with those of the standard library. The set only forwards to the map.

use super::OrderedMap;
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::vec::Vec;
use core::ops::Bound;
use proptest::prelude::*;

fn bound(kind: u8, key: u8) -> Bound<u8> {
    [Bound::Included(key), Bound::Excluded(key), Bound::Unbounded][usize::from(kind % 3)]
}

/// Takes from the front or from the back, as the bits of `turns` say.
fn from_both_ends<T>(mut entries: impl DoubleEndedIterator<Item = T>, turns: u8) -> Vec<T> {
    (0..).map_while(|turn| if turns >> (turn % 8) & 1 == 0 { entries.next() } else { entries.next_back() }).collect()
}

proptest! {
    #[test]
    fn the_sort_is_stable(mut items in prop::collection::vec((0..9u8, any::<u8>()), 0..50)) {
        let mut expected = items.clone();
        expected.sort_by_key(|(key, _)| *key);
        super::sort_by_key(&mut items, |(key, _)| *key);
        prop_assert_eq!(items, expected);
    }

    #[test]
    fn the_map_behaves_as_a_tree(steps in prop::collection::vec((0..40u8, 0..100u8, any::<u8>()), 0..300)) {
        let (mut map, mut tree) = (OrderedMap::new(), BTreeMap::new());
        for (action, key, value) in steps {
            let end = key + 1 + value % 40;
            match action {
                0 => prop_assert!(map.split_off(&key).into_iter().eq(tree.split_off(&key))),
                1 => (map, tree) = (map.split_off(&key), tree.split_off(&key)),
                2 => {
                    map.retain(|_, other| *other > value / 2);
                    tree.retain(|_, other| *other > value / 2);
                }
                3 => {
                    let extracted = map.extract_if(|other, _| *other > key).take(9);
                    prop_assert!(extracted.eq(tree.extract_if(.., |other, _| *other > key).take(9)));
                }
                4 => prop_assert!(map.remove_range(key..end).into_iter().eq(tree.extract_if(key..end, |_, _| true))),
                5 => prop_assert_eq!(map.pop_last(), tree.pop_last()),
                6..8 => prop_assert_eq!(map.pop_first(), tree.pop_first()),
                8..14 => prop_assert_eq!(map.remove(&key), tree.remove(&key)),
                14..18 => prop_assert_eq!(map.entry(key).or_insert(value), tree.entry(key).or_insert(value)),
                18 => {
                    map.extend((key..end).map(|key| (key, value)));
                    tree.extend((key..end).map(|key| (key, value)));
                }
                _ => prop_assert_eq!(map.insert(key, value), tree.insert(key, value)),
            }
            prop_assert_eq!((map.len(), map.get(&end)), (tree.len(), tree.get(&end)));
            prop_assert_eq!(map.first_key_value(), tree.first_key_value());
            prop_assert_eq!(map.last_key_value(), tree.last_key_value());
            let range = (bound(value, key), bound(value / 3, end));
            prop_assert_eq!(from_both_ends(map.range(range), value), from_both_ends(tree.range(range), value));
            prop_assert!(map.range(end..key).next().is_none());
        }
        prop_assert_eq!(format!("{map:?}"), format!("{tree:?}"));
        prop_assert!(map.iter_mut().eq(tree.iter_mut()));
        prop_assert!(map == OrderedMap::from_iter(tree));
    }
}

#[test]
fn a_map_that_was_thinned_out_gives_its_memory_back() {
    let mut map = OrderedMap::new();
    map.extend((0..64_000u64).map(|key| (key, key)));
    map.retain(|key, _| key % 640 == 0);
    assert_eq!(map.len(), 100);
    assert!(map.capacities().sum::<usize>() <= 100 * 12);
}
