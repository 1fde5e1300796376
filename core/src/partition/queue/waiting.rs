//! WAITING and CANCEL: the messages that no consumer has. Also finds one job, whoever has it.

use super::{Queue, dead_letters};
use crate::api::{DeadLetterIds, JobInQueue, JobStage, Level, Reply, WaitingKind, WaitingState};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::backlog::Entry;
use crate::format::cancellations;
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerResult, Operation, Outcome, Output, Wait, WakeCondition};
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;
use alloc::vec::Vec;
use core::ops::Range;

impl Queue {
    /// Lists messages that were never delivered. Also returns the offsets that the queue has not looked at.
    pub(in crate::partition) fn waiting(
        &self,
        cx: &Context,
        topic: &PartitionState,
        kind: WaitingKind,
        (from, max): (u64, u64),
    ) -> (Vec<(u64, WaitingState)>, Range<u64>) {
        let (backlog, now_ms, start) = (&self.leases.backlog, cx.io.now().wall_ms, topic.log.start().0);
        let entries = backlog.index().from(from.max(start)).inspect(|_| _ = cx.io.spend(meter::ENTRY));
        let seen = entries.filter_map(|entry| Some((entry.offset, backlog.state(&entry, now_ms)?)));
        let is_meant = |(_, state): &(u64, WaitingState)| {
            kind == WaitingKind::All
                || (kind == WaitingKind::Scheduled) == matches!(state, WaitingState::Scheduled { .. })
        };
        let end = if kind == WaitingKind::Scheduled { 0 } else { topic.log.stable().0 };
        (seen.filter(is_meant).take(max as usize).collect(), from.max(start).max(self.leases.next().0)..end)
    }

    /// Confirms messages that no consumer has. As after a CONFIRM, the reply waits for the force.
    pub(in crate::partition) fn cancel(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        named: &[u64],
    ) -> HandlerResult {
        let mut offsets: Vec<Offset> = named.iter().copied().map(Offset).collect();
        offsets.sort_unstable();
        offsets.dedup();
        let last = *offsets.last().expect("a request names one");
        if let Some(wait) = self.await_visible(cx, topic, op, last, "nothing was cancelled")? {
            return Ok(wait);
        }
        offsets.retain(|offset| *offset >= topic.log.start() || *offset < self.leases.next());
        offsets.retain(|offset| topic.log.skip_hidden(*offset) == *offset);
        // A job that nobody will run needs no key, so the queue can go on after it.
        while let Some(damaged) = self.blocking_damage(topic).filter(|it| offsets.binary_search(&it.start).is_ok()) {
            match self.defer(cx, &[Entry { offset: damaged.start.0, due_ms: 0, key: 0 }]) {
                JournalAppend::At(_) => {}
                JournalAppend::Later => return Ok(self.journal.wait_for_room(cx)),
                JournalAppend::Full => return Err(self.no_room()),
            }
        }
        if let Some(&last) = offsets.last().filter(|last| **last >= self.leases.next()) {
            return self.look_for(cx, topic, op, last);
        }
        offsets.retain(|offset| self.leases.can_cancel(*offset));
        offsets.retain(|offset| !self.is_held_by_another(op, offset.0));
        if offsets.is_empty() {
            return Ok(Outcome::Done(Reply::Cancelled { count: 0 }));
        }
        let Some(at) = self.append_confirmation(cx, &offsets, Some(cancellations::MARK))? else {
            return Ok(self.journal.wait_for_room(cx));
        };
        cx.outbox.push(op.id, Output::Held(Reply::Cancelled { count: offsets.len() as u64 }));
        self.log().wait(Level::Durable, at, op.id, PendingReply::held(op));
        offsets.iter().for_each(|offset| _ = self.leases.finish_by(*offset, Some(at)));
        self.note_finished(cx, topic, at);
        self.note_cancelled(cx, topic, &offsets);
        Ok(Outcome::Pending)
    }

    /// The wait of a request for a job that consumers can't get yet. `None`: they can.
    pub(super) fn await_visible(
        &self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        job: Offset,
        consequence: &str,
    ) -> Result<Option<Outcome>, RequestError> {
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
            return Ok(Some(Outcome::wait([WakeCondition::Durable(topic.id())])));
        }
        wait_for_copies(cx, topic, op, job, consequence).map(Some)
    }

    /// What it knows of one job.
    pub(in crate::partition) fn locate(&self, cx: &Context, topic: &PartitionState, job: Offset) -> JobInQueue {
        let (backlog, cancellations) = (&self.leases.backlog, self.leases.cancellations());
        let waiting = backlog.index().get(job.0).and_then(|entry| backlog.state(&entry, cx.io.now().wall_ms));
        let pending = self.leases.list(job, (0, None), cx.now(), |consumer| self.render_consumer(consumer)).next();
        let is_cancelled = cancellations.contains(job.0);
        let stage = match (pending.filter(|pending| pending.offset == job.0), waiting) {
            // It may be in the reply of a RESERVE that has not seen its headers yet.
            (Some(_), _) if self.leases.may_be_deferred(job) && !is_cancelled => JobStage::Unseen,
            (Some(pending), _) if !is_cancelled => JobStage::Pending(pending),
            (_, Some(WaitingState::Scheduled { at_ms })) => JobStage::Scheduled { at_ms },
            (_, Some(WaitingState::Blocked)) => JobStage::Blocked { behind: backlog.first_of_key(job).map(|it| it.0) },
            (_, Some(WaitingState::Ready)) => JobStage::Ready,
            _ if job >= self.leases.next() && !is_cancelled => JobStage::Unseen,
            _ if job.0 < self.toml.begins && !is_cancelled => JobStage::Skipped,
            _ if let Some(done) = self.done.newest_first().find(|done| done.offset == job.0) => {
                JobStage::Done(done.clone())
            }
            _ => {
                let since_ms = self.toml.created_ms;
                let producer = dead_letters::producer(&self.journal);
                let is_in_doubt = job.0 < cancellations.forgotten_below || cancellations.skipped.contains(&job.0);
                JobStage::Finished {
                    is_cancelled: (is_cancelled || !is_in_doubt).then_some(is_cancelled),
                    letters: self.leases.letters_to_search(job).map(|stored| DeadLetterIds {
                        producer,
                        stored,
                        since_ms,
                    }),
                }
            }
        };
        JobInQueue { queue: self.full_name.clone(), stage, is_paused: topic.is_paused(&self.name) }
    }

    /// Whether it has still to deliver this job, or to get its confirmation.
    pub(in crate::partition) fn owes(&self, topic: &PartitionState, job: Offset) -> bool {
        let is_waiting = job >= self.leases.next()
            || self.leases.is_pending(job)
            || self.leases.backlog.index().get(job.0).is_some();
        let is_stored = (topic.log.start()..topic.log.next()).contains(&job);
        self.leases.is_taken(job) || (is_waiting && is_stored && !self.leases.cancellations().contains(job.0))
    }

    /// How many of these messages it has not finished. They may just have been removed from the log.
    pub(in crate::partition) fn unfinished_in(&self, topic: &PartitionState, range: Range<Offset>) -> u64 {
        if self.leases.floor() >= range.end {
            return 0;
        }
        let pending = self.leases.offsets().take_while(|job| *job < range.end).filter(|job| *job >= range.start);
        let backlog = self.leases.backlog.index().from(range.start.0).take_while(|entry| entry.offset < range.end.0);
        let counts = topic.log.message_counts().including_removed_from(range.start);
        let unseen = counts.between(self.leases.next().max(range.start)..range.end);
        (pending.count() + backlog.filter(|entry| !entry.is_taken()).count()) as u64 + unseen
    }

    /// Whether none of these jobs can be delivered any more.
    pub(in crate::partition) fn has_finished(&self, jobs: Range<u64>) -> bool {
        self.leases.has_finished(jobs)
    }

    /// The cancellations that it remembers.
    pub(in crate::partition) fn cancelled(&self) -> impl Iterator<Item = Range<u64>> {
        self.leases.cancellations().ranges()
    }

    /// Whether a client has cancelled all these jobs.
    pub(in crate::partition) fn has_withdrawn(&self, mut jobs: Range<u64>) -> bool {
        let cancellations = self.leases.cancellations();
        jobs.all(|job| job < self.toml.begins || (cancellations.contains(job) && !cancellations.is_retried(job)))
    }

    /// Its escaped name.
    pub(in crate::partition) fn full_name(&self) -> &str {
        &self.full_name
    }

    /// The journal can confirm only a message that the queue has reached. So all up to this one go into the backlog.
    pub(super) fn look_for(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        last: Offset,
    ) -> HandlerResult {
        self.skip_removed(cx, topic, op.id);
        self.journal.flush(cx, &self.leases);
        self.look.needed = self.look.needed.max(last + 1);
        self.advance(cx, topic);
        if self.look.is_busy() {
            return Ok(Outcome::wait([WakeCondition::Reads(self.key())]));
        }
        self.look.needed = Offset(0);
        self.check_no_damage_blocks(topic)?;
        cx.memory.check(MemoryCategory::State)?;
        Err(self.no_room())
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
        return Ok(Outcome::Wait(Wait { causes, deadline: Some(deadline), request: None }));
    }
    let message = format!(
        "too few copies have message {offset} of topic {} (visible=replicated); {consequence}; bring a copy back, \
         and try again",
        topic.name
    );
    Err(RequestError::new(Code::NoCopies, message))
}
