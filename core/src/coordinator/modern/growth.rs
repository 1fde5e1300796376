//! Estimates how much memory a heartbeat adds to its group, before it runs (P13).

use super::member::{ENTRY_BYTES, MEMBER_BYTES};
use super::{GROUP_BYTES, ModernGroup, TOPIC_BYTES};
use crate::api::MemberHeartbeat;
use crate::group_type::GroupType;

impl ModernGroup {
    /// For a member that joins, or that changes its subscription.
    pub(in crate::coordinator) fn bytes_to_subscribe(&self, heartbeat: &MemberHeartbeat) -> u64 {
        let names: usize = heartbeat.names.iter().flatten().map(|name| ENTRY_BYTES + name.len()).sum();
        let texts = heartbeat.client.len() + heartbeat.pattern.as_ref().map_or(0, |pattern| pattern.len());
        (GROUP_BYTES + MEMBER_BYTES + names + texts) as u64 + self.bytes_to_resolve(heartbeat)
    }

    /// For the topics and partitions that are new in its resolution.
    pub(super) fn bytes_to_resolve(&self, heartbeat: &MemberHeartbeat) -> u64 {
        let Some(resolution) = &heartbeat.resolution else { return 0 };
        let topics_before = self.members.get(&heartbeat.member).map_or(0, |member| member.state.topics.len());
        let mut bytes = resolution.topics.len().saturating_sub(topics_before) * ENTRY_BYTES;
        for (id, topic) in &resolution.topics {
            let partitions_before = self.topics.get(id).map(|known| known.partitions);
            if partitions_before.is_none() {
                bytes += TOPIC_BYTES + topic.name.len();
            }
            if self.group_type == GroupType::Consumer {
                // A partition is in a target, in an assignment, and among the owned ones.
                bytes += topic.partitions.saturating_sub(partitions_before.unwrap_or(0)) as usize * 3 * ENTRY_BYTES;
            }
        }
        bytes as u64
    }
}
