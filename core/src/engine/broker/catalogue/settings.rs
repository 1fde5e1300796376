//! The settings of a topic with several partitions.
//!
//! The partitions follow partition 0 at once, and store their copies afterwards. A repair relies on those copies. So
//! they are written again when a full disk has room, and by the next start if a crash comes between.

use super::{Catalogue, logs_at_once};
use crate::engine::context::Context;
use crate::engine::error::RequestError;
use crate::engine::io::PartitionId;
use crate::engine::partition::{Partition, Partitions};
use alloc::string::String;

impl Catalogue {
    /// The partition in this folder has stored other settings. If they are those of a topic, its partitions follow.
    pub(in crate::engine::broker) fn settings_changed(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        folder: &str,
    ) {
        if let Some(description) = partitions.named(folder).map(Partition::description).filter(|it| it.count() > 1) {
            partitions.set_topic(cx, description);
            self.to_copy.extend(partitions.of_topic(folder).skip(1).map(Partition::id));
        }
    }

    /// Lets the next partition store its copy of the settings. Returns false if none can begin.
    pub(super) fn copy_next(&mut self, cx: &mut Context, partitions: &mut Partitions) -> bool {
        if self.copying >= logs_at_once(cx) {
            return false;
        }
        let Some(id) = self.to_copy.pop_first() else { return false };
        if let Some(partition) = partitions.get_mut(id).filter(|it| !it.log().is_retired()) {
            self.copying += 1;
            partition.store_copy_of_settings(cx);
        }
        true
    }

    /// [`Partition::store_copy_of_settings`] has ended.
    pub(in crate::engine::broker) fn settings_copied(&mut self, id: PartitionId, is_stored: bool) {
        self.copying -= 1;
        if !is_stored {
            // The others would find no room either.
            self.to_copy_with_room.append(&mut self.to_copy);
            self.to_copy_with_room.insert(id);
        }
    }

    /// The copies of settings that have found no room are tried again.
    pub(in crate::engine::broker) fn space_freed(&mut self) {
        self.to_copy.append(&mut self.to_copy_with_room);
    }

    /// [`Partition::store_settings`] has ended.
    pub(in crate::engine::broker) fn settings_stored(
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
