//! Decides when the scripts of a session need a [permit](crate::budget::permits), and counts the results of
//! their queries (P13).

use crate::api::ResultSize;
use crate::budget::account::Reservation;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::budget::permits::{Permit, PermitLane, PermitWaiter};
use crate::effect::ConnectionId;
use crate::operation::Output;
use crate::scripts::MemoryNeed;
use alloc::boxed::Box;
use core::mem;

/// A reply of this size never needs a permit.
const SMALL_REPLY_BYTES: u64 = 8 << 10;
/// A larger one always does.
const LARGE_REPLY_BYTES: u64 = 128 << 10;

/// A session has this from the first [`MemoryNeed`] of a script until none of its scripts can go on. So only the
/// permit for a range is held across a wait.
pub(super) struct Pacing {
    memory: Memory,
    connection: ConnectionId,
    permit: Option<Permit>,
    range_permit: Option<Permit>,
    /// The next result is that of a query.
    is_querying: bool,
    /// The memory of the last such result, if it is small.
    small_result_bytes: u64,
    /// Only the holder of the permit has a large one, and the caches make room for it.
    large_result: Reservation,
}

impl Pacing {
    pub(super) fn new(memory: &Memory, connection: ConnectionId) -> Pacing {
        Pacing {
            memory: memory.clone(),
            connection,
            permit: None,
            range_permit: None,
            is_querying: false,
            small_result_bytes: 0,
            large_result: memory.part(MemoryCategory::Caches),
        }
    }

    /// Whether no script may go on.
    pub(super) fn is_waiting(&self) -> bool {
        self.permit.iter().chain(&self.range_permit).any(|permit| !permit.is_granted())
    }

    /// What is left of it when no script can go on.
    pub(super) fn while_waiting(self) -> Option<Box<Pacing>> {
        let range_permit = Some(self.range_permit?);
        Some(Box::new(Pacing { range_permit, ..Pacing::new(&self.memory, self.connection) }))
    }

    /// What counts as the memory of the session.
    pub(super) fn memory(&self) -> u64 {
        self.small_result_bytes
    }

    pub(super) fn record_need(&mut self, need: MemoryNeed) {
        match need {
            MemoryNeed::NewBatch => {
                // Others have their turns between the batches of a request.
                self.permit = None;
                self.pace_unpacking();
            }
            MemoryNeed::Unpacking => self.pace_unpacking(),
            MemoryNeed::Query => self.is_querying = true,
            MemoryNeed::Response(bytes) => self.pace_reply(bytes),
            MemoryNeed::Range(bytes_max) => self.pace_range(bytes_max),
        }
    }

    /// Whether a script that has `script_bytes` may keep this result. If not, it repeats its query when it has the
    /// permit.
    pub(super) fn admits(&mut self, output: &Output, script_bytes: u64) -> bool {
        let (true, Output::Reply(reply)) = (mem::take(&mut self.is_querying), output) else {
            return true;
        };
        let ResultSize { own_bytes, shared_bytes } = ResultSize::of(reply);
        self.pace_reply(script_bytes + (own_bytes + shared_bytes) as u64);
        if self.is_waiting() {
            return false;
        }
        if self.permit.is_some() {
            self.large_result.set(own_bytes as u64);
        } else {
            self.small_result_bytes = (own_bytes + shared_bytes) as u64;
        }
        true
    }

    /// Those who wait keep what they have unpacked. So turns begin early, and leave most memory to the holder.
    fn pace_unpacking(&mut self) {
        if self.memory.account(MemoryCategory::Clients).bytes() > self.memory.limit(MemoryCategory::Clients) / 8 {
            self.acquire(PermitLane::Unpacking, 0);
        }
    }

    /// Those who wait can keep what they have collected. So turns begin while there is still room for two whole ranges.
    fn pace_range(&mut self, bytes_max: u64) {
        if self.range_permit.is_none() && self.memory.left(MemoryCategory::Clients) < 2 * bytes_max {
            let room_bytes = bytes_max.min(self.memory.limit(MemoryCategory::Clients) / 2);
            let waiter = PermitWaiter::Session(self.connection);
            self.range_permit = Some(self.memory.permits().request(PermitLane::Ranges, waiter, room_bytes));
        }
    }

    fn pace_reply(&mut self, bytes: u64) {
        if bytes > if self.memory.is_crowded(MemoryCategory::Clients) { SMALL_REPLY_BYTES } else { LARGE_REPLY_BYTES } {
            // A response can have many results, so it may become much larger than this one.
            self.acquire(
                PermitLane::Replies,
                self.memory.room_for_reply(bytes).max(self.memory.limit(MemoryCategory::Clients) / 2),
            );
        }
    }

    fn acquire(&mut self, lane: PermitLane, room_bytes: u64) {
        let permits = self.memory.permits();
        if self.permit.is_none() && self.memory.left(MemoryCategory::Clients) >= room_bytes {
            self.permit = permits.try_take(lane);
        }
        self.permit.get_or_insert_with(|| permits.request(lane, PermitWaiter::Session(self.connection), room_bytes));
    }
}
