//! Bounds the memory for aborted transactions (P13). A log has an entry for each abort until the records are removed,
//! and retention may never do that. So when the entries are too many, `compaction.rs`
//! [settles](crate::log::pack) the oldest segments of the log with the most, whether its topic is compacted or
//! not.

use crate::budget::memory::MemoryCategory;
use crate::context::Context;
use crate::ordered::sort_by_key;
use crate::partition::{Partition, Partitions};
use alloc::vec::Vec;
use core::cmp::Reverse;

/// The entries of all logs may take one in so many bytes of [`MemoryCategory::State`].
const SHARE: u64 = 8;
/// Fewer bytes than this in one log are not worth a rewrite.
const LOG_BYTES_MIN: u64 = 2 << 10;
/// A log writes all its entries with each `producers` file, so they are limited even if memory is not.
const LOG_BYTES_MAX: u64 = 8 << 20;

/// The partitions that should forget aborts, the one with the most first.
pub(super) fn to_settle<'a>(cx: &Context, partitions: &'a Partitions) -> Vec<&'a Partition> {
    let memory_of = |partition: &Partition| partition.log().memory_of_aborts();
    let is_over_share = partitions.iter().map(memory_of).sum::<u64>() > cx.memory.limit(MemoryCategory::State) / SHARE;
    let bytes_min = if is_over_share { LOG_BYTES_MIN } else { LOG_BYTES_MAX };
    let mut chosen =
        Vec::from_iter(partitions.iter().filter(|it| memory_of(it) >= bytes_min && !it.log().is_deleted()));
    sort_by_key(&mut chosen, |partition| Reverse(memory_of(partition)));
    chosen
}
