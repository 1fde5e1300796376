//! The released methods of the disk that take or return the facade's types (decision 21).

use super::{EffectKind, Fault, SimDisk, Target};
use bytes::Bytes;
use plimsoll_core::effect::convert::{released_error, released_result};
use plimsoll_core::effect::{Effect, EffectId, FileId, IoError, Outcome};

impl SimDisk {
    /// The path that an effect is about: its own (for a rename the new one), or the name of its file according to
    /// `name`. `None`: the effect is not about the disk.
    pub fn path_in(effect: &Effect, name: impl FnOnce(FileId) -> String) -> Option<String> {
        Some(Target::of(effect)?.path(name))
    }

    /// Whether an effect is about the disk, so that it will be completed.
    pub fn takes(effect: &Effect) -> bool {
        Target::of(effect).is_some()
    }

    /// Submits an effect. This fixes what a force covers. Panics if the effect is [not about the disk](SimDisk::takes).
    pub fn submit(&mut self, id: EffectId, effect: Effect) {
        self.enqueue(id, effect.into());
    }

    /// The effects that were submitted and not executed, in the order of submission.
    pub fn pending(&self) -> impl Iterator<Item = (EffectId, &Effect)> {
        self.pending.iter().map(|pending| (pending.id, pending.released.get_or_init(|| pending.effect.clone().into())))
    }

    /// Executes a [runnable](SimDisk::runnable) effect, and returns its completion.
    ///
    /// # Panics
    /// The effect is not runnable. Then the driver is wrong, and not the program under test.
    ///
    /// # Errors
    /// The error of the fault, or of a correct disk: `NotFound`, `Exists`, `NoSpace`, `AfterFailedWrite`.
    pub fn execute(&mut self, id: EffectId, fault: Option<Fault>) -> Result<Outcome, IoError> {
        released_result(self.run(id, fault))
    }

    /// Executes all pending effects in the order of submission, without faults.
    pub fn execute_all(&mut self) -> Vec<(EffectId, Result<Outcome, IoError>)> {
        self.run_all().into_iter().map(|(id, result)| (id, released_result(result))).collect()
    }

    /// The bytes of a file range in a reply. Call it when the reply is emitted, because the file may be closed later.
    ///
    /// # Errors
    /// The file is not open, or its sectors can't be read.
    pub fn range(&self, file: FileId, position: u64, length: u64) -> Result<Bytes, IoError> {
        self.read_range(file, position, length).map_err(released_error)
    }
}

impl EffectKind {
    /// The kind of an effect. `None`: the disk doesn't execute it.
    pub fn of(effect: &Effect) -> Option<EffectKind> {
        EffectKind::for_effect(&effect.clone().into())
    }
}

impl Target<'_> {
    /// The target of an effect. `None`: the disk doesn't execute it.
    pub fn of(effect: &Effect) -> Option<Target<'_>> {
        match effect {
            Effect::List { dir: path }
            | Effect::MakeDir { path }
            | Effect::Create { path, .. }
            | Effect::Open { path, .. }
            | Effect::ForceDir { dir: path }
            | Effect::Rename { to: path, .. }
            | Effect::Link { to: path, .. }
            | Effect::Remove { path }
            | Effect::RemoveDir { path } => Some(Target::Path(path)),
            Effect::CloseFile { file }
            | Effect::Read { file, .. }
            | Effect::Write { file, .. }
            | Effect::Reserve { file, .. }
            | Effect::Truncate { file, .. }
            | Effect::Force { file }
            | Effect::DropCache { file } => Some(Target::File(*file)),
            _ => None,
        }
    }
}
