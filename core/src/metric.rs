//! What a broker measures about itself, as plain data. `broker/metrics.rs` has the table of all metrics.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

/// How a metric changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MetricKind {
    /// It only grows while the process lives.
    Counter,
    /// It goes up and down.
    Gauge,
    /// It counts observations by their size.
    Histogram,
}

/// A metric: a row of a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Metric {
    /// Its name. It ends in the unit, and in `_total` for a counter.
    pub name: &'static str,
    /// How it changes.
    pub kind: MetricKind,
    /// What it says, in one sentence.
    pub help: &'static str,
}

/// A number with a fixed number of digits after the point. So times are told in seconds without floating point.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Decimal {
    /// All digits.
    pub digits: u64,
    /// How many of them are after the point.
    pub places: u8,
}

impl Decimal {
    /// A whole number.
    pub const fn whole(digits: u64) -> Decimal {
        Decimal { digits, places: 0 }
    }

    /// Milliseconds, told in seconds.
    pub const fn ms(digits: u64) -> Decimal {
        Decimal { digits, places: 3 }
    }

    /// Nanoseconds, told in seconds.
    pub const fn ns(digits: u64) -> Decimal {
        Decimal { digits, places: 9 }
    }

    /// The digits before and after the point.
    pub fn parts(self) -> (u64, u64) {
        let unit = 10_u64.pow(u32::from(self.places));
        (self.digits / unit, self.digits % unit)
    }
}

/// The value of a metric.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Value {
    /// Of a counter or a gauge.
    Number(Decimal),
    /// Of a histogram.
    Histogram(Box<Histogram>),
}

/// Everything that is measured about one thing: the broker, a topic, a group and so on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Measured {
    /// The kind of thing.
    pub scope: &'static str,
    /// Which one it is: names and values.
    pub labels: Vec<(&'static str, String)>,
    /// The metrics and their values.
    pub values: Vec<(&'static str, Value)>,
}

/// The most buckets of a histogram, without the last one, which has no bound.
const BUCKETS_MAX: usize = 18;

/// The bounds for times, in nanoseconds: 50 µs to 10 s.
pub(crate) static TIMES_NS: [u64; 17] = [
    50_000,
    100_000,
    250_000,
    500_000,
    1_000_000,
    2_500_000,
    5_000_000,
    10_000_000,
    25_000_000,
    50_000_000,
    100_000_000,
    250_000_000,
    500_000_000,
    1_000_000_000,
    2_500_000_000,
    5_000_000_000,
    10_000_000_000,
];

/// The bounds for numbers of messages.
pub(crate) static COUNTS: [u64; 13] = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000];

/// Counts observations in buckets with fixed bounds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Histogram {
    bounds: &'static [u64],
    places: u8,
    /// How many observations are in each bucket: above the bound before it, up to and including its own bound.
    counts: [u64; BUCKETS_MAX + 1],
    sum: u64,
}

impl Histogram {
    /// A histogram of times. They are observed in nanoseconds and told in seconds.
    pub(crate) fn of_times() -> Histogram {
        Histogram { bounds: &TIMES_NS, places: 9, counts: [0; BUCKETS_MAX + 1], sum: 0 }
    }

    /// A histogram of numbers of messages.
    pub(crate) fn of_counts() -> Histogram {
        Histogram { bounds: &COUNTS, places: 0, counts: [0; BUCKETS_MAX + 1], sum: 0 }
    }

    /// Counts an observation. Each publish has one, and most belong to the first bucket.
    #[inline]
    pub fn observe(&mut self, value: u64) {
        let bucket = if value <= self.bounds[0] { 0 } else { self.bounds.partition_point(|bound| *bound < value) };
        self.counts[bucket] += 1;
        self.sum = self.sum.saturating_add(value);
    }

    /// For each bucket its upper bound, and the number of observations up to it. The last bucket has no bound: it
    /// counts all observations.
    pub fn buckets(&self) -> impl Iterator<Item = (Option<Decimal>, u64)> + '_ {
        let bounds = self.bounds.iter().map(|bound| Some(Decimal { digits: *bound, places: self.places }));
        bounds.chain([None]).zip(&self.counts).scan(0, |total, (bound, count)| {
            *total += count;
            Some((bound, *total))
        })
    }

    /// The sum of all observations.
    pub fn sum(&self) -> Decimal {
        Decimal { digits: self.sum, places: self.places }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_observation_is_counted_up_to_every_bound_that_is_not_below_it() {
        for (bounds, mut histogram) in [(&TIMES_NS[..], Histogram::of_times()), (&COUNTS, Histogram::of_counts())] {
            assert!(bounds.is_sorted() && bounds.len() <= BUCKETS_MAX);
            let observed = [0, bounds[0], bounds[0] + 1, bounds[3], u64::MAX / 2];
            observed.iter().for_each(|value| histogram.observe(*value));
            for (bound, count) in histogram.buckets() {
                let expected = observed.iter().filter(|value| bound.is_none_or(|bound| **value <= bound.digits));
                assert_eq!(count, expected.count() as u64, "{bound:?}");
            }
            assert_eq!(histogram.buckets().count(), bounds.len() + 1);
            assert_eq!(histogram.sum().digits, observed.iter().sum());
        }
    }

    #[test]
    fn a_decimal_has_its_digits_on_both_sides_of_the_point() {
        assert_eq!(Decimal::ms(12_034).parts(), (12, 34));
        assert_eq!(Decimal::ns(50_000).parts(), (0, 50_000));
        assert_eq!(Decimal::whole(7).parts(), (7, 0));
    }
}
