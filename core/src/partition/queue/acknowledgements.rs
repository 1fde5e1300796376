//! What a member of a share group does with its jobs: accept, release, reject and renew (P15).
//!
//! | if the power fails | an accepted job | a rejected job |
//! |---|---|---|
//! | before the journal is forced, and so before the reply | may be delivered again | may be delivered again |
//! | after that | is confirmed | is dying, and the start moves it to the dead letters |

use super::Queue;
use crate::api::{AcknowledgeType, Acknowledgement, Level, Reply};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::log::admit::JournalAppend;
use crate::log::commit::PendingReply;
use crate::operation::{Consumer, HandlerOutcome, HandlerResult, Operation, Output, ReplyAt};
use crate::partition::topic::PartitionState;
use crate::units::Offset;
use alloc::format;
use alloc::vec::Vec;

/// The error of the dead letter.
const REJECTED: &str = "rejected by a share consumer";
/// A queue with neither a retry delay nor a limit waits so long after a job's fifth delivery, and after each later one.
const DELIVERIES_WITHOUT_DELAY: u32 = 5;
const FALLBACK_DELAY_MS: u64 = 1_000;

impl Queue {
    /// The ranges are in order, and don't overlap. `None`: they have taken effect, and [`Queue::await_force`] gives the
    /// reply.
    pub(in crate::partition) fn acknowledge(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        acknowledgements: &[Acknowledgement],
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        let consumer = op.caller.consumer();
        for Acknowledgement { offsets, .. } in acknowledgements.iter().filter(|it| it.verdict != AcknowledgeType::Renew)
        {
            self.ledger.leases_mut().overdue_mut().count_answers(&consumer, offsets.end - offsets.start);
        }
        let [mut accepted, mut released, mut rejected, mut renewed] = [const { Vec::new() }; 4];
        for Acknowledgement { offsets, verdict } in acknowledgements {
            let list = match verdict {
                AcknowledgeType::Accept => &mut accepted,
                // It is a dead letter already.
                AcknowledgeType::Reject if layout::is_of_dead_letters(&topic.name) => &mut accepted,
                AcknowledgeType::Reject => &mut rejected,
                AcknowledgeType::Release => &mut released,
                AcknowledgeType::Renew => &mut renewed,
            };
            for offset in offsets.clone().map(Offset) {
                if self.leases().holder(offset) != Some(&consumer) {
                    let message = format!(
                        "this member does not have offset {offset}; its lock may have expired; nothing in this \
                         partition was acknowledged"
                    );
                    return Err(RequestError::new(Code::NotReserved, message));
                }
                list.push(offset);
            }
            cx.io.spend((offsets.end - offsets.start) * meter::ENTRY);
        }
        if let Some(wait) = self.ledger.flush_or_wait(cx) {
            return Ok(Some(wait));
        }
        if !accepted.is_empty() {
            match self.ledger.append_confirmation(cx, &accepted) {
                JournalAppend::At(at) => self.finish(cx, topic, &accepted, at, false),
                JournalAppend::Later => return Ok(Some(self.ledger.wait_for_space(cx))),
                JournalAppend::Full => return Err(self.no_space()),
            }
        }
        self.ledger.reject_all(&rejected, REJECTED);
        for offset in released {
            let delay_ms = self.release_delay_ms(cx, topic, self.leases().deliveries(offset));
            self.ledger.give_back(cx, offset, delay_ms, self.settings.deliveries_max(topic));
        }
        let lease_ms = self.settings.lease_ms(cx, None);
        for offset in renewed {
            self.ledger.leases_mut().extend(offset, cx.now(), lease_ms);
        }
        self.ledger.flush(cx);
        self.advance(cx, topic);
        Ok((accepted.is_empty() && rejected.is_empty()).then(|| HandlerOutcome::Done(Reply::Done)))
    }

    /// Other workers choose a delay if the queue has none. Kafka's clients can't, and would spin on a job that fails.
    fn release_delay_ms(&self, cx: &Context, topic: &PartitionState, deliveries: u32) -> u64 {
        match self.leases().backoff().delay_ms(deliveries) {
            0 if deliveries >= DELIVERIES_WITHOUT_DELAY && self.settings.deliveries_max(topic).is_none() => {
                FALLBACK_DELAY_MS.min(cx.config.delay_ms_max)
            }
            delay_ms => delay_ms,
        }
    }

    /// Answers with a [`Reply::Confirmed`] when all that has taken effect is forced, and with copies replicated.
    pub(in crate::partition) fn await_force(&mut self, cx: &mut Context, op: &Operation) -> HandlerResult {
        if let Some(wait) = self.ledger.flush_or_wait(cx) {
            return Ok(wait);
        }
        if self.ledger.journal().is_behind() {
            let message = format!("no room in the journal of work queue {}; the jobs may come again", self.name);
            return Err(RequestError::new(Code::DiskFull, message));
        }
        if self.log().durable() < self.log().next() {
            self.log().gather(&mut op.caller.usage().batch);
            self.answer_when_safe(cx, op, self.log().next() - 1);
        } else {
            cx.answer_at(cx.awaits_copies().then_some(Level::Replicated), ReplyAt::confirmed(op.id, 0));
        }
        Ok(HandlerOutcome::Pending)
    }

    /// Answers when the journal is forced, and with copies replicated, up to and including the record `at`.
    pub(super) fn answer_when_safe(&self, cx: &mut Context, op: &Operation, at: Offset) {
        let answer = if cx.awaits_copies() && !op.is_held_change {
            PendingReply::Confirmed { count: 0, named: Some(Level::Replicated) }
        } else {
            cx.outbox.push(op.id, Output::Held(Reply::Confirmed { count: 0, level: None }));
            PendingReply::held(op)
        };
        self.log().wait(Level::Durable, at, op.id, answer);
        cx.pump_soon(self.key());
    }

    /// The session of a member has ended.
    pub(in crate::partition) fn release_all(&mut self, cx: &mut Context, topic: &PartitionState, consumer: &Consumer) {
        let deliveries_max = self.settings.deliveries_max(topic).filter(|_| cx.is_serving());
        self.ledger.leases_mut().give_back_all(consumer, cx.now(), deliveries_max);
        if let Consumer::Named(name) = consumer {
            self.members.forget(name);
        }
        self.advance(cx, topic);
    }
}
