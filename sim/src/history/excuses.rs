//! Counts the obligations of a run, and remembers what its faults have excused.

use super::call::Moment;
use crate::excuse::{Excuse, Obligations};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

#[derive(Clone, Default)]
pub(crate) struct Excuses {
    /// A clone of the history, by which a second machine is judged, counts here too.
    obligations: Arc<Mutex<Obligations>>,
    /// The last moment at which each excuse was granted.
    granted: BTreeMap<Excuse, Moment>,
}

impl Excuses {
    /// Counts an obligation, and returns whether it has to be checked. A checker has no other way to skip one.
    #[must_use]
    pub(crate) fn must_check(&self, promise: &'static str, excuse: Option<Excuse>) -> bool {
        self.counts().add(promise, excuse, 1);
        excuse.is_none()
    }

    /// Counts an obligation for which there is no excuse.
    pub(crate) fn check(&self, promise: &'static str) {
        self.counts().add(promise, None, 1);
    }

    /// Counts obligations that the history is about to forget, so that no checker will meet them.
    pub(crate) fn waive(&self, promise: &'static str, excuse: Excuse, count: usize) {
        self.counts().add(promise, Some(excuse), count as u64);
    }

    /// The excuse covers the messages and requests that exist now, and no later ones.
    pub(super) fn grant(&mut self, excuse: Excuse, now: Moment) {
        self.granted.insert(excuse, now);
    }

    /// The excuse, if it covers what has existed since that moment.
    pub(crate) fn covering(&self, excuse: Excuse, since: Moment) -> Option<Excuse> {
        excuse.when(self.granted.get(&excuse).is_some_and(|granted| since <= *granted))
    }

    pub(crate) fn obligations(&self) -> Obligations {
        self.counts().clone()
    }

    /// From now on this clone counts for itself, so that threads don't wait for each other.
    pub(crate) fn count_apart(&mut self) {
        self.obligations = Arc::default();
    }

    fn counts(&self) -> MutexGuard<'_, Obligations> {
        self.obligations.lock().expect("counting does not panic")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excuse_covers_nothing_that_comes_after_its_fault() {
        let mut excuses = Excuses::default();
        excuses.grant(Excuse::LostReason, 5);
        let checks = [4, 5, 6].map(|since| excuses.must_check("P15", excuses.covering(Excuse::LostReason, since)));
        assert_eq!(checks, [false, false, true]);
        assert_eq!(excuses.covering(Excuse::UsedUpBallast, 4), None);
        let counted = excuses.obligations();
        assert_eq!((counted.checked("P15"), counted.excused("P15")), (1, vec![(Excuse::LostReason, 2)]));
    }
}
