//! Gathering: decides whether a force waits for more producers, from the number of connections that are expected in the
//! next batch.
//!
//! Producers that wait for each reply split into two halves that alternate: one half sends while the messages of the
//! other half are being forced. So a force waits while producers of the last two batches have not sent again.

use crate::io::LogKey;

/// The last batch that a connection has put a message into.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Mark {
    log: LogKey,
    generation: u64,
}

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
    held_since_ns: Option<u64>,
}

impl Gather {
    /// Counts a connection that has put a message into the current batch.
    pub(crate) fn count(&mut self, log: LogKey, mark: &mut Option<Mark>) {
        let now = Mark { log, generation: self.generation };
        if *mark == Some(now) {
            return;
        }
        self.current += 1;
        if mark.is_some_and(|mark| mark.log == log && mark.generation + 1 == self.generation) {
            self.returned += 1;
        }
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

    /// A force could begin now. Returns until when it must wait, which is at most `bound_ns` after the first such call
    /// for this batch. `None`: it begins.
    pub(crate) fn hold_until(&mut self, now_ns: u64, bound_ns: u64) -> Option<u64> {
        if self.current >= self.expected {
            return None;
        }
        let until = *self.held_since_ns.get_or_insert(now_ns) + bound_ns;
        (now_ns < until).then_some(until)
    }
}
