//! The rate of a work queue or of one of its keys (P26, P29).

use crate::units::Instant;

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
