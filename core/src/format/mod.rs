//! The bytes on disk: frames and messages, the small files, and the names of all files. docs/file-format.md describes
//! them.
//!
//! This code only encodes and decodes. [`log`](crate::log) writes the files, and [`recovery`](crate::recovery) reads
//! them at the start.

pub mod backlog;
pub mod commit_record;
pub mod copies_file;
pub mod frame;
pub(crate) mod group_commit;
pub(crate) mod group_members;
pub(crate) mod history;
pub mod job;
pub mod journal;
pub mod kind;
pub mod layout;
pub(crate) mod log_file;
pub mod message;
pub mod names;
mod nulls;
pub mod offset_file;
pub(crate) mod packed;
pub mod percent;
pub mod producers;
pub mod queue_state;
pub mod scan;
pub mod sidecar;
pub(crate) mod staged_list;
pub mod topic_file;
pub mod watermark;

/// What a restore makes of a backup's file [`layout::HISTORY`], so that a start knows of the restore. `None`: the file
/// is damaged.
pub fn restored_history(file: &[u8]) -> Option<alloc::string::String> {
    let mut restored = history::History::parse(file)?;
    restored.epoch_mut().broken_run = history::RESTORED;
    Some(restored.render())
}
