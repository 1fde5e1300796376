//! A round of damage in any number of copies, while the broker starts, heals, serves or is off (P20). Before it, one
//! copy may be left behind, with other messages at the same offsets.
//!
//! - Only the damage may take the last whole copy of a message.
//! - If every record is whole somewhere, and every small file in a current copy, the broker must heal by itself. After
//!   a scrub each copy alone has everything, and the run goes on.
//! - Otherwise it may refuse, but must not serve what is outdated. After a repair it has every message that was whole
//!   in any copy, and the run ends.

mod census;
mod extent;
mod rescue;
mod torn;
mod vandal;

pub(super) use census::is_kept_aside;
pub(super) use extent::DamageExtent;

use super::state::{EarlyEnd, Flow, World, fail};
use crate::check::survival::{self, Survival};
use crate::clients::LINE;
use crate::disk::Vandal;
use crate::excuse::Excuse;
use crate::feature::{Feature, Hazard};
use crate::machine::{Condition, Ended};
use plimsoll_core::api::Level;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;
use plimsoll_core::format::names::escape;
use std::collections::BTreeSet;

const HEALED: Survival = Survival { promise: Some("P20"), ..Survival::DURABLE };

impl World {
    /// All copies must be complete.
    pub(super) fn havoc(&mut self) -> Flow {
        let mut stale = BTreeSet::new();
        if self.dice.percent("a copy is left behind", 30) {
            stale.insert(self.leave_one_copy_behind()?);
        } else {
            // The commit log has the newest messages for a while.
            self.clients_act_meanwhile(&[0, 5, 20])?;
        }
        self.run_until(5000, |world| world.history.open.is_empty())?;
        self.disconnect_all();
        self.wait(1100)?;
        self.until_quiet(None)?;
        self.mend_copies();
        self.havoc = Some(DamageExtent::before(&self.history, self.disk(), stale));

        self.damage_several_times()?;
        if self.dice.percent("the operator repairs at once", 5) {
            self.the_operator_repairs()?;
            return Err(EarlyEnd::GivenUp(Excuse::BeyondHealing));
        }
        let healed = self.heals_by_itself();
        self.nothing_was_destroyed()?;
        let (primary, places) = (self.primary(), self.machine.places().len());
        if self.extent().is_beyond_healing(primary, places) {
            self.history.count("rounds beyond healing");
            self.the_operator_saves_the_rest()?;
            return Err(EarlyEnd::GivenUp(Excuse::BeyondHealing));
        }
        healed?;
        self.history.count("rounds healed");
        self.go_on_after_healing()
    }

    /// A start that does not know the past begins anew, as after a repair.
    pub(super) fn record_lost_history(&mut self) {
        if self.havoc.as_ref().is_some_and(|extent| !extent.knows_the_past()) {
            self.history.may_lose_epochs();
            self.history.record_break();
            self.members_may_rejoin();
            self.restart_followers(Excuse::LostHistory);
        }
    }

    /// A start that halts because it can't read the history tells the operator to do this (docs/healing.md).
    fn remove_history_if_unreadable(&mut self) {
        let (files, primary) = ([layout::HISTORY, layout::HISTORY_SPARE], self.primary());
        let was_hit = files.map(|file| self.extent().places_hit(file).contains(&primary));
        let disk = self.disk();
        let has_intact = files.iter().zip(was_hit).any(|(file, was_hit)| !was_hit && disk.read_file(file).is_some());
        if has_intact || !files.iter().any(|file| disk.has_unreadable_sector(file)) {
            return;
        }
        self.add_step(format_args!("the operator removes the history"));
        for file in files {
            self.extent().hits.entry(file.into()).or_default().insert(primary);
            if self.disk().read_file(file).is_some() {
                self.machine.tamper(primary, &|disk| Vandal::new(disk).delete(file));
                self.history.damage.add(primary, file);
            }
        }
    }

    fn extent(&mut self) -> &mut DamageExtent {
        self.havoc.as_mut().expect("a round has begun")
    }

    fn leave_one_copy_behind(&mut self) -> Flow<CopyId> {
        let copies = self.other_places();
        let copy = copies[self.dice.below("copy", copies.len())];
        self.strike(Hazard::BrokenCopy, format_args!("{} is left behind", self.machine.name_of(copy)));
        if self.dice.percent("with messages of its own", 50) {
            self.until_quiet(None)?;
            let before = self.disk().clone();
            for log in self.addressable_logs() {
                let call = self.plain_publish(log, Level::Written);
                self.send(LINE, call)?;
            }
            self.run_without_forces()?;
            // Only the primary loses them, and their offsets go to other messages.
            self.machine.directories[self.copies.primary as usize].disk = before;
            self.crash(Hazard::Kill);
            (self.has_page_cache, self.copies.away) = (false, Some(copy));
            self.serve()?;
        }
        self.machine.set_condition(copy, Condition::Fails);
        self.process.is_hindered = true;
        self.clients_act_meanwhile(&[25, 5, 60])?;
        Ok(copy)
    }

    fn damage_several_times(&mut self) -> Flow {
        let scope = self.dice.scope.clone();
        for number in 1..=self.dice.pick("hits", &[1, 1, 2, 2, 3, 4]) {
            self.dice.scope = format!("{scope}, hit {number}");
            self.end_process_or_not()?;
            self.look_for_stale_copies();
            self.hit_a_file()?;
            if self.dice.percent("the broker runs", 50) {
                self.run_among_damage()?;
            }
        }
        self.dice.scope = format!("{scope}, afterwards");
        self.end_process_or_not()
    }

    fn end_process_or_not(&mut self) -> Flow {
        let ends = [("goes on", 4), ("is stopped", 1), ("is killed", 1), ("loses power", 2)];
        match self.dice.weighted("the broker", &ends) {
            "is stopped" if self.machine.first().is_some() => self.stop()?,
            "is killed" => self.crash(Hazard::Kill),
            "loses power" => self.lose_power_among_damage(),
            _ if !self.machine.is_running() => self.clear_away_process(),
            _ => {}
        }
        Ok(())
    }

    /// Nobody reads the replies: a message can go into a file that has been removed.
    fn run_among_damage(&mut self) -> Flow {
        if self.dice.percent("on a full disk", 10) {
            self.fill_disk();
        }
        if !self.machine.is_running() {
            self.restart_as_it_is()?;
        }
        for _ in 0..self.dice.pick("turns", &[1, 3, 8]) {
            let logs = self.addressable_logs();
            if self.is_serving() && !logs.is_empty() {
                let log = logs[self.dice.below("log", logs.len())];
                let topic = escape(&self.history.address(log)).into_owned();
                let request = match self.dice.pick("somebody", &["reads", "publishes", "scrubs"]) {
                    "reads" => format!("READ @{topic} 0 99\n"),
                    "publishes" => format!("PUB @{topic} DURABLE {}\n", self.history.add_unanswered(log)),
                    _ => "SCRUB NOW\n".into(),
                };
                self.add_step(format_args!("the operator sends {}", request.trim_end()));
                let connection = self.machine.connect();
                self.machine.send(connection, &request);
            }
            match self.dice.below("hundreds of µs", 100) as u64 {
                0 => self.wait(100)?,
                hundreds => self.wait_ns(hundreds * 100_000)?,
            }
        }
        self.make_room();
        Ok(())
    }

    /// However the last process has ended.
    fn restart_as_it_is(&mut self) -> Flow {
        self.judge_halt_among_damage()?;
        let ended = self.machine.ended.take();
        self.add_step(format_args!("a process starts; the last one: {ended:?}"));
        self.look_for_stale_copies();
        self.clear_away_process();
        self.forget_process();
        self.copies.starts_since_choice += 1;
        self.machine.start();
        self.observe()
    }

    /// A broker halts if a file vanishes under it, and is started again.
    fn becomes_complete(&mut self) -> Flow {
        for attempt in 0..3 {
            if attempt > 0 && matches!(self.machine.ended, Some(Ended::Halted(_))) {
                self.remove_history_if_unreadable();
            }
            if attempt > 0 || !self.machine.is_running() {
                self.restart_as_it_is()?;
            }
            if self.run_until(20_000, |world| world.is_serving() && world.are_copies_complete())? {
                return Ok(());
            }
        }
        fail("P20", format!("the copies do not become complete: {:?}", self.machine.ended))
    }

    fn heals_by_itself(&mut self) -> Flow {
        // A scrub that is running has passed some files, and it does not finish a copy that is lost meanwhile.
        for _ in 0..3 {
            self.becomes_complete()?;
            let connection = self.machine.connect();
            self.command(connection, "SCRUB NOW")?;
            self.eventually(|world| {
                let is_running = world.command(connection, "SCRUB")?.contains("running=yes");
                Ok(is_running.then(|| "a scrub does not end".into()))
            })?;
        }
        self.wait(1100)?;
        self.becomes_complete()?;
        self.until_quiet(None)
    }

    fn go_on_after_healing(&mut self) -> Flow {
        self.record_lost_history();
        // A message that is on one disk alone goes with the damage there.
        let history = &self.history;
        let lost =
            self.copies.stranded.extract_if(.., |(home, it)| history.damage.is_at(*home) && history.is_damaged(it.log));
        history.excuses.waive("P18", Excuse::DestroyedRecord, lost.count());
        self.havoc = None;
        self.history.grant(Excuse::LostDeliveryCount);
        self.history.damage.clear();
        self.history.acted_on_all(Feature::Repair);
        for place in self.machine.places() {
            self.serves_alone(&self.machine.name_of(place), self.durable_content(place), HEALED)?;
        }
        if !self.has_page_cache {
            let primary = self.primary();
            survival::forget_unforced(&mut self.history, self.machine.disk(primary))?;
        }
        for log in self.addressable_logs() {
            self.read_to_end(log)?;
        }
        self.stop()?;
        self.expected = Some(HEALED);
        self.serve()
    }
}
