//! How the journal of a queue names many jobs.

/// Consecutive offsets: the first one, and how many there are.
pub type OffsetRun = (u64, u32);
