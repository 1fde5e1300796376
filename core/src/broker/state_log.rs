//! Reads one of the hidden, compacted logs in which the broker keeps its own state.

use crate::api::Item;
use crate::budget::meter;
use crate::format::message::Message;
use crate::io::Io;
use crate::log::LogHandle;
use crate::log::read::{self, ReadRequest};

const READ_BYTES: u64 = 256 << 10;
/// When a log is read again that could not be read. A read error may pass, and a copy may heal damage.
pub(super) const RETRY_NS: u64 = 1_000_000_000;

/// Visits all durable messages with their offsets. Returns the offset after the last run that a repair has given up,
/// or 0. `None`: the log is damaged.
pub(super) async fn replay(io: &Io, log: &LogHandle, mut visit: impl FnMut(u64, &Message<'_>)) -> Option<u64> {
    let (next, limit, mut lost_end) = (log.start().0, log.durable().0, 0);
    let mut request = ReadRequest { next, limit, messages_max: u64::MAX, bytes_max: io.scaled(READ_BYTES), hint: None };
    while request.next < limit {
        let delivered = read::deliver(io.clone(), log.clone(), request.clone()).await;
        if delivered.damage.is_some() {
            return None;
        }
        io.spend(delivered.count * meter::TOPIC);
        delivered.messages.for_each(|item| {
            if let Item::Message { offset, message, .. } = item {
                visit(offset, &message);
            }
        });
        lost_end = delivered.lost.iter().map(|run| run.end).fold(lost_end, u64::max);
        (request.next, request.hint) = (delivered.next, delivered.hint);
    }
    Some(lost_end)
}
