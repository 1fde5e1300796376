//! Decides whether the event loop polls for input after it has sent replies, or sleeps at once.
//!
//! A client that has waited for its reply often sends the next request at once, and waking up takes longer than that:
//! a round trip takes 57 µs if both sides sleep, and 21 µs if one side polls. But a broker that is idle between its
//! messages would poll in vain after each. So the loop polls only while replies follow each other closely.

/// How long the loop polls after replies to one connection.
pub(super) const POLL_NS: u64 = 50_000;
/// And after replies to several. Their clients need more time to come back.
const POLL_MANY_NS: u64 = 300_000;
/// After so much sleep between two rounds of replies, no polling would have seen the next request.
const IDLE_NS: u64 = POLL_MANY_NS;
/// One message can cause a few rounds: for its producer, and for its consumers. Polling begins with this one.
const BUSY_ROUNDS: u32 = 4;
/// If the loop offers its processor to others and gets it back only after this time, they keep it for whole time
/// slices. A thread that sleeps gets it back sooner, so the loop does not poll for a while.
const LONG_YIELD_NS: u64 = 1_000_000;
const PAUSE_NS: u64 = 50_000_000;

/// Decides whether the event loop polls or sleeps after it has sent replies.
#[derive(Default)]
pub(super) struct Polling {
    until_ns: u64,
    /// How long the loop has waited for clients since its last replies.
    slept_ns: u64,
    /// The rounds of replies since the loop was idle.
    rounds: u32,
    paused_until_ns: u64,
}

impl Polling {
    pub(super) fn is_on(&self, now_ns: u64) -> bool {
        now_ns < self.until_ns
    }

    /// The loop has slept while it was a client's turn. The wait for a disk or for copies does not count.
    pub(super) fn slept(&mut self, ns: u64) {
        self.slept_ns += ns;
    }

    /// The loop has offered its processor to other threads.
    pub(super) fn yielded(&mut self, begun_ns: u64, now_ns: u64) {
        if now_ns - begun_ns > LONG_YIELD_NS {
            self.paused_until_ns = now_ns + PAUSE_NS;
        }
    }

    /// The loop has sent replies to so many connections.
    pub(super) fn replied(&mut self, now_ns: u64, connections: usize) {
        if std::mem::take(&mut self.slept_ns) > IDLE_NS {
            self.rounds = 0;
        }
        self.rounds = self.rounds.saturating_add(1);
        if self.rounds >= BUSY_ROUNDS && now_ns >= self.paused_until_ns {
            self.until_ns = now_ns + if connections > 1 { POLL_MANY_NS } else { POLL_NS };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// After how many of 100 messages the loop polls. Each has two rounds of replies.
    fn polls(polling: &mut Polling, pause_ns: u64) -> usize {
        let mut polls = 0;
        for _ in 0..100 {
            let now_ns = polling.until_ns + pause_ns;
            // A timer divides the pause.
            polling.slept(pause_ns / 2);
            polling.slept(pause_ns / 2);
            polling.replied(now_ns, 1);
            polling.replied(now_ns, 2);
            polls += usize::from(polling.is_on(now_ns));
        }
        polls
    }

    #[test]
    fn the_loop_polls_only_while_replies_follow_each_other_closely() {
        let mut polling = Polling::default();
        assert_eq!(polls(&mut polling, 5_000_000), 0);
        assert_eq!(polls(&mut polling, 60_000), 100);
        assert_eq!(polls(&mut polling, 500_000), 0);
    }

    #[test]
    fn the_loop_does_not_poll_while_others_need_its_processor() {
        let mut polling = Polling::default();
        polling.yielded(0, LONG_YIELD_NS);
        assert_eq!(polls(&mut polling, 60_000), 99);
        polling.yielded(polling.until_ns - 2 * LONG_YIELD_NS, polling.until_ns);
        assert_eq!(polls(&mut polling, 60_000), 0);
        polling.until_ns += PAUSE_NS;
        assert_eq!(polls(&mut polling, 60_000), 100);
    }
}
