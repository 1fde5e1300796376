//! Disks that fill up, hang, fail, are missing, and are lost (P11, P18).

use super::havoc::is_kept_aside;
use super::provisioning;
use super::state::{Copies, EarlyEnd, EffectOrder, Flow, MILLIS, World, fail};
use crate::check::format;
use crate::check::survival::{self, Survival};
use crate::disk::{Replay, SimDisk};
use crate::excuse::Excuse;
use crate::feature::{Feature, Hazard};
use crate::machine::{Condition, Machine, Stall};
use crate::mutant::Mutation;
use crate::promise::Broken;
use crate::stored::Layer;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::copies_file::Membership;
use plimsoll_core::format::layout;

impl World {
    pub(super) fn fill_disk(&mut self) {
        let left = self.dice.pick("sectors left", &[0, 0, 2, 10]);
        self.strike(Hazard::FullDisk, format_args!("the primary has {left} sectors left"));
        self.history.process.was_full = true;
        let disk = &mut self.machine.directories[self.copies.primary as usize].disk;
        disk.set_capacity(Some(disk.used_bytes() + left * u64::from(self.plan.disk.sector_bytes)));
    }

    /// The broker finds out only at its next attempt that there is room again.
    pub(super) fn record_full_disk(&mut self) {
        if self.is_disk_full() {
            self.process.full_until_ns = self.now_ns() + 2 * self.machine.config.disk_full_retry_ms * MILLIS;
        }
        if self.now_ns() < self.process.full_until_ns {
            self.history.record_full_disk();
        } else {
            self.history.process.lacks_space = false;
        }
    }

    pub(super) fn is_disk_full(&self) -> bool {
        self.disk().options().capacity_bytes.is_some()
    }

    pub(super) fn make_room(&mut self) {
        for directory in &mut self.machine.directories {
            directory.disk.set_capacity(None);
        }
    }

    /// All directories but the primary, and then the store.
    pub(super) fn other_places(&self) -> Vec<CopyId> {
        self.machine.places().into_iter().filter(|place| *place != self.primary()).collect()
    }

    /// Breaks one of the first so many of these.
    pub(super) fn break_copy(&mut self, among: usize) {
        let Some(copy) = self.other_places().get(self.dice.below("copy", among)).copied() else { return };
        let how = self.dice.pick("how", &["fails", "hangs", "hangs for changes", "hangs for forces"]);
        let is_directory = copy != self.machine.store_id();
        match how {
            "fails" => self.machine.set_condition(copy, Condition::Fails),
            "hangs for changes" if is_directory => self.machine.stall(copy, Some(Stall::Changes)),
            "hangs for forces" if is_directory => self.machine.stall(copy, Some(Stall::Forces)),
            _ => self.machine.set_condition(copy, Condition::Hangs),
        }
        self.process.is_hindered = true;
        self.strike(Hazard::BrokenCopy, format_args!("{} {how}", self.machine.name_of(copy)));
    }

    pub(super) fn mend_copies(&mut self) {
        for place in self.machine.places() {
            self.machine.set_condition(place, Condition::Works);
            self.machine.stall(place, None);
        }
    }

    /// Before a start, disks can be lost or missing.
    pub(super) fn disturb_disks(&mut self) -> Flow {
        if self.plan.has_store && self.dice.percent("the store is away", self.plan.against(Hazard::BrokenCopy, 4)) {
            self.machine.set_condition(self.machine.store_id(), Condition::Fails);
            self.process.is_hindered = true;
        }
        if self.plan.directories == 1 || self.expected.is_some() {
            return Ok(());
        }
        for disk in (0..self.plan.directories as u32).map(CopyId) {
            // A second loss before the copies are complete again often ends the run, so it is rare.
            let is_first_loss = self.copies.were_complete && self.copies.lost == 0;
            let often = if disk == self.primary() { self.plan.with(Feature::Takeover, 4) } else { 1 };
            let lost = self.plan.against(Hazard::LostDisk, often * if is_first_loss { 12 } else { 1 });
            let missing = self.plan.against(Hazard::MissingDisk, 4 + 2 * often);
            let fates = [("works", 150), ("is lost", lost), ("hangs", 2 * missing), ("fails", missing)];
            match self.dice.weighted(&self.machine.name_of(disk), &fates) {
                "works" => {}
                "is lost" => self.replace_disk(disk)?,
                fate => {
                    self.machine.set_condition(disk, if fate == "hangs" { Condition::Hangs } else { Condition::Fails });
                    self.strike(Hazard::MissingDisk, format_args!("disk{} {fate}", disk.0));
                    self.process.is_hindered = true;
                    self.copies.missed += 1;
                }
            }
        }
        Ok(())
    }

    pub(super) fn replace_disk(&mut self, disk: CopyId) -> Flow {
        self.stranded_messages_are_safe()?;
        self.strike(Hazard::LostDisk, format_args!("an empty disk takes the place of disk{}", disk.0));
        self.history.count("disks replaced");
        self.machine.replace_disk(disk);
        self.copies.lost += 1;
        self.copies.stranded.retain(|(home, _)| *home != disk);
        self.copies.served_from.take_if(|home| *home == disk);
        Ok(())
    }

    /// The store is emptied, or the disk of a copy is not mounted. That copy must wait for the operator.
    pub(super) fn displace_copy(&mut self) -> Flow {
        let copies = self.other_places();
        // The broker remembers that the operator has accepted a shared file system.
        if copies.is_empty() || self.history.census.contains_key("copies displaced") {
            return Ok(());
        }
        self.history.count("copies displaced");
        self.recover_fully()?;
        self.wait(1100)?;
        let copy = self.other_places()[self.dice.below("copy", copies.len())];
        if copy == self.machine.store_id() {
            self.machine.empty_store();
            if self.dice.percent("the broker is killed", 50) {
                self.crash(Hazard::Kill);
            }
        } else if self.plan.needed == Needed::Majority {
            self.crash(Hazard::Kill);
            self.replace_disk(copy)?;
            self.machine.shared_file_system = vec![copy, self.primary()];
        } else {
            return Ok(());
        }
        let name = self.machine.name_of(copy);
        self.strike(Hazard::LostDisk, format_args!("{name} is empty, and not what it was"));
        self.is_calm = true;
        self.serve()?;
        (self.is_calm, self.process.is_hindered) = (false, true);
        self.wait(30_000)?;
        if self.process.counted.contains(&name) || !self.machine.accept(copy) {
            return fail("P18", format!("{name} is not what it was, and does not wait for the operator"));
        }
        self.machine.shared_file_system.clear();
        self.recover_fully()
    }

    /// Call this when a broker is ready, and has not made any copy anew yet.
    pub(super) fn record_disks_chosen_in_vain(&mut self) {
        let Copies { stranded, chosen_in_vain, .. } = &mut self.copies;
        chosen_in_vain.retain(|disk| stranded.iter().any(|(home, _)| home == disk));
        for (home, _) in stranded {
            let file = self.machine.disk(*home).read_file(layout::COPIES).unwrap_or_default();
            if Membership::parse(&file).is_ok_and(|it| !it.first && (1..it.run).contains(&it.begun)) {
                chosen_in_vain.insert(*home);
            }
        }
    }

    /// No start destroys a durable message that is on one disk alone.
    pub(super) fn stranded_messages_are_safe(&self) -> Flow {
        for (home, dropped) in &self.copies.stranded {
            let (disk, log) = (self.machine.disk(*home), &self.history.logs[dropped.log]);
            let value = &self.history.messages[dropped.message].content.value;
            // A half that has stopped cleanly is made anew without the operator, as every copy is.
            let may_be_made_anew = self.can_split() || self.copies.chosen_in_vain.contains(home);
            let is_aside = || may_be_made_anew && is_kept_aside(disk, log, dropped.offset, value);
            self.history.excuses.check("P18");
            if !dropped.is_on(disk, &self.history) && !is_aside() {
                let (offset, name) = (dropped.offset, self.history.address(dropped.log));
                return fail("P18", format!("offset {offset} of {name} was on disk{} alone, and is gone", home.0));
            }
        }
        Ok(())
    }

    /// All faults end. Then every request is answered, and every copy becomes complete (P22).
    pub(super) fn recover_fully(&mut self) -> Flow {
        let was_calm = std::mem::replace(&mut self.is_calm, true);
        (self.trigger, self.order) = (None, EffectOrder::OldestFirst);
        self.make_room();
        self.mend_copies();
        self.run_until(10, |world| world.machine.delayed.is_empty())?;
        if self.process.left_out.is_empty() {
            self.expect("all requests are answered", |world| world.history.open.is_empty())?;
        }
        self.until_quiet(None)?;
        self.serve()?;
        // A directory that was away is used again only after a start.
        if !self.process.left_out.is_empty() || self.history.process.had_io_error {
            self.stop()?;
            self.serve()?;
        }
        // One that may have messages of its own waits until the operator has emptied it.
        if !self.process.left_out.is_empty() {
            self.run_until(5000, |world| {
                world.process.counted.len() + world.process.left_out.len() == world.other_places().len()
            })?;
            self.stop()?;
            for disk in self.process.left_out.clone() {
                self.replace_disk(disk)?;
            }
            self.serve()?;
        }
        self.is_calm = was_calm;
        let completed = self.expect("all copies are complete", World::are_copies_complete);
        if completed.is_err() && self.is_superseded_after_several_faults() {
            return Err(EarlyEnd::GivenUp(Excuse::UnclearStart));
        }
        completed
    }

    /// The copies have the same files as the primary, byte for byte. Indexes are rebuilt only on demand.
    pub(super) fn copies_are_equal(&mut self) -> Flow {
        self.until_quiet(None)?;
        let original = self.disk().tree();
        for place in self.other_places().into_iter().filter(|place| *place != self.machine.store_id()) {
            let copy = self.machine.disk(place).tree();
            let mut paths = original
                .keys()
                .chain(copy.keys())
                .filter(|path| layout::is_in(path, layout::TOPICS) && !path.ends_with(layout::INDEX_SUFFIX));
            let is_same = |path: &String| match (original.get(path), copy.get(path)) {
                // A reservation that fails can leave some of its zeros, and copies repeat only what has succeeded.
                (Some(Some(own)), Some(Some(other)))
                    if self.history.last_full.is_some() && path.ends_with(layout::LOG_SUFFIX) =>
                {
                    own.strip_prefix(&other[..]).is_some_and(|space| space.iter().all(|byte| *byte == 0))
                }
                (own, other) => own == other,
            };
            if let Some(path) = paths.find(|path| !is_same(path)) {
                return fail("P18", format!("{path} on disk{} is not that of the primary", place.0));
            }
        }
        Ok(())
    }

    fn damaged_format(&self) -> Option<Excuse> {
        Excuse::UnhealedDamage.when(self.history.damage.is_in(layout::FORMAT))
    }

    /// See [`format::gaps_are_listed`].
    pub(super) fn gaps_are_listed(&self, place: CopyId) -> Flow {
        if place != self.machine.store_id() && self.history.excuses.must_check("P1", self.damaged_format()) {
            format::gaps_are_listed(&self.machine.name_of(place), self.machine.disk(place), Layer::Platter)?;
        }
        Ok(())
    }

    /// See `check/format.rs`.
    pub(super) fn features_are_listed(&self, place: CopyId) -> Flow {
        let has_transactions = !self.history.kafka.all.is_empty();
        let is_sound_directory = place != self.machine.store_id() && self.damaged_format().is_none();
        if self.has_schedule && is_sound_directory {
            format::schedules_are_listed(&self.machine.name_of(place), self.machine.disk(place), Layer::Platter)?;
        }
        if self.has_keyed_queues && is_sound_directory {
            format::flows_are_listed(&self.machine.name_of(place), self.machine.disk(place), Layer::Platter)?;
        }
        if (self.history.has_compression
            || has_transactions
            || self.history.access.is_used
            || self.history.has_id_texts)
            && self.history.excuses.must_check("P1", self.damaged_format())
        {
            let check = |name: &str, disk: &SimDisk, durable: Layer| {
                if has_transactions {
                    return format::features_are_listed(name, disk, durable);
                }
                if self.history.has_id_texts {
                    format::id_texts_are_listed(name, disk, durable)?;
                }
                if self.history.access.is_used {
                    format::access_is_listed(name, disk, durable)?;
                }
                if self.history.has_compression { format::batches_are_listed(name, disk, durable) } else { Ok(()) }
            };
            let name = self.machine.name_of(place);
            if place == self.machine.store_id() {
                self.machine.inspect_store(|stored| check(&name, stored, Layer::Cache))?;
            } else {
                check(&name, self.machine.disk(place), Layer::Platter)?;
            }
        }
        Ok(())
    }

    /// A machine beside the world that has only this disk, and reads all of it at a start.
    pub(super) fn second_machine(&self, disk: SimDisk) -> Machine {
        let config = Config { check_before_ready_bytes: 0, ..self.machine.config.clone() };
        let mut machine = Machine::new(config, Needed::Majority, 1, disk.options());
        (machine.directories[0].disk, machine.now) = (disk, self.machine.now);
        machine.mutation = self.machine.mutation.mutant().map_or_else(Mutation::none, Mutation::of);
        machine.kill(&mut Replay::default());
        machine
    }

    /// A second broker starts on this disk alone, and must have what had to survive.
    pub(super) fn serves_alone(&self, name: &str, disk: SimDisk, survival: Survival) -> Flow {
        format::features_are_listed(name, &disk, Layer::Cache)?;
        let mut alone = self.second_machine(disk);
        alone.start();
        if !alone.run_until(Machine::is_ready) {
            return fail(survival.promise.unwrap_or("P8"), format!("no broker starts on {name}: {:?}", alone.ended));
        }
        let mut history = self.history.clone();
        history.sole_member = None;
        history.record_clock(alone.now.wall_ms);
        history
            .transactions
            .extend(self.history.open.values().map(|it| it.call.clone()).filter(|it| it.is_transaction));
        let started = survival::started(&mut history, alone.disk(CopyId(0)), survival);
        match started.and_then(|_| provisioning::has_all_entries(&mut history, &mut alone)) {
            Ok(()) => Ok(()),
            Err(Broken { promise, what }) => fail(promise, format!("on {name} alone: {what}")),
        }
    }
}
