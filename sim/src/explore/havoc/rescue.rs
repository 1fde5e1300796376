//! What the operator does about damage that no copy heals: `--serve-healthy`, and then a repair.

use crate::check::{format, isolation, survival};
use crate::disk::Vandal;
use crate::excuse::Excuse;
use crate::explore::state::{Flow, World, fail};

use crate::machine::Ended;
use crate::stored::Layer;
use crate::stored::image::LogImage;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::copies_file::Membership;
use plimsoll_core::format::layout;
use plimsoll_core::format::names::escape;

impl World {
    pub(super) fn the_operator_saves_the_rest(&mut self) -> Flow {
        self.markers_may_be_lost();
        self.serve_what_is_healthy()?;
        self.nothing_was_destroyed()?;
        if matches!(self.machine.ended, Some(Ended::Refused(_))) {
            return Ok(());
        }
        self.end_process_or_not()?;
        self.the_operator_repairs()
    }

    pub(super) fn the_operator_repairs(&mut self) -> Flow {
        self.clear_away_process();
        self.markers_may_be_lost();
        // The operator repairs the directory that a start names. An interrupted one has chosen it, and not said so.
        if self.is_primary_passed_over() {
            self.restart_as_it_is()?;
            self.run_until(5000, |world| world.machine.first().is_some())?;
            self.clear_away_process();
        }
        let intact = self.intact_records(false);
        let copies = if self.dice.percent("repairs without copies", 25) { Vec::new() } else { self.other_places() };
        self.repair_with(&copies);
        self.restart_as_it_is()?;
        let is_complete = self.run_until(20_000, World::are_copies_complete)?;
        self.nothing_was_destroyed()?;
        if self.is_serving() {
            format::features_are_listed("a repaired directory", self.disk(), Layer::Platter)?;
            // Whatever is lost, no record is committed that its producer has not asked to commit.
            let disk = self.machine.disk(self.primary());
            for log in self.history.live_logs() {
                isolation::read_outcomes(&mut self.history, log, disk)?;
            }
            self.damage_has_granted_nothing()?;
        }
        if copies.is_empty() {
            return Ok(());
        }
        let lost_history = Excuse::LostHistory.when(!self.extent().knows_the_past());
        if self.history.excuses.must_check("P20", lost_history) && !is_complete {
            return fail("P20", format!("after a repair the copies do not become complete: {:?}", self.machine.ended));
        }
        for log in self.history.live_logs() {
            let may_be_outdated = self.history.outdates_copies(log) && !self.extent().need_current_copy.is_empty();
            let excuse = lost_history.or(Excuse::MayBeDeleted.when(may_be_outdated));
            let image = LogImage::read(&self.history.logs[log].folder(), self.disk());
            for (_, record) in self.extent().owed.clone().into_iter().filter(|(of, _)| *of == log) {
                let is_there =
                    image.messages.get(&record.offset).is_some_and(|it| it.value.as_bytes() == record.content);
                if intact.contains(&record)
                    && self.history.excuses.must_check("P20", excuse)
                    && !is_there
                    && self.is_still_owed(log, &record)
                {
                    return fail(
                        "P20",
                        format!("a repair gives up the whole offset {} of {}", record.offset, record.log),
                    );
                }
            }
        }
        Ok(())
    }

    fn is_primary_passed_over(&self) -> bool {
        let file = self.disk().read_file(layout::COPIES).unwrap_or_default();
        let Some(own) = Membership::parse(&file).ok().filter(|own| own.clean) else { return false };
        let files = self.machine.directories.iter().filter_map(|directory| directory.disk.read_file(layout::COPIES));
        files.filter_map(|file| Membership::parse(&file).ok()).any(|other| other.run > own.run)
    }

    pub(super) fn markers_may_be_lost(&mut self) {
        self.history.record_break();
        for log in 0..self.history.logs.len() {
            self.history.record_damaged_segment(log);
        }
        self.history.may_lose_outcomes(|_, _| true);
    }

    fn serve_what_is_healthy(&mut self) -> Flow {
        self.machine.config.serve_healthy = true;
        self.restart_as_it_is()?;
        self.run_until(5000, World::are_copies_complete)?;
        self.machine.config.serve_healthy = false;
        self.history.damage.spread_to(&self.machine.places());
        let excuse = Excuse::LostHistory.when(!self.extent().knows_the_past());
        if !self.is_serving() || !self.history.excuses.must_check("P20", excuse) {
            return Ok(());
        }
        let (connection, first_new) = (self.machine.connect(), self.extent().first_new_message);
        for log in self.addressable_logs() {
            let status = self.command(connection, &format!("STATUS @{}", escape(&self.history.address(log))))?;
            if status.starts_with("STATUS ") {
                survival::nothing_is_stale(&self.history, log, self.disk(), first_new)?;
            }
        }
        self.damage_has_granted_nothing()
    }

    /// A file of the log of ACLs must have been hit, or one of the commit log, which has its newest records.
    fn damage_has_granted_nothing(&mut self) -> Flow {
        let dirs = [layout::KAFKA_ACCESS, layout::COMMIT_LOG].map(layout::topic);
        let was_hit = self.extent().hits.keys().any(|path| dirs.iter().any(|dir| layout::is_in(path, dir)));
        self.check_access_after_damage(was_hit)
    }

    fn repair_with(&mut self, copies: &[CopyId]) {
        let primary = self.primary();
        if self.dice.percent("the repair loses power", 30) {
            self.machine.repair(primary, copies, 10 * self.dice.below("after tens of effects", 150) as u64);
            self.lose_power_among_damage();
        }
        let mut repaired = self.machine.repair(primary, copies, u64::MAX);
        let questions: Vec<String> = repaired.iter().flatten().flat_map(|repair| repair.questions.clone()).collect();
        for question in questions.iter().filter(|question| question.contains("write \"format = 1\"")) {
            self.write_format_1(question.split_once(": ").expect("it names the file").0);
            repaired = self.machine.repair(primary, copies, u64::MAX);
        }
        self.add_step(format_args!("a repair with {copies:?}: {repaired:?}"));
    }

    /// Only a person knows that a damaged number is not the format of a newer version. The repair says what to write.
    fn write_format_1(&mut self, path: &str) {
        const KEY: &[u8] = b"\nformat = ";
        self.add_step(format_args!("the operator corrects the format in {path}"));
        self.machine.tamper(self.primary(), &|disk| {
            let file = disk.read_file(path).expect("the repair has read it");
            let at = KEY.len() + file.windows(KEY.len()).position(|it| it == KEY).expect("it names a format");
            Vandal::new(disk).flip(path, at as u64, file[at] ^ b'1');
        });
    }
}
