//! Healing while the broker serves (P20): one file at a time, of those in which a reader, the scrub or the making of a
//! copy has found damage. `copies/mend.rs` does the work.

use super::Broker;
use crate::copies::mend::{Mend, Mended, mend_root};
use crate::copies::scrub::{Pace, scrub_copies};
use crate::effect::{CopyId, IoError, IoErrorKind};
use crate::format::layout;
use crate::format::offset_file::encode_offset;
use crate::heal::aside::report;
use crate::heal::small::{SmallFile, Target};
use crate::io::{LogKey, TaskId};
use crate::log::Trouble;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// A file that could not be healed is tried again after this time at the earliest, unless a scrub round begins.
const RETRY_NS: u64 = 60_000_000_000;

/// The state of healing.
#[derive(Default)]
pub(super) struct Healing {
    /// The damaged files, and where each is damaged. `None` is the primary.
    waiting: BTreeMap<(LogKey, Target), BTreeSet<Option<CopyId>>>,
    /// When the last attempt has failed.
    failed: BTreeMap<(LogKey, Target), u64>,
    mending: Option<TaskId>,
    scrubbing: Option<TaskId>,
    /// The task that heals the files that belong to no log.
    root: Option<TaskId>,
    pub(super) pace: Rc<Pace>,
    /// How many files were healed since the broker is ready.
    pub(super) healed: u64,
}

impl Broker {
    /// Heals what readers could not read.
    pub(super) fn heal_for_readers(&mut self) {
        for key in if self.has_copies() { self.logs.keys() } else { Vec::new() } {
            let unreadable = self.logs[key].borrow().mending.unreadable.take();
            unreadable.into_iter().for_each(|offset| self.heal(key, Target::Segment(offset), None));
        }
    }

    /// Notes a damaged file. A segment is named by any of its offsets.
    pub(super) fn heal(&mut self, key: LogKey, mut target: Target, place: Option<CopyId>) {
        if let Target::Segment(offset) = &mut target {
            let Some(base) = self.logs[key].borrow().segment_of(*offset).map(|segment| segment.base) else { return };
            *offset = base;
        }
        let file = (key, target);
        let is_due = self.healing.failed.get(&file).is_none_or(|at_ns| at_ns + RETRY_NS <= self.now().monotonic_ns);
        if self.has_copies() && is_due {
            self.healing.waiting.entry(file).or_default().insert(place);
        }
    }

    /// Continues the tasks, which can wait for the copies, and takes over what was found.
    pub(super) fn go_on_healing(&mut self) {
        let Some(copies) = self.copies.clone() else { return };
        [self.healing.mending, self.healing.scrubbing].into_iter().flatten().for_each(|task| self.poll_task(task));
        let found = copies.borrow_mut().take_damage();
        for (dir, target, place) in found {
            let key = self.logs.iter().find(|log| log.borrow().dir == dir).map(|log| log.borrow().key);
            key.into_iter().for_each(|key| self.heal(key, target.clone(), place));
        }
    }

    /// Begins to heal the next file that is ready for it. Returns whether anything has changed.
    pub(super) fn heal_next(&mut self) -> bool {
        if self.healing.waiting.is_empty() || self.is_running(self.healing.mending) || !self.is_serving() {
            return false;
        }
        let files: Vec<_> = self.healing.waiting.keys().cloned().collect();
        files.into_iter().any(|(key, target)| self.begin_mend(key, target))
    }

    fn begin_mend(&mut self, key: LogKey, target: Target) -> bool {
        let file = (key, target.clone());
        let log = self.logs.get(key).filter(|log| !log.borrow().deleting).cloned();
        let (Some(log), Some(copies)) = (log, self.copies.clone()) else {
            return self.healing.waiting.remove(&file).is_some();
        };
        let mut end = 0;
        if let Target::Segment(base) = target {
            let mut log = log.borrow_mut();
            match log.segments.iter().map(|segment| segment.base).find(|next| *next > base) {
                Some(next) if next <= log.start => return self.healing.waiting.remove(&file).is_some(),
                Some(_) if log.packing.segment == Some(base) => return false,
                Some(next) => (end, log.mending.segment) = (next, Some(base)),
                None if log.next() == base => {
                    let path = target.path(&log.dir);
                    drop(log);
                    let places = self.healing.waiting.remove(&file).unwrap_or_default();
                    places.into_iter().for_each(|place| self.active_segment_is_gone(&path, place));
                    return true;
                }
                None if self.disk.is_full() => {
                    drop(log);
                    let reason = "the disk is full";
                    self.mended(file, Ok(Mended::Failed(reason.into())));
                    return true;
                }
                // Only a file that does not grow can be replaced.
                None if log.retention.rolls => return false,
                None => {
                    log.want_roll();
                    self.logs.pump_soon(key);
                    return true;
                }
            }
        }
        let damaged_in = self.healing.waiting[&file].clone();
        let known = self.known_content(key, &target);
        let mend = |io| async move {
            let mend = Mend { io, copies, log, damaged_in };
            match target {
                Target::Segment(base) => mend.segment(base..end).await,
                Target::Small(small) => mend.small(&small, known).await,
            }
        };
        self.healing.mending = Some(self.spawn(Some(key), mend, move |broker, result| broker.mended(file, result)));
        true
    }

    /// An empty segment can't be closed, and messages must not go to a file without a name. A start makes it again, and so
    /// does the making of a copy.
    fn active_segment_is_gone(&mut self, path: &str, place: Option<CopyId>) {
        let error = IoError { kind: IoErrorKind::NotFound, detail: format!("{path} can't be opened any more") };
        match place {
            Some(copy) => self.lose_copy(copy, &error.detail),
            None => self.halt("checking the files", &error),
        }
    }

    /// What a small file says, if the broker has that in memory and is not changing it.
    fn known_content(&self, key: LogKey, target: &Target) -> Option<String> {
        let topic = self.topics.get(key)?;
        match target {
            Target::Small(SmallFile::Toml) => topic.alters.is_settled().then(|| topic.toml.render()),
            Target::Small(SmallFile::Group(name)) => {
                let group = topic.named_groups().get(name).filter(|group| group.stored && group.is_settled())?;
                Some(encode_offset(group.committed))
            }
            _ => None,
        }
    }

    fn mended(&mut self, file: (LogKey, Target), result: Result<Mended, Trouble>) {
        let log = self.logs[file.0].clone();
        let path = file.1.path(&log.borrow().dir);
        log.borrow_mut().mending.segment = None;
        self.healing.mending = None;
        self.healing.waiting.remove(&file);
        self.healing.failed.remove(&file);
        self.logs.pump_soon(file.0);
        match result {
            Ok(Mended::Done) => {}
            Ok(Mended::Segment(new)) => {
                let old = log.borrow_mut().use_healed(new);
                self.let_go_of(&[old]);
            }
            Ok(Mended::Failed(reason)) | Err(Trouble::Full(IoError { detail: reason, .. })) => {
                self.healing.failed.insert(file, self.io.now().monotonic_ns);
                return report(&self.io, "HEAL_FAILED", &path, None, ("reason", &reason));
            }
            Err(Trouble::Halt(error)) => return self.halt("healing a file", &error),
        }
        self.healing.healed += 1;
        self.copies.iter().for_each(|copies| copies.borrow_mut().retry_soon());
    }

    /// The small files that a log has.
    fn small_files(&self, key: LogKey) -> Vec<SmallFile> {
        let groups = self.topics.get(key).into_iter().flat_map(|topic| topic.named_groups());
        let groups = groups.filter(|(_, group)| group.stored).map(|(name, _)| SmallFile::Group(name.clone()));
        let producers = self.logs[key].borrow().dedup.is_stored.then_some(SmallFile::Producers);
        [SmallFile::Toml, SmallFile::Watermark].into_iter().chain(producers).chain(groups).collect()
    }

    /// The directories of all logs, served or not, and their small files.
    pub(super) fn expected_paths(&self) -> BTreeSet<String> {
        let mut paths: BTreeSet<String> = self.topics.quarantined.keys().map(|name| layout::topic(name)).collect();
        for key in self.logs.keys() {
            let dir = self.logs[key].borrow().dir.clone();
            paths.extend(self.small_files(key).iter().map(|file| file.path(&dir)));
            paths.insert(dir);
        }
        paths
    }

    /// A scrub round begins: everything is tried again.
    pub(super) fn forget_failed_heals(&mut self) {
        self.healing.failed.clear();
        self.healing.pace = Rc::default();
    }

    /// The files that are still in use, and could not be healed.
    pub(super) fn unhealed_files(&self) -> impl Iterator<Item = &(LogKey, Target)> {
        self.healing.failed.keys().filter(|(key, target)| match (self.logs.get(*key), target) {
            (Some(log), Target::Segment(base)) => log.borrow().segment_of(*base).is_some(),
            (log, _) => log.is_some(),
        })
    }

    /// Begins the second half of a scrub round.
    pub(super) fn scrub_copies(&mut self) {
        let Some(copies) = self.copies.clone() else { return };
        let logs = self.logs.keys().into_iter().map(|key| (Rc::downgrade(&self.logs[key]), self.small_files(key)));
        let (logs, config, pace) = (logs.collect(), self.config.clone(), self.healing.pace.clone());
        let (shared, settings) = (copies.clone(), config.clone());
        pace.rate.set(self.scrub_rate());
        let scrub = |io| scrub_copies(io, shared, settings, logs, pace);
        self.healing.scrubbing = Some(self.spawn(None, scrub, |broker, damaged| {
            broker.healing.scrubbing = None;
            let mend = |io| mend_root(io, copies, config, damaged);
            broker.healing.root = Some(broker.spawn(None, mend, Broker::history_saved));
        }));
    }

    /// Whether the copies are being scrubbed, or something is being healed.
    pub(super) fn is_healing(&self) -> bool {
        !self.healing.waiting.is_empty()
            || self.is_running(self.healing.scrubbing)
            || self.is_running(self.healing.root)
    }

    /// Ends the scrub of the copies, which only reads.
    pub(super) fn stop_scrubbing_copies(&mut self) {
        self.healing.scrubbing.take().into_iter().for_each(|task| self.tasks.drop_task(task));
    }

    fn is_running(&self, task: Option<TaskId>) -> bool {
        task.is_some_and(|task| self.tasks.has(task))
    }

    /// Saves the changes of the history that no task waits for.
    pub(super) fn save_history(&mut self) {
        if let Some(recorder) = self.recorder.clone().filter(|recorder| recorder.needs_saving() && !self.has_ended()) {
            self.spawn(None, |io| async move { recorder.save(&io).await }, Broker::history_saved);
        }
    }

    fn history_saved(&mut self, saved: Result<(), Trouble>) {
        if let Err(Trouble::Halt(error)) = saved {
            self.halt("writing the history of the directory", &error);
        }
    }
}
