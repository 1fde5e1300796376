//! Effects on the disk: when each runs, what a tape calls it, and what follows from it for the checker.

use super::coverage::{EffectFate, Phase};
use super::{Flow, MICROS, MILLIS, Todo, World};
use crate::clean_mark;
use crate::disk::{EffectKind, Target};
use crate::mutant::Mutation;
use crate::paths;
use crate::tape::Concern;
use crate::trace::{Kind, Lane};
use plimsoll_core::effect::EffectId;
use plimsoll_core::engine::effect::{Effect, IoError, Outcome};
use plimsoll_core::engine::event::Event;
use plimsoll_core::engine::format::layout::INDEX_SUFFIX;
use std::collections::BTreeMap;

/// An effect that the disk has not carried out yet.
pub(super) struct Pending {
    pub(super) ready_ns: u64,
    label: String,
}

/// Counts the effects of each kind on each file. Tapes refer to an effect by its number.
#[derive(Default)]
pub(super) struct EffectNames {
    counts: BTreeMap<String, u32>,
}

impl EffectNames {
    /// The name of an effect: its kind, its number among those of this kind on this file, and the file.
    fn name(&mut self, kind: EffectKind, path: &str) -> String {
        let (word, path) = (kind.as_str(), short(path));
        let count = self.counts.entry(format!("{word} {path}")).or_insert(0);
        *count += 1;
        let of = if kind == EffectKind::Rename { "to" } else { "of" };
        format!("{word} {count} {of} {path}")
    }
}

impl World {
    /// The next effect that the disk carries out, and when.
    pub(super) fn next_on_disk(&self) -> Option<(u64, EffectId)> {
        if self.process.pending.is_empty() {
            return None;
        }
        let ready_ns = |id: &EffectId| self.process.pending[id].ready_ns.max(self.now_ns);
        self.disk.runnable().into_iter().map(|id| (ready_ns(&id), id)).min()
    }

    /// The broker emits an effect on the disk.
    pub(super) fn submit(&mut self, id: EffectId, kind: EffectKind, effect: Effect) {
        let path = match Target::for_effect(&effect) {
            Some(Target::Path(path)) => path,
            Some(Target::File(file)) => self.process.files.get(&file).map_or("a closed file", String::as_str),
            None => "",
        };
        let label = self.names.name(kind, path);
        match &effect {
            Effect::Create { file, path } | Effect::Open { file, path } => {
                self.process.files.insert(*file, path.clone());
            }
            Effect::Rename { from, to } => {
                for path in self.process.files.values_mut().filter(|path| *path == from) {
                    *path = to.clone();
                }
            }
            _ => {}
        }
        let base = match kind {
            EffectKind::Force | EffectKind::ForceDir => 400 * MICROS,
            EffectKind::Read | EffectKind::List | EffectKind::Close => 5 * MICROS,
            _ => 20 * MICROS,
        };
        let times = [1, 3, 12, 60];
        let slow = self.d.rarely(
            Concern::Schedule,
            self.rates.slow,
            times.len(),
            format_args!("time for {label}"),
            &|picked| format!("{} times", times[picked]),
        );
        self.trace.note(self.now_ns, Lane::Broker, format_args!("{label}"));
        if let Effect::Write { bytes, position, .. } = &effect {
            self.trace.bytes(&position.to_be_bytes());
            self.trace.bytes(bytes);
        }
        self.disk.enqueue(id, effect);
        self.process.pending.insert(id, Pending { ready_ns: self.now_ns + base * times[slow], label });
    }

    /// The disk carries out an effect. After that the process may be killed, and the power may fail.
    pub(super) fn execute(&mut self, id: EffectId) -> Flow {
        let Pending { label, .. } = self.process.pending.remove(&id).expect("an effect that is pending");
        let effect =
            self.disk.queued().find(|(other, _)| *other == id).map(|(_, effect)| effect.clone()).expect("pending");
        let kind = EffectKind::for_effect(&effect).expect("an effect on the disk");
        let is_force = matches!(kind, EffectKind::Force | EffectKind::ForceDir);
        let fault = self.fault(&effect, &label);
        if fault.is_some() {
            self.chain_has_failure();
        }
        self.phase = self.phase_of(&effect);
        if !self.checker.damaged {
            clean_mark::check(
                &effect,
                || self.path_of(&effect).into(),
                |path| self.disk.cached_file(path, 0, u64::MAX),
            )?;
        }
        let result = self.disk.run(id, fault);
        self.check_removal(&effect, result.is_ok())?;
        if is_force {
            self.checker.find_retries(&self.disk)?;
        }
        self.stats.forces += u64::from(is_force);
        let lane = if is_force { Lane::Disk } else { Lane::Cache };
        match &result {
            Ok(_) => self.trace.note(self.now_ns, lane, format_args!("{label}: done")),
            Err(error) => self.trace.note(self.now_ns, lane, format_args!("{label}: {error}")),
        }
        let fate = EffectFate::of(&result);
        if fate != EffectFate::Done {
            self.trace.mark_as(Kind::Failure);
            self.chain_has_failure();
        }
        // The broker gives up the new file of a packed segment when its force fails, and relies on no byte of it.
        if kind == EffectKind::Force && result.is_err() && self.phase != Phase::Packing {
            self.checker.force_failed();
        }
        if let Effect::CloseFile { file } = &effect {
            self.process.files.remove(file);
        }
        *self.stats.coverage.entry((kind, fate, self.phase)).or_insert(0) += 1;
        let waits = [0, 300 * MICROS, 5 * MILLIS, 100 * MILLIS];
        let late = self.d.rarely(
            Concern::Schedule,
            self.rates.slow,
            waits.len(),
            format_args!("completion of {label}"),
            &|picked| format!("{} µs later", waits[picked] / MICROS),
        );
        let wait = if self.fills_under_the_ballast(&effect, &result, &label) { 100 * MILLIS } else { waits[late] };
        self.in_this_life(self.now_ns + wait, Todo::Complete { id, effect, result });
        self.maybe_crash(format_args!("after {label}"), kind)
    }

    /// The broker is told how an effect ended.
    pub(super) fn complete(&mut self, id: EffectId, effect: &Effect, result: Result<Outcome, IoError>) -> Flow {
        if self.mutation.was_answered(id) {
            return Ok(());
        }
        if let Effect::ForceDir { dir } = effect
            && let Some(topic) = dir.strip_suffix("/log")
        {
            self.log_directory_forced(topic);
        }
        let mut must_halt = false;
        if let Err(error) = &result
            && !self.process.halting
            && !self.is_expendable(effect)
            && !Mutation::is_added(id)
        {
            must_halt = self.checker.failed(effect, error);
        }
        let result = self.mutation.told(effect, result);
        self.tell(Event::Completed { id, result })?;
        if must_halt { Ok(self.checker.must_have_halted()?) } else { Ok(()) }
    }

    /// Whether nothing follows for clients when this effect fails.
    fn is_expendable(&self, effect: &Effect) -> bool {
        let path = self.path_of(effect);
        // A sidecar can be rebuilt. That of a topic in the making must be removed with the topic.
        let is_sidecar = path.ends_with(INDEX_SUFFIX) && !path.contains(".tmp/");
        // Until the new file of a packed segment has the name of the old one, the broker can give it up.
        let is_before_rename = matches!(effect, Effect::Create { .. } | Effect::Write { .. } | Effect::Force { .. });
        // Only the start insists on removing a snapshot.
        let is_in_snapshot = paths::is_in_snapshot(path) && self.checker.is_ready();
        is_sidecar || (is_before_rename && self.is_of_packing(path)) || is_in_snapshot
    }

    /// The path that an effect is about; `""` when its file is closed.
    pub(super) fn path_of<'a>(&'a self, effect: &'a Effect) -> &'a str {
        match Target::for_effect(effect) {
            Some(Target::Path(path)) => path,
            Some(Target::File(file)) => self.process.files.get(&file).map_or("", String::as_str),
            None => "",
        }
    }

    /// Whether this is the new file of a segment that is being packed. During recovery such a file is a copy of the tail instead.
    pub(super) fn is_of_packing(&self, path: &str) -> bool {
        self.checker.is_ready() && paths::is_new_segment_file(path)
    }
}

/// A path as tapes and people call it: without `topics/` and without the leading zeros of a segment's name.
pub(super) fn short(path: &str) -> String {
    let path = path.strip_prefix("topics/").unwrap_or(path);
    match path {
        "" => "the data directory".into(),
        ".." => "its parent".into(),
        path => {
            let (dir, name) = path.rsplit_once('/').map_or(("", path), |(dir, name)| (dir, name));
            let slash = if dir.is_empty() { "" } else { "/" };
            if name.len() > 20 && name.as_bytes()[..20].iter().all(u8::is_ascii_digit) {
                let digits = name[..20].trim_start_matches('0');
                return format!("{dir}{slash}{}{}", if digits.is_empty() { "0" } else { digits }, &name[20..]);
            }
            path.to_owned()
        }
    }
}
