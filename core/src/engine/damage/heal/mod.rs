//! Copies heal (P20): what is damaged in the primary is fetched from a copy that has it whole.
//!
//! - `source.rs` decides what a copy may be trusted with: records of shared history, and small files if it is current.
//! - `records.rs` reads the whole records of a log, and `merge.rs` builds a segment from those of several directories.
//! - `deleted.rs` finds the values of a copy that compaction may have deleted since.
//! - `outcomes.rs` finds out how the transactions of fetched records have ended.
//! - `deletions.rs` lets a takeover delete the topics and queues that only a copy has deleted.
//! - `commit_records.rs` reads the frames that a copy has only in its commit log.
//! - `log.rs` heals one log that is not being served, `directory.rs` all of them: for a start, and for `tool.rs`.
//! - `stage.rs` lets a start change the commit log and the topics in one step.
//! - `aside.rs` keeps the files that are replaced.
//!
//! `damage/heal/running.rs` heals while the broker serves. `damage/heal/old_files.rs` keeps damage from spreading to a copy.

pub(crate) mod commit_records;
pub(crate) mod deleted;
mod deletions;
pub(crate) mod directory;
mod early_backup;
mod log;
pub(crate) mod merge;
pub(crate) mod old_files;
pub(crate) mod outcomes;
pub(crate) mod running;
pub(crate) mod source;
pub(crate) mod stage;
pub(crate) mod tool;
