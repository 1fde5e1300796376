//! The bytes on disk: frames and messages, the small files, and the names of all files. docs/file-format.md describes
//! them.
//!
//! This code only encodes and decodes. `log` writes the files, and [`recovery`](crate::recovery) reads
//! them at the start.

pub(crate) mod alive;
pub mod backlog;
mod batch_head;
pub(crate) mod cancellations;
pub mod commit_record;
pub mod compression;
pub(crate) mod consumer_group;
pub mod copies_file;
pub(crate) mod deleted_streams;
pub(crate) mod features;
pub mod fingerprint;
pub mod flow;
pub mod frame;
pub(crate) mod gaps;
pub(crate) mod group_commit;
pub(crate) mod group_edits;
pub(crate) mod group_members;
pub(crate) mod group_parts;
pub(crate) mod group_record;
pub(crate) mod history;
pub mod job;
pub mod job_result;
pub mod journal;
pub(crate) mod kafka_fields;
pub(crate) mod kafka_record;
pub mod kept_lease;
pub mod key_notes;
pub mod kind;
pub mod layout;
pub(crate) mod log_file;
pub mod message;
pub mod names;
mod nulls;
pub mod offset_file;
mod offset_run;
pub mod offset_set;
pub(crate) mod offset_tally;
pub(crate) mod old_primary;
pub(crate) mod packed;
pub mod percent;
pub(crate) mod piece;
pub mod producers;
pub mod queue_state;
pub mod record_batch;
pub mod scan;
pub(crate) mod schedule;
pub mod search;
pub mod set_aside;
pub mod sidecar;
pub(crate) mod staged_list;
pub(crate) mod stamp;
pub(crate) mod taken;
pub mod topic_file;
pub mod transaction;
pub mod transaction_index;
pub(crate) mod transactional_id;
pub(crate) mod varint;
pub mod watermark;
mod words;

pub use history::history_for_backup;

/// What a restore makes of a backup's file [`layout::HISTORY`], so that a start knows of the restore. `None`: the file
/// is damaged.
pub fn restored_history(file: &[u8]) -> Option<alloc::string::String> {
    let mut restored = history::History::parse(file)?;
    restored.epoch_mut().broken_run = history::RESTORED;
    Some(restored.render())
}

/// What a restore makes of a backup's file [`layout::FORMAT`]. Offsets above the backup will be used again, so the
/// first start has to record an epoch. `None`: the file is damaged, or a newer version has written it.
pub fn restored_format(file: &[u8]) -> Option<alloc::string::String> {
    topic_file::check_data_format(file).ok()?;
    let features = features::FrameFeatures::listed_in(file);
    Some(topic_file::add_features(topic_file::render_format_with_history(), features))
}
