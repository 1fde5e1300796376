//! The effects on one copy that have not ended. They show whether the copy hangs.
//!
//! A disk can hang in part. A frozen file system answers every read, and a device that has stopped still takes writes
//! into the page cache. So it is no progress when later effects overtake one that the copy can't go on without.

use crate::effect::{Effect, EffectId};
use crate::ordered::OrderedSet;

#[derive(Default)]
pub(super) struct EffectsInFlight {
    all: OrderedSet<EffectId>,
    /// When an effect last ended, or began while no other was in flight.
    answered_ns: u64,
    /// The effects in flight that the copy can't go on without.
    needed: OrderedSet<EffectId>,
    /// Since when the oldest needed effect has waited. It may be queued after older effects, so the end of one of those
    /// counts as progress too.
    progress_ns: u64,
}

impl EffectsInFlight {
    /// Tracks an effect. Effects must begin in the order of their ids.
    pub(super) fn begin(&mut self, now_ns: u64, id: EffectId, is_needed: bool) {
        if self.all.is_empty() {
            self.answered_ns = now_ns;
        }
        if self.needed.is_empty() {
            self.progress_ns = now_ns;
        }
        self.all.insert(id);
        if is_needed {
            self.needed.insert(id);
        }
    }

    pub(super) fn end(&mut self, now_ns: u64, id: EffectId) {
        self.answered_ns = now_ns;
        if self.needed.first().is_some_and(|oldest| id <= *oldest) {
            self.progress_ns = now_ns;
        }
        self.all.remove(&id);
        self.needed.remove(&id);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Since when the copy has made no progress. `None`: it has nothing to do.
    pub(super) fn stalled_since_ns(&self) -> Option<u64> {
        if self.needed.is_empty() { (!self.all.is_empty()).then_some(self.answered_ns) } else { Some(self.progress_ns) }
    }
}

/// Whether an effect leaves everything on the disk as it is.
pub(super) fn only_reads(effect: &Effect) -> bool {
    matches!(
        effect,
        Effect::List { .. }
            | Effect::Open { .. }
            | Effect::Read { .. }
            | Effect::Compare { .. }
            | Effect::Version { .. }
            | Effect::DropCache { .. }
            | Effect::CloseFile { .. }
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn effects_that_overtake_a_needed_one_are_no_progress() {
        let mut in_flight = EffectsInFlight::default();
        in_flight.begin(10, EffectId(1), true);
        for (id, is_needed) in [(2, false), (3, true)] {
            in_flight.begin(20, EffectId(id), is_needed);
            in_flight.end(30, EffectId(id));
            assert_eq!(in_flight.stalled_since_ns(), Some(10));
        }
        in_flight.end(40, EffectId(1));
        assert_eq!(in_flight.stalled_since_ns(), None);
    }

    #[test]
    fn a_queue_that_moves_is_progress() {
        let mut in_flight = EffectsInFlight::default();
        for (id, is_needed) in [(1, false), (2, true), (3, true)] {
            in_flight.begin(0, EffectId(id), is_needed);
        }
        for id in [1, 2] {
            in_flight.end(id * 10, EffectId(id));
            assert_eq!(in_flight.stalled_since_ns(), Some(id * 10));
        }
    }

    #[test]
    fn a_slow_read_counts_only_while_nothing_else_ends() {
        let mut in_flight = EffectsInFlight::default();
        in_flight.begin(10, EffectId(1), false);
        assert_eq!(in_flight.stalled_since_ns(), Some(10));
        in_flight.begin(20, EffectId(2), true);
        in_flight.end(30, EffectId(2));
        assert_eq!(in_flight.stalled_since_ns(), Some(30));
    }
}
