//! Copies heal (P20): what is damaged in the primary is fetched from a copy that has it intact.
//!
//! - `source.rs` decides what a copy is trusted with: records of shared history, and metadata files if it is current.
//! - `early_backup.rs` finds out how far a backup without a history agrees with the primary.
//! - `merge.rs` builds a segment from the intact records of several directories.
//! - `deleted.rs` finds the values of a copy that compaction may have deleted since.
//! - `outcomes.rs` finds out how the transactions of fetched records have ended.
//! - `deletions.rs` lets a takeover delete the topics and queues that only a copy has deleted.
//! - `commit_records.rs` reads the frames that a copy has only in its commit log.
//! - `log.rs` heals one log that is not being served, and `directory.rs` all of them, for a start or a repair.
//! - `stage.rs` lets a start change the commit log and the topics in one step.
//! - `tool.rs` is the first half of `plimsoll repair`.
//! - `running.rs` heals one file while the broker serves.
//! - `old_files.rs` keeps damage from spreading to a copy that is rebuilt.
//!
//! `damage/records.rs` reads the intact records of a log, and `damage/aside.rs` keeps the files that are replaced.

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
