//! Lets a directory that takes over catch up with the deletions that only a copy has got (P18).
//!
//! That copy's commit log and dead letters can build on the deleted logs. While the new primary still has an older
//! state of those, it can fetch neither, and so nothing that transactions tie to them.
//!
//! The steps are those of any deletion. What is on disk if the power fails:
//!
//! 1. The history has the removals, and the logs are still there. The next start comes here again. If the copy is gone
//!    by then, it serves the logs and drops the records.
//! 2. The logs lose their names, partition 0 first. Its leftover tells a start to remove the other partitions.

use super::source::HealSource;
use crate::effect::{FieldValue, Report};
use crate::format::frame::LogId;
use crate::format::history::{History, Removal};
use crate::io::reading::list_or_nothing;
use crate::io::{Io, StorageError};
use crate::log::create;
use crate::ordered::OrderedSet;
use crate::recovery::metadata_files;
use crate::recovery::tomls::read_toml;
use alloc::string::String;
use alloc::vec::Vec;

/// A log that a copy has deleted, and that another directory still has. Partition 0 sorts first, as step 2 requires.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DeletedLog {
    partition: u32,
    dir: String,
    pub(super) id: LogId,
}

/// Finds the logs that a copy of the primary's epoch has deleted. Searches the other copies as well as the primary, or
/// a deleted log would be fetched from a copy that lags.
pub(super) async fn find(primary: &Io, own: &History, sources: &[HealSource]) -> OrderedSet<DeletedLog> {
    let mut deleted = OrderedSet::new();
    for source in sources.iter().filter(|source| source.ancestor(own) == Some(own.epoch())) {
        let Some(history) = &source.history else { continue };
        if history.logs_removed_since(own.epoch().number).next().is_none() {
            continue;
        }
        let others = sources.iter().filter(|other| other.name != source.name).map(|other| &other.io);
        for holder in [primary].into_iter().chain(others) {
            for topic in metadata_files::topic_dirs(holder).await.unwrap_or_default() {
                deleted.extend(find_in_partition(holder, topic, &source.io, history).await);
            }
        }
    }
    deleted
}

/// The logs in partition `dir` of `holder` that `copy` has deleted. `history` is the copy's history.
async fn find_in_partition(holder: &Io, dir: String, copy: &Io, history: &History) -> Vec<DeletedLog> {
    let is_recorded = |id: LogId| history.is_removed(&Removal::of_log(id));
    let mut deleted = Vec::new();
    let Some(toml) = read_toml(holder, &dir).await else { return deleted };
    if is_recorded(toml.log_id) && !is_recorded(toml.topic_id()) {
        // No client has requested this removal: the copy has rolled back the adding of partitions, which `holder` may
        // have finished.
        return deleted;
    }
    for dir in metadata_files::queue_dirs(holder, &dir).await.unwrap_or_default().into_iter().chain([dir]) {
        let Some(id) = metadata_files::log_id(holder, &dir).await else { continue };
        // The recorded removal is not enough: a crash right after it undoes the deletion.
        if is_recorded(id) && lacks_log(copy, &dir, id).await {
            deleted.push(DeletedLog { partition: toml.index(), dir, id });
        }
    }
    deleted
}

/// Whether the log `id` is certainly gone from the copy. Files that can't be read don't show that.
async fn lacks_log(copy: &Io, dir: &str, id: LogId) -> bool {
    match metadata_files::log_id(copy, dir).await {
        Some(other) => other != id,
        None => list_or_nothing(copy, dir).await.is_ok_and(|entries| entries.is_empty()),
    }
}

/// Step 2: renames the deleted logs of the primary to temporary names. Recovery removes these leftovers.
pub(super) async fn unname(primary: &Io, deleted: OrderedSet<DeletedLog>) -> Result<(), StorageError> {
    for DeletedLog { dir, id, .. } in deleted {
        if metadata_files::log_id(primary, &dir).await == Some(id) {
            create::unname(primary, &dir).await?;
            primary.report(Report { name: "DELETION_FETCHED", fields: Vec::from([("log", FieldValue::Text(dir))]) });
        }
    }
    Ok(())
}
