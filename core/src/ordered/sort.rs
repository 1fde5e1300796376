//! A stable sort whose code all types of items share. The standard library's takes about 20 KB for each call.

use alloc::vec::Vec;
use core::cmp::Ordering;

/// Sorts items by a key, and keeps the order of equal ones. It is for code that does not run for each message.
pub(crate) fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    if items.len() < 2 {
        return;
    }
    let mut sources = sorted_indexes(items.len(), &|one, other| key(&items[one]).cmp(&key(&items[other])));
    // Follows each cycle of the permutation, and marks the positions that have their item.
    for first in 0..items.len() {
        let mut at = first;
        while sources[at] != first {
            let source = core::mem::replace(&mut sources[at], at);
            items.swap(at, source);
            at = source;
        }
        sources[at] = at;
    }
}

#[inline(never)]
fn sorted_indexes(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut indexes = Vec::from_iter(0..count);
    indexes.sort_unstable_by(|one, other| compare(*one, *other).then(one.cmp(other)));
    indexes
}
