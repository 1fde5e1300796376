//! The completed effects on the directory from which the broker serves, in the order of their completion. The copies
//! carry them out too.
//!
//! A copy that has carried out a prefix of this sequence is in a state that a crash could have left in the primary.
//! Recovery from those states is what the whole project proves. So groups, work queues, settings and packing are copied
//! without code of their own.

use super::names::FilePaths;
use crate::effect::{Effect, EffectId, FileId, IoErrorKind};
use crate::format::layout;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::vec::Vec;

/// What a copy has to carry out.
#[derive(Clone, Debug)]
pub(super) struct StreamEntry {
    /// The id of the effect on the primary.
    pub(super) id: EffectId,
    /// The effect's position in the stream. The first position is 1.
    pub(super) position: u64,
    /// Everything up to this position had completed when the effect was emitted. So a copy must finish all of that
    /// before it begins the effect.
    pub(super) after: u64,
    /// When the effect completed in the primary.
    pub(super) completed_ns: u64,
    pub(super) effect: Effect,
    /// The effect is a force that has not completed yet, but all writes that it has to cover have. A copy begins it
    /// now, so that all disks work at the same time. The force enters the stream again, at its own position, when it
    /// completes.
    pub(super) is_ahead: bool,
    /// The effect is a removal that has found no file. A copy can still have one, if only the primary has lost it.
    pub(super) found_nothing: bool,
}

/// Numbers the primary's effects as they complete. Keeps only those in flight, and entries that were not taken yet.
#[derive(Debug, Default)]
pub(super) struct EffectStream {
    /// How many effects have completed.
    pub(super) position: u64,
    /// The stream position at the time when the last completed effect was emitted.
    pub(super) before_last: u64,
    in_flight: OrderedMap<EffectId, (u64, Effect)>,
    /// Each force in flight that the copies can't begin yet, with the writes in flight that it has to cover.
    forces: OrderedMap<EffectId, OrderedSet<EffectId>>,
    /// The entries that were not passed on to the copies yet.
    new: Vec<StreamEntry>,
    /// The files that the broker has open.
    pub(super) names: FilePaths,
    /// The stamp file (`stamps.rs`), whose effects stay out of the stream. Otherwise each write of a stamp would need
    /// another stamp.
    pub(super) ignored: Option<FileId>,
}

impl EffectStream {
    pub(super) fn emitted(&mut self, now_ns: u64, id: EffectId, effect: &Effect) {
        let is_copied = match effect {
            Effect::MakeDir { path }
            | Effect::Create { path, .. }
            | Effect::Open { path, .. }
            | Effect::ForceDir { dir: path }
            | Effect::Rename { to: path, .. }
            | Effect::Remove { path }
            | Effect::RemoveDir { path } => layout::is_in(path, layout::TOPICS),
            Effect::Write { file, .. } | Effect::Force { file } | Effect::CloseFile { file } => {
                self.ignored != Some(*file)
            }
            _ => changes_open_file(effect),
        };
        if !is_copied {
            return;
        }
        debug_assert!(!self.in_flight.contains_key(&id), "an effect is emitted only once");
        self.in_flight.insert(id, (self.position, effect.clone()));
        if let Effect::Force { file } = effect {
            let is_covered = |effect: &Effect| changed_file(effect) == Some(*file);
            let covered = self.in_flight.iter().filter(|(_, (_, effect))| is_covered(effect)).map(|(id, _)| *id);
            self.forces.insert(id, covered.collect());
            self.begin_forces(now_ns);
        }
    }

    /// Called when an effect has ended. A copied effect gets the next position, unless it has failed.
    pub(super) fn completed(&mut self, now_ns: u64, id: EffectId, error: Option<IoErrorKind>) {
        let Some((after, effect)) = self.in_flight.remove(&id) else { return };
        self.forces.remove(&id);
        let found_nothing = matches!(effect, Effect::Remove { .. }) && error == Some(IoErrorKind::NotFound);
        if error.is_some() && !found_nothing {
            return;
        }
        debug_assert!(after <= self.position, "an effect depends only on earlier stream positions");
        self.position += 1;
        self.before_last = after;
        match &effect {
            Effect::Open { file, path } | Effect::Create { file, path } => self.names.add(*file, path),
            Effect::CloseFile { file } => self.names.forget(*file),
            Effect::Remove { path } => self.names.removed(path),
            Effect::Rename { from, to } => self.names.renamed(from, to),
            _ => {}
        }
        let was_write = changed_file(&effect).is_some();
        let position = self.position;
        self.new.push(StreamEntry {
            id,
            position,
            after,
            completed_ns: now_ns,
            effect,
            is_ahead: false,
            found_nothing,
        });
        if was_write && !self.forces.is_empty() {
            for covered in self.forces.values_mut() {
                covered.remove(&id);
            }
            self.begin_forces(now_ns);
        }
    }

    /// Adds an early entry for each force whose writes have completed, so that the copies can begin it.
    fn begin_forces(&mut self, now_ns: u64) {
        let (position, in_flight) = (self.position, &self.in_flight);
        let ready = self.forces.extract_if(|_, covered| covered.is_empty()).map(|(id, _)| StreamEntry {
            id,
            position,
            after: 0,
            completed_ns: now_ns,
            effect: in_flight[&id].1.clone(),
            is_ahead: true,
            found_nothing: false,
        });
        self.new.extend(ready);
    }

    /// Takes what was added since the last call.
    pub(super) fn take_new(&mut self) -> Vec<StreamEntry> {
        core::mem::take(&mut self.new)
    }

    /// The effects that change names and have not completed.
    pub(super) fn changes_of_names(&self) -> Vec<Effect> {
        self.in_flight.values().map(|(_, effect)| effect).filter(|effect| changes_names(effect)).cloned().collect()
    }
}

/// The file whose content an effect changes.
fn changed_file(effect: &Effect) -> Option<FileId> {
    match effect {
        Effect::Write { file, .. } | Effect::Reserve { file, .. } | Effect::Truncate { file, .. } => Some(*file),
        _ => None,
    }
}

/// Whether an effect changes, forces or closes an open file.
pub(super) fn changes_open_file(effect: &Effect) -> bool {
    changed_file(effect).is_some() || matches!(effect, Effect::Force { .. } | Effect::CloseFile { .. })
}

/// Whether an effect changes or forces the names in a directory.
pub(super) fn changes_names(effect: &Effect) -> bool {
    matches!(
        effect,
        Effect::MakeDir { .. }
            | Effect::Create { .. }
            | Effect::ForceDir { .. }
            | Effect::Rename { .. }
            | Effect::Link { .. }
            | Effect::Remove { .. }
            | Effect::RemoveDir { .. }
    )
}
