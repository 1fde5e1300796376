//! Finds out which of two copies of the same run should take over (P18).
//!
//! The new primary fetches what the other copies have after the ends of its logs. It can't if they have removed what
//! lies between, by a checkpoint of the commit log, a purge or retention. So the one that has removed more takes over.

use crate::format::layout;
use crate::io::Io;
use crate::recovery::metadata_files;

/// Whether a log starts later in `copy` than in `other`. Both have repeated the same effects, so one log shows it.
pub(super) async fn has_removed_more(copy: &Io, other: &Io) -> bool {
    for dir in metadata_files::topic_dirs(copy).await.unwrap_or_default() {
        let Some(id) = metadata_files::log_id(copy, &dir).await else { continue };
        let (start, _) = metadata_files::marks(copy, &dir, &id).await;
        if start == 0 {
            continue;
        }
        let starts_later = match metadata_files::slot(other, &dir, &id).await {
            Some(slot) => start > slot.start,
            // A log other than the commit log may be missing because it was deleted.
            None => dir == layout::topic(layout::COMMIT_LOG),
        };
        if starts_later {
            return true;
        }
    }
    false
}
