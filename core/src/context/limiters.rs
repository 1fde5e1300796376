//! What the partitions of a work queue share, so that its `concurrency` and `rate` hold for all of them together (P26).
//!
//! Nothing is stored. A start counts the leases that it finds, and has no token, as if the last process had just spent
//! all of them.

use super::key_limiter::KeyLimiter;
use crate::format::frame::LogId;
use crate::io::LogKey;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::Instant;
use alloc::rc::Rc;
use alloc::string::String;
use core::cell::RefCell;

/// A fiftieth of a period's deliveries may be made at once. Otherwise each late timer would lower a high rate.
const BURSTS_IN_PERIOD: u64 = 50;

/// A token bucket that lets no period have more than a given number of deliveries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Rate {
    capacity: u64,
    interval_ns: u64,
}

impl Rate {
    /// `count` must not be 0. A period can have a full bucket, and the tokens that accrue before its end.
    pub(crate) fn new(count: u64, period_ms: u64) -> Rate {
        let capacity = 1 + count / BURSTS_IN_PERIOD;
        Rate { capacity, interval_ns: (period_ms.max(1) * 1_000_000).div_ceil(count - capacity + 1) }
    }
}

/// The jobs that count towards the limits.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Load {
    /// Consumers have them, or are about to get them.
    pub(crate) running: u64,
    /// They are being read for a consumer, and each holds a token.
    pub(crate) reading: u64,
}

/// Of one work queue in all its partitions.
#[derive(Default)]
pub(crate) struct Limiter {
    /// The sum of what its partitions have reported.
    pub(crate) load: Load,
    pub(crate) bucket: TokenBucket,
    pub(crate) keys: Rc<RefCell<KeyLimiter>>,
    /// How many replies with jobs there were.
    pub(crate) turns: u64,
    pub(crate) partitions: OrderedSet<LogKey>,
    /// The partitions whose jobs wait for a limit, each after the turn of its last delivery.
    pub(crate) waiting: OrderedSet<(u64, LogKey)>,
}

/// The tokens of a [`Rate`].
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TokenBucket {
    /// It has the tokens that have accrued since then. `None`: it is full.
    empty_at: Option<Instant>,
}

impl TokenBucket {
    pub(crate) fn tokens(&self, rate: Rate, now: Instant) -> u64 {
        self.empty_at.map_or(rate.capacity, |at| (now.ns_since(at) / rate.interval_ns).min(rate.capacity))
    }

    pub(crate) fn spend(&mut self, rate: Rate, count: u64, now: Instant) {
        let full_ns = rate.capacity * rate.interval_ns;
        let accrued_ns = self.empty_at.map_or(full_ns, |at| now.ns_since(at).min(full_ns));
        let left_ns = accrued_ns.saturating_sub(count.saturating_mul(rate.interval_ns));
        self.empty_at = Some(Instant(now.0.saturating_sub(left_ns)));
    }

    /// `None`: it has one.
    pub(crate) fn next_token(&self, rate: Rate, now: Instant) -> Option<Instant> {
        self.empty_at.map(|at| at.after_ns(rate.interval_ns)).filter(|at| *at > now)
    }

    pub(crate) fn full_at(&self, rate: Rate) -> Instant {
        self.empty_at.map_or(Instant::ZERO, |at| at.after_ns(rate.capacity * rate.interval_ns))
    }

    pub(crate) fn empty(&mut self, now: Instant) {
        self.empty_at = Some(now);
    }
}

/// The id of a topic, and the name of a work queue.
pub(crate) type LimiterKey = (LogId, String);

/// Those of the work queues that have a limit.
#[derive(Default)]
pub(crate) struct Limiters(OrderedMap<LimiterKey, Rc<RefCell<Limiter>>>);

impl Limiters {
    pub(crate) fn join(&mut self, key: LimiterKey, partition: LogKey) -> Rc<RefCell<Limiter>> {
        let limiter = self.0.entry(key).or_default();
        limiter.borrow_mut().partitions.insert(partition);
        limiter.clone()
    }

    pub(crate) fn leave(&mut self, key: &LimiterKey, partition: LogKey) {
        let mut limiter = self.0[key].borrow_mut();
        limiter.partitions.remove(&partition);
        limiter.waiting.retain(|(_, other)| *other != partition);
        let is_unused = limiter.partitions.is_empty();
        drop(limiter);
        if is_unused {
            self.0.remove(key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::vec::Vec;

    #[test]
    fn p26_no_period_has_more_deliveries_than_the_rate_and_late_timers_cost_little() {
        for (count, least) in [(1, 9), (5, 49), (49, 460), (50, 490), (1000, 9800), (100_000, 980_000)] {
            let (rate, mut limiter, mut times) = (Rate::new(count, 1000), TokenBucket::default(), Vec::new());
            // A worker looks once in a millisecond, for ten seconds.
            for now in (5000..15_000).map(|ms| Instant::ZERO.after_ms(ms)) {
                let tokens = limiter.tokens(rate, now);
                limiter.spend(rate, tokens, now);
                times.extend((0..tokens).map(|_| now));
            }
            let later = &times[count as usize..];
            assert!(times.iter().zip(later).all(|(first, next)| next.ms_since(*first) >= 1000), "{count}");
            assert!(times.len() >= least, "{count}: {}", times.len());
        }
    }
}
