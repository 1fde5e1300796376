//! The jobs of a queue: in memory, and in its journal.

pub(super) mod journal;
pub(super) mod lease_table;
