//! When the members of groups are stored and restored, and who waits for that (P23).

use super::Coordinator;
use super::found_members::RestoredGroup;
use super::generations::{MessageSink, NotAppended};
use super::member_log::MemberLog;
use super::members::Members;
use super::store::own_partition;
use crate::api::{KafkaGroupCommand, MemberHeartbeat, Reply, StoreWait};
use crate::context::Context;
use crate::context::timers::Timer;
use crate::error::{Code, RequestError};
use crate::format::layout::KAFKA_COMMITS;
use crate::group_type::GroupType;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Wait, WakeCondition};
use crate::partition::{NotPublished, Partitions};
use crate::units::Instant;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The bounds of one wait for the disk. After it, the timeouts of the member begin anew.
const STORE_WAIT_MS_MIN: u64 = 10;
const STORE_WAIT_MS_MAX: u64 = 2_000;
/// When members are written for which nobody waits: after a change, and while the log takes none.
pub(super) const WRITE_SOON_MS: u64 = 10;
const WRITE_RETRY_MS: u64 = 250;
/// The most groups that are written in one go (P13).
const WRITES_MAX: usize = 64;

impl Coordinator {
    /// All is read. Sessions begin only now, because no heartbeat was accepted before.
    pub(super) fn restore_members(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        let lineages = [Some(self.generations.lineage), self.former_lineage];
        for (name, found) in self.load.take_generations() {
            self.generations.found(cx, &name, MemberLog::found(found.root, found.used));
            let restored = found.finish().filter(|restored| lineages.contains(&Some(restored.lineage)));
            let Some(RestoredGroup { mut group, mut topics, lineage }) = restored else {
                self.store_end_of_members(cx, &name);
                if !self.generations.is_held(&name) {
                    self.generations.changed(cx, &name, false);
                }
                continue;
            };
            match &mut group {
                Members::Classic(group) => group.begin_sessions(cx),
                Members::Modern(group) => {
                    group.begin_sessions(cx, self.conditions(&name, GroupType::Consumer).session_ms);
                    topics = group.subscribed_partitions();
                }
            }
            self.change(cx, partitions, &name, |new, _| *new = group);
            self.store.restore_assigned(cx, partitions, &name, topics);
            // The next handover knows only the lineage of this primary.
            if lineage != self.generations.lineage {
                self.generations.changed(cx, &name, true);
            }
        }
        self.write_generations_in(cx, if self.former_lineage.is_some() { 0 } else { WRITE_SOON_MS });
    }

    /// A group expires by the time of its last message, so one of its commits is written again.
    pub(super) fn store_end_of_members(&mut self, cx: &mut Context, name: &Arc<str>) {
        self.store.index.touch(name, cx.io.now().wall_ms);
        if cx.config.kafka_group_expiry_ms > 0 {
            self.store.outdated.extend(self.store.index.of_group(name).next().cloned());
            self.upkeep.set_timer(cx, &self.store);
        }
    }

    /// Whether a command would take a group for empty whose members, unknown to this process, may still read (P25).
    pub(super) fn awaits_unknown_members(&self, name: &str, command: &KafkaGroupCommand) -> bool {
        let needs_all_members = match command {
            KafkaGroupCommand::ModernHeartbeat { heartbeat } => heartbeat.epoch == MemberHeartbeat::JOIN,
            KafkaGroupCommand::Join { join } => join.who.member.is_empty(),
            KafkaGroupCommand::StoreCommits { who, .. } => who.generation < 0,
            KafkaGroupCommand::ResetCommits { .. } | KafkaGroupCommand::Forget { .. } => true,
            _ => false,
        };
        needs_all_members && self.generations.is_held(name)
    }

    /// Must precede each change to the commits of a group. Returns a wait if that is not possible yet.
    pub(super) fn revoke_outdated(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        name: &Arc<str>,
    ) -> Result<Option<HandlerOutcome>, NotPublished> {
        let group = self.groups.get_mut(name).map(|(group, ..)| group);
        let cause =
            self.generations.supersede(&mut MessageSink { cx, partitions, store: &mut self.store }, name, group);
        Ok(cause?.map(|cause| HandlerOutcome::wait([cause])))
    }

    /// When this wait for the disk ends. A member sends no heartbeats while it waits, and must not time out.
    pub(crate) fn store_deadline(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        wait: &StoreWait,
    ) -> Instant {
        if let Some(deadline) = op.deadline {
            return deadline;
        }
        if wait.is_repeated {
            self.change(cx, partitions, name, |group, cx| group.keep_alive(cx, &wait.member));
            self.generations.report_if_slow(cx, name);
        }
        let timeout_ms = self.members(name).and_then(Members::timeout_ms_min).unwrap_or(u64::MAX);
        cx.now().after_ms((timeout_ms / 4).clamp(STORE_WAIT_MS_MIN, STORE_WAIT_MS_MAX))
    }

    pub(super) fn await_stored(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
        wait: &StoreWait,
    ) -> HandlerResult {
        let log = own_partition(partitions).log().clone();
        let mut causes = Vec::from([WakeCondition::Durable(log.key().partition)]);
        self.generations.drop_durable(cx, &log);
        if !self.generations.is_appended(name, wait.version) && self.generations.claim(name, op) {
            let group = self.groups.get_mut(name).map(|(group, ..)| group);
            match self.generations.write(&mut MessageSink { cx, partitions, store: &mut self.store }, name, group) {
                Err(NotAppended::Refused(error)) => return Err(error),
                Err(NotAppended::Wait(cause)) if !causes.contains(&cause) => causes.push(cause),
                Err(NotAppended::Wait(_)) | Ok(()) => {}
            }
        }
        if self.generations.is_durable(name, wait.version) {
            return Ok(HandlerOutcome::Done(Reply::MembersStored { is_durable: true }));
        }
        if wait.is_repeated && !log.has_space() {
            self.generations.report_no_space(cx, name);
            return Err(RequestError::new(Code::DiskFull, "no room to store the members of the group; try again"));
        }
        let deadline = Some(self.store_deadline(cx, partitions, op, name, wait));
        Ok(HandlerOutcome::Wait(Wait { causes, deadline, request: None }))
    }

    /// A broker that stops writes nothing: it refuses heartbeats, so sessions end though their members are alive.
    pub(super) fn write_generations(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        let Some(partition) = partitions.named(KAFKA_COMMITS).filter(|_| cx.is_serving()) else { return };
        self.generations.drop_durable(cx, partition.log());
        self.generations.release_held(cx);
        for _ in 0..WRITES_MAX {
            let Some(name) = self.generations.next_due(&partitions.storage().disk) else {
                return self.write_generations_in(cx, WRITE_RETRY_MS);
            };
            let group = self.groups.get_mut(&name).map(|(group, ..)| group);
            match self.generations.catch_up(&mut MessageSink { cx, partitions, store: &mut self.store }, &name, group) {
                Ok(()) => {}
                Err(NotAppended::Wait(_)) if !partitions.storage().disk.is_full() => break,
                Err(_) => return self.write_generations_in(cx, WRITE_RETRY_MS),
            }
        }
        self.write_generations_in(cx, WRITE_SOON_MS);
    }

    pub(super) fn write_generations_in(&mut self, cx: &mut Context, ms: u64) {
        if !self.generations.is_idle() && cx.is_serving() {
            cx.timers.advance(&mut self.timer, cx.now().after_ms(ms), Timer::Members);
        }
    }
}
