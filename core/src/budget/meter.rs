//! Counts work, so that no client waits long because of what another one asks for (P13).
//!
//! The broker schedules round-robin, in time slices called turns. A turn ends after [`TURN`] units of work. A client
//! with more requests, or a task with more messages to read, then goes to the back of the queue. One call of
//! [`Broker::handle`] starts no more turns after [`EVENT`] units, even if work is left. So the event loop can receive
//! from other clients in between.
//!
//! Work is counted and not timed, because the core reads no clock (P17). One unit is roughly 50 ns.
//!
//! [`Broker::handle`]: crate::broker::Broker::handle

/// The budget of one turn, in units of work.
pub(crate) const TURN: u64 = 2048;
/// The budget of one call of `Broker::handle`. A turn that has begun may run past it.
const EVENT: u64 = 4 * TURN;

/// The fixed cost of a request. The costs below are added to it.
pub(crate) const REQUEST: u64 = 8;
/// The cost of visiting one topic or partition, or of a similar step, such as handling one committed offset.
pub(crate) const TOPIC: u64 = 16;
/// The cost of collecting one topic's metrics for `METRICS`, in addition to [`TOPIC`].
pub(crate) const TOPIC_METRICS: u64 = 96;
/// The cost of visiting one small entry in memory, such as an unacknowledged message, a group member or an ACL.
pub(crate) const ENTRY: u64 = 1;
/// The cost of visiting one frame.
pub(crate) const FRAME: u64 = 1;

/// The cost of reading or copying this many bytes.
pub(crate) fn bytes(count: usize) -> u64 {
    count as u64 / 64
}

/// Counts the work since the current event began.
#[derive(Default)]
pub(crate) struct Meter {
    done: u64,
    /// The value of `done` at which the turn is over.
    turn_end: u64,
}

impl Meter {
    pub(crate) fn begin_event(&mut self) {
        *self = Meter { done: 0, turn_end: TURN };
    }

    pub(crate) fn begin_turn(&mut self) {
        self.turn_end = self.done + TURN;
    }

    pub(crate) fn add(&mut self, work: u64) {
        self.done += work;
    }

    pub(crate) fn is_turn_over(&self) -> bool {
        self.done >= self.turn_end
    }

    /// Uses up the budget of the current event, so that no more turns start in it.
    pub(crate) fn end_event(&mut self) {
        self.done = EVENT;
    }

    pub(crate) fn is_event_over(&self) -> bool {
        self.done >= EVENT
    }
}
