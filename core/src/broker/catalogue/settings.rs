//! The settings of a topic with several partitions.
//!
//! Once partition 0 has stored new settings, the other partitions apply them in memory at once, and each writes its own
//! copy of them afterwards. A repair relies on those copies. So a write that fails on a full disk is retried when space
//! is freed, and one that a crash prevents is done at the next start.

use super::{Catalogue, logs_at_once};
use crate::context::Context;
use crate::error::RequestError;
use crate::io::PartitionId;
use crate::partition::{Partition, Partitions};
use alloc::string::String;

impl Catalogue {
    /// The partition in `folder` has stored new settings. If its topic has several partitions, applies the settings to
    /// all of them, and queues the writes of their copies.
    pub(in crate::broker) fn settings_changed(&mut self, cx: &mut Context, partitions: &mut Partitions, folder: &str) {
        if let Some(description) = partitions.named(folder).map(Partition::description).filter(|it| it.count() > 1) {
            partitions.set_topic(cx, description);
            self.to_copy.extend(partitions.of_topic(folder).skip(1).map(Partition::id));
        }
    }

    /// Starts the write of the next queued partition's copy of the settings, or skips the partition if it was deleted.
    /// Returns false if the queue is empty, or the limit of concurrent writes is reached.
    pub(super) fn copy_next(&mut self, cx: &mut Context, partitions: &mut Partitions) -> bool {
        if self.copying >= logs_at_once(cx) {
            return false;
        }
        let Some(id) = self.to_copy.pop_first() else { return false };
        if let Some(partition) = partitions.get_mut(id).filter(|it| !it.log().is_deleted()) {
            self.copying += 1;
            partition.store_copy_of_settings(cx);
        }
        true
    }

    /// Handles the completion of [`Partition::store_copy_of_settings`]. `is_stored` is false if the disk was full.
    pub(in crate::broker) fn settings_copied(&mut self, id: PartitionId, is_stored: bool) {
        self.copying -= 1;
        if !is_stored {
            // The queued writes would fail too, so defer them all until space is freed.
            self.settings_awaiting_space.extend(core::mem::take(&mut self.to_copy));
            self.settings_awaiting_space.insert(id);
        }
    }

    /// Requeues the writes of settings that were deferred because the disk was full.
    pub(in crate::broker) fn space_freed(&mut self) {
        self.to_copy.extend(core::mem::take(&mut self.settings_awaiting_space));
    }

    /// Handles the completion of [`Partition::store_settings`], which is a step either of adding partitions to a topic
    /// or of changing its dead-letter logs.
    pub(in crate::broker) fn settings_stored(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        id: PartitionId,
        result: Result<(), RequestError>,
    ) {
        let folder = String::from(partitions.get(id).expect("it has just stored them").name());
        if self.growths.contains_key(&folder) {
            self.growth_committed(cx, partitions, &folder, result);
        } else {
            self.dead_letter_step_ended(cx, &folder, result);
        }
    }
}
