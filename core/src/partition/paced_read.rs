//! Reads for a client. Its first message or batch can exceed the memory that is set aside for the reply. Such reads
//! [take turns](crate::budget::permits) when there are many (P13).

use crate::budget::memory::MemoryCategory;
use crate::budget::permits::{PermitLane, PermitWaiter};
use crate::io::Io;
use crate::log::LogHandle;
use crate::log::read::{self, ReadOptions, ReadRequest, ReadResult};
use crate::operation::Caller;
use alloc::boxed::Box;

/// A read may always exceed its limit by so much.
const EXCESS_BYTES_MAX: u64 = 16 << 10;

impl Caller {
    /// As [`read::deliver_with`], for a reply to this caller.
    pub(crate) async fn read(
        &self,
        io: &Io,
        log: &LogHandle,
        request: ReadRequest,
        options: ReadOptions<'_>,
    ) -> ReadResult {
        let bytes = {
            let delivered = read::deliver_with(io.clone(), log.clone(), request.clone(), options).await;
            if delivered.bytes.saturating_sub(request.bytes_max) <= EXCESS_BYTES_MAX || has_room(log, delivered.bytes) {
                return delivered;
            }
            // A task that waits must not hold what it has read.
            delivered.bytes
        };
        Box::pin(self.read_in_turn(io, log, request, options, bytes)).await
    }

    async fn read_in_turn(
        &self,
        io: &Io,
        log: &LogHandle,
        request: ReadRequest,
        options: ReadOptions<'_>,
        bytes: u64,
    ) -> ReadResult {
        let memory = log.memory_budget();
        self.set_unused_bytes(request.bytes_max.max(options.whole_frame_bytes_max));
        memory.permits().recount(self.connection());
        let id = io.park();
        let _permit =
            memory.permits().request(PermitLane::Replies, PermitWaiter::Task(id), memory.room_for_reply(bytes));
        // This is no effect, and can't fail.
        let _ = io.wait(id).await;
        // Other reads must not take the room meanwhile.
        let mut room = memory.part(MemoryCategory::Clients);
        room.set((2 * bytes).min(memory.left(MemoryCategory::Clients) / 2));
        let delivered = read::deliver_with(io.clone(), log.clone(), request, options).await;
        self.set_unused_bytes(0);
        delivered
    }
}

/// Whether a reply of this size can be built now: memory is plentiful, or enough and nobody waits for it.
#[cold]
fn has_room(log: &LogHandle, bytes: u64) -> bool {
    let memory = log.memory_budget();
    let (left_bytes, room_bytes) = (memory.left(MemoryCategory::Clients), memory.room_for_reply(bytes));
    left_bytes / 4 >= room_bytes
        || (left_bytes >= room_bytes && memory.permits().try_take(PermitLane::Replies).is_some())
}
