//! When effects run, and how time passes.

use super::state::{EffectOrder, Flow, MILLIS, PROGRESS_MS, World, fail};
use crate::disk::{EffectKind, Seeded};
use plimsoll_core::effect::{CopyId, EffectId};

/// What happens between one action and the next.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Pause {
    /// The disks do all that they can.
    UntilQuiet,
    /// Only the primary does, so the copies fall behind.
    PrimaryOnly,
    /// They do all but forces.
    WithoutForces,
    /// They do all, but the broker learns of one effect some milliseconds late.
    OneIsLate,
    Effects(u32),
    Milliseconds(u64),
}

/// A broker that keeps its disks busy for so many effects, while no client sends anything, never comes to rest.
const EFFECTS_MAX: u64 = 200_000;
/// It gets so many more for each file of the primary, because a start may have to make all its copies anew.
const EFFECTS_PER_FILE_MAX: u64 = 400;

/// Newer effects overtake an older one at most so often. Otherwise a healthy disk would seem to hang.
const REORDERED_MAX: u64 = 300;
/// The same for the effects that overtake all forces.
const WITHOUT_FORCES_MAX: u64 = 1_000;
/// The same for a batch of the store, which in truth runs beside the disks.
const STORE_TURNS_MAX: u64 = 1_000;

impl World {
    pub(super) fn pause(&mut self) -> Flow {
        self.order = match self.dice.below("order of effects", 5) {
            0 => EffectOrder::OldestFirst,
            4 => EffectOrder::NewestFirst,
            seed => EffectOrder::Shuffled(Seeded::new(seed as u64, 0)),
        };
        self.reordered = 0;
        let pauses = [
            (Pause::UntilQuiet, 36),
            (Pause::PrimaryOnly, if self.plan.has_slow_copies { 1000 } else { 14 }),
            (Pause::WithoutForces, if self.plan.has_slow_forces { 200 } else { 8 }),
            (Pause::OneIsLate, 5),
            (Pause::Effects(0), 14),
            (Pause::Effects(1), 8),
            (Pause::Effects(2), 8),
            (Pause::Effects(5), 8),
            (Pause::Milliseconds(4), 8),
            (Pause::Milliseconds(60), 3),
            (Pause::Milliseconds(1200), 1),
        ];
        match self.dice.weighted("pause", &pauses) {
            Pause::UntilQuiet => self.until_quiet(None),
            Pause::PrimaryOnly => self.until_quiet(Some(self.primary())),
            Pause::WithoutForces => self.run_without_forces(),
            Pause::OneIsLate => self.delay_one_completion(),
            Pause::Effects(count) => (0..count).try_for_each(|_| self.execute_one(None).map(drop)),
            Pause::Milliseconds(ms) => self.wait(ms),
        }
    }

    fn delay_one_completion(&mut self) -> Flow {
        let primary = Some(self.primary());
        for _ in 0..self.dice.pick("effects before it", &[0, 0, 1, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]) {
            self.execute_one(primary)?;
        }
        // With copies a backend has to keep the order of completions.
        self.machine.delays_next_until_ns = (!self.plan.has_copies()).then(|| self.now_ns() + 3 * MILLIS);
        self.execute_one(primary)?;
        self.machine.delays_next_until_ns = None;
        self.until_quiet(None)
    }

    pub(super) fn run_without_forces(&mut self) -> Flow {
        for _ in 0..WITHOUT_FORCES_MAX {
            if !self.execute_one_of(|world, effect| world.machine.kind_of(effect) != Some(EffectKind::Force))? {
                break;
            }
        }
        Ok(())
    }

    pub(super) fn until_quiet(&mut self, only: Option<CopyId>) -> Flow {
        // The broker delays a force briefly, to gather more messages.
        let gathered_ns = self.now_ns() + MILLIS / 4;
        for _ in 0..self.effects_max() {
            if !self.execute_one(only)? {
                if self.now_ns() >= gathered_ns {
                    return Ok(());
                }
                self.idle_until(gathered_ns)?;
            }
        }
        fail("P22", "the disks never come to rest")
    }

    fn effects_max(&self) -> u64 {
        EFFECTS_MAX + EFFECTS_PER_FILE_MAX * self.disk().file_count()
    }

    pub(super) fn wait(&mut self, ms: u64) -> Flow {
        self.wait_ns(ms * MILLIS)
    }

    pub(super) fn wait_ns(&mut self, ns: u64) -> Flow {
        self.run_for_ns(ns, &|_| false).map(drop)
    }

    /// Runs until this is true, the time is over, or the process has ended. Returns whether it is true.
    pub(super) fn run_until(&mut self, ms: u64, is_done: impl Fn(&World) -> bool) -> Flow<bool> {
        self.run_for_ns(ms * MILLIS, &is_done)
    }

    fn run_for_ns(&mut self, ns: u64, is_done: &dyn Fn(&World) -> bool) -> Flow<bool> {
        let end_ns = self.now_ns() + ns;
        for _ in 0..self.effects_max() {
            if is_done(self) || self.now_ns() >= end_ns || !self.machine.is_running() {
                return Ok(is_done(self));
            }
            if !self.execute_one(None)? {
                self.idle_until(end_ns)?;
            }
        }
        fail("P22", "the broker never comes to rest")
    }

    /// This has to become true in time (P22).
    pub(super) fn expect(&mut self, what: &str, is_done: impl Fn(&World) -> bool) -> Flow {
        if self.run_until(PROGRESS_MS, is_done)? {
            return Ok(());
        }
        fail("P22", format!("waited in vain until {what}; the process: {:?}", self.machine.ended))
    }

    /// Lets time pass until the broker wants to be woken, or until this time.
    pub(super) fn idle_until(&mut self, end_ns: u64) -> Flow {
        let end_ns = self.machine.delayed.keys().next().map_or(end_ns, |(at_ns, _)| end_ns.min(*at_ns));
        let end_ns = self.partner.as_ref().map_or(end_ns, |partner| end_ns.min(partner.next_turn_ns(self.now_ns())));
        let wake_ns = self.machine.next_wake().unwrap_or(end_ns);
        self.machine.wait(wake_ns.min(end_ns).saturating_sub(self.now_ns()));
        self.observe()?;
        self.replies_are_in_time()
    }

    /// Returns whether there was an effect that could run.
    fn execute_one(&mut self, only: Option<CopyId>) -> Flow<bool> {
        self.execute_one_of(|_, (place, _)| only.is_none_or(|only| only == place))
    }

    /// Several pauses in a row can hold back an effect for so long that its copy is slow indeed.
    fn record_withheld(&mut self, effects: &[(CopyId, EffectId)]) {
        let (now_ns, primary) = (self.now_ns(), self.primary());
        let timeout_ns = self.machine.config.copy_timeout_ms * MILLIS;
        for effect in effects.iter().filter(|(place, _)| *place != primary) {
            let since_ns = *self.process.withheld_since_ns.entry(*effect).or_insert(now_ns);
            if now_ns - since_ns > timeout_ns / 2 {
                self.process.slow_until_ns.insert(self.machine.name_of(effect.0), now_ns + timeout_ns);
            }
        }
    }

    fn execute_one_of(&mut self, may_run: impl Fn(&World, (CopyId, EffectId)) -> bool) -> Flow<bool> {
        let mut runnable = self.machine.runnable();
        let withheld = Vec::from_iter(runnable.extract_if(.., |effect| !may_run(self, *effect)));
        self.record_withheld(&withheld);
        if runnable.is_empty() || !self.machine.is_running() {
            return Ok(false);
        }
        let store = self.machine.store_id();
        let is_turn_of_disks = self.store_turns >= STORE_TURNS_MAX && runnable.iter().any(|(place, _)| *place != store);
        if is_turn_of_disks {
            runnable.retain(|(place, _)| *place != store);
        }
        self.reordered += 1;
        if self.reordered > REORDERED_MAX && matches!(self.order, EffectOrder::NewestFirst) {
            self.order = EffectOrder::OldestFirst;
        }
        let effect = match &mut self.order {
            EffectOrder::NewestFirst => *runnable.iter().max_by_key(|(_, id)| *id).expect("there is one"),
            EffectOrder::Shuffled(shuffle) => runnable[shuffle.below(runnable.len() as u64) as usize],
            EffectOrder::OldestFirst => *runnable.iter().min_by_key(|(_, id)| *id).expect("there is one"),
        };
        if !is_turn_of_disks {
            self.store_turns = if effect.0 == store { self.store_turns % STORE_TURNS_MAX + 1 } else { 0 };
        }
        self.execute(effect)?;
        Ok(true)
    }
}
