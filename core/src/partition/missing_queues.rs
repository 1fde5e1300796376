//! Holds retention in a partition that lacks a work queue of its whole topic (P12).
//!
//! A crash has interrupted the queue's creation, or its folder is lost. The next RESERVE by the name of the topic
//! creates it there, and its jobs must still be there then.

use super::{Partition, Partitions};
use crate::context::Context;
use crate::io::PartitionId;
use crate::ordered::OrderedSet;
use alloc::string::String;
use alloc::vec::Vec;

impl Partitions {
    /// Call this when the start has added all queues.
    pub(crate) fn find_missing_queues(&mut self, cx: &mut Context) {
        for topic in Vec::from_iter(self.topics.iter().map(|topic| String::from(topic.name()))) {
            self.update_missing_queues(cx, &topic);
        }
    }

    /// A queue that is deleted in this partition no longer belongs to the whole topic.
    pub(crate) fn queue_deleted(&mut self, cx: &mut Context, id: PartitionId) {
        let Some(topic) = self.get(id).map(|partition| String::from(partition.topic_name())) else { return };
        if self.of_topic(&topic).any(|partition| !partition.missing_queues.is_empty()) {
            self.update_missing_queues(cx, &topic);
        }
    }

    fn update_missing_queues(&mut self, cx: &mut Context, topic: &str) {
        let mut of_topic = OrderedSet::new();
        for queue in self.of_topic(topic).flat_map(|partition| partition.queues.by_name()) {
            if queue.toml().topic_begins.is_some() {
                of_topic.insert(String::from(queue.name()));
            }
        }
        for id in Vec::from_iter(self.of_topic(topic).map(Partition::id)) {
            let partition = self.get_mut(id).expect("it is in the topic");
            let missing = Vec::from_iter(of_topic.iter().filter(|name| !partition.has_group(name)).cloned());
            if missing != partition.missing_queues {
                partition.missing_queues = missing;
                cx.recount_soon(id);
                partition.log().check_retention(cx);
            }
        }
    }
}
