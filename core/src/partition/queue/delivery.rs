//! RESERVE and CLAIM: take messages, read them from the log, and deliver them (P15).
//!
//! The reply is sent after the delivery is written to the journal, so that a killed broker forgets none.
//!
//! The leases of a consumer with a name, and of a connection that has sent `WORKER` with a token, outlast a restart.
//! The record of a reservation names the holder, and is written before the reply. It is not forced.
//!
//! | if the broker ends | the start finds | and the job |
//! |---|---|---|
//! | before that record is written, or a power loss takes it | no lease | is delivered again |
//! | after it | the lease | waits for its holder, for one lease |
//! | after the lease has ended, and before the record of that is written | the lease | waits in vain, for one lease |
//!
//! A later delivery comes later in the journal, so no start finds a lease beside a newer one.

use super::Queue;
use super::callers::kept_lease;
use super::ledger::{ClaimLimits, Delivery, QueueLimits, Reader, TakenMessage};
use super::limits::Allowance;
use super::reads::{ClaimRequest, DAMAGED_MS, DeliveryResult, ReadMessages, ReadPurpose, ReserveRequest};
use super::screening::Withheld;
use crate::api::{Claim, Messages, PartitionLabel, PartitionName, Reply, TakenFrom, command};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::journal;
use crate::format::kept_lease::KeptLease;
use crate::format::{layout, names};
use crate::operation::{Consumer, HandlerOutcome, HandlerResult, Operation, Output, Wait, WakeCondition};
use crate::ordered::OrderedSet;
use crate::partition::topic::{PartitionState, no_topic, report_damage};
use crate::units::{Instant, Offset};
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;
use core::ops::Range;

/// How long a message is set aside whose marker is no longer visible, as after a change to `visible=replicated`.
const UNDECIDED_MS: u64 = 100;

impl Queue {
    /// `reserved`: how many messages the connection has without a name, in all work queues.
    pub(in crate::partition) fn reserve(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        request: ReserveRequest,
        reserved: u64,
    ) -> HandlerResult {
        let (now, waits_for) = (cx.now(), [WakeCondition::Message(self.key())]);
        let worker = op.caller.usage().worker;
        // Lists show a worker before its first job, and it is not woken for a job that it still runs.
        if worker.is_some() && (op.caller.usage().token.is_some() || !self.leases().still_running().is_empty()) {
            self.callers.add(&op.caller);
        }
        if self.is_paused(topic) || self.ledger.awaits_force() {
            return Ok(HandlerOutcome::no_messages(&cx.config, now, waits_for, request.wait_ms));
        }
        if let Some(wait) = self.ledger.flush_or_wait(cx) {
            return Ok(wait);
        }
        let consumer = op.caller.consumer();
        self.ledger.leases_mut().take_up_by_name(&consumer);
        let max = request.max.min(self.reservations_left(cx, op, reserved)?);
        topic.visible(cx)?;
        self.ledger.leases_mut().settle_turns(now);
        if request.shares_reply && self.delivers_alone(cx, topic, None) {
            return Ok(HandlerOutcome::Done(Reply::no_messages()));
        }
        let is_lone = self.is_lone_job_due(cx, topic, worker, request.share_bytes_max.is_some());
        let is_suspect = is_lone && self.is_suspect_due(cx, topic, worker);
        if is_lone || self.has_lone_jobs() {
            self.lone_jobs.forget_ended(self.ledger.leases());
            let keeps_failed_jobs = op.has_stream_rules && request.share_bytes_max.is_none();
            if !keeps_failed_jobs
                && let Some(pause) =
                    self.worker_load(cx, &op.caller, op.received).pause(cx, op, is_lone, request.wait_ms)
            {
                return Ok(pause);
            }
        }
        self.ledger.skip_removed(cx, topic, op.id);
        self.look_ahead.advance(cx, topic, &mut self.ledger, &self.name);
        if self.look_ahead.must_catch_up(topic, self.ledger.leases()) {
            self.ledger.flush(cx);
            return Ok(HandlerOutcome::wait([WakeCondition::Reads(self.key())]));
        }
        let (bounds, limit) = (self.bounds(cx, topic, worker), self.look_ahead.unseen_limit(cx, topic, self.leases()));
        let max = max.min(self.limits.allowance(self.load(), now).jobs());
        if max == 0 && self.leases().has_ready(limit, bounds, now) && self.limits.wait_if_limited(self.load(), now) {
            self.ledger.flush(cx);
            self.advance(cx, topic);
            return Ok(HandlerOutcome::no_messages(&cx.config, now, waits_for, request.wait_ms));
        }
        let reader = Reader { consumer: &consumer, by: op.id };
        let mut taken = self.ledger.take(topic, max, limit, bounds, reader, now);
        if taken.is_empty() && self.leases().has_ready_in_backlog(worker, now) {
            // The backlog has left room for pending messages, and these have become dead letters instead.
            taken = self.ledger.take(topic, max, limit, bounds, reader, now);
        }
        if is_lone && let Some(job) = taken.first() {
            self.lone_jobs.add(self.ledger.leases(), job.offset, is_suspect);
        }
        let has_none = limit <= self.leases().next() && !self.leases().has_ready_in_backlog(worker, now);
        if taken.is_empty() && self.ledger.has_gap() && !has_none {
            // No delivery follows that would write the record of the gap.
            self.ledger.flush(cx);
        }
        let outcome = if !taken.is_empty() || (self.ledger.has_gap() && has_none) {
            let gap = self.ledger.take_gap();
            let deadline = now.after_ms(request.wait_ms.min(cx.config.fetch_wait_ms_max));
            Ok(self.begin_reading(cx, topic, op, taken, ReadPurpose::Reserve { request, deadline, gap }))
        } else if has_none && request.wait_ms == 0 && self.look_ahead.is_busy() {
            Ok(HandlerOutcome::wait([WakeCondition::Reads(self.key())]))
        } else if let Err(damage) = self.look_ahead.check_no_damage_blocks(topic, self.leases(), &self.name) {
            Err(damage)
        } else if request.is_poll()
            && let Some(result) = topic.await_known_end(cx, self.leases().next())
        {
            result
        } else if (has_none && !self.leases().has_due(worker, now)) || self.leases().room_for_new(bounds) > 0 {
            Ok(HandlerOutcome::no_messages(&cx.config, now, waits_for, request.wait_ms))
        } else {
            Err(self.at_limit(cx, bounds))
        };
        self.advance(cx, topic);
        outcome
    }

    /// Why the messages that wait can't be delivered.
    fn at_limit(&self, cx: &Context, bounds: QueueLimits) -> RequestError {
        let (name, held, pending) = (&self.name, self.leases().held(), self.leases().pending());
        let message = if held >= bounds.held_max {
            format!(
                "work queue {name} has {held} messages that were reserved and are not confirmed, the most that \
                 --max-pending allows"
            )
        } else if pending >= journal::PENDING_CEILING {
            format!(
                "work queue {name} has {pending} messages that are reserved or wait for a retry, the most that a \
                 queue can have; cancel some, or set max-deliveries"
            )
        } else {
            return cx.memory.full_error(MemoryCategory::State);
        };
        RequestError::new(Code::TooManyPending, message)
    }

    /// Delivers messages again that were delivered and are not confirmed: those that this consumer has, because the reply
    /// may have been lost with its connection, or those that others have had for too long.
    pub(in crate::partition) fn claim(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        mut claiming: ClaimRequest,
        reserved: u64,
    ) -> HandlerResult {
        if self.is_paused(topic) {
            return Ok(HandlerOutcome::Done(Reply::no_messages()));
        }
        if let Some(wait) = self.ledger.flush_or_wait(cx) {
            return Ok(wait);
        }
        if claiming.claim.own {
            let absent = op.caller.holder().map(|holder| self.leases().jobs_of(&Consumer::Absent(holder)));
            self.take_up(&op.caller, &absent.unwrap_or_default());
        } else {
            claiming.claim.max = claiming.claim.max.min(self.reservations_left(cx, op, reserved)?);
        }
        Ok(self.claim_next(cx, topic, op, claiming).unwrap_or_else(|| HandlerOutcome::Done(Reply::no_messages())))
    }

    /// How many more messages a consumer may reserve (P13): a connection over all work queues, a name in each of them. For streams
    /// only `--max-pending` holds.
    fn reservations_left(&self, cx: &Context, op: &Operation, reserved: u64) -> Result<u64, RequestError> {
        if op.has_stream_rules {
            return Ok(u64::MAX);
        }
        let consumer = &op.caller.consumer();
        let own = if let Consumer::Named(_) = consumer { self.leases().reserved_by(consumer) } else { reserved };
        u64::from(cx.config.reserved_max).checked_sub(own).filter(|left| *left > 0).ok_or_else(|| {
            let message = format!(
                "{} has {own} messages reserved, the most that --max-reserved allows; confirm or abort some",
                consumer.as_sender()
            );
            RequestError::new(Code::TooManyReserved, message)
        })
    }

    /// Reads the next messages for a CLAIM. `None`: there are none.
    fn claim_next(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        mut claiming: ClaimRequest,
    ) -> Option<HandlerOutcome> {
        cx.io.spend(self.leases().pending() * meter::ENTRY);
        let reader = Reader { consumer: &op.caller.consumer(), by: op.id };
        let (deliveries_max, lease) = (self.settings.deliveries_max(topic), cx.now()..claiming.until);
        let Allowance { slots, tokens } = self.limits.allowance(self.load(), cx.now());
        // A consumer that asks for its own jobs again begins none.
        if !claiming.claim.own {
            claiming.claim.max = claiming.claim.max.min(tokens);
        }
        let limits = ClaimLimits { free_slots: slots, spends_tokens: !claiming.claim.own };
        let leases = self.ledger.leases_mut();
        let taken = leases.claim(&claiming.claim, deliveries_max, claiming.shares_reply, limits, reader, lease);
        let outcome =
            (!taken.is_empty()).then(|| self.begin_reading(cx, topic, op, taken, ReadPurpose::Claim(claiming)));
        self.advance(cx, topic);
        outcome
    }

    /// Gives the caller new leases as a CLAIM does. The messages are not read, so that is no delivery.
    pub(in crate::partition) fn reassign(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        (claim, lease_ms): (&Claim, u64),
    ) -> HandlerOutcome {
        if self.is_paused(topic) {
            return HandlerOutcome::Done(Reply::Reassigned(Vec::new()));
        }
        if let Some(wait) = self.ledger.flush_or_wait(cx) {
            return wait;
        }
        let reader = Reader { consumer: &op.caller.consumer(), by: op.id };
        let (slots, lease) =
            (self.limits.allowance(self.load(), cx.now()).slots, cx.now()..cx.now().after_ms(lease_ms));
        let limits = ClaimLimits { free_slots: slots, spends_tokens: false };
        let taken = self.ledger.leases_mut().claim(claim, None, false, limits, reader, lease);
        let size = taken.len() as u32;
        let kept = kept_lease(&op.caller, lease_ms);
        let mut offsets = Vec::from_iter(taken.iter().map(|taken| taken.offset));
        offsets.retain(|offset| self.ledger.leases_mut().reassign(*offset, cx.now(), size, kept));
        let reply = Reply::Reassigned(offsets.iter().map(|offset| offset.0).collect());
        let Some(kept) = kept.filter(|_| !offsets.is_empty()) else {
            self.advance(cx, topic);
            return HandlerOutcome::Done(reply);
        };
        self.list_member(cx, op);
        // The reply waits until these records are written. Before that a start finds the earlier holders, or none.
        cx.outbox.push(op.id, Output::Held(reply));
        self.ledger.record_leases(cx, &offsets, kept, op.id);
        self.advance(cx, topic);
        HandlerOutcome::Pending
    }

    fn begin_reading(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        taken: Vec<TakenMessage>,
        purpose: ReadPurpose,
    ) -> HandlerOutcome {
        self.callers.add(&op.caller);
        if op.has_stream_rules && taken.iter().any(|taken| taken.offset >= topic.log.start()) {
            self.list_member(cx, op);
        }
        HandlerOutcome::Blocking { reply_bytes: self.reads.begin(cx, topic, op, taken, purpose) }
    }

    fn list_member(&mut self, cx: &Context, op: &Operation) {
        if let (true, Consumer::Named(name)) = (op.has_stream_rules, op.caller.consumer()) {
            self.members.see(cx, name);
        }
    }

    // ---- the end of a read ----

    pub(super) fn delivery_ended(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        DeliveryResult { op, purpose, taken, mut read }: DeliveryResult,
    ) {
        let mut is_screened = false;
        let cancellations = self.leases().cancellations();
        let has_cancelled = cancellations.end() > 0 && taken.iter().any(|it| cancellations.contains(it.offset.0));
        let lacks_key = taken.iter().any(|it| self.leases().backlog().has_skipped_key(it.offset));
        let needs_screening = read.has_job_header || has_cancelled || lacks_key || self.settings.expire_ms().is_some();
        if needs_screening && !self.log().is_deleted() {
            let withheld = Withheld::find(cx, &self.name, &self.settings, self.leases(), op.id, &read.messages);
            let out = withheld.remove_from(cx, topic, &mut self.ledger, &mut self.look_ahead, &mut read.messages);
            read.offsets.retain(|offset| out.binary_search(offset).is_err());
            is_screened = !out.is_empty() && cx.is_serving();
        }
        if !read.hidden.is_empty() && !self.log().is_deleted() {
            self.ledger.drop_hidden(&read.hidden, op.id);
            is_screened = cx.is_serving();
        }
        if !read.undecided.is_empty() {
            let is_undecided = |it: &TakenMessage| read.undecided.iter().any(|offsets| offsets.contains(&it.offset));
            let undecided = Vec::from_iter(taken.iter().copied().filter(is_undecided));
            self.put_back(cx, &op, &undecided, &[], cx.now().after_ms(UNDECIDED_MS));
        }
        match purpose {
            _ if !op.caller.is_connected() => self.put_back(cx, &op, &taken, &[], cx.now()),
            // Nobody could confirm the messages.
            _ if self.log().is_deleted() && !topic.log.is_deleted() => {
                self.put_back(cx, &op, &taken, &[], cx.now());
                cx.outbox.refuse(op.id, RequestError::new(Code::NoGroup, "the work queue was deleted meanwhile"));
            }
            // Some may not be due, or be the retries of another queue (P15).
            _ if self.log().is_deleted() && needs_screening => {
                self.put_back(cx, &op, &taken, &[], cx.now());
                cx.outbox.refuse(op.id, no_topic(topic.full_name()));
            }
            ReadPurpose::Reserve { request, gap, .. }
                if request.share_bytes_max.is_some() || op.place_in_take.is_some() =>
            {
                if !self.reserved(cx, topic, &op, (request, gap), &taken, read) {
                    cx.outbox.answer(op.id, Reply::no_messages());
                }
            }
            ReadPurpose::Reserve { request, deadline, gap } => {
                if !self.reserved(cx, topic, &op, (request, gap), &taken, read) {
                    // Nothing could be read. If there are other messages, they are delivered now.
                    let ReserveRequest { max, wait_ms, lease_ms, meta, shares_reply, .. } = request;
                    let (topic, group) = (Some(topic.full_name().into()), self.name.escaped().into());
                    let runs_again = is_screened || (op.is_in_rotation && cx.is_serving());
                    let wait_ms = if runs_again { cx.now().ms_until(deadline) } else { wait_ms };
                    let lease_ms = Some(lease_ms);
                    let request =
                        command::Reserve { topic, group, makes: false, max, wait_ms, lease_ms, meta, shares_reply }
                            .into();
                    if runs_again {
                        cx.notify(Notice::Continue(Box::new((op, request))));
                    } else {
                        let (causes, request) =
                            (Vec::from([WakeCondition::Message(self.key())]), Some(Box::new(request)));
                        cx.notify(Notice::Park(Box::new((op, Wait { causes, deadline: Some(deadline), request }))));
                        cx.notify(Notice::Ready(self.key()));
                    }
                }
            }
            ReadPurpose::Claim(claiming) => self.claimed(cx, topic, &op, claiming, &taken, read),
        }
        self.ledger.flush(cx);
        // The queue is not moved while messages are read.
        topic.wake(cx, &WakeCondition::Reads(self.key()));
        self.advance(cx, topic);
    }

    /// Answers a RESERVE. Returns false if there is nothing to answer with.
    fn reserved(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        op: &Operation,
        (request, gap): (ReserveRequest, Option<Range<Offset>>),
        taken: &[TakenMessage],
        mut read: ReadMessages,
    ) -> bool {
        // A restart ends the session in which a member of a share group could acknowledge, so it keeps no lease.
        let kept = kept_lease(&op.caller, request.lease_ms).filter(|_| request.share_bytes_max.is_none());
        let delivery = Delivery { kept, ..Delivery::new(cx.now(), read.offsets.len() as u32) };
        read.offsets.iter().for_each(|offset| self.ledger.leases_mut().deliver(*offset, delivery, request.lease_ms));
        self.limits.count_towards_rate(read.offsets.len(), cx.now());
        self.ledger.drop_removed(&mut read.messages, op.id);
        if read.offsets.len() < taken.len() {
            self.put_back(cx, op, taken, &read.damaged, Instant::ZERO);
        }
        let mut messages = Messages::default();
        gap.into_iter().for_each(|gap| messages.push_gap(gap.start.0..gap.end.0));
        messages.append(read.messages);
        let has_reply = !messages.is_empty();
        if has_reply {
            if let Some(place) = op.place_in_take {
                let from = self.taken_from(cx, topic, op, place, request.lease_ms);
                cx.outbox.push(op.id, Output::Label(PartitionLabel::Taken(Box::new(from))));
            }
            self.answer(cx, topic, op, (&read.offsets, kept), messages, request.meta);
        }
        has_reply
    }

    fn taken_from(&self, cx: &Context, topic: &PartitionState, op: &Operation, place: u16, lease_ms: u64) -> TakenFrom {
        let name = topic.full_name();
        let of_dead_letters = layout::origin_of_dead_letters(name).and_then(names::split_partition);
        let index = of_dead_letters.map(|(_, index)| index).or(topic.part.as_ref().map(|part| part.index));
        let worker = op.caller.usage().worker;
        TakenFrom {
            log: PartitionName { name: name.into(), index: index.unwrap_or(0) },
            place,
            lease_ms,
            timeout_ms: self.settings.timeout_ms().unwrap_or(0),
            retry_ms: self.leases().backoff().first_ms,
            has_more: self.can_deliver_to(cx, topic, worker),
        }
    }

    fn claimed(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        op: &Operation,
        mut claiming: ClaimRequest,
        taken: &[TakenMessage],
        mut read: ReadMessages,
    ) {
        let now = cx.now();
        // Somebody can have confirmed a message while they were read. Then the others are read again. If the new lease
        // has run out meanwhile, nothing is delivered, and the client can ask again.
        let is_complete =
            !read.offsets.is_empty() && read.offsets.iter().all(|offset| self.leases().is_read_by(*offset, op.id));
        let kept = kept_lease(&op.caller, now.ms_until(claiming.until));
        if is_complete {
            let delivery = Delivery { kept, ..Delivery::new(now, read.offsets.len() as u32) };
            read.offsets.iter().for_each(|offset| self.ledger.leases_mut().deliver(*offset, delivery, 0));
            self.limits.count_towards_rate(if claiming.claim.own { 0 } else { read.offsets.len() }, now);
        }
        // What did not fit into the reply, is damaged, or is gone from the log goes back to whoever had it.
        self.put_back(cx, op, taken, &[], now);
        if is_complete {
            // The next RESERVE reports what is gone from the log.
            read.messages.narrow_gaps(|_| Vec::new());
            return self.answer(cx, topic, op, (&read.offsets, kept), read.messages, claiming.meta);
        }
        let mut goes_on = now < claiming.until;
        if read.offsets.is_empty() {
            // Others may follow those that can't be read. Otherwise the client would get the same ones each time, and
            // never one after them. The read can also have stopped before the last ones.
            let unreadable = taken.iter().take_while(|it| read.has_found_unreadable(it.offset)).count();
            let passed = if unreadable == 0 { taken } else { &taken[..unreadable] };
            let Claim { from, only, .. } = &mut claiming.claim;
            *from = passed.last().map_or(Offset(0), |last| last.offset + 1).max(topic.log.start()).0;
            if !only.is_empty() {
                let passed = OrderedSet::from_iter(passed.iter().map(|it| it.offset.0));
                only.retain(|offset| !passed.contains(offset));
                goes_on &= !only.is_empty();
            }
        }
        if !(goes_on && self.claim_next(cx, topic, op, claiming).is_some()) {
            cx.outbox.answer(op.id, Reply::no_messages());
        }
    }

    /// Puts back what was taken and not delivered, to be delivered from `due` on. Damaged messages are set aside.
    fn put_back(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        taken: &[TakenMessage],
        damaged: &[(Range<Offset>, RequestError)],
        due: Instant,
    ) {
        let is_there = |consumer: &Consumer| self.callers.is_present(consumer);
        for &TakenMessage { offset, .. } in taken {
            if self.leases().is_read_by(offset, op.id) {
                let damage = damaged.iter().find(|(offsets, _)| offsets.contains(&offset));
                let due = damage.map_or(due, |_| cx.now().after_ms(DAMAGED_MS));
                self.ledger.leases_mut().put_back(offset, due, is_there);
                if let Some((_, damage)) = damage.filter(|_| self.ledger.leases_mut().mark_damaged(offset)) {
                    report_damage(cx, damage);
                }
            }
        }
    }

    /// Records the deliveries, and holds the reply until that is written.
    fn answer(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        op: &Operation,
        (offsets, kept): (&[Offset], Option<KeptLease>),
        messages: Messages,
        meta: bool,
    ) {
        topic.delivered += messages.count();
        self.running.delivered(self.ledger.leases(), &messages, self.settings.keep_results_ms().is_some());
        let reply = Reply::Messages { messages, meta };
        if offsets.is_empty() {
            return cx.outbox.answer(op.id, reply);
        }
        self.ledger.record_delivery(offsets, kept, op.id);
        cx.outbox.push(op.id, Output::Held(reply));
    }
}
