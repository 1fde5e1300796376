//! Carries out the effects of the [stream](super::stream) in one copy.
//!
//! An effect begins only when everything has ended that had ended before it in the primary. So at every moment the copy
//! is in a state that a crash could have left there. An object store carries out effects in their order, and keeps a
//! prefix of them. So there nothing has to wait.
//!
//! While the copy is being made, some of its files are missing. An effect on such a file is left out: the file is
//! copied later, and then has what the effect did. Effects on a file that is being copied wait until it is complete.
//! They are carried out even if the copied bytes have them already: to write the same bytes to the same places again,
//! in the same order, changes nothing.
//!
//! An index is rebuilt only when a reader needs it, so one that has vanished from one directory stays in the others.
//! The copy must not fail for that: it need not have an index that is removed, and one that only it has goes with its
//! segment or before a new one.

use super::direct::format::RelayRecord;
use super::names::FilePaths;
use super::stream::{StreamEntry, changes_names};
use crate::budget::account::Reservation;
use crate::effect::{Effect, EffectId, FileId, IoError, IoErrorKind};
use crate::format::layout;
use crate::format::stamp::UploadStamp;
use crate::io::{Io, IoResult};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;

/// If nobody waits for the copy in a store, effects are passed on together: after this time, or when they take this
/// much memory. Otherwise each message would wake other threads, and each force would cost a request to the store.
const TOGETHER_NS: u64 = 200_000_000;
const TOGETHER_BYTES: u64 = 4 << 20;

/// The memory that a stream entry takes in addition to the bytes of its write.
const ENTRY_BYTES: u64 = 200;

/// What decides how long the effects for a store are gathered.
#[derive(Clone, Copy)]
pub(super) struct StoreBatching {
    /// Somebody waits for everything up to this position.
    pub(super) awaited: u64,
    /// The setting `--store-interval`.
    pub(super) interval_ns: u64,
    /// How long effects are gathered that nobody waits for.
    pub(super) unawaited_ns: u64,
    /// The copy is given up if its queued effects take more memory than this.
    pub(super) bytes_max: u64,
}

impl StoreBatching {
    pub(super) fn new(awaited: u64, interval_ns: u64, bytes_max: u64) -> StoreBatching {
        StoreBatching { awaited, interval_ns, unawaited_ns: TOGETHER_NS, bytes_max }
    }
}

/// The record of a relay log, which the follower of a store keeps in step with its effects (`direct/record.rs`).
struct FollowedRecord {
    file: FileId,
    record: RelayRecord,
    /// Effects were emitted since the record was last forced.
    is_due: bool,
    /// The position in the last record that the store has kept.
    confirmed: u64,
}

/// An effect on the copy that has not ended.
struct EffectInFlight {
    position: u64,
    completed_ns: u64,
    memory: u64,
    /// `NotFound` is not an error for this effect.
    may_be_missing: bool,
    /// The file, if this is a force on a disk.
    forced: Option<FileId>,
    /// The position in the record, if this batch forces one. Otherwise 0.
    recorded: u64,
}

/// Repeats the primary's effects in one copy.
pub(super) struct Follower {
    /// Emits effects on the copy.
    io: Io,
    /// The directory of all topics: [`layout::TOPICS_NEW`], and [`layout::TOPICS`] when they are complete.
    pub(super) root: &'static str,
    /// The files that the broker has open, with the paths that they have at the follower's position in the stream.
    names: FilePaths,
    /// The broker's open files that are open in the copy too.
    open: OrderedSet<FileId>,
    /// Files that are not copied yet.
    missing: FilePaths,
    /// The paths of the files that are being copied now.
    filling: OrderedSet<String>,
    /// Effects that are deferred because their file is being copied.
    behind: VecDeque<StreamEntry>,
    queue: VecDeque<StreamEntry>,
    running: OrderedMap<EffectId, EffectInFlight>,
    /// Forces that began before their stream position: maps the id in the primary to the id in the copy.
    ahead: OrderedMap<EffectId, EffectId>,
    /// The positions of the running effects.
    running_at: OrderedSet<(u64, EffectId)>,
    /// The last stream position that the follower has received.
    seen: u64,
    /// The copy is in an object store.
    is_store: bool,
    /// Effects for a store that will be emitted as one batch. The batch has the position of its first effect.
    together: Option<(EffectInFlight, Vec<Effect>)>,
    /// When effects were last taken from the queue.
    carried_out_ns: u64,
    /// While this is set, the follower begins no queued effect.
    pub(super) is_paused: bool,
    memory: Reservation,
    /// The part of `memory` that running effects take.
    running_bytes: u64,
    /// The stamp file of a store that is complete. Effects after `stamped_to` wait for the next stamp (`stamps.rs`).
    stamp_file: Option<FileId>,
    stamped_to: u64,
    /// The position of the last entry that was begun, and when that completed in the primary.
    begun: (u64, u64),
    record: Option<FollowedRecord>,
}

impl Follower {
    /// Creates a paused follower. `names`: the files that the broker has open. `missing`: all files in the directory of
    /// topics, each with an id.
    pub(super) fn new(
        io: Io,
        names: FilePaths,
        missing: Vec<(FileId, String)>,
        position: u64,
        memory: Reservation,
        is_store: bool,
    ) -> Follower {
        let mut not_copied = FilePaths::default();
        missing.iter().for_each(|(file, path)| not_copied.add(*file, path));
        Follower {
            io,
            root: layout::TOPICS_NEW,
            names,
            open: OrderedSet::new(),
            missing: not_copied,
            filling: OrderedSet::new(),
            behind: VecDeque::new(),
            queue: VecDeque::new(),
            running: OrderedMap::new(),
            ahead: OrderedMap::new(),
            running_at: OrderedSet::new(),
            seen: position,
            is_store,
            together: None,
            carried_out_ns: 0,
            is_paused: true,
            memory,
            running_bytes: 0,
            stamp_file: None,
            stamped_to: u64::MAX,
            begun: (position, 0),
            record: None,
        }
    }

    pub(super) fn push(&mut self, entry: StreamEntry) {
        debug_assert_eq!(
            entry.position,
            self.seen + u64::from(!entry.is_ahead),
            "a follower receives every stream position, in order"
        );
        self.seen = entry.position;
        self.memory.set(self.memory.bytes() + memory_of(&entry.effect));
        self.queue.push_back(entry);
    }

    /// How much memory the effects take that were not carried out yet.
    pub(super) fn waiting_bytes(&self) -> u64 {
        self.memory.bytes()
    }

    /// The stream position up to which the copy has carried out every effect.
    pub(super) fn applied(&self) -> u64 {
        let running = self.running_at.first().map(|(position, _)| *position);
        let waiting = [self.behind.front(), self.queue.front()].into_iter().flatten().map(|entry| entry.position);
        waiting.chain(running).min().map_or(self.seen, |first| first - 1)
    }

    /// When the oldest effect that the copy has not carried out yet completed in the primary.
    pub(super) fn oldest_ns(&self) -> Option<u64> {
        let running = self.running_at.first().map(|(_, id)| self.running[id].completed_ns);
        let waiting = [self.behind.front(), self.queue.front()].into_iter().flatten().map(|entry| entry.completed_ns);
        waiting.chain(running).min()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.running.is_empty()
    }

    /// Whether the copy is a store with queued effects, which wait for their upload.
    pub(super) fn is_gathering(&self) -> bool {
        self.is_store && !self.queue.is_empty()
    }

    /// Whether a store's queued effects should wait, so that more of them go into one upload.
    pub(super) fn can_wait(
        &self,
        now_ns: u64,
        StoreBatching { awaited, interval_ns, unawaited_ns, bytes_max }: StoreBatching,
    ) -> bool {
        let Some(first) = self.queue.front() else { return false };
        let has_room = self.waiting_bytes() - self.running_bytes < TOGETHER_BYTES.min(bytes_max / 4);
        let is_early = first.position > awaited && now_ns < first.completed_ns + unawaited_ns;
        has_room && (is_early || now_ns < self.carried_out_ns + interval_ns)
    }

    pub(super) fn begin_stamps(&mut self, file: FileId) {
        debug_assert!(self.is_store && self.stamp_file.is_none(), "only a store gets a stamp file, and only once");
        (self.stamp_file, self.stamped_to) = (Some(file), self.seen);
    }

    pub(super) fn needs_stamp(&self) -> bool {
        self.queue.back().is_some_and(|last| last.position > self.stamped_to)
    }

    /// Emits a stamp, and after it the effects up to this position. Returns false if there are none.
    pub(super) fn upload(&mut self, now_ns: u64, stamp: UploadStamp, position: u64) -> bool {
        self.stamped_to = self.stamped_to.max(position);
        let first = self.queue.front().filter(|first| first.position <= position).cloned();
        let (Some(file), Some(first)) = (self.stamp_file, first) else { return false };
        self.emit(&first, 0, Effect::Write { file, position: 0, bytes: stamp.render().into() }, false);
        self.carry_out(now_ns);
        true
    }

    /// Emits the effects that can begin now.
    pub(super) fn carry_out(&mut self, now_ns: u64) {
        if !self.queue.is_empty() {
            self.carried_out_ns = now_ns;
        }
        self.begin_queued();
        self.force_record();
        self.emit_together();
    }

    // ---- the record of a relay log ----

    /// The position up to which effects were emitted on a complete store.
    pub(super) fn begun(&self) -> u64 {
        self.begun.0
    }

    /// From now on the follower updates the record in this file.
    pub(super) fn begin_record(&mut self, file: FileId, record: RelayRecord) {
        debug_assert!(self.is_store && self.missing.is_empty(), "only a complete store has a record");
        self.end_record();
        self.record = Some(FollowedRecord { file, record, is_due: false, confirmed: 0 });
    }

    pub(super) fn end_record(&mut self) {
        self.record.take().into_iter().for_each(|followed| self.io.close(followed.file));
    }

    pub(super) fn set_acknowledged(&mut self, position: u64) {
        self.record.iter_mut().for_each(|followed| followed.record.acknowledged = position);
    }

    /// The position in the last record that the store has kept. 0: there is none.
    pub(super) fn confirmed(&self) -> u64 {
        self.record.as_ref().map_or(0, |followed| followed.confirmed)
    }

    /// Adds a write of the record to the batch. `at`: the stream entry that it belongs to.
    fn write_record(&mut self, at: (u64, u64)) {
        let Some(FollowedRecord { file, record, .. }) = &mut self.record else { return };
        record.position = self.begun.0;
        let write = Effect::Write { file: *file, position: 0, bytes: record.render().into() };
        self.emit_at(at, 0, write, false);
    }

    /// Ends a batch with the record and its force, so that the batch's completion confirms the record.
    fn force_record(&mut self) {
        let Some(file) = self.record.as_ref().filter(|followed| followed.is_due).map(|it| it.file) else { return };
        self.write_record(self.begun);
        self.emit_at(self.begun, 0, Effect::Force { file }, false);
        self.together.iter_mut().for_each(|(batch, _)| batch.recorded = self.begun.0);
        self.record.iter_mut().for_each(|followed| followed.is_due = false);
    }

    // ---- effects ----

    fn begin_queued(&mut self) {
        while !self.is_paused
            && let Some(entry) = self.queue.pop_front_if(|entry| entry.position <= self.stamped_to)
        {
            let is_too_early = self.running_at.first().is_some_and(|(position, _)| *position <= entry.after);
            if entry.is_ahead {
                self.force_ahead(&entry);
                continue;
            }
            // A replay can repeat writes, but no more than one change of a name (`replay.rs`).
            let at = (entry.position, entry.completed_ns);
            let is_recorded_alone = self.record.is_some()
                && changes_names(&entry.effect)
                && !matches!(entry.effect, Effect::ForceDir { .. });
            if is_recorded_alone {
                self.write_record(at);
            }
            if (is_too_early && !self.is_store) || !self.begin(&entry) {
                self.queue.push_front(entry);
                return;
            }
            self.begun = self.begun.max(at);
            if is_recorded_alone {
                self.write_record(at);
            }
        }
    }

    /// Begins a force before its position in the stream. An early force does no harm: a disk may make any write durable
    /// at any time.
    fn force_ahead(&mut self, entry: &StreamEntry) {
        self.memory.set(self.memory.bytes() - memory_of(&entry.effect));
        if let Effect::Force { file } = entry.effect
            && !self.is_store
            && self.open.contains(&file)
            && self.names.path(file).is_some_and(|path| !self.missing.has(path) && !self.filling.contains(path))
        {
            let id = self.io.start(entry.effect.clone());
            let completed_ns = entry.completed_ns;
            let running = EffectInFlight {
                position: 0,
                completed_ns,
                memory: 0,
                may_be_missing: false,
                forced: Some(file),
                recorded: 0,
            };
            self.running.insert(id, running);
            self.ahead.insert(entry.id, id);
        }
    }

    /// Begins an effect. Returns false if it has to wait.
    fn begin(&mut self, entry: &StreamEntry) -> bool {
        let memory = memory_of(&entry.effect);
        if let Some(id) = self.ahead.remove(&entry.id) {
            self.memory.set(self.memory.bytes() - memory);
            if let Some(running) = self.running.get_mut(&id) {
                running.position = entry.position;
                self.running_at.insert((entry.position, id));
            }
            return true;
        }
        self.remove_stray_index(entry);
        let is_filling = |path: &str| self.filling.contains(path);
        let place = |path: &str| layout::in_copy(self.root, path);
        let emitted = match &entry.effect {
            Effect::Open { file, path } => {
                self.names.add(*file, path);
                None
            }
            Effect::Create { file, path } => {
                let path_in_copy = place(path);
                self.names.add(*file, path);
                self.open.insert(*file);
                Some((Effect::Create { file: *file, path: path_in_copy }, false))
            }
            Effect::MakeDir { path } => Some((Effect::MakeDir { path: place(path) }, false)),
            Effect::RemoveDir { path } => Some((Effect::RemoveDir { path: place(path) }, false)),
            Effect::ForceDir { dir } => Some((Effect::ForceDir { dir: place(dir) }, false)),
            Effect::Remove { path } if is_filling(path) => return false,
            Effect::Remove { path } => {
                let was_missing = self.missing.has(path);
                let path_in_copy = place(path);
                self.names.removed(path);
                self.missing.removed(path);
                let may_be_missing = entry.found_nothing || path.ends_with(layout::INDEX_SUFFIX);
                (!was_missing).then_some((Effect::Remove { path: path_in_copy }, may_be_missing))
            }
            // A rename waits, because it could lose a file that is being copied.
            Effect::Rename { .. } if !self.filling.is_empty() => return false,
            Effect::Rename { from, to } => {
                let was_missing = self.missing.has(from);
                let (from_in_copy, to_in_copy) = (place(from), place(to));
                self.names.renamed(from, to);
                self.missing.renamed(from, to);
                // If the source was not copied yet, the copy only removes the file that the rename replaces.
                Some(match was_missing {
                    true => (Effect::Remove { path: to_in_copy }, true),
                    false => (Effect::Rename { from: from_in_copy, to: to_in_copy }, false),
                })
            }
            Effect::Write { file, .. }
            | Effect::Reserve { file, .. }
            | Effect::Truncate { file, .. }
            | Effect::Force { file }
            | Effect::CloseFile { file } => {
                let (file, path) = (*file, self.names.path(*file));
                if path.is_some_and(is_filling) {
                    self.behind.push_back(entry.clone());
                    return true;
                }
                let is_close = matches!(entry.effect, Effect::CloseFile { .. });
                let is_missing = path.is_none_or(|path| self.missing.has(path));
                let path_in_copy = path.map(place);
                if is_close {
                    self.names.forget(file);
                    self.open.remove(&file).then(|| (entry.effect.clone(), false))
                } else if is_missing {
                    None
                } else if self.open.contains(&file) {
                    Some((entry.effect.clone(), false))
                } else if !self.running.is_empty() && !self.is_store {
                    // The file is opened by its path, so any rename of a directory above it must have ended.
                    return false;
                } else {
                    self.open.insert(file);
                    let path = path_in_copy.expect("a file that is not missing has a path");
                    self.emit(entry, 0, Effect::Open { file, path }, false);
                    Some((entry.effect.clone(), false))
                }
            }
            _ => None,
        };
        match emitted {
            Some((effect, may_be_missing)) => self.emit(entry, memory, effect, may_be_missing),
            None => self.memory.set(self.memory.bytes() - memory),
        }
        true
    }

    /// Removes an index that the primary no longer has, if it would be in the way of this effect or be left over.
    fn remove_stray_index(&mut self, entry: &StreamEntry) {
        let index = match &entry.effect {
            Effect::Create { path, .. } if path.ends_with(layout::INDEX_SUFFIX) => path.clone(),
            Effect::Remove { path } if path.ends_with(layout::LOG_SUFFIX) && !self.filling.contains(path) => {
                layout::index_of(path)
            }
            _ => return,
        };
        // An index that is still to be copied exists in the primary, so it is not stray.
        if !self.missing.has(&index) {
            self.emit(entry, 0, Effect::Remove { path: layout::in_copy(self.root, &index) }, true);
        }
    }

    fn emit(&mut self, entry: &StreamEntry, memory: u64, effect: Effect, may_be_missing: bool) {
        self.record.iter_mut().for_each(|followed| followed.is_due = true);
        self.emit_at((entry.position, entry.completed_ns), memory, effect, may_be_missing);
    }

    fn emit_at(&mut self, (position, completed_ns): (u64, u64), memory: u64, effect: Effect, may_be_missing: bool) {
        let forced = match effect {
            Effect::Force { file } if !self.is_store => Some(file),
            _ => None,
        };
        let running = EffectInFlight { position, completed_ns, memory, may_be_missing, forced, recorded: 0 };
        if !self.is_store || may_be_missing || !self.missing.is_empty() {
            self.emit_together();
            return self.start(effect, running);
        }
        match &mut self.together {
            Some((together, effects)) => {
                together.memory += memory;
                effects.push(effect);
            }
            None => self.together = Some((running, Vec::from([effect]))),
        }
    }

    fn emit_together(&mut self) {
        if let Some((running, effects)) = self.together.take() {
            self.start(Effect::Together { effects }, running);
        }
    }

    fn start(&mut self, effect: Effect, running: EffectInFlight) {
        let id = self.io.start(effect);
        self.running_bytes += running.memory;
        debug_assert!(self.running_bytes <= self.memory.bytes(), "the reservation covers all running effects");
        self.running_at.insert((running.position, id));
        self.running.insert(id, running);
    }

    /// Called when an effect on the copy has ended. After an error the copy can't be used any more.
    pub(super) fn ended(&mut self, id: EffectId, result: IoResult<()>) -> Result<(), IoError> {
        let Some(EffectInFlight { position, memory, may_be_missing, forced, recorded, .. }) = self.running.remove(&id)
        else {
            return Ok(());
        };
        self.running_at.remove(&(position, id));
        self.memory.set(self.memory.bytes() - memory);
        self.running_bytes -= memory;
        debug_assert!(
            !self.running.is_empty() || (self.running_at.is_empty() && self.running_bytes == 0),
            "an idle follower has no running positions or bytes"
        );
        // The primary does not wait for the scrub's force before it closes and removes a segment. So the removal can
        // overtake that force here too.
        let may_be_missing = may_be_missing || forced.is_some_and(|file| self.names.path(file).is_none());
        match result {
            Err(error) if !(may_be_missing && error.kind == IoErrorKind::NotFound) => Err(error),
            _ => {
                self.record.iter_mut().for_each(|followed| followed.confirmed = followed.confirmed.max(recorded));
                Ok(())
            }
        }
    }

    /// Returns the next files to copy: several files that are not segments, or one segment. From now on effects on them
    /// wait. Empty: all files are there.
    pub(super) fn begin_filling(&mut self) -> Vec<String> {
        /// The most files in one batch. Their forces can run at the same time.
        const AT_ONCE: usize = 16;
        let is_segment = |path: &str| path.ends_with(layout::LOG_SUFFIX);
        let mut paths = self.missing.paths().peekable();
        let mut chosen = Vec::new();
        while let Some(path) = paths.next_if(|path| chosen.is_empty() || !is_segment(path)) {
            chosen.push(String::from(path));
            if is_segment(path) || chosen.len() == AT_ONCE {
                break;
            }
        }
        debug_assert!(self.filling.is_empty() && self.behind.is_empty(), "one batch of files is copied at a time");
        self.filling.extend(chosen.iter().cloned());
        chosen
    }

    /// The files in `copied` that may have another file's content, because their name has changed in the primary and
    /// not yet in the copy.
    pub(super) fn doubtful(&self, copied: &[String], in_flight: &[Effect]) -> Vec<String> {
        let changes = self.queue.iter().map(|entry| &entry.effect).chain(in_flight);
        let changed: Vec<&str> = changes
            .flat_map(|effect| match effect {
                Effect::Rename { from, to } => [Some(from.as_str()), Some(to.as_str())],
                Effect::Create { path, .. } | Effect::Remove { path } => [Some(path.as_str()), None],
                _ => [None, None],
            })
            .flatten()
            .collect();
        copied.iter().filter(|path| changed.iter().any(|changed| layout::is_in(path, changed))).cloned().collect()
    }

    /// Ends a batch, and queues its deferred effects again. The files in `copied` are complete. The others stay
    /// missing: the stream will tell what has become of them.
    pub(super) fn end_filling(&mut self, copied: &[String]) {
        debug_assert!(copied.iter().all(|path| self.filling.contains(path)), "only files of the batch were copied");
        copied.iter().for_each(|path| self.missing.removed(path));
        self.filling.clear();
        while let Some(entry) = self.behind.pop_back() {
            self.queue.push_front(entry);
        }
    }

    /// Closes all files, because the copy is not used any more.
    pub(super) fn close(&mut self) {
        self.end_record();
        self.open.extend(self.stamp_file.take());
        core::mem::take(&mut self.open).into_iter().for_each(|file| self.io.close(file));
    }
}

pub(super) fn memory_of(effect: &Effect) -> u64 {
    match effect {
        Effect::Write { bytes, .. } => ENTRY_BYTES + bytes.len() as u64,
        _ => ENTRY_BYTES,
    }
}
