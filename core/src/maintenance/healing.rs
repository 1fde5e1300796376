//! Healing while the broker serves (P20): one file at a time, of those in which a reader, the scrub or the making of a
//! copy has found damage. `damage/heal/running.rs` does the work. Without copies the damage is only counted.

use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::copies::SharedCopies;
use crate::damage::aside::report;
use crate::damage::heal::running::{FileHealer, HealResult, heal_root_files};
use crate::damage::scrub::{ScrubPace, ScrubResult, scrub_files};
use crate::effect::{CopyId, FieldValue, IoError, IoErrorKind};
use crate::io::{Io, LogKey, StorageError, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::healing::Healable;
use crate::log::read::{self, ReadRequest};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::Partitions;
use crate::recovery::metadata_files::{LogFile, MetadataFile};
use crate::units::Offset;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// A file that could not be healed is tried again after this time at the earliest, unless a scrub round begins.
const RETRY_MS: u64 = 60_000;

/// The state of healing.
pub(super) struct Healing {
    /// The copies to heal from. `None`: there are none.
    copies: Option<SharedCopies>,
    /// The damaged files that wait to be healed, each with the copies in which it is damaged. `None` is the primary.
    waiting: OrderedMap<(LogKey, LogFile), OrderedSet<Option<CopyId>>>,
    /// The files that could not be healed because the disk was full. They return to `waiting` once there is free space.
    without_space: OrderedMap<(LogKey, LogFile), OrderedSet<Option<CopyId>>>,
    /// The task that heals a file. This task and `scrubbing` can wait for the copies instead of for an effect of their
    /// own, so `copies_changed` resumes them.
    in_flight: Option<TaskId>,
    scrubbing: Option<TaskId>,
    tasks: Tasks<HealingResult>,
    pace: Rc<ScrubPace>,
    healed: u64,
    /// The number of damaged files outside any log that the last scrub has found and left unhealed.
    damaged_in_root: u64,
}

/// The result of a task.
enum HealingResult {
    File(LogHandle, LogFile, Result<HealResult, StorageError>),
    Scrub(ScrubResult),
    /// The result of healing the files that belong to no log.
    Root(Result<u64, StorageError>),
    /// The offsets that readers could not read have been tried again.
    Reread,
}

impl Healing {
    pub(super) fn new() -> Healing {
        Healing {
            copies: None,
            waiting: OrderedMap::new(),
            without_space: OrderedMap::new(),
            in_flight: None,
            scrubbing: None,
            tasks: Tasks::new(TaskOwner::Maintenance),
            pace: Rc::default(),
            healed: 0,
            damaged_in_root: 0,
        }
    }

    pub(super) fn started(&mut self, copies: Option<SharedCopies>) {
        self.copies = copies;
    }

    /// How many files have been healed since the broker became ready.
    pub(super) fn healed(&self) -> u64 {
        self.healed
    }

    pub(super) fn damaged_in_root(&self) -> u64 {
        self.damaged_in_root
    }

    /// Whether the second half of a scrub round runs, or something is being healed.
    pub(super) fn is_busy(&self) -> bool {
        !self.waiting.is_empty() || !self.tasks.is_empty()
    }

    /// Queues the segments that readers could not read for healing. Without copies, only counts them as damaged.
    pub(super) fn heal_for_readers(&mut self, cx: &Context, partitions: &Partitions) {
        for log in partitions.logs() {
            let Some(offset) = log.take_unreadable() else { continue };
            if self.copies.is_some() {
                self.heal(cx, log, LogFile::Segment(offset.0), None);
            } else {
                log.count_as_damaged(offset);
            }
        }
    }

    /// Queues a damaged file for healing, unless there are no copies or a recent attempt has failed. A segment may be
    /// named by any of its offsets.
    pub(super) fn heal(&mut self, cx: &Context, log: &LogHandle, mut file: LogFile, place: Option<CopyId>) {
        if let LogFile::Segment(offset) = &mut file {
            let Some(base) = log.segment_of(*offset).map(|segment| segment.base) else { return };
            *offset = base;
        }
        let is_due = log.healing_failed(&file).is_none_or(|at| at.after_ms(RETRY_MS) <= cx.now());
        if self.copies.is_some() && is_due {
            self.waiting.entry((log.key(), file)).or_default().insert(place);
        }
    }

    /// Resumes the tasks that may be waiting for the copies, and queues the damaged files that were reported to the
    /// copies.
    pub(super) fn copies_changed(&mut self, cx: &mut Context, partitions: &Partitions) {
        let Some(copies) = self.copies.clone() else { return };
        for task in [self.in_flight, self.scrubbing].into_iter().flatten() {
            if !cx.has_ended() {
                self.resume(cx, task);
            }
        }
        let found = copies.borrow_mut().take_damage();
        for (dir, file, place) in found {
            if let Some(log) = partitions.logs().find(|log| log.dir() == dir) {
                self.heal(cx, log, file, place);
            }
        }
    }

    /// Begins to heal the next file that is ready for it. Returns whether anything has changed.
    #[inline]
    pub(super) fn begin_next(&mut self, cx: &mut Context, partitions: &Partitions) -> bool {
        if !self.without_space.is_empty() && !partitions.storage().disk.is_full() {
            for (file, places) in core::mem::take(&mut self.without_space) {
                self.waiting.entry(file).or_default().extend(places);
            }
        }
        if self.waiting.is_empty() || self.in_flight.is_some() || !cx.is_serving() {
            return false;
        }
        let files: Vec<_> = self.waiting.keys().cloned().collect();
        files.into_iter().any(|file| self.begin(cx, partitions, &file))
    }

    fn begin(&mut self, cx: &mut Context, partitions: &Partitions, file: &(LogKey, LogFile)) -> bool {
        let (key, target) = file.clone();
        let (Some(log), Some(copies)) = (partitions.log(key).filter(|log| !log.is_deleted()), self.copies.clone())
        else {
            return self.waiting.remove(file).is_some();
        };
        let (end, known) = match &target {
            LogFile::Metadata(small) => {
                (Offset(0), partitions.get(key.partition).and_then(|it| it.known_content(key, small)))
            }
            // Healing relies on the tombstones that it sees in other segments.
            LogFile::Segment(_) if log.is_packing() => return false,
            // A merge has replaced this segment in every directory.
            LogFile::Segment(base) if log.segment_of(*base).is_some_and(|segment| segment.base < *base) => {
                return self.waiting.remove(file).is_some();
            }
            LogFile::Segment(base) => {
                let healable = log.begin_healing(Offset(*base));
                let Healable::Now(end) = healable else { return self.make_healable(cx, log, file, healable) };
                (end, None)
            }
        };
        let (log, damaged_in) = (log.clone(), self.waiting[file].clone());
        self.in_flight = Some(self.tasks.spawn(cx, log.in_use(), |io| async move {
            let healer = FileHealer { io, copies, log: log.clone(), damaged_in };
            let result = match &target {
                LogFile::Segment(base) => healer.segment(*base..end.0).await,
                LogFile::Metadata(file) => healer.metadata_file(file, known).await,
            };
            HealingResult::File(log, target, result)
        }));
        true
    }

    /// Handles a segment that can't be healed in its current `state`, for example by rolling the active segment.
    /// Returns whether anything has changed.
    fn make_healable(&mut self, cx: &mut Context, log: &LogHandle, file: &(LogKey, LogFile), state: Healable) -> bool {
        match state {
            Healable::Gone => drop(self.waiting.remove(file)),
            // An empty segment can't be closed, and messages must not go to an unlinked file. So halt, or drop the
            // copy: a start creates the file again, and so does the making of a copy.
            Healable::Active { is_empty: true, .. } => {
                let detail = format!("{} can't be opened any more", file.1.path(log.dir()));
                for place in self.waiting.remove(file).unwrap_or_default() {
                    match place {
                        Some(copy) => cx.notify(Notice::CopyLost(copy, detail.clone())),
                        None => cx.halt(
                            "checking the files",
                            &IoError { kind: IoErrorKind::NotFound, detail: detail.clone() },
                        ),
                    }
                }
            }
            Healable::Active { .. } if log.storage().disk.is_full() => {
                self.file_healed(cx, log, file.1.clone(), Ok(HealResult::Failed("the disk is full".into())));
            }
            Healable::Active { is_closing: false, .. } => {
                log.want_roll();
                cx.pump_soon(log.key());
            }
            Healable::Active { .. } | Healable::Later | Healable::Now(_) => return false,
        }
        true
    }

    /// Resumes `task` if it belongs to healing, and handles its result.
    pub(super) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        match self.tasks.resume(task) {
            None | Some(HealingResult::Reread) => {}
            Some(HealingResult::File(log, file, result)) => self.file_healed(cx, &log, file, result),
            Some(HealingResult::Scrub(findings)) => {
                self.scrubbing = None;
                let Some(copies) = self.copies.clone() else { return self.count_damage(cx, findings) };
                // The damaged files that belong to no log are rewritten from memory.
                let (damaged, config) = (findings.in_root, cx.config.clone());
                self.tasks.spawn(cx, None, |io| async move {
                    HealingResult::Root(heal_root_files(io, copies, config, damaged).await)
                });
            }
            Some(HealingResult::Root(result)) => {
                cx.halt_if_failed("writing the history of the directory", result.map(|healed| self.healed += healed))
            }
        }
    }

    /// Reports what a scrub without copies has found, and heals watermarks from memory. The other files count as
    /// damaged until the next round.
    fn count_damage(&mut self, cx: &mut Context, findings: ScrubResult) {
        let report_damage = |cx: &Context, file: String| {
            let reason = FieldValue::Text("it is missing, or can't be read whole".into());
            cx.report("DAMAGED", [("file", FieldValue::Text(file)), ("reason", reason)]);
        };
        self.damaged_in_root = findings.in_root.len() as u64;
        for (path, _) in findings.in_root {
            report_damage(cx, path.into());
        }
        for (log, file) in findings.in_logs.into_iter().filter(|(log, _)| !log.is_deleted()) {
            let path = file.path(log.dir());
            if file == LogFile::Metadata(MetadataFile::Watermark) {
                log.renew_watermark();
                cx.pump_soon(log.key());
                report(&cx.io, "HEALED", &path, None, ("from", "memory"));
                self.healed += 1;
            } else {
                report_damage(cx, path);
                log.healing_ended(file, Some(cx.now()));
            }
        }
    }

    fn file_healed(
        &mut self,
        cx: &mut Context,
        log: &LogHandle,
        file: LogFile,
        result: Result<HealResult, StorageError>,
    ) {
        self.in_flight = None;
        let places = self.waiting.remove(&(log.key(), file.clone())).unwrap_or_default();
        cx.pump_soon(log.key());
        let failure: Option<String> = match result {
            Ok(HealResult::Done) => None,
            Ok(HealResult::Segment(new)) => {
                cx.notify(Notice::CloseFiles(Vec::from([log.use_healed(new)])));
                None
            }
            Ok(HealResult::Failed(reason)) | Err(StorageError::Full(IoError { detail: reason, .. })) => Some(reason),
            Err(StorageError::Halt(error)) => return cx.halt("healing a file", &error),
        };
        if let Some(reason) = &failure {
            report(&cx.io, "HEAL_FAILED", &file.path(log.dir()), None, ("reason", reason));
            if log.storage().disk.is_full() {
                self.without_space.entry((log.key(), file.clone())).or_default().extend(places);
            }
        } else {
            self.healed += 1;
            self.copies.iter().for_each(|copies| copies.borrow_mut().retry_soon());
        }
        log.healing_ended(file, failure.map(|_| cx.now()));
    }

    // ---- the second half of a scrub round ----

    /// Called when a scrub round begins. Allows failed heals to be retried, and rereads what readers could not read.
    pub(super) fn round_begins(&mut self, cx: &mut Context, partitions: &Partitions) {
        for log in partitions.logs() {
            log.forget_failed_heals();
            let offsets = log.counted_as_damaged();
            if !offsets.is_empty() {
                self.tasks.spawn(cx, log.in_use(), |io| reread(io, log.clone(), offsets));
            }
        }
        self.pace = Rc::default();
    }

    /// How many directories a round reads.
    pub(super) fn directories(&self, cx: &Context) -> u64 {
        let copies = self.copies.iter().flat_map(|copies| copies.borrow().status(cx.now().0));
        1 + copies.filter(|(_, copy)| copy.is_complete).count() as u64
    }

    /// Sets how many bytes per second the second half may read. Returns how many it has checked since the last call.
    pub(super) fn pace(&self, rate: u64) -> u64 {
        self.pace.rate.set(rate);
        self.pace.checked_bytes.take()
    }

    pub(super) fn scrub_files(&mut self, cx: &mut Context, partitions: &Partitions) {
        let copies = self.copies.clone();
        let logs = partitions.all().flat_map(|it| it.logs().map(move |log| (log.downgrade(), it.metadata_files(log))));
        let (logs, config, pace) = (logs.collect(), cx.config.clone(), self.pace.clone());
        let scrub = |io| async move { HealingResult::Scrub(scrub_files(io, copies, config, logs, pace).await) };
        self.scrubbing = Some(self.tasks.spawn(cx, None, scrub));
    }

    /// Cancels the second half of a round. That is safe, because it only reads.
    pub(super) fn stop_scrubbing_files(&mut self) {
        self.scrubbing.take().into_iter().for_each(|task| self.tasks.cancel(task));
    }
}

/// Reads again the offsets that readers could not read, because the device's failure may have been transient. The rest
/// of the round would not show that for an active segment.
async fn reread(io: Io, log: LogHandle, offsets: Vec<Offset>) -> HealingResult {
    for offset in offsets {
        let request = ReadRequest { next: offset.0, limit: offset.0 + 1, messages_max: 1, bytes_max: 0, hint: None };
        if read::deliver(io.clone(), log.clone(), request).await.damage.is_none() {
            log.count_as_readable(offset);
        }
    }
    HealingResult::Reread
}
