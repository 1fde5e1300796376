//! PROMOTE: a job that waits for a time can be delivered now.
//!
//! One record says so, and the reply waits for its force. So after a crash the job has its old time or is due. The
//! message keeps the header with its time, and [`Entry::PROMOTED`] tells the last check before a delivery to ignore it.

use super::Queue;
use crate::api::{Level, Reply};
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::backlog::Entry;
use crate::format::features::FrameFeatures;
use crate::format::journal;
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerResult, Operation, Outcome, Output};
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;

const CONSEQUENCE: &str = "nothing was changed";

impl Queue {
    pub(in crate::partition) fn promote_job(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        offset: Offset,
    ) -> HandlerResult {
        if let Some(wait) = self.await_visible(cx, topic, op, offset, CONSEQUENCE)? {
            return Ok(wait);
        }
        let unchanged = Ok(Outcome::Done(Reply::Promoted { count: 0 }));
        if offset < topic.log.start() || topic.log.skip_hidden(offset) != offset {
            return unchanged;
        }
        if offset >= self.leases.next() {
            return self.look_for(cx, topic, op, offset);
        }
        if self.leases.may_be_deferred(offset) {
            let message = format!("work queue {} is just reading job {offset}; {CONSEQUENCE}; try again", self.name);
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        let now_ms = cx.io.now().wall_ms;
        let appended = if let Some(entry) = self.leases.backlog.index().get(offset.0).filter(|it| it.due_ms > now_ms) {
            // An earlier release would wait for the time in the header.
            if !cx.io.enabled_features().contains(FrameFeatures::PROMOTED_JOBS) {
                return Ok(Outcome::Done(Reply::NeedsFeatures(FrameFeatures::PROMOTED_JOBS)));
            }
            self.defer(cx, &[Entry { due_ms: Entry::PROMOTED, ..entry }])
        } else if self.leases.is_delayed(offset, cx.now()) {
            self.end_delay(cx, offset)
        } else {
            return unchanged;
        };
        match appended {
            JournalAppend::At(at) => {
                cx.outbox.push(op.id, Output::Held(Reply::Promoted { count: 1 }));
                self.log().wait(Level::Durable, Offset(at), op.id, PendingReply::held(op));
                self.advance(cx, topic);
                Ok(Outcome::Pending)
            }
            JournalAppend::Later => Ok(self.journal.wait_for_room(cx)),
            JournalAppend::Full => Err(self.no_room_for("the new time", CONSEQUENCE)),
        }
    }

    fn end_delay(&mut self, cx: &mut Context, offset: Offset) -> JournalAppend {
        self.journal.flush(cx, &self.leases);
        let appended = self.journal.append(cx, &journal::encode_abort(offset.0, cx.io.now().wall_ms));
        if let JournalAppend::At(_) = appended {
            self.leases.postpone(offset, cx.now());
        }
        appended
    }
}
