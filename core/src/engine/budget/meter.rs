//! Counts work, so that no client waits long because of what another one asks for (P13).
//!
//! The broker shares its time in turns. A turn ends after [`TURN`], and whoever has work left goes to the end of a list:
//! a client with more requests, or a task that reads many messages. One call of [`Broker::handle`] ends after [`EVENT`],
//! even if work is left. So the event loop can receive from other clients in between.
//!
//! Work is counted and not timed, because the core reads no clock (P17). One unit is roughly 50 ns.
//!
//! [`Broker::handle`]: crate::engine::broker::Broker::handle

/// The work of one turn.
pub(crate) const TURN: u64 = 2048;
/// The work of one call of `Broker::handle`. The turn that reaches it is finished.
const EVENT: u64 = 4 * TURN;

/// The work of a request, besides the following.
pub(crate) const REQUEST: u64 = 8;
/// The work of looking at one topic for a list.
pub(crate) const TOPIC: u64 = 16;
/// The work of measuring one topic for METRICS, besides that.
pub(crate) const MEASURES: u64 = 96;
/// The work of looking at one message that was delivered and is not confirmed.
pub(crate) const PENDING: u64 = 1;
/// The work of looking at one frame.
pub(crate) const FRAME: u64 = 1;

/// The work of reading or copying this many bytes.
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

    /// Lets no turn run in this event.
    pub(crate) fn end_event(&mut self) {
        self.done = EVENT;
    }

    pub(crate) fn is_event_over(&self) -> bool {
        self.done >= EVENT
    }
}
