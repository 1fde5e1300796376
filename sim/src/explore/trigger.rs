//! Chooses the effect at which the next fault strikes.

use super::coverage::Phase;
use super::state::{Trigger, TriggerFilter, World};
use crate::disk::EffectKind::{self, *};
use crate::feature::Hazard;

/// A seed has about one of each of these, or fewer. A fault that waits for just one of them would mostly wait in vain.
const RAREST: &[(EffectKind, &[Phase])] = &[
    (MakeDir, &[Phase::Recovery, Phase::RecoveryOfRecovery]),
    (DropCache, &[Phase::Recovery, Phase::RecoveryOfRecovery, Phase::WorkQueue]),
    (Truncate, &[Phase::RecoveryOfRecovery, Phase::Serving]),
    (Read, &[Phase::FirstStart, Phase::WorkQueue]),
    (RemoveDir, &[Phase::FirstStart, Phase::RecoveryOfRecovery, Phase::WorkQueue]),
    (Close, &[Phase::Roll, Phase::Packing]),
];

impl World {
    /// Lets a fault wait for one of the next effects. Each kind is equally likely, so rare ones are hit often.
    pub(super) fn schedule_hazard(&mut self, hazard: Hazard, skips_max: usize) {
        let (aim, skips) = self.draw_aim(skips_max);
        self.trigger = Some(Trigger { hazard, aim, skips, scope: self.dice.scope.clone() });
    }

    /// The trigger, if it has waited for this effect. One in a copy has no phase, and an empty path.
    pub(super) fn fire(&mut self, kind: EffectKind, phase: Option<Phase>, path: &str) -> Option<Trigger> {
        let trigger = self.trigger.as_mut()?;
        let is_meant = match (trigger.aim, phase) {
            (TriggerFilter::Kind(meant), _) => kind == meant,
            (_, None) => false,
            (TriggerFilter::InPhase(meant, meant_phase), Some(phase)) => kind == meant && phase == meant_phase,
            (TriggerFilter::AtPath(meant, suffix), _) => kind == meant && path.ends_with(suffix),
            (TriggerFilter::Rarest, Some(phase)) => {
                RAREST.iter().any(|(rare, phases)| kind == *rare && phases.contains(&phase))
            }
        };
        if !is_meant {
            return None;
        }
        if trigger.skips == 0 {
            return self.trigger.take();
        }
        trigger.skips -= 1;
        None
    }

    /// For a start that no other fault waits for.
    pub(super) fn may_schedule_rarest(&mut self) {
        if let Some(hazard) = self.draw_hazard("at one of the rarest effects", 6) {
            let skips = self.dice.pick("after so many", &[0, 0, 1, 2]);
            self.trigger = Some(Trigger { hazard, aim: TriggerFilter::Rarest, skips, scope: self.dice.scope.clone() });
        }
    }

    /// A fault of this seed that can strike at an effect. Each has the weight 1.
    pub(super) fn draw_hazard(&mut self, question: &str, weight_of_none: u32) -> Option<Hazard> {
        let mut answers = vec![(None, weight_of_none)];
        for hazard in [Hazard::PowerLoss, Hazard::Kill, Hazard::IoError] {
            answers.push((Some(hazard), self.plan.against(hazard, 1)));
        }
        self.dice.weighted(question, &answers)
    }

    /// Also returns how many such effects pass.
    fn draw_aim(&mut self, skips_max: usize) -> (TriggerFilter, usize) {
        if self.dice.percent_aside("at a tender spot", 30) {
            let spots = [
                (Write, "/watermark"),
                (Write, ".log"),
                (Force, ".log"),
                (Remove, ".log"),
                (ForceDir, "topics"),
                (ForceDir, "/orders"),
                (ForceDir, "/log"),
            ];
            let (kind, suffix) = self.dice.pick("spot", &spots);
            return (TriggerFilter::AtPath(kind, suffix), self.dice.below("after so many", 3));
        }
        let kind = if self.dice.percent_aside("at a rare effect", 25) {
            self.dice.pick("at", &[Open, List, MakeDir, Reserve, Reserve, Truncate, Link, RemoveDir, Close, DropCache])
        } else {
            self.dice.pick("at", &[Write, Write, Force, Force, ForceDir, Rename, Remove, Create, Read])
        };
        // A start has only one or two of these.
        let is_scarce = matches!(kind, MakeDir | Reserve | Truncate | Link | RemoveDir);
        let takes_first = is_scarce && self.dice.percent_aside("at the first one", 50);
        let skips = if takes_first { 0 } else { self.dice.below("after so many", skips_max) };
        if self.is_serving() && self.dice.percent_aside("in a rare phase", 15) {
            let phase = self.dice.pick("phase", &[Phase::Roll, Phase::Retention, Phase::WorkQueue, Phase::Packing]);
            return (TriggerFilter::InPhase(kind, phase), skips);
        }
        (TriggerFilter::Kind(kind), skips)
    }
}
