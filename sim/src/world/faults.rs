//! How an effect on the disk may fail, and whether it does.

use super::World;
use super::coverage::Phase;
use super::plan::Trouble;
use crate::disk::{EffectKind, FailedForce, Fault};
use crate::tape::Concern;
use plimsoll_core::effect::IoErrorKind;
use plimsoll_core::engine::effect::Effect;

/// One way in which an effect may fail.
struct Failure {
    trouble: Trouble,
    /// What a tape calls it.
    words: &'static str,
    fault: Fault,
}

impl World {
    /// Decides whether an effect fails, and how.
    pub(super) fn fault(&mut self, effect: &Effect, label: &str) -> Option<Fault> {
        let kind = EffectKind::for_effect(effect)?;
        let general = general_trouble(kind)?;
        let failures = failures(effect, general, self.plan.profile.failed_force);
        let is_packing = self.phase_of(effect) == Phase::Packing;
        let mut chosen: Option<&Failure> = None;
        // A full disk and too many open files have rates of their own, so each of them is a question of its own.
        for (trouble, question) in
            [(Trouble::NoSpace, ", no space"), (Trouble::TooManyFiles, ", too many files"), (general, "")]
        {
            let ways: Vec<&Failure> = failures.iter().filter(|failure| failure.trouble == trouble).collect();
            if ways.is_empty() {
                continue;
            }
            let mut rate = self.rates.of(trouble);
            if kind == EffectKind::Reserve && trouble == general {
                // There are few reservations, and most of them happen while serving.
                rate.of = rate.of.div_ceil(6);
            }
            let rate = if is_packing { rate.at_a_rare_place() } else { rate };
            let answer = |picked: usize| picked.checked_sub(1).map_or("done", |way| ways[way].words).to_owned();
            let question = format_args!("{label}{question}");
            let picked = self.d.rarely(Concern::Faults, rate, ways.len() + 1, question, &answer);
            if picked != 0 && chosen.is_none() {
                chosen = Some(ways[picked - 1]);
            }
        }
        let Failure { trouble, fault, .. } = chosen?;
        self.stats.faults += 1;
        self.fired.insert(*trouble);
        Some(*fault)
    }
}

/// The kind of fault that this kind of effect can always meet. `None`: it never fails.
fn general_trouble(kind: EffectKind) -> Option<Trouble> {
    use EffectKind::*;
    match kind {
        Write | Reserve | Create | MakeDir | Truncate | Rename | Link | Remove | RemoveDir => Some(Trouble::WriteError),
        Force | ForceDir => Some(Trouble::ForceError),
        Read | List | Open => Some(Trouble::ReadError),
        Close | DropCache => None,
    }
}

/// Every way in which an effect may fail, in the order of a tape's answers.
fn failures(effect: &Effect, general: Trouble, failed_force: &[FailedForce]) -> Vec<Failure> {
    use IoErrorKind::{NoSpace, Other, TooManyFiles};
    let failure = |trouble, words, fault| Failure { trouble, words, fault };
    let fails = |words, fault| failure(general, words, fault);
    let error = fails("fails", Fault::Error(Other));
    let no_space = || failure(Trouble::NoSpace, "no space", Fault::Error(NoSpace));
    let half_written =
        |bytes| failure(Trouble::NoSpace, "no space, half of it written", Fault::Partial { kind: NoSpace, bytes });
    let too_many_files = || failure(Trouble::TooManyFiles, "too many files", Fault::Error(TooManyFiles));
    match effect {
        Effect::Write { bytes, .. } => {
            let whole = bytes.len() as u64;
            vec![
                error,
                fails("fails, half of it written", Fault::Partial { kind: Other, bytes: whole / 2 }),
                fails("fails, but was written", Fault::Partial { kind: Other, bytes: whole }),
                no_space(),
                half_written(whole / 2),
            ]
        }
        Effect::Reserve { length, .. } => vec![error, no_space(), half_written(length / 2)],
        Effect::Create { .. } => vec![error, no_space(), too_many_files()],
        Effect::MakeDir { .. } | Effect::Link { .. } => vec![error, no_space()],
        Effect::Open { .. } => vec![error, too_many_files()],
        Effect::Truncate { .. } | Effect::Rename { .. } | Effect::Remove { .. } | Effect::RemoveDir { .. } => {
            vec![error, fails("fails, but was done", Fault::Partial { kind: Other, bytes: 1 })]
        }
        Effect::Force { .. } => {
            let words = |way: &FailedForce| match way {
                FailedForce::MarkedClean => "fails, pages marked clean",
                FailedForce::Dropped => "fails, pages dropped",
                FailedForce::ReportedLate => "succeeds, the next one fails",
            };
            failed_force.iter().map(|way| fails(words(way), Fault::Force(*way))).collect()
        }
        _ => vec![error],
    }
}
