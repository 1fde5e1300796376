//! Packing removes messages from the middle of a log. It may remove only what all work queues of the topic are done with (P12, P15).
//!
//! This is checked when the new file takes the name of the old one. From then on a reader may be told that there is a gap, or may still get
//! the messages, because a power loss may bring the old file back.

use super::Checker;
use super::queues::name_of;
use crate::disk::SimDisk;
use crate::promise::{Check, broken};
use crate::stored::{Journal, Layer, StoredLog};
use plimsoll_core::engine::settings::{Policy, Setting, Settings};

impl Checker {
    /// The new file of a packed segment has taken the name of the old one.
    pub(crate) fn segment_packed(&mut self, topic: &str, base: u64, disk: &SimDisk) -> Check {
        self.another_file_stands(topic);
        if self.damaged {
            return Ok(());
        }
        let removed = StoredLog::new(Layer::Cache, topic).removed(disk, base);
        let log = self.model.log(topic);
        // Messages below `start_max` may be removed anyway.
        let is_new = |offset: &&u64| **offset >= log.start_max && !log.packed.contains(*offset);
        let new: Vec<u64> = removed.iter().filter(is_new).copied().collect();
        let policy = Policy::new(&Settings::NONE, &self.limits.topic_defaults);
        if let Some(first) = new.first()
            && policy.bound(Setting::PackBelow).is_none()
        {
            return broken("P12", format!("packing removed offset {first} of {topic}, but packing is off"));
        }
        let limits = self.queue_limits(topic);
        for queue in self.queues_of(topic) {
            let name = name_of(topic, &queue);
            let state = self.queue(topic, &queue);
            if let Some(offset) = new.iter().find(|offset| !state.may_be_done(**offset, &limits)) {
                return broken("P12", format!("packing removed offset {offset}, but {name} is not done with it"));
            }
            let confirmed: Vec<u64> = new.iter().copied().filter(|offset| state.is_confirmed(*offset)).collect();
            let journal = Journal::read(Layer::Platter, topic, &queue, disk).unwrap_or_default();
            if let Some(offset) = confirmed.iter().find(|offset| !journal.is_done(**offset)) {
                let what = format!("packing removed offset {offset}, but its confirmation in {name} is not durable");
                return broken("P15", what);
            }
        }
        self.model.log(topic).packed.extend(&removed);
        self.packed_for_queues(topic, &removed);
        Ok(())
    }

    /// Another file may have the name of a segment that was read before.
    pub(crate) fn another_file_stands(&mut self, topic: &str) {
        self.stored.retain(|(of, _), _| of != topic);
    }
}
