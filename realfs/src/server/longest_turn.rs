//! The longest time for which the event loop has not looked at its sockets, for the metrics.

use std::sync::atomic::{AtomicU64, Ordering};

/// A turn counts for one to two periods. So every monitor that asks once in a period sees it.
const PERIOD_NS: u64 = 60_000_000_000;

/// Only the event loop writes it.
#[derive(Default)]
pub(super) struct LongestTurn {
    /// For the even and the odd periods.
    periods: [Period; 2],
}

#[derive(Default)]
struct Period {
    number: AtomicU64,
    longest_ns: AtomicU64,
}

impl LongestTurn {
    pub(super) fn note(&self, begun_ns: u64, now_ns: u64) {
        let (number, ns) = (now_ns / PERIOD_NS, now_ns - begun_ns);
        let period = &self.periods[number as usize % 2];
        if period.number.load(Ordering::Relaxed) != number || period.longest_ns.load(Ordering::Relaxed) < ns {
            period.longest_ns.store(ns, Ordering::Relaxed);
            period.number.store(number, Ordering::Release);
        }
    }

    pub(super) fn ns(&self, now_ns: u64) -> u64 {
        let is_recent = |period: &&Period| period.number.load(Ordering::Acquire) + 1 >= now_ns / PERIOD_NS;
        self.periods.iter().filter(is_recent).map(|period| period.longest_ns.load(Ordering::Relaxed)).max().unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_turn_counts_until_the_end_of_the_next_period() {
        let turns = LongestTurn::default();
        turns.note(100, 800);
        turns.note(900, 1000);
        turns.note(PERIOD_NS, PERIOD_NS + 300);
        assert_eq!(turns.ns(2 * PERIOD_NS - 1), 700);
        assert_eq!(turns.ns(2 * PERIOD_NS), 300);
        turns.note(2 * PERIOD_NS, 2 * PERIOD_NS + 20);
        assert_eq!(turns.ns(3 * PERIOD_NS), 20);
        assert_eq!(turns.ns(4 * PERIOD_NS), 0);
    }
}
