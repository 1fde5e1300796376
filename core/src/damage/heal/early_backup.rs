//! Relates a backup to its directory if it is from before that had a history, as all backups of a broker without
//! copies are.
//!
//! A log has a random id, so two logs with one id have had the same beginning. They have gone different ways only if
//! somebody has served a second instance, or an old one. Their records show that, because each has the broker's time.

use crate::damage::records::RecordCursor;
use crate::format::frame::LogId;
use crate::format::{layout, topic_file};
use crate::io::Io;
use crate::io::reading::read_whole;
use crate::ordered::OrderedMap;
use crate::recovery::metadata_files;

/// For each log that both the primary and the backup have, the offset below which the backup's records may be fetched.
/// Empty if the backup's format is unreadable, or says that it should have a history.
pub(super) async fn shared_ends(primary: &Io, backup: &Io) -> OrderedMap<LogId, u64> {
    let mut ends = OrderedMap::new();
    let format = read_whole(backup, layout::FORMAT).await.unwrap_or_default().unwrap_or_default();
    if topic_file::check_data_format(&format).is_err() || topic_file::has_history(&format) {
        return ends;
    }
    for topic in metadata_files::topic_dirs(backup).await.unwrap_or_default() {
        let queues = metadata_files::queue_dirs(backup, &topic).await.unwrap_or_default();
        for dir in queues.iter().chain([&topic]) {
            if let Some(id) = metadata_files::log_id(backup, dir).await
                && metadata_files::log_id(primary, dir).await == Some(id)
            {
                ends.insert(id, shared_end(primary, backup, dir, id).await);
            }
        }
    }
    ends
}

async fn shared_end(primary: &Io, backup: &Io, dir: &str, id: LogId) -> u64 {
    let (mut own_records, mut records) =
        (RecordCursor::open(primary, dir, id).await, RecordCursor::open(backup, dir, id).await);
    let (mut offset, mut equal_end) = (0, 0);
    while let Some(record) = records.seek(offset).await
        && let Some(own) = own_records.seek(offset).await
    {
        let (first, end) = (own.offsets.start.max(record.offsets.start), own.offsets.end.min(record.offsets.end));
        // Compaction changes the bytes of a record, but not its time.
        if first < end && !own.is_run() && !record.is_run() {
            if own.frame().stamped_ms() != record.frame().stamped_ms() {
                return equal_end;
            }
            equal_end = end;
        }
        offset = first.max(end);
        debug_assert!(equal_end <= offset, "only offsets that were compared count as equal");
    }
    // A directory that was copied by hand can end in messages that a power loss has taken back.
    let (_, durable) = metadata_files::marks(backup, dir, &id).await;
    equal_end.max(durable)
}
