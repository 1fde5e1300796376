//! Commands for jobs that no consumer has: CANCEL, PROMOTE, and the steps of a retry.
//!
//! One record says that a job is promoted, and the reply waits for its force. So after a crash the job has its old time
//! or is due. The message keeps the header with its time, and [`BacklogEntry::PROMOTED`] tells the last check before a delivery
//! to ignore it.

use super::Queue;
use crate::api::{Level, Reply};
use crate::budget::memory::MemoryCategory;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::backlog::BacklogEntry;
use crate::format::features::FrameFeatures;
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Output, Wait, WakeCondition};
use crate::ordered::OrderedSet;
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;
use alloc::vec::Vec;

impl Queue {
    /// Confirms messages that no consumer has. As after a CONFIRM, the reply waits for the force.
    pub(in crate::partition) fn cancel(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        mut offsets: Vec<Offset>,
    ) -> HandlerResult {
        offsets.sort_unstable();
        offsets.dedup();
        let last = *offsets.last().expect("a request names one");
        if let Some(wait) = self.await_visible(cx, topic, op, last, "nothing was cancelled")? {
            return Ok(wait);
        }
        offsets.retain(|offset| *offset >= topic.log.start() || *offset < self.leases().next());
        offsets.retain(|offset| topic.log.skip_hidden(*offset) == *offset);
        // A job that nobody will run needs no key, so the queue can go on after it.
        while let Some(damaged) =
            self.look_ahead.blocking_damage(topic, self.leases()).filter(|it| offsets.binary_search(&it.start).is_ok())
        {
            match self.ledger.defer(cx, &[BacklogEntry { offset: damaged.start.0, due_ms: 0, key: 0 }]) {
                JournalAppend::At(_) => {}
                JournalAppend::Later => return Ok(self.ledger.wait_for_space(cx)),
                JournalAppend::Full => return Err(self.no_space()),
            }
        }
        if let Some(&last) = offsets.last().filter(|last| **last >= self.leases().next()) {
            return self.look_for(cx, topic, op, last);
        }
        offsets.retain(|offset| self.leases().can_cancel(*offset));
        offsets.retain(|offset| !self.holds.is_held_by_another(op.id.connection, *offset));
        if offsets.is_empty() {
            return Ok(HandlerOutcome::Done(Reply::Cancelled { count: 0 }));
        }
        let at = match self.ledger.cancel(cx, topic, &offsets) {
            JournalAppend::At(at) => at,
            JournalAppend::Later => return Ok(self.ledger.wait_for_space(cx)),
            JournalAppend::Full => return Err(self.no_space()),
        };
        self.flow_jobs.add_cancellation(at);
        cx.outbox.push(op.id, Output::Held(Reply::Cancelled { count: offsets.len() as u64 }));
        self.log().wait(Level::Durable, at, op.id, PendingReply::held(op));
        self.wake(cx, topic);
        Ok(HandlerOutcome::Pending)
    }

    /// Lets a job that waits for a time be delivered now.
    pub(in crate::partition) fn promote_job(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        offset: Offset,
    ) -> HandlerResult {
        const CONSEQUENCE: &str = "nothing was changed";
        if let Some(wait) = self.await_visible(cx, topic, op, offset, CONSEQUENCE)? {
            return Ok(wait);
        }
        let unchanged = Ok(HandlerOutcome::Done(Reply::Promoted { count: 0 }));
        if offset < topic.log.start() || topic.log.skip_hidden(offset) != offset {
            return unchanged;
        }
        if offset >= self.leases().next() {
            return self.look_for(cx, topic, op, offset);
        }
        if self.leases().may_be_deferred(offset) {
            let message = format!("work queue {} is just reading job {offset}; {CONSEQUENCE}; try again", self.name);
            return Err(RequestError::new(Code::GroupBusy, message));
        }
        let now_ms = cx.io.now().wall_ms;
        let appended =
            if let Some(entry) = self.leases().backlog().index().get(offset.0).filter(|it| it.due_ms > now_ms) {
                // An earlier release would wait for the time in the header.
                if !cx.io.enabled_features().contains(FrameFeatures::PROMOTED_JOBS) {
                    return Ok(HandlerOutcome::Done(Reply::NeedsFeatures(FrameFeatures::PROMOTED_JOBS)));
                }
                self.ledger.defer(cx, &[BacklogEntry { due_ms: BacklogEntry::PROMOTED, ..entry }])
            } else if self.leases().is_delayed(offset, cx.now()) {
                self.ledger.append_end_of_delay(cx, offset)
            } else {
                return unchanged;
            };
        match appended {
            JournalAppend::At(at) => {
                cx.outbox.push(op.id, Output::Held(Reply::Promoted { count: 1 }));
                self.log().wait(Level::Durable, at, op.id, PendingReply::held(op));
                self.advance(cx, topic);
                Ok(HandlerOutcome::Pending)
            }
            JournalAppend::Later => Ok(self.ledger.wait_for_space(cx)),
            JournalAppend::Full => Err(self.no_space_for("the new time", CONSEQUENCE)),
        }
    }

    /// Holds those of these jobs that could be cancelled now. See `holds.rs`.
    pub(in crate::partition) fn hold(&mut self, op: &Operation, mut offsets: OrderedSet<u64>) -> Reply {
        let is_open = |offset| offset >= self.leases().next() || self.leases().can_cancel(offset);
        offsets.retain(|offset| is_open(Offset(*offset)));
        Reply::Holding(self.holds.add(op.id.connection, offsets))
    }

    /// The retries of these failed jobs are in the topic. A reset runs those, so it treats these as cancelled. The jobs
    /// are in order.
    pub(in crate::partition) fn mark_retried(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        jobs: impl Iterator<Item = Offset>,
    ) -> HandlerResult {
        let is_finished = |job: &Offset| *job < self.next() && self.leases().has_finished(*job..*job + 1);
        let offsets = Vec::from_iter(jobs.filter(is_finished).take(self.ledger.retries_left(cx)));
        if offsets.is_empty() {
            return Ok(HandlerOutcome::Done(Reply::Done));
        }
        match self.ledger.mark_retried(cx, topic, &offsets) {
            JournalAppend::At(at) => {
                cx.outbox.push(op.id, Output::Held(Reply::Done));
                self.log().wait(Level::Durable, at, op.id, PendingReply::held(op));
                Ok(HandlerOutcome::Pending)
            }
            JournalAppend::Later => Ok(self.ledger.wait_for_space(cx)),
            JournalAppend::Full => Err(self.no_space()),
        }
    }

    /// The wait of a request for a job that consumers can't get yet. `None`: they can.
    fn await_visible(
        &self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        job: Offset,
        consequence: &str,
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        if job >= topic.log.next() {
            let message = format!("topic {} has no message {job} yet; {consequence}", topic.name);
            return Err(RequestError::new(Code::OutOfRange, message));
        }
        if job < topic.log.stable() {
            return Ok(None);
        }
        // A transaction can stay open for longer than a request may wait (P22).
        if topic.log.first_unstable().is_some_and(|first| first <= job.0) {
            let message = format!(
                "message {job} of topic {} waits for an open transaction; {consequence}; try again",
                topic.name
            );
            return Err(RequestError::new(Code::OutOfRange, message));
        }
        topic.visible(cx)?;
        topic.log.want_durable(cx, job);
        if job >= topic.log.durable() {
            return Ok(Some(HandlerOutcome::wait([WakeCondition::Durable(topic.id())])));
        }
        wait_for_copies(cx, topic, op, job, consequence).map(Some)
    }

    /// The journal can confirm only a message that the queue has reached. So all up to this one go into the backlog.
    fn look_for(&mut self, cx: &mut Context, topic: &PartitionState, op: &Operation, last: Offset) -> HandlerResult {
        self.ledger.skip_removed(cx, topic, op.id);
        // No delivery follows that would write the record, and a stop would wait for it.
        self.ledger.flush(cx);
        self.look_ahead.require(last);
        self.advance(cx, topic);
        if self.look_ahead.is_busy() {
            return Ok(HandlerOutcome::wait([WakeCondition::Reads(self.key())]));
        }
        self.look_ahead.drop_requirement();
        self.look_ahead.check_no_damage_blocks(topic, self.leases(), &self.name)?;
        cx.memory.check(MemoryCategory::State)?;
        Err(self.no_space())
    }
}

/// With `visible=replicated` a queue must not reach a message that the copies lack (P18), and they may stay away (P22).
fn wait_for_copies(
    cx: &Context,
    topic: &PartitionState,
    op: &Operation,
    offset: Offset,
    consequence: &str,
) -> HandlerResult {
    let deadline = op.received.after_ms(cx.config.replicated_wait_ms);
    if cx.now() < deadline {
        let causes = Vec::from([WakeCondition::Replicated(topic.id())]);
        return Ok(HandlerOutcome::Wait(Wait { causes, deadline: Some(deadline), request: None }));
    }
    let message = format!(
        "too few copies have message {offset} of topic {} (visible=replicated); {consequence}; bring a copy back, \
         and try again",
        topic.name
    );
    Err(RequestError::new(Code::NoCopies, message))
}
