//! Gathering: decides whether a force waits for more producers, from the number of connections that are expected in the
//! next batch.
//!
//! Producers that wait for each reply split into two halves that alternate: one half sends while the messages of the
//! other half are being forced. So a force waits while producers of the last two batches have not sent again.
//! Many of them need longer for that than a force takes, so the wait begins anew when one of them has come back. Others
//! don't prolong it: they would send whether it waits or not. Nor do those that send several messages at once: they keep
//! the broker busy during a force.

use crate::io::LogKey;
use crate::operation::LastBatchId;

/// A force waits for at most so many of the longest pauses.
const PAUSES_MAX: u64 = 8;

/// Counts the connections in the batches. The next batch is expected to have as many as the last two together.
#[derive(Debug, Default)]
pub(crate) struct Gather {
    /// The number of the current batch.
    generation: u64,
    /// How many connections are in it.
    current: u64,
    /// How many of these were also in the batch before.
    returned: u64,
    /// How many connections were in the batch before.
    last: u64,
    expected: u64,
    /// When the wait has begun, and its last pause.
    held_since_ns: Option<(u64, u64)>,
    /// A connection of the last two batches has sent since the pause began.
    has_progress: bool,
}

impl Gather {
    /// Counts a connection that has put a message into the current batch.
    #[inline]
    pub(crate) fn count(&mut self, log: LogKey, mark: &mut Option<LastBatchId>) {
        let now = LastBatchId { log, generation: self.generation };
        if *mark == Some(now) {
            self.has_progress = false;
            return;
        }
        self.current += 1;
        let age = mark.filter(|mark| mark.log == log).and_then(|mark| self.generation.checked_sub(mark.generation));
        self.returned += u64::from(age == Some(1));
        self.has_progress |= matches!(age, Some(1 | 2));
        *mark = Some(now);
    }

    pub(crate) fn close_batch(&mut self) {
        self.expected = self.current + self.last - self.returned.min(self.last);
        self.last = self.current;
        self.current = 0;
        self.returned = 0;
        self.generation += 1;
        self.held_since_ns = None;
    }

    /// A force could begin now. Returns until when it must wait, if `bound_ns` is the longest pause. `None`: it begins.
    pub(crate) fn hold_until(&mut self, now_ns: u64, bound_ns: u64) -> Option<u64> {
        if self.current >= self.expected {
            return None;
        }
        let (begun_ns, pause_ns) = self.held_since_ns.get_or_insert((now_ns, now_ns));
        if core::mem::take(&mut self.has_progress) {
            *pause_ns = now_ns;
        }
        let until = (*pause_ns + bound_ns).min(*begun_ns + PAUSES_MAX * bound_ns);
        (now_ns < until).then_some(until)
    }
}
