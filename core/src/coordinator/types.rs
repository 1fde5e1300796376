//! Which type a group has, and the commands that only modern groups have.

use super::Coordinator;
use super::members::Members;
use super::modern::{HeartbeatSettings, ModernGroup};
use super::share_sessions::{allowance, queue_of};
use crate::api::{GroupConfig, MemberHeartbeat, RecordChange, Reply, TopicPartition};
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::error::KafkaError;
use crate::group_type::GroupType;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::partition::{NotPublished, Partitions};
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

impl Coordinator {
    /// The type that only the deletion of a group, or the end of its members, can change.
    pub(super) fn fixed_type(&self, name: &str) -> Option<GroupType> {
        if let Some(members) = self.members(name).filter(|members| members.has_members()) {
            return Some(members.group_type());
        }
        // An earlier release does not know share groups, and may have stored commits under the name of one.
        let has_commits = || self.store.index.active_ms(name).is_some();
        (self.records.get(name).is_share_group && !has_commits()).then_some(GroupType::Share)
    }

    pub(super) fn is_share_group(&self, name: &str) -> bool {
        self.fixed_type(name) == Some(GroupType::Share)
    }

    /// Whether it is a share group whose work queues are all deleted.
    pub(super) fn has_lost_its_queues(&self, cx: &Context, partitions: &Partitions, name: &str) -> bool {
        let (record, queue) = (self.records.current(cx, partitions, name), queue_of(name));
        let mut used = record.queues.values().flat_map(|used| partitions.of_topic(&used.topic));
        record.is_share_group && self.is_share_group(name) && !used.any(|partition| partition.has_queue(&queue))
    }

    fn check_type(&self, name: &Arc<str>, requested: GroupType) -> Result<(), KafkaError> {
        let has_commits = || self.store.index.active_ms(name).is_some() || self.store.is_committing(name);
        match self.fixed_type(name) {
            Some(GroupType::Classic) if requested == GroupType::Share => {
                Err(KafkaError::OtherType(GroupType::Consumer))
            }
            Some(other) if other != requested => Err(KafkaError::OtherType(other)),
            None if requested == GroupType::Share && has_commits() => Err(KafkaError::OtherType(GroupType::Consumer)),
            _ => Ok(()),
        }
    }

    pub(super) fn conditions(&self, name: &str, group_type: GroupType) -> HeartbeatSettings {
        let (session, interval) = match group_type {
            GroupType::Share => (GroupConfig::SHARE_SESSION, GroupConfig::SHARE_INTERVAL),
            _ => (GroupConfig::CONSUMER_SESSION, GroupConfig::CONSUMER_INTERVAL),
        };
        let record = self.records.get(name);
        HeartbeatSettings {
            session_ms: session.number(record),
            interval_ms: interval.number(record),
            version: self.version,
        }
    }

    pub(super) fn member_heartbeat(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        heartbeat: &MemberHeartbeat,
    ) -> HandlerResult {
        self.check_type(name, heartbeat.group_type)?;
        let may_grow = match self.members(name) {
            Some(Members::Modern(group)) => heartbeat.epoch >= 0 && !group.stays_as_large(heartbeat),
            _ => heartbeat.epoch == MemberHeartbeat::JOIN,
        };
        if may_grow {
            let (bytes, added_bytes) = match self.members(name) {
                Some(Members::Modern(group)) => (group.memory(), group.bytes_to_subscribe(heartbeat)),
                _ => (0, ModernGroup::new(heartbeat.group_type, 0).bytes_to_subscribe(heartbeat)),
            };
            let is_allowed = match heartbeat.group_type {
                GroupType::Share => self.share_members_bytes < allowance(cx),
                _ => added_bytes < self.consumer_allowance(cx),
            };
            if !is_allowed {
                cx.memory.admit(StateGrowth { object: format_args!("group {name}"), bytes, added_bytes })?;
            }
        }
        let conditions = self.conditions(name, heartbeat.group_type);
        // A client keeps its member id, and its delayed commits must not meet their epoch again.
        let mut last_epoch = self.emptied.get(name).map_or(0, |group| group.epoch);
        if heartbeat.group_type == GroupType::Consumer {
            last_epoch = last_epoch.max(self.first_group_epoch);
        }
        let result = self.change(cx, partitions, name, |members, cx| {
            if let Members::Modern(group) = members {
                return group.heartbeat(cx, op, heartbeat, conditions);
            }
            let mut group = ModernGroup::new(heartbeat.group_type, last_epoch);
            let result = group.heartbeat(cx, op, heartbeat, conditions);
            if group.len() > 0 {
                *members = Members::Modern(group);
            }
            result
        });
        Ok(HandlerOutcome::Done(Reply::Heartbeat(Box::new(result?))))
    }

    /// How large a new member of a consumer group may be although the memory is full. That may be full of segments
    /// which are kept until they are consumed (P22).
    pub(super) fn consumer_allowance(&self, cx: &Context) -> u64 {
        let consumers_bytes = self.memory.bytes() - self.share_members_bytes;
        if consumers_bytes < allowance(cx) { allowance(cx) } else { 0 }
    }

    /// Drops the queues of deleted topics from a group's record. No deletion may be under way, because a crash can undo
    /// that.
    pub(crate) fn prune_record(&mut self, cx: &Context, partitions: &Partitions, name: &Arc<str>) {
        self.records.set(name.clone(), self.records.current(cx, partitions, name));
    }

    pub(super) fn change_record(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        change: &RecordChange,
    ) -> Result<HandlerOutcome, NotPublished> {
        match change {
            RecordChange::Configs(_) => {}
            RecordChange::AddQueues(_) | RecordChange::AwaitTopics { .. } => self.check_type(name, GroupType::Share)?,
            RecordChange::RemoveQueue { .. } | RecordChange::DeleteShareGroup => self.check_idle_share_group(name)?,
        }
        // A restart must not bring back the members of an earlier type (P23).
        if let Some(wait) = self.revoke_outdated(cx, partitions, name)? {
            return Ok(wait);
        }
        let outcome = self.records.change(cx, partitions, &mut self.store, op, name, change)?;
        if matches!(change, RecordChange::RemoveQueue { .. } | RecordChange::DeleteShareGroup) {
            self.emptied.remove(name);
            self.queues_changed();
        }
        Ok(outcome)
    }

    fn check_idle_share_group(&self, name: &Arc<str>) -> Result<(), KafkaError> {
        self.check_type(name, GroupType::Share)?;
        if self.members(name).is_some_and(Members::has_members) { Err(KafkaError::HasMembers) } else { Ok(()) }
    }

    pub(super) fn reset_queue(
        &self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        (place, offset): (&TopicPartition, u64),
        validate_only: bool,
    ) -> HandlerResult {
        self.check_idle_share_group(name)?;
        partitions.at(place)?.reset_queue(cx, op, &queue_of(name), Offset(offset), validate_only)
    }

    pub(super) fn queue_progress(
        cx: &Context,
        partitions: &mut Partitions,
        name: &str,
        topic: &Arc<str>,
    ) -> HandlerResult {
        let (queue, mut all) = (queue_of(name), Vec::new());
        for index in 0..partitions.count_for_kafka(topic)? {
            cx.io.spend(meter::TOPIC);
            let partition = partitions.at(&TopicPartition { topic: topic.clone(), index });
            all.push(partition.ok().and_then(|partition| partition.progress_of(cx, &queue)));
        }
        Ok(HandlerOutcome::Done(Reply::QueueProgress(all)))
    }
}
