//! The reset of a work queue by a share group, and the cancellations that it keeps (P15).
//!
//! One checkpoint records a reset, so a crash leaves the old state or the new one. The cancellations are in earlier
//! records, which stay until a list has repeated them (`journal.rs`).

use super::Queue;
use crate::api::{Level, QueueProgress, Reply};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::{cancellations, journal};
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerResult, Operation, Outcome, Output, WakeCondition};
use crate::ordered::OrderedSet;
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;
use alloc::vec::Vec;

/// A queue remembers so many ranges of cancelled jobs, or the smaller number if memory is short (P13).
const CANCELLATIONS_MAX: usize = 1 << 14;
const CANCELLATIONS_ALWAYS: usize = 64;

impl Queue {
    pub(in crate::partition) fn share_progress(&self, cx: &Context, topic: &PartitionState) -> QueueProgress {
        let status = self.status(cx, topic);
        QueueProgress {
            log: topic.full_name().into(),
            start: topic.log.skip_hidden(self.leases.floor().max(topic.log.start())).0,
            lag: status.ready
                + status.reserved
                + status.delayed
                + status.blocked
                + topic.log.held_back(self.leases.next()),
            leader_epoch: topic.log.storage().leader_epoch(),
            has_consumers: status.reserved + status.waiting > 0,
        }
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
        if to.0 < self.leases.cancellations().end() && !cx.io.enabled_features().contains(FrameFeatures::QUEUE_RESETS) {
            return Ok(Outcome::Done(Reply::NeedsFeatures(FrameFeatures::QUEUE_RESETS)));
        }
        if validate_only {
            return Ok(Outcome::Done(Reply::Done));
        }
        let Some(at) = self.record_move(cx, topic, to, Offset(0))? else { return Ok(self.journal.wait_for_room(cx)) };
        self.gap = None;
        self.unforced_reset = self.is_ordered().then_some(at);
        self.answer_when_safe(cx, op, at);
        self.advance(cx, topic);
        Ok(Outcome::Pending)
    }

    fn check_reset(&self, topic: &PartitionState, to: Offset) -> Result<(), RequestError> {
        let (name, log) = (&self.full_name, topic.full_name());
        if self.leases.dying().next().is_some() {
            let message = format!("work queue {name} of {log} is moving dead letters; try again");
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        if self.leases.held() > 0 || topic.waiters.count(&WakeCondition::Message(self.key())) > 0 {
            let message = format!("work queue {name} of {log} has consumers; stop them first");
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        let known_from = self.leases.cancellations().forgotten_below;
        if to.0 < known_from {
            let message = format!(
                "work queue {name} of {log} no longer knows which jobs before offset {known_from} were cancelled; \
                 reset it to that offset, or delete it and create it again"
            );
            return Err(RequestError::new(Code::OutOfRange, message));
        }
        Ok(())
    }

    /// The retries of these failed jobs are in the topic. A reset runs those, so it treats these as cancelled.
    pub(in crate::partition) fn mark_retried(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        jobs: &OrderedSet<u64>,
    ) -> HandlerResult {
        // Retries must not crowd out cancellations, because the queue would then refuse resets.
        let room = (cancellations_max(cx) / 2).saturating_sub(self.leases.cancellations().ranges().len());
        let is_finished = |job: &u64| *job < self.next().0 && self.leases.has_finished(*job..job + 1);
        let offsets = Vec::from_iter(jobs.iter().copied().filter(is_finished).take(room).map(Offset));
        if offsets.is_empty() {
            return Ok(Outcome::Done(Reply::Done));
        }
        self.journal.flush(cx, &self.leases);
        let runs = journal::runs(offsets.iter().map(|offset| offset.0));
        let record = journal::encode_confirm(&[&runs[..], &[cancellations::RETRIED, cancellations::MARK]].concat());
        let at = match self.journal.append(cx, &record) {
            JournalAppend::At(at) => Offset(at),
            JournalAppend::Later => return Ok(self.journal.wait_for_room(cx)),
            JournalAppend::Full => return Err(self.no_room()),
        };
        for (first, count) in runs {
            self.leases
                .change_cancellations(|cancellations| cancellations.add_retried(first..first + u64::from(count)));
        }
        cx.outbox.push(op.id, Output::Held(Reply::Done));
        self.log().wait(Level::Durable, at, op.id, PendingReply::held(op));
        self.note_cancelled(cx, topic, &offsets);
        Ok(Outcome::Pending)
    }

    /// The journal has the cancellation of these jobs, and the queue has finished them.
    pub(super) fn note_cancelled(&mut self, cx: &Context, topic: &PartitionState, offsets: &[Offset]) {
        self.leases.change_cancellations(|cancellations| {
            for offset in offsets {
                cancellations.insert(offset.0..offset.0 + 1);
            }
        });
        self.trim_cancellations(cx, topic);
    }

    pub(super) fn trim_cancellations(&mut self, cx: &Context, topic: &PartitionState) {
        self.leases.change_cancellations(|cancellations| cancellations.trim(topic.log.start().0));
        while self.has_too_many_cancellations(cx) {
            cx.io.spend(meter::ENTRY);
            self.leases.change_cancellations(|cancellations| cancellations.forget_oldest());
        }
    }

    /// After a reset, those that the queue has not passed again must stay.
    fn has_too_many_cancellations(&self, cx: &Context) -> bool {
        let mut ranges = self.leases.cancellations().ranges();
        ranges.len() > cancellations_max(cx) && ranges.next().is_some_and(|oldest| self.leases.has_finished(oldest))
    }
}

fn cancellations_max(cx: &Context) -> usize {
    if cx.memory.is_tight(MemoryCategory::State) { CANCELLATIONS_ALWAYS } else { CANCELLATIONS_MAX }
}
