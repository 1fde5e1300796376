//! Which kind of effect has ended in which way while the broker was doing what: the table of `plimsoll-sim coverage`.

use crate::disk::{EffectKind, SimDisk};
use crate::paths;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_core::format::layout::TMP;
use plimsoll_core::format::watermark::{self, Watermark};
use std::collections::{BTreeMap, BTreeSet};

/// How often each combination has happened.
pub type Coverage = BTreeMap<(EffectKind, EffectFate, Phase), u64>;

/// What the broker was doing when it emitted an effect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Phase {
    /// It starts, and no process has ever been ready on this disk.
    FirstStart,
    /// It starts after a process that was ready.
    Recovery,
    /// It starts after a process that ended before it was ready.
    RecoveryOfRecovery,
    /// It serves clients, and none of the phases below applies.
    Serving,
    /// It changes from one segment to the next.
    Roll,
    /// It stops.
    Shutdown,
    /// It moves the start of a log and removes segments.
    Retention,
    /// It writes the journal of a work queue.
    WorkQueue,
    /// It packs a segment.
    Packing,
}

impl Phase {
    /// Every phase with its name in the table.
    pub const ALL: [(Phase, &'static str); 9] = [
        (Phase::FirstStart, "first start"),
        (Phase::Recovery, "recovery"),
        (Phase::RecoveryOfRecovery, "recovery of recovery"),
        (Phase::Serving, "serving"),
        (Phase::Roll, "roll"),
        (Phase::Shutdown, "shutdown"),
        (Phase::Retention, "retention"),
        (Phase::WorkQueue, "work queue"),
        (Phase::Packing, "packing"),
    ];

    /// Its name in the table.
    pub fn as_str(self) -> &'static str {
        Phase::ALL[self as usize].1
    }
}

/// How an effect ended, or what happened to the process right after it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum EffectFate {
    /// It was done. Finding nothing, or a name that is taken, counts as done.
    Done,
    /// It failed.
    Failed,
    /// The disk was full.
    NoSpace,
    /// The process had too many open files.
    TooManyFiles,
    /// It was done, and then the process was killed.
    ProcessKilled,
    /// It was done, and then the power failed.
    PowerLost,
}

impl EffectFate {
    /// Every fate with its name in the table.
    pub const ALL: [(EffectFate, &'static str); 6] = [
        (EffectFate::Done, "done"),
        (EffectFate::Failed, "failed"),
        (EffectFate::NoSpace, "no space"),
        (EffectFate::TooManyFiles, "too many files"),
        (EffectFate::ProcessKilled, "process killed"),
        (EffectFate::PowerLost, "power lost"),
    ];

    /// Its name in the table.
    pub fn as_str(self) -> &'static str {
        EffectFate::ALL[self as usize].1
    }

    /// The fate of an effect that has ended with this error, or with none.
    pub(super) fn of(error: Option<IoErrorKind>) -> EffectFate {
        match error {
            None | Some(IoErrorKind::NotFound | IoErrorKind::Exists) => EffectFate::Done,
            Some(IoErrorKind::NoSpace) => EffectFate::NoSpace,
            Some(IoErrorKind::TooManyFiles) => EffectFate::TooManyFiles,
            Some(_) => EffectFate::Failed,
        }
    }
}

/// The directories of the logs in which a sequence of effects has begun. A force of `log/` ends it.
#[derive(Default)]
pub(super) struct Sequences {
    rolling: BTreeSet<String>,
    retaining: BTreeSet<String>,
    packing: BTreeSet<String>,
}

impl Sequences {
    /// The phase of an effect of a serving broker, if it belongs to a sequence.
    pub(super) fn phase_of(&mut self, effect: &Effect, kind: EffectKind, path: &str, disk: &SimDisk) -> Option<Phase> {
        use EffectKind::*;
        let dir = path.split_once("/log").map(|(dir, _)| dir).or(paths::of_watermark(path))?;
        if matches!(effect, Effect::Rename { from, .. } if paths::is_new_segment_file(from)) {
            self.packing.insert(dir.into());
            return Some(Phase::Packing);
        }
        if paths::is_new_segment_file(path) || (kind == ForceDir && self.packing.remove(dir)) {
            return Some(Phase::Packing);
        }
        if path.contains(TMP) || !matches!(kind, Truncate | Create | Close | Write | Force | ForceDir | Remove) {
            return None;
        }
        let is_watermark = paths::of_watermark(path).is_some();
        if kind == Truncate {
            self.rolling.insert(dir.into());
        } else if is_watermark && moves_start(effect, path, disk) {
            self.retaining.insert(dir.into());
        }
        let (is_rolling, is_retaining) = match kind {
            ForceDir => (self.rolling.remove(dir), self.retaining.remove(dir)),
            _ => (self.rolling.contains(dir), self.retaining.contains(dir)),
        };
        let removes = kind == Remove || (is_retaining && (is_watermark || matches!(kind, Close | ForceDir)));
        is_rolling.then_some(Phase::Roll).or(removes.then_some(Phase::Retention))
    }
}

fn moves_start(effect: &Effect, path: &str, disk: &SimDisk) -> bool {
    let Effect::Write { bytes, .. } = effect else { return false };
    let Some(new) = watermark::decode(bytes).filter(|slot| slot.start > 0) else { return false };
    Watermark::read(&disk.read_file(path).unwrap_or_default()).current().is_some_and(|old| old.start < new.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stand_in_their_tables_in_the_order_of_the_enum() {
        for (index, (phase, _)) in Phase::ALL.iter().enumerate() {
            assert_eq!(*phase as usize, index);
        }
        for (index, (fate, _)) in EffectFate::ALL.iter().enumerate() {
            assert_eq!(*fate as usize, index);
        }
    }
}
