//! The core's ordered map and set, which stand in for `BTreeMap` and `BTreeSet`.
//!
//! The core has hundreds of types of entries, and the compiler optimizes the code of a map once for each. For B-trees
//! that was a quarter of the core's machine code. These collections are sorted lists of short sorted lists (*chunks*),
//! which need a tenth of the code.
//!
//! A lookup is two binary searches. A change moves the entries of one chunk. If it splits or empties that chunk, it
//! also moves the list of chunks. So a table that can get millions of entries and changes with each message is better
//! a B-tree.

mod map;
mod set;
mod sort;
#[cfg(test)]
mod tests;

pub(crate) use map::OrderedMap;
pub(crate) use set::OrderedSet;
pub(crate) use sort::sort_by_key;
