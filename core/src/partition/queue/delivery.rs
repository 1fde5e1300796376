//! RESERVE and CLAIM: take messages, read them from the log, and deliver them (P15).
//!
//! The reply is sent after the delivery is written to the journal, so that a killed broker forgets none.

use super::Queue;
use super::ledger::lease_table::{Delivery, QueueLimits, Reader, TakenMessage};
use super::limits::Allowance;
use crate::api::{Claim, Messages, OperationId, Reply, command};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::journal::{self, OffsetRun};
use crate::format::kept_lease::KeptLease;
use crate::format::queue_state::Extension;
use crate::io::Io;
use crate::log::LogHandle;
use crate::log::read::{self, ReadRequest};
use crate::operation::{Consumer, HandlerResult, Operation, Outcome, Output, Wait, WakeCondition};
use crate::partition::topic::{PartitionState, no_topic, report_damage};
use crate::queue_settings::QueueSetting;
use crate::units::{Instant, Offset};
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;
use core::ops::Range;

/// How long a damaged message is set aside before it is read again. The device may have had a passing failure, and
/// then the job is owed within 60 s (P22).
pub(super) const DAMAGED_MS: u64 = 30_000;
/// The same for one whose marker is no longer visible, as after a change to `visible=replicated`.
const UNDECIDED_MS: u64 = 100;

/// What a RESERVE asks for.
#[derive(Clone, Copy)]
pub(in crate::partition) struct ReserveRequest {
    pub(in crate::partition) max: u64,
    pub(in crate::partition) wait_ms: u64,
    pub(in crate::partition) lease_ms: u64,
    pub(in crate::partition) meta: bool,
    /// The reply may have the jobs of other queues too.
    pub(in crate::partition) shares_reply: bool,
    /// Set for a share consumer. It gets its messages in the order of their offsets, and asks again by itself if none
    /// of them could be delivered.
    pub(in crate::partition) share_bytes_max: Option<u64>,
}

impl ReserveRequest {
    /// Whether its client takes a reply without messages for an empty queue.
    fn is_poll(&self) -> bool {
        self.wait_ms == 0 && !self.shares_reply && self.share_bytes_max.is_none()
    }
}

/// What messages are read for.
enum ReadPurpose {
    Reserve {
        request: ReserveRequest,
        /// When its wait ends.
        deadline: Instant,
        /// Messages that were removed before they were ever delivered.
        gap: Option<Range<Offset>>,
    },
    Claim(ClaimRequest),
}

/// What a CLAIM asks for.
pub(in crate::partition) struct ClaimRequest {
    pub(in crate::partition) claim: Claim,
    /// When its leases end.
    pub(in crate::partition) until: Instant,
    pub(in crate::partition) meta: bool,
    /// The reply may have the jobs of other queues too.
    pub(in crate::partition) shares_reply: bool,
}

/// The result of reading messages.
pub(super) struct DeliveryResult {
    op: Operation,
    purpose: ReadPurpose,
    taken: Vec<TakenMessage>,
    read: ReadMessages,
}

#[derive(Debug, Default)]
struct ReadMessages {
    messages: Messages,
    /// The offsets of the messages, in ascending order.
    offsets: Vec<Offset>,
    /// The offsets that can't be read, with the reasons.
    damaged: Vec<(Range<Offset>, RequestError)>,
    has_job_header: bool,
    hidden: Vec<Range<u64>>,
    /// Offsets that wait for the outcome of a transaction.
    undecided: Vec<Range<u64>>,
}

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
        if worker.is_some() && (op.caller.usage().token.is_some() || !self.leases.still_running.is_empty()) {
            self.note_caller(&op.caller);
        }
        if topic.is_paused(&self.name) || self.unforced_reset.is_some() {
            return Ok(Outcome::no_messages(&cx.config, now, waits_for, request.wait_ms));
        }
        if let Some(wait) = self.journal.flush_or_wait(cx, &self.leases) {
            return Ok(wait);
        }
        let consumer = op.caller.consumer();
        self.take_up_by_name(&consumer);
        let max = request.max.min(self.reservations_left(cx, op, reserved)?);
        topic.visible(cx)?;
        if request.shares_reply && self.delivers_alone(cx, topic, None) {
            return Ok(Outcome::Done(Reply::no_messages()));
        }
        let is_lone = self.is_lone_job_due(cx, topic, worker, request.share_bytes_max.is_some());
        if is_lone || self.has_lone_jobs() {
            self.lone_jobs.retain(|offset| self.leases.is_taken(*offset));
            let is_of_redis = op.is_for_streams && request.share_bytes_max.is_none();
            if !is_of_redis
                && let Some(pause) =
                    self.worker_load(cx, &op.caller, op.received).pause(cx, op, is_lone, request.wait_ms)
            {
                return Ok(pause);
            }
        }
        self.skip_removed(cx, topic, op.id);
        self.look_ahead(cx, topic);
        let (bounds, limit) = (self.bounds(cx, topic, worker), self.unseen_limit(cx, topic));
        let max = max.min(self.allowance(now).jobs());
        if max == 0 && self.leases.has_ready(limit, bounds, now) && self.wait_if_limited(now) {
            self.journal.flush(cx, &self.leases);
            self.advance(cx, topic);
            return Ok(Outcome::no_messages(&cx.config, now, waits_for, request.wait_ms));
        }
        let reader = Reader { consumer: &consumer, by: op.id };
        let mut taken = self.take(topic, max, limit, bounds, reader, now);
        if taken.is_empty() && self.leases.backlog.ready() > 0 {
            // The backlog has left room for pending messages, and these have become dead letters instead.
            taken = self.take(topic, max, limit, bounds, reader, now);
        }
        if is_lone {
            self.lone_jobs.extend(taken.first().map(|job| job.offset));
        }
        let has_none = limit <= self.leases.next() && self.leases.backlog.ready() == 0;
        if taken.is_empty() && self.gap.is_some() && !has_none {
            // No delivery follows that would write the record of the gap.
            self.journal.flush(cx, &self.leases);
        }
        let outcome = if !taken.is_empty() || (self.gap.is_some() && has_none) {
            let gap = self.gap.take();
            let deadline = now.after_ms(request.wait_ms.min(cx.config.fetch_wait_ms_max));
            Ok(self.begin_reading(cx, topic, op, taken, ReadPurpose::Reserve { request, deadline, gap }))
        } else if has_none && request.wait_ms == 0 && self.look.is_busy() {
            Ok(Outcome::wait([WakeCondition::Reads(self.key())]))
        } else if let Err(damage) = self.check_no_damage_blocks(topic) {
            Err(damage)
        } else if request.is_poll()
            && let Some(result) = topic.await_known_end(cx, self.leases.next())
        {
            result
        } else if (has_none && !self.leases.has_due(worker, now)) || self.leases.room_for_new(bounds) > 0 {
            Ok(Outcome::no_messages(&cx.config, now, waits_for, request.wait_ms))
        } else {
            Err(self.at_limit(cx, bounds))
        };
        self.advance(cx, topic);
        outcome
    }

    /// Why the messages that wait can't be delivered.
    fn at_limit(&self, cx: &Context, bounds: QueueLimits) -> RequestError {
        let (name, held, pending) = (&self.name, self.leases.held(), self.leases.pending());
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
            return cx.memory.refusal(MemoryCategory::State);
        };
        RequestError::new(Code::TooManyPending, message)
    }

    /// Takes messages that are due again, those of the backlog, and unseen ones below `limit`.
    #[inline]
    fn take(
        &mut self,
        topic: &PartitionState,
        max: u64,
        limit: Offset,
        bounds: QueueLimits,
        reader: Reader<'_>,
        now: Instant,
    ) -> Vec<TakenMessage> {
        let max = self.leases.throttle(max, bounds, now);
        if self.leases.backlog.ready() > 0 {
            let offsets = self.leases.take_from_backlog(max, bounds, now);
            if !offsets.is_empty() {
                self.journal.push(Extension::Take(journal::runs(offsets)).encode(), None);
            }
        }
        if topic.log.has_hidden() {
            return self.take_around_hidden(topic, max, limit, bounds, reader, now);
        }
        self.leases.take(max, limit, bounds, reader, now)
    }

    /// Moves the queue behind the messages that were removed before it reached them. The gap is reported with the
    /// next message. The caller has to flush the journal, or a stop would wait for that record.
    pub(super) fn skip_removed(&mut self, cx: &mut Context, topic: &PartitionState, by: OperationId) {
        self.pass_hidden(cx, topic);
        let gap = self.leases.next()..topic.log.start();
        if !gap.is_empty() && gap.end < topic.log.stable() {
            let gone = self.leases.gone(gap.clone(), by);
            self.journal.push_confirm(&gone, self.leases.floor());
            self.gap = Some(self.gap.as_ref().map_or(gap.start, |earlier| earlier.start)..gap.end);
            self.pass_hidden(cx, topic);
        }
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
        if topic.is_paused(&self.name) {
            return Ok(Outcome::Done(Reply::no_messages()));
        }
        if let Some(wait) = self.journal.flush_or_wait(cx, &self.leases) {
            return Ok(wait);
        }
        if claiming.claim.own {
            let absent = op.caller.holder().map(|holder| self.leases.jobs_of(&Consumer::Absent(holder)));
            self.take_up(&op.caller, &absent.unwrap_or_default());
        } else {
            claiming.claim.max = claiming.claim.max.min(self.reservations_left(cx, op, reserved)?);
        }
        Ok(self.claim_next(cx, topic, op, claiming).unwrap_or_else(|| Outcome::Done(Reply::no_messages())))
    }

    /// How many more messages a consumer may reserve (P13): a connection over all work queues, a name in each of them. For streams
    /// only `--max-pending` holds.
    fn reservations_left(&self, cx: &Context, op: &Operation, reserved: u64) -> Result<u64, RequestError> {
        if op.is_for_streams {
            return Ok(u64::MAX);
        }
        let consumer = &op.caller.consumer();
        let own = if let Consumer::Named(_) = consumer { self.leases.reserved_by(consumer) } else { reserved };
        u64::from(cx.config.reserved_max).checked_sub(own).filter(|left| *left > 0).ok_or_else(|| {
            let message = format!(
                "{} has {own} messages reserved, the most that --max-reserved allows; CONFIRM or ABORT some",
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
    ) -> Option<Outcome> {
        cx.io.spend(self.leases.pending() * meter::ENTRY);
        let reader = Reader { consumer: &op.caller.consumer(), by: op.id };
        let (deliveries_max, lease) = (self.deliveries_max(topic), cx.now()..claiming.until);
        let Allowance { slots, tokens } = self.allowance(cx.now());
        // A consumer that asks for its own jobs again begins none.
        if !claiming.claim.own {
            claiming.claim.max = claiming.claim.max.min(tokens);
        }
        let taken = self.leases.claim(&claiming.claim, deliveries_max, claiming.shares_reply, slots, reader, lease);
        let outcome =
            (!taken.is_empty()).then(|| self.begin_reading(cx, topic, op, taken, ReadPurpose::Claim(claiming)));
        self.advance(cx, topic);
        outcome
    }

    fn begin_reading(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        mut taken: Vec<TakenMessage>,
        purpose: ReadPurpose,
    ) -> Outcome {
        self.note_caller(&op.caller);
        if op.is_for_streams && taken.iter().any(|taken| taken.offset >= topic.log.start()) {
            self.list_member(cx, op);
        }
        let mut reply_bytes = cx.reply_bytes_max();
        if let ReadPurpose::Reserve { request: ReserveRequest { share_bytes_max: Some(bytes), .. }, .. } = purpose {
            taken.sort_unstable_by_key(|taken| taken.offset);
            reply_bytes = reply_bytes.min(bytes);
        }
        self.reading += taken.len() as u64;
        // Not the visible offset: a message that was delivered before may be above that after a restart.
        let (log, limit, op) = (topic.log.clone(), topic.log.durable(), op.clone());
        self.deliveries.spawn(cx, topic.log.in_use(), |io| async move {
            let mut read = read_taken(io, log, &op, &taken, limit, reply_bytes).await;
            read.offsets.sort_unstable();
            DeliveryResult { op, purpose, taken, read }
        });
        Outcome::Blocking { reply_bytes }
    }

    pub(super) fn delivery_ended(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        DeliveryResult { op, purpose, taken, mut read }: DeliveryResult,
    ) {
        self.reading -= taken.len() as u64;
        let mut is_screened = false;
        let cancellations = self.leases.cancellations();
        let has_cancelled = cancellations.end() > 0 && taken.iter().any(|it| cancellations.contains(it.offset.0));
        let needs_screening =
            read.has_job_header || has_cancelled || self.toml.queue.get_or_default(QueueSetting::ExpireMs) > 0;
        if needs_screening && !self.log().is_deleted() {
            let out = self.screen(cx, topic, op.id, &mut read.messages);
            read.offsets.retain(|offset| out.binary_search(&offset.0).is_err());
            is_screened = !out.is_empty() && cx.is_serving();
        }
        if !read.hidden.is_empty() && !self.log().is_deleted() {
            self.drop_hidden(&read.hidden, op.id);
            is_screened = cx.is_serving();
        }
        if !read.undecided.is_empty() {
            let is_undecided = |it: &TakenMessage| read.undecided.iter().any(|offsets| offsets.contains(&it.offset.0));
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
            ReadPurpose::Reserve { request, gap, .. } if request.share_bytes_max.is_some() => {
                if !self.reserved(cx, topic, &op, (request, gap), &taken, read) {
                    cx.outbox.answer(op.id, Reply::no_messages());
                }
            }
            ReadPurpose::Reserve { request, deadline, gap } => {
                if !self.reserved(cx, topic, &op, (request, gap), &taken, read) {
                    // Nothing could be read. If there are other messages, they are delivered now.
                    let ReserveRequest { max, wait_ms, lease_ms, meta, shares_reply, .. } = request;
                    let (topic, group) = (Some(topic.full_name().into()), self.full_name.clone());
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
        self.journal.flush(cx, &self.leases);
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
        let kept = Queue::kept_lease(&op.caller, request.lease_ms).filter(|_| request.share_bytes_max.is_none());
        let delivery = Delivery { kept, ..Delivery::new(cx.now(), read.offsets.len() as u32) };
        read.offsets.iter().for_each(|offset| self.leases.deliver(*offset, delivery, request.lease_ms));
        self.count_towards_rate(read.offsets.len(), cx.now());
        // The log says which offsets are gone. Some of them were confirmed, or another consumer still has them. Each of
        // the others is lost for this queue, and belongs to exactly one gap.
        let mut gone: Vec<OffsetRun> = Vec::new();
        read.messages.narrow_gaps(|gap| {
            let lost = self.leases.gone(Offset(gap.start)..Offset(gap.end), op.id);
            gone.extend(&lost);
            joined(&lost)
        });
        if !gone.is_empty() {
            self.journal.push_confirm(&gone, self.leases.floor());
        }
        if read.offsets.len() < taken.len() {
            self.put_back(cx, op, taken, &read.damaged, Instant::ZERO);
        }
        let mut messages = Messages::default();
        gap.into_iter().for_each(|gap| messages.push_gap(gap.start.0..gap.end.0));
        messages.append(read.messages);
        let has_reply = !messages.is_empty();
        if has_reply {
            self.answer(cx, topic, op, (&read.offsets, kept), messages, request.meta);
        }
        has_reply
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
            !read.offsets.is_empty() && read.offsets.iter().all(|offset| self.leases.is_read_by(*offset, op.id));
        let kept = Queue::kept_lease(&op.caller, now.ms_until(claiming.until));
        if is_complete {
            let delivery = Delivery { kept, ..Delivery::new(now, read.offsets.len() as u32) };
            read.offsets.iter().for_each(|offset| self.leases.deliver(*offset, delivery, 0));
            self.count_towards_rate(if claiming.claim.own { 0 } else { read.offsets.len() }, now);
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
            // None of them can be read, but others may follow. Otherwise the client would get the same ones each time,
            // and never one behind them.
            claiming.claim.from = taken.last().map_or(Offset(0), |last| last.offset + 1).max(topic.log.start()).0;
            goes_on &= claiming.claim.only.is_empty();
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
        let is_there =
            |consumer: &Consumer| !matches!(consumer, Consumer::Connection(id) if !self.callers.contains_key(id));
        for &TakenMessage { offset, .. } in taken {
            if self.leases.is_read_by(offset, op.id) {
                let damage = damaged.iter().find(|(offsets, _)| offsets.contains(&offset));
                self.leases.put_back(offset, damage.map_or(due, |_| cx.now().after_ms(DAMAGED_MS)), is_there);
                if let Some((_, damage)) = damage.filter(|_| self.leases.mark_damaged(offset)) {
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
        let reply = Reply::Messages { messages, meta };
        if offsets.is_empty() {
            return cx.outbox.answer(op.id, reply);
        }
        let mut runs = journal::runs(offsets.iter().map(|offset| offset.0));
        if let Some(kept) = kept {
            runs.push(kept.as_run());
        }
        self.journal.push(journal::encode_reserve(&runs), Some(op.id));
        cx.outbox.push(op.id, Output::Held(reply));
    }
}

/// Reads the messages that were taken for a consumer, in the same order, until the reply has about `bytes_max`.
/// They don't depend on each other, so this goes on after a damaged message.
async fn read_taken(
    io: Io,
    log: LogHandle,
    op: &Operation,
    taken: &[TakenMessage],
    Offset(limit): Offset,
    mut bytes_max: u64,
) -> ReadMessages {
    let (mut read, mut hint) = (ReadMessages::default(), None);
    for run in taken.chunk_by(|one, next| one.offset + 1 == next.offset) {
        let Offset(begin) = run[0].offset;
        let end = begin + run.len() as u64;
        // Skip what lies in a gap that was found already. Runs come in the order of their due times, not of their
        // offsets, so any of the gaps can match.
        let mut first = read.messages.gaps().find(|gap| gap.contains(&begin)).map_or(begin, |gap| gap.end);
        while first < end {
            if bytes_max == 0 {
                return read;
            }
            let request =
                ReadRequest { next: first, limit: end.min(limit), messages_max: end - first, bytes_max, hint };
            let mut delivered = op.caller.read(&io, &log, request, read::ReadOptions::default()).await;
            hint = delivered.hint;
            let gaps = Vec::from_iter(delivered.messages.gaps());
            let is_gone = |offset: &u64| gaps.iter().any(|gap| gap.contains(offset));
            let mut offsets: Vec<u64> = (first..delivered.next.min(end)).filter(|offset| !is_gone(offset)).collect();
            if !delivered.hidden.is_empty() {
                offsets.retain(|offset| !delivered.is_hidden(*offset));
                read.hidden.append(&mut delivered.hidden);
            }
            read.messages.push_deliveries(offsets.iter().map(|offset| run[(offset - begin) as usize].deliveries));
            read.offsets.extend(offsets.into_iter().map(Offset));
            read.has_job_header |= delivered.has_job_header;
            read.messages.append(core::mem::take(&mut delivered.messages));
            (first, bytes_max) = (delivered.next, bytes_max.saturating_sub(delivered.bytes));
            if delivered.damage.is_some() {
                first = read::next_readable(&io, &log, &delivered, end).await;
                read.damaged.extend(delivered.damage.map(|damage| (Offset(delivered.next)..Offset(first), damage)));
            } else if delivered.is_undecided {
                read.undecided.push(first..end);
                break;
            } else if first < end {
                return read;
            }
        }
    }
    read
}

/// Joins runs that follow each other.
fn joined(runs: &[OffsetRun]) -> Vec<Range<u64>> {
    let mut joined: Vec<Range<u64>> = Vec::new();
    for (first, count) in runs {
        let end = first + u64::from(*count);
        match joined.last_mut() {
            Some(last) if last.end == *first => last.end = end,
            _ => joined.push(*first..end),
        }
    }
    joined
}
