//! Which kind of effect has ended in which way while the broker was doing what: the table of `plimsoll-sim coverage`.

use super::World;
use crate::disk::EffectKind;
use crate::paths;
use plimsoll_core::engine::effect::{Effect, IoError, IoErrorKind};
use plimsoll_core::engine::format::layout::LOG_SUFFIX;
use std::collections::BTreeMap;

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

    /// The fate of an effect that ended like this.
    pub(super) fn of<T>(result: &Result<T, IoError>) -> EffectFate {
        match result {
            Ok(_) => EffectFate::Done,
            Err(error) => match error.kind {
                IoErrorKind::NoSpace => EffectFate::NoSpace,
                IoErrorKind::TooManyFiles => EffectFate::TooManyFiles,
                IoErrorKind::NotFound | IoErrorKind::Exists => EffectFate::Done,
                _ => EffectFate::Failed,
            },
        }
    }
}

impl World {
    /// What the broker was doing when it emitted this effect on the disk.
    pub(super) fn phase_of(&self, effect: &Effect) -> Phase {
        if !self.checker.is_ready() {
            return match (self.was_ready, self.interrupted) {
                (false, _) => Phase::FirstStart,
                (true, false) => Phase::Recovery,
                (true, true) => Phase::RecoveryOfRecovery,
            };
        }
        let Some(kind) = EffectKind::for_effect(effect) else { return Phase::Serving };
        // Only a roll truncates a file, also where the directory was forced for retention meanwhile.
        if kind == EffectKind::Truncate {
            return Phase::Roll;
        }
        let path = match effect {
            Effect::Rename { from, .. } => from,
            _ => self.path_of(effect),
        };
        if paths::is_in_snapshot(path) {
            return Phase::Serving;
        }
        if self.belongs_to_packing(kind, path) {
            return Phase::Packing;
        }
        if let Some(phase) = self.phase_in_log(kind, path) {
            return phase;
        }
        if path.contains("/queues") { Phase::WorkQueue } else { Phase::Serving }
    }

    fn belongs_to_packing(&self, kind: EffectKind, path: &str) -> bool {
        let forces_new_name = kind == EffectKind::ForceDir
            && path.strip_suffix("/log").is_some_and(|dir| self.process.packing.contains(dir));
        // The old file of a packed segment is closed after the new one has taken its name.
        let closes_old_file = kind == EffectKind::Close
            && path.ends_with(LOG_SUFFIX)
            && self.process.files.values().filter(|name| *name == path).count() > 1;
        self.is_of_packing(path) || forces_new_name || closes_old_file
    }

    /// The phase of an effect on a log's segments, indexes, watermark or directory, if it is part of a sequence.
    fn phase_in_log(&self, kind: EffectKind, path: &str) -> Option<Phase> {
        use EffectKind::*;
        let is_watermark = paths::of_watermark(path).is_some();
        let is_of_log = is_watermark || [".log", ".index", "/log"].iter().any(|end| path.ends_with(end));
        if !is_of_log || path.contains(".tmp") || !matches!(kind, Create | Close | Write | Force | ForceDir | Remove) {
            return None;
        }
        let is_in = |dir: &String| path.strip_prefix(&dir[..]).is_some_and(|rest| rest.starts_with('/'));
        if self.process.rolling.iter().any(is_in) {
            return Some(Phase::Roll);
        }
        let moves_start = is_watermark || matches!(kind, Close | ForceDir);
        if kind == Remove || (moves_start && self.process.retaining.iter().any(is_in)) {
            return Some(Phase::Retention);
        }
        // Everything else that happens during a stop was begun by an earlier request.
        (self.checker.is_stopping() && matches!(kind, Write | Force)).then_some(Phase::Shutdown)
    }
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
