//! What a client remembers of its publishes: which replies it awaits, and what a `FORCE` can still cover.

use crate::error::Error;
use crate::level::Level;
use std::collections::VecDeque;

#[derive(Debug, Default)]
pub(crate) struct InFlight {
    /// The level of each publish on this connection whose reply was not taken yet, oldest first.
    pub(crate) sent: VecDeque<Level>,
    /// Older publishes whose replies were lost. Each is still to be reported as unknown.
    pub(crate) unknown: u64,
    /// The lowest level among the messages that were stored through this connection.
    lowest: Option<Level>,
    /// The same for earlier connections. No `FORCE` covers those messages.
    lowest_earlier: Option<Level>,
    /// `force` has failed because of `lowest_earlier`. It keeps failing until the caller publishes again.
    is_unforced_reported: bool,
}

impl InFlight {
    pub(crate) fn count(&self) -> u64 {
        self.unknown + self.sent.len() as u64
    }

    pub(crate) fn record_stored(&mut self, level: Level) {
        if std::mem::take(&mut self.is_unforced_reported) {
            self.lowest_earlier = None;
        }
        self.lowest = Some(self.lowest.map_or(level, |lowest| lowest.min(level)));
    }

    pub(crate) fn record_disconnect(&mut self) {
        self.unknown += self.sent.len() as u64;
        self.sent.clear();
        self.lowest_earlier = self.lowest_earlier.into_iter().chain(self.lowest.take()).min();
    }

    /// The broker has answered a `FORCE` with `reached`. Returns the level that all messages of this client have.
    pub(crate) fn record_forced(&mut self, requested: Level, reached: Level) -> Result<Level, Error> {
        self.lowest = self.lowest.map(|lowest| lowest.max(reached));
        match self.lowest_earlier {
            Some(level) if level < requested.least() => {
                self.is_unforced_reported = true;
                Err(Error::Unforced { level })
            }
            earlier => Ok(earlier.map_or(reached, |earlier| earlier.min(reached))),
        }
    }
}
