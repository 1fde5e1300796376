//! The state of one pending message, and the rules that depend on nothing else.

use crate::api::OperationId;
use crate::event::Now;
use crate::format::backlog::BacklogEntry;
use crate::format::journal::{PendingDeadLetter, Reason};
use crate::format::kept_lease::KeptLease;
use crate::operation::Consumer;
use crate::units::Instant;
use alloc::boxed::Box;
use core::num::NonZeroU8;

/// The state of a pending message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum LeaseState {
    /// It ends with `deliver` or `put_back`. The delivery is not counted before.
    Reading {
        consumer: Consumer,
        by: OperationId,
        claim: Option<Box<Claimed>>,
    },
    Leased {
        consumer: Consumer,
        until: Instant,
        delivery: Delivery,
    },
    Ready {
        due: Instant,
    },
    Dying(PendingDeadLetter),
}

/// The reply with which a consumer has got a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::partition::queue) struct Delivery {
    pub(crate) at: Instant,
    /// How many messages it had.
    pub(crate) size: u32,
    /// Set if its lease outlasts a restart.
    pub(crate) kept: Option<KeptLease>,
    /// It was made before the broker has started. `at` is the time of that start.
    pub(crate) spans_restart: bool,
}

impl Delivery {
    #[inline]
    pub(crate) fn new(at: Instant, size: u32) -> Delivery {
        Delivery { at, size, kept: None, spans_restart: false }
    }
}

/// What a CLAIM adds to [`LeaseState::Reading`]. Its lease begins at once, because the message was delivered before:
/// whoever has processed it must be able to confirm it during the read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Claimed {
    pub(super) until: Instant,
    /// What the message goes back to if it is not delivered after all.
    pub(super) before: Pending,
}

impl LeaseState {
    /// Who has the message, or is about to get it.
    pub(super) fn consumer(&self) -> Option<&Consumer> {
        match self {
            LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => Some(consumer),
            LeaseState::Ready { .. } | LeaseState::Dying(_) => None,
        }
    }

    /// When its lease ends, if it has one.
    pub(super) fn lease(&self) -> Option<Instant> {
        match self {
            LeaseState::Leased { until, .. } => Some(*until),
            LeaseState::Reading { claim: Some(claim), .. } => Some(claim.until),
            _ => None,
        }
    }

    pub(super) fn delivery(&self) -> Option<Delivery> {
        if let LeaseState::Leased { delivery, .. } = self { Some(*delivery) } else { None }
    }

    /// When the timeout of its queue takes it from its consumer.
    #[inline]
    pub(super) fn deadline(&self, timeout_ms: Option<u64>) -> Option<Instant> {
        timeout_ms.and_then(|timeout_ms| Some(self.delivery()?.at.after_ms(timeout_ms)))
    }

    /// When its consumer loses it, by its lease or by that timeout.
    #[inline]
    pub(super) fn end(&self, timeout_ms: Option<u64>) -> Option<Instant> {
        self.lease().map(|until| until.min(self.deadline(timeout_ms).unwrap_or(until)))
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Pending {
    pub(super) deliveries: u32,
    /// How its last delivery has ended.
    pub(super) reason: Reason,
    /// When it was delivered last, or its lease was extended. After a restart: when the broker has started.
    pub(super) since: Instant,
    /// After a timeout: the largest batch for its later deliveries.
    pub(super) batch_limit: Option<NonZeroU8>,
    /// Its last delivery has ended with a timeout.
    pub(super) has_timed_out: bool,
    /// It is due, whatever its headers say.
    pub(super) is_promoted: bool,
    pub(super) state: LeaseState,
}

/// The largest batch that a message can be in shrinks by this factor with each redelivery.
pub(super) const BATCH_FACTOR: u64 = 4;

/// Whatever the limit is, a message that its consumers don't answer for comes alone from this delivery on. Otherwise a
/// batch that takes longer than its lease would never finish.
const ALONE_IF_UNANSWERED: u64 = 5;

impl Pending {
    /// One that is not at any consumer, and has never been.
    #[inline]
    pub(super) fn new(since: Instant, state: LeaseState) -> Pending {
        let (deliveries, reason) = (0, Reason::Restarted);
        Pending { deliveries, reason, since, batch_limit: None, has_timed_out: false, is_promoted: false, state }
    }

    /// As [`due_ms`](crate::format::journal::PendingMessage::due_ms).
    pub(super) fn stored_due_ms(&self, now: Now) -> i64 {
        match self.state {
            LeaseState::Dying(_) => 0,
            _ if self.is_promoted && self.deliveries == 0 => BacklogEntry::PROMOTED_AT_MS,
            LeaseState::Ready { due } if due.0 > now.monotonic_ns => {
                now.wall_ms.saturating_add_unsigned(Instant(now.monotonic_ns).ms_until(due))
            }
            LeaseState::Leased { delivery: Delivery { kept: Some(kept), .. }, .. } => kept.as_due_ms(),
            LeaseState::Ready { .. } | LeaseState::Reading { .. } | LeaseState::Leased { .. } => 0,
        }
    }

    /// A last delivery that a restart has ended is repeated. But a limit of 1 means that no message may run twice.
    pub(super) fn is_exhausted(&self, deliveries_max: Option<u64>) -> bool {
        let was_interrupted = || self.reason == Reason::Restarted && matches!(self.state, LeaseState::Ready { .. });
        deliveries_max.is_some_and(|max| u64::from(self.deliveries) >= max && (max == 1 || !was_interrupted()))
    }

    /// The largest batch for its next delivery, if it comes alone from the delivery `alone_from` on.
    pub(super) fn batch_max(&self, alone_from: Option<u64>) -> u64 {
        let Some(alone_from) = alone_from.filter(|_| self.deliveries > 0) else { return u64::MAX };
        let left = alone_from.saturating_sub(u64::from(self.deliveries) + 1);
        BATCH_FACTOR.saturating_pow(left.try_into().unwrap_or(u32::MAX))
    }

    /// The largest batch in which a RESERVE delivers it. A CLAIM chooses its messages, so only the limit counts for that.
    pub(super) fn reserve_max(&self, deliveries_max: Option<u64>) -> u64 {
        let was_unanswered = matches!(self.reason, Reason::Expired | Reason::Disconnected);
        let max = self.batch_max(deliveries_max).min(self.batch_max(was_unanswered.then_some(ALONE_IF_UNANSWERED)));
        self.batch_limit.map_or(max, |limit| max.min(limit.get().into()))
    }
}
