//! What is counted across all partitions while the broker runs. `broker/metrics.rs` shows it.

use crate::api::{ByLevel, Level};
use crate::metric::Histogram;

/// The times of publishes and forces, and other counts.
pub(crate) struct Statistics {
    /// The time from a publish to its reply.
    pub(crate) acknowledged: ByLevel<Histogram>,
    pub(crate) forces: Histogram,
    /// How many messages each force has made durable.
    pub(crate) forced_messages: Histogram,
    /// How many producers were forgotten because memory was short (P16).
    pub(crate) forgotten_producers: u64,
    /// Connections that were closed because clients had used up their memory.
    pub(crate) evicted_clients: u64,
    /// When a monitor has last read the metrics, in seconds since 1970. 0: never.
    pub(crate) last_scrape_seconds: u64,
}

impl Default for Statistics {
    fn default() -> Statistics {
        Statistics {
            acknowledged: ByLevel::from_fn(|_| Histogram::of_times()),
            forces: Histogram::of_times(),
            forced_messages: Histogram::of_counts(),
            forgotten_producers: 0,
            evicted_clients: 0,
            last_scrape_seconds: 0,
        }
    }
}

impl Statistics {
    /// A publish is answered.
    #[inline]
    pub(crate) fn acknowledged(&mut self, level: Level, took_ns: u64) {
        self.acknowledged[level].observe(took_ns);
    }

    /// A force has ended, of a topic or of a journal.
    pub(crate) fn forced(&mut self, took_ns: u64, messages: u64) {
        self.forces.observe(took_ns);
        self.forced_messages.observe(messages);
    }
}
