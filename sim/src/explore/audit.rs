//! Checks on a copy of the primary's disk, which leave the run as it is.

use super::state::{Flow, World, fail};
use crate::check::recovery::Recovered;
use crate::check::tools::ToolSetup;
use crate::disk::Replay;
use crate::machine::Machine;
use plimsoll_core::effect::CopyId;

impl World {
    /// `verify` accepts the directory and finds old damage, and a repair that is killed many times removes that (P7).
    pub(super) fn audit_tools(&self) -> Flow {
        let tools = ToolSetup { config: &self.machine.config, now: self.machine.now };
        let folders = Vec::from_iter(self.history.live_logs().into_iter().map(|log| self.history.logs[log].folder()));
        self.history.excuses.check("P7");
        if let Some(damaged) = tools.verify_finds_old_damage(self.disk(), &folders)? {
            tools.repair_leaves_no_damage(damaged)?;
        }
        if !self.plan.has_copies() {
            tools.careless_copies_can_be_used(self.disk())?;
        }
        Ok(())
    }

    /// A recovery that is killed again and again, each time later, ends like one that is not (P9). No process runs.
    pub(super) fn audit_recovery(&mut self) -> Flow {
        let mut disk = self.disk().clone();
        disk.set_capacity(None);
        let (mut undisturbed, mut killed) = (self.second_machine(disk.clone()), self.second_machine(disk));
        undisturbed.start();
        // The start that follows in the world judges a refusal.
        if !undisturbed.run_until(Machine::is_ready) {
            return Ok(());
        }
        let mut effects = 20 + self.dice.below("effects until the first kill", 40);
        while !killed.is_ready() {
            killed.kill(&mut Replay::default());
            killed.start();
            for _ in 0..effects {
                match killed.runnable().first() {
                    _ if killed.is_ready() || !killed.is_running() => break,
                    Some(effect) => killed.execute(*effect),
                    None => _ = killed.sleep(),
                }
            }
            if !killed.is_running() || effects > 100_000 {
                return fail("P9", format!("only a recovery that was interrupted fails: {:?}", killed.ended));
            }
            effects += effects / 3;
        }
        let [found, expected] = [killed, undisturbed].map(|machine| Recovered::read(machine.disk(CopyId(0))));
        Ok(found.equals(&expected, &self.history)?)
    }
}
