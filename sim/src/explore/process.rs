//! How a process starts and ends, and what it must have when it is ready.

use super::coverage::Phase;
use super::state::{EarlyEnd, Flow, ProcessState, World, fail};
use crate::check::schedules;
use crate::check::survival::{self, DroppedMessage, Survival};
use crate::excuse::Excuse;
use crate::feature::{Feature, Hazard};
use crate::history::call::Moment;
use crate::machine::{Condition, Ended};
use crate::trace::Lane;
use plimsoll_core::api::Level;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{CopyId, FieldValue, HaltKind, Report};

/// Starts after so many in a row meet no faults.
const DISTURBED_STARTS_MAX: usize = 4;

impl World {
    /// The process is killed, and with [`Hazard::PowerLoss`] the power fails too.
    pub(super) fn crash(&mut self, hazard: Hazard) {
        let is_power_loss = hazard == Hazard::PowerLoss;
        self.strike(hazard, format_args!("{}", if is_power_loss { "POWER LOST" } else { "PROCESS KILLED" }));
        self.stats.recoveries_interrupted += u64::from(self.process.ready.is_none());
        self.clear_away_process();
        if !is_power_loss {
            self.stats.kills += 1;
            return;
        }
        self.stats.power_losses += 1;
        self.has_page_cache = false;
        for (number, directory) in self.machine.directories.iter_mut().enumerate() {
            let when = format!("{}, disk{number}", self.dice.scope);
            directory.disk.crash(&mut self.dice.loss(&when));
        }
    }

    /// Asks the broker to stop, and waits until it has.
    pub(super) fn stop(&mut self) -> Flow {
        self.history.process.is_stopping = true;
        self.machine.stop();
        self.observe()?;
        // The copies stay behind for as long as the broker lets them.
        self.until_quiet(Some(self.primary()))?;
        self.expect("the broker stops", |world| !world.machine.is_running())?;
        if self.machine.ended == Some(Ended::Stopped) && self.are_copies_complete() && !self.process.is_hindered {
            self.history.replicated_before = self.history.tick();
        }
        self.clear_away_process();
        Ok(())
    }

    pub(super) fn clear_away_process(&mut self) {
        if let Some(extent) = &mut self.havoc {
            extent.record_end_of_process(self.machine.store_id());
        }
        let scope = self.dice.scope.clone();
        self.machine.kill(&mut self.dice.loss(&scope));
        self.disconnect_all();
        self.trigger = None;
    }

    /// Starts processes until one is ready.
    pub(super) fn serve(&mut self) -> Flow {
        let scope = self.dice.scope.clone();
        for attempt in 1..=3 * DISTURBED_STARTS_MAX {
            if self.is_serving() {
                self.dice.scope = scope;
                return Ok(());
            }
            self.dice.scope = format!("{scope}, start {attempt}");
            if !self.machine.is_running() {
                self.clear_away_process();
                self.judge_end()?;
                self.start(attempt <= DISTURBED_STARTS_MAX && !self.is_calm)?;
            }
            self.expect("the broker is ready", |world| world.is_serving() || !world.machine.is_running())?;
        }
        fail("P22", format!("no start succeeds: {:?}", self.machine.ended))
    }

    pub(super) fn start(&mut self, is_disturbed: bool) -> Flow {
        if is_disturbed
            && self.stats.starts > 0
            && self.dice.percent_aside("the power fails first", self.plan.against(Hazard::PowerLoss, 3))
        {
            self.crash(Hazard::PowerLoss);
        }
        if is_disturbed && self.dice.percent_aside("the recovery is audited", 4) {
            self.audit_recovery()?;
        }
        self.forget_process();
        self.mend_copies();
        if let Some(copy) = self.copies.away.take() {
            self.machine.set_condition(copy, Condition::Fails);
            self.process.is_hindered = true;
            self.copies.missed += 1;
        }
        let is_full = self.is_disk_full();
        if is_full && is_disturbed && self.dice.percent("the disk is still full", 40) {
            self.history.process.was_full = true;
        } else {
            self.make_room();
        }
        if is_disturbed {
            self.disturb_disks()?;
            if let Some(hazard) = self.draw_hazard("interrupted", if self.plan.has_fragile_starts { 2 } else { 12 }) {
                let skips_max = self.dice.pick("within", &[40, 8]);
                self.schedule_hazard(hazard, skips_max);
            } else {
                self.may_schedule_rarest();
            }
        }
        self.add_step(format_args!("a process starts"));
        self.stats.starts += 1;
        self.history.count("starts");
        self.copies.starts_since_choice += 1;
        self.machine.start();
        self.observe()
    }

    pub(super) fn forget_process(&mut self) {
        self.history.members.may_be_unstored |= self.history.process.was_full;
        self.phase_of_start = match (self.process.ready, self.phase_of_start) {
            (Some(_), _) => Phase::Recovery,
            (None, Phase::FirstStart) => Phase::FirstStart,
            (None, _) => Phase::RecoveryOfRecovery,
        };
        self.process = ProcessState::default();
        self.history.begin_process();
        self.history.process.fenced_before = self.history.generations_told.values().copied().max().unwrap_or(0);
        (self.history.generation, self.history.sole_member) = (None, None);
        self.record_lost_history();
    }

    /// A process that has ended by itself must have had a reason.
    pub(super) fn judge_end(&mut self) -> Flow {
        let Some(ended) = self.machine.ended.take() else { return Ok(()) };
        self.add_step(format_args!("the process has ended: {ended:?}"));
        let (process, was_ready) = (self.history.process, self.process.ready.is_some());
        if let Ended::Refused(_) = ended {
            self.history.count("refused starts");
        }
        self.has_page_cache &= ended == Ended::Stopped;
        self.copies.was_stopped |= was_ready && ended == Ended::Stopped;
        // Somebody else has filled the disk, so a start may lack room.
        let is_hindered = (self.process.is_hindered || process.was_full) && (!was_ready || process.is_stopping);
        let excuse = Excuse::VanishedFile.when(self.process.has_lost_file && was_ready);
        if ended == Ended::Stopped || !self.history.excuses.must_check("P10", excuse) || process.had_io_error {
            return Ok(());
        }
        if self.machine.halt == Some(HaltKind::Corrupt) && std::mem::take(&mut self.may_need_repair) {
            return self.repair();
        }
        if self.is_superseded_after_several_faults() {
            return Err(EarlyEnd::GivenUp(Excuse::UnclearStart));
        }
        match ended {
            Ended::Halted(_) if is_hindered && self.machine.halt != Some(HaltKind::Corrupt) => Ok(()),
            Ended::Halted(_) if process.was_full && !was_ready && self.plan.has_copies() => Ok(()),
            Ended::Refused(_) if is_hindered => Ok(()),
            Ended::Refused(_) if self.may_refuse_all_directories() => Err(EarlyEnd::GivenUp(Excuse::UnclearStart)),
            Ended::Refused(why) => fail("P18", format!("all disks are there, and no directory is chosen: {why}")),
            _ if was_ready => {
                fail(if process.was_full { "P11" } else { "P10" }, format!("without a failure: {ended:?}"))
            }
            _ if self.history.damage.exists() => fail("P20", format!("a start does not heal: {ended:?}")),
            _ => fail("P8", format!("nothing is damaged, and a start fails: {ended:?}")),
        }
    }

    /// The same among damage, where a start may fail. A broker that serves must go on.
    pub(super) fn judge_halt_among_damage(&mut self) -> Flow {
        let (Some(ended @ Ended::Halted(_)), Some(_)) = (&self.machine.ended, self.process.ready) else {
            return Ok(());
        };
        let (process, excuse) = (self.history.process, Excuse::VanishedFile.when(self.process.has_lost_file));
        let stops_without_space = process.is_stopping && process.was_full;
        if self.history.excuses.must_check("P10", excuse) && !process.had_io_error && !stops_without_space {
            return fail("P10", format!("no file has vanished, and a broker that serves halts: {ended:?}"));
        }
        Ok(())
    }

    /// A copy has served while the primary and the store were away, and the store is newer (docs/pair.md).
    pub(super) fn is_superseded_after_several_faults(&self) -> bool {
        let absent = self.copies.lost + self.copies.missed;
        let may_be_behind = absent > 1 || (absent == 1 && self.copies.is_store_ahead);
        self.machine.halt == Some(HaltKind::Superseded) && self.process.is_hindered && may_be_behind
    }

    /// Where half of the directories are enough for a start, each half can serve without the other.
    pub(super) fn can_split(&self) -> bool {
        let directories = self.plan.directories as u64;
        2 * (directories + 1 - self.copies.needed) <= directories
    }

    fn may_refuse_all_directories(&self) -> bool {
        let copies = &self.copies;
        let may_split = self.can_split() && copies.missed > 0;
        let is_usual = self.plan.needed == Needed::Majority && copies.were_complete && copies.lost + copies.missed == 1;
        may_split || (copies.lost > 0 && (!is_usual || copies.is_store_ahead))
    }

    pub(super) fn read_reports(&mut self) -> Flow {
        if let Some((choice, mut disk)) = self.machine.chosen.take() {
            self.process.takes_over = !choice.membership.first;
            // A start that was interrupted in its choice may have preferred an earlier directory.
            let was_interrupted = std::mem::take(&mut self.copies.starts_since_choice) > 1;
            let may_be_passed_over = self.primary() != choice.first || (was_interrupted && choice.first != CopyId(0));
            // Another directory was chosen in between and is gone, so the broker can't know that it has not served.
            if self.process.takes_over && may_be_passed_over && self.copies.served_from == Some(choice.first) {
                self.members_may_rejoin();
            }
            (self.copies.primary, self.copies.needed) = (choice.first.0, choice.membership.needed);
            self.process.left_out = choice.copies.iter().filter(|it| it.left_out.is_some()).map(|it| it.copy).collect();
            let damage = Excuse::UnhealedDamage.when(self.history.damage.is_at(choice.first));
            // It must have all that was replicated even before it fetches from the others, which can fail meanwhile.
            if self.expected.is_none()
                && self.copies.served_from != Some(choice.first)
                && self.history.excuses.must_check("P18", damage)
            {
                // Without a ballast there is no reserve, so the operator has to make room for a start.
                if self.machine.config.ballast_bytes == 0 {
                    disk.set_capacity(None);
                }
                self.serves_alone("the chosen directory", disk, self.survival_in_a_copy())?;
            }
        }
        for report in std::mem::take(&mut self.machine.reports) {
            self.trace.add_step(self.now_ns(), Lane::Broker, format_args!("{report}"));
            if report.name == "COPY_LOST" {
                let slow_until_ns = self.process.slow_until_ns.remove(field(&report, "directory"));
                self.process.is_hindered |= slow_until_ns.is_some_and(|until_ns| self.now_ns() <= until_ns);
            }
            if report.name == "READY" {
                self.history.timetable.begins_anew(self.machine.now.wall_ms, self.machine.now.wall_ms);
            }
            match report.name {
                "READY" if self.havoc.is_some() => self.process.ready = Some(self.history.tick()),
                "READY" => self.became_ready()?,
                "COPIES" => {
                    self.process.counted = field(&report, "copies").split_whitespace().map(From::from).collect()
                }
                "CLIENT_OVER_MEMORY" => self.process.evicts_clients = self.machine.config.memory_bytes > 0,
                "DEAD_LETTERS_WAIT" => self.process.letters_wait = true,
                "LIMIT_REACHED" => {
                    self.history.process.has_named_limit = true;
                    self.process.lacked_memory |= field(&report, "limit") == "memory";
                }
                "COPY_LOST" if self.process.counted.contains(field(&report, "directory")) && self.is_healthy() => {
                    return fail("P18", format!("nothing has failed, and the broker prints {report}"));
                }
                "COPY_LOST" => {
                    let has_counted = self.process.counted.remove(field(&report, "directory"));
                    let is_lost =
                        |place: &CopyId| has_counted && self.machine.name_of(*place) == field(&report, "directory");
                    if let Some(extent) = &mut self.havoc {
                        extent.stale.extend(self.machine.places().into_iter().filter(is_lost));
                    }
                    self.history.process.lost_copy = self.history.tick();
                }
                "GROUP_NOT_RESTORED" if self.history.members.may_be_unstored => {
                    self.history.excuses.waive("P23", Excuse::UnstoredMembers, self.history.members.by_id.len());
                    self.history.members.not_restored();
                }
                "HEALED" => {
                    self.history.count("files healed");
                    // After a takeover it can be healed without damage, from a copy that was ahead.
                    if self.history.is_producers_file(field(&report, "file")) {
                        self.history.record_healed_producers();
                    }
                }
                "COPY_HEALED" => self.history.count("files healed"),
                "CORRUPT_RECORD" | "DAMAGED" if !self.history.damage.exists() && !self.history.process.had_io_error => {
                    return fail("P1", format!("nothing is damaged, and the broker prints {report}"));
                }
                _ => {}
            }
            self.count_copies();
        }
        Ok(())
    }

    fn is_healthy(&self) -> bool {
        let process = self.history.process;
        // With little memory a copy that is only slow is given up too (P13).
        self.machine.config.memory_bytes == 0
            && !(self.process.is_hindered || process.had_io_error || process.was_full || self.history.damage.exists())
    }

    fn count_copies(&mut self) {
        let Some(ready) = self.process.ready else { return };
        let has_store = self.process.counted.contains("store");
        let directories = 1 + self.process.counted.len() as u64 - u64::from(has_store);
        let are_enough = directories >= self.copies.needed && has_store == self.plan.has_store;
        let now = self.history.tick();
        self.history.process.had_copies =
            if are_enough { Moment::MAX } else { self.history.process.had_copies.min(now) };
        self.copies.is_store_ahead |= has_store && directories == 1;
        if self.are_copies_complete() {
            self.copies.is_store_ahead = false;
            self.history.process.completed.get_or_insert(now);
            let started = self.history.process.started;
            self.history.kafka.epochs_lost.take_if(|lost| *lost < started);
            (self.copies.were_complete, self.copies.lost, self.copies.missed) = (true, 0, 0);
            self.history.replicated_before = self.history.replicated_before.max(ready);
        }
    }

    fn became_ready(&mut self) -> Flow {
        let primary = self.primary();
        let home = self.copies.served_from.replace(primary);
        let was_stopped = std::mem::take(&mut self.copies.was_stopped);
        let is_handover = was_stopped && self.expected.is_none() && !self.process.takes_over;
        let survival = match self.expected.take() {
            Some(expected) => expected,
            None if home == Some(primary) => {
                Survival { level: self.has_page_cache.then_some(Level::Written), ..Survival::DURABLE }
            }
            None => self.survival_in_a_copy(),
        };
        self.history.excuses.check("P8");
        // A stop forces the journals.
        if survival.level != Some(Level::Written) && (survival.is_lossy() || !was_stopped) {
            self.history.grant(Excuse::LostDeliveryCount);
        }
        let has_history = self.plan.has_copies() || self.history.has_lost_data;
        if has_history && self.history.kafka.epochs_lost.is_some() {
            self.history.record_break();
        }
        let dropped = survival::started(&mut self.history, self.machine.disk(primary), survival)?;
        schedules::started(&mut self.history, self.machine.disk(primary), survival.is_lossy())?;
        if survival.is_lossy() {
            self.clients_go_back(survival);
            if is_handover { self.members_may_rejoin() } else { self.members_must_rejoin() }
        }
        // A message that is served again is judged as all others are, and compaction may remove it.
        let is_served = |message: &DroppedMessage| message.is_on(self.machine.disk(primary), &self.history);
        self.copies.stranded.retain(|(disk, message)| *disk != primary && !is_served(message));
        if let Some(home) = home.filter(|home| *home != primary) {
            let on_home = dropped.into_iter().filter(|message| message.is_on(self.machine.disk(home), &self.history));
            self.copies.stranded.extend(on_home.map(|message| (home, message)));
        }
        self.record_disks_chosen_in_vain();
        self.process.ready = Some(self.history.tick());
        self.has_page_cache = !self.history.process.had_io_error;
        if let Some(store) = &mut self.machine.store {
            store.take_over = false;
        }
        self.stranded_messages_are_safe()
    }

    fn survival_in_a_copy(&self) -> Survival {
        if self.copies.lost >= self.copies.needed || (self.copies.lost > 0 && !self.copies.were_complete) {
            return Survival { before: 0, level: None, promise: Some("P18") };
        }
        self.replicated_survives("P18")
    }

    pub(super) fn replicated_survives(&self, promise: &'static str) -> Survival {
        Survival { before: self.history.replicated_before, level: Some(Level::Replicated), promise: Some(promise) }
    }

    /// A start may have lost messages, and gives their offsets to others.
    fn clients_go_back(&mut self, survival: Survival) {
        self.backup = None;
        for client in &mut self.clients {
            client.consumer = Default::default();
            // The broker can't know that it lacks what was replicated, so it can't fence them.
            if survival.before == 0 && survival.level.is_none() {
                client.transactor = Default::default();
            }
        }
        if survival.level.is_some() {
            self.history.acted_on_all(Feature::Takeover);
            self.history.count("takeovers");
            if self.history.census.contains_key("commits taken") {
                self.history.count("takeovers behind an answered commit");
            }
        } else {
            self.history.replicated_before = 0;
            self.restart_producers(survival.excuse());
        }
        // Leader epochs can't tell of a second fault before any copy knows of the first (docs/kafka.md).
        if self.copies.lost + self.copies.missed > 1 || survival.before == 0 {
            self.restart_followers(Excuse::UnsafeEpoch);
        }
    }

    /// Acknowledged messages are lost.
    pub(super) fn restart_producers(&mut self, excuse: Excuse) {
        self.history.excuses.waive("P16", excuse, self.history.live_logs().len());
        for client in &mut self.clients {
            client.producer = Default::default();
        }
        for log in &mut self.history.logs {
            log.follower.safe = 0;
            for entry in log.entries.values_mut() {
                entry.level = entry.level.min(Level::Durable);
            }
        }
    }

    pub(super) fn restart_followers(&mut self, excuse: Excuse) {
        for log in &mut self.history.logs {
            self.history.excuses.waive("P4", excuse, (log.follower.position > 0).into());
            log.follower = Default::default();
        }
    }
}

fn field<'a>(report: &'a Report, name: &str) -> &'a str {
    match report.fields.iter().find(|(other, _)| *other == name) {
        Some((_, FieldValue::Text(text))) => text,
        _ => "",
    }
}
