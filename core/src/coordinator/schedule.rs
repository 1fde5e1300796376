//! When the generations of groups are stored, and who waits for that (P23).

use super::Coordinator;
use super::members::Members;
use super::store::own_partition;
use crate::context::Context;
use crate::context::timers::Timer;
use crate::error::RequestError;
use crate::format::layout::KAFKA_COMMITS;
use crate::operation::{Cause, Operation, Outcome, Wait};
use crate::partition::{NotPublished, Partitions};
use crate::protocol::CommandResult;
use crate::units::Instant;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A member waits at most so long until its generation is stored.
const STORE_WAIT_MS_MAX: u64 = 2_000;
/// When generations are written for which no member waits: after a change, and while the log takes none.
pub(super) const WRITE_SOON_MS: u64 = 10;
const WRITE_RETRY_MS: u64 = 250;
/// The most groups that are written in one go (P13).
const WRITES_MAX: usize = 64;

impl Coordinator {
    /// Must precede each change to the commits of a group. Returns a wait if that is not possible yet.
    pub(super) fn revoke_outdated(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        name: &Arc<str>,
    ) -> Result<Option<Outcome>, NotPublished> {
        let group = self.groups.get(name).map(|(group, ..)| group);
        let cause = self.generations.supersede(cx, partitions, &mut self.store, name, group);
        Ok(cause.map_err(NotPublished::Refused)?.map(|cause| Outcome::wait([cause])))
    }

    /// Whether the group needs the topic of the commits for its generation.
    pub(crate) fn has_to_store(&self, cx: &Context, name: &str) -> bool {
        self.generations.is_due(cx, name)
    }

    /// Until when a member may wait for the disk. It sends no heartbeats meanwhile, and must not time out.
    pub(crate) fn store_deadline(&self, cx: &Context, name: &str) -> Instant {
        let timeout_ms = self.members(name).and_then(Members::timeout_ms_min).unwrap_or(u64::MAX);
        cx.now().after_ms(STORE_WAIT_MS_MAX.min(timeout_ms / 4))
    }

    pub(super) fn await_stored(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &Arc<str>,
    ) -> Outcome {
        let log = own_partition(partitions).log().clone();
        let mut causes = Vec::from([Cause::Durable(log.key().partition)]);
        self.generations.drop_durable(log.durable());
        if self.generations.claim(name, op.id) {
            match self.write_generation(cx, partitions, name) {
                Ok(true) => {}
                Ok(false) => causes.push(Cause::Room(log.key())),
                // The timer tries again.
                Err(_) => return Outcome::from_result(CommandResult::Done),
            }
        }
        let is_pending = self.generations.is_due(cx, name) || self.generations.is_in_flight(cx, name);
        if !is_pending || !log.has_space() {
            return Outcome::from_result(CommandResult::Done);
        }
        let deadline = op.deadline.or_else(|| Some(self.store_deadline(cx, name)));
        Outcome::Wait(Wait { causes, deadline, request: None })
    }

    /// A broker that stops writes nothing: it refuses heartbeats, so sessions end though their members are alive.
    pub(super) fn write_generations(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        let Some(partition) = partitions.named(KAFKA_COMMITS).filter(|_| cx.is_serving()) else { return };
        self.generations.drop_durable(partition.log().durable());
        for _ in 0..WRITES_MAX {
            let due = self.generations.next_due(cx);
            if due.is_none_or(|name| self.write_generation(cx, partitions, &name) != Ok(true)) {
                return self.write_generations_in(cx, WRITE_RETRY_MS);
            }
        }
        self.write_generations_in(cx, WRITE_SOON_MS);
    }

    pub(super) fn write_generations_in(&mut self, cx: &mut Context, ms: u64) {
        if !self.generations.is_idle() && cx.is_serving() {
            cx.timers.advance(&mut self.timer, cx.now().after_ms(ms), Timer::Members);
        }
    }

    fn write_generation(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        name: &Arc<str>,
    ) -> Result<bool, RequestError> {
        let group = self.groups.get(name).map(|(group, ..)| group);
        self.generations.write(cx, partitions, &mut self.store, name, group)
    }
}
