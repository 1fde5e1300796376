//! Tells whether a backup is of the same broker as a data directory.
//!
//! Each log has a random id, which copies, takeovers, backups and restores keep. The topic `default` can't be deleted,
//! so two directories of one broker always have an id in common, whichever version wrote them. Only a repair can give
//! a log a new id. It keeps the messages with their times, so then those are compared.

use plimsoll_core::format::frame::{HEADER_BYTES, LogId, frame_size};
use plimsoll_core::format::layout;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::watermark::Watermark;
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;

/// Enough of a frame for its time and the beginning of its message.
const COMPARED_BYTES: u64 = 256;

/// Whether `backup` is known to be of another broker. Files that can't be read show nothing.
pub(super) fn is_of_other_broker(backup: &Path, data: &Path) -> bool {
    let mut has_other_id = false;
    for dir in names_in(&backup.join(layout::TOPICS)).iter().map(|folder| layout::topic(folder)) {
        let Some(id) = log_id(backup, &dir) else { continue };
        if log_id(data, &dir) == Some(id) || has_same_message(backup, data, &dir) {
            return false;
        }
        has_other_id = true;
    }
    has_other_id
}

fn log_id(root: &Path, dir: &str) -> Option<LogId> {
    let read = |path| fs::read(root.join(path)).unwrap_or_default();
    match TopicToml::parse(&read(layout::log_toml(dir))) {
        Ok(toml) => Some(toml.log_id),
        Err(_) => Watermark::read(&read(layout::watermark(dir))).current().map(|slot| slot.log_id),
    }
}

/// Whether a segment of this log begins with the same frame in both directories.
fn has_same_message(backup: &Path, data: &Path, dir: &str) -> bool {
    let (in_backup, in_data) = (backup.join(layout::log(dir)), data.join(layout::log(dir)));
    let mut segments = names_in(&in_data).into_iter().filter(|name| name.ends_with(layout::LOG_SUFFIX));
    segments.any(|name| {
        first_payload(&in_backup.join(&name))
            .is_some_and(|payload| first_payload(&in_data.join(&name)) == Some(payload))
    })
}

/// The beginning of a segment's first frame, without the header, whose checksum depends on the log id.
fn first_payload(segment: &Path) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(segment).ok()?.take(COMPARED_BYTES).read_to_end(&mut bytes).ok()?;
    bytes.truncate(frame_size(bytes.first_chunk()?)?);
    Some(bytes.get(HEADER_BYTES..)?.to_vec())
}

fn names_in(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
}
