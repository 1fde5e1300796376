//! Decides when a successful force of a directory in the primary can be believed (P3, P10).
//!
//! A file system can have one journal for all directories. If a force of one directory fails, the pending changes of the
//! others may never be written, although their own forces succeed (crash story: *the failure that came late*). So a
//! success counts only after all earlier forces of directories have succeeded.
//!
//! A copy needs none of this: its follower confirms no effect before all earlier ones have ended.

use super::{Io, IoResult};
use crate::effect::{Effect, EffectId, Effects, IoError, IoErrorKind};
use alloc::collections::VecDeque;

/// The forces of directories whose owners have no result yet.
#[derive(Default)]
pub(crate) struct DirectoryForces {
    /// In the order in which the backend got them. That is not the order of their ids, because replication holds some
    /// effects back.
    open: VecDeque<OpenForce>,
    /// The first failure of the device. No force succeeds after it, whatever its own owner has done about it.
    failure: Option<IoError>,
}

struct OpenForce {
    id: EffectId,
    /// The backend has reported its success, but not yet the result of an earlier force.
    is_held: bool,
}

/// A backend, with the [`DirectoryForces`] that note what it gets.
pub(crate) struct WatchedBackend<'a> {
    forces: &'a mut DirectoryForces,
    backend: &'a mut dyn Effects,
}

impl Effects for WatchedBackend<'_> {
    #[inline]
    fn emit(&mut self, id: EffectId, effect: Effect) {
        if let Effect::ForceDir { .. } = effect {
            self.forces.open.push_back(OpenForce { id, is_held: false });
        }
        self.backend.emit(id, effect);
    }
}

impl DirectoryForces {
    pub(crate) fn watch<'a>(&'a mut self, backend: &'a mut dyn Effects) -> WatchedBackend<'a> {
        WatchedBackend { forces: self, backend }
    }

    /// Takes the result of any effect, and returns the one for its owner. `None`: the owner must wait, and
    /// [`Io::next_to_continue`] will name the effect.
    #[inline]
    pub(crate) fn completed(&mut self, io: &Io, id: EffectId, result: IoResult) -> Option<IoResult> {
        let Some(position) = self.open.iter().position(|force| force.id == id) else { return Some(result) };
        let result = match result {
            Ok(_) if position > 0 => {
                self.open[position].is_held = true;
                return None;
            }
            Ok(outcome) => self.failure.clone().map_or(Ok(outcome), Err),
            // The directory could not be opened, so nothing was forced.
            Err(error) if matches!(error.kind, IoErrorKind::NotFound | IoErrorKind::TooManyFiles) => Err(error),
            Err(error) => {
                self.failure.get_or_insert_with(|| error.clone());
                Err(error)
            }
        };
        self.open.remove(position);
        if let Some(next) = self.open.front().filter(|next| position == 0 && next.is_held) {
            io.unpark(next.id);
        }
        Some(result)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effect::Outcome;
    use alloc::vec::Vec;

    const DONE: IoResult = Ok(Outcome::Done);

    fn failed(kind: IoErrorKind) -> IoResult {
        Err(IoError { kind, detail: "it has failed".into() })
    }

    fn emit(forces: &mut DirectoryForces, id: u64) -> EffectId {
        forces.watch(&mut Vec::new()).emit(EffectId(id), Effect::ForceDir { dir: "topics".into() });
        EffectId(id)
    }

    #[test]
    fn p3_a_success_waits_for_the_forces_that_the_backend_got_earlier() {
        let (io, mut forces) = (Io::new(), DirectoryForces::default());
        let [first, second, third] = [9, 2, 3].map(|id| emit(&mut forces, id));
        assert_eq!(forces.completed(&io, third, DONE), None);
        assert_eq!(forces.completed(&io, second, DONE), None);
        assert_eq!(forces.completed(&io, EffectId(4), DONE), Some(DONE), "other effects don't wait");
        assert_eq!(io.next_to_continue(), None);
        assert_eq!(forces.completed(&io, first, DONE), Some(DONE));
        for held in [second, third] {
            assert_eq!((io.next_to_continue(), io.next_to_continue()), (Some(held), None));
            assert_eq!(forces.completed(&io, held, DONE), Some(DONE));
        }
        assert!(forces.open.is_empty());
    }

    #[test]
    fn p10_no_force_succeeds_after_one_that_the_device_has_failed() {
        for (kind, expected) in [(IoErrorKind::Other, failed(IoErrorKind::Other)), (IoErrorKind::NotFound, DONE)] {
            let (io, mut forces) = (Io::new(), DirectoryForces::default());
            let [first, held] = [1, 2].map(|id| emit(&mut forces, id));
            assert_eq!(forces.completed(&io, held, DONE), None);
            assert_eq!(forces.completed(&io, first, failed(kind)), Some(failed(kind)));
            assert_eq!(io.next_to_continue(), Some(held));
            assert_eq!(forces.completed(&io, held, DONE), Some(expected.clone()));
            let later = emit(&mut forces, 3);
            assert_eq!(forces.completed(&io, later, DONE), Some(expected));
        }
    }
}
