//! Creates, reads and extends the hidden, compacted logs in which the broker keeps its own state.

use super::capacity;
use super::catalogue::Catalogue;
use crate::api::{Item, Level, Publish, Reply};
use crate::budget::meter;
use crate::commit_log::TransactionNotBegun;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::message::{Batch, Message};
use crate::format::names;
use crate::io::Io;
use crate::log::admit::{Admission, BROKER, Sender};
use crate::log::commit::PendingReply;
use crate::log::read::{self, ReadRequest};
use crate::log::{LogHandle, defaults};
use crate::maintenance::Maintenance;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Output, WakeCondition};
use crate::partition::Partitions;
use crate::units::Offset;
use alloc::string::String;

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

/// The log of this name. The first call begins to list its feature in the format, and then to create it.
pub(super) fn open(
    cx: &mut Context,
    partitions: &mut Partitions,
    catalogue: &mut Catalogue,
    maintenance: &mut Maintenance,
    name: &str,
    feature: FrameFeatures,
) -> Result<LogHandle, TransactionNotBegun> {
    let mut step = maintenance.enable_features(cx, feature)?;
    if let HandlerOutcome::Done(_) = step {
        if let Some(partition) = partitions.named(name) {
            return Ok(partition.log().clone());
        }
        step = catalogue.begin_creation(cx, partitions, name, defaults::of_commits(), "")?;
    }
    let HandlerOutcome::Wait(mut wait) = step else { unreachable!("a creation waits") };
    Err(TransactionNotBegun::Wait(wait.causes.remove(0)))
}

/// Stores messages, and has them forced. Returns the offset after them.
pub(super) fn append(cx: &mut Context, log: &LogHandle, batch: Batch) -> Result<Offset, TransactionNotBegun> {
    let admission = log.admit(Sender::Patient(BROKER), &mut None, &Publish::of_broker(batch));
    cx.pump_soon(log.key());
    match admission {
        Admission::Admitted(_) => {
            log.want_durable(cx, log.next() - 1);
            Ok(log.next())
        }
        Admission::Refused(error) => Err(TransactionNotBegun::Refused(error)),
        Admission::OverTotal(over) => Err(TransactionNotBegun::OverTotal(log.clone(), over)),
        Admission::Wait | Admission::Known(_) => Err(TransactionNotBegun::Wait(WakeCondition::FreeSpace(log.key()))),
    }
}

/// Sends the reply when the log is durable below `end`, which it is not yet.
pub(super) fn hold_reply(
    cx: &mut Context,
    log: &LogHandle,
    end: Offset,
    op: &Operation,
    reply: Reply,
) -> HandlerOutcome {
    log.wait(Level::Durable, end - 1, op.id, PendingReply::Held);
    cx.outbox.push(op.id, Output::Held(reply));
    HandlerOutcome::Pending
}

/// Called when a step of this log has found the disk full. Without reserved space a change learns that only from its
/// write, and nobody knows when there is room again. So its client is told, and does not wait (P22).
pub(super) fn refuse_unstored_changes(cx: &mut Context, log: &LogHandle, message: &str) {
    let Some(waiting) = log.take_waiters_without_space() else { return };
    let error = RequestError::new(Code::DiskFull, message);
    for operation in waiting {
        cx.outbox.refuse(operation, error.clone());
    }
    cx.notify(Notice::RefuseWaiters(WakeCondition::Durable(log.key().partition), error));
}

/// What becomes of a client's request that has not begun.
pub(super) fn wait_or_refuse(
    cx: &mut Context,
    partitions: &mut Partitions,
    not_begun: TransactionNotBegun,
) -> HandlerResult {
    match not_begun {
        TransactionNotBegun::Refused(error) => Err(error),
        TransactionNotBegun::Wait(cause) => Ok(HandlerOutcome::wait([cause])),
        TransactionNotBegun::OverTotal(log, over) => capacity::free_space_for_publish(cx, partitions, &log, &over),
    }
}

/// Why the broker's own publish has not begun. `None`: it only waits for the disk.
pub(super) fn reason_for(
    cx: &mut Context,
    partitions: &mut Partitions,
    not_begun: TransactionNotBegun,
) -> Option<String> {
    let error = match not_begun {
        TransactionNotBegun::Wait(_) => return None,
        TransactionNotBegun::Refused(error) => error,
        TransactionNotBegun::OverTotal(_, over) => capacity::free_space(cx, partitions, &over).err()?,
    };
    Some(names::unescape_in_error_message(&error.message))
}

/// Fails if the broker must not publish a job of its own.
pub(super) fn check_not_superseded(cx: &Context) -> Result<(), RequestError> {
    const MAY_BE_SUPERSEDED: &str = "this broker does not reach its store, so another one may have taken over and \
                                     publish the same job; bring the store or the standby back";
    if cx.may_be_superseded() || cx.lacks_store {
        return Err(RequestError::new(Code::NoCopies, MAY_BE_SUPERSEDED));
    }
    Ok(())
}
