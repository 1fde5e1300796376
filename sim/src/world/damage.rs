//! Damage that the broker can only detect (P7): bit rot, an unreadable sector, a misdirected write, a person who changes files.
//!
//! It happens at the end of some runs, when everything is forced and anchored, so that no power loss can explain a missing message.
//! Two outcomes are right. Either the start is refused and no byte is changed, or every delivered message is correct and every missing
//! one is reported by an error.

use super::{Flow, Part, Todo, World};
use crate::check::tools::Tools;
use crate::disk::{SimDisk, Vandal};
use crate::paths;
use crate::promise::broken;
use crate::stored::{Layer, StoredLog};
use crate::tape::{Concern, Rate};
use crate::trace::Lane;
use plimsoll_core::engine::format::layout;
use plimsoll_core::engine::format::offset_file::parse_offset;
use std::collections::BTreeMap;

/// What is remembered of the disk, to judge a start after the damage.
#[derive(Default)]
pub(super) struct Evidence {
    /// The disk at the end of the storm, as a backup.
    pub(super) backup: Option<SimDisk>,
    /// Every file before the start after the damage.
    before_start: Option<BTreeMap<String, Option<Vec<u8>>>>,
    /// The damage in words.
    damage: String,
    /// The disk is to be damaged before the next start.
    planned: bool,
}

/// When the disk is damaged.
#[derive(Clone, Copy)]
enum When {
    Never,
    Stopped,
    Running,
}

/// What happens to a file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Damage {
    FlipBit,
    Unreadable,
    MisdirectedWrite,
    Truncate,
    Delete,
    /// The file is replaced by its copy in the backup.
    RestoreFile,
    /// Everything of the topic but its log is replaced by the backup, and a bit of the log flips.
    RestoreAllButLog,
    /// Only the log is replaced by the backup, and the groups stay as they are.
    RestoreLog,
}

const DAMAGES: [(Damage, &str); 8] = [
    (Damage::FlipBit, "a bit flips"),
    (Damage::Unreadable, "a sector can't be read"),
    (Damage::MisdirectedWrite, "a write goes astray"),
    (Damage::Truncate, "is cut"),
    (Damage::Delete, "is deleted"),
    (Damage::RestoreFile, "an old copy is put back"),
    (Damage::RestoreAllButLog, "a bit flips in its log, and an old copy of all but the log is put back"),
    (Damage::RestoreLog, "an old copy of its log is put back under newer groups"),
];

impl World {
    pub(super) fn tools(&self) -> Tools<'_> {
        Tools { config: &self.plan.config, now: self.now() }
    }

    /// Decides whether the disk is damaged in this run, and whether the process is stopped before.
    pub(super) fn damage(&mut self) -> Flow {
        self.tools().verify_finds_old_damage(&self.disk, &self.plan.topics)?;
        let answers =
            [(When::Never, "nobody"), (When::Stopped, "while it is stopped"), (When::Running, "while it runs")];
        let question = format_args!("somebody is at the disk");
        let words = |picked: usize| answers[picked].1.to_owned();
        match answers[self.d.weighted(Concern::Operator, &[4, 2, 1], question, &words)].0 {
            When::Never => {
                let copies = [(false, "nobody"), (true, "carelessly")];
                if self
                    .d
                    .rarely_from(Concern::Operator, Rate::one_in(8), &copies, format_args!("somebody copies the files"))
                    .0
                {
                    self.tools().careless_copies_can_be_used(&self.disk)?;
                }
                self.part = Part::Over;
                Ok(())
            }
            When::Stopped => {
                self.evidence.planned = true;
                self.ask_to_stop()
            }
            When::Running => {
                self.damage_now();
                self.at(self.now_ns, Todo::AuditTurn);
                Ok(())
            }
        }
    }

    /// A process is about to start. Damages the disk if that is planned.
    pub(super) fn before_start(&mut self) {
        if std::mem::take(&mut self.evidence.planned) {
            self.damage_now();
        }
        if self.checker.damaged {
            self.evidence.before_start = Some(self.disk.tree());
        }
    }

    /// The process has ended by itself after the damage. If it refused to start, it must not have changed any file.
    pub(super) fn refused(&mut self) -> Flow {
        self.part = Part::Over;
        let changed = self.evidence.before_start.as_ref().is_some_and(|before| *before != self.disk.tree());
        if changed && !self.checker.is_ready() && self.checker.refused_as_corrupt() {
            let words =
                format!("the start was refused after damage ({}), but files were changed", self.evidence.damage);
            return Ok(broken("P7", words)?);
        }
        Ok(())
    }

    fn damage_now(&mut self) {
        let files: Vec<(String, u64)> = self
            .disk
            .tree()
            .into_iter()
            .filter_map(|(path, bytes)| Some((path, bytes?.len() as u64)))
            .filter(|(path, length)| {
                *length > 0 && ![layout::BALLAST, layout::RESERVE].contains(&&path[..]) && !path.ends_with(layout::TMP)
            })
            .filter(|(path, _)| !paths::is_in_snapshot(path))
            .collect();
        if files.is_empty() {
            return;
        }
        let is_stopped = self.process.broker.is_none();
        let one_file = |world: &mut World, which: &str| {
            let words = |picked: usize| files[picked].0.clone();
            world.d.choose(Concern::Operator, files.len(), format_args!("damage, {which}"), &words)
        };
        let (path, length) = files[one_file(self, "file")].clone();
        let unit = u64::from(self.plan.sector_bytes);
        let places = [0, length / 2, length - 1, length / 3, length / 5 * 4];
        let place =
            places[self.d.choose(Concern::Operator, places.len(), format_args!("damage, position"), &|picked| {
                format!("{} of {length}", places[picked])
            })];
        let backup = self.evidence.backup.take();
        // Nothing on the disk shows that a group's file was deleted or replaced by an older one (docs/file-format.md). The same is true of
        // older settings.
        let is_group = path.ends_with(".offset");
        let has_trace = !is_group && !path.ends_with("/topic.toml");
        let backed_up = has_trace && backup.as_ref().is_some_and(|backup| backup.read_file(&path).is_some());
        let topic = path.strip_prefix("topics/").and_then(|path| path.split('/').next()).map(str::to_owned);
        let older = backup.as_ref().zip(topic.as_deref()).filter(|_| is_stopped);
        let all_but_log = older.and_then(|(backup, topic)| Rollback::of_all_but_the_log(&self.disk, backup, topic));
        let log = older.and_then(|(backup, topic)| Rollback::of_the_log(&self.disk, backup, topic));
        let is_detectable = |(damage, _): &(Damage, &str)| match damage {
            Damage::Delete => !is_group,
            Damage::RestoreFile => backed_up,
            Damage::RestoreAllButLog => all_but_log.is_some(),
            Damage::RestoreLog => log.is_some(),
            _ => true,
        };
        let detectable: Vec<(Damage, &str)> = DAMAGES.into_iter().filter(is_detectable).collect();
        let (damage, words) = self.d.choose_from(Concern::Operator, &detectable, format_args!("damage, deed"));
        let (to, to_length) = files[one_file(self, "other file")].clone();
        let bit = self.d.choose(Concern::Operator, 8, format_args!("damage, bit"), &|picked| picked.to_string());
        let leftovers = [(false, "nothing"), (true, "a copy that was not finished")];
        let leaves_copy = is_stopped
            && self.d.choose_from(Concern::Operator, &leftovers, format_args!("damage, what else is left")).0;
        // A misdirected sector that happens to be a valid older file of a group can't be detected either.
        let astray = self.disk.read_file(&path).unwrap_or_default();
        let astray = astray.get((place / unit * unit) as usize..).unwrap_or_default();
        let astray = &astray[..astray.len().min(to_length as usize)];
        let is_group_file = to.ends_with(".offset") && parse_offset(astray).is_some();
        let mut vandal = Vandal::new(&mut self.disk);
        if leaves_copy {
            vandal.copy_file(&path, &layout::tmp(&path));
        }
        let backup = || backup.as_ref().expect("offered only with a backup");
        match damage {
            Damage::FlipBit => vandal.flip(&path, place, 1 << bit),
            Damage::MisdirectedWrite if !is_group_file => {
                vandal.misdirect(&path, place / unit, &to, (to_length - 1) / unit);
            }
            Damage::Unreadable | Damage::MisdirectedWrite => vandal.unreadable(&path, place / unit),
            Damage::Truncate => vandal.truncate(&path, place),
            Damage::Delete => vandal.delete(&path),
            Damage::RestoreFile => vandal.restore_file(backup(), &path),
            Damage::RestoreAllButLog | Damage::RestoreLog => {
                let rollback = if damage == Damage::RestoreLog { log } else { all_but_log };
                rollback.expect("offered only if there is one").apply(&mut vandal, backup(), 1 << bit);
            }
        }
        self.evidence.damage = format!("{path}: {words} at {place}");
        self.trace.note(self.now_ns, Lane::World, format_args!("DAMAGE to {}", self.evidence.damage));
        self.checker.damaged = true;
    }
}

/// Files of a topic to replace by older ones, such that the files that stay show it.
struct Rollback {
    restored: Vec<String>,
    deleted: Vec<String>,
    /// A byte in the log that a later frame of the same segment proves to have been durable.
    flipped: Option<(String, u64)>,
}

impl Rollback {
    /// Replaces every file that says how far the log went. Only later frames of the segment prove that the flipped byte was durable.
    fn of_all_but_the_log(disk: &SimDisk, backup: &SimDisk, topic: &str) -> Option<Rollback> {
        let flipped = StoredLog::new(Layer::Cache, topic).proved_frame(disk)?;
        let log = format!("topics/{topic}/log/");
        Rollback::of(disk, backup, topic, |path| !path.starts_with(&log), Some(flipped))
    }

    /// Replaces the log and its watermark, which then end below what a group has acknowledged.
    fn of_the_log(disk: &SimDisk, backup: &SimDisk, topic: &str) -> Option<Rollback> {
        let groups = layout::groups(&layout::topic(topic));
        let end = StoredLog::new(Layer::Cache, topic).end(backup, u64::MAX);
        let acknowledged = disk.cached_names(&groups)?.into_iter().filter_map(|name| {
            let bytes = disk.cached_file(&format!("{groups}/{name}"), 0, 100)?;
            std::str::from_utf8(bytes.split(|byte| *byte == b' ').next()?).ok()?.parse::<u64>().ok()
        });
        if acknowledged.max()? <= end {
            return None;
        }
        Rollback::of(disk, backup, topic, |path| !path.starts_with(&groups), None)
    }

    fn of(
        disk: &SimDisk,
        backup: &SimDisk,
        topic: &str,
        is_part: impl Fn(&str) -> bool,
        flipped: Option<(String, u64)>,
    ) -> Option<Rollback> {
        // The topic must not have been deleted and created again since the backup.
        let toml = layout::log_toml(&layout::topic(topic));
        if backup.read_file(&toml)? != disk.read_file(&toml)? {
            return None;
        }
        let dir = format!("topics/{topic}/");
        let parts = |disk: &SimDisk| -> Vec<String> {
            let files = disk.tree().into_iter().filter(|(path, bytes)| bytes.is_some() && path.starts_with(&dir));
            files.map(|(path, _)| path).filter(|path| is_part(path) && !path.ends_with(".tmp")).collect()
        };
        let mut restored = parts(backup);
        // The backup may have a work queue that was just being made or deleted.
        restored.retain(|path| path.rsplit_once('/').is_some_and(|(dir, _)| disk.cached_names(dir).is_some()));
        let deleted = parts(disk).into_iter().filter(|path| !restored.contains(path)).collect();
        Some(Rollback { restored, deleted, flipped })
    }

    fn apply(&self, vandal: &mut Vandal<'_>, backup: &SimDisk, mask: u8) {
        for path in &self.restored {
            vandal.restore_file(backup, path);
        }
        for path in &self.deleted {
            vandal.delete(path);
        }
        if let Some((path, position)) = &self.flipped {
            vandal.flip(path, *position, mask);
        }
    }
}
