//! `concurrency` and `rate`: a partition's part in the [limiter](crate::context::limiters) of its queue (P26).
//!
//! A partition reports its load whenever its jobs have changed. The load is counted anew from the lease table, so no
//! slot can leak. A request that meets a limit waits as if there were no job, and its partition is woken with the next
//! free slot or token. Those that have delivered least lately come first.

use super::backlog::SharedKeys;
use super::key_rules::KeyRules;
use super::name::QueueName;
use crate::api::QueueLimit;
use crate::context::Context;
use crate::context::limiters::{Limiter, LimiterKey, Load};
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::context::token_bucket::Rate;
use crate::io::LogKey;
use crate::partition::topic::PartitionState;
use crate::queue_settings::{QueueSetting, QueueSettings};
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use core::cell::RefCell;

/// The limits of a queue in one partition. A parameter `load` is what this partition has now.
///
/// Invariant: the load of the shared limiter includes exactly what this partition has reported last.
pub(super) struct PartitionLimits {
    queue: LogKey,
    limits: Option<ConfiguredLimits>,
    membership: Option<Box<LimiterMembership>>,
    /// The queue had its limits in an earlier process, and has not joined their limiter yet.
    may_have_spent_tokens: bool,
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

impl PartitionLimits {
    /// `is_recovered`: the queue was found at the start.
    pub(super) fn new(queue: LogKey, settings: &QueueSettings, is_recovered: bool) -> PartitionLimits {
        let limits = ConfiguredLimits::of(settings);
        PartitionLimits { queue, limits, membership: None, may_have_spent_tokens: limits.is_some() && is_recovered }
    }

    /// The next report joins or leaves the limiter, if these settings call for that.
    pub(super) fn apply_settings(&mut self, settings: &QueueSettings) {
        self.limits = ConfiguredLimits::of(settings);
    }

    #[inline]
    pub(super) fn allowance(&self, load: Load, now: Instant) -> Allowance {
        let (Some(member), Some(limits)) = (&self.membership, self.limits) else {
            return Allowance { slots: u64::MAX, tokens: u64::MAX };
        };
        let limiter = member.limiter.borrow();
        let Load { running, reading } = member.sum_with(load, &limiter);
        Allowance {
            slots: limits.concurrency.map_or(u64::MAX, |max| max.saturating_sub(running)),
            tokens: limits.rate.map_or(u64::MAX, |rate| limiter.bucket.tokens(rate, now).saturating_sub(reading)),
        }
    }

    /// The limit that allows no further job now.
    pub(super) fn reached_limit(&self, load: Load, now: Instant) -> Option<QueueLimit> {
        match self.allowance(load, now) {
            Allowance { slots: 0, .. } => Some(QueueLimit::Concurrency),
            Allowance { tokens: 0, .. } => Some(QueueLimit::Rate),
            _ => None,
        }
    }

    /// If the limits allow no further job, lists the partition to be woken when they do, and returns true.
    #[inline]
    pub(super) fn wait_if_limited(&self, load: Load, now: Instant) -> bool {
        let Some(member) = self.membership.as_ref().filter(|_| self.allowance(load, now).jobs() == 0) else {
            return false;
        };
        member.limiter.borrow_mut().waiting.insert((member.last_turn, self.queue));
        true
    }

    #[inline]
    pub(super) fn count_towards_rate(&mut self, deliveries: usize, now: Instant) {
        let Some(member) = self.membership.as_mut().filter(|_| deliveries > 0) else { return };
        let mut limiter = member.limiter.borrow_mut();
        limiter.turns += 1;
        member.last_turn = limiter.turns;
        if let Some(rate) = self.limits.and_then(|limits| limits.rate) {
            limiter.bucket.spend(rate, deliveries as u64, now);
        }
    }

    /// Whoever has spent the last token wakes the others for the next one.
    #[inline]
    pub(super) fn next_token(&self, now: Instant) -> Option<Instant> {
        self.membership.as_ref()?.limiter.borrow().bucket.next_token(self.limits?.rate?, now)
    }

    /// Whether the queue has a limit, or has still to leave its limiter.
    #[inline]
    pub(super) fn are_in_use(&self) -> bool {
        self.limits.is_some() || self.membership.is_some()
    }

    /// Tells the limiter the load, and wakes the partitions that can go on. A queue that is deleted, or has no limit any
    /// more, leaves the limiter.
    #[cold]
    pub(super) fn report_load(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        name: &QueueName,
        load: Load,
        is_deleted: bool,
    ) {
        let takes_part = self.limits.is_some() && !is_deleted;
        if takes_part && self.membership.is_none() {
            self.membership = Some(self.join_limiter(cx, topic, name).into());
        }
        let (own, allows_more) = (self.queue, self.allowance(load, cx.now()).jobs() > 0);
        let load = if takes_part { load } else { Load::default() };
        let Some(member) = &mut self.membership else { return };
        let mut limiter = member.limiter.borrow_mut();
        debug_assert!(limiter.load.running >= member.reported.running, "the limiter has what was reported (P26)");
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

    /// The limiter of the keys, for a queue whose keys take turns.
    pub(super) fn shared_keys(&mut self, cx: &mut Context, topic: &PartitionState, name: &QueueName) -> SharedKeys {
        let member = self.membership.take().unwrap_or_else(|| self.join_limiter(cx, topic, name).into());
        let limiter = member.limiter.borrow().keys.clone();
        self.membership = Some(member);
        SharedKeys { partition: self.queue, limiter }
    }

    fn join_limiter(&mut self, cx: &mut Context, topic: &PartitionState, name: &QueueName) -> LimiterMembership {
        let topic_id = topic.part.as_ref().map_or(topic.toml.topic_id(), |part| part.topic.id);
        let key = (topic_id, String::from(name.escaped()));
        let limiter = cx.limiters.join(key.clone(), self.queue);
        if core::mem::take(&mut self.may_have_spent_tokens) {
            limiter.borrow_mut().bucket.empty(cx.now());
            limiter.borrow().keys.borrow_mut().empty_buckets(cx.now());
        }
        LimiterMembership { key, limiter, reported: Load::default(), last_turn: 0 }
    }
}

/// The settings. At least one is on, or the keys take turns and need the limiter for that.
#[derive(Clone, Copy)]
struct ConfiguredLimits {
    concurrency: Option<u64>,
    rate: Option<Rate>,
}

impl ConfiguredLimits {
    fn of(settings: &QueueSettings) -> Option<ConfiguredLimits> {
        let on = |setting| settings.get(setting).filter(|value| *value > 0);
        let period_ms = settings.get_or_default(QueueSetting::RatePeriodMs);
        let rate = on(QueueSetting::Rate).map(|count| Rate::new(count, period_ms));
        let concurrency = on(QueueSetting::Concurrency);
        let needs_limiter = concurrency.is_some() || rate.is_some() || KeyRules::of(settings).takes_turns;
        needs_limiter.then_some(ConfiguredLimits { concurrency, rate })
    }
}

struct LimiterMembership {
    key: LimiterKey,
    limiter: Rc<RefCell<Limiter>>,
    reported: Load,
    last_turn: u64,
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
