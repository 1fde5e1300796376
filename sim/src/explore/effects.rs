//! Carries out one effect on a disk, with the fault that waits for it.

use super::coverage::{EffectFate, Phase};
use super::state::{Flow, MILLIS, Trigger, TriggerFilter, World, fail};
use crate::check::{clean_mark, effects, removal};
use crate::disk::{EffectKind, FailedForce, Fault};
use crate::feature::Hazard;
use crate::paths;
use crate::trace::{Kind, Lane};
use plimsoll_core::effect::{CopyId, Effect, EffectId, IoErrorKind};
use plimsoll_core::format::layout;

/// An effect on the primary.
struct OnPrimary {
    effect: Effect,
    path: String,
    phase: Phase,
}

impl World {
    pub(super) fn execute(&mut self, runnable: (CopyId, EffectId)) -> Flow {
        let (place, kind) = (runnable.0, self.machine.kind_of(runnable));
        self.show(runnable, kind);
        self.record_lack_of_space();
        let Some(kind) = kind else {
            self.machine.execute(runnable);
            return self.observe();
        };
        self.stats.forces += u64::from(matches!(kind, EffectKind::Force | EffectKind::ForceDir));
        let on_primary = self.look_at(runnable, kind)?;
        let phase = on_primary.as_ref().map(|it| it.phase);
        let fired = self.fire(kind, phase, on_primary.as_ref().map_or("", |it| &it.path));
        let mut fault = None;
        if let Some(trigger) = fired.as_ref().filter(|it| it.hazard == Hazard::IoError && kind != EffectKind::Close) {
            let scope = std::mem::replace(&mut self.dice.scope, trigger.scope.clone());
            fault = Some(self.io_error(kind, on_primary.as_ref().map(|it| &it.effect)));
            if kind == EffectKind::Read && self.dice.percent_aside("the next read fails too", 50) {
                let scope = format!("{}, again", trigger.scope);
                self.trigger =
                    Some(Trigger { hazard: Hazard::IoError, aim: TriggerFilter::Kind(kind), skips: 0, scope });
            }
            self.dice.scope = scope;
        }
        let renames_segment = kind == EffectKind::Rename && paths::segment(&self.machine.path_of(runnable)).is_some();
        self.machine.execute_with(runnable, fault);
        if let Some(on_primary) = &on_primary {
            self.executed(on_primary, kind)?;
        }
        if renames_segment {
            self.gaps_are_listed(place)?;
        }
        if matches!(kind, EffectKind::Write | EffectKind::Rename) {
            self.features_are_listed(place)?;
        }
        self.observe()?;
        if let Some(Trigger { hazard, scope, .. }) = fired.filter(|it| it.hazard != Hazard::IoError) {
            let fate = if hazard == Hazard::Kill { EffectFate::ProcessKilled } else { EffectFate::PowerLost };
            if let Some(phase) = phase {
                *self.stats.coverage.entry((kind, fate, phase)).or_default() += 1;
            }
            self.dice.scope = scope;
            self.crash(hazard);
        }
        Ok(())
    }

    /// Checks an effect before it runs. `None`: it is for a copy, or no directory is chosen yet.
    fn look_at(&mut self, runnable: (CopyId, EffectId), kind: EffectKind) -> Flow<Option<OnPrimary>> {
        if self.machine.first() != Some(runnable.0) {
            return Ok(None);
        }
        let (effect, path) =
            (self.machine.peek(runnable).expect("it can run").0.clone(), self.machine.path_of(runnable));
        let phase = self.phase_of(&effect, kind, &path);
        if clean_mark::concerns(&effect)
            && self.history.excuses.must_check("P10", self.history.damage.excuse_beside(&path))
        {
            clean_mark::check(&effect, || path.clone(), |path| self.disk().read_file(path))?;
        }
        Ok(Some(OnPrimary { effect, path, phase }))
    }

    /// What the broker was doing when it emitted this effect on its primary. Call it once, before the effect runs.
    fn phase_of(&mut self, effect: &Effect, kind: EffectKind, path: &str) -> Phase {
        // On one disk a start links a file in about one of 10,000 seeds, which is too rare for cells of its own.
        if self.process.ready.is_none() && kind != EffectKind::Link {
            return self.phase_of_start;
        }
        if paths::is_in_snapshot(path) || kind == EffectKind::Link {
            return Phase::Serving;
        }
        let disk = self.machine.disk(self.primary());
        match self.process.sequences.phase_of(effect, kind, path, disk) {
            Some(phase) => phase,
            // Everything else that happens during a stop was begun by an earlier request.
            None if self.history.process.is_stopping && matches!(kind, EffectKind::Write | EffectKind::Force) => {
                Phase::Shutdown
            }
            None if path.contains("/queues") => Phase::WorkQueue,
            None => Phase::Serving,
        }
    }

    fn executed(&mut self, OnPrimary { effect, path, phase }: &OnPrimary, kind: EffectKind) -> Flow {
        let error = self.machine.last_error;
        *self.stats.coverage.entry((kind, EffectFate::of(error), *phase)).or_default() += 1;
        let is_ready = self.process.ready.is_some();
        if is_ready && paths::segment(path).is_some_and(|(dir, _)| !dir.ends_with(layout::TMP)) {
            self.stats.rolls += u64::from(kind == EffectKind::Create);
            self.stats.packed += u64::from(kind == EffectKind::Rename);
        }
        if kind == EffectKind::Write {
            let disk = self.machine.disk(self.primary());
            removal::record_written_start(&mut self.history, path, disk);
        }
        match error {
            None => Ok(effects::succeeded(&self.history, &self.machine.config, effect, self.disk())?),
            Some(error)
                if is_ready
                    && self.machine.delayed.is_empty()
                    && effects::must_halt(kind, path, error)
                    && self.history.excuses.must_check("P10", self.history.damage.excuse_beside(path))
                    && self.machine.is_running() =>
            {
                fail("P10", format!("the broker does not halt after a failed {} of {path}", kind.as_str()))
            }
            Some(_) => Ok(()),
        }
    }

    /// Decides how an effect fails. In a copy it just does.
    fn io_error(&mut self, kind: EffectKind, on_primary: Option<&Effect>) -> Fault {
        let ways = ways_to_fail(kind, on_primary, self.plan.disk.profile.failed_force);
        let chosen = self.dice.pick("it", &Vec::from_iter(ways.iter().map(|(words, _)| *words)));
        let (words, fault) = *ways.iter().find(|(words, _)| *words == chosen).expect("it is one of them");
        self.strike(Hazard::IoError, format_args!("that {} {words}", kind.as_str()));
        // A start leaves out the directory that has failed.
        self.copies.missed += u64::from(self.process.ready.is_none());
        let error = match fault {
            Fault::Error(error) | Fault::Partial { kind: error, .. } => error,
            Fault::Force(_) => IoErrorKind::Other,
        };
        if error != IoErrorKind::Other {
            // No ballast helps against that.
            (self.history.process.was_full, self.history.process.lacks_space) = (true, true);
            self.process.full_until_ns = self.now_ns() + 2 * self.machine.config.disk_full_retry_ms * MILLIS;
        }
        if error != IoErrorKind::NoSpace {
            (self.history.process.had_io_error, self.has_page_cache) = (true, false);
        }
        fault
    }

    /// The space of the ballast is for acknowledgements, so only its end allows their refusal (P11).
    fn record_lack_of_space(&mut self) {
        if !self.history.process.was_full || self.process.ready.is_none() {
            return;
        }
        let disk = self.disk();
        let Some(capacity) = disk.options().capacity_bytes else { return };
        let room = capacity.saturating_sub(disk.used_bytes() - disk.allocated_bytes(layout::BALLAST));
        // The largest write for an acknowledgement is the watermark file of a new log.
        self.history.process.lacks_space |= room < 8192;
    }

    fn show(&mut self, effect: (CopyId, EffectId), kind: Option<EffectKind>) {
        self.trace.bytes(&effect.1.0.to_be_bytes());
        if let (Some(kind), Some(_)) = (kind, &self.trace.lines) {
            let (place, path) = (self.machine.name_of(effect.0), self.machine.path_of(effect));
            let lane = if matches!(kind, EffectKind::Force | EffectKind::ForceDir) { Lane::Disk } else { Lane::Cache };
            let range = match self.machine.peek(effect).map(|(effect, _)| effect) {
                Some(Effect::Write { position, bytes, .. }) => format!(", {} bytes at {position}", bytes.len()),
                Some(Effect::Reserve { position, length, .. }) => format!(", {length} bytes at {position}"),
                _ => String::new(),
            };
            self.trace.tell(self.now_ns(), lane, Kind::Plain, format_args!("{place}: {} {path}{range}", kind.as_str()));
        }
    }
}

/// Each with its words in a tape.
fn ways_to_fail(kind: EffectKind, effect: Option<&Effect>, failed_force: &[FailedForce]) -> Vec<(&'static str, Fault)> {
    use IoErrorKind::{NoSpace, Other, TooManyFiles};
    let marks_clean = kind == EffectKind::Force && failed_force.contains(&FailedForce::MarkedClean);
    let mut ways =
        vec![("fails", if marks_clean { Fault::Force(FailedForce::MarkedClean) } else { Fault::Error(Other) })];
    let (no_space, no_descriptor) =
        (("finds no space", Fault::Error(NoSpace)), ("finds no descriptor", Fault::Error(TooManyFiles)));
    let half_fits = |bytes: u64| ("finds space for half", Fault::Partial { kind: NoSpace, bytes: bytes / 2 });
    let is_done = |bytes: u64| ("fails, but is done", Fault::Partial { kind: Other, bytes });
    match effect {
        Some(Effect::Write { bytes, .. }) => {
            let bytes = bytes.len() as u64;
            let half_done = ("fails halfway", Fault::Partial { kind: Other, bytes: bytes / 2 });
            ways.extend([half_done, is_done(bytes), no_space, half_fits(bytes)]);
        }
        Some(Effect::Reserve { length, .. }) => ways.extend([no_space, half_fits(*length)]),
        Some(Effect::Create { .. }) => ways.extend([no_space, no_descriptor]),
        Some(Effect::MakeDir { .. } | Effect::Link { .. }) => ways.push(no_space),
        Some(Effect::Open { .. }) => ways.push(no_descriptor),
        Some(Effect::Truncate { .. } | Effect::Rename { .. } | Effect::Remove { .. } | Effect::RemoveDir { .. }) => {
            ways.push(is_done(1))
        }
        Some(Effect::Force { .. }) => {
            for (words, way) in
                [("drops its pages", FailedForce::Dropped), ("lets the next one fail", FailedForce::ReportedLate)]
            {
                ways.extend(failed_force.contains(&way).then_some((words, Fault::Force(way))));
            }
        }
        _ => {}
    }
    ways
}
