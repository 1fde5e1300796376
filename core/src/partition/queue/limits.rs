//! `concurrency` and `rate`: a partition's part in the [limiter](crate::context::limiters) of its queue (P26).
//!
//! A partition reports its load whenever its jobs have changed. The load is counted anew from the lease table, so no
//! slot can leak. A request that meets a limit waits as if there were no job, and its partition is woken with the next
//! free slot or token. Those that have delivered least lately come first.

use super::Queue;
use crate::api::QueueLimit;
use crate::context::Context;
use crate::context::limiters::{Limiter, LimiterKey, Load, Rate};
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::partition::topic::PartitionState;
use crate::queue_settings::{QueueSetting, QueueSettings};
use crate::units::Instant;
use alloc::rc::Rc;
use core::cell::RefCell;

/// The settings. At least one is on.
#[derive(Clone, Copy)]
pub(super) struct ConfiguredLimits {
    concurrency: Option<u64>,
    rate: Option<Rate>,
}

impl ConfiguredLimits {
    pub(super) fn of(settings: &QueueSettings) -> Option<ConfiguredLimits> {
        let on = |setting| settings.get(setting).filter(|value| *value > 0);
        let period_ms = settings.get_or_default(QueueSetting::RatePeriodMs);
        let rate = on(QueueSetting::Rate).map(|count| Rate::new(count, period_ms));
        let concurrency = on(QueueSetting::Concurrency);
        (concurrency.is_some() || rate.is_some()).then_some(ConfiguredLimits { concurrency, rate })
    }
}

pub(super) struct LimiterMembership {
    key: LimiterKey,
    limiter: Rc<RefCell<Limiter>>,
    reported: Load,
    last_turn: u64,
}

/// How many more jobs each limit allows now.
#[derive(Clone, Copy)]
pub(super) struct Allowance {
    pub(super) slots: u64,
    pub(super) tokens: u64,
}

impl Allowance {
    #[inline]
    pub(super) fn jobs(self) -> u64 {
        self.slots.min(self.tokens)
    }
}

impl Queue {
    #[inline]
    pub(super) fn allowance(&self, now: Instant) -> Allowance {
        let (Some(member), Some(limits)) = (&self.membership, self.limits) else {
            return Allowance { slots: u64::MAX, tokens: u64::MAX };
        };
        let limiter = member.limiter.borrow();
        let Load { running, reading } = member.sum_with(self.load(), &limiter);
        Allowance {
            slots: limits.concurrency.map_or(u64::MAX, |max| max.saturating_sub(running)),
            tokens: limits.rate.map_or(u64::MAX, |rate| limiter.tokens(rate, now).saturating_sub(reading)),
        }
    }

    /// The limit that allows no further job now.
    pub(super) fn reached_limit(&self, now: Instant) -> Option<QueueLimit> {
        match self.allowance(now) {
            Allowance { slots: 0, .. } => Some(QueueLimit::Concurrency),
            Allowance { tokens: 0, .. } => Some(QueueLimit::Rate),
            _ => None,
        }
    }

    /// Call this if it has a job to deliver. If it may not, it will be woken.
    #[inline]
    pub(super) fn wait_if_limited(&self, now: Instant) -> bool {
        let Some(member) = self.membership.as_ref().filter(|_| self.allowance(now).jobs() == 0) else { return false };
        member.limiter.borrow_mut().waiting.insert((member.last_turn, self.key()));
        true
    }

    #[inline]
    pub(super) fn count_towards_rate(&mut self, deliveries: usize, now: Instant) {
        let Some(member) = self.membership.as_mut().filter(|_| deliveries > 0) else { return };
        let mut limiter = member.limiter.borrow_mut();
        limiter.turns += 1;
        member.last_turn = limiter.turns;
        if let Some(rate) = self.limits.and_then(|limits| limits.rate) {
            limiter.spend(rate, deliveries as u64, now);
        }
    }

    /// Whoever has spent the last token wakes the others for the next one.
    #[inline]
    pub(super) fn next_token(&self, now: Instant) -> Option<Instant> {
        self.membership.as_ref()?.limiter.borrow().next_token(self.limits?.rate?, now)
    }

    /// Call this when its jobs or its settings may have changed, and when it is deleted.
    #[inline]
    pub(in crate::partition) fn update_limiter(&mut self, cx: &mut Context, topic: &PartitionState) {
        if self.limits.is_some() || self.membership.is_some() {
            self.report_load(cx, topic);
        }
    }

    #[cold]
    fn report_load(&mut self, cx: &mut Context, topic: &PartitionState) {
        let takes_part = self.limits.is_some() && !self.log().is_deleted();
        if takes_part && self.membership.is_none() {
            self.membership = Some(self.join_limiter(cx, topic).into());
        }
        let (own, allows_more) = (self.key(), self.allowance(cx.now()).jobs() > 0);
        let load = if takes_part { self.load() } else { Load::default() };
        let Some(member) = &mut self.membership else { return };
        let mut limiter = member.limiter.borrow_mut();
        limiter.load = member.sum_with(load, &limiter);
        // Another partition may have a higher limit.
        let has_freed_slot = load.running < member.reported.running;
        member.reported = load;
        if allows_more || has_freed_slot {
            while let Some((_, partition)) = limiter.waiting.pop_first() {
                cx.notify(Notice::Ready(partition));
            }
        }
        if !takes_part {
            // It may have had the timer for the next token.
            for partition in limiter.partitions.iter().filter(|partition| **partition != own) {
                cx.timers.set(cx.now(), Timer::Queue(*partition));
            }
            drop(limiter);
            cx.limiters.leave(&member.key, own);
            self.membership = None;
        }
    }

    fn join_limiter(&mut self, cx: &mut Context, topic: &PartitionState) -> LimiterMembership {
        let topic_id = topic.part.as_ref().map_or(topic.toml.topic_id(), |part| part.topic.id);
        let key = (topic_id, self.full_name.clone());
        let limiter = cx.limiters.join(key.clone(), self.key());
        if core::mem::take(&mut self.may_have_spent_tokens) {
            limiter.borrow_mut().empty_bucket(cx.now());
        }
        LimiterMembership { key, limiter, reported: Load::default(), last_turn: 0 }
    }

    fn load(&self) -> Load {
        Load { running: self.leases.at_consumers(), reading: self.reading }
    }
}

impl LimiterMembership {
    /// The load of all partitions, if this one has `own` in place of what it has reported.
    fn sum_with(&self, own: Load, limiter: &Limiter) -> Load {
        Load {
            running: limiter.load.running - self.reported.running + own.running,
            reading: limiter.load.reading - self.reported.reading + own.reading,
        }
    }
}
