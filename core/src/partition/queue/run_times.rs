//! How long the jobs of a queue usually run, so that one which hangs stands out. It is not stored.

/// A job is slow if it runs this many times longer than the slowest of the recent ones.
const SLOW_FACTOR: u64 = 10;
/// No job is slow before this time.
const SLOW_MS_MIN: u64 = 60_000;
/// If no job has finished yet, perhaps all hang.
const SLOW_MS_WITHOUT_OTHERS: u64 = 300_000;
/// Each finished job lowers the remembered time by this fraction, so a single outlier is forgotten.
const DECAY: u64 = 64;

/// The usual run time of the jobs of one queue.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RunTimes {
    slowest_recent_ms: Option<u64>,
}

impl RunTimes {
    #[inline]
    pub(super) fn add_run_time(&mut self, took_ms: u64) {
        let earlier_ms = self.slowest_recent_ms.unwrap_or(0);
        self.slowest_recent_ms = Some(took_ms.max(earlier_ms - earlier_ms / DECAY));
    }

    pub(super) fn is_slow(self, running_ms: u64) -> bool {
        let limit_ms = self.slowest_recent_ms.map(|ms| ms.saturating_mul(SLOW_FACTOR).max(SLOW_MS_MIN));
        running_ms >= limit_ms.unwrap_or(SLOW_MS_WITHOUT_OTHERS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_is_slow_beside_the_recent_ones() {
        let mut times = RunTimes::default();
        assert_eq!([299_999, 300_000].map(|ms| times.is_slow(ms)), [false, true]);
        times.add_run_time(600_000);
        times.add_run_time(5);
        assert_eq!([3_000_000, 6_000_000].map(|ms| times.is_slow(ms)), [false, true]);
        (0..1000).for_each(|_| times.add_run_time(5));
        assert_eq!([59_999, 60_000].map(|ms| times.is_slow(ms)), [false, true]);
    }
}
