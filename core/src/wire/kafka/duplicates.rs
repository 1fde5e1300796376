//! Finds what a request names more than once. Such entries can contradict each other, so none of them is carried out.

use super::failure::{Failure, INVALID_REQUEST, KafkaResult};
use crate::ordered::sort_by_key;
use alloc::vec::Vec;
use alloc::{format, vec};

/// Whether other entries of a list have the same key as this one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occurrence {
    Only,
    First,
    Later,
}

impl Occurrence {
    /// `what`: the kind of the entry, such as `topic`.
    pub(super) fn check(self, what: &str) -> KafkaResult {
        if self == Occurrence::Only {
            return Ok(());
        }
        Err(Failure::new(INVALID_REQUEST, format!("the request names a {what} twice; name it once")))
    }
}

/// The occurrence of each entry.
pub(super) fn find<'a, T, K: Ord>(entries: &'a [T], key: impl Fn(&'a T) -> K) -> Vec<Occurrence> {
    let mut sorted: Vec<usize> = (0..entries.len()).collect();
    sort_by_key(&mut sorted, |index| key(&entries[*index]));
    let mut occurrences = vec![Occurrence::Later; entries.len()];
    for same in sorted.chunk_by(|a, b| key(&entries[*a]) == key(&entries[*b])) {
        occurrences[same[0]] = if same.len() == 1 { Occurrence::Only } else { Occurrence::First };
    }
    occurrences
}

/// For a response with one entry for each key: leaves only the first entry of each, and returns their occurrences.
pub(super) fn remove_later<T>(entries: &mut Vec<T>, mut occurrences: Vec<Occurrence>) -> Vec<Occurrence> {
    let mut in_order = occurrences.iter();
    entries.retain(|_| in_order.next() != Some(&Occurrence::Later));
    occurrences.retain(|occurrence| *occurrence != Occurrence::Later);
    occurrences
}
