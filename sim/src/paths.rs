//! What a path in the data directory names. [`plimsoll_core::format::layout`] spells the paths; the simulator
//! recognises them.

use plimsoll_core::format::layout::{self, LOG_SUFFIX, TMP};

/// Whether this belongs to the snapshot of a backup.
pub(crate) fn is_in_snapshot(path: &str) -> bool {
    path.strip_prefix(layout::SNAPSHOT).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// The directory of the log and the base offset, if this is a segment.
pub(crate) fn segment(path: &str) -> Option<(&str, u64)> {
    let (dir, name) = path.split_once("/log/")?;
    Some((dir, layout::parse_segment(name)?))
}

/// Whether this file is written to replace a segment: `topics/orders/log/00000000000000000000.log.tmp`.
pub(crate) fn is_new_segment_file(path: &str) -> bool {
    path.strip_suffix(TMP).is_some_and(|path| path.ends_with(LOG_SUFFIX))
}

/// The directory of the log, if this is its watermark file.
pub(crate) fn of_watermark(path: &str) -> Option<&str> {
    path.strip_suffix("/watermark")
}

/// The name of the topic, if this is the directory of one.
pub(crate) fn topic(dir: &str) -> Option<&str> {
    dir.strip_prefix("topics/").filter(|name| layout::is_topic_name(name))
}

/// The names of the topic and of the work queue, if this is the directory of a work queue.
pub(crate) fn queue(dir: &str) -> Option<(&str, &str)> {
    dir.strip_prefix("topics/")?.split_once("/queues/").filter(|(_, queue)| layout::is_group_name(queue))
}
