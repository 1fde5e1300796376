//! Publishing: gives a message its offset, and replies when the message has reached the requested level (P3). Whether
//! the log can take the message is decided in `log/admit.rs`.

use crate::engine::context::Context;
use crate::engine::context::notice::Notice;
use crate::engine::error::RequestError;
use crate::engine::log::admit::{Admission, BROKER, Sender};
use crate::engine::log::capacity::OverTotal;
use crate::engine::log::commit::Answer;
use crate::engine::log::{LastBatchId, LogHandle};
use crate::engine::operation::{Cause, Operation, Outcome, Output};
use crate::engine::protocol::{Level, Publish};
use crate::engine::units::Offset;

/// Why a publish has no offset.
pub(crate) enum NotPublished {
    Refused(RequestError),
    /// There is room only if messages are removed, perhaps from other partitions.
    OverTotal(OverTotal),
}

impl<E: Into<RequestError>> From<E> for NotPublished {
    fn from(error: E) -> NotPublished {
        NotPublished::Refused(error.into())
    }
}

#[inline]
pub(super) fn publish(
    cx: &mut Context,
    log: &LogHandle,
    op: &Operation,
    publish: &Publish,
    sender: Sender,
) -> Result<Outcome, NotPublished> {
    publish_with(cx, log, op, publish, |mark| log.admit(sender, mark, publish))
}

/// `admit` gets the connection's last batch, as [`LogHandle::admit`](crate::engine::log::LogHandle::admit) does.
#[inline(always)]
pub(super) fn publish_with(
    cx: &mut Context,
    log: &LogHandle,
    op: &Operation,
    publish: &Publish,
    admit: impl FnOnce(&mut Option<LastBatchId>) -> Admission,
) -> Result<Outcome, NotPublished> {
    let (level, mut usage) = (publish.level, op.caller.usage());
    let admission = admit(&mut usage.batch);
    if !(matches!(admission, Admission::Admitted(_)) && level >= Level::Durable && log.joins_round()) {
        cx.pump_soon(log.key());
    }
    if log.is_sharing() {
        log.storage().sharing.expect(&mut usage.batch);
    }
    let (offset, batch) = match admission {
        Admission::Admitted(offset) => (Offset(offset), publish.batch()),
        // A repeated publish (P16). The stored message may not have reached the requested level yet.
        Admission::Known(first) => {
            cx.outbox.push(op.id, Output::Duplicate);
            (Offset(first.offset), publish.batch().map(|_| first.count))
        }
        Admission::Wait => return Ok(Outcome::wait([Cause::Room(log.key())])),
        Admission::OverTotal(over) => return Err(NotPublished::OverTotal(over)),
        Admission::Refused(error) => return Err(NotPublished::Refused(error)),
    };
    if level < Level::Durable {
        // That may include messages of others.
        usage.unforced.insert(log.key().partition, log.next());
    } else if level.definition().needs_copies {
        // It can be durable already, if it is a repeated one.
        cx.notify(Notice::AwaitCopies);
    }
    let is_reached = offset < log.mark(level);
    if is_reached {
        cx.statistics.acknowledged(level, cx.now().ns_since(op.received));
        cx.outbox.push(op.id, Output::Published { offset, level, batch });
    } else {
        log.wait(level, offset, op.id, Answer::Published { batch, since: op.received });
    }
    Ok(Outcome::Pending)
}

pub(super) fn dead_letter(cx: &mut Context, log: &LogHandle, letter: &Publish) -> Result<Option<Offset>, NotPublished> {
    let admission = log.admit(Sender::Client(BROKER), &mut None, letter);
    cx.pump_soon(log.key());
    let offset = match admission {
        Admission::Admitted(offset) => Offset(offset),
        Admission::Known(first) => Offset(first.offset),
        Admission::Wait => return Ok(None),
        Admission::OverTotal(over) => return Err(NotPublished::OverTotal(over)),
        Admission::Refused(error) => return Err(NotPublished::Refused(error)),
    };
    log.want_durable(cx, offset);
    Ok(Some(offset))
}
