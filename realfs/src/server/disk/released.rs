//! The released methods of [`Disk`] that take or return the facade's types (decision 21).

use super::Disk;
use plimsoll_core::effect::convert::{released_error, released_result};
use plimsoll_core::effect::{Effect, EffectId, FileId, IoError, Outcome};
use rustix::fd::OwnedFd;
use std::sync::Arc;

/// A completed effect: its id and its result.
pub type Completion = (EffectId, Result<Outcome, IoError>);

// Released programs may share it between threads. A private field could take that away unnoticed.
const _: () = {
    const fn is_shareable<T: Send + Sync>() {}
    is_shareable::<Disk>();
};

impl Disk {
    /// Begins to carry out an effect. [`Disk::next_completion`] returns its completion, even if it is done at once.
    pub fn submit(&mut self, id: EffectId, effect: Effect) {
        self.enqueue(id, effect.into());
    }

    /// The next effect that has completed.
    pub fn next_completion(&mut self) -> Option<Completion> {
        self.take_completion().map(|(id, result)| (id, released_result(result)))
    }

    /// The descriptor of a file, to send from it. It can still be used after the file was closed.
    ///
    /// # Errors
    /// The file had lost its descriptor and can't be opened again.
    pub fn descriptor_to_send(&mut self, file: FileId) -> Result<Arc<OwnedFd>, IoError> {
        self.shared_descriptor(file).map_err(released_error)
    }
}
