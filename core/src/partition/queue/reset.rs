//! The move of a work queue by a command for streams, and its reset by a share group (P15).
//!
//! One checkpoint records either, so a crash leaves the old state or the new one. The cancellations are in earlier
//! records, which stay until a list has repeated them (`ledger/journal.rs`).

use super::Queue;
use crate::api::{Level, Reply};
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::features::FrameFeatures;
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Output, WakeCondition};
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;

impl Queue {
    /// From now on the queue has delivered no message from `to` on. Unconfirmed ones before it stay, and others before it are skipped.
    ///
    /// The reply waits until that is forced.
    pub(in crate::partition) fn move_to(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        to: Offset,
    ) -> HandlerResult {
        let rules = self.settings.key_rules();
        if rules.needs_keys() {
            let message = format!("work queue {} has {}, and can't be moved; make a new one", self.name, rules.cause());
            return Err(RequestError::new(Code::WrongKind, message));
        }
        if self.leases().dying().any(|(offset, _)| offset >= to) {
            let message = format!("work queue {} is moving dead letters; nothing was changed; try again", self.name);
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        if self.leases().is_reading_from(to) {
            return Ok(HandlerOutcome::wait([WakeCondition::Reads(self.key())]));
        }
        let at = match self.ledger.move_to(cx, topic, to) {
            JournalAppend::At(at) => at,
            JournalAppend::Later => return Ok(self.ledger.wait_for_space(cx)),
            JournalAppend::Full => return Err(self.no_space_for_move()),
        };
        self.done.clear();
        cx.outbox.push(op.id, Output::Held(Reply::Sought { offset: to.0 }));
        self.log().wait(Level::Durable, at, op.id, PendingReply::held(op));
        self.advance(cx, topic);
        Ok(HandlerOutcome::Pending)
    }

    /// The jobs before `to` are done, and all others are delivered anew, unless they were cancelled.
    pub(in crate::partition) fn reset(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        to: Offset,
        validate_only: bool,
    ) -> HandlerResult {
        let to = topic.check_durable(to)?.max(topic.log.start());
        self.check_reset(topic, to)?;
        // An earlier release would deliver the cancelled jobs.
        if to.0 < self.leases().cancellations().end() && !cx.io.enabled_features().contains(FrameFeatures::QUEUE_RESETS)
        {
            return Ok(HandlerOutcome::Done(Reply::NeedsFeatures(FrameFeatures::QUEUE_RESETS)));
        }
        if validate_only {
            return Ok(HandlerOutcome::Done(Reply::Done));
        }
        let at = match self.ledger.reset(cx, topic, to) {
            JournalAppend::At(at) => at,
            JournalAppend::Later => return Ok(self.ledger.wait_for_space(cx)),
            JournalAppend::Full => return Err(self.no_space_for_move()),
        };
        self.done.clear();
        self.answer_when_safe(cx, op, at);
        self.advance(cx, topic);
        Ok(HandlerOutcome::Pending)
    }

    fn check_reset(&self, topic: &PartitionState, to: Offset) -> Result<(), RequestError> {
        let (name, log) = (self.name.escaped(), topic.full_name());
        if self.leases().dying().next().is_some() {
            let message = format!("work queue {name} of {log} is moving dead letters; try again");
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        if self.leases().held() > 0 || topic.waiters.count(&WakeCondition::Message(self.key())) > 0 {
            let message = format!("work queue {name} of {log} has consumers; stop them first");
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        let known_from = self.leases().cancellations().forgotten_below;
        if to.0 < known_from {
            let message = format!(
                "work queue {name} of {log} no longer knows which jobs before offset {known_from} were cancelled; \
                 reset it to that offset, or delete it and create it again"
            );
            return Err(RequestError::new(Code::OutOfRange, message));
        }
        Ok(())
    }

    fn no_space_for_move(&self) -> RequestError {
        let message = format!("no room to record where work queue {} is; it stays; try again", self.name);
        RequestError::new(Code::DiskFull, message)
    }
}
