//! The other threads of a process, which run the broker's computations. Their results come late, and in any order.

use plimsoll_core::broker::{Broker, Computation};
use plimsoll_core::effect::EffectId;
use std::collections::BTreeMap;

/// So small that most reads and batches of the simulation are handed off.
const INPUT_BYTES_MIN: u32 = 64;
/// How long a computation takes. Its id chooses one.
const DELAYS_NS: [u64; 5] = [0, 0, 0, 50_000, 2_000_000];

/// The simulated threads that run the broker's computations.
#[derive(Default)]
pub(crate) struct Workers {
    /// Otherwise the broker does all work itself.
    pub(crate) are_used: bool,
    /// By the times at which they end.
    running: BTreeMap<(u64, EffectId), Computation>,
}

impl Workers {
    /// A new broker begins.
    pub(super) fn attach(&mut self, broker: &mut Broker) {
        self.end();
        broker.hand_off_computations(self.are_used.then_some(INPUT_BYTES_MIN));
    }

    /// The broker has ended.
    pub(super) fn end(&mut self) {
        self.running.clear();
    }

    /// Takes the broker's new computations, and gives it the results that are due.
    pub(super) fn advance(&mut self, broker: &mut Broker, now_ns: u64) {
        while let Some(computation) = broker.take_computation() {
            let delay_ns = DELAYS_NS[computation.id().0 as usize % DELAYS_NS.len()];
            self.running.insert((now_ns + delay_ns, computation.id()), computation);
        }
        while let Some(first) = self.running.first_entry().filter(|first| first.key().0 <= now_ns) {
            broker.computed(first.remove().run());
        }
    }

    /// When the next computation ends.
    pub(super) fn next_end_ns(&self) -> Option<u64> {
        self.running.keys().next().map(|(at_ns, _)| *at_ns)
    }
}
