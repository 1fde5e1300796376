//! Changes to a work queue that deliver nothing, for the commands for streams: moving it, handing messages over, and naming consumers.

use super::Queue;
use super::ledger::lease_table::Reader;
use crate::api::{Claim, Level, Reply};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::journal::{encode_abort, encode_checkpoint};
use crate::format::queue_state::encode_cancellations;
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::operation::{Consumer, HandlerResult, Operation, Outcome, Output, WakeCondition};
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;

impl Queue {
    /// From now on the queue has delivered no message from `to` on. Unconfirmed ones before it stay, and others before it are skipped.
    ///
    /// One checkpoint records that, so a crash leaves the old state or the new one. The reply waits for its force.
    pub(in crate::partition) fn move_to(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        to: Offset,
    ) -> HandlerResult {
        if self.is_ordered() {
            let message = format!("work queue {} has order=key, and can't be moved; make a new one", self.name);
            return Err(RequestError::new(Code::WrongKind, message));
        }
        if self.leases.dying().any(|(offset, _)| offset >= to) {
            let message = format!("work queue {} is moving dead letters; nothing was changed; try again", self.name);
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        if self.leases.is_reading_from(to) {
            return Ok(Outcome::wait([WakeCondition::Reads(self.key())]));
        }
        // Redis has no cancelled entries, so its clients get all again.
        if to.0 < self.leases.cancellations().end() {
            let mut kept = self.leases.cancellations().clone();
            kept.undo_from(to.0);
            if self.append_for_move(cx, &encode_cancellations(&kept))?.is_none() {
                return Ok(self.journal.wait_for_room(cx));
            }
            self.leases.change_cancellations(|cancellations| *cancellations = kept);
        }
        let Some(at) = self.record_move(cx, topic, to, to)? else { return Ok(self.journal.wait_for_room(cx)) };
        cx.outbox.push(op.id, Output::Held(Reply::Sought { offset: to.0 }));
        self.log().wait(Level::Durable, at, op.id, PendingReply::held(op));
        self.advance(cx, topic);
        Ok(Outcome::Pending)
    }

    /// Moves the queue, and returns the offset of the checkpoint. Only the pending messages below `kept_below` stay.
    /// `None`: the journal has no room yet.
    pub(super) fn record_move(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        to: Offset,
        kept_below: Offset,
    ) -> Result<Option<Offset>, RequestError> {
        // This comes first, so after a crash no skipped job looks done.
        let mut noted = self.leases.cancellations().clone();
        noted.add_skipped(self.leases.floor().max(topic.log.start()).0..to.0);
        if noted.skipped != self.leases.cancellations().skipped {
            if self.append_for_move(cx, &encode_cancellations(&noted))?.is_none() {
                return Ok(None);
            }
            self.leases.change_cancellations(|cancellations| *cancellations = noted);
        }
        cx.io.spend(self.leases.pending() * meter::ENTRY);
        let mut state = self.leases.checkpoint(cx.io.now());
        state.pending.retain(|offset, _| *offset < kept_below.0);
        state.next = to.0;
        let Some(at) = self.append_for_move(cx, &encode_checkpoint(&state))? else { return Ok(None) };
        self.leases.move_to(to, kept_below);
        self.done.clear();
        self.leases
            .change_cancellations(|cancellations| cancellations.skipped.end = cancellations.skipped.end.min(to.0));
        // Retention and packing must spare at once what is to be delivered again.
        self.journal.unconfirm_from(self.leases.floor());
        self.journal.confirmed_below(self.leases.floor(), at);
        topic.log.cancel_packing();
        cx.recount_soon(topic.id());
        Ok(Some(at))
    }

    fn append_for_move(&mut self, cx: &mut Context, record: &[u8]) -> Result<Option<Offset>, RequestError> {
        self.journal.flush(cx, &self.leases);
        match self.journal.append(cx, record) {
            JournalAppend::At(at) => Ok(Some(Offset(at))),
            JournalAppend::Later => Ok(None),
            JournalAppend::Full => {
                let message = format!("no room to record where work queue {} is; it stays; try again", self.name);
                Err(RequestError::new(Code::DiskFull, message))
            }
        }
    }

    /// Gives the caller new leases as a CLAIM does. The messages are not read, so that is no delivery.
    pub(in crate::partition) fn reassign(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        (claim, lease_ms): (&Claim, u64),
    ) -> Outcome {
        if topic.is_paused(&self.name) {
            return Outcome::Done(Reply::Reassigned(alloc::vec::Vec::new()));
        }
        if let Some(wait) = self.journal.flush_or_wait(cx, &self.leases) {
            return wait;
        }
        let reader = Reader { consumer: &op.caller.consumer(), by: op.id };
        let (slots, lease) = (self.allowance(cx.now()).slots, cx.now()..cx.now().after_ms(lease_ms));
        let mut taken = self.leases.claim(claim, None, false, slots, reader, lease);
        let size = taken.len() as u32;
        let kept = Queue::kept_lease(&op.caller, lease_ms);
        taken.retain(|taken| self.leases.reassign(taken.offset, cx.now(), size, kept));
        let reply = Reply::Reassigned(taken.iter().map(|taken| taken.offset.0).collect());
        let (Some(kept), Some(last)) = (kept, taken.last()) else {
            self.advance(cx, topic);
            return Outcome::Done(reply);
        };
        self.list_member(cx, op);
        // The reply waits until these records are written. Before that a start finds the earlier holders, or none.
        cx.outbox.push(op.id, Output::Held(reply));
        for job in &taken {
            let answered = (job.offset == last.offset).then_some(op.id);
            self.journal.push(encode_abort(job.offset.0, kept.as_due_ms()), answered);
        }
        self.journal.flush(cx, &self.leases);
        self.advance(cx, topic);
        Outcome::Pending
    }

    /// Lists the consumer of this name from now on, or no longer. Returns whether it was listed.
    pub(in crate::partition) fn set_member(&mut self, cx: &Context, op: &Operation, name: &str, is_one: bool) -> bool {
        let name = op.caller.full_name(name);
        self.take_up_by_name(&Consumer::Named(name.clone()));
        let was_one = self.members.has(&name) || self.leases.reserved_by(&Consumer::Named(name.clone())) > 0;
        match is_one {
            true if was_one => {}
            true => self.members.see(cx, name),
            false => self.members.forget(&name),
        }
        was_one
    }

    pub(super) fn list_member(&mut self, cx: &Context, op: &Operation) {
        if let (true, Consumer::Named(name)) = (op.is_for_streams, op.caller.consumer()) {
            self.members.see(cx, name);
        }
    }
}
