//! Another machine takes over from the object store, also from a broker that still runs (P19).

use super::state::{Copies, EarlyEnd, Flow, MILLIS, World, fail};
use crate::clients::LINE;
use crate::disk::Replay;
use crate::excuse::Excuse;
use crate::feature::Hazard;
use crate::history::call::Outcome;
use crate::machine::{Condition, Machine};
use plimsoll_core::api::Level;

impl World {
    /// How long it takes until a broker goes on from what the old one has left. Nothing but the clock tells it of the
    /// starts that it has missed. Each start takes a leader epoch and the clock gives one a second, but here starts can
    /// come within milliseconds.
    pub(super) fn replacement_ms(&self) -> u64 {
        1000 * (self.history.census["starts"] + 10).max(30)
    }

    fn take_standby(&mut self) -> Machine {
        let mut standby = self.standby.take().unwrap_or_else(|| self.new_machine());
        standby.store.as_mut().expect("the world has a store").take_over = true;
        standby.now = self.machine.now;
        standby.kill(&mut Replay::default());
        standby
    }

    /// Much can be purged, deleted or compacted before the standby takes over.
    pub(super) fn copy_ahead(&mut self) {
        if self.plan.has_store {
            let mut standby = self.take_standby();
            let copied = standby.copy_ahead();
            self.add_step(format_args!("a standby has copied {copied} files ahead"));
            *self.history.census.entry("files copied ahead").or_default() += copied;
            self.standby = Some(standby);
        }
    }

    pub(super) fn take_over(&mut self) -> Flow {
        if !self.plan.has_store || !self.copies.were_complete || self.copies.lost > 1 {
            return Ok(());
        }
        self.trigger = None;
        let mut successor = self.take_standby();
        successor.wait(self.replacement_ms() * MILLIS);
        let is_contested = self.dice.percent("the old broker lives", 50);
        self.strike(Hazard::LostDisk, format_args!("another machine takes over"));
        if is_contested {
            // What the store lacks now, the new broker lacks.
            match self.race(&mut successor) {
                Err(EarlyEnd::Broken(broken)) if broken.promise == "P18" => return fail("P19", broken.what),
                raced => raced?,
            }
            self.disconnect_all();
        } else {
            self.crash(Hazard::Kill);
        }
        self.expected = Some(self.replicated_survives("P19"));
        let mut old = self.move_to(successor);
        self.process.is_hindered = is_contested;
        // Otherwise the old broker could take the store back between two attempts.
        self.serve()?;
        if old.is_running() {
            self.is_fenced(&mut old)?;
        }
        if self.dice.percent("the old broker starts again", 40) {
            old.kill(&mut Replay::default());
            old.reports.clear();
            old.start();
            old.run_until(Machine::is_ready);
            self.is_fenced(&mut old)?;
        }
        Ok(())
    }

    /// No broker serves from an image that lacks what was replicated a minute later. `single_fault` has younger ones.
    pub(super) fn start_on_old_image(&mut self) -> Flow {
        if !self.plan.has_store {
            return Ok(());
        }
        self.recover_fully()?;
        let Some(log) = self.addressable_logs().first().copied() else { return Ok(()) };
        let mut old = self.new_machine();
        for (image, directory) in old.directories.iter_mut().zip(&self.machine.directories) {
            image.disk = directory.disk.clone();
        }
        self.wait(61_000)?;
        let call = self.plain_publish(log, Level::Replicated);
        if let Outcome::Done { level: Level::Replicated, .. } = self.ask(LINE, call)? {
            old.now = self.machine.now;
            old.kill(&mut Replay::default());
            old.start();
            if old.run_until(Machine::is_ready) {
                return fail("P19", "a broker serves from an image that is a minute older than the store");
            }
        }
        Ok(())
    }

    /// The clients use another machine from now on. Returns the old one.
    pub(super) fn move_to(&mut self, machine: Machine) -> Machine {
        if !self.has_right_clock {
            self.restart_followers(Excuse::UnsafeEpoch);
        }
        self.copies = Copies { needed: self.copies.needed, ..Copies::default() };
        self.forget_process();
        std::mem::replace(&mut self.machine, machine)
    }

    /// The old broker takes messages while the new one claims the store and downloads it.
    fn race(&mut self, successor: &mut Machine) -> Flow {
        self.process.is_hindered = true;
        successor.start();
        for _ in 0..3 {
            for _ in 0..self.dice.pick("effects of the new one", &[1000, 3, 10, 30, 100]) {
                match successor.runnable().first() {
                    Some(effect) if successor.first().is_none() && successor.is_running() => successor.execute(*effect),
                    _ => break,
                }
            }
            if let Some(log) = self.history.live_logs().first().filter(|log| self.history.has_sure_address(**log)) {
                let call = self.plain_publish(*log, self.level_max());
                self.send(LINE, call)?;
                self.until_quiet(None)?;
            }
        }
        Ok(())
    }

    fn is_fenced(&mut self, old: &mut Machine) -> Flow {
        old.set_condition(old.store_id(), Condition::Works);
        self.history.excuses.check("P19");
        let client = old.connect();
        for _ in 0..3 {
            old.send(client, "PUB REPLICATED only here\n");
            let end_ns = old.now.monotonic_ns + 2000 * MILLIS;
            old.run_until(|old| old.now.monotonic_ns > end_ns || !old.is_running());
            if old.take_replies(client).is_some_and(|replies| replies.contains(" REPLICATED\n")) {
                return fail("P19", "another broker has taken over, and the old one answers REPLICATED");
            }
        }
        Ok(())
    }
}
