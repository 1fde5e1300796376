//! Detects that the disk of the primary directory hangs. In a pair the standby then takes over.

use crate::effect::{Effect, EffectId};
use crate::ordered::OrderedMap;

/// Tracks the changes of the primary's disk that are in flight.
#[derive(Default)]
pub(super) struct StallDetector {
    changes: OrderedMap<EffectId, ChangeInFlight>,
    /// When the last force ended. One slow effect is no stall while others reach the device.
    forced_ns: u64,
}

struct ChangeInFlight {
    begun_ns: u64,
    is_force: bool,
}

impl StallDetector {
    /// Tracks an effect if it changes the disk.
    pub(super) fn begin(&mut self, now_ns: u64, id: EffectId, effect: &Effect) {
        let is_force = matches!(effect, Effect::Force { .. } | Effect::ForceDir { .. });
        let is_write = matches!(effect, Effect::Write { .. } | Effect::Reserve { .. } | Effect::Truncate { .. });
        if is_force || is_write || super::stream::changes_names(effect) {
            self.changes.insert(id, ChangeInFlight { begun_ns: now_ns, is_force });
        }
    }

    pub(super) fn end(&mut self, now_ns: u64, id: EffectId) {
        if self.changes.remove(&id).is_some_and(|change| change.is_force) {
            self.forced_ns = now_ns;
        }
    }

    /// For how long a change has waited without any progress.
    pub(super) fn duration_ns(&self, now_ns: u64) -> u64 {
        // An effect that was held back can begin after one with a higher id.
        let oldest_ns = self.changes.values().map(|change| change.begun_ns).min();
        oldest_ns.map_or(0, |oldest_ns| now_ns - oldest_ns.max(self.forced_ns))
    }
}
