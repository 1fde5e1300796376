//! Finds out whom long work in the event loop would delay. A force delays nobody if all active clients wait for a
//! reply, and a large reply delays nobody if its client is the only one.

use plimsoll_core::effect::ConnectionId;

/// A client that has got a reply counts as active for at least this long, and at most twice as long.
const PERIOD_NS: u64 = 10_000_000;
/// A client that sends more at once probably has more on the way, which the loop should receive during the force.
const WAITING_BYTES: usize = 4 << 10;
/// With more from all clients together the loop has enough work to go on during a force, and two switches between threads hardly count.
const ALL_BYTES: usize = 32 << 10;

/// For so many periods after requests from two clients, more of both are expected.
const SHARED_PERIODS: u64 = 100;

/// The period in which a client may have sent more. `None`: it waits.
pub(super) type Turn = Option<u64>;

/// Counts the clients whose turn it is.
#[derive(Default)]
pub(super) struct Waiting {
    period: u64,
    /// Those of this period, and of the one before.
    turns: [u64; 2],
    /// What was received since the last reply.
    bytes: usize,
    last_client: Option<ConnectionId>,
    /// The first period in which that client counts as the only one.
    alone_from: u64,
}

impl Waiting {
    pub(super) fn all_wait(&self) -> bool {
        self.turns == [0, 0] && self.bytes <= ALL_BYTES
    }

    pub(super) fn has_several_clients(&self) -> bool {
        self.period < self.alone_from
    }

    pub(super) fn record_client(&mut self, client: ConnectionId) {
        if self.last_client.replace(client).is_some_and(|last| last != client) {
            self.alone_from = self.period + SHARED_PERIODS;
        }
    }

    pub(super) fn advance(&mut self, now_ns: u64) {
        let period = now_ns / PERIOD_NS;
        match period.saturating_sub(self.period) {
            0 => return,
            1 => self.turns = [0, self.turns[0]],
            _ => self.turns = [0, 0],
        }
        self.period = period;
    }

    pub(super) fn received(&mut self, turn: &mut Turn, bytes: usize) {
        self.bytes = self.bytes.saturating_add(bytes);
        if bytes > WAITING_BYTES { self.answered(turn) } else { self.end(turn) }
    }

    pub(super) fn answered(&mut self, turn: &mut Turn) {
        self.end(turn);
        (self.turns[0], self.bytes) = (self.turns[0] + 1, 0);
        *turn = Some(self.period);
    }

    pub(super) fn end(&mut self, turn: &mut Turn) {
        if let Some(count) = turn.take().and_then(|period| self.turns.get_mut((self.period - period) as usize)) {
            *count -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_is_alone_when_no_other_has_sent_for_a_while() {
        let mut waiting = Waiting::default();
        waiting.record_client(ConnectionId(1));
        waiting.record_client(ConnectionId(1));
        assert!(!waiting.has_several_clients());
        waiting.record_client(ConnectionId(2));
        waiting.advance((SHARED_PERIODS - 1) * PERIOD_NS);
        waiting.record_client(ConnectionId(2));
        assert!(waiting.has_several_clients());
        waiting.advance(SHARED_PERIODS * PERIOD_NS);
        assert!(!waiting.has_several_clients());
    }

    #[test]
    fn a_client_is_active_from_its_reply_until_it_sends_or_stays_silent() {
        let (mut waiting, mut one, mut other) = (Waiting::default(), None, None);
        waiting.answered(&mut one);
        waiting.answered(&mut other);
        waiting.received(&mut one, 100);
        assert!(!waiting.all_wait());
        waiting.advance(PERIOD_NS);
        assert!(!waiting.all_wait());
        waiting.advance(2 * PERIOD_NS);
        assert!(waiting.all_wait());
        waiting.received(&mut other, 100);
        assert!(waiting.all_wait());
        waiting.received(&mut one, WAITING_BYTES + 1);
        assert!(!waiting.all_wait());
        (0..=ALL_BYTES / WAITING_BYTES).for_each(|_| waiting.received(&mut one, WAITING_BYTES));
        assert!(!waiting.all_wait());
    }
}
