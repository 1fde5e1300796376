//! Damage without a copy can only be detected (P7). A start is refused and changes no byte, or has lost nothing.
//!
//! It happens to a clone of the disk after a clean stop, so no power loss can explain a missing message.

use super::state::{Flow, World, fail};
use crate::check::survival::{self, Survival};
use crate::check::tools::ToolSetup;
use crate::disk::{SimDisk, Vandal};
use crate::history::call::Group;
use crate::machine::Machine;
use crate::stored::{self, Layer, StoredLog};
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;

impl World {
    /// `earlier`: the disk from which somebody puts files back.
    pub(super) fn damage_is_detected(&mut self, earlier: &SimDisk) -> Flow {
        let logs = self.history.live_logs();
        let Some(log) = logs.get(self.dice.below("log", logs.len())).copied() else { return Ok(()) };
        self.stop()?;
        let (folder, mut disk) = (self.history.logs[log].folder(), self.disk().clone());
        let damaged = match self.dice.pick("what", &["one file", "one file", "an old log", "all but the log is old"]) {
            "one file" => self.damage_one_file(&folder, &mut disk),
            "an old log" => put_log_back(&folder, &mut disk, earlier),
            _ => put_rest_back(&folder, &mut disk, earlier),
        };
        let Some(damage) = damaged else { return Ok(()) };
        self.add_step(format_args!("DAMAGE: {damage}"));
        self.history.excuses.check("P7");
        let mut machine = self.second_machine(disk.clone());
        machine.start();
        if machine.run_until(Machine::is_ready) {
            self.history.record_clock(machine.now.wall_ms);
            let survival = Survival { promise: Some("P7"), ..Survival::DURABLE };
            survival::started(&mut self.history, machine.disk(CopyId(0)), survival)?;
            return Ok(());
        }
        if machine.disk(CopyId(0)).tree() != disk.tree() {
            return fail("P7", format!("{damage}, and the start that is refused changes files: {:?}", machine.ended));
        }
        Ok(ToolSetup { config: &self.machine.config, now: machine.now }.repair_leaves_no_damage(disk)?)
    }

    /// Returns what it has done.
    fn damage_one_file(&mut self, folder: &str, disk: &mut SimDisk) -> Option<String> {
        let mut files = files_of(folder, disk);
        files.push(layout::FORMAT.into());
        let path = &files[self.dice.below("file", files.len())];
        let last = disk.read_file(path)?.len().checked_sub(1)? as u64;
        let position = last * self.dice.pick("percent into it", &[0, 33, 50, 80, 100]) / 100;
        let sector = position / u64::from(self.plan.disk.sector_bytes);
        let mut vandal = Vandal::new(disk);
        if self.dice.percent("a temporary file is left", 50) {
            vandal.copy_file(path, &layout::tmp(path));
        }
        // Nothing shows that a group has existed (docs/file-format.md: what cannot be detected).
        let deleted = u32::from(!path.contains("/groups/"));
        let how = self.dice.weighted(
            "it is",
            &[("flipped", 2), ("unreadable", 1), ("overwritten", 1), ("cut", 1), ("deleted", deleted)],
        );
        match how {
            "flipped" => vandal.flip(path, position, 1 << self.dice.below("bit", 8)),
            "unreadable" => vandal.unreadable(path, sector),
            "overwritten" => {
                vandal.misdirect(&layout::watermark(&layout::topic(layout::DEFAULT_TOPIC)), 0, path, sector)
            }
            "cut" => vandal.truncate(path, position),
            _ => vandal.delete(path),
        }
        Some(format!("{path} is {how} at {position}"))
    }
}

/// Only the file of the group shows that the log was longer.
fn put_log_back(folder: &str, disk: &mut SimDisk, earlier: &SimDisk) -> Option<String> {
    let committed = stored::committed(Layer::Cache, folder, Group::Ordered.name(), disk)?;
    if committed <= StoredLog::new(Layer::Cache, folder).end(earlier, u64::MAX) {
        return None;
    }
    put_back(folder, disk, earlier, "groups")?;
    Some(format!("{folder} is older than its groups"))
}

/// Only later frames show that the flipped one was durable.
fn put_rest_back(folder: &str, disk: &mut SimDisk, earlier: &SimDisk) -> Option<String> {
    let (path, position) = StoredLog::new(Layer::Cache, folder).proved_frame(disk)?;
    put_back(folder, disk, earlier, "log")?;
    Vandal::new(disk).flip(&path, position, 1);
    Some(format!("{path} is flipped at {position}, and the files beside the log are older"))
}

/// Replaces all files of a log but those of one directory. `None`: the topic was another one then.
fn put_back(folder: &str, disk: &mut SimDisk, earlier: &SimDisk, except: &str) -> Option<()> {
    let dir = layout::topic(folder);
    if earlier.read_file(&layout::log_toml(&dir)) != disk.read_file(&layout::log_toml(&dir)) {
        return None;
    }
    let is_replaced = |path: &String| !path.starts_with(&format!("{dir}/{except}/"));
    for path in files_of(folder, disk).into_iter().filter(is_replaced) {
        Vandal::new(disk).delete(&path);
    }
    for path in files_of(folder, earlier).into_iter().filter(is_replaced) {
        if disk.cached_names(layout::parent(&path)).is_some() {
            Vandal::new(disk).restore_file(earlier, &path);
        }
    }
    Some(())
}

fn files_of(folder: &str, disk: &SimDisk) -> Vec<String> {
    let dir = format!("topics/{folder}/");
    let files = disk.tree().into_iter().filter(|(_, bytes)| bytes.is_some()).map(|(path, _)| path);
    files.filter(|path| path.starts_with(&dir) && !path.contains(layout::TMP)).collect()
}
